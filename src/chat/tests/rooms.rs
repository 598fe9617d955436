//! Tests of private rooms, member roles, room changes and message amendments.

use super::*;
use crate::chat::accounts::Account;
use crate::talk::{Amendment, Notice, Privacy, Rank, Reach, RoomChange, Standing};

/// Sets up Ann, Bob and Cy, each with an account and a session.
pub(super) fn people() -> (Log, [SessionId; 3]) {
    let mut log = Log::new();
    let names = ["ann", "bob", "cy"];
    for (n, user) in (1..).zip(names) {
        let new = NewKey { id: key(n), label: "x".into(), reach: Reach::default(), expires_ms: 0 };
        let (name, rank, key) = (name(user), Rank::Member, Some(new));
        let change = Change::Register { name, password: None, rank, key, invitation: None };
        let (author, name, ticket) = (user.into(), user.into(), u64::from(n));
        let command = AccountCommand { ticket, by: By::Nobody, author, name, change };
        assert_eq!(log.apply(&Command::Account(command.into())).result, Reply::Account { ticket, result: Ok(()) });
    }
    let sessions = [1, 2, 3].map(|n| log.open(names[usize::from(n) - 1], n));
    (log, sessions)
}

impl Log {
    pub(super) fn does(&mut self, id: SessionId, act: Act<'static>) -> Outcome {
        let (outcome, _) = self.next(id, |head, user| Command::Act(Numbered { head, user, act }));
        assert_eq!(super::image::build(self.state.rows()).as_ref(), Ok(&self.state), "snapshot should round-trip");
        outcome
    }

    pub(super) fn gather(&mut self, id: SessionId, room: Option<&str>, people: &[&str]) -> Result<RoomId, Code> {
        let people = people.iter().map(|person| name(person)).collect();
        match self.does(id, Act::Gather { name: room.map(name), people }) {
            Outcome::Room { room, .. } => Ok(room),
            Outcome::Refused(code) => Err(code),
            other => panic!("{other:?}"),
        }
    }

    pub(super) fn place(&mut self, id: SessionId, room: RoomId, person: &str, standing: Option<Standing>) -> Outcome {
        self.does(id, Act::Place { room, person: name(person), standing })
    }

    pub(super) fn amend(&mut self, id: SessionId, room: RoomId, seq: u64, amendment: Amendment<'static>) -> Outcome {
        self.does(id, Act::Amend { room, seq: Seq(seq), amendment })
    }

    fn named(&self, user: &str) -> &Account {
        self.state.accounts().named(user).expect("account should exist")
    }
}

pub(super) fn is_posted(outcome: &Outcome) -> bool {
    matches!(outcome, Outcome::Posted { .. })
}

#[test]
fn private_room_is_invisible_to_non_members() {
    let (mut log, [ann, bob, cy]) = people();
    let room = log.gather(ann, Some("plans"), &["bob"]).unwrap();
    assert_eq!(log.gather(ann, Some("plans"), &[]), Err(Code::RoomExists), "ann already has a room with that name");
    assert!(is_posted(&log.say(bob, room, "hello")));
    let nothing = refused(Code::NoSuchRoom);
    assert_eq!(log.say(cy, room, "me too"), nothing);
    assert_eq!(log.join(cy, "plans").0, nothing);
    assert_eq!(log.amend(cy, room, 1, Amendment::Taken), nothing);
    assert_eq!(log.place(cy, room, "cy", Some(Standing::Owner)), nothing);
    assert_eq!(log.place(cy, room, "cy", None), nothing);
    assert_eq!(log.does(cy, Act::Change { room, change: RoomChange::Deleted }), nothing);
    assert_eq!(log.does(cy, Act::Topic { room, text: "x".into() }), nothing);
    assert_eq!(log.leave(cy, room).0, nothing);
    let guest = log.open("guest", 9);
    assert_eq!(log.does(guest, Act::Change { room, change: RoomChange::Deleted }), nothing);
    // Creating a room with the same name does not reveal it either.
    let own = log.does(cy, Act::Create { room: name("plans"), or_find: false });
    assert!(matches!(own, Outcome::Room { created: true, .. }), "{own:?}");
    assert_eq!(log.state.room_named(Some(log.named("bob").id), "plans").map(|room| room.id), Some(room));
    assert!(log.state.room_named(Some(log.named("cy").id), "plans").is_some_and(|other| other.id != room));
}

