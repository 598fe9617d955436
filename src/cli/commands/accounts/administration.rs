//! Runs the account commands of `syncnetctl`.

use std::io::{self, Write};
use std::time::Duration;

use super::connection::AdminConnection;
use super::dependents::has_ownership;
use super::output::{format_response, keys_of_accounts};
use super::{admin_request_for, at_cluster, identity, invitation, list_accounts, ownership, unexpected};
use crate::cli::args::accounts::AdminCommand;
use crate::cli::commands::EXIT_USAGE;
use crate::cli::commands::connection::{Failure, Requester};
use crate::client::core::calls::{Event, Query};
use crate::client::target::Operator;
use crate::model::{AccountRequest, AccountResponse, AdminRequest, TokenState};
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
            let mut names =
                Vec::from_iter(accounts.into_iter().filter(|account| account.keys > 0).map(|account| account.name));
            connection.requester.reset_timeout(timeout);
            if has_ownership(&mut connection.requester)? {
                let team = connection
                    .integrations()?
                    .into_iter()
                    .filter(|it| it.owner.is_none() && it.state != TokenState::Revoked);
                names.extend(team.map(|it| it.name));
                names.dedup();
            }
            for name in names {
                let mut own = connection.keys(&name)?;
                own.sort_by_key(|(key, _)| key.since_ms);
                keys.extend(own.into_iter().map(|key| (name.clone(), key)));
            }
            return Ok(keys_of_accounts(&keys, json));
        }
        AdminCommand::Ownership(command) => return ownership::run(&mut connect()?, command, json),
        AdminCommand::Identity(command) => {
            return identity::run(&mut connect()?, (trust, &options.servers), command, json);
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
    let response = connection.send_reporting(request)?;
    if let Some(Event::Status { row, servers, .. }) = status {
        let link = invitation::for_cluster(&summary, (&row, &servers), (trust, &options.servers));
        let [line, instructions] = invitation::describe(&link, &row, json);
        let _ = writeln!(io::stderr(), "{instructions}");
        return Ok(vec![line]);
    }
    Ok(format_response(&response, &summary, json))
}
