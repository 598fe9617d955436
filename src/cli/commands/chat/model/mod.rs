//! The chat's state machine, without I/O. It takes typed lines and client events, and returns lines to print and client
//! calls to make. This file handles the input; the `events` module handles the client events.

mod alert_action;
mod alert_settings;
mod alerts;
mod announcements;
mod attention;
mod connection;
mod deferred;
mod destinations;
mod events;
mod files;
mod history;
mod joined;
mod notifications;
mod quitting;
mod rejoining;
mod requests;
mod restore;
mod search;
mod shown_replies;
mod threads;
mod unread;
mod unread_summary;

use std::collections::{BTreeMap, VecDeque};

use super::input::{self, ChatInput};
use crate::chat::authorization::is_cluster_room;
use crate::cli::commands::render::{self, Style};
use crate::cli::commands::time::{LocalClock, now_ms};
use crate::cli::commands::timeline::Message;
use crate::cli::commands::timeline::backlog::Backlog;
use crate::client::core::calls::{Call, Query, Ticket, room_name, user_name};
use crate::limits;
use crate::model::{
    Amendment, ErrorCode, Operation, Outcome, OwnMessages, RoomChange, RoomRole, StartAt, StopAt, is_direct_name,
};
use crate::types::{RoomId, Seq, SessionId, Span};
use crate::util::plain_text::{PlainText, SEQUENCES_REMOVED};
use alert_action::ClosingAlerts;
use attention::Attention;
use connection::ChatConnection;
use deferred::DeferredLines;
use files::ChatFiles;
pub(super) use files::TransferRequest;
use joined::{ChatRooms, JoinedRoom, Skipped};
use notifications::InboxFollower;
use rejoining::Rejoining;
use requests::{PendingRequest, PendingRequests};

const OUTBOX_FULL: &str = "too many pending messages; try again later";

/// An effect for the caller to perform.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Effect {
    /// Print this line.
    Print(String),
    /// Print a message's line, which may be rewritten later.
    Message((RoomId, Seq), String),
    /// Replace the line of message `of` with `line`. If that is not possible, perform `or` instead.
    Rewrite { of: (RoomId, Seq), line: String, or: Box<Effect> },
    /// Make a call to the client. If a `Submit` fails because the outbox is full, call [`ChatModel::outbox_full`].
    Call(Call),
    /// Close the session, if any, and exit with this code.
    Quit(u8),
}

/// The state of the interactive chat.
#[derive(Clone, Debug)]
pub struct ChatModel {
    /// Whether the output is a transcript rather than a terminal. A transcript must include the user's own messages,
    /// whereas a terminal already shows them as typed input.
    pub is_recorded: bool,
    /// Whether the caller shows a prompt. Only then does the chat call for attention, and confirm before it quits.
    pub(super) has_prompt: bool,
    style: Style,
    clock: LocalClock,
    name: String,
    session: Option<SessionId>,
    /// The latest messages that were sent from this chat. A script with a token can post under the same name.
    own_messages: VecDeque<(RoomId, Seq)>,
    rooms: ChatRooms,
    /// Whether the user's most recent line was not sent. If so, `/edit` asks for confirmation, because the user may
    /// mean that line rather than the last posted message.
    has_unsent_line: bool,
    /// The last line, if it looked like a mistyped command. Entering it again posts it.
    unconfirmed_line: Option<String>,
    /// The message that `/undo #N` has shown. Repeating the command deletes it.
    unconfirmed_deletion: Option<(RoomId, Seq)>,
    /// The destination of a room switch in progress, until the user has been told that it is delayed.
    unannounced_switch: Option<String>,
    /// What the prompt names during a room switch.
    switch_target: Option<String>,
    /// The conversation for which the chat has said how to answer, since the user last typed a line.
    explained_answer: Option<RoomId>,
    /// Whether the last input was a request to quit, which has listed what is not sent yet.
    is_quit_announced: bool,
    attention: Attention,
    rejoining: Rejoining,
    /// The rooms of the last chat that have been joined again, until they are reported.
    rejoined: Vec<RoomId>,
    /// For each room that had unread messages at startup, the last message that had been read. `None` until a server
    /// has reported the read markers.
    read_markers: Option<BTreeMap<RoomId, Seq>>,
    /// Belongs to the rooms of the next event.
    own_after_marker: OwnMessages,
    /// The rooms that were displayed when the history changed. Their restored read markers are out of date.
    resumed_rooms: Vec<String>,
    /// The room and first message of each alert in the last numbered list.
    listed_alerts: Vec<(RoomId, Seq)>,
    closing: Option<ClosingAlerts>,
    inbox: InboxFollower,
    files: ChatFiles,
    requests: PendingRequests,
    deferred: DeferredLines,
    connection: ChatConnection,
    /// Why the last subscription was rejected since the user has typed. A loss of access rejects that of every room.
    last_rejection: Option<ErrorCode>,
    effects: VecDeque<Effect>,
    /// New lines for messages that may still be on the screen. Unlike [`Effect::Rewrite`], they have no fallback.
    pub(super) redrawn: Vec<((RoomId, Seq), String)>,
}

