//! Uses take links at any server, and checks the responses. The model checks the takes.

use std::collections::BTreeMap;

use syncnet::internals::{DestinationId, DestinationRequest, TakeLink};
use syncnet::model::{AccountRequest, AccountResponse, ErrorCode, KeySecret, Response, SecretString};
use syncnet::types::{ConnId, Lamport};
use syncnet::util::rng::Rng;

use super::USERS;
use super::model::Model;
use super::situation::AlertId;
use crate::sim::alerts::connection::{Connection, Received};
use crate::sim::coverage::Coverage;
use crate::sim::delivery::users::account;
use crate::sim::world::World;

#[derive(Clone, Debug)]
pub struct Link {
    token: SecretString,
    /// What it must stand for, according to the page that it came with.
    meaning: TakeLink,
}

impl Link {
    pub fn new(token: SecretString, destination: u64, page: (AlertId, Lamport)) -> Link {
        Link { token, meaning: TakeLink { destination: DestinationId(destination), page } }
    }
}

#[derive(Default)]
pub struct Links {
    /// Oldest first.
    pub known: Vec<Link>,
    in_use: BTreeMap<ConnId, TakeLink>,
}

impl Links {
    pub fn use_one(&mut self, world: &mut World, rng: &mut Rng) {
        let oldest = if rng.chance(60) { self.known.len().saturating_sub(3) } else { 0 };
        let Some(Link { token, meaning }) = rng.pick(&self.known[oldest..]).cloned() else { return };
        let server = rng.below(world.servers.len() as u64) as usize;
        let connection = Connection::open(world, server, KeySecret([0xEE; 32]));
        let take = DestinationRequest::Take { token, snooze_ms: rng.chance(30).then(|| rng.between(1_000, 40_000)) };
        connection.send(world, account(connection, AccountRequest::Destinations(take)));
        self.in_use.insert(connection.id, meaning);
    }

    pub fn check(&self, received: &Received, model: &Model, counts: &mut Coverage) -> Result<(), String> {
        let Some(&link) = self.in_use.get(&received.conn) else { return Ok(()) };
        let mut seen = model.between(received.applied);
        match &received.response {
            Response::Account { told: AccountResponse::Taken(outcome), .. } => {
                let has_it = seen.any(|it| {
                    let user = it.destinations.get(&link.destination.0).map(|it| it.user);
                    let assignee = it.alerts.get(&link.page.0).filter(|it| it.is_answered).and_then(|it| it.assignee);
                    assignee.is_some_and(|it| Some(it) == user && USERS[it] == outcome.assignee)
                });
                ensure!(has_it, "{link:?} has reported a take that its user does not have: {outcome:?}");
                counts.add("links reused", (!outcome.changed).into());
            }
            Response::Refused { code: ErrorCode::BadTakeLink, .. } => {
                return Err(format!("{link:?} was called forged"));
            }
            Response::Refused {
                code:
                    code @ (ErrorCode::TakeLinkExpired
                    | ErrorCode::TakeLinkRevoked
                    | ErrorCode::AlreadyTaken
                    | ErrorCode::NoOpenAlert),
                ..
            } => {
                ensure!(
                    seen.any(|it| it.taker(link, false).is_none()),
                    "the valid {link:?} was rejected with {code:?}"
                );
                counts.increment(code.name());
            }
            _ => {}
        }
        Ok(())
    }
}
