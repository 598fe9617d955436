//! The `[oidc]` section: the identity provider, and who may log in through it.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use serde::Deserialize;
use sha2::{Digest, Sha256};
use toml::Spanned;

use super::{ConfigError, Invalid, PublicUrl, Secret, secret};
use crate::limits;
use crate::model::AuthMode;
use crate::util::text::shell;
use crate::util::text::truncate::shorten;

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(crate) struct OidcConfig {
    /// Exactly as the provider spells it.
    pub issuer: String,
    pub host: String,
    pub client_id: String,
    client_secret_file: PathBuf,
    /// Empty until the file is loaded.
    pub client_secret: Secret,
    ca_file: Option<PathBuf>,
    pub ca_certificates: Vec<Vec<u8>>,
    /// Separated by spaces, and including `openid`.
    pub scopes: String,
    pub subject_claim: String,
    pub name_claim: String,
    pub allow: ClaimRule,
    /// Without it, logins leave roles unchanged.
    pub admin: Option<ClaimRule>,
}

/// Matches the users whose claim has one of the values.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(crate) struct ClaimRule {
    pub claim: String,
    pub values: Vec<String>,
}

type RawRule = Spanned<BTreeMap<String, toml::Value>>;

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct RawOidc {
    issuer: Spanned<String>,
    client_id: Spanned<String>,
    client_secret_file: PathBuf,
    ca_file: Option<PathBuf>,
    scopes: Option<Vec<String>>,
    subject_claim: Option<Spanned<String>>,
    name_claim: Option<Spanned<String>>,
    allow: RawRule,
    admin: Option<RawRule>,
}

impl RawOidc {
    pub fn validate(self, auth: AuthMode, resolve_path: impl Fn(PathBuf) -> PathBuf) -> Result<OidcConfig, Invalid> {
        if auth != AuthMode::Closed {
            let text = "[oidc] needs auth = \"closed\" in [chat], or users could enter without the provider";
            return Err((self.issuer.span(), text.to_string()));
        }
        let issuer = word("issuer", &self.issuer)?;
        let host =
            host_of(&issuer).map_err(|problem| (self.issuer.span(), format!("issuer = {issuer:?} {problem}")))?;
        let subject_claim = match &self.subject_claim {
            Some(raw) if !["sub", "oid"].contains(&raw.get_ref().trim()) => {
                let text =
                    "subject_claim must be \"sub\", or \"oid\" for Entra ID; other claims can pass to another user";
                return Err((raw.span(), text.to_string()));
            }
            raw => raw.as_ref().map_or("sub", |raw| raw.get_ref().trim()).to_string(),
        };
        let scopes = self.scopes.map_or("profile".to_string(), |scopes| scopes.join(" "));
        let scopes = ["openid"].into_iter().chain(scopes.split_whitespace().filter(|scope| *scope != "openid"));
        Ok(OidcConfig {
            issuer,
            host,
            client_id: word("client_id", &self.client_id)?,
            client_secret_file: resolve_path(self.client_secret_file),
            client_secret: Secret(Vec::new()),
            ca_file: self.ca_file.map(resolve_path),
            ca_certificates: Vec::new(),
            scopes: Vec::from_iter(scopes).join(" "),
            subject_claim,
            name_claim: self.name_claim.map_or(Ok("preferred_username".to_string()), |raw| word("name_claim", &raw))?,
            allow: rule("allow", &self.allow)?,
            admin: self.admin.map(|raw| rule("admin", &raw)).transpose()?,
        })
    }
}

fn word(key: &str, raw: &Spanned<String>) -> Result<String, Invalid> {
    let (text, max) = (raw.get_ref().trim(), limits::EXTERNAL_ID_BYTES_MAX);
    if !(1..=max).contains(&text.len()) || text.contains(char::is_control) {
        return Err((raw.span(), format!("{key} must be one line of 1 to {max} bytes")));
    }
    Ok(text.to_string())
}

/// Returns the host of an issuer. The error completes a sentence about it.
fn host_of(issuer: &str) -> Result<String, &'static str> {
    let rest = issuer.strip_prefix("https://").ok_or("must start with https://")?;
    if rest.contains("/.well-known") {
        return Err("must end before /.well-known");
    }
    if rest.contains(['?', '#', ' ']) {
        return Err("must not have a query, a fragment or a space");
    }
    let url: PublicUrl = format!("https://{}", rest.split('/').next().unwrap_or_default()).parse()?;
    Ok(url.host().to_string())
}

