//! The node's metrics and status.

use crate::config::ServerConfig;
use crate::consensus::ReplicaRole;
use crate::limits;
use crate::metrics::MetricsPage;
use crate::model::{Problem, Role, ServerHealth, StatusRow};
use crate::node::Node;
use crate::node::cluster::write_member_metrics;
use crate::node::reads::{displacement_note, has_untracked_alerts};
use crate::storage::log::disk::Space;
use crate::types::{ConnId, FeatureLevel, LogIndex};

impl Node {
    /// Writes the node's metrics.
    pub fn write_metrics(&self, metrics: &mut MetricsPage) {
        let (cluster, counters) = (&self.view.cluster, &self.output.counters);
        let is_leader = cluster.role() == ReplicaRole::Leader;
        metrics.gauge("syncnet_ready", "1 if this server is serving clients.", u8::from(self.view.is_serving()));
        metrics.gauge("syncnet_leader", "1 if this server is the leader.", u8::from(is_leader));
        metrics.gauge("syncnet_term", "Current term, which increases with each election.", cluster.term());
        metrics.counter(
            "syncnet_leader_changes_total",
            "Leader changes, including the loss of a leader.",
            counters.leader_changes,
        );
        metrics.gauge("syncnet_feature_level", "Feature level in effect.", self.view.state.level().0);
        metrics.gauge(
            "syncnet_feature_level_supported",
            "Highest feature level that this binary supports.",
            FeatureLevel::SUPPORTED.0,
        );
        metrics.gauge("syncnet_log_last_index", "Index of the last log entry.", cluster.last().index);
        metrics.gauge("syncnet_log_commit_index", "Index of the last entry known to be committed.", cluster.commit());
        metrics.gauge("syncnet_log_applied_index", "Index of the last applied entry.", self.view.state.applied());
        let lag = |(server, durable): (_, LogIndex)| (server, cluster.commit().0.saturating_sub(durable.0));
        let help = "Committed entries that a follower has not persisted. Reported by the leader.";
        metrics.labeled("gauge", "syncnet_follower_lag_entries", help, "server", cluster.followers().map(lag));
        metrics.histogram(
            "syncnet_commit_seconds",
            "Time from the leader's append until a majority has persisted the entry (sampled).",
            &counters.commit_latency,
        );
        metrics.gauge(
            "syncnet_log_unreadable_entries",
            "Log entries that are unreadable and being fetched from other servers.",
            counters.holes,
        );
        metrics.counter(
            "syncnet_log_entries_lost_total",
            "Log entries that were found to be unreadable.",
            counters.lost,
        );
        metrics.counter(
            "syncnet_log_entries_repaired_total",
            "Unreadable log entries that were repaired.",
            counters.repaired,
        );
        if let Some(Space { free, .. }) = self.maintenance.disk_space() {
            metrics.gauge("syncnet_disk_free_bytes", "Free space on the data disk.", free);
        }
        let help = "Unix time of the cluster's last successful backup, or 0 if there has been none.";
        metrics.gauge(
            "syncnet_backup_last_success_timestamp_seconds",
            help,
            self.view.state.cluster().last_backup().time_ms / 1000,
        );
        let help = "Fill level of the tables that evict old entries when full, from 0 to 1.";
        metrics.labeled(
            "gauge",
            "syncnet_cache_used_ratio",
            help,
            "of",
            self.view.state.cache_usage().into_iter().map(ratio),
        );
        let help = "1 if an alert was posted in the last hour that the full table of open alerts does not list.";
        metrics.gauge("syncnet_alerts_untracked", help, u8::from(has_untracked_alerts(&self.view)));
        let help = "Untaken alerts that a newer alert of their sender has displaced from the list of open alerts.";
        metrics.counter("syncnet_alerts_displaced_total", help, self.view.state.alerts().table().displaced.count);
        metrics.gauge(
            "syncnet_messages",
            "Total number of messages ever posted in all rooms.",
            self.view.state.messages(),
        );
        let help = "Messages acknowledged to clients of this server.";
        metrics.counter("syncnet_messages_acknowledged_total", help, counters.acknowledged);
        let help = "Messages and other room events sent to subscribers.";
        metrics.counter("syncnet_items_delivered_total", help, self.fanout.delivered());
        metrics.labeled("counter", "syncnet_refusals_total", "Rejected requests.", "reason", &counters.rejected);
        self.health.write_metrics(&self.view, &self.status_row(ConnId(0)), metrics);
        write_member_metrics(&self.view, metrics);
        self.files.write_metrics(&self.view, metrics);
        self.clocks.write_metrics(&self.view, metrics);
        self.links.write_metrics(&self.view, metrics);
        self.homes.write_metrics(&self.view, metrics);
        self.delivery.write_metrics(&self.view, metrics);
        self.output.rejections.write_metrics(metrics);
    }

