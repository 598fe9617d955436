//! Finds the edits and replacements that lie too far ahead in a room for the backlog of `tail` to see them.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use crate::cli::commands::connection::{Failure, Requester};
use crate::cli::commands::timeline::backlog::BUFFERED_MAX;
use crate::cli::commands::{print_error, rejection_code, timeline};
use crate::client::core::calls::{Event, Options, Query};
use crate::limits;
use crate::model::{ErrorCode, HistoryAnchor, HistoryRange, MessageQuery, RoomEvent, Selection};
use crate::tls::trust::TlsConnector;
use crate::types::{Position, Seq};

/// Reads pages on a connection of its own, because a response would otherwise queue behind the room's events.
pub(in crate::cli::commands) struct LateChanges {
    options: Options,
    trust: TlsConnector,
    timeout: Option<Duration>,
    requester: Option<Requester>,
    /// The end of the history to update, or 0 if events are printed as they are.
    pub end: Position,
    /// The end of the last page.
    next: Position,
    /// The edits and the replaced messages of the last page.
    edits: BTreeMap<Seq, RoomEvent<'static>>,
    replaced: BTreeSet<Seq>,
    /// For each message that was printed with an edit that is still ahead, the position of that edit.
    applied: BTreeMap<Seq, Position>,
}

impl LateChanges {
    pub fn new(options: Options, trust: TlsConnector, timeout: Option<Duration>) -> LateChanges {
        let (requester, end, next, edits, replaced, applied) = Default::default();
        LateChanges { options, trust, timeout, requester, end, next, edits, replaced, applied }
    }

    /// Gives a message its current text. Returns false for an event that is outdated, and is not to be printed.
    pub fn update(&mut self, event: &mut RoomEvent<'static>, keeps_replaced: bool) -> Result<bool, Failure> {
        if !event.what.is_message() {
            let is_old_edit = event.what.text().is_some() && event.position <= self.end;
            let applied = self.applied.get(&event.subject()).copied().filter(|_| is_old_edit);
            if applied == Some(event.position) {
                self.applied.remove(&event.subject());
            }
            return Ok(applied.is_none());
        }
        if self.end.0.saturating_sub(event.position.0) < BUFFERED_MAX as u64 {
            self.requester = None;
            return Ok(true);
        }
        if event.position >= self.next {
            self.read_page(event)?;
        }
        if let Some(edit) = self.edits.remove(&event.seq) {
            timeline::edit(event, &edit.user, edit.what.text().unwrap_or_default());
            self.applied.insert(event.seq, edit.position);
        }
        Ok(keeps_replaced || !self.replaced.contains(&event.seq))
    }

    fn read_page(&mut self, first: &RoomEvent<'_>) -> Result<(), Failure> {
        let requester = match &mut self.requester {
            Some(requester) => requester,
            none => none.insert(Requester::start(self.options.clone(), self.trust.clone(), None)?),
        };
        if let Some(timeout) = self.timeout {
            requester.reset_timeout(timeout);
        }
        let range = HistoryRange::new(HistoryAnchor::Position(first.position), 0, limits::CLIENT_HISTORY_PAGE);
        match requester.try_query(Query::Messages(MessageQuery::new(first.room, Selection::History(range))))? {
            Ok(Event::Messages { page, .. }) => {
                let messages = page.fold();
                self.edits = messages.iter().filter_map(|it| Some((it.latest.seq, it.edit?.clone()))).collect();
                // A version from after the end may never be printed.
                let printed = messages.iter().filter(|message| message.latest.position <= self.end);
                self.replaced = printed.flat_map(|message| &message.replaced).map(|event| event.seq).collect();
                self.next = page.history.as_ref().map_or(self.end, |info| info.next);
            }
            Ok(_) | Err((ErrorCode::NotYet, _)) => {
                print_error("the server needs an upgrade to report late edits; old messages may have outdated texts");
                self.next = self.end;
            }
            Err((code, text)) => return Err((rejection_code(code), text)),
        }
        Ok(())
    }
}
