//! The author index, `log/<FIRST>-<LAST>.aut`: who was behind each session that posted in these entries, as a
//! [sorted](super::sorted) file. Only a replay can tell, so a file covers the entries between two checkpoints, whose
//! build replays them anyway.
//!
//! A row is big-endian: u64 session, u64 id of the first message that it applies to, 16 bytes author, u64 account or 0.

use std::io;

use super::sorted::{Identity, field, join};
use crate::protocol::wire::links::{Authorship, KeyId};
use crate::storage::log::checked_file::FileError;
use crate::storage::log::disk::Disk;
use crate::storage::log::segment::DIR_NAME;
use crate::types::{AccountId, DirectoryId, Lamport, LogIndex, SessionId};

const SUFFIX: &str = ".aut";
const ROW_BYTES: usize = 40;

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct AuthorFile {
    pub first: LogIndex,
    pub last: LogIndex,
}

impl AuthorFile {
    /// Lists the files in ascending order. They may overlap.
    pub fn list(disk: &impl Disk) -> io::Result<Vec<AuthorFile>> {
        let parse = |name: &String| {
            let (first, last) = name.strip_suffix(SUFFIX)?.split_once('-')?;
            let file = AuthorFile { first: LogIndex(first.parse().ok()?), last: LogIndex(last.parse().ok()?) };
            (first.len() == 20 && last.len() == 20).then_some(file)
        };
        Ok(disk.list(DIR_NAME)?.iter().filter_map(parse).collect())
    }

    pub fn name(self) -> String {
        format!("{DIR_NAME}/{:020}-{:020}{SUFFIX}", self.first.0, self.last.0)
    }

    pub fn covers(self, index: LogIndex) -> bool {
        (self.first..=self.last).contains(&index)
    }

    fn identity(self, directory: DirectoryId) -> Identity {
        Identity { name: self.name(), magic: b"SYNCAUT\n", directory, entries: (self.first, self.last) }
    }

    /// Writes the rows, which must be ascending.
    pub fn write(
        self,
        disk: &impl Disk,
        directory: DirectoryId,
        rows: impl ExactSizeIterator<Item = (SessionId, Lamport, Authorship)>,
    ) -> io::Result<()> {
        let rows = rows.map(|(session, since, author)| {
            let [session, since, account] =
                [session.0, since.0, author.account.unwrap_or_default().0].map(u64::to_be_bytes);
            join::<ROW_BYTES>(&[&session, &since, &author.id.0, &account])
        });
        self.identity(directory).write(disk, rows)
    }

    /// Returns the author of a message that a session has posted in one of the file's entries.
    pub fn find(
        self,
        disk: &impl Disk,
        directory: DirectoryId,
        session: SessionId,
        id: Lamport,
    ) -> Result<Authorship, FileError> {
        let mut file = self.identity(directory).open::<_, ROW_BYTES>(disk)?;
        let key = [session.0, id.next().0].map(u64::to_be_bytes);
        let after = file.seek(key.as_flattened())?;
        let row = file.row(after.wrapping_sub(1))?.filter(|row| row.starts_with(&key[0]));
        let row = row.ok_or_else(|| FileError::damaged(&self.name(), 0, "a session is missing"))?;
        let account = AccountId(u64::from_be_bytes(field(&row, 32)));
        Ok(Authorship { id: KeyId(field(&row, 16)), account: Some(account).filter(|account| account.0 != 0) })
    }
}