impl ChatModel {
    /// Creates a chat that opens a session and joins `room`.
    #[must_use]
    pub fn new(name: String, room: String, style: Style, clock: LocalClock) -> ChatModel {
        let mut model = ChatModel {
            is_recorded: false,
            has_prompt: false,
            style,
            clock,
            name,
            session: None,
            own_messages: VecDeque::new(),
            rooms: ChatRooms::default(),
            has_unsent_line: false,
            unconfirmed_line: None,
            unconfirmed_deletion: None,
            unannounced_switch: None,
            switch_target: Some(room.clone()),
            explained_answer: None,
            is_quit_announced: false,
            attention: Attention::default(),
            rejoining: Rejoining::default(),
            rejoined: Vec::new(),
            read_markers: None,
            own_after_marker: OwnMessages::new(),
            resumed_rooms: Vec::new(),
            listed_alerts: Vec::new(),
            closing: None,
            inbox: InboxFollower::default(),
            files: ChatFiles::default(),
            requests: PendingRequests::default(),
            deferred: DeferredLines::default(),
            connection: ChatConnection::new(),
            last_rejection: None,
            effects: VecDeque::new(),
            redrawn: Vec::new(),
        };
        model.effects.push_back(Effect::Call(Call::Open));
        model.join(room);
        model
    }

    /// Starts again for a new client with another key, in the same rooms. The key may be that of another account.
    pub(crate) fn restart(&mut self, first_room: &str) {
        let mut rooms: Vec<_> = self.rooms.joined.iter().filter(|(_, room)| !room.is_direct).collect();
        rooms.sort_by_key(|(id, _)| Some(**id) == self.rooms.current);
        let mut names = rooms.into_iter().map(|(_, room)| room.name.clone());
        let first = names.next().unwrap_or_else(|| first_room.to_string());
        let mut model = ChatModel::new(self.name.clone(), first, self.style, self.clock.clone());
        names.for_each(|name| model.join(name));
        model.note("continuing with the new login");
        if self.pending() > 0 {
            model
                .note(&format!("✗ pending lines may not have been sent ({}); press Up to recall them", self.pending()));
        }
        *self = ChatModel { is_recorded: self.is_recorded, has_prompt: self.has_prompt, ..model };
    }

    /// Records the outcome of an operation or an upload of this chat.
    pub(crate) fn record_own(&mut self, outcome: &Outcome) {
        if let Outcome::Posted { room, seq, .. } = *outcome {
            self.own_messages.truncate(limits::CLIENT_OWN_MESSAGES_MAX - 1);
            self.own_messages.push_front((room, seq));
            // An answer with `/msg` shows that the user has read the conversation.
            if let Some(direct) = self.rooms.joined.get(&room).filter(|it| it.is_direct && self.has_prompt)
                && self.rooms.current != Some(room)
            {
                self.send_read_marker(room, direct.displayed);
            }
            if let Some(joined) = self
                .rooms
                .joined
                .get_mut(&room)
                .filter(|joined| matches!(joined.skipped, Skipped::Checking | Skipped::After(_)))
            {
                joined.has_posted = true;
                self.mark_read(room);
            }
        }
    }

    /// Returns the next effect to perform.
    pub fn poll(&mut self) -> Option<Effect> {
        self.effects.pop_front()
    }

