//! Makes the disk follow the file table: fetches what is listed and missing, removes what is no longer listed, and
//! reports to the log where the table is wrong about this server.
//!
//! Uploads and incomplete copies are compared in every iteration. A sweep compares all other files whenever the
//! table, the disk or the members have changed.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Bound;

use super::health::SweepCounts;
use super::{FileService, submit_file_job};
use crate::chat::command::{Command, ServerCommand};
use crate::chat::{ServerFileCommand, State};
use crate::limits;
use crate::model::FileContent;
use crate::node::{Context, View};
use crate::storage::files::FileJob;
use crate::types::{FileId, Span, Tick};
use crate::util::ordered_table::OrderedTable;
use crate::util::rng::mix;

/// What the file store has reported about a copy.
#[derive(Clone, Debug)]
enum LocalCopy {
    Intact(FileContent),
    Corrupt,
    /// Its removal has been requested.
    Removing,
}

/// A comparison of all files that is in progress.
#[derive(Clone, Debug, Default)]
struct Sweep {
    /// The last file that was compared.
    cursor: FileId,
    /// The files so far of which this server lacks an intact copy.
    missing: Vec<FileId>,
    counts: SweepCounts,
}

#[derive(Clone, Debug, Default)]
pub(super) struct Inventory {
    copies: OrderedTable<FileId, LocalCopy>,
    is_scanned: bool,
    /// Whether the current scan has reported an error. The store reports that before the scan's result.
    is_scan_failing: bool,
    /// Whether the last finished scan could not read some copies.
    has_unreadable_copies: bool,
    /// What the first scan has found and is not in `copies` yet. Adding it all at once would hold the event loop.
    unloaded: Vec<(FileId, Option<FileContent>)>,
    /// Whether there has been a file since the start. A failed removal may have left a copy of it.
    has_had_files: bool,
    /// When to scan the directory again. `None` while a scan is running.
    scan_at: Option<Tick>,
    sweep: Option<Sweep>,
    /// The earliest time for the next sweep.
    sweep_at: Tick,
    /// Whether nothing has changed since the start of the last sweep, and that sweep left no work.
    is_swept: bool,
    /// A hash of the table and the members, as of the last iteration.
    fingerprint: u64,
    /// The files about which the table is wrong, and that are reported at the end of this iteration.
    unreported: BTreeSet<FileId>,
    /// The files that were reported recently, and when they may be reported again.
    reported: BTreeMap<FileId, Tick>,
}

impl Inventory {
    pub fn is_scanned(&self) -> bool {
        self.is_scanned && !self.is_loading()
    }

    pub fn is_loading(&self) -> bool {
        !self.unloaded.is_empty()
    }

    /// Adds the next part of the first scan.
    pub fn load_step(&mut self) {
        let step = match self.unloaded.len().saturating_sub(limits::FILE_SWEEP_STEP) {
            0 => std::mem::take(&mut self.unloaded),
            rest => self.unloaded.split_off(rest),
        };
        self.add_found(step);
    }

    pub fn is_empty(&self) -> bool {
        self.copies.is_empty()
    }

    /// Returns the content of an intact copy.
    pub fn content(&self, file: FileId) -> Option<&FileContent> {
        if let LocalCopy::Intact(content) = self.copies.get(&file)? { Some(content) } else { None }
    }

    /// Returns whether there is a copy of which some pieces may be intact.
    pub fn has_pieces(&self, file: FileId) -> bool {
        matches!(self.copies.get(&file), Some(LocalCopy::Intact(_) | LocalCopy::Corrupt))
    }

    /// Returns the files with an id above `file` of which there is a copy, in ascending order.
    pub fn after(&self, file: FileId) -> impl Iterator<Item = FileId> {
        self.copies.range((Bound::Excluded(file), Bound::Unbounded)).map(|(file, _)| *file)
    }

    pub fn on_unreadable(&mut self) {
        self.is_scan_failing = true;
    }

    pub fn on_scanned(&mut self, now: Tick, found: Vec<(FileId, Option<FileContent>)>, missing: &[FileId]) {
        self.has_unreadable_copies = std::mem::take(&mut self.is_scan_failing);
        let interval = for_files(limits::FILE_SCAN_INTERVAL_PER_FILE, self.copies.len() + found.len());
        self.scan_at = Some(now.after(interval.max(limits::FILE_SCAN_INTERVAL)));
        missing.iter().for_each(|file| self.on_removed(*file));
        if std::mem::replace(&mut self.is_scanned, true) {
            self.add_found(found);
        } else {
            self.unloaded = found;
            self.load_step();
        }
    }

