//! The notices of builds, checks and deployments, and the alerts of those that the whole team depends on.

use super::Post;
use super::payload::text;
use super::text::{duration, time_ms};
use crate::model::{Notice, Report};
use crate::protocol::json::Json;

/// One run of a build, check or deployment. It is posted as one notice, which is updated in place, except that the
/// result of a run in a series replaces the series' previous result.
#[derive(Default)]
pub struct Build<'a> {
    pub place: &'a str,
    /// The name of the job, such as `test` or `deployment to production`.
    pub name: &'a str,
    /// Empty if not applicable.
    pub branch: &'a str,
    /// The state as reported by GitHub or GitLab, such as `in_progress` or `failed`.
    pub state: &'a str,
    pub seconds: Option<u64>,
    pub text: String,
    pub link: &'a str,
    pub key: String,
    /// Set if a failure affects the whole team: for the default branch, for example, but not for a pull request.
    pub series: Option<Series>,
    /// When the build entered this state, as Unix time in milliseconds.
    pub time_ms: Option<u64>,
    /// A number that grows with each retry.
    pub attempt: u64,
}

/// A run's place among the runs that answer the same question, such as those of one workflow on one branch. The result
/// of the latest run opens or resolves the alert of the series.
pub struct Series {
    pub key: String,
    /// When the run was created, as Unix time in milliseconds. A retry does not change it.
    pub created_ms: Option<u64>,
    /// A number that grows with each run.
    pub number: Option<u64>,
}

impl Series {
    /// Orders results by run, and those of one run by attempt or else by time. The time of a result alone would let a
    /// slow or retried old run overrule a newer one.
    fn version(&self, attempt: u64, time_ms: Option<u64>) -> Option<u64> {
        // The time is preferred, because numbers start again when a code host is restored from a backup.
        let run = match (self.created_ms, self.number) {
            (Some(ms), number) => (ms / 1000).min(u32::MAX.into()) << 12 | (number.unwrap_or(0) & 0xFFF),
            (None, number) => number?.min(u64::MAX >> 20),
        };
        let age = time_ms.zip(self.created_ms).map_or(0, |(time, created)| time.saturating_sub(created) / 1000);
        let revision = if attempt > 0 { attempt } else { age };
        Some(run << 20 | revision.min(0xF_FFFF))
    }
}

/// Returns the latest of the timestamps at these paths.
pub fn latest(json: Json<'_>, paths: &[&str]) -> Option<u64> {
    paths.iter().filter_map(|path| time_ms(text(json, path))).max()
}

impl Build<'_> {
    /// Returns `None` for a queued build.
    pub fn post(self) -> Option<Post> {
        let in_series = self.series.is_some();
        let (state, tag, priority) = match self.state {
            // In a series, the result does not replace this notice, so its wording must stay true.
            "in_progress" | "running" => (if in_series { "started" } else { "is running" }, "running", 2),
            "success" | "neutral" => ("succeeded", "succeeded", 2),
            "failure" | "failed" | "error" | "timed_out" | "startup_failure" => {
                ("failed", "failed", if in_series { 4 } else { 3 })
            }
            "cancelled" | "canceled" | "stale" => ("was canceled", "cancelled", 2),
            "skipped" => ("was skipped", "skipped", 1),
            "completed" => ("finished", "finished", 2),
            "action_required" | "manual" => ("needs manual action", "waiting", 3),
            _ => return None,
        };
        let branch = if self.branch.is_empty() { String::new() } else { format!(" on {}", self.branch) };
        let seconds = self.seconds.filter(|seconds| *seconds > 0);
        let after = seconds.map(|seconds| format!(" after {}", duration(seconds))).unwrap_or_default();
        // Timestamps often have a resolution of one second, so the attempt and the stage break ties.
        let stage = match tag {
            "running" => 0,
            "waiting" => 1,
            _ => 2,
        };
        let version = |time_ms: u64| time_ms.min(u64::MAX >> 16) << 16 | self.attempt.min(0x3FFF) << 2 | stage;
        // Any notice with the key of the series would resolve its alert, so only a failure and a success have that key.
        let (key, version) = match self.series.filter(|_| tag == "failed" || self.state == "success") {
            Some(series) => (series.key.clone(), series.version(self.attempt, self.time_ms)),
            None => (self.key, self.time_ms.map(version)),
        };
        let notice = Notice {
            title: format!("{}: {} {state}{branch}{after}", self.place, self.name).into(),
            text: self.text.into(),
            link: self.link.to_string().into(),
            tags: tag.into(),
            key: key.into(),
            priority,
        };
        Some(Post { notice, report: version.map(Report::Version) })
    }
}
