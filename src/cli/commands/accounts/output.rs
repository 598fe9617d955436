//! Formats the responses to account requests as text or JSON.

use std::collections::BTreeMap;

use serde::Serialize;

use crate::cli::commands::json::to_json;
use crate::cli::commands::render::{columns, sanitize};
use crate::cli::commands::time::rfc3339;
use crate::config::Setting;
use crate::model::{
    AccountInfo, AccountResponse, BanInfo, IntegrationToken, InvitationInfo, KeyInfo, LinkedAccount, POST_SCOPE,
    Privacy, RoomHome, SettingInfo, TokenState, bot_label,
};
use crate::types::{RoomId, ServerId};

/// A key, and the user name of its bot if it has one.
pub(super) type KeyDetails = (KeyInfo, Option<String>);

/// Converts the list of a server that sends no details.
pub(super) fn without_details<T: Clone>(infos: &[T]) -> Vec<(T, Option<String>)> {
    infos.iter().map(|info| (info.clone(), None)).collect()
}

/// Formats a response, one line per entry. `summary` is the text for a response that only confirms success.
#[must_use]
pub fn format_response(response: &AccountResponse, summary: &str, json: bool) -> Vec<String> {
    match response {
        AccountResponse::Done if json => vec![to_json(&Done { done: summary })],
        AccountResponse::Done => vec![summary.to_string()],
        AccountResponse::Account(info) => accounts(std::slice::from_ref(info), json),
        AccountResponse::Accounts(infos, _) => accounts(infos, json),
        AccountResponse::Keys(infos) => keys(&without_details(infos), json),
        AccountResponse::KeyDetails(infos) => keys(infos, json),
        AccountResponse::Invitations(infos) => invitations(&without_details(infos), json),
        AccountResponse::InvitationDetails(infos) => invitations(infos, json),
        AccountResponse::Bans(infos) => bans(infos, json),
        // The commands that request these format them.
        AccountResponse::Destinations(_)
        | AccountResponse::Ownership(_)
        | AccountResponse::Identity(_)
        | AccountResponse::Taken(_) => Vec::new(),
        AccountResponse::Rooms(all, _) => format_rooms(all, json),
        AccountResponse::Settings(infos) => format_settings(infos, json),
    }
}

#[derive(Serialize)]
struct Done<'a> {
    done: &'a str,
}

fn time(ms: u64) -> Option<String> {
    (ms != 0).then(|| rfc3339(ms))
}

fn day(ms: u64) -> String {
    time(ms).map_or_else(|| "never".to_string(), |time| time.chars().take(10).collect())
}

fn accounts(infos: &[AccountInfo], json: bool) -> Vec<String> {
    #[derive(Serialize)]
    struct Account<'a> {
        name: &'a str,
        rank: &'static str,
        suspended: bool,
        password: bool,
        keys: u32,
        since: Option<String>,
    }
    if json {
        let account = |info: &AccountInfo| {
            let AccountInfo { name, rank, is_suspended: suspended, has_password: password, keys, since_ms } = info;
            to_json(&Account {
                name,
                rank: rank.name(),
                suspended: *suspended,
                password: *password,
                keys: *keys,
                since: time(*since_ms),
            })
        };
        return infos.iter().map(account).collect();
    }
    let row = |info: &AccountInfo| {
        let state = if info.is_suspended { "suspended" } else { info.rank.name() };
        let password = if info.has_password { "yes" } else { "no" };
        [sanitize(&info.name), state.to_string(), password.to_string(), info.keys.to_string(), day(info.since_ms)]
    };
    table(["NAME", "STATE", "PASSWORD", "KEYS", "SINCE"], infos.iter().map(row))
}

pub(super) fn linked_accounts(accounts: &[LinkedAccount], json: bool) -> Vec<String> {
    if json {
        return accounts.iter().map(to_json).collect();
    }
    let row = |it: &LinkedAccount| {
        let state = if it.suspended {
            "suspended"
        } else if it.administrator {
            "administrator"
        } else {
            "member"
        };
        [&it.name, state, &day(it.last_login.unwrap_or(0)), &it.subject, &it.issuer].map(sanitize)
    };
    table(["NAME", "STATE", "SIGN-ON", "SUBJECT", "ISSUER"], accounts.iter().map(row))
}

