//! Rate-limited logging for warnings that untrusted clients can trigger. Each distinct warning is logged at most once
//! per interval, with the number of suppressed repeats.

use std::collections::BTreeMap;

use crate::limits;
use crate::types::Tick;

/// Maximum number of distinct warnings tracked. Any additional warnings are suppressed and counted together.
const DISTINCT_MAX: usize = 64;

/// Tracks when each warning was last logged and how often it has occurred since.
#[derive(Debug, Default)]
pub struct WarningLimiter {
    seen: BTreeMap<String, (Tick, u64)>,
    overflow: u64,
}

impl WarningLimiter {
    /// Logs a warning unless the same one was logged recently.
    pub fn warn(&mut self, now: Tick, text: &str) {
        if let Some(line) = self.line(now, text) {
            log::warn!("{line}");
        }
    }

    /// Returns the line to log, or `None` if the warning is suppressed.
    fn line(&mut self, now: Tick, text: &str) -> Option<String> {
        let is_recent = |last: Tick| now.since(last) < limits::WARNING_INTERVAL;
        if let Some((last, times)) = self.seen.get_mut(text) {
            if is_recent(*last) {
                *times += 1;
                return None;
            }
            let line = if *times > 0 { format!("{text} (repeated {times} more times)") } else { text.to_owned() };
            (*last, *times) = (now, 0);
            return Some(line);
        }
        if self.seen.len() >= DISTINCT_MAX {
            self.seen.retain(|_, (last, _)| is_recent(*last));
        }
        if self.seen.len() >= DISTINCT_MAX {
            self.overflow += 1;
            return None;
        }
        self.seen.insert(text.to_owned(), (now, 0));
        let others = std::mem::take(&mut self.overflow);
        Some(if others > 0 { format!("{text} ({others} other warnings suppressed)") } else { text.to_owned() })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn repeated_warning_is_suppressed_and_counted() {
        let mut warnings = WarningLimiter::default();
        assert_eq!(warnings.line(Tick(0), "a").as_deref(), Some("a"));
        assert_eq!(warnings.line(Tick(1), "a"), None);
        assert_eq!(warnings.line(Tick(1), "b").as_deref(), Some("b"));
        let later = Tick(0).after(limits::WARNING_INTERVAL);
        assert!(warnings.line(later, "a").is_some_and(|line| line.contains("1 more")));
    }

    #[test]
    fn number_of_distinct_warnings_is_bounded() {
        let mut warnings = WarningLimiter::default();
        let logged = (0..1000).filter(|n| warnings.line(Tick(1), &n.to_string()).is_some()).count();
        assert_eq!(logged, DISTINCT_MAX);
        assert_eq!(warnings.seen.len(), DISTINCT_MAX);
    }
}
