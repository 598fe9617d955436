//! Decides whether a request is served, and with which credential.
//!
//! The guards against CSRF and DNS rebinding reject requests that another site could have caused a browser to send. An
//! explicit valid token overrides them, because such a site does not know one. The request then has the rights of that
//! token only.

mod hosts;
mod proxy;
mod source;
mod tokens;

pub use hosts::AllowedHosts;
pub(super) use proxy::{check_path, is_sent_to, sub_path_url};
pub(super) use source::NoGate;
pub(crate) use source::{Gate, RequestSource};
pub use tokens::Tokens;
pub(super) use tokens::{SIGNATURE, SignatureCheck};

use super::{HttpAccess, HttpError, HttpRequest, Outgoing, Responder, Route};
use crate::model::{
    AccountRequest, AccountResponse, AuthMode, ErrorCode, INVALID_TOKEN, KeySecret, Request, Response, is_bot,
};
use crate::protocol::ClientMessage;
use crate::types::Origin;
use tokens::{TokenId, TokenSources};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Credential {
    /// No credential was needed, because the route is public or the client is local.
    None,
    ClusterToken(TokenId),
    /// An account key, which the node verifies.
    Key,
    /// The signature of a body that has not been read yet.
    UnverifiedSignature,
}

/// A request that is served, provided that the node accepts its `key`.
pub(super) struct Admitted<'a> {
    pub route: Route<'a>,
    pub origin: Origin,
    pub credential: Credential,
    pub key: Option<KeySecret>,
    /// The error of the guard that the token overrides, if any.
    pub guard: Option<HttpError>,
}

/// Checks a request. An error in its `route` is reported only to clients that pass the guards.
pub(super) fn admit<'a>(
    request: &HttpRequest,
    route: Result<Route<'a>, HttpError>,
    source: &RequestSource,
    (access, auth): (&HttpAccess, AuthMode),
    gate: &mut dyn Gate,
) -> Result<Admitted<'a>, HttpError> {
    gate.admit(source)?;
    if gate.requires_host() && request.is_modern && request.header("Host").is_none() {
        return Err(HttpError::new(400, "bad_host", "an HTTP/1.1 request must have a Host header"));
    }
    let (route, guard) = match (route, access.names.check(request)) {
        // The link is an explicit credential, and its form posts without an origin.
        (Ok(route @ Route::TakeLink(_)), _) => (route, None),
        // A token in the handshake would not limit what a WebSocket of the web UI can do afterward.
        (Ok(route), Err(guard)) if !route.is_web_ui() => (route, Some(guard)),
        (_, Err(error)) | (Err(error), _) => return Err(error),
        (Ok(route), Ok(())) => {
            let guard = check_publish_by_get(request, &route).err();
            (route, guard)
        }
    };
    let encoding = request.header("Content-Encoding").unwrap_or_default();
    if !encoding.is_empty() && !encoding.eq_ignore_ascii_case("identity") {
        return Err(HttpError::new(415, "compressed", "compressed bodies are not supported: disable compression"));
    }
    if route.is_web_ui() && !access.serves_web_ui(source) {
        let text = "the web UI is only available on the server's own machine: to allow remote browsers, set \
                    `remote_page = true` in the [http] section of the server configuration";
        return Err(HttpError::new(403, "local_page", text));
    }
    let is_open = guard.is_none() && route.is_public(source.is_local, auth);
    // Without a cluster secret, anyone can compute the operator key, and the node accepts it from `Origin(0)`.
    let origin = if guard.is_some() && source.origin == Origin(0) { Origin::UNTRUSTED_LOOPBACK } else { source.origin };
    let sources = if guard.is_some() { TokenSources::Explicit } else { TokenSources::All };
    // If the request includes a token, use it even if authentication is optional.
    let (credential, key) = if is_open && !route.depends_on_caller() {
        (Credential::None, None)
    } else if let Some(key) = tokens::key(request, sources) {
        (Credential::Key, Some(key))
    } else if route.reads_inbox() {
        if tokens::is_presented(request, sources) && access.tokens.find(request, sources).is_none() {
            gate.token_rejected(origin);
        }
        let text = "an inbox topic needs a token of its account (`syncnet token new`): send it as `Authorization: \
                    Bearer TOKEN`, or as the password with any username";
        let is_password = tokens::has_password(request) && access.tokens.find(request, sources).is_none();
        let text = if is_password { tokens::PASSWORD_REFUSED } else { text };
        return Err(guard.unwrap_or_else(|| HttpError::new(401, "no_token", text)));
    } else if let Some(id) = access.tokens.find(request, sources) {
        (Credential::ClusterToken(id), None)
    } else if is_open && !tokens::claims_account(request) && !access.tokens.may_have_signed(request) {
        (Credential::None, None)
    } else if matches!(route, Route::Webhook(..))
        && request.unread_body.is_some()
        && access.tokens.may_have_signed(request)
    {
        (Credential::UnverifiedSignature, None)
    } else if guard.is_none()
        && route.is_public(source.is_local, AuthMode::Open)
        && !tokens::claims_account(request)
        && let Some(reason) = gate.provisional_reason()
    {
        return Err(HttpError::new(503, "busy", reason));
    } else {
        if tokens::is_presented(request, sources) {
            gate.token_rejected(origin);
        }
        return Err(guard.unwrap_or_else(|| access.tokens.rejection(request)));
    };
    Ok(Admitted { route, origin, credential, key, guard })
}