fn keys(infos: &[KeyDetails], json: bool) -> Vec<String> {
    if json {
        return infos.iter().map(|info| key_json(None, info)).collect();
    }
    // The server lists keys in the order of their hashes.
    let mut oldest_first = Vec::from_iter(infos);
    oldest_first.sort_by_key(|(info, _)| info.since_ms);
    table(["ID", "LABEL", "SCOPE", "ROOMS", "USED", "EXPIRES"], oldest_first.into_iter().map(key_row))
}

/// Formats keys with the name of their account and their creation time.
pub(super) fn keys_of_accounts(keys: &[(String, KeyDetails)], json: bool) -> Vec<String> {
    if json {
        return keys.iter().map(|(account, info)| key_json(Some(account), info)).collect();
    }
    let row = |(account, info): &(String, KeyDetails)| {
        let [id, label, scope, rooms, used, expires] = key_row(info);
        [sanitize(account), id, rfc3339(info.0.since_ms), label, scope, rooms, used, expires]
    };
    table(["ACCOUNT", "ID", "CREATED", "LABEL", "SCOPE", "ROOMS", "USED", "EXPIRES"], keys.iter().map(row))
}

fn key_json(account: Option<&str>, (info, bot): &KeyDetails) -> String {
    #[derive(Serialize)]
    struct Key<'a> {
        #[serde(skip_serializing_if = "Option::is_none")]
        account: Option<&'a str>,
        id: &'a str,
        label: &'a str,
        scope: &'static str,
        rooms: &'a [std::sync::Arc<str>],
        since: Option<String>,
        used: Option<String>,
        expires: Option<String>,
        own: bool,
        #[serde(skip_serializing_if = "Option::is_none")]
        user: Option<&'a str>,
    }
    to_json(&Key {
        account,
        id: &info.id,
        label: &info.label,
        scope: bot.as_ref().map_or(info.reach.scope.name(), |_| POST_SCOPE),
        rooms: &info.reach.rooms,
        since: time(info.since_ms),
        used: time(info.used_ms),
        expires: time(info.expires_ms),
        own: info.is_own,
        user: bot.as_deref(),
    })
}

fn key_row((info, bot): &KeyDetails) -> [String; 6] {
    let rooms = if info.reach.rooms.is_empty() { "all".to_string() } else { info.reach.rooms.join(",") };
    let suffix = if info.is_own { " (this one)" } else { "" };
    [
        info.id.clone(),
        sanitize(&info.label) + suffix,
        bot.as_ref().map_or(info.reach.scope.name(), |_| POST_SCOPE).to_string(),
        sanitize(&rooms),
        day(info.used_ms),
        day(info.expires_ms),
    ]
}

fn invitations(infos: &[(InvitationInfo, Option<String>)], json: bool) -> Vec<String> {
    #[derive(Serialize)]
    struct Invitation<'a> {
        id: &'a str,
        uses: u32,
        expires: Option<String>,
        #[serde(skip_serializing_if = "Option::is_none")]
        issuer: Option<&'a str>,
    }
    if json {
        let invitation = |(info, issuer): &(InvitationInfo, Option<String>)| {
            to_json(&Invitation {
                id: &info.id,
                uses: info.uses,
                expires: time(info.expires_ms),
                issuer: issuer.as_deref(),
            })
        };
        return infos.iter().map(invitation).collect();
    }
    let row = |(info, issuer): &(InvitationInfo, Option<String>)| {
        [info.id.clone(), info.uses.to_string(), day(info.expires_ms), sanitize(issuer.as_deref().unwrap_or("-"))]
    };
    table(["ID", "USES", "EXPIRES", "ISSUER"], infos.iter().map(row))
}

pub(super) fn integrations(tokens: &[IntegrationToken], json: bool) -> Vec<String> {
    if json {
        return tokens.iter().map(to_json).collect();
    }
    let minute =
        |ms: Option<u64>| ms.map_or_else(|| "-".to_string(), |ms| rfc3339(ms).chars().take(16).chain(['Z']).collect());
    let row = |token: &IntegrationToken| {
        let state = match token.state {
            TokenState::Active => "active",
            TokenState::Exposed => &format!("exposed ({})", token.recipient.as_deref().unwrap_or_default()),
            TokenState::Rotated => "rotated",
            TokenState::Suspended => "suspended",
            TokenState::Expired => "expired",
            TokenState::Revoked if token.key.is_empty() => "no token",
            TokenState::Revoked => "revoked",
        };
        let private = (token.private_rooms > 0).then(|| format!("{} private", token.private_rooms));
        let rooms = match Vec::from_iter(token.rooms.iter().cloned().chain(private)).join(",") {
            _ if token.state == TokenState::Revoked || token.key.is_empty() => "-".to_string(),
            rooms if rooms.is_empty() => "all".to_string(),
            rooms => rooms,
        };
        let (name, owner) =
            (bot_label(&token.name).unwrap_or(&token.name), token.owner.as_deref().unwrap_or("the team"));
        let [used, expires, rejected] = [token.used, token.expires, token.rejected].map(minute);
        [name, if token.key.is_empty() { "-" } else { &token.key }, owner, state, &rooms, &used, &expires, &rejected]
            .map(sanitize)
    };
    table(["NAME", "ID", "OWNER", "STATE", "ROOMS", "USED", "EXPIRES", "REJECTED"], tokens.iter().map(row))
}

