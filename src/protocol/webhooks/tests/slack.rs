//! Slack-format payloads as tools and scripts send them.

use super::{Sample, check, notice, render};
use crate::protocol::webhooks::WebhookSender;
use serde_json::json;

pub const SLACK: &[Sample] = &[
    ("", r##"{"text": "backup done"}"##, "backup done"),
    (
        "",
        r##"{"channel": "#ops", "username": "backup", "icon_emoji": ":floppy_disk:", "text": "<!here> <@U1|ann>: 3 &lt; 4 :tada:"}"##,
        "backup: @here @ann: 3 < 4 🎉",
    ),
    // Alertmanager.
    (
        "",
        r##"{"channel": "#ops", "username": "Alertmanager", "attachments": [{"title": "[FIRING:1] DiskFull (db1 critical)",
        "title_link": "http://alerts.example.org/#/alerts?receiver=chat", "pretext": "", "text": "", "fallback": "[FIRING:1] DiskFull | http://x",
        "callback_id": "", "footer": "", "color": "danger", "mrkdwn_in": ["fallback", "pretext", "text"], "fields": [{"title": "Severity",
        "value": "critical", "short": true}]}]}"##,
        "! [FIRING:1] DiskFull (db1 critical): Severity: critical\nfrom Alertmanager <http://alerts.example.org/#/alerts?receiver=chat>",
    ),
    // Grafana.
    (
        "",
        r##"{"channel": "ops", "username": "Grafana", "attachments": [{"title": "[RESOLVED] High CPU", "title_link":
        "https://grafana.example.org/alerting/list", "fallback": "[RESOLVED] High CPU", "footer": "Grafana v12", "color": "#36a64f", "ts": 1}]}"##,
        "[RESOLVED] High CPU: Grafana v12, 1970-01-01 00:00:01 UTC <https://grafana.example.org/alerting/list>",
    ),
    // Uptime Kuma.
    (
        "",
        r##"{"text": "Uptime Kuma Alert\n[shop] [🔴 Down] timeout <!channel>", "username": "Kuma", "attachments": [{"color": "#e01e5a", "blocks": [
        {"type": "header", "text": {"type": "plain_text", "text": "Uptime Kuma Alert"}},
        {"type": "section", "fields": [{"type": "mrkdwn", "text": "*Message*\n[shop] [🔴 Down] timeout <!channel>"},
        {"type": "mrkdwn", "text": "*Time (UTC)*\n2026-03-01 10:00:00"}]},
        {"type": "actions", "elements": [{"type": "button", "text": {"type": "plain_text", "text": "Visit Uptime Kuma"}, "value": "Uptime-Kuma",
        "url": "https://status.example.org/dashboard/3"}]}]}]}"##,
        "! Uptime Kuma Alert: Message: [shop] [🔴 Down] timeout @all\nTime (UTC): 2026-03-01 10:00:00 <https://status.example.org/dashboard/3> #firing",
    ),
    // Gatus and Healthchecks.
    (
        "",
        r##"{"attachments": [{"title": ":helmet_with_white_cross: Gatus", "color": "#36A64F", "text":
        "An alert for *shop* has been resolved after passing successfully 2 time(s) in a row"}]}"##,
        "⛑️ Gatus: An alert for *shop* has been resolved after passing successfully 2 time(s) in a row #resolved",
    ),
    (
        "",
        r#"{"attachments": [{"color": "danger", "title": "“backup” is DOWN.", "title_link": "https://hc.example.org/cloaked/1f/"}]}"#,
        "! “backup” is DOWN. <https://hc.example.org/cloaked/1f/> #firing",
    ),
    // Blocks with a fallback text for notifications.
    (
        "",
        r##"{"text": "New version", "blocks": [{"type": "header", "text": {"type": "plain_text", "text": "Version 2"}}, {"type": "divider"},
        {"type": "section", "text": {"type": "mrkdwn", "text": "See <https://example.org/v2|the notes> and <https://example.org/faq|questions>"}},
        {"type": "context", "elements": [{"type": "mrkdwn", "text": "by ann"}, {"type": "image", "image_url": "http://x/"}]},
        {"type": "rich_text", "elements": [{"type": "rich_text_section", "elements": [{"type": "text", "text": "New:"}]}, {"type":
        "rich_text_list", "style": "bullet", "elements": [{"type": "rich_text_section", "elements": [{"type": "text", "text": "faster "}, {"type":
        "emoji", "name": "rocket"}]}, {"type": "rich_text_section", "elements": [{"type": "link", "url": "http://db1/"}]}]}]}]}"##,
        "Version 2: New version\nSee the notes and questions (https://example.org/faq)\nby ann\nNew:\n• faster 🚀\n• http://db1/ \
         <https://example.org/v2>",
    ),
    ("", r##"{"attachments": [{"fallback": "only this", "color": "warning"}]}"##, "only this"),
    // Repeated texts belong to different attachments.
    (
        "",
        r#"{"attachments": [{"title": "db1", "text": "down", "title_link": "http://db1/"}, {"title": "db2", "text": "down",
        "title_link": "http://db2/"}, {"title": "db3", "text": "up"}]}"#,
        "db1: down\ndb2 (http://db2/): down\ndb3: up <http://db1/>",
    ),
    // The fields of an attachment at the top level, with values of any type.
    (
        "",
        r#"{"text": 0, "color": "danger", "fields": [{"title": "Errors", "value": 17}, {"title": "Retries", "value": 17},
        {"title": "Done", "value": false}, {"title": "Hosts", "value": ["db1"]}, {"title": "Empty"}]}"#,
        "! 0\nErrors: 17\nRetries: 17\nDone: false\nHosts: [\"db1\"]\nEmpty",
    ),
    (
        "",
        r#"{"attachments": [{"author_name": "ann", "author_link": "http://ann/", "title": "Deployed", "footer": "CI", "image_url":
        "http://ci/a.png", "actions": [{"text": "Open", "url": "http://ci/1"}, {"text": "Undo", "url": "http://ci/2"}]}]}"#,
        "Deployed: ann (http://ann/)\nimage: http://ci/a.png\nUndo: http://ci/2\nCI <http://ci/1>",
    ),
    (
        "",
        r#"{"blocks": [{"type": "image", "image_url": "http://db1/a.png", "alt_text": "Load"}]}"#,
        "Load: http://db1/a.png",
    ),
    (
        "",
        r#"{"text": "db1", "blocks": [{"type": "table", "rows": [[{"type": "raw_text", "text": "Host"}, {"type": "raw_text", "text":
        "State"}], [{"type": "raw_text", "text": "db1"}, {"type": "rich_text", "elements": [{"type": "rich_text_section", "elements":
        [{"type": "text", "text": "<!down>"}]}]}]]}]}"#,
        "Host | State\ndb1 | <!down>",
    ),
    ("", r#"{"text": "\u001b[31mFAILED\u001b[0m a\rb"}"#, "FAILED a\nb"),
];

