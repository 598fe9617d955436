//! Rate limits for password attempts and account changes. Each server enforces its share of the cluster-wide limit.

use std::sync::Arc;

use crate::limits;
use crate::model::{DestinationId, ErrorCode, Name};
use crate::node::RateLimiter;
use crate::types::{AccountId, Origin, Span, Tick};

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
enum AttemptKey {
    NameFrom(Arc<str>, Origin),
    Name(Arc<str>),
    From(Origin),
    RegistrationsFrom(Origin),
    BadLinksFrom(Origin),
}

/// The rate limit budgets for account changes. They are kept separate so that, for example, the holder of a leaked
/// token cannot use up the budget needed to revoke it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(super) enum Budget {
    Logins(AccountId),
    LoginKeys(AccountId),
    Tokens(AccountId),
    Tests(AccountId),
    Takes(DestinationId),
    Registrations { origin: Origin, is_invited: bool },
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) struct RateLimits {
    attempts: RateLimiter<AttemptKey>,
    changes: RateLimiter<Budget>,
}

impl RateLimits {
    pub fn new() -> RateLimits {
        RateLimits {
            attempts: RateLimiter::new(limits::LOGIN_ATTEMPT_BURST),
            changes: RateLimiter::new(limits::ACCOUNT_CHANGE_BURST),
        }
    }

    /// Counts a password attempt for the account `name`, or a registration attempt if `name` is `None`.
    pub fn attempt(&mut self, now: Tick, servers: usize, name: Option<&Name>, origin: Origin) -> Result<(), ErrorCode> {
        let cost = limits::LOGIN_ATTEMPT_COST.times(servers as u64);
        // The per-name and per-network limits are shared with other clients. They are more generous, so that other
        // clients need many attempts to lock this client out.
        let shared = Span(cost.0 / limits::LOGIN_SHARED_MULTIPLIER);
        let costs = match name {
            Some(Name { folded, .. }) => vec![
                (AttemptKey::NameFrom(folded.clone(), origin), cost),
                (AttemptKey::Name(folded.clone()), shared),
                (AttemptKey::From(origin), shared),
            ],
            None => vec![(AttemptKey::RegistrationsFrom(origin), shared)],
        };
        self.spend(now, costs)
    }

    /// Counts the password check that `user add` performs for an existing account. Only failed checks accumulate,
    /// because a script may run the command again for many accounts.
    pub fn repeated_add(&mut self, now: Tick, servers: usize, name: &Name, origin: Origin) -> Result<(), ErrorCode> {
        let cost = limits::LOGIN_ATTEMPT_COST.times(servers as u64);
        self.spend(now, vec![(AttemptKey::NameFrom(name.folded.clone(), origin), cost)])
    }

    /// Counts a take link that does not work.
    pub fn bad_link(&mut self, now: Tick, origin: Origin) -> Result<(), ErrorCode> {
        let costs = vec![(AttemptKey::BadLinksFrom(origin), limits::BAD_TAKE_LINK_COST)];
        self.spend(now, costs).or(Err(ErrorCode::TooManyBadLinks))
    }

    fn spend(&mut self, now: Tick, costs: Vec<(AttemptKey, Span)>) -> Result<(), ErrorCode> {
        if costs.iter().any(|(key, _)| self.attempts.wait(now, key).is_some()) {
            return Err(ErrorCode::TooManyTries);
        }
        costs.into_iter().for_each(|(key, cost)| self.attempts.spend(now, key, cost));
        Ok(())
    }

    /// Resets a client's attempt count after it has supplied the correct password.
    pub fn reset(&mut self, verified: &super::passwords::VerifiedPassword, origin: Origin) {
        self.attempts.reset(&AttemptKey::NameFrom(verified.name().folded.clone(), origin));
    }

    pub fn change(&mut self, now: Tick, servers: usize, budget: Budget) -> Result<(), ErrorCode> {
        if self.changes.wait(now, &budget).is_some() {
            return Err(ErrorCode::TooFast);
        }
        let cost = match budget {
            Budget::Tests(_) => limits::DESTINATION_TEST_COST,
            Budget::LoginKeys(_) | Budget::Tokens(_) | Budget::Takes(_) => limits::ACCOUNT_CHANGE_COST,
            Budget::Registrations { origin, is_invited: false } if origin != Origin(0) => {
                limits::REGISTER_COST.times(servers as u64)
            }
            Budget::Logins(_) | Budget::Registrations { .. } => limits::ACCOUNT_CHANGE_COST.times(servers as u64),
        };
        self.changes.spend(now, budget, cost);
        Ok(())
    }
}
