//! Maps request paths to routes, and defines which routes need credentials.

use super::assets;
use super::reply::METHODS;
use super::subscribe::StreamFormat;
use super::{HttpError, HttpRequest, OK, PendingResponse};
use crate::model::{Amendment, AuthMode, DestinationId, ErrorCode, MonitorChange};
use crate::protocol::webhooks::WebhookSender;
use crate::types::FileId;

/// The OpenAPI document.
pub const OPENAPI: &str = include_str!("openapi.json");

pub const HOME: &str = "\
SyncNet: fault-tolerant chat for people and scripts.

curl -d 'backup done' HOST:PORT/ROOM          post a message to a room
curl -T FILE 'HOST:PORT/ROOM?filename=NAME'   post a file
curl -OJ HOST:PORT/api/v1/files/ID            download a file
curl -u :TOKEN HOST:PORT/api/v1/files         list your files
curl HOST:PORT/ROOM/json                      subscribe to a room (also /sse, /raw and /ws)
curl 'HOST:PORT/ROOM/json?poll=1&since=10m'   fetch the messages of the last ten minutes
curl HOST:PORT/api/v1/alerts                  list the open alerts
curl -X POST HOST:PORT/api/v1/alerts/ROOM/N/take take an alert (also release and done)
curl 'HOST:PORT/api/v1/ping/ROOM/JOB?every=24h' report that a job has run
curl -u :TOKEN HOST:PORT/INBOX_TOPIC/json     subscribe to your inbox: see docs/use/paging.md
/hooks/alertmanager/ROOM                      webhooks (also grafana, github, gitlab, slack)
/livez /readyz /healthz /metrics              health checks and metrics
/api/v1/chat                                  WebSocket protocol for bots: see docs/reference/websocket-api.md
/api/openapi.json                             OpenAPI description of all endpoints";

