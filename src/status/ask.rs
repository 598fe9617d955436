//! Blocking status queries to one server or to all servers in parallel. Each query uses its own connection, which suits
//! occasional polling, and its own thread, so that an offline server does not delay the others.

use std::fmt;
use std::io::{ErrorKind, Read, Write};
use std::net::{SocketAddr, TcpStream, ToSocketAddrs};
use std::sync::mpsc::{Receiver, Sender, channel};
use std::time::{Duration, Instant};

use super::health::Row;
use crate::doors::native::{Decoded, decode_answer, encode_ask};
use crate::limits;
use crate::talk::{Answer, Ask, Auth, Happening, KeySecret, Role, ServerAddress, StatusRow};
use crate::tls::trust::Trust;
use crate::types::{FeatureLevel, ServerId, Span, Usage};
use crate::wire::frame::{Split, split};

/// A server's response to a status query.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Report {
    /// The server's own status.
    pub row: StatusRow,
    /// All servers of the cluster, including this one.
    pub servers: Vec<ServerAddress>,
    /// The cluster name.
    pub cluster: String,
}

/// Why a query failed. `syncnetctl check` prints these errors for monitoring systems, so their wording must not change.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum AskError {
    /// The connection failed or was lost.
    Unreachable(String),
    /// No response before the deadline.
    Timeout,
    /// The peer is not a SyncNet server.
    NotOurs(String),
    /// The server rejected the request.
    Refused(String),
}

impl fmt::Display for AskError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            AskError::Unreachable(why) => write!(f, "no connection: {why}"),
            AskError::Timeout => f.write_str("no answer in time"),
            AskError::NotOurs(why) => write!(f, "not a SyncNet server: {why}"),
            AskError::Refused(why) => write!(f, "refused: {why}"),
        }
    }
}

impl std::error::Error for AskError {}

impl From<std::io::Error> for AskError {
    fn from(error: std::io::Error) -> AskError {
        match error.kind() {
            ErrorKind::TimedOut | ErrorKind::WouldBlock => AskError::Timeout,
            _ => AskError::Unreachable(error.to_string()),
        }
    }
}

const QUESTION: u64 = 1;
/// The feature level from which servers keep a cluster history.
const REMEMBERS: FeatureLevel = FeatureLevel(5);
/// How often to poll for the completion of a leadership transfer.
const HAND_OVER_LOOK: Duration = Duration::from_millis(20);

/// Credentials and TLS trust for status queries.
#[derive(Clone, Debug)]
pub struct Asker {
    pub trust: Trust,
    /// Presented to servers that require authentication.
    pub key: KeySecret,
}

impl Asker {
    /// Creates an unauthenticated client.
    #[must_use]
    pub fn guest(trust: Trust) -> Asker {
        Asker { trust, key: KeySecret::default() }
    }
}

/// Queries the status of the server at `host:port`. Takes at most `timeout`, excluding DNS resolution.
///
/// # Errors
/// Fails if the server is unreachable, times out or rejects the query.
pub fn ask(address: &str, timeout: Span, asker: &Asker) -> Result<Report, AskError> {
    put(address, timeout, asker, &Ask::Status { id: QUESTION }, |response| match response {
        Answer::Status { id: QUESTION, row, servers, cluster } => Some(Report { row, servers, cluster }),
        _ => None,
    })
}

/// Queries the resource usage of the server at `host:port`. Older servers respond with [`AskError::Refused`].
///
/// # Errors
/// Fails if the server is unreachable, times out or rejects the query.
pub fn ask_usage(address: &str, timeout: Span, asker: &Asker) -> Result<Usage, AskError> {
    put(address, timeout, asker, &Ask::Usage { id: QUESTION }, |response| match response {
        Answer::Usage { id: QUESTION, usage } => Some(usage),
        _ => None,
    })
}

/// Returns the cluster events since `since_ms` from the longest-running server, preferring those in the majority.
/// Returns none if the query fails or all servers are too old to keep a history.
#[must_use]
pub fn happenings(survey: &Survey, since_ms: u64, timeout: Span, asker: &Asker) -> Vec<Happening> {
    let online = survey.rows.iter().filter_map(|row| row.answer.as_ref()).filter(|row| row.supports >= REMEMBERS);
    let Some(oldest) = online.max_by_key(|row| (row.serves, row.uptime_ms)) else { return Vec::new() };
    let told = put(&oldest.address, timeout, asker, &Ask::Past { id: QUESTION, since_ms }, |response| match response {
        Answer::Past { id: QUESTION, past } => Some(past.events),
        _ => None,
    });
    told.unwrap_or_default()
}

