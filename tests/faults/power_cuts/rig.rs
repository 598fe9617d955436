//! A cluster of real servers whose disks lose unsynced data in a power cut.

use std::collections::BTreeMap;
use std::fs;
use std::process::Command;
use std::sync::Arc;
use std::time::Duration;

use rustix::process::Signal;
use syncnet::util::rng::Rng;
use tempfile::TempDir;

use super::disk::LossStats;
use super::machine::{CutOutcome, Fault, Machine, OperationKind, ScheduledCut};
use super::mount::mount;
use super::writers::{Writer, text};
use crate::support::cluster::{Cluster, Options};
use crate::support::run::{clone_command, run};
use crate::support::wait_until;

/// Server ids, indexed by disk.
pub const IDS: [&str; 3] = ["server1", "server2", "server3"];

/// Small segments, frequent checkpoints and short timeouts, so that more happens between two cuts.
pub const FAST_TIMING: Options = Options {
    cluster: "[timing]\nheartbeat_interval = \"50ms\"\nfailure_timeout = \"250ms\"\nelection_timeout = \"250ms\"\n\
              [log]\nsegment_size = \"1MiB\"\ncheckpoint_every = 150",
    unicast: false,
    secret: false,
    single_server: false,
    descriptor_limit: None,
    slow_timing: false,
};

/// If a scheduled cut has not triggered within this time, it is forced.
const CUT_AFTER: Duration = Duration::from_millis(250);
/// Replaces `CUT_AFTER` for a cut during an upload, because an upload takes a while to start, and may wait for a client's failover.
const UPLOAD_CUT_AFTER: Duration = Duration::from_secs(3);

/// The cluster and its disks.
pub struct Rig {
    pub cluster: Cluster,
    pub machine: Arc<Machine>,
    mounts: Vec<fuser::BackgroundSession>,
    /// Number of bytes of each server's log that were already scanned.
    log_offsets: [usize; 3],
    /// For each room, the last line that was verified on every server.
    verified: BTreeMap<&'static str, u64>,
    // Must be dropped last, because it contains the mount points.
    _mount_dir: TempDir,
}

impl Rig {
    /// Configures a cluster with empty disks, without starting it. Returns `None` if FUSE is unavailable.
    pub fn new(options: Options) -> Option<Rig> {
        let mount_dir = TempDir::with_prefix("syncnet-disks-").expect("a temporary directory");
        let machine = Arc::new(Machine::new(IDS.len()));
        let mut mounts = Vec::new();
        for (drive, id) in IDS.into_iter().enumerate() {
            let path = mount_dir.path().join(id);
            fs::create_dir(&path).expect("a writable directory");
            mounts.push(mount(&machine, drive, &path)?);
        }
        let mut cluster = Cluster::configured(options);
        cluster.disks = Some(mount_dir.path().to_path_buf());
        Some(Rig { cluster, machine, mounts, log_offsets: [0; 3], verified: BTreeMap::new(), _mount_dir: mount_dir })
    }

