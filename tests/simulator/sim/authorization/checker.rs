//! Follows the committed log, checks every command that succeeded, and keeps a copy of the model for every log
//! position.
//!
//! A replica of the real state machine is used only to get the result of each command. The checks never read the
//! replica's state, except to see whether a cancellation has removed a file, which rooms an adopted bot has joined, and whom a
//! rotation has put on call.

use std::collections::{BTreeMap, BTreeSet};

use syncnet::chat::command::{self, AccountCommand, Change, Command, KeyId, LeaderCommand, ServerCommand, Stamp};
use syncnet::chat::{OperationStatus, Reply, ServerFileCommand, State};
use syncnet::config::Setting;
use syncnet::consensus::message::{Entry, EntryKind};
use syncnet::internals::{IdentityChange, OwnershipChange, snooze_ms, users_on_call};
use syncnet::model::{Amendment, AuthMode, Operation, Outcome, Report, RoomEvent, RoomRole, SequencedOperation};
use syncnet::protocol::wire::entry;
use syncnet::types::{AccountId, ClientSeq, FeatureLevel, Lamport, LogIndex, RoomId, SessionId};

use super::backups::Backups;
use super::files::{self, FileHints};
use super::model::{Context, Credential, Model, Permission, Room, RoomKind};
use super::operations::{self, Actor};
use super::requests::{Requests, SentText, Target, key_number};
use super::timeline::{Author, Message, Timeline};
use super::{
    credentials, denials, destinations, identities, integrations, links, look_alikes, monitors, names, passwords,
};
use crate::sim::coverage::Coverage;

pub const ROTATION_USER: &str = "on-call rotation";
/// The log entries within which a leader must post an announcement.
const ANNOUNCEMENT_ENTRIES_MAX: u64 = 200;

pub struct Checker {
    pub requests: Requests,
    pub backups: Backups,
    pub files: FileHints,
    pub model: Model,
    /// The account name and the code of every pairing, including those that have ended.
    pub pairing_codes: Vec<(String, String)>,
    pub timelines: BTreeMap<RoomId, Timeline>,
    /// Every event that carries a message text.
    pub events: BTreeMap<Lamport, RoomEvent<'static>>,
    /// The rooms in which audit entries are repeated as notices to a user.
    pub notices: BTreeMap<Lamport, RoomId>,
    /// The index of the last log entry that was checked.
    pub index: LogIndex,
    /// Retention has removed the entries up to this index.
    pub trimmed: LogIndex,
    /// The model after each command that changed it.
    history: Vec<(LogIndex, Model)>,
    pub replica: State,
    sessions: BTreeMap<SessionId, Credential>,
    /// Commands that have succeeded. A retry reports the same result and has no effect.
    done_operations: BTreeSet<(SessionId, ClientSeq)>,
    done_tickets: BTreeSet<u64>,
    denied_operations: BTreeSet<(SessionId, ClientSeq)>,
    /// What the administrators have yet to be told, with the log position of its cause.
    unannounced: Vec<(LogIndex, String)>,
}

impl Checker {
    pub fn new() -> Checker {
        let rooms = [(RoomId::LOBBY, Room::new("lobby", RoomKind::Public))].into();
        let model = Model { rooms, edit_window_ms: 3_600_000, ..Model::default() };
        Checker {
            requests: Requests::default(),
            backups: Backups::default(),
            files: FileHints::default(),
            history: vec![(LogIndex(0), model.clone())],
            model,
            pairing_codes: Vec::new(),
            timelines: BTreeMap::new(),
            events: BTreeMap::new(),
            notices: BTreeMap::new(),
            index: LogIndex(0),
            trimmed: LogIndex(0),
            replica: State::new(),
            sessions: BTreeMap::new(),
            done_operations: BTreeSet::new(),
            done_tickets: BTreeSet::new(),
            denied_operations: BTreeSet::new(),
            unannounced: Vec::new(),
        }
    }

    /// Returns every version of the model between the log positions `from` and `to` (inclusive), newest first.
    pub fn models(&self, from: LogIndex, to: LogIndex) -> impl Iterator<Item = &Model> {
        let end = |position| self.history.partition_point(|(index, _)| *index <= position);
        self.history[end(from) - 1..end(to)].iter().rev().map(|(_, model)| model)
    }

