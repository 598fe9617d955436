//! Tests of private rooms, member roles, room changes and message amendments.

use super::*;
use crate::chat::accounts::Account;
use crate::model::{AccountRole, Amendment, Notice, Privacy, RoomChange, RoomRole, TokenScope};

/// Sets up Ann, Bob and Cy, each with an account and a session.
pub(super) fn three_users() -> (TestLog, [SessionId; 3]) {
    let mut log = TestLog::new();
    let names = ["ann", "bob", "cy"];
    for (n, user) in (1..).zip(names) {
        let new = NewKey { id: key(n), label: "x".into(), reach: TokenScope::default(), expires_ms: 0 };
        let (name, rank, key) = (name(user), AccountRole::Member, Some(new));
        let change = Change::Register { name, password: None, rank, key, invitation: None };
        let (author, name, ticket) = (user.into(), user.into(), u64::from(n));
        let command = AccountCommand { ticket, by: Actor::Anonymous, author, name, change };
        assert_eq!(log.apply(&Command::Account(command.into())).result, Reply::Account { ticket, result: Ok(()) });
    }
    let sessions = [1, 2, 3].map(|n| log.open(names[usize::from(n) - 1], n));
    (log, sessions)
}

impl TestLog {
    pub(super) fn perform(&mut self, id: SessionId, operation: Operation<'static>) -> Outcome {
        let (outcome, _) = self.next(id, |head, user| Command::Act(SequencedOperation { head, user, act: operation }));
        assert_eq!(super::snapshot::build(self.state.rows()).as_ref(), Ok(&self.state), "snapshot should round-trip");
        outcome
    }

    pub(super) fn open_private_room(
        &mut self,
        id: SessionId,
        room: Option<&str>,
        members: &[&str],
    ) -> Result<RoomId, ErrorCode> {
        let members = members.iter().map(|user| name(user)).collect();
        match self.perform(id, Operation::Gather { name: room.map(name), people: members }) {
            Outcome::Room { room, .. } => Ok(room),
            Outcome::Refused(code) => Err(code),
            other => panic!("{other:?}"),
        }
    }

    pub(super) fn set_role(&mut self, id: SessionId, room: RoomId, user: &str, role: Option<RoomRole>) -> Outcome {
        self.perform(id, Operation::Place { room, person: name(user), standing: role })
    }

    pub(super) fn amend(&mut self, id: SessionId, room: RoomId, seq: u64, amendment: Amendment<'static>) -> Outcome {
        self.perform(id, Operation::Amend { room, seq: Seq(seq), amendment })
    }

    fn account_named(&self, user: &str) -> &Account {
        self.state.accounts().named(user).expect("account should exist")
    }
}

pub(super) fn is_posted(outcome: &Outcome) -> bool {
    matches!(outcome, Outcome::Posted { .. })
}

#[test]
fn private_room_is_invisible_to_non_members() {
    let (mut log, [ann, bob, cy]) = three_users();
    let room = log.open_private_room(ann, Some("plans"), &["bob"]).unwrap();
    assert_eq!(
        log.open_private_room(ann, Some("plans"), &[]),
        Err(ErrorCode::RoomExists),
        "ann already has a room with that name"
    );
    assert!(is_posted(&log.post_text(bob, room, "hello")));
    let not_found = rejected(ErrorCode::NoSuchRoom);
    assert_eq!(log.post_text(cy, room, "me too"), not_found);
    assert_eq!(log.join(cy, "plans").0, not_found);
    assert_eq!(log.amend(cy, room, 1, Amendment::Taken), not_found);
    assert_eq!(log.set_role(cy, room, "cy", Some(RoomRole::Owner)), not_found);
    assert_eq!(log.set_role(cy, room, "cy", None), not_found);
    assert_eq!(log.perform(cy, Operation::Change { room, change: RoomChange::Deleted }), not_found);
    assert_eq!(log.perform(cy, Operation::Topic { room, text: "x".into() }), not_found);
    assert_eq!(log.leave(cy, room).0, not_found);
    let guest = log.open("guest", 9);
    assert_eq!(log.perform(guest, Operation::Change { room, change: RoomChange::Deleted }), not_found);
    // Creating a room with the same name must not reveal the private room either.
    let own = log.perform(cy, Operation::Create { room: name("plans"), or_find: false });
    assert!(matches!(own, Outcome::Room { created: true, .. }), "{own:?}");
    assert_eq!(log.state.room_named(Some(log.account_named("bob").id), "plans").map(|room| room.id), Some(room));
    assert!(log.state.room_named(Some(log.account_named("cy").id), "plans").is_some_and(|other| other.id != room));
}

