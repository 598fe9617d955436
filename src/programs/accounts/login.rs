//! Logging in and out with a key file. The file may have been copied, so each login gets a new key and logging out
//! revokes it.

use std::path::Path;
use std::time::Duration;

use crate::agent::calls::{Options, Question};
use crate::client::key::Replacement;
use crate::programs::asking::{Asker, Failed};
use crate::programs::{complain, refusal_code};
use crate::talk::{AccountAsk, AccountTold, Code, KeySecret};
use crate::tls::trust::Trust;
use crate::wire::auth::key_id;

/// Sends a login or registration, and replaces the key in `key_file` unless it is still needed.
///
/// # Errors
/// [`Failed`]. The key file is unchanged then.
pub fn log_in(
    options: Options,
    trust: Trust,
    request: AccountAsk,
    key_file: &Path,
    timeout: Option<Duration>,
) -> Result<AccountTold, Failed> {
    let mut cluster = Asker::start(options, trust, timeout)?;
    let needs_new_key = match request {
        // A guest registers with the key that holds its name.
        AccountAsk::Register { .. } => match cluster.try_ask(Question::Account(request.clone()))? {
            Ok(_) => return Ok(AccountTold::Done),
            Err((Code::KeyRevoked, _)) => true,
            Err((code, text)) => return Err((refusal_code(code), text)),
        },
        // Replacing a key that is logged in would leave it valid.
        _ => matches!(cluster.try_ask(Question::Account(AccountAsk::Whoami))?, Err((Code::LoginNeeded, _))),
    };
    if needs_new_key {
        let replaced = match Replacement::prepare(key_file) {
            Ok(replacement) => {
                let mut request = request.clone();
                if let AccountAsk::Login { key, .. } | AccountAsk::Register { key, .. } = &mut request {
                    key.secret = KeySecret(replacement.key);
                }
                cluster.ask(Question::Account(request))?;
                replacement.commit()
            }
            Err(error) => Err(error),
        };
        // A mounted key file can be read but not replaced. The server still rejects the key if it was revoked.
        let Err(error) = replaced else { return Ok(AccountTold::Done) };
        complain(&format!("cannot replace the key file {}: {error}; using the existing key", key_file.display()));
    }
    cluster.ask(Question::Account(request))?;
    Ok(AccountTold::Done)
}

/// Revokes the key in `key_file`. If the next login could not replace the file, the key is only logged out.
///
/// # Errors
/// [`Failed`].
pub fn log_out(
    options: Options,
    trust: Trust,
    key_file: &Path,
    timeout: Option<Duration>,
) -> Result<AccountTold, Failed> {
    let revoke = AccountAsk::RemoveKey { name: String::new(), which: key_id(&options.key).short() };
    let mut cluster = Asker::start(options, trust, timeout)?;
    // A restricted token or a suspended account cannot revoke keys, but can log out.
    if !Replacement::is_possible(key_file) || cluster.try_ask(Question::Account(revoke))?.is_err() {
        cluster.ask(Question::Account(AccountAsk::Logout))?;
    }
    Ok(AccountTold::Done)
}
