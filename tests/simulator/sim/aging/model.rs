//! Applies the committed log to the reference model, and decides which operations must succeed.
//!
//! A replica of the real state machine supplies the result and the events of each command. Its state is read only where the
//! manual allows several outcomes: whether a deletion or an alert follows a link from before feature level 9 through an expired
//! message, when the inbox items of a deleted message free their space, where an evicted read marker resumes, who still
//! follows an old thread, and which thread a take or an edit finds without the log. It also tells which mentions of everyone an
//! edit has added since a room was read.

use std::collections::{BTreeMap, BTreeSet};

use syncnet::chat::command::{Change, Command, LeaderCommand, ServerCommand, Stamp};
use syncnet::chat::{OperationStatus, Reply, State};
use syncnet::consensus::message::{Entry, EntryKind};
use syncnet::internals::{
    PersonalChange, event_identity, event_resolves, marker_leaves_unread, recalled_thread, thread_place,
};
use syncnet::model::{Amendment, ErrorCode, EventKind, Operation, Outcome, Privacy, RoomEvent};
use syncnet::protocol::wire::auth::key_id;
use syncnet::protocol::wire::command::{decode, encode};
use syncnet::protocol::wire::entry;
use syncnet::types::{AccountId, Blob, ClientSeq, FeatureLevel, Lamport, LogIndex, Position, RoomId, Seq, SessionId};

use super::principals::{ACCOUNTS, PRINCIPALS, Principal};
use super::room::{Message, Moment, Room};
use super::tables::{Step, Tables};
use super::threads;
use super::timeline::amendment_of;
use super::{EDIT_WINDOW_MS, following};
use crate::sim::coverage::Coverage;

pub struct Model {
    /// The last entry that was applied, and the last one of the setup.
    pub index: LogIndex,
    pub set_up_at: LogIndex,
    /// The rooms of the workload, in order of creation.
    pub rooms: Vec<Room>,
    /// The replacement key with which each text was sent. Every text is unique.
    pub sent_keys: BTreeMap<String, String>,
    capacity: usize,
    time_ms: u64,
    tables: Tables,
    history: Vec<Tables>,
    replica: State,
    sessions: BTreeMap<SessionId, &'static Principal>,
    closed: BTreeSet<SessionId>,
    /// The command of each message, by its id.
    posts: BTreeMap<Lamport, Blob>,
    /// The operations without an event that were applied. A retry has the same result and no effect.
    done: BTreeSet<(SessionId, ClientSeq)>,
    /// The index in `ACCOUNTS` of each account.
    accounts: BTreeMap<AccountId, usize>,
}

impl Model {
    pub fn new(capacity: usize) -> Model {
        let (index, set_up_at, rooms, sent_keys, time_ms, tables, sessions, closed, done, accounts) =
            Default::default();
        let (history, replica) = (vec![Tables::default()], State::new());
        Model {
            index,
            set_up_at,
            rooms,
            sent_keys,
            capacity,
            time_ms,
            tables,
            history,
            replica,
            sessions,
            closed,
            posts: BTreeMap::new(),
            done,
            accounts,
        }
    }

    pub fn room(&self, id: RoomId) -> &Room {
        self.rooms.iter().find(|room| room.id == id).expect("a room of the workload")
    }

    pub fn now(&self) -> Moment {
        Moment { index: self.index, deletions: self.index, trimmed: self.tables.trimmed }
    }

    pub fn moment(&self, index: LogIndex) -> Moment {
        Moment { index, deletions: index, trimmed: self.history[index.0 as usize].trimmed }
    }

    pub fn tables(&self, at: Moment) -> &Tables {
        &self.history[at.index.0 as usize]
    }

    pub fn has_session(&self, principal: &Principal) -> bool {
        self.sessions.iter().any(|(session, it)| *it == principal && !self.is_closed(*session))
    }

    pub fn is_closed(&self, session: SessionId) -> bool {
        self.closed.contains(&session)
    }

