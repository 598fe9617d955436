//! The search index of a full segment, `log/<LSN>.wrd`. It maps each search term to the buckets (ranges of consecutive
//! entries) that contain it, so that a search reads only a small part of the log. It is built after the segment's index
//! file, and is rebuilt from the log if it is lost. Without it, a search reads the whole segment.
//!
//! Terms are grouped into sections. All public rooms share the first section, and every other room has its own. A
//! search skips the sections of rooms that the user is not allowed to read, because the response time could otherwise
//! reveal which words occur in those rooms.
//!
//! ```text
//! block 0, 4096 bytes:
//!  0 8 bytes "SYNCWRD\n"    16 u64 segment base LSN          40 u64 last entry   64 u64 entries per bucket
//!  8 u32 version: 4         24 u64 segment size              48 u64 terms        72 u64 sections
//! 12 u32 checksum           32 u64 first entry               56 u64 postings
//! then blocks of 4096 bytes, each: u32 checksum, u32 0, 4088 bytes of
//!  terms      u32 term, u32 its first posting; ascending in each section          511 per block
//!  postings   u16 bucket, ascending for each term                                2044
//!  sections   u64 room or 0 for public rooms, u32 the end of its terms            340
//! ```

use std::collections::BTreeMap;
use std::io;
use std::ops::Range;

use super::blocks::{BLOCK, BLOCK_HEADER_BYTES, BlockWriter, Blocks, header_checksum, zeroed_block};
use super::entries::IndexedSegment;
use crate::limits::{SEARCH_INDEX_POSTINGS_MAX, SEARCH_INDEX_RANGE_BYTES};
use crate::protocol::wire::search::{SearchTerm, terms_by_room};
use crate::storage::log::checked_file::{self, FileError, put_u32, put_u64, u32_at, u64_at};
use crate::storage::log::disk::{Disk, DiskFile};
use crate::storage::log::segment::{DIR_NAME, Segment};
use crate::types::{DirectoryId, LogIndex, Lsn, RoomId};

const MAGIC: &[u8; 8] = b"SYNCWRD\n";
const VERSION: u32 = 5;
const SUFFIX: &str = ".wrd";
const TERM_BYTES: usize = 8;
const TERMS_PER_BLOCK: u64 = ((BLOCK - BLOCK_HEADER_BYTES) / TERM_BYTES) as u64;
const POSTING_BYTES: usize = 2;
const POSTINGS_PER_BLOCK: u64 = ((BLOCK - BLOCK_HEADER_BYTES) / POSTING_BYTES) as u64;
const SECTION_BYTES: usize = 12;
const SECTIONS_PER_BLOCK: u64 = ((BLOCK - BLOCK_HEADER_BYTES) / SECTION_BYTES) as u64;
const PUBLIC: RoomId = RoomId(0);

/// Returns the path, relative to the data directory, of the search index for the segment at `base`.
#[must_use]
pub fn file_name(base: Lsn) -> String {
    format!("{DIR_NAME}/{:020}{SUFFIX}", base.0)
}

