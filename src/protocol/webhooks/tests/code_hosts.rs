//! Tests for GitHub and GitLab webhooks.

use serde_json::{Value, json};

use super::{Sample, check, deliver, notice};
use crate::chat::operation::mentions;
use crate::protocol::webhooks::WebhookSender;
use crate::util::rng::Rng;

pub const GITHUB: &[Sample] = &[
    ("ping", r#"{"zen": "Keep it simple.", "hook_id": 1, "hook": {"type": "Repository"}}"#, ""),
    (
        "push",
        r#"{"ref": "refs/heads/main", "before": "a1", "after": "b2", "created": false, "deleted": false, "forced": false,
        "compare": "https://github.com/acme/shop/compare/a1...b2", "repository": {"full_name": "acme/shop", "default_branch": "main"},
        "sender": {"login": "ann"}, "pusher": {"name": "ann"}, "commits": [{"id": "1", "message": "One"}, {"id": "2", "message": "Two"},
        {"id": "3", "message": "Three\n\nMore of it."}, {"id": "4", "message": "Four"}]}"#,
        "acme/shop: ann pushed 4 commits to main: Four\nThree\nTwo\nand 1 more <https://github.com/acme/shop/compare/a1...b2>",
    ),
    (
        "push",
        r#"{"ref": "refs/heads/fix/login", "forced": true, "repository": {"full_name": "acme/shop"}, "pusher": {"name": "ann"},
        "commits": [{"message": "Fix the login"}]}"#,
        "acme/shop: ann force-pushed 1 commit to fix/login: Fix the login",
    ),
    (
        "push",
        r#"{"ref": "refs/tags/v1.2", "created": true, "commits": [], "repository": {"full_name": "acme/shop"}, "sender": {"login": "ann"}}"#,
        "acme/shop: ann pushed tag v1.2",
    ),
    (
        "push",
        r#"{"ref": "refs/heads/old", "deleted": true, "commits": [], "repository": {"full_name": "acme/shop"}}"#,
        "",
    ),
    // A force-push that rewinds a branch has no commits.
    (
        "push",
        r#"{"ref": "refs/heads/main", "before": "b2", "after": "a1", "forced": true, "commits": [], "sender": {"login": "ann"}}"#,
        "ann force-pushed to main: No new commits, moved from b2 to a1",
    ),
    ("push", r#"{"ref": "refs/heads/new", "before": "0000", "after": "a1", "commits": [], "sender": {}}"#, ""),
    ("create", r#"{"ref": "old", "ref_type": "branch", "repository": {"full_name": "acme/shop"}}"#, ""),
    (
        "pull_request",
        r#"{"action": "opened", "number": 12, "repository": {"full_name": "acme/shop"}, "sender": {"login": "ann"}, "pull_request": {
        "number": 12, "title": "Fix the login", "html_url": "https://github.com/acme/shop/pull/12", "draft": false, "merged": false,
        "body": "<!-- What does it do? -->\r\n## Why\r\n\r\nNobody could\r\nlog in.\r\n\r\nCloses #4."}}"#,
        "acme/shop: ann opened #12 Fix the login: Nobody could log in. … <https://github.com/acme/shop/pull/12>",
    ),
    (
        "pull_request",
        r#"{"action": "closed", "repository": {"full_name": "acme/shop"}, "sender": {"login": "bob"}, "pull_request": {
        "number": 12, "title": "Fix the login", "html_url": "https://github.com/acme/shop/pull/12", "merged": true, "body": null}}"#,
        "acme/shop: bob merged #12 Fix the login <https://github.com/acme/shop/pull/12>",
    ),
    ("pull_request", r#"{"action": "review_requested", "repository": {}, "pull_request": {"number": 12}}"#, ""),
    (
        "pull_request_review",
        r#"{"action": "submitted", "repository": {"full_name": "acme/shop"}, "sender": {"login": "bob"}, "review": {"state": "approved",
        "body": "Good.", "html_url": "https://github.com/acme/shop/pull/12#r1"}, "pull_request": {"number": 12, "title": "Fix the login"}}"#,
        "acme/shop: bob approved #12 Fix the login: Good. <https://github.com/acme/shop/pull/12#r1>",
    ),
    (
        "issues",
        r#"{"action": "closed", "repository": {"full_name": "acme/shop"}, "sender": {"login": "ann"}, "issue": {"number": 4,
        "title": "Nobody can log in", "html_url": "https://github.com/acme/shop/issues/4", "body": "Since today."}}"#,
        "acme/shop: ann closed #4 Nobody can log in <https://github.com/acme/shop/issues/4>",
    ),
    (
        "issue_comment",
        r#"{"action": "created", "repository": {"full_name": "acme/shop"}, "sender": {"login": "bob", "type": "User"}, "issue": {"number": 4,
        "title": "Nobody can log in"}, "comment": {"body": "> Since today.\n\nSame here.", "html_url": "https://github.com/acme/shop/issues/4#c1"}}"#,
        "acme/shop: bob commented on #4 Nobody can log in: Same here. <https://github.com/acme/shop/issues/4#c1>",
    ),
    (
        "issue_comment",
        r#"{"action": "created", "repository": {}, "sender": {"type": "Bot"}, "comment": {"body": "Coverage: 81%"}}"#,
        "",
    ),
    (
        "release",
        r#"{"action": "published", "repository": {"full_name": "acme/shop"}, "sender": {"login": "ann"}, "release": {"tag_name": "v1.2",
        "name": "Spring", "prerelease": false, "html_url": "https://github.com/acme/shop/releases/v1.2", "body": "Faster."}}"#,
        "acme/shop: ann published release v1.2 Spring: Faster. <https://github.com/acme/shop/releases/v1.2>",
    ),
    (
        "workflow_run",
        r#"{"action": "completed", "repository": {"full_name": "acme/shop", "default_branch": "main"}, "workflow": {"name": "test"},
        "workflow_run": {"id": 99, "name": "test", "head_branch": "main", "status": "completed", "conclusion": "failure",
        "display_title": "Fix the login", "run_started_at": "2026-03-01T10:00:00Z", "updated_at": "2026-03-01T10:03:10Z",
        "html_url": "https://github.com/acme/shop/actions/runs/99"}}"#,
        "! acme/shop: test failed on main after 3m: Fix the login <https://github.com/acme/shop/actions/runs/99> #failed",
    ),
    (
        "check_run",
        r#"{"action": "completed", "repository": {"full_name": "acme/shop", "default_branch": "main"}, "check_run": {"id": 5, "name": "lint",
        "status": "completed", "conclusion": "success", "started_at": "2026-03-01T10:00:00Z", "completed_at": "2026-03-01T10:00:20Z",
        "output": {"title": null}, "app": {"slug": "linter"}, "check_suite": {"head_branch": "fix"}, "details_url": "https://lint.example.org/5"}}"#,
        "acme/shop: lint succeeded on fix after 20s <https://lint.example.org/5> #succeeded",
    ),
    (
        "check_suite",
        r#"{"repository": {}, "check_suite": {"conclusion": "success", "app": {"slug": "github-actions"}}}"#,
        "",
    ),
    (
        "status",
        r#"{"state": "pending", "context": "ci/jenkins", "sha": "a1", "description": "Waits for a machine", "target_url":
        "https://ci.example.org/7", "branches": [{"name": "main"}], "repository": {"full_name": "acme/shop"}}"#,
        "acme/shop: ci/jenkins is running on main: Waits for a machine <https://ci.example.org/7> #running",
    ),
    (
        "deployment_status",
        r#"{"action": "created", "repository": {"full_name": "acme/shop"}, "deployment": {"id": 3, "description": null}, "deployment_status": {
        "state": "failure", "environment": "production", "description": "", "target_url": "https://ci.example.org/8"}}"#,
        "! acme/shop: deployment to production failed <https://ci.example.org/8> #failed",
    ),
    (
        "dependabot_alert",
        r#"{"action": "created", "repository": {"full_name": "acme/shop"}, "alert": {"dependency": {"package": {"name": "left-pad"}},
        "security_advisory": {"summary": "Pads to the right", "severity": "high"}, "html_url": "https://github.com/acme/shop/security/1"}}"#,
        "! acme/shop: dependabot alert: Pads to the right: left-pad <https://github.com/acme/shop/security/1> #high",
    ),
    (
        "dependabot_alert",
        r#"{"action": "fixed", "repository": {"full_name": "acme/shop"}, "alert": {"number": 1, "updated_at": "2026-03-01T10:00:00Z",
        "security_advisory": {"summary": "Pads to the right", "severity": "high"}}}"#,
        "acme/shop: dependabot alert fixed: Pads to the right #resolved",
    ),
    (
        "code_scanning_alert",
        r#"{"action": "created", "ref": "refs/pull/12/merge", "repository": {"full_name": "acme/shop", "default_branch": "main"},
        "alert": {"number": 2, "rule": {"description": "SQL injection", "severity": "error"}}}"#,
        "acme/shop: code scanning alert: SQL injection #error",
    ),
    (
        "workflow_run",
        r#"{"action": "completed", "repository": {"full_name": "acme/shop", "default_branch": "main"}, "workflow_run": {"name": "test",
        "head_branch": "main", "conclusion": "failure", "event": "pull_request", "head_repository": {"full_name": "eve/shop"}}}"#,
        "acme/shop: test failed on eve:main #failed",
    ),
    (
        "workflow_run",
        r#"{"action": "in_progress", "repository": {"full_name": "acme/shop", "default_branch": "main"}, "workflow_run": {"name": "test",
        "head_branch": "main", "status": "in_progress", "conclusion": "", "run_number": 7, "created_at": "2026-03-01T10:00:00Z"}}"#,
        "acme/shop: test started on main #running",
    ),
    (
        "issue_comment",
        r#"{"action": "created", "sender": {"login": "eve"}, "issue": {"number": 4, "title": "Update @bob/utils@2"},
        "comment": {"body": "Thanks @all, see https://npm.example.org/@bob/utils or ask eve@example.org"}}"#,
        "eve commented on #4 Update ﹫bob/utils@2: Thanks ﹫all, see https://npm.example.org/%40bob/utils or ask eve@example.org",
    ),
    // Gitea's reviews.
    (
        "pull_request_approved",
        r#"{"action": "reviewed", "sender": {"login": "bob"}, "review": {"type": "pull_request_review_approved", "content": "Good."},
        "pull_request": {"number": 12, "title": "Fix the login", "html_url": "https://git.example.org/acme/shop/pulls/12"}}"#,
        "bob approved #12 Fix the login: Good. <https://git.example.org/acme/shop/pulls/12>",
    ),
    (
        "pull_request_rejected",
        r#"{"action": "reviewed", "sender": {"login": "bob"}, "review": {"content": "No test."}, "pull_request": {"number": 12}}"#,
        "bob requested changes to #12: No test.",
    ),
    (
        "pull_request_comment",
        r#"{"action": "reviewed", "sender": {"login": "bob"}, "review": {"content": "Why?"}, "pull_request": {"number": 12}}"#,
        "bob reviewed #12: Why?",
    ),
    ("star", r#"{"action": "created", "repository": {"full_name": "acme/shop"}, "sender": {"login": "ann"}}"#, ""),
];

