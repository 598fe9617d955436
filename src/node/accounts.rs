//! Account requests. A worker thread hashes passwords, and the change is then proposed to the log. It is retried until
//! it is applied or the client stops waiting, which is safe because changes are idempotent. [`asks`] has the handler
//! for each request.

mod asks;
mod passwords;
mod rate_limits;
mod tickets;

use std::collections::BTreeMap;

use super::Node;
use super::connections::Caller;
use super::identity::ACCOUNTS;
use super::requests::Question;
use crate::chat::accounts::Person;
use crate::chat::command::{AccountCommand, By, Change, Command, KeyId, PasswordHash};
use crate::chat::rights::Wish;
use crate::limits;
use crate::rng::Rng;
use crate::talk::{AccountAsk, AccountChange, AccountTold, AdminAsk, Answer, Code, Hidden, Name};
use crate::types::{ConnId, FeatureLevel, Origin, Span, Tick};
use passwords::{HashJobs, Next};
use rate_limits::{Budget, RateLimits};

/// How long to wait for a change to be applied before proposing it again.
const AGAIN: Span = Span::from_ms(1_000);

/// A job for the hashing thread. Each part takes the same time regardless of its result.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct HashJob {
    /// A password to verify, and the stored hash. Without a hash it is compared with a dummy that matches no password.
    pub check: Option<(Hidden, Option<PasswordHash>)>,
    /// A new password to hash.
    pub make: Option<Hidden>,
}

/// The result of a [`HashJob`].
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct Hashed {
    pub is_right: bool,
    pub made: Option<PasswordHash>,
}

/// The client that is waiting for a response.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
struct Asker {
    conn: ConnId,
    id: u64,
    /// Stored here because the connection may be closed by the time a rate limit is charged.
    origin: Origin,
    /// See [`tickets::ticket`].
    ticket: u64,
}

impl Asker {
    fn command(self, by: By, author: &str, name: &str, change: Change) -> AccountCommand<'static> {
        let (author, name) = (author.to_string().into(), name.to_string().into());
        AccountCommand { ticket: self.ticket, by, author, name, change }
    }
}

/// A request that waits until this server has applied all committed entries. A lagging server would not know about a
/// new password, key, invitation or account.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) struct Deferred {
    asker: Asker,
    request: AccountAsk,
    /// The sender's credential: see [`Node::principal`].
    sender: (Option<KeyId>, bool),
}

/// An account change that was proposed but is not applied yet.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct Coming {
    asker: Asker,
    command: AccountCommand<'static>,
    again: Tick,
    until: Tick,
}

/// The account requests in progress, and their rate limits.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) struct Desk {
    rng: Rng,
    hashing: HashJobs,
    /// Keyed by a server-assigned number, because several requests may wait for the same ticket.
    coming: BTreeMap<u64, Coming>,
    last_change: u64,
    limits: RateLimits,
}

impl Desk {
    pub fn new(seed: u64) -> Desk {
        let (hashing, coming, last_change) = Default::default();
        Desk { rng: Rng::new(seed ^ 0xACC0), hashing, coming, last_change, limits: RateLimits::new() }
    }

    /// Returns the name, size and capacity of each queue.
    pub fn usage(&self) -> [(&'static str, usize, usize); 2] {
        [
            ("password_hashes", self.hashing.len(), limits::HASHES_MAX),
            ("pending_account_changes", self.coming.len(), limits::ACCOUNT_CHANGES_MAX),
        ]
    }

    pub fn deadline(&self) -> Option<Tick> {
        self.coming.values().map(|coming| coming.again.min(coming.until)).min()
    }

    /// Drops the pending changes of a closed connection. Its hash jobs keep their slots until they finish.
    pub fn forget(&mut self, conn: ConnId) {
        self.coming.retain(|_, coming| coming.asker.conn != conn);
    }
}

impl Node {
    pub(super) fn take_account_ask(&mut self, conn: ConnId, id: u64, once: u64, ask: AccountAsk) {
        let level = match ask {
            AccountAsk::Administer(AdminAsk::Change { change: AccountChange::PasswordAndRevoke(_), .. })
                if self.may(conn, Wish::Administer).is_ok() =>
            {
                FeatureLevel::HARDENED
            }
            _ => ACCOUNTS,
        };
        if self.state.level() < level {
            if self.behind(level).is_empty() {
                return self.refuse(conn, id, Code::Busy);
            }
            let text = self.held_back(level);
            return self.reply(conn, Answer::Refused { id, code: Code::NotYet, text });
        }
        let sender @ (key, is_operator) = self.principal(conn);
        let ticket = match once {
            0 => self.desk.rng.draw(),
            _ => tickets::ticket(once, key, is_operator, &ask),
        };
        let asker = Asker { conn, id, origin: self.origin_of(conn), ticket };
        // Check sizes first, so that a deferred request holds little memory.
        let checked = match &ask {
            AccountAsk::Login { .. } | AccountAsk::Register { .. } => asks::check_form(&ask),
            AccountAsk::Administer(AdminAsk::Add { .. }) => {
                self.may(conn, Wish::Administer).and(asks::check_form(&ask))
            }
            AccountAsk::RemoveKey { .. }
            | AccountAsk::Administer(AdminAsk::Change { .. } | AdminAsk::Uninvite { .. })
                if asks::is_short(&ask) =>
            {
                Ok(())
            }
            _ => return self.handle_account_request(asker, ask),
        };
        match checked {
            Ok(()) => self.ask_fresh(conn, Question::Account(Deferred { asker, request: ask, sender }.into())),
            Err(code) => self.refuse(conn, id, code),
        }
    }

