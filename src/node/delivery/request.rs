//! What the queues of a lane offer to send, and what they need for that.

use super::receipts::{PageEvent, Receipts};
use crate::chat::delivery::Destination;
use crate::chat::delivery::pages::{PageId, PagedMessage};
use crate::config::EndpointRules;
use crate::limits;
use crate::model::{InboxItem, Incident, Subject, Target};
use crate::node::reads::{Inboxes, ItemText, Presence, item_without_text};
use crate::node::{Context, View};
use crate::types::{AccountId, Lamport, Span, Tick};

/// What the lanes share during one iteration.
pub(super) struct Sources<'a> {
    pub inboxes: &'a mut Inboxes,
    pub presence: &'a Presence,
    /// The id of the newest item in any inbox.
    pub latest: Lamport,
    /// The work done so far.
    pub steps: usize,
}

/// A destination as this server sees it.
#[derive(Clone, Copy)]
pub(super) struct Recipient<'a> {
    pub destination: &'a Destination,
    pub rules: EndpointRules,
    pub receipts: &'a Receipts,
}

pub(super) fn rules_of(view: &View, destination: &Destination) -> EndpointRules {
    let Target::Endpoint { name, .. } = &destination.target else { return EndpointRules::default() };
    view.config.delivery().endpoint(name).map(|endpoint| endpoint.rules()).unwrap_or_default()
}

#[derive(Clone, Debug)]
pub(super) enum Request {
    Test {
        id: Lamport,
        requested_ms: u64,
    },
    /// The id and the time of each item, and the cursor that follows them.
    Items {
        items: Vec<(Lamport, u64)>,
        end: Lamport,
        is_urgent: bool,
    },
    Calls {
        calls: Vec<PageEvent>,
        shown: PageEvent,
        /// Whether their alerts are below the threshold.
        are_warnings: bool,
    },
    /// The end of a page, or else of the open summary.
    End(Option<PageEvent>),
    Withdrawal(PageEvent),
    Resolutions(Vec<PageEvent>),
    /// The end of the oldest incident that a message has opened.
    MessageEnd,
}

impl Request {
    /// Identifies a request that has a text, even if a retry summarizes more items.
    pub fn head(&self) -> Option<PageEvent> {
        match self {
            Request::Items { items, .. } => Some((PageId::default(), items.first()?.0)),
            Request::Calls { calls, .. } => calls.first().copied(),
            Request::Test { .. }
            | Request::End(_)
            | Request::Withdrawal(_)
            | Request::Resolutions(_)
            | Request::MessageEnd => None,
        }
    }
}

/// The order in which requests start while their destination is failing.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Precedence {
    New,
    FailedPage,
    FailedItem,
    End,
}

/// The next request of a queue.
pub(super) struct Offer {
    pub precedence: Precedence,
    pub first: Lamport,
    /// `None` while its text is being read.
    pub draft: Option<Draft>,
}

pub(super) struct Draft {
    pub request: Request,
    /// Unique among the destination's notifications.
    pub id: String,
    pub time_ms: u64,
    pub subject: Subject,
    pub incident: Incident,
}

/// How long a queue's next notification has waited for the log reader.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct TextWait {
    waited: Span,
    last_asked: Option<Tick>,
}

impl TextWait {
    /// Returns the item of an alert's message, or `None` while its text is being read. The alert stands in for a message that
    /// is gone.
    pub fn item(
        &mut self,
        cx: &mut Context<'_>,
        account: AccountId,
        PagedMessage { id, reference, index }: PagedMessage,
        sources: &mut Sources<'_>,
    ) -> Option<InboxItem> {
        let is_gone =
            index <= cx.state.trimmed() || cx.state.message_tables().is_deleted(reference.room, reference.seq);
        let text =
            if is_gone { ItemText::Gone } else { sources.inboxes.item_for_delivery(cx, account, (id, &reference)) };
        let item = match text {
            ItemText::Ready(item) => *item,
            ItemText::Pending if !self.is_over(cx.now.tick) => return None,
            ItemText::Pending | ItemText::Gone => item_without_text(cx, account, (id, &reference))?,
        };
        *self = TextWait::default();
        Some(item)
    }

    /// A waiting queue asks in every pass. A longer gap is a pause or another server's turn, and the reader is not to blame for it.
    pub fn is_over(&mut self, now: Tick) -> bool {
        let (_, idle) = limits::DELIVERY_PASS_INTERVAL;
        let gap = self.last_asked.replace(now).map_or(Span(0), |last| now.since(last));
        self.waited = self.waited.plus(gap.min(idle.times(2)));
        self.waited >= limits::DELIVERY_TEXT_TIMEOUT
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn first_timeout(seconds: impl IntoIterator<Item = u64>) -> Option<u64> {
        let mut wait = TextWait::default();
        seconds.into_iter().find(|second| wait.is_over(Tick(0).after(Span::from_ms(second * 1_000))))
    }

    #[test]
    fn a_pause_does_not_use_up_the_wait_for_a_text() {
        assert_eq!(first_timeout(10..20), Some(15));
        assert_eq!(first_timeout([10].into_iter().chain(96..106)), Some(99));
    }
}
