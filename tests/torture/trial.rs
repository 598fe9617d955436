//! One cluster on a virtual network, under load and with injected faults.

use std::fs;
use std::os::unix::fs::symlink;
use std::path::PathBuf;
use std::thread;
use std::time::{Duration, Instant};

use serde_json::Value;
use syncnet::rng::Rng;

use super::checker::check;
use super::disk::{Disks, say};
use super::faults::Kind;
use super::load::{Load, ROOM};
use super::rig::{Rig, missing};
use super::table::Episode;
use super::watch::Watch;
use crate::support::cluster::{Cluster, Options};
use crate::support::wait_until;

/// The cluster configuration under test.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Mode {
    Usual,
    Ring,
    Redirect,
    Sticky,
    Unicast,
}

/// Small segments and frequent checkpoints, so that a trial has several of each.
macro_rules! configuration {
    ($lines:literal) => {
        concat!($lines, "\n[log]\nsegment_size = \"1MiB\"\ncheckpoint_every = 500")
    };
}

impl Mode {
    pub const ALL: [Mode; 5] = [Mode::Usual, Mode::Ring, Mode::Redirect, Mode::Sticky, Mode::Unicast];

    /// Returns the display name.
    pub fn name(self) -> &'static str {
        match self {
            Mode::Usual => "default configuration",
            Mode::Ring => "election = \"lcr\"",
            Mode::Redirect => "routing = \"redirect\"",
            Mode::Sticky => "leader = \"sticky\"",
            Mode::Unicast => "heartbeats by unicast",
        }
    }

    fn options(self) -> Options {
        Options {
            cluster: match self {
                Mode::Usual | Mode::Unicast => configuration!(""),
                Mode::Ring => configuration!("election = \"lcr\""),
                Mode::Redirect => configuration!("routing = \"redirect\""),
                Mode::Sticky => configuration!("leader = \"sticky\""),
            },
            unicast: self == Mode::Unicast,
            secret: true,
            ..Options::default()
        }
    }
}

/// A running trial. The field order is the required drop order.
pub struct Trial {
    pub load: Load,
    pub watch: Watch,
    pub cluster: Cluster,
    pub disks: Disks,
    pub rig: Rig,
    pub unicast: bool,
    /// The highest server on the ring, unless leadership is sticky.
    preferred: Option<String>,
    notes: Vec<String>,
    passed_by: u32,
}

impl Trial {
    /// Starts a healthy cluster under load. Prints a skip message and returns `None` without the necessary privileges.
    pub fn begin(servers: usize, mode: Mode) -> Option<Trial> {
        if let Some(why) = missing() {
            let name = thread::current().name().unwrap_or("a test").to_string();
            say(&format!("SKIPPED {name}: network namespaces are unavailable: {why}"));
            return None;
        }
        let rig = Rig::new(servers);
        fs::create_dir_all(rig.dir()).expect("a writable directory");
        let mut cluster = Cluster::configured_on(mode.options(), &rig.servers(), rig.clients(), &rig.dir());
        let ids: Vec<String> = cluster.servers.iter().map(|server| server.id.clone()).collect();
        let disks = Disks::mount(&rig.dir(), &ids);
        for id in &ids {
            symlink(disks.data(id), cluster.path(id)).expect("a writable directory");
        }
        cluster.launch_all();
        cluster.await_leader(&format!("server{servers}"));
        let load = Load::start(&cluster, 2, 2);
        let watch = Watch::start(&cluster);
        let trial = Trial {
            load,
            watch,
            cluster,
            disks,
            rig,
            unicast: mode == Mode::Unicast,
            preferred: (mode != Mode::Sticky).then(|| format!("server{servers}")),
            notes: Vec::new(),
            passed_by: 0,
        };
        trial.load.await_progress(&trial.load.mark(), "the trial begins");
        Some(trial)
    }

    /// Returns the server ids in ring order.
    pub fn ids(&self) -> Vec<String> {
        self.cluster.servers.iter().map(|server| server.id.clone()).collect()
    }

    fn report(&self) -> Option<(bool, Value)> {
        let status = self.cluster.status(&["--json", "--timeout", "1"]);
        let report = serde_json::from_str(status.stdout.trim()).ok()?;
        Some((status.status.success(), report))
    }

