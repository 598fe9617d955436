//! Tests that cursors deliver a room's history without gaps or duplicates, and without per-subscriber queues.

use super::*;
use crate::model::{EventKind, Response};
use crate::protocol::http::StreamFormat;
use crate::protocol::native::ResponseFrame;
use crate::protocol::native::decode_response;
use crate::protocol::wire::frame::{Split, split};
use crate::types::Lamport;
use crate::types::{ClientSeq, SessionId};

const ROOM: RoomId = RoomId(1);
const CODEC: Codec = Codec::Native(2);

/// Returns a room's name and last position.
fn last(position: u64) -> (Arc<str>, Position) {
    ("ops".into(), Position(position))
}
const ANN: ConnId = ConnId(1);
const BOB: ConnId = ConnId(2);

fn event(position: u64, text: &str) -> RoomEvent<'_> {
    RoomEvent {
        room: ROOM,
        position: Position(position),
        seq: Seq(position),
        lamport: Lamport(0),
        time_ms: 0,
        session: SessionId(0),
        client_seq: ClientSeq(0),
        user: "u".into(),
        what: EventKind::Message(text.into()),
    }
}

/// Decodes the positions of the events in `bytes`, as a client would. Panics on an incomplete event.
fn positions(mut bytes: &[u8]) -> Vec<u64> {
    let mut found = Vec::new();
    while !bytes.is_empty() {
        let Split::Complete { body, consumed } = split(bytes, 1 << 20) else { panic!("incomplete event") };
        let Ok(ResponseFrame::Answer(Response::Item(item))) = decode_response(2, body) else { panic!("not an event") };
        found.push(item.position.0);
        bytes = &bytes[consumed..];
    }
    found
}

/// Fetches the next slice to send, as a connection does when it becomes writable.
fn pump(fanout: &mut Fanout, conn: ConnId) -> Option<&[u8]> {
    fanout.offer(conn);
    fanout.offered()
}

/// Returns the reads that can be started now.
fn start_reads(fanout: &mut Fanout) -> Vec<FanoutRead> {
    std::iter::from_fn(|| fanout.next_read()).collect()
}

/// Consumes everything available, `chunk_size` bytes at a time, and serves reads from a history of `last` events.
fn read_all(fanout: &mut Fanout, conn: ConnId, chunk_size: usize, last: u64) -> Vec<u8> {
    let mut received = Vec::new();
    loop {
        while let Some(slice) = pump(fanout, conn) {
            let n = slice.len().min(chunk_size);
            received.extend_from_slice(&slice[..n]);
            fanout.consume(conn, n, &mut received);
        }
        let reads = start_reads(fanout);
        if reads.is_empty() {
            return received;
        }
        for FanoutRead { token, channel, from } in reads {
            let start = match from {
                ReadFrom::Position(at) => at.0,
                ReadFrom::AfterSeq(seq) => seq.0 + 1,
                ReadFrom::Since(lamport, _) => lamport.0 + 1,
            };
            let events: Vec<RoomEvent<'_>> = (start..=last).take(7).map(|at| event(at, "old")).collect();
            fanout.complete_read(token, channel, Position(start), Seq(start - 1), &events);
        }
    }
}

#[test]
fn history_and_live_events_form_one_stream_without_gaps_or_duplicates() {
    for chunk_size in [1, 10, 50, 1 << 20] {
        let mut fanout = Fanout::default();
        fanout.subscribe(ANN, (ROOM, CODEC), ReadFrom::Position(Position(1)), None, last(100));
        for at in 101..=120 {
            fanout.publish(&event(at, "new"));
        }
        let mut received = read_all(&mut fanout, ANN, chunk_size, 120);
        fanout.publish(&event(121, "live"));
        received.extend(read_all(&mut fanout, ANN, chunk_size, 121));
        assert_eq!(positions(&received), (1..=121).collect::<Vec<u64>>(), "{chunk_size} bytes at a time");
    }
}

#[test]
fn subscription_ends_at_its_last_event_and_is_reported_once() {
    let mut fanout = Fanout::default();
    fanout.subscribe(ANN, (ROOM, CODEC), ReadFrom::AfterSeq(Seq(90)), Some(Position(95)), last(100));
    assert_eq!(positions(&read_all(&mut fanout, ANN, 1000, 100)), vec![91, 92, 93, 94, 95]);
    assert_eq!(fanout.drain_done().into_iter().collect::<Vec<_>>(), vec![(ANN, ROOM)]);
    assert!(fanout.drain_done().is_empty());
    assert!(!fanout.has_subscribers(ROOM), "a room without subscribers costs nothing");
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
    assert_eq!(start_reads(&mut fanout).len(), 1);
}

