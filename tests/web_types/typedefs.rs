//! Translates Rust types into JSDoc types of the JSON that serde reads or writes for them.

use std::collections::BTreeMap;

use syn::{Fields, FieldsNamed, GenericArgument, ItemEnum, PathArguments, PathSegment, Type, Variant};

use super::attributes::Attributes;
use super::definitions::{Definition, Definitions, Shape};

/// The JSON of types whose serde implementation is not derived from their fields.
const HANDWRITTEN: &[(&str, &str)] = &[("ServerId", "string")];

/// The types whose field `code` is a string from `ErrorCode::name`.
const HAS_ERROR_NAME: &[&str] = &["WebSocketResponse", "OutcomeJson"];

const STRUCT_ATTRIBUTES: &[&str] = &["transparent", "deny_unknown_fields", "expecting"];
const ENUM_ATTRIBUTES: &[&str] = &["tag", "untagged", "rename_all", "deny_unknown_fields", "expecting"];
const VARIANT_ATTRIBUTES: &[&str] = &["rename", "untagged"];
const FIELD_ATTRIBUTES: &[&str] =
    &["rename", "default", "flatten", "skip", "skip_deserializing", "skip_serializing_if", "deserialize_with"];

/// What the server does with the JSON. It decides which fields are optional.
#[derive(Clone, Copy, PartialEq)]
pub enum Direction {
    Serialize,
    Deserialize,
}

impl Direction {
    fn serde_trait(self) -> &'static str {
        if self == Direction::Serialize { "Serialize" } else { "Deserialize" }
    }
}

/// Returns the typedefs of `roots` and of all that they contain, sorted by name.
pub fn typedefs(definitions: &Definitions, direction: Direction, roots: &[&str]) -> String {
    let mut translator = Translator { definitions, direction, typedefs: BTreeMap::new() };
    for root in roots {
        translator.reference(root, "");
    }
    let comments = translator.typedefs.iter().map(|(name, body)| format!("/**\n * @typedef {{{body}}} {name}\n */\n"));
    Vec::from_iter(comments).join("\n")
}

struct Translator<'a> {
    definitions: &'a Definitions,
    direction: Direction,
    typedefs: BTreeMap<String, String>,
}