    pub fn apply(&mut self, entry: &Entry, counts: &mut Coverage, trace: bool) -> Result<(), String> {
        self.check_entry(entry, counts, trace)?;
        self.backups.on_committed(entry, self.replica.digest());
        Ok(())
    }

    fn check_entry(&mut self, entry: &Entry, counts: &mut Coverage, trace: bool) -> Result<(), String> {
        self.index = entry.index;
        if entry.kind != EntryKind::Command {
            self.replica.skip(entry.index);
            return Ok(());
        }
        self.replica.begin(entry.index);
        for opened in entry::parse_commands(&entry.payload).map_err(|error| error.to_string())? {
            let (stamp, command) = opened.map_err(|error| error.to_string())?;
            let kind = self.command(&stamp, &command);
            if trace {
                println!("entry {} at {}: {kind:?}: {command:?}", entry.index, stamp.time_ms);
            }
            counts.increment(kind.map_err(|text| format!("{text}; entry {}: {command:?}", entry.index))?);
            self.files.listed = self.replica.file_holders().map(|(file, _)| file).collect();
            if self.model.level_9_at.is_none() && self.replica.level() >= FeatureLevel(9) {
                self.model.level_9_at = Some(entry.index);
                self.timelines.values_mut().for_each(|timeline| timeline.identify_assignees(&self.model));
            }
            self.model.has_level_10 = self.replica.level() >= FeatureLevel(10);
            names::pin_tokens(&mut self.model);
            links::observe(&mut self.model, entry.index, stamp.time_ms);
            let overdue = self.unannounced.first().filter(|(at, _)| at.0 + ANNOUNCEMENT_ENTRIES_MAX < entry.index.0);
            ensure!(overdue.is_none(), "the administrators were not told of {overdue:?}");
            let [invitations, links] = self.model.end_grants();
            let valid = self.model.invitations.iter().filter(|(_, it)| stamp.time_ms < it.expires_ms);
            self.requests.invitation_valid_at.extend(valid.map(|(code, _)| (code.clone(), entry.index)));
            counts.add("invitations ended with their issuer", invitations as u64);
            counts.add("reset links ended with their issuer", links as u64);
            integrations::check_post_only(&self.model)
                .and(identities::check_invariants(&self.model))
                .map_err(|text| format!("{text}; entry {}: {command:?}", entry.index))?;
            if let Some((_, last)) = self.history.last().filter(|(_, last)| *last != self.model) {
                look_alikes::check(last, &self.model)
                    .map_err(|text| format!("{text}; entry {}: {command:?}", entry.index))?;
                if trace {
                    println!("model {}: {:?}", entry.index, self.model);
                }
                self.history.push((entry.index, self.model.clone()));
            }
        }
        Ok(())
    }

