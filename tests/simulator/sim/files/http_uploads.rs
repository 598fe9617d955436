//! HTTP uploads whose server fails must not keep their user from uploading elsewhere.

use std::sync::Arc;

use syncnet::client::core::proxy_session::ProxyMessage;
use syncnet::internals::{finish_http_upload, start_http_upload};
use syncnet::model::{ErrorCode, KeySecret, Notice, Outcome, Response, RoomOrdering};
use syncnet::types::{ConnId, Origin, Span};

use crate::sim::plan::Plan;
use crate::sim::world::World;

/// Starts an upload, or finishes it if `is_last`. Returns the result.
fn step(world: &mut World, at: usize, upload: u64, is_last: bool) -> Outcome {
    let (now, conn) = (world.servers[at].clock.now(world.now).tick, ConnId((1 << 40) + upload));
    let pool = &mut world.servers[at].process.as_mut().expect("a running server").proxy_sessions;
    if is_last {
        finish_http_upload(pool, now, conn);
    } else {
        let notice = Notice { text: format!("upload {upload}").into(), ..Notice::default() };
        let (room, key, origin) = ("lobby".to_string(), KeySecret::default(), Origin(0));
        start_http_upload(
            pool,
            now,
            conn,
            ProxyMessage { report: None, author: "web", room, notice, dedup: None, key, origin },
        );
    }
    world.wake_server(at);
    wait(world, 500);
    match world.take_responses().into_iter().rfind(|received| received.conn == conn).map(|it| it.response) {
        Some(Response::Acks(acks)) => acks[0].outcome.clone(),
        Some(Response::Refused { code, .. }) => Outcome::Refused(code),
        other => panic!("upload {upload}: {other:?}"),
    }
}

#[track_caller]
fn wait(world: &mut World, ms: u64) {
    assert!(world.run_for(Span::from_ms(ms)), "{:?}", world.failure);
}

/// Posts a file at the victim, and starts seven uploads there and upload 8 at the second server.
fn world_at_the_limit(victim: usize, ordering: RoomOrdering) -> World {
    let mut plan = Plan { has_files: true, ..Plan::fault_free(3) };
    let config = Arc::make_mut(&mut plan.config);
    (config.ordering, config.log.checkpoint_every) = (ordering, 3);
    let mut world = World::new(plan);
    world.take_responses();
    (0..3).for_each(|at| world.start(at));
    wait(&mut world, 2_000);
    step(&mut world, victim, 0, false);
    assert!(matches!(step(&mut world, victim, 0, true), Outcome::Posted { .. }));
    for upload in 1..=8 {
        step(&mut world, if upload < 8 { victim } else { 1 }, upload, false);
    }
    assert_eq!(step(&mut world, 1, 9, false), Outcome::Refused(ErrorCode::TooManyUploads));
    world
}

#[test]
fn only_the_uploads_of_a_failed_server_are_freed() {
    for (victim, ordering) in [(0, RoomOrdering::Leader), (2, RoomOrdering::Leader), (0, RoomOrdering::Home)] {
        for (fault, within_ms) in [("restart", 2_000), ("kill", 4_000), ("pause", 10_000)] {
            let mut world = world_at_the_limit(victim, ordering);
            if fault == "pause" {
                world.pause(victim)
            } else {
                world.kill(victim)
            }
            if fault == "restart" {
                world.start(victim);
            }
            wait(&mut world, within_ms);
            assert_eq!(world.oracle.model().file_holders().count(), 2, "{fault} of {victim}");
            assert!(matches!(step(&mut world, 1, 10, false), Outcome::Reserved { .. }));
            assert!(matches!(step(&mut world, 1, 8, true), Outcome::Posted { .. }));
            if fault == "pause" {
                world.resume(victim);
                wait(&mut world, 8_000);
                assert_eq!(step(&mut world, victim, 1, true), Outcome::Refused(ErrorCode::Busy));
            }
        }
    }
}

#[test]
fn uploads_survive_a_reset_link_but_not_a_restart_from_checkpoints() {
    let mut world = world_at_the_limit(0, RoomOrdering::Leader);
    world.reset_link(0, 2);
    wait(&mut world, 10_000);
    assert_eq!(world.oracle.model().file_holders().count(), 9);
    (0..3).for_each(|at| world.power_cut(at));
    (0..3).for_each(|at| world.start(at));
    wait(&mut world, 3_000);
    assert_eq!(world.oracle.model().file_holders().count(), 1);
}
