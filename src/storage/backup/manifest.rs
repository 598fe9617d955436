//! The manifest, a text file that lists the generations of a backup, oldest first, each followed by its files:
//!
//! ```text
//! syncnet backup 1
//! generation cluster=HEX index=N chain=HEX digest=HEX time_ms=N messages=N trimmed=N
//! base number=N last=N bytes=N sha256=HEX
//! pack number=N last=N bytes=N sha256=HEX
//! unconfirmed
//! deleted id=N
//! unavailable id=N
//! file id=N size=N
//! end sha256=HEX
//! ```
//!
//! The lines with an id are about posted files. They need version 2, and `unconfirmed` needs version 3.
//!
//! The last line is the hash of all earlier lines. File names are derived from numbers, so a manifest cannot refer to a
//! file outside its directory.

use std::collections::{BTreeMap, BTreeSet};
use std::str::Split;

use sha2::{Digest, Sha256};

use crate::model::BackupHead;
use crate::types::{ClusterId, FileId, LogIndex};

pub(super) const FILE_NAME: &str = "manifest";
const MAGIC: &str = "syncnet backup ";
/// A manifest has the lowest version that can express it.
const VERSIONS: [&str; 3] = ["1", "2", "3"];
const TRAILER: &str = "end sha256=";

/// The contents of a backup. It has no generations until the first run completes.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Manifest {
    pub(super) generations: Vec<Generation>,
    /// The size of each posted file of which the backup has a copy.
    pub(super) posted_files: BTreeMap<FileId, u64>,
}

/// A base and all entries after it, up to `head.index`.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct Generation {
    pub head: BackupHead,
    /// `None` if the packs start at entry 1.
    pub base: Option<FileInfo>,
    pub packs: Vec<FileInfo>,
    /// The files that are posted at `head.index`, but that the last run could not copy.
    pub absent: BTreeMap<FileId, Absence>,
    /// Whether it was superseded by a cluster that did not know of its last run, and so may have another history.
    pub is_unconfirmed: bool,
}

/// Why a backup has no copy of a posted file.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Absence {
    /// It was deleted during the run.
    Deleted,
    /// No server had an intact copy, or it did not fit on the disk.
    Unavailable,
}

impl Absence {
    fn name(self) -> &'static str {
        match self {
            Absence::Deleted => "deleted",
            Absence::Unavailable => "unavailable",
        }
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum FileKind {
    Base,
    Pack,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct FileInfo {
    pub kind: FileKind,
    /// Unique within the manifest.
    pub number: u32,
    /// The last entry that the file covers.
    pub last: LogIndex,
    /// A pack may be longer than this, if a later run has appended to it.
    pub bytes: u64,
    /// The hash of a base, or of a pack's last block.
    pub sha256: [u8; 32],
}

impl FileKind {
    fn name(self) -> &'static str {
        match self {
            FileKind::Base => "base",
            FileKind::Pack => "pack",
        }
    }

    pub fn file_name(self, number: u32) -> String {
        format!("{number:08}.{}", self.name())
    }

    /// Returns whether `name` is the name of a base or a pack.
    pub fn is_file_name(name: &str) -> bool {
        let number = name.split('.').next().and_then(|digits| digits.parse().ok());
        number.is_some_and(|number| [FileKind::Base, FileKind::Pack].iter().any(|kind| kind.file_name(number) == name))
    }
}

impl FileInfo {
    pub fn name(&self) -> String {
        self.kind.file_name(self.number)
    }
}

impl Generation {
    pub fn files(&self) -> impl DoubleEndedIterator<Item = &FileInfo> {
        self.base.iter().chain(&self.packs)
    }

    /// Returns the entry before the first one in the packs.
    pub fn start(&self) -> LogIndex {
        self.base.map_or(LogIndex(0), |base| base.last)
    }

    /// Returns the last entry in the files.
    pub fn last(&self) -> LogIndex {
        self.files().next_back().map_or(LogIndex(0), |file| file.last)
    }

    pub fn absent(&self, absence: Absence) -> Vec<FileId> {
        self.absent.iter().filter(|(_, cause)| **cause == absence).map(|(file, _)| *file).collect()
    }

    /// Returns each pack with the index of its first entry.
    pub fn packs_with_first(&self) -> impl Iterator<Item = (LogIndex, &FileInfo)> {
        let before = std::iter::once(self.start()).chain(self.packs.iter().map(|pack| pack.last));
        before.map(LogIndex::next).zip(&self.packs)
    }
}

impl Manifest {
    pub(super) fn files(&self) -> impl Iterator<Item = &FileInfo> {
        self.generations.iter().flat_map(Generation::files)
    }

    /// Returns the size of the bases, packs and posted files.
    pub(super) fn bytes(&self) -> u64 {
        self.files().map(|file| file.bytes).chain(self.posted_files.values().copied()).fold(0, u64::saturating_add)
    }

    /// Returns the highest number of any file.
    pub(super) fn last_number(&self) -> u32 {
        self.files().map(|file| file.number).max().unwrap_or(0)
    }

