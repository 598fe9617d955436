//! Checks a token on the connection that will post, while its session opens. An open cluster would take an unknown token for
//! a guest's key, so nothing may be created or posted before this check. The first line is the exception,
//! because the server checks the token for it.

use std::mem::discriminant;
use std::time::Duration;

use crossbeam_channel::{Receiver, after, never, select};

use crate::cli::commands::connection::Failure;
use crate::cli::commands::render::sanitize;
use crate::cli::commands::{ConnectionStatus, EXIT_INTERRUPTED, cannot_start, rejection_code};
use crate::client::core::calls::{Event, Query, Ticket};
use crate::client::link::{Client, ClientStopped};
use crate::model::AccountRequest;

#[derive(Default)]
pub(super) struct TokenCheck {
    /// The unanswered request, which outlives a timeout.
    ticket: Option<Ticket>,
    /// The latest event of each kind that has arrived meanwhile, in order.
    pub deferred: Vec<Event>,
}

impl TokenCheck {
    /// Sends the request, unless it is outstanding.
    pub fn request(&mut self, client: &Client) -> Result<(), ClientStopped> {
        if self.ticket.is_none() {
            self.ticket = Some(client.query(Query::Account(AccountRequest::Whoami))?);
        }
        Ok(())
    }

    /// Handles an event that arrives before the wait. Returns whether it proves the token. A rejection is requested again.
    pub fn is_proved_by(&mut self, event: &Event) -> bool {
        self.ticket.take_if(|own| matches!(event, Event::AskRefused { ticket, .. } if ticket == own));
        matches!(event, Event::Account { .. })
    }

    /// Waits until a server has accepted or rejected the token.
    pub fn wait(
        &mut self,
        (client, connection): (&Client, &mut ConnectionStatus),
        (events, interrupts): (&Receiver<Event>, &Receiver<()>),
        timeout: Option<Duration>,
    ) -> Result<(), Failure> {
        self.request(client).map_err(|error| cannot_start(&error))?;
        let timer = timeout.map_or_else(never, after);
        loop {
            let event = select! {
                recv(events) -> event => event.map_err(|error| cannot_start(&error))?,
                recv(timer) -> _ => return Err(connection.failure()),
                recv(interrupts) -> _ => return Err((EXIT_INTERRUPTED, "interrupted; nothing was sent".to_string())),
            };
            connection.watch(&event)?;
            match event {
                Event::Account { .. } => return Ok(()),
                Event::AskRefused { ticket, code, text } if self.ticket == Some(ticket) => {
                    self.ticket = None;
                    return Err((rejection_code(code), sanitize(&text)));
                }
                Event::QuorumBack => self.deferred.retain(|other| *other != Event::NoQuorum),
                event => {
                    self.deferred.retain(|other| discriminant(other) != discriminant(&event));
                    self.deferred.push(event);
                }
            }
        }
    }
}
