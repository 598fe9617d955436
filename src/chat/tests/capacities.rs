//! Tests that login keys free themselves, and that the limits which are settings warn before they reject.

use super::accounts::new_key;
use super::shares::exhaust;
use super::unread::aging;
use super::*;
use crate::config::{Capacity, Setting};
use crate::model::{AccountRole, Amendment, NotificationLevel, RoomRole, Severity};

fn log_in(log: &mut TestLog, n: u8) -> Result<(), ErrorCode> {
    let login = Change::AddKey { account: log.account("ann").id, generation: 0, key: new_key(n) };
    log.change(Actor::Anonymous, "ann", login).0
}

fn create(log: &mut TestLog, session: SessionId) -> Result<RoomId, ErrorCode> {
    let room = RoomId(log.state.applied().next().0);
    log.attempt(session, Operation::Create { room: name(&format!("room{room}")), or_find: false }).map(|()| room)
}

#[test]
fn a_login_replaces_the_least_recently_used_login_key_and_no_token() {
    let (mut log, [ann, ..]) = aging();
    log.issue(1, new_key(9)).unwrap();
    (10..73).for_each(|n| log_in(&mut log, n).unwrap());
    log.touch(ann);
    log.open("ann", 10);
    assert_eq!(log_in(&mut log, 73), Ok(()));
    let missing = [1].into_iter().chain(9..=73).filter(|n| log.state.accounts().key(&key(*n)).is_none());
    assert_eq!(missing.collect::<Vec<_>>(), [11]);
    assert_eq!(log_in(&mut log, 11), Ok(()), "a replaced key should not count as revoked");
}

#[test]
fn tokens_and_login_keys_do_not_block_each_other() {
    let (mut log, _) = aging();
    (10..73).for_each(|n| log_in(&mut log, n).unwrap());
    assert_eq!(exhaust(|n| log.issue(1, new_key(100 + n as u8))), (64, ErrorCode::TooManyKeys));
    (170..250).for_each(|n| log_in(&mut log, n).unwrap());
    assert!((100..164).all(|n| log.state.accounts().key(&key(n)).is_some()));
    assert_eq!(log.state.accounts().keys_of(log.account("ann").id).count(), 128);
}

#[test]
fn level_7_still_rejects_the_65th_key() {
    let (mut log, _) = super::identities::hardened();
    log.apply(&Command::Leader(LeaderCommand::Raise { level: crate::types::FeatureLevel(7) }));
    assert_eq!(exhaust(|n| log_in(&mut log, 10 + n as u8)), (63, ErrorCode::TooManyKeys));
}

#[test]
fn a_remote_account_creates_5000_rooms_without_a_warning() {
    let (mut log, _) = aging();
    let ann = log.open_from_office("ann", 1).unwrap();
    assert!((0..5000).all(|_| create(&mut log, ann).is_ok()));
    assert_eq!(log.state.capacity_problem(), None);
}

fn add_entry(log: &mut TestLog, session: SessionId, capacity: Capacity) -> Result<(), ErrorCode> {
    let n = log.state.applied().0;
    match capacity {
        Capacity::Rooms | Capacity::RoomsPerUser => create(log, session).map(drop),
        Capacity::Accounts => {
            let (name, rank) = (name(&format!("user{n}")), AccountRole::Member);
            log.change(
                Actor::Operator,
                "",
                Change::Register { name, password: None, rank, key: None, invitation: None },
            )
            .0
        }
        Capacity::MembersPerRoom => {
            let room = log.state.rooms_after(LOBBY).find(|room| &*room.name.folded == "team").map(|room| room.id);
            let room = room.unwrap_or_else(|| log.open_private_room(session, Some("team"), &[]).unwrap());
            let user = format!("user{}", log.state.applied().0);
            add_entry(log, session, Capacity::Accounts)?;
            log.attempt(session, Operation::Place { room, person: name(&user), standing: Some(RoomRole::Member) })
        }
        Capacity::TokensPerAccount => log.issue(1, new_key(10 + n as u8)),
        Capacity::Pins | Capacity::PinsPerRoom => log.post_and_amend(session, Amendment::Pinned(true)),
        Capacity::NotificationLevels => {
            let room = create(log, session)?;
            log.attempt(session, Operation::SetNotificationLevel { room, level: Some(NotificationLevel::Muted) })
        }
        Capacity::Bans => {
            let network = format!("192.0.2.{n}").parse().unwrap();
            log.change(Actor::Operator, "", Change::Ban { network, expires_ms: 0 }).0
        }
    }
}

#[test]
fn each_limit_warns_at_80_percent_and_can_be_raised() {
    for (capacity, value, unwarned, accepted) in [
        (Capacity::Rooms, 100, 40, 50),
        (Capacity::RoomsPerUser, 100, 80, 100),
        (Capacity::Accounts, 100, 77, 97),
        (Capacity::Pins, 64, 39, 48),
        (Capacity::NotificationLevels, 640, 8, 10),
        (Capacity::Bans, 100, 80, 100),
        (Capacity::MembersPerRoom, 4100, 3279, 4099),
        (Capacity::PinsPerRoom, 60, 48, 60),
        (Capacity::TokensPerAccount, 90, 72, 90),
    ] {
        let (mut log, _) = aging();
        let ann = log.open_from_office("ann", 1).unwrap();
        if capacity == Capacity::Pins {
            // All pins go to one room, which has a limit of its own.
            log.change(Actor::Operator, "", Change::Configure(Setting::Capacity(Capacity::PinsPerRoom, 100)))
                .0
                .unwrap();
        }
        let set = |value| Change::Configure(Setting::Capacity(capacity, value));
        log.change(Actor::Operator, "", set(value)).0.unwrap();
        let mut quiet = 0;
        let (count, _) = exhaust(|_| {
            quiet += u64::from(log.state.capacity_problem().is_none());
            add_entry(&mut log, ann, capacity)
        });
        assert_eq!((quiet, count), (unwarned, accepted), "{capacity:?}");
        let problem = log.state.capacity_problem().unwrap();
        assert!(problem.severity == Severity::Warning && problem.remedy.contains(capacity.key()), "{problem:?}");
        log.change(Actor::Operator, "", set(2 * value)).0.unwrap();
        assert_eq!((add_entry(&mut log, ann, capacity), log.state.capacity_problem()), (Ok(()), None));
        assert_eq!(snapshot::build(log.state.rows()).as_ref(), Ok(&log.state));
    }
}

#[test]
fn a_user_learns_of_a_password_reset_although_the_table_of_rooms_is_full() {
    let (mut log, [ann, ..]) = aging();
    (0..64).for_each(|_| assert!(create(&mut log, ann).is_ok()));
    log.change(Actor::Operator, "", Change::Configure(Setting::Capacity(Capacity::Rooms, 64))).0.unwrap();
    assert!(create(&mut log, ann).is_err());
    let account = log.account("ann").id;
    log.change(Actor::Operator, "ann", Change::PasswordAndRevoke { account, hash: None }).0.unwrap();
    assert!(log.state.rooms().notices_of(log.state.accounts(), account).is_some());
    assert_eq!(snapshot::build(log.state.rows()).as_ref(), Ok(&log.state));
}