    /// Returns a closure that builds `syncnet` commands for a writer.
    pub fn sender(&self) -> impl Fn() -> Command + Send + 'static {
        let command = self.cluster.command("syncnet", &[]);
        move || clone_command(&command)
    }

    /// Performs the scheduled power cut, restores power and restarts the affected servers.
    pub fn cut(&mut self, scheduled: &ScheduledCut, rng: &mut Rng, stats: &mut LossStats) -> CutOutcome {
        self.machine.schedule(scheduled.clone());
        let is_mid_upload = scheduled.kind.is_some_and(OperationKind::is_mid_upload);
        let outcome = self.machine.await_cut(if is_mid_upload { UPLOAD_CUT_AFTER } else { CUT_AFTER });
        // The disks are now blocked. Kill the processes before failing their pending operations, so that they never see
        // the errors.
        self.assert_running(&scheduled.victims);
        for &victim in &scheduled.victims {
            self.cluster.signal(IDS[victim], Signal::KILL);
        }
        self.machine.fail(&scheduled.victims);
        for &victim in &scheduled.victims {
            self.cluster.kill(IDS[victim]);
        }
        self.machine.restore(&scheduled.victims, rng, stats);
        for &victim in &scheduled.victims {
            self.cluster.launch(IDS[victim]);
        }
        outcome
    }

    /// Kills a server at the given disk operation. The disk keeps its power, so unsynced data is neither lost nor made
    /// durable.
    pub fn kill(&mut self, drive: usize, kind: Option<OperationKind>, after: u64) {
        let victims = vec![drive];
        self.machine.schedule(ScheduledCut { drive, kind, after, write_permille: 1000, victims });
        self.machine.await_cut(CUT_AFTER);
        self.assert_running(&[drive]);
        self.cluster.signal(IDS[drive], Signal::KILL);
        self.machine.fail(&[drive]);
        self.cluster.kill(IDS[drive]);
        self.machine.release(&[drive]);
        self.cluster.launch(IDS[drive]);
    }

    /// Injects a disk fault and checks that the server exits with code 6 without retrying the failed operation. Then
    /// restarts the server on a working disk.
    #[track_caller]
    pub fn fail(&mut self, drive: usize, fault: Fault) {
        self.machine.set_fault(drive, fault);
        let code = self.await_exit(drive);
        let (failed, retries) = self.machine.failures(drive);
        assert!(failed, "{} exited with {code:?} although no disk operation failed", IDS[drive]);
        assert_eq!(code, Some(6), "{} after {fault:?} failed", IDS[drive]);
        assert_eq!(retries, 0, "{} retried after {fault:?} failed", IDS[drive]);
        self.machine.set_fault(drive, Fault::Healthy);
        self.cluster.launch(IDS[drive]);
    }

    /// Waits for a server to exit, and returns its exit code.
    pub fn await_exit(&mut self, drive: usize) -> Option<i32> {
        let mut status = None;
        wait_until(&format!("{} exits", IDS[drive]), || {
            status = self.cluster.exit_status(IDS[drive]);
            status.is_some()
        });
        status.and_then(|status| status.code())
    }

    /// Asserts that these servers are still running.
    #[track_caller]
    fn assert_running(&mut self, drives: &[usize]) {
        for &drive in drives {
            let status = self.cluster.exit_status(IDS[drive]);
            assert!(status.is_none(), "{} exited unexpectedly: {status:?}", IDS[drive]);
        }
    }

    /// Asserts that all servers are running and none has reported corrupt or missing data.
    #[track_caller]
    pub fn assert_no_corruption(&mut self) {
        self.assert_running(&[0, 1, 2]);
        for (drive, id) in IDS.into_iter().enumerate() {
            let log = fs::read_to_string(self.cluster.path(&format!("{id}.log"))).unwrap_or_default();
            let new = &log[self.log_offsets[drive]..];
            let bad = [
                "damaged",
                "is corrupt",
                "corrupt locations",
                "missing",
                "has lost",
                "have disappeared",
                "checkpoint installed",
                "restarts empty",
                "quarantines the directory",
            ];
            let found = new.lines().find(|line| bad.iter().any(|word| line.contains(word)));
            assert!(found.is_none(), "{id} logged: {}", found.unwrap_or_default());
            self.log_offsets[drive] = log.len();
            let quarantined = self.machine.exists(drive, "data/quarantine");
            assert!(!quarantined, "{id} quarantined its data directory");
        }
    }

    /// Waits until the cluster is healthy.
    #[track_caller]
    pub fn await_healthy(&mut self) {
        wait_until("the cluster is healthy", || {
            self.assert_no_corruption();
            self.cluster.status(&["--simple", "--timeout", "1"]).status.success()
        });
    }

    /// Checks that every server has each acknowledged line exactly once and in order. Unless `all` is set, skips lines
    /// that were already verified.
    #[track_caller]
    pub fn check(&mut self, writers: &[Writer], all: bool) {
        for writer in writers {
            assert!(!writer.has_exited(), "the writer to {} has exited", writer.room);
            let acknowledged = writer.acknowledged();
            if acknowledged == 0 {
                continue;
            }
            let before = if all { 0 } else { self.verified.get(writer.room).copied().unwrap_or(0) };
            for id in IDS {
                self.assert_has_lines(id, writer.room, before, acknowledged);
            }
            self.verified.insert(writer.room, acknowledged);
        }
    }

    /// Checks that server `id` has the lines of `room` from `before + 1` up to at least `last`.
    #[track_caller]
    fn assert_has_lines(&mut self, id: &str, room: &str, before: u64, last: u64) {
        let mut ran = None;
        wait_until(&format!("{id} shows {room}"), || {
            self.assert_no_corruption();
            let tail = self.cluster.tail(id, room, before, &[]);
            // The read fails without a quorum, and the cluster may briefly have none after a cut.
            let shown = tail.status.success();
            ran = Some(tail);
            shown
        });
        let Some(ran) = ran else { return };
        let mut line = before;
        for message in ran.json() {
            line += 1;
            assert_eq!(message["seq"].as_u64(), Some(line), "at {id}, {room}");
            assert_eq!(message["text"], text(room, line), "at {id}, {room}, line {line}");
        }
        assert!(line >= last, "LOST on {id}: {room} ends with line {line}, but {last} were acknowledged");
    }

    /// Stops all servers and verifies their data directories.
    #[track_caller]
    pub fn finish(mut self) {
        self.assert_no_corruption();
        for id in IDS {
            let (status, _) = self.cluster.stop(id);
            assert_eq!(status.code(), Some(0), "{id}");
            let directory = self.cluster.data_dir(id).display().to_string();
            run(self.cluster.command("syncnetctl", &["log", "verify", &directory]), "").code(0);
        }
    }
}

impl Drop for Rig {
    fn drop(&mut self) {
        // A process that is blocked on its disk cannot exit.
        self.machine.fail(&[0, 1, 2]);
        self.cluster.kill_all();
        self.mounts.clear();
    }
}
