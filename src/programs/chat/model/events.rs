//! Handles the client's events: updates the chat's state and prints what the user should see.

use std::collections::btree_map::Entry;

use super::connection::At;
use super::{Do, Joined, Model, Purpose};
use crate::agent::calls::{Call, Event, Question, Ticket, room_name};
use crate::programs::{self, render, search};
use crate::talk::{Act, Begin, Code, Hits, Item, Outcome, Privacy, RoomInfo, StatusRow, What};
use crate::types::{Position, RoomId, Seq, SessionId};

/// Number of recent messages shown after joining a room.
const SHOWN_AT_JOIN: u32 = 10;
/// Maximum number of search results shown.
const FOUND_SHOWN: usize = 20;
/// Maximum number of unread direct messages shown automatically.
const UNREAD_SHOWN: u64 = 50;

impl Model {
    /// Handles an event from the client.
    pub fn event(&mut self, event: Event) {
        match event {
            Event::Connected { server, address, cluster, leader, quorum, .. } => {
                let change = self.connection.connected(At { server, address, cluster }, leader, quorum);
                self.note_change(change);
            }
            Event::Disconnected { reason, .. } => {
                let change = self.connection.disconnected(&reason);
                self.note(&change);
                self.slow();
            }
            Event::Unreachable { address, reason } => {
                let change = self.connection.unreachable(&address, &reason);
                self.note_change(change);
            }
            Event::NoQuorum => {
                self.connection.quorum_lost();
                self.note("no reachable server has a quorum; your messages are queued");
            }
            Event::Elsewhere { leader } => self.note(&programs::elsewhere(&leader)),
            Event::QuorumBack => {
                self.connection.quorum_restored();
                self.note("quorum restored");
            }
            Event::Leader(leader) => {
                let change = leader.and_then(|leader| self.connection.leader_reported(leader));
                self.note_change(change);
            }
            Event::Opened { session, name, .. } => self.opened(session, name),
            Event::OpenRefused { code, text } => self.open_refused(code, &text),
            Event::Expired => self.note("session expired; opening a new one"),
            Event::Done { ticket, outcome, .. } => self.done(ticket, outcome),
            Event::Unknown { ticket } => self.outcome_unknown(ticket),
            Event::Item(item) => self.item(item),
            Event::Gap { room, seqs: (from, to), .. } if from <= to => {
                let prefix = self.prefix(room);
                self.note(&format!("{prefix}messages {from} to {to} are no longer retained"));
            }
            Event::SubscribeRefused { room, code: Code::NoSuchRoom | Code::NotPermitted, .. } => self.lost_room(room),
            Event::SubscribeRefused { text, .. } => self.note(&render::clean(&text)),
            Event::Invited(info) => self.invited(info),
            // The chat sends no account requests.
            Event::Account { .. } => {}
            Event::AskRefused { ticket, text, .. } => {
                // `OwnRooms` is a background query, so its failure is not shown.
                if self.purposes.remove(&ticket) != Some(Purpose::OwnRooms) {
                    self.note(&render::clean(&text));
                }
            }
            Event::Room { ticket, room, .. } => self.show_topic(ticket, room),
            Event::Rooms { ticket, rooms, more } => self.show_rooms(ticket, &rooms, more),
            Event::Who { ticket, users, away } => self.show_members(ticket, &users, &away),
            Event::Found { ticket, hits } => self.found(ticket, &hits),
            Event::Pong { ticket, span } => {
                self.purposes.remove(&ticket);
                let from = self.connection.server().map_or_else(String::new, |server| format!(" from {server}"));
                self.note(&format!("pong{from} in {}.{:03} ms", span.0 / 1000, span.0 % 1000));
            }
            Event::Status { ticket, row, cluster, .. } => self.show_status(ticket, &row, &cluster),
            Event::Remark(text) => self.note(&render::clean(&text)),
            // Interactive requests have no deadline.
            Event::TimedOut { .. } => {}
            Event::Gap { .. } | Event::End { .. } | Event::Closed => {}
        }
    }

    fn note_change(&mut self, change: Option<String>) {
        if let Some(text) = change {
            self.note(&text);
        }
    }

    fn outcome_unknown(&mut self, ticket: Ticket) {
        match self.purposes.remove(&ticket) {
            Some(Purpose::Say { text, .. }) => {
                self.note(&format!("? this may or may not have been posted: {}", render::beginning(&text)));
            }
            // Joining is harmless whatever the outcome was, and deferred input is waiting for it.
            Some(Purpose::Create(room) | Purpose::Join(room)) => self.join(room),
            // Do not retry with a join: the name may belong to a public room.
            Some(Purpose::Visit | Purpose::Gather(_)) => {
                self.current = None;
                self.drop_held();
            }
            Some(Purpose::Leave(room)) => self.submit(Purpose::Leave(room), Act::Leave { room }),
            _ => {}
        }
    }

