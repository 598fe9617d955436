//! Tests of what the simulator's identity mix does not reach: expiry, restores, and commands that others overtake.

use super::accounts::new_key;
use super::ownership::team;
use super::restore::restored;
use super::*;
use crate::chat::accounts::identities::ExternalId;
use crate::chat::accounts::identity_change::IdentityChange::{self, *};
use crate::chat::ownership::OwnershipChange;
use crate::model::{AccountRole, SyncAction};
use crate::types::FeatureLevel;

fn change(log: &mut TestLog, by: Actor, change: IdentityChange) -> Result<(), ErrorCode> {
    let result = log.change(by, "ann", Change::Identity(change)).0;
    assert!(super::snapshot::build(log.state.rows()).unwrap() == log.state);
    result
}

fn id(subject: &str) -> Option<ExternalId> {
    Some(ExternalId { issuer: "https://id.test".into(), subject: subject.into() })
}

#[test]
fn a_pairing_ends_after_five_minutes_and_at_a_restore() {
    for (wait_ms, is_restored, is_valid) in [(299_990, false, true), (300_000, false, false), (0, true, false)] {
        let (mut log, _) = team();
        let (account, code) = (log.account("ann").id, key(40));
        change(&mut log, Actor::Key(key(1)), Pair { account, code }).unwrap();
        log.age_ms += wait_ms;
        if is_restored {
            log.apply(&restored(1 << 40, false));
        }
        let expected = if is_valid { Ok(()) } else { Err(ErrorCode::BadPairing) };
        assert_eq!(change(&mut log, Actor::Anonymous, UsePairing { account, code, key: new_key(11) }), expected);
    }
}

#[test]
fn a_new_link_ends_a_sign_on_in_progress_and_a_sign_on_ends_a_sync() {
    let (mut log, _) = team();
    let account = log.account("ann").id;
    let [old, new] = ["old", "new"].map(|subject| {
        change(&mut log, Actor::Operator, Link { account, id: id(subject) }).unwrap();
        LogIn { account, generation: log.account("ann").generation, link: None, rank: None, key: new_key(11) }
    });
    assert_eq!(change(&mut log, Actor::Anonymous, old), Err(ErrorCode::SsoExpired));
    assert_eq!(change(&mut log, Actor::Anonymous, new), Ok(()));
    let sync = Sync { account, login_ms: None, action: SyncAction::Suspend };
    assert_eq!(change(&mut log, Actor::Operator, sync), Err(ErrorCode::StaleSync));
}

fn upgrade(log: &mut TestLog) {
    log.apply(&Command::Leader(LeaderCommand::Raise { level: FeatureLevel::GUARDED_SIGN_ON }));
}

fn sign_on(log: &mut TestLog, rank: Option<AccountRole>, number: u8, full_name: &str) {
    let (account, generation) = (log.account("ann").id, log.account("ann").generation);
    let login = SignOn { account, generation, link: None, rank, key: new_key(number), full_name: full_name.into() };
    change(log, Actor::Anonymous, login).unwrap();
}

#[test]
fn undoing_a_link_ends_what_it_may_have_granted_but_another_issuer_does_not() {
    let moved = Some(ExternalId { issuer: "https://new.test".into(), subject: "cy".into() });
    for (is_from_level_9, new, expected) in [
        (false, id("ann"), [true, false, false]),
        (false, None, [true, false, false]),
        (true, None, [false, false, false]),
        (false, id("cy"), [true, true, true]),
        (false, moved, [true, true, true]),
    ] {
        let (mut log, _) = team();
        let account = log.account("ann").id;
        if !is_from_level_9 {
            upgrade(&mut log);
        }
        change(&mut log, Actor::Operator, Link { account, id: id("cy") }).unwrap();
        upgrade(&mut log);
        sign_on(&mut log, Some(AccountRole::Administrator), 11, "");
        change(&mut log, Actor::Operator, Link { account, id: new.clone() }).unwrap();
        let [earlier, granted] = [1, 11].map(|number| log.state.accounts().key(&key(number)).is_some());
        assert_eq!([earlier, granted, log.account("ann").rank == AccountRole::Administrator], expected, "{new:?}");
    }
}

#[test]
fn a_full_name_follows_the_provider_only_when_it_changes_there() {
    let (mut log, [session, ..]) = team();
    let account = log.account("ann").id;
    upgrade(&mut log);
    change(&mut log, Actor::Operator, Link { account, id: id("ann") }).unwrap();
    sign_on(&mut log, None, 11, "Ann A");
    log.perform(session, Operation::Personal { change: crate::model::PersonalChange::FullName("Annie".into()).into() });
    for (number, sent, expected) in [(12, "Ann A", "Annie"), (13, "", "Annie"), (14, "Ann B", "Ann B")] {
        sign_on(&mut log, None, number, sent);
        assert_eq!(log.state.accounts().full_name(account).map(|it| &**it), Some(expected));
    }
}

