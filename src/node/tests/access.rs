//! Tests of the access control that each server enforces locally, outside the replicated state machine.

use super::*;
use crate::chat::command::PasswordHash;
use crate::model::{AccountChange, AccountRequest, AdminRequest, KeySecret, KeySpec, SecretString};
use crate::protocol::wire::auth::{invitation_id, operator_key};
use crate::protocol::wire::peer::ANNOUNCES_AUTH;

const SUBSCRIBER: ConnId = ConnId(2);
const LOGIN: KeySecret = KeySecret([1; 32]);
const TOKEN: KeySecret = KeySecret([2; 32]);
const SUBSCRIBE: Request =
    Request::Subscribe { id: 1, room: RoomId::LOBBY, from: StartAt::Last(0), until: StopAt::Forever };

/// Two linked servers. The second is the leader.
pub(super) struct Pair(pub [TestNode; 2]);

impl Pair {
    pub fn new(auth: [AuthMode; 2], version: u16) -> Pair {
        let mut pair = Pair::unlinked(auth);
        pair.link(version);
        pair
    }

    fn unlinked(auth: [AuthMode; 2]) -> Pair {
        Pair([0, 1].map(|me| {
            let mut config = config_of_two(Retention::Forever);
            config.chat.auth = auth[me];
            TestNode::started_as(config, me)
        }))
    }

    fn link(&mut self, version: u16) {
        for (at, other) in [(0, 1), (1, 0)] {
            let (server, directory) = (self.0[other].node.view.me, DirectoryId(other as u64));
            self.0[at].step(Input::LinkUp { server, directory, boot: Boot(1), version });
        }
        self.run(5_000);
    }

    pub fn run(&mut self, ms: u64) {
        for _ in 0..ms / 10 {
            for (at, other) in [(0, 1), (1, 0)] {
                self.0[at].run(10);
                let from = self.0[at].node.view.me;
                for effect in std::mem::take(&mut self.0[at].effects) {
                    match effect {
                        Effect::Peer(_, message) => self.0[other].step(Input::Peer(from, message)),
                        Effect::Reply(..) | Effect::Hash(..) => self.0[at].effects.push(effect),
                        _ => {}
                    }
                }
            }
        }
    }

    fn configure(&mut self, at: usize, auth: AuthMode) {
        Arc::make_mut(&mut self.0[at].node.view.file).chat.auth = auth;
        self.0[at].node.refresh_config();
    }

    /// Sends a request to the follower, and returns the last response.
    pub fn request(&mut self, conn: ConnId, request: Request) -> Response {
        self.0[0].step(Input::Client(conn, request));
        self.run(500);
        replies(&mut self.0[0], conn).pop().unwrap()
    }
}

pub(super) fn replies(server: &mut TestNode, conn: ConnId) -> Vec<Response> {
    let to_conn = |effect| match effect {
        Effect::Reply(to, response) if to == conn => Some(response),
        _ => None,
    };
    server.effects.drain(..).filter_map(to_conn).collect()
}

fn open(key: KeySecret) -> Request {
    Request::Open { name: "eve".into(), key: key.0, secret: [1; 16], lamport: Lamport(0), is_guess: false }
}

fn change_account(server: &mut TestNode, request: AccountRequest) {
    server.step(Input::Client(ANN, Request::Account { id: 1, once: 0, ask: request.into() }));
}

/// Returns a server in open mode with one account. The account is logged in on connection `ANN` and owns `TOKEN`.
fn with_token(expires_ms: u64) -> TestNode {
    let mut server = TestNode::new(Retention::Forever);
    server.hello(ANN);
    let key = KeySpec { secret: LOGIN, label: "login".into(), ..KeySpec::default() };
    let (password, invitation) = (SecretString("correct horse".into()), SecretString::default());
    change_account(&mut server, AccountRequest::Register { name: "ann".into(), password, key, invitation });
    let job =
        server.effects.iter().find_map(|effect| if let Effect::Hash(job, _) = effect { Some(*job) } else { None });
    server.step(Input::Hashed(job.unwrap(), HashResult { is_right: true, made: Some(PasswordHash("hash".into())) }));
    let token = KeySpec { secret: TOKEN, label: "token".into(), expires_ms, ..KeySpec::default() };
    change_account(&mut server, AccountRequest::AddKey(token));
    assert!(server.node.view.is_valid_key(&crate::protocol::wire::auth::key_id(&TOKEN.0)));
    server
}

