//! The users: their accounts and rooms, and the operations that they send.

use syncnet::internals::{AlertChange, MonitorChange};
use syncnet::model::{
    AccountRequest, AccountResponse, AccountRole, AdminRequest, Amendment, KeySecret, KeySpec, NotificationLevel,
    OpenAlert, Operation, OperationHeader, Outcome, Request, Response, SecretString, SequencedOperation,
};
use syncnet::protocol::wire::auth::operator_key;
use syncnet::types::{ClientSeq, ConnId, FeatureLevel, Lamport, RoomId, Seq, SessionId};
use syncnet::util::rng::Rng;

use super::alertmanager::ACCOUNT_KEYS;
use super::connection::Connection;
use super::escalation::Policy;
use super::jobs::{self, JOBS};
use super::{MUTING_USER, ROOMS, USERS};
use crate::sim::world::World;

pub fn key(user: usize) -> KeySecret {
    KeySecret([user as u8 + 1; 32])
}

/// The ids of the rooms.
#[derive(Clone, Debug, Default)]
pub struct Rooms {
    /// The rooms named in `ROOMS`. The first one escalates.
    pub public: Vec<RoomId>,
    /// The direct messages of the first two users.
    pub direct: RoomId,
}

/// The messages outside the list of open alerts that users amend.
#[derive(Default)]
pub struct Targets {
    pub escalations: Vec<Seq>,
    pub last_done: Option<(RoomId, Seq)>,
}

struct User {
    session: SessionId,
    connection: Connection,
    /// The operation to send once the session is attached.
    next: Option<Operation<'static>>,
}

pub struct Users {
    pub rooms: Rooms,
    users: Vec<User>,
    texts: u64,
}

fn request(user: usize, session: SessionId, seq: ClientSeq, act: Operation<'static>) -> Request {
    let head = OperationHeader { session, seq, unacknowledged: seq, lamport: Lamport(0) };
    Request::Act(SequencedOperation { head, user: USERS[user].into(), act })
}

/// Creates an account and logs in with each key.
pub fn add_account(world: &mut World, name: &str, keys: &[KeySecret]) -> Result<(), String> {
    let (config, password) = (&world.plan.config, SecretString(format!("password of {name}")));
    let operator = KeySecret(operator_key(&config.name, config.secrets.first()));
    let add = AdminRequest::Add { name: name.to_string(), password: password.clone(), rank: AccountRole::Member };
    let logins = keys.iter().map(|&secret| {
        let key = KeySpec { secret, label: format!("key {}", secret.0[0]), ..KeySpec::default() };
        (secret, AccountRequest::Login { name: name.to_string(), password: password.clone(), key })
    });
    for (key, ask) in [(operator, AccountRequest::Administer(add))].into_iter().chain(logins) {
        let connection = Connection::open(world, 0, key);
        match connection.call(world, Request::Account { id: 1, once: connection.id.0, ask: ask.into() })? {
            Response::Account { told: AccountResponse::Done | AccountResponse::Account(_), .. } => {}
            other => return Err(format!("cannot set up the account {name}: {other:?}")),
        }
        connection.close(world);
    }
    Ok(())
}

impl Users {
    /// Creates the accounts, sessions, rooms and settings. The cluster must be free of faults.
    pub fn set_up(world: &mut World) -> Result<Users, String> {
        add_account(world, "monitoring", &ACCOUNT_KEYS.map(|byte| KeySecret([byte; 32])))?;
        let mut users = Vec::new();
        for (user, name) in USERS.iter().enumerate() {
            add_account(world, name, &[key(user)])?;
            let (connection, name, secret) =
                (Connection::open(world, 0, key(user)), name.to_string(), [user as u8; 16]);
            let open = Request::Open { name, key: key(user).0, secret, lamport: Lamport(0), is_guess: false };
            match connection.call(world, open)? {
                Response::Opened { session, .. } => users.push(User { session, connection, next: None }),
                other => return Err(format!("cannot open a session: {other:?}")),
            }
        }
        let policy = Policy::of(world.plan.seed);
        let has_thresholds = world.oracle.model().level() >= FeatureLevel(10);
        let mut last = USERS.map(|_| ClientSeq(0));
        let mut operate = |user: usize, operation| {
            last[user] = last[user].next();
            match users[user].connection.call(world, request(user, users[user].session, last[user], operation))? {
                Response::Acks(acks) if acks[0].outcome == Outcome::Done => Ok(RoomId(0)),
                Response::Acks(acks) if let Outcome::Room { room, .. } = acks[0].outcome => Ok(room),
                other => Err(format!("cannot set up the rooms: {other:?}")),
            }
        };
        let public = ROOMS.iter().map(|&name| operate(0, Operation::Create { room: name.into(), or_find: false }));
        let public = public.collect::<Result<Vec<_>, _>>()?;
        let direct = operate(0, Operation::Gather { name: None, people: vec![USERS[1].into()] })?;
        let room = public[0];
        operate(0, policy.operation(room))?;
        // The paging mix checks thresholds. A room from before level 10 has this one.
        if has_thresholds {
            operate(0, Operation::ConfigureAlerts { room, change: AlertChange::Threshold(3).into() })?;
        }
        operate(MUTING_USER, Operation::SetNotificationLevel { room, level: Some(NotificationLevel::Muted) })?;
        Ok(Users { rooms: Rooms { public, direct }, users, texts: 0 })
    }

