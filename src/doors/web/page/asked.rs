//! Decodes requests of the WebSocket protocol.

use std::borrow::Cow;

use serde::Deserialize;

use super::Speaker;
use crate::doors::Said;
use crate::doors::web::json::{Document, nodes_at_most};
use crate::limits;
use crate::talk::{
    AccountAsk, Act, AdminAsk, Amendment, Ask, Begin, Head, Hidden, KeyOffer, KeySecret, Name, Numbered, RoomChange,
    Search, Standing, Until,
};
use crate::types::{ClientSeq, Lamport, Position, RoomId, Seq, ServerId, SessionId};
use crate::wire::command;

/// A client request, tagged by `type`.
#[derive(Deserialize)]
#[serde(tag = "type", rename_all = "snake_case")]
enum Asked {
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
        old: Hidden,
        new: Hidden,
    },
    /// Creates an invitation. Anyone with the code can register.
    Invite {
        id: u64,
        once: u64,
        code: Hidden,
        uses: u32,
        /// Expiry as Unix time in milliseconds.
        until: u64,
    },
    Act {
        n: ClientSeq,
        /// The lowest sequence number whose outcome the client has not received.
        oldest: ClientSeq,
        act: Deed,
    },
    Lookup {
        id: u64,
        name: String,
    },
    Rooms {
        id: u64,
        #[serde(default)]
        after: RoomId,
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
        from: From,
    },
    Unsubscribe {
        room: RoomId,
    },
    Seen {
        room: RoomId,
        seq: Seq,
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
    Ping {
        id: u64,
    },
}

#[derive(Deserialize)]
struct Credentials {
    id: u64,
    /// A random idempotency key.
    once: u64,
    name: String,
    password: Hidden,
    /// The login key that will authenticate as the account.
    key: String,
    #[serde(default)]
    label: String,
    #[serde(default)]
    invitation: Hidden,
}

/// The start of a subscription.
#[derive(Deserialize)]
#[serde(rename_all = "snake_case")]
enum From {
    Position(Position),
    After(Seq),
    Last(u32),
    Time(u64),
}

/// An operation within a session.
#[derive(Deserialize)]
#[serde(rename_all = "snake_case")]
enum Deed {
    Post { room: RoomId, text: String },
    Create { room: String, reuse_name: Option<bool> },
    Join { room: String },
    Leave { room: RoomId },
    Topic { room: RoomId, text: String },
    Rename { name: String },
    Gather { name: Option<String>, people: Vec<String> },
    Place { room: RoomId, person: String, standing: Option<String> },
    Title { room: RoomId, name: String },
    Archive { room: RoomId, on: bool },
    Remove { room: RoomId },
    Edit { room: RoomId, seq: Seq, text: String },
    Delete { room: RoomId, seq: Seq },
    React { room: RoomId, seq: Seq, sign: String, on: bool },
    Take { room: RoomId, seq: Seq },
    Settle { room: RoomId, seq: Seq },
    Close,
}

impl Deed {
    fn act(self) -> Result<Act<'static>, String> {
        let name = |text: String| Name::from(text.as_str());
        let amend = |room, seq, amendment| Act::Amend { room, seq, amendment };
        Ok(match self {
            Deed::Post { room, text } => Act::Post { room, text: text.into(), dedup: None },
            Deed::Create { room, reuse_name } => Act::Create { room: name(room), or_find: reuse_name != Some(true) },
            Deed::Join { room } => Act::Join { room: name(room) },
            Deed::Leave { room } => Act::Leave { room },
            Deed::Topic { room, text } => Act::Topic { room, text: text.into() },
            Deed::Rename { name: new } => Act::Rename { name: name(new) },
            Deed::Gather { name: called, people } => {
                Act::Gather { name: called.map(name), people: people.into_iter().map(name).collect() }
            }
            Deed::Place { room, person, standing } => {
                let named = |text: String| Standing::named(&text).ok_or_else(|| format!("unknown room role {text:?}"));
                Act::Place { room, person: name(person), standing: standing.map(named).transpose()? }
            }
            Deed::Title { room, name: title } => Act::Change { room, change: RoomChange::Name(name(title)) },
            Deed::Archive { room, on } => Act::Change { room, change: RoomChange::Archived(on) },
            Deed::Remove { room } => Act::Change { room, change: RoomChange::Deleted },
            Deed::Edit { room, seq, text } => amend(room, seq, Amendment::Text(text.into())),
            Deed::Delete { room, seq } => amend(room, seq, Amendment::Deleted),
            Deed::React { room, seq, sign, on } => amend(room, seq, Amendment::Reaction(sign.into(), on)),
            Deed::Take { room, seq } => amend(room, seq, Amendment::Taken),
            Deed::Settle { room, seq } => amend(room, seq, Amendment::Settled),
            Deed::Close => Act::Close,
        })
    }
}

