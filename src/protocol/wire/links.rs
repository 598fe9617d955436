//! Extracts the *links* of room events: their references to earlier messages. The amendment index stores them, which lets
//! the log find a message's versions, amendments and replies without understanding commands.

use std::ops::RangeInclusive;

use super::entry::{command_at, parse_commands};
pub(crate) use crate::chat::authors::Authorship;
use crate::chat::command::Command;
pub(crate) use crate::chat::command::KeyId;
pub(crate) use crate::chat::messages::thread_spans::ContinuedThread;
pub(crate) use crate::chat::operation::recall::{Identity, Sought, ThreadSpan};
pub(crate) use crate::model::messages::replacement::Slot;
use crate::model::{Amendment, MARKED_DONE_TAG, Notice, Operation, RoomEvent, ThreadPlace};
use crate::types::{Lamport, MessageRef, Part, Position, RoomId, Seq};

/// How an event names earlier messages of its room. The two highest bits are the kind. This is part of the index format.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Reference(pub u128);

const KEY: u128 = 1 << 126;
const ID: u128 = 2 << 126;
/// The bits of a reference by id that identify the user name.
const USER_BITS: u32 = 62;

impl Reference {
    pub const ALL_IDS: RangeInclusive<Reference> = Reference(ID)..=Reference(u128::MAX);

    pub fn number(seq: Seq) -> Reference {
        Reference(seq.0.into())
    }

    pub fn id(user: &str, id: Lamport) -> Reference {
        Reference(Slot::of(user, "").bits()).with_id(id)
    }

    /// Returns the reference of the message `own` with a replacement key.
    pub fn key(user: &str, key: &str, own: Lamport) -> Reference {
        match Lamport::from_message_id(key).filter(|id| *id < own) {
            Some(id) => Reference::id(user, id),
            None => Reference::identity(Slot::of(user, key)),
        }
    }

    pub fn identity(slot: Slot) -> Reference {
        Reference(KEY | (slot.bits() >> 2))
    }

    /// Returns the reference to another message under the same user name.
    pub fn with_id(self, id: Lamport) -> Reference {
        Reference(ID | (u128::from(id.0) << USER_BITS) | (self.0 & ((1 << USER_BITS) - 1)))
    }

    pub fn as_id(self) -> Option<Lamport> {
        (self.0 >= ID).then_some(Lamport((self.0 >> USER_BITS) as u64))
    }

    pub fn is_key(self) -> bool {
        (KEY..ID).contains(&self.0)
    }
}

/// What an event is to the message that it names. The order of variants is part of the index format.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum LinkKind {
    /// A version that is not firing.
    #[default]
    Version,
    Firing,
    /// A firing version of an alert that stays marked as done.
    Disputed,
    Edit,
    Delete,
    React,
    Unreact,
    Take,
    Release,
    Settle,
    Remind,
    Pin,
    Unpin,
    Reply,
    /// An escalation or a reminder's post, which repeats the text.
    Quote,
    Reopen,
    /// The id that a version names, whose own row is under its recorded identity. This and the next kinds need feature level 9.
    Alias,
    /// Under an identity: the event has text that is hidden by deleting the message with the row's number.
    Text,
    /// Under an identity: the event deletes the message with the row's number.
    End,
}

impl LinkKind {
    pub fn from_number(number: u8) -> Option<LinkKind> {
        use LinkKind::*;
        let all = [
            Version, Firing, Disputed, Edit, Delete, React, Unreact, Take, Release, Settle, Remind, Pin, Unpin, Reply,
            Quote, Reopen, Alias, Text, End,
        ];
        all.get(usize::from(number)).copied()
    }

    pub fn is_version(self) -> bool {
        self <= LinkKind::Disputed
    }

    fn of_version(notice: &Notice<'_>) -> LinkKind {
        match notice.is_firing() {
            true if notice.has_tag(MARKED_DONE_TAG) => LinkKind::Disputed,
            true => LinkKind::Firing,
            false => LinkKind::Version,
        }
    }
}

/// A row of the amendment index, which is sorted by the fields in this order.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Link {
    pub room: RoomId,
    pub to: Reference,
    /// The position and message number of the event itself. For `Text` and `End`, the number can be of an earlier message.
    pub position: Position,
    pub seq: Seq,
    /// For a version, its id. For a reaction, a hash of its user and text. For a reply, a hash of its user. For `Text`, the
    /// fingerprint of the author.
    pub detail: u64,
    pub kind: LinkKind,
}

impl Link {
    /// Describes a message as a version. Without a replacement key, it refers to nothing.
    pub fn of_message(event: &RoomEvent<'_>) -> Link {
        let notice = event.what.notice();
        let keyed = notice.filter(|notice| !notice.key.is_empty());
        Link {
            room: event.room,
            to: keyed.map(|notice| Reference::key(&event.user, &notice.key, event.lamport)).unwrap_or_default(),
            position: event.position,
            seq: event.seq,
            detail: event.lamport.0,
            kind: notice.map(LinkKind::of_version).unwrap_or_default(),
        }
    }

    /// Returns the id of a version.
    pub fn id(&self) -> Lamport {
        Lamport(self.detail)
    }

