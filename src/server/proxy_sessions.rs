//! Connects the proxy sessions, which post on behalf of HTTP clients, to the node and to those clients.

use super::ConnIdAllocator;
use super::clients::Clients;
use crate::chat::{State, admission};
use crate::client::core::proxy_pool::ProxyPool;
use crate::client::core::proxy_session::{ProxyAction, ProxyMessage};
use crate::limits;
use crate::model::{Name, Submission, UploadStep};
use crate::node::{Input, Node};
use crate::protocol::wire::auth::key_id;
use crate::types::{AccountId, ConnId, FeatureLevel, Now, RoomId, Tick};

pub(crate) fn post(pool: &mut ProxyPool, now: Tick, requester: ConnId, mut message: Submission, node: &Node) {
    let account = prepare_post(pool, &message, node);
    message.presumed_room = account.and_then(|_| presume_room(&message, node.state()));
    pool.post_as(now, requester, message, account);
}

/// Resolves the room of an account's message without a quorum, if the name can be checked when the message is applied.
fn presume_room(message: &Submission, state: &State) -> Option<(Name, RoomId)> {
    let fits = message.notice.len() + message.extra_bytes() <= limits::NAMED_MESSAGE_BYTES_MAX;
    if state.level() < FeatureLevel::NAMED_POSTS || message.operation.is_some() || !fits {
        return None;
    }
    let name = admission::fold_room(&message.room).ok()?;
    let room = state.access().room_for_sender(&key_id(&message.key.0), &name.folded).ok()??;
    Some((name, room))
}

/// Runs the steps of the clients' uploads, and then the sessions. Returns whether any session produced output.
pub(super) fn run(
    pool: &mut ProxyPool,
    now: Now,
    node: &mut Node,
    clients: &mut Clients,
    ids: &mut ConnIdAllocator,
) -> bool {
    for (requester, step) in std::mem::take(&mut clients.file_uploads.steps) {
        let account = if let UploadStep::Start(message, _) = &step { prepare_post(pool, message, node) } else { None };
        pool.upload(now.tick, requester, step, account);
    }
    pool.timer(now.tick);
    let mut worked = false;
    while let Some((session, output)) = pool.poll() {
        worked = true;
        match output {
            ProxyAction::Connect(origin) => {
                let conn = ids.allocate();
                pool.connected(now.tick, session, conn);
                node.step(now, Input::AgentCame(conn, origin));
            }
            ProxyAction::Ask(conn, request) => node.step(now, Input::Client(conn, request)),
            ProxyAction::Disconnect(conn) => node.step(now, Input::ClientGone(conn)),
            ProxyAction::Tell(requester, response) => clients.reply_from_proxy(requester, &response, node),
        }
    }
    worked
}

/// Updates the sessions' cache of rooms, and returns the account that posts a message.
fn prepare_post(pool: &mut ProxyPool, message: &ProxyMessage, node: &Node) -> Option<AccountId> {
    pool.forget_rooms_before(node.rooms_changed());
    node.state().accounts().key(&key_id(&message.key.0)).map(|key| key.account)
}
