//! Passes the bytes of HTTP uploads to the node, on the connection of the proxy session that reserved them. They bypass
//! the session's outbox, so they do not delay its messages. Performs no I/O.

use std::collections::{BTreeMap, VecDeque};

use super::proxy_action::ProxyAction;
use crate::limits;
use crate::model::{Attachment, ErrorCode, FileRequest, FileResponse, Request, Response, Submission};
use crate::types::{Blob, ConnId, FileId, RoomId, Tick};

/// The id of an upload's requests is this plus its requester, which is far above the ids of the client core.
const ID_BASE: u64 = 1 << 62;

/// The cluster frees a reservation if it loses contact with the server, so this error must invite a retry.
pub(super) const RESERVATION_LOST: &str =
    "the cluster has ended the upload before it was complete; send the file again";

/// A file that has a reservation, and the message that it belongs to.
#[derive(Clone, Debug)]
pub(super) struct ReservedFile {
    pub requester: ConnId,
    pub message: Submission,
    pub room: RoomId,
    pub id: FileId,
    pub name: String,
}

/// The end of a transfer.
#[derive(Clone, Debug)]
pub(super) enum TransferEnd {
    Stored(Box<ReservedFile>, Attachment),
    /// The requester has been told why, or is gone.
    Abandoned(FileId),
}

#[derive(Clone, Debug)]
struct Transfer {
    file: ReservedFile,
    /// The number of bytes that the node has confirmed.
    written: u64,
    /// The bytes after those.
    unconfirmed: VecDeque<Blob>,
    is_complete: bool,
    /// The connection that the requests were sent on.
    conn: Option<ConnId>,
    /// How many of `unconfirmed` were sent on it, and whether a `Finish` is unanswered.
    sent: usize,
    is_finishing: bool,
    retry_at: Option<Tick>,
    /// The last value of `FileResponse::Replicating`.
    copied: u64,
    /// When the node last made progress, or was given work after it had none.
    progress_at: Tick,
}

impl Transfer {
    fn awaits_node(&self) -> bool {
        self.is_complete || !self.unconfirmed.is_empty()
    }

    fn timeout(&self) -> Option<Tick> {
        self.awaits_node().then(|| self.progress_at.after(limits::PROXY_UPLOAD_TIMEOUT))
    }

    /// Sends what `conn` has not carried yet. The node skips bytes that it already has.
    fn send(&mut self, conn: ConnId, actions: &mut VecDeque<ProxyAction>) {
        if self.conn.replace(conn) != Some(conn) {
            (self.sent, self.is_finishing) = (0, false);
        }
        let (id, file, mut offset) = (ID_BASE + self.file.requester.0, self.file.id, self.written);
        let mut ask = |request| actions.push_back(ProxyAction::Ask(conn, Request::File { id, request }));
        for (index, bytes) in self.unconfirmed.iter().enumerate() {
            if index >= self.sent {
                ask(FileRequest::Write { file, offset, bytes: bytes.clone() });
            }
            offset += bytes.len() as u64;
        }
        self.sent = self.unconfirmed.len();
        if self.is_complete && !std::mem::replace(&mut self.is_finishing, true) {
            ask(FileRequest::Finish { file, size: offset });
        }
    }

    fn confirm(&mut self, now: Tick, offset: u64) {
        while let Some(bytes) = self.unconfirmed.pop_front_if(|bytes| self.written + bytes.len() as u64 <= offset) {
            self.written += bytes.len() as u64;
            (self.sent, self.progress_at) = (self.sent.saturating_sub(1), now);
        }
    }

    fn retry_later(&mut self, now: Tick) {
        self.conn = None;
        self.retry_at.get_or_insert(now.after(limits::PROXY_UPLOAD_RETRY_DELAY));
    }
}

/// The transfers of one proxy session, by requester. Each has a reservation, which bounds their number.
#[derive(Clone, Debug, Default)]
pub(super) struct ProxyUploads {
    transfers: BTreeMap<ConnId, Transfer>,
    /// For the session to post or cancel.
    pub ended: VecDeque<TransferEnd>,
}

impl ProxyUploads {
    pub fn count(&self) -> usize {
        self.transfers.len()
    }

    pub fn contains(&self, requester: ConnId) -> bool {
        self.transfers.contains_key(&requester)
    }

    pub fn start(&mut self, now: Tick, file: ReservedFile) {
        let requester = file.requester;
        let transfer = Transfer {
            file,
            written: 0,
            unconfirmed: VecDeque::new(),
            is_complete: false,
            conn: None,
            sent: 0,
            is_finishing: false,
            retry_at: None,
            copied: 0,
            progress_at: now,
        };
        self.transfers.insert(requester, transfer);
    }

    /// Adds the next bytes of a file, or ends it if there are none.
    pub fn append(&mut self, now: Tick, requester: ConnId, bytes: Option<Blob>) {
        let Some(transfer) = self.transfers.get_mut(&requester) else { return };
        if !transfer.awaits_node() {
            transfer.progress_at = now;
        }
        transfer.is_complete = bytes.is_none();
        transfer.unconfirmed.extend(bytes);
    }

