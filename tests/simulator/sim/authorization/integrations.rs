//! The model of team integrations: accounts that have only tokens of scope `post`.

use std::collections::BTreeMap;

use syncnet::model::{AccountRole, KeySecret, RoomRole, Scope, SecretString};
use syncnet::types::{AccountId, LogIndex, RoomId};

use super::model::{Account, Credential, Key, KeyNumber, Model, RoomKind};
use super::names::{self, Resolution};
use super::operations::Actor;
use super::timeline::{Author, Timeline};
use crate::sim::tolerances::{Tolerance, tolerate};

pub fn bot_name(label: &str) -> String {
    format!("{} [bot]", label.trim_end_matches(" [bot]"))
}

pub fn token_number(token: &SecretString) -> KeyNumber {
    (1..=KeyNumber::MAX).find(|number| KeySecret([*number; 32]).token() == token.0).expect("a key of the pool")
}

/// Returns the private rooms that the caller means by these names, and that the integration has yet to join.
pub fn rooms_to_join(model: &Model, actor: Actor, label: &str, names: &[String]) -> impl Iterator<Item = RoomId> {
    let existing = model.account_named(&bot_name(label));
    names.iter().filter_map(move |name| match names::resolve(model, actor.account, &name.to_lowercase()) {
        Resolution::Room(room) if existing.is_some_and(|it| model.rooms[&room].has_member(it)) => None,
        Resolution::Room(room) if model.rooms[&room].kind == RoomKind::Private => Some(room),
        _ => None,
    })
}

fn create(model: &mut Model, name: String, first_token: KeyNumber, index: LogIndex) -> AccountId {
    let id = AccountId(index.0);
    model
        .accounts
        .insert(id, Account { name, password: String::new(), rank: AccountRole::Member, is_suspended: false });
    model.integrations.insert(id, Credential::Key(first_token));
    id
}

/// Returns false if the integration has the token already.
fn is_new_token(model: &mut Model, account: AccountId, number: KeyNumber) -> Result<bool, String> {
    ensure!(!model.revoked.contains(&number), "the revoked key {number} belongs to an account again");
    ensure!(model.keys.get(&number).is_none_or(|it| it.account == account), "key {number} belongs to another account");
    model.former_logins.remove(&number);
    Ok(!model.keys.contains_key(&number))
}

pub fn add(
    model: &mut Model,
    actor: Actor,
    (label, number): (&str, KeyNumber),
    rooms: &[String],
    index: LogIndex,
) -> Result<&'static str, String> {
    let (name, bot) = (bot_name(label), Some(bot_name(label)));
    let account = model.account_named(&name).unwrap_or_else(|| create(model, name, number, index));
    ensure!(model.keys.values().all(|it| it.bot != bot || it.account == account), "two accounts have {bot:?}");
    if !is_new_token(model, account, number)? {
        return Ok("existing keys added again");
    }
    let joined = Vec::from_iter(rooms_to_join(model, actor, label, rooms));
    for &room in &joined {
        model.assign(room, account, Some(RoomRole::Member));
        // For its other tokens, the former name of a public room stays free for the next one.
        if !model.former_public_names.contains(&model.rooms[&room].name) {
            names::introduce(model, room, account, actor.account);
        }
        names::confirm_integration(model, room, account);
    }
    let pin = |name: String| match [actor.account, Some(account)].map(|it| names::resolve(model, it, &name)) {
        [Resolution::Room(room), _] | [_, Resolution::Room(room)] => (name, Some(room)),
        _ => (name, None),
    };
    let (rooms, recipient) = (rooms.iter().map(|name| pin(name.to_lowercase())).collect(), actor.account);
    let key =
        Key { account, scope: Scope::Write, rooms, expires_ms: u64::MAX, is_token: true, parent: None, bot, recipient };
    model.keys.insert(number, key);
    Ok(if joined.is_empty() { "team tokens created" } else { "team tokens created for private rooms" })
}

