//! Recovery from lost entries, lost disks and lost log tails, and replication from trimmed logs.

use super::harness::{World, id};
use crate::config::{Election, LeaderMode};
use crate::consensus::ReplicaRole;
use crate::consensus::message::EntryKind;
use crate::types::{LogIndex, ServerId, Span};

pub(super) fn settled(servers: usize, seed: u64) -> World {
    World::settled(servers, Election::Highest, LeaderMode::Sticky, seed)
}

pub(super) fn propose_many(world: &mut World, count: usize) {
    for n in 0..count {
        let leader = world.leader().expect("there is a leader");
        world.propose(leader, &format!("{n}"));
        world.run_ms(2);
    }
    world.run_ms(100);
}

fn is_intact(world: &World, server: ServerId) -> bool {
    let cluster = world.cluster(server);
    cluster.holes() == 0 && world.servers[&server].disk.corrupt.is_empty() && cluster.durable() == cluster.last().index
}

#[test]
fn unreadable_entries_are_fetched_from_peers_and_rewritten() {
    for seed in 0..10 {
        let mut world = settled(3, seed);
        propose_many(&mut world, 60);
        world.kill(id(1));
        for index in [5, 6, 7, 30, 60] {
            world.corrupt_entry(id(1), LogIndex(index), seed % 2 == 0);
        }
        world.start(id(1));
        assert_eq!(world.cluster(id(1)).holes(), 5);
        assert_eq!(world.cluster(id(1)).first_hole(), Some(LogIndex(5)));
        assert_eq!(
            world.cluster(id(1)).durable(),
            LogIndex(4),
            "entries after an unreadable one must not count as durable"
        );
        assert!(world.cluster(id(1)).is_repairing());
        world.run_ms(2000);
        assert!(is_intact(&world, id(1)), "seed {seed}: {:#?}", world.recent_events());
        assert!(world.logged("5 log entries between 5 and 60 are unreadable"));
        assert!(world.logged("log repair complete"));
        assert!(!world.cluster(id(1)).is_repairing());
        world.check_same_logs();
    }
}

#[test]
fn server_with_holes_neither_campaigns_nor_receives_leadership() {
    let mut world = World::settled(3, Election::Highest, LeaderMode::Preferred, 40);
    propose_many(&mut world, 30);
    // The other servers have lost the entry too, but have not noticed yet.
    for n in [1, 2, 3] {
        world.corrupt_entry(id(n), LogIndex(9), true);
        world.with_cluster(id(n), |cluster, _| cluster.log.evict_through(LogIndex(20)));
    }
    world.kill(id(3));
    world.run_until(1000, |world| world.leader() == Some(id(2)));
    world.start(id(3));
    world.run_ms(6000);
    assert_eq!(world.leader(), Some(id(2)), "s3 is preferred but has an unreadable entry");
    assert!(!world.cluster(id(3)).could_lead(), "its heartbeats must report that it cannot lead");
    assert!(world.logged("log entry 9 is unreadable, and no connected server has it"));
    world.kill(id(2));
    world.run_ms(10_000);
    assert_eq!(world.leader(), None, "s1 has discovered that it cannot read the entry either");
}

#[test]
fn leader_with_a_hole_stays_leader_and_counts_only_followers() {
    let mut world = settled(3, 41);
    propose_many(&mut world, 30);
    let term = world.cluster(id(3)).term();
    world.corrupt_entry(id(3), LogIndex(9), true);
    let hole = crate::consensus::message::Hole { index: LogIndex(9), term: None };
    // Evict the entry from every cache, as happens over time.
    for n in [1, 2, 3] {
        world.with_cluster(id(n), |cluster, _| cluster.log.evict_through(LogIndex(20)));
    }
    world.stall(id(1), Span::from_ms(2000));
    world.stall(id(2), Span::from_ms(2000));
    world.with_cluster(id(3), |cluster, now| cluster.mark_unreadable(now, &[hole]));
    assert_eq!(world.cluster(id(3)).durable(), LogIndex(8));
    let index = world.propose(id(3), "held by the others only").unwrap();
    world.run_ms(300);
    assert!(world.cluster(id(3)).commit() < index);
    world.run_ms(3000);
    assert!(world.cluster(id(3)).commit() >= index);
    assert_eq!((world.leader(), world.cluster(id(3)).term()), (Some(id(3)), term));
    assert!(is_intact(&world, id(3)), "{:#?}", world.recent_events());
}

