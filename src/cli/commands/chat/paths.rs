//! Paths in chat commands. They are quoted as in a shell, which is also what terminals insert for a dropped file.

use std::ffi::OsString;
use std::os::unix::ffi::OsStringExt;
use std::path::{Path, PathBuf};

use percent_encoding::percent_decode_str;

/// Maximum number of completions for a path.
const COMPLETIONS_MAX: usize = 1000;

/// Splits a line into its first word, without quotes and escapes, and the rest. Returns `None` if a quote is not closed.
pub(super) fn split(line: &str) -> Option<(String, &str)> {
    let (mut word, mut quote) = (String::new(), None);
    let mut chars = line.char_indices().peekable();
    while let Some((at, c)) = chars.next() {
        match (c, quote) {
            // Other spaces are part of names, such as those of screenshots on macOS, and are not escaped.
            (' ' | '\t', None) => return Some((word, line[at..].trim_start())),
            ('\'' | '"', None) => quote = Some(c),
            _ if quote == Some(c) => quote = None,
            ('\\', None | Some('"')) => {
                let escaped = chars.next_if(|(_, next)| quote.is_none() || "\"\\$`".contains(*next));
                word.push(escaped.map_or(c, |(_, next)| next));
            }
            _ => word.push(c),
        }
    }
    quote.is_none().then_some((word, ""))
}

/// Expands a leading `~` or a `file://` URL.
pub(super) fn expand(word: &str) -> PathBuf {
    if let Some(path) = word.strip_prefix("file://").filter(|path| path.starts_with('/')) {
        return OsString::from_vec(percent_decode_str(path).collect()).into();
    }
    match (Path::new(word).strip_prefix("~"), std::env::var_os("HOME")) {
        (Ok(rest), Some(home)) => Path::new(&home).join(rest),
        _ => word.into(),
    }
}

/// Returns the completions of a partly typed path, each of which replaces all of it.
pub(super) fn complete(typed: &str) -> Vec<String> {
    let closed = ["", "'", "\""].map(|quote| format!("{typed}{quote}"));
    let Some((word, "")) = closed.iter().find_map(|line| split(line)) else { return Vec::new() };
    let (directory, prefix) = word.split_at(word.rfind('/').map_or(0, |at| at + 1));
    let entries = std::fs::read_dir(expand(if directory.is_empty() { "." } else { directory }));
    let candidates = entries.into_iter().flatten().flatten().filter_map(|entry| {
        let name = entry.file_name().into_string().ok()?;
        let is_hidden = name.starts_with('.') && prefix.is_empty();
        let is_match = name.starts_with(prefix) && !is_hidden && !name.contains(char::is_control);
        is_match.then(|| escape(&format!("{directory}{name}")) + if entry.path().is_dir() { "/" } else { " " })
    });
    let mut candidates: Vec<String> = candidates.take(COMPLETIONS_MAX).collect();
    candidates.sort();
    candidates
}

fn escape(path: &str) -> String {
    path.chars().flat_map(|c| " '\"\\".contains(c).then_some('\\').into_iter().chain([c])).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn quotes_and_escapes_work_as_in_a_shell() {
        for (line, word, rest) in [
            ("a.log it's broken", "a.log", "it's broken"),
            (r"/tmp/Screen\ Shot\ \(1\).png  look", "/tmp/Screen Shot (1).png", "look"),
            (r"'/tmp/it'\''s a\b' ", r"/tmp/it's a\b", ""),
            (r#""a \"b\" \c""#, r#"a "b" \c"#, ""),
            ("1.00\u{202F}PM.png", "1.00\u{202F}PM.png", ""),
        ] {
            assert_eq!(split(line), Some((word.to_string(), rest)), "{line}");
        }
        assert_eq!(split("'open"), None);
        assert_eq!(expand("file:///tmp/a%20b"), Path::new("/tmp/a b"));
        assert_eq!(expand("~a/b"), Path::new("~a/b"));
    }

    #[test]
    fn completions_are_escaped() {
        let root = tempfile::tempdir().unwrap();
        std::fs::write(root.path().join("a b.log"), "").unwrap();
        std::fs::create_dir(root.path().join("a dir")).unwrap();
        let root = root.path().display();
        let expected = [format!(r"{root}/a\ b.log "), format!(r"{root}/a\ dir/")];
        assert_eq!(complete(&format!(r"{root}/a\ ")), expected);
        assert_eq!(complete(&format!("'{root}/a ")), expected);
        assert!(complete(&format!("{root}/a text")).is_empty());
    }
}
