//! Files with secrets: who may read them, and what stands in them.

use std::fs::File;
use std::io::Read;
use std::os::unix::fs::MetadataExt;
use std::path::Path;

use super::{ConfigError, Secret};
use crate::limits;

/// How to make the cluster's secret: said wherever it is missing or can't be used.
pub const HOW_TO_MAKE: &str = "make one with: (umask 077; head -c 32 /dev/urandom | base64 > cluster.secret), \
     and copy it to every server";

/// The same of tokens.
pub const HOW_TO_MAKE_TOKENS: &str = "add one with: (umask 077; head -c 24 /dev/urandom | base64 >> http.tokens), \
     and copy the file to every server";

/// Reads what stands in a file. `how_to_make` says what to do without it.
pub fn load<T>(path: &Path, how_to_make: &str, decode: impl Fn(&str) -> Result<T, String>) -> Result<T, ConfigError> {
    let loaded = read(path, how_to_make).and_then(|text| decode(&text));
    loaded.map_err(|text| ConfigError { file: path.to_path_buf(), line: None, text })
}

/// Reads the file, if nobody but its owner can.
fn read(path: &Path, how_to_make: &str) -> Result<String, String> {
    let mut file = File::open(path).map_err(|e| match e.kind() {
        std::io::ErrorKind::NotFound => format!("the secret file isn't there; {how_to_make}"),
        _ => format!("can't read the secret file: {e}"),
    })?;
    let metadata = file.metadata().map_err(|e| format!("can't read the secret file: {e}"))?;
    if !metadata.is_file() {
        return Err(format!("the secret file isn't a file; {how_to_make}"));
    }
    if metadata.mode() & 0o077 != 0 {
        return Err(format!(
            "others than its owner may open the secret file (mode {:03o}); forbid it with: chmod 600 {}",
            metadata.mode() & 0o777,
            quoted(path)
        ));
    }
    if metadata.len() > limits::SECRET_FILE_BYTES_MAX {
        return Err(format!("the secret file is too long to be one; {how_to_make}"));
    }
    let mut text = String::new();
    file.by_ref()
        .take(limits::SECRET_FILE_BYTES_MAX)
        .read_to_string(&mut text)
        .map_err(|_| format!("the secret file isn't text; {how_to_make}"))?;
    Ok(text)
}

/// A path as a shell takes it.
fn quoted(path: &Path) -> String {
    let path = path.display().to_string();
    if path.chars().all(|c| c.is_alphanumeric() || "/._-+:@%".contains(c)) {
        return path;
    }
    format!("'{}'", path.replace('\'', "'\\''"))
}

/// Stands before the second secret, while the first is exchanged for it. A line alone doesn't do, for `base64` wraps a long secret over
/// several; and no secret has a colon.
const NEXT: &str = "next:";

/// Reads the cluster's secret, and the next one if there is one.
pub fn secrets(text: &str) -> Result<Vec<Secret>, String> {
    let parts = text.splitn(limits::SECRETS_MAX, NEXT).enumerate();
    parts.map(|(n, part)| decode(part).map_err(|error| if n > 0 { format!("{NEXT} {error}") } else { error })).collect()
}

/// Reads hex or base64. What could be both is hex.
fn decode(text: &str) -> Result<Secret, String> {
    // Some editors begin every file with a byte-order mark.
    let text = text.trim_start().trim_start_matches('\u{FEFF}');
    let digits: Vec<u8> = text.bytes().filter(|b| !b.is_ascii_whitespace()).collect();
    let bytes = hex(&digits)
        .or_else(|| base64(&digits))
        .ok_or_else(|| format!("the secret is neither hex nor base64; {HOW_TO_MAKE}"))?;
    if bytes.len() < limits::SECRET_BYTES_MIN {
        return Err(format!(
            "the secret has {} bytes, and must have {} at least; {HOW_TO_MAKE}",
            bytes.len(),
            limits::SECRET_BYTES_MIN
        ));
    }
    Ok(Secret(bytes))
}

/// Reads tokens, one a line. Empty lines and those that begin with `#` don't count. A file without tokens is valid:
/// that is how the last one is revoked.
pub fn tokens(text: &str) -> Result<Vec<Secret>, String> {
    let least = limits::TOKEN_BYTES_MIN;
    let mut tokens = Vec::new();
    for (n, line) in text.strip_prefix('\u{FEFF}').unwrap_or(text).lines().enumerate() {
        let token = line.trim();
        if token.is_empty() || token.starts_with('#') {
            continue;
        }
        if token.len() < least || !token.bytes().all(|b| b.is_ascii_graphic()) {
            let (line, bytes) = (n + 1, token.len());
            return Err(format!(
                "the token in line {line} has {bytes} bytes; it must have {least} at least, without blanks and accents; \
                 {HOW_TO_MAKE_TOKENS}"
            ));
        }
        tokens.push(Secret(token.into()));
    }
    Ok(tokens)
}

/// The bytes that hex digits stand for, two each.
pub fn hex(digits: &[u8]) -> Option<Vec<u8>> {
    let value = |digit: u8| char::from(digit).to_digit(16).map(|v| v as u8);
    digits
        .chunks(2)
        .map(|pair| match pair {
            [high, low] => Some(value(*high)? << 4 | value(*low)?),
            _ => None,
        })
        .collect()
}

