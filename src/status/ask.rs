//! A question to a server, and to all servers side by side. Blocking, one connection for one question: what a program needs
//! that asks now and then. Each server is asked by a thread of its own, so that one that is offline holds up nobody.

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

/// What a server says of itself and its cluster.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Report {
    /// How it is.
    pub row: StatusRow,
    /// All servers, this one included.
    pub servers: Vec<ServerAddress>,
    /// The cluster's name.
    pub cluster: String,
}

/// Why there is no answer.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum AskError {
    /// No connection, or it broke.
    Unreachable(String),
    /// Not in time.
    Timeout,
    /// Something else than a SyncNet server answers there.
    NotOurs(String),
    /// The server refused.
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
/// Programs that support this level remember what happened.
const REMEMBERS: FeatureLevel = FeatureLevel(5);
/// How often it looks whether another server leads.
const HAND_OVER_LOOK: Duration = Duration::from_millis(20);

/// Who asks, and which servers are trusted.
#[derive(Clone, Debug)]
pub struct Asker {
    pub trust: Trust,
    /// Shown to servers that tell strangers nothing.
    pub key: KeySecret,
}

impl Asker {
    /// Somebody without a key.
    #[must_use]
    pub fn guest(trust: Trust) -> Asker {
        Asker { trust, key: KeySecret::default() }
    }
}

/// Asks the server at `host:port` how it is. Takes no longer than `timeout`, but for the look-up of a name.
///
/// # Errors
/// Why there is no answer.
pub fn ask(address: &str, timeout: Span, asker: &Asker) -> Result<Report, AskError> {
    put(address, timeout, asker, &Ask::Status { id: QUESTION }, |response| match response {
        Answer::Status { id: QUESTION, row, servers, cluster } => Some(Report { row, servers, cluster }),
        _ => None,
    })
}

/// Asks the server at `host:port` what its process has used. [`AskError::Refused`] by servers that don't know the question yet.
///
/// # Errors
/// Why there is no answer.
pub fn ask_usage(address: &str, timeout: Span, asker: &Asker) -> Result<Usage, AskError> {
    put(address, timeout, asker, &Ask::Usage { id: QUESTION }, |response| match response {
        Answer::Usage { id: QUESTION, usage } => Some(usage),
        _ => None,
    })
}

/// What has happened to the cluster since a time, as the server remembers it that belongs to the majority and has run for longest. Nothing, if
/// none remembers: those of earlier releases don't.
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

/// Has the leader of a survey let another server lead, and waits until it does.
///
/// # Errors
/// [`AskError::Refused`], or why the leader doesn't answer.
pub fn hand_over(survey: &Survey, to: ServerId, timeout: Span, asker: &Asker) -> Result<(), AskError> {
    let leads = |row: &&StatusRow| row.role == Role::Leader;
    let online = || survey.rows.iter().filter_map(|row| row.answer.as_ref());
    let Some(leader) = online().filter(leads).max_by_key(|row| row.term) else {
        return Err(AskError::Refused("no server leads now: syncnetctl status says why".to_string()));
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
    Err(AskError::Refused(format!("{to} didn't take the lead in time")))
}

/// Puts a question to a server; `pick` knows its answer.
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
    // Both at once: there is nothing in the welcome that the question depends on.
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
                // Of the question that was put before the key.
                Decoded::Answer(Answer::Refused { id: QUESTION, .. }) if refusals > 0 => refusals -= 1,
                Decoded::Answer(Answer::Refused { id: QUESTION, text, .. } | Answer::Fatal { text }) => {
                    return Err(AskError::Refused(text));
                }
                // Others are what servers say unasked.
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

/// The addresses share the time, so that one at which nobody answers leaves some to the others.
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

/// What all servers said.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Survey {
    /// The cluster's name, if anybody answered.
    pub cluster: Option<String>,
    /// A row for each server, in the order of the ring; for each address that was asked if nobody answered.
    pub rows: Vec<Row>,
    /// Why those addresses didn't answer: (address, why).
    pub failures: Vec<(String, AskError)>,
}

type Reply = (String, Result<Report, AskError>);

/// Asks all these addresses side by side, and as soon as the first answers, the servers that it names, too. Takes no longer
/// than twice the time-out: the first may answer at the last moment, and name one that doesn't.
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
    let started = std::thread::Builder::new().name(format!("ask {address}")).spawn(move || {
        let result = ask(&thread_address, timeout, &asker);
        // Nobody listens any more if the look-up of a name took too long.
        let _ = thread_sender.send((thread_address, result));
    });
    if let Err(e) = started {
        let result = Err(AskError::Unreachable(format!("no thread to ask with: {e}")));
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
    // Some more than the askers themselves wait.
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
                // One server may have been asked by two addresses; one of another cluster isn't ours to judge.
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

    /// An address at which nothing listens: its port has just been given back.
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

    /// Serves one asker with these bytes, then closes. Ends when it has.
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
            // In pieces, as networks do.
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
    fn the_first_to_answer_names_the_others() {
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
    fn a_server_asked_by_two_names_is_one() {
        let ((one, a), (again, alias)) = (listener(), listener());
        let servers = addresses(&[&a]);
        serve(one, status("x", 1, &servers));
        serve(again, status("x", 1, &servers));
        let survey = survey(&[alias, a], TIMEOUT, &Asker::guest(Trust::off()));
        assert_eq!(survey.rows.len(), 1);
    }

    #[test]
    fn a_stranger_that_answers_for_another_cluster_counts_as_offline() {
        let ((one, a), (two, b)) = (listener(), listener());
        let servers = addresses(&[&a, &b]);
        serve(two, status("y", 2, &servers));
        serve(one, status("x", 1, &servers));
        let survey = survey(&[a], TIMEOUT, &Asker::guest(Trust::off()));
        assert_eq!(survey.rows.iter().filter(|row| row.answer.is_some()).count(), 1);
    }

    #[test]
    fn when_nobody_answers_every_address_is_a_row() {
        let asked = [nobody(), nobody()];
        let survey = survey(&asked, TIMEOUT, &Asker::guest(Trust::off()));
        assert_eq!((survey.cluster, survey.rows.len(), survey.failures.len()), (None, 2, 2));
    }

    #[test]
    fn an_address_at_which_nobody_answers_leaves_time_for_the_next() {
        // A listener that is full answers nobody.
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
    fn what_goes_wrong_is_told_apart() {
        assert!(matches!(ask(&nobody(), TIMEOUT, &Asker::guest(Trust::off())), Err(AskError::Unreachable(_))));
        // Accepted by the system, answered by nobody.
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
