//! The bot of each token of scope `post`. Tokens of one account with the same label are one bot, so that a replacement
//! token can resolve the alerts of its predecessor.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Bound;
use std::sync::Arc;

use sha2::{Digest, Sha256};

use crate::chat::actor::KeyId;
use crate::model::Name;
use crate::types::AccountId;

/// Returns the pseudo key id that identifies a bot as the author of messages, files and alerts.
pub(super) fn author_id(account: AccountId, name: &Name) -> KeyId {
    let hash = Sha256::new()
        .chain_update(b"syncnet bot")
        .chain_update(account.0.to_le_bytes())
        .chain_update(&*name.folded)
        .finalize();
    KeyId(std::array::from_fn(|n| hash[n]))
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(super) struct Bots {
    by_key: BTreeMap<KeyId, Name>,
    by_name: BTreeSet<(Arc<str>, KeyId)>,
}

impl Bots {
    pub fn get(&self, key: &KeyId) -> Option<&Name> {
        self.by_key.get(key)
    }

    /// Returns one of the tokens of the bot with this case-folded name.
    pub fn token_of(&self, folded: &Arc<str>) -> Option<KeyId> {
        let (name, key) = self.by_name.range((folded.clone(), KeyId::default())..).next()?;
        (name == folded).then_some(*key)
    }

    pub fn insert(&mut self, key: KeyId, name: Name) {
        self.remove(key);
        self.by_name.insert((name.folded.clone(), key));
        self.by_key.insert(key, name);
    }

    pub fn remove(&mut self, key: KeyId) {
        if let Some(name) = self.by_key.remove(&key) {
            self.by_name.remove(&(name.folded, key));
        }
    }

    pub fn iter(&self) -> impl Iterator<Item = (KeyId, Name)> {
        self.by_key.iter().map(|(key, name)| (*key, name.clone()))
    }

    pub fn after(&self, key: Option<KeyId>) -> impl Iterator<Item = (KeyId, &Name)> {
        self.by_key
            .range((key.map_or(Bound::Unbounded, Bound::Excluded), Bound::Unbounded))
            .map(|(key, name)| (*key, name))
    }
}
