//! Tests of mentions, inboxes and watching, as clients see them.

mod files;
mod mentions;
mod recalls;
mod trims;

use super::*;
use crate::chat::command::PasswordHash;
use crate::chat::operation::ThreadSpan;
use crate::model::{
    AccountRequest, Amendment, InboxItem, InboxPage, InboxReason, KeySecret, KeySpec, Notice, NotificationLevel,
    RoomRole, SecretString, Watched,
};
use crate::protocol::wire::links;
use crate::storage::log::{EventRef, FoundEvent, FoundTarget, FoundThread, LinkQuery, LinkResult};

const BOB: ConnId = ConnId(2);
const CY: ConnId = ConnId(3);
const NAMES: [&str; 3] = ["ann", "bob", "cy"];

/// A server on which each of three accounts has a session.
struct Team {
    server: TestNode,
    sessions: BTreeMap<ConnId, SessionId>,
    events: Vec<EventRef>,
}

impl Team {
    fn new() -> Team {
        let mut team =
            Team { server: TestNode::new(Retention::Forever), sessions: BTreeMap::new(), events: Vec::new() };
        for (conn, name) in [ANN, BOB, CY].into_iter().zip(NAMES) {
            let (secret, server) = (KeySecret([conn.0 as u8; 32]), &mut team.server);
            server.hello(conn);
            let key = KeySpec { secret, label: "login".into(), ..KeySpec::default() };
            let (password, invitation) = (SecretString("correct horse".into()), SecretString::default());
            let ask = AccountRequest::Register { name: name.into(), password, key, invitation }.into();
            server.step(Input::Client(conn, Request::Account { id: 1, once: 0, ask }));
            let job = server
                .effects
                .iter()
                .find_map(|effect| if let Effect::Hash(job, _) = effect { Some(*job) } else { None });
            server.step(Input::Hashed(
                job.unwrap(),
                HashResult { is_right: true, made: Some(PasswordHash("hash".into())) },
            ));
            let open = Request::Open {
                name: name.into(),
                key: secret.0,
                secret: [conn.0 as u8; 16],
                lamport: Lamport(0),
                is_guess: false,
            };
            let Some(Response::Opened { session, .. }) = team.request(conn, open).pop() else { panic!("no session") };
            team.sessions.insert(conn, session);
        }
        team
    }

    /// Serves the node's log reads, and removes and returns the responses to a connection.
    fn responses(&mut self, conn: ConnId) -> Vec<Response> {
        let (mut responses, mut others) = (Vec::new(), Vec::new());
        while !self.server.effects.is_empty() {
            match self.server.effects.remove(0) {
                Effect::Reply(to, response) if to == conn => responses.push(response),
                reply @ Effect::Reply(..) => others.push(reply),
                Effect::Index(events) => self.events.extend(events),
                Effect::Read(ReadRequest::Links { token, query }) => {
                    let result = self.read_links(&query).into();
                    self.server.step(Input::Read(ReadResponse::Links { token, result }));
                }
                _ => {}
            }
        }
        self.server.effects = others;
        responses
    }

    /// Stands in for the log reader. A deleted message is the latest version of its key.
    fn read_links(&self, query: &LinkQuery) -> LinkResult {
        let events = |room| {
            self.events.iter().filter(move |event| event.room == room).filter_map(
                move |&EventRef { position, seq, index, part, .. }| {
                    let entry = self.server.node.cluster().entry(index)?.clone();
                    Some((
                        links::event(&entry.payload, part, (room, position, seq))?.0,
                        FoundEvent { position, seq, entry, part },
                    ))
                },
            )
        };
        match *query {
            LinkQuery::Text { room, position } => {
                let later = events(room).filter(|(event, _)| event.position >= position);
                let latest = later.reduce(|one, next| {
                    if next.0.subject() == one.0.subject() && next.0.what.text().is_some() { next } else { one }
                });
                LinkResult::Text(latest.map(|(_, found)| found))
            }
            LinkQuery::Target { room, ref sought, .. } => {
                let found = events(room).rfind(|(event, _)| match sought {
                    links::Sought::Key { user, key } => *event.user == **user && event.key() == key.as_str(),
                    links::Sought::Version(seq, _) => *seq == event.seq,
                    _ => *sought == links::Sought::Number(event.seq),
                });
                let Some((event, message)) = found else { return LinkResult::Target(None) };
                let key = if event.key().is_empty() { event.id() } else { event.key().to_string() };
                let family = links::Slot::of(&event.user, &key);
                let single = crate::internals::single_target(message);
                LinkResult::Target(Some(FoundTarget { family, is_partial: true, ..*single }.into()))
            }
            LinkQuery::Thread { message, .. } => {
                let span = ThreadSpan {
                    latest: (message, LogIndex(u64::MAX)),
                    first: LogIndex(u64::MAX),
                    ..ThreadSpan::default()
                };
                LinkResult::Thread(FoundThread { first: message, span: Some(span), writers: Vec::new() })
            }
            LinkQuery::Edits { .. } => LinkResult::Edits(Vec::new()),
            _ => panic!("{query:?}"),
        }
    }

