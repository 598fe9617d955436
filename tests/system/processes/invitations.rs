//! Tests that an invitation is all that a newcomer needs.

use std::fs;

use super::accounts::operator;
use super::finding_servers::{advertise_unreachable, edit_configuration};
use super::remembered::{Laptop, configure_secure, launch_with_ann};
use super::tls::public_authority;
use crate::support::cluster::{Cluster, Options, current_build};
use crate::support::run::{RunOutput, run};

/// Runs a command line in a shell.
fn shell(laptop: &Laptop, line: &str) -> RunOutput {
    let mut command = laptop.command("/bin/sh -c");
    command.arg(line).env("PATH", current_build());
    run(command, "")
}

fn field(output: RunOutput, name: &str) -> String {
    output.code(0).texts(name).remove(0)
}

#[test]
fn the_printed_command_registers_and_remembers_while_a_server_is_down() {
    let mut cluster = launch_with_ann(configure_secure(false));
    let invited = operator(&cluster, &["invite", "new"]).code(0);
    assert_eq!(invited.stdout.len(), "ABCD-EFGH-JKLM-NPQR\n".len());
    let command = invited.stderr.lines().find(|line| line.contains("syncnet login")).unwrap().replace(" NAME", " bob");
    assert!(cluster.servers.iter().any(|server| command.contains(&format!("'https://{}/#", cluster.http(&server.id)))));
    cluster.kill("server1");
    let bob = Laptop::new();
    let cut = shell(&bob, &format!("{}; wait", command.replace('\'', "")));
    assert!(cut.stderr.contains("single quotes"), "{cut:?}");
    shell(&bob, &command).code(0);
    bob.run("syncnet send ops hello").code(0);
    assert_eq!(field(bob.run("syncnet tail --json --no-follow ops"), "user"), "bob");
}

#[test]
fn a_remote_administrator_gets_the_public_addresses_and_the_pin() {
    let cluster = configure_secure(true);
    let public = advertise_unreachable(&cluster).remove(0);
    edit_configuration(&cluster, |text| text + "[http]\npublic_url = \"https://chat.example.org/chat\"\n");
    let pin = field(operator(&cluster, &["cert", "--json"]), "pin");
    let (cluster, ann) = (launch_with_ann(cluster), Laptop::new());
    fs::copy(cluster.path("tls/ca.crt"), ann.0.path().join("ca.crt")).unwrap();
    ann.run(&format!("syncnet login ann -s {} --tls ca.crt", cluster.address("server1"))).code(0);
    for (tls, trust) in
        [("ca.crt", pin.replace("sha256:", "&pin=")), ("system", "&tls=system".into()), ("off", "".into())]
    {
        let mut invite = ann.command(&format!("syncnetctl invite new --json --tls {tls}"));
        invite.env("SSL_CERT_FILE", "ca.crt");
        if tls == "off" {
            // A key that logged in over TLS is sent in plaintext only if the user names it, and the server.
            assert!(ann.run("syncnetctl invite new --tls off").code(2).stderr.contains("authentication required"));
            invite.env("SYNCNET_KEY_FILE", ".local/state/syncnet/key").args(["-s", &cluster.address("server1")]);
        }
        let invited = run(invite, "").code(0);
        let link = format!("https://chat.example.org/chat/#join={}&server={public}{trust}", invited.texts("done")[0]);
        assert_eq!(invited.texts("link"), [link]);
        assert_eq!(invited.stderr.contains("no certificate pin"), tls == "off");
    }
}

#[test]
fn a_cluster_without_tls_or_http_has_invitations_too() {
    let mut cluster = Cluster::configured(Options { single_server: true, ..Options::default() });
    edit_configuration(&cluster, |text| text.replace("http_port", "# http_port"));
    cluster.launch_all();
    cluster.await_leader("server1");
    let command = field(operator(&cluster, &["invite", "new", "--json"]), "command");
    shell(&Laptop::new(), &command.replace(" NAME", " bob")).code(0);
}

#[test]
fn the_operator_gets_a_link_without_a_pin_if_the_system_trusts_the_certificate() {
    let authority = public_authority();
    for (covers_address, system_cas, trust) in
        [(true, "public.crt", "&tls=system"), (true, "tls/ca.crt", "&pin="), (false, "public.crt", "&pin=")]
    {
        let cluster = configure_secure(true);
        let address = cluster.address("server1").to_string();
        let host = if covers_address { address.rsplit_once(':').unwrap().0 } else { "chat.example.org" };
        let key = rcgen::KeyPair::from_pem(&fs::read_to_string(cluster.path("tls/server.key")).unwrap()).unwrap();
        let leaf = rcgen::CertificateParams::new([host.to_string()]).unwrap().signed_by(&key, &authority).unwrap();
        fs::write(cluster.path("tls/server.crt"), leaf.pem()).unwrap();
        fs::write(cluster.path("public.crt"), authority.pem()).unwrap();
        let cluster = launch_with_ann(cluster);

        let mut invite = cluster.bare_command("syncnetctl", &["invite", "new", "--json", "--config", "cluster.toml"]);
        invite.env("SSL_CERT_FILE", cluster.path(system_cas));
        let command = field(run(invite, ""), "command").replace(" NAME", " bob");
        assert!(command.contains(trust), "{host}, {system_cas}: {command}");
        shell(&Laptop::new(), &format!("SSL_CERT_FILE='{}' {command}", cluster.path(system_cas).display())).code(0);
    }
}
