//! A session's first post, which travels to the leader in one piece with the command that opens the session.
//!
//! A new session takes its id from the index of its entry, so only the leader can put that id into the post. The log then
//! has two ordinary commands. If the first finds an existing session instead, as it does when it has been delayed past the
//! client's retry, no session has that id, and the post has no effect.

use crate::chat::command::Command;
use crate::node::CommandMetadata;
use crate::protocol::wire::command;
use crate::types::{Blob, FeatureLevel, SessionId};

/// Returns the metadata of forwarded bytes if they are an opening with its first post.
pub(super) fn validate(bytes: &[u8], level: FeatureLevel) -> Option<CommandMetadata> {
    let (open, post) = command::split_first(bytes)?;
    let Ok(Command::Open(open)) = command::decode(open) else { return None };
    let post = command::decode(post).ok()?;
    let is_valid = post.view().is_some_and(|it| it.act.kind().is_post() && it.level() <= level);
    (is_valid && level >= FeatureLevel::FIRST_POSTS).then(|| CommandMetadata::of_first_post(&open))
}

/// Returns both commands, with the post assigned to `session`.
pub(super) fn assign_session(bytes: &[u8], session: SessionId) -> Option<Blob> {
    let (open, post) = command::split_first(bytes)?;
    let mut post = command::decode(post).ok()?;
    post.operation_mut()?.head.session = session;
    let mut both = open.to_vec();
    command::encode_into(&post, &mut both);
    Some(Blob::new(&both))
}
