//! Tests for checkpoint transfer between servers, including crashes during a transfer.

use super::*;

/// Transfers a checkpoint in chunks of `chunk_bytes` and returns the receiver's last report.
fn transfer(
    from: &mut Fixture,
    to: &mut Fixture,
    chunk_bytes: usize,
    wanted: Option<CheckpointId>,
) -> MaintenanceReport {
    let (mut id, mut offset) = (wanted, 0);
    for token in 0..10_000 {
        let reports = from.job(MaintenanceJob::Read { token, id, offset });
        let chunk = reports.into_iter().find_map(|report| match report {
            MaintenanceReport::Piece { token: of, piece: chunk } if of == token => Some(chunk),
            _ => None,
        });
        let (of, at, bytes) = chunk.flatten().expect("expected a chunk");
        assert!(id.is_none_or(|id| id == of) && at == offset);
        id = Some(of);
        let bytes = Blob::new(&bytes[..bytes.len().min(chunk_bytes)]);
        let reports = to.job(MaintenanceJob::Store { id: of, offset, bytes });
        let last = reports
            .into_iter()
            .find(|report| matches!(report, MaintenanceReport::Stored { .. } | MaintenanceReport::Installed { .. }));
        match last.expect("expected a response") {
            MaintenanceReport::Stored { id, next } if id == of && next > offset => offset = next,
            other => return other,
        }
    }
    panic!("the transfer did not finish");
}

#[test]
fn chunked_transfer_reproduces_the_state() {
    let mut from = Fixture::with_checkpoints(3);
    let mut to = Fixture::new(REMOTE);
    // Without an id, the oldest checkpoint is sent.
    let oldest = from.checkpoint_indexes()[0];
    let MaintenanceReport::Installed { id, members, state } = transfer(&mut from, &mut to, 100, None) else {
        panic!("the checkpoint was not installed");
    };
    assert_eq!((id.at.index.0, &*members.payload), (oldest, &b"members"[..]));
    assert_eq!((state.digest(), *state), (from.digests[&id.at.index], from.stored(&id)));
    // Restart the log after the checkpoint.
    to.append(vec![Record::Base { group: ROOT, at: id.at, chain: id.chain, members }]);
    to.job(MaintenanceJob::Begun { index: id.at.index, taken: true });
    assert_eq!(to.checkpoint_indexes(), [oldest]);
    assert!(!to.log_files(".seg").contains(&Lsn(0)), "the old log is removed at once");
    (to.live, to.chain) = (from.stored(&id), id.chain);
    let ends: Vec<_> = to.live.room_ends().collect();
    to.reader.seed(ends, &[]);
    let after = from.entries(id.at.index.next());
    for entry in &after {
        to.append_entry(entry.kind, entry.payload.clone());
    }
    assert_eq!(to.live, from.live);
    assert_eq!(to.chain, from.chain);
    to.checkpoint();
    let mut to = to.reopen();
    assert_eq!((to.live.clone(), to.recovered.base), (from.live.clone(), id.at));
    let held: Vec<_> = from.history().into_iter().filter(|event| event.entry.index > id.at.index).collect();
    assert_eq!(to.history(), held);
    // The receiver can in turn send the installed checkpoint to another server.
    let MaintenanceReport::Installed { state, .. } = transfer(&mut to, &mut Fixture::new(LOCAL), usize::MAX, None)
    else {
        panic!("the checkpoint was not installed");
    };
    assert_eq!(state.digest(), id.digest);
}

#[test]
fn installing_a_checkpoint_cancels_an_older_build() {
    let mut from = Fixture::with_checkpoints(3);
    let mut to = Fixture::new(REMOTE);
    to.fill_segments(1);
    let MaintenanceReport::Installed { id, members, .. } = transfer(&mut from, &mut to, usize::MAX, None) else {
        panic!("the checkpoint was not installed");
    };
    let (index, digest) = (LogIndex(id.at.index.0 - 1), to.digests[&LogIndex(id.at.index.0 - 1)]);
    to.worker.submit(MaintenanceJob::Make { index, digest });
    for _ in 0..2 {
        to.worker.step().unwrap();
    }
    let reports = to.job(MaintenanceJob::Begun { index: id.at.index, taken: true });
    let is_canceled =
        |report: &MaintenanceReport| matches!(report, MaintenanceReport::Unmade { index: at, .. } if *at == index);
    assert!(reports.iter().any(is_canceled), "{reports:?}");
    to.append(vec![Record::Base { group: ROOT, at: id.at, chain: id.chain, members }]);
    assert_eq!(to.checkpoint_indexes(), [id.at.index.0]);
}

