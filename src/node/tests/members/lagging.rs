//! Tests of requests at a server that lags behind the leader, or has to wait for it.

use super::*;
use crate::model::{AccountRequest, AccountResponse, AdminRequest, FileRequest, KeySpec, SecretString, StartAt};
use crate::storage::files::FileReport;
use crate::types::FileId;

pub(super) fn key(n: u8) -> KeySpec {
    KeySpec { secret: KeySecret([n; 32]), label: "test".into(), ..KeySpec::default() }
}

fn account(request: AccountRequest) -> Request {
    Request::Account { id: 1, once: 0, ask: request.into() }
}

/// Registers key 1 without server1 noticing, and then sends a request to server1 with the given key.
fn result_at_lagging_server(key_number: u8, request: AccountRequest) -> Result<(), ErrorCode> {
    let mut servers = Servers::new(3, VERSIONS.1);
    let (password, invitation) = (SecretString("ann-password".into()), SecretString::default());
    servers.send(2, ANN, account(AccountRequest::Register { name: "ann".into(), password, key: key(1), invitation }));
    servers.run_with_loss(50, |_, to| to == id(1));
    assert!(matches!(servers.response(), Response::Account { .. }));
    assert!(servers.node(1).view.is_serving() && servers.node(1).view.state.accounts().is_unused());

    servers.send(1, ANN, Request::Identify { key: key(key_number).secret });
    servers.send(1, ANN, account(request));
    match servers.response() {
        Response::Account { .. } => Ok(()),
        Response::Refused { code, .. } => Err(code),
        other => panic!("{other:?}"),
    }
}

#[test]
fn a_new_login_is_valid_at_a_lagging_server() {
    let password = || SecretString("ann-password".into());
    for (request, expected) in [
        (AccountRequest::Whoami, Ok(())),
        (AccountRequest::Keys { name: String::new() }, Ok(())),
        (AccountRequest::AddKey(key(2)), Ok(())),
        (AccountRequest::Password { old: password(), new: password() }, Ok(())),
        (AccountRequest::Logout, Ok(())),
        (AccountRequest::Administer(AdminRequest::Invitations), Err(ErrorCode::NotPermitted)),
    ] {
        assert_eq!(result_at_lagging_server(1, request.clone()), expected, "{request:?}");
        assert_eq!(result_at_lagging_server(9, request.clone()), Err(ErrorCode::LoginNeeded), "{request:?}");
    }
}

pub(super) fn closed(me: u16) -> Setup {
    let mut setup = setup(me, 1..=3);
    Arc::make_mut(&mut setup.config).chat.auth = AuthMode::Closed;
    setup
}

/// Returns a closed cluster in which ann has asked server3 for a login with key 1.
fn closed_with_pending_login() -> Servers {
    let mut servers = Servers::new(3, VERSIONS.1);
    let (password, invitation) = (SecretString("ann-password".into()), SecretString::default());
    let register = AccountRequest::Register { name: "ann".into(), password: password.clone(), key: key(2), invitation };
    servers.send(2, ANN, account(register));
    servers.run(100);
    servers.inputs.extend((1..=3).map(|n| (id(n), Input::Reload(Some(closed(n).config)))));
    servers.run(100);
    servers.send(3, ANN, account(AccountRequest::Login { name: "ann".into(), password, key: key(1) }));
    servers
}

/// Returns a closed cluster in which ann has logged in with key 1, which server1 has not noticed.
pub(super) fn closed_with_unnoticed_login() -> Servers {
    let mut servers = closed_with_pending_login();
    servers.run_with_loss(50, |_, to| to == id(1));
    assert!(matches!(servers.response(), Response::Account { .. }));
    servers
}

fn rejection_at_server1(servers: &mut Servers, key_number: u8, request: Request) -> Option<ErrorCode> {
    servers.send(1, ANN, Request::Identify { key: key(key_number).secret });
    servers.send(1, ANN, request);
    if let Response::Refused { code, .. } = servers.response() { Some(code) } else { None }
}

