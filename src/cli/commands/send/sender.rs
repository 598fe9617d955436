//! Sends the items of an input through one session. They are pipelined, and acknowledged in order. The exit code is nonzero
//! if any line was not acknowledged.

use std::collections::{BTreeMap, VecDeque};
use std::time::{Duration, Instant};

use crossbeam_channel::{Receiver, at, never, select};

use super::first_line::{self, FirstLine, RoomCheck};
use super::input::{Content, Input, Item};
use super::options::{POSTED_ELSEWHERE, SendOptions};
use super::resolution;
use super::token_check::TokenCheck;
use crate::cli::args::message::MessageOptions;
use crate::cli::commands::{self, ConnectionStatus, Output, OutputError, json, print_error, render};
use crate::client::core::ClientCore;
use crate::client::core::calls::{DeliveryStatus, Event, Options, Query, Ticket, room_name};
use crate::client::core::notifications::NotificationEvent;
use crate::client::key::idempotency_key;
use crate::client::link::{Client, ClientStopped};
use crate::limits;
use crate::model::{ErrorCode, Notice, Operation, OperationExtras, Outcome};
use crate::tls::trust::TlsConnector;
use crate::types::{RoomId, SessionId};
use crate::util::plain_text::{InvalidText, PlainText, SEQUENCES_REMOVED};

/// Words that users try as subcommands of `syncnet`, which takes them for rooms.
const SUBCOMMAND_GUESSES: [&str; 7] = ["alert", "alerts", "monitor", "monitors", "oncall", "status", "help"];

/// A line whose result has not been reported yet.
#[derive(Clone, Debug)]
enum PendingLine {
    /// Submitted and not yet acknowledged. It has waited since the given time.
    InFlight(Ticket, Item, Instant),
    /// Never submitted, because it is invalid or was dropped.
    Rejected { line: u64, code: &'static str, message: String },
}

/// Progress of resolving the room name.
enum RoomLookup {
    NotRequested,
    /// A lookup runs while the session opens. If it does not yield the room, an operation finds or creates it.
    Early(Ticket),
    Requested(Ticket),
    Resolved(RoomId),
}

/// How the sending has ended.
pub(super) struct SendResult {
    pub exit_code: u8,
    /// Why the last ping of a job was rejected. This has not been printed.
    pub ping_rejection: Option<String>,
}

pub(super) struct LineSender<'a> {
    send: SendOptions,
    message: MessageOptions,
    input: &'a Input,
    client: Client,
    /// `None` once the token is proved, or if there is none.
    token_check: Option<TokenCheck>,
    first_line: FirstLine,
    room: RoomLookup,
    /// Whether the room comes from the early lookup, which does not check the permission to post, and no line is done yet.
    is_permission_unknown: bool,
    has_input: bool,
    /// The line that is waiting for the room to be resolved, and since when.
    waiting_line: Option<(Item, Instant)>,
    pending: VecDeque<PendingLine>,
    /// Lines that were still queued when the history changed, by number. They precede further input.
    returned: BTreeMap<u64, Item>,
    /// Whether the history has changed and pending lines may still be returned.
    awaits_returns: bool,
    /// The line whose timeout the client has been asked to report.
    expired: Option<Ticket>,
    /// The most severe exit code so far.
    exit_code: u8,
    ping_rejection: Option<String>,
    connection: ConnectionStatus,
    /// Whether stderr has reported an outage, and not yet its end.
    is_in_outage: bool,
    message_bytes_max: usize,
    warned_about_sequences: bool,
    /// The mentions of the last warning that they notify no one.
    unmatched: Vec<String>,
    /// `None` after a write to stdout has failed. Messages are still sent in that case.
    out: Option<Output>,
}

