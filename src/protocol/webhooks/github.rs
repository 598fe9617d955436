//! GitHub webhooks. Gitea and Forgejo use the same format. Users often choose GitHub's "Send me everything" option, so
//! this module filters out events that a team would consider noise.

use super::Post;
use super::code_host::{Build, Commits, Push, activity, excerpt, latest, subject};
use super::payload::{at, first, list, scalar, text};
use super::text::{key, line, priority, seconds_between};
use crate::limits::WEBHOOK_SUMMARY_BYTES_MAX;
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
    let place = first(json, &["repository.full_name", "organization.login"]);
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
            "workflow_run" => self.workflow_run(),
            "check_run" | "check_suite" => self.check(event),
            "status" => self.status(),
            "deployment_status" => self.deployment(),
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
            "pull_request_review" => self.review(),
            "discussion" if self.action == "created" => {
                Some(self.activity_on("opened discussion", "discussion", &excerpt(text(self.json, "discussion.body"))))
            }
            "release" => self.release(),
            "dependabot_alert" | "code_scanning_alert" | "secret_scanning_alert" => self.security_alert(event),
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

    fn review(&self) -> Option<Notice<'static>> {
        let body = excerpt(text(self.json, "review.body"));
        let verb = match text(self.json, "review.state") {
            _ if self.action != "submitted" => return None,
            "approved" => "approved",
            "changes_requested" => "requested changes to",
            // A review without a body has only line comments, which concern just the author and the reviewer.
            "commented" if !body.is_empty() => "reviewed",
            _ => return None,
        };
        let link = text(self.json, "review.html_url").to_string();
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

    fn workflow_run(&self) -> Option<Post> {
        let run = self.json.get("workflow_run");
        let is_completed = self.action == "completed";
        let branch = text(run, "head_branch");
        let build = Build {
            place: self.place,
            name: first(self.json, &["workflow_run.name", "workflow.name", "workflow_run.path"]),
            branch,
            state: state(run),
            seconds: seconds_between(text(run, "run_started_at"), text(run, "updated_at")).filter(|_| is_completed),
            text: line(first(run, &["display_title", "head_commit.message"]), WEBHOOK_SUMMARY_BYTES_MAX),
            link: text(run, "html_url"),
            key: self.key("run", &scalar(run, "id")),
            time_ms: latest(run, &["created_at", "run_started_at", "updated_at"]),
            attempt: run.get("run_attempt").as_u64().unwrap_or(0),
            is_shared: self.is_main(branch),
        };
        build.post()
    }

    /// Reports a third-party check. Checks from GitHub Actions are skipped, because its `workflow_run` event has more
    /// detail.
    fn check(&self, kind: &str) -> Option<Post> {
        let check = self.json.get(kind);
        if text(check, "app.slug") == "github-actions" {
            return None;
        }
        let branch = first(check, &["head_branch", "check_suite.head_branch"]);
        let build = Build {
            place: self.place,
            name: first(check, &["name", "app.name"]),
            branch,
            state: state(check),
            seconds: seconds_between(text(check, "started_at"), text(check, "completed_at")),
            text: line(
                first(check, &["output.title", "output.summary", "head_commit.message"]),
                WEBHOOK_SUMMARY_BYTES_MAX,
            ),
            link: first(check, &["details_url", "html_url"]),
            key: self.key(kind, &scalar(check, "id")),
            time_ms: latest(check, &["started_at", "completed_at", "updated_at"]),
            attempt: 0,
            is_shared: self.is_main(branch),
        };
        build.post()
    }

    /// Reports a legacy commit status, as one notice per context and commit.
    fn status(&self) -> Option<Post> {
        let context = text(self.json, "context");
        let branch = list(self.json, "branches").next().map(|branch| text(branch, "name")).unwrap_or_default();
        let build = Build {
            place: self.place,
            name: context,
            branch,
            state: match text(self.json, "state") {
                "pending" => "running",
                state => state,
            },
            text: line(text(self.json, "description"), WEBHOOK_SUMMARY_BYTES_MAX),
            link: first(self.json, &["target_url", "commit.html_url"]),
            key: self.key(context, text(self.json, "sha")),
            time_ms: latest(self.json, &["created_at", "updated_at"]),
            is_shared: self.is_main(branch),
            ..Build::default()
        };
        build.post()
    }

    fn deployment(&self) -> Option<Post> {
        let status = self.json.get("deployment_status");
        let environment = first(self.json, &["deployment_status.environment", "deployment.environment"]);
        let build = Build {
            place: self.place,
            name: &format!("deployment to {}", line(environment, 80)),
            state: text(status, "state"),
            text: line(
                first(self.json, &["deployment_status.description", "deployment.description"]),
                WEBHOOK_SUMMARY_BYTES_MAX,
            ),
            link: first(status, &["environment_url", "target_url", "log_url"]),
            key: self.key("deployment", &scalar(self.json, "deployment.id")),
            time_ms: latest(status, &["created_at", "updated_at"]),
            is_shared: environment.to_ascii_lowercase().starts_with("prod"),
            ..Build::default()
        };
        build.post()
    }

    /// Reports a security alert about the code or its dependencies.
    fn security_alert(&self, event: &str) -> Option<Notice<'static>> {
        if !matches!(self.action, "created" | "reopened") {
            return None;
        }
        let alert = self.json.get("alert");
        let what =
            first(alert, &["security_advisory.summary", "rule.description", "secret_type_display_name", "secret_type"]);
        let severity = first(alert, &["security_advisory.severity", "rule.security_severity_level", "rule.severity"]);
        let details = [
            "dependency.package.name",
            "dependency.manifest_path",
            "most_recent_instance.location.path",
            "security_advisory.cve_id",
        ];
        let details: Vec<&str> = details.iter().map(|path| text(alert, path)).filter(|text| !text.is_empty()).collect();
        Some(Notice {
            title: format!("{}: {}: {what}", self.place, event.replace('_', " ")).into(),
            text: line(&details.join(", "), WEBHOOK_SUMMARY_BYTES_MAX).into(),
            link: first(self.json, &["alert.html_url", "repository.html_url"]).to_string().into(),
            tags: severity.replace(',', " ").into(),
            // Cap the priority at 4 (high), so that a security alert does not page anyone.
            priority: if severity.is_empty() { 4 } else { priority(severity).min(4) },
            ..Notice::default()
        })
    }

    /// Returns true for the default branch.
    fn is_main(&self, branch: &str) -> bool {
        !branch.is_empty() && branch == text(self.json, "repository.default_branch")
    }

    fn key(&self, kind: &str, id: &str) -> String {
        key(&["github", text(self.json, "repository.html_url"), kind, id])
    }
}

/// Returns the run's conclusion, or its status if it has not finished.
fn state(run: Json<'_>) -> &str {
    if at(run, "conclusion").as_str().is_some() { text(run, "conclusion") } else { text(run, "status") }
}
