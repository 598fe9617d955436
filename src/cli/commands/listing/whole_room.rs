//! `syncnet tail --export`: prints a whole room in its current state, one page of history at a time.

use std::time::Duration;

use super::{Format, find_room, message_line};
use crate::cli::commands::connection::{Failure, Requester};
use crate::cli::commands::export::Export;
use crate::cli::commands::render::Style;
use crate::cli::commands::time::LocalClock;
use crate::cli::commands::timeline::{self, Timeline};
use crate::cli::commands::{EXIT_NO_QUORUM, EXIT_OK, EXIT_REJECTED, Output, OutputError, json, print_error, report};
use crate::client::core::calls::{Event, Query};
use crate::limits;
use crate::model::{HistoryAnchor, HistoryRange, MessagePage, MessageQuery, RoomEvent, RoomInfo, Selection};
use crate::types::{Position, Seq};

/// Why an export has ended early.
enum Stop {
    Failed(Failure),
    Output(OutputError),
}

impl From<Failure> for Stop {
    fn from(failure: Failure) -> Stop {
        Stop::Failed(failure)
    }
}

impl From<OutputError> for Stop {
    fn from(error: OutputError) -> Stop {
        Stop::Output(error)
    }
}

/// Prints the room and returns the exit code. `timeout` applies to each page.
pub(super) fn run(requester: Requester, name: &str, layout: Layout, timeout: Option<Duration>) -> u8 {
    let (mut reader, mut printer) =
        (PageReader { requester, name, timeout }, Printer { name, layout, out: Output::default() });
    let room = match reader.current_room() {
        Ok(room) => room,
        Err(failure) => return report(failure),
    };
    match export(&mut reader, &room, &mut printer) {
        Ok(()) => EXIT_OK,
        Err(Stop::Output(error)) => error.code(),
        Err(Stop::Failed((code, text))) => {
            // The failure matters more than an error of the output.
            let _ = printer.finish(Export::ended_early);
            report((code, format!("the export is incomplete: {text}")))
        }
    }
}

fn export(reader: &mut PageReader<'_>, room: &RoomInfo, printer: &mut Printer<'_>) -> Result<(), Stop> {
    let (mut next, mut end, mut last) = (Position(1), room.position, Seq(0));
    while next <= end {
        let range = HistoryRange::new(HistoryAnchor::Position(next), 0, limits::CLIENT_HISTORY_PAGE);
        let page = reader.read(room, range)?;
        if let Some(first) = page.numbers().next() {
            printer.gap(last.next(), first.previous())?;
        }
        last = page.numbers().last().unwrap_or(last);
        for (message, editor) in page.to_list(range).messages() {
            printer.message(message, editor)?;
        }
        // A message belongs to the page of its latest version, which may have been posted since the start.
        end = page.fold().iter().map(|message| message.latest.position).fold(end, Position::max);
        let Some(HistoryAnchor::Position(newer)) = page.newer() else { break };
        next = newer;
    }
    printer.gap(last.next(), room.seq)?;
    Ok(printer.finish(Export::take_heading)?)
}

/// Reads pages that a quorum has confirmed. Its client repeats a query at another server if one fails.
struct PageReader<'a> {
    requester: Requester,
    name: &'a str,
    timeout: Option<Duration>,
}

impl PageReader<'_> {
    fn current_room(&mut self) -> Result<RoomInfo, Failure> {
        match find_room(&mut self.requester, self.name)? {
            (Some(room), true) => Ok(room),
            _ => Err((EXIT_NO_QUORUM, "no quorum; `tail --stale --after 0 --no-follow` reads a server's copy".into())),
        }
    }

    fn read(&mut self, room: &RoomInfo, range: HistoryRange) -> Result<MessagePage, Failure> {
        if let Some(timeout) = self.timeout {
            self.requester.reset_timeout(timeout);
        }
        let cluster = self.requester.info().id;
        loop {
            let query = Query::Messages(MessageQuery::new(room.room, Selection::History(range)));
            let response = self.requester.query(query)?;
            // After a restore, the room's id and positions may mean something else.
            if cluster.0 != 0 && ![0, cluster.0].contains(&self.requester.info().id.0) {
                return Err((EXIT_REJECTED, "the cluster was restored or replaced; repeat the command".to_string()));
            }
            match response {
                Event::Messages { page, .. } if page.fresh => return Ok(page),
                // Unlike a page, a lookup moves on to a server that has a quorum.
                _ => self.current_room()?,
            };
        }
    }
}

/// How to print the messages.
pub(super) enum Layout {
    Json,
    /// Without a clock, times are in UTC.
    Text(Option<LocalClock>, Style),
    /// The timeline has the recent messages, for the replies that quote them.
    Markdown(Export, Timeline),
}

impl Layout {
    pub fn new(name: &str, format: Format, is_markdown: bool) -> Layout {
        match format {
            _ if is_markdown => Layout::Markdown(Export::of_current_state(name), Timeline::default()),
            Format::Json => Layout::Json,
            Format::Piped => Layout::Text(None, Style { colour: false }),
            Format::Terminal(style) => Layout::Text(Some(LocalClock::local()), style),
        }
    }
}

struct Printer<'a> {
    name: &'a str,
    layout: Layout,
    out: Output,
}

impl Printer<'_> {
    fn message(&mut self, message: RoomEvent<'static>, editor: Option<&str>) -> Result<(), OutputError> {
        let lines = match &mut self.layout {
            Layout::Json => vec![json::edited_message(self.name, &message, editor)],
            Layout::Text(clock, style) => message_line(&marked(message, editor), clock.as_mut(), *style),
            Layout::Markdown(export, timeline) => {
                let (target, message) = (timeline.describe_target(&message), marked(message, editor));
                timeline.include(&message);
                export.entry(&message, &target)
            }
        };
        self.print(&lines)
    }

    /// Reports an inclusive range of expired messages, unless it is empty.
    fn gap(&mut self, from: Seq, to: Seq) -> Result<(), OutputError> {
        if from > to {
            return Ok(());
        }
        let lines = match &mut self.layout {
            Layout::Json => return self.out.line(&json::gap(self.name, from, to)),
            Layout::Text(..) => Vec::new(),
            Layout::Markdown(export, _) => export.gap(from, to),
        };
        print_error(&format!("messages {from} to {to} are no longer retained"));
        self.print(&lines)
    }

    fn finish(&mut self, closing: fn(&mut Export) -> Vec<String>) -> Result<(), OutputError> {
        let lines = if let Layout::Markdown(export, _) = &mut self.layout { closing(export) } else { Vec::new() };
        self.print(&lines).and_then(|()| self.out.flush())
    }

    fn print(&mut self, lines: &[String]) -> Result<(), OutputError> {
        lines.iter().try_for_each(|line| self.out.line(line))
    }
}

/// Appends `(edited)` to the text of an edited message, or the editor's name if that is not the author.
fn marked(mut message: RoomEvent<'static>, editor: Option<&str>) -> RoomEvent<'static> {
    if let (Some(editor), Some(text)) = (editor, message.what.text()) {
        let text = if editor == message.user { format!("{text} (edited)") } else { text.to_string() };
        timeline::edit(&mut message, editor, &text);
    }
    message
}