/// Asks the leader in `survey` to transfer leadership to `to` and waits for the transfer to complete.
///
/// # Errors
/// Returns [`AskError::Refused`] if the transfer fails, or another error if the leader does not respond.
pub fn hand_over(survey: &Survey, to: ServerId, timeout: Span, asker: &Asker) -> Result<(), AskError> {
    let leads = |row: &&StatusRow| row.role == Role::Leader;
    let online = || survey.rows.iter().filter_map(|row| row.answer.as_ref());
    let Some(leader) = online().filter(leads).max_by_key(|row| row.term) else {
        return Err(AskError::Refused("the cluster has no leader; run `syncnetctl status` for details".to_string()));
    };
    if leader.id == to {
        return Ok(());
    }
    put(&leader.address, timeout, asker, &Ask::HandOver { id: QUESTION, to }, |response| match response {
        Answer::Done { id: QUESTION } => Some(()),
        _ => None,
    })?;
    let deadline = Instant::now() + Duration::from_micros(timeout.0);
    while Instant::now() < deadline {
        if ask(&leader.address, timeout, asker)?.row.leader == Some(to) {
            return Ok(());
        }
        std::thread::sleep(HAND_OVER_LOOK);
    }
    Err(AskError::Refused(format!("{to} did not become the leader in time")))
}

/// Sends one request and returns the first response that `pick` accepts.
fn put<T>(
    address: &str,
    timeout: Span,
    asker: &Asker,
    request: &Ask,
    pick: impl Fn(Answer) -> Option<T>,
) -> Result<T, AskError> {
    let deadline = Instant::now() + Duration::from_micros(timeout.0);
    let mut stream = asker.trust.connect(connect(address, deadline)?, address)?;
    let mut question = Vec::new();
    let hello = Ask::Hello { agent: format!("syncnetctl {}", env!("CARGO_PKG_VERSION")) };
    // Pipeline the request with the hello, since it does not depend on the welcome.
    encode_ask(&hello, &mut question);
    encode_ask(request, &mut question);
    stream.socket.set_write_timeout(Some(left(deadline)?))?;
    stream.write_all(&question)?;

    let (mut bytes, mut version, mut is_stranger) = (Vec::new(), 1, true);
    let (mut chunk, mut refusals) = ([0; 16 * 1024], 0);
    loop {
        let body = match split(&bytes, limits::CLIENT_FRAME_BYTES_MAX) {
            Split::Complete { body, consumed } => Some((decode_answer(version, body), consumed)),
            Split::Incomplete => None,
            Split::TooLong(length) => return Err(AskError::NotOurs(format!("it announced {length} bytes"))),
        };
        if let Some((response, consumed)) = body {
            bytes.drain(..consumed);
            match response.map_err(|e| AskError::NotOurs(e.to_string()))? {
                Decoded::Welcome(chosen, welcome) => {
                    version = chosen;
                    let is_guarded =
                        matches!(welcome, Answer::Welcome { auth: Some(Auth::Accounts | Auth::Closed), .. });
                    if is_guarded && is_stranger && !asker.key.is_none() {
                        is_stranger = false;
                        let mut again = Vec::new();
                        encode_ask(&Ask::Identify { key: asker.key }, &mut again);
                        encode_ask(request, &mut again);
                        stream.write_all(&again)?;
                        stream.flush()?;
                        refusals = 1;
                    }
                }
                // Ignore the rejection of the request that was sent before authenticating.
                Decoded::Answer(Answer::Refused { id: QUESTION, .. }) if refusals > 0 => refusals -= 1,
                Decoded::Answer(Answer::Refused { id: QUESTION, text, .. } | Answer::Fatal { text }) => {
                    return Err(AskError::Refused(text));
                }
                // Skip unsolicited messages.
                Decoded::Answer(answer) => {
                    if let Some(answer) = pick(answer) {
                        return Ok(answer);
                    }
                }
                Decoded::Unknown(_) => {}
            }
            continue;
        }
        stream.socket.set_read_timeout(Some(left(deadline)?))?;
        match stream.read(&mut chunk) {
            Ok(0) => return Err(AskError::Unreachable("the server closed the connection".to_string())),
            Ok(n) => bytes.extend(chunk.iter().take(n)),
            Err(e) if e.kind() == ErrorKind::Interrupted => {}
            Err(e) => return Err(e.into()),
        }
    }
}

