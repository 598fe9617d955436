//! Wire format tests for both protocol versions.

use super::*;
use crate::model::{
    Ack, ActivityChange, ClusterEvent, ClusterHistory, ErrorCode, EventKind, HistoryAnchor, HistoryInfo, HistoryRange,
    MessagePage, MessageQuery, Notice, Outcome, Request, Response, Role, RoomEvent, RoomInfo, Sample, Selection,
    ServerActivity, ServerAddress, StatusRow,
};
use crate::protocol::wire::frame::LENGTH_BYTES;
use crate::types::{ClientSeq, FeatureLevel, Lamport, Position, RoomId, Seq, ServerId, SessionId, Usage};

fn body(version: u16, response: &Response) -> Vec<u8> {
    let mut out = Vec::new();
    encode_response(version, response, &mut out);
    out.split_off(LENGTH_BYTES)
}

fn server() -> ServerAddress {
    ServerAddress { id: ServerId::new("s1").unwrap(), address: "a:1".to_string(), ring: 1, heartbeat_port: 2 }
}

fn room() -> RoomInfo {
    let (name, topic) = ("Ops".to_string(), "t".to_string());
    RoomInfo { room: RoomId(300), name, topic, members: 2, position: Position(7), seq: Seq(5), ..RoomInfo::default() }
}

fn status() -> StatusRow {
    StatusRow {
        id: server().id,
        role: Role::Learner,
        leader: Some(server().id),
        term: 2,
        ring_position: 3,
        uptime_ms: 4,
        clients: 5,
        messages: 6,
        commit: 7,
        applied: 8,
        last_log: 9,
        repairing: false,
        address: "a:1".to_string(),
        level: FeatureLevel::RELEASED,
        supports: FeatureLevel::RELEASED,
        serves: true,
        configured_auth: None,
        has_untracked_alerts: false,
        health: Box::default(),
        web_url: Box::default(),
    }
}

fn event(what: EventKind<'static>) -> Response {
    Response::Item(RoomEvent {
        room: RoomId(1),
        position: Position(300),
        seq: Seq(3),
        lamport: Lamport(4),
        time_ms: 1_790_000_000_000,
        session: SessionId(7),
        client_seq: ClientSeq(8),
        user: "ann".into(),
        what,
    })
}

/// Returns sample responses, each with the exact bytes (in hex) that a server of the first release sends for it.
fn golden_responses() -> Vec<(Response, &'static str)> {
    let posted =
        Outcome::Posted { room: RoomId(1), seq: Seq(2), position: Position(3), lamport: Lamport(4), time_ms: 300 };
    let created =
        Outcome::Room { room: RoomId(1), name: "Ops".into(), topic: "".into(), position: Position(7), created: true };
    let outcomes = [posted, created, Outcome::Done, Outcome::Refused(ErrorCode::Busy)];
    let acks = (9..).zip(outcomes).map(|(seq, outcome)| Ack { seq: ClientSeq(seq), outcome }).collect();
    let (id, code, text) = (5, ErrorCode::Busy, "why".to_string());
    let leader = Some(server().id);
    let usage = Usage {
        user_us: 300,
        system_us: 2,
        resident_bytes: 1 << 20,
        processors: vec![0, 1],
        processor: 1,
        turn_most_us: 250,
        turn_longest_us: 300,
        is_unoptimized: false,
    };
    vec![
        (Response::Opened { session: SessionId(300), last: ClientSeq(7), name: "Ann".into() }, "01fb2c010703416e6e"),
        (Response::OpenRefused { code, text: text.clone() }, "021203776879"),
        (Response::Acks(acks), "030409000102 0304fb2c010a 0101034f707300 07010b020c0312"),
        (Response::Resend { from: ClientSeq(9) }, "0409"),
        (Response::Redirect { leader: server() }, "05 02733103613a310102"),
        (Response::Quorum { available: true, leader }, "060101027331"),
        (Response::Room { id, room: Some(room()), fresh: true }, "070501 fb2c01034f70730174020705 01"),
        (Response::Room { id, room: None, fresh: false }, "07050000"),
        (Response::Rooms { id, rooms: vec![room()], more: false }, "080501 fb2c01034f70730174020705 00"),
        (Response::Who { id, users: vec!["ann".into(), "bob".into()], away: Vec::new() }, "090502 03616e6e 03626f62"),
        (Response::Subscribed { id, room: RoomId(1), exists: true, fresh: false }, "0a05010100"),
        (Response::End { room: RoomId(1) }, "0b01"),
        (event(EventKind::Message("hi".into())), "0c01fb2c010304fd006c50c4a0010000070803616e6e00026869"),
        (event(EventKind::Created), "0c01fb2c010304fd006c50c4a0010000070803616e6e01"),
        (event(EventKind::Joined), "0c01fb2c010304fd006c50c4a0010000070803616e6e02"),
        (event(EventKind::Left), "0c01fb2c010304fd006c50c4a0010000070803616e6e03"),
        (event(EventKind::Topic("t".into())), "0c01fb2c010304fd006c50c4a0010000070803616e6e040174"),
        (event(EventKind::Renamed("bob".into())), "0c01fb2c010304fd006c50c4a0010000070803616e6e0503626f62"),
        (
            Response::Status { id, row: status(), servers: vec![server()], cluster: "x".into() },
            "0d05 0273310301027331020304050607080900 03613a31 01 02733103613a310102 0178",
        ),
        (Response::Pong { id }, "0e05"),
        (Response::Refused { id, code, text: text.clone() }, "0f051203776879"),
        (Response::Fatal { text }, "1003776879"),
        (
            Response::Gap { room: RoomId(1), positions: (Position(2), Position(300)), seqs: (Seq(3), Seq(4)) },
            "110102fb2c010304",
        ),
        (Response::Usage { id, usage }, "1205fb2c0102fc0000100002000101fafb2c01"),
    ]
}