#[test]
fn cached_entry_is_rewritten_immediately() {
    let mut world = World::formed(1, Election::Highest, LeaderMode::Sticky, 42);
    propose_many(&mut world, 20);
    world.corrupt_entry(id(1), LogIndex(9), false);
    let hole = crate::consensus::message::Hole { index: LogIndex(9), term: None };
    world.with_cluster(id(1), |cluster, now| cluster.mark_unreadable(now, &[hole]));
    world.run_ms(50);
    assert!(is_intact(&world, id(1)));
    world.check_same_logs();
}

#[test]
fn uncommitted_hole_is_repaired_by_the_leader() {
    for (seed, keeps_term) in [(43, true), (44, false)] {
        let mut world = settled(3, seed);
        propose_many(&mut world, 20);
        world.kill(id(1));
        let end = world.servers[&id(1)].disk.last().index;
        world.corrupt_entry(id(1), LogIndex(end.0 - 3), keeps_term);
        world.corrupt_entry(id(1), LogIndex(end.0 - 1), keeps_term);
        // The server never learned that these entries were committed.
        world.servers.get_mut(&id(1)).unwrap().disk.state.commit = LogIndex(2);
        world.start(id(1));
        world.run_ms(3000);
        assert!(is_intact(&world, id(1)), "{:#?}", world.recent_events());
        world.check_same_logs();
    }
}

#[test]
fn single_server_with_a_hole_reports_it_and_does_not_lead() {
    let mut world = World::formed(1, Election::Highest, LeaderMode::Sticky, 45);
    propose_many(&mut world, 20);
    world.kill(id(1));
    world.corrupt_entry(id(1), LogIndex(9), true);
    world.start(id(1));
    world.run_ms(10_000);
    assert_eq!(world.leader(), None);
    assert_eq!(world.cluster(id(1)).durable(), LogIndex(8));
    let expected = "log entry 9 is unreadable, and there is no other server to fetch from";
    assert!(world.logged(expected), "{:#?}", world.recent_events());
    assert!(!world.logged("fetching the missing data") && !world.logged("no connected server has it"));
}

#[test]
fn follower_that_lost_acknowledged_entries_is_quarantined() {
    for seed in 0..10 {
        let mut world = settled(3, 52 + seed);
        propose_many(&mut world, 30);
        world.kill(id(1));
        let node = world.servers.get_mut(&id(1)).unwrap();
        let end = node.disk.last().index;
        node.disk.log.retain(|index, _| index.0 + 5 <= end.0);
        node.disk.state.commit = node.disk.state.commit.min(node.disk.last().index);
        world.start(id(1));
        world.run_ms(1000);
        let reason = world.servers[&id(1)].quarantine_reason.clone();
        assert!(reason.is_some_and(|text| text.contains("the disk has lost data")), "{:#?}", world.recent_events());
        assert!(world.logged("the log of s1 ends at"));
        // s1 does not count toward a quorum until it restarts with an empty data directory.
        world.kill(id(2));
        let index = world.propose(id(3), "alone").unwrap();
        world.run_ms(300);
        assert!(world.cluster(id(3)).commit() < index);
        world.start(id(2));
        world.kill(id(1));
        world.replace_disk(id(1));
        world.start(id(1));
        world.run_ms(5000);
        assert_eq!(world.cluster(id(1)).role(), ReplicaRole::Follower, "{:#?}", world.recent_events());
    }
}

#[test]
fn restart_or_link_reset_is_not_mistaken_for_data_loss() {
    let mut world = settled(3, 62);
    for n in 0..40 {
        world.propose(id(3), "x");
        world.run_ms(n % 7);
        match n % 4 {
            0 => world.reset(id(1), id(3)),
            1 => {
                world.kill(id(2));
                world.start(id(2));
            }
            _ => {}
        }
        world.run_ms(n * 7 % 300);
    }
    world.run_ms(1000);
    assert!(!world.logged("its disk has lost data"), "{:#?}", world.recent_events());
}

