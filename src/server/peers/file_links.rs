//! File links: a second connection for each pair of servers, which carries the messages about files, so that pieces
//! never queue ahead of appends and heartbeats. The node hears nothing of its state, and repeats what gets lost.
//!
//! A file link belongs to a main link, and is closed with it. Only the server that dialed the main link dials the file
//! link, at the same address. The two therefore never dial at once, and it is enough that one can reach the other. It
//! dials when it has the first message, or when the other server asks for it on the main link, and again after every
//! failure.

use std::collections::{BTreeMap, VecDeque};
use std::net::SocketAddr;

use super::file_queue::FileQueue;
use super::handshake::{EstablishedLink, HandshakeParams, PeerHandshake};
use super::link::{LinkState, PeerLink, connect};
use crate::limits;
use crate::node::Input;
use crate::protocol::wire::files::FilePeerMessage;
use crate::protocol::wire::frame::{Split, frame, split};
use crate::protocol::wire::peer::{FILE_LINK_SINCE, PeerMessage, decode_message, encode_message};
use crate::server::clients::connection::{ReadStatus, SendStatus};
use crate::server::{LoopContext, TimerKey};
use crate::types::{Boot, ConnId, DirectoryId, ServerId, Span};

/// The file links to all servers whose main link is established and has a version with files.
#[derive(Debug, Default)]
pub(in crate::server) struct FileLinks(BTreeMap<ServerId, FilePeer>);

#[derive(Debug)]
struct FilePeer {
    server: ServerId,
    /// The process at the other end of the main link.
    process: (DirectoryId, Boot),
    /// Where this server has dialed the main link. `None` if the other server has.
    address: Option<SocketAddr>,
    /// How long the link or its handshake may be silent.
    timeout: Span,
    /// What the round trip adds to that.
    allowance: Span,
    /// Whether to dial with small TCP segments, because the main link has stalled or a file link has failed.
    has_small_segments: bool,
    /// The bytes that pacing lets the link write now.
    budget: usize,
    /// Whether the link may write a little beyond that, so that a catch-up which takes the whole budget cannot silence it.
    is_keepalive_due: bool,
    activity: Activity,
    /// Whether either server has had a message for the other. From then on, the timer runs.
    is_wanted: bool,
    link: Option<PeerLink>,
    queue: FileQueue,
    /// Whether a failure has been logged since the link was last established.
    has_logged_failure: bool,
}

/// What a file link has done since the node last heard of it.
#[derive(Debug, Default)]
pub(in crate::server) struct Activity {
    pub sent_bytes: usize,
    pub has_partial_piece: bool,
}

impl FileLinks {
    /// Records a main link that is being established.
    pub fn add_peer(
        &mut self,
        main: &PeerLink,
        established: &EstablishedLink,
        timeout: Span,
        has_small_segments: bool,
    ) {
        let EstablishedLink { sender, version, .. } = established;
        if *version >= FILE_LINK_SINCE {
            let peer = FilePeer {
                server: sender.server,
                process: (sender.directory, sender.boot),
                address: main.dialed().map(|_| main.address),
                timeout: timeout.max(limits::FILE_LINK_SILENCE_MIN),
                allowance: Span(0),
                has_small_segments,
                budget: usize::MAX,
                is_keepalive_due: false,
                activity: Activity::default(),
                is_wanted: false,
                link: None,
                queue: FileQueue::default(),
                has_logged_failure: false,
            };
            self.0.insert(sender.server, peer);
        }
    }

    pub fn set_allowance(&mut self, server: ServerId, allowance: Span) {
        self.0.entry(server).and_modify(|peer| peer.allowance = allowance);
    }

    /// Sets how much each link may write in the next [`flush`](FileLinks::flush).
    pub fn set_budgets(&mut self, budget: impl Fn(ServerId) -> usize) {
        for peer in self.0.values_mut().filter(|peer| peer.link.is_some()) {
            let least = if std::mem::take(&mut peer.is_keepalive_due) { limits::FILE_LINK_KEEPALIVE_BYTES } else { 0 };
            peer.budget = budget(peer.server).max(least);
        }
    }

    pub fn take_activity(&mut self) -> impl Iterator<Item = (ServerId, Activity)> {
        self.0
            .values_mut()
            .filter(|peer| peer.link.is_some())
            .map(|peer| (peer.server, std::mem::take(&mut peer.activity)))
    }

    /// Closes the file link of a main link that was closed.
    pub fn remove_peer(&mut self, server: ServerId, context: &mut LoopContext<'_>) {
        context.timers.cancel(TimerKey::FileLink(server));
        if let Some(mut link) = self.0.remove(&server).and_then(|peer| peer.link) {
            let _ = context.registry.deregister(&mut link.stream);
        }
    }

