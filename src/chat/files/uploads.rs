//! Reserves and posts files, and applies the commands about their copies.

use super::quotas::ExceededLimit;
use super::table::Files;
use super::{FileRecord, FileStage, LeaderFileCommand, Post, Reservation, ServerFileCommand};
use crate::chat::access::Access;
use crate::chat::actor::KeyId;
use crate::chat::env::Env;
use crate::chat::messages::Messages;
use crate::chat::operation::OperationContext;
use crate::chat::sessions::Sessions;
use crate::config::Setting;
use crate::limits::FILES_PER_COMMAND_MAX;
use crate::model::{Attachment, ErrorCode, IdempotencyKey, Outcome, Slot};
use crate::types::{DirectoryId, FeatureLevel, FileId, LogIndex, RoomId, Seq, SessionId};

impl Files {
    pub(in crate::chat) fn reserve(
        &mut self,
        access: Access<'_>,
        messages: &Messages,
        &OperationContext { session: id, author, .. }: &OperationContext<'_>,
        room: RoomId,
        size: Option<u64>,
        dedup: Option<IdempotencyKey>,
    ) -> Result<Outcome, ErrorCode> {
        if access.env.level < FeatureLevel::FILES {
            return Err(ErrorCode::NotYet);
        }
        let session = access.sessions.get(id).ok_or(ErrorCode::NoSuchSession)?;
        let (key, origin) = (session.key, session.origin);
        if let Some(posted) = dedup.and_then(|dedup| messages.idempotency_keys().get(&(key, dedup))) {
            return Ok(posted.outcome());
        }
        access.rooms.get(room).ok_or(ErrorCode::NoSuchRoom)?;
        let size_max = self.allowance(access.env.level, author.owner, origin, size).map_err(ExceededLimit::code)?;
        let stage = FileStage::Uploading(Reservation {
            key,
            session: id,
            origin,
            size_max,
            is_size_known: size.is_some(),
            is_durable: false,
            active_ms: access.env.clock.age_ms,
            lost_at: LogIndex(0),
        });
        let file = FileId(access.env.clock.lamport.0);
        self.insert(file, FileRecord { room, owner: author.owner, content: None, holders: Vec::new(), stage });
        Ok(Outcome::Reserved { file, size_max })
    }

    /// Returns the limit that a session's upload would exceed now.
    pub(crate) fn exceeded_limit(&self, access: Access<'_>, id: SessionId, size: Option<u64>) -> Option<ExceededLimit> {
        let (session, author) = access.author_in(id).ok()?;
        self.allowance(access.env.level, author.owner, session.origin, size).err()
    }

    pub(in crate::chat) fn cancel(&mut self, sessions: &Sessions, id: SessionId, file: FileId) {
        if self.own_upload(sessions, id, file).is_some() {
            self.remove(file);
        }
    }

    /// Returns an upload that the session's key has reserved.
    fn own_upload(&self, sessions: &Sessions, id: SessionId, file: FileId) -> Option<(&FileRecord, &Reservation)> {
        let (key, record) = (sessions.get(id)?.key, self.get(file)?);
        Some((record, record.reservation().filter(|reservation| reservation.key == key)?))
    }

    /// Checks that an attachment describes a session's upload, and that a majority has it.
    pub(in crate::chat) fn check_stored(
        &self,
        sessions: &Sessions,
        id: SessionId,
        room: RoomId,
        attachment: &Attachment,
    ) -> Result<(), ErrorCode> {
        let file = attachment.id;
        let upload = self.own_upload(sessions, id, file).filter(|(record, _)| record.room == room);
        let (record, reservation) = upload.ok_or(ErrorCode::NoSuchFile)?;
        let stored = record.content.as_ref().map(|content| content.attachment(file, &attachment.name));
        if !reservation.is_durable || stored.as_ref() != Some(attachment) {
            return Err(ErrorCode::FileNotStored);
        }
        Ok(())
    }

