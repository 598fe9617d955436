//! Per-connection state for this server's clients. It tracks the bound session, the commands that are accepted but not
//! yet applied, and the deadline for asking the client to resend them.
//!
//! A server does not keep a copy of the commands that it forwards, because the client keeps each command in its outbox
//! until it is acknowledged. If a command may have been lost (after a leader change, a broken link or a sequence gap in
//! the log), the server asks the client to resend from a given sequence number. Duplicates are detected at apply time.

use std::collections::{BTreeMap, BTreeSet};

use super::lane::Lane;
use crate::chat::command::{KeyId, OpenCommand, SecretHash};
use crate::limits;
use crate::model::OperationHeader;
use crate::node::RateLimiter;
use crate::protocol::Codec;
use crate::types::{ClientSeq, ConnId, Origin, SessionId, Span, Tick};
use crate::util::ordered_table::OrderedTable;
use crate::util::small_list::SmallQueue;

/// How long commands may be pending without progress before the client is asked to resend them.
const STALL_TIMEOUT: Span = Span::from_ms(2_000);
/// How long to wait before requesting a resend after a sequence gap in the log or a rejected forward. The delay lets
/// one request cover a burst of failures.
pub(in crate::node) const RESEND_DELAY: Span = Span::from_ms(20);

/// Replaces `STALL_TIMEOUT` while some of the pending commands are known to be in doubt.
const DOUBT_TIMEOUT: Span = Span::from_ms(100);

/// A connection that has sent its hello. Thousands of connections may be idle, so the state that only busy connections
/// need is boxed.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(in crate::node) struct Connection {
    /// The encoding for room events on this connection. `None` for proxy sessions, which do not subscribe.
    pub codec: Option<Codec>,
    /// The session bound to this connection.
    pub bound: Option<BoundSession>,
    /// The connection's identity, if it authenticated without opening a session.
    pub caller: Option<Box<Caller>>,
    /// The client's network.
    pub origin: Origin,
    /// Present only while something is pending.
    pending: Option<Box<PendingWork>>,
}

/// The identity of a connection that authenticated without a session.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(in crate::node) enum Caller {
    /// A client that has presented the operator key.
    Operator,
    /// A client that has proved the cluster secret, on a connection that is encrypted with it.
    OperatorChannel,
    Key(KeyId),
}

/// A session that is bound to a connection of this server.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(in crate::node) struct BoundSession {
    pub session: SessionId,
    /// The expected sequence number of the next command. Zero means that any number is accepted.
    next: ClientSeq,
    /// The sequence number of the first command on this connection, or zero before it.
    first: ClientSeq,
    /// Whether out-of-order commands arrived, in which case the client may have missed a resend request.
    saw_out_of_order: bool,
}

/// The pending work of a connection.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
struct PendingWork {
    /// The session that is being opened.
    opening: Option<Box<OpenCommand>>,
    /// The connection's deadline, which is its key in the timer table.
    timer: Option<Tick>,
    /// The sequence number and size of each command that was accepted but is not applied yet.
    commands: SmallQueue<(ClientSeq, usize)>,
    /// The total size of `commands`.
    bytes: usize,
    /// The route of `commands`, if rooms are ordered by their homes.
    lane: Lane,
    /// Commands below this number may have been lost, even if those before them are still being applied.
    in_doubt: ClientSeq,
}

impl PendingWork {
    /// Forgets the commands, and returns their size.
    fn discard_commands(&mut self) -> usize {
        (self.commands, self.lane, self.in_doubt) = Default::default();
        std::mem::take(&mut self.bytes)
    }
}

impl Connection {
    /// Returns the session that is being opened.
    pub fn opening(&self) -> Option<&OpenCommand> {
        self.pending.as_ref()?.opening.as_deref()
    }

    /// Returns whether the client is waiting for the outcome of a command.
    pub fn awaits_outcome(&self) -> bool {
        let ignored = self.bound.is_some_and(|bound| bound.saw_out_of_order);
        ignored || self.pending.as_ref().is_some_and(|pending| !pending.commands.is_empty())
    }

