//! Posting a message: deduplication, authorship, replacement and mentions.

use super::super::accounts::{Principal, holder_of};
use super::super::authorization::{Permission, authorize};
use super::super::bots;
use super::super::cluster_notice::{ClusterNotice, NoticeCause};
use super::super::command::{KeyId, Stamp};
use super::super::dedup::PostedMessage;
use super::super::mentions::Mentions;
use super::super::read_markers;
use super::super::recent::RecentMessage;
use super::super::sessions::Session;
use super::super::shares::{Entry, Owner};
use super::super::versions::{Slot, Version};
use super::alerts::Urgency;
use super::notifications::Poster;
use super::{EventLocations, State};
use crate::model::{Attachment, ErrorCode, IdempotencyKey, Notice, Operation, Outcome, Report};
use crate::types::{AccountId, Lamport, RoomId, Seq, SessionId};
use std::borrow::Cow;

/// The identity behind a session, independent of the user name that the session uses.
#[derive(Clone, Copy)]
pub(super) struct Author {
    /// The account's pseudo key id (see `holder_of`), the bot's, or the guest's key id.
    pub id: KeyId,
    pub owner: Owner,
}

impl Author {
    pub fn of(principal: Principal<'_>, session: &Session) -> Author {
        let owner = principal.owner(&session.key, session.origin);
        let id = match principal {
            Principal::Account(account, _) => holder_of(account.id),
            Principal::Bot(account, _) => bots::author_id(account.id, &session.name),
            _ => session.key,
        };
        Author { id, owner }
    }
}

impl State {
    pub(super) fn author_in(&self, id: SessionId) -> Result<(&Session, Author), ErrorCode> {
        let session = self.sessions.get(id).ok_or(ErrorCode::NoSuchSession)?;
        Ok((session, Author::of(self.accounts.principal(&session.key, self.clock.time_ms), session)))
    }

    /// Returns an author-specific replacement key to store instead of `key`, if `key` could match another author's
    /// message. Returns `None` if `key` can be stored as is.
    pub(crate) fn qualified_key(&self, session: SessionId, room: RoomId, key: &str) -> Option<String> {
        if key.is_empty() || !self.is_hardened() {
            return None;
        }
        let (session, author) = self.author_in(session).ok()?;
        let alert_author = |slot| self.alerts.author_of(room, slot);
        self.versions.qualify((room, &alert_author), &session.name, author.id, key, self.clock.lamport, self.level)
    }

