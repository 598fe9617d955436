//! The repository that an event of GitHub or Gitea is about.

use crate::protocol::json::Json;
use crate::protocol::webhooks::payload::{first, scalar, text};
use crate::protocol::webhooks::text::key;

/// Returns the name to display.
pub fn place(event: Json<'_>) -> &str {
    first(event, &["repository.full_name", "organization.login"])
}

pub fn is_default_branch(event: Json<'_>, branch: &str) -> bool {
    !branch.is_empty() && branch == text(event, "repository.default_branch")
}

/// Builds the replacement key of something in the repository. A repository that is created again under the same name
/// has other keys, because its numbers start again.
pub fn key_in(event: Json<'_>, names: &[&str]) -> String {
    let created = scalar(event, "repository.created_at");
    key(&[&["github", text(event, "repository.html_url"), &created], names].concat())
}
