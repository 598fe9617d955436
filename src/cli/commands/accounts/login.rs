//! Logs in with a key file. The key is replaced only if it was revoked, because the same key may also be in use with
//! other clusters.

use std::path::Path;
use std::time::Duration;

use crate::cli::commands::requester::{Failure, Requester};
use crate::cli::commands::{print_error, rejection_code};
use crate::client::core::calls::{Options, Query};
use crate::client::key::Replacement;
use crate::model::{AccountRequest, AccountResponse, ErrorCode, KeySecret};
use crate::tls::trust::TlsConnector;

/// Sends a login or registration request. If the key in `key_file` was revoked, retries with a new key and saves the
/// new key to the file.
///
/// # Errors
/// Returns the exit code and message on failure, in which case the key file is left unchanged.
pub fn log_in(
    options: Options,
    trust: TlsConnector,
    mut request: AccountRequest,
    key_file: &Path,
    timeout: Option<Duration>,
) -> Result<AccountResponse, Failure> {
    let mut cluster = Requester::start(options, trust, timeout)?;
    match cluster.try_query(Query::Account(request.clone()))? {
        Ok(_) => return Ok(AccountResponse::Done),
        Err((ErrorCode::KeyRevoked, _)) => {}
        Err((code, text)) => return Err((rejection_code(code), text)),
    }
    let path = key_file.display();
    let to_failure = |error| {
        let text = format!("cannot replace the revoked key in {path}: {error}; set SYNCNET_KEY_FILE to a new file");
        (rejection_code(ErrorCode::KeyRevoked), text)
    };
    let replacement = Replacement::prepare(key_file).map_err(to_failure)?;
    if let AccountRequest::Login { key, .. } | AccountRequest::Register { key, .. } = &mut request {
        key.secret = KeySecret(replacement.key);
    }
    cluster.query(Query::Account(request))?;
    replacement.commit().map_err(to_failure)?;
    print_error(&format!(
        "replaced the revoked key in {path}. Restart running chats. \
         If you use this file with another cluster, log in there again and revoke the old key"
    ));
    Ok(AccountResponse::Done)
}
