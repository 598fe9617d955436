//! Secret and token files: permission checks and parsing.

use std::fs::File;
use std::io::Read;
use std::os::unix::fs::MetadataExt;
use std::path::Path;

use super::{ConfigError, Secret};
use crate::limits;
use crate::util::text::shell;

/// Says how to create the cluster secret at `path`. `syncnetctl secret` never replaces a file.
pub fn secret_hint(path: &Path) -> String {
    let removal = if path.exists() { "correct it, or remove it and " } else { "if no other server has it, " };
    format!("{removal}create one with `syncnetctl secret {}`, and copy it to every server", shell::quote(path))
}

/// Says how to add a secret to the configuration at `config`.
pub(crate) fn add_secret_hint(config: &Path) -> String {
    format!(
        "run `syncnetctl secret {}`, set `secret_file = \"cluster.secret\"` in [cluster], and give every server both files",
        shell::quote(config.with_file_name("cluster.secret"))
    )
}

/// Says how to add a token to the file at `path`.
pub fn token_hint(path: &Path) -> String {
    let path = shell::quote(path);
    format!("add one with: (umask 077; head -c 24 /dev/urandom | base64 >> {path}), and copy the file to every server")
}

/// Reads and decodes a secret file. `hint` is appended to the error if the file is missing or unusable.
pub fn load<T>(path: &Path, hint: &str, decode: impl Fn(&str) -> Result<T, String>) -> Result<T, ConfigError> {
    let loaded = read(path, hint).and_then(|text| decode(&text).map_err(|cause| format!("{cause}; {hint}")));
    loaded.map_err(|text| ConfigError { file: path.to_path_buf(), line: None, text })
}

/// Parses a credential for another service.
pub(super) fn credential(text: &str) -> Result<Secret, String> {
    let text = text.trim_start_matches('\u{FEFF}').trim();
    let is_valid = !text.is_empty() && text.bytes().all(|byte| byte.is_ascii_graphic() || byte == b' ');
    is_valid.then(|| Secret(text.into())).ok_or_else(|| "the credential must be one line of ASCII".to_string())
}

/// Reads the file, provided that only its owner can change it, and only its owner and group can read it.
fn read(path: &Path, hint: &str) -> Result<String, String> {
    let mut file = File::open(path).map_err(|e| match e.kind() {
        std::io::ErrorKind::NotFound => format!("the secret file does not exist; {hint}"),
        _ => format!("cannot read the secret file: {e}"),
    })?;
    let metadata = file.metadata().map_err(|e| format!("cannot read the secret file: {e}"))?;
    if !metadata.is_file() {
        return Err(format!("the secret file is not a regular file; {hint}"));
    }
    if metadata.mode() & 0o037 != 0 {
        return Err(format!(
            "the secret file is accessible by other users (mode {:03o}); restrict it with: chmod 600 {}",
            metadata.mode() & 0o777,
            shell::quote(path)
        ));
    }
    if metadata.len() > limits::SECRET_FILE_BYTES_MAX {
        return Err(format!("the secret file is too large; {hint}"));
    }
    let mut text = String::new();
    file.by_ref()
        .take(limits::SECRET_FILE_BYTES_MAX)
        .read_to_string(&mut text)
        .map_err(|_| format!("the secret file is not valid UTF-8; {hint}"))?;
    Ok(text)
}

/// The marker that precedes the second secret during rotation. A line break cannot be the separator, because `base64`
/// wraps long secrets. The marker is unambiguous because neither hex nor base64 contains a colon.
const NEXT_MARKER: &str = "next:";

/// Parses the cluster secret and, during rotation, the next one.
pub fn secrets(text: &str) -> Result<Vec<Secret>, String> {
    let parts = text.splitn(limits::SECRETS_MAX, NEXT_MARKER).enumerate();
    parts
        .map(|(n, part)| decode(part).map_err(|error| if n > 0 { format!("{NEXT_MARKER} {error}") } else { error }))
        .collect()
}

