//! Additional faults: clock drift, replayed datagrams, mismatched configurations, full disks, bit rot and disk loss.

use std::sync::Arc;

use syncnet::config::{Config, Election, LeaderMode, Routing};
use syncnet::storage::log::disk::Disk;
use syncnet::storage::log::disk::simulated::SimDisk;
use syncnet::types::{Boot, DirectoryId, Lsn, Span};
use syncnet::util::rng::Rng;

use super::clock::NOMINAL_RATE;
use super::disk::ServerDisk;
use super::faults::Healing;
use super::plan::{Fault, server_id};
use super::run::compare_logs;
use super::server::SCRUB_PERIOD;
use super::tolerances::{Tolerance, tolerate};
use super::world::{SimEvent, World};

/// The number of datagrams kept for replay.
const OLD_DATAGRAMS_MAX: usize = 200;

impl World {
    pub(super) fn inject_more(&mut self, fault: Fault, at: usize, client: usize, span: Span) {
        match fault {
            Fault::SkewedClock => {
                self.coverage.increment("drifting clocks");
                let rate = self.fault_rng.between(NOMINAL_RATE / 2, NOMINAL_RATE * 2);
                let now = self.now;
                self.servers[at].clock.set_rate(rate, now);
                self.wake_server(at);
                self.schedule_after(span, SimEvent::Heal(Healing::Clock(at)));
            }
            Fault::OldDatagrams => self.replay_old_datagrams(),
            Fault::Jitter => {
                self.coverage.increment("jitter periods");
                self.net.jitter = self.fault_rng.between(2, 100);
                self.schedule_after(span, SimEvent::Heal(Healing::Jitter));
            }
            Fault::OtherConfig => {
                self.coverage.increment("restarts with another configuration");
                let Some(file) = self.servers[at].file.clone() else { return };
                let config = other_config(&file, &mut self.fault_rng);
                self.other_configs = true;
                self.kill(at);
                self.servers[at].config = Some(Arc::new(config));
                self.start(at);
                self.schedule_after(span, SimEvent::Heal(Healing::Config(at)));
            }
            Fault::NoSpace => {
                self.coverage.increment("full disks");
                let left = self.fault_rng.below(64 * 1024);
                let disk = &self.servers[at].disk.disk;
                disk.set_space(Some(disk.used() + left));
                self.schedule_after(span, SimEvent::Heal(Healing::Space(at)));
            }
            Fault::PowerAfterKill => {
                self.coverage.increment("power cuts after a kill");
                self.kill(at);
                self.schedule_after(Span(span.0 / 2), SimEvent::Heal(Healing::Power(at)));
                self.schedule_after(span, SimEvent::Heal(Healing::Start(at)));
            }
            Fault::HangClient if !self.clients.is_empty() => {
                let disconnected = self.fault_rng.chance(50);
                self.hang_client(client, disconnected);
                // Long enough for an idle user's name or session to expire.
                self.schedule_after(span.times(3), SimEvent::Heal(Healing::HungClient(client)));
            }
            Fault::FlippedBit => self.flip_random_bit(at),
            Fault::LostDisk => self.lose_disk(at, span),
            Fault::DeadMachine => self.destroy_machine(at),
            Fault::DamagedCopies | Fault::CrashInFileJob | Fault::TightDisk | Fault::FileLink => {
                self.inject_file_fault(fault, at, span);
            }
            _ => self.inject_triggered_fault(fault, at, span),
        }
    }

    /// Restarts a server with the shared configuration, if it had its own.
    pub(super) fn restore_config(&mut self, at: usize) {
        if self.servers[at].config.take().is_some() {
            self.kill(at);
            self.start(at);
        }
    }

    // --- Replay of past datagrams ---------------------------------------------------------------

