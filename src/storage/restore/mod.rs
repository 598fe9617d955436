//! Restores a backup or a data directory as a new cluster with one server.
//!
//! The entries are copied with their indexes and terms, so that replaying them gives the same state. Only the membership
//! changes: the first one is replaced and has a new cluster id, which keeps the old servers out, and later ones become
//! empty entries. The state machine skips both kinds. A final command ends the sessions and moves the ids.
//! Further commands remove the files of which the source has no intact copy. A takeover keeps those, because a former member may
//! bring them back.

mod error;
mod files;
mod ids;
mod output;
mod salvage;
mod source;
#[cfg(test)]
mod tests;

pub(crate) use error::RestoreError;
pub(crate) use files::{AbsentFile, RestoredFiles};
pub(crate) use source::SourceEnd;

use std::borrow::Cow;
use std::io;
use std::path::{Path, PathBuf};

use super::backup::ReadableMessages;
use super::log::data_directory::sizes::log_bytes;
use super::log::data_directory::unfinished::UnfinishedDirectory;
use super::log::disk::RealDisk;
use super::maintenance::import::{Import, ImportError};
use super::maintenance::replay::Replay;
use crate::chat::cluster::time_resets::{TimeResets, is_in_future};
use crate::chat::command::{AccountCommand, Actor, Change, Command, LeaderCommand, ServerCommand, Stamp};
use crate::chat::delivery::DeliveryCommand;
use crate::chat::{LeaderFileCommand, State};
use crate::config::{LogConfig, ServerConfig, Setting};
use crate::consensus::members::{decode_membership, encode_membership, restored_membership};
use crate::consensus::message::{Entry, EntryKind, LogPosition};
use crate::limits;
use crate::model::{AuthMode, Membership};
use crate::protocol::wire::{command, entry};
use crate::types::{Blob, ClusterId, DirectoryId, FeatureLevel, LogIndex};
use output::Output;
use salvage::Range;
use source::Source;

/// What to restore, and where.
#[derive(Clone, Debug)]
pub(crate) struct Plan<'a> {
    pub source: &'a Path,
    /// The new data directory.
    pub target: &'a Path,
    pub server: &'a ServerConfig,
    pub log: &'a LogConfig,
    /// Entries after this Unix time in milliseconds are left out.
    pub until_ms: Option<u64>,
    pub revokes_credentials: bool,
    /// Whether to give up what corruption makes unreadable, instead of failing.
    pub skips_corrupt: bool,
    /// Whether the new cluster replaces the source's. The target is then inside the source, and delivery goes on.
    pub takes_over: bool,
    /// If set, the oldest history is left out until the log takes about this many bytes.
    pub log_bytes_max: Option<u64>,
    /// Whether to read the source without writing anything. Its server may be running if it takes over.
    pub is_dry_run: bool,
    /// The user and group id for the new files, if they are not for the calling user.
    pub owner: Option<(u32, u32)>,
    pub now_ms: u64,
    /// Formats a Unix time in milliseconds for the audit log.
    pub format_time: fn(u64) -> String,
}

/// The result of a restore. The numbers describe the state before the final command.
#[derive(Clone, Debug)]
pub(crate) struct Restored {
    pub cluster: ClusterId,
    pub is_from_backup: bool,
    /// The last entry of the source that was restored.
    pub last: LogPosition,
    /// The time of the last restored command, as Unix time in milliseconds.
    pub time_ms: u64,
    /// Its log age.
    pub age_ms: u64,
    /// The number of messages ever posted, including those that retention has removed.
    pub messages: u64,
    pub readable_messages: u64,
    /// The number of messages that were posted before the restored history starts.
    pub earlier_messages: u64,
    /// The number of entries at the end of the source that were given up because of corruption.
    pub lost_entries: u64,
    pub accounts: usize,
    pub files: RestoredFiles,
    pub auth: AuthMode,
    pub level: FeatureLevel,
    /// Whether the operator had paused delivery in the source.
    pub is_delivery_paused: bool,
    /// Whether the operator has been paged about a health problem, and not yet been told of its end.
    pub has_health_page: bool,
    /// The source's last membership.
    pub former_members: Option<Membership>,
    /// Where the source ends. Set if the plan has a time limit.
    pub end: Option<SourceEnd>,
    /// Whether the time limit has left out entries whose real time is unknown, because they are dated in the future.
    pub cuts_misdated: bool,
    /// If the source lacks history that retention had not removed, the time at which its history starts.
    pub history_from_ms: Option<u64>,
    /// Corruption in parts of the source that were not needed, or were skipped.
    pub problems: Vec<String>,
}

