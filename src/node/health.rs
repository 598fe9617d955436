//! Tracks the problems that do not stop this server from serving clients, but that an operator must know about: missing
//! links, an expiring or mismatched certificate, and lost data files.

use std::collections::BTreeMap;

use super::{LogLevel, Node};
use crate::limits;
use crate::metrics::MetricsPage;
use crate::model::{CertificateStatus, CertificateValidity, ServerHealth, describe_missing_link};
use crate::types::{ServerId, Tick};

#[derive(Clone, Debug, Default)]
pub(super) struct HealthMonitor {
    links: BTreeMap<(ServerId, ServerId), MissingLink>,
    next_scan: Tick,
    certificate: Option<CertificateStatus>,
    /// When this process last lost its data files, as a Unix time in milliseconds.
    data_lost_ms: Option<u64>,
    /// Whether the server has not been a voter since then.
    is_recovering: bool,
}

#[derive(Clone, Copy, Debug)]
struct MissingLink {
    since: Tick,
    /// Whether the link has been missing for longer than a restart or a failure that is still being detected explains.
    is_confirmed: bool,
}

impl Node {
    /// Sets the certificate that is presented to new clients. Its validity is reevaluated whenever it is reported.
    pub(crate) fn set_certificate(&mut self, certificate: CertificateStatus) {
        self.health.certificate = Some(certificate);
    }

    /// Records that this node replaces one whose data files were deleted or replaced while it ran.
    pub(crate) fn record_data_loss(&mut self) {
        self.health.data_lost_ms = Some(self.now.wall_ms);
        self.health.is_recovering = true;
    }

    pub(super) fn update_health(&mut self) {
        let now = self.now.tick;
        self.health.is_recovering =
            self.health.is_recovering && (!self.cluster.formed() || self.cluster.is_repairing());
        if now < self.health.next_scan {
            return;
        }
        self.health.next_scan = now.after(limits::LINK_SCAN_INTERVAL);
        let before = std::mem::take(&mut self.health.links);
        for pair in self.cluster.missing_links() {
            let mut link = before.get(&pair).copied().unwrap_or(MissingLink { since: now, is_confirmed: false });
            let due = link.since.after(self.config.timing.failure_timeout).after(limits::MISSING_LINK_GRACE);
            if !link.is_confirmed && now >= due {
                link.is_confirmed = true;
                let advice = "although both are running: check the firewall and the cluster secret";
                self.log_event(LogLevel::Warn, format!("{}, {advice}", describe_missing_link(&pair)));
            }
            self.health.links.insert(pair, link);
        }
    }

    pub(super) fn server_health(&self) -> ServerHealth {
        let now = (self.now.wall_ms / 1000) as i64;
        let confirmed = self.health.links.iter().filter(|(_, link)| link.is_confirmed);
        ServerHealth {
            running: self.cluster.running_peers(),
            missing_links: confirmed.map(|(&pair, _)| pair).collect(),
            certificate: self.health.certificate.clone().map(|certificate| CertificateStatus {
                validity: CertificateValidity::at(certificate.period, now),
                ..certificate
            }),
            has_lost_data: self.health.is_recovering,
            membership: self.membership_status(),
            config: self.settings.issues().to_vec(),
            files: self.file_health(),
            homes: self.home_status(),
        }
    }

    pub(super) fn write_health_metrics(&self, metrics: &mut MetricsPage) {
        let health = self.server_health();
        let ids = || self.config.servers.iter().map(|server| server.id);
        let pairs = ids().flat_map(|one| ids().filter(move |other| one < *other).map(move |other| (one, other)));
        let links =
            pairs.map(|pair| (format!("{},{}", pair.0, pair.1), u8::from(health.missing_links.contains(&pair))));
        let help = "1 if both servers are running but have no link, as far as this server knows.";
        metrics.labeled("gauge", "syncnet_link_missing", help, "servers", links);
        let help = "When this process last found its data files deleted or replaced, as a Unix time, or 0.";
        metrics.gauge("syncnet_data_lost_timestamp_seconds", help, self.health.data_lost_ms.unwrap_or(0) / 1000);
        let Some(certificate) = health.certificate else { return };
        let help = "When the TLS certificate in use expires, as a Unix time.";
        metrics.gauge("syncnet_certificate_expiry_timestamp_seconds", help, certificate.period.1);
        let help = "1 if the TLS certificate in use is within its validity period.";
        metrics.gauge("syncnet_certificate_valid", help, u8::from(!certificate.validity.is_rejected()));
        let help = "Hosts at which clients reach this server, but for which its TLS certificate is not valid.";
        metrics.gauge("syncnet_certificate_uncovered_hosts", help, certificate.uncovered.len());
    }
}
