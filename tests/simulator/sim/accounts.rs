//! The workload for a closed cluster: an operator creates an account for every user, users log in, and occasionally one
//! is suspended for a while. Unauthorized users must neither post nor receive anything.

use std::collections::BTreeSet;

use syncnet::chat::State;
use syncnet::chat::accounts::Principal as Speaker;
use syncnet::chat::command::{Command, KeyId};
use syncnet::client::core::calls::{Call, Input, Query, room_name, user_name};
use syncnet::model::{
    AccountChange, AccountRequest, AccountRole, AdminRequest, Amendment, AuthMode, Hits, KeySecret, KeySpec, Operation,
    Privacy, RoomChange, RoomRole, Search, SecretString, SequencedOperation, StartAt,
};
use syncnet::protocol::wire::auth::{key_id, operator_key};
use syncnet::types::{AccountId, Position, RoomId, Seq, Span, Tick};

use super::clients::{PendingRequest, SimClient};
use super::world::{SimEvent, World};

/// The minimum and maximum pause between operator actions or login attempts, in microseconds.
const PAUSE: (u64, u64) = (200_000, 1_500_000);

/// The state of the simulated operator.
#[derive(Debug, Default)]
pub struct Operator {
    /// The operator's client index.
    pub at: Option<usize>,
    /// The number of accounts created so far.
    accounts_created: usize,
    suspended: Option<usize>,
}

impl World {
    pub fn start_operator(&mut self) {
        if self.plan.config.chat.auth != AuthMode::Closed {
            return;
        }
        let servers = self.in_service();
        let key = operator_key(&self.plan.config.name, self.plan.config.secrets.first());
        self.operator.at = Some(self.add_client_with_key("operator", &servers, true, key));
        self.schedule_after(Span(PAUSE.0), SimEvent::OperatorAction);
    }

    /// Sends the operator's next request, if the previous one has completed.
    pub fn next_operator_action(&mut self) {
        let Some(at) = self.operator.at else { return };
        let pause = Span(self.clients[at].rng.between(PAUSE.0, PAUSE.1));
        self.schedule_after(pause, SimEvent::OperatorAction);
        if !self.clients[at].is_idle() {
            return;
        }
        let name = |client: usize| format!("person{client}");
        let suspend = |client, is_suspended| {
            let change = AccountChange::Suspended(is_suspended);
            AdminRequest::Change { name: name(client), change }
        };
        let request = match self.operator.suspended {
            _ if self.operator.accounts_created < self.plan.workload.count => {
                let name = name(self.operator.accounts_created);
                AdminRequest::Add { password: password(&name), name, rank: AccountRole::Member }
            }
            // Lift the suspension even after fault injection has ended, because every client must eventually be served.
            Some(client) => suspend(client, false),
            None if !self.faults_active => return,
            None => {
                let client = self.clients[at].rng.below(self.plan.workload.count as u64) as usize;
                // A suspension ends the session that would tell a sender the outcome of its first post.
                let sender = self.clients.iter().position(SimClient::awaits_first_post);
                self.coverage.add("suspensions during a first post", u64::from(sender.is_some()));
                suspend(sender.unwrap_or(client), true)
            }
        };
        let pending = PendingRequest::Admin(request.clone());
        self.send_account_request(at, pending, AccountRequest::Administer(request));
    }

    /// Logs in with a password after a rejection.
    pub fn log_in(&mut self, at: usize, incarnation: u64) {
        let client = &mut self.clients[at];
        if client.incarnation != incarnation || client.closed {
            return;
        }
        client.login_scheduled = false;
        let key = KeySecret(client.key);
        // Failed password attempts are rate limited, so wait until the login can succeed.
        if at >= self.operator.accounts_created || self.operator.suspended == Some(at) {
            return self.schedule_login(at);
        }
        let name = format!("person{at}");
        let key = KeySpec { secret: key, label: "simulated".to_string(), ..KeySpec::default() };
        self.send_account_request(
            at,
            PendingRequest::Login,
            AccountRequest::Login { password: password(&name), name, key },
        );
    }

    fn send_account_request(&mut self, at: usize, pending: PendingRequest, request: AccountRequest) {
        let ticket = self.clients[at].ticket(pending);
        self.clients[at].call(Call::Ask { ticket, question: Query::Account(request) });
        self.step_client(at, Input::Timer);
    }

