//! Merges the tables of all parts into the fixed order of a snapshot.

use std::collections::BTreeMap;
use std::iter::Peekable;

use super::records::{Record, Records};
use super::rows::SnapshotRow;
use crate::limits;

/// The rows or records of one table, which all belong to one section.
type Section<'a, T> = Peekable<Box<dyn Iterator<Item = T> + Send + Sync + 'a>>;

/// The tables of all parts. Nothing is copied until the rows are read.
#[derive(Default)]
pub(in crate::chat) struct SnapshotWriter<'a> {
    rows: Vec<Section<'a, SnapshotRow>>,
    records: Vec<Section<'a, Record>>,
    large: Vec<Section<'a, Vec<Record>>>,
}

impl<'a> SnapshotWriter<'a> {
    pub fn rows(&mut self, rows: impl IntoIterator<Item = SnapshotRow, IntoIter: Send + Sync + 'a>) {
        self.rows.push(section(rows.into_iter()));
    }

    /// Adds records that may share a row with others.
    pub fn records(&mut self, records: impl IntoIterator<Item = Record, IntoIter: Send + Sync + 'a>) {
        self.records.push(section(records.into_iter()));
    }

    pub fn pairs<K: 'a, V: 'a>(
        &mut self,
        table: impl Iterator<Item = (K, V)> + Send + Sync + 'a,
        record: fn(K, V) -> Record,
    ) {
        self.records(table.map(move |(key, value)| record(key, value)));
    }

    pub fn map<K: Clone + Sync, V: Clone + Sync>(&mut self, table: &'a BTreeMap<K, V>, record: fn(K, V) -> Record) {
        self.records(table.iter().map(move |(key, value)| record(key.clone(), value.clone())));
    }

    pub fn unless_default<V: Default + PartialEq>(&mut self, value: V, record: fn(V) -> Record) {
        self.records((value != V::default()).then(|| record(value)));
    }

    /// Adds entries that can be so large that the records of each get their own row. These rows follow the other records.
    pub fn large(&mut self, entries: impl Iterator<Item = Vec<Record>> + Send + Sync + 'a) {
        self.large.push(section(entries));
    }

    /// Returns all rows. `has_records` is false below feature level 6, whose checkpoints cannot contain any.
    pub fn finish(self, has_records: bool) -> impl Iterator<Item = SnapshotRow> + 'a {
        let SnapshotWriter { mut rows, records, large } = self;
        if has_records {
            let records = chunks(in_order(records, |record| record.section().0), limits::SNAPSHOT_RECORDS_MAX);
            let large = in_order(large, |records| records.first().map_or(0, |record| record.section().0));
            rows.push(section(records.chain(large).map(|records| SnapshotRow::Records(Records(records)))));
        }
        in_order(rows, SnapshotRow::section)
    }
}

fn section<'a, T>(items: impl Iterator<Item = T> + Send + Sync + 'a) -> Section<'a, T> {
    (Box::new(items) as Box<dyn Iterator<Item = T> + Send + Sync>).peekable()
}

/// Sorts tables by their section. Those of one section stay in the order in which they were added.
fn in_order<T>(tables: Vec<Section<'_, T>>, section_of: fn(&T) -> u8) -> impl Iterator<Item = T> {
    let mut tables = Vec::from_iter(tables.into_iter().filter_map(|mut it| Some((section_of(it.peek()?), it))));
    tables.sort_by_key(|(section, _)| *section);
    tables.into_iter().flat_map(|(_, items)| items)
}

/// Groups `items` into chunks of at most `max_len` elements.
pub(in crate::chat) fn chunks<T>(mut items: impl Iterator<Item = T>, max_len: usize) -> impl Iterator<Item = Vec<T>> {
    std::iter::from_fn(move || {
        let chunk: Vec<T> = items.by_ref().take(max_len).collect();
        (!chunk.is_empty()).then_some(chunk)
    })
}
