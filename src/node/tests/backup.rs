//! Tests of serving backups: who may read, what is read, and how much at a time.

use super::access::replies;
use super::*;
use crate::chat::SnapshotBuilder;
use crate::config::Secret;
use crate::model::{BackupRequest, BackupResponse, KeySecret};
use crate::protocol::wire::auth::operator_key;

const FIRST: BackupRequest = BackupRequest::Entries { from: LogIndex(1), to: LogIndex(1) };

fn secret() -> Secret {
    Secret(vec![7; 32])
}

/// Returns a server on which connections 1 to 9 have proved the secret.
fn server(mut config: Config) -> TestNode {
    config.secrets = vec![secret()];
    let mut server = TestNode::started(config);
    server.run(5_000);
    for conn in (1..10).map(ConnId) {
        server.hello(conn);
        server.step(Input::SecretProved(conn));
    }
    server.effects.clear();
    server
}

/// Sends a request. Returns its response, or `None` if it has not been answered yet.
fn request(server: &mut TestNode, conn: u64, request: BackupRequest) -> Option<Result<BackupResponse, ErrorCode>> {
    server.step(Input::Client(ConnId(conn), Request::Backup { id: 5, request }));
    let mut replies = server.effects.extract_if(.., |effect| matches!(effect, Effect::Reply(..)));
    replies.find_map(|effect| match effect {
        Effect::Reply(_, Response::Backup { id: 5, response }) => Some(Ok(*response)),
        Effect::Reply(_, Response::Refused { id: 5, code, .. }) => Some(Err(code)),
        _ => None,
    })
}

fn read_tokens(server: &mut TestNode) -> Vec<u64> {
    let token = |effect| if let Effect::Read(ReadRequest::Entries { token, .. }) = effect { Some(token) } else { None };
    server.effects.drain(..).filter_map(token).collect()
}

#[test]
fn the_operator_key_does_not_permit_a_backup() {
    let mut server = server(config(Retention::Forever));
    server.hello(ConnId(10));
    server.hello(ConnId(11));
    server.step(Input::Client(ConnId(11), Request::Identify { key: KeySecret(operator_key("test", Some(&secret()))) }));
    let record = BackupRequest::Record { index: LogIndex(1) };
    for step in [
        BackupRequest::Head,
        FIRST,
        BackupRequest::Checkpoint { offset: 0 },
        BackupRequest::Files { offset: 0 },
        record,
    ] {
        for conn in [10, 11] {
            assert_eq!(request(&mut server, conn, step), Some(Err(ErrorCode::NotPermitted)));
        }
    }
}

#[test]
fn a_backup_needs_a_quorum_and_gets_only_applied_entries() {
    let mut server = server(config_of_two(Retention::Forever));
    assert_eq!(request(&mut server, 1, BackupRequest::Head), Some(Err(ErrorCode::Busy)));
    let mut server = self::server(config(Retention::Forever));
    let (from, to) = (LogIndex(1), server.node.state().applied().next());
    for step in [BackupRequest::Entries { from, to }, BackupRequest::Record { index: to }] {
        assert_eq!(request(&mut server, 1, step), Some(Err(ErrorCode::Busy)));
    }
}

#[test]
fn reads_are_limited_and_paced() {
    let mut server = server(config(Retention::Forever));
    let max = limits::BACKUPS_MAX as u64;
    (1..=max).for_each(|conn| assert_eq!(request(&mut server, conn, FIRST), None));
    for conn in [1, max + 1] {
        assert_eq!(request(&mut server, conn, FIRST), Some(Err(ErrorCode::Busy)));
    }
    let tokens = read_tokens(&mut server);
    assert_eq!(tokens.len(), limits::BACKUPS_MAX);

    let (group, from, entries) = (GroupId::ROOT, LogIndex(1), Vec::new());
    server.step(Input::Read(ReadResponse::Entries { token: tokens[0], group, from, entries }));
    assert!(matches!(replies(&mut server, ConnId(1))[..], [Response::Refused { code: ErrorCode::Busy, .. }]));
    assert_eq!(request(&mut server, 1, FIRST), None);
    assert!(read_tokens(&mut server).is_empty());
    server.run(limits::BACKUP_READ_PAUSE.as_ms());
    assert_eq!(read_tokens(&mut server).len(), 1);

    server.step(Input::ClientGone(ConnId(2)));
    assert_eq!(request(&mut server, max + 1, FIRST), None);
}

#[test]
fn a_success_is_recorded_once_and_survives_a_snapshot() {
    let mut server = server(config(Retention::Forever));
    let (index, time_ms) = (server.node.state().applied(), server.ms);
    for _ in 0..2 {
        assert_eq!(request(&mut server, 1, BackupRequest::Record { index }), Some(Ok(BackupResponse::Proposed)));
        server.run(1_000);
        assert_eq!(server.node.state().applied(), index.next());
    }
    let head = request(&mut server, 1, BackupRequest::Head);
    assert!(matches!(head, Some(Ok(BackupResponse::Head { recorded, .. })) if recorded == index), "{head:?}");
    let mut builder = SnapshotBuilder::new();
    server.node.state().rows().for_each(|row| builder.push(row).unwrap());
    let recorded = *builder.finish().unwrap().cluster().last_backup();
    assert_eq!((recorded.index, recorded.time_ms), (index, time_ms));
}