#[test]
fn room_name_cannot_be_hijacked_by_another_room() {
    let (mut log, [ann, bob, cy]) = people();
    let older = log.gather(bob, Some("harmless"), &["ann"]).unwrap();
    let own = log.gather(ann, Some("plans"), &[]).unwrap();
    let meant = |log: &mut Log, room: &str| match log.does(ann, Act::Create { room: name(room), or_find: true }) {
        Outcome::Room { room, name, .. } => (room, name.to_string()),
        other => panic!("{other:?}"),
    };
    let stays_hers = |log: &mut Log, other: RoomId| {
        assert_eq!(meant(log, "plans"), (own, "plans".to_string()));
        let numbered = format!("plans~{other}");
        assert_eq!(meant(log, &numbered), (other, numbered));
    };
    let newer = log.gather(cy, Some("plans"), &["ann"]).expect("ann's room should be invisible to cy");
    stays_hers(&mut log, newer);
    log.place(cy, newer, "ann", None);
    assert_eq!(log.join(ann, &format!("plans~{newer}")).0, refused(Code::NoSuchRoom));
    log.place(cy, newer, "ann", Some(Standing::Member));
    stays_hers(&mut log, newer);
    log.does(bob, Act::Change { room: older, change: RoomChange::Name(name("plans")) });
    stays_hers(&mut log, older);
    let guest = log.open("guest", 9);
    log.does(guest, Act::Create { room: name("plans"), or_find: false });
    let public = log.state.room_named(None, "plans").unwrap().id;
    stays_hers(&mut log, public);
    log.does(bob, Act::Change { room: older, change: RoomChange::Name(name("free")) });
    assert_eq!(meant(&mut log, "free"), (older, "free".to_string()));
    assert_eq!(log.gather(cy, Some("lobby"), &["ann"]), Err(Code::RoomExists));
}

#[test]
fn direct_message_is_created_once_per_set_of_users() {
    let (mut log, [ann, bob, cy]) = people();
    let room = log.gather(ann, None, &["Bob"]).unwrap();
    assert_eq!(log.gather(bob, None, &["ann"]), Ok(room));
    assert_eq!(&*log.state.room(room).unwrap().name.shown, "ann & bob");
    assert!(log.gather(cy, None, &["ann", "bob"]).is_ok_and(|other| other != room));
    assert_eq!(log.gather(ann, None, &["ann"]), Err(Code::NoSuchAccount), "a direct message needs another user");
    assert_eq!(log.place(ann, room, "cy", Some(Standing::Member)), refused(Code::NotPermitted));
    assert_eq!(log.place(ann, room, "ann", None), refused(Code::NotPermitted));
    let guest = log.open("guest", 9);
    assert_eq!(log.gather(guest, None, &["ann"]), Err(Code::LoginNeeded));
}

#[test]
fn role_changes_cannot_escalate_privileges() {
    let (mut log, [ann, bob, cy]) = people();
    let room = log.gather(ann, Some("plans"), &["bob", "cy"]).unwrap();
    let no = refused(Code::NotPermitted);
    assert_eq!(log.place(bob, room, "cy", Some(Standing::Muted)), no);
    assert_eq!(log.place(ann, room, "bob", Some(Standing::Moderator)), Outcome::Done);
    assert_eq!(log.place(bob, room, "bob", Some(Standing::Owner)), no);
    assert_eq!(log.place(bob, room, "ann", None), no);
    assert_eq!(log.place(bob, room, "cy", Some(Standing::Moderator)), no);
    assert_eq!(log.place(bob, room, "cy", Some(Standing::Muted)), Outcome::Done);
    assert_eq!(log.say(cy, room, "x"), refused(Code::Muted));
    log.join(cy, "plans");
    assert_eq!(log.place(bob, room, "cy", Some(Standing::Banned)), Outcome::Done);
    assert_eq!(log.say(cy, room, "x"), refused(Code::NoSuchRoom));
    assert_eq!(log.state.users_in(room), Vec::<String>::new(), "the banned user should have been removed");
    // Ownership passes to the next member, and the room is deleted when the last one leaves.
    assert_eq!(log.place(ann, room, "ann", None), Outcome::Done);
    let group = log.state.room(room).unwrap().group.clone().unwrap();
    assert_eq!((group.privacy, group.standing(log.named("bob").id)), (Privacy::Members, Some(Standing::Owner)));
    assert_eq!(log.place(bob, room, "bob", None), Outcome::Done);
    assert!(log.state.room(room).is_none());
}

