//! The WebSocket protocol used by the web UI and by bots: JSON objects with the same sessions, sequence numbers,
//! positions and permissions as the native protocol. [`asked`] decodes requests and [`told`] encodes responses.
//!
//! [`files`] embeds the web UI. Its entry point is `main.js`. `talk/` holds the client state and networking;
//! `messages/`, `around/` (sidebar, dialogs, search) and `cluster/` are the views; `base/` has DOM, time and storage
//! utilities.

pub mod asked;
pub mod files;
pub mod told;

use crate::doors::Said;
use crate::talk::{Act, Answer, Outcome};
use crate::types::{ClientSeq, SessionId};

/// Timer ticks between keepalives. Proxies drop connections that are idle for a minute.
const PULSES_QUIET: u8 = 9;

/// The state of a WebSocket protocol connection.
#[derive(Clone, Debug, Default)]
pub struct Speaker {
    /// The session, which is added to every operation together with `name`.
    session: SessionId,
    name: Box<str>,
    /// A pending rename: its sequence number and the name that applies to later operations.
    wanted: Option<(ClientSeq, Box<str>)>,
    pulses: u8,
}

impl Speaker {
    /// Updates the session and name from a response.
    pub fn hear(&mut self, answer: &Answer) {
        match answer {
            Answer::Opened { session, name, .. } => {
                (self.session, self.name, self.wanted) = (*session, name.as_str().into(), None);
            }
            Answer::Acks(acks) => {
                let Some((number, _)) = &self.wanted else { return };
                let Some(ack) = acks.iter().find(|ack| ack.seq == *number) else { return };
                let is_refused = matches!(ack.outcome, Outcome::Refused(_));
                if let Some((_, name)) = self.wanted.take().filter(|_| !is_refused) {
                    self.name = name;
                }
            }
            _ => {}
        }
    }

    /// Records a pending rename.
    pub fn say(&mut self, said: &Said<'_>) {
        if let Said::Act(act, _) = said
            && let Act::Rename { name } = &act.act
        {
            self.wanted = Some((act.head.seq, (&*name.shown).into()));
        }
    }

    /// Returns the username for the operation with this sequence number.
    fn name_at(&self, number: ClientSeq) -> &str {
        let wanted = self.wanted.as_ref().filter(|(renames, _)| number > *renames);
        wanted.map_or(&self.name, |(_, name)| name)
    }

    /// Counts a timer tick. Returns true if a keepalive is due.
    pub fn pulse(&mut self) -> bool {
        self.pulses = if self.pulses == PULSES_QUIET { 1 } else { self.pulses + 1 };
        self.pulses == PULSES_QUIET
    }
}
