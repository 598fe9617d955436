//! Connections that post messages and track their acknowledgments.

use std::collections::VecDeque;

use super::BenchError;
use super::connections::{BenchSession, TargetCluster, close, find_or_create_rooms};
use super::frames::{PostAck, for_each_ack};
use super::net::{Net, decode};
use super::report::Latencies;
use super::schedule::RateSchedule;
use crate::limits;
use crate::model::{Outcome, Response};
use crate::types::{ClientSeq, Position, RoomId};

/// The size of the prefix that holds a message's due time.
pub const STAMP_BYTES: usize = 16;

/// One posting connection.
struct Writer {
    link: usize,
    session: BenchSession,
    /// The due times of the unacknowledged posts.
    due: VecDeque<u64>,
    /// The sequence number of the first post.
    first: ClientSeq,
    /// The index of the first post's room. Later posts rotate through the rooms.
    room: usize,
    /// The due times of messages that have not been posted yet.
    waiting: Vec<u64>,
    /// If set, posts from this sequence number on must be resent because a server may have lost them.
    resend_from: Option<ClientSeq>,
    /// The last resent sequence number. Acknowledgments up to it may arrive twice.
    last_resent: ClientSeq,
}

impl Writer {
    fn room_of(&self, seq: ClientSeq, rooms: &[RoomId]) -> RoomId {
        let at = (self.room as u64 + seq.0 - self.first.0) % rooms.len().max(1) as u64;
        rooms.get(at as usize).copied().unwrap_or_default()
    }
}

/// The set of writers. Writer `n` uses connection `n`, so the writers must connect before any other client.
pub struct Writers {
    list: Vec<Writer>,
    rooms: Vec<RoomId>,
    /// The last position of each room before the benchmark started posting.
    pub start_positions: Vec<Position>,
    text: Vec<u8>,
    stamped: bool,
    next: usize,
    /// Whether a due message is blocked by the in-flight limit.
    is_blocked: bool,
    /// The number of messages posted.
    pub sent: u64,
    /// The number of messages acknowledged.
    pub acknowledged: u64,
    /// The number of messages resent because a server lost them.
    pub resent: u64,
    /// When the last acknowledgment arrived.
    pub last: u64,
    /// When the resend timer was last restarted. It restarts on an acknowledgment, on a resend, and on the first post
    /// after an idle period.
    resend_timer_start: u64,
    /// The time from when a post was due until its acknowledgment.
    pub latencies: Latencies,
    /// How far behind schedule the load generator sent each message.
    pub late: Latencies,
}

/// If no acknowledgment arrives for this many nanoseconds, all unacknowledged posts are resent.
const RESEND_AFTER: u64 = limits::CLIENT_RESEND_AFTER.0 * 1000;

/// Describes the messages to post.
#[derive(Clone, Debug)]
pub struct MessageSpec {
    /// The room names.
    pub rooms: Vec<String>,
    /// The message size in bytes.
    pub size: usize,
    /// Whether each message starts with its due time.
    pub stamped: bool,
}

impl Writers {
    /// Opens `count` writers, each with a session, and finds or creates the rooms.
    ///
    /// # Errors
    /// Fails if a server is unreachable or rejects a request.
    pub fn open(
        net: &mut Net,
        cluster: &TargetCluster,
        count: usize,
        spec: &MessageSpec,
    ) -> Result<Writers, BenchError> {
        let links = cluster.connect(net, count)?;
        let mut sessions = BenchSession::open(net, cluster, &links)?;
        let first = links.first().copied().zip(sessions.first_mut());
        let Some((link, session)) = first else {
            return Err(BenchError::failed("no connection was established"));
        };
        let found = find_or_create_rooms(net, link, session, &spec.rooms)?;
        let list = links.into_iter().zip(sessions).enumerate();
        let list = list.map(|(n, (link, session))| Writer {
            link,
            first: session.last.next(),
            session,
            due: VecDeque::new(),
            // Each writer starts with a different room.
            room: n % found.len().max(1),
            waiting: Vec::new(),
            resend_from: None,
            last_resent: ClientSeq(0),
        });
        Ok(Writers {
            list: list.collect(),
            rooms: found.iter().map(|(room, _)| *room).collect(),
            start_positions: found.iter().map(|(_, position)| *position).collect(),
            text: vec![b'x'; spec.size],
            stamped: spec.stamped,
            next: 0,
            is_blocked: false,
            sent: 0,
            acknowledged: 0,
            resent: 0,
            last: 0,
            resend_timer_start: 0,
            latencies: Latencies::new(),
            late: Latencies::new(),
        })
    }

