//! Posts through one chosen server, as an HTTP client without failover does.

use std::collections::BTreeMap;

use syncnet::client::core::proxy_session::ProxyMessage;
use syncnet::model::{KeySecret, Notice, Outcome, Response};
use syncnet::types::{ConnId, Origin, Span, Tick};
use syncnet::util::rng::Rng;

use crate::sim::clock::Clock;
use crate::sim::world::World;

/// How long a write may take, including an election, on a local network.
pub const WRITE_TIMEOUT: Span = Span::from_ms(6_000);

fn post(world: &mut World, at: usize, padding: usize) -> ConnId {
    world.conn_count += 1;
    let (conn, now) = (ConnId(world.conn_count), world.servers[at].clock.now(world.now).tick);
    let notice = Notice { text: format!("test {}{}", conn.0, ".".repeat(padding)).into(), ..Notice::default() };
    let (room, key) = ("tests".to_string(), KeySecret::default());
    let message = ProxyMessage { report: None, author: "web", room, notice, dedup: None, key, origin: Origin(0) };
    if let Some(process) = &mut world.servers[at].process {
        process.proxy_sessions.post(now, conn, message);
        world.wake_server(at);
    }
    conn
}

/// Posts through a random server, without waiting for the result.
pub fn post_in_background(world: &mut World, rng: &mut Rng, padding: usize) {
    let at = *rng.pick(&world.in_service()).expect("a server");
    post(world, at, padding);
}

/// Allows four round trips each for detecting a failure, for the election and for the post.
fn write_deadline(world: &World) -> Tick {
    world.now.after(WRITE_TIMEOUT).after(world.net.routes.longest_round_trip().times(12))
}

/// Posts through each server, none of which may reject it. Returns the longest time.
pub fn write_once(world: &mut World, servers: &[usize]) -> Result<Span, String> {
    let mut pending: BTreeMap<ConnId, usize> = servers.iter().map(|&at| (post(world, at, 0), at)).collect();
    let (started, deadline) = (world.now, write_deadline(world));
    while !pending.is_empty() {
        ensure!(world.run_for(Span::from_ms(50)) && world.now < deadline, "posts get no response: {pending:?}");
        for received in world.take_responses() {
            let (Some(at), response) = (pending.remove(&received.conn), received.response) else { continue };
            let is_posted =
                matches!(&response, Response::Acks(acks) if matches!(acks[0].outcome, Outcome::Posted { .. }));
            ensure!(is_posted, "a post through {} has failed: {response:?}", world.servers[at].id);
        }
    }
    Ok(world.now.since(started))
}

/// Posts through each server, and retries rejections. Returns those that acknowledged, with the error of the message's time.
pub fn write_through(world: &mut World, servers: &[usize]) -> BTreeMap<usize, u64> {
    let mut pending: BTreeMap<ConnId, usize> = servers.iter().map(|&at| (post(world, at, 0), at)).collect();
    let (deadline, mut written) = (write_deadline(world), BTreeMap::new());
    while !pending.is_empty() && world.now < deadline && world.run_for(Span::from_ms(100)) {
        for received in world.take_responses() {
            let Some(at) = pending.remove(&received.conn) else { continue };
            if let Response::Acks(acks) = received.response
                && let Some(Outcome::Posted { time_ms, .. }) = acks.first().map(|ack| &ack.outcome)
            {
                written.insert(at, time_ms.abs_diff(Clock::new().now(world.now).wall_ms));
            } else {
                pending.insert(post(world, at, 0), at);
            }
        }
    }
    world.log_trace(|| format!("of the writes through {servers:?}, {:?} were acknowledged", written.keys()));
    written
}
