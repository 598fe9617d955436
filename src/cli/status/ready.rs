//! `syncnetctl ready`: whether the server on this machine can serve clients. Unlike `check`, it ignores the other
//! servers, so a container's health check does not fail because another container has.

use std::path::Path;

use super::query::{StatusClient, query_status};
use crate::cli::commands::render::sanitize;
use crate::client::settings::{Environment, ExplicitSettings};
use crate::client::target::Operator;
use crate::config;
use crate::model::{KeySecret, StatusRow};
use crate::types::Span;

/// Queries this machine's server, and returns a line that says that it is ready.
///
/// # Errors
/// Returns the reason why it is not ready, or why that is unknown.
pub fn check(config: Option<&Path>, server_id: Option<&str>, timeout: Span) -> Result<String, String> {
    let path = config::find_trusted_config(config)?;
    let config = config::read(&path).map_err(|error| error.to_string())?.config;
    let id = config::find_own_server(&config, server_id)?;
    let address = config.server(id).map_or(String::new(), |server| {
        config::required_loopback(&config, server).unwrap_or_else(|| server.address(server.client_port))
    });

    let given = ExplicitSettings { servers: vec![address.clone()], only: true, ..ExplicitSettings::default() };
    let client = Operator::resolve(&given, &Environment::from_process(), Some(&path)).and_then(|operator| {
        Ok(StatusClient { trust: operator.connector()?, key: KeySecret(operator.key()?.unwrap_or_default()) })
    });
    let reason = match query_status(&address, timeout, &client.map_err(|error| error.0)?) {
        Ok(status) if status.row.id != id => format!("{address} belongs to {}", status.row.id),
        Ok(status) if status.row.serves => return Ok(format!("{id} is ready")),
        Ok(status) => unready_reason(&status.row),
        Err(error) => format!("{address}: {error}"),
    };
    Err(sanitize(&format!("{id} is not ready: {reason}")))
}

fn unready_reason(row: &StatusRow) -> String {
    let quorum = row.health.quorum.as_ref();
    let own = quorum.and_then(|quorum| quorum.member(row.id)).filter(|own| !own.condition.is_routine());
    match (own.and_then(|own| own.problem()), quorum.and_then(|quorum| quorum.outage())) {
        (None, _) if row.leader.is_none() => "it knows no leader".to_string(),
        (Some(problem), _) | (None, Some(problem)) => problem.cause,
        (None, None) => "it is catching up".to_string(),
    }
}
