//! Has every server send a test to an endpoint.

use super::exchange::{QueryError, REQUEST_ID, StatusClient, round_trip};
use super::rows::Survey;
use crate::cli::args::endpoint::EndpointTest;
use crate::limits;
use crate::model::{Request, Response};
use crate::types::{FeatureLevel, Span};

/// A test that the service has accepted.
pub(crate) struct Accepted {
    /// Whether the service has yet to find out if it can deliver the test.
    pub is_queued: bool,
}

/// Returns each server's name and result. One is asked after the other, because services limit parallel requests.
pub(crate) fn run<'a>(
    survey: &'a Survey,
    test: &EndpointTest,
    timeout: Span,
    client: &StatusClient,
) -> impl Iterator<Item = (&'a str, Result<Accepted, String>)> {
    let request = Request::TestEndpoint { id: REQUEST_ID, name: test.name.clone(), recipient: test.recipient.clone() };
    let timeout = Span(timeout.0.saturating_add(limits::DELIVERY_TIMEOUT.0));
    let accepted = |response| match response {
        Response::TestQueued { id: REQUEST_ID } => Some(Accepted { is_queued: true }),
        Response::Done { id: REQUEST_ID } => Some(Accepted { is_queued: false }),
        _ => None,
    };
    let ask = move |name| ask_server((survey, name), (timeout, client), (&request, FeatureLevel::PAGING), accepted);
    survey.rows.iter().map(move |row| (&*row.name, ask(&row.name)))
}

/// Sends a request to one server, if that supports its feature level.
pub(super) fn ask_server<T>(
    (survey, name): (&Survey, &str),
    (timeout, client): (Span, &StatusClient),
    (request, level): (&Request, FeatureLevel),
    pick: impl Fn(Response) -> Option<T>,
) -> Result<T, String> {
    let (status, at) = survey.online().find(|(it, _)| it.id.as_str() == name).ok_or("the server does not respond")?;
    if status.supports < level {
        return Err("the server runs an earlier release; upgrade it".to_string());
    }
    round_trip(&at, timeout, client, request, pick).map_err(|error| match error {
        QueryError::Refused(cause) => cause,
        other => format!("the server does not respond: {other}"),
    })
}
