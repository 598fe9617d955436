//! Valid inputs for every decoder, used as seeds for mutation. The fuzz corpus contains them too.

use std::borrow::Cow;

use syncnet::chat::State;
use syncnet::chat::command::{
    AccountCommand, Actor, Change, Command, KeyId, LeaderCommand, NewKey, OpenCommand, PasswordHash, SecretHash,
    ServerCommand, Settings, Stamp,
};
use syncnet::chat::{LeaderFileCommand, ServerFileCommand};
use syncnet::consensus::members::{decode_membership, encode_members, encode_membership, restored_membership};
use syncnet::consensus::message::{
    AppendResult, CheckpointId, ClusterMember, ClusterMembers, ClusterMessage, Datagram, Entry, EntryKind,
    GroupHeartbeat, HardState, Heartbeat, HeartbeatFlags, LogPosition, PreVoteRejection, RingToken, SenderIdentity,
};
use syncnet::model::{
    AccountChange, AccountInfo, AccountRequest, AccountResponse, AccountRole, Ack, ActivityChange, AdminRequest,
    AuthMode, ClusterEvent, ClusterHistory, ErrorCode, EventKind, Hit, Hits, IdempotencyKey, KeyInfo, KeySecret,
    KeySpec, MemberAddress, MemberChange, MemberList, Name, Operation, OperationHeader, Outcome, Request, Response,
    RoomEvent, RoomInfo, Sample, Scope, Search, SecretString, SequencedOperation, ServerActivity, ServerAddress,
    StartAt, StopAt, TokenScope,
};
use syncnet::protocol::native;
use syncnet::protocol::wire::datagram::{DatagramEnvelope, encode_datagram};
use syncnet::protocol::wire::frame::LENGTH_BYTES;
use syncnet::protocol::wire::peer::{self, Handshake, PeerMessage};
use syncnet::protocol::wire::{checkpoint as portable, command, entry as wire_entry};
use syncnet::storage::log::EventRef;
use syncnet::storage::log::checkpoint::{self, CheckpointSummary, Checkpoints};
use syncnet::storage::log::disk::Disk;
use syncnet::storage::log::disk::simulated::SimDisk;
use syncnet::storage::log::index::file::{self, IndexFileWriter};
use syncnet::storage::log::segment::DIR_NAME;
use syncnet::storage::log::segment::payload::{self, GroupHead, GroupSeal};
use syncnet::storage::log::segment::record::{self, Header, RecordKind};
use syncnet::types::*;

use crate::decoders::{CHECKPOINT, DIRECTORY, SEGMENT};

/// Returns the valid samples for a decoder.
pub fn for_decoder(decoder: &str) -> Vec<Vec<u8>> {
    [
        general(decoder),
        crate::file_samples::for_decoder(decoder),
        crate::health_samples::for_decoder(decoder),
        crate::home_samples::for_decoder(decoder),
        crate::message_samples::for_decoder(decoder),
        crate::alert_samples::for_decoder(decoder),
        crate::delivery_samples::for_decoder(decoder),
        crate::bot_samples::for_decoder(decoder),
        crate::ownership_samples::for_decoder(decoder),
        crate::presentation_samples::for_decoder(decoder),
        crate::thread_samples::for_decoder(decoder),
        crate::identity_samples::for_decoder(decoder),
        crate::sign_on_samples::for_decoder(decoder),
        crate::paging_samples::for_decoder(decoder),
    ]
    .concat()
}

