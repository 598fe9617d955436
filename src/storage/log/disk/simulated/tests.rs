//! Tests that the simulated disk fails exactly as documented.

use super::*;

fn written() -> (SimDisk, SimFile) {
    let disk = SimDisk::new();
    let file = disk.create("a").unwrap();
    file.write_at(&[1; 3 * PAGE], 0).unwrap();
    file.sync_data().unwrap();
    disk.sync_dir("").unwrap();
    (disk, file)
}

#[test]
fn synced_data_survives_power_cuts() {
    for seed in 0..50 {
        let (disk, _) = written();
        disk.power_cut(&mut Rng::new(seed));
        assert_eq!(disk.contents("a").unwrap(), vec![1; 3 * PAGE]);
    }
}

#[test]
fn lost_page_is_unreadable_until_fully_overwritten() {
    let (disk, file) = written();
    assert!(disk.lose_page("a", PAGE as u64 + 5));
    let mut bytes = [0; PAGE];
    file.read_at(&mut bytes, 0).unwrap();
    let read = file.read_at(&mut bytes, 10).unwrap_err();
    let write = file.write_at(&[2], PAGE as u64).unwrap_err();
    assert_eq!((read.raw_os_error(), write.raw_os_error()), (Some(5), Some(5)));
    file.write_at(&[2; PAGE], PAGE as u64).unwrap();
    file.read_at(&mut bytes, PAGE as u64).unwrap();
    assert_eq!(bytes, [2; PAGE]);
}

#[test]
fn unsynced_page_is_lost_kept_or_torn_at_a_sector() {
    let (mut lost, mut kept, mut torn) = (0, 0, 0);
    for seed in 0..100 {
        let (disk, file) = written();
        file.write_at(&[2; PAGE], PAGE as u64).unwrap();
        disk.kill();
        assert_eq!(disk.contents("a").unwrap()[PAGE], 2);
        disk.power_cut(&mut Rng::new(seed));
        let bytes = disk.contents("a").unwrap();
        let new = bytes.iter().filter(|&&b| b == 2).count();
        assert!(bytes[PAGE..PAGE + new].iter().all(|&b| b == 2));
        match new {
            0 => lost += 1,
            PAGE => kept += 1,
            _ => {
                assert_eq!(new % SECTOR, 0);
                torn += 1;
            }
        }
    }
    assert!(lost > 10 && kept > 10 && torn > 10, "{lost} {kept} {torn}");
}

#[test]
fn names_are_durable_only_after_directory_sync() {
    let (mut lost, mut kept) = (0, 0);
    for seed in 0..50 {
        let (disk, _) = written();
        disk.rename("a", "b").unwrap();
        disk.power_cut(&mut Rng::new(seed));
        match disk.list("").unwrap().as_slice() {
            [name] if name == "a" => lost += 1,
            [name] if name == "b" => kept += 1,
            other => panic!("{other:?}"),
        }
        disk.rename(if disk.open("a").is_ok() { "a" } else { "b" }, "c").unwrap();
        disk.sync_dir("").unwrap();
        disk.power_cut(&mut Rng::new(seed + 1));
        assert_eq!(disk.list("").unwrap(), ["c"]);
    }
    assert!(lost > 10 && kept > 10, "{lost} {kept}");
}

#[test]
fn failed_sync_leaves_pages_visible_but_not_durable() {
    let mut lost = 0;
    for seed in 0..50 {
        let (disk, file) = written();
        file.write_at(&[2; PAGE], 0).unwrap();
        disk.fail_syncs(1);
        assert!(file.sync_data().is_err());
        file.sync_data().unwrap();
        assert_eq!(disk.contents("a").unwrap()[0], 2);
        disk.power_cut(&mut Rng::new(seed));
        lost += u32::from(disk.contents("a").unwrap()[0] == 1);
    }
    assert!(lost > 10, "{lost}");
}

#[test]
fn same_seed_gives_same_disk() {
    let outcome = |seed| {
        let (disk, file) = written();
        file.write_at(&[2; 5 * PAGE], 100).unwrap();
        disk.power_cut(&mut Rng::new(seed));
        disk.contents("a").unwrap()
    };
    assert!((0..20).all(|seed| outcome(seed) == outcome(seed)));
}