    /// Returns the first room.
    #[must_use]
    pub fn room(&self) -> Option<RoomId> {
        self.rooms.first().copied()
    }

    /// Returns the user name of the first writer.
    #[must_use]
    pub fn user(&self) -> Option<&str> {
        self.list.first().map(|writer| writer.session.name.as_str())
    }

    /// Returns the number of writers.
    #[must_use]
    pub fn len(&self) -> usize {
        self.list.len()
    }

    /// Returns the number of unacknowledged posts of a writer.
    #[must_use]
    pub fn outstanding(&self, writer: usize) -> u64 {
        self.list.get(writer).map_or(0, |writer| writer.session.outstanding())
    }

    /// Returns whether all posts have been acknowledged.
    #[must_use]
    pub fn all_acknowledged(&self) -> bool {
        self.acknowledged == self.sent
    }

    /// Appends a writer's next post, which was due at `due`.
    pub fn post(&mut self, writer: usize, due: u64, out: &mut Vec<u8>) {
        let Some(writer) = self.list.get_mut(writer) else {
            return;
        };
        if self.stamped {
            stamp(due, &mut self.text);
        }
        let seq = writer.session.last.next();
        writer.session.post(seq, writer.room_of(seq, &self.rooms), &self.text, out);
        writer.session.last = seq;
        writer.due.push_back(due);
        if self.acknowledged == self.sent {
            self.resend_timer_start = due;
        }
        self.sent += 1;
    }

    /// Appends the posts that must be resent to `out`. The cluster deduplicates them, so each is applied only once.
    pub fn resend(&mut self, writer: usize, out: &mut Vec<u8>) {
        let Some(writer) = self.list.get_mut(writer) else {
            return;
        };
        let Some(from) = writer.resend_from.take() else { return };
        let from = from.max(writer.session.acknowledged.next());
        for seq in (from.0..=writer.session.last.0).map(ClientSeq) {
            let due = writer.due.get((seq.0 - writer.session.acknowledged.0 - 1) as usize);
            if self.stamped {
                stamp(due.copied().unwrap_or_default(), &mut self.text);
            }
            writer.session.post(seq, writer.room_of(seq, &self.rooms), &self.text, out);
            self.resent += 1;
        }
        writer.last_resent = writer.session.last;
    }

    /// Resends all unacknowledged posts if no acknowledgment has arrived for `RESEND_AFTER`. Posts can be lost when a
    /// link between two servers fails.
    ///
    /// # Errors
    /// Fails if a connection is lost.
    pub fn resend_on_timeout(&mut self, net: &mut Net, now: u64) -> Result<(), BenchError> {
        if self.all_acknowledged() || now < self.resend_timer_start + RESEND_AFTER {
            return Ok(());
        }
        self.resend_timer_start = now;
        for n in 0..self.list.len() {
            let Some(writer) = self.list.get_mut(n) else { break };
            writer.resend_from = Some(writer.session.acknowledged.next());
            net.send(writer.link, |out| self.resend(n, out))?;
        }
        Ok(())
    }

    /// Posts all messages that are due, round-robin across the writers. Returns false if some must wait for
    /// acknowledgments.
    ///
    /// # Errors
    /// Fails if a connection is lost.
    pub fn post_due(&mut self, net: &mut Net, schedule: &mut RateSchedule, end: u64) -> Result<bool, BenchError> {
        let now = net.now();
        let mut all = true;
        while schedule.due() <= now && schedule.due() < end {
            let Some(free) = self.next_available() else {
                all = false;
                break;
            };
            let Some(due) = schedule.take(now) else { break };
            // A delay caused by the in-flight limit is due to slow servers, so do not count it against the generator.
            if !self.is_blocked {
                self.late.record(now - due);
            }
            if let Some(writer) = self.list.get_mut(free) {
                writer.waiting.push(due);
            }
        }
        self.is_blocked = !all;
        for n in 0..self.list.len() {
            let Some(writer) = self.list.get_mut(n) else { break };
            if writer.waiting.is_empty() {
                continue;
            }
            let (link, mut waiting) = (writer.link, std::mem::take(&mut writer.waiting));
            net.send(link, |out| waiting.iter().for_each(|due| self.post(n, *due, out)))?;
            waiting.clear();
            if let Some(writer) = self.list.get_mut(n) {
                writer.waiting = waiting;
            }
        }
        Ok(all)
    }

