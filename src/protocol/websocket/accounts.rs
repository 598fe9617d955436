//! The JSON of the requests and responses that manage accounts, keys and invitations.

use std::sync::Arc;

use serde::{Deserialize, Serialize};

use crate::model::{
    AccountChange, AccountInfo, AccountResponse, AccountRole, DestinationList, IdentityResponse, InvitationInfo,
    KeyInfo, OwnershipResponse, POST_SCOPE, Scope, SecretString,
};

#[derive(Deserialize)]
#[serde(rename_all = "snake_case")]
pub(super) enum ChangeJson {
    Administrator(bool),
    Suspended(bool),
    Password(SecretString),
    PasswordOnly(SecretString),
    Deleted,
}

impl From<ChangeJson> for AccountChange {
    fn from(change: ChangeJson) -> AccountChange {
        match change {
            ChangeJson::Administrator(is_administrator) => AccountChange::Rank(role(is_administrator)),
            ChangeJson::Suspended(is_suspended) => AccountChange::Suspended(is_suspended),
            ChangeJson::Password(password) => AccountChange::PasswordAndRevoke(password),
            ChangeJson::PasswordOnly(password) => AccountChange::Password(password),
            ChangeJson::Deleted => AccountChange::Deleted,
        }
    }
}

pub(super) fn role(is_administrator: bool) -> AccountRole {
    if is_administrator { AccountRole::Administrator } else { AccountRole::Member }
}

pub(super) fn scope(name: &str) -> Result<Scope, String> {
    let scope = Scope::ALL.into_iter().find(|scope| scope.name() == name);
    scope.ok_or_else(|| format!("unknown scope {name:?}: use post, read, write or all"))
}

#[derive(Serialize)]
#[serde(tag = "type", rename_all = "snake_case")]
pub(super) enum AccountResponseJson<'a> {
    Account {
        id: u64,
        name: Option<&'a str>,
        administrator: bool,
    },
    Accounts {
        id: u64,
        accounts: Vec<AccountJson<'a>>,
        more: bool,
    },
    Keys {
        id: u64,
        keys: Vec<KeyJson<'a>>,
    },
    Invitations {
        id: u64,
        invitations: Vec<InvitationJson<'a>>,
    },
    Destinations {
        id: u64,
        #[serde(flatten)]
        list: &'a DestinationList,
    },
    Ownership {
        id: u64,
        #[serde(flatten)]
        response: &'a OwnershipResponse,
    },
    Identity {
        id: u64,
        #[serde(flatten)]
        response: &'a IdentityResponse,
    },
}

#[derive(Serialize)]
pub(super) struct AccountJson<'a> {
    name: &'a str,
    administrator: bool,
    suspended: bool,
    has_password: bool,
    keys: u32,
    since: u64,
}

#[derive(Serialize)]
pub(super) struct KeyJson<'a> {
    id: &'a str,
    label: &'a str,
    scope: &'a str,
    rooms: &'a [Arc<str>],
    since: u64,
    used: u64,
    until: u64,
    current: bool,
    #[serde(skip_serializing_if = "Option::is_none")]
    user: Option<&'a str>,
}

#[derive(Serialize)]
pub(super) struct InvitationJson<'a> {
    id: &'a str,
    uses: u32,
    until: u64,
    #[serde(skip_serializing_if = "Option::is_none")]
    issuer: Option<&'a str>,
}

impl<'a> AccountResponseJson<'a> {
    pub fn new(id: u64, response: &'a AccountResponse) -> AccountResponseJson<'a> {
        let is_administrator = |info: &AccountInfo| info.rank == AccountRole::Administrator;
        match response {
            AccountResponse::Account(info) => {
                AccountResponseJson::Account { id, name: Some(&info.name), administrator: is_administrator(info) }
            }
            AccountResponse::Accounts(page, more) => {
                let accounts = page.iter().map(|info| AccountJson {
                    name: &info.name,
                    administrator: is_administrator(info),
                    suspended: info.is_suspended,
                    has_password: info.has_password,
                    keys: info.keys,
                    since: info.since_ms,
                });
                AccountResponseJson::Accounts { id, accounts: accounts.collect(), more: *more }
            }
            AccountResponse::Keys(keys) => {
                AccountResponseJson::Keys { id, keys: keys.iter().map(|key| key_json(key, None)).collect() }
            }
            AccountResponse::KeyDetails(keys) => AccountResponseJson::Keys {
                id,
                keys: keys.iter().map(|(key, bot)| key_json(key, bot.as_deref())).collect(),
            },
            AccountResponse::Invitations(all) => AccountResponseJson::Invitations {
                id,
                invitations: all.iter().map(|it| invitation_json(it, None)).collect(),
            },
            AccountResponse::InvitationDetails(all) => {
                let all = all.iter().map(|(info, issuer)| invitation_json(info, issuer.as_deref()));
                AccountResponseJson::Invitations { id, invitations: all.collect() }
            }
            AccountResponse::Destinations(list) => AccountResponseJson::Destinations { id, list },
            AccountResponse::Ownership(response) => AccountResponseJson::Ownership { id, response },
            AccountResponse::Identity(response) => AccountResponseJson::Identity { id, response },
            // This protocol has no request that lists bans, settings or homes, or uses a take link.
            AccountResponse::Done
            | AccountResponse::Taken(_)
            | AccountResponse::Bans(_)
            | AccountResponse::Settings(_)
            | AccountResponse::Rooms(..) => AccountResponseJson::Account { id, name: None, administrator: false },
        }
    }
}

fn key_json<'a>(key: &'a KeyInfo, bot: Option<&'a str>) -> KeyJson<'a> {
    KeyJson {
        id: &key.id,
        label: &key.label,
        scope: bot.map_or(key.reach.scope.name(), |_| POST_SCOPE),
        rooms: &key.reach.rooms,
        since: key.since_ms,
        used: key.used_ms,
        until: key.expires_ms,
        current: key.is_own,
        user: bot,
    }
}

fn invitation_json<'a>(info: &'a InvitationInfo, issuer: Option<&'a str>) -> InvitationJson<'a> {
    InvitationJson { id: &info.id, uses: info.uses, until: info.expires_ms, issuer }
}
