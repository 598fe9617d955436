//! Applies the commands about files, and removes the files that no message shows any more.

use super::super::command::{KeyId, Stamp};
use super::super::dedup::PostedMessage;
use super::super::files::{
    ExceededLimit, FileRecord, FileStage, LeaderFileCommand, Post, Reservation, ServerFileCommand,
};
use super::super::mentions::Mentions;
use super::super::versions::Slot;
use super::posts::Author;
use super::{EventLocations, State};
use crate::limits::FILES_PER_COMMAND_MAX;
use crate::model::{ErrorCode, IdempotencyKey, Operation, Outcome};
use crate::types::{DirectoryId, FeatureLevel, FileId, LogIndex, RoomId, Seq, SessionId};

impl State {
    /// Returns every reserved or posted file, with the data directories that have reported a copy.
    pub fn file_holders(&self) -> impl Iterator<Item = (FileId, &[DirectoryId])> {
        self.files.after(FileId(0)).map(|(file, record)| (file, &record.holders[..]))
    }

    /// Returns whether a file may be posted, or has been.
    #[must_use]
    pub fn is_file_durable(&self, file: FileId) -> bool {
        self.files.get(file).is_some_and(|record| record.reservation().is_none_or(|upload| upload.is_durable))
    }

    // --- Operations ---

    pub(super) fn reserve_file(
        &mut self,
        (id, author): (SessionId, Author),
        room: RoomId,
        size: Option<u64>,
        dedup: Option<IdempotencyKey>,
    ) -> Result<Outcome, ErrorCode> {
        if self.level < FeatureLevel::FILES {
            return Err(ErrorCode::NotYet);
        }
        let session = self.sessions.get(id).ok_or(ErrorCode::NoSuchSession)?;
        let (key, origin) = (session.key, session.origin);
        if let Some(posted) = dedup.and_then(|dedup| self.idempotency_keys.get(&(key, dedup))) {
            return Ok(posted.outcome());
        }
        self.rooms.get(room).ok_or(ErrorCode::NoSuchRoom)?;
        let size_max = self.files.allowance(self.level, author.owner, origin, size).map_err(ExceededLimit::code)?;
        let stage = FileStage::Uploading(Reservation {
            key,
            session: id,
            origin,
            size_max,
            is_size_known: size.is_some(),
            is_durable: false,
            active_ms: self.clock.age_ms,
            lost_at: LogIndex(0),
        });
        let file = FileId(self.clock.lamport.0);
        self.files.insert(file, FileRecord { room, owner: author.owner, content: None, holders: Vec::new(), stage });
        Ok(Outcome::Reserved { file, size_max })
    }

    /// Returns the limit that a session's upload would exceed now.
    pub(crate) fn exceeded_file_limit(&self, id: SessionId, size: Option<u64>) -> Option<ExceededLimit> {
        let (session, author) = self.author_in(id).ok()?;
        self.files.allowance(self.level, author.owner, session.origin, size).err()
    }

    pub(super) fn cancel_file(&mut self, id: SessionId, file: FileId) {
        if self.own_upload(id, file).is_some() {
            self.files.remove(file);
        }
    }

    /// Returns an upload that the session's key has reserved.
    fn own_upload(&self, id: SessionId, file: FileId) -> Option<(&FileRecord, &Reservation)> {
        let (key, record) = (self.sessions.get(id)?.key, self.files.get(file)?);
        Some((record, record.reservation().filter(|reservation| reservation.key == key)?))
    }

