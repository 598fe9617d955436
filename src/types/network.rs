//! IP address ranges in CIDR notation.

use core::net::{IpAddr, Ipv4Addr, Ipv6Addr};
use std::fmt;
use std::str::FromStr;

use serde::{Deserialize, Serialize};

use super::Origin;

/// The shortest allowed prefix, so that a typo cannot cover half the internet.
const BITS_MIN: u32 = 8;

/// A range of client addresses, such as `192.0.2.7`, `192.0.2.0/24` or `2001:db8::/48`. Only the first 64 bits of an
/// IPv6 address are significant.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct Network {
    first: Origin,
    last: Origin,
}

impl Network {
    /// Returns the network that contains only `origin`: one IPv4 address or one IPv6 /64 prefix.
    pub(crate) fn of(origin: Origin) -> Network {
        Network { first: origin, last: origin }
    }

    /// Returns whether `origin` is in this network. Always false for clients on the server's own machine.
    #[must_use]
    pub fn contains(&self, origin: Origin) -> bool {
        origin != Origin(0) && (self.first..=self.last).contains(&origin)
    }
}

impl FromStr for Network {
    type Err = String;

    fn from_str(text: &str) -> Result<Network, String> {
        let invalid = |reason: &str| {
            format!("{text:?} {reason}; expected an address or range such as 192.0.2.7, 192.0.2.0/24 or 2001:db8::/48")
        };
        let (address, bits) = text.split_once('/').map_or((text, None), |(address, bits)| (address, Some(bits)));
        let address: IpAddr = address.trim().parse().map_err(|_| invalid("is not a valid IP address"))?;
        let address = address.to_canonical();
        let (origin, address_bits, significant_bits) = match address {
            IpAddr::V4(ip) => (u64::from(ip.to_bits()), 32, 32),
            IpAddr::V6(ip) => ((ip.to_bits() >> 64) as u64, 128, 64),
        };
        let bits = match bits.map(|bits| bits.trim().parse::<u32>()) {
            None => address_bits,
            Some(Ok(bits)) if (BITS_MIN..=address_bits).contains(&bits) => bits,
            Some(_) => return Err(invalid(&format!("must have a prefix length from {BITS_MIN} to {address_bits}"))),
        };
        let rest = (1u64 << (significant_bits - bits.min(significant_bits))) - 1;
        // Reject loopback addresses and IPv6 ranges whose first 32 bits are zero. Such ranges are not routable, and
        // their `Origin` values would collide with those of IPv4 addresses.
        if Origin::of(address) == Origin(0) || (address.is_ipv6() && origin & !rest <= u64::from(u32::MAX)) {
            return Err(invalid("is not the address of a remote host"));
        }
        Ok(Network { first: Origin(origin & !rest), last: Origin(origin | rest) })
    }
}

impl fmt::Display for Network {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let rest = (self.last.0 ^ self.first.0).count_ones();
        match u32::try_from(self.first.0) {
            Ok(first) if rest == 0 => Ipv4Addr::from_bits(first).fmt(f),
            Ok(first) => write!(f, "{}/{}", Ipv4Addr::from_bits(first), 32 - rest.min(32)),
            Err(_) => write!(f, "{}/{}", Ipv6Addr::from_bits(u128::from(self.first.0) << 64), 64 - rest),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::util::rng::Rng;

    fn origin(text: &str) -> Origin {
        Origin::of(text.parse().unwrap())
    }

    #[test]
    fn parses_and_formats_cidr_notation() {
        for (text, shown, inside, outside) in [
            ("192.0.2.7", "192.0.2.7", "192.0.2.7", "192.0.2.8"),
            ("192.0.2.7/24", "192.0.2.0/24", "192.0.2.255", "192.0.3.0"),
            ("10.1.2.3/8", "10.0.0.0/8", "10.255.0.1", "11.0.0.0"),
            ("::ffff:192.0.2.7", "192.0.2.7", "192.0.2.7", "192.0.2.8"),
            ("2001:db8::1", "2001:db8::/64", "2001:db8::99", "2001:db8:0:1::1"),
            ("2001:db8::/48", "2001:db8::/48", "2001:db8:0:ffff::1", "2001:db8:1::1"),
        ] {
            let network: Network = text.parse().unwrap();
            assert_eq!(network.to_string(), shown);
            assert!(network.contains(origin(inside)) && !network.contains(origin(outside)), "{text}");
            assert!(!network.contains(origin("127.0.0.1")) && !network.contains(origin("::1")), "{text}");
        }
        for bad in ["", "office", "192.0.2.0/33", "0.0.0.0/0", "192.0.2.0/", "127.0.0.1", "::1", "::/8"] {
            assert!(bad.parse::<Network>().unwrap_err().contains("192.0.2.0/24"), "{bad}");
        }
    }

    #[test]
    fn formatting_and_parsing_round_trip() {
        let mut rng = Rng::new(11);
        for _ in 0..10_000 {
            let address: IpAddr = if rng.chance(50) {
                Ipv4Addr::from_bits(rng.draw() as u32).into()
            } else {
                Ipv6Addr::from_bits(u128::from(rng.draw()) << 64 | u128::from(rng.draw())).into()
            };
            let text = format!("{address}/{}", rng.between(u64::from(BITS_MIN), 33));
            if let Ok(network) = text.parse::<Network>() {
                assert_eq!(network.to_string().parse(), Ok(network), "{text}");
                assert!(network.contains(Origin::of(address)), "{text}");
            }
        }
    }
}
