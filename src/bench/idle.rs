//! The idle benchmark measures what idle connections subscribed to a room cost a server.

use std::time::{Duration, Instant};

use super::crew::{Cluster, Session, close, join, rooms, subscribe, unsubscribe};
use super::meter::Meter;
use super::net::{Load, Net};
use super::report::Report;
use super::{Setup, Trouble, seconds};
use crate::cli::bench::Idle;

const ROOM: &str = "bench-idle";
/// The delay after the last subscription, which lets servers release buffers needed only during setup.
const SETTLE: Duration = Duration::from_millis(500);

/// A load that discards everything it receives.
struct Nothing;

impl Load for Nothing {
    fn hear(&mut self, _: usize, _: &[u8], _: u64) -> Result<(), Trouble> {
        Ok(())
    }
}

/// Idles for `time`. Returns false if interrupted.
fn rest(net: &mut Net, time: Duration) -> Result<bool, Trouble> {
    let end = Instant::now() + time;
    while Instant::now() < end {
        net.turn(None, &mut Nothing)?;
        if net.interrupted() {
            return Ok(false);
        }
    }
    Ok(true)
}

/// Runs the idle benchmark.
pub fn run(mut setup: Setup<'_>, asked: &Idle) -> Result<Report, Trouble> {
    let cluster = Cluster::find(&setup)?;
    let mut net = Net::start(setup.trust.clone())?;
    let mut meter = Meter::start(&cluster, setup.timeout, &setup.trust);
    setup.progress.begin();
    setup.progress.say(&format!("connecting {} clients", asked.connections));
    let links = cluster.connect(&mut net, asked.connections)?;
    let mut sessions = Session::open(&mut net, &setup, &links)?;
    let Some((link, session)) = links.first().copied().zip(sessions.first_mut()) else {
        return Err(Trouble::failed("no connection was established"));
    };
    rooms(&mut net, link, session, &[ROOM.to_string()])?;
    setup.progress.say(&format!("joining with {} clients", asked.connections));
    join(&mut net, &links, &mut sessions, ROOM)?;
    // Subscribe only after everyone has joined. Otherwise each client would be notified of every later join.
    let found = match sessions.first_mut() {
        Some(session) => rooms(&mut net, link, session, &[ROOM.to_string()])?,
        None => Vec::new(),
    };
    let Some(&(room, position)) = found.first() else {
        return Err(Trouble::failed("cannot create the benchmark room"));
    };
    subscribe(&mut net, &links, room, position.next())?;
    if !rest(&mut net, SETTLE)? {
        return Err(Trouble::interrupted());
    }
    // Exclude the CPU cost of the setup.
    meter.rest();
    setup.progress.say(&format!("{} clients idle", asked.connections));
    let begun = Instant::now();
    rest(&mut net, seconds(asked.seconds))?;
    let elapsed = begun.elapsed();
    let spent = meter.stop();
    setup.progress.end();
    let mut report = Report::new("idle", &cluster, spent);
    report.setup(&format!("{} connections, each with a session and subscribed to {ROOM}", asked.connections));
    report.idle(asked.connections, &cluster.targets, elapsed);
    // Unsubscribe before closing the sessions, for the same reason.
    unsubscribe(&mut net, &links, room)?;
    close(&mut net, &links, &mut sessions)?;
    Ok(report)
}
