//! Handles account requests. A worker thread hashes any passwords, and the resulting change is then proposed to the
//! log. The proposal is retried until it is applied or the client stops waiting. This is safe because changes are
//! idempotent. The handlers for the individual requests are in `handlers`.

mod handlers;
mod passwords;
mod rate_limits;
mod rooms;
mod tickets;

use std::collections::BTreeMap;

use super::Node;
use super::connections::Caller;
use super::feature_levels::ACCOUNTS_LEVEL;
use crate::chat::Requester;
use crate::chat::accounts::Principal;
use crate::chat::authorization::Permission;
use crate::chat::command::{AccountCommand, Actor, Change, Command, PasswordHash};
use crate::limits;
use crate::model::{
    AccountChange, AccountRequest, AccountResponse, AdminRequest, ErrorCode, Name, Response, SecretString,
};
use crate::types::{ConnId, FeatureLevel, Origin, Span, Tick};
use crate::util::rng::Rng;
use passwords::{AfterHash, HashJobs};
use rate_limits::{Budget, RateLimits};

/// How long to wait for a change to be applied before proposing it again.
const RETRY_INTERVAL: Span = Span::from_ms(1_000);

/// A job for the hashing thread: verify a password, hash a new one, or both. Each step takes the same time regardless
/// of its result.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct HashJob {
    /// A password to verify, and the stored hash. If there is no stored hash, the password is checked against a dummy
    /// hash that never matches.
    pub check: Option<(SecretString, Option<PasswordHash>)>,
    /// A new password to hash.
    pub make: Option<SecretString>,
}

/// The result of a [`HashJob`].
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct HashResult {
    pub is_right: bool,
    pub made: Option<PasswordHash>,
}

/// The client that is waiting for a response.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
struct AccountCaller {
    conn: ConnId,
    id: u64,
    /// The client's network. It is copied here because the connection may already be closed when the request is counted
    /// against a rate limit.
    origin: Origin,
    /// Identifies the change in the log, so that retries are recognized. See [`tickets::ticket`].
    ticket: u64,
}

impl AccountCaller {
    fn command(self, by: Actor, author: &str, name: &str, change: Change) -> AccountCommand<'static> {
        let (author, name) = (author.to_string().into(), name.to_string().into());
        AccountCommand { ticket: self.ticket, by, author, name, change }
    }
}

/// A request that is deferred until this server has applied all committed entries. Otherwise a lagging server could
/// miss a new password, key, invitation or account.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) struct DeferredRequest {
    requester: AccountCaller,
    request: AccountRequest,
    /// The identity of the connection when the request arrived.
    sender: Option<Caller>,
}

/// An account change that was proposed but is not applied yet.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct PendingChange {
    requester: AccountCaller,
    command: AccountCommand<'static>,
    retry_at: Tick,
    expires_at: Tick,
}

/// The account requests in progress, and their rate limits.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) struct PendingAuth {
    rng: Rng,
    hash_jobs: HashJobs,
    /// Keyed by a server-assigned number, because several requests may wait for the same ticket.
    pending_changes: BTreeMap<u64, PendingChange>,
    last_change: u64,
    limits: RateLimits,
}

impl PendingAuth {
    pub fn new(seed: u64) -> PendingAuth {
        let (hashing, pending, last_change) = Default::default();
        PendingAuth {
            rng: Rng::new(seed ^ 0xACC0),
            hash_jobs: hashing,
            pending_changes: pending,
            last_change,
            limits: RateLimits::new(),
        }
    }

