//! Triggered faults, which fire at a critical moment: between a write and its sync, or when log entries are
//! overwritten. Random faults rarely hit these windows. Some seeds get triggered faults in addition to the plan's
//! faults. They use separate RNGs, so other seeds are unaffected.

use syncnet::consensus::message::{EntryKind, Record};
use syncnet::storage::log::Append;
use syncnet::types::Span;
use syncnet::util::rng::{Rng, mix};

use super::faults::{FAULT_SALT, Healing};
use super::plan::{Fault, server_id};
use super::storage_workers::DiskStep;
use super::world::{SimEvent, World};

/// The first number for triggered faults. The offset keeps the numbers of the plan's faults stable.
pub const FIRST_TRIGGER_NUMBER: usize = 2_000;

/// The triggered faults. No plan contains them.
const TRIGGERED_FAULTS: [Fault; 5] = [
    Fault::KillAfterOverwrite,
    Fault::IsolateNewLeader,
    Fault::TornBatch,
    Fault::PowerAfterRestart,
    Fault::SyncFailsTwice,
];

/// A trigger armed on a server's log writer.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Trigger {
    /// Kill the server once it has overwritten entries (and synced them, if `synced` is set).
    KillAfterOverwrite { synced: bool },
    /// As soon as the server becomes leader, isolate it for the given duration so that its first entry is not
    /// replicated.
    IsolateNewLeader(Span),
    /// Cut the power between a write and its sync, and lose the first page of that write.
    TearWrite,
    /// Kill the server between a write and its sync, restart it, then cut the power.
    KillBeforeSync,
    /// Fail the next sync, restart the server, then cut the power.
    SyncFails,
}

impl World {
    /// Schedules this seed's triggered faults, if any.
    pub fn schedule_triggers(&mut self) {
        if self.sabotage.is_some() {
            return;
        }
        let mut rng = Rng::new(mix(self.plan.seed ^ 0x4EC1_9E55));
        for number in 0..rng.below(3) {
            let after = rng.between(2_000_000, self.plan.fault_period.0.max(3_000_000));
            let number = FIRST_TRIGGER_NUMBER + number as usize;
            self.schedule_after(Span(after), SimEvent::Trigger(number));
        }
    }

    /// Picks a triggered fault and arms it.
    pub fn next_trigger(&mut self, number: usize) {
        if !self.faults_active || self.only.as_ref().is_some_and(|only| !only.contains(&number)) {
            return;
        }
        let mut rng = Rng::new(mix(self.plan.seed ^ FAULT_SALT).wrapping_add(number as u64)).child();
        let fault = *rng.pick(&TRIGGERED_FAULTS).expect("the list is not empty");
        let span = Span(rng.between(1_000_000, 3_000_000));
        let leader = self.leaders().last().copied();
        let at = match (fault, leader) {
            (Fault::KillAfterOverwrite | Fault::IsolateNewLeader, Some(leader)) => leader,
            _ => *rng.pick(&self.in_service()).expect("a machine in service"),
        };
        self.record_fault(number, fault, at, span);
        self.log_trace(|| format!("triggered fault {number}: {fault:?} on {} for {} ms", server_id(at), span.as_ms()));
        self.fault_rng = rng;
        self.inject_triggered_fault(fault, at, span);
    }

    pub(super) fn inject_triggered_fault(&mut self, fault: Fault, at: usize, span: Span) {
        let synced = self.fault_rng.chance(50);
        let trigger = match fault {
            Fault::KillAfterOverwrite => {
                // The entries that the leader appends while isolated are not replicated, and the other servers continue
                // without it.
                self.separate(&[at], span);
                Trigger::KillAfterOverwrite { synced }
            }
            Fault::IsolateNewLeader => {
                // Kill the leader so that another server is elected. That server is then isolated, and the leader after
                // it overwrites all entries of its term.
                self.kill(at);
                self.schedule_after(Span(span.0 / 2), SimEvent::Heal(Healing::Start(at)));
                for other in (0..self.servers.len()).filter(|&other| other != at) {
                    self.servers[other].trigger = Some(Trigger::IsolateNewLeader(span));
                }
                return;
            }
            Fault::TornBatch => {
                // Stall the disk so that the next batch spans several pages.
                self.servers[at].disk_hangs_until = self.now.after(span);
                Trigger::TearWrite
            }
            Fault::PowerAfterRestart => Trigger::KillBeforeSync,
            Fault::SyncFailsTwice => {
                self.servers[at].disk_hangs_until = self.now.after(span);
                Trigger::SyncFails
            }
            _ => return,
        };
        self.arm_trigger(at, trigger);
    }

