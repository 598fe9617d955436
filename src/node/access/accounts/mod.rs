//! Handles account requests. A worker thread hashes any passwords, and the resulting change is then proposed to the
//! log. The proposal is retried until it is applied or the client stops waiting. This is safe because changes are
//! idempotent. The handlers for the individual requests are in `handlers`.

mod bots;
mod dependents;
mod destinations;
mod handlers;
mod identity;
mod integrations;
mod listings;
mod ownership;
mod passwords;
mod rate_limits;
mod rejected_tokens;
mod rooms;
mod sign_on;
mod sso;
mod sso_flow;
mod take_links;
mod tickets;
mod validation;

use std::collections::BTreeMap;

use crate::chat::accounts::Principal;
use crate::chat::accounts::identity_change::IdentityChange;
use crate::chat::authorization::Permission;
use crate::chat::command::{AccountCommand, Actor, Change};
use crate::chat::delivery::DestinationChange;
use crate::chat::{OwnershipChange, Requester};
use crate::limits;
use crate::model::{
    AccountChange, AccountRequest, AccountResponse, AdminRequest, DestinationRequest, ErrorCode, IdentityRequest, Name,
    OwnershipRequest, Response, SecretString,
};
use crate::node::homes::abort_message;
use crate::node::reads::{AccountCaller, DeferredRequest};
use crate::node::view::NameClaim;
use crate::node::{Caller, Context, HashResult, View};
use crate::types::{ConnId, FeatureLevel, Span, Tick};
use crate::util::rng::Rng;
use handlers::check_invitation;
use passwords::{AfterHash, HashJobs};
use rate_limits::{Budget, RateLimits};
use rejected_tokens::RejectedTokens;
use sso::ProviderJobs;

pub(in crate::node) use integrations::integration_problems;

/// How long to wait for a change to be applied before proposing it again.
const RETRY_INTERVAL: Span = Span::from_ms(1_000);

impl AccountCaller {
    fn command(self, by: Actor, author: &str, name: &str, change: Change) -> AccountCommand<'static> {
        let (author, name) = (author.to_string().into(), name.to_string().into());
        AccountCommand { ticket: self.ticket, by, author, name, change }
    }
}

/// A rejection, with a message that may say more than its code.
struct Rejection(ErrorCode, String);

impl From<ErrorCode> for Rejection {
    fn from(code: ErrorCode) -> Rejection {
        Rejection(code, code.to_string())
    }
}

impl Rejection {
    fn send(self, cx: &mut Context<'_>, AccountCaller { conn, id, .. }: AccountCaller) {
        cx.reply(conn, Response::Refused { id, code: self.0, text: self.1 });
    }
}

/// An account change that was proposed but is not applied yet.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(in crate::node) struct PendingChange {
    requester: AccountCaller,
    command: AccountCommand<'static>,
    retry_at: Tick,
    /// When the client is told that the outcome is unknown. `None` for a logout for which no client waits anymore.
    expires_at: Option<Tick>,
}

impl PendingChange {
    /// Returns the connection that a successful login or registration authenticates, and its new identity.
    pub fn login(&self) -> Option<(ConnId, Caller)> {
        let (Change::AddKey { key, .. } | Change::Register { key: Some(key), .. }) = &self.command.change else {
            return None;
        };
        self.command.by.is_anonymous().then_some((self.requester.conn, Caller::Key(key.id)))
    }

    fn has_expired(&self, now: Tick) -> bool {
        self.expires_at.is_some_and(|at| at <= now)
    }