    /// Returns the name, length and capacity of each queue.
    pub fn usage(&self) -> [(&'static str, usize, usize); 2] {
        [
            ("password_hashes", self.hash_jobs.len(), limits::HASHES_MAX),
            ("pending_account_changes", self.pending_changes.len(), limits::ACCOUNT_CHANGES_MAX),
        ]
    }

    pub fn deadline(&self) -> Option<Tick> {
        self.pending_changes.values().map(|pending| pending.retry_at.min(pending.expires_at)).min()
    }

    /// Drops the pending changes of a closed connection. The connection's hash jobs stay in the queue until they
    /// finish.
    pub fn forget(&mut self, conn: ConnId) {
        self.pending_changes.retain(|_, pending| pending.requester.conn != conn);
    }
}

impl Node {
    pub(super) fn receive_account_request(&mut self, conn: ConnId, id: u64, once: u64, request: AccountRequest) {
        let level = match request {
            AccountRequest::Administer(AdminRequest::Change {
                change: AccountChange::PasswordAndRevoke(_), ..
            }) if self.authorize(conn, Permission::Administer).is_ok() => FeatureLevel::HARDENED,
            AccountRequest::Administer(AdminRequest::Configure { .. })
                if self.authorize(conn, Permission::Administer).is_ok() =>
            {
                FeatureLevel::SETTINGS
            }
            _ => ACCOUNTS_LEVEL,
        };
        if self.state.level() < level {
            // While the cluster forms, the levels of the other servers are unknown, not low.
            if !self.is_serving() || self.servers_below(level).is_empty() {
                return self.reject(conn, id, ErrorCode::Busy);
            }
            let text = self.upgrade_needed_message(level);
            return self.reply(conn, Response::Refused { id, code: ErrorCode::NotYet, text });
        }
        let sender = self.credential_of(conn);
        let ticket = match once {
            0 => self.pending_auth.rng.draw(),
            _ => tickets::ticket(once, sender, &request),
        };
        let requester = AccountCaller { conn, id, origin: self.origin_of(conn), ticket };
        // Check sizes first, so that a deferred request holds little memory. An oversized name matches nothing, so
        // its request need not wait.
        let validity = handlers::validate_request(&request);
        let checked = match &request {
            AccountRequest::Login { .. } | AccountRequest::Register { .. } => validity,
            AccountRequest::Administer(AdminRequest::Add { .. }) if !self.has_unknown_key(conn) => {
                self.authorize(conn, Permission::Administer).and(validity)
            }
            AccountRequest::RemoveKey { .. }
            | AccountRequest::Rooms(_)
            | AccountRequest::Administer(
                AdminRequest::Change { .. }
                | AdminRequest::Uninvite { .. }
                | AdminRequest::Settings { .. }
                | AdminRequest::Configure { .. },
            ) if validity.is_ok() => Ok(()),
            // The key may come from a login at another server, which this server has not applied yet.
            _ if self.has_unknown_key(conn) && validity.is_ok() => Ok(()),
            _ => return self.handle_account_request(requester, request),
        };
        match checked {
            Ok(()) => self.start_account_query(conn, DeferredRequest { requester, request, sender }),
            Err(code) => self.reject(conn, id, code),
        }
    }

    /// Returns the identity of a connection, regardless of how it has authenticated.
    fn credential_of(&self, conn: ConnId) -> Option<Caller> {
        match self.principal_of(conn) {
            Principal::Operator => Some(Caller::Operator),
            _ => self.key_of(conn).map(Caller::Key),
        }
    }

    /// Continues a deferred request. `fresh` is false if there was no quorum.
    pub(super) fn resume_account_request(
        &mut self,
        DeferredRequest { requester, request, sender }: DeferredRequest,
        fresh: bool,
    ) {
        // Revoke a key even if the up-to-date read failed. Otherwise the holder of a leaked token could delay its
        // revocation by using up the account's share of read slots.
        let is_urgent = matches!(request, AccountRequest::RemoveKey { .. }) && self.is_serving();
        // The connection may have switched identity while the request was waiting. The request must not run with the
        // permissions of the new identity.
        let is_same_sender = sender == self.credential_of(requester.conn)
            || matches!(request, AccountRequest::Login { .. } | AccountRequest::Register { .. });
        if (fresh || is_urgent) && is_same_sender {
            self.handle_account_request(requester, request)
        } else {
            self.reject(requester.conn, requester.id, ErrorCode::Busy)
        }
    }

