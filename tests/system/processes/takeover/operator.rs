//! A seeded operator runs the recovery commands in a random order on random servers, without overrides, while a script posts to
//! every server. In the end, the operator does only what `syncnetctl status` and the programs' errors advise.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::io::{Read, Write};
use std::net::TcpStream;
use std::path::Path;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex};
use std::thread::{JoinHandle, sleep};
use std::time::{Duration, Instant};

use serde_json::{Value, json};
use syncnet::util::rng::Rng;

use super::{TAKE_OVER, at, command, end, five_servers, texts};
use crate::support::cluster::{Cluster, Options};
use crate::support::run::{RunOutput, run};
use crate::support::{TIMEOUT, data, print_uncaptured, read_message, wait_until};
use crate::test_length::is_full;

/// For how many seconds two clusters may both acknowledge writes without both being critical. docs/operate/take-over.md states it.
const OVERLAP_MAX: u64 = 10;
/// Longer than the old servers may accept messages and still retire by themselves.
const LONG_PAUSE: Duration = Duration::from_secs(11);
const STEPS: usize = 14;
const REQUEST_TIMEOUT: Duration = Duration::from_secs(2);
/// Starts every text, and is followed by `NUMBER_DIGITS` digits.
const PREFIX: &str = "seeded-post-";
const NUMBER_DIGITS: usize = 7;

struct Ack {
    text: String,
    second: u64,
    /// `None` if the server has stopped before it could be asked.
    acknowledger: Option<Acknowledger>,
}

/// A server at the time of its acknowledgment.
struct Acknowledger {
    cluster: String,
    is_critical: bool,
}

/// Posts to every server ten times a second.
struct Writers {
    acks: Arc<Mutex<Vec<Ack>>>,
    started: Instant,
    is_stopped: Arc<AtomicBool>,
    threads: Vec<JoinHandle<()>>,
}

impl Writers {
    fn start(cluster: &Cluster) -> Writers {
        let mut writers =
            Writers { acks: Arc::default(), started: Instant::now(), is_stopped: Arc::default(), threads: Vec::new() };
        for (index, server) in cluster.servers.iter().enumerate() {
            let (address, started) = (cluster.http(&server.id), writers.started);
            let (acks, is_stopped) = (writers.acks.clone(), writers.is_stopped.clone());
            writers.threads.push(std::thread::spawn(move || {
                for number in (index * 1_000_000..).take_while(|_| !is_stopped.load(Ordering::SeqCst)) {
                    let ack = post(&address, format!("{PREFIX}{number:0NUMBER_DIGITS$}"), started);
                    acks.lock().unwrap().extend(ack);
                    sleep(Duration::from_millis(100));
                }
            }));
        }
        writers
    }

    fn texts(&self) -> BTreeSet<String> {
        self.acks.lock().unwrap().iter().map(|ack| ack.text.clone()).collect()
    }

    /// Returns the seconds in which several clusters have acknowledged writes, although not all of them were critical.
    fn overlaps(&self) -> BTreeSet<u64> {
        let (acks, mut seconds) = (self.acks.lock().unwrap(), BTreeMap::<u64, Vec<&Acknowledger>>::new());
        acks.iter().for_each(|ack| seconds.entry(ack.second).or_default().extend(&ack.acknowledger));
        let is_overlap = |all: &[&Acknowledger]| {
            all.iter().any(|it| it.cluster != all[0].cluster) && all.iter().any(|it| !it.is_critical)
        };
        seconds.into_iter().filter(|(_, all)| is_overlap(all)).map(|(second, _)| second).collect()
    }

    fn longest_overlap(&self) -> u64 {
        let overlaps = self.overlaps();
        let length = |first: &u64| (*first..).take_while(|second| overlaps.contains(second)).count() as u64;
        overlaps.iter().map(length).max().unwrap_or(0)
    }

    /// Waits, so that the operator's next step cannot be what ends an overlap.
    fn await_end_of_overlap(&self) {
        while self.overlaps().last().is_some_and(|second| second + 1 >= self.started.elapsed().as_secs()) {
            assert!(self.longest_overlap() <= OVERLAP_MAX, "two clusters acknowledge writes, and one is not critical");
            sleep(Duration::from_millis(100));
        }
    }

