//! Blocking status queries to one server or to all servers in parallel. Each query uses its own connection, which suits
//! occasional polling, and its own thread, so that an offline server does not delay the others.

use std::fmt;
use std::io::{ErrorKind, Read, Write};
use std::net::{SocketAddr, TcpStream, ToSocketAddrs};
use std::time::{Duration, Instant};

use super::discovery::discover;
use super::health::{ServerRow, is_unreachable};
use crate::limits;
use crate::model::{AuthMode, ClusterEvent, ErrorCode, KeySecret, Request, Response, Role, ServerAddress, StatusRow};
use crate::protocol::native::{ResponseFrame, decode_response, encode_request};
use crate::protocol::wire::frame::{Split, split};
use crate::tls::trust::{TLS_ERROR_PREFIX, TlsConnector};
use crate::types::{FeatureLevel, ServerId, Span, Usage};

/// A server's response to a status query.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct StatusResponse {
    /// The server's own status.
    pub row: StatusRow,
    /// All servers of the cluster, including this one.
    pub servers: Vec<ServerAddress>,
    /// The cluster name.
    pub cluster: String,
}

/// Why a query failed. `syncnetctl check` prints these errors for monitoring systems, so their wording must not change.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum QueryError {
    /// The connection failed or was lost.
    Unreachable(String),
    /// No response before the deadline.
    Timeout,
    /// The remote end is not a SyncNet server.
    NotOurs(String),
    /// The server rejected the request.
    Refused(String),
}

impl fmt::Display for QueryError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            QueryError::Unreachable(reason) => write!(f, "no connection: {reason}"),
            QueryError::Timeout => f.write_str("no answer in time"),
            QueryError::NotOurs(reason) => write!(f, "not a SyncNet server: {reason}"),
            QueryError::Refused(reason) => write!(f, "refused: {reason}"),
        }
    }
}

impl QueryError {
    /// Returns whether a server is running at the address, although the query failed.
    pub(super) fn is_from_a_server(&self) -> bool {
        matches!(self, QueryError::Refused(_)) || self.cause().starts_with(TLS_ERROR_PREFIX)
    }

    pub(super) fn is_login_needed(&self) -> bool {
        *self == QueryError::login_needed()
    }

    /// Returns the error for [`ErrorCode::LoginNeeded`], whose wording differs between server versions.
    fn login_needed() -> QueryError {
        QueryError::Refused(ErrorCode::LoginNeeded.to_string())
    }

    pub(super) fn cause(&self) -> &str {
        match self {
            QueryError::Unreachable(cause) | QueryError::NotOurs(cause) | QueryError::Refused(cause) => cause,
            QueryError::Timeout => "",
        }
    }
}

impl std::error::Error for QueryError {}

impl From<std::io::Error> for QueryError {
    fn from(error: std::io::Error) -> QueryError {
        match error.kind() {
            ErrorKind::TimedOut | ErrorKind::WouldBlock => QueryError::Timeout,
            _ => QueryError::Unreachable(error.to_string()),
        }
    }
}

/// Where to connect to a server.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Endpoint {
    /// The `host:port`, whose host the server's certificate must be valid for.
    pub address: String,
    /// The socket address that selects one server if the host has several. `None` means the first that accepts.
    pub socket: Option<SocketAddr>,
}

impl Endpoint {
    pub(crate) fn named(address: &str) -> Endpoint {
        Endpoint { address: address.to_string(), socket: None }
    }

    pub(crate) fn resolve(&self) -> std::io::Result<Vec<SocketAddr>> {
        self.socket.map_or_else(|| Ok(self.address.to_socket_addrs()?.collect()), |socket| Ok(vec![socket]))
    }
}

pub(super) const REQUEST_ID: u64 = 1;
/// The lowest feature level at which servers record a history of cluster events.
const HISTORY_LEVEL: FeatureLevel = FeatureLevel(5);
/// How often to poll for the completion of a leadership transfer.
const TRANSFER_POLL_INTERVAL: Duration = Duration::from_millis(20);

/// Credentials and TLS trust for status queries.
#[derive(Clone, Debug)]
pub struct StatusClient {
    pub trust: TlsConnector,
    /// Presented to servers that require authentication.
    pub key: KeySecret,
}

impl StatusClient {
    /// Creates an unauthenticated client.
    #[must_use]
    pub fn guest(trust: TlsConnector) -> StatusClient {
        StatusClient { trust, key: KeySecret::default() }
    }
}

/// Queries the status of the server at `host:port`. Takes at most `timeout`, excluding DNS resolution.
///
/// # Errors
/// Fails if the server is unreachable, times out or rejects the query.
pub fn query_status(address: &str, timeout: Span, client: &StatusClient) -> Result<StatusResponse, QueryError> {
    query_status_at(&Endpoint::named(address), timeout, client)
}

pub(super) fn query_status_at(
    at: &Endpoint,
    timeout: Span,
    client: &StatusClient,
) -> Result<StatusResponse, QueryError> {
    round_trip(at, timeout, client, &Request::Status { id: REQUEST_ID }, |response| match response {
        Response::Status { id: REQUEST_ID, row, servers, cluster } => Some(StatusResponse { row, servers, cluster }),
        _ => None,
    })
}

