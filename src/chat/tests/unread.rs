//! Tests of unread counts, and of evicting read markers and inbox items.

use super::accounts::new_key;
use super::*;
use crate::chat::command::Actor;
use crate::chat::operation::{Mentions, Recall, RecallDetails, RecalledThread};
use crate::chat::unread::inbox::Audience;
use crate::model::{AccountRole, Amendment, PersonalChange, RoomChange, RoomRole};
use crate::types::FeatureLevel;
use crate::util::rng::Rng;
use crate::util::table_size::shrink_tables;

pub(super) fn aging() -> (TestLog, [SessionId; 3]) {
    let (mut log, sessions) = rooms::three_users();
    log.apply(&Command::Leader(LeaderCommand::Raise { level: FeatureLevel::AGING }));
    (log, sessions)
}

fn read(log: &mut TestLog, user: &str, room: RoomId, seq: u64) {
    log.apply(&Command::Server(ServerCommand::Seen { marks: vec![(log.account(user).id, room, Seq(seq))] }));
    assert_eq!(snapshot::build(log.state.rows()).as_ref(), Ok(&log.state));
}

/// Returns the numbers of unread messages and mentions.
pub(super) fn unread(log: &TestLog, user: &str, room: RoomId) -> (u64, u64) {
    let summary = summary(log, user, room);
    (summary.unread, summary.mentioned.len() as u64)
}

fn summary(log: &TestLog, user: &str, room: RoomId) -> crate::model::UnreadRoom {
    let (access, messages, unread) = (log.state.access(), log.state.message_tables(), log.state.unread());
    let (account, room) = (log.account(user).id, log.state.room(room).unwrap());
    crate::chat::unread::summary::RoomReading { access, messages, unread, account, room, expired: Seq(0) }.summary()
}

/// Creates public rooms with one message each.
fn public_rooms<const N: usize>(log: &mut TestLog, session: SessionId) -> [RoomId; N] {
    std::array::from_fn(|n| {
        log.attempt(session, Operation::Create { room: name(&format!("room{n}")), or_find: false }).unwrap();
        let room = RoomId(log.state.applied().0);
        log.post_text(session, room, "x");
        room
    })
}

#[test]
#[ignore = "CI: stores a million markers"]
fn markers_are_stored_beyond_the_capacity_of_the_table() {
    let (mut log, [ann, ..]) = aging();
    let rooms: [RoomId; 2200] = public_rooms(&mut log, ann);
    for n in 0..500 {
        let (user, rank) = (format!("user{n}"), AccountRole::Member);
        let register = Change::Register { name: name(&user), password: None, rank, key: None, invitation: None };
        log.change(Actor::Operator, &user, register).0.unwrap();
        let account = log.account(&user).id;
        log.apply(&Command::Server(ServerCommand::Seen { marks: rooms.map(|room| (account, room, Seq(1))).into() }));
    }
    assert!(log.state.read_markers().table.len() <= limits::EVICTABLE_MARKERS_MAX);
    for room in [rooms[0], rooms[2199]] {
        log.post_text(ann, room, "new");
        assert!((0..500).all(|n| unread(&log, &format!("user{n}"), room) == (1, 0)));
    }
}

#[test]
fn markers_of_archived_rooms_go_first_and_then_those_of_idle_rooms_that_were_read() {
    shrink_tables(Some(5));
    let (mut log, [ann, ..]) = aging();
    let direct = log.open_private_room(ann, None, &["bob"]).unwrap();
    let [active, behind, idle, archived, new, newer] = public_rooms(&mut log, ann);
    log.perform(ann, Operation::Change { room: archived, change: RoomChange::Archived(true) });
    log.post_text(ann, active, "x");
    read(&mut log, "cy", archived, 1);
    for (room, seq) in [(direct, 0), (active, 2), (behind, 0), (idle, 1), (archived, 1), (new, 1)] {
        read(&mut log, "bob", room, seq);
    }
    let stored = |log: &TestLog, user| log.state.read_markers().rooms(log.account(user).id).collect::<Vec<_>>();
    assert_eq!(stored(&log, "bob"), [direct, active, behind, idle, new]);
    read(&mut log, "bob", newer, 1);
    assert_eq!(stored(&log, "bob"), [direct, active, behind, new, newer]);
    assert_eq!(stored(&log, "cy"), [archived]);
}