pub const GITLAB: &[Sample] = &[
    (
        "",
        r#"{"object_kind": "build", "build_name": "test", "build_status": "failed", "build_failure_reason": "runner_system_failure",
        "project_name": "shop"}"#,
        "shop: job test failed: reason: runner system failure #failed",
    ),
    // The test event.
    (
        "",
        r#"{"object_kind": "issue", "user": {"username": "ann"}, "object_attributes": {"iid": 4, "title": "Nobody can log in"}}"#,
        "ann sent an event about #4 Nobody can log in",
    ),
    // A job of a later stage, which never started.
    ("", r#"{"object_kind": "build", "build_status": "skipped", "build_created_at": "2026-03-01 10:00:00 UTC"}"#, ""),
    (
        "",
        r#"{"object_kind": "push", "before": "a1", "after": "b2", "ref": "refs/heads/main", "user_name": "Ann", "user_username": "ann",
        "project": {"path_with_namespace": "acme/shop", "web_url": "https://gitlab.example.org/acme/shop"}, "total_commits_count": 21,
        "commits": [{"message": "One\n", "title": "One"}, {"message": "Two\n\nMore.", "title": "Two"}]}"#,
        "acme/shop: ann pushed 21 commits to main: Two\nOne\nand 19 more <https://gitlab.example.org/acme/shop/-/compare/a1...b2>",
    ),
    (
        "",
        r#"{"object_kind": "tag_push", "before": "0000", "after": "b2", "ref": "refs/tags/v1.2", "user_username": "ann", "commits": [],
        "project": {"path_with_namespace": "acme/shop", "web_url": "https://gitlab.example.org/acme/shop"}, "total_commits_count": 0}"#,
        "acme/shop: ann pushed tag v1.2 <https://gitlab.example.org/acme/shop/-/commits/v1.2>",
    ),
    (
        "",
        r#"{"object_kind": "merge_request", "user": {"username": "ann"}, "project": {"path_with_namespace": "acme/shop"}, "object_attributes":
        {"iid": 12, "title": "Fix the login", "description": "Nobody could log in.", "action": "open", "draft": false,
        "url": "https://gitlab.example.org/acme/shop/-/merge_requests/12"}}"#,
        "acme/shop: ann opened !12 Fix the login: Nobody could log in. <https://gitlab.example.org/acme/shop/-/merge_requests/12>",
    ),
    (
        "",
        r#"{"object_kind": "merge_request", "user": {"username": "bob"}, "project": {"path_with_namespace": "acme/shop"}, "changes": {"draft":
        {"previous": true, "current": false}}, "object_attributes": {"iid": 12, "title": "Fix the login", "action": "update"}}"#,
        "acme/shop: bob requested a review of !12 Fix the login",
    ),
    (
        "",
        r#"{"object_kind": "merge_request", "changes": {}, "object_attributes": {"iid": 12, "action": "update"}}"#,
        "",
    ),
    (
        "",
        r#"{"object_kind": "issue", "user": {"username": "ann"}, "project": {"path_with_namespace": "acme/shop"}, "object_attributes": {"iid": 4,
        "title": "Nobody can log in", "description": "Since today.", "action": "open"}}"#,
        "acme/shop: ann opened #4 Nobody can log in: Since today.",
    ),
    (
        "",
        r#"{"object_kind": "note", "user": {"username": "bob"}, "project": {"path_with_namespace": "acme/shop"}, "merge_request": {"iid": 12,
        "title": "Fix the login"}, "object_attributes": {"note": "Same here.", "noteable_type": "MergeRequest", "action": "create", "system": false,
        "url": "https://gitlab.example.org/acme/shop/-/merge_requests/12#note_1"}}"#,
        "acme/shop: bob commented on !12 Fix the login: Same here. <https://gitlab.example.org/acme/shop/-/merge_requests/12#note_1>",
    ),
    (
        "",
        r#"{"object_kind": "pipeline", "object_attributes": {"id": 31, "ref": "main", "tag": false, "status": "failed", "duration": 63,
        "url": "https://gitlab.example.org/acme/shop/-/pipelines/31"}, "user": {"username": "ann"}, "commit": {"message": "Fix the login\n"},
        "project": {"path_with_namespace": "acme/shop", "default_branch": "main"}, "builds": [{"name": "lint", "status": "failed",
        "allow_failure": true}, {"name": "test", "status": "failed", "allow_failure": false}, {"name": "build", "status": "success"}]}"#,
        "! acme/shop: pipeline failed on main after 1m: Fix the login\nfailed: test <https://gitlab.example.org/acme/shop/-/pipelines/31> #failed",
    ),
    (
        "",
        r#"{"object_kind": "build", "ref": "fix", "build_id": 7, "build_name": "test", "build_status": "success", "build_duration": 17.6,
        "build_allow_failure": false, "pipeline_id": 31, "project": {"path_with_namespace": "acme/shop", "default_branch": "main",
        "web_url": "https://gitlab.example.org/acme/shop"}, "commit": {"id": 31, "message": "Fix the login"}}"#,
        "acme/shop: job test succeeded on fix after 17s: Fix the login <https://gitlab.example.org/acme/shop/-/jobs/7> #succeeded",
    ),
    (
        "",
        r#"{"object_kind": "deployment", "status": "running", "deployment_id": 3, "environment": "staging", "environment_tier": "staging",
        "deployable_url": "https://gitlab.example.org/acme/shop/-/jobs/8", "commit_title": "Fix the login", "project": {"path_with_namespace": "acme/shop"}}"#,
        "acme/shop: deployment to staging is running: Fix the login <https://gitlab.example.org/acme/shop/-/jobs/8> #running",
    ),
    (
        "",
        r#"{"object_kind": "release", "action": "create", "name": "v1.2", "tag": "v1.2", "description": "Faster.", "project": {
        "path_with_namespace": "acme/shop"}, "commit": {"author": {"name": "Ann"}}, "url": "https://gitlab.example.org/acme/shop/-/releases/v1.2"}"#,
        "acme/shop: release v1.2 was published: Faster. <https://gitlab.example.org/acme/shop/-/releases/v1.2>",
    ),
    (
        "",
        r#"{"object_kind": "access_token", "event_name": "expiring_access_token", "project": {"path_with_namespace": "acme/shop"},
        "object_attributes": {"id": 25, "name": "ci", "expires_at": "2026-03-08"}}"#,
        "acme/shop: access token ci: expires_at=2026-03-08",
    ),
    (
        "",
        r#"{"event_name": "user_add_to_group", "group_name": "acme", "group_path": "acme", "user_username": "ann", "group_access": "Developer"}"#,
        "acme: user add to group ann: group_access=Developer",
    ),
];

