//! `syncnet login --list`, `--select` and `--forget`, which contact no server.

use serde_json::json;

use super::output::{format_response, table};
use crate::cli::args::accounts::AccountCommand;
use crate::cli::commands::print_error;
use crate::cli::commands::render::sanitize;
use crate::client::settings::Environment;
use crate::client::target::Logins;
use crate::model::AccountResponse;

/// Returns the lines to print.
pub(super) fn run(command: &AccountCommand, environment: &Environment, json: bool) -> Result<Vec<String>, String> {
    let logins = Logins::load(environment)?;
    let summary = match command {
        AccountCommand::SelectCluster(which) => {
            let cluster = logins.find(which)?;
            logins.select(cluster)?;
            let scope =
                if cluster.custom_key_file { format!(" for {}", cluster.key_file.display()) } else { String::new() };
            format!("the default cluster{scope} is now {}", cluster.title())
        }
        AccountCommand::ForgetCluster(which) => {
            let cluster = logins.find(which)?;
            logins.forget(cluster)?;
            if !cluster.tokens.is_empty() {
                print_error(
                    "warning: this cluster's tokens stay valid, and now go to any server that a command names; scripts \
                     that use them need SYNCNET_SERVERS and SYNCNET_TLS",
                );
            }
            let default = logins.clusters.iter().find(|other| !other.custom_key_file && *other != cluster);
            let default = default.map_or(String::new(), |it| format!("; the default cluster is {}", it.title()));
            format!("forgot {}{default}", cluster.title())
        }
        _ => return Ok(list(&logins, json)),
    };
    Ok(format_response(&AccountResponse::Done, &sanitize(&summary), json))
}

fn list(logins: &Logins, json: bool) -> Vec<String> {
    let default = logins.clusters.iter().position(|cluster| !cluster.custom_key_file);
    let (mut objects, mut rows) = (Vec::new(), Vec::new());
    for (at, cluster) in logins.clusters.iter().enumerate() {
        let (servers, key_file) = (cluster.addresses(), cluster.key_file.display().to_string());
        let object = json!({
            "number": at + 1, "name": cluster.name, "user": cluster.user, "default": default == Some(at),
            "servers": servers, "verified": cluster.verified, "tls": cluster.tls.to_string(), "key_file": key_file,
        });
        objects.push(object.to_string());
        let user = cluster.user.as_deref().map_or("?", |user| if user.is_empty() { "(logged out)" } else { user });
        let used = match default == Some(at) {
            true => "by default".to_string(),
            false if cluster.custom_key_file => format!("with {key_file}"),
            false => "with -s".to_string(),
        };
        let mark =
            |it: &String| if cluster.is_checked && !cluster.has_verified(it) { format!("{it}?") } else { it.clone() };
        let servers: Vec<String> = servers.iter().map(mark).collect();
        rows.push([&(at + 1).to_string(), &cluster.name, user, &used, &servers.join(" ")].map(sanitize));
    }
    if json { objects } else { table(["#", "CLUSTER", "USER", "USED", "SERVERS"], rows.into_iter()) }
}
