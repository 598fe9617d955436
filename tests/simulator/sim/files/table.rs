//! The reference model of the file table. It follows the committed log, and shares no logic with the `chat` module. The
//! real table must list the same files after every command, and the files must stay within the limits.

use std::collections::BTreeMap;

use syncnet::chat::command::{Command, KeyId, LeaderCommand, ServerCommand, Stamp};
use syncnet::chat::{Applied, LeaderFileCommand, OperationStatus, Reply, ServerFileCommand, State};
use syncnet::model::{Amendment, Attachment, FileContent, FileLimits, Operation, Outcome};
use syncnet::types::{FileId, LogIndex, RoomId, Seq, SessionId, Span};

use crate::sim::coverage::Coverage;

#[derive(Clone, Debug)]
pub struct ModelFile {
    pub room: RoomId,
    /// Identifies the user, because each has one key.
    pub key: KeyId,
    session: SessionId,
    stated_size: Option<u64>,
    /// When it was posted, or else when its upload was last active, on the log's monotonic clock.
    since_ms: u64,
    /// The first copy that was reported.
    pub content: Option<FileContent>,
    pub is_durable: bool,
    pub message: Option<FileMessage>,
}

impl ModelFile {
    fn is_trimmed(&self, state: &State) -> bool {
        self.message.as_ref().is_some_and(|message| message.index <= state.trimmed())
    }
}

#[derive(Clone, Debug)]
pub struct FileMessage {
    pub seq: Seq,
    index: LogIndex,
    pub attachment: Attachment,
}

