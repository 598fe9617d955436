//! Tests of cluster-wide settings: who determines them, and which values are rejected.

use super::access::{Pair, replies};
use super::*;
use crate::config::{Setting, SettingSet};
use crate::model::{AccountRequest, AccountResponse, AdminRequest, KeySecret};
use crate::protocol::wire::auth::operator_key;
use crate::protocol::wire::peer::{ANNOUNCES_SETTINGS, AnnouncedSettings};

const OPERATOR: ConnId = ConnId(7);
const DONE: Response = Response::Account { id: 1, told: AccountResponse::Done };

fn connect_operator(server: &mut TestNode) {
    server.hello(OPERATOR);
    server.step(Input::Client(OPERATOR, Request::Identify { key: KeySecret(operator_key("test", None)) }));
}

fn set(once: u64, key: &str, value: &str, force: bool) -> Request {
    let request = AdminRequest::Configure { key: key.into(), value: value.into(), force };
    Request::Account { id: 1, once, ask: AccountRequest::Administer(request).into() }
}

fn request(server: &mut TestNode, request: Request) -> Response {
    server.step(Input::Client(OPERATOR, request));
    server.run(0);
    replies(server, OPERATOR).pop().unwrap()
}

fn reload(server: &mut TestNode, edit: impl FnOnce(&mut Config)) {
    let mut file = Config::clone(&server.node.view.file);
    edit(&mut file);
    server.step(Input::Reload(Some(file.into())));
}

#[test]
fn the_first_change_records_the_leaders_values_and_not_those_of_the_server_that_was_asked() {
    let mut pair = Pair::new([AuthMode::Open; 2], ANNOUNCES_SETTINGS);
    reload(&mut pair.0[0], |file| file.log.retention = Retention::Age(Span::from_ms(60_000)));
    pair.run(100);
    for server in &pair.0 {
        let issues = server.node.status_row(ANN).warnings();
        assert_eq!(issues, ["log.retention differs between servers (server1: 1m, server2: forever)"]);
    }
    connect_operator(&mut pair.0[0]);
    assert_eq!(pair.request(OPERATOR, set(1, "messages_per_second", "5", false)), DONE);
    reload(&mut pair.0[1], |file| file.log.retention = Retention::Size(1 << 30));
    pair.run(100);
    for server in &pair.0 {
        let Config { log, chat, .. } = &*server.node.view.config;
        assert_eq!((log.retention, chat.messages_per_second), (Retention::Forever, 5));
        assert_eq!(server.node.status_row(ANN).warnings(), Vec::<String>::new());
    }
}

#[test]
fn a_retry_does_not_undo_a_later_change() {
    let mut server = TestNode::new(Retention::Forever);
    connect_operator(&mut server);
    for (once, value) in [(1, "5"), (2, "6"), (1, "5")] {
        assert_eq!(request(&mut server, set(once, "messages_per_second", value, false)), DONE);
    }
    assert_eq!((server.node.view.config.chat.messages_per_second, server.node.state().messages()), (6, 2));
}

#[test]
fn a_setting_cannot_change_until_all_servers_are_upgraded() {
    let mut pair = Pair::new([AuthMode::Open; 2], ANNOUNCES_SETTINGS - 1);
    connect_operator(&mut pair.0[0]);
    let response = pair.request(OPERATOR, set(1, "auth", "closed", true));
    assert!(matches!(response, Response::Refused { code: ErrorCode::NotYet, .. }), "{response:?}");
}

#[test]
fn a_retention_that_deletes_history_at_once_must_be_forced() {
    let mut server = TestNode::new(Retention::Forever);
    connect_operator(&mut server);
    server.report_checkpoints(vec![mark(2, 0, 9 << 20)]);
    assert_eq!(request(&mut server, set(1, "retention", "10MiB", false)), DONE);
    let rejected = request(&mut server, set(2, "retention", "8MiB", false));
    assert!(matches!(&rejected, Response::Refused { text, .. } if text.ends_with("add --force")), "{rejected:?}");
    assert_eq!(server.node.state().trimmed(), LogIndex(0));
    assert_eq!(request(&mut server, set(3, "retention", "8MiB", true)), DONE);
    assert_eq!(server.node.state().trimmed(), LogIndex(2));
}

