//! Tests of what a trim means for log reads and for replication.

use super::*;
use crate::model::{HistoryInfo, MessageQuery, Selection};
use crate::node::context;
use crate::types::AppendId;

/// Returns a server with one message, and the append of a trim that removes it. The append is not durable yet.
fn with_pending_trim() -> (TestNode, AppendId) {
    let mut team = Team::new();
    team.post(ANN, RoomId::LOBBY, "old");
    let (now, node) = (team.server.now(), &mut team.server.node);
    let index = node.state().applied();
    assert!(context!(node).propose_alone(LeaderCommand::Trim { index }));
    node.step(now, Input::Timer);
    let appends = std::iter::from_fn(|| node.poll()).filter_map(|effect| match effect {
        Effect::Append(append) => Some(append.id),
        _ => None,
    });
    let append = appends.last().unwrap();
    (team.server, append)
}

fn thread_request() -> Input {
    Input::Client(ANN, Request::Messages { id: 1, query: MessageQuery::new(RoomId::LOBBY, Selection::Thread(Seq(1))) })
}

/// Removes all effects, and returns the token of the read of messages among them.
fn take_read(server: &mut TestNode) -> Option<u64> {
    server.effects.drain(..).find_map(|effect| match effect {
        Effect::Read(ReadRequest::Links { token, query }) if matches!(*query, LinkQuery::Messages { .. }) => {
            Some(token)
        }
        _ => None,
    })
}

#[test]
fn the_log_reader_learns_of_a_trim_before_a_read_of_the_same_iteration() {
    let (mut server, trim) = with_pending_trim();
    server.node.step(server.now(), Input::Persisted(trim));
    server.step(thread_request());
    // The second read counts the expired messages.
    server.effects.retain(|effect| matches!(effect, Effect::Trim(_) | Effect::Read(_)));
    assert!(matches!(server.effects[..], [Effect::Trim(_), Effect::Read(_), Effect::Read(_)]), "{:?}", server.effects);
}

#[test]
fn a_selection_that_a_trim_has_overtaken_is_read_again() {
    let page = LinkResult::Page { events: Vec::new(), info: HistoryInfo::default() };
    for result in [LinkResult::Messages { messages: Vec::new(), more: None }, page] {
        let response = |token| Input::Read(ReadResponse::Links { token, result: result.clone().into() });
        let (mut server, trim) = with_pending_trim();
        server.step(thread_request());
        let first = take_read(&mut server).unwrap();
        server.step(Input::Persisted(trim));
        server.step(response(first));
        let second = take_read(&mut server).expect("a second read");
        server.step(response(second));
        assert!(server.effects.iter().any(|effect| matches!(effect, Effect::Reply(ANN, Response::Messages { .. }))));
    }
}

#[test]
fn replication_gives_up_expired_entries_only_up_to_a_checkpoint_that_has_expired_too() {
    let (mut server, trim) = with_pending_trim();
    server.step(Input::Persisted(trim));
    let trimmed = server.node.state().trimmed();
    server.report_checkpoints(vec![mark(trimmed.0 + 1, 0, 0)]);
    assert_eq!(server.node.cluster().base().index, LogIndex(0), "a follower that installed it would lack history");
    server.report_checkpoints(vec![mark(trimmed.0, 0, 0)]);
    assert_eq!(server.node.cluster().base().index, trimmed, "no peer may be able to repair these entries");
}