#[test]
fn the_strictest_auth_is_replicated_until_all_servers_relax_it() {
    let mut pair = Pair::new([AuthMode::Closed, AuthMode::Open], ANNOUNCES_AUTH);
    assert_eq!(pair.0[1].node.cluster().role(), ReplicaRole::Leader);
    assert_eq!(pair.0[1].node.state().auth(), AuthMode::Closed);
    pair.configure(0, AuthMode::Open);
    pair.link(ANNOUNCES_AUTH - 1);
    assert_eq!(pair.0[1].node.auth(), AuthMode::Closed, "the follower's setting is unknown");
    pair.link(ANNOUNCES_AUTH);
    assert_eq!(pair.0.each_ref().map(|server| server.node.auth()), [AuthMode::Open; 2]);
}

#[test]
fn closed_server_is_open_only_with_a_peer_that_has_no_accounts() {
    let mut config = config_of_two(Retention::Forever);
    config.chat.auth = AuthMode::Closed;
    assert_eq!(TestNode::started(config).node.auth(), AuthMode::Closed, "nothing is applied yet");
    let pair = Pair::new([AuthMode::Closed; 2], crate::types::FeatureLevel::RELEASED.0);
    assert_eq!(pair.0.each_ref().map(|server| server.node.auth()), [AuthMode::Open; 2]);
}

#[test]
fn recording_the_auth_mode_disconnects_only_clients_that_it_takes_access_from() {
    for (configured, is_disconnected) in [(AuthMode::Closed, false), (AuthMode::Open, true)] {
        let mut pair = Pair::unlinked([configured, AuthMode::Closed]);
        pair.0[0].hello(ANN);
        // With this version, the follower learns the leader's mode only from the log.
        pair.link(ANNOUNCES_AUTH - 1);
        assert_eq!(pair.0[0].node.state().auth(), AuthMode::Closed);
        let responses = replies(&mut pair.0[0], ANN);
        assert_eq!(responses.iter().any(|it| matches!(it, Response::Fatal { .. })), is_disconnected, "{responses:?}");
    }
}

#[test]
fn existing_guest_sessions_obey_a_stricter_local_auth() {
    let mut pair = Pair::new([AuthMode::Open; 2], ANNOUNCES_AUTH - 1);
    pair.0[0].hello(ANN);
    let Response::Opened { session, .. } = pair.request(ANN, open(LOGIN)) else { panic!("no session") };
    pair.configure(0, AuthMode::Closed);
    let head = OperationHeader { session, seq: ClientSeq(1), ..OperationHeader::default() };
    let operation = Operation::Post { room: RoomId::LOBBY, text: "hi".into(), dedup: None };
    let posted = pair.request(ANN, Request::Act(SequencedOperation { head, user: "eve".into(), act: operation }));
    assert_eq!(posted, Response::Acks(vec![Ack { seq: head.seq, outcome: Outcome::Refused(ErrorCode::LoginNeeded) }]));
    pair.0[0].hello(SUBSCRIBER);
    let attached = pair.request(SUBSCRIBER, Request::Attach { session, secret: [1; 16] });
    assert!(matches!(attached, Response::OpenRefused { code: ErrorCode::LoginNeeded, .. }), "{attached:?}");
    assert_eq!(pair.0[0].node.state().auth(), AuthMode::Open);
}

