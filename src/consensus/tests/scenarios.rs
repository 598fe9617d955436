//! Scenario tests, each of which checks one guarantee.

use super::disk::config;
use super::harness::{World, id};
use crate::config::{Election, LeaderMode};
use crate::consensus::ReplicaRole;
use crate::types::{LogIndex, LogLevel, ServerId, Span, Tick};
use crate::util::test_length::scaled;

#[test]
fn killed_leader_is_replaced_immediately_by_the_highest_server() {
    for election in [Election::Highest, Election::Lcr] {
        for seed in 0..scaled(20) {
            let mut world = World::settled(5, election, LeaderMode::Preferred, seed);
            world.kill(id(5));
            let elapsed = world.run_until(1000, |world| world.leader().is_some());
            assert_eq!(world.leader(), Some(id(4)), "seed {seed}: {:#?}", world.events);
            // Failover does not wait for a heartbeat or a timeout. It only needs the link resets, one round trip each
            // for the pre-vote and the vote, and two disk syncs.
            assert!(elapsed < Span::from_ms(50), "{election:?}, seed {seed}: {elapsed:?} {:#?}", world.recent_events());
        }
    }
}

#[test]
fn killed_leader_is_replaced_under_load() {
    for seed in 0..scaled(20) {
        let mut world = World::settled(3, Election::Highest, LeaderMode::Preferred, seed);
        for n in 0..50 {
            world.propose(id(3), &format!("{n}"));
            world.run_ms(n % 2);
        }
        world.kill(id(3));
        let elapsed = world.run_until(1000, |world| world.leader().is_some());
        assert!(elapsed < Span::from_ms(100), "seed {seed}: {elapsed:?}");
    }
}

#[test]
fn hung_leader_is_replaced_and_steps_down_on_resuming() {
    let mut world = World::settled(3, Election::Highest, LeaderMode::Sticky, 4);
    world.hang(id(3), Span::from_ms(3000));
    let elapsed = world.run_until(2000, |world| world.leader() == Some(id(2)));
    assert!(elapsed < Span::from_ms(1000), "{elapsed:?}");
    world.run_until(5000, |world| world.cluster(id(3)).leader() == Some(id(2)));
    assert_eq!(world.cluster(id(3)).role(), ReplicaRole::Follower);
    assert!(world.propose(id(3), "from the past").is_none());
}

#[test]
fn hung_leader_serves_no_stale_reads() {
    let mut world = World::settled(3, Election::Highest, LeaderMode::Sticky, 5);
    world.hang(id(3), Span::from_ms(2000));
    world.run_until(2000, |world| world.leader() == Some(id(2)));
    world.run_ms(100);
    assert!(world.propose(id(2), "new").is_some());
    world.run_ms(100);
    // The old leader resumes and gets a read before it processes its queued messages. The harness checks each result
    // against what was committed when the read started.
    world.hang(id(3), Span(0));
    assert_eq!(world.cluster(id(3)).role(), ReplicaRole::Leader);
    let before = world.servers[&id(3)].reads_done;
    world.read(id(3));
    world.run_ms(2000);
    assert_eq!(world.cluster(id(3)).leader(), Some(id(2)));
    assert_eq!(world.servers[&id(3)].reads_done, before + 1, "the new leader must complete the read");
}

#[test]
fn partitioned_leader_steps_down_and_its_reads_time_out() {
    let mut world = World::settled(3, Election::Highest, LeaderMode::Sticky, 6);
    world.cut(id(3), id(1));
    world.cut(id(3), id(2));
    world.read(id(3));
    let done = world.servers[&id(3)].reads_done;
    world.run_ms(1000);
    assert_ne!(world.cluster(id(3)).role(), ReplicaRole::Leader);
    assert_eq!(world.leader(), Some(id(2)));
    world.run_ms(1000);
    assert_eq!(world.servers[&id(3)].reads_done, done);
    assert_eq!(world.reads_waiting(id(3)), 0);
}