#[test]
fn corrupt_chunk_restarts_the_transfer_and_installs_nothing() {
    let mut from = Fixture::with_checkpoints(1);
    let mut to = Fixture::new(REMOTE);
    let id = from.checkpoint();
    let reports = from.job(MaintenanceJob::Read { token: 1, id: Some(id), offset: 0 });
    let mut bytes = reports
        .into_iter()
        .find_map(|report| match report {
            MaintenanceReport::Piece { piece: chunk, .. } => chunk.map(|(_, _, bytes)| bytes.to_vec()),
            _ => None,
        })
        .unwrap();
    bytes[90] ^= 4;
    let reports = to.job(MaintenanceJob::Store { id, offset: 0, bytes: Blob::new(&bytes) });
    assert!(reports.contains(&MaintenanceReport::Stored { id, next: 0 }), "{reports:?}");
    assert!(to.checkpoint_indexes().is_empty());
    assert!(matches!(transfer(&mut from, &mut to, 1 << 20, Some(id)), MaintenanceReport::Installed { .. }));
}

#[test]
fn missing_or_corrupt_checkpoint_is_not_served() {
    let mut fixture = Fixture::with_checkpoints(2);
    let id = fixture.checkpoint();
    let other = CheckpointId { digest: id.digest ^ 1, ..id };
    let none = MaintenanceReport::Piece { token: 7, piece: None };
    assert!(fixture.job(MaintenanceJob::Read { token: 7, id: Some(other), offset: 0 }).contains(&none));
    assert!(fixture.disk.flip_bit(&file_name(id.at.index), 150, 1));
    let reports = fixture.job(MaintenanceJob::Read { token: 7, id: Some(id), offset: 0 });
    assert!(reports.contains(&none) && reported_error(&reports, "ckpt"), "{reports:?}");
    assert!(!fixture.checkpoint_indexes().contains(&id.at.index.0));
}

#[test]
fn crash_during_install_leaves_the_old_log_or_the_new_one() {
    let mut from = Fixture::with_checkpoints(2);
    let id = from.checkpoint();
    let reports = from.job(MaintenanceJob::Read { token: 1, id: Some(id), offset: 0 });
    let chunk = reports.into_iter().find_map(|report| match report {
        MaintenanceReport::Piece { piece: chunk, .. } => chunk.map(|(_, _, bytes)| bytes),
        _ => None,
    });
    let bytes = chunk.unwrap();
    assert_eq!(bytes.len() as u64, id.bytes, "the checkpoint must fit in one chunk");
    let mut to = Fixture::new(REMOTE);
    to.post("what the old log has");
    to.checkpoint();
    to.log.close().unwrap();
    let old = to.live.clone();
    let (mut olds, mut news, mut done) = (0, 0, false);
    for changes in 0.. {
        if done {
            break;
        }
        for power in [false, true] {
            let disk = to.disk.copy();
            let mut fixture = Fixture::open(&disk, REMOTE);
            disk.stop_after(changes);
            done = install(&mut fixture, id, &bytes);
            if power {
                disk.power_cut(&mut Rng::new(changes));
            }
            disk.kill();
            let after = Fixture::open(&disk, REMOTE);
            if after.recovered.base.index == id.at.index {
                assert_eq!(after.live, from.live, "{changes}");
                assert_eq!((after.recovered.last, after.recovered.last_chain), (id.at, id.chain));
                assert_eq!(after.checkpoint_indexes(), [id.at.index.0], "{changes}");
                news += 1;
            } else {
                assert_eq!((after.recovered.base, &after.live), (LogPosition::default(), &old), "{changes}");
                olds += 1;
            }
            // In both cases, the log accepts writes and reopens.
            let mut after = after;
            after.post("more");
            let live = after.live.clone();
            after.checkpoint();
            assert_eq!(after.reopen().live, live);
        }
    }
    assert!(olds > 5 && news > 5, "{olds} {news}");
}

/// Installs a checkpoint and resets the log to continue from it. Returns false if a disk failure interrupted the
/// process.
fn install(fixture: &mut Fixture, id: CheckpointId, bytes: &Blob) -> bool {
    fixture.worker.submit(MaintenanceJob::Store { id, offset: 0, bytes: bytes.clone() });
    let mut members = None;
    while let Ok(MaintenanceStep::More) = fixture.worker.step() {
        while let Some(report) = fixture.worker.next_report() {
            if let MaintenanceReport::Installed { members: found, .. } = report {
                members = Some(found);
            }
        }
    }
    let Some(members) = members else { return false };
    let records = vec![Record::Base { group: ROOT, at: id.at, chain: id.chain, members }];
    let append = Append { id: AppendId(1), records, commits: Vec::new(), sync: true, items: 0 };
    if fixture.log.append(&append).is_err() || fixture.log.flush().is_err() || fixture.log.sync().is_err() {
        return false;
    }
    fixture.worker.submit(MaintenanceJob::Begun { index: id.at.index, taken: true });
    fixture.worker.step().is_ok()
}

#[test]
fn search_indexing_learns_the_public_rooms_of_written_received_and_loaded_checkpoints() {
    let public = |fixture: &Fixture| fixture.worker.search_indexing.checkpointed_public.clone();
    let (mut from, mut to) = (Fixture::with_checkpoints(2), Fixture::new(REMOTE));
    assert_eq!((public(&from), public(&to)), (vec![RoomId::LOBBY], vec![]));
    transfer(&mut from, &mut to, usize::MAX, None);
    assert_eq!(public(&to), [RoomId::LOBBY]);
    assert_eq!(public(&from.reopen()), [RoomId::LOBBY]);
}
