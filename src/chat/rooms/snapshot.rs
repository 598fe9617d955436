//! Writes the rooms to a snapshot, and validates what it restores from one.

use std::sync::Arc;

use super::Rooms;
use super::groups::Group;
use super::room::Room;
use crate::chat::env::Env;
use crate::chat::snapshot::checks::{check_chunk_len, check_name, commands_max, is_room_name};
use crate::chat::snapshot::records::{Record, UnreadRecord};
use crate::chat::snapshot::writer::{SnapshotWriter, chunks};
use crate::chat::snapshot::{SnapshotError, SnapshotRow};
use crate::config::Capacity;
use crate::limits;
use crate::model::{Name, Privacy, RoomRole};
use crate::types::{AccountId, FeatureLevel, LogIndex, Origin, Position, RoomId, Seq};

/// What the restoring of rooms remembers between rows.
#[derive(Clone, Debug, Default)]
pub(in crate::chat) struct RoomProgress {
    /// The access settings from a `Group` row. They apply to the `Room` row that must follow.
    pending_group: Option<(RoomId, Group)>,
    /// The last member restored, for checking the order.
    last_member: Option<(RoomId, Arc<str>)>,
    members_restored: usize,
}

impl RoomProgress {
    pub fn awaits_room(&self) -> bool {
        self.pending_group.is_some()
    }
}

