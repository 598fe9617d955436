//! The idle benchmark: measures the server resources used by idle connections that are subscribed to a room.

use std::time::{Duration, Instant};

use super::connections::{BenchSession, TargetCluster, close, find_or_create_rooms, join, subscribe, unsubscribe};
use super::meter::Meter;
use super::net::{Load, Net};
use super::report::BenchReport;
use super::{BenchContext, BenchError, ClusterAccess, seconds};
use crate::cli::args::bench::Idle;
use crate::cli::commands::render::count;

const ROOM_MEMBERS: usize = 100;
/// How long to wait between subscribing and measuring, so that servers can release the buffers used during setup.
const SETTLE: Duration = Duration::from_millis(500);

/// A load that discards everything it receives.
struct IdleLoad;

impl Load for IdleLoad {
    fn hear(&mut self, _: usize, _: &[u8], _: u64) -> Result<(), BenchError> {
        Ok(())
    }
}

/// Idles for `time`. Returns false if interrupted.
fn idle_for(net: &mut Net, time: Duration) -> Result<bool, BenchError> {
    let end = Instant::now() + time;
    while Instant::now() < end {
        net.poll_once(None, &mut IdleLoad)?;
        if net.interrupted() {
            return Ok(false);
        }
    }
    Ok(true)
}

/// Runs the idle benchmark.
pub fn run(mut setup: BenchContext, access: ClusterAccess, args: &Idle) -> Result<BenchReport, BenchError> {
    let cluster = TargetCluster::discover(access, setup.timeout)?;
    let mut net = Net::start(cluster.access.trust.clone())?;
    let mut meter = Meter::start(&cluster);
    setup.progress.begin();
    setup.progress.show(&format!("connecting {} clients", args.connections));
    let links = cluster.connect(&mut net, args.connections)?;
    let mut sessions = BenchSession::open(&mut net, &cluster, &links)?;
    let Some((link, session)) = links.first().copied().zip(sessions.first_mut()) else {
        return Err(BenchError::failed("no connection was established"));
    };
    let names: Vec<_> = (1..=links.len().div_ceil(ROOM_MEMBERS)).map(|n| format!("bench-idle-{n}")).collect();
    let rooms = find_or_create_rooms(&mut net, link, session, &names)?;
    setup.progress.show(&format!("joining with {} clients", args.connections));
    // Subscribe first, so that the clients are notified of later joins, as real ones are.
    subscribe(&mut net, &links, &rooms)?;
    join(&mut net, &links, &mut sessions, &names)?;
    if !idle_for(&mut net, SETTLE)? {
        return Err(BenchError::interrupted());
    }
    // Exclude the CPU cost of the setup.
    meter.reset_cpu_baseline();
    setup.progress.show(&format!("{} clients idle", args.connections));
    let started = Instant::now();
    idle_for(&mut net, seconds(args.seconds))?;
    let elapsed = started.elapsed();
    let usage = meter.stop();
    setup.progress.end();
    let mut report = BenchReport::new("idle", &cluster, usage);
    let connections = count(args.connections as u64, "connection", "connections");
    report.setup(&format!("{connections}, each with a session, in rooms of {ROOM_MEMBERS}"));
    let targets: Vec<String> = cluster.targets.iter().map(|target| target.address.clone()).collect();
    report.idle(args.connections, &targets, elapsed);
    // Unsubscribe before closing the sessions. Otherwise each client would be notified as every other client leaves.
    unsubscribe(&mut net, &links, &rooms)?;
    close(&mut net, &links, &mut sessions)?;
    Ok(report)
}
