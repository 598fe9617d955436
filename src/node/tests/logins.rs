//! Tests of logins, registrations and tokens on a single server. The tests complete the password hash jobs themselves.

use super::*;
use crate::chat::command::PasswordHash;
use crate::model::{AccountChange, AccountRequest, AccountRole, AdminRequest, KeySecret, KeySpec, SecretString};
use crate::protocol::wire::auth::{key_id, operator_key};

fn offer(key: u8) -> KeySpec {
    KeySpec { secret: KeySecret([key; 32]), label: "test".into(), ..KeySpec::default() }
}

fn register(name: &str, password: &str, key: u8) -> AccountRequest {
    let (password, invitation) = (SecretString(password.into()), SecretString::default());
    AccountRequest::Register { name: name.into(), password, key: offer(key), invitation }
}

fn login(name: &str, password: &str, key: u8) -> AccountRequest {
    AccountRequest::Login { name: name.into(), password: SecretString(password.into()), key: offer(key) }
}

impl TestNode {
    /// Sends requests that share a retry key, then completes their hash jobs. Returns the results in request order.
    fn pipeline(&mut self, conn: ConnId, retry_key: u64, requests: Vec<AccountRequest>) -> Vec<Result<(), ErrorCode>> {
        self.effects.clear();
        for (id, request) in (1..).zip(requests) {
            self.step(Input::Client(conn, Request::Account { id, once: retry_key, ask: request.into() }));
        }
        self.run(0);
        let mut results = BTreeMap::new();
        while !self.effects.is_empty() {
            match self.effects.remove(0) {
                Effect::Hash(job, HashJob { check, make }) => {
                    let hash = |password: SecretString| PasswordHash(password.0.into());
                    let is_right = check.is_none_or(|(password, stored)| Some(hash(password)) == stored);
                    self.step(Input::Hashed(job, HashResult { is_right, made: make.map(hash) }));
                }
                Effect::Reply(_, Response::Account { id, .. }) => assert_eq!(results.insert(id, Ok(())), None),
                Effect::Reply(_, Response::Refused { id, code, .. }) => assert_eq!(results.insert(id, Err(code)), None),
                _ => {}
            }
        }
        results.into_values().collect()
    }

    fn account_request(&mut self, conn: ConnId, request: AccountRequest) -> Result<(), ErrorCode> {
        self.pipeline(conn, 0, vec![request])[0]
    }

    fn has_key(&self, key: u8) -> bool {
        self.node.state().accounts().key(&key_id(&[key; 32])).is_some()
    }
}

/// Returns a server on which `ann` is registered with key 1, on the connection `ANN`.
fn server_with_ann() -> TestNode {
    let mut server = TestNode::new(Retention::Forever);
    server.hello(ANN);
    assert_eq!(server.account_request(ANN, register("ann", "ann-password", 1)), Ok(()));
    server
}

const EVE: ConnId = ConnId(2);

#[test]
fn a_login_does_not_receive_the_result_of_a_registration() {
    let mut server = server_with_ann();
    server.hello(EVE);
    let results = server.pipeline(EVE, 7, vec![register("eve", "eve-password", 2), login("ann", "wrong-password", 3)]);
    assert_eq!(results, [Ok(()), Err(ErrorCode::WrongPassword)]);
    assert!(!server.has_key(3));
}

const OPERATOR: ConnId = ConnId(3);

impl TestNode {
    fn administer(&mut self, request: AdminRequest) -> Result<(), ErrorCode> {
        self.hello(OPERATOR);
        self.step(Input::Client(OPERATOR, Request::Identify { key: KeySecret(operator_key("test", None)) }));
        self.account_request(OPERATOR, AccountRequest::Administer(request))
    }

    fn connect_from(&mut self, conn: ConnId, origin: u64) {
        self.step(Input::ClientCame(conn, Codec::Native(2), Origin(origin)));
    }
}

