//! The account commands of `syncnet` and `syncnetctl`: builds and sends their requests.

mod administration;
mod clusters;
mod connection;
mod dependents;
mod identity;
mod invitation;
mod login;
mod offboarding;
mod output;
mod own;
mod ownership;
mod pairing;
mod sync;
pub(crate) mod sync_plan;

pub use administration::administer;
pub use output::format_response;
pub(super) use output::{format_rooms, format_settings};
pub use own::run_own;

use std::io::{self, Read};
use std::path::Path;
use std::time::Duration;

use super::EXIT_REJECTED;
use super::connection::{Failure, Requester};
use super::render::sanitize;
use super::time::now_ms;
use crate::cli::args::accounts::{AccountCommand, AdminCommand, PasswordSource};
use crate::client::core::calls::{Event, Options, Query, user_name};
use crate::client::key;
use crate::client::target::Target;
use crate::limits;
use crate::model::{
    AccountChange, AccountInfo, AccountRequest, AccountResponse, AdminRequest, KeySecret, KeySpec, Scope, SecretString,
    TokenScope,
};
use crate::tls::trust::TlsConnector;

released_paths!(cli::commands::accounts);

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
        _ => Err(unexpected()),
    }
}

pub(super) fn unexpected() -> Failure {
    (EXIT_REJECTED, "unexpected response from the server".to_string())
}

/// Makes a request for a list also ask for bots and issuers.
fn with_details(request: AccountRequest) -> AccountRequest {
    match request {
        AccountRequest::Keys { name } => AccountRequest::KeyDetails { name },
        AccountRequest::Administer(AdminRequest::Invitations) => {
            AccountRequest::Administer(AdminRequest::InvitationDetails)
        }
        other => other,
    }
}

/// Returns the part of a password prompt that says who will receive the password.
fn at_cluster(target: &Target) -> String {
    format!(" at {}", sanitize(&target.title()))
}

/// Verifies that the client's token is valid. Without this check, a cluster that allows guests would accept an invalid
/// token, and the client would post as a guest instead of as the token's account.
///
/// # Errors
/// Returns the exit code and message if the token is invalid or cannot be checked.
pub fn check_token(options: &Options, trust: &TlsConnector, timeout: Option<Duration>) -> Result<(), Failure> {
    let options = Options { name: String::new(), is_guess: true, shows_key: true, ..options.clone() };
    retry_token_check(|| send_request(options.clone(), trust.clone(), AccountRequest::Whoami, timeout).map(drop))
}

