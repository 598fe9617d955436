//! The failover benchmark measures how long acknowledgments stall when the leader is lost. It either starts its own
//! cluster and injects the failure, or observes a running cluster that is disrupted externally. The writer uses the
//! regular client library, because its reconnect time is part of the measurement.

use std::io::Write;
use std::sync::{Arc, Mutex, MutexGuard};
use std::thread::JoinHandle;
use std::time::{Duration, Instant};

use crossbeam_channel::{Receiver, Sender, after, bounded, select};

use super::gaps::Gaps;
use super::own::{LEADER, Own};
use super::pace::{Pace, SECOND};
use super::report::Report;
use super::{Setup, Trouble, complain, seconds};
use crate::agent::calls::{Event, Options, Ticket, room_name};
use crate::cli::bench::Failover;
use crate::client::key;
use crate::client::link::Client;
use crate::programs;
use crate::programs::time::{now_ms, rfc3339};
use crate::talk::{Act, Outcome};
use crate::tls::trust::Trust;
use crate::types::RoomId;

const ROOM: &str = "bench-failover";
/// Recovery is complete once an acknowledgment arrives at least `AGAIN` after the failure and the latest one is at most
/// `NEAR` old.
const AGAIN: u64 = SECOND;
const NEAR: u64 = SECOND / 5;
/// The interval for polling the writer's statistics.
const LOOK: Duration = Duration::from_millis(20);
/// The timeout for steps that normally take about a second.
const PATIENCE: Duration = Duration::from_secs(60);
/// A gap counts as a pause if it lasts at least `PAUSE_MIN` nanoseconds and at least `PAUSE_TIMES` times the message
/// interval.
const PAUSE_MIN: u64 = 50_000_000;
const PAUSE_TIMES: f64 = 10.0;

/// The statistics collected by the writer.
#[derive(Clone, Debug, Default)]
struct Record {
    gaps: Gaps,
    submitted: u64,
    /// Messages that were not sent because the in-flight limit was reached.
    held_back: u64,
    /// The end time and duration of each completed pause.
    pauses: Vec<(u64, u64)>,
    wrong: Vec<String>,
}

/// A client that posts at a constant rate on its own thread.
struct Writer {
    record: Arc<Mutex<Record>>,
    stop: Sender<()>,
    thread: Option<JoinHandle<()>>,
    start: Instant,
}

impl Writer {
    fn start(options: Options, trust: Trust, rate: f64) -> Result<Writer, Trouble> {
        let failed = Trouble::failed;
        let (client, events) = Client::start(options, trust).map_err(failed)?;
        let record = Arc::new(Mutex::new(Record::default()));
        let (stop, stopped) = bounded(1);
        let start = Instant::now();
        let mut writing = Writing { client, events, record: Arc::clone(&record), start, rate, last: None };
        let thread = std::thread::Builder::new()
            .name("bench-writer".to_string())
            .spawn(move || writing.run(&stopped))
            .map_err(failed)?;
        Ok(Writer { record, stop, thread: Some(thread), start })
    }

    fn record(&self) -> MutexGuard<'_, Record> {
        lock(&self.record)
    }

    fn now(&self) -> u64 {
        nanoseconds(self.start)
    }

    /// Waits until acknowledgments have been flowing again for a while after `since`.
    fn flows(&self, since: u64, interrupts: &Receiver<()>) -> Result<(), Trouble> {
        let deadline = Instant::now() + PATIENCE;
        loop {
            if interrupts.recv_timeout(LOOK).is_ok() {
                return Err(Trouble::interrupted());
            }
            let record = self.record();
            if let Some(wrong) = record.wrong.first() {
                return Err(Trouble::wrong(wrong.clone()));
            }
            let now = self.now();
            if record.gaps.last().is_some_and(|last| last > since + AGAIN && last + NEAR > now) {
                return Ok(());
            }
            drop(record);
            if Instant::now() > deadline {
                return Err(Trouble::silent("no acknowledgments received for one minute"));
            }
        }
    }

    /// Stops the writer once all submitted messages are acknowledged, and returns its statistics.
    fn finish(mut self) -> Record {
        self.end();
        self.record().clone()
    }

    fn end(&mut self) {
        let _ = self.stop.try_send(());
        if let Some(thread) = self.thread.take() {
            let _ = thread.join();
        }
    }
}

