//! Runs the commands of `syncnetctl` for linked accounts and pairing.

use super::connection::AdminConnection;
use super::output::{format_response, linked_accounts};
use super::{pairing, sync};
use crate::cli::args::identity::IdentityCommand;
use crate::cli::commands::connection::Failure;
use crate::cli::commands::render::sanitize;
use crate::model::{AccountRequest, IdentityRequest};
use crate::tls::trust::TlsConnector;
use crate::types::FeatureLevel;

/// Returns the lines to print. `route` has the trust and the addresses of the connection.
pub(super) fn run(
    cluster: &mut AdminConnection,
    route: (&TlsConnector, &[String]),
    command: IdentityCommand,
    json: bool,
) -> Result<Vec<String>, Failure> {
    cluster.requester.reset_timeout(cluster.timeout);
    cluster
        .requester
        .require_level(FeatureLevel::SINGLE_SIGN_ON, "syncnetctl user pair, link, unlink, links or sync")?;
    cluster.requester.reset_timeout(cluster.timeout);
    match command {
        IdentityCommand::Pair { name } => pairing::create(&mut cluster.requester, route, &name, json),
        IdentityCommand::Links => Ok(linked_accounts(&cluster.linked_accounts()?, json)),
        IdentityCommand::Sync(options) => sync::run(cluster, &options, json).map(|()| Vec::new()),
        IdentityCommand::Link { name, subject } => {
            let state = match subject {
                Some(_) => "uses single sign-on, and has no password",
                None => "is not linked; `syncnetctl user password` gives it a password",
            };
            let summary = format!("{} {state}; existing logins and tokens stay valid", sanitize(&name));
            let response = cluster.send(AccountRequest::Identity(IdentityRequest::Link { name, subject }))?;
            Ok(format_response(&response, &summary, json))
        }
    }
}
