//! The account commands of `syncnet` and `syncnetctl`: builds the request and formats the response as text or JSON.

mod administration;
mod login;

pub use administration::administer;
pub use login::log_in;

use std::io::{self, Read};
use std::path::Path;
use std::time::Duration;

use serde::Serialize;

use super::REFUSED;
use super::asking::{Asker, Failed};
use super::json::text;
use super::render::{clean, columns};
use super::time::{now_ms, rfc3339};
use crate::agent::calls::{Event, Options, Question, user_name};
use crate::cli::accounts::{Admin, Own, Password};
use crate::client::key;
use crate::limits;
use crate::talk::{
    AccountAsk, AccountChange, AccountInfo, AccountTold, AdminAsk, BanInfo, Hidden, InvitationInfo, KeyInfo, KeyOffer,
    KeySecret, Reach,
};
use crate::tls::trust::Trust;

const DAY_MS: u64 = 24 * 3_600_000;

/// Sends one account request, failing over to other servers if necessary.
///
/// # Errors
/// Returns the exit code and message if the request is rejected or times out.
pub fn ask(options: Options, trust: Trust, ask: AccountAsk, timeout: Option<Duration>) -> Result<AccountTold, Failed> {
    match Asker::start(options, trust, timeout)?.ask(Question::Account(ask))? {
        Event::Account { told, .. } => Ok(told),
        _ => Err((REFUSED, "unexpected response from the server".to_string())),
    }
}

/// Verifies that the client's token is valid. If the cluster admits guests, an invalid token would otherwise post as a
/// guest instead of as its account.
///
/// # Errors
/// Returns the exit code and message if the token is invalid or cannot be checked.
pub fn check_token(options: &Options, trust: &Trust, timeout: Option<Duration>) -> Result<(), Failed> {
    let options = Options { name: String::new(), is_guess: true, shows_key: true, ..options.clone() };
    for rest in limits::CLIENT_TOKEN_RETRIES.map(Some).into_iter().chain([None]) {
        match (ask(options.clone(), trust.clone(), AccountAsk::Whoami, timeout), rest) {
            (Err((super::NAME, _)), Some(rest)) => std::thread::sleep(Duration::from_micros(rest.0)),
            (Err((super::NAME, _)), None) => break,
            (other, _) => return other.map(|_| ()),
        }
    }
    let text = "SYNCNET_TOKEN is not valid: it was revoked or has expired, or its account is suspended";
    Err((super::NAME, text.to_string()))
}

