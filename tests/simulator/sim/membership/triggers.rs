//! Faults at the moments when a membership change is proposed or committed. A change takes only milliseconds, so random
//! faults rarely hit one. Each of these faults has its own RNG and number, so it can be omitted like any other.

use syncnet::model::Membership;
use syncnet::types::Span;
use syncnet::util::rng::{Rng, mix};

use super::MembershipEvent;
use crate::sim::faults::{FAULT_SALT, Healing};
use crate::sim::plan::{Delay, Fault, server_id, server_index};
use crate::sim::world::{SimEvent, World};

/// The first number for these faults.
const FIRST_AIMED_NUMBER: usize = 3_000;
/// The percentages of moments at which a seed may inject a fault.
const RATES: [u64; 4] = [0, 8, 15, 30];
const SPAN: Delay = Delay::new(100_000, 2_500_000);

const AIMED_FAULTS: [Fault; 16] = [
    Fault::OldVotersOnly,
    Fault::NewVotersOnly,
    Fault::NewVotersOnly,
    Fault::OneFollowerOnly,
    Fault::OneFollowerOnly,
    Fault::MissedChanges,
    Fault::Kill,
    Fault::Kill,
    Fault::PowerCut,
    Fault::PowerCutAll,
    Fault::Pause,
    Fault::Stop,
    Fault::Isolate,
    Fault::HungDisk,
    Fault::LostDisk,
    Fault::FlippedBit,
];

/// A fault that is about to hit a change.
#[derive(Clone, Debug)]
pub struct AimedFault {
    number: usize,
    rng: Rng,
    leader: usize,
    old_voters: Vec<usize>,
    new_voters: Vec<usize>,
}

fn voters(membership: &Membership) -> Vec<usize> {
    membership.voters().map(|member| server_index(member.id)).collect()
}

impl World {
    pub(super) fn aim_fault_at_proposal(&mut self, leader: usize, proposed: &Membership) {
        let old_voters = self.oracle.members.current().map(voters).unwrap_or_default();
        self.aim_fault(leader, old_voters, voters(proposed));
    }

    /// May inject a fault while only the leader knows that a change is committed.
    pub fn aim_fault_at_commit(&mut self, leader: usize) {
        let before = self.oracle.members.current_index().previous();
        let both: Vec<_> = self.oracle.members.since(before).map(voters).collect();
        if let [old_voters, new_voters] = &both[..] {
            self.aim_fault(leader, old_voters.clone(), new_voters.clone());
        }
    }

    fn aim_fault(&mut self, leader: usize, old_voters: Vec<usize>, new_voters: Vec<usize>) {
        if !self.faults_active || !self.plan.changes_members() {
            return;
        }
        let number = FIRST_AIMED_NUMBER + self.membership.moments;
        self.membership.moments += 1;
        let mut rng = Rng::new(mix(self.plan.seed ^ FAULT_SALT).wrapping_add(number as u64)).child();
        let rate = RATES[mix(self.plan.seed) as usize % RATES.len()];
        if rng.chance(if old_voters == new_voters { rate / 2 } else { rate * 2 }) {
            // Either before the first message arrives, or during the exchange that follows.
            let delay = if rng.chance(60) { 0 } else { rng.below(2 * (self.plan.link.high + self.plan.sync.high)) };
            let fault = AimedFault { number, rng, leader, old_voters, new_voters };
            self.schedule_after(Span(delay), SimEvent::Membership(MembershipEvent::Fault(fault)));
        }
    }

    pub(super) fn inject_aimed_fault(&mut self, aimed: &AimedFault) {
        let AimedFault { number, leader, ref old_voters, ref new_voters, .. } = *aimed;
        let mut rng = aimed.rng.clone();
        let (fault, span) = (*rng.pick(&AIMED_FAULTS).expect("the list is not empty"), SPAN.draw(&mut rng));
        let other = *rng.pick(&[&old_voters[..], new_voters].concat()).expect("a voter");
        let at = if rng.chance(60) { leader } else { other };
        if !self.faults_active || !self.servers[at].is_in_service() {
            return;
        }
        self.record_fault(number, fault, at, span);
        if self.only.as_ref().is_some_and(|only| !only.contains(&number)) {
            return;
        }
        self.coverage.increment("faults aimed at membership changes");
        self.log_trace(|| format!("fault {number} hits a change by {}: {fault:?}", server_id(leader)));
        self.fault_rng = rng;
        match fault {
            Fault::OldVotersOnly => self.separate(&[&old_voters[..], &[leader]].concat(), span),
            Fault::NewVotersOnly => {
                // Leave the other side as many of the old voters as possible, so that it can elect its own leader.
                let added = new_voters.iter().copied().filter(|voter| !old_voters.contains(voter));
                let side = if new_voters.len() < old_voters.len() { new_voters.clone() } else { added.collect() };
                self.separate(&[&side[..], &[leader]].concat(), span);
            }
            Fault::OneFollowerOnly => {
                self.separate(&[leader, other], Span(span.0 / 4));
                self.schedule_after(Span(4 * self.plan.link.high), SimEvent::PowerCut { server: leader });
                self.schedule_after(span, SimEvent::Heal(Healing::Start(leader)));
            }
            Fault::MissedChanges => self.separate(&[other], span.times(5)),
            _ => self.inject(number, fault, at, span),
        }
    }
}
