//! Tests of pages, for what the simulator's paging mix does not reach.

use super::*;
use crate::chat::alerts::paging::Phase;
use crate::chat::delivery::receipts::Receipt;
use crate::chat::delivery::slots::SlotSet;
use crate::chat::delivery::{DeliveryCommand, DestinationChange};
use crate::chat::env::Owner;
use crate::chat::tests::restore::restored;
use crate::model::{AlertChange, Amendment, DestinationId, Ping, PingSignal, RoomChange, RoomRole, Target};
use crate::types::FeatureLevel;
use crate::util::table_size::shrink_tables;

pub(super) const DEADLINE_MS: u64 = limits::PAGE_DEADLINE.as_ms();

/// Bob has a pager.
pub(super) fn with_pager() -> (TestLog, [SessionId; 3]) {
    let (mut log, sessions) = at_level_8();
    log.change_pager(add_pager());
    log.raise_to_paging();
    (log, sessions)
}

pub(super) fn add_pager() -> DestinationChange {
    DestinationChange::Add(Target::Endpoint { name: "pager".into(), recipient: String::new() }, 3)
}

pub(super) fn escalation(room: RoomId, steps: &[(u64, &str)]) -> Operation<'static> {
    let steps = steps.iter().map(|(after_ms, user)| (*after_ms, vec![name(user)])).collect();
    Operation::ConfigureAlerts { room, change: AlertChange::Escalation { steps, repeat_ms: None }.into() }
}

impl TestLog {
    fn raise_to_paging(&mut self) {
        self.apply(&Command::Leader(LeaderCommand::Raise { level: FeatureLevel::PAGING }));
    }

    pub(super) fn change_pager(&mut self, change: DestinationChange) {
        self.change(Actor::Key(key(2)), "bob", Change::Destination(change)).0.unwrap();
    }

    pub(super) fn find_or_create(&mut self, session: SessionId, room: &str, or_find: bool) -> RoomId {
        match self.perform(session, Operation::Create { room: name(room), or_find }) {
            Outcome::Room { room, .. } => room,
            other => panic!("{other:?}"),
        }
    }

    pub(super) fn alert_in(&mut self, session: SessionId, room: RoomId, key: &str) {
        let Operation::Notify { notice, .. } = notice(key, 4) else { unreachable!() };
        self.perform(session, Operation::Notify { room, notice, dedup: None });
    }

    /// Returns the receipts that Bob's pager has yet to give.
    pub(super) fn due_calls(&self) -> Vec<Receipt> {
        let (_, pager) = self.state.destinations().all().next().unwrap();
        let pages = self.state.destinations().pages().changed_after(pager.paging.progress.cursor);
        let calls = pages
            .filter(|(_, it)| it.phase.is_calling())
            .filter_map(|(id, it)| Some((id, it.call_for(self.state.unread(), pager)?.0)));
        calls
            .filter(|(_, call)| call.accepted.count() == 0)
            .map(|(page, call)| Receipt { page, id: call.id, is_accepted: true })
            .collect()
    }

    pub(super) fn accept(&mut self, receipt: Receipt) {
        let mut slots = SlotSet::default();
        slots.insert(0);
        self.apply(&Command::Server(ServerCommand::Delivery(DeliveryCommand::Receipts(vec![(receipt, slots)]))));
    }

    /// Applies the escalations that are due, and returns the first word of each.
    fn named_after(&mut self, ms: u64) -> Vec<String> {
        self.age_ms += ms;
        let mut named = Vec::new();
        for command in self.state.due(self.age_ms, 100) {
            if let Command::Leader(LeaderCommand::Escalate { text, .. }) = command.bare() {
                named.extend(text.split(' ').next().map(str::to_string));
                assert_eq!(self.apply(&command).items.len(), 1);
            }
        }
        named
    }
}

#[test]
fn an_upgrade_makes_no_call_and_remembers_who_has_taken_an_alert() {
    let (mut log, [ann, _, cy]) = at_level_8();
    log.change_pager(add_pager());
    ["a", "b"].into_iter().for_each(|key| log.alert_in(ann, LOBBY, key));
    log.amend(cy, LOBBY, 1, Amendment::Taken);
    log.raise_to_paging();
    assert_eq!((log.due_calls(), log.notices_after(DEADLINE_MS)), (vec![], vec![]));
    log.perform(ann, notice("a", 5));
    let (_, page) = log.state.destinations().pages().of((LOBBY, Seq(1))).unwrap();
    assert_eq!(Vec::from_iter(page.responsible()), [log.account("cy").id]);
}

#[test]
fn a_changed_escalation_runs_its_overdue_steps_and_repeats_no_unchanged_one() {
    let (mut log, [ann, ..]) = with_pager();
    let room = log.find_or_create(ann, "ops", false);
    log.perform(ann, escalation(room, &[(1_000, "bob")]));
    log.alert_in(ann, room, "a");
    assert_eq!(log.named_after(5_000), ["@bob"]);
    log.perform(ann, escalation(room, &[(1_000, "bob"), (2_000, "ann")]));
    assert_eq!([log.named_after(0), log.named_after(0)].concat(), ["@ann"]);
    for user in ["cy", "bob"].repeat(limits::ESCALATIONS_PER_ALERT_MAX) {
        log.perform(ann, escalation(room, &[(2_000, user)]));
        assert_eq!(log.named_after(0), [format!("@{user}")]);
    }
}

