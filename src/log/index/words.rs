//! The search index of a full segment, `log/<LSN>.wrd`. It maps each term to the buckets (runs of entries) that contain
//! it, so a search reads little of the log. It is built after the index file and rebuilt from the log if lost. Without
//! it, a search reads the whole segment.
//!
//! Public rooms share the first section of terms, and every other room has its own. A search skips the sections of
//! rooms that the user may not read, because its timing would otherwise leak their words.
//!
//! ```text
//! block 0, 4096 bytes:
//!  0 8 bytes "SYNCWRD\n"    16 u64 segment base LSN          40 u64 last entry   64 u64 entries per bucket
//!  8 u32 version: 2         24 u64 segment size              48 u64 terms        72 u64 sections
//! 12 u32 checksum           32 u64 first entry               56 u64 postings
//! then blocks of 4096 bytes, each: u32 checksum, u32 0, 4088 bytes of
//!  terms      u32 term, u32 its first posting; ascending in each section          511 per block
//!  postings   u16 bucket, ascending for each term                                2044
//!  sections   u64 room or 0 for public rooms, u32 the end of its terms            340
//! ```

use std::collections::BTreeMap;
use std::io;
use std::ops::Range;

use super::blocks::{BLOCK, BLOCK_HEAD, BlockWriter, Blocks, blank, head_check};
use super::entries::IndexedSegment;
use crate::limits::{WORD_PLACES_MAX, WORD_STRETCH_BYTES};
use crate::log::checked_file::{self, FileError, put_u32, put_u64, u32_at, u64_at};
use crate::log::disk::{Disk, DiskFile};
use crate::log::segment::{FOLDER, Segment};
use crate::types::{DirectoryId, LogIndex, Lsn, RoomId};
use crate::wire::search::{Term, terms_by_room};

const MAGIC: &[u8; 8] = b"SYNCWRD\n";
const VERSION: u32 = 2;
const SUFFIX: &str = ".wrd";
const TERM: usize = 8;
const TERMS: u64 = ((BLOCK - BLOCK_HEAD) / TERM) as u64;
const PLACE: usize = 2;
const PLACES: u64 = ((BLOCK - BLOCK_HEAD) / PLACE) as u64;
const SECTION: usize = 12;
const SECTIONS: u64 = ((BLOCK - BLOCK_HEAD) / SECTION) as u64;
const PUBLIC: RoomId = RoomId(0);

/// Returns the path, relative to the data directory, of the search index for the segment at `base`.
#[must_use]
pub fn file_name(base: Lsn) -> String {
    format!("{FOLDER}/{:020}{SUFFIX}", base.0)
}

