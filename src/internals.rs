//! Private items that this repository's tests and benchmarks need. Only the unsupported `internals` feature compiles this
//! module, and no release freezes it.

use crate::cli::commands::chat::paste::PasteFilter;
use crate::limits;
use crate::node::Node;

pub const REPORT_MEMBERS_MAX: usize = limits::REPORT_MEMBERS_MAX;

/// Returns what the line editor reads if the terminal sends `input` in reads of `read_bytes`.
pub fn filter_terminal_input(input: &[u8], read_bytes: usize) -> Vec<u8> {
    let mut filter = PasteFilter::default();
    input.chunks(read_bytes).flat_map(|read| filter.feed(read)).collect()
}

pub fn set_disk_full(node: &mut Node, is_full: bool) {
    node.set_disk_full(is_full);
}
