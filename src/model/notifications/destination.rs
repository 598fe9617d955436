//! Destinations: where the cluster sends an account's inbox. The order of variants and fields is part of the native
//! protocol, and their names are those of the JSON APIs.

use std::fmt;

use serde::{Deserialize, Serialize};

use crate::model::SecretString;
use crate::model::warnings::NO_DESTINATION;
use crate::types::FeatureLevel;

/// Everything but informational alerts, which should wake no one.
pub(crate) const DEFAULT_DESTINATION_PRIORITY: u8 = crate::limits::QUIET_PRIORITY_MAX + 1;

/// Stands for [`Target::NtfyApp`] where an endpoint is named, unless the configuration has one with this name.
pub(crate) const NTFY_APP: &str = "ntfy-app";

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(transparent)]
pub struct DestinationId(pub u64);

impl fmt::Display for DestinationId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(f)
    }
}

/// A request about the caller's own destinations.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub enum DestinationRequest {
    /// The response is a [`DestinationList`].
    List,
    /// Adds a destination for the items with at least this priority, or changes the priority of an existing one.
    Add(Target, u8),
    Remove(DestinationId),
    Test(DestinationId),
    /// Like `Add`, but only for the alerts that the account is responsible for, and for `@oncall`. Requires feature level 9.
    AddForDuty(Target, u8),
    /// Like `Add`, with every option. Requires feature level 10.
    AddWithOptions(Target, DestinationOptions),
    /// Like `Test`, but at the service's emergency level. Requires feature level 10.
    TestEmergency(DestinationId),
    /// Takes or snoozes an alert with the token of a take link, which needs no login. The response is `Taken`. Requires feature
    /// level 10.
    Take {
        token: SecretString,
        snooze_ms: Option<u64>,
    },
}

/// What a destination is sent. Also part of the log format.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct DestinationOptions {
    /// The lowest priority.
    pub(crate) priority: u8,
    pub(crate) is_for_duty: bool,
    /// Whether it is told, quietly, when an alert that has paged it is closed.
    pub(crate) gets_resolutions: bool,
    /// Whether its pages have take links.
    pub(crate) can_take: bool,
}

impl DestinationOptions {
    pub(crate) fn new(priority: u8, is_for_duty: bool) -> DestinationOptions {
        DestinationOptions { priority, is_for_duty, gets_resolutions: false, can_take: false }
    }
}

impl DestinationRequest {
    /// Returns the oldest kind of request that has these options, so that it works with as many servers as possible.
    pub(crate) fn add(target: Target, options: DestinationOptions) -> DestinationRequest {
        match options {
            DestinationOptions { gets_resolutions: true, .. } | DestinationOptions { can_take: true, .. } => {
                DestinationRequest::AddWithOptions(target, options)
            }
            DestinationOptions { is_for_duty: true, priority, .. } => DestinationRequest::AddForDuty(target, priority),
            DestinationOptions { priority, .. } => DestinationRequest::Add(target, priority),
        }
    }

    pub(crate) fn test(id: DestinationId, is_emergency: bool) -> DestinationRequest {
        if is_emergency { DestinationRequest::TestEmergency(id) } else { DestinationRequest::Test(id) }
    }

    /// Returns the feature level that the cluster needs for this request.
    pub(crate) fn level(&self) -> FeatureLevel {
        match self {
            DestinationRequest::AddWithOptions(..) | DestinationRequest::TestEmergency(_) => {
                FeatureLevel::PAGING_POLICIES
            }
            DestinationRequest::Take { .. } => FeatureLevel::TAKE_LINKS,
            DestinationRequest::AddForDuty(..) => FeatureLevel::PAGING,
            _ => FeatureLevel::DELIVERY,
        }
    }

    /// Returns the length of the longest text.
    pub(crate) fn text_bytes(&self) -> usize {
        let (DestinationRequest::Add(target, _)
        | DestinationRequest::AddForDuty(target, _)
        | DestinationRequest::AddWithOptions(target, _)) = self
        else {
            return if let DestinationRequest::Take { token, .. } = self { token.0.len() } else { 0 };
        };
        match target {
            Target::Endpoint { name, recipient } => name.len().max(recipient.len()),
            Target::Push(push) => {
                let texts = [&push.endpoint.0, &push.p256dh, &push.auth.0, &push.base_url, &push.label];
                texts.map(String::len).into_iter().max().unwrap_or(0)
            }
            Target::NtfyApp(_) => 0,
        }
    }
}

