//! Faults that affect files. None destroys the last intact copy of a piece.

use syncnet::storage::log::disk::simulated::SimDisk;
use syncnet::storage::log::disk::{Disk, DiskFile};
use syncnet::types::{FileId, Span};
use syncnet::util::rng::Rng;

use super::PIECE;
use super::copies::{FOOTER_BYTES, path};
use crate::sim::faults::Healing;
use crate::sim::plan::{Fault, server_id};
use crate::sim::world::{SimEvent, World};

#[derive(Clone, Copy, Debug)]
enum Damage {
    FlippedBit(u32),
    UnreadablePage,
    Truncation,
    Deletion,
}

impl Damage {
    /// Damages a file at `offset`. Returns the name of the coverage counter to increment.
    fn apply(self, disk: &SimDisk, name: &str, offset: u64) -> &'static str {
        let (is_done, counter) = match self {
            Damage::FlippedBit(bit) => (disk.flip_bit(name, offset, bit), "bits flipped in copies"),
            Damage::UnreadablePage => (disk.lose_page(name, offset), "pages lost in copies"),
            Damage::Truncation => (disk.open(name).and_then(|file| file.set_size(offset)).is_ok(), "copies truncated"),
            Damage::Deletion => (disk.remove(name).is_ok(), "copies deleted"),
        };
        assert!(is_done, "cannot damage {name}");
        counter
    }
}

impl World {
    pub fn inject_file_fault(&mut self, fault: Fault, at: usize, span: Span) {
        let mut rng = self.fault_rng.child();
        match fault {
            Fault::DamagedCopies => self.damage_copies(at, &mut rng),
            Fault::CrashInFileJob => {
                self.files.crashes.insert(at, rng);
            }
            Fault::TightDisk => {
                self.coverage.increment("disks with little space for files");
                let disk = &self.servers[at].disk.disk;
                disk.set_space(Some(disk.used() + self.log_reserve() + rng.below(2 * PIECE as u64)));
                self.schedule_after(span.times(3), SimEvent::Heal(Healing::Space(at)));
            }
            _ => {
                self.coverage.increment("file link failures");
                let link = &mut self.files.link;
                let faults = if rng.chance(50) { &mut link.down_until } else { &mut link.stalled_until };
                faults.insert(at, self.now.after(span.times(3)));
            }
        }
    }

    /// Damages a few copies on one server, and the copies of one large file on as many servers as it survives.
    fn damage_copies(&mut self, at: usize, rng: &mut Rng) {
        // A copy that has just been verified for a change of voters may be the last one, once that change is made.
        if self.servers.iter().filter_map(|server| server.node()).any(|node| node.is_verifying_files()) {
            return;
        }
        let durable = self.oracle.files.files.iter().filter(|(_, file)| file.is_durable);
        let mut files: Vec<FileId> = durable.map(|(id, _)| *id).collect();
        rng.shuffle(&mut files);
        for &file in files.iter().take(3) {
            self.damage_copy(at, file, rng);
        }
        let is_large = |file: &&FileId| self.image(**file).is_some_and(|(_, size)| size > PIECE);
        if let Some(&file) = files.iter().rev().find(is_large) {
            let servers = self.in_service();
            for &at in servers.iter().chain(&servers) {
                self.damage_copy(at, file, rng);
            }
            if !self.servers.iter().any(|server| self.has_intact_copy(server, file)) {
                self.coverage.increment("files without any intact copy");
            }
        }
    }

    fn damage_copy(&mut self, at: usize, file: FileId, rng: &mut Rng) {
        let server = &self.servers[at];
        let Some((image, size)) = self.image(file).filter(|_| self.has_intact_copy(server, file)) else { return };
        let (length, name) = (image.len() as u64, path(file));
        let offset = match rng.below(10) {
            0 => length - rng.between(1, FOOTER_BYTES as u64),
            1 => rng.between(size as u64, length - 1),
            _ => rng.below(length),
        };
        let damage = match rng.below(10) {
            ..5 => Damage::FlippedBit(rng.below(8) as u32),
            5..8 => Damage::UnreadablePage,
            8 => Damage::Truncation,
            _ => Damage::Deletion,
        };
        let survives = |members| {
            let mut remaining = self.reliable_disks(members, Some(at));
            if !self.is_recoverable(file, &remaining) && self.reliable_disks(members, None).len() > remaining.len() {
                let damaged = server.disk.disk.copy();
                damage.apply(&damaged, &name, offset);
                remaining.push(damaged);
            }
            self.is_recoverable(file, &remaining)
        };
        if self.possible_memberships().all(survives) {
            self.log_trace(|| format!("{damage:?} at byte {offset} of {name} on {}", server_id(at)));
            self.coverage.increment(damage.apply(&server.disk.disk, &name, offset));
            self.files.copies.damaged.insert((file, server.directory));
            self.files.copies.ever_damaged.insert(file);
        }
    }
}