#[test]
fn streams_of_public_rooms_end_when_their_token_expires_or_is_revoked() {
    let identify = Request::Identify { key: TOKEN };
    let http = Codec::Web(crate::protocol::http::StreamFormat::Json);
    let missing_room = Request::Lookup { id: 1, name: "later".into(), fresh: true };
    for (codec, requests) in [
        (Codec::Native(2), [identify.clone(), SUBSCRIBE]),
        (Codec::WebUi, [open(TOKEN), SUBSCRIBE]),
        (Codec::Native(2), [SUBSCRIBE, identify.clone()]),
        (Codec::WebUi, [SUBSCRIBE, open(TOKEN)]),
        (http, [identify.clone(), SUBSCRIBE]),
        (http, [identify, missing_room]),
    ] {
        for expires_ms in [7_777, 0, u64::MAX] {
            let mut server = with_token(expires_ms);
            server.step(Input::ClientCame(SUBSCRIBER, codec, Origin(0)));
            requests.iter().for_each(|request| server.step(Input::Client(SUBSCRIBER, request.clone())));
            server.run(7_776 - server.ms);
            assert!(!server.effects.contains(&Effect::Close(SUBSCRIBER)));
            if expires_ms != 7_777 {
                change_account(&mut server, AccountRequest::RemoveKey { name: String::new(), which: "token".into() });
            }
            server.run(1);
            assert!(server.effects.contains(&Effect::Close(SUBSCRIBER)), "{codec:?} {expires_ms}");
            assert_eq!(server.node.fanout.subscriptions(), []);
        }
    }
}

#[test]
fn a_proxy_session_with_an_expired_token_does_not_become_a_guest() {
    let mut server = with_token(6_000);
    server.run(2_000);
    server.step(Input::AgentCame(SUBSCRIBER, Origin(7)));
    server.step(Input::Client(SUBSCRIBER, open(TOKEN)));
    let response = replies(&mut server, SUBSCRIBER).pop();
    assert!(matches!(response, Some(Response::OpenRefused { code: ErrorCode::LoginNeeded, .. })), "{response:?}");
}

#[test]
fn operators_are_disconnected_when_a_secret_is_removed() {
    let [old, new] = [1, 2].map(|byte| crate::config::Secret(vec![byte; 32]));
    let key = KeySecret(operator_key("test", Some(&old)));
    let mut server = TestNode::new(Retention::Forever);
    server.step(Input::Secrets(vec![old.clone()]));
    server.hello(ANN);
    server.step(Input::Client(ANN, Request::Identify { key }));
    server.step(Input::Secrets(vec![old, new.clone()]));
    assert!(!server.effects.contains(&Effect::Close(ANN)));
    server.step(Input::Secrets(vec![new]));
    assert!(server.effects.contains(&Effect::Close(ANN)));
}

#[test]
fn subscription_ends_when_the_new_identity_may_not_read() {
    let mut server = with_token(0);
    Arc::make_mut(&mut server.node.view.file).chat.auth = AuthMode::Closed;
    let operator = KeySecret(operator_key("test", None));
    for request in [Request::Identify { key: operator }, SUBSCRIBE, Request::Identify { key: TOKEN }] {
        server.step(Input::Client(ANN, request));
    }
    assert_eq!(server.node.fanout.subscriptions(), [(ANN, RoomId::LOBBY)]);
    server.step(Input::Client(ANN, Request::Identify { key: KeySecret([9; 32]) }));
    server.run(0);
    assert_eq!(server.node.fanout.subscriptions(), []);
}

fn is_served(server: &mut TestNode, request: Request) -> bool {
    server.hello(SUBSCRIBER);
    server.step(Input::Client(SUBSCRIBER, request));
    server.step(Input::ClientGone(SUBSCRIBER));
    !replies(server, SUBSCRIBER)
        .iter()
        .any(|response| matches!(response, Response::Refused { code: ErrorCode::Busy, .. }))
}

#[test]
fn a_restarted_server_serves_no_reads_until_it_has_replayed_its_log() {
    let mut server = with_token(0);
    server.node.view.contact = view::QuorumContact::new(server.node.state().applied().next());
    let reads =
        [SUBSCRIBE, Request::OwnRooms { id: 1 }, Request::Search { id: 1, search: Default::default(), before: None }];
    assert_eq!(reads.clone().map(|request| is_served(&mut server, request)), [false; 3]);
    change_account(&mut server, AccountRequest::Logout);
    assert_eq!(reads.map(|request| is_served(&mut server, request)), [true; 3]);
}

