//! The instructions that `syncnetctl init` prints.

use std::path::Path;

use super::template::is_same_machine;
use super::{CONFIG_FILE, NewCluster, Report};
use crate::config::{ServerConfig, is_loopback};
use crate::tls::issue::BROWSER_AUTHORITY;
use crate::util::machine;
use crate::util::text::shell;

/// Returns the remaining steps for the cluster in `directory`, as commands to copy.
pub(super) fn report(directory: &Path, cluster: &NewCluster) -> Report {
    let servers = &cluster.config.servers;
    let path = |name: &str| shell::quote(directory.join(name));
    let mut text = format!(
        "Created a closed TLS cluster in {}. Keep {} private, and off the other servers.\nCertificate pin: {}\n",
        directory.display(),
        path("ca.key"),
        cluster.pin
    );
    if let [_, .., last] = &servers[..] {
        text += &format!("{} on {} is the preferred leader, so it should be well connected.\n", last.id, last.host);
    }
    // `install` sets up one service per machine.
    let shares_machine =
        |server: &ServerConfig| servers.iter().filter(|other| is_same_machine(&other.host, &server.host)).count() > 1;
    let (mut copy, mut start) = (Vec::new(), Vec::new());
    for server in servers {
        let (host, id) = (&server.host, server.id);
        let (shell, source, config) = if is_this_machine(host) {
            (String::new(), shell::quote(directory), path(CONFIG_FILE))
        } else {
            let target = if host.contains(':') { format!("'[{host}]:'") } else { format!("{host}:") };
            let command = format!("scp {}* {}* {target}", path("cluster."), path("server."));
            if !copy.contains(&command) {
                copy.push(command);
            }
            let flag = if shares_machine(server) { "-f" } else { "-t" };
            (format!("ssh {flag} {host} "), ".".to_string(), CONFIG_FILE.to_string())
        };
        start.push(if shares_machine(server) {
            let background = if shell.is_empty() { " &" } else { "" };
            format!("{shell}syncnetd --config {config} --server-id {id}{background}")
        } else {
            format!("{shell}sudo syncnetctl install {source} --server-id {id}")
        });
    }
    let mut step = |title: &str, commands: &[String]| {
        if !commands.is_empty() {
            text += &format!("\n{title}:\n  {}\n", commands.join("\n  "));
        }
    };
    step("Copy the servers' files to the other hosts", &copy);
    step("Start the servers (each host needs the SyncNet package)", &start);
    let addresses = servers.iter().map(|server| format!(" -s {}", shell::quote(server.address(server.client_port))));
    let login = format!("syncnet login ann{} --tls {}", addresses.collect::<String>(), cluster.pin);
    let add = format!("syncnetctl user add ann --admin --config {}", path(CONFIG_FILE));
    step("Create the first administrator, and log in", &[add, login]);
    text += &format!(
        "\nBrowsers and phones must import {}. Without it, they cannot fail over.\n\
         For certificates from a public CA, follow docs/install/three-sites.md instead of these steps.\n",
        path(BROWSER_AUTHORITY)
    );
    Report { text, warnings: even_count_warning(servers.len()).into_iter().collect() }
}

/// Guesses without asking a name server. A wrong `false` only suggests copying the files to this machine.
fn is_this_machine(host: &str) -> bool {
    is_loopback(host) || host.parse().is_ok_and(machine::has_address) || host.eq_ignore_ascii_case(&machine::hostname())
}

fn even_count_warning(count: usize) -> Option<String> {
    count.is_multiple_of(2).then(|| {
        format!(
            "{count} servers tolerate no more failures than {}, because a majority must be online; use 3 or 5 hosts, \
             or add one later with `syncnetd --join`",
            count - 1
        )
    })
}
