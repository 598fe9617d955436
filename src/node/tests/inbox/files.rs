//! Tests of files on one server: the text of a limit, the URL in events, inbox items and search hits, and sweeps.

use super::*;
use crate::chat::ServerFileCommand;
use crate::chat::command::ServerCommand;
use crate::consensus::message::EntryKind;
use crate::model::{EventKind, FileContent, Search};
use crate::storage::files::{FileJob, FileReport};
use crate::types::FileId;

const ROOM: RoomId = RoomId::LOBBY;

impl Team {
    fn reconfigure(&mut self, change: impl FnOnce(&mut Config)) {
        let mut file = Config::clone(&self.server.node.view.file);
        change(&mut file);
        self.server.step(Input::Reload(Some(file.into())));
    }

    fn post_empty_file(&mut self) -> FileId {
        self.post_file(ANN, ROOM, 0)
    }

    fn post_file(&mut self, conn: ConnId, room: RoomId, size: u64) -> FileId {
        let content = FileContent { size, ..FileContent::default() };
        self.submit(conn, Operation::ReserveFile { room, size: Some(size), dedup: None });
        let file = self.server.node.view.state.files().uploads().next().unwrap();
        let copies = vec![(file, content.clone())];
        let report = ServerFileCommand::Stored { directory: self.server.node.sender().directory, copies };
        self.server.node.output.push_command(&Command::Server(ServerCommand::Files(report)));
        self.server.step(Input::Timer);
        let notice = Notice { text: "@bob".into(), ..Notice::default() }.into();
        let attachment = content.attachment(file, "/var/a b.log").into();
        self.submit(conn, Operation::PostFile { room, notice, attachment, dedup: None });
        file
    }

    fn find_copy(&mut self, file: FileId) {
        let found = vec![(file, Some(FileContent::default()))];
        self.server.step(Input::File(FileReport::Scanned { found, missing: Vec::new() }));
    }

    fn has_removed(&self, file: FileId) -> bool {
        self.server.effects.iter().any(|effect| matches!(effect, Effect::File(job) if *job == FileJob::Remove { file }))
    }
}

#[test]
fn a_rejected_reservation_is_preceded_by_the_limit_from_the_leaders_file() {
    let mut team = Team::new();
    team.reconfigure(|file| file.files.size_max = 1024);
    let responses = team.submit(ANN, Operation::ReserveFile { room: ROOM, size: Some(1536), dedup: None });
    let [Response::Refused { id: 1, code: ErrorCode::FileTooLarge, text }, Response::Acks(acks)] = &responses[..]
    else {
        panic!("{responses:?}")
    };
    assert!(text.starts_with("the file (1.5 KiB) is too large: files.size_max is 1 KiB"), "{text}");
    assert_eq!(acks[0].outcome, Outcome::Refused(ErrorCode::FileTooLarge));
}

#[test]
fn every_form_of_a_message_has_the_url_of_its_file() {
    let mut team = Team::new();
    team.reconfigure(|file| file.http.public_url = "https://example.org/chat/".parse().ok());
    let subscribe = |from| Request::Subscribe { id: 1, room: ROOM, from, until: StopAt::Forever };
    team.request(ANN, subscribe(StartAt::Last(0)));
    team.server.receive();
    let file = team.post_empty_file();

    let url = format!("https://example.org/chat/api/v1/files/{file}/a%20b.log");
    let url_of =
        |kind: &EventKind<'_>| if let EventKind::File(it) = kind { it.url.clone() } else { panic!("{kind:?}") };
    let Some(Response::Item(live)) = team.server.receive().pop() else { panic!("no event") };
    assert_eq!(url_of(&live.what), url);

    let item = team.page(BOB, StartAt::AfterSeq(Seq(0))).items.remove(0);
    assert_eq!((&*item.text, &item.link), ("@bob [file: a b.log, 0 B]", &url));

    let event = *team.events.last().unwrap();
    let entry = team.server.node.cluster().entry(event.index).unwrap().clone();
    let found = vec![(ROOM, FoundEvent { position: event.position, seq: event.seq, entry, part: event.part })];
    team.server.node.searches.start(context!(team.server.node), BOB, 2, (&Search::default(), false), None);
    team.server.node.searches.on_results(context!(team.server.node), BOB, found, None);
    team.server.step(Input::Timer);
    let Some(Response::Found { hits, .. }) = team.responses(BOB).pop() else { panic!("no hits") };
    assert_eq!(url_of(&hits.hits[0].item.what), url);
}

