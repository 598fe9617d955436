//! The account commands of `syncnet` and `syncnetctl`: builds the request and formats the response as text or JSON.

mod administration;
mod invitation;
mod login;
mod own;

pub use administration::administer;
pub use own::run_own;

use std::io::{self, Read};
use std::path::Path;
use std::time::Duration;

use serde::Serialize;

use super::EXIT_REJECTED;
use super::json::to_json;
use super::render::{columns, sanitize};
use super::requester::{Failure, Requester};
use super::time::{now_ms, rfc3339};
use crate::cli::args::accounts::{AccountCommand, AdminCommand, PasswordSource};
use crate::client::core::calls::{Event, Options, Query, user_name};
use crate::client::key;
use crate::limits;
use crate::model::{
    AccountChange, AccountInfo, AccountRequest, AccountResponse, AdminRequest, BanInfo, InvitationInfo, KeyInfo,
    KeySecret, KeySpec, SecretString, TokenScope,
};
use crate::tls::trust::TlsConnector;

const DAY_MS: u64 = 24 * 3_600_000;

/// Sends one account request, failing over to other servers if necessary.
///
/// # Errors
/// Returns the exit code and message if the request is rejected or times out.
pub fn send_request(
    options: Options,
    trust: TlsConnector,
    request: AccountRequest,
    timeout: Option<Duration>,
) -> Result<AccountResponse, Failure> {
    match Requester::start(options, trust, timeout)?.query(Query::Account(request))? {
        Event::Account { told: response, .. } => Ok(response),
        _ => Err((EXIT_REJECTED, "unexpected response from the server".to_string())),
    }
}

/// Verifies that the client's token is valid. Without this check, a cluster that allows guests would accept an invalid
/// token, and the client would post as a guest instead of as the token's account.
///
/// # Errors
/// Returns the exit code and message if the token is invalid or cannot be checked.
pub fn check_token(options: &Options, trust: &TlsConnector, timeout: Option<Duration>) -> Result<(), Failure> {
    let options = Options { name: String::new(), is_guess: true, shows_key: true, ..options.clone() };
    for delay in limits::CLIENT_TOKEN_RETRIES.map(Some).into_iter().chain([None]) {
        match (send_request(options.clone(), trust.clone(), AccountRequest::Whoami, timeout), delay) {
            (Err((super::EXIT_AUTH, _)), Some(delay)) => std::thread::sleep(Duration::from_micros(delay.0)),
            (Err((super::EXIT_AUTH, _)), None) => break,
            (other, _) => return other.map(|_| ()),
        }
    }
    let text = "the token in SYNCNET_TOKEN or the key file is not valid: it was revoked or has expired, or its account is suspended";
    Err((super::EXIT_AUTH, text.to_string()))
}

/// Fetches all accounts, page by page.
///
/// # Errors
/// Returns the exit code and message of the first request that fails.
pub fn list_accounts(
    options: &Options,
    trust: &TlsConnector,
    timeout: Option<Duration>,
) -> Result<AccountResponse, Failure> {
    let mut accounts = Vec::new();
    loop {
        let after =
            accounts.last().map_or_else(String::new, |last: &AccountInfo| user_name(&last.name).folded.to_string());
        match send_request(
            options.clone(),
            trust.clone(),
            AccountRequest::Administer(AdminRequest::Accounts { after }),
            timeout,
        )? {
            AccountResponse::Accounts(page, more) => {
                let is_last = !more || page.is_empty();
                accounts.extend(page);
                if is_last {
                    return Ok(AccountResponse::Accounts(accounts, false));
                }
            }
            other => return Ok(other),
        }
    }
}

