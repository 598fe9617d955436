//! A second copy of a checkpoint, `checkpoint/<index>.spare`, which takes its place if it is lost.
//!
//! Normally the second oldest checkpoint is the spare of the oldest. After an erasure, readable messages lie between
//! the two, and a new server that started from the second would lack them.

use std::io;

use super::{BLOCK, DIR_NAME, SUFFIX, file_name, index_of};
use crate::storage::log::checked_file::{commit_file, create_or_replace};
use crate::storage::log::disk::{Disk, DiskFile, sync_error};
use crate::types::LogIndex;

const SPARE_SUFFIX: &str = ".spare";

pub(super) fn spare_name(index: LogIndex) -> String {
    file_name(index).replace(SUFFIX, SPARE_SUFFIX)
}

/// Durably copies the checkpoint at `index`.
pub(crate) fn create_spare<D: Disk>(disk: &D, index: LogIndex) -> io::Result<()> {
    let temporary = format!("{}.tmp", spare_name(index));
    let (original, copy) = (disk.open(&file_name(index))?, create_or_replace(disk, &temporary)?);
    let size = original.size()?;
    let copied = (0..size).step_by(BLOCK as usize).try_for_each(|offset| {
        let mut bytes = vec![0; BLOCK.min(size - offset) as usize];
        original.read_at(&mut bytes, offset)?;
        copy.write_at(&bytes, offset)
    });
    if copied.is_err() {
        return disk.remove(&temporary).and(copied);
    }
    commit_file(disk, &copy, &temporary, &spare_name(index)).map_err(sync_error)
}

/// Puts spares in the place of missing checkpoints, and returns the indexes of those.
pub(super) fn promote_spares<D: Disk>(disk: &D) -> io::Result<Vec<LogIndex>> {
    let names = disk.list(DIR_NAME)?;
    let originals = names.iter().filter_map(|name| Some(format!("{}{SUFFIX}", name.strip_suffix(SPARE_SUFFIX)?)));
    let missing: Vec<_> = originals.filter(|name| !names.contains(name)).filter_map(|name| index_of(&name)).collect();
    for &index in &missing {
        disk.rename(&spare_name(index), &file_name(index))?;
        disk.sync_dir(DIR_NAME).map_err(sync_error)?;
    }
    Ok(missing)
}
