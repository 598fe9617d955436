//! What the commands that upload or download share: their connection, progress and errors.

use std::time::Instant;

use crossbeam_channel::{Receiver, at, never, select};

use super::requester::Failure;
use crate::cli::commands::meter::StatusLine;
use crate::cli::commands::render::{excerpt, sanitize};
use crate::cli::commands::{
    ConnectionStatus, EXIT_INTERRUPTED, EXIT_REJECTED, EXIT_UNKNOWN, cannot_start, interrupts, leader_excluded_warning,
    open_failure, print_error, rejection_code, timeout_code, unmatched_warning, unreached_warning,
};
use crate::client::core::calls::{DeliveryStatus, Event, Options, Ticket};
use crate::client::core::files::{FileCall, FileEvent, TransferError};
use crate::client::core::notifications::NotificationEvent;
use crate::client::files::{FileConnection, FileFailure};
use crate::client::link::{Client, ClientStopped};
use crate::model::{ErrorCode, format_bytes};
use crate::tls::trust::TlsConnector;

const BAR_COLUMNS: u64 = 20;
const MAY_BE_POSTED: &str = "the file may or may not have been posted";

/// The command that runs a transfer.
pub(in crate::cli::commands) trait TransferUi {
    /// Shows a warning, such as an outage.
    fn warn(&mut self, text: &str);

    fn show_progress(&mut self, done: u64, total: u64);

    /// Returns the channel whose message cancels the transfer. It is asked for when a transfer starts.
    fn cancellations(&mut self) -> Receiver<()>;
}

/// A connection for transfers, one at a time.
pub(in crate::cli::commands) struct TransferConnection<U> {
    pub client: Client,
    pub ui: U,
    events: Receiver<Event>,
    status: ConnectionStatus,
    cancellations: Option<Receiver<()>>,
    /// Set after a cancellation: when to stop waiting for its result.
    give_up_at: Option<Instant>,
    /// Whether a file has been reserved, so that its message may have been sent.
    may_have_posted: bool,
}

impl<U: TransferUi> TransferConnection<U> {
    pub fn start(options: Options, trust: TlsConnector, ui: U) -> Result<TransferConnection<U>, Failure> {
        let (client, events) = Client::start(options, trust).map_err(|error| cannot_start(&error))?;
        let status = ConnectionStatus::default();
        Ok(TransferConnection {
            client,
            ui,
            events,
            status,
            cancellations: None,
            give_up_at: None,
            may_have_posted: false,
        })
    }

    /// Returns the next event, or `None` if the transfer is to be cancelled. Fails at the deadline.
    pub fn next_event(&mut self, deadline: Option<Instant>) -> Result<Option<Event>, Failure> {
        let cancellations = self.cancellations.clone().filter(|_| self.give_up_at.is_none()).unwrap_or_else(never);
        let timer = self.give_up_at.or(deadline).map_or_else(never, at);
        let event = select! {
            recv(self.events) -> event => event.map_err(|_| (EXIT_REJECTED, ClientStopped.to_string()))?,
            recv(cancellations) -> _ => {
                self.give_up_at = Some(Instant::now() + self.client.close_timeout());
                return Ok(None);
            }
            recv(timer) -> _ => return Err(match self.give_up_at {
                None => self.status.failure(),
                Some(_) if self.may_have_posted => (EXIT_UNKNOWN, format!("interrupted; {MAY_BE_POSTED}")),
                Some(_) => self.explain(FileFailure::Transfer(TransferError::Cancelled)),
            }),
        };
        let outage = self.status.check(&event)?;
        let warning = match &event {
            Event::OpenRefused { code, text } => return Err(open_failure(*code, text)),
            Event::NoQuorum => Some("no reachable server has a quorum; waiting".to_string()),
            Event::Elsewhere { leader } => Some(leader_excluded_warning(leader)),
            Event::Notifications(NotificationEvent::Unmatched { mentions, .. }) => Some(unmatched_warning(mentions)),
            Event::Notifications(NotificationEvent::Unreached { users, .. }) => Some(unreached_warning(users)),
            _ => outage,
        };
        if let Some(text) = warning {
            self.ui.warn(&text);
        }
        Ok(Some(event))
    }

