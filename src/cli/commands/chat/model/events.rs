//! Handles the client's events: updates the chat's state and prints what the user should see.

use std::collections::btree_map::Entry;

use super::super::input::{LOG_IN, NotificationCommand};
use super::attention::marked;
use super::connection::ConnectedServer;
use super::joined::SHOWN_AT_JOIN;
use super::{ChatModel, Effect, JoinedRoom, PendingRequest, Skipped};
use crate::cli::commands::timeline::Message;
use crate::cli::commands::{self, listing, render};
use crate::client::core::calls::{Call, Event, Query, Ticket};
use crate::model::{
    ErrorCode, EventKind, Operation, Outcome, Privacy, RoomEvent, RoomInfo, StartAt, StatusRow, UserInfo,
};
use crate::types::{Position, RoomId, Seq, SessionId};

/// Maximum number of unread direct messages shown automatically.
const UNREAD_SHOWN_MAX: u64 = 50;

fn direct_message_rejection(code: ErrorCode, users: &[String]) -> String {
    match code {
        ErrorCode::LoginNeeded => format!("direct messages need an account; {LOG_IN}"),
        ErrorCode::NoSuchAccount => render::sanitize(&format!(
            "{}: no such account; a guest must first run `syncnet login --new NAME`; /users lists the accounts, \
             which keep their names after /name",
            users.join(",")
        )),
        _ => commands::account_rejection(code, users),
    }
}

impl ChatModel {
    /// Handles an event from the client.
    pub fn handle_event(&mut self, event: Event) {
        let is_announcement = matches!(event, Event::OwnMessages(_));
        self.dispatch_event(event);
        self.show_untaken_alerts();
        if !is_announcement {
            self.own_after_marker.clear();
        }
    }

    fn dispatch_event(&mut self, event: Event) {
        match event {
            Event::OwnMessages(own) => self.own_after_marker = own,
            Event::Connected { server, address, cluster, leader, quorum, .. } => {
                let change = self.connection.connected(ConnectedServer { server, address, cluster }, leader, quorum);
                self.note_change(change);
            }
            Event::Disconnected { reason, .. } => {
                let change = self.connection.disconnected(&reason);
                self.note_change(change);
                self.report_slow();
            }
            Event::Unreachable { address, reason } => {
                let change = self.connection.unreachable(&address, &reason);
                self.note_change(change);
            }
            Event::NoQuorum => {
                self.connection.quorum_lost();
                self.note("no reachable server has a quorum; your messages are queued");
                self.announce_switch();
            }
            Event::Elsewhere { leader } => self.note(&commands::leader_excluded_warning(&leader)),
            Event::QuorumBack => {
                self.connection.quorum_restored();
                self.note("quorum restored");
                self.recheck_alerts();
            }
            Event::Leader(leader) => {
                let change = leader.and_then(|leader| self.connection.leader_reported(leader));
                self.note_change(change);
            }
            Event::Opened { session, name, .. } => self.on_opened(session, name),
            Event::OpenRefused { code, text } => self.on_open_rejected(code, &text),
            Event::Expired => self.note("session expired; opening a new one"),
            Event::HistoryChanged(change) => self.on_history_changed(&change),
            // The caller keeps the remembered servers up to date.
            Event::Cluster(_) => {}
            Event::Done { ticket, outcome, .. } => self.on_done(ticket, outcome),
            Event::Unknown { ticket } => self.outcome_unknown(ticket),
            Event::Identity { room, event, message } => {
                if let Some(room) = self.rooms.joined.get_mut(&room) {
                    let paged = room.paged.as_mut().map(|timeline| &mut timeline.identities);
                    for identities in
                        [&mut room.backlog.identities, &mut room.timeline.identities].into_iter().chain(paged)
                    {
                        identities.remember(event, message);
                    }
                }
            }
            Event::Item(item) => self.on_room_event(item),
            Event::Gap { room, seqs: (from, to), .. } if from <= to => self.on_gap(room, from, to),
            Event::SubscribeRefused { room, code: ErrorCode::NoSuchRoom | ErrorCode::NotPermitted, .. } => {
                self.on_room_lost(room)
            }
            Event::SubscribeRefused { code, text, .. } => {
                if self.last_rejection.replace(code) != Some(code) {
                    self.note(&render::sanitize(&text));
                }
            }
            Event::Invited(info) => self.on_invited(info),
            Event::Account { ticket, told } => self.on_destinations(ticket, &told),
            // Transfers have their own connections.
            Event::File(_) => {}
            Event::AskRefused { ticket, code, text } => self.on_query_rejected(ticket, code, &text),
            Event::Notifications(event) => self.on_notification_event(event),
            Event::Room { ticket, room, fresh } => self.on_looked_up(ticket, room, fresh),
            Event::Rooms { ticket, rooms, more } => self.show_rooms(ticket, &rooms, more),
            Event::Who { ticket, users, away } => self.show_members(ticket, &users, &away),
            Event::Messages { ticket, page } => self.on_message_page(ticket, page),
            Event::Users { ticket, users, more } => self.show_users(ticket, &users, more),
            Event::OwnFiles { ticket, page } => self.show_own_files(ticket, page),
            Event::Found { ticket, hits } => self.on_search_page(ticket, hits),
            Event::Pong { ticket, span } => {
                self.requests.remove(ticket);
                let from = self.connection.server().map_or_else(String::new, |server| format!(" from {server}"));
                self.note(&format!("pong{from} in {}.{:03} ms", span.0 / 1000, span.0 % 1000));
            }
            Event::Status { ticket, row, cluster, .. } => match self.requests.remove(ticket) {
                Some(PendingRequest::ShownReplies(room, replies)) => {
                    self.submit_read_replies(room, &replies, row.level)
                }
                Some(PendingRequest::CheckLevel(command)) => self.on_level_known(command, row.id, row.supports),
                Some(_) => self.show_status(&row, &cluster),
                None => {}
            },
            Event::Remark(text) => self.note(&render::sanitize(&text)),
            // Interactive requests have no deadline.
            Event::TimedOut { .. } => {}
            Event::Gap { .. } | Event::End { .. } | Event::Closed => {}
        }
    }