    pub(super) fn post_file(
        &mut self,
        (id, author): (SessionId, Author),
        stamp: &Stamp,
        (operation, mentions): (&Operation<'_>, Option<&Mentions>),
        events: &mut EventLocations,
    ) -> Result<Outcome, ErrorCode> {
        let Operation::PostFile { room, notice, attachment, dedup } = operation else {
            return Err(ErrorCode::Malformed);
        };
        let session = self.sessions.get(id).ok_or(ErrorCode::NoSuchSession)?;
        let (user, file) = (session.name.shown.clone(), attachment.id);
        if let Some(posted) = dedup.and_then(|dedup| self.idempotency_keys.get(&(session.key, dedup))).copied() {
            self.cancel_file(id, file);
            return Ok(posted.outcome());
        }
        let upload = self.own_upload(id, file).filter(|(record, _)| record.room == *room);
        let (record, reservation) = upload.ok_or(ErrorCode::NoSuchFile)?;
        let stored = record.content.as_ref().map(|content| content.attachment(file, &attachment.name));
        if !reservation.is_durable || stored.as_ref() != Some(&**attachment) {
            return Err(ErrorCode::FileNotStored);
        }
        let outcome = self.post((id, author), stamp, (*room, *dedup), (operation, mentions), events)?;
        if let Outcome::Posted { seq, lamport, .. } = outcome {
            let own = Slot::of(&user, &lamport.message_id());
            let slots = [
                own,
                if notice.key.is_empty() { own } else { self.versions.family(*room, Slot::of(&user, &notice.key)) },
            ];
            let (index, age_ms, name) = (self.applied, self.clock.age_ms, attachment.name.clone());
            let post = Post { seq, name, index, age_ms, author: author.id, slots };
            self.files.update(file, |record| record.stage = FileStage::Posted(post));
        }
        Ok(outcome)
    }

    // --- Commands of servers and the leader ---

    pub(super) fn server_file_command(&mut self, command: &ServerFileCommand) {
        let (index, age_ms) = (self.applied, self.clock.age_ms);
        match command {
            ServerFileCommand::Stored { directory, copies } => {
                for (file, content) in copies.iter().take(FILES_PER_COMMAND_MAX) {
                    self.files.update(*file, |record| record.add_holder(*directory, content, index));
                }
            }
            ServerFileCommand::Lost { directory, files } => self.remove_holder(*directory, files),
            ServerFileCommand::Touch { files } => self.update_uploads(files, |_, upload| upload.active_ms = age_ms),
            ServerFileCommand::Bind { .. } if self.level < FeatureLevel::BOUND_UPLOADS => {}
            ServerFileCommand::Bind { session, receiver } => {
                let own = self.files.reservations().filter(|(.., reservation)| reservation.session == *session);
                for file in own.map(|(file, ..)| file).collect::<Vec<_>>() {
                    self.files.bind(file, *receiver);
                }
            }
        }
    }

    pub(super) fn leader_file_command(&mut self, command: &LeaderFileCommand) {
        let age_ms = self.clock.age_ms;
        match command {
            LeaderFileCommand::Limits(_) if self.level < FeatureLevel::FILES => {}
            LeaderFileCommand::Limits(limits) => {
                self.files.limits = *limits;
                self.enforce_recorded();
            }
            LeaderFileCommand::Durable { as_of, files } => self.update_uploads(files, |holders, upload| {
                if !upload.is_durable && upload.lost_at <= *as_of && !holders.is_empty() {
                    (upload.is_durable, upload.active_ms) = (true, age_ms);
                }
            }),
            LeaderFileCommand::Remove { files } => self.remove_files(files.clone()),
            LeaderFileCommand::Expire => self.expire_files(),
            LeaderFileCommand::Abandon { receiver } => {
                let bound = self.files.receivers().iter().filter(|(_, bound_to)| *bound_to == receiver);
                self.remove_files(bound.map(|(file, _)| *file).collect());
            }
            LeaderFileCommand::ForgetHolder { directory } => {
                let held = self.files.held_by(*directory, FILES_PER_COMMAND_MAX);
                self.remove_holder(*directory, &held);
            }
        }
    }

    fn update_uploads(&mut self, files: &[FileId], change: impl Fn(&[DirectoryId], &mut Reservation)) {
        for file in files.iter().take(FILES_PER_COMMAND_MAX) {
            self.files.update(*file, |record| {
                if let FileStage::Uploading(reservation) = &mut record.stage {
                    change(&record.holders, reservation);
                }
            });
        }
    }

    fn remove_holder(&mut self, directory: DirectoryId, files: &[FileId]) {
        for file in files.iter().take(FILES_PER_COMMAND_MAX) {
            self.files.update(*file, |record| record.remove_holder(directory, self.applied));
        }
    }

    // --- Removal ---

    fn remove_files(&mut self, files: Vec<FileId>) {
        files.into_iter().take(FILES_PER_COMMAND_MAX).for_each(|file| self.files.remove(file));
    }

    fn remove_uploads(&mut self, is_match: impl Fn(&FileRecord, &Reservation) -> bool) {
        let uploads = self.files.reservations().filter(|(_, record, reservation)| is_match(record, reservation));
        self.remove_files(uploads.map(|(file, ..)| file).collect());
    }

    pub(super) fn remove_uploads_of(&mut self, session: SessionId) {
        self.remove_uploads(|_, reservation| reservation.session == session);
    }

    /// Removes the file of a deleted message, and those of the earlier versions that its slot hides.
    pub(super) fn remove_deleted_file(&mut self, room: RoomId, seq: Seq, slot: Option<Slot>) {
        let is_earlier = |file: &FileId| self.post_of(*file).is_some_and(|post| post.seq < seq);
        let earlier = slot.into_iter().flat_map(|slot| self.files.in_slot(room, slot)).filter(is_earlier);
        self.remove_files(self.files.of_message(room, seq).into_iter().chain(earlier).collect());
    }

    /// Removes the files of the messages that a new message replaces. `slots` are those of its key and its family.
    /// With `keeps_old`, the files from before the edit window stay.
    pub(super) fn remove_replaced_files(
        &mut self,
        author: Author,
        new: &PostedMessage,
        slots: [Slot; 2],
        keeps_old: bool,
    ) {
        let room = new.room;
        if self.files.in_room(room).next().is_none() {
            return;
        }
        let is_recent =
            |post: &Post| self.is_in_edit_window(self.clock.time_ms.saturating_sub(self.clock.age_ms - post.age_ms));
        // Anonymous HTTP clients and cluster tokens share one author, but must not destroy each other's files.
        let is_own = |file: &FileId| {
            self.post_of(*file).is_some_and(|post| post.author == author.id && (!keeps_old || is_recent(post)))
                && (author.id != KeyId::PROXY || self.files.get(*file).is_some_and(|it| it.owner == author.owner))
        };
        let linked = self.versions.linked(room, new.seq).into_iter().filter_map(|seq| self.files.of_message(room, seq));
        let named = slots.chunk_by(Slot::eq).flat_map(|slot| self.files.in_slot(room, slot[0]));
        self.remove_files(named.chain(linked).filter(is_own).collect());
    }

    fn post_of(&self, file: FileId) -> Option<&Post> {
        self.files.get(file)?.post()
    }

    /// Removes a deleted room's uploads and a batch of its files. The leader's `Expire` commands remove the rest.
    pub(super) fn remove_files_of(&mut self, room: RoomId) {
        self.remove_uploads(|record, _| record.room == room);
        self.files.mark_room_deleted(room);
        self.remove_files(self.files.in_room(room).take(FILES_PER_COMMAND_MAX).collect());
    }

    /// Drops the holders, which are the data directories of the cluster that was backed up.
    pub(super) fn forget_holders(&mut self) {
        for file in self.files.after(FileId(0)).map(|(file, _)| file).collect::<Vec<_>>() {
            self.files.update(file, |record| record.holders.clear());
        }
    }

    /// Removes a batch of the files that are due.
    pub(super) fn expire_files(&mut self) {
        let is_due = |(_, due_ms): &(FileId, u64)| *due_ms <= self.clock.age_ms;
        let due = self.upload_expiries().filter(is_due).chain(self.post_expiries().take_while(is_due));
        self.remove_files(due.map(|(file, _)| file).take(FILES_PER_COMMAND_MAX).collect());
    }

    /// Returns when a file is next due for removal, on the log's monotonic clock.
    pub(super) fn file_expiry_due(&self) -> Option<u64> {
        self.upload_expiries().chain(self.post_expiries().next()).map(|(_, due_ms)| due_ms).min()
    }

    fn upload_expiries(&self) -> impl Iterator<Item = (FileId, u64)> {
        let timeout_ms = self.files.limits().upload_timeout.as_ms();
        self.files.reservations().map(move |(file, _, upload)| (file, upload.active_ms.saturating_add(timeout_ms)))
    }

    /// Returns the posted files that will be removed, each with the time at which it is due, earliest first.
    fn post_expiries(&self) -> impl Iterator<Item = (FileId, u64)> {
        let by_age = self.files.posts().map_while(|(file, post)| match self.files.limits().retention {
            _ if post.index <= self.trimmed => Some((file, 0)),
            retention => Some((file, post.age_ms.saturating_add(retention?.as_ms()))),
        });
        self.files.in_deleted_rooms().map(|file| (file, 0)).chain(by_age)
    }
}