    pub fn apply(&mut self, entry: &Entry, counts: &mut Coverage, trace: bool) -> Result<(), String> {
        self.index = entry.index;
        if entry.kind == EntryKind::Command {
            self.replica.begin(entry.index);
            self.tables.inboxes.items.retain(|item| item.index > self.tables.trimmed);
            self.tables.thread_lists.trim(self.tables.trimmed);
            for parsed in entry::parse_commands(&entry.payload).map_err(|error| error.to_string())? {
                let (stamp, command) = parsed.map_err(|error| error.to_string())?;
                let result = self.command(&stamp, &command, counts, trace);
                result.map_err(|text| format!("{text}; entry {}: {command:?}", entry.index))?;
            }
        } else {
            self.replica.skip(entry.index);
        }
        self.history.push(self.tables.clone());
        Ok(())
    }

    fn command(
        &mut self,
        stamp: &Stamp,
        command: &Command<'_>,
        counts: &mut Coverage,
        trace: bool,
    ) -> Result<(), String> {
        // A marker can evict an earlier one of its command, and the model must see each in the replica.
        let skips_replies = matches!(command, Command::Server(ServerCommand::SeenInTimeline { .. }));
        if let Command::Server(ServerCommand::Seen { marks } | ServerCommand::SeenInTimeline { marks }) = command
            && marks.len() > 1
        {
            let seen = |marks| {
                if skips_replies { ServerCommand::SeenInTimeline { marks } } else { ServerCommand::Seen { marks } }
            };
            let mut singles = marks.iter().map(|mark| Command::Server(seen(vec![*mark])));
            return singles.try_for_each(|single| self.command(stamp, &single, counts, trace));
        }
        let applied = self.replica.command(stamp, command);
        if trace {
            println!(
                "entry {} id {} {:?}: {command:?}: {:?}",
                self.index,
                stamp.lamport,
                applied.items.first(),
                applied.result
            );
        }
        self.time_ms = stamp.time_ms;
        self.track_unread(&applied.items, counts);
        self.tables.keys.apply((stamp, command, &applied.result), self.capacity, counts)?;
        match (command, &applied.result) {
            (Command::Open(open), Reply::Opened { result: Ok(session), .. }) => {
                let principal = PRINCIPALS.iter().find(|it| key_id(&it.secret().0) == open.key);
                self.sessions.extend(principal.map(|principal| (*session, principal)));
            }
            (Command::Account(it), _) if let Change::AddKey { account, .. } = it.change => {
                self.accounts.extend(ACCOUNTS.iter().position(|name| *name == it.name).map(|number| (account, number)));
            }
            (Command::Server(ServerCommand::Seen { marks } | ServerCommand::SeenInTimeline { marks }), _) => {
                for &(account, room, seq) in marks {
                    let (key, stored) =
                        ((self.accounts[&account], room), self.replica.read_markers().of(account, room));
                    let first = self.tables.markers.stored(key).min(Seq(seq.0.saturating_sub(10))).next();
                    self.tables.replies.pass(key, first..seq.next(), skips_replies);
                    self.tables.unread.read((room, key.0), |reply, _| !skips_replies && (first..=seq).contains(&reply));
                    self.set_marker(key, self.tables.markers.advanced(key, seq, stored.unwrap_or_default()), counts);
                }
            }
            (Command::Leader(LeaderCommand::Trim { index }), _) => {
                let (before, Tables { spans, alerts, trimmed, .. }) = (self.now(), &mut self.tables);
                *trimmed = (*trimmed).max(*index);
                counts.add(
                    "threads kept for open alerts",
                    spans.trim(&self.rooms, (before, *index), alerts, &self.replica)?,
                );
            }
            (_, Reply::Act { session, seq, fate: OperationStatus::Outcome(outcome) }) => {
                match (command.operation().map(|it| &it.act), outcome) {
                    (Some(Operation::Personal { change }), Outcome::Done) if self.done.insert((*session, *seq)) => {
                        self.change_personal(self.sessions[session], (change, command), counts)?;
                    }
                    (Some(Operation::Close), _) => self.closed.extend([*session]),
                    (operation, &Outcome::Room { room: id, .. }) if !applied.items.is_empty() => {
                        let is_direct = matches!(operation, Some(Operation::Gather { .. }));
                        self.rooms.push(Room { id, is_direct, ..Room::default() });
                    }
                    _ => {}
                }
            }
            _ => {}
        }
        counts.add("operations with recalled facts", u64::from(matches!(command, Command::Recalled(_))));
        for event in applied.items.iter().filter_map(|location| command.event(stamp, *location)) {
            let room = event.room;
            self.event(syncnet::internals::bare(command), &event.into_owned(), counts)?;
            if let Some((root, _)) = command.operation().and_then(|operation| thread_place(&operation.act)) {
                self.start_thread(command, (room, root), counts)?;
            }
        }
        Ok(())
    }