#[test]
fn crash_can_interrupt_a_write() {
    let (disk, file) = written();
    disk.stop_after(1);
    file.write_at(&[2; 10], 0).unwrap();
    assert!(file.write_at(&[3; 10], 100).is_err());
    assert!(file.write_at(&[4; 10], 200).is_err());
    assert!(disk.create("b").is_err() && disk.remove("a").is_err() && disk.sync_dir("").is_err());
    disk.kill();
    let bytes = disk.contents("a").unwrap();
    assert_eq!((bytes[0], bytes[104], bytes[105], bytes[200]), (2, 3, 1, 1));
    file.write_at(&[4; 10], 200).unwrap();
    disk.create("b").unwrap();
}

#[test]
fn full_disk_rejects_growth() {
    let (disk, file) = written();
    disk.set_space(Some(4 * PAGE as u64));
    file.write_at(&[2; PAGE], 3 * PAGE as u64).unwrap();
    let full = file.write_at(&[2; PAGE], 4 * PAGE as u64).unwrap_err();
    assert_eq!(full.kind(), io::ErrorKind::StorageFull);
    file.write_at(&[3; PAGE], 0).unwrap();
}

#[test]
fn reports_what_would_survive_a_power_cut() {
    let (disk, file) = written();
    assert_eq!(disk.size_of("a"), Some(3 * PAGE as u64));
    assert!(disk.is_durable("a", 3 * PAGE as u64) && !disk.is_durable("b", 0));
    let middle = PAGE as u64 + 100;
    file.write_at(&[2], middle).unwrap();
    assert!(disk.is_durable("a", middle) && !disk.is_durable("a", middle + 1));
    // Neither the failed sync nor the next one writes the page.
    disk.fail_syncs(1);
    file.sync_data().unwrap_err();
    file.sync_data().unwrap();
    assert!(!disk.is_durable("a", middle + 1));
    file.write_at(&[2], middle).unwrap();
    file.sync_data().unwrap();
    assert!(disk.is_durable("a", 3 * PAGE as u64));
    // An unsynced size change or name is not durable either.
    file.set_size(4 * PAGE as u64).unwrap();
    assert!(disk.is_durable("a", 3 * PAGE as u64) && !disk.is_durable("a", 4 * PAGE as u64));
    disk.create("b").unwrap();
    assert!(!disk.is_durable("b", 0));
}

#[test]
fn finds_data_after_offset_in_cache_and_on_disk() {
    let (disk, file) = written();
    let last = 3 * PAGE as u64 - 1;
    assert!(disk.has_data_from("a", last) && !disk.has_data_from("a", last + 1));
    file.write_at(&[0; PAGE], 2 * PAGE as u64).unwrap();
    // Reads no longer return the data, but a power cut could bring it back.
    assert!(disk.has_data_from("a", last));
    file.sync_data().unwrap();
    assert!(!disk.has_data_from("a", 2 * PAGE as u64));
    file.write_at(&[1], last).unwrap();
    assert!(disk.has_data_from("a", last));
}

#[test]
fn only_pages_of_a_failed_sync_can_be_evicted() {
    let (mut old, mut new) = (0, 0);
    for seed in 0..50 {
        let (disk, file) = written();
        file.write_at(&[2; PAGE], 0).unwrap();
        disk.fail_syncs(1);
        file.sync_data().unwrap_err();
        file.write_at(&[3; PAGE], PAGE as u64).unwrap();
        disk.forget_unwritten(&mut Rng::new(seed));
        let bytes = disk.contents("a").unwrap();
        match bytes[0] {
            1 => old += 1,
            2 => new += 1,
            other => panic!("{other}"),
        }
        assert_eq!(bytes[PAGE], 3);
    }
    assert!(old > 0 && new > 0);
}

#[test]
fn loses_first_page_and_keeps_the_rest() {
    let (disk, file) = written();
    file.write_at(&[2; 2 * PAGE], PAGE as u64).unwrap();
    disk.lose_first_pages();
    disk.power_cut(&mut Rng::new(1));
    let bytes = disk.contents("a").unwrap();
    assert_eq!((bytes[0], bytes[PAGE], bytes[2 * PAGE]), (1, 1, 2));
}
