//! Tests the choice of cluster, trust and key, without servers.

use std::fs;
use std::path::PathBuf;

use super::*;
use crate::client::invitation::Invitation;
use crate::client::settings::LOCAL_SERVERS;
use crate::model::{KeySecret, SecretString};

/// Choosing a key can contact the servers, so these are on ports that no installed cluster uses.
const CONFIGURED: [&str; 3] = ["127.0.0.1:2", "127.0.0.1:3", "127.0.0.1:4"];

struct Machine {
    home: tempfile::TempDir,
    environment: Environment,
}

fn pin(seed: u8) -> TlsMode {
    TlsMode::Key(crate::tls::pin::Pin::of_key(&[seed]))
}

fn given(servers: &[&str], tls: Option<TlsMode>) -> ExplicitSettings {
    ExplicitSettings { servers: servers.iter().map(ToString::to_string).collect(), tls, ..ExplicitSettings::default() }
}

fn sorted(target: &Target) -> Vec<String> {
    let mut servers = target.settings.servers.clone();
    servers.sort();
    servers
}

/// Acts as if the login were valid at every advertised address with the same host as `address`.
fn complete_login(target: &mut Target, address: &str, advertised: &[&str]) -> Key {
    let advertised = given(advertised, None).servers;
    let verified = advertised.iter().filter(|it| it.split(':').next() == address.split(':').next()).cloned().collect();
    target.new_login_key(false).unwrap().save(target).unwrap();
    let login = Login { address: address.to_string(), advertised, verified, has_new_key: true, ..Login::default() };
    target.remember_login(&login).unwrap();
    target.key().unwrap().0
}

impl Machine {
    fn new() -> Machine {
        let home = tempfile::tempdir().unwrap();
        let directory = Some(home.path().to_path_buf());
        Machine {
            home,
            environment: Environment {
                state_home: directory.clone(),
                config_home: directory,
                ..Environment::default()
            },
        }
    }

    /// Writes the configuration of a cluster with the addresses in `CONFIGURED`, and returns its path.
    fn configure_cluster(&self) -> PathBuf {
        let mut text = include_str!("../../../conf/cluster.toml").to_string();
        for (usual, port) in [(8000, 2), (8001, 3), (8002, 4)] {
            text = text.replace(&format!("client_port = {usual}"), &format!("client_port = {port}"));
        }
        let path = self.home.path().join("cluster.toml");
        fs::write(&path, text).unwrap();
        path
    }

    fn try_resolve(&self, given: &ExplicitSettings) -> Result<Target, SettingsError> {
        Target::resolve_with(given, &self.environment, &self.home.path().join("cluster.toml"))
    }

    fn resolve(&self, servers: &[&str]) -> Target {
        self.try_resolve(&given(servers, None)).unwrap()
    }

    /// Logs in through the first of `servers`, and returns the key.
    fn log_in(&self, servers: &[&str], tls: TlsMode, advertised: &[&str]) -> Key {
        let target = Target::for_login(&given(servers, Some(tls)), &Invitation::parse("").unwrap(), &self.environment);
        complete_login(&mut target.unwrap(), servers[0], advertised)
    }

    fn key(&self, servers: &[&str], tls: Option<TlsMode>) -> Key {
        self.try_resolve(&given(servers, tls)).unwrap().key().unwrap().0
    }
}

#[test]
fn configured_settings_win_one_by_one() {
    let mut machine = Machine::new();
    machine.log_in(&["a:1"], pin(1), &["a:1", "a:2"]);
    machine.log_in(&["b:1"], pin(2), &["b:1"]);
    assert_eq!((sorted(&machine.resolve(&[])), machine.resolve(&[]).settings.tls), (vec!["b:1".into()], pin(2)));
    fs::write(machine.home.path().join("syncnet/client.toml"), "servers = [\"A:2\"]").unwrap();
    let target = machine.resolve(&[]);
    assert_eq!((target.settings.servers, target.settings.tls), (vec!["A:2".into(), "a:1".into()], pin(1)));
    assert!(Target::is_overridden(&machine.environment));
    machine.environment.tls = Some("off".to_string());
    assert_eq!((machine.resolve(&[]).settings.servers.len(), machine.resolve(&[]).settings.tls), (2, TlsMode::Off));
}

