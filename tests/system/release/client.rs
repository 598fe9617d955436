//! A blocking native client that sets up accounts and rooms on servers of any version.

use std::collections::BTreeMap;

use syncnet::model::{
    AccountRequest, ErrorCode, KeySecret, KeySpec, Operation, OperationHeader, Outcome, Request, Response, Scope,
    SecretString, SequencedOperation, TokenScope,
};
use syncnet::protocol::native::{decode_response, encode_request};
use syncnet::types::{ClientSeq, Lamport, RoomId, Seq};

use super::conversation::Connection;
use crate::support::wait_until;

pub struct Client {
    connection: Connection,
    name: String,
    head: OperationHeader,
}

/// Returns a test key that consists of `byte` repeated 32 times.
pub fn key(byte: u8) -> KeySecret {
    KeySecret([byte; 32])
}

pub fn offer(byte: u8) -> KeySpec {
    KeySpec { secret: key(byte), label: format!("key-{byte:02x}"), ..KeySpec::default() }
}

pub fn room_token(byte: u8, room: &str) -> AccountRequest {
    AccountRequest::AddKey(KeySpec {
        reach: TokenScope { scope: Scope::Write, rooms: vec![room.into()] },
        ..offer(byte)
    })
}

pub fn password(name: &str) -> SecretString {
    SecretString(format!("password of {name}"))
}

pub fn registration(name: &str, key: u8) -> AccountRequest {
    AccountRequest::Register {
        name: name.into(),
        password: password(name),
        key: offer(key),
        invitation: SecretString::default(),
    }
}

fn random<const N: usize>() -> [u8; N] {
    let bytes = syncnet::client::key::random();
    std::array::from_fn(|n| bytes[n])
}

impl Client {
    pub fn connect(address: &str) -> Client {
        let mut client =
            Client { connection: Connection::open(address), name: String::new(), head: OperationHeader::default() };
        client.request(Request::Hello { agent: "test".into() });
        client
    }

    /// Connects and authenticates, without a session.
    pub fn identified(address: &str, key: KeySecret) -> Client {
        let mut client = Client::connect(address);
        client.request(Request::Identify { key });
        client
    }

    /// Connects and opens a session.
    pub fn open(address: &str, name: &str, key: u8) -> Client {
        let mut client = Client::connect(address);
        let open =
            Request::Open { name: name.into(), key: [key; 32], secret: random(), lamport: Lamport(0), is_guess: false };
        match client.request(open) {
            Response::Opened { session, name, .. } => (client.head.session, client.name) = (session, name),
            other => panic!("{name}: {other:?}"),
        }
        client
    }

    /// Creates an account and opens a session for it.
    pub fn register(address: &str, name: &str, key: u8) -> Client {
        assert_eq!(Client::connect(address).account(registration(name, key)), Ok(()), "{name}");
        Client::open(address, name, key)
    }

    /// Sends requests in one write.
    pub fn send(&mut self, requests: &[Request]) {
        let mut frames = Vec::new();
        requests.iter().for_each(|request| encode_request(request, &mut frames));
        self.connection.send_frames(&frames);
    }

    /// Returns the next response, skipping notifications.
    pub fn receive(&mut self) -> Response {
        loop {
            let body = self.connection.receive();
            assert!(!body.is_empty(), "the server did not respond");
            match decode_response(2, &body).expect("a valid response").into_response() {
                None | Some(Response::Quorum { .. } | Response::Room { id: 0, .. }) => {}
                Some(response) => return response,
            }
        }
    }

    pub fn request(&mut self, request: Request) -> Response {
        self.send(&[request]);
        self.receive()
    }

    /// Sends an account request, retrying until the cluster is ready.
    pub fn account(&mut self, request: AccountRequest) -> Result<(), ErrorCode> {
        let once = u64::from_le_bytes(random());
        let mut result = Ok(());
        wait_until("the cluster serves account requests", || {
            result = match self.request(Request::Account { id: 1, once, ask: request.clone().into() }) {
                Response::Account { .. } => Ok(()),
                Response::Refused { code, .. } => Err(code),
                other => panic!("{request:?}: {other:?}"),
            };
            !matches!(result, Err(ErrorCode::Busy | ErrorCode::NotYet))
        });
        result
    }

    pub fn attempt(&mut self, operation: Operation<'static>) -> Outcome {
        self.attempt_all([operation]).remove(0)
    }

    fn attempt_all(&mut self, operations: impl IntoIterator<Item = Operation<'static>>) -> Vec<Outcome> {
        let first = ClientSeq(self.head.seq.0 + 1);
        self.head.unacknowledged = first;
        let requests = Vec::from_iter(operations.into_iter().map(|act| {
            self.head.seq = ClientSeq(self.head.seq.0 + 1);
            Request::Act(SequencedOperation { head: self.head, user: self.name.clone().into(), act })
        }));
        self.send(&requests);
        let mut outcomes = BTreeMap::new();
        while outcomes.len() < requests.len() {
            match self.receive() {
                Response::Acks(acks) => {
                    outcomes.extend(acks.into_iter().filter(|ack| ack.seq >= first).map(|ack| (ack.seq, ack.outcome)));
                }
                Response::Resend { .. } => self.send(&requests),
                other => panic!("{:?}: {other:?}", requests[outcomes.len()]),
            }
        }
        outcomes.into_values().collect()
    }

    /// Sends operations in one write. All must succeed.
    #[track_caller]
    pub fn perform_all(&mut self, operations: impl IntoIterator<Item = Operation<'static>>) {
        let refusal = self.attempt_all(operations).into_iter().find(|outcome| matches!(outcome, Outcome::Refused(_)));
        assert_eq!(refusal, None);
    }

    /// Performs an operation that must succeed.
    #[track_caller]
    pub fn perform(&mut self, operation: Operation<'static>) -> Outcome {
        let outcome = self.attempt(operation);
        assert!(!matches!(outcome, Outcome::Refused(_)), "{outcome:?}");
        outcome
    }

    /// Creates a private room, or a direct message room if `name` is `None`.
    #[track_caller]
    pub fn gather(&mut self, name: Option<&str>, people: &[&str]) -> RoomId {
        self.room(Operation::Gather {
            name: name.map(Into::into),
            people: people.iter().map(|&name| name.into()).collect(),
        })
    }

    /// Finds a room by name or creates it, as `syncnet send` does.
    #[track_caller]
    pub fn find_or_create(&mut self, name: &str) -> RoomId {
        self.room(Operation::Create { room: name.into(), or_find: true })
    }

    #[track_caller]
    fn room(&mut self, operation: Operation<'static>) -> RoomId {
        match self.perform(operation) {
            Outcome::Room { room, .. } => room,
            other => panic!("{other:?}"),
        }
    }

    #[track_caller]
    pub fn post(&mut self, room: RoomId, text: &'static str) -> Seq {
        match self.perform(Operation::Post { room, text: text.into(), dedup: None }) {
            Outcome::Posted { seq, .. } => seq,
            other => panic!("{other:?}"),
        }
    }
}