    fn command(&mut self, stamp: &Stamp, command: &Command<'_>) -> Result<&'static str, String> {
        let applied = self.replica.command(stamp, command);
        let mut items = applied.items.iter().filter_map(|place| command.event(stamp, *place));
        let item = items.find(|item| item.subject().0 > 0);
        self.events.extend(item.clone().map(|item| (item.lamport, item.into_owned())));
        match (syncnet::internals::bare(command), &applied.result, &item) {
            (Command::Open(open), Reply::Opened { result: Ok(session), .. }, _) => {
                let is_server = open.key == KeyId::PROXY;
                let credential =
                    if is_server { Credential::ClusterToken } else { Credential::Key(key_number(open.key)?) };
                self.sessions.insert(*session, credential);
                Ok("sessions opened")
            }
            (_, Reply::Act { session, seq, fate: OperationStatus::Outcome(Outcome::Refused(code)) }, None)
                if self.denied_operations.insert((*session, *seq))
                    && denials::is_denial(code.name())
                    && let Some(SequencedOperation { user, act, .. }) = command.operation() =>
            {
                let credential = *self.sessions.get(session).ok_or("the session was never opened")?;
                let context = Context { file_auth: AuthMode::Open, time_ms: stamp.time_ms };
                let checked = denials::check_operation(self, Actor::new(&self.model, credential, context), user, act);
                checked.map(|()| code.name()).map_err(|text| format!("{text} with {code:?}"))
            }
            (_, Reply::Act { fate: OperationStatus::Outcome(Outcome::Refused(code)), .. }, None)
            | (_, Reply::Account { result: Err(code), .. }, None) => Ok(code.name()),
            (_, Reply::Act { session, seq, fate: OperationStatus::Outcome(outcome) }, _)
                if let Some(operation) = command.operation()
                    && self.done_operations.insert((*session, *seq)) =>
            {
                self.operation(operation, outcome, item.as_ref(), stamp.time_ms)
            }
            (Command::Account(command), ..) if let Change::TakeAlert(take) = &command.change => {
                let Some(event) = &item else { return Ok("other commands") };
                let context = Context { file_auth: AuthMode::Open, time_ms: stamp.time_ms };
                let (model, actor) = destinations::link_actor(self, take, context)?;
                ensure!(model.account_named(&event.user) == actor.account, "a link took an alert as {}", event.user);
                self.model.thread_followers.extend(actor.account.map(|account| (account, event.room)));
                let timeline = self.timelines.entry(event.room).or_default();
                timeline.amend(&model, actor, (event, self.index), &Amendment::Taken).map(|_| "alerts taken by link")
            }
            (Command::Account(change), Reply::Account { ticket, result: Ok(()) }, _)
                if self.done_tickets.insert(*ticket) =>
            {
                self.account_change(change, stamp, item.as_ref(), items.find(|item| item.seq.0 > 0))
            }
            (Command::Leader(LeaderCommand::Remind { room, seq, .. }), _, Some(item)) => {
                self.timelines.entry(*room).or_default().remind(&self.model, *seq, item, self.index)
            }
            (Command::Leader(LeaderCommand::Escalate { room, seq, .. }), _, Some(item)) => {
                let (_, accounts) = self.model.escalations.get(room).ok_or("the room has no escalation")?;
                let accounts =
                    Vec::from_iter(accounts.iter().chain(self.model.on_call.get(room).into_iter().flatten()).copied());
                self.timelines.entry(*room).or_default().escalate(*seq, item, &accounts, self.index)
            }
            (Command::Leader(LeaderCommand::Notice(notice)), ..) if notice.user == ROTATION_USER => {
                self.change_shift(notice.room, item.as_ref())
            }
            (Command::Leader(LeaderCommand::Notice(notice)), _, Some(item)) => {
                if notice.user == "cluster health" {
                    let room = self.model.rooms.entry(item.room).or_insert_with(|| Room::new("", RoomKind::Health));
                    ensure!(room.kind == RoomKind::Health, "a health alert was posted in {room:?}");
                }
                let room = self.model.rooms.get(&item.room).ok_or("a monitor posted in a missing room")?;
                ensure!(!room.is_archived, "a monitor posted in an archived room");
                let is_for_administrators = room.kind == RoomKind::Audit && notice.text.starts_with("@all");
                let told =
                    self.unannounced.iter().position(|(_, text)| is_for_administrators && notice.text.contains(text));
                if let Some(at) = told {
                    self.unannounced.remove(at);
                }
                let mut message = Message::new(item, Author::Other(Credential::Operator), &notice.key, self.index);
                message.pingers = monitors::named_senders(&self.model, notice)?;
                let kind =
                    if notice.user == "account changes" { "account changes announced" } else { "notices of monitors" };
                self.timelines.entry(item.room).or_default().post(message).map(|_| kind)
            }
            (Command::Leader(LeaderCommand::ReleaseAlert { room, alert, .. }), _, Some(_)) => {
                self.timelines.entry(*room).or_default().check_release(&self.model, *alert)
            }
            (Command::Leader(LeaderCommand::Admit { auth }), ..) => {
                if !self.model.is_auth_recorded {
                    self.model.auth = *auth;
                }
                Ok("changes of the replicated auth")
            }
            (Command::Leader(LeaderCommand::RecordSettings(settings)), ..) => {
                for setting in settings.iter() {
                    if let (Setting::Auth(auth), false) = (setting, self.model.is_auth_recorded) {
                        ensure!(auth >= self.model.auth, "the leader relaxed auth while recording the settings");
                        (self.model.auth, self.model.is_auth_recorded) = (auth, true);
                    }
                }
                Ok("settings recorded")
            }
            (Command::Leader(LeaderCommand::Trim { index }), ..) => {
                self.trimmed = self.trimmed.max(*index);
                self.timelines.values_mut().for_each(|timeline| timeline.trim(*index));
                Ok("other commands")
            }
            (Command::Server(ServerCommand::BackedUp { index }), _, None) => self.backups.check_record(*index),
            (Command::Server(ServerCommand::BackupResult(result)), _, None) => self.backups.check_result(result),
            (Command::Server(ServerCommand::Files(ServerFileCommand::Stored { copies, .. })), _, None) => {
                self.files.contents.extend(copies.iter().cloned());
                Ok("other commands")
            }
            (_, _, None) => Ok("other commands"),
            (_, result, Some(_)) => Err(format!("a retry or unknown command changed a timeline, with {result:?}")),
        }
    }

    /// Checks that a rotation puts only readers on call, and adds its notice if it has one.
    fn change_shift(&mut self, room: RoomId, item: Option<&RoomEvent<'_>>) -> Result<&'static str, String> {
        let on_call = users_on_call(&self.replica, room).to_vec();
        self.model.on_call.insert(room, on_call.clone());
        let Some(item) = item else { return Ok("other commands") };
        ensure!(on_call.iter().all(|it| self.model.is_reader(*it, room)), "a rotation has put a non-reader on call");
        ensure!(!self.model.rooms[&room].is_archived, "a rotation posted in an archived room");
        let message = Message::new(item, Author::Other(Credential::Operator), "", self.index);
        self.timelines.entry(room).or_default().post(message).map(|_| "changes of shift")
    }

    fn account_change(
        &mut self,
        change: &AccountCommand<'_>,
        stamp: &Stamp,
        audit: Option<&RoomEvent<'_>>,
        notice: Option<RoomEvent<'_>>,
    ) -> Result<&'static str, String> {
        let before = self.model.clone();
        let mut kind = credentials::apply(&mut self.model, &self.requests, change, (self.index, stamp.time_ms))?;
        passwords::check_change(&before, &self.model, change)?;
        if let Some(text) = passwords::expected_announcement(&before, &self.model, change) {
            self.unannounced.push((self.index, text));
            kind = if matches!(change.change, Change::AddKey { .. }) { "emergency logins" } else { kind };
        }
        if let Change::Identity(IdentityChange::Pair { account, .. }) = &change.change {
            self.pairing_codes.push((change.name.to_string(), self.model.pairings[account].0.clone()));
        }
        let adopted = AccountId(self.index.0);
        if let Change::Ownership(OwnershipChange::Adopt { owner, .. }) = change.change
            && self.model.integrations != before.integrations
        {
            let joined = Vec::from_iter(self.replica.rooms_of(adopted).map(|room| room.id));
            kind = integrations::join_rooms(&mut self.model, &self.timelines, [owner, adopted], &joined)?;
        }
        let Some(item) = audit else {
            // The simulated hashes have no salt, so a link that is used to set the same password ends without an entry.
            let is_unchanged = self.model.accounts == before.accounts
                && (&self.model.keys, self.model.auth) == (&before.keys, before.auth)
                && self.model.destinations == before.destinations
                && (&self.model.emergency_accounts, self.model.has_passwords_off)
                    == (&before.emergency_accounts, before.has_passwords_off)
                && (self.model.rooms.len() == before.rooms.len() || !before.has_level_10)
                && (&self.model.identities, &self.model.pairings) == (&before.identities, &before.pairings)
                && self.model.reset_links.iter().all(|(account, link)| before.reset_links.get(account) == Some(link));
            ensure!(is_unchanged, "an account change has no audit entry");
            return Ok(kind);
        };
        self.account_notice(change, &before, notice)?;
        let room = self.model.rooms.entry(item.room).or_insert_with(|| Room::new("", RoomKind::Audit));
        ensure!(room.kind == RoomKind::Audit, "an audit entry was posted in {room:?}");
        let message = Message::new(item, Author::Other(Credential::Operator), "", self.index);
        self.timelines.entry(item.room).or_default().post(message).map(|_| kind)
    }

    /// Checks that a user, and nobody else, is told of a new destination, a reset link, a link, a paired device, and what
    /// another user has done to the password, a pairing or a destination.
    fn account_notice(
        &mut self,
        command: &AccountCommand<'_>,
        before: &Model,
        notice: Option<RoomEvent<'_>>,
    ) -> Result<(), String> {
        let own = if let command::Actor::Key(id) = command.by { before.keys.get(&key_number(id)?) } else { None };
        let own = own.map(|key| key.account);
        let notified = match command.change {
            Change::Password { account, .. }
            | Change::ResetPassword { account, .. }
            | Change::PasswordAndRevoke { account, .. }
            | Change::Identity(IdentityChange::Pair { account, .. }) => Some(account).filter(|it| own != Some(*it)),
            Change::Ownership(
                OwnershipChange::ResetLink { account, code: Some(_) }
                | OwnershipChange::UseResetLink { account, .. }
                | OwnershipChange::RemoveDestination { account, .. },
            )
            | Change::Identity(
                IdentityChange::Link { account, .. }
                | IdentityChange::LinkKeepingAccess { account, .. }
                | IdentityChange::Emergency { account, .. }
                | IdentityChange::LogIn { account, link: Some(_), .. }
                | IdentityChange::SignOn { account, link: Some(_), .. }
                | IdentityChange::UsePairing { account, .. },
            ) => Some(account),
            _ if self.model.last_destination > before.last_destination => before.level_9_at.and(own),
            _ => None,
        };
        ensure!(
            notified.is_some() == notice.is_some(),
            "a change that concerns {notified:?} has the notice {notice:?}"
        );
        let Some((account, item)) = notified.zip(notice) else { return Ok(()) };
        let roles = BTreeMap::from([(account, RoomRole::Member)]);
        let room = self
            .model
            .rooms
            .entry(item.room)
            .or_insert(Room { roles: roles.clone(), ..Room::new("", RoomKind::Direct) });
        ensure!(room.roles == roles, "an account notice was posted in {room:?}");
        self.notices.insert(item.lamport, item.room);
        let message = Message::new(&item, Author::Other(Credential::Operator), "", self.index);
        self.timelines.entry(item.room).or_default().post(message).map(drop)
    }

    fn operation(
        &mut self,
        SequencedOperation { head, user, act: operation }: &SequencedOperation<'_>,
        outcome: &Outcome,
        item: Option<&RoomEvent<'_>>,
        time_ms: u64,
    ) -> Result<&'static str, String> {
        let credential = *self.sessions.get(&head.session).ok_or("the session was never opened")?;
        let snooze = snooze_ms(operation).and_then(|ms| self.requests.snoozes.get(&ms));
        let operation = syncnet::internals::unextended(operation);
        let (name, operation) =
            if let Operation::Named { name, post } = operation { (Some(name), &**post) } else { (None, operation) };
        let operation = if let Operation::Presented { post, .. } = operation { &**post } else { operation };
        let kind = operation.event_kind();
        let text = kind
            .text()
            .filter(|_| !matches!(operation, Operation::SetEscalation { .. } | Operation::ConfigureAlerts { .. }));
        let sent = text.map(|text| self.requests.texts.get(text).ok_or("no client sent this text")).transpose()?;
        let (sent, is_by_script) = (sent.or(snooze), snooze.is_some());
        let file_auth = sent.map_or(AuthMode::Open, |sent| sent.sender.file_auth);
        let actor = Actor::new(&self.model, credential, Context { file_auth, time_ms });
        let bot = self.model.key(credential, actor.context).and_then(|key| key.bot.clone());
        if let Some(item) = item {
            ensure!(bot.as_deref() == Some(&**user).filter(|it| it.contains(' ')), "the bot {bot:?} wrote as {user}");
            let owner = self.model.account_named(user);
            ensure!(owner.is_none() || owner == actor.account, "{actor:?} wrote under the account name {user}");
            sent.map_or(Ok(()), |sent| self.check_intent(sent, actor, item.room))?;
            let is_meant = name.is_none_or(|name| {
                names::means(&self.model, credential, &name.shown, item.room, actor.context)
                    && !names::meant_private_room(&self.model, credential, &name.shown)
            });
            ensure!(is_meant, "the stale name {name:?} led {actor:?} to the wrong room {}", item.room);
        }
        match (operation, item, outcome) {
            (
                Operation::Post { .. }
                | Operation::Notify { .. }
                | Operation::Report { .. }
                | Operation::PostFile { .. },
                Some(item),
                _,
            ) => {
                actor.require(&self.model, Permission::Post(item.room))?;
                if let Some(account) = actor.account {
                    names::confirm(&mut self.model, item.room, account);
                    self.model.rooms.entry(item.room).and_modify(|room| room.users.extend([account]));
                } else if let Credential::Key(number) = credential {
                    self.model.guest_posts.insert((number, item.room));
                }
                let key = match operation {
                    // The server chooses the key of an alert group.
                    Operation::Report { notice, report, .. } if matches!(**report, Report::Alerts(_)) => &notice.key,
                    _ => sent.map_or("", |sent| &sent.replacement_key),
                };
                let mut message = Message::new(item, actor.into(), key, self.index);
                message.has_reused_name =
                    self.model.level_9_at.is_none() && self.model.deleted_names.contains(&item.user.to_lowercase());
                let kind = self.timelines.entry(item.room).or_default().post(message)?;
                match operation {
                    Operation::Report { .. } => Ok("reports posted"),
                    Operation::PostFile { attachment, .. } => {
                        files::post(&mut self.model, actor, attachment.id, item).map(|()| "files posted")
                    }
                    _ if actor.account.is_some_and(|it| self.model.integrations.contains_key(&it)) => {
                        Ok("messages posted by team integrations")
                    }
                    _ if bot.is_some() => Ok("messages posted by bots"),
                    _ => Ok(kind),
                }
            }
            (&Operation::Ping { room, .. }, ..) => {
                actor.require(&self.model, Permission::Post(room))?;
                monitors::ping(&mut self.model, room, actor, user)
            }
            (Operation::ReserveFile { .. } | Operation::CancelFile { .. }, None, _) => {
                let has_removed = self.replica.file_holders().count() < self.files.listed.len();
                files::apply(&mut self.model, actor, (operation, outcome), has_removed)
            }
            (Operation::SetEscalation { .. } | Operation::ConfigureAlerts { .. }, Some(item), _) => {
                let message = Message::new(item, actor.into(), "", self.index);
                self.timelines.entry(item.room).or_default().post(message)?;
                operations::apply(&mut self.model, actor, operation, outcome)
            }
            (_, None, Outcome::Posted { lamport, .. }) => {
                let first = self.events.get(lamport).and_then(|item| self.sessions.get(&item.session));
                ensure!(first == Some(&credential), "the idempotency key of {credential:?} matched that of {first:?}");
                Ok("messages deduplicated")
            }
            (Operation::Amend { room, amendment, .. }, Some(item), _) => {
                let taker = actor.account.filter(|_| *amendment == Amendment::Taken);
                self.model.thread_followers.extend(taker.map(|account| (account, *room)));
                let timeline = self.timelines.entry(*room).or_default();
                let kind = timeline.amend(&self.model, actor, (item, self.index), amendment)?;
                Ok(if is_by_script { "alerts snoozed over HTTP" } else { kind })
            }
            (Operation::Amend { room, .. }, None, _) => {
                actor.require(&self.model, Permission::Read(*room)).map(|()| "other commands")
            }
            _ => operations::apply(&mut self.model, actor, operation, outcome),
        }
    }

