//! Lists what an account has not read, and remembers where that has changed, so that a watcher needs only those rooms.

use std::collections::{BTreeMap, BTreeSet};

use crate::chat::Room;
use crate::limits;
use crate::model::{ErrorCode, NotificationLevel, Response, UnreadPage, UnreadQuery, UnreadRoom};
use crate::node::{Context, View};
use crate::types::{AccountId, ConnId, LogIndex, RoomId};

/// When each room has last changed for all of its readers (`None`), and for single accounts.
#[derive(Clone, Debug, Default)]
pub(super) struct UnreadChanges {
    /// All changes after this entry are recorded. None are until a client watches.
    start: Option<LogIndex>,
    latest: BTreeMap<(Option<AccountId>, RoomId), LogIndex>,
    by_index: BTreeSet<(Option<AccountId>, LogIndex, RoomId)>,
}

impl UnreadChanges {
    pub fn is_recording(&self) -> bool {
        self.start.is_some()
    }

    pub fn record(&mut self, account: Option<AccountId>, room: RoomId, index: LogIndex) {
        if self.latest.len() >= limits::evicting(limits::UNREAD_CHANGES_MAX) {
            *self = UnreadChanges { start: Some(index), ..UnreadChanges::default() };
        }
        let latest = self.latest.entry((account, room)).or_default();
        if *latest < index {
            self.by_index.remove(&(account, std::mem::replace(latest, index), room));
            self.by_index.insert((account, index, room));
        }
    }

    /// Returns the rooms that have changed for an account after an entry, unless that is unknown or they are too many.
    fn since(&self, account: AccountId, since: LogIndex) -> Option<BTreeSet<RoomId>> {
        self.start.filter(|start| *start <= since)?;
        let of = |it| self.by_index.range((it, since.next(), RoomId(0))..).take_while(move |(other, ..)| *other == it);
        let mut changed = of(None).chain(of(Some(account))).map(|(.., room)| *room);
        let rooms = changed.by_ref().take(limits::UNREAD_PAGE_WORK_MAX).collect();
        changed.next().is_none().then_some(rooms)
    }
}

/// Responds to a query. Returns whether the connection now watches.
pub(in crate::node) fn list_unread(
    cx: &mut Context<'_>,
    changes: &mut UnreadChanges,
    (conn, id): (ConnId, u64),
    query: UnreadQuery,
    fresh: bool,
) -> bool {
    match cx.authorize_any_read(conn).and_then(|()| cx.account_on(conn).ok_or(ErrorCode::LoginNeeded)) {
        Ok(account) => {
            let applied = cx.state.applied();
            let changed = query.since.filter(|since| *since <= applied).and_then(|since| changes.since(account, since));
            let page = select(cx, (conn, account), query.after, query.room.map(|room| [room].into()).or(changed));
            changes.start = changes.start.or(query.watch.then_some(applied));
            cx.reply(conn, Response::Unread { id, page: UnreadPage { cursor: applied, fresh, ..page } });
            query.watch
        }
        Err(code) => {
            cx.reject(conn, id, code);
            false
        }
    }
}

/// Returns a page of the `chosen` rooms, or else of those with something unread.
fn select(
    view: &View,
    (conn, account): (ConnId, AccountId),
    after: RoomId,
    chosen: Option<BTreeSet<RoomId>>,
) -> UnreadPage {
    let mut page = UnreadPage { complete: chosen.is_none(), ..UnreadPage::default() };
    let all = page.complete.then(|| view.readable_rooms(conn, after));
    let chosen = chosen.into_iter().flatten().filter(|id| *id > after).filter_map(|id| view.readable_room(conn, id));
    let (mut work, mut last) = (0, after);
    for room in all.into_iter().flatten().chain(chosen) {
        if work >= limits::UNREAD_PAGE_WORK_MAX {
            page.more = Some(last);
            break;
        }
        let summary = view.reading(account, room).summary();
        (work, last) = (work + 1 + summary.listed() + summary.seen.len(), room.id);
        // A client that counts messages itself needs `seen`, even if nothing else follows the marker.
        let has_seen = !summary.seen.is_empty() && !view.is_native(conn);
        if !page.complete
            || summary.listed() > 0
            || ((summary.unread > 0 || has_seen) && is_active(view, account, room))
        {
            let name = view.state.room_name(Some(account), room).to_string();
            work += limits::UNREAD_ROOM_WORK + name.len() / limits::UNREAD_BYTES_PER_WORK;
            page.rooms.push(UnreadRoom { name, ..summary });
        }
    }
    page
}

fn is_active(view: &View, account: AccountId, room: &Room) -> bool {
    !room.is_archived() && view.state.unread().levels().level(account, room.id) != Some(NotificationLevel::Left)
}