#[test]
fn an_evicted_marker_changes_no_count() {
    shrink_tables(Some(2));
    let (mut log, [ann, ..]) = aging();
    for text in ["@bob read", "@all read", "@bob unread"] {
        log.post_text(ann, LOBBY, text);
    }
    read(&mut log, "bob", LOBBY, 2);
    for room in public_rooms::<2>(&mut log, ann) {
        read(&mut log, "bob", room, 1);
    }
    let (bob, markers) = (log.account("bob").id, log.state.read_markers());
    assert_eq!((markers.of(bob, LOBBY), unread(&log, "bob", LOBBY)), (None, (1, 1)));
    assert_eq!([1, 2, 3].map(|seq| markers.is_unread(bob, LOBBY, Seq(seq))), [false, false, true]);
    assert_eq!(unread(&log, "cy", LOBBY).0, 0);
    read(&mut log, "bob", LOBBY, 1);
    assert_eq!(unread(&log, "bob", LOBBY), (1, 1));
}

#[test]
fn the_marker_of_a_private_room_is_evictable_only_without_a_role() {
    let (mut log, [ann, ..]) = aging();
    let room = log.open_private_room(ann, Some("plans"), &["bob"]).unwrap();
    read(&mut log, "bob", room, 0);
    for (role, evictable) in [(None, 1), (Some(RoomRole::Member), 0)] {
        log.set_role(ann, room, "bob", role);
        assert_eq!(log.state.read_markers().table.evictable(), evictable);
    }
}

#[test]
fn own_messages_are_never_unread() {
    let (mut log, [ann, bob, _]) = aging();
    let room = log.open_private_room(ann, None, &["bob"]).unwrap();
    let (mut rng, mut authors, mut marker) = (Rng::new(1), Vec::new(), 0);
    for n in 0..600 {
        authors.push(if rng.chance(50) { ann } else { bob });
        log.post_text(authors[n], room, "x");
        // The second half has more runs than are kept apart.
        if n < 300 && rng.chance(20) {
            marker += rng.below((n + 2 - marker) as u64) as usize;
            read(&mut log, "ann", room, marker as u64);
        }
        let expected = authors[marker..].iter().filter(|author| **author == bob).count();
        assert_eq!(unread(&log, "ann", room).0, expected as u64);
    }
}

#[test]
fn own_messages_are_not_unread_after_an_earlier_one_is_marked_as_unread() {
    let (mut log, [ann, bob, _]) = aging();
    let (mut rng, mut authors) = (Rng::new(3), Vec::new());
    for n in 1..=400 {
        authors.push(if rng.chance(50) { ann } else { bob });
        log.post_text(authors[n - 1], LOBBY, "x");
        read(&mut log, "ann", LOBBY, n as u64);
        let first = n - rng.below(n.min(60) as u64) as usize;
        let change = PersonalChange::MarkUnread { room: LOBBY, seq: Seq(first as u64) };
        log.perform(ann, Operation::Personal { change: change.into() });
        let expected = authors[first - 1..].iter().filter(|author| **author == bob).count();
        assert_eq!(unread(&log, "ann", LOBBY).0, expected as u64, "from {first} of {n}");
        read(&mut log, "ann", LOBBY, n as u64);
    }
}

#[test]
fn messages_that_were_deleted_before_the_upgrade_are_not_unread() {
    let (mut log, [ann, ..]) = rooms::three_users();
    read(&mut log, "bob", LOBBY, 0);
    (0..3).for_each(|_| drop(log.post_text(ann, LOBBY, "x")));
    assert_eq!(log.amend(ann, LOBBY, 2, Amendment::Deleted), Outcome::Done);
    log.apply(&Command::Leader(LeaderCommand::Raise { level: FeatureLevel::AGING }));
    assert_eq!(unread(&log, "bob", LOBBY).0, 2);
    assert_eq!(snapshot::build(log.state.rows()).as_ref(), Ok(&log.state));
}

#[test]
fn deleted_messages_are_not_unread_and_hide_no_other() {
    let (mut log, [ann, bob, _]) = aging();
    let room = log.open_private_room(ann, None, &["bob"]).unwrap();
    let (mut rng, mut expected) = (Rng::new(2), 0);
    for seq in 1..=300 {
        let author = if rng.chance(50) { ann } else { bob };
        log.post_text(author, room, "x");
        if rng.chance(30) {
            assert_eq!(log.amend(author, room, seq, Amendment::Deleted), Outcome::Done);
        } else {
            expected += u64::from(author == bob);
        }
        let (actual, may_be_merged) = (unread(&log, "ann", room).0, seq > 62);
        assert!(actual == expected || (may_be_merged && actual > expected), "{actual} instead of {expected} at {seq}");
    }
}

#[test]
fn a_post_with_a_token_is_unread_only_if_it_notifies_the_account() {
    let (mut log, _) = aging();
    log.issue(1, new_key(9)).unwrap();
    let script = log.open("ann", 9);
    read(&mut log, "ann", LOBBY, 0);
    log.post_text(script, LOBBY, "started");
    log.post_text(script, LOBBY, "@ann failed");
    assert_eq!(unread(&log, "ann", LOBBY), (1, 1));
}