#[test]
fn a_change_of_the_table_starts_a_sweep_and_a_message_does_not() {
    let mut team = Team::new();
    let file = team.post_empty_file();
    team.find_copy(file);
    team.server.run(1_500);
    let deadline = team.server.node.files.deadline(&team.server.node.view);
    team.post(ANN, ROOM, "hello");
    assert_eq!(team.server.node.files.deadline(&team.server.node.view), deadline);

    let lost = ServerFileCommand::Lost { directory: team.server.node.sender().directory, files: vec![file] };
    team.server.node.output.push_command(&Command::Server(ServerCommand::Files(lost)));
    team.server.step(Input::Timer);
    team.server.run(1_500);
    assert_eq!(
        team.server.node.view.state.files().get(file).unwrap().holders.len(),
        1,
        "the sweep reports the copy again"
    );
}

#[test]
fn a_copy_that_is_ahead_of_the_log_is_removed_only_once_the_log_has_passed_it() {
    let mut team = Team::new();
    let file = FileId(team.server.node.view.state.clock().lamport.0 + 2);
    team.find_copy(file);
    team.server.run(1_500);
    assert!(!team.has_removed(file));
    ["one", "two"].into_iter().for_each(|text| _ = team.post(ANN, ROOM, text));
    team.server.run(1_500);
    assert!(team.has_removed(file));
}

#[test]
fn a_user_lists_only_own_files_in_readable_rooms_largest_first() {
    let mut team = Team::new();
    let private = team.gather(Some("plans"));
    team.post_file(ANN, ROOM, 500);
    team.post_file(BOB, private, 100);
    (0..52).for_each(|n| _ = team.post_file(BOB, ROOM, n % 2));
    let list = |team: &mut Team, after| match team.request(BOB, Request::OwnFiles { id: 1, after }).pop() {
        Some(Response::OwnFiles { page, .. }) => page,
        other => panic!("{other:?}"),
    };
    let first = list(&mut team, None);
    assert_eq!((first.count, first.bytes, first.files.len(), &*first.files[0].room), (53, 126, 50, "plans"));
    let last = list(&mut team, first.more);
    assert_eq!((last.files.iter().map(|file| file.seq.0).collect(), last.more), (vec![6, 4, 2], None));

    team.submit(ANN, Operation::Place { room: private, person: "bob".into(), standing: None });
    let page = list(&mut team, None);
    assert_eq!((page.hidden, &page.files[..]), (1, &first.files[1..]));
}

#[test]
fn the_leaders_limits_apply_to_a_reservation_that_is_already_queued() {
    let mut team = Team::new();
    // As at a new leader or a new feature level, the limits become due in the same step as the reservation.
    std::sync::Arc::make_mut(&mut team.server.node.view.config).files.size_max = 1024;
    let responses = team.submit(ANN, Operation::ReserveFile { room: ROOM, size: Some(1536), dedup: None });
    assert!(matches!(responses[0], Response::Refused { code: ErrorCode::FileTooLarge, .. }), "{responses:?}");
}

#[test]
fn posted_files_raise_a_warning_at_80_percent_of_the_quota() {
    let mut team = Team::new();
    team.reconfigure(|file| file.files.total_quota = 100);
    let warns =
        |team: &Team| team.server.node.status_row(ANN).health.problems.iter().any(|it| it.code == "files_nearly_full");
    team.post_file(ANN, ROOM, 79);
    assert!(!warns(&team));
    team.post_file(ANN, ROOM, 1);
    assert!(warns(&team));
    team.reconfigure(|file| file.files.total_quota = 101);
    team.submit(ANN, Operation::ReserveFile { room: ROOM, size: None, dedup: None });
    assert!(!warns(&team));
}

#[test]
fn a_new_cluster_records_its_file_limits_before_it_switches_to_homes() {
    let mut config = Config { ordering: crate::model::RoomOrdering::Home, ..config(Retention::Forever) };
    config.files.size_max = 1024;
    let mut server = TestNode::started(config);
    server.run(5_000);
    let first_entry_with = |is_sought: fn(&Command<'_>) -> bool| {
        let mut entries =
            (1..=server.node.state().applied().0).filter_map(|n| server.node.cluster().entry(LogIndex(n)));
        let has_command = |payload| entry::parse_commands(payload).unwrap().any(|it| is_sought(&it.unwrap().1));
        entries.find(|it| it.kind == EntryKind::Command && has_command(&it.payload)).unwrap().index
    };
    let limits = first_entry_with(|it| matches!(it, Command::Leader(LeaderCommand::Files(_))));
    assert!(limits < first_entry_with(|it| matches!(it, Command::Leader(LeaderCommand::Homes(_)))));
}
