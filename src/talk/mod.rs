//! The data model of the chat: requests, operations, responses and events as plain values, without I/O.
//!
//! This module knows nothing about encodings. Each protocol converts between bytes and these values, the log and the
//! checkpoints have their own formats, and the chat rules are in [`chat`](crate::chat). It depends only on the utility
//! modules.
//!
//! - [`Ask`] and [`Answer`]: what a client and a server send to each other.
//! - [`Act`]: a replicated operation in a session, sent as one kind of request.
//! - [`Item`]: an event in a room's history.
//! - [`Notice`]: a structured message.
//! - [`Code`]: why a request was rejected.
//! - [`AccountAsk`]: account management.
//! - [`Search`]: a message search query.
//! - [`Past`]: a server's recent cluster history.

mod account;
mod act;
mod answer;
mod ask;
mod code;
mod item;
mod name;
mod notice;
mod past;
mod room;
mod search;

pub use account::{
    AccountAsk, AccountChange, AccountInfo, AccountTold, AdminAsk, Auth, BanInfo, Hidden, InvitationInfo, KeyInfo,
    KeyOffer, KeySecret, Rank, Reach, Scope,
};
pub use act::{Act, DedupKey, Head, Numbered};
pub use answer::{Ack, Answer, Outcome, Role, RoomInfo, ServerAddress, StatusRow};
pub use ask::{Ask, Begin, Until};
pub use code::Code;
pub use item::{Item, What};
pub use name::Name;
pub use notice::Notice;
pub use past::{Doing, Happening, Past, Sample, Shift};
pub use room::{Amendment, Privacy, RoomChange, Standing};
pub use search::{Hit, Hits, Search};