    /// Applies the upgrades to feature levels 9 and 10, new accounts, and the messages of all public rooms.
    fn track_unread(&mut self, events: &[(RoomId, Position, Seq)], counts: &mut Coverage) {
        self.tables.unread.accounts = self.replica.accounts().count();
        if self.replica.level() >= FeatureLevel(10) {
            self.tables.thread_lists.since.get_or_insert(self.index);
        }
        if !self.tables.unread.is_active && self.replica.level() >= FeatureLevel(9) {
            self.tables.unread.is_active = true;
            let old = std::mem::take(&mut self.tables.replies);
            for account in 0..ACCOUNTS.len() {
                for (room, seq) in old.unread(account).filter(|(room, seq)| !self.replica.is_deleted(*room, *seq)) {
                    let root = following::listed_thread(&self.replica, self.room(room), seq);
                    self.tables.unread.add_reply((room, account), (seq, root), self.capacity, counts);
                    counts.increment("unread replies migrated");
                }
            }
        }
        for &(room, _, seq) in events {
            if seq > Seq(0) && self.replica.room(room).is_some_and(|it| it.privacy() == Privacy::Everybody) {
                self.tables.unread.post(room, seq, self.capacity, counts);
            }
        }
    }

    fn set_marker(&mut self, key: (usize, RoomId), marker: Seq, counts: &mut Coverage) {
        self.tables.markers.set(key, marker, self.index);
        self.tables.markers.evict(key, &self.rooms, self.capacity, counts);
        self.tables.inboxes.mark_read(key.0, key.1, marker);
        let (account, room) = key;
        let id = self.account_id(account);
        let is_covered = |seq| seq <= marker && !marker_leaves_unread(&self.replica, id, room, seq);
        self.tables.seen.remove(room, account, is_covered);
    }

    fn account_id(&self, account: usize) -> AccountId {
        *self.accounts.iter().find(|(_, number)| **number == account).expect("a registered account").0
    }

