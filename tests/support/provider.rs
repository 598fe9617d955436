//! A mock of an OpenID provider on loopback. It follows the specification, except where a test overrides a response.

use std::collections::BTreeMap;
use std::fs;
use std::io::{BufRead, BufReader, Read, Write};
use std::net::TcpListener;
use std::os::unix::fs::PermissionsExt;
use std::sync::{Arc, Mutex, MutexGuard};

use base64::Engine;
use base64::engine::general_purpose::{STANDARD, URL_SAFE_NO_PAD};
use ring::signature::{Ed25519KeyPair, KeyPair};
use rustls::{ServerConfig, ServerConnection, StreamOwned};
use serde_json::{Value, json};
use sha2::{Digest, Sha256};

use super::cluster::Cluster;

pub const CLIENT_SECRET: &str = "the+client/secret=";

type Form = BTreeMap<String, String>;

#[derive(Default)]
pub struct State {
    /// Fields to replace, or with `null` to remove, in the response of a path, or in the token's `header` or `claims`. The field
    /// `status` of a response is its HTTP status. `signer`, `key`, `secret` and `skew` replace those properties of the provider.
    /// `client_auth` is `post` or `unencoded` for a client that is not registered for standard HTTP Basic. `signed_userinfo`
    /// replaces fields of a UserInfo response that is then signed.
    pub overrides: Value,
    pub requests: usize,
    /// The `prompt` of the latest authorization request.
    pub prompt: Option<String>,
    /// The authorization request and the user's claims, by code.
    grants: BTreeMap<String, (Form, Value)>,
}

#[derive(Clone)]
pub struct Provider {
    pub issuer: String,
    certificate: String,
    state: Arc<Mutex<State>>,
}

pub fn now() -> i64 {
    jiff::Timestamp::now().as_second()
}

fn parse_form(text: &str) -> Form {
    form_urlencoded::parse(text.as_bytes()).into_owned().collect()
}

fn key_pair(number: &Value) -> Ed25519KeyPair {
    Ed25519KeyPair::from_seed_unchecked(&[number.as_u64().unwrap_or(0) as u8; 32]).unwrap()
}

impl Provider {
    pub fn start() -> Provider {
        let identity = rcgen::generate_simple_self_signed(["127.0.0.1".to_string()]).unwrap();
        #[allow(deprecated, reason = "the servers use the same provider")]
        let tls = ServerConfig::builder_with_provider(rustls::crypto::ring::default_provider().into());
        let tls = tls.with_safe_default_protocol_versions().unwrap().with_no_client_auth();
        let key = identity.signing_key.serialize_der().try_into().unwrap();
        let tls = Arc::new(tls.with_single_cert(vec![identity.cert.der().clone()], key).unwrap());
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let issuer = format!("https://{}", listener.local_addr().unwrap());
        let provider = Provider { issuer, certificate: identity.cert.pem(), state: Arc::default() };
        let shared = provider.clone();
        std::thread::spawn(move || {
            for stream in listener.incoming().flatten() {
                shared.state().requests += 1;
                shared.serve(BufReader::new(StreamOwned::new(ServerConnection::new(tls.clone()).unwrap(), stream)));
            }
        });
        provider
    }

    /// Adds the provider to the configuration of a closed cluster.
    pub fn configure(&self, cluster: &Cluster) {
        fs::write(cluster.path("oidc.crt"), &self.certificate).unwrap();
        fs::write(cluster.path("oidc.secret"), CLIENT_SECRET).unwrap();
        fs::set_permissions(cluster.path("oidc.secret"), fs::Permissions::from_mode(0o600)).unwrap();
        let section = format!(
            "[oidc]\nissuer = {:?}\nclient_id = 'chat'\nclient_secret_file = 'oidc.secret'\nca_file = 'oidc.crt'\n\
             allow = {{ groups = 'staff' }}\nadmin = {{ groups = 'admins' }}\n",
            self.issuer
        );
        fs::write(cluster.path("cluster.toml"), fs::read_to_string(cluster.path("cluster.toml")).unwrap() + &section)
            .unwrap();
    }

