//! Makes the names of uploaded files safe to print and to use in a path.

use crate::limits::{FILE_EXTENSION_BYTES_MAX, FILE_NAME_BYTES_MAX};

/// The name of a file whose own name has nothing usable.
const FALLBACK: &str = "file";

/// Reduces a name to one printable path component of at most `limits::FILE_NAME_BYTES_MAX`. Directories are dropped, and
/// a long name keeps its extension. A safe name is returned unchanged.
pub(crate) fn safe_file_name(name: &str) -> String {
    let visible: String = name.chars().filter(|c| !is_hidden(*c)).collect();
    let last = visible.rsplit(['/', '\\']).map(str::trim).find(|part| !part.is_empty()).unwrap_or_default();
    let short = shorten(last);
    if short.chars().all(|c| c == '.' || c.is_whitespace()) { FALLBACK.to_owned() } else { short }
}

fn shorten(name: &str) -> String {
    if name.len() <= FILE_NAME_BYTES_MAX {
        return name.to_owned();
    }
    let extension = name.rfind('.').map(|at| &name[at..]).filter(|it| it.len() <= FILE_EXTENSION_BYTES_MAX);
    let extension = extension.unwrap_or_default();
    let stem = &name[..name.floor_char_boundary(FILE_NAME_BYTES_MAX - extension.len())];
    format!("{}{extension}", stem.trim_end())
}

/// Returns whether a character controls a terminal, breaks a line, reorders text or has no width. The joiners U+200C and
/// U+200D are kept, because some scripts and emoji need them.
fn is_hidden(c: char) -> bool {
    c.is_control()
        || matches!(c,
            '\u{00AD}' | '\u{061C}' | '\u{180E}' | '\u{200B}' | '\u{200E}' | '\u{200F}' | '\u{2028}'..='\u{202E}'
            | '\u{2060}'..='\u{206F}' | '\u{FEFF}' | '\u{FFF9}'..='\u{FFFB}' | '\u{E0000}'..='\u{E007F}')
}

#[cfg(test)]
mod tests {
    use std::path::{Component, Path};

    use super::*;
    use crate::util::rng::Rng;

    #[test]
    fn ordinary_names_are_unchanged() {
        for name in ["a.log", "Screen Shot 1.png", "it's \"x\".txt", "日本語 ログ.txt", ".env", "a..b", "<b>&%41"]
        {
            assert_eq!(safe_file_name(name), name);
        }
    }

    #[test]
    fn directories_and_hidden_characters_are_removed() {
        for (name, safe) in [
            ("../../etc/passwd", "passwd"),
            ("C:\\Users\\ann\\shot.png", "shot.png"),
            ("logs/ /", "logs"),
            (" a\r\n\u{1b}[2J\0.txt ", "a[2J.txt"),
            ("photo\u{202E}gnp.exe", "photognp.exe"),
            ("", "file"),
            ("/", "file"),
            (".", "file"),
            ("a/..", "file"),
            (".\u{200B}.", "file"),
        ] {
            assert_eq!(safe_file_name(name), safe, "{name:?}");
        }
    }

    #[test]
    fn a_long_name_keeps_its_extension() {
        assert_eq!(safe_file_name(&format!("{}.png", "日".repeat(100))), format!("{}.png", "日".repeat(83)));
        assert_eq!(safe_file_name(&format!("a.{}", "x".repeat(300))), format!("a.{}", "x".repeat(253)));
    }

    #[test]
    fn any_result_is_one_path_component_and_stays_unchanged() {
        let long = ["x".repeat(126), ".".repeat(127), " ".repeat(126), "日".repeat(42)];
        let mut parts = vec!["/", "\\", ".", "..", " ", "\u{3000}", "\n", "\u{202E}", "a", ".gz"];
        parts.extend(long.iter().map(String::as_str));
        let mut rng = Rng::new(33);
        for length in (0..5_000).map(|n| n % 8) {
            let name: String = (0..length).map(|_| *rng.pick(&parts).unwrap()).collect();
            let safe = safe_file_name(&name);
            assert_eq!(Path::new(&safe).components().collect::<Vec<_>>(), [Component::Normal(safe.as_ref())]);
            assert!(safe.len() <= FILE_NAME_BYTES_MAX, "{name:?}");
            assert_eq!(safe_file_name(&safe), safe, "{name:?}");
        }
    }
}
