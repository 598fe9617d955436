//! Invariants that are checked after every step.

use std::collections::BTreeSet;

use super::harness::{World, id};
use crate::config::{Election, LeaderMode};
use crate::consensus::ReplicaRole;
use crate::consensus::members::decode_membership;
use crate::consensus::message::{Entry, EntryKind, Hole};
use crate::types::{LogIndex, LogLevel, ServerId, Tick};

fn voters(entry: &Entry) -> Option<Vec<ServerId>> {
    let membership = Some(entry).filter(|entry| entry.kind == EntryKind::Members)?;
    Some(decode_membership(&membership.payload)?.voters().map(|voter| voter.id).collect())
}

impl World {
    /// Starts all servers and runs until the one with the highest ring position has been leader for a while.
    pub fn settled(servers: usize, election: Election, leader: LeaderMode, seed: u64) -> World {
        let mut world = World::formed(servers, election, leader, seed);
        world.run_until(5000, |world| world.leader() == Some(id(servers)));
        world.run_ms(1000);
        world
    }

    pub(super) fn check(&mut self, server: ServerId) {
        let node = &self.servers[&server];
        let cluster = node.cluster.as_ref().unwrap();
        if cluster.role() == ReplicaRole::Leader {
            let vote = (node.disk.state.term, node.disk.state.vote);
            let own = (cluster.term(), Some((server, node.directory)));
            assert_eq!(vote, own, "{server} is leader but its own vote is not durable");
            let leader = *self.leaders.entry(cluster.term()).or_insert(server);
            assert_eq!(leader, server, "two leaders in term {}", cluster.term());
        }
        let (commit, seen) = (cluster.commit(), node.commit_seen);
        assert!(commit >= seen, "the commit index of {server} decreased");
        assert!(cluster.durable() <= cluster.last().index && cluster.durable() <= node.disk.last().index);
        for index in (seen.0 + 1..=commit.0).map(LogIndex) {
            let entry = cluster.entry(index).or(node.disk.log.get(&index).map(|(entry, _)| entry)).cloned();
            let Some(entry) = entry else {
                assert!(index <= cluster.base().index, "committed entry {index} is missing on {server}");
                continue;
            };
            match self.committed.get(&index) {
                Some(known) => {
                    assert_eq!(
                        *known,
                        entry,
                        "{server} committed a different entry at {index}: {:#?}",
                        self.recent_events()
                    )
                }
                None => {
                    let holds = |id: &&ServerId| self.servers[id].disk.holds(&entry) || self.victim == Some(**id);
                    let before = self.committed.range(..index).rev().find_map(|(_, entry)| voters(entry));
                    for voters in before.into_iter().chain(voters(&entry)) {
                        let held = voters.iter().filter(holds).count();
                        let needed = if index.0 == 1 { 1 } else { voters.len() / 2 + 1 };
                        assert!(held >= needed, "entry {index} is committed but is on only {held} of {voters:?}");
                    }
                    self.committed.insert(index, entry);
                }
            }
        }
        let end = commit.min(cluster.applicable());
        let mut applied = node.applied;
        let mut found = None;
        while applied < end {
            let index = applied.next();
            let Some(entry) = cluster.entry(index).or(node.disk.entry(index)) else {
                assert!(node.disk.corrupt.contains_key(&index), "{server} cannot apply entry {index}");
                found = Some(Hole { index, term: None });
                break;
            };
            assert_eq!(self.committed.get(&index), Some(entry), "{server} applied a different entry at {index}");
            applied = index;
        }
        let now = self.now();
        let node = self.servers.get_mut(&server).unwrap();
        node.commit_seen = commit;
        node.applied = applied;
        let cluster = node.cluster.as_mut().unwrap();
        cluster.applied(applied);
        if let Some(hole) = found {
            cluster.mark_unreadable(now, &[hole]);
        }
    }

    /// Asserts that all running servers have identical logs.
    pub fn check_same_logs(&self) {
        let mut logs = self.servers.iter().filter(|(_, node)| node.cluster.is_some());
        let Some((first, one)) = logs.next() else {
            return;
        };
        for (server, other) in logs {
            for (index, ours) in &one.disk.log {
                let Some(theirs) = other.disk.log.get(index) else {
                    assert!(*index <= other.disk.base.index, "{first} has entry {index} but {server} does not");
                    continue;
                };
                assert_eq!(ours.0, theirs.0, "the final logs of {first} and {server} differ");
                let known = ours.1 != 0 && theirs.1 != 0;
                assert!(!known || ours.1 == theirs.1, "the chain checksums of {first} and {server} differ at {index}");
            }
            assert_eq!(
                one.disk.last(),
                other.disk.last(),
                "the logs of {first} and {server} end at different positions"
            );
        }
        for (server, node) in &self.servers {
            assert_eq!(node.disk.broken_chains(), BTreeSet::new(), "the checksum chain of {server} is broken");
        }
    }

    pub fn logged(&self, text: &str) -> bool {
        self.events.iter().any(|(_, _, _, message)| message.contains(text))
    }

    /// Returns the most recent events, for failure messages.
    pub fn recent_events(&self) -> Vec<String> {
        let from = self.events.len().saturating_sub(60);
        let line = |(tick, server, level, text): &(Tick, ServerId, LogLevel, String)| {
            format!("{:>9} {server} {level:?} {text}", tick.0)
        };
        self.events[from..].iter().map(line).collect()
    }

    /// Returns the number of pending reads.
    pub fn reads_waiting(&self, server: ServerId) -> usize {
        self.servers[&server].reads.len()
    }
}
