//! Tests that cursors deliver a room's history without gaps, duplicates or queues.

use super::*;
use crate::doors::native::Decoded;
use crate::doors::native::decode_answer;
use crate::doors::web::Form;
use crate::talk::{Answer, What};
use crate::types::Lamport;
use crate::types::{ClientSeq, SessionId};
use crate::wire::frame::{Split, split};

const ROOM: RoomId = RoomId(1);
const CODEC: Codec = Codec::Native(2);

/// Returns a room's name and last position.
fn last(position: u64) -> (Arc<str>, Position) {
    ("ops".into(), Position(position))
}
const ANN: ConnId = ConnId(1);
const BOB: ConnId = ConnId(2);

fn item(position: u64, text: &str) -> Item<'_> {
    Item {
        room: ROOM,
        position: Position(position),
        seq: Seq(position),
        lamport: Lamport(0),
        time_ms: 0,
        session: SessionId(0),
        client_seq: ClientSeq(0),
        user: "u".into(),
        what: What::Message(text.into()),
    }
}

/// Decodes the positions of the events in `bytes`, as a client would. Panics on an incomplete event.
fn positions(mut bytes: &[u8]) -> Vec<u64> {
    let mut found = Vec::new();
    while !bytes.is_empty() {
        let Split::Complete { body, consumed } = split(bytes, 1 << 20) else { panic!("incomplete event") };
        let Ok(Decoded::Answer(Answer::Item(item))) = decode_answer(2, body) else { panic!("not an event") };
        found.push(item.position.0);
        bytes = &bytes[consumed..];
    }
    found
}

/// Does what a connection does whenever it is writable.
fn pump(fanout: &mut Fanout, conn: ConnId) -> Option<&[u8]> {
    fanout.offer(conn);
    fanout.offered()
}

/// Returns the reads that can be started now.
fn all_wanted(fanout: &mut Fanout) -> Vec<Wanted> {
    std::iter::from_fn(|| fanout.next_wanted()).collect()
}

/// Consumes everything available, `most` bytes at a time, and serves reads from a history of `last` events.
fn read_all(fanout: &mut Fanout, conn: ConnId, most: usize, last: u64) -> Vec<u8> {
    let mut got = Vec::new();
    loop {
        while let Some(slice) = pump(fanout, conn) {
            let n = slice.len().min(most);
            got.extend_from_slice(&slice[..n]);
            fanout.taken(conn, n, &mut got);
        }
        let wanted = all_wanted(fanout);
        if wanted.is_empty() {
            return got;
        }
        for Wanted { token, channel, from } in wanted {
            let start = match from {
                ReadFrom::Position(at) => at.0,
                ReadFrom::AfterSeq(seq) => seq.0 + 1,
                ReadFrom::Since(lamport, _) => lamport.0 + 1,
            };
            let items: Vec<Item<'_>> = (start..=last).take(7).map(|at| item(at, "old")).collect();
            fanout.answer(token, channel, Position(start), Seq(start - 1), &items);
        }
    }
}

#[test]
fn history_and_live_events_form_one_stream_without_gaps_or_duplicates() {
    for most in [1, 10, 50, 1 << 20] {
        let mut fanout = Fanout::default();
        fanout.subscribe(ANN, (ROOM, CODEC), ReadFrom::Position(Position(1)), None, last(100));
        for at in 101..=120 {
            fanout.publish(&item(at, "new"));
        }
        let mut got = read_all(&mut fanout, ANN, most, 120);
        fanout.publish(&item(121, "live"));
        got.extend(read_all(&mut fanout, ANN, most, 121));
        assert_eq!(positions(&got), (1..=121).collect::<Vec<u64>>(), "{most} bytes at a time");
    }
}