    fn timer(&self) -> Option<Tick> {
        self.pending.as_ref()?.timer
    }

    fn pending_mut(&mut self) -> &mut PendingWork {
        self.pending.get_or_insert_default()
    }
}

/// The result of checking an operation's sequence number.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(in crate::node) enum SequenceCheck {
    /// The operation is the next in sequence and was accepted.
    Next,
    /// The operation is a duplicate, or its sequence number is higher than expected.
    Ignored,
    /// The connection has no session, or the operation belongs to another session.
    NotOpen,
}

/// All connections that have sent their hello.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(in crate::node) struct Connections {
    conns: OrderedTable<ConnId, Connection>,
    by_session: OrderedTable<SessionId, ConnId>,
    by_secret: BTreeMap<SecretHash, ConnId>,
    timers: BTreeSet<(Tick, ConnId)>,
    /// What the round trips between the servers add to `STALL_TIMEOUT`.
    pub allowance: Span,
    /// The total size of all commands that were accepted but are not applied yet.
    unapplied_bytes: usize,
    /// Sessions that connected, disconnected or were renamed since the last presence update.
    pub presence_changes: BTreeSet<SessionId>,
    /// The rate limits for renames: server-wide and per connection.
    renames: (RateLimiter<()>, RateLimiter<ConnId>),
}

impl Default for Connections {
    fn default() -> Connections {
        Connections {
            conns: OrderedTable::default(),
            allowance: Span(0),
            by_session: OrderedTable::default(),
            by_secret: BTreeMap::new(),
            timers: BTreeSet::new(),
            unapplied_bytes: 0,
            presence_changes: BTreeSet::new(),
            renames: (RateLimiter::new(limits::RENAME_BURST), RateLimiter::new(limits::RENAME_BURST_PER_CLIENT)),
        }
    }
}

impl Connections {
    /// Charges a rename to the rate limits, and returns false if a limit is exceeded. The cost depends on `rooms`, the
    /// number of rooms that the session has joined, because a rename creates an event in each of them.
    pub fn try_charge_rename(&mut self, now: Tick, conn: ConnId, rooms: usize) -> bool {
        // Any pending command that precedes the rename could be a join, so count each one as an extra room.
        let pending = self.conns.get(&conn).and_then(|conn| conn.pending.as_ref());
        let pending_joins = pending.map_or(0, |pending| pending.commands.len().saturating_sub(1));
        let rooms = (rooms + pending_joins).min(limits::ROOMS_PER_SESSION_MAX) as u64;
        let cost = limits::RENAME_EVENT_COST.times(rooms);
        let (all, own) = &mut self.renames;
        let fits = all.wait(now, &()).is_none() && own.wait(now, &conn).is_none();
        if fits {
            all.spend(now, (), cost);
            own.spend(now, conn, cost);
        }
        fits
    }

    pub fn open(&mut self, conn: ConnId, codec: Option<Codec>, origin: Origin) {
        match self.conns.get_mut(&conn) {
            // An HTTP connection can carry successive requests in different formats, each with its own identity.
            Some(entry) => (entry.codec, entry.caller, entry.origin) = (codec, None, origin),
            None => {
                drop(self.conns.insert(conn, Connection { codec, bound: None, caller: None, origin, pending: None }))
            }
        }
    }

    /// Records the identity that the connection authenticated as.
    pub fn identify(&mut self, conn: ConnId, caller: Caller) {
        if let Some(entry) = self.conns.get_mut(&conn) {
            entry.caller = Some(Box::new(caller));
        }
    }

    pub fn get(&self, conn: ConnId) -> Option<&Connection> {
        self.conns.get(&conn)
    }

    /// Returns the number of clients other than `excluded`.
    pub fn clients_except(&self, excluded: ConnId) -> usize {
        self.conns.iter().filter(|(conn, connection)| **conn != excluded && connection.codec.is_some()).count()
    }