/// Fetches all accounts, page by page.
///
/// # Errors
/// Returns the exit code and message of the first request that fails.
pub fn all(options: &Options, trust: &Trust, timeout: Option<Duration>) -> Result<AccountTold, Failed> {
    let mut found = Vec::new();
    loop {
        let after =
            found.last().map_or_else(String::new, |last: &AccountInfo| user_name(&last.name).folded.to_string());
        match ask(options.clone(), trust.clone(), AccountAsk::Administer(AdminAsk::Accounts { after }), timeout)? {
            AccountTold::Accounts(page, more) => {
                let is_last = !more || page.is_empty();
                found.extend(page);
                if is_last {
                    return Ok(AccountTold::Accounts(found, false));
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
pub fn own(own: Own, key: KeySecret, user: Option<&str>, machine: &str) -> Result<(AccountAsk, String), Failed> {
    Ok(match own {
        Own::Login { name, is_new, invitation, label, password } => {
            let name = name.or_else(|| user.map(str::to_string));
            let name = name.ok_or((super::MISUSED, "no account name given: run `syncnet login NAME`".to_string()))?;
            let label =
                label.unwrap_or_else(|| if machine.is_empty() { "login".to_string() } else { machine.to_string() });
            let key = KeyOffer { secret: key, label, ..KeyOffer::default() };
            let password = secret(password.as_deref(), &format!("Password for {}: ", clean(&name)), is_new)?;
            if is_new {
                let said = format!("created account {} and logged in on this machine", clean(&name));
                (AccountAsk::Register { name, password, key, invitation: Hidden(invitation) }, said)
            } else {
                let said = format!("logged in as {} on this machine", clean(&name));
                (AccountAsk::Login { name, password, key }, said)
            }
        }
        Own::Logout => (AccountAsk::Logout, "logged out".to_string()),
        Own::Password { password } => {
            let [old, new] = match password {
                Some(file) => {
                    let text = read(&file)?;
                    let mut lines = text.lines().map(|line| Hidden(line.to_string()));
                    [lines.next().unwrap_or_default(), lines.next().unwrap_or_default()]
                }
                // `SYNCNET_PASSWORD` can only supply the current password.
                None => [secret(None, "Old password: ", false)?, typed("New password: ", true)?],
            };
            let said = "password changed; existing logins and tokens stay valid: \
                        see `syncnet token list` and `syncnet token revoke`";
            (AccountAsk::Password { old, new }, said.to_string())
        }
        Own::NewToken { label, scope, rooms, days } => {
            let secret = KeySecret(key::random());
            let reach = Reach { scope, rooms: rooms.iter().map(|room| room.as_str().into()).collect() };
            let expires_ms = days.map_or(0, |days| now_ms() + days * DAY_MS);
            (AccountAsk::AddKey(KeyOffer { secret, label, reach, expires_ms }), secret.token())
        }
        Own::Tokens => (AccountAsk::Keys { name: String::new() }, String::new()),
        Own::Revoke { which } => (AccountAsk::RemoveKey { name: String::new(), which }, "revoked".to_string()),
    })
}

/// Builds the request for an administration command, and the text to print on success. Returns `None` for `Audit`,
/// which is read like a room, and for commands that need several requests (see [`administer`]).
///
/// # Errors
/// Fails if the password cannot be read.
pub fn admin(admin: Admin) -> Result<Option<(AccountAsk, String)>, Failed> {
    let given = |password: Password, name: &str| match password {
        Password::Asked => secret(None, &format!("Password for {}: ", clean(name)), true),
        Password::File(file) => secret(Some(&file), "", false),
    };
    let change = |name: String, change, said: &str| {
        let said = format!("{} {said}", clean(&name));
        (AdminAsk::Change { name, change }, said)
    };
    let reset = |password: &Hidden| if password.0.is_empty() { "has no password" } else { "has a new password" };
    let until = |days: Option<u64>| days.map_or(0, |days| now_ms() + days * DAY_MS);
    let (ask, said) = match admin {
        Admin::Users => (AdminAsk::Accounts { after: String::new() }, String::new()),
        Admin::Add { name, rank, password } => {
            let said = format!("account {} is ready ({})", clean(&name), rank.name());
            let password = given(password, &name)?;
            (AdminAsk::Add { name, password, rank }, said)
        }
        Admin::Suspend { name, is_suspended } => {
            let said = if is_suspended { "is suspended" } else { "is no longer suspended" };
            change(name, AccountChange::Suspended(is_suspended), said)
        }
        Admin::Rank { name, rank } => {
            change(name, AccountChange::Rank(rank), &format!("now has the role {}", rank.name()))
        }
        Admin::Password { name, password } => {
            let password = given(password, &name)?;
            let said =
                format!("{}; existing logins and tokens stay valid (--revoke-keys revokes them)", reset(&password));
            change(name, AccountChange::Password(password), &said)
        }
        Admin::PasswordAndRevoke { name, password } => {
            let password = given(password, &name)?;
            let said = format!(
                "{}; all logins and tokens are revoked. \
                        Delete key files that may have leaked before logging in again",
                reset(&password)
            );
            change(name, AccountChange::PasswordAndRevoke(password), &said)
        }
        Admin::Delete { name } => change(name, AccountChange::Deleted, "was deleted"),
        Admin::Invite { uses, days } => {
            let code = code();
            (AdminAsk::Invite { code: Hidden(code.clone()), uses, expires_ms: until(Some(days)) }, code)
        }
        Admin::Invitations => (AdminAsk::Invitations, String::new()),
        Admin::Uninvite { which } => (AdminAsk::Uninvite { which }, "revoked".to_string()),
        Admin::Ban { network, days } => {
            (AdminAsk::Ban { network, expires_ms: until(days) }, format!("banned {network}"))
        }
        Admin::Bans => (AdminAsk::Bans, String::new()),
        Admin::Unban { network } => (AdminAsk::Unban { network }, format!("lifted the ban on {network}")),
        Admin::Keys { name } => return Ok(Some((AccountAsk::Keys { name }, String::new()))),
        Admin::Revoke { name, which } => {
            return Ok(Some((AccountAsk::RemoveKey { name, which }, "revoked".to_string())));
        }
        Admin::Audit { .. } | Admin::AllKeys => return Ok(None),
    };
    Ok(Some((AccountAsk::Administer(ask), said)))
}

/// Reads a password from a file, the environment or a prompt, in that order of preference.
fn secret(file: Option<&Path>, prompt: &str, is_new: bool) -> Result<Hidden, Failed> {
    if let Some(file) = file {
        let text = read(file)?;
        return Ok(Hidden(text.lines().next().unwrap_or_default().to_string()));
    }
    if let Ok(password) = std::env::var("SYNCNET_PASSWORD")
        && !password.is_empty()
    {
        return Ok(Hidden(password));
    }
    typed(prompt, is_new)
}

/// Prompts for a password, twice if it is a new one.
fn typed(prompt: &str, is_new: bool) -> Result<Hidden, Failed> {
    let type_it = |prompt: &str| {
        rpassword::prompt_password(prompt).map_err(|error| {
            let text = format!("cannot prompt for a password ({error}): use --password-file or set SYNCNET_PASSWORD");
            (super::MISUSED, text)
        })
    };
    let password = type_it(prompt)?;
    if is_new && type_it("Confirm password: ")? != password {
        return Err((super::MISUSED, "the passwords do not match; try again".to_string()));
    }
    Ok(Hidden(password))
}

/// Reads a password file, accepting the encodings that common editors produce.
fn read(file: &Path) -> Result<String, Failed> {
    let failed = |error: io::Error| (super::MISUSED, format!("{}: cannot read the password: {error}", file.display()));
    let mut bytes = Vec::new();
    if file == Path::new("-") {
        io::stdin().lock().take(4096).read_to_end(&mut bytes).map_err(failed)?;
    } else {
        std::fs::File::open(file).and_then(|file| file.take(4096).read_to_end(&mut bytes)).map_err(failed)?;
    }
    let text = crate::config::text_of(bytes, file).map_err(|error| (super::MISUSED, error.to_string()))?;
    // Some editors start every file with a byte-order mark.
    Ok(text.strip_prefix('\u{FEFF}').unwrap_or(&text).to_string())
}

/// Generates an invitation code: 16 letters and digits without look-alikes, 80 bits in total.
fn code() -> String {
    const LETTERS: &[u8; 32] = b"ABCDEFGHJKLMNPQRSTUVWXYZ23456789";
    let letters: Vec<char> =
        key::random().iter().take(16).map(|byte| char::from(LETTERS[usize::from(byte % 32)])).collect();
    letters.chunks(4).map(String::from_iter).collect::<Vec<_>>().join("-")
}

/// Formats a response, one line per entry. `said` is the text for a response that only confirms success.
#[must_use]
pub fn show(told: &AccountTold, said: &str, json: bool) -> Vec<String> {
    match told {
        AccountTold::Done if json => vec![text(&Done { done: said })],
        AccountTold::Done => vec![said.to_string()],
        AccountTold::Account(info) => accounts(std::slice::from_ref(info), json),
        AccountTold::Accounts(infos, _) => accounts(infos, json),
        AccountTold::Keys(infos) => keys(infos, json),
        AccountTold::Invitations(infos) => invitations(infos, json),
        AccountTold::Bans(infos) => bans(infos, json),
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
            text(&Account {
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
        [clean(&info.name), state.to_string(), password.to_string(), info.keys.to_string(), day(info.since_ms)]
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
        [clean(account), id, rfc3339(info.since_ms), label, scope, rooms, used, expires]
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
    text(&Key {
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
    let own = if info.is_own { " (this one)" } else { "" };
    [
        info.id.clone(),
        clean(&info.label) + own,
        info.reach.scope.name().to_string(),
        clean(&rooms),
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
        let invitation =
            |info: &InvitationInfo| text(&Invitation { id: &info.id, uses: info.uses, expires: time(info.expires_ms) });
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
            text(&Ban { network: info.network.to_string(), since: time(info.since_ms), expires: time(info.expires_ms) })
        };
        return infos.iter().map(ban).collect();
    }
    let row = |info: &BanInfo| [info.network.to_string(), day(info.since_ms), day(info.expires_ms)];
    table(["NETWORK", "SINCE", "EXPIRES"], infos.iter().map(row))
}

fn table<const N: usize>(head: [&str; N], rows: impl Iterator<Item = [String; N]>) -> Vec<String> {
    let rows: Vec<[String; N]> = std::iter::once(head.map(str::to_string)).chain(rows).collect();
    columns(&rows).0
}
