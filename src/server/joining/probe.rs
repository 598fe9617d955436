//! Finds out whether a cluster regards this server as a member, before the node exists. Members keep dialing each other,
//! so it is enough to complete the handshake of an incoming peer link.

use std::time::Duration;

use mio::{Events, Poll};

use crate::config::Config;
use crate::consensus::members::ANY_SERVERS;
use crate::consensus::message::SenderIdentity;
use crate::limits;
use crate::node::Input;
use crate::server::clock::Clock;
use crate::server::listener::{Accepted, Listener};
use crate::server::peers::Peers;
use crate::server::timers::Timers;
use crate::server::{ConnIdAllocator, LoopContext, ServerError, TimerKey};
use crate::storage::log::data_directory::DataDir;
use crate::types::{ClusterId, ConnId, ServerId};

/// The longest time that one call waits.
pub(super) const STEP: Duration = Duration::from_millis(20);

/// Accepts peer links. It has its own poll, so the event loop misses no readiness event. Dropping it closes the links.
pub(super) struct MemberProbe {
    poll: Poll,
    clock: Clock,
    sender: SenderIdentity,
    peers: Peers,
    timers: Timers<TimerKey>,
    ids: ConnIdAllocator,
}

impl MemberProbe {
    pub fn new(config: &Config, server: ServerId, dir: &DataDir) -> Result<MemberProbe, ServerError> {
        let (directory, boot) = (dir.directory, dir.boot);
        Ok(MemberProbe {
            poll: Poll::new().map_err(|error| ServerError::Failed(format!("cannot create poll instance: {error}")))?,
            clock: Clock::start(),
            sender: SenderIdentity { cluster: ClusterId(0), members: ANY_SERVERS, server, directory, boot },
            peers: Peers::new(&config.name, config.secrets.clone(), config.timing, Vec::new()),
            timers: Timers::default(),
            ids: ConnIdAllocator::after(0),
        })
    }

    /// Advances the handshakes. Returns whether a server with the cluster's name and secret has dialed this server's id.
    pub fn is_dialed(&mut self, listener: &mut Listener) -> bool {
        let mut events = Events::with_capacity(limits::HANDSHAKES_MAX);
        // An error is an interruption by a signal, which the caller handles.
        let _ = self.poll.poll(&mut events, Some(STEP));
        for event in &events {
            self.peers.ready(ConnId(event.token().0 as u64), true, true);
        }
        let (now, registry) = (self.clock.now(), self.poll.registry());
        let context =
            &mut LoopContext { now, sender: self.sender, timers: &mut self.timers, registry, ids: &mut self.ids };
        for _ in 0..limits::PEER_ACCEPTS_PER_ITERATION {
            let Accepted::One(stream, address) = listener.accept() else { break };
            self.peers.accept(stream, address, context);
        }
        self.peers.read(&mut [0; limits::HANDSHAKE_BYTES_MAX], context);
        self.peers.flush(context);
        while let Some(timer) = context.timers.due(now.tick) {
            if let TimerKey::Shake(id) = timer {
                self.peers.handshake_timeout(id, context);
            }
        }
        let Some(Input::LinkUp { server, .. }) = self.peers.take_input() else { return false };
        log::warn!("this server has no log, but {server} knows it as a member: fetching the data from that cluster");
        true
    }
}