    /// Returns the message that an amendment, a reply or a quote names.
    pub fn target(&self) -> Seq {
        Seq(self.to.0 as u64)
    }
}

/// Returns the links of an entry's commands, without the positions and numbers of their events.
/// A command may have been rejected.
pub(crate) fn links(payload: &[u8]) -> Vec<(Part, Link)> {
    let mut links = Vec::new();
    let commands = parse_commands(payload).into_iter().flatten().map_while(Result::ok);
    for (part, (stamp, command)) in (0..).map(Part).zip(commands) {
        links.extend(identity_links(&command).into_iter().map(|link| (part, link)));
        let mut add = |room, to, kind, detail| links.push((part, Link { room, to, kind, detail, ..Link::default() }));
        if let Some(MessageRef { room, seq }) = command.quoted() {
            add(room, Reference::number(seq), LinkKind::Quote, 0);
        }
        if let Some(operation) = command.view()
            && let Operation::Amend { room, seq, amendment } = operation.act
        {
            let (kind, detail) = describe(operation.user, amendment);
            add(*room, Reference::number(*seq), kind, detail);
        } else if let Some((MessageRef { room, seq }, amendment)) = command.amended_alert() {
            add(room, Reference::number(seq), describe("", &amendment).0, 0);
        } else if let Some((room, user, notice)) = command.notice() {
            if !notice.key.is_empty() {
                let mut to = Reference::key(user, &notice.key, stamp.lamport);
                if let Some(identity) = command.identity() {
                    add(room, to, LinkKind::Alias, stamp.lamport.0);
                    to = Reference::identity(identity.slot);
                }
                add(room, to, LinkKind::of_version(&notice), stamp.lamport.0);
            }
            if let Some(parent) = notice.reply_to() {
                let root = ThreadPlace::of(parent, command.presentation().map(|it| &**it)).root;
                for to in [parent].into_iter().chain((root < parent).then_some(root)) {
                    add(room, Reference::number(to), LinkKind::Reply, Slot::of(user, "").bits() as u64);
                }
            }
        }
    }
    links
}

/// Returns the links by which an amendment or a quote is found after its message has expired.
fn identity_links(command: &Command<'_>) -> Vec<Link> {
    let Some(Identity { slot, author }) = command.identity() else { return Vec::new() };
    let (to, detail) = (Reference::identity(slot), author.fingerprint());
    let link = |room, seq, kind| Link { room, to, seq, kind, detail, ..Link::default() };
    match (command.quoted(), command.act()) {
        // The number 0 becomes that of the quote itself.
        (Some(MessageRef { room, seq }), _) => {
            vec![link(room, seq, LinkKind::Text), link(room, Seq(0), LinkKind::Text)]
        }
        (_, Some(Operation::Amend { room, seq, amendment: Amendment::Deleted })) => {
            vec![link(*room, *seq, LinkKind::End)]
        }
        (_, Some(Operation::Amend { room, seq, .. })) => vec![link(*room, *seq, LinkKind::Text)],
        _ => Vec::new(),
    }
}

/// Returns the recorded identity of the message that a command of an entry replaces, amends or quotes. The edit of a quote
/// has none, because it records that of the quoted message.
pub(crate) fn identity(payload: &[u8], part: Part) -> Option<Identity> {
    let (_, command) = command_at(payload, part)?;
    let target = command.view().and_then(|operation| operation.recall?.target.as_ref());
    command.identity().filter(|identity| target.is_none_or(|target| target.family == identity.slot))
}

/// Returns whether a command of an entry has recorded that it resolves an alert.
pub(crate) fn resolves(payload: &[u8], part: Part) -> bool {
    command_at(payload, part).is_some_and(|(_, command)| command.event_details().resolves)
}

fn describe(user: &str, amendment: &Amendment<'_>) -> (LinkKind, u64) {
    let kind = match amendment {
        Amendment::Reaction(text, is_on) => {
            return (if *is_on { LinkKind::React } else { LinkKind::Unreact }, Slot::of(user, text).bits() as u64);
        }
        Amendment::Text(_) => LinkKind::Edit,
        Amendment::Deleted => LinkKind::Delete,
        Amendment::Taken => LinkKind::Take,
        Amendment::Released => LinkKind::Release,
        Amendment::Reopened => LinkKind::Reopen,
        Amendment::Settled => LinkKind::Settle,
        Amendment::Reminder { .. } => LinkKind::Remind,
        Amendment::Pinned(true) => LinkKind::Pin,
        Amendment::Pinned(false) => LinkKind::Unpin,
    };
    (kind, 0)
}

/// Returns the thread that a command of an entry names, if it posts a reply.
pub(crate) fn thread_root(payload: &[u8], part: Part) -> Option<Seq> {
    command_at(payload, part)?.1.view()?.reply().map(|(.., place)| place.root)
}

/// Builds the event that a command of an entry has produced. Also returns the size of its presentation, in bytes.
pub(crate) fn event(
    payload: &[u8],
    part: Part,
    location: (RoomId, Position, Seq),
) -> Option<(RoomEvent<'static>, usize)> {
    let (stamp, command) = command_at(payload, part)?;
    Some((command.event(&stamp, location)?.into_owned(), command.presentation().map_or(0, |it| it.size_bound())))
}
