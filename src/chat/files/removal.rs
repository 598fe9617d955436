//! Removes the files that have expired, or that no message shows any more.

use super::table::Files;
use super::{FileRecord, Post, Reservation};
use crate::chat::actor::KeyId;
use crate::chat::env::Env;
use crate::chat::messages::Messages;
use crate::chat::messages::dedup::PostedMessage;
use crate::chat::operation::Author;
use crate::limits::FILES_PER_COMMAND_MAX;
use crate::model::Slot;
use crate::types::{FileId, RoomId, Seq, SessionId};

impl Files {
    pub(super) fn remove_files(&mut self, files: Vec<FileId>) {
        files.into_iter().take(FILES_PER_COMMAND_MAX).for_each(|file| self.remove(file));
    }

    fn remove_uploads(&mut self, is_match: impl Fn(&FileRecord, &Reservation) -> bool) {
        let uploads = self.reservations().filter(|(_, record, reservation)| is_match(record, reservation));
        self.remove_files(uploads.map(|(file, ..)| file).collect());
    }

    pub(in crate::chat) fn remove_uploads_of(&mut self, session: SessionId) {
        self.remove_uploads(|_, reservation| reservation.session == session);
    }

    /// Removes the file of a deleted message, and those of the earlier versions that its slot hides.
    pub(in crate::chat) fn remove_deleted_file(&mut self, room: RoomId, seq: Seq, slot: Option<Slot>) {
        let is_earlier = |file: &FileId| self.post_of(*file).is_some_and(|post| post.seq < seq);
        let earlier = slot.into_iter().flat_map(|slot| self.in_slot(room, slot)).filter(is_earlier);
        self.remove_files(self.of_message(room, seq).into_iter().chain(earlier).collect());
    }

    /// Removes the files of the messages that a new message replaces. `slots` are those of its key and its family.
    /// With `keeps_old`, the files from before the edit window stay.
    pub(in crate::chat) fn remove_replaced_files(
        &mut self,
        env: &Env,
        messages: &Messages,
        author: Author,
        new: &PostedMessage,
        slots: [Slot; 2],
        keeps_old: bool,
    ) {
        let room = new.room;
        if self.in_room(room).next().is_none() {
            return;
        }
        let is_recent =
            |post: &Post| env.is_in_edit_window(env.clock.time_ms.saturating_sub(env.clock.age_ms - post.age_ms));
        // Anonymous HTTP clients and cluster tokens share one author, but must not destroy each other's files.
        let is_own = |file: &FileId| {
            self.post_of(*file).is_some_and(|post| post.author == author.id && (!keeps_old || is_recent(post)))
                && (author.id != KeyId::PROXY || self.get(*file).is_some_and(|it| it.owner == author.owner))
        };
        let linked = messages.versions().linked(room, new.seq).into_iter().filter_map(|seq| self.of_message(room, seq));
        let named = slots.chunk_by(Slot::eq).flat_map(|slot| self.in_slot(room, slot[0]));
        self.remove_files(named.chain(linked).filter(is_own).collect());
    }

    fn post_of(&self, file: FileId) -> Option<&Post> {
        self.get(file)?.post()
    }

    /// Removes a deleted room's uploads and a batch of its files. The leader's `Expire` commands remove the rest.
    pub(in crate::chat) fn forget_room(&mut self, room: RoomId) {
        self.remove_uploads(|record, _| record.room == room);
        self.mark_room_deleted(room);
        self.remove_files(self.in_room(room).take(FILES_PER_COMMAND_MAX).collect());
    }

    /// Removes a batch of the files that are due.
    pub(in crate::chat) fn expire(&mut self, env: &Env) {
        let is_due = |(_, due_ms): &(FileId, u64)| *due_ms <= env.clock.age_ms;
        let due = self.upload_expiries().filter(is_due).chain(self.post_expiries(env).take_while(is_due));
        self.remove_files(due.map(|(file, _)| file).take(FILES_PER_COMMAND_MAX).collect());
    }

    /// Returns when a file is next due for removal, on the log's monotonic clock.
    pub(in crate::chat) fn next_due(&self, env: &Env) -> Option<u64> {
        self.upload_expiries().chain(self.post_expiries(env).next()).map(|(_, due_ms)| due_ms).min()
    }

    fn upload_expiries(&self) -> impl Iterator<Item = (FileId, u64)> {
        let timeout_ms = self.limits().upload_timeout.as_ms();
        self.reservations().map(move |(file, _, upload)| (file, upload.active_ms.saturating_add(timeout_ms)))
    }

    /// Returns the posted files that will be removed, each with the time at which it is due, earliest first.
    fn post_expiries(&self, env: &Env) -> impl Iterator<Item = (FileId, u64)> {
        let by_age = self.posts().map_while(|(file, post)| match self.limits().retention {
            _ if post.index <= env.trimmed => Some((file, 0)),
            retention => Some((file, post.age_ms.saturating_add(retention?.as_ms()))),
        });
        self.in_deleted_rooms().map(|file| (file, 0)).chain(by_age)
    }
}