    /// Keeps a sample of sent datagrams for replay.
    pub(super) fn sample_datagram(&mut self, from: usize, bytes: &[u8]) {
        self.net.sent += 1;
        if !self.net.sent.is_multiple_of(16) {
            return;
        }
        let slot = (self.net.sent / 16) as usize % OLD_DATAGRAMS_MAX;
        match self.net.old.get_mut(slot) {
            Some(old) => *old = (from, bytes.to_vec()),
            None => self.net.old.push((from, bytes.to_vec())),
        }
    }

    fn replay_old_datagrams(&mut self) {
        let count = self.servers.len();
        for _ in 0..self.fault_rng.between(1, 50) {
            let old = self.net.old.len() as u64;
            let which = self.fault_rng.below(old) as usize;
            let to = self.fault_rng.below(count as u64) as usize;
            let after = Span(self.fault_rng.below(1_000_000));
            if let Some((from, bytes)) = self.net.old.get(which).cloned()
                && from != to
            {
                self.coverage.increment("old datagrams replayed");
                self.schedule_after(after, SimEvent::Datagram { from, to, bytes });
            }
        }
    }

    // --- Faults that need a repair ----------------------------------------------------------------

    /// Returns true if a corrupted server is fully repaired: it is running, has no repair in progress, and would
    /// recover its whole log on a restart. Two scrub periods must also have passed, so that no corruption can remain
    /// undetected.
    fn is_repaired(&mut self, at: usize) -> bool {
        let server = &self.servers[at];
        let since = self.now.since(server.corrupted_at);
        let is_healthy = |node: &syncnet::node::Node| !node.cluster().is_repairing();
        since > SCRUB_PERIOD.times(2) && server.node().is_some_and(is_healthy) && compare_logs(self, at, false).is_ok()
    }

    /// Clears the corruption flag of repaired servers, so that another server can be corrupted.
    fn clear_repaired(&mut self) {
        for at in 0..self.servers.len() {
            if self.servers[at].corrupted && self.is_repaired(at) {
                self.log_trace(|| format!("{} is fully repaired", server_id(at)));
                self.coverage.increment("servers fully repaired");
                self.servers[at].corrupted = false;
            }
        }
    }

    /// Marks a server as corrupted. No other server is corrupted until it is repaired.
    pub(super) fn mark_corrupted(&mut self, at: usize) {
        self.servers[at].corrupted = true;
        self.servers[at].corrupted_at = self.now;
        self.servers[at].durability.corrupted = true;
    }

    /// Returns true if all other voters have every committed entry on disk and form a quorum, so that corrupting this
    /// server loses no data.
    pub(super) fn others_hold_everything(&mut self, at: usize) -> bool {
        self.clear_repaired();
        let all = self.oracle.entries().len() as u64;
        let holds = |server: &super::server::Server| {
            let durable = server.node().map(|node| node.cluster().durable().0);
            let is_complete = durable.is_some_and(|durable| durable >= all) || !self.may_vote(server.at);
            server.at == at || (!server.corrupted && is_complete)
        };
        all > 0 && self.tolerates_loss_of(at) && self.servers.iter().all(holds) && self.files_survive_loss_of(at)
    }

    /// Flips a synced bit in one of the server's files, or makes its page unreadable.
    fn flip_random_bit(&mut self, at: usize) {
        if !self.others_hold_everything(at) {
            return;
        }
        let disk = self.servers[at].disk.disk.clone();
        let mut files = Vec::new();
        for dir in ["log", "checkpoint"] {
            let names = disk.list(dir).unwrap_or_default();
            files.extend(names.into_iter().map(|name| format!("{dir}/{name}")));
        }
        let Some(name) = self.fault_rng.pick(&files).cloned() else {
            return;
        };
        // Target only the used part of the file. Records start with a nonzero byte, and a flip in the unused tail has
        // no effect.
        let contents = disk.contents(&name).unwrap_or_default();
        let used = contents.iter().rposition(|&byte| byte != 0).map_or(0, |last| last + 1);
        let offset = self.fault_rng.below(used as u64);
        let bit = self.fault_rng.below(8) as u32;
        // A file that is still being written is read from the page cache, not from the disk.
        let is_written = match name.rsplit_once('.') {
            Some((stem, "seg" | "idx")) => !files.contains(&format!("{stem}.idx")),
            Some((_, extension)) => extension != "ckpt",
            None => true,
        };
        let is_lost = bit == 0 && !is_written;
        let corrupt = |disk: &SimDisk| match is_lost {
            true => disk.lose_page(&name, offset),
            false => disk.flip_bit(&name, offset, bit),
        };
        if self.is_corruption_detectable(at, &corrupt) && corrupt(&disk) {
            let what = if is_lost { "pages lost" } else { "bits flipped" };
            self.log_trace(|| format!("{what} on {}: byte {offset} of {name}, bit {bit}", server_id(at)));
            self.coverage.increment(what);
            self.mark_corrupted(at);
        }
    }