#[test]
fn version_1_responses_match_the_golden_bytes() {
    for (response, golden) in golden_responses() {
        let golden = golden.replace(' ', "");
        let body = body(1, &response);
        assert_eq!(hex::encode(&body), golden, "{response:?}");
        assert_eq!(decode_response(1, &body), Ok(ResponseFrame::Answer(response)));
        let longer = [&body[..], &[0]].concat();
        assert!(decode_response(1, &longer).is_err(), "{golden}");
    }
}

#[test]
fn usage_reports_an_unoptimized_build_in_a_trailing_field() {
    let usage = |is_unoptimized| Response::Usage { id: 5, usage: Usage { is_unoptimized, ..Usage::default() } };
    let (old, new) = (body(1, &usage(true)), body(2, &usage(true)));
    assert_eq!(new, [&old[..], &[1]].concat());
    assert_eq!(decode_response(2, &new), Ok(ResponseFrame::Answer(usage(true))));
    assert_eq!(decode_response(2, &old), Ok(ResponseFrame::Answer(usage(false))));
}

#[test]
fn unknown_types_and_fields_are_skipped() {
    for (response, _) in golden_responses() {
        let body = body(2, &response);
        assert_eq!(decode_response(2, &body), Ok(ResponseFrame::Answer(response.clone())));
        let longer = [&body[..], b"more"].concat();
        assert_eq!(decode_response(2, &longer), Ok(ResponseFrame::Answer(response)));
    }
    assert_eq!(decode_response(2, &[200, 1, 2, 3]), Ok(ResponseFrame::Unknown(200)));
    assert_eq!(decode_request(2, &[200, 1, 2, 3]), Ok(RequestFrame::Unknown(200)));
}

#[test]
fn version_1_receives_notices_as_plain_text() {
    let notice = Notice {
        title: "disk".into(),
        text: "full".into(),
        link: "l".into(),
        tags: "a,b".into(),
        key: "k".into(),
        priority: 5,
    };
    let response = event(EventKind::Notice(notice.into()));
    let bytes = |version| body(version, &response);
    let golden =
        "0c01fb2c010304fd006c50c4a0010000070803616e6e06".to_string() + "0466756c6c046469736b016c03612c62016b05";
    assert_eq!(hex::encode(bytes(2)), golden);
    assert_eq!(decode_response(2, &bytes(2)), Ok(ResponseFrame::Answer(response.clone())));
    let plain = event(EventKind::Message("disk: full l".into()));
    assert_eq!(decode_response(1, &bytes(1)), Ok(ResponseFrame::Answer(plain)));
}

#[test]
fn unknown_fields_in_list_records_are_skipped() {
    let rooms =
        Response::Rooms { id: 5, rooms: vec![room(), room()], more: true }.with_own_messages([(room().room, 1)].into());
    let body = body(2, &rooms);
    // Type, ID and room count, then each room with its length prefix.
    let (head, records) = body.split_at(3);
    let length = usize::from(records[0]);
    let mut longer = head.to_vec();
    for record in records[..2 * (length + 1)].chunks(length + 1) {
        longer.push(record[0] + 2);
        longer.extend_from_slice(&record[1..]);
        longer.extend_from_slice(&[7, 7]);
    }
    longer.push(1);
    assert_eq!(decode_response(2, &longer), Ok(ResponseFrame::Answer(rooms)));
}

#[test]
fn missing_fields_decode_as_zero() {
    let status = Response::Status { id: 5, row: status(), servers: Vec::new(), cluster: "x".into() };
    let mut body = body(2, &status);
    // Remove the row's last 14 fields, from the feature levels to the address of the web UI.
    let length = usize::from(body[2]);
    body[2] -= 14;
    body.drain(3 + length - 14..3 + length);
    let Ok(ResponseFrame::Answer(Response::Status { row, .. })) = decode_response(2, &body) else { panic!("{body:?}") };
    assert_eq!((row.level, row.supports, row.serves), (FeatureLevel(0), FeatureLevel(0), false));
    assert_eq!(row.health, Box::default());
}

