//! `syncnetctl invite new`: turns a new code into a link and a command for the newcomer.

use serde::Serialize;

use crate::cli::commands::json::to_json;
use crate::client::invitation::Invitation;
use crate::model::{ServerAddress, StatusRow};
use crate::tls::trust::TlsMode;

#[derive(Serialize)]
struct NewInvitation<'a> {
    done: &'a str,
    link: &'a str,
    command: &'a str,
}

/// Returns the line for stdout and the instructions for stderr. `row` and `servers` are the status of the connected
/// server, and `tls` is how others can verify it, as far as this connection shows.
pub(super) fn describe(
    code: &str,
    row: &StatusRow,
    servers: &[ServerAddress],
    tls: TlsMode,
    json: bool,
) -> [String; 2] {
    // A server with a certificate accepts plaintext from its own machine, but not necessarily from the newcomer.
    let tls = Some(tls).filter(|tls| *tls != TlsMode::Off || row.health.certificate.is_none());
    let (has_trust, is_pinned) = (tls.is_some(), matches!(tls, Some(TlsMode::Key(_))));
    let servers = servers.iter().map(|server| server.address.clone()).collect();
    let web_url = Some(&*row.web_url).filter(|url| !url.is_empty());
    let link = Invitation::new(code.to_string(), servers, tls).link(web_url);
    let command = format!("syncnet login --invitation '{link}' NAME");
    let mut instructions = match web_url {
        Some(_) => format!("The newcomer opens this link in a browser:\n\n    {link}\n\nor runs:\n\n    {command}\n"),
        None => format!("The newcomer runs:\n\n    {command}\n"),
    };
    if is_pinned && web_url.is_some() {
        instructions +=
            "\nA browser must first import browser-ca.crt from `syncnetctl cert`, or it cannot fail over.\n";
    }
    if !has_trust {
        instructions += "\nThe link has no certificate pin, because this command did not use TLS. Run it with --tls.\n";
    }
    [
        if json { to_json(&NewInvitation { done: code, link: &link, command: &command }) } else { code.to_string() },
        instructions,
    ]
}
