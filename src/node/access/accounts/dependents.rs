//! Describes an account's dependents. It names only the rooms that the caller may read, and a recipient only to its owner.

use super::Rejection;
use super::handlers::selected_keys;
use super::listings::room_names;
use crate::chat::accounts::Account;
use crate::chat::accounts::identities::{IdentityLink, LinkTrust};
use crate::chat::admission::fold_user;
use crate::chat::authorization::Permission;
use crate::chat::ownership::dependents::{Cause, Dependents, Entry, Subject};
use crate::limits;
use crate::model::{
    Dependent, DependentEffect, DependentKind, ErrorCode, NTFY_APP, OwnershipResponse, PlannedChange, Target,
    TokenState, list_accounts,
};
use crate::node::View;
use crate::types::ConnId;

/// Without `has_all_kinds`, the list has only the kinds of feature level 9.
pub(super) fn list(
    view: &View,
    conn: ConnId,
    account: &Account,
    change: PlannedChange,
    has_all_kinds: bool,
) -> Result<OwnershipResponse, ErrorCode> {
    let (state, is_own) = (&view.state, view.account_on(conn) == Some(account.id));
    let cause = match change {
        PlannedChange::None => Cause::None,
        PlannedChange::Suspend => Cause::Suspend { revokes: false },
        PlannedChange::SuspendAndRevoke => Cause::Suspend { revokes: true },
        PlannedChange::Delete => Cause::Delete,
        PlannedChange::RevokeAll => Cause::RevokeAll,
        PlannedChange::EndOtherAccess => {
            let login = view.key_of(conn).filter(|key| is_own && !state.accounts().is_token(key));
            Cause::RevokeOthers(login.ok_or(ErrorCode::NotPermitted)?)
        }
        PlannedChange::RevokeKey(which) => {
            Cause::Revoke(state.accounts().with_derived(account.id, selected_keys(view, account.id, &which)?))
        }
    };
    let mut warnings = Vec::from_iter(missing_link(view, account, &cause));
    // A former administrator need not learn what has become of those accounts.
    if has_all_kinds && view.authorize(conn, Permission::Administer).is_ok() {
        warnings.extend(sponsored_accounts(view, account, &cause));
    }
    let all =
        Dependents::of((state.access(), state.message_tables(), state.alerts(), state.destinations()), account, cause)
            .entries;
    let entries = all.iter().take(limits::OWNERSHIP_ENTRIES_MAX).map(|(&(kind, subject, effect), entry)| {
        let (mut rooms, private_rooms) = room_names(view, conn, entry.rooms.iter().copied());
        let others = rooms.split_off(rooms.len().min(limits::DEPENDENT_ROOMS_MAX)).len();
        let counted = [(others, "other room"), (private_rooms as usize, "private room")];
        let counted = counted.into_iter().filter(|(number, _)| *number > 0).map(|(number, noun)| count(number, noun));
        let places = Vec::from_iter(rooms.iter().cloned().chain(counted));
        let (id, what) = describe(view, (kind, subject), entry, (account, is_own));
        let link = if kind == DependentKind::OwnedRooms { "of" } else { "in" };
        let subject = match &places[..] {
            [] => what,
            [only] => format!("{what} {link} {only}"),
            [first @ .., last] => format!("{what} {link} {} and {last}", first.join(", ")),
        };
        let is_suspended = |key| state.accounts().token_state(key, view.now.wall_ms) == TokenState::Suspended;
        let consequence = if effect == DependentEffect::Exposed && entry.keys.iter().any(is_suspended) {
            "works again if it is restored, and its secret may have been copied; revoke it"
        } else {
            consequence(kind, effect)
        };
        Dependent { kind, effect, id, rooms, private_rooms, subject, consequence: consequence.into() }
    });
    let total = all.len() + warnings.len();
    let entries = Vec::from_iter(entries.chain(warnings).take(limits::OWNERSHIP_ENTRIES_MAX));
    Ok(OwnershipResponse::Dependents { omitted: (total - entries.len()) as u32, entries })
}

