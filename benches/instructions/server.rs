//! A server's node, log and maintenance worker in one thread. Queues of encoded frames replace its sockets.

use std::path::Path;
use std::sync::Arc;

use syncnet::chat::command::PasswordHash;
use syncnet::config::Config;
use syncnet::consensus::message::Datagram;
use syncnet::node::{Effect, HashResult, Input, Node, Setup};
use syncnet::protocol::native::{RequestFrame, VERSIONS, decode_request, encode_response};
use syncnet::protocol::wire::frame::LENGTH_BYTES;
use syncnet::protocol::wire::peer::{decode_message, encode_message};
use syncnet::storage::log::disk::RealDisk;
use syncnet::storage::log::recovery::LogOptions;
use syncnet::storage::log::{reader::LogReader, writer::Log};
use syncnet::storage::maintenance::open::OpenedData;
use syncnet::storage::maintenance::worker::{MaintenanceStep, MaintenanceWorker};
use syncnet::types::{Boot, ConnId, DirectoryId, GroupId, Lsn, Now, ServerId};

use crate::Result;

/// Something that a server sends or receives.
#[derive(Clone)]
pub enum Packet {
    Client(ConnId, Vec<u8>),
    /// Names the recipient when it is sent, and the sender when it is received.
    Peer(ServerId, Vec<u8>),
    Datagram(ServerId, DirectoryId, Datagram),
}

pub struct Server {
    pub id: ServerId,
    pub directory: DirectoryId,
    pub node: Node,
    pub received: Vec<Packet>,
    pub sent: Vec<Packet>,
    log: Log<RealDisk>,
    reader: LogReader<RealDisk>,
    maintenance: MaintenanceWorker<RealDisk>,
    /// The workers' results, for the next iteration.
    results: Vec<Input>,
}

impl Server {
    pub fn start(config: &Arc<Config>, number: usize, parent: &Path, now: Now) -> Result<Server> {
        let (id, directory) = (config.servers[number].id, DirectoryId(number as u64 + 1));
        let path = parent.join(id.as_str());
        std::fs::create_dir(&path)?;
        let segment_size = config.log.segment_size;
        let options = LogOptions { segment_size, groups: vec![GroupId::ROOT], reached: Lsn(0), checkpoint: None };
        let OpenedData { log, reader, keeper: maintenance, recovered, state, .. } =
            OpenedData::open(RealDisk::new(&path), directory, options)?;
        let config = Arc::clone(config);
        let setup = Setup { config, me: id, directory, boot: Boot(1), recovered, state, replaced: false, seed: 1 };
        let (mut node, (received, sent, results)) = (Node::new(setup, now)?, Default::default());
        syncnet::internals::enable_batching(&mut node);
        Ok(Server { id, directory, node, received, sent, log, reader, maintenance, results })
    }

    /// Like [`Server::iterate`], but callgrind counts it.
    #[inline(never)]
    pub fn measured_iteration(&mut self, now: Now) -> Result<()> {
        // A tail call would leave this function before the work starts.
        std::hint::black_box(self.iterate(now))
    }

    /// Does what one iteration of the event loop and the workers would do, if anything would wake them.
    pub fn iterate(&mut self, now: Now) -> Result<()> {
        let is_due = |node: &Node| node.deadline().is_some_and(|deadline| deadline <= now.tick);
        if self.received.is_empty() && self.results.is_empty() && !is_due(&self.node) {
            return Ok(());
        }
        self.results.drain(..).for_each(|result| self.node.step(now, result));
        for packet in std::mem::take(&mut self.received) {
            self.receive(now, packet)?;
        }
        if is_due(&self.node) {
            self.node.step(now, Input::Timer);
        }
        while let Some(effect) = self.node.poll() {
            self.perform(effect)?;
        }
        Ok(())
    }

    fn receive(&mut self, now: Now, packet: Packet) -> Result<()> {
        let input = match packet {
            Packet::Peer(from, frame) => Input::Peer(from, decode_message(&frame[LENGTH_BYTES..])?),
            Packet::Datagram(from, directory, datagram) => Input::Datagram(from, directory, datagram),
            Packet::Client(conn, frame) => match decode_request(VERSIONS.1, &frame[LENGTH_BYTES..])? {
                RequestFrame::Act(operation, bytes) => {
                    self.node.submit_operation(now, conn, operation, bytes);
                    return Ok(());
                }
                RequestFrame::Ask(request) => Input::Client(conn, request),
                other => return Err(format!("unexpected request: {other:?}").into()),
            },
        };
        self.node.step(now, input);
        Ok(())
    }

    fn perform(&mut self, effect: Effect) -> Result<()> {
        let mut frame = Vec::new();
        match effect {
            Effect::Append(append) => {
                self.log.append(&append)?;
                self.log.flush()?;
                self.results.extend(self.log.sync()?.map(Input::Persisted));
            }
            Effect::Index(events) => self.reader.index(&events),
            Effect::Read(request) => self.results.push(Input::Read(self.reader.read(&request)?)),
            Effect::Keep(job) => {
                self.maintenance.submit(job);
                while self.maintenance.step()? == MaintenanceStep::More {}
                self.results.extend(std::iter::from_fn(|| self.maintenance.next_report()).map(Input::Kept));
            }
            Effect::Hash(job, work) => {
                let made = work.make.map(|_| PasswordHash("hash".into()));
                self.results.push(Input::Hashed(job, HashResult { is_right: true, made }));
            }
            Effect::Peer(to, message) => {
                encode_message(&message, &mut frame);
                self.sent.push(Packet::Peer(to, frame));
            }
            Effect::Datagram(datagram) => self.sent.push(Packet::Datagram(self.id, self.directory, datagram)),
            Effect::Reply(conn, response) => {
                encode_response(VERSIONS.1, &response, &mut frame);
                self.sent.push(Packet::Client(conn, frame));
            }
            _ => {}
        }
        Ok(())
    }
}