#[test]
fn health_follows_the_older_fields_of_a_status() {
    use crate::model::{CertificateStatus, CertificateValidity, MemberRole, MembershipStatus, ServerHealth};
    use crate::types::LogIndex;
    let id = server().id;
    let certificate =
        CertificateStatus { validity: CertificateValidity::Expired, period: (1, 2), uncovered: vec!["a".into()] };
    let health = ServerHealth {
        running: vec![id],
        missing_links: vec![(id, id)],
        certificate: Some(certificate),
        has_lost_data: true,
        membership: MembershipStatus { index: LogIndex(9), roles: vec![(id, MemberRole::Replica)], last_term: 3 },
        ..ServerHealth::default()
    };
    let row = StatusRow { health: health.into(), web_url: "w".into(), ..status() };
    let status = Response::Status { id: 5, row, servers: Vec::new(), cluster: "x".into() };
    let body = body(2, &status);
    let golden = "01027331 01027331027331 01 02 0204 010161 01 09010273310203 00 0177 00 0178".replace(' ', "");
    assert!(hex::encode(&body).ends_with(&golden), "{}", hex::encode(&body));
    assert!(matches!(decode_response(2, &body), Ok(ResponseFrame::Answer(decoded)) if decoded == status));
}

#[test]
fn problems_and_the_quorum_follow_the_fields_of_earlier_releases() {
    use crate::model::{Problem, QuorumStatus, Severity};
    let mut row = status();
    row.health.problems = vec![Problem::new("a", Severity::Critical, [server().id], "b", "c")];
    (row.health.quorum, row.health.cluster) = (Some(QuorumStatus::default()), Some(crate::types::ClusterId(7)));
    row.health.has_served_recently = true;
    let status = Response::Status { id: 5, row, servers: Vec::new(), cluster: "x".into() };
    let body = body(2, &status);
    let golden = "00 00 01 0161 02 01027331 0162 0163 01000000 0107 01 00 0178".replace(' ', "");
    assert!(hex::encode(&body).ends_with(&golden), "{}", hex::encode(&body));
    assert!(matches!(decode_response(2, &body), Ok(ResponseFrame::Answer(decoded)) if decoded == status));
}

#[test]
fn links_follow_the_fields_of_earlier_releases() {
    let mut row = status();
    row.health.quorum = Some(crate::model::QuorumStatus::default());
    row.health.links = vec![crate::model::LinkStatus { server: server().id, round_trip_us: 9, small_packets: true }];
    let status = Response::Status { id: 5, row, servers: Vec::new(), cluster: "x".into() };
    let body = body(2, &status);
    let golden = "01000000 00 00 00 01 027331 09 01 00 0178".replace(' ', "");
    assert!(hex::encode(&body).ends_with(&golden), "{}", hex::encode(&body));
    assert!(matches!(decode_response(2, &body), Ok(ResponseFrame::Answer(decoded)) if decoded == status));
}

#[test]
fn files_are_the_last_field_of_a_status() {
    let files = crate::model::FileHealth {
        count: 1,
        bytes: 2,
        quota_bytes: 3,
        under_replicated: 4,
        lost: 5,
        lost_ids: vec![crate::types::FileId(6)],
        missing: 7,
        corrupt: 8,
        disk_error: Some("e".into()),
        is_checking: true,
    };
    let mut row = StatusRow { web_url: "w".into(), ..status() };
    row.health.files = Some(files);
    let status = Response::Status { id: 5, row, servers: Vec::new(), cluster: "x".into() };
    let body = body(2, &status);
    let golden = "0177 01 0102030405 0106 0708 010165 01 00 0178".replace(' ', "");
    assert!(hex::encode(&body).ends_with(&golden), "{}", hex::encode(&body));
    assert_eq!(decode_response(2, &body), Ok(ResponseFrame::Answer(status)));
}

#[test]
fn an_unknown_event_kind_decodes_as_a_gap() {
    let mut body = body(2, &event(EventKind::Created));
    *body.last_mut().unwrap() = 99;
    body.extend_from_slice(b"what it says");
    let (positions, seqs) = ((Position(300), Position(300)), (Seq(1), Seq(0)));
    assert_eq!(
        decode_response(2, &body),
        Ok(ResponseFrame::Answer(Response::Gap { room: RoomId(1), positions, seqs }))
    );
}

#[test]
fn version_1_receives_the_closest_known_error_code() {
    let refused = Response::Refused { id: 5, code: ErrorCode::NotYet, text: String::new() };
    assert_eq!(body(1, &refused), [15, 5, ErrorCode::Malformed.number() as u8, 0]);
    assert_eq!(body(2, &refused), [15, 5, ErrorCode::NotYet.number() as u8, 0]);
}

