//! Tests of raising and holding the feature level.

use super::*;
use crate::model::{AccountRequest, AdminRequest, Severity};
use crate::types::FeatureLevel;

fn levels(servers: &Servers) -> Vec<u16> {
    servers.nodes.values().map(|node| node.view.state.level().0).collect()
}

#[test]
fn one_server_holds_the_level_and_every_server_names_the_hold() {
    for held in 1..=3 {
        let mut servers = Servers::new(3, 6);
        servers.nodes.get_mut(&id(held)).unwrap().hold_level(FeatureLevel(7));
        (2..=3).for_each(|n| servers.connect(n));
        assert_eq!(levels(&servers), [7; 3]);
        assert_eq!(servers.node(held).status_row(ANN).supports, FeatureLevel(7));
        for at in 1..=3 {
            let ask = AccountRequest::Administer(AdminRequest::ResetTime { force: true }).into();
            servers.send(at, OPERATOR, Request::Account { id: 1, once: 1, ask });
            let Response::Refused { code: ErrorCode::NotYet, text, .. } = servers.response() else {
                panic!("accepted")
            };
            assert!(
                text.contains("held at 7") && text.contains(&format!("SYNCNETD_MAX_LEVEL from server{held},")),
                "{text}"
            );
        }
    }
}

#[test]
fn the_level_waits_for_a_member_that_may_have_been_downgraded() {
    let mut servers = Servers::new(3, 8);
    servers.link(3, 1, VERSIONS.1);
    servers.run(500);
    servers.kill(id(1));
    servers.link(3, 2, VERSIONS.1);
    servers.run(3_000);
    assert_eq!(levels(&servers), [8; 2]);
    assert_eq!(servers.node(3).view.servers_below(FeatureLevel(9)), [id(1)]);
    assert!(servers.node(3).view.upgrade_needed_message(FeatureLevel(9)).contains("waits for server1"));
    servers.change(3, MemberChange::Remove(vec![id(1)])).unwrap();
    assert_eq!(levels(&servers), [VERSIONS.1; 2]);
}

#[test]
#[ignore = "CI: takes several seconds of processor time"]
fn a_member_whose_return_raises_the_level_is_not_reported_as_offline() {
    let mut servers = Servers::new(3, 8);
    servers.link(3, 2, VERSIONS.1);
    let absent = servers.nodes.remove(&id(1)).unwrap();
    servers.kill(id(1));
    (0..31).for_each(|_| servers.run(10_000));
    servers.nodes.insert(id(1), absent);
    (2..=3).for_each(|n| servers.connect(n));
    assert_eq!(levels(&servers), [VERSIONS.1; 3]);
    assert_eq!(servers.node(3).view.state.alerts().health().all().count(), 0);
}

#[test]
fn the_last_member_that_holds_the_level_cannot_be_removed() {
    let mut servers = Servers::new(4, 8);
    (1..=2).for_each(|n| servers.nodes.get_mut(&id(n)).unwrap().hold_level(FeatureLevel(8)));
    (2..=4).for_each(|n| servers.connect(n));
    let assert_rejected = |servers: &mut Servers, removed: &[u16]| {
        let result = servers.change(4, MemberChange::Remove(removed.iter().map(|n| id(*n)).collect()));
        assert!(matches!(&result, Err(ChangeError::Rejected(text)) if text.contains("would finalize")), "{result:?}");
    };
    assert_rejected(&mut servers, &[1, 2]);
    servers.change(4, MemberChange::Remove(vec![id(1)])).unwrap();
    assert_rejected(&mut servers, &[2]);
    servers.kill(id(2));
    servers.run(3_000);
    assert_rejected(&mut servers, &[2]);
    assert_eq!(servers.node(4).view.state.level(), FeatureLevel(8));
}

#[test]
fn an_older_member_does_not_count_as_a_hold() {
    let mut servers = Servers::new(3, 8);
    servers.nodes.get_mut(&id(1)).unwrap().hold_level(FeatureLevel(8));
    servers.link(3, 1, VERSIONS.1);
    servers.run(500);
    let result = servers.change(3, MemberChange::Remove(vec![id(1)]));
    assert!(matches!(&result, Err(ChangeError::Rejected(text)) if text.contains("would finalize")), "{result:?}");
}

#[test]
fn a_hold_that_is_too_low_keeps_the_level_and_names_the_right_value() {
    let mut servers = Servers::new(3, 8);
    servers.nodes.get_mut(&id(3)).unwrap().hold_level(FeatureLevel(7));
    (2..=3).for_each(|n| servers.connect(n));
    assert_eq!(levels(&servers), [8; 3]);
    assert!(servers.node(3).view.hold_problem().unwrap().remedy.contains("set SYNCNETD_MAX_LEVEL=8 on server3"));
}

#[test]
fn a_late_hold_only_warns() {
    let mut servers = Servers::new(3, VERSIONS.1);
    servers.nodes.get_mut(&id(3)).unwrap().hold_level(FeatureLevel(8));
    servers.connect(3);
    let row = servers.node(3).status_row(ANN);
    assert_eq!((row.level.0, row.supports.0, row.serves), (VERSIONS.1, VERSIONS.1, true));
    assert!(row.problems().iter().any(|it| it.code == "level_hold_late" && it.severity == Severity::Warning));
}
