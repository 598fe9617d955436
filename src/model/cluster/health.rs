//! What a server reports about its links, its certificate, its data directory, the voters and files.

use jiff::Timestamp;
use serde::{Deserialize, Serialize};

use crate::limits;
use crate::model::{
    ConfigIssue, ConfigIssueKind, FileHealth, HALTED, HomeStatus, MembershipStatus, Problem, QuorumStatus, Severity,
    UNDECODABLE_ENTRY,
};
use crate::types::{ClusterId, ServerId};

const DAY: i64 = 24 * 3600;

/// Part of a [`StatusRow`](crate::model::StatusRow). The order of fields is part of the native protocol.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub struct ServerHealth {
    /// The other servers that this server hears from, directly or through another server.
    pub running: Vec<ServerId>,
    /// The pairs of running servers that have had no link in at least one direction for longer than a restart takes.
    /// The smaller id comes first.
    pub missing_links: Vec<(ServerId, ServerId)>,
    /// `None` without TLS.
    pub certificate: Option<CertificateStatus>,
    /// Whether the server's data files were deleted or replaced while it ran, and it does not vote again yet.
    pub has_lost_data: bool,
    pub membership: MembershipStatus,
    /// The keys of the configuration file that are not in force, or that differ between the servers.
    pub config: Vec<ConfigIssue>,
    /// `None` if there are no files. The native protocol has it at the end of the status.
    #[serde(skip)]
    pub files: Option<FileHealth>,
    /// `None` if the leader orders all rooms. The native protocol has it after `files`.
    #[serde(skip)]
    pub homes: Option<HomeStatus>,
    /// The problems that no other field describes. The native protocol has these and the following fields after `homes`.
    #[serde(skip)]
    pub(crate) problems: Vec<Problem>,
    /// `None` if the server is too old to report it and the following fields.
    #[serde(skip)]
    pub(crate) quorum: Option<QuorumStatus>,
    /// `None` until the server belongs to a cluster.
    #[serde(skip)]
    pub(crate) cluster: Option<ClusterId>,
    /// Whether the server was serving clients within the stall timeout. One slow sync is no reason for a warning.
    #[serde(skip)]
    pub(crate) has_served_recently: bool,
    #[serde(skip)]
    pub(crate) links: Vec<LinkStatus>,
}

/// A working link to another server. The order of fields is part of the native protocol, and their names are part of JSON output.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(crate) struct LinkStatus {
    pub server: ServerId,
    pub round_trip_us: u64,
    /// Whether the reporting server has dialed it with small TCP segments, because the previous link stalled.
    pub small_packets: bool,
}

impl ServerHealth {
    pub(crate) fn is_joining(&self) -> bool {
        self.has_problem("joining")
    }

    pub(crate) fn has_problem(&self, code: &str) -> bool {
        self.problems.iter().any(|problem| problem.code == code)
    }

    /// Returns why the server applies no more entries.
    pub(crate) fn halt_reason(&self) -> Option<&str> {
        self.problems.iter().find(|problem| problem.code == HALTED).map(|problem| problem.remedy.as_str())
    }

    /// Returns whether the server has halted at an entry that a newer version wrote.
    pub(crate) fn is_too_old(&self) -> bool {
        self.halt_reason().is_some_and(|reason| reason.starts_with(UNDECODABLE_ENTRY))
    }

    /// Lists the missing links and the problems of the certificate and the configuration.
    pub(crate) fn setup_problems(&self, server: ServerId) -> Vec<Problem> {
        let certificate = self.certificate.iter().flat_map(|certificate| {
            let causes = certificate.problems().into_iter().map(|text| format!("the certificate {text}"));
            causes.map(|cause| certificate.problem(vec![server], cause))
        });
        let config = self.config.iter().filter(|issue| issue.kind != ConfigIssueKind::Note);
        let problems = self.missing_links.iter().map(missing_link_problem).chain(certificate);
        problems.chain(config.map(|issue| Problem::config(vec![server], issue.text.clone()))).collect()
    }
}