#[test]
fn partial_partition_keeps_a_stable_leader() {
    for (leader, other) in [(id(3), id(2)), (id(3), id(1))] {
        let mut world = World::settled(3, Election::Highest, LeaderMode::Preferred, 7);
        let term = world.cluster(id(3)).term();
        world.cut(leader, other);
        world.run_ms(500);
        world.reset(leader, other);
        world.run_ms(10_000);
        assert_eq!(world.leader(), Some(id(3)));
        assert_eq!(world.cluster(id(3)).term(), term, "a leader in contact with a quorum must not be disrupted");
        world.propose(id(3), "still here").unwrap();
        world.run_ms(100);
        world.heal();
        world.run_ms(2000);
        assert_eq!((world.cluster(other).leader(), world.cluster(other).term()), (Some(id(3)), term));
    }
}

#[test]
fn server_connected_to_both_peers_remains_leader() {
    let mut world = World::settled(3, Election::Highest, LeaderMode::Preferred, 8);
    world.kill(id(3));
    world.run_until(1000, |world| world.leader() == Some(id(2)));
    world.cut(id(3), id(2));
    world.start(id(3));
    world.run_ms(5000);
    assert_eq!(world.leader(), Some(id(2)), "leadership must not move to a server with no link to the leader");
    let term = world.cluster(id(2)).term();
    world.run_ms(5000);
    assert_eq!(world.cluster(id(2)).term(), term);
}

#[test]
fn leadership_is_not_transferred_to_a_partly_unreachable_server() {
    let mut world = World::settled(3, Election::Highest, LeaderMode::Preferred, 7);
    world.cut(id(3), id(2));
    // Pause s2 so that it does not campaign before the transfer completes.
    world.hang(id(2), Span::from_ms(1000));
    world.with_cluster(id(3), |cluster, now| cluster.stop(now));
    world.run_until(3000, |world| world.leader() == Some(id(1)));
    world.run_ms(1000);
    world.kill(id(3));
    world.start(id(3));
    world.run_ms(10_000);
    let leaders = [1, 2, 3].map(|n| world.cluster(id(n)).leader());
    assert_eq!(leaders, [Some(id(1)); 3], "{:#?}", world.recent_events());
    world.heal();
    world.run_until(10_000, |world| world.leader() == Some(id(3)));
}

#[test]
fn preferred_server_regains_leadership_without_losing_entries() {
    let mut world = World::settled(3, Election::Highest, LeaderMode::Preferred, 9);
    world.kill(id(3));
    world.run_until(1000, |world| world.leader() == Some(id(2)));
    world.start(id(3));
    let mut sent = Vec::new();
    let started = world.now;
    while world.leader() != Some(id(3)) {
        assert!(world.now.since(started) < Span::from_ms(5000));
        sent.extend(world.propose(id(2), "on the way"));
        world.run_ms(1);
    }
    assert!(
        world.now.since(started) >= Span::from_ms(2000),
        "the transfer must wait until the server has been back for 2 s"
    );
    world.run_ms(100);
    assert!(
        sent.iter().all(|index| world.committed.contains_key(index)),
        "entries proposed before the transfer must be committed"
    );
}

#[test]
fn sticky_leader_keeps_leadership() {
    let mut world = World::settled(3, Election::Highest, LeaderMode::Sticky, 10);
    world.kill(id(3));
    world.run_until(1000, |world| world.leader() == Some(id(2)));
    world.start(id(3));
    world.run_ms(10_000);
    assert_eq!(world.leader(), Some(id(2)));
}

