//! Tracks the oldest messages in this server's log, and how much of the log has expired. The maintenance worker does
//! the reading, one query at a time.

use super::retention_policy::AgePolicy;
use crate::chat::State;
use crate::limits;
use crate::storage::maintenance::survey_job::{MessageCursor, SurveyQuery, SurveyResult};
use crate::types::{LogIndex, Now, Tick};

#[derive(Clone, Debug, Default)]
pub(in crate::node) struct LogSurvey {
    /// The oldest message that is not trimmed.
    readable: MessageCursor,
    /// The oldest message on disk. It is tracked only while an age is enforced.
    stored: MessageCursor,
    /// An index, and a log age that no entry up to it exceeds.
    expired: (LogIndex, u64),
    is_waiting: bool,
    retry_at: Tick,
    /// The earliest time for the next search for expired entries.
    next_search: Tick,
    /// The enforced policy while this server is serving, and when that last changed.
    policy: (Option<AgePolicy>, Tick),
    /// The log age of the state, and when this server applied it.
    clock: Option<(u64, Tick)>,
}

impl LogSurvey {
    /// Follows the state. `first` is the first entry on disk, and `policy` is `None` unless this server is serving.
    pub fn update(&mut self, now: Tick, state: &State, first: LogIndex, policy: Option<AgePolicy>) {
        let age_ms = state.clock().age_ms;
        self.clock = self.clock.filter(|(known_ms, _)| *known_ms == age_ms).or(Some((age_ms, now)));
        if self.policy.0 != policy {
            (self.policy, self.next_search) = ((policy, now), now);
        }
        for (cursor, start) in [(&mut self.readable, first.max(state.trimmed().next())), (&mut self.stored, first)] {
            if state.messages() == 0 {
                *cursor = MessageCursor { index: state.applied().next(), age_ms, is_found: false };
            } else if cursor.index < start {
                (cursor.index, cursor.is_found) = (start, false);
            }
        }
    }

    /// Returns the next query for the worker. No timer is needed, because heartbeats wake the node.
    pub fn next_query(&mut self, now: Tick, state: &State, is_leader: bool) -> Option<SurveyQuery> {
        if self.is_waiting || now < self.retry_at {
            return None;
        }
        let to = state.applied();
        let scan = |cursor: MessageCursor| {
            (!cursor.is_found && (LogIndex(1)..=to).contains(&cursor.index))
                .then_some(SurveyQuery::FirstMessage { from: cursor.index, to })
        };
        let query = scan(self.readable)
            .or_else(|| is_leader.then(|| self.search_expired(now, state)).flatten())
            .or_else(|| self.policy.0.and(scan(self.stored)));
        self.is_waiting = query.is_some();
        query
    }

    fn search_expired(&mut self, now: Tick, state: &State) -> Option<SurveyQuery> {
        let policy = self.policy.0.filter(|_| now >= self.next_search)?;
        let age_ms = state.clock().age_ms.checked_sub(policy.age.as_ms())?;
        let oldest = self.oldest_readable().filter(|oldest| oldest.age_ms <= age_ms)?;
        self.next_search = now.after(policy.tick_interval());
        Some(SurveyQuery::LastUntil { from: oldest.index, to: state.applied(), age_ms })
    }

    pub fn on_result(&mut self, now: Tick, result: SurveyResult) {
        self.is_waiting = false;
        match result {
            SurveyResult::FirstMessage { from, cursor } => {
                for known in [&mut self.readable, &mut self.stored].into_iter().filter(|known| known.index == from) {
                    *known = MessageCursor { age_ms: cursor.age_ms.max(known.age_ms), ..cursor };
                }
            }
            SurveyResult::LastUntil { index, age_ms } => self.expired = (index, age_ms),
            SurveyResult::Unreadable => self.retry_at = now.after(limits::SURVEY_RETRY_DELAY),
        }
    }

    /// Returns the index to trim to, if any. The age is checked again, because it may have been raised since the search.
    pub fn trim_due(&self, policy: AgePolicy, state: &State) -> Option<LogIndex> {
        let (index, age_ms) = self.expired;
        (index > state.trimmed() && policy.expiry_of(age_ms) <= state.clock().age_ms).then_some(index)
    }

    pub fn oldest_readable(&self) -> Option<MessageCursor> {
        self.readable.is_found.then_some(self.readable)
    }

    pub fn oldest_stored(&self) -> Option<MessageCursor> {
        self.stored.is_found.then_some(self.stored)
    }

    /// Returns a log age that no readable message precedes, or `None` if it is certain that there is none.
    pub fn history_start(&self, state: &State) -> Option<u64> {
        (state.messages() > 0 && self.readable.index <= state.applied()).then_some(self.readable.age_ms)
    }

    /// Returns the enforced policy, once it has had time to take effect on this server.
    pub fn settled_policy(&self, now: Tick) -> Option<AgePolicy> {
        self.policy.0.filter(|_| now.since(self.policy.1) >= limits::RETENTION_GRACE)
    }

    /// Estimates the log age that the leader would stamp now. The estimate can be too high, so no deletion may rely on it.
    /// The wall clock covers the time before this server started.
    pub fn estimated_age(&self, now: Now, state: &State) -> u64 {
        let last = state.clock();
        let applied_at = self.clock.filter(|(age_ms, _)| *age_ms == last.age_ms).map_or(now.tick, |(_, at)| at);
        last.age_ms.saturating_add(now.tick.since(applied_at).as_ms().max(now.wall_ms.saturating_sub(last.time_ms)))
    }
}