    pub fn respond(self, cx: &mut Context<'_>, result: Result<(), ErrorCode>) {
        let AccountCaller { conn, id, .. } = self.requester;
        match result {
            _ if self.expires_at.is_none() => {}
            _ if let Change::Identity(IdentityChange::Refuse { cause, .. }) = &self.command.change => {
                sso::refusal(cause).send(cx, self.requester)
            }
            _ if let Change::TakeAlert(take) = self.command.change => {
                take_links::respond(cx, self.requester, take.link, result.is_ok())
            }
            Ok(()) if matches!(&self.command.change, Change::Identity(change) if change.key().is_some()) => {
                cx.reply(conn, Response::Account { id, told: identity::logged_in(&self.command.name) })
            }
            Ok(()) => cx.reply(conn, Response::Account { id, told: AccountResponse::Done }),
            Err(code) if matches!(self.command.change, Change::AddBot { .. }) => {
                bots::explain(code).send(cx, self.requester)
            }
            Err(code @ ErrorCode::NotPermitted)
                if matches!(self.command.change, Change::Ownership(OwnershipChange::AddIntegration { .. })) =>
            {
                let text = "only a moderator can add an integration to a private room; create it without that room, and ask one to invite it";
                Rejection(code, text.to_string()).send(cx, self.requester)
            }
            Err(code) => reject_change(cx, self.requester, code),
        }
    }
}

/// Returns true for a list that waits for the latest state, but is still answered without a quorum.
fn is_listing(request: &AccountRequest) -> bool {
    use AdminRequest::{Accounts, Bans, InvitationDetails, Invitations};
    matches!(request, AccountRequest::Ownership(request) if request.is_query())
        || matches!(
            request,
            AccountRequest::Keys { .. }
                | AccountRequest::KeyDetails { .. }
                | AccountRequest::Destinations(DestinationRequest::List)
                | AccountRequest::Identity(IdentityRequest::Policy)
                | AccountRequest::Administer(Accounts { .. } | Invitations | InvitationDetails | Bans)
        )
}

/// Returns true if the key may come from a login that this server has not applied yet, or if the state may show its
/// account as it was long ago.
fn is_caller_uncertain(cx: &Context<'_>, conn: ConnId) -> bool {
    cx.has_unknown_key(conn) || (cx.provisional_reason().is_some() && cx.key_of(conn).is_some())
}

/// The account requests in progress, and their rate limits.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(in crate::node) struct AccountService {
    rng: Rng,
    hash_jobs: HashJobs,
    provider_jobs: ProviderJobs,
    /// Keyed by a server-assigned number, because several requests may wait for the same ticket.
    pending_changes: BTreeMap<u64, PendingChange>,
    last_change: u64,
    /// The commands that the node has yet to route. It takes them after each call that can add one.
    proposals: Vec<AccountCommand<'static>>,
    limits: RateLimits,
    pub rejected_tokens: RejectedTokens,
}

impl AccountService {
    pub fn new(seed: u64) -> AccountService {
        let (hashing, pending, last_change) = Default::default();
        AccountService {
            rng: Rng::new(seed ^ 0xACC0),
            hash_jobs: hashing,
            provider_jobs: ProviderJobs::default(),
            pending_changes: pending,
            last_change,
            proposals: Vec::new(),
            limits: RateLimits::new(),
            rejected_tokens: RejectedTokens::default(),
        }
    }

    /// Returns the name, length and capacity of each queue.
    pub fn usage(&self) -> [(&'static str, usize, usize); 3] {
        [
            ("password_hashes", self.hash_jobs.len(), limits::HASHES_MAX),
            ("provider_calls", self.provider_jobs.len(), limits::PROVIDER_JOBS_MAX),
            ("pending_account_changes", self.pending_changes.len(), limits::ACCOUNT_CHANGES_MAX),
        ]
    }

    pub fn deadline(&self) -> Option<Tick> {
        self.pending_changes
            .values()
            .map(|pending| pending.expires_at.map_or(pending.retry_at, |at| at.min(pending.retry_at)))
            .chain(self.rejected_tokens.deadline())
            .min()
    }

    pub fn take_proposals(&mut self) -> Vec<AccountCommand<'static>> {
        std::mem::take(&mut self.proposals)
    }

    /// Removes and returns the requests that were waiting for a change that has now been applied.
    pub fn take_applied(&mut self, ticket: u64) -> Vec<PendingChange> {
        let applied = self.pending_changes.extract_if(.., |_, pending| pending.command.ticket == ticket);
        applied.map(|(_, pending)| pending).collect()
    }