#[test]
fn leader_transfers_leadership_before_shutting_down() {
    let mut world = World::settled(3, Election::Highest, LeaderMode::Preferred, 11);
    world.with_cluster(id(3), |cluster, now| cluster.stop(now));
    assert!(!world.with_cluster(id(3), |cluster, now| cluster.stopped(now)).unwrap());
    let elapsed = world.run_until(1000, |world| world.leader() == Some(id(2)));
    assert!(elapsed < Span::from_ms(50), "{elapsed:?}");
    world.run_ms(5);
    assert!(world.with_cluster(id(3), |cluster, now| cluster.stopped(now)).unwrap());
    world.run_ms(5000);
    assert_eq!(world.leader(), Some(id(2)), "leadership must not move to a server that is shutting down");
}

#[test]
fn leader_steps_down_only_for_its_own_stalled_disk() {
    let mut world = World::settled(3, Election::Highest, LeaderMode::Sticky, 12);
    let term = world.cluster(id(3)).term();
    world.stall(id(2), Span::from_ms(3000));
    world.stall(id(1), Span::from_ms(450));
    world.propose(id(3), "slow");
    world.run_ms(4000);
    assert_eq!((world.leader(), world.cluster(id(3)).term()), (Some(id(3)), term));
    world.stall(id(3), Span::from_ms(5000));
    world.propose(id(3), "slower");
    world.run_ms(2000);
    assert_eq!(world.leader(), Some(id(2)), "{:#?}", world.recent_events());
    assert!(world.logged("its disk has been stalled"));
}

#[test]
fn a_stalled_leader_is_replaced_at_once_whichever_follower_notices_first() {
    for seed in 0..scaled(40) {
        let mut world = World::settled(3, Election::Highest, LeaderMode::Sticky, seed);
        world.stall(id(3), Span::from_ms(5000));
        world.propose(id(3), "slow");
        world.run_until(1000, |world| world.leader().is_none());
        world.run_until(250, |world| world.leader() == Some(id(2)));
    }
}

#[test]
fn bootstrap_needs_all_servers() {
    for election in [Election::Highest, Election::Lcr] {
        let mut world = World::new(config(3, election, LeaderMode::Sticky), 3);
        world.start(id(3));
        world.start(id(2));
        world.run_ms(10_000);
        assert!(!world.cluster(id(3)).formed() && !world.cluster(id(2)).formed());
        assert!(world.logged("cluster bootstrap is waiting for s1"));
        world.start(id(1));
        world.run_until(1000, |world| world.leader().is_some());
        assert_eq!(world.leader(), Some(id(3)), "{:#?}", world.events);
    }
}

#[test]
fn cluster_forms_and_elects_without_datagrams() {
    let mut world = World::new(config(3, Election::Highest, LeaderMode::Sticky), 3);
    world.fault_rates.lose_datagram = 100;
    (1..=3).for_each(|n| world.start(id(n)));
    world.run_until(2000, |world| world.leader().is_some());
}

#[test]
fn server_that_lost_its_disk_cannot_vote_or_bootstrap() {
    let mut world = World::settled(3, Election::Highest, LeaderMode::Sticky, 13);
    world.kill(id(1));
    world.replace_disk(id(1));
    world.kill(id(2));
    world.start(id(1));
    world.run_ms(2000);
    assert_eq!(world.cluster(id(1)).role(), ReplicaRole::Learner);
    world.run_ms(1000);
    let commit = world.cluster(id(3)).commit();
    world.propose(id(3), "not committed");
    world.run_ms(100);
    // Propose a second entry. When it becomes durable locally, the leader recomputes the commit index.
    world.propose(id(3), "nor this");
    world.run_ms(3000);
    assert!(world.leader().is_none(), "one member and one learner are not a quorum");
    assert_eq!(world.cluster(id(3)).commit(), commit, "a learner's disk must not count toward a commit");
    assert!(world.logged("new data directory"));
}

#[test]
fn changed_server_list_is_rejected_with_the_server_name() {
    let mut world = World::settled(3, Election::Highest, LeaderMode::Sticky, 14);
    world.kill(id(1));
    world.config = config(5, Election::Highest, LeaderMode::Sticky).into();
    let error = world.try_start(id(1)).unwrap_err();
    assert!(error.contains("s4 is in the configuration but is not a member"), "{error}");
}

