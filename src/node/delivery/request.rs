//! What the two queues of a lane offer to send, and what they need for that.

use super::receipts::{PageEvent, Receipts};
use crate::chat::delivery::Destination;
use crate::chat::delivery::pages::PageId;
use crate::config::EndpointRules;
use crate::limits;
use crate::model::{Incident, Subject, Target};
use crate::node::View;
use crate::node::reads::{Inboxes, Presence};
use crate::types::{Lamport, Tick};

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
    },
    /// The end of a page, or else of the open summary.
    End(Option<PageEvent>),
}

impl Request {
    /// Identifies a request that has a text, even if a retry summarizes more items.
    pub fn head(&self) -> Option<PageEvent> {
        match self {
            Request::Items { items, .. } => Some((PageId::default(), items.first()?.0)),
            Request::Calls { calls, .. } => calls.first().copied(),
            Request::Test { .. } | Request::End(_) => None,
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

/// Since when a queue's next notification has waited for the log reader.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct TextWait(Option<Tick>);

impl TextWait {
    pub fn is_over(&mut self, now: Tick) -> bool {
        now.since(*self.0.get_or_insert(now)) >= limits::DELIVERY_TEXT_TIMEOUT
    }
}