    /// Counts unacknowledged messages, including those that are waiting for a room switch or for their conversation.
    #[must_use]
    pub fn pending(&self) -> usize {
        self.requests.messages() + self.deferred.messages().count()
    }

    /// Counts unacknowledged commands that change something, such as `/take`.
    pub(crate) fn pending_changes(&self) -> usize {
        self.requests.changes()
    }

    /// Handles a line of input.
    pub fn handle_line(&mut self, line: &str) {
        (self.last_rejection, self.explained_answer) = (None, None);
        let plain = match PlainText::read(line.into()) {
            Ok(plain) => plain,
            Err(error) => return self.report_unsent(line, error),
        };
        if plain.had_sequences {
            self.note(SEQUENCES_REMOVED);
        }
        if self.inbox.awaits_upgrade {
            self.follow_inbox();
        }
        let is_confirmed = self.unconfirmed_line.take().as_ref() == Some(&plain.text);
        if let Some(command) = input::mistyped_command(&plain.text).filter(|_| !is_confirmed) {
            self.report_unsent(&plain.text, format!("did you mean /{command}? To post it, enter it again"));
            self.unconfirmed_line = Some(plain.text);
            return;
        }
        if let Some(warning) = input::unit_warning(&plain.text) {
            self.note(&warning);
        }
        let input = input::parse(&plain.text);
        self.is_quit_announced &= input == ChatInput::Quit;
        self.switch_target = input.target().or(self.switch_target.take());
        self.unannounced_switch = input.destination().or(self.unannounced_switch.take());
        if input.needs_room() && self.is_switching() {
            self.defer(&plain.text);
        } else {
            self.execute(input, false);
        }
        if self.must_queue() {
            self.announce_switch();
        }
    }

    /// Tells the user where the next lines go while a room switch is delayed.
    fn announce_switch(&mut self) {
        if let Some(destination) = self.unannounced_switch.take().filter(|_| self.is_switching()) {
            self.note(&format!("… opening {}; your next lines are queued for it", render::sanitize(&destination)));
        }
    }

    /// Executes parsed input. `was_deferred` is true if it was deferred during a room switch.
    fn execute(&mut self, input: ChatInput, was_deferred: bool) {
        match input {
            ChatInput::Nothing => {}
            ChatInput::Text(text) => self.post(text, None, was_deferred),
            ChatInput::Me(text) => self.post(format!("* {} {text}", self.name), None, was_deferred),
            ChatInput::Messages(command) => self.execute_message_command(command, was_deferred),
            ChatInput::Users => self.query(PendingRequest::Users, Query::Users { after: String::new() }),
            ChatInput::Create(room) => {
                let or_find = false;
                let operation = Operation::Create { room: room_name(&room), or_find };
                self.submit(PendingRequest::Create(room), operation);
            }
            ChatInput::Join(room) => self.switch_room(room),
            ChatInput::Leave(room) => match self.rooms.named(room.as_deref()) {
                Some(room) => self.leave(room),
                None => self.report_no_room(room.as_deref()),
            },
            ChatInput::Rooms => self.query(PendingRequest::Rooms { first: true }, Query::Rooms),
            ChatInput::Who(room) => self.who(room),
            ChatInput::WhereAmI => self.where_am_i(),
            ChatInput::History(count) => self.history(count),
            ChatInput::Private(room) => self.create_private_room(room),
            ChatInput::Tell(recipients, text) => self.direct_message(recipients, text, was_deferred),
            ChatInput::Place(user, role) => self.set_role(&user, role),
            ChatInput::Title(name) => self.change_room(RoomChange::Name(room_name(&name))),
            ChatInput::Archive(true) if self.has_prompt => self.archive(),
            ChatInput::Archive(is_archived) => self.change_room(RoomChange::Archived(is_archived)),
            ChatInput::Delete(name) => self.delete_room(&name),
            ChatInput::Amend(amendment @ (Amendment::Taken | Amendment::Released | Amendment::Settled), words) => {
                self.act_on_alert(amendment, &words, None);
            }
            ChatInput::Notifications(command) => self.execute_notification_command(command),
            ChatInput::Amend(amendment, words) => self.amend(amendment, &words),
            ChatInput::File(command) => self.execute_file_command(command),
            ChatInput::Since(ago) => self.since(ago),
            ChatInput::SinceTime(text) => self.since_time(&text),
            ChatInput::Reply(text) => self.reply(&text, was_deferred),
            ChatInput::Search(text) => self.search(&text),
            ChatInput::Topic(Some(text)) => match self.rooms.current {
                Some(room) => self.submit(PendingRequest::Topic, Operation::Topic { room, text: text.into() }),
                None => self.report_no_room(None),
            },
            ChatInput::Topic(None) => match self.rooms.current_name() {
                Some(name) => {
                    self.query(PendingRequest::ShowTopic, Query::Lookup { name, fresh: self.connection.has_quorum() })
                }
                None => self.report_no_room(None),
            },
            ChatInput::Name(name) if self.session.is_none() => {
                self.name.clone_from(&name);
                self.effects.push_back(Effect::Call(Call::OpenAs(name)));
            }
            ChatInput::Name(name) => {
                self.submit(PendingRequest::Name(name.clone()), Operation::Rename { name: user_name(&name) })
            }
            ChatInput::Ping => self.query(PendingRequest::Ping, Query::Ping),
            ChatInput::Status => self.query(PendingRequest::Status, Query::Status),
            ChatInput::Help if self.has_prompt => self.print_lines(&super::help::overview()),
            ChatInput::Help => self.print_lines(super::help::complete()),
            ChatInput::HelpOn(line) => self.print_lines(line),
            ChatInput::Quit => self.request_quit(),
            ChatInput::Wrong(text) => {
                self.has_unsent_line = true;
                self.note(&text);
            }
        }
    }