/// Queries the resource usage of the server at `host:port`. Older servers respond with [`QueryError::Refused`].
///
/// # Errors
/// Fails if the server is unreachable, times out or rejects the query.
pub fn query_usage(address: &str, timeout: Span, client: &StatusClient) -> Result<Usage, QueryError> {
    query_usage_at(&Endpoint::named(address), timeout, client)
}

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
    let online = survey.online().filter(|(row, _)| row.supports >= HISTORY_LEVEL);
    let Some((_, oldest)) = online.max_by_key(|(row, _)| (row.serves, row.uptime_ms)) else { return Vec::new() };
    let events =
        round_trip(&oldest, timeout, client, &Request::Past { id: REQUEST_ID, since_ms }, |response| match response {
            Response::Past { id: REQUEST_ID, past } => Some(past.events),
            _ => None,
        });
    events.unwrap_or_default()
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

/// Sends one request and returns the first response that `pick` accepts.
pub(super) fn round_trip<T>(
    endpoint: &Endpoint,
    timeout: Span,
    client: &StatusClient,
    request: &Request,
    pick: impl Fn(Response) -> Option<T>,
) -> Result<T, QueryError> {
    let deadline = Instant::now() + Duration::from_micros(timeout.0);
    let mut stream = client.trust.connect(connect_to_one(&endpoint.resolve()?, deadline)?, &endpoint.address)?;
    let mut outgoing = Vec::new();
    let hello = Request::Hello { agent: format!("syncnetctl {}", env!("CARGO_PKG_VERSION")) };
    // Send the request right after the hello. There is no need to wait for the server's welcome.
    encode_request(&hello, &mut outgoing);
    encode_request(request, &mut outgoing);
    stream.socket.set_write_timeout(Some(time_left(deadline)?))?;
    stream.write_all(&outgoing)?;

    let (mut bytes, mut version, mut is_unauthenticated) = (Vec::new(), 1, true);
    let (mut chunk, mut rejections_to_skip) = ([0; 16 * 1024], 0);
    loop {
        let body = match split(&bytes, limits::CLIENT_FRAME_BYTES_MAX) {
            Split::Complete { body, consumed } => Some((decode_response(version, body), consumed)),
            Split::Incomplete => None,
            Split::TooLong(length) => {
                let hint = if bytes.starts_with(b"HTTP") { "; this is an HTTP port, not a client port" } else { "" };
                return Err(QueryError::NotOurs(format!("it announced {length} bytes{hint}")));
            }
        };
        if let Some((response, consumed)) = body {
            bytes.drain(..consumed);
            match response.map_err(|e| QueryError::NotOurs(e.to_string()))? {
                ResponseFrame::Welcome(chosen, welcome) => {
                    version = chosen;
                    let requires_auth = matches!(request, Request::ChangeMembers { .. })
                        || matches!(
                            welcome,
                            Response::Welcome { auth: Some(AuthMode::Accounts | AuthMode::Closed), .. }
                        );
                    if requires_auth && is_unauthenticated && !client.key.is_none() {
                        is_unauthenticated = false;
                        let mut retry = Vec::new();
                        encode_request(&Request::Identify { key: client.key }, &mut retry);
                        encode_request(request, &mut retry);
                        stream.write_all(&retry)?;
                        stream.flush()?;
                        rejections_to_skip = 1;
                    }
                }
                // Ignore the rejection of the request that was sent before authenticating.
                ResponseFrame::Answer(Response::Refused { id: REQUEST_ID, .. }) if rejections_to_skip > 0 => {
                    rejections_to_skip -= 1
                }
                ResponseFrame::Answer(Response::Refused { id: REQUEST_ID, code: ErrorCode::LoginNeeded, .. }) => {
                    return Err(QueryError::login_needed());
                }
                ResponseFrame::Answer(Response::Refused { id: REQUEST_ID, text, .. } | Response::Fatal { text }) => {
                    return Err(QueryError::Refused(text));
                }
                // Skip unsolicited messages.
                ResponseFrame::Answer(answer) => {
                    if let Some(answer) = pick(answer) {
                        return Ok(answer);
                    }
                }
                ResponseFrame::Unknown(_) => {}
            }
            continue;
        }
        stream.socket.set_read_timeout(Some(time_left(deadline)?))?;
        match stream.read(&mut chunk) {
            Ok(0) => return Err(QueryError::Unreachable("the server closed the connection".to_string())),
            Ok(n) => bytes.extend(chunk.iter().take(n)),
            Err(e) if e.kind() == ErrorKind::Interrupted => {}
            Err(e) => return Err(e.into()),
        }
    }
}

