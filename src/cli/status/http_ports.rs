//! `syncnetctl check --http`: finds the HTTP ports that this machine cannot connect to. A server cannot see a firewall in front
//! of it.

use super::exchange::{Endpoint, QueryError, StatusClient, round_trip};
use super::rows::{ServerRow, Survey};
use crate::client::resolver;
use crate::client::tcp::TimedStream;
use crate::model::{Problem, Request, Response, Severity};
use crate::types::Span;

const CODE: &str = "http_unreachable";

/// Connects to the public HTTP address of each server that has responded, in parallel, and adds the failures to its problems.
pub(crate) fn probe(survey: &mut Survey, timeout: Span, client: &StatusClient) {
    std::thread::scope(|scope| {
        for ServerRow { answer, address, reached_at, .. } in &mut survey.rows {
            let Some(status) = answer else { continue };
            let server = reached_at.clone().unwrap_or_else(|| Endpoint::named(address));
            scope.spawn(move || {
                let id = status.id;
                let result = round_trip(&server, timeout, client, &Request::WatchCluster, |response| match response {
                    // Until the client has authenticated, the list is empty.
                    Response::Cluster(info) => Some(info.servers.into_iter().find(|it| it.id == id)?.http_address),
                    _ => None,
                });
                let cause = match result {
                    Ok(None) => return,
                    Ok(Some(address)) => match connect(&address, timeout, client) {
                        Ok(()) => return,
                        Err(error) => format!("the HTTP port of {id} is unreachable from here ({address}: {error})"),
                    },
                    Err(error) => format!("{id} does not report its HTTP address ({error})"),
                };
                let remedy = "check the firewall and public_http_address, and upgrade a server that does not report it";
                status.health.problems.push(Problem::new(CODE, Severity::Warning, [id], cause, remedy));
            });
        }
    });
}

fn connect(address: &str, timeout: Span, client: &StatusClient) -> Result<(), QueryError> {
    let timeouts = client.timeouts(timeout);
    TimedStream::connect(&resolver::resolve(address, &client.trust, timeouts.connect)?.addresses, timeouts)?;
    Ok(())
}
