//! The public API of the crate: a blocking client on top of [`link`](super::link).

mod builder;
mod client;
mod connection;
mod error;
mod event;
mod file;
mod post;
mod subscription;

pub use builder::ClientBuilder;
pub use client::Client;
pub use error::Error;
pub use event::{Event, Message};
pub use file::Attachment;
pub use post::{Post, Receipt};
pub use subscription::{Start, Subscription};
