//! Generates the requests of the ownership mix.

use syncnet::internals::{
    AlertChange, DestinationId, DestinationRequest, OptionValues, OwnershipRequest, Ping, PingSignal, PlannedChange,
    Target,
};
use syncnet::model::{
    AccountChange, AccountRequest, AccountRole, AdminRequest, Amendment, KeySecret, KeySpec, Operation, Request,
    RoomRole, Scope, SecretString, TokenScope,
};
use syncnet::protocol::wire::auth::key_id;

use super::model::{Permission, RoomKind};
use super::workload::{USERS, Workload};

/// These requests have ids of their own, so that a response identifies its request.
const FIRST_REQUEST: u64 = 110_000;
const BOTS: &[&str] = &["ci [bot]", "cron [bot]"];
const CODES: &[&str] = &["resetcode00000001", "resetcode00000002"];

pub fn send(workload: &mut Workload<'_>) {
    if workload.rng.chance(25) {
        let request = destination_request(workload);
        ask(workload, AccountRequest::Destinations(request));
    }
    let count =
        if workload.permits(Permission::Administer) { workload.rng.below(3) } else { workload.rng.chance(8).into() };
    for _ in 0..count {
        let request = match workload.rng.below(10) {
            ..4 => AccountRequest::Ownership(integration_request(workload)),
            4..8 => AccountRequest::Ownership(user_request(workload)),
            _ => bot_account_request(workload),
        };
        ask(workload, request);
    }
    if workload.rng.chance(40) {
        let request = own_request(workload);
        ask(workload, request);
    }
    if workload.rng.chance(50) {
        let operation = operation(workload);
        workload.client.operate(operation, None, &mut workload.checker.requests);
    }
}

/// Picks the name of a bot, usually that of a team integration or of a personal one, as requested.
fn bot(workload: &mut Workload<'_>, is_team: bool) -> String {
    let model = &workload.checker.model;
    let likely = model.keys.values().filter(|key| model.integrations.contains_key(&key.account) == is_team);
    let likely = Vec::from_iter(likely.filter_map(|key| key.bot.clone()));
    let all = Vec::from_iter(
        model.keys.values().filter_map(|key| key.bot.clone()).chain(BOTS.iter().map(|it| it.to_string())),
    );
    workload.prefer(&likely, &all)
}

/// Picks the name of a user, or sometimes that of a bot.
pub fn user(workload: &mut Workload<'_>) -> String {
    if workload.rng.chance(10) { bot(workload, true) } else { workload.pick(USERS).to_string() }
}

/// Picks the rooms of a token, often one of the client's private rooms.
fn scope(workload: &mut Workload<'_>) -> Vec<String> {
    let own = workload
        .checker
        .model
        .rooms
        .iter()
        .filter(|(id, room)| room.kind == RoomKind::Private && workload.permits(Permission::Read(**id)));
    let (own, other) = (Vec::from_iter(own.map(|(_, room)| room.name.clone())), workload.room_name(0));
    workload.rng.chance(60).then(|| workload.prefer(&own, &[other])).into_iter().collect()
}

fn token_id(workload: &mut Workload<'_>, bot: &str) -> String {
    let own = workload.checker.model.keys.iter().filter(|(_, key)| key.bot.as_deref() == Some(bot));
    let (own, other) = (Vec::from_iter(own.map(|(number, _)| *number)), workload.key(true));
    key_id(&[workload.prefer(&own, &[other]); 32]).short()
}

fn integration_request(workload: &mut Workload<'_>) -> OwnershipRequest {
    let (name, token) = (bot(workload, true), SecretString(KeySecret([workload.key(false); 32]).token()));
    let key = token_id(workload, &name);
    match workload.rng.below(12) {
        ..2 => OwnershipRequest::AddIntegration {
            bot: workload.prefer(BOTS, &[&name]).to_string(),
            token,
            rooms: scope(workload),
        },
        2..6 => OwnershipRequest::Adopt { bot: bot(workload, false) },
        6 | 7 => {
            let (key, overlap_ms) = (workload.rng.chance(70).then_some(key), workload.pick(&[0, 2_000]));
            OwnershipRequest::Rotate { bot: name, key, token, overlap_ms }
        }
        8 => OwnershipRequest::Dismiss { key },
        _ => OwnershipRequest::Integrations { after: None },
    }
}

fn user_request(workload: &mut Workload<'_>) -> OwnershipRequest {
    let name = user(workload);
    let model = &workload.checker.model;
    let shared = model.rooms.values().filter(|room| room.kind == RoomKind::Private && room.roles.len() > 1);
    let owners = shared.flat_map(|room| &room.roles).filter(|(_, role)| **role == RoomRole::Owner);
    let owners = Vec::from_iter(owners.map(|(id, _)| model.accounts[id].name.clone()));
    match workload.rng.below(12) {
        ..2 => OwnershipRequest::Offboard {
            name: workload.prefer(&owners, &[name]),
            successor: workload.rng.chance(80).then(|| user(workload)),
            pass_rooms: workload.rng.chance(80),
            revoke_keys: workload.rng.chance(15),
        },
        2 | 3 => OwnershipRequest::RemoveDestination { name, destination: recent_destination(workload) },
        4..8 => OwnershipRequest::ResetLink {
            name,
            code: workload.rng.chance(85).then(|| SecretString(workload.pick(CODES).into())),
        },
        _ => {
            let changes =
                [PlannedChange::None, PlannedChange::Suspend, PlannedChange::Delete, PlannedChange::RevokeAll];
            OwnershipRequest::Dependents { name: workload.prefer(&owners, &[name]), change: workload.pick(&changes) }
        }
    }
}

