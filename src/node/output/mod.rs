//! Collects what the node and its features produce: effects, commands for the log, and log reads. It may call only `view`,
//! `proposer` and `fanout`.

mod counters;
mod rejections;
mod stream_keys;

pub(crate) use rejections::CredentialKind;

use std::collections::{BTreeMap, VecDeque};

use super::fanout::Channel;
use super::interface::{Effect, LogEvent};
use super::proposer::Proposer;
use super::{CommandMetadata, View};
use crate::chat::command::Command;
use crate::consensus::{ReadPurpose, ReplicaRole};
use crate::limits;
use crate::model::{OwnMessages, Response};
use crate::protocol::Codec;
use crate::protocol::http::RejectedRequest;
use crate::protocol::wire::command;
use crate::protocol::wire::peer::PeerMessage;
use crate::storage::log::{LinkQuery, ReadFrom, ReadRequest};
use crate::types::{
    Blob, BlobBuilder, ConnId, GroupId, LogIndex, LogLevel, Origin, Position, RoomId, Seq, ServerId, Tick,
};
use counters::NodeCounters;
use rejections::{Rejections, rejected_credential};
use stream_keys::StreamKeys;

/// The room and position of an event.
pub(super) type EventKey = (RoomId, Position);

/// The purpose of a pending log read.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(super) enum PendingRead {
    /// Entries for another server, either to replicate them or to repair that server's unreadable copy.
    Follower(ServerId, ReadPurpose, LogIndex),
    /// Committed entries to apply after a restart.
    Apply,
    /// Room events for subscribers. The first field is the fan-out's token for the read.
    Items(u64, Channel, ReadFrom),
    /// A search by the client of this connection.
    Search(ConnId),
    /// A request for selected messages, by the client of this connection.
    Selection(ConnId),
    /// The event of an inbox item, for the client of this connection.
    Inbox(ConnId),
    /// The room, message and event of an inbox item that is due for a destination.
    Delivery((RoomId, Seq, Position)),
    /// The message that an operation of this connection is about.
    Recall(ConnId),
    /// The last expired message of some rooms.
    Expired,
    /// An event whose fingerprint clients have asked about.
    Check(EventKey),
    /// Entries for the backup that the client of this connection makes.
    Backup(ConnId),
}

/// What has yet to leave the node, and the records of what was sent.
#[derive(Clone, Debug, Default)]
pub(super) struct Output {
    effects: VecDeque<Effect>,
    /// Commands from this server's clients to send to the leader in this iteration.
    commands: BlobBuilder,
    /// The metadata that the leader needs to stamp each command in `commands`, in the same order.
    facts: Vec<CommandMetadata>,
    pending_reads: BTreeMap<u64, PendingRead>,
    last_read_token: u64,
    pub proposer: Proposer,
    pub streams: StreamKeys,
    pub counters: NodeCounters,
    pub rejections: Rejections,
}

impl Output {
    pub fn emit(&mut self, effect: Effect) {
        self.effects.push_back(effect);
    }

    pub fn emit_all(&mut self, effects: impl IntoIterator<Item = Effect>) {
        self.effects.extend(effects);
    }

    pub fn has_effects(&self) -> bool {
        !self.effects.is_empty()
    }

    pub fn next_effect(&mut self) -> Option<Effect> {
        self.effects.pop_front()
    }

    pub fn log_event(&mut self, level: LogLevel, text: String) {
        self.emit(Effect::Event(LogEvent { level, text }));
    }

    /// Sends a response to a client, and counts it.
    pub fn reply(&mut self, view: &View, conn: ConnId, mut response: Response) {
        view.soften_denial(conn, &mut response);
        self.counters.count_response(&response, view.is_native(conn));
        if let Some(kind) = rejected_credential(view, conn, &response) {
            self.record_rejection(view.now.tick, kind, view.connections.get(conn).map(|connection| connection.origin));
        }
        let own = own_messages(view, conn, &response);
        self.emit(Effect::Reply(conn, response.with_own_messages(own)));
    }

    /// Counts and logs a rejected credential. `origin` is `None` if the client has disconnected.
    pub fn record_rejection(&mut self, now: Tick, kind: CredentialKind, origin: Option<Origin>) {
        if let Some(line) = self.rejections.record_credential(now, kind, origin) {
            self.log_event(LogLevel::Warn, line);
        }
    }