#[test]
fn an_administrator_cannot_hide_an_account_behind_another() {
    let (mut log, _) = team();
    upgrade(&mut log);
    let apply = |log: &mut TestLog, by, change| {
        log.change(Actor::Key(key(by)), "cy", change).0.unwrap();
        assert!(super::snapshot::build(log.state.rows()).unwrap() == log.state);
    };
    let sponsored = |log: &TestLog, user| {
        Vec::from_iter(log.state.accounts().sponsored_by(user).iter().map(|it| it.name.shown.to_string()))
    };
    let register = |user, rank, number, invitation| Change::Register {
        name: name(user),
        password: None,
        rank,
        key: Some(new_key(number)),
        invitation,
    };
    apply(&mut log, 3, register("first", AccountRole::Administrator, 21, None));
    apply(&mut log, 21, register("second", AccountRole::Administrator, 22, None));
    apply(&mut log, 22, Change::Invite { code: key(40), uses: 1, expires_ms: u64::MAX });
    log.change(Actor::Invited, "third", register("third", AccountRole::Member, 23, Some(key(40)))).0.unwrap();
    let (account, hash) = (log.account("bob").id, Some(PasswordHash("hash".into())));
    apply(&mut log, 22, Change::Ownership(OwnershipChange::ResetLink { account, code: Some(key(41)) }));
    log.change(
        Actor::Anonymous,
        "bob",
        Change::Ownership(OwnershipChange::UseResetLink { account, code: key(41), hash }),
    )
    .0
    .unwrap();
    assert_eq!(sponsored(&log, "cy"), ["first", "second", "bob", "third"]);

    let [first, second] = ["first", "second"].map(|user| log.account(user).id);
    apply(&mut log, 22, Change::Delete { account: first });
    log.change(Actor::Operator, "second", Change::PasswordAndRevoke { account: second, hash: None }).0.unwrap();
    assert_eq!(sponsored(&log, "cy"), ["bob", "third"]);

    // Neither suspending those accounts nor returning with a new one helps.
    let [cy, third] = ["cy", "third"].map(|user| log.account(user).id);
    apply(&mut log, 3, Change::Suspend { account: third, is_suspended: true });
    change(&mut log, Actor::Operator, Link { account: cy, id: id("cy") }).unwrap();
    apply(&mut log, 3, Change::Delete { account: cy });
    let (id, key) = (id("cy").unwrap(), new_key(24));
    change(&mut log, Actor::Anonymous, Register { id, name: name("cy2"), full_name: "".into(), rank: None, key })
        .unwrap();
    assert_eq!(sponsored(&log, "cy2"), ["bob", "third"]);
    let account = log.account("cy2").id;
    log.change(Actor::Operator, "cy2", Change::Rank { account, rank: AccountRole::Administrator }).0.unwrap();
    let account = log.account("bob").id;
    apply(&mut log, 24, Change::PasswordAndRevoke { account, hash: Some(PasswordHash("other".into())) });
    assert_eq!(sponsored(&log, "cy"), ["cy2", "bob", "third"]);
    assert!(sponsored(&log, "ann").is_empty());
}

#[test]
fn an_administrator_who_promotes_an_account_in_a_sync_is_its_sponsor() {
    let (mut log, _) = team();
    upgrade(&mut log);
    let account = log.account("ann").id;
    change(&mut log, Actor::Operator, Link { account, id: id("ann") }).unwrap();
    change(&mut log, Actor::Key(key(3)), Sync { account, login_ms: None, action: SyncAction::Promote }).unwrap();
    assert_eq!(Vec::from_iter(log.state.accounts().sponsored_by("cy").iter().map(|it| it.id)), [account]);
}

#[test]
fn a_deleted_name_leads_to_what_its_user_has_done_under_later_names() {
    let (mut log, _) = team();
    upgrade(&mut log);
    let cy = log.account("cy").id;
    change(&mut log, Actor::Operator, Link { account: cy, id: id("cy") }).unwrap();
    for (old, new, number) in [("cy", "middle", 21), ("middle", "last", 22)] {
        let account = log.account(old).id;
        log.change(Actor::Operator, old, Change::Delete { account }).0.unwrap();
        let (id, key, rank) = (id("cy").unwrap(), new_key(number), Some(AccountRole::Administrator));
        change(&mut log, Actor::Anonymous, Register { id, name: name(new), full_name: "".into(), rank, key }).unwrap();
    }
    let (account, hash) = (log.account("bob").id, Some(PasswordHash("known".into())));
    log.change(Actor::Key(key(22)), "bob", Change::PasswordAndRevoke { account, hash }).0.unwrap();
    let account = log.account("last").id;
    log.change(Actor::Operator, "last", Change::Delete { account }).0.unwrap();

    let restored = super::snapshot::build(log.state.rows()).unwrap();
    assert!(restored == log.state);
    for user in ["cy", "middle", "last"] {
        assert_eq!(
            Vec::from_iter(restored.accounts().sponsored_by(user).iter().map(|it| it.id)),
            [log.account("bob").id]
        );
    }
}
