//! A cluster's disks and their shared power supply. A power cut stops all affected disks at the same instant. The test
//! schedules it by counting disk operations, so it can also hit in the middle of one.

use std::sync::{Condvar, Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

use fuser::Errno;
use syncnet::rng::Rng;

use super::disk::{Disk, Tally};

/// The simulated disks, addressed by index.
pub struct Machine {
    state: Mutex<State>,
    changed: Condvar,
}

struct State {
    drives: Vec<Drive>,
    trap: Option<Trap>,
    sprung: Option<Sprung>,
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
    tried_again: u64,
}

/// Whether a disk responds.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Power {
    On,
    /// All operations block.
    Held,
    /// All operations fail.
    Off,
}

/// An injected disk fault.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Fault {
    Nothing,
    /// File syncs fail, and the dirty pages are marked clean.
    Syncs,
    /// Writes fail.
    Writes,
}

/// The kind of a disk operation.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Kind {
    /// A write to a log segment.
    LogWrite,
    /// A sync of a log segment that has unsynced data.
    LogSync,
    /// Any other write, or a size change.
    Write,
    /// Any other file sync.
    Sync,
    /// A change to a directory entry.
    Name,
    /// A directory sync.
    NameSync,
}

impl Kind {
    pub const ALL: [Kind; 6] = [Kind::LogWrite, Kind::LogSync, Kind::Write, Kind::Sync, Kind::Name, Kind::NameSync];

    /// Checks whether a log batch, which acknowledgments depend on, is being written or synced.
    pub fn is_mid_batch(self) -> bool {
        matches!(self, Kind::LogWrite | Kind::LogSync)
    }
}

/// A scheduled power cut.
#[derive(Clone, Debug)]
pub struct Trap {
    /// The disk whose operations are counted.
    pub drive: usize,
    /// The kind of operation to count, or `None` for all.
    pub kind: Option<Kind>,
    /// Number of operations that complete before the cut.
    pub after: u64,
    /// Fraction of the interrupted write that reaches the page cache, in thousandths.
    pub part: u64,
    /// The disks that lose power.
    pub victims: Vec<usize>,
}

/// What a power cut interrupted.
#[derive(Clone, Copy, Debug)]
pub struct Sprung {
    /// The interrupted operation, or `None` if there was none.
    pub kind: Option<Kind>,
    /// Whether any affected disk had unsynced data.
    pub unsynced: bool,
}

/// A disk operation and its target.
pub enum Change<'c> {
    Write(u64, u64, &'c [u8]),
    Size(u64),
    Sync(u64),
    Name,
    NameSync,
}

impl Machine {
    /// Creates empty disks.
    pub fn new(disks: usize) -> Machine {
        let drive = |_| Drive {
            disk: Disk::new(),
            power: Power::On,
            fault: Fault::Nothing,
            cuts: 0,
            failed: None,
            tried_again: 0,
        };
        Machine {
            state: Mutex::new(State { drives: (0..disks).map(drive).collect(), trap: None, sprung: None }),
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
            let now = &state.drives[drive];
            match now.power {
                _ if now.cuts != cuts => return Err(Errno::EIO),
                Power::On => return Ok(state),
                Power::Off => return Err(Errno::EIO),
                Power::Held => state = self.changed.wait(state).unwrap_or_else(PoisonError::into_inner),
            }
        }
    }

    /// Runs a read-only operation on a disk.
    pub fn look<T>(&self, drive: usize, look: impl FnOnce(&mut Disk) -> Result<T, Errno>) -> Result<T, Errno> {
        look(&mut self.powered(drive)?.drives[drive].disk)
    }

