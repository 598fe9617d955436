//! Tracks password hash jobs in flight, and defines `VerifiedPassword`, the proof that a password was correct.

use std::collections::BTreeMap;

use super::AccountCaller;
use super::sso_flow::FlowStart;
use crate::chat::accounts::Account;
use crate::chat::command::{AccountCommand, Actor, Change, NewKey};
use crate::chat::has_share;
use crate::limits;
use crate::model::{ErrorCode, Name, SecretString};
use crate::node::{Effect, HashJob, HashResult};
use crate::types::AccountId;

/// The account whose password a job verifies, and the generation of that password.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct PasswordOwner {
    account: AccountId,
    generation: u32,
    name: Name,
}

/// Proof that a client knows an account's password. Only [`HashJobs::finish`] constructs it.
pub(super) struct VerifiedPassword(PasswordOwner);

impl VerifiedPassword {
    pub fn name(&self) -> &Name {
        &self.0.name
    }

    /// Returns the account, and the generation of its password.
    pub fn account(&self) -> (AccountId, u32) {
        (self.0.account, self.0.generation)
    }

    /// Returns the command that issues a login key for the verified account.
    pub fn log_in(self, ticket: u64, key: NewKey) -> AccountCommand<'static> {
        let PasswordOwner { account, generation, name } = self.0;
        let (author, name) = (name.shown.to_string().into(), name.shown.to_string().into());
        AccountCommand {
            ticket,
            by: Actor::Anonymous,
            author,
            name,
            change: Change::AddKey { account, generation, key },
        }
    }
}

/// What to do when a job has succeeded.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) enum AfterHash {
    LogIn(NewKey),
    /// Send the user to the identity provider, to link the account.
    StartLink(FlowStart),
    /// Propose the command, with the hash of the new password filled in.
    Propose(AccountCommand<'static>),
    /// Acknowledge a repeated request to create an account.
    Acknowledge,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct PendingHashJob {
    requester: AccountCaller,
    owner: Option<PasswordOwner>,
    next: AfterHash,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(super) struct HashJobs {
    /// The id of the most recent job. Ids are assigned by the server, so a request can never receive the result of a
    /// different request.
    last: u64,
    pending: BTreeMap<u64, PendingHashJob>,
}

impl HashJobs {
    pub fn len(&self) -> usize {
        self.pending.len()
    }

    /// Starts a job that verifies a password, hashes a new one, or both. If the account does not exist, verification
    /// fails but takes as long as it would for an existing account.
    pub fn start(
        &mut self,
        requester: AccountCaller,
        check: Option<(SecretString, Option<&Account>)>,
        new_password: Option<SecretString>,
        next: AfterHash,
    ) -> Result<Effect, ErrorCode> {
        let own = self.pending.values().filter(|job| job.requester.origin == requester.origin).count();
        if !has_share(own, self.len(), limits::HASHES_MAX) {
            return Err(ErrorCode::Busy);
        }
        let account = check.as_ref().and_then(|(_, account)| *account);
        let owner =
            account.map(|it| PasswordOwner { account: it.id, generation: it.generation, name: it.name.clone() });
        let check = check.map(|(password, _)| (password, account.and_then(|account| account.password.clone())));
        self.last += 1;
        self.pending.insert(self.last, PendingHashJob { requester, owner, next });
        Ok(Effect::Hash(self.last, HashJob { check, make: new_password }))
    }

    pub fn finish(
        &mut self,
        job: u64,
        result: &HashResult,
    ) -> Option<(AccountCaller, Option<VerifiedPassword>, AfterHash)> {
        let PendingHashJob { requester, owner, next } = self.pending.remove(&job)?;
        Some((requester, owner.filter(|_| result.is_right).map(VerifiedPassword), next))
    }
}
