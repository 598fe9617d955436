//! The amendment and author indexes give the same answers whether their files exist, are missing or are corrupt.

use super::*;
use crate::chat::command::LeaderCommand;
use crate::chat::operation::Sought;
use crate::model::{Amendment, Notice};
use crate::storage::log::disk::DiskFile;
use crate::storage::log::{FoundTarget, LinkQuery, LinkResult};
use crate::types::Seq;
use crate::util::rng::Rng;

impl Fixture {
    fn sequenced(&self, act: Operation<'static>) -> Command<'static> {
        let session = SessionId(2);
        let seq = self.live.session(session).unwrap().last.next();
        let head = OperationHeader { session, seq, unacknowledged: seq, lamport: Lamport(0) };
        Command::Act(SequencedOperation { head, user: "ann".into(), act })
    }

    fn apply_at(&mut self, age_ms: u64, command: &Command) {
        let stamp = Stamp { lamport: Lamport(age_ms), time_ms: 1_000_000 + age_ms, age_ms };
        self.append_and_apply(EntryKind::Command, entry::payload(&stamp, &command::encode(command)));
    }

    /// Posts a version and returns its number and id.
    fn replace(&mut self, key: &str) -> (Seq, String) {
        let room = RoomId::LOBBY;
        let notice = Notice { text: "v".into(), key: key.to_string().into(), ..Notice::default() };
        self.command(&self.sequenced(Operation::posting(room, notice, None)));
        (self.live.room(room).unwrap().seq, self.live.clock().lamport.message_id())
    }

    fn target(&mut self, seq: Seq, tracked: Vec<Seq>) -> FoundTarget {
        let (room, sought, authors_until) = (RoomId::LOBBY, Sought::Number(seq), self.live.applied());
        let request =
            ReadRequest::Links { token: 0, query: LinkQuery::Target { room, sought, authors_until, tracked }.into() };
        let ReadResponse::Links { result, .. } = self.reader.read(&request).unwrap() else { panic!("unreadable") };
        let LinkResult::Target(Some(found)) = *result else { panic!("{result:?}") };
        *found
    }

    fn versions_and_author(&mut self, seq: Seq) -> (Vec<Seq>, Option<KeyId>) {
        let found = self.target(seq, Vec::new());
        (found.versions, found.author.map(|author| author.id))
    }

    fn history_indexes(&self) -> Vec<String> {
        let names = self.disk.list("log").unwrap().into_iter();
        names
            .filter(|name| name.ends_with(".amd") || name.ends_with(".aut"))
            .map(|name| format!("log/{name}"))
            .collect()
    }
}

#[test]
fn versions_and_authors_survive_the_loss_of_their_indexes() {
    let (mut fixture, mut rng) = (Fixture::new(LOCAL), Rng::new(53));
    let keys = ["", "", "a", "b"];
    let mut families = keys.map(|key| vec![fixture.replace(key)]);
    for round in 0..400 {
        let at = rng.below(4) as usize;
        let id = rng.pick(&families[at]).unwrap().1.clone();
        families[at].push(fixture.replace(if keys[at].is_empty() || rng.chance(30) { &id } else { keys[at] }));
        if round % 100 == 99 {
            fixture.fill_segments(1);
            fixture.checkpoint();
        }
    }
    let check = |fixture: &mut Fixture, has_authors: bool| {
        for family in &families {
            let expected = Vec::from_iter(family.iter().map(|(seq, _)| *seq));
            for seq in expected.iter().step_by(9) {
                assert_eq!(
                    fixture.versions_and_author(*seq),
                    (expected.clone(), has_authors.then_some(KeyId([1; 16])))
                );
            }
        }
    };
    check(&mut fixture, true);
    for round in 0..12 {
        assert_eq!(fixture.log_files(".amd"), fixture.log_files(".idx"));
        for name in fixture.history_indexes() {
            let file = fixture.disk.open(&name).unwrap();
            match round % 3 {
                0 => fixture.disk.remove(&name).unwrap(),
                _ => file.write_at(&rng.draw().to_le_bytes(), rng.below(file.size().unwrap() - 8)).unwrap(),
            }
        }
        if round % 2 == 0 {
            fixture = fixture.reopen();
        }
        check(&mut fixture, false);
        assert!(fixture.worker.has_urgent_work());
        fixture.work();
        check(&mut fixture, true);
    }
}

/// The state's table can connect two versions through one that has expired from the log.
#[test]
fn a_target_has_the_quotes_of_tracked_versions_that_the_log_does_not_connect_to_it() {
    let mut fixture = Fixture::new(LOCAL);
    let [quoted, target] = ["a", "b"].map(|key| fixture.replace(key).0);
    let amendment = Amendment::Reminder { text: "v".into(), every_ms: 60_000 };
    fixture.apply_at(1_000, &fixture.sequenced(Operation::Amend { room: RoomId::LOBBY, seq: quoted, amendment }));
    let mut due = fixture.live.due(70_000, usize::MAX).into_iter();
    let reminder = due.find(|command| matches!(command, Command::Leader(LeaderCommand::Remind { .. }))).unwrap();
    fixture.apply_at(70_000, &reminder);
    assert_eq!(fixture.target(target, vec![target]).quotes, []);
    assert_eq!(fixture.target(target, vec![quoted, target]).quotes, [target.next()]);
    assert!(crate::util::marks::take_marks().contains_key("reads that find a quote behind an expired version"));
}

#[test]
fn retention_removes_the_indexes_of_removed_entries() {
    let mut fixture = Fixture::with_checkpoints(5);
    let before = fixture.history_indexes();
    fixture.job(MaintenanceJob::Trim { index: fixture.live.applied() });
    assert_eq!(fixture.log_files(".amd"), fixture.log_files(".idx"));
    assert_eq!((before.len(), fixture.history_indexes().len()), (10, 3));
}

#[test]
fn a_failed_rebuild_is_reported_until_it_succeeds() {
    let mut fixture = Fixture::with_checkpoints(3);
    let failures = |fixture: &mut Fixture| {
        let failure = |report| if let MaintenanceReport::IndexFailure(it) = report { Some(it.is_some()) } else { None };
        Vec::from_iter(fixture.work().into_iter().filter_map(failure))
    };
    fixture.history_indexes().iter().for_each(|name| fixture.disk.remove(name).unwrap());
    fixture.disk.set_space(Some(0));
    assert_eq!(fixture.versions_and_author(Seq(1)).1, None);
    assert_eq!(failures(&mut fixture), [true]);
    fixture.disk.set_space(None);
    assert_eq!(Vec::from_iter((0..100).flat_map(|_| failures(&mut fixture))), [false]);
    assert_eq!(fixture.versions_and_author(Seq(1)).1, Some(KeyId([1; 16])));
}

#[test]
fn amendments_are_indexed_while_one_checkpoint_follows_another() {
    let mut fixture = Fixture::new(LOCAL);
    for _ in 0..10 {
        fixture.fill_segments(1);
        fixture.worker.submit(MaintenanceJob::Make { index: fixture.live.applied(), digest: fixture.live.digest() });
        while !std::iter::from_fn(|| fixture.worker.next_report())
            .any(|it| matches!(it, MaintenanceReport::Made { .. }))
        {
            assert_eq!(fixture.worker.step().unwrap(), MaintenanceStep::More);
        }
    }
    let [indexed, amendments] = [".idx", ".amd"].map(|suffix| fixture.log_files(suffix).len());
    assert!(indexed == 10 && amendments >= 8, "{amendments} of {indexed}");
}

#[test]
fn versions_stay_complete_while_a_long_end_of_the_log_is_indexed() {
    let mut fixture = Fixture::new(LOCAL);
    let (mut versions, mut ends) = (Vec::new(), Vec::new());
    for _ in 0..6 {
        versions.extend((0..20).map(|_| fixture.replace("a").0));
        fixture.fill_segments(1);
        ends.push((fixture.live.applied(), fixture.live.digest()));
    }
    for (index, digest) in ends {
        versions.push(fixture.replace("a").0);
        fixture.worker.submit(MaintenanceJob::Make { index, digest });
        for _ in 0..100 {
            assert_eq!(fixture.versions_and_author(versions[0]).0, versions);
            if fixture.worker.step().unwrap() != MaintenanceStep::More {
                break;
            }
        }
    }
    assert!(fixture.log_files(".amd").len() >= 6);
}
