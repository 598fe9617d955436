//! Chooses the key of a login. A key that has been used before may have been copied, so a login generates a new one unless
//! the old one is still logged in.

use std::path::PathBuf;

use super::{Purpose, Target};
use crate::client::key::{self, Key, Replacement};
use crate::client::remembered::RememberedCluster;
use crate::tls::trust::TlsMode;

/// A key for a login. A new one is discarded on drop unless it is saved.
pub(crate) struct LoginKey {
    pub key: Key,
    file: KeyFile,
}

enum KeyFile {
    Existing,
    Created(PathBuf),
    Replacing(Replacement),
}

impl LoginKey {
    pub fn existing(key: Key) -> LoginKey {
        LoginKey { key, file: KeyFile::Existing }
    }

    pub fn is_new(&self) -> bool {
        !matches!(self.file, KeyFile::Existing)
    }

    /// Says what a new key means for the key file that the user chose.
    pub fn remark(&self, target: &Target) -> Option<String> {
        let chosen = target.chosen_key_file.as_ref()?;
        match &self.file {
            KeyFile::Replacing(_) => {
                Some(format!("replaced the old key in {}", target.settings.key_file.as_ref()?.display()))
            }
            KeyFile::Created(path) if Some(path) != target.settings.key_file.as_ref() => Some(format!(
                "another cluster may use {}, so the new key is in {}; commands with this home directory find it there",
                chosen.display(),
                path.display()
            )),
            _ => None,
        }
    }

    /// Makes this the target's key.
    pub fn save(mut self, target: &mut Target) -> Result<(), String> {
        target.stored_key = Ok(Some(self.key));
        match std::mem::replace(&mut self.file, KeyFile::Existing) {
            KeyFile::Existing => {}
            KeyFile::Created(path) => target.settings.key_file = Some(path),
            KeyFile::Replacing(new) => new.commit().map_err(|error| format!("cannot replace the key file: {error}"))?,
        }
        Ok(())
    }
}

impl Drop for LoginKey {
    fn drop(&mut self) {
        if let KeyFile::Created(path) = &self.file {
            let _ = std::fs::remove_file(path);
        }
    }
}

impl Target {
    /// Returns the key that the cluster may know already, and may see.
    pub(crate) fn previous_key(&self) -> Option<Key> {
        // The default key may be logged in to a cluster that is not remembered, and any server may have seen it.
        let is_harmless = self.settings.tls == TlsMode::Off && self.purpose == Purpose::Login;
        let is_chosen = self.configured.key_file || self.settings.token.is_some();
        self.existing_key().ok()?.filter(|_| is_chosen || is_harmless || self.owner.is_some())
    }

    /// Returns whether the key has been logged in before, as far as this machine knows.
    pub(crate) fn is_used(&self, key: &Key) -> bool {
        self.own_entry().is_some() || self.state.as_ref().is_some_and(|state| state.is_retired(key))
    }

    /// Returns whether the login must use this key although it is not logged in, because the user has supplied it.
    pub(crate) fn is_supplied(&self, key: &Key) -> bool {
        self.settings.token.is_some() || (self.configured.key_file && !self.is_used(key))
    }

    /// Generates a key. It replaces the previous one in its file, unless another cluster may use that.
    pub(crate) fn new_login_key(&self, is_revoked: bool) -> Result<LoginKey, String> {
        let default = self.state.as_ref().map(|state| state.file("key"));
        let is_own = self.configured.key_file || self.owner.is_some();
        let usual = if is_own { self.settings.key_file.clone() } else { default };
        let usual = usual.filter(|path| !self.is_used_by_another_cluster(path));
        // A key that existed before its login may also be logged in to a cluster that is not remembered.
        let is_exclusive = |entry: &RememberedCluster| match entry.is_checked {
            true => entry.has_own_key,
            false => entry.tls != TlsMode::Off || !self.is_default_key(&entry.key_file),
        };
        let may_overwrite = (is_revoked && is_own) || self.own_entry().is_some_and(is_exclusive);
        let path = match usual {
            Some(path) if !path.exists() || (is_own && self.stored_key == Ok(None)) => Some(path),
            Some(path) if may_overwrite => match Replacement::prepare(&path) {
                Ok(new) => return Ok(LoginKey { key: new.key, file: KeyFile::Replacing(new) }),
                Err(error) => {
                    let path = path.display();
                    return Err(format!(
                        "cannot replace the key in {path}: {error}; set SYNCNET_KEY_FILE to a new file"
                    ));
                }
            },
            _ => None,
        };
        // Creating the usual file fails if a concurrent login to another cluster was faster.
        let mut result = path.map(|path| (key::create_new(&path), path));
        if result.as_ref().is_none_or(|(created, _)| created.is_err() && !self.configured.key_file) {
            let path =
                self.state.as_ref().map(|state| state.file(&format!("key-{}", hex::encode(&key::random()[..8]))));
            result = path.map(|path| (key::create_new(&path), path));
        }
        let cause = match result {
            Some((Ok(key), path)) => return Ok(LoginKey { key, file: KeyFile::Created(path) }),
            Some((Err(error), path)) => format!("cannot create the client key {} ({error})", path.display()),
            None => "no home directory to store the client key in".to_string(),
        };
        Err(format!("{cause}; accounts require a persistent key: set SYNCNET_KEY_FILE to a writable path"))
    }

    /// Returns the entry of an earlier login to this cluster with this key file.
    fn own_entry(&self) -> Option<&RememberedCluster> {
        let is_named = |it: &&RememberedCluster| self.named.iter().all(|address| it.has_verified(address));
        self.owner.as_ref().or(self
            .cluster
            .as_ref()
            .filter(|it| self.configured.key_file && self.has_credential_of(it))
            .filter(is_named))
    }

    fn is_used_by_another_cluster(&self, path: &std::path::Path) -> bool {
        let own = self.own_entry();
        let mut others = self.clusters.iter().filter(|cluster| own != Some(cluster));
        path.exists() && others.any(|cluster| super::absolute(cluster.login_key_file()) == super::absolute(path))
    }
}
