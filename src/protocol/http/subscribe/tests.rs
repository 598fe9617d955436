//! Tests of subscription parameters and room lookups.

use super::*;

const NOW_MS: u64 = 1_795_179_600_123;

fn request(query: &[(&str, &str)]) -> HttpRequest {
    let query = query.iter().map(|(name, value)| (name.to_string(), value.to_string())).collect();
    HttpRequest { query, ..HttpRequest::default() }
}

fn found(id: u64, room: u64) -> Response {
    let (name, topic) = ("x".to_string(), String::new());
    let room = RoomInfo {
        room: RoomId(room),
        name,
        topic,
        members: 0,
        position: Position(9),
        seq: Seq(9),
        ..RoomInfo::default()
    };
    Response::Room { id, room: Some(room), fresh: true }
}

#[test]
fn parses_all_ntfy_since_values() {
    for (since, wanted) in [
        ("", StartAt::Last(0)),
        ("all", StartAt::AfterSeq(Seq(0))),
        ("latest", StartAt::Last(1)),
        ("000000070000", StartAt::After(Lamport(70_000))),
        ("000000070000-2", StartAt::After(Lamport(69_999))),
        ("aB3dE5gH7jK9", ALL),
        ("1h30m15s10ms", StartAt::Ago(5_415_010)),
        ("1795179600", StartAt::Time(1_795_179_600_000)),
        ("1h30m", StartAt::Ago(5_400_000)),
        ("0.5s", StartAt::Ago(500)),
        ("90min", StartAt::Ago(5_400_000)),
        ("2w", StartAt::Ago(1_209_600_000)),
        ("7 days", StartAt::Ago(604_800_000)),
        ("1w2D3h4S567d", ALL),
    ] {
        assert_eq!(parse_since(since, false), Ok(wanted), "{since}");
    }
    assert_eq!(parse_since("", true), Ok(StartAt::AfterSeq(Seq(0))));
    for bad in ["soon", "10", "5x", "m", "1M"] {
        assert_eq!(parse_since(bad, false).is_err(), bad != "10", "{bad}");
    }
}

#[test]
fn a_poll_ends_after_its_last_room() {
    let mut subscriber =
        HttpSubscriber::new(&request(&[("poll", "1"), ("since", "latest")]), StreamFormat::Json, "a,b,c,A", NOW_MS)
            .unwrap();
    let nothing = (Vec::new(), false);
    assert_eq!(subscriber.next_lookups().len(), 4);
    assert_eq!(subscriber.on_response(&found(0, 7)), nothing);
    assert_eq!(subscriber.on_response(&Response::Room { id: 1, room: None, fresh: true }), nothing);
    // Lookups in flight are not repeated, however long they take.
    assert!(subscriber.next_lookups().is_empty());
    assert_eq!(subscriber.on_response(&found(2, 8)), nothing);
    // The fourth name, `A`, differs from the first only in case and resolves to the same room.
    let (requests, is_done) = subscriber.on_response(&found(3, 7));
    let wanted = |room| Request::Subscribe { id: 0, room: RoomId(room), from: StartAt::Last(1), until: StopAt::Here };
    assert_eq!((requests, is_done), (vec![wanted(8), wanted(7)], false));
    assert_eq!(subscriber.on_response(&Response::End { room: RoomId(7) }), nothing);
    assert_eq!(subscriber.on_response(&Response::End { room: RoomId(8) }), (Vec::new(), true));
}

