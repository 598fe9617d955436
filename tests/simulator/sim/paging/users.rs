//! The users open and answer alerts, mute and leave rooms, and hand over. Nothing is retried, because the model follows the log.

use std::collections::BTreeMap;

use syncnet::internals::{
    AlertChange, DestinationId, DestinationRequest, OptionValues, OverridePlan, OwnershipRequest, RotationPlan, Target,
    snooze, unrated,
};
use syncnet::model::{
    AccountChange, AccountRequest, AdminRequest, Amendment, KeySecret, Notice, NotificationLevel, Operation,
    OperationHeader, Outcome, Request, Response, RoomRole, SequencedOperation,
};
use syncnet::protocol::wire::auth::operator_key;
use syncnet::types::{ClientSeq, ConnId, Lamport, RoomId, SessionId};
use syncnet::util::rng::Rng;

use super::situation::Situation;
use super::{ENDPOINTS, USERS};
use crate::sim::alerts::connection::{Connection, Received};
use crate::sim::alerts::users::add_account;
use crate::sim::delivery::receivers::{REJECTED_TITLE, TEXT_BYTES_MAX};
use crate::sim::delivery::users::{account, push_target};
use crate::sim::world::World;

pub struct Users {
    pub rooms: [RoomId; 2],
    /// The operations to send once a session is open, with their user.
    waiting: BTreeMap<ConnId, (Connection, usize, Vec<Operation<'static>>)>,
    alerts: u64,
    has_rotations: bool,
}

pub fn key(user: usize) -> KeySecret {
    KeySecret([1 + user as u8; 32])
}

pub fn open_session(connection: Connection, user: usize) -> Request {
    let (name, secret) = (USERS[user].to_string(), u128::from(connection.id.0).to_le_bytes());
    Request::Open { name, key: key(user).0, secret, lamport: Lamport(0), is_guess: false }
}

pub fn act(user: usize, session: SessionId, seq: u64, act: Operation<'static>) -> Request {
    let head = OperationHeader { session, seq: ClientSeq(seq), unacknowledged: ClientSeq(1), lamport: Lamport(0) };
    Request::Act(SequencedOperation { head, user: USERS[user].into(), act })
}

fn new_destination(user: usize, has_level_10: bool, rng: &mut Rng) -> AccountRequest {
    let target = match ENDPOINTS.get(rng.below(4) as usize) {
        Some(name) => Target::Endpoint { name: name.to_string(), recipient: user.to_string() },
        None => push_target("https://push.test", user as u64),
    };
    let opens_incidents = matches!(&target, Target::Endpoint { name, .. } if name == ENDPOINTS[0]);
    let options = OptionValues {
        priority: *rng.pick(&[1, 3, 3, 3, 5]).expect("a priority"),
        is_for_duty: rng.chance(50),
        gets_resolutions: has_level_10 && !opens_incidents && rng.chance(30),
        can_take: has_level_10 && rng.chance(50),
    };
    AccountRequest::Destinations(options.add_request(target))
}

/// Sets or ends a rotation, or overrides it for some seconds.
fn change_rotation(rng: &mut Rng) -> AlertChange {
    let mut users = Vec::from_iter(USERS[1..].iter().map(|name| (*name).into()));
    rng.shuffle(&mut users);
    users.truncate(rng.between(1, 3) as usize);
    match rng.below(8) {
        0 => AlertChange::Rotation(None),
        1..5 => AlertChange::Rotation(Some(RotationPlan::new(users, "daily 09:00", "").into())),
        _ => AlertChange::Override(OverridePlan::new(users, "", &format!("{}s", rng.between(3, 30))).into()),
    }
}

/// Suspends, offboards or restores a user. Those on call are offboarded more often.
fn change_access(user: usize, now: &Situation, rng: &mut Rng) -> AccountRequest {
    let name = USERS[user].to_string();
    if rng.chance(if now.on_call.values().any(|users| users.contains(&user)) { 40 } else { 5 }) {
        let successor = rng.pick(&USERS[1..]).map(|name| name.to_string());
        return AccountRequest::Ownership(OwnershipRequest::Offboard {
            name,
            successor,
            pass_rooms: true,
            revoke_keys: false,
        });
    }
    AccountRequest::Administer(AdminRequest::Change { name, change: AccountChange::Suspended(rng.chance(20)) })
}

fn notify(
    room: RoomId,
    key: &str,
    (title, text): (&str, String),
    tag: &'static str,
    priority: u8,
) -> Operation<'static> {
    let (key, title) = (key.to_string().into(), title.to_string().into());
    let notice = Notice { key, title, text: text.into(), tags: tag.into(), priority, ..Notice::default() };
    Operation::Notify { room, notice: notice.into(), dedup: None }
}