    fn arm_trigger(&mut self, at: usize, trigger: Trigger) {
        self.servers[at].durability.reset_overwrite();
        self.servers[at].trigger = Some(trigger);
    }

    /// Cuts the given servers off from all others.
    pub(super) fn separate(&mut self, side: &[usize], span: Span) {
        let others = (0..self.servers.len()).filter(|other| !side.contains(other));
        let cuts: Vec<_> =
            others.flat_map(|other| side.iter().flat_map(move |&at| [(at, other), (other, at)])).collect();
        cuts.iter().for_each(|&(from, to)| self.cut(from, to, true, true));
        self.schedule_after(span, SimEvent::Heal(Healing::Uncut(cuts)));
    }

    /// Fires the new-leader trigger if this append holds a leader's first entry.
    pub fn check_new_leader_trigger(&mut self, at: usize, append: &Append) {
        let Some(Trigger::IsolateNewLeader(span)) = self.servers[at].trigger else {
            return;
        };
        let first = |record: &Record| matches!(record, Record::Entry { entry, .. } if entry.kind == EntryKind::Noop);
        if self.faults_active && self.leaders().contains(&at) && append.records.iter().any(first) {
            for server in &mut self.servers {
                server.trigger.take_if(|trigger| matches!(trigger, Trigger::IsolateNewLeader(_)));
            }
            self.coverage.increment("new leaders isolated");
            // Isolate the server long enough for the other servers to elect a new leader.
            self.separate(&[at], Span(span.0 + 2_500_000));
            self.arm_trigger(at, Trigger::KillAfterOverwrite { synced: true });
        }
    }

    /// After a failed sync, the kernel may or may not drop the dirty pages.
    pub fn maybe_drop_dirty_pages(&mut self, at: usize) {
        let mut rng = Rng::new(mix(self.plan.seed ^ self.now.0 ^ 0xF0E6));
        if rng.chance(50) {
            self.servers[at].disk.disk.forget_unwritten(&mut rng);
            self.servers[at].durability.lossy = true;
        }
    }

    /// Fires the armed trigger if this log writer step matches it. Returns true if the process ended.
    pub fn fire_trigger(&mut self, at: usize, step: DiskStep) -> bool {
        let server = &mut self.servers[at];
        let Some(trigger) = server.trigger else {
            return false;
        };
        let due = match trigger {
            Trigger::IsolateNewLeader(_) => false,
            Trigger::KillAfterOverwrite { synced } => server.durability.has_overwritten(synced),
            Trigger::TearWrite => step == DiskStep::Write && server.durability.pages_unsynced() > 1,
            Trigger::KillBeforeSync | Trigger::SyncFails => {
                step == DiskStep::Write && server.durability.pages_unsynced() > 0
            }
        };
        if !due || !self.faults_active {
            return false;
        }
        server.trigger = None;
        let mut rng = Rng::new(mix(self.plan.seed ^ self.now.0));
        let soon = Span(rng.between(1_000, 20_000));
        let later = Span(soon.0 + rng.between(1_000, 50_000));
        let recovery = Span(later.0 + rng.between(10_000, 500_000));
        match trigger {
            Trigger::IsolateNewLeader(_) => {}
            Trigger::KillAfterOverwrite { .. } => {
                self.coverage.increment("leaders killed after a log overwrite");
                self.kill(at);
                self.schedule_after(soon, SimEvent::Heal(Healing::Start(at)));
            }
            Trigger::TearWrite => {
                self.coverage.increment("batches torn at their first page");
                self.servers[at].disk.disk.lose_first_pages();
                self.power_cut(at);
                self.schedule_after(soon, SimEvent::Heal(Healing::Start(at)));
                // Arm another trigger for the server's next write, which overwrites the truncated end of the log.
                self.servers[at].trigger = Some(Trigger::KillBeforeSync);
            }
            Trigger::KillBeforeSync => {
                self.coverage.increment("power cuts after a restart");
                self.kill(at);
                self.schedule_after(soon, SimEvent::Heal(Healing::Start(at)));
                self.schedule_after(later, SimEvent::PowerCut { server: at });
                self.schedule_after(recovery, SimEvent::Heal(Healing::Start(at)));
            }
            Trigger::SyncFails => {
                self.coverage.increment("power cuts after a failed sync");
                self.servers[at].disk.disk.fail_syncs(1);
                self.schedule_after(Span(2_000_000), SimEvent::PowerCut { server: at });
                self.schedule_after(Span(2_000_000 + recovery.0), SimEvent::Heal(Healing::Start(at)));
                return false;
            }
        }
        true
    }
}