/// Builds the request for a command on the user's own account, and the text to print on success.
///
/// # Errors
/// Fails if the name is missing or the password cannot be read.
pub fn account_request(
    command: AccountCommand,
    key: KeySecret,
    user: Option<&str>,
    machine: &str,
) -> Result<(AccountRequest, String), Failure> {
    Ok(match command {
        AccountCommand::Login { name, is_new, invitation, label, password } => {
            let name = name.or_else(|| user.map(str::to_string));
            let name =
                name.ok_or((super::EXIT_USAGE, "no account name given: run `syncnet login NAME`".to_string()))?;
            let label =
                label.unwrap_or_else(|| if machine.is_empty() { "login".to_string() } else { machine.to_string() });
            let key = KeySpec { secret: key, label, ..KeySpec::default() };
            let password = read_password(password.as_deref(), &format!("Password for {}: ", sanitize(&name)), is_new)?;
            if is_new {
                let summary = format!("created account {} and logged in on this machine", sanitize(&name));
                (AccountRequest::Register { name, password, key, invitation: SecretString(invitation) }, summary)
            } else {
                let summary = format!("logged in as {} on this machine", sanitize(&name));
                (AccountRequest::Login { name, password, key }, summary)
            }
        }
        AccountCommand::Logout => (AccountRequest::Logout, "logged out".to_string()),
        AccountCommand::Password { password } => {
            let [old, new] = match password {
                Some(file) => {
                    let text = read_password_file(&file)?;
                    let mut lines = text.lines().map(|line| SecretString(line.to_string()));
                    [lines.next().unwrap_or_default(), lines.next().unwrap_or_default()]
                }
                // `SYNCNET_PASSWORD` can only supply the current password.
                None => [read_password(None, "Old password: ", false)?, prompt_password("New password: ", true)?],
            };
            let summary = "password changed; existing logins and tokens stay valid: \
                        see `syncnet token list` and `syncnet token revoke`";
            (AccountRequest::Password { old, new }, summary.to_string())
        }
        AccountCommand::NewToken { label, scope, rooms, days } => {
            let secret = KeySecret(key::random());
            let token_scope = TokenScope { scope, rooms: rooms.iter().map(|room| room.as_str().into()).collect() };
            let expires_ms = days.map_or(0, |days| now_ms() + days * DAY_MS);
            (AccountRequest::AddKey(KeySpec { secret, label, reach: token_scope, expires_ms }), secret.token())
        }
        AccountCommand::Tokens => (AccountRequest::Keys { name: String::new() }, String::new()),
        AccountCommand::Revoke { which } => {
            (AccountRequest::RemoveKey { name: String::new(), which }, "revoked".to_string())
        }
    })
}

