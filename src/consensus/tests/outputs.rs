//! Executes the outputs of the simulated servers, each with a delay: frames, datagrams, records, reads and checkpoints.

use super::disk::Checkpoint;
use super::harness::{SimEvent, World, pair};
use crate::consensus::message::{AppendResult, CheckpointId, ClusterMessage, Datagram, Hole, Record};
use crate::consensus::{Cluster, ClusterOutput};
use crate::types::{Blob, LogIndex, LogLevel, ServerId, Span};

impl World {
    pub(super) fn drain(&mut self, server: ServerId) {
        let mut records = Vec::new();
        while let Some(output) = self.servers.get_mut(&server).and_then(|node| node.cluster.as_mut()?.poll()) {
            match output {
                ClusterOutput::Record(record) => records.push(record),
                ClusterOutput::Send(to, message) => self.send(server, to, message),
                ClusterOutput::Datagram(datagram) => self.multicast(server, &datagram),
                ClusterOutput::ReadEntries { follower, purpose, from, to, bytes_max } => {
                    assert!(from <= to && bytes_max > 0);
                    let node = &self.servers[&server];
                    let entries =
                        (from.0..=to.0.min(from.0 + 20)).map_while(|at| node.disk.entry(LogIndex(at)).cloned());
                    let (entries, boot): (Vec<_>, _) = (entries.collect(), node.boot);
                    let end = LogIndex(from.0 + entries.len() as u64);
                    let bad = node.disk.corrupt.contains_key(&end) && entries.len() < 20 && end <= to;
                    let unreadable = bad.then_some(Hole { index: end, term: None });
                    let delay = Span(self.rng.between(50, 2000));
                    self.schedule_in(
                        delay,
                        SimEvent::Entries { at: server, boot, follower, purpose, from, entries, hole: unreadable },
                    );
                }
                ClusterOutput::ReadDone { token, index } => {
                    let node = self.servers.get_mut(&server).unwrap();
                    let committed = node.reads.remove(&token).expect("a read completes only once");
                    if let Some(index) = index {
                        node.reads_done += 1;
                        assert!(
                            index >= committed,
                            "{server} returned stale read index {index}, but {committed} was already committed"
                        );
                    }
                }
                ClusterOutput::LeaderChanged | ClusterOutput::ServersChanged => {}
                ClusterOutput::Removed(text) => self.events.push((self.now, server, LogLevel::Info, text)),
                ClusterOutput::Event { level, text } => self.events.push((self.now, server, level, text)),
                ClusterOutput::ReadCheckpoint { follower, id, offset } => {
                    let node = &self.servers[&server];
                    let found = node.disk.checkpoint.as_ref().filter(|found| id.is_none_or(|id| id == found.id));
                    if let Some(found) =
                        found.filter(|found| self.served_checkpoints.iter().all(|known| known.id != found.id))
                    {
                        self.served_checkpoints.push(found.clone());
                    }
                    // Use small chunks so that a transfer needs several.
                    let chunk = |found: &Checkpoint| {
                        let rest = &found.bytes[(offset as usize).min(found.bytes.len())..];
                        (found.id, offset, Blob::new(&rest[..rest.len().min(700)]))
                    };
                    let (chunk, boot) = (found.map(chunk), node.boot);
                    let delay = Span(self.rng.between(50, 2000));
                    self.schedule_in(delay, SimEvent::Chunk { at: server, boot, follower, chunk });
                }
                ClusterOutput::StoreCheckpoint { id, offset, bytes } => {
                    let boot = self.servers[&server].boot;
                    let delay = Span(self.rng.between(50, 2000));
                    self.schedule_in(delay, SimEvent::Store { at: server, boot, id, offset, bytes });
                }
                ClusterOutput::Renounce(text) => {
                    self.events.push((self.now, server, LogLevel::Error, format!("quarantine requested: {text}")));
                    self.servers.get_mut(&server).unwrap().quarantine_reason = Some(text);
                }
                ClusterOutput::Misconfigured(text) => self.misconfigured.push((server, text)),
            }
        }
        self.persist(server, records);
        self.check(server);
    }

