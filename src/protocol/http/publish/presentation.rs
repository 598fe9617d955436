//! Collects the parts of a draft that only ntfy clients show, and marks what stands in for them in the notice.

use std::sync::Arc;

use percent_encoding::percent_decode_str;

use super::actions;
use super::draft::Draft;
use crate::limits;
use crate::model::{ExternalFile, Notice, Presentation};
use crate::protocol::http::HttpError;
use crate::util::plain_text::repair_line;

/// Returns the presentation of `notice`, which was built from `draft`, if it needs one. An uploaded file takes the
/// place of an external one.
///
/// # Errors
/// Fails if the presentation is too large.
pub fn build(mut draft: Draft, notice: &Notice<'_>) -> Result<Option<Arc<Presentation>>, HttpError> {
    let attachment = external_file(&draft);
    let keeps_links = draft.actions.lacks_button || (draft.has_file && attachment.is_some());
    let mut presentation = Presentation {
        buttons: std::mem::take(&mut draft.actions.buttons),
        attachment: attachment.filter(|_| !draft.has_file),
        icon: actions::web_url(&draft.icon).map(|_| draft.icon.trim().to_string()).unwrap_or_default(),
        is_markdown: actions::boolean(&draft.markdown) == Some(true),
        ..Presentation::default()
    };
    if presentation == Presentation::default() {
        return Ok(None);
    }
    if !keeps_links {
        presentation.text_bytes = own_text(&draft, notice).and_then(|text| text.len().try_into().ok());
        presentation.replaces_link = notice.link != repair_line(&draft.click);
    }
    let (bytes, bytes_max) = (presentation.size_bound(), limits::PRESENTATION_BYTES_MAX);
    if bytes > bytes_max {
        let text = format!(
            "the actions, icon and attachment URL take {bytes} bytes, which exceeds the limit of {bytes_max}: shorten \
             or remove some of them"
        );
        return Err(HttpError::new(413, "text_too_long", &text));
    }
    // A message near the highest possible size limit is posted with its links alone.
    Ok((notice.len() + bytes <= limits::PRESENTED_MESSAGE_BYTES_MAX).then(|| presentation.into()))
}

fn external_file(draft: &Draft) -> Option<ExternalFile> {
    let label = draft.attachment()?.label;
    // Without `filename`, the label is the end of the URL's path.
    let is_named = !repair_line(&draft.filename).is_empty();
    let name = if is_named { label } else { repair_line(&percent_decode_str(&label).decode_utf8_lossy()).into_owned() };
    Some(ExternalFile { name, url: draft.attach.trim().to_string() })
}

/// Returns the notice's text without the lines that stand in for the presentation, unless others follow them.
fn own_text<'a>(draft: &Draft, notice: &'a Notice<'_>) -> Option<&'a str> {
    let text = notice.text.strip_suffix(&draft.listed_links(&notice.link))?.trim_end_matches('\n');
    Some(if draft.attachment_text().is_some_and(|substitute| substitute == text) { "" } else { text })
}
