//! Tests of a single server whose messages and disk completions are scripted.

use std::sync::Arc;

use super::harness::{World, id};
use crate::config::{Election, LeaderMode};
use crate::consensus::members::encode_membership;
use crate::consensus::message::{AppendResult, ClusterMessage, Entry, EntryKind, LogPosition};
use crate::consensus::{Cluster, ClusterOutput, ReplicaIdentity, ReplicaRole};
use crate::types::{AppendId, Blob, DirectoryId, GroupId, LogIndex, LogLevel, Now, ServerId, Span, Term, Tick};

/// A member that has no leader and is linked to two peers that send only what the test delivers. Its disk writes become
/// durable only when the test calls `persisted`.
struct ScriptedServer {
    cluster: Cluster,
    now: Now,
    appends: u64,
}

impl ScriptedServer {
    fn new(world: &World, server: ServerId) -> ScriptedServer {
        let node = &world.servers[&server];
        let now = Now { tick: Tick::from_ms(1), wall_ms: 0 };
        let config = world.config.clone();
        let cluster = Cluster::new(
            config,
            ReplicaIdentity { server, directory: node.directory, boot: node.boot.next(), replaced: false },
            node.disk.recovered(),
            now,
            1,
        )
        .unwrap();
        let mut scripted = ScriptedServer { cluster, now, appends: 0 };
        for (&other, node) in &world.servers {
            if other != server {
                scripted.cluster.link_up(now, other, node.directory, node.boot);
            }
        }
        scripted.sent();
        scripted
    }

    fn deliver(&mut self, from: usize, message: ClusterMessage) -> Vec<(ServerId, ClusterMessage)> {
        self.cluster.message(self.now, id(from), message);
        self.sent()
    }

    fn sent(&mut self) -> Vec<(ServerId, ClusterMessage)> {
        let mut sent = Vec::new();
        while let Some(output) = self.cluster.poll() {
            if let ClusterOutput::Send(to, message) = output {
                sent.push((to, message));
            }
        }
        self.appends += 1;
        self.cluster.appended(AppendId(self.appends));
        sent
    }

    fn persisted(&mut self) -> Vec<(ServerId, ClusterMessage)> {
        self.cluster.persisted(self.now, AppendId(self.appends));
        self.sent()
    }
}

const GROUP: GroupId = GroupId::ROOT;

/// Builds an empty append from the leader of term 9. `prev` is the last entry in the leader's log and is committed.
fn empty_append(prev: LogPosition) -> ClusterMessage {
    ClusterMessage::Append {
        group: GROUP,
        term: Term(9),
        prev,
        prev_chain: 0,
        commit: prev.index,
        round: 1,
        entries: Vec::new(),
    }
}

#[test]
fn vote_is_durable_before_it_is_sent_and_is_granted_once() {
    let world = World::settled(3, Election::Highest, LeaderMode::Sticky, 20);
    let mut scripted = ScriptedServer::new(&world, id(1));
    let last = scripted.cluster.last();
    let vote = |transfer| ClusterMessage::Vote { group: GROUP, term: Term(9), last, transfer };
    assert_eq!(scripted.deliver(2, vote(false)), []);
    let rejected = ClusterMessage::VoteAnswer { group: GROUP, term: Term(9), granted: false };
    assert_eq!(scripted.deliver(3, vote(true)), [(id(3), rejected)]);
    let granted = ClusterMessage::VoteAnswer { group: GROUP, term: Term(9), granted: true };
    assert_eq!(scripted.persisted(), [(id(2), granted.clone())]);
    assert_eq!(scripted.deliver(2, vote(false)), [(id(2), granted)]);
}

#[test]
fn silent_leader_is_lost_with_a_timeout_of_two_heartbeats() {
    let mut world = World::settled(3, Election::Highest, LeaderMode::Sticky, 20);
    let timing = &mut Arc::make_mut(&mut world.config).timing;
    timing.failure_timeout = timing.heartbeat_interval.times(2);
    let limit = timing.failure_timeout.times(2);
    let mut scripted = ScriptedServer::new(&world, id(1));
    scripted.deliver(2, empty_append(scripted.cluster.last()));
    assert_eq!(scripted.cluster.leader(), Some(id(2)));
    let last_contact = scripted.now.tick;
    while scripted.cluster.leader().is_some() {
        assert!(scripted.now.tick.since(last_contact) <= limit, "the leader was never suspected");
        // Real timers fire slightly late.
        scripted.now.tick = scripted.cluster.deadline().unwrap().after(Span::from_ms(1));
        scripted.cluster.timer(scripted.now);
        scripted.sent();
    }
}