#[test]
fn subscription_ends_at_its_last_event_and_is_reported_once() {
    let mut fanout = Fanout::default();
    fanout.subscribe(ANN, (ROOM, CODEC), ReadFrom::AfterSeq(Seq(90)), Some(Position(95)), last(100));
    assert_eq!(positions(&read_all(&mut fanout, ANN, 1000, 100)), vec![91, 92, 93, 94, 95]);
    assert_eq!(fanout.drain_done().into_iter().collect::<Vec<_>>(), vec![(ANN, ROOM)]);
    assert!(fanout.drain_done().is_empty());
    assert!(!fanout.has(ROOM), "a room without subscribers costs nothing");
    assert_eq!(fanout.bytes, 0);
}

#[test]
fn empty_range_ends_immediately() {
    let mut fanout = Fanout::default();
    fanout.subscribe(ANN, (ROOM, CODEC), ReadFrom::Position(Position(1)), Some(Position(0)), last(0));
    assert_eq!(fanout.drain_done().len(), 1);
    fanout.subscribe(ANN, (ROOM, CODEC), ReadFrom::AfterSeq(Seq(9)), Some(Position(9)), last(9));
    assert!(read_all(&mut fanout, ANN, 100, 9).is_empty());
    assert_eq!(fanout.drain_done().len(), 1);
}

#[test]
fn subscribers_at_the_same_position_share_a_read() {
    let mut fanout = Fanout::default();
    for conn in [ANN, BOB] {
        fanout.subscribe(conn, (ROOM, CODEC), ReadFrom::Position(Position(1)), None, last(100));
        assert!(pump(&mut fanout, conn).is_none());
    }
    assert_eq!(all_wanted(&mut fanout).len(), 1);
}

#[test]
fn slow_subscriber_uses_bounded_memory() {
    let mut fanout = Fanout::default();
    fanout.subscribe(ANN, (ROOM, CODEC), ReadFrom::Position(Position(1)), None, last(0));
    let text = "x".repeat(1000);
    for at in 1..=10_000 {
        fanout.publish(&item(at, &text));
    }
    assert!(fanout.bytes <= limits::TAIL_BYTES_MAX, "{}", fanout.bytes);
    assert_eq!(positions(&read_all(&mut fanout, ANN, 100_000, 10_000)), (1..=10_000).collect::<Vec<u64>>());
    assert!(fanout.bytes <= limits::BLOCKS_BYTES_MAX);
    fanout.forget(ANN);
    assert_eq!(fanout.bytes, 0);
}

/// HTTP subscribers receive only messages, so joins and topic changes are index entries without bytes.
#[test]
fn events_without_bytes_count_toward_the_memory_limit() {
    let mut fanout = Fanout::default();
    let rooms = 200;
    let codec = Codec::Web(Form::LAST);
    for room in 1..=rooms {
        fanout.subscribe(ConnId(room), (RoomId(room), codec), ReadFrom::Position(Position(1)), None, last(0));
    }
    for at in 1..=20_000 {
        for room in 1..=rooms {
            fanout.publish(&Item { room: RoomId(room), what: What::Joined, ..item(at, "") });
        }
    }
    assert!(fanout.bytes <= limits::BLOCKS_BYTES_MAX, "{}", fanout.bytes);
}

#[test]
fn rooms_of_one_connection_are_served_round_robin() {
    let mut fanout = Fanout::default();
    let other = RoomId(2);
    fanout.subscribe(ANN, (ROOM, CODEC), ReadFrom::Position(Position(1)), None, last(0));
    fanout.subscribe(ANN, (other, CODEC), ReadFrom::Position(Position(1)), None, last(0));
    for at in 1..=3 {
        fanout.publish(&item(at, "x"));
        fanout.publish(&Item { room: other, ..item(at, "y") });
    }
    let mut rooms = Vec::new();
    while let Some(slice) = pump(&mut fanout, ANN) {
        let Split::Complete { body, consumed } = split(slice, 1 << 20) else { panic!() };
        let Ok(Decoded::Answer(Answer::Item(item))) = decode_answer(2, body) else { panic!() };
        rooms.push(item.room.0);
        fanout.taken(ANN, consumed, &mut Vec::new());
    }
    assert_eq!(rooms, vec![1, 2, 1, 2, 1, 2]);
}