    /// Drops the pending changes of a closed connection. The connection's hash jobs stay in the queue until they
    /// finish.
    pub fn forget(&mut self, conn: ConnId) {
        let own = self.pending_changes.iter().filter(|(_, it)| it.requester.conn == conn && it.expires_at.is_some());
        Vec::from_iter(own.map(|(number, _)| *number)).into_iter().for_each(|number| _ = self.abandon(number));
    }

    /// Drops a change for which its client no longer waits. A logout stays until it is applied, because its user may have left
    /// the device for good. Returns whether this server will complete it.
    fn abandon(&mut self, number: u64) -> bool {
        let Some(pending) = self.pending_changes.remove(&number) else { return false };
        if !matches!(pending.command.change, Change::LogOut { .. }) {
            return false;
        }
        let abandoned = || self.pending_changes.values().filter(|other| other.expires_at.is_none());
        if abandoned().any(|other| other.command.by == pending.command.by) {
            return true;
        }
        let has_space = abandoned().count() < limits::ABANDONED_LOGOUTS_MAX;
        self.pending_changes.extend(has_space.then_some((number, PendingChange { expires_at: None, ..pending })));
        has_space
    }

    /// Handles a request, or returns it if it has to wait for an up-to-date state.
    pub fn receive(
        &mut self,
        cx: &mut Context<'_>,
        conn: ConnId,
        id: u64,
        once: u64,
        request: AccountRequest,
    ) -> Option<DeferredRequest> {
        let level = match request {
            AccountRequest::Administer(AdminRequest::Change {
                change: AccountChange::PasswordAndRevoke(_), ..
            }) if cx.authorize(conn, Permission::Administer).is_ok() => FeatureLevel::HARDENED,
            AccountRequest::Administer(AdminRequest::Configure { .. })
                if cx.authorize(conn, Permission::Administer).is_ok() =>
            {
                FeatureLevel::SETTINGS
            }
            AccountRequest::Administer(AdminRequest::ResetTime { .. })
                if cx.authorize(conn, Permission::Administer).is_ok() =>
            {
                FeatureLevel::TIME_RESET
            }
            AccountRequest::AddBot(_) if cx.authorize(conn, Permission::ManageOwnAccount).is_ok() => FeatureLevel::BOTS,
            AccountRequest::Destinations(ref request) if cx.authorize(conn, Permission::ManageOwnAccount).is_ok() => {
                request.level()
            }
            _ => FeatureLevel::ACCOUNTS,
        };
        if let Err(Rejection(code, text)) = require_level(cx, level) {
            cx.reply(conn, Response::Refused { id, code, text });
            return None;
        }
        let sender = credential_of(cx, conn);
        let ticket = match once {
            0 => self.rng.draw(),
            _ => tickets::ticket(once, sender, &request),
        };
        let requester = AccountCaller { conn, id, origin: cx.origin_of(conn), ticket };
        // Check sizes first, so that a deferred request holds little memory. An oversized name matches nothing, so
        // its request need not wait.
        let validity = validation::validate_request(&request);
        let checked = match &request {
            AccountRequest::Login { .. } | AccountRequest::Register { .. } => validity,
            AccountRequest::Destinations(DestinationRequest::Take { token, .. }) => {
                self.admit_link(cx, requester.origin, token).and(validity.or(Err(ErrorCode::BadTakeLink)))
            }
            AccountRequest::Administer(AdminRequest::Add { .. }) if !cx.has_unknown_key(conn) => {
                cx.authorize(conn, Permission::Administer).and(validity)
            }
            AccountRequest::RemoveKey { .. }
            | AccountRequest::Rooms(_)
            | AccountRequest::Ownership(_)
            | AccountRequest::Administer(
                AdminRequest::Change { .. }
                | AdminRequest::Uninvite { .. }
                | AdminRequest::ResetTime { .. }
                | AdminRequest::Settings { .. }
                | AdminRequest::Configure { .. },
            ) if validity.is_ok() => Ok(()),
            // A sync must not conclude from an old list that there is nothing to do.
            AccountRequest::Identity(IdentityRequest::Links { .. }) => validity,
            AccountRequest::Identity(request) if request.is_change() || request.is_login() => validity,
            _ if (is_listing(&request) || is_caller_uncertain(cx, conn)) && validity.is_ok() => Ok(()),
            _ => {
                self.handle(cx, requester, request);
                return None;
            }
        };
        match checked {
            Ok(()) => return Some(DeferredRequest { requester, request, sender }),
            Err(code) => cx.reject(conn, id, code),
        }
        None
    }

