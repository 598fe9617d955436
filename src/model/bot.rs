//! Bots: the identities of tokens of scope `post`.
//!
//! A bot's user name is its label followed by a marker. The marker contains a space, which no release allows in the name of
//! an account or a guest. So neither can pose as the other, even in clients that know nothing of bots. The JSON interfaces
//! and the library also report a separate flag, so that programs need not inspect the name.

use super::Name;

/// The name of the scope. It is not a [`Scope`](super::Scope), because each of those can read.
pub(crate) const POST_SCOPE: &str = "post";

/// Part of the replicated history, so it must not change.
const MARKER: &str = " [bot]";

pub(crate) fn bot_name(label: &Name) -> Name {
    Name::new(&format!("{}{MARKER}", label.shown), &format!("{}{MARKER}", label.folded))
}

/// Returns the name without its marker, or `None` if the user is not a bot.
pub(crate) fn bot_label(user: &str) -> Option<&str> {
    user.strip_suffix(MARKER)
}

pub(crate) fn is_bot(user: &str) -> bool {
    bot_label(user).is_some()
}

/// Splits typed text at whitespace and commas. A bot's marker stays with the word before it.
pub(crate) fn split_names(text: &str) -> Vec<String> {
    let mut words = Vec::<String>::new();
    for word in text.split(|c: char| c.is_whitespace() || c == ',').filter(|word| !word.is_empty()) {
        match words.last_mut().filter(|_| word == MARKER.trim_start()) {
            Some(label) => label.push_str(MARKER),
            None => words.push(word.to_string()),
        }
    }
    words
}