#[test]
fn server_with_holes_still_votes() {
    let mut world = World::settled(3, Election::Highest, LeaderMode::Sticky, 30);
    world.corrupt_entry(id(1), LogIndex(2), false);
    let mut scripted = ScriptedServer::new(&world, id(1));
    assert_eq!(scripted.cluster.holes(), 1);
    let last = scripted.cluster.last();
    let vote = ClusterMessage::Vote { group: GROUP, term: Term(9), last, transfer: false };
    scripted.deliver(2, vote);
    let granted = ClusterMessage::VoteAnswer { group: GROUP, term: Term(9), granted: true };
    assert!(scripted.persisted().contains(&(id(2), granted)));
}

#[test]
fn uncommitted_admission_counts_neither_directory() {
    let world = World::settled(3, Election::Highest, LeaderMode::Sticky, 31);
    let mut scripted = ScriptedServer::new(&world, id(2));
    let (former, new) = (world.servers[&id(1)].directory, DirectoryId(4711));
    let mut members = scripted.cluster.roster.active().unwrap().clone();
    members.members[0].directory = new;
    let prev = scripted.cluster.last();
    let entry = Entry {
        index: prev.index.next(),
        term: Term(9),
        kind: EntryKind::Members,
        payload: Blob::new(&encode_membership(&members)),
    };
    let append = |commit, entries, prev| ClusterMessage::Append {
        group: GROUP,
        term: Term(9),
        prev,
        prev_chain: 0,
        commit,
        round: 1,
        entries,
    };
    scripted.deliver(3, append(prev.index, vec![entry.clone()], prev));
    let cluster = &scripted.cluster;
    assert!(!cluster.is_member(id(1), former) && !cluster.is_member(id(1), new));
    assert!(cluster.is_known(id(1), former) && cluster.is_known(id(1), new), "either directory may request a vote");
    scripted.persisted();
    let at = LogPosition { term: Term(9), index: entry.index };
    scripted.deliver(3, append(entry.index, Vec::new(), at));
    let cluster = &scripted.cluster;
    assert!(cluster.is_member(id(1), new) && !cluster.is_known(id(1), former));
}

#[test]
fn candidate_does_not_lead_before_its_own_vote_is_durable() {
    let world = World::settled(3, Election::Highest, LeaderMode::Sticky, 29);
    let mut scripted = ScriptedServer::new(&world, id(3));
    let prev = scripted.cluster.last();
    let append = empty_append(prev);
    scripted.deliver(2, append);
    scripted.deliver(2, ClusterMessage::TransferNow { group: GROUP, term: Term(9) });
    for voter in [1, 2] {
        scripted.deliver(voter, ClusterMessage::VoteAnswer { group: GROUP, term: Term(10), granted: true });
    }
    assert_eq!(
        scripted.cluster.role(),
        ReplicaRole::Candidate,
        "a crash could still erase its candidacy for this term"
    );
    scripted.persisted();
    assert_eq!(scripted.cluster.role(), ReplicaRole::Leader);
}

#[test]
fn vote_is_granted_only_to_an_up_to_date_log() {
    let world = World::settled(3, Election::Highest, LeaderMode::Sticky, 26);
    let mut scripted = ScriptedServer::new(&world, id(1));
    let last = scripted.cluster.last();
    let shorter = LogPosition { index: last.index.previous(), ..last };
    let vote = |last| ClusterMessage::Vote { group: GROUP, term: Term(9), last, transfer: true };
    let response = |granted| ClusterMessage::VoteAnswer { group: GROUP, term: Term(9), granted };
    assert_eq!(scripted.deliver(3, vote(shorter)).first(), Some(&(id(3), response(false))));
    assert_eq!(scripted.persisted(), []);
    assert_eq!(scripted.deliver(2, vote(last)), []);
    assert_eq!(scripted.persisted(), [(id(2), response(true))]);
}

