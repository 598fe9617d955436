//! Remembers the tokens that can no longer post, so that administrators learn when a sender still uses one. They also
//! learn when a room rejects a team token, because that has no owner who would notice.

use std::sync::Arc;

use serde::{Deserialize, Serialize};

use super::Accounts;
use crate::chat::actor::KeyId;
use crate::chat::env::{Env, Owner};
use crate::limits;
use crate::model::{ErrorCode, Scope, TokenState};
use crate::types::AccountId;

/// The order of the fields is part of the checkpoint format.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(crate) struct DisabledToken {
    /// The name of its bot, or its label.
    pub name: Arc<str>,
    /// `None` if it belongs to the team.
    pub owner: Option<Arc<str>>,
    /// Whether its owner has revoked it or let it expire. A member must not be able to make the cluster unhealthy that way.
    pub is_voluntary: bool,
    /// When a request was first rejected, as Unix time in milliseconds. `None` once that is dismissed.
    pub rejected_ms: Option<u64>,
    is_dismissed: bool,
}

impl Accounts {
    /// Returns the tokens whose rejection is reported, each with whether its owner has ended it. One may occur twice.
    pub(crate) fn rejected_tokens(&self) -> impl Iterator<Item = (&KeyId, bool)> {
        let disabled = self.disabled.range(..).filter(|(_, entry)| entry.value.rejected_ms.is_some());
        let working = self.team_tokens.iter().filter(|(_, token)| token.rejected_ms.is_some());
        disabled.map(|(id, entry)| (id, entry.value.is_voluntary)).chain(working.map(|(id, _)| (id, false)))
    }

    /// Returns whether this is a working team token, and no room's rejection of it is reported.
    pub(crate) fn is_unreported_by_rooms(&self, id: &KeyId, now_ms: u64) -> bool {
        self.team_token(id).is_some_and(|token| token.rejected_ms.is_none()) && self.token_state(id, now_ms).works()
    }

    /// Ends the reports about an integration that a room has admitted. Its next rejection is reported again.
    pub(in crate::chat) fn clear_room_rejections(&mut self, integration: AccountId) {
        for id in Vec::from_iter(self.keys_of(integration).map(|(id, _)| *id)) {
            self.team_tokens.entry(id).and_modify(|token| token.rejected_ms = None);
        }
    }

    pub(crate) fn disabled_token(&self, id: &KeyId) -> Option<&DisabledToken> {
        self.disabled.get(id)
    }

    fn is_posting_token(&self, id: &KeyId) -> bool {
        self.is_token(id) && self.key(id).is_some_and(|key| key.reach.scope >= Scope::Write)
    }

    /// Returns whether a token is disabled, and no use of it has been recorded since.
    pub(crate) fn is_unreported(&self, id: &KeyId, now_ms: u64) -> bool {
        match self.disabled.get(id) {
            Some(token) => token.rejected_ms.is_none() && !token.is_dismissed,
            None => self.is_posting_token(id) && !self.token_state(id, now_ms).works(),
        }
    }

    /// Records a token that is disabled or about to be revoked.
    pub(in crate::chat) fn note_disabled(&mut self, env: &Env, id: KeyId, is_voluntary: bool) {
        let key = self.key(&id).filter(|_| self.is_posting_token(&id) && self.disabled.get(&id).is_none());
        let Some((key, account)) = key.and_then(|key| Some((key, self.get(key.account)?))) else { return };
        let name = self.bot(&id).map_or(&key.label, |name| &name.shown).clone();
        let owner = (!account.is_integration()).then(|| account.name.shown.clone());
        let is_voluntary = is_voluntary && owner.is_some();
        let token = DisabledToken { name, owner, is_voluntary, rejected_ms: None, is_dismissed: false };
        let entry = env.entry(Owner::Account(account.id), token);
        self.disabled.insert_evicting(id, entry, limits::DISABLED_TOKENS_MAX);
    }

    pub(in crate::chat) fn record_rejection(&mut self, env: &Env, id: KeyId) {
        let now_ms = env.clock.time_ms;
        if env.has_ownership() && self.is_unreported(&id, now_ms) {
            self.note_disabled(env, id, self.token_state(&id, now_ms) == TokenState::Expired);
            self.disabled.get_mut(&id).into_iter().for_each(|token| token.rejected_ms = Some(now_ms));
            self.disabled.set_rank(id, env.applied.0);
        } else if self.is_unreported_by_rooms(&id, now_ms) {
            self.team_tokens.entry(id).and_modify(|token| token.rejected_ms = Some(now_ms));
        }
    }

    /// Returns false if it was dismissed already.
    pub(in crate::chat) fn dismiss_rejection(&mut self, id: &KeyId) -> Result<bool, ErrorCode> {
        let by_room = self.team_tokens.get_mut(id).map(|token| token.rejected_ms.take().is_some());
        let Some(token) = self.disabled.get_mut(id) else { return by_room.ok_or(ErrorCode::NoSuchKey) };
        token.rejected_ms = None;
        Ok(!std::mem::replace(&mut token.is_dismissed, true))
    }

    pub(in crate::chat) fn forget_working_tokens(&mut self, env: &Env) {
        let working = self.disabled.keys(..).filter(|id| self.token_state(id, env.clock.time_ms).works());
        for id in working.collect::<Vec<_>>() {
            self.disabled.remove(&id);
        }
    }
}