/// Tries each address in turn. The remaining time is split among them so that one unresponsive address cannot use it
/// all.
fn connect_to_one(addresses: &[SocketAddr], deadline: Instant) -> Result<TcpStream, QueryError> {
    let mut last = QueryError::Unreachable("the name has no address".to_string());
    for (address, untried) in addresses.iter().zip((1..=addresses.len() as u32).rev()) {
        match TcpStream::connect_timeout(address, time_left(deadline)? / untried) {
            Ok(stream) => {
                stream.set_nodelay(true)?;
                return Ok(stream);
            }
            Err(e) => last = e.into(),
        }
    }
    Err(last)
}

fn time_left(deadline: Instant) -> Result<Duration, QueryError> {
    let left = deadline.saturating_duration_since(Instant::now());
    if left.is_zero() { Err(QueryError::Timeout) } else { Ok(left) }
}

/// The status of all servers.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Survey {
    /// The cluster name, if any server responded.
    pub cluster: Option<String>,
    /// One row per server in ring order, or one per queried address if no server responded.
    pub rows: Vec<ServerRow>,
    /// The addresses that failed, with their errors.
    pub failures: Vec<(String, QueryError)>,
}

impl Survey {
    /// Returns the status of each server that responded, and where to contact it again.
    pub(crate) fn online(&self) -> impl Iterator<Item = (&StatusRow, Endpoint)> {
        self.rows.iter().filter_map(|row| {
            Some((row.answer.as_ref()?, row.reached_at.clone().unwrap_or_else(|| Endpoint::named(&row.address))))
        })
    }

    /// Returns the leader that the responding servers follow, if it is running but unreachable from here.
    pub(super) fn unreachable_leader(&self) -> Option<ServerId> {
        let leader = self.online().map(|(row, _)| row).max_by_key(|row| (row.term, row.leader))?.leader?;
        self.rows.iter().any(|row| row.name == leader.as_str() && is_unreachable(&self.rows, row)).then_some(leader)
    }
}

/// Queries `addresses` in parallel, and then any other servers listed in the first response. A name with several
/// addresses is a list of servers. This can take about twice `timeout`, because the first response may arrive just
/// before the timeout and list a server that does not respond.
#[must_use]
pub fn survey(addresses: &[String], timeout: Span, client: &StatusClient) -> Survey {
    discover(addresses, timeout, client)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::protocol::native::{decode_request, encode_response};
    use crate::types::ServerId;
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

    /// Serves these bytes to one client on a background thread, then closes the connection.
    fn serve(listener: TcpListener, response: Vec<u8>) {
        std::thread::spawn(move || {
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
        });
    }

    fn status(cluster: &str, n: usize, servers: &[ServerAddress]) -> Vec<u8> {
        status_at(cluster, n, servers, 0)
    }

    /// Encodes the status of a server whose membership entry has this index, or 0 if the members have never changed.
    fn status_at(cluster: &str, n: usize, servers: &[ServerAddress], index: u64) -> Vec<u8> {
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
    fn server_with_two_addresses_is_counted_once() {
        let ((one, a), (retry, alias)) = (listener(), listener());
        let servers = addresses(&[&a]);
        serve(one, status("x", 1, &servers));
        serve(retry, status("x", 1, &servers));
        let survey = survey(&[alias, a], TIMEOUT, &StatusClient::guest(TlsConnector::off()));
        assert_eq!(survey.rows.len(), 1);
    }

    #[test]
    fn server_of_another_cluster_counts_as_offline() {
        let ((one, a), (two, b)) = (listener(), listener());
        let servers = addresses(&[&a, &b]);
        serve(two, status("y", 2, &servers));
        serve(one, status("x", 1, &servers));
        let survey = survey(&[a], TIMEOUT, &StatusClient::guest(TlsConnector::off()));
        assert_eq!(survey.rows.iter().filter(|row| row.answer.is_some()).count(), 1);
    }

    #[test]
    fn every_address_gets_a_row_if_no_server_responds() {
        let queried = [unused_address(), unused_address()];
        let survey = survey(&queried, TIMEOUT, &StatusClient::guest(TlsConnector::off()));
        assert_eq!((survey.cluster, survey.rows.len(), survey.failures.len()), (None, 2, 2));
    }

    #[test]
    fn unresponsive_address_leaves_time_for_the_next() {
        // A listener with a full backlog ignores new connections.
        let full = socket2::Socket::new(socket2::Domain::IPV4, socket2::Type::STREAM, None).unwrap();
        full.bind(&SocketAddr::from(([127, 0, 0, 1], 0)).into()).unwrap();
        full.listen(0).unwrap();
        let silent = full.local_addr().unwrap().as_socket().unwrap();
        let waiting = std::iter::from_fn(|| TcpStream::connect_timeout(&silent, Duration::from_millis(50)).ok());
        let _waiting: Vec<TcpStream> = waiting.take(16).collect();
        let (listener, _) = listener();
        let addresses = [silent, listener.local_addr().unwrap()];
        let stream = connect_to_one(&addresses, Instant::now() + Duration::from_millis(500)).unwrap();
        assert_eq!(stream.peer_addr().unwrap(), addresses[1]);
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
            (
                b"HTTP/1.1 400".to_vec(),
                QueryError::NotOurs("it announced 1347703880 bytes; this is an HTTP port, not a client port".into()),
            ),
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