impl Users {
    /// Creates the accounts, rooms and first destinations. The cluster must be free of faults.
    pub fn set_up(world: &mut World, rng: &mut Rng) -> Result<Users, String> {
        USERS.iter().enumerate().try_for_each(|(user, name)| add_account(world, name, &[key(user)]))?;
        for user in (1..USERS.len()).cycle().take(rng.between(1, 7) as usize) {
            let connection = Connection::open(world, 0, key(user));
            let response = connection
                .call(world, account(connection, new_destination(user, world.plan.held_incarnations == 0, rng)))?;
            ensure!(matches!(response, Response::Account { .. }), "cannot set up a destination: {response:?}");
        }
        let connection = Connection::open(world, 0, key(0));
        let Response::Opened { session, .. } = connection.call(world, open_session(connection, 0))? else {
            return Err("no session".into());
        };
        let mut create = |seq, operation| match connection.call(world, act(0, session, seq, operation))? {
            Response::Acks(acks) if let Outcome::Room { room, .. } = acks[0].outcome => Ok(room),
            other => Err(format!("cannot set up the rooms: {other:?}")),
        };
        let public = create(1, Operation::Create { room: "ops".into(), or_find: false })?;
        let private =
            create(2, Operation::Gather { name: Some("private".into()), people: USERS.map(Into::into).into() })?;
        let step_user = ["oncall", "dee"].get(rng.below(3) as usize);
        if let Some(user) = step_user {
            // A missed page runs a late step early.
            let after_ms = if rng.chance(45) { 20_000 } else { 3_600_000 };
            let step = Operation::SetEscalation { room: public, after_ms, users: vec![(*user).into()] };
            connection.call(world, act(0, session, 3, step))?;
        }
        if world.plan.held_incarnations == 0 && rng.chance(40) {
            let change = AlertChange::TakeLimit(Some(rng.between(1_000, 10_000))).into();
            let seq = 3 + u64::from(step_user.is_some());
            connection.call(world, act(0, session, seq, Operation::ConfigureAlerts { room: public, change }))?;
        }
        Ok(Users { rooms: [public, private], waiting: BTreeMap::new(), alerts: 0, has_rotations: rng.chance(50) })
    }

    /// Does something at a random server.
    pub fn act(&mut self, world: &mut World, now: &Situation, rng: &mut Rng) {
        let (server, user) = (rng.below(world.servers.len() as u64) as usize, 1 + rng.below(3) as usize);
        let existing = rng.pick(&Vec::from_iter(&now.destinations)).copied();
        let (key, request) = match (rng.below(100), existing) {
            (..4, _) => (key(user), new_destination(user, now.has_level_10, rng)),
            (4..7, Some((id, it))) => {
                (key(it.user), AccountRequest::Destinations(DestinationRequest::Remove(DestinationId(*id))))
            }
            (7..13, _) => {
                let operator = KeySecret(operator_key(&world.plan.config.name, world.plan.config.secrets.first()));
                (operator, change_access(user, now, rng))
            }
            _ => {
                let (user, operations) = self.operations(user, now, rng);
                return self.submit(world, server, user, operations);
            }
        };
        let connection = Connection::open(world, server, key);
        connection.send(world, account(connection, request));
    }

    pub fn open_alerts(&mut self, world: &mut World, count: usize, rng: &mut Rng) {
        let alerts = (0..count).map(|_| self.new_alert(self.rooms[0], rng)).collect();
        self.submit(world, 0, 0, alerts);
    }

