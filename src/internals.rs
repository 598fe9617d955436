//! Private items that this repository's tests and benchmarks need. Only the unsupported `internals` feature compiles this
//! module, and no release freezes it.

use crate::limits;

pub const REPORT_MEMBERS_MAX: usize = limits::REPORT_MEMBERS_MAX;
