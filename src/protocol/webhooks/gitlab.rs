//! GitLab webhooks. GitLab only sends event types that the user has explicitly enabled, so almost every event is
//! posted, in some cases as just one short line.

use std::collections::BTreeSet;

use super::Post;
use super::builds::{Build, Series, latest};
use super::code_host::{Commits, Push, activity, excerpt, is_null_hash, subject};
use super::payload::{first, list, scalar, text};
use super::text::{and_more, key, line};
use crate::limits::{WEBHOOK_ITEMS_SHOWN, WEBHOOK_SUMMARY_BYTES_MAX};
use crate::model::Notice;
use crate::protocol::json::Json;

/// Describes an event without an action, such as those of the webhook's **Test** button.
const UNKNOWN_ACTION: &str = "sent an event about";

/// Converts an event into a notice. Returns `None` if it is filtered out.
///
/// # Errors
/// Fails if the payload is not a GitLab event.
pub fn read(json: Json<'_>, commits: &Commits) -> Result<Option<Post>, String> {
    let kind = first(json, &["object_kind", "event_name"]);
    if kind.is_empty() {
        return Err("missing `object_kind` or `event_name` field: expected a GitLab webhook payload".to_string());
    }
    let place = first(json, &["project.path_with_namespace", "project_name", "group.full_path", "group_path"]);
    let who = first(json, &["user.username", "user_username", "user.name", "user_name"]);
    Ok(GitlabEvent { json, commits, kind, place, who, action: first(json, &["object_attributes.action", "action"]) }
        .post())
}

struct GitlabEvent<'a> {
    json: Json<'a>,
    commits: &'a Commits,
    kind: &'a str,
    place: &'a str,
    who: &'a str,
    action: &'a str,
}

