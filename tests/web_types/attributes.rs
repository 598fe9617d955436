//! Reads `#[serde(...)]` attributes.

use std::collections::BTreeMap;

use syn::{Attribute, LitStr, Token};

/// The serde attributes of a type, a variant or a field. A flag has an empty value.
pub struct Attributes(BTreeMap<String, String>);

impl Attributes {
    /// Panics on an attribute that is not in `supported`, because it may change the JSON. `owner` is for that message.
    pub fn parse(attributes: &[Attribute], supported: &[&str], owner: &str) -> Attributes {
        let mut values = BTreeMap::new();
        for attribute in attributes {
            let path = attribute.path();
            assert!(!path.is_ident("cfg") && !path.is_ident("cfg_attr"), "{owner}: unsupported conditional attribute");
            if !path.is_ident("serde") {
                continue;
            }
            let result = attribute.parse_nested_meta(|meta| {
                let name = meta.path.require_ident()?.to_string();
                assert!(supported.contains(&name.as_str()), "{owner}: unsupported serde attribute `{name}`");
                let has_value = meta.input.peek(Token![=]);
                values.insert(name, if has_value { meta.value()?.parse::<LitStr>()?.value() } else { String::new() });
                Ok(())
            });
            result.unwrap_or_else(|error| panic!("{owner}: unsupported serde attribute: {error}"));
        }
        Attributes(values)
    }

    pub fn has(&self, name: &str) -> bool {
        self.0.contains_key(name)
    }

    pub fn get(&self, name: &str) -> Option<&str> {
        self.0.get(name).map(String::as_str)
    }

    /// Applies the `rename_all` of an enum to the name of a variant.
    pub fn variant_name(&self, name: &str) -> String {
        match self.get("rename_all") {
            None => name.to_string(),
            Some("snake_case") => {
                let letters = name.char_indices().map(|(at, letter)| {
                    let separator = if at > 0 && letter.is_uppercase() { "_" } else { "" };
                    format!("{separator}{}", letter.to_ascii_lowercase())
                });
                letters.collect()
            }
            Some(rule) => panic!("{name}: unsupported rename_all rule {rule:?}"),
        }
    }
}
