//! The failover benchmark measures how long acknowledgments stall when the leader is lost. It either starts its own
//! cluster and injects the failure, or observes a running cluster that is disrupted externally. The writer uses the
//! regular client library, because its reconnect time is part of the measurement.

use std::io::Write;
use std::sync::{Arc, Mutex, MutexGuard};
use std::thread::JoinHandle;
use std::time::{Duration, Instant};

use crossbeam_channel::{Receiver, Sender, after, bounded, select};

use super::gaps::Gaps;
use super::local_cluster::{LEADER, LocalCluster};
use super::report::BenchReport;
use super::schedule::{RateSchedule, SECOND};
use super::{BenchContext, BenchError, ClusterAccess, StepError, print_error, seconds};
use crate::cli::args::bench::Failover;
use crate::cli::commands;
use crate::cli::commands::render::count;
use crate::cli::commands::time::{now_ms, rfc3339};
use crate::client::core::calls::{Event, Options, Ticket, room_name};
use crate::client::key;
use crate::client::link::Client;
use crate::model::{ErrorCode, KeySecret, Operation, Outcome};
use crate::tls::trust::TlsConnector;
use crate::types::RoomId;

const ROOM: &str = "bench-failover";
/// The cluster counts as recovered when the latest acknowledgment arrived more than `RECOVERY_TIME` after the failure
/// and is less than `MAX_ACK_AGE` old. Both values are in nanoseconds.
const RECOVERY_TIME: u64 = SECOND;
const MAX_ACK_AGE: u64 = SECOND / 5;
/// The interval for polling the writer's statistics.
const POLL_INTERVAL: Duration = Duration::from_millis(20);
/// The timeout for each step of a run. A step normally takes about a second.
const TIMEOUT: Duration = Duration::from_secs(60);
/// A gap counts as a pause if it lasts at least `PAUSE_MIN` nanoseconds and at least `PAUSE_FACTOR` times the message
/// interval.
const PAUSE_MIN: u64 = 50_000_000;
const PAUSE_FACTOR: f64 = 10.0;

/// The statistics collected by the writer.
#[derive(Clone, Debug, Default)]
struct WriterStats {
    gaps: Gaps,
    submitted: u64,
    /// The number of messages that were not sent because the in-flight limit was reached.
    skipped: u64,
    /// The end time and duration of each completed pause, in nanoseconds.
    pauses: Vec<(u64, u64)>,
    errors: Vec<String>,
}

/// A client that posts at a constant rate on its own thread.
struct FailoverWriter {
    stats: Arc<Mutex<WriterStats>>,
    stop: Sender<()>,
    thread: Option<JoinHandle<()>>,
    start: Instant,
}

impl FailoverWriter {
    fn start(options: Options, trust: TlsConnector, rate: f64) -> Result<FailoverWriter, BenchError> {
        let failed = BenchError::failed;
        let (client, events) = Client::start(options, trust).map_err(failed)?;
        let stats = Arc::new(Mutex::new(WriterStats::default()));
        let (stop, stopped) = bounded(1);
        let start = Instant::now();
        let mut worker = WriterThread { client, events, stats: Arc::clone(&stats), start, rate, last: None };
        let thread = std::thread::Builder::new()
            .name("bench-writer".to_string())
            .spawn(move || worker.run(&stopped))
            .map_err(failed)?;
        Ok(FailoverWriter { stats, stop, thread: Some(thread), start })
    }