    /// Continues a deferred request. `fresh` is false if there was no quorum.
    pub fn resume(
        &mut self,
        cx: &mut Context<'_>,
        DeferredRequest { requester, request, sender }: DeferredRequest,
        fresh: bool,
    ) {
        // Revoke a key even if the up-to-date read failed. Otherwise the holder of a leaked token could delay its
        // revocation by using up the account's share of read slots.
        let is_urgent = matches!(
            request,
            AccountRequest::RemoveKey { .. } | AccountRequest::Ownership(OwnershipRequest::EndOtherAccess)
        ) && cx.is_serving();
        // The connection may have switched identity while the request was waiting. The request must not run with the
        // permissions of the new identity.
        let is_same_sender = sender == credential_of(cx, requester.conn)
            || matches!(request, AccountRequest::Login { .. } | AccountRequest::Register { .. })
            || matches!(&request, AccountRequest::Identity(request) if request.is_login());
        let is_local_read = is_listing(&request) && !is_caller_uncertain(cx, requester.conn);
        if (fresh || is_urgent || is_local_read) && is_same_sender {
            self.handle(cx, requester, request)
        } else {
            cx.reject(requester.conn, requester.id, ErrorCode::Busy)
        }
    }

    fn handle(&mut self, cx: &mut Context<'_>, requester: AccountCaller, request: AccountRequest) {
        // The password is not part of the ticket, so a request that checks a password is never answered from a stored
        // result. Neither is a login whose response names the account, nor a take link.
        let checks_credential = matches!(
            request,
            AccountRequest::Login { .. }
                | AccountRequest::Administer(AdminRequest::Add { .. })
                | AccountRequest::Destinations(DestinationRequest::Take { .. })
        ) || matches!(&request, AccountRequest::Identity(request) if request.is_login());
        let response = match cx.state.accounts().outcome_of(requester.ticket).filter(|_| !checks_credential) {
            Some(outcome) => outcome.map(|()| Some(AccountResponse::Done)),
            None => self.dispatch(cx, requester, request),
        };
        match response {
            Ok(Some(told)) => cx.reply(requester.conn, Response::Account { id: requester.id, told }),
            Ok(None) => {}
            Err(code) => reject_change(cx, requester, code),
        }
    }

    fn count_attempt(&mut self, view: &View, requester: AccountCaller, name: Option<&Name>) -> Result<(), ErrorCode> {
        self.limits.attempt(view.now.tick, view.config.servers.len(), name, requester.origin)
    }

    /// Checks the password of the named account, hashes a new password, or both.
    fn start_hash_job(
        &mut self,
        cx: &mut Context<'_>,
        requester: AccountCaller,
        check: Option<(&Name, SecretString)>,
        new_password: Option<SecretString>,
        next: AfterHash,
    ) -> Result<(), ErrorCode> {
        let check = check.map(|(name, password)| (password, cx.state.accounts().named(&name.folded)));
        let job = self.hash_jobs.start(requester, check, new_password, next)?;
        cx.output.emit(job);
        Ok(())
    }