    /// Runs a modifying operation on a disk, unless a power cut or an injected fault prevents it.
    pub fn change<T>(
        &self,
        drive: usize,
        change: &Change<'_>,
        act: impl FnOnce(&mut Disk) -> Result<T, Errno>,
    ) -> Result<T, Errno> {
        let mut state = self.powered(drive)?;
        let kind = state.drives[drive].disk.kind(change)?;
        if let Some(part) = state.spring(drive, kind) {
            if let Change::Write(ino, offset, bytes) = *change {
                let reached = bytes.len() * part as usize / 1000;
                state.drives[drive].disk.file(ino)?.write(offset, &bytes[..reached]);
            }
            self.changed.notify_all();
            drop(state);
            // Block until the disk is marked as off.
            return self.powered(drive).and(Err(Errno::EIO));
        }
        let now = &mut state.drives[drive];
        if let Change::Write(ino, ..) | Change::Size(ino) | Change::Sync(ino) = *change {
            now.tried_again += u64::from(now.failed == Some(ino));
            let fails = match now.fault {
                Fault::Nothing => false,
                Fault::Writes => !matches!(change, Change::Sync(_)),
                Fault::Syncs => matches!(change, Change::Sync(_)),
            };
            if fails {
                now.failed = Some(ino);
                if now.fault == Fault::Syncs {
                    now.disk.file(ino)?.fail_to_sync();
                }
                return Err(Errno::EIO);
            }
        }
        act(&mut now.disk)
    }

    /// Schedules a power cut.
    pub fn set(&self, trap: Trap) {
        let mut state = self.lock();
        state.sprung = None;
        state.trap = Some(trap);
    }

    /// Waits for the scheduled cut, and forces it after `limit`.
    pub fn await_cut(&self, limit: Duration) -> Sprung {
        let deadline = Instant::now() + limit;
        let mut state = self.lock();
        loop {
            if let Some(sprung) = state.sprung.take() {
                return sprung;
            }
            let left = deadline.saturating_duration_since(Instant::now());
            if left.is_zero()
                && let Some(trap) = state.trap.take()
            {
                state.hold(&trap.victims, None);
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

    /// Fails all blocked and further operations on these disks.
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

    /// Restores power, after losing, keeping or tearing the unsynced data.
    pub fn restore(&self, drives: &[usize], rng: &mut Rng, tally: &mut Tally) {
        let mut state = self.lock();
        for &drive in drives {
            let now = &mut state.drives[drive];
            now.disk.power_cut(rng, tally);
            now.power = Power::On;
            now.cuts += 1;
        }
        self.changed.notify_all();
    }

    /// Injects a fault and resets the failure counters.
    pub fn set_fault(&self, drive: usize, fault: Fault) {
        let now = &mut self.lock().drives[drive];
        (now.fault, now.failed, now.tried_again) = (fault, None, 0);
    }

    /// Returns whether an operation has failed since the fault was set, and how often that file was written or synced
    /// afterward.
    pub fn failures(&self, drive: usize) -> (bool, u64) {
        let now = &self.lock().drives[drive];
        (now.failed.is_some(), now.tried_again)
    }

    /// Checks whether a path exists on a disk, even if it has no power.
    pub fn has(&self, drive: usize, path: &str) -> bool {
        self.lock().drives[drive].disk.has(path)
    }
}

impl State {
    fn hold(&mut self, victims: &[usize], kind: Option<Kind>) {
        let unsynced = victims.iter().any(|&victim| self.drives[victim].disk.is_unsynced());
        for &victim in victims {
            self.drives[victim].power = Power::Held;
        }
        self.sprung = Some(Sprung { kind, unsynced });
    }

    /// Counts an operation. If it triggers the cut on this disk, returns the fraction of it that still takes effect.
    fn spring(&mut self, drive: usize, kind: Kind) -> Option<u64> {
        let trap = self.trap.as_mut()?;
        if trap.drive != drive || trap.kind.is_some_and(|wanted| wanted != kind) {
            return None;
        }
        if trap.after > 0 {
            trap.after -= 1;
            return None;
        }
        let trap = self.trap.take()?;
        self.hold(&trap.victims, Some(kind));
        // If the triggering disk keeps its power, the operation proceeds normally.
        trap.victims.contains(&drive).then_some(trap.part)
    }
}

impl Disk {
    fn kind(&mut self, change: &Change<'_>) -> Result<Kind, Errno> {
        let ino = match *change {
            Change::Write(ino, ..) | Change::Size(ino) | Change::Sync(ino) => ino,
            Change::Name => return Ok(Kind::Name),
            Change::NameSync => return Ok(Kind::NameSync),
        };
        let file = self.file(ino)?;
        let log = file.name.ends_with(".seg");
        Ok(match change {
            Change::Sync(_) if log && file.is_unsynced() => Kind::LogSync,
            Change::Sync(_) => Kind::Sync,
            Change::Write(..) if log => Kind::LogWrite,
            _ => Kind::Write,
        })
    }
}