    /// Returns true if the server could distinguish this corruption from a torn write, even after an immediate power
    /// cut. It cannot if the corruption affects the last write and no later record on disk proves that the write was
    /// synced.
    fn is_corruption_detectable(&self, at: usize, corrupt: &dyn Fn(&SimDisk) -> bool) -> bool {
        let recoverable = |corrupts: bool| {
            let disk = self.servers[at].disk.disk.copy();
            disk.lose_unsynced();
            if corrupts {
                corrupt(&disk);
            }
            self.recoverable_position(at, disk)
        };
        let is_detectable = recoverable(true) >= recoverable(false);
        if !is_detectable {
            tolerate(Tolerance::CorruptLastWrite);
        }
        is_detectable
    }

    /// Destroys a server's data directory.
    fn lose_disk(&mut self, at: usize, span: Span) {
        if !self.others_hold_everything(at) {
            return;
        }
        let directory = DirectoryId(self.fault_rng.draw() | 1);
        self.lose_disk_for(at, directory, span);
    }

    /// Replaces a server's disk with an empty one that has the given directory id.
    pub(super) fn lose_disk_for(&mut self, at: usize, directory: DirectoryId, span: Span) {
        self.coverage.increment("disks lost");
        self.kill(at);
        self.mark_corrupted(at);
        self.install_empty_disk(at, directory);
        self.rejoin_after_disk_loss(at);
        self.schedule_after(span, SimEvent::Heal(Healing::Start(at)));
    }

    pub(super) fn install_empty_disk(&mut self, at: usize, directory: DirectoryId) {
        let server = &mut self.servers[at];
        server.disk = ServerDisk::default();
        server.directory = directory;
        server.boot = Boot(0);
        server.last_recovery = None;
        server.reached = Lsn(0);
        server.replaced = false;
        self.oracle.forget_server(at);
        self.reset_durability_model(at);
    }
}

/// Returns a configuration that differs only in settings on which servers may temporarily disagree.
fn other_config(config: &Config, rng: &mut Rng) -> Config {
    let mut other = config.clone();
    if rng.chance(40) {
        other.routing = match other.routing {
            Routing::Forward => Routing::Redirect,
            Routing::Redirect => Routing::Forward,
        };
    }
    if rng.chance(40) {
        other.leader = match other.leader {
            LeaderMode::Preferred => LeaderMode::Sticky,
            LeaderMode::Sticky => LeaderMode::Preferred,
        };
    }
    if rng.chance(40) {
        other.election = match other.election {
            Election::Highest => Election::Lcr,
            Election::Lcr => Election::Highest,
        };
    }
    if rng.chance(40) {
        let slower = rng.between(2, 3);
        let timing = &mut other.timing;
        timing.heartbeat_interval = timing.heartbeat_interval.times(slower);
        timing.failure_timeout = timing.failure_timeout.times(slower);
        timing.election_timeout = timing.election_timeout.times(slower);
    }
    if rng.chance(40) {
        other.chat.message_size_max = 1024;
    }
    if rng.chance(40) {
        other.chat.session_expiry = other.chat.session_expiry.times(2);
    }
    other
}
