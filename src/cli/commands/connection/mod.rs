//! How a command reaches its cluster: blocking requests, file transfers, and what it remembers about the servers. It may
//! call only `render` and `meter`. Start at `requester`.

mod remembering;
mod requester;
mod transfer;
mod unreachable;

pub use remembering::keep_up_to_date;
pub(crate) use remembering::uses_token;
pub(super) use remembering::{latest_key, observe as remember_cluster};
pub use requester::{Failure, Requester};
pub(super) use transfer::{ProgressLine, TransferConnection, TransferUi, progress_bar, rejection_of};
pub(crate) use unreachable::take as take_address_advice;
pub(super) use unreachable::{observe as address_advice_for, prepare as prepare_address_advice};
