//! Counts the files and their copies during each sweep, for the status and the metrics.

use std::collections::BTreeMap;

use super::FileService;
use super::leader::has_majority;
use crate::chat::State;
use crate::limits;
use crate::model::{FileHealth, Member, Problem, Severity, format_bytes};
use crate::node::View;
use crate::storage::files::StoreError;
use crate::types::{FileId, Tick};

/// Warns before the cluster's quota ends all uploads.
pub(in crate::node) fn quota_problem(state: &State) -> Option<Problem> {
    let (table, percent) = (state.files(), limits::CAPACITY_WARNING_PERCENT as u128);
    let (quota, capacity) = (table.limits().total_quota, table.capacity(state.level()));
    let is_near = |used: u64, limit: u64| limit > 0 && u128::from(used) * 100 >= u128::from(limit) * percent;
    // An upload of unknown size reserves far more than it is likely to use.
    let reserved: u64 = table.reservations().map(|(_, record, _)| record.size()).sum();
    let cause = if table.limits().size_max == 0 {
        return None;
    } else if is_near(table.bytes() - reserved, quota) {
        format!("files use at least {percent}% of files.total_quota ({})", format_bytes(quota))
    } else if is_near(table.len() as u64, capacity as u64) {
        format!("the cluster has at least {percent}% of the {capacity} files that files.total_quota allows")
    } else {
        return None;
    };
    let remedy = "raise files.total_quota, set files.retention, or ask users to delete files with /files in the chat";
    Some(Problem::new("files_nearly_full", Severity::Warning, [], cause, remedy))
}

/// What a sweep has counted so far.
#[derive(Clone, Debug, Default)]
pub(super) struct SweepCounts {
    health: FileHealth,
    /// Whether a file was counted while this server was behind the log.
    is_outdated: bool,
}

#[derive(Clone, Debug, Default)]
pub(super) struct FileMonitor {
    /// The result of the last sweep that saw an up-to-date table.
    counted: Option<FileHealth>,
    /// The current and recent uploads of which this server has no copy, and until when that is normal.
    fresh: BTreeMap<FileId, Tick>,
    /// The last file that the disk has rejected, why, and until when that is reported.
    rejected: Option<(FileId, String, Tick)>,
}

impl FileMonitor {
    pub fn on_failed(&mut self, now: Tick, file: FileId, error: &StoreError) {
        if *error != StoreError::Mismatch {
            self.rejected = Some((file, error.to_string(), now.after(limits::FILE_REJECTION_SHOWN)));
        }
    }

    /// Records that copies cannot be read. Returns false if that is already being reported.
    pub fn on_unreadable(&mut self, now: Tick, text: &str) -> bool {
        let before = self.rejected.replace((FileId(0), text.to_owned(), now.after(limits::FILE_REJECTION_SHOWN)));
        before.is_none_or(|(.., until)| until <= now)
    }

    /// Records a new copy. Returns whether it is that of a current or recent upload.
    pub fn on_finished(&mut self, file: FileId) -> bool {
        self.rejected.take_if(|(rejected, ..)| *rejected == file);
        self.fresh.remove(&file).is_some()
    }

    /// Publishes the counts of a sweep. Returns false if they are outdated, so that another sweep is needed.
    pub fn publish(&mut self, view: &View, counts: SweepCounts) -> bool {
        let (now, table) = (view.now.tick, view.state.files());
        self.fresh.retain(|file, until| now < *until && table.get(*file).is_some());
        let is_current = !counts.is_outdated && view.apply_progress.is_caught_up();
        if is_current {
            self.counted = Some(counts.health);
        }
        is_current || table.len() == 0
    }

    pub fn health(&self, view: &View) -> FileHealth {
        let table = view.state.files();
        let rejected = self.rejected.as_ref().filter(|(.., until)| view.now.tick < *until);
        FileHealth {
            quota_bytes: table.limits().total_quota,
            disk_error: rejected.map(|(_, error, _)| error.clone()),
            is_checking: self.counted.is_none() && table.len() > 0,
            ..self.counted.clone().unwrap_or_default()
        }
    }
}

impl FileService {
    pub(super) fn advance_file_monitor(&mut self, view: &View) {
        let (table, inventory, monitor) = (view.state.files(), &self.inventory, &mut self.monitor);
        if !view.apply_progress.is_caught_up() {
            return;
        }
        let until = view.now.tick.after(limits::FILE_COPY_GRACE);
        monitor.fresh.extend(table.uploads().filter(|file| inventory.content(*file).is_none()).map(|it| (it, until)));
        if table.len() == 0 {
            monitor.counted = Some(FileHealth::default());
        }
    }

    /// Counts a file that was just compared with the disk.
    pub(super) fn count_file(&self, view: &View, file: FileId, counts: &mut SweepCounts) {
        let posted = view.state.files().get(file).filter(|record| record.reservation().is_none());
        let Some((record, content)) = posted.and_then(|record| Some((record, record.content.as_ref()?))) else {
            return;
        };
        let membership = view.cluster.membership().filter(|_| view.apply_progress.is_caught_up());
        let Some((_, membership)) = membership else {
            counts.is_outdated = true;
            return;
        };
        // The table learns about this server's copy with a delay.
        let (own, has_copy) = (view.cluster.sender().directory, self.inventory.content(file).is_some());
        let others = record.holders.iter().copied().filter(|holder| *holder != own);
        let holders: Vec<_> = others.chain(has_copy.then_some(own)).collect();
        let directory = |member: &Member| view.cluster.connected_directory(member.id).unwrap_or(member.directory);
        let is_lost = !has_copy && !membership.members.iter().any(|member| holders.contains(&directory(member)));
        let health = &mut counts.health;
        health.count += 1;
        health.bytes = health.bytes.saturating_add(content.size);
        if is_lost {
            health.lost += 1;
            health.lost_ids.extend((health.lost_ids.len() < limits::FILE_IDS_SHOWN_MAX).then_some(file));
        } else if !has_majority(&view.cluster, membership, &holders) {
            health.under_replicated += 1;
        }
        if !has_copy && self.inventory.has_pieces(file) {
            health.corrupt += 1;
        } else if !has_copy && !is_lost && !self.monitor.fresh.contains_key(&file) {
            health.missing += 1;
        }
    }

    /// Returns the files' part of the status, unless there is nothing to say.
    pub fn status(&self, view: &View) -> Option<FileHealth> {
        Some(self.monitor.health(view))
            .filter(|health| health.count > 0 || health.is_checking || health.disk_error.is_some())
    }
}
