//! Generates the tags of one direction of the protocol, and the codecs of its plain frames, from a table.

/// Each row is `NAME = tag [since version] [=> Variant { fields }];`.
///
/// A row with a variant is a *plain* frame: the tag, followed by the fields in the listed order. The module encodes and
/// decodes the other frames itself. The macro defines a constant for each tag, and:
///
/// - `is_too_new`, which returns whether a tag was introduced after a protocol version;
/// - `plain_variants!()`, a pattern that keeps the encoder's `match` exhaustive;
/// - `write_plain`, for a value that matches that pattern;
/// - `read_plain`, which returns `None` for any other tag.
macro_rules! frame_types {
    ($type:ident: $($tag:ident = $number:literal $(since $since:literal)? $(=> $variant:ident { $($field:ident),* })?;)*) => {
        $(const $tag: u8 = $number;)*

        #[deny(unreachable_patterns, reason = "two rows have the same tag")]
        fn is_too_new(tag: u8, version: u16) -> bool {
            let since: Option<u16> = match tag {
                $($tag => None$(.or(Some($since)))?,)*
                _ => None,
            };
            since.is_some_and(|since| version < since)
        }

        macro_rules! plain_variants {
            () => { $($(| $type::$variant { .. })?)* };
        }

        fn write_plain<'a, 'b>(value: &$type, out: &'a mut FieldWriter<'b>) -> &'a mut FieldWriter<'b> {
            match value {
                $($($type::$variant { $($field),* } => out.field(($tag, $($field),*)),)?)*
                _ => unreachable!("not a plain frame"),
            }
        }

        fn read_plain(tag: u8, fields: &mut FieldReader<'_>) -> Result<Option<$type>, Error> {
            Ok(Some(match tag {
                $($($tag => $type::$variant { $($field: fields.field()?),* },)?)*
                _ => return Ok(None),
            }))
        }
    };
}

pub(super) use frame_types;
