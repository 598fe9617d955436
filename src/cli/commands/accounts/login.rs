//! Logs in, and remembers the cluster. A key is replaced only if it was revoked, because the same key may also be in
//! use with other clusters.

use std::time::Duration;

use crate::cli::commands::requester::{Failure, Requester};
use crate::cli::commands::{EXIT_USAGE, print_error, rejection_code};
use crate::client::core::calls::{Event, Options, Query};
use crate::client::invitation::Invitation;
use crate::client::key::{Key, Replacement};
use crate::client::settings::{Environment, ExplicitSettings};
use crate::client::target::Target;
use crate::model::{AccountRequest, AccountResponse, ErrorCode, KeySecret};
use crate::tls::trust::TlsConnector;

/// Finds the cluster to log in to, and reduces `text`, the value of `--invitation`, to its code. The parts of a link
/// rank below the options and above all other settings.
pub(super) fn target_of_invitation(
    text: &mut String,
    given: &ExplicitSettings,
    environment: &Environment,
) -> Result<Target, Failure> {
    let invitation = Invitation::parse(text).map_err(usage)?;
    invitation.check_complete(!given.servers.is_empty(), given.tls.is_some()).map_err(usage)?;
    *text = invitation.code;
    if invitation.servers.is_empty() {
        return Target::resolve(given, environment).map_err(usage);
    }
    let servers = if given.servers.is_empty() { invitation.servers } else { given.servers.clone() };
    Target::for_invitation(ExplicitSettings { servers, ..given.clone() }, invitation.tls, environment).map_err(usage)
}

/// Sends a login or registration request, and remembers the cluster if it succeeds.
pub(super) fn log_in(
    mut target: Target,
    trust: TlsConnector,
    request: AccountRequest,
    environment: &Environment,
    timeout: Option<Duration>,
) -> Result<AccountResponse, Failure> {
    let has_new_key = target.select_login_key();
    let options = options(&target)?;
    let key = options.key;
    let mut cluster = Requester::start(options, trust, timeout)?;
    send_login(&mut cluster, &target, &request, key).inspect_err(|_| {
        if let Some(path) = target.settings.key_file.as_ref().filter(|_| has_new_key) {
            let _ = std::fs::remove_file(path);
        }
    })?;
    if target.settings.token.is_some() {
        return Ok(AccountResponse::Done);
    }
    // A closed cluster lists its servers only after the login.
    let advertised = match cluster.query(Query::Status) {
        Ok(Event::Status { servers, .. }) => servers.into_iter().map(|server| server.address).collect(),
        _ => {
            print_error("cannot list the cluster's other servers; log in again to remember them");
            Vec::new()
        }
    };
    match target.remember_login(cluster.address(), advertised) {
        Err(warning) => print_error(&warning),
        Ok(()) if Target::is_overridden(environment) => print_error(
            "commands without options will not use this login's servers or TLS setting, because SYNCNET_SERVERS, \
             SYNCNET_TLS or client.toml sets others",
        ),
        Ok(()) => {}
    }
    Ok(AccountResponse::Done)
}

/// If the key in the key file was revoked, retries with a new key and saves it. On failure, the file is unchanged.
fn send_login(cluster: &mut Requester, target: &Target, request: &AccountRequest, key: Key) -> Result<(), Failure> {
    let with_key = |secret: Key| {
        let mut request = request.clone();
        if let AccountRequest::Login { key, .. } | AccountRequest::Register { key, .. } = &mut request {
            key.secret = KeySecret(secret);
        }
        Query::Account(request)
    };
    let key_file = target.settings.key_file.as_deref().filter(|_| target.settings.token.is_none());
    let key_file = match (cluster.try_query(with_key(key))?, key_file) {
        (Ok(_), _) => return Ok(()),
        (Err((ErrorCode::KeyRevoked, _)), Some(key_file)) => key_file,
        (Err((code, text)), _) => return Err((rejection_code(code), text)),
    };
    let path = key_file.display();
    let to_failure = |error| {
        let text = format!("cannot replace the revoked key in {path}: {error}; set SYNCNET_KEY_FILE to a new file");
        (rejection_code(ErrorCode::KeyRevoked), text)
    };
    let replacement = Replacement::prepare(key_file).map_err(to_failure)?;
    cluster.query(with_key(replacement.key))?;
    replacement.commit().map_err(to_failure)?;
    print_error(&format!(
        "replaced the revoked key in {path}. Restart running chats. \
         If you use this file with another cluster, log in there again and revoke the old key"
    ));
    Ok(())
}

pub(super) fn options(target: &Target) -> Result<Options, Failure> {
    match target.key().map_err(usage)? {
        (key, None) => Ok(target.options(key, "syncnet")),
        (_, Some(problem)) => {
            Err(usage(format!("{problem}; accounts require a persistent key: set SYNCNET_KEY_FILE to a writable path")))
        }
    }
}

pub(super) fn usage(error: impl ToString) -> Failure {
    (EXIT_USAGE, error.to_string())
}
