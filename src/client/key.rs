//! The client key: 32 random bytes that prove ownership of a name. [`super::target`] chooses its file. If several
//! clients start at the same time, they all end up with the same key.

use std::fs::{self, OpenOptions};
use std::io::{self, Read, Write};
use std::os::unix::fs::{DirBuilderExt, FileTypeExt, MetadataExt, OpenOptionsExt};
use std::path::{Path, PathBuf};

use rustix::fs::{CWD, RenameFlags, renameat_with};
use sha2::{Digest, Sha256};

use crate::limits;
use crate::model::{IdempotencyKey, KeySecret};

/// A client key.
pub type Key = [u8; 32];

/// The contents of a key file.
pub(super) enum StoredKey {
    Key(Key),
    /// The output of `syncnet token new`.
    Token(KeySecret),
}

/// Reads a key file. Returns `None` if there is none. One that exists but is unusable is an error, because it may be
/// meant to hold the credential of an account. `is_chosen` says that the user named the file.
pub(super) fn stored(path: &Path, is_chosen: bool) -> Result<Option<StoredKey>, String> {
    let exists = match fs::metadata(path) {
        // `/dev/null` or an empty file asks for a temporary key.
        Ok(file) => !(file.file_type().is_char_device() || (file.is_file() && file.len() == 0)),
        Err(error) => is_chosen && error.kind() == io::ErrorKind::PermissionDenied,
    };
    let stored = exists.then(|| read_stored(path)).transpose();
    stored.map_err(|error| format!("cannot use the key file {}: {error}", path.display()))
}

/// Loads the key from `path`, creating the file if necessary. If that fails, returns a temporary key and a warning for
/// the user.
#[must_use]
pub fn load(path: Option<&Path>) -> (Key, Option<String>) {
    match path {
        Some(path) => load_from(path),
        None => (
            random(),
            Some("no home directory to store the client key in; the name is reserved for this run only".into()),
        ),
    }
}

/// Loads or creates the key of a service that cannot use the default key file. It is kept in the directory that systemd has
/// created for the service, or else in the home directory from the password database. It is not that user's own key, so the
/// service does not authenticate as the account that is logged in there.
pub(crate) fn of_service() -> Option<Key> {
    let from_systemd = std::env::var_os("STATE_DIRECTORY").and_then(|list| std::env::split_paths(&list).next());
    let home = std::env::home_dir().filter(|home| home.is_dir()).map(|home| home.join(".local/state"));
    let mut directories = from_systemd.into_iter().chain(home).filter(|directory| directory.is_absolute());
    directories.find_map(|directory| read_or_create(&directory.join("syncnet/service-key")).ok())
}

/// Returns the stored key, if any, without creating one. Read-only clients need no key.
#[must_use]
pub fn existing(path: Option<&Path>) -> Option<Key> {
    path.and_then(|path| read(path).ok())
}

fn load_from(path: &Path) -> (Key, Option<String>) {
    match read_or_create(path) {
        Ok(key) => (key, None),
        Err(error) => {
            let text = format!(
                "cannot use the client key {} ({error}); the name is reserved for this run only",
                path.display()
            );
            (random(), Some(text))
        }
    }
}

/// Generates a session secret.
#[must_use]
pub fn session_secret() -> [u8; 16] {
    let mut secret = [0; 16];
    fill(&mut secret);
    secret
}

fn read_or_create(path: &Path) -> io::Result<Key> {
    match read(path) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => {}
        result => return result,
    }
    match create_new(path) {
        Err(error) if error.kind() == io::ErrorKind::AlreadyExists => read(path),
        result => result,
    }
}

/// Generates a key in a file that does not exist yet.
pub(super) fn create_new(path: &Path) -> io::Result<Key> {
    if let Some(dir) = path.parent().filter(|dir| !dir.as_os_str().is_empty()) {
        fs::DirBuilder::new().recursive(true).mode(0o700).create(dir)?;
    }
    // 1. Write and sync the key under a temporary name first. Other clients must never see a partial key, even if this
    //    process is killed.
    // 2. Publish it with a hard link. Unlike a rename, this fails if another client was first.
    let temp_path = temporary(path);
    let created = create_random(&temp_path).and_then(|()| match fs::hard_link(&temp_path, path) {
        Err(error) if error.kind() != io::ErrorKind::AlreadyExists => rename_new(&temp_path, path),
        linked => linked,
    });
    let _ = fs::remove_file(&temp_path);
    created.and_then(|()| read(path))
}

fn temporary(path: &Path) -> PathBuf {
    path.with_extension(format!("{}-{:x}", std::process::id(), getrandom::u64().unwrap_or(0)))
}

/// A new key in a temporary file next to the key file. The file is removed on drop unless `commit` is called.
pub(crate) struct Replacement {
    pub key: Key,
    temporary: PathBuf,
    target: PathBuf,
}

impl Replacement {
    pub fn prepare(key_file: &Path) -> io::Result<Replacement> {
        // First replace the file with a copy of itself. This detects a file that cannot be replaced, such as a bind
        // mount, before the new key is sent to the cluster.
        Replacement::with(key_file, read(key_file)?)?.commit()?;
        Replacement::with(key_file, random())
    }

    fn with(key_file: &Path, key: Key) -> io::Result<Replacement> {
        let target = key_file.canonicalize()?;
        let replacement = Replacement { key, temporary: temporary(&target), target };
        create(&replacement.temporary, &key)?;
        // Preserve the owner: an administrator may log in on behalf of a service account that owns the file.
        let old = fs::metadata(&replacement.target)?;
        std::os::unix::fs::chown(&replacement.temporary, Some(old.uid()), Some(old.gid()))?;
        fs::set_permissions(&replacement.temporary, old.permissions())?;
        Ok(replacement)
    }

