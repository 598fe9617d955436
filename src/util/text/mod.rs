//! Decodes, shortens, quotes and compares text. The modules are independent of each other.

pub(crate) mod charset;
pub(crate) mod ends;
pub(crate) mod file_name;
pub(crate) mod folding;
pub(crate) mod job_report;
pub(crate) mod json_line;
pub(crate) mod percent;
pub(crate) mod redact;
pub(crate) mod shell;
pub(crate) mod sms;
pub(crate) mod spelling;
pub(crate) mod truncate;
pub(crate) mod wrap;
