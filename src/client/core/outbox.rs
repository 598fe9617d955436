//! The ordered queue of the application's operations. Commands in flight come first and have sequence numbers, followed
//! by commands that have not been sent. A command keeps its sequence number when it is resent, so the cluster applies
//! it only once. Outcomes are returned in submission order.

use std::collections::VecDeque;

use super::calls::{DeliveryStatus, Ticket};
use crate::limits;
use crate::model::{Operation, OperationHeader, Outcome, SequencedOperation};
use crate::types::{ClientSeq, Lamport, SessionId, Tick};

/// A command with a sequence number. It was sent, or is about to be.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct NumberedCommand {
    seq: ClientSeq,
    submission: Submission,
    /// The session's user name at the time the sequence number was assigned.
    user: String,
    /// The outcome, held here until all earlier commands have finished too.
    outcome: Option<Outcome>,
}

/// An operation as the application submitted it.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct Submission {
    ticket: Ticket,
    act: Operation<'static>,
    deadline: Option<Tick>,
}

/// A completed command. Its outcome and the outcomes of all earlier commands are known.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Finished {
    /// The application's ticket.
    pub ticket: Ticket,
    /// Its sequence number.
    pub seq: ClientSeq,
    /// The operation.
    pub act: Operation<'static>,
    /// Its outcome.
    pub outcome: Outcome,
}

/// The queue of unacknowledged and unsent commands.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct Outbox {
    sent: VecDeque<NumberedCommand>,
    waiting: VecDeque<Submission>,
    /// The last sequence number assigned.
    last: ClientSeq,
    /// How many entries of `sent` have been sent on this connection.
    cursor: usize,
    sent_bytes: usize,
    waiting_bytes: usize,
    /// A lower bound on the deadlines of all queued commands.
    earliest: Option<Tick>,
}

