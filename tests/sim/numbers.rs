//! Checks command sequence numbers independently of the state machine. A session accepts only its next number, whatever
//! the results of earlier commands. A duplicate or early number must have no effect.

use std::collections::BTreeMap;

use syncnet::chat::State;
use syncnet::chat::command::Command;
use syncnet::types::{ClientSeq, LogIndex, SessionId};

#[derive(Clone, Debug, Default)]
pub struct Numbers {
    /// The last accepted sequence number of each session.
    taken: BTreeMap<SessionId, ClientSeq>,
}

impl Numbers {
    /// Returns true if the command belongs to an existing session. Call it before applying the command.
    pub fn concerns(command: &Command, model: &State) -> bool {
        command.head().is_some_and(|head| model.session(head.session).is_some())
    }

    /// Checks an applied command. `made` is true if it produced a room event.
    pub fn applied(
        &mut self,
        (index, command): (LogIndex, &Command),
        concerns: bool,
        made: bool,
        model: &State,
    ) -> Result<(), String> {
        let Some(head) = command.head().filter(|_| concerns) else {
            return Ok(());
        };
        let taken = self.taken.entry(head.session).or_default();
        if head.seq == taken.next() {
            *taken = head.seq;
        } else if made {
            return Err(format!(
                "entry {index} produced an event for sequence number {} of session {}, whose last was {taken}",
                head.seq, head.session
            ));
        }
        match model.session(head.session) {
            Some(session) if session.last != *taken => Err(format!(
                "session {} is at sequence number {} after entry {index}, expected {taken}",
                head.session, session.last
            )),
            _ => Ok(()),
        }
    }
}
