//! The reference model: accounts, credentials, rooms, roles, and what each principal is permitted to do.
//!
//! The model is based on the manual and uses nothing from the library except plain value types. To add a permission,
//! add a variant to [`Permission`] and an arm to [`Model::permits`], and require it in `operations`, `credentials` or
//! `reads`.

use std::collections::{BTreeMap, BTreeSet};

use syncnet::model::{AccountRole, AuthMode, NotificationLevel, RoomRole, Scope};
use syncnet::types::{AccountId, FileId, LogIndex, RoomId};

use super::destinations::Destination;
use super::files::File;
use super::links::LinkStart;
use super::monitors::Monitor;
use crate::sim::tolerances::{Tolerance, tolerate};

/// Identifies a key in the workload's key pool. The key's secret is this byte repeated 32 times.
pub type KeyNumber = u8;

/// A credential that a client has presented.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Credential {
    /// No credential, on an interface that allows guests.
    Anonymous,
    /// A key that identifies a guest unless it belongs to an account.
    Key(KeyNumber),
    /// A key presented over HTTP, where it must belong to an account.
    Bearer(KeyNumber),
    ClusterToken,
    Operator,
    /// The cluster secret, proved on the operator channel. The client also holds `Operator`.
    SecretProof,
    /// A wrong token, or a missing token where one is required.
    Invalid,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Permission<'a> {
    UseSession,
    Read(RoomId),
    Write(RoomId),
    /// Post a message or a file. This is all that a bot can do in a room.
    Post(RoomId),
    /// Delete a message of one's own account, which `is_old` if it is beyond the edit window.
    DeleteOwn {
        room: RoomId,
        is_old: bool,
    },
    /// List the open alerts. Each also requires `Read`.
    ListAlerts,
    /// Edit or delete other users' messages, and mute, remove or ban members.
    Moderate(RoomId),
    /// Rename, archive or delete the room, and assign any role.
    ManageRoom(RoomId),
    CreatePublicRoom(&'a str),
    CreatePrivateRoom(&'a str),
    /// Change the account's password and notification levels, and list, issue or revoke its keys.
    ManageAccount(AccountId),
    /// Read the account's inbox and notification settings. Each item also requires `Read`.
    ReadInbox(AccountId),
    Administer,
}

/// Where and when a permission is evaluated.
#[derive(Clone, Copy, Debug)]
pub struct Context {
    /// The `auth` setting in the configuration file of the server that handles the request.
    pub file_auth: AuthMode,
    pub time_ms: u64,
}

#[derive(Clone, Debug, PartialEq)]
pub struct Account {
    pub name: String,
    /// The password, or an empty string if the account has none.
    pub password: String,
    pub rank: AccountRole,
    pub is_suspended: bool,
}

#[derive(Clone, Debug, PartialEq)]
pub struct Key {
    pub account: AccountId,
    pub scope: Scope,
    /// The room names that the key is restricted to. Each maps to a room id once the name has been resolved (pinned).
    /// If the map is empty, the key is valid for all rooms.
    pub rooms: BTreeMap<String, Option<RoomId>>,
    /// The expiry timestamp, or `u64::MAX` if the key never expires.
    pub expires_ms: u64,
    pub is_token: bool,
    /// The token that issued this key. Revoking the parent also revokes this key.
    pub parent: Option<KeyNumber>,
    /// The user name of a token of scope `post`.
    pub bot: Option<String>,
    /// The user who has received a team token.
    pub recipient: Option<AccountId>,
}

impl Key {
    pub fn login(account: AccountId) -> Key {
        let (parent, bot, recipient) = (None, None, None);
        Key {
            account,
            scope: Scope::All,
            rooms: [].into(),
            expires_ms: u64::MAX,
            is_token: false,
            parent,
            bot,
            recipient,
        }
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum RoomKind {
    Public,
    Private,
    Direct,
    Audit,
    Health,
}

#[derive(Clone, Debug, PartialEq)]
pub struct Room {
    pub name: String,
    pub kind: RoomKind,
    pub is_archived: bool,
    pub roles: BTreeMap<AccountId, RoomRole>,
    /// Members for whom the room's current name was introduced by another user, through an invitation or a rename, and
    /// who have not posted in the room since.
    pub unconfirmed: BTreeSet<AccountId>,
    /// Accounts that have posted in the room.
    pub users: BTreeSet<AccountId>,
    pub former_names: Vec<String>,
}

impl Room {
    pub fn new(name: &str, kind: RoomKind) -> Room {
        Room {
            name: name.to_lowercase(),
            kind,
            is_archived: false,
            roles: [].into(),
            unconfirmed: [].into(),
            users: [].into(),
            former_names: Vec::new(),
        }
    }

    pub fn has_member(&self, account: AccountId) -> bool {
        self.roles.get(&account) > Some(&RoomRole::Banned)
    }
}

#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Invitation {
    /// `None` for an operator.
    pub issuer: Option<(AccountId, KeyNumber)>,
    pub uses: u32,
    pub expires_ms: u64,
}

impl Invitation {
    /// Creates one that expires no later than its issuer's key.
    pub fn new(model: &Model, issuer: Credential, uses: u32, expires_ms: u64) -> Invitation {
        let key = if let Credential::Key(number) = issuer { model.keys.get_key_value(&number) } else { None };
        let expires_ms = key.map_or(expires_ms, |(_, key)| expires_ms.min(key.expires_ms));
        Invitation { issuer: key.map(|(number, key)| (key.account, *number)), uses, expires_ms }
    }
}

/// The state at one log position.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Model {
    /// The `auth` setting in the replicated state.
    pub auth: AuthMode,
    /// Whether `auth` is recorded in the log, after which only administrators change it.
    pub is_auth_recorded: bool,
    /// Whether sending may not create rooms.
    pub has_explicit_rooms: bool,
    /// Whether rooms have ever been ordered by their homes.
    pub has_had_homes: bool,
    pub edit_window_ms: u64,
    pub accounts: BTreeMap<AccountId, Account>,
    /// The names of deleted accounts, in lowercase.
    pub deleted_names: BTreeSet<String>,
    /// When each former administrator last lost the role.
    pub demoted_at: BTreeMap<AccountId, LogIndex>,
    pub level_9_at: Option<LogIndex>,
    pub has_level_10: bool,
    pub keys: BTreeMap<KeyNumber, Key>,
    /// Keys that must never belong to an account again, oldest first.
    pub revoked: Vec<KeyNumber>,
    pub revoked_tokens: BTreeSet<KeyNumber>,
    pub rotated_tokens: BTreeSet<KeyNumber>,
    /// For each removed login key, the account that it belonged to and a copy of that account's `private_names` at the
    /// time of removal.
    pub former_logins: BTreeMap<KeyNumber, (AccountId, BTreeMap<String, RoomId>)>,
    pub invitations: BTreeMap<String, Invitation>,
    /// The code of each account's reset link, which depends on its issuer as an invitation does.
    pub reset_links: BTreeMap<AccountId, (String, Invitation)>,
    /// The code of each account's pairing.
    pub pairings: BTreeMap<AccountId, (String, Invitation)>,
    /// The subject of each linked account, and the time of its last sign-on.
    pub identities: BTreeMap<AccountId, (String, Option<u64>)>,
    /// The accounts that a user of another name has linked with their password, and whether a revocation has followed.
    pub unconfirmed_links: BTreeMap<AccountId, bool>,
    /// What each account had when it got its link at feature level 10.
    pub link_starts: BTreeMap<AccountId, LinkStart>,
    /// When each key was added, as Unix time in milliseconds.
    pub key_times: BTreeMap<KeyNumber, u64>,
    /// When each suspended account was suspended.
    pub suspended_at: BTreeMap<AccountId, LogIndex>,
    /// The linked accounts whose latest sign-on was refused.
    pub refused: BTreeSet<AccountId>,
    pub has_passwords_off: bool,
    pub emergency_accounts: BTreeSet<AccountId>,
    /// The administrator who has added each account and may know its password.
    pub added_by: BTreeMap<AccountId, AccountId>,
    /// The accounts that are team integrations, each with its first token, which identifies it as an author.
    pub integrations: BTreeMap<AccountId, Credential>,
    pub rooms: BTreeMap<RoomId, Room>,
    /// Rooms in the order in which they were created or renamed. If a room appears more than once, only its last entry
    /// is used.
    pub naming_order: Vec<RoomId>,
    /// For each account and room name, the private room that the name refers to or last referred to.
    pub private_names: BTreeMap<(AccountId, String), RoomId>,
    /// Former names of public rooms. An invitation to a private room with such a name does not make the name refer to
    /// the private room.
    pub former_public_names: BTreeSet<String>,
    /// The names that an adopted bot has inherited from an owner for whom they may have been ambiguous.
    pub doubtful_names: BTreeSet<(AccountId, String)>,
    pub levels: BTreeMap<(AccountId, RoomId), NotificationLevel>,
    pub stars: BTreeSet<(AccountId, RoomId)>,
    /// The accounts that have chosen to follow a thread of the room, or have posted a message by changing its settings.
    pub thread_followers: BTreeSet<(AccountId, RoomId)>,
    /// The rooms in which each key has posted as a guest. If it logs in, its account follows those threads.
    pub guest_posts: BTreeSet<(KeyNumber, RoomId)>,
    /// The delay and the users of each room's escalation.
    pub escalations: BTreeMap<RoomId, (u64, Vec<AccountId>)>,
    pub on_call: BTreeMap<RoomId, Vec<AccountId>>,
    pub monitors: BTreeMap<RoomId, Monitor>,
    /// The names and accounts of all who have pinged a room's monitor.
    pub pingers: BTreeSet<(RoomId, String, Option<AccountId>)>,
    pub destinations: BTreeMap<u64, Destination>,
    pub last_destination: u64,
    /// Every file that was reserved and not cancelled.
    pub files: BTreeMap<FileId, File>,
}

impl Model {
    /// Returns true if `credential` has `permission`. This is the model's authorization table.
    pub fn permits(&self, credential: Credential, permission: Permission<'_>, context: Context) -> bool {
        let key = self.key(credential, context);
        let Some(scope) = self.scope(credential, context) else { return false };
        let has_full_access = key.is_some_and(|key| key.scope == Scope::All && key.rooms.is_empty());
        let has_role = |room, least| self.role(credential, room, context) >= Some(least);
        let may_create = |name: &str| key.is_none_or(|key| key.rooms.is_empty() || key.rooms.get(name) == Some(&None));
        let writes = scope >= Scope::Write;
        match permission {
            Permission::UseSession => true,
            _ if key.is_some_and(|key| key.bot.is_some()) && !matches!(permission, Permission::Post(_)) => false,
            Permission::ListAlerts => true,
            Permission::Read(room) => has_role(room, RoomRole::Muted),
            Permission::Write(room) | Permission::Post(room) => {
                writes && has_role(room, RoomRole::Member) && !self.rooms[&room].is_archived
            }
            Permission::DeleteOwn { room, is_old } => {
                key.is_some() && writes && (scope == Scope::All || !is_old) && has_role(room, RoomRole::Muted)
            }
            Permission::Moderate(room) => scope == Scope::All && has_role(room, RoomRole::Moderator),
            Permission::ManageRoom(room) => scope == Scope::All && has_role(room, RoomRole::Owner),
            Permission::CreatePublicRoom(name) => writes && may_create(name),
            Permission::CreatePrivateRoom(name) => writes && key.is_some() && may_create(name),
            Permission::ManageAccount(account) => has_full_access && key.is_some_and(|key| key.account == account),
            Permission::ReadInbox(account) => key.is_some_and(|key| key.account == account),
            Permission::Administer => match key {
                Some(key) => has_full_access && self.accounts[&key.account].rank == AccountRole::Administrator,
                None => credential == Credential::Operator,
            },
        }
    }

    /// Returns an error unless `credential` has `permission`.
    pub fn require(&self, credential: Credential, permission: Permission<'_>, context: Context) -> Result<(), String> {
        ensure!(self.permits(credential, permission, context), "{credential:?} lacks {permission:?} in {context:?}");
        Ok(())
    }

    pub fn effective_auth(&self, context: Context) -> AuthMode {
        self.auth.max(context.file_auth)
    }

    /// Returns the account key that the credential refers to, unless the key has expired.
    pub fn key(&self, credential: Credential, context: Context) -> Option<&Key> {
        let (Credential::Key(number) | Credential::Bearer(number)) = credential else { return None };
        self.keys.get(&number).filter(|key| context.time_ms < key.expires_ms)
    }

    pub fn account_named(&self, name: &str) -> Option<AccountId> {
        let name = name.to_lowercase();
        self.accounts.iter().find(|(_, account)| account.name == name).map(|(id, _)| *id)
    }

    pub fn is_active_administrator(&self, id: AccountId) -> bool {
        self.accounts.get(&id).is_some_and(|it| it.rank == AccountRole::Administrator && !it.is_suspended)
    }

    /// Returns whether a login of the account could read the room.
    pub fn is_reader(&self, id: AccountId, room: RoomId) -> bool {
        let Some((account, room)) = self.accounts.get(&id).zip(self.rooms.get(&room)) else { return false };
        let is_administrator = account.rank == AccountRole::Administrator;
        !account.is_suspended
            && !self.integrations.contains_key(&id)
            && match room.kind {
                RoomKind::Public => is_administrator || room.roles.get(&id) != Some(&RoomRole::Banned),
                RoomKind::Private | RoomKind::Direct => room.has_member(id),
                RoomKind::Audit | RoomKind::Health => is_administrator,
            }
    }

    fn scope(&self, credential: Credential, context: Context) -> Option<Scope> {
        if let Some(key) = self.key(credential, context) {
            return (!self.accounts[&key.account].is_suspended).then_some(key.scope);
        }
        match (credential, self.effective_auth(context)) {
            // A revoked or expired token does not fall back to guest access.
            (Credential::Key(number), _)
                if self.revoked_tokens.contains(&number) || self.keys.contains_key(&number) =>
            {
                None
            }
            (Credential::Operator, _) => Some(Scope::All),
            (Credential::ClusterToken, _) => Some(Scope::Write),
            (Credential::Bearer(_) | Credential::Invalid, _) | (_, AuthMode::Closed) => None,
            (_, AuthMode::Accounts) => Some(Scope::Read),
            (_, AuthMode::Open) => Some(Scope::Write),
        }
    }

    fn role(&self, credential: Credential, id: RoomId, context: Context) -> Option<RoomRole> {
        let (room, key) = (self.rooms.get(&id)?, self.key(credential, context));
        if key.is_some_and(|key| !key.rooms.is_empty() && !key.rooms.values().any(|pin| *pin == Some(id))) {
            return None;
        }
        let assigned = key.and_then(|key| room.roles.get(&key.account).copied());
        let is_administrator = key.is_some_and(|key| self.accounts[&key.account].rank == AccountRole::Administrator);
        match room.kind {
            RoomKind::Public if is_administrator => Some(RoomRole::Owner),
            RoomKind::Public => assigned.or(Some(RoomRole::Member)),
            RoomKind::Private | RoomKind::Direct => assigned,
            RoomKind::Audit | RoomKind::Health => {
                self.permits(credential, Permission::Administer, context).then_some(RoomRole::Muted)
            }
        }
    }

    /// Removes one of the account's keys and all tokens derived from it. A removed key can never be added again, unless
    /// it is a login key that was removed by logging out.
    pub fn remove_key(&mut self, account: AccountId, number: KeyNumber, is_logout: bool) {
        let Some(key) = self.keys.get(&number).filter(|key| key.account == account).cloned() else { return };
        self.keys.remove(&number);
        self.pairings.retain(|_, (_, pairing)| pairing.issuer != Some((account, number)));
        self.destinations.retain(|_, it| it.key.take_if(|it| *it == number).is_none() || (is_logout && !key.is_token));
        self.revoked.extend((key.is_token || !is_logout).then_some(number));
        if key.is_token {
            self.revoked_tokens.insert(number);
        } else {
            let names = self.private_names.iter().filter(|((owner, _), _)| *owner == account);
            self.former_logins
                .insert(number, (account, names.map(|((_, name), room)| (name.clone(), *room)).collect()));
        }
        while let Some((&child, _)) = self.keys.iter().find(|(_, key)| key.parent == Some(number)) {
            self.remove_key(account, child, false);
        }
    }

    /// Revokes the account's current and former keys, and the team tokens that it has received.
    pub fn revoke_all(&mut self, account: AccountId) {
        self.revoke_others(account, None);
        while let Some((&number, key)) = self.keys.iter().find(|(_, key)| key.recipient == Some(account)) {
            self.remove_key(key.account, number, false);
        }
    }

    /// Revokes the account's current and former keys other than `kept`, with all that they have created.
    pub fn revoke_others(&mut self, account: AccountId, kept: Option<KeyNumber>) {
        let owner_of = |key| self.keys.get(&key).map(|it| it.account).or(self.former_logins.get(&key).map(|it| it.0));
        let is_missed = |key| {
            let has_moved = owner_of(key).is_some_and(|owner| owner != account);
            !self.has_level_10 && kept.is_some() && has_moved && tolerate(Tolerance::InvitationOfMovedKey)
        };
        let remains = |it: &Invitation| {
            it.issuer.is_none_or(|(issuer, key)| issuer != account || Some(key) == kept || is_missed(key))
        };
        self.destinations.retain(|_, it| it.account != account || (kept.is_some() && it.key == kept));
        self.invitations.retain(|_, invitation| remains(invitation));
        self.reset_links.retain(|_, (_, link)| remains(link));
        self.pairings.remove(&account);
        self.unconfirmed_links.entry(account).and_modify(|is_revoked| *is_revoked = true);
        self.revoked.extend(self.former_logins.iter().filter(|(_, it)| it.0 == account).map(|(number, _)| *number));
        for number in (0..=KeyNumber::MAX).filter(|number| Some(*number) != kept) {
            self.remove_key(account, number, false);
        }
    }

    pub fn set_password(&mut self, account: AccountId, password: &str) {
        self.accounts.entry(account).and_modify(|account| account.password = password.to_string());
        self.reset_links.remove(&account);
    }

    pub fn suspend(&mut self, account: AccountId, is_suspended: bool) {
        self.accounts.entry(account).and_modify(|account| account.is_suspended = is_suspended);
        self.reset_links.retain(|other, _| *other != account || !is_suspended);
        self.pairings.retain(|other, _| *other != account || !is_suspended);
    }

    /// Ends the invitations and the reset links whose issuer could not create them now, other than by having logged out.
    /// Returns the number of each.
    pub fn end_grants(&mut self) -> [usize; 2] {
        let may_invite = |(account, key): (AccountId, KeyNumber)| {
            let account = self.accounts.get(&account).filter(|it| !it.is_suspended && !self.revoked.contains(&key));
            account.is_some_and(|it| it.rank == AccountRole::Administrator)
        };
        [
            self.invitations.extract_if(.., |_, invitation| !invitation.issuer.is_none_or(may_invite)).count(),
            self.reset_links.extract_if(.., |_, (_, link)| !link.issuer.is_none_or(may_invite)).count(),
        ]
    }

    pub fn delete_account(&mut self, account: AccountId) {
        self.deleted_names.extend(self.accounts.remove(&account).map(|it| it.name.to_lowercase()));
        self.integrations.remove(&account);
        self.identities.remove(&account);
        self.emergency_accounts.remove(&account);
        self.destinations.retain(|_, it| it.account != account);
        (0..=KeyNumber::MAX).for_each(|number| self.remove_key(account, number, false));
        self.private_names.retain(|(owner, _), _| *owner != account);
        for room in self.rooms.keys().copied().collect::<Vec<_>>() {
            self.assign(room, account, None);
        }
    }

    /// Sets or removes a role. A private room is deleted when its last member is removed. If a private room loses its
    /// last owner, the member with the highest role becomes the owner, with ties going to the oldest account.
    /// Integrations do not count as members here, and from feature level 9 suspended users come last.
    pub fn assign(&mut self, id: RoomId, account: AccountId, role: Option<RoomRole>) {
        let Some(room) = self.rooms.get_mut(&id) else { return };
        match role {
            Some(role) => room.roles.insert(account, role),
            None => room.roles.remove(&account),
        };
        let is_private = matches!(room.kind, RoomKind::Private | RoomKind::Direct);
        let people = room.roles.iter_mut().filter(|(member, _)| !self.integrations.contains_key(member));
        let is_active = |id| self.level_9_at.is_some() && self.accounts.get(&id).is_some_and(|it| !it.is_suspended);
        let members = people.filter(|(_, role)| **role > RoomRole::Banned);
        let highest = members.rev().max_by_key(|(id, role)| (**role == RoomRole::Owner, is_active(**id), **role));
        if is_private && highest.is_none() {
            self.rooms.remove(&id);
        } else if room.kind == RoomKind::Private
            && let Some((_, highest)) = highest
        {
            *highest = RoomRole::Owner;
        }
    }
}