#[test]
fn a_room_that_has_lost_its_last_destination_is_told_until_a_moderator_accepts_that() {
    let (mut log, [ann, ..]) = with_pager();
    let (room, unrelated) =
        (log.find_or_create(ann, "ops", false), log.open_private_room(ann, Some("own"), &[]).unwrap());
    log.change(Actor::Operator, "bob", Change::Delete { account: log.account("bob").id }).0.unwrap();
    [(room, "a"), (room, "b"), (unrelated, "c")].into_iter().for_each(|(room, key)| log.alert_in(ann, room, key));
    assert_eq!(log.notices_after(DEADLINE_MS - 10_000), [""; 0]);
    assert!(
        matches!(&log.notices_after(10_000)[..], [text] if text.starts_with("NOT PAGED: 2 alerts from ann: @all "))
    );
    log.perform(ann, escalation(room, &[]));
    log.alert_in(ann, room, "d");
    assert_eq!(log.notices_after(DEADLINE_MS), [""; 0]);
}

#[test]
fn a_lost_destination_is_still_missed_after_its_owner_has_left_the_room() {
    let (mut log, [ann, ..]) = with_pager();
    let room = log.open_private_room(ann, Some("db"), &["bob"]).unwrap();
    log.change_pager(DestinationChange::Remove(DestinationId(1)));
    log.set_role(ann, room, "bob", None);
    log.alert_in(ann, room, "a");
    assert_eq!(log.notices_after(DEADLINE_MS).len(), 1);
}

#[test]
fn a_new_destination_gets_neither_the_calls_nor_the_receipts_of_its_slot() {
    let (mut log, [ann, ..]) = with_pager();
    log.alert_in(ann, LOBBY, "a");
    let receipt = log.due_calls()[0];
    log.change_pager(DestinationChange::Remove(DestinationId(1)));
    log.change_pager(add_pager());
    log.accept(receipt);
    assert_eq!((log.due_calls(), log.notices_after(DEADLINE_MS).len()), (vec![], 1));
}

#[test]
fn a_restore_skips_the_pending_calls_and_a_takeover_resumes_them() {
    let (mut log, [ann, ..]) = with_pager();
    ["a", "b"].into_iter().for_each(|key| log.alert_in(ann, LOBBY, key));
    let [accepted, pending] = log.due_calls()[..] else { panic!() };
    log.accept(accepted);
    log.apply(&restored(1_000, false));
    assert_eq!(log.due_calls(), []);
    log.apply(&Command::Server(ServerCommand::Delivery(DeliveryCommand::Rewind(vec![(DestinationId(1), Lamport(0))]))));
    assert_eq!(log.due_calls(), [pending]);
}

#[test]
fn a_flood_evicts_only_its_senders_pages_and_items_and_its_room_is_told() {
    shrink_tables(Some(16));
    let (mut log, [ann, _, cy]) = with_pager();
    let ping = |log: &mut TestLog, session, monitor: &str| {
        let ping = Ping {
            every_ms: Some(86_400_000),
            ..Ping::new(monitor, PingSignal::Failure { exit_code: None, output: "".into() })
        };
        log.perform(session, Operation::Ping { room: LOBBY, ping: ping.into() });
        log.notices_after(0);
    };
    ping(&mut log, ann, "backup");
    let (backup, noisy) = (log.due_calls()[0], log.find_or_create(cy, "noisy", false));
    log.alert_in(cy, noisy, "displaced");
    for n in 0..40 {
        ping(&mut log, cy, &format!("job{n}"));
        log.alert_in(cy, LOBBY, &format!("key{n}"));
    }
    assert!(log.due_calls().contains(&backup));
    assert!(
        log.state
            .unread()
            .inbox()
            .all()
            .any(|(_, id, it)| (id, it.owner) == (backup.id, Owner::Account(log.account("ann").id)))
    );
    let pages = log.state.destinations().pages();
    assert!(
        pages.of((noisy, Seq(1))).is_none()
            && pages.changed_after(Lamport(0)).any(|(_, it)| it.phase == Phase::Unlisted)
    );
    assert_eq!(log.notices_after(DEADLINE_MS).len(), 2);
}

#[test]
fn senders_follow_a_renamed_room_that_handles_alerts_until_its_name_is_used_again() {
    let (mut log, [ann, bob, cy]) = with_pager();
    let [ops, chat] = ["ops", "chat"].map(|room| log.find_or_create(ann, room, false));
    log.perform(ann, escalation(ops, &[(1_000, "bob")]));
    for (room, new) in [(ops, "sre"), (ops, "platform"), (chat, "talk")] {
        log.perform(ann, Operation::Change { room, change: RoomChange::Name(name(new)) });
    }
    assert_eq!(["ops", "sre"].map(|room| log.find_or_create(bob, room, true)), [ops; 2]);
    assert!(matches!(log.join(bob, "ops").0, Outcome::Room { room, .. } if room == ops));
    log.set_role(ann, ops, "cy", Some(RoomRole::Banned));
    assert!(matches!(log.join(cy, "ops").0, Outcome::Refused(_)));
    assert_ne!(log.find_or_create(bob, "chat", true), chat);
    let new = log.find_or_create(ann, "ops", false);
    assert!(new != ops && log.find_or_create(bob, "ops", true) == new);
}
