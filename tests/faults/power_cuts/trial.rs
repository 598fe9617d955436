//! Runs a series of power cuts against a cluster with two writers and an uploader.

use std::fmt;
use std::panic::{AssertUnwindSafe, catch_unwind, resume_unwind};
use std::time::Duration;

use syncnet::util::rng::Rng;

use super::disk::LossStats;
use super::machine::{Fault, OperationKind, ScheduledCut};
use super::rig::{FAST_TIMING, IDS, Rig};
use super::uploader::Uploader;
use super::writers::Writer;
use crate::read_probe::ReadProbe;

/// Counts the situations that the power cuts covered.
#[derive(Default)]
pub struct Coverage {
    pub one: u64,
    pub two: u64,
    pub all: u64,
    /// Cuts that happened while an affected disk had unsynced data.
    pub unsynced: u64,
    /// Cuts between the write of a batch and the end of its sync.
    pub mid_batch: u64,
    /// Cuts at a write or sync of a copy of an uploaded file.
    pub mid_upload: u64,
    /// Cuts while a server was still recovering from the previous one.
    pub during_recovery: u64,
    /// Number of cuts for each kind of interrupted operation.
    interrupted: [u64; OperationKind::ALL.len()],
    idle: u64,
    /// Servers that were killed without a power cut.
    pub killed: u64,
    /// Servers that exited because a sync failed.
    pub failed_syncs: u64,
    pub acknowledged: u64,
    files: u64,
    /// Reads that have started after an acknowledgment, and have seen it.
    pub reads: u64,
    stats: LossStats,
}

impl Coverage {
    pub fn cuts(&self) -> u64 {
        self.one + self.two + self.all
    }

    /// Returns the situations that were never covered.
    pub fn missing(&self) -> Vec<String> {
        let stats = &self.stats;
        let mut counts = vec![
            ("cuts of one", self.one),
            ("cuts of two", self.two),
            ("cuts of all", self.all),
            ("cuts with unsynced data", self.unsynced),
            ("cuts in the middle of a batch", self.mid_batch),
            ("cuts during a recovery", self.during_recovery),
            ("cuts while idle", self.idle),
            ("reads after an acknowledgment", self.reads),
            ("kills", self.killed),
            ("failed syncs", self.failed_syncs),
            ("pages kept", stats.pages_kept),
            ("pages lost", stats.pages_lost),
            ("pages torn", stats.pages_torn),
            ("sizes kept", stats.sizes_kept),
            ("sizes lost", stats.sizes_lost),
            ("names kept", stats.names_kept),
            ("names lost", stats.names_lost),
        ];
        let interrupted: Vec<(String, u64)> = OperationKind::ALL
            .iter()
            .zip(self.interrupted)
            .map(|(kind, count)| (format!("cuts at {kind:?}"), count))
            .collect();
        counts.extend(interrupted.iter().map(|(name, count)| (name.as_str(), *count)));
        let missing = counts.into_iter().filter(|(_, count)| *count == 0);
        missing.map(|(name, _)| name.to_owned()).collect()
    }
}

impl fmt::Display for Coverage {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let stats = &self.stats;
        writeln!(
            f,
            "{} power cuts: {} of one server, {} of two, {} of all; {} acknowledged messages and {} files, {} reads after one",
            self.cuts(),
            self.one,
            self.two,
            self.all,
            self.acknowledged,
            self.files,
            self.reads
        )?;
        writeln!(
            f,
            "  {} with unsynced data, {} in the middle of a batch, {} during a recovery",
            self.unsynced, self.mid_batch, self.during_recovery
        )?;
        let interrupted = OperationKind::ALL.iter().zip(self.interrupted);
        let interrupted: Vec<String> = interrupted.map(|(kind, count)| format!("{kind:?} {count}")).collect();
        writeln!(f, "  interrupted: {}, nothing {}", interrupted.join(", "), self.idle)?;
        writeln!(
            f,
            "  pages: {} kept, {} lost, {} torn; sizes: {} kept, {} lost; names: {} kept, {} lost",
            stats.pages_kept,
            stats.pages_lost,
            stats.pages_torn,
            stats.sizes_kept,
            stats.sizes_lost,
            stats.names_kept,
            stats.names_lost
        )?;
        write!(f, "  between cuts: {} kills and {} failed syncs", self.killed, self.failed_syncs)
    }
}

