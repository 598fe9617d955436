//! Issuing and revoking keys, and pinning tokens to their rooms.

use super::super::accounts::{AccountKey, FormerKey};
use super::super::command::{Actor, KeyId, NewKey};
use super::super::grants::Grant;
use super::super::room::Room;
use super::super::shares::{Entry, Owner};
use super::{EventLocations, State};
use crate::config::Capacity;
use crate::limits;
use crate::model::{ErrorCode, Name, TokenScope};
use crate::types::{AccountId, FeatureLevel, LogIndex, RoomId};

impl State {
    /// Adds a key to an account. Returns whether the change should be written to the audit log.
    pub(super) fn add_key(
        &mut self,
        account: AccountId,
        key: &NewKey,
        actor: Actor,
        events: &mut EventLocations,
    ) -> Result<bool, ErrorCode> {
        self.accounts.get(account).ok_or(ErrorCode::NoSuchAccount)?;
        let mut key = key.clone();
        let issuer = if let Actor::Key(issuer) = actor { Some(issuer) } else { None };
        if self.is_hardened() {
            if let Some(issuer) = issuer.and_then(|issuer| self.accounts.key(&issuer)) {
                let expiries = [key.expires_ms, issuer.expires_ms].into_iter();
                key.expires_ms = expiries.filter(|expiry| *expiry != 0).min().unwrap_or(0);
            }
            if self.accounts.is_revoked(&key.id) {
                return Err(ErrorCode::KeyRevoked);
            }
            // The permissions of an existing key never change, even if the caller knows the password, because other
            // people may have a copy of the key.
            if self.accounts.bot(&key.id).is_some() {
                return Err(ErrorCode::HasAccount);
            }
            if let Some(old) = self.accounts.key(&key.id) {
                return match (old.account, &old.reach, old.expires_ms) == (account, &key.reach, key.expires_ms) {
                    true if issuer.is_some() => Ok(false),
                    true => self.accounts.add_key(account, &key, self.clock.time_ms).map(|_| true),
                    false => Err(ErrorCode::HasAccount),
                };
            }
            let valid = self.limited_keys(account).filter(|key| !key.is_expired(self.clock.time_ms));
            if issuer.is_some_and(|issuer| self.accounts.is_token(&issuer))
                && valid.count() >= self.capacity(Capacity::TokensPerAccount) - limits::KEYS_RESERVED
            {
                return Err(ErrorCode::TooManyKeys);
            }
            for name in &key.reach.rooms {
                self.rooms.resolve_for_account(Some(account), name)?;
            }
        }
        if self.level >= FeatureLevel::AGING && is_login(issuer, key.expires_ms, &key.reach) {
            if let Some(unused) = self.accounts.login_to_replace(account, |login| self.has_subscription(account, login))
            {
                self.remove_keys(account, &[unused], FormerKey::LoggedOut, events)?;
            }
        } else if self.accounts.key(&key.id).is_none()
            && self.limited_keys(account).count() >= self.capacity(Capacity::TokensPerAccount)
            && let Some(expired) = self.accounts.key_to_evict(account, self.clock.time_ms)?
        {
            self.remove_keys(account, &[expired], FormerKey::RevokedLogin, events)?;
        }
        let is_changed = self.accounts.add_key(account, &key, self.clock.time_ms)?;
        self.restrict_key(key.id, issuer);
        Ok(is_changed)
    }

    /// Returns the keys that count toward the limit at which a new one is rejected.
    fn limited_keys(&self, account: AccountId) -> impl Iterator<Item = &AccountKey> {
        let keys = self.accounts.keys_of(account);
        keys.filter(|(id, _)| self.level < FeatureLevel::AGING || self.accounts.is_token(id)).map(|(_, key)| key)
    }

