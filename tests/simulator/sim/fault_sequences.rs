//! Fault sequences create situations that independent faults rarely produce: an election while a log has holes
//! (unreadable entries), an interrupted admission of a new data directory, the return of a replaced data directory, a
//! partly lost burst of commands, and a stale leader that resumes.
//!
//! Half of the seeds of the standard and membership mixes run sequences. They have their own RNG and fault numbers, so
//! they can be omitted like other faults.

use syncnet::consensus::ReplicaRole;
use syncnet::consensus::members::decode_membership;
use syncnet::consensus::message::{ClusterMessage, EntryKind, Record};
use syncnet::model::StartAt;
use syncnet::protocol::wire::peer::PeerMessage;
use syncnet::storage::log::Append;
use syncnet::storage::log::disk::Disk;
use syncnet::storage::log::disk::simulated::SimDisk;
use syncnet::types::{Boot, DirectoryId, LogIndex, Lsn, RoomId, ServerId, Span, Term, Tick};
use syncnet::util::rng::{Rng, mix};

use super::disk::ServerDisk;
use super::durability::DurabilityModel;
use super::faults::Healing;
use super::plan::{Fault, server_id};
use super::server::open_log;
use super::world::{SimEvent, World};

/// Salt that separates the fault sequence RNG from all others.
const SEQUENCE_SALT: u64 = 0x2EC1_9E5D;
/// The first fault number for sequences.
pub const FIRST_SEQUENCE_NUMBER: usize = 1_000;
/// How long to wait for the leader to admit a server's new data directory.
const ADMISSION_TIMEOUT: Span = Span::from_ms(12_000);

pub const FAULT_SEQUENCES: [Fault; 6] = [
    Fault::CorruptLog,
    Fault::InterruptedAdmission,
    Fault::OldDiskReturns,
    Fault::OldDiskVotes,
    Fault::BrokenBurst,
    Fault::StaleLeader,
];

/// The next step of a fault sequence.
#[derive(Clone, Debug)]
pub enum Step {
    Begin {
        number: usize,
        fault: Fault,
        tries: u32,
    },
    /// Start a server with a corrupt log, and drop responses to its repair requests for `span`.
    StartCorrupted {
        at: usize,
        span: Span,
    },
    /// Kill the leader for `span`, unless it is server `except`.
    KillLeader {
        except: usize,
        span: Span,
    },
    /// Swap a server's new disk for its old one.
    AttachOldDisk {
        at: usize,
    },
    /// Swap the old disk in for good, once the new one has been admitted.
    Remount {
        at: usize,
        tries: u32,
    },
    /// Swap the new disk back in.
    AttachNewDisk {
        at: usize,
    },
    /// Until the time `until`, deliver vote requests only to server `except`.
    VotesCut {
        except: usize,
        until: Tick,
    },
    /// A client posts `left` more messages, one at a time.
    Burst {
        client: usize,
        left: u64,
    },
    /// Resume the isolated, paused leader and read from it immediately.
    ResumeLeader {
        at: usize,
    },
}

/// A disk with its data directory and the simulator's state for it.
struct Drive {
    disk: ServerDisk,
    directory: DirectoryId,
    boot: Boot,
    reached: Lsn,
    replaced: bool,
    durability: DurabilityModel,
}

/// The state of the running fault sequences.
pub struct FaultSequences {
    rng: Rng,
    /// The server that is waiting to be admitted, the fault to inject when its admission starts, and the deadline.
    awaited: Option<(usize, Fault, Tick)>,
    /// A server's detached drive.
    detached: Option<(usize, Drive)>,
    /// The old directory that was swapped back in.
    former: Option<DirectoryId>,
    votes_cut: Option<(usize, Tick)>,
    /// A follower, and how many of its forwarded command frames to drop.
    forwards_lost: Option<(usize, u64)>,
    /// A server whose fetched repair entries are dropped, and the time at which the dropping ends.
    fetches_lost: Option<(usize, Tick)>,
}

