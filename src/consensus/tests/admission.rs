//! Replaced data directories: catching up, admission and regaining the vote.

use super::harness::{World, id};
use super::repair::{propose_many, settled};
use crate::config::{Election, LeaderMode};
use crate::consensus::ReplicaRole;
use crate::types::Span;

#[test]
fn server_with_replaced_disk_catches_up_and_regains_its_vote() {
    for servers in [3, 5] {
        for seed in 0..8 {
            let mut world = settled(servers, seed);
            propose_many(&mut world, 40);
            world.kill(id(1));
            let former = world.servers[&id(1)].directory;
            world.replace_disk(id(1));
            world.start(id(1));
            assert_eq!(world.cluster(id(1)).role(), ReplicaRole::Learner);
            world.run_ms(4000);
            assert_eq!(world.cluster(id(1)).role(), ReplicaRole::Follower, "{:#?}", world.recent_events());
            assert!(!world.cluster(id(1)).is_repairing());
            for n in 1..=servers {
                let cluster = world.cluster(id(n));
                assert!(!cluster.is_known(id(1), former), "the old directory must be rejected");
            }
            // Kill enough servers that a quorum needs s1.
            let majority = servers / 2 + 1;
            let leader = world.leader().unwrap();
            let killed: Vec<_> = (2..=servers).map(id).filter(|&server| server != leader).collect();
            for server in killed.into_iter().take(servers - majority) {
                world.kill(server);
            }
            let index = world.propose(leader, "with the new disk").unwrap();
            world.run_ms(500);
            assert!(world.cluster(leader).commit() >= index, "{:#?}", world.recent_events());
            world.check_same_logs();
        }
    }
}

#[test]
fn leader_with_an_obsolete_directory_is_accepted_only_while_a_member_follows_it() {
    let mut world = World::settled(3, Election::Highest, LeaderMode::Preferred, 1);
    let (lagging, witness, leader) = (id(1), id(2), id(3));
    let former = world.servers[&leader].directory;
    world.kill(leader);
    world.replace_disk(leader);
    world.start(leader);
    world.run_until(20_000, |world| world.leader() == Some(leader));
    world.run_ms(500);
    // This is the view of a server that has the replacement of the leader's directory, and lacks its second admission.
    world.with_cluster(lagging, |cluster, _| {
        cluster.peers.get_mut(&leader).and_then(|peer| peer.link.as_mut()).expect("a link").directory = former;
        assert!(!cluster.accepts_as_leader(leader));
    });
    let index = world.propose(leader, "with a witness").unwrap();
    world.run_ms(100);
    assert!(world.cluster(lagging).durable() >= index, "the follower should have the entry");

    world.kill(witness);
    world.run_ms(50);
    let index = world.propose(leader, "without a witness").unwrap();
    world.run_ms(100);
    assert!(world.cluster(lagging).durable() < index);
}

#[test]
fn admission_requires_reelection_if_the_old_directory_voted_for_the_leader() {
    let mut world = settled(3, 46);
    // Arrange for s3 to be elected with only its own vote and that of s1.
    world.kill(id(2));
    world.kill(id(3));
    world.start(id(3));
    world.run_until(5000, |world| world.leader() == Some(id(3)));
    world.run_ms(500);
    let term = world.cluster(id(3)).term();
    world.start(id(2));
    world.run_ms(500);
    world.kill(id(1));
    world.replace_disk(id(1));
    world.start(id(1));
    world.run_ms(4000);
    assert!(world.logged("is seeking re-election before admitting s1"), "{:#?}", world.recent_events());
    assert!(world.cluster(id(3)).term() > term);
    assert_eq!(world.cluster(id(1)).role(), ReplicaRole::Follower, "{:#?}", world.recent_events());
    // Both the start and the end of catching up are logged.
    assert!(world.logged("s1 has a new data directory: it is copying data from its peers"));
    assert!(world.logged("s1 has caught up and can vote again"));
}

