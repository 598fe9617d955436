//! `syncnet tail --inbox`: prints and follows the account's inbox, showing each item exactly once across reconnects.

use std::time::Instant;

use crossbeam_channel::{Receiver, RecvTimeoutError};

use crate::chat::cluster::time_resets::is_in_future;
use crate::cli::commands;
use crate::cli::commands::tail_options::{StartPosition, TailOptions};
use crate::cli::commands::{ConnectionStatus, Output, OutputError, STDOUT_CHECK_INTERVAL, json, print_error, render};
use crate::client::core::calls::{Event, Query};
use crate::client::core::notifications::{NotificationEvent, NotificationQuery};
use crate::client::link::Client;
use crate::model::{ErrorCode, InboxItem, InboxPage, InboxReason, Notice, StartAt};
use crate::types::Lamport;

pub(in crate::cli::commands) const LOGIN_NEEDED: &str =
    "only accounts have an inbox; log in with syncnet login, or add --new to create an account";

/// Formats an item as `13:00:00 [ops] mention from ann: text`.
pub(in crate::cli::commands) fn line(time: &str, item: &InboxItem, style: render::Style) -> String {
    line_of(time, item, style, Notice::DEFAULT_PRIORITY)
}

/// Like [`line`], with the `!` or `!!` of an alert. This is for human readers, because scripts rely on the other form.
pub(in crate::cli::commands) fn line_with_priority(time: &str, item: &InboxItem, style: render::Style) -> String {
    let is_alert = matches!(item.reason, InboxReason::Alert | InboxReason::Escalation);
    line_of(time, item, style, if is_alert { item.priority } else { Notice::DEFAULT_PRIORITY })
}

fn line_of(time: &str, item: &InboxItem, style: render::Style, priority: u8) -> String {
    let reason = match item.reason {
        InboxReason::Message => "message",
        InboxReason::Mention => "mention",
        InboxReason::Direct => "direct message",
        InboxReason::Invitation => "invitation",
        InboxReason::Alert => "alert",
        InboxReason::Escalation => "escalation",
    };
    let [title, text, link] = [&item.title, &item.text, &item.link].map(Into::into);
    let content = style.notice(&Notice { title, text, link, priority, ..Notice::default() });
    format!("{time} [{}] {reason} from {}: {content}", render::sanitize(&item.room), style.name(&item.user))
}

/// Prints the inbox and returns the exit code.
pub(in crate::cli::commands) fn run(client: &Client, events: &Receiver<Event>, tail: TailOptions) -> u8 {
    if tail.count == Some(0) {
        return commands::EXIT_OK;
    }
    let range = TimeRange { begin: tail.begin, until: tail.until, selected: Vec::new(), later: Vec::new() };
    let from = match tail.begin {
        StartPosition::Last(_) if tail.until.is_some() => StartAt::After(Lamport(0)),
        StartPosition::After(id) => StartAt::After(Lamport(id.0)),
        StartPosition::Last(count) => StartAt::Last(count),
        StartPosition::Since(time_ms) => StartAt::Time(time_ms),
    };
    // This fails only if the client thread has exited, which the event loop detects from the closed channel.
    let _ = client.query(Query::Notifications(NotificationQuery::Inbox { from, watch: tail.follow }));
    let connection = ConnectionStatus::default();
    let mut reader = InboxReader { tail, out: Output::default(), connection, printed: 0, is_caught_up: false, range };
    reader.event_loop(events).unwrap_or_else(|stop| stop.code())
}

/// Applies `--since` and `--until` to the pages of an inbox.
struct TimeRange {
    begin: StartPosition,
    until: Option<u64>,
    selected: Vec<InboxItem>,
    /// The items that are dated after `--until`. If an earlier time follows, a wrong clock has dated them.
    later: Vec<InboxItem>,
}

impl TimeRange {
    /// Returns the items to print now.
    fn select(&mut self, page: &InboxPage) -> Vec<InboxItem> {
        for item in &page.items {
            self.later.push(item.clone());
            // A start in the future does not restrict the items that arrive later.
            if matches!(self.begin, StartPosition::Since(since) if item.time < since) {
                self.later.clear();
            } else if self.until.is_none_or(|until| item.time <= until) {
                self.selected.append(&mut self.later);
            }
        }
        if let (StartPosition::Last(count), Some(_)) = (self.begin, self.until) {
            self.selected.drain(..self.selected.len().saturating_sub(count as usize));
            if page.more {
                return Vec::new();
            }
        }
        std::mem::take(&mut self.selected)
    }
}

struct InboxReader {
    tail: TailOptions,
    out: Output,
    connection: ConnectionStatus,
    /// Number of items printed.
    printed: u64,
    /// Whether the latest page was the last.
    is_caught_up: bool,
    range: TimeRange,
}