/// Writes the new data directory. `progress` receives the amount that is copied, the total amount, and their unit.
pub(crate) fn restore(plan: &Plan<'_>, progress: &mut dyn FnMut(u64, u64, &str)) -> Result<Restored, RestoreError> {
    let path = resolve(plan.target)?;
    if !plan.takes_over && plan.source.canonicalize().is_ok_and(|source| path.starts_with(source)) {
        let text = "the directory is the source or inside it, and a restore never changes its source; choose another \
                    directory, or move the source away first";
        return Err(io::Error::other(text).into());
    }
    let target = (!plan.is_dry_run).then(|| UnfinishedDirectory::create(&path)).transpose()?;
    let mut source = Source::open(plan)?;
    let end = plan.until_ms.map(|_| source.end());
    let resets = end.as_ref().map(|end| end.time_resets.clone()).unwrap_or_default();
    let cluster = ClusterId(getrandom::u64().map_err(io::Error::other)?.max(1));
    let directory = target.as_ref().map_or(DirectoryId(0), |target| target.id);
    let members = Blob::new(&encode_membership(&restored_membership(cluster, plan.server, directory)));

    source.select(plan.until_ms)?;
    let mut range = if plan.skips_corrupt {
        salvage::readable_range(&mut source, plan.until_ms, &resets)?
    } else {
        Range::default()
    };
    if let Some(bytes_max) = plan.log_bytes_max {
        range.covered = range.covered.max(source.checkpoint_that_fits(log_bytes(plan.source), bytes_max)?);
    }
    let mut base = source.base(range.covered)?;
    let base_members = base.as_mut().map(|(head, _)| std::mem::replace(&mut head.members.payload, members.clone()));
    let mut import = Output::new(target.as_ref(), plan.log, base)?;
    let (first, first_ms) = (import.last().index, resets.estimated_time(&import.state().clock()));
    if plan.until_ms.is_some_and(|until_ms| until_ms < first_ms) {
        return Err(RestoreError::TooEarly(first_ms));
    }
    let (earlier_messages, last) = (import.state().messages(), range.last.unwrap_or(source.last()));
    let mut report = |done, total| progress(done, total, "entries");
    let former_members =
        copy(&source, &mut import, members, last, (plan.until_ms, &resets), &mut report)?.or(base_members);

    let state = import.state();
    let mut report = |done, total| progress(done, total, "bytes of files");
    let files = files::restore_files(state, plan, target.as_ref().map(|target| &target.disk), &mut report)?;
    let restored = Restored {
        cluster,
        is_from_backup: matches!(source, Source::Backup { .. }),
        last: import.last(),
        time_ms: resets.estimated_time(&state.clock()),
        age_ms: state.clock().age_ms,
        messages: state.messages(),
        readable_messages: count_readable(&mut source, &range, state)?,
        earlier_messages,
        lost_entries: source.last().0.saturating_sub(last.0),
        accounts: state.accounts().count(),
        files,
        // Going back in time must not open a cluster that was closed later.
        auth: end.iter().map(|end| end.auth).fold(state.auth(), AuthMode::max),
        level: state.level(),
        is_delivery_paused: state.env().is_delivery_paused(),
        has_health_page: state
            .alerts()
            .health()
            .all()
            .any(|(_, it)| it.is_unreported || (it.is_open && it.informed.endpoint)),
        former_members: former_members.as_deref().and_then(decode_membership),
        cuts_misdated: end.iter().any(|end| end.index > state.applied() && is_in_future(end.time_ms, plan.now_ms)),
        end,
        history_from_ms: (first > state.trimmed()).then_some(first_ms),
        problems: [source.into_problems(), range.problems].concat(),
    };
    let (Output::Written(mut import), Some(target)) = (import, target) else { return Ok(restored) };
    import.end_history()?;
    append_final_commands(&mut import, plan, &restored)?;
    let log_end = import.finish()?;
    target.finish(plan.server.id, log_end, former_members.as_deref().unwrap_or_default(), plan.owner)?;
    Ok(restored)
}

