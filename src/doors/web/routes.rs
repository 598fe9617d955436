//! Where the path of a request leads, and who may go there without a key.

use super::hooks::Sender;
use super::page::files;
use super::refusal::Refusal;
use super::request::Request;
use super::stream::Form;
use super::{OK, Page};
use crate::talk::Auth;

/// All that is answered anywhere.
pub const METHODS: &str = "GET, HEAD, POST, PUT, OPTIONS";

/// The description of all paths for programs.
pub const DESCRIPTION: &str = include_str!("openapi.json");

pub const HOME: &str = "\
This is SyncNet, a chat for people and programs.

curl -d 'backup done' HOST:PORT/ROOM          says something in a room
curl HOST:PORT/ROOM/json                      follows the room; /sse, /raw and /ws do, too
curl 'HOST:PORT/ROOM/json?poll=1&since=10m'   what was said in the last ten minutes
/hooks/alertmanager/ROOM                      for alerts; also grafana, github, gitlab, slack
/livez /readyz /healthz /metrics              for monitoring
/api/v1/chat                                  the page's protocol, for bots: man 7 syncnet-protocol
/api/openapi.json                             all of it, for programs";

/// Where a request leads.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Route<'a> {
    Text(&'static str),
    /// The document of the page.
    Page,
    /// One of its files: type and bytes.
    File((&'static str, &'static str)),
    /// The page's own protocol.
    Talk,
    Json(&'static str),
    Options,
    Status(Page),
    Figures,
    /// Whether the client may read these rooms.
    Login(&'a str),
    /// A message in the path's room, with the path's key.
    Publish(&'a str, Option<&'a str>),
    PublishJson,
    Hook(Sender, &'a str),
    Follow(Form, &'a str),
}

impl Route<'_> {
    /// Whether it posts or reads.
    pub fn is_for_members(&self) -> bool {
        match self {
            Route::Text(_) | Route::Page | Route::File(_) | Route::Talk => false,
            Route::Json(_) | Route::Options | Route::Status(_) | Route::Figures => false,
            Route::Login(_) | Route::Publish(..) | Route::PublishJson | Route::Hook(..) | Route::Follow(..) => true,
        }
    }

    /// Whether it is for everybody who asks from there.
    pub fn is_for(&self, is_near: bool, auth: Auth) -> bool {
        match self {
            Route::Text(_) | Route::Json(_) | Route::Options | Route::Status(Page::Ready) => true,
            // Who talks there has the rights of who talks the native protocol, and the same is asked of them.
            Route::Page | Route::File(_) | Route::Talk => true,
            // Whoever watches over servers needs no token, unless strangers are to learn nothing.
            Route::Status(_) | Route::Figures => is_near || auth == Auth::Open,
            Route::Follow(..) => is_near && auth != Auth::Closed,
            _ => is_near && auth == Auth::Open,
        }
    }
}

/// All paths, as `openapi.json` describes them. What isn't one is a room.
pub fn route(request: &Request) -> Result<Route<'_>, Refusal> {
    let path: Vec<&str> = request.path.iter().map(String::as_str).collect();
    let is_browser = request.header("Accept").is_some_and(|kinds| kinds.contains("text/html"));
    let nothing = || Refusal::new(404, "no_such_path", "nothing is here; / says what is where");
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
                // A picture in any page would post through whoever looks at it.
                if request.header("User-Agent").is_some_and(|agent| agent.starts_with("Mozilla/")) {
                    return Err(Refusal::new(403, "foreign_page", "a browser may not post by a link; use POST"));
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
                    Refusal::new(404, "no_such_hook", &format!("no hook is called \"{sender}\"; there are {known}"))
                })?;
                Route::Hook(found, room)
            }
            ["hooks", ..] => {
                return Err(Refusal::new(404, "no_room", "name a sender and a room: /hooks/alertmanager/ROOM"));
            }
            ["livez" | "readyz" | "healthz" | "metrics" | "api" | "v1", ..] => return Err(nothing()),
            [room] => Route::Publish(room, None),
            [room, key] => Route::Publish(room, Some(key)),
            [_, _, "clear" | "read"] => return Err(kept()),
            _ => return Err(nothing()),
        }),
        "DELETE" => Err(kept()),
        _ => Err(Refusal::new(405, "bad_method", &format!("here is only {METHODS}"))),
    }
}

fn kept() -> Refusal {
    Refusal::new(
        501,
        "not_offered",
        "messages aren't deleted over HTTP; post another with the same key in the place of one",
    )
}
