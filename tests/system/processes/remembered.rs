//! Tests what `syncnet login` remembers, and which cluster and key later commands use.

use std::fs;
use std::process::Command;

use super::accounts::operator;
use crate::support::cluster::{Cluster, Options};
use crate::support::environment::isolated;
use crate::support::run::{RunOutput, run};

pub const SECURE: &str =
    "[chat]\nauth = \"closed\"\n[tls]\ncertificate_file = \"tls/server.crt\"\nkey_file = \"tls/server.key\"";

/// Writes the configuration and the certificate of a closed cluster.
pub fn configure_secure(single_server: bool) -> Cluster {
    let cluster = Cluster::configured(Options { cluster: SECURE, secret: true, single_server, ..Options::default() });
    operator(&cluster, &["cert"]).code(0);
    fs::write(cluster.path("password"), "correct horse").unwrap();
    cluster
}

/// Starts the servers and, without waiting for them, creates the administrator `ann`.
pub fn launch_with_ann(mut cluster: Cluster) -> Cluster {
    cluster.launch_all();
    operator(&cluster, &["user", "add", "ann", "--admin", "--password-file", "password"]).code(0);
    cluster
}

/// A machine with an empty home directory.
pub struct Laptop(pub tempfile::TempDir);

impl Laptop {
    pub fn new() -> Laptop {
        Laptop(tempfile::tempdir().unwrap())
    }

    pub fn command(&self, line: &str) -> Command {
        let words: Vec<&str> = line.split(' ').collect();
        let mut command = isolated(crate::support::cluster::current_build().join(words[0]));
        command.args(&words[1..]).current_dir(&self.0).env("HOME", self.0.path());
        command.env("USER", "nobody").env("SYNCNET_PASSWORD", "correct horse");
        command
    }

    #[track_caller]
    pub fn run(&self, line: &str) -> RunOutput {
        run(self.command(line), "")
    }

    #[track_caller]
    pub fn run_with(&self, variable: &str, value: &str, line: &str) -> RunOutput {
        let mut command = self.command(line);
        command.env(variable, value);
        run(command, "")
    }

    pub fn log_in(&self, cluster: &Cluster) -> RunOutput {
        fs::copy(cluster.path("tls/ca.crt"), self.0.path().join("ca.crt")).unwrap();
        let output = self.run(&format!("syncnet login ann -s {} --tls ca.crt", cluster.address("server1"))).code(0);
        fs::remove_file(self.0.path().join("ca.crt")).unwrap();
        output
    }

    pub fn state(&self, name: &str) -> std::path::PathBuf {
        self.0.path().join(".local/state/syncnet").join(name)
    }

    fn texts(&self, options: &str) -> Vec<String> {
        self.run(&format!("syncnet tail --json --no-follow ops{options}")).code(0).texts("text")
    }
}

#[test]
fn after_a_login_commands_need_no_options_and_survive_the_loss_of_that_server() {
    let (mut cluster, laptop) = (launch_with_ann(configure_secure(false)), Laptop::new());
    let first = cluster.address("server1");
    assert_eq!(laptop.log_in(&cluster).stderr, format!("syncnet: the default cluster is now test ({first})\n"));
    cluster.kill("server1");
    laptop.run("syncnet send ops one").code(0);
    laptop.run(&format!("syncnet send -s {first} ops two")).code(0);
    laptop.run(&format!("syncnet send -s {first} --only --timeout 0.5 ops never")).code(3);
    assert_eq!(laptop.texts(""), ["one", "two"]);
    assert!(laptop.run("syncnetctl status").code(1).stdout.contains("2/3 servers online"));
    assert_eq!(laptop.run("syncnetctl user list --json").code(0).texts("name"), ["ann"]);
    laptop.run("syncnet logout").code(0);
    laptop.run("syncnet send ops never").code(5);
    laptop.run("syncnet login ann").code(0);
    laptop.run("syncnet send ops three").code(0);
    assert!(!laptop.0.path().join(".config").exists());
}

#[test]
fn clusters_with_the_same_name_keep_their_own_trust_keys_and_tokens() {
    let [first, second] = [(); 2].map(|()| launch_with_ann(configure_secure(true)));
    let (laptop, at_first) = (Laptop::new(), format!(" -s {}", first.address("server1")));
    laptop.log_in(&first);
    let token = laptop.run("syncnet token new ci").code(0).stdout;
    let script = format!("syncnet login ann{at_first}");
    laptop.run_with("SYNCNET_KEY_FILE", "script.key", &script).code(0);
    laptop.log_in(&second);

    laptop.run("syncnet send ops second").code(0);
    laptop.run(&format!("syncnet send ops named{at_first}")).code(0);
    laptop.run_with("SYNCNET_TOKEN", &token, "syncnet send ops token").code(0);
    laptop.run_with("SYNCNET_KEY_FILE", "script.key", "syncnet send ops script").code(0);
    assert_eq!(laptop.texts(""), ["second"]);
    assert_eq!(laptop.texts(&at_first), ["named", "token", "script"]);
    // The first cluster's key is not sent to the second.
    let at_second = format!("syncnet token list -s {}", second.address("server1"));
    laptop.run_with("SYNCNET_KEY_FILE", laptop.state("key").to_str().unwrap(), &at_second).code(5);
}

