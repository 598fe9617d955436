//! Benchmark setup and teardown: server discovery, connections, sessions, rooms and subscriptions.

use super::frames::{Post, push_post};
use super::net::Net;
use super::{Setup, Trouble};
use crate::client::key;
use crate::limits;
use crate::machine;
use crate::status::ask::{Asker, survey};
use crate::status::health::Row;
use crate::talk::{Act, Answer, Ask, Begin, Head, Numbered, Outcome, Role, Until};
use crate::types::{ClientSeq, Lamport, Position, RoomId, SessionId};

/// File descriptors reserved for purposes other than connections.
const DESCRIPTORS_SPARE: u64 = 64;

/// The cluster under test and the servers that receive the load.
#[derive(Clone, Debug)]
pub struct Cluster {
    /// The cluster name.
    pub name: String,
    /// The id and `host:port` of every server that responded.
    pub servers: Vec<(String, String)>,
    /// The `host:port` of the servers to connect to, used round-robin.
    pub targets: Vec<String>,
}

impl Cluster {
    /// Discovers the cluster. The load goes to the servers given on the command line, or otherwise to all servers,
    /// starting with the leader.
    ///
    /// # Errors
    /// Fails if no server responds.
    pub fn find(setup: &Setup<'_>) -> Result<Cluster, Trouble> {
        let survey = survey(&setup.settings.servers, setup.timeout, &Asker::guest(setup.trust.clone()));
        let Some(name) = survey.cluster else {
            return Err(Trouble::silent("no server responded; specify other servers with -s HOST:PORT"));
        };
        let mut online: Vec<&Row> = survey.rows.iter().filter(|row| row.answer.is_some()).collect();
        let leads = |row: &Row| row.answer.as_ref().is_some_and(|answer| answer.role == Role::Leader);
        online.sort_by_key(|row| !leads(row));
        let targets = if setup.settings.explicit {
            setup.settings.servers.clone()
        } else {
            online.iter().map(|row| row.address.clone()).collect()
        };
        online.sort_by_key(|row| row.ring);
        let servers = online.iter().map(|row| (row.name.clone(), row.address.clone()));
        Ok(Cluster { name, servers: servers.collect(), targets })
    }

    /// Opens `count` connections, round-robin across the targets, and sends a hello on each. Returns their ids.
    ///
    /// # Errors
    /// Fails if a connection cannot be established.
    pub fn connect(&self, net: &mut Net, count: usize) -> Result<Vec<usize>, Trouble> {
        let wanted = count as u64 + DESCRIPTORS_SPARE;
        let granted = machine::raise_descriptors(wanted);
        if granted < wanted {
            return Err(Trouble::failed(format!(
                "{count} connections need {wanted} file descriptors, but the limit is {granted} (see ulimit \
                     -Hn)"
            )));
        }
        let hello = |_| Ask::Hello { agent: format!("syncnetctl bench {}", env!("CARGO_PKG_VERSION")) };
        let mut links = Vec::with_capacity(count);
        while links.len() < count {
            // Connect in batches that a server accepts within two iterations. Any more would overflow its accept queue
            // and be retried only after a second.
            let mut wave = Vec::new();
            for n in links.len()..count.min(links.len() + 2 * limits::ACCEPTS_PER_TURN) {
                let target = self.targets.get(n % self.targets.len().max(1));
                wave.push(net.connect(target.map_or("", String::as_str))?);
            }
            net.ask(&wave, hello, |_, response| matches!(response, Answer::Welcome { .. }).then_some(()))?;
            links.extend(wave);
        }
        Ok(links)
    }
}

/// The session on a connection.
#[derive(Clone, Debug)]
pub struct Session {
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

impl Session {
    /// Opens a session on each connection, named `bench-1`, `bench-2` and so on. All of them use the user's key, so the
    /// names can be reused even if an earlier run did not exit cleanly.
    ///
    /// # Errors
    /// Fails if the server rejects a request.
    pub fn open(net: &mut Net, setup: &Setup<'_>, links: &[usize]) -> Result<Vec<Session>, Trouble> {
        let (key, note) = key::load(setup.settings.key_file.as_deref());
        if let Some(note) = note {
            super::complain(&note);
        }
        let open = |n: usize| Ask::Open {
            is_guess: false,
            name: format!("bench-{}", n + 1),
            key,
            secret: key::session_secret(),
            lamport: Lamport(0),
        };
        net.ask(links, open, |_, response| match response {
            Answer::Opened { session, last, name } => {
                Some(Session { id: session, name, last, acknowledged: last, lamport: Lamport(0) })
            }
            _ => None,
        })
    }

