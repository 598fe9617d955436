//! Connects the proxy sessions, which post on behalf of HTTP clients, to the node and to those clients.

use super::ConnIdAllocator;
use super::clients::Clients;
use crate::client::core::proxy_pool::ProxyPool;
use crate::client::core::proxy_session::{ProxyAction, ProxyMessage};
use crate::model::Response;
use crate::model::proxy::UploadStep;
use crate::node::{Input, Node};
use crate::protocol::wire::auth::key_id;
use crate::types::{AccountId, ConnId, Now, Tick};

#[derive(Debug)]
pub(super) struct ProxySessions(ProxyPool);

impl ProxySessions {
    pub fn new(pool: ProxyPool) -> ProxySessions {
        ProxySessions(pool)
    }

    pub fn deadline(&self) -> Option<Tick> {
        self.0.deadline()
    }

    /// Passes a response of the node to its proxy session. Returns the response if it is for a client instead.
    pub fn on_response(&mut self, now: Tick, conn: ConnId, response: Response) -> Option<Response> {
        self.0.on_response(now, conn, response)
    }

    pub fn post(&mut self, now: Tick, requester: ConnId, message: ProxyMessage, node: &Node) {
        let account = self.prepare_post(&message, node);
        self.0.post_as(now, requester, message, account);
    }

    /// Runs the steps of the clients' uploads, and then the sessions. Returns whether any session produced output.
    pub fn run(&mut self, now: Now, node: &mut Node, clients: &mut Clients, ids: &mut ConnIdAllocator) -> bool {
        for (requester, step) in std::mem::take(&mut clients.file_uploads.steps) {
            let account =
                if let UploadStep::Start(message, _) = &step { self.prepare_post(message, node) } else { None };
            self.0.upload(now.tick, requester, step, account);
        }
        self.0.timer(now.tick);
        let mut worked = false;
        while let Some((session, output)) = self.0.poll() {
            worked = true;
            match output {
                ProxyAction::Connect(origin) => {
                    let conn = ids.allocate();
                    self.0.connected(now.tick, session, conn);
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
    fn prepare_post(&mut self, message: &ProxyMessage, node: &Node) -> Option<AccountId> {
        self.0.forget_rooms_before(node.rooms_changed());
        node.state().accounts().key(&key_id(&message.key.0)).map(|key| key.account)
    }
}