pub(crate) fn missing_link_problem(&(one, other): &(ServerId, ServerId)) -> Problem {
    let remedy = format!("check the firewall and the cluster secret of {one} and {other}");
    Problem::new("link_missing", Severity::Warning, [one, other], format!("no link between {one} and {other}"), remedy)
}

/// The certificate that a server presents to clients.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub struct CertificateStatus {
    /// The validity according to the server's clock.
    pub validity: CertificateValidity,
    /// The first and last second of the validity period, as Unix times.
    pub period: (i64, i64),
    /// The hosts at which clients reach the server, but for which the certificate is not valid.
    pub uncovered: Vec<String>,
}

impl CertificateStatus {
    /// Returns the problem of servers that have this certificate.
    pub(crate) fn problem(&self, servers: Vec<ServerId>, cause: String) -> Problem {
        let severity = if self.validity.is_rejected() { Severity::Critical } else { Severity::Warning };
        let remedy = match self.validity {
            CertificateValidity::NotYetValid => "check the servers' clocks",
            _ => {
                "renew the certificate with its ACME client or, if it is from the cluster's own CA, with `syncnetctl cert`"
            }
        };
        Problem::new("certificate", severity, servers, cause, remedy)
    }

    /// Describes each problem as the predicate of a sentence about the certificate.
    pub(crate) fn problems(&self) -> Vec<String> {
        let (from, until) = self.period;
        let validity = match self.validity {
            CertificateValidity::Valid => None,
            CertificateValidity::Expiring => Some(format!("expires on {}", format_date(until))),
            CertificateValidity::Expired => Some(format!("expired on {}", format_date(until))),
            CertificateValidity::NotYetValid => Some(format!("is not valid until {}", format_date(from))),
        };
        let hosts = (!self.uncovered.is_empty()).then(|| format!("is not valid for {}", self.uncovered.join(" or ")));
        validity.into_iter().chain(hosts).collect()
    }
}

/// The order of variants is part of the native protocol.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum CertificateValidity {
    Valid,
    /// The certificate is valid, but expires within [`limits::CERTIFICATE_WARNING_DAYS`] and within a sixth of its lifetime.
    Expiring,
    Expired,
    NotYetValid,
}

impl CertificateValidity {
    /// Classifies a validity period at `now`. All times are Unix times in seconds.
    pub(crate) fn at((from, until): (i64, i64), now: i64) -> CertificateValidity {
        if now > until {
            CertificateValidity::Expired
        } else if now < from {
            CertificateValidity::NotYetValid
        } else if until - now
            < (limits::CERTIFICATE_WARNING_DAYS * DAY).min((until - from) / limits::CERTIFICATE_WARNING_DIVISOR)
        {
            CertificateValidity::Expiring
        } else {
            CertificateValidity::Valid
        }
    }

    /// Returns whether clients that verify the certificate against a CA reject it.
    pub(crate) fn is_rejected(self) -> bool {
        matches!(self, CertificateValidity::Expired | CertificateValidity::NotYetValid)
    }
}

/// Formats a Unix time in seconds as a date in UTC.
pub(crate) fn format_date(second: i64) -> String {
    Timestamp::from_second(second).map_or_else(|_| second.to_string(), |time| time.strftime("%Y-%m-%d").to_string())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_certificate_is_expiring_for_its_last_30_days_or_the_last_sixth_of_its_lifetime() {
        use CertificateValidity::{Expired, Expiring, NotYetValid, Valid};
        for (lifetime, healthy) in [(365 * DAY, 335 * DAY), (90 * DAY, 75 * DAY), (6 * DAY, 5 * DAY)] {
            let times = [-1, 0, healthy, healthy + 1, lifetime, lifetime + 1];
            let expected = [NotYetValid, Valid, Valid, Expiring, Expiring, Expired];
            assert_eq!(times.map(|now| CertificateValidity::at((0, lifetime), now)), expected);
        }
    }
}
