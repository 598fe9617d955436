//! Prepares a post that arrives before its session exists. The post shares the log entry that opens the session, and the
//! leader fills in the session's id (see `proposer::first_post`).
//!
//! This only saves a commit. Whatever is unusual is declined, and the client then posts in the ordinary way, which also
//! produces the right error.

use crate::chat::accounts::Principal;
use crate::chat::admission;
use crate::chat::command::OpenCommand;
use crate::chat::operation::OperationDraft;
use crate::config::Routing;
use crate::limits;
use crate::model::{FirstPostRequest, Operation};
use crate::node::View;
use crate::protocol::wire::auth;
use crate::types::{ClientSeq, ConnId, FeatureLevel, SessionId};

/// The two parts of a first post.
pub(super) struct FirstPost {
    pub open: OpenCommand,
    /// Has its room and its author, and still needs the admission of any operation.
    pub post: OperationDraft<'static>,
}

/// Returns `None` if the request is declined.
pub(super) fn prepare(view: &View, conn: ConnId, request: FirstPostRequest) -> Option<FirstPost> {
    let FirstPostRequest { secret, is_guess, requires_account, operation } = request;
    let (key, connection) = (view.key_of(conn)?, view.connections.get(conn)?);
    let is_guest = view.principal_of(conn) == Principal::Guest;
    let has_session = connection.bound.is_some() || connection.opening().is_some();
    if !accepts_first_posts(view) || has_session || (is_guest && requires_account) {
        return None;
    }
    let open = OpenCommand {
        name: admission::fold_user(&operation.user).ok()?,
        key,
        secret: auth::secret_hash(&secret),
        lamport: operation.head.lamport,
        is_guess,
        origin: view.origin_of(conn),
    };
    view.authorize_session(conn, &key).ok()?;
    view.check_session_name(&open).ok()?;

    let mut post = OperationDraft::of(operation);
    (post.head.session, post.head.seq, post.head.unacknowledged) = (SessionId(0), ClientSeq(1), ClientSeq(1));
    // These two are guesses from this server's state. Apply rejects the post if either is wrong.
    post.user = view.state.sessions().name_for(view.state.env(), view.state.accounts(), &open).shown.to_string().into();
    let name = admission::fold_room(&post.extras.room_name.as_ref()?.shown).ok()?;
    let found = view.room_named_for(conn, &name.folded).ok()??.id;
    // The admission of a reply or a replacement needs the session.
    let is_simple = post.act.reply_to().is_none() && post.act.replacement_key().is_none_or(|(_, key)| key.is_empty());
    let is_small = post.act.text_bytes() <= limits::FIRST_POST_BYTES_MAX;
    let (Operation::Post { room, .. } | Operation::Notify { room, .. }) = &mut post.act else { return None };
    *room = found;
    (is_simple && is_small).then_some(FirstPost { open, post })
}

fn accepts_first_posts(view: &View) -> bool {
    let reaches_leader =
        view.cluster.leader().is_some_and(|it| it == view.me || view.config.routing == Routing::Forward);
    view.state.level() >= FeatureLevel::FIRST_POSTS
        && reaches_leader
        && view.is_serving()
        && !view.state.homes().is_on()
        // Only admission enforces a stricter mode in this server's file, and needs the session for that.
        && view.auth() <= view.state.auth()
        && view.state.settings().session_expiry_ms >= limits::FIRST_POST_SESSION_EXPIRY_MIN.as_ms()
}
