//! The connections of this server's clients and what the server owes each: which session speaks on it, which commands were taken
//! from it and not yet applied, and when the client must be asked to send them again.
//!
//! A server keeps no copy of a command that it forwarded: the client has it in its outbox until it is acknowledged. So a command
//! that may be lost (another leader, a link that broke, a gap in the log) is answered with *resend from n*, and whatever comes twice is
//! recognised when it is applied.

use std::collections::{BTreeMap, BTreeSet};

use super::pace::Pace;
use crate::chat::command::{KeyId, Open, SecretHash};
use crate::doors::Codec;
use crate::limits;
use crate::ordered_table::OrderedTable;
use crate::small_list::SmallQueue;
use crate::talk::Head;
use crate::types::{ClientSeq, ConnId, Origin, SessionId, Span, Tick};

/// How long commands may go without any being applied before the client is asked to send them again.
const STALLED: Span = Span::from_ms(2_000);
/// How long after a gap in the log or a refused forward the client is asked to send again: once for all that come close together.
pub(super) const RESEND_SOON: Span = Span::from_ms(20);

/// A connection that has said hello. There are thousands that say nothing: what only those need that wait for something is in a box.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) struct Connection {
    /// How the items of its rooms are written; `None` for this server's own agents, which read none.
    pub codec: Option<Codec>,
    /// The session that speaks on it.
    pub bound: Option<Bound>,
    /// Who speaks on it without a session, once that is known.
    pub caller: Option<Box<Caller>>,
    /// From where it comes.
    pub origin: Origin,
    /// While it waits for something.
    waits: Option<Box<Waits>>,
}

/// Who speaks on a connection without a session.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(super) enum Caller {
    /// Whoever knows the cluster's secret.
    Operator,
    Key(KeyId),
}

/// A session that speaks on a connection of this server.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(super) struct Bound {
    pub session: SessionId,
    /// The number that the next command must have; 0 takes any.
    next: ClientSeq,
    /// Commands came that were not the next: the client may not know what it was asked for.
    ignored: bool,
}

/// What a connection waits for.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
struct Waits {
    /// The session that it is opening.
    opening: Option<Box<Open>>,
    /// When something must be done for it: the key in the timer table.
    timer: Option<Tick>,
    /// Commands that were taken and not yet applied: number and bytes.
    sent: SmallQueue<(ClientSeq, usize)>,
    /// Bytes of these.
    bytes: usize,
}

impl Connection {
    /// The session that it is opening.
    pub fn opening(&self) -> Option<&Open> {
        self.waits.as_ref()?.opening.as_deref()
    }

    /// Whether the client waits for what becomes of a command.
    pub fn waits(&self) -> bool {
        let ignored = self.bound.is_some_and(|bound| bound.ignored);
        ignored || self.waits.as_ref().is_some_and(|waits| !waits.sent.is_empty())
    }

    fn timer(&self) -> Option<Tick> {
        self.waits.as_ref()?.timer
    }

    fn wait(&mut self) -> &mut Waits {
        self.waits.get_or_insert_default()
    }
}

/// What became of an act that came.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Taken {
    /// It is the next, and counts as taken.
    Next,
    /// It was taken already, or comes before the one that was asked for.
    Ignored,
    /// No session on this connection, or another's act.
    NotOpen,
}

/// All connections that have said hello.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) struct Connections {
    conns: OrderedTable<ConnId, Connection>,
    by_session: OrderedTable<SessionId, ConnId>,
    by_secret: BTreeMap<SecretHash, ConnId>,
    timers: BTreeSet<(Tick, ConnId)>,
    /// Bytes of all commands that were taken and not yet applied.
    unapplied_bytes: usize,
    /// Sessions that came, went or changed their names; the node tells others of them.
    pub moved: BTreeSet<SessionId>,
    /// The time that new names cost: of all together, and of each connection.
    renames: (Pace<()>, Pace<ConnId>),
}

impl Default for Connections {
    fn default() -> Connections {
        Connections {
            conns: OrderedTable::default(),
            by_session: OrderedTable::default(),
            by_secret: BTreeMap::new(),
            timers: BTreeSet::new(),
            unapplied_bytes: 0,
            moved: BTreeSet::new(),
            renames: (Pace::new(limits::RENAMES_AHEAD), Pace::new(limits::RENAMES_AHEAD_OF_ONE)),
        }
    }
}

