//! A read-only JSON document for untrusted input.
//!
//! `serde_json::Value` needs over 600 bytes for each small object. This module uses serde_json to parse into three flat
//! buffers instead, which use at most eight times the size of the input, regardless of its structure.

use std::borrow::Cow;
use std::fmt;

use serde::de::{self, DeserializeSeed, MapAccess, SeqAccess, Visitor};
use serde::{Deserializer, Serialize, Serializer};

use crate::limits;

/// A JSON value or the name of an object member. Numbers are stored as byte arrays, which keeps the alignment at 4
/// bytes and the size at 12 bytes.
#[derive(Clone, Copy, Debug, PartialEq)]
enum Node {
    Null,
    Bool(bool),
    Unsigned([u8; 8]),
    Signed([u8; 8]),
    Float([u8; 8]),
    /// A byte range in `Document::strings`.
    String {
        start: u32,
        end: u32,
    },
    /// An array. Its contents are the nodes that follow it, up to but excluding index `end`.
    Array {
        end: u32,
    },
    /// An object, laid out like an array but with a name node before each value. `table` is an index into
    /// `Document::tables`.
    Object {
        end: u32,
        table: u32,
    },
}

#[derive(Debug, Default)]
pub(in crate::protocol) struct Document {
    /// All nodes, in document order.
    nodes: Vec<Node>,
    strings: String,
    /// One lookup table per object: the number of members, followed by the node indexes of the member names, sorted by
    /// name and without duplicates.
    tables: Vec<u32>,
    /// Scratch space for [`Builder::names`].
    names: Vec<u32>,
}

/// Returns an upper bound for the number of values and names in a JSON text.
pub(in crate::protocol) fn nodes_at_most(text: &[u8]) -> usize {
    1 + text.iter().filter(|byte| matches!(byte, b'[' | b'{' | b',' | b':')).count().min(text.len() / 2)
}

impl Document {
    /// Parses JSON text that has at most `values_max` values. Exceeding a limit yields an error in serde_json's `Data`
    /// category.
    pub fn parse(text: &[u8], values_max: usize) -> serde_json::Result<Document> {
        let mut document = Document::default();
        document.replace(text, values_max)?;
        Ok(document)
    }

    /// Like [`Document::parse`], but reuses the buffers of this document. After an error, the document is empty.
    pub fn replace(&mut self, text: &[u8], values_max: usize) -> serde_json::Result<()> {
        if u32::try_from(text.len()).is_err() {
            return Err(de::Error::custom("the input is larger than 4 GiB"));
        }
        let mut document = std::mem::take(self);
        document.nodes.clear();
        document.nodes.reserve_exact(nodes_at_most(text).min(2 * values_max + 1));
        document.strings.clear();
        document.strings.reserve_exact(text.len());
        document.tables.clear();
        let mut builder = Builder { names: std::mem::take(&mut document.names), document, values: 1, values_max };
        let mut parser = serde_json::Deserializer::from_slice(text);
        builder.deserialize(&mut parser)?;
        parser.end()?;
        *self = Document { names: builder.names, ..builder.document };
        Ok(())
    }

    pub fn root(&self) -> Json<'_> {
        self.value(0)
    }

    fn value(&self, at: u32) -> Json<'_> {
        Json { document: self, at }
    }

    fn name(&self, at: u32) -> &str {
        self.value(at).as_str().unwrap_or_default()
    }
}

/// A value in a [`Document`]. A missing value reads as null, and a value of an unexpected type as empty.
#[derive(Clone, Copy)]
pub(in crate::protocol) struct Json<'a> {
    document: &'a Document,
    at: u32,
}

impl<'a> Json<'a> {
    fn node(self) -> Node {
        self.document.nodes.get(self.at as usize).copied().unwrap_or(Node::Null)
    }

