//! Tests of operations on messages that the tables no longer describe.

use super::alerts::{notice, with_notifications};
use super::*;
use crate::chat::operation::{Identity, Recall, RecallDetails, Sought, Target};
use crate::model::{Amendment, Notice, Slot};
use crate::protocol::wire::command;
use crate::types::{AccountId, FeatureLevel};
use crate::util::table_size::shrink_tables;

fn at_level_8() -> (TestLog, [SessionId; 3]) {
    let (mut log, sessions) = with_notifications();
    log.apply(&Command::Leader(LeaderCommand::Raise { level: FeatureLevel::AGING }));
    (log, sessions)
}

fn amendment(seq: u64, amendment: Amendment<'static>) -> Operation<'static> {
    Operation::Amend { room: LOBBY, seq: Seq(seq), amendment }
}

impl TestLog {
    /// Stands in for admission. The log has no other versions of a message, and no author beyond the tables.
    pub(super) fn with_recall(&self, command: Command<'static>) -> Command<'static> {
        let Command::Act(operation) = command else { return command };
        let Some((room, sought)) =
            self.state.readmission().recall_needed(&crate::chat::operation::OperationView::of(&operation))
        else {
            return Command::Act(operation);
        };
        let (clock, (id, author, related)) = (self.state.clock(), Default::default());
        let target = if let Sought::Number(seq) = sought { Some((seq, self.state.applied())) } else { None };
        let target = target.map(|latest| Target {
            seq: latest.0,
            id,
            family: id,
            author,
            time_ms: clock.time_ms,
            latest,
            related,
            is_partial: false,
        });
        let read_at = self.state.room(room).map(|room| (room.seq, clock.lamport));
        let sender = self.state.access().authorship(operation.head.session).id;
        let details = RecallDetails { identity: None, trimmed: self.state.trimmed(), span: None, resolves: false };
        let details = (self.state.env().records_identities() && target.is_some()).then_some(details);
        Command::Recalled((operation, None, Recall { sender, read_at, target, thread: None, details }).into())
    }

    /// Posts a notice as ann, and returns what a read of the log would find now.
    fn post_and_recall(&mut self, ann: SessionId, key: &'static str) -> Recall {
        let Outcome::Posted { seq, lamport, time_ms, .. } = self.perform(ann, notice(key, 3)) else { panic!() };
        let (id, author) = (Slot::of("ann", &lamport.message_id()), self.state.access().authorship(ann));
        let (family, latest) = (if key.is_empty() { id } else { Slot::of("ann", key) }, (seq, self.state.applied()));
        let target = Target { seq, id, family, author, time_ms, latest, related: vec![seq], is_partial: false };
        Recall { sender: author.id, read_at: Some((seq, lamport)), target: Some(target), thread: None, details: None }
    }

    /// Returns `None` if the operation must be admitted again.
    fn admitted(&mut self, id: SessionId, act: Operation<'static>, recall: Option<Recall>) -> Option<Outcome> {
        let session = self.state.session(id).unwrap();
        let (head, user) = (head(id, session.last.0 + 1), session.name.shown.to_string().into());
        let operation = SequencedOperation { head, user, act };
        let command = match recall {
            Some(recall) => Command::Recalled((operation, None, recall).into()),
            None => Command::Act(operation),
        };
        match status_of(&self.apply(&command::decode(&command::encode(&command)).unwrap())) {
            OperationStatus::Outcome(outcome) => Some(outcome),
            _ => None,
        }
    }
}

#[test]
fn a_pin_follows_an_evicted_version_and_expires_with_its_message() {
    shrink_tables(Some(4));
    let (mut log, [ann, ..]) = at_level_8();
    let recalls = ["", "oncall"].map(|key| log.post_and_recall(ann, key));
    let index = log.state.applied();
    for (seq, recall) in (1..).zip(recalls) {
        assert_eq!(log.admitted(ann, amendment(seq, Amendment::Pinned(true)), Some(recall)), Some(Outcome::Done));
    }
    ["a", "b", "c", "d", "e", "oncall"].into_iter().for_each(|key| drop(log.perform(ann, notice(key, 3))));
    assert_eq!(Vec::from_iter(log.state.message_tables().pinned(LOBBY)), [Seq(1), Seq(8)]);

    log.apply(&Command::Leader(LeaderCommand::Trim { index }));
    log.touch(ann);
    assert_eq!(Vec::from_iter(log.state.message_tables().pinned(LOBBY)), [Seq(8)]);
    shrink_tables(None);
}

#[test]
fn a_pin_follows_a_first_replacement_that_overtook_it() {
    shrink_tables(Some(4));
    let (mut log, [ann, ..]) = at_level_8();
    log.apply(&Command::Leader(LeaderCommand::Raise { level: FeatureLevel::IDENTITIES }));
    let recall = log.post_and_recall(ann, "");
    let identity = recall.target.as_ref().map(|target| Identity { slot: target.family, author: target.author });
    let with = |identity| {
        let details = RecallDetails { identity, trimmed: LogIndex(0), span: None, resolves: false };
        Some(Recall { details: Some(details), ..recall.clone() })
    };
    let replacement = notice(&log.state.clock().lamport.message_id(), 3);
    assert!(matches!(log.admitted(ann, replacement, with(identity)), Some(Outcome::Posted { seq: Seq(2), .. })));
    ["a", "b", "c"].into_iter().for_each(|key| drop(log.perform(ann, notice(key, 3))));

    assert_eq!(log.admitted(ann, amendment(1, Amendment::Pinned(true)), with(None)), Some(Outcome::Done));
    assert_eq!(Vec::from_iter(log.state.message_tables().pinned(LOBBY)), [Seq(2)]);
    assert!(crate::util::marks::take_marks().contains_key("pins that race with a first replacement"));
    shrink_tables(None);
}

#[test]
fn missing_or_outdated_facts_have_an_operation_admitted_again() {
    shrink_tables(Some(4));
    let (mut log, [ann, bob, _]) = at_level_8();
    let (recall, delete) = (log.post_and_recall(ann, "k"), || amendment(1, Amendment::Deleted));
    assert_eq!(log.admitted(ann, delete(), None), None);
    assert_eq!(log.admitted(bob, notice("k", 3), Some(recall.clone())), None, "admitted for another author");
    ["k", "a", "b", "c", "d"].into_iter().for_each(|key| drop(log.perform(ann, notice(key, 3))));
    assert_eq!(log.admitted(ann, delete(), Some(recall)), None, "the second version is neither listed nor tracked");
    assert!(!log.state.is_deleted(LOBBY, Seq(1)));

    let recall = log.post_and_recall(ann, "new");
    log.perform(ann, notice("new", 3));
    assert_eq!(log.admitted(ann, amendment(7, Amendment::Deleted), Some(recall)), Some(Outcome::Done));
    assert_eq!([6, 7, 8].map(|seq| log.state.is_deleted(LOBBY, Seq(seq))), [false, true, true]);
    shrink_tables(None);
}

#[test]
fn deleting_never_runs_out() {
    let (mut log, [ann, ..]) = at_level_8();
    let mut recall = log.post_and_recall(ann, "");
    let last = limits::DELETED_MAX as u64 + 1;
    (1..last).for_each(|_| drop(log.post_text(ann, LOBBY, "x")));
    recall.target.as_mut().unwrap().related = (1..=last).map(Seq).collect();
    let act = amendment(1, Amendment::Deleted);
    log.next(ann, |head, user| Command::Recalled((SequencedOperation { head, user, act }, None, recall).into()));
    log.perform(ann, notice("", 3));
    assert_eq!(log.amend(ann, LOBBY, last + 1, Amendment::Deleted), Outcome::Done);
    assert!((1..=last + 1).all(|seq| log.state.is_deleted(LOBBY, Seq(seq))));
    assert!(log.state.table_usage().all(|(_, used, capacity)| used < capacity / 2));
}

#[test]
fn golden_bytes_of_a_recalled_operation() {
    let participants = vec![AccountId(10)];
    let thread =
        Some(crate::chat::operation::recall::RecalledThread { root: Seq(9), participants, read_at: LogIndex(11) });
    let (id, author, latest) = (Slot::default(), Default::default(), (Seq(6), LogIndex(7)));
    let target =
        Target { seq: Seq(4), id, family: id, author, time_ms: 5, latest, related: vec![Seq(8)], is_partial: true };
    let recall =
        Recall { sender: key(1), read_at: Some((Seq(2), Lamport(3))), target: Some(target), thread, details: None };
    let operation = SequencedOperation { head: Default::default(), user: "".into(), act: Operation::Close };
    let (sender, zeros) = ("01".repeat(16), "00".repeat(3 * 16 + 1));
    let golden = format!(
        "3800010060000000 00 {sender} 010203 01 04 {zeros} 05 0607 0108 01 01 09 010a 0b 0d 0800010005000000 0000000000"
    );
    let encoded = command::encode(&Command::Recalled((operation, None, recall).into()));
    assert_eq!(hex::encode(&*encoded), golden.replace(' ', ""));
}

#[test]
fn a_key_that_became_an_id_proves_nothing_about_that_message() {
    let (mut log, [ann, ..]) = at_level_8();
    let key = Lamport(log.state.clock().lamport.0 + 2).message_id();
    let post =
        || Operation::posting(LOBBY, Notice { text: "x".into(), key: key.clone().into(), ..Notice::default() }, None);
    assert!(log.admitted(ann, post(), None).is_some());
    assert!(matches!(log.post_text(ann, LOBBY, "y"), Outcome::Posted { lamport, .. } if lamport.message_id() == key));
    assert_eq!(log.admitted(ann, post(), None), None);
}

#[test]
fn a_limited_token_cannot_erase_an_old_file_by_replacing_its_message() {
    let (mut log, [ann, ..]) = at_level_8();
    let (file, key) = (log.share(ann, LOBBY, "graph"), log.state.clock().lamport.message_id());
    let replace = Operation::posting(LOBBY, Notice { text: "x".into(), key: key.into(), ..Notice::default() }, None);
    let token = log.room_token(9, "lobby");
    log.age_ms += 2 * limits::EDIT_WINDOW.as_ms();
    assert!(matches!(log.perform(token, replace.clone()), Outcome::Posted { .. }));
    assert_eq!(log.file_ids(), [file]);
    log.perform(ann, replace);
    assert_eq!(log.file_ids(), []);
}

#[test]
fn a_partial_deletion_is_admitted_again_if_a_version_was_edited_during_its_read() {
    shrink_tables(Some(4));
    let (mut log, [ann, ..]) = at_level_8();
    let [first, .., mut latest] = ["k", "a", "b", "c", "d", "k"].map(|key| log.post_and_recall(ann, key));
    latest.target.as_mut().unwrap().is_partial = true;
    let (edit, delete) = (amendment(1, Amendment::Text("new".into())), amendment(6, Amendment::Deleted));
    assert_eq!(log.admitted(ann, edit, Some(Recall { read_at: latest.read_at, ..first })), Some(Outcome::Done));
    assert_eq!(log.admitted(ann, delete.clone(), Some(latest.clone())), None);
    latest.read_at = Some((Seq(6), log.state.clock().lamport));
    assert_eq!(log.admitted(ann, delete, Some(latest)), Some(Outcome::Done));
    shrink_tables(None);
}