#[test]
fn hello_and_welcome_negotiate_a_version() {
    let mut hello = Vec::new();
    encode_request(&Request::Hello { agent: "x".to_string() }, &mut hello);
    assert_eq!(hello, b"\x0a\0\0\0\0\xfcSYNC\x01\x02\x01x");
    // The first release offers the versions (1, 1).
    let old = b"\0\xfcSYNC\x01\x01\x01x";
    assert_eq!(decode_request(1, old), Ok(RequestFrame::Hello { version: 1, agent: "x".to_string() }));
    assert_eq!(
        decode_request(1, &hello[LENGTH_BYTES..]),
        Ok(RequestFrame::Hello { version: 2, agent: "x".to_string() })
    );
    let welcome = Response::Welcome {
        cluster: "c".into(),
        server: server().id,
        servers: vec![server()],
        leader: None,
        quorum: true,
        message_bytes_max: 300,
        auth: None,
    };
    for version in [1, 2] {
        let body = body(version, &welcome);
        assert_eq!(body[..2], [0, version as u8]);
        assert_eq!(body[2..], *b"\x01c\x02s1\x01\x02s1\x03a:1\x01\x02\0\x01\xfb\x2c\x01");
        assert_eq!(decode_response(1, &body), Ok(ResponseFrame::Welcome(version, welcome.clone())));
    }
}

#[test]
fn requests_match_the_golden_bytes() {
    use crate::model::{StartAt, StopAt};
    let subscribe = |from, until| Request::Subscribe { id: 4, room: RoomId(1), from, until };
    let requests = [
        (
            Request::Open { name: "Ann".into(), key: [1; 32], secret: [2; 16], lamport: Lamport(300), is_guess: false },
            format!("0103416e6e{}{}fb2c01", "01".repeat(32), "02".repeat(16)),
        ),
        (Request::Attach { session: SessionId(7), secret: [2; 16] }, format!("0207{}", "02".repeat(16))),
        (Request::Lookup { id: 1, name: "ops".into(), fresh: true }, "0401036f707301".into()),
        (Request::Rooms { id: 2, after: RoomId(0) }, "050200".into()),
        (
            Request::ChangedRooms { id: 2, after: RoomId(0), within_ms: 9, include: vec![RoomId(7)] },
            "220200090107".into(),
        ),
        (Request::Who { id: 3, room: RoomId(1) }, "060301".into()),
        (subscribe(StartAt::AfterSeq(Seq(300)), StopAt::Now), "07040101fb2c0101".into()),
        (subscribe(StartAt::Position(Position(9)), StopAt::Forever), "070401000900".into()),
        (subscribe(StartAt::Last(10), StopAt::Here), "070401020a02".into()),
        (Request::Unsubscribe { room: RoomId(1) }, "0801".into()),
        (Request::Status { id: 5 }, "0905".into()),
        (Request::Ping { id: 5 }, "0a05".into()),
        (Request::Usage { id: 5 }, "0b05".into()),
    ];
    for (request, golden) in requests {
        let mut out = Vec::new();
        encode_request(&request, &mut out);
        let body = &out[LENGTH_BYTES..];
        assert_eq!(hex::encode(body), golden, "{request:?}");
        assert_eq!(decode_request(1, body), Ok(RequestFrame::Ask(request.clone())));
        assert_eq!(decode_request(2, body), Ok(RequestFrame::Ask(request)));
    }
}

#[test]
fn cluster_information_and_history_checks_match_the_golden_bytes() {
    use crate::model::{ClusterInfo, EventMark, EventTime, HistoryCheck, MemberRole, ServerInfo};
    use crate::types::{ClusterId, LogIndex};
    let applied = EventTime { time_ms: 3, lamport: Lamport(4) };
    let (address, http_address) = ("a:1".to_string(), Some("a:2".to_string()));
    let servers = vec![ServerInfo { id: server().id, address, http_address, role: MemberRole::Replica }];
    let checked = |result| Response::HistoryChecked { id: 5, result };
    for (response, golden) in [
        (
            Response::Cluster(ClusterInfo {
                pins: None,
                level: None,
                former_ids: Vec::new(),
                id: ClusterId(1),
                version: LogIndex(2),
                servers,
                applied,
                mark: None,
            }),
            "20 01 02 0304 00 01 0d 027331 03613a31 0103613a32 02",
        ),
        (
            Response::Cluster(ClusterInfo { level: Some(crate::types::FeatureLevel(10)), ..ClusterInfo::default() }),
            "20 00 00 0000 00 00 00 010a",
        ),
        (
            Response::Cluster(ClusterInfo { former_ids: vec![ClusterId(7)], ..ClusterInfo::default() }),
            "20 00 00 0000 00 00 00 00 0107",
        ),
        (checked(HistoryCheck::Unknown), "21 05 00"),
        (checked(HistoryCheck::Intact), "21 05 01"),
        (checked(HistoryCheck::Changed), "21 05 02"),
    ] {
        let body = body(2, &response);
        assert_eq!(hex::encode(&body), golden.replace(' ', ""));
        assert_eq!(decode_response(2, &body), Ok(ResponseFrame::Answer(response)));
    }
    let mark = EventMark::new(RoomId(1), Position(2), Lamport(4), 3);
    for (request, golden) in [(Request::WatchCluster, "1b"), (Request::CheckHistory { id: 5, mark }, "1c0501020304")] {
        let mut out = Vec::new();
        encode_request(&request, &mut out);
        assert_eq!(hex::encode(&out[LENGTH_BYTES..]), golden);
        assert_eq!(decode_request(2, &out[LENGTH_BYTES..]), Ok(RequestFrame::Ask(request)));
    }
}

