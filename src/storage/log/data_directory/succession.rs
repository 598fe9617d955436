//! The files in which a data directory records its part in a takeover. They are JSON. No backup or restore copies them.

use std::fs::{self, File, OpenOptions};
use std::io::{self, ErrorKind, Write};
use std::marker::PhantomData;
use std::os::unix::fs::{MetadataExt, OpenOptionsExt, fchown};
use std::path::Path;

use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};

use crate::model::{Takeover, TakeoverDetails, TakeoverRecord};
use crate::types::{ClusterId, ServerId};

/// The takeover that has created this directory's cluster.
pub(crate) const TAKEOVER: Note<StoredTakeover> = Note("takeover", PhantomData);
/// The cluster under whose id the outage in the `outage` file was reported, if the server has left that cluster since.
pub(crate) const OUTAGE_CLUSTER: Note<ClusterId> = Note(OUTAGE_CLUSTER_FILE, PhantomData);
pub(super) const OUTAGE_CLUSTER_FILE: &str = "outage-cluster";
/// Keeps the server from running, whatever it contains.
pub(crate) const RETIRED: Note<Retirement> = Note("retired", PhantomData);
/// The successors for which the server does not retire by itself.
pub(crate) const REFUSED: Note<Vec<ClusterId>> = Note("refused", PhantomData);
/// The values of `--join` and `--replica` for a directory that has yet to join.
pub(crate) const JOIN: Note<(Vec<String>, bool)> = Note("join", PhantomData);

/// A [`TakeoverRecord`] in the form that release 0.4.0 reads too.
#[derive(Serialize, Deserialize)]
pub(crate) struct StoredTakeover {
    #[serde(flatten)]
    takeover: Takeover,
    #[serde(default)]
    details: TakeoverDetails,
}

pub(crate) fn read_takeover(data: &Path) -> Result<Option<TakeoverRecord>, String> {
    Ok(TAKEOVER.read(data)?.map(|StoredTakeover { takeover, details }| TakeoverRecord { takeover, details }))
}

pub(crate) fn write_takeover(data: &Path, record: &TakeoverRecord) -> io::Result<()> {
    let TakeoverRecord { takeover, details } = record.clone();
    TAKEOVER.write(data, &StoredTakeover { takeover, details })
}

/// Records that the server leaves a cluster, so that it reports the end of an outage under the key that opened it.
pub(crate) fn keep_outage_key(data: &Path, cluster: ClusterId) -> io::Result<()> {
    let is_needed = data.join(super::OUTAGE).exists() && !OUTAGE_CLUSTER.exists(data);
    if is_needed { OUTAGE_CLUSTER.write(data, &cluster) } else { Ok(()) }
}

/// Names the cluster that goes on, and the server at which it was found.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Retirement {
    pub cluster: ClusterId,
    pub server: ServerId,
    pub address: String,
}

pub(crate) struct Note<T>(&'static str, PhantomData<T>);

impl<T: Serialize + DeserializeOwned> Note<T> {
    pub fn exists(&self, data: &Path) -> bool {
        data.join(self.0).exists()
    }

    /// Returns `None` if the file is missing. The error names it.
    pub fn read(&self, data: &Path) -> Result<Option<T>, String> {
        let path = data.join(self.0);
        match fs::read(&path).and_then(|bytes| Ok(serde_json::from_slice(&bytes)?)) {
            Err(error) if matches!(error.kind(), ErrorKind::NotFound | ErrorKind::NotADirectory) => Ok(None),
            read => read.map(Some).map_err(|error| format!("cannot read {}: {error}", path.display())),
        }
    }

    /// Replaces the file atomically and durably. It belongs to the owner of the directory, also if root writes it.
    pub fn write(&self, data: &Path, value: &T) -> io::Result<()> {
        // The server and a command may write at the same time.
        let temporary = data.join(format!("{}.{}.tmp", self.0, std::process::id()));
        let _ = fs::remove_file(&temporary);
        let mut file = OpenOptions::new().write(true).create_new(true).mode(0o600).open(&temporary)?;
        if rustix::process::geteuid().is_root() {
            let directory = data.metadata()?;
            fchown(&file, Some(directory.uid()), Some(directory.gid()))?;
        }
        file.write_all((serde_json::to_string(value)? + "\n").as_bytes())?;
        file.sync_all()?;
        fs::rename(temporary, data.join(self.0))?;
        File::open(data)?.sync_all()
    }

    pub fn remove(&self, data: &Path) -> io::Result<()> {
        fs::remove_file(data.join(self.0))?;
        File::open(data)?.sync_all()
    }
}
