//! Token authentication for HTTP. Local clients need no token for anything that guests may do. All other requests need
//! a cluster token or an account token. Clients differ in where they can send a token, so several headers and query
//! parameters are accepted.

use base64::Engine;
use base64::engine::general_purpose::{STANDARD_NO_PAD, URL_SAFE_NO_PAD};
use hmac::{Hmac, KeyInit, Mac};
use sha2::{Digest, Sha256};

use crate::config::Secret;
use crate::model::KeySecret;
use crate::protocol::http::{HttpError, HttpRequest};
use crate::types::Origin;

pub(in crate::protocol::http) const SIGNATURE: &str = "X-Hub-Signature-256";

/// What ntfy's tokens start with. Some of its clients insist on that, so any token may be sent with this prefix.
const NTFY_PREFIX: &str = "tk_";

pub(super) const PASSWORD_REFUSED: &str = "the password is not a valid token, and the HTTP API accepts no account \
    passwords: create a token with `syncnet token new` or in the web UI, and send it as the password";

/// The cluster's tokens.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Tokens(pub Vec<Secret>);

/// Identifies a cluster token by its hash, which can be compared without leaking the token through timing.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(in crate::protocol::http) struct TokenId([u8; 32]);

impl TokenId {
    fn of(token: &[u8]) -> TokenId {
        TokenId(Sha256::new().chain_update(b"syncnet cluster token").chain_update(token).finalize().into())
    }

    pub fn origin(self) -> Origin {
        Origin::of_cluster_token(u64::from_le_bytes(std::array::from_fn(|n| self.0[n])))
    }
}

/// The places in a request where a token is accepted.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(in crate::protocol::http) enum TokenSources {
    All,
    /// Only places that the sender must have filled in itself. This excludes Basic authentication, which a browser
    /// remembers and adds to the requests of any site.
    Explicit,
}

impl Tokens {
    /// Checks that the request has a cluster token.
    ///
    /// # Errors
    /// Fails if the token is missing or unknown.
    pub fn check(&self, request: &HttpRequest) -> Result<(), HttpError> {
        self.find(request, TokenSources::All).map(|_| ()).ok_or_else(|| self.rejection(request))
    }

    /// Returns the ID of the cluster token that the request contains, or that was used to sign its body.
    pub(in crate::protocol::http) fn find(&self, request: &HttpRequest, sources: TokenSources) -> Option<TokenId> {
        let candidates: Vec<TokenId> =
            candidates(request, sources).iter().map(|token| TokenId::of(token.as_bytes())).collect();
        let presented = self.0.iter().map(|token| TokenId::of(&token.0)).find(|id| candidates.contains(id));
        if presented.is_some() || request.unread_body.is_some() || !self.may_have_signed(request) {
            return presented;
        }
        let mut check = SignatureCheck::new(self);
        check.update(&request.body);
        check.signer(request)
    }

    /// Returns whether the request has a signature that is worth verifying.
    pub(super) fn may_have_signed(&self, request: &HttpRequest) -> bool {
        !self.0.is_empty() && signature(request).is_some()
    }

    pub(in crate::protocol::http) fn contains(&self, id: TokenId) -> bool {
        self.0.iter().any(|token| TokenId::of(&token.0) == id)
    }

    /// Returns the response to a request without a valid token.
    pub(in crate::protocol::http) fn rejection(&self, request: &HttpRequest) -> HttpError {
        let text = if request.header(SIGNATURE).is_some() {
            "the signature matches no cluster token. An account token cannot be the webhook secret, because the servers \
             store only its hash: append `?token=TOKEN` to the webhook URL instead"
        } else if has_password(request) {
            PASSWORD_REFUSED
        } else if self.0.is_empty() {
            "authentication required: use an account token (`syncnet token new`), or set `token_file` in the [http] \
             section of the server configuration and use a cluster token"
        } else {
            "authentication required: send an account token or cluster token as `Authorization: Bearer TOKEN`, as the \
             password with any username, or, for GitHub, as `?token=TOKEN` in the URL"
        };
        HttpError::new(401, if self.0.is_empty() { "no_tokens" } else { "no_token" }, text)
    }