#[test]
fn cluster_history_and_leadership_transfer_need_version_2() {
    let id = server().id;
    let past = ClusterHistory {
        now_ms: 300,
        since_ms: 2,
        changes: vec![ActivityChange { at_ms: 3, server: id, does: ServerActivity::Silent }],
        samples: vec![Sample { at_ms: 4, messages_a_minute: 5, write_us: 6 }],
        events: vec![ClusterEvent { at_ms: 7, server: id, text: "x".into() }],
        people: 8,
        disk: (9, 10),
        heirs: vec![id],
        goes_back: true,
    };
    for (response, golden) in [
        (Response::Past { id: 5, past }, "1505fb2c01020103027331030104050601070273310178 08090a0102733101"),
        (Response::Done { id: 5 }, "1605"),
        (Response::Explanation { seq: ClientSeq(5), code: ErrorCode::NotPermitted, text: "a".into() }, "2e05 15 0161"),
        (Response::TestQueued { id: 5 }, "2c05"),
    ] {
        let body = body(2, &response);
        assert_eq!(hex::encode(&body), golden.replace(' ', ""));
        assert_eq!(decode_response(2, &body), Ok(ResponseFrame::Answer(response)));
    }
    for request in [Request::Past { id: 5, since_ms: 300 }, Request::HandOver { id: 5, to: id }] {
        let mut out = Vec::new();
        encode_request(&request, &mut out);
        assert_eq!(decode_request(2, &out[LENGTH_BYTES..]), Ok(RequestFrame::Ask(request)));
        assert!(
            matches!(decode_request(1, &out[LENGTH_BYTES..]), Ok(RequestFrame::Unknown(_))),
            "version 1 must not support this request"
        );
    }
}

#[test]
fn golden_bytes_of_membership_requests() {
    use crate::model::{
        ChangeError, Member, MemberAddress, MemberChange, MemberList, MemberRole, MemberState, Membership,
    };
    use crate::types::{ClusterId, DirectoryId, LogIndex, RingPosition};
    let (id, ring, directory) = (server().id, RingPosition(1), DirectoryId(2));
    let address = MemberAddress {
        host: "h".into(),
        client_port: 3,
        http_port: Some(4),
        heartbeat_port: 5,
        peer_port: 6,
        public_client_address: Some("c".into()),
        public_http_address: None,
    };
    let change = |change: MemberChange| Request::ChangeMembers { id: 5, base: LogIndex(9), change: change.into() };
    for (request, golden) in [
        (Request::Members { id: 5 }, "1705"),
        (Request::TestEndpoint { id: 5, name: "n".into(), recipient: "r".into() }, "2c05016e0172"),
        (
            change(MemberChange::Join { id, ring, directory, address: address.clone(), is_replica: true }),
            "180509 00 027331 01 02 0168 03 0104 05 06 010163 00 01",
        ),
        (change(MemberChange::Promote(vec![id])), "180509 01 01027331"),
        (change(MemberChange::Remove(vec![id])), "180509 02 01027331"),
        (change(MemberChange::Replace { old: id, new: id }), "180509 03 027331 027331"),
        (
            change(MemberChange::SetAddress { id, address: address.clone() }),
            "180509 05 027331 0168 03 0104 05 06 010163 00",
        ),
    ] {
        let mut out = Vec::new();
        encode_request(&request, &mut out);
        assert_eq!(hex::encode(&out[LENGTH_BYTES..]), golden.replace(' ', ""));
        assert_eq!(decode_request(2, &out[LENGTH_BYTES..]), Ok(RequestFrame::Ask(request)));
    }
    let members = vec![Member { id, ring, directory, role: MemberRole::Voter, address: None }];
    let list = MemberList {
        index: LogIndex(9),
        membership: Membership { cluster: ClusterId(8), members, retired: vec![DirectoryId(7)], change: None },
        states: vec![MemberState { id, address, lag: Some(10) }],
        removed: vec![id],
        leader: None,
        level: FeatureLevel(7),
    };
    for (response, golden) in [
        (
            Response::Members { id: 5, list: list.into() },
            "1c05 09 08 01 027331 01 02 00 00 0107 00 01 027331 0168 03 0104 05 06 010163 00 010a 01027331 00 07",
        ),
        (Response::MembersChanged { id: 5, result: Err(ChangeError::CatchingUp(id)) }, "1d05 01 03 027331"),
        (Response::MembersChanged { id: 5, result: Err(ChangeError::CopyingFiles(2)) }, "1d05 01 05 02"),
    ] {
        let body = body(2, &response);
        assert_eq!(hex::encode(&body), golden.replace(' ', ""));
        assert_eq!(decode_response(2, &body), Ok(ResponseFrame::Answer(response)));
    }
}

