//! The `syncnet tail` command: prints and follows a room, showing each message exactly once across reconnects. It may call
//! `connection`, `listing`, `timeline` and the formatting modules. Start at `print_room` in this file.

mod downloads;
mod inbox;
mod last_messages;
mod late_changes;
mod time_limits;

pub(super) use inbox::{LOGIN_NEEDED, line as inbox_line, line_with_priority as inbox_line_with_priority};

use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use crossbeam_channel::{Receiver, RecvTimeoutError};

use super::connection::{Failure, Requester};
use super::export::Export;
pub use super::tail_options::{StartPosition, TailOptions};
use super::time::now_ms;
use super::timeline::Timeline;
use super::timeline::backlog::Backlog;
use super::{STDOUT_CHECK_INTERVAL, json, listing, render};
use crate::cli::args::syncnet::INBOX;
use crate::cli::commands::{self, ConnectionStatus, Output, OutputError, print_error};
use crate::client::core::calls::{Event, Options, Query, Ticket};
use crate::client::core::subscriptions::{self, ResumePoint};
use crate::client::link::Client;
use crate::limits;
use crate::model::{
    self, ErrorCode, EventKind, HistoryRange, MessagePage, MessageQuery, RoomEvent, RoomInfo, Selection, StopAt,
};
use crate::tls::trust::TlsConnector;
use crate::types::{Position, RoomId, Seq};
use downloads::Downloads;
use last_messages::{LastMessages, Step, Trace};
use late_changes::LateChanges;
use time_limits::{Place, TimeLimits};

released_paths!(cli::commands::tail);

/// Why `tail` stops.
enum TailExit {
    Code(u8),
    Stop(OutputError),
}

impl std::convert::From<OutputError> for TailExit {
    fn from(stop: OutputError) -> TailExit {
        TailExit::Stop(stop)
    }
}

/// Reports a failure.
fn fail((code, text): Failure) -> TailExit {
    print_error(&text);
    TailExit::Code(code)
}

/// Prints the room and returns the exit code. With a `directory`, saves each message's file there before printing it.
#[must_use]
pub(crate) fn print_room(options: Options, trust: TlsConnector, tail: TailOptions, directory: Option<&Path>) -> u8 {
    let downloads = directory.map(|path| Downloads::start(options.clone(), trust.clone(), path, tail.timeout));
    let downloads = match downloads.transpose() {
        Ok(downloads) => downloads,
        Err(failure) => return commands::report(failure),
    };
    let late_changes = LateChanges::new(options.clone(), trust.clone(), tail.timeout);
    let (client, events) = match Client::start(options.clone(), trust.clone()) {
        Ok(started) => started,
        Err(error) => return commands::report(commands::cannot_start(&error)),
    };
    if tail.room == INBOX {
        return inbox::run(&client, &events, tail);
    }
    client.show_attachments();
    let mut reader = TailReader {
        tail,
        client,
        connection: ConnectionStatus::new(&trust),
        servers: (options, trust),
        out: Output::default(),
        printed: 0,
        lookup: Ticket(0),
        is_lookup_fresh: false,
        was_awaited: false,
        room: None,
        resume_point: None,
        search: None,
        time_limits: TimeLimits::default(),
        start: None,
        has_omitted: false,
        backlog: Backlog::new(Position(0)),
        late_changes,
        timeline: Timeline::default(),
        export: None,
        downloads,
    };
    let end = reader.event_loop(&events);
    let closing = match end {
        TailExit::Code(commands::EXIT_OK) => reader.print_export(Export::take_heading),
        TailExit::Code(_) => reader.print_export(Export::ended_early),
        TailExit::Stop(_) => Ok(()),
    };
    let flushed = closing.and_then(|()| reader.out.flush());
    match (end, flushed) {
        (TailExit::Stop(stop), _) => stop.code(),
        (TailExit::Code(commands::EXIT_OK), Err(stop)) => stop.code(),
        (TailExit::Code(commands::EXIT_OK), _) if reader.downloads.is_some_and(|downloads| downloads.has_failed) => {
            commands::EXIT_REJECTED
        }
        (TailExit::Code(code), _) => code,
    }
}

