//! Tests for checkpoint transfer between servers, including crashes during a transfer.

use super::*;

/// Transfers a checkpoint in chunks of `piece_bytes` and returns the receiver's last report.
fn hand_over(from: &mut House, to: &mut House, piece_bytes: usize, wanted: Option<CheckpointId>) -> Kept {
    let (mut id, mut offset) = (wanted, 0);
    for token in 0..10_000 {
        let said = from.job(KeepJob::Read { token, id, offset });
        let piece = said.into_iter().find_map(|kept| match kept {
            Kept::Piece { token: of, piece } if of == token => Some(piece),
            _ => None,
        });
        let (of, at, bytes) = piece.flatten().expect("expected a chunk");
        assert!(id.is_none_or(|id| id == of) && at == offset);
        id = Some(of);
        let bytes = Blob::new(&bytes[..bytes.len().min(piece_bytes)]);
        let said = to.job(KeepJob::Store { id: of, offset, bytes });
        let last = said.into_iter().find(|kept| matches!(kept, Kept::Stored { .. } | Kept::Installed { .. }));
        match last.expect("expected a response") {
            Kept::Stored { id, next } if id == of && next > offset => offset = next,
            other => return other,
        }
    }
    panic!("the transfer did not finish");
}

#[test]
fn chunked_transfer_reproduces_the_state() {
    let mut from = House::with_checkpoints(3);
    let mut to = House::new(THERE);
    // Without an id, the oldest checkpoint is sent.
    let oldest = from.marks()[0];
    let Kept::Installed { id, members, state } = hand_over(&mut from, &mut to, 100, None) else {
        panic!("the checkpoint was not installed");
    };
    assert_eq!((id.at.index.0, &*members.payload), (oldest, &b"members"[..]));
    assert_eq!((state.digest(), *state), (from.digests[&id.at.index], from.stored(&id)));
    // Restart the log after the checkpoint.
    to.append(vec![Record::Base { group: ROOT, at: id.at, chain: id.chain, members }]);
    to.job(KeepJob::Begun { index: id.at.index, taken: true });
    assert_eq!(to.marks(), [oldest]);
    (to.live, to.chain) = (from.stored(&id), id.chain);
    let ends: Vec<_> = to.live.room_ends().collect();
    to.reader.seed(ends, &[]);
    let after = from.entries(id.at.index.next());
    for entry in &after {
        to.enter(entry.kind, entry.payload.clone());
    }
    assert_eq!(to.live, from.live);
    assert_eq!(to.chain, from.chain);
    to.make();
    let mut to = to.again();
    assert_eq!((to.live.clone(), to.recovered.base), (from.live.clone(), id.at));
    let held: Vec<_> = from.history().into_iter().filter(|item| item.entry.index > id.at.index).collect();
    assert_eq!(to.history(), held);
    // The installed checkpoint can be sent on unchanged.
    let Kept::Installed { state, .. } = hand_over(&mut to, &mut House::new(HERE), usize::MAX, None) else {
        panic!("the checkpoint was not installed");
    };
    assert_eq!(state.digest(), id.digest);
}

#[test]
fn installing_a_checkpoint_cancels_an_older_build() {
    let mut from = House::with_checkpoints(3);
    let mut to = House::new(THERE);
    to.fill_segments(1);
    let Kept::Installed { id, members, .. } = hand_over(&mut from, &mut to, usize::MAX, None) else {
        panic!("the checkpoint was not installed");
    };
    let (index, digest) = (LogIndex(id.at.index.0 - 1), to.digests[&LogIndex(id.at.index.0 - 1)]);
    to.keeper.take(KeepJob::Make { index, digest });
    for _ in 0..2 {
        to.keeper.step().unwrap();
    }
    let said = to.job(KeepJob::Begun { index: id.at.index, taken: true });
    let is_unmade = |kept: &Kept| matches!(kept, Kept::Unmade { index: at, .. } if *at == index);
    assert!(said.iter().any(is_unmade), "{said:?}");
    to.append(vec![Record::Base { group: ROOT, at: id.at, chain: id.chain, members }]);
    assert_eq!(to.marks(), [id.at.index.0]);
}

