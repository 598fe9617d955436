//! Blocking status queries to one server or to all servers in parallel. Each query uses its own connection, which suits
//! occasional polling, and its own thread, so that an offline server does not delay the others.

use std::time::{Duration, Instant};

use super::discovery::discover;
pub use super::exchange::{Endpoint, QueryError, StatusClient, StatusResponse};
use super::exchange::{HISTORY_LEVEL, REQUEST_ID, query_status_at, round_trip};
pub use super::rows::Survey;
use crate::model::{ClusterEvent, Request, Response, Role, StatusRow};
use crate::types::{ServerId, Span, Usage};

released_paths!(cli::status::query);

/// How often to poll for the completion of a leadership transfer.
const TRANSFER_POLL_INTERVAL: Duration = Duration::from_millis(20);

/// Queries the status of the server at `host:port`. Takes at most `timeout`.
///
/// # Errors
/// Fails if the server is unreachable, times out or rejects the query.
pub fn query_status(address: &str, timeout: Span, client: &StatusClient) -> Result<StatusResponse, QueryError> {
    query_status_at(&Endpoint::named(address), timeout, client)
}

/// Queries the resource usage of a server. Older servers respond with [`QueryError::Refused`].
///
/// # Errors
/// Fails if the server is unreachable, times out or rejects the query.
pub(crate) fn query_usage_at(at: &Endpoint, timeout: Span, client: &StatusClient) -> Result<Usage, QueryError> {
    round_trip(at, timeout, client, &Request::Usage { id: REQUEST_ID }, |response| match response {
        Response::Usage { id: REQUEST_ID, usage } => Some(usage),
        _ => None,
    })
}

/// Fetches the cluster events since `since_ms`. Queries the server with the longest uptime, preferring servers that are
/// ready to serve clients. Returns an empty list if the query fails or no server is new enough to record events.
#[must_use]
pub fn cluster_events(survey: &Survey, since_ms: u64, timeout: Span, client: &StatusClient) -> Vec<ClusterEvent> {
    let Some((_, at)) = event_source(survey, None) else { return Vec::new() };
    let events =
        round_trip(&at, timeout, client, &Request::Past { id: REQUEST_ID, since_ms }, |response| match response {
            Response::Past { id: REQUEST_ID, past } => Some(past.events),
            _ => None,
        });
    events.unwrap_or_default()
}

/// Returns the server whose events describe the cluster best. It stays `previous` while that serves, because a server that has
/// hung describes its own outage late.
pub(super) fn event_source(survey: &Survey, previous: Option<ServerId>) -> Option<(&StatusRow, Endpoint)> {
    let online = survey.online().filter(|(row, _)| row.supports >= HISTORY_LEVEL);
    online.max_by_key(|(row, _)| (row.serves, Some(row.id) == previous, row.uptime_ms))
}

/// Asks the leader in `survey` to transfer leadership to `to` and waits for the transfer to complete.
///
/// # Errors
/// Returns [`QueryError::Refused`] if the transfer fails, or another error if the leader does not respond.
pub fn transfer_leadership(
    survey: &Survey,
    to: ServerId,
    timeout: Span,
    client: &StatusClient,
) -> Result<(), QueryError> {
    if !survey.rows.iter().any(|row| row.name == to.as_str()) {
        let names: Vec<&str> = survey.rows.iter().map(|row| row.name.as_str()).collect();
        return Err(QueryError::Refused(format!("there is no server {to}; the servers are {}", names.join(", "))));
    }
    let leading = survey.online().filter(|(row, _)| row.role == Role::Leader);
    let Some((leader, endpoint)) = leading.max_by_key(|(row, _)| row.term) else {
        return match survey.unreachable_leader() {
            Some(leader) if leader == to => Ok(()),
            Some(leader) => Err(QueryError::Unreachable(format!(
                "{leader} is unreachable from here; specify its address with -s HOST:PORT"
            ))),
            None => {
                Err(QueryError::Refused("the cluster has no leader; run `syncnetctl status` for details".to_string()))
            }
        };
    };
    if leader.id == to {
        return Ok(());
    }
    round_trip(&endpoint, timeout, client, &Request::HandOver { id: REQUEST_ID, to }, |response| match response {
        Response::Done { id: REQUEST_ID } => Some(()),
        _ => None,
    })?;
    let deadline = Instant::now() + Duration::from_micros(timeout.0);
    while Instant::now() < deadline {
        if query_status_at(&endpoint, timeout, client)?.row.leader == Some(to) {
            return Ok(());
        }
        std::thread::sleep(TRANSFER_POLL_INTERVAL);
    }
    Err(QueryError::Refused(format!("{to} did not become the leader in time")))
}

