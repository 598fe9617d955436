//! Opens the data directory at startup, and quarantines data that cannot be trusted if other servers can replace it.

use std::path::Path;
use std::time::Duration;

use crate::config::Config;
use crate::consensus::members::decode_membership;
use crate::limits;
use crate::model::Membership;
use crate::server::membership::has_other_voters;
use crate::server::signals::Signals;
use crate::server::workers::surroundings::is_low_on_inodes;
use crate::server::{ServerError, system_error};
use crate::storage::log::CORRUPTION_PREFIX;
use crate::storage::log::data_directory::{DataDir, DirError, IDENTITY};
use crate::storage::log::disk::{RealDisk, has_unreadable, is_full};
use crate::storage::log::recovery::{LogOptions, OpenError, RecoveryReport};
use crate::storage::maintenance::last_membership::find_membership;
use crate::storage::maintenance::open::OpenedData;
use crate::types::{GroupId, ServerId};

/// A server's data directory, and what tells whether other servers have copies of it.
pub(super) struct DataLocation<'a> {
    pub config: &'a Config,
    pub me: ServerId,
    pub path: &'a Path,
    pub has_join: bool,
}

impl DataLocation<'_> {
    /// Returns whether no other voter has the data. The file decides only if the directory has no readable membership.
    fn is_alone(&self, logged: Option<Membership>) -> bool {
        match logged.or_else(|| find_membership(self.path)) {
            Some(membership) => !has_other_voters(&membership, self.me),
            None => self.config.servers.len() == 1 && !self.has_join,
        }
    }
}

/// Returns the last membership in the log, which may not be committed.
pub(super) fn logged_membership(opened: &OpenedData<RealDisk>) -> Option<Membership> {
    decode_membership(&opened.recovered.members.last()?.payload)
}

/// Calls [`open_data`], retrying while the disk is full. Returns `None` if a stop signal arrives in the meantime.
pub(super) fn open_data_when_space_allows(
    data: &DataLocation<'_>,
    renounced: Option<&str>,
    signals: &mut Signals,
) -> Result<Option<(DataDir, OpenedData<RealDisk>)>, ServerError> {
    let mut renounced = renounced.map(ToOwned::to_owned);
    let mut is_told = false;
    loop {
        match open_data(data, &mut renounced) {
            Err(ServerError::Full(what)) => {
                // Wait instead of exiting, since a restart would fail in the same way.
                if !std::mem::replace(&mut is_told, true) {
                    let lacking = if is_low_on_inodes(data.path) { "inodes (see `df -i`)" } else { "disk space" };
                    log::error!("{what}: waiting for free {lacking} before starting");
                }
            }
            opened => return opened.map(Some),
        }
        std::thread::sleep(Duration::from_micros(limits::DISK_FULL_RETRY_DELAY.0));
        if signals.is_stop_requested() {
            return Ok(None);
        }
    }
}