    fn add_found(&mut self, found: Vec<(FileId, Option<FileContent>)>) {
        for (file, content) in found {
            self.set(file, content.map_or(LocalCopy::Corrupt, LocalCopy::Intact));
        }
    }

    pub fn on_finished(&mut self, file: FileId, content: FileContent) {
        self.set(file, LocalCopy::Intact(content));
    }

    pub fn on_corrupt(&mut self, file: FileId) {
        self.set(file, LocalCopy::Corrupt);
    }

    pub fn on_removed(&mut self, file: FileId) {
        self.copies.remove(&file);
        self.is_swept = false;
    }

    fn set(&mut self, file: FileId, copy: LocalCopy) {
        self.copies.insert(file, copy);
        self.has_had_files = true;
        self.reported.remove(&file);
        self.is_swept = false;
    }

    /// Returns when the next scan and the next step of a sweep are due. Neither is on a server that never had a file.
    fn due(&self, state: &State) -> [Option<Tick>; 2] {
        let has_files = !self.copies.is_empty() || state.files().len() > 0;
        [
            self.scan_at.filter(|_| has_files || self.has_had_files || self.has_unreadable_copies),
            (self.sweep.is_some() || !self.is_swept).then_some(self.sweep_at),
        ]
    }

    pub fn deadline(&self, state: &State) -> Option<Tick> {
        self.due(state).into_iter().flatten().min()
    }

    fn remove_copy(&mut self, cx: &mut Context<'_>, file: FileId) {
        if self.has_pieces(file) {
            self.copies.insert(file, LocalCopy::Removing);
            submit_file_job(cx, FileJob::Remove { file });
        }
    }

    /// Reports the copies about which the table is wrong. A report that is lost is repeated by a later comparison.
    pub fn send_copy_reports(&mut self, cx: &mut Context<'_>) {
        let (now, is_serving) = (cx.now.tick, cx.is_serving());
        let Inventory { unreported, reported, .. } = self;
        let mut files = std::mem::take(unreported);
        if files.is_empty() || !is_serving {
            return;
        }
        reported.retain(|_, until| now < *until);
        files.retain(|file| !reported.contains_key(file));
        reported.extend(files.iter().map(|file| (*file, now.after(limits::FILE_RETRY_INTERVAL))));
        let (mut stored, mut lost) = (Vec::new(), Vec::new());
        for file in files {
            match self.content(file) {
                Some(content) => stored.push((file, content.clone())),
                None => lost.push(file),
            }
        }
        let (directory, max) = (cx.cluster.sender().directory, limits::FILES_PER_COMMAND_MAX);
        let stored = stored.chunks(max).map(|copies| ServerFileCommand::Stored { directory, copies: copies.to_vec() });
        let lost = lost.chunks(max).map(|files| ServerFileCommand::Lost { directory, files: files.to_vec() });
        for report in stored.chain(lost) {
            cx.output.push_command(&Command::Server(ServerCommand::Files(report)));
        }
    }
}

impl FileService {
    pub(super) fn advance_inventory(&mut self, cx: &mut Context<'_>) {
        let active: BTreeSet<FileId> = cx.state.files().uploads().chain(self.transfers.files()).collect();
        for file in active {
            if self.reconcile_file(cx, file) && cx.is_serving() {
                self.transfers.start_fetch(cx, file);
            }
        }
        let fingerprint = file_fingerprint(cx);
        let inventory = &mut self.inventory;
        inventory.is_swept &= std::mem::replace(&mut inventory.fingerprint, fingerprint) == fingerprint;
        let [scan, sweep] = self.inventory.due(&cx.state).map(|at| at.is_some_and(|at| at <= cx.now.tick));
        if scan {
            self.inventory.scan_at = None;
            submit_file_job(cx, FileJob::Scan);
        }
        if sweep {
            self.continue_sweep(cx);
        }
    }

    fn continue_sweep(&mut self, cx: &mut Context<'_>) {
        let inventory = &mut self.inventory;
        let mut sweep = inventory.sweep.take().unwrap_or_else(|| {
            inventory.is_swept = true;
            Sweep::default()
        });
        for _ in 0..limits::FILE_SWEEP_STEP {
            let listed = cx.state.files().after(sweep.cursor).next().map(|(file, _)| file);
            let Some(file) = listed.into_iter().chain(self.inventory.after(sweep.cursor).next()).min() else {
                return self.end_sweep(cx, sweep);
            };
            sweep.cursor = file;
            if self.reconcile_file(cx, file) {
                sweep.missing.push(file);
            }
            self.count_file(cx, file, &mut sweep.counts);
        }
        self.inventory.sweep = Some(sweep);
    }