struct TailReader {
    tail: TailOptions,
    client: Client,
    /// What another connection needs.
    servers: (Options, TlsConnector),
    out: Output,
    connection: ConnectionStatus,
    /// Number of messages printed.
    printed: u64,
    /// The query in progress, for the room or for a page.
    lookup: Ticket,
    /// Whether the server was up to date at the last lookup. A list of rooms does not say that.
    is_lookup_fresh: bool,
    /// Whether the room did not exist when `tail` started. If so, all its messages are new and are printed.
    was_awaited: bool,
    room: Option<RoomId>,
    /// Set from a change of the history until the room is found again.
    resume_point: Option<ResumePoint>,
    /// Set while the start of `--last` is being determined. Nothing is printed meanwhile.
    search: Option<LastMessages>,
    time_limits: TimeLimits,
    /// Where to start printing, while the time limits are being placed.
    start: Option<(RoomId, model::StartAt)>,
    /// Whether a misdated event was left out.
    has_omitted: bool,
    backlog: Backlog,
    late_changes: LateChanges,
    timeline: Timeline,
    /// Set once the room is found, if the output is a Markdown timeline.
    export: Option<Export>,
    downloads: Option<Downloads>,
}

impl TailReader {
    fn event_loop(&mut self, events: &Receiver<Event>) -> TailExit {
        if self.tail.count == Some(0) {
            return TailExit::Code(commands::EXIT_OK);
        }
        self.look_up_room();
        let mut retry_at: Option<Instant> = None;
        let mut deadline = self.tail.timeout.map(|timeout| Instant::now() + timeout);
        loop {
            // Flush only when no event is ready, to batch writes.
            let event = match events.try_recv() {
                Ok(event) => Ok(event),
                Err(_) => {
                    if let Err(stop) = self.out.flush() {
                        return TailExit::Stop(stop);
                    }
                    if commands::stdout_is_closed() {
                        return TailExit::Stop(OutputError::Closed);
                    }
                    let next_check = Instant::now() + STDOUT_CHECK_INTERVAL;
                    let deadline = deadline.map(|at| self.connection.extend(at, self.client.allowance()));
                    events.recv_deadline([retry_at, deadline].into_iter().flatten().fold(next_check, Instant::min))
                }
            };
            match event {
                Ok(event) => {
                    let is_item = matches!(event, Event::Item(_) | Event::Messages { .. });
                    match self.handle_event(event) {
                        Ok(None) => {}
                        Ok(Some(delay)) => retry_at = Some(Instant::now() + delay),
                        Err(end) => return end,
                    }
                    // The time that downloads have taken does not count.
                    if is_item {
                        deadline = self.tail.timeout.map(|timeout| Instant::now() + timeout);
                    }
                }
                Err(RecvTimeoutError::Timeout) => {
                    let now = Instant::now();
                    if deadline.is_some_and(|at| self.connection.extend(at, self.client.allowance()) <= now) {
                        if let Err(end) = self.show(Backlog::finish) {
                            return end;
                        }
                        return TailExit::Code(self.on_timeout());
                    }
                    if retry_at.is_some_and(|at| at <= now) {
                        retry_at = None;
                        self.look_up_room();
                    }
                }
                Err(RecvTimeoutError::Disconnected) => return TailExit::Code(commands::EXIT_REJECTED),
            }
        }
    }

    fn on_timeout(&self) -> u8 {
        if self.connection.connected && !self.connection.no_quorum && self.room.is_some() {
            if !self.tail.follow {
                print_error("timed out waiting for the server; the output may be incomplete");
                return commands::EXIT_REJECTED;
            }
            // The connection is healthy; the room was just idle.
            return match self.tail.count {
                Some(_) => commands::EXIT_REJECTED,
                None => commands::EXIT_OK,
            };
        }
        if self.connection.connected && !self.connection.no_quorum && self.tail.wait {
            print_error(&format!("room {} does not exist yet", render::sanitize(&self.tail.room)));
            return commands::EXIT_REJECTED;
        }
        let (code, text) = self.connection.failure();
        print_error(&text);
        code
    }

    fn look_up_room(&mut self) {
        let query = Query::Lookup { name: self.tail.room.clone(), fresh: !self.tail.stale };
        if let Ok(ticket) = self.client.query(query) {
            self.lookup = ticket;
        }
    }

