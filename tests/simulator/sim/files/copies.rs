//! Checks the copies of files on the servers' disks. It reads what would survive a power cut, and trusts no report.
//!
//! A copy consists of the file's bytes, 32 bytes for each piece, and a footer. The first complete copy is compared with
//! what the client sent, and every other copy with the first.

use std::collections::{BTreeMap, BTreeSet};

use syncnet::model::Membership;
use syncnet::storage::files::FileReport;
use syncnet::storage::log::disk::Disk;
use syncnet::storage::log::disk::simulated::SimDisk;
use syncnet::types::{DirectoryId, FileId, LogIndex};

use super::PIECE;
use crate::sim::plan::{server_id, server_index};
use crate::sim::server::Server;
use crate::sim::world::World;

const HASH_BYTES: usize = 32;
pub(super) const FOOTER_BYTES: usize = 164;
/// The offset of the file's hash in the footer.
const FOOTER_HASH_OFFSET: usize = 24;

#[derive(Debug, Default)]
pub struct Copies {
    /// The first complete copy with each hash. A file has several if its client has sent different bytes.
    images: BTreeMap<(FileId, [u8; HASH_BYTES]), Vec<u8>>,
    /// The data directories that have ever had a durable, intact copy with this hash.
    held: BTreeSet<(FileId, [u8; HASH_BYTES], DirectoryId)>,
    /// The copies that a fault has damaged, until they are replaced.
    pub damaged: BTreeSet<(FileId, DirectoryId)>,
    /// The files of which any copy was ever damaged.
    pub ever_damaged: BTreeSet<FileId>,
    /// The memberships that leaders have proposed, with their indexes.
    proposed: Vec<(LogIndex, Membership)>,
}

pub fn path(file: FileId) -> String {
    format!("files/{file}")
}

/// Returns a file's contents if they would survive a power cut.
fn durable_contents(disk: &SimDisk, name: &str) -> Option<Vec<u8>> {
    disk.is_durable(name, disk.size_of(name)?).then(|| disk.contents(name))?
}

impl World {
    /// Returns the bytes of an intact copy, and how many of them are the file's.
    pub(super) fn image(&self, file: FileId) -> Option<(&[u8], usize)> {
        let content = self.oracle.files.files.get(&file)?.content.as_ref()?;
        Some((self.files.copies.images.get(&(file, content.hash.0))?, content.size as usize))
    }

    pub(super) fn has_intact_copy(&self, server: &Server, file: FileId) -> bool {
        let image = self.image(file).map(|(image, _)| image);
        image.is_some() && durable_contents(&server.disk.disk, &path(file)).as_deref() == image
    }

    /// Returns whether each piece of a file is intact on one of these disks, possibly in a damaged copy.
    pub(super) fn is_recoverable(&self, file: FileId, disks: &[SimDisk]) -> bool {
        let Some((image, size)) = self.image(file) else { return false };
        let footer = image.len() - FOOTER_BYTES;
        let read =
            |disk| durable_contents(disk, &path(file)).or_else(|| durable_contents(disk, &(path(file) + ".corrupt")));
        let copies: Vec<_> =
            disks.iter().filter_map(read).filter(|it| it.get(footer..) == Some(&image[footer..])).collect();
        (0..size.div_ceil(PIECE)).all(|index| {
            let hash = size + index * HASH_BYTES;
            let ranges = [index * PIECE..size.min((index + 1) * PIECE), hash..hash + HASH_BYTES];
            copies.iter().any(|copy| ranges.iter().all(|range| copy[range.clone()] == image[range.clone()]))
        })
    }

    /// Records the copies that a batch of jobs may have completed. `finished` lists them even if it has crashed.
    pub(super) fn observe_copies(
        &mut self,
        at: usize,
        finished: &[FileId],
        reports: &[FileReport],
    ) -> Result<(), String> {
        if self.oracle.files.limits.is_none() {
            return Ok(());
        }
        for &file in finished {
            let has_succeeded =
                reports.iter().any(|it| matches!(it, FileReport::Finished { file: done, .. } if *done == file));
            if has_succeeded || !self.files.copies.ever_damaged.contains(&file) {
                self.check_new_copy(at, file)?;
            }
        }
        let scanned = reports.iter().flat_map(|report| match report {
            FileReport::Scanned { found, .. } => &found[..],
            _ => &[],
        });
        let (server, copies) = (&self.servers[at], &mut self.files.copies);
        for file in scanned.map(|(file, _)| *file).chain(finished.iter().copied()) {
            let Some(copy) = durable_contents(&server.disk.disk, &path(file)) else { continue };
            let mut images = copies.images.range((file, [0; HASH_BYTES])..=(file, [u8::MAX; HASH_BYTES]));
            if let Some(((_, hash), _)) = images.find(|(_, image)| **image == copy) {
                copies.held.insert((file, *hash, server.directory));
                let is_repair = copies.damaged.remove(&(file, server.directory));
                self.coverage.add("damaged copies replaced", u64::from(is_repair));
            }
        }
        Ok(())
    }

    fn check_new_copy(&mut self, at: usize, file: FileId) -> Result<(), String> {
        let Some(copy) = self.servers[at].disk.disk.contents(&path(file)) else { return Ok(()) };
        let source = *self.files.sources.get(&file).ok_or(format!("no client has sent file {file}"))?;
        let (size, server) = (source.size as usize, server_id(at));
        let footer = size + size.div_ceil(PIECE) * HASH_BYTES;
        let is_sent = copy.len() == footer + FOOTER_BYTES && source.explains(&copy[..size]);
        ensure!(is_sent, "{server} has stored bytes of file {file} that its client never sent");
        let hash = *copy[footer + FOOTER_HASH_OFFSET..].first_chunk().expect("a footer");
        let first = self.files.copies.images.entry((file, hash)).or_insert_with(|| copy.clone());
        ensure!(*first == copy, "the copy of file {file} on {server} differs from another one with the same hash");
        Ok(())
    }