#[test]
fn read_index_needs_a_response_sent_after_the_request() {
    let world = World::settled(3, Election::Highest, LeaderMode::Sticky, 27);
    let mut scripted = ScriptedServer::new(&world, id(3));
    let prev = scripted.cluster.last();
    let append = empty_append(prev);
    scripted.deliver(2, append);
    scripted.deliver(2, ClusterMessage::TransferNow { group: GROUP, term: Term(9) });
    scripted.persisted();
    scripted.deliver(1, ClusterMessage::VoteAnswer { group: GROUP, term: Term(10), granted: true });
    scripted.persisted();
    let own = scripted.cluster.term_start();
    let request = |id| ClusterMessage::ReadIndex { group: GROUP, id };
    let response = |index, round| {
        let result = AppendResult::Matched { received: index, durable: index };
        ClusterMessage::AppendAnswer { group: GROUP, term: Term(10), round, result }
    };
    let position = |sent: &[(ServerId, ClusterMessage)], id| {
        sent.iter().find_map(|(_, message)| match message {
            ClusterMessage::ReadIndexAnswer { id: response_id, index, .. } if *response_id == id => Some(*index),
            _ => None,
        })
    };
    let round = |sent: &[(ServerId, ClusterMessage)]| {
        sent.iter().find_map(|(_, message)| match message {
            ClusterMessage::Append { round, .. } => Some(*round),
            _ => None,
        })
    };
    let requested_round = round(&scripted.deliver(2, request(7))).unwrap();
    assert_eq!(
        position(&scripted.deliver(1, response(prev.index, requested_round)), 7),
        None,
        "no entry from its own term is committed yet"
    );
    assert_eq!(position(&scripted.deliver(1, response(own, requested_round)), 7), Some(Some(own)));
    let next = round(&scripted.deliver(2, request(8))).unwrap();
    assert!(next > requested_round);
    assert_eq!(
        position(&scripted.deliver(1, response(own, requested_round)), 8),
        None,
        "this response may predate the request"
    );
    assert_eq!(position(&scripted.deliver(1, response(own, next)), 8), Some(Some(own)));
}

#[test]
fn read_index_response_is_accepted_after_a_retry() {
    let world = World::settled(3, Election::Highest, LeaderMode::Sticky, 32);
    let mut scripted = ScriptedServer::new(&world, id(1));
    let (prev, commit) = (scripted.cluster.last(), scripted.cluster.last().index);
    let append = empty_append(prev);
    let request_id = |sent: &[(ServerId, ClusterMessage)]| {
        sent.iter().find_map(|(_, message)| match message {
            ClusterMessage::ReadIndex { id, .. } => Some(*id),
            _ => None,
        })
    };
    scripted.deliver(3, append.clone());
    let early = scripted.cluster.read(scripted.now).unwrap();
    let first = request_id(&scripted.sent()).unwrap();
    scripted.now.tick = scripted.now.tick.after(Span::from_ms(400));
    let late = scripted.cluster.read(scripted.now).unwrap();
    scripted.cluster.timer(scripted.now);
    let second = request_id(&scripted.deliver(3, append)).unwrap();
    assert!(second > first);
    let mut response = |id| {
        let (group, index) = (GROUP, Some(commit));
        scripted.cluster.message(
            scripted.now,
            super::harness::id(3),
            ClusterMessage::ReadIndexAnswer { group, id, index },
        );
        let mut done = Vec::new();
        while let Some(output) = scripted.cluster.poll() {
            if let ClusterOutput::ReadDone { token, .. } = output {
                done.push(token);
            }
        }
        done
    };
    assert_eq!(response(first), [early], "the second read started after this request");
    assert_eq!(response(second), [late]);
}

#[test]
fn append_is_acknowledged_on_receipt_and_again_when_durable() {
    let world = World::settled(3, Election::Highest, LeaderMode::Sticky, 21);
    let mut scripted = ScriptedServer::new(&world, id(1));
    let prev = scripted.cluster.last();
    let index = prev.index.next();
    let entry =
        crate::consensus::message::Entry { index, term: Term(9), kind: EntryKind::Command, payload: Blob::new(b"x") };
    let append = ClusterMessage::Append {
        group: GROUP,
        term: Term(9),
        prev,
        prev_chain: 0,
        commit: prev.index,
        round: 5,
        entries: vec![entry],
    };
    let response = |durable| {
        let result = AppendResult::Matched { received: index, durable };
        ClusterMessage::AppendAnswer { group: GROUP, term: Term(9), round: 5, result }
    };
    assert_eq!(scripted.deliver(3, append), [(id(3), response(prev.index))]);
    assert_eq!(scripted.persisted(), [(id(3), response(index))]);
}

#[test]
fn divergent_log_is_rejected_and_reported() {
    let world = World::settled(3, Election::Highest, LeaderMode::Sticky, 22);
    let mut scripted = ScriptedServer::new(&world, id(1));
    let prev = scripted.cluster.last();
    let append = ClusterMessage::Append {
        group: GROUP,
        term: Term(9),
        prev,
        prev_chain: 12345,
        commit: prev.index,
        round: 1,
        entries: Vec::new(),
    };
    scripted.cluster.message(scripted.now, id(3), append);
    let mut reported = false;
    while let Some(output) = scripted.cluster.poll() {
        match output {
            ClusterOutput::Event { level: LogLevel::Error, text } => reported |= text.contains("differs"),
            ClusterOutput::Send(_, ClusterMessage::AppendAnswer { .. }) => {
                panic!("a divergent append must not get a response")
            }
            _ => {}
        }
    }
    assert!(reported);
}

