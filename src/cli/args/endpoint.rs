//! Command-line parsing for `syncnetctl test-endpoint`.

use super::bench::COMMON;
use super::{CONFIG, Matches, Table, UsageError};

pub(super) static TEST_ENDPOINT: Table = Table {
    name: "syncnetctl test-endpoint",
    summary: "Send a test to a paging service from every server",
    usage: &["[OPTIONS] [ENDPOINT [RECIPIENT]]"],
    options: &[&[CONFIG], COMMON],
    subcommands: &[],
    notes: "Without arguments, the test goes to the service and recipient that are notified of cluster outages.\n\
            Put -- before a recipient that starts with a dash.\n\
            Exit codes: 0 accepted from every server, 1 failed at some server, 2 usage error, 3 no server reachable.",
    misuse: 2,
};

/// The endpoint to test. Each field is empty if it was left out.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct EndpointTest {
    pub(crate) name: String,
    pub(crate) recipient: String,
}

pub(super) fn parse(table: &Table, matches: &mut Matches) -> Result<Option<EndpointTest>, UsageError> {
    if table != &TEST_ENDPOINT {
        return Ok(None);
    }
    let mut words = matches.positional.drain(..matches.positional.len().min(2));
    // An unset shell variable must not page the outage endpoint's recipient.
    let mut next = |what| match words.next().map(|word| word.into_string()) {
        None => Ok(String::new()),
        Some(Ok(word)) if !word.trim().is_empty() => Ok(word),
        Some(_) => Err(table.usage_error(format!("{what} is empty or not valid UTF-8"))),
    };
    Ok(Some(EndpointTest { name: next("ENDPOINT")?, recipient: next("RECIPIENT")? }))
}
