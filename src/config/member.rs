//! Converts between the `[[server]]` sections of the configuration and the members in the log.

use super::public::public_collision;
use super::schema::collision;
use super::{PublicAddresses, ServerConfig};
use crate::model::{Member, MemberAddress};
use crate::util::address::is_host;

impl MemberAddress {
    #[must_use]
    pub fn of(server: &ServerConfig) -> MemberAddress {
        let (public_client_address, public_http_address) = server.public.to_texts();
        MemberAddress {
            host: server.host.clone(),
            client_port: server.client_port,
            http_port: server.http_port,
            heartbeat_port: server.heartbeat_port,
            peer_port: server.peer_port,
            public_client_address,
            public_http_address,
        }
    }

    /// Applies the rules for a `[[server]]` section. An error names the key.
    pub(crate) fn validate(&self) -> Result<(), String> {
        if !is_host(&self.host) {
            return Err(format!("host {:?} is not an IP address or a host name", self.host));
        }
        let tcp_ports = [Some(self.client_port), self.http_port, Some(self.peer_port)];
        if self.heartbeat_port == 0 || tcp_ports.contains(&Some(0)) {
            return Err("ports must be between 1 and 65535".to_owned());
        }
        if (1..tcp_ports.len()).any(|at| tcp_ports[..at].contains(&tcp_ports[at])) {
            return Err("client_port, http_port and peer_port must differ".to_owned());
        }
        self.public().map(drop)
    }

    fn public(&self) -> Result<PublicAddresses, String> {
        PublicAddresses::from_texts(self.public_client_address.as_deref(), self.public_http_address.as_deref())
    }
}

impl Member {
    /// Returns the member as a configured server, or `None` if the log does not have its address.
    #[must_use]
    pub fn server_config(&self) -> Option<ServerConfig> {
        let address = self.address.as_ref()?;
        Some(ServerConfig {
            id: self.id,
            ring: self.ring,
            host: address.host.clone(),
            listen: None,
            client_port: address.client_port,
            http_port: address.http_port,
            heartbeat_port: address.heartbeat_port,
            peer_port: address.peer_port,
            public: address.public().ok()?,
        })
    }

    /// Returns an error message if two members have the same ring position or address.
    pub(crate) fn collision(&self, other: &Member) -> Option<String> {
        let (one, two) = (self.server_config()?, other.server_config()?);
        collision(&one, &two).or_else(|| public_collision(&one, &two))
    }
}