#[test]
fn golden_bytes_of_alert_chunks_own_files_and_typing() {
    use crate::model::{
        AlertChunks, FollowedThread, InboxFilter, OwnFile, OwnFiles, ThreadPage, UnreadPage, UnreadQuery, UnreadRoom,
        UnreadThread,
    };
    let (file, room_id, seq) = (crate::types::FileId(7), RoomId(1), Seq(2));
    let first_post = crate::internals::first_post("o", "t".into());
    for (request, golden) in [
        (Request::AlertChunks { id: 5, after: (room_id, seq), known: vec![9], watch: true }, "2305 0102 0109 01"),
        (Request::OwnFiles { id: 5, after: Some((3, file)) }, "2405 010307"),
        (Request::Profiles { id: 5, names: vec!["a".into()] }, "2705 010161"),
        (Request::Typing { room: room_id, thread: Some(seq) }, "28 01 0102"),
        (Request::WatchTyping { room: Some(room_id) }, "29 0101"),
        (Request::SeenInTimeline { room: room_id, seq }, "2a 01 02"),
        (
            Request::Unread {
                id: 5,
                query: UnreadQuery { after: room_id, room: None, since: Some(crate::types::LogIndex(7)), watch: true },
            },
            "2d05 01 00 0107 01",
        ),
        (
            Request::EarlierInbox { id: 5, filter: InboxFilter { before: Lamport(9), reason: None, unread: true } },
            "2e05 09 00 01",
        ),
        (Request::Report { id: 5, report: crate::internals::backup_report("h", None).into() }, "2f05 01 00 0168 00"),
        (Request::Threads { id: 5, before: Some(Lamport(9)) }, "3005 0109"),
        (
            crate::internals::first_post_request(5, ("u", true), [2; 16], first_post),
            "3105 02020202020202020202020202020202 0100 1f1b00010017000000016f016f12010001000a00000000000000000175017400",
        ),
    ] {
        let mut out = Vec::new();
        encode_request(&request, &mut out);
        assert_eq!(hex::encode(&out[LENGTH_BYTES..]), golden.replace(' ', ""));
        assert_eq!(decode_request(2, &out[LENGTH_BYTES..]), Ok(RequestFrame::Ask(request)));
    }
    let chunks = AlertChunks { chunks: vec![(9, Vec::new())], more: Some((room_id, seq)), fresh: true };
    let files = vec![OwnFile { id: file, name: "a".into(), size: 3, room: "b".into(), room_id, seq }];
    let files = OwnFiles { files, hidden: 4, more: None, count: 5, bytes: 6, quota_bytes: 8, fresh: true };
    let threads = vec![UnreadThread { thread: Seq(1), replies: vec![seq] }];
    let rooms =
        vec![UnreadRoom { room: room_id, seq, unread: 3, mentioned: vec![seq], threads, ..UnreadRoom::default() }];
    let unread = UnreadPage { rooms, more: Some(room_id), fresh: true, ..UnreadPage::default() };
    let threads = vec![FollowedThread { room: room_id, thread: seq, latest: Seq(3), time_ms: 4 }];
    let threads = ThreadPage { threads, more: Some(Lamport(9)), fresh: true };
    for (response, golden) in [
        (Response::AlertChunks { id: 5, page: chunks }, "2505 010900 010102 01"),
        (Response::Unread { id: 5, page: unread }, "2b05 01 01 00 020003 0102 00 01010102 0101 00 00 01"),
        (Response::Threads { id: 5, page: threads }, "2d05 01 01020304 0109 01"),
        (Response::OwnFiles { id: 5, page: files }, "2605 01 07 0161 03 0162 0102 04 00 050608 01"),
        (Response::Typing { room: room_id, thread: None, user: "a".into() }, "29 01 00 0161"),
        (
            Response::Identity { room: room_id, event: Lamport(2), message: Default::default() },
            "2a 01 02 00000000000000000000000000000000 00",
        ),
    ] {
        let body = body(2, &response);
        assert_eq!(hex::encode(&body), golden.replace(' ', ""));
        assert_eq!(decode_response(2, &body), Ok(ResponseFrame::Answer(response)));
    }
}