#[test]
fn a_changed_key_is_rejected_until_the_user_logs_in_with_it() {
    let (mut cluster, laptop) = (launch_with_ann(configure_secure(true)), Laptop::new());
    laptop.log_in(&cluster);
    cluster.kill("server1");
    fs::remove_dir_all(cluster.path("tls")).unwrap();
    operator(&cluster, &["cert"]).code(0);
    cluster.launch("server1");
    cluster.await_leader("server1");
    // The server would accept plaintext from this machine.
    let rejected = laptop.run("syncnet send ops never").code(3);
    let pin = rejected.stderr.split(' ').find(|word| word.starts_with("sha256:")).unwrap();
    laptop.run(&format!("syncnet login ann --tls {pin}")).code(0);
    laptop.run("syncnet send ops trusted").code(0);
    assert_eq!(laptop.texts(""), ["trusted"]);
}

#[test]
fn a_login_with_another_tls_setting_names_the_earlier_login_that_stays_valid() {
    let cluster = configure_secure(true);
    let pin = operator(&cluster, &["cert", "--json"]).code(0).texts("pin").remove(0);
    let (cluster, laptop) = (launch_with_ann(cluster), Laptop::new());
    let keys = || laptop.run("syncnet token list --json").code(0).texts("id");
    laptop.log_in(&cluster);
    let earlier = keys().remove(0);
    let login = format!("syncnet login ann --tls {pin}");
    let advice = format!("syncnet token revoke {earlier}");
    let output = laptop.run(&login).code(0);
    assert!(output.stderr.contains(&advice), "{output:?}");
    laptop.run(&advice).code(0);
    assert_eq!(keys().len(), 1);
    assert!(!laptop.run(&login).code(0).stderr.contains("still valid"));
    laptop.run("syncnet logout").code(0);
    assert!(!laptop.log_in(&cluster).stderr.contains("still valid"));
}

#[test]
fn a_corrupt_or_unwritable_file_gives_a_warning_and_a_login_repairs_it() {
    let (cluster, laptop) = (launch_with_ann(configure_secure(true)), Laptop::new());
    fs::create_dir_all(laptop.state("clusters.lock")).unwrap();
    assert!(laptop.log_in(&cluster).stderr.contains("cannot remember this cluster"));
    fs::remove_dir(laptop.state("clusters.lock")).unwrap();
    fs::write(laptop.state("clusters.toml"), "\n[[cluster").unwrap();
    assert!(laptop.log_in(&cluster).stderr.contains("clusters.toml:2: "));
    assert_eq!(laptop.run("syncnet send ops hello").code(0).stderr, "syncnet: created the public room ops\n");
}

#[test]
fn a_token_in_the_key_file_is_used_and_any_other_content_is_an_error() {
    let (cluster, laptop) = (Cluster::start(Options { single_server: true, ..Options::default() }), Laptop::new());
    laptop.run(&format!("syncnet login --new ann -s {}", cluster.address("server1"))).code(0);
    let token = laptop.run("syncnet token new ci").code(0).stdout.trim().to_string();
    let send = |contents: &str| {
        fs::write(laptop.0.path().join("k"), contents).unwrap();
        laptop.run_with("SYNCNET_KEY_FILE", "k", &format!("syncnet send -s {} ops hi", cluster.address("server1")))
    };
    for (contents, said) in
        [(format!("{token}\n"), "syncnet: created the public room ops\n"), (format!("\u{FEFF}{token}\r\n"), "")]
    {
        assert_eq!(send(&contents).code(0).stderr, said);
    }
    for contents in ["text", &token[..32], &token[..50], &format!("TOKEN={token}")] {
        let rejected = send(contents).code(2);
        assert!(rejected.stderr.contains("key file k: ") && !rejected.stderr.contains("remove"), "{rejected:?}");
    }
    assert_eq!(cluster.messages("server1", "ops").texts("user"), ["ann", "ann"]);
    laptop.run("syncnet token revoke ci").code(0);
    send(&token).code(5);
}
