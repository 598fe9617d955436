//! Benchmark setup and teardown: server discovery, connections, sessions, rooms and subscriptions.

use super::frames::{RawPost, push_post};
use super::net::Net;
use super::{BenchError, ClusterAccess, print_error};
use crate::cli::status::query::{Endpoint, survey};
use crate::client::key;
use crate::limits;
use crate::model::{
    AuthMode, ErrorCode, Operation, OperationHeader, Outcome, Request, Response, Role, SequencedOperation, StartAt,
    StopAt,
};
use crate::types::{ClientSeq, Lamport, Position, RoomId, SessionId, Span};
use crate::util::machine;

/// File descriptors reserved for purposes other than connections.
const SPARE_DESCRIPTORS: u64 = 64;

/// The cluster under test and the servers that receive the load.
#[derive(Clone, Debug)]
pub struct TargetCluster {
    /// The cluster name.
    pub name: String,
    /// The id and endpoint of every server that responded.
    pub servers: Vec<(String, Endpoint)>,
    /// The servers to connect to, used round-robin.
    pub targets: Vec<Endpoint>,
    pub access: ClusterAccess,
    /// The timeout of a status query.
    pub timeout: Span,
}

impl TargetCluster {
    /// Discovers the cluster. The load goes to the servers given on the command line, or otherwise to all servers,
    /// starting with the leader.
    ///
    /// # Errors
    /// Fails if no server responds.
    pub fn discover(access: ClusterAccess, timeout: Span) -> Result<TargetCluster, BenchError> {
        let survey = survey(&access.servers, timeout, &access.status);
        let mut online: Vec<_> = survey.online().collect();
        let Some(name) = survey.cluster.clone().filter(|_| !online.is_empty()) else {
            if let Some(cause) = survey.denial() {
                return Err(BenchError::denied(cause));
            }
            let notes = survey.notes().join("; ");
            return Err(BenchError::no_response(&format!("no server responded with its status: {notes}")));
        };
        survey.trouble().iter().for_each(|text| print_error(text));
        let servers = online.iter().map(|(row, endpoint)| (row.id.to_string(), endpoint.clone())).collect();
        online.sort_by_key(|(row, _)| row.role != Role::Leader);
        let endpoints = || online.iter().map(|(_, endpoint)| endpoint.clone());
        let servers_at = |address: &String| {
            let found: Vec<Endpoint> = endpoints().filter(|endpoint| endpoint.address == *address).collect();
            if found.is_empty() { vec![Endpoint::named(address)] } else { found }
        };
        let targets =
            if access.is_named { access.servers.iter().flat_map(servers_at).collect() } else { endpoints().collect() };
        Ok(TargetCluster { name, servers, targets, access, timeout })
    }

    /// Opens `count` connections, round-robin across the targets, and authenticates each. Returns their ids.
    ///
    /// # Errors
    /// Fails if a connection cannot be established.
    pub fn connect(&self, net: &mut Net, count: usize) -> Result<Vec<usize>, BenchError> {
        let wanted = count as u64 + SPARE_DESCRIPTORS;
        let granted = machine::raise_descriptors(wanted);
        if granted < wanted {
            return Err(BenchError::failed(format!(
                "{count} connections need {wanted} file descriptors, but the limit is {granted} (see ulimit \
                     -Hn)"
            )));
        }
        let hello = |_| Request::Hello { agent: format!("syncnetctl bench {}", env!("CARGO_PKG_VERSION")) };
        let mut links = Vec::with_capacity(count);
        while links.len() < count {
            // Limit each batch to what a server accepts in two event loop iterations. A larger batch would overflow the
            // server's accept queue, and the kernel would wait a second before retrying the dropped connections.
            let mut batch = Vec::new();
            for n in links.len()..count.min(links.len() + 2 * limits::ACCEPTS_PER_ITERATION) {
                batch.push(net.connect(&self.targets[n % self.targets.len()])?);
            }
            let auth_of = |_, response| if let Response::Welcome { auth, .. } = response { Some(auth) } else { None };
            if net.request_all(&batch, hello, auth_of)?.into_iter().any(|auth| auth > Some(AuthMode::Open)) {
                net.request_all(&batch, |_| Request::Identify { key: self.access.key }, auth_of)?;
            }
            links.extend(batch);
        }
        Ok(links)
    }
}

/// A chat session opened by the benchmark. Each connection has its own.
#[derive(Clone, Debug)]
pub struct BenchSession {
    /// The session id.
    pub id: SessionId,
    /// The user name.
    pub name: String,
    /// The sequence number of the last command sent.
    pub last: ClientSeq,
    /// The sequence number of the last acknowledged command.
    pub acknowledged: ClientSeq,
    /// The highest Lamport time seen.
    pub lamport: Lamport,
}

impl BenchSession {
    /// Opens a session on each connection. An account has its own name, and guests are named `bench-1`, `bench-2` and so
    /// on. All of them use the user's key, so the names can be reused even if an earlier run did not exit cleanly.
    ///
    /// # Errors
    /// Fails if the server rejects a request.
    pub fn open(net: &mut Net, cluster: &TargetCluster, links: &[usize]) -> Result<Vec<BenchSession>, BenchError> {
        let open = |n: usize| Request::Open {
            is_guess: true,
            name: format!("bench-{}", n + 1),
            key: cluster.access.key.0,
            secret: key::session_secret(),
            lamport: Lamport(0),
        };
        net.request_all(links, open, |_, response| match response {
            Response::Opened { session, last, name } => {
                Some(BenchSession { id: session, name, last, acknowledged: last, lamport: Lamport(0) })
            }
            _ => None,
        })
    }