/// A destination as the JSON APIs add it.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct NewDestination {
    endpoint: Option<String>,
    #[serde(default)]
    recipient: String,
    push: Option<Box<PushSubscription>>,
    priority: Option<u8>,
    #[serde(default)]
    duty: bool,
    #[serde(default)]
    resolved: bool,
    #[serde(default)]
    take: bool,
}

impl NewDestination {
    pub fn into_request(self) -> Result<DestinationRequest, String> {
        let target = match (self.endpoint, self.push) {
            (Some(name), None) => Target::Endpoint { name, recipient: self.recipient },
            (None, Some(push)) => Target::Push(push),
            _ => return Err("a destination has either endpoint or push".to_string()),
        };
        let priority = self.priority.unwrap_or(DEFAULT_DESTINATION_PRIORITY);
        Ok(DestinationRequest::add(
            target,
            DestinationOptions {
                priority,
                is_for_duty: self.duty,
                gets_resolutions: self.resolved,
                can_take: self.take,
            },
        ))
    }
}

/// Also part of the log and checkpoint formats.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub enum Target {
    /// An endpoint of the configuration file. What the recipient means is up to that endpoint.
    Endpoint {
        name: String,
        recipient: String,
    },
    Push(Box<PushSubscription>),
    /// The streams of the account's inbox topic that the token with this id has opened. Requires feature level 10.
    NtfyApp([u8; 16]),
}

/// A browser's subscription. The keys are in base64url, as browsers give them.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct PushSubscription {
    pub endpoint: SecretString,
    pub p256dh: String,
    pub auth: SecretString,
    /// Where the browser has loaded the web UI, with a trailing slash. Notifications link there.
    pub base_url: String,
    /// The name of the browser and its device.
    pub label: String,
}

/// The result of an attempt to deliver. Also part of the log and checkpoint formats.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct Attempt {
    /// Unix time in milliseconds.
    pub time: u64,
    /// Why it failed. `None` means that the service has accepted the notification.
    pub error: Option<String>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum DestinationKind {
    Webhook,
    NtfyRelay,
    WebPush,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub struct DestinationInfo {
    pub id: DestinationId,
    /// The name of its endpoint, or `None` for Web Push.
    pub endpoint: Option<String>,
    /// The recipient at the endpoint, or the label of the browser or of the ntfy app's token.
    pub recipient: String,
    pub priority: u8,
    /// Whether it was added with the caller's key.
    pub current: bool,
    /// Whether the push service has ended the subscription.
    pub expired: bool,
    /// Why it does not work. `None` if nothing is known against it.
    pub problem: Option<String>,
    pub last: Option<Attempt>,
    /// Whether a test has yet to be sent.
    pub testing: bool,
    /// The number of notifications that were given up.
    pub missed: u64,
    /// Whether it is limited to its owner's duty. The native protocol sends this after the list.
    #[serde(skip_deserializing, skip_serializing_if = "std::ops::Not::not")]
    pub duty: bool,
    /// Whether it is told of resolutions. The native protocol sends this after `duty`.
    #[serde(skip_deserializing, skip_serializing_if = "std::ops::Not::not")]
    pub resolved: bool,
    /// Whether it has asked for take links. The native protocol sends this after `resolved`.
    #[serde(skip_deserializing, skip_serializing_if = "std::ops::Not::not")]
    pub take: bool,
}

impl DestinationInfo {
    pub(crate) fn name(&self) -> String {
        let kind = self.endpoint.as_deref().unwrap_or("Web Push");
        if self.recipient.is_empty() { kind.to_string() } else { format!("{kind} ({})", self.recipient) }
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub struct EndpointInfo {
    pub name: String,
    pub kind: DestinationKind,
    pub needs_recipient: bool,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub struct DestinationList {
    pub destinations: Vec<DestinationInfo>,
    /// The endpoints that are open to the caller.
    pub endpoints: Vec<EndpointInfo>,
    /// The public VAPID key in base64url, or `None` if Web Push is not enabled.
    pub push_key: Option<String>,
}

/// Returns the warning about users who are escalated to or on call, and whom the cluster cannot notify by itself.
pub(crate) fn no_destination_warning(users: &[String]) -> Option<String> {
    let verb = if users.len() == 1 { "has" } else { "have" };
    (!users.is_empty()).then(|| format!("{} {verb} {NO_DESTINATION}", users.join(", ")))
}
