//! What the chat makes of what the client tells.

use super::{At, Do, Joined, Model, Purpose, SHOWN_AT_JOIN};
use crate::agent::calls::{Call, Ticket, room_name};
use crate::programs;
use crate::programs::render;
use crate::talk::{Act, Begin, Code, Item, Outcome, Privacy, RoomInfo, What};
use crate::types::{Position, RoomId, Seq, ServerId, SessionId};

impl Model {
    pub(super) fn connected(&mut self, at: At, leader: Option<ServerId>, quorum: bool) {
        let words = match (&self.at, self.was_connected) {
            (Some(old), _) if *old == at => None,
            (Some(_), _) => Some("moved to"),
            (None, true) => Some("back, on"),
            (None, false) => Some("connected to"),
        };
        if let Some(words) = words {
            let address = render::clean(&at.address);
            // Strangers aren't told.
            let of = if at.cluster.is_empty() { String::new() } else { format!(" of {}", render::clean(&at.cluster)) };
            self.note(&format!("{words} {} ({address}){of}", at.server));
        }
        self.at = Some(at);
        self.was_connected = true;
        self.leader = leader.or(self.leader);
        if quorum {
            self.quorum = true;
            self.failures.clear();
        }
    }

    pub(super) fn opened(&mut self, session: SessionId, name: String) {
        let first = self.session.is_none();
        self.session = Some(session);
        // Somebody may have begun a talk while there was no connection.
        self.ask_for_own();
        if first {
            self.note(&format!("you are {}; /help shows what you can do", render::clean(&name)));
        }
        self.name = name;
        // Whoever was silent for a minute is in no room any more, in the same session too, and nobody says so: the client
        // can't know it. Joining a room that it is in changes nothing.
        let joined = self.rooms.iter().filter(|(_, room)| !room.is_direct);
        let rooms: Vec<(RoomId, String)> = joined.map(|(&id, room)| (id, room.name.clone())).collect();
        for (id, room) in rooms {
            // Its leaving may be on the way.
            if !self.purposes.values().any(|purpose| *purpose == Purpose::Leave(id)) {
                self.submit(Purpose::Rejoin, Act::Join { room: room_name(&room) });
            }
        }
    }

    pub(super) fn open_refused(&mut self, code: Code, text: &str) {
        let text = render::clean(text);
        let name = render::clean(&self.name);
        if self.session.is_some() {
            self.session = None;
            let advice = if code.wants_another_name() { "; take another name with /name NAME" } else { "" };
            self.note(&format!("{name}: {text}{advice}"));
        } else {
            self.note(&format!("{name}: {text}"));
            if code.wants_another_name() {
                self.note("syncnet -u NAME takes another name");
            }
            self.todo.push_back(Do::Quit(programs::refusal_code(code)));
        }
    }

    pub(super) fn done(&mut self, ticket: Ticket, outcome: Outcome) {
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
            // Its subscription is refused, too, and says so.
            (Purpose::Rejoin, Outcome::Refused(Code::NoSuchRoom | Code::NotPermitted)) => {}
            (Purpose::Tell(text), Outcome::Refused(code)) => self.refused(&text, code),
            (Purpose::Join(_), Outcome::Room { room, name, topic, position, .. }) => {
                self.joined(room, name.to_string(), &topic, position);
            }
            (Purpose::Join(room), Outcome::Refused(Code::NoSuchRoom)) => {
                let room = render::clean(&room);
                self.note(&format!("there is no room {room}; /create {room} makes it"));
                self.drop_held();
            }
            (Purpose::Leave(room), Outcome::Done | Outcome::Refused(Code::NotMember)) => {
                // What people say to the user directly is shown in every room.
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
                        || "you are in no room; /rooms lists them".to_string(),
                        |name| format!("you write in {} now", render::clean(&name)),
                    ));
                }
            }
            (Purpose::Name(name), Outcome::Done) => {
                self.note(&format!("you are {} now", render::clean(&name)));
                self.name = name;
            }
            (purpose, Outcome::Refused(code)) => {
                self.note(&code.to_string());
                if matches!(purpose, Purpose::Visit | Purpose::Gather(_)) {
                    // The next line is probably private.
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

    pub(super) fn joined(&mut self, room: RoomId, name: String, topic: &str, position: Position) {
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

    pub(super) fn item(&mut self, item: Item<'static>) {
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
        // A screen folds them itself, and so keeps who has taken an earlier state of an alert.
        room.past.keeps_replaced = !self.is_recorded;
        for item in room.past.push(item) {
            self.show(&item);
        }
        if is_titled {
            // The name may have a number behind it for this user.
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
        // What this session did stands on the screen already.
        let is_typed = !matches!(item.what, What::Amended(..) | What::Placed(..) | What::Titled(_) | What::Archived(_));
        let own = is_typed && Some(item.session) == self.session && !((history || self.is_recorded) && message);
        if own || (history && !message && changed.is_none()) {
            return;
        }
        let (day, time) = self.clock.read(item.time_ms);
        if let Some(day) = day {
            self.print(self.style.faint(&day));
        }
        let line = format!("{prefix}{}", self.style.item_about(time, item, &about));
        let of = changed.as_ref().map_or((item.room, item.seq), |(of, _)| *of);
        let below = if message { Do::Message(of, line) } else { Do::Print(line) };
        self.todo.push_back(match changed {
            Some((of, line)) => Do::Rewrite { of, line, or: below.into() },
            None => below,
        });
    }

    /// The user's private rooms, and those with a mark. What is unread is said once.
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
            self.note(&format!("unread: {}; /since shows it in the room", news.join(", ")));
        }
    }

    pub(super) fn show_rooms(&mut self, ticket: Ticket, rooms: &[RoomInfo], more: bool) {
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
                "{mark} {} {members:>4} here {messages:>7} messages  {unread}{topic}",
                render::padded(&name, 20)
            );
            self.print(line.trim_end().to_string());
        }
    }
}

/// How much is unread, and how much of it names the user.
fn unread(info: &RoomInfo) -> String {
    match info.unread {
        (all, 0) => all.to_string(),
        (all, named) => format!("{all}, {named} for you"),
    }
}