    fn request(&mut self, conn: ConnId, request: Request) -> Vec<Response> {
        self.server.step(Input::Client(conn, request));
        self.responses(conn)
    }

    /// Returns the next operation of a connection's session.
    fn sequenced(&self, conn: ConnId, act: Operation<'static>) -> SequencedOperation<'static> {
        let session = self.sessions[&conn];
        let seq = self.server.node.state().session(session).unwrap().last.next();
        let head = OperationHeader { session, seq, unacknowledged: seq, lamport: Lamport(0) };
        SequencedOperation { head, user: NAMES[conn.0 as usize - 1].into(), act }
    }

    fn submit(&mut self, conn: ConnId, act: Operation<'static>) -> Vec<Response> {
        self.request(conn, Request::Act(self.sequenced(conn, act)))
    }

    fn post(&mut self, conn: ConnId, room: RoomId, text: &str) -> Vec<Response> {
        self.submit(conn, Operation::Post { room, text: text.to_string().into(), dedup: None })
    }

    fn alert(&mut self, conn: ConnId, room: RoomId, text: &'static str) {
        let notice = Notice { text: text.into(), key: text.into(), priority: 5, ..Notice::default() }.into();
        self.submit(conn, Operation::Notify { room, notice, dedup: None });
    }

    /// Lets ann create a private room, or a direct message, with bob.
    fn gather(&mut self, name: Option<&str>) -> RoomId {
        self.submit(ANN, Operation::Gather { name: name.map(Name::from), people: vec![Name::from("bob")] });
        RoomId(self.server.node.state().applied().0)
    }

    fn page(&mut self, conn: ConnId, from: StartAt) -> InboxPage {
        match self.request(conn, Request::Inbox { id: 7, from, watch: true }).pop() {
            Some(Response::Inbox { id: 7, page }) => page,
            other => panic!("{other:?}"),
        }
    }

    fn inbox(&mut self, conn: ConnId) -> Vec<(InboxReason, String)> {
        let (mut items, mut from) = (Vec::new(), StartAt::AfterSeq(Seq(0)));
        loop {
            let page = self.page(conn, from);
            items.extend(page.items.into_iter().map(|InboxItem { reason, text, .. }| (reason, text)));
            if !page.more {
                return items;
            }
            from = StartAt::After(page.cursor);
        }
    }

    fn texts(&mut self, conn: ConnId) -> Vec<String> {
        self.inbox(conn).into_iter().map(|(_, text)| text).collect()
    }
}

#[test]
fn an_inbox_has_mentions_direct_messages_invitations_and_alerts() {
    let mut team = Team::new();
    let (private, direct) = (team.gather(Some("ops")), team.gather(None));
    team.post(ANN, RoomId::LOBBY, "ssh root@bob");
    team.post(ANN, RoomId::LOBBY, "@Bob’s turn");
    team.post(ANN, direct, "psst");
    team.alert(ANN, private, "disk");
    team.alert(ANN, private, "disk");
    team.post(BOB, RoomId::LOBBY, "@all");
    let expected = [
        (InboxReason::Invitation, "invited you to ops"),
        (InboxReason::Mention, "@Bob’s turn"),
        (InboxReason::Direct, "psst"),
        (InboxReason::Alert, "disk"),
    ];
    assert_eq!(team.inbox(BOB), expected.map(|(reason, text)| (reason, text.to_string())));
    assert_eq!([ANN, CY].map(|conn| team.texts(conn)), [["@all"], ["@all"]]);

    team.submit(ANN, Operation::Place { room: private, person: Name::from("bob"), standing: Some(RoomRole::Banned) });
    assert_eq!(team.texts(BOB), ["@Bob’s turn", "psst"], "authorization is checked when the inbox is read");
}

#[test]
fn an_update_of_an_alert_can_mention_a_user() {
    let mut team = Team::new();
    for text in ["disk full", "@bob please look", "@bob please look"] {
        let notice = Notice { text: text.into(), key: "disk".into(), priority: 5, ..Notice::default() }.into();
        team.submit(ANN, Operation::Notify { room: RoomId::LOBBY, notice, dedup: None });
    }
    assert_eq!([BOB, CY].map(|conn| team.texts(conn)), [vec!["disk full", "@bob please look"], vec!["disk full"]]);
}

#[test]
fn only_a_member_is_told_that_a_mention_does_not_reach() {
    let mut team = Team::new();
    let room = team.gather(Some("ops"));
    let unreached = Response::Unreached { room, users: vec!["cy".into()] };
    assert!(team.post(ANN, room, "@bob @cy").contains(&unreached));
    assert!(!team.post(CY, room, "@bob @cy").contains(&unreached));
    assert_eq!(team.texts(CY), [""; 0]);
}

#[test]
fn edits_and_deletions_change_the_inbox_and_the_mention_count() {
    let mut team = Team::new();
    let amend = |amendment| Operation::Amend { room: RoomId::LOBBY, seq: Seq(1), amendment };
    let state = |team: &mut Team, conn| {
        let lobby = team.server.node.state().room(RoomId::LOBBY).unwrap();
        (reads::room_info(&team.server.node.view, conn, lobby).unread.1, team.texts(conn))
    };
    team.post(ANN, RoomId::LOBBY, "@bob secret");
    team.submit(ANN, amend(Amendment::Text("@bob @cy".into())));
    assert_eq!([BOB, CY].map(|conn| state(&mut team, conn)), [0; 2].map(|_| (1, vec!["@bob @cy".to_string()])));
    team.submit(ANN, amend(Amendment::Text("@cy".into())));
    assert_eq!(state(&mut team, BOB), (0, vec![]));
    team.submit(ANN, amend(Amendment::Deleted));
    assert_eq!(state(&mut team, CY), (0, vec![]));
}

#[test]
fn deleting_an_alert_removes_the_item_of_its_first_version() {
    let mut team = Team::new();
    let versions = 2 * limits::VERSIONS_PER_KEY as u64;
    (0..versions).for_each(|_| team.alert(ANN, RoomId::LOBBY, "secret"));
    assert_eq!(team.texts(BOB), ["secret"]);
    team.submit(ANN, Operation::Amend { room: RoomId::LOBBY, seq: Seq(versions), amendment: Amendment::Deleted });
    assert_eq!(team.texts(BOB), [""; 0]);
}

#[test]
fn the_notification_level_filters_the_inbox() {
    let mut team = Team::new();
    let level = |level| Operation::SetNotificationLevel { room: RoomId::LOBBY, level: Some(level) };
    team.submit(BOB, level(NotificationLevel::All));
    team.submit(CY, level(NotificationLevel::Muted));
    team.post(ANN, RoomId::LOBBY, "hello");
    team.post(ANN, RoomId::LOBBY, "@bob @cy");
    team.alert(ANN, RoomId::LOBBY, "disk");
    assert_eq!([BOB, CY].map(|conn| team.texts(conn)), [vec!["hello", "@bob @cy", "disk"], vec![]]);
    team.post(ANN, RoomId::LOBBY, "@all");
    team.submit(BOB, level(NotificationLevel::Left));
    assert_eq!(team.texts(BOB), ["@bob @cy"]);
}

#[test]
fn a_long_inbox_is_read_from_the_log_in_pages_from_any_start() {
    let mut team = Team::new();
    let texts: Vec<String> = (0..60).map(|n| format!("@bob {n}")).collect();
    let mut times = Vec::new();
    for text in &texts {
        team.server.run(10);
        times.push(team.server.ms);
        team.post(ANN, RoomId::LOBBY, text);
    }
    assert_eq!(team.texts(BOB), texts);
    let starts = [
        (StartAt::Last(3), 57),
        (StartAt::Last(99), 0),
        (StartAt::Time(times[41]), 41),
        (StartAt::After(Lamport(1 << 40)), 0),
    ];
    for (from, first) in starts {
        assert_eq!(team.page(BOB, from).items[0].text, texts[first], "{from:?}");
    }
    assert_eq!(team.page(BOB, StartAt::Last(0)).items, []);
}

#[test]
fn watchers_are_told_once_and_not_about_private_rooms_of_others() {
    let mut team = Team::new();
    let room = team.gather(Some("ops"));
    for conn in [BOB, CY] {
        team.page(conn, StartAt::Last(0));
        team.request(conn, Request::Alerts { id: 1, after: Default::default(), watch: true });
    }
    team.alert(ANN, room, "disk");
    team.alert(ANN, room, "memory");
    assert_eq!(team.responses(BOB), [Watched::Alerts, Watched::Inbox].map(Response::Changed));
    assert_eq!(team.responses(CY), []);
    let counts = [BOB, CY].map(|conn| {
        match team.request(conn, Request::Alerts { id: 1, after: Default::default(), watch: false }).pop() {
            Some(Response::Alerts { alerts, more: false, fresh: true, .. }) => alerts.len(),
            other => panic!("{other:?}"),
        }
    });
    assert_eq!(counts, [2, 0]);
}

#[test]
fn a_read_marker_in_an_empty_room_makes_its_first_message_unread() {
    let mut team = Team::new();
    team.request(BOB, Request::Seen { room: RoomId::LOBBY, seq: Seq(0) });
    team.server.run(5_000);
    team.post(ANN, RoomId::LOBBY, "deployed");
    let lobby = team.server.node.state().room(RoomId::LOBBY).unwrap();
    assert_eq!(reads::room_info(&team.server.node.view, BOB, lobby).unread, (1, 0));
}

#[test]
fn an_own_message_after_an_unread_one_moves_neither_the_count_nor_the_marker() {
    let mut team = Team::new();
    let room = team.gather(None);
    team.post(ANN, room, "are you there?");
    team.post(BOB, room, "sent without reading");
    let response = team.request(BOB, Request::OwnRooms { id: 1 }).pop().unwrap();
    let (Response::Rooms { rooms, .. }, own) = response.split_own_messages() else { panic!("{response:?}") };
    assert_eq!((rooms[0].unread, rooms[0].last_read(own)), ((1, 0), Seq(0)));
}

#[test]
fn an_evicted_read_marker_is_not_proposed_again() {
    let mut team = Team::new();
    crate::util::table_size::shrink_tables(Some(1));
    for conn in [ANN, BOB, CY] {
        team.request(conn, Request::Seen { room: RoomId::LOBBY, seq: Seq(0) });
    }
    assert!(team.server.node.read_markers.deadline().is_some());
    team.server.run(10_000);
    assert_eq!(team.server.node.read_markers.deadline(), None);
}

#[test]
fn chunks_give_the_whole_list_of_alerts_and_repeat_only_what_has_changed() {
    let mut team = Team::new();
    let room = team.gather(Some("jobs"));
    let notice = Notice { text: "ran".into(), priority: 4, ..Notice::default() };
    let post = Operation::Notify { room, notice: notice.into(), dedup: None };
    (0..300).for_each(|_| drop(team.submit(ANN, post.clone())));
    let mut cache = BTreeMap::new();
    let mut refresh = |team: &mut Team, conn| {
        let (mut list, mut next, mut requests) = (Vec::new(), Some(Default::default()), 0);
        while let Some(after) = next {
            let request = Request::AlertChunks { id: 1, after, known: cache.keys().copied().collect(), watch: false };
            let Some(Response::AlertChunks { page, .. }) = team.request(conn, request).pop() else { panic!("no page") };
            for (digest, alerts) in page.chunks {
                list.extend_from_slice(cache.entry(digest).or_insert(alerts));
            }
            (next, requests) = (page.more, requests + 1);
        }
        let mut plain: Vec<crate::model::OpenAlert> = Vec::new();
        loop {
            let after = plain.last().map(|alert| (alert.room_id, alert.first_seq)).unwrap_or_default();
            let response = team.request(conn, Request::Alerts { id: 1, after, watch: false }).pop();
            let Some(Response::Alerts { alerts, more, .. }) = response else { panic!("no page") };
            plain.extend(alerts);
            if !more {
                assert_eq!(list, plain);
                return (list.len(), requests);
            }
        }
    };
    assert!(matches!(refresh(&mut team, BOB), (300, 7..)));
    team.submit(ANN, post);
    assert_eq!(refresh(&mut team, BOB), (301, 1));
    for (conn, amendment) in [(ANN, Amendment::Taken), (BOB, Amendment::Taken), (ANN, Amendment::Text("x".into()))] {
        team.submit(conn, Operation::Amend { room, seq: Seq(100), amendment });
        assert_eq!(refresh(&mut team, BOB), (301, 1));
    }
    team.submit(ANN, Operation::Amend { room, seq: Seq(100), amendment: Amendment::Settled });
    team.submit(ANN, Operation::Change { room, change: crate::model::RoomChange::Name("cron".into()) });
    assert_eq!(refresh(&mut team, BOB).0, 300);
    assert_eq!(refresh(&mut team, CY), (0, 1));
}

#[test]
fn a_displacement_is_a_note_and_reaches_the_watchers_of_the_displaced_alert() {
    let mut team = Team::new();
    let private = team.gather(Some("jobs"));
    crate::internals::shrink_tables(Some(4));
    ["a", "b", "c"].into_iter().for_each(|text| team.alert(ANN, RoomId::LOBBY, text));
    team.request(CY, Request::Alerts { id: 1, after: Default::default(), watch: true });
    team.alert(ANN, private, "d");
    assert_eq!(team.responses(CY), [Response::Changed(Watched::Alerts)]);
    let row = team.server.node.status_row(ANN);
    let note = row.health.problems.iter().find(|problem| problem.code == "alerts_displaced").unwrap();
    assert_eq!((note.severity, row.has_untracked_alerts), (crate::model::Severity::Note, false));
}