    /// Handles an operation that was rejected because the outbox is full.
    pub fn outbox_full(&mut self, ticket: Ticket) {
        let request = self.requests.remove(ticket);
        if request == Some(PendingRequest::CloseAlert) {
            self.on_alert_closed(Err(OUTBOX_FULL));
        } else if let Some(PendingRequest::Post { text, .. } | PendingRequest::DirectMessage { text, .. }) = request {
            self.report_unsent(&text, OUTBOX_FULL);
        } else if !matches!(request, Some(PendingRequest::ReadReplies | PendingRequest::JoinSaved(_))) {
            self.note(&format!("✗ {OUTBOX_FULL}"));
            if !self.is_switching() {
                self.drop_deferred();
            }
        }
    }

    /// Tells the user that messages are still waiting to be acknowledged. Each message triggers this only once.
    pub fn report_slow(&mut self) {
        self.announce_switch();
        if self.requests.announce_messages() {
            self.report_pending();
        }
    }

    fn report_pending(&mut self) {
        let pending = self.pending();
        self.note(&format!("… pending ({pending})"));
    }

    /// Returns true if a new message cannot be stored right now.
    fn must_queue(&self) -> bool {
        self.connection.server().is_none() || !self.connection.has_quorum() || self.session.is_none()
    }

    /// Returns true while a room switch is in progress.
    fn is_switching(&self) -> bool {
        self.requests.switches_from(self.rooms.current)
    }

    /// Defers a line until the room switch completes, so that it does not go to the previous room.
    fn defer(&mut self, line: &str) {
        if !self.deferred.push(line) {
            return self.report_unsent(line, OUTBOX_FULL);
        }
        self.report_pending();
    }

    /// Returns true if input is waiting for a room switch, or for a query that precedes its operation.
    #[must_use]
    pub fn has_deferred(&self) -> bool {
        !self.deferred.is_empty() || self.requests.precedes_operation()
    }

    /// Executes deferred lines in order, stopping if one of them starts another room switch.
    fn run_deferred(&mut self) {
        while !self.is_switching()
            && let Some(input) = self.deferred.pop()
        {
            self.execute(input, true);
        }
        if !self.is_switching() {
            (self.unannounced_switch, self.switch_target) = (None, None);
        }
    }

    /// Discards the lines that were waiting for a room switch that failed, up to the next line that switches rooms.
    /// Direct messages among them are still sent, because they do not depend on the current room.
    fn drop_deferred(&mut self) {
        for line in self.deferred.take_until_switch() {
            if let input @ ChatInput::Tell(..) = input::parse(&line) {
                self.execute(input, true);
                continue;
            }
            self.has_unsent_line = true;
            self.note(&format!("✗ not sent: {}", render::excerpt(&line)));
        }
        self.run_deferred();
    }