impl Connections {
    /// Whether a new name may be taken now from somebody in so many rooms. It is a short command that makes an item in each of them: so there
    /// may be only so many in a time.
    pub fn take_rename(&mut self, now: Tick, conn: ConnId, rooms: usize) -> bool {
        // Commands on their way before it may be joins.
        let waits = self.conns.get(&conn).and_then(|conn| conn.waits.as_ref());
        let coming = waits.map_or(0, |waits| waits.sent.len().saturating_sub(1));
        let rooms = (rooms + coming).min(limits::ROOMS_PER_SESSION_MAX) as u64;
        let cost = limits::RENAME_ITEM_TIME.times(rooms);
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
            // Over HTTP one connection may ask for rooms in one form after the other.
            // Whoever spoke before isn't who speaks now.
            Some(entry) => (entry.codec, entry.caller, entry.origin) = (codec, None, origin),
            None => drop(self.conns.insert(conn, Connection { codec, bound: None, caller: None, origin, waits: None })),
        }
    }

    /// Somebody has shown who speaks on the connection.
    pub fn identify(&mut self, conn: ConnId, caller: Caller) {
        if let Some(entry) = self.conns.get_mut(&conn) {
            entry.caller = Some(Box::new(caller));
        }
    }

    pub fn get(&self, conn: ConnId) -> Option<&Connection> {
        self.conns.get(&conn)
    }

    /// How many clients there are beside one.
    pub fn clients_beside(&self, asker: ConnId) -> usize {
        self.conns.iter().filter(|(conn, connection)| **conn != asker && connection.codec.is_some()).count()
    }

    pub fn people(&self) -> usize {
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

    pub fn of_session(&self, session: SessionId) -> Option<ConnId> {
        self.by_session.get(&session).copied()
    }

    pub fn of_secret(&self, secret: &SecretHash) -> Option<ConnId> {
        self.by_secret.get(secret).copied()
    }

    /// Whether a command of this connection can be taken now, if it may have `most` on their way.
    pub fn has_room(&self, conn: ConnId, most: usize) -> bool {
        let waits = self.conns.get(&conn).and_then(|conn| conn.waits.as_ref());
        let full = waits.is_some_and(|waits| {
            waits.sent.len() >= most.min(limits::SESSION_RESULTS_MAX)
                || waits.bytes >= limits::UNAPPLIED_BYTES_PER_CONNECTION_MAX
        });
        !full && self.unapplied_bytes < limits::UNAPPLIED_BYTES_MAX
    }

    /// The connection is gone; what it had is nobody's.
    pub fn close(&mut self, conn: ConnId) {
        self.unbind(conn);
        self.end_opening(conn);
        self.set_timer(conn, None);
        self.conns.remove(&conn);
    }

    /// The session speaks on this connection from now on. Gives the connection of this server on which it spoke before.
    pub fn bind(&mut self, conn: ConnId, session: SessionId) -> Option<ConnId> {
        let old = self.of_session(session).filter(|&old| old != conn);
        if let Some(old) = old {
            self.unbind(old);
        }
        self.unbind(conn);
        self.end_opening(conn);
        if let Some(entry) = self.conns.get_mut(&conn) {
            entry.bound = Some(Bound { session, next: ClientSeq(0), ignored: false });
            self.by_session.insert(session, conn);
            self.moved.insert(session);
        }
        old
    }

    fn unbind(&mut self, conn: ConnId) {
        let Some(entry) = self.conns.get_mut(&conn) else { return };
        let Some(bound) = entry.bound.take() else { return };
        if let Some(waits) = &mut entry.waits {
            self.unapplied_bytes -= std::mem::take(&mut waits.bytes);
            waits.sent = SmallQueue::default();
        }
        self.by_session.remove(&bound.session);
        self.moved.insert(bound.session);
        self.set_timer(conn, None);
    }

    /// The connection waits for an Open to be applied. Another connection on which the same client opened the same session before is
    /// not waited for any more.
    pub fn begin_opening(&mut self, now: Tick, conn: ConnId, opening: Open) {
        self.end_opening(conn);
        if let Some(before) = self.of_secret(&opening.secret) {
            self.end_opening(before);
        }
        if let Some(entry) = self.conns.get_mut(&conn) {
            self.by_secret.insert(opening.secret, conn);
            entry.wait().opening = Some(Box::new(opening));
            self.set_timer(conn, Some(now.after(STALLED)));
        }
    }

    pub fn end_opening(&mut self, conn: ConnId) {
        let waits = self.conns.get_mut(&conn).and_then(|entry| entry.waits.as_mut());
        let Some(opening) = waits.and_then(|waits| waits.opening.take()) else {
            return;
        };
        self.by_secret.remove(&opening.secret);
        self.set_timer(conn, None);
    }

    /// The session that spoke on the connection is no more.
    pub fn forget_session(&mut self, conn: ConnId) {
        self.unbind(conn);
    }

    /// Whether a command that came on the connection is the one to take; if it is, it counts as taken.
    pub fn take(&mut self, now: Tick, conn: ConnId, head: &Head, bytes: usize) -> Taken {
        let Head { session, seq, unacknowledged, .. } = *head;
        let Some(entry) = self.conns.get_mut(&conn) else {
            return Taken::NotOpen;
        };
        let Some(bound) = entry.bound.as_mut().filter(|bound| bound.session == session) else {
            return Taken::NotOpen;
        };
        // A server that is behind what the client has seen elsewhere asks for too much; the client begins at the lowest number whose
        // outcome it doesn't know. Commands that were under way when it was asked have a higher one.
        let next = bound.next;
        let expected = next == ClientSeq(0) || seq == next || (seq > next && seq == unacknowledged);
        if !expected {
            bound.ignored |= seq > next;
            return Taken::Ignored;
        }
        bound.next = seq.next();
        bound.ignored = false;
        let waits = entry.wait();
        waits.sent.push((seq, bytes));
        waits.bytes += bytes;
        self.unapplied_bytes += bytes;
        if waits.timer.is_none() {
            self.set_timer(conn, Some(now.after(STALLED)));
        }
        Taken::Next
    }

    /// The outcome of a command of the session on this connection is known: all up to it are applied.
    pub fn applied(&mut self, now: Tick, conn: ConnId, seq: ClientSeq) {
        let Some(entry) = self.conns.get_mut(&conn) else { return };
        let Some(bound) = entry.bound.as_mut() else { return };
        // What was asked for again may have been in the log after all; the client goes on behind it.
        if bound.next != ClientSeq(0) {
            bound.next = bound.next.max(seq.next());
        }
        let Some(waits) = entry.waits.as_mut() else { return };
        let mut progress = false;
        while let Some(&(first, bytes)) = waits.sent.get(0)
            && first <= seq
        {
            waits.sent.pop();
            waits.bytes -= bytes;
            self.unapplied_bytes -= bytes;
            progress = true;
        }
        if progress && waits.opening.is_none() {
            let at = entry.waits().then(|| now.after(STALLED));
            self.set_timer(conn, at);
        }
    }

    /// The commands on this connection may be lost: ask the client at `at`, unless some are applied before.
    pub fn doubt(&mut self, conn: ConnId, at: Tick) {
        let Some(entry) = self.conns.get(&conn) else { return };
        let waits = entry.waits() || entry.opening().is_some();
        if waits && entry.timer().is_none_or(|timer| timer > at) {
            self.set_timer(conn, Some(at));
        }
    }

    /// The commands of all connections may be lost.
    pub fn doubt_all(&mut self, at: Tick) {
        for conn in self.ids() {
            self.doubt(conn, at);
        }
    }

    /// Begins again after the session's last applied command: the client is to send from `from` on.
    pub fn restart(&mut self, now: Tick, conn: ConnId, from: ClientSeq) {
        let Some(entry) = self.conns.get_mut(&conn) else { return };
        let Some(bound) = entry.bound.as_mut() else { return };
        bound.ignored = false;
        bound.next = from;
        let waits = entry.wait();
        self.unapplied_bytes -= std::mem::take(&mut waits.bytes);
        waits.sent = SmallQueue::default();
        self.set_timer(conn, Some(now.after(STALLED)));
    }

    /// When the next connection is due.
    pub fn deadline(&self) -> Option<Tick> {
        self.timers.first().map(|&(at, _)| at)
    }

    /// A connection that is due; its timer is off.
    pub fn pop_due(&mut self, now: Tick) -> Option<ConnId> {
        let &(at, conn) = self.timers.first()?;
        if at > now {
            return None;
        }
        self.set_timer(conn, None);
        Some(conn)
    }

    /// Without a timer it waits for nothing, and the box goes.
    pub fn set_timer(&mut self, conn: ConnId, at: Option<Tick>) {
        let Some(entry) = self.conns.get_mut(&conn) else { return };
        let old = entry.timer();
        // All that is applied in a turn puts it off to the same moment.
        if old != at {
            if let Some(old) = old {
                self.timers.remove(&(old, conn));
            }
            if let Some(at) = at {
                self.timers.insert((at, conn));
            }
            entry.wait().timer = at;
        }
        let idle = |waits: &Waits| waits.timer.is_none() && waits.opening.is_none() && waits.sent.is_empty();
        if entry.waits.as_deref().is_some_and(idle) {
            entry.waits = None;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::talk::Name;
    use crate::types::Lamport;

    const CONN: ConnId = ConnId(1);
    const MOST: usize = limits::SESSION_RESULTS_MAX;
    const SESSION: SessionId = SessionId(9);
    const NOW: Tick = Tick::from_ms(1000);

    fn head(seq: u64, unacknowledged: u64) -> Head {
        let (seq, unacknowledged) = (ClientSeq(seq), ClientSeq(unacknowledged));
        Head { session: SESSION, seq, unacknowledged, lamport: Lamport(0) }
    }

    fn bound() -> Connections {
        let mut connections = Connections::default();
        connections.open(CONN, Some(Codec::FIRST), Origin(0));
        assert_eq!(connections.bind(CONN, SESSION), None);
        connections
    }

    fn take(connections: &mut Connections, seq: u64, unacknowledged: u64) -> Taken {
        connections.take(NOW, CONN, &head(seq, unacknowledged), 100)
    }

    #[test]
    fn commands_under_way_when_the_client_was_asked_again_are_not_taken() {
        let mut connections = bound();
        for seq in 5..=8 {
            assert_eq!(take(&mut connections, seq, 5), Taken::Next);
        }
        connections.restart(NOW, CONN, ClientSeq(5));
        assert_eq!(take(&mut connections, 9, 5), Taken::Ignored, "sent before the client knew");
        assert_eq!(take(&mut connections, 5, 5), Taken::Next);
        assert_eq!(take(&mut connections, 5, 5), Taken::Ignored, "taken already");
        assert_eq!(take(&mut connections, 6, 5), Taken::Next);
    }

    #[test]
    fn a_server_that_is_behind_takes_what_the_client_still_has() {
        let mut connections = bound();
        connections.restart(NOW, CONN, ClientSeq(3));
        // The client knows the outcomes up to 6 from another server.
        assert_eq!(take(&mut connections, 8, 7), Taken::Ignored);
        assert_eq!(take(&mut connections, 7, 7), Taken::Next);
    }

    #[test]
    fn what_was_in_the_log_after_all_is_not_waited_for() {
        let mut connections = bound();
        for seq in 5..=7 {
            assert_eq!(take(&mut connections, seq, 5), Taken::Next);
        }
        connections.restart(NOW, CONN, ClientSeq(5));
        connections.applied(NOW, CONN, ClientSeq(6));
        assert_eq!(take(&mut connections, 7, 5), Taken::Next, "5 and 6 are answered from the state");
    }

    #[test]
    fn a_session_that_is_opened_again_on_another_connection_is_answered_there() {
        let mut connections = bound();
        connections.open(ConnId(2), Some(Codec::FIRST), Origin(0));
        let opening =
            Open { name: Name::default(), secret: SecretHash([1; 16]), lamport: Lamport(0), ..Open::default() };
        connections.begin_opening(NOW, CONN, opening.clone());
        connections.begin_opening(NOW, ConnId(2), opening);
        connections.close(CONN);
        assert_eq!(connections.of_secret(&SecretHash([1; 16])), Some(ConnId(2)));
    }

    #[test]
    fn one_connection_does_not_take_the_room_of_all() {
        let mut connections = bound();
        let half = limits::UNAPPLIED_BYTES_PER_CONNECTION_MAX / 2;
        for seq in 1..=2 {
            assert!(connections.has_room(CONN, MOST));
            connections.take(NOW, CONN, &head(seq, 1), half);
        }
        assert!(!connections.has_room(CONN, MOST));
        connections.open(ConnId(2), Some(Codec::FIRST), Origin(0));
        assert!(connections.has_room(ConnId(2), MOST));
    }

    #[test]
    fn new_names_of_one_leave_time_for_those_of_others() {
        let mut connections = bound();
        let rooms = limits::ROOMS_PER_SESSION_MAX;
        let taken = (0..100).filter(|_| connections.take_rename(NOW, CONN, rooms)).count();
        assert!((1..5).contains(&taken), "{taken}");
        assert!(connections.take_rename(NOW, ConnId(2), rooms));
        // One who joins rooms in the same breath is as dear as if it were in them.
        let mut connections = bound();
        for seq in 1..=rooms as u64 + 1 {
            take(&mut connections, seq, 1);
        }
        assert_eq!((0..100).filter(|_| connections.take_rename(NOW, CONN, 0)).count(), taken);
        let later = NOW.after(limits::RENAMES_AHEAD);
        assert!(connections.take_rename(later, ConnId(2), 1));
    }

    #[test]
    fn few_commands_are_taken_from_each_while_many_answers_wait() {
        let mut connections = bound();
        take(&mut connections, 1, 1);
        assert!(!connections.has_room(CONN, 1));
        assert!(connections.has_room(CONN, 2));
    }

    #[test]
    fn another_session_is_not_spoken_for() {
        let mut connections = bound();
        let other = connections.take(NOW, CONN, &Head { session: SessionId(8), ..head(1, 1) }, 100);
        assert_eq!(other, Taken::NotOpen);
        assert_eq!(connections.take(NOW, ConnId(2), &head(1, 1), 100), Taken::NotOpen);
    }

    #[test]
    fn what_is_taken_is_bounded_and_what_is_applied_makes_room() {
        let mut connections = bound();
        for seq in 1..=limits::SESSION_RESULTS_MAX as u64 {
            assert!(connections.has_room(CONN, MOST));
            take(&mut connections, seq, 1);
        }
        assert!(!connections.has_room(CONN, MOST));
        connections.applied(NOW, CONN, ClientSeq(10));
        assert!(connections.has_room(CONN, MOST));
        connections.close(CONN);
        assert_eq!(connections.unapplied_bytes, 0);
        assert_eq!(connections.deadline(), None);
    }

    #[test]
    fn silence_is_noticed_and_progress_puts_it_off() {
        let mut connections = bound();
        take(&mut connections, 1, 1);
        take(&mut connections, 2, 1);
        let first = connections.deadline();
        assert_eq!(first, Some(NOW.after(STALLED)));
        let later = NOW.after(RESEND_SOON);
        connections.applied(later, CONN, ClientSeq(1));
        assert_eq!(connections.deadline(), Some(later.after(STALLED)));
        assert_eq!(connections.pop_due(later), None);
        connections.doubt(CONN, later);
        assert_eq!(connections.pop_due(later), Some(CONN));
        connections.applied(later, CONN, ClientSeq(2));
        assert_eq!(connections.deadline(), None);
        connections.doubt(CONN, later);
        assert_eq!(connections.deadline(), None, "nothing waits");
    }

    #[test]
    fn a_session_that_goes_on_elsewhere_leaves_its_old_connection() {
        let mut connections = bound();
        take(&mut connections, 1, 1);
        connections.open(ConnId(2), Some(Codec::FIRST), Origin(0));
        assert_eq!(connections.bind(ConnId(2), SESSION), Some(CONN));
        assert_eq!(connections.of_session(SESSION), Some(ConnId(2)));
        assert_eq!(connections.unapplied_bytes, 0);
        assert_eq!(take(&mut connections, 2, 1), Taken::NotOpen);
        connections.close(CONN);
        assert_eq!(connections.of_session(SESSION), Some(ConnId(2)), "the old connection's end changes nothing");
    }
}
