//! The model of a room's messages: authors, replacements, edits, deletions and reminders.

use std::collections::{BTreeMap, BTreeSet};

use syncnet::internals::{Backlog, replaces};
use syncnet::model::{Amendment, RoomEvent};
use syncnet::types::{AccountId, LogIndex, Position, Seq};

use super::files::own_text;
use super::model::{Context, Credential, Key, KeyNumber, Model, Permission, RoomKind};
use super::operations::Actor;
use crate::sim::tolerances::{Tolerance, tolerate};

/// The placeholder that readers receive instead of a deleted text.
pub const DELETED: &str = "(deleted)";

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Author {
    Account(AccountId),
    /// The account at the time, and the bot's first token. The workload gives each personal token its own bot.
    Bot(AccountId, Credential),
    Other(Credential),
}

impl Author {
    /// Returns whether both are the same author, which a bot remains when it is adopted.
    pub fn is(self, other: Author) -> bool {
        self == other || matches!((self, other), (Author::Bot(_, one), Author::Bot(_, other)) if one == other)
    }

    /// Returns whether this author may change the messages of `other`: its own, and those of its bots.
    pub fn controls(self, other: Author) -> bool {
        self == other || matches!((self, other), (Author::Account(own), Author::Bot(account, _)) if own == account)
    }
}

impl From<Actor> for Author {
    fn from(actor: Actor) -> Author {
        match actor.account {
            Some(account) if let Some(first) = actor.bot => Author::Bot(account, first),
            account => account.map_or(Author::Other(actor.credential), Author::Account),
        }
    }
}

#[derive(Clone, Debug)]
pub struct Message {
    pub item: RoomEvent<'static>,
    pub author: Author,
    /// The replacement key as the client sent it.
    pub key: String,
    /// For an alert of a monitor, the accounts that have had the name of its sender. The right one may delete it.
    pub pingers: Vec<Option<AccountId>>,
    /// The account that has last taken it.
    pub taken_by: Option<AccountId>,
    /// The user name under which it was last taken, also by a guest.
    pub assignee: Option<String>,
    /// The original text and every edit.
    pub texts: BTreeMap<Position, String>,
    /// Links to other versions of this message: those that it replaces and those that replace it.
    links: Vec<(Seq, Link)>,
    /// The position from which clients show a later version instead.
    replaced_at: Option<Position>,
    /// If a reminder or an escalation posted this message, the message that it quotes.
    pub repeats: Option<Seq>,
    /// The accounts that this message notifies, if it is an escalation.
    pub escalated_to: Vec<AccountId>,
    pub posted_at: LogIndex,
    /// When the message was pinned (true) or unpinned.
    pub pin_changes: Vec<(LogIndex, bool)>,
    /// The index of the last log entry that contains any of this message's texts.
    pub quoted_at: LogIndex,
    /// Whether retention has removed all log entries up to `quoted_at`. If so, servers may have forgotten the message's
    /// links to other versions.
    is_trimmed: bool,
    /// Whether retention has removed the message itself. An edit may remain, but has no record of the message's id.
    is_expired: bool,
    /// The log index from which the message must be hidden.
    pub deleted_at: Option<LogIndex>,
    /// The log index from which the message may be hidden. It can precede `deleted_at` if a version connected through a
    /// `Link::Possible` was deleted.
    pub maybe_deleted_at: Option<LogIndex>,
    /// Whether the message was posted below feature level 9 under the name of a deleted account.
    pub has_reused_name: bool,
    /// Whether such a message has failed to replace this one, which no later one will.
    is_key_lost: bool,
}

impl Message {
    pub fn new(item: &RoomEvent<'_>, author: Author, key: &str, index: LogIndex) -> Message {
        let texts = [(item.position, item.what.text().unwrap_or_default().to_string())].into();
        let (item, key) = (item.clone().into_owned(), key.to_string());
        Message {
            item,
            author,
            key,
            texts,
            pingers: Vec::new(),
            taken_by: None,
            assignee: None,
            links: Vec::new(),
            replaced_at: None,
            repeats: None,
            escalated_to: Vec::new(),
            posted_at: index,
            pin_changes: Vec::new(),
            quoted_at: index,
            is_trimmed: false,
            is_expired: false,
            deleted_at: None,
            maybe_deleted_at: None,
            has_reused_name: false,
            is_key_lost: false,
        }
    }

    pub fn has_versions(&self) -> bool {
        !self.links.is_empty()
    }

    fn link(&mut self, other: &mut Message, link: Link) {
        self.links.push((other.item.seq, link));
        other.links.push((self.item.seq, link));
    }

