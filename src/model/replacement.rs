//! Which earlier message a replacement key names.

use super::RoomEvent;
use crate::types::Lamport;

/// Returns true if `later` replaces `earlier`, which must be in the same room. This requires that both have the same
/// author, and that the key of `later` matches either the key or the ID of `earlier`.
pub fn replaces(later: &RoomEvent, earlier: &RoomEvent) -> bool {
    names(later, &earlier.user, &[earlier.key()], [earlier.lamport])
}

/// Returns whether `later` is by `author`, and its key is one of these keys or message ids.
pub(crate) fn names(
    later: &RoomEvent<'_>,
    author: &str,
    keys: &[&str],
    ids: impl IntoIterator<Item = Lamport>,
) -> bool {
    let key = later.key();
    let is_id = |id: Lamport| ids.into_iter().any(|other| other == id) && id.message_id() == key;
    !key.is_empty() && later.user == author && (keys.contains(&key) || Lamport::from_message_id(key).is_some_and(is_id))
}