    /// Counts and logs a rejected HTTP or WebSocket request.
    pub fn record_rejected_request(&mut self, now: Tick, rejected: &RejectedRequest) {
        self.counters.count_rejection(rejected.reason());
        if let Some(line) = self.rejections.record_request(now, rejected) {
            self.log_event(LogLevel::Info, line);
        }
    }

    /// Records the purpose of a log read, and returns the token for its request.
    pub fn register_read(&mut self, read: PendingRead) -> u64 {
        self.last_read_token += 1;
        self.pending_reads.insert(self.last_read_token, read);
        self.last_read_token
    }

    pub fn read_links(&mut self, purpose: PendingRead, query: LinkQuery) {
        let token = self.register_read(purpose);
        self.emit(Effect::Read(ReadRequest::Links { token, query: query.into() }));
    }

    /// Returns the purpose of a read that has ended, unless it was canceled.
    pub fn finish_read(&mut self, token: u64) -> Option<PendingRead> {
        self.pending_reads.remove(&token)
    }

    pub fn cancel_reads(&mut self, purpose: PendingRead) {
        self.pending_reads.retain(|_, read| *read != purpose);
    }

    pub fn has_commands(&self) -> bool {
        !self.commands.is_empty()
    }

    /// Encodes and queues a command that this server generated.
    pub fn push_command(&mut self, command: &Command<'_>) {
        self.queue_command(CommandMetadata::of(command), |out| command::encode_into(command, out));
    }

    pub fn queue_command(&mut self, facts: CommandMetadata, write: impl FnOnce(&mut Vec<u8>)) {
        self.commands.push_with(write);
        self.facts.push(facts);
    }

    /// Passes this iteration's commands to the leader. Without a leader they are dropped, and clients are later asked
    /// to resend them.
    pub fn route_commands(&mut self, view: &View) {
        if self.commands.is_empty() {
            return;
        }
        let commands = self.commands.take();
        let facts = self.facts.drain(..);
        if view.cluster.role() == ReplicaRole::Leader {
            let (held, level) = (commands.zip(facts), view.state.level());
            held.for_each(|(command, facts)| self.proposer.enqueue_from(view.me, command, facts, level));
            return;
        }
        let Some(leader) = view.cluster.leader() else { return };
        let (group, term) = (GroupId::ROOT, view.cluster.term());
        for commands in split_into_frames(commands) {
            self.effects.push_back(Effect::Peer(leader, PeerMessage::Forward { group, term, commands }));
        }
    }
}

/// Returns what a chat client needs, besides the unread counts, to find its read markers in the rooms of a response.
fn own_messages(view: &View, conn: ConnId, response: &Response) -> OwnMessages {
    let rooms = match response {
        Response::Room { room, .. } => room.as_slice(),
        Response::Rooms { rooms, .. } => rooms,
        _ => return OwnMessages::new(),
    };
    let codec = view.connections.get(conn).and_then(|connection| connection.codec);
    let account = view.account_on(conn).filter(|_| matches!(codec, Some(Codec::Native(2..) | Codec::WebUi)));
    let own = |room| Some((room, view.reading(account?, view.state.room(room)?).counts().uncounted));
    rooms
        .iter()
        // The web UI also needs to know which replies in threads it has not read.
        .filter(|info| info.unread.0 > 0 || codec == Some(Codec::WebUi))
        .filter_map(|info| own(info.room))
        .filter(|(_, own)| *own > 0)
        .collect()
}

/// Groups commands so that each group fits into a peer message.
pub(super) fn split_into_frames(commands: impl IntoIterator<Item = Blob>) -> Vec<Vec<Blob>> {
    let (mut frames, mut bytes) = (Vec::<Vec<Blob>>::new(), 0);
    for command in commands {
        bytes += command.len();
        match frames.last_mut().filter(|_| bytes <= limits::APPEND_BYTES_MAX) {
            Some(frame) => frame.push(command),
            None => {
                bytes = command.len();
                frames.push(vec![command]);
            }
        }
    }
    frames
}