#[test]
fn room_name_cannot_be_hijacked_by_another_room() {
    let (mut log, [ann, bob, cy]) = three_users();
    let older = log.open_private_room(bob, Some("harmless"), &["ann"]).unwrap();
    let own = log.open_private_room(ann, Some("plans"), &[]).unwrap();
    let resolve =
        |log: &mut TestLog, room: &str| match log.perform(ann, Operation::Create { room: name(room), or_find: true }) {
            Outcome::Room { room, name, .. } => (room, name.to_string()),
            other => panic!("{other:?}"),
        };
    let assert_name_unchanged = |log: &mut TestLog, other: RoomId| {
        assert_eq!(resolve(log, "plans"), (own, "plans".to_string()));
        let numbered = format!("plans~{other}");
        assert_eq!(resolve(log, &numbered), (other, numbered));
    };
    let newer = log.open_private_room(cy, Some("plans"), &["ann"]).expect("ann's room should be invisible to cy");
    assert_name_unchanged(&mut log, newer);
    log.set_role(cy, newer, "ann", None);
    assert_eq!(log.join(ann, &format!("plans~{newer}")).0, rejected(ErrorCode::NoSuchRoom));
    log.set_role(cy, newer, "ann", Some(RoomRole::Member));
    assert_name_unchanged(&mut log, newer);
    log.perform(bob, Operation::Change { room: older, change: RoomChange::Name(name("plans")) });
    assert_name_unchanged(&mut log, older);
    let guest = log.open("guest", 9);
    log.perform(guest, Operation::Create { room: name("plans"), or_find: false });
    let public = log.state.room_named(None, "plans").unwrap().id;
    assert_name_unchanged(&mut log, public);
    log.perform(bob, Operation::Change { room: older, change: RoomChange::Name(name("free")) });
    assert_eq!(resolve(&mut log, "free"), (older, "free".to_string()));
    assert_eq!(log.open_private_room(cy, Some("lobby"), &["ann"]), Err(ErrorCode::RoomExists));
}

#[test]
fn direct_message_is_created_once_per_set_of_users() {
    let (mut log, [ann, bob, cy]) = three_users();
    let room = log.open_private_room(ann, None, &["Bob"]).unwrap();
    assert_eq!(log.open_private_room(bob, None, &["ann"]), Ok(room));
    assert_eq!(&*log.state.room(room).unwrap().name.shown, "ann & bob");
    assert!(log.open_private_room(cy, None, &["ann", "bob"]).is_ok_and(|other| other != room));
    assert_eq!(
        log.open_private_room(ann, None, &["ann"]),
        Err(ErrorCode::NoSuchAccount),
        "a direct message needs another user"
    );
    assert_eq!(log.set_role(ann, room, "cy", Some(RoomRole::Member)), rejected(ErrorCode::NotPermitted));
    assert_eq!(log.set_role(ann, room, "ann", None), rejected(ErrorCode::NotPermitted));
    let guest = log.open("guest", 9);
    assert_eq!(log.open_private_room(guest, None, &["ann"]), Err(ErrorCode::LoginNeeded));
}

