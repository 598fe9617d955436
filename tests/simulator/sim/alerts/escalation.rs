//! The escalation of the first room, which depends on the seed, and the schedule that the manual gives for it.

use syncnet::internals::AlertChange;
use syncnet::model::{Name, Operation};
use syncnet::types::RoomId;

use super::USERS;

const FIRST_MS: u64 = 4_000;
const FIRST_USERS: [usize; 2] = [1, 2];
/// The second step notifies the users on call.
const SECOND_MS: u64 = 7_000;
const REPEAT_MS: u64 = 2_000;
const REPEATS_MAX: usize = 20;

#[derive(Clone, Copy, Debug, Default, PartialEq)]
pub enum Policy {
    #[default]
    OneStep,
    TwoSteps,
    Repeating,
}

impl Policy {
    pub fn of(seed: u64) -> Policy {
        [Policy::OneStep, Policy::TwoSteps, Policy::Repeating][(seed % 3) as usize]
    }

    pub fn operation(self, room: RoomId) -> Operation<'static> {
        let users: Vec<Name> = FIRST_USERS.map(|user| USERS[user].into()).into();
        if self == Policy::OneStep {
            return Operation::SetEscalation { room, after_ms: FIRST_MS, users };
        }
        let steps = vec![(FIRST_MS, users), (SECOND_MS, vec!["OnCall".into()])];
        let repeat_ms = (self == Policy::Repeating).then_some(REPEAT_MS);
        Operation::ConfigureAlerts { room, change: AlertChange::Escalation { steps, repeat_ms }.into() }
    }

    /// Returns when the next escalation is due, after `count` of them. `last_at` is the time of the last one.
    pub fn due_at(self, count: usize, untaken_at: u64, last_at: u64) -> Option<u64> {
        match (count, self) {
            (0, _) => Some(untaken_at + FIRST_MS),
            (1, Policy::TwoSteps | Policy::Repeating) => Some(untaken_at + SECOND_MS),
            (_, Policy::Repeating) if count < 2 + REPEATS_MAX => Some(last_at + REPEAT_MS),
            _ => None,
        }
    }

    /// Returns an upper bound of the time from opening an alert to its last escalation.
    pub fn duration_ms(self) -> u64 {
        2 * SECOND_MS + if self == Policy::Repeating { REPEATS_MAX as u64 * REPEAT_MS } else { 0 }
    }

    /// Returns whom an escalation names, given its text.
    pub fn users(text: &str, on_call: &[usize]) -> Vec<usize> {
        let text = text.replace(" since it became worse", "").replace(" since its take ended", "");
        let is_after = |ms: u64| text.contains(&format!(" for {}s: ", ms / 1000));
        match () {
            () if is_after(FIRST_MS) => FIRST_USERS.into(),
            () if is_after(SECOND_MS) => on_call.into(),
            () => (0..USERS.len()).filter(|user| FIRST_USERS.contains(user) || on_call.contains(user)).collect(),
        }
    }

    /// Returns the time that the text of an escalation must state, after `count` of them.
    pub fn stated_ms(count: usize) -> u64 {
        count.checked_sub(1).map_or(FIRST_MS, |repeats| SECOND_MS + repeats as u64 * REPEAT_MS)
    }
}
