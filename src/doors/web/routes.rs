//! Maps request paths to routes, and defines which routes need credentials.

use super::hooks::Sender;
use super::page::files;
use super::refusal::Refusal;
use super::request::Request;
use super::stream::Form;
use super::{OK, Page};
use crate::talk::Auth;

/// All supported methods.
pub const METHODS: &str = "GET, HEAD, POST, PUT, OPTIONS";

/// The OpenAPI document.
pub const DESCRIPTION: &str = include_str!("openapi.json");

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
    Page,
    /// A web UI file: content type and content.
    File((&'static str, &'static str)),
    /// The WebSocket chat protocol.
    Talk,
    Json(&'static str),
    Options,
    Status(Page),
    Figures,
    /// Checks whether the client may read these rooms.
    Login(&'a str),
    /// Posts a message to a room, with an optional replacement key.
    Publish(&'a str, Option<&'a str>),
    PublishJson,
    Hook(Sender, &'a str),
    Follow(Form, &'a str),
}

impl Route<'_> {
    /// Returns true if the route posts or reads messages.
    pub fn is_for_members(&self) -> bool {
        match self {
            Route::Text(_) | Route::Page | Route::File(_) | Route::Talk => false,
            Route::Json(_) | Route::Options | Route::Status(_) | Route::Figures => false,
            Route::Login(_) | Route::Publish(..) | Route::PublishJson | Route::Hook(..) | Route::Follow(..) => true,
        }
    }

    /// Returns true if the route needs no credentials from this client.
    pub fn is_for(&self, is_near: bool, auth: Auth) -> bool {
        match self {
            Route::Text(_) | Route::Json(_) | Route::Options | Route::Status(Page::Ready) => true,
            // WebSocket clients authenticate inside the protocol, like native clients.
            Route::Page | Route::File(_) | Route::Talk => true,
            // Monitoring needs no token, unless the cluster hides its state from unauthenticated clients.
            Route::Status(_) | Route::Figures => is_near || auth == Auth::Open,
            Route::Follow(..) => is_near && auth != Auth::Closed,
            _ => is_near && auth == Auth::Open,
        }
    }
}

/// Routes a request as described in `openapi.json`. Any path that is not reserved names a room.
pub fn route(request: &Request) -> Result<Route<'_>, Refusal> {
    let path: Vec<&str> = request.path.iter().map(String::as_str).collect();
    let is_browser = request.header("Accept").is_some_and(|kinds| kinds.contains("text/html"));
    let nothing = || Refusal::new(404, "no_such_path", "not found: see / for a list of endpoints");
    match request.method.as_str() {
        "OPTIONS" => Ok(Route::Options),
        "GET" | "HEAD" => Ok(match path[..] {
            [] | ["cluster"] if is_browser => Route::Page,
            [] => Route::Text(HOME),
            ["worker.js"] => Route::File(files::WORKER),
            ["app", ref path @ ..] if files::file(&path.join("/")).is_some() => {
                Route::File(files::file(&path.join("/")).unwrap_or_default())
            }
            ["api", "v1", "chat"] => Route::Talk,
            ["livez"] => Route::Text(OK),
            ["readyz"] => Route::Status(Page::Ready),
            ["healthz"] => Route::Status(Page::Health),
            ["metrics"] => Route::Figures,
            ["v1", "health"] => Route::Status(Page::Healthy),
            ["api", "openapi.json"] => Route::Json(DESCRIPTION),
            [rooms, "json"] => Route::Follow(Form::Json, rooms),
            [rooms, "sse"] => Route::Follow(Form::Sse, rooms),
            [rooms, "raw"] => Route::Follow(Form::Raw, rooms),
            [rooms, "ws"] => Route::Follow(Form::Socket, rooms),
            [rooms, "auth"] => Route::Login(rooms),
            [room, "publish" | "send" | "trigger"] if request.method == "GET" => {
                // Otherwise an image on any website could post through its visitors' browsers.
                if request.header("User-Agent").is_some_and(|agent| agent.starts_with("Mozilla/")) {
                    return Err(Refusal::new(403, "foreign_page", "browsers cannot post with GET: use POST"));
                }
                Route::Publish(room, None)
            }
            [_] if is_browser => Route::Page,
            [_] => Route::Text(HOME),
            _ => return Err(nothing()),
        }),
        "POST" | "PUT" => Ok(match path[..] {
            [] => Route::PublishJson,
            ["hooks", sender, room] => {
                let found = Sender::ALL.into_iter().find(|known| known.name() == sender);
                let found = found.ok_or_else(|| {
                    let known = Sender::ALL.map(Sender::name).join(", ");
                    Refusal::new(404, "no_such_hook", &format!("unknown webhook \"{sender}\"; supported: {known}"))
                })?;
                Route::Hook(found, room)
            }
            ["hooks", ..] => {
                return Err(Refusal::new(404, "no_room", "specify a sender and a room: /hooks/alertmanager/ROOM"));
            }
            ["livez" | "readyz" | "healthz" | "metrics" | "api" | "v1", ..] => return Err(nothing()),
            [room] => Route::Publish(room, None),
            [room, key] => Route::Publish(room, Some(key)),
            [_, _, "clear" | "read"] => return Err(kept()),
            _ => return Err(nothing()),
        }),
        "DELETE" => Err(kept()),
        _ => Err(Refusal::new(405, "bad_method", &format!("method not allowed: use {METHODS}"))),
    }
}

fn kept() -> Refusal {
    Refusal::new(
        501,
        "not_offered",
        "deleting messages over HTTP is not supported: to replace a message, post another with the same key",
    )
}
