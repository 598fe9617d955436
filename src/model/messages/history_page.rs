//! Reduces a page of history to its messages and their current texts.

use super::replacement::{Slot, replaces};
use crate::model::{Amendment, EventKind, HistoryAnchor, HistoryRange, MessagePage, RoomEvent};
use crate::types::Seq;

/// What a page has of one message.
pub(crate) struct PagedMessage<'a> {
    pub latest: &'a RoomEvent<'static>,
    pub replaced: Vec<&'a RoomEvent<'static>>,
    /// The last edit of the latest version.
    pub edit: Option<&'a RoomEvent<'static>>,
    identity: Option<Slot>,
    is_deleted: bool,
}

impl PagedMessage<'_> {
    fn versions(&self) -> impl Iterator<Item = &RoomEvent<'static>> {
        self.replaced.iter().copied().chain([self.latest])
    }

    fn has(&self, identity: Option<Slot>) -> bool {
        identity.is_some() && self.identity == identity
    }

    /// A key can also start a new message, as when an alert fires again. The server then leaves the earlier text.
    fn is_continued_by(&self, later: &RoomEvent<'_>, identity: Option<Slot>) -> bool {
        !self.is_deleted
            && (self.has(identity) || self.versions().any(|version| replaces(later, version)))
            && (self.edit.unwrap_or(self.latest).what.text() == Some("")
                || self.latest.clone().redacted() == *self.latest)
    }
}

impl HistoryRange {
    /// Selects `count` messages, with `seq` in the middle.
    pub(crate) fn around(seq: Seq, count: u32) -> HistoryRange {
        HistoryRange::new(HistoryAnchor::Message(seq), count / 2, count - count / 2)
    }
}

impl MessagePage {
    pub(crate) fn is_in_range(&self, event: &RoomEvent<'_>) -> bool {
        self.history.as_ref().is_some_and(|info| (info.first..info.next).contains(&event.position))
    }

    /// Returns the numbers of the messages in the range, including replaced and deleted ones.
    pub(crate) fn numbers(&self) -> impl Iterator<Item = Seq> {
        self.events.iter().filter(|event| event.what.is_message() && self.is_in_range(event)).map(|event| event.seq)
    }

    /// Returns the end of the preceding page, if there is one.
    pub(crate) fn older(&self) -> Option<HistoryAnchor> {
        let info = self.history.as_ref().filter(|info| info.oldest < info.first && info.first < info.next)?;
        (self.numbers().next() != Some(Seq(1))).then_some(HistoryAnchor::Position(info.first))
    }

    /// Returns the start of the following page, if there is one.
    pub(crate) fn newer(&self) -> Option<HistoryAnchor> {
        let info = self.history.as_ref().filter(|info| info.first < info.next && info.next <= info.latest)?;
        Some(HistoryAnchor::Position(info.next))
    }

    /// Returns the messages that were not deleted, in the order of their latest versions.
    pub(crate) fn fold(&self) -> Vec<PagedMessage<'_>> {
        let mut messages: Vec<PagedMessage<'_>> = Vec::new();
        for event in &self.events {
            let identity = self.identities.of(event);
            if let EventKind::Amended(seq, amendment) = &event.what {
                let target = messages.iter_mut().rfind(|message| message.versions().any(|version| version.seq == *seq));
                match (target, &**amendment) {
                    (Some(message), Amendment::Text(_)) => message.edit = Some(event),
                    (Some(message), Amendment::Deleted) => message.is_deleted = true,
                    _ => {}
                }
                if **amendment == Amendment::Deleted {
                    messages.iter_mut().for_each(|message| message.is_deleted |= message.has(identity));
                }
            } else if !event.key().is_empty()
                && let Some(message) = messages.iter_mut().rfind(|message| message.is_continued_by(event, identity))
            {
                message.replaced.push(std::mem::replace(&mut message.latest, event));
                (message.edit, message.identity) = (None, identity.or(message.identity));
            } else if event.what.is_message() {
                messages.push(PagedMessage {
                    latest: event,
                    replaced: Vec::new(),
                    edit: None,
                    identity,
                    is_deleted: false,
                });
            }
        }
        messages.retain(|message| !message.is_deleted);
        messages.sort_by_key(|message| message.latest.seq);
        messages
    }

    /// Converts the response to `range` to the form that [`MessagePage::messages`] reads.
    ///
    /// A message belongs to the page of its latest version, so that paging finds it once. A page around a message also
    /// has the latest versions of the messages that were replaced later.
    pub(crate) fn to_list(&self, range: HistoryRange) -> MessagePage {
        let is_around = range.before > 0 && range.after > 0;
        let is_listed = |message: &PagedMessage<'_>| {
            self.is_in_range(message.latest) || (is_around && message.versions().any(|event| self.is_in_range(event)))
        };
        let events = self.fold().into_iter().filter(is_listed).flat_map(|message| [Some(message.latest), message.edit]);
        let (events, presentations) = (events.flatten().cloned().collect(), self.presentations.clone());
        MessagePage { events, presentations, fresh: self.fresh, ..MessagePage::default() }
    }
}