    pub fn leader(&self) -> String {
        let mut leader = String::new();
        wait_until("there is a leader", || {
            let Some((true, report)) = self.report() else {
                return false;
            };
            leader = report["servers"][0]["leader"].as_str().unwrap_or_default().to_string();
            !leader.is_empty()
        });
        leader
    }

    /// Waits until the cluster is healthy and no server is repairing.
    pub fn await_healthy(&self) {
        let mut last = String::new();
        let began = Instant::now();
        while began.elapsed() < crate::support::PATIENCE {
            if let Some((well, report)) = self.report() {
                let mut rows = report["servers"].as_array().into_iter().flatten();
                if well && rows.all(|row| row["repairing"] == false) {
                    return;
                }
                last = report.to_string();
            }
            thread::sleep(Duration::from_millis(50));
        }
        panic!("the cluster did not recover: {last}");
    }

    /// Checks that new messages are acknowledged, both now and a little later.
    pub fn works(&self, what: &str) {
        let began = Instant::now();
        self.load.await_progress(&self.load.mark(), what);
        // Allow time for delayed failures.
        thread::sleep(Duration::from_millis(1500).saturating_sub(began.elapsed()));
        self.load.await_progress(&self.load.mark(), what);
    }

    /// Records a server as a target of the current fault.
    pub fn note(&mut self, id: &str) {
        self.notes.push(id.to_string());
    }

    /// Runs a one-off writer that is killed and resends its lines.
    pub fn pass_by(&mut self) {
        self.passed_by += 1;
        self.load.pass_by(&self.cluster, &format!("passer-by{}", self.passed_by), 300);
    }

    /// Writes several segments of messages, and waits for their acknowledgments.
    pub fn write_much(&mut self) {
        self.passed_by += 1;
        self.load.write(&self.cluster, &format!("author{}", self.passed_by), 100, 40_000);
    }

    /// Injects a fault and waits until the cluster has recovered.
    pub fn suffer(&mut self, kind: Kind, rng: &mut Rng) -> Option<Episode> {
        if kind.needs_freezing() && !self.disks.can_freeze {
            say(&format!("SKIPPED {}: the disks cannot be frozen", kind.name()));
            return None;
        }
        self.await_healthy();
        self.notes.clear();
        let began = Instant::now();
        kind.happen(self, rng);
        let undone = Instant::now();
        self.await_healthy();
        let healed = undone.elapsed();
        if let Some(preferred) = &self.preferred {
            self.cluster.await_leader(preferred);
        }
        self.load.await_progress(&self.load.mark(), "the fault is over");
        for id in self.ids() {
            if let Some(status) = self.cluster.ended(&id) {
                panic!("{id} exited unexpectedly: {status}");
            }
        }
        let (complaints, _) = self.watch.judge();
        assert!(complaints.is_empty(), "{}: {complaints:#?}", kind.name());
        Some(Episode { kind, to: self.notes.join(" "), gap: self.load.longest_gap(began), healed })
    }

    /// Stops the load and checks the histories.
    pub fn end(mut self) {
        self.await_healthy();
        let (cluster, ids) = (&self.cluster, self.ids());
        let histories = || ids.iter().map(|id| (id.clone(), cluster.history(id, ROOM))).collect();
        let complaints = check(&mut self.load, histories);
        assert!(complaints.is_empty(), "{complaints:#?}");
        let (complaints, reports) = self.watch.judge();
        assert!(complaints.is_empty(), "{complaints:#?}");
        assert!(reports > 0, "syncnetctl status never responded");
        for id in &ids {
            let log = fs::read_to_string(self.cluster.path(&format!("{id}.log"))).unwrap_or_default();
            let bad = log.lines().find(|line| line.contains("panicked"));
            assert!(bad.is_none(), "{id}: {bad:?}");
        }
    }
}

impl Drop for Trial {
    fn drop(&mut self) {
        let Some(kept) = std::env::var_os("SYNCNET_LOGS").map(PathBuf::from) else {
            return;
        };
        if fs::create_dir_all(&kept).is_err() {
            return;
        }
        for id in self.ids() {
            let name = format!("{id}.log");
            let _ = fs::copy(self.cluster.path(&name), kept.join(name));
        }
    }
}
