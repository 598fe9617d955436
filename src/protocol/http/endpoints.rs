//! Serves an admitted request: writes the response at once, or queues what the node must do first.

use serde_json::json;

use super::admission::Credential;
use super::alerts::AlertList;
use super::authorizing::Authorizing;
use super::error::HttpError;
use super::files::{self, FileDownload, FileUpload};
use super::messages::MessageList;
use super::pending::PendingResponse;
use super::reply::Responder;
use super::request::HttpRequest;
use super::routes::{METHODS, OPENAPI, Route};
use super::upload::Upload;
use super::{HttpAccess, HttpStage, OK, Outgoing, PLAIN, assets, inbox, proxy, publish, stage_after, upgrade};
use crate::model::proxy::ProxyMessage;
use crate::model::{KeySecret, Request};
use crate::protocol::webhooks::{self, WebhookDelivery, WebhookSender};
use crate::protocol::{ClientMessage, Codec};
use crate::types::Origin;

/// An authenticated request.
pub(super) struct Call<'a> {
    pub request: &'a HttpRequest,
    pub responder: Responder,
    pub access: &'a HttpAccess,
    pub credential: Credential,
    /// The client's account key and account name. Both are empty if the client is not using an account.
    pub key: KeySecret,
    pub account: &'a str,
    /// The client's network.
    pub origin: Origin,
}