    /// Returns whether the message must be hidden at the log position `applied`.
    pub fn is_deleted(&self, applied: LogIndex) -> bool {
        self.deleted_at.is_some_and(|index| index <= applied)
    }

    pub fn text_at(&self, position: Position) -> &str {
        self.texts.range(..=position).next_back().map_or("", |(_, text)| text)
    }
}

#[derive(Clone, Debug)]
struct Reminder {
    creator: Actor,
    /// The key that was used to create the reminder.
    key: Option<(KeyNumber, Key)>,
    /// The texts that the reminder may post. There is more than one only if a version connected through a
    /// `Link::Possible` has changed the text.
    texts: Vec<String>,
    is_text_updated: bool,
}

/// The strength of a link between two versions of a message. Deletions and reminder updates must propagate across a
/// `Certain` link, and may propagate across a `Possible` link.
#[derive(Clone, Copy, Debug, PartialEq)]
enum Link {
    Certain,
    Possible,
}

#[derive(Default)]
pub struct Timeline {
    pub messages: BTreeMap<Seq, Message>,
    reminders: BTreeMap<Seq, Reminder>,
}

impl Timeline {
    /// Adds a message, and checks that the real client would replace the correct earlier messages with it.
    pub fn post(&mut self, mut message: Message) -> Result<&'static str, String> {
        let mut kind = "messages posted";
        let (has_key, id) = (!message.key.is_empty(), message.key.parse().ok());
        for earlier in self.messages.values_mut().filter(|_| has_key) {
            let is_addressed = earlier.item.user == message.item.user
                && (earlier.key == message.key || Some(earlier.item.lamport.0) == id);
            // No one can replace an escalation or a reminder.
            let is_own = earlier.author.is(message.author) && earlier.repeats.is_none();
            let is_by_lost_id = earlier.is_expired && earlier.key != message.key;
            if (earlier.is_trimmed || is_by_lost_id) && !is_own {
                if replaces(&message.item, &earlier.item) {
                    message.link(earlier, Link::Possible);
                }
                continue;
            }
            if replaces(&message.item, &earlier.item) {
                ensure!(is_own, "{:?} replaced another author's message: {earlier:?}", message.author);
                ensure!(is_addressed, "the key {} replaced an unrelated message: {earlier:?}", message.key);
                message.link(earlier, if is_by_lost_id { Link::Possible } else { Link::Certain });
                kind = "messages replaced";
            } else if is_addressed && !is_own {
                kind = "replacements of another author's message prevented";
            } else if is_addressed && earlier.maybe_deleted_at.is_none() && !earlier.is_trimmed {
                earlier.is_key_lost |= message.has_reused_name && !earlier.has_reused_name;
                let is_tolerated = earlier.is_key_lost && tolerate(Tolerance::KeyOfDeletedName);
                ensure!(is_tolerated, "the key {} did not replace {earlier:?}", message.key);
            }
        }
        let (seq, position) = (message.item.seq, message.item.position);
        let text = message.text_at(position).to_string();
        self.messages.insert(seq, message);
        // Clients show only the latest version, whichever one its key names.
        for version in self.versions(seq, Link::Possible).range(..seq) {
            self.messages.entry(*version).and_modify(|it| it.replaced_at = it.replaced_at.or(Some(position)));
        }
        self.update_reminders(seq, &text);
        Ok(kind)
    }

    /// Returns the message `seq` and all of its other versions, following links that are at least as strong as
    /// `weakest`.
    fn versions(&self, seq: Seq, weakest: Link) -> BTreeSet<Seq> {
        let counts = |message: &Message| weakest == Link::Possible || !message.is_trimmed;
        let (mut versions, mut pending) = (BTreeSet::from([seq]), vec![seq]);
        while let Some(message) = pending.pop().map(|seq| &self.messages[&seq]).filter(|it| counts(it)) {
            let linked = message.links.iter().filter(|(_, link)| [Link::Certain, weakest].contains(link));
            pending
                .extend(linked.map(|(seq, _)| seq).filter(|seq| counts(&self.messages[seq]) && versions.insert(**seq)));
        }
        versions
    }

    /// Returns when the first version of a message was posted.
    pub fn first_posted_ms(&self, seq: Seq) -> u64 {
        self.versions(seq, Link::Possible).iter().map(|seq| self.messages[seq].item.time_ms).min().expect("itself")
    }

    /// Adds the escalations and reminders that quote these messages, directly or through each other.
    fn with_quotes(&self, mut messages: BTreeSet<Seq>) -> BTreeSet<Seq> {
        for (seq, message) in &self.messages {
            messages.extend(message.repeats.filter(|quoted| messages.contains(quoted)).map(|_| *seq));
        }
        messages
    }

    pub fn trim(&mut self, index: LogIndex) {
        for message in self.messages.values_mut() {
            message.is_trimmed |= message.quoted_at <= index;
            message.is_expired |= message.posted_at <= index;
        }
    }

    fn update_reminders(&mut self, seq: Seq, text: &str) {
        let certain = self.versions(seq, Link::Certain);
        for version in self.versions(seq, Link::Possible) {
            if let Some(reminder) = self.reminders.get_mut(&version) {
                if certain.contains(&version) {
                    (reminder.texts, reminder.is_text_updated) = (Vec::new(), true);
                }
                reminder.texts.push(text.to_string());
            }
        }
    }

    pub fn amend(
        &mut self,
        model: &Model,
        actor: Actor,
        (item, index): (&RoomEvent<'_>, LogIndex),
        amendment: &Amendment<'_>,
    ) -> Result<&'static str, String> {
        let seq = item.subject();
        let message = self.messages.get_mut(&seq).ok_or("a missing message was amended")?;
        let is_own = Author::from(actor).controls(message.author);
        let is_old = item.time_ms > message.item.time_ms.saturating_add(model.edit_window_ms);
        let require = |permission| actor.require(model, permission);
        let moderates = require(Permission::Moderate(item.room));
        let is_by_pinger =
            *amendment == Amendment::Deleted && moderates.is_err() && message.pingers.contains(&actor.account);
        if *amendment == Amendment::Taken {
            message.taken_by = actor.account;
            message.assignee = Some(item.user.to_string());
        }
        match amendment {
            Amendment::Deleted if is_own || is_by_pinger => require(Permission::DeleteOwn { room: item.room, is_old })?,
            Amendment::Deleted => moderates?,
            Amendment::Text(_) if is_old || !is_own => moderates.and(require(Permission::Write(item.room)))?,
            Amendment::Taken | Amendment::Released | Amendment::Settled | Amendment::Reopened
                if model.rooms.get(&item.room).is_some_and(|room| room.kind == RoomKind::Health) =>
            {
                return require(Permission::Administer).map(|()| "health alerts handled");
            }
            _ => require(Permission::Write(item.room))?,
        }
        if let Amendment::Text(_) | Amendment::Reminder { .. } = amendment {
            // Retention eventually removes the record of a deletion. Texts added after that point are treated as new
            // and are not hidden.
            ensure!(message.deleted_at.take().is_none() || message.is_trimmed, "a deleted message was amended");
            message.quoted_at = index;
        }
        match amendment {
            Amendment::Text(text) => {
                let is_attributed = is_own || model.account_named(&item.user) == actor.account;
                ensure!(is_attributed, "a moderator edited a message under the name {}", item.user);
                message.texts.insert(item.position, text.to_string());
                self.update_reminders(seq, text);
                Ok(if is_own { "messages edited" } else { "messages edited by moderators" })
            }
            Amendment::Deleted => {
                let versions = self.versions(seq, Link::Certain);
                let has_versions = versions.len() > 1;
                let (certain, possible) =
                    (self.with_quotes(versions), self.with_quotes(self.versions(seq, Link::Possible)));
                for (seq, message) in &mut self.messages {
                    for (set, at) in [(&certain, &mut message.deleted_at), (&possible, &mut message.maybe_deleted_at)] {
                        if set.contains(seq) {
                            at.get_or_insert(index);
                        }
                    }
                }
                self.reminders.retain(|seq, _| !certain.contains(seq));
                Ok(if is_by_pinger {
                    "alerts deleted by their pingers"
                } else if has_versions {
                    "messages deleted with several versions"
                } else {
                    "messages deleted"
                })
            }
            Amendment::Reminder { text, .. } => {
                let key = match actor.credential {
                    Credential::Key(number) => {
                        model.key(actor.credential, actor.context).map(|key| (number, key.clone()))
                    }
                    _ => None,
                };
                self.reminders.insert(
                    seq,
                    Reminder { creator: actor, key, texts: vec![text.to_string()], is_text_updated: false },
                );
                Ok("reminders set")
            }
            Amendment::Taken | Amendment::Settled => {
                self.reminders.remove(&message.repeats.filter(|_| message.escalated_to.is_empty()).unwrap_or(seq));
                Ok("messages taken or settled")
            }
            Amendment::Pinned(is_on) => {
                message.pin_changes.push((index, *is_on));
                Ok("messages pinned or unpinned")
            }
            Amendment::Reopened => Ok("alerts reopened"),
            Amendment::Released => Ok("messages released"),
            Amendment::Reaction(..) => Ok("reactions"),
        }
    }

    /// Checks a message posted by the reminder on message `seq`, and adds it to the timeline.
    pub fn remind(
        &mut self,
        model: &Model,
        seq: Seq,
        item: &RoomEvent<'_>,
        index: LogIndex,
    ) -> Result<&'static str, String> {
        let Reminder { creator, key, texts, is_text_updated } =
            self.reminders.get(&seq).ok_or("a reminder fired after it had ended")?;
        let mut model = model.clone();
        // A reminder keeps firing after the login key that created it is gone. A reminder created by a token ends with
        // the token.
        if let Some((number, key)) =
            key.clone().filter(|(_, key)| !key.is_token && model.accounts.contains_key(&key.account))
        {
            model.keys.insert(number, Key { expires_ms: u64::MAX, ..key });
        }
        let now = Actor::new(&model, creator.credential, Context { time_ms: item.time_ms, ..creator.context });
        let now = if creator.account.is_some() { now } else { Actor::new(&model, Credential::Anonymous, now.context) };
        let may_write = now.account == creator.account && now.require(&model, Permission::Write(item.room)).is_ok();
        ensure!(may_write, "a reminder fired although its creator may no longer write: {creator:?}");
        let is_posted = |text: &String| item.what.text().is_some_and(|posted| posted.ends_with(text));
        let is_current = texts.last().is_some_and(is_posted)
            || (texts.iter().any(is_posted) && tolerate(Tolerance::ExpiredLinkMissed));
        ensure!(is_current, "a reminder fired with an outdated text instead of {texts:?}");
        self.messages
            .insert(item.seq, Message { repeats: Some(seq), ..Message::new(item, (*creator).into(), "", index) });
        self.messages.entry(seq).and_modify(|message| message.quoted_at = index);
        Ok(if *is_text_updated { "reminders fired with an updated text" } else { "reminders fired" })
    }

    /// Gives each take to the account that has its user name now. Below feature level 9, a take records only that name.
    pub fn identify_assignees(&mut self, model: &Model) {
        for message in self.messages.values_mut() {
            message.taken_by = message.assignee.as_ref().and_then(|name| model.account_named(name));
        }
    }

    /// Checks that the cluster may release an alert, whose first message is `first`.
    pub fn check_release(&self, model: &Model, first: Seq) -> Result<&'static str, String> {
        let is_abandoned = |it: &Message| it.taken_by.is_some_and(|user| !model.is_reader(user, it.item.room));
        ensure!(self.messages.range(first..).any(|(_, it)| is_abandoned(it)), "the alert of a reader was released");
        Ok("abandoned alerts released")
    }

    /// Checks the message that escalates the alert `seq`, and adds it to the timeline.
    pub fn escalate(
        &mut self,
        seq: Seq,
        item: &RoomEvent<'_>,
        accounts: &[AccountId],
        index: LogIndex,
    ) -> Result<&'static str, String> {
        let alert = self.messages.get_mut(&seq).ok_or("a missing message was escalated")?;
        ensure!(alert.deleted_at.is_none(), "a deleted message was escalated: {alert:?}");
        alert.quoted_at = index;
        let message = Message::new(item, alert.author, "", index);
        self.messages.insert(item.seq, Message { repeats: Some(seq), escalated_to: accounts.to_vec(), ..message });
        Ok("alerts escalated")
    }

    /// Passes a room's history, starting at the first event, through the real client's `Backlog`, which merges edits
    /// and replacements. Checks that the resulting messages match the model.
    pub fn check_folded(&self, history: &[RoomEvent<'static>]) -> Result<(), String> {
        let end = history.last().map_or(Position(0), |item| item.position);
        let mut past = Backlog::new(end);
        let shown = history.iter().flat_map(|item| past.push(item.clone())).filter(|item| item.what.is_message());
        let shown: BTreeMap<Seq, RoomEvent<'_>> = shown.map(|item| (item.seq, item)).collect();
        let messages = self.messages.iter().filter(|(_, message)| message.item.position <= end);
        // Skip deleted messages. Their texts are checked per event, at the log position at which each event was read.
        for (seq, message) in messages.filter(|(_, message)| message.maybe_deleted_at.is_none() && !message.is_trimmed)
        {
            let is_replaced = message.replaced_at.is_some_and(|position| position <= end);
            let expected = (!is_replaced).then(|| message.text_at(end));
            let actual = shown.get(seq).and_then(|item| item.what.text()?.split(" (edited by ").next()).map(own_text);
            ensure!(actual == expected, "the client shows {actual:?} instead of {expected:?} for {message:?}");
        }
        Ok(())
    }
}