#[test]
fn end_of_a_subscription_does_not_end_its_replacement() {
    let mut fanout = Fanout::default();
    fanout.subscribe(ANN, (ROOM, CODEC), ReadFrom::Position(Position(1)), Some(Position(3)), last(3));
    assert_eq!(positions(&read_all(&mut fanout, ANN, 1000, 3)), vec![1, 2, 3]);
    // The subscription has ended, and the client subscribes again before that is reported.
    fanout.subscribe(ANN, (ROOM, CODEC), ReadFrom::Position(Position(2)), None, last(3));
    assert!(fanout.drain_done().is_empty());
    assert_eq!(positions(&read_all(&mut fanout, ANN, 1000, 3)), vec![2, 3]);
}

// --- Events removed by retention ----------------------------------------------------------------

/// A frame as a client decodes it.
#[derive(Debug, PartialEq, Eq)]
enum Told {
    Item(u64),
    Gap { positions: (u64, u64), seqs: (u64, u64) },
}

fn told(mut bytes: &[u8]) -> Vec<Told> {
    let mut found = Vec::new();
    while !bytes.is_empty() {
        let Split::Complete { body, consumed } = split(bytes, 1 << 20) else { panic!("incomplete frame") };
        found.push(match decode_answer(2, body).map(Decoded::answer) {
            Ok(Some(Answer::Item(item))) => Told::Item(item.position.0),
            Ok(Some(Answer::Gap { positions, seqs, .. })) => {
                Told::Gap { positions: (positions.0.0, positions.1.0), seqs: (seqs.0.0, seqs.1.0) }
            }
            other => panic!("{other:?}"),
        });
        bytes = &bytes[consumed..];
    }
    found
}

fn gap(positions: (u64, u64), seqs: (u64, u64)) -> Vec<Told> {
    vec![Told::Gap { positions, seqs }]
}

fn items(positions: impl Iterator<Item = u64>) -> Vec<Told> {
    positions.map(Told::Item).collect()
}

/// A room with `last` messages, whose positions are ten higher than their numbers because ten users joined first. Those
/// before `first` are no longer retained.
#[derive(Clone, Copy)]
struct Kept {
    first: u64,
    last: u64,
}

impl Kept {
    fn answer(self, fanout: &mut Fanout, wanted: Wanted) {
        let asked = match wanted.from {
            ReadFrom::Position(at) => at.0,
            ReadFrom::AfterSeq(seq) => seq.0 + 11,
            ReadFrom::Since(lamport, _) => lamport.0 + 1,
        };
        let start = asked.max(self.first);
        let texts = (start..=self.last).take(7);
        let items: Vec<Item<'_>> =
            texts.map(|at| Item { seq: Seq(at.saturating_sub(10)), ..item(at, "old") }).collect();
        let before = Seq(start.saturating_sub(11));
        fanout.answer(wanted.token, wanted.channel, Position(start), before, &items);
    }

    /// Like [`read_all`].
    fn read_all(self, fanout: &mut Fanout, conn: ConnId, most: usize) -> Vec<Told> {
        let mut got = Vec::new();
        loop {
            while let Some(slice) = pump(fanout, conn) {
                let n = slice.len().min(most);
                got.extend_from_slice(&slice[..n]);
                fanout.taken(conn, n, &mut got);
            }
            let wanted = all_wanted(fanout);
            if wanted.is_empty() {
                return told(&got);
            }
            wanted.into_iter().for_each(|wanted| self.answer(fanout, wanted));
        }
    }
}

