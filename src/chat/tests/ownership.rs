//! Tests of team integrations, offboarding, reset links and the senders of monitors.

use std::collections::BTreeSet;

use super::accounts::new_key;
use super::alerts::{group, notice};
use super::identities::hardened;
use super::random::{check_invariants, random_command};
use super::*;
use crate::chat::OwnershipChange::{self, *};
use crate::chat::delivery::DestinationChange;
use crate::chat::ownership::dependents::{Dependents, Subject};
use crate::chat::state::access_ended_by;
use crate::model::{
    AccountRole, AlertChange, AlertState, Amendment, DependentEffect, DependentKind, Ping, PingSignal, RoomRole, Scope,
    Target, TokenScope, TokenState,
};
use crate::types::FeatureLevel;
use crate::util::rng::Rng;
use crate::util::test_length::scaled;

const BOT: &str = "ci [bot]";

pub(super) fn team() -> (TestLog, [SessionId; 3]) {
    let (mut log, sessions) = hardened();
    log.apply(&Command::Leader(LeaderCommand::Raise { level: FeatureLevel::OWNERSHIP }));
    let account = log.account("cy").id;
    log.change(Actor::Operator, "cy", Change::Rank { account, rank: AccountRole::Administrator }).0.unwrap();
    (log, sessions)
}

fn post_token(n: u8, room: Option<&str>) -> NewKey {
    NewKey {
        reach: TokenScope { scope: Scope::Write, rooms: room.map(Into::into).into_iter().collect() },
        ..new_key(n)
    }
}

fn configure(room: RoomId, change: AlertChange) -> Operation<'static> {
    Operation::ConfigureAlerts { room, change: change.into() }
}

fn ping(room: RoomId, every_ms: u64) -> Operation<'static> {
    Operation::Ping { room, ping: Ping { every_ms: Some(every_ms), ..Ping::new("backup", PingSignal::Success) }.into() }
}

impl TestLog {
    /// Makes a change as the administrator cy.
    fn administer(&mut self, change: OwnershipChange) -> Result<(), ErrorCode> {
        self.change(Actor::Key(key(3)), "cy", Change::Ownership(change)).0
    }

    fn owners(&self, room: RoomId) -> Vec<&str> {
        let owners =
            self.state.room(room).unwrap().group.as_ref().unwrap().roles().filter(|it| it.1 == RoomRole::Owner);
        owners.map(|(id, _)| &*self.state.accounts().get(id).unwrap().name.shown).collect()
    }
}

#[test]
fn an_adopted_bot_posts_only_where_it_was_in_use_and_never_to_a_namesake() {
    let (mut log, [ann, _, cy]) = team();
    let owner = log.account("ann").id;
    let [used, unused] = ["used", "unused"].map(|room| log.open_private_room(ann, Some(room), &["bob"]).unwrap());
    log.change(
        Actor::Key(key(1)),
        "ann",
        Change::AddBot { account: owner, key: post_token(11, None), name: name(BOT) },
    )
    .0
    .unwrap();
    let bot = log.open("ann", 11);
    log.perform(bot, ping(used, 3_600_000));
    assert_ne!(log.target(cy, "used"), Ok(used));
    log.administer(Adopt { owner, name: name(BOT) }).unwrap();
    assert_ne!(log.target(cy, "unused"), Ok(unused));
    assert_eq!(["used", "unused"].map(|room| log.target(bot, room)), [Ok(used), Err(ErrorCode::NoSuchRoom)]);
    assert_eq!(Vec::from_iter(log.notices_after(0).iter().map(|it| it.contains("can no longer post"))), [true, false]);

    // The members can add it, but it neither inherits a room nor keeps one in existence.
    assert_eq!(log.set_role(ann, unused, BOT, Some(RoomRole::Owner)), rejected(ErrorCode::NotForIntegrations));
    assert_eq!(log.set_role(ann, unused, BOT, Some(RoomRole::Member)), Outcome::Done);
    assert_eq!(log.target(bot, "unused"), Ok(unused));
    ["bob", "ann"].into_iter().for_each(|user| drop(log.set_role(ann, used, user, None)));
    assert!(log.state.room(used).is_none());
}

