//! Checks a destination against this server's configuration, and resolves where its notifications go.

use crate::chat::admission::fold_user;
use crate::chat::delivery::Destination;
use crate::chat::delivery::pages::PageId;
use crate::config::Endpoint;
use crate::model::{
    Address, DeliveryError, DestinationId, DestinationKind, Incident, NTFY_APP, Notification, PageCause, PageUrgency,
    Subject, Target,
};
use crate::node::View;
use crate::types::{AccountId, ClusterId, ServerId};

pub(super) fn is_open_to(view: &View, endpoint: &Endpoint, account: AccountId) -> bool {
    let Some(account) = view.state.accounts().get(account) else { return false };
    let is_account = |user: &str| fold_user(user).is_ok_and(|name| name.folded == account.name.folded);
    endpoint.users.iter().any(|user| user == "*" || is_account(user))
}

/// Returns the origin that a destination's requests go to, or the name of its endpoint if this server has none.
pub(super) fn service_of<'a>(view: &'a View, destination: &'a Destination) -> &'a str {
    match &destination.target {
        Target::Endpoint { name, .. } => view.config.delivery().endpoint(name).map_or(name, |it| &it.origin),
        Target::Push(push) => {
            let url = &*push.endpoint.0;
            url.match_indices(['/', '?']).nth(2).map_or(url, |(end, _)| &url[..end])
        }
        Target::NtfyApp(_) => NTFY_APP,
    }
}

/// Returns where to send. What only this server's file may lack counts as unreachable, so that another server tries.
pub(super) fn address_of(view: &View, destination: &Destination) -> Result<Address, DeliveryError> {
    let config = view.config.delivery();
    let (name, recipient) = match &destination.target {
        Target::Endpoint { name, recipient } => (name.clone(), recipient.clone()),
        Target::Push(push) => {
            config.push_url(&push.endpoint.0).map_err(DeliveryError::Unreachable)?;
            let key = view.state.destinations().shared().key.clone();
            let key = key.ok_or_else(|| DeliveryError::Unreachable("the cluster has no Web Push key yet".into()))?;
            return Ok(Address::Push(push.clone(), key));
        }
        Target::NtfyApp(_) => return Err(DeliveryError::Invalid("the ntfy app connects to the cluster itself".into())),
    };
    let missing = || DeliveryError::Unreachable(format!("the configuration of {} has no endpoint {name}", view.me));
    let endpoint = config.endpoint(&name).ok_or_else(missing)?;
    if !is_open_to(view, endpoint, destination.account) {
        return Err(DeliveryError::Invalid(format!("the endpoint {name} is no longer open to this account")));
    }
    Ok(match endpoint.kind {
        DestinationKind::NtfyRelay => {
            let topic_url = format!("{recipient}/{}", view.state.unread().inbox_topic(destination.account));
            Address::NtfyRelay { endpoint: name, topic_url }
        }
        _ => Address::Webhook { endpoint: name, recipient },
    })
}

/// Builds a notification for a destination, or for the operator. `local_id` must be unique in the cluster.
pub(super) fn notification(
    view: &View,
    destination: Option<&Destination>,
    (local_id, time_ms): (String, u64),
    subject: Subject,
) -> Notification {
    let account = destination.and_then(|it| view.state.accounts().get(it.account));
    let cluster = view.cluster.sender().cluster;
    let incident = match &subject {
        Subject::QuorumLost(server) => Incident {
            key: outage_key(cluster, *server),
            is_emergency: PageUrgency::of(PageCause::QuorumLost).is_emergency(),
            ..Incident::default()
        },
        Subject::QuorumRestored(server, _) => Incident { key: outage_key(cluster, *server), ..Incident::default() },
        Subject::Problems(summary) => {
            let cluster = view.takeover().and_then(|it| it.details.health_key_cluster).unwrap_or(cluster);
            Incident {
                key: format!("{:016x}-health", cluster.0),
                replaces: !summary.opened.is_empty(),
                ..Incident::default()
            }
        }
        _ => Incident::default(),
    };
    Notification {
        id: format!("{:016x}-{local_id}", cluster.0),
        incident,
        is_brief: false,
        cluster: view.config.name.clone(),
        account: account.map_or(String::new(), |account| account.name.shown.to_string()),
        time_ms,
        base_url: match destination.map(|it| &it.target) {
            Some(Target::Push(push)) => push.base_url.clone(),
            _ => view.web_url(),
        },
        subject,
    }
}

pub(super) fn page_key(view: &View, ((room, number), round): PageId) -> String {
    format!("{}-{room}-{number}-{round}", view.state.unread().paging_prefix())
}

/// Returns the key that a destination's summaries of emergencies share.
pub(super) fn summary_key(view: &View, destination: DestinationId) -> String {
    format!("{}-summary-{destination}", view.state.unread().paging_prefix())
}

/// Returns the key of the page about a server's loss of its quorum.
pub(super) fn outage_key(cluster: ClusterId, server: ServerId) -> String {
    format!("{:016x}-quorum-{server}", cluster.0).replace('.', "_")
}

/// Names a destination for the server log, without its recipient or URL.
pub(super) fn describe(view: &View, id: DestinationId) -> String {
    let destination = view.state.destinations().get(id);
    let details = destination.and_then(|it| {
        let service = if let Target::Endpoint { name, .. } = &it.target { name } else { service_of(view, it) };
        Some(format!(" of {} at {service}", view.state.accounts().get(it.account)?.name.shown))
    });
    format!("destination {id}{}", details.unwrap_or_default())
}
