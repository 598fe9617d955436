//! One user cannot take all searches, waiting reads or loop time of a server.

use super::*;
use crate::talk::{AccountAsk, AdminAsk, Hidden, KeyOffer, KeySecret, Rank, RoomChange, Search, Standing};

const KEY: KeySecret = KeySecret([1; 32]);
const OTHER: ConnId = ConnId(99);

/// Returns a server with many connections of one user, and `OTHER` of another. The user is an account that connects
/// from many networks, including that of `OTHER`, or else the guests of one network.
fn crowded(is_account: bool) -> (Alone, Vec<ConnId>) {
    let mut server = Alone::new(Retention::Forever);
    server.hello(ANN);
    let key = KeyOffer { secret: KEY, label: "test".into(), ..KeyOffer::default() };
    let (password, invitation) = (Hidden("password".into()), Hidden::default());
    let ask = AccountAsk::Register { name: "ann".into(), password, key, invitation }.into();
    server.step(Input::Client(ANN, Ask::Account { id: 1, once: 1, ask }));
    let job =
        server.effects.iter().find_map(|effect| if let Effect::Hash(job, _) = effect { Some(*job) } else { None });
    let made = Some(crate::chat::command::PasswordHash("hash".into()));
    server.step(Input::Hashed(job.unwrap(), Hashed { is_right: true, made }));
    server.step(Input::ClientCame(OTHER, Codec::Native(2), Origin(10)));
    let conns: Vec<ConnId> = (10..).take(limits::SEARCHES_MAX).map(ConnId).collect();
    for &conn in &conns {
        server.step(Input::ClientCame(conn, Codec::Native(2), Origin(if is_account { conn.0 } else { 1 })));
        if is_account {
            server.step(Input::Client(conn, Ask::Identify { key: KEY }));
        }
    }
    (server, conns)
}

/// Returns the token of the read, if the search started.
fn search(server: &mut Alone, conn: ConnId) -> Option<u64> {
    server.step(Input::Client(conn, Ask::Search { id: 1, search: Search::default(), before: None }));
    match server.effects.pop() {
        Some(Effect::Read(ReadRequest::Search { token, .. })) => Some(token),
        Some(Effect::Reply(_, Answer::Refused { code: Code::Busy, .. })) => None,
        other => panic!("{other:?}"),
    }
}

#[test]
fn one_user_cannot_occupy_all_searches() {
    for is_account in [false, true] {
        let (mut server, conns) = crowded(is_account);
        let started: Vec<u64> = conns.iter().filter_map(|&conn| search(&mut server, conn)).collect();
        assert_eq!(started.len(), limits::SEARCHES_MAX / 2);
        let last = *conns.last().unwrap();
        server.step(Input::ClientGone(conns[0]));
        assert_eq!(search(&mut server, last), None, "an abandoned search still occupies the log reader");
        server.step(Input::Read(ReadAnswer::Found { token: started[0], found: Vec::new(), next: None }));
        assert!(search(&mut server, last).is_some());
        assert!(search(&mut server, OTHER).is_some());
    }
}

#[test]
fn a_search_covers_only_readable_rooms() {
    let (mut server, _) = crowded(true);
    let audit = server.node.state().rooms().after(RoomId::LOBBY).next().unwrap().id;
    server.step(Input::Client(OTHER, Ask::Search { id: 1, search: Search::default(), before: None }));
    let Some(Effect::Read(ReadRequest::Search { sought, .. })) = server.effects.pop() else { panic!("no search") };
    assert!(sought.covers(RoomId::LOBBY) && !sought.covers(audit));
}

#[test]
fn one_user_cannot_occupy_all_waiting_reads() {
    let lookup = Ask::Lookup { id: 1, name: "nothing".into(), fresh: true };
    // Each of these cancels the previous one, for which the consensus module keeps waiting.
    let subscribe = Ask::Subscribe { id: 1, room: RoomId(999), from: Begin::Last(0), until: Until::Now };
    for (is_account, request) in [(false, &lookup), (true, &lookup), (true, &subscribe)] {
        let (mut server, conns) = crowded(is_account);
        for &conn in conns.iter().cycle().take(limits::READS_WAITING_MAX) {
            server.node.step(server.now(), Input::Client(conn, request.clone()));
        }
        assert_eq!(server.node.questions.len(), limits::READS_WAITING_MAX / 2);
        server.node.step(server.now(), Input::ClientGone(conns[0]));
        server.step(Input::Client(OTHER, lookup.clone()));
        assert!(server.effects.contains(&Effect::Reply(OTHER, Answer::Room { id: 1, room: None, fresh: true })));
        assert_eq!(server.node.questions, Default::default(), "all slots are free again");
    }
}

#[test]
fn a_burst_of_changes_to_a_large_room_is_applied_over_several_iterations() {
    const MEMBERS: usize = 128;
    let (mut server, _) = crowded(true);
    let operator = KeySecret(crate::wire::auth::operator_key("test", None));
    server.hello(ConnId(2));
    server.step(Input::Client(ConnId(2), Ask::Identify { key: operator }));
    let open = Ask::Open { name: "ann".into(), key: KEY.0, secret: [1; 16], lamport: Lamport(0), is_guess: false };
    server.step(Input::Client(ANN, open));
    let mut head = Head { session: server.node.connections.sessions().next().unwrap(), ..Head::default() };
    let mut request = |act| {
        head.seq = head.seq.next();
        Input::Client(ANN, Ask::Act(Numbered { head, user: "ann".into(), act }))
    };
    server.step(request(Act::Gather { name: Some("team".into()), people: Vec::new() }));
    let room = RoomId(server.node.state().applied().0);
    for name in (1..MEMBERS).map(|n| format!("user{n}")) {
        let person = name.as_str().into();
        let ask =
            AccountAsk::Administer(AdminAsk::Add { name, password: Hidden::default(), rank: Rank::Member }).into();
        server.step(Input::Client(ConnId(2), Ask::Account { id: 1, once: 0, ask }));
        server.step(request(Act::Place { room, person, standing: Some(Standing::Member) }));
    }
    let rename = |n: usize| Act::Change { room, change: RoomChange::Name(format!("team{n}").as_str().into()) };
    let cost = MEMBERS * limits::MESSAGES_PER_MEMBER;
    assert_eq!([ANN, OTHER].map(|conn| server.node.extra_weight(conn, &rename(0))), [cost as u64, 0]);

    (1..=50).for_each(|n| server.node.step(server.now(), request(rename(n))));
    for renamed in [limits::APPLIES_PER_TURN / cost, 50] {
        server.step(Input::Timer);
        assert_eq!(*server.node.state().room(room).unwrap().name.shown, format!("team{renamed}"));
    }
}
