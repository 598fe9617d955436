//! Turns a home's batch into log entries, as the leader. The order of the operations does not change.

use crate::chat::LeaderHomeCommand;
use crate::chat::command::{Command, LeaderCommand};
use crate::limits;
use crate::node::proposer::entry_bytes_max;
use crate::node::{CommandMetadata, Context, View};
use crate::protocol::wire::command;
use crate::types::{Blob, BlobBuilder, LogIndex, ServerId, Term};

/// Consecutive operations that share one header, and thus one entry.
struct Run {
    start: usize,
    end: usize,
    bytes: usize,
    metadata: CommandMetadata,
}

/// Queues a batch of `home` for the leader of `term`. Returns false if this server cannot take it.
pub(super) fn accept_batch(
    cx: &mut Context<'_>,
    (home, term): (ServerId, Term),
    (epoch, first): (LogIndex, u64),
    origins: &[ServerId],
    commands: &[Blob],
) -> bool {
    // Whether the lease is still valid when the batch is applied is decided then.
    let has_lease = cx.state.homes().lease(home).is_some_and(|lease| lease.epoch == epoch);
    if !has_lease || !cx.output.proposer.accepts_forwarded(&cx.cluster, term, commands) {
        return false;
    }
    let Some(runs) = split_into_runs(cx, commands) else { return false };
    cx.expedite_commit(origins);
    let mut units = BlobBuilder::default();
    for run in &runs {
        let (first, count) = (first.saturating_add(run.start as u64), (run.end - run.start) as u8);
        let header = LeaderHomeCommand::Ordered { server: home, epoch, first, count };
        units.push_with(|out| {
            command::encode_into(&Command::Leader(LeaderCommand::Homes(header)), out);
            commands[run.start..run.end].iter().for_each(|command| out.extend_from_slice(command));
        });
    }
    units.take().zip(runs).for_each(|(unit, run)| cx.output.proposer.enqueue(unit, run.metadata));
    true
}

/// Leaves out retries of applied operations. Returns `None` unless all commands are operations that every server can apply.
fn split_into_runs(view: &View, commands: &[Blob]) -> Option<Vec<Run>> {
    const _: () = assert!(limits::ENTRY_COMMANDS_MAX <= u8::MAX as usize);
    let (mut runs, bytes_max) = (Vec::<Run>::new(), entry_bytes_max(&view.config));
    for (at, bytes) in commands.iter().enumerate() {
        let command = command::decode(bytes).ok()?;
        command.view().filter(|operation| operation.level() <= view.state.level())?;
        let metadata = CommandMetadata::of(&command);
        if metadata.is_applied(&view.state) {
            continue;
        }
        let last = runs.last_mut().filter(|run| run.end == at && run.bytes + bytes.len() <= bytes_max);
        match last.and_then(|run| Some((run.metadata.followed_by(metadata)?, run))) {
            Some((metadata, run)) => *run = Run { end: at + 1, bytes: run.bytes + bytes.len(), metadata, ..*run },
            None => runs.push(Run { start: at, end: at + 1, bytes: bytes.len(), metadata: metadata.with_header() }),
        }
    }
    Some(runs)
}
