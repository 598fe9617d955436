//! Benchmarks one account's unread state in many rooms, none of which it has opened.

use std::time::Duration;

use syncnet::internals::{UnreadQuery, UnreadRoom, thread_only};
use syncnet::model::{Notice, Operation, Request};
use syncnet::types::{ConnId, Seq};

use crate::native::{open, register};
use crate::server::Server;
use crate::{RUNS, Samples};

const ROOMS: usize = 5_000;
const TARGET: Duration = Duration::from_millis(50);

pub fn measure() {
    let (mut server, mut samples) = (Server::start(), Samples::default());
    let [writer, reader] = [0, 1].map(|n| {
        let conn = server.connect();
        server.send(conn, &[register(n)]);
        server.send(conn, &[open(n)]);
        conn
    });
    (0..ROOMS).for_each(|n| add_room(&mut server, writer, n));
    for _ in 0..RUNS {
        let (mut query, mut rooms, mut pages) = (UnreadQuery::default(), Vec::new(), Vec::new());
        query.watch = true;
        loop {
            pages.push(server.send(reader, &[Request::Unread { id: 1, query }]));
            rooms.append(&mut server.unread.rooms);
            let Some(after) = server.unread.more else { break };
            query.after = after;
        }
        let is_expected = |it: &&UnreadRoom| it.unread >= 10 && it.notified.len() == 3 && it.threads.len() == 1;
        assert_eq!(rooms.iter().filter(is_expected).count(), ROOMS);
        samples.add("all pages", pages.iter().sum());
        samples.add("the longest page", pages.into_iter().max().expect("a page"));

        (query.after, query.since) = (Default::default(), Some(server.unread.cursor));
        server.perform(writer, [Operation::Post { room: server.room, text: "more".into(), dedup: None }]);
        samples.add("the change after one message", server.send(reader, &[Request::Unread { id: 1, query }]));
        assert_eq!(server.unread.rooms.len(), 1);
    }
    println!("| unread state in {ROOMS} rooms | µs |\n|---|--:|");
    samples.0.iter().enumerate().for_each(|(row, (name, _))| println!("| {name} | {} |", samples.median_us(row)));
    assert!(samples.median_us(0) < TARGET.as_micros(), "the unread state takes over {TARGET:?}");
}

/// Creates a room with ten messages, of which the first mentions the reader and has two replies.
fn add_room(server: &mut Server, writer: ConnId, number: usize) {
    server.perform(writer, [Operation::Create { room: format!("room-{number}").as_str().into(), or_find: false }]);
    let room = server.room;
    let texts = ["@user0001 look"].into_iter().chain(["text"; 9]);
    server.perform(writer, texts.map(|text| Operation::Post { room, text: text.into(), dedup: None }));
    let notice = Notice { text: "reply".into(), ..Notice::default() }.replying_to(Some(Seq(1)));
    for _ in 0..2 {
        server.perform(writer, [thread_only(Operation::Notify { room, notice: notice.clone().into(), dedup: None })]);
    }
}