    fn show_topic(&mut self, ticket: Ticket, room: Option<RoomInfo>) {
        if self.purposes.remove(&ticket) == Some(Purpose::ShowTopic) {
            match room.map(|info| info.topic).filter(|topic| !topic.is_empty()) {
                Some(topic) => self.note(&format!("topic: {}", render::clean(&topic))),
                None => self.note("the room has no topic"),
            }
        }
    }

    fn show_members(&mut self, ticket: Ticket, users: &[String], away: &[String]) {
        if let Some(Purpose::Who(room)) = self.purposes.remove(&ticket) {
            let names =
                |users: &[String]| users.iter().map(|user| self.style.name(user)).collect::<Vec<_>>().join(", ");
            let away = if away.is_empty() { String::new() } else { format!("; away: {}", names(away)) };
            self.print(format!("in {}: {}{away}", render::clean(&room), names(users)));
        }
    }

    fn show_status(&mut self, ticket: Ticket, row: &StatusRow, cluster: &str) {
        self.purposes.remove(&ticket);
        let leader = row.leader.map_or_else(|| "unknown".to_string(), |leader| leader.to_string());
        self.note(&format!(
            "{}: {} is {:?}, up {} s, {} other clients, {} messages; leader {leader}, term {}",
            render::clean(cluster),
            row.id,
            row.role,
            row.uptime_ms / 1000,
            row.clients,
            row.messages,
            row.term
        ));
    }

    fn opened(&mut self, session: SessionId, name: String) {
        let first = self.session.is_none();
        self.session = Some(session);
        // A direct message may have been started while the client was disconnected.
        self.ask_for_own();
        if first {
            self.note(&format!("you are {}; /help lists the commands", render::clean(&name)));
        }
        self.name = name;
        // After a minute of silence the cluster removes a user from all rooms without notice, even within the same
        // session. Rejoin them all; joining is idempotent.
        let joined = self.rooms.iter().filter(|(_, room)| !room.is_direct);
        let rooms: Vec<(RoomId, String)> = joined.map(|(&id, room)| (id, room.name.clone())).collect();
        for (id, room) in rooms {
            // Skip rooms with a pending leave.
            if !self.purposes.values().any(|purpose| *purpose == Purpose::Leave(id)) {
                self.submit(Purpose::Rejoin, Act::Join { room: room_name(&room) });
            }
        }
    }

    fn open_refused(&mut self, code: Code, text: &str) {
        let text = render::clean(text);
        let name = render::clean(&self.name);
        if self.session.is_some() {
            self.session = None;
            let advice = if code.wants_another_name() { "; choose another name with /name NAME" } else { "" };
            self.note(&format!("{name}: {text}{advice}"));
        } else {
            self.note(&format!("{name}: {text}"));
            if code.wants_another_name() {
                self.note("choose another name with syncnet -u NAME");
            }
            self.todo.push_back(Do::Quit(programs::refusal_code(code)));
        }
    }

    fn done(&mut self, ticket: Ticket, outcome: Outcome) {
        let Some(purpose) = self.purposes.remove(&ticket) else {
            return;
        };
        match (purpose, outcome) {
            (Purpose::Say { text, .. }, Outcome::Refused(code)) => {
                self.refused(&text, code);
            }
            (Purpose::Say { announced: true, .. }, _) => {
                let left = self.pending();
                let more = if left > 0 { format!(", {left} pending") } else { String::new() };
                self.note(&format!("✓ sent{more}"));
            }
            (Purpose::Create(room) | Purpose::Gather(room), Outcome::Room { .. }) => self.join(room),
            (Purpose::Tell(text), Outcome::Room { room, name, position, .. }) => {
                self.told(room, name.to_string(), position, text);
            }
            (Purpose::Visit, Outcome::Room { room, name, topic, position, .. }) => {
                self.overhear(room, name.to_string(), position, Begin::Last(SHOWN_AT_JOIN));
                self.joined(room, name.to_string(), &topic, position);
            }
            // The subscription is rejected too, and that is reported.
            (Purpose::Rejoin, Outcome::Refused(Code::NoSuchRoom | Code::NotPermitted)) => {}
            (Purpose::Tell(text), Outcome::Refused(code)) => self.refused(&text, code),
            (Purpose::Join(_), Outcome::Room { room, name, topic, position, .. }) => {
                self.joined(room, name.to_string(), &topic, position);
            }
            (Purpose::Join(room), Outcome::Refused(Code::NoSuchRoom)) => {
                let room = render::clean(&room);
                self.note(&format!("room {room} does not exist; /create {room} creates it"));
                self.drop_held();
            }
            (Purpose::Leave(room), Outcome::Done | Outcome::Refused(Code::NotMember)) => {
                // Direct messages stay subscribed, because they are shown in every room.
                if self.rooms.get(&room).is_some_and(|room| !room.is_direct)
                    && let Some(left) = self.rooms.remove(&room)
                {
                    self.todo.push_back(Do::Call(Call::Unsubscribe(room)));
                    self.note(&format!("you have left {}", render::clean(&left.name)));
                }
                if self.current == Some(room) {
                    self.current = self.rooms.iter().find(|(_, room)| !room.is_direct).map(|(id, _)| *id);
                    let now = self.current_name();
                    self.note(&now.map_or_else(
                        || "you are not in a room; /rooms lists them".to_string(),
                        |name| format!("you are now in {}", render::clean(&name)),
                    ));
                }
            }
            (Purpose::Name(name), Outcome::Done) => {
                self.note(&format!("you are now {}", render::clean(&name)));
                self.name = name;
            }
            (purpose, Outcome::Refused(code)) => {
                self.note(&code.to_string());
                if matches!(purpose, Purpose::Visit | Purpose::Gather(_)) {
                    // The next line is probably private, so keep it out of the previous room.
                    self.current = None;
                }
                if matches!(purpose, Purpose::Create(_) | Purpose::Join(_) | Purpose::Visit | Purpose::Gather(_)) {
                    self.drop_held();
                }
            }
            _ => {}
        }
        self.release();
    }