fn rule(key: &str, raw: &RawRule) -> Result<ClaimRule, Invalid> {
    let parse = |(claim, value): (&String, &toml::Value)| {
        let listed = value.as_array().map_or(std::slice::from_ref(value), Vec::as_slice);
        let values = listed.iter().map(|it| it.as_str().filter(|text| !text.is_empty()).map(str::to_string));
        let values = values.collect::<Option<Vec<_>>>().filter(|values| !values.is_empty())?;
        Some(ClaimRule { claim: claim.clone(), values })
    };
    raw.get_ref().first_key_value().filter(|_| raw.get_ref().len() == 1).and_then(parse).ok_or_else(|| {
        let usage = format!("{key} = {{ groups = [\"staff\", \"ops\"] }}");
        (
            raw.span(),
            format!("{key} must have one claim with quoted values, as in {usage}; quote a claim that has a dot"),
        )
    })
}

/// The values of `[oidc]` that all servers must share, by key. It is empty without that section.
pub(crate) type SignOnRules = BTreeMap<String, String>;

impl ClaimRule {
    /// Formats it in a way that does not depend on the order of its values.
    fn describe(&self) -> String {
        format!("{} = {:?}", self.claim, Vec::from_iter(BTreeSet::from_iter(&self.values)))
    }
}

impl OidcConfig {
    /// Returns its values other than the files.
    pub fn rules(&self) -> SignOnRules {
        let scopes = Vec::from_iter(BTreeSet::from_iter(self.scopes.split(' '))).join(" ");
        let values = [
            ("issuer", self.issuer.clone()),
            ("client_id", self.client_id.clone()),
            ("scopes", scopes),
            ("subject_claim", self.subject_claim.clone()),
            ("name_claim", self.name_claim.clone()),
            ("allow", self.allow.describe()),
            ("admin", self.admin.as_ref().map_or("none".to_string(), ClaimRule::describe)),
        ];
        let bounded = |value: String| match shorten(&value, limits::SIGN_ON_RULE_BYTES_MAX) {
            short if short == value => value,
            short => format!("{short} (hash {})", hex::encode(&Sha256::digest(&value)[..8])),
        };
        values.into_iter().map(|(key, value)| (format!("oidc.{key}"), bounded(value))).collect()
    }

    /// Returns the files that the section names, each with whether it is secret.
    pub fn files(&self) -> impl Iterator<Item = (&Path, bool)> {
        [(&*self.client_secret_file, true)].into_iter().chain(self.ca_file.as_deref().map(|file| (file, false)))
    }

    pub(super) fn load_files(&mut self, cluster_secrets: &[Secret]) -> Result<(), ConfigError> {
        if let Some(file) = &self.ca_file {
            let error = |text| ConfigError { file: file.clone(), line: None, text };
            self.ca_certificates = crate::tls::read_ca_certificates(file).map_err(error)?;
        }
        let file = &self.client_secret_file;
        let hint = format!("put the provider's client secret into {}, and copy it to every server", shell::quote(file));
        self.client_secret = secret::load(file, &hint, |text| {
            if secret::secrets(text).is_ok_and(|found| found.iter().any(|it| cluster_secrets.contains(it))) {
                return Err("the cluster secret must not be sent to the provider".to_string());
            }
            secret::credential(text)
        })?;
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const VALID: &str = "cluster.name = 'x'\nchat.auth = 'closed'\n\
        server = [{ id = 'a', ring_position = 0, host = '::1', client_port = 1, heartbeat_port = 2, peer_port = 3 }]\n\
        [oidc]\nissuer = ' https://ID.example:8443/realms/x/'\nclient_id = 'chat'\nclient_secret_file = 's'\n\
        scopes = ['groups openid', 'email']\nallow = { groups = 'staff' }\n";

    #[test]
    fn the_issuer_keeps_its_spelling_and_the_scopes_start_with_openid() {
        let oidc = crate::config::parse(VALID, Path::new("")).unwrap().config.local.oidc.unwrap();
        assert_eq!(
            [oidc.issuer, oidc.host, oidc.scopes],
            ["https://ID.example:8443/realms/x/", "id.example", "openid groups email"]
        );
    }

    #[test]
    fn an_unsafe_or_mistyped_section_is_rejected_with_the_cause() {
        for (from, to, cause) in [
            ("'closed'", "'accounts'", "needs auth = \"closed\""),
            ("chat.auth = 'closed'", "", "needs auth = \"closed\""),
            ("https:", "http:", "must start with https://"),
            ("x/'", "x/.well-known/openid-configuration'", "must end before"),
            ("allow =", "admin =", "allow"),
            ("groups = 'staff'", "", "one claim"),
            ("'staff'", "[]", "one claim"),
            ("'staff'", "'staff', hd = 'x'", "one claim"),
            ("groups = 'staff'", "realm_access.roles = 'staff'", "has a dot"),
            ("scopes", "subject_claim = 'email'\nscopes", "another user"),
        ] {
            let error = crate::config::parse(&VALID.replace(from, to), Path::new("")).unwrap_err().text;
            assert!(error.contains(cause), "{to}: {error}");
        }
    }
}