fn general(decoder: &str) -> Vec<Vec<u8>> {
    match decoder {
        "markup" | "upload" | "download" | "file_content" | "file_copy" => Vec::new(),
        "frames" => vec![requests().into_iter().flat_map(|body| framed(&body)).collect()],
        "request" => requests(),
        "response" => responses(),
        "http" => vec![
            b"GET /readyz?verbose HTTP/1.1\r\nHost: 127.0.0.1:8010\r\n\r\n".to_vec(),
            b"POST /ops HTTP/1.1\r\nContent-Length: 2\r\n\r\nhi".to_vec(),
            b"POST /hooks/alertmanager/ops HTTP/1.1\r\nContent-Length: 84\r\n\r\n\
              {\"status\": \"firing\", \"groupKey\": \"a\", \"alerts\": [{\"labels\": {\"alertname\": \"Disk\"}}]}".to_vec(),
            b"POST /hooks/slack/ops HTTP/1.1\r\nContent-Length: 46\r\n\r\npayload=%7B%22text%22%3A+%22a+%26lt%3B+b%22%7D".to_vec(),
            b"GET /ops/auth HTTP/1.1\r\nForwarded: for=\"[2001:db8::1]:80\";proto=http, for=127.0.0.1\r\n\
              X-Forwarded-For: 192.0.2.7, ::1\r\nX-Real-IP: 192.0.2.7\r\n\r\n".to_vec(),
            b"POST / HTTP/1.1\r\nContent-Length: 66\r\n\r\n\
              {\"topic\":\"ops\",\"tags\":[\"a\",1.5],\"message\":{\"b\":null,\"a\":\"\\u00e9\"}}".to_vec(),
            b"PUT /ops?f=a.log&m=x HTTP/1.1\r\nTitle: =?iso-8859-1?q?B=FCro?= =?utf-8?B?w6k=?=\r\n\
              Actions: view, 'a, b', http://a/; action=http, url=http://u:p@b/1,2, body=\"c\"\r\n\
              Content-Type: text/plain; charset=latin1\r\nContent-Length: 5\r\n\r\n\xfc\r\x1b[m".to_vec(),
        ],
        "webhook" => [
            r#"{"alerts":[{"labels":{"pod":"a\u00e9"},"values":{"A":1}},{"status":"resolved","x":[[1]]}],"truncatedAlerts":1}"#,
            r#"{"object_kind":"push","sender":{},"ref":"main","commits":[{"message":"a\nb","added":["c"]}]}"#,
            r#"payload={"text":"a+%26+:x:","blocks":[{"type":"table","rows":[[1,"<http://a|b>"]]}]}"#,
            "--x\r\nContent-Disposition: form-data; name=\"payload\"\r\n\r\n{\"text\":\"a\n\\ud83d\"}\r\n--x--\r\n",
        ].map(Vec::from).into(),
        "command" => commands().iter().map(|command| command::encode(command).to_vec()).collect(),
        "entry" => commands().iter().map(entry).chain([batch_entry()]).collect(),
        "handshake" => handshakes(),
        "operator_handshake" => vec![[&b"\xffOP1\x30\0\0\0"[..], &[9; 48]].concat()],
        "message" => messages(),
        "datagram" => datagrams(),
        "record" => vec![records()],
        "payload" => payloads(),
        "members" => vec![encode_members(&members()), dynamic_members()],
        "addresses_file" => vec![b"a.test 1800000000 192.0.2.1 2001:db8::1\nb 7 10.0.0.2\n".to_vec()],
        "membership_file" => vec![[&[1, 2, 5, 0, 0, 0, 0, 0, 0, 0][..], &dynamic_members()].concat()],
        "portable_checkpoint" => vec![portable_checkpoint(FeatureLevel::RELEASED), portable_checkpoint(FeatureLevel::HARDENED)],
        "checkpoint_file" => vec![checkpoint_file()],
        "index_file" => vec![index_file()],
        "identity" => vec![identity()],
        "backup_manifest" => vec![include_bytes!("../cases/backup/manifest").to_vec()],
        "backup_entries" => vec![b"\x01\x01\x01m\x02\x00\x00\xfb\x2c\x01\x02\x03abc".to_vec()],
        "configuration" => {
// Uncomment the defaults, so that mutations reach their values.
let lines = include_str!("../../conf/cluster.toml").split_inclusive('\n');
let shipped = lines.map(|line| line.strip_prefix('#').filter(|rest| !rest.starts_with(' ')).unwrap_or(line));
vec![shipped.collect::<String>().into(), CONFIGURATION.into()]
}
        "setting" => {
            ["chat.auth closed", "retention '20GiB'", "messages_per_second 1_000", "timing.failure_timeout 2s"]
                .map(Vec::from)
                .into()
        }
        "secret" => {
            let (hex, base64) = ("00112233445566778899aabbccddeeff".repeat(2), "MDEyMzQ1Njc4OWFiY2RlZg".repeat(2));
            vec![hex.clone().into(), base64.clone().into(), format!("{hex}\nnext:\n{base64}\n").into()]
        }
        "client_file" => vec![include_bytes!("../../conf/client.toml").to_vec(), CLIENT.into()],
        "invitation" => vec![
            format!("<https://a:8010/#join=AB-23&server=a:8000,%5B::1%5D&pin={}>.", "0f".repeat(32)).into_bytes(),
            b"syncnet:///#join=x&amp;server=10.0.0.1&tls=system".to_vec(),
        ],
        "arguments" => ARGUMENTS.iter().map(|line| line.replace(' ', "\n").into_bytes()).collect(),
        "paste" => vec![b"a\x1b[1;5D\x1b[200~\x1b[01;34mlogs\x1b[0m\r\x1b]0;title\x07\tb\x1b[201~\r".to_vec()],
        "service_reply" => vec![
            br#"{"user":"invalid","errors":["ann-phone is invalid"],"status":0,"info":"no active devices"}"#.to_vec(),
            br#"{"code":21211,"message":"+1 (202) 555-0123 is not valid","status":"failed"}"#.to_vec(),
            br#"{"description":"upgraded","parameters":{"migrate_to_chat_id":-1001}}"#.to_vec(),
            b"Invalid routing key".to_vec(),
        ],
        "typed_line" => vec![TYPED.into()],
"directory_export" | "id_token" => Vec::new(),
        other => panic!("no samples for {other}"),
    }
}

