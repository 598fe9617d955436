//! Tests of adding, promoting and removing servers.

use std::sync::Arc;

use super::disk::config;
use super::harness::{Server, World, id};
use crate::config::{Config, Election, LeaderMode, ServerConfig};
use crate::consensus::ReplicaRole;
use crate::model::{ChangeError, MemberAddress, MemberChange, MemberRole};
use crate::types::{DirectoryId, LogIndex, RingPosition, ServerId, Span};

fn ids(numbers: &[usize]) -> Vec<ServerId> {
    numbers.iter().copied().map(id).collect()
}

fn server(n: usize) -> ServerConfig {
    let server = config(n, Election::Highest, LeaderMode::Sticky).servers.remove(n - 1);
    ServerConfig { host: format!("127.0.0.{n}"), client_port: 1, heartbeat_port: 2, peer_port: 3, ..server }
}

fn join_request(n: usize, is_replica: bool) -> MemberChange {
    let (server, directory) = (server(n), Server::new(n as u64).directory);
    MemberChange::Join { id: server.id, ring: server.ring, directory, address: MemberAddress::of(&server), is_replica }
}

fn cluster_of(servers: usize) -> World {
    World::settled(servers, Election::Highest, LeaderMode::Sticky, 7)
}

impl World {
    fn base(&self) -> LogIndex {
        self.cluster(self.leader().unwrap()).membership().unwrap().0
    }

    fn request_on(&mut self, base: LogIndex, change: &MemberChange) -> Result<Option<LogIndex>, ChangeError> {
        self.with_cluster(self.leader().unwrap(), |cluster, now| cluster.change_members(now, base, change, "")).unwrap()
    }

    fn request(&mut self, change: &MemberChange) -> Result<Option<LogIndex>, ChangeError> {
        self.request_on(self.base(), change)
    }

    /// Makes a change and waits until it is committed.
    fn change(&mut self, change: &MemberChange) {
        let index = self.request(change).unwrap().expect("the change has an effect");
        self.run_until(1000, |world| world.committed.contains_key(&index));
    }

    /// Adds a server whose configuration lists only itself, and lets it catch up.
    fn join(&mut self, n: usize, is_replica: bool) {
        self.change(&join_request(n, is_replica));
        let (index, membership) = self.cluster(self.leader().unwrap()).membership().unwrap();
        let config = Arc::new(Config { servers: vec![server(n)], ..Config::clone(&self.config) });
        let joined = Some((config, (index, membership.clone())));
        self.servers.entry(id(n)).or_insert(Server::new(n as u64)).joined = joined;
        self.start(id(n));
        self.run_ms(300);
    }

    /// Makes the changes that a node would make by itself.
    fn make_due_changes(&mut self) {
        self.run_ms(300);
        while let Some(change) = self.cluster(self.leader().unwrap()).due_change() {
            self.change(&change);
            self.run_ms(300);
        }
    }

    fn with_role(&self, role: MemberRole) -> Vec<ServerId> {
        let (_, membership) = self.cluster(self.leader().unwrap()).membership().unwrap();
        membership.members.iter().filter(|member| member.role == role).map(|member| member.id).collect()
    }

    fn separate(&mut self, one: &[usize], other: &[usize]) {
        one.iter().for_each(|&a| other.iter().for_each(|&b| self.cut(id(a), id(b))));
    }

    fn assert_commits(&mut self) {
        self.run_until(5000, |world| world.leader().is_some_and(|leader| world.cluster(leader).can_propose()));
        let index = self.propose(self.leader().unwrap(), "probe").unwrap();
        self.run_until(1000, |world| world.committed.contains_key(&index));
    }

    fn rejection(&mut self, change: &MemberChange) -> String {
        match self.request(change) {
            Err(ChangeError::Rejected(reason)) => reason,
            other => panic!("{change:?} was not rejected: {other:?}"),
        }
    }
}

