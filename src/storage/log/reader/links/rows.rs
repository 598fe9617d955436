//! Reads rows of the amendment index. For the end of the log, and for a segment whose file is missing, the reader scans
//! the entries once and keeps their links in memory.

use std::collections::BTreeMap;
use std::io;

use crate::consensus::message::EntryKind;
use crate::limits;
use crate::protocol::wire::links::{Link, LinkKind, Reference, links};
use crate::storage::log::disk::Disk;
use crate::storage::log::index::amendments::{self, LinkRange};
use crate::storage::log::index::entries::IndexedSegment;
use crate::storage::log::index::link_set::LinkSet;
use crate::storage::log::index::rooms::IndexedEvent;
use crate::storage::log::reader::{LogReader, ReadError};
use crate::types::{GroupId, LogIndex, Position, RoomId, Seq};

/// Why a query has no result yet.
pub(super) enum Interruption {
    /// It has scanned its share of the log.
    Yield,
    Unavailable,
    /// It must be repeated for fewer messages.
    TooLarge,
    Read(ReadError),
}

impl From<ReadError> for Interruption {
    fn from(error: ReadError) -> Interruption {
        Interruption::Read(error)
    }
}

/// The links of the entries that have been scanned so far.
#[derive(Debug, Default)]
pub(crate) struct LinkScan {
    pub next: LogIndex,
    pub links: LinkSet,
}

/// An indexed segment, or the entries after the last one.
#[derive(Clone, Copy)]
struct Span {
    indexed: Option<IndexedSegment>,
    first: LogIndex,
    last: LogIndex,
}

impl From<IndexedSegment> for Span {
    fn from(indexed: IndexedSegment) -> Span {
        Span { indexed: Some(indexed), first: indexed.first, last: indexed.last }
    }
}

/// Returns the ranges that cover exactly these references.
pub(super) fn ranges(references: impl IntoIterator<Item = (RoomId, Reference)>) -> Vec<LinkRange> {
    let mut references = Vec::from_iter(references);
    references.sort_unstable();
    let runs = references.chunk_by(|one, next| one.0 == next.0 && next.1.0 - one.1.0 <= 1);
    runs.filter_map(|run| Some(*run.first()?..=*run.last()?)).collect()
}

impl<D: Disk> LogReader<D> {
    /// Returns the links in `ranges`, sorted. Those of the entries before `since` may be missing.
    pub(super) fn links(
        &mut self,
        ranges: &[LinkRange],
        since: LogIndex,
        count_max: usize,
    ) -> Result<Vec<Link>, Interruption> {
        let (mut found, mut bytes_left) = (Vec::new(), limits::SEARCH_BYTES);
        let oldest = self.first_retained();
        let spans = self.spans();
        spans.last().into_iter().for_each(|end| self.move_end_scan(end.first));
        self.scans.retain(|first, _| spans.binary_search_by_key(first, |span| span.first).is_ok());
        for span in spans {
            // A span in memory is visited in any case, to free it once its file exists.
            let is_needed = span.last >= since.max(oldest) && !ranges.is_empty();
            if !is_needed && !self.scans.contains_key(&span.first) {
                continue;
            }
            if let Some(links) = span.indexed.and_then(|indexed| self.filed_links(indexed, ranges)) {
                self.scans.remove(&span.first);
                found.extend(links);
            } else if is_needed {
                let links = &self.complete_scan(span, oldest, &mut bytes_left)?.links;
                found.extend(ranges.iter().flat_map(|range| links.find(range)));
            }
            if found.len() > count_max {
                return Err(Interruption::TooLarge);
            }
        }
        // After a restart, the files can be ahead of the applied entries.
        found.retain(|link| link.position < self.rooms.next(link.room).0);
        found.sort();
        found.dedup();
        Ok(found)
    }

    /// Returns the position of each message's latest edit.
    pub(super) fn latest_edits(
        &mut self,
        messages: impl Iterator<Item = (RoomId, Seq)>,
        since: LogIndex,
    ) -> Result<BTreeMap<(RoomId, Seq), Position>, Interruption> {
        let ranges = ranges(messages.map(|(room, seq)| (room, Reference::number(seq))));
        let edits = self.links(&ranges, since, usize::MAX)?.into_iter().filter(|link| link.kind == LinkKind::Edit);
        let mut latest = BTreeMap::new();
        latest.extend(edits.map(|edit| ((edit.room, edit.target()), edit.position)));
        Ok(latest)
    }

