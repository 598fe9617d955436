//! Renders the Prometheus metrics of the node, the event loop and the process.

use super::loop_stats::LoopStats;
use crate::metrics::{MetricsPage, seconds};
use crate::node::Node;
use crate::server::clients::Clients;
use crate::server::workers::storage::StorageWorkers;
use crate::types::{Now, Tick};
use crate::util::machine;

pub(in crate::server) fn render(
    now: Now,
    node: &Node,
    disk: &StorageWorkers,
    loop_stats: &LoopStats,
    clients: &Clients,
) -> String {
    let mut page = MetricsPage::default();
    node.write_metrics(&mut page);
    disk.write_metrics(&mut page);
    loop_stats.write_metrics(&mut page);
    let help = "Number of open client connections.";
    page.labeled("gauge", "syncnet_connections", help, "door", clients.count_by_protocol());
    let help = "Utilization of each bounded table and queue, from 0 to 1.";
    page.labeled("gauge", "syncnet_used_ratio", help, "of", node.fill_levels().chain(clients.utilization()));
    let version = [(env!("CARGO_PKG_VERSION"), 1)];
    page.labeled("gauge", "syncnet_build_info", "Version of the running server.", "version", version);
    let (usage, started_ms) = (machine::usage(), now.wall_ms.saturating_sub(now.tick.since(Tick(0)).as_ms()));
    let cpu = seconds(usage.user_us + usage.system_us);
    page.counter("process_cpu_seconds_total", "Total user and system CPU time in seconds.", cpu);
    page.gauge("process_resident_memory_bytes", "Resident memory size in bytes.", usage.resident_bytes);
    let help = "Start time of the process in seconds since the Unix epoch.";
    page.gauge("process_start_time_seconds", help, started_ms / 1000);
    page.into_text()
}