    fn on_gap(&mut self, room: RoomId, from: Seq, to: Seq) {
        if let Some(joined) = self.rooms.joined.get_mut(&room) {
            joined.first_shown = joined.first_shown.min(from);
        }
        let prefix = self.rooms.prefix(room);
        self.note(&format!("{prefix}messages {from} to {to} are no longer retained"));
    }

    fn note_change(&mut self, change: Option<String>) {
        if let Some(text) = change {
            self.note(&text);
        }
    }

    fn outcome_unknown(&mut self, ticket: Ticket) {
        match self.requests.remove(ticket) {
            Some(PendingRequest::Post { text, .. }) => {
                self.note(&format!("? this may or may not have been posted: {}", render::excerpt(&text)));
            }
            // The text is posted only after the conversation is known.
            Some(PendingRequest::DirectMessage { text, .. }) => {
                self.report_unsent(&text, "the conversation could not be opened")
            }
            Some(PendingRequest::CloseAlert) => self.on_alert_closed(Err("the session ended; repeat the command")),
            Some(
                PendingRequest::Confirm(text)
                | PendingRequest::Take(text, _)
                | PendingRequest::SetLevel(text)
                | PendingRequest::Configure(_, text, _),
            ) => self.note(&format!("? this may or may not have happened: {text}")),
            Some(PendingRequest::Delete(_, name)) => {
                self.note(&format!("? {} may or may not have been deleted", render::sanitize(&name)));
            }
            // A join is safe whether or not the request took effect, and deferred input is waiting for the room.
            Some(PendingRequest::Create(room) | PendingRequest::Join(room)) => self.join(room),
            // Do not fall back to a join here, because a public room may have the same name.
            Some(PendingRequest::OpenDirect(_) | PendingRequest::CreatePrivate(_)) => {
                self.rooms.current = None;
                self.drop_deferred();
            }
            Some(PendingRequest::Reopen(lost)) => self.reopen(lost),
            Some(PendingRequest::Leave(room)) => self.leave(room),
            _ => {}
        }
    }

