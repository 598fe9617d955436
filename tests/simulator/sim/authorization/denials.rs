//! Checks that no permitted request is denied. A request that fails for another reason, such as a quota, is not a denial.

use syncnet::internals::{AlertChange, DestinationRequest, PersonalChange};
use syncnet::model::{
    AccountChange, AccountRequest, AdminRequest, Amendment, ErrorCode, Name, Operation, Request, RoomChange, RoomRole,
    Scope,
};
use syncnet::types::{LogIndex, RoomId, Seq};

use super::checker::Checker;
use super::model::{Context, Credential, Model, Permission, RoomKind};
use super::names::{self, Resolution};
use super::operations::Actor;
use super::reads::Read;
use super::timeline::Author;
use super::{identities, monitors, ownership};
use crate::sim::tolerances::{Tolerance, tolerate};

/// Returns whether the error with this name says that the caller lacks a permission, or hides a room.
pub fn is_denial(code: &str) -> bool {
    use ErrorCode::{
        Archived, BadPairing, BadResetLink, LoginNeeded, Muted, NoSuchRoom, NotAuthor, NotPermitted, NotSender,
        Suspended,
    };
    [NoSuchRoom, LoginNeeded, NotPermitted, Suspended, Muted, Archived, NotAuthor, NotSender, BadResetLink, BadPairing]
        .iter()
        .any(|it| it.name() == code)
}

/// Checks a denied operation at its log position. `user` is the name under which it was sent.
pub fn check_operation(checker: &Checker, actor: Actor, user: &str, operation: &Operation<'_>) -> Result<(), String> {
    // The session of a former login does not continue as a guest under the account's name.
    let has_name = actor.account.is_some() || checker.model.account_named(user).is_none();
    ensure!(
        !has_name || !must_permit(checker, actor, user, operation),
        "a permitted operation was denied to {actor:?}"
    );
    Ok(())
}

fn must_permit(checker: &Checker, actor: Actor, user: &str, operation: &Operation<'_>) -> bool {
    let model = &checker.model;
    let has = |permission| actor.has(model, permission);
    let is_unrestricted = actor.is_unrestricted(model);
    match *operation {
        Operation::Named { ref name, ref post } => {
            matches!(resolve(model, actor, &name.shown), Resolution::Room(room) if posts_to(post) == Some(room))
                && must_permit(checker, actor, user, post)
        }
        Operation::Extended { ref operation, .. } => must_permit(checker, actor, user, operation),
        Operation::Ping { room, .. } if !monitors::accepts(model, room, actor) => false,
        _ if let Some(room) = posts_to(operation) => has(Permission::Post(room)),
        Operation::Topic { room, .. } => has(Permission::Write(room)),
        Operation::Amend { room, seq, ref amendment } => may_amend(checker, actor, user, (room, seq), amendment),
        Operation::ConfigureAlerts { room, ref change }
            if !matches!(
                **change,
                AlertChange::Escalation { .. }
                    | AlertChange::Rotation(_)
                    | AlertChange::Threshold(_)
                    | AlertChange::TakeLimit(_)
            ) =>
        {
            has(Permission::Write(room))
        }
        Operation::SetEscalation { room, .. } | Operation::ConfigureAlerts { room, .. } => {
            has(Permission::Write(room)) && has(Permission::Moderate(room))
        }
        Operation::SetNotificationLevel { room, .. } => is_unrestricted && has(Permission::Read(room)),
        Operation::Personal { ref change } => match **change {
            PersonalChange::Follow { room, .. }
            | PersonalChange::MarkUnread { room, .. }
            | PersonalChange::ReadReplies { room, .. }
            | PersonalChange::Star { room, .. }
            | PersonalChange::UnreadReplies { room, .. } => is_unrestricted && has(Permission::Read(room)),
            _ => is_unrestricted,
        },
        Operation::Join { ref room } => {
            matches!(resolve(model, actor, &room.shown), Resolution::Room(room) if has(Permission::Read(room)))
        }
        Operation::Create { room: ref name, or_find } => match resolve(model, actor, &name.shown) {
            Resolution::Room(room) => or_find && has(Permission::Post(room)),
            Resolution::Unused if or_find && (model.has_explicit_rooms || name.shown.starts_with('@')) => false,
            Resolution::Unused => has(Permission::CreatePublicRoom(&name.folded)),
            Resolution::Moved | Resolution::Ambiguous => false,
        },
        Operation::Gather { ref name, .. } => {
            has(Permission::CreatePrivateRoom(name.as_ref().map_or("", |name| &name.folded)))
        }
        Operation::Place { room, ref person, standing } => may_assign(model, actor, room, person, standing),
        Operation::Change { room, ref change } => {
            let is_in_scope = is_unrestricted || !matches!(change, RoomChange::Name(_));
            room != RoomId::LOBBY && is_in_scope && has(Permission::ManageRoom(room))
        }
        _ => false,
    }
}

