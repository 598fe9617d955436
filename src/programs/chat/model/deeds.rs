//! What the user does to rooms, to their people, and to what was said.

use std::collections::btree_map::Entry;

use super::{Joined, Model, Purpose};
use crate::agent::calls::{Question, Ticket, room_name, user_name};
use crate::programs::shown::ShownMessage;
use crate::programs::{render, search};
use crate::talk::{Act, Amendment, Begin, Hits, Privacy, RoomChange, RoomInfo, Standing};
use crate::types::{Position, RoomId, Seq, Span};

/// Messages that are shown of those that were found.
const FOUND_SHOWN: usize = 20;
/// Unread messages of a direct talk that are shown without being asked for.
const UNREAD_SHOWN: u64 = 50;

impl Model {
    /// A private room, and its people to come.
    pub(super) fn gather(&mut self, room: String) {
        let act = Act::Gather { name: Some(room_name(&room)), people: Vec::new() };
        self.submit(Purpose::Gather(room), act);
    }

    /// Something for these people alone. Without a text the user goes to where they talk.
    pub(super) fn tell(&mut self, people: &[String], text: String) {
        let people = people.iter().map(|name| user_name(name)).collect();
        self.submit(
            if text.is_empty() { Purpose::Visit } else { Purpose::Tell(text) },
            Act::Gather { name: None, people },
        );
    }

    /// The room in which they talk is there.
    pub(super) fn told(&mut self, room: RoomId, name: String, position: Position, text: String) {
        self.overhear(room, name, position, Begin::Position(position.next()));
        self.said_in = Some(room);
        let purpose = Purpose::Say { text: text.clone(), announced: false };
        self.submit(purpose, Act::Post { room, text: text.into(), dedup: None });
    }

    pub(super) fn place(&mut self, person: &str, standing: Option<Standing>) {
        let Some(room) = self.current else { return self.no_room(None) };
        self.submit(Purpose::Change, Act::Place { room, person: user_name(person), standing });
    }

    pub(super) fn change_room(&mut self, change: RoomChange) {
        let Some(room) = self.current else { return self.no_room(None) };
        self.submit(Purpose::Change, Act::Change { room, change });
    }

    /// The user has to say which room: there is no way back.
    pub(super) fn delete_room(&mut self, name: &str) {
        match self.current_name() {
            Some(current) if current.to_lowercase() == name.to_lowercase() => self.change_room(RoomChange::Deleted),
            Some(current) => {
                let current = render::clean(&current);
                self.note(&format!("you are in {current}; /delete {current} deletes it, with all that was said there"));
            }
            None => self.no_room(None),
        }
    }

    /// Amends the last message with these words, or without words the one that is most likely meant.
    pub(super) fn amend(&mut self, mut amendment: Amendment<'static>, words: &str) {
        let is_own = match amendment {
            _ if !words.is_empty() => None,
            Amendment::Text(_) | Amendment::Deleted => Some(true),
            Amendment::Reaction(..) | Amendment::Taken | Amendment::Settled => Some(false),
            Amendment::Reminder { .. } => None,
        };
        if is_own == Some(true) {
            if self.purposes.values().any(|purpose| matches!(purpose, Purpose::Say { .. } | Purpose::Tell(_))) {
                return self.note("your last message isn't stored yet; try again when it is");
            }
            if self.is_elsewhere(self.said_in) {
                return;
            }
            if matches!(amendment, Amendment::Text(_)) && std::mem::take(&mut self.has_unsent_line) {
                return self
                    .note("✗ your last line was not sent; repeat the command to edit your last message in this room");
            }
        }
        let Some((message, others)) = self.meant(words, is_own) else { return };
        match &mut amendment {
            // There is no way back.
            Amendment::Deleted if others > 0 && !words.is_empty() => {
                return self.note(&format!("{} messages have these words; say more of the one to delete", others + 1));
            }
            Amendment::Reaction(sign, is_on) => *is_on = !message.has_reaction(sign, &self.name),
            Amendment::Reminder { text, .. } => *text = render::beginning(&message.text()).into(),
            Amendment::Text(_) | Amendment::Deleted | Amendment::Taken | Amendment::Settled => {}
        }
        let is_care = matches!(amendment, Amendment::Taken | Amendment::Settled | Amendment::Reminder { .. });
        let seq = message.reminded.filter(|_| is_care).unwrap_or(message.item.seq);
        self.submit(Purpose::Change, Act::Amend { room: message.item.room, seq, amendment });
    }

    /// A reply is an ordinary message that mentions the author and quotes the beginning, so every door can show it.
    pub(super) fn reply(&mut self, text: &str, held: bool) {
        if self.is_elsewhere(self.heard_in) {
            return;
        }
        if let (true, Some(name)) = (std::mem::take(&mut self.has_heard_elsewhere), self.current_name()) {
            let name = render::clean(&name);
            return self
                .note(&format!("✗ not sent: another room has new messages; repeat the command to reply in {name}"));
        }
        let Some((message, _)) = self.meant("", Some(false)) else { return };
        self.say(format!("@{} \"{}\": {text}", message.item.user, render::beginning(&message.text())), held);
    }

