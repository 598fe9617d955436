//! Derives the ticket that identifies a retried account change in the log.

use sha2::{Digest, Sha256};

use crate::chat::command::KeyId;
use crate::talk::{AccountAsk, AccountChange, AdminAsk};
use crate::wire::auth;

/// Scopes a client's retry key to its principal, the operation and the operation's target, so that no other request
/// can be mistaken for a retry. Tickets are stored in the log, so no password goes into one.
pub(super) fn ticket(once: u64, key: Option<KeyId>, is_operator: bool, request: &AccountAsk) -> u64 {
    let principal = match request {
        // These authenticate the connection, so a retry may arrive as another principal.
        AccountAsk::Login { key, .. } | AccountAsk::Register { key, .. } => (Some(auth::key_id(&key.secret.0)), false),
        _ => (key, is_operator),
    };
    let hash = Sha256::new()
        .chain_update(once.to_le_bytes())
        .chain_update(principal.0.unwrap_or_default().0)
        .chain_update([u8::from(principal.1)])
        .chain_update(operation(request))
        .finalize();
    u64::from_le_bytes(std::array::from_fn(|n| hash[n]))
}

/// Describes a request as hash input. Servers of different versions must produce the same strings.
fn operation(request: &AccountAsk) -> String {
    let number = |id: KeyId| u128::from_le_bytes(id.0);
    match request {
        AccountAsk::Whoami | AccountAsk::Keys { .. } => "query".to_string(),
        AccountAsk::Login { name, .. } => format!("login {name}"),
        AccountAsk::Register { name, .. } => format!("register {name}"),
        AccountAsk::Logout => "logout".to_string(),
        AccountAsk::Password { .. } => "password".to_string(),
        AccountAsk::AddKey(key) => format!("add-key {}", number(auth::key_id(&key.secret.0))),
        AccountAsk::RemoveKey { name, which } => format!("remove-key {name} {which}"),
        AccountAsk::Administer(request) => match request {
            AdminAsk::Accounts { .. } | AdminAsk::Invitations | AdminAsk::Bans => "query".to_string(),
            AdminAsk::Add { name, rank, .. } => format!("add {} {name}", rank.name()),
            AdminAsk::Change { name, change } => match change {
                AccountChange::Rank(rank) => format!("rank {} {name}", rank.name()),
                AccountChange::Suspended(is_suspended) => format!("suspend {is_suspended} {name}"),
                AccountChange::Password(_) => format!("set-password {name}"),
                AccountChange::PasswordAndRevoke(_) => format!("set-password-and-revoke {name}"),
                AccountChange::Deleted => format!("delete {name}"),
            },
            AdminAsk::Invite { code, .. } => format!("invite {}", number(auth::invitation_id(&code.0))),
            AdminAsk::Uninvite { which } => format!("uninvite {which}"),
            AdminAsk::Ban { network, .. } => format!("ban {network}"),
            AdminAsk::Unban { network } => format!("unban {network}"),
        },
    }
}
