//! Decodes the character encodings that senders use in headers, bodies and pipes. Senders often declare no encoding or the
//! wrong one, so valid UTF-8 is always read as UTF-8.

use std::borrow::Cow;

use base64::Engine;
use base64::engine::general_purpose::STANDARD_NO_PAD;

/// The characters of Windows-1252 from 0x80 to 0x9F. All other bytes are the same as in Latin-1 and Unicode.
const WINDOWS_1252: [char; 32] = [
    '€', '\u{FFFD}', '‚', 'ƒ', '„', '…', '†', '‡', 'ˆ', '‰', 'Š', '‹', 'Œ', '\u{FFFD}', 'Ž', '\u{FFFD}', '\u{FFFD}',
    '‘', '’', '“', '”', '•', '–', '—', '˜', '™', 'š', '›', 'œ', '\u{FFFD}', 'ž', 'Ÿ',
];

/// Decodes UTF-8, UTF-16 with a byte order mark, or Latin-1. In damaged UTF-8, each invalid sequence becomes U+FFFD.
pub fn decode(bytes: &[u8]) -> Cow<'_, str> {
    let bytes = bytes.strip_prefix("\u{FEFF}".as_bytes()).unwrap_or(bytes);
    match (std::str::from_utf8(bytes), bytes) {
        (Ok(text), _) => text.into(),
        (_, [0xFF, 0xFE, rest @ ..]) => utf16(rest, u16::from_le_bytes).into(),
        (_, [0xFE, 0xFF, rest @ ..]) => utf16(rest, u16::from_be_bytes).into(),
        _ if is_damaged_utf8(bytes) => String::from_utf8_lossy(bytes),
        _ => latin1(bytes).into(),
    }
}

/// Decodes a body whose `Content-Type` may name a charset. Returns `None` if it is binary or in an unknown encoding.
pub fn decode_body<'a>(bytes: &'a [u8], content_type: &str) -> Option<Cow<'a, str>> {
    let charset = content_type.split(';').filter_map(|parameter| parameter.split_once('='));
    let mut charset = charset.filter(|(name, _)| name.trim().eq_ignore_ascii_case("charset"));
    let charset = charset.next().map_or("utf-8", |(_, value)| value.trim().trim_matches('"'));
    let text = if std::str::from_utf8(bytes).is_ok() || matches!(bytes, [0xFF, 0xFE, ..] | [0xFE, 0xFF, ..]) {
        decode(bytes)
    } else if is_latin1(charset) {
        latin1(bytes).into()
    } else {
        // Western text has isolated accented letters. Other legacy encodings and binary data have long runs of such
        // bytes, and binary data also has control characters.
        let is_western = || bytes.split(u8::is_ascii).all(|run| run.len() <= 3);
        let is_binary = bytes.iter().any(|byte| matches!(byte, 0..=6 | 0x10..=0x1A));
        (is_utf8(charset) && !is_binary && (is_damaged_utf8(bytes) || is_western())).then(|| decode(bytes))?
    };
    (!text.contains('\0')).then_some(text)
}

/// Decodes a header value, including its RFC 2047 encoded words, such as `=?UTF-8?B?w6k=?=`.
pub fn decode_header(bytes: &[u8]) -> String {
    let text = decode(bytes);
    let (mut decoded, mut rest, mut follows_word) = (String::new(), text.trim(), false);
    while let Some((before, start)) = rest.split_once("=?") {
        let word = encoded_word(start);
        // Whitespace between two encoded words is dropped.
        if !(follows_word && word.is_some() && before.trim().is_empty()) {
            decoded += before;
        }
        follows_word = word.is_some();
        let (word, after) = word.unwrap_or(("=?".to_string(), start));
        decoded += &word;
        rest = after;
    }
    decoded + rest
}

/// Decodes `CHARSET?ENCODING?TEXT?=`, and returns it with the text after it.
fn encoded_word(text: &str) -> Option<(String, &str)> {
    let mut parts = text.splitn(4, '?');
    let (charset, encoding, encoded) = (parts.next()?, parts.next()?, parts.next()?);
    let after = parts.next()?.strip_prefix('=')?;
    let bytes = match encoding {
        "B" | "b" => STANDARD_NO_PAD.decode(encoded.trim_end_matches('=')).ok()?,
        "Q" | "q" => {
            let escaped = encoded.replace('%', "%25").replace('=', "%").replace('_', " ");
            percent_encoding::percent_decode_str(&escaped).collect()
        }
        _ => return None,
    };
    if is_latin1(charset) {
        return Some((latin1(&bytes), after));
    }
    is_utf8(charset).then(|| (String::from_utf8_lossy_owned(bytes), after))
}

fn is_utf8(charset: &str) -> bool {
    ["utf-8", "utf8", "us-ascii"].iter().any(|name| charset.eq_ignore_ascii_case(name))
}

fn is_latin1(charset: &str) -> bool {
    ["iso-8859-1", "latin1", "latin-1", "windows-1252", "cp1252"].iter().any(|name| charset.eq_ignore_ascii_case(name))
}