const CONFIGURATION: &str = "[cluster]\nname = \"x\"\nsecret_file = \"s\"\nelection = \"lcr\"\nleader = \"sticky\"\n\
    routing = \"redirect\"\nlocal_addresses = [\"gateway\", \"10.0.0.0/24\"]\n\
    [http]\npublic_url = \"https://[fd00::1]:8443/chat/\"\n\
    [timing]\nheartbeat_interval = \"1500ms\"\nfailure_timeout = \"5s\"\nelection_timeout = \"5s\"\n\
    connect_timeout = \"3s\"\n[heartbeat]\nmulticast = \"239.1.2.3:8020\"\ninterface = \"10.0.0.5\"\n[log]\n\
    segment_size = \"16MiB\"\ncheckpoint_every = 1000\nretention = \"90d\"\n[chat]\nmessage_size_max = \"64KiB\"\n\
    session_expiry = \"24h\"\n[[server]]\nid = \"a\"\nring_position = 0\nhost = \"h\"\nlisten = \"0.0.0.0\"\n\
    client_port = 1\nhttp_port = 2\nheartbeat_port = 3\npeer_port = 4\n\
    public_client_address = \"gw.example:9001\"\npublic_http_address = \"fd00::2\"\n";
const CLIENT: &str = "servers = [\"a:1\", \"[::1]:8000\"]\nuser = \"ann\"\nkey_file = \"~/key\"\n";
const ARGUMENTS: &[&str] = &[
    "--config FILE --server-id ID --data-dir DIR --check-config --log-level debug --log-file FILE",
    "send -s a:1 --only -u ann --json --timeout 5 --id KEY --replace KEY --no-create ops text",
    "tail --last 2 --count 3 --wait --events ops",
    "tail --after 1 --no-follow --stale ops",
    "status --simple -s [::1]:1 --timeout 0.5",
    "watch -i 5",
    "log verify data/server1",
];
const TYPED: &str = "/create ops\n/history 5\n//text\r\n\n/topic \u{e4}\u{1f600}\n/quit";

fn framed(body: &[u8]) -> Vec<u8> {
    [&(body.len() as u32).to_le_bytes(), body].concat()
}

/// Returns what `write` appends, without the length prefix.
pub fn body(write: impl FnOnce(&mut Vec<u8>)) -> Vec<u8> {
    let mut out = Vec::new();
    write(&mut out);
    out.split_off(LENGTH_BYTES)
}

fn id(n: u64) -> ServerId {
    ServerId::new(&format!("server{n}")).expect("an id")
}

fn name(text: &str) -> Name {
    Name::new(text, &text.to_lowercase())
}

fn position(term: u64, index: u64) -> LogPosition {
    LogPosition { term: Term(term), index: LogIndex(index) }
}

