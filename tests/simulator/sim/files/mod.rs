//! Files. Clients upload, download and delete files, while the usual clients and faults run.
//!
//! | module | job |
//! |---|---|
//! | `worker`, `link` | a server's file thread, and the second link between servers |
//! | `users`, `direct`, `source` | transfers through the client core, transfers that it never makes, and their bytes |
//! | `faults` | damaged copies, crashes inside jobs, tight disks and link failures |
//! | `http_uploads` | uploads through proxy sessions whose server fails |
//! | `table` | the reference model of which files exist |
//! | `copies` | compares the disks with that model, and with the bytes that the clients sent |

mod copies;
mod direct;
mod faults;
mod http_uploads;
mod link;
mod source;
pub mod table;
mod users;
pub mod worker;

use std::collections::{BTreeMap, BTreeSet};

use syncnet::client::core::calls::Ticket;
use syncnet::model::Response;
use syncnet::protocol::wire::peer::PeerMessage;
use syncnet::types::{ConnId, FileId, Span};
use syncnet::util::rng::{Rng, mix};

use super::world::World;

/// The size of a piece, which is part of the file format.
const PIECE: usize = 256 * 1024;
/// How long transfers, repairs and expiry may take after the last fault. It covers two of the longest retry delays.
const SETTLE_TIMEOUT: Span = Span::from_ms(90_000);

/// A scheduled event of the file workload.
#[derive(Clone, Debug)]
pub enum FileStep {
    /// A message arrives on the second link.
    Message { from: usize, to: usize, incarnation: u64, message: Box<PeerMessage> },
    /// A user has read the bytes that its client core needs.
    Bytes { ticket: Ticket, offset: u64, length: usize },
    /// A direct transfer connects to a server, unless a later event supersedes this one.
    Connect { ticket: Ticket, generation: u64 },
    /// A response reaches a direct transfer.
    Response { conn: ConnId, response: Box<Response> },
}

pub struct FileWorkload {
    rng: Rng,
    link: link::FileLink,
    /// What the clients send for each reservation.
    sources: BTreeMap<FileId, source::Source>,
    /// The files whose messages were acknowledged.
    acknowledged: BTreeSet<FileId>,
    copies: copies::Copies,
    transfers: BTreeMap<Ticket, users::Transfer>,
    direct: BTreeMap<Ticket, direct::DirectTransfer>,
    last_ticket: u64,
    /// The servers whose disks fail inside a job that writes. Most of them crash there.
    crashes: BTreeMap<usize, Rng>,
    /// Whether a server has rejected an operation because the feature level was too low.
    has_awaited_upgrade: bool,
}

impl FileWorkload {
    pub fn new(seed: u64) -> FileWorkload {
        FileWorkload {
            rng: Rng::new(mix(seed ^ 0xF11E_5EED)),
            link: link::FileLink::new(seed),
            sources: BTreeMap::new(),
            acknowledged: BTreeSet::new(),
            copies: copies::Copies::default(),
            transfers: BTreeMap::new(),
            direct: BTreeMap::new(),
            // Above the tickets of other calls.
            last_ticket: 1 << 40,
            has_awaited_upgrade: false,
            crashes: BTreeMap::new(),
        }
    }

    fn ticket(&mut self) -> Ticket {
        self.last_ticket += 1;
        Ticket(self.last_ticket)
    }
}

impl World {
    pub fn on_file_step(&mut self, step: FileStep) {
        match step {
            FileStep::Message { from, to, incarnation, message } => {
                self.file_message_arrives(from, to, incarnation, *message);
            }
            FileStep::Bytes { ticket, offset, length } => self.supply_bytes(ticket, offset, length),
            FileStep::Connect { ticket, generation } => self.connect_direct(ticket, generation),
            FileStep::Response { conn, response } => {
                let result = self.on_direct_response(conn, *response);
                self.check(result);
            }
        }
    }

    /// Checks the end of a run: all transfers end, and every member's disk has exactly the listed files.
    pub fn settle_files(&mut self) -> Result<(), String> {
        // Nothing has to find a damaged copy that is never read, until the scrubber's next pass in some hours.
        self.await_files(|world| world.transfer_blocker().or_else(|| world.copy_blocker(true)))?;
        // A restart would also remove leftovers, so it comes only now.
        for at in self.servers_with_damaged_copies() {
            self.coverage.increment("restarts to scrub files");
            self.kill(at);
            self.start(at);
        }
        self.await_files(|world| world.convergence_blocker().or_else(|| world.copy_blocker(false)))?;
        self.download_all_files();
        self.await_files(World::transfer_blocker)?;
        self.coverage.add("files compared on all disks", self.oracle.files.files.len() as u64);
        if self.plan.replaces_founders && !(0..self.plan.servers()).any(|at| self.is_member(at)) {
            self.coverage.add("files that outlived all founders", self.oracle.files.files.len() as u64);
        }
        Ok(())
    }

    fn await_files(&mut self, blocker: impl Fn(&World) -> Option<String>) -> Result<(), String> {
        let deadline = self.now.after(SETTLE_TIMEOUT);
        while let Some(text) = blocker(self) {
            ensure!(self.now < deadline, "the files have not settled after the last fault: {text}");
            ensure!(self.run_for(Span::from_ms(500)), "an invariant was violated");
        }
        Ok(())
    }

    fn transfer_blocker(&self) -> Option<String> {
        let transfer = self.files.transfers.values().next().map(|it| format!("{it:?} has not ended"));
        let direct = || self.files.direct.values().next().map(|it| format!("{it:?} has not ended"));
        transfer.or_else(direct).or_else(|| self.oracle.files.expiry_blocker(self.oracle.model()))
    }
}
