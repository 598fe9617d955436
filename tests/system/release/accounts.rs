//! Tests accounts, a private room and a token restricted to that room during a rolling upgrade.

use syncnet::model::{AccountRequest, ErrorCode, Operation, Request, Response, RoomChange};
use syncnet::types::RoomId;

use super::client::{Client, key, offer, password, registration, room_token};
use super::web::{HttpResponse, http};
use crate::support::cluster::Cluster;
use crate::support::wait_until;

const OWNER: u8 = 0xA1;
const MEMBER: u8 = 0xB1;
const TOKEN: u8 = 0xA2;
const LOGIN: u8 = 0xA3;
const OUTSIDER: u8 = 0xE1;
const FORGED: u8 = 0xE2;

pub struct Team {
    room: RoomId,
    /// The acknowledged messages of the room.
    messages: Vec<String>,
}

fn request(cluster: &Cluster, server: &str, token: u8, line: &str, body: &str) -> HttpResponse {
    let authorization = format!("Authorization: Bearer {}", key(token).token());
    let send = || http(&cluster.http(server), line, &[&authorization, "Idempotency-Key: upgrade"], body);
    let mut response = None;
    wait_until("the server is available", || response.insert(send()).status != 503);
    response.expect("a request was sent")
}

impl Team {
    pub fn create(cluster: &Cluster) -> Team {
        let address = cluster.address("server3");
        Client::register(&address, "member", MEMBER);
        let mut owner = Client::register(&address, "owner", OWNER);
        let room = owner.gather(Some("pay"), &["member"]);
        assert_eq!(owner.account(room_token(TOKEN, "pay")), Ok(()));
        Team { room, messages: Vec::new() }
    }

    /// Checks on every server that the token can post to the room, that the member can read it, and that guests cannot
    /// see it.
    pub fn check_access(&mut self, cluster: &Cluster, name: &str) {
        for server in &cluster.servers {
            let text = format!("message {}", self.messages.len());
            let posted = request(cluster, &server.id, TOKEN, &format!("POST /{name}"), &text);
            assert_eq!(posted.status, 200, "at {}: {}", server.id, posted.body);
            self.messages.push(text);
            let read = request(cluster, &server.id, MEMBER, &format!("GET /{name}/raw?poll=1"), "");
            assert_eq!(read.body.lines().collect::<Vec<_>>(), self.messages, "at {}", server.id);
            assert_no_public_room(&cluster.address(&server.id), name);
        }
    }

    /// Checks that the token still works for its room after a rename, and gives no access to a new room with the old
    /// name.
    pub fn check_token_is_pinned(&mut self, cluster: &Cluster) {
        let address = cluster.address("server3");
        let mut owner = Client::open(&address, "owner", OWNER);
        owner.perform(Operation::Change { room: self.room, change: RoomChange::Name("salaries".into()) });
        let mut post_to_former_name = || {
            let text = format!("confidential {}", self.messages.len());
            let response = request(cluster, "server3", TOKEN, "POST /pay", &text);
            assert_eq!(response.status, 200, "{}", response.body);
            self.messages.push(text);
        };
        post_to_former_name();
        assert_no_public_room(&address, "pay");
        owner.perform(Operation::Create { room: "pay".into(), or_find: false });
        post_to_former_name();
        assert_eq!(request(cluster, "server3", OWNER, "GET /pay/raw?poll=1", "").body, "");
        self.check_access(cluster, "salaries");
    }
}

fn assert_no_public_room(address: &str, name: &str) {
    let found = Client::connect(address).request(Request::Lookup { id: 1, name: name.into(), fresh: true });
    assert!(matches!(found, Response::Room { room: None, .. }), "{found:?}");
}

/// Checks that an upgraded server verifies a login's password even if the login reuses the retry key (`once`) of a
/// registration. This must already hold while the cluster is still at the earlier release's feature level.
pub fn check_login(cluster: &Cluster, server: &str) {
    let address = cluster.address(server);
    let login = |password, key| AccountRequest::Login { name: "owner".into(), password, key: offer(key) };
    let mut client = Client::connect(&address);
    let mut code = None;
    wait_until("the server decides on the login", || {
        client.send(&[
            Request::Account { id: 1, once: 7, ask: registration("outsider", OUTSIDER).into() },
            Request::Account { id: 2, once: 7, ask: login(password("nobody"), FORGED).into() },
        ]);
        for _ in 0..2 {
            match client.receive() {
                Response::Account { id: 2, .. } => panic!("a wrong password was accepted"),
                Response::Refused { id: 2, code: rejection, .. } => code = Some(rejection),
                _ => {}
            }
        }
        code != Some(ErrorCode::Busy)
    });
    assert_eq!(code, Some(ErrorCode::WrongPassword));
    assert_eq!(Client::connect(&address).account(login(password("owner"), LOGIN)), Ok(()));
    for server in &cluster.servers {
        let whoami = |byte| Client::identified(&cluster.address(&server.id), key(byte)).account(AccountRequest::Whoami);
        wait_until("the new key is known", || whoami(LOGIN).is_ok());
        assert_eq!(whoami(FORGED), Err(ErrorCode::LoginNeeded), "at {}", server.id);
    }
}
