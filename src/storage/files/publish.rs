//! Makes finished copies durable under their names. Copies that finish together share the cost: the file system commits
//! their data at once, and the directory is synced once.

use super::copy::FinishedCopy;
use super::{CopyKind, FILES_DIR, StoreError};
use crate::model::FileContent;
use crate::storage::log::disk::{Disk, DiskFile, start_writeback};
use crate::types::FileId;

/// A copy whose bytes are all written, but which is neither synced nor renamed.
#[derive(Debug)]
pub(super) struct Unpublished<F> {
    pub file: FileId,
    pub token: u64,
    pub copy: FinishedCopy<F>,
}

pub(super) struct Published {
    pub file: FileId,
    pub token: u64,
    /// After an error, the incomplete copy may still exist.
    pub result: Result<FileContent, StoreError>,
}

/// Returns the result for each copy, in order.
pub(super) fn publish<D: Disk>(disk: &D, copies: Vec<Unpublished<D::File>>) -> Vec<Published> {
    if copies.len() > 1 {
        copies.iter().for_each(|it| start_writeback(&it.copy.file));
    }
    // A rename between two syncs would make the second one commit the file system's journal again.
    let mut results: Vec<_> = copies.into_iter().map(sync).collect();
    for Published { file, result, .. } in results.iter_mut().filter(|it| it.result.is_ok()) {
        if let Err(error) = disk.rename(&CopyKind::Partial.path(*file), &CopyKind::Complete.path(*file)) {
            *result = Err(error.into());
        }
    }
    if results.iter().any(|it| it.result.is_ok())
        && let Err(error) = disk.sync_dir(FILES_DIR).map_err(StoreError::from)
    {
        for Published { file, result, .. } in results.iter_mut().filter(|it| it.result.is_ok()) {
            let _ = disk.remove(&CopyKind::Complete.path(*file));
            *result = Err(error.clone());
        }
    }
    results
}

fn sync<F: DiskFile>(Unpublished { file, token, copy }: Unpublished<F>) -> Published {
    Published { file, token, result: copy.file.sync_data().map(|()| copy.content).map_err(StoreError::from) }
}