    pub fn user_count(&self) -> usize {
        self.conns.values().filter(|connection| connection.codec.is_some() && connection.bound.is_some()).count()
    }

    pub fn unapplied_bytes(&self) -> usize {
        self.unapplied_bytes
    }

    pub fn ids(&self) -> Vec<ConnId> {
        self.conns.keys().copied().collect()
    }

    pub fn sessions(&self) -> impl Iterator<Item = SessionId> {
        self.by_session.keys().copied()
    }

    pub fn conn_of_session(&self, session: SessionId) -> Option<ConnId> {
        self.by_session.get(&session).copied()
    }

    pub fn conn_of_secret(&self, secret: &SecretHash) -> Option<ConnId> {
        self.by_secret.get(secret).copied()
    }

    /// Returns whether another command from this connection can be accepted. `max_pending` limits the number of
    /// commands that the connection may have pending.
    pub fn has_capacity(&self, conn: ConnId, max_pending: usize) -> bool {
        let pending = self.conns.get(&conn).and_then(|conn| conn.pending.as_ref());
        let full = pending.is_some_and(|pending| {
            pending.commands.len() >= max_pending.min(limits::SESSION_RESULTS_MAX)
                || pending.bytes >= limits::UNAPPLIED_BYTES_PER_CONNECTION_MAX
        });
        !full && self.unapplied_bytes < limits::UNAPPLIED_BYTES_MAX
    }

    /// Returns the lane of a connection with pending commands, and the sequence number of the oldest one.
    pub fn lane(&mut self, conn: ConnId) -> Option<(&mut Lane, ClientSeq)> {
        let pending = self.conns.get_mut(&conn)?.pending.as_deref_mut()?;
        Some((&mut pending.lane, pending.commands.get(0)?.0))
    }

    /// Returns the lanes of the connections with pending work.
    pub fn lanes(&self) -> impl Iterator<Item = (ConnId, &Lane)> {
        self.timers.iter().filter_map(|(_, conn)| Some((*conn, &self.conns.get(conn)?.pending.as_ref()?.lane)))
    }

    /// Returns whether a command up to `seq` has been sent on its route, and is not applied yet.
    pub fn is_in_flight(&self, conn: ConnId, seq: ClientSeq) -> bool {
        let Some(pending) = self.conns.get(&conn).and_then(|conn| conn.pending.as_ref()) else { return false };
        pending.commands.get(0).is_some_and(|(oldest, _)| *oldest <= seq.min(pending.lane.last_sent()))
    }

    /// Removes a connection and releases everything that it held.
    pub fn close(&mut self, conn: ConnId) {
        self.unbind(conn);
        self.end_opening(conn);
        self.set_timer(conn, None);
        self.conns.remove(&conn);
    }

    /// Binds the session to this connection. Returns the session's previous connection on this server, if any.
    pub fn bind(&mut self, conn: ConnId, session: SessionId) -> Option<ConnId> {
        let old = self.conn_of_session(session).filter(|&old| old != conn);
        if let Some(old) = old {
            self.unbind(old);
        }
        self.unbind(conn);
        self.end_opening(conn);
        if let Some(entry) = self.conns.get_mut(&conn) {
            entry.bound =
                Some(BoundSession { session, next: ClientSeq(0), first: ClientSeq(0), saw_out_of_order: false });
            self.by_session.insert(session, conn);
            self.presence_changes.insert(session);
        }
        old
    }

    fn unbind(&mut self, conn: ConnId) {
        let Some(entry) = self.conns.get_mut(&conn) else { return };
        let Some(bound) = entry.bound.take() else { return };
        if let Some(pending) = &mut entry.pending {
            self.unapplied_bytes -= pending.discard_commands();
        }
        self.by_session.remove(&bound.session);
        self.presence_changes.insert(bound.session);
        self.set_timer(conn, None);
    }

