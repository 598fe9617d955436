//! Tests of operations whose admission reads the log.

use super::*;
use crate::chat::messages::versions::with_author_suffix;
use crate::util::table_size::shrink_tables;

const ROOM: RoomId = RoomId::LOBBY;

fn amend(seq: u64, amendment: Amendment<'static>) -> Operation<'static> {
    Operation::Amend { room: ROOM, seq: Seq(seq), amendment }
}

#[track_caller]
fn outcome(responses: &[Response]) -> Outcome {
    let [.., Response::Acks(acks)] = responses else { panic!("{responses:?}") };
    acks[0].outcome.clone()
}

impl Team {
    /// Posts one message for each replacement key.
    fn post_keys(&mut self, conn: ConnId, keys: &[&str]) {
        for key in keys {
            let notice = Notice { text: "x".into(), key: key.to_string().into(), ..Notice::default() };
            let outcome = outcome(&self.submit(conn, Operation::posting(ROOM, notice, None)));
            assert!(matches!(outcome, Outcome::Posted { .. }), "{outcome:?}");
        }
    }

    /// Submits an operation, and leaves its log read in flight.
    fn start_read(&mut self, conn: ConnId, act: Operation<'static>) {
        self.server.step(Input::Client(conn, Request::Act(self.sequenced(conn, act))));
        assert!(self.server.effects.iter().any(|effect| matches!(effect, Effect::Read(_))));
    }

    /// Returns the operation of the latest event, as the log has it.
    fn last_logged(&self) -> Operation<'_> {
        let EventRef { index, part, .. } = self.events.last().unwrap();
        let payload = &self.server.node.cluster().entry(*index).unwrap().payload;
        let (_, command) = entry::parse_commands(payload).unwrap().nth(part.0.into()).unwrap().unwrap();
        command.operation().unwrap().act.clone()
    }
}

#[test]
fn an_evicted_version_of_a_deleted_message_cannot_be_amended() {
    let mut team = Team::new();
    shrink_tables(Some(4));
    team.post_keys(BOB, &["k", "a", "b", "c", "d", "k"]);
    assert_eq!(outcome(&team.submit(BOB, amend(6, Amendment::Deleted))), Outcome::Done);
    assert!(!team.server.node.state().is_deleted(ROOM, Seq(1)), "only its key hides the first version");
    let reminder = Amendment::Reminder { text: "x".into(), every_ms: 3_600_000 };
    for amendment in [reminder, Amendment::Text("y".into()), Amendment::Deleted] {
        assert_eq!(outcome(&team.submit(BOB, amend(1, amendment))), Outcome::Refused(ErrorCode::NoSuchMessage));
    }
    shrink_tables(None);
}

#[test]
fn an_author_changes_a_recent_message_while_the_author_index_is_rebuilt() {
    [Amendment::Deleted, Amendment::Text("y".into())].into_iter().for_each(amend_without_author_index);
}

fn amend_without_author_index(amendment: Amendment<'static>) {
    let mut team = Team::new();
    shrink_tables(Some(4));
    team.post_keys(BOB, &["k", "", "", ""]);
    let node = &mut team.server.node;
    node.recalls.authors.forget_until(node.view.state.applied());
    team.start_read(BOB, amend(1, amendment));
    // This post evicts the author from the table of recent messages after the amendment is admitted.
    let post = team.sequenced(CY, Operation::Post { room: ROOM, text: "x".into(), dedup: None });
    team.server.node.step(team.server.now(), Input::Client(CY, Request::Act(post)));
    team.responses(CY);
    team.server.run(100);
    assert_eq!(outcome(&team.responses(BOB)), Outcome::Done);
    assert_eq!(
        team.server
            .node
            .state()
            .message_tables()
            .recent_authorship(team.server.node.state().access(), team.sessions[&BOB], ROOM.at(Seq(1)))
            .account,
        None
    );
    shrink_tables(None);
}

#[test]
fn a_key_stays_rewritten_when_no_other_author_has_it_any_more() {
    let mut team = Team::new();
    shrink_tables(Some(2));
    // Once the table of names is full, any other name may have had earlier authors.
    [ANN, BOB].into_iter().for_each(|conn| team.post_keys(conn, &[""]));
    let rewritten =
        with_author_suffix("k", team.server.node.state().access().authorship(team.sessions[&CY]).id, Lamport(0));
    team.post_keys(CY, &[&rewritten, "a", "b", "k"]);
    assert_eq!(team.last_logged().replacement_key(), Some((ROOM, &*rewritten)));
    shrink_tables(None);
}