    /// Subscribes a client to a private room and adds the room to the client's list of targets, whether or not the
    /// client is authorized to use it.
    pub(super) fn enter_private_room(&mut self, at: usize, room: RoomId) {
        if !self.clients[at].private_rooms.contains(&room) {
            self.clients[at].private_rooms.push(room);
            self.follow_from(at, room, StartAt::Position(Position(1)));
        }
    }

    /// Performs a random private-room action: create a room, change its members, post, or amend a message.
    pub(super) fn private_room_action(&mut self, at: usize) {
        if let Some(&guessed) = self.oracle.private_access.private.last()
            && self.clients[at].rng.chance(5)
        {
            self.coverage.increment("private ids guessed");
            self.enter_private_room(at, guessed);
        }
        let count = self.plan.workload.count as u64;
        let client = &mut self.clients[at];
        client.messages += 1;
        let text = format!("{at}/{}/{} private", client.incarnation, client.messages);
        let other = user_name(&format!("person{}", client.rng.below(count)));
        let room = client.rng.pick(&client.private_rooms).copied();
        let operation = match (room, client.rng.below(12)) {
            (None, _) | (_, 0) => {
                let name = client.rng.chance(50).then(|| room_name(&format!("secret{}", client.rng.below(3))));
                Operation::Gather { name, people: vec![other] }
            }
            (Some(room), 1..=5) => Operation::Post { room, text: text.into(), dedup: None },
            (Some(room), 6 | 7) => {
                let role = client.rng.pick(&RoomRole::ALL).copied().filter(|_| client.rng.chance(80));
                Operation::Place { room, person: other, standing: role }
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
                let amendment = client.rng.pick(&amendments).cloned().unwrap_or(Amendment::Settled);
                Operation::Amend { room, seq: Seq(client.rng.between(1, 5)), amendment }
            }
            (Some(room), _) => {
                let changes = [
                    RoomChange::Name(room_name("other")),
                    RoomChange::Archived(client.rng.chance(30)),
                    RoomChange::Deleted,
                ];
                let change = client.rng.pick(&changes).cloned().unwrap_or(RoomChange::Archived(true));
                Operation::Change { room, change }
            }
        };
        if let Some(room) = room {
            let seq = Seq(client.rng.between(1, 5));
            client.call(Call::Seen(room, seq));
        }
        if client.rng.chance(10) {
            let ticket = client.ticket(PendingRequest::Search);
            let search = Search { words: vec!["private".to_string()], ..Search::default() };
            return client.call(Call::Ask { ticket, question: Query::Search { search, before: None } });
        }
        let ticket = client.ticket(PendingRequest::Private);
        client.call(Call::Submit { ticket, act: operation, deadline: None });
    }

    /// Checks that search hits exist, are sorted newest first, and are readable by the user.
    pub(super) fn check_search_hits(&mut self, at: usize, hits: &Hits) -> Result<(), String> {
        self.coverage.add("messages found", hits.hits.len() as u64);
        for hit in &hits.hits {
            self.oracle.check_delivered(&hit.item)?;
            self.oracle.private_access.check(hit.item.room, &self.clients[at].key, self.oracle.model())?;
        }
        let is_sorted = hits.hits.is_sorted_by(|one, next| one.item.lamport > next.item.lamport);
        if is_sorted { Ok(()) } else { Err(format!("search hits are out of order: {hits:?}")) }
    }

    /// Schedules another login attempt.
    pub fn schedule_login(&mut self, at: usize) {
        if std::mem::replace(&mut self.clients[at].login_scheduled, true) {
            return;
        }
        let pause = Span(self.clients[at].rng.between(PAUSE.0, PAUSE.1));
        let incarnation = self.clients[at].incarnation;
        self.schedule_after(pause, SimEvent::LogIn { client: at, incarnation });
    }

