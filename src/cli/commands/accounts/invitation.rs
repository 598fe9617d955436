//! `syncnetctl invite new`: turns a new code into a link and a command for the newcomer.

use serde::Serialize;

use crate::cli::commands::json::to_json;
use crate::client::invitation::Invitation;
use crate::client::probe;
use crate::model::{ServerAddress, StatusRow};
use crate::tls::trust::{TlsConnector, TlsMode};

#[derive(Serialize)]
struct NewInvitation<'a> {
    done: &'a str,
    link: &'a str,
    command: &'a str,
}

pub(super) const NO_PIN: &str =
    "\nThe link has no certificate pin, because this command did not use TLS. Run it with --tls.\n";

/// Returns a link's content. `row` and `servers` are the status of the server that was reached at one of `addresses`.
pub(super) fn for_cluster(
    code: &str,
    (row, servers): (&StatusRow, &[ServerAddress]),
    (trust, addresses): (&TlsConnector, &[String]),
) -> Invitation {
    if trust.operator.is_some() {
        // The operator channel does not show the certificate.
        probe::cluster_ids(addresses, trust);
    }
    let tls = trust.mode_for_new_users(servers.iter().map(|server| server.address.as_str()));
    // A server with a certificate accepts plaintext from its own machine, but not necessarily from another.
    let tls = Some(tls).filter(|tls| *tls != TlsMode::Off || row.health.certificate.is_none());
    Invitation::new(code.to_string(), servers.iter().map(|server| server.address.clone()).collect(), tls)
}

/// Returns the line for stdout and the instructions for stderr.
pub(super) fn describe(
    invitation @ Invitation { code, tls, .. }: &Invitation,
    row: &StatusRow,
    json: bool,
) -> [String; 2] {
    let (has_trust, is_pinned) = (tls.is_some(), matches!(tls, Some(TlsMode::Key(_))));
    let web_url = Some(&*row.web_url).filter(|url| !url.is_empty());
    let link = invitation.link(web_url);
    let command = format!("syncnet login --invitation '{link}' NAME");
    let mut instructions = match web_url {
        Some(_) => format!("The newcomer opens this link in a browser:\n\n    {link}\n\nor runs:\n\n    {command}\n"),
        None => format!("The newcomer runs:\n\n    {command}\n"),
    };
    if is_pinned && web_url.is_some() {
        instructions += "\nA browser must first import the cluster's browser-ca.crt, or it cannot fail over.\n";
    }
    if !has_trust {
        instructions += NO_PIN;
    }
    [
        if json { to_json(&NewInvitation { done: code, link: &link, command: &command }) } else { code.to_string() },
        instructions,
    ]
}
