//! Notices shared by GitHub and GitLab: user activity, pushes and builds.

use super::Post;
use super::payload::text;
use super::text::{SUMMARY_BYTES_MAX, duration, line, time_ms};
use crate::model::{Notice, Report};
use crate::protocol::json::Json;

/// Maximum number of commit subject lines shown for a push.
const COMMITS_SHOWN: usize = 3;

/// Builds a notice about a user's action, such as `acme/shop: ann merged #12 Fix the login`.
pub fn activity(place: &str, who: &str, what: &str, text: String, link: &str) -> Notice<'static> {
    let who = if who.is_empty() { "somebody" } else { who };
    let colon = if place.is_empty() { "" } else { ": " };
    Notice {
        title: format!("{place}{colon}{who} {what}").into(),
        text: text.into(),
        link: link.to_string().into(),
        ..Notice::default()
    }
}

/// Formats a subject such as `#12 Fix the login`. `sign` is the prefix for the number, such as `#` or `!`.
pub fn subject(sign: &str, number: &str, title: &str) -> String {
    let sign = if number.is_empty() { "" } else { sign };
    format!("{sign}{number} {title}").trim().to_string()
}

/// Returns the first paragraph of a Markdown text as one line, skipping headings, quotes and template comments.
pub fn excerpt(markdown: &str) -> String {
    let mut pieces = markdown.split("<!--");
    let mut text = pieces.next().unwrap_or_default().to_string();
    text.extend(pieces.filter_map(|piece| piece.split_once("-->")).map(|(_, after_comment)| after_comment));
    let is_skipped = |line: &&str| line.is_empty() || line.starts_with(['#', '>']);
    let paragraph: Vec<&str> = text
        .lines()
        .map(str::trim)
        .skip_while(is_skipped)
        .take_while(|line| !is_skipped(line))
        .take(SUMMARY_BYTES_MAX)
        .collect();
    line(&paragraph.join(" "), SUMMARY_BYTES_MAX)
}

/// Returns the commit messages to show for a push, newest first.
pub fn newest<'a>(messages: impl Iterator<Item = &'a str>) -> Vec<&'a str> {
    let mut newest = Vec::new();
    for message in messages {
        newest.truncate(COMMITS_SHOWN - 1);
        newest.insert(0, message);
    }
    newest
}

/// A push of commits or a tag.
pub struct Push<'a> {
    pub place: &'a str,
    pub who: &'a str,
    /// The full ref, including `refs/heads/` or `refs/tags/`.
    pub reference: &'a str,
    pub is_deleted: bool,
    pub is_forced: bool,
    pub commits: usize,
    /// The most recent commit messages, newest first.
    pub messages: Vec<&'a str>,
    pub link: &'a str,
}

impl Push<'_> {
    /// Builds the notice for this push. Returns `None` if the push only created or deleted a branch. Such pushes
    /// accompany every merge, and the merge is reported separately.
    pub fn notice(&self) -> Option<Notice<'static>> {
        let Push { place, who, reference, commits, link, .. } = self;
        if let Some(tag) = reference.strip_prefix("refs/tags/") {
            let what = if self.is_deleted { "deleted tag" } else { "pushed tag" };
            return Some(activity(place, who, &format!("{what} {tag}"), String::new(), link));
        }
        if self.is_deleted || *commits == 0 {
            return None;
        }
        let branch = reference.strip_prefix("refs/heads/").unwrap_or(reference);
        let verb = if self.is_forced { "force-pushed" } else { "pushed" };
        let plural = if *commits == 1 { "" } else { "s" };
        let first_line = |message: &&str| line(message.trim().lines().next().unwrap_or_default(), SUMMARY_BYTES_MAX);
        let mut text: Vec<String> = self.messages.iter().take(COMMITS_SHOWN).map(first_line).collect();
        let more = commits.saturating_sub(text.len());
        text.extend((more > 0 && !text.is_empty()).then(|| format!("and {more} more")));
        Some(activity(place, who, &format!("{verb} {commits} commit{plural} to {branch}"), text.join("\n"), link))
    }
}

/// A build, check or deployment. It is posted as one notice, which is updated in place when it finishes.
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
    /// Whether a failure affects the whole team. True for the default branch, for example, but not for a personal
    /// branch.
    pub is_shared: bool,
    /// When the build entered this state, as Unix time in milliseconds.
    pub time_ms: Option<u64>,
    /// A number that grows with each retry.
    pub attempt: u64,
}

/// Returns the latest of the timestamps at these paths.
pub fn latest(json: Json<'_>, paths: &[&str]) -> Option<u64> {
    paths.iter().filter_map(|path| time_ms(text(json, path))).max()
}

impl Build<'_> {
    /// Returns `None` for a queued build.
    pub fn post(self) -> Option<Post> {
        let (state, tag, priority) = match self.state {
            "in_progress" | "running" => ("is running", "running", 2),
            "success" | "neutral" => ("succeeded", "succeeded", 2),
            "failure" | "failed" | "error" | "timed_out" | "startup_failure" => {
                ("failed", "failed", if self.is_shared { 4 } else { 3 })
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
        let report = self.time_ms.map(version).map(Report::Version);
        let notice = Notice {
            title: format!("{}: {} {state}{branch}{after}", self.place, self.name).into(),
            text: self.text.into(),
            link: self.link.to_string().into(),
            tags: tag.into(),
            key: self.key.into(),
            priority,
        };
        Some(Post { notice, report })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_excerpt_skips_headings_quotes_and_comments() {
        assert_eq!(
            excerpt("<!-- Say what\nit does --> \n## Summary\n\n> quoted\n\nFixes the\r\nlogin.\n\nMore."),
            "Fixes the login."
        );
        assert_eq!(excerpt("<!-- only a hint"), "");
        assert_eq!(excerpt(""), "");
    }
}
