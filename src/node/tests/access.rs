//! Access control outside the replicated state.

use super::*;
use crate::talk::{AccountAsk, Hidden, KeyOffer, KeySecret};
use crate::wire::peer::ANNOUNCES_AUTH;

const READER: ConnId = ConnId(2);
const LOGIN: KeySecret = KeySecret([1; 32]);
const TOKEN: KeySecret = KeySecret([2; 32]);
const SUBSCRIBE: Ask = Ask::Subscribe { id: 1, room: RoomId::LOBBY, from: Begin::Last(0), until: Until::Forever };

/// Two linked servers; the second leads.
struct Pair([Alone; 2]);

impl Pair {
    fn new(auth: [Auth; 2], version: u16) -> Pair {
        let mut pair = Pair([0, 1].map(|me| {
            let mut config = config_of_two(Retention::Forever);
            config.chat.auth = auth[me];
            Alone::started_as(config, me)
        }));
        pair.link(version);
        pair
    }

    fn link(&mut self, version: u16) {
        for (at, other) in [(0, 1), (1, 0)] {
            let (server, directory) = (self.0[other].node.me, DirectoryId(other as u64));
            self.0[at].step(Input::LinkUp { server, directory, boot: Boot(1), version });
        }
        self.run(5_000);
    }

    fn run(&mut self, ms: u64) {
        for _ in 0..ms / 10 {
            for (at, other) in [(0, 1), (1, 0)] {
                self.0[at].run(10);
                let from = self.0[at].node.me;
                for effect in std::mem::take(&mut self.0[at].effects) {
                    match effect {
                        Effect::Peer(_, message) => self.0[other].step(Input::Peer(from, message)),
                        Effect::Reply(..) => self.0[at].effects.push(effect),
                        _ => {}
                    }
                }
            }
        }
    }

    fn configure(&mut self, at: usize, auth: Auth) {
        Arc::make_mut(&mut self.0[at].node.config).chat.auth = auth;
    }

    /// Sends a request to the follower, and returns the last answer.
    fn request(&mut self, conn: ConnId, ask: Ask) -> Answer {
        self.0[0].step(Input::Client(conn, ask));
        self.run(500);
        replies(&mut self.0[0], conn).pop().unwrap()
    }
}

fn replies(server: &mut Alone, conn: ConnId) -> Vec<Answer> {
    let to_conn = |effect| match effect {
        Effect::Reply(to, answer) if to == conn => Some(answer),
        _ => None,
    };
    server.effects.drain(..).filter_map(to_conn).collect()
}

fn open(key: KeySecret) -> Ask {
    Ask::Open { name: "eve".into(), key: key.0, secret: [1; 16], lamport: Lamport(0), is_guess: false }
}

fn change_account(server: &mut Alone, ask: AccountAsk) {
    server.step(Input::Client(ANN, Ask::Account { id: 1, once: 0, ask: ask.into() }));
}

/// Returns an open server with an account, which is logged in on `ANN` and has `TOKEN`.
fn with_token(expires_ms: u64) -> Alone {
    let mut server = Alone::new(Retention::Forever);
    server.hello(ANN);
    let key = KeyOffer { secret: LOGIN, label: "login".into(), ..KeyOffer::default() };
    let (password, invitation) = (Hidden("correct horse".into()), Hidden::default());
    change_account(&mut server, AccountAsk::Register { name: "ann".into(), password, key, invitation });
    let job =
        server.effects.iter().find_map(|effect| if let Effect::Hash(job, _) = effect { Some(*job) } else { None });
    server.step(Input::Hashed(job.unwrap(), Hashed { is_right: true, made: None }));
    let token = KeyOffer { secret: TOKEN, label: "token".into(), expires_ms, ..KeyOffer::default() };
    change_account(&mut server, AccountAsk::AddKey(token));
    server
}

#[test]
fn the_strictest_auth_is_replicated_until_all_servers_relax_it() {
    let mut pair = Pair::new([Auth::Closed, Auth::Open], ANNOUNCES_AUTH);
    assert_eq!(pair.0[1].node.cluster().role(), ReplicaRole::Leader);
    assert_eq!(pair.0[1].node.state().auth(), Auth::Closed);
    pair.configure(0, Auth::Open);
    pair.link(ANNOUNCES_AUTH - 1);
    assert_eq!(pair.0[1].node.auth(), Auth::Closed, "the follower's setting is unknown");
    pair.link(ANNOUNCES_AUTH);
    assert_eq!(pair.0.each_ref().map(|server| server.node.auth()), [Auth::Open; 2]);
}

