//! Checks that acknowledged messages and files survive power cuts.
//!
//! SIGKILL preserves the page cache, so it cannot reveal a missing sync. These tests put the data directories of three
//! unmodified servers on a small FUSE file system that tracks what was synced. A power cut stops all affected disks at
//! the same instant, at any operation, even in the middle of a write. The test then kills the affected servers and
//! randomly keeps, loses or tears each unsynced page, file size and directory entry. The servers restart with the data
//! that survived. Two writers run throughout, and one of them is killed and rerun with the same `--id`. Every
//! acknowledged message must be readable on every server, exactly once and in order. No server may exit or report
//! corruption. A third client uploads files. Every server must serve each acknowledged one, and must end up with a copy
//! of each and with no other copy. Every read that starts after an acknowledgment must see it (see `read_probe`).
//!
//! `cargo test` runs a few cuts, and `scripts/test/power_cuts.sh` runs any number. The seed decides where a cut hits and
//! what is lost, but process scheduling is not deterministic, so a failing seed does not always fail again.
//!
//! The tests were validated by deliberately introducing the bugs below. The second column gives the number of cuts it
//! took to detect the bug in each run:
//!
//! | removed code | cuts | symptom |
//! |---|---|---|
//! | the log writer's sync (`Log::sync_file`) | 2, 4, 5 | records reported as synced are missing: the log is corrupt |
//! | as above, but deferred to the next batch | 2, 2, 4, 6 | acknowledged lines are lost at every server; a leader finds a log shorter than acknowledged |
//! | the directory sync (`RealDisk::sync_dir`) | 2 | the cluster never becomes healthy again: whole directories are gone |
//! | the sync of the parents of a new data directory | 2 | as above |
//! | the sync of a file that replaces another (`replace_file`) | 2 | the identity can't be read |
//! | the rewrite of possibly unsynced data (`make_durable`) | 23, 44, 93 | entries count as durable after a failed sync, and the next cut corrupts them |
//! | the `make_durable` rewrite and its sync | 15, 145 | as above |
//!
//! The tests do not detect a missing sync after a preallocated segment is filled with zeros, because the server
//! recreates a segment that is too short.

mod disk;
mod disk_faults;
mod machine;
mod mount;
mod rig;
mod trial;
mod uploader;
mod writers;

use trial::{Coverage, trial};

use crate::test_length::is_full;

/// Number of cuts after which a long run starts a new cluster.
const CUTS_PER_CLUSTER: u64 = 100;

fn env_number(name: &str) -> Option<u64> {
    std::env::var(name).ok()?.trim().parse().ok()
}

#[test]
#[ignore = "CI: needs FUSE"]
fn power_cuts_lose_no_acknowledged_message() {
    let mut coverage = Coverage::default();
    if !is_full() {
        assert!(!trial(4, 5, &mut coverage) || coverage.cuts() >= 5, "{coverage}");
        return;
    }
    // The first cluster loses power while it is forming. In the second cluster, servers are also killed and syncs fail.
    if trial(2, 12, &mut coverage) && trial(4, 12, &mut coverage) {
        println!("{coverage}");
        let counts = [
            coverage.one,
            coverage.all,
            coverage.mid_batch,
            coverage.killed,
            coverage.failed_syncs,
            coverage.mid_upload,
            coverage.reads,
        ];
        assert!(counts.iter().all(|&count| count > 0), "{coverage}");
    }
}

/// Runs `SYNCNET_CUTS` power cuts. Used by `scripts/test/power_cuts.sh`.
#[test]
#[ignore = "run scripts/test/power_cuts.sh"]
fn many() {
    let cuts = env_number("SYNCNET_CUTS").expect("SYNCNET_CUTS: a number");
    let seed = env_number("SYNCNET_SEED").unwrap_or(1);
    let mut coverage = Coverage::default();
    let mut round = 0;
    while coverage.cuts() < cuts {
        let count = CUTS_PER_CLUSTER.min(cuts - coverage.cuts());
        let possible = trial(seed + round, count, &mut coverage);
        assert!(possible, "cannot mount FUSE file systems on this machine");
        round += 1;
        println!("{} of {cuts} cuts, nothing lost", coverage.cuts());
    }
    println!("{coverage}");
    let missing = coverage.missing();
    assert!(cuts < CUTS_PER_CLUSTER || missing.is_empty(), "not covered in {cuts} cuts: {}", missing.join(", "));
}
