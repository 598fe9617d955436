//! Sends the requests of an administrator, each with its own timeout.

use std::time::Duration;

use super::dependents::Report;
use super::output::{KeyDetails, without_details};
use super::{unexpected, with_details};
use crate::chat::admission::fold_user;
use crate::cli::commands::connection::{Failure, Requester};
use crate::cli::commands::rejection_code;
use crate::cli::commands::render::sanitize;
use crate::client::core::calls::{Event, Query};
use crate::limits;
use crate::model::{
    AccountInfo, AccountRequest, AccountResponse, AdminRequest, ErrorCode, IdentityRequest, IdentityResponse,
    IntegrationToken, LinkedAccount, OwnershipRequest, OwnershipResponse, PlannedChange, is_bot,
};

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
    failure((code, text))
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
        Ok(Report::of(&self.ownership(OwnershipRequest::Dependents { name: name.to_string(), change })?))
    }

    pub fn is_caller(&mut self, name: &str) -> Result<bool, Failure> {
        Ok(matches!(self.send(AccountRequest::Whoami)?, AccountResponse::Account(own) if is_same_user(&own.name, name)))
    }

    pub fn is_active_user(&mut self, name: &str) -> Result<bool, Failure> {
        Ok(self.accounts()?.iter().any(|it| is_same_user(&it.name, name) && !it.is_suspended))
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
            let request = AccountRequest::Identity(IdentityRequest::Links { after });
            let AccountResponse::Identity(page) = self.send(request)? else { return Err(unexpected()) };
            let IdentityResponse::Links { accounts, more } = *page else { return Err(unexpected()) };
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