    fn change_personal(
        &mut self,
        principal: &Principal,
        (change, command): (&PersonalChange, &Command<'_>),
        counts: &mut Coverage,
    ) -> Result<(), String> {
        let account = principal.account.expect("an account");
        match *change {
            PersonalChange::Follow { room, thread, is_on } => {
                let root = recalled_thread(command).map_or(thread, |(root, _)| root);
                if recalled_thread(command).is_some() {
                    threads::check_root(self.room(room), thread, root, self.now())?;
                }
                self.start_thread(command, (room, root), counts)?;
                self.tables.threads.choose((room, root, is_on, account), self.index, self.capacity);
                self.tables.unread.read((room, account), |_, thread| !is_on && thread == root);
                let (now, followed) = (self.now(), self.rooms.iter().find(|it| it.id == room).expect("a room"));
                let thread = threads::Thread { room: followed, root };
                match is_on {
                    true => self.tables.thread_lists.follow(account, thread, now),
                    false => self.tables.thread_lists.unfollow(account, thread),
                }
                counts.increment("threads followed or unfollowed");
            }
            PersonalChange::MarkUnread { room, seq } => {
                self.set_marker((account, room), Seq(seq.0 - 1), counts);
                self.tables.seen.remove(room, account, |seen| seen >= seq);
                counts.increment("messages marked as unread");
            }
            PersonalChange::ReadReplies { room, ref replies } => {
                let marker = self.tables.markers.stored((account, room));
                let read = replies.iter().filter(|seq| self.tables.replies.read((room, account, **seq), marker));
                let read =
                    read.count() as u64 + self.tables.unread.read((room, account), |seq, _| replies.contains(&seq));
                counts.add("replies read in their threads", read);
                for &seq in replies.iter().filter(|_| self.replica.level() >= FeatureLevel(10)) {
                    if seq <= marker {
                        if !marker_leaves_unread(&self.replica, self.account_id(account), room, seq) {
                            continue;
                        }
                        counts.increment("late mentions of everyone seen in threads");
                    }
                    // A reply that stays in its thread depends on the marker only if it has notified all readers.
                    let items = &self.tables.inboxes.items;
                    let is_shared = items.iter().any(|it| (it.room, it.seq, it.account) == (room, seq, None));
                    let is_thread_only = matches!(self.room(room).messages[&seq].thread, Some((_, true)));
                    if is_shared || !is_thread_only || self.replica.is_deleted(room, seq) {
                        self.tables.seen.add(room, account, seq, self.capacity, counts);
                    }
                }
            }
            // The workload's second message is not a reply.
            PersonalChange::UnreadReplies { room, thread, ref replies } => {
                self.tables.seen.remove(room, account, |seq| replies.contains(&seq));
                if !self.replica.is_deleted(room, replies[0]) {
                    self.tables.unread.add_reply((room, account), (replies[0], thread), self.capacity, counts);
                    counts.increment("replies marked as unread");
                }
            }
            _ => {}
        }
        Ok(())
    }

    fn start_thread(
        &mut self,
        command: &Command<'_>,
        (id, root): (RoomId, Seq),
        counts: &mut Coverage,
    ) -> Result<(), String> {
        let now = self.now();
        let read = recalled_thread(command).map_or(now, |(_, index)| self.moment(index));
        let room = self.rooms.iter().find(|room| room.id == id).ok_or("a thread in an unknown room")?;
        counts.increment(self.tables.spans.start(room, root, (read, now), &self.replica)?);
        Ok(())
    }

    fn event(
        &mut self,
        command: &Command<'_>,
        event: &RoomEvent<'static>,
        counts: &mut Coverage,
    ) -> Result<(), String> {
        let (now, author, seq) = (self.now(), self.sessions.get(&event.session).copied(), event.subject());
        let Some(room) = self.rooms.iter_mut().find(|room| room.id == event.room) else { return Ok(()) };
        room.events.push((now.index, event.clone()));
        room.sent_identities.extend(event_identity(command, event).map(|identity| (event.position, identity)));
        let is_legacy = self.replica.level() < FeatureLevel(9);
        if event.what.is_message() {
            let key = event.what.text().and_then(|text| self.sent_keys.get(text)).cloned();
            let mut message = Message::new(event, now.index, author, key);
            (message.is_legacy, message.resolves) = (is_legacy, event_resolves(command));
            self.posts.insert(event.lamport, encode(command));
            if let Command::Leader(it @ (LeaderCommand::Remind { seq, .. } | LeaderCommand::Escalate { seq, .. })) =
                command
            {
                ensure!(!room.is_deleted(*seq, now), "a deleted message was quoted");
                counts.increment(if let LeaderCommand::Remind { .. } = it {
                    "reminders fired"
                } else {
                    "alerts escalated"
                });
                message.quotes = Some(*seq);
            }
            message.thread = command.operation().and_then(|operation| thread_place(&operation.act));
            if let Some((parent, (root, _))) = event.reply_to().zip(message.thread) {
                counts.increment(threads::check_root(room, parent, root, now)?);
            }
            let held = self.tables.alerts.holder(room, &message);
            counts.increment(room.post(message, now, held)?);
        } else if let Some((amendment @ (Amendment::Text(_) | Amendment::Deleted), author)) =
            amendment_of(event).zip(author)
        {
            let target = &room.messages[&seq];
            let is_permitted = may_change(author, room, target, amendment, self.time_ms);
            ensure!(is_permitted || target.quotes.is_some(), "{author:?} may not change {target:?}");
            ensure!(target.deleted_at.is_none() || !now.has(target.index), "a deleted message was changed");
            if *amendment == Amendment::Deleted {
                counts.add("old messages deleted", u64::from(is_old(target, self.time_ms)));
                let deleted = room.delete(seq, now, |it| match now.has(it.index) {
                    true if it.quotes.is_some_and(|quoted| self.replica.is_deleted(event.room, quoted)) => true,
                    true => {
                        self.replica.is_redacted(&decode(&self.posts[&it.event.lamport]).expect("a command"), &it.event)
                    }
                    false => self.replica.is_deleted(event.room, it.event.seq),
                });
                counts.add(
                    "deletions with expired versions",
                    u64::from(deleted.iter().any(|it| !now.has(room.messages[it].index))),
                );
                for (_, message) in room.messages.iter_mut().filter(|(seq, _)| deleted.contains(seq)) {
                    message.is_unlisted = deleted.len() > self.capacity;
                }
                counts.increment(if deleted.len() > 1 {
                    "messages deleted with several versions"
                } else {
                    "messages deleted"
                });
            } else {
                ensure!(now.has(target.index) || is_legacy, "an expired message was edited");
                room.edit(event, now.index);
                counts.increment("messages edited");
            }
        } else if let EventKind::Archived(is_archived) = event.what {
            room.is_archived = is_archived;
        }
        let is_escalation = matches!(command, Command::Leader(LeaderCommand::Escalate { .. }));
        let alert = room.messages.get(&seq).and_then(|it| it.quotes).filter(|_| is_escalation);
        let Some(sender) = author.or_else(|| room.messages[&alert?].author) else { return Ok(()) };
        let step = Step { room, event, sender, is_escalation, now, capacity: self.capacity };
        self.tables.apply(&step, &self.replica, &self.accounts, counts)
    }

    /// Checks that the manual allows an operation to be refused. It never does because a table is full.
    pub fn check_refusal(
        &self,
        principal: &Principal,
        operation: &Operation<'_>,
        code: ErrorCode,
    ) -> Result<(), String> {
        let is_read_only = matches!(code, ErrorCode::Archived | ErrorCode::Muted);
        let is_justified = match operation {
            Operation::Amend { room, seq, amendment } => {
                let room = self.room(*room);
                let is_forbidden = !may_change(principal, room, &room.messages[seq], amendment, self.time_ms);
                match amendment {
                    _ if !room.is_visible(*seq, self.now()) => true,
                    Amendment::Deleted if !principal.has_full_scope() => {
                        // Otherwise a token could delete an old message by first replacing it.
                        let versions = room.all_versions(*seq, self.now());
                        is_forbidden || versions.iter().any(|seq| is_old(&room.messages[seq], self.time_ms))
                    }
                    Amendment::Deleted => is_forbidden,
                    Amendment::Text(_) => is_forbidden || is_read_only,
                    _ => is_read_only,
                }
            }
            _ => is_read_only,
        };
        ensure!(is_justified, "a permitted operation was refused with {}; {principal:?}: {operation:?}", code.name());
        Ok(())
    }
}

fn is_old(message: &Message, time_ms: u64) -> bool {
    time_ms > message.event.time_ms + EDIT_WINDOW_MS
}

/// Returns whether a principal may edit or delete a message, as its author or as the owner of a public room.
fn may_change(principal: &Principal, room: &Room, message: &Message, amendment: &Amendment<'_>, time_ms: u64) -> bool {
    let is_in_time = !is_old(message, time_ms) || (*amendment == Amendment::Deleted && principal.has_full_scope());
    let is_own = message.author.is_some_and(|author| principal.controls(author));
    (is_own && is_in_time) || (principal.account == Some(0) && !room.is_direct)
}
