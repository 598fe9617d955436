//! Generates the requests of the ownership mix.

use syncnet::internals::{DestinationId, DestinationRequest, Target};
use syncnet::model::{AccountRequest, Request};

use super::workload::Workload;

/// These requests have ids of their own, so that a response identifies its request.
const FIRST_REQUEST: u64 = 110_000;

pub fn send(workload: &mut Workload<'_>) {
    if workload.rng.chance(25) {
        let request = destination_request(workload);
        ask(workload, AccountRequest::Destinations(request));
    }
}

fn ask(workload: &mut Workload<'_>, request: AccountRequest) {
    let id = FIRST_REQUEST + workload.checker.requests.accounts.len() as u64;
    workload.client.query(id, Request::Account { id, once: id, ask: request.into() }, &mut workload.checker.requests);
}

fn recent_destination(workload: &mut Workload<'_>) -> u64 {
    workload.checker.model.last_destination.saturating_sub(workload.rng.below(4))
}

fn destination_request(workload: &mut Workload<'_>) -> DestinationRequest {
    let id = DestinationId(recent_destination(workload));
    match workload.rng.below(8) {
        0 => DestinationRequest::Remove(id),
        1 => DestinationRequest::Test(id),
        2..5 => DestinationRequest::List,
        roll => DestinationRequest::Add(Target::Endpoint { name: "pager".into(), recipient: roll.to_string() }, 1),
    }
}