#[test]
fn a_retry_key_is_scoped_to_principal_operation_and_account() {
    let mut server = server_with_ann();
    server.hello(EVE);
    let twice = vec![register("eve", "eve-password", 2); 2];
    assert_eq!(server.pipeline(EVE, 7, twice), [Ok(()); 2], "a retry");
    assert_eq!(server.pipeline(ANN, 7, vec![login("ann", "ann-password", 3)]), [Ok(())]);
    assert!(server.has_key(3));
    assert_eq!(server.pipeline(EVE, 7, vec![login("ann", "wrong-password", 3)]), [Err(ErrorCode::WrongPassword)]);
    for conn in [EVE, ANN, ANN] {
        assert_eq!(server.pipeline(conn, 7, vec![AccountRequest::Logout]), [Ok(())]);
    }
    assert!(!server.has_key(2) && !server.has_key(3));
}

#[test]
fn a_rejected_registration_does_not_reset_the_password_attempts() {
    let mut server = server_with_ann();
    server.connect_from(EVE, 9);
    let mut checked = 0;
    for _ in 0..30 {
        checked +=
            u32::from(server.account_request(EVE, login("ann", "wrong-password", 3)) == Err(ErrorCode::WrongPassword));
        assert!(server.account_request(EVE, register("ann", "eve-password", 2)).is_err());
    }
    assert_eq!(checked, 10);
}

#[test]
fn registrations_do_not_lock_their_network_out() {
    let mut server = server_with_ann();
    server.connect_from(EVE, 9);
    let results = server.pipeline(EVE, 0, (10..30).map(|n| register(&format!("user{n}"), "a-password", n)).collect());
    assert_eq!((results[0], results[19]), (Ok(()), Err(ErrorCode::TooFast)));
    assert_eq!(server.account_request(EVE, login("ann", "ann-password", 3)), Ok(()));
}

#[test]
fn one_network_cannot_fill_the_hash_queue() {
    let mut server = server_with_ann();
    server.connect_from(EVE, 9);
    for id in 0..100 {
        server
            .step(Input::Client(EVE, Request::Account { id, once: 7, ask: register("eve", "eve-password", 2).into() }));
    }
    assert_eq!(server.effects.iter().filter(|effect| matches!(effect, Effect::Hash(..))).count(), 48);
    assert_eq!(server.account_request(ANN, login("ann", "ann-password", 3)), Ok(()));
}

#[test]
fn adding_an_existing_account_succeeds_only_as_a_repeat() {
    let mut server = server_with_ann();
    let mut add = |name: &str, password: &str, rank| {
        server.administer(AdminRequest::Add { name: name.into(), password: SecretString(password.into()), rank })
    };
    for password in ["", "root-password"] {
        assert_eq!(
            [AccountRole::Member, AccountRole::Administrator].map(|rank| add("ann", password, rank)),
            [Err(ErrorCode::NameOwned); 2]
        );
        let name = format!("root{}", password.len());
        assert_eq!([(); 2].map(|()| add(&name, password, AccountRole::Administrator)), [Ok(()); 2]);
    }
    assert_eq!(server.node.state().accounts().named("ann").unwrap().rank, AccountRole::Member);
}

#[test]
fn a_token_cannot_set_its_accounts_password_without_the_old_one() {
    let mut server = server_with_ann();
    server.account_request(ANN, AccountRequest::AddKey(offer(2))).unwrap();
    let change = AccountChange::Password(SecretString::default());
    server.administer(AdminRequest::Change { name: "ann".into(), change }).unwrap();
    server.hello(EVE);
    server.step(Input::Client(EVE, Request::Identify { key: offer(2).secret }));
    let set = AccountRequest::Password { old: SecretString::default(), new: SecretString("new-password".into()) };
    assert_eq!(server.account_request(EVE, set.clone()), Err(ErrorCode::NotPermitted));
    assert_eq!(server.account_request(ANN, set), Ok(()));

    let change = |change| AdminRequest::Change { name: "ann".into(), change };
    server.administer(change(AccountChange::Rank(AccountRole::Administrator))).unwrap();
    let reset = AccountRequest::Administer(change(AccountChange::Password(SecretString("eve-password".into()))));
    assert_eq!(server.account_request(EVE, reset), Err(ErrorCode::NotPermitted));
}

