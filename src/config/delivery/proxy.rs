//! The HTTP proxy through which the servers deliver.

use std::path::PathBuf;

use toml::Spanned;

use crate::config::{ConfigError, Invalid, PublicUrl, Secret, parse_host, secret};
use crate::util::text::shell;

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(crate) struct Proxy {
    pub url: PublicUrl,
    /// The hosts that are contacted directly. A leading `*` matches one or more labels.
    exceptions: Vec<String>,
    pub(super) credential_file: Option<PathBuf>,
    /// `USER:PASSWORD`, once that file is loaded.
    pub credential: Option<Secret>,
}

impl Proxy {
    pub(super) fn validate(
        url: &Spanned<String>,
        exceptions: &[Spanned<String>],
        credential_file: Option<PathBuf>,
    ) -> Result<Proxy, Invalid> {
        let parsed = url.get_ref().parse::<PublicUrl>();
        let parsed = parsed.and_then(|it| if it.path() == "/" { Ok(it) } else { Err("must not have a path") });
        // The value is not repeated, because it may contain a password.
        let usage = "use a URL such as \"http://proxy.example.org:3128\", and proxy_credential_file for a password";
        let url = parsed.map_err(|problem| (url.span(), format!("proxy {problem}; {usage}")))?;
        let exception = |raw: &Spanned<String>| {
            let text = raw.get_ref().trim();
            let (wildcard, host) = text.strip_prefix("*.").map_or(("", text), |host| ("*.", host));
            let is_network = host.split_once('/').is_some_and(|(ip, _)| ip.parse::<std::net::IpAddr>().is_ok());
            let host = if is_network { Err("is a network, but only hosts are supported") } else { parse_host(host) };
            host.map(|host| format!("{wildcard}{host}")).map_err(|problem| {
                (raw.span(), format!("no_proxy: {text:?} {problem}; use \"pager.example.org\" or \"*.example.org\""))
            })
        };
        let exceptions = exceptions.iter().map(exception).collect::<Result<_, _>>()?;
        Ok(Proxy { url, exceptions, credential_file, credential: None })
    }

    /// Returns whether requests to a host go through the proxy.
    pub fn serves(&self, host: &str) -> bool {
        !self.exceptions.iter().any(|pattern| super::matches_host(pattern, host))
    }

    pub(super) fn load_credential(&mut self) -> Result<(), ConfigError> {
        let Some(file) = &self.credential_file else { return Ok(()) };
        let hint = format!("put the proxy's USER:PASSWORD into {}, and copy it to every server", shell::quote(file));
        let parse = |text: &str| match text.trim_start_matches('\u{FEFF}').trim() {
            text if text.contains(':') && !text.contains(char::is_control) => Ok(Secret(text.into())),
            _ => Err("the file must have one line with a user name, a colon and a password".to_string()),
        };
        self.credential = Some(secret::load(file, &hint, parse)?);
        Ok(())
    }
}