impl Outbox {
    /// Returns whether no command is unsent or unacknowledged.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.sent.is_empty() && self.waiting.is_empty()
    }

    /// Returns the number of commands that are sent but not acknowledged.
    #[must_use]
    pub fn unacknowledged(&self) -> usize {
        self.sent.len()
    }

    /// Returns whether `Close` has been sent, and all earlier outcomes are known.
    pub(super) fn awaits_only_close(&self) -> bool {
        self.cursor > 0 && self.sent.front().is_some_and(|sent| sent.submission.act == Operation::Close)
    }

    /// Returns the total text size of the unacknowledged commands.
    #[must_use]
    pub fn sent_bytes(&self) -> usize {
        self.sent_bytes
    }

    /// Returns the text size of the oldest unacknowledged command.
    #[must_use]
    pub fn first_bytes(&self) -> usize {
        self.sent.front().map_or(0, |sent| sent.submission.act.text_bytes())
    }

    /// Returns the highest sequence number up to which all outcomes are known.
    #[must_use]
    pub fn acknowledged(&self) -> ClientSeq {
        self.sent.front().map_or(self.last, |first| first.seq.previous())
    }

    /// Returns whether there is capacity for another command.
    #[must_use]
    pub fn has_capacity(&self) -> bool {
        self.waiting.len() < limits::CLIENT_WAITING_MAX && self.waiting_bytes < limits::CLIENT_WAITING_BYTES_MAX
    }

    /// Appends a command. The caller is responsible for checking capacity.
    pub fn push(&mut self, ticket: Ticket, operation: Operation<'static>, deadline: Option<Tick>) {
        self.waiting_bytes += operation.text_bytes();
        self.earliest = earlier(self.earliest, deadline);
        self.waiting.push_back(Submission { ticket, act: operation, deadline });
    }

    /// Marks every command that has a sequence number for resending, for example on a new connection.
    pub fn rewind(&mut self) {
        self.cursor = 0;
    }

    /// Marks the commands starting at sequence number `from` for resending. Returns false if none of them had been sent
    /// on this connection.
    pub fn rewind_to(&mut self, from: ClientSeq) -> bool {
        let at = self.sent.partition_point(|sent| sent.seq < from);
        let is_rewound = at < self.cursor;
        self.cursor = self.cursor.min(at);
        is_rewound
    }

    /// Returns the next operation that can be sent now.
    pub fn next(&mut self, session: SessionId, name: &str, lamport: Lamport) -> Option<SequencedOperation<'static>> {
        while self.sent.get(self.cursor).is_some_and(|sent| sent.outcome.is_some()) {
            self.cursor += 1;
        }
        if self.cursor >= self.sent.len() {
            self.number_next(name)?;
        }
        let unacknowledged = self.sent.front().map_or(self.last.next(), |front| front.seq);
        let sent = self.sent.get(self.cursor)?;
        self.cursor += 1;
        let head = OperationHeader { session, seq: sent.seq, unacknowledged, lamport };
        Some(SequencedOperation { head, user: sent.user.clone().into(), act: sent.submission.act.clone() })
    }

    /// Assigns a sequence number to the first waiting command, if it can be sent.
    fn number_next(&mut self, name: &str) -> Option<()> {
        let first = self.waiting.front()?;
        let bytes = first.act.text_bytes();
        // Each command includes the user's name, so wait until a pending rename has finished. Receiving its outcome is
        // not enough: the name only changes once all earlier outcomes have arrived too.
        let last = self.sent.back();
        let renaming = last.is_some_and(|sent| matches!(sent.submission.act, Operation::Rename { .. }));
        let full = self.sent.len() >= limits::SESSION_RESULTS_MAX
            || (!self.sent.is_empty() && self.sent_bytes + bytes > limits::CLIENT_INFLIGHT_BYTES_MAX);
        if renaming || full {
            return None;
        }
        let submission = self.waiting.pop_front()?;
        self.waiting_bytes -= bytes;
        self.sent_bytes += bytes;
        self.last = self.last.next();
        self.sent.push_back(NumberedCommand { seq: self.last, submission, user: name.to_string(), outcome: None });
        Some(())
    }

    /// Records a command's outcome. Duplicates are ignored.
    pub fn acknowledge(&mut self, seq: ClientSeq, outcome: Outcome) {
        let at = self.sent.partition_point(|sent| sent.seq < seq);
        if let Some(sent) = self.sent.get_mut(at).filter(|sent| sent.seq == seq) {
            sent.outcome.get_or_insert(outcome);
        }
    }

    /// Removes and returns the oldest command, if its outcome is known.
    pub fn finished(&mut self) -> Option<Finished> {
        self.sent.front()?.outcome.as_ref()?;
        let sent = self.sent.pop_front()?;
        self.cursor = self.cursor.saturating_sub(1);
        self.sent_bytes -= sent.submission.act.text_bytes();
        Some(Finished {
            ticket: sent.submission.ticket,
            seq: sent.seq,
            act: sent.submission.act,
            outcome: sent.outcome?,
        })
    }

    /// Restarts numbering after the session was lost. Returns the tickets of the sent commands, whose outcomes will
    /// never be known.
    pub fn forget_session(&mut self) -> Vec<Ticket> {
        self.cursor = 0;
        self.sent_bytes = 0;
        self.last = ClientSeq(0);
        self.sent.drain(..).map(|sent| sent.submission.ticket).collect()
    }

    /// Removes the commands that have never been sent, and returns their tickets.
    pub(super) fn drop_unsent(&mut self) -> Vec<Ticket> {
        self.waiting_bytes = 0;
        self.waiting.drain(..).map(|submission| submission.ticket).collect()
    }

    /// Returns the ticket of an unacknowledged command.
    pub(super) fn ticket_of(&self, seq: ClientSeq) -> Option<Ticket> {
        self.sent.iter().find(|sent| sent.seq == seq).map(|sent| sent.submission.ticket)
    }

    /// Removes the command with this ticket, if there is one. Returns false if that is too late, because it was sent.
    pub(super) fn withdraw(&mut self, ticket: Ticket) -> bool {
        let at = self.waiting.iter().position(|submission| submission.ticket == ticket);
        if let Some(submission) = at.and_then(|at| self.waiting.remove(at)) {
            self.waiting_bytes -= submission.act.text_bytes();
        }
        self.sent.iter().all(|sent| sent.submission.ticket != ticket)
    }

    /// Returns whether this is the ticket of the next command to be sent, and none has been sent before it.
    pub(super) fn is_next(&self, ticket: Ticket) -> bool {
        self.sent.is_empty() && self.waiting.front().is_some_and(|first| first.ticket == ticket)
    }

    /// Removes a session's first command, which has not been applied, and frees its number. Returns false if it is gone.
    pub(super) fn remove_first(&mut self, ticket: Ticket) -> bool {
        if self.is_next(ticket) {
            return self.withdraw(ticket);
        }
        self.ticket_of(ClientSeq(1)) == Some(ticket) && !self.forget_session().is_empty()
    }

    /// Gives the command with this ticket another one.
    pub(super) fn reassign(&mut self, ticket: Ticket, new: Ticket) {
        let submissions = self.sent.iter_mut().map(|sent| &mut sent.submission).chain(&mut self.waiting);
        submissions.filter(|submission| submission.ticket == ticket).for_each(|submission| submission.ticket = new);
    }

    /// Sets the deadline of the command with this ticket.
    pub(super) fn set_deadline(&mut self, ticket: Ticket, deadline: Tick) {
        let mut submissions = self.sent.iter_mut().map(|sent| &mut sent.submission).chain(&mut self.waiting);
        if let Some(submission) = submissions.find(|submission| submission.ticket == ticket) {
            (submission.deadline, self.earliest) = (Some(deadline), earlier(self.earliest, Some(deadline)));
        }
    }

    /// Returns a lower bound for the next deadline.
    #[must_use]
    pub fn deadline(&self) -> Option<Tick> {
        self.earliest
    }

    /// Returns the commands whose deadline has passed. Each is reported only once. Sent commands stay queued and have
    /// the status `Unknown`. Unsent commands are dropped and have the status given in `unsent`.
    pub fn expired(&mut self, now: Tick, unsent: DeliveryStatus) -> Vec<(Ticket, DeliveryStatus)> {
        if self.earliest.is_none_or(|earliest| earliest > now) {
            return Vec::new();
        }
        let is_due = |submission: &Submission| submission.deadline.is_some_and(|deadline| deadline <= now);
        let mut expired = Vec::new();
        for NumberedCommand { submission, .. } in self.sent.iter_mut().filter(|sent| is_due(&sent.submission)) {
            submission.deadline = None;
            expired.push((submission.ticket, DeliveryStatus::Unknown));
        }
        self.waiting.retain(|submission| {
            if is_due(submission) {
                self.waiting_bytes -= submission.act.text_bytes();
                expired.push((submission.ticket, unsent));
            }
            !is_due(submission)
        });
        let submissions = self.sent.iter().map(|sent| &sent.submission).chain(&self.waiting);
        self.earliest = submissions.filter_map(|submission| submission.deadline).min();
        expired
    }
}

