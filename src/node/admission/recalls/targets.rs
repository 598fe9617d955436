//! Turns what the log reader has found about a message into the facts that a command carries.

use crate::chat::authors::{AuthorLog, Authorship};
use crate::chat::command::{Command, LeaderCommand};
use crate::chat::messages::versions::unnamed_slot;
use crate::chat::operation::{Identity, OperationView, Target};
use crate::limits;
use crate::model::{Amendment, Operation, Slot};
use crate::node::View;
use crate::node::reads::{command_of, visible_event};
use crate::storage::log::{FoundEvent, FoundTarget, LinkResult};
use crate::types::{LogIndex, MessageRef, RoomId, Seq, SessionId};
use crate::util::marks::mark;

/// Returns the target of an operation, if it has one. The outer `None` means that the read must be repeated: it has failed,
/// or the operation depends on an author while the author index is being rebuilt.
pub(super) fn target(
    view: &View,
    authors: &AuthorLog,
    operation: &OperationView<'_>,
    (room, result): (RoomId, &LinkResult),
) -> Option<Option<Target>> {
    let state = &view.state;
    let found = match result {
        LinkResult::Target(Some(found)) => found,
        LinkResult::Target(None) => return Some(None),
        LinkResult::ExpiredTarget(quotes) => {
            return Some(state.message_tables().expired_target(state.access(), operation, quotes));
        }
        _ => return None,
    };
    let author = found.message.as_ref().and_then(|message| {
        let (stamp, command) = command_of(message)?;
        if let Command::Leader(LeaderCommand::Notice(notice)) = &command {
            // The sender of a ping may only delete the monitor's alert. An edit could name another sender.
            let is_deletion = matches!(operation.act, Operation::Amend { amendment: Amendment::Deleted, .. });
            return Some(Authorship { account: notice.account().filter(|_| is_deletion), ..Authorship::default() });
        }
        let Some(head) = command.head() else { return Some(Authorship::default()) };
        found.author.or_else(|| authors.get(head.session, stamp.lamport, message.entry.index))
    });
    match (operation.act, found.expired) {
        (Operation::Amend { seq, amendment, .. }, Some(identity)) => {
            expired(view, (operation.head.session, amendment), room.at(*seq), identity, (found, author)).map(Some)
        }
        (Operation::Amend { .. }, None) if !is_recalled(view, room, found.message.as_ref()?) => Some(None),
        _ => retained(view, room, operation, (found, author)).map(Some),
    }
}

fn retained(
    view: &View,
    room: RoomId,
    operation: &OperationView<'_>,
    (found, author): (&FoundTarget, Option<Authorship>),
) -> Option<Target> {
    let (state, message, session) = (&view.state, found.message.as_ref()?, operation.head.session);
    let (stamp, command) = command_of(message)?;
    let event = command.event(&stamp, (room, message.position, message.seq))?;
    let is_deletion = matches!(operation.act, Operation::Amend { amendment: Amendment::Deleted, .. });
    // Otherwise a token could delete any old message by first replacing it.
    let (id, time_ms) = found.oldest.filter(|_| is_deletion).unwrap_or((event.lamport, event.time_ms));
    // The tables may have forgotten the author by the time the operation is applied.
    let known = state.readmission().known_identity(room.at(event.seq)).map(|identity| identity.author.id);
    let recent = state.message_tables().recent_authorship(state.access(), session, room.at(event.seq));
    let best = author.unwrap_or(Authorship { id: known.unwrap_or_default(), ..recent });
    let target = Target {
        seq: event.seq,
        id: Slot::of(&event.user, &event.id()),
        family: found.family,
        author: best,
        time_ms: state.cluster().time_resets().ordered_time(id, time_ms),
        latest: found.latest,
        related: related(view, room, found, best, is_deletion),
        is_partial: found.is_partial,
    };
    let Operation::Amend { amendment, .. } = operation.act else { return author.and(Some(target)) };
    let needs_id = match amendment {
        Amendment::Deleted => !found.remnants.is_empty(),
        Amendment::Reminder { .. } if state.env().records_identities() => true,
        _ => target.has_versions(),
    };
    let needs_author = (needs_id && known.is_none())
        || state.message_tables().lacks_author(state.access(), session, room.at(event.seq), amendment);
    (author.is_some() || !needs_author).then_some(target)
}