#[test]
fn a_query_waits_for_the_key_that_precedes_it() {
    let (who, profiles) = (Request::Who { id: 1, room: RoomId::LOBBY }, Request::Profiles { id: 1, names: Vec::new() });
    let lookup = |fresh| Request::Lookup { id: 1, name: "lobby".into(), fresh };
    let subscribe = |until| Request::Subscribe { id: 1, room: RoomId::LOBBY, from: StartAt::Last(1), until };
    let room_reads = [lookup(true), lookup(false), subscribe(StopAt::Now), subscribe(StopAt::Forever)];
    for request in [Request::Status { id: 1 }, who, profiles].into_iter().chain(room_reads) {
        for (key_number, expected) in [(1, None), (9, Some(ErrorCode::LoginNeeded))] {
            let servers = &mut closed_with_unnoticed_login();
            assert_eq!(rejection_at_server1(servers, key_number, request.clone()), expected, "{request:?}");
        }
    }
}

#[test]
fn a_file_read_waits_for_the_key_that_precedes_it() {
    let file = FileId(1);
    for request in [FileRequest::Info { file }, FileRequest::Read { file, offset: 0, length: 1 }] {
        for (key_number, expected) in [(1, ErrorCode::NoSuchFile), (9, ErrorCode::LoginNeeded)] {
            let servers = &mut closed_with_unnoticed_login();
            let scanned = FileReport::Scanned { found: Vec::new(), missing: Vec::new() };
            servers.inputs.push_back((id(1), Input::File(scanned)));
            let read = Request::File { id: 1, request: request.clone() };
            assert_eq!(rejection_at_server1(servers, key_number, read), Some(expected), "{request:?}");
        }
    }
}

#[test]
fn a_key_counts_if_it_arrives_before_its_lookup_ends() {
    let mut servers = closed_with_pending_login();
    servers.send(1, ANN, Request::Identify { key: key(1).secret });
    servers.run_with_loss(50, |from, _| from == id(1));
    assert!(matches!(servers.response(), Response::Account { .. }));
    assert!(servers.node(1).queries.is_identifying(ANN) && !servers.node(1).view.has_unknown_key(ANN));

    servers.send(1, ANN, Request::Lookup { id: 1, name: "lobby".into(), fresh: true });
    let response = servers.response();
    assert!(matches!(response, Response::Room { room: Some(_), .. }), "{response:?}");
}

#[test]
fn a_server_without_a_quorum_is_busy_while_it_looks_up_a_key() {
    for outage_ms in [0, 100, 500, 1_000, 2_000, 3_000] {
        let mut servers = closed_with_unnoticed_login();
        (2..=3).for_each(|n| servers.kill(id(n)));
        servers.run(outage_ms);
        let who = Request::Who { id: 1, room: RoomId::LOBBY };
        assert_eq!(rejection_at_server1(&mut servers, 1, who), Some(ErrorCode::Busy), "after {outage_ms} ms");
    }
}

#[test]
fn a_server_that_cannot_know_a_key_is_busy() {
    let (mut cut_off, mut empty) = (closed_with_unnoticed_login(), Servers::default());
    (2..=3).for_each(|n| cut_off.kill(id(n)));
    empty.start(Node::new(closed(1), empty.now).unwrap());
    let subscribe = Request::Subscribe { id: 1, room: RoomId(1), from: StartAt::Last(1), until: StopAt::Forever };
    let queries = [Request::Status { id: 1 }, Request::Members { id: 1 }, Request::OwnRooms { id: 1 }];
    for request in [LOOKUP(), subscribe, account(AccountRequest::Whoami)].into_iter().chain(queries) {
        for servers in [&mut cut_off, &mut empty] {
            servers.run(3_000);
            assert_eq!(rejection_at_server1(servers, 1, request.clone()), Some(ErrorCode::Busy), "{request:?}");
        }
    }
}

#[test]
fn whoami_is_not_answered_from_a_state_that_is_being_replayed() {
    let mut servers = closed_with_unnoticed_login();
    (2..=3).for_each(|n| servers.kill(id(n)));
    servers.run(3_000);
    assert_eq!(rejection_at_server1(&mut servers, 2, account(AccountRequest::Whoami)), None);
    let view = &mut servers.nodes.get_mut(&id(1)).unwrap().view;
    view.contact = crate::node::view::QuorumContact::new(view.state.applied().next());
    assert_eq!(rejection_at_server1(&mut servers, 2, account(AccountRequest::Whoami)), Some(ErrorCode::Busy));
}

