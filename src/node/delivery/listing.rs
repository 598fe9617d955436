//! Lists an account's destinations, and checks the changes that it requests.

use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;

use super::address::{address_of, is_open_to};
use crate::chat::command::KeyId;
use crate::chat::delivery::changes::can_read_inbox;
use crate::chat::delivery::{Destination, DestinationChange};
use crate::config::{Endpoint, Placeholder, PublicUrl};
use crate::limits;
use crate::model::{
    DEFAULT_DESTINATION_PRIORITY, DestinationInfo, DestinationKind, DestinationList, DestinationOptions, EndpointInfo,
    NTFY_APP, PushSubscription, SecretString, Target,
};
use crate::node::View;
use crate::types::{AccountId, FeatureLevel};
use crate::util::plain_text::repair_line;
use crate::util::text::truncate::shorten;

const PAUSED: &str = "delivery is paused; an administrator can resume it";

pub(in crate::node) fn list_destinations(view: &View, account: AccountId, key: Option<KeyId>) -> DestinationList {
    let (table, config) = (view.state.destinations(), view.config.delivery());
    let destinations = table.of(account).map(|(id, destination)| {
        let (endpoint, recipient) = match &destination.target {
            Target::Endpoint { name, recipient } => (Some(name.clone()), recipient.clone()),
            Target::Push(push) => (None, push.label.clone()),
            Target::NtfyApp(token) => {
                let label = view.state.accounts().key(&KeyId(*token)).map(|key| key.label.to_string());
                (Some(NTFY_APP.to_string()), label.unwrap_or_default())
            }
        };
        let progress = &destination.progress;
        DestinationInfo {
            id,
            endpoint,
            recipient,
            priority: destination.priority,
            current: destination.key == key,
            expired: progress.status.is_expired,
            problem: problem_of(view, destination),
            last: progress.status.last.clone(),
            testing: destination.test.0 > progress.tested && !progress.status.is_expired,
            missed: destination.missed(),
            duty: destination.paging.is_for_duty,
            resolved: destination.details.gets_resolutions,
            take: destination.details.can_take,
        }
    });
    let open = config.endpoints.iter().filter(|endpoint| is_open_to(view, endpoint, account));
    let info =
        |it: &Endpoint| EndpointInfo { name: it.name.clone(), kind: it.kind, needs_recipient: needs_recipient(it) };
    let key = table.shared().key.as_ref().filter(|_| config.web_push.is_some());
    DestinationList {
        destinations: destinations.collect(),
        endpoints: open.map(info).collect(),
        push_key: key.map(|key| URL_SAFE_NO_PAD.encode(&key.public)),
    }
}

fn needs_recipient(endpoint: &Endpoint) -> bool {
    endpoint.kind == DestinationKind::NtfyRelay || endpoint.uses(Placeholder::Recipient)
}

/// Returns why a destination does not work, as far as that is known.
fn problem_of(view: &View, destination: &Destination) -> Option<String> {
    let known = if destination.progress.status.is_expired {
        "the subscription has expired; open the web UI on that device to renew it"
    } else if destination.key.is_some_and(|key| !view.is_valid_key(&key)) {
        "the token that added it has expired; add it again"
    } else if let Some(token) = destination.app_token() {
        let is_expired = !view.is_valid_key(&token);
        is_expired
            .then_some("the app's token has expired; create another, and add that")
            .or(destination.progress.error())?
    } else if view.state.env().is_delivery_paused() {
        PAUSED
    } else {
        let configured = address_of(view, destination).err().map(|error| error.to_string());
        return configured.or_else(|| destination.progress.error().map(str::to_string));
    };
    Some(known.to_string())
}

/// Returns the names of those accounts that have no working destination, each once.
pub(in crate::node) fn users_without_destination(
    view: &View,
    accounts: impl Iterator<Item = AccountId>,
) -> Vec<String> {
    let mut names = Vec::new();
    for account in accounts.filter_map(|id| view.state.accounts().get(id)) {
        let works = view.state.destinations().of(account.id).any(|(_, it)| problem_of(view, it).is_none());
        let name = account.name.shown.to_string();
        if (!works || account.is_suspended) && !names.contains(&name) {
            names.push(name);
        }
    }
    names
}

/// Checks a change against this server's configuration, and normalizes it.
pub(in crate::node) fn check_change(
    view: &View,
    account: AccountId,
    mut change: DestinationChange,
) -> Result<DestinationChange, String> {
    match &mut change {
        DestinationChange::Test(_) | DestinationChange::TestEmergency(_) if view.state.env().is_delivery_paused() => {
            return Err(PAUSED.to_string());
        }
        DestinationChange::Add(target, priority)
        | DestinationChange::AddForDuty(target, priority)
        | DestinationChange::AddWithOptions(target, DestinationOptions { priority, .. }) => {
            *target = match target {
                _ if !(1..=5).contains(priority) => {
                    return Err("the lowest priority to send must be 1 to 5".to_string());
                }
                Target::Push(push) => check_subscription(view, push)?,
                Target::Endpoint { name, recipient }
                    if name.trim().eq_ignore_ascii_case(NTFY_APP)
                        && view.config.delivery().endpoint(NTFY_APP).is_none() =>
                {
                    find_app_token(view, account, recipient)?
                }
                Target::NtfyApp(token) => find_app_token(view, account, &KeyId(*token).short())?,
                Target::Endpoint { name, recipient } => check_endpoint(view, account, name, recipient)?,
            }
        }
        DestinationChange::Test(_) | DestinationChange::TestEmergency(_) | DestinationChange::Remove(_) => {}
    }
    let problem = change.addition().and_then(|(target, options)| unsupported_option(view, target, options));
    problem.map_or(Ok(change), Err)
}

