//! Tests of commits at a follower, and of the reads that must see them.

use super::harness::{World, id};
use crate::config::{Election, LeaderMode};
use crate::types::{LogIndex, Span};

/// Returns a cluster led by its last server, which has proposed an entry that no follower can sync for a while.
fn with_stalled_followers(servers: usize, stall_ms: u64) -> (World, LogIndex) {
    let mut world = World::settled(servers, Election::Highest, LeaderMode::Sticky, 1);
    (1..servers).for_each(|n| world.stall(id(n), Span::from_ms(stall_ms)));
    let index = world.propose(id(servers), "a").unwrap();
    world.run_ms(30);
    (world, index)
}

#[test]
fn a_follower_commits_before_the_leader_only_if_the_two_are_a_quorum() {
    for (servers, is_first) in [(2, true), (3, true), (4, false), (5, false)] {
        let (mut world, index) = with_stalled_followers(servers, 50);
        world.run_until(200, |world| world.committed.contains_key(&index));
        assert_eq!(world.cluster(id(servers)).commit() < index, is_first, "{servers} servers");
    }
}

#[test]
fn a_read_waits_for_an_entry_that_a_silent_follower_may_have_committed() {
    let (mut world, index) = with_stalled_followers(3, 50);
    world.stall(id(2), Span::from_ms(200));
    world.cut(id(1), id(3));
    world.run_until(100, |world| world.cluster(id(1)).commit() == index);
    world.read(id(3));
    world.run_ms(100);
    assert_eq!((world.reads_waiting(id(3)), world.servers[&id(3)].reads_done), (1, 0));
    // The harness checks the read index.
    world.run_until(200, |world| world.servers[&id(3)].reads_done == 1);
}

#[test]
fn reads_continue_while_no_follower_can_write() {
    let (mut world, index) = with_stalled_followers(3, 1_000);
    world.ids().into_iter().for_each(|server| world.read(server));
    world.run_until(50, |world| world.servers.values().all(|server| server.reads_done == 1));
    assert!(!world.committed.contains_key(&index));
}
