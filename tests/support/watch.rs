//! Polls `syncnetctl status` and checks that no term has two leaders and no server's term decreases.

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, MutexGuard};
use std::thread::{self, JoinHandle};
use std::time::Duration;

use serde_json::Value;

use super::cluster::Cluster;
use super::load::number;
use super::run::clone_command;

/// The observations so far.
#[derive(Default)]
struct History {
    /// The leader of each term.
    leaders: BTreeMap<u64, String>,
    /// The latest term that each server reported.
    terms: BTreeMap<String, u64>,
    violations: Vec<String>,
    reports: u64,
}

impl History {
    /// Checks and records a report from `syncnetctl status --json`.
    fn record(&mut self, report: &Value) {
        self.reports += 1;
        for row in report["servers"].as_array().into_iter().flatten() {
            if row["status"] != "online" {
                continue;
            }
            let (id, term) = (row["id"].as_str().unwrap_or_default().to_string(), number(row, "term"));
            let before = self.terms.entry(id.clone()).or_default();
            if term < *before {
                self.violations.push(format!("{id} was in term {before}, then in {term}"));
            }
            *before = term;
            if row["role"] == "leader" {
                let leader = self.leaders.entry(term).or_insert_with(|| id.clone());
                if *leader != id {
                    self.violations.push(format!("{leader} and {id} both led in term {term}"));
                }
            }
        }
    }
}

/// Polls in the background until dropped.
pub struct StatusMonitor {
    history: Arc<Mutex<History>>,
    stop: Arc<AtomicBool>,
    thread: Option<JoinHandle<()>>,
}

fn lock(history: &Mutex<History>) -> MutexGuard<'_, History> {
    history.lock().unwrap_or_else(|e| e.into_inner())
}

impl StatusMonitor {
    pub fn start(cluster: &Cluster) -> StatusMonitor {
        let command = cluster.command("syncnetctl", &["status", "--json", "--timeout", "1"]);
        let history = Arc::new(Mutex::new(History::default()));
        let stop = Arc::new(AtomicBool::new(false));
        let (shared, stopped) = (Arc::clone(&history), Arc::clone(&stop));
        let thread = thread::spawn(move || {
            while !stopped.load(Ordering::Relaxed) {
                let output = clone_command(&command).output().expect("syncnetctl can be started");
                if let Ok(report) = serde_json::from_slice(&output.stdout) {
                    lock(&shared).record(&report);
                }
                thread::sleep(Duration::from_millis(100));
            }
        });
        StatusMonitor { history, stop, thread: Some(thread) }
    }

    /// Forgets a server's last reported term, because the server may lose its term when it restarts with a corrupt
    /// disk.
    pub fn forget(&self, id: &str) {
        lock(&self.history).terms.remove(id);
    }

    /// Returns the violations so far and the number of reports.
    pub fn results(&self) -> (Vec<String>, u64) {
        let history = lock(&self.history);
        (history.violations.clone(), history.reports)
    }
}

impl Drop for StatusMonitor {
    fn drop(&mut self) {
        self.stop.store(true, Ordering::Relaxed);
        if let Some(thread) = self.thread.take() {
            let _ = thread.join();
        }
    }
}

#[test]
fn two_leaders_in_a_term_and_decreasing_terms_are_detected() {
    let row =
        |id: &str, role: &str, term: u64| serde_json::json!({"id": id, "status": "online", "role": role, "term": term});
    let mut history = History::default();
    history.record(&serde_json::json!({"servers": [row("a", "leader", 2), row("b", "follower", 2)]}));
    history.record(&serde_json::json!({"servers": [row("a", "leader", 2), row("b", "leader", 3)]}));
    assert!(history.violations.is_empty(), "{:?}", history.violations);
    history.record(&serde_json::json!({"servers": [row("a", "leader", 3)]}));
    assert_eq!(history.violations.len(), 1, "{:?}", history.violations);
    history.record(&serde_json::json!({"servers": [row("b", "follower", 2)]}));
    assert_eq!(history.violations.len(), 2, "{:?}", history.violations);
}
