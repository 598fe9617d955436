//! Limits for reading webhooks.

/// Size of the filter that remembers firing alerts beyond `REPORT_MEMBERS_MAX`, in bits. With 10,000 firing alerts, it
/// mistakes about one resolved alert in 2,500 for a firing one, which is then counted but not named.
pub(crate) const REPORT_FILTER_BITS: usize = 1 << 18;

/// Maximum size of a JSON body that is read incrementally, in bytes. It costs time, but no memory. GitHub sends up to
/// 25 MB, and Grafana about 2 KB per alert.
pub(crate) const WEBHOOK_STREAM_BYTES_MAX: usize = 64 * 1024 * 1024;
/// Maximum size of what is parsed at once, in bytes: one alert or commit, all other fields of the payload, or a body
/// that cannot be read incrementally.
pub(crate) const WEBHOOK_PART_BYTES_MAX: usize = super::HTTP_BODY_BYTES_MAX;
/// Strings in a streamed body are truncated to this many bytes, because no message could hold more.
pub(crate) const WEBHOOK_STRING_BYTES_MAX: usize = super::MESSAGE_BYTES_CEILING;
/// Minimum average size of alerts or commits, in bytes. Each one costs a parse and a hash, so this bounds the work per
/// byte. Real ones have several hundred bytes.
pub(crate) const WEBHOOK_ELEMENT_BYTES_MIN: usize = 24;
/// The number of alerts or commits that are exempt from `WEBHOOK_ELEMENT_BYTES_MIN`, for hand-written payloads.
pub(crate) const WEBHOOK_SMALL_ELEMENTS_MAX: usize = 256;

/// Maximum length of a webhook's title, in bytes. A title should be readable at a glance.
pub(crate) const WEBHOOK_TITLE_BYTES_MAX: usize = 256;
/// Maximum length of a webhook's link, in bytes. Longer URLs fail in some browsers and proxies.
pub(crate) const WEBHOOK_LINK_BYTES_MAX: usize = 2048;
/// Maximum length of a webhook's tags, in bytes. They hold a state and a severity.
pub(crate) const WEBHOOK_TAGS_BYTES_MAX: usize = 128;
/// Maximum length of a line that stands for a linked text, such as a comment or a commit message, in bytes.
pub(crate) const WEBHOOK_SUMMARY_BYTES_MAX: usize = 320;
/// Maximum commit subjects shown for a push. The link leads to the others.
pub(crate) const PUSH_COMMITS_SHOWN: usize = 3;
/// Maximum failed jobs or measured series that are named in one line.
pub(crate) const WEBHOOK_ITEMS_SHOWN: usize = 20;

/// Maximum size of a group whose alerts are all listed. More would push other messages out of view.
pub(crate) const ALERTS_LISTED_MAX: usize = 20;
/// The number of alerts that are listed as examples of a larger group.
pub(crate) const ALERT_EXAMPLES_SHOWN: usize = 5;
/// Maximum labels, annotations or values shown per alert. Kubernetes alerts have about 15 labels.
pub(crate) const ALERT_FIELDS_MAX: usize = 40;
/// Maximum length of a label's name or value, in bytes. Fits any host name.
pub(crate) const ALERT_LABEL_BYTES_MAX: usize = 256;
/// Maximum length of an annotation, in bytes. Fits a long paragraph or a link.
pub(crate) const ALERT_ANNOTATION_BYTES_MAX: usize = 2048;
/// The number of values counted per label in a large group. Any value that more than one in 33 alerts has is found.
pub(crate) const ALERT_VALUES_COUNTED: usize = 32;
/// The number of most common values shown per label in a large group.
pub(crate) const ALERT_VALUES_SHOWN: usize = 5;

const _: () = assert!(
    WEBHOOK_TITLE_BYTES_MAX <= super::NOTICE_LINE_BYTES_MAX && WEBHOOK_LINK_BYTES_MAX <= super::NOTICE_LINK_BYTES_MAX
);
