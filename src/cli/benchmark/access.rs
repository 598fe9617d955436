//! How a benchmark reaches a cluster, and with which credentials.

use super::{BenchError, print_error};
use crate::cli::commands::EXIT_USAGE;
use crate::cli::status::query::StatusClient;
use crate::client::key::{self, Key};
use crate::client::settings::{Settings, SettingsError};
use crate::client::target::Operator;
use crate::model::KeySecret;
use crate::tls::trust::TlsConnector;

#[derive(Clone, Debug)]
pub(crate) struct ClusterAccess {
    pub(super) servers: Vec<String>,
    /// Whether the user named `servers`, so that only those get load.
    pub(super) is_named: bool,
    /// Queries the status and resource usage, as the operator if the secret is readable.
    pub(super) status: StatusClient,
    /// Verifies the servers that get `key`.
    pub(super) trust: TlsConnector,
    /// The user's login, token or guest key. The operator cannot post.
    pub(super) key: KeySecret,
}

impl ClusterAccess {
    /// Uses the cluster that `syncnetctl status` would show.
    pub(crate) fn of(operator: Result<Operator, SettingsError>) -> Result<ClusterAccess, BenchError> {
        let access = operator.and_then(|operator| {
            let user = operator.user()?;
            user.warnings.iter().for_each(|warning| print_error(warning));
            let (trust, key) = (user.trust()?, reported(user.key()?));
            let status = StatusClient { trust: operator.target.trust()?, key: operator.key()?.map_or(key, KeySecret) };
            Ok(ClusterAccess { servers: user.settings.servers, is_named: user.settings.explicit, status, trust, key })
        });
        access.map_err(|error| BenchError::new(EXIT_USAGE, error.0))
    }

    pub(super) fn from_settings(settings: &Settings, trust: TlsConnector) -> ClusterAccess {
        let key = settings.token.unwrap_or_else(|| reported(key::load(settings.key_file.as_deref())));
        let status = StatusClient { trust: trust.clone(), key };
        ClusterAccess { servers: settings.servers.clone(), is_named: settings.explicit, status, trust, key }
    }
}

fn reported((key, warning): (Key, Option<String>)) -> KeySecret {
    warning.iter().for_each(|warning| print_error(warning));
    KeySecret(key)
}
