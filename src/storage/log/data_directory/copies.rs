//! Lists and reuses the copies of files in the data directory of a stopped server.

use std::collections::BTreeMap;
use std::fs::{self, DirBuilder, File};
use std::io;
use std::os::unix::fs::DirBuilderExt;
use std::path::Path;

use super::replacement;
use crate::storage::log::FILES_DIR;
use crate::types::FileId;

/// Returns the files of which there is a complete copy, in ascending order.
pub(crate) fn stored_files(data: &Path) -> Vec<FileId> {
    let entries = data.join(FILES_DIR).read_dir().into_iter().flatten().flatten();
    let mut files = Vec::from_iter(entries.filter_map(|entry| entry.file_name().to_str()?.parse().ok().map(FileId)));
    files.sort_unstable();
    files
}

/// Links copies into the directory's new contents, so that they take no space and need no transfer. The server checks them like
/// any other copy. `files` has their sizes. Returns the size of those that are not linked.
pub(crate) fn link_files(data: &Path, incoming: &Path, files: &BTreeMap<FileId, u64>) -> io::Result<u64> {
    if files.is_empty() {
        return Ok(0);
    }
    let folder = incoming.join(FILES_DIR);
    DirBuilder::new().mode(0o700).create(&folder)?;
    replacement::inherit_owner(data, &folder)?;
    let link = |name: String| fs::hard_link(data.join(FILES_DIR).join(&name), folder.join(&name));
    let bytes = files.iter().filter(|(file, _)| link(file.to_string()).is_err()).map(|(_, size)| size).sum();
    File::open(folder)?.sync_all().map(|()| bytes)
}