fn posts_to(operation: &Operation<'_>) -> Option<RoomId> {
    match *operation {
        Operation::Presented { ref post, .. } => posts_to(post),
        Operation::Post { room, .. }
        | Operation::Notify { room, .. }
        | Operation::Report { room, .. }
        | Operation::Ping { room, .. }
        | Operation::ReserveFile { room, .. }
        | Operation::PostFile { room, .. } => Some(room),
        _ => None,
    }
}

/// Resolves a name, which is ambiguous if it may also lead to a renamed room, or to a private room of a former login. An
/// adopted bot also inherits the ambiguous names of its owner.
fn resolve(model: &Model, actor: Actor, name: &str) -> Resolution {
    let resolution = names::resolve(model, actor.account, &name.to_lowercase());
    let mut others = model.rooms.keys().filter(|room| resolution != Resolution::Room(**room));
    let is_ambiguous = others.any(|room| names::means(model, actor.credential, name, *room, actor.context))
        || matches!(actor.credential, Credential::Key(number) if model.former_logins.contains_key(&number))
        || (actor.account.is_some_and(|account| model.doubtful_names.contains(&(account, name.to_lowercase())))
            && tolerate(Tolerance::AdoptedBotName));
    if is_ambiguous { Resolution::Ambiguous } else { resolution }
}

fn may_amend(checker: &Checker, actor: Actor, user: &str, (room, seq): (RoomId, Seq), change: &Amendment<'_>) -> bool {
    let model = &checker.model;
    let has = |permission| actor.has(model, permission);
    let Some(message) = checker.timelines.get(&room).and_then(|it| it.messages.get(&seq)) else { return false };
    let is_own = actor.account.is_some()
        && (Author::from(actor).controls(message.author)
            || (*change == Amendment::Deleted && message.pingers == [actor.account]))
        && message.repeats.is_none()
        && message.posted_at > checker.trimmed;
    let is_old = |posted_ms: u64| actor.context.time_ms >= posted_ms.saturating_add(model.edit_window_ms);
    match change {
        Amendment::Deleted => {
            // A deletion includes all versions.
            let is_old = is_old(checker.timelines[&room].first_posted_ms(seq));
            has(Permission::Moderate(room)) || (is_own && has(Permission::DeleteOwn { room, is_old }))
        }
        Amendment::Text(_) => {
            let moderates = has(Permission::Moderate(room)) && model.account_named(user) == actor.account;
            has(Permission::Write(room)) && (moderates || (is_own && !is_old(message.item.time_ms)))
        }
        _ => has(Permission::Write(room)),
    }
}

fn may_assign(model: &Model, actor: Actor, id: RoomId, name: &Name, role: Option<RoomRole>) -> bool {
    let room = model.rooms.get(&id).filter(|room| matches!(room.kind, RoomKind::Public | RoomKind::Private));
    let Some((room, account)) = room.zip(model.account_named(&name.shown)) else { return false };
    let (before, has) = (room.roles.get(&account).copied(), |permission| actor.has(model, permission));
    if actor.account != Some(account) {
        let is_ordinary = before.max(role) < Some(RoomRole::Moderator);
        has(if is_ordinary { Permission::Moderate(id) } else { Permission::ManageRoom(id) })
    } else if role.is_some() {
        role < before && has(Permission::Moderate(id))
    } else {
        let lifts_mute = room.kind == RoomKind::Public && before == Some(RoomRole::Muted);
        let has_scope = model.key(actor.credential, actor.context).is_some_and(|key| key.scope == Scope::All);
        has_scope && !lifts_mute && has(Permission::Read(id))
    }
}

/// Checks a denied read or account change. One of the requests with its id must have lacked a permission, with one of the
/// connection's credentials, at some time since it was sent.
pub fn check_response(checker: &Checker, read: &Read) -> Result<&'static str, String> {
    let lacks_permission = |is_since_sent: bool, context: Context| {
        let was_permitted = |(sent, request): &(LogIndex, Request)| {
            let from = if is_since_sent { read.applied.0.min(*sent) } else { read.applied.0 };
            checker.models(from, read.applied.1).try_fold(true, |so_far, model| {
                let mut actors = read.credentials.iter().map(|it| Actor::new(model, *it, context));
                actors.try_fold(so_far, |so_far, actor| Some(permits_request(model, actor, request)? && so_far))
            })
        };
        let verdicts: Option<Vec<bool>> = read.requests.iter().map(was_permitted).collect();
        verdicts.filter(|it| !it.is_empty()).map(|it| it.contains(&false))
    };
    let strictest = Context { file_auth: read.context.file_auth.max(read.heard_auth), ..read.context };
    let Some(is_justified) = lacks_permission(true, strictest) else { return Ok("denials without a rule") };
    ensure!(is_justified, "a permitted request was denied");
    if lacks_permission(true, read.context) == Some(false) {
        tolerate(Tolerance::DeniedByAnotherFile);
    } else if lacks_permission(false, read.context) == Some(false) {
        tolerate(Tolerance::DeniedWhilePending);
    }
    Ok(match (&read.requests[..], &read.credentials[..]) {
        ([(_, Request::Account { .. })], [_]) => "denied account requests checked",
        ([_], [_]) => "denied reads checked",
        _ => "denials with several possible causes",
    })
}