    fn stop(&mut self) {
        self.is_stopped.store(true, Ordering::SeqCst);
        self.threads.drain(..).for_each(|thread| drop(thread.join()));
    }
}

impl Drop for Writers {
    fn drop(&mut self) {
        self.stop();
    }
}

fn connect(address: &str) -> Option<TcpStream> {
    TcpStream::connect(address).ok().filter(|stream| stream.set_read_timeout(Some(REQUEST_TIMEOUT)).is_ok())
}

/// Returns the response if the request has succeeded.
fn get(address: &str, path: &str) -> Option<String> {
    let (mut stream, mut response) = (connect(address)?, String::new());
    stream.write_all(format!("GET {path} HTTP/1.0\r\n\r\n").as_bytes()).ok()?;
    stream.read_to_string(&mut response).ok()?;
    response.starts_with("HTTP/1.1 200 ").then_some(response)
}

fn post(address: &str, text: String, started: Instant) -> Option<Ack> {
    get(address, &format!("/ops/publish?message={text}"))?;
    let second = started.elapsed().as_secs();
    let is_critical = |line: &str| line.starts_with("syncnet_problem{") && line.ends_with(" 2");
    let acknowledger = cluster_id(address)
        .zip(get(address, "/metrics"))
        .map(|(cluster, metrics)| Acknowledger { cluster, is_critical: metrics.lines().any(is_critical) });
    Some(Ack { text, second, acknowledger })
}

/// Returns `None` unless the server runs, and belongs to a cluster.
fn cluster_id(address: &str) -> Option<String> {
    let (mut socket, _) = tungstenite::client(format!("ws://{address}/api/v1/chat"), connect(address)?).ok()?;
    socket.send(json!({"type": "watch_cluster"}).to_string().into()).ok()?;
    loop {
        let message: Value = serde_json::from_slice(&read_message(&mut socket).ok()?.into_data()).unwrap_or_default();
        if message["type"] == "cluster" {
            return message["cluster_id"].as_str().map(str::to_string);
        }
    }
}

/// Returns the texts in the files of a log, without the program's help.
fn stored_texts(directory: &Path) -> BTreeSet<String> {
    let mut found = BTreeSet::new();
    for segment in data::segments(directory) {
        let bytes = fs::read(segment).unwrap();
        let texts = bytes.windows(PREFIX.len() + NUMBER_DIGITS).filter(|it| it.starts_with(PREFIX.as_bytes()));
        found.extend(texts.map(|text| String::from_utf8_lossy(text).into_owned()));
    }
    found
}

fn between<'a>(text: &'a str, start: &str, end: &str) -> Option<&'a str> {
    Some(text.split_once(start)?.1.split_once(end)?.0)
}

struct Operator {
    // The writers stop before the servers.
    writers: Writers,
    cluster: Cluster,
    ids: Vec<String>,
    rng: Rng,
    /// The acknowledged texts that a report of `rejoin` has counted.
    counted: BTreeSet<String>,
    /// The cluster that goes on if there are several.
    chosen: Option<String>,
    /// The commands that have succeeded.
    successes: BTreeSet<&'static str>,
}

impl Operator {
    fn new(seed: u64) -> Operator {
        let cluster = match seed % 2 {
            0 => Cluster::start(Options { secret: true, ..Options::default() }),
            _ => five_servers(),
        };
        let (writers, ids) = (Writers::start(&cluster), cluster.servers.iter().map(|it| it.id.clone()).collect());
        wait_until("a message is acknowledged", || !writers.texts().is_empty());
        let (counted, successes) = (BTreeSet::new(), BTreeSet::new());
        Operator { writers, cluster, ids, rng: Rng::new(seed), counted, chosen: None, successes }
    }

    fn run(&mut self, id: &str, line: &'static str) -> RunOutput {
        let output = at(&self.cluster, id, line);
        println!("{id}: {line}: {}", output.stdout.lines().chain(output.stderr.lines()).next().unwrap_or_default());
        assert!(matches!(output.status.code(), Some(0 | 1)), "{output:?}");
        self.successes.extend(output.status.success().then_some(line));
        output
    }

    fn is_running(&mut self, id: &str) -> bool {
        self.cluster.exit_status(id).is_none() && self.cluster.pid(id).is_some()
    }

