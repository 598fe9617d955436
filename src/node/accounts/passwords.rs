//! Password hash jobs in flight, and the proof that a password was verified.

use std::collections::BTreeMap;

use super::{Asker, HashJob, Hashed};
use crate::chat::accounts::Account;
use crate::chat::command::{AccountCommand, By, Change, NewKey};
use crate::chat::shares::has_share;
use crate::limits;
use crate::node::Effect;
use crate::talk::{Code, Hidden, Name};
use crate::types::AccountId;

/// The account and password generation that a job verifies against.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct Subject {
    account: AccountId,
    generation: u32,
    name: Name,
}

/// Proof that a client knows an account's password. Only [`HashJobs::finish`] constructs it.
pub(super) struct VerifiedPassword(Subject);

impl VerifiedPassword {
    pub fn name(&self) -> &Name {
        &self.0.name
    }

    /// Returns the command that issues a login key for the verified account.
    pub fn log_in(self, ticket: u64, key: NewKey) -> AccountCommand<'static> {
        let Subject { account, generation, name } = self.0;
        let (author, name) = (name.shown.to_string().into(), name.shown.to_string().into());
        AccountCommand { ticket, by: By::Nobody, author, name, change: Change::AddKey { account, generation, key } }
    }
}

/// What to do when a job has succeeded.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) enum Next {
    LogIn(NewKey),
    /// Propose the command, with the hash of the new password filled in.
    Propose(AccountCommand<'static>),
    /// Acknowledge a repeated request to create an account.
    Acknowledge,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct Pending {
    asker: Asker,
    subject: Option<Subject>,
    next: Next,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(super) struct HashJobs {
    /// The number of the last job. The server assigns it, so that no request can receive another's result.
    last: u64,
    pending: BTreeMap<u64, Pending>,
}

impl HashJobs {
    pub fn len(&self) -> usize {
        self.pending.len()
    }

    /// Starts a job that verifies a password, hashes a new one, or both. Verification without an account fails, but
    /// takes the same time as any other.
    pub fn start(
        &mut self,
        asker: Asker,
        check: Option<(Hidden, Option<&Account>)>,
        make: Option<Hidden>,
        next: Next,
    ) -> Result<Effect, Code> {
        let own = self.pending.values().filter(|job| job.asker.origin == asker.origin).count();
        if !has_share(own, self.len(), limits::HASHES_MAX) {
            return Err(Code::Busy);
        }
        let account = check.as_ref().and_then(|(_, account)| *account);
        let subject = account.map(|it| Subject { account: it.id, generation: it.generation, name: it.name.clone() });
        let check = check.map(|(password, _)| (password, account.and_then(|account| account.password.clone())));
        self.last += 1;
        self.pending.insert(self.last, Pending { asker, subject, next });
        Ok(Effect::Hash(self.last, HashJob { check, make }))
    }

    pub fn finish(&mut self, job: u64, result: &Hashed) -> Option<(Asker, Option<VerifiedPassword>, Next)> {
        let Pending { asker, subject, next } = self.pending.remove(&job)?;
        Some((asker, subject.filter(|_| result.is_right).map(VerifiedPassword), next))
    }
}
