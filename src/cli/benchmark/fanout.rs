//! The fan-out benchmark: one writer and many readers in one room. Messages are posted at a fixed rate, or as fast as
//! they reach all readers.

use super::connections::{TargetCluster, subscribe, unsubscribe};
use super::frames::Delivered;
use super::meter::Meter;
use super::net::{Load, Net, decode};
use super::report::{BenchReport, Latencies};
use super::schedule::{Interruption, RateSchedule, SECOND};
use super::window::{DeliveryError, DeliveryWindow};
use super::writers::{MessageSpec, WINDOW_MAX, Writers, stamp_of};
use super::{BenchContext, BenchError, ClusterAccess};
use crate::cli::args::bench::Fanout;
use crate::cli::commands::render::count;
use crate::model::{EventKind, Response};
use crate::types::{Position, RoomId};

/// How long to wait for outstanding deliveries after the run ends, in nanoseconds.
const DRAIN_TIMEOUT: u64 = 60 * SECOND;
/// In closed-loop mode, latency is measured for only one in this many deliveries, because there are millions per
/// second. At a fixed rate, every delivery is measured.
const LATENCY_SAMPLE_INTERVAL: u64 = 61;
/// One in this many deliveries is fully decoded and compared with what was sent.
const VERIFY_SAMPLE_INTERVAL: u64 = 1021;

/// The state of a fan-out run.
struct FanoutLoad {
    writers: Writers,
    window: DeliveryWindow,
    room: RoomId,
    /// The position of the first message.
    first: Position,
    size: usize,
    sample_interval: u64,
    deliveries: u64,
    last: u64,
    latencies: Latencies,
}

impl FanoutLoad {
    /// Returns the number of messages that have reached every reader.
    fn fully_delivered(&self) -> u64 {
        self.window.lowest().0 - self.first.0
    }

    fn on_delivery(&mut self, reader: usize, body: &[u8], now: u64) -> Result<(), BenchError> {
        let Some(event) = Delivered::parse(body).filter(|event| event.room == self.room) else {
            return match decode(body)? {
                Response::Gap { positions, .. } => Err(BenchError::unexpected(format!(
                    "a reader fell behind: positions up to {} are no longer retained",
                    positions.1
                ))),
                _ => Ok(()),
            };
        };
        self.window.record(reader, event.position).map_err(|error| {
            BenchError::unexpected(match error {
                DeliveryError::Lost(from) => {
                    format!(
                        "reader {} received position {} but missed positions starting at {from}",
                        reader + 1,
                        event.position
                    )
                }
                DeliveryError::Repeated(position) => {
                    format!("reader {} received position {position} twice", reader + 1)
                }
            })
        })?;
        self.deliveries += 1;
        self.last = now;
        if self.deliveries.is_multiple_of(self.sample_interval) {
            let due = event.message().and_then(|(_, text)| stamp_of(text));
            let due = due.ok_or_else(|| unexpected_message(event.position))?;
            self.latencies.record(now.saturating_sub(due));
        }
        if self.deliveries.is_multiple_of(VERIFY_SAMPLE_INTERVAL) {
            let as_sent = match decode(body)? {
                Response::Item(full) => {
                    full.position == event.position
                        && self.writers.user() == Some(&full.user)
                        && matches!(&full.what, EventKind::Message(text) if text.len() == self.size && stamp_of(text.as_bytes()).is_some())
                }
                _ => false,
            };
            if !as_sent {
                return Err(unexpected_message(event.position));
            }
        }
        Ok(())
    }
}

fn unexpected_message(position: impl std::fmt::Display) -> BenchError {
    BenchError::unexpected(format!(
        "unexpected message at position {position} of bench-fanout; is another benchmark running?"
    ))
}

impl Load for FanoutLoad {
    fn hear(&mut self, link: usize, body: &[u8], now: u64) -> Result<(), BenchError> {
        let writers = self.writers.len();
        if link >= writers {
            return self.on_delivery(link - writers, body, now);
        }
        let (first, before) = (self.first, self.writers.acknowledged);
        let mut expected = Position(first.0 + before);
        self.writers.on_response(link, body, now, |posted| {
            if posted.position != expected {
                return Err(unexpected_message(posted.position));
            }
            expected = expected.next();
            Ok(())
        })
    }