/// Returns true if bytes that are not valid UTF-8 were probably meant to be: they have at least as many valid multibyte
/// characters as invalid sequences, or they were truncated within their only multibyte character.
fn is_damaged_utf8(bytes: &[u8]) -> bool {
    let (mut valid, mut invalid) = (0, 0);
    for chunk in bytes.utf8_chunks() {
        valid += chunk.valid().bytes().filter(|&byte| byte >= 0xC0).count();
        invalid += usize::from(!chunk.invalid().is_empty());
    }
    // These are the common lead bytes. As Latin-1 they are Â, Ã, â and ð, which rarely end a text.
    let is_truncated = matches!(
        bytes,
        [.., 0xC2 | 0xC3 | 0xE2 | 0xF0] | [.., 0xE0..=0xF4, 0x80..=0xBF] | [.., 0xF0..=0xF4, 0x80..=0xBF, 0x80..=0xBF]
    );
    valid >= invalid || invalid == 1 && is_truncated
}

/// Decodes Latin-1 as Windows-1252, like browsers do.
fn latin1(bytes: &[u8]) -> String {
    let special = |byte: u8| WINDOWS_1252.get(usize::from(byte.checked_sub(0x80)?)).copied();
    bytes.iter().map(|&byte| special(byte).unwrap_or(char::from(byte))).collect()
}

fn utf16(bytes: &[u8], unit: fn([u8; 2]) -> u16) -> String {
    let units = bytes.as_chunks().0.iter().map(|pair| unit(*pair));
    char::decode_utf16(units).map(|c| c.unwrap_or(char::REPLACEMENT_CHARACTER)).collect()
}

#[cfg(test)]
mod tests {
    use base64::engine::general_purpose::STANDARD;

    use super::*;
    use crate::util::rng::Rng;

    #[test]
    fn bodies_are_decoded_or_recognized_as_not_text() {
        for (bytes, content_type, text) in [
            (&b"gr\xfc\xdfe"[..], "", Some("grüße")),
            (b"caf\xe9", "text/plain; charset=utf-8", Some("café")),
            (b"\x93a\x94 \x80", "", Some("“a” €")),
            (b"\xe4\xf6\xfc\xdf", "text/plain;Charset=\"ISO-8859-1\"", Some("äöüß")),
            ("grüße".as_bytes(), "text/plain; charset=ISO-8859-1", Some("grüße")),
            (b"Gr\xc3", "", Some("Gr\u{FFFD}")),
            (b"done \xf0\x9f\x98", "", Some("done \u{FFFD}")),
            (b"\xbc\xc3\x9fe", "", Some("\u{FFFD}ße")),
            (b"\xff\xfeo\0k\0", "", Some("ok")),
            (b"\xfe\xff\0o\0k", "", Some("ok")),
            (b"o\0k\0", "", None),
            (b"\xef\xf0\xe8\xe2\xe5\xf2", "", None),
            (b"\xb3", "text/plain; charset=iso-8859-2", None),
            (b"\x89PNG\r\n\x1a\n", "", None),
        ] {
            assert_eq!(decode_body(bytes, content_type).as_deref(), text, "{bytes:?}");
        }
    }

    #[test]
    fn encoded_words_are_decoded_or_left_unchanged() {
        for (given, text) in [
            ("=?UTF-8?B?w6k=?= =?utf-8?Q?_50%_=C3=A9?=!", "é 50% é!"),
            ("=?iso-8859-1?q?B=FCro?= 2", "Büro 2"),
            ("a =?x", "a =?x"),
            ("=?koi8-r?Q?x?= =?us-ascii?Q?y?=", "=?koi8-r?Q?x?= y"),
            ("plain", "plain"),
        ] {
            assert_eq!(decode_header(given.as_bytes()), text);
        }
    }

    #[test]
    fn every_encoding_of_a_text_decodes_to_that_text() {
        let words = ["disk", "Büro", "größe", "café", "50%", "a_b", "?", "£5", "año"];
        for seed in 0..1000 {
            let mut rng = Rng::new(seed);
            let text = (0..=rng.below(5)).map(|_| *rng.pick(&words).unwrap()).collect::<Vec<_>>().join(" ");
            let latin1: Vec<u8> = text.chars().map(|c| c as u8).collect();
            let utf16: Vec<u8> = format!("\u{FEFF}{text}").encode_utf16().flat_map(u16::to_le_bytes).collect();
            for bytes in [text.as_bytes(), &latin1, &utf16] {
                assert_eq!(decode_body(bytes, "").as_deref(), Some(&*text), "seed {seed}");
            }
            let quoted: String = latin1.iter().map(|byte| format!("={byte:02X}")).collect();
            let words = [format!("=?ISO-8859-1?Q?{quoted}?="), format!("=?utf-8?b?{}?=", STANDARD.encode(&text))];
            for header in [text.as_bytes(), &latin1, words[0].as_bytes(), words[1].as_bytes()] {
                assert_eq!(decode_header(header), text, "seed {seed}");
            }
        }
    }
}