    /// Appends the frame for a post with sequence number `seq`.
    pub fn post(&self, seq: ClientSeq, room: RoomId, text: &[u8], out: &mut Vec<u8>) {
        let post = RawPost {
            session: self.id,
            seq,
            unacknowledged: self.acknowledged.next(),
            lamport: self.lamport,
            room,
            user: &self.name,
            text,
        };
        push_post(&post, out);
    }

    /// Returns the number of unacknowledged commands.
    #[must_use]
    pub fn outstanding(&self) -> u64 {
        self.last.0 - self.acknowledged.0
    }

    fn head(&self) -> OperationHeader {
        OperationHeader {
            session: self.id,
            seq: self.last.next(),
            unacknowledged: self.acknowledged.next(),
            lamport: self.lamport,
        }
    }
}

/// Submits an operation in each connection's session, taking `operations` round-robin, and waits for the outcomes.
fn submit_all(
    net: &mut Net,
    links: &[usize],
    sessions: &mut [BenchSession],
    operations: &[Operation<'static>],
) -> Result<Vec<Outcome>, BenchError> {
    let build_request = |n: usize| match sessions.get(n) {
        Some(session) => Request::Act(SequencedOperation {
            head: session.head(),
            user: session.name.clone().into(),
            act: operations[n % operations.len()].clone(),
        }),
        None => Request::Ping { id: 0 },
    };
    let wanted: Vec<ClientSeq> = sessions.iter().map(|session| session.last.next()).collect();
    let outcomes = net.request_all(links, build_request, |n, response| match response {
        Response::Acks(acks) => acks.into_iter().find(|ack| Some(&ack.seq) == wanted.get(n)).map(|ack| ack.outcome),
        _ => None,
    })?;
    for session in sessions {
        session.last = session.last.next();
        session.acknowledged = session.last;
    }
    match outcomes.iter().find(|outcome| matches!(outcome, Outcome::Refused(_))) {
        Some(Outcome::Refused(code @ ErrorCode::NotPermitted)) => Err(BenchError::denied(&code.to_string())),
        Some(Outcome::Refused(code)) => Err(BenchError::rejected(&code.to_string())),
        _ => Ok(outcomes),
    }
}

/// Finds or creates the named rooms using one session. Returns each room's id and last position.
///
/// # Errors
/// Fails if the server rejects a request.
pub fn find_or_create_rooms(
    net: &mut Net,
    link: usize,
    session: &mut BenchSession,
    names: &[String],
) -> Result<Vec<(RoomId, Position)>, BenchError> {
    let mut rooms = Vec::new();
    for name in names {
        let create = Operation::Create { room: name.as_str().into(), or_find: true };
        let outcomes = submit_all(net, &[link], std::slice::from_mut(session), &[create])?;
        rooms.extend(outcomes.into_iter().filter_map(|outcome| match outcome {
            Outcome::Room { room, position, .. } => Some((room, position)),
            _ => None,
        }));
    }
    if rooms.len() == names.len() {
        return Ok(rooms);
    }
    Err(BenchError::unexpected("unexpected response to a request to create a room".to_string()))
}

/// Joins one of the rooms with every session, round-robin.
///
/// # Errors
/// Fails if the server rejects a request.
pub fn join(net: &mut Net, links: &[usize], sessions: &mut [BenchSession], rooms: &[String]) -> Result<(), BenchError> {
    let joins: Vec<_> = rooms.iter().map(|room| Operation::Join { room: room.as_str().into() }).collect();
    submit_all(net, links, sessions, &joins).map(drop)
}

/// Closes the sessions.
///
/// # Errors
/// Fails if the server rejects a request.
pub fn close(net: &mut Net, links: &[usize], sessions: &mut [BenchSession]) -> Result<(), BenchError> {
    submit_all(net, links, sessions, &[Operation::Close]).map(drop)
}

/// Subscribes each connection to one of the rooms, round-robin, starting after that room's position.
///
/// # Errors
/// Fails if the server rejects a request.
pub fn subscribe(net: &mut Net, links: &[usize], rooms: &[(RoomId, Position)]) -> Result<(), BenchError> {
    let request = |n: usize| {
        let (room, last) = rooms[n % rooms.len()];
        Request::Subscribe { id: 1, room, from: StartAt::Position(last.next()), until: StopAt::Forever }
    };
    let exist = net.request_all(links, request, |_, response| match response {
        Response::Subscribed { exists, .. } => Some(exists),
        _ => None,
    })?;
    if exist.contains(&false) {
        return Err(BenchError::rejected("room not found on one of the servers"));
    }
    Ok(())
}

/// Undoes [`subscribe`].
///
/// # Errors
/// Fails if a connection is lost.
pub fn unsubscribe(net: &mut Net, links: &[usize], rooms: &[(RoomId, Position)]) -> Result<(), BenchError> {
    for (&link, &(room, _)) in links.iter().zip(rooms.iter().cycle()) {
        net.send(link, |out| {
            crate::protocol::native::encode_request(&Request::Unsubscribe { room }, out);
        })?;
    }
    // The server responds in order, so once the pong arrives no more room events will follow.
    net.request_all(
        links,
        |_| Request::Ping { id: 1 },
        |_, response| matches!(response, Response::Pong { .. }).then_some(()),
    )?;
    Ok(())
}