#[test]
fn a_mention_of_everyone_is_not_unread_for_a_later_account() {
    let (mut log, [ann, ..]) = aging();
    log.next(ann, |head, user| {
        let act = Operation::Post { room: LOBBY, text: "@all".into(), dedup: None };
        let mentions = Mentions { accounts: Vec::new(), everyone: true };
        Command::Mentioning((SequencedOperation { head, user, act }, mentions).into())
    });
    log.register(Actor::Anonymous, "dee", 9).unwrap();
    assert_eq!(["bob", "dee"].map(|user| unread(&log, user, LOBBY).1), [1, 0]);
}

#[test]
fn read_inbox_items_are_evicted_before_unread_ones() {
    shrink_tables(Some(4));
    let (mut log, [ann, ..]) = aging();
    log.post_text(ann, LOBBY, "@cy when you are back");
    for seq in 2..=10 {
        log.post_text(ann, LOBBY, "@bob look");
        read(&mut log, "bob", LOBBY, seq);
    }
    let items = |log: &TestLog, user| {
        let items =
            log.state.unread().inbox().range(Audience::Account(log.account(user).id), Lamport(0)..=Lamport(u64::MAX));
        items.map(|(.., item)| item.seq.0).collect::<Vec<_>>()
    };
    assert_eq!((items(&log, "cy"), items(&log, "bob")), (vec![1], vec![8, 9, 10]));
    (0..10).for_each(|_| drop(log.post_text(ann, LOBBY, "@cy flood")));
    assert_eq!((items(&log, "cy"), items(&log, "bob")), (vec![18, 19, 20], vec![10]));
}

#[test]
fn the_upgrade_makes_no_earlier_message_unread() {
    let (mut log, [ann, ..]) = aging();
    let [room] = public_rooms(&mut log, ann);
    log.apply(&Command::Leader(LeaderCommand::Raise { level: FeatureLevel::UNREAD }));
    assert_eq!(unread(&log, "bob", room), (0, 0));
    log.post_text(ann, room, "after");
    assert_eq!([unread(&log, "bob", room), unread(&log, "ann", room)], [(1, 0), (0, 0)]);
    assert_eq!(snapshot::build(log.state.rows()).as_ref(), Ok(&log.state));
}

fn personal(log: &mut TestLog, session: SessionId, change: PersonalChange) -> Result<(), ErrorCode> {
    let result = log.attempt(session, Operation::Personal { change: change.into() }).map(drop);
    assert_eq!(snapshot::build(log.state.rows()).as_ref(), Ok(&log.state));
    result
}

#[test]
fn a_message_seen_in_a_thread_is_read_only_from_level_10() {
    let (mut log, [ann, bob, _]) = aging();
    ["one", "two"].into_iter().for_each(|text| _ = log.post_text(ann, LOBBY, text));
    read(&mut log, "bob", LOBBY, 0);
    for (level, expected) in [(FeatureLevel::UNREAD, 2), (FeatureLevel::SEEN_MESSAGES, 1)] {
        log.apply(&Command::Leader(LeaderCommand::Raise { level }));
        let replies = vec![Seq(0), Seq(2), Seq(99)];
        personal(&mut log, bob, PersonalChange::ReadReplies { room: LOBBY, replies }).unwrap();
        assert_eq!(unread(&log, "bob", LOBBY).0, expected);
    }
    assert_eq!(summary(&log, "bob", LOBBY).seen, [Seq(2)]);
}

/// Edits a message in the lobby, so that it mentions everyone or no one.
fn edit(log: &mut TestLog, session: SessionId, seq: u64, everyone: bool) {
    edit_mentions(log, session, seq, Mentions { accounts: Vec::new(), everyone });
}

fn edit_mentions(log: &mut TestLog, session: SessionId, seq: u64, new: Mentions) {
    let act = Operation::Amend { room: LOBBY, seq: Seq(seq), amendment: Amendment::Text("edited".into()) };
    let state = log.state.session(session).unwrap();
    let (head, user) = (head(session, state.last.0 + 1), state.name.shown.to_string().into());
    let Command::Recalled(mut recalled) = log.with_recall(Command::Act(SequencedOperation { head, user, act })) else {
        panic!("an edit should need the log");
    };
    let (_, mentions, recall) = &mut *recalled;
    *mentions = Some(new);
    recall.target.iter_mut().for_each(|target| target.author = log.state.access().authorship(session));
    recall.details = Some(RecallDetails { identity: None, trimmed: LogIndex(0), span: None, resolves: false });
    assert_eq!(outcome(&log.apply(&Command::Recalled(recalled))), Outcome::Done);
}