    /// Handles a successful account request.
    pub(super) fn account_changed(&mut self, at: usize, pending: &PendingRequest) {
        match pending {
            PendingRequest::Login => {
                self.coverage.increment("logins");
                let name = format!("person{at}");
                self.clients[at].call(Call::OpenAs(name));
            }
            PendingRequest::Admin(AdminRequest::Add { .. }) => self.operator.accounts_created += 1,
            PendingRequest::Admin(AdminRequest::Change { name, change: AccountChange::Suspended(is_suspended) }) => {
                let client = name.trim_start_matches("person").parse().ok();
                self.operator.suspended = client.filter(|_| *is_suspended);
                self.coverage.add("suspensions", u64::from(*is_suspended));
            }
            _ => {}
        }
    }

    /// Handles a rejected or abandoned operator request. An earlier attempt whose response was lost may still have taken effect.
    pub(super) fn on_operator_rejected(&mut self, request: &AdminRequest) {
        if let AdminRequest::Change { name, change: AccountChange::Suspended(true) } = request {
            self.operator.suspended = name.trim_start_matches("person").parse().ok();
        }
    }

    /// Returns true if every user has an account and none is suspended.
    pub fn all_accounts_active(&self) -> bool {
        self.operator.at.is_none()
            || (self.operator.accounts_created == self.plan.workload.count && self.operator.suspended.is_none())
    }

    /// Checks that the client has permission to read. Called before a server sends events to the client.
    pub fn check_reader(&self, server: usize, client: usize) -> Result<(), String> {
        let Some(node) = self.servers[server].node() else { return Ok(()) };
        let (state, client) = (node.state(), &self.clients[client]);
        if state.auth() != AuthMode::Closed || is_member(state, &key_id(&client.key)) {
            return Ok(());
        }
        Err(format!("{} was sent events without permission to read", client.name))
    }
}

/// Tracks every account that was ever allowed to read each private room.
#[derive(Debug, Default)]
pub struct PrivateRoomAccess {
    private: BTreeSet<RoomId>,
    ever: BTreeSet<(RoomId, AccountId)>,
}

impl PrivateRoomAccess {
    /// Records memberships from the state after `command` was applied.
    pub fn record(&mut self, command: &Command<'_>, state: &State) {
        let room = match command.operation().map(|operation| &operation.act) {
            Some(Operation::Gather { .. }) => Some(RoomId(state.applied().0)),
            Some(Operation::Place { room, .. }) => Some(*room),
            _ => None,
        };
        let group = room.and_then(|room| Some((room, state.room(room)?.group.as_deref()?)));
        if let Some((room, group)) = group.filter(|(_, group)| group.privacy != Privacy::Everybody) {
            self.private.insert(room);
            let people = group.roles().filter(|(_, role)| *role > RoomRole::Banned);
            self.ever.extend(people.map(|(client, _)| (room, client)));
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
pub fn check_author(state: &State, command: &Command<'_>, time_ms: u64) -> Result<(), String> {
    let Some(SequencedOperation { head, user, act: operation }) = command.operation() else { return Ok(()) };
    let key = state.session(head.session).map_or(KeyId::default(), |session| session.key);
    if let Operation::Post { room, .. } = syncnet::internals::unnamed(operation)
        && let Some(group) = state.room(*room).and_then(|room| room.group.as_deref())
    {
        let role = match state.accounts().principal(&key, time_ms) {
            Speaker::Account(account, _) | Speaker::Bot(account, _)
                if account.rank == AccountRole::Administrator && group.privacy == Privacy::Everybody =>
            {
                Some(RoomRole::Owner)
            }
            Speaker::Account(account, _) | Speaker::Bot(account, _) => group.role(account.id),
            _ => None,
        };
        if group.is_archived || role.map_or(group.privacy != Privacy::Everybody, |is| is < RoomRole::Member) {
            return Err(format!("{user} posted in room {room} with role {role:?} in {group:?}"));
        }
    }
    if state.auth() != AuthMode::Closed || key == KeyId::PROXY || is_member(state, &key) {
        return Ok(());
    }
    Err(format!("{user} posted without permission"))
}

fn is_member(state: &State, key: &KeyId) -> bool {
    let identity = state.accounts().principal(key, Tick(0).0);
    matches!(identity, Speaker::Account(account, _) | Speaker::Bot(account, _) if !account.is_suspended)
}

fn password(name: &str) -> SecretString {
    SecretString(format!("password of {name}"))
}