    /// Checks that a text is attributed to the principal that sent it, and is stored in the room that the sender
    /// intended.
    fn check_intent(&self, sent: &SentText, actor: Actor, room: RoomId) -> Result<(), String> {
        let since_sent = || self.models(sent.sender.applied, self.index);
        let is_sender = sent.sender.credentials.iter().any(|presented| match (*presented, &sent.target) {
            (Credential::Bearer(number), _) => actor.credential == Credential::Key(number) && actor.account.is_some(),
            // The server posts for a local HTTP client that it admitted as a guest.
            (Credential::Anonymous, Target::Name(..)) => {
                let was_open = since_sent().any(|model| model.effective_auth(actor.context) == AuthMode::Open);
                actor.credential == Credential::ClusterToken && was_open
            }
            (presented, _) => presented == actor.credential,
        });
        ensure!(is_sender, "{sent:?} was accepted as {actor:?}");
        let is_meant = match &sent.target {
            Target::Id(id) => *id == room,
            Target::Name(name, committed) => {
                // A user with an account may be referring to a private room that the server does not know about yet
                // because it is lagging.
                let since = if actor.account.is_some() { *committed } else { sent.sender.applied };
                self.models(since, self.index)
                    .any(|model| names::means(model, actor.credential, name, room, actor.context))
            }
        };
        ensure!(is_meant, "{sent:?} went to the wrong room {room}");
        Ok(())
    }
}