    fn joined(&mut self, room: RoomId, name: String, topic: &str, position: Position) {
        let shown = render::clean(&name);
        let topic = match topic {
            "" => String::new(),
            topic => format!(": {}", render::clean(topic)),
        };
        self.note(&format!("you are in {shown}{topic}"));
        (self.current, self.said_in, self.heard_in) = (Some(room), None, None);
        self.has_heard_elsewhere = false;
        if let Some(known) = self.rooms.get_mut(&room) {
            known.name = name;
        } else {
            self.rooms.insert(room, Joined::new(name, position, false));
            self.follow(room, Begin::Last(SHOWN_AT_JOIN));
        }
    }

    fn item(&mut self, item: Item<'static>) {
        let Some(room) = self.rooms.get_mut(&item.room) else {
            return;
        };
        let is_titled = match &item.what {
            What::Titled(name) if item.position > room.seen => {
                room.name = name.to_string();
                true
            }
            _ => false,
        };
        room.seen = room.seen.max(item.position);
        if item.what.is_message() && (self.current == Some(item.room) || room.is_direct) {
            self.todo.push_back(Do::Call(Call::Seen(item.room, item.seq)));
        }
        // The screen collapses replaced messages itself, which preserves who took an earlier state of an alert.
        room.past.keeps_replaced = !self.is_recorded;
        for item in room.past.push(item) {
            self.show(&item);
        }
        if is_titled {
            // For this user, the new name may need an ID suffix to be unambiguous.
            self.ask_for_own();
        }
    }

    fn show(&mut self, item: &Item<'static>) {
        let prefix = self.prefix(item.room);
        let Some(room) = self.rooms.get_mut(&item.room) else { return };
        let history = item.position <= room.history;
        let message = item.what.is_message();
        if message && Some(item.session) != self.session {
            self.heard_in = Some(item.room);
            self.has_heard_elsewhere |= self.current != Some(item.room);
        }
        let about = room.shown.about(item);
        let changed = room.shown.take(item).map(|changed| {
            let (_, time) = self.clock.clone().read(changed.item.time_ms);
            ((item.room, changed.first), format!("{prefix}{}", changed.line(time, self.style)))
        });
        // What this session typed is already on the screen.
        let is_typed = !matches!(item.what, What::Amended(..) | What::Placed(..) | What::Titled(_) | What::Archived(_));
        let own = is_typed && Some(item.session) == self.session && !((history || self.is_recorded) && message);
        if own || (history && !message && changed.is_none()) {
            return;
        }
        let (day, time) = self.clock.read(item.time_ms);
        if let Some(day) = day {
            self.print(self.style.faint(&day));
        }
        let line = format!("{prefix}{}", self.style.interactive_line(time, item, &about));
        let of = changed.as_ref().map_or((item.room, item.seq), |(of, _)| *of);
        let below = if message { Do::Message(of, line) } else { Do::Print(line) };
        self.todo.push_back(match changed {
            Some((of, line)) => Do::Rewrite { of, line, or: below.into() },
            None => below,
        });
    }

    /// Handles the list of the user's private rooms and rooms with a read marker. Unread counts are reported only once.
    fn own_rooms(&mut self, rooms: &[RoomInfo]) {
        for info in rooms {
            match self.rooms.get_mut(&info.room) {
                Some(known) => known.name.clone_from(&info.name),
                None if info.privacy == Privacy::Direct => self.overhear_unread(info),
                None => {}
            }
        }
        if self.seen.is_some() {
            return;
        }
        let news = || rooms.iter().filter(|info| info.unread.0 > 0);
        self.seen = Some(news().map(|info| (info.room, Seq(info.seq.0.saturating_sub(info.unread.0)))).collect());
        let news: Vec<String> = news().map(|info| format!("{} {}", render::clean(&info.name), unread(info))).collect();
        if !news.is_empty() {
            self.note(&format!("unread: {}; use /since in a room to read them", news.join(", ")));
        }
    }