    /// Handles a client event. Returns a delay if the room lookup must be retried.
    fn handle_event(&mut self, event: Event) -> Result<Option<Duration>, TailExit> {
        self.connection.watch(&event).map_err(fail)?;
        match event {
            Event::Room { ticket, room, fresh } if ticket == self.lookup => {
                self.is_lookup_fresh = fresh;
                if room.is_some() || !model::is_direct_name(&self.tail.room) {
                    return self.on_looked_up(room);
                }
                self.lookup = self.client.query(Query::OwnRooms).unwrap_or(ticket);
            }
            Event::Rooms { ticket, rooms, .. } if ticket == self.lookup => {
                return self.on_looked_up(listing::find_direct(rooms, &self.tail.room));
            }
            Event::Messages { ticket, page } if ticket == self.lookup => self.on_page(Some(&page))?,
            Event::AskRefused { ticket, .. } if ticket != self.lookup => {}
            Event::AskRefused { code: ErrorCode::NotYet, .. } if self.awaits_page() => self.on_page(None)?,
            // The subscription was for a room id that was looked up just before the change.
            Event::SubscribeRefused { .. } if self.room.is_none() => {}
            Event::AskRefused { code, text, .. } | Event::SubscribeRefused { code, text, .. } => {
                print_error(&render::sanitize(&text));
                return Err(TailExit::Code(commands::rejection_code(code)));
            }
            Event::HistoryChanged(_) if self.awaits_page() => {
                (self.room, self.search, self.start) = (None, None, None);
                self.look_up_room();
            }
            Event::HistoryChanged(change) => {
                self.late_changes.end = Position(0);
                self.show(Backlog::finish)?;
                if self.tail.json {
                    self.out.line(&json::history_changed(Some(&self.tail.room)))?;
                }
                // The lines so far and the rest would not add up to the room's history.
                if !self.tail.follow && self.room.is_some() {
                    return Err(TailExit::Code(commands::EXIT_REJECTED));
                }
                self.resume_point = change.subscriptions.first().map(|(_, point)| *point).or(self.resume_point);
                (self.room, self.timeline, self.time_limits) = Default::default();
                self.tail.wait |= self.resume_point.is_some();
                self.look_up_room();
            }
            Event::Identity { event, message, .. } => {
                self.backlog.identities.remember(event, message);
                self.timeline.identities.remember(event, message);
            }
            Event::Item(room_event) => self.show(|backlog| backlog.push(room_event))?,
            Event::Gap { seqs: (from, to), .. } if from <= to => {
                self.show(Backlog::finish)?;
                if self.tail.json {
                    self.out.line(&json::gap(&self.tail.room, from, to))?;
                } else {
                    print_error(&format!("messages {from} to {to} are no longer retained"));
                }
                self.print_export(|export| export.gap(from, to))?;
            }
            Event::End { fresh, .. } => {
                self.show(Backlog::finish)?;
                if fresh || self.tail.stale {
                    return Err(TailExit::Code(commands::EXIT_OK));
                }
                print_error("no quorum; newer messages may exist");
                return Err(TailExit::Code(commands::EXIT_NO_QUORUM));
            }
            Event::NoQuorum if self.tail.follow => {
                print_error("no reachable server has a quorum; waiting");
            }
            _ => {}
        }
        Ok(None)
    }

    /// Returns a delay if the lookup must be retried.
    fn on_looked_up(&mut self, room: Option<RoomInfo>) -> Result<Option<Duration>, TailExit> {
        match room {
            // After a change of the history, a lagging server might name a room that no longer has this name.
            Some(info) if self.is_lookup_fresh || self.resume_point.is_none() => self.subscribe(&info)?,
            _ => return self.on_missing_room(self.is_lookup_fresh).map(Some),
        }
        Ok(None)
    }

    fn on_missing_room(&mut self, fresh: bool) -> Result<Duration, TailExit> {
        let room = render::sanitize(&self.tail.room);
        if let Some(text) = commands::describe_empty_cluster_room(&self.tail.room).filter(|_| fresh && !self.tail.wait)
        {
            print_error(text);
            return Err(TailExit::Code(commands::EXIT_OK));
        }
        if fresh && !self.tail.wait {
            print_error(&format!("room {room} does not exist; `syncnet --rooms` lists the rooms"));
            return Err(TailExit::Code(commands::EXIT_REJECTED));
        }
        if !fresh && !self.tail.follow && !self.tail.wait {
            print_error(&format!("no quorum, and room {room} was not found on the reachable server"));
            return Err(TailExit::Code(commands::EXIT_NO_QUORUM));
        }
        self.was_awaited |= fresh && !self.tail.stale;
        Ok(Duration::from_micros(limits::CLIENT_BUSY_RETRY_DELAY.0))
    }