/// Counts the readable messages. Only the end says how far retention hides them, so that part is replayed again.
fn count_readable(source: &mut Source, range: &Range, end: &State) -> Result<u64, RestoreError> {
    let (mut readable, mut replay) =
        (ReadableMessages::after(end.trimmed()), Replay::from_base(source.base(range.covered)?));
    for (_, entry) in (replay.at.index.0..end.trimmed().0).zip(source.entries_after(replay.at.index)) {
        replay.apply_unindexed(&entry?).map_err(|error| RestoreError::Source(error.text))?;
    }
    readable.observe(&replay.state);
    Ok(readable.count(end))
}

/// Returns the absolute path without symbolic links of a directory that may not exist yet.
fn resolve(path: &Path) -> io::Result<PathBuf> {
    let path = std::path::absolute(path)?;
    match (path.canonicalize(), path.parent().zip(path.file_name())) {
        (Err(error), Some((parent, name))) if error.kind() == io::ErrorKind::NotFound => {
            Ok(resolve(parent)?.join(name))
        }
        (resolved, _) => resolved,
    }
}

/// Copies the entries up to `last` and `until_ms`. `members` is the payload of the new membership. Returns that of the last
/// one that it has replaced.
fn copy(
    source: &Source,
    import: &mut Output,
    members: Blob,
    last: LogIndex,
    (until_ms, resets): (Option<u64>, &TimeResets),
    progress: &mut dyn FnMut(u64, u64),
) -> Result<Option<Blob>, RestoreError> {
    let (first, first_ms) = (import.last().index, resets.estimated_time(&import.state().clock()));
    let mut digests = source.digests().into_iter().filter(|(index, _)| *index > first).peekable();
    // A time limit ends the copy at the first later entry, so that entry has to be readable too.
    let (mut usable_until_ms, mut time_ms) = (None, first_ms);
    let mut former_members = None;
    for entry in source.entries_after(first) {
        let unusable = |problem| RestoreError::Corrupt { problem, usable_until_ms };
        let mut entry = match entry {
            Err(_) if import.last().index == last && last < source.last() => break,
            Err(RestoreError::Corrupt { problem, .. }) => return Err(unusable(problem)),
            entry => entry?,
        };
        if entry.kind == EntryKind::Members {
            former_members = Some(entry.payload.clone());
        }
        let (index, before_ms) = (entry.index, time_ms);
        match entry.kind {
            EntryKind::Members if index == LogIndex(1) => entry.payload = members.clone(),
            EntryKind::Members => (entry.kind, entry.payload) = (EntryKind::Noop, Blob::new(&[])),
            EntryKind::Command => {
                time_ms = entry::first_stamp(&entry.payload).map_or(time_ms, |it| resets.estimated_time(&it))
            }
            EntryKind::Noop => {}
        }
        if until_ms.is_some_and(|until_ms| time_ms > until_ms) {
            return if before_ms == 0 { Err(RestoreError::TooEarly(time_ms)) } else { Ok(former_members) };
        }
        match import.push(entry) {
            Ok(()) => {}
            Err(ImportError::Invalid(error)) if error.is_too_new => return Err(RestoreError::Source(error.text)),
            Err(ImportError::Invalid(error)) => return Err(unusable(error.text)),
            Err(ImportError::Io(error)) => return Err(error.into()),
        }
        if digests.next_if(|(at, _)| *at == index).is_some_and(|(_, digest)| digest != import.state().digest()) {
            let problem = format!("replaying the log up to entry {index} does not give the state that the server had");
            return Err(RestoreError::Source(problem));
        }
        if time_ms > before_ms && before_ms > 0 {
            usable_until_ms = Some(time_ms - 1);
        }
        progress(index.0 - first.0, source.last().0 - first.0);
    }
    if import.last().index <= LogIndex(1) {
        return Err(RestoreError::Source("the log is empty, so this server has none of the cluster's data".into()));
    }
    Ok(former_members)
}

