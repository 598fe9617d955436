//! The `[files]` section: the limits of uploads.

use serde::Deserialize;
use toml::Spanned;

use super::Invalid;
use super::quantity::{self, Size, format_duration, format_size};
use crate::limits;
use crate::model::FileLimits;
use crate::types::Span;

#[derive(Default, Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct RawFiles {
    size_max: Option<Spanned<Size>>,
    user_quota: Option<Size>,
    total_quota: Option<Size>,
    retention: Option<Spanned<String>>,
}

impl RawFiles {
    pub fn validate(&self) -> Result<FileLimits, Invalid> {
        let default = FileLimits::default();
        Ok(FileLimits {
            size_max: self.size_max.as_ref().map_or(Ok(default.size_max), size_max)?,
            user_quota: self.user_quota.map_or(default.user_quota, |size| size.0),
            total_quota: self.total_quota.map_or(default.total_quota, |size| size.0),
            retention: self.retention.as_ref().map_or(Ok(default.retention), retention)?,
            ..default
        })
    }
}

fn size_max(raw: &Spanned<Size>) -> Result<u64, Invalid> {
    let Size(bytes) = *raw.get_ref();
    if bytes <= limits::FILE_BYTES_CEILING {
        return Ok(bytes);
    }
    let (size, max) = (format_size(bytes), format_size(limits::FILE_BYTES_CEILING));
    Err((raw.span(), format!("size_max = \"{size}\" must be between 0B, which turns uploads off, and {max}")))
}

fn retention(raw: &Spanned<String>) -> Result<Option<Span>, Invalid> {
    let text = raw.get_ref();
    match quantity::duration(text) {
        Ok(age) if age >= limits::FILE_RETENTION_MIN => Ok(Some(age)),
        _ if text == "forever" => Ok(None),
        _ => {
            let min = format_duration(limits::FILE_RETENTION_MIN);
            let problem = format!("must be \"forever\" or an age of at least {min} with a unit, such as \"30d\"");
            Err((raw.span(), format!("retention = {text:?} {problem}{}", quantity::unit_hint(text))))
        }
    }
}
