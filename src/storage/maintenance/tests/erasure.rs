//! Tests that an erasure removes exactly the requested entries, whatever interrupts it.

use super::*;

impl Fixture {
    fn erase(&mut self, index: LogIndex, is_dry_run: bool) -> Result<(), String> {
        self.job(MaintenanceJob::Trim { index });
        let reports = self.job(MaintenanceJob::Erase { index, is_dry_run });
        let result = |report| if let MaintenanceReport::Erased(result) = report { Some(result) } else { None };
        reports.into_iter().find_map(result).unwrap()
    }

    /// Returns the contents of all files, by name.
    fn files(&self) -> BTreeMap<String, Vec<u8>> {
        let names = |dir| self.disk.list(dir).unwrap().into_iter().map(move |name| format!("{dir}/{name}"));
        let names = ["log", "checkpoint"].into_iter().flat_map(names);
        names.map(|name| (name.clone(), self.disk.contents(&name).unwrap())).collect()
    }

    /// Checks that of `history`, exactly the events after `last` are readable, and no others are in any file.
    #[track_caller]
    fn assert_erased(&mut self, history: &[FoundEvent], last: LogIndex) {
        let (erased, kept) = history.split_at(history.partition_point(|event| event.entry.index <= last));
        assert_eq!(self.history(), kept, "after {last}");
        for (name, bytes) in self.files() {
            let text = String::from_utf8_lossy(&bytes);
            let found = erased.iter().find(|event| text.contains(&marker(event.entry.index)));
            assert_eq!(found, None, "{name} after {last}");
        }
        let segments = self.log_files(".seg");
        assert!(self.log_files(".wrd").iter().all(|base| segments.contains(base)));
    }
}

fn marker(index: LogIndex) -> String {
    format!("<message {index}>")
}

/// Returns a log with two full segments and one checkpoint at its end, and its history.
fn undivided() -> (Fixture, Vec<FoundEvent>) {
    let mut fixture = Fixture::new(LOCAL);
    while fixture.log.end().0 < 2 * SEGMENT + 2_000 {
        fixture.post(&format!("{} {}", marker(fixture.live.applied().next()), "x".repeat(700)));
    }
    fixture.checkpoint();
    fixture.build_search_indexes();
    let history = fixture.history();
    (fixture, history)
}

#[test]
fn the_log_can_be_erased_up_to_any_entry_of_a_full_segment_at_once_or_in_steps() {
    let (original, history) = undivided();
    let end = original.log.index().read().last_indexed(ROOT).unwrap();
    let mut stepwise = Fixture::open(&original.disk.copy(), LOCAL);
    for last in (3..=end.0).map(LogIndex) {
        let mut fixture = Fixture::open(&original.disk.copy(), LOCAL);
        for fixture in [&mut fixture, &mut stepwise] {
            fixture.erase(last, false).unwrap();
            fixture.build_search_indexes();
            fixture.assert_erased(&history, last);
            assert_eq!(
                fixture.search(&["message"], None),
                Vec::from_iter((last.0 + 1..=fixture.live.applied().0).rev())
            );
        }
        // Without index files, the start depends on the new head record and the new checkpoint alone.
        fixture
            .files()
            .keys()
            .filter(|name| name.ends_with(".idx"))
            .for_each(|name| fixture.disk.remove(name).unwrap());
        let mut fixture = fixture.reopen();
        assert_eq!((fixture.recovered.base.index, &fixture.live), (last, &original.live));
        fixture.assert_erased(&history, last);
        fixture.post("later");
        fixture.checkpoint();
    }
    assert_eq!(stepwise.erase(end.next(), false).unwrap_err(), "their segment is still in use");
}

#[test]
fn a_crash_at_any_point_loses_no_later_entry_and_the_erasure_can_be_repeated() {
    let ((original, history), last) = (undivided(), LogIndex(30));
    let kept = &history[history.partition_point(|event| event.entry.index <= last)..];
    for attempt in 0.. {
        let mut fixture = Fixture::open(&original.disk.copy(), LOCAL);
        fixture.job(MaintenanceJob::Trim { index: last });
        fixture.disk.stop_after(attempt / 8);
        fixture.worker.submit(MaintenanceJob::Erase { index: last, is_dry_run: false });
        let mut steps = std::iter::repeat_with(|| fixture.worker.step());
        let is_complete = steps.find(|step| !matches!(step, Ok(MaintenanceStep::More))).unwrap().is_ok();
        if attempt % 8 > 0 {
            fixture.disk.power_cut(&mut Rng::new(attempt));
        }
        let mut fixture = fixture.reopen();
        assert!(fixture.notes.is_empty() && fixture.history().ends_with(kept), "attempt {attempt}");
        fixture.erase(last, false).unwrap();
        fixture.assert_erased(&history, last);
        if is_complete {
            return assert!(attempt / 8 > 20, "only {attempt} attempts");
        }
    }
}

#[test]
fn the_spare_replaces_a_corrupt_oldest_checkpoint() {
    for offset in [20, 200] {
        let (mut fixture, history) = undivided();
        fixture.erase(LogIndex(10), false).unwrap();
        assert!(fixture.disk.flip_bit(&file_name(LogIndex(10)), offset, 0));
        let mut fixture = fixture.reopen();
        fixture.erase(LogIndex(12), false).unwrap();
        fixture.assert_erased(&history, LogIndex(12));
        assert_eq!(fixture.files().keys().filter(|name| name.ends_with(".spare")).count(), 1);
    }
}

#[test]
fn nothing_changes_in_a_dry_run_without_a_trim_without_space_or_with_a_corrupt_entry() {
    let (mut fixture, _) = undivided();
    let (files, index) = (fixture.files(), LogIndex(10));
    fixture.job(MaintenanceJob::Erase { index, is_dry_run: false });
    fixture.erase(index, true).unwrap();
    fixture.disk.set_space(Some(fixture.disk.used() + SEGMENT));
    assert!(fixture.erase(index, false).unwrap_err().contains("too little disk space"));
    fixture.disk.set_space(None);
    assert!(fixture.files() == files);

    assert!(fixture.disk.flip_bit(&crate::storage::log::segment::file_name(Lsn(0)), 3_000, 0));
    let files = fixture.files();
    assert!(!reported_holes(&fixture.job(MaintenanceJob::Erase { index, is_dry_run: true })).is_empty());
    assert!(fixture.erase(index, false).is_err() && fixture.files() == files);
}

#[test]
fn a_state_that_does_not_lead_to_the_next_checkpoint_is_not_kept() {
    let (mut fixture, history) = undivided();
    let info = fixture.worker.checkpoints.list()[0];
    let mut other = load(&fixture.worker.checkpoints, &info).unwrap();
    other.state = State::new();
    fixture.worker.store_checkpoint(&other, false).unwrap();
    assert!(fixture.erase(LogIndex(10), false).unwrap_err().contains("differs"));
    assert_eq!(fixture.history(), history);
}
