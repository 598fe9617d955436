//! Tests of the command that ends a restore.

use super::accounts::new_key;
use super::alerts::{notice, with_notifications};
use super::random::random_command;
use super::rooms::{is_posted, three_users};
use super::*;
use crate::model::{AccountRole, Amendment, RoomRole};
use crate::types::{AccountId, FeatureLevel};
use crate::util::rng::Rng;

const FIRST_ID: u64 = 1_000_000;

pub(super) fn restored(first_id: u64, revokes_credentials: bool) -> Command<'static> {
    let (user, text) = ("operator".into(), "restored the cluster".into());
    Command::Leader(LeaderCommand::Restored { first_id, revokes_credentials, user, text })
}

impl TestLog {
    fn add_account(&mut self, user: &str, n: u8) -> AccountId {
        let (password, key) = (Some(PasswordHash("hash".into())), Some(new_key(n)));
        let change = Change::Register { name: name(user), password, rank: AccountRole::Member, key, invitation: None };
        self.change(Actor::Operator, user, change).0.unwrap();
        self.account(user).id
    }

    fn inbox_size(&self, account: AccountId) -> usize {
        self.state
            .unread()
            .select_inbox(
                self.state.access(),
                self.state.message_tables(),
                account,
                (Lamport(0)..=Lamport(u64::MAX), false),
                (10, false),
                |_, _| true,
            )
            .items
            .len()
    }
}

#[test]
fn a_restore_ends_all_sessions_and_is_audited() {
    let (mut log, [ann, ..]) = three_users();
    log.join(ann, "lobby");
    let applied = log.apply(&restored(FIRST_ID, false));
    assert_eq!(*applied.items, [(RoomId(FIRST_ID), Position(1), Seq(1))]);
    assert_eq!(log.state.level(), FeatureLevel::BACKUPS);
    assert_eq!((log.state.sizes(), log.state.users_in(LOBBY)), ((0, 0, 0), vec![]));
    assert_eq!(outcome(&log.apply(&post(ann, 50, "ann"))), rejected(ErrorCode::NoSuchSession));
    let ann = log.open("ann", 1);
    assert!(is_posted(&log.post_text(ann, LOBBY, "the key still works")));
}

#[test]
fn ids_continue_at_the_first_id_and_never_decrease() {
    let (mut log, _) = three_users();
    log.apply(&restored(FIRST_ID, false));
    let ann = log.open("ann", 1);
    let public = log.create_room(ann, "ops", false).unwrap();
    let private = log.open_private_room(ann, Some("pay"), &[]).unwrap();
    let dee = log.add_account("dee", 4);
    assert_eq!([ann.0, public.0, private.0, dee.0], [1, 2, 3, 4].map(|n| FIRST_ID + n));
    log.apply(&restored(5, false));
    assert_eq!(log.open("ann", 1).0, FIRST_ID + 6);
    for n in 0..2 * limits::RESTORES_MAX as u64 {
        log.apply(&restored(2 * FIRST_ID + 10 * n, false));
    }
    log.apply(&restored(u64::MAX, false));
    let ann = log.open("ann", 1);
    assert_eq!(log.create_room(ann, "last", false), Ok(RoomId(limits::ID_OFFSET_MAX + 2)));
}

#[test]
fn revoking_ends_keys_tokens_passwords_and_invitations_but_no_reminder() {
    for revokes in [false, true] {
        let (mut log, [ann, ..]) = with_notifications();
        log.add_account("dee", 4);
        log.room_token(10, "lobby");
        log.change(Actor::Operator, "", Change::Invite { code: key(9), uses: 1, expires_ms: u64::MAX }).0.unwrap();
        log.post_text(ann, LOBBY, "disk full");
        log.amend(ann, LOBBY, 1, Amendment::Reminder { text: "disk full".into(), every_ms: 60_000 });
        log.apply(&restored(FIRST_ID, revokes));
        let works = [
            log.try_open("dee", 4, 20).is_ok(),
            log.try_open("script", 10, 21).is_ok(),
            log.account("dee").password.is_some(),
            log.state.accounts().is_valid_invitation(&key(9), 0),
        ];
        assert_eq!(works, [!revokes; 4]);
        assert_eq!(log.state.message_tables().reminders().count(), 1);
        let (account, generation) = (log.account("dee").id, log.account("dee").generation);
        let again = log.change(Actor::Anonymous, "dee", Change::AddKey { account, generation, key: new_key(4) }).0;
        assert_eq!(again.err(), revokes.then_some(ErrorCode::KeyRevoked));
    }
}