#[test]
fn code_host_events_are_rendered() {
    check(WebhookSender::Github, GITHUB);
    check(WebhookSender::Gitlab, GITLAB);
}

/// Appends random text to the strings of a payload.
fn add_noise(json: &mut Value, rng: &mut Rng) {
    let pieces = [
        "@all", " @ann", "＠all", "و", "@", " ", "\n", "`", "x", "é", "。", "://", "www.", "\x1b[0m", "\x1b", "\u{7}",
        "<!--", "-->",
    ];
    match json {
        Value::Object(fields) => fields.values_mut().for_each(|value| add_noise(value, rng)),
        Value::Array(items) => items.iter_mut().for_each(|value| add_noise(value, rng)),
        Value::String(text) if rng.chance(30) => text.extend((0..rng.below(6)).map(|_| *rng.pick(&pieces).unwrap())),
        _ => {}
    }
}

#[test]
fn no_field_of_a_code_host_mentions_anyone() {
    let (mut rng, mut quoted) = (Rng::new(0xA7), 0);
    for (sender, samples) in [(WebhookSender::Github, GITHUB), (WebhookSender::Gitlab, GITLAB)] {
        for (event, body, _) in samples.iter().cycle().take(100 * samples.len()) {
            let mut json: Value = serde_json::from_str(body).unwrap();
            add_noise(&mut json, &mut rng);
            let delivery = deliver(sender, event, json.to_string().as_bytes());
            let Some(notice) = delivery.ok().and_then(|delivery| delivery.notice) else { continue };
            for text in [&notice.title, &notice.text] {
                assert!(mentions::find(text, |_| true).known.is_empty(), "{text} from {json}");
                quoted += usize::from(text.contains('﹫'));
            }
        }
    }
    assert!(quoted > 500, "only {quoted} texts had a mention");
}