/// The standard or the URL alphabet (RFC 4648), with or without padding.
fn base64(digits: &[u8]) -> Option<Vec<u8>> {
    let unpadded = digits.strip_suffix(b"==").or_else(|| digits.strip_suffix(b"=")).unwrap_or(digits);
    let mut bytes = Vec::new();
    let mut bits = 0_u32;
    let mut held = 0;
    for digit in unpadded {
        let value = match digit {
            b'A'..=b'Z' => digit - b'A',
            b'a'..=b'z' => digit - b'a' + 26,
            b'0'..=b'9' => digit - b'0' + 52,
            b'+' | b'-' => 62,
            b'/' | b'_' => 63,
            _ => return None,
        };
        bits = (bits << 6 | u32::from(value)) & 0xFFFF;
        held += 6;
        if held >= 8 {
            held -= 8;
            bytes.push((bits >> held) as u8);
        }
    }
    (unpadded.len() % 4 != 1).then_some(bytes)
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::os::unix::fs::PermissionsExt;

    #[test]
    fn both_forms_are_read() {
        let bytes: Vec<u8> = (0..32).map(|n| n * 7).collect();
        let hex: String = bytes.iter().map(|b| format!("{b:02x}")).collect();
        for text in [format!("{hex}\n"), format!("\u{FEFF}{hex}\r\n")] {
            assert_eq!(decode(&text), Ok(Secret(bytes.clone())));
        }
        // As `base64` prints it.
        let base64 = "AAcOFRwjKjE4P0ZNVFtiaXB3foWMk5qhqK+2vcTL0tk=\n";
        assert_eq!(decode(base64), Ok(Secret(bytes.clone())));
        assert_eq!(decode(&base64.replace(['=', '\n'], "").replace('+', "-")), Ok(Secret(bytes)));
    }

    #[test]
    fn weak_and_broken_secrets_are_refused_with_the_remedy() {
        for bad in ["", "secret", "c2hvcnQ=", "not base64 at all!", &"ab".repeat(31)] {
            let error = decode(bad).unwrap_err();
            assert!(error.contains("/dev/urandom"), "{bad:?}: {error}");
        }
    }

    #[test]
    fn a_second_secret_stands_behind_a_word_that_no_secret_has() {
        let [old, next] = ["ab", "cd"].map(|byte| byte.repeat(32));
        let both = Ok(vec![Secret(vec![0xab; 32]), Secret(vec![0xcd; 32])]);
        assert_eq!(secrets(&format!("{old}\nnext:\n{next}\n")), both);
        assert_eq!(secrets(&format!("\u{FEFF}{old}\r\nnext: \u{FEFF}{next}")), both);
        // What the first release took for one secret still is one: `base64` wraps after 76 characters.
        let long: Vec<u8> = (0..96).collect();
        let wrapped = "AAECAwQFBgcICQoLDA0ODxAREhMUFRYXGBkaGxwdHh8gISIjJCUmJygpKissLS4vMDEyMzQ1Njc4\n\
                       OTo7PD0+P0BBQkNERUZHSElKS0xNTk9QUVJTVFVWV1hZWltcXV5f\n";
        assert_eq!(secrets(wrapped), Ok(vec![Secret(long)]));
        assert_eq!(secrets(&format!("{old}\n\n{next}\n")).map(|all| all.len()), Ok(1));
        for bad in [format!("{old} next:"), format!("next: {old}"), format!("{old} next: {next} next: {old}")] {
            assert!(secrets(&bad).unwrap_err().contains("/dev/urandom"), "{bad}");
        }
        assert!(secrets(&format!("{old} next:")).unwrap_err().starts_with("next: the secret has 0 bytes"));
    }

    #[test]
    fn tokens_stand_one_a_line() {
        let read = |text: &str| tokens(text).map(|all| all.into_iter().map(|token| token.0).collect::<Vec<_>>());
        let all = read("\u{FEFF}# new\r\n0123456789abcdef\r\n\r\n  fedcba9876543210 \n");
        assert_eq!(all, Ok(vec![b"0123456789abcdef".to_vec(), b"fedcba9876543210".to_vec()]));
        assert_eq!((read(""), read("# none\n")), (Ok(Vec::new()), Ok(Vec::new())));
        for bad in ["short", "with a blank in between", "0123456789abcdéf"] {
            assert!(read(bad).unwrap_err().contains("/dev/urandom"), "{bad:?}");
        }
        assert!(read("0123456789abcdef\n\n9abcdef").unwrap_err().starts_with("the token in line 3 has 7 bytes"));
    }

    #[test]
    fn a_secret_that_others_can_read_is_refused() {
        let dir = tempfile::tempdir().unwrap();
        let path = dir.path().join("cluster.secret");
        let read = |path: &Path| load(path, HOW_TO_MAKE, |text| Ok(text.to_string())).map_err(|error| error.text);
        assert!(read(&path).unwrap_err().contains("/dev/urandom"));
        std::fs::write(&path, "00").unwrap();
        for (mode, good) in [(0o600, true), (0o400, true), (0o640, false), (0o604, false), (0o601, false)] {
            std::fs::set_permissions(&path, std::fs::Permissions::from_mode(mode)).unwrap();
            assert_eq!(read(&path).is_ok(), good, "{mode:o}");
        }
        assert!(read(&path).unwrap_err().ends_with(&format!("with: chmod 600 {}", quoted(&path))));
        assert_eq!(quoted(Path::new("/etc/syncnet/cluster.secret")), "/etc/syncnet/cluster.secret");
        assert_eq!(quoted(Path::new("/x/ann's cluster/s")), r"'/x/ann'\''s cluster/s'");
    }
}
