//! Decodes requests of the WebSocket protocol.

use std::borrow::Cow;
use std::sync::Arc;

use serde::Deserialize;

use super::WebSocketState;
use super::accounts::{self, ChangeJson};
use super::members::MemberChangeJson;
use super::operations::WebSocketOperation;
use crate::limits;
use crate::model::{
    AccountRequest, AdminRequest, DestinationId, DestinationRequest, EventMark, FileCursor, FileRequest,
    IdentityRequest, InboxFilter, InboxReason, KeySecret, KeySpec, MessageQuery, MonitorCursor, NewDestination,
    OperationHeader, OwnershipRequest, POST_SCOPE, Request, Scope, Search, SecretString, Selection, SequencedOperation,
    StartAt, StopAt, TokenScope, UnreadQuery,
};
use crate::protocol::ClientMessage;
use crate::protocol::json::{Document, nodes_at_most};
use crate::protocol::wire::command;
use crate::types::{ClientSeq, FileId, Lamport, LogIndex, Position, RoomId, Seq, ServerId, SessionId};

/// A client request, tagged by `type`.
#[derive(Deserialize)]
#[serde(tag = "type", rename_all = "snake_case")]
enum WebSocketRequest {
    Open {
        name: String,
        key: String,
        secret: String,
        #[serde(default)]
        guess: bool,
    },
    Attach {
        session: SessionId,
        secret: String,
    },
    Identify {
        key: String,
    },
    Login(Credentials),
    Register(Credentials),
    /// Queries the account that this connection is authenticated as.
    Whoami {
        id: u64,
    },
    Logout {
        id: u64,
        once: u64,
    },
    Password {
        id: u64,
        once: u64,
        old: SecretString,
        new: SecretString,
    },
    /// Creates an invitation. Anyone with the code can register.
    Invite {
        id: u64,
        once: u64,
        code: SecretString,
        uses: u32,
        /// Expiry as Unix time in milliseconds.
        until: u64,
    },
    /// Adds a read-only token to the caller's account.
    ReadToken {
        id: u64,
        once: u64,
        /// The token's key in hexadecimal, chosen by the client.
        key: String,
        label: String,
    },
    AddToken {
        id: u64,
        once: u64,
        key: String,
        label: String,
        scope: String,
        #[serde(default)]
        rooms: Vec<Arc<str>>,
        #[serde(default)]
        until: u64,
    },
    Keys {
        id: u64,
        #[serde(default)]
        name: String,
    },
    RevokeKey {
        id: u64,
        once: u64,
        #[serde(default)]
        name: String,
        key: String,
    },
    Accounts {
        id: u64,
        #[serde(default)]
        after: String,
    },
    AddAccount {
        id: u64,
        once: u64,
        name: String,
        password: SecretString,
        #[serde(default)]
        administrator: bool,
    },
    ChangeAccount {
        id: u64,
        once: u64,
        name: String,
        change: ChangeJson,
    },
    Invitations {
        id: u64,
    },
    RevokeInvitation {
        id: u64,
        once: u64,
        invitation: String,
    },
    Ownership {
        id: u64,
        #[serde(default)]
        once: u64,
        request: OwnershipRequest,
    },
    Identity {
        id: u64,
        #[serde(default)]
        once: u64,
        request: IdentityRequest,
    },
    OwnFiles {
        id: u64,
        after: Option<FileCursor>,
    },
    Users {
        id: u64,
        #[serde(default)]
        after: String,
    },
    Profiles {
        id: u64,
        names: Vec<String>,
    },
    Typing {
        room: RoomId,
        thread: Option<Seq>,
    },
    WatchTyping {
        room: Option<RoomId>,
    },
    Messages {
        id: u64,
        room: RoomId,
        select: Selection,
        after: Option<Seq>,
    },
    Act {
        n: ClientSeq,
        /// The lowest sequence number whose outcome the client has not received.
        oldest: ClientSeq,
        act: WebSocketOperation,
    },
    Lookup {
        id: u64,
        name: String,
    },
    Rooms {
        id: u64,
        #[serde(default)]
        after: RoomId,
        changed_within_ms: Option<u64>,
        #[serde(default)]
        include: Vec<RoomId>,
    },
    OwnRooms {
        id: u64,
    },
    Who {
        id: u64,
        room: RoomId,
    },
    Subscribe {
        id: u64,
        room: RoomId,
        from: SubscribeFrom,
    },
    Unsubscribe {
        room: RoomId,
    },
    WatchCluster,
    CheckHistory {
        id: u64,
        room: RoomId,
        position: Position,
        lamport: Lamport,
        time: u64,
    },
    Seen {
        room: RoomId,
        seq: Seq,
        skip_replies: Option<bool>,
    },
    Search {
        id: u64,
        #[serde(default)]
        words: Vec<String>,
        user: Option<String>,
        room: Option<String>,
        #[serde(default)]
        since: u64,
        until: Option<u64>,
        before: Option<Lamport>,
        #[serde(default)]
        has_file: bool,
    },
    Status {
        id: u64,
    },
    Past {
        id: u64,
        #[serde(default)]
        since: u64,
    },
    HandOver {
        id: u64,
        to: ServerId,
    },
    Members {
        id: u64,
    },
    ChangeMembers {
        id: u64,
        base: LogIndex,
        change: MemberChangeJson,
    },
    Ping {
        id: u64,
    },
    Alerts {
        id: u64,
        #[serde(default)]
        after: (RoomId, Seq),
        known: Option<Vec<u64>>,
        #[serde(default)]
        watch: bool,
    },
    Inbox {
        id: u64,
        from: InboxFrom,
        #[serde(default)]
        watch: bool,
    },
    EarlierInbox {
        id: u64,
        before: Lamport,
        reason: Option<InboxReason>,
        #[serde(default)]
        unread: bool,
    },
    Unread {
        id: u64,
        #[serde(default)]
        after: RoomId,
        room: Option<RoomId>,
        since: Option<LogIndex>,
        #[serde(default)]
        watch: bool,
    },
    Threads {
        id: u64,
        before: Option<Lamport>,
    },
    NotificationSettings {
        id: u64,
        room: Option<RoomId>,
    },
    AlertSettings {
        id: u64,
        room: Option<RoomId>,
        after: Option<MonitorCursor>,
    },
    Destinations {
        id: u64,
    },
    AddDestination {
        id: u64,
        once: u64,
        destination: NewDestination,
    },
    RemoveDestination {
        id: u64,
        once: u64,
        destination: DestinationId,
    },
    TestDestination {
        id: u64,
        once: u64,
        destination: DestinationId,
        #[serde(default)]
        emergency: bool,
    },
    FinishFile {
        id: u64,
        file: FileId,
        size: u64,
    },
    FileInfo {
        id: u64,
        file: FileId,
    },
    ReadFile {
        id: u64,
        file: FileId,
        offset: u64,
        length: u32,
    },
}