    /// Returns whether the server stays up for long enough to listen.
    fn start(&mut self, id: &str) -> bool {
        if !self.is_running(id) {
            println!("{id}: start");
            self.cluster.launch(id);
        }
        wait_until(&format!("{id} listens or exits"), || {
            !self.is_running(id) || connect(&self.cluster.http(id)).is_some()
        });
        self.is_running(id)
    }

    fn stop(&mut self, id: &str) {
        println!("{id}: stop");
        end(&mut self.cluster, id);
    }

    fn take_over(&mut self, id: &str) {
        self.stop(id);
        self.run(id, TAKE_OVER);
        self.start(id);
    }

    /// Runs `rejoin`, and checks that its report counts every acknowledged message that it makes unreadable.
    fn rejoin(&mut self, id: &str) -> RunOutput {
        let output = self.run(id, "rejoin");
        if let Some(old) = between(&output.stdout, "Its old data is in ", ". Nothing") {
            let other = between(&output.stdout, "joins the cluster of ", ".\n").unwrap();
            let readable = self.readable(other);
            let set_aside = &(&stored_texts(&self.cluster.path(old)) & &self.writers.texts()) - &readable;
            let count = between(&output.stdout, ": messages: ", ";").map_or(0, |count| count.parse().unwrap());
            assert!(count >= set_aside.len(), "{set_aside:?} were set aside: {output:?}");
            self.counted.extend(set_aside);
        }
        if output.status.success() {
            self.stop(id);
        }
        output
    }

    /// Reads what a server has, which may retire at any time.
    fn readable(&self, id: &str) -> BTreeSet<String> {
        let tail = self.cluster.tail(id, "ops", 0, &["--stale", "--timeout", "3"]);
        if tail.status.success() {
            tail.texts("text").into_iter().collect()
        } else {
            stored_texts(&self.cluster.path(id))
        }
    }

    fn random_step(&mut self) {
        let mut ids = self.ids.clone();
        self.rng.shuffle(&mut ids);
        let (id, majority) = (&ids[0], &ids[1..ids.len() / 2 + 2]);
        // Most commands succeed only on a retired server.
        let retired = ids.iter().find(|id| self.cluster.path(id).join("retired").exists());
        let likely = retired.filter(|_| self.rng.chance(70)).unwrap_or(id);
        match self.rng.below(16) {
            0..=2 => {
                majority.iter().for_each(|id| self.stop(id));
                self.take_over(id);
            }
            3 => self.take_over(id),
            4 | 5 => drop(self.run(id, "retire")),
            6 => drop(self.run(likely, "retire --undo")),
            7 => {
                ids.iter().for_each(|id| self.stop(id));
                self.run(likely, "retire --undo");
            }
            8 | 9 => {
                if self.rejoin(likely).status.success() && self.rng.chance(80) {
                    self.start(likely);
                }
            }
            10 => self.stop(id),
            11 => {
                self.start(id);
            }
            12 => {
                self.stop(id);
                majority.iter().for_each(|id| _ = self.start(id));
                sleep(if is_full() { LONG_PAUSE } else { Duration::ZERO });
            }
            _ => ids.iter().for_each(|id| _ = self.start(id)),
        }
        sleep(Duration::from_millis(self.rng.below(1_500)));
        self.writers.await_end_of_overlap();
    }

    /// Follows the advice until all servers are voters of one healthy cluster.
    fn follow_status(&mut self) {
        let deadline = Instant::now() + 2 * TIMEOUT;
        loop {
            let status = run(command(&self.cluster, "status --json"), "");
            let report = status.json().pop().unwrap_or_default();
            assert!(Instant::now() < deadline, "the advice leads nowhere: {report:#}");
            let problems = report["problems"].as_array().cloned().unwrap_or_default();
            let list = run(command(&self.cluster, "member list --timeout 1"), "").stdout;
            if status.status.success() && list.contains(&format!("\n{} voters ", self.ids.len())) {
                return;
            }
            problems.iter().for_each(|problem| self.follow(problem));
            if status.status.code() == Some(3) {
                assert!(run(command(&self.cluster, "status"), "").stderr.contains("start"), "{status:?}");
                self.ids.clone().iter().for_each(|id| self.bring_back(id));
            }
            sleep(Duration::from_millis(300));
            self.writers.await_end_of_overlap();
        }
    }