impl Call<'_> {
    /// Returns the connection's next stage.
    pub fn serve(&self, route: Route<'_>, outgoing: &mut Outgoing, out: &mut Vec<u8>) -> Result<HttpStage, HttpError> {
        let Call { request, responder, access, .. } = *self;
        match route {
            Route::Text(text) => responder.text(200, text, out),
            Route::OpenApi => responder.json(200, &self.describe_api(), out),
            Route::Options | Route::ChatCheck => responder.text(200, METHODS, out),
            Route::Account => responder.json(200, &self.describe_account(), out),
            Route::WebUi => {
                let is_nested = request.has_trailing_slash && !request.path.is_empty();
                let (content_type, document) = assets::document_for(access, is_nested);
                responder.file((content_type, &document), &assets::policy(&access.servers), out);
            }
            // Files need the policy too, because browsers apply the policy that a service worker was served with, not
            // the page's policy.
            Route::File(file) => responder.file(file, &assets::policy(&access.servers), out),
            Route::Chat => {
                out.extend_from_slice(upgrade::accept(request)?.as_bytes());
                outgoing.push_back(ClientMessage::Hello(Codec::WebUi));
                return Ok(HttpStage::Chatting(Box::default()));
            }
            Route::Status(pending) => {
                return Ok(self.wait_for(ClientMessage::Ask(Request::Status { id: 0 }), pending, outgoing));
            }
            Route::Metrics => return Ok(self.wait_for(ClientMessage::Metrics, PendingResponse::Metrics, outgoing)),
            Route::CheckAccess(rooms) => return Authorizing::probe(responder, rooms, outgoing),
            Route::Subscribe(format, rooms) => {
                let base_url = files::base_url(request, access.public_url.as_ref());
                return Authorizing::stream(request, responder, (format, rooms), base_url, outgoing);
            }
            Route::Download(file) => return Ok(FileDownload::start(request, responder, file, outgoing)),
            Route::Messages => {
                let base_url = files::base_url(request, access.public_url.as_ref());
                return MessageList::start(request, responder, base_url, outgoing);
            }
            Route::Alerts => return Ok(AlertList::start(request, responder, outgoing)),
            Route::Publish(room, key) => {
                inbox::check_not_topic(room)?;
                return Ok(match publish::read(request, room, key, access.message_bytes_max)? {
                    (message, None) => self.publish(message, outgoing),
                    (message, Some(file)) => FileUpload::start(self, self.with_caller(message), file),
                });
            }
            Route::PublishJson => {
                let posting = publish::read_json(request)?;
                inbox::check_not_topic(&posting.room)?;
                return Ok(self.publish(posting, outgoing));
            }
            Route::Webhook(sender, room) => {
                inbox::check_not_topic(room)?;
                if let Some(body) = request.unread_body {
                    return Upload::start(self, sender, room, body);
                }
                let read =
                    webhooks::read(sender, &|name| request.header(name), &request.body, access.message_bytes_max);
                return self.post_webhook((sender, room), read, outgoing, out);
            }
        }
        Ok(stage_after(responder))
    }

    fn wait_for(
        &self,
        message: ClientMessage<'static>,
        pending: PendingResponse,
        outgoing: &mut Outgoing,
    ) -> HttpStage {
        outgoing.push_back(message);
        HttpStage::Waiting(self.responder, pending)
    }

    /// Returns whose quota a post counts toward. All requests that use the same cluster token share one quota,
    /// regardless of the client address.
    fn quota_owner(&self) -> Origin {
        if let Credential::ClusterToken(id) = self.credential { id.origin() } else { self.origin }
    }

    fn with_caller(&self, message: ProxyMessage) -> ProxyMessage {
        ProxyMessage { key: self.key, origin: self.quota_owner(), ..message }
    }

    pub fn author(&self, message: &ProxyMessage) -> &str {
        if self.account.is_empty() { message.author } else { self.account }
    }

    fn publish(&self, posting: ProxyMessage, outgoing: &mut Outgoing) -> HttpStage {
        let posting = self.with_caller(posting);
        let pending = PendingResponse::Message(posting.clone().into(), self.author(&posting).into());
        self.wait_for(ClientMessage::Post(posting.into()), pending, outgoing)
    }

    /// Posts a webhook that has been read, or only acknowledges it if its event is not shown.
    pub fn post_webhook(
        &self,
        (sender, room): (WebhookSender, &str),
        read: Result<WebhookDelivery, String>,
        outgoing: &mut Outgoing,
        out: &mut Vec<u8>,
    ) -> Result<HttpStage, HttpError> {
        let delivery = read.map_err(|text| HttpError::new(400, "bad_hook", &text))?;
        let Some(notice) = delivery.notice else {
            self.responder.bytes(PLAIN, OK, out);
            return Ok(stage_after(self.responder));
        };
        let dedup = delivery.once.map(|once| publish::idempotency_key(&[sender.name(), room, &once]));
        let posting = ProxyMessage {
            author: sender.name(),
            room: publish::room(room)?,
            notice,
            report: delivery.report,
            dedup,
            key: self.key,
            origin: self.quota_owner(),
        };
        Ok(self.wait_for(ClientMessage::Post(posting.into()), PendingResponse::Webhook, outgoing))
    }

    /// Returns the OpenAPI document. Below a path it needs `servers`, whose default is the root of the host.
    fn describe_api(&self) -> String {
        let Some(url) = proxy::sub_path_url(self.request, self.access.public_url.as_ref()) else {
            return OPENAPI.to_string();
        };
        let servers = json!([{"url": url.to_string().trim_end_matches('/')}]);
        OPENAPI.replacen('{', &format!("{{\n  \"servers\": {servers},"), 1)
    }

    /// Describes the caller as ntfy does. Home Assistant requires the counters of ntfy's daily quotas. SyncNet has no
    /// such quotas, so they are zero.
    fn describe_account(&self) -> String {
        let (username, role) = match self.credential {
            Credential::None | Credential::UnverifiedSignature => ("*", "anonymous"),
            Credential::ClusterToken(_) => (publish::AUTHOR, "user"),
            Credential::Key => (self.account, "user"),
        };
        let quotas = ["messages", "emails", "calls", "reservations", "attachment_total_size"];
        let counters = quotas.into_iter().flat_map(|quota| [quota.to_string(), format!("{quota}_remaining")]);
        let stats: serde_json::Map<_, _> = counters.map(|name| (name, 0.into())).collect();
        json!({"username": username, "role": role, "stats": stats}).to_string()
    }
}