fn requests() -> Vec<Vec<u8>> {
    let requests = [
        Request::Hello { agent: "syncnet".to_owned() },
        Request::Open { name: "Ann".to_owned(), key: [1; 32], secret: [2; 16], lamport: Lamport(300), is_guess: false },
        Request::Attach { session: SessionId(7), secret: [2; 16] },
        syncnet::internals::first_post_request(
            9,
            ("ann", true),
            [2; 16],
            syncnet::internals::first_post("ops", "hi".into()),
        ),
        match commands().remove(0) {
            Command::Act(operation) => Request::Act(operation),
            other => panic!("not an operation: {other:?}"),
        },
        Request::Lookup { id: 1, name: "ops".to_owned(), fresh: true },
        Request::Rooms { id: 2, after: RoomId(0) },
        Request::Who { id: 3, room: RoomId(1) },
        Request::Subscribe { id: 4, room: RoomId(1), from: StartAt::AfterSeq(Seq(70_000)), until: StopAt::Now },
        Request::Unsubscribe { room: RoomId(1) },
        Request::Status { id: 5 },
        Request::Ping { id: u64::MAX },
        Request::Identify { key: KeySecret([7; 32]) },
        Request::Past { id: 9, since_ms: 70_000 },
        Request::HandOver { id: 10, to: id(2) },
        Request::Search {
            id: 8,
            search: Search { words: vec!["disk".to_owned()], user: Some("ann".to_owned()), ..Search::default() },
            before: Some(Lamport(9)),
        },
        Request::Account {
            id: 6,
            once: 9,
            ask: AccountRequest::Login {
                name: "Ann".to_owned(),
                password: SecretString("correct horse".to_owned()),
                key: KeySpec { label: "laptop".to_owned(), ..KeySpec::default() },
            }
            .into(),
        },
        Request::Account {
            id: 7,
            once: 9,
            ask: AccountRequest::Administer(AdminRequest::Change {
                name: "Ann".to_owned(),
                change: AccountChange::Rank(AccountRole::Administrator),
            })
            .into(),
        },
        Request::ChangeMembers { id: 11, base: LogIndex(9), change: join().into() },
    ];
    let encode = |request| body(|out| native::encode_request(request, out));
    requests.iter().map(encode).collect()
}

fn join() -> MemberChange {
    let config = syncnet::config::parse(CONFIGURATION, std::path::Path::new("sample.toml")).unwrap().config;
    let address = MemberAddress::of(&config.servers[0]);
    MemberChange::Join { id: id(4), ring: RingPosition(4), directory: DirectoryId(4), address, is_replica: true }
}

/// Programs cannot construct this type, so it is deserialized.
fn member_list() -> Box<MemberList> {
    let membership = decode_membership(&dynamic_members()).unwrap();
    let states = [serde_json::json!({"id": id(1), "address": membership.members[0].address, "lag": 3})];
    let list = serde_json::json!({
        "index": 9, "membership": membership, "states": states, "removed": [id(2)], "leader": id(1), "level": 7,
    });
    serde_json::from_str(&list.to_string()).unwrap()
}

