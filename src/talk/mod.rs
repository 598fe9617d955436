//! Pure: what people ask, do, are answered and read, as plain values. Nothing here knows how a value is written: not in which bytes, not
//! under which number. A door turns bytes into these values and back, the log and the checkpoints have forms of their own, and the rules of
//! the chat stand in [`chat`](crate::chat). Calls the ground floor only.
//!
//! [`Act`]: what somebody does in a session; replicated. [`Ask`]: a request, acts among them. [`Answer`]: what a server says.
//! [`Item`]: what stands in a room. [`Notice`]: a message with more than its text. [`Code`]: why something was refused. [`AccountAsk`]: what
//! is asked about accounts. [`Search`]: which messages somebody looks for. [`Past`]: what a server remembers of its cluster.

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
