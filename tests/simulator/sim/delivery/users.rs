//! The users: one who writes and manages the rooms, and the readers, who have destinations and lose access.

use syncnet::internals::{DestinationId, DestinationRequest, PushSubscription, Target};
use syncnet::model::{
    AccountChange, AccountRequest, AdminRequest, Amendment, KeySecret, KeySpec, Notice, Operation, OperationHeader,
    Outcome, Request, Response, RoomRole, Scope, SecretString, SequencedOperation, TokenScope,
};
use syncnet::protocol::wire::auth::{key_id, operator_key};
use syncnet::types::{ClientSeq, Lamport, RoomId, Seq, SessionId};
use syncnet::util::rng::Rng;

use super::model::Model;
use super::{OPEN_ENDPOINT, PUSH_ORIGIN, READERS};
use crate::sim::alerts::connection::{Connection, Received};
use crate::sim::alerts::users::add_account;
use crate::sim::world::World;

const WRITER: &str = "ann";
const WRITER_KEY: KeySecret = KeySecret([1; 32]);
const SESSION_SECRET: [u8; 16] = [1; 16];
/// A token of the first reader that may only read.
const READ_TOKEN: KeySecret = KeySecret([2; 32]);

pub struct Users {
    pub public: RoomId,
    session: SessionId,
    connection: Connection,
    /// The operation to send once the session is attached.
    next: Option<Operation<'static>>,
    /// Two keys for each reader, which may not be logged in.
    keys: [KeySecret; 2 * READERS.len()],
    serial: u8,
    texts: u64,
}

fn act(session: SessionId, seq: ClientSeq, act: Operation<'static>) -> Request {
    let head = OperationHeader { session, seq, unacknowledged: seq, lamport: Lamport(0) };
    Request::Act(SequencedOperation { head, user: WRITER.into(), act })
}

pub fn account(connection: Connection, request: AccountRequest) -> Request {
    Request::Account { id: 1, once: connection.id.0, ask: request.into() }
}

fn webhook(recipient: String, priority: u8) -> DestinationRequest {
    DestinationRequest::Add(Target::Endpoint { name: OPEN_ENDPOINT.into(), recipient }, priority)
}

pub fn push_target(origin: &str, number: u64) -> Target {
    let push = PushSubscription {
        endpoint: SecretString(format!("{origin}/{number}")),
        p256dh: format!("B{}", "A".repeat(86)),
        auth: SecretString("A".repeat(22)),
        base_url: "https://chat.test/".into(),
        label: "browser".into(),
    };
    Target::Push(push.into())
}

fn subscription(origin: &str, number: u64) -> DestinationRequest {
    DestinationRequest::Add(push_target(origin, number), 3)
}

impl Users {
    /// Creates the accounts, rooms and first destinations. The cluster must be free of faults.
    pub fn set_up(world: &mut World, model: &mut Model) -> Result<Users, String> {
        let keys = std::array::from_fn(|n| KeySecret([10 + n as u8; 32]));
        add_account(world, WRITER, &[WRITER_KEY])?;
        for (name, keys) in READERS.iter().zip(keys.chunks(2)) {
            add_account(world, name, keys)?;
        }
        let reach = TokenScope { scope: Scope::Read, rooms: Vec::new() };
        let token = AccountRequest::AddKey(KeySpec { secret: READ_TOKEN, label: "phone".into(), reach, expires_ms: 0 });
        let first =
            |n: usize| if n.is_multiple_of(2) { webhook("0".into(), 3) } else { subscription(PUSH_ORIGIN, n as u64) };
        let destinations = keys.iter().enumerate().map(|(n, key)| (*key, AccountRequest::Destinations(first(n))));
        for (key, request) in destinations.chain([(keys[0], token)]) {
            let connection = Connection::open(world, 0, key);
            let response = connection.call(world, account(connection, request))?;
            ensure!(matches!(response, Response::Account { .. }), "cannot set up a destination: {response:?}");
        }
        let connection = Connection::open(world, 0, WRITER_KEY);
        let (name, key, secret) = (WRITER.to_string(), WRITER_KEY.0, SESSION_SECRET);
        let open = Request::Open { name, key, secret, lamport: Lamport(0), is_guess: false };
        let Response::Opened { session, .. } = connection.call(world, open)? else { return Err("no session".into()) };
        let mut create = |seq, operation| match connection.call(world, act(session, ClientSeq(seq), operation))? {
            Response::Acks(acks) if let Outcome::Room { room, .. } = acks[0].outcome => Ok(room),
            other => Err(format!("cannot set up the rooms: {other:?}")),
        };
        let public = create(1, Operation::Create { room: "ops".into(), or_find: false })?;
        model.private_room = create(2, Operation::Gather { name: Some("private".into()), people: Vec::new() })?;
        model.direct = create(3, Operation::Gather { name: None, people: vec![READERS[0].into()] })?;
        Ok(Users { public, session, connection, next: None, keys, serial: 20, texts: 0 })
    }

