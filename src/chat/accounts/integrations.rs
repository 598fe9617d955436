//! Team integrations: accounts that have a bot's name, and only tokens of scope `post`.

use std::sync::Arc;

use serde::{Deserialize, Serialize};

use super::bots::author_id;
use super::credentials::NewKey;
use super::grants::Grant;
use super::{Account, Accounts};
use crate::chat::actor::{Actor, KeyId};
use crate::chat::env::Env;
use crate::config::Capacity;
use crate::limits;
use crate::model::{AccountRole, ErrorCode, Name, Scope, TokenState, is_bot};
use crate::types::AccountId;

/// The order of the fields is part of the checkpoint format.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(crate) struct TeamToken {
    /// The user who knows the secret. `None` for an operator.
    pub recipient: Option<(AccountId, Arc<str>)>,
    /// The key with which they have received it.
    pub key: Option<KeyId>,
    is_key_revoked: bool,
    is_rotated: bool,
    /// When a room first rejected it although it worked, as Unix time in milliseconds.
    pub rejected_ms: Option<u64>,
}

impl Account {
    pub(crate) fn is_integration(&self) -> bool {
        is_bot(&self.name.folded)
    }
}

impl Accounts {
    /// Returns whether an account exists, belongs to a person and is not suspended.
    pub(crate) fn is_active_user(&self, id: AccountId) -> bool {
        self.get(id).is_some_and(|account| !account.is_suspended && !account.is_integration())
    }

    pub(crate) fn is_integration(&self, id: AccountId) -> bool {
        self.get(id).is_some_and(Account::is_integration)
    }

    pub(crate) fn integrations(&self) -> impl Iterator<Item = &Account> {
        self.all().filter(|account| account.is_integration())
    }

    /// Returns whether a token belongs to a team integration that used to be personal.
    pub(crate) fn is_adopted(&self, id: &KeyId) -> bool {
        self.key(id).is_some_and(|key| self.former_owners.contains_key(&key.account))
    }

    /// Returns the id under which a bot of this account is an author. An adoption does not change it.
    pub(in crate::chat) fn bot_author(&self, account: AccountId, name: &Name) -> KeyId {
        author_id(self.former_owners.get(&account).copied().unwrap_or(account), name)
    }

    /// Returns the author id and the account of a token's bot.
    pub(in crate::chat) fn author_of_token(&self, id: &KeyId) -> Option<(KeyId, AccountId)> {
        let account = self.key(id)?.account;
        Some((self.bot_author(account, self.bot(id)?), account))
    }

    /// Returns the account of the team integration or personal bot with this case-folded name, and the name's spelling.
    pub(crate) fn bot_named(&self, folded: &Arc<str>) -> Option<(&Account, &Name)> {
        let team = self.named(folded).filter(|account| account.is_integration()).map(|it| (it, &it.name));
        team.or_else(|| {
            let token = self.bots.token_of(folded)?;
            self.get(self.key(&token)?.account).zip(self.bot(&token))
        })
    }

    /// Returns the error for a name that no account has.
    pub(crate) fn why_missing(&self, env: &Env, name: &Name) -> ErrorCode {
        if env.has_ownership() && self.bot_named(&name.folded).is_some() {
            ErrorCode::PersonalBot
        } else {
            ErrorCode::NoSuchAccount
        }
    }

    /// Returns the tokens of scope `post` with an id above `after`, in order.
    pub(crate) fn bot_tokens(&self, after: Option<KeyId>) -> impl Iterator<Item = (KeyId, &Name)> {
        self.bots.after(after)
    }

    /// Returns a number that a bot's token shares only with its replacements by rotation. A token from before feature level 9 has none.
    pub(crate) fn lineage(&self, id: &KeyId) -> Option<u64> {
        self.lineages.get(id).copied()
    }

    pub(crate) fn team_token(&self, id: &KeyId) -> Option<&TeamToken> {
        self.team_tokens.get(id)
    }

    pub(crate) fn team_tokens(&self) -> impl Iterator<Item = (&KeyId, &TeamToken)> {
        self.team_tokens.iter()
    }

    pub(crate) fn token_state(&self, id: &KeyId, now_ms: u64) -> TokenState {
        let Some(key) = self.key(id) else { return TokenState::Revoked };
        let has_left = |(recipient, _): &(AccountId, _)| !self.is_active_user(*recipient);
        match self.team_tokens.get(id) {
            _ if key.is_expired(now_ms) => TokenState::Expired,
            _ if self.get(key.account).is_some_and(|account| account.is_suspended) => TokenState::Suspended,
            Some(token) if token.is_rotated => TokenState::Rotated,
            Some(token) if token.is_key_revoked || token.recipient.iter().any(has_left) => TokenState::Exposed,
            _ => TokenState::Active,
        }
    }

    pub(crate) fn is_rotated(&self, id: &KeyId) -> bool {
        self.team_tokens.get(id).is_some_and(|token| token.is_rotated)
    }

