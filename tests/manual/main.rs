//! Tests the README and the manual: runs every transcript, and checks links, paths, commands and examples.

mod contents;
mod links;
mod output;
mod page;
mod shell;
mod site;
#[path = "../support/mod.rs"]
mod support;
mod transcript;
mod transcripts;
