//! Receives the requests of clients, manages their sessions, and tells them about outages and restores. It may call every
//! other group. Start at `requests`, which passes each request to its feature.

mod availability;
mod continuity;
mod queries;
mod requests;
mod sessions;
mod typing;

pub(super) use continuity::Continuity;
pub(super) use queries::PendingQueries;
pub(super) use typing::Typing;
