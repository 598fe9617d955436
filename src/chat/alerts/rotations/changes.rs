//! Admits and applies the changes that users make to a rotation.

use super::{Override, Rotation};
use crate::chat::alerts::Alerts;
use crate::chat::env::Env;
use crate::limits;
use crate::model::{AlertChange, ErrorCode, Operation, OverridePlan, RotationPlan};
use crate::types::{AccountId, RoomId};

impl Rotation {
    fn add_override(&mut self, accounts: Vec<AccountId>, start_ms: u64, end_ms: Option<u64>) {
        self.overrides.retain(|it| it.end_ms.is_some() || end_ms.is_some());
        self.last_override = self.last_override.saturating_add(1);
        self.overrides.push(Override { number: self.last_override, accounts, start_ms, end_ms });
    }
}

impl Alerts {
    /// Works out the times of a rotation or an override. Only admission may call this.
    pub(crate) fn resolve_times(&self, operation: &mut Operation<'_>, now_ms: u64) -> Result<(), ErrorCode> {
        let Operation::ConfigureAlerts { room, change } = operation else { return Ok(()) };
        let zone = self.rotation(*room).map(|it| it.handovers.zone.as_str());
        match &mut **change {
            AlertChange::Rotation(Some(plan)) => plan.resolve(zone, now_ms)?,
            AlertChange::Override(plan) => plan.resolve(zone.unwrap_or_default(), now_ms),
            _ => {}
        }
        Ok(())
    }

    /// Returns whether an override must be admitted again, because its server did not know the rotation's zone yet.
    pub(in crate::chat) fn lacks_zone(&self, operation: &Operation<'_>) -> bool {
        let Operation::ConfigureAlerts { room, change } = operation else { return false };
        let AlertChange::Override(plan) = &**change else { return false };
        self.rotation(*room).is_some_and(|it| it.handovers.zone != plan.zone)
    }

    /// Returns false if the room has that rotation already. A script may repeat its request in any later shift.
    pub(in crate::chat::alerts) fn set_rotation(
        &mut self,
        env: &Env,
        room: RoomId,
        plan: &RotationPlan,
        accounts: Vec<AccountId>,
    ) -> Result<bool, ErrorCode> {
        let handovers =
            plan.handovers.clone().filter(|it| it.is_valid() && plan.fits()).ok_or(ErrorCode::BadRotation)?;
        if self.rotation(room).is_some_and(|it| it.accounts == accounts && handovers.repeats(&it.handovers)) {
            return Ok(false);
        }
        let (mut overrides, last_override) =
            self.rotations.remove(room).map(|it| (it.overrides, it.last_override)).unwrap_or_default();
        overrides.retain(|it| it.end_ms.is_some());
        let (revision, is_ahead) = (env.clock.lamport, handovers.first_ms() > env.clock.time_ms);
        let mut rotation = Rotation {
            handovers,
            accounts,
            overrides,
            last_override,
            revision,
            due_ms: 0,
            absent: Vec::new(),
            vacant_since: None,
        };
        // If no one is on call, the first user starts early.
        if is_ahead && !self.on_call(room).is_empty() {
            rotation.add_override(self.on_call(room).to_vec(), env.clock.time_ms, None);
        }
        self.rotations.insert(room, rotation);
        Ok(true)
    }

    /// Keeps these users on call until the next handover, if the room has a rotation.
    pub(in crate::chat::alerts) fn override_turn(&mut self, env: &Env, room: RoomId, accounts: &[AccountId]) {
        self.rotations.change(env, room, |it| it.add_override(accounts.to_vec(), env.clock.time_ms, None));
    }

    /// Returns false if it only repeats the latest override.
    pub(in crate::chat::alerts) fn plan_override(
        &mut self,
        env: &Env,
        room: RoomId,
        plan: &OverridePlan,
        accounts: Vec<AccountId>,
    ) -> Result<bool, ErrorCode> {
        let overrides = &self.rotation(room).ok_or(ErrorCode::NoRotation)?.overrides;
        let times = plan.times.clone().filter(|_| plan.fits()).ok_or(ErrorCode::BadOverride)?;
        let start = |start_ms: u64| start_ms.max(env.clock.time_ms);
        if overrides.last().is_some_and(|it| {
            (&it.accounts, start(it.start_ms), it.end_ms) == (&accounts, start(times.start), Some(times.end))
        }) {
            return Ok(false);
        }
        if overrides.iter().filter(|it| it.end_ms.is_some()).count() >= limits::OVERRIDES_MAX {
            return Err(ErrorCode::OverridesFull);
        }
        self.rotations.change(env, room, |it| it.add_override(accounts, times.start, Some(times.end)));
        Ok(true)
    }

    pub(in crate::chat::alerts) fn remove_override(
        &mut self,
        env: &Env,
        room: RoomId,
        number: u32,
    ) -> Result<(), ErrorCode> {
        let overrides = &self.rotation(room).ok_or(ErrorCode::NoRotation)?.overrides;
        let at = overrides.iter().position(|it| it.number == number).ok_or(ErrorCode::NoSuchOverride)?;
        self.rotations.change(env, room, |rotation| drop(rotation.overrides.remove(at)));
        Ok(())
    }
}