#[test]
fn scripts_with_their_own_credential_do_not_follow_a_login() {
    let mut machine = Machine::new();
    machine.log_in(&["a:1"], pin(1), &["a:1"]);
    machine.environment.key_file = Some(machine.home.path().join("script.key"));
    assert_eq!(sorted(&machine.resolve(&[])), LOCAL_SERVERS);
    machine.log_in(&["b:1"], TlsMode::Off, &[]);
    machine.environment.key_file = None;
    assert_eq!(sorted(&machine.resolve(&[])), ["a:1"]);
    machine.environment.token = Some(SecretString(KeySecret([7; 32]).token()));
    assert_eq!(sorted(&machine.resolve(&[])), LOCAL_SERVERS);
}

#[test]
fn a_key_that_is_logged_in_over_tls_goes_to_no_other_cluster() {
    for was_guest in [false, true] {
        let machine = Machine::new();
        let guest = was_guest.then(|| machine.key(&["demo:1"], None));
        let key = machine.log_in(&["a:1"], pin(1), &["a:1", "a:2"]);
        assert_eq!([machine.key(&["a:2"], None), machine.key(&["tunnel:1"], Some(pin(1)))], [key; 2]);
        assert!(guest.is_none_or(|guest| guest == machine.key(&["demo:1"], None)));
        assert_ne!(machine.key(&["demo:1"], None), key);
        assert_ne!(machine.key(&["b:1"], Some(pin(2))), key);
        assert_ne!(machine.key(&["a:1"], Some(TlsMode::Off)), key);
        assert_ne!(machine.log_in(&["b:1"], TlsMode::Off, &[]), key);
    }
}

#[test]
fn clusters_with_the_same_ca_do_not_share_a_key() {
    let machine = Machine::new();
    let ca = machine.home.path().join("ca.crt");
    fs::write(&ca, "certificate").unwrap();
    let key = machine.log_in(&["a:1"], TlsMode::Authorities(ca.clone()), &[]);
    assert_eq!(machine.key(&["a:1"], Some(TlsMode::Authorities(ca.clone()))), key);
    assert_ne!(machine.key(&["b:1"], Some(TlsMode::Authorities(ca))), key);
}

#[test]
fn an_empty_key_file_gives_a_temporary_key_and_a_warning() {
    let mut machine = Machine::new();
    fs::write(machine.environment.key_file.insert(machine.home.path().join("empty")), "").unwrap();
    assert!(machine.resolve(&[]).key().unwrap().1.unwrap().contains("it is empty"));
}

#[test]
fn neither_another_cluster_nor_an_invitation_takes_over_a_remembered_address() {
    let machine = Machine::new();
    let key = machine.log_in(&["a:1"], pin(1), &["a:1", "a:2"]);
    machine.log_in(&["b:1"], TlsMode::Off, &["a:1", "a:2", LOCAL_SERVERS[0]]);
    for address in ["a:1", "a:2"] {
        assert_eq!(machine.resolve(&[address]).settings.tls, pin(1));
    }
    assert_eq!(machine.resolve(&LOCAL_SERVERS[..1]).settings.servers, LOCAL_SERVERS[..1]);
    for (offered, used) in [(TlsMode::Off, pin(1)), (pin(3), pin(3))] {
        let link = Invitation::new("code".into(), vec!["c:1".into(), "a:1".into()], Some(offered));
        let mut target = Target::for_login(&given(&[], None), &link, &machine.environment).unwrap();
        // Only a server with the pinned key can receive it.
        assert_eq!(target.previous_key() == Some(key), used == pin(1));
        assert_eq!((sorted(&target), &target.settings.tls), (vec!["a:1".into(), "c:1".into()], &used));
        if used != pin(1) {
            assert_ne!(complete_login(&mut target, "c:1", &["a:2"]), key);
        }
        for address in ["a:1", "a:2"] {
            let target = machine.resolve(&[address]);
            assert_eq!((sorted(&target), target.settings.tls), (vec!["a:1".into(), "a:2".into()], pin(1)));
        }
    }
}