/// Builds the request for an administration command, and the text to print on success. Returns `None` for commands that
/// are not a single request: `Audit`, which reads the audit log like a room, and `AllKeys` (see [`administer`]).
///
/// # Errors
/// Fails if the password cannot be read.
pub fn admin_request(command: AdminCommand) -> Result<Option<(AccountRequest, String)>, Failure> {
    let get_password = |password: PasswordSource, name: &str| match password {
        PasswordSource::Asked => read_password(None, &format!("Password for {}: ", sanitize(name)), true),
        PasswordSource::File(file) => read_password(Some(&file), "", false),
    };
    let change = |name: String, change, summary: &str| {
        let summary = format!("{} {summary}", sanitize(&name));
        (AdminRequest::Change { name, change }, summary)
    };
    let reset = |password: &SecretString| if password.0.is_empty() { "has no password" } else { "has a new password" };
    let expiry = |days: Option<u64>| days.map_or(0, |days| now_ms() + days * DAY_MS);
    let (request, summary) = match command {
        AdminCommand::Users => (AdminRequest::Accounts { after: String::new() }, String::new()),
        AdminCommand::Add { name, rank, password } => {
            let summary = format!("account {} is ready ({})", sanitize(&name), rank.name());
            let password = get_password(password, &name)?;
            (AdminRequest::Add { name, password, rank }, summary)
        }
        AdminCommand::Suspend { name, is_suspended } => {
            let summary = if is_suspended { "is suspended" } else { "is no longer suspended" };
            change(name, AccountChange::Suspended(is_suspended), summary)
        }
        AdminCommand::Rank { name, rank } => {
            change(name, AccountChange::Rank(rank), &format!("now has the role {}", rank.name()))
        }
        AdminCommand::Password { name, password } => {
            let password = get_password(password, &name)?;
            let summary =
                format!("{}; existing logins and tokens stay valid (--revoke-keys revokes them)", reset(&password));
            change(name, AccountChange::Password(password), &summary)
        }
        AdminCommand::PasswordAndRevoke { name, password } => {
            let password = get_password(password, &name)?;
            let summary = format!(
                "{}; all logins and tokens are revoked. \
                        If a key file may have leaked, delete it before you log in again",
                reset(&password)
            );
            change(name, AccountChange::PasswordAndRevoke(password), &summary)
        }
        AdminCommand::Delete { name } => change(name, AccountChange::Deleted, "was deleted"),
        AdminCommand::Invite { uses, days } => {
            let code = invitation_code();
            (AdminRequest::Invite { code: SecretString(code.clone()), uses, expires_ms: expiry(Some(days)) }, code)
        }
        AdminCommand::Invitations => (AdminRequest::Invitations, String::new()),
        AdminCommand::Uninvite { which } => (AdminRequest::Uninvite { which }, "revoked".to_string()),
        AdminCommand::Ban { network, days } => {
            (AdminRequest::Ban { network, expires_ms: expiry(days) }, format!("banned {network}"))
        }
        AdminCommand::Bans => (AdminRequest::Bans, String::new()),
        AdminCommand::Unban { network } => (AdminRequest::Unban { network }, format!("lifted the ban on {network}")),
        AdminCommand::Keys { name } => return Ok(Some((AccountRequest::Keys { name }, String::new()))),
        AdminCommand::Revoke { name, which } => {
            return Ok(Some((AccountRequest::RemoveKey { name, which }, "revoked".to_string())));
        }
        AdminCommand::Audit { .. } | AdminCommand::AllKeys => return Ok(None),
    };
    Ok(Some((AccountRequest::Administer(request), summary)))
}

/// Reads a password from a file, the environment or a prompt, in that order of preference.
fn read_password(file: Option<&Path>, prompt: &str, is_new: bool) -> Result<SecretString, Failure> {
    if let Some(file) = file {
        let text = read_password_file(file)?;
        return Ok(SecretString(text.lines().next().unwrap_or_default().to_string()));
    }
    if let Ok(password) = std::env::var("SYNCNET_PASSWORD")
        && !password.is_empty()
    {
        return Ok(SecretString(password));
    }
    prompt_password(prompt, is_new)
}

/// Prompts for a password, twice if it is a new one.
fn prompt_password(prompt: &str, is_new: bool) -> Result<SecretString, Failure> {
    let read_input = |prompt: &str| {
        rpassword::prompt_password(prompt).map_err(|error| {
            let text = format!("cannot prompt for a password ({error}): use --password-file or set SYNCNET_PASSWORD");
            (super::EXIT_USAGE, text)
        })
    };
    let password = read_input(prompt)?;
    if is_new && read_input("Confirm password: ")? != password {
        return Err((super::EXIT_USAGE, "the passwords do not match; try again".to_string()));
    }
    Ok(SecretString(password))
}

/// Reads a password file, accepting the encodings that common editors produce.
fn read_password_file(file: &Path) -> Result<String, Failure> {
    let to_failure =
        |error: io::Error| (super::EXIT_USAGE, format!("{}: cannot read the password: {error}", file.display()));
    let mut bytes = Vec::new();
    if file == Path::new("-") {
        io::stdin().lock().take(4096).read_to_end(&mut bytes).map_err(to_failure)?;
    } else {
        std::fs::File::open(file).and_then(|file| file.take(4096).read_to_end(&mut bytes)).map_err(to_failure)?;
    }
    let text = crate::config::decode_utf8(bytes, file).map_err(|error| (super::EXIT_USAGE, error.to_string()))?;
    // Some editors start every file with a byte-order mark.
    Ok(text.strip_prefix('\u{FEFF}').unwrap_or(&text).to_string())
}