    /// Returns the connection's key, and whether it authenticates as the operator.
    fn principal(&self, conn: ConnId) -> (Option<KeyId>, bool) {
        (self.key_of(conn), self.person(conn) == Person::Operator)
    }

    /// Continues a deferred request. `fresh` is false if there was no quorum.
    pub(super) fn resume_account_request(&mut self, Deferred { asker, request, sender }: Deferred, fresh: bool) {
        // A leaked token must not delay its revocation by using up its account's share of waiting reads.
        let is_urgent = matches!(request, AccountAsk::RemoveKey { .. }) && self.serves();
        // A request must not run with the permissions of an identity that the connection assumed while it waited.
        let is_same_sender = sender == self.principal(asker.conn)
            || matches!(request, AccountAsk::Login { .. } | AccountAsk::Register { .. });
        if (fresh || is_urgent) && is_same_sender {
            self.handle_account_request(asker, request)
        } else {
            self.refuse(asker.conn, asker.id, Code::Busy)
        }
    }

    fn handle_account_request(&mut self, asker: Asker, request: AccountAsk) {
        // A ticket does not cover the password, so these are never answered from an earlier result.
        let checks_password =
            matches!(request, AccountAsk::Login { .. } | AccountAsk::Administer(AdminAsk::Add { .. }));
        let response = match self.state.accounts().outcome_of(asker.ticket).filter(|_| !checks_password) {
            Some(outcome) => outcome.map(|()| Some(AccountTold::Done)),
            None => self.answer_account_ask(asker, request),
        };
        match response {
            Ok(Some(told)) => self.reply(asker.conn, Answer::Account { id: asker.id, told }),
            Ok(None) => {}
            Err(Code::LoginNeeded) if self.may_have_missed_key(asker.conn) => {
                self.refuse(asker.conn, asker.id, Code::Busy)
            }
            Err(code) => self.refuse(asker.conn, asker.id, code),
        }
    }

    /// Returns whether the connection's key may be too new for this server, which has no quorum.
    fn may_have_missed_key(&self, conn: ConnId) -> bool {
        let is_ended = |key| self.state.accounts().is_ended_token(&key, self.now.wall_ms);
        !self.serves() && self.key_of(conn).is_some_and(|key| !is_ended(key))
    }

    fn count_attempt(&mut self, asker: Asker, name: Option<&Name>) -> Result<(), Code> {
        self.desk.limits.attempt(self.now.tick, self.config.servers.len(), name, asker.origin)
    }

    /// Checks the password of the named account, hashes a new password, or both.
    fn hash(
        &mut self,
        asker: Asker,
        check: Option<(&Name, Hidden)>,
        make: Option<Hidden>,
        next: Next,
    ) -> Result<(), Code> {
        let check = check.map(|(name, password)| (password, self.state.accounts().named(&name.folded)));
        let job = self.desk.hashing.start(asker, check, make, next)?;
        self.effects.push_back(job);
        Ok(())
    }

