//! The server's part in files over HTTP: it collects the steps of uploads for the proxy sessions, cancels an upload when
//! its connection ends, and looks up what the node's responses do not say about a file.

use std::collections::BTreeSet;

use mio::net::TcpStream;

use super::connection::Connection;
use super::rate_limit::{self, ClientRateLimiter};
use crate::model::{Ack, FileResponse, Outcome, Response, UploadStep};
use crate::node::Node;
use crate::protocol::http::HttpProtocol;
use crate::types::{ConnId, Tick};

#[derive(Debug, Default)]
pub(in crate::server) struct FileUploads {
    /// The open connections that have started an upload.
    started: BTreeSet<ConnId>,
    pub steps: Vec<(ConnId, UploadStep)>,
}

impl FileUploads {
    /// Takes the steps that a connection's input has caused, and applies the rate limit to a new upload.
    pub(super) fn collect(
        &mut self,
        (id, conn): (ConnId, &mut Connection<TcpStream>),
        node: &Node,
        rate_limiter: &mut ClientRateLimiter,
        now: Tick,
    ) {
        let Some((origin, steps)) = conn.http().map(|http| (http.origin(), http.take_upload_steps())) else { return };
        for step in steps {
            if let UploadStep::Start(message, _) = &step {
                let weight = rate_limit::weight_of_upload(message.notice.text.len() + message.extra_bytes());
                if rate_limiter.charge_write(now, (id, origin, node.account_on(id)), weight).is_err() {
                    return conn.queue_response(&rate_limit::too_fast());
                }
                self.started.insert(id);
            }
            self.steps.push((id, step));
        }
    }

    /// Cancels the connection's upload, if it has one.
    pub(super) fn cancel(&mut self, id: ConnId) {
        if self.started.remove(&id) {
            self.steps.push((id, UploadStep::Cancel));
        }
    }
}

/// Describes the file of the message that `response` acknowledges. It can differ from the uploaded one: admission repairs
/// its name, and a repeated request gets the earlier message.
pub(super) fn posted_file(response: &Response, node: &Node) -> Option<Response> {
    let Response::Acks(acks) = response else { return None };
    let [Ack { outcome: Outcome::Posted { room, seq, .. }, .. }] = acks[..] else { return None };
    let file = node.state().files().of_message(room, seq)?;
    let attachment = node.state().files().get(file)?.attachment(file)?;
    Some(Response::File { id: 0, response: FileResponse::Info(attachment).into() })
}

/// Tells a download the hash of its file, which the node's response lacks.
pub(super) fn observe_hash(http: &mut HttpProtocol, node: &Node) {
    if let Some((file, hash)) = http.download() {
        *hash = node.state().files().get(file).and_then(|record| record.hash()).unwrap_or_default();
    }
}