    fn post(&mut self, text: String, parent: Option<Seq>, was_deferred: bool) {
        let Some(room) = self.rooms.current else {
            return self.report_no_room(None);
        };
        (self.rooms.last_sent, self.has_unsent_line) = (Some(room), false);
        let request = PendingRequest::Post { text: text.clone(), announced: was_deferred, to: Vec::new() };
        self.submit_message(request, Operation::post_or_reply(room, text.into(), parent));
    }

    /// Submits the first operation of a message, and reports it as pending if it cannot be stored right now.
    fn submit_message(&mut self, request: PendingRequest, operation: Operation<'static>) {
        self.submit(request, operation);
        if self.must_queue() {
            self.report_slow();
        }
    }

    /// Joins a room, or switches to a conversation by its full name, which no room can have.
    fn switch_room(&mut self, name: String) {
        let id = self.rooms.named(Some(&name)).filter(|_| is_direct_name(&name));
        match id.and_then(|id| Some((id, self.rooms.joined.get(&id)?))) {
            Some((id, room)) => self.on_joined(id, room.name.clone(), "", room.seen),
            None => self.join(name),
        }
    }

    fn join(&mut self, room: String) {
        self.enter(PendingRequest::Join(room.clone()), &room);
    }

    /// Joins a room. The cluster's own rooms have no members, so those are only looked up.
    fn enter(&mut self, request: PendingRequest, name: &str) {
        if is_cluster_room(name) {
            self.query(request, Query::Lookup { name: name.to_string(), fresh: self.connection.has_quorum() });
        } else {
            self.submit(request, Operation::Join { room: room_name(name) });
        }
    }

    fn leave(&mut self, room: RoomId) {
        if self.rooms.joined.get(&room).is_some_and(|joined| is_cluster_room(&joined.name)) {
            self.on_outcome(PendingRequest::Leave(room), Outcome::Done);
        } else {
            self.submit(PendingRequest::Leave(room), Operation::Leave { room });
        }
    }

    /// Shows part of a room's history again.
    fn replay(&mut self, room: RoomId, from: StartAt) {
        if let Some(joined) = self.rooms.joined.get_mut(&room) {
            joined.history = joined.seen;
            joined.backlog = Backlog::new(joined.seen);
        }
        self.follow(room, from);
    }

    fn follow(&mut self, room: RoomId, from: StartAt) {
        let until = StopAt::Forever;
        self.effects.push_back(Effect::Call(Call::Subscribe { room, from, until, stale: false }));
    }

    /// Creates a private room with no other members.
    fn create_private_room(&mut self, room: String) {
        let operation = Operation::Gather { name: Some(room_name(&room)), people: Vec::new() };
        self.submit(PendingRequest::CreatePrivate(room), operation);
    }

    /// Sends a direct message, or switches to the conversation if `text` is empty.
    fn direct_message(&mut self, to: Vec<String>, text: String, was_deferred: bool) {
        let gather = Operation::Gather { name: None, people: to.iter().map(|name| user_name(name)).collect() };
        if text.is_empty() {
            return self.submit(PendingRequest::OpenDirect(to), gather);
        }
        self.submit_message(PendingRequest::DirectMessage { text, announced: was_deferred, to }, gather);
    }

    fn set_role(&mut self, user: &str, role: Option<RoomRole>) {
        let Some(room) = self.rooms.current else { return self.report_no_room(None) };
        self.submit(
            PendingRequest::Role(user.to_string()),
            Operation::Place { room, person: user_name(user), standing: role },
        );
    }

    fn change_room(&mut self, change: RoomChange) {
        let Some(room) = self.rooms.current else { return self.report_no_room(None) };
        let is_unarchive = change == RoomChange::Archived(false);
        let request = if is_unarchive { PendingRequest::Unarchive(room) } else { PendingRequest::Change };
        self.submit(request, Operation::Change { room, change });
    }

    fn archive(&mut self) {
        let Some((room, name)) = self.rooms.current.zip(self.rooms.current_name()) else {
            return self.report_no_room(None);
        };
        let confirmation = format!("you archived {}, which is read-only until you /reopen it", render::sanitize(&name));
        self.submit(
            PendingRequest::Confirm(confirmation),
            Operation::Change { room, change: RoomChange::Archived(true) },
        );
    }

