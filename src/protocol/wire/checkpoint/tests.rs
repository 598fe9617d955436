//! Tests that the checkpoint encoding is stable and that only complete checkpoints are accepted.

use super::*;
use crate::chat::command::{Command, KeyId, LeaderCommand, OpenCommand, SecretHash, Settings, Stamp};
use crate::chat::messages::dedup::PostedMessage;
use crate::chat::snapshot::StoredOutcome;
use crate::consensus::message::EntryKind;
use crate::model;
use crate::model::{ErrorCode, IdempotencyKey, Name, Operation, Outcome, SequencedOperation};
use crate::types::{Blob, ClientSeq, Lamport, LogIndex, Position, RoomId, Seq, SessionId, Term};

fn name(text: &str) -> Name {
    Name::new(text, &text.to_lowercase())
}

fn head(state: &State) -> TransferHeader {
    TransferHeader {
        group: GroupId(0),
        at: LogPosition { term: Term(2), index: state.applied() },
        chain: 0x0102_0304,
        digest: state.digest(),
        members: Entry { index: LogIndex(1), term: Term(1), kind: EntryKind::Members, payload: Blob::new(b"members") },
    }
}

/// Builds a state with rows of every kind.
fn state() -> State {
    let mut state = State::new();
    state.skip(LogIndex(1));
    let mut apply = |command: Command| {
        let index = state.applied().next();
        let stamp = Stamp { lamport: Lamport(index.0), time_ms: 1_000, age_ms: index.0 };
        state.apply(index, &stamp, &command);
    };
    apply(Command::Open(OpenCommand {
        name: name("Ann"),
        key: KeyId([1; 16]),
        secret: SecretHash([2; 16]),
        lamport: Lamport(0),
        ..OpenCommand::default()
    }));
    let command_head = |seq| model::OperationHeader {
        session: SessionId(2),
        seq: ClientSeq(seq),
        ..model::OperationHeader::default()
    };
    apply(Command::Act(SequencedOperation {
        head: command_head(1),
        user: "Ann".into(),
        act: Operation::Join { room: name("lobby") },
    }));
    apply(Command::Act(SequencedOperation {
        head: command_head(2),
        user: "Ann".into(),
        act: Operation::Post { room: RoomId(1), text: "hi".into(), dedup: Some(IdempotencyKey([9; 16])) },
    }));
    apply(Command::Leader(LeaderCommand::Trim { index: LogIndex(3) }));
    state
}

fn bytes(state: &State) -> Vec<u8> {
    let mut out = Vec::new();
    let written: Result<(), ()> = write(&head(state), state, |part| {
        out.extend_from_slice(part);
        Ok(())
    });
    assert_eq!(written, Ok(()));
    out
}

fn assemble(bytes: &[u8]) -> Result<(TransferHeader, State), Error> {
    let mut assembler = CheckpointAssembler::new();
    assembler.take(bytes)?;
    assembler.finish()
}

#[test]
fn round_trips_with_any_chunk_size() {
    let state = state();
    let bytes = bytes(&state);
    for size in [1, 7, 100, bytes.len()] {
        let mut assembler = CheckpointAssembler::new();
        let (mut taken, mut available) = (0, 0);
        while available < bytes.len() {
            available = (available + size).min(bytes.len());
            taken += assembler.take(&bytes[taken..available]).unwrap();
        }
        assert_eq!(assembler.head(), Some(&head(&state)));
        assert_eq!(assembler.finish(), Ok((head(&state), state.clone())));
    }
}

#[test]
fn rejects_truncated_or_trailing_bytes() {
    let bytes = bytes(&state());
    for end in 0..bytes.len() {
        assert!(assemble(&bytes[..end]).is_err(), "truncated to {end} bytes");
    }
    let longer = [&bytes[..], &[0]].concat();
    assert!(assemble(&longer).is_err());
}

#[test]
fn bit_flips_never_panic() {
    let bytes = bytes(&state());
    for at in 0..bytes.len() * 8 {
        let mut flipped = bytes.clone();
        flipped[at / 8] ^= 1 << (at % 8);
        let _ = assemble(&flipped);
    }
}

