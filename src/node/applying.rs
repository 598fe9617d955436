//! Applies committed entries: updates the state, acknowledges commands and publishes room events to subscribers. Only
//! entries that are durable on this server are applied, so the state is never ahead of the disk.

use std::collections::{BTreeMap, BTreeSet, VecDeque};

use super::fanout::Channel;
use super::{Effect, Level, Node, Reading, Turn};
use crate::chat::command::{Command, LeaderCommand, Stamp};
use crate::chat::{ActFate, Reply};
use crate::cluster::ReplicaRole;
use crate::cluster::message::{ClusterMessage, Entry, EntryKind};
use crate::doors::Codec;
use crate::limits;
use crate::log::{FoundItem, ItemRef, ReadFrom, ReadRequest};
use crate::talk::{Ack, Act, Amendment, Answer, Item, Name, Outcome, Standing};
use crate::types::{AccountId, GroupId, LogIndex, Part, Position, RoomId, Seq, Span, Tick};
use crate::wire::{Error, entry};

/// How long to wait before retrying a failed read of committed entries.
const READ_AGAIN: Span = Span::from_ms(100);

/// Progress of applying the log.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(super) struct Applying {
    /// Entries returned by the log reader that are not applied yet.
    entries: VecDeque<Entry>,
    /// Whether a read is in flight.
    asked: bool,
    /// The earliest time for the next read.
    not_before: Tick,
    /// Whether this iteration's budget ran out with entries left to apply.
    more: bool,
    /// The commit index in the first append received since startup. A server with an empty or outdated disk may know
    /// only a lower one for a long time.
    aim: Option<LogIndex>,
    /// Whether everything up to `aim` has been applied.
    caught_up: bool,
    /// Since when committed entries have been waiting without any progress.
    stuck: Option<Tick>,
    /// See [`Node::rooms_changed`].
    rooms_changed: LogIndex,
    access_changes: AccessChanges,
}

/// The effects of a batch of commands on open connections. They are handled once after the batch, before anything is
/// delivered, so that the cost is not the product of commands and connections.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
struct AccessChanges {
    /// An account, key or ban may have changed, which can affect any connection.
    accounts: bool,
    /// Rooms whose subscribers may have lost access.
    rooms: BTreeSet<RoomId>,
    invitations: BTreeMap<AccountId, BTreeSet<RoomId>>,
}

impl Applying {
    pub fn answer(&mut self, now: Tick, entries: Vec<Entry>) {
        self.asked = false;
        if entries.is_empty() {
            self.not_before = now.after(READ_AGAIN);
        }
        self.entries = entries.into();
    }

    pub fn has_more(&self) -> bool {
        self.more
    }

    /// Notes the commit index of the first append from a leader.
    pub fn hear(&mut self, message: &ClusterMessage) {
        if let ClusterMessage::Append { commit, .. } = message {
            self.aim.get_or_insert(*commit);
        }
    }

    /// Records progress. `all` is true if this server is the leader and has applied every committed entry.
    fn reached(&mut self, applied: LogIndex, all: bool) {
        self.caught_up |= all || self.aim.is_some_and(|aim| applied >= aim);
    }

    /// Returns whether everything that was committed at startup has been applied.
    pub fn is_caught_up(&self) -> bool {
        self.caught_up
    }

    /// Returns since when committed entries have been waiting without any progress.
    pub fn stuck_since(&self) -> Option<Tick> {
        self.stuck
    }
}

impl Node {
    /// Returns the index of the last entry that may have changed which room a name resolves to for a key.
    #[must_use]
    pub fn rooms_changed(&self) -> LogIndex {
        self.applying.rooms_changed
    }

    /// Applies entries that are committed and durable, up to a budget of commands per iteration. An entry is never
    /// split. Returns whether any were applied.
    pub(super) fn apply(&mut self, turn: &mut Turn) -> bool {
        let end = self.cluster.commit().min(self.cluster.applicable());
        let before = self.state.applied();
        self.applying.more = false;
        while self.state.applied() < end && self.halted.is_none() {
            if turn.refs.len().max(turn.applied) + turn.extra_cost >= limits::APPLIES_PER_TURN {
                self.applying.more = true;
                break;
            }
            let index = self.state.applied().next();
            let Some(entry) = self.entry(index, end, turn) else {
                break;
            };
            self.apply_entry(&entry, turn);
        }
        if self.state.applied() > before {
            self.cluster.applied(self.state.applied());
            self.handle_access_changes();
        }
        let all = self.state.applied() >= self.cluster.commit();
        self.applying.reached(self.state.applied(), all && self.cluster.role() == ReplicaRole::Leader);
        if all {
            self.applying.stuck = None;
        } else if self.state.applied() > before || self.applying.stuck.is_none() {
            self.applying.stuck = Some(self.now.tick);
        }
        let fit = self.halted.is_none() && self.state.applied() >= end;
        self.cluster.set_fit(self.now, fit || self.applying.more);
        self.state.applied() > before
    }