#[test]
fn reports_a_gap_once_and_then_delivers_the_retained_events() {
    let kept = Kept { first: 51, last: 80 };
    let cases = [
        (ReadFrom::Position(Position(1)), gap((1, 50), (1, 40))),
        (ReadFrom::AfterSeq(Seq(0)), gap((1, 50), (1, 40))),
        (ReadFrom::Position(Position(30)), gap((30, 50), (0, 40))),
        (ReadFrom::AfterSeq(Seq(25)), gap((0, 50), (26, 40))),
        (ReadFrom::AfterSeq(Seq(40)), vec![]),
        (ReadFrom::Position(Position(51)), vec![]),
    ];
    for most in [1, 9, 40, 1 << 20] {
        for (from, gap) in &cases {
            let mut fanout = Fanout::default();
            fanout.subscribe(ANN, (ROOM, CODEC), *from, None, last(80));
            let got = kept.read_all(&mut fanout, ANN, most);
            let (first, rest) = got.split_at(gap.len());
            assert_eq!(first, gap, "{from:?}, {most} bytes at a time");
            assert_eq!(rest, items(51..=80), "{from:?}, {most} bytes at a time");
            assert!(kept.read_all(&mut fanout, ANN, most).is_empty());
        }
    }
}

#[test]
fn subscription_entirely_within_a_gap_ends_after_the_gap_frame() {
    for most in [1, 1 << 20] {
        let mut fanout = Fanout::default();
        fanout.subscribe(ANN, (ROOM, CODEC), ReadFrom::Position(Position(1)), Some(Position(30)), last(30));
        let kept = Kept { first: 51, last: 80 };
        assert!(pump(&mut fanout, ANN).is_none());
        for wanted in all_wanted(&mut fanout) {
            kept.answer(&mut fanout, wanted);
        }
        assert!(fanout.drain_done().is_empty(), "the gap frame is sent first");
        assert_eq!(kept.read_all(&mut fanout, ANN, most), gap((1, 50), (1, 40)));
        assert_eq!(fanout.drain_done().len(), 1);
        assert_eq!(fanout.bytes, 0);
    }
}

#[test]
fn room_without_retained_events_yields_a_gap_and_then_live_events() {
    let mut fanout = Fanout::default();
    fanout.subscribe(ANN, (ROOM, CODEC), ReadFrom::Position(Position(1)), None, last(80));
    let kept = Kept { first: 81, last: 80 };
    assert_eq!(kept.read_all(&mut fanout, ANN, 10), gap((1, 80), (1, 70)));
    fanout.publish(&item(81, "new"));
    assert_eq!(kept.read_all(&mut fanout, ANN, 10), items(81..=81));
}

#[test]
fn cursor_overtaken_by_a_trim_reports_a_gap() {
    let mut fanout = Fanout::default();
    fanout.subscribe(ANN, (ROOM, CODEC), ReadFrom::Position(Position(1)), None, last(100));
    fanout.subscribe(BOB, (ROOM, CODEC), ReadFrom::Position(Position(101)), None, last(100));
    let all = Kept { first: 1, last: 100 };
    assert!(pump(&mut fanout, ANN).is_none());
    for wanted in all_wanted(&mut fanout) {
        all.answer(&mut fanout, wanted);
    }
    let mut got = Vec::new();
    let slice = pump(&mut fanout, ANN).unwrap();
    let n = slice.len() / 2;
    got.extend_from_slice(&slice[..n]);
    fanout.taken(ANN, n, &mut got);
    let got = told(&got);
    let next = got.len() as u64 + 1;
    assert_eq!(got, items(1..next));
    // Events that were read earlier must not be delivered any more, even though they are in memory.
    fanout.trim();
    assert_eq!(fanout.bytes, 0);
    let kept = Kept { first: 61, last: 100 };
    let got = kept.read_all(&mut fanout, ANN, 100);
    assert_eq!(got[..1], gap((next, 60), (0, 50)));
    assert_eq!(got[1..], items(61..=100));
    assert!(kept.read_all(&mut fanout, BOB, 100).is_empty(), "a subscriber at the end misses nothing");
}