    /// Stores a checkpoint chunk, and installs the checkpoint once it is complete.
    pub(super) fn store(&mut self, server: ServerId, id: CheckpointId, offset: u64, bytes: &Blob) {
        let checkpoint = self.served_checkpoints.iter().find(|found| found.id == id).cloned();
        let node = self.servers.get_mut(&server).unwrap();
        let next = node.disk.store(id, offset, bytes);
        if next < id.bytes {
            self.with_cluster(server, |cluster, now| cluster.checkpoint_stored(now, id, next));
            return;
        }
        let checkpoint = checkpoint.expect("a server has served this checkpoint");
        assert_eq!(node.disk.partial.as_ref().unwrap().1, checkpoint.bytes, "the checkpoint must arrive unmodified");
        let members = checkpoint.members.clone();
        let now = self.now();
        let node = self.servers.get_mut(&server).unwrap();
        if node.cluster.as_mut().unwrap().checkpoint_installed(now, id, members) {
            node.disk.checkpoint = Some(checkpoint);
            node.installed += 1;
            node.applied = node.applied.max(id.at.index);
            node.commit_seen = node.commit_seen.max(id.at.index);
        }
        self.drain(server);
    }

    fn persist(&mut self, server: ServerId, records: Vec<Record>) {
        if records.is_empty() {
            return;
        }
        let delay = Span(self.rng.between(100, 2000));
        let node = self.servers.get_mut(&server).unwrap();
        let (boot, id) = (node.boot, node.next_append);
        node.next_append = id.next();
        let cluster = node.cluster.as_mut().unwrap();
        cluster.appended(id);
        node.unsynced.push_back((id, cluster.commit(), records));
        self.schedule_in(delay, SimEvent::Persisted { at: server, boot, id });
    }

    fn send(&mut self, from: ServerId, to: ServerId, message: ClusterMessage) {
        let disk = &self.servers[&from].disk;
        match &message {
            ClusterMessage::VoteAnswer { term, granted: true, .. } => {
                // The candidate's directory may have been replaced since it sent the request.
                let vote = disk.state.vote.map(|(server, _)| server);
                assert_eq!((disk.state.term, vote), (*term, Some(to)), "{from} granted a vote that is not durable");
            }
            ClusterMessage::AppendAnswer { result: AppendResult::Matched { durable, received }, .. } => {
                assert!(durable <= received);
                let hole = self.servers[&from].cluster.as_ref().and_then(Cluster::first_hole);
                let end = hole.map_or(disk.last().index, LogIndex::previous);
                assert!(*durable <= end, "{from} acknowledged more than is on its disk");
            }
            _ => {}
        }
        let Some(&epoch) = self.links.get(&pair(from, to)) else {
            return;
        };
        if self.rng.chance(self.fault_rates.lose_message) {
            return;
        }
        let mut arrival = self.now.after(Span(self.rng.between(50, 500)));
        if self.rng.chance(self.fault_rates.reorder) {
            arrival = arrival.after(Span(self.rng.between(0, 20_000)));
        } else {
            let last = self.arrivals.entry((from, to)).or_default();
            arrival = arrival.max(*last);
            *last = arrival;
        }
        self.schedule_at(arrival, SimEvent::Message { from, to, epoch, message });
    }

    fn multicast(&mut self, from: ServerId, datagram: &Datagram) {
        let directory = self.servers[&from].directory;
        for to in self.ids() {
            if to != from && self.is_up(to) && !self.rng.chance(self.fault_rates.lose_datagram) {
                let delay = Span(self.rng.between(50, 500));
                let datagram = datagram.clone();
                self.schedule_in(delay, SimEvent::Datagram { from, to, directory, datagram });
            }
        }
    }
}