    pub fn commit(self) -> io::Result<()> {
        fs::rename(&self.temporary, &self.target)
    }
}

impl Drop for Replacement {
    fn drop(&mut self) {
        // After a commit there is nothing to remove.
        let _ = fs::remove_file(&self.temporary);
    }
}

/// Renames `from` to `to`, failing if `to` exists. This is the fallback for file systems without hard links, such as
/// FAT. Some of them do not support this kind of rename either.
fn rename_new(from: &Path, to: &Path) -> io::Result<()> {
    Ok(renameat_with(CWD, from, CWD, to, RenameFlags::NOREPLACE)?)
}

fn create_random(path: &Path) -> io::Result<()> {
    create(path, &random())
}

fn create(path: &Path, key: &Key) -> io::Result<()> {
    let mut file = OpenOptions::new().write(true).create_new(true).mode(0o600).open(path)?;
    file.write_all(key)?;
    file.sync_all()
}

fn read(path: &Path) -> io::Result<Key> {
    read_stored(path).map(|(StoredKey::Key(key) | StoredKey::Token(KeySecret(key)))| key)
}

fn read_stored(path: &Path) -> io::Result<StoredKey> {
    let mut bytes = Vec::new();
    fs::File::open(path)?.take(limits::CLIENT_KEY_FILE_BYTES_MAX).read_to_end(&mut bytes)?;
    let text = String::from_utf8_lossy(&bytes);
    if let Some(token) = KeySecret::from_token(text.trim_start_matches('\u{FEFF}').trim().trim_matches(['"', '\''])) {
        return Ok(StoredKey::Token(token));
    }
    let cause = match bytes.as_slice().try_into() {
        _ if KeySecret::resembles_token(&text) => "the token in it is incomplete or has other text around it".into(),
        Ok(key) => return Ok(StoredKey::Key(key)),
        Err(_) if bytes.is_empty() => "it is empty; write a token to it, or name a file that does not exist yet".into(),
        Err(_) if bytes.starts_with(&[0xFF, 0xFE]) => "it is UTF-16; save it as UTF-8".into(),
        Err(_) => format!("expected 32 bytes or a token, but found {} bytes; restore it or name another", bytes.len()),
    };
    Err(io::Error::new(io::ErrorKind::InvalidData, cause))
}

/// Generates a random key.
#[must_use]
pub fn random() -> Key {
    let mut key = [0; 32];
    fill(&mut key);
    key
}

fn fill(bytes: &mut [u8]) {
    let filled = getrandom::fill(bytes);
    assert!(filled.is_ok(), "cannot generate random bytes: {filled:?}");
}

/// Derives a line's idempotency key from `--id` and the line number. The zero byte separates the two.
#[must_use]
pub fn idempotency_key(id: &str, line: u64) -> IdempotencyKey {
    let digest = Sha256::new()
        .chain_update(id.as_bytes())
        .chain_update([0])
        .chain_update(line.to_string().as_bytes())
        .finalize();
    let mut key = [0; 16];
    for (byte, from) in key.iter_mut().zip(digest) {
        *byte = from;
    }
    IdempotencyKey(key)
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::os::unix::fs::PermissionsExt;

    #[test]
    fn idempotency_key_is_unique_per_id_and_line() {
        assert_eq!(idempotency_key("a", 1), idempotency_key("a", 1));
        assert_ne!(idempotency_key("a", 1), idempotency_key("a", 2));
        assert_ne!(idempotency_key("a1", 1), idempotency_key("a", 11));
    }

    #[test]
    fn concurrent_clients_get_the_same_key() {
        let dir = tempfile::tempdir().unwrap();
        let path = dir.path().join("state/syncnet/key");
        let keys: Vec<(Key, Option<String>)> = std::thread::scope(|scope| {
            let threads: Vec<_> = (0..8).map(|_| scope.spawn(|| load_from(&path))).collect();
            threads.into_iter().map(|thread| thread.join().unwrap()).collect()
        });
        assert!(keys.iter().all(|key| *key == keys[0] && key.1.is_none()), "{keys:?}");
        let mode = fs::metadata(&path).unwrap().permissions().mode();
        assert_eq!(mode & 0o777, 0o600);
        let files = fs::read_dir(path.parent().unwrap()).unwrap().count();
        assert_eq!(files, 1, "no temporary files remain");
    }

    #[test]
    fn rename_fallback_does_not_replace_an_existing_key() {
        let dir = tempfile::tempdir().unwrap();
        let [first, second, key] = ["first", "second", "key"].map(|name| dir.path().join(name));
        create_random(&first).unwrap();
        create_random(&second).unwrap();
        let kept = read(&first).unwrap();
        rename_new(&first, &key).unwrap();
        assert_eq!(rename_new(&second, &key).unwrap_err().kind(), io::ErrorKind::AlreadyExists);
        assert_eq!(read(&key).unwrap(), kept);
    }

    #[test]
    fn falls_back_to_a_temporary_key() {
        let dir = tempfile::tempdir().unwrap();
        let file = dir.path().join("file");
        fs::write(&file, b"x").unwrap();
        let (one, warning) = load_from(&file.join("key"));
        assert!(warning.is_some());
        assert_ne!(one, load_from(&file.join("key")).0);
        let (_, warning) = load_from(&file);
        assert!(warning.unwrap().contains("expected 32 bytes"));
    }
}