    fn stats(&self) -> MutexGuard<'_, WriterStats> {
        lock(&self.stats)
    }

    fn now(&self) -> u64 {
        nanoseconds(self.start)
    }

    /// Waits until acknowledgments are arriving again, at least `RECOVERY_TIME` after the time `since`.
    fn wait_for_acks(&self, since: u64, interrupts: &Receiver<()>) -> Result<(), StepError> {
        let deadline = Instant::now() + TIMEOUT;
        loop {
            if interrupts.recv_timeout(POLL_INTERVAL).is_ok() {
                return Err(StepError::Interrupted);
            }
            let stats = self.stats();
            if let Some(error) = stats.errors.first() {
                return Err(BenchError::unexpected(error.clone()).into());
            }
            let now = self.now();
            if stats.gaps.last().is_some_and(|last| last > since + RECOVERY_TIME && last + MAX_ACK_AGE > now) {
                return Ok(());
            }
            drop(stats);
            if Instant::now() > deadline {
                return Err(BenchError::no_response("no acknowledgments received for one minute").into());
            }
        }
    }

    /// Stops the writer once all submitted messages are acknowledged, and returns its statistics.
    fn finish(mut self) -> WriterStats {
        self.end();
        self.stats().clone()
    }

    fn end(&mut self) {
        let _ = self.stop.try_send(());
        if let Some(thread) = self.thread.take() {
            let _ = thread.join();
        }
    }
}

fn lock(stats: &Mutex<WriterStats>) -> MutexGuard<'_, WriterStats> {
    // The statistics cannot be left inconsistent, so poisoning can be ignored.
    stats.lock().unwrap_or_else(std::sync::PoisonError::into_inner)
}

fn nanoseconds(since: Instant) -> u64 {
    u64::try_from(since.elapsed().as_nanos()).unwrap_or(u64::MAX)
}

/// The state of the writer's thread.
struct WriterThread {
    client: Client,
    events: Receiver<Event>,
    stats: Arc<Mutex<WriterStats>>,
    start: Instant,
    rate: f64,
    /// The last acknowledged message.
    last: Option<Ticket>,
}

impl WriterThread {
    fn run(&mut self, stopped: &Receiver<()>) {
        let Some(room) = self.room(stopped) else { return };
        let mut schedule = RateSchedule::new(nanoseconds(self.start), self.rate);
        let mut stopping: Option<Instant> = None;
        loop {
            let now = nanoseconds(self.start);
            while stopping.is_none() && schedule.take(now).is_some() {
                self.submit(room);
            }
            {
                let stats = lock(&self.stats);
                let all_acknowledged = stats.gaps.count() == stats.submitted;
                let timed_out = stopping.is_some_and(|since| since.elapsed() > TIMEOUT);
                if stopping.is_some() && (all_acknowledged || timed_out || !stats.errors.is_empty()) {
                    break;
                }
            }
            let wait = match stopping {
                None => Duration::from_nanos(schedule.due().saturating_sub(now)),
                Some(_) => POLL_INTERVAL,
            };
            select! {
                recv(self.events) -> event => match event {
                    Ok(event) => self.event(event),
                    Err(_) => break,
                },
                recv(stopped) -> _ => stopping = stopping.or(Some(Instant::now())),
                recv(after(wait)) -> _ => {}
            }
        }
        self.client.close_and_wait(&self.events);
    }

    fn room(&mut self, stopped: &Receiver<()>) -> Option<RoomId> {
        let room = ROOM.to_string();
        self.client.submit(Operation::Create { room: room_name(&room), or_find: true }, None).ok()?;
        loop {
            select! {
                recv(self.events) -> event => match event.ok()? {
                    Event::Done { outcome: Outcome::Room { room, .. }, .. } => return Some(room),
                    event => self.event(event),
                },
                recv(stopped) -> _ => return None,
            }
        }
    }

    fn submit(&mut self, room: RoomId) {
        let text = "a message of syncnetctl bench failover".to_string();
        let dedup = None;
        let done = self.client.try_submit(Operation::Post { room, text: text.into(), dedup }, None);
        let mut stats = lock(&self.stats);
        match done {
            Ok(Some(_)) => stats.submitted += 1,
            Ok(None) => stats.skipped += 1,
            Err(ended) => stats.errors.push(ended.to_string()),
        }
    }

