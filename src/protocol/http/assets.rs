//! The embedded files of the web UI. Every server serves them, and they load nothing from other hosts.
//!
//! The sources are in `src/web`, and the entry point is `main.js`. `client/` holds the client state and networking;
//! `shell/` routes between the views, which are `messages/`, `threads/`, `panels/` (sidebar, dialogs), `settings/`,
//! `admin/`, `login/` and `cluster/`; `commands/` and `search/` interpret what users type; `files/` transfers and shows attached
//! files; `base/` has DOM, time and storage utilities. `build.rs` joins and compresses the scripts and the style sheets.

#[cfg(test)]
#[path = "../../../build/bundle.rs"]
mod bundle;

use std::sync::LazyLock;

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use sha2::{Digest, Sha256};

use super::HttpAccess;
use crate::types::ServerId;
use crate::util::address::is_host;

/// The service worker, which lets a browser open the web UI even while the server is down. It is served from the root
/// path, because a service worker only controls the paths below its own.
pub const WORKER: (&str, &str) = (SCRIPT, include_str!("../../web/worker.js"));

const SCRIPT: &str = "text/javascript; charset=utf-8";
const SVG: &str = "image/svg+xml";
const BOOT: &str = include_str!("../../web/boot.js");

/// A file that the build has generated. Its name contains its checksum, so a browser may cache it forever.
#[derive(Debug, PartialEq, Eq)]
pub(super) struct Generated {
    name: &'static str,
    pub content_type: &'static str,
    pub text: &'static str,
    pub gzip: &'static [u8],
}

macro_rules! generated {
    ($file:literal, $content_type:expr) => {
        Generated {
            name: include_str!(concat!(env!("OUT_DIR"), "/", $file, ".name")),
            content_type: $content_type,
            text: include_str!(concat!(env!("OUT_DIR"), "/", $file)),
            gzip: include_bytes!(concat!(env!("OUT_DIR"), "/", $file, ".gz")),
        }
    };
}

static GENERATED: [Generated; 3] = [
    generated!("main.js", SCRIPT),
    generated!("style.css", "text/css; charset=utf-8"),
    generated!("emoji.json", "application/json"),
];

/// The HTML document. Its URLs are relative, so that it works below any path.
static DOCUMENT: LazyLock<String> = LazyLock::new(|| {
    let [script, style, emoji] = GENERATED.each_ref().map(|file| file.name);
    let head = format!(
        "<script>{BOOT}</script>\n<script type=\"module\" src=\"app/{script}\"></script>\n\
         <link rel=\"stylesheet\" href=\"app/{style}\">\n<meta name=\"emoji\" content=\"app/{emoji}\">\n"
    );
    // The document is not compressed.
    let lines = include_str!("../../web/index.html").lines().flat_map(|line| [line.trim_start(), "\n"]);
    String::from_iter(lines).replace("<!-- style and scripts -->\n", &head)
});

/// The hash of the inline script. Browsers block it unless the content security policy lists this.
static BOOT_HASH: LazyLock<String> = LazyLock::new(|| STANDARD.encode(Sha256::digest(BOOT)));

#[must_use]
pub fn document() -> (&'static str, &'static str) {
    ("text/html; charset=utf-8", &DOCUMENT)
}

/// Returns the document with the settings that its scripts read. `is_nested` is true if its URL ends in `/ROOM/`.
pub(super) fn document_for(access: &HttpAccess, is_nested: bool) -> (&'static str, String) {
    let (content_type, document) = document();
    // None of these values can contain a character that needs escaping.
    let settings = [
        ("http-addresses", Some(http_addresses(access))),
        ("public-url", access.public_url.as_ref().map(ToString::to_string)),
        ("shared-name", access.names.shared.clone().filter(|name| is_host(name))),
        ("client-addresses", Some(access.client_addresses.join(","))),
        ("client-tls", Some(access.client_tls.to_string())),
    ];
    let meta = |(name, value): (&str, Option<String>)| Some(format!("<meta name=\"{name}\" content=\"{}\">\n", value?));
    let settings: String = settings.into_iter().filter_map(meta).collect();
    let document = document.replacen("<!-- settings -->\n", &settings, 1);
    (content_type, if is_nested { document.replace("=\"app/", "=\"../app/") } else { document })
}

/// Returns the service worker with the servers' addresses. A browser installs a changed worker, and thereby learns its policy.
pub(super) fn worker_for(access: &HttpAccess) -> (&'static str, String) {
    let (content_type, script) = WORKER;
    (content_type, script.replacen("/* http-addresses */", &http_addresses(access), 1))
}

fn http_addresses(access: &HttpAccess) -> String {
    Vec::from_iter(access.servers.iter().map(|(_, address)| address.as_str())).join(",")
}

/// Returns the content type and content of a file under `/app/`.
#[must_use]
pub fn file(name: &str) -> Option<(&'static str, &'static str)> {
    match name {
        "mark.svg" => Some((SVG, include_str!("../../web/mark.svg"))),
        "icon.svg" => Some((SVG, include_str!("../../web/icon.svg"))),
        "manifest.json" => Some(("application/manifest+json", include_str!("../../web/manifest.json"))),
        _ => generated(name).map(|file| (file.content_type, file.text)),
    }
}

pub(super) fn generated(name: &str) -> Option<&'static Generated> {
    GENERATED.iter().find(|file| file.name == name)
}

/// Returns the content security policy, which allows only the UI's own scripts and connections to the cluster's
/// servers. Attached images arrive over the WebSocket, and are shown from `blob:` URLs.
#[must_use]
pub fn policy(servers: &[(ServerId, String)]) -> String {
    let hosts =
        servers.iter().flat_map(|(_, address)| ["http", "https", "ws", "wss"].map(|s| format!(" {s}://{address}")));
    let hosts: String = hosts.collect();
    let boot = &*BOOT_HASH;
    format!(
        "default-src 'none'; script-src 'self' 'sha256-{boot}'; style-src 'self'; img-src 'self' blob: data:; \
         manifest-src 'self'; worker-src 'self'; connect-src 'self'{hosts}; base-uri 'none'; form-action 'none'; \
         frame-ancestors 'none'"
    )
}
