//! Checks that a read which starts after an acknowledgment sees that message, at every server.
//!
//! A follower can acknowledge a message before the leader has committed it. On a working network that gap is too short for a
//! new process to start in, so the probe keeps its connections open. One thread posts at each server.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::thread::{self, JoinHandle};
use std::time::{Duration, Instant};

use crossbeam_channel::Receiver;
use syncnet::client::core::calls::{Event, Options, Query, Ticket, room_name};
use syncnet::client::link::Client;
use syncnet::model::{Operation, Outcome};
use syncnet::tls::trust::TlsConnector;
use syncnet::types::Position;

use crate::support::cluster::Cluster;

const ROOM: &str = "probe";
const PAUSE: Duration = Duration::from_millis(100);
/// A request that takes longer proves nothing, and the probe goes on.
const RESPONSE_TIMEOUT: Duration = Duration::from_secs(1);

/// The running probe, which stops when dropped.
pub struct ReadProbe {
    stop: Arc<AtomicBool>,
    /// Each returns how many reads it has checked, or the first stale one.
    threads: Vec<JoinHandle<Result<u64, String>>>,
}

/// A client that uses only one server.
struct Connection {
    server: String,
    client: Client,
    events: Receiver<Event>,
}

impl ReadProbe {
    /// Starts the probe. Each of its threads first calls `enter_network`.
    pub fn start(cluster: &Cluster, enter_network: impl Fn() + Clone + Send + 'static) -> ReadProbe {
        let servers: Vec<_> = cluster.servers.iter().map(|it| (it.id.clone(), cluster.address(&it.id))).collect();
        let stop = Arc::new(AtomicBool::new(false));
        let spawn = |at: usize| {
            let (servers, stop, enter_network) = (servers.clone(), Arc::clone(&stop), enter_network.clone());
            thread::spawn(move || {
                enter_network();
                let connections: Vec<_> =
                    servers.iter().map(|(id, address)| Connection::open(id, address, at)).collect();
                probe(&connections[at], &connections, &stop)
            })
        };
        ReadProbe { threads: (0..servers.len()).map(spawn).collect(), stop }
    }

    /// Stops the probe, and returns how many reads it has checked.
    ///
    /// # Panics
    /// If a read was stale.
    pub fn finish(&mut self) -> u64 {
        self.stop.store(true, Ordering::Relaxed);
        let results = self.threads.drain(..).map(|thread| thread.join().expect("the probe's result"));
        results.map(|result| result.unwrap_or_else(|text| panic!("{text}"))).sum()
    }
}

impl Drop for ReadProbe {
    fn drop(&mut self) {
        self.stop.store(true, Ordering::Relaxed);
    }
}

fn probe(writer: &Connection, readers: &[Connection], stop: &AtomicBool) -> Result<u64, String> {
    let (mut room, mut checked) = (None, 0);
    while !stop.load(Ordering::Relaxed) {
        thread::sleep(PAUSE);
        let create = Operation::Create { room: room_name(ROOM), or_find: true };
        match writer.submit(room.map_or(create, |room| Operation::Post { room, text: "probe".into(), dedup: None })) {
            Some(Outcome::Room { room: found, .. }) => room = Some(found),
            Some(Outcome::Posted { position, .. }) => checked += check_reads(writer, position, readers)?,
            _ => {}
        }
    }
    Ok(checked)
}

fn check_reads(writer: &Connection, acknowledged: Position, readers: &[Connection]) -> Result<u64, String> {
    let request = |reader: &Connection| reader.client.query(Query::Lookup { name: ROOM.into(), fresh: true });
    let tickets: Vec<_> = readers.iter().map(|reader| request(reader).expect("a running client")).collect();
    let (deadline, mut checked) = (Instant::now() + RESPONSE_TIMEOUT, 0);
    for (reader, ticket) in readers.iter().zip(tickets) {
        let Some(end) = reader.fresh_end(ticket, deadline) else { continue };
        if end < acknowledged {
            let (writer, reader) = (&writer.server, &reader.server);
            return Err(format!(
                "{writer} acknowledged position {acknowledged}, but a later read at {reader} ended at {end}"
            ));
        }
        checked += 1;
    }
    Ok(checked)
}

impl Connection {
    fn open(server: &str, address: &str, thread: usize) -> Connection {
        let options = Options {
            servers: vec![address.to_string()],
            in_order: true,
            only: true,
            name: format!("probe{thread}"),
            key: [thread as u8 + 1; 32],
            secret: [thread as u8 + 1; 16],
            agent: "read probe".into(),
            is_guess: false,
            shows_key: false,
        };
        let (client, events) = Client::start(options, TlsConnector::off()).expect("a thread");
        Connection { server: server.to_string(), client, events }
    }

    fn submit(&self, operation: Operation<'static>) -> Option<Outcome> {
        let deadline = Instant::now() + RESPONSE_TIMEOUT;
        let own = self.client.try_submit(operation, Some(deadline)).expect("a running client")?;
        self.events_until(deadline).find_map(|event| match event {
            Event::Done { ticket, outcome, .. } if ticket == own => Some(outcome),
            _ => None,
        })
    }

    /// Returns the room's last position, if a quorum has confirmed the read in time.
    fn fresh_end(&self, own: Ticket, deadline: Instant) -> Option<Position> {
        self.events_until(deadline).find_map(|event| match event {
            Event::Room { ticket, room, fresh } if ticket == own => {
                Some(fresh.then(|| room.map_or(Position(0), |room| room.position)))
            }
            _ => None,
        })?
    }

    fn events_until(&self, deadline: Instant) -> impl Iterator<Item = Event> {
        std::iter::from_fn(move || self.events.recv_deadline(deadline).ok())
    }
}
