//! Decides whether a new upload fits the limits.

use std::fmt;

use super::table::Files;
use crate::chat::env::{Owner, has_share};
use crate::limits;
use crate::model::{ErrorCode, format_bytes};
use crate::types::{FeatureLevel, Origin};

/// The limit that an upload would exceed. Sizes are in bytes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum ExceededLimit {
    Disabled,
    Size { size: u64, limit: u64 },
    UserQuota { size: Option<u64>, used: u64, limit: u64 },
    TotalQuota { size: Option<u64>, used: u64, limit: u64 },
    UserCount { limit: usize },
    TotalCount { limit: usize },
    Table { own: usize, total: usize },
    Uploads { own: usize, total: usize },
}

impl ExceededLimit {
    pub fn code(self) -> ErrorCode {
        match self {
            ExceededLimit::Disabled | ExceededLimit::Size { .. } => ErrorCode::FileTooLarge,
            ExceededLimit::UserQuota { .. } | ExceededLimit::UserCount { .. } => ErrorCode::FileQuotaExceeded,
            ExceededLimit::TotalQuota { .. } | ExceededLimit::TotalCount { .. } | ExceededLimit::Table { .. } => {
                ErrorCode::FilesFull
            }
            ExceededLimit::Uploads { .. } => ErrorCode::TooManyUploads,
        }
    }
}

impl fmt::Display for ExceededLimit {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        const RAISE: &str = "or ask an administrator to raise the limit";
        const DELETE: &str = "list and delete your files with /files in the chat";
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
                "{} exceeds your quota: files.user_quota is {}, and you use {}; {DELETE}, {RAISE} {RETAIN}",
                file(size),
                format_bytes(limit),
                format_bytes(used)
            ),
            ExceededLimit::TotalQuota { size, used, limit } => write!(
                f,
                "{} exceeds the cluster's quota: files.total_quota is {}, and {} are in use; \
                 {DELETE}, {RAISE} {RETAIN}",
                file(size),
                format_bytes(limit),
                format_bytes(used)
            ),
            ExceededLimit::UserCount { limit } => {
                write!(f, "you have too many files: files.user_quota allows {limit}; {DELETE}, {RAISE} {RETAIN}")
            }
            ExceededLimit::TotalCount { limit } => write!(
                f,
                "the cluster has too many files: files.total_quota allows {limit}; {DELETE}, {RAISE} {RETAIN}"
            ),
            ExceededLimit::Table { own, total } => write!(
                f,
                "too many files: the cluster has {total} of at most {}, and {own} are yours; {DELETE}, \
                 or ask an administrator to upgrade all servers",
                limits::LEGACY_FILES_MAX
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

/// Returns the number of files that a quota allows.
fn files_within(quota: u64, default: u64) -> usize {
    (quota.max(default) / limits::QUOTA_BYTES_PER_FILE).min(limits::FILES_CEILING as u64) as usize
}

impl Files {
    /// Returns the maximum number of files in the cluster.
    pub fn capacity(&self, level: FeatureLevel) -> usize {
        if level < FeatureLevel::AGING {
            return limits::LEGACY_FILES_MAX;
        }
        files_within(self.limits().total_quota, limits::FILE_TOTAL_QUOTA_DEFAULT)
    }

    /// Returns how many bytes to reserve for a new upload. For an unknown size, that is all that the limits allow.
    pub(super) fn allowance(
        &self,
        level: FeatureLevel,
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
        } else {
            self.check_count(level, usage.files)?;
            self.check_uploads(owner, origin).map(|()| size.unwrap_or(limits.size_max.min(own_left).min(total_left)))
        }
    }

    fn check_count(&self, level: FeatureLevel, own: usize) -> Result<(), ExceededLimit> {
        let (total, capacity) = (self.len(), self.capacity(level));
        let own_max = files_within(self.limits().user_quota, limits::FILE_USER_QUOTA_DEFAULT);
        if level < FeatureLevel::AGING && !has_share(own, total, capacity) {
            Err(ExceededLimit::Table { own, total })
        } else if own >= own_max {
            Err(ExceededLimit::UserCount { limit: own_max })
        } else if total >= capacity {
            Err(ExceededLimit::TotalCount { limit: capacity })
        } else {
            Ok(())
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
