//! GitHub webhooks. Gitea and Forgejo use the same format. Users often choose GitHub's "Send me everything" option, so
//! this module filters out events that a team would consider noise.

mod builds;
mod repository;
mod security;

use super::Post;
use super::code_host::{Commits, Push, activity, excerpt, subject};
use super::payload::{first, scalar, text};
use super::text::line;
use crate::model::Notice;
use crate::protocol::json::Json;

/// Converts an event into a notice. Returns `None` if it is filtered out.
///
/// # Errors
/// Fails if the request is not a GitHub event.
pub fn read(event: &str, json: Json<'_>, commits: &Commits) -> Result<Option<Post>, String> {
    if event.is_empty() {
        return Err("missing `X-GitHub-Event` header: expected a GitHub webhook".to_string());
    }
    if event != "ping"
        && !["repository", "organization", "sender", "action"].iter().any(|name| !json.get(name).is_null())
    {
        return Err(format!("missing `repository` field: expected a GitHub `{}` event", line(event, 40)));
    }
    let place = repository::place(json);
    Ok(GithubEvent { json, commits, place, who: text(json, "sender.login"), action: text(json, "action") }.post(event))
}

struct GithubEvent<'a> {
    json: Json<'a>,
    commits: &'a Commits,
    place: &'a str,
    who: &'a str,
    action: &'a str,
}

impl GithubEvent<'_> {
    fn post(&self, event: &str) -> Option<Post> {
        match event {
            "workflow_run" => builds::workflow_run(self.json),
            "check_run" | "check_suite" => builds::check(self.json, event),
            "status" => builds::status(self.json),
            "deployment_status" => builds::deployment(self.json),
            "dependabot_alert" | "code_scanning_alert" | "secret_scanning_alert" => security::alert(self.json, event),
            _ => self.notice(event).map(Post::from),
        }
    }

    fn notice(&self, event: &str) -> Option<Notice<'static>> {
        match event {
            "push" => self.push(),
            "pull_request" => self.pull_request(),
            "issues" => self.issue(),
            "issue_comment" => self.comment("issue", "#"),
            "discussion_comment" => self.comment("discussion", "#"),
            "commit_comment" => self.comment("comment", ""),
            "pull_request_review" if self.action == "submitted" => self.review(text(self.json, "review.state")),
            // Gitea and Forgejo have one event for each verdict.
            "pull_request_approved" => self.review("approved"),
            "pull_request_rejected" => self.review("changes_requested"),
            "pull_request_comment" => self.review("commented"),
            "discussion" if self.action == "created" => {
                Some(self.activity_on("opened discussion", "discussion", &excerpt(text(self.json, "discussion.body"))))
            }
            "release" => self.release(),
            // Ignore events that duplicate others: `create` and `delete` are reported as a push, `workflow_job` as its
            // workflow run, and `pull_request_review_comment` as its review. Also ignore unknown events and those that
            // only interest maintainers (stars, forks, labels, milestones and settings).
            _ => None,
        }
    }

    /// Builds a notice about an action on a pull request, issue or discussion. `object` is the name of the payload
    /// field that describes it.
    fn activity_on(&self, verb: &str, object: &str, body: &str) -> Notice<'static> {
        let object = self.json.get(object);
        let subject = subject("#", &scalar(object, "number"), text(object, "title"));
        activity(self.place, self.who, &format!("{verb} {subject}"), body.to_string(), text(object, "html_url"))
    }

    fn push(&self) -> Option<Notice<'static>> {
        let is = |name: &str| self.json.get(name) == true;
        let push = Push {
            place: self.place,
            who: first(self.json, &["sender.login", "pusher.name"]),
            reference: text(self.json, "ref"),
            before: text(self.json, "before"),
            after: text(self.json, "after"),
            is_deleted: is("deleted"),
            is_forced: is("forced"),
            commits: self.commits,
            // Gitea and Forgejo list only a few commits.
            total: self.json.get("total_commits").as_u64(),
            link: first(self.json, &["compare", "compare_url", "repository.html_url"]),
        };
        push.notice()
    }

    fn pull_request(&self) -> Option<Notice<'static>> {
        let is = |name: &str| self.json.get("pull_request").get(name) == true;
        let body = excerpt(text(self.json, "pull_request.body"));
        let (verb, body) = match self.action {
            "opened" if is("draft") => ("opened draft", body),
            "opened" => ("opened", body),
            "ready_for_review" => ("requested a review of", body),
            "reopened" => ("reopened", String::new()),
            "closed" if is("merged") => ("merged", String::new()),
            "closed" => ("closed", String::new()),
            // Ignore new commits, labels, assignments and review requests. GitHub already notifies the affected users.
            _ => return None,
        };
        Some(self.activity_on(verb, "pull_request", &body))
    }

    fn issue(&self) -> Option<Notice<'static>> {
        let body = excerpt(text(self.json, "issue.body"));
        match self.action {
            "opened" => Some(self.activity_on("opened", "issue", &body)),
            "closed" | "reopened" => Some(self.activity_on(self.action, "issue", "")),
            _ => None,
        }
    }

    /// Builds a notice about a new comment. `object` is the name of the payload field that describes what was commented
    /// on. Bot comments are skipped, because they repeat build results.
    fn comment(&self, object: &str, sign: &str) -> Option<Notice<'static>> {
        if self.action != "created" || text(self.json, "sender.type") == "Bot" {
            return None;
        }
        let object = self.json.get(object);
        let commit: String = text(object, "commit_id").chars().take(8).collect();
        let number = if sign.is_empty() { commit } else { scalar(object, "number") };
        let subject = subject(sign, &number, text(object, "title"));
        let comment = self.json.get("comment");
        let body = excerpt(text(comment, "body"));
        Some(activity(self.place, self.who, &format!("commented on {subject}"), body, text(comment, "html_url")))
    }

    fn review(&self, state: &str) -> Option<Notice<'static>> {
        let body = excerpt(first(self.json, &["review.body", "review.content"]));
        let verb = match state {
            "approved" => "approved",
            "changes_requested" => "requested changes to",
            // A review without a body has only line comments, which concern just the author and the reviewer.
            "commented" if !body.is_empty() => "reviewed",
            _ => return None,
        };
        let link = first(self.json, &["review.html_url", "pull_request.html_url"]).to_string();
        Some(Notice { link: link.into(), ..self.activity_on(verb, "pull_request", &body) })
    }

    /// Reports a published release. The `created`, `released` and `edited` actions are ignored, because they would
    /// duplicate that notice.
    fn release(&self) -> Option<Notice<'static>> {
        let release = self.json.get("release");
        let (tag, name) = (text(release, "tag_name"), text(release, "name"));
        let kind = if release.get("prerelease") == true { "pre-release" } else { "release" };
        let name = if name.contains(tag) { name.to_string() } else { format!("{tag} {name}") };
        let what = format!("published {kind} {}", name.trim());
        let body = excerpt(text(release, "body"));
        (self.action == "published").then(|| activity(self.place, self.who, &what, body, text(release, "html_url")))
    }
}