    /// Checks the files that the entries since the last call have declared durable, posted or given to other voters.
    pub fn check_committed_files(&mut self, has_membership_changed: bool) {
        let mut due = std::mem::take(&mut self.oracle.files.unchecked);
        if has_membership_changed {
            let durable = self.oracle.files.files.iter().filter(|(_, file)| file.is_durable);
            self.coverage.add("files checked at membership changes", durable.clone().count() as u64);
            due.extend(durable.map(|(id, _)| (*id, "after a membership change")));
        }
        for (file, when) in due {
            self.check_majority(file, when);
            if self.image(file).is_some() && !self.is_recoverable(file, &self.voters_disks()) {
                self.fail(format!("the voters have no intact copy of file {file} {when}"));
            }
        }
    }

    pub fn record_proposed_voters(&mut self, index: LogIndex, membership: &Membership) {
        self.files.copies.proposed.push((index, membership.clone()));
    }

    fn voters_disks(&self) -> Vec<SimDisk> {
        let voters = self.oracle.members.current().into_iter().flat_map(|members| members.voters());
        voters.filter_map(|voter| Some(self.server_with(voter.directory)?.disk.disk.clone())).collect()
    }

    /// Returns the committed membership, and those that may be committed next.
    pub(super) fn possible_memberships(&self) -> impl Iterator<Item = &Membership> {
        let proposed =
            self.files.copies.proposed.iter().filter(|(index, _)| *index > self.oracle.members.current_index());
        self.oracle.members.current().into_iter().chain(proposed.map(|(_, membership)| membership))
    }

    /// Returns the disks of the voters, except those that may be quarantined because their log is corrupt.
    pub(super) fn reliable_disks(&self, members: &Membership, except: Option<usize>) -> Vec<SimDisk> {
        let servers = members.voters().filter_map(|voter| self.server_with(voter.directory));
        servers.filter(|it| !it.corrupted && Some(it.at) != except).map(|server| server.disk.disk.clone()).collect()
    }

    fn server_with(&self, directory: DirectoryId) -> Option<&Server> {
        self.servers.iter().find(|server| server.is_in_service() && server.directory == directory)
    }

    /// Checks that a durable file is on the disks of a majority. A copy that a fault has destroyed still counts.
    pub(super) fn check_majority(&mut self, file: FileId, when: &str) {
        let Some(model) = self.oracle.files.files.get(&file).filter(|model| model.is_durable) else { return };
        let Some(members) = self.oracle.members.current() else { return };
        let (hash, copies) = (model.content.clone().unwrap_or_default().hash.0, &self.files.copies);
        let holds = |directory| match self.server_with(directory) {
            Some(server) if !copies.damaged.contains(&(file, directory)) => self.has_intact_copy(server, file),
            _ => copies.held.contains(&(file, hash, directory)),
        };
        let holders: Vec<_> = members.voters().filter(|voter| holds(voter.directory)).map(|voter| voter.id).collect();
        let voters = members.voters().count();
        if 2 * holders.len() <= voters {
            self.fail(format!("file {file} lacks a majority {when}: of {voters} voters, only {holders:?} have it"));
        }
    }

    /// Returns whether every file that any voter has could be recovered without this server's disk.
    pub fn files_survive_loss_of(&self, at: usize) -> bool {
        self.possible_memberships().all(|members| {
            let (others, all) = (self.reliable_disks(members, Some(at)), self.reliable_disks(members, None));
            let is_needed = |file| self.is_recoverable(file, &all) && !self.is_recoverable(file, &others);
            !self.oracle.files.files.iter().any(|(id, file)| file.is_durable && is_needed(*id))
        })
    }

    pub(super) fn servers_with_damaged_copies(&self) -> Vec<usize> {
        let is_listed = |file: &FileId| self.oracle.files.files.contains_key(file);
        let damaged = self.files.copies.damaged.iter().filter(|(file, _)| is_listed(file));
        let servers = damaged.filter_map(|(_, directory)| Some(self.server_with(*directory)?.at));
        servers.collect::<BTreeSet<_>>().into_iter().collect()
    }

    /// Returns how the members' disks or the holders in the table differ from the model.
    pub(super) fn copy_blocker(&self, allows_damage: bool) -> Option<String> {
        let (members, copies) = (&self.oracle.members.current()?.members, &self.files.copies);
        let listed = || self.oracle.files.files.keys().copied();
        for server in members.iter().map(|member| &self.servers[server_index(member.id)]) {
            for name in server.disk.list("files").unwrap_or_default() {
                if !listed().any(|file| name == file.to_string()) {
                    return Some(format!("{} has the leftover files/{name}", server.id));
                }
            }
            let is_undetected = |file: FileId| {
                copies.damaged.contains(&(file, server.directory)) && server.disk.disk.size_of(&path(file)).is_some()
            };
            let mut needed = listed().filter(|file| !(allows_damage && is_undetected(*file)));
            if let Some(file) = needed.find(|file| !self.has_intact_copy(server, *file)) {
                return Some(format!("{} has no intact copy of file {file}", server.id));
            }
        }
        let expected: BTreeSet<_> = members.iter().map(|member| member.directory).collect();
        let is_wrong = |holders: &[DirectoryId]| {
            holders.len() != expected.len() || !expected.iter().all(|it| holders.contains(it))
        };
        let (file, holders) = self.oracle.model().file_holders().find(|(_, it)| is_wrong(it))?;
        Some(format!("the holders of file {file} are {holders:?} instead of {expected:?}"))
    }
}
