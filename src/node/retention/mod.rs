//! Retention by age, independent of the traffic. `chat::cluster::retention` explains boundaries. The age in force and the
//! age of the oldest messages are in the `view`.
//!
//! - `erasure`: what this server has to erase without a boundary.
//! - `leader`: the commands that are due. `problems`: what is overdue.

pub(super) mod erasure;
pub(super) mod leader;
pub(super) mod problems;
