//! Generates random requests. All values come from very small pools, so that collisions are frequent. The model is used
//! only to bias the choice toward requests that can succeed; any client may send any request.

use syncnet::internals::{
    AlertChange, CronSchedule, HistoryAnchor, HistoryRange, InboxFilter, MonitorChange, PersonalChange, Ping,
    PingSignal, RunId, UnreadQuery, first_post, first_post_request,
};
use syncnet::model::{
    AccountChange, AccountRequest, AccountRole, AdminRequest, AlertGroup, Amendment, EventMark, GroupMember,
    IdempotencyKey, KeySecret, KeySpec, MessageQuery, Notice, NotificationLevel, Operation, Report, Request,
    RoomChange, RoomRequest, RoomRole, Scope, Search, SecretString, Selection, StartAt, StopAt, TokenScope,
};
use syncnet::protocol::wire::auth::{invitation_id, key_id};
use syncnet::types::{Lamport, LogIndex, Position, RoomId, Seq};
use syncnet::util::rng::Rng;

use super::checker::Checker;
use super::client::{Client, Protocol};
use super::codecs::UPGRADE_HEADERS;
use super::look_alikes;
use super::model::{Context, Credential, KeyNumber, Permission, RoomKind};
use super::requests::{KEYS, SentText, Target};
use super::timeline::Message;

pub const CLUSTER_TOKEN: &str = "the-token-of-the-simulated-cluster";
pub const ROOM_PREFIX: &str = "pay";
pub const USERS: &[&str] = &["ann", "ann", "bob", "bob", "eve", "eve", "dan", "Ann", "\u{430}nn"];
/// No other request has this id.
const FIRST_POST_ID: u64 = 200_009;
const NEWCOMERS: &[&str] = &["kim", "lee", "max", "pat", "sam", "uma"];
const GUESTS: &[&str] = &["gus", "gus", "dan", "web"];
const PASSWORDS: &[&str] = &["password-1", "password-2", "password-3"];
const INVITATIONS: &[&str] = &["invitation-1", "invitation-2"];
const REPLACEMENT_KEYS: &[&str] = &["k1", "k2"];
const MENTIONS: &[&str] = &["", "", "", "", " @ann", " @bob", " @eve", " @all"];
const WORDS: &[&str] = &["red", "green", "blue", "black"];
const SETTINGS: &[(&str, &str)] = &[
    ("chat.auth", "open"),
    ("chat.auth", "open"),
    ("chat.auth", "open"),
    ("chat.auth", "accounts"),
    ("chat.auth", "closed"),
    ("chat.edit_window", "1s"),
    ("chat.edit_window", "2s"),
    ("chat.message_size_max", "1KiB"),
    ("chat.session_expiry", "1h"),
    ("cluster.election", "highest"),
    ("cluster.ordering", "home"),
    ("cluster.ordering", "home"),
    ("cluster.ordering", "leader"),
    ("cluster.election", "lcr"),
    ("cluster.leader", "sticky"),
    ("cluster.leader", "preferred"),
];
/// The request ids. They are larger than any operation's sequence number, because a rejected operation reports its
/// sequence number in the same id field.
const REQUEST_IDS: &[u64] = &[100_001, 100_002, 100_003];

/// Generates the next requests of one client.
pub struct Workload<'a> {
    pub rng: &'a mut Rng,
    pub checker: &'a mut Checker,
    pub client: &'a mut Client,
}