    /// Returns the next writer that is below its in-flight limit.
    fn next_available(&mut self) -> Option<usize> {
        for _ in 0..self.list.len() {
            let at = self.next;
            self.next = (at + 1) % self.list.len().max(1);
            let writer = self.list.get(at)?;
            if writer.session.outstanding() + (writer.waiting.len() as u64) < WINDOW_MAX {
                return Some(at);
            }
        }
        None
    }

    /// Handles a response on a writer's connection.
    ///
    /// # Errors
    /// Fails if a post was rejected, lost or duplicated.
    pub fn on_response(
        &mut self,
        writer: usize,
        body: &[u8],
        now: u64,
        mut check: impl FnMut(&PostAck) -> Result<(), BenchError>,
    ) -> Result<(), BenchError> {
        let Some(writer) = self.list.get_mut(writer) else {
            return Ok(());
        };
        let mut result = Ok(());
        let all = for_each_ack(body, |posted| {
            let session = &mut writer.session;
            if posted.seq <= session.acknowledged && posted.seq <= writer.last_resent {
                return;
            }
            if posted.seq != session.acknowledged.next() || result.is_err() {
                let text = || {
                    format!(
                        "{}: message {} was acknowledged out of order, after message {}",
                        session.name, posted.seq, session.acknowledged
                    )
                };
                result = result.clone().and_then(|()| Err(BenchError::unexpected(text())));
                return;
            }
            session.acknowledged = posted.seq;
            session.lamport = session.lamport.max(posted.lamport);
            self.latencies.record(now.saturating_sub(writer.due.pop_front().unwrap_or(now)));
            self.acknowledged += 1;
            self.last = now;
            self.resend_timer_start = now;
            result = check(&posted);
        });
        result?;
        if all {
            return Ok(());
        }
        match decode(body)? {
            Response::Resend { from } => {
                writer.resend_from = Some(writer.resend_from.map_or(from, |earlier| earlier.min(from)));
                Ok(())
            }
            Response::Acks(acks) => {
                let rejection = acks.into_iter().find_map(|ack| match ack.outcome {
                    Outcome::Posted { .. } => None,
                    Outcome::Refused(code) => Some(format!("message {}: {code}", ack.seq)),
                    other => Some(format!("message {}: {other:?}", ack.seq)),
                });
                Err(BenchError::rejected(&rejection.unwrap_or_default()))
            }
            // Ignore unsolicited messages.
            _ => Ok(()),
        }
    }

    /// Closes the sessions.
    ///
    /// # Errors
    /// Fails if the server rejects a request.
    pub fn close(mut self, net: &mut Net) -> Result<(), BenchError> {
        let links: Vec<usize> = self.list.iter().map(|writer| writer.link).collect();
        let mut sessions: Vec<BenchSession> = self.list.drain(..).map(|writer| writer.session).collect();
        close(net, &links, &mut sessions)
    }
}

/// The maximum number of unacknowledged posts per session.
pub const WINDOW_MAX: u64 = limits::SESSION_RESULTS_MAX as u64;

/// Writes a timestamp to the start of a message.
fn stamp(time: u64, text: &mut [u8]) {
    const DIGITS: &[u8; 16] = b"0123456789abcdef";
    for (n, place) in text.iter_mut().take(STAMP_BYTES).enumerate() {
        *place = DIGITS[(time >> (60 - 4 * n)) as usize & 15];
    }
}

/// Reads the timestamp at the start of a message.
#[must_use]
pub fn stamp_of(text: &[u8]) -> Option<u64> {
    let digits = text.get(..STAMP_BYTES)?;
    digits.iter().try_fold(0_u64, |time, digit| {
        let digit = (*digit as char).to_digit(16)?;
        Some(time << 4 | u64::from(digit))
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn timestamp_round_trips() {
        for time in [0, 1, 0x1234_5678_9abc_def0, u64::MAX] {
            let mut text = vec![b'x'; 20];
            stamp(time, &mut text);
            assert_eq!(stamp_of(&text), Some(time));
            assert_eq!(&text[16..], b"xxxx");
        }
        assert_eq!(stamp_of(b"xxxxxxxxxxxxxxxx"), None);
        assert_eq!(stamp_of(b"00"), None);
    }
}