#[derive(Debug, Default)]
pub struct FileTable {
    /// The configured limits. Without them, the model is not used.
    pub limits: Option<FileLimits>,
    pub files: BTreeMap<FileId, ModelFile>,
    /// The files that have just become durable or were just posted, and whose copies are not checked yet.
    pub unchecked: Vec<(FileId, &'static str)>,
}

impl FileTable {
    /// Applies a command. `state` has already applied it, with the result `applied`.
    pub fn apply(
        &mut self,
        (index, stamp, command): (LogIndex, &Stamp, &Command<'_>),
        (state, applied): (&State, &Applied),
        coverage: &mut Coverage,
    ) -> Result<(), String> {
        let Some(limits) = self.limits else { return Ok(()) };
        let listed: Vec<FileId> = state.file_holders().map(|(file, _)| file).collect();
        match command {
            Command::Server(ServerCommand::Files(ServerFileCommand::Stored { copies, .. })) => {
                for (id, content) in copies {
                    let Some(file) = self.files.get_mut(id) else { continue };
                    let is_other = file.content.get_or_insert_with(|| content.clone()) != content;
                    coverage.add("reports of different copies", u64::from(is_other));
                }
            }
            Command::Server(ServerCommand::Files(ServerFileCommand::Touch { files })) => {
                let uploads = self.files.iter_mut().filter(|(id, file)| files.contains(id) && file.message.is_none());
                uploads.for_each(|(_, file)| file.since_ms = stamp.age_ms);
            }
            Command::Leader(LeaderCommand::Files(LeaderFileCommand::Durable { files, .. })) => {
                // The state machine skips an upload that has lost a copy since the leader's decision.
                for (id, file) in
                    self.files.iter_mut().filter(|(id, _)| files.contains(id) && state.is_file_durable(**id))
                {
                    file.is_durable = true;
                    self.unchecked.push((*id, "when it is declared durable"));
                }
            }
            Command::Server(ServerCommand::Files(ServerFileCommand::Lost { .. }))
            | Command::Leader(LeaderCommand::Files(LeaderFileCommand::ForgetHolder { .. })) => {
                // An upload that loses a holder may not be posted until it is declared durable again.
                for (id, file) in self.files.iter_mut().filter(|(_, file)| file.message.is_none()) {
                    file.is_durable &= state.is_file_durable(*id);
                }
            }
            Command::Leader(LeaderCommand::Files(LeaderFileCommand::Expire)) => {
                let is_older = |file: &ModelFile, span: Span| stamp.age_ms >= file.since_ms + span.as_ms();
                self.remove(coverage, "uploads expired", |id, file| {
                    !listed.contains(id) && file.message.is_none() && is_older(file, limits.upload_timeout)
                });
                self.remove(coverage, "files expired", |id, file| {
                    !listed.contains(id)
                        && file.message.is_some()
                        && limits.retention.is_some_and(|it| is_older(file, it))
                });
            }
            _ => self.apply_operation((index, stamp, command), (state, applied), coverage)?,
        }
        self.remove(coverage, "files of deleted rooms", |_, file| state.room(file.room).is_none());
        self.remove(coverage, "files trimmed", |id, file| !listed.contains(id) && file.is_trimmed(state));
        self.remove(coverage, "uploads of ended sessions", |id, file| {
            !listed.contains(id) && file.message.is_none() && state.session(file.session).is_none()
        });
        if let Some((id, file)) = self.files.iter().find(|(id, _)| !listed.contains(id)) {
            return Err(format!("entry {index} removed file {id} without a reason: {file:?}, {command:?}"));
        }
        let extra = listed.iter().find(|id| !self.files.contains_key(id));
        ensure!(extra.is_none(), "the table lists {extra:?} after entry {index}: {command:?}");
        self.check_limits(limits).map_err(|text| format!("after entry {index}, {text}"))
    }

    fn apply_operation(
        &mut self,
        (index, stamp, command): (LogIndex, &Stamp, &Command<'_>),
        (state, applied): (&State, &Applied),
        coverage: &mut Coverage,
    ) -> Result<(), String> {
        let Reply::Act { session, fate: OperationStatus::Outcome(outcome), .. } = &applied.result else {
            return Ok(());
        };
        let Some((operation, key)) = command.operation().zip(state.session(*session).map(|it| it.key)) else {
            return Ok(());
        };
        // A retry has the outcome of the first attempt, and no event.
        let has_event = !applied.items.is_empty();
        match (&operation.act, outcome) {
            (&Operation::ReserveFile { room, size, .. }, &Outcome::Reserved { file, .. })
                if file.0 == stamp.lamport.0 =>
            {
                coverage.increment(if size.is_some() {
                    "reservations with a size"
                } else {
                    "reservations without a size"
                });
                let (since_ms, content, message) = (stamp.age_ms, None, None);
                let reserved = ModelFile {
                    room,
                    key,
                    session: *session,
                    stated_size: size,
                    since_ms,
                    content,
                    is_durable: false,
                    message,
                };
                self.files.insert(file, reserved);
            }
            (Operation::PostFile { room, attachment, .. }, &Outcome::Posted { seq, .. }) if has_event => {
                let id = attachment.id;
                let file = self.files.get_mut(&id).ok_or(format!("file {id} was posted without a reservation"))?;
                let is_valid = file.is_durable && file.message.is_none() && (file.room, file.key) == (*room, key);
                let size = file.content.as_ref().map(|content| content.size);
                ensure!(is_valid && size == Some(attachment.size), "{attachment:?} was posted for {file:?}");
                file.message = Some(FileMessage { seq, index, attachment: (**attachment).clone() });
                file.since_ms = stamp.age_ms;
                self.unchecked.push((id, "when it is posted"));
            }
            (Operation::CancelFile { file: cancelled }, Outcome::Done) => {
                self.remove(coverage, "uploads cancelled", |id, it| {
                    id == cancelled && it.key == key && it.message.is_none()
                });
            }
            (Operation::Amend { room, seq, amendment: Amendment::Deleted }, _) if has_event => {
                self.remove(coverage, "files of deleted messages", |_, file| {
                    file.room == *room && file.message.as_ref().is_some_and(|message| message.seq == *seq)
                });
            }
            _ => {}
        }
        Ok(())
    }

    fn remove(&mut self, coverage: &mut Coverage, reason: &'static str, is_gone: impl Fn(&FileId, &ModelFile) -> bool) {
        coverage.add(reason, self.files.extract_if(.., |id, file| is_gone(id, file)).count() as u64);
    }

    fn check_limits(&self, limits: FileLimits) -> Result<(), String> {
        let mut used: BTreeMap<KeyId, u64> = BTreeMap::new();
        for (id, file) in &self.files {
            let size = file.content.as_ref().map(|content| content.size).or(file.stated_size).unwrap_or(0);
            ensure!(size <= limits.size_max, "file {id} exceeds the size limit with {size} bytes");
            *used.entry(file.key).or_default() += size;
        }
        let (most, total) = (used.values().copied().max().unwrap_or(0), used.values().sum::<u64>());
        ensure!(most <= limits.user_quota, "a user exceeds the quota of {} with {most} bytes", limits.user_quota);
        ensure!(total <= limits.total_quota, "the files exceed the quota of {} with {total} bytes", limits.total_quota);
        Ok(())
    }

    /// Describes a file that has yet to expire in an idle cluster.
    pub fn expiry_blocker(&self, state: &State) -> Option<String> {
        let has_retention = self.limits.is_some_and(|limits| limits.retention.is_some());
        let (id, file) =
            self.files.iter().find(|(_, file)| has_retention || file.message.is_none() || file.is_trimmed(state))?;
        Some(format!("file {id} has not expired: {file:?}"))
    }
}