impl LineSender<'_> {
    /// Sends the input and returns the exit code.
    pub fn run(
        cluster: (Options, TlsConnector),
        send: SendOptions,
        message: MessageOptions,
        input: &Input,
        interrupts: &Receiver<()>,
    ) -> u8 {
        LineSender::run_checked(cluster, send, message, input, interrupts, false).exit_code
    }

    /// Like [`LineSender::run`]. With `checks_token`, it fails unless the key is a valid token.
    pub fn run_checked(
        (mut options, trust): (Options, TlsConnector),
        send: SendOptions,
        message: MessageOptions,
        input: &Input,
        interrupts: &Receiver<()>,
        checks_token: bool,
    ) -> SendResult {
        // Without the key, a lookup would find a public room instead of a private one with the same name.
        options.shows_key |= checks_token || send.can_look_up_first();
        let configure = |core: &mut ClientCore| {
            core.close_early();
            if checks_token {
                core.require_account_for_first_post();
            }
        };
        let (client, events) = match Client::start_with(options, trust, configure) {
            Ok(started) => started,
            Err(error) => {
                return SendResult {
                    exit_code: commands::report(commands::cannot_start(&error)),
                    ping_rejection: None,
                };
            }
        };
        let mut sender = LineSender {
            send,
            message,
            input,
            client,
            token_check: checks_token.then(TokenCheck::default),
            first_line: FirstLine::None,
            room: RoomLookup::NotRequested,
            is_permission_unknown: false,
            has_input: false,
            waiting_line: None,
            pending: VecDeque::new(),
            returned: BTreeMap::new(),
            awaits_returns: false,
            expired: None,
            exit_code: commands::EXIT_OK,
            ping_rejection: None,
            connection: ConnectionStatus::default(),
            is_in_outage: false,
            message_bytes_max: limits::MESSAGE_BYTES_CEILING,
            warned_about_sequences: false,
            unmatched: Vec::new(),
            out: Some(Output::default()),
        };
        let result = sender.start(&events).and_then(|()| sender.event_loop(&events, interrupts));
        sender.flush();
        let code = result.err().unwrap_or(sender.exit_code);
        // Whether the input ends or the missing room is reported first is a race, so both get this hint.
        let is_mistaken =
            !sender.has_input && !sender.send.create && SUBCOMMAND_GUESSES.contains(&sender.send.room.as_str());
        if is_mistaken && matches!(code, commands::EXIT_OK | commands::EXIT_REJECTED) {
            print_error(&format!(
                "nothing was posted: {} is a room here; see syncnet --help, and syncnetctl for alerts and monitors",
                sender.send.room
            ));
        }
        if let (commands::EXIT_OK, RoomLookup::Resolved(room), Some(key)) = (code, &sender.room, &sender.send.replace)
            && sender.message.may_resolve()
        {
            resolution::report_open_alerts(&sender.client, &events, *room, key);
        }
        // After an outage, timeout or interrupt, do not wait to close the session; it will expire.
        if matches!(code, commands::EXIT_OK | commands::EXIT_REJECTED) {
            sender.client.close_and_wait(&events);
        }
        SendResult { exit_code: code, ping_rejection: sender.ping_rejection }
    }

    /// Opens the session and resolves the room without waiting for input, so that a rejection of either fails at once.
    /// A missing room is not created until there is a line to post.
    fn start(&mut self, events: &Receiver<Event>) -> Result<(), u8> {
        self.client.open().map_err(client_ended)?;
        if !self.send.create {
            self.resolve_room()?;
        } else if self.send.can_look_up_first() {
            self.room = RoomLookup::Early(self.look_up_room().map_err(client_ended)?);
        }
        self.token_check.iter_mut().try_for_each(|check| check.request(&self.client)).map_err(client_ended)?;
        let is_simple = self.send.replace.is_none() && self.message.parent.is_none() && self.message.ping.is_none();
        if is_simple
            && self.send.can_look_up_first()
            && let Some(item) = first_line::take_early(self.input, events)
        {
            self.submit_first_line(item).map_err(client_ended)?;
        }
        Ok(())
    }

    fn submit_first_line(&mut self, item: Item) -> Result<(), ClientStopped> {
        self.has_input = true;
        let text = if let Content::Text(Ok(plain)) = &item.content { Some(plain.clone()) } else { None };
        let Some(notice) = text.and_then(|plain| self.notice(plain).ok()) else {
            self.first_line = FirstLine::Declined(item, Instant::now());
            return Ok(());
        };
        let room = match self.send.id {
            Some(_) => {
                RoomCheck::Requested(self.client.query(Query::Lookup { name: self.send.room.clone(), fresh: false })?)
            }
            None => RoomCheck::Unneeded,
        };
        let extras = OperationExtras { room_name: Some(room_name(&self.send.room)), ..OperationExtras::default() };
        let ticket = self.client.submit(self.post(RoomId::BY_NAME, notice, &item).wrap(extras), None)?;
        self.pending.push_back(PendingLine::InFlight(ticket, item, Instant::now()));
        self.first_line = FirstLine::Submitted { ticket, room };
        Ok(())
    }

    fn on_first_line_done(&mut self, ticket: Ticket, outcome: &Outcome) {
        if let Some(room) = std::mem::take(&mut self.first_line).posted_in(outcome) {
            (self.token_check, self.room) = (None, RoomLookup::Resolved(room));
            self.on_done(ticket, outcome);
        } else if let Some(PendingLine::InFlight(_, item, since)) = self.pending.pop_front() {
            self.first_line = FirstLine::Declined(item, since);
        }
    }

    /// Catches up on what has waited for the first line's outcome.
    fn continue_after_first_line(&mut self, events: &Receiver<Event>, interrupts: &Receiver<()>) -> Result<(), u8> {
        if let Some(check) = self.token_check.take() {
            self.check_token(check, events, interrupts)?;
        }
        match std::mem::take(&mut self.first_line) {
            FirstLine::Declined(item, since) => self.submit_line(item, since),
            _ => Ok(()),
        }
    }

    fn check_token(
        &mut self,
        mut check: TokenCheck,
        events: &Receiver<Event>,
        interrupts: &Receiver<()>,
    ) -> Result<(), u8> {
        let result = self.input.persist(self.send.timeout, |timeout| {
            commands::accounts::retry_token_check(|| {
                check.wait((&self.client, &mut self.connection), (events, interrupts), timeout)
            })
        });
        // An open cluster has opened a guest's session, which holds the name.
        if matches!(result, Err((commands::EXIT_AUTH | commands::EXIT_REJECTED, _))) {
            self.client.close_and_wait(events);
        }
        result.map_err(commands::report)?;
        self.is_in_outage = check.deferred.contains(&Event::NoQuorum);
        check.deferred.into_iter().try_for_each(|event| self.act_on(event))
    }

    /// Runs until every line is acknowledged or a fatal error occurs.
    fn event_loop(&mut self, events: &Receiver<Event>, interrupts: &Receiver<()>) -> Result<(), u8> {
        let (no_items, no_end, input) = (never(), never(), self.input);
        let (mut open, mut has_ended, mut lines_read) = (true, false, u64::from(self.has_input));
        while open || self.waiting() > 0 {
            let awaits_first_line = self.first_line.ticket().is_some();
            if !awaits_first_line {
                self.continue_after_first_line(events, interrupts)?;
            }
            // Stop taking input while the outbox is full. Every pending operation eventually completes and wakes this
            // loop.
            let is_free = self.pending.len() < limits::SESSION_RESULTS_MAX && self.client.room_in_outbox();
            self.awaits_returns &= !self.pending.is_empty();
            let ready = self.waiting_line.is_none() && is_free && !self.awaits_returns && !awaits_first_line;
            if ready && let Some((_, line)) = self.returned.pop_first() {
                self.submit_line(line, Instant::now())?;
                continue;
            }
            let timer = self.check_timeout()?.map_or_else(never, at);
            select! {
                recv(if open && ready { &input.items } else { &no_items }) -> item => match item {
                    Ok(item) => {
                        input.taken(&item);
                        lines_read += 1;
                        if lines_read == 2 && self.message.is_alert() {
                            print_error(
                                "each line is a separate message; --multiline posts them as one, and '' as the text \
                                 leaves stdin unread",
                            );
                        }
                        // The timeout starts now rather than when the line was read, so that time spent blocked on a
                        // slow reader of stdout does not count against the server.
                        self.submit_line(item, Instant::now())?;
                    }
                    Err(_) => {
                        open = false;
                        if lines_read == 0 {
                            self.on_empty_input()?;
                        }
                    }
                },
                recv(events) -> event => self.handle_event(event.map_err(|_| client_ended(ClientStopped))?)?,
                recv(if has_ended { &no_end } else { &input.end }) -> _ => has_ended = true,
                recv(timer) -> _ => {}
                recv(interrupts) -> _ => return Err(self.interrupted()),
            }
            while self.waiting_line.is_none()
                && !self.first_line.is_declined()
                && let Ok(event) = events.try_recv()
            {
                self.handle_event(event)?;
            }
            self.flush();
        }
        Ok(())
    }

    /// Acts if the oldest line has waited too long. Otherwise returns when it will have.
    fn check_timeout(&mut self) -> Result<Option<Instant>, u8> {
        let (since, ticket) = match (self.pending.front(), &self.waiting_line) {
            (Some(PendingLine::InFlight(ticket, _, since)), _) => (*since, Some(*ticket)),
            (_, Some((_, since))) => (*since, None),
            _ => return Ok(None),
        };
        let start = self.input.timeout_start(since);
        let deadline = self.send.timeout.and_then(|timeout| start.unwrap_or(since).checked_add(timeout));
        if deadline.is_none_or(|deadline| deadline > Instant::now()) {
            return Ok(deadline);
        }
        match (start, ticket) {
            (None, _) if self.input.is_overdue() => {}
            (None, _) => {
                let is_slow = self.connection.connected && !self.connection.no_quorum;
                let cause =
                    if is_slow { "timed out waiting for acknowledgment".into() } else { self.connection.failure().1 };
                self.input.become_overdue(&cause);
            }
            // Only the client knows whether the line has left it.
            (Some(_), Some(ticket)) if self.expired.replace(ticket) != Some(ticket) => self.client.expire(ticket),
            (Some(_), Some(_)) => {}
            (Some(_), None) => return Err(self.not_sent()),
        }
        Ok(None)
    }

    fn not_sent(&self) -> u8 {
        let (code, cause) = self.connection.failure();
        commands::report((code, format!("{cause}; {} not sent", self.describe_waiting())))
    }

    /// Handles a completed request. Reports the end of an outage if the input is still open, or if the timeout had passed.
    fn on_progress(&mut self) {
        let was_overdue = self.input.is_overdue();
        if (std::mem::take(&mut self.is_in_outage) && !self.input.has_ended()) || was_overdue {
            self.input.recover();
        }
        if was_overdue {
            self.waiting_line.iter_mut().for_each(|(_, since)| *since = Instant::now());
            for line in &mut self.pending {
                if let PendingLine::InFlight(_, _, since) = line {
                    *since = Instant::now();
                }
            }
        }
    }

    /// Posts a title or a resolution alone, so that it is not lost because the command printed nothing.
    fn on_empty_input(&mut self) -> Result<(), u8> {
        if self.message.has_title() || self.message.is_resolution() {
            return self
                .submit_line(Item { number: 1, content: Content::Text(PlainText::read(Vec::new())) }, Instant::now());
        }
        if self.send.to.is_empty() && self.send.room.contains(char::is_whitespace) {
            print_error("nothing was posted: the first argument is the room, and the text follows it");
        } else if self.message.is_alert() {
            print_error("nothing was posted, because stdin is empty and there is no --title");
        }
        Ok(())
    }

    /// Submits a line that has waited since `since`.
    fn submit_line(&mut self, item: Item, since: Instant) -> Result<(), u8> {
        self.has_input = true;
        let notice = match &item.content {
            Content::Ping(_) => Notice::default(),
            Content::Text(text) => match text.clone().and_then(|plain| self.notice(plain)) {
                Ok(notice) => notice,
                Err(error) => return self.reject_locally(item.number, error.code().name(), error.to_string()),
            },
            Content::Dropped(count) => {
                let lines = render::count(*count, "line was", "lines were");
                return self.reject_locally(
                    item.number,
                    "dropped",
                    format!("{lines} dropped during the outage, from here on"),
                );
            }
            Content::Unreadable(error) => {
                print_error(&format!("cannot read stdin: {error}"));
                self.exit_code = self.exit_code.max(commands::EXIT_REJECTED);
                return Ok(());
            }
        };
        let RoomLookup::Resolved(room) = self.room else {
            self.waiting_line = Some((item, since));
            return if matches!(self.room, RoomLookup::NotRequested) { self.resolve_room() } else { Ok(()) };
        };
        let operation = match (&item.content, self.message.ping.clone()) {
            (Content::Ping(signal), Some(mut ping)) => {
                ping.signal = signal.clone();
                Operation::Ping { room, ping: ping.into() }
            }
            _ => self.post(room, notice, &item),
        };
        let ticket = self.client.submit(operation, None).map_err(client_ended)?;
        self.pending.push_back(PendingLine::InFlight(ticket, item, since));
        Ok(())
    }

    fn post(&self, room: RoomId, notice: Notice<'static>, item: &Item) -> Operation<'static> {
        Operation::posting(room, notice, self.send.id.as_deref().map(|id| idempotency_key(id, item.number)))
    }

    fn notice(&mut self, plain: PlainText) -> Result<Notice<'static>, InvalidText> {
        if plain.had_sequences && !std::mem::replace(&mut self.warned_about_sequences, true) {
            print_error(SEQUENCES_REMOVED);
        }
        let length = plain.text.len();
        let notice = self.message.notice(plain.text, self.send.replace.as_deref(), self.message_bytes_max)?;
        // Until the room is resolved, the cluster's limit may be unknown.
        if notice.text.len() < length && matches!(self.room, RoomLookup::Resolved(_)) {
            print_error("the middle of the text was cut to fit the size limit; --file - attaches all of it");
        }
        Ok(notice)
    }

    fn look_up_room(&self) -> Result<Ticket, ClientStopped> {
        self.client.query(Query::Lookup { name: self.send.room.clone(), fresh: true })
    }

    /// Uses the result of the early lookup if there is a line for it. By the time of a later line, it could be outdated.
    fn on_early_lookup(&mut self, room: Option<RoomId>) -> Result<(), u8> {
        let room = room.filter(|_| self.waiting() > 0 || !self.input.items.is_empty());
        self.is_permission_unknown = room.is_some();
        self.resume_waiting_line(room.map_or(RoomLookup::NotRequested, RoomLookup::Resolved))
    }

    fn resolve_room(&mut self) -> Result<(), u8> {
        let requested =
            if self.send.create { self.client.submit(self.send.room_operation(), None) } else { self.look_up_room() };
        self.room = RoomLookup::Requested(requested.map_err(client_ended)?);
        Ok(())
    }

    fn handle_event(&mut self, event: Event) -> Result<(), u8> {
        self.connection.watch(&event).map_err(commands::report)?;
        self.is_in_outage |= self.connection.servers.is_outage() || event == Event::NoQuorum;
        // A first line that is declined without a session shows nothing about the cluster.
        if matches!(event, Event::Done { session: SessionId(1..), .. } | Event::Room { fresh: true, .. }) {
            self.on_progress();
        }
        self.token_check.take_if(|check| check.is_proved_by(&event));
        self.first_line.on_event(&event);
        self.act_on(event)
    }

    fn act_on(&mut self, event: Event) -> Result<(), u8> {
        let early = if let RoomLookup::Early(ticket) = self.room { Some(ticket) } else { None };
        let requested = match self.room {
            RoomLookup::Requested(ticket) => Some(ticket),
            _ => None,
        };
        let first = self.first_line.ticket();
        match event {
            Event::Done { ticket, outcome, .. } if first == Some(ticket) => {
                self.on_first_line_done(ticket, &outcome);
                Ok(())
            }
            Event::TimedOut { fate, .. } if first.is_some() && fate != DeliveryStatus::Unknown => Err(self.not_sent()),
            Event::Room { ticket, room, fresh } if early == Some(ticket) => {
                self.on_early_lookup(room.filter(|_| fresh).map(|info| info.room))
            }
            Event::AskRefused { ticket, .. } if early == Some(ticket) => self.on_early_lookup(None),
            Event::Done { ticket, outcome, .. } if requested == Some(ticket) => match outcome {
                Outcome::Room { room, created, .. } => {
                    self.send.report_new_room(created);
                    self.resume_waiting_line(RoomLookup::Resolved(room))
                }
                Outcome::Refused(ErrorCode::HistoryChanged) => self.resume_waiting_line(RoomLookup::NotRequested),
                Outcome::Refused(code) => Err(self.room_rejected(code)),
                _ => Err(self.room_rejected(ErrorCode::Malformed)),
            },
            Event::Room { ticket, room, fresh } if requested == Some(ticket) => match room {
                Some(info) if fresh => self.resume_waiting_line(RoomLookup::Resolved(info.room)),
                None if fresh => Err(self.room_rejected(ErrorCode::NoSuchRoom)),
                _ => {
                    // The result is stale, so the name may map to the wrong room. Retry until the deadline.
                    std::thread::sleep(Duration::from_micros(limits::CLIENT_BUSY_RETRY_DELAY.0));
                    self.resolve_room()
                }
            },
            Event::AskRefused { ticket, code, .. } if requested == Some(ticket) => Err(self.room_rejected(code)),
            Event::Done { ticket, outcome, .. } => {
                self.on_done(ticket, &outcome);
                let is_denied = outcome == Outcome::Refused(ErrorCode::NotPermitted);
                if std::mem::take(&mut self.is_permission_unknown) && is_denied {
                    Err(commands::EXIT_REJECTED)
                } else {
                    Ok(())
                }
            }
            Event::Unknown { ticket } if requested == Some(ticket) => {
                // Retrying is safe: if the room was created, the retry finds it.
                self.resume_waiting_line(RoomLookup::NotRequested)
            }
            Event::Unknown { ticket } => {
                if first == Some(ticket) {
                    self.first_line = FirstLine::None;
                }
                self.on_unknown(ticket);
                Ok(())
            }
            Event::TimedOut { fate, .. } => Err(self.timed_out(fate)),
            Event::Connected { message_bytes_max, .. } => {
                self.message_bytes_max = (message_bytes_max as usize).min(limits::MESSAGE_BYTES_CEILING);
                Ok(())
            }
            Event::OpenRefused { code, text } => Err(commands::report(commands::open_failure(code, &text))),
            Event::NoQuorum => {
                print_error("no reachable server has a quorum; waiting");
                Ok(())
            }
            Event::Elsewhere { leader } => {
                print_error(&commands::leader_excluded_warning(&leader));
                Ok(())
            }
            // What looks like a mention in a job's output is not meant as one.
            Event::Notifications(_) if self.message.job.is_some() => Ok(()),
            Event::Notifications(NotificationEvent::Unreached { users, .. }) => {
                print_error(&commands::unreached_warning(&users));
                Ok(())
            }
            // Every line of a log may have the same word.
            Event::Notifications(NotificationEvent::Unmatched { mentions, .. }) => {
                if std::mem::replace(&mut self.unmatched, mentions.clone()) != mentions {
                    print_error(&commands::unmatched_warning(&mentions));
                }
                Ok(())
            }
            // The room id is void. Lines that were never sent go to the room that now has this name.
            Event::HistoryChanged(_) if requested.is_none() => {
                self.awaits_returns = true;
                self.resume_waiting_line(RoomLookup::NotRequested)
            }
            Event::Closed => Err(commands::EXIT_UNKNOWN),
            _ => Ok(()),
        }
    }

    /// Updates the room state and resumes the waiting line.
    fn resume_waiting_line(&mut self, room: RoomLookup) -> Result<(), u8> {
        self.room = room;
        self.waiting_line.take().map_or(Ok(()), |(item, since)| self.submit_line(item, since))
    }

    fn room_rejected(&mut self, code: ErrorCode) -> u8 {
        match self.waiting_line.take() {
            Some((item, _)) => self.reject(item.number, code),
            None if self.send.json || self.message.ping.is_some() => self.reject(1, code),
            None => print_error(&format!("{}: {}", render::sanitize(&self.send.room), self.send.explain(code))),
        }
        commands::EXIT_REJECTED
    }

    /// Handles the outcome of a submitted line. Outcomes arrive in submission order.
    fn on_done(&mut self, ticket: Ticket, outcome: &Outcome) {
        let Some(item) = self.take_pending(ticket) else { return };
        let line = item.number;
        // The end of a job counts as reported even if its start was not.
        if self.message.ping.is_some() {
            self.exit_code = commands::EXIT_OK;
        }
        match outcome {
            Outcome::Refused(ErrorCode::HistoryChanged) => _ = self.returned.insert(line, item),
            Outcome::Posted { room, .. } if matches!(self.room, RoomLookup::Resolved(expected) if expected != *room) => {
                // Idempotency keys are scoped to the sender, not the room. The key was already used in another room, so
                // the line was treated as a duplicate and not posted to this one.
                self.exit_code = self.exit_code.max(commands::EXIT_REJECTED);
                self.report_rejected(line, "posted_elsewhere", POSTED_ELSEWHERE);
            }
            Outcome::Posted { seq, lamport, .. } if self.send.json => {
                let text = json::sent_line(line, &self.send.room, (*seq, *lamport), None);
                self.print(&text);
            }
            Outcome::Done if let Some(ping) = self.message.ping.as_ref().filter(|_| self.send.json) => {
                let text = json::to_json(&serde_json::json!({"room": self.send.room, "monitor": &*ping.monitor.shown}));
                self.print(&text);
            }
            Outcome::Refused(code) => self.reject(line, *code),
            _ => {}
        }
        if let Outcome::Posted { seq, .. } = outcome
            && let Some(parent) = self.message.parent.filter(|parent| parent >= seq)
        {
            self.message.forget_parent();
            print_error(&format!("the room has no message {parent}, so the text was not posted as a reply"));
        }
        self.report_invalid();
    }

    fn on_unknown(&mut self, ticket: Ticket) {
        let Some(Item { number: line, .. }) = self.take_pending(ticket) else { return };
        self.exit_code = commands::EXIT_UNKNOWN;
        let message = "the session has ended; this line may or may not have been posted";
        self.report_rejected(line, "unknown", message);
        self.report_invalid();
    }

    fn take_pending(&mut self, ticket: Ticket) -> Option<Item> {
        let at = self
            .pending
            .iter()
            .position(|line| matches!(line, PendingLine::InFlight(other, ..) if *other == ticket))?;
        if let PendingLine::InFlight(_, item, _) = self.pending.remove(at)? { Some(item) } else { None }
    }

    fn reject_locally(&mut self, line: u64, code: &'static str, message: String) -> Result<(), u8> {
        self.pending.push_back(PendingLine::Rejected { line, code, message });
        self.report_invalid();
        Ok(())
    }

    /// Reports the lines that were never submitted, in input order.
    fn report_invalid(&mut self) {
        while let Some(PendingLine::Rejected { line, code, message }) =
            self.pending.pop_front_if(|line| matches!(line, PendingLine::Rejected { .. }))
        {
            self.exit_code = self.exit_code.max(commands::EXIT_REJECTED);
            self.report_rejected(line, code, &message);
        }
    }

    fn reject(&mut self, line: u64, code: ErrorCode) {
        self.exit_code = self.exit_code.max(commands::EXIT_REJECTED);
        // A ping with a period would have created the room.
        let lacks_period = self.message.ping.as_ref().is_some_and(|ping| ping.period_ms().is_none());
        let message = match code {
            ErrorCode::NoSuchRoom if lacks_period => {
                "no such room; check its name, or add --every to create the room and the monitor".to_string()
            }
            ErrorCode::NoSuchMonitor if lacks_period => {
                "no such monitor in that room; check the name, or add --every or --schedule to create it".to_string()
            }
            _ => self.send.explain(code),
        };
        self.report_rejected(line, code.name(), &message);
    }

    fn report_rejected(&mut self, line: u64, code: &str, message: &str) {
        if self.send.json {
            let text = json::rejected(line, &self.send.room, code, message);
            self.print(&text);
        } else if self.message.ping.is_some() && self.message.job.is_some() {
            self.ping_rejection = Some(message.to_string());
        } else if self.message.ping.is_some() {
            print_error(&format!("{}: {message}", render::sanitize(&self.send.room)));
        } else if self.message.is_multiline {
            let is_long = code == ErrorCode::TextTooLong.name();
            print_error(&format!("{message}{}", if is_long { "; --file - attaches longer input" } else { "" }));
        } else {
            print_error(&format!("line {line}: {message}"));
        }
    }

    fn timed_out(&self, status: DeliveryStatus) -> u8 {
        let (_, reason) = self.connection.failure();
        let lines = self.describe_waiting();
        match status {
            DeliveryStatus::Unreached => print_error(&format!("{reason}; {lines} not sent")),
            DeliveryStatus::NoQuorum => {
                let cause = self.connection.cause.as_deref().unwrap_or("timed out waiting for a quorum");
                print_error(&format!("{cause}; {lines} not acknowledged"))
            }
            DeliveryStatus::Unknown => {
                print_error(&format!("timed out waiting for acknowledgment; {lines} may or may not have been posted"))
            }
        }
        commands::timeout_code(status)
    }

    fn interrupted(&self) -> u8 {
        if self.waiting() + self.input.unsent() == 0 {
            return commands::EXIT_INTERRUPTED;
        }
        commands::report((commands::EXIT_UNKNOWN, format!("interrupted; {} not acknowledged", self.describe_waiting())))
    }

    fn waiting(&self) -> u64 {
        let held = usize::from(self.waiting_line.is_some()) + usize::from(self.first_line.is_declined());
        (self.pending.len() + self.returned.len() + held) as u64
    }

    /// Names what has been read and not acknowledged.
    fn describe_waiting(&self) -> String {
        match self.message.ping {
            Some(_) => "the ping".to_string(),
            None => render::count(self.waiting() + self.input.unsent(), "line", "lines"),
        }
    }

    fn print(&mut self, line: &str) {
        let printed = self.out.as_mut().map_or(Ok(()), |out| out.line(line));
        self.check_write(printed);
    }

    fn flush(&mut self) {
        let printed = self.out.as_mut().map_or(Ok(()), Output::flush);
        self.check_write(printed);
    }

    /// Handles the result of a write to stdout. A closed pipe is not an error. Any other failure, such as a full disk,
    /// means that output was lost and is reflected in the exit code.
    fn check_write(&mut self, printed: Result<(), OutputError>) {
        if let Err(stop) = printed {
            self.out = None;
            self.exit_code = self.exit_code.max(stop.code());
        }
    }
}

