//! A closed cluster: an operator makes an account for everybody, people log in, and now and then one of them is suspended for a while. Whoever
//! may not talk must not be heard, and must not be sent anything.

use std::collections::BTreeSet;

use syncnet::agent::calls::{Call, Input, Question, room_name, user_name};
use syncnet::chat::State;
use syncnet::chat::accounts::Person as Speaker;
use syncnet::chat::command::{Command, KeyId};
use syncnet::talk::{
    AccountAsk, AccountChange, Act, AdminAsk, Amendment, Auth, Begin, Hidden, Hits, KeyOffer, KeySecret, Numbered,
    Privacy, Rank, RoomChange, Search, Standing,
};
use syncnet::types::{AccountId, Position, RoomId, Seq, Span, Tick};
use syncnet::wire::auth::{key_id, operator_key};

use super::people::Errand;
use super::world::{Happening, World};

/// How long the operator rests between two things, and somebody who wasn't let in before the next try.
const REST: (u64, u64) = (200_000, 1_500_000);

/// What the operator has done.
#[derive(Debug, Default)]
pub struct Operator {
    /// Which of the people it is.
    pub at: Option<usize>,
    /// For whom there is an account.
    members: usize,
    suspended: Option<usize>,
}

impl World {
    pub fn operator_arrives(&mut self) {
        if self.plan.config.chat.auth != Auth::Closed {
            return;
        }
        let servers: Vec<usize> = (0..self.servers.len()).collect();
        let key = operator_key(&self.plan.config.name, self.plan.config.secrets.first());
        self.operator.at = Some(self.add_client("operator", &servers, true, key));
        self.later(Span(REST.0), Happening::Operate);
    }

    /// The operator asks for the next thing, if the last one is done.
    pub fn operate(&mut self) {
        let Some(at) = self.operator.at else { return };
        let rest = Span(self.people[at].rng.between(REST.0, REST.1));
        self.later(rest, Happening::Operate);
        if !self.people[at].is_served() {
            return;
        }
        let name = |person: usize| format!("person{person}");
        let suspend = |person, is_suspended| {
            let change = AccountChange::Suspended(is_suspended);
            AdminAsk::Change { name: name(person), change }
        };
        let ask = match self.operator.suspended {
            _ if self.operator.members < self.plan.people.count => {
                let name = name(self.operator.members);
                AdminAsk::Add { password: password(&name), name, rank: Rank::Member }
            }
            // Also after the storm: everybody is to be served in the end.
            Some(person) => suspend(person, false),
            None if !self.storm => return,
            None => {
                let person = self.people[at].rng.below(self.plan.people.count as u64) as usize;
                suspend(person, true)
            }
        };
        let errand = Errand::Operate(ask.clone());
        self.ask_about_accounts(at, errand, AccountAsk::Administer(ask));
    }

    /// Somebody who wasn't let in shows the password.
    pub fn log_in(&mut self, at: usize, incarnation: u64) {
        let person = &mut self.people[at];
        if person.incarnation != incarnation || person.closed {
            return;
        }
        person.logs_in = false;
        let key = KeySecret(person.key);
        // The tries of a password are counted.
        if at >= self.operator.members || self.operator.suspended == Some(at) {
            return self.log_in_soon(at);
        }
        let name = format!("person{at}");
        let key = KeyOffer { secret: key, label: "simulated".to_string(), ..KeyOffer::default() };
        self.ask_about_accounts(at, Errand::Login, AccountAsk::Login { password: password(&name), name, key });
    }

    fn ask_about_accounts(&mut self, at: usize, errand: Errand, ask: AccountAsk) {
        let ticket = self.people[at].ticket(errand);
        self.people[at].call(Call::Ask { ticket, question: Question::Account(ask) });
        self.tell_person(at, Input::Timer);
    }

    /// Somebody follows a private room, and acts there from now on, or tries to.
    pub(super) fn come_into(&mut self, at: usize, room: RoomId) {
        if !self.people[at].own_rooms.contains(&room) {
            self.people[at].own_rooms.push(room);
            self.follow_from(at, room, Begin::Position(Position(1)));
        }
    }