    fn show_rooms(&mut self, ticket: Ticket, rooms: &[RoomInfo], more: bool) {
        if self.purposes.get(&ticket) == Some(&Purpose::OwnRooms) {
            self.purposes.remove(&ticket);
            return self.own_rooms(rooms);
        }
        let Some(Purpose::Rooms { first }) = self.purposes.get_mut(&ticket) else {
            return;
        };
        let empty = std::mem::take(first) && rooms.is_empty();
        if !more {
            self.purposes.remove(&ticket);
        }
        if empty {
            self.note("there are no rooms");
        }
        for info in rooms {
            let mark = if self.rooms.contains_key(&info.room) { '*' } else { ' ' };
            let name = render::clean(&info.name);
            let topic = match (info.privacy, info.is_archived) {
                (Privacy::Everybody, false) => String::new(),
                (Privacy::Everybody, true) => "(archived) ".to_string(),
                (_, true) => "(private, archived) ".to_string(),
                (_, false) => "(private) ".to_string(),
            } + &render::clean(&info.topic);
            let (members, messages) = (info.members, info.seq);
            let unread = if info.unread.0 > 0 { format!("({} unread) ", unread(info)) } else { String::new() };
            let line = format!(
                "{mark} {} {members:>4} users {messages:>7} messages  {unread}{topic}",
                render::padded(&name, 20)
            );
            self.print(line.trim_end().to_string());
        }
    }

    /// Posts a direct message once its room exists.
    fn told(&mut self, room: RoomId, name: String, position: Position, text: String) {
        self.overhear(room, name, position, Begin::Position(position.next()));
        self.said_in = Some(room);
        let purpose = Purpose::Say { text: text.clone(), announced: false };
        self.submit(purpose, Act::Post { room, text: text.into(), dedup: None });
    }

    /// Shows search results like history, with the newest last, right above the prompt.
    fn found(&mut self, ticket: Ticket, hits: &Hits) {
        self.purposes.remove(&ticket);
        let (mut clock, style) = (self.clock.clone(), self.style);
        let shown = hits.hits.iter().take(FOUND_SHOWN).collect::<Vec<_>>();
        for line in shown.iter().rev().flat_map(|hit| search::lines(hit, &mut clock, style)) {
            self.print(line);
        }
        if shown.is_empty() {
            self.note("no messages found");
        } else if shown.len() < hits.hits.len() || hits.more.is_some() {
            self.note("older matches exist; add search words or before:TIME");
        }
    }

    /// Requests the user's own rooms, to discover direct messages and private rooms.
    fn ask_for_own(&mut self) {
        self.ask(Purpose::OwnRooms, Question::OwnRooms);
    }

    /// Handles being added to a private room or a direct message.
    fn invited(&mut self, info: RoomInfo) {
        if self.rooms.contains_key(&info.room) {
            return;
        }
        let name = render::clean(&info.name);
        match info.privacy {
            Privacy::Direct => self.note(&format!("new direct message: {name}")),
            _ => self.note(&format!("you were invited to {name}; /join {name} opens it")),
        }
        if info.privacy == Privacy::Direct {
            self.overhear_unread(&info);
        }
    }

    /// Follows a direct message from its first unread message.
    fn overhear_unread(&mut self, info: &RoomInfo) {
        let from = Begin::AfterSeq(Seq(info.seq.0.saturating_sub(info.unread.0.min(UNREAD_SHOWN))));
        self.overhear(info.room, info.name.clone(), info.position, from);
    }

    /// Follows a direct message without switching to it.
    fn overhear(&mut self, room: RoomId, name: String, position: Position, from: Begin) {
        if let Entry::Vacant(entry) = self.rooms.entry(room) {
            entry.insert(Joined::new(name, position, true));
            self.follow(room, from);
        }
    }

    /// Handles losing access to a room. No other room becomes current, because the next line may be meant for this one.
    fn lost_room(&mut self, room: RoomId) {
        let Some(lost) = self.rooms.remove(&room) else { return };
        self.current = self.current.filter(|current| *current != room);
        self.note(&format!(
            "{} was deleted or you no longer have access; /rooms lists the others",
            render::clean(&lost.name)
        ));
    }
}

/// Formats the number of unread messages and of mentions among them.
fn unread(info: &RoomInfo) -> String {
    match info.unread {
        (all, 0) => all.to_string(),
        (all, named) => format!("{all}, {named} mentioning you"),
    }
}
