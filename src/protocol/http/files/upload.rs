//! Passes the body of a publish request to a proxy session, as a file. Input is consumed only while the file has a
//! reservation and the disk keeps up, so an upload holds one piece here and one window in the node.

use super::FileBody;
use crate::limits::{self, FILE_PIECE_BYTES};
use crate::model::{Attachment, FileResponse, NewFile, Outcome, Response, Submission, UploadStep};
use crate::protocol::DecodeResult;
use crate::protocol::http::pending::write_message;
use crate::protocol::http::{BodyStream, CONTINUE, Call, HttpError, HttpProtocol, HttpStage, Responder, stage_after};
use crate::types::{Blob, Span};

#[derive(Clone, Debug, PartialEq, Eq)]
enum UploadStage {
    Admitted(NewFile),
    Reserving,
    Receiving,
    /// All bytes have been passed on.
    Posting,
}

#[derive(Clone, Debug)]
pub(in crate::protocol::http) struct FileUpload {
    responder: Responder,
    stage: UploadStage,
    message: Submission,
    author: String,
    base_url: String,
    /// Whether the client waits for `100 Continue`.
    awaits_continue: bool,
    /// Whether the connection is kept alive if the whole body is read.
    stays: bool,
    body: FileBody,
    /// Bytes that have not been passed on, and since when they are collected, in Unix milliseconds.
    collected: (Vec<u8>, u64),
    /// The number of bytes that were passed on, and that the node has written.
    passed: u64,
    written: u64,
    /// The bytes by which the client may fall behind the minimum rate.
    credit: u64,
    /// The file of the posted message.
    attachment: Option<Attachment>,
}

const fn bytes_due_in(span: Span) -> u64 {
    span.0 * limits::HTTP_FILE_BYTES_PER_SECOND_MIN / 1_000_000
}

const CREDIT_MAX: u64 = bytes_due_in(limits::HTTP_FILE_GRACE);

impl FileUpload {
    pub fn start(call: &Call<'_>, message: Submission, mut file: NewFile) -> HttpStage {
        let request = call.request;
        let content_type = request.header("Content-Type").filter(|_| !file.name.is_empty());
        let mut body = FileBody::new(request.unread_body.unwrap_or(BodyStream::Complete), content_type.as_deref());
        let buffered = body.start_with(request.body.clone());
        file.size.take_if(|_| body.is_form());
        HttpStage::ReceivingFile(Box::new(FileUpload {
            responder: call.responder,
            stage: UploadStage::Admitted(file),
            author: call.author(&message).to_string(),
            message,
            base_url: super::base_url(request, call.access.public_url.as_ref()).unwrap_or_default(),
            awaits_continue: request.awaits_continue,
            stays: request.stays,
            body,
            collected: (buffered, call.responder.now_ms),
            passed: 0,
            written: 0,
            credit: CREDIT_MAX,
            attachment: None,
        }))
    }

    /// Returns true if the upload can advance without input.
    pub fn has_pending(&self) -> bool {
        match self.stage {
            UploadStage::Admitted(_) => true,
            UploadStage::Receiving => self.body.is_complete(),
            UploadStage::Reserving | UploadStage::Posting => false,
        }
    }

    /// Returns true if it is the client's turn to send bytes.
    pub fn awaits_body(&self) -> bool {
        let has_window = self.passed + 2 * FILE_PIECE_BYTES <= self.written + limits::FILE_WINDOW_BYTES;
        self.stage == UploadStage::Receiving && has_window && !self.body.is_complete()
    }

    /// Consumes input. Returns how much, or `None` if the upload has to wait for the proxy session.
    fn read(&mut self, bytes: &[u8], now_ms: u64, steps: &mut Vec<UploadStep>) -> Result<Option<usize>, HttpError> {
        if let UploadStage::Admitted(file) = &self.stage {
            steps.push(UploadStep::Start(self.message.clone().into(), file.clone()));
            self.stage = UploadStage::Reserving;
            return Ok(Some(0));
        }
        if !self.awaits_body() && !self.has_pending() {
            return Ok(None);
        }
        let (collected, since_ms) = &mut self.collected;
        let before = collected.len();
        let used = self.body.read(&bytes[..bytes.len().min(FILE_PIECE_BYTES as usize)], collected)?;
        self.credit = CREDIT_MAX.min(self.credit + (collected.len() - before) as u64);
        let is_due = self.body.is_complete() || now_ms.abs_diff(*since_ms) >= limits::HTTP_FILE_WRITE_DELAY.as_ms();
        let mut rest = &collected[..];
        // The node hashes and copies whole pieces, so no write crosses the end of one.
        while let missing = (FILE_PIECE_BYTES - self.passed % FILE_PIECE_BYTES) as usize
            && (rest.len() >= missing || (is_due && !rest.is_empty()))
        {
            let (piece, after) = rest.split_at(missing.min(rest.len()));
            steps.push(UploadStep::Write(Blob::new(piece)));
            (rest, *since_ms, self.passed) = (after, now_ms, self.passed + piece.len() as u64);
        }
        let length = collected.len() - rest.len();
        collected.drain(..length);
        if self.body.is_complete() {
            steps.push(UploadStep::Finish);
            (self.stage, self.responder.keep_alive, *collected) = (UploadStage::Posting, self.stays, Vec::new());
        }
        Ok(Some(used))
    }

