//! What an account has not read, and where the cluster sends it. It may use `messages`. Start at `inbox`.

pub(crate) mod delivery_error;
pub(crate) mod destination;
pub(crate) mod followed_threads;
pub(super) mod inbox;
pub(crate) mod notification;
pub(crate) mod take_link;
pub(crate) mod unread;
