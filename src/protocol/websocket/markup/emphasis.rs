//! Tells `*bold*`, `_italic_` and `~~struck~~` from the same characters in globs, paths, identifiers and commands.

use std::ops::Range;

/// Words after which asterisks are wildcards.
const COMMANDS: &str = "chmod chown cp du git glob grep kubectl ls mv pkill rg rm rsync scp select sudo systemctl tar";

/// Returns what is between the markers of the emphasis at `range`, unless they are to be shown literally.
pub(super) fn inner<'a>(text: &'a str, range: &Range<usize>) -> Option<&'a str> {
    let source = &text[range.clone()];
    let marker = ["~~", "*", "_"].into_iter().find(|marker| source.starts_with(marker))?;
    let inner = source.strip_circumfix(marker, marker)?;
    let before = text[..range.start].rsplit('\n').next()?;
    let after = text[range.end..].split('\n').next()?;
    let is_wide = |c: char| !c.is_ascii();
    let starts_word = before.is_empty() || before.ends_with(|c: char| c.is_whitespace() || c == '(' || is_wide(c));
    // Punctuation ends a sentence only if no extension or path follows it.
    let rest = after.trim_start_matches(['.', ',', ':', ';', '!', '?', ')']);
    let ends_word = rest.is_empty() || rest.starts_with(|c: char| c.is_whitespace() || is_wide(c));
    let is_prose =
        !inner.starts_with(['.', '/', '-', '=']) && !inner.ends_with(['/', '-', '=']) && !inner.contains(marker);
    let is_command = marker == "*" && (before.split_whitespace().any(is_shell_word) || inner.ends_with(".log"));
    (starts_word && ends_word && is_prose && !is_command && inner.contains(char::is_alphanumeric)).then_some(inner)
}

fn is_shell_word(word: &str) -> bool {
    let is_option =
        word.strip_prefix('-').is_some_and(|rest| rest.starts_with(|c: char| c.is_ascii_alphabetic() || c == '-'));
    is_option || matches!(word, "$" | "|") || COMMANDS.split(' ').any(|command| command == word)
}