/// Rejects browsers that post with GET. Otherwise any website could embed such a URL as an image and post through its
/// visitors' browsers.
fn check_publish_by_get(request: &HttpRequest, route: &Route<'_>) -> Result<(), HttpError> {
    let is_browser = || request.header("User-Agent").is_some_and(|agent| agent.starts_with("Mozilla/"));
    if matches!(&*request.method, "GET" | "HEAD")
        && matches!(route, Route::Publish(..) | Route::Ping(..))
        && is_browser()
    {
        let text = "a client whose User-Agent starts with Mozilla/ cannot post with GET: use POST, or send a \
                    valid token as `Authorization: Bearer TOKEN` or `?token=TOKEN`";
        return Err(HttpError::new(403, "foreign_page", text));
    }
    Ok(())
}

/// A request whose account key is being verified.
#[derive(Clone, Debug)]
pub(super) struct Authenticating {
    pub request: HttpRequest,
    pub responder: Responder,
    pub key: KeySecret,
    /// Whether the key has the scope `read`. Valid once the key is verified.
    pub is_read_only: bool,
    /// The error of the guard that applies unless the key is valid.
    guard: Option<HttpError>,
    /// The number of `Welcome` responses received so far. The node sends the first in reply to the hello, and the
    /// second once it has accepted the key.
    welcomes: u8,
}

impl Authenticating {
    pub fn new(request: HttpRequest, responder: Responder, key: KeySecret, guard: Option<HttpError>) -> Authenticating {
        Authenticating { request, responder, key, is_read_only: false, guard, welcomes: 0 }
    }

    /// Rejects a request that its token's scope permits in no room, before its body is parsed. The node authorizes all
    /// other requests.
    pub fn check_scope<'a>(&self, route: Route<'a>, account: &str) -> Result<Route<'a>, HttpError> {
        let is_excluded = match route {
            Route::Publish(..) | Route::PublishJson | Route::Webhook(..) | Route::Ping(..) => self.is_read_only,
            Route::HandleAlert(..)
            | Route::OnCall(_, true)
            | Route::Rotation(_)
            | Route::Override(..)
            | Route::Destinations(_) => self.is_read_only || is_bot(account),
            _ => false,
        };
        let code = ErrorCode::NotPermitted;
        if is_excluded { Err(HttpError::from_code(code, code.message())) } else { Ok(route) }
    }

    /// Records a response from the node. Returns the account's name once the key is verified.
    pub fn record<'r>(
        &mut self,
        response: &'r Response,
        outgoing: &mut Outgoing,
    ) -> Result<Option<&'r str>, HttpError> {
        match response {
            Response::Account { told: AccountResponse::Account(account), .. } => {
                self.responder.is_cross_origin = self.guard.is_some();
                return Ok(Some(&account.name));
            }
            Response::Refused { code, text, .. } => {
                // Status 401 would make a browser ask for a password on behalf of the other site.
                let guard = self.guard.take().filter(|_| *code == ErrorCode::LoginNeeded);
                let text = if *code == ErrorCode::LoginNeeded { INVALID_TOKEN } else { text };
                return Err(guard.unwrap_or_else(|| HttpError::from_code(*code, text)));
            }
            Response::Fatal { text } => return Err(HttpError::new(503, "busy", text)),
            Response::Welcome { .. } => {
                self.welcomes += 1;
                if self.welcomes == 2 {
                    let whoami = Request::Account { id: 0, once: 0, ask: AccountRequest::Whoami.into() };
                    outgoing.push_back(ClientMessage::Ask(whoami));
                }
            }
            _ => {}
        }
        Ok(None)
    }
}