#[test]
fn slack_messages_are_rendered_as_plain_text() {
    check(WebhookSender::Slack, SLACK);
}

#[test]
fn many_parts_are_kept_until_the_message_is_full() {
    let text = |count| notice(WebhookSender::Slack, "", &json!({"fields": vec![json!({"value": "up"}); count]})).text;
    assert_eq!(text(500).lines().count(), 500);
    assert!(text(5000).ends_with("… [truncated]"));
}

#[test]
fn a_message_with_too_many_parts_keeps_its_text_and_says_that_it_is_truncated() {
    let json = json!({"text": "db1 is down", "blocks": vec![json!({"type": "divider"}); 10_000]});
    assert_eq!(notice(WebhookSender::Slack, "", &json).text, "db1 is down\n[truncated]");
}

#[test]
fn only_a_certain_recovery_has_the_key_of_its_failure() {
    let read = |json| notice(WebhookSender::Slack, "", &json);
    let kuma = |text: &str| read(json!({"text": text}));
    let down = kuma("_prod_\ndb\n[db] [🔴 Down] the response was [db] [✅ Up]\n[db] [✅ Up]");
    assert!(down.is_firing() && down.key == kuma("_prod_\ndb\n[db] [✅ Up] OK").key);
    assert_ne!(down.key, kuma("_staging_\ndb\n[db] [✅ Up] OK").key);

    let url = "http://alerts.example.org/#/alerts?receiver=chat";
    let group = |subject: &str| json!({"title": "[RESOLVED] Monitoring", "fallback": format!("{subject} | {url}")});
    let key = |subject: &str| read(json!({"attachments": [group(subject)]})).key;
    assert_eq!(key("[FIRING:2] Disk (critical)"), key("[RESOLVED] Disk (critical)"));
    assert_ne!(key("[FIRING:2] Disk (critical)"), key("[RESOLVED] Disk (warning)"));
    for unknown in [
        json!({"attachments": [group("[RESOLVED]  ")]}),
        json!({"attachments": [group("[RESOLVED] Disk"), group("[FIRING:1] Load")]}),
        json!({"attachments": [{"title": "db1", "color": "good", "title_link": "http://db1/"}]}),
        json!({"text": "db1 is up"}),
    ] {
        assert_eq!(read(unknown.clone()).key, "", "{unknown}");
    }
}

#[test]
fn form_encoded_payloads_are_accepted() {
    assert_eq!(render(WebhookSender::Slack, "", "payload=%7B%22text%22%3A%22a+b%22%7D"), "a b");
    assert_eq!(render(WebhookSender::Slack, "", r#"payload={"text": "1 + 1 & more"}"#), "1 + 1 & more");
}

#[test]
fn references_are_resolved_and_other_brackets_preserved() {
    for (markup, wanted) in [
        ("a < b and <b>bold</b>", "a < b and <b>bold</b>"),
        ("if a < 3 see <http://db1/|db1>", "if a < 3 see db1"),
        (
            "<mailto:ops@example.org|ops@example.org> <#C1|ops> <!subteam^S1|@team> <!date^1^{date}|today>",
            "ops@example.org #ops @team today",
        ),
        ("<http://example.org|example.org>", "http://example.org"),
        ("<!channel>, (<!everyone|everyone>) <!here|here>.", "@all, (@all) @here."),
        ("down<!channel>now <!here>-ish", "down @all now @here -ish"),
        ("&lt;!channel&gt;", "<!channel>"),
        ("open <", "open <"),
        ("<>", "<>"),
        ("&amp;lt;", "&lt;"),
    ] {
        assert_eq!(notice(WebhookSender::Slack, "", &json!({"text": markup})).text, wanted, "{markup}");
    }
}
