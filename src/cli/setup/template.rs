//! Renders the configuration of a new cluster.

use std::net::{IpAddr, Ipv4Addr, Ipv6Addr};

use super::{InitOptions, SECRET_FILE};
use crate::config::{is_loopback, parse_host};
use crate::tls::issue::{SERVER_CERTIFICATE, SERVER_KEY};

/// An address in the local scope of RFC 2365. Clusters can share it, because heartbeats are authenticated.
const MULTICAST_GROUP: Ipv4Addr = Ipv4Addr::new(239, 255, 83, 78);
const HEARTBEAT_DISTANCE: usize = 20;

/// The port keys, with their distance from the client port.
const PORTS: [(&str, usize); 4] =
    [("client_port", 0), ("http_port", 10), ("heartbeat_port", HEARTBEAT_DISTANCE), ("peer_port", 30)];

/// Returns the text of `cluster.toml`. The caller validates it like any other configuration.
pub(super) fn render(options: &InitOptions) -> Result<String, String> {
    let normalize = |hosts: &[String]| hosts.iter().map(|host| normalize_host(host)).collect::<Result<Vec<_>, _>>();
    let (hosts, extra_names) = (normalize(&options.hosts)?, normalize(&options.extra_names)?);
    if let Some(local) = hosts.iter().find(|host| is_loopback(host))
        && let Some(remote) = hosts.iter().find(|host| !is_loopback(host))
    {
        return Err(format!("the server on {remote} could not reach {local}; specify that machine's network address"));
    }
    let name = quote(&options.name);
    let mut text = format!(
        "# A closed SyncNet cluster. Every server gets the same file; paths are relative to it.\n\
         # See syncnet.toml(5) for all keys. Heartbeats use unicast unless [heartbeat] sets a multicast group.\n\n\
         [cluster]\nname = {name}\nsecret_file = \"{SECRET_FILE}\"  # servers authenticate each other with it\n\n\
         [chat]\nauth = \"closed\"                 # all access needs an account\n\n\
         [tls]\ncertificate_file = \"{SERVER_CERTIFICATE}\" # renew it with `syncnetctl cert`\n\
         key_file = \"{SERVER_KEY}\"\n\n\
         [http]\nremote_page = true              # serve the web UI to other machines\n"
    );
    if !extra_names.is_empty() {
        let names: Vec<String> = extra_names.iter().map(|name| quote(name)).collect();
        text += &format!("names = [{}]\n", names.join(", "));
    }
    if let Some(url) = &options.public_url {
        text += &format!("public_url = {}\n", quote(url));
    }
    text += "\n[health]\nnotify = true                   # lasting problems notify the administrators and outage_endpoint\n";
    if let Some(contact) = &options.web_push {
        text += &format!("\n[delivery]\nweb_push = {}\n", quote(contact));
    }
    if options.multicast {
        if let Some(host) = hosts.iter().find(|host| host.contains(':')) {
            return Err(format!("--multicast needs IPv4, but {host} is an IPv6 address; omit it to use unicast"));
        }
        let port = usize::from(options.port) + HEARTBEAT_DISTANCE;
        text += &format!("\n[heartbeat]\nmulticast = \"{MULTICAST_GROUP}:{port}\"\n");
    }
    for (n, host) in hosts.iter().enumerate() {
        text += &format!("\n[[server]]\nid = \"server{}\"\nring_position = {n}\nhost = \"{host}\"\n", n + 1);
        if let Some(listen) = options.listen.or_else(|| default_listen(host)) {
            text += &format!("listen = \"{listen}\"\n");
        }
        let earlier = hosts.iter().take(n).filter(|other| is_same_machine(host, other)).count();
        for (key, distance) in PORTS {
            let chosen = options.http_port.filter(|_| key == "http_port").map(usize::from);
            let port = u16::try_from(chosen.unwrap_or(usize::from(options.port) + distance) + earlier);
            let port = port.map_err(|_| format!("--port {} is too high: {key} would exceed 65535", options.port))?;
            text += &format!("{key} = {port}\n");
        }
    }
    Ok(text)
}

pub(super) fn is_same_machine(one: &str, two: &str) -> bool {
    one == two || (is_loopback(one) && is_loopback(two))
}

/// Returns the wildcard address of both IP families for a DNS name. On its own machine, a name often resolves to 127.0.1.1 or to an address
/// of a NAT gateway, and binding either is useless.
fn default_listen(host: &str) -> Option<IpAddr> {
    (host.parse::<IpAddr>().is_err() && !is_loopback(host)).then_some(Ipv6Addr::UNSPECIFIED.into())
}

fn normalize_host(text: &str) -> Result<String, String> {
    parse_host(text).map_err(|problem| format!("{text:?} {problem}; use a host such as 10.0.0.1 or chat1.example.org"))
}

