//! Runs the account commands of `syncnet`.

use std::time::Duration;

use super::login::{log_in, options, target_of_invitation, usage};
use super::{account_request, format_response, send_request};
use crate::cli::args::accounts::AccountCommand;
use crate::cli::commands::print_error;
use crate::cli::commands::requester::Failure;
use crate::client::settings::{Environment, ExplicitSettings};
use crate::client::target::Target;
use crate::model::{AccountRequest, KeySecret};

/// Runs a command for the user's own account and returns the lines to print.
///
/// # Errors
/// Returns the exit code and message on failure.
pub fn run_own(
    mut command: AccountCommand,
    given: &ExplicitSettings,
    environment: &Environment,
    timeout: Option<Duration>,
) -> Result<Vec<String>, Failure> {
    let target = match &mut command {
        AccountCommand::Login { invitation, .. } => target_of_invitation(invitation, given, environment)?,
        _ => Target::resolve(given, environment).map_err(usage)?,
    };
    target.warnings.iter().for_each(|warning| print_error(warning));
    let trust = target.trust().map_err(usage)?;
    // Fail before asking for a password.
    target.existing_key().map_err(usage)?;
    let has_token = target.settings.token.is_some();
    let user = target.settings.user.as_deref().filter(|name| !name.is_empty());
    let machine = crate::util::machine::hostname();
    let (request, summary) = account_request(command, KeySecret::default(), user, &machine)?;
    let is_login = matches!(request, AccountRequest::Login { .. } | AccountRequest::Register { .. });
    if has_token && (is_login || request == AccountRequest::Logout) {
        print_error(match environment.token {
            Some(_) => "SYNCNET_TOKEN is set: this command acts on that token, not on the key file",
            None => "the key file holds a token: this command acts on that token",
        });
    }
    let response = if is_login {
        log_in(target, trust, request, environment, timeout)?
    } else {
        let token = if let AccountRequest::AddKey(key) = &request { Some(key.secret) } else { None };
        let response = send_request(options(&target)?, trust, request, timeout)?;
        if let Some(Err(warning)) = token.map(|token| target.remember_token(&token.0)) {
            print_error(&warning);
        }
        response
    };
    Ok(format_response(&response, &summary, given.json))
}
