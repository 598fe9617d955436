//! Maps request paths to routes, and defines which routes need credentials.

use super::assets;
use super::error::HttpError;
use super::request::HttpRequest;
use super::stream::StreamFormat;
use super::{OK, PendingResponse};
use crate::model::AuthMode;
use crate::protocol::webhooks::WebhookSender;

/// All supported methods.
pub const METHODS: &str = "GET, HEAD, POST, PUT, OPTIONS";

/// The OpenAPI document.
pub const OPENAPI: &str = include_str!("openapi.json");

pub const HOME: &str = "\
SyncNet: fault-tolerant chat for people and scripts.

curl -d 'backup done' HOST:PORT/ROOM          post a message to a room
curl HOST:PORT/ROOM/json                      subscribe to a room (also /sse, /raw and /ws)
curl 'HOST:PORT/ROOM/json?poll=1&since=10m'   fetch the messages of the last ten minutes
/hooks/alertmanager/ROOM                      webhooks (also grafana, github, gitlab, slack)
/livez /readyz /healthz /metrics              health checks and metrics
/api/v1/chat                                  WebSocket protocol for bots: see docs/websocket-api.md
/api/openapi.json                             OpenAPI description of all endpoints";

/// The endpoint that a request addresses.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Route<'a> {
    Text(&'static str),
    /// The web UI's HTML document.
    WebUi,
    /// A web UI file: content type and content.
    File((&'static str, &'static str)),
    /// The WebSocket chat protocol.
    Chat,
    Json(&'static str),
    Options,
    Status(PendingResponse),
    Metrics,
    /// Checks whether the client may read these rooms.
    CheckAccess(&'a str),
    /// Posts a message to a room, with an optional replacement key.
    Publish(&'a str, Option<&'a str>),
    PublishJson,
    Webhook(WebhookSender, &'a str),
    Subscribe(StreamFormat, &'a str),
}

impl Route<'_> {
    /// Returns true if the route posts or reads messages.
    pub fn accesses_rooms(&self) -> bool {
        match self {
            Route::Text(_) | Route::WebUi | Route::File(_) | Route::Chat => false,
            Route::Json(_) | Route::Options | Route::Status(_) | Route::Metrics => false,
            Route::CheckAccess(_)
            | Route::Publish(..)
            | Route::PublishJson
            | Route::Webhook(..)
            | Route::Subscribe(..) => true,
        }
    }

    /// Returns true if the route needs no credentials from this client.
    pub fn is_public(&self, is_local: bool, auth: AuthMode) -> bool {
        match self {
            Route::Text(_) | Route::Json(_) | Route::Options | Route::Status(PendingResponse::Ready) => true,
            // WebSocket clients authenticate inside the protocol, like native clients.
            Route::WebUi | Route::File(_) | Route::Chat => true,
            // Monitoring needs no token, unless the cluster hides its state from unauthenticated clients.
            Route::Status(_) | Route::Metrics => is_local || auth == AuthMode::Open,
            Route::Subscribe(..) => is_local && auth != AuthMode::Closed,
            _ => is_local && auth == AuthMode::Open,
        }
    }
}

/// Routes a request as described in `openapi.json`. Any path that is not reserved is treated as a room name.
pub fn route(request: &HttpRequest) -> Result<Route<'_>, HttpError> {
    let path: Vec<&str> = request.path.iter().map(String::as_str).collect();
    let is_browser = request.header("Accept").is_some_and(|kinds| kinds.contains("text/html"));
    let not_found = || HttpError::new(404, "no_such_path", "not found: see / for a list of endpoints");
    match request.method.as_str() {
        "OPTIONS" => Ok(Route::Options),
        "GET" | "HEAD" => Ok(match path[..] {
            [] | ["cluster"] if is_browser => Route::WebUi,
            [] => Route::Text(HOME),
            ["worker.js"] => Route::File(assets::WORKER),
            ["app", ref path @ ..] if assets::file(&path.join("/")).is_some() => {
                Route::File(assets::file(&path.join("/")).unwrap_or_default())
            }
            ["api", "v1", "chat"] => Route::Chat,
            ["livez"] => Route::Text(OK),
            ["readyz"] => Route::Status(PendingResponse::Ready),
            ["healthz"] => Route::Status(PendingResponse::Health),
            ["metrics"] => Route::Metrics,
            ["v1", "health"] => Route::Status(PendingResponse::Healthy),
            ["api", "openapi.json"] => Route::Json(OPENAPI),
            [rooms, "json"] => Route::Subscribe(StreamFormat::Json, rooms),
            [rooms, "sse"] => Route::Subscribe(StreamFormat::Sse, rooms),
            [rooms, "raw"] => Route::Subscribe(StreamFormat::Raw, rooms),
            [rooms, "ws"] => Route::Subscribe(StreamFormat::Socket, rooms),
            [rooms, "auth"] => Route::CheckAccess(rooms),
            [room, "publish" | "send" | "trigger"] if request.method == "GET" => {
                // Reject browsers. Otherwise any website could embed this URL as an image and post through its
                // visitors' browsers.
                if request.header("User-Agent").is_some_and(|agent| agent.starts_with("Mozilla/")) {
                    return Err(HttpError::new(403, "foreign_page", "browsers cannot post with GET: use POST"));
                }
                Route::Publish(room, None)
            }
            [_] if is_browser => Route::WebUi,
            [_] => Route::Text(HOME),
            _ => return Err(not_found()),
        }),
        "POST" | "PUT" => Ok(match path[..] {
            [] => Route::PublishJson,
            ["hooks", sender, room] => {
                let found = WebhookSender::ALL.into_iter().find(|known| known.name() == sender);
                let found = found.ok_or_else(|| {
                    let known = WebhookSender::ALL.map(WebhookSender::name).join(", ");
                    HttpError::new(404, "no_such_hook", &format!("unknown webhook \"{sender}\"; supported: {known}"))
                })?;
                Route::Webhook(found, room)
            }
            ["hooks", ..] => {
                return Err(HttpError::new(404, "no_room", "specify a sender and a room: /hooks/alertmanager/ROOM"));
            }
            ["livez" | "readyz" | "healthz" | "metrics" | "api" | "v1", ..] => return Err(not_found()),
            [room] => Route::Publish(room, None),
            [room, key] => Route::Publish(room, Some(key)),
            [_, _, "clear" | "read"] => return Err(delete_unsupported()),
            _ => return Err(not_found()),
        }),
        "DELETE" => Err(delete_unsupported()),
        _ => Err(HttpError::new(405, "bad_method", &format!("method not allowed: use {METHODS}"))),
    }
}

fn delete_unsupported() -> HttpError {
    HttpError::new(
        501,
        "not_offered",
        "deleting messages over HTTP is not supported: to replace a message, post another with the same key",
    )
}