fn earlier(a: Option<Tick>, b: Option<Tick>) -> Option<Tick> {
    [a, b].into_iter().flatten().min()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::types::RoomId;

    fn post(text: &str) -> Operation<'_> {
        Operation::Post { room: RoomId(1), text: text.to_string().into(), dedup: None }
    }

    fn filled(count: u64) -> Outbox {
        let mut outbox = Outbox::default();
        for n in 1..=count {
            outbox.push(Ticket(n), post("hello"), None);
        }
        outbox
    }

    fn send_all(outbox: &mut Outbox) -> Vec<OperationHeader> {
        let mut heads = Vec::new();
        while let Some(operation) = outbox.next(SessionId(9), "ann", Lamport(5)) {
            heads.push(operation.head);
        }
        heads
    }

    fn seqs(heads: &[OperationHeader]) -> Vec<u64> {
        heads.iter().map(|head| head.seq.0).collect()
    }

    #[test]
    fn returns_outcomes_in_order_regardless_of_arrival_order() {
        let mut outbox = filled(3);
        assert_eq!(seqs(&send_all(&mut outbox)), [1, 2, 3]);
        outbox.acknowledge(ClientSeq(3), Outcome::Done);
        outbox.acknowledge(ClientSeq(2), Outcome::Done);
        assert_eq!(outbox.finished(), None);
        outbox.acknowledge(ClientSeq(1), Outcome::Done);
        let order: Vec<u64> = std::iter::from_fn(|| outbox.finished()).map(|f| f.ticket.0).collect();
        assert_eq!(order, [1, 2, 3]);
        assert!(outbox.is_empty());
    }

    #[test]
    fn resends_unacknowledged_commands_with_the_same_numbers() {
        let mut outbox = filled(4);
        send_all(&mut outbox);
        outbox.acknowledge(ClientSeq(1), Outcome::Done);
        outbox.acknowledge(ClientSeq(3), Outcome::Done);
        outbox.finished();
        outbox.rewind();
        let again = send_all(&mut outbox);
        assert_eq!(seqs(&again), [2, 4], "3 is acknowledged, so it is not resent");
        assert_eq!(again[0].unacknowledged, ClientSeq(2));
    }

    #[test]
    fn in_flight_commands_are_limited_to_the_outcomes_the_cluster_keeps() {
        let mut outbox = filled(1500);
        assert_eq!(send_all(&mut outbox).len(), limits::SESSION_RESULTS_MAX);
        outbox.acknowledge(ClientSeq(1), Outcome::Done);
        outbox.finished();
        assert_eq!(seqs(&send_all(&mut outbox)), [1025]);
    }

    #[test]
    fn commands_after_a_rename_wait_for_its_outcome() {
        let mut outbox = filled(1);
        outbox.push(Ticket(2), Operation::Rename { name: "bob".into() }, None);
        outbox.push(Ticket(3), post("as bob"), None);
        assert_eq!(seqs(&send_all(&mut outbox)), [1, 2]);
        outbox.acknowledge(ClientSeq(1), Outcome::Done);
        outbox.acknowledge(ClientSeq(2), Outcome::Done);
        while outbox.finished().is_some() {}
        assert_eq!(outbox.next(SessionId(9), "bob", Lamport(5)).unwrap().user, "bob");
    }

    #[test]
    fn rename_acknowledged_out_of_order_still_blocks_later_commands() {
        let mut outbox = filled(1);
        outbox.push(Ticket(2), Operation::Rename { name: "bob".into() }, None);
        outbox.push(Ticket(3), post("as bob"), None);
        send_all(&mut outbox);
        outbox.acknowledge(ClientSeq(2), Outcome::Done);
        assert_eq!(outbox.finished(), None);
        assert!(send_all(&mut outbox).is_empty());
    }

    #[test]
    fn resend_rewinds_to_the_requested_number() {
        let mut outbox = filled(5);
        send_all(&mut outbox);
        assert!(outbox.rewind_to(ClientSeq(3)));
        assert_eq!(seqs(&send_all(&mut outbox)), [3, 4, 5]);
        assert!(!outbox.rewind_to(ClientSeq(6)), "nothing to resend");
    }

    #[test]
    fn lost_session_returns_sent_commands_and_keeps_unsent_ones() {
        let mut outbox = filled(2);
        send_all(&mut outbox);
        outbox.push(Ticket(3), post("never sent"), None);
        assert_eq!(outbox.forget_session(), [Ticket(1), Ticket(2)]);
        assert_eq!(seqs(&send_all(&mut outbox)), [1], "a new session starts at 1");
    }

    #[test]
    fn timeout_is_reported_once_with_its_delivery_status() {
        let mut outbox = Outbox::default();
        outbox.push(Ticket(1), post("a"), Some(Tick(10)));
        send_all(&mut outbox);
        outbox.push(Ticket(2), post("b"), Some(Tick(20)));
        outbox.push(Ticket(3), post("c"), Some(Tick(30)));
        assert_eq!(outbox.deadline(), Some(Tick(10)));
        assert_eq!(outbox.expired(Tick(9), DeliveryStatus::NoQuorum), []);
        assert_eq!(
            outbox.expired(Tick(20), DeliveryStatus::NoQuorum),
            [(Ticket(1), DeliveryStatus::Unknown), (Ticket(2), DeliveryStatus::NoQuorum)]
        );
        assert_eq!(outbox.deadline(), Some(Tick(30)));
        assert_eq!(send_all(&mut outbox).len(), 1, "a command reported as unsent must never be sent");
    }
}
