//! Triggered faults, which fire at a critical moment: between a write and its sync, or when log entries are
//! overwritten. Random faults rarely hit these windows. Some seeds get triggered faults in addition to the plan's
//! faults. They use separate RNGs, so other seeds are unaffected.

use syncnet::cluster::message::{EntryKind, Record};
use syncnet::log::Append;
use syncnet::rng::{Rng, mix};
use syncnet::types::Span;

use super::faults::{FAULT_DRAWS, Healing};
use super::plan::{Fault, server_id};
use super::threads::DiskStep;
use super::world::{Happening, World};

/// The first number for triggered faults. The offset keeps the numbers of the plan's faults stable.
pub const AMBUSHES_FROM: usize = 2_000;

/// The triggered faults. No plan contains them.
const AMBUSHES: [Fault; 5] =
    [Fault::Overruled, Fault::Upstart, Fault::TornBatch, Fault::PowerAfterRestart, Fault::SyncFailsTwice];

/// A trigger armed on a server's log writer.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Ambush {
    /// Kill the server once it has overwritten entries (and synced them, if `synced` is set).
    WhenOverruled { synced: bool },
    /// Isolate the server for this long as soon as it becomes leader, so that its first entry is not replicated.
    Upstart(Span),
    /// Cut the power between a write and its sync, and lose the first page of that write.
    Torn,
    /// Kill the server between a write and its sync, restart it, then cut the power.
    Killed,
    /// Fail the next sync, restart the server, then cut the power.
    SyncFails,
}

impl World {
    /// Schedules this seed's triggered faults, if any.
    pub fn plan_ambushes(&mut self) {
        if !self.plan.faults_apart || self.sabotage.is_some() {
            return;
        }
        let mut rng = Rng::new(mix(self.plan.seed ^ 0x4EC1_9E55));
        for number in 0..rng.below(3) {
            let after = rng.between(2_000_000, self.plan.storm.0.max(3_000_000));
            let number = AMBUSHES_FROM + number as usize;
            self.later(Span(after), Happening::Ambush(number));
        }
    }

    /// Picks a triggered fault and arms it.
    pub fn next_ambush(&mut self, number: usize) {
        if !self.storm || self.only.as_ref().is_some_and(|only| !only.contains(&number)) {
            return;
        }
        let mut rng = Rng::new(mix(self.plan.seed ^ FAULT_DRAWS).wrapping_add(number as u64)).child();
        let fault = *rng.pick(&AMBUSHES).expect("the list is not empty");
        let span = Span(rng.between(1_000_000, 3_000_000));
        let leader = self.leaders().last().copied();
        let at = match (fault, leader) {
            (Fault::Overruled | Fault::Upstart, Some(leader)) => leader,
            _ => rng.below(self.servers.len() as u64) as usize,
        };
        self.note_struck(number, fault, at, span);
        self.say(|| format!("triggered fault {number}: {fault:?} on {} for {} ms", server_id(at), span.as_ms()));
        self.fault_rng = rng;
        self.strike_ambush(fault, at, span);
    }

    pub(super) fn strike_ambush(&mut self, fault: Fault, at: usize, span: Span) {
        let synced = self.fault_rng.chance(50);
        let ambush = match fault {
            Fault::Overruled => {
                // Entries that it appends while isolated are not replicated, and the others continue without it.
                self.cut_off(at, span);
                Ambush::WhenOverruled { synced }
            }
            Fault::Upstart => {
                // Another server becomes leader, and its successor overwrites all entries of that term.
                self.kill(at);
                self.later(Span(span.0 / 2), Happening::Heal(Healing::Start(at)));
                for other in (0..self.servers.len()).filter(|&other| other != at) {
                    self.servers[other].ambush = Some(Ambush::Upstart(span));
                }
                return;
            }
            Fault::TornBatch => {
                // Stall the disk so that the next batch spans several pages.
                self.servers[at].disk_hangs_until = self.now.after(span);
                Ambush::Torn
            }
            Fault::PowerAfterRestart => Ambush::Killed,
            Fault::SyncFailsTwice => {
                self.servers[at].disk_hangs_until = self.now.after(span);
                Ambush::SyncFails
            }
            _ => return,
        };
        self.lie_in_wait(at, ambush);
    }

