//! Checks who changes and lists destinations, and what the servers send to them.

use std::path::Path;

use syncnet::config::LocalConfig;
use syncnet::internals::{DestinationChange, DestinationRequest, Subject, Target};
use syncnet::types::AccountId;

use super::checker::Checker;
use super::model::{Credential, KeyNumber, Model};
use super::operations::Actor;
use crate::sim::delivery::receivers::Sent;

#[derive(Clone, Debug, PartialEq)]
pub struct Destination {
    pub account: AccountId,
    /// The key that added it, unless that has logged out.
    pub key: Option<KeyNumber>,
    target: Target,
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
            if let Some(same) = model.destinations.values_mut().find(|it| it.account == account && it.target == *target)
            {
                same.key = Some(key);
                return Ok("destinations changed");
            }
            model.last_destination += 1;
            model
                .destinations
                .insert(model.last_destination, Destination { account, key: Some(key), target: target.clone() });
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

/// Checks a request to a destination against what its server had applied.
pub fn check_sent(checker: &Checker, sent: &Sent) -> Result<(), String> {
    let id: u64 = sent.notification.id.split('-').nth(1).and_then(|id| id.parse().ok()).ok_or("a malformed id")?;
    let model = checker.models(sent.applied, sent.applied).next().expect("a model");
    let destination = model.destinations.get(&id).ok_or("a destination was notified after its end")?;
    if let Subject::Items { item, .. } = &sent.notification.subject {
        ensure!(model.is_reader(destination.account, item.room_id), "unauthorized delivery to {destination:?}");
    }
    Ok(())
}