    fn spans(&self) -> Vec<Span> {
        let indexed = self.indexed.get(&GroupId::ROOT).into_iter().flatten().filter(|indexed| indexed.has_entries());
        let mut spans: Vec<Span> = indexed.copied().map(Span::from).collect();
        let first = spans.last().map_or(LogIndex(1), |span| span.last.next());
        spans.push(Span { indexed: None, first, last: self.last_event_at });
        spans
    }

    /// Carries the scan of the log's end over to its new `first` entry, after segments have been indexed. On a server
    /// that is catching up, the end is most of the log, so a second scan would double the time and the memory.
    fn move_end_scan(&mut self, first: LogIndex) {
        let Some((_, mut scan)) = self.scans.extract_if(..first, |_, scan| scan.next > first).next() else { return };
        scan.links.release_before(first);
        self.scans.insert(first, scan);
    }

    /// Returns `None` if the segment has no usable file, which is then rebuilt.
    fn filed_links(&self, indexed: IndexedSegment, ranges: &[LinkRange]) -> Option<Vec<Link>> {
        let links = amendments::find(&self.disk, self.directory, indexed, ranges);
        match &links {
            Err(error) if error.is_missing() && self.scans.contains_key(&indexed.first) => {}
            Err(error) => {
                self.request_rebuild((!error.is_missing()).then(|| amendments::file_name(indexed.segment.base)))
            }
            Ok(_) => {}
        }
        links.ok()
    }

    /// Has the maintenance worker look for missing amendment and author indexes.
    pub(super) fn request_rebuild(&self, corrupt_file: Option<String>) {
        if let Some(name) = corrupt_file {
            // If this fails, the next read tries again.
            let _ = self.disk.remove(&name);
        }
        self.entries.write().rebuild_requests += 1;
    }

    fn complete_scan(
        &mut self,
        span: Span,
        oldest: LogIndex,
        bytes_left: &mut usize,
    ) -> Result<&LinkScan, Interruption> {
        let mut scan = self.scans.remove(&span.first).unwrap_or_default();
        scan.next = scan.next.max(span.first).max(oldest);
        let others: usize = self.scans.values().map(|scan| scan.links.len()).sum();
        let mut result = Ok(());
        while result.is_ok() && scan.next <= span.last {
            result = match *bytes_left {
                _ if others > limits::UNFILED_LINKS_MAX => Err(Interruption::Unavailable),
                0 => Err(Interruption::Yield),
                left => self.scan_batch(span, &mut scan).map(|bytes| *bytes_left = left.saturating_sub(bytes)),
            };
        }
        let scan = self.scans.entry(span.first).or_insert(scan);
        result.map(|()| &*scan)
    }

    /// Scans the next entries of a segment. Returns false if they are unreadable.
    pub(crate) fn scan_links(&mut self, indexed: IndexedSegment, scan: &mut LinkScan) -> io::Result<bool> {
        self.refresh();
        match self.scan_batch(indexed.into(), scan) {
            Err(Interruption::Read(ReadError::Io(error))) => Err(error),
            result => Ok(result.is_ok()),
        }
    }

    /// Returns the number of bytes read.
    fn scan_batch(&mut self, span: Span, scan: &mut LinkScan) -> Result<usize, Interruption> {
        let entries = self.read_entries(GroupId::ROOT, scan.next, span.last, limits::READ_BYTES_MAX)?.entries();
        let last = entries.last().ok_or(Interruption::Unavailable)?.index;
        let mut upcoming: BTreeMap<RoomId, Vec<IndexedEvent>> = BTreeMap::new();
        for entry in entries.iter().filter(|entry| entry.kind == EntryKind::Command) {
            for (part, link) in links(&entry.payload) {
                let events = upcoming.entry(link.room).or_default();
                if events.last().is_none_or(|event| (event.index, event.part) < (entry.index, part)) {
                    *events = self.events_from(span.indexed, link.room, entry.index)?;
                }
                // A rejected command has no event, and only an earlier message can be replied to.
                let event = events.iter().find(|event| (event.index, event.part) == (entry.index, part));
                if let Some(event) = event.filter(|event| link.kind != LinkKind::Reply || link.target() < event.seq) {
                    let seq = if link.seq == Seq(0) { event.seq } else { link.seq };
                    scan.links.insert(entry.index, Link { position: event.position, seq, ..link });
                }
            }
        }
        scan.next = last.next();
        Ok(entries.iter().map(|entry| entry.payload.len() + limits::ENTRY_OVERHEAD_BYTES).sum())
    }
}
