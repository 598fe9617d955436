//! Tracks the problems that do not stop this server from serving clients, but that an operator must know about: missing
//! links, an expiring or mismatched certificate, and lost data files.

use std::collections::BTreeMap;

use crate::limits;
use crate::metrics::MetricsPage;
use crate::model::{
    CertificateStatus, CertificateValidity, HALTED, Problem, ServerHealth, Severity, StatusRow, missing_link_problem,
};
use crate::node::cluster::SettingsMonitor;
use crate::node::files::FileService;
use crate::node::homes::home_status;
use crate::node::{Context, LogLevel, View};
use crate::types::{ServerId, Tick};

#[derive(Clone, Debug, Default)]
pub(in crate::node) struct HealthMonitor {
    links: BTreeMap<(ServerId, ServerId), MissingLink>,
    next_scan: Tick,
    certificate: Option<CertificateStatus>,
    is_certificate_file_rejected: bool,
    /// When this process last lost its data files, as a Unix time in milliseconds.
    data_lost_ms: Option<u64>,
    /// Whether the server has not been a voter since then.
    is_recovering: bool,
    /// The problems that the event loop has found.
    pub local_problems: Vec<Problem>,
}

#[derive(Clone, Copy, Debug)]
struct MissingLink {
    since: Tick,
    /// Whether the link has been missing for longer than a restart or a failure that is still being detected explains.
    is_confirmed: bool,
}

impl HealthMonitor {
    /// Sets the certificate that is presented to new clients. Its validity is reevaluated whenever it is reported.
    pub fn set_certificate(&mut self, certificate: CertificateStatus, is_file_rejected: bool) {
        (self.certificate, self.is_certificate_file_rejected) = (Some(certificate), is_file_rejected);
    }

    /// Records that this node replaces one whose data files were deleted or replaced while it ran.
    pub fn record_data_loss(&mut self, view: &View) {
        self.data_lost_ms = Some(view.now.wall_ms);
        self.is_recovering = true;
    }

    pub fn update(&mut self, cx: &mut Context<'_>) {
        let now = cx.now.tick;
        self.is_recovering = self.is_recovering && (!cx.cluster.formed() || cx.cluster.is_repairing());
        if now < self.next_scan {
            return;
        }
        self.next_scan = now.after(limits::LINK_SCAN_INTERVAL);
        let before = std::mem::take(&mut self.links);
        for pair in cx.cluster.missing_links() {
            let mut link = before.get(&pair).copied().unwrap_or(MissingLink { since: now, is_confirmed: false });
            let grace = limits::MISSING_LINK_GRACE.plus(cx.cluster.allowance(pair.0).max(cx.cluster.allowance(pair.1)));
            let due = link.since.after(cx.config.timing.failure_timeout).after(grace);
            if !link.is_confirmed && now >= due {
                link.is_confirmed = true;
                let advice = "although both are running: check the firewall and the cluster secret";
                cx.output.log_event(LogLevel::Warn, format!("{}, {advice}", missing_link_problem(&pair).cause));
            }
            self.links.insert(pair, link);
        }
    }

    /// Lists the problems of this server's data that no field of its status describes.
    pub fn problems(&self, view: &View) -> Vec<Problem> {
        let (me, mut problems) = (view.me, self.local_problems.clone());
        // The node is created anew after the loss.
        let is_recent = view.now.tick.since(view.started) < limits::DATA_LOSS_SHOWN;
        if self.data_lost_ms.is_some() && !self.is_recovering && is_recent {
            let cause =
                format!("the data files of {me} were deleted or replaced in the last hour, and it has recovered");
            let remedy = format!(
                "find out what changed them; the log of {me} names the file, and a restart clears this warning"
            );
            problems.push(Problem::new("data_lost", Severity::Warning, [me], cause, remedy));
        }
        if self.is_certificate_file_rejected {
            let cause =
                format!("{me} has rejected its new certificate files, and would not serve clients after a restart");
            let remedy = format!("install a valid server.crt with its server.key; the log of {me} has the reason");
            problems.push(Problem::new("certificate_rejected", Severity::Warning, [me], cause, remedy));
        }
        if let Some(reason) = &view.halted {
            problems.push(Problem::new(HALTED, Severity::Warning, [me], format!("{me} applies no entries"), reason));
        }
        for peer in view.cluster.peers_with_another_state() {
            let (one, other) = (me.min(peer), me.max(peer));
            let cause = format!("{one} and {other} have computed different states from the log");
            let remedy = "make a backup, and replace the data directory of the server that differs from the majority";
            problems.push(Problem::new("state_differs", Severity::Warning, [one, other], cause, remedy));
        }
        problems
    }