    fn handle_account_request(&mut self, requester: AccountCaller, request: AccountRequest) {
        // The password is not part of the ticket, so a request that checks a password is never answered from a stored
        // result.
        let checks_password =
            matches!(request, AccountRequest::Login { .. } | AccountRequest::Administer(AdminRequest::Add { .. }));
        let response = match self.state.accounts().outcome_of(requester.ticket).filter(|_| !checks_password) {
            Some(outcome) => outcome.map(|()| Some(AccountResponse::Done)),
            None => self.dispatch_account_request(requester, request),
        };
        match response {
            Ok(Some(told)) => self.reply(requester.conn, Response::Account { id: requester.id, told }),
            Ok(None) => {}
            // The key may have been issued while this server was without a quorum.
            Err(ErrorCode::LoginNeeded) if !self.is_serving() && self.has_unknown_key(requester.conn) => {
                self.reject(requester.conn, requester.id, ErrorCode::Busy)
            }
            Err(code) => self.reject_change(requester, code),
        }
    }

    fn reject_change(&mut self, AccountCaller { conn, id, ticket, .. }: AccountCaller, code: ErrorCode) {
        let text = self.abort_message(Requester::Ticket(ticket)).unwrap_or_else(|| code.to_string());
        self.reply(conn, Response::Refused { id, code, text });
    }

    /// Returns whether the connection has a key that this server knows neither as valid nor as an invalid token.
    fn has_unknown_key(&self, conn: ConnId) -> bool {
        let is_invalid_token = |key| self.state.accounts().is_revoked_or_expired_token(&key, self.now.wall_ms);
        self.principal_of(conn) == Principal::Guest && self.key_of(conn).is_some_and(|key| !is_invalid_token(key))
    }

    fn count_attempt(&mut self, requester: AccountCaller, name: Option<&Name>) -> Result<(), ErrorCode> {
        self.pending_auth.limits.attempt(self.now.tick, self.config.servers.len(), name, requester.origin)
    }

    /// Checks the password of the named account, hashes a new password, or both.
    fn start_hash_job(
        &mut self,
        requester: AccountCaller,
        check: Option<(&Name, SecretString)>,
        new_password: Option<SecretString>,
        next: AfterHash,
    ) -> Result<(), ErrorCode> {
        let check = check.map(|(name, password)| (password, self.state.accounts().named(&name.folded)));
        let job = self.pending_auth.hash_jobs.start(requester, check, new_password, next)?;
        self.effects.push_back(job);
        Ok(())
    }

    pub(super) fn on_hash_result(&mut self, job: u64, hash_result: HashResult) {
        let Some((requester, verified, next)) = self.pending_auth.hash_jobs.finish(job, &hash_result) else { return };
        if let Some(verified) = &verified {
            self.pending_auth.limits.reset(verified, requester.origin);
        }
        let result = match (next, verified) {
            (AfterHash::LogIn(key), Some(verified)) => {
                self.send_change(requester, verified.log_in(requester.ticket, key))
            }
            (AfterHash::LogIn(_), None) => Err(ErrorCode::WrongPassword),
            (AfterHash::Acknowledge, Some(_)) => {
                return self.reply(requester.conn, Response::Account { id: requester.id, told: AccountResponse::Done });
            }
            (AfterHash::Acknowledge, None) => {
                self.record_rejection(super::CredentialKind::Password, Some(requester.origin));
                Err(ErrorCode::NameOwned)
            }
            (AfterHash::Propose(_), _) if !hash_result.is_right => Err(ErrorCode::WrongPassword),
            // Hashing failed. Continuing would leave the account without a password.
            (AfterHash::Propose(_), _) if hash_result.made.is_none() => Err(ErrorCode::Busy),
            (AfterHash::Propose(mut command), _) => {
                if let Change::Register { password: hash, .. }
                | Change::Password { hash, .. }
                | Change::PasswordAndRevoke { hash, .. } = &mut command.change
                {
                    *hash = hash_result.made;
                }
                let checked = match &command.change {
                    // The invitation may have been revoked while the password was hashed. A retry may have used it up.
                    Change::Register { invitation: invitation @ Some(_), key: Some(key), .. }
                        if self.state.accounts().key(&key.id).is_none() =>
                    {
                        self.check_invitation(*invitation)
                    }
                    _ => Ok(None),
                };
                checked.and_then(|_| self.send_change(requester, command))
            }
        };
        if result == Err(ErrorCode::WrongPassword) && self.connections.get(requester.conn).is_none() {
            // The client has already disconnected. Log its address anyway, so that it cannot hide failed attempts by
            // disconnecting early.
            self.record_rejection(super::CredentialKind::Password, Some(requester.origin));
        } else if let Err(code) = result {
            self.reject(requester.conn, requester.id, code);
        }
    }