#[test]
fn mapped_addresses_come_first_and_a_new_login_replaces_the_advertised_ones() {
    let machine = Machine::new();
    machine.log_in(&["gw:1", "gw:2"], TlsMode::Off, &["a:1", "a:2"]);
    let firsts: Vec<String> = (0..64).map(|_| machine.resolve(&[]).settings.servers.remove(0)).collect();
    assert!(firsts.iter().all(|first| first.starts_with("gw:")) && firsts.iter().any(|first| *first != firsts[0]));
    complete_login(&mut machine.resolve(&[]), "gw:2", &["new:1"]);
    assert_eq!(sorted(&machine.resolve(&[])), ["gw:1", "gw:2", "new:1"]);
}

#[test]
fn a_login_survives_a_move_of_the_home_directory_and_attracts_no_benchmark() {
    let (old, new) = (Machine::new(), Machine::new());
    let key = old.log_in(&["a:1"], pin(1), &["a:1", "a:2"]);
    fs::rename(old.home.path().join("syncnet"), new.home.path().join("syncnet")).unwrap();
    assert_eq!(new.key(&[], None), key);
    let benchmark = |servers| Target::for_benchmark(&given(servers, None), &new.environment).unwrap();
    assert_eq!(sorted(&benchmark(&[])), LOCAL_SERVERS);
    assert_eq!((sorted(&benchmark(&["a:2"])), benchmark(&["a:2"]).settings.tls), (vec!["a:2".into()], pin(1)));
}

#[test]
fn concurrent_logins_keep_each_others_entries() {
    let machine = &Machine::new();
    std::thread::scope(|scope| {
        for n in 1..=8 {
            scope.spawn(move || machine.log_in(&[&format!("a:{n}")], pin(n), &[]));
        }
    });
    for n in 1..=8 {
        assert_eq!(machine.resolve(&[&format!("a:{n}")]).settings.tls, pin(n));
    }
}

#[test]
fn a_corrupt_file_does_not_turn_tls_off() {
    let machine = Machine::new();
    machine.log_in(&["a:1"], pin(1), &[]);
    let file = machine.home.path().join("syncnet/clusters.toml");
    fs::write(&file, fs::read_to_string(&file).unwrap().replace("tls =", "tsl =")).unwrap();
    let error = machine.try_resolve(&given(&["a:1"], None)).err().unwrap().0;
    assert!(error.contains("clusters.toml") && error.contains("specify --tls"), "{error}");
    assert_eq!(machine.try_resolve(&given(&["a:1"], Some(pin(1)))).unwrap().warnings.len(), 1);
}

#[test]
fn the_operator_key_goes_only_to_the_configured_cluster() {
    let machine = Machine::new();
    let config = machine.configure_cluster();
    let resolve =
        |is_given| Operator::resolve_with(&given(&[], None), &machine.environment, config.clone(), is_given).unwrap();
    let operator_key = resolve(false).key().unwrap();
    assert!(operator_key.is_some());
    // The second has the configuration's address, but the configuration has no certificate.
    for (server, tls) in [("a:1", TlsMode::Off), (CONFIGURED[0], pin(1))] {
        let key = machine.log_in(&[server], tls, &[]);
        assert_eq!((resolve(false).key(), sorted(&resolve(false).target)), (Ok(Some(key)), vec![server.to_string()]));
        assert_eq!(
            (resolve(true).key(), sorted(&resolve(true).target)),
            (Ok(operator_key), CONFIGURED.map(String::from).into())
        );
    }
}

#[test]
fn a_cluster_that_advertises_the_configured_addresses_gets_no_operator_key() {
    let machine = Machine::new();
    let config = machine.configure_cluster();
    let key = machine.log_in(&["localhost:1"], TlsMode::Off, &CONFIGURED);
    let resolve = |server| Operator::resolve_with(&given(&[server], None), &machine.environment, config.clone(), false);
    assert_eq!(resolve("localhost:1").unwrap().key(), Ok(Some(key)));
    let operator = resolve(CONFIGURED[0]).unwrap();
    assert_ne!(operator.key(), Ok(Some(key)));
    assert_eq!(sorted(&operator.target), [CONFIGURED[0]]);
}

#[test]
fn the_advice_for_unreachable_servers_names_the_configuration_in_use() {
    let machine = Machine::new();
    let config = machine.configure_cluster();
    let operator = Operator::resolve_with(&given(&[], None), &machine.environment, config.clone(), false).unwrap();
    let advice = operator.target.advice_if_unreachable();
    assert!(advice.contains(config.to_str().unwrap()) && !advice.contains("systemctl"), "{advice}");
}
