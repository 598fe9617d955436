//! One user cannot take all searches or waiting reads of a server.

use super::*;
use crate::talk::{AccountAsk, Hidden, KeyOffer, KeySecret, Search};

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
        assert_eq!(search(&mut server, last), None, "an abandoned search still occupies the reader");
        server.step(Input::Read(ReadAnswer::Found { token: started[0], found: Vec::new(), next: None }));
        assert!(search(&mut server, last).is_some());
        assert!(search(&mut server, OTHER).is_some());
    }
}

#[test]
fn one_user_cannot_occupy_all_waiting_reads() {
    let lookup = Ask::Lookup { id: 1, name: "nothing".into(), fresh: true };
    // Each of these cancels the one before, for which the cluster goes on waiting.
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