#[test]
fn a_closed_server_is_open_only_beside_a_release_without_accounts() {
    let mut config = config_of_two(Retention::Forever);
    config.chat.auth = Auth::Closed;
    assert_eq!(Alone::started(config).node.auth(), Auth::Closed, "nothing is applied yet");
    let pair = Pair::new([Auth::Closed; 2], FeatureLevel::RELEASED.0);
    assert_eq!(pair.0.each_ref().map(|server| server.node.auth()), [Auth::Open; 2]);
}

#[test]
fn existing_guest_sessions_obey_a_stricter_local_auth() {
    let mut pair = Pair::new([Auth::Open; 2], ANNOUNCES_AUTH - 1);
    pair.0[0].hello(ANN);
    let Answer::Opened { session, .. } = pair.request(ANN, open(LOGIN)) else { panic!("no session") };
    pair.configure(0, Auth::Closed);
    let head = Head { session, seq: ClientSeq(1), ..Head::default() };
    let act = Act::Post { room: RoomId::LOBBY, text: "hi".into(), dedup: None };
    let posted = pair.request(ANN, Ask::Act(Numbered { head, user: "eve".into(), act }));
    assert_eq!(posted, Answer::Acks(vec![Ack { seq: head.seq, outcome: Outcome::Refused(Code::LoginNeeded) }]));
    pair.0[0].hello(READER);
    let attached = pair.request(READER, Ask::Attach { session, secret: [1; 16] });
    assert!(matches!(attached, Answer::OpenRefused { code: Code::LoginNeeded, .. }), "{attached:?}");
    assert_eq!(pair.0[0].node.state().auth(), Auth::Open);
}

#[test]
fn streams_of_public_rooms_end_when_their_token_expires_or_is_revoked() {
    let identify = Ask::Identify { key: TOKEN };
    let http = Codec::Web(crate::doors::web::Form::Json);
    let missing_room = Ask::Lookup { id: 1, name: "later".into(), fresh: true };
    for (codec, requests) in [
        (Codec::Native(2), [identify.clone(), SUBSCRIBE]),
        (Codec::Page, [open(TOKEN), SUBSCRIBE]),
        (http, [identify.clone(), SUBSCRIBE]),
        (http, [identify, missing_room]),
    ] {
        for expires_ms in [7_777, 0, u64::MAX] {
            let mut server = with_token(expires_ms);
            server.step(Input::ClientCame(READER, codec, Origin(0)));
            requests.iter().for_each(|ask| server.step(Input::Client(READER, ask.clone())));
            server.run(7_776 - server.ms);
            assert!(!server.effects.contains(&Effect::Close(READER)));
            if expires_ms != 7_777 {
                change_account(&mut server, AccountAsk::RemoveKey { name: String::new(), which: "token".into() });
            }
            server.run(1);
            assert!(server.effects.contains(&Effect::Close(READER)), "{codec:?} {expires_ms}");
            assert_eq!(server.node.fanout.subscriptions(), []);
        }
    }
}

#[test]
fn a_proxy_session_with_an_expired_token_does_not_become_a_guest() {
    let mut server = with_token(6_000);
    server.run(2_000);
    server.step(Input::AgentCame(READER, Origin(7)));
    server.step(Input::Client(READER, open(TOKEN)));
    let answer = replies(&mut server, READER).pop();
    assert!(matches!(answer, Some(Answer::OpenRefused { code: Code::LoginNeeded, .. })), "{answer:?}");
}

#[test]
fn operators_are_disconnected_when_a_secret_is_removed() {
    let [old, new] = [1, 2].map(|byte| crate::config::Secret(vec![byte; 32]));
    let key = KeySecret(crate::wire::auth::operator_key("test", Some(&old)));
    let mut server = Alone::new(Retention::Forever);
    server.step(Input::Secrets(vec![old.clone()]));
    server.hello(ANN);
    server.step(Input::Client(ANN, Ask::Identify { key }));
    server.step(Input::Secrets(vec![old, new.clone()]));
    assert!(!server.effects.contains(&Effect::Close(ANN)));
    server.step(Input::Secrets(vec![new]));
    assert!(server.effects.contains(&Effect::Close(ANN)));
}
