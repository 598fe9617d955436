//! Tests of the history recorded when servers fail, return and take over.

use super::*;

fn id(n: u16) -> ServerId {
    ServerId::new(&format!("server{n}")).unwrap()
}

/// The history of `server1` in a cluster of three.
struct Cluster {
    memory: Memory,
    ms: u64,
    leader: Option<u16>,
    here: [bool; 2],
    stopping: [bool; 2],
    last: [u64; 2],
    commit: u64,
    was_handed_over: bool,
}

impl Cluster {
    fn new() -> Cluster {
        let mut cluster = Cluster {
            memory: Memory::default(),
            ms: 1_000,
            leader: Some(3),
            here: [true; 2],
            stopping: [false; 2],
            last: [10; 2],
            commit: 10,
            was_handed_over: false,
        };
        cluster.after(1_000);
        cluster
    }

    /// Advances the clock by `ms` and observes the cluster again.
    fn after(&mut self, ms: u64) {
        self.ms += ms;
        let now = Now { tick: Tick(self.ms * 1_000), wall_ms: self.ms };
        let sight = |n: usize| Sight {
            server: id(n as u16 + 2),
            is_here: self.here[n],
            is_stopping: self.stopping[n],
            last: Some((LogIndex(self.last[n]), now.tick)),
        };
        let view = View {
            me: id(1),
            own: Doing::Follows,
            leader: self.leader.map(id),
            commit: LogIndex(self.commit),
            others: vec![sight(0), sight(1)],
            was_handed_over: self.was_handed_over,
            ring: (1..=3).map(|n| (id(n), RingPosition(n))).collect(),
        };
        self.memory.look(now, &view);
    }

    fn told(&self) -> Vec<String> {
        self.memory.events.iter().skip(1).map(|event| format!("{} {}", event.server, event.what)).collect()
    }

    fn does(&self, server: u16) -> Vec<Doing> {
        let changes = self.memory.changes.iter().filter(|change| change.server == id(server));
        changes.map(|change| change.does).collect()
    }
}

#[test]
fn records_leader_failure_successor_and_recovery() {
    let mut cluster = Cluster::new();
    (cluster.here[1], cluster.leader) = (false, None);
    cluster.after(500);
    assert_eq!(
        cluster.told(),
        ["server3 Became unreachable. It was the leader, and no new leader has been elected. The cluster cannot \
         tolerate another failure."]
    );
    cluster.leader = Some(2);
    cluster.after(8);
    let gone = "server3 Became unreachable. server2 became the leader after 8 ms without one. The cluster cannot \
         tolerate another failure.";
    assert_eq!(cluster.told(), [gone]);

    cluster.commit = 351;
    cluster.after(180_000);
    cluster.here[1] = true;
    cluster.after(100);
    assert_eq!(cluster.told()[1], "server3 Reconnected after 3 min and is fetching the 341 entries that it missed.");
    cluster.last[1] = 351;
    cluster.after(100);
    assert_eq!(cluster.told()[1], "server3 Reconnected after 3 min and fetched the 341 entries that it had missed.");
    (cluster.leader, cluster.was_handed_over) = (Some(3), true);
    cluster.after(100);
    let passed = "server2 Transferred leadership to server3, which has a higher ring position. Time without a leader: \
         less than 1 ms.";
    assert_eq!(cluster.told()[2..], [passed]);
    assert_eq!(cluster.does(3), [Doing::Leads, Doing::Silent, Doing::CatchesUp, Doing::Follows, Doing::Leads]);
    assert_eq!(cluster.does(2), [Doing::Follows, Doing::Leads, Doing::Follows]);
}

#[test]
fn leader_can_be_replaced_before_its_failure_is_detected() {
    let mut cluster = Cluster::new();
    cluster.leader = None;
    cluster.after(100);
    cluster.leader = Some(2);
    cluster.after(20);
    cluster.here[1] = false;
    cluster.after(300);
    let gone = "server3 Became unreachable. server2 became the leader after 20 ms without one. The cluster cannot \
         tolerate another failure.";
    assert_eq!(cluster.told(), [gone]);
}

#[test]
fn leader_fails_and_is_replaced_between_two_polls() {
    let mut cluster = Cluster::new();
    cluster.leader = None;
    cluster.after(100);
    (cluster.here[1], cluster.leader) = (false, Some(2));
    cluster.after(100);
    let gone = "server3 Became unreachable. server2 became the leader after 100 ms without one. The cluster cannot \
         tolerate another failure.";
    assert_eq!(cluster.told(), [gone]);
}

#[test]
fn records_graceful_shutdown_and_quorum_loss() {
    let mut cluster = Cluster::new();
    cluster.stopping[1] = true;
    cluster.leader = Some(2);
    cluster.after(100);
    cluster.here[1] = false;
    cluster.after(100);
    assert_eq!(
        cluster.told(),
        [
            "server3 Transferred leadership to server2 before shutting down. Time without a leader: less \
                 than 1 ms.",
            "server3 Shut down. It was a follower, so service was not affected. The cluster cannot tolerate \
                 another failure.",
        ]
    );
    cluster.here[0] = false;
    cluster.leader = None;
    cluster.after(100);
    let lost = "server2 Became unreachable. It was the leader, and no new leader has been elected. No new messages \
             can be stored until another server is back.";
    assert_eq!(cluster.told()[2..], [lost]);
}

#[test]
fn quick_reconnect_is_not_recorded() {
    let mut cluster = Cluster::new();
    cluster.here[0] = false;
    cluster.after(100);
    cluster.here[0] = true;
    cluster.after(100);
    assert_eq!(cluster.told(), [""; 0]);
}

#[test]
fn history_is_bounded_and_keeps_the_initial_activities() {
    let mut cluster = Cluster::new();
    for n in 0..4_000 {
        cluster.here[0] = n % 2 == 1;
        cluster.after(1_000);
    }
    assert_eq!(cluster.memory.events.len(), limits::PAST_EVENTS_MAX);
    let begin = cluster.ms - limits::PAST_TIME.as_ms();
    // One change per server may be older.
    assert_eq!(cluster.memory.changes.iter().filter(|change| change.at_ms <= begin).count(), 3);
    assert!(cluster.memory.changes.len() <= limits::PAST_TIME.as_ms() as usize / 1_000 + 3);
}
