//! Logins, registrations and tokens on a single server, with password hashing under the test's control.

use super::*;
use crate::chat::command::PasswordHash;
use crate::talk::{AccountAsk, Hidden, KeyOffer, KeySecret};
use crate::wire::auth::key_id;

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
