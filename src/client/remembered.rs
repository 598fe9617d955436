//! The clusters that the user has logged in to, in `clusters.toml` in the state directory. Readers need no lock, because
//! the file is replaced atomically.
//!
//! An invitation link or a server can list any address, so an entry records which of its addresses are verified.

use std::fs::{self, DirBuilder, OpenOptions};
use std::io::{self, Write};
use std::os::unix::fs::{DirBuilderExt, OpenOptionsExt};
use std::path::{Path, PathBuf};

use rustix::fs::{FlockOperation, flock};
use serde::{Deserialize, Serialize};
use sha2::{Digest, Sha256};

use super::key::Key;
use super::settings::{Environment, host_port};
use crate::config::{decode_utf8, toml_error};
use crate::limits;
use crate::model::KeyPins;
use crate::tls::pin::Pin;
use crate::tls::trust::TlsMode;
use crate::types::ClusterId;

/// Lists the fingerprints of the keys that were logged out, most recent first.
const RETIRED_KEYS: &str = "retired-keys";
const HEADER: &str = "# Written by `syncnet login`, most recent first. See `syncnet login --list`.\n\n";

/// What a login has learned about one cluster.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct RememberedCluster {
    /// The name that the cluster reports, which is not unique.
    #[serde(default)]
    pub name: String,
    /// The account that is logged in. Empty after a logout.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub user: Option<String>,
    /// The addresses that the user named, or else the one that the login used.
    pub servers: Vec<String>,
    /// The addresses that the servers advertise.
    #[serde(default)]
    pub advertised: Vec<String>,
    /// The addresses that a takeover or a restore has dropped. Their servers may rejoin before this client connects again.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub former: Vec<String>,
    /// The addresses that the user typed, or whose server has shown that it belongs to the cluster.
    #[serde(default)]
    pub verified: Vec<String>,
    /// Whether the login has filled in `verified`. Release `8a66258` did not.
    #[serde(default)]
    pub is_checked: bool,
    /// The cluster's id in hexadecimal, once it is known.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub id: Option<String>,
    #[serde(with = "tls_text")]
    pub tls: TlsMode,
    /// The pin of the key that is going to replace the one in `tls`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub next_pin: Option<String>,
    /// The key that logged in, unless there is a `replacement`.
    pub key_file: PathBuf,
    /// The key that stands in for a chosen `key_file` that could not be overwritten.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub replacement: Option<PathBuf>,
    /// Whether a login to this cluster generated the key.
    #[serde(default)]
    pub has_own_key: bool,
    /// Whether the user chose `key_file`. The cluster is then the default only for clients that use the same file.
    #[serde(default)]
    pub custom_key_file: bool,
    /// The fingerprints of the tokens that were created here, oldest first.
    #[serde(default)]
    pub tokens: Vec<String>,
}

impl RememberedCluster {
    fn change_paths(&mut self, change: impl Fn(&Path) -> PathBuf) {
        self.key_file = change(&self.key_file);
        self.replacement = self.replacement.as_deref().map(&change);
        if let TlsMode::Authorities(file) = &mut self.tls {
            *file = change(file);
        }
    }

    pub fn has_address(&self, address: &str) -> bool {
        contains(&self.servers, address) || contains(&self.advertised, address) || contains(&self.former, address)
    }

    pub fn addresses(&self) -> Vec<String> {
        let others = self.advertised.iter().filter(|address| !contains(&self.servers, address));
        self.servers.iter().chain(others).chain(&self.former).cloned().collect()
    }

    pub fn has_verified(&self, address: &str) -> bool {
        contains(&self.verified, address)
    }

    /// Returns the file with the key that is logged in.
    pub fn login_key_file(&self) -> &PathBuf {
        self.replacement.as_ref().unwrap_or(&self.key_file)
    }

    pub fn cluster_id(&self) -> Option<ClusterId> {
        u64::from_str_radix(self.id.as_ref()?, 16).ok().map(ClusterId)
    }