#[test]
fn a_reset_of_the_own_password_fails_if_a_demotion_overtakes_it() {
    let mut server = server_with_ann();
    let change = |change| AdminRequest::Change { name: "ann".into(), change };
    server.administer(change(AccountChange::Rank(AccountRole::Administrator))).unwrap();
    let reset = AccountRequest::Administer(change(AccountChange::Password(SecretString("new-password".into()))));
    server.effects.clear();
    server.step(Input::Client(ANN, Request::Account { id: 1, once: 0, ask: reset.into() }));
    server.run(0);
    let job = server.effects.iter().find_map(|it| if let Effect::Hash(job, _) = it { Some(*job) } else { None });

    let demotion = AccountRequest::Administer(change(AccountChange::Rank(AccountRole::Member)));
    server.account_request(OPERATOR, demotion).unwrap();
    let made = Some(PasswordHash("new-password".into()));
    server.step(Input::Hashed(job.unwrap(), HashResult { is_right: true, made }));
    server.run(0);
    let is_refusal =
        |it: &Effect| matches!(it, Effect::Reply(ANN, Response::Refused { code: ErrorCode::NotPermitted, .. }));
    assert!(server.effects.iter().any(is_refusal), "{:?}", server.effects);
    let password = &server.node.state().accounts().named("ann").unwrap().password;
    assert_eq!(*password, Some(PasswordHash("ann-password".into())));
}

#[test]
fn confusable_and_reserved_names_are_rejected() {
    let mut server = server_with_ann();
    server.hello(EVE);
    let cyrillic = "\u{430}nn";
    for name in [cyrillic, "\u{391}NN", "ann:", "@ann", "*", "alertmanager", "A1ertmanager+", "web"] {
        assert_eq!(
            server.account_request(EVE, register(name, "eve-password", 2)),
            Err(ErrorCode::ConfusableName),
            "{name}"
        );
    }
    let open =
        Request::Open { name: cyrillic.into(), key: [9; 32], secret: [9; 16], lamport: Lamport(0), is_guess: false };
    server.step(Input::Client(EVE, open));
    let is_rejection =
        |effect: &_| matches!(effect, Effect::Reply(_, Response::OpenRefused { code: ErrorCode::ConfusableName, .. }));
    assert!(server.effects.iter().any(is_rejection), "a guest's name");
    let create = |room: &str| {
        server.node.view.confusables.check(
            server.node.state(),
            || None,
            &Operation::Create { room: room.into(), or_find: true },
        )
    };
    assert_eq!(["l\u{43e}bby", "lobby", "1obby"].map(create), [Err(ErrorCode::ConfusableName), Ok(()), Ok(())]);

    server.administer(AdminRequest::Change { name: "ann".into(), change: AccountChange::Deleted }).unwrap();
    for (key, name) in (10..).zip([cyrillic, "anna", "änn", "иван", "李明"]) {
        assert_eq!(server.account_request(EVE, register(name, "eve-password", key)), Ok(()), "{name}");
    }
}

#[test]
fn concurrent_requests_cannot_create_accounts_that_look_alike() {
    for is_same_batch in [false, true] {
        let mut server = server_with_ann();
        server.hello(EVE);
        let requests = [register("dan", "password", 2), register("d\u{430}n", "password", 3)];
        server.effects.clear();
        for (id, request) in (1..).zip(requests.clone()) {
            server.step(Input::Client(EVE, Request::Account { id, once: 0, ask: request.into() }));
        }
        server.run(0);
        for effect in std::mem::take(&mut server.effects) {
            let Effect::Hash(job, _) = effect else { continue };
            let hashed = Input::Hashed(job, HashResult { is_right: true, made: Some(PasswordHash("password".into())) });
            if is_same_batch {
                let now = server.now();
                server.node.step(now, hashed);
            } else {
                server.step(hashed);
            }
        }
        server.run(2_000);
        assert!(server.has_key(2) && !server.has_key(3));
        let is_told_to_retry =
            |it: &Effect| matches!(it, Effect::Reply(EVE, Response::Refused { id: 2, code: ErrorCode::Busy, .. }));
        assert!(server.effects.iter().any(is_told_to_retry), "{:?}", server.effects);
        assert_eq!(server.pipeline(EVE, 0, requests[1..].to_vec()), [Err(ErrorCode::ConfusableName)]);
    }
}