impl Rooms {
    pub(in crate::chat) fn write_snapshot<'a>(&'a self, out: &mut SnapshotWriter<'a>) {
        out.rows(self.after(RoomId(0)).flat_map(|room| {
            let group = room.group.iter().flat_map(move |group| {
                let roles =
                    chunks(group.roles(), limits::MEMBERS_PER_ROOM_MAX).chain((group.size() == 0).then(Vec::new));
                roles.map(move |roles| SnapshotRow::Group(room.id, group.privacy, group.is_archived, roles))
            });
            let (id, name, topic) = (room.id, room.name.clone(), room.topic.clone());
            group.chain([SnapshotRow::Room { id, name, topic, position: room.position, seq: room.seq }])
        }));
        out.rows(self.after(RoomId(0)).flat_map(|room| {
            let names = chunks(room.names(), limits::SNAPSHOT_NAMES_MAX);
            names.map(|names| SnapshotRow::Members { room: room.id, names })
        }));
        let room_origins = self.after(RoomId(0)).filter(|room| room.creator_origin != Origin(0));
        let room_origins = room_origins.map(|room| (room.id, room.creator_origin));
        out.rows(chunks(room_origins, limits::SNAPSHOT_ORIGINS_MAX).map(SnapshotRow::Makers));
        out.rows(self.after(RoomId(0)).flat_map(|room| {
            let users = room.group.iter().flat_map(|group| group.numbered_for.iter().copied());
            chunks(users, limits::MEMBERS_PER_ROOM_MAX).map(|users| SnapshotRow::Numbered(room.id, users))
        }));
        out.pairs(self.owners.iter(), Record::RoomOwner);
        out.pairs(self.private.unconfirmed.iter().copied(), Record::UnconfirmedName);
        out.pairs(self.private.former.iter(), Record::FormerName);
        out.pairs(self.private.vacated.iter(), Record::VacatedName);
        out.pairs(self.private.contested.iter().cloned(), Record::ContestedName);
        out.map(&self.renamed, Record::Renamed);
        out.map(&self.former_names, Record::RoomNames);
        out.map(&self.forwarded, Record::ForwardedName);
        let used = self.after(RoomId(0)).filter(|room| room.last_post > LogIndex(0));
        out.records(used.map(|room| Record::Unread(UnreadRecord::LastPost(room.id, room.last_post))));
    }

    pub(in crate::chat) fn restore_row(
        &mut self,
        env: &Env,
        progress: &mut RoomProgress,
        row: SnapshotRow,
    ) -> Result<(), SnapshotError> {
        match row {
            SnapshotRow::Group(id, privacy, is_archived, members) => {
                restore_group(progress, id, privacy, is_archived, &members)
            }
            SnapshotRow::Room { id, name, topic, position, seq } => {
                self.restore_room(env, progress, id, &name, topic, (position, seq))
            }
            SnapshotRow::Members { room, names } => self.restore_members(progress, room, names),
            SnapshotRow::Makers(room_origins) => self.restore_room_origins(room_origins),
            SnapshotRow::Numbered(id, members) => self.restore_numbered_names(id, members),
            SnapshotRow::Gone(messages) if self.deleted_room_messages == 0 && messages > 0 => {
                self.deleted_room_messages = messages;
                Ok(())
            }
            SnapshotRow::Gone(_) => Err(SnapshotError::Order("message count of deleted rooms")),
            _ => Err(SnapshotError::Order("row type")),
        }
    }

    /// Returns `None` if the record is invalid.
    pub(in crate::chat) fn restore_record(&mut self, env: &Env, record: Record) -> Option<()> {
        match record {
            Record::RoomOwner(id, owner) => self.get(id).is_some().then(|| self.owners.charge(id, owner)),
            Record::UnconfirmedName(account, room) => {
                self.get(room)?.group.as_ref()?.role(account)?;
                self.private.unconfirmed.insert((account, room)).then_some(())
            }
            Record::FormerName(name, entry) => is_room_name(&name.1)
                .then(|| self.private.former.insert_evicting(name, entry, limits::FORMER_NAMES_MAX)),
            Record::ForwardedName(name, room) => {
                (env.has_paging() && self.had_name(room, &name)).then(|| _ = self.forwarded.insert(name, room))
            }
            Record::VacatedName(name, entry) => is_room_name(&name)
                .then(|| self.private.vacated.insert_evicting(name, entry, limits::VACATED_NAMES_MAX)),
            Record::Renamed(room, index) => {
                (self.get(room).is_some() && self.renamed.insert(room, index).is_none()).then_some(())
            }
            Record::ContestedName(account, name) => {
                self.private.rooms(account, &name, true).next()?;
                self.private.contested.insert((account, name)).then_some(())
            }
            Record::RoomNames(room, names) => {
                let fits = names.len() <= limits::FORMER_NAMES_PER_ROOM && names.iter().all(|name| is_room_name(name));
                (fits && self.has_reached(room.at(Seq(0))) && self.former_names.insert(room, names).is_none())
                    .then_some(())
            }
            Record::Unread(UnreadRecord::LastPost(room, index)) if env.level >= FeatureLevel::AGING => {
                let room = self.get_mut(room)?;
                (room.last_post < index && index <= env.applied).then(|| room.last_post = index)
            }
            _ => None,
        }
    }

    /// Checks that the rows were complete. `message_count` is from the head row.
    pub(in crate::chat) fn finish_restore(
        &mut self,
        env: &Env,
        progress: &RoomProgress,
        message_count: u64,
    ) -> Result<(), SnapshotError> {
        (self.private.tracks_history, self.message_count) = (env.is_hardened(), message_count);
        if self.get(RoomId::LOBBY).is_none() {
            return Err(SnapshotError::Missing("lobby room"));
        }
        let members: usize = self.after(RoomId(0)).map(|room| room.members()).sum();
        if progress.members_restored != members {
            return Err(SnapshotError::Missing("display name of a room member"));
        }
        if progress.pending_group.is_some() {
            return Err(SnapshotError::Missing("room row after a group row"));
        }
        let messages =
            self.after(RoomId(0)).try_fold(self.deleted_room_messages, |sum, room| sum.checked_add(room.seq.0));
        if messages != Some(message_count) {
            return Err(SnapshotError::Contradiction("total message count"));
        }
        Ok(())
    }

    fn restore_room(
        &mut self,
        env: &Env,
        progress: &mut RoomProgress,
        id: RoomId,
        name: &Name,
        topic: Arc<str>,
        (position, seq): (Position, Seq),
    ) -> Result<(), SnapshotError> {
        check_name(name, limits::DIRECT_NAME_BYTES_MAX)?;
        let group = match progress.pending_group.take() {
            Some((group_room, group)) if group_room == id => Some(Box::new(group)),
            Some(_) => return Err(SnapshotError::Order("group row followed by a different room")),
            None => None,
        };
        let is_public = group.as_ref().is_none_or(|group| group.privacy == Privacy::Everybody);
        if topic.len() > limits::TOPIC_BYTES_MAX {
            return Err(SnapshotError::Bounds("room topic"));
        }
        // The cluster's own rooms and the notices of accounts may exceed the limit.
        if self.len() > Capacity::Rooms.ceiling() + Capacity::Accounts.ceiling() + 1 {
            return Err(SnapshotError::Bounds("rooms"));
        }
        let applied = env.applied;
        if id == RoomId(0) || (id.0 > env.restores.id_at(applied) && id != RoomId::LOBBY) {
            return Err(SnapshotError::Contradiction("room id is zero or exceeds the applied index"));
        }
        if self.after(id.previous()).next().is_some() {
            return Err(SnapshotError::Order("rooms"));
        }
        if is_public && self.named(&name.folded).is_some() {
            return Err(SnapshotError::Order("room name"));
        }
        if seq.0 > position.0 || position.0 > commands_max(applied.0) {
            return Err(SnapshotError::Contradiction("latest event position of a room"));
        }
        let name = Name::new(&name.shown, &name.folded);
        let mut room = Room::new(id, name);
        (room.topic, room.position, room.seq, room.group) = (topic, position, seq, group);
        self.insert(room);
        Ok(())
    }

    fn restore_members(
        &mut self,
        progress: &mut RoomProgress,
        id: RoomId,
        names: Vec<Name>,
    ) -> Result<(), SnapshotError> {
        check_chunk_len(names.len(), limits::SNAPSHOT_NAMES_MAX, "members per row")?;
        let Some(room) = self.get_mut(id) else {
            return Err(SnapshotError::Contradiction("members of an unknown room"));
        };
        for name in names {
            check_name(&name, limits::NAME_BYTES_MAX)?;
            let member = (id, name.folded.clone());
            if progress.last_member.as_ref().is_some_and(|last| *last >= member) {
                return Err(SnapshotError::Order("members"));
            }
            if !room.set_display_name(&name) {
                return Err(SnapshotError::Contradiction("room member has no session"));
            }
            progress.last_member = Some(member);
            progress.members_restored += 1;
        }
        Ok(())
    }

    fn restore_room_origins(&mut self, room_origins: Vec<(RoomId, Origin)>) -> Result<(), SnapshotError> {
        check_chunk_len(room_origins.len(), limits::SNAPSHOT_ORIGINS_MAX, "room creator addresses per row")?;
        let is_new = |(room, origin)| origin != Origin(0) && self.set_origin(room, origin);
        room_origins.into_iter().all(is_new).then_some(()).ok_or(SnapshotError::Order("address of a room's creator"))
    }

    fn restore_numbered_names(&mut self, id: RoomId, members: Vec<AccountId>) -> Result<(), SnapshotError> {
        check_chunk_len(members.len(), limits::MEMBERS_PER_ROOM_MAX, "members who see the room as NAME~ID")?;
        let are_members = members.into_iter().all(|account_id| self.set_numbered(account_id, id, true));
        are_members.then_some(()).ok_or(SnapshotError::Contradiction("a NAME~ID entry refers to a non-member"))
    }
}

