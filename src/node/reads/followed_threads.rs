//! Lists the threads that an account follows.

use crate::model::{ErrorCode, Response, ThreadPage};
use crate::node::Context;
use crate::types::{ConnId, FeatureLevel, Lamport};

pub(in crate::node) fn list_threads(cx: &mut Context<'_>, conn: ConnId, id: u64, before: Option<Lamport>, fresh: bool) {
    let account = match cx.authorize_any_read(conn).and_then(|()| cx.account_on(conn).ok_or(ErrorCode::LoginNeeded)) {
        Ok(account) => account,
        Err(code) => return cx.reject(conn, id, code),
    };
    if cx.state.level() < FeatureLevel::THREAD_LISTS {
        let text = cx.upgrade_needed_message(FeatureLevel::THREAD_LISTS);
        return cx.reply(conn, Response::Refused { id, code: ErrorCode::NotYet, text });
    }
    let page = {
        let is_readable = cx.read_filter(conn);
        let is_readable = |room| cx.state.room(room).is_some_and(&is_readable);
        cx.state.message_tables().followed_threads(cx.state.env(), account, before, is_readable)
    };
    cx.reply(conn, Response::Threads { id, page: ThreadPage { fresh, ..page } });
}
