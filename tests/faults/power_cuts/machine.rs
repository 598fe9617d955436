//! A cluster's disks and their shared power supply. A power cut stops all affected disks at the same instant. The test
//! schedules a cut by counting disk operations, so a cut can also happen in the middle of an operation.

use std::sync::{Condvar, Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

use fuser::Errno;
use syncnet::util::rng::Rng;

use super::disk::{Disk, LossStats};

/// The simulated disks, addressed by index.
pub struct Machine {
    state: Mutex<State>,
    changed: Condvar,
}

struct State {
    drives: Vec<Drive>,
    scheduled: Option<ScheduledCut>,
    outcome: Option<CutOutcome>,
}

struct Drive {
    disk: Disk,
    power: Power,
    fault: Fault,
    /// Number of power cuts so far. An operation that was blocked before a cut fails after it.
    cuts: u64,
    /// Inode of the most recent failed operation.
    failed: Option<u64>,
    /// Number of writes and syncs on that inode since the failure.
    retries: u64,
}

/// Whether a disk responds.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Power {
    On,
    /// All operations block.
    Blocked,
    /// All operations fail.
    Off,
}

/// An injected disk fault.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Fault {
    Healthy,
    /// File syncs fail, and the dirty pages are marked clean.
    Syncs,
    /// Writes fail.
    Writes,
}

/// The kind of a disk operation.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum OperationKind {
    /// A write to a log segment.
    LogWrite,
    /// A sync of a log segment that has unsynced data.
    LogSync,
    /// A write to an incomplete copy of an uploaded file.
    CopyWrite,
    /// A sync of such a copy.
    CopySync,
    /// Any other write, or a size change.
    Write,
    /// Any other file sync.
    Sync,
    /// A change to a directory entry.
    DirEntry,
    /// A directory sync.
    DirSync,
}

impl OperationKind {
    pub const ALL: [OperationKind; 8] = [
        OperationKind::LogWrite,
        OperationKind::LogSync,
        OperationKind::CopyWrite,
        OperationKind::CopySync,
        OperationKind::Write,
        OperationKind::Sync,
        OperationKind::DirEntry,
        OperationKind::DirSync,
    ];

    /// Returns whether this operation writes or syncs a log batch. Acknowledgments wait for these operations.
    pub fn is_mid_batch(self) -> bool {
        matches!(self, OperationKind::LogWrite | OperationKind::LogSync)
    }

    /// Returns whether this operation writes or syncs a copy of an uploaded file.
    pub fn is_mid_upload(self) -> bool {
        matches!(self, OperationKind::CopyWrite | OperationKind::CopySync)
    }
}

/// A scheduled power cut.
#[derive(Clone, Debug)]
pub struct ScheduledCut {
    /// The disk whose operations are counted.
    pub drive: usize,
    /// The kind of operation to count, or `None` for all.
    pub kind: Option<OperationKind>,
    /// Number of operations that complete before the cut.
    pub after: u64,
    /// Fraction of the interrupted write that reaches the page cache, in thousandths.
    pub write_permille: u64,
    /// The disks that lose power.
    pub victims: Vec<usize>,
}

/// What a power cut interrupted.
#[derive(Clone, Copy, Debug)]
pub struct CutOutcome {
    /// The interrupted operation, or `None` if there was none.
    pub kind: Option<OperationKind>,
    /// Whether any affected disk had unsynced data.
    pub unsynced: bool,
}

/// A disk operation and its target.
pub enum DiskOperation<'c> {
    Write(u64, u64, &'c [u8]),
    Size(u64),
    Sync(u64),
    DirEntry,
    DirSync,
}

impl Machine {
    /// Creates empty disks.
    pub fn new(disks: usize) -> Machine {
        let drive =
            |_| Drive { disk: Disk::new(), power: Power::On, fault: Fault::Healthy, cuts: 0, failed: None, retries: 0 };
        Machine {
            state: Mutex::new(State { drives: (0..disks).map(drive).collect(), scheduled: None, outcome: None }),
            changed: Condvar::new(),
        }
    }

    fn lock(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Blocks until the disk responds, then returns the locked state.
    fn powered(&self, drive: usize) -> Result<MutexGuard<'_, State>, Errno> {
        let mut state = self.lock();
        let cuts = state.drives[drive].cuts;
        loop {
            let current = &state.drives[drive];
            match current.power {
                _ if current.cuts != cuts => return Err(Errno::EIO),
                Power::On => return Ok(state),
                Power::Off => return Err(Errno::EIO),
                Power::Blocked => state = self.changed.wait(state).unwrap_or_else(PoisonError::into_inner),
            }
        }
    }

    /// Runs a read-only operation on a disk.
    pub fn inspect<T>(&self, drive: usize, read: impl FnOnce(&mut Disk) -> Result<T, Errno>) -> Result<T, Errno> {
        read(&mut self.powered(drive)?.drives[drive].disk)
    }

