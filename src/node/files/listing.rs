//! Lists the files that count against an account's quota.

use crate::chat::Owner;
use crate::chat::authorization::Permission;
use crate::limits;
use crate::model::{ErrorCode, FileCursor, OwnFile, OwnFiles, Response};
use crate::node::{Context, View};
use crate::types::ConnId;

pub(in crate::node) fn list_own_files(
    cx: &mut Context<'_>,
    conn: ConnId,
    id: u64,
    after: Option<FileCursor>,
    fresh: bool,
) {
    match page_after(cx, conn, after, fresh) {
        Ok(page) => cx.reply(conn, Response::OwnFiles { id, page }),
        Err(code) => cx.reject(conn, id, code),
    }
}

fn page_after(view: &View, conn: ConnId, after: Option<FileCursor>, fresh: bool) -> Result<OwnFiles, ErrorCode> {
    view.authorize(conn, Permission::ManageOwnAccount)?;
    let account = view.account_on(conn).ok_or(ErrorCode::LoginNeeded)?;
    let (table, owner, is_readable) = (view.state.files(), Owner::Account(account), view.read_filter(conn));
    let describe = |&(size, id): &FileCursor| {
        let record = table.get(id)?;
        let (post, room) = (record.post()?, view.state.room(record.room).filter(|room| is_readable(room))?);
        let room = view.state.room_name(Some(account), room).to_string();
        Some(OwnFile { id, name: post.name.clone(), size, room, room_id: record.room, seq: post.seq })
    };
    let mut owned = table.owned_by(owner, after);
    let page: Vec<_> = owned.by_ref().take(limits::OWN_FILES_PER_PAGE).collect();
    let files: Vec<_> = page.iter().filter_map(describe).collect();
    let usage = table.usage_of(owner);
    Ok(OwnFiles {
        hidden: (page.len() - files.len()) as u64,
        files,
        more: owned.next().and(page.last().copied()),
        count: usage.files as u64,
        bytes: usage.bytes,
        quota_bytes: table.limits().user_quota,
        fresh,
    })
}
