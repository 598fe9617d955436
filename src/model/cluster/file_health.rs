//! What a server reports about the posted files. It names no file and no room, because every user may see it.

use serde::{Deserialize, Serialize};

use crate::model::{Problem, Severity};
use crate::types::{FileId, ServerId};

const LOST: &str = "copy the lost files from a backup into a server's data directory, or delete their messages; \
    `syncnetctl log verify DATA_DIR` on a server shows their names; see docs/operate/lost-file.md";
const REJECTED: &str = "free disk space or check the disk on that server, or lower files.total_quota";
const INCOMPLETE: &str = "wait while the servers fetch the missing copies from each other; until then, start any offline \
    server, and do not wipe or remove one";

/// Part of [`ServerHealth`](crate::model::ServerHealth). The order of fields is part of the native protocol.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub struct FileHealth {
    /// The number of posted files in the cluster.
    pub count: u64,
    /// Their total size.
    pub bytes: u64,
    /// The value of `files.total_quota`.
    pub quota_bytes: u64,
    /// The files that some member has, but no majority of the voters.
    pub under_replicated: u64,
    /// The files that no member has.
    pub lost: u64,
    /// The first few of them.
    pub lost_ids: Vec<FileId>,
    /// The files that this server has yet to fetch from another member, except for those that were just uploaded.
    pub missing: u64,
    /// The files of which this server has only a corrupt copy.
    pub corrupt: u64,
    /// Why this server's disk has recently rejected a file.
    pub disk_error: Option<String>,
    /// Whether the server has yet to compare its disk with an up-to-date file table. The numbers then mean nothing.
    pub is_checking: bool,
}

impl FileHealth {
    /// Describes the problems that all servers report alike.
    pub(crate) fn cluster_problems(&self) -> Vec<Problem> {
        let mut problems = Vec::new();
        if self.lost > 0 {
            let cause = format!("no server has {}", list_files(self.lost, &self.lost_ids));
            problems.push(Problem::new("files_lost", Severity::Warning, [], cause, LOST));
        }
        if self.under_replicated > 0 {
            let cause = format!("no majority of the voters has {}", count_files(self.under_replicated));
            problems.push(Problem::new("files_missing", Severity::Warning, [], cause, INCOMPLETE));
        }
        problems
    }

    /// Describes the problems of the reporting server.
    pub(crate) fn server_problems(&self, server: ServerId) -> Vec<Problem> {
        let checking = self.is_checking.then(|| format!("{server} has not checked its files yet"));
        let missing = (self.missing > 0).then(|| format!("{server} lacks {}", count_files(self.missing)));
        let corrupt =
            (self.corrupt > 0).then(|| format!("{server} has a corrupt copy of {}", count_files(self.corrupt)));
        let disk = self.disk_error.as_ref().map(|error| format!("{server} cannot store files: {error}"));
        let all = [
            ("files_unchecked", checking, "wait until the server has caught up"),
            ("files_missing", missing, INCOMPLETE),
            ("files_missing", corrupt, if self.corrupt > self.lost { INCOMPLETE } else { LOST }),
            ("files_rejected", disk, REJECTED),
        ];
        let problem = |(code, cause, remedy): (_, Option<_>, _)| {
            Some(Problem::new(code, Severity::Warning, [server], cause?, remedy))
        };
        all.into_iter().filter_map(problem).collect()
    }
}

/// Formats a number of files, such as "1 file".
pub(crate) fn count_files(count: u64) -> String {
    format!("{count} {}", if count == 1 { "file" } else { "files" })
}

/// Formats a number of files with the first of their ids, such as "3 files (IDs 7, 9, ...)".
pub(crate) fn list_files(count: u64, ids: &[FileId]) -> String {
    let mut shown: Vec<String> = ids.iter().take(crate::limits::FILE_IDS_SHOWN_MAX).map(FileId::to_string).collect();
    if count > shown.len() as u64 {
        shown.push("...".to_owned());
    }
    format!("{} ({} {})", count_files(count), if count == 1 { "ID" } else { "IDs" }, shown.join(", "))
}