    /// Returns the entry at `index` if it is in memory. Otherwise starts reading it from disk.
    fn entry(&mut self, index: LogIndex, end: LogIndex, turn: &mut Turn) -> Option<Entry> {
        if let Some(entry) = self.cluster.entry(index) {
            return Some(entry.clone());
        }
        while let Some(entry) = self.applying.entries.pop_front() {
            if entry.index == index {
                return Some(entry);
            }
        }
        if !self.applying.asked && self.now.tick >= self.applying.not_before {
            self.applying.asked = true;
            let token = self.ask(Reading::Apply);
            let (group, bytes_max) = (GroupId::ROOT, limits::APPEND_BYTES_MAX);
            let request = ReadRequest::Entries { token, group, from: index, to: end, bytes_max };
            turn.later.push_back(Effect::Read(request));
        }
        None
    }

    /// Discards buffered and in-flight reads after the state was replaced.
    pub(super) fn forget_applying(&mut self) {
        self.readings.retain(|_, reading| *reading != Reading::Apply);
        self.applying = Applying {
            aim: self.applying.aim,
            caught_up: self.applying.caught_up,
            rooms_changed: self.state.applied(),
            ..Applying::default()
        };
    }

    fn apply_entry(&mut self, entry: &Entry, turn: &mut Turn) {
        let (index, before) = (entry.index, turn.applied);
        match entry.kind {
            EntryKind::Noop | EntryKind::Members => {
                self.state.skip(index);
                turn.applied += 1;
            }
            EntryKind::Command => {
                if let Err(error) = self.apply_commands(index, &entry.payload, turn) {
                    // Skipping the entry would make the replicas diverge.
                    let text = format!(
                        "cannot decode entry {index} ({error}): this server will not apply further entries; \
                             upgrade it"
                    );
                    self.event(Level::Error, text.clone());
                    self.halted = Some(text);
                    return;
                }
            }
        }
        if index.0.is_multiple_of(self.config.log.digest_every) {
            self.cluster.digest(index, self.state.digest());
        }
        if self.keeping.is_due(turn.applied - before, self.config.log.checkpoint_every) {
            self.keeping.checkpoint_due(index, self.state.digest());
        }
    }

    fn apply_commands(&mut self, index: LogIndex, payload: &[u8], turn: &mut Turn) -> Result<(), Error> {
        // Decode everything first: clients must never see the state of a partly applied entry.
        let commands: Vec<_> = entry::open(payload)?.collect::<Result<_, _>>()?;
        self.state.begin(index);
        for (part, (stamp, command)) in (0..).zip(commands) {
            self.apply_command((index, Part(part)), &stamp, &command, turn);
            turn.applied += 1;
        }
        Ok(())
    }

    fn apply_command(&mut self, (index, part): (LogIndex, Part), stamp: &Stamp, command: &Command, turn: &mut Turn) {
        let trimmed = self.state.trimmed();
        let extra_cost = if let Command::Act(act) = command { self.extra_cost(&act.act) } else { 0 };
        let applied = self.state.command(stamp, command);
        self.confusables.applied(&self.state, command);
        if self.state.trimmed() > trimmed {
            turn.later.push_back(Effect::Trim(self.state.trimmed()));
            self.fanout.trim();
        }
        for &(room, position, seq) in applied.items.iter() {
            turn.refs.push(ItemRef { room, position, seq, group: GroupId::ROOT, index, part });
            if self.fanout.has(room)
                && let Some(item) = command.item(stamp, (room, position, seq))
            {
                self.fanout.publish(&item);
            }
        }
        if let Command::Act(act) = command
            && let Reply::Act { fate: ActFate::Outcome(Outcome::Done | Outcome::Room { .. }), .. } = applied.result
        {
            if let Act::Rename { .. } = act.act
                && self.connections.of_session(act.head.session).is_some()
            {
                self.connections.moved.insert(act.head.session);
            }
            turn.extra_cost += extra_cost;
            self.consequences(index, &act.act);
        }
        match applied.result {
            // The `auth` mode may have changed.
            Reply::None if matches!(command, Command::Leader(LeaderCommand::Admit { .. })) => self.admit_anew(),
            Reply::None => {}
            Reply::Account { ticket, result } => {
                if result.is_ok() {
                    // A key may now belong to another account, for which names resolve to other rooms.
                    self.applying.rooms_changed = index;
                }
                self.applying.access_changes.accounts = true;
                self.changed(ticket, result);
            }
            Reply::Opened { secret, result } => {
                if let Some(conn) = self.connections.of_secret(&secret) {
                    match result {
                        Ok(session) => self.bind(conn, session),
                        Err(code) => {
                            self.connections.end_opening(conn);
                            self.refuse_session(conn, code);
                        }
                    }
                }
            }
            Reply::Act { session, seq, fate } => {
                let Some(conn) = self.connections.of_session(session) else {
                    return;
                };
                match fate {
                    ActFate::Outcome(outcome) => {
                        self.connections.applied(self.now.tick, conn, seq);
                        self.acks.entry(conn).or_default().push(Ack { seq, outcome });
                    }
                    ActFate::Gap { .. } => {
                        self.connections.doubt(conn, self.now.tick.after(super::connections::RESEND_SOON))
                    }
                    ActFate::Forgotten => self.connections.applied(self.now.tick, conn, seq),
                }
            }
        }
    }

