//! Runs the account commands of `syncnetctl`.

use std::time::Duration;

use super::{admin, all, keys_of_accounts, show};
use crate::agent::calls::{Event, Options, Question};
use crate::cli::accounts::Admin;
use crate::programs::asking::{Asker, Failed};
use crate::programs::render::clean;
use crate::programs::{REFUSED, refusal_code};
use crate::talk::{AccountAsk, AccountTold, AdminAsk, Code, KeyInfo};
use crate::tls::trust::Trust;

/// Runs a command other than `Audit` and returns the lines to print. The timeout applies to each request.
///
/// # Errors
/// Returns the exit code and message of the first request that fails.
pub fn administer(
    options: &Options,
    trust: &Trust,
    command: Admin,
    json: bool,
    timeout: Duration,
) -> Result<Vec<String>, Failed> {
    let connect = || Asker::start(options.clone(), trust.clone(), None).map(|asker| Connection { asker, timeout });
    match command {
        Admin::Users => return Ok(show(&all(options, trust, Some(timeout))?, "", json)),
        Admin::AllKeys => {
            let AccountTold::Accounts(accounts, _) = all(options, trust, Some(timeout))? else {
                return Err(unexpected());
            };
            let (mut connection, mut keys) = (connect()?, Vec::new());
            for account in accounts.iter().filter(|account| account.keys > 0) {
                keys.extend(connection.keys(&account.name)?.into_iter().map(|key| (account.name.clone(), key)));
            }
            return Ok(keys_of_accounts(&keys, json));
        }
        _ => {}
    }
    let Some((request, summary)) = admin(command)? else { return Ok(Vec::new()) };
    let response = connect()?.request(request.clone())?.map_err(|rejection| explain(&request, rejection))?;
    Ok(show(&response, &summary, json))
}

type Rejection = (Code, String);

fn failure((code, text): Rejection) -> Failed {
    (refusal_code(code), text)
}

/// Replaces a server message that is written for users with one for administrators.
fn explain(request: &AccountAsk, (code, mut text): Rejection) -> Failed {
    if let (AccountAsk::Administer(AdminAsk::Add { name, .. }), Code::NameOwned) = (request, code) {
        let name = clean(name);
        text = format!(
            "the account {name} already exists and was not changed. Check who owns it: \
             `syncnetctl user password --revoke-keys {name}` takes it over, and \
             `syncnetctl user promote {name}` makes it an administrator"
        );
    }
    failure((code, text))
}

fn unexpected() -> Failed {
    (REFUSED, "unexpected response from the server".to_string())
}

struct Connection {
    asker: Asker,
    timeout: Duration,
}

impl Connection {
    fn request(&mut self, request: AccountAsk) -> Result<Result<AccountTold, Rejection>, Failed> {
        self.asker.renew(self.timeout);
        match self.asker.try_ask(Question::Account(request))? {
            Ok(Event::Account { told, .. }) => Ok(Ok(told)),
            Ok(_) => Err(unexpected()),
            Err(rejection) => Ok(Err(rejection)),
        }
    }

    /// Returns an account's keys, oldest first. An account that was just deleted has none.
    fn keys(&mut self, name: &str) -> Result<Vec<KeyInfo>, Failed> {
        match self.request(AccountAsk::Keys { name: name.to_string() })? {
            Ok(AccountTold::Keys(mut keys)) => {
                keys.sort_by_key(|key| key.since_ms);
                Ok(keys)
            }
            Ok(_) => Err(unexpected()),
            Err((Code::NoSuchAccount, _)) => Ok(Vec::new()),
            Err(rejection) => Err(failure(rejection)),
        }
    }
}
