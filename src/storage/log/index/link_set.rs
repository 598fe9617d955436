//! Holds [links](Link) in memory until their amendment index is written. On a server that has just caught up, those are the
//! links of most of the log, so all but the newest are packed into sorted runs, at a third of their size.

use super::amendments::LinkRange;
use crate::limits::UNPACKED_LINKS_MAX;
use crate::protocol::wire::links::{Link, LinkKind, Reference};
use crate::protocol::wire::varint;
use crate::types::{LogIndex, Position, RoomId, Seq};
use crate::util::ordered_set::OrderedSet;

/// A lookup decodes up to this many links of a run before the first that it needs.
const BLOCK_LINKS: usize = 32;

#[derive(Debug, Default)]
pub(crate) struct LinkSet {
    /// In log order.
    runs: Vec<Run>,
    newest: OrderedSet<Link>,
}

#[derive(Debug)]
struct Run {
    /// The last entry whose links may be in the run.
    last: LogIndex,
    len: usize,
    bytes: Box<[u8]>,
    /// The offset of each block of [`BLOCK_LINKS`] links.
    blocks: Vec<usize>,
}

impl LinkSet {
    pub fn len(&self) -> usize {
        self.newest.len() + self.runs.iter().map(|run| run.len).sum::<usize>()
    }

    /// Adds a link of entry `index`. Entries must be added in log order.
    pub fn insert(&mut self, index: LogIndex, link: Link) {
        self.newest.insert(link);
        if self.newest.len() >= UNPACKED_LINKS_MAX {
            self.runs.push(Run::pack(index, &std::mem::take(&mut self.newest)));
        }
    }

    /// Frees the runs of the entries before `first`. The links of some of these entries may remain.
    pub fn release_before(&mut self, first: LogIndex) {
        self.runs.retain(|run| run.last >= first);
    }

    /// Returns the links in a range, in no particular order.
    pub fn find(&self, range: &LinkRange) -> impl Iterator<Item = Link> {
        let (room, to) = *range.start();
        let start = Link { room, to, ..Link::default() };
        let is_inside = |link: &Link| range.contains(&(link.room, link.to));
        let packed = self.runs.iter().flat_map(move |run| run.links_from(start).take_while(is_inside));
        packed.chain(self.newest.range(start..).copied().take_while(is_inside))
    }

    pub fn to_sorted(&self) -> Vec<Link> {
        let packed = self.runs.iter().flat_map(|run| run.links_at(0));
        let mut links = Vec::from_iter(packed.chain(self.newest.iter().copied()));
        links.sort_unstable();
        links.dedup();
        links
    }
}

impl Run {
    fn pack(last: LogIndex, links: &OrderedSet<Link>) -> Run {
        let (mut bytes, mut blocks) = (Vec::new(), Vec::new());
        for (number, link) in links.iter().enumerate() {
            blocks.extend(number.is_multiple_of(BLOCK_LINKS).then_some(bytes.len()));
            let (high, low) = ((link.to.0 >> 64) as u64, link.to.0 as u64);
            for field in [link.room.0, high, low, link.position.0, link.seq.0, link.detail, link.kind as u64] {
                varint::push(field, &mut bytes);
            }
        }
        Run { last, len: links.len(), bytes: bytes.into(), blocks }
    }

    fn links_at(&self, offset: usize) -> impl Iterator<Item = Link> {
        let mut rest = &self.bytes[offset..];
        std::iter::from_fn(move || {
            let mut field = || varint::take(&mut rest);
            Some(Link {
                room: RoomId(field()?),
                to: Reference((u128::from(field()?) << 64) | u128::from(field()?)),
                position: Position(field()?),
                seq: Seq(field()?),
                detail: field()?,
                kind: LinkKind::from_number(field()? as u8)?,
            })
        })
    }

    fn links_from(&self, start: Link) -> impl Iterator<Item = Link> {
        let after = self.blocks.partition_point(|offset| self.links_at(*offset).next() < Some(start));
        self.links_at(self.blocks[after.saturating_sub(1)]).skip_while(move |link| *link < start)
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::*;
    use crate::util::rng::Rng;

    /// Returns a set of two and a half runs, and its links. The position of each is also the index of its entry.
    fn filled(rng: &mut Rng) -> (LinkSet, BTreeSet<Link>) {
        let (mut set, mut model) = (LinkSet::default(), BTreeSet::new());
        for index in 0..UNPACKED_LINKS_MAX as u64 * 5 / 2 {
            let link = Link {
                room: RoomId(rng.below(3) * 200),
                to: Reference(u128::from(rng.below(8)) << rng.below(126)),
                position: Position(index),
                seq: Seq(rng.draw() >> rng.below(64)),
                detail: rng.draw() >> rng.below(64),
                kind: LinkKind::from_number(rng.below(LinkKind::End as u64 + 1) as u8).unwrap(),
            };
            set.insert(LogIndex(index), link);
            model.insert(link);
        }
        (set, model)
    }

    #[test]
    fn finds_the_same_links_as_a_plain_set() {
        let mut rng = Rng::new(1);
        let (set, model) = filled(&mut rng);
        let all = Vec::from_iter(model);
        assert_eq!((set.runs.len(), set.len()), (2, all.len()));
        assert_eq!(set.to_sorted(), all);
        for _ in 0..100 {
            let Link { room, to, .. } = *rng.pick(&all).unwrap();
            let start = to.0 + u128::from(rng.below(2));
            let range = (room, Reference(start))..=(room, Reference(start.saturating_mul(1 << rng.below(3))));
            let expected = all.iter().copied().filter(|link| range.contains(&(link.room, link.to)));
            assert_eq!(BTreeSet::from_iter(set.find(&range)), expected.collect());
        }
    }

    #[test]
    fn releases_a_run_only_after_its_last_entry() {
        let (mut set, model) = filled(&mut Rng::new(2));
        let second_run = UNPACKED_LINKS_MAX as u64;
        set.release_before(LogIndex(second_run - 1));
        assert_eq!(set.len(), model.len());
        set.release_before(LogIndex(second_run));
        assert_eq!(set.to_sorted(), Vec::from_iter(model.into_iter().filter(|link| link.position.0 >= second_run)));
    }
}