    /// Returns the pinned key and the next one, during a rotation.
    pub fn rotation(&self) -> Option<(Pin, Pin)> {
        let TlsMode::Key(current) = self.tls else { return None };
        Some((current, Pin::parse(self.next_pin.as_ref()?)?.ok()?))
    }

    /// Records the next key, if a server with the pinned key has announced one.
    pub fn learn_next_pin(&mut self, pins: KeyPins) {
        let current = TlsMode::Key(Pin(pins.current));
        if let Some(next) = pins.next.filter(|_| self.is_pinned_by(&current)) {
            (self.tls, self.next_pin) = (current, Some(Pin(next).to_string()));
        }
    }

    /// Returns whether `tls` pins a key of this cluster.
    pub fn is_pinned_by(&self, tls: &TlsMode) -> bool {
        matches!(tls, TlsMode::Key(pin) if *tls == self.tls || self.rotation().is_some_and(|(_, next)| next == *pin))
    }

    /// Returns whether both are the same entry, possibly read at different times.
    pub fn is_entry(&self, other: &RememberedCluster) -> bool {
        (&self.key_file, &self.replacement) == (&other.key_file, &other.replacement)
            && (self.tls == other.tls || self.is_pinned_by(&other.tls) || other.is_pinned_by(&self.tls))
            && self.addresses().iter().any(|address| other.has_address(address))
    }

    /// Names the cluster for the user.
    pub fn title(&self) -> String {
        title(&self.name, self.verified.iter().chain(&self.servers).next().map_or("", String::as_str))
    }

    pub fn has_token(&self, token: &Key) -> bool {
        self.tokens.contains(&fingerprint(token))
    }

    pub fn add_token(&mut self, token: &Key) {
        self.tokens.push(fingerprint(token));
        self.tokens.drain(..self.tokens.len().saturating_sub(limits::CLIENT_REMEMBERED_TOKENS_MAX));
    }
}

/// Names a cluster with an address, because it can report any name.
pub(crate) fn title(name: &str, address: &str) -> String {
    if name.is_empty() { address.to_string() } else { format!("{name} ({address})") }
}

/// Returns whether the list has the address. Host names are case-insensitive.
pub(super) fn contains(addresses: &[String], address: &str) -> bool {
    addresses.iter().any(|other| other.eq_ignore_ascii_case(address))
}

fn fingerprint(bytes: &[u8]) -> String {
    Sha256::digest(bytes).iter().take(16).map(|byte| format!("{byte:02x}")).collect()
}

mod tls_text {
    use serde::{Deserialize, Deserializer, Serializer, de};

    use crate::tls::trust::TlsMode;

    pub fn serialize<S: Serializer>(mode: &TlsMode, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_str(mode)
    }

    pub fn deserialize<'de, D: Deserializer<'de>>(deserializer: D) -> Result<TlsMode, D::Error> {
        TlsMode::parse(&String::deserialize(deserializer)?).map_err(de::Error::custom)
    }
}

#[derive(Serialize, Deserialize)]
struct Contents {
    #[serde(default)]
    cluster: Vec<RememberedCluster>,
}

/// The user's state directory.
#[derive(Clone, Debug)]
pub(crate) struct StateDirectory(PathBuf);

impl StateDirectory {
    pub fn of(environment: &Environment) -> Option<StateDirectory> {
        let directory = environment.state_home.as_ref()?.join("syncnet");
        std::path::absolute(directory).ok().map(StateDirectory)
    }

    pub fn file(&self, name: &str) -> PathBuf {
        self.0.join(name)
    }

    pub fn clusters_file(&self) -> PathBuf {
        self.file("clusters.toml")
    }