/// Decodes one request.
///
/// # Errors
/// A description of why the request is invalid.
pub fn read(bytes: &[u8], speaker: &Speaker) -> Result<Said<'static>, String> {
    // To find the `type`, serde buffers all values, including those of unknown fields.
    if nodes_at_most(bytes) > limits::WEBSOCKET_VALUES_MAX {
        Document::parse(bytes, limits::WEBSOCKET_VALUES_MAX).map_err(|error| error.to_string())?;
    }
    let asked: Asked = serde_json::from_slice(bytes).map_err(|error| error.to_string())?;
    Ok(Said::Ask(match asked {
        Asked::Open { name, key, secret, guess } => {
            Ask::Open { name, key: digits(&key)?, secret: digits(&secret)?, lamport: Lamport(0), is_guess: guess }
        }
        Asked::Attach { session, secret } => Ask::Attach { session, secret: digits(&secret)? },
        Asked::Identify { key } => Ask::Identify { key: KeySecret(digits(&key)?) },
        Asked::Login(Credentials { id, once, name, password, key, label, .. }) => {
            let key = KeyOffer { secret: KeySecret(digits(&key)?), label, ..KeyOffer::default() };
            Ask::Account { id, once, ask: AccountAsk::Login { name, password, key }.into() }
        }
        Asked::Register(Credentials { id, once, name, password, key, label, invitation }) => {
            let key = KeyOffer { secret: KeySecret(digits(&key)?), label, ..KeyOffer::default() };
            Ask::Account { id, once, ask: AccountAsk::Register { name, password, key, invitation }.into() }
        }
        Asked::Whoami { id } => Ask::Account { id, once: 0, ask: AccountAsk::Whoami.into() },
        Asked::Logout { id, once } => Ask::Account { id, once, ask: AccountAsk::Logout.into() },
        Asked::Password { id, once, old, new } => {
            Ask::Account { id, once, ask: AccountAsk::Password { old, new }.into() }
        }
        Asked::Invite { id, once, code, uses, until } => {
            let invite = AdminAsk::Invite { code, uses, expires_ms: until };
            Ask::Account { id, once, ask: AccountAsk::Administer(invite).into() }
        }
        Asked::Act { n, oldest, act } => {
            let head = Head { session: speaker.session, seq: n, unacknowledged: oldest, lamport: Lamport(0) };
            let act = Numbered { head, user: speaker.name_at(n).to_string().into(), act: act.act()? };
            let mut bytes = Vec::new();
            command::encode_act(&act, &mut bytes);
            return Ok(Said::Act(act, Cow::Owned(bytes)));
        }
        Asked::Lookup { id, name } => Ask::Lookup { id, name, fresh: true },
        Asked::Rooms { id, after } => Ask::Rooms { id, after },
        Asked::OwnRooms { id } => Ask::OwnRooms { id },
        Asked::Who { id, room } => Ask::Who { id, room },
        Asked::Subscribe { id, room, from } => {
            let from = match from {
                From::Position(at) => Begin::Position(at),
                From::After(seq) => Begin::AfterSeq(seq),
                From::Last(count) => Begin::Last(count),
                From::Time(ms) => Begin::Time(ms),
            };
            Ask::Subscribe { id, room, from, until: Until::Forever }
        }
        Asked::Unsubscribe { room } => Ask::Unsubscribe { room },
        Asked::Seen { room, seq } => Ask::Seen { room, seq },
        Asked::Search { id, words, user, room, since, until, before } => {
            Ask::Search { id, search: Search { words, user, room, since_ms: since, until_ms: until }, before }
        }
        Asked::Status { id } => Ask::Status { id },
        Asked::Past { id, since } => Ask::Past { id, since_ms: since },
        Asked::HandOver { id, to } => Ask::HandOver { id, to },
        Asked::Ping { id } => Ask::Ping { id },
    }))
}

/// Decodes exactly `N` bytes from hexadecimal.
fn digits<const N: usize>(text: &str) -> Result<[u8; N], String> {
    let bytes = hex::decode(text).ok().and_then(|bytes| bytes.try_into().ok());
    bytes.ok_or_else(|| format!("a key or secret must have {} hexadecimal digits", 2 * N))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::talk::{Ack, Answer, Code, Outcome};

    fn speaker() -> Speaker {
        let mut speaker = Speaker::default();
        speaker.hear(&Answer::Opened { session: SessionId(17), last: ClientSeq(0), name: "mara".into() });
        speaker
    }

    #[test]
    fn an_operation_uses_the_session_and_name_of_its_connection() {
        let text = br#"{"type":"act","n":3,"oldest":2,"act":{"post":{"room":1,"text":"hi"}}}"#;
        let Ok(Said::Act(act, bytes)) = read(text, &speaker()) else { panic!("expected an operation") };
        assert_eq!((act.head.session, act.head.seq, &*act.user), (SessionId(17), ClientSeq(3), "mara"));
        assert_eq!(command::decode_act(&bytes), Ok(act));
    }

    #[test]
    fn a_rename_applies_to_later_operations_unless_rejected() {
        let act = |n: u64, act: &str| format!(r#"{{"type":"act","n":{n},"oldest":1,"act":{act}}}"#);
        for (outcome, after) in [(Outcome::Done, "eve"), (Outcome::Refused(Code::NameTaken), "mara")] {
            let mut speaker = speaker();
            let say = |speaker: &mut Speaker, text: String| {
                let said = read(text.as_bytes(), speaker).unwrap();
                speaker.say(&said);
                let Said::Act(act, _) = said else { panic!("expected an operation") };
                act.user.into_owned()
            };
            assert_eq!(say(&mut speaker, act(3, r#"{"rename":{"name":"eve"}}"#)), "mara");
            let post = r#"{"post":{"room":1,"text":"hi"}}"#;
            assert_eq!([say(&mut speaker, act(4, post)), say(&mut speaker, act(2, post))], ["eve", "mara"]);
            speaker.hear(&Answer::Acks(vec![Ack { seq: ClientSeq(3), outcome }]));
            assert_eq!(say(&mut speaker, act(5, post)), after);
        }
    }

    #[test]
    fn errors_name_the_invalid_input() {
        for (text, named) in [
            ("{", "EOF"),
            (r#"{"type":"dance"}"#, "dance"),
            (r#"{"type":"open","name":"a","key":"00","secret":"00"}"#, "64 hexadecimal"),
            (r#"{"type":"act","n":1,"oldest":1,"act":{"place":{"room":1,"person":"a","standing":"king"}}}"#, "king"),
        ] {
            let error = read(text.as_bytes(), &speaker()).unwrap_err();
            assert!(error.contains(named), "{text}: {error}");
        }
    }
}