    fn end_sweep(&mut self, view: &View, Sweep { mut missing, counts, .. }: Sweep) {
        let is_published = self.monitor.publish(view, counts);
        // The status of a server that is catching up waits for the next sweep.
        let files = if is_published { view.state.files().len() } else { 0 };
        let interval = for_files(limits::FILE_SWEEP_INTERVAL_PER_FILE, files);
        self.inventory.sweep_at = view.now.tick.after(interval.max(limits::FILE_SWEEP_INTERVAL));
        if !is_published || !missing.is_empty() {
            self.inventory.is_swept = false;
        }
        // Files must not take bandwidth from the log, which this server needs in order to vote. They need not wait until it
        // is applied, although the table may then list files that were removed long ago, and that no server has.
        let progress = &view.apply_progress;
        let has_log =
            progress.is_caught_up() || progress.catch_up_index.is_some_and(|end| view.cluster.durable() >= end);
        missing.retain(|file| has_log && self.transfers.get(*file).is_none());
        self.transfers.set_wanted(missing, |file| view.state.files().get(file).is_some());
    }

    /// Compares a file's copy with the table. Returns whether this server lacks a file that it could fetch.
    pub(super) fn reconcile_file(&mut self, cx: &mut Context<'_>, file: FileId) -> bool {
        let Some(record) = cx.state.files().get(file) else {
            // A higher id is that of a reservation that this server has not applied since it started.
            if file.0 <= cx.state.clock().lamport.0 {
                self.transfers.abort(cx, file);
                self.inventory.remove_copy(cx, file);
            } else {
                self.inventory.is_swept = false;
            }
            return false;
        };
        let (listed, own) = (record.hash(), self.inventory.content(file).map(|content| content.hash));
        let is_holder = record.holders.contains(&cx.cluster.sender().directory);
        // Two servers can receive different bytes from a client that fails over. The first report decides.
        let is_wrong = own.is_some() && listed.is_some() && own != listed;
        if is_wrong {
            self.inventory.remove_copy(cx, file);
        }
        let has_copy = own.is_some() && !is_wrong;
        if has_copy {
            self.transfers.abort(cx, file);
        }
        if has_copy != is_holder {
            self.inventory.unreported.insert(file);
            self.inventory.is_swept = false;
        }
        !has_copy && listed.is_some()
    }
}

fn for_files(each: Span, files: usize) -> Span {
    Span(each.0 * files as u64)
}

/// Hashes everything outside this server's disk on which the result of a sweep depends.
fn file_fingerprint(view: &View) -> u64 {
    let table = view.state.files();
    let Some((index, membership)) = view.cluster.membership().filter(|_| table.len() > 0) else {
        return table.checksum();
    };
    let directories = membership.members.iter().filter_map(|member| view.cluster.connected_directory(member.id));
    directories.fold(mix(table.checksum() ^ index.0), |hash, directory| mix(hash ^ directory.0))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_failed_scan_is_repeated_even_if_no_file_is_listed() {
        let (mut inventory, state) = (Inventory::default(), State::new());
        inventory.on_unreadable();
        inventory.on_scanned(Tick(0), Vec::new(), &[]);
        assert_eq!(inventory.due(&state)[0], Some(Tick(0).after(limits::FILE_SCAN_INTERVAL)));
        inventory.on_scanned(Tick(0), Vec::new(), &[]);
        assert_eq!(inventory.due(&state)[0], None);
    }

    #[test]
    fn a_large_directory_is_loaded_in_steps_and_scanned_less_often() {
        let mut inventory = Inventory::default();
        inventory.on_scanned(Tick(0), (1..=40_000).map(|id| (FileId(id), None)).collect(), &[]);
        let mut steps = 1;
        while !inventory.is_scanned() {
            assert_eq!(inventory.copies.len(), steps * limits::FILE_SWEEP_STEP);
            inventory.load_step();
            steps += 1;
        }
        assert_eq!((inventory.copies.len(), steps), (40_000, 20));
        assert_eq!(inventory.scan_at, Some(Tick(0).after(Span::from_ms(10_000))));
    }
}