    fn names(self) -> &'a [u32] {
        let Node::Object { table, .. } = self.node() else { return &[] };
        let table = &self.document.tables[table as usize..];
        &table[1..][..table[0] as usize]
    }

    /// Returns a member of an object.
    pub fn get(self, name: &str) -> Json<'a> {
        let names = self.names();
        let found = names.binary_search_by(|&at| self.document.name(at).cmp(name));
        self.document.value(found.map_or(u32::MAX, |n| names[n] + 1))
    }

    /// Returns the members of an object, sorted by name.
    pub fn members(self) -> impl Iterator<Item = (&'a str, Json<'a>)> {
        self.names().iter().map(move |&at| (self.document.name(at), self.document.value(at + 1)))
    }

    /// Returns the elements of an array.
    pub fn elements(self) -> impl Iterator<Item = Json<'a>> + Clone {
        let (mut next, end) = if let Node::Array { end } = self.node() { (self.at + 1, end) } else { (0, 0) };
        std::iter::from_fn(move || {
            let element = (next < end).then(|| self.document.value(next))?;
            next = if let Node::Array { end } | Node::Object { end, .. } = element.node() { end } else { next + 1 };
            Some(element)
        })
    }

    pub fn is_null(self) -> bool {
        self.node() == Node::Null
    }

    pub fn is_array(self) -> bool {
        matches!(self.node(), Node::Array { .. })
    }

    pub fn is_object(self) -> bool {
        matches!(self.node(), Node::Object { .. })
    }

    pub fn as_str(self) -> Option<&'a str> {
        let Node::String { start, end } = self.node() else { return None };
        self.document.strings.get(start as usize..end as usize)
    }

    /// Formats a string, number or boolean as text. Any other value is empty.
    pub fn to_text(self) -> Cow<'a, str> {
        match self.node() {
            Node::String { .. } => self.as_str().unwrap_or_default().into(),
            Node::Null | Node::Array { .. } | Node::Object { .. } => "".into(),
            _ => serde_json::to_string(&self).unwrap_or_default().into(),
        }
    }

    pub fn as_u64(self) -> Option<u64> {
        if let Node::Unsigned(bytes) = self.node() { Some(u64::from_ne_bytes(bytes)) } else { None }
    }

    pub fn as_f64(self) -> Option<f64> {
        match self.node() {
            Node::Unsigned(bytes) => Some(u64::from_ne_bytes(bytes) as f64),
            Node::Signed(bytes) => Some(i64::from_ne_bytes(bytes) as f64),
            Node::Float(bytes) => Some(f64::from_ne_bytes(bytes)),
            _ => None,
        }
    }
}

impl PartialEq for Json<'_> {
    fn eq(&self, other: &Self) -> bool {
        match self.node() {
            Node::String { .. } => self.as_str() == other.as_str(),
            Node::Array { .. } => other.is_array() && self.elements().eq(other.elements()),
            Node::Object { .. } => other.is_object() && self.members().eq(other.members()),
            scalar => scalar == other.node(),
        }
    }
}

impl PartialEq<bool> for Json<'_> {
    fn eq(&self, other: &bool) -> bool {
        self.node() == Node::Bool(*other)
    }
}

impl Serialize for Json<'_> {
    fn serialize<S: Serializer>(&self, out: S) -> Result<S::Ok, S::Error> {
        match self.node() {
            Node::Null => out.serialize_unit(),
            Node::Bool(value) => out.serialize_bool(value),
            Node::Unsigned(bytes) => out.serialize_u64(u64::from_ne_bytes(bytes)),
            Node::Signed(bytes) => out.serialize_i64(i64::from_ne_bytes(bytes)),
            Node::Float(bytes) => out.serialize_f64(f64::from_ne_bytes(bytes)),
            Node::String { .. } => out.serialize_str(self.as_str().unwrap_or_default()),
            Node::Array { .. } => out.collect_seq(self.elements()),
            Node::Object { .. } => out.collect_map(self.members()),
        }
    }
}

/// Builds a document from parser events. The parser limits the nesting depth.
struct Builder {
    document: Document,
    /// The node indexes of the member names in all objects that are still being parsed.
    names: Vec<u32>,
    values: usize,
    values_max: usize,
}

impl Builder {
    fn end(&self) -> u32 {
        self.document.nodes.len() as u32
    }

    fn push(&mut self, node: Node) -> u32 {
        self.document.nodes.push(node);
        self.end() - 1
    }

    fn count_value<E: de::Error>(&mut self) -> Result<(), E> {
        self.values += 1;
        if self.values > self.values_max {
            Err(E::custom(format!("more than {} values", self.values_max)))
        } else {
            Ok(())
        }
    }

    /// Moves `names[first..]` into a new lookup table and returns its index. If a name occurs more than once, the last
    /// occurrence wins.
    fn add_table(&mut self, first: usize) -> u32 {
        let Builder { document, names, .. } = self;
        names[first..].sort_unstable_by(|&a, &b| document.name(a).cmp(document.name(b)).then(b.cmp(&a)));
        let mut tables = std::mem::take(&mut document.tables);
        let table = tables.len();
        tables.push(0);
        tables.extend(names[first..].chunk_by(|&a, &b| document.name(a) == document.name(b)).map(|same| same[0]));
        tables[table] = (tables.len() - table - 1) as u32;
        document.tables = tables;
        names.truncate(first);
        table as u32
    }
}

impl<'de> DeserializeSeed<'de> for &mut Builder {
    type Value = u32;

    fn deserialize<D: Deserializer<'de>>(self, parser: D) -> Result<u32, D::Error> {
        parser.deserialize_any(self)
    }
}

