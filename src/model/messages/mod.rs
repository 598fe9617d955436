//! Rooms and their history: events, notices, files, and queries for messages. It uses no other group. Start at `event`.

pub(crate) mod decoration;
pub(super) mod event;
pub(super) mod file;
pub(crate) mod history_page;
pub(super) mod notice;
pub(super) mod own_files;
pub(crate) mod presentation;
pub(crate) mod replacement;
pub(super) mod room;
pub(super) mod search;
pub(crate) mod selection;