impl InboxReader {
    fn event_loop(&mut self, events: &Receiver<Event>) -> Result<u8, OutputError> {
        let mut last_item = Instant::now();
        loop {
            let deadline = self.tail.timeout.map(|timeout| last_item + timeout);
            let next_check = Instant::now() + STDOUT_CHECK_INTERVAL;
            match events.recv_deadline(deadline.map_or(next_check, |at| at.min(next_check))) {
                Ok(event) => {
                    let printed = self.printed;
                    let end = self.handle_event(event)?;
                    self.out.flush()?;
                    if let Some(code) = end {
                        return Ok(code);
                    }
                    if self.printed > printed {
                        last_item = Instant::now();
                    }
                }
                Err(RecvTimeoutError::Disconnected) => return Ok(commands::EXIT_REJECTED),
                Err(_) if commands::stdout_is_closed() => return Err(OutputError::Closed),
                Err(_) if deadline.is_some_and(|at| at <= Instant::now()) => return Ok(self.on_timeout()),
                Err(_) => {}
            }
        }
    }

    fn on_timeout(&self) -> u8 {
        if !self.connection.connected || self.connection.no_quorum {
            return fail(self.connection.failure());
        }
        if !self.is_caught_up {
            print_error("timed out waiting for the server; the output may be incomplete");
        }
        if self.is_caught_up && self.tail.count.is_none() { commands::EXIT_OK } else { commands::EXIT_REJECTED }
    }

    /// Handles a client event. Returns the exit code if the command is finished.
    fn handle_event(&mut self, event: Event) -> Result<Option<u8>, OutputError> {
        if let Err(failure) = self.connection.watch(&event) {
            return Ok(Some(fail(failure)));
        }
        match event {
            Event::Notifications(NotificationEvent::Inbox { page, .. }) => return self.print_page(&page),
            Event::AskRefused { code, text, .. } => {
                let text = if code == ErrorCode::LoginNeeded { LOGIN_NEEDED } else { &text };
                return Ok(Some(fail((commands::rejection_code(code), render::sanitize(text)))));
            }
            Event::HistoryChanged(_) if self.tail.json => self.out.line(&json::history_changed(None))?,
            Event::NoQuorum if self.tail.follow => print_error("no reachable server has a quorum; waiting"),
            _ => {}
        }
        Ok(None)
    }

    fn print_page(&mut self, page: &InboxPage) -> Result<Option<u8>, OutputError> {
        // The server starts over if it has never reached the id that the user gave.
        if let StartPosition::After(id) = self.tail.begin {
            self.tail.begin = StartPosition::Last(0);
            if page.cursor < Lamport(id.0) {
                print_error(commands::HISTORY_CHANGED);
                if self.tail.json {
                    self.out.line(&json::history_changed(None))?;
                }
            }
        }
        for item in self.range.select(page) {
            self.print(&item)?;
            self.printed += 1;
            if self.tail.count == Some(self.printed) {
                return Ok(Some(commands::EXIT_OK));
            }
        }
        if !page.more && !self.range.later.is_empty() {
            if self.range.later.iter().any(|item| is_in_future(item.time, commands::time::now_ms())) {
                print_error(super::time_limits::MISDATED);
            }
            return Ok(Some(commands::EXIT_OK));
        }
        self.is_caught_up = !page.more;
        Ok(match (self.tail.follow || page.more, page.fresh) {
            (true, _) => None,
            (false, true) => Some(commands::EXIT_OK),
            (false, false) => Some(fail((commands::EXIT_NO_QUORUM, "no quorum; newer items may exist".to_string()))),
        })
    }

    fn print(&mut self, item: &InboxItem) -> Result<(), OutputError> {
        if self.tail.json {
            return self.out.line(&json::inbox_item(item));
        }
        let (day, time) = match &mut self.tail.clock {
            Some(clock) => clock.format(item.time),
            None => (None, render::time_of_day(item.time)),
        };
        if let Some(day) = day {
            self.out.line(&self.tail.style.dim(&day))?;
        }
        let format = if self.tail.clock.is_some() { line_with_priority } else { line };
        self.out.line(&format(&time, item, self.tail.style))
    }
}

/// Reports a failure and returns its exit code.
fn fail((code, text): (u8, String)) -> u8 {
    print_error(&text);
    code
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn no_field_can_control_the_terminal_or_imitate_another_item() {
        let [room, user, title, text, link] = [(); 5].map(|()| "a\x1b[2J\u{202E}\n13:00:01 [ops] b".to_string());
        let item = InboxItem { room, user, title, text, link, ..InboxItem::default() };
        let line = line("13:00:00", &item, render::Style { colour: false });
        assert!(!line.contains(['\x1b', '\u{202E}']), "{line:?}");
        assert!(line.lines().skip(1).all(|line| line.starts_with("         | ")), "{line:?}");
    }
}