#[test]
fn the_digest_covers_the_offset_and_the_revocation() {
    let digests = [(FIRST_ID, false), (FIRST_ID, true), (FIRST_ID + 1, false)].map(|(first_id, revokes)| {
        let (mut log, _) = with_notifications();
        log.add_account("dee", 4);
        log.apply(&restored(first_id, revokes));
        log.state.digest()
    });
    assert!(digests[0] != digests[1] && digests[0] != digests[2]);
}

#[test]
fn an_account_created_after_a_restore_gets_exactly_the_later_inbox_items() {
    let (mut log, _) = with_notifications();
    log.apply(&restored(FIRST_ID, false));
    let bob = log.open("bob", 2);
    log.perform(bob, notice("early", 5));
    let dee = log.add_account("dee", 4);
    log.perform(bob, notice("late", 5));
    log.apply(&restored(2 * FIRST_ID, false));
    assert_eq!([dee, log.account("ann").id].map(|account| log.inbox_size(account)), [1, 2]);
}

#[test]
fn a_key_removed_after_a_restore_publishes_nothing_meant_for_a_private_room() {
    let (mut log, _) = three_users();
    log.apply(&restored(FIRST_ID, false));
    let ann = log.open("ann", 1);
    log.open_private_room(ann, Some("pay"), &[]).unwrap();
    let account = log.account("ann").id;
    log.change(Actor::Operator, "ann", Change::RemoveKeys { account, keys: vec![key(1)] }).0.unwrap();
    let guest = log.open("box", 1);
    assert_eq!(log.target(guest, "pay"), Err(ErrorCode::LoginNeeded));
}

#[test]
fn a_public_room_renamed_after_a_restore_cannot_take_the_name_of_an_older_private_room() {
    let (mut log, _) = three_users();
    log.apply(&restored(FIRST_ID, false));
    let [ann, bob, cy] = [("ann", 1), ("bob", 2), ("cy", 3)].map(|(user, n)| log.open(user, n));
    let private = log.open_private_room(bob, Some("ops"), &[]).unwrap();
    let public = log.target(cy, "other").unwrap();
    log.rename_room(cy, public, "ops");
    log.set_role(bob, private, "ann", Some(RoomRole::Member));
    assert_eq!(log.target(ann, "ops"), Err(ErrorCode::AmbiguousRoom));
}

/// Finds any place that takes an id for a log index, or the reverse.
#[test]
fn random_histories_have_the_same_results_with_any_offset() {
    let results = |seed, first_id| {
        let (mut rng, mut log, mut results) = (Rng::new(seed), TestLog::new(), Vec::new());
        // Random commands use small numbers as ids that do not exist.
        (2..10).for_each(|index| log.state.skip(LogIndex(index)));
        log.apply(&restored(first_id, false));
        for _ in 0..600 {
            let command = random_command(&mut rng, &log.state);
            if matches!(command, Command::Leader(LeaderCommand::Restored { .. })) {
                continue;
            }
            let applied = log.apply(&command);
            let code = match applied.result {
                Reply::Act { fate: OperationStatus::Outcome(Outcome::Refused(code)), .. } => Some(code),
                Reply::Opened { result, .. } => result.err(),
                Reply::Account { result, .. } => result.err(),
                _ => None,
            };
            let events: Vec<_> = applied.items.iter().map(|&(_, position, seq)| (position, seq)).collect();
            let inboxes: Vec<_> = log.state.accounts().all().map(|account| log.inbox_size(account.id)).collect();
            results.push((code, events, inboxes));
        }
        results
    };
    for seed in 0..30 {
        assert!(results(seed, 0) == results(seed, FIRST_ID), "seed {seed}");
    }
}