    fn on_looked_up(&mut self, ticket: Ticket, room: Option<RoomInfo>, fresh: bool) {
        match (self.requests.remove(ticket), room) {
            (Some(PendingRequest::ReadMarker(room)), info) => self.on_read_marker(room, info),
            (Some(PendingRequest::Join(name)), None) if !fresh || !self.connection.has_quorum() => {
                self.note(&unconfirmed_room(&name));
                self.on_switch_rejected();
            }
            (
                Some(request @ (PendingRequest::Join(_) | PendingRequest::Reopen(_) | PendingRequest::JoinSaved(_))),
                info,
            ) => {
                let found = info.map(|RoomInfo { room, name, topic, position, .. }| Outcome::Room {
                    room,
                    name: name.into(),
                    topic: topic.into(),
                    position,
                    created: false,
                });
                self.on_outcome(request, found.unwrap_or(Outcome::Refused(ErrorCode::NoSuchRoom)));
            }
            (Some(PendingRequest::ShowTopic), Some(info)) if !info.topic.is_empty() => {
                self.note(&format!("topic: {}", render::sanitize(&info.topic)));
            }
            (Some(PendingRequest::ShowTopic), _) => self.note("the room has no topic"),
            (Some(PendingRequest::FindForWho(_)), Some(info)) => {
                self.query(PendingRequest::Who(info.name), Query::Who { room: info.room });
            }
            (Some(PendingRequest::FindForWho(name)), None) => match name.strip_prefix('#') {
                Some(plain) => self.who(Some(plain.trim_start_matches('#').to_string())),
                None if fresh => self.note(&format!("room {} does not exist", render::sanitize(&name))),
                None => self.note(&unconfirmed_room(&name)),
            },
            _ => {}
        }
    }

    fn show_members(&mut self, ticket: Ticket, users: &[String], away: &[String]) {
        if let Some(PendingRequest::Who(room)) = self.requests.remove(ticket) {
            let names =
                |users: &[String]| users.iter().map(|user| self.style.name(user)).collect::<Vec<_>>().join(", ");
            let away = if away.is_empty() { String::new() } else { format!("; away: {}", names(away)) };
            let present = if users.is_empty() { "no one".to_string() } else { names(users) };
            self.print(format!("in {}: {present}{away}", render::sanitize(&room)));
            if !self.connection.has_quorum() {
                self.note("no quorum; users who are listed as away may be connected");
            }
        }
    }

    fn show_users(&mut self, ticket: Ticket, users: &[UserInfo], more: bool) {
        let is_shown = self.requests.get_mut(ticket).is_some_and(|request| !request.is_background());
        if !more {
            self.requests.remove(ticket);
        }
        for user in users.iter().filter(|_| is_shown) {
            self.print(format!("  {}{}", self.style.name(&user.name), if user.online { " (online)" } else { "" }));
        }
    }

    fn show_status(&mut self, row: &StatusRow, cluster: &str) {
        let leader = row.leader.map_or_else(|| "unknown".to_string(), |leader| leader.to_string());
        self.note(&format!(
            "{}: {} ({}), uptime {} s, other clients: {}, messages: {}; leader {leader}, term {}",
            render::sanitize(cluster),
            row.id,
            row.role.name(),
            row.uptime_ms / 1000,
            row.clients,
            row.messages,
            row.term
        ));
    }