fn connect(address: &str, deadline: Instant) -> Result<TcpStream, AskError> {
    connect_to_one(&address.to_socket_addrs()?.collect::<Vec<_>>(), deadline)
}

/// Tries each address in turn, dividing the remaining time so that an unresponsive one does not use it all.
fn connect_to_one(addresses: &[SocketAddr], deadline: Instant) -> Result<TcpStream, AskError> {
    let mut last = AskError::Unreachable("the name has no address".to_string());
    for (address, untried) in addresses.iter().zip((1..=addresses.len() as u32).rev()) {
        match TcpStream::connect_timeout(address, left(deadline)? / untried) {
            Ok(stream) => {
                stream.set_nodelay(true)?;
                return Ok(stream);
            }
            Err(e) => last = e.into(),
        }
    }
    Err(last)
}

fn left(deadline: Instant) -> Result<Duration, AskError> {
    let left = deadline.saturating_duration_since(Instant::now());
    if left.is_zero() { Err(AskError::Timeout) } else { Ok(left) }
}

/// The status of all servers.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Survey {
    /// The cluster name, if any server responded.
    pub cluster: Option<String>,
    /// One row per server in ring order, or one per queried address if no server responded.
    pub rows: Vec<Row>,
    /// The addresses that failed, with their errors.
    pub failures: Vec<(String, AskError)>,
}

type Reply = (String, Result<Report, AskError>);

/// Queries `addresses` in parallel, plus the servers listed in the first response. Takes at most about twice `timeout`:
/// the first response may arrive at the last moment and list an unresponsive server.
#[must_use]
pub fn survey(addresses: &[String], timeout: Span, asker: &Asker) -> Survey {
    let (sender, receiver) = channel();
    let mut asked: Vec<String> = Vec::new();
    for address in addresses {
        start(address, timeout, asker, &mut asked, &sender);
    }
    gather(&mut asked, timeout, asker, &sender, &receiver)
}

fn start(address: &str, timeout: Span, asker: &Asker, asked: &mut Vec<String>, sender: &Sender<Reply>) {
    if asked.iter().any(|other| other == address) {
        return;
    }
    asked.push(address.to_string());
    let (thread_address, thread_sender, asker) = (address.to_string(), sender.clone(), asker.clone());
    let started = std::thread::Builder::new().name(format!("query {address}")).spawn(move || {
        let result = ask(&thread_address, timeout, &asker);
        // The receiver is gone if DNS resolution took too long.
        let _ = thread_sender.send((thread_address, result));
    });
    if let Err(e) = started {
        let result = Err(AskError::Unreachable(format!("cannot spawn thread: {e}")));
        let _ = sender.send((address.to_string(), result));
    }
}

