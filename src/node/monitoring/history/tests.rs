//! Tests of the history recorded when servers fail, return and take over.

use super::*;

fn id(n: u16) -> ServerId {
    ServerId::new(&format!("server{n}")).unwrap()
}

/// The history of `server1` in a cluster of three.
struct ObservedCluster {
    history: HistoryRecorder,
    ms: u64,
    leader: Option<u16>,
    reachable: [bool; 2],
    stopping: [bool; 2],
    last: [u64; 2],
    commit: u64,
    was_transferred: bool,
    upcoming_voters: Option<Vec<u16>>,
}

impl ObservedCluster {
    fn new() -> ObservedCluster {
        let mut cluster = ObservedCluster {
            history: HistoryRecorder::default(),
            ms: 1_000,
            leader: Some(3),
            reachable: [true; 2],
            stopping: [false; 2],
            last: [10; 2],
            commit: 10,
            was_transferred: false,
            upcoming_voters: Some(vec![1, 2, 3]),
        };
        cluster.after(1_000);
        cluster
    }

    /// Advances the clock by `ms` and observes the cluster again.
    fn after(&mut self, ms: u64) {
        self.ms += ms;
        let now = Now { tick: Tick(self.ms * 1_000), wall_ms: self.ms };
        let peer_status = |n: usize| PeerStatus {
            server: id(n as u16 + 2),
            is_here: self.reachable[n],
            is_stopping: self.stopping[n],
            last: Some((LogIndex(self.last[n]), now.tick)),
        };
        let view = ClusterView {
            me: id(1),
            own_activity: ServerActivity::Follows,
            leader: self.leader.map(id),
            commit: LogIndex(self.commit),
            peers: vec![peer_status(0), peer_status(1)],
            non_voters: Vec::new(),
            not_counting: Vec::new(),
            upcoming_voters: self.upcoming_voters.as_ref().map(|voters| voters.iter().copied().map(id).collect()),
            was_transferred: self.was_transferred,
            ring: (1..=3).map(|n| (id(n), RingPosition(n))).collect(),
            has_homes: false,
        };
        self.history.observe(now, &view);
    }

    fn event_texts(&self) -> Vec<String> {
        self.history.events.iter().skip(1).map(|event| format!("{} {}", event.server, event.kind)).collect()
    }

    fn activities(&self, server: u16) -> Vec<ServerActivity> {
        let changes = self.history.changes.iter().filter(|change| change.server == id(server));
        changes.map(|change| change.does).collect()
    }
}

#[test]
fn records_leader_failure_successor_and_recovery() {
    let mut cluster = ObservedCluster::new();
    (cluster.reachable[1], cluster.leader) = (false, None);
    cluster.after(500);
    assert_eq!(
        cluster.event_texts(),
        ["server3 Became unreachable. It was the leader, and no new leader has been elected. The cluster cannot \
         tolerate another failure."]
    );
    cluster.leader = Some(2);
    cluster.after(8);
    let gone = "server3 Became unreachable. server2 became the leader after 8 ms without one. The cluster cannot \
         tolerate another failure.";
    assert_eq!(cluster.event_texts(), [gone]);

    cluster.commit = 351;
    cluster.after(180_000);
    cluster.reachable[1] = true;
    cluster.after(100);
    assert_eq!(cluster.event_texts()[1], "server3 Reconnected after 3 min and is catching up.");
    cluster.last[1] = 351;
    cluster.after(100);
    assert_eq!(cluster.event_texts()[1], "server3 Reconnected after 3 min and caught up.");
    (cluster.leader, cluster.was_transferred) = (Some(3), true);
    cluster.after(100);
    let passed = "server2 Transferred leadership to server3, which has a higher ring position. Time without a leader: \
         less than 1 ms.";
    assert_eq!(cluster.event_texts()[2..], [passed]);
    assert_eq!(
        cluster.activities(3),
        [
            ServerActivity::Leads,
            ServerActivity::Silent,
            ServerActivity::CatchesUp,
            ServerActivity::Follows,
            ServerActivity::Leads
        ]
    );
    assert_eq!(cluster.activities(2), [ServerActivity::Follows, ServerActivity::Leads, ServerActivity::Follows]);
}

#[test]
fn the_reason_for_a_transfer_waits_for_the_new_leaders_log() {
    for (voters, is_stopping, reason) in [
        (Some(vec![1, 2, 3]), false, ", which has a higher ring position"),
        (Some(vec![1, 2, 3]), true, " before shutting down"),
        (Some(vec![1, 3]), false, " before its removal"),
        (Some(vec![1, 3]), true, " before its removal"),
        (None, false, ""),
    ] {
        let mut cluster = ObservedCluster::new();
        cluster.leader = Some(2);
        cluster.after(100);
        (cluster.leader, cluster.was_transferred, cluster.upcoming_voters) = (Some(3), true, None);
        cluster.stopping[0] = is_stopping;
        cluster.after(100);
        // On a busy machine, the log can take longer than the transfer's own timeout.
        cluster.was_transferred = false;
        cluster.after(2_000);
        assert_eq!(cluster.event_texts().len(), 1, "only the first change of leader is recorded so far");
        cluster.upcoming_voters = voters;
        cluster.after(3_000);
        let expected =
            format!("server2 Transferred leadership to server3{reason}. Time without a leader: less than 1 ms.");
        assert_eq!(cluster.event_texts()[1..], [expected]);
    }
}