    pub fn on_hash_result(&mut self, cx: &mut Context<'_>, job: u64, hash_result: HashResult) {
        let Some((requester, verified, next)) = self.hash_jobs.finish(job, &hash_result) else { return };
        if let Some(verified) = &verified {
            self.limits.reset(verified, requester.origin);
        }
        let is_login = matches!(next, AfterHash::LogIn(_));
        let result = match (next, verified) {
            (AfterHash::LogIn(key), Some(verified)) => {
                self.send_change(cx, requester, verified.log_in(requester.ticket, key))
            }
            (AfterHash::StartLink(start), Some(verified)) => {
                let started = self.start_sso(cx, requester, &start, Some(verified));
                return started.unwrap_or_else(|rejection| rejection.send(cx, requester));
            }
            (AfterHash::LogIn(_) | AfterHash::StartLink(_), None) => Err(ErrorCode::WrongPassword),
            (AfterHash::Acknowledge, Some(_)) => {
                return cx.reply(requester.conn, Response::Account { id: requester.id, told: AccountResponse::Done });
            }
            (AfterHash::Acknowledge, None) => {
                cx.output.record_rejection(cx.now.tick, crate::node::CredentialKind::Password, Some(requester.origin));
                Err(ErrorCode::NameOwned)
            }
            (AfterHash::Propose(_), _) if !hash_result.is_right => Err(ErrorCode::WrongPassword),
            // Hashing failed. Continuing would leave the account without a password.
            (AfterHash::Propose(_), _) if hash_result.made.is_none() => Err(ErrorCode::Busy),
            (AfterHash::Propose(mut command), _) => {
                if let Change::Register { password: hash, .. }
                | Change::Password { hash, .. }
                | Change::ResetPassword { hash, .. }
                | Change::Ownership(OwnershipChange::UseResetLink { hash, .. })
                | Change::PasswordAndRevoke { hash, .. } = &mut command.change
                {
                    *hash = hash_result.made;
                }
                let checked = match &command.change {
                    // The invitation may have been revoked while the password was hashed. A retry may have used it up.
                    Change::Register { invitation: invitation @ Some(_), key: Some(key), .. }
                        if cx.state.accounts().key(&key.id).is_none() =>
                    {
                        check_invitation(cx, *invitation)
                    }
                    _ => Ok(None),
                };
                checked.and_then(|_| self.send_change(cx, requester, command))
            }
        };
        if result == Err(ErrorCode::WrongPassword) && cx.connections.get(requester.conn).is_none() {
            // The client has already disconnected. Log its address anyway, so that it cannot hide failed attempts by
            // disconnecting early.
            cx.output.record_rejection(cx.now.tick, crate::node::CredentialKind::Password, Some(requester.origin));
        } else if result == Err(ErrorCode::WrongPassword) && is_login && cx.config.oidc().is_some() {
            let text = "incorrect name or password; an account with single sign-on has no password, but any of its devices can create a link that logs in another";
            Rejection(ErrorCode::WrongPassword, text.to_string()).send(cx, requester);
        } else if let Err(code) = result {
            cx.reject(requester.conn, requester.id, code);
        }
    }

    fn propose_change(
        &mut self,
        view: &View,
        requester: AccountCaller,
        by: Actor,
        author: &str,
        name: &str,
        change: Change,
    ) -> Result<(), ErrorCode> {
        self.send_change(view, requester, requester.command(by, author, name, change))
    }

