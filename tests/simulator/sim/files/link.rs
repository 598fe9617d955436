//! The second link between two servers, which carries the messages about files. It keeps their order, but it has its own
//! delays and loses messages while the main link works. A partition affects both links.

use std::collections::BTreeMap;

use syncnet::limits;
use syncnet::node::Input;
use syncnet::protocol::wire::frame::{Split, split};
use syncnet::protocol::wire::peer::{PeerMessage, decode_message, encode_message};
use syncnet::types::{ServerId, Span, Tick};
use syncnet::util::rng::{Rng, mix};

use super::FileStep;
use crate::sim::plan::{server_id, server_index};
use crate::sim::server::Arrival;
use crate::sim::world::{SimEvent, World};

pub struct FileLink {
    rng: Rng,
    bytes_per_us: u64,
    /// The percentage of messages that are lost while faults are injected.
    loss: u64,
    /// Per direction: when its last message arrives.
    last: BTreeMap<(usize, usize), Tick>,
    /// Per server: until when its links lose all messages.
    pub down_until: BTreeMap<usize, Tick>,
    /// Per server: until when its links hold messages back.
    pub stalled_until: BTreeMap<usize, Tick>,
}

impl FileLink {
    pub fn new(seed: u64) -> FileLink {
        let mut rng = Rng::new(mix(seed ^ 0xF11E_114C));
        let (bytes_per_us, loss) = (rng.pick(&[3, 30, 1_000]), rng.pick(&[0, 0, 2, 10]));
        let (last, down_until, stalled_until) = Default::default();
        let (bytes_per_us, loss) = (*bytes_per_us.expect("three"), *loss.expect("four"));
        FileLink { rng, bytes_per_us, loss, last, down_until, stalled_until }
    }
}

impl World {
    pub fn send_on_file_link(&mut self, from: usize, to: ServerId, message: &PeerMessage) {
        let (to, mut bytes) = (server_index(to), Vec::new());
        encode_message(message, &mut bytes);
        let Split::Complete { body, .. } = split(&bytes, limits::PEER_FRAME_BYTES_MAX) else {
            return self.fail(format!("{} sent an oversized frame of {} bytes", server_id(from), bytes.len()));
        };
        let message = Box::new(decode_message(body).expect("a valid message"));
        let link = &mut self.files.link;
        let end_of = |faults: &BTreeMap<usize, Tick>| {
            let end = faults.get(&from).max(faults.get(&to)).copied();
            end.filter(|end| self.faults_active && *end > self.now)
        };
        let is_lost = end_of(&link.down_until).is_some() || (self.faults_active && link.rng.chance(link.loss));
        if is_lost || self.net.end(from, to).open.is_none() {
            return self.coverage.increment("file messages lost");
        }
        let stall = end_of(&link.stalled_until);
        self.coverage.add("file messages stalled", u64::from(stall.is_some()));
        let earliest = stall.unwrap_or(self.now).after(self.plan.link.draw(&mut link.rng));
        let last = link.last.entry((from, to)).or_default();
        *last = earliest.max(*last).after(Span(bytes.len() as u64 / link.bytes_per_us));
        let (arrives, incarnation) = (*last, self.servers[to].incarnation);
        self.schedule_at(arrives, SimEvent::File(FileStep::Message { from, to, incarnation, message }));
    }

    pub(super) fn file_message_arrives(&mut self, from: usize, to: usize, incarnation: u64, message: PeerMessage) {
        if self.net.is_cut(from, to) || self.servers[to].incarnation != incarnation {
            return self.coverage.increment("file messages lost");
        }
        self.arrive(to, Arrival::Input(Input::Peer(server_id(from), message)));
    }
}