/// Returns `None` if the model has no rule for the request.
fn permits_request(model: &Model, actor: Actor, request: &Request) -> Option<bool> {
    let has = |permission| actor.has(model, permission);
    let has_inbox = actor.account.is_some_and(|account| has(Permission::ReadInbox(account)));
    let may_read = |name| matches!(resolve(model, actor, name), Resolution::Room(room) if has(Permission::Read(room)));
    Some(match request {
        Request::Subscribe { room, .. }
        | Request::Who { room, .. }
        | Request::AlertSettings { room: Some(room), .. } => has(Permission::Read(*room)),
        Request::Messages { query, .. } => has(Permission::Read(query.room)),
        Request::CheckHistory { mark, .. } => has(Permission::Read(mark.room)),
        Request::Lookup { name, .. } => may_read(name),
        Request::Search { search, .. } | Request::SearchFiles { search, .. } => {
            search.room.as_deref().map_or(has(Permission::ListAlerts), may_read)
        }
        Request::Rooms { .. }
        | Request::ChangedRooms { .. }
        | Request::Alerts { .. }
        | Request::AlertChunks { .. }
        | Request::AlertSettings { .. } => has(Permission::ListAlerts),
        Request::Inbox { .. }
        | Request::EarlierInbox { .. }
        | Request::Unread { .. }
        | Request::Threads { .. }
        | Request::OwnRooms { .. } => has_inbox,
        Request::NotificationSettings { room, .. } => has_inbox && room.is_none_or(|room| has(Permission::Read(room))),
        Request::Users { .. } | Request::Profiles { .. } | Request::OwnFiles { .. } => actor.is_unrestricted(model),
        Request::Account { ask, .. } => permits_account_request(model, actor, ask)?,
        _ => return None,
    })
}

fn permits_account_request(model: &Model, actor: Actor, request: &AccountRequest) -> Option<bool> {
    let (administers, is_unrestricted) = (actor.has(model, Permission::Administer), actor.is_unrestricted(model));
    let manages = |name: &str| match name {
        "" => is_unrestricted,
        _ => administers || (is_unrestricted && model.account_named(name) == actor.account),
    };
    Some(match request {
        AccountRequest::Whoami | AccountRequest::Logout => {
            actor.account.is_some() && actor.bot.is_none() && actor.has(model, Permission::UseSession)
        }
        AccountRequest::Login { name, .. } => {
            model.account_named(name).is_none_or(|id| !model.accounts[&id].is_suspended)
        }
        AccountRequest::Password { .. } => {
            let key = model.key(actor.credential, actor.context);
            is_unrestricted && key.is_some_and(|key| !key.is_token || !model.accounts[&key.account].password.is_empty())
        }
        // The link is its credential.
        AccountRequest::Destinations(DestinationRequest::Take { .. }) => true,
        AccountRequest::AddKey(_) | AccountRequest::AddBot(_) | AccountRequest::Destinations(_) => is_unrestricted,
        AccountRequest::Keys { name } | AccountRequest::RemoveKey { name, .. } => manages(name),
        // These use the same error for a value that the servers' files or clocks rule out.
        AccountRequest::Administer(AdminRequest::Configure { .. } | AdminRequest::ResetTime { .. }) => return None,
        AccountRequest::Ownership(request) => ownership::permits(model, actor, request),
        AccountRequest::Identity(request) => identities::permits(model, actor, request)?,
        // The holder of a token could otherwise log in with the new password.
        AccountRequest::Administer(AdminRequest::Change {
            name,
            change: AccountChange::Password(_) | AccountChange::PasswordAndRevoke(_),
        }) => {
            let token = model.key(actor.credential, actor.context).filter(|key| key.is_token);
            administers && token.is_none_or(|token| Some(token.account) != model.account_named(name))
        }
        AccountRequest::Administer(_) => administers,
        _ => return None,
    })
}
