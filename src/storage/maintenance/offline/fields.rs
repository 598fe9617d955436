//! An ordered list of named values, formatted as a line of text or as JSON.

use serde::{Serialize, Serializer};

use crate::util::text::json_line;

/// The value of a field.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
#[serde(untagged)]
pub enum FieldValue {
    Number(u64),
    Flag(bool),
    /// A string, which may be untrusted.
    Text(String),
    /// A list of nested rows.
    Rows(Vec<Fields>),
}

/// An ordered list of named values.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct Fields(Vec<(&'static str, FieldValue)>);

impl Fields {
    /// Creates an empty list.
    #[must_use]
    pub fn new() -> Fields {
        Fields::default()
    }

    /// Appends a number.
    #[must_use]
    pub fn number(self, name: &'static str, value: u64) -> Fields {
        self.with(name, FieldValue::Number(value))
    }

    /// Appends a string.
    #[must_use]
    pub fn text(self, name: &'static str, value: impl Into<String>) -> Fields {
        self.with(name, FieldValue::Text(value.into()))
    }

    /// Appends a checksum or digest in hexadecimal, since JSON parsers might round it as a number.
    #[must_use]
    pub fn hex(self, name: &'static str, bytes: &[u8]) -> Fields {
        self.text(name, hex::encode(bytes))
    }

    /// Appends a value of any type.
    #[must_use]
    pub fn with(mut self, name: &'static str, value: FieldValue) -> Fields {
        self.0.push((name, value));
        self
    }

    /// Appends all fields of `others`.
    #[must_use]
    pub fn and(mut self, others: Fields) -> Fields {
        self.0.extend(others.0);
        self
    }

    /// Returns the value with this name.
    #[must_use]
    pub fn get(&self, name: &str) -> Option<&FieldValue> {
        self.0.iter().find(|(other, _)| *other == name).map(|(_, value)| value)
    }

    /// Formats the fields as space-separated `name=value` pairs. Strings that are not plain words are quoted and
    /// escaped, so they cannot control the terminal or spoof another field.
    #[must_use]
    pub fn line(&self) -> String {
        let parts: Vec<String> = self.0.iter().map(|(name, value)| format!("{name}={}", format_value(value))).collect();
        parts.join(" ")
    }

    /// Formats the fields as one JSON object.
    #[must_use]
    pub fn json(&self) -> String {
        json_line::to_string(self)
    }
}

fn format_value(value: &FieldValue) -> String {
    match value {
        FieldValue::Number(number) => number.to_string(),
        FieldValue::Flag(true) => "yes".to_owned(),
        FieldValue::Flag(false) => "no".to_owned(),
        FieldValue::Text(text) if is_plain(text) => text.clone(),
        // Rust's debug format escapes quotes, backslashes, control characters and bidirectional overrides.
        FieldValue::Text(text) => format!("{text:?}"),
        FieldValue::Rows(rows) => {
            let rows: Vec<String> = rows.iter().map(|row| format!("{{{}}}", row.line())).collect();
            format!("[{}]", rows.join(" "))
        }
    }
}

fn is_plain(text: &str) -> bool {
    let plain = |b: u8| b.is_ascii_alphanumeric() || matches!(b, b'.' | b'_' | b'-' | b'/' | b':');
    !text.is_empty() && text.bytes().all(plain)
}

impl Serialize for Fields {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_map(self.0.iter().map(|(name, value)| (name, value)))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn line_is_escaped_and_json_preserves_order() {
        let inner = Fields::new().number("term", 2);
        let fields = Fields::new()
            .text("user", "ann")
            .text("text", "a \"b\" x=1\n\u{1b}[2J\u{202e}")
            .with("noop", FieldValue::Flag(true))
            .hex("chain", &[1, 0xab])
            .with("groups", FieldValue::Rows(vec![inner.clone(), inner]))
            .text("empty", "");
        assert_eq!(
            fields.line(),
            r#"user=ann text="a \"b\" x=1\n\u{1b}[2J\u{202e}" noop=yes chain=01ab groups=[{term=2} {term=2}] empty="""#
        );
        assert_eq!(
            fields.json(),
            "{\"user\":\"ann\",\"text\":\"a \\\"b\\\" x=1\\n\\u001b[2J\u{202e}\",\"noop\":true,\"chain\":\"01ab\",\
             \"groups\":[{\"term\":2},{\"term\":2}],\"empty\":\"\"}"
        );
    }
}
