//! Membership requests in the model. Changes need an administrator or the operator, and a join needs proof of the cluster
//! secret. The requested changes have no effect, but only a client that is permitted to make them may learn that.
//! The test of an endpoint needs the same permission as a change, and names an endpoint that does not exist.

use syncnet::config::ServerConfig;
use syncnet::model::{AuthMode, MemberAddress, MemberChange, Request};
use syncnet::types::{DirectoryId, LogIndex, ServerId};
use syncnet::util::rng::Rng;

use super::backups::REPORT_ID;
use super::checker::Checker;
use super::model::{Credential, Permission};
use super::reads::Read;

/// Request ids of their own, so that a response identifies the kind of request.
const LIST_ID: u64 = 200_001;
const CHANGE_ID: u64 = 200_002;
const JOIN_ID: u64 = 200_003;
pub const ENDPOINT_TEST_ID: u64 = 200_004;

#[derive(Clone, Copy, Debug)]
pub enum MemberResponse {
    List,
    /// The result of the change with this request id, whether it succeeded or not.
    Result(u64),
}

/// Returns a random request with its id. `member` is one of the cluster's servers.
pub fn request(rng: &mut Rng, member: &ServerConfig) -> (u64, Request) {
    let (server, ring, address) = (member.id, member.ring, MemberAddress::of(member));
    let unknown = ServerId::new("unknown").expect("an id");
    let (id, change) = match rng.below(7) {
        0 => return (LIST_ID, Request::Members { id: LIST_ID }),
        1 => (CHANGE_ID, MemberChange::Remove(vec![unknown])),
        2 => (CHANGE_ID, MemberChange::Promote(vec![server])),
        3 => (CHANGE_ID, MemberChange::Replace { old: server, new: server }),
        4 => (CHANGE_ID, MemberChange::SetAddress { id: server, address }),
        5 => (CHANGE_ID, MemberChange::AbandonFiles(Vec::new())),
        // The leader rejects this, because the ring position is taken.
        _ => (JOIN_ID, MemberChange::Join { id: unknown, ring, directory: DirectoryId(0), address, is_replica: false }),
    };
    (id, Request::ChangeMembers { id, base: LogIndex(0), change: change.into() })
}

pub fn endpoint_test() -> Request {
    Request::TestEndpoint { id: ENDPOINT_TEST_ID, name: "unknown".into(), recipient: String::new() }
}

pub fn check(checker: &Checker, response: MemberResponse, read: &Read) -> Result<&'static str, String> {
    let mut models = checker.models(read.applied.0, read.applied.1);
    let (context, credentials) = (read.context, || read.credentials.iter().copied());
    let (kind, is_permitted) = match response {
        MemberResponse::List => (
            "cluster members listed",
            models.any(|model| {
                model.effective_auth(context) == AuthMode::Open
                    || credentials().any(|it| it == Credential::Operator || model.key(it, context).is_some())
            }),
        ),
        MemberResponse::Result(JOIN_ID) => ("joins permitted", credentials().any(|it| it == Credential::SecretProof)),
        MemberResponse::Result(REPORT_ID) => {
            ("reports permitted", credentials().any(|it| it == Credential::SecretProof))
        }
        MemberResponse::Result(id) => (
            if id == ENDPOINT_TEST_ID { "endpoint tests permitted" } else { "member changes permitted" },
            models.any(|model| credentials().any(|it| model.permits(it, Permission::Administer, context))),
        ),
    };
    ensure!(is_permitted, "unauthorized request about the cluster");
    Ok(kind)
}