    /// Records that the connection is waiting for an `OpenCommand` to be applied. This cancels the wait of any earlier
    /// connection on which the client opened the same session.
    pub fn begin_opening(&mut self, now: Tick, conn: ConnId, opening: OpenCommand) {
        self.end_opening(conn);
        if let Some(before) = self.conn_of_secret(&opening.secret) {
            self.end_opening(before);
        }
        if let Some(entry) = self.conns.get_mut(&conn) {
            self.by_secret.insert(opening.secret, conn);
            entry.pending_mut().opening = Some(Box::new(opening));
            self.set_timer(conn, Some(self.stall_deadline(now)));
        }
    }

    pub fn end_opening(&mut self, conn: ConnId) {
        let pending = self.conns.get_mut(&conn).and_then(|entry| entry.pending.as_mut());
        let Some(opening) = pending.and_then(|pending| pending.opening.take()) else {
            return;
        };
        self.by_secret.remove(&opening.secret);
        self.set_timer(conn, None);
    }

    /// Returns whether a command shows that its client has outcomes that the log lacks, given the sequence number that the
    /// log expects. Only a connection's first command counts, because a careless client may overstate `unacknowledged`
    /// while it has others in flight.
    pub fn is_ahead(&self, conn: ConnId, head: &OperationHeader, expected: ClientSeq) -> bool {
        let bound = self.conns.get(&conn).and_then(|entry| entry.bound);
        head.unacknowledged > expected && bound.is_some_and(|bound| bound.first == head.seq)
    }

    /// Unbinds a session that no longer exists.
    pub fn forget_session(&mut self, conn: ConnId) {
        self.unbind(conn);
    }

    /// Checks a command's sequence number, and records the command as pending if it is the next one.
    pub fn accept_command(&mut self, now: Tick, conn: ConnId, head: &OperationHeader, bytes: usize) -> SequenceCheck {
        let OperationHeader { session, seq, unacknowledged, .. } = *head;
        let Some(entry) = self.conns.get_mut(&conn) else {
            return SequenceCheck::NotOpen;
        };
        let Some(bound) = entry.bound.as_mut().filter(|bound| bound.session == session) else {
            return SequenceCheck::NotOpen;
        };
        // A lagging server may request commands that another server has already acknowledged. The client then resends
        // from its lowest unacknowledged number, so accept that number too. Commands that were already in flight when
        // the resend was requested have higher numbers and are ignored.
        let next = bound.next;
        let expected = next == ClientSeq(0) || seq == next || (seq > next && seq == unacknowledged);
        if !expected {
            bound.saw_out_of_order |= seq > next;
            return SequenceCheck::Ignored;
        }
        if next == ClientSeq(0) {
            bound.first = seq;
        }
        bound.next = seq.next();
        bound.saw_out_of_order = false;
        let pending = entry.pending_mut();
        pending.commands.push((seq, bytes));
        pending.bytes += bytes;
        self.unapplied_bytes += bytes;
        if pending.timer.is_none() {
            self.set_timer(conn, Some(self.stall_deadline(now)));
        }
        SequenceCheck::Next
    }

    /// Records that the commands of this connection's session are applied up to `seq`.
    pub fn applied(&mut self, now: Tick, conn: ConnId, seq: ClientSeq) {
        let Some(entry) = self.conns.get_mut(&conn) else { return };
        let Some(bound) = entry.bound.as_mut() else { return };
        // A command may reach the log even though a resend was requested. The client then continues with the next
        // command.
        if bound.next != ClientSeq(0) {
            bound.next = bound.next.max(seq.next());
        }
        let Some(pending) = entry.pending.as_mut() else { return };
        let mut progress = false;
        while let Some(&(first, bytes)) = pending.commands.get(0)
            && first <= seq
        {
            pending.commands.pop();
            pending.bytes -= bytes;
            self.unapplied_bytes -= bytes;
            progress = true;
        }
        if progress && pending.opening.is_none() {
            let is_in_doubt = pending.commands.get(0).is_some_and(|(oldest, _)| *oldest < pending.in_doubt);
            let awaits_outcome = entry.awaits_outcome();
            let at =
                awaits_outcome.then(|| if is_in_doubt { now.after(DOUBT_TIMEOUT) } else { self.stall_deadline(now) });
            self.set_timer(conn, at);
        }
    }