    /// People make rooms of their own, let each other in and out, and change what was said there.
    pub(super) fn private_life(&mut self, at: usize) {
        if let Some(&guessed) = self.oracle.insiders.private.last()
            && self.people[at].rng.chance(5)
        {
            self.counts.one("private ids guessed");
            self.come_into(at, guessed);
        }
        let count = self.plan.people.count as u64;
        let person = &mut self.people[at];
        person.messages += 1;
        let text = format!("{at}/{}/{} private", person.incarnation, person.messages);
        let other = user_name(&format!("person{}", person.rng.below(count)));
        let room = person.rng.pick(&person.own_rooms).copied();
        let act = match (room, person.rng.below(12)) {
            (None, _) | (_, 0) => {
                let name = person.rng.chance(50).then(|| room_name(&format!("secret{}", person.rng.below(3))));
                Act::Gather { name, people: vec![other] }
            }
            (Some(room), 1..=5) => Act::Post { room, text: text.into(), dedup: None },
            (Some(room), 6 | 7) => {
                let standing = person.rng.pick(&Standing::ALL).copied().filter(|_| person.rng.chance(80));
                Act::Place { room, person: other, standing }
            }
            (Some(room), 8..=10) => {
                let reminder = Amendment::Reminder { text: "private".into(), every_ms: 60_000 };
                let amendments = [
                    Amendment::Text(text.into()),
                    Amendment::Deleted,
                    Amendment::Taken,
                    Amendment::Settled,
                    Amendment::Reaction("+1".into(), true),
                    reminder,
                ];
                let amendment = person.rng.pick(&amendments).cloned().unwrap_or(Amendment::Settled);
                Act::Amend { room, seq: Seq(person.rng.between(1, 5)), amendment }
            }
            (Some(room), _) => {
                let changes = [
                    RoomChange::Name(room_name("other")),
                    RoomChange::Archived(person.rng.chance(30)),
                    RoomChange::Deleted,
                ];
                let change = person.rng.pick(&changes).cloned().unwrap_or(RoomChange::Archived(true));
                Act::Change { room, change }
            }
        };
        if let Some(room) = room {
            let seq = Seq(person.rng.between(1, 5));
            person.call(Call::Seen(room, seq));
        }
        if person.rng.chance(10) {
            let ticket = person.ticket(Errand::Search);
            let search = Search { words: vec!["private".to_string()], ..Search::default() };
            return person.call(Call::Ask { ticket, question: Question::Search { search, before: None } });
        }
        let ticket = person.ticket(Errand::Private);
        person.call(Call::Submit { ticket, act, deadline: None });
    }

    /// Somebody has found messages: those that there are, the newest first, and none that they may not read.
    pub(super) fn check_found(&mut self, at: usize, hits: &Hits) -> Result<(), String> {
        self.counts.add("messages found", hits.hits.len() as u64);
        for hit in &hits.hits {
            self.oracle.shown(&hit.item)?;
            self.oracle.insiders.check(hit.item.room, &self.people[at].key, self.oracle.model())?;
        }
        let is_sorted = hits.hits.is_sorted_by(|one, next| one.item.lamport > next.item.lamport);
        if is_sorted { Ok(()) } else { Err(format!("found out of order: {hits:?}")) }
    }

    /// Another try, a little later.
    pub fn log_in_soon(&mut self, at: usize) {
        if std::mem::replace(&mut self.people[at].logs_in, true) {
            return;
        }
        let rest = Span(self.people[at].rng.between(REST.0, REST.1));
        let incarnation = self.people[at].incarnation;
        self.later(rest, Happening::LogIn { person: at, incarnation });
    }

    /// What was asked about accounts was done.
    pub(super) fn account_changed(&mut self, at: usize, errand: &Errand) {
        match errand {
            Errand::Login => {
                self.counts.one("logins");
                let name = format!("person{at}");
                self.people[at].call(Call::OpenAs(name));
            }
            Errand::Operate(AdminAsk::Add { .. }) => self.operator.members += 1,
            Errand::Operate(AdminAsk::Change { name, change: AccountChange::Suspended(is_suspended) }) => {
                let person = name.trim_start_matches("person").parse().ok();
                self.operator.suspended = person.filter(|_| *is_suspended);
                self.counts.add("suspensions", u64::from(*is_suspended));
            }
            _ => {}
        }
    }