    #[must_use]
    pub fn encode(&self) -> String {
        let has_files = !self.posted_files.is_empty() || self.generations.iter().any(|it| !it.absent.is_empty());
        let has_unconfirmed = self.generations.iter().any(|it| it.is_unconfirmed);
        let mut text = format!("{MAGIC}{}\n", VERSIONS[if has_unconfirmed { 2 } else { usize::from(has_files) }]);
        for generation in &self.generations {
            let BackupHead { cluster, index, chain, digest, time_ms, messages, trimmed } = generation.head;
            text += &format!(
                "generation cluster={:016x} index={index} chain={chain:08x} digest={digest:016x} time_ms={time_ms} \
                 messages={messages} trimmed={trimmed}\n",
                cluster.0
            );
            for FileInfo { kind, number, last, bytes, sha256 } in generation.files() {
                let (kind, sha256) = (kind.name(), hex::encode(sha256));
                text += &format!("{kind} number={number} last={last} bytes={bytes} sha256={sha256}\n");
            }
            text.extend(generation.is_unconfirmed.then_some("unconfirmed\n"));
            text.extend(generation.absent.iter().map(|(file, absence)| format!("{} id={file}\n", absence.name())));
        }
        text.extend(self.posted_files.iter().map(|(file, size)| format!("file id={file} size={size}\n")));
        format!("{text}{TRAILER}{}\n", hex::encode(Sha256::digest(&text)))
    }

    /// Returns whether this is an intact manifest of a newer version.
    pub(super) fn is_too_new(bytes: &[u8]) -> bool {
        Manifest::verified(bytes).is_ok_and(|(version, _)| !VERSIONS.contains(&version))
    }

    /// Checks the hash, and returns the version and the text before the hash.
    fn verified(bytes: &[u8]) -> Result<(&str, &str), String> {
        let text = std::str::from_utf8(bytes).map_err(|_| "the file is not text")?;
        if text.starts_with('\u{feff}') || text.contains("\r\n") {
            return Err("an editor or a transfer in text mode has added a byte order mark or CRLF line ends".to_owned());
        }
        let version = text.lines().next().and_then(|line| line.strip_prefix(MAGIC));
        let version = version.filter(|it| it.parse::<u16>().is_ok()).ok_or("not the manifest of a SyncNet backup")?;
        let (listed, hash) = text.rsplit_once(TRAILER).ok_or("the file is incomplete")?;
        if hash.strip_suffix('\n') != Some(&hex::encode(Sha256::digest(listed))) {
            return Err("SHA-256 mismatch".to_owned());
        }
        Ok((version, listed))
    }

    /// Parses a manifest.
    ///
    /// # Errors
    /// Returns a description of the first problem.
    pub fn parse(bytes: &[u8]) -> Result<Manifest, String> {
        let (version, listed) = Manifest::verified(bytes)?;
        if !VERSIONS.contains(&version) {
            return Err(format!("unsupported backup version {version}; upgrade this program"));
        }
        let mut manifest = Manifest::default();
        for (number, line) in (1u64..).zip(listed.lines()).skip(1) {
            manifest.add_line(line).ok_or_else(|| format!("line {number} is invalid"))?;
        }
        let mut numbers = BTreeSet::new();
        let is_complete = |it: &Generation| it.last() == it.head.index && it.head.trimmed < it.head.index;
        if !manifest.files().all(|file| numbers.insert(file.number)) || !manifest.generations.iter().all(is_complete) {
            return Err("the list of files is inconsistent".to_owned());
        }
        Ok(manifest)
    }

    fn add_line(&mut self, line: &str) -> Option<()> {
        let mut words = Words(line.split(' '));
        match words.0.next()? {
            "generation" => {
                let head = BackupHead {
                    cluster: ClusterId(u64::from_be_bytes(words.hex("cluster")?)),
                    index: LogIndex(words.number("index")?),
                    chain: u32::from_be_bytes(words.hex("chain")?),
                    digest: u64::from_be_bytes(words.hex("digest")?),
                    time_ms: words.number("time_ms")?,
                    messages: words.number("messages")?,
                    trimmed: LogIndex(words.number("trimmed")?),
                };
                self.generations.push(Generation { head, ..Generation::default() });
            }
            "unconfirmed" => self.generations.last_mut()?.is_unconfirmed = true,
            "file" => {
                self.posted_files.insert(FileId(words.number("id")?), words.number("size")?);
            }
            word @ ("deleted" | "unavailable") => {
                let absence = [Absence::Deleted, Absence::Unavailable].into_iter().find(|it| it.name() == word)?;
                self.generations.last_mut()?.absent.insert(FileId(words.number("id")?), absence);
            }
            word => {
                let generation = self.generations.last_mut()?;
                let file = FileInfo {
                    kind: [FileKind::Base, FileKind::Pack].into_iter().find(|kind| kind.name() == word)?,
                    number: words.number("number")?.try_into().ok()?,
                    last: Some(LogIndex(words.number("last")?)).filter(|last| *last > generation.last())?,
                    bytes: words.number("bytes")?,
                    sha256: words.hex("sha256")?,
                };
                match file.kind {
                    FileKind::Base if generation.files().next().is_some() => return None,
                    FileKind::Base => generation.base = Some(file),
                    FileKind::Pack => generation.packs.push(file),
                }
            }
        }
        words.0.next().is_none().then_some(())
    }
}

/// The `name=value` words of a line.
struct Words<'a>(Split<'a, char>);

impl<'a> Words<'a> {
    fn value(&mut self, name: &str) -> Option<&'a str> {
        self.0.next()?.strip_prefix(name)?.strip_prefix('=')
    }

    fn number(&mut self, name: &str) -> Option<u64> {
        self.value(name)?.parse().ok()
    }

    fn hex<const N: usize>(&mut self, name: &str) -> Option<[u8; N]> {
        let mut bytes = [0; N];
        hex::decode_to_slice(self.value(name)?, &mut bytes).ok().map(|()| bytes)
    }
}