    /// Schedules a resend request for `at`, because the connection's commands may have been lost. The request is
    /// postponed if one of the commands is applied first.
    pub fn schedule_resend(&mut self, conn: ConnId, at: Tick) {
        let Some(entry) = self.conns.get(&conn) else { return };
        let pending = entry.awaits_outcome() || entry.opening().is_some();
        if pending && entry.timer().is_none_or(|timer| timer > at) {
            self.set_timer(conn, Some(at));
        }
    }

    /// Like [`Connections::schedule_resend`], for all connections.
    pub fn schedule_resend_all(&mut self, at: Tick) {
        for conn in self.ids() {
            self.schedule_resend(conn, at);
        }
    }

    /// Like [`Connections::schedule_resend`], but progress postpones the request only briefly, until the commands that are
    /// pending now are all applied.
    pub fn doubt(&mut self, conn: ConnId, at: Tick) {
        if let Some(Connection { bound: Some(bound), pending: Some(pending), .. }) = self.conns.get_mut(&conn) {
            pending.in_doubt = bound.next;
        }
        self.schedule_resend(conn, at);
    }

    /// Discards the pending commands and expects the client to resend, starting at `from`.
    pub fn restart(&mut self, now: Tick, conn: ConnId, from: ClientSeq) {
        let Some(entry) = self.conns.get_mut(&conn) else { return };
        let Some(bound) = entry.bound.as_mut() else { return };
        bound.saw_out_of_order = false;
        bound.next = from;
        let pending = entry.pending_mut();
        self.unapplied_bytes -= pending.discard_commands();
        self.set_timer(conn, Some(self.stall_deadline(now)));
    }

    fn stall_deadline(&self, now: Tick) -> Tick {
        now.after(STALL_TIMEOUT).after(self.allowance)
    }

    /// Returns the earliest deadline of any connection.
    pub fn deadline(&self) -> Option<Tick> {
        self.timers.first().map(|&(at, _)| at)
    }

    /// Returns a connection whose deadline has passed, and clears its timer.
    pub fn pop_due(&mut self, now: Tick) -> Option<ConnId> {
        let &(at, conn) = self.timers.first()?;
        if at > now {
            return None;
        }
        self.set_timer(conn, None);
        Some(conn)
    }

