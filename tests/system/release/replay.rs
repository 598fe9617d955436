//! Reads the checkpoints and the log of `server1` without starting it.

use syncnet::chat::State;
use syncnet::consensus::message::EntryKind;
use syncnet::protocol::wire::checkpoint::CheckpointAssembler;
use syncnet::protocol::wire::entry;
use syncnet::storage::log::checkpoint::Checkpoints;
use syncnet::storage::log::recovery::dry_run::segments;
use syncnet::storage::log::segment::record::RecordKind;
use syncnet::storage::log::segment::visit::{Visited, visit_records};
use syncnet::storage::maintenance::offline;
use syncnet::types::LogIndex;

use crate::support::cluster::Cluster;

/// Loads all checkpoints, oldest first.
pub fn checkpoints(cluster: &Cluster) -> Vec<State> {
    let (directory, _) = offline::open(&cluster.path("server1")).expect("a data directory");
    let checkpoints =
        Checkpoints::open_read_only(directory.disk, directory.identity.directory).expect("a readable directory");
    let mut states = Vec::new();
    for info in checkpoints.list() {
        let blocks = checkpoints.open_stream(&info.id).expect("a readable file");
        let mut assembly = CheckpointAssembler::new();
        assembly
            .take(&blocks.flat_map(|block| block.expect("a valid block")).collect::<Vec<u8>>())
            .expect("valid rows");
        states.push(assembly.finish().expect("a complete checkpoint").1);
    }
    states.sort_by_key(State::applied);
    states
}

/// Applies log entries to `state`, up to and including index `end`.
pub fn replay(cluster: &Cluster, mut state: State, end: LogIndex) -> State {
    let (directory, _) = offline::open(&cluster.path("server1")).expect("a data directory");
    let mut apply = |record: Visited<'_>| {
        let Visited::Record(_, _, header, payload) = record else { panic!("a corrupt record") };
        match header.kind {
            _ if header.index != state.applied().next() || header.index > end => {}
            RecordKind::Entry if header.entry_kind == EntryKind::Command => {
                state.begin(header.index);
                for command in entry::parse_commands(payload).expect("a valid entry") {
                    let (stamp, command) = command.expect("a valid command");
                    state.command(&stamp, &command);
                }
            }
            RecordKind::Entry => state.skip(header.index),
            _ => {}
        }
        true
    };
    for segment in segments(&directory.disk).expect("a log") {
        visit_records(&directory.disk, directory.identity.directory, segment, &mut apply).expect("a readable segment");
    }
    state
}
