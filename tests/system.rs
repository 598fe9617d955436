//! Tests the programs, the library and the manual from the outside. The suites share one binary, so that `support` is
//! compiled and the library is linked only once.

mod client_link;
mod compat;
mod data_directory;
mod docs;
mod examples;
mod foreign;
mod library;
mod ntfy;
mod processes;
mod quick_start;
mod release;
mod scripts;
mod support;
mod syncnetctl;
mod terminal;