    /// Adds a token of scope `post`. Returns false if it exists already.
    pub(super) fn add_bot(
        &mut self,
        account: AccountId,
        (key, name): (&NewKey, &Name),
        actor: Actor,
        events: &mut EventLocations,
    ) -> Result<bool, ErrorCode> {
        if self.level < FeatureLevel::BOTS {
            return Err(ErrorCode::NotYet);
        }
        let sibling = self.accounts.bots.token_of(&name.folded);
        if sibling.and_then(|id| self.accounts.key(&id)).is_some_and(|other| other.account != account) {
            return Err(ErrorCode::NameOwned);
        }
        // Clients match replacements by the exact spelling.
        let name = sibling.and_then(|id| self.accounts.bot(&id)).unwrap_or(name).clone();
        if let Some(old) = self.accounts.key(&key.id) {
            let is_same = self.accounts.bot(&key.id) == Some(&name) && old.reach == key.reach;
            return if is_same { Ok(false) } else { Err(ErrorCode::HasAccount) };
        }
        self.add_key(account, key, actor, events)?;
        // The key may have had sessions as a guest.
        self.drop_sessions_of(&[key.id]);
        self.accounts.bots.insert(key.id, name);
        Ok(true)
    }

    /// Removes `keys` from an account, along with the tokens derived from them. Returns false if none of the keys
    /// belongs to the account.
    pub(super) fn remove_keys(
        &mut self,
        account: AccountId,
        keys: &[KeyId],
        login_kind: FormerKey,
        events: &mut EventLocations,
    ) -> Result<bool, ErrorCode> {
        let name = self.accounts.get(account).ok_or(ErrorCode::NoSuchAccount)?.name.folded.clone();
        let is_owned = |key: &KeyId| self.accounts.key(key).is_some_and(|key| key.account == account);
        let revoked = self.accounts.with_derived(account, keys.iter().copied().filter(is_owned).collect());
        self.close_sessions(|session| session.name.folded == name && revoked.contains(&session.key), events);
        self.retire_keys(account, &revoked, login_kind);
        self.end_destinations(account, &revoked, login_kind);
        revoked.iter().for_each(|key| self.accounts.remove_key(key));
        Ok(!revoked.is_empty())
    }

    /// Revokes all keys of an account, including logged-out keys, and cancels the account's reminders.
    pub(super) fn revoke_all(&mut self, account: AccountId, events: &mut EventLocations) -> Result<(), ErrorCode> {
        let own = self.reminders.creators.iter().filter(|(_, creator)| creator.owner == Owner::Account(account));
        for (room, seq) in own.map(|(message, _)| *message).collect::<Vec<_>>() {
            self.reminders.cancel(room, seq);
        }
        self.revoke_keys(account, events)
    }

    /// Revokes all keys of an account, including logged-out keys, and removes its destinations.
    pub(super) fn revoke_keys(&mut self, account: AccountId, events: &mut EventLocations) -> Result<(), ErrorCode> {
        for key in self.accounts.former_keys.keys_of(Owner::Account(account)) {
            if let Some(kind @ FormerKey::LoggedOut) = self.accounts.former_keys.get_mut(&key) {
                *kind = FormerKey::RevokedLogin;
            }
        }
        self.destinations.retain(account, |_| false);
        let keys = self.accounts.keys_of(account).map(|(key, _)| *key);
        self.remove_keys(account, &keys.collect::<Vec<_>>(), FormerKey::RevokedLogin, events).map(drop)
    }

    /// Records removed keys in `former_keys`: tokens as revoked, and login keys as `login_kind`. Also closes the keys'
    /// remaining sessions, which use a name other than the account's.
    pub(super) fn retire_keys(&mut self, account: AccountId, keys: &[KeyId], login_kind: FormerKey) {
        if !self.is_hardened() {
            return;
        }
        for key in keys {
            let kind = if self.accounts.is_token(key) { FormerKey::RevokedToken } else { login_kind };
            let entry = self.entry(Owner::Account(account), kind);
            self.accounts.former_keys.insert_evicting(*key, entry, limits::evicting(limits::REVOKED_KEYS_MAX));
        }
        self.drop_sessions_of(keys);
    }

    fn drop_sessions_of(&mut self, keys: &[KeyId]) {
        let sessions = self.sessions.all().filter(|session| keys.contains(&session.key));
        for id in sessions.map(|session| session.id).collect::<Vec<_>>() {
            self.drop_session(id);
        }
    }