    /// Removes the cluster tokens, and anything that looks like an account token, from a text.
    pub(in crate::protocol::http) fn redact(&self, text: &str) -> String {
        const REDACTED: &str = "[token]";
        let tokens = self.0.iter().filter_map(|token| str::from_utf8(&token.0).ok());
        let text = tokens.fold(text.to_string(), |text, token| text.replace(token, REDACTED));
        let is_separator = |c: char| !c.is_ascii_alphanumeric() && !matches!(c, '_' | '-');
        let mut redacted = String::new();
        for piece in text.split_inclusive(is_separator) {
            let word = piece.trim_end_matches(is_separator);
            // An account token is longer than any word in an error message.
            redacted += if word.len() > size_of::<KeySecret>() { REDACTED } else { word };
            redacted += &piece[word.len()..];
        }
        redacted
    }
}

/// Returns the account key in the request, if any.
pub(in crate::protocol::http) fn key(request: &HttpRequest, sources: TokenSources) -> Option<KeySecret> {
    candidates(request, sources).iter().find_map(|token| KeySecret::from_token(token))
}

/// Returns whether the request carries a token or signature, valid or not.
pub(super) fn is_presented(request: &HttpRequest, sources: TokenSources) -> bool {
    candidates(request, sources).iter().any(|token| !token.is_empty()) || request.header(SIGNATURE).is_some()
}

/// Returns whether the request contains anything that looks like an account token. Such a request must not be served as
/// a guest, because the sender may have intended it for a private room.
pub(super) fn claims_account(request: &HttpRequest) -> bool {
    // Also detect tokens that lack the `Bearer` prefix or base64 encoding, or that are in a header or query parameter
    // used by other services.
    let headers = ["Authorization", "X-Api-Key", "X-Auth-Token", "X-Token", "Token"].map(|name| request.header(name));
    let is_credential =
        |name: &str| ["auth", "token", "api"].iter().any(|word| name.to_ascii_lowercase().contains(word));
    let query = request.query.iter().filter(|(name, _)| is_credential(name)).map(|(_, value)| value);
    candidates(request, TokenSources::All)
        .iter()
        .chain(headers.iter().flatten())
        .chain(query)
        .any(|token| KeySecret::resembles_token(token))
}

/// Returns whether the request uses Basic authentication with something that does not look like an account token.
pub(super) fn has_password(request: &HttpRequest) -> bool {
    let is_basic = |header: String| header.split_once(' ').is_some_and(|(kind, _)| kind.eq_ignore_ascii_case("basic"));
    authorization(request, TokenSources::All).is_some_and(is_basic) && !claims_account(request)
}

fn in_query(request: &HttpRequest, name: &str) -> Option<String> {
    request.query.iter().find(|(other, _)| other == name).map(|(_, value)| value.clone())
}

fn decoded(text: &str) -> Option<String> {
    let text = text.trim().trim_end_matches('=');
    let bytes = STANDARD_NO_PAD.decode(text).or_else(|_| URL_SAFE_NO_PAD.decode(text)).ok()?;
    String::from_utf8(bytes).ok()
}

/// Returns the value of the `Authorization` header.
fn authorization(request: &HttpRequest, sources: TokenSources) -> Option<String> {
    let is_bearer = |header: &str| header.split_once(' ').is_some_and(|(kind, _)| kind.eq_ignore_ascii_case("bearer"));
    let header = request.header("Authorization").filter(|header| sources == TokenSources::All || is_bearer(header));
    // ntfy clients that cannot set headers put the header value in the query string.
    header.or_else(|| decoded(&in_query(request, "auth")?))
}

/// Returns all candidate tokens in a request.
fn candidates(request: &HttpRequest, sources: TokenSources) -> Vec<String> {
    let header = authorization(request, sources);
    // Query decoding turns an unescaped `+` into a space, so change it back.
    let token = in_query(request, "token").map(|token| token.replace(' ', "+"));
    let mut candidates: Vec<String> = request.header("X-Gitlab-Token").into_iter().chain(token).collect();
    match header.as_deref().and_then(|header| header.split_once(' ')) {
        Some((kind, text)) if kind.eq_ignore_ascii_case("basic") => {
            // Try both the username and the password, because some clients only have a username field.
            candidates.extend(decoded(text).iter().flat_map(|pair| pair.splitn(2, ':')).map(str::to_string));
        }
        Some((_, token)) => candidates.push(token.trim().to_string()),
        None => {}
    }
    // A cluster token may itself have the prefix, so both forms are candidates.
    let bare = Vec::from_iter(candidates.iter().filter_map(|it| it.strip_prefix(NTFY_PREFIX)).map(str::to_string));
    candidates.extend(bare);
    candidates
}

