//! Tests of the checkpoints with which a restore gets past corruption.

use super::*;

fn protect(disk: &SimDisk) -> Result<Vec<u64>, BackupError> {
    add_redundancy(disk.clone(), &mut |_, _| ())?;
    Ok(Backup::on(disk.clone())?.checkpoints.iter().map(|it| it.last.0).collect())
}

#[test]
fn the_checkpoint_after_any_corrupt_block_leads_to_the_end() {
    let (disk, mut server) = (SimDisk::new(), Server::with_messages(200));
    create(&disk, &mut server).unwrap();
    assert!(protect(&disk).unwrap().len() > 2);
    for (name, bytes) in files(&disk).into_iter().filter(|(name, _)| name.ends_with(".pack")) {
        for offset in (0..bytes.len() as u64).step_by(29) {
            disk.flip_bit(&name, offset, 0);
            let (backup, mut replay) = (Backup::on(disk.clone()).unwrap(), Replay::new());
            while !backup.entries_after(replay.at.index).all(|it| it.is_ok_and(|it| replay.apply(&it).is_ok())) {
                replay = Replay::from_base(Some(backup.checkpoint(Some(replay.at.index.next())).unwrap().unwrap()));
            }
            assert_eq!(replay.state.digest(), backup.end().digest, "{name} at {offset}");
            disk.flip_bit(&name, offset, 0);
        }
    }
}

#[test]
fn checkpoints_follow_runs_and_pruning_without_piling_up() {
    let (disk, mut server) = (SimDisk::new(), Server::with_messages(1));
    for end in 5..15 {
        server.post(1, "hello");
        create(&disk, &mut server).unwrap();
        assert_eq!(protect(&disk).unwrap(), [4, end]);
    }
    let newest = Backup::on(disk.clone()).unwrap().checkpoints[1].name();
    disk.flip_bit(&newest, 20, 0);
    assert_eq!(problems(&disk), [format!("{newest}: SHA-256 mismatch")]);
    assert_eq!((protect(&disk).unwrap(), problems(&disk)), (vec![4, 14], vec![]));
    prune(disk.clone(), Some(u64::MAX), &mut |_, _| ()).unwrap();
    assert!(!files(&disk).iter().any(|(name, _)| name.ends_with(".ckpt")));
}

#[test]
fn a_power_cut_leaves_no_corrupt_checkpoint() {
    let (old, mut server) = outdated_backup();
    protect(&old).unwrap();
    create(&old, &mut server).unwrap();
    for steps in 0..30 {
        let disk = old.copy();
        disk.stop_after(steps);
        let _ = protect(&disk);
        disk.power_cut(&mut Rng::new(steps));
        assert_eq!(problems(&disk), [""; 0]);
        create(&disk, &mut server).unwrap();
        assert_eq!(protect(&disk).unwrap().last(), Some(&34));
    }
}