/// Decodes hex or base64. Ambiguous input is treated as hex.
fn decode(text: &str) -> Result<Secret, String> {
    // Some editors write a byte-order mark.
    let text = text.trim_start().trim_start_matches('\u{FEFF}');
    let digits: Vec<u8> = text.bytes().filter(|b| !b.is_ascii_whitespace()).collect();
    let bytes = hex::decode(&digits).ok().or_else(|| base64(&digits)).ok_or("the secret is neither hex nor base64")?;
    if bytes.len() < limits::SECRET_BYTES_MIN {
        return Err(format!("the secret has {} bytes but needs at least {}", bytes.len(), limits::SECRET_BYTES_MIN));
    }
    Ok(Secret(bytes))
}

/// Parses one token per line, skipping blank lines and comments, which start with `#`. A file without tokens is valid, so
/// that the last token can be revoked.
pub fn tokens(text: &str) -> Result<Vec<Secret>, String> {
    let min = limits::TOKEN_BYTES_MIN;
    let mut tokens = Vec::new();
    // A line may also end with only a carriage return, which must end its comment too.
    let lines = text.trim_prefix('\u{FEFF}').lines().flat_map(|line| line.split('\r'));
    for (n, line) in lines.enumerate() {
        let words: Vec<&str> = line.split_whitespace().take_while(|word| !word.starts_with('#')).collect();
        let typed = match words[..] {
            [] => continue,
            [typed] => typed,
            _ => {
                return Err(format!("the token on line {} contains a space; start a comment with #", n + 1));
            }
        };
        let unquoted = ['"', '\''].into_iter().find_map(|quote| typed.strip_circumfix(quote, quote));
        let token = unquoted.filter(|token| token.len() >= min).unwrap_or(typed);
        if token.len() < min || !token.bytes().all(|b| b.is_ascii_graphic()) {
            let (line, bytes) = (n + 1, token.len());
            return Err(format!(
                "the token on line {line} has {bytes} bytes; it needs at least {min} printable ASCII \
                     characters without spaces"
            ));
        }
        tokens.push(Secret(token.into()));
        // Earlier releases took the quotes for a part of the token, so clients may send them.
        tokens.extend((token != typed).then(|| Secret(typed.into())));
    }
    Ok(tokens)
}

