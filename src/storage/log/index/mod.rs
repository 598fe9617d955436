//! Locates entries and room events in the log. Recent ones are indexed in memory by [`entries`] and [`rooms`], both
//! built on [`packed`] numbers. Once a segment is full and applied, its part moves to an index [`file`](mod@file), so
//! memory does not grow with history. [`search`] is the per-segment search index.
//!
//! Depends on [segments](super::segment), the [disk](super::disk) and [checked files](super::checked_file).

mod blocks;
pub mod entries;
pub mod file;
pub mod packed;
pub mod rooms;
pub mod search;