/// Replies to the first message of the lobby.
fn reply(log: &mut TestLog, session: SessionId) {
    let (sender, read_at) = (log.state.access().authorship(session).id, log.state.applied());
    let thread = Some(RecalledThread { root: Seq(1), participants: Vec::new(), read_at });
    let recall = Recall { sender, read_at: None, target: None, thread, details: None };
    let act = Operation::post_or_reply(LOBBY, "reply".into(), Some(Seq(1)));
    let command = |head, user| Command::Recalled((SequencedOperation { head, user, act }, None, recall).into());
    assert!(matches!(log.next(session, command).0, Outcome::Posted { .. }));
}

#[test]
fn a_reply_lists_its_thread_for_no_deleted_account() {
    let (mut log, [ann, bob, _]) = aging();
    log.apply(&Command::Leader(LeaderCommand::Raise { level: FeatureLevel::THREAD_LISTS }));
    log.post_text(ann, LOBBY, "root");
    reply(&mut log, bob);
    let account = log.account("cy").id;
    edit_mentions(&mut log, ann, 1, Mentions { accounts: vec![account], everyone: false });
    log.change(Actor::Operator, "cy", Change::Delete { account }).0.unwrap();
    reply(&mut log, bob);
    assert!(log.state.message_tables().has_chosen(account, LOBBY.at(Seq(1))), "the mention should still count");
    assert_eq!(snapshot::build(log.state.rows()).as_ref(), Ok(&log.state));
}

#[test]
fn a_mention_of_everyone_that_an_edit_adds_is_read_once_it_is_seen_in_a_thread() {
    let (mut log, [ann, bob, _]) = aging();
    log.apply(&Command::Leader(LeaderCommand::Raise { level: FeatureLevel::SEEN_MESSAGES }));
    ["one", "two", "three", "four"].into_iter().for_each(|text| _ = log.post_text(ann, LOBBY, text));
    ["bob", "cy"].into_iter().for_each(|user| read(&mut log, user, LOBBY, 4));
    let unread = |log: &TestLog, user| {
        let summary = summary(log, user, LOBBY);
        assert_eq!(summary.mentioned, summary.notified);
        assert_eq!(summary.mentioned.len(), log.state.read_markers().mentions(log.account(user).id, LOBBY));
        Vec::from_iter(summary.mentioned.iter().map(|seq| seq.0))
    };
    let see = PersonalChange::ReadReplies { room: LOBBY, replies: vec![Seq(3)] };
    [2, 3].into_iter().for_each(|seq| edit(&mut log, ann, seq, true));
    personal(&mut log, bob, see.clone()).unwrap();
    assert_eq!([unread(&log, "bob"), unread(&log, "cy")], [vec![2], vec![2, 3]]);

    // Neither reading an earlier message nor marking a later one as unread brings it back.
    read(&mut log, "bob", LOBBY, 1);
    personal(&mut log, bob, PersonalChange::MarkUnread { room: LOBBY, seq: Seq(4) }).unwrap();
    assert_eq!(unread(&log, "bob"), [2]);

    [false, true].into_iter().for_each(|everyone| edit(&mut log, ann, 3, everyone));
    assert_eq!(unread(&log, "bob"), [2, 3]);
    personal(&mut log, bob, see).unwrap();
    read(&mut log, "bob", LOBBY, 4);
    assert!(unread(&log, "bob").is_empty());
    assert!(log.state.unread().cache_usage().iter().any(|(name, len, _)| (*name, *len) == ("seen_messages", 0)));
}

#[test]
fn stars_are_limited_and_those_of_lost_rooms_free_their_space() {
    let (mut log, [ann, bob, _]) = aging();
    log.apply(&Command::Leader(LeaderCommand::Raise { level: FeatureLevel::STARS }));
    let [deleted, banned, spare, rooms @ ..] = public_rooms::<{ limits::STARS_PER_ACCOUNT_MAX + 1 }>(&mut log, ann);
    let star = |log: &mut TestLog, room| personal(log, bob, PersonalChange::Star { room, is_on: true });
    [deleted, banned].into_iter().chain(rooms).for_each(|room| star(&mut log, room).unwrap());
    assert_eq!([spare, deleted].map(|room| star(&mut log, room)), [Err(ErrorCode::TooManyStars), Ok(())]);

    log.attempt(ann, Operation::Change { room: deleted, change: RoomChange::Deleted }).unwrap();
    assert_eq!([spare, LOBBY].map(|room| star(&mut log, room)), [Ok(()), Err(ErrorCode::TooManyStars)]);
    log.attempt(ann, Operation::Place { room: banned, person: name("bob"), standing: Some(RoomRole::Banned) }).unwrap();
    assert_eq!(star(&mut log, LOBBY), Ok(()));
}
