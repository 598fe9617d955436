//! A client library for SyncNet, a fault-tolerant chat system that stays up during outages.
//!
//! The [`Client`] is blocking and needs no async runtime. It fails over between the servers of a cluster, and each
//! message is stored and delivered exactly once.
//!
//! ```no_run
//! use syncnet::{Client, Event, Start};
//!
//! let mut client = Client::builder().server("127.0.0.1:8000").name("deploy-bot").connect()?;
//! client.send("ops", "deploy finished")?;
//! for event in client.subscribe("ops", Start::Last(10))? {
//!     if let Event::Message(message) = event? {
//!         println!("{}: {}", message.user, message.text);
//!     }
//! }
//! # Ok::<(), syncnet::Error>(())
//! ```
//!
//! [`ClientBuilder`] configures servers, TLS and authentication, and [`Post`] adds a title, a priority or an
//! idempotency key to a message. The `examples` directory has complete programs.
//!
//! The items on this page are the public API. The crate also contains the server and the command-line programs. Their
//! modules are hidden from this documentation and are described in `docs/internals/architecture.md`.

#[macro_use]
mod compat;

#[cfg(feature = "internals")]
#[doc(hidden)]
pub mod internals;

// These modules are public because releases exported them. They gain no public items: see `tests/tidy/surface`.
#[doc(hidden)]
pub mod chat;
#[doc(hidden)]
pub mod cli;
#[doc(hidden)]
pub mod client;
#[doc(hidden)]
pub mod config;
#[doc(hidden)]
pub mod consensus;
#[doc(hidden)]
pub mod limits;
#[doc(hidden)]
pub mod metrics;
#[doc(hidden)]
pub mod model;
#[doc(hidden)]
pub mod node;
#[doc(hidden)]
pub mod protocol;
#[doc(hidden)]
pub mod server;
#[doc(hidden)]
pub mod storage;
#[doc(hidden)]
pub mod tls;
#[doc(hidden)]
pub mod types;
#[doc(hidden)]
pub mod util;

pub use client::api::{Attachment, Client, ClientBuilder, Error, Event, Message, Post, Receipt, Start, Subscription};

released_paths!();

/// Compiles the examples in `docs/connect/rust-library.md` as doctests.
#[cfg(doctest)]
#[doc = include_str!("../docs/connect/rust-library.md")]
struct ManualExamples;
