//! Checks the keys in syncnet.toml(5) and in the example files against the parser and a running server.
//!
//! In the man page, a key's item starts with `.It Va KEY Pq CHANGE`. If the key has a default that can be written as a TOML
//! value, the item ends with the lines `The default is` and `.Ql VALUE .`.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use syncnet::config::{self, Config, OmittedKeys};

use crate::support::cluster::{Cluster, Options};
use crate::support::package_dir;
use crate::support::run::run;
use crate::{read, section};

const FILE_KEYS: &str = "KEYS OF THE FILE";
const LOG_ONLY_KEYS: &str = "SETTINGS THAT ARE NOT IN THE FILE";

/// A key as the man page describes it.
struct Key {
    /// Includes the section, as in `chat.auth`.
    name: String,
    /// How a change takes effect: `cluster-wide`, `reload` or `restart`.
    change: String,
    /// In TOML syntax.
    default: Option<String>,
}

/// Returns the keys that a section of the man page describes.
fn documented_keys(heading: &str) -> Vec<Key> {
    let page = read("man/syncnet.toml.5");
    let mut keys = Vec::new();
    for subsection in format!("\n{}", section(&page, heading)).split("\n.Ss ").skip(1) {
        let title = subsection.lines().next().expect("a title");
        let prefix =
            if title.starts_with('[') { format!("{}.", title.trim_matches(['[', ']'])) } else { String::new() };
        for item in subsection.split("\n.It Va ").skip(1) {
            let head = item.lines().next().expect("a key");
            let (name, change) = head.split_once(" Pq ").unwrap_or_else(|| panic!("{head}: say how to change it"));
            let default = item.split_once("\nThe default is\n.Ql ").and_then(|(_, rest)| rest.split_once(" ."));
            let default = default.map(|(value, _)| value.replace("\\(dq", "\""));
            keys.push(Key { name: format!("{prefix}{name}"), change: change.to_string(), default });
        }
    }
    keys
}

/// Returns the keys that the parser accepts in a section, or for `""` the sections.
fn accepted_keys(section: &str) -> Vec<String> {
    // The error for an unknown key lists the known ones. This key is too unlike them to cause a suggestion.
    let unknown = format!("{} = 1", "z".repeat(40));
    let text = match section {
        "" => unknown,
        "server" | "endpoint" => format!("[[{section}]]\n{unknown}"),
        _ => format!("[{section}]\n{unknown}"),
    };
    let error = config::parse(&text, Path::new("")).expect_err("an unknown key").text;
    error.split('`').skip(3).step_by(2).map(str::to_string).collect()
}

/// Parses a file that has only the required keys, after adding the line `name = value`.
fn config_with(name: &str, value: Option<&str>) -> Config {
    let (section, key) = name.split_once('.').expect("a section");
    let mut sections = BTreeMap::from([
        ("cluster", "name = 'x'"),
        ("server", "id = 'a'\nring_position = 0\nhost = '::1'\nclient_port = 1\nheartbeat_port = 2\npeer_port = 3"),
        ("endpoint", "name = 'e'\nurl = 'https://example.org'\nsecret_file = 'e.secret'"),
    ]);
    if section == "oidc" {
        let oidc = "issuer = 'https://example.org'\nclient_id = 'c'\nclient_secret_file = 's'\nallow = { a = 'b' }";
        sections.extend([("oidc", oidc), ("chat", "auth = 'closed'")]);
    }
    sections.entry(section).or_default();
    let mut text = String::new();
    for (title, lines) in sections {
        let is_repeatable = ["server", "endpoint"].contains(&title);
        text += &if is_repeatable { format!("[[{title}]]\n{lines}\n") } else { format!("[{title}]\n{lines}\n") };
        text.extend(value.filter(|_| title == section).map(|value| format!("{key} = {value}\n")));
    }
    let mut config = config::parse(&text, Path::new("")).unwrap_or_else(|error| panic!("{error}\n{text}")).config;
    config.omitted = OmittedKeys::default();
    config
}

#[test]
fn the_man_page_describes_exactly_the_keys_that_the_parser_accepts() {
    let mut accepted = BTreeSet::new();
    for section in accepted_keys("") {
        accepted.extend(accepted_keys(&section).iter().map(|key| format!("{section}.{key}")));
    }
    assert_eq!(BTreeSet::from_iter(documented_keys(FILE_KEYS).into_iter().map(|key| key.name)), accepted);
}