fn client_ended(result: ClientStopped) -> u8 {
    print_error(&result.to_string());
    commands::EXIT_REJECTED
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Runs `send` on `input` with no servers and returns its exit code.
    fn run_without_servers(input: Vec<Content>) -> u8 {
        let options = Options {
            servers: Vec::new(),
            in_order: true,
            only: true,
            name: "ann".into(),
            key: [0; 32],
            secret: [0; 16],
            agent: "test".into(),
            is_guess: false,
            shows_key: false,
        };
        let send = SendOptions {
            room: "ops".into(),
            to: Vec::new(),
            text: None,
            id: None,
            replace: None,
            create: true,
            json: false,
            timeout: None,
        };
        LineSender::run((options, TlsConnector::off()), send, MessageOptions::default(), &Input::of(input), &never())
    }

    #[test]
    fn unreadable_input_fails() {
        assert_eq!(run_without_servers(Vec::new()), commands::EXIT_OK);
        assert_eq!(run_without_servers(vec![Content::Unreadable("a directory".into())]), commands::EXIT_REJECTED);
    }

    #[test]
    fn oversized_or_dropped_lines_fail_without_a_server() {
        let line = Content::Text(PlainText::read(vec![b'x'; limits::MESSAGE_BYTES_CEILING + 1]));
        assert_eq!(run_without_servers(vec![line]), commands::EXIT_REJECTED);
        assert_eq!(run_without_servers(vec![Content::Dropped(3)]), commands::EXIT_REJECTED);
    }
}
