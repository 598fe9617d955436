//! What the node asks the delivery workers to send, and what they report.

use std::sync::Arc;

use crate::limits;
use crate::model::{
    DeliveryError, DestinationId, InboxItem, InboxReason, PushSubscription, SecretString, TAKE_PATH, TakeLinkKey,
};
use crate::types::{Lamport, RoomId, Seq, ServerId};
use crate::util::text::job_report::{is_job_report, keep_first_and_last_lines, shorten_message};
use crate::util::text::sms;
use crate::util::text::truncate::shorten;

/// What a notification is about.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Subject {
    /// The `count` due items with an id from `first` to `last`. `item` is the most urgent of them.
    Items {
        item: Box<InboxItem>,
        count: usize,
        first: Lamport,
        last: Lamport,
    },
    /// The end of a page, which has no text.
    Taken,
    Resolved,
    /// The end of a page at one destination only.
    Withdrawn,
    /// A quiet notification that alerts were closed, for a destination that has asked for it.
    Resolution(Box<Resolution>),
    Test,
    /// The operator's test.
    ServerTest(ServerId),
    QuorumLost(ServerId),
    QuorumRestored(ServerId, u64),
    Heartbeat(ServerId),
    Problems(Box<ProblemSummary>),
}

/// Alerts that have paged a destination, and were closed.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
#[non_exhaustive]
pub struct Resolution {
    /// The message of the most urgent one.
    pub(crate) item: InboxItem,
    /// Whether a user has closed that one, and not its source.
    pub(crate) is_done: bool,
    pub(crate) count: usize,
}

impl Resolution {
    fn title(&self) -> String {
        let InboxItem { title, text, .. } = &self.item;
        let name = match title.trim_prefix("FIRING: ") {
            "" => shorten(text.lines().next().unwrap_or_default(), limits::BRIEF_TEXT_BYTES),
            name => name.to_string(),
        };
        let more = if self.count > 1 { format!(" and {} more", self.count - 1) } else { String::new() };
        format!("{}: {name}{more}", if self.is_done { "Marked as done" } else { "Resolved" })
    }

    fn text(&self) -> String {
        match self.count {
            1 => format!("The alert in {} is closed.", self.item.room),
            count => format!("{count} alerts are closed."),
        }
    }
}

/// The changes of the cluster's health alerts, by their causes.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
#[non_exhaustive]
pub struct ProblemSummary {
    /// Each with its remedy.
    pub(crate) opened: Vec<(String, String)>,
    pub(crate) resolved: Vec<String>,
    /// The open ones that an earlier summary has reported.
    pub(crate) lasting: Vec<String>,
    /// Whether an open one is critical.
    pub(crate) is_critical: bool,
}

impl ProblemSummary {
    fn title(&self, cluster: &str) -> String {
        let (state, first, count) = match (self.opened.first(), self.resolved.first()) {
            (Some((cause, _)), _) => ("Problem", cause.as_str(), self.opened.len()),
            (None, first) => ("Resolved", first.map_or("", String::as_str), self.resolved.len()),
        };
        let more = if count > 1 { format!(", and {} more", count - 1) } else { String::new() };
        format!("{state} in {cluster}: {first}{more}")
    }