fn lock(record: &Mutex<Record>) -> MutexGuard<'_, Record> {
    // The statistics cannot be left inconsistent, so poisoning can be ignored.
    record.lock().unwrap_or_else(std::sync::PoisonError::into_inner)
}

fn nanoseconds(since: Instant) -> u64 {
    u64::try_from(since.elapsed().as_nanos()).unwrap_or(u64::MAX)
}

/// The state of the writer's thread.
struct Writing {
    client: Client,
    events: Receiver<Event>,
    record: Arc<Mutex<Record>>,
    start: Instant,
    rate: f64,
    /// The last acknowledged message.
    last: Option<Ticket>,
}

impl Writing {
    fn run(&mut self, stopped: &Receiver<()>) {
        let Some(room) = self.room(stopped) else { return };
        let mut pace = Pace::new(nanoseconds(self.start), self.rate);
        let mut stopping: Option<Instant> = None;
        loop {
            let now = nanoseconds(self.start);
            while stopping.is_none() && pace.take(now).is_some() {
                self.submit(room);
            }
            {
                let record = lock(&self.record);
                let quiet = record.gaps.count() == record.submitted;
                let given_up = stopping.is_some_and(|since| since.elapsed() > PATIENCE);
                if stopping.is_some() && (quiet || given_up || !record.wrong.is_empty()) {
                    break;
                }
            }
            let wait = match stopping {
                None => Duration::from_nanos(pace.due().saturating_sub(now)),
                Some(_) => LOOK,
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
        self.client.submit(Act::Create { room: room_name(&room), or_find: true }, None).ok()?;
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
        let done = self.client.try_submit(Act::Post { room, text: text.into(), dedup }, None);
        let mut record = lock(&self.record);
        match done {
            Ok(Some(_)) => record.submitted += 1,
            Ok(None) => record.held_back += 1,
            Err(ended) => record.wrong.push(ended.to_string()),
        }
    }

    fn event(&mut self, event: Event) {
        let now = nanoseconds(self.start);
        let mut record = lock(&self.record);
        match event {
            Event::Done { ticket, outcome: Outcome::Posted { .. }, .. } => {
                if self.last.is_some_and(|last| ticket <= last) {
                    record.wrong.push(format!("message {} was acknowledged again or out of order", ticket.0));
                }
                self.last = Some(ticket);
                let usual = (PAUSE_TIMES / self.rate * SECOND as f64) as u64;
                if let Some(gap) = record.gaps.acknowledged(now).filter(|gap| *gap >= usual.max(PAUSE_MIN)) {
                    record.pauses.push((now, gap));
                }
            }
            Event::Done { outcome, .. } => record.wrong.push(format!("a message was rejected: {outcome:?}")),
            Event::OpenRefused { text, .. } => record.wrong.push(format!("request rejected: {text}")),
            Event::Unknown { .. } => record.wrong.push("the result of a message is unknown".to_string()),
            _ => {}
        }
    }
}

fn options(setup: &Setup<'_>, servers: Vec<String>, only: bool) -> Options {
    let (key, _) = key::load(setup.settings.key_file.as_deref());
    Options {
        is_guess: false,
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

/// Runs the failover benchmark.
pub fn run(setup: Setup<'_>, asked: &Failover, json: bool) -> Result<Report, Trouble> {
    let interrupts = programs::interrupts(|| ()).map_err(Trouble::failed)?;
    let (mut report, records) = if setup.settings.explicit {
        let (report, record) = watch(&setup, asked, &interrupts, json)?;
        (report, vec![record])
    } else {
        harm(&setup, asked, &interrupts)?
    };
    let sum = |of: fn(&Record) -> u64| records.iter().map(of).sum::<u64>();
    let (submitted, acknowledged) = (sum(|record| record.submitted), sum(|record| record.gaps.count()));
    report.messages(acknowledged, sum(|record| record.gaps.last().unwrap_or(0)));
    let mut wrong = records.iter().flat_map(|record| &record.wrong).peekable();
    if acknowledged != submitted && wrong.peek().is_none() {
        let missing = submitted - acknowledged;
        report.problem(format!("{missing} of {submitted} messages were not acknowledged"));
    }
    for wrong in wrong {
        report.problem(wrong.clone());
    }
    let held_back = sum(|record| record.held_back);
    if held_back > 0 {
        report.warning(format!(
            "{held_back} messages were not sent, because the limit of unacknowledged messages was reached"
        ));
    }
    Ok(report)
}

/// Starts a local cluster and repeatedly fails its leader. Ctrl-C stops it and reports the completed runs.
fn harm(setup: &Setup<'_>, asked: &Failover, interrupts: &Receiver<()>) -> Result<(Report, Vec<Record>), Trouble> {
    let mut own = Own::start(&setup.processors)?;
    setup.progress.say("starting three servers");
    let mut records = Vec::new();
    for run in 1..=asked.runs {
        setup.progress.say(&format!("run {run} of {}", asked.runs));
        match lose(setup, asked, &mut own, interrupts) {
            Err(trouble) if trouble == Trouble::interrupted() && !records.is_empty() => break,
            record => records.push(record?),
        }
    }
    setup.progress.end();
    let mut report = Report::bare("failover", "bench");
    let how = if asked.hang { "stopped" } else { "killed" };
    let at = if asked.at_leader { "the leader" } else { "a follower" };
    report.setup(&format!(
        "{} runs, 3 servers, leader {how}, {} messages per second from a client connected to {at}",
        records.len(),
        asked.rate
    ));
    let gaps: Vec<u64> = records.iter().map(|record| record.gaps.longest()).collect();
    report.gaps(&gaps);
    Ok((report, records))
}

/// Performs one run. It uses a new writer, because the previous one has moved to another server and would stay there.
fn lose(setup: &Setup<'_>, asked: &Failover, own: &mut Own, interrupts: &Receiver<()>) -> Result<Record, Trouble> {
    own.settle(interrupts)?;
    let mut servers = own.addresses.clone();
    if asked.at_leader {
        servers.reverse();
    }
    let writer = Writer::start(options(setup, servers, true), Trust::off(), asked.rate)?;
    writer.flows(writer.now(), interrupts)?;
    let lost = writer.now();
    writer.record().gaps.forget();
    if asked.hang {
        own.hang(LEADER, true);
    } else {
        own.kill(LEADER);
    }
    writer.flows(lost, interrupts)?;
    // Stop before the old leader returns, because transferring leadership back causes another gap.
    let record = writer.finish();
    if asked.hang {
        own.hang(LEADER, false);
    } else {
        own.launch(LEADER)?;
    }
    Ok(record)
}

/// Observes a cluster that is disrupted externally.
fn watch(
    setup: &Setup<'_>,
    asked: &Failover,
    interrupts: &Receiver<()>,
    json: bool,
) -> Result<(Report, Record), Trouble> {
    let writer = Writer::start(options(setup, setup.settings.servers.clone(), false), setup.trust.clone(), asked.rate)?;
    let end = asked.seconds.map(|span| Instant::now() + seconds(span));
    let (mut told, mut waits) = (0, false);
    while end.is_none_or(|end| Instant::now() < end) && interrupts.recv_timeout(LOOK).is_err() {
        let (pauses, last, wrong) = {
            let record = writer.record();
            let new = record.pauses.get(told..).unwrap_or_default().to_vec();
            (new, record.gaps.last(), record.wrong.first().cloned())
        };
        if let Some(wrong) = wrong {
            return Err(Trouble::wrong(wrong));
        }
        for (_, gap) in &pauses {
            tell(json, *gap);
        }
        told += pauses.len();
        let silent = writer.now().saturating_sub(last.unwrap_or(0)) > SECOND;
        if silent && !waits {
            complain("no acknowledgment for one second; waiting");
        }
        waits = silent;
    }
    let record = writer.finish();
    let mut report = Report::bare("failover", "");
    report.setup(&format!("{} messages per second", asked.rate));
    let pauses: Vec<u64> = record.pauses.iter().map(|(_, gap)| *gap).collect();
    report.gaps(&pauses);
    if record.gaps.count() == 0 {
        return Err(Trouble::silent("no server responded; run syncnetctl status"));
    }
    Ok((report, record))
}

/// Prints a pause that has just ended.
fn tell(json: bool, gap: u64) {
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
