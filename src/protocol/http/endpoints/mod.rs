//! Serves an admitted request: writes the response at once, or queues what the node must do first.

mod alert_actions;
mod alert_settings;
mod alerts;
mod authorizing;
mod destinations;
mod messages;
mod ping;
mod upgrade;
mod upload;

pub(super) use alert_actions::AlertAction;
pub(super) use alert_settings::SettingsRequest;
pub(super) use alerts::AlertList;
pub(super) use authorizing::Authorizing;
pub(super) use messages::MessageList;
pub(super) use upload::Upload;

use serde_json::json;

use super::files::{self, FileDownload, FileUpload};
use super::routes::OPENAPI;
use super::{
    Call, Credential, HttpError, HttpStage, Outgoing, PendingResponse, Route, admission, assets, publish, stage_after,
    subscribe, take_page,
};
use crate::model::{ProxyOperation, Request, Submission, is_bot};
use crate::protocol::{ClientMessage, Codec, webhooks};

/// Returns the connection's next stage.
pub(super) fn serve(
    call: &Call<'_>,
    route: Route<'_>,
    outgoing: &mut Outgoing,
    out: &mut Vec<u8>,
) -> Result<HttpStage, HttpError> {
    let Call { request, responder, access, .. } = *call;
    match route {
        Route::Text(text) => responder.text(200, text, out),
        Route::OpenApi => responder.json(200, &describe_api(call), out),
        Route::Options | Route::ChatCheck => responder.text(200, &responder.allow(), out),
        Route::Account => responder.json(200, &describe_account(call), out),
        Route::WebUi => {
            let is_nested = request.has_trailing_slash && !request.path.is_empty();
            let (content_type, document) = assets::document_for(access, is_nested);
            responder.file((content_type, &document), &assets::policy(&access.servers), out);
        }
        // Files need the policy too, because browsers apply the policy that a service worker was served with, not
        // the page's policy.
        Route::File(file) => responder.file(file, &assets::policy(&access.servers), out),
        Route::Worker => {
            let (content_type, script) = assets::worker_for(access);
            responder.file((content_type, &script), &assets::policy(&access.servers), out);
        }
        Route::Generated(file) => responder.immutable_file(request, file, out),
        Route::Chat => {
            out.extend_from_slice(upgrade::accept(request)?.as_bytes());
            outgoing.push_back(ClientMessage::Hello(Codec::WebUi));
            return Ok(HttpStage::Chatting(Box::default()));
        }
        Route::Status(pending) => {
            return Ok(call.wait_for(ClientMessage::Ask(Request::Status { id: 0 }), pending, outgoing));
        }
        Route::Metrics if call.credential == Credential::Key && is_bot(call.account) => {
            return Err(HttpError::new(403, "not_permitted", "a token of scope post cannot read metrics"));
        }
        Route::Metrics => return Ok(call.wait_for(ClientMessage::Metrics, PendingResponse::Metrics, outgoing)),
        Route::CheckAccess(rooms) => return Authorizing::probe(responder, rooms, outgoing),
        Route::Subscribe(format, rooms) => {
            let base_url = files::base_url(request, access.public_url.as_ref());
            return Authorizing::stream(request, responder, (format, rooms), base_url, outgoing);
        }
        Route::Destinations(path) => return destinations::serve(call, path, outgoing),
        Route::OwnFiles => return files::list(call, outgoing),
        Route::Download(file) => return Ok(FileDownload::start(request, responder, file, outgoing)),
        Route::Messages => {
            let base_url = files::base_url(request, access.public_url.as_ref());
            return MessageList::start(request, responder, base_url, outgoing);
        }
        Route::Alerts => return Ok(AlertList::start(request, responder, outgoing)),
        Route::HandleAlert(room, name, amendment) => return AlertAction::start(call, room, name, amendment, outgoing),
        Route::TakeLink(token) if request.method == "POST" => return alert_actions::use_link(call, token, outgoing),
        // Link previews fetch it, so the response does not depend on the token.
        Route::TakeLink(_) => responder.take_page(200, &take_page::form(), out),
        Route::Ping(room, name, suffix) => {
            subscribe::check_not_inbox_topic(room)?;
            let (ping, body) = ping::read(request, name, suffix)?;
            let submitted = Submission::of_operation(call.empty_message(room)?, ProxyOperation::Ping(ping));
            return Ok(call.wait_for(
                ClientMessage::Submit(submitted.into()),
                PendingResponse::Ping(body.into()),
                outgoing,
            ));
        }
        Route::Monitors => return alert_settings::list_monitors(call, outgoing),
        Route::ChangeMonitor(room, name, change) => {
            return alert_settings::change_monitor(call, (room, name), change, outgoing);
        }
        Route::OnCall(room, _) => return alert_settings::on_call(call, room, outgoing),
        Route::Rotation(room) => return alert_settings::rotation(call, room, outgoing),
        Route::Override(room, number) => return alert_settings::change_overrides(call, room, number, outgoing),
        Route::Publish(room, key) => {
            subscribe::check_not_inbox_topic(room)?;
            return Ok(match publish::read(request, room, key, access.message_bytes_max)? {
                (message, None) => call.publish(message, outgoing),
                (message, Some(file)) => FileUpload::start(call, call.with_caller(message), file),
            });
        }
        Route::PublishJson => {
            let mut posting = publish::read_json(request)?;
            let notice = &mut posting.message.notice;
            let is_monitor =
                publish::monitors::pair(notice, &request.body, &call.sender_id(), access.message_bytes_max);
            posting.extensions.is_unrated = is_monitor && webhooks::is_unrated(notice);
            subscribe::check_not_inbox_topic(&posting.room)?;
            return Ok(call.publish(posting, outgoing));
        }
        Route::Webhook(sender, room) => {
            subscribe::check_not_inbox_topic(room)?;
            if let Some(body) = request.unread_body {
                return Upload::start(call, sender, room, body);
            }
            let read = webhooks::read(sender, &|name| request.header(name), &request.body, access.message_bytes_max);
            return call.post_webhook((sender, room), read, outgoing, out);
        }
    }
    Ok(stage_after(responder))
}

/// Returns the OpenAPI document. Below a path it needs `servers`, whose default is the root of the host.
fn describe_api(call: &Call<'_>) -> String {
    let Some(url) = admission::sub_path_url(call.request, call.access.public_url.as_ref()) else {
        return OPENAPI.to_string();
    };
    let servers = json!([{"url": url.to_string().trim_end_matches('/')}]);
    OPENAPI.replacen('{', &format!("{{\n  \"servers\": {servers},"), 1)
}

/// Describes the caller as ntfy does. Home Assistant requires the counters of ntfy's daily quotas. SyncNet has no
/// such quotas, so they are zero.
fn describe_account(call: &Call<'_>) -> String {
    let (username, role) = match call.credential {
        Credential::None | Credential::UnverifiedSignature => ("*", "anonymous"),
        Credential::ClusterToken(_) => (publish::AUTHOR, "user"),
        Credential::Key => (call.account, "user"),
    };
    let quotas = ["messages", "emails", "calls", "reservations", "attachment_total_size"];
    let counters = quotas.into_iter().flat_map(|quota| [quota.to_string(), format!("{quota}_remaining")]);
    let stats: serde_json::Map<_, _> = counters.map(|name| (name, 0.into())).collect();
    json!({"username": username, "role": role, "stats": stats}).to_string()
}