impl FaultSequences {
    pub fn new(seed: u64) -> FaultSequences {
        FaultSequences {
            rng: Rng::new(mix(seed ^ SEQUENCE_SALT)),
            awaited: None,
            detached: None,
            former: None,
            votes_cut: None,
            forwards_lost: None,
            fetches_lost: None,
        }
    }
}

impl World {
    /// Schedules this seed's fault sequences.
    pub(super) fn schedule_fault_sequences(&mut self) {
        let rng = &mut self.fault_sequences.rng;
        if !(self.plan.standard || self.plan.changes_members()) || !rng.chance(50) {
            return;
        }
        let mut begin = Span::from_ms(rng.between(4_000, 12_000));
        for n in 0..2 {
            let rng = &mut self.fault_sequences.rng;
            let fault = *rng.pick(&FAULT_SEQUENCES).unwrap_or(&Fault::CorruptLog);
            let number = FIRST_SEQUENCE_NUMBER + n;
            self.schedule_after(begin, SimEvent::SequenceStep(Step::Begin { number, fault, tries: 8 }));
            begin = Span::from_ms(self.fault_sequences.rng.between(28_000, 42_000));
        }
    }

    pub(super) fn run_sequence_step(&mut self, step: Step) {
        if !self.faults_active {
            return;
        }
        match step {
            Step::Begin { number, fault, tries } => self.begin_fault_sequence(number, fault, tries),
            Step::StartCorrupted { at, span } => {
                self.fault_sequences.fetches_lost = Some((at, self.now.after(span)));
                self.start(at);
            }
            Step::KillLeader { except, span } => {
                if let Some(leader) = self.only_leader().filter(|&leader| leader != except) {
                    self.kill(leader);
                    self.schedule_after(span, SimEvent::Heal(Healing::Start(leader)));
                }
            }
            Step::AttachOldDisk { at } => self.attach_old_disk(at),
            Step::Remount { at, tries: 0 } => self.forget_detached_drive(at),
            // An old release neither sends nor understands the notice that a directory is obsolete.
            Step::Remount { at, .. } if self.has_old_server() => self.forget_detached_drive(at),
            Step::Remount { at, tries } => {
                if !self.remount_disk(at) && self.has_detached_drive(at) {
                    self.schedule_step(300, 700, Step::Remount { at, tries: tries - 1 });
                }
            }
            Step::AttachNewDisk { at } => self.attach_new_disk(at),
            Step::VotesCut { except, until } => self.fault_sequences.votes_cut = Some((except, until)),
            Step::Burst { client, left } => self.burst(client, left),
            Step::ResumeLeader { at } => self.resume_stale_leader(at),
        }
    }

    /// Aborts the running sequences and undoes any pending drive swap.
    pub(super) fn abort_fault_sequences(&mut self) {
        self.fault_sequences.awaited = None;
        self.fault_sequences.votes_cut = None;
        self.fault_sequences.forwards_lost = None;
        self.fault_sequences.fetches_lost = None;
        if let Some(at) = self.fault_sequences.detached.as_ref().map(|&(at, _)| at) {
            self.attach_new_disk(at);
        }
    }

    pub(super) fn has_detached_drive(&self, at: usize) -> bool {
        self.fault_sequences.detached.as_ref().is_some_and(|&(owner, _)| owner == at)
    }

    /// Ends the sequence that swaps the drives of a machine that leaves service.
    pub(super) fn forget_detached_drive(&mut self, at: usize) {
        self.fault_sequences.detached.take_if(|(owner, _)| *owner == at);
        self.fault_sequences.awaited.take_if(|(awaited, ..)| *awaited == at);
    }

    fn only_leader(&self) -> Option<usize> {
        match self.leaders().as_slice() {
            &[leader] if !self.servers[leader].paused => Some(leader),
            _ => None,
        }
    }