#[test]
fn a_successor_gets_only_what_they_could_already_read() {
    let (mut log, [ann, ..]) = team();
    let [without, with] = [("a", &["bob"][..]), ("b", &["bob", "cy"])].map(|(room, users)| {
        let room = log.open_private_room(ann, Some(room), users).unwrap();
        log.perform(ann, configure(room, AlertChange::OnCall(vec![name("ann")])));
        room
    });
    let (account, cy) = (log.account("ann").id, log.account("cy").id);
    log.administer(Offboard { account, successor: Some((cy, "cy".into())), pass_rooms: true, revoke_keys: false })
        .unwrap();
    assert_eq!([without, with].map(|room| log.owners(room)), [["ann", "bob"], ["ann", "cy"]]);
    assert_eq!([without, with].map(|room| log.state.alerts().on_call(room)), [[account], [cy]]);
    let notices = log.notices_after(0);
    assert_eq!(notices[0], "The account ann is suspended. @cy replaces them on call. cy is now an owner of this room.");
    assert!(notices[1].starts_with("@all The account ann is suspended. No one is on call now"), "{notices:?}");
}

#[test]
fn a_successor_replaces_a_leaver_who_was_removed_from_the_room_first() {
    let (mut log, [ann, ..]) = team();
    let room = log.open_private_room(ann, Some("ops"), &["bob", "cy"]).unwrap();
    log.perform(ann, configure(room, AlertChange::OnCall(vec![name("bob")])));
    assert_eq!(log.set_role(ann, room, "bob", None), Outcome::Done);
    let (account, cy) = (log.account("bob").id, log.account("cy").id);
    log.administer(Offboard { account, successor: Some((cy, "cy".into())), pass_rooms: true, revoke_keys: false })
        .unwrap();
    assert_eq!(log.state.alerts().on_call(room), [cy]);
}

#[test]
fn an_earlier_token_gets_its_private_room_when_a_moderator_adds_another() {
    let (mut log, [.., cy]) = team();
    let room = log.open_private_room(cy, Some("ops"), &[]).unwrap();
    let add = |n| AddIntegration { name: name(BOT), key: post_token(n, Some("ops")) };
    log.change(Actor::Operator, "", Change::Ownership(add(11))).0.unwrap();
    log.administer(add(12)).unwrap();
    assert_eq!(Vec::from_iter(log.state.accounts().pins(&key(11))), [Some(room)]);
}

#[test]
fn revoking_a_leavers_keys_includes_an_expired_team_token() {
    let (mut log, _) = team();
    let token = NewKey { expires_ms: log.state.clock().time_ms + 1_000, ..post_token(11, None) };
    let account = log.account("ann").id;
    log.change(Actor::Key(key(1)), "ann", Change::AddBot { account, key: token, name: name(BOT) }).0.unwrap();
    log.administer(Adopt { owner: account, name: name(BOT) }).unwrap();
    log.notices_after(2_000);
    log.administer(Offboard { account, successor: None, pass_rooms: false, revoke_keys: true }).unwrap();
    assert_eq!(log.state.accounts().token_state(&key(11), 0), TokenState::Revoked);
}

#[test]
fn a_group_is_still_accepted_after_its_sender_has_registered() {
    let (mut log, _) = team();
    let eve = log.open("eve", 9);
    let (as_guest, _) = log.report(eve, group(&[(1, true, 0)], 0)).unwrap();
    log.register(Actor::Anonymous, "eve", 9).unwrap();
    assert_ne!(log.report(eve, group(&[(1, true, 0), (2, true, 0)], 0)).unwrap().0, as_guest);
}

#[test]
fn an_alert_is_released_however_its_assignee_loses_the_room() {
    let account = team().0.account("ann").id;
    for change in [Some(Change::Suspend { account, is_suspended: true }), Some(Change::Delete { account }), None] {
        let (mut log, [ann, bob, cy]) = team();
        for (seq, taker) in [(1, ann), (2, bob), (3, ann)] {
            log.perform(cy, notice(&format!("key{seq}"), 5));
            log.amend(taker, LOBBY, seq, Amendment::Taken);
        }
        match change {
            Some(change) => log.change(Actor::Operator, "ann", change).0.unwrap(),
            None => assert_eq!(log.set_role(cy, LOBBY, "ann", Some(RoomRole::Banned)), Outcome::Done),
        }
        // A take that precedes the leader's commands stands.
        let due = log.state.due(log.age_ms, 9);
        log.amend(bob, LOBBY, 3, Amendment::Taken);
        due.iter().for_each(|command| drop(log.apply(command)));
        let taken = |seq| (seq, AlertState::Taken, Some("bob"));
        assert_eq!(log.open_alerts(), [(1, AlertState::Firing, None), taken(2), taken(3)]);
    }
}