    /// Takes over an incoming connection whose handshake is complete, or closes it if it belongs to no main link. It
    /// replaces an existing link, which the other server has given up.
    pub fn adopt(&mut self, mut link: PeerLink, established: EstablishedLink, context: &mut LoopContext<'_>) {
        let server = established.sender.server;
        let Some(peer) = self.0.get_mut(&server).filter(|peer| peer.address.is_none() && peer.is_from(&established))
        else {
            log::debug!("closed a file link from {server} that belongs to no main link");
            let _ = context.registry.deregister(&mut link.stream);
            return;
        };
        peer.close("replaced by a newer one", context);
        peer.want(context);
        // Messages may have arrived with the end of the handshake.
        link.readable = true;
        peer.link = Some(link);
        if let Err(reason) = peer.establish(established) {
            peer.close(&reason, context);
        }
    }

    /// Queues a message, or drops it if there is no main link. Returns whether the other server must be asked to dial.
    #[must_use]
    pub fn send(&mut self, server: ServerId, message: &FilePeerMessage, context: &mut LoopContext<'_>) -> bool {
        let Some(peer) = self.0.get_mut(&server) else { return false };
        peer.queue.push(message.clone());
        let must_ask = !peer.is_wanted && peer.address.is_none();
        peer.want(context);
        must_ask
    }

    /// Handles the other server's request for the link.
    pub fn on_request(&mut self, server: ServerId, context: &mut LoopContext<'_>) {
        if let Some(peer) = self.0.get_mut(&server) {
            peer.want(context);
        }
    }

    /// Closes a silent link, sends a keepalive on an idle one, or dials again.
    pub fn on_timer(&mut self, server: ServerId, context: &mut LoopContext<'_>) {
        let (Some(peer), now) = (self.0.get_mut(&server), context.now.tick) else { return };
        let timeout = peer.timeout.plus(peer.allowance);
        peer.is_keepalive_due = true;
        // If there is unread input, it was this process that stalled.
        if peer.link.as_ref().is_some_and(|link| !link.readable && now.since(link.heard) >= timeout) {
            peer.close("timed out", context);
        }
        if let Some(link) = peer.link.as_mut().filter(|link| link.server().is_some() && link.is_flushed()) {
            frame(link.output.append_target(), |_| {});
        }
        peer.maintain(context);
    }

    /// Records a readiness event. Returns false if `id` is not a file link.
    pub fn ready(&mut self, id: ConnId, readable: bool, writable: bool) -> bool {
        let Some(link) = self.0.values_mut().filter_map(|peer| peer.link.as_mut()).find(|link| link.id == id) else {
            return false;
        };
        // The read step also notices that a connect has completed.
        link.readable |= readable || matches!(link.phase, LinkState::Connecting(_));
        link.writable |= writable;
        true
    }

    pub fn is_busy(&self) -> bool {
        self.0.values().any(|peer| peer.can_read() || peer.can_write())
    }

    /// Reads from the ready links within the budget of one iteration, and appends their messages to `inputs`.
    pub fn read(
        &mut self,
        identity: &HandshakeParams<'_>,
        scratch: &mut [u8],
        inputs: &mut VecDeque<Input>,
        context: &mut LoopContext<'_>,
    ) {
        self.share_budget(FilePeer::can_read, context, |peer, budget, context| {
            let step = scratch.len().min(budget);
            peer.read(identity, &mut scratch[..step], inputs, context)
        });
    }

    /// Writes to the ready links within the budget of one iteration.
    pub fn flush(&mut self, context: &mut LoopContext<'_>) {
        self.share_budget(FilePeer::can_write, context, |peer, _, _| peer.write());
    }

    /// Repeats `step`, which returns the bytes that it has transferred, until each link has used an equal share.
    fn share_budget(
        &mut self,
        is_ready: fn(&FilePeer) -> bool,
        context: &mut LoopContext<'_>,
        mut step: impl FnMut(&mut FilePeer, usize, &LoopContext<'_>) -> Result<usize, String>,
    ) {
        let ready = self.0.values().filter(|peer| is_ready(peer)).count();
        for peer in self.0.values_mut() {
            let mut budget = limits::FILE_LINK_BYTES_PER_ITERATION / ready.max(1);
            while budget > 0 && is_ready(peer) {
                match step(peer, budget, context) {
                    Ok(bytes) => budget = budget.saturating_sub(bytes.max(limits::READ_BYTES_CHARGED_MIN)),
                    Err(reason) => peer.close(&reason, context),
                }
            }
        }
    }
}

impl FilePeer {
    fn want(&mut self, context: &mut LoopContext<'_>) {
        if !std::mem::replace(&mut self.is_wanted, true) {
            self.maintain(context);
        }
    }

    /// Restarts the timer, and dials if there is no link and that is up to this server.
    fn maintain(&mut self, context: &mut LoopContext<'_>) {
        context.timers.set(TimerKey::FileLink(self.server), context.now.tick.after(limits::FILE_LINK_INTERVAL));
        let Some(address) = self.address.filter(|_| self.link.is_none()) else { return };
        let phase = LinkState::Connecting(self.server);
        let stream = connect(address, self.has_small_segments);
        match stream.and_then(|it| PeerLink::register(it, address, phase, self.timeout, context)) {
            Ok(link) => self.link = Some(link),
            Err(error) => self.log_failure(&error.to_string()),
        }
    }

