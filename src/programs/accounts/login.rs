//! Logging in with a key file. The key is replaced only if it was revoked, because it may be logged in at other clusters.

use std::path::Path;
use std::time::Duration;

use crate::agent::calls::{Options, Question};
use crate::client::key::Replacement;
use crate::programs::asking::{Asker, Failed};
use crate::programs::{complain, refusal_code};
use crate::talk::{AccountAsk, AccountTold, Code, KeySecret};
use crate::tls::trust::Trust;

/// Sends a login or registration. If the key in `key_file` was revoked, repeats it with a new key and stores that.
///
/// # Errors
/// Returns the exit code and message. The key file is then unchanged.
pub fn log_in(
    options: Options,
    trust: Trust,
    mut request: AccountAsk,
    key_file: &Path,
    timeout: Option<Duration>,
) -> Result<AccountTold, Failed> {
    let mut cluster = Asker::start(options, trust, timeout)?;
    match cluster.try_ask(Question::Account(request.clone()))? {
        Ok(_) => return Ok(AccountTold::Done),
        Err((Code::KeyRevoked, _)) => {}
        Err((code, text)) => return Err((refusal_code(code), text)),
    }
    let path = key_file.display();
    let failed = |error| {
        let text = format!("cannot replace the revoked key in {path}: {error}; set SYNCNET_KEY_FILE to a new file");
        (refusal_code(Code::KeyRevoked), text)
    };
    let replacement = Replacement::prepare(key_file).map_err(failed)?;
    if let AccountAsk::Login { key, .. } | AccountAsk::Register { key, .. } = &mut request {
        key.secret = KeySecret(replacement.key);
    }
    cluster.ask(Question::Account(request))?;
    replacement.commit().map_err(failed)?;
    complain(&format!(
        "replaced the revoked key in {path}. Restart running chats. \
         If you use this file with another cluster, log in there again and revoke the old key"
    ));
    Ok(AccountTold::Done)
}