#[test]
fn no_session_is_opened_without_its_origin_while_the_feature_level_is_being_replayed() {
    let mut servers = Servers::default();
    servers.start(Node::new(setup(1, 1..=3), servers.now).unwrap());
    servers.nodes.get_mut(&id(1)).unwrap().view.contact = crate::node::view::QuorumContact::new(LogIndex(9));
    servers.run(3_000);
    let (name, lamport) = ("web".to_string(), Default::default());
    servers.send(1, ANN, Request::Open { name, key: [1; 32], secret: [1; 16], lamport, is_guess: false });
    servers.run(3_000);
    assert!(servers.node(1).view.connections.get(ANN).unwrap().opening().is_none());
}

#[test]
fn a_lagging_server_lists_a_key_that_was_just_added_elsewhere() {
    let mut servers = closed_with_unnoticed_login();
    servers.send(1, ANN, Request::Identify { key: key(2).secret });
    servers.send(1, ANN, account(AccountRequest::Keys { name: String::new() }));
    let response = servers.response();
    assert!(
        matches!(&response, Response::Account { told: AccountResponse::Keys(keys), .. } if keys.len() == 2),
        "{response:?}"
    );
}

fn open() -> Request {
    Request::Open { name: "ann".into(), key: [1; 32], secret: [1; 16], lamport: Lamport(0), is_guess: false }
}

/// Sends a request while server1 is partitioned, and returns the response if there is one.
fn during_partition(servers: &mut Servers, at: u16, request: Request) -> Option<Response> {
    servers.send(at, ANN, request);
    servers.run_with_loss(3_000, |from, to| from == id(1) || to == id(1));
    servers.responses.pop()
}

#[test]
fn an_attach_that_cannot_be_decided_is_answered_when_the_quorum_is_back() {
    let servers = &mut Servers::new(3, VERSIONS.1);
    let Some(Response::Opened { session, .. }) = during_partition(servers, 3, open()) else { panic!("no session") };
    assert_eq!(during_partition(servers, 1, Request::Attach { session, secret: [1; 16] }), None);
    assert!(matches!(servers.response(), Response::Opened { .. }));
}

#[test]
fn a_server_that_cannot_know_an_account_does_not_reject_its_password() {
    let servers = &mut Servers::new(3, VERSIONS.1);
    let (password, invitation) = (SecretString("ann-password".into()), SecretString::default());
    let login = account(AccountRequest::Login { name: "ann".into(), password: password.clone(), key: key(2) });
    let register = account(AccountRequest::Register { name: "ann".into(), password, key: key(1), invitation });
    during_partition(servers, 3, register);
    let response = during_partition(servers, 1, login.clone());
    assert!(matches!(response, Some(Response::Refused { code: ErrorCode::Busy, .. })), "{response:?}");
    servers.run(3_000);
    servers.send(1, ANN, login);
    assert!(matches!(servers.response(), Response::Account { .. }));
}

#[test]
fn a_waiting_subscription_is_not_answered_once_it_is_replaced_or_canceled() {
    let (mut servers, room) = (Servers::new(3, VERSIONS.1), RoomId::LOBBY);
    let subscribe = |id, until| Request::Subscribe { id, room, from: StartAt::Last(1), until };
    for (next, is_answered) in
        [(LOOKUP(), true), (subscribe(2, StopAt::Forever), false), (Request::Unsubscribe { room }, false)]
    {
        servers.send(1, ANN, subscribe(1, StopAt::Now));
        servers.send(1, ANN, next);
        servers.run(100);
        assert_eq!(servers.responses.iter().any(|it| matches!(it, Response::Subscribed { id: 1, .. })), is_answered);
    }
}

#[test]
fn a_server_that_lacks_the_leaders_address_forwards_instead_of_redirecting() {
    let mut servers = Servers::new(3, VERSIONS.1);
    let mut open_after = |change: fn(&mut Config)| {
        change(Arc::make_mut(&mut servers.nodes.get_mut(&id(1)).unwrap().view.config));
        servers.send(1, ANN, open());
        servers.response()
    };
    assert!(matches!(open_after(|config| config.routing = Routing::Redirect), Response::Redirect { .. }));
    assert!(matches!(open_after(|config| config.servers.retain(|it| it.id != id(3))), Response::Opened { .. }));
}
