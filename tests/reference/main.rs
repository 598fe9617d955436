//! Generates the man pages' lists and the manual's reference pages from the source, and checks the hand-written parts of
//! the man pages against the programs. `SYNCNET_UPDATE_DOCS=1 cargo test --test reference` rewrites what is outdated.

mod commands;
mod configuration;
mod generated;
mod lists;
mod mdoc;
mod pages;
mod programs;
mod protocol;
#[path = "../support/mod.rs"]
mod support;

use syncnet::cli::args::{PROGRAMS, Table};

use support::read;

/// Returns each program's man page with its option tables.
fn man_pages() -> [(&'static str, &'static [&'static Table]); 3] {
    let [daemon, client, control] = PROGRAMS;
    [("man/syncnetd.8", daemon), ("man/syncnet.1", client), ("man/syncnetctl.8", control)]
}

/// Returns a section of a man page, without its heading.
fn section<'t>(page: &'t str, heading: &str) -> &'t str {
    let start = page.find(&format!("\n.Sh {heading}\n")).unwrap_or_else(|| panic!("no section {heading}"));
    let rest = &page[start + heading.len() + 6..];
    &rest[..rest.find("\n.Sh ").unwrap_or(rest.len())]
}