#[test]
fn admission_needs_no_election_if_the_other_votes_are_a_majority() {
    for wiped in [1, 2].map(id) {
        let mut world = settled(3, 46);
        let term = world.cluster(id(3)).term();
        world.kill(wiped);
        world.replace_disk(wiped);
        world.start(wiped);
        world.run_ms(4000);
        assert_eq!(world.cluster(wiped).role(), ReplicaRole::Follower);
        assert_eq!(world.cluster(id(3)).term(), term, "{:#?}", world.recent_events());
    }
}

#[test]
fn admission_needs_a_majority_of_the_other_members() {
    let mut world = settled(3, 47);
    propose_many(&mut world, 10);
    world.kill(id(1));
    world.replace_disk(id(1));
    world.start(id(1));
    // The learner receives the entry, but the other member does not.
    world.run_until(3000, |world| {
        let latest = world.cluster(id(3)).roster.is_settled();
        !latest
    });
    world.stall(id(2), Span::from_ms(400));
    let commit = world.cluster(id(3)).commit();
    let admission = world.cluster(id(3)).last().index;
    world.run_ms(300);
    assert!(world.servers[&id(1)].disk.last().index >= admission, "the learner must have the admission entry");
    if world.servers[&id(2)].disk.last().index < admission {
        assert!(world.cluster(id(3)).commit() < admission, "the learner must not count toward the commit");
    }
    assert!(world.cluster(id(3)).commit() >= commit);
    world.run_ms(2000);
    assert_eq!(world.cluster(id(1)).role(), ReplicaRole::Follower);
}

#[test]
fn truncated_admission_restores_the_previous_membership() {
    let mut world = settled(3, 48);
    propose_many(&mut world, 10);
    world.kill(id(1));
    let (former, disk) = (world.servers[&id(1)].directory, world.servers[&id(1)].disk.clone());
    world.replace_disk(id(1));
    world.start(id(1));
    world.run_until(3000, |world| !world.cluster(id(3)).roster.is_settled());
    // No other server receives the entry: the leader crashes, and the lost disk reappears.
    world.kill(id(1));
    world.cut(id(3), id(2));
    world.run_ms(50);
    let admission = world.servers[&id(3)].disk.last().index;
    if world.servers[&id(2)].disk.last().index >= admission {
        return;
    }
    world.kill(id(3));
    let node = world.servers.get_mut(&id(1)).unwrap();
    (node.directory, node.disk, node.replaced) = (former, disk, false);
    world.start(id(1));
    world.run_until(5000, |world| world.leader().is_some());
    propose_many(&mut world, 5);
    world.heal();
    world.start(id(3));
    world.run_ms(3000);
    assert_eq!(world.cluster(id(1)).role(), ReplicaRole::Follower);
    assert!(world.cluster(id(3)).is_member(id(1), former), "{:#?}", world.recent_events());
    world.check_same_logs();
}

#[test]
fn cluster_survives_replacing_disks_one_at_a_time() {
    for servers in [3, 5] {
        let mut world = settled(servers, 49);
        for n in (1..=servers).rev() {
            propose_many(&mut world, 10);
            world.kill(id(n));
            world.run_until(3000, |world| world.leader().is_some());
            world.replace_disk(id(n));
            world.start(id(n));
            world.run_ms(5000);
            assert_eq!(world.cluster(id(n)).holes(), 0);
            assert_ne!(world.cluster(id(n)).role(), ReplicaRole::Learner, "{n}: {:#?}", world.recent_events());
        }
        // The cluster still accepts proposals after every disk has been replaced.
        propose_many(&mut world, 10);
        world.check_same_logs();
    }
}

/// Creates a five-server cluster in which s4 and s5 were admitted with new disks while s1 was down. s1 is still down on
/// return.
fn replace_disks_while_one_is_down(seed: u64) -> World {
    let mut world = settled(5, seed);
    propose_many(&mut world, 10);
    world.kill(id(1));
    for n in [5, 4] {
        world.kill(id(n));
        world.run_until(3000, |world| world.leader().is_some());
        world.replace_disk(id(n));
        world.start(id(n));
        world.run_ms(5000);
        assert_ne!(world.cluster(id(n)).role(), ReplicaRole::Learner);
    }
    world
}