#[test]
fn cursors_continue_from_the_log_after_a_checkpoint_is_installed() {
    let mut fanout = Fanout::default();
    fanout.subscribe(ANN, (ROOM, CODEC), ReadFrom::Position(Position(1)), None, last(0));
    (1..=5).for_each(|at| fanout.publish(&item(at, "x")));
    assert_eq!(told(&read_all(&mut fanout, ANN, 1000, 5)), items(1..=5));
    fanout.drain_ready();
    fanout.reset([(ROOM, Position(80)), (RoomId(9), Position(4))]);
    assert_eq!(fanout.drain_ready().into_iter().collect::<Vec<_>>(), [ANN]);
    let kept = Kept { first: 51, last: 80 };
    let got = kept.read_all(&mut fanout, ANN, 1000);
    assert_eq!(got[..1], gap((6, 50), (0, 40)));
    assert_eq!(got[1..], items(51..=80));
    fanout.publish(&item(81, "live"));
    assert_eq!(kept.read_all(&mut fanout, ANN, 1000), items(81..=81));
}

#[test]
fn unconsumed_gap_frame_is_offered_again() {
    let mut fanout = Fanout::default();
    fanout.subscribe(ANN, (ROOM, CODEC), ReadFrom::Position(Position(1)), None, last(80));
    let kept = Kept { first: 51, last: 80 };
    assert!(pump(&mut fanout, ANN).is_none());
    for wanted in all_wanted(&mut fanout) {
        kept.answer(&mut fanout, wanted);
    }
    assert!(pump(&mut fanout, ANN).is_some());
    fanout.taken(ANN, 0, &mut Vec::new());
    assert_eq!(kept.read_all(&mut fanout, ANN, 1000)[..1], gap((1, 50), (1, 40)));
}

#[test]
fn connection_reads_one_room_at_a_time_until_it_has_all() {
    let mut fanout = Fanout::default();
    let rooms = 1..=20;
    for room in rooms.clone() {
        fanout.subscribe(ANN, (RoomId(room), CODEC), ReadFrom::Position(Position(1)), None, last(3));
    }
    let mut got = Vec::new();
    while fanout.drain_ready() == [ANN] {
        while let Some(slice) = pump(&mut fanout, ANN) {
            let n = slice.len();
            got.extend(told(slice));
            fanout.taken(ANN, n, &mut Vec::new());
        }
        let wanted = all_wanted(&mut fanout);
        assert!(wanted.len() <= 1, "{wanted:?}");
        for Wanted { token, channel, .. } in wanted {
            let old = [1, 2, 3].map(|at| Item { room: channel.0, ..item(at, "old") });
            fanout.answer(token, channel, Position(1), Seq(0), &old);
        }
    }
    assert_eq!(got.len(), 3 * rooms.count());
}

#[test]
fn unsubscribing_during_a_read_does_not_block_other_rooms() {
    let mut fanout = Fanout::default();
    for room in [ROOM, RoomId(2)] {
        fanout.subscribe(ANN, (room, CODEC), ReadFrom::Position(Position(1)), None, last(3));
    }
    fanout.subscribe(BOB, (ROOM, CODEC), ReadFrom::Position(Position(1)), None, last(3));
    let asked = |fanout: &mut Fanout| -> Vec<RoomId> {
        assert!(pump(fanout, ANN).is_none());
        all_wanted(fanout).iter().map(|wanted| wanted.channel.0).collect()
    };
    assert_eq!(asked(&mut fanout), [ROOM]);
    fanout.drain_ready();
    fanout.unsubscribe(ANN, ROOM);
    assert_eq!(fanout.drain_ready(), [ANN]);
    assert_eq!(asked(&mut fanout), [RoomId(2)]);
}