#[test]
fn a_reset_link_ends_with_its_use_a_day_a_password_or_the_right_of_its_issuer() {
    let [account, issuer] = ["ann", "cy"].map(|user| team().0.account(user).id);
    let redeem = Change::Ownership(UseResetLink { account, code: key(40), hash: Some(PasswordHash("new".into())) });
    let day_ms = limits::RESET_LINK_LIFETIME.as_ms();
    for (wait_ms, change, is_valid) in [
        (day_ms - 9, Change::LogOut { account: issuer }, true),
        (day_ms, Change::LogOut { account: issuer }, false),
        (0, redeem.clone(), false),
        (0, Change::ResetPassword { account, generation: 0, hash: None }, false),
        (0, Change::Ownership(ResetLink { account, code: Some(key(41)) }), false),
        (0, Change::Suspend { account, is_suspended: true }, false),
        (0, Change::Rank { account: issuer, rank: AccountRole::Member }, false),
        (0, Change::RemoveKeys { account: issuer, keys: vec![key(3)] }, false),
    ] {
        let (mut log, _) = team();
        log.administer(ResetLink { account, code: Some(key(40)) }).unwrap();
        log.change(Actor::Key(key(3)), "cy", change.clone()).0.unwrap();
        log.age_ms += wait_ms;
        // The audit log and the account's notices each get a message.
        let expected = if is_valid { (Ok(()), 2) } else { (Err(ErrorCode::BadResetLink), 0) };
        assert_eq!(log.change(Actor::Anonymous, "ann", redeem.clone()), expected, "{change:?}");
    }
}

#[test]
fn changes_of_a_schedule_are_batched_and_name_every_sender() {
    let (mut log, [ann, bob, _]) = team();
    let (hour_ms, bot) = (3_600_000, log.add_bot(("bob", 2), 11, "lobby").unwrap());
    [ann, bob].into_iter().for_each(|user| drop(log.perform(user, ping(LOBBY, hour_ms))));
    assert_eq!(log.notices_after(0), [""; 0]);
    log.perform(bot, ping(LOBBY, 48 * hour_ms));
    assert_eq!(
        log.notices_after(0),
        ["ci [bot] of bob changed the monitor backup with a ping (period: 2d, grace time: 1h)."]
    );
    [(ann, 1), (bob, 2), (ann, 1)].into_iter().for_each(|(user, n)| drop(log.perform(user, ping(LOBBY, n * hour_ms))));
    assert_eq!(log.notices_after(590_000), [""; 0]);
    assert_eq!(
        log.notices_after(10_000),
        ["bob and ann changed the monitor backup with a ping (period: 1h, grace time: 6m)."]
    );

    log.perform(ann, configure(LOBBY, AlertChange::senders("backup", BOT).unwrap()));
    log.administer(Adopt { owner: log.account("bob").id, name: name(BOT) }).unwrap();
    assert_eq!(
        [bot, bob].map(|user| log.perform(user, ping(LOBBY, hour_ms))),
        [Outcome::Done, rejected(ErrorCode::NotSender)]
    );
}

/// Generates a change whose keys exist, or are new if it adds them.
fn random_change(rng: &mut Rng, state: &State, new: u8) -> (Actor, Change) {
    let accounts = state.accounts();
    let keys = Vec::from_iter(accounts.all_keys().map(|(id, key)| (*id, key.account)));
    let [(caller, own), (old, account)] = [(); 2].map(|()| rng.pick(&keys).copied().unwrap_or_default());
    let (name, token) =
        (name(if rng.chance(50) { BOT } else { "cd [bot]" }), post_token(new, rng.chance(50).then_some("ops")));
    let change = match rng.below(26) {
        0..=3 => return (Actor::Operator, Change::AddKey { account, generation: 0, key: new_key(new) }),
        4 => return (Actor::Operator, Change::Suspend { account, is_suspended: false }),
        5 => return (Actor::Operator, Change::Rank { account, rank: AccountRole::Administrator }),
        6 => Change::AddKey { account: own, generation: 0, key: new_key(new) },
        7 | 8 => Change::AddBot { account: own, key: token, name },
        9 | 10 => Change::Destination(DestinationChange::Add(
            Target::Endpoint { name: "sms".into(), recipient: new.to_string() },
            3,
        )),
        11 => Change::Invite { code: key(new), uses: 1, expires_ms: u64::MAX },
        12 => Change::LogOut { account: own },
        13 | 14 => Change::RevokeKeys { account, keys: vec![old] },
        15 if rng.chance(50) => Change::Delete { account },
        15 => Change::PasswordAndRevoke { account, hash: None },
        24 | 25 => return (Actor::Operator, Change::Suspend { account, is_suspended: rng.chance(40) }),
        choice => Change::Ownership(match choice {
            16 | 17 => AddIntegration { name, key: token },
            18 => Adopt { owner: account, name },
            19 => Rotate { old, new: key(new), overlap_ms: rng.below(2) * 1_000_000 },
            20 => {
                Offboard { account, successor: Some((own, "cy".into())), pass_rooms: true, revoke_keys: rng.chance(30) }
            }
            21 => EndOtherAccess { account: own },
            _ => ResetLink { account, code: Some(key(new)) },
        }),
    };
    (Actor::Key(caller), change)
}

