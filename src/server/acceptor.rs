//! Accepts connections from the listeners, and passes each to the clients or the peers.

use super::clients::Clients;
use super::http_settings::HttpSettings;
use super::listener::{Accepted, Listeners};
use super::local_clients::LocalClients;
use super::peers::Peers;
use super::warnings::WarningLimiter;
use super::{ListenerKind, LoopContext, TimerKey};
use crate::limits;
use crate::node::Node;
use crate::protocol::ClientProtocol;
use crate::protocol::native::NativeProtocol;

pub(super) struct Acceptor {
    listeners: Listeners,
    local_clients: LocalClients,
    warnings: WarningLimiter,
}

impl Acceptor {
    pub fn new(listeners: Listeners, local_clients: LocalClients) -> Acceptor {
        Acceptor { listeners, local_clients, warnings: WarningLimiter::default() }
    }

    pub fn set_local_clients(&mut self, local_clients: LocalClients) {
        self.local_clients = local_clients;
    }

    pub fn set_ready(&mut self, kind: ListenerKind) {
        if let Some(listener) = self.listeners.get(kind) {
            listener.ready = true;
        }
    }

    /// Resumes a listener that ran out of file descriptors.
    pub fn resume(&mut self, kind: ListenerKind) {
        if let Some(listener) = self.listeners.get(kind) {
            listener.resting = false;
        }
    }

    pub fn is_busy(&self) -> bool {
        self.listeners.is_waiting()
    }

    pub fn close_to_clients(&mut self) {
        self.listeners.close_to_clients();
    }

    /// Accepts a bounded number of pending connections from each listener.
    pub fn accept(
        &mut self,
        peers: &mut Peers,
        clients: &mut Clients,
        http: &HttpSettings,
        node: &mut Node,
        context: &mut LoopContext<'_>,
    ) {
        for (kind, budget) in [
            (ListenerKind::Peer, limits::PEER_ACCEPTS_PER_ITERATION),
            (ListenerKind::Client, limits::ACCEPTS_PER_ITERATION),
            (ListenerKind::Web, limits::ACCEPTS_PER_ITERATION),
        ] {
            for _ in 0..budget {
                let Some(listener) = self.listeners.get(kind).filter(|listener| listener.is_waiting()) else {
                    break;
                };
                match listener.accept() {
                    Accepted::None => break,
                    Accepted::One(stream, address) => {
                        let from = self.local_clients.identify(address, stream.local_addr().ok());
                        if kind != ListenerKind::Peer {
                            clients.make_room(node, context);
                        }
                        match kind {
                            ListenerKind::Peer => peers.accept(stream, address, context),
                            ListenerKind::Client => {
                                let native = ClientProtocol::Native(NativeProtocol::default());
                                clients.accept(stream, from, native, node, context);
                            }
                            ListenerKind::Web => {
                                let mut web = http.protocol((from.0.ip(), from.1), node.auth());
                                web.set_socket_address(address.ip());
                                clients.accept(stream, from, ClientProtocol::Web(web.into()), node, context);
                            }
                        }
                    }
                    Accepted::Exhausted(error) => {
                        listener.resting = true;
                        self.warnings
                            .warn(context.now.tick, &format!("temporarily unable to accept connections: {error}"));
                        context.timers.set(TimerKey::Accept(kind), context.now.tick.after(limits::ACCEPT_RETRY_DELAY));
                    }
                }
            }
        }
    }
}