#[test]
fn a_server_without_a_quorum_does_not_claim_that_an_account_or_key_is_missing() {
    let operator = KeySecret(operator_key("test", None));
    let delete =
        AccountRequest::Administer(AdminRequest::Change { name: "bob".into(), change: AccountChange::Deleted });
    let revoke = AccountRequest::RemoveKey { name: "bob".into(), which: "ci".into() };
    let Pair([mut server, _]) = Pair::new([AuthMode::Open; 2], ANNOUNCES_AUTH);
    server.run(5_000);
    server.hello(ANN);
    for (key, request) in [(operator, delete), (operator, revoke), (TOKEN, AccountRequest::Whoami)] {
        server.step(Input::Client(ANN, Request::Identify { key }));
        change_account(&mut server, request);
        let response = replies(&mut server, ANN).pop();
        assert!(matches!(response, Some(Response::Refused { code: ErrorCode::Busy, .. })), "{response:?}");
    }
}

#[test]
fn a_server_without_a_quorum_stops_serving_reads_after_the_limit_even_if_restarted() {
    let mut pair = Pair::new([AuthMode::Open; 2], ANNOUNCES_AUTH);
    Arc::make_mut(&mut pair.0[0].node.view.file).chat.read_without_quorum = Some(Span::from_ms(60_000));
    pair.0[0].node.refresh_config();
    // Idle time with a quorum does not count.
    pair.run(100_000);
    let server = &mut pair.0[0];
    server.hello(ANN);
    server.step(Input::Client(ANN, SUBSCRIBE));
    let reads = [
        SUBSCRIBE,
        Request::Lookup { id: 1, name: "lobby".into(), fresh: false },
        Request::Rooms { id: 1, after: RoomId(0) },
        Request::Who { id: 1, room: RoomId::LOBBY },
    ];
    for (wait_ms, expected) in [(45_000, true), (20_000, false)] {
        server.run(wait_ms);
        assert_eq!(server.effects.contains(&Effect::Close(ANN)), !expected);
        let mut restarted = TestNode::started((*server.node.view.config).clone());
        restarted.node.view.state = server.node.view.state.clone();
        (restarted.ms, restarted.node.view.started) = (server.ms, server.now().tick);
        for read in &reads {
            assert_eq!(is_served(server, read.clone()), expected, "{read:?}");
            assert_eq!(is_served(&mut restarted, read.clone()), expected, "restarted: {read:?}");
        }
    }
    assert!(!is_served(server, Request::Search { id: 1, search: Default::default(), before: None }));
    assert!(is_served(server, Request::Status { id: 1 }));
    pair.0[1].run(65_000);
    pair.link(ANNOUNCES_AUTH);
    assert!(is_served(&mut pair.0[0], SUBSCRIBE), "the quorum is back");
}

#[test]
fn rejected_credentials_are_all_counted_but_logged_at_a_limited_rate() {
    let mut server = TestNode::new(Retention::Forever);
    server.hello(ANN);
    server.step(Input::Client(ANN, open(LOGIN)));
    let Some(Response::Opened { session, .. }) = replies(&mut server, ANN).pop() else { panic!("no session") };
    for n in 0..200 {
        // From here on the cluster is closed, so the error code hides the cause from the client.
        if n == 100 {
            Arc::make_mut(&mut server.node.view.file).chat.auth = AuthMode::Closed;
        }
        server.step(Input::ClientCame(ConnId(10 + n), Codec::Native(2), Origin(0xC000_0200 + n / 2)));
        server.step(Input::Client(ConnId(10 + n), Request::Attach { session, secret: [9; 16] }));
    }
    let lines = server.effects.iter().filter_map(|effect| match effect {
        Effect::Event(event) => event.text.strip_prefix("credential rejected: "),
        _ => None,
    });
    let lines: Vec<&str> = lines.collect();
    assert_eq!(lines.len() as u64, limits::REJECTION_LOG_LINES + 1);
    assert_eq!(lines[1], "kind=session_secret source=192.0.2.1 suppressed=1");
    let mut metrics = crate::metrics::MetricsPage::default();
    server.node.write_metrics(&mut metrics);
    assert!(metrics.into_text().contains("syncnet_credentials_rejected_total{kind=\"session_secret\"} 200"));
}

