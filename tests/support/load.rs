//! Background writers and readers that use only `syncnet`, and the output that they received.

use std::io::Write;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::thread::{self, JoinHandle};
use std::time::{Duration, Instant};

use serde_json::Value;

use super::cluster::Cluster;
use super::run::Running;
use super::wait_until;

/// The room that clients use by default.
pub const ROOM: &str = "ops";
/// The arguments of a writer, without the room.
const SEND: [&str; 4] = ["send", "--json", "--timeout", "0"];
/// The interval between a writer's lines.
const INTERVAL: Duration = Duration::from_millis(20);

/// Posts numbered lines at a fixed interval.
struct Writer {
    client: Running,
    fed: Arc<AtomicU64>,
    stop: Arc<AtomicBool>,
    feeder: Option<JoinHandle<()>>,
}

/// Returns the text of a writer's line.
fn line_of(writer: &str, number: u64) -> String {
    format!("{writer} {number}")
}

impl Writer {
    fn start(cluster: &Cluster, room: &str, name: &str) -> Writer {
        let mut client = cluster.spawn_syncnet(&[&SEND[..], &[room]].concat());
        let mut stdin = client.stdin.take().expect("a piped stream");
        let (fed, stop) = (Arc::new(AtomicU64::new(0)), Arc::new(AtomicBool::new(false)));
        let (shared, stopped, name) = (Arc::clone(&fed), Arc::clone(&stop), name.to_string());
        let feeder = thread::spawn(move || {
            while !stopped.load(Ordering::Relaxed) {
                let number = shared.load(Ordering::Relaxed) + 1;
                if stdin.write_all((line_of(&name, number) + "\n").as_bytes()).is_err() {
                    return;
                }
                shared.store(number, Ordering::Relaxed);
                thread::sleep(INTERVAL);
            }
        });
        Writer { client, fed, stop, feeder: Some(feeder) }
    }
}

impl Drop for Writer {
    fn drop(&mut self) {
        self.stop.store(true, Ordering::Relaxed);
    }
}

/// A writer's input and output.
pub struct WriterLog {
    /// The lines sent, in order.
    pub texts: Vec<String>,
    /// The acknowledgments as printed.
    pub acknowledged: Vec<String>,
}

/// A point in time, expressed as the number of lines that each writer had sent.
pub struct Mark(Vec<u64>);

/// All writers and readers of a trial.
pub struct Load {
    writers: Vec<Writer>,
    readers: Vec<Running>,
    /// The lines sent by each short-lived writer that a fault started.
    one_off_writers: Vec<Vec<String>>,
}

impl Load {
    /// Starts the writers and readers.
    pub fn start(cluster: &Cluster, writers: usize, readers: usize) -> Load {
        Load::start_in(cluster, ROOM, writers, readers)
    }

    /// Like [`Load::start`], in another room.
    pub fn start_in(cluster: &Cluster, room: &str, writers: usize, readers: usize) -> Load {
        let read = |_| cluster.spawn_syncnet(&["tail", "--json", "--wait", "--after", "0", room]);
        Load {
            writers: (1..=writers).map(|n| Writer::start(cluster, room, &format!("writer{n}"))).collect(),
            readers: (0..readers).map(read).collect(),
            one_off_writers: Vec::new(),
        }
    }

    /// Returns the writers' current positions.
    pub fn mark(&self) -> Mark {
        Mark(self.writers.iter().map(|w| w.fed.load(Ordering::Relaxed)).collect())
    }

    /// Waits until every writer has received acknowledgments for a few lines sent after `since`.
    pub fn await_progress(&self, since: &Mark, what: &str) {
        wait_until(&format!("messages are acknowledged again: {what}"), || {
            let mut pairs = self.writers.iter().zip(&since.0);
            pairs.all(|(writer, sent)| writer.client.times().len() as u64 >= sent + 5)
        });
    }

    /// Returns the longest gap between two consecutive acknowledgments of any writer. Only gaps that ended after
    /// `since` count.
    pub fn longest_gap(&self, since: Instant) -> Duration {
        let of = |writer: &Writer| {
            let times = writer.client.times();
            let pairs = times.windows(2).filter(|pair| pair[1] >= since);
            pairs.map(|pair| pair[1] - pair[0]).max().unwrap_or_default()
        };
        self.writers.iter().map(of).max().unwrap_or_default()
    }

    /// Sends lines with an idempotency key, kills the sender midway, and resends all lines.
    pub fn send_interrupted(&mut self, cluster: &Cluster, key: &str, count: u64) {
        let texts: Vec<String> = (1..=count).map(|n| line_of(key, n)).collect();
        let (args, lines) = ([&SEND[..], &[ROOM, "--id", key]].concat(), texts.join("\n") + "\n");
        let mut killed = cluster.spawn_syncnet(&args);
        killed.write_stdin(&lines);
        wait_until("the one-off writer has some acknowledgments", || !killed.times().is_empty());
        drop(killed);
        let resent = cluster.syncnet(&args, &lines).code(0);
        assert_eq!(resent.lines().len() as u64, count, "acknowledgments after resending");
        self.one_off_writers.push(texts);
    }

    /// Sends `count` lines, each padded with `bytes` bytes.
    pub fn write(&mut self, cluster: &Cluster, writer: &str, count: u64, bytes: usize) {
        let texts: Vec<String> = (1..=count).map(|n| format!("{} {}", line_of(writer, n), "x".repeat(bytes))).collect();
        cluster.syncnet(&[&SEND[..], &[ROOM]].concat(), &(texts.join("\n") + "\n")).code(0);
        self.one_off_writers.push(texts);
    }

    /// Stops the writers once all lines are acknowledged, and returns their input and output.
    pub fn finish(&mut self) -> Vec<WriterLog> {
        let mut sent = Vec::new();
        for writer in &self.writers {
            writer.stop.store(true, Ordering::Relaxed);
        }
        for mut writer in self.writers.drain(..) {
            if let Some(feeder) = writer.feeder.take() {
                let _ = feeder.join();
            }
            let name = format!("writer{}", sent.len() + 1);
            let ran = writer.client.finish().code(0);
            let fed = writer.fed.load(Ordering::Relaxed);
            sent.push(WriterLog {
                texts: (1..=fed).map(|n| line_of(&name, n)).collect(),
                acknowledged: ran.lines().into_iter().map(str::to_string).collect(),
            });
        }
        sent
    }

    /// Returns the lines sent by each short-lived writer.
    pub fn one_off_writers(&self) -> &[Vec<String>] {
        &self.one_off_writers
    }

    /// Waits until every reader has printed `count` lines, and returns their output.
    pub fn read(&self, count: usize) -> Vec<Vec<String>> {
        wait_until(&format!("all readers have {count} messages"), || {
            self.readers.iter().all(|reader| reader.times().len() >= count)
        });
        self.readers.iter().map(|reader| reader.output().lines().map(str::to_string).collect()).collect()
    }
}

/// Returns a numeric field of a JSON object.
pub fn number(value: &Value, field: &str) -> u64 {
    value[field].as_u64().unwrap_or_else(|| panic!("no numeric field {field} in {value}"))
}
