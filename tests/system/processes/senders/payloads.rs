//! What each sender posts with its default settings, written from its source code or documentation.

use serde_json::{Value, json};

#[derive(Clone, Copy, PartialEq)]
pub enum State {
    Down,
    /// A reminder, or the failure of the next run.
    StillDown,
    Up,
    Running,
    Canceled,
}

#[derive(Clone, Copy)]
pub struct Event {
    /// The name of the monitor, workflow or project.
    pub monitor: &'static str,
    pub state: State,
    /// The number of the run, and the minute in which it was created.
    pub run: u32,
    pub attempt: u32,
}

impl Event {
    fn pick<T>(self, down: T, up: T) -> T {
        if self.state == State::Up { up } else { down }
    }

    fn stage(self, [down, up, running, canceled]: [&'static str; 4]) -> &'static str {
        match self.state {
            State::Down | State::StillDown => down,
            State::Up => up,
            State::Running => running,
            State::Canceled => canceled,
        }
    }

    fn created(self) -> String {
        format!("2026-03-01T10:{:02}:00Z", self.run)
    }

    /// Older runs take longer, so the time of a result does not reveal the order of the runs.
    fn updated(self) -> String {
        format!("2026-03-01T{}:{:02}:00Z", 10 + self.attempt, 59 - self.run)
    }

    fn check_url(self) -> String {
        format!("https://hc.example.org/cloaked/{}/", hex::encode(self.monitor))
    }
}

pub struct Request {
    /// The path segment after `/hooks/`, or empty for ntfy's JSON format.
    pub hook: &'static str,
    /// The `X-GitHub-Event` header.
    pub event: &'static str,
    pub body: Value,
}

/// The name of a sender, and its request for an event.
type Sender = (&'static str, fn(Event) -> Request);

pub const SENDERS: &[Sender] = &[
    ("alertmanager", |event| request("alertmanager", alert_group(event))),
    ("alertmanager-slack", alertmanager_slack),
    ("grafana", grafana),
    ("kuma-ntfy", kuma_ntfy),
    ("kuma-slack", |event| request("slack", json!({"text": format!("{}\n{}", event.monitor, kuma_message(event))}))),
    ("kuma-slack-rich", kuma_slack_rich),
    ("gatus-ntfy", gatus_ntfy),
    ("gatus-slack", gatus_slack),
    ("healthchecks-ntfy", healthchecks_ntfy),
    ("healthchecks-slack", healthchecks_slack),
    ("dependabot", dependabot),
];

pub const BUILDS: &[Sender] = &[
    ("github-workflow", github_workflow),
    ("github-check", github_check),
    ("github-status", github_status),
    ("github-deployment", github_deployment),
    ("gitea-workflow", gitea_workflow),
    ("gitlab-pipeline", gitlab_pipeline),
    ("gitlab-deployment", gitlab_deployment),
];

fn request(hook: &'static str, body: Value) -> Request {
    Request { hook, event: "", body }
}

fn alert_group(event: Event) -> Value {
    let (status, labels) = (event.pick("firing", "resolved"), json!({"alertname": event.monitor}));
    // A repeat has the start time of its failure, which is the test's second event.
    let start = if event.state == State::StillDown { Event { run: 2, ..event } } else { event };
    let alert = json!({"status": status, "labels": labels, "annotations": {"summary": "no response"},
        "startsAt": start.created(), "endsAt": event.pick("0001-01-01T00:00:00Z".to_string(), event.created())});
    json!({"version": "4", "receiver": "chat", "status": status, "alerts": [alert], "groupLabels": labels,
        "commonLabels": labels, "groupKey": format!("{{}}:{{alertname=\"{}\"}}", event.monitor), "truncatedAlerts": 0})
}

fn grafana(event: Event) -> Request {
    let mut body = alert_group(event);
    (body["version"], body["orgId"], body["state"]) = ("1".into(), 1.into(), event.pick("alerting", "ok").into());
    body["title"] = format!("[{}] {} ", event.pick("FIRING:1", "RESOLVED"), event.monitor).into();
    request("grafana", body)
}

fn alertmanager_slack(event: Event) -> Request {
    let title = format!("[{}] {} (db1 critical)", event.pick("FIRING:1", "RESOLVED"), event.monitor);
    let link = "http://alerts.example.org:9093/#/alerts?receiver=chat";
    let attachment = json!({"title": title, "title_link": link, "text": "", "fallback": format!("{title} | {link}"),
        "callback_id": "", "footer": "", "color": event.pick("danger", "good")});
    request("slack", json!({"username": "Alertmanager", "attachments": [attachment]}))
}

pub fn kuma_ntfy(event: Event) -> Request {
    let button = json!({"action": "view", "label": format!("Open {}", event.monitor), "url": "https://example.org/"});
    let body = json!({"title": format!("{} {} [Uptime-Kuma]", event.monitor, event.pick("Down", "Up")), "priority": 5,
        "message": event.pick("timeout of 48000ms exceeded", "200 - OK"), "actions": [button],
        "tags": [event.pick("red_circle", "green_circle"), "env: prod"]});
    request("", body)
}

fn kuma_message(event: Event) -> String {
    format!("[{}] {}", event.monitor, event.pick("[🔴 Down] timeout of 48000ms exceeded", "[✅ Up] 200 - OK"))
}

fn kuma_slack_rich(event: Event) -> Request {
    let fields = [format!("*Message*\n{}", kuma_message(event)), format!("*Time (UTC)*\n{}", event.created())];
    let blocks = json!([{"type": "header", "text": {"type": "plain_text", "text": event.monitor}},
        {"type": "context", "elements": [{"type": "mrkdwn", "text": "_production_"}]},
        {"type": "section", "fields": fields.map(|text| json!({"type": "mrkdwn", "text": text}))}]);
    let attachment = json!({"color": event.pick("#e01e5a", "#2eb886"), "blocks": blocks});
    request("slack", json!({"text": kuma_message(event), "attachments": [attachment]}))
}

fn gatus_state(event: Event) -> String {
    let state = event.pick("triggered due to having failed 3", "resolved after passing successfully 2");
    format!("has been {state} time(s) in a row")
}

fn gatus_ntfy(event: Event) -> Request {
    let message = format!("An alert {}\n{} [STATUS] == 200", gatus_state(event), event.pick("🔴", "🟢"));
    let body = json!({"title": format!("Gatus: core/{}", event.monitor), "message": message, "priority": 3,
        "tags": [event.pick("rotating_light", "white_check_mark")]});
    request("", body)
}

fn gatus_slack(event: Event) -> Request {
    let results = format!("{} - `[STATUS] == 200`\n", event.pick(":x:", ":white_check_mark:"));
    let attachment = json!({"title": ":helmet_with_white_cross: Gatus", "color": event.pick("#DD0000", "#36A64F"),
        "text": format!("An alert for *core/{}* {}", event.monitor, gatus_state(event)),
        "fields": [{"title": "Condition results", "value": results, "short": false}]});
    request("slack", json!({"text": "", "attachments": [attachment]}))
}

/// All checks have the same name, which Healthchecks allows.
fn healthchecks_ntfy(event: Event) -> Request {
    let body = json!({"title": event.pick("backup is DOWN", "backup is UP"), "message": "Period: 1 day", "priority": 3,
        "markdown": true, "tags": [event.pick("red_circle", "green_circle")],
        "actions": [{"action": "view", "label": "View on Healthchecks.io", "url": event.check_url()}]});
    request("", body)
}

fn healthchecks_slack(event: Event) -> Request {
    let state = event.pick("DOWN", "UP");
    let attachment = json!({"color": event.pick("danger", "good"), "title": format!("“backup” is {state}."),
        "fallback": format!("The check \"backup\" is {state}."), "title_link": event.check_url(), "text": null,
        "fields": [{"title": "Period", "value": "1 day", "short": true}]});
    request("slack", json!({"username": "Healthchecks.io", "attachments": [attachment]}))
}

fn github(event: &'static str, mut body: Value) -> Request {
    body["repository"] = json!({"full_name": "acme/shop", "html_url": "https://git.example.org/acme/shop",
        "default_branch": "master", "created_at": "2020-01-01T00:00:00Z"});
    Request { hook: "github", event, body }
}

fn dependabot(event: Event) -> Request {
    let alert = json!({"number": event.monitor.as_bytes()[0], "state": event.pick("open", "fixed"),
        "updated_at": event.created(), "security_advisory": {"summary": "Pads to the right", "severity": "high"}});
    github("dependabot_alert", json!({"action": event.pick("reintroduced", "fixed"), "alert": alert}))
}

/// Returns the `status` and `conclusion` of a run.
fn progress(event: Event) -> (&'static str, Option<&'static str>) {
    let conclusion = Some(event.stage(["failure", "success", "", "cancelled"])).filter(|it| !it.is_empty());
    (if conclusion.is_some() { "completed" } else { "in_progress" }, conclusion)
}

pub fn github_workflow(event: Event) -> Request {
    let (status, conclusion) = progress(event);
    let run = json!({"id": 20_000_000_000 + u64::from(event.run), "run_number": event.run, "run_attempt": event.attempt,
        "name": event.monitor, "path": format!(".github/workflows/{}.yml", event.monitor), "event": "push",
        "head_branch": "master", "head_repository": {"full_name": "acme/shop"}, "status": status,
        "conclusion": conclusion, "created_at": event.created(), "updated_at": event.updated()});
    github("workflow_run", json!({"action": status, "workflow_run": run}))
}

fn gitea_workflow(event: Event) -> Request {
    let (status, conclusion) = progress(event);
    let run = json!({"id": 100 + event.run, "run_number": event.run, "run_attempt": 0, "event": "push",
        "path": format!("{}.yml@refs/heads/master", event.monitor), "head_branch": "master", "status": status,
        "conclusion": conclusion, "started_at": event.created(), "completed_at": event.updated()});
    github("workflow_run", json!({"action": status, "workflow": {"name": event.monitor}, "workflow_run": run}))
}

fn github_check(event: Event) -> Request {
    let (status, conclusion) = progress(event);
    let check = json!({"id": 10 * event.run + event.attempt, "name": event.monitor, "app": {"slug": "ci"},
        "status": status, "conclusion": conclusion, "completed_at": conclusion.map(|_| event.updated()),
        "check_suite": {"id": event.run, "head_branch": "master", "created_at": event.created()}});
    github("check_run", json!({"action": conclusion.map_or("created", |_| "completed"), "check_run": check}))
}

/// A commit status has no state for a canceled run.
fn github_status(event: Event) -> Request {
    let body = json!({"sha": format!("{:040x}", event.run), "context": event.monitor, "updated_at": event.updated(),
        "state": event.stage(["failure", "success", "pending", "pending"]), "branches": [{"name": "fix"}, {"name": "master"}],
        "commit": {"commit": {"committer": {"date": event.created()}}}});
    github("status", body)
}

fn github_deployment(event: Event) -> Request {
    let state = event.stage(["failure", "success", "in_progress", "inactive"]);
    let body = json!({"action": "created", "deployment": {"id": event.run, "task": "deploy", "created_at": event.created()},
        "deployment_status": {"state": state, "environment": "production", "created_at": event.updated()},
        "workflow": {"path": format!(".github/workflows/{}.yml", event.monitor)}});
    github("deployment_status", body)
}

/// A deployment by a job of `github_workflow`.
pub fn actions_deployment(event: Event) -> Request {
    let mut request = github_deployment(event);
    request.body["workflow_run"] =
        github_workflow(Event { state: State::Running, ..event }).body["workflow_run"].take();
    request
}

fn gitlab(event: Event, mut body: Value) -> Request {
    body["project"] = json!({"path_with_namespace": format!("acme/{}", event.monitor), "default_branch": "master",
        "web_url": format!("https://gitlab.example.org/acme/{}", event.monitor)});
    request("gitlab", body)
}

const GITLAB_STATES: [&str; 4] = ["failed", "success", "running", "canceled"];

pub fn gitlab_pipeline(event: Event) -> Request {
    let [created, updated] = [event.created(), event.updated()].map(|time| time.replace('T', " ").replace('Z', " UTC"));
    let status = event.stage(GITLAB_STATES);
    let pipeline = json!({"id": 500 + event.run, "iid": event.run, "ref": "master", "tag": false, "source": "push",
        "status": status, "created_at": created});
    let jobs = json!([{"name": "test", "status": status, "started_at": updated}]);
    gitlab(
        event,
        json!({"object_kind": "pipeline", "object_attributes": pipeline, "merge_request": null, "builds": jobs}),
    )
}

fn gitlab_deployment(event: Event) -> Request {
    let body = json!({"object_kind": "deployment", "status": event.stage(GITLAB_STATES), "deployment_id": event.run,
        "status_changed_at": event.updated(), "environment": "production", "environment_tier": "production"});
    gitlab(event, body)
}