/// Treats an integration like any other account.
fn bot_account_request(workload: &mut Workload<'_>) -> AccountRequest {
    let name = bot(workload, true);
    let change = match workload.rng.below(10) {
        0 => AccountChange::Deleted,
        1 => AccountChange::Rank(AccountRole::Administrator),
        2 => AccountChange::Password(workload.password()),
        3 => AccountChange::PasswordAndRevoke(workload.password()),
        4 => {
            return AccountRequest::Login {
                name,
                password: workload.password(),
                key: workload.offer(workload.client.key),
            };
        }
        5 | 6 => return AccountRequest::RemoveKey { which: token_id(workload, &name), name },
        _ => AccountChange::Suspended(workload.rng.chance(30)),
    };
    AccountRequest::Administer(AdminRequest::Change { name, change })
}

/// Returns a request that needs no administrator, or one that lets a leaver return.
fn own_request(workload: &mut Workload<'_>) -> AccountRequest {
    let suspended = workload.checker.model.accounts.values().filter(|it| it.is_suspended);
    let suspended = workload.rng.pick(&Vec::from_iter(suspended)).map(|it| it.name.clone());
    AccountRequest::Ownership(match workload.rng.below(30) {
        0 => OwnershipRequest::EndOtherAccess,
        10.. if let Some(name) = suspended.filter(|_| workload.permits(Permission::Administer)) => {
            return AccountRequest::Administer(AdminRequest::Change { name, change: AccountChange::Suspended(false) });
        }
        1..7 => {
            let reach =
                TokenScope { scope: Scope::Write, rooms: scope(workload).into_iter().map(Into::into).collect() };
            let key = workload.key(false);
            return AccountRequest::AddBot(KeySpec { reach, ..workload.offer(key) });
        }
        7..16 => OwnershipRequest::Departures,
        16..19 => OwnershipRequest::Dependents { name: String::new(), change: PlannedChange::None },
        _ => OwnershipRequest::UseResetLink {
            name: user(workload),
            code: SecretString(workload.pick(CODES).into()),
            password: workload.password(),
        },
    })
}

fn operation(workload: &mut Workload<'_>) -> Operation<'static> {
    let (room, is_team) = (workload.room(Permission::Post), workload.rng.chance(70));
    let (bot, user) = (bot(workload, is_team).as_str().into(), user(workload).as_str().into());
    let messages = workload.checker.timelines.get(&room).into_iter().flat_map(|it| &it.messages);
    let alert = messages.rev().find(|(_, it)| !it.pingers.is_empty()).map(|(seq, _)| *seq);
    match (workload.rng.below(16), alert) {
        (0 | 1, _) => {
            let standing = workload.rng.chance(80).then(|| workload.pick(&RoomRole::ALL));
            Operation::Place { room: workload.room(Permission::Moderate), person: bot, standing }
        }
        (2 | 3, _) => {
            let senders = [user, bot].into_iter().filter(|_| workload.rng.chance(70)).collect();
            Operation::ConfigureAlerts { room, change: AlertChange::MonitorSenders("job".into(), senders).into() }
        }
        (4, _) => Operation::ConfigureAlerts { room, change: AlertChange::OnCall(vec![user]).into() },
        (5 | 6, _) => {
            let name = workload.rng.chance(70).then(|| workload.room_name(1).as_str().into());
            Operation::Gather { name, people: vec![user] }
        }
        (7..11, Some(seq)) => {
            Operation::Amend { room, seq, amendment: workload.pick(&[Amendment::Deleted, Amendment::Taken]) }
        }
        _ => {
            let failure = PingSignal::Failure { exit_code: None, output: String::new() };
            let mut ping = Ping::new("job", workload.pick(&[PingSignal::Success, failure]));
            ping.every_ms = Some(10_000);
            Operation::Ping { room, ping: ping.into() }
        }
    }
}

pub fn ask(workload: &mut Workload<'_>, request: AccountRequest) {
    let id = FIRST_REQUEST + workload.checker.requests.accounts.len() as u64;
    workload.client.query(id, Request::Account { id, once: id, ask: request.into() }, &mut workload.checker.requests);
}

fn recent_destination(workload: &mut Workload<'_>) -> u64 {
    workload.checker.model.last_destination.saturating_sub(workload.rng.below(4))
}

fn destination_request(workload: &mut Workload<'_>) -> DestinationRequest {
    let has_level_10 = workload.checker.model.has_level_10;
    let id = DestinationId(recent_destination(workload));
    match workload.rng.below(8) {
        0 => DestinationRequest::Remove(id),
        1 if id.0.is_multiple_of(2) && has_level_10 => DestinationRequest::TestEmergency(id),
        1 => DestinationRequest::Test(id),
        2 | 3 if let Some(token) = super::on_call_workload::link(workload) => {
            DestinationRequest::Take { token, snooze_ms: Some(1_000) }
        }
        2..5 => DestinationRequest::List,
        roll if has_level_10 && roll > 5 => {
            let options = OptionValues { priority: 1, is_for_duty: false, gets_resolutions: false, can_take: true };
            options.add_request(Target::Endpoint { name: "pager".into(), recipient: (roll - 1).to_string() })
        }
        roll => DestinationRequest::Add(Target::Endpoint { name: "pager".into(), recipient: roll.to_string() }, 1),
    }
}
