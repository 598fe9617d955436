//! Fault sequences for situations that independent faults rarely produce: an election while a log has holes, an
//! interrupted admission, the return of a replaced data directory, a partly lost burst of commands, and a stale leader
//! that resumes.
//!
//! Half of the standard mix's seeds run two sequences. They have their own RNG and fault numbers, so they can be
//! omitted like other faults.

use syncnet::cluster::ReplicaRole;
use syncnet::cluster::message::{ClusterMessage, EntryKind, Record};
use syncnet::log::Append;
use syncnet::log::disk::Disk;
use syncnet::log::disk::simulated::SimDisk;
use syncnet::rng::{Rng, mix};
use syncnet::talk::Begin;
use syncnet::types::{Boot, DirectoryId, LogIndex, Lsn, RoomId, ServerId, Span, Term, Tick};
use syncnet::wire::peer::PeerMessage;

use super::disk::ServerDisk;
use super::faults::Healing;
use super::held::Held;
use super::plan::{Fault, server_id};
use super::server::open_log;
use super::world::{Happening, World};

/// Salt that separates the fault sequence RNG from all others.
const RECIPE_DRAWS: u64 = 0x2EC1_9E5D;
/// The first fault number for sequences.
pub const RECIPES_FROM: usize = 1_000;
/// How long to wait for an admission.
const ADMISSION_WITHIN: Span = Span::from_ms(12_000);