#[test]
fn no_ban_matches_a_cluster_token() {
    let mut server = TestNode::new(Retention::Forever);
    server.hello(ANN);
    server.step(Input::Client(ANN, Request::Identify { key: KeySecret(operator_key("test", None)) }));
    let ban = crate::model::AdminRequest::Ban { network: "ff00::/8".parse().unwrap(), expires_ms: 0 };
    change_account(&mut server, AccountRequest::Administer(ban));
    assert_eq!(server.node.state().bans().all().count(), 1);
    assert!(!server.node.is_banned(Origin::of_cluster_token(7)));
}

#[test]
fn a_wrong_password_is_logged_with_its_source_after_the_client_has_left() {
    let mut server = with_token(0);
    server.effects.clear();
    server.step(Input::ClientCame(SUBSCRIBER, Codec::Native(2), Origin(0xC000_0207)));
    let key = KeySpec { secret: KeySecret([3; 32]), label: "x".into(), ..KeySpec::default() };
    let request =
        AccountRequest::Login { name: "ann".into(), password: SecretString("wrong horse".into()), key }.into();
    server.step(Input::Client(SUBSCRIBER, Request::Account { id: 1, once: 0, ask: request }));
    let Some(Effect::Hash(job, _)) = server.effects.pop() else { panic!("no hash job") };
    server.step(Input::ClientGone(SUBSCRIBER));
    server.step(Input::Hashed(job, HashResult::default()));
    assert!(format!("{:?}", server.effects).contains("kind=password source=192.0.2.7"));
}

#[test]
fn a_stricter_local_auth_rejects_an_invitation_that_is_revoked_while_the_password_is_hashed() {
    let mut pair = Pair::new([AuthMode::Open; 2], ANNOUNCES_AUTH - 1);
    pair.configure(0, AuthMode::Closed);
    let (operator, code) = (ConnId(3), SecretString("WELCOME".into()));
    [ANN, operator].into_iter().for_each(|conn| pair.0[0].hello(conn));
    pair.0[0].step(Input::Client(operator, Request::Identify { key: KeySecret(operator_key("test", None)) }));
    let administer = |pair: &mut Pair, request| {
        let ask = AccountRequest::Administer(request).into();
        let response = pair.request(operator, Request::Account { id: 1, once: 0, ask });
        assert!(matches!(response, Response::Account { .. }), "{response:?}");
    };
    administer(&mut pair, AdminRequest::Invite { code: code.clone(), uses: 1, expires_ms: 1_000_000 });
    let key = KeySpec { secret: LOGIN, label: "login".into(), ..KeySpec::default() };
    let (password, invitation) = (SecretString("correct horse".into()), code.clone());
    change_account(&mut pair.0[0], AccountRequest::Register { name: "ann".into(), password, key, invitation });
    pair.run(500);
    let Some(Effect::Hash(job, _)) = pair.0[0].effects.drain(..).find(|it| matches!(it, Effect::Hash(..))) else {
        panic!("no hash job")
    };

    administer(&mut pair, AdminRequest::Uninvite { which: invitation_id(&code.0).short() });
    pair.0[0].step(Input::Hashed(job, HashResult { is_right: true, made: Some(PasswordHash("hash".into())) }));
    pair.run(500);
    let response = replies(&mut pair.0[0], ANN).pop();
    assert!(matches!(response, Some(Response::Refused { code: ErrorCode::BadInvitation, .. })), "{response:?}");
    assert_eq!(pair.0[0].node.state().auth(), AuthMode::Open);
}
