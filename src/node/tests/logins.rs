//! Logins, registrations and tokens on a single server, with password hashing under the test's control.

use super::*;
use crate::chat::command::PasswordHash;
use crate::talk::{AccountAsk, AccountChange, AdminAsk, Hidden, KeyOffer, KeySecret, Rank};
use crate::wire::auth::{key_id, operator_key};

fn offer(key: u8) -> KeyOffer {
    KeyOffer { secret: KeySecret([key; 32]), label: "test".into(), ..KeyOffer::default() }
}

fn register(name: &str, password: &str, key: u8) -> AccountAsk {
    let (password, invitation) = (Hidden(password.into()), Hidden::default());
    AccountAsk::Register { name: name.into(), password, key: offer(key), invitation }
}

fn login(name: &str, password: &str, key: u8) -> AccountAsk {
    AccountAsk::Login { name: name.into(), password: Hidden(password.into()), key: offer(key) }
}

impl Alone {
    /// Sends requests that share a retry key, then completes their hash jobs. Returns the results in request order.
    fn pipeline(&mut self, conn: ConnId, once: u64, requests: Vec<AccountAsk>) -> Vec<Result<(), Code>> {
        self.effects.clear();
        for (id, request) in (1..).zip(requests) {
            self.step(Input::Client(conn, Ask::Account { id, once, ask: request.into() }));
        }
        self.run(0);
        let mut results = BTreeMap::new();
        while !self.effects.is_empty() {
            match self.effects.remove(0) {
                Effect::Hash(job, HashJob { check, make }) => {
                    let hash = |password: Hidden| PasswordHash(password.0.into());
                    let is_right = check.is_none_or(|(password, stored)| Some(hash(password)) == stored);
                    self.step(Input::Hashed(job, Hashed { is_right, made: make.map(hash) }));
                }
                Effect::Reply(_, Answer::Account { id, .. }) => assert_eq!(results.insert(id, Ok(())), None),
                Effect::Reply(_, Answer::Refused { id, code, .. }) => assert_eq!(results.insert(id, Err(code)), None),
                _ => {}
            }
        }
        results.into_values().collect()
    }

    fn account_request(&mut self, conn: ConnId, request: AccountAsk) -> Result<(), Code> {
        self.pipeline(conn, 0, vec![request])[0]
    }

    fn has_key(&self, key: u8) -> bool {
        self.node.state().accounts().key(&key_id(&[key; 32])).is_some()
    }
}

/// Returns a server on which `ann` is registered with key 1, on the connection `ANN`.
fn server_with_ann() -> Alone {
    let mut server = Alone::new(Retention::Forever);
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
    assert_eq!(results, [Ok(()), Err(Code::WrongPassword)]);
    assert!(!server.has_key(3));
}

const OPERATOR: ConnId = ConnId(3);

