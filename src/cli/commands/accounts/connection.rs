//! Sends the requests of an administrator, each with its own timeout.

use std::path::Path;
use std::time::Duration;

use super::dependents::{Report, dependents_request};
use super::output::{KeyDetails, without_details};
use super::{unexpected, with_details};
use crate::chat::admission::fold_user;
use crate::cli::commands::connection::{Failure, Requester};
use crate::cli::commands::rejection_code;
use crate::cli::commands::render::sanitize;
use crate::client::core::calls::{Event, Query};
use crate::limits;
use crate::model::{
    AccountChange, AccountInfo, AccountRequest, AccountResponse, AdminRequest, ErrorCode, IdentityRequest,
    IdentityResponse, IntegrationToken, LinkedAccount, OwnershipRequest, OwnershipResponse, PlannedChange,
    SignOnPolicy, is_bot,
};
use crate::types::FeatureLevel;
use crate::util::text::shell;

type Rejection = (ErrorCode, String);

fn failure((code, text): Rejection) -> Failure {
    (rejection_code(code), text)
}

/// Converts a rejection to a failure. If `user add` finds that the account exists, the server's message, which is aimed
/// at end users, is replaced with advice for administrators.
fn explain(request: &AccountRequest, (code, mut text): Rejection) -> Failure {
    if let (AccountRequest::Administer(AdminRequest::Add { name, .. }), ErrorCode::NameOwned) = (request, code) {
        let name = sanitize(name);
        text = format!(
            "the account {name} already exists and was not changed. Check who owns it first. To take it over, run \
             `syncnetctl user password --revoke-keys {name}`. To make it an administrator, run \
             `syncnetctl user promote {name}`"
        );
    }
    if let AccountRequest::Administer(AdminRequest::Change { name, .. }) | AccountRequest::RemoveKey { name, .. } =
        request
        && code == ErrorCode::NoSuchAccount
        && is_bot(name)
    {
        text = ErrorCode::NoSuchIntegration.to_string();
    }
    if let AccountRequest::Administer(AdminRequest::Change { name, change: AccountChange::PasswordAndRevoke(_) }) =
        request
    {
        text += &revocation_hint(name, code).unwrap_or_default();
    }
    failure((code, text))
}

/// Says how to revoke an account's keys after a new password for it was rejected with `code`.
pub(super) fn revocation_hint(name: &str, code: ErrorCode) -> Option<String> {
    let option = match code {
        ErrorCode::LinkedAccount | ErrorCode::PasswordsOff => "",
        ErrorCode::EmergencyAccount => " --password-file /dev/null",
        _ => return None,
    };
    let name = shell::quote(Path::new(&sanitize(name)));
    Some(format!(". Nothing was revoked; to do that, run `syncnetctl user password --revoke-keys{option} {name}`"))
}

pub(super) fn is_same_user(a: &str, b: &str) -> bool {
    matches!((fold_user(a), fold_user(b)), (Ok(a), Ok(b)) if a.folded == b.folded)
}

pub(super) struct AdminConnection {
    pub requester: Requester,
    pub timeout: Duration,
}

impl AdminConnection {
    pub fn query(&mut self, query: Query) -> Result<Result<Event, Rejection>, Failure> {
        self.requester.reset_timeout(self.timeout);
        self.requester.try_query(query)
    }

    fn request(&mut self, request: AccountRequest) -> Result<Result<AccountResponse, Rejection>, Failure> {
        match self.query(Query::Account(with_details(request)))? {
            Ok(Event::Account { told, .. }) => Ok(Ok(told)),
            Ok(_) => Err(unexpected()),
            Err(rejection) => Ok(Err(rejection)),
        }
    }

    /// Returns an account's keys. Returns an empty list if the account has been deleted in the meantime.
    pub fn keys(&mut self, name: &str) -> Result<Vec<KeyDetails>, Failure> {
        match self.request(AccountRequest::Keys { name: name.to_string() })? {
            Ok(AccountResponse::Keys(keys)) => Ok(without_details(&keys)),
            Ok(AccountResponse::KeyDetails(keys)) => Ok(keys),
            Ok(_) => Err(unexpected()),
            Err((ErrorCode::NoSuchAccount, _)) => Ok(Vec::new()),
            Err(rejection) => Err(failure(rejection)),
        }
    }

    pub fn send(&mut self, request: AccountRequest) -> Result<AccountResponse, Failure> {
        self.request(request.clone())?.map_err(|rejection| explain(&request, rejection))
    }

    /// Like `send`, and prints what the request means for the account's dependents.
    pub fn send_reporting(&mut self, request: AccountRequest) -> Result<AccountResponse, Failure> {
        self.requester.reset_timeout(self.timeout);
        let report = Report::before(&mut self.requester, &request)?;
        self.send(request).inspect(|_| report.print())
    }

    pub fn ownership(&mut self, request: OwnershipRequest) -> Result<AccountResponse, Failure> {
        self.request_paced(&AccountRequest::Ownership(request))?.map_err(failure)
    }