    fn begin_fault_sequence(&mut self, number: usize, fault: Fault, tries: u32) {
        if self.only.as_ref().is_some_and(|only| !only.contains(&number)) {
            return;
        }
        let leader = self.only_leader();
        let others = (0..self.servers.len()).filter(|&at| Some(at) != leader);
        let others: Vec<usize> = others.filter(|&at| self.servers[at].is_running()).collect();
        let follower = self.fault_sequences.rng.pick(&others).copied();
        let begun = match (leader, follower, fault) {
            (Some(leader), Some(_), Fault::StaleLeader) => self.isolate_and_pause(leader),
            (Some(leader), Some(_), Fault::BrokenBurst) => self.begin_burst(leader),
            (Some(_), Some(at), Fault::CorruptLog) => self.corrupt_log(at),
            (Some(_), Some(at), _) => self.replace_drive(at, fault),
            _ => None,
        };
        let Some(at) = begun else {
            if tries > 0 {
                let tries = tries - 1;
                self.schedule_after(Span::from_ms(700), SimEvent::SequenceStep(Step::Begin { number, fault, tries }));
            }
            return;
        };
        self.log_trace(|| format!("fault sequence {number}: {fault:?} on {}", server_id(at)));
        self.record_fault(number, fault, at, Span(0));
    }

    fn schedule_step(&mut self, low_ms: u64, high_ms: u64, step: Step) {
        let after = Span(self.fault_sequences.rng.between(low_ms * 1_000, high_ms * 1_000));
        self.schedule_after(after, SimEvent::SequenceStep(step));
    }

    // --- A log with holes ---------------------------------------------------------------------------

    /// Kills a server and flips bits in its log, mostly near the end. Then restarts the server, and kills the leader
    /// before the log can be repaired.
    fn corrupt_log(&mut self, at: usize) -> Option<usize> {
        if !self.others_hold_everything(at) {
            return None;
        }
        let disk = self.servers[at].disk.disk.clone();
        let used = |name: &String| {
            let contents = disk.contents(name).unwrap_or_default();
            contents.iter().rposition(|&byte| byte != 0).map_or(0, |last| last as u64)
        };
        let names = disk.list("log").unwrap_or_default();
        let mut files: Vec<_> = names.into_iter().map(|name| format!("log/{name}")).collect();
        files.retain(|name| used(name) > 512);
        files.sort_unstable();
        let name = files.pop()?;
        let used = used(&name);
        self.kill(at);
        // Write back the page cache, because seal records are never synced. If a power cut lost the seal now,
        // corruption in the records before it would look like a torn write.
        disk.write_back();
        let rng = &mut self.fault_sequences.rng;
        let reach = *rng.pick(&[600, 3_000, 100_000]).unwrap_or(&600);
        let flips: Vec<(u64, u32)> =
            (0..rng.between(1, 4)).map(|_| (used - rng.below(reach.min(used)), rng.below(8) as u32)).collect();
        let whole = self.recoverable_position(at, disk.copy());
        for (offset, bit) in flips {
            disk.flip_bit(&name, offset, bit);
            // Undo the flip if it hit the most recent record, where corruption is indistinguishable from a torn write.
            if self.recoverable_position(at, disk.copy()) < whole {
                disk.flip_bit(&name, offset, bit);
            }
        }
        self.coverage.increment("logs corrupted while offline");
        self.mark_corrupted(at);
        let span = Span::from_ms(self.fault_sequences.rng.between(500, 3_000));
        self.schedule_step(50, 300, Step::StartCorrupted { at, span });
        let span = Span::from_ms(self.fault_sequences.rng.between(1_000, 3_000));
        self.schedule_step(500, 900, Step::KillLeader { except: at, span });
        Some(at)
    }

    /// Returns the term and last index that recovery would find on this disk, or the maximum values if it would reject
    /// the disk.
    pub(super) fn recoverable_position(&self, at: usize, disk: SimDisk) -> (Term, LogIndex) {
        let disk = ServerDisk { disk, ..ServerDisk::default() };
        match open_log(self, at, disk) {
            Ok(opened) => (opened.recovered.state.term, opened.recovered.last.index),
            Err(_) => (Term(u64::MAX), LogIndex(u64::MAX)),
        }
    }

    // --- Admissions and former data directories -----------------------------------------------------------