fn restore_group(
    progress: &mut RoomProgress,
    id: RoomId,
    privacy: Privacy,
    is_archived: bool,
    members: &[(AccountId, RoomRole)],
) -> Result<(), SnapshotError> {
    // A room can be archived without having any roles.
    check_chunk_len(members.len().max(1), limits::MEMBERS_PER_ROOM_MAX, "member roles of a room")?;
    let is_continued = |group: &Group| {
        (group.privacy, group.is_archived) == (privacy, is_archived)
            && group.size().is_multiple_of(limits::MEMBERS_PER_ROOM_MAX)
            && group.roles().last().zip(members.first()).is_some_and(|(last, next)| last.0 < next.0)
    };
    let mut group = match progress.pending_group.take() {
        None => Group::of(privacy, []),
        Some((room, group)) if room == id && is_continued(&group) => group,
        Some(_) => return Err(SnapshotError::Order("group row not followed by its room")),
    };
    group.is_archived = is_archived;
    for (account_id, role) in members {
        let is_new = group.set_role(*account_id, Some(*role));
        is_new.map_err(|_| SnapshotError::Bounds("member roles of a room"))?;
    }
    if group.is_default() || !members.is_sorted_by(|one, next| one.0 < next.0) {
        return Err(SnapshotError::Order("member roles of a room"));
    }
    progress.pending_group = Some((id, group));
    Ok(())
}