impl Workload<'_> {
    pub(super) fn pick<T: Clone>(&mut self, pool: &[T]) -> T {
        self.rng.pick(pool).expect("a non-empty pool").clone()
    }

    /// Picks a value from `likely` most of the time, and from `all` otherwise.
    pub(super) fn prefer<T: Clone>(&mut self, likely: &[T], all: &[T]) -> T {
        if !likely.is_empty() && self.rng.chance(85) { self.pick(likely) } else { self.pick(all) }
    }

    /// Returns false outside the integrations mix.
    fn bots_chance(&mut self, percent: u64) -> bool {
        self.checker.requests.includes_bots && self.rng.chance(percent)
    }

    /// Returns false for the seeds without cron schedules.
    fn schedules_chance(&mut self, percent: u64) -> bool {
        self.checker.requests.includes_schedules && self.rng.chance(percent)
    }

    fn context(&self) -> Context {
        Context { file_auth: self.client.sender.file_auth, time_ms: self.client.time_ms }
    }

    pub(super) fn permits(&self, permission: Permission<'_>) -> bool {
        self.client.sender.credentials.iter().any(|it| self.checker.model.permits(*it, permission, self.context()))
    }

    /// Picks a key. Most of the time, the key belongs to an account if `is_in_use` is true, and is unassigned
    /// otherwise.
    pub fn key(&mut self, is_in_use: bool) -> KeyNumber {
        // Revoked keys can never be used again, so fresh keys replace them in the pool. The most recently revoked keys
        // are still tried occasionally.
        let revoked = &self.checker.model.revoked;
        // Team tokens outlive their creators, and would fill the pool.
        let size = usize::from(KEYS) + self.checker.model.integrations.len();
        let mut likely: Vec<_> = (1..=KeyNumber::MAX).filter(|it| !revoked.contains(it)).take(size).collect();
        let all: Vec<KeyNumber> = likely.iter().chain(revoked.iter().rev().take(8)).copied().collect();
        likely.retain(|number| self.checker.model.keys.contains_key(number) == is_in_use);
        self.prefer(&likely, &all)
    }

    /// Picks one of two room names. The names change over time, because otherwise public rooms would soon hold all of
    /// them. `ahead` selects upcoming names, so that a private room often gets a name before a public room does.
    pub(super) fn room_name(&mut self, ahead: u64) -> String {
        if self.bots_chance(4) {
            return format!("@{}", self.pick(GUESTS));
        }
        let is_imitation = self.checker.requests.includes_look_alikes && self.rng.chance(40);
        let prefix = if is_imitation { "p\u{430}y" } else { self.prefer(&[ROOM_PREFIX], &["Pay"]) };
        format!("{prefix}{}", (self.client.time_ms / 3_000 + ahead + self.rng.below(2)) % 100)
    }

    pub(super) fn room(&mut self, permission: fn(RoomId) -> Permission<'static>) -> RoomId {
        let existing = self.checker.model.rooms.keys().copied();
        let likely: Vec<RoomId> =
            existing.clone().rev().filter(|room| self.permits(permission(*room))).take(3).collect();
        let all: Vec<RoomId> = existing.chain(self.checker.timelines.keys().copied()).collect();
        self.prefer(&likely, &all)
    }

    /// Picks a recent message, usually one that was posted under the client's name.
    fn message(&mut self, room: RoomId) -> Option<&Message> {
        let messages = self.checker.timelines.get(&room)?.messages.values().rev();
        let name = self.client.session.as_ref().map(|session| &*session.name).filter(|_| self.rng.chance(70));
        let recent: Vec<_> = messages.filter(|it| name.is_none_or(|name| it.item.user == name)).take(3).collect();
        self.rng.pick(&recent).copied()
    }

    pub(super) fn text(&mut self) -> String {
        format!("{} {}.", self.pick(WORDS), self.checker.requests.texts.len())
    }

    pub(super) fn password(&mut self) -> SecretString {
        SecretString(self.pick(PASSWORDS).to_string())
    }

    /// Builds a `KeySpec` whose label identifies the request in the log. Only retries of a request have the same label.
    pub(super) fn offer(&self, key: KeyNumber) -> KeySpec {
        let (number, looks_alike) = (self.checker.requests.accounts.len(), self.checker.requests.includes_look_alikes);
        let label = if looks_alike { look_alikes::label(number) } else { format!("label-{number}") };
        KeySpec { secret: KeySecret([key; 32]), label, ..KeySpec::default() }
    }

    pub fn open_session(&mut self) {
        let (key, secret) = ([self.client.key; 32], self.client.secret);
        self.client.present(Credential::Key(self.client.key));
        if self.rng.chance(50) {
            self.client.send(&Request::Identify { key: KeySecret(key) });
            self.client.is_identified = true;
        }
        let (name, is_guess) = (self.prefer(GUESTS, USERS).to_string(), self.rng.chance(85));
        // This draws no random number, so that the other steps of a seed do not depend on it.
        if self.client.is_identified && self.client.protocol == Protocol::Native && secret[0].is_multiple_of(2) {
            self.send_first_post(&name, is_guess);
        }
        self.client.send(&Request::Open { name, key, secret, lamport: Lamport(0), is_guess });
    }

    /// Offers a post to any existing room with the session that is about to be requested.
    fn send_first_post(&mut self, user: &str, is_guess: bool) {
        let (rooms, secret) = (&self.checker.model.rooms, self.client.secret);
        let Some(room) = rooms.values().nth(usize::from(secret[0] / 2) % rooms.len().max(1)) else { return };
        let (name, text) = (room.name.clone(), format!("first {}.", self.checker.requests.texts.len()));
        self.client.send(&first_post_request(FIRST_POST_ID, (user, is_guess), secret, first_post(&name, text.clone())));
        let (sender, target) = (self.client.sender.clone(), Target::Name(name, self.checker.index));
        self.checker.requests.texts.insert(text, SentText { sender, target, replacement_key: String::new() });
    }

    /// Sends a few native or WebSocket requests in one write.
    pub fn send_requests(&mut self) {
        if self.rng.chance(2) {
            // Switch the connection to another identity while keeping its session and subscriptions.
            let key = self.key(true);
            self.client.present(Credential::Key(key));
            self.client.send(&Request::Identify { key: KeySecret([key; 32]) });
        }
        let has_account = self.checker.model.keys.contains_key(&self.client.key);
        let is_operator = self.client.sender.credentials.contains(&Credential::Operator);
        let is_about_accounts = self.rng.chance(if has_account && !is_operator { 12 } else { 40 });
        for _ in 0..self.rng.between(1, 4) {
            let id = self.pick(REQUEST_IDS);
            if is_about_accounts {
                let administers = self.permits(Permission::Administer);
                let ask = match self.rng.below(100) {
                    ..10 => self.retry(),
                    roll if is_operator || roll < if administers { 40 } else { 18 } => self.admin_request(),
                    roll if roll < if has_account { 90 } else { 25 } => self.own_account_request(),
                    _ => self.login_or_registration(),
                };
                // Change the `once` values over time. Otherwise servers would treat most requests as retries and return
                // the stored result.
                let once = self.client.time_ms / 2_000 + self.rng.below(2);
                self.client.query(id, Request::Account { id, once, ask: ask.into() }, &mut self.checker.requests);
            } else if self.client.session.is_some() && self.rng.chance(78) {
                let operation = if self.rng.chance(65) { self.message_operation() } else { self.room_operation() };
                let user = self.rng.chance(2).then(|| self.pick(USERS));
                self.client.operate(operation, user, &mut self.checker.requests);
            } else {
                let request = self.read_request(id);
                self.client.query(id, request, &mut self.checker.requests);
            }
        }
        if self.rng.chance(45) {
            let operation = self.notification_operation();
            self.client.operate(operation, None, &mut self.checker.requests);
        }
        if self.rng.chance(25) {
            let id = self.pick(REQUEST_IDS);
            let request = self.notification_request(id);
            self.client.query(id, request, &mut self.checker.requests);
        }
        if self.rng.chance(30) {
            let room = self.room(Permission::Read);
            let request =
                self.pick(&[Request::Typing { room, thread: None }, Request::WatchTyping { room: Some(room) }]);
            self.client.send(&request);
        }
        if self.checker.requests.includes_files {
            self.send_file_requests();
        }
        if self.checker.requests.includes_ownership {
            super::ownership_workload::send(self);
        }
        if self.checker.requests.includes_identities {
            super::identity_workload::send(self);
        }
        if self.rng.chance(if is_operator { 40 } else { 3 }) {
            let (id, request) = (self.pick(REQUEST_IDS), self.checker.backups.request(self.rng, &self.client.sender));
            self.client.query(id, Request::Backup { id, request }, &mut self.checker.requests);
            if self.rng.chance(30) {
                let report = self.checker.backups.report(self.rng, &self.client.sender);
                self.client.query(super::backups::REPORT_ID, report, &mut self.checker.requests);
            }
        }
    }

    /// Repeats a recent account request of any client, possibly with another password.
    fn retry(&mut self) -> AccountRequest {
        let recent = self.checker.requests.accounts.iter().rev().nth(self.rng.below(6) as usize);
        let mut request = recent.map_or(AccountRequest::Whoami, |(_, request)| request.clone());
        if let AccountRequest::Login { password, .. }
        | AccountRequest::Register { password, .. }
        | AccountRequest::Administer(AdminRequest::Add { password, .. }) = &mut request
        {
            *password = self.password();
        }
        request
    }

    fn login_or_registration(&mut self) -> AccountRequest {
        let number = if self.rng.chance(85) { self.client.key } else { self.key(false) };
        let names = if self.bots_chance(30) { NEWCOMERS } else { USERS };
        let (name, password, key) = (self.pick(names).to_string(), self.password(), self.offer(number));
        if self.rng.chance(55) {
            return AccountRequest::Login { name, password, key };
        }
        let invitation = SecretString(if self.rng.chance(50) { self.pick(INVITATIONS) } else { "" }.to_string());
        AccountRequest::Register { name, password, key, invitation }
    }

    fn own_account_request(&mut self) -> AccountRequest {
        match self.rng.below(14) {
            0 => AccountRequest::Logout,
            1 | 2 => AccountRequest::Whoami,
            3 => AccountRequest::Password { old: self.password(), new: self.password() },
            4 => AccountRequest::Keys { name: self.pick(USERS).to_string() },
            5..9 => {
                let name = self.prefer(&[""], USERS).to_string();
                AccountRequest::RemoveKey { name, which: key_id(&[self.key(true); 32]).short() }
            }
            _ => {
                let scope = self.pick(&[Scope::Read, Scope::Write, Scope::Write, Scope::All, Scope::All]);
                let rooms = self.rng.chance(45).then(|| self.room_name(1).into()).into_iter().collect();
                let expires_ms =
                    if self.rng.chance(30) { self.client.time_ms + self.rng.between(500, 8_000) } else { 0 };
                let key = self.key(false);
                let add = if self.bots_chance(60) { AccountRequest::AddBot } else { AccountRequest::AddKey };
                add(KeySpec { reach: TokenScope { scope, rooms }, expires_ms, ..self.offer(key) })
            }
        }
    }

    fn admin_request(&mut self) -> AccountRequest {
        if self.checker.requests.includes_settings && self.rng.chance(15) {
            let (key, value) = self.pick(SETTINGS);
            let (key, value) = (key.to_string(), value.to_string());
            return AccountRequest::Administer(match self.rng.chance(70) {
                true => AdminRequest::Configure { key, value, force: true },
                false => AdminRequest::Settings { key },
            });
        }
        if self.checker.requests.includes_settings && self.rng.chance(20) {
            let (room, to) = (self.room_name(0), crate::sim::plan::server_id(self.rng.below(3) as usize));
            return AccountRequest::Rooms(match self.rng.below(4) {
                0 => RoomRequest::Delete { room },
                1 => RoomRequest::List { after: RoomId(0) },
                _ => RoomRequest::Move { room, to },
            });
        }
        let name = self.pick(USERS).to_string();
        let rank = self.pick(&[AccountRole::Member, AccountRole::Member, AccountRole::Administrator]);
        let password = if self.rng.chance(90) { self.password() } else { SecretString::default() };
        let code = SecretString(self.pick(INVITATIONS).to_string());
        AccountRequest::Administer(match self.rng.below(32) {
            _ if self.client.sender.credentials.iter().all(|it| *it != Credential::Operator)
                && self.bots_chance(30) =>
            {
                AdminRequest::Invite { code, uses: 3, expires_ms: self.client.time_ms + 60_000 }
            }
            _ if self.bots_chance(4) => AdminRequest::Configure {
                key: "chat.explicit_rooms".into(),
                value: self.rng.chance(40).to_string(),
                force: false,
            },
            // An operator's invitation would take the code for the rest of the run.
            14..18 if self.bots_chance(100) => {
                AdminRequest::Change { name, change: AccountChange::Rank(AccountRole::Administrator) }
            }
            0 => AdminRequest::Change { name, change: AccountChange::Deleted },
            1..9 => AdminRequest::Change { name, change: AccountChange::Suspended(self.rng.chance(24)) },
            9..12 => AdminRequest::Change { name, change: AccountChange::Rank(rank) },
            12 if self.rng.chance(50) => {
                AdminRequest::Change { name, change: AccountChange::PasswordAndRevoke(password) }
            }
            12..14 => AdminRequest::Change { name, change: AccountChange::Password(password) },
            14..18 => {
                AdminRequest::Invite { code, uses: 1, expires_ms: self.client.time_ms + self.rng.between(500, 8_000) }
            }
            18 => AdminRequest::Uninvite { which: invitation_id(&code.0).short() },
            19 if self.rng.chance(50) => AdminRequest::ResetTime { force: true },
            19 => AdminRequest::Invitations,
            20 => AdminRequest::Accounts { after: String::new() },
            21..26 => return AccountRequest::RemoveKey { name, which: key_id(&[self.key(true); 32]).short() },
            _ => AdminRequest::Add { name, password, rank },
        })
    }

    fn message_operation(&mut self) -> Operation<'static> {
        let health = self.checker.model.rooms.iter().find(|(_, room)| room.kind == RoomKind::Health).map(|(id, _)| *id);
        if let Some(room) = health.filter(|_| self.rng.chance(10)) {
            let amendment =
                self.pick(&[Amendment::Taken, Amendment::Settled, Amendment::Pinned(true), Amendment::Deleted]);
            return Operation::Amend { room, seq: Seq(1), amendment };
        }
        let (room, text) = (self.room(Permission::Post), (self.text() + self.pick(MENTIONS)).into());
        let room = self.prefer(&[room], &[RoomId::LOBBY]);
        let dedup = self.rng.chance(5).then(|| IdempotencyKey([self.rng.below(2) as u8; 16]));
        let earlier =
            self.message(room).map(|it| (it.item.seq, it.item.id(), it.text_at(Position(u64::MAX)).to_string()));
        let roll = self.rng.below(if earlier.is_some() { 20 } else { 8 });
        let (seq, id, quoted) = earlier.unwrap_or((Seq(0), String::new(), String::new()));
        let amendment = match roll {
            2 | 3 if seq.0 % 2 == 1 => {
                let notice = Notice { text, ..Notice::default() }.replying_to(Some(Seq(1 + seq.0 % 3).min(seq))).into();
                return Operation::Notify { room, notice, dedup };
            }
            ..4 => return Operation::Post { room, text, dedup },
            4..10 => {
                let key = if roll < 8 { self.pick(REPLACEMENT_KEYS).into() } else { id.into() };
                let notice = Notice { text, key, priority: self.pick(&[3, 4]), ..Notice::default() }.into();
                return Operation::Notify { room, notice, dedup };
            }
            10..13 => Amendment::Text(text),
            13..15 => Amendment::Deleted,
            15 => self.pick(&[Amendment::Taken, Amendment::Settled, Amendment::Reaction("+1".into(), true)]),
            _ => Amendment::Reminder { text: quoted.into(), every_ms: 60_000 },
        };
        Operation::Amend { room, seq, amendment }
    }

    fn notification_operation(&mut self) -> Operation<'static> {
        let roll = self.rng.below(10);
        let room = self.room(if roll < 3 { Permission::Moderate } else { Permission::Read });
        match roll {
            _ if self.rng.chance(25) => self.alert_settings_operation(room),
            _ if self.checker.model.has_level_10 && self.rng.chance(20) => super::on_call_workload::rotation(self),
            _ if self.checker.model.has_level_10 && self.rng.chance(10) => {
                match self.message(room).map(|message| message.item.seq).filter(|_| self.rng.chance(50)) {
                    Some(seq) => syncnet::internals::snooze(room, seq, 3_600_000),
                    None => {
                        let change = self.pick(&[AlertChange::Threshold(3), AlertChange::TakeLimit(None)]);
                        Operation::ConfigureAlerts { room, change: change.into() }
                    }
                }
            }
            _ if self.rng.chance(10) => {
                let (seq, is_on) = (Seq(self.rng.between(1, 3)), self.rng.chance(70));
                let follow = PersonalChange::Follow { room, thread: seq, is_on };
                let read = match is_on {
                    true => PersonalChange::UnreadReplies { room, thread: seq, replies: vec![seq] },
                    false => PersonalChange::ReadReplies { room, replies: vec![seq] },
                };
                let star = PersonalChange::Star { room, is_on };
                let all = [
                    follow,
                    read,
                    star.clone(),
                    star,
                    PersonalChange::MarkUnread { room, seq },
                    PersonalChange::FullName("A B".into()),
                ];
                Operation::Personal { change: self.pick(&all).into() }
            }
            ..3 => {
                let users = self.rng.chance(90).then(|| self.pick(USERS).into()).into_iter().collect();
                Operation::SetEscalation { room, after_ms: self.rng.between(1_000, 3_000), users }
            }
            3..5 => {
                let levels = [
                    NotificationLevel::All,
                    NotificationLevel::Mentions,
                    NotificationLevel::Left,
                    NotificationLevel::Muted,
                ];
                let level = self.rng.chance(85).then(|| self.prefer(&levels[..1], &levels));
                Operation::SetNotificationLevel { room, level }
            }
            5..7 => {
                let seq = self.message(room).map_or(Seq(1), |message| message.item.seq);
                let amendment = if roll == 5 { Amendment::Released } else { Amendment::Pinned(self.rng.chance(75)) };
                Operation::Amend { room, seq, amendment }
            }
            _ => {
                let (mut group, mut member) = (AlertGroup::default(), GroupMember::default());
                (member.is_firing, group.is_firing, group.firing) = (true, true, 1);
                group.members.push(member);
                let (key, report) = match roll {
                    7 => ("group", Report::Alerts(group)),
                    _ => (self.pick(REPLACEMENT_KEYS), Report::Version(self.rng.below(4))),
                };
                let notice = Notice { text: self.text().into(), key: key.into(), priority: 4, ..Notice::default() };
                Operation::Report { room, notice: notice.into(), report: report.into(), dedup: None }
            }
        }
    }

    fn alert_settings_operation(&mut self, room: RoomId) -> Operation<'static> {
        let change = match self.rng.below(8) {
            0 => {
                let steps = vec![(1_000, vec![self.pick(USERS).into()]), (2_000, vec!["oncall".into()])];
                AlertChange::Escalation { steps, repeat_ms: None }
            }
            1 => AlertChange::OnCall(vec![self.pick(USERS).into()]),
            2 if self.schedules_chance(50) => AlertChange::cron("job", CronSchedule::new("* * * * *", ""), Some(0)),
            2 if self.schedules_chance(50) => AlertChange::Monitor("job".into(), MonitorChange::Resume),
            2 => {
                let schedule = MonitorChange::Schedule { every_ms: 10_000, grace_ms: Some(0) };
                AlertChange::Monitor("job".into(), self.pick(&[schedule, MonitorChange::Pause, MonitorChange::Remove]))
            }
            3 | 4 => {
                let seq = self.message(room).map_or(Seq(1), |message| message.item.seq);
                return Operation::Amend {
                    room,
                    seq,
                    amendment: self.pick(&[Amendment::Settled, Amendment::Reopened]),
                };
            }
            _ => {
                let failure = PingSignal::Failure { exit_code: None, output: String::new() };
                let mut ping = Ping::new("job", self.pick(&[PingSignal::Success, failure]));
                if self.schedules_chance(60) {
                    (ping.details.schedule, ping.details.run) =
                        (Some(CronSchedule::new("@hourly", "")), Some(RunId(1)));
                } else {
                    ping.every_ms = Some(10_000);
                }
                return Operation::Ping { room, ping: ping.into() };
            }
        };
        Operation::ConfigureAlerts { room, change: change.into() }
    }

    fn notification_request(&mut self, id: u64) -> Request {
        let watch = self.rng.chance(50);
        match self.rng.below(4) {
            0 if id.is_multiple_of(2) => {
                Request::AlertChunks { id, after: (RoomId(0), Seq(0)), known: Vec::new(), watch }
            }
            0 => Request::Alerts { id, after: (RoomId(0), Seq(0)), watch },
            1 if id.is_multiple_of(3) => Request::Threads { id, before: watch.then_some(Lamport(1_000)) },
            2 if id.is_multiple_of(2) => {
                let (mut query, rooms) = (UnreadQuery::default(), &self.checker.model.rooms);
                query.room = rooms.keys().copied().nth(id as usize % (2 * rooms.len()));
                (query.since, query.watch) =
                    (rooms.keys().last().map(|it| LogIndex(it.0)).filter(|_| self.rng.chance(50)), watch);
                Request::Unread { id, query }
            }
            2 if !watch => {
                let mut filter = InboxFilter::default();
                filter.before = self.pick(&[Lamport(1_000), Lamport(1 << 40)]);
                Request::EarlierInbox { id, filter }
            }
            1 | 2 => Request::Inbox { id, from: self.pick(&[StartAt::Last(10), StartAt::After(Lamport(0))]), watch },
            _ => {
                let rooms: Vec<_> = self.checker.model.escalations.keys().copied().collect();
                let room = self.rng.pick(&rooms).copied();
                if self.rng.chance(60) {
                    return Request::NotificationSettings { id, room };
                }
                Request::AlertSettings { id, room: room.filter(|_| self.rng.chance(50)), after: None }
            }
        }
    }

    fn room_operation(&mut self) -> Operation<'static> {
        let (name, new_name, principal) =
            (self.room_name(0).as_str().into(), self.room_name(1).as_str().into(), self.pick(USERS).into());
        let room = if self.rng.chance(70) { self.room(Permission::Moderate) } else { self.room(Permission::Read) };
        match self.rng.below(32) {
            ..4 => Operation::Create { room: name, or_find: self.rng.chance(80) },
            4..7 => Operation::Join { room: name },
            7..12 => Operation::Gather { name: self.rng.chance(85).then_some(new_name), people: vec![principal] },
            12..15 => Operation::Change { room, change: RoomChange::Name(self.pick(&[name, new_name])) },
            15..17 => Operation::Change { room, change: RoomChange::Archived(self.rng.chance(30)) },
            17..19 => Operation::Change { room, change: RoomChange::Deleted },
            19 => Operation::Topic { room, text: self.pick(WORDS).into() },
            20 => Operation::Leave { room },
            _ => Operation::Place {
                room,
                person: principal,
                standing: self.rng.chance(70).then(|| self.pick(&RoomRole::ALL)),
            },
        }
    }

    fn read_request(&mut self, id: u64) -> Request {
        let room =
            if self.rng.chance(70) { self.room(Permission::Read) } else { self.room(|_| Permission::Administer) };
        let name = self.room_name(0);
        match self.rng.below(14) {
            9 | 13 if id.is_multiple_of(2) => {
                let at = self.pick(&[HistoryAnchor::End, HistoryAnchor::Message(Seq(2))]);
                Request::Messages {
                    id,
                    query: MessageQuery::new(room, Selection::History(HistoryRange::new(at, 4, 4))),
                }
            }
            12 | 13 => {
                let seq = Seq(self.rng.between(1, 3));
                let selections = [Selection::Pinned, Selection::Thread(seq), Selection::Numbers(vec![Seq(5), seq])];
                Request::Messages { id, query: MessageQuery::new(room, self.pick(&selections)) }
            }
            0 if id.is_multiple_of(2) => self.pick(&[
                Request::Users { id, after: String::new() },
                Request::Profiles { id, names: vec!["ann".into()] },
            ]),
            0 if id.is_multiple_of(3) => {
                Request::ChangedRooms { id, after: RoomId(0), within_ms: 1000, include: vec![room] }
            }
            0 => Request::Rooms { id, after: RoomId(0) },
            1 => Request::OwnRooms { id },
            3 if id.is_multiple_of(2) => {
                Request::CheckHistory { id, mark: EventMark::new(room, Position(1), Lamport(0), 0) }
            }
            2 | 3 => Request::Who { id, room },
            4..7 => Request::Lookup { id, name, fresh: self.rng.chance(50) },
            7 => {
                // A search inside words reads the entries of all rooms.
                let word = self.pick(WORDS).replace("green", "contains:ree");
                let (words, room) = (vec![word], self.rng.chance(30).then_some(name));
                let search = Search { words, room, ..Search::default() };
                if self.checker.requests.includes_files && self.rng.chance(50) {
                    return Request::SearchFiles { id, search, before: None };
                }
                Request::Search { id, search, before: None }
            }
            8 | 9 => Request::Subscribe { id, room, from: StartAt::Last(5), until: StopAt::Forever },
            _ => Request::Subscribe {
                id,
                room,
                from: StartAt::Position(Position(1)),
                until: self.pick(&[StopAt::Now, StopAt::Here]),
            },
        }
    }

    /// Picks the credential of an HTTP request, usually `key`, and returns the request's headers.
    pub(super) fn http_headers(&mut self, key: KeyNumber, is_local: bool) -> String {
        let bearer = |token: &str| format!("Authorization: Bearer {token}\r\n");
        let anonymous = if is_local { Credential::Anonymous } else { Credential::Invalid };
        let (credential, headers) = match self.rng.below(16) {
            0 => (Credential::Invalid, "X-Forwarded-For: 192.0.2.1\r\n".to_string()),
            1 => (anonymous, bearer("wrong")),
            2 | 3 => (anonymous, String::new()),
            4 | 5 => (Credential::ClusterToken, bearer(CLUSTER_TOKEN)),
            _ => (Credential::Bearer(key), bearer(&KeySecret([key; 32]).token())),
        };
        self.client.sender.credentials = vec![credential];
        headers + "Host: localhost\r\n"
    }

    /// Sends an HTTP request with a randomly chosen credential. Returns true if the request starts a stream, in which
    /// case no further request may be sent on the connection.
    pub fn send_http_request(&mut self, is_local: bool) -> bool {
        if self.rng.chance(12) && super::on_call_workload::send_http_request(self, is_local) {
            return false;
        }
        let (key, name) = (self.key(true), self.room_name(0));
        let mut bound: Vec<String> =
            self.checker.model.keys.get(&key).iter().flat_map(|key| key.rooms.keys().cloned()).collect();
        // An adopted bot keeps posting to the names of its former owner's rooms.
        if let Some(owner) =
            self.checker.model.keys.get(&key).and_then(|key| key.recipient).filter(|_| bound.is_empty())
        {
            bound.extend(self.checker.model.private_names.keys().filter(|it| it.0 == owner).map(|it| it.1.clone()));
        }
        let room = self.prefer(&bound, &[name]);
        let mut headers = self.http_headers(key, is_local);
        if self.rng.chance(25) {
            let (other, format, poll) = (self.room_name(1), self.pick(&["json", "sse", "ws"]), self.rng.below(2));
            let rooms = look_alikes::encode(&if self.rng.chance(30) { format!("{room},{other}") } else { room });
            headers += if format == "ws" { UPGRADE_HEADERS } else { "" };
            self.client
                .sent
                .extend(format!("GET /{rooms}/{format}?since=all&poll={poll} HTTP/1.1\r\n{headers}\r\n").bytes());
            return true;
        }
        let text = self.text();
        let (path, body, key) = match (self.rng.below(5), self.pick(REPLACEMENT_KEYS)) {
            (0, _) => (format!("/hooks/slack/{room}"), format!(r#"{{"text":"{text}"}}"#), ""),
            (1, _) => ("/".to_string(), format!(r#"{{"topic":"{room}","message":"{text}"}}"#), ""),
            (2, _) => (format!("/{room}"), text.clone(), ""),
            (_, key) => (format!("/{room}/{key}"), text.clone(), key),
        };
        let path = look_alikes::encode(&path);
        headers += if self.rng.chance(20) { "Idempotency-Key: 1\r\n" } else { "" };
        self.client
            .sent
            .extend(format!("POST {path} HTTP/1.1\r\n{headers}Content-Length: {}\r\n\r\n{body}", body.len()).bytes());
        let (sender, target) = (self.client.sender.clone(), Target::Name(room, self.checker.index));
        self.checker.requests.texts.insert(text, SentText { sender, target, replacement_key: key.to_string() });
        false
    }
}