    fn replace_drive(&mut self, at: usize, fault: Fault) -> Option<usize> {
        self.unmount_disk(at).then(|| {
            self.fault_sequences.awaited = Some((at, fault, self.now.after(ADMISSION_TIMEOUT)));
            at
        })
    }

    /// Restarts a server with a new, empty disk and keeps the old one. Returns false if the cluster could lose data.
    pub fn unmount_disk(&mut self, at: usize) -> bool {
        // The old directory must have been admitted, so skip learners.
        let votes = self.servers[at].node().is_some_and(|node| node.cluster().role() != ReplicaRole::Learner);
        let busy = self.fault_sequences.detached.is_some() || self.fault_sequences.awaited.is_some();
        if busy || !votes || !self.others_hold_everything(at) {
            return false;
        }
        let drive = self.drive(at);
        let span = Span::from_ms(self.fault_sequences.rng.between(20, 300));
        let directory = DirectoryId(self.fault_sequences.rng.draw() | 1);
        self.lose_disk_for(at, directory, span);
        self.fault_sequences.detached = Some((at, drive));
        true
    }

    /// Restarts a server with the disk that `unmount_disk` has kept, and discards the newer one. Returns false if that
    /// one has not been admitted yet, or if the cluster could lose data.
    pub fn remount_disk(&mut self, at: usize) -> bool {
        let listed = self.oracle.members.current().and_then(|current| current.member(server_id(at)));
        let is_admitted = listed.is_some_and(|member| member.directory == self.servers[at].directory);
        if !self.has_detached_drive(at) || !is_admitted || !self.others_hold_everything(at) {
            return false;
        }
        self.coverage.increment("obsolete disks returned");
        self.log_trace(|| format!("{} returns to its old disk for good", server_id(at)));
        self.exchange_drives(at);
        self.forget_detached_drive(at);
        self.mark_corrupted(at);
        self.start(at);
        true
    }

    fn drive(&self, at: usize) -> Drive {
        let server = &self.servers[at];
        Drive {
            disk: server.disk.clone(),
            directory: server.directory,
            boot: server.boot,
            reached: server.reached,
            replaced: server.replaced,
            durability: server.durability.clone(),
        }
    }

    /// Swaps a server's current drive with its detached drive.
    fn exchange_drives(&mut self, at: usize) {
        let Some((_, other)) = self.fault_sequences.detached.take() else {
            return;
        };
        self.kill(at);
        let own = self.drive(at);
        let server = &mut self.servers[at];
        (server.disk, server.directory) = (other.disk, other.directory);
        (server.boot, server.reached, server.replaced) = (other.boot, other.reached, other.replaced);
        (server.last_recovery, server.first_kept) = (None, LogIndex(1));
        self.oracle.forget_server(at);
        self.set_durability_model(at, other.durability);
        self.fault_sequences.detached = Some((at, own));
    }

    /// Injects the planned fault if the leader's append contains the membership entry that admits the waiting server.
    pub(super) fn watch_admission(&mut self, leader: usize, append: &Append) {
        let Some((at, fault, until)) = self.fault_sequences.awaited else {
            return;
        };
        let directory = self.servers[at].directory;
        let admits = |record: &Record| match record {
            Record::Entry { entry, .. } if entry.kind == EntryKind::Members => decode_membership(&entry.payload)
                .is_some_and(|listed| listed.members.iter().any(|member| member.directory == directory)),
            _ => false,
        };
        let leads = self.servers[leader].node().is_some_and(|node| node.cluster().role() == ReplicaRole::Leader);
        if self.now > until || !self.faults_active {
            self.fault_sequences.awaited = None;
            self.fault_sequences.detached = None;
        } else if leads && leader != at && append.records.iter().any(admits) {
            self.fault_sequences.awaited = None;
            self.interrupt_admission(leader, at, fault);
        }
    }

