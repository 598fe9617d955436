//! An authenticated request, and how it posts on behalf of its client.

use super::Credential;
use super::{
    HttpAccess, HttpError, HttpRequest, HttpStage, OK, Outgoing, PLAIN, PendingResponse, Responder, publish,
    stage_after,
};
use crate::model::{Extensions, KeySecret, ProxyMessage, Submission};
use crate::protocol::ClientMessage;
use crate::protocol::webhooks::{WebhookDelivery, WebhookSender, is_unrated, restrict_key};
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
    /// Identifies the key across rotations.
    pub lineage: Option<u64>,
    /// The client's network.
    pub origin: Origin,
}

impl Call<'_> {
    pub fn wait_for(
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

    /// Returns a text that is the same for all requests with this credential, or nothing if there is none.
    pub fn sender_id(&self) -> String {
        match self.credential {
            Credential::ClusterToken(id) => id.origin().0.to_string(),
            Credential::Key => {
                self.lineage.map_or_else(|| hex::encode(self.key.0), |lineage| format!("lineage {lineage}"))
            }
            Credential::None | Credential::UnverifiedSignature => String::new(),
        }
    }

    pub fn with_caller(&self, mut posting: Submission) -> Submission {
        (posting.message.key, posting.message.origin) = (self.key, self.quota_owner());
        posting
    }

    /// Returns a message that only names a room and the caller, for an operation that takes its place.
    pub fn empty_message(&self, room: &str) -> Result<ProxyMessage, HttpError> {
        let (author, room, key, origin) = (publish::AUTHOR, publish::room(room)?, self.key, self.quota_owner());
        Ok(ProxyMessage { author, room, notice: Default::default(), report: None, dedup: None, key, origin })
    }

    pub fn author(&self, message: &ProxyMessage) -> &str {
        if self.account.is_empty() { message.author } else { self.account }
    }

    pub fn publish(&self, posting: Submission, outgoing: &mut Outgoing) -> HttpStage {
        let posting = self.with_caller(posting);
        let pending = PendingResponse::Message(posting.clone().into(), self.author(&posting).into());
        self.wait_for(post_message(posting), pending, outgoing)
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
        let Some(mut notice) = delivery.notice else {
            self.responder.bytes(PLAIN, OK, out);
            return Ok(stage_after(self.responder));
        };
        // The state machine separates the credentials of alert groups itself.
        if !matches!(sender, WebhookSender::Alertmanager | WebhookSender::Grafana) {
            restrict_key(&mut notice, &self.sender_id());
        }
        let dedup = delivery.once.map(|once| publish::idempotency_key(&[sender.name(), room, &once]));
        let extensions = Extensions { is_unrated: is_unrated(&notice), ..Extensions::default() };
        let posting = ProxyMessage {
            author: sender.name(),
            room: publish::room(room)?,
            notice,
            report: delivery.report,
            dedup,
            key: self.key,
            origin: self.quota_owner(),
        };
        Ok(self.wait_for(post_message(Submission { extensions, ..posting.into() }), PendingResponse::Webhook, outgoing))
    }
}

/// Uses the released kind of message unless that would lose a part of the submission.
fn post_message(posting: Submission) -> ClientMessage<'static> {
    if posting.presentation.is_none() && posting.extensions.is_empty() {
        ClientMessage::Post(posting.message.into())
    } else {
        ClientMessage::Submit(posting.into())
    }
}
