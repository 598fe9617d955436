//! The publish benchmark posts messages as fast as they are acknowledged, or at a fixed rate.

use super::crew::Cluster;
use super::meter::Meter;
use super::net::{Load, Net};
use super::pace::{Cut, Pace, SECOND};
use super::report::Report;
use super::writers::{Texts, Writers};
use super::{Setup, Trouble};
use crate::cli::bench::Publish;

/// The timeout for the final acknowledgments.
const PATIENCE: u64 = 30 * SECOND;

/// The publish workload. In closed-loop mode it posts one message per acknowledgment.
struct Loop {
    writers: Writers,
    /// The in-flight limit of each writer. Zero in open-loop mode, where the schedule triggers the posts.
    shares: Vec<u64>,
    count: u64,
    end: u64,
}

impl Load for Loop {
    fn hear(&mut self, link: usize, body: &[u8], now: u64) -> Result<(), Trouble> {
        self.writers.hear(link, body, now, |_| Ok(()))
    }

    fn fill(&mut self, link: usize, now: u64, out: &mut Vec<u8>) {
        self.writers.post_again(link, out);
        let share = self.shares.get(link).copied().unwrap_or(0);
        while now < self.end && self.writers.sent < self.count && self.writers.outstanding(link) < share {
            self.writers.post(link, now, out);
        }
    }
}

/// Runs the publish benchmark.
pub fn run(mut setup: Setup<'_>, asked: &Publish) -> Result<Report, Trouble> {
    let cluster = Cluster::find(&setup)?;
    let mut net = Net::start(setup.trust.clone())?;
    let texts =
        Texts { rooms: (1..=asked.rooms).map(|n| format!("bench-{n}")).collect(), size: asked.size, stamped: false };
    let connections = asked.connections;
    let writers = Writers::open(&mut net, &setup, &cluster, connections, &texts)?;
    let meter = Meter::start(&cluster, setup.timeout, &setup.trust);

    let start = net.now();
    let end = match asked.seconds {
        Some(span) => Net::end_of(start, span),
        None => u64::MAX,
    };
    // The remainder goes to the first connections.
    let share = |n| (asked.in_flight / connections + usize::from(n < asked.in_flight % connections)) as u64;
    let mut load = Loop {
        writers,
        shares: (0..connections).map(|n| if asked.rate.is_some() { 0 } else { share(n) }).collect(),
        count: asked.count.unwrap_or(u64::MAX),
        end,
    };
    let mut pace = asked.rate.map(|rate| Pace::new(start, rate));
    let mut cut = Cut::default();
    setup.progress.begin();
    for link in 0..connections {
        net.send(link, |out| load.fill(link, start, out))?;
    }
    loop {
        let now = net.now();
        if net.interrupted() && cut.make(now, &mut load.end, &mut pace) {
            break;
        }
        let due = pace.as_ref().is_some_and(|pace| pace.due() < load.end);
        let over = (now >= load.end && !due) || load.writers.sent >= load.count;
        let mut wake = None;
        if let Some(pace) = pace.as_mut().filter(|_| !over)
            && load.writers.keep_pace(&mut net, pace, load.end)?
        {
            wake = Some(pace.due());
        }
        if over && load.writers.is_quiet() {
            break;
        }
        if now > load.end.saturating_add(PATIENCE) {
            break;
        }
        load.writers.nudge(&mut net, now)?;
        net.turn(wake, &mut load)?;
        setup.progress.tick(load.writers.acknowledged, "messages");
    }
    setup.progress.end();
    let spent = meter.stop();
    let writers = load.writers;
    let mut report = Report::new("publish", &cluster, spent);
    let how = match asked.rate {
        Some(rate) => format!("{rate} per second"),
        None => format!("{} in flight", asked.in_flight),
    };
    let (size, rooms) = (asked.size, asked.rooms);
    report.setup(&format!("{size} bytes, {how}, {connections} connections, {rooms} rooms"));
    report.messages(writers.acknowledged, writers.last.saturating_sub(start));
    report.latency("from send to acknowledgment", &writers.latencies);
    if asked.rate.is_some() {
        report.late(&writers.late);
    }
    report.repeated(writers.repeated);
    report.unposted(cut.unposted);
    let wanted = writers.sent + pace.map_or(0, |pace| pace.left(load.end));
    if writers.acknowledged != wanted {
        let missing = wanted - writers.acknowledged;
        report.problem(format!("{missing} of {wanted} messages were not acknowledged"));
        return Ok(report);
    }
    writers.close(&mut net)?;
    Ok(report)
}