    /// Handles a response of the proxy session. Returns true once the HTTP response is written.
    fn record(&mut self, response: &Response, out: &mut Vec<u8>) -> Result<bool, HttpError> {
        match response {
            Response::File { response, .. } => match &**response {
                FileResponse::Written { offset } => self.written = self.written.max(*offset),
                FileResponse::Info(attachment) => self.attachment = Some(attachment.clone()),
                _ => {}
            },
            Response::Acks(acks) => match acks.first().map(|ack| &ack.outcome) {
                Some(Outcome::Reserved { .. }) => {
                    self.stage = UploadStage::Receiving;
                    if self.awaits_continue {
                        out.extend_from_slice(CONTINUE);
                    }
                }
                Some(Outcome::Refused(code)) => return Err(HttpError::from_code(*code, &code.to_string())),
                Some(outcome) => {
                    let file = self.attachment.as_ref().map(|attachment| (attachment, &*self.base_url));
                    return Ok(write_message(self.responder, (&self.message, &self.author), outcome, file, out));
                }
                None => {}
            },
            Response::Refused { code, text, .. } => return Err(HttpError::from_code(*code, text)),
            Response::Fatal { text } => return Err(HttpError::new(503, "closed", text)),
            _ => {}
        }
        Ok(false)
    }

    /// Counts a timer tick. Fails if the client is too slow. Time spent waiting for the servers does not count.
    fn check_rate(&mut self) -> Result<(), HttpError> {
        let due = if self.awaits_body() { bytes_due_in(limits::KEEPALIVE_TICK) } else { 0 };
        self.credit = self.credit.checked_sub(due).ok_or_else(|| {
            let rate = limits::HTTP_FILE_BYTES_PER_SECOND_MIN / 1024;
            HttpError::new(408, "closed", &format!("the upload stalled, or was slower than {rate} KiB per second"))
        })?;
        Ok(())
    }
}

impl HttpProtocol {
    pub(in crate::protocol::http) fn read_file(&mut self, bytes: &[u8], out: &mut Vec<u8>) -> DecodeResult<'static> {
        let HttpStage::ReceivingFile(upload) = &mut self.stage else { return DecodeResult::Incomplete };
        match upload.read(bytes, self.now_ms, &mut self.upload_steps) {
            Ok(None) => DecodeResult::Busy,
            Ok(Some(0)) if self.upload_steps.is_empty() => DecodeResult::Incomplete,
            Ok(Some(used)) => {
                self.is_body_unread = !upload.body.is_complete();
                DecodeResult::Complete(None, used)
            }
            Err(rejection) => {
                let responder = upload.responder;
                self.stage = self.abort(responder, rejection, out);
                DecodeResult::Complete(None, bytes.len())
            }
        }
    }

    /// Every error closes the connection, at which the server cancels the upload.
    pub(in crate::protocol::http) fn continue_file_upload(
        &mut self,
        mut upload: Box<FileUpload>,
        response: &Response,
        out: &mut Vec<u8>,
    ) -> HttpStage {
        match upload.record(response, out) {
            Ok(false) => HttpStage::ReceivingFile(upload),
            Ok(true) => stage_after(upload.responder),
            Err(rejection) => self.abort(upload.responder, rejection, out),
        }
    }

    pub(in crate::protocol::http) fn check_upload_rate(&mut self, out: &mut Vec<u8>) {
        if let HttpStage::ReceivingFile(upload) = &mut self.stage
            && let Err(rejection) = upload.check_rate()
        {
            let responder = upload.responder;
            self.stage = self.abort(responder, rejection, out);
        }
    }

    /// Removes and returns what the proxy session must do for the input that was consumed.
    pub(crate) fn take_upload_steps(&mut self) -> Vec<UploadStep> {
        std::mem::take(&mut self.upload_steps)
    }

    /// Returns true if the current request uploads a file.
    pub(crate) fn is_receiving_file(&self) -> bool {
        matches!(self.stage, HttpStage::ReceivingFile(_))
    }
}