/// Parses the segment's base position from a file name without its directory. Returns `None` if it is not a search
/// index name.
#[must_use]
pub fn base_of(name: &str) -> Option<Lsn> {
    name.strip_suffix(SUFFIX).filter(|digits| digits.len() == 20)?.parse().ok().map(Lsn)
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct SearchIndexHeader {
    first: LogIndex,
    last: LogIndex,
    terms: u64,
    postings: u64,
    /// The number of entries per bucket.
    bucket_size: u64,
    /// The number of sections, or 0 if the segment has too many terms to be indexed.
    sections: u64,
}

/// An open search index.
#[derive(Debug)]
pub struct SearchIndexFile<F> {
    header: SearchIndexHeader,
    blocks: Blocks<F>,
}

impl<F: DiskFile> SearchIndexFile<F> {
    /// # Errors
    /// [`FileError`] if the file is missing or corrupt, or belongs to another segment or directory.
    pub fn open<D: Disk<File = F>>(
        disk: &D,
        directory: DirectoryId,
        segment: Segment,
    ) -> Result<SearchIndexFile<F>, FileError> {
        let name = file_name(segment.base);
        let file = disk.open(&name).map_err(FileError::io(&name, 0))?;
        let mut bytes = zeroed_block();
        file.read_at(&mut bytes, 0).map_err(FileError::io(&name, 0))?;
        let is_valid = bytes.get(..8) == Some(MAGIC)
            && u32_at(&bytes, 8) == VERSION
            && header_checksum(directory, segment.base, &bytes) == u32_at(&bytes, 12)
            && u64_at(&bytes, 24) == segment.size;
        let header = SearchIndexHeader {
            first: LogIndex(u64_at(&bytes, 32)),
            last: LogIndex(u64_at(&bytes, 40)),
            terms: u64_at(&bytes, 48),
            postings: u64_at(&bytes, 56),
            bucket_size: u64_at(&bytes, 64),
            sections: u64_at(&bytes, 72),
        };
        if !is_valid
            || header.bucket_size == 0
            || header.last < header.first
            || header.terms.max(header.postings) > u64::from(u32::MAX)
        {
            return Err(FileError::damaged(&name, 0, "invalid header"));
        }
        Ok(SearchIndexFile { header, blocks: Blocks::new(file, name, directory, segment.base) })
    }

    /// Returns the first and last entry of each bucket that contains all terms, in ascending order.
    ///
    /// # Errors
    /// [`FileError`].
    pub fn buckets(&mut self, terms: &[SearchTerm]) -> Result<Vec<(LogIndex, LogIndex)>, FileError> {
        self.buckets_in(terms, |_| true)
    }

    /// Like [`SearchIndexFile::buckets`], but searches only public rooms and rooms for which `is_searched` returns
    /// true.
    pub(crate) fn buckets_in(
        &mut self,
        terms: &[SearchTerm],
        is_searched: impl Fn(RoomId) -> bool,
    ) -> Result<Vec<(LogIndex, LogIndex)>, FileError> {
        let SearchIndexHeader { first, last, bucket_size, sections, .. } = self.header;
        let range = |bucket: u64| {
            let from = first.0 + bucket * bucket_size;
            (LogIndex(from), LogIndex((from + bucket_size - 1).min(last.0)))
        };
        let Some((&term, others)) = terms.split_first().filter(|_| sections > 0) else {
            return Ok((0..=(last.0 - first.0) / bucket_size).map(range).collect());
        };
        let (mut found, mut start) = (Vec::new(), 0);
        for number in 0..sections {
            let (room, end) = self.section(number)?;
            let section = std::mem::replace(&mut start, end)..end;
            if room == PUBLIC || is_searched(room) {
                let mut common = self.postings(&section, term)?;
                for &other in others {
                    if common.is_empty() {
                        break;
                    }
                    let postings = self.postings(&section, other)?;
                    common.retain(|bucket| postings.binary_search(bucket).is_ok());
                }
                found.append(&mut common);
            }
        }
        found.sort_unstable();
        found.dedup();
        Ok(found.into_iter().map(u64::from).map(range).collect())
    }

    /// Returns the room that a section belongs to, and the index just past the section's last term.
    fn section(&mut self, number: u64) -> Result<(RoomId, u64), FileError> {
        let start = 1 + self.header.terms.div_ceil(TERMS_PER_BLOCK) + self.header.postings.div_ceil(POSTINGS_PER_BLOCK);
        let block = self.blocks.get(start + number / SECTIONS_PER_BLOCK)?;
        let at = BLOCK_HEADER_BYTES + (number % SECTIONS_PER_BLOCK) as usize * SECTION_BYTES;
        Ok((RoomId(u64_at(block, at)), u64::from(u32_at(block, at + 8))))
    }

    fn postings(&mut self, section: &Range<u64>, term: SearchTerm) -> Result<Vec<u16>, FileError> {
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
        let to = if low + 1 < self.header.terms { self.term(low + 1)?.1 } else { self.header.postings };
        let start = 1 + self.header.terms.div_ceil(TERMS_PER_BLOCK);
        let mut postings = Vec::new();
        for at in from..to.min(self.header.postings) {
            let block = self.blocks.get(start + at / POSTINGS_PER_BLOCK)?;
            let at = BLOCK_HEADER_BYTES + (at % POSTINGS_PER_BLOCK) as usize * POSTING_BYTES;
            postings.push(u16::from_le_bytes([block[at], block[at + 1]]));
        }
        Ok(postings)
    }

    /// Returns the term at this index and the index of its first posting.
    fn term(&mut self, number: u64) -> Result<(SearchTerm, u64), FileError> {
        let block = self.blocks.get(1 + number / TERMS_PER_BLOCK)?;
        let at = BLOCK_HEADER_BYTES + (number % TERMS_PER_BLOCK) as usize * TERM_BYTES;
        Ok((u32_at(block, at), u64::from(u32_at(block, at + 4))))
    }
}

/// An unfinished search index.
#[derive(Clone, Debug)]
pub struct SearchIndexWriter {
    indexed: IndexedSegment,
    /// The number of entries per bucket.
    bucket_size: u64,
    /// Each room's section number. Cleared if the segment turns out to have too many terms.
    sections: BTreeMap<RoomId, u16>,
    /// Postings as (section, term, bucket).
    postings: Vec<(u16, SearchTerm, u16)>,
    /// The length of the sorted, deduplicated prefix of `postings`.
    sorted: usize,
}

impl SearchIndexWriter {
    #[must_use]
    pub fn new(indexed: IndexedSegment) -> SearchIndexWriter {
        let entries = indexed.last.0 + 1 - indexed.first.0.min(indexed.last.0);
        let buckets = (indexed.segment.size / SEARCH_INDEX_RANGE_BYTES).clamp(1, 1 << 16);
        SearchIndexWriter {
            indexed,
            bucket_size: entries.div_ceil(buckets).max(1),
            sections: [(PUBLIC, 0)].into(),
            postings: Vec::new(),
            sorted: 0,
        }
    }

    /// Adds the terms of an entry. Entries may be added in any order.
    pub fn entry(&mut self, index: LogIndex, payload: &[u8]) {
        self.add(index, payload, |_| false);
    }

    /// Like [`SearchIndexWriter::entry`], but all rooms for which `is_public` returns true share one section.
    pub(crate) fn add(&mut self, index: LogIndex, payload: &[u8], is_public: impl Fn(RoomId) -> bool) {
        if self.sections.is_empty() {
            return;
        }
        let bucket = (index.0.saturating_sub(self.indexed.first.0) / self.bucket_size) as u16;
        let (mut last_room, mut section) = (PUBLIC, 0);
        terms_by_room(payload, |room, term| {
            if std::mem::replace(&mut last_room, room) != room {
                let next = self.sections.len() as u16;
                section = if is_public(room) { 0 } else { *self.sections.entry(room).or_insert(next) };
            }
            self.postings.push((section, term, bucket));
        });
        if self.sections.len() > usize::from(u16::MAX) || !self.compact() {
            *self = SearchIndexWriter { sections: BTreeMap::new(), ..SearchIndexWriter::new(self.indexed) };
        }
    }

    /// Doubles the bucket size until the postings fit within the memory limit. Returns false if there are too many terms.
    fn compact(&mut self) -> bool {
        let unsorted_max = self.sorted.clamp(SEARCH_INDEX_POSTINGS_MAX / 4, SEARCH_INDEX_POSTINGS_MAX / 2);
        if self.postings.len() > self.sorted + unsorted_max {
            self.sort();
            let terms = self.terms().count();
            if terms > SEARCH_INDEX_POSTINGS_MAX {
                return false;
            }
            // Larger buckets cannot save a term's first posting, and every private room has terms of its own.
            while self.postings.len() - terms > SEARCH_INDEX_POSTINGS_MAX {
                self.bucket_size *= 2;
                self.postings.iter_mut().for_each(|(.., bucket)| *bucket /= 2);
                self.sort();
            }
        }
        true
    }

    /// Returns (section, term, first posting) for each term. The postings must be sorted.
    fn terms(&self) -> impl Iterator<Item = (u16, SearchTerm, u32)> {
        self.postings.chunk_by(|one, next| (one.0, one.1) == (next.0, next.1)).scan(0u32, |at, postings| {
            let start = *at;
            *at += postings.len() as u32;
            postings.first().map(|&(section, term, _)| (section, term, start))
        })
    }

    fn sort(&mut self) {
        self.postings.sort_unstable();
        self.postings.dedup();
        self.sorted = self.postings.len();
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
        let mut header = zeroed_block();
        header[..8].copy_from_slice(MAGIC);
        put_u32(&mut header, 8, VERSION);
        let (first, last) = (self.indexed.first.0, self.indexed.last.0);
        let (all, postings) = (self.terms().count() as u64, self.postings.len() as u64);
        for (at, value) in (16..).step_by(8).zip([
            base.0,
            self.indexed.segment.size,
            first,
            last,
            all,
            postings,
            self.bucket_size,
            sections.len() as u64,
        ]) {
            put_u64(&mut header, at, value);
        }
        let checksum = header_checksum(directory, base, &header);
        put_u32(&mut header, 12, checksum);
        let (name, temporary) = (file_name(base), format!("{}.tmp", file_name(base)));
        let file = checked_file::create_or_replace(disk, &temporary)?;
        let mut out = BlockWriter::new(&file, directory, base, header);
        out.rows(self.terms().map(|(_, term, start)| {
            let mut row = [0; TERM_BYTES];
            put_u32(&mut row, 0, term);
            put_u32(&mut row, 4, start);
            row
        }))?;
        out.rows(self.postings.iter().map(|(.., bucket)| bucket.to_le_bytes()))?;
        out.rows(sections.into_iter().map(|(room, end)| {
            let mut row = [0; SECTION_BYTES];
            put_u64(&mut row, 0, room.0);
            put_u32(&mut row, 8, end);
            row
        }))?;
        out.flush()?;
        checked_file::commit_file(disk, &file, &temporary, &name)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::chat::command::{Command, Stamp};
    use crate::model::{Operation, OperationHeader as ActHead, Search, SequencedOperation};
    use crate::protocol::wire::command::encode;
    use crate::protocol::wire::entry::payload;
    use crate::protocol::wire::search::PreparedQuery;
    use crate::storage::log::disk::simulated::SimDisk;
    use crate::types::{Blob, GroupId};
    use crate::util::rng::Rng;

    const DIRECTORY: DirectoryId = DirectoryId(7);

    fn posted(text: &str) -> Blob {
        posted_in(1, text)
    }

    fn posted_in(room: u64, text: &str) -> Blob {
        let operation = Operation::Post { room: RoomId(room), text: text.into(), dedup: None };
        payload(
            &Stamp::default(),
            &encode(&Command::Act(SequencedOperation { head: ActHead::default(), user: "ann".into(), act: operation })),
        )
    }

    fn indexed(size: u64, last: u64) -> IndexedSegment {
        let segment = Segment { base: Lsn(4096), size };
        IndexedSegment { segment, group: GroupId::ROOT, first: LogIndex(101), last: LogIndex(last) }
    }

    /// Indexes one entry per bucket. Rooms below 10 are public.
    fn file_of(entries: &[Blob]) -> SearchIndexFile<<SimDisk as Disk>::File> {
        let disk = SimDisk::new();
        disk.create_folder(DIR_NAME).unwrap();
        let indexed = indexed(entries.len() as u64 * SEARCH_INDEX_RANGE_BYTES, 100 + entries.len() as u64);
        let mut writer = SearchIndexWriter::new(indexed);
        (101..).zip(entries).for_each(|(index, entry)| writer.add(LogIndex(index), entry, |room| room.0 < 10));
        writer.finish(&disk, DIRECTORY).unwrap();
        SearchIndexFile::open(&disk, DIRECTORY, indexed.segment).unwrap()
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
            let query = PreparedQuery::new(&Search { words: vec![word], ..Search::default() }, None, None);
            assert_eq!(file.buckets_in(query.terms(), |room| is_readable(room.0)).unwrap(), expected);
        }
    }

    #[test]
    fn many_private_rooms_do_not_make_the_buckets_larger() {
        // Each message has about 800 terms. Together they exceed the limit, but the distinct ones do not.
        let text: String = (0..400).map(|word| format!("{word} ")).collect();
        let room = |n: u64| if n.is_multiple_of(3) { 1 } else { 10 + n };
        let mut entries = Vec::from_iter((0..3600).map(|n| posted_in(room(n), &text)));
        entries[0] = posted("rare");
        let query = PreparedQuery::new(&Search { words: vec!["rare".into()], ..Search::default() }, None, None);
        assert_eq!(file_of(&entries).buckets(query.terms()).unwrap(), [(LogIndex(101), LogIndex(101))]);
    }

    #[test]
    fn segment_with_too_many_terms_is_scanned_in_full() {
        let text = |n: usize| (n << 12..(n + 1) << 12).map(|word| format!("{word:x} ")).collect::<String>();
        let entries: Vec<_> = (0..(SEARCH_INDEX_POSTINGS_MAX >> 12) * 9 / 4).map(|n| posted(&text(n))).collect();
        assert_eq!(file_of(&entries).buckets(&[1]).unwrap().len(), entries.len());
    }

    #[test]
    fn every_word_maps_to_its_entries() {
        let disk = SimDisk::new();
        disk.create_folder(DIR_NAME).unwrap();
        let indexed = indexed(4 * SEARCH_INDEX_RANGE_BYTES, 3100);
        let mut writer = SearchIndexWriter::new(indexed);
        let mut rng = Rng::new(3);
        let texts: Vec<String> = (101..=3100)
            .map(|index| format!("w{} common {}", rng.below(1500), if index == 900 { "rare" } else { "" }))
            .collect();
        for (index, text) in (101..).map(LogIndex).zip(&texts) {
            writer.entry(index, &posted(text));
        }
        writer.finish(&disk, DIRECTORY).unwrap();
        let mut file = SearchIndexFile::open(&disk, DIRECTORY, indexed.segment).unwrap();
        let mut find = |words: &[&str]| {
            let words = words.iter().map(|word| (*word).to_string()).collect();
            file.buckets(PreparedQuery::new(&Search { words, ..Search::default() }, None, None).terms()).unwrap()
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
        assert!(SearchIndexFile::open(&disk, DirectoryId(8), indexed.segment).is_err());
        let file = disk.open(&file_name(Lsn(4096))).unwrap();
        file.write_at(&[9], 4096 + 100).unwrap();
        let mut damaged = SearchIndexFile::open(&disk, DIRECTORY, indexed.segment).unwrap();
        assert!(damaged.buckets(&[1]).is_err());
    }
}
