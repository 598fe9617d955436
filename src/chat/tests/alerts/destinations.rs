//! Tests of destinations. The simulator compares their deliveries with a reference model.

use super::*;
use crate::chat::delivery::changes::sender_of;
use crate::chat::delivery::due_items::backlog;
use crate::chat::delivery::{DeliveryCommand, DestinationChange, Progress, Status};
use crate::chat::tests::accounts::new_key;
use crate::chat::tests::restore::restored;
use crate::model::{DestinationId, PushSubscription, SecretString, Target, VapidKey};

fn push(number: u8) -> Target {
    Target::Push(PushSubscription { endpoint: SecretString(number.to_string()), ..PushSubscription::default() }.into())
}

fn pager(number: u8) -> Target {
    Target::Endpoint { name: "pager".into(), recipient: number.to_string() }
}

impl TestLog {
    fn attach(&mut self, with: u8, target: Target) -> Result<(), ErrorCode> {
        self.change(Actor::Key(key(with)), "ann", Change::Destination(DestinationChange::Add(target, 3))).0
    }

    fn log_in_ann(&mut self, n: u8) {
        self.age_ms += 1000;
        let (account, generation) = (self.account("ann").id, self.account("ann").generation);
        self.change(Actor::Anonymous, "ann", Change::AddKey { account, generation, key: new_key(n) }).0.unwrap();
    }

    fn targets(&self) -> Vec<Target> {
        self.state.destinations().all().map(|(_, it)| it.target.clone()).collect()
    }

    fn record(&mut self, command: DeliveryCommand) {
        self.apply(&Command::Server(ServerCommand::Delivery(command)));
    }

    fn due_count(&self) -> usize {
        let (_, destination) = self.state.destinations().all().next().unwrap();
        backlog(
            self.state.page_inputs(),
            self.state.message_tables(),
            destination,
            (destination.progress.cursor, self.state.unread().latest_item(self.state.env())),
            0,
        )
        .items
        .len()
    }
}

#[test]
fn a_subscription_ends_with_its_login_and_an_endpoint_only_with_a_revocation() {
    let (mut log, [_, bob, _]) = at_level_8();
    let account = log.account("ann").id;
    for n in [11, 12] {
        log.log_in_ann(n);
        [push(n), pager(n)].into_iter().for_each(|target| log.attach(n, target).unwrap());
    }
    log.change(Actor::Key(key(11)), "ann", Change::LogOut { account }).0.unwrap();
    log.change(Actor::Operator, "ann", Change::RevokeKeys { account, keys: vec![key(12)] }).0.unwrap();
    assert_eq!(log.targets(), [pager(11)]);
    log.perform(bob, notice("disk", 5));
    assert_eq!(log.due_count(), 1);
    log.change(Actor::Operator, "ann", Change::PasswordAndRevoke { account, hash: None }).0.unwrap();
    assert_eq!(log.targets(), []);
}

#[test]
fn a_login_with_a_subscription_is_evicted_last() {
    let (mut log, _) = at_level_8();
    log.log_in_ann(11);
    log.attach(11, push(1)).unwrap();
    (12..=12 + limits::KEYS_PER_ACCOUNT_MAX as u8).for_each(|n| log.log_in_ann(n));
    assert_eq!([11, 12].map(|n| log.state.accounts().key(&key(n)).is_some()), [true, false]);
    assert_eq!(log.targets(), [push(1)]);
}

#[test]
fn a_full_account_makes_room_only_by_dropping_an_expired_subscription() {
    let (mut log, _) = at_level_8();
    [push(0), push(1)].into_iter().chain((1..8).map(pager)).for_each(|target| log.attach(1, target).unwrap());
    assert_eq!(log.attach(1, pager(8)), Err(ErrorCode::DestinationsFull));
    assert_eq!(log.attach(1, pager(7)), Ok(()), "it exists");
    let expired = Progress { status: Status { is_expired: true, ..Status::default() }, ..Progress::default() };
    log.record(DeliveryCommand::Progress(ServerId::new("a").unwrap(), vec![(DestinationId(2), expired)]));
    log.attach(1, pager(8)).unwrap();
    assert_eq!(log.targets(), Vec::from_iter((1..=8).map(pager)));
}

#[test]
fn a_restore_pauses_delivery_and_revoking_credentials_replaces_the_key() {
    let (mut log, [_, bob, _]) = at_level_8();
    let vapid = |n| DeliveryCommand::Key(VapidKey { public: vec![n], private: vec![n] }.into());
    let public = |log: &TestLog| log.state.destinations().shared().key.as_ref().map(|key| key.public[0]);
    [1, 2].into_iter().for_each(|n| log.record(vapid(n)));
    log.attach(1, pager(1)).unwrap();
    log.perform(bob, notice("disk", 5));
    assert_eq!((public(&log), log.due_count(), log.state.env().is_delivery_paused()), (Some(1), 1, false));
    log.apply(&restored(1000, false));
    assert_eq!((public(&log), log.due_count(), log.state.env().is_delivery_paused()), (Some(1), 0, true));
    log.apply(&restored(2000, true));
    assert_eq!((public(&log), log.targets()), (None, Vec::new()));
}

#[test]
fn an_alert_that_the_full_table_cannot_list_is_still_due() {
    crate::util::table_size::shrink_tables(Some(8));
    let (mut log, [_, bob, _]) = at_level_8();
    log.attach(1, pager(1)).unwrap();
    (0..8).for_each(|n| _ = log.perform(bob, notice(&n.to_string(), 5)));
    assert!(log.open_alerts().len() < 8);
    assert_eq!(log.due_count(), 8);
}

#[test]
fn the_lease_of_a_sender_ends_by_the_log_age() {
    let ((mut log, [ann, ..]), sender) = (at_level_8(), ServerId::new("a").unwrap());
    log.attach(1, pager(1)).unwrap();
    log.record(DeliveryCommand::HandOver(sender, vec![DestinationId(1)]));
    for expected in [Some(sender), None] {
        log.age_ms += limits::SENDER_LEASE.as_ms() * 2 / 3;
        log.touch(ann);
        assert_eq!(sender_of(log.state.env(), log.state.destinations().get(DestinationId(1)).unwrap()), expected);
    }
}

#[test]
fn an_item_counts_as_dropped_as_soon_as_a_trim_hides_it() {
    let (mut log, [_, bob, _]) = at_level_8();
    log.attach(1, pager(1)).unwrap();
    log.perform(bob, notice("disk", 5));
    let (item, index) = (log.state.unread().latest_item(log.state.env()), log.state.applied());
    log.apply(&Command::Leader(LeaderCommand::Trim { index }));
    let destination = log.state.destinations().get(DestinationId(1)).unwrap();
    assert_eq!(
        (
            log.due_count(),
            log.state.destinations().last_dropped_item(log.state.unread(), destination, &destination.progress)
        ),
        (0, Some(item))
    );
}
