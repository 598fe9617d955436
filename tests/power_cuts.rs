//! What was acknowledged outlives power cuts.
//!
//! SIGKILL keeps the page cache, so it can't show a missing sync. Here the data directories of three real servers lie on disks that
//! forget: a small file system (FUSE) in this test program, which knows what was synced. In a power cut it stops all disks that are
//! struck at the same instant, at any change that reaches one of them, also in the middle of a write; then it ends their processes, and
//! keeps, loses or tears by seed each page, size and name that wasn't synced; then the servers start with what is left. The programs are
//! those that ship, unchanged. Meanwhile two writers go on, one of whom is killed and run again with the same `--id`; and what they were
//! told is acknowledged must be readable at every server, once and in order. No server may end, or take anything for damaged.
//!
//! `cargo test` makes a few cuts; `scripts/power_cuts.sh` as many as one likes. A seed decides what is struck and what is lost, but
//! real processes run as they like: a seed that fails will not always fail again.
//!
//! What it notices, tried by hand with parts of the source taken out, and after how many cuts:
//!
//! | taken out | cuts | what is seen |
//! |---|---|---|
//! | the sync of the writer (`Log::sync_file`) | 2, 4, 5 | records that were said to be synced are missing: a log is damaged |
//! | the same, but put off to the next batch | 2, 2, 4, 6 | acknowledged lines are lost at every server; a leader finds a log shorter than acknowledged |
//! | the sync of folders (`RealDisk::sync_dir`) | 2 | the cluster never becomes healthy again: whole directories are gone |
//! | that of the folders above a new data directory | 2 | the same |
//! | the sync of a file that replaces another (`replace_file`) | 2 | the identity can't be read |
//! | the rewriting of what isn't proved to be synced (`make_durable`) | 23, 44, 93 | entries were counted as held after a failed sync, and were damaged by the next cut |
//! | that and its sync | 15, 145 | the same |
//!
//! It doesn't notice if the zeros of a segment in the making aren't synced: one that is too short is made anew.

mod support;

#[path = "power_cuts/disk.rs"]
mod disk;
#[path = "power_cuts/disk_faults.rs"]
mod disk_faults;
#[path = "power_cuts/machine.rs"]
mod machine;
#[path = "power_cuts/mount.rs"]
mod mount;
#[path = "power_cuts/rig.rs"]
mod rig;
#[path = "power_cuts/trial.rs"]
mod trial;
#[path = "power_cuts/writers.rs"]
mod writers;

use trial::{Seen, trial};

/// Cuts of each cluster of a long run: then another begins anew.
const LIFE: u64 = 100;

fn number(name: &str) -> Option<u64> {
    std::env::var(name).ok()?.trim().parse().ok()
}

#[test]
fn a_power_cut_of_one_or_of_all_loses_nothing_acknowledged() {
    let mut seen = Seen::default();
    // The first cluster loses power while it forms; the second has servers that are killed, and syncs that fail.
    if trial(2, 12, &mut seen) && trial(4, 12, &mut seen) {
        println!("{seen}");
        let counts = [seen.one, seen.all, seen.mid_batch, seen.killed, seen.failed_syncs];
        assert!(counts.iter().all(|&count| count > 0), "{seen}");
    }
}

/// As many as the environment says, for `scripts/power_cuts.sh`.
#[test]
fn many() {
    let Some(cuts) = number("SYNCNET_CUTS") else { return };
    let seed = number("SYNCNET_SEED").unwrap_or(1);
    let mut seen = Seen::default();
    let mut life = 0;
    while seen.cuts() < cuts {
        let count = LIFE.min(cuts - seen.cuts());
        let possible = trial(seed + life, count, &mut seen);
        assert!(possible, "this machine can't mount file systems of tests");
        life += 1;
        println!("{} of {cuts} cuts, nothing lost", seen.cuts());
    }
    println!("{seen}");
    let missing = seen.missing();
    assert!(cuts < LIFE || missing.is_empty(), "never seen in {cuts} cuts: {}", missing.join(", "));
}