/// Runs `cuts` power cuts against a new cluster. Returns false if FUSE is unavailable.
pub fn trial(seed: u64, cuts: u64, coverage: &mut Coverage) -> bool {
    let Some(rig) = Rig::new(FAST_TIMING) else { return false };
    let before = coverage.cuts();
    let outcome = catch_unwind(AssertUnwindSafe(|| run(rig, seed, cuts, coverage)));
    if let Err(panic) = outcome {
        println!(
            "FAILED after {} cuts, {} of them with seed {seed}; coverage so far:\n{coverage}",
            coverage.cuts(),
            coverage.cuts() - before
        );
        resume_unwind(panic);
    }
    true
}

fn run(mut rig: Rig, seed: u64, cuts: u64, coverage: &mut Coverage) {
    let mut rng = Rng::new(seed);
    // The amount of unsynced data varies between runs. Use a separate generator for data loss, so that this variation
    // does not change the schedule of cuts.
    let mut losses = rng.child();
    rig.cluster.mix_with_requested_release();
    rig.cluster.launch_all();
    // Half of the clusters lose power while they form.
    let mut settled = rng.chance(50);
    if settled {
        rig.await_healthy();
    }
    let writers = [Writer::stream("stream", rig.sender()), Writer::keyed("keyed", rig.sender())];
    let mut uploader = Uploader::start(&rig);
    let mut reads = ReadProbe::start(&rig.cluster, || ());
    for _ in 0..cuts {
        let drive = if settled { prepare(&mut rig, &mut rng, coverage) } else { None };
        if rng.chance(20) {
            writers[1].interrupt();
        }
        uploader.resume();
        let scheduled = draw_cut(&mut rng, settled, drive);
        let cut_outcome = rig.cut(&scheduled, &mut losses, &mut coverage.stats);
        match scheduled.victims.len() {
            1 => coverage.one += 1,
            2 => coverage.two += 1,
            _ => coverage.all += 1,
        }
        coverage.unsynced += u64::from(cut_outcome.unsynced);
        coverage.during_recovery += u64::from(!settled);
        match cut_outcome.kind {
            Some(kind) => {
                coverage.interrupted[kind as usize] += 1;
                coverage.mid_batch += u64::from(kind.is_mid_batch());
                coverage.mid_upload += u64::from(kind.is_mid_upload());
            }
            None => coverage.idle += 1,
        }
        settled = rng.chance(70);
        if settled {
            rig.await_healthy();
            rig.check(&writers, false);
            uploader.check(&mut rig);
        }
    }
    rig.await_healthy();
    coverage.reads += reads.finish();
    rig.check(&writers, true);
    coverage.acknowledged += writers.iter().map(Writer::acknowledged).sum::<u64>();
    writers.into_iter().for_each(Writer::finish);
    coverage.files += uploader.finish(&mut rig);
    rig.finish();
}

/// Sometimes kills a server or makes its sync fail before a cut. This leaves data that is not durable until the
/// restarted server syncs it again. Returns the index of the affected server, which the next cut should hit.
fn prepare(rig: &mut Rig, rng: &mut Rng, coverage: &mut Coverage) -> Option<usize> {
    // Let some writes accumulate.
    std::thread::sleep(Duration::from_millis(rng.below(60)));
    let drive = rng.below(3) as usize;
    match rng.below(10) {
        0..=1 => {
            let kind = rng.pick(&[None, Some(OperationKind::LogWrite), Some(OperationKind::LogSync)]).copied();
            rig.kill(drive, kind.flatten(), rng.below(8));
            coverage.killed += 1;
            Some(drive)
        }
        2..=3 => {
            rig.fail(drive, Fault::Syncs);
            coverage.failed_syncs += 1;
            Some(drive)
        }
        _ => None,
    }
}

/// Picks a random power cut. If `drive` is given, that disk is among those that lose power.
fn draw_cut(rng: &mut Rng, settled: bool, drive: Option<usize>) -> ScheduledCut {
    let drive = drive.unwrap_or(rng.below(3) as usize);
    let mut victims = vec![drive];
    match rng.below(20) {
        0..=10 => {}
        11..=12 => victims.push((drive + 1) % 3),
        _ => victims = (0..IDS.len()).collect(),
    }
    let kind = if rng.chance(30) { None } else { rng.pick(&OperationKind::ALL).copied() };
    let after = match kind {
        None => rng.below(if settled { 40 } else { 200 }),
        Some(OperationKind::DirEntry | OperationKind::DirSync) => rng.below(3),
        Some(OperationKind::CopyWrite | OperationKind::CopySync) => rng.below(2),
        Some(_) => rng.below(8),
    };
    ScheduledCut { drive, kind, after, write_permille: rng.below(1001), victims }
}