/// Checks that the running servers elect a leader and make progress.
fn assert_progress(world: &mut World) {
    world.run_until(10_000, |world| world.leader().is_some());
    propose_many(world, 10);
    world.run_ms(1000);
    world.check_same_logs();
}

#[test]
fn returning_server_follows_a_leader_admitted_in_its_absence() {
    let mut world = replace_disks_while_one_is_down(50);
    // Move leadership to one of the newly admitted servers before s1 returns.
    let target = id(5);
    for n in [2, 3, 4] {
        world.run_until(5000, |world| world.leader().is_some());
        if world.leader() == Some(id(n)) {
            world.with_cluster(id(n), |cluster, now| cluster.stop(now));
            world.run_ms(500);
            world.kill(id(n));
            world.start(id(n));
            world.run_ms(500);
        }
    }
    assert_eq!(world.leader(), Some(target), "{:#?}", world.recent_events());
    world.start(id(1));
    world.run_ms(2000);
    assert_eq!(world.cluster(id(1)).leader(), Some(target));
    assert_eq!(world.cluster(id(1)).last(), world.cluster(target).last());
}

#[test]
fn returning_server_votes_for_a_candidate_admitted_in_its_absence() {
    for seed in 60..68 {
        let mut world = replace_disks_while_one_is_down(seed);
        propose_many(&mut world, 10);
        // Only s1, s4 and s5 will be running, and s1 does not know the new data directories of s4 and s5.
        world.kill(id(2));
        world.kill(id(3));
        world.run_ms(3000);
        assert_eq!(world.leader(), None);
        world.start(id(1));
        assert_progress(&mut world);
    }
}

/// Gives s1 a new disk and lets it receive its admission entry. Then partitions s1 from the servers in `cut`, so that
/// it never learns that the entry is committed.
fn admit_without_commit_notice(world: &mut World, servers: usize, cut: &[usize]) {
    world.kill(id(1));
    world.replace_disk(id(1));
    world.start(id(1));
    let directory = world.servers[&id(1)].directory;
    world.run_until(5000, |world| world.cluster(id(1)).is_known(id(1), directory));
    let admission = world.cluster(id(1)).last().index;
    cut.iter().for_each(|&other| world.cut(id(1), id(other)));
    let knows = |world: &World, n| world.cluster(id(n)).commit() >= admission;
    world.run_until(1000, |world| (2..=servers).all(|n| knows(world, n)));
    assert!(world.cluster(id(1)).commit() < admission);
}

#[test]
fn server_votes_before_learning_that_its_admission_is_committed() {
    for seed in 70..78 {
        let mut world = settled(3, seed);
        propose_many(&mut world, 10);
        admit_without_commit_notice(&mut world, 3, &[3]);
        world.kill(id(3));
        assert_progress(&mut world);
    }
}

#[test]
fn server_with_unconfirmed_admission_votes_for_one_admitted_later() {
    for seed in 80..88 {
        let mut world = settled(5, seed);
        propose_many(&mut world, 10);
        admit_without_commit_notice(&mut world, 5, &[2, 3, 4, 5]);
        world.kill(id(1));
        world.kill(id(2));
        world.replace_disk(id(2));
        world.start(id(2));
        world.run_ms(5000);
        assert_eq!(world.cluster(id(2)).role(), ReplicaRole::Follower);
        world.kill(id(4));
        world.kill(id(5));
        world.run_ms(3000);
        assert_eq!(world.leader(), None);
        world.heal();
        world.start(id(1));
        assert_progress(&mut world);
    }
}

#[test]
fn replaced_disks_do_not_bootstrap_a_cluster() {
    let mut world = settled(3, 51);
    for n in 1..=3 {
        world.kill(id(n));
        world.replace_disk(id(n));
    }
    (1..=3).for_each(|n| world.start(id(n)));
    world.run_ms(10_000);
    assert!((1..=3).all(|n| !world.cluster(id(n)).formed()));
    assert!(world.logged("its data directory replaces an earlier one"));
}