#[test]
fn slow_subscriber_uses_bounded_memory() {
    let mut fanout = Fanout::default();
    fanout.subscribe(ANN, (ROOM, CODEC), ReadFrom::Position(Position(1)), None, last(0));
    let text = "x".repeat(1000);
    for at in 1..=10_000 {
        fanout.publish(&event(at, &text));
    }
    assert!(fanout.bytes <= limits::TAIL_BYTES_MAX, "{}", fanout.bytes);
    assert_eq!(positions(&read_all(&mut fanout, ANN, 100_000, 10_000)), (1..=10_000).collect::<Vec<u64>>());
    assert!(fanout.bytes <= limits::BLOCKS_BYTES_MAX);
    fanout.forget(ANN);
    assert_eq!(fanout.bytes, 0);
}

/// HTTP subscribers receive only messages. Joins and topic changes encode to zero bytes, but still use memory.
#[test]
fn events_without_bytes_count_toward_the_memory_limit() {
    let mut fanout = Fanout::default();
    let rooms = 200;
    let codec = Codec::Web(StreamFormat::LAST);
    for room in 1..=rooms {
        fanout.subscribe(ConnId(room), (RoomId(room), codec), ReadFrom::Position(Position(1)), None, last(0));
    }
    for at in 1..=20_000 {
        for room in 1..=rooms {
            fanout.publish(&RoomEvent { room: RoomId(room), what: EventKind::Joined, ..event(at, "") });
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
        fanout.publish(&event(at, "x"));
        fanout.publish(&RoomEvent { room: other, ..event(at, "y") });
    }
    let mut rooms = Vec::new();
    while let Some(slice) = pump(&mut fanout, ANN) {
        let Split::Complete { body, consumed } = split(slice, 1 << 20) else { panic!() };
        let Ok(ResponseFrame::Answer(Response::Item(item))) = decode_response(2, body) else { panic!() };
        rooms.push(item.room.0);
        fanout.consume(ANN, consumed, &mut Vec::new());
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
enum ClientFrame {
    Item(u64),
    Gap { positions: (u64, u64), seqs: (u64, u64) },
}

fn decode_frames(mut bytes: &[u8]) -> Vec<ClientFrame> {
    let mut found = Vec::new();
    while !bytes.is_empty() {
        let Split::Complete { body, consumed } = split(bytes, 1 << 20) else { panic!("incomplete frame") };
        found.push(match decode_response(2, body).map(ResponseFrame::into_response) {
            Ok(Some(Response::Item(item))) => ClientFrame::Item(item.position.0),
            Ok(Some(Response::Gap { positions, seqs, .. })) => {
                ClientFrame::Gap { positions: (positions.0.0, positions.1.0), seqs: (seqs.0.0, seqs.1.0) }
            }
            other => panic!("{other:?}"),
        });
        bytes = &bytes[consumed..];
    }
    found
}

fn gap(positions: (u64, u64), seqs: (u64, u64)) -> Vec<ClientFrame> {
    vec![ClientFrame::Gap { positions, seqs }]
}

fn event_frames(positions: impl Iterator<Item = u64>) -> Vec<ClientFrame> {
    positions.map(ClientFrame::Item).collect()
}

/// A simulated room whose events are retained from position `first` to position `last`. A message's position is its
/// sequence number plus ten, because ten users joined before the first message.
#[derive(Clone, Copy)]
struct RetainedRoom {
    first: u64,
    last: u64,
}

impl RetainedRoom {
    fn serve_read(self, fanout: &mut Fanout, read: FanoutRead) {
        let requested = match read.from {
            ReadFrom::Position(at) => at.0,
            ReadFrom::AfterSeq(seq) => seq.0 + 11,
            ReadFrom::Since(lamport, _) => lamport.0 + 1,
        };
        let start = requested.max(self.first);
        let texts = (start..=self.last).take(7);
        let events: Vec<RoomEvent<'_>> =
            texts.map(|at| RoomEvent { seq: Seq(at.saturating_sub(10)), ..event(at, "old") }).collect();
        let before = Seq(start.saturating_sub(11));
        fanout.complete_read(read.token, read.channel, Position(start), before, &events);
    }

    /// Like [`read_all`].
    fn read_all(self, fanout: &mut Fanout, conn: ConnId, chunk_size: usize) -> Vec<ClientFrame> {
        let mut received = Vec::new();
        loop {
            while let Some(slice) = pump(fanout, conn) {
                let n = slice.len().min(chunk_size);
                received.extend_from_slice(&slice[..n]);
                fanout.consume(conn, n, &mut received);
            }
            let read = start_reads(fanout);
            if read.is_empty() {
                return decode_frames(&received);
            }
            read.into_iter().for_each(|read| self.serve_read(fanout, read));
        }
    }
}

#[test]
fn reports_a_gap_once_and_then_delivers_the_retained_events() {
    let retained = RetainedRoom { first: 51, last: 80 };
    let cases = [
        (ReadFrom::Position(Position(1)), gap((1, 50), (1, 40))),
        (ReadFrom::AfterSeq(Seq(0)), gap((1, 50), (1, 40))),
        (ReadFrom::Position(Position(30)), gap((30, 50), (0, 40))),
        (ReadFrom::AfterSeq(Seq(25)), gap((0, 50), (26, 40))),
        (ReadFrom::AfterSeq(Seq(40)), vec![]),
        (ReadFrom::Position(Position(51)), vec![]),
    ];
    for chunk_size in [1, 9, 40, 1 << 20] {
        for (from, gap) in &cases {
            let mut fanout = Fanout::default();
            fanout.subscribe(ANN, (ROOM, CODEC), *from, None, last(80));
            let received = retained.read_all(&mut fanout, ANN, chunk_size);
            let (first, rest) = received.split_at(gap.len());
            assert_eq!(first, gap, "{from:?}, {chunk_size} bytes at a time");
            assert_eq!(rest, event_frames(51..=80), "{from:?}, {chunk_size} bytes at a time");
            assert!(retained.read_all(&mut fanout, ANN, chunk_size).is_empty());
        }
    }
}

#[test]
fn subscription_entirely_within_a_gap_ends_after_the_gap_frame() {
    for chunk_size in [1, 1 << 20] {
        let mut fanout = Fanout::default();
        fanout.subscribe(ANN, (ROOM, CODEC), ReadFrom::Position(Position(1)), Some(Position(30)), last(30));
        let retained = RetainedRoom { first: 51, last: 80 };
        assert!(pump(&mut fanout, ANN).is_none());
        for read in start_reads(&mut fanout) {
            retained.serve_read(&mut fanout, read);
        }
        assert!(fanout.drain_done().is_empty(), "the gap frame is sent first");
        assert_eq!(retained.read_all(&mut fanout, ANN, chunk_size), gap((1, 50), (1, 40)));
        assert_eq!(fanout.drain_done().len(), 1);
        assert_eq!(fanout.bytes, 0);
    }
}

#[test]
fn room_without_retained_events_yields_a_gap_and_then_live_events() {
    let mut fanout = Fanout::default();
    fanout.subscribe(ANN, (ROOM, CODEC), ReadFrom::Position(Position(1)), None, last(80));
    let retained = RetainedRoom { first: 81, last: 80 };
    assert_eq!(retained.read_all(&mut fanout, ANN, 10), gap((1, 80), (1, 70)));
    fanout.publish(&event(81, "new"));
    assert_eq!(retained.read_all(&mut fanout, ANN, 10), event_frames(81..=81));
}

#[test]
fn cursor_overtaken_by_a_trim_reports_a_gap() {
    let mut fanout = Fanout::default();
    fanout.subscribe(ANN, (ROOM, CODEC), ReadFrom::Position(Position(1)), None, last(100));
    fanout.subscribe(BOB, (ROOM, CODEC), ReadFrom::Position(Position(101)), None, last(100));
    let all = RetainedRoom { first: 1, last: 100 };
    assert!(pump(&mut fanout, ANN).is_none());
    for read in start_reads(&mut fanout) {
        all.serve_read(&mut fanout, read);
    }
    let mut received = Vec::new();
    let slice = pump(&mut fanout, ANN).unwrap();
    let n = slice.len() / 2;
    received.extend_from_slice(&slice[..n]);
    fanout.consume(ANN, n, &mut received);
    let received = decode_frames(&received);
    let next = received.len() as u64 + 1;
    assert_eq!(received, event_frames(1..next));
    // Events that were read earlier must not be delivered any more, even though they are in memory.
    fanout.trim();
    assert_eq!(fanout.bytes, 0);
    let retained = RetainedRoom { first: 61, last: 100 };
    let received = retained.read_all(&mut fanout, ANN, 100);
    assert_eq!(received[..1], gap((next, 60), (0, 50)));
    assert_eq!(received[1..], event_frames(61..=100));
    assert!(retained.read_all(&mut fanout, BOB, 100).is_empty(), "a subscriber at the end misses nothing");
}

#[test]
fn cursors_continue_from_the_log_after_a_checkpoint_is_installed() {
    let mut fanout = Fanout::default();
    fanout.subscribe(ANN, (ROOM, CODEC), ReadFrom::Position(Position(1)), None, last(0));
    (1..=5).for_each(|at| fanout.publish(&event(at, "x")));
    assert_eq!(decode_frames(&read_all(&mut fanout, ANN, 1000, 5)), event_frames(1..=5));
    fanout.drain_ready();
    fanout.reset([(ROOM, Position(80)), (RoomId(9), Position(4))]);
    assert_eq!(fanout.drain_ready().into_iter().collect::<Vec<_>>(), [ANN]);
    let retained = RetainedRoom { first: 51, last: 80 };
    let received = retained.read_all(&mut fanout, ANN, 1000);
    assert_eq!(received[..1], gap((6, 50), (0, 40)));
    assert_eq!(received[1..], event_frames(51..=80));
    fanout.publish(&event(81, "live"));
    assert_eq!(retained.read_all(&mut fanout, ANN, 1000), event_frames(81..=81));
}

#[test]
fn unconsumed_gap_frame_is_offered_again() {
    let mut fanout = Fanout::default();
    fanout.subscribe(ANN, (ROOM, CODEC), ReadFrom::Position(Position(1)), None, last(80));
    let retained = RetainedRoom { first: 51, last: 80 };
    assert!(pump(&mut fanout, ANN).is_none());
    for read in start_reads(&mut fanout) {
        retained.serve_read(&mut fanout, read);
    }
    assert!(pump(&mut fanout, ANN).is_some());
    fanout.consume(ANN, 0, &mut Vec::new());
    assert_eq!(retained.read_all(&mut fanout, ANN, 1000)[..1], gap((1, 50), (1, 40)));
}

#[test]
fn connection_reads_one_room_at_a_time_until_it_has_all() {
    let mut fanout = Fanout::default();
    let rooms = 1..=20;
    for room in rooms.clone() {
        fanout.subscribe(ANN, (RoomId(room), CODEC), ReadFrom::Position(Position(1)), None, last(3));
    }
    let mut received = Vec::new();
    while fanout.drain_ready() == [ANN] {
        while let Some(slice) = pump(&mut fanout, ANN) {
            let n = slice.len();
            received.extend(decode_frames(slice));
            fanout.consume(ANN, n, &mut Vec::new());
        }
        let reads = start_reads(&mut fanout);
        assert!(reads.len() <= 1, "{reads:?}");
        for FanoutRead { token, channel, .. } in reads {
            let old = [1, 2, 3].map(|at| RoomEvent { room: channel.0, ..event(at, "old") });
            fanout.complete_read(token, channel, Position(1), Seq(0), &old);
        }
    }
    assert_eq!(received.len(), 3 * rooms.count());
}

#[test]
fn unsubscribing_during_a_read_does_not_block_other_rooms() {
    let mut fanout = Fanout::default();
    for room in [ROOM, RoomId(2)] {
        fanout.subscribe(ANN, (room, CODEC), ReadFrom::Position(Position(1)), None, last(3));
    }
    fanout.subscribe(BOB, (ROOM, CODEC), ReadFrom::Position(Position(1)), None, last(3));
    let start_next = |fanout: &mut Fanout| -> Vec<RoomId> {
        assert!(pump(fanout, ANN).is_none());
        start_reads(fanout).iter().map(|read| read.channel.0).collect()
    };
    assert_eq!(start_next(&mut fanout), [ROOM]);
    fanout.drain_ready();
    fanout.unsubscribe(ANN, ROOM);
    assert_eq!(fanout.drain_ready(), [ANN]);
    assert_eq!(start_next(&mut fanout), [RoomId(2)]);
}

#[test]
fn unreadable_room_does_not_block_other_rooms() {
    let mut fanout = Fanout::default();
    for room in [ROOM, RoomId(2), RoomId(3)] {
        fanout.subscribe(ANN, (room, CODEC), ReadFrom::Position(Position(1)), None, last(3));
    }
    let start_next = |fanout: &mut Fanout, conn| -> Vec<FanoutRead> {
        assert!(pump(fanout, conn).is_none());
        start_reads(fanout)
    };
    let first = start_next(&mut fanout, ANN)[0];
    fanout.drain_ready();
    fanout.mark_blocked(first.token, first.channel);
    assert_eq!(fanout.drain_ready(), [ANN]);
    assert_eq!(start_next(&mut fanout, ANN).len(), 1);
    assert!(start_next(&mut fanout, ANN).is_empty());
    fanout.mark_blocked(first.token, first.channel);
    assert!(fanout.drain_ready().is_empty(), "the read is already marked as blocked");
    for room in [ROOM, RoomId(4)] {
        fanout.subscribe(BOB, (room, CODEC), ReadFrom::Position(Position(1)), None, last(3));
    }
    assert_eq!(start_next(&mut fanout, BOB)[0].channel.0, RoomId(4));
    fanout.complete_read(first.token, first.channel, Position(1), Seq(0), &[event(1, "repaired")]);
    assert_eq!(positions(pump(&mut fanout, ANN).unwrap()), [1]);
    assert!(fanout.blocked_reads.is_empty());
}

#[test]
fn limits_reads_in_flight_and_drops_abandoned_ones() {
    let max_reads = limits::READER_QUERIES_MAX as u64;
    let mut fanout = Fanout::default();
    let request = |fanout: &mut Fanout, conn| {
        fanout.subscribe(ConnId(conn), (RoomId(conn), CODEC), ReadFrom::Position(Position(1)), None, last(3));
        assert!(pump(fanout, ConnId(conn)).is_none());
    };
    (1..=max_reads + 3).for_each(|conn| request(&mut fanout, conn));
    let first = start_reads(&mut fanout);
    assert_eq!(first.len() as u64, max_reads);
    assert!(!fanout.has_work(), "the event loop would spin");
    // One connection keeps resubscribing, and another disconnects.
    for _ in 0..1_000 {
        request(&mut fanout, max_reads + 1);
    }
    assert!(fanout.queued_reads.len() as u64 <= 2 * (max_reads + 3));
    fanout.forget(ConnId(max_reads + 2));
    for FanoutRead { token, channel, .. } in &first[..2] {
        fanout.complete_read(*token, *channel, Position(1), Seq(0), &[]);
    }
    assert!(!fanout.mark_blocked(first[2].token, (RoomId(0), CODEC)), "no cursor is waiting on that channel");
    assert!(fanout.has_work());
    let rooms: Vec<_> = start_reads(&mut fanout).iter().map(|read| read.channel.0.0).collect();
    assert_eq!(rooms, [max_reads + 3, max_reads + 1]);
    assert!(!fanout.has_work());
}

#[test]
fn message_only_subscriber_skips_other_events_and_reaches_the_end() {
    let channel = (ROOM, Codec::Web(StreamFormat::Raw));
    let make_event = |at: u64| {
        if at.is_multiple_of(3) { event(at, "said") } else { RoomEvent { what: EventKind::Joined, ..event(at, "") } }
    };
    for end in 1..=8 {
        let mut fanout = Fanout::default();
        fanout.subscribe(ANN, channel, ReadFrom::Position(Position(1)), Some(Position(end)), last(4));
        (5..=8).for_each(|at| fanout.publish(&make_event(at)));
        let (mut received, mut reads) = (Vec::new(), 0);
        while fanout.drain_done().is_empty() {
            while let Some(slice) = pump(&mut fanout, ANN) {
                assert!(!slice.is_empty());
                let n = slice.len();
                received.extend(slice);
                fanout.consume(ANN, n, &mut received);
            }
            for FanoutRead { token, channel, from } in start_reads(&mut fanout) {
                let ReadFrom::Position(Position(start)) = from else { panic!("{from:?}") };
                let events: Vec<RoomEvent<'_>> = (start..=4).map(make_event).collect();
                fanout.complete_read(token, channel, Position(start), Seq(0), &events);
                reads += 1;
            }
            assert!(reads < 3, "up to {end}");
        }
        let messages = String::from_utf8(received).unwrap().matches("said").count() as u64;
        assert_eq!(messages, end / 3, "up to {end}");
    }
}

/// A client that resumes several rooms from a single id always receives their events in the same order, regardless of
/// the write size and of which events are in memory.
#[test]
fn merged_rooms_are_delivered_in_lamport_order() {
    let codec = Codec::Web(StreamFormat::Raw);
    // Event n is in room n % 3 or the next one. Every seventh event is hidden from these subscribers.
    let room_of = |n: u64| RoomId(1 + (n + n / 5) % 3);
    let all_of = |room: RoomId| -> Vec<u64> { (1..=300).filter(|n| room_of(*n) == room).collect() };
    let make_event = |n: u64, position: usize| RoomEvent {
        room: room_of(n),
        // A user who leaves several rooms at once has the same Lamport time in each.
        lamport: Lamport(if n.is_multiple_of(7) { n + 1 } else { n }),
        what: if n.is_multiple_of(7) { EventKind::Joined } else { EventKind::Message(n.to_string().into()) },
        ..event(position as u64 + 1, "")
    };
    for chunk_size in [1, 4, 1 << 20] {
        let mut fanout = Fanout::default();
        for room in [1, 2, 3].map(RoomId) {
            let last = all_of(room).iter().filter(|n| **n <= 200).count() as u64;
            fanout.subscribe(ANN, (room, codec), ReadFrom::Position(Position(1)), None, self::last(last));
        }
        for n in 201..=300 {
            let position = all_of(room_of(n)).iter().position(|m| *m == n).unwrap();
            fanout.publish(&make_event(n, position));
        }
        let mut received = Vec::new();
        loop {
            while let Some(slice) = pump(&mut fanout, ANN) {
                let n = slice.len().min(chunk_size);
                received.extend_from_slice(&slice[..n]);
                fanout.consume(ANN, n, &mut received);
            }
            let reads = start_reads(&mut fanout);
            if reads.is_empty() {
                break;
            }
            for FanoutRead { token, channel, from } in reads {
                let ReadFrom::Position(Position(start)) = from else { panic!("{from:?}") };
                let all = all_of(channel.0);
                let events = (start as usize - 1..all.len()).take(5).map(|at| make_event(all[at], at));
                fanout.complete_read(token, channel, Position(start), Seq(start - 1), &events.collect::<Vec<_>>());
            }
        }
        let text = String::from_utf8(received).unwrap();
        let numbers: Vec<u64> = text.lines().filter_map(|line| line.parse().ok()).collect();
        // Chunk lengths are on separate lines.
        let delivered: Vec<u64> = numbers.into_iter().skip(1).step_by(2).collect();
        assert_eq!(
            delivered,
            (1..=300u64).filter(|n| !n.is_multiple_of(7)).collect::<Vec<_>>(),
            "{chunk_size} bytes at a time"
        );
    }
}

/// A leader may apply entries that are on the followers' disks but not yet on its own. Its log reader cannot find those
/// entries by time.
#[test]
fn skips_events_before_the_start_time_wherever_the_read_starts() {
    let make_event = |at: u64| RoomEvent { lamport: Lamport(at), ..event(at, "x") };
    let mut fanout = Fanout::default();
    fanout.subscribe(ANN, (ROOM, CODEC), ReadFrom::Since(Lamport(13), 0), None, last(8));
    fanout.subscribe(BOB, (ROOM, CODEC), ReadFrom::Since(Lamport(13), 0), Some(Position(12)), last(8));
    (9..=20).for_each(|at| fanout.publish(&make_event(at)));
    for conn in [ANN, BOB] {
        assert_eq!(pump(&mut fanout, conn), None);
    }
    let [read] = start_reads(&mut fanout)[..] else { panic!("expected one shared read") };
    let written: Vec<RoomEvent<'_>> = (5..=8).map(make_event).collect();
    fanout.complete_read(read.token, read.channel, Position(5), Seq(4), &written);
    assert_eq!(positions(&read_all(&mut fanout, ANN, 1 << 20, 20)), (14..=20).collect::<Vec<u64>>());
    assert!(read_all(&mut fanout, BOB, 1 << 20, 20).is_empty(), "its range ends before the start time");
    assert_eq!(fanout.drain_done(), [(BOB, ROOM)].into());
}
