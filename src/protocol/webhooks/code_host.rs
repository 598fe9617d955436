//! Notices shared by GitHub and GitLab: user activity and pushes.

use super::payload::text;
use super::text::{and_more, line, lines};
use crate::limits::{MESSAGE_BYTES_CEILING, PUSH_COMMITS_SHOWN, WEBHOOK_SUMMARY_BYTES_MAX};
use crate::model::Notice;
use crate::protocol::json::Json;
use crate::util::plain_text::AT_SIGNS;

/// Builds a notice about a user's action, such as `acme/shop: ann merged #12 Fix the login`.
pub fn activity(place: &str, who: &str, what: &str, text: String, link: &str) -> Notice<'static> {
    let who = if who.is_empty() { "unknown user" } else { who };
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

/// Returns the first paragraph of a Markdown text as one line, followed by `…` if there is more. Skips template
/// comments, and leading headings and quotes unless there is nothing else.
pub fn excerpt(markdown: &str) -> String {
    let mut pieces = markdown.split("<!--");
    let mut text = pieces.next().unwrap_or_default().to_string();
    text.extend(pieces.filter_map(|piece| piece.split_once("-->")).map(|(_, after_comment)| after_comment));
    // A heading needs a space after its `#` signs, unlike a reference to an issue.
    let is_heading = |line: &str| {
        line.starts_with('#') && line.trim_start_matches('#').chars().next().is_none_or(char::is_whitespace)
    };
    let is_skipped = |line: &&str| line.is_empty() || line.starts_with('>') || is_heading(line);
    let mut lines = text.lines().map(str::trim).skip_while(is_skipped).peekable();
    let mut paragraph: Vec<&str> =
        std::iter::from_fn(|| lines.next_if(|line| !is_skipped(line))).take(WEBHOOK_SUMMARY_BYTES_MAX).collect();
    if paragraph.is_empty() {
        return line(&text, WEBHOOK_SUMMARY_BYTES_MAX);
    }
    paragraph.extend(lines.any(|line| !line.is_empty()).then_some("…"));
    line(&paragraph.join(" "), WEBHOOK_SUMMARY_BYTES_MAX)
}

/// The commits of a push so far. They arrive oldest first.
#[derive(Default)]
pub struct Commits {
    count: usize,
    /// The subjects of the most recent commits, newest first.
    subjects: Vec<String>,
}

impl Commits {
    pub fn add(&mut self, commit: Json<'_>) {
        self.count += 1;
        self.subjects.truncate(PUSH_COMMITS_SHOWN - 1);
        let subject = text(commit, "message").trim().lines().next().unwrap_or_default();
        self.subjects.insert(0, line(subject, WEBHOOK_SUMMARY_BYTES_MAX));
    }
}

/// Returns true for the all-zero hash, which means no commit.
pub fn is_null_hash(hash: &str) -> bool {
    !hash.is_empty() && hash.bytes().all(|digit| digit == b'0')
}

/// A push of commits or a tag.
pub struct Push<'a> {
    pub place: &'a str,
    pub who: &'a str,
    /// The full ref, including `refs/heads/` or `refs/tags/`.
    pub reference: &'a str,
    /// The commit hashes of the ref before and after the push.
    pub before: &'a str,
    pub after: &'a str,
    pub is_deleted: bool,
    pub is_forced: bool,
    pub commits: &'a Commits,
    /// The number of commits, if the sender lists only some of them.
    pub total: Option<u64>,
    pub link: &'a str,
}

impl Push<'_> {
    /// Builds the notice for this push. Returns `None` if the push only created or deleted a branch. Such pushes
    /// accompany every merge, and the merge is reported separately.
    pub fn notice(&self) -> Option<Notice<'static>> {
        let Push { place, who, reference, before, after, link, .. } = *self;
        let is_deleted = self.is_deleted || is_null_hash(after);
        if let Some(tag) = reference.strip_prefix("refs/tags/") {
            let what = if is_deleted { "deleted tag" } else { "pushed tag" };
            return Some(activity(place, who, &format!("{what} {tag}"), String::new(), link));
        }
        let commits = self.total.and_then(|total| usize::try_from(total).ok()).unwrap_or(0).max(self.commits.count);
        let has_moved = self.is_forced || !before.is_empty() && !is_null_hash(before) && before != after;
        if is_deleted || commits == 0 && !has_moved {
            return None;
        }
        let branch = reference.trim_prefix("refs/heads/");
        let verb = if self.is_forced { "force-pushed" } else { "pushed" };
        if commits == 0 {
            let [before, after] = [before, after].map(|hash| hash.get(..8).unwrap_or(hash));
            let moved = if after.is_empty() { String::new() } else { format!(", moved from {before} to {after}") };
            return Some(activity(place, who, &format!("{verb} to {branch}"), format!("No new commits{moved}"), link));
        }
        let plural = if commits == 1 { "" } else { "s" };
        let mut text = self.commits.subjects.clone();
        text.extend(and_more(commits - text.len()).filter(|_| !text.is_empty()));
        Some(activity(place, who, &format!("{verb} {commits} commit{plural} to {branch}"), text.join("\n"), link))
    }
}

/// Rewrites a notice so that it mentions no one. Anyone may have written its text, and the names in it are those of the
/// code host. A sign that could start a mention becomes a small `﹫`, which search folds to `@`. In a URL, it is percent-encoded.
pub fn remove_mentions(notice: &mut Notice<'_>) {
    for field in [&mut notice.title, &mut notice.text].into_iter().filter(|field| field.contains(AT_SIGNS)) {
        // Sanitize first, because removing a control sequence can move an `@` to the start of a word.
        let text = lines(field, 2 * MESSAGE_BYTES_CEILING);
        let (mut quoted, mut is_url) = (String::with_capacity(text.len()), false);
        for c in text.chars() {
            is_url = !c.is_whitespace() && (is_url || quoted.ends_with("://"));
            if AT_SIGNS.contains(&c) && !quoted.ends_with(|c: char| c.is_ascii_alphanumeric()) {
                quoted.push_str(match (is_url, c) {
                    (true, '@') => "%40",
                    (true, _) => "%EF%BC%A0",
                    (false, _) => "﹫",
                });
            } else {
                quoted.push(c);
            }
        }
        *field = quoted.into();
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_excerpt_skips_headings_quotes_and_comments() {
        assert_eq!(
            excerpt("<!-- Say what\nit does --> \n## Summary\n\n> quoted\n\nFixes the\r\nlogin.\n\nMore."),
            "Fixes the login. …"
        );
        assert_eq!(excerpt("<!-- only a hint"), "");
        assert_eq!(excerpt(""), "");
        assert_eq!(excerpt("#12 broke prod\n#13 too"), "#12 broke prod #13 too");
        assert_eq!(excerpt("# Roll back now"), "# Roll back now");
    }
}