    fn on_opened(&mut self, session: SessionId, name: String) {
        let first = self.session.is_none();
        self.session = Some(session);
        // A direct message may have been started while the client was disconnected.
        self.query_own_rooms();
        self.follow_inbox();
        if first {
            self.note(&format!("you are {}; /help lists the commands", render::sanitize(&name)));
        }
        self.name = name;
        // If a client is silent for a minute, the cluster removes the user from all rooms without telling the client,
        // even though the session survives. Joining is idempotent, so rejoin every room.
        let joined = self.rooms.joined.iter().filter(|(_, room)| !room.is_direct);
        let rooms: Vec<(RoomId, String)> = joined.map(|(&id, room)| (id, room.name.clone())).collect();
        for (id, room) in rooms {
            // Skip rooms that the user is in the process of leaving.
            if !self.requests.contains(&PendingRequest::Leave(id)) {
                self.enter(PendingRequest::Rejoin, &room);
            }
        }
    }

    fn on_open_rejected(&mut self, code: ErrorCode, text: &str) {
        let text = render::sanitize(text);
        let name = render::sanitize(&self.name);
        if self.session.is_some() {
            self.session = None;
            let hint = if code.is_name_conflict() { "; choose another name with /name NAME" } else { "" };
            self.note(&format!("{name}: {text}{hint}"));
        } else {
            self.note(&format!("{name}: {text}"));
            if code.is_name_conflict() {
                self.note("choose another name with syncnet -u NAME");
            }
            self.effects.push_back(Effect::Quit(commands::rejection_code(code)));
        }
    }

    fn on_done(&mut self, ticket: Ticket, outcome: Outcome) {
        self.record_own(&outcome);
        if outcome == Outcome::Refused(ErrorCode::HistoryChanged) && self.requests.hold_post(ticket) {
            return;
        }
        if let Some(pending_request) = self.requests.remove(ticket) {
            self.on_outcome(pending_request, outcome);
        }
    }