#[test]
fn concurrent_requests_cannot_create_bots_of_two_owners_that_look_alike() {
    let mut server = server_with_ann();
    server.hello(EVE);
    assert_eq!(server.account_request(EVE, register("eve", "eve-password", 2)), Ok(()));
    let mut requests = [(ANN, 3, "backup"), (ANN, 4, "b\u{430}ckup"), (EVE, 5, "back\u{57d}p")].into_iter().peekable();
    while let Some((conn, key, label)) = requests.next() {
        let ask = AccountRequest::AddBot(KeySpec { label: label.into(), ..offer(key) }).into();
        let (now, input) = (server.now(), Input::Client(conn, Request::Account { id: key.into(), once: 0, ask }));
        // Nothing is persisted or applied until the last request has arrived.
        if requests.peek().is_some() { server.node.step(now, input) } else { server.step(input) }
    }
    server.run(2_000);
    assert_eq!([3, 4, 5].map(|key| server.has_key(key)), [true, true, false]);
    let is_told_to_retry =
        |it: &Effect| matches!(it, Effect::Reply(EVE, Response::Refused { id: 5, code: ErrorCode::Busy, .. }));
    assert!(server.effects.iter().any(is_told_to_retry), "{:?}", server.effects);
}

/// Opens a session whose key and secret repeat `key`.
fn open_session(server: &mut TestNode, conn: ConnId, name: &str, key: u8) -> SessionId {
    let open =
        Request::Open { name: name.into(), key: [key; 32], secret: [key; 16], lamport: Lamport(0), is_guess: false };
    server.step(Input::Client(conn, open));
    server.node.view.connections.get(conn).unwrap().bound.as_ref().unwrap().session
}

/// Lets another server forward operations that it has admitted before any of them was applied, and returns their outcomes.
fn forward_operations(server: &mut TestNode, session: SessionId, operations: Vec<Operation<'static>>) -> Vec<Outcome> {
    let stored = server.node.state().session(session).unwrap();
    let (first, mut last, mut commands) = (stored.last.next(), stored.last, Vec::new());
    for act in operations {
        last = last.next();
        let head = OperationHeader { session, seq: last, unacknowledged: first, lamport: Lamport(0) };
        let user = stored.name.shown.to_string().into();
        commands.push(command::encode(&Command::Act(SequencedOperation { head, user, act })));
    }
    let forward = PeerMessage::Forward { group: GroupId::ROOT, term: server.node.cluster().term(), commands };
    server.step(Input::Peer(ServerId::new("server2").unwrap(), forward));
    Vec::from_iter((first.0..=last.0).map(|seq| server.node.state().outcome(session, ClientSeq(seq)).unwrap().clone()))
}

