//! Retention by age, independent of the traffic. `chat::retention` explains boundaries.
//!
//! - `policy`: the age in force, and the intervals that follow from it.
//! - `survey`: how old the oldest messages are.
//! - `erasure`: what this server has to erase without a boundary.
//! - `leader`: the commands that are due. `problems`: what is overdue.

pub(super) mod erasure;
pub(super) mod expired;
pub(super) mod leader;
pub(super) mod policy;
pub(super) mod problems;
pub(super) mod survey;