    /// Returns whether `key` used to belong to an account and the room name `folded` may refer to one of that account's
    /// private rooms. A script whose key was removed may keep running as a guest, and must not post private messages to
    /// a public room with the same name.
    pub(crate) fn may_mean_private_room(&self, key: &KeyId, folded: &str) -> bool {
        match self.accounts.former_keys.entry(key) {
            None => false,
            Some(&Entry { owner: Owner::Account(account), rank, .. }) if self.accounts.get(account).is_some() => {
                // Ignore rooms created after the key was removed, so that the response does not reveal them.
                self.rooms.private_meanings(account, folded).any(|room| room.0 <= self.id_at(LogIndex(rank)))
            }
            Some(_) => self.rooms.named(folded).is_none(),
        }
    }

    /// Records a key as a token, unless it is an unrestricted login key. Also pins the room names in its scope to the
    /// matching rooms, if they exist.
    pub(super) fn restrict_key(&mut self, id: KeyId, issuer: Option<KeyId>) {
        let Some(key) = self.accounts.key(&id).filter(|_| self.is_hardened()).cloned() else { return };
        if is_login(issuer, key.expires_ms, &key.reach) {
            return;
        }
        // Record the issuer only if it is a token. Tokens issued with a login key must keep working after the user logs
        // out.
        let issuer = issuer.filter(|issuer| self.accounts.is_token(issuer));
        self.accounts.grants.insert(id, Grant::new(issuer, &key.reach));
        for name in &key.reach.rooms {
            if let Some(room) = self.rooms.find(Some(key.account), name).map(|room| room.id) {
                self.accounts.grants.pin(id, name, room);
                self.confirm_room(key.account, room);
            }
        }
    }

    /// Records that an account has used a room, and pins the tokens that have waited for that.
    pub(super) fn confirm_room(&mut self, account: AccountId, room: RoomId) {
        if self.rooms.confirm(account, room) && self.level >= FeatureLevel::GUARDED_ROOMS {
            self.pin_tokens(room);
        }
    }

    /// Pins tokens to `room` if their scope contains its name and is not pinned yet. Called after a room is created, is
    /// renamed, gains a member or is confirmed.
    pub(super) fn pin_tokens(&mut self, room: RoomId) {
        let Some(name) = self.rooms.get(room).map(|room| room.name.folded.clone()) else { return };
        for id in self.accounts.grants.waiting_for(&name) {
            let account = self.accounts.key(&id).map(|key| key.account);
            // Otherwise any user could capture the token's posts by inviting its account to a room with this name.
            let is_imposed = self.level >= FeatureLevel::GUARDED_ROOMS
                && account.is_some_and(|account| self.rooms.private.unconfirmed.contains(&(account, room)));
            if !is_imposed && self.rooms.find(account, &name).is_some_and(|found| found.id == room) {
                self.accounts.grants.pin(id, &name, room);
            }
        }
    }

    /// Returns the room of a token that used to have this name, unless one of the token's rooms has it now.
    pub(crate) fn renamed_room(&self, token: &KeyId, folded: &str) -> Option<&Room> {
        let key = self.accounts.key(token).filter(|_| self.level >= FeatureLevel::GUARDED_ROOMS)?;
        let rooms = || {
            let pins = key.reach.rooms.iter().zip(self.accounts.pins(token));
            let rooms = pins.filter_map(|(issued, pin)| Some((issued, self.rooms.get(pin?)?)));
            rooms.filter(|(_, room)| self.rooms.is_visible(Some(key.account), room))
        };
        if key.is_expired(self.clock.time_ms) || rooms().any(|(_, room)| *room.name.folded == *folded) {
            return None;
        }
        let had_name =
            |room: &Room| self.rooms.former_names.get(&room.id).into_iter().flatten().any(|it| **it == *folded);
        let is_issued = key.reach.rooms.iter().any(|issued| **issued == *folded);
        rooms()
            .find(|(issued, room)| if is_issued { ***issued == *folded } else { had_name(room) })
            .map(|(_, room)| room)
    }
}

/// Returns whether a new key is a login key rather than a token.
fn is_login(issuer: Option<KeyId>, expires_ms: u64, scope: &TokenScope) -> bool {
    issuer.is_none() && expires_ms == 0 && *scope == TokenScope::default()
}
