//! The one list of what acts for an account or depends on it, and of what a change does to each entry. Previews show it, and
//! `apply` acts on it.

use std::collections::{BTreeMap, BTreeSet};

use crate::chat::access::Access;
use crate::chat::accounts::identities::LinkTrust;
use crate::chat::accounts::{Account, Issuer};
use crate::chat::actor::KeyId;
use crate::chat::alerts::Alerts;
use crate::chat::delivery::{Destination, Destinations};
use crate::chat::messages::Messages;
use crate::model::DependentEffect::{self, Disabled, Ended, Exposed, Kept, Released, Unreachable};
use crate::model::{AccountRole, DependentKind, DestinationId, Name, RoomRole};
use crate::types::{AccountId, RoomId};

/// A change that ends some of an account's access.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Cause {
    None,
    Suspend {
        revokes: bool,
    },
    Delete,
    RevokeAll,
    /// Revokes all keys but this one.
    RevokeOthers(KeyId),
    /// Revokes these keys, which must include the tokens derived from them.
    Revoke(Vec<KeyId>),
}

impl Cause {
    pub fn is_departure(&self) -> bool {
        matches!(self, Cause::Suspend { .. } | Cause::Delete)
    }

    /// Returns the effect on a key and on what ends with it. `None` stands for a login that has logged out.
    fn on_key(&self, key: Option<KeyId>) -> DependentEffect {
        match self {
            Cause::Suspend { revokes: false } => Disabled,
            Cause::Suspend { revokes: true } | Cause::Delete | Cause::RevokeAll => Ended,
            Cause::RevokeOthers(own) if key != Some(*own) => Ended,
            Cause::Revoke(keys) if key.is_some_and(|key| keys.contains(&key)) => Ended,
            Cause::None | Cause::RevokeOthers(_) | Cause::Revoke(_) => Kept,
        }
    }

    /// Like `on_key`, for what a restored account does not get back.
    fn on_issued(&self, key: Option<KeyId>) -> DependentEffect {
        if self.on_key(key) == Kept { Kept } else { Ended }
    }

    /// Returns the effect on a team token that was received with a key, or else adopted.
    fn on_team_token(&self, key: Option<KeyId>) -> DependentEffect {
        match self {
            Cause::Suspend { revokes: true } | Cause::RevokeAll => Ended,
            _ if self.is_departure() || (key.is_some() && self.on_key(key) == Ended) => Exposed,
            _ => Kept,
        }
    }

    fn on_link(&self, trust: LinkTrust) -> DependentEffect {
        match self {
            Cause::Delete => Ended,
            _ if self.on_key(None) != Ended => Kept,
            _ if trust == LinkTrust::PasswordOnly => Disabled,
            // A thief may have created the link under the user's name, or may have a session at the provider.
            _ if trust == LinkTrust::Confirmed && !self.is_departure() => Exposed,
            _ => Kept,
        }
    }

    fn on_role(&self) -> DependentEffect {
        match self {
            Cause::Suspend { .. } => Disabled,
            Cause::Delete => Ended,
            _ => Kept,
        }
    }
}

/// Tells the entries of one kind apart.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Subject {
    All,
    /// A token's id, or a personal bot's id as an author.
    Key(KeyId),
    Destination(DestinationId),
}

#[derive(Debug, Default)]
pub(crate) struct Entry {
    pub count: usize,
    pub keys: Vec<KeyId>,
    pub rooms: BTreeSet<RoomId>,
    pub bot: Option<Name>,
}

pub(crate) struct Dependents {
    /// The account before the change.
    pub account: Account,
    pub cause: Cause,
    /// With a cause, only the entries that it affects.
    pub entries: BTreeMap<(DependentKind, Subject, DependentEffect), Entry>,
    /// The expired keys that the change revokes. They no longer act, so they have no entry.
    pub expired_keys: Vec<KeyId>,
}