#[test]
fn an_outage_counts_from_the_last_contact_unless_the_leader_has_handed_over() {
    for (was_transferred, expected) in [(false, "508 ms"), (true, " 8 ms")] {
        let mut cluster = ObservedCluster::new();
        cluster.history.leader_contact = Some(Tick(cluster.ms * 1_000));
        (cluster.leader, cluster.was_transferred) = (None, was_transferred);
        cluster.after(500);
        cluster.leader = Some(2);
        cluster.after(8);
        assert!(cluster.event_texts()[0].contains(expected), "{:?}", cluster.event_texts());
    }
}

#[test]
fn leader_can_be_replaced_before_its_failure_is_detected() {
    let mut cluster = ObservedCluster::new();
    cluster.leader = None;
    cluster.after(100);
    cluster.leader = Some(2);
    cluster.after(20);
    cluster.reachable[1] = false;
    cluster.after(300);
    let gone = "server3 Became unreachable. server2 became the leader after 20 ms without one. The cluster cannot \
         tolerate another failure.";
    assert_eq!(cluster.event_texts(), [gone]);
}

#[test]
fn leader_fails_and_is_replaced_between_two_polls() {
    let mut cluster = ObservedCluster::new();
    cluster.leader = None;
    cluster.after(100);
    (cluster.reachable[1], cluster.leader) = (false, Some(2));
    cluster.after(100);
    let gone = "server3 Became unreachable. server2 became the leader after 100 ms without one. The cluster cannot \
         tolerate another failure.";
    assert_eq!(cluster.event_texts(), [gone]);
}

#[test]
fn records_graceful_shutdown_and_quorum_loss() {
    let mut cluster = ObservedCluster::new();
    cluster.stopping[1] = true;
    cluster.leader = Some(2);
    cluster.after(100);
    cluster.reachable[1] = false;
    cluster.after(100);
    assert_eq!(
        cluster.event_texts(),
        [
            "server3 Transferred leadership to server2 before shutting down. Time without a leader: less \
                 than 1 ms.",
            "server3 Shut down. It was a follower, so service was not affected. The cluster cannot tolerate \
                 another failure.",
        ]
    );
    cluster.reachable[0] = false;
    cluster.leader = None;
    cluster.after(100);
    let lost = "server2 Became unreachable. It was the leader, and no new leader has been elected. No new messages \
             can be stored until another server is back.";
    assert_eq!(cluster.event_texts()[2..], [lost]);
    cluster.after(2_900);
    cluster.reachable[0] = true;
    cluster.leader = Some(2);
    cluster.after(100);
    let over = "server2 Became unreachable. It was the leader. No messages could be stored for the next 3 s.";
    assert_eq!(cluster.event_texts()[2], over);
}

#[test]
fn a_leader_that_returns_before_the_election_has_one_event_for_its_failure() {
    let mut cluster = ObservedCluster::new();
    (cluster.reachable, cluster.leader) = ([false; 2], None);
    cluster.after(100);
    cluster.reachable = [true; 2];
    cluster.after(5_000);
    cluster.leader = Some(2);
    cluster.after(100);
    let events = Vec::from_iter(cluster.event_texts().into_iter().filter(|text| text.starts_with("server3")));
    let failure = "server3 Became unreachable. server2 became the leader after 5 s without one. No messages could be \
        stored for the next 5 s.";
    assert_eq!(events, [failure, "server3 Reconnected after 5 s."]);
}

#[test]
fn quick_reconnect_is_not_recorded() {
    let mut cluster = ObservedCluster::new();
    cluster.reachable[0] = false;
    cluster.after(100);
    cluster.reachable[0] = true;
    cluster.after(100);
    assert_eq!(cluster.event_texts(), [""; 0]);
}

#[test]
fn history_is_bounded_and_keeps_the_initial_activities() {
    let mut cluster = ObservedCluster::new();
    for n in 0..4_000 {
        cluster.reachable[0] = n % 2 == 1;
        cluster.after(1_000);
    }
    assert_eq!(cluster.history.events.len(), limits::CLUSTER_HISTORY_EVENTS_MAX);
    let begin = cluster.ms - limits::CLUSTER_HISTORY_SPAN.as_ms();
    // Each server keeps one change from before the start of the period.
    assert_eq!(cluster.history.changes.iter().filter(|change| change.at_ms <= begin).count(), 3);
    assert!(cluster.history.changes.len() <= limits::CLUSTER_HISTORY_SPAN.as_ms() as usize / 1_000 + 3);
}

#[test]
fn a_server_that_hung_does_not_blame_the_peers_that_closed_their_links() {
    let mut cluster = ObservedCluster::new();
    cluster.ms += 12_000;
    cluster.history.notice_pause(
        Now { tick: Tick::from_ms(cluster.ms), wall_ms: cluster.ms },
        id(1),
        Span::from_ms(500),
    );
    (cluster.reachable, cluster.leader) = ([false; 2], None);
    cluster.after(0);
    (cluster.reachable[1], cluster.leader) = (true, Some(3));
    cluster.after(300);
    assert_eq!(cluster.event_texts(), ["server1 Resumed after hanging for 12 s."]);
    cluster.after(2_000);
    assert!(cluster.event_texts()[1].starts_with("server2 Became unreachable"));
}
