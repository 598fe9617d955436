//! Finds the JSON text in a webhook's body. The format is detected from the content, because scripts often send the
//! wrong content type.

use std::borrow::Cow;

use serde::de::IgnoredAny;

use super::payload::{decode, repair};
use crate::limits::WEBHOOK_PART_BYTES_MAX;

/// Removes leading whitespace and the bytes of a UTF-8 byte order mark, which may arrive separately.
pub fn trim_start(body: &[u8]) -> &[u8] {
    let is_blank = |byte: &&u8| byte.is_ascii_whitespace() || "\u{FEFF}".as_bytes().contains(byte);
    &body[body.iter().take_while(is_blank).count()..]
}

/// Returns the body itself, or the `payload` field of a URL-encoded or multipart form.
///
/// # Errors
/// Fails if the body is empty or too large.
pub fn json_text(body: &[u8]) -> Result<Cow<'_, [u8]>, String> {
    if body.len() > WEBHOOK_PART_BYTES_MAX {
        let kib = WEBHOOK_PART_BYTES_MAX / 1024;
        return Err(format!("a form or Slack message is limited to {kib} KiB: send a smaller payload or plain JSON"));
    }
    let utf16 = |units: &[u8], unit: fn([u8; 2]) -> u16| {
        let units: Vec<u16> = units.as_chunks().0.iter().copied().map(unit).collect();
        String::from_utf16_lossy(&units).into_bytes().into()
    };
    Ok(match body {
        [] => return Err("the body is empty: send a JSON payload".to_string()),
        [b'{', ..] => body.into(),
        // Windows PowerShell saves files as UTF-16.
        [0xFF, 0xFE, units @ ..] => utf16(units, u16::from_le_bytes),
        [0xFE, 0xFF, units @ ..] => utf16(units, u16::from_be_bytes),
        [b'-', b'-', ..] => multipart_field(body).unwrap_or(body).into(),
        _ if body.starts_with(b"payload=") => form_field(&body[b"payload=".len()..]),
        _ => split_once(body, b"&payload=").map_or(body.into(), |(_, rest)| form_field(rest)),
    })
}

fn split_once<'a>(bytes: &'a [u8], separator: &[u8]) -> Option<(&'a [u8], &'a [u8])> {
    let at = bytes.windows(separator.len()).position(|window| window[0] == separator[0] && window == separator)?;
    Some((&bytes[..at], &bytes[at + separator.len()..]))
}

/// Returns the content of the part named `payload` (RFC 7578).
fn multipart_field(body: &[u8]) -> Option<&[u8]> {
    let (boundary, mut rest) = split_once(body, b"\r\n")?;
    // RFC 2046 limits a boundary to 70 characters, after the two hyphens.
    let delimiter = [b"\r\n", boundary.get(..72).unwrap_or(boundary)].concat();
    loop {
        let (part, after) = split_once(rest, &delimiter)?;
        let (head, content) = split_once(part, b"\r\n\r\n")?;
        let mut parameters = head.split(|byte| matches!(byte, b';' | b'\n')).map(<[u8]>::trim_ascii);
        if parameters.any(|parameter| matches!(parameter, b"name=\"payload\"" | b"name=payload")) {
            return Some(trim_start(content));
        }
        rest = after;
    }
}

/// Returns the JSON in the form field at the start of `rest`.
fn form_field(rest: &[u8]) -> Cow<'_, [u8]> {
    let field = rest.split(|byte| *byte == b'&').next().unwrap_or(rest);
    let decoded = || {
        let spaced: Vec<u8> = field.iter().map(|&byte| if byte == b'+' { b' ' } else { byte }).collect();
        percent_encoding::percent_decode(&spaced).collect::<Vec<u8>>()
    };
    if !rest.starts_with(b"{") {
        return decoded().into();
    }
    // `curl -d 'payload={…}'` does not encode anything. Some scripts then encode only the text, and others leave `&`,
    // `+` and `%` literal.
    let is_escape = |after: &[u8]| after.get(..2).is_some_and(|digits| digits.iter().all(u8::is_ascii_hexdigit));
    let is_encoded = match field.contains(&b'%') {
        true => field.split(|byte| *byte == b'%').skip(1).all(is_escape),
        false => field.contains(&b'+') && !field.contains(&b' '),
    };
    if let Some(decoded) = is_encoded.then(decoded).filter(|decoded| is_json(decoded)) {
        return decoded.into();
    }
    if field.len() < rest.len() && is_json(field) { field.into() } else { rest.into() }
}

fn is_json(text: &[u8]) -> bool {
    serde_json::from_str::<IgnoredAny>(&repair(&decode(text))).is_ok()
}