/// Opens the data directory and its contents. If the data cannot be trusted and the cluster has other servers to
/// recover from, the data is quarantined and the server starts with an empty directory.
fn open_data(
    location: &DataLocation<'_>,
    why: &mut Option<String>,
) -> Result<(DataDir, OpenedData<RealDisk>), ServerError> {
    let DataLocation { config, me, path: data, .. } = *location;
    loop {
        if let Some(reason) = why.clone() {
            let place = DataDir::quarantine(data, me, &reason).map_err(directory_error)?;
            *why = None;
            log::error!(
                "{reason}; moved the old data to {}; this server restarts empty and does not vote until it \
                     has caught up from the other servers",
                place.display()
            );
        }
        let opened = match DataDir::open(data, me) {
            Err(DirError::Unreadable { .. }) => DataDir::open(data, me),
            opened => opened,
        };
        let mut dir = match opened {
            Ok(dir) => dir,
            Err(error @ (DirError::Damaged { .. } | DirError::Unreadable { .. })) if !location.is_alone(None) => {
                *why = Some(error.to_string());
                continue;
            }
            Err(error) => return Err(directory_error(error)),
        };
        let options = LogOptions {
            segment_size: config.log.segment_size,
            groups: vec![GroupId::ROOT],
            reached: dir.log_end,
            checkpoint: None,
        };
        match open_log(&dir, &options, location) {
            Ok(mut opened) => {
                opened.notes.iter().for_each(|note| log::error!("{note}"));
                for (file, offset, text) in &opened.report.damaged {
                    let text = format!("{CORRUPTION_PREFIX} {file} at offset {offset}: {text}");
                    if location.is_alone(logged_membership(&opened)) {
                        // There is no other server to repair from.
                        let text = format!("{text} (in {})", data.display());
                        return Err(corruption_error(&dir.disk(), file, text));
                    }
                    log::error!("{text}; fetching the missing data from the other servers");
                }
                dir.record_log_end(opened.log.end()).map_err(directory_error)?;
                opened.log.require_file(IDENTITY).map_err(system_error("cannot open the identity file"))?;
                return Ok((dir, opened));
            }
            Err(error @ OpenError::Untrusted { .. }) if !location.is_alone(None) => *why = Some(error.to_string()),
            Err(error) => return Err(open_error(&dir.disk(), data, &error)),
        }
    }
}

/// Opens the log and its related files. If this finds corruption that would cause a lot of data to be discarded, it
/// tries once more, because a temporary disk outage can look like corruption.
fn open_log(
    dir: &DataDir,
    options: &LogOptions,
    location: &DataLocation<'_>,
) -> Result<OpenedData<RealDisk>, OpenError> {
    let open = || OpenedData::open(dir.disk(), dir.directory, options.clone());
    let first = open();
    let is_final = match &first {
        Ok(opened) => opened.report.damaged.is_empty() || !location.is_alone(logged_membership(opened)),
        Err(error) => !matches!(error, OpenError::Untrusted { .. }),
    };
    if is_final {
        return first;
    }
    drop(first);
    open()
}

/// Converts unrepairable corruption to a [`ServerError`]. If the file has read errors, the problem may be transient, so
/// it is reported as a disk failure, for which a restart may help.
fn corruption_error(disk: &RealDisk, file: &str, text: String) -> ServerError {
    if has_unreadable(disk, file) { ServerError::Failed(text) } else { ServerError::Damaged(text) }
}

fn directory_error(error: DirError) -> ServerError {
    let text = error.to_string();
    match error {
        DirError::Taken { .. } | DirError::NotPermitted { .. } => ServerError::Taken(text),
        DirError::OtherServer { .. } => ServerError::Misconfigured(text),
        DirError::Damaged { .. } => ServerError::Damaged(text),
        DirError::Io { error, .. } if error.kind() == std::io::ErrorKind::Unsupported => ServerError::Damaged(text),
        DirError::Io { error, .. } if is_full(&error) => ServerError::Full(text),
        DirError::Unreadable { .. } | DirError::Io { .. } => ServerError::Failed(text),
    }
}

fn open_error(disk: &RealDisk, data: &Path, error: &OpenError) -> ServerError {
    let text = format!("{error} (in {})", data.display());
    match error {
        OpenError::Untrusted { file, .. } => corruption_error(disk, file, text),
        OpenError::Newer { .. } => ServerError::Damaged(text),
        OpenError::Io { error, .. } if is_full(error) => ServerError::Full(text),
        OpenError::Io { .. } => ServerError::Failed(text),
    }
}

pub(super) fn log_recovery(report: &RecoveryReport) {
    // Only the end of the log is verified at startup. Earlier segments are covered by the checkpoint and index files.
    log::info!("the log has {} segments; verified the last {} records", report.segments, report.records);
    if let Some((file, offset)) = &report.cut_at {
        log::info!("truncated a torn write of {} bytes at {file} offset {offset}", report.cut_bytes);
    }
}