    pub fn server_health(&self, view: &View, settings: &SettingsMonitor, files: &FileService) -> ServerHealth {
        let now = (view.now.wall_ms / 1000) as i64;
        let confirmed = self.links.iter().filter(|(_, link)| link.is_confirmed);
        ServerHealth {
            running: view.cluster.running_peers(),
            missing_links: confirmed.map(|(&pair, _)| pair).collect(),
            certificate: self.certificate.clone().map(|certificate| CertificateStatus {
                validity: CertificateValidity::at(certificate.period, now),
                ..certificate
            }),
            has_lost_data: self.is_recovering,
            membership: view.membership_status(),
            config: settings.issues().to_vec(),
            files: files.status(view),
            homes: home_status(view),
            problems: Vec::new(),
            links: Vec::new(),
            quorum: Some(view.quorum.clone()),
            cluster: Some(view.cluster.sender().cluster).filter(|id| id.0 != 0),
            has_served_recently: view.has_served_recently(),
        }
    }

    pub fn write_metrics(&self, view: &View, status: &StatusRow, metrics: &mut MetricsPage) {
        let health = &status.health;
        let mut severities = BTreeMap::new();
        for Problem { code, severity, .. } in status.problems() {
            let highest: &mut u8 = severities.entry(code).or_default();
            *highest = (severity as u8).max(*highest);
        }
        let help =
            "The severity of each problem that this server knows of: 0 for a note, 1 for a warning, 2 if critical.";
        metrics.labeled("gauge", "syncnet_problem", help, "code", severities);
        let help = "How many more servers can fail without stopping writes.";
        metrics.gauge("syncnet_tolerated_failures", help, status.tolerated_failures());
        let ids = || view.config.servers.iter().map(|server| server.id);
        let pairs = ids().flat_map(|one| ids().filter(move |other| one < *other).map(move |other| (one, other)));
        let links =
            pairs.map(|pair| (format!("{},{}", pair.0, pair.1), u8::from(health.missing_links.contains(&pair))));
        let help = "1 if both servers are running but have no link, as far as this server knows.";
        metrics.labeled("gauge", "syncnet_link_missing", help, "servers", links);
        let help = "When this process last found its data files deleted or replaced, as a Unix time, or 0.";
        metrics.gauge("syncnet_data_lost_timestamp_seconds", help, self.data_lost_ms.unwrap_or(0) / 1000);
        let Some(certificate) = &health.certificate else { return };
        let help = "When the TLS certificate in use expires, as a Unix time.";
        metrics.gauge("syncnet_certificate_expiry_timestamp_seconds", help, certificate.period.1);
        let help = "The length of the validity period of the TLS certificate in use.";
        metrics.gauge("syncnet_certificate_lifetime_seconds", help, certificate.period.1 - certificate.period.0);
        let help = "1 if the TLS certificate in use is within its validity period.";
        metrics.gauge("syncnet_certificate_valid", help, u8::from(!certificate.validity.is_rejected()));
        let help = "Hosts at which clients reach this server, but for which its TLS certificate is not valid.";
        metrics.gauge("syncnet_certificate_uncovered_hosts", help, certificate.uncovered.len());
    }
}