#[test]
fn entry_from_an_older_term_is_not_committed_by_counting_replicas() {
    let world = World::settled(3, Election::Highest, LeaderMode::Sticky, 23);
    let mut scripted = ScriptedServer::new(&world, id(3));
    // The server has an entry from term 9 that no other server has, and is elected in term 10.
    let prev = scripted.cluster.last();
    let old = prev.index.next();
    let entry =
        crate::consensus::message::Entry { index: old, term: Term(9), kind: EntryKind::Noop, payload: Blob::empty() };
    let commit = prev.index;
    let append = ClusterMessage::Append {
        group: GROUP,
        term: Term(9),
        prev,
        prev_chain: 0,
        commit,
        round: 1,
        entries: vec![entry],
    };
    scripted.deliver(2, append);
    scripted.persisted();
    scripted.deliver(2, ClusterMessage::TransferNow { group: GROUP, term: Term(9) });
    scripted.persisted();
    scripted.deliver(1, ClusterMessage::VoteAnswer { group: GROUP, term: Term(10), granted: true });
    assert_eq!(scripted.cluster.role(), ReplicaRole::Leader);
    let own = scripted.cluster.term_start();
    assert_eq!(own, old.next());
    let response = |index| {
        let result = AppendResult::Matched { received: index, durable: index };
        ClusterMessage::AppendAnswer { group: GROUP, term: Term(10), round: 0, result }
    };
    scripted.deliver(1, response(old));
    scripted.persisted();
    assert_eq!(scripted.cluster.commit(), commit, "the entry is on a majority but is from an older term");
    scripted.deliver(1, response(own));
    assert_eq!(scripted.cluster.commit(), own);
}

#[test]
fn pre_vote_is_rejected_until_the_leader_link_is_reset() {
    let world = World::settled(3, Election::Highest, LeaderMode::Sticky, 24);
    let mut scripted = ScriptedServer::new(&world, id(1));
    let prev = scripted.cluster.last();
    let append = empty_append(prev);
    scripted.deliver(3, append);
    let ring = crate::types::RingPosition(2);
    let request = ClusterMessage::PreVote { group: GROUP, term: Term(10), last: prev, ring, transfer: false };
    let granted = |sent: &[(ServerId, ClusterMessage)]| {
        sent.iter().any(|(to, message)| {
            *to == id(2) && matches!(message, ClusterMessage::PreVoteAnswer { granted: true, term: Term(10), .. })
        })
    };
    assert!(!granted(&scripted.deliver(2, request)));
    scripted.cluster.link_down(scripted.now, id(3));
    assert!(granted(&scripted.sent()), "a recently rejected pre-vote must be granted without a new request");
}

#[test]
fn no_peer_is_suspected_after_a_pause_until_queued_messages_are_read() {
    let world = World::settled(3, Election::Highest, LeaderMode::Sticky, 28);
    let mut scripted = ScriptedServer::new(&world, id(1));
    let prev = scripted.cluster.last();
    let append = empty_append(prev);
    scripted.deliver(3, append);
    scripted.now.tick = scripted.now.tick.after(Span::from_ms(3000));
    for wait in [199, 2] {
        scripted.cluster.timer(scripted.now);
        scripted.sent();
        assert_eq!(scripted.cluster.leader(), Some(id(3)));
        scripted.now.tick = scripted.now.tick.after(Span::from_ms(wait));
    }
    scripted.cluster.timer(scripted.now);
    assert_eq!(scripted.cluster.leader(), None);
}

#[test]
fn arbitrary_peer_messages_do_not_panic() {
    let world = World::settled(3, Election::Highest, LeaderMode::Sticky, 25);
    let mut rng = crate::util::rng::Rng::new(1);
    for _ in 0..300 {
        let mut scripted = ScriptedServer::new(&world, id(1));
        for _ in 0..20 {
            let message = super::arbitrary::message(&mut rng);
            let from = 2 + rng.below(2) as usize;
            scripted.now.tick = scripted.now.tick.after(Span::from_ms(rng.below(200)));
            scripted.deliver(from, message);
            if rng.chance(30) {
                scripted.persisted();
            }
            if rng.chance(30) {
                scripted.cluster.timer(scripted.now);
                scripted.sent();
            }
        }
    }
}
