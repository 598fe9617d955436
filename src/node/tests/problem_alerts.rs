//! Tests of when a problem becomes an alert, and who is notified. The simulator covers several servers.

use super::*;
use crate::model::{Address, DeliveryJob, DeliveryReport, Problem, Severity};

const MINUTE: u64 = 60_000;
const NOTHING: [&str; 0] = [];

fn server(notifies: bool) -> TestNode {
    let mut config = config(Retention::Forever);
    config.local.delivery.notifies_of_problems = notifies;
    config.local.delivery.outage_endpoint = Some("pager".to_string());
    // These tests cover hours, and each heartbeat costs an iteration.
    config.timing.heartbeat_interval = Span::from_ms(750);
    config.timing.failure_timeout = Span::from_ms(1500);
    config.timing.election_timeout = Span::from_ms(1500);
    let mut server = TestNode::started(config);
    server.run(5_000);
    server
}

impl TestNode {
    /// Runs with one problem or none. Returns the types of the requests to the outage endpoint, which accepts them.
    fn pages_during(&mut self, ms: u64, problem: Option<(&str, Severity)>) -> Vec<&'static str> {
        let me = self.node.view.me;
        let problem = problem.map(|(code, severity)| Problem::new(code, severity, [me], "it is broken", "repair it"));
        self.node.set_surroundings(Vec::from_iter(problem), None);
        let mut pages = Vec::new();
        for _ in 0..ms / 1000 {
            self.run(1000);
            for effect in std::mem::take(&mut self.effects) {
                let Effect::Delivery(DeliveryJob::Send(ticket, request)) = effect else { continue };
                assert!(matches!(&request.0, Address::Webhook { endpoint, .. } if endpoint == "pager"));
                assert!(request.1.text().contains("on server1, it is broken"), "{request:?}");
                pages.push(request.1.type_name());
                self.step(Input::Delivery(DeliveryReport::Sent(ticket, Ok(()))));
            }
        }
        pages
    }

    fn open_priorities(&self) -> Vec<u8> {
        self.node.state().alerts().table().open_after(Default::default()).map(|(_, alert)| alert.priority).collect()
    }
}

#[test]
fn a_problem_pages_after_its_delay_and_is_resolved_two_minutes_after_its_end() {
    for (severity, delay, priority) in [(Severity::Warning, 5 * MINUTE, 4), (Severity::Critical, MINUTE, 5)] {
        let (mut server, problem) = (server(true), Some(("broken", severity)));
        assert_eq!((server.pages_during(delay - 1000, problem), server.open_priorities()), (vec![], vec![]));
        assert_eq!((server.pages_during(15_000, problem), server.open_priorities()), (vec!["problem"], vec![priority]));
        assert_eq!(server.pages_during(70 * MINUTE, problem), NOTHING);
        assert_eq!((server.pages_during(2 * MINUTE - 1000, None), server.open_priorities()), (vec![], vec![priority]));
        assert_eq!((server.pages_during(15_000, None), server.open_priorities()), (vec!["problem_resolved"], vec![]));
    }
}

#[test]
fn a_guests_search_skips_the_health_room_in_a_cluster_without_accounts() {
    let (mut server, guest) = (server(false), ConnId(77));
    server.pages_during(10 * MINUTE, Some(("broken", Severity::Warning)));
    let health = server.node.state().rooms().health_room().unwrap();
    server.step(Input::ClientCame(guest, Codec::Native(2), Origin(1)));
    server.step(Input::Client(guest, Request::Search { id: 1, search: Default::default(), before: None }));
    let Some(Effect::Read(ReadRequest::Search { sought, .. })) = server.effects.pop() else { panic!("no search") };
    assert!(sought.covers(RoomId::LOBBY) && !sought.covers(health));
}

#[test]
fn notes_never_become_alerts_and_only_the_setting_enables_notifications() {
    let mut server = server(false);
    assert_eq!(server.pages_during(10 * MINUTE, Some(("broken", Severity::Note))), NOTHING);
    assert_eq!(server.node.state().rooms().health_room(), None);
    assert_eq!(server.pages_during(10 * MINUTE, Some(("broken", Severity::Warning))), NOTHING);
    assert_eq!(server.open_priorities(), [4]);
    assert_eq!((server.pages_during(3 * MINUTE, None), server.open_priorities()), (vec![], vec![]));
}

#[test]
fn a_recurring_problem_pages_once_an_hour_unless_it_becomes_worse() {
    let (mut server, warning) = (server(true), Some(("broken", Severity::Warning)));
    assert_eq!(server.pages_during(6 * MINUTE, warning), ["problem"]);
    assert_eq!(server.pages_during(3 * MINUTE, None), ["problem_resolved"]);
    assert_eq!((server.pages_during(6 * MINUTE, warning), server.open_priorities()), (vec![], vec![4]));
    assert_eq!(server.pages_during(3 * MINUTE, None), NOTHING);
    // The operator's last news is the resolution, so this must not stay quiet.
    assert_eq!(server.pages_during(46 * MINUTE, warning), NOTHING);
    assert_eq!(server.pages_during(2 * MINUTE, warning), ["problem"]);
    assert_eq!(server.pages_during(2 * MINUTE, Some(("broken", Severity::Critical))), ["problem"]);
    assert_eq!(server.open_priorities(), [5]);
}

#[test]
fn short_recoveries_do_not_hide_a_problem() {
    let (mut server, warning) = (server(true), Some(("broken", Severity::Warning)));
    let pages = [warning, None].into_iter().cycle().take(14).flat_map(|problem| server.pages_during(MINUTE, problem));
    assert_eq!(Vec::from_iter(pages), ["problem"]);
}

#[test]
fn a_failure_of_the_outage_endpoint_is_not_sent_there() {
    let mut server = server(true);
    assert_eq!(server.pages_during(6 * MINUTE, Some(("outage_notice_failed", Severity::Warning))), NOTHING);
    assert_eq!(server.open_priorities(), [4]);
}