    fn lie_in_wait(&mut self, at: usize, ambush: Ambush) {
        self.servers[at].held.not_overruled();
        self.servers[at].ambush = Some(ambush);
    }

    fn cut_off(&mut self, at: usize, span: Span) {
        let others = (0..self.servers.len()).filter(|&other| other != at);
        let cuts: Vec<_> = others.flat_map(|other| [(at, other), (other, at)]).collect();
        cuts.iter().for_each(|&(from, to)| self.cut(from, to, true, true));
        self.later(span, Happening::Heal(Healing::Uncut(cuts)));
    }

    /// Fires the new-leader trigger if this append holds a leader's first entry.
    pub fn takes_office(&mut self, at: usize, append: &Append) {
        let Some(Ambush::Upstart(span)) = self.servers[at].ambush else {
            return;
        };
        let first = |record: &Record| matches!(record, Record::Entry { entry, .. } if entry.kind == EntryKind::Noop);
        if self.storm && self.leaders().contains(&at) && append.records.iter().any(first) {
            for server in &mut self.servers {
                server.ambush.take_if(|ambush| matches!(ambush, Ambush::Upstart(_)));
            }
            self.counts.one("leaders cut off as they took office");
            // Long enough for the others to elect a new leader.
            self.cut_off(at, Span(span.0 + 2_500_000));
            self.lie_in_wait(at, Ambush::WhenOverruled { synced: true });
        }
    }

    /// After a failed sync, the kernel may or may not drop the dirty pages.
    pub fn forget_unwritten(&mut self, at: usize) {
        let mut rng = Rng::new(mix(self.plan.seed ^ self.now.0 ^ 0xF0E6));
        if self.plan.faults_apart && rng.chance(50) {
            self.servers[at].disk.disk.forget_unwritten(&mut rng);
            self.servers[at].held.lossy = true;
        }
    }

    /// Fires the armed trigger if this log writer step matches it. Returns true if the process ended.
    pub fn springs(&mut self, at: usize, step: DiskStep) -> bool {
        let server = &mut self.servers[at];
        let Some(ambush) = server.ambush else {
            return false;
        };
        let due = match ambush {
            Ambush::Upstart(_) => false,
            Ambush::WhenOverruled { synced } => server.held.is_overruled(synced),
            Ambush::Torn => step == DiskStep::Write && server.held.pages_unsynced() > 1,
            Ambush::Killed | Ambush::SyncFails => step == DiskStep::Write && server.held.pages_unsynced() > 0,
        };
        if !due || !self.storm {
            return false;
        }
        server.ambush = None;
        let mut rng = Rng::new(mix(self.plan.seed ^ self.now.0));
        let soon = Span(rng.between(1_000, 20_000));
        let later = Span(soon.0 + rng.between(1_000, 50_000));
        let well = Span(later.0 + rng.between(10_000, 500_000));
        match ambush {
            Ambush::Upstart(_) => {}
            Ambush::WhenOverruled { .. } => {
                self.counts.one("leaders killed when they were overruled");
                self.kill(at);
                self.later(soon, Happening::Heal(Healing::Start(at)));
            }
            Ambush::Torn => {
                self.counts.one("batches torn at their first page");
                self.servers[at].disk.disk.lose_first_pages();
                self.power_cut(at);
                self.later(soon, Happening::Heal(Healing::Start(at)));
                // Its next write overwrites the truncated tail.
                self.servers[at].ambush = Some(Ambush::Killed);
            }
            Ambush::Killed => {
                self.counts.one("power cuts behind a restart");
                self.kill(at);
                self.later(soon, Happening::Heal(Healing::Start(at)));
                self.later(later, Happening::PowerCut { server: at });
                self.later(well, Happening::Heal(Healing::Start(at)));
            }
            Ambush::SyncFails => {
                self.counts.one("power cuts behind a failed sync");
                self.servers[at].disk.disk.fail_syncs(1);
                self.later(Span(2_000_000), Happening::PowerCut { server: at });
                self.later(Span(2_000_000 + well.0), Happening::Heal(Healing::Start(at)));
                return false;
            }
        }
        true
    }
}