fn bans(infos: &[BanInfo], json: bool) -> Vec<String> {
    #[derive(Serialize)]
    struct Ban {
        network: String,
        since: Option<String>,
        expires: Option<String>,
    }
    if json {
        let ban = |info: &BanInfo| {
            to_json(&Ban {
                network: info.network.to_string(),
                since: time(info.since_ms),
                expires: time(info.expires_ms),
            })
        };
        return infos.iter().map(ban).collect();
    }
    let row = |info: &BanInfo| [info.network.to_string(), day(info.since_ms), day(info.expires_ms)];
    table(["NETWORK", "SINCE", "EXPIRES"], infos.iter().map(row))
}

pub(super) fn table<const N: usize>(header: [&str; N], rows: impl Iterator<Item = [String; N]>) -> Vec<String> {
    let rows: Vec<[String; N]> = std::iter::once(header.map(str::to_string)).chain(rows).collect();
    columns(&rows).0
}

fn visibility(room: &RoomHome) -> &'static str {
    match room.privacy {
        Privacy::Everybody => "public",
        Privacy::Members => "private",
        Privacy::Direct => "direct",
    }
}

/// Formats rooms as a table, or as one JSON object per line.
pub(in crate::cli::commands) fn format_rooms(rooms: &[RoomHome], json: bool) -> Vec<String> {
    if json {
        let object = |room: &RoomHome| {
            let RoomHome { id, ref name, home, ordered_by, .. } = *room;
            to_json(&JsonRoom { name, home, ordered_by, visibility: visibility(room), id })
        };
        return rooms.iter().map(object).collect();
    }
    let server = |id: Option<ServerId>| id.map_or_else(|| "-".to_string(), |id| id.to_string());
    let rows =
        rooms.iter().map(|it| [sanitize(&it.name), server(it.home), server(it.ordered_by), visibility(it).into()]);
    let heading = ["ROOM", "HOME", "ORDERED BY", "VISIBILITY"].map(str::to_string);
    columns(&std::iter::once(heading).chain(rows).collect::<Vec<_>>()).0
}

#[derive(Serialize)]
struct JsonRoom<'a> {
    name: &'a str,
    home: Option<ServerId>,
    ordered_by: Option<ServerId>,
    visibility: &'static str,
    id: RoomId,
}

fn source(setting: &SettingInfo) -> &'static str {
    match setting.is_recorded {
        true => "log",
        false if Setting::log_only().any(|other| other.key() == setting.key) => "default",
        false => "file",
    }
}

/// Formats settings as a table, or as one JSON object per line.
pub(in crate::cli::commands) fn format_settings(settings: &[SettingInfo], json: bool) -> Vec<String> {
    if json {
        return settings.iter().map(|setting| to_json(&JsonSetting::of(setting))).collect();
    }
    let rows = settings.iter().map(|it| [sanitize(&it.key), sanitize(&it.value), source(it).to_string()]);
    columns(&std::iter::once(["KEY", "VALUE", "SOURCE"].map(str::to_string)).chain(rows).collect::<Vec<_>>()).0
}

#[derive(Serialize)]
struct JsonSetting<'a> {
    key: &'a str,
    value: &'a str,
    source: &'static str,
    exceptions: BTreeMap<&'a str, &'a str>,
}

impl<'a> JsonSetting<'a> {
    fn of(setting: &'a SettingInfo) -> JsonSetting<'a> {
        let exceptions = setting.exceptions.iter().map(|(server, value)| (server.as_str(), value.as_str())).collect();
        JsonSetting { key: &setting.key, value: &setting.value, source: source(setting), exceptions }
    }
}