#[test]
fn role_changes_cannot_escalate_privileges() {
    let (mut log, [ann, bob, cy]) = three_users();
    let room = log.open_private_room(ann, Some("plans"), &["bob", "cy"]).unwrap();
    let denied = rejected(ErrorCode::NotPermitted);
    assert_eq!(log.set_role(bob, room, "cy", Some(RoomRole::Muted)), denied);
    assert_eq!(log.set_role(ann, room, "bob", Some(RoomRole::Moderator)), Outcome::Done);
    assert_eq!(log.set_role(bob, room, "bob", Some(RoomRole::Owner)), denied);
    assert_eq!(log.set_role(bob, room, "ann", None), denied);
    assert_eq!(log.set_role(bob, room, "cy", Some(RoomRole::Moderator)), denied);
    assert_eq!(log.set_role(bob, room, "cy", Some(RoomRole::Muted)), Outcome::Done);
    assert_eq!(log.post_text(cy, room, "x"), rejected(ErrorCode::Muted));
    log.join(cy, "plans");
    assert_eq!(log.set_role(bob, room, "cy", Some(RoomRole::Banned)), Outcome::Done);
    assert_eq!(log.post_text(cy, room, "x"), rejected(ErrorCode::NoSuchRoom));
    assert_eq!(log.state.users_in(room), Vec::<String>::new(), "the banned user should have been removed");
    // Ownership passes to the next member, and the room is deleted when the last one leaves.
    assert_eq!(log.set_role(ann, room, "ann", None), Outcome::Done);
    let group = log.state.room(room).unwrap().group.clone().unwrap();
    assert_eq!((group.privacy, group.role(log.account_named("bob").id)), (Privacy::Members, Some(RoomRole::Owner)));
    assert_eq!(log.set_role(bob, room, "bob", None), Outcome::Done);
    assert!(log.state.room(room).is_none());
}

#[test]
fn leaving_a_public_room_does_not_lift_a_mute_or_ban() {
    let (mut log, [ann, bob, _]) = three_users();
    log.perform(ann, Operation::Create { room: name("ops"), or_find: false });
    let room = log.state.room_named(None, "ops").unwrap().id;
    for (role, code) in [(RoomRole::Muted, ErrorCode::Muted), (RoomRole::Banned, ErrorCode::NotPermitted)] {
        log.set_role(ann, room, "bob", Some(role));
        log.set_role(bob, room, "bob", None);
        assert_eq!(log.post_text(bob, room, "x"), rejected(code));
    }
}

#[test]
fn an_archived_room_without_roles_survives_a_snapshot() {
    let (mut log, [ann, ..]) = three_users();
    let room = log.create_room(ann, "ops", false).unwrap();
    log.perform(ann, Operation::Change { room, change: RoomChange::Archived(true) });
    log.perform(ann, Operation::Place { room, person: name("ann"), standing: None });
    assert_eq!(log.state.room(room).unwrap().group.as_ref().map(|group| group.size()), Some(0));
    assert_eq!(snapshot::build(log.state.rows()).as_ref(), Ok(&log.state));
}

#[test]
fn rooms_are_renamed_archived_and_deleted_by_their_owners() {
    let (mut log, [ann, bob, _]) = three_users();
    log.perform(ann, Operation::Create { room: name("ops"), or_find: false });
    let room = log.state.room_named(None, "ops").unwrap().id;
    log.join(bob, "ops");
    log.post_text(bob, room, "hello");
    let change = |change| Operation::Change { room, change };
    assert_eq!(log.perform(bob, change(RoomChange::Name(name("dev")))), rejected(ErrorCode::NotPermitted));
    assert_eq!(log.perform(ann, change(RoomChange::Name(name("lobby")))), rejected(ErrorCode::RoomExists));
    assert_eq!(log.perform(ann, change(RoomChange::Name(name("dev")))), Outcome::Done);
    assert!(log.state.room_named(None, "ops").is_none() && log.state.room_named(None, "dev").is_some());
    log.perform(ann, change(RoomChange::Archived(true)));
    assert_eq!(log.post_text(bob, room, "x"), rejected(ErrorCode::Archived));
    log.perform(ann, change(RoomChange::Archived(false)));
    assert!(is_posted(&log.post_text(bob, room, "x")));
    let (messages, rooms) = (log.state.messages(), log.state.main_table_usage()[0].1);
    assert_eq!(log.perform(ann, change(RoomChange::Deleted)), Outcome::Done);
    assert_eq!(log.post_text(bob, room, "x"), rejected(ErrorCode::NoSuchRoom));
    assert_eq!(
        (log.state.messages(), log.state.main_table_usage()[0].1),
        (messages, rooms - 1),
        "room count should decrease"
    );
    let delete_lobby = Operation::Change { room: LOBBY, change: RoomChange::Deleted };
    assert_eq!(log.perform(ann, delete_lobby), rejected(ErrorCode::NotPermitted));
}

