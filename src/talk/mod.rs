//! The data model of the chat: requests, operations, responses and events as plain values, without I/O.
//!
//! This module knows nothing about encodings. Each protocol converts between bytes and these values, the log and the
//! checkpoints have their own formats, and the chat rules are in [`chat`](crate::chat). It depends only on the utility
//! modules.
//!
//! - [`Request`] and [`Response`]: what a client and a server send to each other.
//! - [`Operation`]: a replicated operation in a session, sent as one kind of request.
//! - [`RoomEvent`]: an event in a room's history.
//! - [`Notice`]: a structured message.
//! - [`ErrorCode`]: why a request was rejected.
//! - [`AccountRequest`]: account management.
//! - [`Search`]: a message search query.
//! - [`ClusterHistory`]: a server's recent cluster history.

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
    AccountChange, AccountInfo, AccountRequest, AccountResponse, AccountRole, AdminRequest, AuthMode, BanInfo,
    InvitationInfo, KeyInfo, KeySecret, KeySpec, Scope, SecretString, TokenScope,
};
pub use act::{IdempotencyKey, Operation, OperationHeader, SequencedOperation};
pub use answer::{Ack, Outcome, Response, Role, RoomInfo, ServerAddress, StatusRow};
pub use ask::{Request, StartAt, StopAt};
pub use code::ErrorCode;
pub use item::{EventKind, RoomEvent};
pub use name::Name;
pub use notice::Notice;
pub use past::{ActivityChange, ClusterEvent, ClusterHistory, Sample, ServerActivity};
pub use room::{Amendment, Privacy, RoomChange, RoomRole};
pub use search::{Hit, Hits, Search};