    fn interrupt_admission(&mut self, leader: usize, at: usize, fault: Fault) {
        self.coverage.increment("interrupted admissions");
        self.log_trace(|| format!("interrupting the admission of {}", server_id(at)));
        let others = (0..self.servers.len()).filter(|&other| other != leader && other != at);
        let others: Vec<usize> = others.collect();
        let back = others.iter().map(|&other| (other, leader));
        let mut cuts: Vec<_> = back.collect();
        let mut heals = Span::from_ms(self.fault_sequences.rng.between(400, 2_000));
        match fault {
            // The other followers do not receive the entry. Only the joining server acknowledges it, and that
            // acknowledgment must not count toward the quorum. Later, the old disk returns for good.
            Fault::InterruptedAdmission => {
                cuts.extend(others.iter().map(|&other| (leader, other)));
                self.schedule_step(1_000, 3_000, Step::Remount { at, tries: 8 });
            }
            // As above, but the server also gets its old disk back. An acknowledgment from the old disk must not count
            // either.
            Fault::OldDiskReturns => {
                cuts.extend(others.iter().map(|&other| (leader, other)));
                self.schedule_step(5, 60, Step::AttachOldDisk { at });
                self.schedule_step(2_200, 4_000, Step::AttachNewDisk { at });
            }
            // The other followers store the entry but cannot acknowledge it, so the leader steps down. In the next
            // election, the candidate receives a vote only from the old data directory.
            _ => {
                heals = Span::from_ms(950);
                let later = self.now.after(Span::from_ms(3_500));
                self.kill(at);
                self.schedule_step(650, 750, Step::AttachOldDisk { at });
                self.schedule_step(900, 940, Step::VotesCut { except: at, until: later });
                self.schedule_step(4_000, 5_000, Step::AttachNewDisk { at });
            }
        }
        for &(from, to) in &cuts {
            self.cut(from, to, true, false);
        }
        self.schedule_after(heals, SimEvent::Heal(Healing::Uncut(cuts)));
    }

    fn attach_old_disk(&mut self, at: usize) {
        if self.fault_sequences.detached.is_none() {
            return;
        }
        self.exchange_drives(at);
        self.fault_sequences.former = Some(self.servers[at].directory);
        self.coverage.increment("old disks restored");
        self.log_trace(|| format!("{} switches to its old disk", server_id(at)));
        self.start(at);
    }

    fn attach_new_disk(&mut self, at: usize) {
        // Do not swap back if the server has switched to a fresh data directory in the meantime, because the detached
        // drive is then obsolete. Also do not swap back if a leader that knew the old directory only from a checkpoint
        // has readmitted it.
        let (server, directory) = (self.servers[at].id, self.servers[at].directory);
        if self.fault_sequences.former.take() == Some(directory) && !self.quorums.is_member(server, directory) {
            self.exchange_drives(at);
            self.log_trace(|| format!("{} switches back to its new disk", server_id(at)));
            self.start(at);
        }
        self.fault_sequences.detached = None;
    }

    /// Blocks a vote request from reaching the servers whose votes would count.
    pub(super) fn watch_votes(&mut self, from: usize, to: ServerId, message: &PeerMessage) {
        let Some((except, until)) = self.fault_sequences.votes_cut else {
            return;
        };
        if self.now > until {
            self.fault_sequences.votes_cut = None;
        } else if from != except && matches!(message, PeerMessage::Cluster(ClusterMessage::Vote { .. })) {
            let others = (0..self.servers.len()).filter(|&other| other != from && other != except);
            let cuts: Vec<_> = others.map(|other| (from, other)).collect();
            cuts.iter().for_each(|&(from, to)| self.cut(from, to, true, false));
            self.log_trace(|| format!("blocking the vote request from {} to {to}", server_id(from)));
            self.coverage.increment("votes requested from old disks");
            self.fault_sequences.votes_cut = None;
            // A candidate requests a vote from every peer that connects, so force a reconnect.
            self.reset_link(from, except);
            self.schedule_after(Span::from_ms(900), SimEvent::Heal(Healing::Uncut(cuts)));
        }
    }