    /// Skips the events that have arrived since the last transfer, whose warnings would be out of date.
    pub fn discard_events(&mut self) {
        self.events.try_iter().for_each(|event| _ = self.status.check(&event));
    }

    /// Returns the exit code and the message for a failure.
    pub fn explain(&self, failure: FileFailure<Failure>) -> Failure {
        let error = match failure {
            FileFailure::Connection(failure) => return failure,
            FileFailure::Local(error) => return (EXIT_REJECTED, sanitize(&error.to_string())),
            FileFailure::Transfer(error) => error,
        };
        match error {
            TransferError::Rejected { code, text } => (rejection_code(code), sanitize(&text)),
            TransferError::Cancelled => (EXIT_INTERRUPTED, "cancelled".to_string()),
            TransferError::TimedOut(status) => {
                let text = match status {
                    DeliveryStatus::Unreached => return self.status.failure(),
                    DeliveryStatus::NoQuorum => "timed out waiting for a quorum or for progress".to_string(),
                    DeliveryStatus::Unknown => format!("no acknowledgment; {MAY_BE_POSTED}"),
                };
                (timeout_code(status), text)
            }
        }
    }

    /// Closes the session, which also frees its reservation.
    pub fn close(&self) {
        if self.status.connected && !self.status.no_quorum {
            self.client.close_and_wait(&self.events);
        }
    }
}

impl<U: TransferUi> FileConnection for TransferConnection<U> {
    type Error = Failure;

    fn client(&self) -> &Client {
        &self.client
    }

    fn next_file_event(&mut self, ticket: Ticket) -> Result<FileEvent, Failure> {
        loop {
            match self.next_event(None)? {
                Some(Event::File(event)) if event.ticket() == ticket => {
                    self.may_have_posted |= matches!(event, FileEvent::Reserved { .. });
                    return Ok(event);
                }
                Some(_) => {}
                None => _ = self.client.file_call(FileCall::Cancel { ticket }),
            }
        }
    }

    fn on_progress(&mut self, done: u64, total: u64) {
        self.cancellations.get_or_insert_with(|| self.ui.cancellations());
        self.ui.show_progress(done, total);
    }
}

/// Returns the code of a server's rejection.
pub(in crate::cli::commands) fn rejection_of<E>(failure: &FileFailure<E>) -> Option<ErrorCode> {
    if let FileFailure::Transfer(TransferError::Rejected { code, .. }) = failure { Some(*code) } else { None }
}

/// Formats a progress bar, such as `[#####---------------]  25% of 4 MiB  a.log`.
pub(in crate::cli::commands) fn progress_bar(name: &str, done: u64, total: u64) -> String {
    let share = |scale: u64| (u128::from(done.min(total)) * u128::from(scale) / u128::from(total.max(1))) as usize;
    let filled = share(BAR_COLUMNS);
    let bar = "#".repeat(filled) + &"-".repeat(BAR_COLUMNS as usize - filled);
    format!("[{bar}] {:>3}% of {}  {}", share(100), format_bytes(total), excerpt(name))
}

/// Shows the progress of a command's transfers on stderr, if that is a terminal.
#[derive(Default)]
pub(in crate::cli::commands) struct ProgressLine {
    /// The name of the current file, and its line. Dropping the line erases it.
    pub file: Option<(String, StatusLine)>,
    /// Whether SIGINT and SIGTERM cancel the transfer, instead of ending the process.
    pub catches_signals: bool,
}

impl ProgressLine {
    pub fn start(&mut self, name: &str) {
        self.file = Some((name.to_string(), StatusLine::new()));
    }
}

impl TransferUi for ProgressLine {
    fn warn(&mut self, text: &str) {
        self.file.iter().for_each(|(_, line)| line.erase());
        print_error(text);
    }

    fn show_progress(&mut self, done: u64, total: u64) {
        if let Some((name, line)) = &mut self.file {
            line.draw(|| progress_bar(name, done, total));
        }
    }

    fn cancellations(&mut self) -> Receiver<()> {
        // Without a handler, a signal still ends the process, and the reservation expires.
        self.catches_signals.then(|| interrupts(|| ()).ok()).flatten().unwrap_or_else(never)
    }
}