#[derive(Deserialize)]
struct Credentials {
    id: u64,
    /// A random idempotency key.
    once: u64,
    name: String,
    password: SecretString,
    /// A new login key in hexadecimal, chosen by the client. If the request succeeds, the key authenticates the client
    /// as this account.
    key: String,
    #[serde(default = "default_label")]
    label: String,
    #[serde(default)]
    invitation: SecretString,
}

fn default_label() -> String {
    "websocket".to_string()
}

/// The start of a subscription.
#[derive(Deserialize)]
#[serde(rename_all = "snake_case")]
enum SubscribeFrom {
    Position(Position),
    After(Seq),
    Last(u32),
    Time(u64),
}

/// Where to start reading the inbox.
#[derive(Deserialize)]
#[serde(rename_all = "snake_case")]
enum InboxFrom {
    After(Lamport),
    Last(u32),
    Time(u64),
}

/// Decodes one request.
///
/// # Errors
/// A description of why the request is invalid.
pub fn read(bytes: &[u8], state: &WebSocketState) -> Result<ClientMessage<'static>, String> {
    // Limit the number of values first. To find the `type` tag, serde buffers every value in the request, including
    // those of unknown fields.
    if nodes_at_most(bytes) > limits::WEBSOCKET_VALUES_MAX {
        Document::parse(bytes, limits::WEBSOCKET_VALUES_MAX).map_err(|error| error.to_string())?;
    }
    let decoded: WebSocketRequest = serde_json::from_slice(bytes).map_err(|error| error.to_string())?;
    Ok(ClientMessage::Ask(match decoded {
        WebSocketRequest::Open { name, key, secret, guess } => {
            Request::Open { name, key: digits(&key)?, secret: digits(&secret)?, lamport: Lamport(0), is_guess: guess }
        }
        WebSocketRequest::Attach { session, secret } => Request::Attach { session, secret: digits(&secret)? },
        WebSocketRequest::Identify { key } => Request::Identify { key: KeySecret(digits(&key)?) },
        WebSocketRequest::Login(Credentials { id, once, name, password, key, label, .. }) => {
            account(id, once, AccountRequest::Login { name, password, key: key_spec(&key, label)? })
        }
        WebSocketRequest::Register(Credentials { id, once, name, password, key, label, invitation }) => {
            account(id, once, AccountRequest::Register { name, password, key: key_spec(&key, label)?, invitation })
        }
        WebSocketRequest::Whoami { id } => account(id, 0, AccountRequest::Whoami),
        WebSocketRequest::Logout { id, once } => account(id, once, AccountRequest::Logout),
        WebSocketRequest::Password { id, once, old, new } => account(id, once, AccountRequest::Password { old, new }),
        WebSocketRequest::Invite { id, once, code, uses, until } => {
            administer(id, once, AdminRequest::Invite { code, uses, expires_ms: until })
        }
        WebSocketRequest::ReadToken { id, once, key, label } => {
            let reach = TokenScope { scope: Scope::Read, rooms: Vec::new() };
            account(id, once, AccountRequest::AddKey(KeySpec { reach, ..key_spec(&key, label)? }))
        }
        WebSocketRequest::AddToken { id, once, key, label, scope, rooms, until } if scope == POST_SCOPE => {
            let reach = TokenScope { scope: Scope::Write, rooms };
            account(id, once, AccountRequest::AddBot(KeySpec { reach, expires_ms: until, ..key_spec(&key, label)? }))
        }
        WebSocketRequest::AddToken { id, once, key, label, scope, rooms, until } => {
            let reach = TokenScope { scope: accounts::scope(&scope)?, rooms };
            account(id, once, AccountRequest::AddKey(KeySpec { reach, expires_ms: until, ..key_spec(&key, label)? }))
        }
        WebSocketRequest::Keys { id, name } => account(id, 0, AccountRequest::KeyDetails { name }),
        WebSocketRequest::RevokeKey { id, once, name, key } => {
            account(id, once, AccountRequest::RemoveKey { name, which: key })
        }
        WebSocketRequest::Accounts { id, after } => administer(id, 0, AdminRequest::Accounts { after }),
        WebSocketRequest::AddAccount { id, once, name, password, administrator } => {
            administer(id, once, AdminRequest::Add { name, password, rank: accounts::role(administrator) })
        }
        WebSocketRequest::ChangeAccount { id, once, name, change } => {
            administer(id, once, AdminRequest::Change { name, change: change.into() })
        }
        WebSocketRequest::Invitations { id } => administer(id, 0, AdminRequest::InvitationDetails),
        WebSocketRequest::RevokeInvitation { id, once, invitation } => {
            administer(id, once, AdminRequest::Uninvite { which: invitation })
        }
        WebSocketRequest::Ownership { id, once, request } => account(id, once, AccountRequest::Ownership(request)),
        WebSocketRequest::Identity { id, once, request } => account(id, once, AccountRequest::Identity(request)),
        WebSocketRequest::Users { id, after } => Request::Users { id, after },
        WebSocketRequest::Profiles { id, names } => Request::Profiles { id, names },
        WebSocketRequest::Typing { room, thread } => Request::Typing { room, thread },
        WebSocketRequest::WatchTyping { room } => Request::WatchTyping { room },
        WebSocketRequest::Messages { id, room, select, after } => {
            Request::Messages { id, query: MessageQuery { room, selection: select, after: after.unwrap_or_default() } }
        }
        WebSocketRequest::Act { n, oldest, act: operation } => {
            let head = OperationHeader { session: state.session, seq: n, unacknowledged: oldest, lamport: Lamport(0) };
            let operation = SequencedOperation {
                head,
                user: state.name_at(n).to_string().into(),
                act: operation.into_operation()?,
            };
            let mut bytes = Vec::new();
            command::encode_operation(&operation, &mut bytes);
            return Ok(ClientMessage::Act(operation, Cow::Owned(bytes)));
        }
        WebSocketRequest::Lookup { id, name } => Request::Lookup { id, name, fresh: true },
        WebSocketRequest::Rooms { id, after, changed_within_ms: None, .. } => Request::Rooms { id, after },
        WebSocketRequest::Rooms { id, after, changed_within_ms: Some(within_ms), include } => {
            Request::ChangedRooms { id, after, within_ms, include }
        }
        WebSocketRequest::OwnRooms { id } => Request::OwnRooms { id },
        WebSocketRequest::Who { id, room } => Request::Who { id, room },
        WebSocketRequest::Subscribe { id, room, from } => {
            let from = match from {
                SubscribeFrom::Position(at) => StartAt::Position(at),
                SubscribeFrom::After(seq) => StartAt::AfterSeq(seq),
                SubscribeFrom::Last(count) => StartAt::Last(count),
                SubscribeFrom::Time(ms) => StartAt::Time(ms),
            };
            Request::Subscribe { id, room, from, until: StopAt::Forever }
        }
        WebSocketRequest::Unsubscribe { room } => Request::Unsubscribe { room },
        WebSocketRequest::WatchCluster => Request::WatchCluster,
        WebSocketRequest::CheckHistory { id, room, position, lamport, time } => {
            Request::CheckHistory { id, mark: EventMark::new(room, position, lamport, time) }
        }
        WebSocketRequest::Seen { room, seq, skip_replies: Some(true) } => Request::SeenInTimeline { room, seq },
        WebSocketRequest::Seen { room, seq, .. } => Request::Seen { room, seq },
        WebSocketRequest::Search { id, words, user, room, since, until, before, has_file } => {
            let search = Search { words, user, room, since_ms: since, until_ms: until };
            if has_file { Request::SearchFiles { id, search, before } } else { Request::Search { id, search, before } }
        }
        WebSocketRequest::Status { id } => Request::Status { id },
        WebSocketRequest::Past { id, since } => Request::Past { id, since_ms: since },
        WebSocketRequest::HandOver { id, to } => Request::HandOver { id, to },
        WebSocketRequest::Members { id } => Request::Members { id },
        WebSocketRequest::ChangeMembers { id, base, change } => {
            Request::ChangeMembers { id, base, change: Box::new(change.into()) }
        }
        WebSocketRequest::Ping { id } => Request::Ping { id },
        WebSocketRequest::AlertSettings { id, room, after } => Request::AlertSettings { id, room, after },
        WebSocketRequest::Destinations { id } => destinations(id, 0, DestinationRequest::List),
        WebSocketRequest::AddDestination { id, once, destination } => {
            destinations(id, once, destination.into_request()?)
        }
        WebSocketRequest::RemoveDestination { id, once, destination } => {
            destinations(id, once, DestinationRequest::Remove(destination))
        }
        WebSocketRequest::TestDestination { id, once, destination, emergency } => {
            destinations(id, once, DestinationRequest::test(destination, emergency))
        }
        WebSocketRequest::OwnFiles { id, after } => Request::OwnFiles { id, after },
        WebSocketRequest::Alerts { id, after, known: Some(known), watch } => {
            Request::AlertChunks { id, after, known, watch }
        }
        WebSocketRequest::Alerts { id, after, known: None, watch } => Request::Alerts { id, after, watch },
        WebSocketRequest::Inbox { id, from, watch } => {
            let from = match from {
                InboxFrom::After(cursor) => StartAt::After(cursor),
                InboxFrom::Last(count) => StartAt::Last(count),
                InboxFrom::Time(ms) => StartAt::Time(ms),
            };
            Request::Inbox { id, from, watch }
        }
        WebSocketRequest::EarlierInbox { id, before, reason, unread } => {
            Request::EarlierInbox { id, filter: InboxFilter { before, reason, unread } }
        }
        WebSocketRequest::Unread { id, after, room, since, watch } => {
            Request::Unread { id, query: UnreadQuery { after, room, since, watch } }
        }
        WebSocketRequest::Threads { id, before } => Request::Threads { id, before },
        WebSocketRequest::NotificationSettings { id, room } => Request::NotificationSettings { id, room },
        WebSocketRequest::FinishFile { id, file, size } => {
            Request::File { id, request: FileRequest::Finish { file, size } }
        }
        WebSocketRequest::FileInfo { id, file } => Request::File { id, request: FileRequest::Info { file } },
        WebSocketRequest::ReadFile { id, file, offset, length } => {
            Request::File { id, request: FileRequest::Read { file, offset, length } }
        }
    }))
}