    pub(super) fn hashed(&mut self, job: u64, hashed: Hashed) {
        let Some((asker, verified, next)) = self.desk.hashing.finish(job, &hashed) else { return };
        if let Some(verified) = &verified {
            self.desk.limits.reset(verified, asker.origin);
        }
        let result = match (next, verified) {
            (Next::LogIn(key), Some(verified)) => self.send_change(asker, verified.log_in(asker.ticket, key)),
            (Next::LogIn(_), None) => Err(Code::WrongPassword),
            (Next::Acknowledge, Some(_)) => {
                return self.reply(asker.conn, Answer::Account { id: asker.id, told: AccountTold::Done });
            }
            (Next::Acknowledge, None) => {
                self.record_rejection(super::CredentialKind::Password, Some(asker.origin));
                Err(Code::NameOwned)
            }
            (Next::Propose(_), _) if !hashed.is_right => Err(Code::WrongPassword),
            // Hashing failed. Continuing would leave the account without a password.
            (Next::Propose(_), _) if hashed.made.is_none() => Err(Code::Busy),
            (Next::Propose(mut command), _) => {
                if let Change::Register { password: hash, .. }
                | Change::Password { hash, .. }
                | Change::PasswordAndRevoke { hash, .. } = &mut command.change
                {
                    *hash = hashed.made;
                }
                self.send_change(asker, command)
            }
        };
        if result == Err(Code::WrongPassword) && self.connections.get(asker.conn).is_none() {
            // Disconnecting early must not keep the address out of the log.
            self.record_rejection(super::CredentialKind::Password, Some(asker.origin));
        } else if let Err(code) = result {
            self.refuse(asker.conn, asker.id, code);
        }
    }

    fn give(&mut self, asker: Asker, by: By, author: &str, name: &str, change: Change) -> Result<(), Code> {
        self.send_change(asker, asker.command(by, author, name, change))
    }

    fn send_change(&mut self, asker: Asker, command: AccountCommand<'static>) -> Result<(), Code> {
        if self.desk.coming.len() >= limits::ACCOUNT_CHANGES_MAX {
            return Err(Code::Busy);
        }
        let (now, accounts) = (self.now.tick, self.state.accounts());
        let budget = match (command.by, &command.change) {
            (By::Operator, _) => None,
            (By::Key(key), _) => {
                let account = accounts.key(&key).ok_or(Code::LoginNeeded)?.account;
                Some(if accounts.is_token(&key) { Budget::Tokens(account) } else { Budget::LoginKeys(account) })
            }
            (By::Nobody | By::Network(_), Change::AddKey { account, .. }) => Some(Budget::Logins(*account)),
            (By::Nobody | By::Network(_), change) => {
                let is_invited = matches!(change, Change::Register { invitation: Some(_), .. });
                Some(Budget::Registrations { origin: asker.origin, is_invited })
            }
        };
        if let Some(budget) = budget {
            self.desk.limits.change(now, self.config.servers.len(), budget)?;
        }
        self.push_command(&Command::Account(command.clone().into()));
        let (again, until) = (now.after(AGAIN), now.after(limits::AGENT_PATIENCE));
        self.desk.last_change += 1;
        self.desk.coming.insert(self.desk.last_change, Coming { asker, command, again, until });
        Ok(())
    }

    /// Responds to the requests that were waiting for a change that has now been applied.
    pub(super) fn changed(&mut self, ticket: u64, result: Result<(), Code>) {
        let waiting: Vec<_> = self.desk.coming.extract_if(.., |_, coming| coming.command.ticket == ticket).collect();
        for (_, Coming { asker: Asker { conn, id, .. }, command, .. }) in waiting {
            match result {
                Ok(()) => {
                    // A successful login or registration also authenticates this connection as the account.
                    if let (true, Change::AddKey { key, .. } | Change::Register { key: Some(key), .. }) =
                        (command.by.is_anonymous(), &command.change)
                    {
                        self.set_caller(conn, Caller::Key(key.id));
                    }
                    self.reply(conn, Answer::Account { id, told: AccountTold::Done });
                }
                Err(code) => self.refuse(conn, id, code),
            }
        }
    }

    /// Proposes changes again that may have been lost, and fails those that have timed out.
    pub(super) fn repeat_changes(&mut self) {
        let now = self.now.tick;
        let due = self.desk.coming.iter().filter(|(_, coming)| coming.again <= now || coming.until <= now);
        for number in due.map(|(number, _)| *number).collect::<Vec<_>>() {
            let Some(coming) = self.desk.coming.get_mut(&number) else { continue };
            if coming.until <= now {
                let Asker { conn, id, .. } = coming.asker;
                self.desk.coming.remove(&number);
                let text = "no quorum: the change may or may not have been applied; retry the request".to_string();
                self.reply(conn, Answer::Refused { id, code: Code::Busy, text });
                continue;
            }
            coming.again = now.after(AGAIN);
            let command = Command::Account(coming.command.clone().into());
            self.push_command(&command);
        }
    }
}