#[test]
fn learners_are_promoted_to_an_odd_number_of_voters_and_replicas_are_not() {
    for election in [Election::Highest, Election::Lcr] {
        let mut world = World::settled(1, election, LeaderMode::Sticky, 3);
        world.join(2, false);
        world.join(4, true);
        world.make_due_changes();
        assert_eq!(world.with_role(MemberRole::Voter), ids(&[1]));
        assert!(!world.cluster(id(2)).is_repairing());
        world.join(3, false);
        world.make_due_changes();
        assert_eq!(world.with_role(MemberRole::Voter), ids(&[1, 2, 3]));
        assert_eq!(world.cluster(id(4)).role(), ReplicaRole::Learner);
        world.kill(id(1));
        let failover = world.run_until(5000, |world| world.leader() == Some(id(3)));
        assert!(failover < Span::from_ms(100), "{election:?}: a replica must not delay the election: {failover:?}");
        world.assert_commits();
        world.run_ms(300);
        world.check_same_logs();
    }
}

#[test]
fn replicas_do_not_count_toward_the_quorum() {
    let mut world = cluster_of(3);
    world.join(4, true);
    world.join(5, true);
    world.separate(&[3, 4, 5], &[1, 2]);
    let index = world.propose(id(3), "only on replicas").unwrap();
    world.run_ms(100);
    assert!(world.cluster(id(3)).commit() < index);
    world.run_ms(3000);
    assert_ne!(world.cluster(id(3)).role(), ReplicaRole::Leader);
    world.assert_commits();
}

/// Proposes to promote 4 and 5 in a cluster of 1 to 3, with `reachable` as the leader's side of a partition.
fn growing_in_a_partition(reachable: &[usize], others: &[usize]) -> (World, LogIndex) {
    let mut world = cluster_of(3);
    world.join(4, false);
    world.join(5, false);
    world.separate(reachable, others);
    let index = world.request(&MemberChange::Promote(ids(&[4, 5]))).unwrap().unwrap();
    (world, index)
}

#[test]
fn pending_change_needs_both_majorities_for_commits_reads_and_leadership() {
    let (only_new, only_old): ([&[usize]; 2], [&[usize]; 2]) = ([&[3, 4, 5], &[1, 2]], [&[2, 3], &[1, 4, 5]]);
    for [reachable, others] in [only_new, only_old] {
        let (mut world, index) = growing_in_a_partition(reachable, others);
        world.read(id(3));
        world.run_ms(200);
        assert!(world.cluster(id(3)).commit() < index, "committed with {reachable:?}");
        assert_eq!(world.servers[&id(3)].reads_done, 0, "confirmed a read with {reachable:?}");
        world.run_ms(5000);
        for &n in reachable {
            assert_ne!(world.cluster(id(n)).role(), ReplicaRole::Leader, "{n} leads with {reachable:?}");
        }
        assert!(world.leaders.values().filter(|leader| ids(reachable).contains(leader)).count() <= 1);
        world.heal();
        world.assert_commits();
    }
}

#[test]
fn learner_that_missed_its_promotion_still_votes() {
    let (mut world, _) = growing_in_a_partition(&[1, 2, 3], &[4, 5]);
    world.run_ms(100);
    assert_eq!(world.with_role(MemberRole::Voter).len(), 5);
    world.kill(id(3));
    world.kill(id(1));
    world.heal();
    world.assert_commits();
}

#[test]
fn new_voter_campaigns_if_it_has_the_longest_log() {
    let (mut world, _) = growing_in_a_partition(&[1, 3, 4, 5], &[2]);
    world.run_until(100, |world| world.cluster(id(1)).is_changing_members());
    world.separate(&[3], &[1]);
    world.propose(id(3), "only on the new voters").unwrap();
    world.run_ms(100);
    world.kill(id(3));
    world.heal();
    world.assert_commits();
    assert!(ids(&[4, 5]).contains(&world.leader().unwrap()));
}