fn responses() -> Vec<Vec<u8>> {
    let server = ServerAddress { id: id(1), address: "127.0.0.1:8000".to_owned(), ring: 0, heartbeat_port: 8020 };
    let room = RoomInfo {
        room: RoomId(1),
        name: "ops".to_owned(),
        topic: "the disks".to_owned(),
        members: 3,
        position: Position(9),
        seq: Seq(8),
        ..RoomInfo::default()
    };
    let item = RoomEvent {
        room: RoomId(1),
        position: Position(2),
        seq: Seq(3),
        lamport: Lamport(4),
        time_ms: 5,
        session: SessionId(6),
        client_seq: ClientSeq(7),
        user: "ann".into(),
        what: EventKind::Message("hello".into()),
    };
    let responses = [
        Response::Welcome {
            cluster: "test".to_owned(),
            server: id(1),
            servers: vec![server.clone(); 3],
            leader: Some(id(3)),
            quorum: true,
            message_bytes_max: 65_536,
            auth: Some(AuthMode::Closed),
        },
        Response::Acks(vec![
            Ack {
                seq: ClientSeq(1),
                outcome: Outcome::Posted {
                    room: RoomId(1),
                    seq: Seq(2),
                    position: Position(3),
                    lamport: Lamport(4),
                    time_ms: 5,
                },
            },
            Ack { seq: ClientSeq(2), outcome: Outcome::Refused(ErrorCode::Busy) },
        ]),
        Response::Redirect { leader: server },
        Response::Rooms { id: 1, rooms: vec![room; 2], more: true },
        Response::Who { id: 2, users: vec!["ann".to_owned(), "bob".to_owned()], away: vec!["cy".to_owned()] },
        Response::Item(item.clone()),
        Response::Gap { room: RoomId(1), positions: (Position(1), Position(2)), seqs: (Seq(1), Seq(2)) },
        Response::Fatal { text: "why".to_owned() },
    ];
    let key = KeyInfo { id: "0a0b".to_owned(), label: "laptop".to_owned(), is_own: true, ..KeyInfo::default() };
    let account =
        AccountInfo { name: "Ann".to_owned(), rank: AccountRole::Administrator, keys: 2, ..AccountInfo::default() };
    let told = [AccountResponse::Keys(vec![key; 2]), AccountResponse::Accounts(vec![account], true)];
    let told = told.map(|told| Response::Account { id: 3, told });
    let encode = |version, response| body(|out| native::encode_response(version, response, out));
    let found = Response::Found {
        id: 4,
        hits: Hits { hits: vec![Hit { room: "ops".to_owned(), item }], more: Some(Lamport(4)) },
    };
    let past = ClusterHistory {
        changes: vec![ActivityChange { at_ms: 5, server: id(1), does: ServerActivity::Leads }; 2],
        samples: vec![Sample { at_ms: 6, messages_a_minute: 300, write_us: 400 }],
        events: vec![ClusterEvent { at_ms: 7, server: id(2), text: "Went silent.".to_owned() }],
        heirs: vec![id(2)],
        ..ClusterHistory::default()
    };
    let past = Response::Past { id: 5, past };
    let later = told.iter().chain([&found, &past]).map(|told| encode(2, told)).collect::<Vec<_>>();
    let all = (1..=2).flat_map(|version| responses.iter().map(move |response| encode(version, response)));
    let members = Response::MembersChanged { id: 6, result: Ok(member_list()) };
    all.chain(later).chain([body(|out| native::encode_response(2, &members, out))]).collect()
}

fn commands() -> Vec<Command<'static>> {
    let head = OperationHeader {
        session: SessionId(300),
        seq: ClientSeq(7),
        unacknowledged: ClientSeq(5),
        lamport: Lamport(70_000),
    };
    let (user, room) = (Cow::Borrowed("ann"), RoomId(1));
    vec![
        Command::Act(SequencedOperation {
            head,
            user: user.clone(),
            act: Operation::Post { room, text: "hello".into(), dedup: Some(IdempotencyKey([3; 16])) },
        }),
        Command::Act(SequencedOperation {
            head,
            user: user.clone(),
            act: Operation::Create { room: name("Ops"), or_find: true },
        }),
        Command::Act(SequencedOperation {
            head,
            user: user.clone(),
            act: Operation::Topic { room, text: "new".into() },
        }),
        Command::Server(ServerCommand::Skip { head, code: ErrorCode::BadText }),
        Command::Act(SequencedOperation { head, user, act: Operation::Close }),
        Command::Open(OpenCommand {
            name: name("Ann"),
            key: KeyId([4; 16]),
            secret: SecretHash([5; 16]),
            lamport: Lamport(1),
            ..OpenCommand::default()
        }),
        Command::Server(ServerCommand::Touch { server: id(1), sessions: vec![SessionId(1), SessionId(300)] }),
        Command::Open(OpenCommand { name: name("Ann"), is_guess: true, origin: Origin(9), ..OpenCommand::default() }),
        Command::Account(
            AccountCommand {
                ticket: 7,
                by: Actor::Operator,
                author: "operator".into(),
                name: "Ann".into(),
                change: register(),
            }
            .into(),
        ),
        Command::Leader(LeaderCommand::Admit { auth: AuthMode::Accounts }),
        Command::Leader(LeaderCommand::ForgetKeys),
        Command::Leader(LeaderCommand::Settings(Settings::default())),
        Command::Leader(LeaderCommand::Trim { index: LogIndex(9) }),
        Command::Leader(LeaderCommand::Retention(syncnet::internals::RetentionCommand::Roll)),
        Command::Server(ServerCommand::Files(ServerFileCommand::Bind {
            session: SessionId(7),
            receiver: (id(1), DirectoryId(5), Boot(6)),
        })),
        Command::Leader(LeaderCommand::Files(LeaderFileCommand::Abandon {
            receiver: (id(1), DirectoryId(5), Boot(6)),
        })),
    ]
}