#[test]
fn unreadable_room_does_not_block_other_rooms() {
    let mut fanout = Fanout::default();
    for room in [ROOM, RoomId(2), RoomId(3)] {
        fanout.subscribe(ANN, (room, CODEC), ReadFrom::Position(Position(1)), None, last(3));
    }
    let asked = |fanout: &mut Fanout, conn| -> Vec<Wanted> {
        assert!(pump(fanout, conn).is_none());
        all_wanted(fanout)
    };
    let first = asked(&mut fanout, ANN)[0];
    fanout.drain_ready();
    fanout.put_off(first.token, first.channel);
    assert_eq!(fanout.drain_ready(), [ANN]);
    assert_eq!(asked(&mut fanout, ANN).len(), 1);
    assert!(asked(&mut fanout, ANN).is_empty());
    fanout.put_off(first.token, first.channel);
    assert!(fanout.drain_ready().is_empty(), "the read is already marked as blocked");
    for room in [ROOM, RoomId(4)] {
        fanout.subscribe(BOB, (room, CODEC), ReadFrom::Position(Position(1)), None, last(3));
    }
    assert_eq!(asked(&mut fanout, BOB)[0].channel.0, RoomId(4));
    fanout.answer(first.token, first.channel, Position(1), Seq(0), &[item(1, "repaired")]);
    assert_eq!(positions(pump(&mut fanout, ANN).unwrap()), [1]);
    assert!(fanout.put_off.is_empty());
}

#[test]
fn limits_reads_in_flight_and_drops_abandoned_ones() {
    let most = limits::READER_QUESTIONS_MAX as u64;
    let mut fanout = Fanout::default();
    let ask = |fanout: &mut Fanout, conn| {
        fanout.subscribe(ConnId(conn), (RoomId(conn), CODEC), ReadFrom::Position(Position(1)), None, last(3));
        assert!(pump(fanout, ConnId(conn)).is_none());
    };
    (1..=most + 3).for_each(|conn| ask(&mut fanout, conn));
    let first = all_wanted(&mut fanout);
    assert_eq!(first.len() as u64, most);
    assert!(!fanout.has_news(), "the event loop would spin");
    // One connection keeps resubscribing, and another disconnects.
    for _ in 0..1_000 {
        ask(&mut fanout, most + 1);
    }
    assert!(fanout.wanted.len() as u64 <= 2 * (most + 3));
    fanout.forget(ConnId(most + 2));
    for Wanted { token, channel, .. } in &first[..2] {
        fanout.answer(*token, *channel, Position(1), Seq(0), &[]);
    }
    assert!(!fanout.put_off(first[2].token, (RoomId(0), CODEC)), "no cursor is waiting on that channel");
    assert!(fanout.has_news());
    let rooms: Vec<_> = all_wanted(&mut fanout).iter().map(|wanted| wanted.channel.0.0).collect();
    assert_eq!(rooms, [most + 3, most + 1]);
    assert!(!fanout.has_news());
}

#[test]
fn message_only_subscriber_skips_other_events_and_reaches_the_end() {
    let channel = (ROOM, Codec::Web(Form::Raw));
    let made =
        |at: u64| if at.is_multiple_of(3) { item(at, "said") } else { Item { what: What::Joined, ..item(at, "") } };
    for end in 1..=8 {
        let mut fanout = Fanout::default();
        fanout.subscribe(ANN, channel, ReadFrom::Position(Position(1)), Some(Position(end)), last(4));
        (5..=8).for_each(|at| fanout.publish(&made(at)));
        let (mut got, mut reads) = (Vec::new(), 0);
        while fanout.drain_done().is_empty() {
            while let Some(slice) = pump(&mut fanout, ANN) {
                assert!(!slice.is_empty());
                let n = slice.len();
                got.extend(slice);
                fanout.taken(ANN, n, &mut got);
            }
            for Wanted { token, channel, from } in all_wanted(&mut fanout) {
                let ReadFrom::Position(Position(start)) = from else { panic!("{from:?}") };
                let items: Vec<Item<'_>> = (start..=4).map(made).collect();
                fanout.answer(token, channel, Position(start), Seq(0), &items);
                reads += 1;
            }
            assert!(reads < 3, "up to {end}");
        }
        let said = String::from_utf8(got).unwrap().matches("said").count() as u64;
        assert_eq!(said, end / 3, "up to {end}");
    }
}

