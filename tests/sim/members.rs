//! The workload for a closed cluster: an operator creates an account for every user, users log in, and occasionally one
//! is suspended for a while. Unauthorized users must neither post nor receive anything.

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

/// The pause between operator actions, and between login attempts.
const REST: (u64, u64) = (200_000, 1_500_000);

/// The state of the simulated operator.
#[derive(Debug, Default)]
pub struct Operator {
    /// The operator's client index.
    pub at: Option<usize>,
    /// The number of accounts created so far.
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

    /// Sends the operator's next request, if the previous one has completed.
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
            // Also after fault injection ends, because every client must eventually be served.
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

    /// Logs in with a password after a rejection.
    pub fn log_in(&mut self, at: usize, incarnation: u64) {
        let person = &mut self.people[at];
        if person.incarnation != incarnation || person.closed {
            return;
        }
        person.logs_in = false;
        let key = KeySecret(person.key);
        // Failed password attempts are rate limited, so wait until the login can succeed.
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

    /// Subscribes a client to a private room and makes that room a target of its operations, authorized or not.
    pub(super) fn come_into(&mut self, at: usize, room: RoomId) {
        if !self.people[at].own_rooms.contains(&room) {
            self.people[at].own_rooms.push(room);
            self.follow_from(at, room, Begin::Position(Position(1)));
        }
    }

    /// Performs a random private-room action: create a room, change its members, post, or amend a message.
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

    /// Checks that search hits exist, are sorted newest first, and are readable by the user.
    pub(super) fn check_found(&mut self, at: usize, hits: &Hits) -> Result<(), String> {
        self.counts.add("messages found", hits.hits.len() as u64);
        for hit in &hits.hits {
            self.oracle.shown(&hit.item)?;
            self.oracle.insiders.check(hit.item.room, &self.people[at].key, self.oracle.model())?;
        }
        let is_sorted = hits.hits.is_sorted_by(|one, next| one.item.lamport > next.item.lamport);
        if is_sorted { Ok(()) } else { Err(format!("search hits are out of order: {hits:?}")) }
    }

    /// Schedules another login attempt.
    pub fn log_in_soon(&mut self, at: usize) {
        if std::mem::replace(&mut self.people[at].logs_in, true) {
            return;
        }
        let rest = Span(self.people[at].rng.between(REST.0, REST.1));
        let incarnation = self.people[at].incarnation;
        self.later(rest, Happening::LogIn { person: at, incarnation });
    }

    /// Handles a successful account request.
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

    /// Handles a rejected operator request. An earlier attempt whose response was lost may still have taken effect.
    pub(super) fn operator_was_refused(&mut self, ask: &AdminAsk) {
        if let AdminAsk::Change { name, change: AccountChange::Suspended(true) } = ask {
            self.operator.suspended = name.trim_start_matches("person").parse().ok();
        }
    }

    /// Returns true if every user has an account and none is suspended.
    pub fn everybody_is_let_in(&self) -> bool {
        self.operator.at.is_none()
            || (self.operator.members == self.plan.people.count && self.operator.suspended.is_none())
    }

    /// Checks that a client may read before a server sends it events.
    pub fn check_reader(&self, server: usize, person: usize) -> Result<(), String> {
        let Some(node) = self.servers[server].node() else { return Ok(()) };
        let (state, person) = (node.state(), &self.people[person]);
        if state.auth() != Auth::Closed || is_member(state, &key_id(&person.key)) {
            return Ok(());
        }
        Err(format!("{} was sent events without permission to read", person.name))
    }
}

/// Tracks every account that was ever allowed to read each private room.
#[derive(Debug, Default)]
pub struct Insiders {
    private: BTreeSet<RoomId>,
    ever: BTreeSet<(RoomId, AccountId)>,
}

impl Insiders {
    /// Records memberships from the state after `command` was applied.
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

    /// Checks that the owner of `key` was allowed to see the room at some point.
    pub fn check(&self, room: RoomId, key: &[u8; 32], state: &State) -> Result<(), String> {
        let account = state.accounts().key(&key_id(key)).map(|key| key.account);
        if !self.private.contains(&room) || account.is_some_and(|account| self.ever.contains(&(room, account))) {
            return Ok(());
        }
        Err(format!("{account:?} was shown room {room} without ever being a member"))
    }
}

/// Checks that a command's author is authorized, based on the state before the command.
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
            return Err(format!("{user} posted in room {room} with role {standing:?} in {group:?}"));
        }
    }
    if state.auth() != Auth::Closed || key == KeyId::AGENTS || is_member(state, &key) {
        return Ok(());
    }
    Err(format!("{user} posted without permission"))
}

fn is_member(state: &State, key: &KeyId) -> bool {
    let speaker = state.accounts().person(key, Tick(0).0);
    matches!(speaker, Speaker::Account(account, _) if !account.is_suspended)
}

fn password(name: &str) -> Hidden {
    Hidden(format!("password of {name}"))
}