/// Explains why an account cannot be listed. An administrator is told what a deleted account of that name has left behind.
pub(super) fn explain_missing(view: &View, name: &str, code: ErrorCode) -> Rejection {
    let folded = fold_user(name).ok().filter(|_| code == ErrorCode::NoSuchAccount);
    let sponsored = folded.map(|name| view.state.accounts().sponsored_by(&name.folded)).unwrap_or_default();
    if sponsored.is_empty() {
        return code.into();
    }
    let names =
        list_accounts(sponsored.iter().map(|account| format!("{} ({})", account.name.shown, account.rank.name())));
    Rejection(code, format!("{code}; a deleted account of that name has given access to these accounts: {names}"))
}

fn without_rooms(
    kind: DependentKind,
    effect: DependentEffect,
    id: String,
    subject: String,
    consequence: &str,
) -> Dependent {
    Dependent { kind, effect, id, rooms: Vec::new(), private_rooms: 0, subject, consequence: consequence.into() }
}

/// Warns that a suspension cannot recognize the user of an account that is not linked.
fn missing_link(view: &View, account: &Account, cause: &Cause) -> Option<Dependent> {
    let is_person = !account.is_integration() && !view.state.accounts().is_emergency(account.id);
    let is_unknown = view.config.oidc().is_some() && view.state.accounts().identities().of(account.id).is_none();
    (matches!(cause, Cause::Suspend { .. }) && is_person && is_unknown).then(|| {
        let subject = "single sign-on under another name".to_string();
        let consequence = "not blocked, because the account is not linked; remove the user at the provider too";
        without_rooms(DependentKind::IdentityLink, DependentEffect::Exposed, String::new(), subject, consequence)
    })
}

/// Lists the accounts to which the user, or a thief of all their keys, may still have access.
fn sponsored_accounts(view: &View, sponsor: &Account, cause: &Cause) -> Vec<Dependent> {
    let (kind, accounts) = (DependentKind::SponsoredAccount, view.state.accounts());
    let effect = match cause {
        Cause::None => DependentEffect::Kept,
        Cause::Suspend { .. } | Cause::Delete | Cause::RevokeAll => DependentEffect::Exposed,
        Cause::RevokeOthers(_) | Cause::Revoke(_) => return Vec::new(),
    };
    let describe = |account: &Account| {
        let (name, role) = (account.name.shown.to_string(), account.rank.name());
        let link = if accounts.identities().of(account.id).is_some() { ", single sign-on" } else { "" };
        let state = if account.is_suspended { ", suspended" } else { "" };
        let subject = format!("access given to {name} ({role}{link}{state})");
        let is_dormant = account.is_suspended && effect != DependentEffect::Kept;
        without_rooms(
            kind,
            effect,
            name,
            subject,
            if is_dormant { "works again if it is restored" } else { consequence(kind, effect) },
        )
    };
    accounts.sponsored_by(&sponsor.name.folded).into_iter().map(describe).collect()
}

fn count(number: usize, noun: &str) -> String {
    format!("{number} {noun}{}", if number == 1 { "" } else { "s" })
}

