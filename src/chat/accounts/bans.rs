//! Networks that are banned from connecting.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use crate::config::Capacity;
use crate::model::ErrorCode;
use crate::types::{Network, Origin};

/// The duration of a network ban.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Ban {
    /// When the ban started, as Unix time in milliseconds.
    pub since_ms: u64,
    /// When the ban expires, as Unix time in milliseconds, or 0 if it lasts until it is lifted.
    pub expires_ms: u64,
}

impl Ban {
    #[must_use]
    pub fn is_active(&self, now_ms: u64) -> bool {
        self.expires_ms == 0 || self.expires_ms > now_ms
    }
}

/// All network bans.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct Bans {
    by_network: BTreeMap<Network, Ban>,
}

impl Bans {
    /// Returns whether `origin` is banned. A linear scan is fine: the table is small, so the scan costs less than
    /// accepting the connection.
    #[must_use]
    pub fn is_banned(&self, origin: Origin, now_ms: u64) -> bool {
        self.by_network.iter().any(|(network, ban)| network.contains(origin) && ban.is_active(now_ms))
    }

    /// Returns all bans in network order, including expired ones.
    pub fn all(&self) -> impl Iterator<Item = (Network, Ban)> {
        self.by_network.iter().map(|(network, ban)| (*network, *ban))
    }

    /// Bans a network, or replaces the expiry of an active ban. Drops expired bans if the table is full. Returns false
    /// if nothing changed.
    ///
    /// # Errors
    /// [`ErrorCode::BansFull`] if the table is still full.
    pub(super) fn add(&mut self, network: Network, ban: Ban, capacity: usize) -> Result<bool, ErrorCode> {
        if let Some(existing) = self.by_network.get_mut(&network).filter(|existing| existing.is_active(ban.since_ms)) {
            return Ok(std::mem::replace(&mut existing.expires_ms, ban.expires_ms) != ban.expires_ms);
        }
        if self.by_network.len() >= capacity {
            self.by_network.retain(|_, other| other.is_active(ban.since_ms));
        }
        if self.by_network.len() >= capacity {
            return Err(ErrorCode::BansFull);
        }
        self.by_network.insert(network, ban);
        Ok(true)
    }

    /// Returns when the bans began.
    pub(super) fn times_mut(&mut self) -> impl Iterator<Item = &mut u64> {
        self.by_network.values_mut().map(|ban| &mut ban.since_ms)
    }

    /// Lifts a ban. Returns false if there was none.
    pub(super) fn remove(&mut self, network: &Network) -> bool {
        self.by_network.remove(network).is_some()
    }

    /// Restores a ban from a snapshot. Returns false if it is out of order or over the limit.
    pub(super) fn restore(&mut self, network: Network, ban: Ban) -> bool {
        let is_valid = self.by_network.last_key_value().is_none_or(|(last, _)| *last < network)
            && self.by_network.len() < Capacity::Bans.ceiling();
        if is_valid {
            self.by_network.insert(network, ban);
        }
        is_valid
    }
}
