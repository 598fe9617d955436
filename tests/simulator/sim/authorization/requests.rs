//! A record of the requests that clients have sent. The checks take passwords, credentials and intended rooms from this
//! record instead of trusting the log.

use std::collections::BTreeMap;

use syncnet::chat::command::KeyId;
use syncnet::model::{AccountChange, AccountRequest, AdminRequest, AuthMode};
use syncnet::protocol::wire::auth::key_id;
use syncnet::types::{LogIndex, RoomId};

use super::destinations::Link;
use super::identities::{Flow, Offer};
use super::model::{Credential, KeyNumber};

/// The size of the key pool. Numbers start at 1, because a secret of zeros means "no key".
pub const KEYS: KeyNumber = 16;

/// Who sent a request, and to which server.
#[derive(Clone, Debug)]
pub struct Sender {
    /// All credentials presented on the connection. For HTTP, only the credential of this request.
    pub credentials: Vec<Credential>,
    pub file_auth: AuthMode,
    /// The server's applied position when the request was sent.
    pub applied: LogIndex,
}

#[derive(Clone, Debug)]
pub enum Target {
    Id(RoomId),
    /// A room name, and the highest log position that any server had applied when the request was sent.
    Name(String, LogIndex),
}

/// A message or an edit.
#[derive(Clone, Debug)]
pub struct SentText {
    pub sender: Sender,
    pub target: Target,
    /// The replacement key, or an empty string if the message has none.
    pub replacement_key: String,
}

#[derive(Default)]
pub struct Requests {
    /// Whether clients also read and change the cluster-wide settings, and use `syncnetctl room`.
    pub includes_settings: bool,
    /// Whether monitors get cron schedules.
    pub includes_schedules: bool,
    /// Whether the names of rooms and bots often look alike.
    pub includes_look_alikes: bool,
    pub includes_files: bool,
    pub includes_bots: bool,
    pub includes_ownership: bool,
    pub includes_identities: bool,
    /// The logins at the identity provider that clients have started.
    pub flows: Vec<Flow>,
    pub offers: Vec<Offer>,
    pub accounts: Vec<(Sender, AccountRequest)>,
    /// For each invitation's code, the last entry after which it was valid.
    pub invitation_valid_at: BTreeMap<String, LogIndex>,
    /// The first attempts of the account requests, by their retry key.
    first_attempts: BTreeMap<u64, Vec<(Sender, AccountRequest)>>,
    /// The messages and edits that were sent, keyed by their text. Every text is unique.
    pub texts: BTreeMap<String, SentText>,
    pub links: Vec<Link>,
    /// The snoozes that scripts have sent, by their duration in milliseconds. Every duration is unique.
    pub snoozes: BTreeMap<u64, SentText>,
    /// The room that a client has just requested to rename, archive or delete.
    pub changing_room: Option<RoomId>,
}

impl Requests {
    /// Records an account request, and returns the earliest position from which its result may be. The workload reuses
    /// retry keys, and a retry gets the result of the first attempt.
    pub fn record_account_request(&mut self, sender: &Sender, once: u64, request: &AccountRequest) -> LogIndex {
        self.accounts.push((sender.clone(), request.clone()));
        let attempts = self.first_attempts.entry(once).or_default();
        let is_same_sender = |other: &Sender| other.credentials.iter().any(|it| sender.credentials.contains(it));
        let is_repeated = |(other, earlier): &&(Sender, AccountRequest)| match (earlier, request) {
            (AccountRequest::Login { name, key, .. }, AccountRequest::Login { name: again, key: offer, .. }) => {
                name.to_lowercase() == again.to_lowercase() && key.secret == offer.secret
            }
            (AccountRequest::AddKey(key), AccountRequest::AddKey(again))
            | (AccountRequest::AddBot(key), AccountRequest::AddBot(again)) => {
                key.secret == again.secret && is_same_sender(other)
            }
            _ => without_passwords(earlier) == without_passwords(request) && is_same_sender(other),
        };
        let first = attempts.iter().filter(|_| once != 0).find(is_repeated).map(|(other, _)| other.applied);
        if first.is_none() {
            attempts.push((sender.clone(), request.clone()));
        }
        first.map_or(sender.applied, |first| first.min(sender.applied))
    }
}

/// Clears the passwords of a change. They are never logged, so they cannot tell a retry from another request.
fn without_passwords(request: &AccountRequest) -> AccountRequest {
    let mut request = request.clone();
    match &mut request {
        AccountRequest::Password { old, new } => [old, new].into_iter().for_each(|it| it.0.clear()),
        AccountRequest::Register { password, .. }
        | AccountRequest::Administer(AdminRequest::Change {
            change: AccountChange::Password(password) | AccountChange::PasswordAndRevoke(password),
            ..
        }) => password.0.clear(),
        _ => {}
    }
    request
}

/// Finds the pool key that has this hash.
pub fn key_number(id: KeyId) -> Result<KeyNumber, String> {
    (1..=KeyNumber::MAX)
        .find(|number| key_id(&[*number; 32]) == id)
        .ok_or_else(|| format!("no client has the key {id:?}"))
}
