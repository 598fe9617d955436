//! Describes and lists rooms for clients.

use super::room_changes::RoomChanges;
use crate::chat::Room;
use crate::limits;
use crate::model::{ErrorCode, Response, RoomInfo, is_direct_name};
use crate::node::{Context, View};
use crate::protocol::Codec;
use crate::types::{ConnId, RoomId};

/// The maximum number of rooms per response. Even with the longest names and topics, a page fills only half a frame.
pub(in crate::node) const ROOMS_PER_PAGE: usize =
    limits::CLIENT_FRAME_BYTES_MAX / 2 / (limits::TOPIC_BYTES_MAX + limits::DIRECT_NAME_BYTES_MAX + 64);

/// Lists one page of the rooms that may have changed in the last `within_ms`, or are in `include`.
pub(in crate::node) fn list_rooms(
    cx: &mut Context<'_>,
    changes: &mut RoomChanges,
    conn: ConnId,
    id: u64,
    after: RoomId,
    (within_ms, mut include): (u64, Vec<RoomId>),
) {
    if let Err(code) = cx.authorize_any_read(conn) {
        return cx.reject(conn, id, code);
    }
    let now = cx.now.tick;
    if after == RoomId(0) {
        changes.observe(cx.state.rooms().after(after).map(|room| (room.id, room.position)), now);
    }
    include.extend(changes.marked_by(cx.account_on(conn), within_ms, now));
    include.sort_unstable();
    let rooms = cx.readable_rooms(conn, after).filter(|room| {
        changes.unchanged_for(room.id, room.position, now).as_ms() <= within_ms
            || include.binary_search(&room.id).is_ok()
    });
    let mut rooms: Vec<RoomInfo> = rooms.take(ROOMS_PER_PAGE + 1).map(|room| room_info(cx, conn, room)).collect();
    let more = rooms.len() > ROOMS_PER_PAGE;
    rooms.truncate(ROOMS_PER_PAGE);
    cx.reply(conn, Response::Rooms { id, rooms, more });
}

pub(in crate::node) fn list_own_rooms(cx: &mut Context<'_>, conn: ConnId, id: u64) {
    // A guest has no rooms, but this caller may only look like one.
    if let Err(code) = cx.authorize_any_read(conn)
        && cx.doubt_about(conn, code).is_some()
    {
        return cx.reject(conn, id, code);
    }
    let rooms = cx.account_on(conn).into_iter().flat_map(|account| cx.state.rooms_of(account));
    let rooms = rooms.filter(|room| cx.readable_room(conn, room.id).is_some());
    let rooms: Vec<RoomInfo> = rooms.take(ROOMS_PER_PAGE).map(|room| room_info(cx, conn, room)).collect();
    cx.reply(conn, Response::Rooms { id, rooms, more: false });
}

/// Finds a room by its case-folded name, or a direct conversation by its users. A bot learns only the id, which it needs
/// in order to post.
pub(in crate::node) fn look_up(view: &View, conn: ConnId, folded: &str) -> Result<Option<RoomInfo>, ErrorCode> {
    // An HTTP client looks up a room only in order to read it.
    let is_reading = view.connections.get(conn).is_some_and(|it| matches!(it.codec, Some(Codec::Web(_))));
    match view.key_of(conn).filter(|_| view.is_bot(conn) && !is_reading) {
        Some(token) => {
            let room = view.state.access().room_for_bot(&token, folded, view.now.wall_ms)?;
            Ok(room.map(|room| RoomInfo { room, name: folded.to_string(), ..RoomInfo::default() }))
        }
        None if is_direct_name(folded) => {
            let room = match view.direct_message_named(conn, folded) {
                Some(room) => view.room_for(conn, room.id),
                // A token that may not read the conversation gets the same error whether or not it exists.
                None => view.room_named_for(conn, ""),
            };
            Ok(room?.map(|room| room_info(view, conn, room)))
        }
        None => Ok(view.room_named_for(conn, folded)?.map(|room| room_info(view, conn, room))),
    }
}

/// Returns a room's information as the connection's user sees it.
pub(in crate::node) fn room_info(view: &View, conn: ConnId, room: &Room) -> RoomInfo {
    let (account_id, group) = (view.account_on(conn), room.group.as_deref());
    let reading = account_id.map(|account| view.reading(account, room));
    RoomInfo {
        room: room.id,
        name: view.state.room_name(account_id, room).to_string(),
        topic: room.topic.to_string(),
        members: room.members() as u32,
        position: room.position,
        seq: room.seq,
        privacy: room.privacy(),
        is_archived: room.is_archived(),
        standing: account_id.zip(group).and_then(|(account_id, group)| group.role(account_id)),
        unread: reading.map_or((0, 0), |it| (it.counts().messages, it.mentioned().len() as u64)),
    }
}