    /// Sets or clears a connection's timer, and frees its boxed state if nothing is pending.
    pub fn set_timer(&mut self, conn: ConnId, at: Option<Tick>) {
        let Some(entry) = self.conns.get_mut(&conn) else { return };
        let old = entry.timer();
        // Skip the update if the deadline is unchanged, which is common: all commands applied in one iteration set the
        // same deadline.
        if old != at {
            if let Some(old) = old {
                self.timers.remove(&(old, conn));
            }
            if let Some(at) = at {
                self.timers.insert((at, conn));
            }
            entry.pending_mut().timer = at;
        }
        let idle =
            |pending: &PendingWork| pending.timer.is_none() && pending.opening.is_none() && pending.commands.is_empty();
        if entry.pending.as_deref().is_some_and(idle) {
            entry.pending = None;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::model::Name;
    use crate::types::Lamport;

    const CONN: ConnId = ConnId(1);
    const MAX_PENDING: usize = limits::SESSION_RESULTS_MAX;
    const SESSION: SessionId = SessionId(9);
    const NOW: Tick = Tick::from_ms(1000);

    fn head(seq: u64, unacknowledged: u64) -> OperationHeader {
        let (seq, unacknowledged) = (ClientSeq(seq), ClientSeq(unacknowledged));
        OperationHeader { session: SESSION, seq, unacknowledged, lamport: Lamport(0) }
    }

    fn bound() -> Connections {
        let mut connections = Connections::default();
        connections.open(CONN, Some(Codec::FIRST), Origin(0));
        assert_eq!(connections.bind(CONN, SESSION), None);
        connections
    }

    fn take(connections: &mut Connections, seq: u64, unacknowledged: u64) -> SequenceCheck {
        connections.accept_command(NOW, CONN, &head(seq, unacknowledged), 100)
    }

    #[test]
    fn ignores_commands_that_were_in_flight_at_a_resend_request() {
        let mut connections = bound();
        for seq in 5..=8 {
            assert_eq!(take(&mut connections, seq, 5), SequenceCheck::Next);
        }
        connections.restart(NOW, CONN, ClientSeq(5));
        assert_eq!(take(&mut connections, 9, 5), SequenceCheck::Ignored, "sent before the resend request arrived");
        assert_eq!(take(&mut connections, 5, 5), SequenceCheck::Next);
        assert_eq!(take(&mut connections, 5, 5), SequenceCheck::Ignored, "duplicate");
        assert_eq!(take(&mut connections, 6, 5), SequenceCheck::Next);
    }

    #[test]
    fn lagging_server_accepts_the_oldest_unacknowledged_command() {
        let mut connections = bound();
        connections.restart(NOW, CONN, ClientSeq(3));
        // Another server has already acknowledged the client's commands up to 6.
        assert_eq!(take(&mut connections, 8, 7), SequenceCheck::Ignored);
        assert_eq!(take(&mut connections, 7, 7), SequenceCheck::Next);
    }

    #[test]
    fn does_not_wait_for_a_resend_of_applied_commands() {
        let mut connections = bound();
        for seq in 5..=7 {
            assert_eq!(take(&mut connections, seq, 5), SequenceCheck::Next);
        }
        connections.restart(NOW, CONN, ClientSeq(5));
        connections.applied(NOW, CONN, ClientSeq(6));
        assert_eq!(take(&mut connections, 7, 5), SequenceCheck::Next, "5 and 6 are acknowledged from the state");
    }

    #[test]
    fn repeated_open_is_answered_on_the_new_connection() {
        let mut connections = bound();
        connections.open(ConnId(2), Some(Codec::FIRST), Origin(0));
        let opening = OpenCommand {
            name: Name::default(),
            secret: SecretHash([1; 16]),
            lamport: Lamport(0),
            ..OpenCommand::default()
        };
        connections.begin_opening(NOW, CONN, opening.clone());
        connections.begin_opening(NOW, ConnId(2), opening);
        connections.close(CONN);
        assert_eq!(connections.conn_of_secret(&SecretHash([1; 16])), Some(ConnId(2)));
    }

    #[test]
    fn one_connection_cannot_use_the_whole_byte_budget() {
        let mut connections = bound();
        let half = limits::UNAPPLIED_BYTES_PER_CONNECTION_MAX / 2;
        for seq in 1..=2 {
            assert!(connections.has_capacity(CONN, MAX_PENDING));
            connections.accept_command(NOW, CONN, &head(seq, 1), half);
        }
        assert!(!connections.has_capacity(CONN, MAX_PENDING));
        connections.open(ConnId(2), Some(Codec::FIRST), Origin(0));
        assert!(connections.has_capacity(ConnId(2), MAX_PENDING));
    }

    #[test]
    fn one_connection_cannot_use_the_whole_rename_budget() {
        let mut connections = bound();
        let rooms = limits::ROOMS_PER_SESSION_MAX;
        let taken = (0..100).filter(|_| connections.try_charge_rename(NOW, CONN, rooms)).count();
        assert!((1..5).contains(&taken), "{taken}");
        assert!(connections.try_charge_rename(NOW, ConnId(2), rooms));
        // Pending joins cost as much as rooms that were already joined.
        let mut connections = bound();
        for seq in 1..=rooms as u64 + 1 {
            take(&mut connections, seq, 1);
        }
        assert_eq!((0..100).filter(|_| connections.try_charge_rename(NOW, CONN, 0)).count(), taken);
        let later = NOW.after(limits::RENAME_BURST);
        assert!(connections.try_charge_rename(later, ConnId(2), 1));
    }

    #[test]
    fn caller_can_lower_the_limit_on_pending_commands() {
        let mut connections = bound();
        take(&mut connections, 1, 1);
        assert!(!connections.has_capacity(CONN, 1));
        assert!(connections.has_capacity(CONN, 2));
    }

    #[test]
    fn rejects_commands_of_another_session() {
        let mut connections = bound();
        let other =
            connections.accept_command(NOW, CONN, &OperationHeader { session: SessionId(8), ..head(1, 1) }, 100);
        assert_eq!(other, SequenceCheck::NotOpen);
        assert_eq!(connections.accept_command(NOW, ConnId(2), &head(1, 1), 100), SequenceCheck::NotOpen);
    }

    #[test]
    fn pending_commands_are_bounded_and_applying_frees_capacity() {
        let mut connections = bound();
        for seq in 1..=limits::SESSION_RESULTS_MAX as u64 {
            assert!(connections.has_capacity(CONN, MAX_PENDING));
            take(&mut connections, seq, 1);
        }
        assert!(!connections.has_capacity(CONN, MAX_PENDING));
        connections.applied(NOW, CONN, ClientSeq(10));
        assert!(connections.has_capacity(CONN, MAX_PENDING));
        connections.close(CONN);
        assert_eq!(connections.unapplied_bytes, 0);
        assert_eq!(connections.deadline(), None);
    }

    #[test]
    fn stall_timer_is_postponed_by_progress() {
        let mut connections = bound();
        take(&mut connections, 1, 1);
        take(&mut connections, 2, 1);
        let first = connections.deadline();
        assert_eq!(first, Some(NOW.after(STALL_TIMEOUT)));
        let later = NOW.after(RESEND_DELAY);
        connections.applied(later, CONN, ClientSeq(1));
        assert_eq!(connections.deadline(), Some(later.after(STALL_TIMEOUT)));
        assert_eq!(connections.pop_due(later), None);
        connections.schedule_resend(CONN, later);
        assert_eq!(connections.pop_due(later), Some(CONN));
        connections.applied(later, CONN, ClientSeq(2));
        assert_eq!(connections.deadline(), None);
        connections.schedule_resend(CONN, later);
        assert_eq!(connections.deadline(), None, "nothing is pending");
    }

    #[test]
    fn progress_does_not_hide_the_loss_of_later_commands() {
        let mut connections = bound();
        take(&mut connections, 1, 1);
        take(&mut connections, 2, 1);
        connections.doubt(CONN, NOW.after(RESEND_DELAY));
        take(&mut connections, 3, 1);
        connections.applied(NOW, CONN, ClientSeq(1));
        assert_eq!(connections.deadline(), Some(NOW.after(DOUBT_TIMEOUT)));
        connections.applied(NOW, CONN, ClientSeq(2));
        assert_eq!(connections.deadline(), Some(NOW.after(STALL_TIMEOUT)));
    }

    #[test]
    fn rebinding_a_session_unbinds_its_old_connection() {
        let mut connections = bound();
        take(&mut connections, 1, 1);
        connections.open(ConnId(2), Some(Codec::FIRST), Origin(0));
        assert_eq!(connections.bind(ConnId(2), SESSION), Some(CONN));
        assert_eq!(connections.conn_of_session(SESSION), Some(ConnId(2)));
        assert_eq!(connections.unapplied_bytes, 0);
        assert_eq!(take(&mut connections, 2, 1), SequenceCheck::NotOpen);
        connections.close(CONN);
        assert_eq!(
            connections.conn_of_session(SESSION),
            Some(ConnId(2)),
            "closing the old connection must not unbind the session"
        );
    }
}