    /// Deletes the current room. This is irreversible, so the user must confirm it by naming the room.
    fn delete_room(&mut self, name: &str) {
        match self.rooms.current.zip(self.rooms.current_name()) {
            Some((room, current)) if self.rooms.named(Some(name)) == Some(room) => {
                self.submit(
                    PendingRequest::Delete(room, current),
                    Operation::Change { room, change: RoomChange::Deleted },
                );
            }
            Some((_, current)) if !name.is_empty() => self.note(&format!(
                "you are in {}, and /delete deletes only the current room; /join another room to delete it, or use /undo \
                 to delete a message",
                render::sanitize(&current)
            )),
            Some((_, current)) => {
                let current = render::sanitize(&current);
                self.note(&format!(
                    "/undo deletes a message; type /delete {current} to delete this room and all its messages"
                ));
            }
            None => self.report_no_room(None),
        }
    }

    /// Applies `amendment` to the last message that contains `words`, or to the most likely target if `words` is empty.
    fn amend(&mut self, mut amendment: Amendment<'static>, words: &str) {
        let is_own = match amendment {
            _ if !words.is_empty() => None,
            Amendment::Text(_) | Amendment::Deleted => Some(true),
            Amendment::Reminder { .. } => None,
            _ => Some(false),
        };
        if is_own == Some(true) {
            if self.requests.messages() > 0 {
                return self.note("your last message is still pending; try again once it is sent");
            }
            if self.files.is_uploading {
                return self.note("your last message is still being uploaded; wait, or type /cancel");
            }
            if self.is_elsewhere(self.rooms.last_sent) {
                return;
            }
            if matches!(amendment, Amendment::Text(_)) && std::mem::take(&mut self.has_unsent_line) {
                return self
                    .note("✗ your last line was not sent; repeat the command to edit your last message in this room");
            }
        }
        let Some((message, others)) = self.find_target(words, is_own) else { return };
        match &mut amendment {
            // Deletion is irreversible, so the target must be unambiguous.
            Amendment::Deleted if others > 0 && !words.is_empty() => {
                return self.note(&format!("{} messages match; add words to select the one to delete", others + 1));
            }
            Amendment::Reaction(reaction, is_on) => *is_on = !message.has_reaction(reaction, &self.name),
            Amendment::Reminder { text, .. } => *text = render::excerpt(&message.text()).into(),
            Amendment::Text(_)
            | Amendment::Deleted
            | Amendment::Taken
            | Amendment::Settled
            | Amendment::Released
            | Amendment::Reopened
            | Amendment::Pinned(_) => {}
        }
        let is_reminder = matches!(amendment, Amendment::Reminder { .. });
        let seq = message.reminded.filter(|_| is_reminder).unwrap_or(message.item.seq);
        self.submit(PendingRequest::Change, Operation::Amend { room: message.item.room, seq, amendment });
    }

    /// Returns true and warns the user if `last`, the room of the last message, is not the current room. This prevents
    /// text meant for a direct conversation from being posted to the current room.
    fn is_elsewhere(&mut self, last: Option<RoomId>) -> bool {
        let Some(name) = self.rooms.name_if_elsewhere(last) else { return false };
        self.note(&format!(
            "✗ the last message is in {name}; switch to the intended room with /msg NAME or /join ROOM"
        ));
        true
    }

    /// Returns the most recent message that contains `words`, and the number of other matches. Tells the user if
    /// nothing matches. `is_own` restricts the search to the messages of this chat (`true`) or to those of other users
    /// (`false`).
    fn find_target(&mut self, words: &str, is_own: Option<bool>) -> Option<(Message, usize)> {
        let Some(room) = self.rooms.current_room() else {
            self.report_no_room(None);
            return None;
        };
        let has_author = |Message { item, .. }: &&Message| match is_own {
            Some(true) => Some(item.session) == self.session || self.own_messages.contains(&(item.room, item.seq)),
            Some(false) => item.user != self.name,
            None => true,
        };
        let all: Vec<_> = room.matching(words).filter(has_author).collect();
        if let Some((last, others)) = all.split_first() {
            return Some(((*last).clone(), others.len()));
        }
        self.note(match is_own {
            Some(true) => "you have no recent message from this chat in this room; /undo WORDS deletes another one",
            Some(false) => "no recent message from another user in this room",
            None => "no matching message has been shown; load it with /history 200, or /history #N for a search hit",
        });
        None
    }

