//! Decides whether a new upload fits the limits.

use std::fmt;

use super::super::shares::{Owner, has_share};
use super::Files;
use crate::limits;
use crate::model::{ErrorCode, format_bytes};
use crate::types::Origin;

/// The limit that an upload would exceed. Sizes are in bytes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum ExceededLimit {
    Disabled,
    Size { size: u64, limit: u64 },
    UserQuota { size: Option<u64>, used: u64, limit: u64 },
    TotalQuota { size: Option<u64>, used: u64, limit: u64 },
    Table { own: usize, total: usize },
    Uploads { own: usize, total: usize },
}

impl ExceededLimit {
    pub fn code(self) -> ErrorCode {
        match self {
            ExceededLimit::Disabled | ExceededLimit::Size { .. } => ErrorCode::FileTooLarge,
            ExceededLimit::UserQuota { .. } => ErrorCode::FileQuotaExceeded,
            ExceededLimit::TotalQuota { .. } | ExceededLimit::Table { .. } => ErrorCode::FilesFull,
            ExceededLimit::Uploads { .. } => ErrorCode::TooManyUploads,
        }
    }
}

impl fmt::Display for ExceededLimit {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        const RAISE: &str = "or ask an administrator to raise the limit";
        // Guests cannot delete messages.
        const RETAIN: &str = "or to set files.retention";
        let file = |size: Option<u64>| size.map_or("the file".into(), |it| format!("the file ({})", format_bytes(it)));
        match *self {
            ExceededLimit::Disabled => f.write_str("uploads are turned off: files.size_max is 0 B"),
            ExceededLimit::Size { size, limit } => {
                let (file, limit) = (file(Some(size)), format_bytes(limit));
                write!(f, "{file} is too large: files.size_max is {limit}; send a smaller file, {RAISE}")
            }
            ExceededLimit::UserQuota { size, used, limit } => write!(
                f,
                "{} exceeds your quota: files.user_quota is {}, and you use {}; delete messages with files, {RAISE} {RETAIN}",
                file(size),
                format_bytes(limit),
                format_bytes(used)
            ),
            ExceededLimit::TotalQuota { size, used, limit } => write!(
                f,
                "{} exceeds the cluster's quota: files.total_quota is {}, and {} are in use; delete messages with \
                 files, {RAISE} {RETAIN}",
                file(size),
                format_bytes(limit),
                format_bytes(used)
            ),
            ExceededLimit::Table { own, total } => write!(
                f,
                "too many files: the cluster has {total} of at most {}, and {own} are yours; delete messages with \
                 files, or ask an administrator to set files.retention",
                limits::FILES_MAX
            ),
            ExceededLimit::Uploads { own, total } => write!(
                f,
                "too many uploads are in progress: you have {own} of at most {}, and the cluster has {total} of at \
                 most {}; try again when one has finished",
                limits::FILE_UPLOADS_PER_USER_MAX,
                limits::FILE_UPLOADS_MAX
            ),
        }
    }
}

impl Files {
    /// Returns how many bytes to reserve for a new upload. For an unknown size, that is all that the limits allow.
    pub(in crate::chat) fn allowance(
        &self,
        owner: Owner,
        origin: Origin,
        size: Option<u64>,
    ) -> Result<u64, ExceededLimit> {
        let (limits, usage) = (self.limits(), self.usage_of(owner));
        let own_left = limits.user_quota.saturating_sub(usage.bytes);
        let total_left = limits.total_quota.saturating_sub(self.bytes());
        let needed = size.unwrap_or(1);
        if limits.size_max == 0 {
            Err(ExceededLimit::Disabled)
        } else if needed > limits.size_max {
            Err(ExceededLimit::Size { size: needed, limit: limits.size_max })
        } else if needed > own_left {
            Err(ExceededLimit::UserQuota { size, used: usage.bytes, limit: limits.user_quota })
        } else if needed > total_left {
            Err(ExceededLimit::TotalQuota { size, used: self.bytes(), limit: limits.total_quota })
        } else if !has_share(usage.files, self.len(), limits::FILES_MAX) {
            Err(ExceededLimit::Table { own: usage.files, total: self.len() })
        } else {
            self.check_uploads(owner, origin).map(|()| size.unwrap_or(limits.size_max.min(own_left).min(total_left)))
        }
    }

    fn check_uploads(&self, owner: Owner, origin: Origin) -> Result<(), ExceededLimit> {
        let total = self.uploads().count();
        let own = self.reservations().filter(|(_, record, _)| record.owner == owner).count();
        let of_network = self.reservations().filter(|(.., reservation)| reservation.origin == origin).count();
        let fits = own < limits::FILE_UPLOADS_PER_USER_MAX
            && has_share(own, total, limits::FILE_UPLOADS_MAX)
            && (origin == Origin(0) || of_network < limits::FILE_UPLOADS_MAX / limits::NETWORK_DIVISOR);
        if fits { Ok(()) } else { Err(ExceededLimit::Uploads { own, total }) }
    }
}