    fn submit(&mut self, world: &mut World, server: usize, user: usize, operations: Vec<Operation<'static>>) {
        let connection = Connection::open(world, server, key(user));
        self.waiting.insert(connection.id, (connection, user, operations));
        connection.send(world, open_session(connection, user));
    }

    fn new_alert(&mut self, room: RoomId, rng: &mut Rng) -> Operation<'static> {
        self.alerts += 1;
        let title = if rng.chance(10) { REJECTED_TITLE } else { "down" };
        let text = rng.draw().to_string() + &"x".repeat(if rng.chance(30) { TEXT_BYTES_MAX + 1 } else { 10 });
        let priority = *rng.pick(&[2, 3, 3, 4, 4, 4, 5]).expect("a priority");
        let alert = notify(room, &format!("alert-{}", self.alerts), (title, text), "firing", priority);
        // Below level 10, admission removes the mark.
        if priority == 3 && rng.chance(25) { unrated(alert) } else { alert }
    }

    /// Returns who does what. `user` is a reader.
    fn operations(&mut self, user: usize, now: &Situation, rng: &mut Rng) -> (usize, Vec<Operation<'static>>) {
        let room = *rng.pick(&self.rooms).expect("a room");
        let (user, operation) = match (rng.below(100), rng.pick(&Vec::from_iter(&now.alerts)).copied()) {
            (..6, Some((&(room, seq), _))) => (user, snooze(room, seq, rng.between(1_000, 40_000))),
            (..20, Some((&(room, seq), _))) => (user, Operation::Amend { room, seq, amendment: Amendment::Taken }),
            (20..26, Some((&(room, seq), _))) => (user, Operation::Amend { room, seq, amendment: Amendment::Released }),
            (26..38, Some((&(room, _), it))) if it.priority < 5 => {
                (0, notify(room, &it.key, ("down", rng.draw().to_string()), "firing", 5))
            }
            (26..56, Some((&(room, _), it))) => {
                (0, notify(room, &it.key, ("up", rng.draw().to_string()), "resolved", 3))
            }
            (56..63, _) if now.has_level_10 && self.has_rotations => {
                (0, Operation::ConfigureAlerts { room, change: change_rotation(rng).into() })
            }
            (56..65, _) => {
                let users = USERS[1..].iter().filter(|_| rng.chance(35)).map(|name| (*name).into()).collect();
                (0, Operation::ConfigureAlerts { room, change: AlertChange::OnCall(users).into() })
            }
            (65..72, _) => {
                let level =
                    *rng.pick(&[None, Some(NotificationLevel::Muted), Some(NotificationLevel::Left)]).expect("three");
                (user, Operation::SetNotificationLevel { room, level })
            }
            (72..77, _) => {
                let standing = rng.chance(60).then_some(RoomRole::Member);
                (0, Operation::Place { room: self.rooms[1], person: USERS[user].into(), standing })
            }
            (77, _) => return (0, (0..20).map(|_| self.new_alert(room, rng)).collect()),
            (78..81, _) => {
                let limit_ms = rng.chance(80).then(|| rng.between(1_000, 30_000));
                let changes = [AlertChange::Threshold(rng.between(3, 5) as u8), AlertChange::TakeLimit(limit_ms)];
                (0, Operation::ConfigureAlerts { room, change: rng.pick(&changes).expect("a change").clone().into() })
            }
            (81, _) => (0, Operation::Post { room, text: format!("@oncall {}", rng.draw()).into(), dedup: None }),
            (82..90, _) if let Some((&(room, _), it)) = now.alerts.iter().rfind(|(_, it)| it.assignee.is_some()) => {
                (0, notify(room, &it.key, ("down", rng.draw().to_string()), "firing", it.priority))
            }
            _ => (0, self.new_alert(room, rng)),
        };
        (user, vec![operation])
    }

    pub fn receive(&mut self, world: &mut World, received: &Received) {
        if let Response::Opened { session, .. } = received.response
            && let Some((connection, user, operations)) = self.waiting.remove(&received.conn)
        {
            for (seq, operation) in (1..).zip(operations.into_iter().chain([Operation::Close])) {
                connection.send(world, act(user, session, seq, operation));
            }
        }
    }
}
