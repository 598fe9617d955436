//! Notifications and endpoints for the tests of each kind of request.

use std::path::Path;

use crate::config::{Endpoint, Secret};
use crate::model::{InboxItem, InboxReason, Notification, Subject};
use crate::types::{Lamport, Position};

pub fn about(title: &str, text: &str) -> Notification {
    let (title, text, room, user) = (title.into(), text.into(), "ann & bob".into(), "ann".into());
    let (id, position, reason) = (Lamport(9), Position(7), InboxReason::Alert);
    let item = InboxItem { id, title, text, room, user, position, reason, priority: 5, ..InboxItem::default() };
    Notification {
        id: "c-1-9".into(),
        cluster: "prod".into(),
        account: "bob".into(),
        time_ms: 1_800_000_000_000,
        base_url: "https://chat.example.org/".into(),
        incident: Default::default(),
        is_brief: false,
        subject: Subject::Items { item: item.into(), count: 1, first: id, last: id },
    }
}

/// Returns the report of a job whose error follows 2 KiB of other output.
pub fn job_report() -> Notification {
    let copied: String = (120..=200).map(|n| format!("copied /srv/data/file-{n}\n")).collect();
    about("sh has failed", &format!("The job exited with 1 after 2s on db1.\n…{copied}ERROR: no space left on device"))
}

pub fn endpoint(settings: &str) -> Endpoint {
    let text = format!("{}\n[[endpoint]]\nname = 'a'\n{settings}", include_str!("../../../../conf/cluster.toml"));
    let endpoint = crate::config::parse(&text, Path::new("")).unwrap().config.delivery().endpoints[0].clone();
    with_credential(endpoint, "k/1")
}

pub fn with_credential(mut endpoint: Endpoint, credential: &str) -> Endpoint {
    endpoint.secrets = vec![Secret(vec![1; 32]), Secret(vec![2; 32])];
    endpoint.credential = Some(Secret(credential.into()));
    endpoint
}