    fn event(&mut self, event: Event) {
        let now = nanoseconds(self.start);
        let mut stats = lock(&self.stats);
        match event {
            Event::Done { ticket, outcome: Outcome::Posted { .. }, .. } => {
                if self.last.is_some_and(|last| ticket <= last) {
                    stats.errors.push(format!("message {} was acknowledged again or out of order", ticket.0));
                }
                self.last = Some(ticket);
                let usual = (PAUSE_FACTOR / self.rate * SECOND as f64) as u64;
                if let Some(gap) = stats.gaps.record_ack(now).filter(|gap| *gap >= usual.max(PAUSE_MIN)) {
                    stats.pauses.push((now, gap));
                }
            }
            Event::Done { outcome, .. } => stats.errors.push(format!("a message was rejected: {outcome:?}")),
            Event::OpenRefused { code: ErrorCode::LoginNeeded, text } => {
                stats.errors.push(BenchError::denied(&text).text);
            }
            Event::OpenRefused { text, .. } => stats.errors.push(format!("request rejected: {text}")),
            Event::Unknown { .. } => stats.errors.push("the result of a message is unknown".to_string()),
            _ => {}
        }
    }
}

fn options(servers: Vec<String>, only: bool, KeySecret(key): KeySecret) -> Options {
    Options {
        is_guess: true,
        shows_key: false,
        servers,
        in_order: true,
        only,
        name: "bench-failover".to_string(),
        key,
        secret: key::session_secret(),
        agent: format!("syncnetctl bench {}", env!("CARGO_PKG_VERSION")),
    }
}

/// Runs the failover benchmark on an existing cluster, or else on its own.
pub fn run(
    setup: &BenchContext,
    access: Option<ClusterAccess>,
    args: &Failover,
    json: bool,
) -> Result<BenchReport, BenchError> {
    let interrupts = commands::interrupts(|| ()).map_err(BenchError::failed)?;
    let (mut report, all_stats) = if let Some(access) = access {
        let (report, stats) = watch(access, args, &interrupts, json)?;
        (report, vec![stats])
    } else {
        run_local(setup, args, &interrupts)?
    };
    let sum = |of: fn(&WriterStats) -> u64| all_stats.iter().map(of).sum::<u64>();
    let (submitted, acknowledged) = (sum(|stats| stats.submitted), sum(|stats| stats.gaps.count()));
    report.messages(acknowledged, sum(|stats| stats.gaps.last().unwrap_or(0)));
    let mut error = all_stats.iter().flat_map(|stats| &stats.errors).peekable();
    if acknowledged != submitted && error.peek().is_none() {
        let missing = submitted - acknowledged;
        report.problem(format!("{missing} of {submitted} messages were not acknowledged"));
    }
    for error in error {
        report.problem(error.clone());
    }
    let skipped = sum(|stats| stats.skipped);
    if skipped > 0 {
        report.warning(format!(
            "{skipped} messages were not sent, because the limit of unacknowledged messages was reached"
        ));
    }
    Ok(report)
}

/// Starts a local cluster and repeatedly fails its leader. Ctrl-C stops it and reports the completed runs.
fn run_local(
    setup: &BenchContext,
    args: &Failover,
    interrupts: &Receiver<()>,
) -> Result<(BenchReport, Vec<WriterStats>), BenchError> {
    let mut cluster = LocalCluster::start(&setup.processors)?;
    setup.progress.show("starting three servers");
    // The user's credential belongs to another cluster.
    let (key, mut all_stats) = (KeySecret(key::load(None).0), Vec::new());
    for run in 1..=args.runs {
        setup.progress.show(&format!("run {run} of {}", args.runs));
        match fail_leader_once(key, args, &mut cluster, interrupts) {
            Err(StepError::Interrupted) if !all_stats.is_empty() => break,
            stats => all_stats.push(stats?),
        }
    }
    setup.progress.end();
    let mut report = BenchReport::without_usage("failover", "bench");
    let failure = if args.hang { "stopped" } else { "killed" };
    let at = if args.at_leader { "the leader" } else { "a follower" };
    report.setup(&format!(
        "{}, 3 servers, leader {failure}, {} messages per second from a client connected to {at}",
        count(all_stats.len() as u64, "run", "runs"),
        args.rate
    ));
    let gaps: Vec<u64> = all_stats.iter().map(|stats| stats.gaps.longest()).collect();
    report.gaps(&gaps);
    Ok((report, all_stats))
}

