//! Interprets failed queries. A server that requires a login, or whose certificate is rejected, is not offline. Does no
//! I/O.

use super::exchange::QueryError;
use super::health::{Assessment, Health, Verdict};
use super::rows::{ServerRow, Survey, is_unreachable};
use crate::cli::commands::connection::uses_token;
use crate::model::{AWAITS_MEMBERS, INVALID_TOKEN, RUNNING_ALONE};
use crate::tls::trust::TlsFailure;
use crate::types::ServerId;

fn login_advice() -> &'static str {
    if uses_token() { INVALID_TOKEN } else { "run `syncnet login`, or use sudo to read the cluster configuration" }
}

impl Survey {
    pub(super) fn assessment(&self) -> Assessment {
        Assessment::of(&self.rows, |row| self.rejection_by(row).map(|error| error.cause().to_string()))
    }

    /// Returns the servers that have not rejoined since a takeover.
    pub(crate) fn awaited_servers(&self) -> Vec<ServerId> {
        let problems = self.assessment().problems.into_iter();
        problems.filter(|it| [RUNNING_ALONE, AWAITS_MEMBERS].contains(&&*it.code)).flat_map(|it| it.servers).collect()
    }

    fn rejection_by(&self, row: &ServerRow) -> Option<&QueryError> {
        let errors = self.failures.iter().filter(|(address, _)| *address == row.address);
        errors.map(|(_, error)| error).find(|error| error.is_from_a_server())
    }

    /// Evaluates cluster health from both the responses and the failures.
    pub(super) fn verdict(&self) -> Verdict {
        let verdict = self.assessment().verdict;
        match (self.invalid_certificate(), verdict.health) {
            (Some(reason), Health::Unknown) => Verdict { health: Health::Critical, reason },
            (Some(reason), Health::NoQuorum) => Verdict { reason: format!("{}; {reason}", verdict.reason), ..verdict },
            (Some(reason), Health::Healthy) => Verdict { health: Health::Critical, reason },
            (Some(reason), _) => Verdict { health: Health::Critical, reason: format!("{reason}; {}", verdict.reason) },
            (None, _) => match self.rejection() {
                Some(error) if error.is_login_needed() => {
                    Verdict { reason: format!("Authentication required: {}", login_advice()), ..verdict }
                }
                Some(error) => Verdict { reason: format!("Cannot get the status: {}", error.cause()), ..verdict },
                None => verdict,
            },
        }
    }

    /// Describes the addresses at which verification failed because of the certificate's validity period.
    fn invalid_certificate(&self) -> Option<String> {
        [TlsFailure::Expired, TlsFailure::NotYetValid].into_iter().find_map(|problem| {
            let failed = self.failures.iter().filter(|(_, error)| error.tls_failure() == Some(problem));
            let addresses: Vec<&str> = failed.map(|(address, _)| address.as_str()).collect();
            (!addresses.is_empty()).then(|| format!("{} ({})", problem.summary(), addresses.join(", ")))
        })
    }

    /// Returns why a server that responded did not report its status, if no server did.
    fn rejection(&self) -> Option<&QueryError> {
        let errors = self.failures.iter().map(|(_, error)| error).filter(|error| error.is_from_a_server());
        errors.min_by_key(|error| !error.is_login_needed()).filter(|_| self.rows.iter().all(|row| row.answer.is_none()))
    }

    /// Returns why the servers have rejected the credentials, if none has reported its status.
    pub(crate) fn denial(&self) -> Option<&str> {
        self.rejection().filter(|error| error.denial().is_some()).map(QueryError::cause)
    }

    /// Returns whether servers have responded, but none with its status.
    pub(super) fn is_rejected(&self) -> bool {
        self.rejection().is_some()
    }

    /// Returns whether no server has responded, not even with a rejection.
    pub(crate) fn is_silent(&self) -> bool {
        !self.is_rejected() && self.rows.iter().all(|row| row.answer.is_none())
    }

    /// Returns the verdict, unless the cluster is healthy.
    pub(crate) fn trouble(&self) -> Option<String> {
        Some(self.verdict()).filter(|verdict| verdict.health != Health::Healthy).map(|verdict| verdict.to_string())
    }

    /// Returns the word for a server's state in the table, in JSON and in `--simple` output.
    pub(super) fn state_of(&self, row: &ServerRow) -> &'static str {
        let errors = || self.failures.iter().filter(|(address, _)| *address == row.address);
        let is_silent = errors().next().is_some() && !errors().any(|(_, error)| error.is_from_a_server());
        match self.rejection().filter(|_| !is_silent).or_else(|| self.rejection_by(row)) {
            _ if row.answer.is_some() => "online",
            _ if is_unreachable(&self.rows, row) => "unreachable",
            Some(error) if error.is_login_needed() => "unauthorized",
            Some(_) => "unknown",
            None => "offline",
        }
    }

    /// Returns the failures that the status table cannot show, and what to do about them.
    #[must_use]
    pub fn notes(&self) -> Vec<String> {
        let is_offline = |address: &str| {
            self.cluster.is_some()
                && self.rows.iter().any(|row| row.address == address && self.state_of(row) == "offline")
        };
        let failures = self.failures.iter().filter(|(address, error)| error.is_from_a_server() || !is_offline(address));
        let advice = match self.rejection() {
            Some(error) => error.is_login_needed().then(|| format!("authentication required: {}", login_advice())),
            None if self.cluster.is_none() && self.failures.iter().any(|(_, error)| *error == QueryError::Timeout) => {
                Some(
                    "no server is reachable; start the servers, or specify a different server with -s HOST:PORT or a longer --timeout"
                        .to_string(),
                )
            }
            None if self.cluster.is_none() => {
                Some("no server is reachable; start the servers, or specify a different server with -s HOST:PORT".to_string())
            }
            None => self
                .rows
                .iter()
                .any(|row| is_unreachable(&self.rows, row) && self.rejection_by(row).is_none())
                .then(|| {
                    "specify the address of each unreachable server with -s HOST:PORT, or set its public_client_address"
                        .to_string()
                }),
        };
        // The advice says that for all servers.
        let failures = failures.filter(|(_, error)| !error.is_login_needed() || self.rejection().is_none());
        failures.map(|(address, error)| format!("{address}: {error}")).chain(advice).collect()
    }
}