    pub fn cancel(&mut self, requester: ConnId) {
        self.ended.extend(self.transfers.remove(&requester).map(|transfer| TransferEnd::Abandoned(transfer.file.id)));
    }

    fn fail(&mut self, requester: ConnId, code: ErrorCode, text: &str, actions: &mut VecDeque<ProxyAction>) {
        self.cancel(requester);
        actions.push_back(ProxyAction::Tell(requester, Response::Refused { id: 0, code, text: text.to_string() }));
    }

    /// Rejects all uploads because the session has ended, which has removed their reservations.
    pub fn reject_all(&mut self, code: ErrorCode, actions: &mut VecDeque<ProxyAction>) {
        for requester in std::mem::take(&mut self.transfers).into_keys() {
            actions.push_back(ProxyAction::Tell(requester, Response::Refused { id: 0, code, text: code.to_string() }));
        }
    }

    /// Handles a response of the node. Returns false if it does not belong to an upload.
    pub fn on_response(&mut self, now: Tick, response: &Response, actions: &mut VecDeque<ProxyAction>) -> bool {
        let (id, result) = match response {
            Response::File { id, response } => (id, Ok(&**response)),
            Response::Refused { id, code, text } => (id, Err((*code, text))),
            _ => return false,
        };
        let Some(requester) = id.checked_sub(ID_BASE).map(ConnId) else { return false };
        let Some(transfer) = self.transfers.get_mut(&requester) else { return true };
        match result {
            Ok(FileResponse::Written { offset }) => {
                transfer.confirm(now, *offset);
                actions.push_back(ProxyAction::Tell(requester, response.clone()));
            }
            Ok(FileResponse::Replicating { copied }) => {
                transfer.is_finishing = false;
                if *copied > transfer.copied {
                    (transfer.copied, transfer.progress_at) = (*copied, now);
                }
            }
            Ok(FileResponse::Stored(attachment)) => {
                let stored = |Transfer { file, .. }: Transfer| {
                    let name =
                        if file.name.is_empty() { default_name(&attachment.media_type) } else { file.name.clone() };
                    TransferEnd::Stored(file.into(), Attachment { name, ..attachment.clone() })
                };
                self.ended.extend(self.transfers.remove(&requester).map(stored));
            }
            Ok(FileResponse::Expected { offset }) if *offset >= transfer.written => transfer.retry_later(now),
            Ok(FileResponse::Expected { .. }) => {
                self.fail(
                    requester,
                    ErrorCode::Busy,
                    "this server has lost a part of the file; send it again",
                    actions,
                );
            }
            Ok(FileResponse::Info(_) | FileResponse::Data { .. }) => {}
            Err((ErrorCode::Busy, _)) if now.since(transfer.progress_at) < limits::PROXY_TIMEOUT => {
                transfer.retry_later(now);
            }
            Err((ErrorCode::NoSuchFile, _)) => self.fail(requester, ErrorCode::Busy, RESERVATION_LOST, actions),
            Err((code, text)) => self.fail(requester, code, text, actions),
        }
        true
    }

    /// Does the work that is due. `conn` is the session's connection, if the node knows which key it belongs to.
    pub fn advance(&mut self, now: Tick, conn: Option<ConnId>, actions: &mut VecDeque<ProxyAction>) {
        let is_late = |transfer: &Transfer| transfer.timeout().is_some_and(|timeout| timeout <= now);
        while let Some((&requester, _)) = self.transfers.iter().find(|(_, transfer)| is_late(transfer)) {
            let text = "a majority of the servers did not store the file in time; send it again";
            self.fail(requester, ErrorCode::Busy, text, actions);
        }
        for transfer in self.transfers.values_mut() {
            transfer.retry_at.take_if(|at| *at <= now);
            if let Some(conn) = conn.filter(|_| transfer.retry_at.is_none()) {
                transfer.send(conn, actions);
            }
        }
    }

    pub fn deadline(&self) -> Option<Tick> {
        self.transfers.values().flat_map(|transfer| [transfer.retry_at, transfer.timeout()]).flatten().min()
    }
}

/// Returns the name that ntfy gives a file of this type.
fn default_name(media_type: &str) -> String {
    let subtype = media_type.split(['/', ';']).nth(1).unwrap_or_default();
    let extension = match subtype.trim_start_matches("x-") {
        "plain" => "txt",
        "jpeg" => "jpg",
        "gzip" => "gz",
        "bzip2" => "bz2",
        "zstd" => "zst",
        "quicktime" => "mov",
        "mpeg" if media_type.starts_with("audio/") => "mp3",
        short if (2..=4).contains(&short.len()) && short.bytes().all(|byte| byte.is_ascii_alphanumeric()) => short,
        _ => "bin",
    };
    format!("attachment.{extension}")
}