#[test]
fn lagging_server_receives_the_checkpoint_and_then_the_log() {
    for seed in 0..10 {
        let mut world = settled(3, 63 + seed);
        world.kill(id(1));
        propose_many(&mut world, 60);
        let index = LogIndex(world.cluster(id(3)).commit().0 - 10);
        world.trim(id(3), index);
        world.trim(id(2), index);
        if seed % 2 == 0 {
            world.replace_disk(id(1));
        }
        world.start(id(1));
        world.run_ms(200);
        // Received chunks are not resent, even after a leader change.
        world.reset(id(1), id(3));
        if seed % 3 == 0 {
            world.kill(id(3));
            world.run_ms(2000);
            world.start(id(3));
        }
        world.run_ms(6000);
        assert_eq!(world.servers[&id(1)].installed, 1, "seed {seed}: {:#?}", world.recent_events());
        assert_eq!(world.cluster(id(1)).base().index, index);
        assert_eq!(world.cluster(id(1)).role(), ReplicaRole::Follower, "{:#?}", world.recent_events());
        assert_eq!(world.applied(id(1)), world.cluster(world.leader().unwrap()).commit());
        world.check_same_logs();
        // The server can restart from the installed checkpoint.
        world.kill(id(1));
        world.start(id(1));
        propose_many(&mut world, 5);
        world.run_ms(1000);
        assert_eq!(world.cluster(id(1)).last(), world.cluster(world.leader().unwrap()).last());
    }
}

#[test]
fn leader_reports_a_missing_checkpoint_and_resumes_once_it_exists() {
    let mut world = settled(3, 73);
    world.kill(id(1));
    propose_many(&mut world, 40);
    for n in [2, 3] {
        world.trim(id(n), LogIndex(30));
    }
    let kept = world.servers.get_mut(&id(3)).unwrap().disk.checkpoint.take();
    world.start(id(1));
    world.run_ms(2500);
    assert!(world.logged("there is no checkpoint to send"));
    assert_eq!(world.cluster(id(1)).leader(), Some(id(3)), "the follower must keep its leader in the meantime");
    world.servers.get_mut(&id(3)).unwrap().disk.checkpoint = kept;
    world.run_ms(3000);
    assert_eq!(world.cluster(id(1)).last(), world.cluster(id(3)).last());
}

#[test]
fn hole_trimmed_on_all_peers_is_replaced_by_a_checkpoint() {
    let mut world = settled(3, 74);
    propose_many(&mut world, 10);
    world.kill(id(1));
    world.corrupt_entry(id(1), LogIndex(6), true);
    propose_many(&mut world, 40);
    for n in [2, 3] {
        world.trim(id(n), LogIndex(40));
    }
    world.start(id(1));
    world.run_ms(8000);
    assert_eq!(world.servers[&id(1)].installed, 1, "{:#?}", world.recent_events());
    assert!(is_intact(&world, id(1)));
    assert_eq!(world.cluster(id(1)).last(), world.cluster(id(3)).last());
}

#[test]
fn leader_with_an_unrecoverable_hole_transfers_leadership_and_is_quarantined() {
    let mut world = settled(3, 77);
    propose_many(&mut world, 50);
    for n in [1, 2] {
        world.trim(id(n), LogIndex(40));
    }
    world.corrupt_entry(id(3), LogIndex(6), true);
    let hole = crate::consensus::message::Hole { index: LogIndex(6), term: None };
    world.with_cluster(id(3), |cluster, _| cluster.log.evict_through(LogIndex(20)));
    world.with_cluster(id(3), |cluster, now| cluster.mark_unreadable(now, &[hole]));
    world.run_ms(100);
    let retry_at = world.cluster(id(3)).repair.deadline();
    propose_many(&mut world, 9);
    let repair = &world.cluster(id(3)).repair;
    assert_eq!(repair.deadline(), retry_at, "a new commit must not restart the fetch round");
    for _ in 0..200 {
        world.propose(id(3), &"long".repeat(200));
        world.run_ms(2);
    }
    let first = world.cluster(id(3)).log.first();
    assert!(first > LogIndex(100), "entries after the unreadable one must be evicted from memory");
    world.run_ms(6_000);
    assert!(
        world.logged("is transferring leadership to s2: it has unreadable log entries"),
        "{:#?}",
        world.recent_events()
    );
    assert_eq!(world.leader(), Some(id(2)));
    assert!(world.servers[&id(3)].quarantine_reason.is_some(), "{:#?}", world.recent_events());
}