/// Generates an invitation code of 16 letters and digits (80 bits), avoiding easily confused characters.
fn invitation_code() -> String {
    const LETTERS: &[u8; 32] = b"ABCDEFGHJKLMNPQRSTUVWXYZ23456789";
    let letters: Vec<char> =
        key::random().iter().take(16).map(|byte| char::from(LETTERS[usize::from(byte % 32)])).collect();
    letters.chunks(4).map(String::from_iter).collect::<Vec<_>>().join("-")
}

/// Formats a response, one line per entry. `summary` is the text for a response that only confirms success.
#[must_use]
pub fn format_response(response: &AccountResponse, summary: &str, json: bool) -> Vec<String> {
    match response {
        AccountResponse::Done if json => vec![to_json(&Done { done: summary })],
        AccountResponse::Done => vec![summary.to_string()],
        AccountResponse::Account(info) => accounts(std::slice::from_ref(info), json),
        AccountResponse::Accounts(infos, _) => accounts(infos, json),
        AccountResponse::Keys(infos) => keys(infos, json),
        AccountResponse::Invitations(infos) => invitations(infos, json),
        AccountResponse::Bans(infos) => bans(infos, json),
        AccountResponse::Rooms(rooms, _) => super::rooms::format_all(rooms, json),
        AccountResponse::Settings(infos) => super::settings::format_all(infos, json),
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

fn keys(infos: &[KeyInfo], json: bool) -> Vec<String> {
    if json {
        return infos.iter().map(|info| key_json(None, info)).collect();
    }
    table(["ID", "LABEL", "SCOPE", "ROOMS", "USED", "EXPIRES"], infos.iter().map(key_row))
}

/// Formats keys with the name of their account and their creation time.
fn keys_of_accounts(keys: &[(String, KeyInfo)], json: bool) -> Vec<String> {
    if json {
        return keys.iter().map(|(account, info)| key_json(Some(account), info)).collect();
    }
    let row = |(account, info): &(String, KeyInfo)| {
        let [id, label, scope, rooms, used, expires] = key_row(info);
        [sanitize(account), id, rfc3339(info.since_ms), label, scope, rooms, used, expires]
    };
    table(["ACCOUNT", "ID", "CREATED", "LABEL", "SCOPE", "ROOMS", "USED", "EXPIRES"], keys.iter().map(row))
}

fn key_json(account: Option<&str>, info: &KeyInfo) -> String {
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
    }
    to_json(&Key {
        account,
        id: &info.id,
        label: &info.label,
        scope: info.reach.scope.name(),
        rooms: &info.reach.rooms,
        since: time(info.since_ms),
        used: time(info.used_ms),
        expires: time(info.expires_ms),
        own: info.is_own,
    })
}

fn key_row(info: &KeyInfo) -> [String; 6] {
    let rooms = if info.reach.rooms.is_empty() { "all".to_string() } else { info.reach.rooms.join(",") };
    let suffix = if info.is_own { " (this one)" } else { "" };
    [
        info.id.clone(),
        sanitize(&info.label) + suffix,
        info.reach.scope.name().to_string(),
        sanitize(&rooms),
        day(info.used_ms),
        day(info.expires_ms),
    ]
}

fn invitations(infos: &[InvitationInfo], json: bool) -> Vec<String> {
    #[derive(Serialize)]
    struct Invitation<'a> {
        id: &'a str,
        uses: u32,
        expires: Option<String>,
    }
    if json {
        let invitation = |info: &InvitationInfo| {
            to_json(&Invitation { id: &info.id, uses: info.uses, expires: time(info.expires_ms) })
        };
        return infos.iter().map(invitation).collect();
    }
    let row = |info: &InvitationInfo| [info.id.clone(), info.uses.to_string(), day(info.expires_ms)];
    table(["ID", "USES", "EXPIRES"], infos.iter().map(row))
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

fn table<const N: usize>(header: [&str; N], rows: impl Iterator<Item = [String; N]>) -> Vec<String> {
    let rows: Vec<[String; N]> = std::iter::once(header.map(str::to_string)).chain(rows).collect();
    columns(&rows).0
}
