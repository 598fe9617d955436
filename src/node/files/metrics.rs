//! The metrics of files.

use super::FileService;
use crate::metrics::MetricsPage;
use crate::model::{FileRequest, FileResponse};
use crate::node::View;
use crate::protocol::wire::files::FilePeerMessage;

/// Counters since the process started.
#[derive(Clone, Debug, Default)]
pub(super) struct FileCounters {
    uploads: u64,
    pub repairs: u64,
    pub corruptions: u64,
    received: Traffic,
    sent: Traffic,
}

/// Bytes of files.
#[derive(Clone, Copy, Debug, Default)]
struct Traffic {
    clients: u64,
    servers: u64,
}

impl Traffic {
    fn samples(self) -> [(&'static str, u64); 2] {
        [("client", self.clients), ("server", self.servers)]
    }
}

fn piece_bytes(message: &FilePeerMessage) -> u64 {
    if let FilePeerMessage::Piece { bytes, .. } = message { bytes.len() as u64 } else { 0 }
}

impl FileCounters {
    pub fn count_request(&mut self, request: &FileRequest) {
        if let FileRequest::Write { bytes, .. } = request {
            self.received.clients += bytes.len() as u64;
        }
    }

    pub fn count_response(&mut self, response: &FileResponse) {
        match response {
            FileResponse::Data { bytes, .. } => self.sent.clients += bytes.len() as u64,
            FileResponse::Stored(_) => self.uploads += 1,
            _ => {}
        }
    }

    pub fn count_received(&mut self, message: &FilePeerMessage) {
        self.received.servers += piece_bytes(message);
    }

    pub fn count_sent(&mut self, message: &FilePeerMessage) {
        self.sent.servers += piece_bytes(message);
    }
}

impl FileService {
    pub fn write_metrics(&self, view: &View, metrics: &mut MetricsPage) {
        let (health, counters) = (self.monitor.health(view), &self.counters);
        let help = "The value of files.total_quota.";
        metrics.gauge("syncnet_files_quota_bytes", help, health.quota_bytes);
        let help = "1 if this server's disk has rejected a file in the last minute.";
        metrics.gauge("syncnet_files_rejecting", help, u8::from(health.disk_error.is_some()));
        let help = "Uploads in progress in the cluster.";
        metrics.gauge("syncnet_file_uploads_active", help, view.state.files().uploads().count());
        let help = "Uploads that this server has confirmed to its clients as stored on a majority.";
        metrics.counter("syncnet_file_uploads_total", help, counters.uploads);
        let help = "Missing or corrupt copies that this server has fetched from other servers.";
        metrics.counter("syncnet_file_repairs_total", help, counters.repairs);
        let help = "Copies that this server has found to be corrupt.";
        metrics.counter("syncnet_file_corruptions_total", help, counters.corruptions);
        let help = "Bytes of files received from clients and from other servers.";
        metrics.labeled("counter", "syncnet_file_received_bytes_total", help, "from", counters.received.samples());
        let help = "Bytes of files sent to clients, including backups, and to other servers.";
        metrics.labeled("counter", "syncnet_file_sent_bytes_total", help, "to", counters.sent.samples());
        // Zeros would resolve the alerts whenever a server restarts.
        if health.is_checking {
            return;
        }
        metrics.gauge("syncnet_files", "Posted files in the cluster.", health.count);
        metrics.gauge("syncnet_files_bytes", "Total size of the posted files.", health.bytes);
        let help = "Files that some member has, but no majority of the voters.";
        metrics.gauge("syncnet_files_under_replicated", help, health.under_replicated);
        metrics.gauge("syncnet_files_lost", "Files of which no member has an intact copy.", health.lost);
        let help = "Files that this server has yet to fetch, except for those that were just uploaded.";
        metrics.gauge("syncnet_files_missing", help, health.missing);
        metrics.gauge("syncnet_files_corrupt", "Files of which this server has only a corrupt copy.", health.corrupt);
    }
}
