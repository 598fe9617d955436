//! Sends a file, a piece at a time. The node authorizes every piece. The server passes on the request for the next one
//! only while little output is queued, so a client that stops reading holds a bounded amount of memory.

use std::ops::Range;

use super::headers;
use super::range::ByteRange;
use crate::limits;
use crate::model::{Attachment, ErrorCode, FileHash, FileRequest, FileResponse, Request, Response};
use crate::protocol::ClientMessage;
use crate::protocol::http::{HttpError, HttpProtocol, HttpRequest, HttpStage, Outgoing, Responder, stage_after};
use crate::types::FileId;

#[derive(Clone, Debug)]
pub(in crate::protocol::http) struct FileDownload {
    responder: Responder,
    file: FileId,
    /// Part of the entity tag, because a restored or new cluster can use an id again.
    pub hash: FileHash,
    is_head: bool,
    range: Option<ByteRange>,
    if_range: Option<String>,
    if_match: Option<String>,
    if_none_match: String,
    /// The head of the response. It waits for the first piece, so that an unreadable file gets an error status.
    head: Vec<u8>,
    has_sent_head: bool,
    unsent: Range<u64>,
}

impl FileDownload {
    pub fn start(request: &HttpRequest, responder: Responder, file: FileId, outgoing: &mut Outgoing) -> HttpStage {
        let is_head = request.method == "HEAD";
        ask(FileRequest::Info { file }, outgoing);
        HttpStage::SendingFile(Box::new(FileDownload {
            responder,
            file,
            hash: FileHash::default(),
            is_head,
            range: request.header("Range").filter(|_| !is_head).and_then(|header| ByteRange::parse(&header)),
            if_range: request.header("If-Range"),
            if_match: request.header_list("If-Match"),
            if_none_match: request.header_list("If-None-Match").unwrap_or_default(),
            head: Vec::new(),
            has_sent_head: false,
            unsent: 0..0,
        }))
    }

    /// Evaluates the request's conditions and range, and prepares the head of the response.
    fn prepare(&mut self, file: &Attachment) -> Result<(), HttpError> {
        let (size, tag) = (file.size, format!("\"{}-{}\"", self.file, hex::encode(&self.hash.0[..12])));
        let is_cross_origin = self.responder.is_cross_origin;
        let mut fields = vec![
            ("Cache-Control", "private, no-cache".to_string()),
            ("ETag", tag.clone()),
            ("Content-Security-Policy", headers::POLICY.to_string()),
            ("Cross-Origin-Resource-Policy", if is_cross_origin { "cross-origin" } else { "same-origin" }.to_string()),
        ];
        // The comparison is strong, so a weak tag never matches.
        let is_expected = |tags: &String| tags.split(',').map(str::trim).any(|known| known == "*" || known == tag);
        if !self.if_match.as_ref().is_none_or(is_expected) {
            let text = format!("If-Match does not list the file's entity tag, which is {tag}");
            return Err(HttpError::new(412, "precondition_failed", &text));
        }
        let mut cached = self.if_none_match.split(',').map(|cached| cached.trim().trim_start_matches("W/"));
        if cached.any(|cached| cached == "*" || cached == tag) {
            self.responder.head(304, &fields, &mut self.head);
            return Ok(());
        }
        // A date never matches, because there is no `Last-Modified`.
        let range = self.range.filter(|_| self.if_range.as_ref().is_none_or(|known| *known == tag));
        let Some(part) = range.map_or(Some(0..size), |range| range.within(size)) else {
            self.responder.file_size = Some(size);
            return Err(HttpError::new(416, "bad_range", &format!("the range is outside the file's {size} bytes")));
        };
        let is_partial = range.is_some() && !part.is_empty();
        fields.extend(is_partial.then(|| ("Content-Range", format!("bytes {}-{}/{size}", part.start, part.end - 1))));
        fields.extend(is_cross_origin.then(|| ("Access-Control-Expose-Headers", "*".to_string())));
        fields.extend([
            ("Content-Length", (part.end - part.start).to_string()),
            ("Content-Type", headers::content_type(file).to_string()),
            ("Content-Disposition", headers::disposition(file)),
            ("Accept-Ranges", "bytes".to_string()),
            ("X-Accel-Buffering", "no".to_string()),
        ]);
        self.responder.head(if is_partial { 206 } else { 200 }, &fields, &mut self.head);
        if !self.is_head {
            self.unsent = part;
        }
        Ok(())
    }

    /// Handles a response of the node. Returns true once the HTTP response is complete.
    fn record(&mut self, response: &Response, outgoing: &mut Outgoing, out: &mut Vec<u8>) -> Result<bool, HttpError> {
        let response = match response {
            Response::File { response, .. } => &**response,
            Response::Refused { code, text, .. } => return Err(HttpError::from_code(*code, text)),
            Response::Fatal { text } => return Err(HttpError::new(503, "busy", text)),
            _ => return Ok(false),
        };
        let Range { start, end } = self.unsent;
        match response {
            FileResponse::Info(file) => self.prepare(file)?,
            FileResponse::Data { offset, bytes }
                if *offset == start && (1..=end - start).contains(&(bytes.len() as u64)) =>
            {
                self.send_head(out);
                out.extend_from_slice(bytes);
                self.unsent.start += bytes.len() as u64;
            }
            _ => return Err(HttpError::from_code(ErrorCode::FileUnavailable, ErrorCode::FileUnavailable.message())),
        }
        if self.unsent.is_empty() {
            self.send_head(out);
            return Ok(true);
        }
        let length = (self.unsent.end - self.unsent.start).min(limits::FILE_PIECE_BYTES) as u32;
        ask(FileRequest::Read { file: self.file, offset: self.unsent.start, length }, outgoing);
        Ok(false)
    }

    fn send_head(&mut self, out: &mut Vec<u8>) {
        out.append(&mut self.head);
        self.has_sent_head = true;
    }
}

fn ask(request: FileRequest, outgoing: &mut Outgoing) {
    outgoing.push_back(ClientMessage::Ask(Request::File { id: 0, request }));
}

impl HttpProtocol {
    pub(in crate::protocol::http) fn continue_download(
        &mut self,
        mut download: Box<FileDownload>,
        response: &Response,
        out: &mut Vec<u8>,
    ) -> HttpStage {
        match download.record(response, &mut self.outgoing, out) {
            Ok(false) => HttpStage::SendingFile(download),
            Ok(true) => stage_after(download.responder),
            // The body stays shorter than its `Content-Length`, so it cannot be mistaken for the whole file.
            Err(rejection) if download.has_sent_head => {
                self.outgoing.clear();
                self.record(rejection);
                HttpStage::Finished
            }
            Err(rejection) if rejection.status == 503 => self.abort(download.responder, rejection, out),
            Err(rejection) => self.reject(download.responder, rejection, out),
        }
    }

    /// Returns the file that the current request downloads, and where to record its hash before its description arrives.
    pub(crate) fn download(&mut self) -> Option<(FileId, &mut FileHash)> {
        let HttpStage::SendingFile(download) = &mut self.stage else { return None };
        Some((download.file, &mut download.hash))
    }
}