impl GitlabEvent<'_> {
    fn post(&self) -> Option<Post> {
        match self.kind {
            "pipeline" => self.pipeline(),
            "build" => self.job(),
            "deployment" => self.deployment(),
            _ => self.notice().map(Post::from),
        }
    }

    fn notice(&self) -> Option<Notice<'static>> {
        match self.kind {
            "push" | "tag_push" => self.push(),
            "merge_request" => self.merge_request(),
            "issue" | "work_item" => self.issue(),
            "note" => self.note(),
            "release" => self.release(),
            // Ignore emoji reactions, which only interest the author.
            "emoji" => None,
            _ => Some(self.other()),
        }
    }

    /// Builds a notice about an action on the event's merge request or issue.
    fn activity_on(&self, verb: &str, sign: &str, body: &str) -> Notice<'static> {
        let object = self.json.get("object_attributes");
        let subject = subject(sign, &scalar(object, "iid"), text(object, "title"));
        activity(self.place, self.who, &format!("{verb} {subject}"), body.to_string(), text(object, "url"))
    }

    fn push(&self) -> Option<Notice<'static>> {
        let (before, after) = (text(self.json, "before"), text(self.json, "after"));
        let project = text(self.json, "project.web_url");
        let reference = text(self.json, "ref");
        let name = reference.splitn(3, '/').last().unwrap_or_default();
        let link = if is_null_hash(before) || is_null_hash(after) || before.is_empty() {
            format!("{project}/-/commits/{name}")
        } else {
            format!("{project}/-/compare/{before}...{after}")
        };
        let push = Push {
            place: self.place,
            who: self.who,
            reference,
            before,
            after,
            is_deleted: false,
            // GitLab does not report this.
            is_forced: false,
            commits: self.commits,
            // GitLab lists at most 20 commits.
            total: self.json.get("total_commits_count").as_u64(),
            link: if is_null_hash(after) { project } else { &link },
        };
        push.notice()
    }

    fn merge_request(&self) -> Option<Notice<'static>> {
        let body = excerpt(text(self.json, "object_attributes.description"));
        let is_ready = self.json.get("changes").get("draft").get("previous") == true
            && self.json.get("changes").get("draft").get("current") == false;
        let (verb, body) = match self.action {
            "open" if self.json.get("object_attributes").get("draft") == true => ("opened draft", body),
            "open" => ("opened", body),
            "update" if is_ready => ("requested a review of", body),
            "reopen" => ("reopened", String::new()),
            "merge" => ("merged", String::new()),
            "close" => ("closed", String::new()),
            // GitLab sends `approval` when more approvals are still required, and `approved` for the final one.
            "approval" | "approved" => ("approved", String::new()),
            "unapproval" | "unapproved" => ("revoked approval of", String::new()),
            "" => (UNKNOWN_ACTION, body),
            // Ignore new commits, labels and assignments.
            _ => return None,
        };
        Some(self.activity_on(verb, "!", &body))
    }

    fn issue(&self) -> Option<Notice<'static>> {
        let body = excerpt(text(self.json, "object_attributes.description"));
        match self.action {
            "open" => Some(self.activity_on("opened", "#", &body)),
            "close" => Some(self.activity_on("closed", "#", "")),
            "reopen" => Some(self.activity_on("reopened", "#", "")),
            "" => Some(self.activity_on(UNKNOWN_ACTION, "#", &body)),
            _ => None,
        }
    }

    /// Reports a comment. System notes are skipped, because they repeat other events.
    fn note(&self) -> Option<Notice<'static>> {
        let note = self.json.get("object_attributes");
        if self.action == "update" || note.get("system") == true {
            return None;
        }
        let commit: String = text(self.json, "commit.id").chars().take(8).collect();
        let titled = |sign: &str, object: &str| {
            let object = self.json.get(object);
            subject(sign, &first_scalar(object, &["iid", "id"]), text(object, "title"))
        };
        let subject = match text(note, "noteable_type") {
            "MergeRequest" => titled("!", "merge_request"),
            "Issue" => titled("#", "issue"),
            "Snippet" => titled("$", "snippet"),
            _ => commit,
        };
        let body = excerpt(text(note, "note"));
        Some(activity(self.place, self.who, &format!("commented on {subject}"), body, text(note, "url")))
    }

    fn pipeline(&self) -> Option<Post> {
        let pipeline = self.json.get("object_attributes");
        let (id, branch) = (scalar(pipeline, "id"), text(pipeline, "ref"));
        let has_failed = |job: &Json<'_>| text(*job, "status") == "failed" && job.get("allow_failure") != true;
        let failed = list(self.json, "builds").filter(has_failed);
        let more = and_more(failed.clone().count().saturating_sub(WEBHOOK_ITEMS_SHOWN));
        let failed: Vec<String> =
            failed.take(WEBHOOK_ITEMS_SHOWN).map(|job| line(text(job, "name"), 80)).chain(more).collect();
        let commit = text(self.json, "commit.message").trim().lines().next().unwrap_or_default();
        let mut body = vec![line(commit, WEBHOOK_SUMMARY_BYTES_MAX)];
        body.extend((!failed.is_empty()).then(|| format!("failed: {}", failed.join(", "))));
        body.retain(|body| !body.is_empty());
        // A pipeline has no time of its last change. When it is retried, only its jobs have new times.
        let times = list(self.json, "builds").chain([pipeline]);
        let time_ms = times.filter_map(|part| latest(part, &["created_at", "started_at", "finished_at"])).max();
        let page = format!("{}/-/pipelines/{id}", text(self.json, "project.web_url"));
        let build = Build {
            place: self.place,
            name: "pipeline",
            branch,
            state: text(pipeline, "status"),
            seconds: seconds(pipeline.get("duration")),
            text: body.join("\n"),
            link: Some(text(pipeline, "url")).filter(|url| !url.is_empty()).unwrap_or(&page),
            key: self.key("pipeline", &id),
            time_ms,
            attempt: 0,
            series: self.pipeline_series(pipeline),
        };
        build.post()
    }

    /// Returns the series of a pipeline for a tag or the default branch.
    fn pipeline_series(&self, pipeline: Json<'_>) -> Option<Series> {
        let (branch, source, is_tag) = (text(pipeline, "ref"), text(pipeline, "source"), pipeline.get("tag") == true);
        let is_default = !branch.is_empty() && branch == text(self.json, "project.default_branch");
        // The branch of a merge request can have the name of the default branch.
        let is_request = source.ends_with("_request_event") || self.json.get("merge_request").is_object();
        if is_request || !(is_tag || is_default) {
            return None;
        }
        // Schedules, triggers and child pipelines run jobs of their own on the same branch, and nothing else in the
        // event tells them apart.
        let jobs = list(self.json, "builds").filter(|_| !matches!(source, "" | "push"));
        let jobs: BTreeSet<&str> = jobs.map(|job| text(job, "name")).collect();
        let id: Vec<&str> = [branch, source].into_iter().chain(jobs).collect();
        Some(Series {
            key: self.key(if is_tag { "tag" } else { "branch" }, &key(&id)),
            created_ms: latest(pipeline, &["created_at"]),
            number: pipeline.get("iid").as_u64().or_else(|| pipeline.get("id").as_u64()),
        })
    }

    /// Reports a job. A retry updates the same notice. A failure opens no alert, because that of its pipeline does.
    fn job(&self) -> Option<Post> {
        let (name, branch) = (text(self.json, "build_name"), text(self.json, "ref"));
        // Every failure skips the jobs of all later stages. They never started, so there is no notice to replace.
        let has = |name: &str| !text(self.json, name).is_empty();
        if text(self.json, "build_status") == "skipped" && has("build_created_at") && !has("build_started_at") {
            return None;
        }
        let mut body = line(text(self.json, "commit.message"), WEBHOOK_SUMMARY_BYTES_MAX);
        // GitLab sends `unknown_failure` for jobs that have not failed, too.
        match text(self.json, "build_failure_reason") {
            "" | "unknown_failure" => {}
            reason => body += &format!("\nreason: {}", line(reason, 80).replace('_', " ")),
        }
        let page = format!("{}/-/jobs/{}", text(self.json, "project.web_url"), scalar(self.json, "build_id"));
        let build = Build {
            place: self.place,
            name: &format!("job {}", line(name, 80)),
            branch,
            state: text(self.json, "build_status"),
            seconds: seconds(self.json.get("build_duration")),
            text: body,
            link: &page,
            key: self.key(name, &scalar(self.json, "pipeline_id")),
            time_ms: latest(self.json, &["build_created_at", "build_started_at", "build_finished_at"]),
            attempt: self.json.get("retries_count").as_u64().unwrap_or(0),
            series: None,
        };
        build.post()
    }

    fn deployment(&self) -> Option<Post> {
        let environment = text(self.json, "environment");
        let build = Build {
            place: self.place,
            name: &format!("deployment to {}", line(environment, 80)),
            state: text(self.json, "status"),
            text: line(text(self.json, "commit_title"), WEBHOOK_SUMMARY_BYTES_MAX),
            link: first(self.json, &["deployable_url", "environment_external_url", "commit_url"]),
            key: self.key("deployment", &scalar(self.json, "deployment_id")),
            time_ms: latest(self.json, &["status_changed_at"]),
            series: (text(self.json, "environment_tier") == "production").then(|| Series {
                key: self.key("environment", environment),
                created_ms: None,
                number: self.json.get("deployment_id").as_u64(),
            }),
            ..Build::default()
        };
        build.post()
    }

    fn release(&self) -> Option<Notice<'static>> {
        // The event does not name the publisher.
        let (tag, name) = (text(self.json, "tag"), text(self.json, "name"));
        let name = if name.contains(tag) { name.to_string() } else { format!("{tag} {name}") };
        (self.action == "create").then(|| Notice {
            title: format!("{}: release {name} was published", self.place).into(),
            text: excerpt(text(self.json, "description")).into(),
            link: text(self.json, "url").to_string().into(),
            ..Notice::default()
        })
    }

    /// Reports events without a dedicated format: wiki pages, milestones, feature flags, expiring tokens,
    /// vulnerabilities and members.
    fn other(&self) -> Notice<'static> {
        let object = match self.json.get("object_attributes") {
            object if object.is_null() => self.json,
            object => object,
        };
        let details = ["action", "state", "active", "severity", "expires_at", "group_access"];
        let details =
            details.map(|name| (name, scalar(object, name))).into_iter().filter(|(_, value)| !value.is_empty());
        let details: Vec<String> = details.map(|(name, value)| format!("{name}={}", line(&value, 80))).collect();
        let place = if self.place.is_empty() { "GitLab" } else { self.place };
        let name = first(object, &["title", "name", "user_username", "username", "full_path", "path_with_namespace"]);
        Notice {
            title: format!("{place}: {} {name}", self.kind.replace('_', " ")).into(),
            text: details.join(", ").into(),
            link: first(self.json, &["object_attributes.url", "project.web_url"]).to_string().into(),
            ..Notice::default()
        }
    }

    /// Builds a replacement key. It includes the project URL, because IDs are only unique per GitLab instance.
    fn key(&self, kind: &str, id: &str) -> String {
        key(&["gitlab", text(self.json, "project.web_url"), kind, id])
    }
}

/// Returns the value of the first field in `names` that holds a number or a nonempty string.
fn first_scalar(json: Json<'_>, names: &[&str]) -> String {
    names.iter().map(|name| scalar(json, name)).find(|word| !word.is_empty()).unwrap_or_default()
}

/// Truncates a duration to whole seconds.
fn seconds(duration: Json<'_>) -> Option<u64> {
    duration.as_f64().filter(|seconds| *seconds >= 0.0).map(|seconds| seconds as u64)
}
