//! The reasons for which a request about a file fails.

use crate::model::ErrorCode;
use crate::storage::files::StoreError;
use crate::types::ServerId;

/// Why a request is rejected.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Rejection {
    pub code: ErrorCode,
    pub text: String,
}

impl Rejection {
    pub fn new(code: ErrorCode, text: impl Into<String>) -> Rejection {
        Rejection { code, text: text.into() }
    }
}

impl From<ErrorCode> for Rejection {
    fn from(code: ErrorCode) -> Rejection {
        Rejection::new(code, code.message())
    }
}

/// Returns what the uploading client is told about a failure of this server's copy.
pub(super) fn rejection_of(server: ServerId, error: &StoreError) -> Rejection {
    match error {
        StoreError::Full { .. } => {
            Rejection::new(ErrorCode::FileDiskFull, format!("{server} cannot store the file: {error}"))
        }
        StoreError::Mismatch => {
            Rejection::new(ErrorCode::Malformed, "the file has changed during its upload; upload it again")
        }
        StoreError::Io(_) => Rejection::new(ErrorCode::Busy, format!("{server} cannot store the file: {error}")),
    }
}