fn entry(command: &Command) -> Vec<u8> {
    let stamp = Stamp { lamport: Lamport(1), time_ms: 2, age_ms: 3 };
    wire_entry::payload(&stamp, &command::encode(command)).to_vec()
}

/// Returns an entry with several commands.
fn batch_entry() -> Vec<u8> {
    let commands = commands();
    let mut payload = entry(&commands[0]);
    commands[..3].iter().for_each(|command| command::encode_into(command, &mut payload));
    payload
}

fn sender() -> SenderIdentity {
    SenderIdentity { cluster: ClusterId(3), members: 4, server: id(1), directory: DirectoryId(5), boot: Boot(6) }
}

fn handshakes() -> Vec<Vec<u8>> {
    let handshakes = [
        Handshake::Hello {
            magic: peer::MAGIC,
            versions: peer::VERSIONS,
            cluster_name: "test".to_owned(),
            sender: sender(),
            to: Some(id(2)),
            nonce: [9; 16],
        },
        Handshake::Proof { mac: vec![1; 32] },
        Handshake::Refused { text: "no".to_owned() },
        Handshake::Noise { messages: vec![vec![1; 48], vec![2; 48]] },
    ];
    let encode = |handshake| body(|out| peer::encode_handshake(handshake, out));
    handshakes.iter().map(encode).collect()
}

fn dynamic_members() -> Vec<u8> {
    let config = syncnet::config::parse(CONFIGURATION, std::path::Path::new("sample.toml")).unwrap().config;
    let mut membership = restored_membership(ClusterId(1), &config.servers[0], DirectoryId(1));
    membership.retired.push(DirectoryId(2));
    encode_membership(&membership)
}

fn members() -> ClusterMembers {
    let member = |n| ClusterMember { id: id(n), ring: RingPosition(n as u16), directory: DirectoryId(n) };
    ClusterMembers { cluster: ClusterId(1), members: (1..=3).map(member).collect() }
}

fn log_entry(index: u64) -> Entry {
    Entry {
        index: LogIndex(index),
        term: Term(2),
        kind: EntryKind::Command,
        payload: Blob::new(&entry(&commands()[0])),
    }
}

fn messages() -> Vec<Vec<u8>> {
    let (group, term) = (GroupId::ROOT, Term(2));
    let id = CheckpointId { at: position(2, 9), chain: 1, digest: 3, bytes: 4, check: 5 };
    let of_cluster = [
        ClusterMessage::Ping,
        ClusterMessage::PreVote { group, term, last: position(2, 9), ring: RingPosition(2), transfer: false },
        ClusterMessage::PreVoteAnswer { group, term, granted: false, refusal: PreVoteRejection::Outranked },
        ClusterMessage::Append {
            group,
            term,
            prev: position(1, 1),
            prev_chain: 4,
            commit: LogIndex(1),
            round: 300,
            entries: vec![log_entry(2), log_entry(3)],
        },
        ClusterMessage::AppendAnswer {
            group,
            term,
            round: 8,
            result: AppendResult::Mismatch { refused: LogIndex(3), hint: position(1, 2) },
        },
        ClusterMessage::Form { members: members() },
        ClusterMessage::Fetched { group, from: LogIndex(2), entries: vec![log_entry(2)] },
        ClusterMessage::Checkpoint { group, term, id, offset: 1, bytes: Blob::new(b"piece") },
        ClusterMessage::Obsolete { directory: DirectoryId(7), at: position(2, 9), address: None },
        ClusterMessage::LeaderDurable { group: GroupId::ROOT, term: Term(2), index: LogIndex(9) },
    ];
    let mut messages: Vec<PeerMessage> = of_cluster.into_iter().map(PeerMessage::Cluster).collect();
    messages.push(PeerMessage::Forward { group, term, commands: commands().iter().map(command::encode).collect() });
    messages.push(PeerMessage::Heartbeat(heartbeat()));
    messages.push(PeerMessage::ConfiguredAuth(syncnet::model::AuthMode::Closed));
    messages.push(PeerMessage::Presence { is_all: false, here: vec!["ann".into(); 2], gone: vec!["bob".into()] });
    messages.push(PeerMessage::ChangeMembers {
        token: 1,
        base: LogIndex(9),
        change: join().into(),
        author: "ann".into(),
    });
    messages.push(PeerMessage::MembersChanged { token: 1, result: Ok(member_list()) });
    let others = vec![(ServerId::new("server2").unwrap(), 3, syncnet::types::Span(4))];
    messages.push(PeerMessage::Clock(syncnet::internals::ClockMessage::Response { sent_us: 1, wall_ms: 2, others }));
    messages.push(PeerMessage::Clock(syncnet::internals::ClockMessage::DistantProbe {
        sent_us: 1,
        distance: syncnet::types::Span(2),
    }));
    let encode = |message| body(|out| peer::encode_message(message, out));
    messages.iter().map(encode).collect()
}