    fn fill(&mut self, link: usize, _now: u64, out: &mut Vec<u8>) {
        self.writers.resend(link, out);
    }
}

/// Runs the fan-out benchmark.
pub fn run(mut setup: BenchContext, access: ClusterAccess, args: &Fanout) -> Result<BenchReport, BenchError> {
    let cluster = TargetCluster::discover(access, setup.timeout)?;
    let mut net = Net::start(cluster.access.trust.clone())?;
    let texts = MessageSpec { rooms: vec!["bench-fanout".to_string()], size: args.size, stamped: true };
    let writers = Writers::open(&mut net, &cluster, 1, &texts)?;
    let (Some(room), Some(before)) = (writers.room(), writers.start_positions.first().copied()) else {
        return Err(BenchError::failed("cannot create the benchmark room"));
    };
    setup.progress.show(&format!("connecting {} readers", args.readers));
    let readers = cluster.connect(&mut net, args.readers)?;
    let first = before.next();
    subscribe(&mut net, &readers, &[(room, before)])?;
    let meter = Meter::start(&cluster);

    let start = net.now();
    let mut end = Net::end_of(start, args.seconds);
    let mut load = FanoutLoad {
        writers,
        window: DeliveryWindow::new(args.readers, first),
        room,
        first,
        size: args.size,
        sample_interval: if args.rate.is_some() { 1 } else { LATENCY_SAMPLE_INTERVAL },
        deliveries: 0,
        last: start,
        latencies: Latencies::new(),
    };
    let mut schedule = args.rate.map(|rate| RateSchedule::new(start, rate));
    let mut interruption = Interruption::default();
    setup.progress.begin();
    loop {
        let now = net.now();
        if net.interrupted() && interruption.on_interrupt(now, &mut end, &mut schedule) {
            break;
        }
        let is_done = now >= end && schedule.as_ref().is_none_or(|schedule| schedule.due() >= end);
        let mut wake = None;
        if !is_done {
            if let Some(schedule) = &mut schedule {
                if load.writers.post_due(&mut net, schedule, end)? {
                    wake = Some(schedule.due());
                }
            } else {
                let free = args.outstanding.saturating_sub(load.writers.sent - load.fully_delivered());
                let free = free.min(WINDOW_MAX.saturating_sub(load.writers.outstanding(0)));
                if free > 0 {
                    net.send(0, |out| (0..free).for_each(|_| load.writers.post(0, now, out)))?;
                }
            }
        }
        if is_done && load.writers.all_acknowledged() && load.fully_delivered() == load.writers.sent {
            break;
        }
        if now > end.saturating_add(DRAIN_TIMEOUT) {
            break;
        }
        load.writers.resend_on_timeout(&mut net, now)?;
        net.poll_once(wake, &mut load)?;
        setup.progress.tick(load.deliveries, "deliveries");
    }
    setup.progress.end();
    let usage = meter.stop();
    let mode = match args.rate {
        Some(rate) => format!("{rate} messages per second"),
        None => format!("{} messages outstanding", args.outstanding),
    };
    let mut report = BenchReport::new("fanout", &cluster, usage);
    report.setup(&format!("{}, {} bytes, {mode}", count(args.readers as u64, "reader", "readers"), args.size));
    report.messages(load.writers.acknowledged, load.last.saturating_sub(start));
    report.deliveries(load.deliveries);
    let description = match load.sample_interval {
        1 => "from send to delivery".to_string(),
        sample_interval => format!("from send to delivery, sampled 1 in {sample_interval}"),
    };
    report.latency(&description, &load.latencies);
    if args.rate.is_some() {
        report.late(&load.writers.late);
    }
    report.resent(load.writers.resent);
    report.unposted(interruption.unposted);
    let posts = load.writers.sent + schedule.map_or(0, |schedule| schedule.remaining(end));
    let expected = posts * args.readers as u64;
    if load.deliveries != expected || load.writers.acknowledged != posts {
        report.problem(format!(
            "{} of {expected} deliveries and {} of {posts} acknowledgments received",
            load.deliveries, load.writers.acknowledged
        ));
        return Ok(report);
    }
    unsubscribe(&mut net, &readers, &[(room, before)])?;
    load.writers.close(&mut net)?;
    Ok(report)
}
