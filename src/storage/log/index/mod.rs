//! Locates entries and room events in the log. Recent entries and events are indexed in memory by [`entries`] and
//! [`rooms`], which both store [`packed`] numbers. Once a segment is full and its entries are applied, its index data
//! moves to an index [`file`](mod@file), so memory usage does not grow with history. [`search`] is the per-segment
//! search index. `amendments` finds what has happened to a message since, and `authors` who wrote it.
//!
//! Depends on [segments](super::segment), the [disk](super::disk) and [checked files](super::checked_file).

pub(crate) mod amendments;
pub(crate) mod authors;
mod blocks;
pub mod entries;
pub mod file;
pub(crate) mod link_set;
pub mod packed;
pub mod rooms;
pub mod search;
mod sorted;