/// The endpoint that a request addresses.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Route<'a> {
    Text(&'static str),
    /// The web UI's HTML document.
    WebUi,
    /// A web UI file: content type and content.
    File((&'static str, &'static str)),
    /// The web UI's service worker.
    Worker,
    Generated(&'static assets::Generated),
    /// The WebSocket chat protocol.
    Chat,
    /// Tells the web UI whether a WebSocket handshake would be admitted, which browsers do not reveal.
    ChatCheck,
    OpenApi,
    Options,
    Status(PendingResponse),
    Metrics,
    /// Describes the caller in the format of ntfy's `/v1/account`.
    Account,
    Alerts,
    /// Takes, releases or closes an alert: the room, and the alert's number or key.
    HandleAlert(&'a str, &'a str, Amendment<'static>),
    /// The token of a take link.
    TakeLink(&'a str),
    /// A job's ping: the room, the monitor and the rest of the path.
    Ping(&'a str, &'a str, Option<&'a str>),
    Monitors,
    ChangeMonitor(&'a str, &'a str, MonitorChange),
    /// Reads the users on call in a room, or changes them if the flag is set.
    OnCall(&'a str, bool),
    /// Sets or removes a room's rotation.
    Rotation(&'a str),
    /// Adds an override to a room's rotation, or removes the one with this number.
    Override(&'a str, Option<u32>),
    /// The destinations of the caller's account, with the rest of the path.
    Destinations(&'a [String]),
    /// A thread, or the pinned messages of a room.
    Messages,
    /// The files of the caller's account.
    OwnFiles,
    /// A file that is attached to a message.
    Download(FileId),
    /// Checks whether the client may read these rooms.
    CheckAccess(&'a str),
    /// Posts a message to a room, with an optional replacement key.
    Publish(&'a str, Option<&'a str>),
    PublishJson,
    Webhook(WebhookSender, &'a str),
    Subscribe(StreamFormat, &'a str),
}

impl Route<'_> {
    /// Returns the endpoint's name for the log. Paths are not logged, because room names can be private.
    pub fn name(&self) -> &'static str {
        match self {
            Route::Text(_) | Route::OpenApi | Route::Options | Route::Account => "info",
            Route::WebUi | Route::File(_) | Route::Worker | Route::Generated(_) => "web_ui",
            Route::Chat | Route::ChatCheck => "chat",
            Route::Alerts
            | Route::Monitors
            | Route::ChangeMonitor(..)
            | Route::OnCall(..)
            | Route::Rotation(_)
            | Route::Override(..) => "alerts",
            Route::HandleAlert(..) => "alerts",
            Route::TakeLink(_) => "take_link",
            Route::Destinations(_) => "destinations",
            Route::Ping(..) => "ping",
            Route::Messages => "messages",
            Route::OwnFiles | Route::Download(_) => "files",
            Route::Status(_) | Route::Metrics => "monitoring",
            Route::Publish(..) | Route::PublishJson => "publish",
            Route::Webhook(sender, _) => sender.name(),
            Route::CheckAccess(_) | Route::Subscribe(..) => "subscribe",
        }
    }

    pub fn is_web_ui(&self) -> bool {
        matches!(
            self,
            Route::WebUi | Route::File(_) | Route::Worker | Route::Generated(_) | Route::Chat | Route::ChatCheck
        )
    }

    /// Returns true if the route reads an inbox, which only a token of its account may do.
    pub fn reads_inbox(&self) -> bool {
        let (Route::CheckAccess(topics) | Route::Subscribe(_, topics)) = self else { return false };
        super::subscribe::inbox_topics(topics).next().is_some()
    }

    /// Returns true if the result depends on who the caller is.
    pub fn depends_on_caller(&self) -> bool {
        match self {
            Route::Text(_)
            | Route::WebUi
            | Route::File(_)
            | Route::Worker
            | Route::Generated(_)
            | Route::Chat
            | Route::ChatCheck => false,
            Route::OpenApi | Route::Options | Route::Status(_) | Route::Metrics | Route::TakeLink(_) => false,
            Route::Account
            | Route::Alerts
            | Route::HandleAlert(..)
            | Route::Ping(..)
            | Route::Monitors
            | Route::ChangeMonitor(..)
            | Route::OnCall(..)
            | Route::Rotation(_)
            | Route::Override(..)
            | Route::Destinations(_)
            | Route::Messages
            | Route::OwnFiles
            | Route::Download(_)
            | Route::CheckAccess(_)
            | Route::Publish(..)
            | Route::PublishJson
            | Route::Webhook(..)
            | Route::Subscribe(..) => true,
        }
    }

    /// Returns true if the route needs no credentials from this client.
    pub fn is_public(&self, is_local: bool, auth: AuthMode) -> bool {
        match self {
            Route::Text(_) | Route::OpenApi | Route::Options | Route::TakeLink(_) => true,
            Route::Status(
                PendingResponse::Ready | PendingResponse::TextIfReady(_) | PendingResponse::MethodsIfReady,
            ) => true,
            // WebSocket clients authenticate inside the protocol, like native clients.
            Route::WebUi | Route::File(_) | Route::Worker | Route::Generated(_) | Route::Chat | Route::ChatCheck => {
                true
            }
            // Monitoring needs no token, unless the cluster hides its state from unauthenticated clients.
            Route::Status(_) | Route::Metrics => is_local || auth == AuthMode::Open,
            Route::Subscribe(..)
            | Route::Account
            | Route::Alerts
            | Route::Monitors
            | Route::OnCall(_, false)
            | Route::Messages
            | Route::Download(_) => is_local && auth != AuthMode::Closed,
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
        // haproxy's health checks use OPTIONS, by default with the path `/`.
        "GET" | "HEAD" | "OPTIONS" if path == ["readyz"] => Ok(Route::Status(PendingResponse::Ready)),
        "GET" | "HEAD" | "OPTIONS" if path == ["healthz"] => Ok(Route::Status(PendingResponse::Health)),
        "GET" | "HEAD" | "OPTIONS" if path == ["v1", "health"] => Ok(Route::Status(PendingResponse::Healthy)),
        "OPTIONS" if path.len() <= 1 && path != ["livez"] => Ok(Route::Status(PendingResponse::MethodsIfReady)),
        "OPTIONS" if path == ["api", "v1", "chat"] && request.header("Origin").is_some() => Ok(Route::ChatCheck),
        "OPTIONS" => Ok(Route::Options),
        _ if path.starts_with(&["api", "v1", "destinations"]) => Ok(Route::Destinations(&request.path[3..])),
        method
            if let ["api", "v1", rest @ ..] = &path[..]
                && let Some(route) = alert_route(method, rest) =>
        {
            route
        }
        "GET" | "HEAD" => Ok(match path[..] {
            [] | ["cluster"] if is_browser => Route::WebUi,
            [] => Route::Text(HOME),
            ["worker.js"] => Route::Worker,
            ["app", name] if let Some(file) = assets::generated(name) => Route::Generated(file),
            ["app", name] if let Some(file) = assets::file(name) => Route::File(file),
            ["api", "v1", "chat"] => Route::Chat,
            ["api", "v1", "alerts"] => Route::Alerts,
            ["api", "v1", "messages"] => Route::Messages,
            ["api", "v1", "files"] => Route::OwnFiles,
            // The name is only for the client.
            ["api", "v1", "files", id] | ["api", "v1", "files", id, _] => {
                let unknown = |_| HttpError::from_code(ErrorCode::NoSuchFile, ErrorCode::NoSuchFile.message());
                Route::Download(FileId(id.parse().map_err(unknown)?))
            }
            ["livez"] => Route::Text(OK),
            ["metrics"] => Route::Metrics,
            ["v1", "account"] => Route::Account,
            ["api", "openapi.json"] => Route::OpenApi,
            [rooms, "json"] => Route::Subscribe(StreamFormat::Json, rooms),
            [rooms, "sse"] => Route::Subscribe(StreamFormat::Sse, rooms),
            [rooms, "raw"] => Route::Subscribe(StreamFormat::Raw, rooms),
            [rooms, "ws"] => Route::Subscribe(StreamFormat::Socket, rooms),
            [rooms, "auth"] => Route::CheckAccess(rooms),
            [room, "publish" | "send" | "trigger"] if request.method == "GET" => Route::Publish(room, None),
            [_] if is_browser => Route::WebUi,
            [_] => Route::Status(PendingResponse::TextIfReady(HOME)),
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
            // Such a path is more likely an incomplete webhook URL than a replacement key in the room `hooks`.
            ["hooks", _, ..] => {
                let text = "specify a sender and a room, as in /hooks/alertmanager/ROOM. To replace a message in the \
                            room \"hooks\", post to /hooks with a Sequence-ID header";
                return Err(HttpError::new(404, "no_room", text));
            }
            [room @ ("livez" | "readyz" | "healthz" | "metrics"), ..]
            | [room @ "v1", _, ..]
            | [room @ "api", "v1" | "openapi.json", ..] => {
                let text = format!(
                    "this path is reserved: to post to the room \"{room}\", send JSON with \"topic\": \"{room}\" to /"
                );
                return Err(HttpError::new(404, "no_such_path", &text));
            }
            [room] => Route::Publish(room, None),
            [room, key] => Route::Publish(room, Some(key)),
            [_, _, "clear" | "read"] => return Err(delete_unsupported()),
            _ => return Err(not_found()),
        }),
        "DELETE" => Err(delete_unsupported()),
        _ => Err(HttpError::new(405, "bad_method", "method not allowed: the header Allow lists those of this path")),
    }
}

/// Returns which of [`METHODS`] have a route at the request's path, if the response needs the header `Allow`.
pub(super) fn allowed_methods(request: &HttpRequest) -> Option<[bool; METHODS.len()]> {
    if request.method != "OPTIONS" && METHODS.contains(&&*request.method) {
        return None;
    }
    Some(METHODS.map(|method| {
        let probe = HttpRequest { method: method.to_string(), path: request.path.clone(), ..HttpRequest::default() };
        match route(&probe) {
            Ok(Route::Destinations(path)) => DestinationAction::of(method, path).is_some(),
            routed => routed.is_ok(),
        }
    }))
}

/// What a request below `/api/v1/destinations` does.
pub(super) enum DestinationAction {
    List,
    Add,
    Remove(DestinationId),
    Test(DestinationId),
}

impl DestinationAction {
    /// `path` is what follows `/api/v1/destinations`.
    pub fn of(method: &str, path: &[String]) -> Option<DestinationAction> {
        let id = |text: &str| text.parse().ok().map(DestinationId);
        match (method, path) {
            ("GET" | "HEAD", []) => Some(DestinationAction::List),
            ("POST", []) => Some(DestinationAction::Add),
            ("DELETE", [which]) => id(which).map(DestinationAction::Remove),
            ("POST", [which, action]) if action == "test" => id(which).map(DestinationAction::Test),
            _ => None,
        }
    }
}

/// Routes the paths below `/api/v1` that act on alerts, job monitors and the users on call.
fn alert_route<'a>(method: &str, path: &[&'a str]) -> Option<Result<Route<'a>, HttpError>> {
    let usage = |text: &str| Some(Err(HttpError::new(404, "no_such_path", text)));
    Some(Ok(match (method, path) {
        ("GET" | "HEAD" | "POST" | "PUT", ["ping", room, name]) => Route::Ping(room, name, None),
        ("GET" | "HEAD" | "POST" | "PUT", ["ping", room, name, suffix]) => Route::Ping(room, name, Some(suffix)),
        (_, ["ping", ..]) => return usage("send GET or POST with a room and a monitor, as in /api/v1/ping/ops/backup"),
        ("GET" | "HEAD" | "POST", ["take", token]) => Route::TakeLink(token),
        (_, ["take", ..]) => return usage("open the whole link from the page, or send POST to it"),
        ("POST" | "PUT", ["alerts", room, name, "take"]) => Route::HandleAlert(room, name, Amendment::Taken),
        ("POST" | "PUT", ["alerts", room, name, "release"]) => Route::HandleAlert(room, name, Amendment::Released),
        ("POST" | "PUT", ["alerts", room, name, "done"]) => Route::HandleAlert(room, name, Amendment::Settled),
        (_, ["alerts", _, ..]) => {
            return usage(
                "send POST with a room, an alert, and take, release or done, as in /api/v1/alerts/ops/12/take",
            );
        }
        ("GET" | "HEAD", ["monitors"]) => Route::Monitors,
        ("POST" | "PUT", ["monitors", room, name, "pause"]) => Route::ChangeMonitor(room, name, MonitorChange::Pause),
        ("POST" | "PUT", ["monitors", room, name, "resume"]) => Route::ChangeMonitor(room, name, MonitorChange::Resume),
        ("DELETE", ["monitors", room, name]) => Route::ChangeMonitor(room, name, MonitorChange::Remove),
        ("GET" | "HEAD", ["oncall", room]) => Route::OnCall(room, false),
        ("POST" | "PUT" | "DELETE", ["oncall", room]) => Route::OnCall(room, true),
        ("POST" | "PUT" | "DELETE", ["oncall", room, "rotation"]) => Route::Rotation(room),
        ("POST", ["oncall", room, "overrides"]) => Route::Override(room, None),
        ("DELETE", ["oncall", room, "overrides", number]) if let Ok(number) = number.parse() => {
            Route::Override(room, Some(number))
        }
        (_, ["oncall", ..]) => {
            return usage(
                "send GET, PUT or DELETE with a room, as in /api/v1/oncall/ops; PUT or DELETE to its /rotation; POST to its \
                 /overrides; or DELETE to its /overrides/NUMBER",
            );
        }
        _ => return None,
    }))
}

fn delete_unsupported() -> HttpError {
    HttpError::new(
        501,
        "not_offered",
        "deleting messages over HTTP is not supported: to replace a message, post another with the same key",
    )
}