fn gather(
    asked: &mut Vec<String>,
    timeout: Span,
    asker: &Asker,
    sender: &Sender<Reply>,
    receiver: &Receiver<Reply>,
) -> Survey {
    // Slightly longer than the timeout of the query threads.
    let patience = Duration::from_micros(timeout.0) + Duration::from_millis(200);
    let mut deadline = Instant::now() + patience;
    let mut first: Option<Report> = None;
    let mut answers: Vec<StatusRow> = Vec::new();
    let mut failures = Vec::new();
    let mut replies = 0;
    while replies < asked.len() {
        let Ok((address, result)) = receiver.recv_timeout(deadline.saturating_duration_since(Instant::now())) else {
            break;
        };
        replies += 1;
        match result {
            Err(error) => failures.push((address, error)),
            Ok(answer) => {
                if first.is_none() {
                    deadline = Instant::now() + patience;
                    for server in answer.servers.iter().filter(|s| s.id != answer.row.id).take(limits::SERVERS_MAX) {
                        start(&server.address, timeout, asker, asked, sender);
                    }
                }
                let first = first.get_or_insert_with(|| answer.clone());
                // Skip duplicates (one server with two addresses) and servers of other clusters.
                let known = answers.iter().any(|row| row.id == answer.row.id);
                if first.cluster == answer.cluster && !known {
                    answers.push(answer.row);
                }
            }
        }
    }
    let Some(first) = first else {
        return Survey { cluster: None, rows: asked.iter().map(|address| Row::unknown(address)).collect(), failures };
    };
    let said = |id: ServerId| answers.iter().find(|row| row.id == id).cloned();
    let mut rows: Vec<Row> = first.servers.iter().map(|server| Row::of(server, said(server.id))).collect();
    rows.sort_by_key(|row| row.ring);
    Survey { cluster: Some(first.cluster), rows, failures }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::doors::native::{decode_ask, encode_answer};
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
    fn nobody() -> String {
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
    fn serve(listener: TcpListener, answer: Vec<u8>) {
        std::thread::spawn(move || {
            let (mut stream, _) = listener.accept().unwrap();
            let mut bytes = Vec::new();
            let mut requests = Vec::new();
            while requests.len() < 2 {
                let mut chunk = [0; 1024];
                let n = stream.read(&mut chunk).unwrap();
                bytes.extend(&chunk[..n]);
                while let Split::Complete { body, consumed } = split(&bytes, 1 << 16) {
                    requests.push(format!("{:?}", decode_ask(1, body).unwrap()));
                    bytes.drain(..consumed);
                }
            }
            assert!(requests[0].starts_with("Hello") && requests[1].starts_with("Ask(Status"), "{requests:?}");
            // Write in small chunks to simulate fragmentation.
            for piece in answer.chunks(100) {
                stream.write_all(piece).unwrap();
            }
        });
    }

    fn status(cluster: &str, n: usize, servers: &[ServerAddress]) -> Vec<u8> {
        let row = StatusRow {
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
        };
        let mut bytes = Vec::new();
        let quorum = Answer::Quorum { available: true, leader: None };
        encode_answer(1, &quorum, &mut bytes);
        let status = Answer::Status { id: QUESTION, row, servers: servers.to_vec(), cluster: cluster.to_string() };
        encode_answer(1, &status, &mut bytes);
        bytes
    }

    #[test]
    fn servers_are_discovered_from_the_first_response() {
        let ((one, a), (two, b), c) = (listener(), listener(), nobody());
        let servers = addresses(&[&a, &b, &c]);
        serve(one, status("x", 1, &servers));
        serve(two, status("x", 2, &servers));
        let survey = survey(&[nobody(), b], TIMEOUT, &Asker::guest(Trust::off()));
        assert_eq!(survey.cluster.as_deref(), Some("x"));
        let rows: Vec<(&str, bool)> = survey.rows.iter().map(|row| (row.name.as_str(), row.answer.is_some())).collect();
        assert_eq!(rows, [("server1", true), ("server2", true), ("server3", false)]);
    }

    #[test]
    fn server_with_two_addresses_is_counted_once() {
        let ((one, a), (again, alias)) = (listener(), listener());
        let servers = addresses(&[&a]);
        serve(one, status("x", 1, &servers));
        serve(again, status("x", 1, &servers));
        let survey = survey(&[alias, a], TIMEOUT, &Asker::guest(Trust::off()));
        assert_eq!(survey.rows.len(), 1);
    }

    #[test]
    fn server_of_another_cluster_counts_as_offline() {
        let ((one, a), (two, b)) = (listener(), listener());
        let servers = addresses(&[&a, &b]);
        serve(two, status("y", 2, &servers));
        serve(one, status("x", 1, &servers));
        let survey = survey(&[a], TIMEOUT, &Asker::guest(Trust::off()));
        assert_eq!(survey.rows.iter().filter(|row| row.answer.is_some()).count(), 1);
    }

    #[test]
    fn every_address_gets_a_row_if_no_server_responds() {
        let asked = [nobody(), nobody()];
        let survey = survey(&asked, TIMEOUT, &Asker::guest(Trust::off()));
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
        assert!(matches!(ask(&nobody(), TIMEOUT, &Asker::guest(Trust::off())), Err(AskError::Unreachable(_))));
        // The kernel accepts the connection, but nothing responds.
        let (silent, address) = listener();
        assert_eq!(ask(&address, SHORT, &Asker::guest(Trust::off())), Err(AskError::Timeout));
        drop(silent);
        let mut refusal = Vec::new();
        let text = "too old".to_string();
        encode_answer(1, &Answer::Fatal { text: text.clone() }, &mut refusal);
        for (bytes, error) in [
            (refusal, AskError::Refused(text)),
            (b"HTTP/1.1 400".to_vec(), AskError::NotOurs("it announced 1347703880 bytes".to_string())),
            (vec![], AskError::Unreachable("the server closed the connection".to_string())),
        ] {
            let (one, address) = listener();
            serve(one, bytes);
            assert_eq!(ask(&address, TIMEOUT, &Asker::guest(Trust::off())), Err(error));
        }
        let (one, address) = listener();
        serve(one, vec![3, 0, 0, 0, 255, 255, 255]);
        assert!(matches!(ask(&address, TIMEOUT, &Asker::guest(Trust::off())), Err(AskError::NotOurs(_))));
    }
}