#[test]
fn a_resent_reply_does_not_join_the_thread_that_was_read_for_another() {
    let mut team = Team::new();
    team.post_keys(ANN, &["", ""]);
    let reply = |seq| {
        Operation::posting(ROOM, Notice { text: "x".into(), ..Notice::default() }.replying_to(Some(Seq(seq))), None)
    };
    team.start_read(BOB, reply(2));
    let resent = team.sequenced(BOB, reply(1));
    assert!(team.server.node.recalls.queue_behind(BOB, resent.head, &command::encode(&Command::Act(resent))));
    team.responses(BOB);
    let reply = team.last_logged();
    assert_eq!((reply.reply_to(), crate::internals::thread_place(&reply)), (Some(Seq(1)), Some((Seq(1), false))));
}

#[test]
fn deleting_an_expired_version_cancels_the_reminder_of_its_quote() {
    let mut team = Team::new();
    team.post_keys(BOB, &["k", "", "k"]);
    team.submit(BOB, amend(2, Amendment::Reminder { text: "x".into(), every_ms: 3_600_000 }));
    assert!(team.server.node.state().message_tables().has_reminders(ROOM));
    team.start_read(BOB, amend(1, Amendment::Deleted));
    let read = team.server.effects.drain(..).find(|effect| matches!(effect, Effect::Read(_)));
    let Some(Effect::Read(ReadRequest::Links { token, query })) = read else { panic!("{read:?}") };
    assert!(matches!(&*query, LinkQuery::Target { tracked, .. } if tracked.len() == 2), "{query:?}");
    let result = LinkResult::ExpiredTarget(vec![Seq(2)]).into();
    team.server.step(Input::Read(ReadResponse::Links { token, result }));
    assert_eq!(outcome(&team.responses(BOB)), Outcome::Done);
    assert!(!team.server.node.state().message_tables().has_reminders(ROOM));
}

fn remind(seq: u64, text: &'static str) -> Operation<'static> {
    amend(seq, Amendment::Reminder { text: text.into(), every_ms: 60_000 })
}

#[test]
fn a_reminder_on_an_escalation_ends_with_the_deletion_of_its_alert() {
    let mut team = Team::new();
    let room = team.gather(Some("ops"));
    let amend = |seq, amendment| Operation::Amend { room, seq, amendment };
    team.submit(ANN, Operation::SetEscalation { room, after_ms: 1_000, users: vec![Name::from("bob")] });
    team.alert(ANN, room, "secret");
    let alert = team.server.node.state().room(room).unwrap().seq;
    team.server.run(5_000);
    team.responses(BOB);
    assert_eq!(team.server.node.state().room(room).unwrap().seq, alert.next(), "the alert has escalated");

    let reminder = |text: &'static str| Amendment::Reminder { text: text.into(), every_ms: 60_000 };
    assert_eq!(outcome(&team.submit(BOB, amend(alert.next(), reminder("@bob no one has")))), Outcome::Done);
    assert_eq!(team.last_logged(), amend(alert, reminder("secret")));
    // This log reader lists no quotes, like one in which the escalation has expired.
    assert_eq!(outcome(&team.submit(ANN, amend(alert, Amendment::Deleted))), Outcome::Done);
    assert!(!team.server.node.state().message_tables().has_reminders(room));
}

#[test]
fn a_reminder_on_a_repeat_keeps_the_current_text_of_its_original() {
    let mut team = Team::new();
    team.post_keys(BOB, &[""]);
    team.submit(BOB, remind(1, "old"));
    team.server.run(70_000);
    team.responses(BOB);
    team.submit(BOB, amend(1, Amendment::Text("new".into())));
    assert_eq!(outcome(&team.submit(BOB, remind(2, "old"))), Outcome::Done);
    assert_eq!(team.last_logged(), remind(1, "new"));

    // The original expires first, and its repeats still stand for it.
    team.events.retain(|event| event.seq != Seq(1));
    assert_eq!(outcome(&team.submit(BOB, remind(2, "old"))), Outcome::Done);
    assert_eq!(team.last_logged(), remind(1, "new"));
}

#[test]
fn an_expired_message_gets_no_reminder() {
    let mut team = Team::new();
    team.post_keys(BOB, &[""]);
    team.events.clear();
    assert_eq!(outcome(&team.submit(BOB, remind(1, "x"))), Outcome::Refused(ErrorCode::NoSuchMessage));
}
