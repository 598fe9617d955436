//! Networks from which nobody may connect.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use crate::limits;
use crate::talk::Code;
use crate::types::{Network, Origin};

/// How long a network is kept out.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Ban {
    /// In milliseconds since 1970.
    pub since_ms: u64,
    /// 0: until somebody ends it.
    pub expires_ms: u64,
}

impl Ban {
    #[must_use]
    pub fn holds(&self, now_ms: u64) -> bool {
        self.expires_ms == 0 || self.expires_ms > now_ms
    }
}

/// All of them.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct Bans {
    by_network: BTreeMap<Network, Ban>,
}

impl Bans {
    /// Whether nobody from there may connect. There are few, and a connection costs more than to look at all.
    #[must_use]
    pub fn keep_out(&self, origin: Origin, now_ms: u64) -> bool {
        self.by_network.iter().any(|(network, ban)| network.contains(origin) && ban.holds(now_ms))
    }

    /// Those that are there, by network.
    pub fn all(&self) -> impl Iterator<Item = (Network, Ban)> {
        self.by_network.iter().map(|(network, ban)| (*network, *ban))
    }

    /// Keeps a network out, for as long as the last who said so wants; false if that is so already. Those that have run out make room if there
    /// is none.
    ///
    /// # Errors
    /// [`Code::BansFull`].
    pub(super) fn add(&mut self, network: Network, ban: Ban) -> Result<bool, Code> {
        if let Some(there) = self.by_network.get_mut(&network).filter(|there| there.holds(ban.since_ms)) {
            return Ok(std::mem::replace(&mut there.expires_ms, ban.expires_ms) != ban.expires_ms);
        }
        if self.by_network.len() >= limits::BANS_MAX {
            self.by_network.retain(|_, other| other.holds(ban.since_ms));
        }
        if self.by_network.len() >= limits::BANS_MAX {
            return Err(Code::BansFull);
        }
        self.by_network.insert(network, ban);
        Ok(true)
    }

    /// Lets a network in again; false if it wasn't kept out.
    pub(super) fn remove(&mut self, network: &Network) -> bool {
        self.by_network.remove(network).is_some()
    }

    /// Puts one back as it was; false if it can't be so.
    pub(super) fn restore(&mut self, network: Network, ban: Ban) -> bool {
        let fits = self.by_network.last_key_value().is_none_or(|(last, _)| *last < network)
            && self.by_network.len() < limits::BANS_MAX;
        if fits {
            self.by_network.insert(network, ban);
        }
        fits
    }
}
