//! Who has pinged a monitor, who may, and who has changed its schedule. The order of fields is part of the checkpoint format.

use std::fmt;
use std::sync::Arc;

use serde::{Deserialize, Serialize};

use crate::chat::access::Access;
use crate::chat::accounts::{Account, Accounts, holder_of};
use crate::chat::admission::fold_author;
use crate::chat::authors::Authorship;
use crate::limits;
use crate::model::{ErrorCode, Name, is_bot};
use crate::types::{AccountId, Lamport, SessionId};

#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(crate) struct PingSender {
    pub author: Authorship,
    pub name: Arc<str>,
    /// The owner of a personal bot.
    owner: Option<Arc<str>>,
    /// The host that its ping has named. A checkpoint has it in a record of feature level 10.
    #[serde(skip)]
    pub(super) host: Option<Arc<str>>,
}

impl PingSender {
    pub(super) fn of(access: Access<'_>, id: SessionId) -> Result<PingSender, ErrorCode> {
        let (name, author) = (&access.sessions.get(id).ok_or(ErrorCode::NoSuchSession)?.name, access.authorship(id));
        Ok(match author.account.and_then(|account| access.accounts.get(account)) {
            // On an open cluster, the session of an account may have another name.
            Some(account) => PingSender::new(author, account, if is_bot(&name.shown) { name } else { &account.name }),
            None => PingSender { author, name: name.shown.clone(), owner: None, host: None },
        })
    }

    /// Finds a user or a bot.
    pub(super) fn named(accounts: &Accounts, name: &Name) -> Result<PingSender, ErrorCode> {
        let bot = accounts.bot_named(&name.folded).map(|(it, name)| (accounts.bot_author(it.id, name), it, name));
        let user = || accounts.named(&name.folded).map(|it| (holder_of(it.id), it, &it.name));
        let (id, account, name) = bot.or_else(user).ok_or(ErrorCode::NoSuchAccount)?;
        Ok(PingSender::new(Authorship { id, account: Some(account.id) }, account, name))
    }

    /// Returns its name, and the host if its ping has named one.
    pub(super) fn with_host(&self) -> String {
        self.host.as_ref().map_or_else(|| self.to_string(), |host| format!("{self} on {host}"))
    }

    /// Returns its name, with a remark if that now means another user or bot, or none.
    pub fn current_name(&self, accounts: &Accounts) -> String {
        format!("{}{}", self.name, if self.account(accounts).is_some() { "" } else { " (deleted)" })
    }

    /// Returns its account, which an adoption may have changed.
    fn account<'a>(&self, accounts: &'a Accounts) -> Option<&'a Account> {
        let current = fold_author(&self.name).and_then(|name| PingSender::named(accounts, &name)).ok()?.author;
        accounts.get(current.account.filter(|_| current.id == self.author.id)?)
    }

    fn new(author: Authorship, account: &Account, name: &Name) -> PingSender {
        let owner = (account.name.folded != name.folded).then(|| account.name.shown.clone());
        PingSender { author, name: name.shown.clone(), owner, host: None }
    }
}

impl fmt::Display for PingSender {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.name)?;
        self.owner.iter().try_for_each(|owner| write!(f, " of {owner}"))
    }
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(crate) struct Senders {
    last: Option<PingSender>,
    /// The senders of the pings that the room has not been told about.
    pub(super) pending: Vec<(Lamport, PingSender)>,
    /// If empty, everyone who may post in the room may ping.
    pub allowed: Vec<PingSender>,
    /// Those whose pings have changed the schedule since its last notice, each with their latest change, oldest first.
    pub(super) changers: Vec<(Lamport, PingSender)>,
    /// The log age before which the schedule gets no further notice.
    quiet_until_ms: u64,
}

impl Senders {
    pub fn last(&self) -> Option<&PingSender> {
        self.last.as_ref()
    }

    pub(super) fn allows(&self, sender: &PingSender) -> bool {
        self.allowed.is_empty() || self.allowed.iter().any(|allowed| allowed.author.id == sender.author.id)
    }

    /// Returns whether a user is allowed, and every other allowed sender is suspended or deleted.
    pub(super) fn depend_on(&self, accounts: &Accounts, user: AccountId) -> bool {
        let is_user = |sender: &PingSender| sender.author.id == holder_of(user);
        self.allowed.iter().any(is_user)
            && self.allowed.iter().all(|it| is_user(it) || it.account(accounts).is_none_or(|it| it.is_suspended))
    }

    /// Records the sender of the ping with this Lamport time.
    pub(super) fn record(&mut self, id: Lamport, sender: PingSender, changes_schedule: bool) {
        if changes_schedule {
            let sender = PingSender { host: None, ..sender.clone() };
            self.changers.retain(|(_, other)| *other != sender);
            self.changers.truncate(limits::MONITOR_SENDERS_MAX - 1);
            self.changers.push((id, sender));
        }
        self.pending.push((id, sender.clone()));
        self.last = Some(sender);
    }

    /// Returns the sender of the ping with this Lamport time, if its notice is pending.
    pub(super) fn of_ping(&self, id: Lamport) -> Option<&PingSender> {
        self.pending.iter().find(|(other, _)| *other == id).map(|(_, sender)| sender)
    }

    /// Returns the log age at which the room must be told of a changed schedule.
    pub(super) fn schedule_due_at(&self) -> Option<u64> {
        self.changers.first().map(|_| self.quiet_until_ms)
    }

    pub(super) fn record_schedule_notice(&mut self, until: Lamport, age_ms: u64) {
        self.changers.retain(|(id, _)| *id > until);
        self.quiet_until_ms = age_ms.saturating_add(limits::SCHEDULE_NOTICE_INTERVAL.as_ms());
    }

    /// Returns the hosts of the last ping and of the pending ones, in the order of a checkpoint.
    pub(super) fn hosts_mut(&mut self) -> impl Iterator<Item = &mut Option<Arc<str>>> {
        self.last.iter_mut().chain(self.pending.iter_mut().map(|(_, sender)| sender)).map(|sender| &mut sender.host)
    }

    pub(super) fn is_valid(&self) -> bool {
        let recorded = self.pending.iter().chain(&self.changers).map(|(_, sender)| sender);
        let mut names =
            recorded.chain(&self.last).chain(&self.allowed).flat_map(|it| it.owner.iter().chain([&it.name]));
        self.allowed.len().max(self.changers.len()) <= limits::MONITOR_SENDERS_MAX
            && self.pending.len() <= 2 * limits::MONITOR_PENDING_OUTAGES_MAX + 1
            && names.all(|name| name.len() <= limits::NAME_BYTES_MAX)
    }
}
