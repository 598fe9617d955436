//! Tests of what a node defers under load: proposals, housekeeping and checkpoints.

use super::*;

/// A batching server with one session.
struct Writer {
    server: TestNode,
    head: OperationHeader,
}

impl Writer {
    fn new(retention: Retention) -> Writer {
        let mut server = TestNode::new(retention);
        server.node.enable_batching();
        server.hello(ANN);
        let open =
            Request::Open { name: "ann".into(), key: [1; 32], secret: [1; 16], lamport: Lamport(0), is_guess: false };
        server.step(Input::Client(ANN, open));
        server.run(10);
        let session =
            server.node.state().session_by_secret(&crate::protocol::wire::auth::secret_hash(&[1; 16])).unwrap();
        server.effects.clear();
        Writer { server, head: OperationHeader { session, ..OperationHeader::default() } }
    }

    /// Posts messages in one iteration.
    fn post(&mut self, count: usize) {
        self.head.unacknowledged = self.head.seq.next();
        for _ in 0..count {
            self.head.seq = self.head.seq.next();
            let act = Operation::Post { room: RoomId::LOBBY, text: "hi".into(), dedup: None };
            let operation = SequencedOperation { head: self.head, user: "ann".into(), act };
            let bytes = command::encode(&Command::Act(operation.clone()));
            self.server.node.submit_operation(self.server.now(), ANN, operation, &bytes);
        }
        self.server.step(Input::Timer);
    }

    fn stored(&self) -> u64 {
        self.server.node.state().room(RoomId::LOBBY).unwrap().seq.0
    }

    /// Posts 100 messages every `interval_ms`, and completes each checkpoint at once. Returns their number.
    fn load(&mut self, messages: usize, interval_ms: u64) -> usize {
        let step = |_| {
            self.post(100);
            self.server.run(interval_ms);
            self.complete_checkpoints()
        };
        (0..messages / 100).map(step).sum()
    }

    fn complete_checkpoints(&mut self) -> usize {
        let is_checkpoint = |effect: &Effect| matches!(effect, Effect::Keep(MaintenanceJob::Make { .. }));
        let count = self.server.effects.drain(..).filter(is_checkpoint).count();
        if count > 0 {
            self.server.step(Input::Kept(MaintenanceReport::Unmade { index: LogIndex(0), why: String::new() }));
        }
        count
    }
}

#[test]
fn a_smaller_group_waits_only_until_the_window_ends() {
    let mut writer = Writer::new(Retention::Forever);
    for (count, stored) in [(1, 1), (1, 2), (3, 5), (2, 5), (1, 8), (2, 8)] {
        writer.post(count);
        assert_eq!(writer.stored(), stored);
    }
    writer.server.run(limits::GROUP_COMMIT_WINDOW.as_ms());
    assert_eq!(writer.stored(), 10);
}

#[test]
fn the_leaders_own_commands_are_proposed_while_posts_never_stop() {
    let mut writer = Writer::new(Retention::Age(Span::from_ms(60_000)));
    let age_ms = writer.server.node.state().clock().age_ms;
    writer.server.report_checkpoints(vec![mark(2, age_ms, 1)]);
    writer.server.run(59_900);
    assert!(writer.server.trims().is_empty());
    for _ in 0..110 {
        // A group of one waits for as many commands as the previous group had.
        writer.post(2);
        writer.post(1);
        writer.server.ms += 1;
    }
    assert_eq!(writer.server.trims(), [2]);
}

#[test]
fn a_burst_postpones_a_bounded_number_of_checkpoints_until_it_ends() {
    let every = config(Retention::Forever).log.checkpoint_every as usize;
    let merged = every * limits::BURST_CHECKPOINTS_MAX as usize;
    assert_eq!(Writer::new(Retention::Forever).load(5 * every, 10), 5, "10,000 per second are no burst");
    assert_eq!(Writer::new(Retention::Size(4 << 20)).load(5 * every, 2), 5);

    let mut writer = Writer::new(Retention::Forever);
    writer.load(2 * every, 2);
    assert_eq!(writer.load(merged / 2, 2), 0);
    assert_eq!(writer.load(2 * merged, 2), 2);
    writer.server.run(1_000);
    assert_eq!(writer.complete_checkpoints(), 1);
}