/// Fails the leader once and measures the pause. Each run needs a new writer, because the previous writer may have
/// failed over to another server and would not move back.
fn fail_leader_once(
    key: KeySecret,
    args: &Failover,
    cluster: &mut LocalCluster,
    interrupts: &Receiver<()>,
) -> Result<WriterStats, StepError> {
    cluster.wait_until_healthy(interrupts)?;
    let mut servers = cluster.addresses.clone();
    if args.at_leader {
        servers.reverse();
    }
    let writer = FailoverWriter::start(options(servers, true, key), TlsConnector::off(), args.rate)?;
    writer.wait_for_acks(writer.now(), interrupts)?;
    let lost = writer.now();
    writer.stats().gaps.reset_longest();
    if args.hang {
        cluster.set_paused(LEADER, true);
    } else {
        cluster.kill(LEADER);
    }
    writer.wait_for_acks(lost, interrupts)?;
    // Stop the writer before bringing the old leader back. Leadership then returns to that server, which would cause a
    // second gap.
    let stats = writer.finish();
    if args.hang {
        cluster.set_paused(LEADER, false);
    } else {
        cluster.launch(LEADER)?;
    }
    Ok(stats)
}

/// Measures pauses in an existing cluster while the user triggers the failures.
fn watch(
    access: ClusterAccess,
    args: &Failover,
    interrupts: &Receiver<()>,
    json: bool,
) -> Result<(BenchReport, WriterStats), BenchError> {
    let writer = FailoverWriter::start(options(access.servers, false, access.key), access.trust, args.rate)?;
    let end = args.seconds.map(|span| Instant::now() + seconds(span));
    let (mut printed, mut is_waiting) = (0, false);
    while end.is_none_or(|end| Instant::now() < end) && interrupts.recv_timeout(POLL_INTERVAL).is_err() {
        let (pauses, last, error) = {
            let stats = writer.stats();
            let new = stats.pauses.get(printed..).unwrap_or_default().to_vec();
            (new, stats.gaps.last(), stats.errors.first().cloned())
        };
        if let Some(error) = error {
            return Err(BenchError::unexpected(error));
        }
        for (_, gap) in &pauses {
            print_pause(json, *gap);
        }
        printed += pauses.len();
        let silent = writer.now().saturating_sub(last.unwrap_or(0)) > SECOND;
        if silent && !is_waiting {
            print_error("no acknowledgment for one second; waiting");
        }
        is_waiting = silent;
    }
    let stats = writer.finish();
    let mut report = BenchReport::without_usage("failover", "");
    report.setup(&format!("{} messages per second", args.rate));
    let pauses: Vec<u64> = stats.pauses.iter().map(|(_, gap)| *gap).collect();
    // A pause may have ended since the last poll, or while the writer was finishing.
    pauses.iter().skip(printed).for_each(|gap| print_pause(json, *gap));
    report.gaps(&pauses);
    if stats.gaps.count() == 0 {
        return Err(BenchError::no_response("no server responded; run syncnetctl status"));
    }
    Ok((report, stats))
}

/// Prints a pause that has just ended.
fn print_pause(json: bool, gap: u64) {
    let time = rfc3339(now_ms());
    let gap = gap as f64 / 1e6;
    let line = if json {
        format!("{{\"time\":\"{time}\",\"gap_ms\":{gap:.3}}}")
    } else {
        format!("{time} no acknowledgment for {gap:.1} ms")
    };
    // A closed stdout is not an error.
    let _ = writeln!(std::io::stdout(), "{line}");
}