#[test]
fn candidate_that_finds_a_hole_stops_campaigning() {
    let mut world = settled(3, 78);
    propose_many(&mut world, 30);
    world.kill(id(2));
    world.kill(id(3));
    let hole = crate::consensus::message::Hole { index: LogIndex(9), term: None };
    world.run_ms(1500);
    world.with_cluster(id(1), |cluster, _| cluster.become_candidate(false));
    assert_eq!(world.cluster(id(1)).role(), ReplicaRole::Candidate);
    world.with_cluster(id(1), |cluster, _| cluster.log.evict_through(LogIndex(20)));
    world.corrupt_entry(id(1), LogIndex(9), true);
    world.with_cluster(id(1), |cluster, now| cluster.mark_unreadable(now, &[hole]));
    assert_eq!(world.cluster(id(1)).role(), ReplicaRole::Follower);
    world.start(id(3));
    world.run_ms(3000);
    assert_eq!(world.leader(), Some(id(3)));
    assert!(is_intact(&world, id(1)), "{:#?}", world.recent_events());
}

#[test]
fn holes_in_trimmed_entries_are_forgotten() {
    let mut world = settled(1, 75);
    propose_many(&mut world, 30);
    let hole = crate::consensus::message::Hole { index: LogIndex(9), term: None };
    world.with_cluster(id(1), |cluster, _| cluster.log.evict_through(LogIndex(20)));
    world.with_cluster(id(1), |cluster, now| cluster.mark_unreadable(now, &[hole]));
    assert_eq!(world.cluster(id(1)).holes(), 1);
    world.trim(id(1), LogIndex(20));
    assert_eq!((world.cluster(id(1)).holes(), world.cluster(id(1)).base().index), (0, LogIndex(20)));
    assert!(
        world
            .with_cluster(id(1), |cluster, now| cluster.propose(now, EntryKind::Noop, crate::types::Blob::empty()))
            .is_some()
    );
}

#[test]
fn commit_index_is_learned_from_a_peer_with_the_same_entry() {
    let mut world = settled(3, 76);
    propose_many(&mut world, 20);
    let commit = world.cluster(id(3)).commit();
    (1..=3).for_each(|n| world.kill(id(n)));
    for n in [1, 2] {
        world.servers.get_mut(&id(n)).unwrap().disk.state.commit = LogIndex(1);
    }
    world.servers.get_mut(&id(3)).unwrap().disk.state.commit = commit;
    world.cut(id(1), id(2));
    world.start(id(1));
    world.start(id(3));
    world.run_until(100, |world| world.cluster(id(1)).commit() == commit);
}

#[test]
fn digest_agreement_requires_a_majority() {
    let mut world = settled(3, 77);
    let agreed = |world: &World| world.cluster(id(3)).agreed();
    assert_eq!(agreed(&world), LogIndex(0));
    world.with_cluster(id(3), |cluster, _| cluster.digest(LogIndex(1024), 7));
    world.run_ms(300);
    assert_eq!(agreed(&world), LogIndex(0), "the local digest alone is not a majority");
    world.with_cluster(id(2), |cluster, _| cluster.digest(LogIndex(1024), 8));
    world.run_ms(300);
    assert_eq!(agreed(&world), LogIndex(0), "a different digest must not count");
    world.with_cluster(id(1), |cluster, _| cluster.digest(LogIndex(1024), 7));
    world.run_ms(300);
    assert_eq!(agreed(&world), LogIndex(1024));
    world.with_cluster(id(3), |cluster, _| cluster.digest(LogIndex(2048), 9));
    world.run_ms(300);
    assert_eq!(agreed(&world), LogIndex(1024));
}