impl Alone {
    fn administer(&mut self, request: AdminAsk) -> Result<(), Code> {
        self.hello(OPERATOR);
        self.step(Input::Client(OPERATOR, Ask::Identify { key: KeySecret(operator_key("test", None)) }));
        self.account_request(OPERATOR, AccountAsk::Administer(request))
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
    assert_eq!(server.pipeline(EVE, 7, vec![login("ann", "wrong-password", 3)]), [Err(Code::WrongPassword)]);
    for conn in [EVE, ANN, ANN] {
        assert_eq!(server.pipeline(conn, 7, vec![AccountAsk::Logout]), [Ok(())]);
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
            u32::from(server.account_request(EVE, login("ann", "wrong-password", 3)) == Err(Code::WrongPassword));
        assert!(server.account_request(EVE, register("ann", "eve-password", 2)).is_err());
    }
    assert_eq!(checked, 10);
}

#[test]
fn registrations_do_not_lock_their_network_out() {
    let mut server = server_with_ann();
    server.connect_from(EVE, 9);
    let results = server.pipeline(EVE, 0, (10..30).map(|n| register(&format!("user{n}"), "a-password", n)).collect());
    assert_eq!((results[0], results[19]), (Ok(()), Err(Code::TooFast)));
    assert_eq!(server.account_request(EVE, login("ann", "ann-password", 3)), Ok(()));
}

#[test]
fn one_network_cannot_fill_the_hash_queue() {
    let mut server = server_with_ann();
    server.connect_from(EVE, 9);
    for id in 0..100 {
        server.step(Input::Client(EVE, Ask::Account { id, once: 7, ask: register("eve", "eve-password", 2).into() }));
    }
    assert_eq!(server.effects.iter().filter(|effect| matches!(effect, Effect::Hash(..))).count(), 48);
    assert_eq!(server.account_request(ANN, login("ann", "ann-password", 3)), Ok(()));
}

#[test]
fn adding_an_existing_account_succeeds_only_as_a_repeat() {
    let mut server = server_with_ann();
    let mut add = |name: &str, password: &str, rank| {
        server.administer(AdminAsk::Add { name: name.into(), password: Hidden(password.into()), rank })
    };
    for password in ["", "root-password"] {
        assert_eq!(
            [Rank::Member, Rank::Administrator].map(|rank| add("ann", password, rank)),
            [Err(Code::NameOwned); 2]
        );
        let name = format!("root{}", password.len());
        assert_eq!([(); 2].map(|()| add(&name, password, Rank::Administrator)), [Ok(()); 2]);
    }
    assert_eq!(server.node.state().accounts().named("ann").unwrap().rank, Rank::Member);
}

#[test]
fn a_token_cannot_set_its_accounts_password_without_the_old_one() {
    let mut server = server_with_ann();
    server.account_request(ANN, AccountAsk::AddKey(offer(2))).unwrap();
    let change = AccountChange::Password(Hidden::default());
    server.administer(AdminAsk::Change { name: "ann".into(), change }).unwrap();
    server.hello(EVE);
    server.step(Input::Client(EVE, Ask::Identify { key: offer(2).secret }));
    let set = AccountAsk::Password { old: Hidden::default(), new: Hidden("new-password".into()) };
    assert_eq!(server.account_request(EVE, set.clone()), Err(Code::NotPermitted));
    assert_eq!(server.account_request(ANN, set), Ok(()));

    let change = |change| AdminAsk::Change { name: "ann".into(), change };
    server.administer(change(AccountChange::Rank(Rank::Administrator))).unwrap();
    let reset = AccountAsk::Administer(change(AccountChange::Password(Hidden("eve-password".into()))));
    assert_eq!(server.account_request(EVE, reset), Err(Code::NotPermitted));
}

#[test]
fn confusable_and_reserved_names_are_rejected() {
    let mut server = server_with_ann();
    server.hello(EVE);
    let cyrillic = "\u{430}nn";
    for name in [cyrillic, "\u{391}NN", "ann:", "@ann", "*", "alertmanager", "A1ertmanager+", "web"] {
        assert_eq!(server.account_request(EVE, register(name, "eve-password", 2)), Err(Code::ConfusableName), "{name}");
    }
    let open = Ask::Open { name: cyrillic.into(), key: [9; 32], secret: [9; 16], lamport: Lamport(0), is_guess: false };
    server.step(Input::Client(EVE, open));
    let is_rejection =
        |effect: &_| matches!(effect, Effect::Reply(_, Answer::OpenRefused { code: Code::ConfusableName, .. }));
    assert!(server.effects.iter().any(is_rejection), "a guest's name");
    let create = |room: &str| {
        server.node.confusables.check(server.node.state(), || None, &Act::Create { room: room.into(), or_find: true })
    };
    assert_eq!(["l\u{43e}bby", "lobby", "1obby"].map(create), [Err(Code::ConfusableName), Ok(()), Ok(())]);

    server.administer(AdminAsk::Change { name: "ann".into(), change: AccountChange::Deleted }).unwrap();
    for (key, name) in (10..).zip([cyrillic, "anna", "änn", "иван", "李明"]) {
        assert_eq!(server.account_request(EVE, register(name, "eve-password", key)), Ok(()), "{name}");
    }
}

#[test]
fn read_marker_that_cannot_be_stored_is_not_proposed_forever() {
    let mut server = server_with_ann();
    let audit = server.node.state().room_named(None, crate::chat::rights::RECORD).unwrap().id;
    let deleted_account = AccountId(u64::MAX);
    server.node.marks.insert((deleted_account, audit), Seq(1));
    server.node.marks_at = Some(server.now().tick);
    server.run(10_000);
    assert_eq!(server.node.marks_at, None);
}

#[test]
fn an_account_cannot_respell_its_name_to_look_like_another() {
    let mut server = server_with_ann();
    assert_eq!(
        server.pipeline(ANN, 0, vec![register("alice", "password", 2), register("aiice", "password", 3)]),
        [Ok(()); 2]
    );
    let check = |shown| server.node.confusables.check_user(server.node.state(), &Name::new(shown, "aiice"));
    assert_eq!(["aIice", "Aiice"].map(check), [Err(Code::ConfusableName), Ok(())]);
}

#[test]
fn cached_room_names_expire_when_a_key_moves_to_another_account() {
    let mut server = server_with_ann();
    assert_eq!(server.account_request(ANN, AccountAsk::Logout), Ok(()));
    let before = server.node.rooms_changed();
    assert_eq!(server.account_request(ANN, register("bob", "bob-password", 1)), Ok(()));
    assert!(server.node.rooms_changed() > before);
}

#[test]
fn repeating_a_registration_needs_the_same_password() {
    let requests = vec![register("ann", "ann-password", 1), register("ann", "other-password", 1)];
    assert_eq!(server_with_ann().pipeline(ANN, 0, requests), [Ok(()), Err(Code::WrongPassword)]);
}

#[test]
fn adding_an_existing_account_is_rate_limited_only_for_wrong_passwords() {
    let mut server = server_with_ann();
    server.step(Input::Client(ANN, Ask::Identify { key: KeySecret(operator_key("test", None)) }));
    let mut add = |password: &str| {
        let request = AdminAsk::Add { name: "ann".into(), password: Hidden(password.into()), rank: Rank::Member };
        server.account_request(ANN, AccountAsk::Administer(request))
    };
    assert!((0..500).all(|_| add("ann-password").is_ok()));
    assert!((0..50).any(|_| add("wrong-password") == Err(Code::TooManyTries)));
}