/// Says why a destination cannot use one of its options.
fn unsupported_option(view: &View, target: &Target, options: DestinationOptions) -> Option<String> {
    let DestinationOptions { priority, is_for_duty, gets_resolutions, can_take } = options;
    let endpoint =
        if let Target::Endpoint { name, .. } = target { view.config.delivery().endpoint(name) } else { None };
    let (is_app, is_relay) =
        (matches!(target, Target::NtfyApp(_)), endpoint.is_some_and(|it| it.kind == DestinationKind::NtfyRelay));
    Some(match endpoint {
        _ if gets_resolutions && (is_app || is_relay) => "the ntfy app already shows resolutions; leave out `resolved`".into(),
        _ if is_app && (is_for_duty || priority != DEFAULT_DESTINATION_PRIORITY) => {
            "the ntfy app shows your whole inbox; leave out `duty` and `priority`, and /mute a room to get only your duty there".into()
        }
        _ if can_take && is_relay => {
            format!("the relay sends no link; leave out `take`, and also add `{NTFY_APP} TOKEN_NAME take`")
        }
        Some(it) if gets_resolutions && it.rules().opens_incidents() => {
            format!("{} already resolves its incidents; leave out `resolved`", it.name)
        }
        Some(it) if can_take && !it.sends_take_links() => {
            format!("{} has no place for a link; leave out `take`, or have an operator add {{{{take_url}}}} to it", it.name)
        }
        Some(_) if can_take && view.web_url().is_empty() => {
            "no server has an HTTP address for a link; leave out `take`, or have an operator add one".into()
        }
        _ => return None,
    })
}

/// Finds the token with which the ntfy app subscribes, by its name or its id.
fn find_app_token(view: &View, account: AccountId, which: &str) -> Result<Target, String> {
    if view.state.level() < FeatureLevel::TAKE_LINKS {
        return Err(view.upgrade_needed_message(FeatureLevel::TAKE_LINKS));
    }
    let (accounts, which) = (view.state.accounts(), repair_line(which));
    let tokens =
        accounts.keys_of(account).filter(|(id, _)| can_read_inbox(accounts, account, **id) && view.is_valid_key(id));
    let named = tokens.filter(|(id, key)| {
        id.short().eq_ignore_ascii_case(&which) || key.label.to_lowercase() == which.to_lowercase()
    });
    let which = shorten(&which, limits::KEY_LABEL_BYTES_MAX);
    match Vec::from_iter(named)[..] {
        [(id, _)] => Ok(Target::NtfyApp(id.0)),
        [] if which.is_empty() => Err(format!("name the token that the app uses, as in `{NTFY_APP} phone`")),
        [] => Err(format!("you have no token {which:?} that can read; `syncnet token list` shows their names")),
        _ => Err(format!("several tokens are named {which:?}; give the id that `syncnet token list` shows")),
    }
}

fn check_endpoint(view: &View, account: AccountId, name: &str, recipient: &str) -> Result<Target, String> {
    let name = name.trim().to_ascii_lowercase();
    let endpoint = view.config.delivery().endpoint(&name).filter(|it| is_open_to(view, it, account));
    let endpoint = endpoint.ok_or_else(|| {
        let name = shorten(&name, limits::DESTINATION_NAME_BYTES_MAX);
        format!("no endpoint {name:?} is open to your account; /destinations lists yours, and an operator can add more")
    })?;
    let mut recipient = endpoint.normalize_recipient(&repair_line(recipient));
    if recipient.is_empty() && needs_recipient(endpoint) {
        let what =
            if endpoint.kind == DestinationKind::NtfyRelay { "the server's URL as in the app" } else { "a recipient" };
        return Err(format!("the endpoint {name} needs {what}"));
    }
    if recipient.len() > limits::RECIPIENT_BYTES_MAX {
        return Err(format!("the recipient is longer than {} bytes", limits::RECIPIENT_BYTES_MAX));
    }
    // A further word is probably a mistyped option.
    if endpoint.has_preset && recipient.contains([' ', '"', '\'']) {
        return Err(format!(
            "{name} takes one recipient without quotes, and a phone number starts with +; the options are `duty`, \
             `take`, `resolved` and `priority N`"
        ));
    }
    if endpoint.kind == DestinationKind::NtfyRelay {
        // The app hashes the URL as it was typed, so it is not normalized.
        recipient.parse::<PublicUrl>().map_err(|problem| format!("the server's URL {problem}"))?;
        recipient.truncate(recipient.trim_end_matches('/').len());
    } else if matches!(&*recipient, "." | "..") {
        return Err("the recipient cannot be . or .., which would change the path of a URL".to_string());
    }
    Ok(Target::Endpoint { name, recipient })
}

fn check_subscription(view: &View, push: &PushSubscription) -> Result<Target, String> {
    let (origin, rest) = view.config.delivery().push_url(&push.endpoint.0)?;
    let [p256dh, auth] = [&push.p256dh, &push.auth.0].map(|key| key.trim_end_matches('=').to_string());
    let decode = |key: &str| URL_SAFE_NO_PAD.decode(key).unwrap_or_default();
    if !matches!(decode(&p256dh)[..], [4, ref point @ ..] if point.len() == 64) || decode(&auth).len() != 16 {
        return Err("p256dh must be an uncompressed P-256 point, and auth 16 bytes, both in base64url".to_string());
    }
    let base_url = push.base_url.parse::<PublicUrl>().map_err(|problem| format!("base_url {problem}"))?.to_string();
    let label = shorten(&repair_line(&push.label), limits::DESTINATION_NAME_BYTES_MAX);
    let (endpoint, auth) = (SecretString(origin + rest), SecretString(auth));
    Ok(Target::Push(PushSubscription { endpoint, p256dh, auth, base_url, label }.into()))
}