pub const RECIPES: [Fault; 6] = [
    Fault::RottenLog,
    Fault::AdmissionCutOff,
    Fault::FormerIsBack,
    Fault::FormerVotes,
    Fault::BrokenBurst,
    Fault::LateLeader,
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
    StartRotten {
        at: usize,
        span: Span,
    },
    /// Kill the leader for `span`, unless it is server `but`.
    LeaderDies {
        but: usize,
        span: Span,
    },
    /// Swap a server's new disk for its old one.
    Former {
        at: usize,
    },
    /// Swap the new disk back in.
    Back {
        at: usize,
    },
    /// Until `until`, let vote requests reach only server `but`.
    VotesCut {
        but: usize,
        until: Tick,
    },
    /// A client posts `left` more messages, one at a time.
    Burst {
        person: usize,
        left: u64,
    },
    /// Resume the isolated, paused leader and read from it immediately.
    Wakes {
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
    held: Held,
}

/// The state of the running fault sequences.
pub struct Recipes {
    rng: Rng,
    /// The server whose admission is awaited, the fault to inject then, and the deadline.
    awaited: Option<(usize, Fault, Tick)>,
    /// A server's detached drive.
    aside: Option<(usize, Drive)>,
    /// The old directory that was swapped back in.
    former: Option<DirectoryId>,
    votes_cut: Option<(usize, Tick)>,
    /// A follower, and how many of its forwarded command frames to drop.
    forwards_lost: Option<(usize, u64)>,
    /// A server, and until when to drop the entries that it fetches for repair.
    fetches_lost: Option<(usize, Tick)>,
}

impl Recipes {
    pub fn new(seed: u64) -> Recipes {
        Recipes {
            rng: Rng::new(mix(seed ^ RECIPE_DRAWS)),
            awaited: None,
            aside: None,
            former: None,
            votes_cut: None,
            forwards_lost: None,
            fetches_lost: None,
        }
    }
}

impl World {
    /// Schedules this seed's fault sequences.
    pub(super) fn plan_recipes(&mut self) {
        let rng = &mut self.recipes.rng;
        if !self.plan.standard || !rng.chance(50) {
            return;
        }
        let mut begin = Span::from_ms(rng.between(4_000, 12_000));
        for n in 0..2 {
            let rng = &mut self.recipes.rng;
            let fault = *rng.pick(&RECIPES).unwrap_or(&Fault::RottenLog);
            let number = RECIPES_FROM + n;
            self.later(begin, Happening::Recipe(Step::Begin { number, fault, tries: 8 }));
            begin = Span::from_ms(self.recipes.rng.between(28_000, 42_000));
        }
    }

    pub(super) fn recipe_step(&mut self, step: Step) {
        if !self.storm {
            return;
        }
        match step {
            Step::Begin { number, fault, tries } => self.begin_recipe(number, fault, tries),
            Step::StartRotten { at, span } => {
                self.recipes.fetches_lost = Some((at, self.now.after(span)));
                self.start(at);
            }
            Step::LeaderDies { but, span } => {
                if let Some(leader) = self.only_leader().filter(|&leader| leader != but) {
                    self.kill(leader);
                    self.later(span, Happening::Heal(Healing::Start(leader)));
                }
            }
            Step::Former { at } => self.bring_former(at),
            Step::Back { at } => self.bring_back(at),
            Step::VotesCut { but, until } => self.recipes.votes_cut = Some((but, until)),
            Step::Burst { person, left } => self.burst(person, left),
            Step::Wakes { at } => self.wakes_late(at),
        }
    }

    /// Aborts running sequences and gives every server its proper drive.
    pub(super) fn end_recipes(&mut self) {
        self.recipes.awaited = None;
        self.recipes.votes_cut = None;
        self.recipes.forwards_lost = None;
        self.recipes.fetches_lost = None;
        if let Some(at) = self.recipes.aside.as_ref().map(|&(at, _)| at) {
            self.bring_back(at);
        }
    }

    fn only_leader(&self) -> Option<usize> {
        match self.leaders().as_slice() {
            &[leader] if !self.servers[leader].paused => Some(leader),
            _ => None,
        }
    }

    fn begin_recipe(&mut self, number: usize, fault: Fault, tries: u32) {
        if self.only.as_ref().is_some_and(|only| !only.contains(&number)) {
            return;
        }
        let leader = self.only_leader();
        let others = (0..self.servers.len()).filter(|&at| Some(at) != leader);
        let others: Vec<usize> = others.filter(|&at| self.servers[at].is_running()).collect();
        let follower = self.recipes.rng.pick(&others).copied();
        let begun = match (leader, follower, fault) {
            (Some(leader), Some(_), Fault::LateLeader) => self.cut_and_hang(leader),
            (Some(leader), Some(_), Fault::BrokenBurst) => self.begin_burst(leader),
            (Some(_), Some(at), Fault::RottenLog) => self.rot(at),
            (Some(_), Some(at), _) => self.replace_drive(at, fault),
            _ => None,
        };
        let Some(at) = begun else {
            if tries > 0 {
                let tries = tries - 1;
                self.later(Span::from_ms(700), Happening::Recipe(Step::Begin { number, fault, tries }));
            }
            return;
        };
        self.say(|| format!("fault sequence {number}: {fault:?} on {}", server_id(at)));
        self.note_struck(number, fault, at, Span(0));
    }

    fn next(&mut self, low_ms: u64, high_ms: u64, step: Step) {
        let after = Span(self.recipes.rng.between(low_ms * 1_000, high_ms * 1_000));
        self.later(after, Happening::Recipe(step));
    }

    // --- A log with holes ---------------------------------------------------------------------------

    /// Flips bits in a stopped server's log, mostly near the end. The leader is killed after the restart, before the
    /// repair.
    fn rot(&mut self, at: usize) -> Option<usize> {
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
        // A seal is never synced. If a power cut lost it now, the records before it would look like a torn write.
        disk.write_back();
        let rng = &mut self.recipes.rng;
        let reach = *rng.pick(&[600, 3_000, 100_000]).unwrap_or(&600);
        let flips: Vec<(u64, u32)> =
            (0..rng.between(1, 4)).map(|_| (used - rng.below(reach.min(used)), rng.below(8) as u32)).collect();
        let whole = self.what_is_promised(at, disk.copy());
        for (offset, bit) in flips {
            disk.flip_bit(&name, offset, bit);
            // Undo the flip if it hit the most recent record, where corruption is indistinguishable from a torn write.
            if self.what_is_promised(at, disk.copy()) < whole {
                disk.flip_bit(&name, offset, bit);
            }
        }
        self.counts.one("logs that rotted while their servers were down");
        self.damage(at);
        let span = Span::from_ms(self.recipes.rng.between(500, 3_000));
        self.next(50, 300, Step::StartRotten { at, span });
        let span = Span::from_ms(self.recipes.rng.between(1_000, 3_000));
        self.next(500, 900, Step::LeaderDies { but: at, span });
        Some(at)
    }

    /// Returns the term and last index that recovery would find on this disk, or the maximum values if it would reject
    /// the disk.
    pub(super) fn what_is_promised(&self, at: usize, disk: SimDisk) -> (Term, LogIndex) {
        let disk = ServerDisk { disk, ..ServerDisk::default() };
        match open_log(self, at, disk) {
            Ok(opened) => (opened.recovered.state.term, opened.recovered.last.index),
            Err(_) => (Term(u64::MAX), LogIndex(u64::MAX)),
        }
    }

    // --- Admissions and former data directories -----------------------------------------------------------

    /// Gives a server a new, empty disk and keeps the old one.
    fn replace_drive(&mut self, at: usize, fault: Fault) -> Option<usize> {
        // The old directory must have been admitted, so skip learners.
        let votes = self.servers[at].node().is_some_and(|node| node.cluster().role() != ReplicaRole::Learner);
        let busy = self.recipes.aside.is_some() || self.recipes.awaited.is_some();
        if busy || !votes || !self.others_hold_everything(at) {
            return None;
        }
        let drive = self.drive(at);
        let span = Span::from_ms(self.recipes.rng.between(20, 300));
        let directory = DirectoryId(self.recipes.rng.draw() | 1);
        self.lose_disk_for(at, directory, span);
        self.recipes.aside = Some((at, drive));
        self.recipes.awaited = Some((at, fault, self.now.after(ADMISSION_WITHIN)));
        Some(at)
    }

    fn drive(&self, at: usize) -> Drive {
        let server = &self.servers[at];
        Drive {
            disk: server.disk.clone(),
            directory: server.directory,
            boot: server.boot,
            reached: server.reached,
            replaced: server.replaced,
            held: server.held.clone(),
        }
    }

    /// Swaps a server's drive with the detached one.
    fn exchange_drives(&mut self, at: usize) {
        let Some((_, other)) = self.recipes.aside.take() else {
            return;
        };
        self.kill(at);
        let own = self.drive(at);
        let server = &mut self.servers[at];
        (server.disk, server.directory) = (other.disk, other.directory);
        (server.boot, server.reached, server.replaced) = (other.boot, other.reached, other.replaced);
        (server.hard, server.first_kept) = (None, LogIndex(1));
        self.oracle.begins_anew(at);
        self.holds(at, other.held);
        self.recipes.aside = Some((at, own));
    }

    /// Interrupts the awaited admission if the leader's append contains it.
    pub(super) fn watch_admission(&mut self, leader: usize, append: &Append) {
        let Some((at, fault, until)) = self.recipes.awaited else {
            return;
        };
        let admits = |record: &Record| matches!(record, Record::Entry { entry, .. } if entry.kind == EntryKind::Members && entry.index.0 > 1);
        let leads = self.servers[leader].node().is_some_and(|node| node.cluster().role() == ReplicaRole::Leader);
        if self.now > until || !self.storm {
            self.recipes.awaited = None;
            self.recipes.aside = None;
        } else if leads && leader != at && append.records.iter().any(admits) {
            self.recipes.awaited = None;
            self.cut_admission(leader, at, fault);
        }
    }

    fn cut_admission(&mut self, leader: usize, at: usize, fault: Fault) {
        self.counts.one("admissions cut off");
        self.say(|| format!("interrupting the admission of {}", server_id(at)));
        let others = (0..self.servers.len()).filter(|&other| other != leader && other != at);
        let others: Vec<usize> = others.collect();
        let back = others.iter().map(|&other| (other, leader));
        let mut cuts: Vec<_> = back.collect();
        let mut heals = Span::from_ms(self.recipes.rng.between(400, 2_000));
        match fault {
            // The others do not receive the entry. Only the joining server acknowledges it, which must not count.
            Fault::AdmissionCutOff => {
                cuts.extend(others.iter().map(|&other| (leader, other)));
                self.recipes.aside = None;
            }
            // In addition, the server gets its old disk back, whose acknowledgment must not count either.
            Fault::FormerIsBack => {
                cuts.extend(others.iter().map(|&other| (leader, other)));
                self.next(5, 60, Step::Former { at });
                self.next(2_200, 4_000, Step::Back { at });
            }
            // The others store the entry but cannot acknowledge it, so the leader steps down. In the next election,
            // only the old directory's vote arrives.
            _ => {
                heals = Span::from_ms(950);
                let later = self.now.after(Span::from_ms(3_500));
                self.kill(at);
                self.next(650, 750, Step::Former { at });
                self.next(900, 940, Step::VotesCut { but: at, until: later });
                self.next(4_000, 5_000, Step::Back { at });
            }
        }
        for &(from, to) in &cuts {
            self.cut(from, to, true, false);
        }
        self.later(heals, Happening::Heal(Healing::Uncut(cuts)));
    }

    fn bring_former(&mut self, at: usize) {
        if self.recipes.aside.is_none() {
            return;
        }
        self.exchange_drives(at);
        self.recipes.former = Some(self.servers[at].directory);
        self.counts.one("former directories that were back");
        self.say(|| format!("{} switches to its old disk", server_id(at)));
        self.start(at);
    }

    fn bring_back(&mut self, at: usize) {
        // Do not swap back if the server has started over in the meantime, because the other drive is then obsolete.
        // The same applies if the old directory was readmitted by a leader that knew of it only through a checkpoint.
        let (server, directory) = (self.servers[at].id, self.servers[at].directory);
        if self.recipes.former.take() == Some(directory) && !self.quorums.is_member(server, directory) {
            self.exchange_drives(at);
            self.say(|| format!("{} switches back to its new disk", server_id(at)));
            self.start(at);
        }
        self.recipes.aside = None;
    }

    /// Blocks a vote request from reaching the servers whose votes would count.
    pub(super) fn watch_votes(&mut self, from: usize, to: ServerId, message: &PeerMessage) {
        let Some((but, until)) = self.recipes.votes_cut else {
            return;
        };
        if self.now > until {
            self.recipes.votes_cut = None;
        } else if from != but && matches!(message, PeerMessage::Cluster(ClusterMessage::Vote { .. })) {
            let others = (0..self.servers.len()).filter(|&other| other != from && other != but);
            let cuts: Vec<_> = others.map(|other| (from, other)).collect();
            cuts.iter().for_each(|&(from, to)| self.cut(from, to, true, false));
            self.say(|| format!("blocking the vote request from {} to {to}", server_id(from)));
            self.counts.one("votes asked of former directories");
            self.recipes.votes_cut = None;
            // A candidate requests a vote from every peer that connects, so force a reconnect.
            self.reset_link(from, but);
            self.later(Span::from_ms(900), Happening::Heal(Healing::Uncut(cuts)));
        }
    }

    /// Returns true if a fault sequence drops this peer message.
    pub(super) fn loses(&mut self, from: usize, to: ServerId, message: &PeerMessage) -> bool {
        match (message, self.recipes.forwards_lost, self.recipes.fetches_lost) {
            (PeerMessage::Forward { .. }, Some((at, left)), _) if from == at => {
                self.counts.one("forwarded commands lost");
                self.recipes.forwards_lost = (left > 1).then_some((at, left - 1));
                true
            }
            (PeerMessage::Cluster(ClusterMessage::Fetched { .. }), _, Some((at, until))) if server_id(at) == to => {
                self.now < until
            }
            _ => false,
        }
    }

    // --- A burst of commands --------------------------------------------------------------------------

    /// Sends many commands through a follower. Some never reach a leader, while later ones do.
    fn begin_burst(&mut self, leader: usize) -> Option<usize> {
        let follower = |at: usize| self.servers[at].id;
        let able: Vec<(usize, usize)> = (0..self.people.len())
            .filter(|at| !self.hung.contains(at) && !self.people[*at].closed && !self.people[*at].scripted)
            .filter_map(|at| {
                let server = self.people[at].server?;
                let place = (0..self.servers.len()).find(|&place| follower(place) == server)?;
                (place != leader && self.servers[place].is_running()).then_some((at, place))
            })
            .collect();
        let &(person, place) = self.recipes.rng.pick(&able)?;
        self.counts.one("bursts of commands cut in two");
        for _ in 0..self.recipes.rng.between(4, 12) {
            self.burst_post(person);
        }
        let after = Span(self.recipes.rng.between(0, 4_000));
        if self.recipes.rng.chance(70) {
            let frames = self.recipes.rng.between(1, 2);
            self.recipes.forwards_lost = Some((place, frames));
        } else {
            let span = Span::from_ms(self.recipes.rng.between(1_000, 2_000));
            self.later(after, Happening::Recipe(Step::LeaderDies { but: place, span }));
        }
        self.next(0, 5, Step::Burst { person, left: 30 });
        Some(place)
    }

    fn burst_post(&mut self, person: usize) {
        if self.people[person].core.room_in_outbox() && !self.people[person].closed {
            self.post(person);
            self.tell_person(person, syncnet::agent::calls::Input::Timer);
        }
    }

    fn burst(&mut self, person: usize, left: u64) {
        if self.hung.contains(&person) || left == 0 {
            return;
        }
        self.burst_post(person);
        self.next(0, 60, Step::Burst { person, left: left - 1 });
    }

    // --- A leader that is stale -----------------------------------------------------------------------

    /// Pauses and isolates the leader. The isolation outlasts the pause.
    fn cut_and_hang(&mut self, leader: usize) -> Option<usize> {
        let others = (0..self.servers.len()).filter(|&other| other != leader);
        let cuts: Vec<_> = others.flat_map(|other| [(leader, other), (other, leader)]).collect();
        cuts.iter().for_each(|&(from, to)| self.cut(from, to, true, true));
        self.pause(leader);
        let asleep = self.recipes.rng.between(1_500, 3_500);
        self.later(Span::from_ms(asleep), Happening::Recipe(Step::Wakes { at: leader }));
        self.later(Span::from_ms(asleep + 600), Happening::Heal(Healing::Uncut(cuts)));
        // Resume it even if the sequence is aborted.
        self.later(Span::from_ms(asleep + 700), Happening::Heal(Healing::Resume(leader)));
        Some(leader)
    }

    fn wakes_late(&mut self, at: usize) {
        self.resume(at);
        let leaders = self.leaders();
        if !leaders.contains(&at) || leaders.len() < 2 {
            return;
        }
        self.counts.one("leaders asked as they woke");
        let name = format!("watcher{}", self.people.len());
        let person = self.add_person(&name, &[at], true);
        let rooms: Vec<RoomId> = self.oracle.known_rooms.values().copied().collect();
        for room in rooms {
            self.read_now(person, room, Begin::Last(3));
        }
        self.tell_person(person, syncnet::agent::calls::Input::Timer);
    }
}