/// Appends the commands that end a restore, in a new term.
fn append_final_commands(import: &mut Import<RealDisk>, plan: &Plan<'_>, restored: &Restored) -> io::Result<()> {
    let (state, revokes_credentials) = (import.state(), plan.revokes_credentials);
    let text = format!(
        "restored the cluster to {} from a {}, and {} all credentials",
        (plan.format_time)(restored.time_ms),
        match (restored.is_from_backup, plan.takes_over) {
            (true, _) => "backup",
            (false, true) => "surviving server that took over",
            (false, false) => "data directory",
        },
        if revokes_credentials { "revoked" } else { "kept" }
    );
    let first_id = ids::first_id(state.env().id_at(state.applied()), plan.now_ms);
    let user = format!("operator of {}", plan.server.id);
    let (user, text) = (Cow::Borrowed(user.as_str()), text.into());
    let end = Command::Leader(LeaderCommand::Restored { first_id, revokes_credentials, user: user.clone(), text });
    // Below this level, the restore would not pause delivery, and a drill would send heartbeats and outage notices.
    let level = FeatureLevel::DELIVERY;
    let raise = (state.level() < level).then_some(Command::Leader(LeaderCommand::Raise { level }));
    let configure = |ticket, setting| {
        let (author, change) = (user.clone(), Change::Configure(setting));
        Command::Account(AccountCommand { ticket, by: Actor::Operator, author, name: "".into(), change }.into())
    };
    let close = (restored.auth != state.auth()).then(|| configure(first_id, Setting::Auth(restored.auth)));
    let mut resumption = Vec::new();
    if plan.takes_over && !state.env().is_delivery_paused() {
        resumption.push(configure(first_id + 1, Setting::DeliveryPaused(false)));
    }
    if plan.takes_over && state.level() >= FeatureLevel::TAKEOVER {
        let cursors: Vec<_> = state.destinations().all().map(|(id, it)| (id, it.progress.cursor)).collect();
        let rewinds =
            cursors.chunks(limits::DELIVERY_RESULTS_PER_COMMAND).map(|it| DeliveryCommand::Rewind(it.to_vec()));
        resumption.extend(rewinds.map(|command| Command::Server(ServerCommand::Delivery(command))));
    }

    let removed = if plan.takes_over { &[][..] } else { &restored.files.absent };
    let removals = removed.chunks(limits::FILES_PER_COMMAND_MAX).map(|removed| {
        let files = removed.iter().map(|file| file.id).collect();
        Command::Leader(LeaderCommand::Files(LeaderFileCommand::Remove { files }))
    });

    let clock = state.clock();
    let lamport = ids::first_lamport(clock.lamport, plan.now_ms);
    let mut stamp = Stamp { lamport, time_ms: clock.time_ms.max(plan.now_ms), ..clock };
    for command in raise.into_iter().chain([end]).chain(close).chain(resumption).chain(removals) {
        let payload = entry::payload(&stamp, &command::encode(&command));
        let (index, term) = (import.last().index.next(), restored.last.term.next());
        import.push(Entry { index, term, kind: EntryKind::Command, payload }).map_err(|error| match error {
            ImportError::Invalid(error) => io::Error::other(error.text),
            ImportError::Io(error) => error,
        })?;
        stamp.lamport = stamp.lamport.next();
    }
    Ok(())
}