fn quote(text: &str) -> String {
    toml::Value::from(text).to_string()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::config::{Config, parse};
    use crate::model::AuthMode;

    fn options(hosts: &str) -> InitOptions {
        InitOptions::new("cluster".into(), hosts.split(' ').map(str::to_string).collect())
    }

    fn config(options: &InitOptions) -> Result<Config, String> {
        Ok(parse(&render(options)?, "cluster.toml".as_ref()).map_err(|error| error.text)?.config)
    }

    fn addresses(hosts: &str) -> Vec<String> {
        config(&options(hosts)).unwrap().servers.iter().map(|server| server.address(server.client_port)).collect()
    }

    #[test]
    fn the_cluster_is_closed_encrypted_and_unicast() {
        let config = config(&options("10.0.0.1 10.0.0.2 10.0.0.3")).unwrap();
        assert_eq!((config.chat.auth, config.multicast, config.http.remote_page), (AuthMode::Closed, None, true));
        assert!(config.tls.files.is_some());
    }

    #[test]
    fn web_push_is_enabled_only_with_a_valid_contact() {
        let contact = |given: Option<&str>| {
            let config = config(&InitOptions { web_push: given.map(str::to_string), ..options("a") });
            config.map(|config| config.delivery().web_push.clone())
        };
        assert_eq!(contact(None), Ok(None));
        assert_eq!(contact(Some("ops@example.org")), Ok(Some("mailto:ops@example.org".to_string())));
        assert!(contact(Some("10.0.0.1")).unwrap_err().contains("email address or HTTPS URL"));
    }

    #[test]
    fn multicast_uses_the_heartbeat_port_and_needs_ipv4() {
        let multicast = |hosts| config(&InitOptions { multicast: true, port: 9000, ..options(hosts) });
        assert_eq!(multicast("10.0.0.1 chat2").unwrap().multicast, "239.255.83.78:9020".parse().ok());
        assert!(multicast("10.0.0.1 fd00::2").unwrap_err().contains("needs IPv4"));
    }

    #[test]
    fn a_repeated_host_gets_distinct_ports_however_it_is_spelled() {
        assert_eq!(addresses("10.0.0.1 10.0.0.2 ::ffff:10.0.0.1"), ["10.0.0.1:8000", "10.0.0.2:8000", "10.0.0.1:8001"]);
        assert_eq!(addresses("A.example a.example. b"), ["a.example:8000", "a.example:8001", "b:8000"]);
        assert_eq!(addresses("[FD00::1] fd00:0::1"), ["[fd00::1]:8000", "[fd00::1]:8001"]);
        assert_eq!(addresses("localhost 127.0.0.1"), ["localhost:8000", "127.0.0.1:8001"]);
    }

    #[test]
    fn only_servers_with_a_dns_name_bind_all_addresses_by_default() {
        let listens = |options: &InitOptions| -> Vec<_> {
            config(options).unwrap().servers.into_iter().map(|server| server.listen.unwrap_or_default()).collect()
        };
        assert_eq!(listens(&options("chat1 10.0.0.2")), ["::", ""]);
        assert_eq!(listens(&options("chat1 fd00::2")), ["::", ""]);
        assert_eq!(listens(&options("localhost")), [""]);
        assert_eq!(listens(&InitOptions { listen: "0.0.0.0".parse().ok(), ..options("localhost") }), ["0.0.0.0"]);
    }

    #[test]
    fn invalid_hosts_are_rejected_with_the_cause() {
        for (hosts, cause) in [
            ("10.0.0.1:8000", "must not have a port"),
            ("[fd00::1]:8000", "must not have a port"),
            ("ann@chat1", "no valid host name"),
            ("https://chat1/", "scheme"),
            ("10.0.0.256", "no valid host name"),
            ("zürich.example", "xn--"),
            ("0.0.0.0", "not an address to connect to"),
            ("localhost 10.0.0.2", "could not reach localhost"),
        ] {
            let error = config(&options(hosts)).unwrap_err();
            assert!(error.contains(cause), "{hosts}: {error}");
        }
        assert!(config(&InitOptions { port: 65_510, ..options("a") }).unwrap_err().contains("too high"));
    }

    #[test]
    fn arbitrary_text_is_rejected_or_stored_as_a_single_value() {
        let pieces = ["a", "B", "1", ".", ":", "-", "[", "]", "\"", "'", "\\", "\n", "#", "é", " ", "::1", "10.0.0.1"];
        let mut rng = crate::util::rng::Rng::new(1);
        let mut accepted = 0;
        for _ in 0..1000 {
            let text: String = (0..=rng.below(4)).map(|_| *rng.pick(&pieces).unwrap()).collect();
            if !text.trim().is_empty() && !text.contains('\n') {
                assert_eq!(config(&InitOptions { name: text.clone(), ..options("a") }).unwrap().name, text);
            }
            if let Ok(host) = normalize_host(&text) {
                assert_eq!(normalize_host(&host).as_ref(), Ok(&host), "{text:?}");
                let config = config(&InitOptions { extra_names: vec![text], ..options("a") });
                assert_eq!(config.unwrap().http.names, [host]);
                accepted += 1;
            }
        }
        assert!(accepted > 50, "{accepted}");
    }
}