    /// Exposes the team tokens that were received with a key that is now revoked.
    pub(in crate::chat) fn expose_team_tokens(&mut self) {
        let mut tokens = std::mem::take(&mut self.team_tokens);
        tokens.values_mut().for_each(|it| it.is_key_revoked |= it.key.is_some_and(|key| self.is_revoked(&key)));
        self.team_tokens = tokens;
    }

    fn create_integration(&mut self, env: &Env, name: &Name) -> Result<AccountId, ErrorCode> {
        let (id, name, rank) = (AccountId(env.new_id()), Name::new(&name.shown, &name.folded), AccountRole::Member);
        let since_ms = env.clock.time_ms;
        let account = Account { id, name, rank, is_suspended: false, password: None, generation: 0, since_ms };
        self.create(env, account, Actor::Operator, None, None).map(|()| id)
    }

    /// Adds a token to a team integration, which is created if it does not exist. None of its rooms is pinned yet.
    pub(in crate::chat) fn add_team_token(
        &mut self,
        env: &Env,
        by: Actor,
        name: &Name,
        new: &NewKey,
    ) -> Result<AccountId, ErrorCode> {
        let existing = self.bot_named(&name.folded).map(|(account, name)| (account.id, name.clone()));
        let (account, name) = match existing {
            _ if !is_bot(&name.shown) || !is_bot(&name.folded) || new.reach.scope != Scope::Write => {
                return Err(ErrorCode::Malformed);
            }
            _ if self.is_revoked(&new.id) => return Err(ErrorCode::KeyRevoked),
            _ if self.key(&new.id).is_some() => return Err(ErrorCode::HasAccount),
            _ if self.team_tokens.len() >= limits::TEAM_TOKENS_MAX => return Err(ErrorCode::IntegrationsFull),
            Some((id, _)) if !self.is_integration(id) => return Err(ErrorCode::NameOwned),
            Some((id, _)) if self.keys_of(id).count() >= env.capacity(Capacity::TokensPerAccount) => {
                return Err(ErrorCode::IntegrationsFull);
            }
            Some(existing) => existing,
            None => (self.create_integration(env, name)?, name.clone()),
        };
        self.add_key(account, new, env.clock.time_ms)?;
        self.grants.insert(new.id, Grant::new(None, &new.reach));
        self.set_bot(env, new.id, name);
        let key = if let Actor::Key(key) = by { Some(key) } else { None };
        let recipient = key.and_then(|key| self.get(self.key(&key)?.account)).map(|it| (it.id, it.name.shown.clone()));
        self.team_tokens.insert(new.id, TeamToken { recipient, key, ..TeamToken::default() });
        Ok(account)
    }

    /// Adds a token with the rooms of `old`, which expires after the overlap.
    pub(in crate::chat) fn rotate(
        &mut self,
        env: &Env,
        by: Actor,
        [old, id]: [KeyId; 2],
        overlap_ms: u64,
    ) -> Result<AccountId, ErrorCode> {
        let found = self.team_token(&old).and(self.key(&old)).zip(self.bot(&old)).zip(self.grants.get(&old));
        let ((key, name), grant) = found.ok_or(ErrorCode::NoSuchKey)?;
        let new = NewKey { id, label: key.label.clone(), reach: key.reach.clone(), expires_ms: 0 };
        let (name, grant) = (name.clone(), grant.clone());
        let account = self.add_team_token(env, by, &name, &new)?;
        self.grants.insert(id, grant);
        self.lineages.extend(self.lineage(&old).map(|lineage| (id, lineage)));
        let end_ms = env.clock.time_ms.saturating_add(overlap_ms).max(1);
        self.keys.get_mut(&old).filter(|key| !key.is_expired(end_ms)).into_iter().for_each(|it| it.expires_ms = end_ms);
        self.team_tokens.entry(old).and_modify(|token| token.is_rotated = true);
        Ok(account)
    }

    pub(crate) fn tokens_of_bot(&self, account: AccountId, name: &Name) -> Vec<KeyId> {
        let is_own = |id: &KeyId| self.bot(id).is_some_and(|bot| bot.folded == name.folded);
        self.keys_of(account).map(|(id, _)| *id).filter(is_own).collect()
    }

    /// Moves the tokens of a personal bot to a new team integration.
    pub(in crate::chat) fn adopt(&mut self, env: &Env, owner: AccountId, name: &Name) -> Result<AccountId, ErrorCode> {
        let tokens = self.tokens_of_bot(owner, name);
        if self.team_tokens.len() + tokens.len() > limits::TEAM_TOKENS_MAX {
            return Err(ErrorCode::IntegrationsFull);
        }
        let recipient = self.get(owner).map(|it| (owner, it.name.shown.clone()));
        let account = self.create_integration(env, name)?;
        self.former_owners.insert(account, owner);
        for id in tokens {
            self.keys.entry(id).and_modify(|key| key.account = account);
            self.by_account.remove(&(owner, id));
            self.by_account.insert((account, id));
            let key = self.grants.take_issuer(&id);
            self.team_tokens.insert(id, TeamToken { recipient: recipient.clone(), key, ..TeamToken::default() });
        }
        Ok(account)
    }
}
