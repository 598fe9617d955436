//! Applies changes to a room's alert settings, such as its escalation steps and users on call.

use serde::{Deserialize, Serialize};

use super::Alerts;
use crate::chat::access::Access;
use crate::chat::env::Env;
use crate::chat::messages::Messages;
use crate::chat::operation::{Author, ON_CALL, OperationContext};
use crate::limits;
use crate::model::{AlertChange, ErrorCode, MonitorChange, Name, ON_CALL_NAME, PagingPolicy, Threshold};
use crate::types::{AccountId, RoomId, SessionId};

/// The order of the fields is part of the checkpoint format.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(crate) struct EscalationPolicy {
    /// For how long an alert is untaken, and whom to notify then. Not empty, and in ascending order of time.
    pub steps: Vec<(u64, Vec<AccountId>)>,
    pub repeat_ms: Option<u64>,
}

impl EscalationPolicy {
    pub(super) fn is_valid(&self) -> bool {
        let delay_max = limits::ESCALATION_DELAY_RANGE.1.as_ms();
        (1..=limits::ESCALATION_STEPS_MAX).contains(&self.steps.len())
            && self
                .steps
                .iter()
                .all(|(ms, accounts)| *ms <= delay_max && accounts.len() <= limits::ESCALATION_USERS_MAX)
            && self.repeat_ms.is_none_or(|ms| ms <= delay_max)
    }
}

impl Alerts {
    pub(crate) fn escalation(&self, room: RoomId) -> Option<&EscalationPolicy> {
        self.policies.get(&room)
    }

    pub(crate) fn on_call(&self, room: RoomId) -> &[AccountId] {
        self.users_on_call.get(&room).map_or(&[], Vec::as_slice)
    }

    /// Returns those of the accounts that can read the room, each once, with the users on call in place of `ON_CALL`. An
    /// item that is never shown could evict others, which would reveal activity in a private room.
    pub(crate) fn readers_among(&self, access: Access<'_>, room: RoomId, accounts: &[AccountId]) -> Vec<AccountId> {
        let Some(room) = access.rooms.get(room) else { return Vec::new() };
        let mut readers = Vec::new();
        for account in accounts {
            let named = if *account == ON_CALL { self.on_call(room.id) } else { std::slice::from_ref(account) };
            for &account in named.iter().filter(|account| access.can_read(**account, room)) {
                readers.extend(Some(account).filter(|account| !readers.contains(account)));
            }
        }
        readers
    }

    /// Changes a room's alert settings. Returns false if there is nothing to tell the room.
    pub(in crate::chat) fn change_settings(
        &mut self,
        access: Access<'_>,
        messages: &Messages,
        &OperationContext { session: id, author: Author { owner, .. }, .. }: &OperationContext<'_>,
        room: RoomId,
        change: &AlertChange,
    ) -> Result<bool, ErrorCode> {
        match change {
            AlertChange::Escalation { steps, repeat_ms } => self.set_escalation(access, id, room, steps, *repeat_ms)?,
            AlertChange::OnCall(users) => {
                let accounts = readers_named(access, room, users, false)?;
                // A script that follows a rotation repeats its request.
                if accounts == self.on_call(room) {
                    return Ok(false);
                }
                self.override_turn(access.env, room, &accounts);
                self.hand_over(access.env, room, accounts);
            }
            _ if change.changes_shifts() && access.env.level < change.level() => return Err(ErrorCode::NotYet),
            AlertChange::Rotation(plan) => {
                check_account_and_room(access, id, room)?;
                let Some(plan) = plan else { return Ok(self.rotations.remove(room).is_some()) };
                let places = plan.users.chunks(1).map(|user| readers_named(access, room, user, false));
                return self.set_rotation(access.env, room, plan, places.collect::<Result<Vec<_>, _>>()?.concat());
            }
            AlertChange::Override(plan) => {
                return self.plan_override(access.env, room, plan, readers_named(access, room, &plan.users, false)?);
            }
            AlertChange::RemoveOverride(number) => self.remove_override(access.env, room, *number)?,
            AlertChange::Threshold(_) | AlertChange::TakeLimit(_) if !access.env.has_paging_policies() => {
                return Err(ErrorCode::NotYet);
            }
            AlertChange::Threshold(priority) => {
                check_account_and_room(access, id, room)?;
                self.set_policy(access.env, room, PagingPolicy { threshold: Threshold(*priority), ..self.policy(room) })
            }
            AlertChange::TakeLimit(ms) => {
                check_account_and_room(access, id, room)?;
                self.set_policy(access.env, room, PagingPolicy { take_limit_ms: *ms, ..self.policy(room) })
            }
            AlertChange::Monitor(name, change) => {
                self.change_monitor(access, messages, owner, (room, name), *change, None)?
            }
            AlertChange::MonitorSenders(name, users) => self.set_senders(access, owner, (room, name), users)?,
            AlertChange::ResumeMonitor(name, next) => {
                self.change_monitor(access, messages, owner, (room, name), MonitorChange::Resume, Some(*next))?
            }
            AlertChange::MonitorCron { name, schedule, grace_ms, next } => {
                self.schedule_monitor(access, owner, (room, name), (schedule, *next), *grace_ms)?
            }
        }
        Ok(true)
    }