#[test]
fn leaving_a_public_room_does_not_lift_a_mute_or_ban() {
    let (mut log, [ann, bob, _]) = people();
    log.does(ann, Act::Create { room: name("ops"), or_find: false });
    let room = log.state.room_named(None, "ops").unwrap().id;
    for (standing, code) in [(Standing::Muted, Code::Muted), (Standing::Banned, Code::NotPermitted)] {
        log.place(ann, room, "bob", Some(standing));
        log.place(bob, room, "bob", None);
        assert_eq!(log.say(bob, room, "x"), refused(code));
    }
}

#[test]
fn rooms_are_renamed_archived_and_deleted_by_their_owners() {
    let (mut log, [ann, bob, _]) = people();
    log.does(ann, Act::Create { room: name("ops"), or_find: false });
    let room = log.state.room_named(None, "ops").unwrap().id;
    log.join(bob, "ops");
    log.say(bob, room, "hello");
    let change = |change| Act::Change { room, change };
    assert_eq!(log.does(bob, change(RoomChange::Name(name("dev")))), refused(Code::NotPermitted));
    assert_eq!(log.does(ann, change(RoomChange::Name(name("lobby")))), refused(Code::RoomExists));
    assert_eq!(log.does(ann, change(RoomChange::Name(name("dev")))), Outcome::Done);
    assert!(log.state.room_named(None, "ops").is_none() && log.state.room_named(None, "dev").is_some());
    log.does(ann, change(RoomChange::Archived(true)));
    assert_eq!(log.say(bob, room, "x"), refused(Code::Archived));
    log.does(ann, change(RoomChange::Archived(false)));
    assert!(is_posted(&log.say(bob, room, "x")));
    let (messages, rooms) = (log.state.messages(), log.state.limited()[0].1);
    assert_eq!(log.does(ann, change(RoomChange::Deleted)), Outcome::Done);
    assert_eq!(log.say(bob, room, "x"), refused(Code::NoSuchRoom));
    assert_eq!((log.state.messages(), log.state.limited()[0].1), (messages, rooms - 1), "room count should decrease");
    let everybodys = Act::Change { room: LOBBY, change: RoomChange::Deleted };
    assert_eq!(log.does(ann, everybodys), refused(Code::NotPermitted));
}

#[test]
fn author_can_change_a_message_for_an_hour() {
    let (mut log, [ann, bob, _]) = people();
    log.say(ann, LOBBY, "hullo");
    log.say(bob, LOBBY, "hi");
    let edit = || Amendment::Text("hello".into());
    assert_eq!(log.amend(bob, LOBBY, 1, edit()), refused(Code::NotAuthor));
    assert_eq!(log.amend(ann, LOBBY, 1, edit()), Outcome::Done);
    assert_eq!(log.amend(bob, LOBBY, 1, Amendment::Reaction("+1".into(), true)), Outcome::Done);
    assert_eq!(log.amend(bob, LOBBY, 2, Amendment::Deleted), Outcome::Done);
    assert!(log.state.is_deleted(LOBBY, Seq(2)) && !log.state.is_deleted(LOBBY, Seq(1)));
    for seq in [0, 2, 3] {
        assert_eq!(log.amend(bob, LOBBY, seq, Amendment::Taken), refused(Code::NoSuchMessage), "{seq}");
    }
    log.age_ms += limits::AMEND_WITHIN.as_ms() + 1;
    assert_eq!(log.amend(ann, LOBBY, 1, edit()), refused(Code::NotAuthor));
    assert_eq!(log.state.messages(), 2);
}