/// Repeats a `Whoami` request a few times if it rejects the token.
pub(super) fn retry_token_check(mut whoami: impl FnMut() -> Result<(), Failure>) -> Result<(), Failure> {
    for delay in limits::CLIENT_TOKEN_RETRIES.map(Some).into_iter().chain([None]) {
        match (whoami(), delay) {
            (Err((super::EXIT_AUTH, _)), Some(delay)) => std::thread::sleep(Duration::from_micros(delay.0)),
            (Err((super::EXIT_AUTH, _)), None) => break,
            (other, _) => return other,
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
pub(crate) fn request_for(
    command: AccountCommand,
    key: KeySecret,
    user: Option<&str>,
    machine: &str,
    at_cluster: &str,
) -> Result<(AccountRequest, String), Failure> {
    Ok(match command {
        AccountCommand::ListClusters
        | AccountCommand::SelectCluster(_)
        | AccountCommand::ForgetCluster(_)
        | AccountCommand::Pair
        | AccountCommand::KeepKey => {
            return Err((super::EXIT_USAGE, "this command is not a single request".to_string()));
        }
        AccountCommand::Login { name, is_new, invitation, label, password } => {
            let name = name.or_else(|| user.map(str::to_string));
            let name =
                name.ok_or((super::EXIT_USAGE, "no account name given: run `syncnet login NAME`".to_string()))?;
            let key = KeySpec { secret: key, label: login_label(label, machine), ..KeySpec::default() };
            let password =
                read_password(password.as_deref(), &format!("Password for {}{at_cluster}: ", sanitize(&name)), is_new)?;
            if is_new {
                let summary = format!("created account {} and logged in on this machine", sanitize(&name));
                (AccountRequest::Register { name, password, key, invitation: SecretString(invitation) }, summary)
            } else {
                let summary = format!("logged in as {} on this machine", sanitize(&name));
                (AccountRequest::Login { name, password, key }, summary)
            }
        }
        AccountCommand::Logout => (AccountRequest::Logout, "logged out".to_string()),
        AccountCommand::Password { password } | AccountCommand::PasswordAndEndAccess { password } => {
            let [old, new] = match password {
                Some(file) => {
                    let text = read_password_file(&file)?;
                    let mut lines = text.lines().map(|line| SecretString(line.to_string()));
                    [lines.next().unwrap_or_default(), lines.next().unwrap_or_default()]
                }
                // `SYNCNET_PASSWORD` can only supply the current password.
                None => [
                    read_password(None, &format!("Old password{at_cluster}: "), false)?,
                    prompt_password("New password: ", true)?,
                ],
            };
            let summary = "password changed; existing logins and tokens stay valid: \
                        see `syncnet token list` and `syncnet token revoke`";
            (AccountRequest::Password { old, new }, summary.to_string())
        }
        AccountCommand::NewToken { label, scope, rooms, days } => {
            new_token(AccountRequest::AddKey, label, scope, &rooms, days)
        }
        AccountCommand::NewBot { label, rooms, days } => {
            new_token(AccountRequest::AddBot, label, Scope::Write, &rooms, days)
        }
        AccountCommand::Tokens => (AccountRequest::Keys { name: String::new() }, String::new()),
        AccountCommand::Revoke { which } => {
            (AccountRequest::RemoveKey { name: String::new(), which }, "revoked".to_string())
        }
    })
}

fn login_label(given: Option<String>, machine: &str) -> String {
    given.unwrap_or_else(|| if machine.is_empty() { "login" } else { machine }.to_string())
}

fn new_token(
    request: fn(KeySpec) -> AccountRequest,
    label: String,
    scope: Scope,
    rooms: &[String],
    days: Option<u64>,
) -> (AccountRequest, String) {
    let secret = KeySecret(key::random());
    let reach = TokenScope { scope, rooms: rooms.iter().map(|room| room.as_str().into()).collect() };
    let expires_ms = days.map_or(0, |days| now_ms() + days * DAY_MS);
    (request(KeySpec { secret, label, reach, expires_ms }), secret.token())
}

/// Builds the request for an administration command, and the text to print on success. Returns `None` for commands that
/// are not a single request: `Audit`, which reads the audit log like a room, and those that [`administer`] runs.
///
/// # Errors
/// Fails if the password cannot be read.
pub(crate) fn admin_request_for(
    command: AdminCommand,
    at_cluster: &str,
) -> Result<Option<(AccountRequest, String)>, Failure> {
    let get_password = |password: PasswordSource, name: &str| match password {
        PasswordSource::Asked => read_password(None, &format!("Password for {}{at_cluster}: ", sanitize(name)), true),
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
            let summary = format!("{}; all logins and tokens are revoked", reset(&password));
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
        AdminCommand::Audit { .. } | AdminCommand::AllKeys | AdminCommand::Ownership(_) | AdminCommand::Identity(_) => {
            return Ok(None);
        }
    };
    Ok(Some((AccountRequest::Administer(request), summary)))
}

/// Reads a password from a file, the environment or a prompt, in that order of preference.
fn read_password(file: Option<&Path>, prompt: &str, is_new: bool) -> Result<SecretString, Failure> {
    if let Some(file) = file {
        let text = read_password_file(file)?;
        return Ok(SecretString(text.lines().next().unwrap_or_default().to_string()));
    }
    password_from_environment().map_or_else(|| prompt_password(prompt, is_new), Ok)
}

fn password_from_environment() -> Option<SecretString> {
    std::env::var("SYNCNET_PASSWORD").ok().filter(|password| !password.is_empty()).map(SecretString)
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
    Ok(text.trim_prefix('\u{FEFF}').to_string())
}

/// Generates an invitation code of 16 letters and digits (80 bits), avoiding easily confused characters.
fn invitation_code() -> String {
    const LETTERS: &[u8; 32] = b"ABCDEFGHJKLMNPQRSTUVWXYZ23456789";
    let letters: Vec<char> =
        key::random().iter().take(16).map(|byte| char::from(LETTERS[usize::from(byte % 32)])).collect();
    letters.chunks(4).map(String::from_iter).collect::<Vec<_>>().join("-")
}