fn account(id: u64, once: u64, request: AccountRequest) -> Request {
    Request::Account { id, once, ask: request.into() }
}

fn destinations(id: u64, once: u64, request: DestinationRequest) -> Request {
    account(id, once, AccountRequest::Destinations(request))
}

fn administer(id: u64, once: u64, request: AdminRequest) -> Request {
    account(id, once, AccountRequest::Administer(request))
}

/// Describes a key without limits. `key` is in hexadecimal.
fn key_spec(key: &str, label: String) -> Result<KeySpec, String> {
    Ok(KeySpec { secret: KeySecret(digits(key)?), label, ..KeySpec::default() })
}

/// Decodes exactly `N` bytes from hexadecimal.
fn digits<const N: usize>(text: &str) -> Result<[u8; N], String> {
    let bytes = hex::decode(text).ok().and_then(|bytes| bytes.try_into().ok());
    bytes.ok_or_else(|| format!("a key or secret must have {} hexadecimal digits", 2 * N))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::model::{Ack, AlertChange, ErrorCode, Operation, Outcome, Response};

    fn opened_state() -> WebSocketState {
        let mut state = WebSocketState::default();
        state.on_response(&Response::Opened { session: SessionId(17), last: ClientSeq(0), name: "mara".into() });
        state
    }

    #[test]
    fn an_operation_uses_the_session_and_name_of_its_connection() {
        let text = br#"{"type":"act","n":3,"oldest":2,"act":{"post":{"room":1,"text":"hi"}}}"#;
        let Ok(ClientMessage::Act(operation, bytes)) = read(text, &opened_state()) else {
            panic!("expected an operation")
        };
        assert_eq!(
            (operation.head.session, operation.head.seq, &*operation.user),
            (SessionId(17), ClientSeq(3), "mara")
        );
        assert_eq!(command::decode_operation(&bytes), Ok(operation));
    }

    #[test]
    fn a_rename_applies_to_later_operations_unless_rejected() {
        let operation = |n: u64, operation: &str| format!(r#"{{"type":"act","n":{n},"oldest":1,"act":{operation}}}"#);
        for (outcome, after) in [(Outcome::Done, "eve"), (Outcome::Refused(ErrorCode::NameTaken), "mara")] {
            let mut state = opened_state();
            let submit = |state: &mut WebSocketState, text: String| {
                let message = read(text.as_bytes(), state).unwrap();
                state.on_request(&message);
                let ClientMessage::Act(operation, _) = message else { panic!("expected an operation") };
                operation.user.into_owned()
            };
            assert_eq!(submit(&mut state, operation(3, r#"{"rename":{"name":"eve"}}"#)), "mara");
            let post = r#"{"post":{"room":1,"text":"hi"}}"#;
            assert_eq!(
                [submit(&mut state, operation(4, post)), submit(&mut state, operation(2, post))],
                ["eve", "mara"]
            );
            state.on_response(&Response::Acks(vec![Ack { seq: ClientSeq(3), outcome }]));
            assert_eq!(submit(&mut state, operation(5, post)), after);
        }
    }

    #[test]
    fn decodes_snoozes_paging_policies_and_emergency_tests() {
        let (room, seq) = (RoomId(1), Seq(2));
        let configure = |change| Some(Operation::ConfigureAlerts { room, change: Box::new(change) });
        for (json, expected) in [
            (r#"{"take":{"room":1,"seq":2}}"#, Some(Operation::take(room, seq, None))),
            (r#"{"take":{"room":1,"seq":2,"for_ms":5000}}"#, Some(Operation::take(room, seq, Some(5000)))),
            (r#"{"paging_threshold":{"room":1,"priority":5}}"#, configure(AlertChange::Threshold(5))),
            (r#"{"take_limit":{"room":1,"limit_ms":5000}}"#, configure(AlertChange::TakeLimit(Some(5000)))),
            (r#"{"take_limit":{"room":1,"limit_ms":null}}"#, configure(AlertChange::TakeLimit(None))),
            (r#"{"take_limit":{"room":1,"ms":5000}}"#, None),
        ] {
            let text = format!(r#"{{"type":"act","n":1,"oldest":1,"act":{json}}}"#);
            let decoded = read(text.as_bytes(), &opened_state()).ok().map(|message| match message {
                ClientMessage::Act(operation, _) => operation.act,
                _ => panic!("expected an operation"),
            });
            assert_eq!(decoded, expected, "{json}");
        }
        let text = br#"{"type":"test_destination","id":1,"once":2,"destination":3,"emergency":true}"#;
        let Ok(ClientMessage::Ask(request)) = read(text, &opened_state()) else { panic!("expected a request") };
        assert_eq!(request, destinations(1, 2, DestinationRequest::TestEmergency(DestinationId(3))));
    }

    #[test]
    fn errors_name_the_invalid_input() {
        for (text, named) in [
            ("{", "EOF"),
            (r#"{"type":"dance"}"#, "dance"),
            (r#"{"type":"open","name":"a","key":"00","secret":"00"}"#, "64 hexadecimal"),
            (r#"{"type":"act","n":1,"oldest":1,"act":{"place":{"room":1,"person":"a","standing":"king"}}}"#, "king"),
        ] {
            let error = read(text.as_bytes(), &opened_state()).unwrap_err();
            assert!(error.contains(named), "{text}: {error}");
        }
    }
}