    /// Makes an upload the file of a new message.
    pub(in crate::chat) fn mark_posted(
        &mut self,
        env: &Env,
        attachment: &Attachment,
        seq: Seq,
        author: KeyId,
        slots: [Slot; 2],
    ) {
        let (index, age_ms, name) = (env.applied, env.clock.age_ms, attachment.name.clone());
        let post = Post { seq, name, index, age_ms, author, slots };
        self.update(attachment.id, |record| record.stage = FileStage::Posted(post));
    }

    /// Applies a setting if it is one of the limits on files.
    pub(in crate::chat) fn set_limit(&mut self, setting: Setting) {
        setting.write_to_file_limits(&mut self.limits);
    }

    pub(in crate::chat) fn server_command(&mut self, env: &Env, command: &ServerFileCommand) {
        let (index, age_ms) = (env.applied, env.clock.age_ms);
        match command {
            ServerFileCommand::Stored { directory, copies } => {
                for (file, content) in copies.iter().take(FILES_PER_COMMAND_MAX) {
                    self.update(*file, |record| record.add_holder(*directory, content, index));
                }
            }
            ServerFileCommand::Lost { directory, files } => self.remove_holder(env, *directory, files),
            ServerFileCommand::Touch { files } => self.update_uploads(files, |_, upload| upload.active_ms = age_ms),
            ServerFileCommand::Bind { .. } if env.level < FeatureLevel::BOUND_UPLOADS => {}
            ServerFileCommand::Bind { session, receiver } => {
                let own = self.reservations().filter(|(.., reservation)| reservation.session == *session);
                for file in own.map(|(file, ..)| file).collect::<Vec<_>>() {
                    self.bind(file, *receiver);
                }
            }
        }
    }

    pub(in crate::chat) fn leader_command(&mut self, env: &Env, command: &LeaderFileCommand) {
        let age_ms = env.clock.age_ms;
        match command {
            LeaderFileCommand::Limits(_) if env.level < FeatureLevel::FILES => {}
            LeaderFileCommand::Limits(limits) => self.limits = *limits,
            LeaderFileCommand::Durable { as_of, files } => self.update_uploads(files, |holders, upload| {
                if !upload.is_durable && upload.lost_at <= *as_of && !holders.is_empty() {
                    (upload.is_durable, upload.active_ms) = (true, age_ms);
                }
            }),
            LeaderFileCommand::Remove { files } => self.remove_files(files.clone()),
            LeaderFileCommand::Expire => self.expire(env),
            LeaderFileCommand::Abandon { receiver } => {
                let bound = self.receivers().iter().filter(|(_, bound_to)| *bound_to == receiver);
                self.remove_files(bound.map(|(file, _)| *file).collect());
            }
            LeaderFileCommand::ForgetHolder { directory } => {
                let held = self.held_by(*directory, FILES_PER_COMMAND_MAX);
                self.remove_holder(env, *directory, &held);
            }
        }
    }

    fn update_uploads(&mut self, files: &[FileId], change: impl Fn(&[DirectoryId], &mut Reservation)) {
        for file in files.iter().take(FILES_PER_COMMAND_MAX) {
            self.update(*file, |record| {
                if let FileStage::Uploading(reservation) = &mut record.stage {
                    change(&record.holders, reservation);
                }
            });
        }
    }

    fn remove_holder(&mut self, env: &Env, directory: DirectoryId, files: &[FileId]) {
        for file in files.iter().take(FILES_PER_COMMAND_MAX) {
            self.update(*file, |record| record.remove_holder(directory, env.applied));
        }
    }

    /// Drops the holders, which are the data directories of the cluster that was backed up.
    pub(in crate::chat) fn forget_holders(&mut self) {
        for file in self.after(FileId(0)).map(|(file, _)| file).collect::<Vec<_>>() {
            self.update(file, |record| record.holders.clear());
        }
    }
}
