//! Releases the alerts of users who can no longer read their rooms, and passes their duties on.
//!
//! The leader releases each alert with a command of its own, because clients learn of a release from the room's events.

use std::collections::{BTreeMap, BTreeSet};

use super::Alerts;
use super::paging_state::AlertEvent;
use super::table::{AlertId, Status};
use crate::chat::access::Access;
use crate::chat::accounts::Accounts;
use crate::chat::actor::KeyId;
use crate::chat::env::{Env, Owner};
use crate::types::{AccountId, RoomId, Seq};

impl Alerts {
    /// Returns the open alerts of one room or of all that an account has taken, each with that account.
    pub(in crate::chat) fn taken(&self, room: Option<RoomId>) -> impl Iterator<Item = (AlertId, AccountId)> {
        let open = self.table.open_after((room.unwrap_or_default(), Seq(0)));
        open.take_while(move |(id, _)| room.is_none_or(|room| room == id.0))
            .filter_map(|(id, alert)| Some((id, alert.paging.take.account.filter(|_| alert.status == Status::Open)?)))
    }

    /// Follows a change of the readers of one room or of any.
    pub(in crate::chat) fn review_readers(&mut self, access: Access<'_>, room: Option<RoomId>) {
        self.review_assignees(access, room);
        self.rotations.review(access, room);
    }

    /// Finds the abandoned alerts of one room or of all again.
    pub(in crate::chat) fn review_assignees(&mut self, access: Access<'_>, room: Option<RoomId>) {
        let can_read = |(room, _), account| access.rooms.get(room).is_some_and(|it| access.can_read(account, it));
        let found = Vec::from_iter(self.taken(room).filter(|(id, it)| !can_read(*id, *it)).map(|(id, _)| id));
        self.abandoned.retain(|id| room.is_some_and(|room| room != id.0));
        self.abandoned.extend(found);
    }

    /// Keeps the abandoned alerts current after one has changed. Its assignee may have passed to another.
    pub(in crate::chat) fn review_alert(&mut self, access: Access<'_>, id: AlertId) {
        if self.abandoned.contains(&id) {
            self.review_assignees(access, Some(id.0));
        }
    }

    /// Returns the alerts that the leader must release, each with its latest message.
    pub(in crate::chat) fn due_releases(&self) -> impl Iterator<Item = (AlertId, Seq)> {
        self.abandoned.iter().filter_map(|id| Some((*id, self.table.get(*id)?.seq)))
    }

    /// Returns false if the alert is no longer abandoned.
    pub(in crate::chat) fn release_abandoned(&mut self, env: &Env, id: AlertId) -> bool {
        let Some(mut alert) = self.abandoned.take(&id).and_then(|id| self.table.remove(id)) else { return false };
        alert.release(env);
        self.store(env, id, alert);
        self.table.note(id, AlertEvent::Released);
        true
    }

    /// Returns the rooms in which an account is on call or has shifts.
    pub(in crate::chat) fn rooms_on_call(&self, account: AccountId) -> impl Iterator<Item = RoomId> {
        let now = self.users_on_call.iter().filter(|(_, users)| users.contains(&account)).map(|(room, _)| *room);
        let later = self.rotations.all().iter().filter(|(_, it)| it.members().any(|member| member == account));
        BTreeSet::from_iter(now.chain(later.map(|(room, _)| *room))).into_iter()
    }

    pub(in crate::chat) fn rooms_escalating_to(&self, account: AccountId) -> impl Iterator<Item = RoomId> {
        let policies = self.policies.iter();
        policies.filter(move |(_, it)| it.steps.iter().any(|step| step.1.contains(&account))).map(|(room, _)| *room)
    }

    /// Returns the room of each monitor that accepts the pings of a user, and of no one else who can still send them.
    pub(in crate::chat) fn monitors_limited_to(
        &self,
        accounts: &Accounts,
        user: AccountId,
    ) -> impl Iterator<Item = RoomId> {
        let limited =
            self.monitors.after(Default::default()).filter(move |(_, it)| it.senders().depend_on(accounts, user));
        limited.map(|((room, _), _)| *room)
    }

    /// Returns the rooms in which each of these bots, given with its account, has an open alert or was the last to ping a monitor. A
    /// monitor whose pings all precede feature level 9 counts for every bot of its creator.
    pub(in crate::chat) fn rooms_of_bots(
        &self,
        bots: &BTreeMap<KeyId, AccountId>,
    ) -> BTreeMap<KeyId, BTreeSet<RoomId>> {
        let (mut rooms, mut unattributed) = (BTreeMap::<_, BTreeSet<_>>::new(), BTreeSet::new());
        if bots.is_empty() {
            return rooms;
        }
        let alerts = self.table.open_after(Default::default()).map(|((room, _), alert)| (alert.author, room));
        let monitors = self.monitors.after(Default::default()).map(|((room, _), monitor)| {
            let last = monitor.senders().last().map(|sender| sender.author.id);
            unattributed.extend((last.is_none() && monitor.last_ping_ms.is_some()).then_some((monitor.owner, *room)));
            (last, *room)
        });
        for (author, room) in
            alerts.chain(monitors).filter_map(|(it, room)| Some((it.filter(|it| bots.contains_key(it))?, room)))
        {
            rooms.entry(author).or_default().insert(room);
        }
        for (author, owner) in bots.iter().map(|(author, account)| (*author, Owner::Account(*account))) {
            let own = unattributed.range((owner, RoomId(0))..=(owner, RoomId(u64::MAX)));
            rooms.entry(author).or_default().extend(own.map(|(_, room)| *room));
        }
        rooms
    }

    /// Replaces a user on call, in the rotation and in the escalation steps of a room.
    pub(in crate::chat) fn replace_user(&mut self, env: &Env, room: RoomId, [old, new]: [AccountId; 2]) {
        let replace = |users: &[AccountId]| {
            let kept = users.iter().filter(|user| **user != old || !users.contains(&new));
            Vec::from_iter(kept.map(|user| if *user == old { new } else { *user }))
        };
        if self.on_call(room).contains(&old) {
            self.hand_over(env, room, replace(self.on_call(room)));
        }
        self.rotations.replace_user(env, room, [old, new]);
        if let Some(policy) = self.escalation(room) {
            let steps = policy.steps.iter().map(|(after_ms, users)| (*after_ms, replace(users))).collect();
            self.store_escalation(env, room, steps, policy.repeat_ms);
        }
    }
}