#[test]
fn a_mode_that_would_shut_out_remote_clients_is_rejected() {
    for (tls, is_accepted) in [("", false), ("tls.plain = 'anywhere'", true), ("tls.plain = 'loopback'", true)] {
        let text = format!(
            "cluster = {{ name = 'test', secret_file = 's' }}\n{tls}\nserver = [{{ id = 'a', ring_position = 0, \
             host = '192.0.2.1', client_port = 1, heartbeat_port = 2, peer_port = 3 }}]"
        );
        let mut server = TestNode::started(crate::config::parse(&text, "".as_ref()).unwrap().config);
        server.run(5_000);
        connect_operator(&mut server);
        assert_eq!(request(&mut server, set(1, "auth", "closed", true)) == DONE, is_accepted, "{tls}");
    }
}

#[test]
fn a_value_from_the_log_gets_the_same_warning_as_one_in_the_file() {
    let mut server = TestNode::new(Retention::Forever);
    connect_operator(&mut server);
    server.step(Input::Client(OPERATOR, set(1, "auth", "closed", false)));
    server.run(0);
    let warns = |effect: &Effect| matches!(effect, Effect::Event(event) if event.text.contains("has no secret"));
    assert!(server.effects.iter().any(warns));
}

#[test]
fn a_mode_that_only_the_log_restricts_is_checkpointed_at_once() {
    let mut server = TestNode::new(Retention::Forever);
    connect_operator(&mut server);
    server.step(Input::Client(OPERATOR, set(1, "auth", "closed", false)));
    server.run(0);
    assert!(server.effects.iter().any(|effect| matches!(effect, Effect::Keep(MaintenanceJob::Make { .. }))));
}

#[test]
fn a_server_that_is_catching_up_enforces_the_mode_that_its_peers_found_in_the_log() {
    let mut server = TestNode::started(config_of_two(Retention::Forever));
    let (file, written) = (SettingSet::default(), SettingSet::default());
    let announced = AnnouncedSettings { file, written, logged_auth: Some(AuthMode::Closed) };
    server.step(Input::Peer(ServerId::new("server2").unwrap(), PeerMessage::Settings(announced.into())));
    assert_eq!(server.node.auth(), AuthMode::Closed);
}

#[test]
fn the_file_of_a_server_that_is_not_a_member_does_not_count() {
    let mut server = TestNode::new(Retention::Forever);
    server.step(Input::Peer(ServerId::new("server9").unwrap(), PeerMessage::ConfiguredAuth(AuthMode::Closed)));
    assert_eq!(server.node.auth(), AuthMode::Open);
}

#[test]
fn a_dynamic_membership_records_the_settings_without_relaxing_auth() {
    let mut server = TestNode::new(Retention::Forever);
    reload(&mut server, |file| file.chat.auth = AuthMode::Closed);
    let (now, node) = (server.now(), &mut server.node);
    let mut address = crate::model::MemberAddress::of(&node.view.file.servers[0]);
    (address.client_port, address.heartbeat_port, address.peer_port) = (1, 2, 3);
    let change = crate::model::MemberChange::SetAddress { id: node.view.me, address };
    node.view.cluster.change_members(now, node.view.cluster.membership().unwrap().0, &change, "test").unwrap();
    server.step(Input::Timer);
    reload(&mut server, |file| (file.chat.auth, file.chat.message_size_max) = (AuthMode::Open, 5));
    assert_eq!(server.node.state().env().recorded.iter().next(), Some(Setting::Auth(AuthMode::Closed)));
    assert_eq!((server.node.auth(), server.node.view.config.chat.message_size_max), (AuthMode::Closed, 1 << 16));
}