#[test]
fn corrupt_chunk_restarts_the_transfer_and_installs_nothing() {
    let mut from = House::with_checkpoints(1);
    let mut to = House::new(THERE);
    let id = from.make();
    let said = from.job(KeepJob::Read { token: 1, id: Some(id), offset: 0 });
    let mut bytes = said
        .into_iter()
        .find_map(|kept| match kept {
            Kept::Piece { piece, .. } => piece.map(|(_, _, bytes)| bytes.to_vec()),
            _ => None,
        })
        .unwrap();
    bytes[90] ^= 4;
    let said = to.job(KeepJob::Store { id, offset: 0, bytes: Blob::new(&bytes) });
    assert!(said.contains(&Kept::Stored { id, next: 0 }), "{said:?}");
    assert!(to.marks().is_empty());
    assert!(matches!(hand_over(&mut from, &mut to, 1 << 20, Some(id)), Kept::Installed { .. }));
}

#[test]
fn missing_or_corrupt_checkpoint_is_not_served() {
    let mut house = House::with_checkpoints(2);
    let id = house.make();
    let other = CheckpointId { digest: id.digest ^ 1, ..id };
    let none = Kept::Piece { token: 7, piece: None };
    assert!(house.job(KeepJob::Read { token: 7, id: Some(other), offset: 0 }).contains(&none));
    assert!(house.disk.flip_bit(&file_name(id.at.index), 150, 1));
    let said = house.job(KeepJob::Read { token: 7, id: Some(id), offset: 0 });
    assert!(said.contains(&none) && said_error(&said, "ckpt"), "{said:?}");
    assert!(!house.marks().contains(&id.at.index.0));
}

#[test]
fn crash_during_install_leaves_the_old_log_or_the_new_one() {
    let mut from = House::with_checkpoints(2);
    let id = from.make();
    let said = from.job(KeepJob::Read { token: 1, id: Some(id), offset: 0 });
    let piece = said.into_iter().find_map(|kept| match kept {
        Kept::Piece { piece, .. } => piece.map(|(_, _, bytes)| bytes),
        _ => None,
    });
    let bytes = piece.unwrap();
    assert_eq!(bytes.len() as u64, id.bytes, "the checkpoint must fit in one chunk");
    let mut to = House::new(THERE);
    to.say("what the old log has");
    to.make();
    to.log.close().unwrap();
    let old = to.live.clone();
    let (mut olds, mut news, mut done) = (0, 0, false);
    for changes in 0.. {
        if done {
            break;
        }
        for power in [false, true] {
            let disk = to.disk.copy();
            let mut house = House::open(&disk, THERE);
            disk.stop_after(changes);
            done = take_over(&mut house, id, &bytes);
            if power {
                disk.power_cut(&mut Rng::new(changes));
            }
            disk.kill();
            let after = House::open(&disk, THERE);
            if after.recovered.base.index == id.at.index {
                assert_eq!(after.live, from.live, "{changes}");
                assert_eq!((after.recovered.last, after.recovered.last_chain), (id.at, id.chain));
                assert_eq!(after.marks(), [id.at.index.0], "{changes}");
                news += 1;
            } else {
                assert_eq!((after.recovered.base, &after.live), (LogPosition::default(), &old), "{changes}");
                olds += 1;
            }
            // In both cases, the log accepts writes and reopens.
            let mut after = after;
            after.say("more");
            let live = after.live.clone();
            after.make();
            assert_eq!(after.again().live, live);
        }
    }
    assert!(olds > 5 && news > 5, "{olds} {news}");
}

/// Installs a checkpoint and restarts the log after it, until the disk fails. Returns whether it completed.
fn take_over(house: &mut House, id: CheckpointId, bytes: &Blob) -> bool {
    house.keeper.take(KeepJob::Store { id, offset: 0, bytes: bytes.clone() });
    let mut members = None;
    while let Ok(KeeperStep::More) = house.keeper.step() {
        while let Some(kept) = house.keeper.answer() {
            if let Kept::Installed { members: found, .. } = kept {
                members = Some(found);
            }
        }
    }
    let Some(members) = members else { return false };
    let records = vec![Record::Base { group: ROOT, at: id.at, chain: id.chain, members }];
    let append = Append { id: AppendId(1), records, commits: Vec::new(), sync: true, items: 0 };
    if house.log.append(&append).is_err() || house.log.flush().is_err() || house.log.sync().is_err() {
        return false;
    }
    house.keeper.take(KeepJob::Begun { index: id.at.index, taken: true });
    house.keeper.step().is_ok()
}
