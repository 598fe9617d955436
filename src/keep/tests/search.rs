//! Tests that search finds messages with and without search indexes.

use std::sync::Arc;

use super::*;
use crate::log::disk::DiskFile;
use crate::log::index::words::file_name as words_of;
use crate::talk::Search;
use crate::wire::search::Sought;

impl House {
    /// Runs the worker long enough to build the search indexes, since it pauses between steps.
    fn list(&mut self) {
        (0..100).for_each(|_| drop(self.work()));
    }

    /// Returns the indexes of the entries whose messages contain these words.
    fn found(&mut self, words: &[&str], before: Option<Lamport>) -> Vec<u64> {
        let words = words.iter().map(|word| (*word).to_string()).collect();
        let sought = Arc::new(Sought::new(&Search { words, ..Search::default() }, None, before));
        let (mut all, mut next) = (Vec::new(), Some(self.live.applied().next()));
        while let Some(end) = next {
            let request = ReadRequest::Search { token: 0, sought: Arc::clone(&sought), end };
            let ReadAnswer::Found { found, next: more, .. } = self.reader.read(&request).unwrap() else {
                panic!("expected search results")
            };
            assert!(more.is_none_or(|more| more < end), "the search made no progress");
            all.extend(found.iter().map(|(_, item)| (item.entry.index.0, item.seq)));
            next = more;
        }
        assert!(all.is_sorted_by(|one, next| one > next), "{all:?}");
        let seqs: Vec<_> = self.history().iter().map(|item| (item.entry.index.0, item.seq)).collect();
        assert!(all.iter().all(|found| seqs.contains(found)), "{all:?}");
        all.into_iter().map(|(index, _)| index).collect()
    }
}

#[test]
fn finds_every_message_with_and_without_search_indexes() {
    let mut house = House::new(HERE);
    house.say("the Disk is full");
    house.fill_segments(3);
    house.make();
    house.list();
    house.fill_segments(1);
    house.say("a disk was full");
    let full = house.log_files(".idx");
    assert_eq!((full.len(), house.log_files(".wrd")), (3, full.clone()));
    let last = house.live.applied().0;
    let numbered: Vec<u64> =
        house.history().iter().filter(|item| item.seq.0 > 1).map(|item| item.entry.index.0).collect();
    let check = |house: &mut House| {
        assert_eq!(house.found(&["disk"], None), [last, 3]);
        assert_eq!(house.found(&["IS FULL", "disk"], None), [3]);
        assert_eq!(house.found(&["disk"], Some(Lamport((last - 1) * 10))), [3]);
        assert_eq!(house.found(&["nothing"], None), [0; 0]);
        assert_eq!(house.found(&["one more"], None).len(), 2);
        for index in &numbered {
            let found = house.found(&[&(index - 1).to_string()], None);
            assert!(found == [*index] || found.is_empty(), "{index}: {found:?}");
        }
        let all = house.found(&[&"x".repeat(700)], None);
        assert_eq!(all.len() + 4, house.history().len(), "{all:?}");
    };
    check(&mut house);
    // A corrupt search index is ignored and removed, and another one is missing.
    let file = house.disk.open(&words_of(full[0])).unwrap();
    file.write_at(&[1; 9], 4096 + 200).unwrap();
    house.disk.remove(&words_of(full[1])).unwrap();
    check(&mut house);
    assert_eq!(house.log_files(".wrd"), full[2..]);
    // After a restart, all are rebuilt, including one with an older format version.
    house.disk.open(&words_of(full[2])).unwrap().write_at(&[1], 8).unwrap();
    let mut house = house.again();
    house.list();
    check(&mut house);
    assert_eq!(house.log_files(".wrd"), full);
}