    /// Shows the messages posted within the duration `ago` or, if it is `None`, the messages that were unread at
    /// startup.
    fn since(&mut self, ago: Option<Span>) {
        let Some(room) = self.rooms.current else { return self.report_no_room(None) };
        match ago {
            Some(ago) => {
                self.replay_since(room, StartAt::Ago(ago.as_ms()), now_ms().saturating_sub(ago.as_ms()));
            }
            None => self.show_unread(room),
        }
    }

    fn since_time(&mut self, text: &str) {
        match (self.rooms.current, self.clock.parse_option(text, jiff::Timestamp::now(), None)) {
            (None, _) => self.report_no_room(None),
            (Some(room), Ok(time_ms)) => self.replay_since(room, StartAt::Time(time_ms), time_ms),
            (_, Err(text)) => self.note(&render::sanitize(&text)),
        }
    }

    fn who(&mut self, name: Option<String>) {
        match (self.rooms.named(name.as_deref()), name) {
            (Some(room), _) => {
                let name = self.rooms.joined.get(&room).map(|room| room.name.clone());
                self.query(PendingRequest::Who(name.unwrap_or_default()), Query::Who { room });
            }
            (None, Some(name)) => {
                self.query(PendingRequest::FindForWho(name.clone()), Query::Lookup { name, fresh: true })
            }
            (None, None) => self.report_no_room(None),
        }
    }

    fn where_am_i(&mut self) {
        let room = self.rooms.current_name().unwrap_or_else(|| "no room".to_string());
        let text = format!("you are {} in {room}, {}", self.name, self.connection.describe());
        self.note(&render::sanitize(&text));
        if self.rooms.joined.len() > 1 {
            let names: Vec<&str> = self.rooms.joined.values().map(|room| room.name.as_str()).collect();
            let text = render::sanitize(&format!("your rooms: {}", names.join(", ")));
            self.note(&text);
        }
    }

    fn report_no_room(&mut self, name: Option<&str>) {
        let text = match name {
            Some(name) => format!("you are not in {}; /join it first", render::sanitize(name)),
            None => "you are not in a room; use /join ROOM, or /rooms to list them".to_string(),
        };
        self.note(&text);
    }

    fn submit(&mut self, pending_request: PendingRequest, operation: Operation<'static>) {
        if pending_request.is_change() && self.must_queue() {
            self.note("… the command is queued, and has not taken effect yet");
        }
        let ticket = self.requests.track(pending_request);
        if let Operation::Post { room, .. } = operation {
            self.requests.mark_plain_post(ticket, room);
        }
        let deadline = None;
        self.effects.push_back(Effect::Call(Call::Submit { ticket, act: operation, deadline }));
    }

    fn query(&mut self, pending_request: PendingRequest, query: Query) {
        let is_background = pending_request.is_background();
        let ticket = self.requests.track(pending_request);
        self.effects.push_back(Effect::Call(Call::Ask { ticket, question: query }));
        if self.connection.server().is_none() && !is_background {
            self.note("not connected; the request will be sent after reconnecting");
        }
    }

    /// Tells the user that `text` was not sent. Only an excerpt is shown so that the reason stays visible. The full
    /// text remains in the input history.
    fn report_unsent(&mut self, text: &str, reason: impl std::fmt::Display) {
        self.has_unsent_line = true;
        let hint = if self.is_recorded { "" } else { " (press Up to recall it)" };
        self.note(&format!("✗ not sent: {}: {reason}{hint}", render::excerpt(text)));
    }

    pub(super) fn note(&mut self, text: &str) {
        let line = self.style.dim(&format!("-- {text}"));
        self.print(line);
    }

    fn print_lines(&mut self, text: &str) {
        for line in text.lines() {
            self.print(line.to_string());
        }
    }

    fn print(&mut self, line: String) {
        self.effects.push_back(Effect::Print(line));
    }
}

#[cfg(test)]
mod tests;
