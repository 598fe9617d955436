//! Tests of per-user quotas: a user who tries to fill a bounded table is rejected, and other users are not affected.

use super::accounts::new_key;
use super::identities::hardened;
use super::rooms::is_posted;
use super::*;
use crate::chat::env::{Entry, Owner, SharedTable};
use crate::chat::unread::marker_table::Marker;
use crate::chat::unread::read_markers::ReadMarkers;
use crate::model::{AccountRole, Amendment};
use crate::types::{AccountId, Origin};

const OFFICE: Origin = Origin(0x0A00_0001);

fn unique(n: u64) -> [u8; 16] {
    u128::from(n).to_le_bytes()
}

impl TestLog {
    /// Applies an operation without the checkpoint round trip of `perform`, which is too slow for a full table.
    pub(super) fn attempt(&mut self, session: SessionId, operation: Operation<'static>) -> Result<(), ErrorCode> {
        match self.next(session, |head, user| Command::Act(SequencedOperation { head, user, act: operation })).0 {
            Outcome::Refused(code) => Err(code),
            _ => Ok(()),
        }
    }

    pub(super) fn post_and_amend(
        &mut self,
        session: SessionId,
        amendment: Amendment<'static>,
    ) -> Result<(), ErrorCode> {
        let Outcome::Posted { room, seq, .. } = self.post_text(session, LOBBY, "x") else {
            panic!("message was not posted")
        };
        self.attempt(session, Operation::Amend { room, seq, amendment })
    }

    pub(super) fn open_from_office(&mut self, user: &str, holder: u8) -> Result<SessionId, ErrorCode> {
        let secret = SecretHash(unique(self.state.applied().0));
        let open = OpenCommand { name: name(user), key: key(holder), secret, origin: OFFICE, ..OpenCommand::default() };
        let Reply::Opened { result, .. } = self.apply(&Command::Open(open)).result else {
            panic!("expected Reply::Opened")
        };
        result
    }
}

/// Repeats an operation until it fails. Returns the number of successes and the error.
pub(super) fn exhaust<T>(mut operation: impl FnMut(u64) -> Result<T, ErrorCode>) -> (u64, ErrorCode) {
    (0..).find_map(|n| Some((n, operation(n).err()?))).unwrap()
}

#[test]
fn flood_does_not_shorten_the_edit_window_of_other_users() {
    let (mut log, [ann, bob, _]) = hardened();
    log.post_text(ann, LOBBY, "oops");
    assert!((0..2 * limits::RECENT_MAX).all(|_| is_posted(&log.post_text(bob, LOBBY, "x"))));
    assert_eq!(log.amend(ann, LOBBY, 1, Amendment::Deleted), Outcome::Done);
}

#[test]
fn many_floods_together_evict_only_their_own_messages() {
    let mut editable = crate::chat::messages::editable::Editable::default();
    for n in 0..=2 * limits::EDITABLE_MAX as u64 {
        let author = AccountId(if n == 0 { 0 } else { 1 + n % 40 });
        editable.push(
            Lamport(n),
            crate::chat::messages::recent::RecentMessage { room: LOBBY, seq: Seq(n), author, time_ms: 1 },
        );
        assert!(editable.len() <= limits::EDITABLE_MAX);
    }
    assert_eq!(editable.posted_ms(AccountId(0), LOBBY.at(Seq(0))), Some(1));
}

#[test]
fn a_full_table_evicts_the_oldest_entry_of_its_largest_owner() {
    let mut table = SharedTable::default();
    for n in 0..10u64 {
        table.insert_evicting(n, Entry { owner: Owner::Account(AccountId(n.min(1))), rank: n, value: () }, 3);
    }
    assert_eq!(table.keys(..).collect::<Vec<_>>(), [0, 8, 9]);
}

#[test]
fn reminders_are_shared() {
    let (mut log, [ann, ..]) = hardened();
    let guests = [8, 9].map(|n| log.open_from_office(&format!("guest{n}"), n).unwrap());
    let mut remind = |session| log.post_and_amend(session, Amendment::Reminder { text: "x".into(), every_ms: 60_000 });
    assert_eq!(exhaust(|_| remind(guests[0])), (768, ErrorCode::RemindersFull));
    assert_eq!(remind(guests[1]), Err(ErrorCode::RemindersFull), "guests on one network should share a quota");
    assert_eq!(remind(ann), Ok(()));
    assert!(log.state.table_usage().any(|usage| usage == ("reminders", 769, 1024)));
    let takeover = Amendment::Reminder { text: "x".into(), every_ms: 60_000 };
    assert_eq!(log.amend(guests[0], LOBBY, 771, takeover), rejected(ErrorCode::RemindersFull));
}