    /// Runs a modifying operation on a disk, unless a power cut or an injected fault prevents it.
    pub fn change<T>(
        &self,
        drive: usize,
        change: &DiskOperation<'_>,
        operation: impl FnOnce(&mut Disk) -> Result<T, Errno>,
    ) -> Result<T, Errno> {
        let mut state = self.powered(drive)?;
        let kind = state.drives[drive].disk.kind(change)?;
        if let Some(write_permille) = state.trigger(drive, kind) {
            if let DiskOperation::Write(ino, offset, bytes) = *change {
                let reached = bytes.len() * write_permille as usize / 1000;
                state.drives[drive].disk.file(ino)?.write(offset, &bytes[..reached]);
            }
            self.changed.notify_all();
            drop(state);
            // Block until the disk is marked as off.
            return self.powered(drive).and(Err(Errno::EIO));
        }
        let current = &mut state.drives[drive];
        if let DiskOperation::Write(ino, ..) | DiskOperation::Size(ino) | DiskOperation::Sync(ino) = *change {
            current.retries += u64::from(current.failed == Some(ino));
            let fails = match current.fault {
                Fault::Healthy => false,
                Fault::Writes => !matches!(change, DiskOperation::Sync(_)),
                Fault::Syncs => matches!(change, DiskOperation::Sync(_)),
            };
            if fails {
                current.failed = Some(ino);
                if current.fault == Fault::Syncs {
                    current.disk.file(ino)?.fail_to_sync();
                }
                return Err(Errno::EIO);
            }
        }
        operation(&mut current.disk)
    }

    /// Schedules a power cut.
    pub fn schedule(&self, scheduled: ScheduledCut) {
        let mut state = self.lock();
        state.outcome = None;
        state.scheduled = Some(scheduled);
    }

    /// Waits for the scheduled cut, and forces it if it has not happened within `limit`.
    pub fn await_cut(&self, limit: Duration) -> CutOutcome {
        let deadline = Instant::now() + limit;
        let mut state = self.lock();
        loop {
            if let Some(outcome) = state.outcome.take() {
                return outcome;
            }
            let left = deadline.saturating_duration_since(Instant::now());
            if left.is_zero()
                && let Some(scheduled) = state.scheduled.take()
            {
                state.hold(&scheduled.victims, None);
                continue;
            }
            let waited = self.changed.wait_timeout(state, left);
            state = waited.unwrap_or_else(PoisonError::into_inner).0;
        }
    }

    /// Blocks all further operations on these disks.
    pub fn hold(&self, drives: &[usize]) {
        self.lock().hold(drives, None);
    }

    /// Resumes these disks without losing data.
    pub fn release(&self, drives: &[usize]) {
        self.power(drives, Power::On);
    }

    /// Makes all blocked and future operations on these disks fail.
    pub fn fail(&self, drives: &[usize]) {
        self.power(drives, Power::Off);
    }

    fn power(&self, drives: &[usize], power: Power) {
        let mut state = self.lock();
        for &drive in drives {
            state.drives[drive].power = power;
        }
        self.changed.notify_all();
    }

    /// Restores power to these disks. Each piece of unsynced data is randomly kept, lost or torn.
    pub fn restore(&self, drives: &[usize], rng: &mut Rng, stats: &mut LossStats) {
        let mut state = self.lock();
        for &drive in drives {
            let current = &mut state.drives[drive];
            current.disk.power_cut(rng, stats);
            current.power = Power::On;
            current.cuts += 1;
        }
        self.changed.notify_all();
    }

    /// Injects a fault and resets the failure counters.
    pub fn set_fault(&self, drive: usize, fault: Fault) {
        let current = &mut self.lock().drives[drive];
        (current.fault, current.failed, current.retries) = (fault, None, 0);
    }

    /// Returns whether an operation has failed since the fault was set, and how often that file was written or synced
    /// afterward.
    pub fn failures(&self, drive: usize) -> (bool, u64) {
        let current = &self.lock().drives[drive];
        (current.failed.is_some(), current.retries)
    }

    /// Checks whether a path exists on a disk, even if it has no power.
    pub fn exists(&self, drive: usize, path: &str) -> bool {
        self.lock().drives[drive].disk.exists(path)
    }
}

impl State {
    fn hold(&mut self, victims: &[usize], kind: Option<OperationKind>) {
        let unsynced = victims.iter().any(|&victim| self.drives[victim].disk.is_unsynced());
        for &victim in victims {
            self.drives[victim].power = Power::Blocked;
        }
        self.outcome = Some(CutOutcome { kind, unsynced });
    }

    /// Counts an operation toward the scheduled cut. If the operation triggers the cut and this disk loses power,
    /// returns the fraction of the write that still takes effect, in thousandths.
    fn trigger(&mut self, drive: usize, kind: OperationKind) -> Option<u64> {
        let scheduled = self.scheduled.as_mut()?;
        if scheduled.drive != drive || scheduled.kind.is_some_and(|wanted| wanted != kind) {
            return None;
        }
        if scheduled.after > 0 {
            scheduled.after -= 1;
            return None;
        }
        let scheduled = self.scheduled.take()?;
        self.hold(&scheduled.victims, Some(kind));
        // If the triggering disk keeps its power, the operation proceeds normally.
        scheduled.victims.contains(&drive).then_some(scheduled.write_permille)
    }
}

impl Disk {
    fn kind(&mut self, change: &DiskOperation<'_>) -> Result<OperationKind, Errno> {
        let ino = match *change {
            DiskOperation::Write(ino, ..) | DiskOperation::Size(ino) | DiskOperation::Sync(ino) => ino,
            DiskOperation::DirEntry => return Ok(OperationKind::DirEntry),
            DiskOperation::DirSync => return Ok(OperationKind::DirSync),
        };
        let file = self.file(ino)?;
        let log = file.name.ends_with(".seg");
        let copy = file.name.strip_suffix(".part").is_some_and(|id| id.parse::<u64>().is_ok());
        Ok(match change {
            DiskOperation::Sync(_) if copy => OperationKind::CopySync,
            _ if copy => OperationKind::CopyWrite,
            DiskOperation::Sync(_) if log && file.is_unsynced() => OperationKind::LogSync,
            DiskOperation::Sync(_) => OperationKind::Sync,
            DiskOperation::Write(..) if log => OperationKind::LogWrite,
            _ => OperationKind::Write,
        })
    }
}