    fn subscribe(&mut self, info: &RoomInfo) -> Result<(), TailExit> {
        self.room = Some(info.room);
        if let Some(point) = self.resume_point.take() {
            self.backlog = Backlog::new(Position(0));
            let _ = self.client.resume(info.room, point);
            return Ok(());
        }
        self.export = self.tail.markdown.then(|| Export::new(&self.tail, info.seq));
        // With `--events`, print the history unmodified, including text that was later edited.
        self.backlog = Backlog::new(if self.tail.events { Position(0) } else { info.position });
        self.late_changes.end = if self.tail.events || self.tail.json { Position(0) } else { info.position };
        // With `--until`, keep replaced messages, because the replacement may fall after the cutoff and never be
        // printed.
        self.backlog.keeps_replaced = self.tail.markdown || self.tail.until.is_some();
        // A page waits for the leader, which `--stale` is meant to avoid.
        if let StartPosition::Last(count) = self.tail.begin
            && !(self.was_awaited || self.tail.stale || self.tail.events || self.backlog.keeps_replaced)
            && let Some((search, range)) = LastMessages::start(count, info)
        {
            self.search = Some(search);
            self.read_page(info.room, range);
            return Ok(());
        }
        let from = match self.tail.begin {
            StartPosition::After(seq) => model::StartAt::AfterSeq(seq),
            StartPosition::Last(_) if self.was_awaited => model::StartAt::AfterSeq(Seq(0)),
            StartPosition::Last(count) => subscriptions::last(count, info),
            StartPosition::Since(time_ms) => model::StartAt::Time(time_ms),
        };
        // Without a quorum, a page would wait as long as the lookup did.
        if self.is_lookup_fresh && !self.tail.stale {
            self.time_limits = TimeLimits::new(&self.tail, info.seq);
        }
        self.place_limits(info.room, from)
    }

    /// Starts printing once the time limits are placed.
    fn place_limits(&mut self, room: RoomId, mut from: model::StartAt) -> Result<(), TailExit> {
        if let Some(range) = self.time_limits.next_page() {
            self.start = Some((room, from));
            self.read_page(room, range);
            return Ok(());
        }
        if let (StartPosition::Last(count), Some(until)) = (self.tail.begin, self.tail.until)
            && let Some(last) = self.last_message_until(room, until).map_err(fail)?
        {
            from = model::StartAt::AfterSeq(Seq(last.0.saturating_sub(count.into())));
            self.export = self.tail.markdown.then(|| Export::new(&self.tail, last));
        }
        self.print_from(room, from);
        Ok(())
    }

    /// Returns the message from which `--last` counts back, or `None` for the end of the room.
    fn last_message_until(&mut self, room: RoomId, until: u64) -> Result<Option<Seq>, Failure> {
        if self.time_limits.has_end() || until >= now_ms() {
            return Ok(self.time_limits.last);
        }
        let (options, trust) = self.servers.clone();
        let next = Requester::start(options, trust, None)?.first_message_since(room, until + 1, self.tail.timeout)?;
        next.into_iter().for_each(|message| self.time_limits.end_before(message));
        Ok(self.time_limits.last)
    }

    fn awaits_page(&self) -> bool {
        self.search.is_some() || self.start.is_some()
    }

    /// There is no page if the server does not know the request.
    fn on_page(&mut self, page: Option<&MessagePage>) -> Result<(), TailExit> {
        let Some((room, from)) = self.start.take() else {
            return self.continue_search(page).map_err(fail);
        };
        if self.time_limits.push(page.unwrap_or(&MessagePage::default())) {
            print_error(time_limits::EXPIRED);
            self.print_export(|export| export.omission("Earlier messages are no longer retained."))?;
        }
        self.place_limits(room, from)
    }

    fn read_page(&mut self, room: RoomId, range: HistoryRange) {
        if let Ok(ticket) = self.client.query(Query::Messages(MessageQuery::new(room, Selection::History(range)))) {
            self.lookup = ticket;
        }
    }

    /// Continues the search for the start of `--last`.
    fn continue_search(&mut self, page: Option<&MessagePage>) -> Result<(), Failure> {
        let Some((room, mut search)) = self.room.zip(self.search.take()) else { return Ok(()) };
        let mut step = page.map_or(Step::Start(model::StartAt::Last(search.count)), |page| search.push_page(page));
        while let Step::Span(span) = step {
            // A new connection for each span leaves no events of the previous one to be told apart.
            let (options, trust) = self.servers.clone();
            let mut traces = Vec::new();
            let from = model::StartAt::Position(span.start);
            let has_expired = Requester::start(options, trust, None)?.scan(room, from, self.tail.timeout, |event| {
                traces.extend(Trace::of(event).filter(|_| span.contains(&event.position)));
                event.position.next() < span.end
            })?;
            step = search.push_span(span.start, traces, has_expired);
        }
        if let Step::Start(from) = step {
            self.print_from(room, from);
        } else if let Step::Page(range) = step {
            self.search = Some(search);
            self.read_page(room, range);
        }
        Ok(())
    }