/// Returns the request's GitHub-style webhook signature.
fn signature(request: &HttpRequest) -> Option<[u8; 32]> {
    hex::decode(request.header(SIGNATURE)?.strip_prefix("sha256=")?).ok()?.try_into().ok()
}

/// Computes the signature of a body with each cluster token.
#[derive(Clone, Debug)]
pub(in crate::protocol::http) struct SignatureCheck(Vec<(TokenId, Hmac<Sha256>)>);

impl SignatureCheck {
    pub fn new(tokens: &Tokens) -> SignatureCheck {
        let start = |token: &Secret| Some((TokenId::of(&token.0), Hmac::new_from_slice(&token.0).ok()?));
        SignatureCheck(tokens.0.iter().filter_map(start).collect())
    }

    pub fn update(&mut self, body: &[u8]) {
        self.0.iter_mut().for_each(|(_, mac)| Mac::update(mac, body));
    }

    /// Returns the token that made the request's signature.
    pub fn signer(self, request: &HttpRequest) -> Option<TokenId> {
        let signature = signature(request)?;
        self.0.into_iter().find_map(|(id, mac)| mac.verify_slice(&signature).is_ok().then_some(id))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const TOKEN: &str = "0123456789abcdef";

    fn check(headers: &[(&str, &str)], query: &[(&str, &str)]) -> Result<(), u16> {
        let request = HttpRequest {
            headers: headers.iter().map(|(name, value)| (name.to_string(), value.as_bytes().to_vec())).collect(),
            query: query.iter().map(|(name, value)| (name.to_string(), value.to_string())).collect(),
            body: b"hello".to_vec(),
            ..HttpRequest::default()
        };
        let tokens = Tokens(vec![Secret(b"another, which is older".to_vec()), Secret(TOKEN.into())]);
        tokens.check(&request).map_err(|rejection| rejection.status)
    }

    #[test]
    fn accepts_a_token_in_every_supported_place() {
        let basic = |pair: &str| format!("Basic {}", base64::engine::general_purpose::STANDARD.encode(pair));
        for header in [format!("Bearer {TOKEN}"), basic(&format!("ann:{TOKEN}")), basic(&format!("{TOKEN}:"))] {
            assert_eq!(check(&[("Authorization", &header)], &[]), Ok(()), "{header}");
            assert_eq!(check(&[], &[("auth", &URL_SAFE_NO_PAD.encode(&header))]), Ok(()), "{header}");
        }
        assert_eq!(check(&[("X-Gitlab-Token", TOKEN)], &[]), Ok(()));
        assert_eq!(check(&[], &[("token", TOKEN)]), Ok(()));
    }

    #[test]
    fn rejects_invalid_tokens_with_a_hint() {
        let signature = |digits: &str| format!("sha256={digits}");
        for header in [
            ("Authorization", "Bearer 0123456789abcdeF"),
            ("Authorization", "Basic ?"),
            ("Authorization", "x"),
            ("X-Hub-Signature-256", &signature(&"0".repeat(64))),
            ("X-Hub-Signature-256", &signature(&"é".repeat(32))),
        ] {
            assert_eq!(check(&[header], &[]), Err(401), "{header:?}");
        }
        let rejection = Tokens::default().check(&HttpRequest::default()).unwrap_err();
        assert_eq!((rejection.status, &*rejection.code), (401, "no_tokens"));
        assert!(rejection.text.contains("token_file"), "{rejection:?}");
    }

    #[test]
    fn any_token_may_have_the_prefix_of_ntfy() {
        assert_eq!(check(&[("Authorization", &format!("Bearer tk_{TOKEN}"))], &[]), Ok(()));
        assert_eq!(check(&[("Authorization", "Bearer tk_")], &[]), Err(401));
        let secret = KeySecret([7; 32]);
        let query = vec![("token".to_string(), format!("tk_{}", secret.token()))];
        assert_eq!(key(&HttpRequest { query, ..HttpRequest::default() }, TokenSources::Explicit), Some(secret));
    }

    #[test]
    fn accepts_a_signed_body() {
        let mac = Hmac::<Sha256>::new_from_slice(TOKEN.as_bytes()).unwrap().chain_update(b"hello").finalize();
        let digits = hex::encode(mac.into_bytes());
        assert_eq!(check(&[("X-Hub-Signature-256", &format!("sha256={digits}"))], &[]), Ok(()));
    }
}