#[test]
fn concurrent_requests_cannot_give_rooms_names_that_look_alike() {
    let mut server = server_with_ann();
    let ann = open_session(&mut server, ANN, "ann", 1);
    let forward = |server: &mut TestNode, operations| {
        let outcomes = forward_operations(server, ann, operations);
        Vec::from_iter(outcomes.iter().map(|it| *it == Outcome::Refused(ErrorCode::ConfusableName)))
    };
    let create = |name: &str| Operation::Create { room: name.into(), or_find: true };
    let private = |name: &str| Operation::Gather { name: Some(name.into()), people: Vec::new() };
    let names = ["ops", "\u{43e}ps", "ops", "db1", "dbl"].map(create).into();
    assert_eq!(forward(&mut server, names), [false, true, false, false, false]);
    // A rejection must not reveal a private room.
    assert_eq!(forward(&mut server, vec![private("pay"), create("p\u{430}y")]), [false, false]);
    assert_eq!(forward(&mut server, vec![create("web"), private("w\u{435}b")]), [false, true]);
    // The other server can also be behind this one.
    assert_eq!(forward(&mut server, vec![create("\u{43e}ps")]), [true]);

    let before = server.node.state();
    let [db1, dbl, ops, web, lobby] =
        ["db1", "dbl", "ops", "web", "lobby"].map(|it| before.room_named(None, it).unwrap().id);
    let rename = |room, to: &str| Operation::Change { room, change: crate::model::RoomChange::Name(to.into()) };
    let renames = vec![rename(db1, "cache"), rename(dbl, "c\u{430}che"), rename(db1, "cach\u{435}")];
    assert_eq!(forward(&mut server, renames), [false, true, false]);

    // A request for an existing name creates a room if an earlier command frees that name.
    assert_eq!(
        forward(&mut server, vec![create("ops"), rename(ops, "\u{43e}ps"), create("ops")]),
        [false, false, true]
    );
    assert_eq!(
        forward(&mut server, vec![rename(web, "www"), create("web"), create("w\u{435}b")]),
        [false, false, true]
    );
    // A rename without permission must not keep others from finding the room.
    server.hello(EVE);
    let guest = open_session(&mut server, EVE, "gus", 9);
    let outcomes = forward_operations(&mut server, guest, vec![rename(lobby, "l\u{43e}bby"), create("lobby")]);
    assert!(matches!(outcomes[..], [Outcome::Refused(_), Outcome::Room { created: false, .. }]), "{outcomes:?}");
}

#[test]
fn read_marker_that_cannot_be_stored_is_not_proposed_forever() {
    let mut server = server_with_ann();
    let audit = server.node.state().room_named(None, crate::chat::authorization::AUDIT_ROOM).unwrap().id;
    let deleted_account = AccountId(u64::MAX);
    server.node.read_markers.insert(server.now().tick, (false, deleted_account, audit), Seq(1));
    assert!(server.node.read_markers.deadline().is_some());
    server.run(10_000);
    assert_eq!(server.node.read_markers.deadline(), None);
}

#[test]
fn an_account_cannot_respell_its_name_to_look_like_another() {
    let mut server = server_with_ann();
    assert_eq!(
        server.pipeline(ANN, 0, vec![register("alice", "password", 2), register("aiice", "password", 3)]),
        [Ok(()); 2]
    );
    let check = |shown| server.node.view.confusables.check_user(server.node.state(), &Name::new(shown, "aiice"));
    assert_eq!(["aIice", "Aiice"].map(check), [Err(ErrorCode::ConfusableName), Ok(())]);
}

#[test]
fn cached_room_names_expire_when_a_key_moves_to_another_account() {
    let mut server = server_with_ann();
    assert_eq!(server.account_request(ANN, AccountRequest::Logout), Ok(()));
    let before = server.node.rooms_changed();
    assert_eq!(server.account_request(ANN, register("bob", "bob-password", 1)), Ok(()));
    assert!(server.node.rooms_changed() > before);
}

#[test]
fn repeating_a_registration_needs_the_same_password() {
    let requests = vec![register("ann", "ann-password", 1), register("ann", "other-password", 1)];
    assert_eq!(server_with_ann().pipeline(ANN, 0, requests), [Ok(()), Err(ErrorCode::WrongPassword)]);
}

#[test]
fn adding_an_existing_account_is_rate_limited_only_for_wrong_passwords() {
    let mut server = server_with_ann();
    server.step(Input::Client(ANN, Request::Identify { key: KeySecret(operator_key("test", None)) }));
    let mut add = |password: &str| {
        let request = AdminRequest::Add {
            name: "ann".into(),
            password: SecretString(password.into()),
            rank: AccountRole::Member,
        };
        server.account_request(ANN, AccountRequest::Administer(request))
    };
    assert!((0..500).all(|_| add("ann-password").is_ok()));
    assert!((0..50).any(|_| add("wrong-password") == Err(ErrorCode::TooManyTries)));
}