#[test]
fn a_build_updates_one_notice() {
    let run = |id: u32, action: &str, status: &str, conclusion: Value| {
        let run = json!({"id": id, "name": "test", "head_branch": "fix", "status": status, "conclusion": conclusion});
        notice(
            WebhookSender::Github,
            "workflow_run",
            &json!({"action": action, "repository": {"full_name": "acme/shop"}, "workflow_run": run}),
        )
    };
    let (running, done) =
        (run(1, "in_progress", "in_progress", Value::Null), run(1, "completed", "completed", json!("success")));
    assert_eq!(
        (&*running.title, &*done.title),
        ("acme/shop: test is running on fix", "acme/shop: test succeeded on fix")
    );
    assert!(
        !running.key.is_empty()
            && running.key == done.key
            && run(2, "in_progress", "in_progress", Value::Null).key != done.key
    );

    let pipeline = |host: &str, status: &str| {
        let project = json!({"path_with_namespace": "acme/shop", "web_url": format!("https://{host}/acme/shop")});
        let attributes = json!({"id": 31, "ref": "fix", "status": status});
        notice(
            WebhookSender::Gitlab,
            "",
            &json!({"object_kind": "pipeline", "project": project, "object_attributes": attributes}),
        )
    };
    assert_eq!(pipeline("gitlab.com", "running").key, pipeline("gitlab.com", "failed").key);
    assert_ne!(pipeline("gitlab.com", "running").key, pipeline("gitlab.example.org", "running").key);
}