    pub(super) fn on_outcome(&mut self, pending_request: PendingRequest, outcome: Outcome) {
        match (pending_request, outcome) {
            (PendingRequest::Post { text, .. }, Outcome::Refused(code)) => {
                self.report_unsent(&text, code);
            }
            (PendingRequest::CloseAlert, outcome) => self.on_alert_closed(Ok(outcome)),
            // If it is rejected, the inbox still shows the replies as unread.
            (PendingRequest::ReadReplies, _) => {}
            (PendingRequest::JoinSaved(room), outcome) => self.on_saved_room_joined(room, outcome),
            (PendingRequest::Reopen(lost), outcome) => self.on_reopened(lost, outcome),
            // Naming the recipients also reveals a second name that was taken for the start of the text.
            (PendingRequest::Post { announced, to, text }, _) if announced || !to.is_empty() => {
                let to = if to.is_empty() { String::new() } else { format!(" to {}", render::sanitize(&to.join(","))) };
                let left = self.pending();
                let more = if left > 0 { format!(", {left} pending") } else { String::new() };
                self.note(&format!("✓ sent{to}{more}: {}", render::excerpt(&text)));
            }
            (PendingRequest::Create(room) | PendingRequest::CreatePrivate(room), Outcome::Room { .. }) => {
                self.join(room)
            }
            (PendingRequest::DirectMessage { text, announced, to }, Outcome::Room { room, name, position, .. }) => {
                self.follow_direct(room, name.to_string(), position, StartAt::Position(position.next()));
                self.rooms.last_sent = Some(room);
                let operation = Operation::Post { room, text: text.clone().into(), dedup: None };
                self.submit(PendingRequest::Post { text, announced, to }, operation);
            }
            (PendingRequest::OpenDirect(_), Outcome::Room { room, name, topic, position, .. }) => {
                self.follow_direct(room, name.to_string(), position, StartAt::Last(SHOWN_AT_JOIN));
                self.on_joined(room, name.to_string(), &topic, position);
            }
            // The room's subscription will be rejected too, and that rejection is shown to the user.
            (PendingRequest::Rejoin, Outcome::Refused(ErrorCode::NoSuchRoom | ErrorCode::NotPermitted)) => {}
            (PendingRequest::DirectMessage { text, to, .. }, Outcome::Refused(code)) => {
                self.report_unsent(&text, direct_message_rejection(code, &to))
            }
            (PendingRequest::Join(_), Outcome::Room { room, name, topic, position, .. }) => {
                self.on_joined(room, name.to_string(), &topic, position);
            }
            (PendingRequest::Join(room), Outcome::Refused(ErrorCode::NoSuchRoom)) => {
                match room.strip_prefix('#').filter(|plain| !plain.is_empty()) {
                    Some(plain) => self.join(plain.to_string()),
                    None => {
                        self.note(&missing_room(&render::sanitize(&room)));
                        self.on_switch_rejected();
                    }
                }
            }
            (PendingRequest::Leave(room), Outcome::Done | Outcome::Refused(ErrorCode::NotMember)) => {
                // Stay subscribed to direct messages, because they are shown regardless of the current room.
                if self.rooms.joined.get(&room).is_some_and(|room| !room.is_direct)
                    && let Some(left) = self.rooms.joined.remove(&room)
                {
                    self.effects.push_back(Effect::Call(Call::Unsubscribe(room)));
                    self.note(&format!("you have left {}", render::sanitize(&left.name)));
                }
                if self.rooms.current == Some(room) {
                    self.rooms.current = self.rooms.joined.iter().find(|(_, room)| !room.is_direct).map(|(id, _)| *id);
                    let now = self.rooms.current_name();
                    self.note(&now.map_or_else(
                        || "you are not in a room; /rooms lists them".to_string(),
                        |name| format!("you are now in {}", render::sanitize(&name)),
                    ));
                }
            }
            // This is how an aborted deletion ends. The server sends the cause separately.
            (
                PendingRequest::Change
                | PendingRequest::Unarchive(_)
                | PendingRequest::Role(_)
                | PendingRequest::Delete(..),
                Outcome::Refused(ErrorCode::Busy),
            ) => self.note("nothing was changed; try again"),
            (PendingRequest::Delete(room, name), Outcome::Done) => {
                self.rooms.remove(room);
                self.note(&format!("✓ deleted {}; /rooms lists the other rooms", render::sanitize(&name)));
            }
            (PendingRequest::Unarchive(room), Outcome::Done) => {
                self.query_alert_settings(Some(room), NotificationCommand::CheckMonitors)
            }
            (PendingRequest::Confirm(text), Outcome::Done) => self.note(&text),
            (PendingRequest::Take(text, alert), Outcome::Done) => {
                self.note(&text);
                self.query_alerts(PendingRequest::TakeEnd(alert));
            }
            (PendingRequest::SetLevel(text), Outcome::Done) => {
                self.note(&text);
                self.query_muted_rooms();
            }
            (PendingRequest::Configure(room, text, change), Outcome::Done) => self.on_configured(room, &text, &change),
            (PendingRequest::Name(name), Outcome::Done) => {
                self.note(&format!("you are now {}", render::sanitize(&name)));
                self.name = name;
            }
            (pending_request, Outcome::Refused(code)) => {
                self.note(&match &pending_request {
                    PendingRequest::Explained(explained, text) if *explained == code => render::sanitize(text),
                    PendingRequest::Name(_) if code == ErrorCode::NotPermitted => {
                        "an account cannot change its name; the web UI's settings can change your full name".to_string()
                    }
                    PendingRequest::OpenDirect(users) => direct_message_rejection(code, users),
                    PendingRequest::Role(user) => commands::account_rejection(code, std::slice::from_ref(user)),
                    PendingRequest::Configure(_, _, change) => render::sanitize(&change.rejection(code)),
                    _ if code == ErrorCode::LoginNeeded && !self.inbox.is_available() => {
                        format!("this needs an account; {LOG_IN}")
                    }
                    _ => code.to_string(),
                });
                if matches!(pending_request, PendingRequest::OpenDirect(_) | PendingRequest::CreatePrivate(_)) {
                    // The user's next line is probably meant to be private, so do not post it to the previous room.
                    self.rooms.current = None;
                }
                if matches!(
                    pending_request,
                    PendingRequest::Create(_)
                        | PendingRequest::Join(_)
                        | PendingRequest::OpenDirect(_)
                        | PendingRequest::CreatePrivate(_)
                ) {
                    self.on_switch_rejected();
                }
            }
            _ => {}
        }
        self.run_deferred();
    }