/// Returns the id of an entry, and what it is.
fn describe(
    view: &View,
    (kind, subject): (DependentKind, Subject),
    entry: &Entry,
    (account, is_own): (&Account, bool),
) -> (String, String) {
    let bot = entry.bot.as_ref().map_or("", |name| &name.shown);
    let (id, label) = match subject {
        Subject::All
            if kind == DependentKind::IdentityLink
                && let Some(link) = view.state.accounts().identities().of(account.id) =>
        {
            (link.id.subject.to_string(), Some(describe_link(link)))
        }
        Subject::All => Default::default(),
        Subject::Key(_) if kind == DependentKind::Bot => (bot.to_string(), None),
        Subject::Key(id) => (id.short(), view.state.accounts().key(&id).map(|key| key.label.to_string())),
        Subject::Destination(id) => {
            let label = view.state.destinations().get(id).map(|destination| match &destination.target {
                Target::Endpoint { name, recipient } if is_own && !recipient.is_empty() => {
                    format!("{name}: {recipient}")
                }
                Target::Endpoint { name, .. } => name.clone(),
                Target::Push(push) => format!("Web Push: {}", push.label),
                Target::NtfyApp(_) => NTFY_APP.to_string(),
            });
            (id.to_string(), label)
        }
    };
    let label = label.unwrap_or_default();
    let what = match kind {
        DependentKind::OnCall if entry.rooms.iter().any(|room| view.state.alerts().rotation(*room).is_some()) => {
            "on call or in the rotation".into()
        }
        DependentKind::OnCall => "on call".into(),
        DependentKind::Escalation => "escalation steps".into(),
        DependentKind::TakenAlerts => count(entry.count, "taken alert"),
        DependentKind::OwnedRooms => "the only owner".into(),
        DependentKind::Monitors => format!("the only sender of {}", count(entry.count, "monitor")),
        DependentKind::Administration => "the only administrator".into(),
        DependentKind::Destination => format!("the destination {id} ({label})"),
        DependentKind::Logins => count(entry.count, "login"),
        DependentKind::Invitations => count(entry.count, "open invitation"),
        DependentKind::ResetLink => "a password reset link".into(),
        DependentKind::IssuedResetLinks => count(entry.count, "reset link") + " for others",
        DependentKind::Reminders => count(entry.count, "reminder"),
        DependentKind::Bot => format!("{} of the personal bot {bot}", count(entry.count, "token")),
        DependentKind::TeamToken => format!("the token {id} of the team integration {bot}"),
        DependentKind::Token => format!("the token {id} ({label})"),
        DependentKind::IdentityLink => format!("single sign-on as the subject {id} ({label})"),
        DependentKind::SponsoredAccount => count(entry.count, "account"),
    };
    (id, what)
}

fn describe_link(IdentityLink { id, trust, details, .. }: &IdentityLink) -> String {
    match trust {
        LinkTrust::Confirmed | LinkTrust::PasswordOnly if details.is_refused => format!("{}, refused", id.issuer),
        LinkTrust::Confirmed => id.issuer.to_string(),
        LinkTrust::PasswordOnly => format!("{}, unconfirmed", id.issuer),
        LinkTrust::Blocked => format!("{}, blocked", id.issuer),
    }
}

/// Returns a text that is as true in a preview as after the change.
fn consequence(kind: DependentKind, effect: DependentEffect) -> &'static str {
    use DependentKind::{Bot, Destination, Escalation, Logins, OnCall, OwnedRooms, TeamToken, Token};
    match (effect, kind) {
        (DependentEffect::Kept, _) => "",
        (_, DependentKind::Monitors) => "no ping is accepted until another sender is allowed",
        (_, DependentKind::Administration) => "only an operator can appoint another, with syncnetctl on a server",
        (DependentEffect::Disabled, OnCall | Escalation) => "skipped",
        (DependentEffect::Disabled, OwnedRooms) => "left without an active owner",
        (DependentEffect::Disabled, Bot) => "disabled, so its posts are rejected",
        (DependentEffect::Disabled, DependentKind::IdentityLink) => "blocked until an operator confirms the link",
        (DependentEffect::Disabled, _) => "disabled",
        (DependentEffect::Ended, OwnedRooms) => "a private room passes to another member, or is deleted if it has none",
        (DependentEffect::Ended, OnCall | Escalation | Destination) => "removed",
        (DependentEffect::Ended, Bot | TeamToken) => "revoked, so its posts are rejected",
        (DependentEffect::Ended, Logins | Token) => "revoked",
        (DependentEffect::Ended, DependentKind::IdentityLink) => {
            "ended, but that user can get a new account until you remove them at the provider"
        }
        (DependentEffect::Ended, _) => "ended",
        (DependentEffect::Exposed, DependentKind::IdentityLink) => {
            "keeps working; if that is another person's subject, an operator must run `syncnetctl user unlink`"
        }
        (DependentEffect::Exposed, DependentKind::SponsoredAccount) => "keeps working",
        (DependentEffect::Exposed, _) => "keeps posting, but its secret may have been copied; rotate or revoke it",
        (DependentEffect::Released, _) => "released",
        (DependentEffect::Unreachable, _) => "no destination is left to receive pages",
    }
}