impl<'de> Visitor<'de> for &mut Builder {
    /// The index of the new node.
    type Value = u32;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("a JSON value")
    }

    fn visit_unit<E>(self) -> Result<u32, E> {
        Ok(self.push(Node::Null))
    }

    fn visit_bool<E>(self, value: bool) -> Result<u32, E> {
        Ok(self.push(Node::Bool(value)))
    }

    fn visit_u64<E>(self, value: u64) -> Result<u32, E> {
        Ok(self.push(Node::Unsigned(value.to_ne_bytes())))
    }

    fn visit_i64<E>(self, value: i64) -> Result<u32, E> {
        Ok(self.push(Node::Signed(value.to_ne_bytes())))
    }

    fn visit_f64<E>(self, value: f64) -> Result<u32, E> {
        Ok(self.push(Node::Float(value.to_ne_bytes())))
    }

    fn visit_str<E>(self, text: &str) -> Result<u32, E> {
        let start = self.document.strings.len() as u32;
        self.document.strings.push_str(text);
        Ok(self.push(Node::String { start, end: start + text.len() as u32 }))
    }

    fn visit_seq<A: SeqAccess<'de>>(self, mut elements: A) -> Result<u32, A::Error> {
        let at = self.push(Node::Null);
        while elements.next_element_seed(&mut *self)?.is_some() {
            self.count_value()?;
        }
        self.document.nodes[at as usize] = Node::Array { end: self.end() };
        Ok(at)
    }

    fn visit_map<A: MapAccess<'de>>(self, mut members: A) -> Result<u32, A::Error> {
        let (at, first) = (self.push(Node::Null), self.names.len());
        while let Some(name) = members.next_key_seed(&mut *self)? {
            if self.names.len() - first == limits::JSON_MEMBERS_MAX {
                return Err(de::Error::custom(format!(
                    "an object with more than {} members",
                    limits::JSON_MEMBERS_MAX
                )));
            }
            self.count_value()?;
            self.names.push(name);
            members.next_value_seed(&mut *self)?;
        }
        self.document.nodes[at as usize] = Node::Object { end: self.end(), table: self.add_table(first) };
        Ok(at)
    }
}

#[cfg(test)]
mod tests {
    use serde_json::Value;

    use super::*;
    use crate::util::rng::Rng;

    const NAMES: [&str; 6] = ["", "a", "b", "ab", "é", r"\u0061"];

    fn random(rng: &mut Rng, depth: u32) -> String {
        let scalars = ["null", "true", "false", "0", "-7", "1.5", "1e15", "18446744073709551615", r#""""#, r#""\n,é""#];
        let count = rng.below(5);
        match rng.below(if depth == 0 { 1 } else { 3 }) {
            0 => rng.pick(&scalars).unwrap().to_string(),
            1 => format!("[{}]", (0..count).map(|_| random(rng, depth - 1)).collect::<Vec<_>>().join(",")),
            _ => {
                let member = |_| format!(r#""{}":{}"#, rng.pick(&NAMES).unwrap(), random(rng, depth - 1));
                format!("{{{}}}", (0..count).map(member).collect::<Vec<_>>().join(","))
            }
        }
    }

    fn compare(json: Json<'_>, value: &Value) {
        assert_eq!(serde_json::to_string(&json).unwrap(), value.to_string());
        assert_eq!((json.as_str(), json.as_u64(), json.as_f64()), (value.as_str(), value.as_u64(), value.as_f64()));
        assert_eq!(json.get("a") == json.get("b"), value["a"] == value["b"], "{value}");
        json.elements().enumerate().for_each(|(n, element)| compare(element, &value[n]));
        if value.is_object() {
            NAMES.iter().for_each(|name| compare(json.get(name), &value[name]));
        }
    }

    #[test]
    fn a_document_reads_like_a_serde_json_value() {
        for seed in 0..3000 {
            let mut rng = Rng::new(seed);
            let mut text = random(&mut rng, 4).into_bytes();
            if rng.chance(25) {
                text.remove(rng.below(text.len() as u64) as usize);
            }
            match (Document::parse(&text, 1000), serde_json::from_slice::<Value>(&text)) {
                (Ok(document), Ok(value)) => {
                    assert!(document.nodes.len() <= nodes_at_most(&text), "seed {seed}");
                    compare(document.root(), &value);
                }
                (ours, theirs) => assert!(ours.is_err() && theirs.is_err(), "seed {seed}"),
            }
        }
    }

    #[test]
    fn limits_are_exact_and_named() {
        let text = br#"[0, {"a": []}]"#;
        assert!(Document::parse(text, 4).is_ok());
        assert!(Document::parse(text, 3).unwrap_err().to_string().contains("more than 3 values"));
        let object = |members| Document::parse(format!("{{{}}}", vec![r#""":0"#; members].join(",")).as_bytes(), 9999);
        assert!(object(limits::JSON_MEMBERS_MAX).is_ok());
        assert!(object(limits::JSON_MEMBERS_MAX + 1).unwrap_err().is_data());
    }
}