/// Decodes the standard or URL-safe alphabet (RFC 4648), with or without padding.
fn base64(digits: &[u8]) -> Option<Vec<u8>> {
    let unpadded = digits.strip_suffix(b"==").or_else(|| digits.strip_suffix(b"=")).unwrap_or(digits);
    let mut bytes = Vec::new();
    let mut bits = 0_u32;
    let mut bit_count = 0;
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
        bit_count += 6;
        if bit_count >= 8 {
            bit_count -= 8;
            bytes.push((bits >> bit_count) as u8);
        }
    }
    (unpadded.len() % 4 != 1).then_some(bytes)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::config::{load_secrets, load_tokens};
    use std::os::unix::fs::PermissionsExt;

    /// Returns the error for a file with this content, with `PATH` in place of its path.
    fn error_of(load: fn(&Path) -> Result<Vec<Secret>, ConfigError>, content: &str) -> String {
        let file = tempfile::NamedTempFile::new().unwrap();
        std::fs::write(&file, content).unwrap();
        load(file.path()).unwrap_err().text.replace(&shell::quote(file.path()), "PATH")
    }

    #[test]
    fn decodes_hex_and_base64() {
        let bytes: Vec<u8> = (0..32).map(|n| n * 7).collect();
        let hex = hex::encode(&bytes);
        for text in [format!("{hex}\n"), format!("\u{FEFF}{hex}\r\n")] {
            assert_eq!(decode(&text), Ok(Secret(bytes.clone())));
        }
        // The output format of `base64`.
        let base64 = "AAcOFRwjKjE4P0ZNVFtiaXB3foWMk5qhqK+2vcTL0tk=\n";
        assert_eq!(decode(base64), Ok(Secret(bytes.clone())));
        assert_eq!(decode(&base64.replace(['=', '\n'], "").replace('+', "-")), Ok(Secret(bytes)));
    }

    #[test]
    fn rejects_short_and_malformed_secrets_with_a_hint() {
        for bad in ["", "secret", "c2hvcnQ=", "not base64 at all!", &"ab".repeat(31)] {
            let error = error_of(load_secrets, bad);
            assert!(error.contains("remove it and create one with `syncnetctl secret PATH`"), "{bad:?}: {error}");
        }
    }

    #[test]
    fn second_secret_follows_the_next_marker() {
        let [old, next] = ["ab", "cd"].map(|byte| byte.repeat(32));
        let both = Ok(vec![Secret(vec![0xab; 32]), Secret(vec![0xcd; 32])]);
        assert_eq!(secrets(&format!("{old}\nnext:\n{next}\n")), both);
        assert_eq!(secrets(&format!("\u{FEFF}{old}\r\nnext: \u{FEFF}{next}")), both);
        // As in the first release, a secret that `base64` wrapped at 76 characters is a single secret.
        let long: Vec<u8> = (0..96).collect();
        let wrapped = "AAECAwQFBgcICQoLDA0ODxAREhMUFRYXGBkaGxwdHh8gISIjJCUmJygpKissLS4vMDEyMzQ1Njc4\n\
                       OTo7PD0+P0BBQkNERUZHSElKS0xNTk9QUVJTVFVWV1hZWltcXV5f\n";
        assert_eq!(secrets(wrapped), Ok(vec![Secret(long)]));
        assert_eq!(secrets(&format!("{old}\n\n{next}\n")).map(|all| all.len()), Ok(1));
        for bad in [format!("{old} next:"), format!("next: {old}"), format!("{old} next: {next} next: {old}")] {
            assert!(error_of(load_secrets, &bad).contains("syncnetctl secret"), "{bad}");
        }
        assert!(secrets(&format!("{old} next:")).unwrap_err().starts_with("next: the secret has 0 bytes"));
    }

    #[test]
    fn parses_one_token_per_line() {
        let read = |text: &str| tokens(text).map(|all| all.into_iter().map(|token| token.0).collect::<Vec<_>>());
        let all = read("\u{FEFF}# new\r\n0123456789abcdef\r\n\r\n  fedcba9876543210 \n");
        assert_eq!(all, Ok(vec![b"0123456789abcdef".to_vec(), b"fedcba9876543210".to_vec()]));
        assert_eq!(read("# new\r0123456789abcdef # a\rfedcba9876543210\r"), all);
        assert_eq!((read(""), read("# none\n")), (Ok(Vec::new()), Ok(Vec::new())));
        assert_eq!(read("0123456789#bcdef\t# grafana"), Ok(vec![b"0123456789#bcdef".to_vec()]));
        assert_eq!(read("'0123456789abcdef'"), Ok(vec![b"0123456789abcdef".to_vec(), b"'0123456789abcdef'".to_vec()]));
        for bad in ["short", "with a blank in between", "0123456789abcdéf"] {
            assert!(error_of(load_tokens, bad).contains("/dev/urandom | base64 >> PATH"), "{bad:?}");
        }
        assert!(read("0123456789abcdef\n\n9abcdef").unwrap_err().starts_with("the token on line 3 has 7 bytes"));
    }

    #[test]
    fn rejects_a_secret_file_that_others_can_access() {
        let dir = tempfile::tempdir().unwrap();
        let path = dir.path().join("cluster.secret");
        let read =
            |path: &Path| load(path, &secret_hint(path), |text| Ok(text.to_string())).map_err(|error| error.text);
        assert!(read(&path).unwrap_err().contains("syncnetctl secret"));
        std::fs::write(&path, "00").unwrap();
        let accepted = [0o600, 0o400, 0o640, 0o440].map(|mode| (mode, true));
        let rejected = [0o660, 0o644, 0o604, 0o601].map(|mode| (mode, false));
        for (mode, good) in accepted.into_iter().chain(rejected) {
            std::fs::set_permissions(&path, std::fs::Permissions::from_mode(mode)).unwrap();
            assert_eq!(read(&path).is_ok(), good, "{mode:o}");
        }
        assert!(read(&path).unwrap_err().ends_with(&format!("with: chmod 600 {}", shell::quote(&path))));
    }
}