    fn text(&self) -> String {
        let opened = self.opened.iter().map(|(cause, remedy)| format!("{cause}. {remedy}"));
        let resolved = self.resolved.iter().map(|cause| format!("Resolved: {cause}."));
        let lasting = self.lasting.iter().map(|cause| format!("Still open: {cause}."));
        let text = Vec::from_iter(opened.chain(resolved).chain(lasting)).join("\n");
        shorten(&text, limits::SUMMARY_TEXT_BYTES_MAX)
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Notification {
    /// The same for every attempt, from any server.
    pub id: String,
    pub cluster: String,
    /// The name of the account that it is for, or empty if it is for the operator.
    pub account: String,
    /// When its cause happened, as Unix time in milliseconds.
    pub time_ms: u64,
    /// The address of the web UI, with a trailing slash. Empty if there is none.
    pub base_url: String,
    pub subject: Subject,
    pub incident: Incident,
    /// Whether it has little more than its title and link, because the service has rejected the whole.
    pub is_brief: bool,
}

/// What a notification means to a paging service.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
#[non_exhaustive]
pub struct Incident {
    /// The same for all notifications about it. Empty if there are no others.
    pub key: String,
    /// The room and first message of each alert that it pages for.
    pub alerts: Vec<(RoomId, Seq)>,
    pub is_emergency: bool,
    /// Whether the open incident with this key is resolved first, so that only one rings, and an acknowledged one rings again.
    pub replaces: bool,
    /// Whether the page is withdrawn at this destination first, so that it rings even if it was acknowledged there.
    pub renews: bool,
    /// 0 for the operator.
    pub destination: DestinationId,
    /// The token of its take link, if it has one.
    pub take_token: Option<SecretString>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum IncidentEvent {
    Triggered,
    Taken,
    Resolved,
    Withdrawn,
}

impl IncidentEvent {
    pub fn name(self) -> &'static str {
        match self {
            IncidentEvent::Triggered => "triggered",
            IncidentEvent::Taken => "taken",
            IncidentEvent::Resolved => "resolved",
            IncidentEvent::Withdrawn => "withdrawn",
        }
    }
}

impl Notification {
    pub(crate) fn item(&self) -> Option<&InboxItem> {
        if let Subject::Items { item, .. } = &self.subject { Some(item) } else { None }
    }

    pub(crate) fn key(&self) -> &str {
        if self.incident.key.is_empty() { &self.id } else { &self.incident.key }
    }

    pub(crate) fn event(&self) -> IncidentEvent {
        match &self.subject {
            Subject::Taken => IncidentEvent::Taken,
            Subject::Withdrawn => IncidentEvent::Withdrawn,
            Subject::Resolved | Subject::QuorumRestored(..) => IncidentEvent::Resolved,
            Subject::Problems(summary) if summary.opened.is_empty() && summary.lasting.is_empty() => {
                IncidentEvent::Resolved
            }
            _ => IncidentEvent::Triggered,
        }
    }

    /// Returns the link that opens its message in the web UI.
    pub(crate) fn link(&self) -> String {
        let item = if let Subject::Resolution(it) = &self.subject { Some(&it.item) } else { self.item() };
        item.map_or_else(|| self.base_url.clone(), |item| item.web_link(&self.base_url))
    }

    /// Returns the link that takes its alert. The end of an earlier page that precedes it has none.
    pub(crate) fn take_url(&self) -> Option<String> {
        let token = self.incident.take_token.as_ref().filter(|_| self.item().is_some() && !self.base_url.is_empty())?;
        Some(format!("{}{TAKE_PATH}{}", self.base_url, token.0))
    }

    /// Returns the number of inbox items that it stands for.
    pub(crate) fn count(&self) -> usize {
        if let Subject::Items { count, .. } = self.subject { count } else { 0 }
    }

    pub(crate) fn type_name(&self) -> &'static str {
        match &self.subject {
            Subject::Items { count: 2.., .. } => "summary",
            Subject::Items { item, .. } => match item.reason {
                InboxReason::Message => "message",
                InboxReason::Mention => "mention",
                InboxReason::Direct => "direct",
                InboxReason::Invitation => "invitation",
                InboxReason::Alert => "alert",
                InboxReason::Escalation => "escalation",
            },
            Subject::Taken | Subject::Resolved | Subject::Withdrawn => self.event().name(),
            Subject::Resolution(_) => "resolution",
            Subject::Test | Subject::ServerTest(_) => "test",
            Subject::QuorumLost(_) => "quorum_lost",
            Subject::QuorumRestored(..) => "quorum_restored",
            Subject::Heartbeat(_) => "heartbeat",
            Subject::Problems(summary) if summary.opened.is_empty() => "problem_resolved",
            Subject::Problems(_) => "problem",
        }
    }

    pub(crate) fn priority(&self) -> u8 {
        match &self.subject {
            Subject::Items { item, .. } => item.priority,
            Subject::QuorumLost(_) => 5,
            Subject::Test | Subject::ServerTest(_) => 4 + u8::from(self.incident.is_emergency),
            Subject::Resolution(_) => limits::QUIET_PRIORITY_MAX,
            Subject::QuorumRestored(..) => 3,
            Subject::Heartbeat(_) | Subject::Taken | Subject::Resolved | Subject::Withdrawn => 1,
            Subject::Problems(summary) if summary.opened.is_empty() => 3,
            Subject::Problems(summary) => 4 + u8::from(summary.is_critical),
        }
    }

    pub(crate) fn title(&self) -> String {
        let cluster = &self.cluster;
        let title = match &self.subject {
            Subject::Items { item, count, .. } => item.summary_title(count.saturating_sub(1)),
            Subject::Resolution(resolution) => resolution.title(),
            Subject::Withdrawn => format!("A page from {cluster} was withdrawn"),
            Subject::Test if self.incident.is_emergency => format!("Emergency test from {cluster}"),
            Subject::Test => format!("Test from {cluster}"),
            Subject::ServerTest(server) => format!("Test from {server} of {cluster}"),
            Subject::Taken | Subject::Resolved => format!("An alert in {cluster} was {}", self.event().name()),
            Subject::QuorumLost(server) => format!("{server} of {cluster} has no quorum"),
            Subject::QuorumRestored(server, _) => format!("{server} of {cluster} has a quorum again"),
            Subject::Heartbeat(server) => format!("{server} of {cluster} is serving clients"),
            Subject::Problems(summary) => summary.title(cluster),
        };
        if self.is_brief { shorten(&title, limits::BRIEF_TEXT_BYTES) } else { title }
    }

    /// Returns the text, which is never empty, because many services reject that.
    pub(crate) fn text(&self) -> String {
        let (text, link) = (self.whole_text(), self.link());
        if !self.is_brief {
            text
        } else if link.is_empty() || self.item().is_some_and(|item| item.title.is_empty()) || self.is_job_report() {
            // The title of such a message says only who wrote it, or which job has failed.
            format!("{} {link}", shorten_message(&text, limits::BRIEF_TEXT_BYTES)).trim_end().to_string()
        } else {
            link
        }
    }

    pub(crate) fn summary(&self) -> String {
        let (title, text) = (self.title(), self.text());
        if title == text { title } else { format!("{title}: {text}") }
    }

    pub(crate) fn is_job_report(&self) -> bool {
        self.item().is_some_and(|item| is_job_report(&item.text))
    }

    /// Shortens its text or its summary. Unlike the text, the summary does not show whether it is a job report.
    pub(crate) fn shorten(&self, text: &str, bytes_max: usize) -> String {
        if self.is_job_report() { keep_first_and_last_lines(text, bytes_max) } else { shorten(text, bytes_max) }
    }

    /// Returns the summary and a link as a text message of at most `length_max` characters. A take link comes first.
    pub(crate) fn sms(&self, length_max: usize) -> String {
        let summary = self.summary();
        let link = self.link();
        // A brief text already ends with the link.
        let without_link = summary.strip_suffix(&link).filter(|_| self.is_brief);
        let summary = without_link.map_or(summary.as_str(), |rest| rest.trim_end_matches([':', ' ']));
        let link = self.take_url().map_or(link, |url| format!("Take: {url}"));
        sms::compose(|bytes| self.shorten(summary, bytes), &link, length_max)
    }

    fn whole_text(&self) -> String {
        match &self.subject {
            Subject::Items { item, .. } if !item.text.is_empty() => item.text.clone(),
            Subject::Resolution(resolution) => resolution.text(),
            Subject::Test if self.incident.is_emergency => format!("Emergencies for {} ring like this.", self.account),
            Subject::Test => format!("Notifications for {} arrive here.", self.account),
            Subject::QuorumLost(_) => {
                "Unless a majority of the servers still works without it, no message or alert is \
                                       accepted or delivered. Run `syncnetctl status`."
                    .to_string()
            }
            Subject::QuorumRestored(_, lasted_ms) => {
                format!("It was without one for {}.", crate::model::format_period(lasted_ms.next_multiple_of(1000)))
            }
            Subject::Problems(summary) => summary.text(),
            Subject::ServerTest(_) => "This server can send to this endpoint.".to_string(),
            Subject::Items { .. } | Subject::Heartbeat(_) | Subject::Taken | Subject::Resolved | Subject::Withdrawn => {
                self.title()
            }
        }
    }
}

/// The cluster's key for Web Push (RFC 8292). The order of the fields is part of the log and checkpoint formats.
#[derive(Clone, PartialEq, Eq, Hash, serde::Serialize, serde::Deserialize)]
pub struct VapidKey {
    /// An uncompressed P-256 point.
    pub public: Vec<u8>,
    /// The private key, in PKCS #8.
    pub private: Vec<u8>,
}

impl VapidKey {
    pub(crate) fn is_valid(&self) -> bool {
        self.public.len().max(self.private.len()) <= limits::VAPID_KEY_BYTES_MAX
    }
}

impl std::fmt::Debug for VapidKey {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("(key)")
    }
}

/// Where a notification goes. The worker finds the rest in its copy of the configuration.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Address {
    Webhook {
        endpoint: String,
        recipient: String,
    },
    /// `topic_url` is the inbox topic as the app subscribes to it.
    NtfyRelay {
        endpoint: String,
        topic_url: String,
    },
    Push(Box<PushSubscription>, Arc<VapidKey>),
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum DeliveryJob {
    /// Send one request, and report its result with this ticket.
    Send(u64, Box<(Address, Notification)>),
    GenerateKey,
    GenerateTakeLinkKey,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum DeliveryReport {
    Sent(u64, Result<(), DeliveryError>),
    /// Like a success in `Sent`, but the service has yet to find out whether it can deliver.
    Queued(u64),
    Key(VapidKey),
    TakeLinkKey(TakeLinkKey),
}
