//! Runs the account commands of `syncnetctl`.

use std::io::{self, Write};
use std::time::Duration;

use super::output::{KeyDetails, format_response, keys_of_accounts, without_details};
use super::{admin_request_for, at_cluster, invitation, list_accounts, unexpected, with_details};
use crate::cli::args::accounts::AdminCommand;
use crate::cli::commands::render::sanitize;
use crate::cli::commands::requester::{Failure, Requester};
use crate::cli::commands::{EXIT_USAGE, rejection_code};
use crate::client::core::calls::{Event, Query};
use crate::client::probe;
use crate::client::target::Operator;
use crate::model::{AccountRequest, AccountResponse, AdminRequest, ErrorCode};
use crate::tls::trust::TlsConnector;

/// Runs a command other than `Audit` and returns the lines to print. The timeout applies to each request.
///
/// # Errors
/// Returns the exit code and message of the first request that fails.
pub fn administer(
    operator: &Operator,
    trust: &TlsConnector,
    command: AdminCommand,
    json: bool,
    timeout: Duration,
) -> Result<Vec<String>, Failure> {
    let options = &operator.options().map_err(|error| (EXIT_USAGE, error.0))?;
    let connect = || {
        Requester::start(options.clone(), trust.clone(), None).map(|requester| AdminConnection { requester, timeout })
    };
    match command {
        AdminCommand::Users => return Ok(format_response(&list_accounts(options, trust, Some(timeout))?, "", json)),
        AdminCommand::AllKeys => {
            let AccountResponse::Accounts(accounts, _) = list_accounts(options, trust, Some(timeout))? else {
                return Err(unexpected());
            };
            let (mut connection, mut keys) = (connect()?, Vec::new());
            for account in accounts.iter().filter(|account| account.keys > 0) {
                let mut own = connection.keys(&account.name)?;
                own.sort_by_key(|(key, _)| key.since_ms);
                keys.extend(own.into_iter().map(|key| (account.name.clone(), key)));
            }
            return Ok(keys_of_accounts(&keys, json));
        }
        _ => {}
    }
    let Some((request, summary)) = admin_request_for(command, &at_cluster(&operator.target))? else {
        return Ok(Vec::new());
    };
    let mut connection = connect()?;
    let is_invitation = matches!(request, AccountRequest::Administer(AdminRequest::Invite { .. }));
    // Ask first, so that a failure cannot lose the code of an invitation that exists.
    let status = if is_invitation { connection.query(Query::Status)?.ok() } else { None };
    let response = connection.request(request.clone())?.map_err(|rejection| explain(&request, rejection))?;
    if let Some(Event::Status { row, servers, .. }) = status {
        if trust.operator.is_some() {
            // The operator channel does not show the certificate.
            probe::cluster_ids(&options.servers, trust);
        }
        let tls = trust.mode_for_new_users(servers.iter().map(|server| server.address.as_str()));
        let [line, instructions] = invitation::describe(&summary, &row, &servers, tls, json);
        let _ = writeln!(io::stderr(), "{instructions}");
        return Ok(vec![line]);
    }
    Ok(format_response(&response, &summary, json))
}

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
    failure((code, text))
}

struct AdminConnection {
    requester: Requester,
    timeout: Duration,
}

impl AdminConnection {
    fn query(&mut self, query: Query) -> Result<Result<Event, Rejection>, Failure> {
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
    fn keys(&mut self, name: &str) -> Result<Vec<KeyDetails>, Failure> {
        match self.request(AccountRequest::Keys { name: name.to_string() })? {
            Ok(AccountResponse::Keys(keys)) => Ok(without_details(&keys)),
            Ok(AccountResponse::KeyDetails(keys)) => Ok(keys),
            Ok(_) => Err(unexpected()),
            Err((ErrorCode::NoSuchAccount, _)) => Ok(Vec::new()),
            Err(rejection) => Err(failure(rejection)),
        }
    }
}
