//! One cluster on a virtual network, under load and with injected faults.

use std::fs;
use std::os::unix::fs::symlink;
use std::path::PathBuf;
use std::thread;
use std::time::{Duration, Instant};

use serde_json::Value;
use syncnet::util::rng::Rng;

use super::disk::Disks;
use super::faults::Fault;
use super::rig::{Rig, enter_namespace, skip_reason};
use super::table::FaultRecord;
use crate::read_probe::ReadProbe;
use crate::support::checker::check;
use crate::support::cluster::{Cluster, Options};
use crate::support::load::{Load, ROOM};
use crate::support::skip::{Skip, skip};
use crate::support::wait_until;
use crate::support::watch::StatusMonitor;

/// The cluster configuration under test.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Mode {
    Standard,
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
    pub const ALL: [Mode; 5] = [Mode::Standard, Mode::Ring, Mode::Redirect, Mode::Sticky, Mode::Unicast];

    /// Returns the display name.
    pub fn name(self) -> &'static str {
        match self {
            Mode::Standard => "default configuration",
            Mode::Ring => "election = \"lcr\"",
            Mode::Redirect => "routing = \"redirect\"",
            Mode::Sticky => "leader = \"sticky\"",
            Mode::Unicast => "heartbeats by unicast",
        }
    }

    fn options(self) -> Options {
        Options {
            cluster: match self {
                Mode::Standard | Mode::Unicast => configuration!(""),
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

/// A running trial. Fields are dropped in declaration order, so do not reorder them.
pub struct Trial {
    pub load: Load,
    reads: ReadProbe,
    pub watch: StatusMonitor,
    pub cluster: Cluster,
    pub disks: Disks,
    pub rig: Rig,
    pub unicast: bool,
    /// The preferred leader, which is the server with the highest ring position. `None` if leadership is sticky.
    preferred: Option<String>,
    targets: Vec<String>,
    one_off_count: u32,
}

impl Trial {
    /// Starts a healthy cluster under load. Prints a skip message and returns `None` without the necessary privileges.
    pub fn start(servers: usize, mode: Mode) -> Option<Trial> {
        if let Some(reason) = skip_reason() {
            println!("{reason}");
            skip(Skip::NoNamespaces);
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
        cluster.mix_with_requested_release();
        cluster.launch_all();
        cluster.await_leader(&format!("server{servers}"));
        let load = Load::start(&cluster, 2, 2);
        let watch = StatusMonitor::start(&cluster);
        let clients = rig.clients();
        let trial = Trial {
            load,
            reads: ReadProbe::start(&cluster, move || enter_namespace(&clients)),
            watch,
            cluster,
            disks,
            rig,
            unicast: mode == Mode::Unicast,
            preferred: (mode != Mode::Sticky).then(|| format!("server{servers}")),
            targets: Vec::new(),
            one_off_count: 0,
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
        let started = Instant::now();
        while started.elapsed() < crate::support::TIMEOUT {
            if let Some((healthy, report)) = self.report() {
                let mut rows = report["servers"].as_array().into_iter().flatten();
                if healthy && rows.all(|row| row["repairing"] == false) {
                    return;
                }
                last = report.to_string();
            }
            thread::sleep(Duration::from_millis(50));
        }
        panic!("the cluster did not recover: {last}");
    }

    /// Waits until the preferred server leads, or the report says that its repeated failures delay that.
    fn await_preferred(&self, id: &str) {
        wait_until(&format!("{id} leads or is deferred"), || {
            let Some((true, report)) = self.report() else { return false };
            let mut problems = report["problems"].as_array().into_iter().flatten();
            report["servers"][0]["leader"] == id
                || problems.any(|it| it["code"] == "leader_deferred" && it["servers"][0] == id)
        });
    }

    /// Checks that new messages are acknowledged, both now and a little later.
    pub fn assert_progress(&self, what: &str) {
        let started = Instant::now();
        self.load.await_progress(&self.load.mark(), what);
        // Allow time for delayed failures.
        thread::sleep(Duration::from_millis(1500).saturating_sub(started.elapsed()));
        self.load.await_progress(&self.load.mark(), what);
    }

    /// Records a server as a target of the current fault.
    pub fn record_target(&mut self, id: &str) {
        self.targets.push(id.to_string());
    }

    /// Runs a short-lived writer, kills it midway, and resends its lines.
    pub fn send_interrupted(&mut self) {
        self.one_off_count += 1;
        self.load.send_interrupted(&self.cluster, &format!("passer-by{}", self.one_off_count), 300);
    }

    /// Writes several segments of messages, and waits for their acknowledgments.
    pub fn write_bulk(&mut self) {
        self.one_off_count += 1;
        self.load.write(&self.cluster, &format!("author{}", self.one_off_count), 100, 40_000);
    }

    /// Injects a fault and waits until the cluster has recovered.
    pub fn inject(&mut self, kind: Fault, rng: &mut Rng) -> Option<FaultRecord> {
        if kind.needs_freezing() && !self.disks.can_freeze {
            skip(Skip::NoLoopDevice);
            return None;
        }
        self.await_healthy();
        self.targets.clear();
        let started = Instant::now();
        kind.inject(self, rng);
        let reverted = Instant::now();
        self.await_healthy();
        let recovery = reverted.elapsed();
        if let Some(preferred) = &self.preferred {
            self.await_preferred(preferred);
        }
        self.load.await_progress(&self.load.mark(), "the fault is over");
        for id in self.ids() {
            if let Some(status) = self.cluster.exit_status(&id) {
                panic!("{id} exited unexpectedly: {status}");
            }
        }
        let (violations, _) = self.watch.results();
        assert!(violations.is_empty(), "{}: {violations:#?}", kind.name());
        Some(FaultRecord { kind, targets: self.targets.join(" "), gap: self.load.longest_gap(started), recovery })
    }

    /// Stops the load and checks the histories.
    pub fn finish(mut self) {
        self.await_healthy();
        assert!(self.reads.finish() > 0, "no read after an acknowledgment was checked");
        let (cluster, ids) = (&self.cluster, self.ids());
        let histories = || ids.iter().map(|id| (id.clone(), cluster.history(id, ROOM))).collect();
        let violations = check(&mut self.load, histories);
        assert!(violations.is_empty(), "{violations:#?}");
        let (violations, reports) = self.watch.results();
        assert!(violations.is_empty(), "{violations:#?}");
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
        let Some(log_dir) = std::env::var_os("SYNCNET_LOGS").map(PathBuf::from) else {
            return;
        };
        if fs::create_dir_all(&log_dir).is_err() {
            return;
        }
        for id in self.ids() {
            let name = format!("{id}.log");
            let _ = fs::copy(self.cluster.path(&name), log_dir.join(name));
        }
    }
}