    fn print_from(&self, room: RoomId, from: model::StartAt) {
        let until = match (self.tail.follow, self.tail.stale) {
            (true, _) => StopAt::Forever,
            (false, true) => StopAt::Here,
            (false, false) => StopAt::Now,
        };
        // This fails only if the client thread has exited, which the event loop detects from the closed channel.
        let _ = self.client.subscribe(room, from, until, self.tail.stale);
    }

    fn show(&mut self, next: impl FnOnce(&mut Backlog) -> Vec<RoomEvent<'static>>) -> Result<(), TailExit> {
        for mut room_event in next(&mut self.backlog) {
            if self.late_changes.update(&mut room_event, self.backlog.keeps_replaced).map_err(fail)? {
                self.print_event(&room_event)?;
            }
        }
        Ok(())
    }

    fn print_event(&mut self, room_event: &RoomEvent<'static>) -> Result<(), TailExit> {
        let message = room_event.what.is_message();
        match self.time_limits.place(self.tail.until, (room_event.position, room_event.time_ms)) {
            Place::Within => {}
            Place::Unknown if !self.tail.follow => return Ok(self.omit_misdated(message)?),
            Place::After | Place::Unknown => return Err(TailExit::Code(commands::EXIT_OK)),
        }
        // Filter by time here too. Servers running the first release cannot seek by time and send the whole history.
        let is_early = matches!(self.tail.begin, StartPosition::Since(since) if room_event.time_ms < since);
        // Human readers also see edits and reactions; scripts expect only messages.
        let is_human_readable = self.tail.markdown || (self.tail.clock.is_some() && !self.tail.json);
        let is_wanted =
            message || self.tail.events || (is_human_readable && matches!(room_event.what, EventKind::Amended(..)));
        if is_early || !is_wanted {
            return Ok(());
        }
        let target = self.timeline.describe_target(room_event);
        if is_human_readable {
            let is_repeat = self.timeline.repeats_resolution(room_event);
            self.timeline.record(room_event);
            if is_repeat && !self.tail.markdown && !self.tail.events {
                return Ok(());
            }
        }
        let path = self.download(room_event)?;
        if self.tail.markdown {
            self.print_export(|export| export.entry(room_event, &target))?;
        } else if self.tail.json {
            self.out.line(&json::event_line(&self.tail.room, room_event, path.as_deref()))?;
        } else {
            let (day, time) = match &mut self.tail.clock {
                Some(clock) => clock.format(room_event.time_ms),
                None => (None, render::time_of_day(room_event.time_ms)),
            };
            if let Some(day) = day {
                self.out.line(&self.tail.style.dim(&day))?;
            }
            let line = if is_human_readable {
                self.tail.style.interactive_line(time, room_event, &target)
            } else {
                self.tail.style.event_line_with_target(time, room_event, &target)
            };
            self.out.line(&line)?;
        }
        if let Some(path) = path.filter(|_| self.tail.markdown || !self.tail.json) {
            self.out.flush()?;
            print_error(&format!("saved {}", render::sanitize(&path.to_string_lossy())));
        }
        self.printed += u64::from(message);
        if self.tail.count == Some(self.printed) {
            return Err(TailExit::Code(commands::EXIT_OK));
        }
        Ok(())
    }

    fn omit_misdated(&mut self, is_message: bool) -> Result<(), OutputError> {
        if !is_message || std::mem::replace(&mut self.has_omitted, true) {
            return Ok(());
        }
        print_error(time_limits::MISDATED);
        self.print_export(|export| export.omission("Messages that are dated in the future are not included."))
    }

    /// Saves the file of a message, if that is wanted and possible, and returns its path.
    fn download(&mut self, room_event: &RoomEvent) -> Result<Option<PathBuf>, TailExit> {
        let (Some(downloads), EventKind::File(message)) = (&mut self.downloads, &room_event.what) else {
            return Ok(None);
        };
        self.out.flush()?;
        downloads.save(&message.attachment).map_err(fail)
    }

    /// Prints lines of the Markdown timeline, if there is one.
    fn print_export(&mut self, lines: impl FnOnce(&mut Export) -> Vec<String>) -> Result<(), OutputError> {
        self.export.as_mut().map(lines).iter().flatten().try_for_each(|line| self.out.line(line))
    }
}
