//! Questions of programs that want only the answer.

use std::time::{Duration, Instant};

use crossbeam_channel::Receiver;

use super::render::clean;
use super::{Condition, REFUSED, refusal_code};
use crate::agent::calls::{Event, Options, Question};
use crate::client::link::Client;
use crate::talk::Code;
use crate::tls::trust::Trust;

/// The exit code, and why, in words.
pub type Failed = (u8, String);

/// A client that asks one question after the other.
pub struct Asker {
    client: Client,
    events: Receiver<Event>,
    condition: Condition,
    until: Option<Instant>,
}

impl Asker {
    /// `timeout` is for all questions together; `None` waits for ever.
    ///
    /// # Errors
    /// [`Failed`].
    pub fn start(options: Options, trust: Trust, timeout: Option<Duration>) -> Result<Asker, Failed> {
        let (client, events) = Client::start(options, trust).map_err(|error| cannot_start(&error))?;
        let until = timeout.map(|timeout| Instant::now() + timeout);
        Ok(Asker { client, events, condition: Condition::default(), until })
    }

    /// Gives the event that answers the question.
    ///
    /// # Errors
    /// [`Failed`].
    pub fn ask(&mut self, question: Question) -> Result<Event, Failed> {
        self.try_ask(question)?.map_err(|(code, text)| (refusal_code(code), text))
    }

    /// Starts the timeout again.
    pub(crate) fn renew(&mut self, timeout: Duration) {
        self.until = Some(Instant::now() + timeout);
    }

    /// Asks like [`Asker::ask`], but returns a rejection with its code.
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
    (REFUSED, format!("can't start: {error}"))
}
