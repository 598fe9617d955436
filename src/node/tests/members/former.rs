//! Tests of the members that a cluster awaits since a takeover.

use super::*;
use crate::model::{Fork, Takeover, TakeoverDetails, TakeoverRecord};
use crate::types::{ClusterId, Term};

fn await_server1(servers: &mut Servers, former_ids: Vec<ServerId>) {
    let leader = servers.nodes.values_mut().last().unwrap();
    let takeover = Takeover {
        cluster: leader.view.cluster.sender().cluster,
        former_cluster: ClusterId(1),
        former_directory: DirectoryId(3),
        fork: Fork { term: Term(1), index: LogIndex(1), age_ms: 0 },
        former_members: vec![(id(1), "127.0.0.1:8001".to_string())],
    };
    leader.set_takeover(TakeoverRecord { takeover, details: TakeoverDetails { former_ids, ..Default::default() } });
}

fn has_logged(servers: &Servers, text: &str) -> bool {
    servers.logs[&id(3)].values().any(|entry| String::from_utf8_lossy(&entry.payload).contains(text))
}

#[test]
#[ignore = "CI: takes several seconds of processor time"]
fn the_alert_about_a_dead_server_stays_open_while_it_is_awaited_and_ends_without_a_recovery() {
    let mut servers = Servers::new(3, VERSIONS.1);
    let is_open = |servers: &Servers| {
        let mut alerts = servers.node(3).view.state.alerts().health().all();
        alerts.any(|(_, alert)| alert.is_open && alert.cause == "server1 is offline")
    };
    servers.kill(id(1));
    (0..31).for_each(|_| servers.run(10_000));
    servers.change(3, MemberChange::Remove(vec![id(1)])).unwrap();
    await_server1(&mut servers, vec![id(1)]);
    (0..15).for_each(|_| servers.run(10_000));
    assert!(is_open(&servers));

    assert_eq!(servers.change(3, MemberChange::Remove(vec![id(1)])), Err(ChangeError::Busy), "it is not stored yet");
    (0..15).for_each(|_| servers.run(10_000));
    assert!(!is_open(&servers) && has_logged(&servers, "server1 is no longer a member"));
}

#[test]
fn a_takeover_of_release_040_is_over_once_the_cluster_tolerates_a_failure() {
    for is_of_release in [false, true] {
        let mut servers = Servers::new(4, VERSIONS.1);
        servers.change(4, MemberChange::Remove(vec![id(1)])).unwrap();
        await_server1(&mut servers, if is_of_release { Vec::new() } else { vec![id(1)] });
        servers.run(2_000);
        assert_eq!(servers.node(4).view.awaited().count(), usize::from(!is_of_release));
    }
}