/// Queries `addresses` in parallel, and then any other servers listed in the first response. A name with several
/// addresses is a list of servers. This can take about twice `timeout`, because the first response may arrive just
/// before the timeout and list a server that does not respond.
#[must_use]
pub fn survey(addresses: &[String], timeout: Span, client: &StatusClient) -> Survey {
    discover(addresses, None, timeout, client).0
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::model::ServerAddress;
    use crate::protocol::native::{decode_request, encode_response};
    use crate::protocol::wire::frame::{Split, split};
    use crate::tls::trust::TlsConnector;
    use crate::types::FeatureLevel;
    use std::io::{Read, Write};
    use std::net::TcpListener;

    const TIMEOUT: Span = Span::from_ms(2_000);
    const SHORT: Span = Span::from_ms(100);

    fn id(n: usize) -> ServerId {
        ServerId::new(&format!("server{n}")).unwrap()
    }

    fn listener() -> (TcpListener, String) {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let address = listener.local_addr().unwrap().to_string();
        (listener, address)
    }

    /// Returns an address where nothing listens, because its port was just released.
    fn unused_address() -> String {
        listener().1
    }

    fn addresses(all: &[&str]) -> Vec<ServerAddress> {
        let server = |(n, address): (usize, &&str)| ServerAddress {
            id: id(n + 1),
            address: (*address).to_string(),
            ring: n as u16,
            heartbeat_port: 8020,
        };
        all.iter().enumerate().map(server).collect()
    }

    fn serve(listener: TcpListener, response: Vec<u8>) {
        serve_each(listener, vec![response]);
    }

    /// Serves each response to one client on a background thread, and closes its connection.
    fn serve_each(listener: TcpListener, responses: Vec<Vec<u8>>) {
        std::thread::spawn(move || {
            for response in responses {
                let (mut stream, _) = listener.accept().unwrap();
                let mut bytes = Vec::new();
                let mut requests = Vec::new();
                while requests.len() < 2 {
                    let mut chunk = [0; 1024];
                    let n = stream.read(&mut chunk).unwrap();
                    bytes.extend(&chunk[..n]);
                    while let Split::Complete { body, consumed } = split(&bytes, 1 << 16) {
                        requests.push(format!("{:?}", decode_request(1, body).unwrap()));
                        bytes.drain(..consumed);
                    }
                }
                assert!(requests[0].starts_with("Hello") && requests[1].starts_with("Ask(Status"), "{requests:?}");
                // Write in small chunks to simulate fragmentation.
                for piece in response.chunks(100) {
                    stream.write_all(piece).unwrap();
                }
            }
        });
    }

    fn status(cluster: &str, n: usize, servers: &[ServerAddress]) -> Vec<u8> {
        status_at(cluster, n, servers, 0)
    }

    /// Encodes the status of a server whose membership entry has this index, or 0 if the members have never changed.
    fn status_at(cluster: &str, n: usize, servers: &[ServerAddress], index: u64) -> Vec<u8> {
        edited_status(cluster, n, servers, index, |_| ())
    }

    fn edited_status(
        cluster: &str,
        n: usize,
        servers: &[ServerAddress],
        index: u64,
        edit: impl FnOnce(&mut StatusRow),
    ) -> Vec<u8> {
        let mut row = StatusRow {
            id: id(n),
            role: Role::Follower,
            leader: None,
            term: 1,
            ring_position: 0,
            uptime_ms: 0,
            clients: 0,
            messages: 0,
            commit: 0,
            applied: 0,
            last_log: 0,
            repairing: false,
            address: String::new(),
            level: FeatureLevel::RELEASED,
            supports: FeatureLevel::RELEASED,
            serves: true,
            configured_auth: None,
            has_untracked_alerts: false,
            health: Box::default(),
            web_url: Box::default(),
        };
        edit(&mut row);
        let (mut bytes, version) = (Vec::new(), if index == 0 { 1 } else { 2 });
        if index > 0 {
            row.health.membership.index.0 = index;
            row.health.membership.roles = servers.iter().map(|it| (it.id, crate::model::MemberRole::Voter)).collect();
            let (cluster, server, servers, leader, auth) = (String::new(), id(n), Vec::new(), None, None);
            let welcome =
                Response::Welcome { cluster, server, servers, leader, quorum: true, message_bytes_max: 0, auth };
            encode_response(version, &welcome, &mut bytes);
        }
        let quorum = Response::Quorum { available: true, leader: None };
        encode_response(version, &quorum, &mut bytes);
        let status = Response::Status { id: REQUEST_ID, row, servers: servers.to_vec(), cluster: cluster.to_string() };
        encode_response(version, &status, &mut bytes);
        bytes
    }

    #[test]
    fn servers_are_discovered_from_the_first_response() {
        let ((one, a), (two, b), c) = (listener(), listener(), unused_address());
        let servers = addresses(&[&a, &b, &c]);
        serve(one, status("x", 1, &servers));
        serve(two, status("x", 2, &servers));
        let survey = survey(&[unused_address(), b], TIMEOUT, &StatusClient::guest(TlsConnector::off()));
        assert_eq!(survey.cluster.as_deref(), Some("x"));
        let rows: Vec<(&str, bool)> = survey.rows.iter().map(|row| (row.name.as_str(), row.answer.is_some())).collect();
        assert_eq!(rows, [("server1", true), ("server2", true), ("server3", false)]);
    }

    #[test]
    fn a_failure_or_recovery_during_a_survey_gives_the_later_state() {
        for recovers in [false, true] {
            let ((one, a), (two, b)) = (listener(), listener());
            let servers = addresses(&[&a, &b]);
            let status = |n, term, running| {
                edited_status("x", n, &servers, 9, |row| {
                    (row.term, row.health.running) = (term, (1..=running).map(id).collect())
                })
            };
            serve_each(one, vec![status(1, 1, 2), status(1, 2, if recovers { 2 } else { 1 })]);
            serve_each(two, vec![vec![], if recovers { status(2, 2, 2) } else { vec![] }]);
            let survey = survey(&[a], TIMEOUT.times(10), &StatusClient::guest(TlsConnector::off()));
            let terms = Vec::from_iter(survey.rows.iter().map(|row| row.answer.as_ref().map(|it| it.term)));
            assert_eq!((terms, survey.failures.is_empty()), (vec![Some(2), recovers.then_some(2)], recovers));
            assert_eq!(survey.state_of(&survey.rows[1]), if recovers { "online" } else { "offline" });
        }
    }

    #[test]
    fn events_keep_coming_from_one_server_while_it_serves() {
        for (serves, previous, expected) in [(true, None, 2), (true, Some(id(1)), 1), (false, Some(id(1)), 2)] {
            let ((one, a), (two, b)) = (listener(), listener());
            let servers = addresses(&[&a, &b]);
            serve(one, edited_status("x", 1, &servers, 9, |row| (row.supports, row.serves) = (HISTORY_LEVEL, serves)));
            serve(two, edited_status("x", 2, &servers, 9, |row| (row.supports, row.uptime_ms) = (HISTORY_LEVEL, 5)));
            let survey = survey(&[a], TIMEOUT, &StatusClient::guest(TlsConnector::off()));
            assert_eq!(event_source(&survey, previous).unwrap().0.id, id(expected));
        }
    }

    #[test]
    fn the_newest_membership_decides_which_servers_are_listed() {
        let ((one, a), (two, b), (three, c), removed) = (listener(), listener(), listener(), unused_address());
        let all = addresses(&[&a, &b, &c, &removed]);
        // The first server has missed the changes that removed it and added the third.
        serve(one, status("x", 1, &all[..2]));
        serve(two, status_at("x", 2, &all[1..3], 9));
        serve(three, status_at("x", 3, &all[1..3], 9));
        let survey = survey(&[a, removed], TIMEOUT, &StatusClient::guest(TlsConnector::off()));
        let rows: Vec<(&str, bool)> = survey.rows.iter().map(|row| (row.name.as_str(), row.answer.is_some())).collect();
        assert_eq!((rows, survey.failures), (vec![("server2", true), ("server3", true)], vec![]));
    }

    #[test]
    fn a_server_that_responds_but_is_no_member_is_reported() {
        let ((one, a), (two, b)) = (listener(), listener());
        let all = addresses(&[&a, &b]);
        serve(one, status_at("x", 1, &all[..1], 9));
        serve(two, status("x", 2, &all));
        let verdict = survey(&[a, b.clone()], TIMEOUT, &StatusClient::guest(TlsConnector::off())).verdict();
        assert!(verdict.reason.ends_with(&format!("server2 at {b} is not a member")), "{verdict}");
    }

    #[test]
    fn server_with_two_addresses_is_counted_once() {
        let ((one, a), (retry, alias)) = (listener(), listener());
        let servers = addresses(&[&a]);
        serve(one, status("x", 1, &servers));
        serve(retry, status("x", 1, &servers));
        let survey = survey(&[alias, a], TIMEOUT, &StatusClient::guest(TlsConnector::off()));
        assert_eq!(survey.rows.len(), 1);
    }

    #[test]
    fn server_of_another_cluster_is_reported_and_does_not_count() {
        let ((one, a), (two, b)) = (listener(), listener());
        let servers = addresses(&[&a, &b]);
        serve(two, status("y", 2, &servers));
        serve(one, status("x", 1, &servers));
        let survey = survey(&[a], TIMEOUT, &StatusClient::guest(TlsConnector::off()));
        assert_eq!(survey.rows.iter().filter(|row| row.answer.is_some()).count(), 1);
        assert!(
            survey.verdict().reason.contains(&format!(" and cluster y (server2 at {b})")),
            "{:?}",
            survey.verdict()
        );
    }

    #[test]
    fn every_address_gets_a_row_if_no_server_responds() {
        let queried = [unused_address(), unused_address()];
        let survey = survey(&queried, TIMEOUT, &StatusClient::guest(TlsConnector::off()));
        assert_eq!((survey.cluster, survey.rows.len(), survey.failures.len()), (None, 2, 2));
    }

    #[test]
    fn failures_are_classified() {
        assert!(matches!(
            query_status(&unused_address(), TIMEOUT, &StatusClient::guest(TlsConnector::off())),
            Err(QueryError::Unreachable(_))
        ));
        // The kernel accepts the connection, but nothing responds.
        let (silent, address) = listener();
        assert_eq!(query_status(&address, SHORT, &StatusClient::guest(TlsConnector::off())), Err(QueryError::Timeout));
        drop(silent);
        let mut rejection = Vec::new();
        let text = "too old".to_string();
        encode_response(1, &Response::Fatal { text: text.clone() }, &mut rejection);
        for (bytes, error) in [
            (rejection, QueryError::Refused(text)),
            (b"HTTP/1.1 400".to_vec(), QueryError::NotOurs("this is an HTTP port, not a client port".into())),
            (vec![], QueryError::Unreachable("the server closed the connection".to_string())),
        ] {
            let (one, address) = listener();
            serve(one, bytes);
            assert_eq!(query_status(&address, TIMEOUT, &StatusClient::guest(TlsConnector::off())), Err(error));
        }
        let (one, address) = listener();
        serve(one, vec![3, 0, 0, 0, 255, 255, 255]);
        assert!(matches!(
            query_status(&address, TIMEOUT, &StatusClient::guest(TlsConnector::off())),
            Err(QueryError::NotOurs(_))
        ));
    }
}
