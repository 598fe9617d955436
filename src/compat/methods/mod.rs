//! Keeps the names that associated items had in earlier releases working, by forwarding them to the current names.

#![allow(non_upper_case_globals, clippy::wrong_self_convention)]

mod chat;
mod cli;
mod client;
mod consensus;
mod metrics;
mod model;
mod node;
mod protocol;
mod restart;
mod server;
mod storage;
mod tls;
mod types;
mod util;
