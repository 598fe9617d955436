//! Uploads numbered files during power cuts, and checks that the acknowledged ones survive and nothing else remains.

use std::fs;
use std::process::{Command, Stdio};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::thread::JoinHandle;
use std::time::Duration;

use syncnet::util::rng::mix;

use super::rig::{IDS, Rig};
use crate::support::copies::{copies, download, has_exactly, sample};
use crate::support::wait_until;

const ROOM: &str = "files";
/// Limits the bytes that the checks have to download, however slow the machine is.
const FILES_PER_CUT: u64 = 3;

/// Returns the bytes of a file. A third of the files have several pieces.
fn content(number: u64) -> Vec<u8> {
    let size = if number % 3 == 1 { 262_144 + mix(number) % 300_000 } else { mix(number) % 20_000 };
    sample(number, size as usize)
}

fn name(number: u64) -> String {
    format!("{number:06}.bin")
}

#[derive(Default)]
struct Shared {
    acknowledged: AtomicU64,
    /// The number of the last file that may be uploaded for now.
    allowed: AtomicU64,
    /// Stops the uploader after the current upload.
    is_finishing: AtomicBool,
    is_dropped: AtomicBool,
}

impl Shared {
    /// Returns false if the uploader must stop instead.
    fn await_turn(&self, number: u64) -> bool {
        while !self.is_finishing.load(Ordering::SeqCst) && !self.is_dropped.load(Ordering::SeqCst) {
            if number <= self.allowed.load(Ordering::SeqCst) {
                return true;
            }
            std::thread::sleep(Duration::from_millis(2));
        }
        false
    }
}

/// Runs one `syncnet send --file` after the other. Each must succeed, however often its server loses power.
pub struct Uploader {
    shared: Arc<Shared>,
    thread: Option<JoinHandle<()>>,
    /// The last file that was downloaded from every server.
    verified: u64,
}

impl Uploader {
    pub fn start(rig: &Rig) -> Uploader {
        let (shared, command, dir) = (Arc::<Shared>::default(), rig.sender(), rig.cluster.path(""));
        let uploader = Arc::clone(&shared);
        let thread = std::thread::spawn(move || {
            for number in 1.. {
                if !uploader.await_turn(number) {
                    return;
                }
                let path = dir.join(name(number));
                fs::write(&path, content(number)).expect("a writable directory");
                if !upload(&uploader, command(), number) {
                    return;
                }
                fs::remove_file(path).expect("an existing file");
                uploader.acknowledged.store(number, Ordering::SeqCst);
            }
        });
        Uploader { shared, thread: Some(thread), verified: 0 }
    }

    /// Allows a few more uploads, for the next cut.
    pub fn resume(&self) {
        assert!(!self.thread.as_ref().is_some_and(JoinHandle::is_finished), "the uploader has exited");
        self.shared.allowed.store(self.shared.acknowledged.load(Ordering::SeqCst) + FILES_PER_CUT, Ordering::SeqCst);
    }

    /// Checks that every server serves the files that were acknowledged since the last check.
    #[track_caller]
    pub fn check(&mut self, rig: &mut Rig) {
        let acknowledged = self.shared.acknowledged.load(Ordering::SeqCst);
        for id in IDS.into_iter().filter(|_| acknowledged > self.verified) {
            let mut files = Default::default();
            // The cluster may briefly have no quorum after a cut.
            wait_until(&format!("{id} serves the files"), || {
                rig.assert_no_corruption();
                let ran;
                (ran, files) = download(&rig.cluster, (id, ROOM, self.verified), &[]);
                ran.status.success()
            });
            for number in self.verified + 1..=acknowledged {
                assert!(files.get(&name(number)) == Some(&content(number)), "LOST on {id}: file {number}");
            }
        }
        self.verified = acknowledged;
    }

    /// Completes the current upload and checks all files. No reservation is left then, so every server must end up with
    /// a copy of each file and nothing else. Returns the number of files.
    #[track_caller]
    pub fn finish(mut self, rig: &mut Rig) -> u64 {
        self.shared.is_finishing.store(true, Ordering::SeqCst);
        wait_until("the last upload is acknowledged", || self.thread.as_ref().is_some_and(JoinHandle::is_finished));
        self.thread.take().expect("a thread").join().expect("every upload succeeds");
        self.verified = 0;
        self.check(rig);
        let files: Vec<_> = (1..=self.verified).map(content).collect();
        for id in IDS {
            let names: Vec<_> = copies(&rig.cluster, id).into_keys().collect();
            let what = format!("{id} has only the {} files; at first it had {names:?}", files.len());
            wait_until(&what, || has_exactly(&rig.cluster, id, &files));
        }
        self.verified
    }
}

impl Drop for Uploader {
    fn drop(&mut self) {
        self.shared.is_dropped.store(true, Ordering::SeqCst);
        let _ = self.thread.take().map(JoinHandle::join);
    }
}

/// Returns false if the uploader was dropped meanwhile.
fn upload(shared: &Shared, mut command: Command, number: u64) -> bool {
    command.args(["send", "--timeout", "0", "--file", &name(number), ROOM]);
    let child = command.stdin(Stdio::null()).stdout(Stdio::null()).stderr(Stdio::piped()).spawn();
    let mut child = child.expect("syncnet can be started");
    while child.try_wait().expect("a valid child process").is_none() {
        if shared.is_dropped.load(Ordering::SeqCst) {
            let _ = (child.kill(), child.wait());
            return false;
        }
        std::thread::sleep(Duration::from_millis(2));
    }
    let output = child.wait_with_output().expect("a valid child process");
    assert!(output.status.success(), "file {number}: {}: {}", output.status, String::from_utf8_lossy(&output.stderr));
    true
}