#[test]
fn writing_a_documented_default_changes_nothing() {
    let keys = Vec::from_iter(documented_keys(FILE_KEYS).into_iter().filter(|key| key.default.is_some()));
    assert!(keys.len() > 30, "only {} defaults were found", keys.len());
    for Key { name, default, .. } in keys {
        assert!(config_with(&name, default.as_deref()) == config_with(&name, None), "{name} = {default:?}");
    }
}

#[test]
fn the_man_page_says_how_a_change_of_each_key_takes_effect() {
    let config = config_with("cluster.name", None);
    for key in documented_keys(FILE_KEYS).into_iter().chain(documented_keys(LOG_ONLY_KEYS)) {
        let (section, _) = key.name.split_once('.').expect("a section");
        // These two sections are reloaded as a whole.
        let name = if ["oidc", "endpoint"].contains(&section) { section } else { &key.name };
        // `config set` rejects a local key with advice, and the empty value of a cluster-wide key as invalid.
        let advice = config.parse_setting(name, "").expect_err("an empty value");
        let change = if section == "server" || advice.ends_with("restart the server") {
            "restart"
        } else if advice.ends_with("send SIGHUP") {
            "reload"
        } else {
            assert!(advice.starts_with("invalid value"), "{advice}");
            "cluster-wide"
        };
        assert_eq!(key.change, change, "{}", key.name);
    }
}

#[test]
fn a_new_server_has_exactly_the_documented_cluster_wide_settings_and_defaults() {
    let cluster = Cluster::start(Options { single_server: true, secret: true, unicast: true, ..Options::default() });
    let command = cluster.command("syncnetctl", &["config", "get", "--json", "--config", "cluster.toml"]);
    let output = run(command, "").code(0);
    // Parsing makes spellings such as 24h and 1d equal.
    let config = config_with("cluster.name", None);
    let parse = |name: String, value: String| {
        let setting = config.parse_setting(&name, &value).unwrap_or_else(|error| panic!("{error}"));
        (name, setting)
    };
    let actual = output.texts("key").into_iter().zip(output.texts("value")).map(|(name, value)| parse(name, value));
    let keys = documented_keys(FILE_KEYS).into_iter().chain(documented_keys(LOG_ONLY_KEYS));
    let documented =
        keys.filter(|key| key.change == "cluster-wide").map(|key| parse(key.name, key.default.unwrap_or_default()));
    assert_eq!(BTreeMap::from_iter(documented), BTreeMap::from_iter(actual));
}

/// Returns the keys in a configuration file, including those that are commented out.
fn keys(text: &str) -> BTreeSet<&str> {
    text.lines()
        .filter_map(|line| {
            let (key, _) = line.trim_start_matches("# ").trim_start_matches('#').split_once(" = ")?;
            let is_key = !key.is_empty() && key.bytes().all(|b| b.is_ascii_lowercase() || b == b'_');
            is_key.then_some(key)
        })
        .collect()
}

#[test]
fn the_example_files_and_the_man_pages_have_the_same_keys() {
    let documented = documented_keys(FILE_KEYS);
    let described = BTreeSet::from_iter(documented.iter().filter_map(|key| key.name.rsplit('.').next()));
    assert_eq!(described, keys(&read("conf/cluster.toml")));
    let client = read("conf/client.toml");
    let client_page = read("man/syncnet.1");
    let files = section(&client_page, "FILES");
    for key in keys(&client) {
        assert!(files.contains(&format!("{key} = ")), "{key}");
    }
}

/// `scripts/test_docker.sh` runs the containers. This catches a mismatch without an engine.
#[test]
fn compose_publishes_the_advertised_addresses_on_loopback_only() {
    let path = package_dir().join("conf/compose.toml");
    let config = config::read(&path).unwrap().config;
    let mut expected = BTreeSet::new();
    for server in &config.servers {
        expected.insert(format!("{}:{}", server.public_client_address(), server.client_port));
        expected.insert(format!("{}:{}", server.public_http_address().unwrap(), server.http_port.unwrap()));
    }
    let compose = read("compose.yaml");
    let ports = compose.lines().filter_map(|line| line.trim().strip_prefix("ports: "));
    let published: BTreeSet<_> = ports.flat_map(|list| list.split('"').skip(1).step_by(2)).map(String::from).collect();
    assert_eq!(published, expected);
    assert!(published.iter().all(|port| port.starts_with("127.0.0.1:")), "{published:?}");
}