fn heartbeat() -> Heartbeat {
    Heartbeat {
        flags: HeartbeatFlags { formed: true, fit: true, stopping: false },
        links: vec![id(2), id(3)],
        groups: vec![GroupHeartbeat {
            group: GroupId::ROOT,
            term: Term(2),
            leader: Some(id(3)),
            last: position(2, 9),
            commit: LogIndex(9),
            digest: (LogIndex(0), 0),
        }],
    }
}

fn datagrams() -> Vec<Vec<u8>> {
    let token = Datagram::Token {
        to: id(2),
        group: GroupId::ROOT,
        token: RingToken { origin: id(3), round: Term(2), last: position(2, 9), ring: RingPosition(2), hops: 1 },
    };
    let encode = |datagram| {
        let sealed = DatagramEnvelope { sender: sender(), sequence: 7, datagram };
        encode_datagram(&sealed, None)
    };
    [Datagram::Heartbeat(heartbeat()), token].map(encode).to_vec()
}

fn records() -> Vec<u8> {
    let mut bytes = Vec::new();
    let payloads = [(RecordKind::Seal, payloads().swap_remove(1)), (RecordKind::Entry, entry(&commands()[0]))];
    for (kind, payload) in payloads {
        let is_entry = kind == RecordKind::Entry;
        let header = Header {
            kind,
            entry_kind: if is_entry { EntryKind::Command } else { EntryKind::Noop },
            lsn: Lsn(SEGMENT.base.0 + bytes.len() as u64),
            batch: 7,
            synced: SEGMENT.base,
            group: GroupId::ROOT,
            index: LogIndex(if is_entry { 5 } else { 0 }),
            term: Term(if is_entry { 2 } else { 0 }),
            chain: 8,
        };
        record::encode(&mut bytes, &header, &payload, DIRECTORY);
    }
    bytes
}

fn payloads() -> Vec<Vec<u8>> {
    let state = HardState { term: Term(2), vote: Some((id(3), DirectoryId(3))), commit: LogIndex(9) };
    let (group, last, chain) = (GroupId::ROOT, position(2, 9), 8);
    let members = Entry {
        index: LogIndex(1),
        term: Term(1),
        kind: EntryKind::Members,
        payload: Blob::new(&encode_members(&members())),
    };
    let seal = GroupSeal { group, state, last, chain };
    let head = payload::SegmentHead {
        segment_size: SEGMENT.size,
        previous_end: SEGMENT.base,
        groups: vec![GroupHead { group, state, members: vec![members], last, chain, anew: false }],
    };
    vec![payload::encode_state(&state), payload::encode_seal(&[seal]), payload::encode_head(&head)]
}

fn register() -> Change {
    let reach = TokenScope { scope: Scope::Write, rooms: vec!["ops".into()] };
    let key = NewKey { id: KeyId([4; 16]), label: "laptop".into(), reach, expires_ms: 9 };
    let password = Some(PasswordHash("$argon2id$".into()));
    Change::Register { name: name("Ann"), password, rank: AccountRole::Administrator, key: Some(key), invitation: None }
}

