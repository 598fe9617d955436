//! SyncNet: the chat that stays up during the outage. This page is the map of the house.
//!
//! ```text
//!  clients ── frames ──▶ ┌───────────── syncnetd ─────────────┐
//!  peers ─── frames ───▶ │ poll loop ─▶ node (pure)           │──▶ log writer: append, fdatasync
//!  peers ── datagrams ─▶ │   sockets     cluster · chat       │◀── log reader: history
//!                        └────────────────────────────────────┘──▶ log lines
//! ```
//!
//! # Threads
//!
//! One thread runs the poll loop. It owns every socket and the [`node`], and never blocks. Beside it: the log's writer (appends and
//! syncs), one that makes segments ahead of it, the log's reader (history), its housekeeper, one that writes log lines, one that
//! looks up names of hosts when there are any, one that hashes passwords, and one that reads the certificate when it is renewed. They talk over bounded channels; a
//! waker takes answers back into the loop. There is no async runtime.
//!
//! One turn of the loop: wait → read what is ready, a bounded amount from each connection → hand the inputs to the node →
//! gather all effects → one batch to the log writer, one frame to each peer, one write to each client that is ready.
//!
//! # Rooms
//!
//! Arrows point down: a room calls only those below it. The ground floor is one room for that. `tests/tidy.rs` sees to it, and to what a pure
//! room may not name.
//!
//! | room | what it is for |
//! |---|---|
//! | [`server`] | the poll loop, connections, peer links, datagrams, signals: everything that touches a socket |
//! | [`bench`] | the load generator |
//! | [`status`] | the judgement of a cluster: `syncnetctl status` and `watch` |
//! | [`programs`] | what `syncnet` does: chat, `send`, `tail` |
//! | [`client`] | a connection with fail-over over a real socket |
//! | [`node`] | pure. The heart: [`cluster`], [`chat`] and the sessions of clients; `step(now, input)`, `poll()`, `deadline()` |
//! | [`doors`] | pure. How each kind of client says it: bytes ↔ requests, answers and items |
//! | [`agent`] | pure. The client without its socket: session, outbox, subscriptions; also inside the server, for clients that keep no outbox |
//! | [`keep`] | housekeeping of the log: makes checkpoints, and the index and word files of full segments, removes old ones, finds damage |
//! | [`log`] | the append-only log: segments, writer, recovery, index, reader, and their threads |
//! | [`pipe`] | pure. Bytes ↔ values: frames, commands, datagrams, proofs of the secret |
//! | [`cluster`] | pure. Who is alive, who leads, what is committed |
//! | [`chat`] | pure. The replicated state: names, rooms, members, messages, sessions; `apply` is deterministic and can't fail |
//! | [`generate_activity`] | pure. What people ask, do, are answered and read, as plain values |
//! | [`type_text`], [`tick`], [`limits`], [`rng`], [`machine`], [`mailbox`], [`ordered_table`], [`small_list`], [`plain`], [`figures`], [`tls`], [`config`], [`cli`] | the ground floor: newtypes, time, every bound, the seeded generator, what the system says of this process, channels to threads, tables and lists that take little memory, texts of strangers, figures for monitoring, encryption of connections, the configuration, the command lines |
//!
//! # Where to begin
//!
//! [`type_text`] and [`limits`] for the words. [`node`] for the seam: what happens comes in as an `Input`, what should happen goes out
//! as an `Effect`, and nothing else passes. Then down one way of a message: [`doors`] (an act arrives), [`cluster`] (it
//! becomes an entry, is replicated and committed), [`log`] (it is durable), [`chat`] (it is applied), [`node::fanout`] (it reaches the
//! readers). [`server::event_loop`] puts a thread and sockets under it; `tests/sim` puts a simulator there instead.
//!
//! The programs in `bin/` are arguments, wiring and exit codes. The formats on the wire and on disk are in
//! `man/syncnet-protocol.7`.

pub mod chat;
pub mod cli;
pub mod client;
pub mod config;
pub mod consensus;
pub mod limits;
pub mod metrics;
pub mod model;
pub mod node;
pub mod protocol;
pub mod server;
pub mod storage;
pub mod tls;
pub mod types;
pub mod util;

pub use client::api::{Client, ClientBuilder, Error, Event, Message, Post, Receipt, Start, Subscription};
