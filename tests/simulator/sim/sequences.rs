//! Checks command sequence numbers independently of the state machine. A session accepts only the next number in
//! sequence, regardless of the results of earlier commands. A command with a duplicate or out-of-order number must have
//! no effect.

use std::collections::BTreeMap;

use syncnet::chat::command::Command;
use syncnet::chat::{Applied, OperationStatus, Reply, State};
use syncnet::internals::{AlertChange, MonitorChange, unextended, unnamed};
use syncnet::model::{Operation, OperationHeader};
use syncnet::types::{ClientSeq, LogIndex, SessionId};

use super::coverage::Coverage;

#[derive(Clone, Debug, Default)]
pub struct SequenceChecker {
    /// The last accepted sequence number of each session.
    accepted: BTreeMap<SessionId, ClientSeq>,
}

impl SequenceChecker {
    /// Returns true if the command belongs to an existing session. Call it before applying the command.
    pub fn has_session(command: &Command, model: &State) -> bool {
        command.head().is_some_and(|head| model.session(head.session).is_some())
    }

    /// Returns whether an operation about an earlier message had no effect, because its admission has not recalled the
    /// current facts about that message. The same goes for an operation that relies on a monitor's current cron schedule, or
    /// on a rotation's current zone. Its client sends it again under the same number.
    pub fn needs_readmission(command: &Command, applied: &Applied, coverage: &mut Coverage) -> bool {
        let has_target = command.operation().is_some_and(|operation| match unextended(unnamed(&operation.act)) {
            Operation::Notify { notice, .. }
            | Operation::Report { notice, .. }
            | Operation::PostFile { notice, .. } => !notice.key.is_empty(),
            Operation::Ping { ping, .. } => ping.every_ms.is_none() && ping.details.schedule.is_none(),
            Operation::ConfigureAlerts { change, .. } => {
                matches!(
                    **change,
                    AlertChange::Monitor(_, MonitorChange::Resume)
                        | AlertChange::ResumeMonitor(..)
                        | AlertChange::Override(_)
                )
            }
            Operation::Personal { change } => matches!(**change, syncnet::internals::PersonalChange::Follow { .. }),
            other => matches!(other, Operation::Amend { .. }),
        });
        let is_gap = matches!(applied.result, Reply::Act { seq, fate: OperationStatus::Gap { expected }, .. } if seq == expected);
        let is_reply = command.operation().is_some_and(|it| syncnet::internals::thread_place(&it.act).is_some());
        let is_returned = (has_target || is_reply) && is_gap && applied.items.is_empty();
        coverage.add("operations admitted again", u64::from(is_returned));
        is_returned
    }

    /// Checks an applied command. `counts` is true if it belongs to an existing session, and need not be resent.
    pub fn check_applied(
        &mut self,
        (index, command): (LogIndex, &Command),
        counts: bool,
        applied: &Applied,
        model: &State,
    ) -> Result<(), String> {
        let head = match (command.head(), &applied.result) {
            (Some(head), _) if counts => *head,
            // The abort of a transaction stands in for the operation that requested it.
            (None, &Reply::Act { session, seq, .. }) if model.session(session).is_some() => {
                OperationHeader { session, seq, ..OperationHeader::default() }
            }
            _ => return Ok(()),
        };
        let accepted = self.accepted.entry(head.session).or_default();
        if head.seq == accepted.next() {
            *accepted = head.seq;
        } else if !applied.items.is_empty() {
            return Err(format!(
                "entry {index} produced an event for sequence number {} of session {}, whose last was {accepted}",
                head.seq, head.session
            ));
        }
        match model.session(head.session) {
            Some(session) if session.last != *accepted => Err(format!(
                "session {} is at sequence number {} after entry {index}, expected {accepted}",
                head.session, session.last
            )),
            _ => Ok(()),
        }
    }
}