#[test]
fn rejects_a_header_that_does_not_match_the_rows() {
    let state = state();
    for corrupt in
        [|head: &mut TransferHeader| head.at.index = LogIndex(9), |head: &mut TransferHeader| head.digest ^= 1]
    {
        let mut wrong = head(&state);
        corrupt(&mut wrong);
        let mut out = Vec::new();
        let _: Result<(), ()> = write(&wrong, &state, |part| {
            out.extend_from_slice(part);
            Ok(())
        });
        assert!(assemble(&out).is_err());
    }
}

#[test]
fn newer_version_yields_an_upgrade_error() {
    let mut bytes = bytes(&state());
    bytes[0] = 2;
    let error = assemble(&bytes).unwrap_err();
    assert_eq!(error, Error::Upgrade { what: "checkpoint", version: 2 });
    assert!(error.to_string().contains("upgrade"), "{error}");
}

#[test]
fn length_prefixes_are_checked_before_the_body_arrives() {
    let mut decoder = Decoder::new();
    let mut start = VERSION.to_le_bytes().to_vec();
    assert_eq!(decoder.next(&start), Parsed::Incomplete);
    start.extend_from_slice(&u32::MAX.to_le_bytes());
    assert!(matches!(decoder.next(&start), Parsed::Invalid(_)));
    let mut out = Vec::new();
    encode_head(&head(&state()), &mut out);
    assert!(matches!(decoder.next(&out), Parsed::Complete { consumed, .. } if consumed == out.len()));
    let long = (limits::SNAPSHOT_ROW_BYTES_MAX as u32 + 1).to_le_bytes();
    assert!(matches!(decoder.next(&long), Parsed::Invalid(_)));
    out.clear();
    encode_end(1, &mut out);
    assert!(matches!(decoder.next(&out), Parsed::Invalid(_)), "a row is missing");
}

#[test]
fn largest_rows_fit_the_limit() {
    let long = |bytes| Name::new(&"x".repeat(bytes), &"x".repeat(bytes));
    let posted = PostedMessage {
        room: RoomId(u64::MAX),
        seq: Seq(u64::MAX),
        position: Position(u64::MAX),
        lamport: Lamport(u64::MAX),
        time_ms: u64::MAX,
    };
    let outcome = Outcome::Room {
        room: RoomId(u64::MAX),
        name: "x".repeat(limits::ROOM_NAME_BYTES_MAX).into(),
        topic: "x".repeat(limits::TOPIC_BYTES_MAX).into(),
        position: Position(u64::MAX),
        created: true,
    };
    let rows = [
        SnapshotRow::Session {
            id: SessionId(u64::MAX),
            name: long(limits::NAME_BYTES_MAX),
            key: KeyId([255; 16]),
            secret: SecretHash([255; 16]),
            last: ClientSeq(u64::MAX),
            named: true,
            heard_ms: u64::MAX,
            rooms: vec![RoomId(u64::MAX); limits::ROOMS_PER_SESSION_MAX],
        },
        SnapshotRow::Outcomes(vec![StoredOutcome(outcome); limits::SNAPSHOT_OUTCOMES_MAX]),
        SnapshotRow::Members {
            room: RoomId(u64::MAX),
            names: vec![long(limits::NAME_BYTES_MAX); limits::SNAPSHOT_NAMES_MAX],
        },
        SnapshotRow::Names(vec![long(limits::NAME_BYTES_MAX); limits::SNAPSHOT_NAMES_MAX]),
        SnapshotRow::Keys(vec![
            (u64::MAX, KeyId([255; 16]), IdempotencyKey([255; 16]), posted);
            limits::SNAPSHOT_KEYS_MAX
        ]),
    ];
    for row in rows {
        let mut out = Vec::new();
        encode_row(&row, &mut out);
        let mut decoder = Decoder { stage: DecoderStage::Rows(0) };
        let consumed = out.len();
        assert!(consumed <= LENGTH_BYTES + limits::SNAPSHOT_ROW_BYTES_MAX);
        let part = CheckpointPart::Row(row);
        assert_eq!(decoder.next(&out), Parsed::Complete { part, consumed });
    }
}