/// A client that resumes all its rooms from one id receives them in one order, regardless of its write size and of what
/// is in memory.
#[test]
fn merged_rooms_are_delivered_in_lamport_order() {
    let codec = Codec::Web(Form::Raw);
    // Event n is in room n % 3 or the next one. Every seventh event is hidden from these subscribers.
    let room_of = |n: u64| RoomId(1 + (n + n / 5) % 3);
    let all_of = |room: RoomId| -> Vec<u64> { (1..=300).filter(|n| room_of(*n) == room).collect() };
    let made = |n: u64, position: usize| Item {
        room: room_of(n),
        // A user who leaves several rooms at once has the same Lamport time in each.
        lamport: Lamport(if n.is_multiple_of(7) { n + 1 } else { n }),
        what: if n.is_multiple_of(7) { What::Joined } else { What::Message(n.to_string().into()) },
        ..item(position as u64 + 1, "")
    };
    for most in [1, 4, 1 << 20] {
        let mut fanout = Fanout::default();
        for room in [1, 2, 3].map(RoomId) {
            let last = all_of(room).iter().filter(|n| **n <= 200).count() as u64;
            fanout.subscribe(ANN, (room, codec), ReadFrom::Position(Position(1)), None, self::last(last));
        }
        for n in 201..=300 {
            let position = all_of(room_of(n)).iter().position(|m| *m == n).unwrap();
            fanout.publish(&made(n, position));
        }
        let mut got = Vec::new();
        loop {
            while let Some(slice) = pump(&mut fanout, ANN) {
                let n = slice.len().min(most);
                got.extend_from_slice(&slice[..n]);
                fanout.taken(ANN, n, &mut got);
            }
            let wanted = all_wanted(&mut fanout);
            if wanted.is_empty() {
                break;
            }
            for Wanted { token, channel, from } in wanted {
                let ReadFrom::Position(Position(start)) = from else { panic!("{from:?}") };
                let all = all_of(channel.0);
                let items = (start as usize - 1..all.len()).take(5).map(|at| made(all[at], at));
                fanout.answer(token, channel, Position(start), Seq(start - 1), &items.collect::<Vec<_>>());
            }
        }
        let text = String::from_utf8(got).unwrap();
        let numbers: Vec<u64> = text.lines().filter_map(|line| line.parse().ok()).collect();
        // Chunk lengths are on separate lines.
        let told: Vec<u64> = numbers.into_iter().skip(1).step_by(2).collect();
        assert_eq!(told, (1..=300u64).filter(|n| !n.is_multiple_of(7)).collect::<Vec<_>>(), "{most} bytes at a time");
    }
}

/// A leader may apply entries that only followers have on disk, so its log reader cannot find their times.
#[test]
fn skips_events_before_the_start_time_wherever_the_read_starts() {
    let made = |at: u64| Item { lamport: Lamport(at), ..item(at, "x") };
    let mut fanout = Fanout::default();
    fanout.subscribe(ANN, (ROOM, CODEC), ReadFrom::Since(Lamport(13), 0), None, last(8));
    fanout.subscribe(BOB, (ROOM, CODEC), ReadFrom::Since(Lamport(13), 0), Some(Position(12)), last(8));
    (9..=20).for_each(|at| fanout.publish(&made(at)));
    for conn in [ANN, BOB] {
        assert_eq!(pump(&mut fanout, conn), None);
    }
    let [wanted] = all_wanted(&mut fanout)[..] else { panic!("expected one shared read") };
    let written: Vec<Item<'_>> = (5..=8).map(made).collect();
    fanout.answer(wanted.token, wanted.channel, Position(5), Seq(4), &written);
    assert_eq!(positions(&read_all(&mut fanout, ANN, 1 << 20, 20)), (14..=20).collect::<Vec<u64>>());
    assert!(read_all(&mut fanout, BOB, 1 << 20, 20).is_empty(), "its range ends before the start time");
    assert_eq!(fanout.drain_done(), [(BOB, ROOM)].into());
}
