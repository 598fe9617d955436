//! Derives tickets. A ticket identifies an account change in the log, so that retries of the change are recognized.

use sha2::{Digest, Sha256};

use crate::chat::command::KeyId;
use crate::model::{AccountChange, AccountRequest, AdminRequest, IdentityRequest, OwnershipRequest, RoomRequest};
use crate::node::Caller;
use crate::protocol::wire::{self, auth};

/// Hashes a client's retry key together with the principal, the operation and its target, so that an unrelated request
/// cannot be mistaken for a retry. Passwords are left out because tickets are stored in the log.
pub(super) fn ticket(retry_key: u64, sender: Option<Caller>, request: &AccountRequest) -> u64 {
    let (key, is_operator) = match (request, sender) {
        // These requests authenticate the connection, so its principal may differ on a retry. Use the key in the
        // request instead.
        (AccountRequest::Login { key, .. } | AccountRequest::Register { key, .. }, _) => {
            (auth::key_id(&key.secret.0), false)
        }
        (AccountRequest::Ownership(OwnershipRequest::UseResetLink { .. }), _) => (KeyId::default(), false),
        (AccountRequest::Identity(request), _) if request.is_login() => (KeyId::default(), false),
        (_, Some(Caller::Key(key))) => (key, false),
        (_, Some(Caller::Operator | Caller::OperatorChannel)) => (KeyId::default(), true),
        (_, None) => (KeyId::default(), false),
    };
    let hash = Sha256::new()
        .chain_update(retry_key.to_le_bytes())
        .chain_update(key.0)
        .chain_update([u8::from(is_operator)])
        .chain_update(operation(request))
        .finalize();
    u64::from_le_bytes(std::array::from_fn(|n| hash[n]))
}

/// Describes a request as hash input. Servers of different versions must produce the same strings.
fn operation(request: &AccountRequest) -> String {
    let number = |id: KeyId| u128::from_le_bytes(id.0);
    match request {
        AccountRequest::Whoami
        | AccountRequest::Keys { .. }
        | AccountRequest::KeyDetails { .. }
        | AccountRequest::Identity(IdentityRequest::SsoStart { .. })
        | AccountRequest::Rooms(RoomRequest::List { .. }) => "query".to_string(),
        AccountRequest::Rooms(RoomRequest::Move { room, to }) => format!("move-room {to} {room}"),
        AccountRequest::Rooms(RoomRequest::Delete { room }) => format!("delete-room {room}"),
        AccountRequest::Destinations(request) => format!("destination {}", digest(request)),
        AccountRequest::Ownership(OwnershipRequest::UseResetLink { name, code, .. }) => {
            format!("use-reset-link {} {name}", number(auth::invitation_id(&code.0)))
        }
        AccountRequest::Ownership(request) => format!("ownership {}", digest(request)),
        AccountRequest::Identity(request) => format!("identity {}", digest(request)),
        AccountRequest::Login { name, .. } => format!("login {name}"),
        AccountRequest::Register { name, .. } => format!("register {name}"),
        AccountRequest::Logout => "logout".to_string(),
        AccountRequest::Password { .. } => "password".to_string(),
        AccountRequest::AddKey(key) => format!("add-key {}", number(auth::key_id(&key.secret.0))),
        AccountRequest::AddBot(key) => format!("add-bot {}", number(auth::key_id(&key.secret.0))),
        AccountRequest::RemoveKey { name, which } => format!("remove-key {name} {which}"),
        AccountRequest::Administer(request) => match request {
            AdminRequest::Accounts { .. }
            | AdminRequest::Invitations
            | AdminRequest::InvitationDetails
            | AdminRequest::Bans
            | AdminRequest::Settings { .. } => "query".to_string(),
            AdminRequest::Add { name, rank, .. } => format!("add {} {name}", rank.name()),
            AdminRequest::Change { name, change } => match change {
                AccountChange::Rank(rank) => format!("rank {} {name}", rank.name()),
                AccountChange::Suspended(is_suspended) => format!("suspend {is_suspended} {name}"),
                AccountChange::Password(_) => format!("set-password {name}"),
                AccountChange::PasswordAndRevoke(_) => format!("set-password-and-revoke {name}"),
                AccountChange::Deleted => format!("delete {name}"),
            },
            AdminRequest::Invite { code, .. } => format!("invite {}", number(auth::invitation_id(&code.0))),
            AdminRequest::Uninvite { which } => format!("uninvite {which}"),
            AdminRequest::Ban { network, .. } => format!("ban {network}"),
            AdminRequest::Unban { network } => format!("unban {network}"),
            AdminRequest::ResetTime { .. } => "reset-time".to_string(),
            AdminRequest::Configure { key, value, .. } => format!("configure {key} {value}"),
        },
    }
}

fn digest(request: &impl serde::Serialize) -> String {
    let mut bytes = Vec::new();
    wire::encode(request, &mut bytes);
    hex::encode(Sha256::digest(bytes))
}
