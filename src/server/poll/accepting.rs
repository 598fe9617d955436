//! Who comes in, through which door.

use std::net::IpAddr;
use std::sync::Arc;

use mio::net::TcpStream;

use super::Server;
use crate::doors::{Conversation, native, web};
use crate::limits;
use crate::server::listener::{Accepted, Listener};
use crate::server::{Alarm, Context, Door};
use crate::types::Origin;

impl Server {
    /// Takes in who waits at the doors, a bounded number of each.
    pub(super) fn accept(&mut self) {
        for (door, budget) in [
            (Door::Peer, limits::PEER_ACCEPTS_PER_TURN),
            (Door::Client, limits::ACCEPTS_PER_TURN),
            (Door::Web, limits::ACCEPTS_PER_TURN),
        ] {
            for _ in 0..budget {
                let Some(listener) = self.door(door).filter(|listener| listener.is_waiting()) else {
                    break;
                };
                match listener.accept() {
                    Accepted::None => break,
                    Accepted::One(stream, address) => {
                        let from = (address, origin(&stream, address.ip()));
                        match door {
                            Door::Peer => self.peers.accept(stream, address, context!(self)),
                            Door::Client => {
                                let native = Conversation::Native(native::Conversation::default());
                                let sender = self.node.sender();
                                self.clients.accept(stream, from, native, &self.node, context!(self, sender));
                            }
                            Door::Web => {
                                let access = Arc::clone(&self.access);
                                let web = web::Conversation::new(access, (address.ip(), from.1), self.node.auth());
                                let (web, sender) = (Conversation::Web(web.into()), self.node.sender());
                                self.clients.accept(stream, from, web, &self.node, context!(self, sender));
                            }
                        }
                    }
                    Accepted::Exhausted(error) => {
                        listener.resting = true;
                        self.complaints.warn(self.now.tick, &format!("no connection can be accepted for now: {error}"));
                        self.timers.set(Alarm::Accept(door), self.now.tick.after(limits::ACCEPT_REST));
                    }
                }
            }
        }
    }

    /// Passes a change of the effective `auth` on to the HTTP connections.
    pub(super) fn sync_http_auth(&mut self) {
        if self.http_auth != self.node.auth() {
            self.reconfigure_http();
        }
    }

    pub(super) fn reconfigure_http(&mut self) {
        self.http_auth = self.node.auth();
        self.clients.reconfigure_http(&self.access, self.http_auth, context!(self));
    }

    pub(super) fn door(&mut self, door: Door) -> Option<&mut Listener> {
        match door {
            Door::Peer => Some(&mut self.peer_door),
            Door::Client => self.client_door.as_mut(),
            Door::Web => self.web_door.as_mut(),
        }
    }
}

/// As what a client counts that comes from there. This machine has other addresses than those of loopback.
fn origin(stream: &TcpStream, from: IpAddr) -> Origin {
    match stream.local_addr() {
        Ok(own) if own.ip().to_canonical() == from.to_canonical() => Origin(0),
        _ => Origin::of(from),
    }
}
