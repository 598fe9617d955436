//! Reads a webhook body that is too large to buffer, a piece per event loop iteration. The request has been admitted
//! on the basis of its head, except that a signature can only be verified at the end.

use crate::limits;
use crate::model::KeySecret;
use crate::protocol::DecodeResult;
use crate::protocol::http::admission::{Gate, SignatureCheck};
use crate::protocol::http::error::too_long;
use crate::protocol::http::{BodyStream, Call, Credential, HttpError, HttpProtocol, HttpRequest, HttpStage, Responder};
use crate::protocol::webhooks::{WebhookReader, WebhookSender};

/// A body that is being read. Its [`WebhookReader`] belongs to the [`Gate`], which limits their number.
#[derive(Clone, Debug)]
pub(in crate::protocol::http) struct Upload {
    pub responder: Responder,
    /// Whether the reader has been created.
    pub has_started: bool,
    request: HttpRequest,
    sender: WebhookSender,
    room: String,
    key: KeySecret,
    body: BodyStream,
    /// The bytes consumed so far, including chunk headers.
    received: usize,
    signature: Option<SignatureCheck>,
}

impl Upload {
    pub fn start(call: &Call<'_>, sender: WebhookSender, room: &str, body: BodyStream) -> Result<HttpStage, HttpError> {
        let bytes_max = WebhookReader::body_bytes_max(sender);
        if body.length().is_some_and(|length| length > bytes_max) {
            return Err(too_long(bytes_max));
        }
        let is_signed = call.credential == Credential::UnverifiedSignature;
        Ok(HttpStage::Uploading(Box::new(Upload {
            responder: call.responder,
            has_started: false,
            request: call.request.clone(),
            sender,
            room: room.to_string(),
            key: call.key,
            body,
            received: 0,
            signature: is_signed.then(|| SignatureCheck::new(&call.access.tokens)),
        })))
    }

    /// Passes the next piece of the body to the reader. Returns the number of bytes consumed.
    fn feed(&mut self, bytes: &[u8], now_ms: u64, gate: &mut dyn Gate) -> Result<usize, HttpError> {
        if now_ms.saturating_sub(self.responder.now_ms) > limits::UPLOAD_TIMEOUT.as_ms() {
            return Err(HttpError::new(408, "closed", crate::protocol::http::TIMED_OUT));
        }
        let mut data = Vec::new();
        let used = self.body.read(&bytes[..bytes.len().min(limits::READ_BYTES_PER_ITERATION)], &mut data)?;
        self.received += used;
        let bytes_max = WebhookReader::body_bytes_max(self.sender);
        if self.received > bytes_max {
            return Err(too_long(bytes_max));
        }
        gate.continue_upload(data.len(), now_ms).ok_or_else(displaced)?.feed(&data);
        if let Some(signature) = &mut self.signature {
            signature.update(&data);
        }
        Ok(used)
    }
}

fn displaced() -> HttpError {
    HttpError::new(503, "busy", "this large webhook arrived too slowly while others were waiting: retry")
}

impl HttpProtocol {
    pub(in crate::protocol::http) fn read_upload(
        &mut self,
        bytes: &[u8],
        gate: &mut dyn Gate,
        out: &mut Vec<u8>,
    ) -> DecodeResult<'static> {
        let HttpStage::Uploading(mut upload) = std::mem::take(&mut self.stage) else { return DecodeResult::Incomplete };
        let was_started = std::mem::replace(&mut upload.has_started, true);
        let result = if was_started {
            upload.feed(bytes, self.now_ms, gate)
        } else {
            self.begin(&upload, gate, out).map(|()| 0)
        };
        match result {
            Ok(used) if upload.body.is_complete() => {
                self.is_body_unread = false;
                upload.responder.keep_alive = upload.request.stays;
                let finished = self.finish_upload(&mut upload, gate, out);
                self.stage = finished.unwrap_or_else(|rejection| self.reject(upload.responder, rejection, out));
                DecodeResult::Complete(None, used)
            }
            Ok(used) => {
                self.stage = HttpStage::Uploading(upload);
                if was_started && used == 0 { DecodeResult::Incomplete } else { DecodeResult::Complete(None, used) }
            }
            Err(rejection) => {
                gate.end_upload();
                self.stage = self.abort(upload.responder, rejection, out);
                DecodeResult::Complete(None, bytes.len())
            }
        }
    }

    fn begin(&self, upload: &Upload, gate: &mut dyn Gate, out: &mut Vec<u8>) -> Result<(), HttpError> {
        let Upload { request, sender, .. } = upload;
        let reader = WebhookReader::new(*sender, &|name| request.header(name), self.access.message_bytes_max);
        gate.begin_upload(reader, (self.origin, upload.signature.is_none()), self.now_ms)?;
        if request.awaits_continue {
            out.extend_from_slice(crate::protocol::http::CONTINUE);
        }
        Ok(())
    }

    fn finish_upload(
        &mut self,
        upload: &mut Upload,
        gate: &mut dyn Gate,
        out: &mut Vec<u8>,
    ) -> Result<HttpStage, HttpError> {
        let reader = gate.end_upload().ok_or_else(displaced)?;
        let (request, access, origin) = (&upload.request, &*self.access, self.origin);
        if let Some(signature) = upload.signature.take() {
            let Some(id) = signature.signer(request).filter(|id| access.tokens.contains(*id)) else {
                gate.token_rejected(origin);
                return Err(access.tokens.rejection(request));
            };
            self.credential = Credential::ClusterToken(id);
        }
        let (responder, credential, key) = (upload.responder, self.credential, upload.key);
        let call = Call { request, responder, access, credential, key, lineage: self.lineage, account: "", origin };
        call.post_webhook((upload.sender, &upload.room), reader.finish(), &mut self.outgoing, out)
    }
}