/// Returns the target for a message that has expired. `later_author` wrote the retained version that was found for it.
fn expired(
    view: &View,
    (session, amendment): (SessionId, &Amendment<'_>),
    MessageRef { room, seq }: MessageRef,
    identity: Identity,
    (found, later_author): (&FoundTarget, Option<Authorship>),
) -> Option<Target> {
    mark("amendments of expired messages with an identity", true);
    let (state, is_deletion) = (&view.state, *amendment == Amendment::Deleted);
    let is_foreign = found.message.is_some() && !later_author?.matches(identity.author.fingerprint());
    let without_versions = FoundTarget { remnants: found.remnants.clone(), ..FoundTarget::default() };
    let found = if is_foreign { &without_versions } else { found };
    // An identity from the tables does not name the account.
    let sender = state.access().authorship(session);
    let author = later_author.filter(|_| !is_foreign).unwrap_or(if sender.id == identity.author.id {
        sender
    } else {
        identity.author
    });
    let mut related = related(view, room, found, author, is_deletion);
    related.extend(state.alerts().latest_of(room, identity).filter(|_| is_deletion));
    let id = if is_foreign { found.family } else { unnamed_slot(seq) };
    let time_ms = author.account.map_or(0, |account| state.message_tables().posted_ms(account, room.at(seq)));
    let latest = found.latest.max((seq, LogIndex(0)));
    Some(Target { seq, id, family: found.family, author, time_ms, latest, related, is_partial: found.is_partial })
}

/// Returns the value of [`Target::related`].
fn related(view: &View, room: RoomId, found: &FoundTarget, author: Authorship, is_deletion: bool) -> Vec<Seq> {
    let versions = found.versions.iter().rev().copied();
    if !is_deletion {
        let followed = versions.filter(|seq| view.state.message_tables().is_followed(room.at(*seq)));
        return followed.take(limits::RECALLED_VERSIONS_MAX).collect();
    }
    let remnants = found.remnants.iter().filter(|(seq, by)| author.matches(*by) && !view.state.is_deleted(room, *seq));
    mark("deletions that find the text of an expired version", remnants.clone().next().is_some());
    let all = versions.chain(found.quotes.iter().copied()).chain(remnants.map(|(seq, _)| *seq));
    all.take(limits::DELETED_TOGETHER_MAX).collect()
}

/// Returns whether an amendment carries the facts about its message. For an early version of a deleted message, they are
/// the only evidence from which the state can reject it.
fn is_recalled(view: &View, room: RoomId, found: &FoundEvent) -> bool {
    let is_deleted_version = || {
        let (stamp, command) = command_of(found)?;
        let event = command.event(&stamp, (room, found.position, found.seq))?;
        Some(view.state.message_tables().is_deleted_version(&event, command.event_details().identity))
    };
    visible_event(view, room, found).is_some() || is_deleted_version() == Some(true)
}

/// Returns the command that has posted the sought message, unless that has expired.
pub(super) fn posting(result: &LinkResult) -> Option<Command<'_>> {
    let LinkResult::Target(Some(found)) = result else { return None };
    Some(command_of(found.message.as_ref().filter(|_| found.expired.is_none())?)?.1)
}

/// Returns false if a message has expired, and the amendment would add to it or could miss its other versions.
pub(super) fn can_amend(
    view: &View,
    message: MessageRef,
    amendment: &Amendment<'_>,
    (result, has_target): (&LinkResult, bool),
) -> bool {
    let (tables, is_retained) = (view.state.message_tables(), has_target && posting(result).is_some());
    match amendment {
        Amendment::Reminder { .. } => is_retained,
        _ if !view.state.env().records_identities() => true,
        Amendment::Text(_) | Amendment::Pinned(true) => is_retained,
        _ => has_target || tables.is_followed(message) || tables.is_repeat(message),
    }
}

/// Returns the identity that an amendment records.
pub(super) fn identity(amendment: &Amendment<'_>, result: &LinkResult, target: &Target) -> Option<Identity> {
    let own = Some(Identity { slot: target.family, author: target.author }).filter(|it| it.slot != Slot::default());
    match amendment {
        Amendment::Text(_) => posting(result).and_then(|command| command.quoted().and(command.identity())).or(own),
        Amendment::Reminder { .. } | Amendment::Deleted => own,
        _ => None,
    }
}
