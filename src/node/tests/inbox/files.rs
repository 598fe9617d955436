//! Tests of what clients see of files: the text of a limit, and the URL in events, inbox items and search hits.

use super::*;
use crate::chat::ServerFileCommand;
use crate::chat::command::ServerCommand;
use crate::model::{EventKind, FileContent, Search};

const ROOM: RoomId = RoomId::LOBBY;

impl Team {
    fn reconfigure(&mut self, change: impl FnOnce(&mut Config)) {
        let mut file = Config::clone(&self.server.node.file);
        change(&mut file);
        self.server.step(Input::Reload(Some(file.into())));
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
    team.submit(ANN, Operation::ReserveFile { room: ROOM, size: Some(0), dedup: None });
    let file = team.server.node.state.files().uploads().next().unwrap();
    let copies = vec![(file, FileContent::default())];
    let report = ServerFileCommand::Stored { directory: team.server.node.sender().directory, copies };
    team.server.node.push_command(&Command::Server(ServerCommand::Files(report)));
    team.server.step(Input::Timer);
    let notice = Notice { text: "@bob".into(), ..Notice::default() }.into();
    let attachment = FileContent::default().attachment(file, "/var/a b.log").into();
    team.submit(ANN, Operation::PostFile { room: ROOM, notice, attachment, dedup: None });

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
    team.server.node.search(BOB, 2, &Search::default(), None);
    team.server.node.on_search_results(BOB, &found, None);
    team.server.step(Input::Timer);
    let Some(Response::Found { hits, .. }) = team.responses(BOB).pop() else { panic!("no hits") };
    assert_eq!(url_of(&hits.hits[0].item.what), url);
}