    /// Returns the utilization of each bounded queue and table, from 0 to 1.
    pub fn fill_levels(&self) -> impl Iterator<Item = (&'static str, f64)> {
        let queues = [
            ("unapplied_bytes", self.view.connections.unapplied_bytes(), limits::UNAPPLIED_BYTES_MAX),
            ("questions", self.queries.len(), limits::READS_WAITING_MAX),
        ];
        queues.into_iter().chain(self.accounts.usage()).chain(self.view.state.table_usage()).map(ratio)
    }

    /// Collects the problems that the features report.
    fn problems(&self) -> Vec<Problem> {
        let mut problems = self.health.problems(&self.view);
        problems.extend(self.quorum.secret_problems(self.view.me));
        problems.extend(self.view.hold_problem());
        problems.extend(self.clocks.problems());
        problems.extend(self.links.placement_note(&self.view));
        problems.extend(crate::node::cluster::deferral_note(&self.view));
        problems.extend(self.view.state.capacity_problem());
        problems.extend(crate::node::retention::problems::overdue_history(&self.view, &self.maintenance.erasure));
        problems.extend(self.maintenance.low_space_problem(self.view.me).filter(|_| !self.appender.is_disk_full));
        problems.extend(self.maintenance.index_problem(self.view.me));
        problems.extend(self.joining.problems(&self.view));
        problems.extend(self.succession.problems(&self.view));
        problems.extend(super::backup_jobs::problem(&self.view));
        problems.extend(self.files.change_problem(&self.view));
        problems.extend(displacement_note(&self.view));
        problems.extend(self.delivery.problems(&self.view));
        problems.extend(crate::node::access::integration_problems(&self.view));
        problems.extend(self.accounts.sso_problems(&self.view));
        problems.extend(crate::node::files::quota_problem(&self.view.state));
        problems
    }

    /// Returns this server's status.
    pub(in crate::node) fn status_row(&self, requester: ConnId) -> StatusRow {
        let me = self.view.config.server(self.view.me);
        StatusRow {
            id: self.view.me,
            role: match self.view.cluster.role() {
                ReplicaRole::Leader => Role::Leader,
                ReplicaRole::Follower => Role::Follower,
                ReplicaRole::Candidate => Role::Candidate,
                ReplicaRole::Learner => Role::Learner,
            },
            leader: self.view.cluster.leader(),
            term: self.view.cluster.term().0,
            ring_position: me.map_or(0, |me| me.ring.0),
            uptime_ms: self.view.now.tick.since(self.view.started).as_ms(),
            clients: self.view.connections.clients_except(requester) as u64,
            messages: self.view.state.messages(),
            commit: self.view.cluster.commit().0,
            applied: self.view.state.applied().0,
            last_log: self.view.cluster.last().index.0,
            repairing: self.view.halted.is_some() || self.view.cluster.is_repairing(),
            address: me.map_or_else(String::new, ServerConfig::public_client_address),
            level: self.view.state.level(),
            supports: self.view.accepted_level(),
            serves: self.view.is_serving(),
            configured_auth: self.view.follows_files().then_some(self.view.file.chat.auth),
            has_untracked_alerts: has_untracked_alerts(&self.view),
            health: Box::new(ServerHealth {
                problems: self.problems(),
                links: self.links.statuses(&self.view),
                ..self.health.server_health(&self.view, &self.settings, &self.files)
            }),
            web_url: self.view.web_url().into(),
        }
    }
}

fn ratio((name, used, capacity): (&'static str, usize, usize)) -> (&'static str, f64) {
    (name, used as f64 / capacity as f64)
}
