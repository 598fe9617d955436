//! Workflow runs, checks, commit statuses and deployments of GitHub and Gitea.

use super::repository::{is_default_branch, key_in, place};
use crate::limits::WEBHOOK_SUMMARY_BYTES_MAX;
use crate::protocol::json::Json;
use crate::protocol::webhooks::Post;
use crate::protocol::webhooks::builds::{Build, Series, latest};
use crate::protocol::webhooks::payload::{at, first, list, scalar, text};
use crate::protocol::webhooks::text::{line, seconds_between};

fn is_fork(json: Json<'_>) -> bool {
    let head = text(json, "workflow_run.head_repository.full_name");
    !head.is_empty() && head != place(json)
}

/// Returns the series of an event's workflow run, if it has one for the default branch.
fn workflow_series(json: Json<'_>) -> Option<Series> {
    let run = json.get("workflow_run");
    let branch = text(run, "head_branch");
    // The branch of a pull request can have the name of the default branch.
    let is_shared =
        is_default_branch(json, branch) && !is_fork(json) && !text(run, "event").starts_with("pull_request");
    // Two workflows can have the same name, and a run can have its own.
    let workflow = first(json, &["workflow_run.path", "workflow.path", "workflow_run.name", "workflow.name"]);
    is_shared.then(|| Series {
        key: key_in(json, &["workflow", workflow, branch]),
        created_ms: latest(run, &["created_at"]),
        number: run.get("run_number").as_u64().or_else(|| run.get("id").as_u64()),
    })
}

pub fn workflow_run(json: Json<'_>) -> Option<Post> {
    let run = json.get("workflow_run");
    let (branch, head) = (text(run, "head_branch"), text(run, "head_repository.full_name"));
    // Gitea has other names for the times.
    let (start, end) = (first(run, &["run_started_at", "started_at"]), first(run, &["completed_at", "updated_at"]));
    let fork_branch = format!("{}:{branch}", head.split('/').next().unwrap_or_default());
    let build = Build {
        place: place(json),
        name: first(json, &["workflow_run.name", "workflow.name", "workflow_run.path"]),
        branch: if is_fork(json) { &fork_branch } else { branch },
        state: state(run),
        seconds: seconds_between(start, end).filter(|_| text(json, "action") == "completed"),
        text: line(first(run, &["display_title", "head_commit.message"]), WEBHOOK_SUMMARY_BYTES_MAX),
        link: text(run, "html_url"),
        key: key_in(json, &["run", &scalar(run, "id")]),
        time_ms: latest(run, &["created_at", "run_started_at", "updated_at", "started_at", "completed_at"]),
        attempt: run.get("run_attempt").as_u64().unwrap_or(0),
        series: workflow_series(json),
    };
    build.post()
}

/// Reports a third-party check. Checks from GitHub Actions are skipped, because its `workflow_run` event has more detail.
pub fn check(json: Json<'_>, kind: &str) -> Option<Post> {
    let check = json.get(kind);
    let app = text(check, "app.slug");
    if app == "github-actions" {
        return None;
    }
    // GitHub omits the branch if it is in a fork.
    let branch = first(check, &["head_branch", "check_suite.head_branch"]);
    let name = first(check, &["name", "app.name"]);
    // A suite only sums up its runs, so its failure would be a second alert.
    let series = (kind == "check_run" && is_default_branch(json, branch)).then(|| Series {
        key: key_in(json, &["check", app, name, branch]),
        created_ms: latest(check, &["check_suite.created_at"]),
        number: at(check, "check_suite.id").as_u64(),
    });
    let build = Build {
        place: place(json),
        name,
        branch,
        state: state(check),
        seconds: seconds_between(text(check, "started_at"), text(check, "completed_at")),
        text: line(first(check, &["output.title", "output.summary", "head_commit.message"]), WEBHOOK_SUMMARY_BYTES_MAX),
        link: first(check, &["details_url", "html_url"]),
        key: key_in(json, &[kind, &scalar(check, "id")]),
        time_ms: latest(check, &["started_at", "completed_at", "updated_at"]),
        attempt: 0,
        series,
    };
    build.post()
}

/// Reports a legacy commit status, as one notice per context and commit.
pub fn status(json: Json<'_>) -> Option<Post> {
    let context = text(json, "context");
    let mut branches = list(json, "branches").map(|branch| text(branch, "name"));
    let default_branch = branches.clone().find(|branch| is_default_branch(json, branch));
    let time_ms = latest(json, &["created_at", "updated_at"]);
    let series = default_branch.map(|branch| Series {
        key: key_in(json, &["status", context, branch]),
        // A committer's clock that is ahead must not hide the results of later commits.
        created_ms: latest(json, &["commit.commit.committer.date"]).into_iter().chain(time_ms).min(),
        number: None,
    });
    let build = Build {
        place: place(json),
        name: context,
        branch: default_branch.or_else(|| branches.next()).unwrap_or_default(),
        state: match text(json, "state") {
            "pending" => "running",
            state => state,
        },
        text: line(text(json, "description"), WEBHOOK_SUMMARY_BYTES_MAX),
        link: first(json, &["target_url", "commit.html_url"]),
        key: key_in(json, &[context, text(json, "sha")]),
        time_ms,
        series,
        ..Build::default()
    };
    build.post()
}

pub fn deployment(json: Json<'_>) -> Option<Post> {
    let (deployment, status) = (json.get("deployment"), json.get("deployment_status"));
    let environment = first(json, &["deployment_status.environment", "deployment.environment"]);
    let (state, is_production) = (text(status, "state"), environment.to_ascii_lowercase().starts_with("prod"));
    let (series, attempt) = match workflow_series(json) {
        // The run fails too, so both share one alert. Only the run can resolve it, because it may have further jobs.
        Some(series) => {
            let attempt = at(json, "workflow_run.run_attempt").as_u64();
            ((state != "success").then_some(series), attempt.unwrap_or(1))
        }
        None => {
            // Several workflows can deploy different things to one environment.
            let key =
                key_in(json, &["environment", environment, text(deployment, "task"), text(json, "workflow.path")]);
            let (created_ms, number) = (latest(deployment, &["created_at"]), deployment.get("id").as_u64());
            (Some(Series { key, created_ms, number }), 0)
        }
    };
    let build = Build {
        place: place(json),
        name: &format!("deployment to {}", line(environment, 80)),
        state,
        text: line(
            first(json, &["deployment_status.description", "deployment.description"]),
            WEBHOOK_SUMMARY_BYTES_MAX,
        ),
        link: first(status, &["environment_url", "target_url", "log_url"]),
        key: key_in(json, &["deployment", &scalar(deployment, "id")]),
        time_ms: latest(status, &["created_at", "updated_at"]),
        attempt,
        series: series.filter(|_| is_production),
        ..Build::default()
    };
    build.post()
}

/// Returns the run's conclusion, or its status if it has not finished.
fn state(run: Json<'_>) -> &str {
    first(run, &["conclusion", "status"])
}