#[test]
fn second_change_waits_until_the_first_is_committed() {
    let mut world = cluster_of(3);
    world.request(&join_request(4, false)).unwrap();
    assert_eq!(world.request(&join_request(5, false)), Err(ChangeError::Busy));
    world.run_ms(100);
    assert_eq!(world.request(&join_request(4, false)), Ok(None));
    world.change(&join_request(5, false));
}

#[test]
fn change_waits_for_a_commit_in_the_term_of_the_leader() {
    let mut world = cluster_of(3);
    world.kill(id(3));
    world.run_until(1000, |world| world.leader().is_some());
    assert_eq!(world.request(&join_request(4, false)), Err(ChangeError::Busy));
    world.run_ms(100);
    world.change(&join_request(4, false));
}

#[test]
fn delayed_request_does_not_undo_a_later_change() {
    let mut world = cluster_of(3);
    let moved = |n| MemberChange::SetAddress { id: id(1), address: MemberAddress::of(&server(n)) };
    let base = world.base();
    world.change(&moved(8));
    assert_eq!(world.request_on(base, &moved(8)), Ok(None));
    world.change(&moved(9));
    assert_eq!(world.request_on(base, &moved(8)), Err(ChangeError::Outdated));
    world.run_ms(100);
    assert_eq!(world.cluster(id(2)).servers()[0].host, "127.0.0.9");
}

#[test]
fn removed_servers_can_be_switched_off_even_if_the_rest_lose_their_commit_index() {
    let mut world = cluster_of(5);
    world.change(&MemberChange::Remove(ids(&[1, 2])));
    while world.cluster(id(5)).membership().unwrap().1.members.len() > 3 {
        let drop = world.cluster(id(5)).due_change().unwrap();
        world.change(&drop);
    }
    for n in 1..=5 {
        world.kill(id(n));
        world.servers.get_mut(&id(n)).unwrap().disk.state.commit = LogIndex(1);
    }
    world.start(id(3));
    world.start(id(4));
    world.assert_commits();
}

#[test]
fn change_that_would_lose_the_quorum_is_rejected() {
    let mut world = cluster_of(3);
    world.join(4, false);
    world.kill(id(1));
    world.kill(id(4));
    world.run_ms(10);
    let reason = world.rejection(&MemberChange::Remove(ids(&[2])));
    assert_eq!(
        reason,
        "the cluster would lose its quorum: it would need 2 of s1, s3, but the leader has no contact with s1"
    );
    assert!(world.rejection(&MemberChange::Replace { old: id(1), new: id(4) }).contains("s4 is not connected"));
    assert!(world.rejection(&MemberChange::Remove(ids(&[1, 2, 3]))).contains("no voter left"));
    world.change(&MemberChange::Remove(ids(&[1])));
}

#[test]
fn leader_that_is_replaced_transfers_leadership_and_exits() {
    let mut world = cluster_of(1);
    world.join(2, false);
    let replace = MemberChange::Replace { old: id(1), new: id(2) };
    world.change(&replace);
    let pause = world.run_until(5000, |world| world.leader() == Some(id(2)));
    assert!(pause < Span::from_ms(200), "{pause:?}");
    assert!(!world.logged("has been removed"));
    world.make_due_changes();
    assert!(world.logged("s1 has been removed from the cluster"));
    assert_eq!(world.request(&replace), Ok(None));
    assert!(world.rejection(&join_request(1, false)).contains("was removed"));
    world.kill(id(1));
    world.assert_commits();
}