#[test]
fn golden_bytes_of_destinations() {
    use crate::model::{
        AccountRequest, AccountResponse, DestinationId, DestinationInfo, DestinationKind, DestinationList,
        DestinationRequest, EndpointInfo, Target,
    };
    let id = DestinationId(9);
    for (request, golden) in [
        (DestinationRequest::List, "00"),
        (
            DestinationRequest::Add(Target::Endpoint { name: "n".into(), recipient: "r".into() }, 4),
            "01 00 016e 0172 04",
        ),
        (DestinationRequest::Remove(id), "02 09"),
        (DestinationRequest::Test(id), "03 09"),
    ] {
        let request = Request::Account { id: 5, once: 6, ask: AccountRequest::Destinations(request).into() };
        let mut out = Vec::new();
        encode_request(&request, &mut out);
        assert_eq!(hex::encode(&out[LENGTH_BYTES..]), format!("0d050616{golden}").replace(' ', ""));
        assert_eq!(decode_request(2, &out[LENGTH_BYTES..]), Ok(RequestFrame::Ask(request)));
    }
    let destination = DestinationInfo {
        id,
        endpoint: Some("n".into()),
        recipient: "r".into(),
        priority: 4,
        current: true,
        expired: false,
        problem: Some("p".into()),
        last: Some(crate::model::Attempt { time: 7, error: None }),
        testing: true,
        missed: 8,
        duty: false,
        resolved: false,
        take: false,
    };
    let endpoints = vec![EndpointInfo { name: "n".into(), kind: DestinationKind::NtfyRelay, needs_recipient: true }];
    let mut list = DestinationList { destinations: vec![destination], endpoints, push_key: Some("k".into()) };
    for addition in ["", "0101"] {
        let response = Response::Account { id: 5, told: AccountResponse::Destinations(list.clone().into()) };
        let golden = "13050a 01 09 01016e 0172 04 01 00 010170 010700 01 08 01 016e 01 01 01016b";
        assert_eq!(hex::encode(body(2, &response)), golden.replace(' ', "") + addition);
        assert_eq!(decode_response(2, &body(2, &response)), Ok(ResponseFrame::Answer(response)));
        list.destinations[0].duty = true;
    }
}

#[test]
fn backup_frames_are_stable() {
    use crate::model::{BackupHead, BackupRequest, BackupResponse};
    use crate::types::{Blob, ClusterId, LogIndex};
    let (one, two) = (LogIndex(1), LogIndex(2));
    for (request, golden) in [
        (BackupRequest::Head, "1a0500"),
        (BackupRequest::Entries { from: one, to: two }, "1a05010102"),
        (BackupRequest::Checkpoint { offset: 3 }, "1a050203"),
        (BackupRequest::Record { index: two }, "1a050302"),
        (BackupRequest::Files { offset: 3 }, "1e0503"),
    ] {
        let (request, mut out) = (Request::Backup { id: 5, request }, Vec::new());
        encode_request(&request, &mut out);
        assert_eq!(hex::encode(&out[LENGTH_BYTES..]), golden);
        assert_eq!(decode_request(2, &out[LENGTH_BYTES..]), Ok(RequestFrame::Ask(request)));
    }
    let head =
        BackupHead { cluster: ClusterId(9), index: two, chain: 3, digest: 4, time_ms: 5, messages: 6, trimmed: one };
    for (response, golden) in [
        (BackupResponse::Head { head, first: two, recorded: one }, "1f0500090203040506010201"),
        (BackupResponse::Entries(Blob::new(b"e")), "1f05010165"),
        (BackupResponse::Checkpoint { chunk: Blob::new(b"c"), size: 7 }, "1f0502016307"),
        (BackupResponse::Proposed, "1f0503"),
        (
            BackupResponse::Files { head, files: vec![(crate::types::FileId(7), None)], total: 8 },
            "1f05040902030405060101070008",
        ),
    ] {
        let response = Response::Backup { id: 5, response: response.into() };
        let body = body(2, &response);
        assert_eq!(hex::encode(&body), golden);
        assert_eq!(decode_response(2, &body), Ok(ResponseFrame::Answer(response)));
    }
}