    /// The provider hangs while this is held.
    pub fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap()
    }

    /// Logs a user in at an authorization URL, and returns the code.
    pub fn grant(&self, url: &str, user: Value) -> String {
        let request = parse_form(url.strip_prefix(&format!("{}/authorize?", self.issuer)).unwrap());
        assert_eq!(
            ["response_type", "client_id", "scope", "code_challenge_method"].map(|it| &request[it]),
            ["code", "chat", "openid profile", "S256"]
        );
        let code = format!("code-{}", request["state"]);
        self.state().prompt = request.get("prompt").cloned();
        self.state().grants.insert(code.clone(), (request, user));
        code
    }

    fn serve(&self, mut stream: BufReader<impl Read + Write>) -> Option<()> {
        let head = Vec::from_iter((&mut stream).lines().map_while(Result::ok).take_while(|line| !line.is_empty()));
        let header = |name| head.iter().find_map(|line| line.strip_prefix(name)).unwrap_or_default();
        let (target, mut body) = (head.first()?.split(' ').nth(1)?, String::new());
        (&mut stream).take(header("content-length: ").parse().unwrap_or(0)).read_to_string(&mut body).ok()?;
        let ((path, form), mut state) = (target.split_once('?').unwrap_or((target, &body)), self.state());
        let (form, at) = (parse_form(form), |path| format!("{}/{path}", self.issuer));
        let (name, response) = match path {
            "/.well-known/openid-configuration" => (
                "discovery",
                json!({
                    "issuer": self.issuer, "authorization_endpoint": at("authorize"), "token_endpoint": at("token"),
                    "jwks_uri": at("keys"), "userinfo_endpoint": at("userinfo"), "authorization_response_iss_parameter_supported": true,
                }),
            ),
            "/keys" => {
                let x = URL_SAFE_NO_PAD.encode(key_pair(&state.overrides["key"]).public_key());
                ("keys", json!({"keys": [{"kty": "new"}, {"kty": "OKP", "crv": "Ed25519", "kid": "one", "x": x}]}))
            }
            "/authorize" => (
                "authorize",
                json!({"status": 302, "location": format!("{}?error=login_required", form["redirect_uri"])}),
            ),
            "/token" => ("token", state.redeem(&self.issuer, header("authorization: Basic "), &form)),
            _ => ("userinfo", serde_json::from_slice(&hex::decode(header("authorization: Bearer ")).ok()?).ok()?),
        };
        let response = state.overridden(name, response);
        let date = jiff::Timestamp::from_second(now() + state.overrides["skew"].as_i64().unwrap_or(0)).ok()?;
        let (status, location) =
            (response["status"].as_u64().unwrap_or(200), response["location"].as_str().unwrap_or("/"));
        let (media_type, body) = if name == "userinfo" && state.overrides["signed_userinfo"].is_object() {
            let mut claims = response.clone();
            (claims["iss"], claims["aud"]) = (self.issuer.clone().into(), "chat".into());
            let claims = state.overridden("signed_userinfo", claims);
            ("application/jwt; charset=utf-8", state.sign(&claims, &claims["signer"]))
        } else {
            ("application/json", response.to_string())
        };
        let date = date.strftime("%a, %d %b %Y %T GMT");
        let head = format!("HTTP/1.1 {status} X\r\nDate: {date}\r\nLocation: {location}\r\nConnection: close\r\n");
        let head = format!("{head}Content-Type: {media_type}\r\n");
        stream.get_mut().write_all(format!("{head}Content-Length: {}\r\n\r\n{body}", body.len()).as_bytes()).ok()?;
        stream.get_mut().flush().ok()
    }
}

impl State {
    pub fn overridden(&self, name: &str, mut value: Value) -> Value {
        let fields = value.as_object_mut().unwrap();
        fields.extend(self.overrides[name].as_object().cloned().unwrap_or_default());
        fields.retain(|_, value| !value.is_null());
        value
    }

    fn redeem(&mut self, issuer: &str, basic: &str, form: &Form) -> Value {
        let secret = self.overrides["secret"].as_str().unwrap_or(CLIENT_SECRET);
        let encoded = String::from_iter(form_urlencoded::byte_serialize(secret.as_bytes()));
        let is_client = match self.overrides["client_auth"].as_str() {
            None => basic == STANDARD.encode(format!("chat:{encoded}")),
            Some("unencoded") => basic == STANDARD.encode(format!("chat:{secret}")),
            Some(_) => basic.is_empty() && form["client_id"] == "chat" && form["client_secret"] == secret,
        };
        // Any attempt uses the code up.
        let grant = self.grants.remove(&form["code"]);
        if !is_client {
            return json!({"status": 401, "error": "invalid_client"});
        }
        let challenge = URL_SAFE_NO_PAD.encode(Sha256::digest(&form["code_verifier"]));
        let is_own = |it: &Form| it["code_challenge"] == challenge && it["redirect_uri"] == form["redirect_uri"];
        let Some((request, user)) = grant.filter(|(request, _)| is_own(request)) else {
            return json!({"status": 400, "error": "invalid_grant"});
        };
        let claims = json!({"iss": issuer, "sub": user["sub"], "aud": "chat", "nonce": request["nonce"], "iat": now(), "exp": now() + 60});
        let id_token = self.sign(&self.overridden("claims", claims), &self.overrides["signer"]);
        json!({"id_token": id_token, "access_token": hex::encode(user.to_string()), "token_type": "Bearer"})
    }

    fn sign(&self, claims: &Value, signer: &Value) -> String {
        let header = self.overridden("header", json!({"alg": "EdDSA", "kid": "one"}));
        let message = [&header, claims].map(|part| URL_SAFE_NO_PAD.encode(part.to_string())).join(".");
        format!("{message}.{}", URL_SAFE_NO_PAD.encode(key_pair(signer).sign(message.as_bytes())))
    }
}