#[test]
#[ignore = "CI: takes several seconds of processor time"]
fn deletions_are_shared_and_freed_by_retention() {
    let (mut log, [ann, bob, _]) = hardened();
    assert_eq!(exhaust(|_| log.post_and_amend(bob, Amendment::Deleted)), (196_608, ErrorCode::DeletionsFull));
    let index = log.state.applied();
    assert_eq!(log.post_and_amend(ann, Amendment::Deleted), Ok(()));
    log.apply(&Command::Leader(LeaderCommand::Trim { index }));
    (0..1000).for_each(|_| log.touch(bob));
    assert_eq!(log.state.message_tables().deleted().table().keys(..).collect::<Vec<_>>(), [LOBBY.at(Seq(196_610))]);
    assert_eq!(log.post_and_amend(bob, Amendment::Deleted), Ok(()));
}

#[test]
#[ignore = "CI: takes several seconds of processor time"]
fn idempotency_keys_are_shared() {
    let (mut log, [ann, ..]) = hardened();
    let (bulk, guest) = (log.open("bulk", 8), log.open("guest", 9));
    let webhooks = OpenCommand { name: name("github"), key: KeyId::PROXY, ..OpenCommand::default() };
    let Reply::Opened { result: Ok(webhooks), .. } = log.apply(&Command::Open(webhooks)).result else { panic!() };
    let mut post = |id, n| {
        log.attempt(id, Operation::Post { room: LOBBY, text: "x".into(), dedup: Some(IdempotencyKey(unique(n))) })
    };
    assert_eq!(exhaust(|n| post(bulk, n)), (750_000, ErrorCode::KeysFull));
    assert_eq!([bulk, ann, guest, webhooks].map(|session| post(session, 0)), [Ok(()); 4], "should not be rejected");
}

#[test]
fn guests_do_not_use_up_the_rooms_or_sessions_of_accounts_on_their_network() {
    let (mut log, _) = hardened();
    let guest = log.open_from_office("guest", 9).unwrap();
    let create = |n| Operation::Create { room: name(&format!("room{n}")), or_find: false };
    assert_eq!(exhaust(|n| log.attempt(guest, create(n))), (4096, ErrorCode::TooManyOwnRooms));
    assert_eq!(exhaust(|_| log.open_from_office("guest", 9)), (4999, ErrorCode::TooManySessions));
    let ann = log.open_from_office("ann", 1).unwrap();
    assert!(log.open_private_room(ann, None, &["bob"]).is_ok());
}

#[test]
fn one_network_does_not_use_up_the_accounts() {
    let (mut log, _) = hardened();
    let mut register = |origin, n| {
        // Advance the clock so that the results of earlier changes expire and their table stays small.
        log.age_ms += 60_000;
        let (user, key) = (format!("user{n}"), Some(NewKey { id: KeyId(unique(n)), ..new_key(0) }));
        let change =
            Change::Register { name: name(&user), password: None, rank: AccountRole::Member, key, invitation: None };
        log.change(Actor::Network(origin), &user, change).0
    };
    assert_eq!(exhaust(|n| register(OFFICE, n)), (37_497, ErrorCode::AccountsFull));
    assert_eq!(register(Origin(7), 40_000), Ok(()));
}

#[test]
fn read_markers_are_shared() {
    let mut markers = ReadMarkers::default();
    let (ann, bob) = (AccountId(1), AccountId(2));
    let marker = |n| Marker { room: RoomId(n), seq: Seq(1), is_evictable: true };
    (0..196_608).for_each(|n| markers.table.insert(bob, marker(n)));
    let new = RoomId(u64::MAX);
    assert_eq!(
        [(bob, new), (bob, LOBBY), (ann, new)].map(|(who, room)| markers.has_share(who, room)),
        [false, true, true]
    );
}

#[test]
fn invitations_do_not_push_an_accounts_rooms_off_its_list() {
    let (mut log, [ann, bob, _]) = hardened();
    let own = log.open_private_room(ann, Some("own"), &[]).unwrap();
    for n in 0..200 {
        log.attempt(bob, Operation::Gather { name: Some(name(&format!("spam{n}"))), people: vec![name("ann")] })
            .unwrap();
    }
    let rooms: Vec<RoomId> = log.state.rooms_of(log.account("ann").id).map(|room| room.id).collect();
    assert_eq!((rooms.len(), rooms[32]), (201, own));
}

#[test]
fn one_network_holds_at_most_half_of_the_sessions_however_many_accounts_it_has() {
    let (mut log, _) = hardened();
    let mut opened = 0;
    for n in 100..150 {
        let (user, key) = (format!("user{n}"), Some(new_key(n)));
        let register =
            Change::Register { name: name(&user), password: None, rank: AccountRole::Member, key, invitation: None };
        log.change(Actor::Operator, &user, register).0.unwrap();
        opened += exhaust(|_| log.open_from_office(&user, n)).0;
    }
    assert_eq!(opened as usize, limits::SESSIONS_MAX / 2);
    assert!(log.try_open("ann", 1, 10).is_ok());
}