impl Translator<'_> {
    /// Translates a type that appears in the definition of `owner`.
    fn translate(&mut self, ty: &Type, owner: &Definition) -> String {
        match ty {
            Type::Reference(it) => self.translate(&it.elem, owner),
            Type::Paren(it) => self.translate(&it.elem, owner),
            Type::Slice(it) => array(&self.translate(&it.elem, owner)),
            Type::Array(it) => array(&self.translate(&it.elem, owner)),
            Type::Tuple(it) if !it.elems.is_empty() => self.tuple(it.elems.iter(), owner),
            Type::Path(it) => self.path(it.path.segments.last().unwrap(), owner),
            _ => panic!("{}: unsupported kind of type", owner.name),
        }
    }

    fn path(&mut self, segment: &PathSegment, owner: &Definition) -> String {
        let name = segment.ident.to_string();
        match (name.as_str(), &type_arguments(segment)[..]) {
            ("bool", []) => "boolean".to_string(),
            ("str" | "String", []) => "string".to_string(),
            ("u8" | "u16" | "u32" | "u64" | "usize" | "i32" | "i64", []) => "number".to_string(),
            ("Arc" | "Box" | "Cow", [inner]) => self.translate(inner, owner),
            ("Vec", [inner]) => array(&self.translate(inner, owner)),
            ("Option", [inner]) => format!("{} | null", self.translate(inner, owner)),
            (_, []) => self.reference(&name, &owner.file),
            _ => panic!("{}: unsupported generic type {name}", owner.name),
        }
    }

    /// Returns the name of a type's typedef, and adds that typedef. Aliases and tuple structs are inlined instead.
    fn reference(&mut self, name: &str, file: &str) -> String {
        if let Some((_, json)) = HANDWRITTEN.iter().find(|(handwritten, _)| *handwritten == name) {
            return json.to_string();
        }
        let serde_trait = self.direction.serde_trait();
        let definition = self.definitions.resolve(name, file, serde_trait);
        let is_tuple = matches!(&definition.shape, Shape::Struct(it) if matches!(it.fields, Fields::Unnamed(_)));
        if is_tuple || matches!(definition.shape, Shape::Alias(_)) {
            return self.body(definition);
        }
        let name = self.definitions.typedef_name(definition, serde_trait);
        if !self.typedefs.contains_key(&name) {
            // The placeholder ends the recursion of a type that contains itself.
            self.typedefs.insert(name.clone(), String::new());
            let body = self.body(definition);
            self.typedefs.insert(name.clone(), body);
        }
        name
    }

    fn body(&mut self, definition: &Definition) -> String {
        match &definition.shape {
            Shape::Alias(ty) => self.translate(ty, definition),
            Shape::Names(names) => union(names.iter().map(|name| format!("{name:?}"))),
            Shape::Enum(item) => union(item.variants.iter().map(|variant| self.variant(variant, item, definition))),
            Shape::Struct(item) => {
                let attributes = Attributes::parse(&item.attrs, STRUCT_ATTRIBUTES, &definition.name);
                if attributes.has("transparent") {
                    return self.unnamed(&item.fields, definition);
                }
                self.content(&item.fields, definition)
            }
        }
    }

    fn variant(&mut self, variant: &Variant, item: &ItemEnum, owner: &Definition) -> String {
        let of_enum = Attributes::parse(&item.attrs, ENUM_ATTRIBUTES, &owner.name);
        let own = Attributes::parse(&variant.attrs, VARIANT_ATTRIBUTES, &owner.name);
        if of_enum.has("untagged") || own.has("untagged") {
            return self.content(&variant.fields, owner);
        }
        let name = own.get("rename").map_or_else(|| of_enum.variant_name(&variant.ident.to_string()), String::from);
        match (of_enum.get("tag").map(|tag| format!("{tag}: {name:?}")), &variant.fields) {
            (None, Fields::Unit) => format!("{name:?}"),
            (None, fields) => format!("{{ {name}: {} }}", self.content(fields, owner)),
            (Some(tag), Fields::Unit) => format!("{{ {tag} }}"),
            (Some(tag), Fields::Named(fields)) => self.object(Some(tag), fields, owner),
            (Some(tag), fields) => format!("{{ {tag} }} & {}", self.content(fields, owner)),
        }
    }

    fn content(&mut self, fields: &Fields, owner: &Definition) -> String {
        match fields {
            Fields::Unit => "null".to_string(),
            Fields::Named(fields) => self.object(None, fields, owner),
            Fields::Unnamed(_) => self.unnamed(fields, owner),
        }
    }

    /// Translates fields whose names are not in the JSON. A single one is not wrapped in an array.
    fn unnamed(&mut self, fields: &Fields, owner: &Definition) -> String {
        for field in fields {
            Attributes::parse(&field.attrs, &[], &owner.name);
        }
        match Vec::from_iter(fields.iter().map(|field| &field.ty))[..] {
            [only] => self.translate(only, owner),
            ref types => self.tuple(types.iter().copied(), owner),
        }
    }

    fn tuple<'t>(&mut self, types: impl Iterator<Item = &'t Type>, owner: &Definition) -> String {
        format!("[{}]", Vec::from_iter(types.map(|ty| self.translate(ty, owner))).join(", "))
    }

    fn object(&mut self, tag: Option<String>, fields: &FieldsNamed, owner: &Definition) -> String {
        let is_input = self.direction == Direction::Deserialize;
        let mut properties = Vec::from_iter(tag);
        let mut flattened = String::new();
        for field in &fields.named {
            let attributes = Attributes::parse(&field.attrs, FIELD_ATTRIBUTES, &owner.name);
            if attributes.has("skip") || (is_input && attributes.has("skip_deserializing")) {
                continue;
            }
            let ident = field.ident.as_ref().unwrap().to_string();
            let name = attributes.get("rename").unwrap_or(ident.trim_start_matches("r#"));
            let json = if name == "code" && HAS_ERROR_NAME.contains(&owner.name.as_str()) {
                self.reference("ErrorName", &owner.file)
            } else {
                self.translate(&field.ty, owner)
            };
            let some = json.strip_suffix(" | null");
            if attributes.has("flatten") {
                flattened += &some.map_or_else(|| format!(" & {json}"), |some| format!(" & Partial<{some}>"));
            } else if is_input {
                // `Option::deserialize` only makes the field required.
                let function = attributes.get("deserialize_with");
                assert!(function.is_none_or(|it| it == "Option::deserialize"), "{name}: unsupported deserialize_with");
                let is_optional = attributes.has("default") || (some.is_some() && function.is_none());
                properties.push(format!("{name}{}: {json}", if is_optional { "?" } else { "" }));
            } else {
                properties.push(match (attributes.get("skip_serializing_if"), some) {
                    (Some("Option::is_none"), Some(some)) => format!("{name}?: {some}"),
                    (Some(_), _) => format!("{name}?: {json}"),
                    (None, _) => format!("{name}: {json}"),
                });
            }
        }
        if properties.is_empty() {
            format!("{{}}{flattened}")
        } else {
            format!("{{ {} }}{flattened}", wrapped(&properties))
        }
    }
}

fn type_arguments(segment: &PathSegment) -> Vec<&Type> {
    let PathArguments::AngleBracketed(arguments) = &segment.arguments else { return Vec::new() };
    arguments.args.iter().filter_map(|it| if let GenericArgument::Type(ty) = it { Some(ty) } else { None }).collect()
}

fn array(element: &str) -> String {
    if element.ends_with(" | null") { format!("({element})[]") } else { format!("{element}[]") }
}

/// The first alternative stays on the line of the opening brace. Otherwise `tsc` reads the comment's `*` as `any`.
fn union(alternatives: impl Iterator<Item = String>) -> String {
    Vec::from_iter(alternatives).join("\n *   | ")
}

/// Joins properties, and continues on a new line of the comment when one is full.
fn wrapped(properties: &[String]) -> String {
    const WIDTH: usize = 96;
    let mut lines: Vec<String> = Vec::new();
    for property in properties {
        match lines.last_mut() {
            Some(line) if line.len() + property.len() <= WIDTH => *line += &format!(", {property}"),
            _ => lines.push(property.clone()),
        }
    }
    lines.join(",\n *       ")
}