#[test]
fn servers_that_slept_through_changes_catch_up_or_are_told_of_their_removal() {
    let mut world = cluster_of(5);
    world.kill(id(1));
    world.kill(id(2));
    (6..=9).for_each(|n| world.join(n, false));
    world.make_due_changes();
    world.change(&MemberChange::Remove(ids(&[2, 3, 4, 5])));
    world.make_due_changes();
    (3..=5).for_each(|n| world.kill(id(n)));
    let leader = world.leader();
    world.start(id(1));
    world.start(id(2));
    world.run_ms(3000);
    assert_eq!(world.leader(), leader);
    assert!(world.logged("s2 has been removed from the cluster"));
    let known: Vec<_> = world.cluster(id(1)).servers().iter().map(|server| server.id).collect();
    assert_eq!(known, ids(&[1, 6, 7, 8, 9]));
}

#[test]
fn member_that_lost_its_disk_is_admitted_again_with_its_role() {
    let mut world = cluster_of(3);
    world.join(4, true);
    for n in [4, 1] {
        world.kill(id(n));
        world.replace_disk(id(n));
        world.start(id(n));
        world.run_ms(300);
        assert!(world.cluster(id(n)).is_repairing());
        // The leader may first have to be re-elected.
        for _ in 0..2 {
            let due = world.cluster(world.leader().unwrap()).due_change();
            due.iter().for_each(|change| drop(world.request(change)));
            world.run_ms(500);
        }
        assert!(!world.cluster(id(n)).is_repairing());
    }
    assert_eq!(world.with_role(MemberRole::Replica), ids(&[4]));
}

#[test]
fn joining_in_place_of_a_lost_disk_moves_the_server_list_into_the_log() {
    let mut world = cluster_of(3);
    world.config = Arc::new(Config { servers: (1..=3).map(server).collect(), ..Config::clone(&world.config) });
    (1..=3).for_each(|n| world.kill(id(n)));
    (2..=3).for_each(|n| world.start(id(n)));
    world.assert_commits();
    let address = MemberAddress::of(&server(1));
    let (ring, directory) = (RingPosition(1), DirectoryId(5));
    world.change(&MemberChange::Join { id: id(1), ring, directory, address, is_replica: false });
    assert!(world.cluster(world.leader().unwrap()).membership().unwrap().1.is_dynamic());
}

#[test]
fn member_that_is_removed_before_its_new_disk_is_admitted_is_told() {
    let mut world = cluster_of(3);
    world.join(4, true);
    world.kill(id(4));
    world.replace_disk(id(4));
    world.start(id(4));
    world.run_ms(300);
    world.change(&MemberChange::Remove(ids(&[4])));
    world.run_until(1000, |world| world.logged("s4 has been removed from the cluster"));
}

#[test]
fn conflicting_joins_are_rejected() {
    let mut world = cluster_of(3);
    world.join(4, false);
    let join = |n, ring, host: &str| {
        let address = MemberAddress { host: host.to_owned(), ..MemberAddress::of(&server(4)) };
        MemberChange::Join {
            id: id(n),
            ring: RingPosition(ring),
            directory: DirectoryId(5),
            address,
            is_replica: false,
        }
    };
    assert!(world.rejection(&join(4, 4, "127.0.0.5")).contains("already has the id s4"));
    assert!(world.rejection(&join(4, 4, "127.0.0.4")).contains("already has the id s4"));
    assert!(world.rejection(&join(5, 2, "127.0.0.5")).contains("same ring_position"));
    assert!(world.rejection(&join(5, 5, "127.0.0.4")).contains("on 127.0.0.4; they must differ"));
    assert!(world.rejection(&join(5, 5, "10.0.0.5")).contains("cannot reach a loopback address"));
    assert!(world.rejection(&MemberChange::Promote(ids(&[5]))).contains("s5 is not a member"));
    let address = MemberAddress { host: "a b".to_owned(), ..MemberAddress::of(&server(4)) };
    assert!(world.rejection(&MemberChange::SetAddress { id: id(4), address }).contains("not an IP address"));
    (5..=9).for_each(|n| world.change(&join_request(n, true)));
    assert!(world.rejection(&join_request(10, true)).contains("maximum of 9 servers"));
}