/// Returns a checkpoint of a non-empty state.
fn portable_checkpoint(level: FeatureLevel) -> Vec<u8> {
    let mut state = State::new();
    if level > state.level() {
        state.command(&Stamp::default(), &Command::Leader(LeaderCommand::Raise { level }));
    }
    let head = |seq| OperationHeader {
        session: SessionId(1),
        seq: ClientSeq(seq),
        unacknowledged: ClientSeq(1),
        lamport: Lamport(0),
    };
    let (user, room) = (Cow::Borrowed("Ann"), RoomId(2));
    let commands = [
        Command::Open(OpenCommand {
            name: name("Ann"),
            key: KeyId([4; 16]),
            secret: SecretHash([5; 16]),
            lamport: Lamport(1),
            ..OpenCommand::default()
        }),
        Command::Act(SequencedOperation {
            head: head(1),
            user: user.clone(),
            act: Operation::Create { room: name("Ops"), or_find: false },
        }),
        Command::Act(SequencedOperation {
            head: head(2),
            user: user.clone(),
            act: Operation::Join { room: name("Ops") },
        }),
        Command::Act(SequencedOperation {
            head: head(3),
            user,
            act: Operation::Post { room, text: "hello".into(), dedup: Some(IdempotencyKey([3; 16])) },
        }),
    ];
    for (n, command) in (1..).zip(commands) {
        let stamp = Stamp { lamport: Lamport(n), time_ms: 1000 * n, age_ms: 10 * n };
        let _ = state.apply(LogIndex(n), &stamp, &command);
    }
    let head = portable::TransferHeader {
        group: GroupId::ROOT,
        at: position(1, 4),
        chain: 8,
        digest: state.digest(),
        members: log_entry(1),
    };
    let mut bytes = Vec::new();
    let written = portable::write(&head, &state, |part| {
        bytes.extend_from_slice(part);
        Ok::<(), ()>(())
    });
    assert_eq!(written, Ok(()));
    bytes
}

fn item(room: u64, position: u64, seq: u64, index: u64) -> EventRef {
    EventRef {
        room: RoomId(room),
        position: Position(position),
        seq: Seq(seq),
        group: GroupId::ROOT,
        index: LogIndex(index),
        part: Part((index % 3) as u8),
    }
}

fn checkpoint_file() -> Vec<u8> {
    let disk = SimDisk::new();
    let mut checkpoints = Checkpoints::open(disk.clone(), DIRECTORY).expect("an infallible simulated disk");
    let mut writer = checkpoints.create(CHECKPOINT).expect("an infallible simulated disk");
    writer.write(&portable_checkpoint(FeatureLevel::RELEASED)).expect("an infallible simulated disk");
    let ending = CheckpointSummary {
        at: position(3, CHECKPOINT.0),
        chain: 8,
        digest: 9,
        age_ms: 77,
        indexed: LogIndex(5),
        begins: true,
    };
    let pending = [item(1, 6, 4, 9), item(300, 1, 0, 8)];
    checkpoints.finish(writer, &ending, &pending).expect("an infallible simulated disk");
    disk.contents(&checkpoint::file_name(CHECKPOINT)).expect("the file")
}

fn index_file() -> Vec<u8> {
    let disk = SimDisk::new();
    disk.create_folder(DIR_NAME).expect("an infallible simulated disk");
    let rooms = [(RoomId(1), Position(5), Seq(3)), (RoomId(7), Position(9), Seq(9)), (RoomId(6), Position(0), Seq(0))];
    let mut writer = IndexFileWriter::new(SEGMENT, GroupId::ROOT, LogIndex(10), rooms);
    writer.entry(LogIndex(10), Lsn(SEGMENT.base.0 + 64));
    writer.entry(LogIndex(11), Lsn(200_000));
    writer.entry(LogIndex(12), Lsn(SEGMENT.base.0 + 800));
    writer.event(&item(1, 6, 4, 10));
    writer.event(&item(8, 1, 1, 11));
    writer.event(&item(1, 7, 0, 12));
    writer.finish(&disk, DIRECTORY, 9, 77).expect("an infallible simulated disk");
    disk.contents(&file::file_name(SEGMENT.base)).expect("the file")
}

fn identity() -> Vec<u8> {
    let text = "syncnet identity 1\nserver server1\ndirectory 0123456789abcdef\nboot 3\nlog 4096\nreplaced no\n";
    format!("{text}check {:08x}\n", crc32c::crc32c(text.as_bytes())).into_bytes()
}