    /// Does something at a random server. Nothing is retried, because the model follows the log.
    pub fn act(&mut self, world: &mut World, model: &Model, rng: &mut Rng) {
        let server = rng.below(world.servers.len() as u64) as usize;
        let room = *rng.pick(&[self.public, model.private_room, model.direct]).expect("a room");
        let slot = rng.below(self.keys.len() as u64) as usize;
        let (key, request) = match rng.below(100) {
            ..75 => {
                let operation = self.operation(model, room, rng);
                return self.submit(world, server, operation);
            }
            75..82 => {
                let connection = Connection::open(world, server, self.keys[slot]);
                return connection.send(world, Request::Seen { room, seq: Seq(u64::MAX) });
            }
            82..86 => self.change_access(world, slot, rng),
            _ if !model.logins.contains_key(&key_id(&self.keys[slot].0)) => self.log_in(slot),
            _ => {
                let id = DestinationId(model.last_destination.saturating_sub(rng.below(5)));
                let request = match rng.below(10) {
                    0 => DestinationRequest::Remove(id),
                    1..4 => DestinationRequest::Test(id),
                    4 => DestinationRequest::Add(Target::Endpoint { name: "closed".into(), recipient: "0".into() }, 3),
                    5 => subscription("https://push.test.example", rng.draw()),
                    6 | 7 => subscription(PUSH_ORIGIN, rng.draw()),
                    _ => webhook(rng.below(2).to_string(), rng.between(3, 5) as u8),
                };
                (if rng.chance(10) { READ_TOKEN } else { self.keys[slot] }, AccountRequest::Destinations(request))
            }
        };
        let connection = Connection::open(world, server, key);
        connection.send(world, account(connection, request));
    }

    fn log_in(&mut self, slot: usize) -> (KeySecret, AccountRequest) {
        let name = READERS[slot / 2].to_string();
        let key = KeySpec { secret: self.keys[slot], label: "browser".into(), ..KeySpec::default() };
        (key.secret, AccountRequest::Login { password: SecretString(format!("password of {name}")), name, key })
    }

    fn change_access(&mut self, world: &World, slot: usize, rng: &mut Rng) -> (KeySecret, AccountRequest) {
        let (config, name) = (&world.plan.config, READERS[slot / 2].to_string());
        let operator = KeySecret(operator_key(&config.name, config.secrets.first()));
        if rng.chance(70) {
            let change = AccountChange::Suspended(rng.chance(25));
            return (operator, AccountRequest::Administer(AdminRequest::Change { name, change }));
        }
        self.serial += 1;
        let old = std::mem::replace(&mut self.keys[slot], KeySecret([self.serial; 32]));
        let revocation = AccountRequest::RemoveKey { name, which: key_id(&old.0).short() };
        if rng.chance(50) { (old, AccountRequest::Logout) } else { (operator, revocation) }
    }

    /// Returns a new alert, and its text.
    pub fn alert(&mut self, room: RoomId) -> (Operation<'static>, String) {
        self.texts += 1;
        let text = format!("alert{}", self.texts);
        let notice = Notice { text: text.clone().into(), key: text.clone().into(), priority: 5, ..Notice::default() };
        (Operation::Notify { room, notice: notice.into(), dedup: None }, text)
    }

    fn operation(&mut self, model: &Model, room: RoomId, rng: &mut Rng) -> Operation<'static> {
        let latest = model.alerts.iter().max_by_key(|(key, _)| (key.len(), *key));
        match (rng.below(20), latest) {
            (..4, _) if room != model.direct => self.alert(room).0,
            (4, Some((_, &(room, seq)))) => Operation::Amend { room, seq, amendment: Amendment::Taken },
            (5, Some((key, &(room, _)))) => {
                self.texts += 1;
                let notice = Notice {
                    text: format!("resolved {}", self.texts).into(),
                    key: key.clone().into(),
                    ..Notice::default()
                };
                Operation::Notify { room, notice: notice.into(), dedup: None }
            }
            (6..9, _) => {
                let person = (*rng.pick(&READERS).expect("a reader")).into();
                Operation::Place {
                    room: model.private_room,
                    person,
                    standing: rng.chance(60).then_some(RoomRole::Member),
                }
            }
            _ => {
                self.texts += 1;
                let mentions: String =
                    READERS.iter().chain(&["all"]).filter(|_| rng.chance(35)).map(|name| format!(" @{name}")).collect();
                Operation::Post { room, text: format!("text {}{mentions}", self.texts).into(), dedup: None }
            }
        }
    }

    pub fn submit(&mut self, world: &mut World, server: usize, operation: Operation<'static>) {
        self.connection.close(world);
        self.connection = Connection::open(world, server, WRITER_KEY);
        self.connection.send(world, Request::Attach { session: self.session, secret: SESSION_SECRET });
        self.next = Some(operation);
    }

    /// Attaches a reader to an endpoint, whatever has happened to the account.
    pub fn ensure_destination(&mut self, world: &mut World) -> Result<(), String> {
        let config = &world.plan.config;
        let operator = KeySecret(operator_key(&config.name, config.secrets.first()));
        let reinstate = AdminRequest::Change { name: READERS[0].into(), change: AccountChange::Suspended(false) };
        self.keys[0] = KeySecret([255; 32]);
        let attach = (self.keys[0], AccountRequest::Destinations(webhook("last".into(), 3)));
        for (key, request) in [(operator, AccountRequest::Administer(reinstate)), self.log_in(0), attach] {
            let connection = Connection::open(world, 0, key);
            let response = connection.call(world, account(connection, request))?;
            ensure!(matches!(response, Response::Account { .. }), "cannot add the last destination: {response:?}");
        }
        Ok(())
    }

    pub fn receive(&mut self, world: &mut World, received: &Received) {
        if let Response::Opened { last, .. } = received.response
            && let Some(operation) = self.next.take_if(|_| received.conn == self.connection.id)
        {
            self.connection.send(world, act(self.session, last.next(), operation));
        }
    }
}