    fn on_switch_rejected(&mut self) {
        if let Some(name) = self.rooms.current_name() {
            self.note(&format!("you are still in {}", render::sanitize(&name)));
        }
        self.drop_deferred();
    }

    pub(super) fn on_joined(&mut self, room: RoomId, name: String, topic: &str, position: Position) {
        let shown = render::sanitize(&name);
        let topic = match topic {
            "" => String::new(),
            topic => format!(": {}", render::sanitize(topic)),
        };
        self.note(&format!("you are in {shown}{topic}"));
        self.rooms.switch_to(room);
        if self.has_prompt {
            self.query(PendingRequest::Names, Query::Who { room });
        }
        if let Some(known) = self.rooms.joined.get_mut(&room).filter(|known| !known.has_hidden) {
            known.name = name;
            // Messages that were displayed while another room was current count as read from now on.
            self.mark_read(room);
        } else {
            let is_direct = self.rooms.joined.get(&room).is_some_and(|known| known.is_direct);
            self.rooms.joined.insert(room, JoinedRoom::new(name, position, is_direct));
            self.follow(room, StartAt::Last(SHOWN_AT_JOIN));
        }
    }

    fn on_room_event(&mut self, event: RoomEvent<'static>) {
        let is_displayed = self.is_displayed(event.room);
        let Some(room) = self.rooms.joined.get_mut(&event.room) else {
            return;
        };
        let is_renamed = match &event.what {
            EventKind::Titled(name) if event.position > room.seen => {
                (room.name, room.renamed) = (name.to_string(), event.position);
                true
            }
            _ => false,
        };
        room.seen = room.seen.max(event.position);
        room.has_history |= event.position >= room.history;
        if !is_displayed {
            room.has_hidden = true;
            return;
        }
        room.received = room.received.max(event.seq);
        if event.what.is_message() {
            room.first_shown = room.first_shown.min(event.seq);
        }
        // The backlog holds the history back until it is complete.
        let is_read = event.position >= room.history
            && (room.displayed < room.received || matches!(room.skipped, Skipped::After(_)));
        let id = event.room;
        if is_read {
            room.displayed = room.received;
        }
        // On a terminal, replaced messages are rewritten in place, so the backlog must not drop them. This way the
        // display still shows who took an earlier version of an alert.
        room.backlog.keeps_replaced = !self.is_recorded;
        let (shown, history) = (room.backlog.push(event), room.history);
        for event in &shown {
            self.show(event);
            self.note_ended_alerts(event);
        }
        if shown.iter().rfind(|event| event.what.is_message()).is_some_and(|last| last.user != self.name) {
            self.explain_answer(id);
        }
        self.read_replies(id, shown.iter().filter(|event| event.position <= history));
        if is_read {
            self.mark_read(id);
        }
        if is_renamed {
            // Fetch the name as this user should see it. The server adds an ID suffix if the new name is ambiguous.
            self.query_own_rooms();
        }
    }

