//! Finds the definitions of types in Rust source.

use syn::parse::ParseStream;
use syn::punctuated::Punctuated;
use syn::{Attribute, Ident, Item, ItemEnum, ItemMacro, ItemStruct, LitInt, LitStr, Path, Token, Type};

pub enum Shape {
    Struct(ItemStruct),
    Enum(ItemEnum),
    /// A type that has the JSON of another.
    Alias(Type),
    /// One of these strings.
    Names(Vec<String>),
}

pub struct Definition {
    pub name: String,
    /// The path of its file.
    pub file: String,
    pub shape: Shape,
}

impl Definition {
    fn implements(&self, serde_trait: &str) -> bool {
        let (Shape::Struct(ItemStruct { attrs, .. }) | Shape::Enum(ItemEnum { attrs, .. })) = &self.shape else {
            return true;
        };
        let lists = attrs.iter().filter(|attribute| attribute.path().is_ident("derive"));
        lists
            .flat_map(|list| list.parse_args_with(Punctuated::<Path, Token![,]>::parse_terminated).unwrap())
            .any(|path| path.segments.last().is_some_and(|last| last.ident == serde_trait))
    }
}

#[derive(Default)]
pub struct Definitions(Vec<Definition>);

impl Definitions {
    /// Adds the types at the top level of a file.
    pub fn add(&mut self, file: &str, source: &str) {
        let syntax = syn::parse_file(source).unwrap_or_else(|error| panic!("{file}: {error}"));
        for (name, shape) in syntax.items.into_iter().filter_map(defined_type) {
            self.0.push(Definition { name, file: file.to_string(), shape });
        }
    }

    /// Returns the type that `name` means in `file`: the one in that file, or else the only one.
    pub fn resolve(&self, name: &str, file: &str, serde_trait: &str) -> &Definition {
        let mut found = Vec::from_iter(self.0.iter().filter(|it| it.name == name));
        if found.iter().any(|it| it.file == file) {
            found.retain(|it| it.file == file);
        }
        found.retain(|it| it.implements(serde_trait));
        let [definition] = found[..] else {
            panic!("{file}: {} types named {name} derive {serde_trait}; rename one, or extend HANDWRITTEN", found.len())
        };
        definition
    }

    /// Returns the name of a type's typedef. Types with the same name are qualified by their modules.
    pub fn typedef_name(&self, definition: &Definition, serde_trait: &str) -> String {
        let Definition { name, file, .. } = definition;
        if !self.0.iter().any(|it| it.name == *name && it.file != *file && it.implements(serde_trait)) {
            return name.clone();
        }
        let module = file.trim_end_matches(".rs").trim_end_matches("/mod").rsplit('/').next().unwrap();
        format!("{module}_{name}")
    }
}

fn defined_type(item: Item) -> Option<(String, Shape)> {
    Some(match item {
        Item::Struct(item) => (item.ident.to_string(), Shape::Struct(item)),
        Item::Enum(item) => (item.ident.to_string(), Shape::Enum(item)),
        Item::Type(item) => (item.ident.to_string(), Shape::Alias(*item.ty)),
        Item::Macro(ItemMacro { mac, .. }) if mac.path.is_ident("number") => mac.parse_body_with(number).unwrap(),
        Item::Macro(ItemMacro { mac, .. }) if mac.path.is_ident("error_codes") => {
            ("ErrorName".to_string(), Shape::Names(mac.parse_body_with(error_names).unwrap()))
        }
        _ => return None,
    })
}

/// Parses the argument of `number!`, such as `Seq(u64)`.
fn number(input: ParseStream<'_>) -> syn::Result<(String, Shape)> {
    input.call(Attribute::parse_outer)?;
    Ok((input.parse::<Ident>()?.to_string(), Shape::Alias(input.parse()?)))
}

/// Returns the names in the rows of `error_codes!`, which have the form `Variant = 1, "name", "message";`.
fn error_names(input: ParseStream<'_>) -> syn::Result<Vec<String>> {
    let row = |row: ParseStream<'_>| {
        row.call(Attribute::parse_outer)?;
        let _: (Ident, Token![=], LitInt, Token![,]) = (row.parse()?, row.parse()?, row.parse()?, row.parse()?);
        let (name, _, _): (LitStr, Token![,], LitStr) = (row.parse()?, row.parse()?, row.parse()?);
        Ok(name.value())
    };
    Ok(input.parse_terminated(row, Token![;])?.into_iter().collect())
}