    fn propose_change(
        &mut self,
        requester: AccountCaller,
        by: Actor,
        author: &str,
        name: &str,
        change: Change,
    ) -> Result<(), ErrorCode> {
        self.send_change(requester, requester.command(by, author, name, change))
    }

    fn send_change(&mut self, requester: AccountCaller, command: AccountCommand<'static>) -> Result<(), ErrorCode> {
        if self.pending_auth.pending_changes.len() >= limits::ACCOUNT_CHANGES_MAX {
            return Err(ErrorCode::Busy);
        }
        let (now, accounts) = (self.now.tick, self.state.accounts());
        let budget = match (command.by, &command.change) {
            (Actor::Operator, _) => None,
            (Actor::Key(key), _) => {
                let account = accounts.key(&key).ok_or(ErrorCode::LoginNeeded)?.account;
                Some(if accounts.is_token(&key) { Budget::Tokens(account) } else { Budget::LoginKeys(account) })
            }
            (Actor::Anonymous | Actor::Network(_), Change::AddKey { account, .. }) => Some(Budget::Logins(*account)),
            (Actor::Anonymous | Actor::Network(_), change) => {
                let is_invited = matches!(change, Change::Register { invitation: Some(_), .. });
                Some(Budget::Registrations { origin: requester.origin, is_invited })
            }
        };
        if let Some(budget) = budget {
            self.pending_auth.limits.change(now, self.config.servers.len(), budget)?;
        }
        self.push_change(command.clone());
        let (retry_at, expires_at) = (now.after(RETRY_INTERVAL), now.after(limits::PROXY_TIMEOUT));
        self.pending_auth.last_change += 1;
        self.pending_auth
            .pending_changes
            .insert(self.pending_auth.last_change, PendingChange { requester, command, retry_at, expires_at });
        Ok(())
    }

    fn push_change(&mut self, command: AccountCommand<'_>) {
        match command.change {
            Change::Room(room, action) => self.coordinate_change((room, action), command),
            _ => self.push_command(&Command::Account(command.into())),
        }
    }

    /// Responds to the requests that were waiting for a change that has now been applied.
    pub(super) fn on_change_applied(&mut self, ticket: u64, result: Result<(), ErrorCode>) {
        let waiting: Vec<_> =
            self.pending_auth.pending_changes.extract_if(.., |_, pending| pending.command.ticket == ticket).collect();
        for (_, PendingChange { requester: requester @ AccountCaller { conn, id, .. }, command, .. }) in waiting {
            match result {
                Ok(()) => {
                    // A successful login or registration also authenticates this connection as the account.
                    if let (true, Change::AddKey { key, .. } | Change::Register { key: Some(key), .. }) =
                        (command.by.is_anonymous(), &command.change)
                    {
                        self.set_caller(conn, Caller::Key(key.id));
                    }
                    self.reply(conn, Response::Account { id, told: AccountResponse::Done });
                }
                Err(code) => self.reject_change(requester, code),
            }
        }
    }

    /// Retries pending changes whose proposal may have been lost, and fails changes that have timed out.
    pub(super) fn retry_account_changes(&mut self) {
        let now = self.now.tick;
        let due = self
            .pending_auth
            .pending_changes
            .iter()
            .filter(|(_, pending)| pending.retry_at <= now || pending.expires_at <= now);
        for number in due.map(|(number, _)| *number).collect::<Vec<_>>() {
            let Some(pending) = self.pending_auth.pending_changes.get_mut(&number) else { continue };
            if pending.expires_at <= now {
                let AccountCaller { conn, id, .. } = pending.requester;
                self.pending_auth.pending_changes.remove(&number);
                let text = "no quorum: the change may or may not have been applied; retry the request".to_string();
                self.reply(conn, Response::Refused { id, code: ErrorCode::Busy, text });
                continue;
            }
            pending.retry_at = now.after(RETRY_INTERVAL);
            let command = pending.command.clone();
            self.push_change(command);
        }
    }
}
