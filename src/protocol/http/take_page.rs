//! The pages behind a take link. They have no script, and nothing about the alert.

use crate::model::{TakeOutcome, format_period};

const STYLE: &str = ":root{color-scheme:light dark}body{font:18px/1.4 system-ui,sans-serif;max-width:24em;margin:0 auto;\
    padding:24px 16px;overflow-wrap:anywhere}h1{font-size:24px}form{display:grid;gap:12px;margin:24px 0}button{font:inherit;\
    min-height:56px;border:1px solid #767676;border-radius:8px;background:none;color:inherit}.main{border:0;\
    background:#1d4ed8;color:#fff;font-weight:600}a{display:inline-block;padding:12px 0}";

const TAKE: &str = "<button class=main>Take the alert</button>";
const SNOOZES: &str = "<button name=for value=1h>Snooze for 1 hour</button><button name=for value=4h>Snooze for 4 hours</button>\
    <button name=for value=8h>Snooze for 8 hours</button>";

pub(super) const POLICY: &str =
    "default-src 'none'; style-src 'unsafe-inline'; form-action 'self'; base-uri 'none'; frame-ancestors 'none'";

fn page(heading: &str, text: &str, buttons: &[&str]) -> String {
    // A form without `action` posts to its own address, below whatever path a proxy serves.
    let form =
        if buttons.is_empty() { String::new() } else { format!("<form method=post>{}</form>", buttons.concat()) };
    let text = text.replace('&', "&amp;").replace('<', "&lt;");
    format!(
        "<!doctype html><html lang=en><meta charset=utf-8><meta name=viewport content=\"width=device-width\">\
         <meta name=robots content=noindex><title>{heading} · SyncNet</title><style>{STYLE}</style>\
         <main><h1>{heading}</h1><p>{text}</p>{form}<a href=../../../>Open SyncNet</a></main>\n"
    )
}

/// Returns the same page for every link.
pub(super) fn form() -> String {
    let text = "Taking the alert stops its pages and its escalation. A snooze does too, but pages again when it ends.";
    page("Answer the page", text, &[TAKE, SNOOZES])
}

pub(super) fn taken(TakeOutcome { assignee, changed, snoozed, quiet_ms }: &TakeOutcome) -> String {
    let start = if *changed {
        format!("It is assigned to {assignee}.")
    } else {
        format!("It was already assigned to {assignee}, so nothing has changed.")
    };
    let end = match quiet_ms.map(rounded) {
        Some(time) if *snoozed => format!("It pages again in {time} if it is still open."),
        Some(time) => format!("It stays quiet for up to {time}, unless it becomes worse."),
        None => "It stays quiet unless it becomes worse.".to_string(),
    };
    match snoozed {
        true => page("The alert is snoozed", &format!("{start} {end} To change that, log in."), &[]),
        false => page("The alert is taken", &format!("{start} {end}"), &[SNOOZES]),
    }
}

/// Returns the page for an error. It has the form again if another attempt can succeed.
pub(super) fn rejected(status: u16, error: &str) -> String {
    let (heading, buttons) = if status == 503 {
        ("The alert is not taken yet", &[TAKE, SNOOZES][..])
    } else {
        ("Nothing has changed", &[][..])
    };
    // A conflict's text starts with a user's name, whose case must stay.
    let (first, rest) = error.split_at_checked(usize::from(status != 409)).unwrap_or(("", error));
    page(heading, &format!("{}{rest}.", first.to_uppercase()), buttons)
}

fn rounded(ms: u64) -> String {
    let unit_ms = [3_600_000, 60_000].into_iter().find(|unit_ms| ms >= 2 * unit_ms).unwrap_or(1000);
    format_period((ms + unit_ms / 2) / unit_ms * unit_ms)
}