    /// Reads the clusters, most recent login first. An error names the file and, if possible, the line.
    pub fn load(&self) -> Result<Vec<RememberedCluster>, String> {
        let path = self.clusters_file();
        // A service may run with a home directory that it cannot enter.
        if !path.exists() {
            return Ok(Vec::new());
        }
        let bytes = fs::read(&path).map_err(|error| format!("{}: {error}", path.display()))?;
        let text = decode_utf8(bytes, &path).map_err(|error| error.to_string())?;
        let mut contents: Contents =
            toml::from_str(&text).map_err(|error| toml_error(&text, &path, &error).to_string())?;
        for cluster in &mut contents.cluster {
            cluster.change_paths(|path| self.0.join(path));
            if cluster.servers.is_empty() {
                return Err(format!("{}: a cluster has no servers", path.display()));
            }
            for address in cluster.servers.iter().chain(&cluster.advertised).chain(&cluster.former) {
                host_port(address).map_err(|error| format!("{}: {error}", path.display()))?;
            }
        }
        Ok(contents.cluster)
    }

    /// Changes the clusters under a lock, so that concurrent logins keep each other's entries. A corrupt file is renamed
    /// rather than overwritten, because it may hold the only record of a pin.
    pub fn update(&self, change: impl FnOnce(&mut Vec<RememberedCluster>)) -> io::Result<()> {
        let lock = self.create("clusters.lock")?;
        flock(&lock, FlockOperation::LockExclusive)?;
        let path = self.clusters_file();
        let mut clusters = match self.load() {
            Ok(clusters) => clusters,
            Err(_) => fs::rename(&path, self.file("clusters.toml.corrupt")).map(|()| Vec::new())?,
        };
        change(&mut clusters);
        clusters.truncate(limits::CLIENT_REMEMBERED_CLUSTERS_MAX);
        for cluster in &mut clusters {
            // Relative paths survive a move of the home directory.
            cluster.change_paths(|path| path.strip_prefix(&self.0).unwrap_or(path).to_path_buf());
        }
        let text = toml::to_string(&Contents { cluster: clusters }).map_err(io::Error::other)?;
        self.replace(&path, (HEADER.to_string() + &text).as_bytes())
    }

    /// Returns `tls` as it is remembered. A CA file becomes a copy that is named after its contents, because the original
    /// is often a download. The copy is written if `save` is set.
    pub fn remembered_tls(&self, tls: &TlsMode, save: bool) -> io::Result<TlsMode> {
        let TlsMode::Authorities(file) = tls else { return Ok(tls.clone()) };
        // Reading a pipe again would block or return nothing.
        if !fs::metadata(file)?.is_file() {
            return Err(io::Error::other(format!("{} is not a regular file", file.display())));
        }
        let bytes = fs::read(file)?;
        let copy = self.file(&format!("ca-{}.crt", fingerprint(&bytes)));
        if save {
            self.replace(&copy, &bytes)?;
        }
        Ok(TlsMode::Authorities(copy))
    }

    pub fn is_retired(&self, key: &Key) -> bool {
        fs::read_to_string(self.file(RETIRED_KEYS)).is_ok_and(|text| text.contains(&fingerprint(key)))
    }

    /// Records that a key must not log in again, because a copy of it would then be logged in too.
    pub fn retire(&self, key: &Key) -> io::Result<()> {
        let (path, new) = (self.file(RETIRED_KEYS), fingerprint(key));
        let old = fs::read_to_string(&path).unwrap_or_default();
        let lines = std::iter::once(&*new).chain(old.lines()).take(limits::CLIENT_RETIRED_KEYS_MAX);
        self.replace(&path, lines.flat_map(|line| [line, "\n"]).collect::<String>().as_bytes())
    }

    fn create(&self, name: &str) -> io::Result<fs::File> {
        DirBuilder::new().recursive(true).mode(0o700).create(&self.0)?;
        OpenOptions::new().write(true).create(true).truncate(true).mode(0o600).open(self.file(name))
    }

    pub fn replace(&self, path: &Path, bytes: &[u8]) -> io::Result<()> {
        let temporary = format!("new-{}-{:x}", std::process::id(), getrandom::u64().unwrap_or(0));
        let replaced = self.create(&temporary).and_then(|mut file| {
            file.write_all(bytes)?;
            file.sync_all()?;
            fs::rename(self.file(&temporary), path)
        });
        if replaced.is_err() {
            let _ = fs::remove_file(self.file(&temporary));
        }
        replaced
    }
}