#[test]
fn golden_bytes() {
    // Changing these bytes makes all existing checkpoints unreadable and requires a new format version.
    let rows = [
        SnapshotRow::Head {
            applied: LogIndex(300),
            trimmed: LogIndex(5),
            clock: Stamp { lamport: Lamport(1), time_ms: 2, age_ms: 3 },
            digest: 0x0102_0304_0506_0708,
            messages: 4,
            settings: Settings { session_expiry_ms: 6, name_release_ms: 7 },
        },
        SnapshotRow::Room { id: RoomId(1), name: name("Ops"), topic: "t".into(), position: Position(3), seq: Seq(2) },
        SnapshotRow::Session {
            id: SessionId(2),
            name: name("Ann"),
            key: KeyId([1; 16]),
            secret: SecretHash([2; 16]),
            last: ClientSeq(3),
            named: true,
            heard_ms: 4,
            rooms: vec![RoomId(1), RoomId(5)],
        },
        SnapshotRow::Outcomes(
            [
                Outcome::Posted {
                    room: RoomId(1),
                    seq: Seq(2),
                    position: Position(3),
                    lamport: Lamport(4),
                    time_ms: 5,
                },
                Outcome::Room {
                    room: RoomId(1),
                    name: "Ops".into(),
                    topic: "t".into(),
                    position: Position(3),
                    created: true,
                },
                Outcome::Done,
                Outcome::Refused(ErrorCode::NameTaken),
            ]
            .map(StoredOutcome)
            .into(),
        ),
        SnapshotRow::Members { room: RoomId(1), names: vec![name("Ann")] },
        SnapshotRow::Names(vec![name("Ann")]),
        SnapshotRow::Keys(vec![(
            6,
            KeyId([1; 16]),
            IdempotencyKey([9; 16]),
            PostedMessage { room: RoomId(1), seq: Seq(2), position: Position(3), lamport: Lamport(4), time_ms: 5 },
        )]),
    ];
    let mut written = vec![Vec::new()];
    let fixed = TransferHeader { digest: 0x0102_0304_0506_0708, ..head(&State::new()) };
    encode_head(&fixed, &mut written[0]);
    for row in rows {
        let mut out = Vec::new();
        encode_row(&row, &mut out);
        written.push(out);
    }
    let mut end = Vec::new();
    encode_end(7, &mut end);
    written.push(end);
    let written: Vec<String> = written.iter().map(hex::encode).collect();
    let golden = [
        "01001c000000000200fc04030201fd0807060504030201010101076d656d62657273",
        "1400000000fb2c0105010203fd0807060504030201040607",
        "0e0000000101034f7073036f707301740302",
        "30000000020203416e6e03616e6e0101010101010101010101010101010102020202020202020202020202020202030104020105",
        "1500000003040001020304050101034f707301740301020302",
        "0b00000004010103416e6e03616e6e",
        "0a000000050103416e6e03616e6e",
        "2800000006010601010101010101010101010101010101090909090909090909090909090909090102030405",
        "000000000700000000000000",
    ];
    assert_eq!(written, golden);
}

#[test]
fn golden_bytes_of_level_8_records() {
    let bytes = hex::decode("04 22 01020304 23 05 24 01 01 0607 25 08 0161 09 0a".replace(' ', "")).unwrap();
    let records: crate::chat::snapshot::Records = crate::protocol::wire::decode::<_, 4096>(&bytes, "records").unwrap();
    let expected = serde_json::json!([
        {"TimeReset": {"from": {"lamport": 1, "time_ms": 2, "age_ms": 3}, "to_ms": 4}},
        {"AbortTime": 5},
        {"Retention": {"is_unconfirmed": true, "boundaries": [{"index": 6, "age_ms": 7}]}},
        {"UploadReceiver": [8, ["a", 9, 10]]},
    ]);
    assert_eq!(serde_json::to_value(records).unwrap(), expected);
}