#[test]
fn reminder_repeats_until_the_message_is_taken() {
    let (mut log, [ann, bob, _]) = people();
    log.say(ann, LOBBY, "the disk is full");
    let minute = 60_000;
    let reminder = Amendment::Reminder { text: "the disk".into(), every_ms: minute };
    assert_eq!(log.amend(bob, LOBBY, 1, reminder), Outcome::Done);
    let remind = || {
        Command::Leader(LeaderCommand::Remind { room: LOBBY, seq: Seq(1), user: "bob".into(), text: "the disk".into() })
    };
    let messages = |log: &Log| log.state.room(LOBBY).unwrap().seq.0;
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
    let (mut log, [ann, bob, _]) = people();
    let room = log.gather(ann, Some("plans"), &["bob"]).unwrap();
    log.say(ann, room, "the disk is full");
    let take = Act::Amend { room, seq: Seq(2), amendment: Amendment::Taken };
    for end in [take, Act::Change { room, change: RoomChange::Archived(true) }] {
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
        assert!(log.state.reminders.next().is_some());
        assert_eq!(log.does(ann, end), Outcome::Done);
        assert_eq!(log.state.reminders.next(), None);
    }
}

#[test]
fn moderators_change_messages_at_any_time() {
    let (mut log, [ann, bob, _]) = people();
    let room = log.gather(ann, Some("plans"), &["bob"]).unwrap();
    log.say(bob, room, "the password is hunter2");
    log.age_ms += limits::AMEND_WITHIN.as_ms() + 1;
    for amendment in [Amendment::Text("ask me for it".into()), Amendment::Deleted] {
        assert_eq!(log.amend(bob, room, 1, amendment.clone()), refused(Code::NotAuthor));
        assert_eq!(log.amend(ann, room, 1, amendment), Outcome::Done);
    }
}

#[test]
fn read_markers_advance_and_count_mentions() {
    let (mut log, [ann, bob, _]) = people();
    log.say(ann, LOBBY, "@Bob, look");
    log.say(ann, LOBBY, "again");
    let notice = Notice { text: "@bob: @cy".into(), ..Notice::default() }.into();
    log.does(ann, Act::Notify { room: LOBBY, notice, dedup: None });
    let person = log.named("bob").id;
    let mut see = |seq| {
        log.apply(&Command::Server(ServerCommand::Seen { marks: vec![(person, LOBBY, Seq(seq))] }));
        (log.state.marks().of(person, LOBBY), log.state.marks().mentions(person, LOBBY))
    };
    assert_eq!(see(4), (None, 2), "a marker beyond the last message should be ignored");
    assert_eq!(see(2), (Some(Seq(2)), 1));
    assert_eq!(see(1), (Some(Seq(2)), 1));
    // Deleting a room removes its read markers.
    let room = log.gather(bob, Some("plans"), &[]).unwrap();
    log.say(bob, room, "x");
    log.apply(&Command::Server(ServerCommand::Seen { marks: vec![(person, room, Seq(1))] }));
    assert_eq!(log.state.marks().rooms(person).count(), 2);
    log.place(bob, room, "bob", None);
    assert_eq!(log.state.marks().rooms(person).count(), 1);
}

#[test]
fn unacknowledged_outcomes_are_bounded() {
    let mut log = Log::new();
    let (ann, bob) = (log.open("ann", 1), log.open("bob", 2));
    for _ in 0..limits::OUTCOMES_FEW {
        log.say(ann, LOBBY, "x");
    }
    // Simulate many sessions that each store the maximum number of outcomes.
    log.state.kept += limits::OUTCOMES_MAX;
    let seq = limits::OUTCOMES_FEW as u64 + 1;
    assert_eq!(fate(&log.apply(&post(ann, seq, "ann"))), ActFate::Gap { expected: ClientSeq(seq) });
    assert!(is_posted(&log.say(bob, LOBBY, "x")), "a session with few outcomes should not be blocked");
    let mut head = head(ann, seq);
    head.unacknowledged = ClientSeq(seq);
    let act = Act::Post { room: LOBBY, text: "x".into(), dedup: None };
    assert!(is_posted(&outcome(&log.apply(&Command::Act(Numbered { head, user: "ann".into(), act })))));
    assert_eq!(log.state.kept, limits::OUTCOMES_MAX + 2);
}