    /// Sends a request, and waits for an administrator's rate limit, which a sync of many accounts reaches.
    pub fn request_paced(&mut self, request: &AccountRequest) -> Result<Result<AccountResponse, Rejection>, Failure> {
        loop {
            match self.request(request.clone())? {
                Err((ErrorCode::TooFast, _)) => {
                    std::thread::sleep(Duration::from_micros(limits::ACCOUNT_CHANGE_COST.0))
                }
                result => return Ok(result),
            }
        }
    }

    /// Returns the tokens of all integrations, by name.
    pub fn integrations(&mut self) -> Result<Vec<IntegrationToken>, Failure> {
        let (mut all, mut after) = (Vec::new(), None);
        loop {
            let AccountResponse::Ownership(page) = self.ownership(OwnershipRequest::Integrations { after })? else {
                return Err(unexpected());
            };
            let OwnershipResponse::Integrations { tokens, more } = *page else { return Err(unexpected()) };
            all.extend(tokens);
            if more.is_none() {
                all.sort_by_cached_key(|it| (it.name.to_lowercase(), it.expires));
                return Ok(all);
            }
            after = more;
        }
    }

    pub fn dependents(&mut self, name: &str, change: PlannedChange) -> Result<Report, Failure> {
        let request = dependents_request(self.server_level()?, name, change);
        Ok(Report::of(&self.ownership(request)?))
    }

    /// Returns the highest feature level whose requests the server knows.
    pub fn server_level(&mut self) -> Result<FeatureLevel, Failure> {
        Ok(match self.query(Query::Status)? {
            Ok(Event::Status { row, .. }) => row.supports,
            _ => FeatureLevel::RELEASED,
        })
    }

    /// Returns `None` if the server is too old to tell.
    pub fn policy(&mut self) -> Result<Option<SignOnPolicy>, Failure> {
        if self.server_level()? < FeatureLevel::GUARDED_SIGN_ON {
            return Ok(None);
        }
        let IdentityResponse::Policy(policy) = self.identity(IdentityRequest::Policy)? else {
            return Err(unexpected());
        };
        Ok(Some(*policy))
    }

    pub fn identity(&mut self, request: IdentityRequest) -> Result<IdentityResponse, Failure> {
        let AccountResponse::Identity(response) = self.send(AccountRequest::Identity(request))? else {
            return Err(unexpected());
        };
        Ok(*response)
    }

    pub fn is_linked(&mut self, name: &str) -> Result<bool, Failure> {
        Ok(self.server_level()? >= FeatureLevel::SINGLE_SIGN_ON
            && self.linked_accounts()?.iter().any(|it| is_same_user(&it.name, name)))
    }

    /// Returns whether the setting `chat.passwords` keeps an account from having a password.
    pub fn has_passwords_off(&mut self, name: &str) -> Result<bool, Failure> {
        let is_ordinary = |policy: &SignOnPolicy| !policy.emergency_accounts.iter().any(|it| is_same_user(it, name));
        Ok(self.policy()?.is_some_and(|policy| !policy.passwords && is_ordinary(&policy)))
    }

    /// Returns why an account cannot have a password, if it cannot.
    pub fn obstacle_to_password(&mut self, name: &str) -> Result<Option<ErrorCode>, Failure> {
        if self.is_linked(name)? {
            return Ok(Some(ErrorCode::LinkedAccount));
        }
        Ok(self.has_passwords_off(name)?.then_some(ErrorCode::PasswordsOff))
    }

    pub fn is_caller(&mut self, name: &str) -> Result<bool, Failure> {
        Ok(matches!(self.send(AccountRequest::Whoami)?, AccountResponse::Account(own) if is_same_user(&own.name, name)))
    }

    pub fn is_active_user(&mut self, name: &str) -> Result<bool, Failure> {
        Ok(self.account(name)?.is_some_and(|it| !it.is_suspended))
    }

    pub fn account(&mut self, name: &str) -> Result<Option<AccountInfo>, Failure> {
        Ok(self.accounts()?.into_iter().find(|it| is_same_user(&it.name, name)))
    }

    pub fn accounts(&mut self) -> Result<Vec<AccountInfo>, Failure> {
        all_pages(|last: Option<&AccountInfo>| {
            let after = last.map(|last| last.name.clone()).unwrap_or_default();
            let request = AccountRequest::Administer(AdminRequest::Accounts { after });
            let AccountResponse::Accounts(page, more) = self.send(request)? else { return Err(unexpected()) };
            Ok((page, more))
        })
    }

    pub fn linked_accounts(&mut self) -> Result<Vec<LinkedAccount>, Failure> {
        all_pages(|last: Option<&LinkedAccount>| {
            let after = last.map(|last| last.name.clone()).unwrap_or_default();
            let page = self.identity(IdentityRequest::Links { after })?;
            let IdentityResponse::Links { accounts, more } = page else { return Err(unexpected()) };
            Ok((accounts, more))
        })
    }
}

/// Collects a list. `next` returns the page after the last entry so far, and whether more follow.
fn all_pages<T>(mut next: impl FnMut(Option<&T>) -> Result<(Vec<T>, bool), Failure>) -> Result<Vec<T>, Failure> {
    let mut all = Vec::new();
    loop {
        let (page, more) = next(all.last())?;
        let is_last = !more || page.is_empty();
        all.extend(page);
        if is_last {
            return Ok(all);
        }
    }
}
