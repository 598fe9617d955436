//! Backward-compatible aliases for renamed methods, associated constants and unit variants in `cli`.

use crate::cli::commands::ConnectionStatus;
use crate::cli::commands::chat::model::ChatModel;
use crate::cli::commands::connection::{Failure, Requester};
use crate::cli::commands::render::Style;
use crate::cli::commands::time::LocalClock;
use crate::cli::commands::timeline::backlog::Backlog;
use crate::cli::commands::timeline::{Message, Timeline};
use crate::cli::status::health::ServerRow;
use crate::client::core::calls::{Event, Query, Ticket};
use crate::model::{RoomEvent, ServerAddress, StatusRow};

#[doc(hidden)]
impl ConnectionStatus {
    pub fn give_up(&self) -> (u8, String) {
        self.failure()
    }
}

#[doc(hidden)]
impl Backlog {
    pub fn end(&mut self) -> Vec<RoomEvent<'static>> {
        self.finish()
    }
}

#[doc(hidden)]
impl ChatModel {
    pub fn ends(&self) -> bool {
        self.is_quitting()
    }

    pub fn gives_up(&self) -> u8 {
        self.abort_code()
    }

    pub fn typed(&mut self, line: &str) {
        self.handle_line(line)
    }

    pub fn full(&mut self, ticket: Ticket) {
        self.outbox_full(ticket)
    }

    pub fn slow(&mut self) {
        self.report_slow()
    }

    pub fn event(&mut self, event: Event) {
        self.handle_event(event)
    }

    pub fn holds(&self) -> bool {
        self.has_deferred()
    }
}

#[doc(hidden)]
impl Timeline {
    pub fn take(&mut self, event: &RoomEvent<'static>) -> Option<&Message> {
        self.record(event)
    }

    pub fn about(&self, event: &RoomEvent<'_>) -> String {
        self.describe_target(event)
    }

    pub fn with(&self, words: &str) -> impl Iterator<Item = &Message> {
        self.matching(words)
    }
}

#[doc(hidden)]
impl Style {
    pub fn faint(self, text: &str) -> String {
        self.dim(text)
    }

    pub fn item(self, time: String, event: &RoomEvent<'_>) -> String {
        self.event_line(time, event)
    }

    pub fn item_about(self, time: String, event: &RoomEvent<'_>, target: &str) -> String {
        self.event_line_with_target(time, event, target)
    }
}

#[doc(hidden)]
impl Requester {
    pub fn ask(&mut self, query: Query) -> Result<Event, Failure> {
        self.query(query)
    }
}

#[doc(hidden)]
impl LocalClock {
    pub fn of_reports() -> LocalClock {
        Self::for_reports()
    }

    pub fn read(&mut self, ms: u64) -> (Option<String>, String) {
        self.format(ms)
    }

    pub fn moment(&self, text: &str, now: jiff::Timestamp, after: Option<u64>) -> Option<u64> {
        self.parse_time(text, now, after)
    }
}

#[doc(hidden)]
impl ServerRow {
    pub fn of(server: &ServerAddress, response: Option<StatusRow>) -> ServerRow {
        Self::known(server, response)
    }
}