    fn follow(&mut self, problem: &Value) {
        let remedy = problem["remedy"].as_str().unwrap();
        let named = Vec::from_iter(self.ids.iter().filter(|id| remedy.contains(*id)).cloned());
        println!("status: {}: {remedy}", problem["code"]);
        if remedy.contains("choose the cluster that goes on") {
            self.choose_a_cluster();
        } else if remedy.starts_with("start ") {
            named.iter().for_each(|id| self.bring_back(id));
        } else if remedy.starts_with("run `syncnetctl rejoin` on") {
            named.iter().for_each(|id| self.rejoin_as_advised(id));
        }
    }

    /// Starts a server, and does what it says if it exits.
    fn bring_back(&mut self, id: &str) {
        if !self.start(id) {
            let log = self.cluster.log(id);
            assert!(log.lines().last().is_some_and(|line| line.contains("`syncnetctl rejoin`")), "{log}");
            self.rejoin_as_advised(id);
        }
    }

    fn rejoin_as_advised(&mut self, id: &str) {
        let output = self.rejoin(id);
        if output.stderr.contains("run `syncnetctl retire --undo`") {
            self.run(id, "retire --undo");
        } else if !output.status.success() {
            return;
        }
        self.start(id);
    }

    fn choose_a_cluster(&mut self) {
        let of = |id: &String| Some((id.clone(), cluster_id(&self.cluster.http(id))?));
        let running = Vec::from_iter(self.ids.iter().filter_map(of));
        let is_ready = |id: &String| get(&self.cluster.http(id), "/readyz").is_some();
        let working = Vec::from_iter(running.iter().filter(|(id, _)| is_ready(id)).map(|(_, it)| it.clone()));
        self.chosen = self.chosen.take().filter(|it| working.contains(it)).or_else(|| self.rng.pick(&working).cloned());
        let Some(chosen) = self.chosen.clone() else { return };
        for (id, _) in running.iter().filter(|(_, cluster)| *cluster != chosen) {
            self.run(id, "retire");
        }
        for (id, _) in running.iter().filter(|(_, cluster)| *cluster != chosen) {
            self.rejoin_as_advised(id);
        }
    }
}

/// Returns the commands that have succeeded in the random part.
fn run_seed(seed: u64) -> BTreeSet<&'static str> {
    println!("to repeat the operator's choices, set SYNCNET_SEED={seed}");
    let mut operator = Operator::new(seed);
    let mut ids = operator.ids.clone();
    operator.rng.shuffle(&mut ids);
    ids[1..].iter().for_each(|id| operator.stop(id));
    operator.take_over(&ids[0]);
    (0..STEPS).for_each(|_| operator.random_step());
    let successes = operator.successes.clone();
    operator.follow_status();
    operator.writers.stop();

    let (overlap, acknowledged) = (operator.writers.longest_overlap(), operator.writers.texts());
    assert!(overlap <= OVERLAP_MAX, "two clusters have acknowledged writes for {overlap} s");
    let clusters = BTreeSet::from_iter(ids.iter().map(|id| cluster_id(&operator.cluster.http(id)).unwrap()));
    assert_eq!(clusters.len(), 1);
    for id in &ids {
        let lost = &(&acknowledged - &texts(&operator.cluster, id).into_iter().collect()) - &operator.counted;
        assert!(lost.is_empty(), "{lost:?} are neither readable at {id} nor counted");
    }
    if is_full() {
        let (all, counted) = (acknowledged.len(), operator.counted.len());
        print_uncaptured(&format!("operator {seed}: {all} messages, {counted} set aside, overlap {overlap} s"));
    }
    successes
}

fn run_seeds(first: u64) {
    if let Ok(seed) = std::env::var("SYNCNET_SEED") {
        return seed.parse().into_iter().filter(|seed| seed % 2 == first).for_each(|seed| drop(run_seed(seed)));
    }
    let successes = BTreeSet::from_iter((first..if is_full() { 12 } else { 2 }).step_by(2).flat_map(run_seed));
    assert!(successes.contains(TAKE_OVER) && (!is_full() || successes.len() == 4), "only {successes:?} have succeeded");
}

#[test]
#[ignore = "CI: starts many servers"]
fn an_operator_cannot_get_three_servers_wrong() {
    run_seeds(0);
}

#[test]
#[ignore = "CI: starts many servers"]
fn an_operator_cannot_get_five_servers_wrong() {
    run_seeds(1);
}