#[test]
fn digest_mismatch_is_reported_once() {
    let mut world = World::settled(3, Election::Highest, LeaderMode::Sticky, 15);
    world.with_cluster(id(1), |cluster, _| cluster.digest(LogIndex(1024), 7));
    world.run_ms(300);
    for (n, value) in [(2, 7), (3, 8)] {
        world.with_cluster(id(n), |cluster, _| cluster.digest(LogIndex(1024), value));
    }
    world.run_ms(1000);
    let reports = |n| {
        let ours = |&&(_, server, level, ref text): &&(Tick, ServerId, LogLevel, String)| {
            server == id(n) && level == LogLevel::Error && text.contains("differs from ours at index 1024")
        };
        world.events.iter().filter(ours).count()
    };
    assert_eq!((reports(1), reports(2), reports(3)), (1, 1, 2));
}

#[test]
fn ring_election_tokens_pass_between_neighbors() {
    let mut world = World::settled(4, Election::Lcr, LeaderMode::Sticky, 16);
    world.events.clear();
    world.kill(id(4));
    world.run_until(1000, |world| world.leader().is_some());
    assert_eq!(world.leader(), Some(id(3)));
    let hop = |origin: usize, hop: usize, to: usize| {
        world.events.iter().any(|(_, _, level, text)| {
            *level == LogLevel::Debug
                && text.contains(&format!("token of s{origin} "))
                && text.contains(&format!("hop {hop}, "))
                && text.ends_with(&format!("to s{to}"))
        })
    };
    assert!(hop(3, 1, 1) && hop(3, 2, 2) && hop(3, 3, 3), "{:#?}", world.events);
    assert!(world.logged("token of s3 has returned"));
    assert!(!hop(1, 2, 3), "s2 must not forward a token that is worse than its own");
}

#[test]
fn lagging_follower_is_served_from_disk() {
    let mut world = World::settled(3, Election::Highest, LeaderMode::Sticky, 17);
    world.kill(id(1));
    for _ in 0..200 {
        world.propose(id(3), "while it was away");
        world.run_ms(1);
    }
    // The leader's cache is empty after a restart, so every entry must be read from disk.
    world.run_ms(100);
    for n in [3, 2] {
        world.kill(id(n));
        world.start(id(n));
    }
    world.run_until(3000, |world| world.leader().is_some());
    world.start(id(1));
    world.run_ms(1000);
    assert_eq!(world.cluster(id(1)).last(), world.cluster(id(2)).last());
}

#[test]
fn single_server_forms_elects_and_commits() {
    let mut world = World::new(config(1, Election::Lcr, LeaderMode::Preferred), 18);
    world.start(id(1));
    let elapsed = world.run_until(1000, |world| world.leader().is_some());
    assert!(elapsed < Span::from_ms(50), "{elapsed:?}");
    world.run_ms(10);
    world.propose(id(1), "alone").unwrap();
    world.read(id(1));
    world.run_ms(10);
    assert_eq!(world.cluster(id(1)).commit(), LogIndex(3));
    assert_eq!(world.servers[&id(1)].reads_done, 1);
}

#[test]
fn leader_low_on_disk_space_transfers_leadership_and_regains_it_later() {
    let mut world = World::formed(3, Election::Highest, LeaderMode::Preferred, 3);
    let (high, next) = (id(3), id(2));
    world.run_until(3_000, |world| world.leader() == Some(high));
    assert_eq!(world.leader(), Some(high));
    let term = world.cluster(high).term();
    world.with_cluster(high, |cluster, now| cluster.set_has_disk_space(now, false));
    world.run_until(5_000, |world| world.leader() == Some(next));
    assert_eq!(world.leader(), Some(next));
    // A single election was enough, with no failure detection involved.
    assert_eq!(world.cluster(next).term(), term.next());
    world.run_ms(10_000);
    assert_eq!(world.leader(), Some(next), "a server that is low on disk space must not be preferred");
    world.with_cluster(high, |cluster, now| cluster.set_has_disk_space(now, true));
    world.run_until(10_000, |world| world.leader() == Some(high));
    assert_eq!(world.leader(), Some(high));
}

