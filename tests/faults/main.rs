//! Runs real servers on faulty disks and networks. These suites mount file systems and depend on timing, so they have a
//! binary of their own, which Cargo never runs at the same time as the other tests.

mod power_cuts;
mod read_probe;
#[path = "../support/mod.rs"]
mod support;
#[path = "../../src/util/test_length.rs"]
mod test_length;
mod torture;