impl Dependents {
    pub fn of(
        (access, messages, alerts, destinations): (Access<'_>, &Messages, &Alerts, &Destinations),
        account: &Account,
        cause: Cause,
    ) -> Dependents {
        let mut list =
            Dependents { account: account.clone(), cause, entries: BTreeMap::new(), expired_keys: Vec::new() };
        list.add_keys(access, alerts);
        list.add_issued(access, messages);
        if let Some(link) = access.accounts.identities().of(account.id) {
            list.add(DependentKind::IdentityLink, Subject::All, list.cause.on_link(link.trust));
        }
        let loses_destinations = list.add_destinations(destinations);
        list.add_duties(access, alerts, loses_destinations);
        list.entries.retain(|(.., effect), _| *effect != Kept || list.cause == Cause::None);
        list
    }

    /// Returns the keys that the change revokes, including the team's.
    pub fn ended_keys(&self) -> impl Iterator<Item = KeyId> {
        self.entries.iter().filter(|((.., effect), _)| *effect == Ended).flat_map(|(_, it)| &it.keys).copied()
    }

    fn add(&mut self, kind: DependentKind, subject: Subject, effect: DependentEffect) -> &mut Entry {
        let entry = self.entries.entry((kind, subject, effect)).or_default();
        entry.count += 1;
        entry
    }

    fn add_keys(&mut self, access @ Access { env, accounts, .. }: Access<'_>, alerts: &Alerts) {
        let account = self.account.id;
        let own = accounts.keys_of(account).map(|(id, _)| (*id, self.cause.on_key(Some(*id))));
        let received = accounts.team_tokens().filter(|(_, token)| token.recipient.iter().any(|it| it.0 == account));
        let received = received.map(|(id, token)| match self.cause.on_team_token(token.key) {
            Exposed if accounts.is_rotated(id) => (*id, Kept),
            effect => (*id, effect),
        });
        let keys = Vec::from_iter(own.chain(received));
        let used = alerts.rooms_of_bots(&keys.iter().filter_map(|(id, _)| accounts.author_of_token(id)).collect());
        for (id, effect) in keys {
            let Some(key) = accounts.key(&id).filter(|key| !key.is_expired(env.clock.time_ms)) else {
                self.expired_keys.extend((effect == Ended).then_some(id));
                continue;
            };
            let author = accounts.author_of_token(&id).map(|(author, _)| author);
            let entry = match author {
                _ if accounts.team_token(&id).is_some() => self.add(DependentKind::TeamToken, Subject::Key(id), effect),
                Some(author) => self.add(DependentKind::Bot, Subject::Key(author), effect),
                None if accounts.is_token(&id) => self.add(DependentKind::Token, Subject::Key(id), effect),
                None => self.add(DependentKind::Logins, Subject::All, effect),
            };
            let used = author.and_then(|author| used.get(&author)).filter(|_| key.reach.rooms.is_empty());
            let rooms = accounts.pins(&id).flatten().chain(used.into_iter().flatten().copied());
            entry.rooms.extend(rooms.filter(|room| is_member(access, key.account, *room)));
            entry.keys.push(id);
            entry.bot = accounts.bot(&id).cloned();
        }
    }

    fn add_issued(&mut self, Access { env, accounts, .. }: Access<'_>, messages: &Messages) {
        let (account, now_ms) = (self.account.id, env.clock.time_ms);
        let ends_all = self.cause.is_departure() || self.cause == Cause::RevokeAll;
        let key_of = |issuer| if let Issuer::Account(it, key) = issuer { (it == account).then_some(key) } else { None };
        for (code, _) in accounts.invitations().filter(|(_, invitation)| invitation.expires_ms > now_ms) {
            // An invitation without a recorded issuer ends with any administrator.
            let is_unknown = accounts.issuer(code).is_none() && self.account.rank == AccountRole::Administrator;
            let key = accounts.issuer(code).and_then(key_of);
            if key.is_some() || (is_unknown && ends_all) {
                self.add(DependentKind::Invitations, Subject::All, self.cause.on_issued(key));
            }
        }
        for (user, link) in accounts.reset_links(now_ms) {
            if user == account {
                let effect = self.cause.on_issued(None).max(self.cause.on_issued(key_of(link.issuer)));
                self.add(DependentKind::ResetLink, Subject::All, effect);
            } else if let key @ Some(_) = key_of(link.issuer) {
                self.add(DependentKind::IssuedResetLinks, Subject::All, self.cause.on_issued(key));
            }
        }
        for (room, token) in messages.reminders_of(account) {
            let effect = if token.is_some() || ends_all { self.cause.on_issued(token) } else { Kept };
            self.add(DependentKind::Reminders, Subject::All, effect).rooms.insert(room);
        }
    }

    /// Returns whether the account loses its last destination.
    fn add_destinations(&mut self, destinations: &Destinations) -> bool {
        let mut effects = BTreeSet::new();
        for (id, destination @ Destination { key, progress, .. }) in destinations.of(self.account.id) {
            let ends_with_token = destination.app_token().is_some_and(|it| self.cause.on_key(Some(it)) == Ended);
            let effect = if ends_with_token { Ended } else { self.cause.on_key(*key) };
            self.add(DependentKind::Destination, Subject::Destination(id), effect);
            effects.extend((!progress.status.is_expired).then_some(effect));
        }
        effects == BTreeSet::from([Ended])
    }

    fn add_duties(&mut self, access: Access<'_>, alerts: &Alerts, loses_destinations: bool) {
        let (account, on_role) = (self.account.id, self.cause.on_role());
        let effect = if on_role == Kept && loses_destinations { Unreachable } else { on_role };
        let on_call = alerts.rooms_on_call(account).map(|room| (DependentKind::OnCall, room));
        let steps = alerts.rooms_escalating_to(account).map(|room| (DependentKind::Escalation, room));
        // A leaver may have been removed from a room first, and their place must still pass to the successor.
        let is_departure = self.cause.is_departure();
        for (kind, room) in on_call.chain(steps).filter(|(_, room)| is_departure || is_member(access, account, *room)) {
            self.add(kind, Subject::All, effect).rooms.insert(room);
        }
        // A revocation keeps the rest, which takes longest to find.
        if !is_departure && self.cause != Cause::None {
            return;
        }
        for ((room, _), _) in alerts.taken(None).filter(|(_, assignee)| *assignee == account) {
            let effect = if on_role == Kept { Kept } else { Released };
            self.add(DependentKind::TakenAlerts, Subject::All, effect).rooms.insert(room);
        }
        for room in alerts.monitors_limited_to(access.accounts, account) {
            self.add(DependentKind::Monitors, Subject::All, on_role).rooms.insert(room);
        }
        if access.accounts.is_last_administrator(account) {
            self.add(DependentKind::Administration, Subject::All, on_role);
        }
        let is_other_owner =
            |(user, role)| role == RoomRole::Owner && user != account && access.accounts.is_active_user(user);
        for room in access.rooms.after(RoomId(0)) {
            let group = room.group.as_deref().filter(|group| group.role(account) == Some(RoomRole::Owner));
            if room.is_changeable() && group.is_some_and(|group| !group.roles().any(is_other_owner)) {
                self.add(DependentKind::OwnedRooms, Subject::All, on_role).rooms.insert(room.id);
            }
        }
    }
}

/// Returns whether a room exists and admits an account, which may be suspended.
fn is_member(access: Access<'_>, account: AccountId, room: RoomId) -> bool {
    access.rooms.get(room).is_some_and(|it| !access.rooms.excludes(room, account) || access.can_read(account, it))
}