    /// An earlier try, whose answer was lost, may have done it all the same.
    pub(super) fn operator_was_refused(&mut self, ask: &AdminAsk) {
        if let AdminAsk::Change { name, change: AccountChange::Suspended(true) } = ask {
            self.operator.suspended = name.trim_start_matches("person").parse().ok();
        }
    }

    /// Whether everybody has an account, and nobody is suspended.
    pub fn everybody_is_let_in(&self) -> bool {
        self.operator.at.is_none()
            || (self.operator.members == self.plan.people.count && self.operator.suspended.is_none())
    }

    /// A server is about to send items to somebody.
    pub fn check_reader(&self, server: usize, person: usize) -> Result<(), String> {
        let Some(node) = self.servers[server].node() else { return Ok(()) };
        let (state, person) = (node.state(), &self.people[person]);
        if state.auth() != Auth::Closed || is_member(state, &key_id(&person.key)) {
            return Ok(());
        }
        Err(format!("{} is sent items, and may not read", person.name))
    }
}

/// Who could ever read the rooms that not everybody may find.
#[derive(Debug, Default)]
pub struct Insiders {
    private: BTreeSet<RoomId>,
    ever: BTreeSet<(RoomId, AccountId)>,
}

impl Insiders {
    /// Something was applied, and this is the state since.
    pub fn note(&mut self, command: &Command<'_>, state: &State) {
        let room = match command {
            Command::Act(Numbered { act: Act::Gather { .. }, .. }) => Some(RoomId(state.applied().0)),
            Command::Act(Numbered { act: Act::Place { room, .. }, .. }) => Some(*room),
            _ => None,
        };
        let group = room.and_then(|room| Some((room, state.room(room)?.group.as_deref()?)));
        if let Some((room, group)) = group.filter(|(_, group)| group.privacy != Privacy::Everybody) {
            self.private.insert(room);
            let people = group.people().filter(|(_, standing)| *standing > Standing::Banned);
            self.ever.extend(people.map(|(person, _)| (room, person)));
        }
    }

    /// Somebody with that key is shown what stands in a room.
    pub fn check(&self, room: RoomId, key: &[u8; 32], state: &State) -> Result<(), String> {
        let account = state.accounts().key(&key_id(key)).map(|key| key.account);
        if !self.private.contains(&room) || account.is_some_and(|account| self.ever.contains(&(room, account))) {
            return Ok(());
        }
        Err(format!("{account:?} is shown room {room}, and never belonged to it"))
    }
}

/// Whether whoever says something may: asked of the state before it was said.
pub fn check_speaker(state: &State, command: &Command<'_>, time_ms: u64) -> Result<(), String> {
    let Command::Act(Numbered { head, user, act }) = command else { return Ok(()) };
    let key = state.session(head.session).map_or(KeyId::default(), |session| session.key);
    if let Act::Post { room, .. } = act
        && let Some(group) = state.room(*room).and_then(|room| room.group.as_deref())
    {
        let standing = match state.accounts().person(&key, time_ms) {
            Speaker::Account(account, _)
                if account.rank == Rank::Administrator && group.privacy == Privacy::Everybody =>
            {
                Some(Standing::Owner)
            }
            Speaker::Account(account, _) => group.standing(account.id),
            _ => None,
        };
        if group.is_archived || standing.map_or(group.privacy != Privacy::Everybody, |is| is < Standing::Member) {
            return Err(format!("{user} is heard in room {room}, as {standing:?} of {group:?}"));
        }
    }
    if state.auth() != Auth::Closed || key == KeyId::AGENTS || is_member(state, &key) {
        return Ok(());
    }
    Err(format!("{user} is heard, and may not talk"))
}

fn is_member(state: &State, key: &KeyId) -> bool {
    let speaker = state.accounts().person(key, Tick(0).0);
    matches!(speaker, Speaker::Account(account, _) if !account.is_suspended)
}

fn password(name: &str) -> Hidden {
    Hidden(format!("password of {name}"))
}