    /// Appends the frame for a post with sequence number `seq`.
    pub fn post(&self, seq: ClientSeq, room: RoomId, text: &[u8], out: &mut Vec<u8>) {
        let post = Post {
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

    fn head(&self) -> Head {
        Head {
            session: self.id,
            seq: self.last.next(),
            unacknowledged: self.acknowledged.next(),
            lamport: self.lamport,
        }
    }
}

/// Submits an operation in each connection's session and waits for the outcomes.
fn act(net: &mut Net, links: &[usize], sessions: &mut [Session], act: &Act<'static>) -> Result<Vec<Outcome>, Trouble> {
    let given = |n: usize| match sessions.get(n) {
        Some(session) => {
            Ask::Act(Numbered { head: session.head(), user: session.name.clone().into(), act: act.clone() })
        }
        None => Ask::Ping { id: 0 },
    };
    let wanted: Vec<ClientSeq> = sessions.iter().map(|session| session.last.next()).collect();
    let outcomes = net.ask(links, given, |n, response| match response {
        Answer::Acks(acks) => acks.into_iter().find(|ack| Some(&ack.seq) == wanted.get(n)).map(|ack| ack.outcome),
        _ => None,
    })?;
    for session in sessions {
        session.last = session.last.next();
        session.acknowledged = session.last;
    }
    match outcomes.iter().find(|outcome| matches!(outcome, Outcome::Refused(_))) {
        Some(Outcome::Refused(code)) => Err(Trouble::refused(&code.to_string())),
        _ => Ok(outcomes),
    }
}

/// Finds or creates the named rooms using one session. Returns each room's id and last position.
///
/// # Errors
/// Fails if the server rejects a request.
pub fn rooms(
    net: &mut Net,
    link: usize,
    session: &mut Session,
    names: &[String],
) -> Result<Vec<(RoomId, Position)>, Trouble> {
    let mut rooms = Vec::new();
    for name in names {
        let create = Act::Create { room: name.as_str().into(), or_find: true };
        let outcomes = act(net, &[link], std::slice::from_mut(session), &create)?;
        rooms.extend(outcomes.into_iter().filter_map(|outcome| match outcome {
            Outcome::Room { room, position, .. } => Some((room, position)),
            _ => None,
        }));
    }
    if rooms.len() == names.len() {
        return Ok(rooms);
    }
    Err(Trouble::wrong("unexpected response to a request to create a room".to_string()))
}

/// Joins a room with every session.
///
/// # Errors
/// Fails if the server rejects a request.
pub fn join(net: &mut Net, links: &[usize], sessions: &mut [Session], room: &str) -> Result<(), Trouble> {
    act(net, links, sessions, &Act::Join { room: room.into() }).map(drop)
}

/// Closes the sessions.
///
/// # Errors
/// Fails if the server rejects a request.
pub fn close(net: &mut Net, links: &[usize], sessions: &mut [Session]) -> Result<(), Trouble> {
    act(net, links, sessions, &Act::Close).map(drop)
}

/// Subscribes each connection to a room, starting at position `from`.
///
/// # Errors
/// Fails if the server rejects a request.
pub fn subscribe(net: &mut Net, links: &[usize], room: RoomId, from: Position) -> Result<(), Trouble> {
    let question = |_| Ask::Subscribe { id: 1, room, from: Begin::Position(from), until: Until::Forever };
    let exist = net.ask(links, question, |_, response| match response {
        Answer::Subscribed { exists, .. } => Some(exists),
        _ => None,
    })?;
    if exist.contains(&false) {
        return Err(Trouble::refused("room not found on one of the servers"));
    }
    Ok(())
}

/// Unsubscribes each connection from a room.
///
/// # Errors
/// Fails if a connection is lost.
pub fn unsubscribe(net: &mut Net, links: &[usize], room: RoomId) -> Result<(), Trouble> {
    for &link in links {
        net.send(link, |out| {
            crate::doors::native::encode_ask(&Ask::Unsubscribe { room }, out);
        })?;
    }
    // Responses are ordered, so no room events arrive after the pong.
    net.ask(links, |_| Ask::Ping { id: 1 }, |_, response| matches!(response, Answer::Pong { .. }).then_some(()))?;
    Ok(())
}