    /// Whether the last message is in another room, which the user is told: words that are meant for a direct talk must not appear here.
    fn is_elsewhere(&mut self, last: Option<RoomId>) -> bool {
        let Some(other) = last.filter(|_| last != self.current) else { return false };
        let name = self.rooms.get(&other).map_or_else(|| "another room".to_string(), |room| render::clean(&room.name));
        self.note(&format!(
            "✗ the last message is in {name}; go to the room that you mean with /msg NAME or /join ROOM"
        ));
        true
    }

    /// The last message that fits, and how many others do. The user is told if there is none.
    fn meant(&mut self, words: &str, is_own: Option<bool>) -> Option<(ShownMessage, usize)> {
        let Some(room) = self.current.and_then(|id| self.rooms.get(&id)) else {
            self.no_room(None);
            return None;
        };
        let fits = |message: &&ShownMessage| is_own.is_none_or(|is_own| is_own == (message.item.user == self.name));
        let all: Vec<_> = room.shown.with(words).filter(fits).collect();
        if let Some((last, others)) = all.split_first() {
            return Some(((*last).clone(), others.len()));
        }
        self.note(match is_own {
            Some(true) => "you have said nothing here that could be changed",
            Some(false) => "nobody else has said anything here",
            None => "no such message was shown here; /history 200 shows more",
        });
        None
    }

    /// What was said in that time, or while the user was away.
    pub(super) fn since(&mut self, ago: Option<Span>) {
        let Some(room) = self.current else { return self.no_room(None) };
        match (ago, self.seen.as_ref().and_then(|seen| seen.get(&room))) {
            (Some(ago), _) => self.again(room, Begin::Ago(ago.as_ms())),
            (None, Some(seq)) => self.again(room, Begin::AfterSeq(*seq)),
            (None, None) => self.note("nothing was said here while you were away"),
        }
    }

    /// Looks for messages.
    pub(super) fn search(&mut self, text: &str) {
        match search::read(&search::split(text), &self.clock, jiff::Timestamp::now()) {
            Ok(search) => self.ask(Purpose::Search, Question::Search { search, before: None }),
            Err(text) => self.note(&render::clean(&text)),
        }
    }

    /// What was found is shown as history is, the newest last, so that it stands above the prompt.
    pub(super) fn found(&mut self, ticket: Ticket, hits: &Hits) {
        self.purposes.remove(&ticket);
        let (mut clock, style) = (self.clock.clone(), self.style);
        let shown = hits.hits.iter().take(FOUND_SHOWN).collect::<Vec<_>>();
        for line in shown.iter().rev().flat_map(|hit| search::lines(hit, &mut clock, style)) {
            self.print(line);
        }
        if shown.is_empty() {
            self.note("nothing is found");
        } else if shown.len() < hits.hits.len() || hits.more.is_some() {
            self.note("there are older ones: say more, or before:TIME");
        }
    }

    /// Asks for the rooms that only the user and some others know of: what is said there is for them.
    pub(super) fn ask_for_own(&mut self) {
        self.ask(Purpose::OwnRooms, Question::OwnRooms);
    }

    /// A room is there in which people write to the user.
    pub(super) fn invited(&mut self, info: RoomInfo) {
        if self.rooms.contains_key(&info.room) {
            return;
        }
        let name = render::clean(&info.name);
        match info.privacy {
            Privacy::Direct => self.note(&format!("{name}: what is said there is for you alone")),
            _ => self.note(&format!("you may come into {name}; /join {name} goes there")),
        }
        if info.privacy == Privacy::Direct {
            self.overhear_unread(&info);
        }
    }

    /// Follows a direct talk from its first unread message on.
    pub(super) fn overhear_unread(&mut self, info: &RoomInfo) {
        let from = Begin::AfterSeq(Seq(info.seq.0.saturating_sub(info.unread.0.min(UNREAD_SHOWN))));
        self.overhear(info.room, info.name.clone(), info.position, from);
    }

    /// Follows a direct talk without going there.
    pub(super) fn overhear(&mut self, room: RoomId, name: String, position: Position, from: Begin) {
        if let Entry::Vacant(entry) = self.rooms.entry(room) {
            entry.insert(Joined::new(name, position, true));
            self.follow(room, from);
        }
    }

    /// The user is in no room afterwards: the next line may have been meant for the people of this one.
    pub(super) fn lost_room(&mut self, room: RoomId) {
        let Some(lost) = self.rooms.remove(&room) else { return };
        self.current = self.current.filter(|current| *current != room);
        self.note(&format!("{} is gone, or not for you any more; /rooms lists the others", render::clean(&lost.name)));
    }
}