    /// Returns true if a fault sequence drops this peer message.
    pub(super) fn drops_message(&mut self, from: usize, to: ServerId, message: &PeerMessage) -> bool {
        match (message, self.fault_sequences.forwards_lost, self.fault_sequences.fetches_lost) {
            (PeerMessage::Forward { .. }, Some((at, left)), _) if from == at => {
                self.coverage.increment("forwarded commands lost");
                self.fault_sequences.forwards_lost = (left > 1).then_some((at, left - 1));
                true
            }
            (PeerMessage::Cluster(ClusterMessage::Fetched { .. }), _, Some((at, until))) if server_id(at) == to => {
                self.now < until
            }
            _ => false,
        }
    }

    // --- A burst of commands --------------------------------------------------------------------------

    /// Sends a burst of commands through a follower. Some of them never reach a leader, but later commands do.
    fn begin_burst(&mut self, leader: usize) -> Option<usize> {
        let follower = |at: usize| self.servers[at].id;
        let candidates: Vec<(usize, usize)> = (0..self.clients.len())
            .filter(|at| !self.hung.contains(at) && !self.clients[*at].closed && !self.clients[*at].scripted)
            .filter_map(|at| {
                let server = self.clients[at].server?;
                let server_index = (0..self.servers.len()).find(|&server_index| follower(server_index) == server)?;
                (server_index != leader && self.servers[server_index].is_running()).then_some((at, server_index))
            })
            .collect();
        let &(client, server_index) = self.fault_sequences.rng.pick(&candidates)?;
        self.coverage.increment("command bursts split");
        for _ in 0..self.fault_sequences.rng.between(4, 12) {
            self.burst_post(client);
        }
        let after = Span(self.fault_sequences.rng.between(0, 4_000));
        if self.fault_sequences.rng.chance(70) {
            let frames = self.fault_sequences.rng.between(1, 2);
            self.fault_sequences.forwards_lost = Some((server_index, frames));
        } else {
            let span = Span::from_ms(self.fault_sequences.rng.between(1_000, 2_000));
            self.schedule_after(after, SimEvent::SequenceStep(Step::KillLeader { except: server_index, span }));
        }
        self.schedule_step(0, 5, Step::Burst { client, left: 30 });
        Some(server_index)
    }

    fn burst_post(&mut self, client: usize) {
        if self.clients[client].core.has_outbox_capacity() && !self.clients[client].closed {
            self.post(client);
            self.step_client(client, syncnet::client::core::calls::Input::Timer);
        }
    }

    fn burst(&mut self, client: usize, left: u64) {
        if self.hung.contains(&client) || left == 0 {
            return;
        }
        self.burst_post(client);
        self.schedule_step(0, 60, Step::Burst { client, left: left - 1 });
    }

    // --- A stale leader -------------------------------------------------------------------------------

    /// Pauses and isolates the leader. The isolation outlasts the pause.
    fn isolate_and_pause(&mut self, leader: usize) -> Option<usize> {
        let others = (0..self.servers.len()).filter(|&other| other != leader);
        let cuts: Vec<_> = others.flat_map(|other| [(leader, other), (other, leader)]).collect();
        cuts.iter().for_each(|&(from, to)| self.cut(from, to, true, true));
        self.pause(leader);
        let asleep = self.fault_sequences.rng.between(1_500, 3_500);
        self.schedule_after(Span::from_ms(asleep), SimEvent::SequenceStep(Step::ResumeLeader { at: leader }));
        self.schedule_after(Span::from_ms(asleep + 600), SimEvent::Heal(Healing::Uncut(cuts)));
        // Resume the leader even if the sequence is aborted.
        self.schedule_after(Span::from_ms(asleep + 700), SimEvent::Heal(Healing::Resume(leader)));
        Some(leader)
    }

    fn resume_stale_leader(&mut self, at: usize) {
        self.resume(at);
        let leaders = self.leaders();
        if !leaders.contains(&at) || leaders.len() < 2 {
            return;
        }
        self.coverage.increment("requests to stale leaders");
        let name = format!("watcher{}", self.clients.len());
        let client = self.add_client_with_random_key(&name, &[at], true);
        let rooms: Vec<RoomId> = self.oracle.known_rooms.values().copied().collect();
        for room in rooms {
            self.read_now(client, room, StartAt::Last(3));
        }
        self.step_client(client, syncnet::client::core::calls::Input::Timer);
    }
}