    /// Appends a message to a room, or finds the one that was posted with the same idempotency key.
    pub(super) fn post(
        &mut self,
        (id, author): (SessionId, Author),
        stamp: &Stamp,
        (room, dedup): (RoomId, Option<IdempotencyKey>),
        (operation, mentions): (&Operation<'_>, Option<&Mentions>),
        events: &mut EventLocations,
    ) -> Result<Outcome, ErrorCode> {
        let is_hardened = self.is_hardened();
        let mut session = self.sessions.get(id).ok_or(ErrorCode::NoSuchSession)?;
        let key = dedup.map(|dedup| (session.key, dedup));
        if let Some(key) = &key {
            if let Some(posted) = self.idempotency_keys.get(key) {
                return Ok(posted.outcome());
            }
            if self.idempotency_keys.is_full() || (is_hardened && !self.idempotency_keys.has_share(author.owner)) {
                return Err(ErrorCode::KeysFull);
            }
        }
        let quoted;
        let (notice, report) = match operation {
            Operation::PostFile { notice, attachment, .. } => {
                quoted = quoted_notice(notice, attachment);
                (Some(&quoted), None)
            }
            Operation::Notify { notice, .. } => (Some(&**notice), None),
            Operation::Report { notice, report, .. } => (Some(&**notice), Some(&**report)),
            _ => (None, None),
        };
        let replacement = notice.filter(|notice| is_hardened && !notice.key.is_empty());
        // Admission rewrites keys that could match another author's message (see `qualified_key`). Such a key can still
        // get here if the name passed to another user while the message was in flight.
        let alert_author = |slot| self.alerts.author_of(room, slot);
        let is_foreign =
            |key| self.versions.is_foreign((room, &alert_author), &session.name, author.id, key, self.clock.lamport);
        if replacement.is_some_and(|notice| is_foreign(&notice.key)) {
            return Err(ErrorCode::NotAuthor);
        }

        let mut update = None;
        if let Some((notice, report)) = notice.zip(report) {
            self.rooms.get(room).ok_or(ErrorCode::NoSuchRoom)?;
            let is_current = match report {
                Report::Alerts(group) => {
                    update = self.accept_group(id, room, group, notice)?;
                    update.is_some()
                }
                Report::Version(version) => {
                    self.accept_version((&session.name.shown.clone(), author.owner), room, &notice.key, *version)
                }
            };
            if !is_current {
                return Ok(Outcome::Done);
            }
            session = self.sessions.get(id).ok_or(ErrorCode::NoSuchSession)?;
        }

        let location @ (room, position, seq) = self.rooms.get_mut(room).ok_or(ErrorCode::NoSuchRoom)?.next_event(true);
        let posted = PostedMessage { room, seq, position, lamport: stamp.lamport, time_ms: stamp.time_ms };
        events.push(location);
        self.messages += 1;
        if let Some(key) = key {
            self.idempotency_keys.add(key, posted, self.clock.age_ms);
            if is_hardened {
                self.idempotency_keys.charge(author.owner, 1);
            }
        }
        if is_hardened {
            self.versions.posted(&session.name, author.id, author.owner, stamp.lamport);
        }
        let notice = notice.map(|notice| (notice, session.name.shown.clone()));
        if let Owner::Account(account) = author.owner {
            self.make_editable(account, &posted);
        }
        let urgency = notice.map_or(Urgency::Ordinary, |(notice, user)| {
            if replacement.is_some() {
                self.add_version(&user, (Some(id), author), &posted, notice);
            }
            self.track_alert((&user, author.id, author.owner), &posted, notice, update)
        });
        if !self.accounts.is_unused() {
            let text = operation.message_text().unwrap_or_default();
            if self.has_notifications() {
                let mentions = self.mentions_in(text, mentions);
                self.notify_post(Poster::Session(id), location, &mentions, urgency);
                if let Some((_, notice)) = operation.notice().filter(|_| self.has_alerting()) {
                    self.note_title_mentions(author.owner, (room, seq), &notice.title, &mentions);
                }
                self.track_unread((id, author), (room, seq));
            } else if text.contains('@') {
                self.count_mentions((room, seq), text);
            }
        }
        Ok(posted.outcome())
    }

    /// Posts a notice that no session has sent. Its text is not searched for mentions.
    pub(super) fn post_cluster_notice(
        &mut self,
        stamp: &Stamp,
        (id, owner): (KeyId, Owner),
        posted: &ClusterNotice,
        events: &mut EventLocations,
    ) {
        let Some(target) = self.rooms.get_mut(posted.room) else { return };
        let location @ (room, position, seq) = target.next_event(true);
        target.last_post = self.applied;
        events.push(location);
        self.messages += 1;
        let (user, notice, cause) = (&posted.user, posted.notice(), &posted.cause);
        let mentions = Mentions { accounts: Vec::new(), everyone: posted.mentions_everyone() };
        let posted = PostedMessage { room, seq, position, lamport: stamp.lamport, time_ms: stamp.time_ms };
        if !notice.key.is_empty() {
            self.add_version(user, (None, Author { id, owner }), &posted, &notice);
        }
        let urgency = match (self.track_alert((user, id, owner), &posted, &notice, None), cause) {
            (_, NoticeCause::Problem(change)) if !change.recipients.inboxes => Urgency::Repeat,
            (Urgency::Ordinary | Urgency::Repeat, NoticeCause::Problem(_)) if notice.is_firing() => {
                self.note_notification((room, seq));
                Urgency::Alert
            }
            (urgency, _) => urgency,
        };
        if !self.accounts.is_unused() {
            self.notify_post(Poster::Cluster(owner), location, &mentions, urgency);
        }
        self.evict_versions();
    }

    /// Records that an account may edit and delete a message.
    fn make_editable(&mut self, author: AccountId, posted: &PostedMessage) {
        let message = RecentMessage { room: posted.room, seq: posted.seq, author, time_ms: self.clock.time_ms };
        if self.is_hardened() {
            self.editable.push(self.clock.lamport, message);
            self.confirm_room(author, posted.room);
        } else {
            self.recent.push(message);
        }
    }

    /// Returns the mentions that admission has resolved. A server that had not applied the current feature level or the
    /// first account resolves none, and then the simpler rule of earlier levels applies.
    pub(super) fn mentions_in<'a>(&self, text: &str, resolved: Option<&'a Mentions>) -> Cow<'a, Mentions> {
        if let Some(mentions) = resolved {
            return Cow::Borrowed(mentions);
        }
        if memchr::memchr(b'@', text.as_bytes()).is_none() {
            return Cow::Owned(Mentions::default());
        }
        let named = read_markers::mentioned_names(text).filter_map(|name| self.accounts.named(&name));
        let mut accounts: Vec<_> = named.map(|account| account.id).collect();
        accounts.sort_unstable();
        accounts.dedup();
        Cow::Owned(Mentions { accounts, everyone: false })
    }

    /// Counts the mentions of a message below feature level 7.
    fn count_mentions(&mut self, (room, seq): (RoomId, Seq), text: &str) {
        // Record mentions only for accounts that can see the room. Otherwise a hidden mention could evict a visible
        // one, which would reveal activity in the private room.
        let is_hardened = self.is_hardened();
        let can_see = |account| {
            !is_hardened || self.rooms.get(room).is_some_and(|room| self.rooms.is_visible(Some(account), room))
        };
        let mentioned = read_markers::mentioned_names(text)
            .filter_map(|name| self.accounts.named(&name))
            .filter(|account| can_see(account.id));
        mentioned.for_each(|account| self.read_markers.add_mention(account.id, room, seq));
    }

    fn is_limited_token(&self, session: SessionId, room: RoomId) -> bool {
        let (Ok(principal @ Principal::Account(..)), Some(room)) = (self.principal_of(session), self.rooms.get(room))
        else {
            return false;
        };
        authorize(self.auth, principal, Permission::DeleteOld(room.into())).is_err()
    }

    /// Links a message to the earlier messages that it replaces, updates their reminders and removes their files.
    fn add_version(
        &mut self,
        user: &str,
        (session, author): (Option<SessionId>, Author),
        posted: &PostedMessage,
        notice: &Notice<'_>,
    ) {
        let (room, named, rank) = (posted.room, Slot::of(user, &notice.key), self.applied.0);
        let key = self.versions.family(room, named);
        let version = |id| Version { author: author.id, key, id, is_quoted: key != named };
        let entry = |id| Entry { owner: author.owner, rank, value: version(id) };
        // A message without a replacement key is not tracked until another message replaces it by id. Start tracking it
        // now, unless it was recalled. A bot must not link its message to one of its account's.
        if let (Owner::Account(account), Some(id)) = (author.owner, Lamport::from_message_id(&notice.key))
            && !self.recalls()
            && author.id == holder_of(account)
            && let Some(target) = self.editable.find(account, id).filter(|target| target.room == room)
            && self.versions.table().get(&(room, target.seq)).is_none()
        {
            self.versions.insert((room, target.seq), entry(key));
        }
        self.versions.insert((room, posted.seq), entry(Slot::of(user, &posted.lamport.message_id())));
        if self.has_reminders(room) {
            self.update_reminders((room, posted.seq), (user, author.owner), &notice.plain());
        }
        if self.recalls() {
            self.move_pin((room, posted.seq), key);
        }
        // Any message can be named by its id, so this would let a limited token erase all of its account's files.
        let keeps_old = self.recalls()
            && Lamport::from_message_id(&notice.key).is_some()
            && session.is_some_and(|session| self.is_limited_token(session, room));
        self.remove_replaced_files(author, posted, [named, key], keeps_old);
        self.versions.compact(room, key);
    }
}

/// Returns what alerts and reminders quote of a message with a file: its notice, or else the file's name.
fn quoted_notice<'a>(notice: &'a Notice<'_>, attachment: &'a Attachment) -> Notice<'a> {
    let notice = notice.by_ref();
    if notice.is_empty() { Notice { text: Cow::Borrowed(&attachment.name), ..notice } } else { notice }
}