#[test]
fn file_frames_are_stable() {
    use crate::model::{Attachment, FileMessage, FileRequest, FileResponse};
    use crate::types::{Blob, FileId};
    let (file, bytes) = (FileId(2), || Blob::new(b"b"));
    for (request, golden) in [
        (FileRequest::Write { file, offset: 3, bytes: bytes() }, "1d05 00 02 03 0162"),
        (FileRequest::Finish { file, size: 3 }, "1d05 01 02 03"),
        (FileRequest::Info { file }, "1d05 02 02"),
        (FileRequest::Read { file, offset: 3, length: 4 }, "1d05 03 02 03 04"),
    ] {
        let (request, mut out) = (Request::File { id: 5, request }, Vec::new());
        encode_request(&request, &mut out);
        assert_eq!(hex::encode(&out[LENGTH_BYTES..]), golden.replace(' ', ""));
        assert_eq!(decode_request(2, &out[LENGTH_BYTES..]), Ok(RequestFrame::Ask(request)));
    }
    let attachment =
        Attachment { id: file, name: "n".into(), size: 4, media_type: "m".into(), dimensions: Some((5, 6)) };
    let notice = Notice { text: "t".into(), ..Notice::default() };
    let event = RoomEvent {
        room: RoomId(1),
        position: Position(2),
        seq: Seq(3),
        lamport: Lamport(4),
        time_ms: 5,
        session: SessionId(6),
        client_seq: ClientSeq(7),
        user: "a".into(),
        what: EventKind::File(FileMessage { notice, attachment: attachment.clone(), url: "u".into() }.into()),
    };
    let of = |response: FileResponse| Response::File { id: 5, response: response.into() };
    for (response, golden) in [
        (of(FileResponse::Written { offset: 3 }), "2205 00 03"),
        (of(FileResponse::Expected { offset: 3 }), "2205 01 03"),
        (of(FileResponse::Replicating { copied: 3 }), "2205 02 03"),
        (of(FileResponse::Stored(attachment.clone())), "2205 03 ATTACHMENT"),
        (of(FileResponse::Info(attachment)), "2205 04 ATTACHMENT"),
        (of(FileResponse::Data { offset: 3, bytes: bytes() }), "2205 05 03 0162"),
        (
            Response::Acks(vec![Ack { seq: ClientSeq(7), outcome: Outcome::Reserved { file, size_max: 4 } }]),
            "0301 07 04 02 04",
        ),
        (Response::Item(event), "0c 01020304050607 0161 06 10TEXT 00 0175 00 00 03 01 ATTACHMENT 0175 01 00"),
    ] {
        let golden =
            golden.replace("ATTACHMENT", "02 016e 04 016d 010506").replace("TEXT", &hex::encode("t [file: n, 4 B]"));
        let body = body(2, &response);
        assert_eq!(hex::encode(&body), golden.replace(' ', ""));
        assert_eq!(decode_response(2, &body), Ok(ResponseFrame::Answer(response)));
    }
}

#[test]
fn history_has_its_own_request_tag_and_a_trailing_response_field() {
    for (at, anchor) in [
        (HistoryAnchor::End, &[0][..]),
        (HistoryAnchor::Message(Seq(7)), &[1, 7]),
        (HistoryAnchor::Position(Position(7)), &[2, 7]),
        (HistoryAnchor::Time(7), &[3, 7]),
    ] {
        let query = MessageQuery::new(RoomId(2), Selection::History(HistoryRange::new(at, 10, 11)));
        let (request, mut out) = (Request::Messages { id: 1, query }, Vec::new());
        encode_request(&request, &mut out);
        assert_eq!(out[LENGTH_BYTES..], [&[33, 1, 2, 3], anchor, &[10, 11, 0]].concat());
        assert_eq!(decode_request(2, &out[LENGTH_BYTES..]).unwrap(), RequestFrame::Ask(request));
    }
    let [first, next, anchor, oldest, latest] = [3, 6, 4, 1, 9].map(Position);
    let info = HistoryInfo { first, next, anchor, oldest, latest, replies: vec![(Seq(2), vec![Seq(5)])] };
    let fields = [1, 3, 6, 4, 1, 9, 1, 2, 1, 5];
    for (history, identity, trailer) in [
        (None, None, &[][..]),
        (Some(info.clone().into()), None, &fields),
        (Some(info.into()), Some((Lamport(8), Default::default())), &[&fields[..], &[1, 8], &[0; 17]].concat()),
    ] {
        let mut page = MessagePage { fresh: true, history, ..MessagePage::default() };
        page.identities.0.extend(identity);
        let response = Response::Messages { id: 1, page };
        let bytes = body(2, &response);
        assert_eq!(bytes, [&[35, 1, 0, 1, 0], trailer].concat());
        assert_eq!(decode_response(2, &bytes).unwrap(), ResponseFrame::Answer(response));
    }
}

#[test]
fn cron_schedules_follow_the_list_of_monitors_that_older_clients_read() {
    use crate::model::{AlertSettings, CronInfo, MonitorInfo};
    let list = |cron| {
        let monitors = vec![MonitorInfo::default(), MonitorInfo { cron, ..MonitorInfo::default() }];
        Response::AlertSettings { id: 1, settings: AlertSettings { monitors, ..AlertSettings::default() }.into() }
    };
    let scheduled = list(Some(CronInfo { schedule: "s".into(), tz: "z".into(), next_run: Some(9) }));
    assert_eq!(body(2, &scheduled), [body(2, &list(None)), vec![2, 0, 1, 1, b's', 1, b'z', 1, 9]].concat());
}