#[test]
fn a_room_created_later_is_read_from_the_start() {
    let mut subscriber = HttpSubscriber::new(&request(&[]), StreamFormat::Json, "a", NOW_MS).unwrap();
    assert_eq!(subscriber.next_lookups().len(), 1);
    assert_eq!(subscriber.on_response(&Response::Room { id: 0, room: None, fresh: true }), (Vec::new(), false));
    let mut out = Vec::new();
    (0..18).for_each(|_| subscriber.keepalive_tick(NOW_MS, &mut out));
    let keepalives = String::from_utf8(out).unwrap().matches(r#""event":"keepalive""#).count();
    assert_eq!((keepalives, subscriber.next_lookups().len()), (2, 1));
    let (requests, _) = subscriber.on_response(&found(0, 7));
    assert!(matches!(
        &requests[..],
        [Request::Subscribe { from: StartAt::AfterSeq(Seq(0)), until: StopAt::Forever, .. }]
    ));
    assert_eq!(subscriber.next_lookups(), []);
}

#[test]
fn stale_lookups_are_retried() {
    let since = [("since", "000000000070")];
    let mut subscriber = HttpSubscriber::new(&request(&since), StreamFormat::Json, "a,b", NOW_MS).unwrap();
    subscriber.next_lookups();
    assert_eq!(subscriber.on_response(&found(0, 7)), (Vec::new(), false));
    assert_eq!(subscriber.on_response(&Response::Room { id: 1, room: None, fresh: false }), (Vec::new(), false));
    assert_eq!(subscriber.next_lookups().len(), 2, "merged rooms must be subscribed together");
    subscriber.on_response(&found(0, 7));
    let (requests, _) = subscriber.on_response(&found(1, 8));
    assert!(matches!(&requests[..], [Request::Subscribe { from: StartAt::After(Lamport(70)), .. }, _]), "{requests:?}");
}

#[test]
fn rejects_filters_and_too_many_rooms() {
    assert_eq!(
        HttpSubscriber::new(&request(&[("priority", "5")]), StreamFormat::Json, "a", NOW_MS).unwrap_err().code,
        "not_offered"
    );
    let many = vec!["a"; limits::HTTP_ROOMS_MAX + 1].join(",");
    assert_eq!(HttpSubscriber::new(&request(&[]), StreamFormat::Json, &many, NOW_MS).unwrap_err().code, "bad_rooms");
}

/// Starts an SSE stream of one room at Lamport time 500. Returns the subscriber and where it starts reading.
fn started(since: &str, fresh: bool) -> (HttpSubscriber, Option<StartAt>) {
    let mut subscriber = HttpSubscriber::new(&request(&[("since", since)]), StreamFormat::Sse, "a", NOW_MS).unwrap();
    subscriber.next_lookups();
    subscriber.observe_clock(Lamport(500));
    let Response::Room { id, room, .. } = found(0, 7) else { unreachable!() };
    let (requests, _) = subscriber.on_response(&Response::Room { id, room, fresh });
    let from = requests.first().map(|request| match request {
        Request::Subscribe { from, .. } => *from,
        other => panic!("{other:?}"),
    });
    (subscriber, from)
}

#[test]
fn the_open_event_says_if_the_id_is_from_another_history() {
    for (since, is_changed) in [("000000000500", false), ("000000000501", true)] {
        let mut out = Vec::new();
        started(since, true).0.write_open(NOW_MS, &mut out);
        assert_eq!(String::from_utf8(out).unwrap().contains(r#","history_changed":true}"#), is_changed, "{since}");
    }
}

#[test]
fn the_open_event_tells_an_sse_client_where_to_resume() {
    for (since, from, id) in [
        ("none", StartAt::Position(Position(10)), Some("000000000500")),
        ("000000000500", StartAt::After(Lamport(500)), Some("000000000500")),
        ("000000000501", ALL, Some("000000000000")),
        ("10m", StartAt::Ago(600_000), Some("1795179000")),
        ("latest", StartAt::Last(1), None),
    ] {
        let (subscriber, start) = started(since, true);
        assert_eq!((start, subscriber.resume_id().as_deref()), (Some(from), id), "{since}");
    }
}

#[test]
fn a_stream_that_opens_without_a_quorum_starts_at_the_time_of_its_request() {
    let (mut subscriber, from) = started("none", false);
    assert_eq!((from, subscriber.resume_id().as_deref()), (None, Some("1795179600")));
    subscriber.next_lookups();
    let (requests, _) = subscriber.on_response(&found(0, 7));
    assert!(matches!(&requests[..], [Request::Subscribe { from: StartAt::Time(NOW_MS), .. }]), "{requests:?}");
}

#[test]
fn a_room_created_during_a_batch_of_lookups_is_looked_up_again() {
    let mut subscriber = HttpSubscriber::new(&request(&[]), StreamFormat::Json, "a,b", NOW_MS).unwrap();
    subscriber.next_lookups();
    subscriber.on_response(&Response::Room { id: 0, room: None, fresh: true });
    assert_eq!(subscriber.next_lookups(), []);
    let (requests, _) = subscriber.on_response(&found(1, 8));
    assert!(matches!(&requests[..], [Request::Subscribe { .. }, Request::Lookup { id: 0, .. }]), "{requests:?}");
}