/// Parses the segment base from a bare file name. Returns `None` if it is not a search index name.
#[must_use]
pub fn base_of(name: &str) -> Option<Lsn> {
    name.strip_suffix(SUFFIX).filter(|digits| digits.len() == 20)?.parse().ok().map(Lsn)
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct Head {
    first: LogIndex,
    last: LogIndex,
    terms: u64,
    places: u64,
    /// The number of entries per bucket.
    stretch: u64,
    /// 0 if the segment has too many terms to be indexed.
    sections: u64,
}

/// An open search index.
#[derive(Debug)]
pub struct WordFile<F> {
    head: Head,
    blocks: Blocks<F>,
}

impl<F: DiskFile> WordFile<F> {
    /// # Errors
    /// [`FileError`] if the file is missing or corrupt, or belongs to another segment or directory.
    pub fn open<D: Disk<File = F>>(
        disk: &D,
        directory: DirectoryId,
        segment: Segment,
    ) -> Result<WordFile<F>, FileError> {
        let name = file_name(segment.base);
        let file = disk.open(&name).map_err(FileError::io(&name, 0))?;
        let mut bytes = blank();
        file.read_at(&mut bytes, 0).map_err(FileError::io(&name, 0))?;
        let is_ours = bytes.get(..8) == Some(MAGIC)
            && u32_at(&bytes, 8) == VERSION
            && head_check(directory, segment.base, &bytes) == u32_at(&bytes, 12)
            && u64_at(&bytes, 24) == segment.size;
        let head = Head {
            first: LogIndex(u64_at(&bytes, 32)),
            last: LogIndex(u64_at(&bytes, 40)),
            terms: u64_at(&bytes, 48),
            places: u64_at(&bytes, 56),
            stretch: u64_at(&bytes, 64),
            sections: u64_at(&bytes, 72),
        };
        if !is_ours || head.stretch == 0 || head.last < head.first || head.terms.max(head.places) > u64::from(u32::MAX)
        {
            return Err(FileError::damaged(&name, 0, "invalid header"));
        }
        Ok(WordFile { head, blocks: Blocks::new(file, name, directory, segment.base) })
    }

    /// Returns the first and last entry of each bucket that contains all terms, in ascending order.
    ///
    /// # Errors
    /// [`FileError`].
    pub fn stretches(&mut self, terms: &[Term]) -> Result<Vec<(LogIndex, LogIndex)>, FileError> {
        self.stretches_in(terms, |_| true)
    }

    /// Like [`WordFile::stretches`], but limited to public rooms and those that `is_searched` accepts.
    pub(crate) fn stretches_in(
        &mut self,
        terms: &[Term],
        is_searched: impl Fn(RoomId) -> bool,
    ) -> Result<Vec<(LogIndex, LogIndex)>, FileError> {
        let Head { first, last, stretch, sections, .. } = self.head;
        let range = |place: u64| {
            let from = first.0 + place * stretch;
            (LogIndex(from), LogIndex((from + stretch - 1).min(last.0)))
        };
        let Some((&term, others)) = terms.split_first().filter(|_| sections > 0) else {
            return Ok((0..=(last.0 - first.0) / stretch).map(range).collect());
        };
        let (mut found, mut start) = (Vec::new(), 0);
        for number in 0..sections {
            let (room, end) = self.section(number)?;
            let section = std::mem::replace(&mut start, end)..end;
            if room == PUBLIC || is_searched(room) {
                let mut common = self.places(&section, term)?;
                for &other in others {
                    if common.is_empty() {
                        break;
                    }
                    let places = self.places(&section, other)?;
                    common.retain(|place| places.binary_search(place).is_ok());
                }
                found.append(&mut common);
            }
        }
        found.sort_unstable();
        found.dedup();
        Ok(found.into_iter().map(u64::from).map(range).collect())
    }

    /// Returns the room of a section and the end of its terms.
    fn section(&mut self, number: u64) -> Result<(RoomId, u64), FileError> {
        let start = 1 + self.head.terms.div_ceil(TERMS) + self.head.places.div_ceil(PLACES);
        let block = self.blocks.get(start + number / SECTIONS)?;
        let at = BLOCK_HEAD + (number % SECTIONS) as usize * SECTION;
        Ok((RoomId(u64_at(block, at)), u64::from(u32_at(block, at + 8))))
    }

    fn places(&mut self, section: &Range<u64>, term: Term) -> Result<Vec<u16>, FileError> {
        let (mut low, mut high) = (section.start, section.end);
        while low < high {
            let middle = low.midpoint(high);
            if self.term(middle)?.0 < term {
                low = middle + 1;
            } else {
                high = middle;
            }
        }
        if low >= section.end {
            return Ok(Vec::new());
        }
        let (found, from) = self.term(low)?;
        if found != term {
            return Ok(Vec::new());
        }
        let to = if low + 1 < self.head.terms { self.term(low + 1)?.1 } else { self.head.places };
        let start = 1 + self.head.terms.div_ceil(TERMS);
        let mut places = Vec::new();
        for at in from..to.min(self.head.places) {
            let block = self.blocks.get(start + at / PLACES)?;
            let at = BLOCK_HEAD + (at % PLACES) as usize * PLACE;
            places.push(u16::from_le_bytes([block[at], block[at + 1]]));
        }
        Ok(places)
    }

    /// Returns the term at this index and the index of its first posting.
    fn term(&mut self, number: u64) -> Result<(Term, u64), FileError> {
        let block = self.blocks.get(1 + number / TERMS)?;
        let at = BLOCK_HEAD + (number % TERMS) as usize * TERM;
        Ok((u32_at(block, at), u64::from(u32_at(block, at + 4))))
    }
}

/// An unfinished search index.
#[derive(Clone, Debug)]
pub struct WordFileWriter {
    indexed: IndexedSegment,
    /// The number of entries per bucket.
    stretch: u64,
    /// Each room's section number. Cleared if the segment turns out to have too many terms.
    sections: BTreeMap<RoomId, u16>,
    /// Postings as (section, term, bucket).
    places: Vec<(u16, Term, u16)>,
    /// The length of the sorted, deduplicated prefix of `places`.
    sorted: usize,
}

impl WordFileWriter {
    #[must_use]
    pub fn new(indexed: IndexedSegment) -> WordFileWriter {
        let entries = indexed.last.0 + 1 - indexed.first.0.min(indexed.last.0);
        let stretches = (indexed.segment.size / WORD_STRETCH_BYTES).clamp(1, 1 << 16);
        WordFileWriter {
            indexed,
            stretch: entries.div_ceil(stretches).max(1),
            sections: [(PUBLIC, 0)].into(),
            places: Vec::new(),
            sorted: 0,
        }
    }

    /// Adds the terms of an entry. Entries may be added in any order.
    pub fn entry(&mut self, index: LogIndex, payload: &[u8]) {
        self.add(index, payload, |_| false);
    }

    /// Like [`WordFileWriter::entry`], but puts rooms known to be public into one section.
    pub(crate) fn add(&mut self, index: LogIndex, payload: &[u8], is_public: impl Fn(RoomId) -> bool) {
        if self.sections.is_empty() {
            return;
        }
        let place = (index.0.saturating_sub(self.indexed.first.0) / self.stretch) as u16;
        let (mut last_room, mut section) = (PUBLIC, 0);
        terms_by_room(payload, |room, term| {
            if std::mem::replace(&mut last_room, room) != room {
                let next = self.sections.len() as u16;
                section = if is_public(room) { 0 } else { *self.sections.entry(room).or_insert(next) };
            }
            self.places.push((section, term, place));
        });
        if self.sections.len() > usize::from(u16::MAX) || !self.compact() {
            *self = WordFileWriter { sections: BTreeMap::new(), ..WordFileWriter::new(self.indexed) };
        }
    }

    /// Widens the buckets until the postings fit in memory. Returns false if even one posting per term is too many.
    fn compact(&mut self) -> bool {
        if self.places.len() > (2 * self.sorted).max(WORD_PLACES_MAX / 4) {
            self.sort();
            if self.terms().count() > WORD_PLACES_MAX {
                return false;
            }
            while self.places.len() > WORD_PLACES_MAX {
                self.stretch *= 2;
                self.places.iter_mut().for_each(|(.., place)| *place /= 2);
                self.sort();
            }
        }
        true
    }

    /// Returns (section, term, first posting) for each term. The postings must be sorted.
    fn terms(&self) -> impl Iterator<Item = (u16, Term, u32)> {
        self.places.chunk_by(|one, next| (one.0, one.1) == (next.0, next.1)).scan(0u32, |at, places| {
            let start = *at;
            *at += places.len() as u32;
            places.first().map(|&(section, term, _)| (section, term, start))
        })
    }

    fn sort(&mut self) {
        self.places.sort_unstable();
        self.places.dedup();
        self.sorted = self.places.len();
    }

    /// Writes the file, replacing an older one.
    ///
    /// # Errors
    /// Returns any disk error.
    pub fn finish<D: Disk>(mut self, disk: &D, directory: DirectoryId) -> io::Result<()> {
        self.sort();
        let base = self.indexed.segment.base;
        let mut sections = vec![(PUBLIC, 0u32); self.sections.len()];
        self.sections.iter().for_each(|(room, number)| sections[usize::from(*number)].0 = *room);
        self.terms().zip(1..).for_each(|((number, ..), end)| sections[usize::from(number)].1 = end);
        let mut head = blank();
        head[..8].copy_from_slice(MAGIC);
        put_u32(&mut head, 8, VERSION);
        let (first, last) = (self.indexed.first.0, self.indexed.last.0);
        let (all, places) = (self.terms().count() as u64, self.places.len() as u64);
        for (at, value) in (16..).step_by(8).zip([
            base.0,
            self.indexed.segment.size,
            first,
            last,
            all,
            places,
            self.stretch,
            sections.len() as u64,
        ]) {
            put_u64(&mut head, at, value);
        }
        let check = head_check(directory, base, &head);
        put_u32(&mut head, 12, check);
        let (name, temporary) = (file_name(base), format!("{}.tmp", file_name(base)));
        let file = checked_file::create_anew(disk, &temporary)?;
        let mut out = BlockWriter::new(&file, directory, base, head);
        out.rows(self.terms().map(|(_, term, start)| {
            let mut row = [0; TERM];
            put_u32(&mut row, 0, term);
            put_u32(&mut row, 4, start);
            row
        }))?;
        out.rows(self.places.iter().map(|(.., place)| place.to_le_bytes()))?;
        out.rows(sections.into_iter().map(|(room, end)| {
            let mut row = [0; SECTION];
            put_u64(&mut row, 0, room.0);
            put_u32(&mut row, 8, end);
            row
        }))?;
        out.flush()?;
        checked_file::put_in_place(disk, &file, &temporary, &name)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::chat::command::{Command, Stamp};
    use crate::log::disk::simulated::SimDisk;
    use crate::rng::Rng;
    use crate::talk::{Act, Head as ActHead, Numbered, Search};
    use crate::types::{Blob, GroupId};
    use crate::wire::command::encode;
    use crate::wire::entry::payload;
    use crate::wire::search::Sought;

    const DIRECTORY: DirectoryId = DirectoryId(7);

    fn said(text: &str) -> Blob {
        posted_in(1, text)
    }

    fn posted_in(room: u64, text: &str) -> Blob {
        let act = Act::Post { room: RoomId(room), text: text.into(), dedup: None };
        payload(
            &Stamp::default(),
            &encode(&Command::Act(Numbered { head: ActHead::default(), user: "ann".into(), act })),
        )
    }

    fn indexed(size: u64, last: u64) -> IndexedSegment {
        let segment = Segment { base: Lsn(4096), size };
        IndexedSegment { segment, group: GroupId::ROOT, first: LogIndex(101), last: LogIndex(last) }
    }

    /// Indexes one entry per bucket. Rooms below 10 are public.
    fn file_of(entries: &[Blob]) -> WordFile<<SimDisk as Disk>::File> {
        let disk = SimDisk::new();
        disk.create_folder(FOLDER).unwrap();
        let indexed = indexed(entries.len() as u64 * WORD_STRETCH_BYTES, 100 + entries.len() as u64);
        let mut writer = WordFileWriter::new(indexed);
        (101..).zip(entries).for_each(|(index, entry)| writer.add(LogIndex(index), entry, |room| room.0 < 10));
        writer.finish(&disk, DIRECTORY).unwrap();
        WordFile::open(&disk, DIRECTORY, indexed.segment).unwrap()
    }

    #[test]
    fn words_in_unreadable_rooms_cause_no_reads() {
        let mut rng = Rng::new(5);
        let messages: Vec<_> = (0..3000).map(|_| (rng.between(1, 500), rng.below(20).to_string())).collect();
        let mut file = file_of(&Vec::from_iter(messages.iter().map(|(room, word)| posted_in(*room, word))));
        for n in 1..=20 {
            let (word, is_readable) = (n.to_string(), |room: u64| room < 10 || room.is_multiple_of(n));
            let matches = (101..).map(LogIndex).zip(&messages).filter(|(_, it)| is_readable(it.0) && it.1 == word);
            let expected: Vec<_> = matches.map(|(index, _)| (index, index)).collect();
            let sought = Sought::new(&Search { words: vec![word], ..Search::default() }, None, None);
            assert_eq!(file.stretches_in(sought.terms(), |room| is_readable(room.0)).unwrap(), expected);
        }
    }

    #[test]
    fn segment_with_too_many_terms_is_scanned_in_full() {
        let text = |n: usize| (n << 12..(n + 1) << 12).map(|word| format!("{word:x} ")).collect::<String>();
        let entries: Vec<_> = (0..(WORD_PLACES_MAX >> 12) * 5 / 4).map(|n| said(&text(n))).collect();
        assert_eq!(file_of(&entries).stretches(&[1]).unwrap().len(), entries.len());
    }

    #[test]
    fn every_word_maps_to_its_entries() {
        let disk = SimDisk::new();
        disk.create_folder(FOLDER).unwrap();
        let indexed = indexed(4 * WORD_STRETCH_BYTES, 3100);
        let mut writer = WordFileWriter::new(indexed);
        let mut rng = Rng::new(3);
        let texts: Vec<String> = (101..=3100)
            .map(|index| format!("w{} common {}", rng.below(1500), if index == 900 { "rare" } else { "" }))
            .collect();
        for (index, text) in (101..).map(LogIndex).zip(&texts) {
            writer.entry(index, &said(text));
        }
        writer.finish(&disk, DIRECTORY).unwrap();
        let mut file = WordFile::open(&disk, DIRECTORY, indexed.segment).unwrap();
        let mut find = |words: &[&str]| {
            let words = words.iter().map(|word| (*word).to_string()).collect();
            file.stretches(Sought::new(&Search { words, ..Search::default() }, None, None).terms()).unwrap()
        };
        assert_eq!(find(&["rare"]), [(LogIndex(851), LogIndex(1600))]);
        assert_eq!(find(&["rare", "common"]), [(LogIndex(851), LogIndex(1600))]);
        assert_eq!(find(&["nothing"]), []);
        assert_eq!(find(&["common"]).len(), 4);
        assert_eq!(find(&[]).last(), Some(&(LogIndex(2351), LogIndex(3100))));
        for (index, text) in (101..).map(LogIndex).zip(&texts) {
            let word = text.split(' ').next().unwrap();
            assert!(find(&[word]).iter().any(|(from, to)| (*from..=*to).contains(&index)), "{index} {word}");
        }
        // A file from another directory is rejected, and so is a corrupt one.
        assert!(WordFile::open(&disk, DirectoryId(8), indexed.segment).is_err());
        let file = disk.open(&file_name(Lsn(4096))).unwrap();
        file.write_at(&[9], 4096 + 100).unwrap();
        let mut damaged = WordFile::open(&disk, DIRECTORY, indexed.segment).unwrap();
        assert!(damaged.stretches(&[1]).is_err());
    }
}