#[test]
fn leader_stays_if_all_servers_are_low_on_disk_space() {
    let mut world = World::formed(3, Election::Highest, LeaderMode::Preferred, 4);
    world.run_until(3_000, |world| world.leader().is_some());
    let leader = world.leader().expect("a leader");
    for server in world.ids() {
        world.with_cluster(server, |cluster, now| cluster.set_has_disk_space(now, false));
    }
    let term = world.cluster(leader).term();
    world.run_ms(10_000);
    assert_eq!((world.leader(), world.cluster(leader).term()), (Some(leader), term));
    // A failed leader is still replaced.
    world.kill(leader);
    world.run_until(10_000, |world| world.leader().is_some_and(|other| other != leader));
    assert!(world.leader().is_some_and(|other| other != leader));
}

#[test]
fn server_that_cannot_apply_leads_only_until_another_has_caught_up() {
    let mut world = World::settled(3, Election::Highest, LeaderMode::Preferred, 19);
    world.with_cluster(id(2), |cluster, now| cluster.set_fit(now, false));
    world.kill(id(1));
    let sent = world.propose(id(3), "only two have it").unwrap();
    world.run_until(1000, |world| world.committed.contains_key(&sent));
    world.run_ms(10);
    world.kill(id(3));
    world.start(id(1));
    world.run_until(10_000, |world| world.leader() == Some(id(2)));
    world.run_until(10_000, |world| world.leader() == Some(id(1)));
    assert!(world.cluster(id(1)).last().index > sent);
    world.run_ms(10_000);
    assert_eq!(world.leader(), Some(id(1)));
}

#[test]
fn failed_leadership_transfers_back_off() {
    let mut world = World::new(config(3, Election::Highest, LeaderMode::Preferred), 20);
    // Drop all datagrams, so that the other servers never learn that s3 is low on disk space.
    world.fault_rates.lose_datagram = 100;
    (1..=3).for_each(|n| world.start(id(n)));
    world.run_until(5_000, |world| world.leader() == Some(id(3)));
    world.with_cluster(id(3), |cluster, now| cluster.set_has_disk_space(now, false));
    world.run_until(5_000, |world| world.leader() == Some(id(2)));
    world.events.clear();
    let mut failed_transfers = || {
        world.run_ms(30_000);
        let events = std::mem::take(&mut world.events);
        let is_timeout = |text: &str| text.contains("leadership transfer to s3 timed out");
        events.iter().filter(|(_, _, _, text)| is_timeout(text)).count()
    };
    let (first, second) = (failed_transfers(), failed_transfers());
    assert!(first > second && second > 0, "{first}, then {second}");
}

#[test]
fn manually_chosen_leader_stays_for_a_minute() {
    for seed in 0..scaled(20) {
        let mut world = World::settled(3, Election::Highest, LeaderMode::Preferred, seed);
        let start_transfer = |world: &mut World| {
            world.with_cluster(id(3), |cluster, now| cluster.transfer_leadership(now, id(1), "ann asked"))
        };
        assert_eq!(start_transfer(&mut world), Some(true));
        assert_eq!(start_transfer(&mut world), Some(false), "a transfer is already in progress");
        let elapsed = world.run_until(1_000, |world| world.leader() == Some(id(1)));
        assert!(elapsed < Span::from_ms(100), "seed {seed}: {elapsed:?}");
        world.run_ms(50_000);
        assert_eq!(world.leader(), Some(id(1)), "seed {seed}: {:#?}", world.recent_events());
        world.run_until(30_000, |world| world.leader() == Some(id(3)));
    }
}
