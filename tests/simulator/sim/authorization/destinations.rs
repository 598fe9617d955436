//! Checks who changes and lists destinations, what the servers send to them, and whose permissions their take links have.

use std::path::Path;

use syncnet::config::LocalConfig;
use syncnet::internals::{DestinationChange, DestinationRequest, LinkedTake, Subject, Target, added_destination};
use syncnet::model::SecretString;
use syncnet::types::{AccountId, RoomId};

use super::checker::Checker;
use super::model::{Context, Credential, Key, KeyNumber, Model};
use super::operations::Actor;
use crate::sim::delivery::receivers::Sent;

#[derive(Clone, Debug, PartialEq)]
pub struct Destination {
    pub account: AccountId,
    /// The key that added it, unless that has logged out.
    pub key: Option<KeyNumber>,
    target: Target,
    can_take: bool,
}

/// A take link that a service has received.
#[derive(Clone, Debug)]
pub struct Link {
    pub token: SecretString,
    destination: u64,
    room: RoomId,
    /// Whether a client has presented it.
    pub is_used: bool,
}

/// Returns the part of the configuration that has the endpoint. The simulator answers its requests.
pub fn settings(extra: &str) -> LocalConfig {
    let text = r#"
        cluster.name = "x"
        endpoint = [{ name = "pager", url = "https://pager.test/", secret_file = "s", users = ["*"] }]
        server = [{ id = "x", ring_position = 0, host = "localhost", client_port = 1, heartbeat_port = 2, peer_port = 3 }]
    "#;
    syncnet::config::parse(&[text, extra].concat(), Path::new("")).expect("a valid configuration").config.local
}

pub fn is_request_for(request: &DestinationRequest, change: &DestinationChange) -> bool {
    match (request, change) {
        (DestinationRequest::Add(requested, _), DestinationChange::Add(target, _)) => requested == target,
        (
            DestinationRequest::AddWithOptions(requested, options),
            DestinationChange::AddWithOptions(target, granted),
        ) => (requested, options) == (target, granted),
        (DestinationRequest::Remove(requested), DestinationChange::Remove(id))
        | (DestinationRequest::TestEmergency(requested), DestinationChange::TestEmergency(id))
        | (DestinationRequest::Test(requested), DestinationChange::Test(id)) => requested == id,
        _ => false,
    }
}

pub fn apply(model: &mut Model, actor: Actor, change: &DestinationChange) -> Result<&'static str, String> {
    let (Some(account), Credential::Key(key)) = (actor.account, actor.credential) else {
        return Err("a destination changed without an account".into());
    };
    match change {
        DestinationChange::Add(target, _)
        | DestinationChange::AddForDuty(target, _)
        | DestinationChange::AddWithOptions(target, _) => {
            let can_take = added_destination(change).is_some_and(|(_, options)| options.can_take);
            if let Some(same) = model.destinations.values_mut().find(|it| it.account == account && it.target == *target)
            {
                (same.key, same.can_take) = (Some(key), can_take);
                return Ok("destinations changed");
            }
            model.last_destination += 1;
            model.destinations.insert(
                model.last_destination,
                Destination { account, key: Some(key), target: target.clone(), can_take },
            );
            Ok("destinations added")
        }
        DestinationChange::Remove(id) | DestinationChange::Test(id) | DestinationChange::TestEmergency(id)
            if !of(model, account).contains(&id.0) =>
        {
            Err(format!("{actor:?} used a destination that is not its own"))
        }
        DestinationChange::Remove(id) => {
            model.destinations.remove(&id.0);
            Ok("destinations removed")
        }
        DestinationChange::Test(_) | DestinationChange::TestEmergency(_) => Ok("destinations tested"),
    }
}

/// Returns the numbers of an account's destinations.
pub fn of(model: &Model, account: AccountId) -> Vec<u64> {
    model.destinations.iter().filter(|(_, it)| it.account == account).map(|(id, _)| *id).collect()
}

/// Checks that a client has presented a link, and returns the actor whose permissions it has.
pub fn link_actor(checker: &Checker, take: &LinkedTake, context: Context) -> Result<(Model, Actor), String> {
    let (id, ((room, _), _)) = (take.link.destination.0, take.link.page);
    let was_used = checker.requests.links.iter().any(|it| it.is_used && (it.destination, it.room) == (id, room));
    ensure!(was_used, "no client has presented this link");
    let destination = checker.model.destinations.get(&id).filter(|it| it.can_take).ok_or("the link was revoked")?;
    // A destination outlives a logout, and its links then do what a login could.
    let (mut model, number) = (checker.model.clone(), destination.key.unwrap_or(0));
    model.keys.entry(number).or_insert_with(|| Key::login(destination.account));
    let actor = Actor::new(&model, Credential::Key(number), context);
    ensure!(actor.account == Some(destination.account), "the key of the link's destination has expired");
    Ok((model, actor))
}

/// Checks a request to a destination against what its server had applied. Returns its take link.
pub fn check_sent(checker: &Checker, sent: &Sent) -> Result<Option<Link>, String> {
    let id: u64 = sent.notification.id.split('-').nth(1).and_then(|id| id.parse().ok()).ok_or("a malformed id")?;
    let model = checker.models(sent.applied, sent.applied).next().expect("a model");
    let destination = model.destinations.get(&id).ok_or("a destination was notified after its end")?;
    let Subject::Items { item, .. } = &sent.notification.subject else { return Ok(None) };
    ensure!(model.is_reader(destination.account, item.room_id), "unauthorized delivery to {destination:?}");
    let token = sent.notification.incident.take_token.clone();
    ensure!(token.is_none() || destination.can_take, "a take link was sent to {destination:?}");
    Ok(token.map(|token| Link { token, destination: id, room: item.room_id, is_used: false }))
}
