//! The accounts, tokens and guests of the workload.

use syncnet::model::{
    AccountRequest, AccountRole, AdminRequest, KeySecret, KeySpec, Request, Response, Scope, SecretString, TokenScope,
};
use syncnet::protocol::wire::auth::{key_id, operator_key};

use super::EDIT_WINDOW_MS;
use crate::sim::alerts::connection::Connection;
use crate::sim::world::World;

/// The accounts that write and read. The first owns the public rooms, and the first two have a direct message.
pub const ACCOUNTS: [&str; 3] = ["ann", "bob", "eve"];
/// An account that only logs in, each time with a new key.
pub const TRAVELER: &str = "tom";
pub const TRAVELER_TOKEN: KeySecret = KeySecret([21; 32]);
/// The user name that changes hands.
pub const SHARED_NAME: &str = "gus";

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Kind {
    Login,
    Token(Scope),
    Bot,
    Guest,
}

#[derive(Debug, PartialEq, Eq)]
pub struct Principal {
    pub name: &'static str,
    /// The secret of the key is this byte, repeated.
    pub key: u8,
    /// An index into `ACCOUNTS`.
    pub account: Option<usize>,
    pub kind: Kind,
}

/// Starts with a login of each of the `ACCOUNTS`.
pub static PRINCIPALS: [Principal; 11] = [
    Principal { name: "ann", key: 1, account: Some(0), kind: Kind::Login },
    Principal { name: "bob", key: 2, account: Some(1), kind: Kind::Login },
    Principal { name: "eve", key: 3, account: Some(2), kind: Kind::Login },
    Principal { name: "bob", key: 4, account: Some(1), kind: Kind::Token(Scope::Write) },
    Principal { name: "eve", key: 5, account: Some(2), kind: Kind::Token(Scope::All) },
    Principal { name: "ci", key: 6, account: Some(2), kind: Kind::Bot },
    Principal { name: "evie", key: 3, account: Some(2), kind: Kind::Login },
    Principal { name: SHARED_NAME, key: 2, account: Some(1), kind: Kind::Login },
    Principal { name: SHARED_NAME, key: 7, account: None, kind: Kind::Guest },
    Principal { name: SHARED_NAME, key: 8, account: None, kind: Kind::Guest },
    Principal { name: "cron", key: 9, account: None, kind: Kind::Guest },
];

impl Principal {
    pub fn secret(&self) -> KeySecret {
        KeySecret([self.key; 32])
    }

    /// Identifies the user whose share of a table the principal uses.
    pub fn user(&self) -> u8 {
        self.account.map_or(self.key, |account| PRINCIPALS[account].key)
    }

    /// Identifies whose messages the principal can replace.
    pub fn author(&self) -> u8 {
        if self.kind == Kind::Bot { self.key } else { self.user() }
    }

    /// Returns whether the principal edits and deletes the messages of `author` as its own.
    pub fn controls(&self, author: &Principal) -> bool {
        matches!(self.kind, Kind::Login | Kind::Token(_)) && self.account == author.account
    }

    pub fn has_full_scope(&self) -> bool {
        matches!(self.kind, Kind::Login | Kind::Token(Scope::All))
    }
}

/// Returns the user that occurs most often. Servers break a tie by id, with accounts before guests.
pub fn heaviest_user(users: impl Iterator<Item = u8> + Clone) -> Option<u8> {
    users.clone().max_by_key(|user| {
        let guest = (usize::from(*user) > ACCOUNTS.len()).then(|| key_id(&[*user; 32]));
        (users.clone().filter(|other| other == user).count(), guest, *user)
    })
}

fn password(name: &str) -> SecretString {
    SecretString(format!("password of {name}"))
}

pub fn login(name: &str, secret: KeySecret) -> AccountRequest {
    let key = KeySpec { secret, label: "browser".to_string(), ..KeySpec::default() };
    AccountRequest::Login { name: name.to_string(), password: password(name), key }
}

fn token(secret: KeySecret, label: &str, scope: Scope) -> KeySpec {
    KeySpec { secret, label: label.to_string(), reach: TokenScope { scope, rooms: Vec::new() }, expires_ms: 0 }
}

fn operator(world: &World) -> KeySecret {
    KeySecret(operator_key(&world.plan.config.name, world.plan.config.secrets.first()))
}

fn call(world: &mut World, key: KeySecret, ask: AccountRequest) -> Result<(), String> {
    let connection = Connection::open(world, 0, key);
    let response = connection.call(world, Request::Account { id: 1, once: connection.id.0, ask: ask.into() })?;
    ensure!(matches!(response, Response::Account { .. }), "cannot set up the accounts: {response:?}");
    connection.close(world);
    Ok(())
}

fn add_account(world: &mut World, name: &str, key: KeySecret) -> Result<(), String> {
    let add = AdminRequest::Add { name: name.to_string(), password: password(name), rank: AccountRole::Member };
    call(world, operator(world), AccountRequest::Administer(add))?;
    call(world, key, login(name, key))
}

/// Creates another account, and returns its key. The cluster must be free of faults.
pub fn add_newcomer(world: &mut World, number: u8) -> Result<KeySecret, String> {
    let key = KeySecret([30 + number; 32]);
    add_account(world, &format!("new{number}"), key).map(|()| key)
}

/// Creates the accounts and their keys, and shortens the edit window. The cluster must be free of faults.
pub fn set_up(world: &mut World) -> Result<(), String> {
    let first_login = KeySecret([20; 32]);
    let logins = ACCOUNTS.into_iter().zip(PRINCIPALS.iter().map(Principal::secret));
    for (name, key) in logins.chain([(TRAVELER, first_login)]) {
        add_account(world, name, key)?;
    }
    call(world, first_login, AccountRequest::AddKey(token(TRAVELER_TOKEN, "script", Scope::All)))?;
    for principal in &PRINCIPALS {
        let request = match principal.kind {
            Kind::Token(scope) => AccountRequest::AddKey(token(principal.secret(), "script", scope)),
            Kind::Bot => AccountRequest::AddBot(token(principal.secret(), principal.name, Scope::Write)),
            Kind::Login | Kind::Guest => continue,
        };
        call(world, KeySecret([principal.user(); 32]), request)?;
    }
    let (key, value) = ("chat.edit_window".to_string(), format!("{}s", EDIT_WINDOW_MS / 1_000));
    call(world, operator(world), AccountRequest::Administer(AdminRequest::Configure { key, value, force: false }))
}
