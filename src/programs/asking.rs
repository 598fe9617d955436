//! A blocking request/response client for commands that need no session.

use std::time::{Duration, Instant};

use crossbeam_channel::Receiver;

use super::render::clean;
use super::{Condition, REFUSED, refusal_code};
use crate::agent::calls::{Event, Options, Question};
use crate::client::link::Client;
use crate::talk::Code;
use crate::tls::trust::Trust;

/// An exit code and an error message.
pub type Failed = (u8, String);

/// Sends queries one at a time and waits for each response.
pub struct Asker {
    client: Client,
    events: Receiver<Event>,
    condition: Condition,
    until: Option<Instant>,
}

impl Asker {
    /// Starts the client. `timeout` covers all queries together; `None` waits forever.
    ///
    /// # Errors
    /// Fails if the client thread cannot be started.
    pub fn start(options: Options, trust: Trust, timeout: Option<Duration>) -> Result<Asker, Failed> {
        let (client, events) = Client::start(options, trust).map_err(|error| cannot_start(&error))?;
        let until = timeout.map(|timeout| Instant::now() + timeout);
        Ok(Asker { client, events, condition: Condition::default(), until })
    }

    /// Sends a query and returns the response event.
    ///
    /// # Errors
    /// Returns the exit code and message if the query is rejected or times out.
    pub fn ask(&mut self, question: Question) -> Result<Event, Failed> {
        self.try_ask(question)?.map_err(|(code, text)| (refusal_code(code), text))
    }

    /// Restarts the timeout.
    pub(crate) fn renew(&mut self, timeout: Duration) {
        self.until = Some(Instant::now() + timeout);
    }

    /// Like [`Asker::ask`], but returns a rejection with its code.
    pub(crate) fn try_ask(&mut self, question: Question) -> Result<Result<Event, (Code, String)>, Failed> {
        let asked = self.client.ask(question).map_err(|error| cannot_start(&error))?;
        loop {
            let event = match self.until {
                Some(until) => self.events.recv_deadline(until).map_err(|_| ()),
                None => self.events.recv().map_err(|_| ()),
            };
            let Ok(event) = event else { return Err(self.condition.give_up()) };
            self.condition.watch(&event)?;
            match event {
                Event::Account { ticket, .. } | Event::Found { ticket, .. } if ticket == asked => return Ok(Ok(event)),
                Event::AskRefused { ticket, code, text } if ticket == asked => {
                    return Ok(Err((code, clean(&text))));
                }
                _ => {}
            }
        }
    }
}

fn cannot_start(error: &dyn std::fmt::Display) -> Failed {
    (REFUSED, format!("cannot start the client: {error}"))
}