    pub(super) fn set_on_call(&mut self, room: RoomId, accounts: Vec<AccountId>) {
        self.users_on_call.remove(&room);
        self.users_on_call.extend((!accounts.is_empty()).then_some((room, accounts)));
    }

    fn set_escalation(
        &mut self,
        access: Access<'_>,
        id: SessionId,
        room: RoomId,
        steps: &[(u64, Vec<Name>)],
        repeat_ms: Option<u64>,
    ) -> Result<(), ErrorCode> {
        check_account_and_room(access, id, room)?;
        let resolved = steps.iter().map(|(after_ms, users)| Ok((*after_ms, readers_named(access, room, users, true)?)));
        self.store_escalation(access.env, room, resolved.collect::<Result<_, ErrorCode>>()?, repeat_ms);
        Ok(())
    }

    pub(super) fn store_escalation(
        &mut self,
        env: &Env,
        room: RoomId,
        steps: Vec<(u64, Vec<AccountId>)>,
        repeat_ms: Option<u64>,
    ) {
        // A step that has notified its users stays done only if neither it nor an earlier one has changed.
        let old = self.escalation(room).map_or(&[][..], |policy| &policy.steps);
        if old != steps {
            let kept = old.iter().zip(&steps).take_while(|(old, new)| old == new).count() as u8;
            for id in self.table.in_room(room).collect::<Vec<_>>() {
                self.table.paging_mut(id).into_iter().for_each(|it| it.steps_done = it.steps_done.min(kept));
            }
        }
        if steps.is_empty() {
            self.policies.remove(&room);
        } else {
            self.policies.insert(room, EscalationPolicy { steps, repeat_ms });
        }
        self.reschedule_escalations(env, room);
    }

    pub(in crate::chat) fn reschedule_all(&mut self, env: &Env) {
        for room in self.policies.keys().copied().collect::<Vec<_>>() {
            self.reschedule_escalations(env, room);
        }
    }

    /// Reschedules the escalations of a room after its policy has changed.
    fn reschedule_escalations(&mut self, env: &Env, room: RoomId) {
        for id in self.table.in_room(room).collect::<Vec<_>>() {
            self.update(env, id, |_| {});
        }
    }
}

/// Checks that the room exists and that the session has an account. A guest must not change how a room pages, even if the room
/// has no owner.
fn check_account_and_room(access: Access<'_>, id: SessionId, room: RoomId) -> Result<(), ErrorCode> {
    access.account_of(id)?;
    access.rooms.get(room).map(drop).ok_or(ErrorCode::NoSuchRoom)
}

/// Returns the accounts with these names, each once. All must be able to read the room.
fn readers_named(
    access: Access<'_>,
    room: RoomId,
    users: &[Name],
    allows_on_call: bool,
) -> Result<Vec<AccountId>, ErrorCode> {
    let room = access.rooms.get(room).ok_or(ErrorCode::NoSuchRoom)?;
    let mut accounts = Vec::new();
    for user in users {
        let is_group = allows_on_call && access.env.has_alerting() && *user.folded == *ON_CALL_NAME;
        let account = match access.accounts.named(&user.folded) {
            Some(account) if access.can_read(account.id, room) => account.id,
            Some(account) if is_group && account.is_suspended && access.env.has_paging() => ON_CALL,
            Some(_) => return Err(ErrorCode::NotReader),
            None if is_group => ON_CALL,
            None => return Err(ErrorCode::NoSuchAccount),
        };
        accounts.extend(Some(account).filter(|account| !accounts.contains(account)));
    }
    Ok(accounts)
}