/// Compares a preview with the difference between two states.
fn check_preview(preview: &Dependents, before: &State, after: &State) {
    let (now_ms, accounts) = (before.clock().time_ms, after.accounts());
    let listed = |effect| preview.entries.iter().filter(move |((.., it), _)| *it == effect);
    let valid = before.accounts().all_keys().filter(|(_, key)| !key.is_expired(now_ms)).map(|(id, _)| *id);
    let (ended, kept): (BTreeSet<_>, BTreeSet<_>) = valid.partition(|id| accounts.key(id).is_none());
    assert_eq!(BTreeSet::from_iter(preview.ended_keys()), ended);
    for id in kept.iter().filter(|id| before.accounts().token_state(id, now_ms) == TokenState::Active) {
        let has = |effect| listed(effect).any(|(_, entry)| entry.keys.contains(id));
        let state = accounts.token_state(id, now_ms);
        assert_eq!(
            [DependentEffect::Exposed, DependentEffect::Disabled].map(has),
            [TokenState::Exposed, TokenState::Suspended].map(|it| it == state)
        );
    }
    for (id, _) in before.destinations().all() {
        assert_eq!(
            listed(DependentEffect::Ended).any(|(it, _)| it.1 == Subject::Destination(id)),
            after.destinations().get(id).is_none()
        );
    }
    let kinds = [DependentKind::Invitations, DependentKind::ResetLink, DependentKind::IssuedResetLinks];
    let links: usize =
        listed(DependentEffect::Ended).filter(|(it, _)| kinds.contains(&it.0)).map(|(_, it)| it.count).sum();
    let count = |it: &State| it.accounts().invitations().count() + it.accounts().reset_links(now_ms).count();
    assert_eq!(links, count(before) - count(after), "{:?}", preview.cause);
}

#[test]
fn a_preview_lists_exactly_what_its_change_ends_and_every_state_survives_a_snapshot() {
    let mut effects = BTreeSet::new();
    for seed in 0..scaled(60) {
        let ((mut log, _), mut rng) = (team(), Rng::new(seed));
        for new in 10..90 {
            if let command @ Command::Act(_) = random_command(&mut rng, &log.state) {
                log.apply(&command);
            }
            log.apply(&Command::Server(ServerCommand::TokenRejected(key(rng.below(new.into()) as u8))));
            let ((by, change), before) = (random_change(&mut rng, &log.state, new), log.state.clone());
            let command = AccountCommand { ticket: rng.draw(), by, author: "a".into(), name: "b".into(), change };
            let ended = access_ended_by(before.access(), &command);
            if let Reply::Account { result: Ok(()), .. } = log.apply(&Command::Account(command.into())).result
                && let Some((account, cause)) = ended
            {
                let parts = (before.access(), before.message_tables(), before.alerts(), before.destinations());
                let preview = Dependents::of(parts, before.accounts().get(account).unwrap(), cause);
                check_preview(&preview, &before, &log.state);
                effects.extend(preview.entries.keys().map(|(kind, _, effect)| (*kind, *effect)));
            }
            let accounts = log.state.accounts();
            for it in accounts.integrations() {
                assert!(
                    it.rank == AccountRole::Member && accounts.keys_of(it.id).all(|(id, _)| accounts.bot(id).is_some())
                );
            }
            check_invariants(&log.state);
            assert!(super::snapshot::build(log.state.rows()).unwrap() == log.state, "seed {seed}");
        }
    }
    assert!(effects.len() >= 14, "{effects:?}");
}
