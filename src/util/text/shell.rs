//! Quotes words for commands that a user is meant to copy.

use std::ffi::OsStr;

/// Returns text or a path as one word for sh, zsh and fish, in quotes if it needs them.
pub(crate) fn quote(word: impl AsRef<OsStr>) -> String {
    let word = word.as_ref().to_string_lossy();
    let is_plain = !word.is_empty() && word.chars().all(|c| c.is_alphanumeric() || "/._-+:@".contains(c));
    if is_plain { word.into_owned() } else { format!("'{}'", word.replace('\'', r"'\''")) }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn quotes_only_where_needed() {
        assert_eq!(quote("/etc/syncnet/cluster.secret"), "/etc/syncnet/cluster.secret");
        assert_eq!(quote("/x/ann's cluster/s"), r"'/x/ann'\''s cluster/s'");
        assert_eq!(quote(""), "''");
    }
}