    fn send_change(
        &mut self,
        view: &View,
        requester: AccountCaller,
        command: AccountCommand<'static>,
    ) -> Result<(), ErrorCode> {
        if self.pending_changes.len() >= limits::ACCOUNT_CHANGES_MAX {
            return Err(ErrorCode::Busy);
        }
        let (now, accounts) = (view.now.tick, view.state.accounts());
        let budget = match (command.by, &command.change) {
            // The provider has admitted that user, who can register only once, and whose code is spent.
            (Actor::Operator, _) | (_, Change::Identity(IdentityChange::Register { .. })) => None,
            (
                Actor::Key(key),
                Change::Destination(DestinationChange::Test(_) | DestinationChange::TestEmergency(_)),
            ) => Some(Budget::Tests(accounts.key(&key).ok_or(ErrorCode::LoginNeeded)?.account)),
            (_, Change::TakeAlert(take)) => Some(Budget::Takes(take.link.destination)),
            (Actor::Key(key), _) => {
                let account = accounts.key(&key).ok_or(ErrorCode::LoginNeeded)?.account;
                Some(if accounts.is_token(&key) { Budget::Tokens(account) } else { Budget::LoginKeys(account) })
            }
            (
                Actor::Anonymous | Actor::Network(_) | Actor::Invited,
                Change::AddKey { account, .. }
                | Change::Ownership(OwnershipChange::UseResetLink { account, .. })
                | Change::Identity(
                    IdentityChange::LogIn { account, .. }
                    | IdentityChange::SignOn { account, .. }
                    | IdentityChange::Refuse { account, .. }
                    | IdentityChange::UsePairing { account, .. },
                ),
            ) => Some(Budget::Logins(*account)),
            (Actor::Anonymous | Actor::Network(_) | Actor::Invited, change) => {
                let is_invited = matches!(change, Change::Register { invitation: Some(_), .. });
                Some(Budget::Registrations { origin: requester.origin, is_invited })
            }
        };
        if let Some(budget) = budget {
            self.limits.change(now, view.config.servers.len(), budget)?;
        }
        self.proposals.push(command.clone());
        let (retry_at, expires_at) = (now.after(RETRY_INTERVAL), Some(now.after(limits::PROXY_TIMEOUT)));
        self.last_change += 1;
        self.pending_changes.insert(self.last_change, PendingChange { requester, command, retry_at, expires_at });
        Ok(())
    }

    /// Retries pending changes whose proposal may have been lost, and fails changes that have timed out.
    pub fn retry_changes(&mut self, cx: &mut Context<'_>) {
        let now = cx.now.tick;
        let due =
            self.pending_changes.iter().filter(|(_, pending)| pending.retry_at <= now || pending.has_expired(now));
        for number in due.map(|(number, _)| *number).collect::<Vec<_>>() {
            let Some(pending) = self.pending_changes.get_mut(&number) else { continue };
            if pending.has_expired(now) {
                let AccountCaller { conn, id, .. } = pending.requester;
                let text = if self.abandon(number) {
                    "no quorum: this server will complete the logout when the quorum returns, unless it restarts first"
                } else {
                    "no quorum: the change may or may not have been applied; retry the request"
                }
                .to_string();
                cx.reply(conn, Response::Refused { id, code: ErrorCode::Busy, text });
                continue;
            }
            // The leader drops this command. The outcome is not final, because the leader may know of a later deletion.
            if let Some(claim) = NameClaim::of_change(&pending.command.change)
                && cx.confusables.check_claim(&cx.state, &claim).is_err()
            {
                let AccountCaller { conn, id, .. } = pending.requester;
                self.pending_changes.remove(&number);
                let text = "an account or a bot with a similar name was created at the same time; retry the request"
                    .to_string();
                cx.reply(conn, Response::Refused { id, code: ErrorCode::Busy, text });
                continue;
            }
            pending.retry_at = now.after(RETRY_INTERVAL);
            let command = pending.command.clone();
            self.proposals.push(command);
        }
    }
}

fn require_level(view: &View, level: FeatureLevel) -> Result<(), Rejection> {
    if view.state.level() >= level {
        Ok(())
    } else if !view.is_serving() || view.servers_below(level).is_empty() {
        // While the cluster forms, the levels of the other servers are unknown, not low.
        Err(ErrorCode::Busy.into())
    } else {
        Err(Rejection(ErrorCode::NotYet, view.upgrade_needed_message(level)))
    }
}

/// Returns the identity of a connection, regardless of how it has authenticated.
fn credential_of(view: &View, conn: ConnId) -> Option<Caller> {
    match view.principal_of(conn) {
        Principal::Operator => Some(Caller::Operator),
        _ => view.key_of(conn).map(Caller::Key),
    }
}

fn reject_change(cx: &mut Context<'_>, AccountCaller { conn, id, ticket, .. }: AccountCaller, code: ErrorCode) {
    let text = abort_message(cx, Requester::Ticket(ticket)).unwrap_or_else(|| code.to_string());
    cx.reply(conn, Response::Refused { id, code, text });
}