    /// Handles the effects of an operation on subscribers.
    fn consequences(&mut self, index: LogIndex, act: &Act<'_>) {
        if let Act::Gather { .. } | Act::Place { .. } | Act::Change { .. } = act {
            self.applying.rooms_changed = index;
        }
        match act {
            // A room's id is the index of the entry that created it.
            Act::Gather { people, .. } => self.invite(RoomId(index.0), people),
            Act::Place { room, person, standing } => {
                self.applying.access_changes.rooms.insert(*room);
                if *standing > Some(Standing::Banned) {
                    self.invite(*room, std::slice::from_ref(person));
                }
            }
            Act::Change { room, .. } => {
                self.applying.access_changes.rooms.insert(*room);
            }
            // The room's encoded events still contain the deleted text.
            Act::Amend { room, amendment: Amendment::Deleted, .. } => self.fanout.reset(self.state.end_of(*room)),
            _ => {}
        }
    }

    fn invite(&mut self, room: RoomId, people: &[Name]) {
        for account in people.iter().filter_map(|name| self.state.accounts().named(&name.folded)) {
            self.applying.access_changes.invitations.entry(account.id).or_default().insert(room);
        }
    }

    fn handle_access_changes(&mut self) {
        let AccessChanges { accounts, rooms, invitations } = std::mem::take(&mut self.applying.access_changes);
        if accounts {
            self.review();
        }
        for room in rooms {
            for conn in self.fanout.subscribers(room) {
                self.review_reader(conn, room);
            }
        }
        if !invitations.is_empty() {
            self.announce_rooms(&invitations);
        }
    }

    /// Notifies accounts of the rooms to which they were invited, if they can still read them.
    fn announce_rooms(&mut self, invitations: &BTreeMap<AccountId, BTreeSet<RoomId>>) {
        for conn in self.connections.ids() {
            // Other clients would mistake the notification for a response to one of their queries.
            let codec = self.connections.get(conn).and_then(|connection| connection.codec);
            let takes_news = matches!(codec, Some(Codec::Native(2..) | Codec::Page));
            let rooms = self.account_on(conn).filter(|_| takes_news).and_then(|account| invitations.get(&account));
            for &room in rooms.into_iter().flatten() {
                if let Ok(Some(room)) = self.room_for(conn, room) {
                    let room = Some(self.info(conn, room));
                    self.reply(conn, Answer::Room { id: 0, room, fresh: true });
                }
            }
        }
    }

    /// Starts a log read for the fan-out's request with the token `wanted`.
    pub(super) fn read_items(&mut self, wanted: u64, channel: Channel, from: ReadFrom) {
        let (token, bytes_max) = (self.ask(Reading::Items(wanted, channel, from)), limits::READ_BYTES_MAX);
        self.effects.push_back(Effect::Read(ReadRequest::Items { token, room: channel.0, from, bytes_max }));
    }

    /// Decodes the entries that were read for cursors into room events, and passes them to the fan-out.
    pub(super) fn items_read(
        &mut self,
        (token, channel, from): (u64, Channel, ReadFrom),
        (start, before): (Position, Seq),
        found: &[FoundItem],
    ) {
        // Retention overtook this read, and the state may have forgotten which of the messages were deleted.
        if found.first().is_some_and(|item| item.entry.index <= self.state.trimmed()) {
            return self.read_items(token, channel, from);
        }
        let opened: Vec<_> = found
            .iter()
            .map_while(|item| {
                let mut commands = entry::open(&item.entry.payload).ok()?;
                let (stamp, command) = commands.nth(usize::from(item.part.0))?.ok()?;
                Some((item.position, item.seq, stamp, command))
            })
            .collect();
        let items: Vec<Item<'_>> = opened
            .iter()
            .map_while(|(position, seq, stamp, command)| {
                let item = command.item(stamp, (channel.0, *position, *seq))?;
                Some(if self.state.is_withdrawn(command, &item) { item.withdrawn() } else { item })
            })
            .collect();
        if items.len() < found.len() {
            self.event(
                Level::Error,
                format!("room {}: cannot read the event at position {}", channel.0, start.0 + items.len() as u64),
            );
        }
        self.fanout.answer(token, channel, start, before, &items);
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::cluster::message::LogPosition;
    use crate::types::Term;

    #[test]
    fn server_receiving_the_log_is_not_caught_up() {
        let mut applying = Applying::default();
        applying.reached(LogIndex(0), false);
        assert!(!applying.is_caught_up(), "no append received yet");
        for commit in [100, 200] {
            applying.hear(&ClusterMessage::Append {
                group: GroupId::ROOT,
                term: Term(2),
                prev: LogPosition::default(),
                prev_chain: 0,
                commit: LogIndex(commit),
                round: 1,
                entries: Vec::new(),
            });
            applying.reached(LogIndex(99), false);
            assert!(!applying.is_caught_up(), "still below the leader's commit index");
        }
        applying.reached(LogIndex(100), false);
        assert!(applying.is_caught_up(), "the first commit index counts, because later ones keep moving under load");
    }
}