    fn show(&mut self, event: &RoomEvent<'static>) {
        let prefix = self.rooms.prefix(event.room);
        let history = self.rooms.joined.get(&event.room).is_some_and(|room| event.position <= room.history);
        let message = event.what.is_message();
        if message && Some(event.session) != self.session {
            self.rooms.last_received = Some(event.room);
            self.rooms.has_message_elsewhere |= self.rooms.current != Some(event.room);
            if !history {
                self.notice_guest_mention(event);
            }
        }
        let Some(room) = self.rooms.joined.get_mut(&event.room) else { return };
        let mut target = room.timeline.describe_target(event);
        if let Some(user) = room.timeline.taken_from(event) {
            target += &format!(", taking over from {}", render::sanitize(user));
        }
        let was_announced =
            self.inbox.take_announced((event.room, event.seq)) && self.rooms.current != Some(event.room);
        let is_repeat = was_announced || room.timeline.repeats_resolution(event);
        if let Some(paged) = &mut room.paged {
            paged.record(event);
        }
        let changed = room.timeline.record(event).cloned();
        let affected = Vec::from_iter(room.timeline.deleted_by(event).chain(room.timeline.ended_by(event)).cloned());
        let mut new_line = |changed: &Message| {
            let (first, line) = ((event.room, changed.first), self.message_line(changed));
            // A hint at the next step is shown only until the message changes.
            let line = match message && self.attention.is_marked((event.room, event.seq)) {
                true => self.attention.decorate((event.room, event.seq), line, self.style),
                false if self.attention.is_marked(first) => marked(&line, self.style),
                false => line,
            };
            (first, line)
        };
        let changed = changed.as_ref().map(&mut new_line);
        let redrawn = Vec::from_iter(affected.iter().map(new_line).filter(|it| Some(it) != changed.as_ref()));
        self.redrawn.extend(redrawn);
        // Do not echo events caused by this session if the user's typed input already shows them.
        let is_typed = !matches!(
            event.what,
            EventKind::Amended(..) | EventKind::Placed(..) | EventKind::Titled(_) | EventKind::Archived(_)
        );
        let own = is_typed && Some(event.session) == self.session && !((history || self.is_recorded) && message);
        if own || is_repeat || (history && !message && changed.is_none()) {
            return;
        }
        let (day, time) = self.clock.format(event.time_ms);
        if let Some(day) = day {
            self.print(self.style.dim(&day));
        }
        let hint = self.files.hint(event, self.style);
        let line = format!("{prefix}{}{hint}", self.style.interactive_line(time, event, &target));
        let line = if message { self.attention.decorate((event.room, event.seq), line, self.style) } else { line };
        let message_id = changed.as_ref().map_or((event.room, event.seq), |(message_id, _)| *message_id);
        let fallback = if message { Effect::Message(message_id, line) } else { Effect::Print(line) };
        self.effects.push_back(match changed {
            Some((message_id, line)) => Effect::Rewrite { of: message_id, line, or: fallback.into() },
            None => fallback,
        });
    }

    /// Says so if an event has ended alerts by archiving their room, because their lines cannot always be redrawn.
    fn note_ended_alerts(&mut self, event: &RoomEvent<'_>) {
        let Some(room) = self.rooms.joined.get(&event.room).filter(|_| self.has_prompt) else { return };
        if room.timeline.ended_by(event).next().is_some() {
            self.note(&format!("archiving {} has ended its alerts above", render::sanitize(&room.name)));
        }
    }

    /// Formats a message in its current state.
    pub(super) fn message_line(&mut self, message: &Message) -> String {
        let (_, time) = self.clock.clone().format(message.item.time_ms);
        let hint = self.files.hint(&message.item, self.style);
        format!("{}{}{hint}", self.rooms.prefix(message.item.room), message.line(time, self.style))
    }

    /// Handles the response to `Query::OwnRooms`, which lists the user's private rooms and the rooms where the user has
    /// a read marker. Unread counts are shown only for the first response.
    fn on_own_rooms(&mut self, rooms: &[RoomInfo]) {
        for info in rooms {
            match self.rooms.joined.get_mut(&info.room) {
                // A server that lags behind may still have the name from before a rename.
                Some(known) if info.position < known.renamed => {}
                Some(known) => known.name.clone_from(&info.name),
                None if info.privacy == Privacy::Direct => self.follow_direct_unread(info),
                None => {}
            }
        }
        if self.read_markers.is_none() {
            self.query_unread_rooms(rooms);
        }
    }