    fn is_from(&self, EstablishedLink { sender, version, .. }: &EstablishedLink) -> bool {
        self.process == (sender.directory, sender.boot) && *version >= FILE_LINK_SINCE
    }

    fn establish(&mut self, established: EstablishedLink) -> Result<(), String> {
        let is_expected = self.is_from(&established);
        let link = self.link.as_mut().filter(|_| is_expected).ok_or("reached another process than the main link")?;
        let (server, (directory, boot)) = (self.server, self.process);
        link.phase = LinkState::Up { server, directory, boot };
        self.has_logged_failure = false;
        log::debug!("file link with {server} is up");
        established.seal.map_or(Ok(()), |cipher| link.enable_encryption(cipher))
    }

    fn close(&mut self, reason: &str, context: &LoopContext<'_>) {
        if let Some(mut link) = self.link.take() {
            let _ = context.registry.deregister(&mut link.stream);
            self.queue.drop_pieces();
            self.has_small_segments = true;
            self.log_failure(reason);
        }
    }

    fn log_failure(&mut self, reason: &str) {
        if !std::mem::replace(&mut self.has_logged_failure, true) {
            log::info!("file link with {} failed: {reason}", self.server);
        }
    }

    fn can_read(&self) -> bool {
        self.link.as_ref().is_some_and(|link| link.readable)
    }

    fn can_write(&self) -> bool {
        let has_output = |link: &PeerLink| !link.is_flushed() || (link.server().is_some() && !self.queue.is_empty());
        self.budget > 0 && self.link.as_ref().is_some_and(|link| link.writable && has_output(link))
    }

    /// Reads once, and handles the frames that are complete.
    fn read(
        &mut self,
        identity: &HandshakeParams<'_>,
        scratch: &mut [u8],
        inputs: &mut VecDeque<Input>,
        context: &LoopContext<'_>,
    ) -> Result<usize, String> {
        let Some(link) = &mut self.link else { return Ok(0) };
        if matches!(link.phase, LinkState::Connecting(_)) {
            link.readable = link.start_handshake(identity, PeerHandshake::initiate_file_link)?;
            link.heard = context.now.tick;
            return Ok(0);
        }
        let bytes = match link.read(scratch, context.now.tick) {
            ReadStatus::Closed => return Err("connection closed by peer".to_owned()),
            ReadStatus::Drained => 0,
            ReadStatus::Bytes(n) => n,
        };
        link.receive(&scratch[..bytes])?;
        while self.handle_frame(identity, inputs)? {}
        self.activity.has_partial_piece |= bytes > 0 && self.link.as_ref().is_some_and(|link| !link.input.is_empty());
        Ok(bytes)
    }

    /// Returns false if no frame is complete.
    fn handle_frame(&mut self, identity: &HandshakeParams<'_>, inputs: &mut VecDeque<Input>) -> Result<bool, String> {
        let Some(link) = &mut self.link else { return Ok(false) };
        let max = if link.server().is_some() { limits::FILE_LINK_FRAME_BYTES_MAX } else { limits::HANDSHAKE_BYTES_MAX };
        let (body, consumed) = match split(link.input.pending(), max) {
            Split::Complete { body, consumed } => (body, consumed),
            Split::Incomplete => return Ok(false),
            Split::TooLong(n) => return Err(format!("frame too large ({n} bytes)")),
        };
        let mut established = None;
        if let LinkState::Shaking(_, handshake) = &mut link.phase {
            established = handshake.receive(identity, body, link.output.append_target()).map_err(|it| it.text)?;
        } else if !body.is_empty() {
            match decode_message(body).map_err(|error| error.to_string())? {
                message @ PeerMessage::File(_) => inputs.push_back(Input::Peer(self.server, message)),
                _ => return Err("received a message that belongs on the main link".to_owned()),
            }
        }
        link.input.consume(consumed);
        established.map_or(Ok(()), |established| self.establish(established)).map(|()| true)
    }

    /// Writes once. Messages are encoded only as they are needed to fill a record, so the buffer stays small.
    fn write(&mut self) -> Result<usize, String> {
        let Some(link) = &mut self.link else { return Ok(0) };
        while link.server().is_some()
            && link.output.len() < limits::RECORD_BYTES_MAX
            && let Some(message) = self.queue.pop()
        {
            encode_message(&PeerMessage::File(message), link.output.append_target());
        }
        let written = match link.send_once(self.budget) {
            Err(SendStatus::Broken) => return Err("write failed".to_owned()),
            written => written.unwrap_or(0),
        };
        self.budget = self.budget.saturating_sub(written);
        self.activity.sent_bytes += written;
        Ok(written)
    }
}
