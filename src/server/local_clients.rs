//! Decides which clients count as the server's own machine. A client in `local_addresses` is given a loopback address
//! when its connection is accepted, so that every later check treats the two alike without knowing the setting.

use std::net::{IpAddr, Ipv4Addr, SocketAddr};

use ipnet::IpNet;

use crate::config::LocalConfig;
use crate::types::Origin;

const ROUTING_TABLE: &str = "/proc/net/route";

/// The ranges of `local_addresses`, including the gateway.
#[derive(Debug)]
pub(super) struct LocalClients(Vec<IpNet>);

impl LocalClients {
    /// Looks up the gateway if it is configured, and logs the result.
    pub(super) fn load(config: &LocalConfig) -> LocalClients {
        let mut ranges = config.ranges.clone();
        if config.gateway {
            match std::fs::read_to_string(ROUTING_TABLE).map(|table| default_gateway(&table)) {
                Ok(Some(gateway)) => ranges.push(IpAddr::V4(gateway).into()),
                Ok(None) => log::warn!("ignoring \"gateway\" in local_addresses: there is no default IPv4 gateway"),
                Err(error) => {
                    log::warn!("ignoring \"gateway\" in local_addresses: cannot read {ROUTING_TABLE}: {error}")
                }
            }
        }
        if !ranges.is_empty() {
            let list: Vec<String> = ranges.iter().map(IpNet::to_string).collect();
            log::info!("clients from {} count as local (local_addresses)", list.join(", "));
        }
        LocalClients(ranges)
    }

    /// Returns the address that determines the rights of a client that connected `from` an address `to` one of this
    /// server's, and the [`Origin`] that determines its rate limits.
    ///
    /// A connection from the server's own non-loopback address is exempt from rate limits, but has no further rights:
    /// it may come from a proxy that relays remote clients without a forwarding header.
    pub(super) fn identify(&self, from: SocketAddr, to: Option<SocketAddr>) -> (SocketAddr, Origin) {
        let ip = from.ip().to_canonical();
        if self.0.iter().any(|range| range.contains(&ip)) {
            return ((Ipv4Addr::LOCALHOST, from.port()).into(), Origin(0));
        }
        let is_own = to.is_some_and(|to| to.ip().to_canonical() == ip);
        (from, if is_own { Origin(0) } else { Origin::of(ip) })
    }
}

/// Returns the gateway of the default route with the lowest metric, given a table in the format of proc_net(5).
fn default_gateway(table: &str) -> Option<Ipv4Addr> {
    let route = |line: &str| {
        let fields: Vec<&str> = line.split_whitespace().collect();
        let [_, "00000000", gateway, _, _, _, metric, "00000000", ..] = fields[..] else { return None };
        // The kernel prints the address bytes as one integer in the machine's byte order.
        let gateway = Ipv4Addr::from(u32::from_str_radix(gateway, 16).ok()?.to_ne_bytes());
        Some((metric.parse::<u32>().ok()?, gateway))
    };
    let (_, gateway) = table.lines().filter_map(route).min_by_key(|(metric, _)| *metric)?;
    (!gateway.is_unspecified()).then_some(gateway)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::util::rng::Rng;

    #[test]
    fn only_listed_addresses_become_loopback() {
        let local = LocalClients(vec!["10.0.0.0/30".parse().unwrap()]);
        let identify = |from: &str| {
            let (address, origin) = local.identify(from.parse().unwrap(), "10.0.0.9:8000".parse().ok());
            (address.ip().is_loopback(), origin == Origin(0))
        };
        assert_eq!(identify("10.0.0.3:1"), (true, true));
        assert_eq!(identify("[::ffff:10.0.0.3]:1"), (true, true), "a server that listens on :: sees mapped addresses");
        assert_eq!(identify("10.0.0.4:1"), (false, false));
        assert_eq!(identify("10.0.0.9:1"), (false, true), "the server's own address");
    }

    #[test]
    fn the_gateway_is_that_of_the_preferred_default_route() {
        let mut rng = Rng::new(7);
        for _ in 0..1000 {
            let mut metrics: Vec<u32> = (0..rng.below(5) as u32).map(|n| n * 50).collect();
            rng.shuffle(&mut metrics);
            let mut table = "Iface\tDestination\tGateway \tFlags\tRefCnt\tUse\tMetric\tMask\t\tMTU\n".to_string();
            let mut expected = Vec::new();
            for metric in metrics {
                // A VPN adds a route to 0.0.0.0/1, and a point-to-point link has no gateway.
                let mask = if rng.chance(70) { "00000000" } else { "00000080" };
                let gateway = rng.chance(80).then(|| Ipv4Addr::new(172, 18, rng.below(256) as u8, 1));
                let hex = gateway.map_or(0, |gateway| u32::from_ne_bytes(gateway.octets()));
                table += &format!("eth0\t00000000\t{hex:08X}\t0003\t0\t0\t{metric}\t{mask}\t0\t0\t0   \n");
                expected.extend((mask == "00000000").then_some((metric, gateway)));
            }
            assert_eq!(default_gateway(&table), expected.iter().min().and_then(|(_, gateway)| *gateway), "{table}");
        }
    }
}