#[test]
fn author_can_change_a_message_for_an_hour() {
    let (mut log, [ann, bob, _]) = three_users();
    log.post_text(ann, LOBBY, "hullo");
    log.post_text(bob, LOBBY, "hi");
    let edit = || Amendment::Text("hello".into());
    assert_eq!(log.amend(bob, LOBBY, 1, edit()), rejected(ErrorCode::NotAuthor));
    assert_eq!(log.amend(ann, LOBBY, 1, edit()), Outcome::Done);
    assert_eq!(log.amend(bob, LOBBY, 1, Amendment::Reaction("+1".into(), true)), Outcome::Done);
    assert_eq!(log.amend(bob, LOBBY, 2, Amendment::Deleted), Outcome::Done);
    assert!(log.state.is_deleted(LOBBY, Seq(2)) && !log.state.is_deleted(LOBBY, Seq(1)));
    for seq in [0, 2, 3] {
        assert_eq!(log.amend(bob, LOBBY, seq, Amendment::Taken), rejected(ErrorCode::NoSuchMessage), "{seq}");
    }
    log.age_ms += limits::EDIT_WINDOW.as_ms() + 1;
    assert_eq!(log.amend(ann, LOBBY, 1, edit()), rejected(ErrorCode::NotAuthor));
    assert_eq!(log.state.messages(), 2);
}

#[test]
fn reminder_repeats_until_the_message_is_taken() {
    let (mut log, [ann, bob, _]) = three_users();
    log.post_text(ann, LOBBY, "the disk is full");
    let minute = 60_000;
    let reminder = Amendment::Reminder { text: "the disk".into(), every_ms: minute };
    assert_eq!(log.amend(bob, LOBBY, 1, reminder), Outcome::Done);
    let remind = || {
        Command::Leader(LeaderCommand::Remind { room: LOBBY, seq: Seq(1), user: "bob".into(), text: "the disk".into() })
    };
    let messages = |log: &TestLog| log.state.room(LOBBY).unwrap().seq.0;
    log.apply(&remind());
    assert_eq!(messages(&log), 1, "a reminder that is not due should post nothing");
    for n in [2, 3] {
        log.age_ms += minute + 10;
        assert!(log.state.due(log.age_ms, 9).contains(&remind()), "{n}");
        log.apply(&remind());
        log.apply(&remind());
        assert_eq!(messages(&log), n);
    }
    log.amend(bob, LOBBY, 3, Amendment::Reminder { text: "nobody sees".into(), every_ms: minute });
    assert!(
        log.state.due(log.age_ms + minute, 9).contains(&remind()),
        "a repetition should refer to the original message"
    );
    assert_eq!(log.amend(ann, LOBBY, 1, Amendment::Taken), Outcome::Done);
    log.age_ms += 2 * minute;
    assert!(!log.state.due(log.age_ms, 9).contains(&remind()));
}