    /// Lets a user write, change the alert settings or handle an alert, on a random server. An operation is not retried,
    /// because the model follows the log.
    pub fn act(&mut self, world: &mut World, alerts: &[OpenAlert], targets: &Targets, rng: &mut Rng) {
        let user = rng.below(USERS.len() as u64) as usize;
        let operation = match rng.pick(alerts).filter(|_| rng.chance(60)) {
            _ if rng.chance(10) => self.change_settings(jobs::count(world), rng),
            _ if let Some((room, seq)) = targets.last_done.filter(|_| rng.chance(8)) => {
                Operation::Amend { room, seq, amendment: Amendment::Reopened }
            }
            Some(alert) => {
                let (room, seq) =
                    match rng.pick(&targets.escalations[targets.escalations.len().saturating_sub(8)..]).copied() {
                        Some(seq) if rng.chance(15) => (self.rooms.public[0], seq),
                        _ => (alert.room_id, alert.seq),
                    };
                let amendment = match rng.below(10) {
                    ..2 => Amendment::Settled,
                    2..7 if alert.assignee.is_some() => Amendment::Released,
                    _ => Amendment::Taken,
                };
                Operation::Amend { room, seq, amendment }
            }
            None => {
                let is_direct = user < 2 && rng.chance(40);
                let room = if is_direct { self.rooms.direct } else { *rng.pick(&self.rooms.public).expect("a room") };
                let names = USERS.iter().chain(&["all", "channel", "oncall"]).filter(|_| rng.chance(20));
                let mentions: String = names.map(|name| format!(" @{name}")).collect();
                self.texts += 1;
                Operation::Post { room, text: format!("text {}{mentions}", self.texts).into(), dedup: None }
            }
        };
        let User { session, connection, next } = &mut self.users[user];
        connection.close(world);
        *connection = Connection::open(world, rng.below(world.servers.len() as u64) as usize, key(user));
        connection.send(world, Request::Attach { session: *session, secret: [user as u8; 16] });
        *next = Some(operation);
    }

    fn change_settings(&self, job_count: usize, rng: &mut Rng) -> Operation<'static> {
        let job = rng.between(1, job_count as u64 - 1) as usize;
        let (room, change) = match rng.pick(&[MonitorChange::Pause, MonitorChange::Resume, MonitorChange::Remove]) {
            _ if job == jobs::SCHEDULED && rng.chance(50) => {
                (jobs::room(job), AlertChange::cron(JOBS[job], jobs::draw_schedule(rng), Some(jobs::grace_ms(job))))
            }
            Some(change) if rng.chance(50) => (jobs::room(job), AlertChange::Monitor(JOBS[job].into(), *change)),
            _ => (0, AlertChange::OnCall(USERS.into_iter().filter(|_| rng.chance(40)).map(Into::into).collect())),
        };
        Operation::ConfigureAlerts { room: self.rooms.public[room], change: change.into() }
    }

    pub fn disconnect(&self, world: &mut World) {
        self.users.iter().for_each(|user| user.connection.close(world));
    }

    pub fn receive(&mut self, world: &mut World, conn: ConnId, response: &Response) {
        for (number, user) in self.users.iter_mut().enumerate().filter(|(_, user)| user.connection.id == conn) {
            if let Response::Opened { last, .. } = response
                && let Some(operation) = user.next.take()
            {
                user.connection.send(world, request(number, user.session, last.next(), operation));
            }
        }
    }
}
