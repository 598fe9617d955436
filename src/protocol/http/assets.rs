//! The embedded files of the web UI. Every server serves them, and they load nothing from other hosts.
//!
//! The sources are in `src/web`, and the entry point is `main.js`. `talk/` holds the client state and networking;
//! `shell/` routes between the views, which are `messages/`, `around/` (sidebar, dialogs), `admin/` and `cluster/`;
//! `commands/` and `search/` interpret what users type; `files/` transfers and shows attached files; `base/` has DOM,
//! time and storage utilities.

use std::sync::LazyLock;

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use sha2::{Digest, Sha256};

use super::HttpAccess;
use crate::types::ServerId;

/// The service worker, which lets a browser open the web UI even while the server is down. It is served from the root
/// path, because a service worker only controls the paths below its own.
pub const WORKER: (&str, &str) = (SCRIPT, include_str!("../../web/worker.js"));

const SCRIPT: &str = "text/javascript; charset=utf-8";
const SVG: &str = "image/svg+xml";
const STYLE: &str = include_str!("../../web/style.css");
const BOOT: &str = include_str!("../../web/boot.js");

macro_rules! scripts {
    ($($name:literal)*) => { &[$(($name, include_str!(concat!("../../web/", $name)))),*] };
}

/// The JavaScript modules.
const SCRIPTS: &[(&str, &str)] = scripts!(
    "main.js" "admin/accounts.js" "admin/invitations.js" "admin/parts.js" "admin/tokens.js" "around/about.js"
    "around/directory.js" "around/install.js" "around/keys.js" "around/notification_settings.js" "around/notify.js"
    "around/overview.js" "around/panel.js" "around/people.js" "around/room_dialogs.js" "around/search.js"
    "around/settings.js" "around/sidebar.js" "around/switcher.js" "around/welcome.js" "base/dialog.js" "base/dom.js"
    "base/links.js" "base/parse_time.js" "base/policy.js" "base/rich.js" "base/site.js" "base/store.js" "base/time.js"
    "cluster/failover.js" "cluster/homes.js" "cluster/page.js" "cluster/problems.js"
    "cluster/servers.js" "cluster/tracks.js" "cluster/watch.js" "commands/parse.js"
    "commands/run.js" "commands/targets.js" "files/attachment.js" "files/card.js" "files/cards.js" "files/channel.js"
    "around/close_alerts.js" "files/own_files.js" "around/monitors.js" "commands/alert_settings.js"
    "files/image_preview.js" "files/parts.js" "files/socket.js" "files/staging.js" "files/text.js"
    "files/text_preview.js" "files/transfer.js" "files/upload_rows.js" "files/uploads.js" "messages/alert.js"
    "messages/composer.js" "messages/markup.js" "messages/messages.js" "messages/pending.js" "messages/pickers.js"
    "messages/rows.js" "messages/suggestions.js" "search/highlight.js" "search/query.js" "shell/room_view.js"
    "shell/router.js" "talk/alerts.js" "talk/chat.js" "talk/claims.js" "talk/continuity.js" "talk/diagnosis.js"
    "talk/directory.js" "talk/drafts.js" "talk/handling.js" "talk/inbox.js" "talk/invitation.js" "talk/link.js"
    "talk/login.js" "talk/lookup.js" "talk/membership.js" "talk/mentions.js" "talk/operations.js" "talk/outbox.js"
    "talk/reading.js" "talk/room_list.js" "talk/rooms.js" "talk/session.js" "talk/subscriptions.js" "talk/timeline.js"
    "around/destinations.js" "talk/push.js" "talk/history.js" "talk/unread.js" "talk/watcher.js"
);

/// The HTML document. The style sheet is inlined and all scripts are preloaded, for a fast first render. Its URLs
/// are relative, so that it works below any path.
static DOCUMENT: LazyLock<String> = LazyLock::new(|| {
    let scripts = SCRIPTS.iter().map(|(name, _)| format!("<link rel=\"modulepreload\" href=\"app/{name}\">\n"));
    let head = format!("<style>{STYLE}</style>\n<script>{BOOT}</script>\n{}", scripts.collect::<String>());
    include_str!("../../web/index.html").replace("<!-- style and scripts -->\n", &head)
});

/// The hashes of the inline style sheet and script. Browsers block both unless the content security policy lists them.
static HASHES: LazyLock<[String; 2]> =
    LazyLock::new(|| [STYLE, BOOT].map(|text| STANDARD.encode(Sha256::digest(text))));

#[must_use]
pub fn document() -> (&'static str, &'static str) {
    ("text/html; charset=utf-8", &DOCUMENT)
}

/// Returns the document with the settings that its scripts read. `is_nested` is true if its URL ends in `/ROOM/`.
pub(super) fn document_for(access: &HttpAccess, is_nested: bool) -> (&'static str, String) {
    let (content_type, document) = document();
    // None of these values can contain a character that needs escaping.
    let http_addresses: Vec<&str> = access.servers.iter().map(|(_, address)| address.as_str()).collect();
    let settings = [
        ("http-addresses", Some(http_addresses.join(","))),
        ("public-url", access.public_url.as_ref().map(ToString::to_string)),
        ("client-addresses", Some(access.client_addresses.join(","))),
        ("client-tls", Some(access.client_tls.to_string())),
    ];
    let meta = |(name, value): (&str, Option<String>)| Some(format!("<meta name=\"{name}\" content=\"{}\">\n", value?));
    let settings: String = settings.into_iter().filter_map(meta).collect();
    let document = document.replacen("<!-- settings -->\n", &settings, 1);
    (content_type, if is_nested { document.replace("=\"app/", "=\"../app/") } else { document })
}

/// Returns the content type and content of a file under `/app/`.
#[must_use]
pub fn file(name: &str) -> Option<(&'static str, &'static str)> {
    match name {
        "mark.svg" => Some((SVG, include_str!("../../web/mark.svg"))),
        "icon.svg" => Some((SVG, include_str!("../../web/icon.svg"))),
        "manifest.json" => Some(("application/manifest+json", include_str!("../../web/manifest.json"))),
        _ => SCRIPTS.iter().find(|(known, _)| *known == name).map(|(_, text)| (SCRIPT, *text)),
    }
}

/// Returns the content security policy, which allows only the UI's own scripts and connections to the cluster's
/// servers. Attached images arrive over the WebSocket, and are shown from `blob:` URLs.
#[must_use]
pub fn policy(servers: &[(ServerId, String)]) -> String {
    let hosts =
        servers.iter().flat_map(|(_, address)| ["http", "https", "ws", "wss"].map(|s| format!(" {s}://{address}")));
    let hosts: String = hosts.collect();
    let [style, boot] = &*HASHES;
    format!(
        "default-src 'none'; script-src 'self' 'sha256-{boot}'; style-src 'sha256-{style}'; img-src 'self' blob: data:; \
         manifest-src 'self'; worker-src 'self'; connect-src 'self'{hosts}; base-uri 'none'; form-action 'none'; \
         frame-ancestors 'none'"
    )
}
