//! Creates a link that logs in another device, and uses one.

use std::io::{self, IsTerminal, Write};
use std::time::Duration;

use super::connection::is_same_user;
use super::invitation::{NO_PIN, for_cluster};
use super::login::{options, usage};
use super::{at_cluster, unexpected};
use crate::cli::commands::EXIT_REJECTED;
use crate::cli::commands::connection::{Failure, Requester};
use crate::cli::commands::json::to_json;
use crate::cli::commands::render::sanitize;
use crate::client::core::calls::{Event, Query};
use crate::client::invitation::Invitation;
use crate::client::key;
use crate::client::target::Target;
use crate::model::{AccountRequest, AccountResponse, IdentityRequest, SecretString};
use crate::tls::trust::TlsConnector;
use crate::types::FeatureLevel;
use crate::util::qr;
use crate::util::text::shell;

/// Runs `syncnet login --pair`.
pub(super) fn create_own(
    target: &Target,
    trust: &TlsConnector,
    timeout: Option<Duration>,
    json: bool,
) -> Result<Vec<String>, Failure> {
    let mut cluster = Requester::start(options(target)?, trust.clone(), timeout)?;
    let Event::Account { told: AccountResponse::Account(own), .. } =
        cluster.query(Query::Account(AccountRequest::Whoami))?
    else {
        return Err(unexpected());
    };
    cluster.require_level(FeatureLevel::SINGLE_SIGN_ON, "--pair")?;
    create(&mut cluster, (trust, &target.settings.servers), &own.name, json)
}

/// Creates a link for the account `name`. Returns its JSON, or else prints it with instructions.
pub(super) fn create(
    cluster: &mut Requester,
    route: (&TlsConnector, &[String]),
    name: &str,
    json: bool,
) -> Result<Vec<String>, Failure> {
    let Event::Status { row, servers, .. } = cluster.query(Query::Status)? else { return Err(unexpected()) };
    let code = hex::encode(&key::random()[..16]);
    let request = IdentityRequest::Pair { name: name.to_string(), code: SecretString(code.clone()) };
    cluster.query(Query::Account(AccountRequest::Identity(request)))?;
    let pairing = for_cluster(&code, (&row, &servers), route).into_pairing(name);
    let web_url = Some(&*row.web_url).filter(|url| !url.is_empty());
    let (link, user) = (pairing.link(web_url), sanitize(name));
    let separator = if user.starts_with('-') { "-- " } else { "" };
    let command = format!("syncnet login --invitation '{link}' {separator}{}", shell::quote(&user));
    if json {
        return Ok(vec![to_json(&serde_json::json!({"link": link, "command": command}))]);
    }
    // A browser needs neither the servers nor the pin, and a smaller code fits a terminal.
    let for_browser = Invitation::new(code, Vec::new(), None).into_pairing(name).link(web_url);
    let picture = qr::for_terminal(&for_browser).filter(|_| web_url.is_some() && io::stderr().is_terminal());
    let _ = writeln!(
        io::stderr(),
        "This link logs in one device as {user}, within five minutes. Give it to no one else.\n\
         {} run `syncnet login --invitation 'LINK'`.\n{}",
        if web_url.is_some() { "Open it in a browser, or" } else { "On that device," },
        if pairing.tls.is_some() { "" } else { NO_PIN },
    );
    writeln!(io::stdout(), "{link}").map_err(|error| (EXIT_REJECTED, format!("cannot print the link: {error}")))?;
    // It comes last, because it almost fills a terminal of 24 lines.
    let _ = write!(io::stderr(), "{}", picture.unwrap_or_default());
    Ok(Vec::new())
}

/// Has the user confirm the account of a link, unless they have named it. Another person's link would put what they write into
/// that person's account.
pub(super) fn confirm(target: &Target, account: &str, named: Option<&str>) -> Result<(), Failure> {
    let (shown, mut answer) = (sanitize(account), String::new());
    match named {
        Some(name) if is_same_user(name, account) => return Ok(()),
        Some(name) => return Err(usage(format!("this link logs in as {shown}, not as {}", sanitize(name)))),
        None if !io::stdin().is_terminal() => {
            return Err(usage(format!("this link logs in as {shown}; to confirm that, add the name to the command")));
        }
        None => {}
    }
    let _ = write!(io::stderr(), "Log in as {shown}{}? [y/N] ", at_cluster(target));
    io::stdin().read_line(&mut answer).map_err(usage)?;
    if ["y", "yes"].contains(&&*answer.trim().to_lowercase()) { Ok(()) } else { Err(usage("not logged in")) }
}