    fn show_rooms(&mut self, ticket: Ticket, rooms: &[RoomInfo], more: bool) {
        if let Some(PendingRequest::OwnRooms) = self.requests.get_mut(ticket) {
            self.requests.remove(ticket);
            return self.on_own_rooms(rooms);
        }
        if let Some(request @ (PendingRequest::SavedRooms | PendingRequest::RoomNames)) = self.requests.get_mut(ticket)
        {
            let is_rejoining = *request == PendingRequest::SavedRooms;
            if !more {
                self.requests.remove(ticket);
            }
            return if is_rejoining {
                self.on_rooms_to_rejoin(rooms, more)
            };
        }
        let Some(PendingRequest::Rooms { first }) = self.requests.get_mut(ticket) else {
            return;
        };
        let empty = std::mem::take(first) && rooms.is_empty();
        if !more {
            self.requests.remove(ticket);
        }
        if empty {
            self.note("there are no rooms");
        }
        for info in rooms {
            let mark = if self.rooms.joined.contains_key(&info.room) { '*' } else { ' ' };
            self.print(format!("{mark} {}", listing::room_line(info)));
        }
    }

    /// Requests the user's own rooms, to discover direct messages and private rooms.
    fn query_own_rooms(&mut self) {
        self.query(PendingRequest::OwnRooms, Query::OwnRooms);
    }

    /// Handles being added to a private room or a direct message.
    fn on_invited(&mut self, info: RoomInfo) {
        if self.rooms.joined.contains_key(&info.room) {
            return;
        }
        let name = render::sanitize(&info.name);
        match info.privacy {
            Privacy::Direct => self.note(&format!("new direct message: {name}")),
            _ if self.has_prompt => {
                self.print(marked(&format!("you were invited to {name} (/join {name})"), self.style))
            }
            _ => self.note(&format!("you were invited to {name}; type /join {name} to open it")),
        }
        if info.privacy == Privacy::Direct {
            self.follow_direct_unread(&info);
        }
    }

    /// Subscribes to a direct conversation, starting at its first unread message.
    fn follow_direct_unread(&mut self, info: &RoomInfo) {
        let shown = if info.unread.0 > 0 { UNREAD_SHOWN_MAX } else { 0 };
        let from = StartAt::AfterSeq(info.last_read(&self.own_after_marker).max(Seq(info.seq.0.saturating_sub(shown))));
        self.follow_direct(info.room, info.name.clone(), info.position, from);
    }

    /// Subscribes to a direct conversation without making it the current room.
    fn follow_direct(&mut self, room: RoomId, name: String, position: Position, from: StartAt) {
        if let Entry::Vacant(entry) = self.rooms.joined.entry(room) {
            entry.insert(JoinedRoom::new(name, position, true));
            self.follow(room, from);
        }
    }

    /// Handles losing access to a room. The chat does not switch to another room, because the user's next line may have
    /// been meant for the lost one.
    fn on_room_lost(&mut self, room: RoomId) {
        let Some(lost) = self.rooms.remove(room) else { return };
        // The result of the user's own deletion follows.
        if self.requests.contains(&PendingRequest::Delete(room, lost.name.clone())) {
            return;
        }
        self.note(&format!(
            "{} was deleted or you no longer have access; /rooms lists the available rooms",
            render::sanitize(&lost.name)
        ));
    }
}

fn unconfirmed_room(name: &str) -> String {
    format!("no quorum, and this server has no room {}", render::sanitize(name))
}

/// Says that a room does not exist. Its name may be a guess at a subcommand of `syncnet`.
fn missing_room(room: &str) -> String {
    match room {
        _ if let Some(text) = commands::describe_empty_cluster_room(room) => text.to_string(),
        "help" | "rooms" => format!("room {room} does not exist; did you mean /{room}, or `syncnet --{room}`?"),
        "alerts" | "monitors" | "oncall" | "status" => format!(
            "room {room} does not exist; did you mean /{room}, or in a shell `syncnetctl {}`? /create {room} creates the room",
            if room == "status" { room.to_string() } else { format!("{} list", room.trim_end_matches('s')) }
        ),
        _ => format!("room {room} does not exist; /create {room} creates it"),
    }
}
