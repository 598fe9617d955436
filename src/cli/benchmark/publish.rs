//! The publish benchmark posts messages as fast as they are acknowledged, or at a fixed rate.

use super::connections::TargetCluster;
use super::meter::Meter;
use super::net::{Load, Net};
use super::report::BenchReport;
use super::schedule::{Interruption, RateSchedule, SECOND};
use super::writers::{MessageSpec, Writers};
use super::{BenchContext, BenchError, ClusterAccess};
use crate::cli::args::bench::Publish;
use crate::cli::commands::render::count;

/// How long to wait for outstanding acknowledgments after the run ends, in nanoseconds.
const DRAIN_TIMEOUT: u64 = 30 * SECOND;

/// The publish workload. In closed-loop mode it posts one message per acknowledgment.
struct PublishLoad {
    writers: Writers,
    /// The in-flight limit of each writer. Zero in open-loop mode, where the schedule triggers the posts.
    shares: Vec<u64>,
    count: u64,
    end: u64,
}

impl Load for PublishLoad {
    fn hear(&mut self, link: usize, body: &[u8], now: u64) -> Result<(), BenchError> {
        self.writers.on_response(link, body, now, |_| Ok(()))
    }

    fn fill(&mut self, link: usize, now: u64, out: &mut Vec<u8>) {
        self.writers.resend(link, out);
        let share = self.shares.get(link).copied().unwrap_or(0);
        while now < self.end && self.writers.sent < self.count && self.writers.outstanding(link) < share {
            self.writers.post(link, now, out);
        }
    }
}

/// Runs the publish benchmark.
pub fn run(mut setup: BenchContext, access: ClusterAccess, args: &Publish) -> Result<BenchReport, BenchError> {
    let cluster = TargetCluster::discover(access, setup.timeout)?;
    let mut net = Net::start(cluster.access.trust.clone())?;
    let texts = MessageSpec {
        rooms: (1..=args.rooms).map(|n| format!("bench-{n}")).collect(),
        size: args.size,
        stamped: false,
    };
    let connections = args.connections;
    let writers = Writers::open(&mut net, &cluster, connections, &texts)?;
    let meter = Meter::start(&cluster);

    let start = net.now();
    let end = match args.seconds {
        Some(span) => Net::end_of(start, span),
        None => u64::MAX,
    };
    // Split the in-flight limit evenly. The first connections get one extra each if there is a remainder.
    let share = |n| (args.in_flight / connections + usize::from(n < args.in_flight % connections)) as u64;
    let mut load = PublishLoad {
        writers,
        shares: (0..connections).map(|n| if args.rate.is_some() { 0 } else { share(n) }).collect(),
        count: args.count.unwrap_or(u64::MAX),
        end,
    };
    let mut schedule = args.rate.map(|rate| RateSchedule::new(start, rate));
    let mut interruption = Interruption::default();
    setup.progress.begin();
    for link in 0..connections {
        net.send(link, |out| load.fill(link, start, out))?;
    }
    loop {
        let now = net.now();
        if net.interrupted() && interruption.on_interrupt(now, &mut load.end, &mut schedule) {
            break;
        }
        let due = schedule.as_ref().is_some_and(|schedule| schedule.due() < load.end);
        let is_done = (now >= load.end && !due) || load.writers.sent >= load.count;
        let mut wake = None;
        if let Some(schedule) = schedule.as_mut().filter(|_| !is_done)
            && load.writers.post_due(&mut net, schedule, load.end)?
        {
            wake = Some(schedule.due());
        }
        if is_done && load.writers.all_acknowledged() {
            break;
        }
        if now > load.end.saturating_add(DRAIN_TIMEOUT) {
            break;
        }
        load.writers.resend_on_timeout(&mut net, now)?;
        net.poll_once(wake, &mut load)?;
        setup.progress.tick(load.writers.acknowledged, "messages");
    }
    setup.progress.end();
    let usage = meter.stop();
    let writers = load.writers;
    let mut report = BenchReport::new("publish", &cluster, usage);
    let mode = match args.rate {
        Some(rate) => format!("{rate} per second"),
        None => format!("{} in flight", args.in_flight),
    };
    let connections = count(connections as u64, "connection", "connections");
    report.setup(&format!("{} bytes, {mode}, {connections}, {}", args.size, count(args.rooms as u64, "room", "rooms")));
    report.messages(writers.acknowledged, writers.last.saturating_sub(start));
    report.latency("from send to acknowledgment", &writers.latencies);
    if args.rate.is_some() {
        report.late(&writers.late);
    }
    report.resent(writers.resent);
    report.unposted(interruption.unposted);
    let expected = writers.sent + schedule.map_or(0, |schedule| schedule.remaining(load.end));
    if writers.acknowledged != expected {
        let missing = expected - writers.acknowledged;
        report.problem(format!("{missing} of {expected} messages were not acknowledged"));
        return Ok(report);
    }
    writers.close(&mut net)?;
    Ok(report)
}