pub fn rotate(
    model: &mut Model,
    actor: Actor,
    [old, new]: [KeyNumber; 2],
    overlap_ms: u64,
) -> Result<&'static str, String> {
    let key = model.keys.get(&old).filter(|it| model.integrations.contains_key(&it.account));
    let key = key.ok_or("the rotated key is not a team token")?.clone();
    if !is_new_token(model, key.account, new)? {
        return Ok("existing keys added again");
    }
    model.keys.entry(old).and_modify(|it| it.expires_ms = it.expires_ms.min(actor.context.time_ms + overlap_ms));
    model.rotated_tokens.insert(old);
    // A rotation removes the integration's tokens whose overlap has ended.
    for number in model.rotated_tokens.clone() {
        if model.key(Credential::Key(number), actor.context).is_none() {
            model.remove_key(key.account, number, false);
        }
    }
    model.keys.insert(new, Key { recipient: actor.account, expires_ms: u64::MAX, ..key });
    Ok("team tokens rotated")
}

/// Moves a personal bot to an account of its own, for which each name means what it meant for the owner.
pub fn adopt(model: &mut Model, label: &str, index: LogIndex) -> Result<&'static str, String> {
    let name = bot_name(label);
    if model.account_named(&name).is_some() {
        return Ok("bots adopted again");
    }
    let (&number, key) =
        model.keys.iter().find(|(_, it)| it.bot.as_ref() == Some(&name)).ok_or("a missing bot was adopted")?;
    let (owner, key) = (key.account, key.clone());
    let account = create(model, name, number, index);
    model.keys.insert(number, Key { account, parent: None, recipient: Some(owner), ..key });
    let known = model.private_names.iter().filter(|((user, _), _)| *user == owner);
    let known = Vec::from_iter(known.map(|((_, name), room)| ((account, name.clone()), *room)));
    model.private_names.extend(known);
    for (id, room) in model.rooms.iter().filter(|(_, room)| room.kind == RoomKind::Private && room.has_member(owner)) {
        if !matches!(names::resolve(model, Some(owner), &room.name), Resolution::Room(_)) {
            model.private_names.entry((account, room.name.clone())).or_insert(*id);
        }
    }
    Ok("bots adopted")
}

/// Checks and applies the rooms that an adopted bot has `joined`. The model does not know which alerts are open, so it permits
/// each private room in which the bot has posted a notice.
pub fn join_rooms(
    model: &mut Model,
    timelines: &BTreeMap<RoomId, Timeline>,
    [owner, account]: [AccountId; 2],
    joined: &[RoomId],
) -> Result<&'static str, String> {
    let (author, mut kind) = (Author::Bot(owner, model.integrations[&account]), "bots adopted");
    let key = model.keys.values().find(|key| key.account == account).expect("the adopted token");
    for (id, room) in model.rooms.iter_mut().filter(|(_, room)| room.kind != RoomKind::Public) {
        let is_owners = room.kind == RoomKind::Private && room.has_member(owner);
        let is_needed = key.rooms.values().any(|pin| *pin == Some(*id))
            || model.monitors.get(id).is_some_and(|it| it.last_sender == Some(author));
        if !joined.contains(id) {
            ensure!(!is_owners || !is_needed, "an adopted bot has lost the room {id}");
            continue;
        }
        let mut messages = timelines.get(id).into_iter().flat_map(|it| it.messages.values());
        let may_be_needed = messages.any(|it| it.author == author && !it.key.is_empty())
            || model.monitors.get(id).is_some_and(|it| it.last_sender.is_none());
        ensure!(
            is_owners && (is_needed || (may_be_needed && tolerate(Tolerance::AdoptedBotRoom))),
            "an adopted bot has joined {room:?}"
        );
        room.roles.insert(account, room.roles[&owner].min(RoomRole::Member));
        if room.unconfirmed.contains(&owner) {
            model.doubtful_names.insert((account, room.name.clone()));
        }
        kind = "bots adopted with private rooms";
    }
    Ok(kind)
}

/// Checks that no integration has anything that only a person may have.
pub fn check_post_only(model: &Model) -> Result<(), String> {
    for (id, account) in model.accounts.iter().filter(|(id, _)| model.integrations.contains_key(id)) {
        let mut duties = model.on_call.values().chain(model.escalations.values().map(|(_, users)| users));
        let is_post_only = account.password.is_empty()
            && account.rank == AccountRole::Member
            && !model.reset_links.contains_key(id)
            && model.keys.values().all(|key| key.account != *id || key.bot.is_some())
            && model.destinations.values().all(|it| it.account != *id)
            && model.rooms.values().all(|room| room.roles.get(id) <= Some(&RoomRole::Member))
            && duties.all(|users| !users.contains(id));
        ensure!(is_post_only, "the integration {account:?} can do more than post");
    }
    Ok(())
}