#[test]
fn a_reminder_ends_when_a_repetition_is_taken_or_its_room_is_archived() {
    let (mut log, [ann, bob, _]) = three_users();
    let room = log.open_private_room(ann, Some("plans"), &["bob"]).unwrap();
    log.post_text(ann, room, "the disk is full");
    let take = Operation::Amend { room, seq: Seq(2), amendment: Amendment::Taken };
    for end in [take, Operation::Change { room, change: RoomChange::Archived(true) }] {
        log.amend(bob, room, 1, Amendment::Reminder { text: "the disk".into(), every_ms: 60_000 });
        for _ in 0..2 {
            log.age_ms += 60_010;
            log.apply(&Command::Leader(LeaderCommand::Remind {
                room,
                seq: Seq(1),
                user: "bob".into(),
                text: "the disk".into(),
            }));
        }
        log.amend(ann, room, 2, Amendment::Reaction("+1".into(), true));
        assert!(log.state.message_tables().reminders().next().is_some());
        assert_eq!(log.perform(ann, end), Outcome::Done);
        assert_eq!(log.state.message_tables().reminders().next(), None);
    }
}

#[test]
fn moderators_change_messages_at_any_time() {
    let (mut log, [ann, bob, _]) = three_users();
    let room = log.open_private_room(ann, Some("plans"), &["bob"]).unwrap();
    log.post_text(bob, room, "the password is hunter2");
    log.age_ms += limits::EDIT_WINDOW.as_ms() + 1;
    for amendment in [Amendment::Text("ask me for it".into()), Amendment::Deleted] {
        assert_eq!(log.amend(bob, room, 1, amendment.clone()), rejected(ErrorCode::NotAuthor));
        assert_eq!(log.amend(ann, room, 1, amendment), Outcome::Done);
    }
}

#[test]
fn read_markers_advance_and_count_mentions() {
    let (mut log, [ann, bob, _]) = three_users();
    log.post_text(ann, LOBBY, "@Bob, look");
    log.post_text(ann, LOBBY, "again");
    let notice = Notice { text: "@bob: @cy".into(), ..Notice::default() }.into();
    log.perform(ann, Operation::Notify { room: LOBBY, notice, dedup: None });
    let account_id = log.account_named("bob").id;
    let mut mark_read = |seq| {
        log.apply(&Command::Server(ServerCommand::Seen { marks: vec![(account_id, LOBBY, Seq(seq))] }));
        (log.state.read_markers().of(account_id, LOBBY), log.state.read_markers().mentions(account_id, LOBBY))
    };
    assert_eq!(mark_read(4), (None, 2), "a marker beyond the last message should be ignored");
    assert_eq!(mark_read(2), (Some(Seq(2)), 1));
    assert_eq!(mark_read(1), (Some(Seq(2)), 1));
    // Deleting a room removes its read markers.
    let room = log.open_private_room(bob, Some("plans"), &[]).unwrap();
    log.post_text(bob, room, "x");
    log.apply(&Command::Server(ServerCommand::Seen { marks: vec![(account_id, room, Seq(1))] }));
    assert_eq!(log.state.read_markers().rooms(account_id).count(), 2);
    log.set_role(bob, room, "bob", None);
    assert_eq!(log.state.read_markers().rooms(account_id).count(), 1);
}

#[test]
fn unacknowledged_outcomes_are_bounded() {
    let mut log = TestLog::new();
    let (ann, bob) = (log.open("ann", 1), log.open("bob", 2));
    for _ in 0..limits::OUTCOMES_GUARANTEED {
        log.post_text(ann, LOBBY, "x");
    }
    // Simulate many sessions that each store the maximum number of outcomes.
    *log.state.parts_mut().sessions.outcome_count_mut() += limits::OUTCOMES_MAX;
    let seq = limits::OUTCOMES_GUARANTEED as u64 + 1;
    assert_eq!(status_of(&log.apply(&post(ann, seq, "ann"))), OperationStatus::Gap { expected: ClientSeq(seq) });
    assert!(is_posted(&log.post_text(bob, LOBBY, "x")), "a session with few outcomes should not be blocked");
    let mut head = head(ann, seq);
    head.unacknowledged = ClientSeq(seq);
    let operation = Operation::Post { room: LOBBY, text: "x".into(), dedup: None };
    assert!(is_posted(&outcome(&log.apply(&Command::Act(SequencedOperation {
        head,
        user: "ann".into(),
        act: operation
    })))));
    assert_eq!(log.state.sessions().outcome_count(), limits::OUTCOMES_MAX + 2);
}
