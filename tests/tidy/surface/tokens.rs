//! Splits Rust source into items, each a list of token trees.

use crate::source::without_strings;

#[derive(Clone)]
pub struct Token {
    /// A word, `::`, `->`, another character, or the opening bracket of a group.
    pub text: String,
    /// The contents of a group.
    pub inner: Vec<Token>,
}

pub fn parse(source: &str) -> Vec<Token> {
    // Strings are blanked, so the one that matters becomes a word first.
    group(&mut without_strings(&source.replace("feature = \"internals\"", "internals")).as_str())
}

fn group(rest: &mut &str) -> Vec<Token> {
    let mut tokens = Vec::new();
    loop {
        *rest = rest.trim_start();
        let length = match rest.find(|c: char| !c.is_alphanumeric() && c != '_' && c != '$') {
            Some(0) if rest.starts_with("::") || rest.starts_with("->") => 2,
            Some(0) => 1,
            word => word.unwrap_or(rest.len()),
        };
        let text;
        (text, *rest) = rest.split_at(length);
        let inner = match text {
            "" | ")" | "]" | "}" => return tokens,
            "(" | "[" | "{" => group(rest),
            _ => Vec::new(),
        };
        tokens.push(Token { text: text.to_string(), inner });
    }
}

pub fn texts(tokens: &[Token]) -> Vec<&str> {
    tokens.iter().map(|token| token.text.as_str()).collect()
}

/// Replaces a word at any depth.
pub fn substitute(tokens: &[Token], from: &str, to: &str) -> Vec<Token> {
    let replace = |Token { text, inner }: &Token| Token {
        text: if text == from { to } else { text }.to_string(),
        inner: substitute(inner, from, to),
    };
    tokens.iter().map(replace).collect()
}

/// An item or field, without its attributes, visibility and generics.
pub struct Item {
    pub is_public: bool,
    pub tokens: Vec<Token>,
}

/// Returns the items of a module, trait or `impl` block, except those that only tests can see.
pub fn items(body: &[Token]) -> Vec<Item> {
    body.split_inclusive(|token| token.text == ";" || token.text == "{").filter_map(item).collect()
}

/// Returns the fields of a struct, except those that only tests can see.
pub fn fields(body: &[Token]) -> Vec<Item> {
    without_generics(body).split(|token| token.text == ",").filter_map(item).collect()
}

fn item(mut tokens: &[Token]) -> Option<Item> {
    let mut is_public = false;
    loop {
        let skipped = match texts(tokens)[..] {
            ["#", "[", ..] if is_for_tests(&tokens[1].inner) => return None,
            ["#", "!", "[", ..] => 3,
            ["#", "[", ..] => 2,
            // The attributes that a macro passes on.
            ["$", "(", "*", ..] if tokens[1].inner.len() == 2 => 3,
            ["pub", "(", ..] if matches!(texts(&tokens[1].inner)[..], ["crate" | "super"] | ["in", ..]) => 2,
            ["pub" | "$vis", ..] => {
                is_public = true;
                1
            }
            ["const", "fn", ..] => 1,
            _ => return Some(Item { is_public, tokens: without_generics(tokens) }),
        };
        tokens = &tokens[skipped..];
    }
}

fn is_for_tests(attribute: &[Token]) -> bool {
    texts(attribute) == ["cfg", "("] && matches!(texts(&attribute[1].inner)[..], ["test" | "internals"])
}

fn without_generics(tokens: &[Token]) -> Vec<Token> {
    let mut depth = 0;
    let is_outside = |token: &&Token| {
        depth += i32::from(token.text == "<") - i32::from(token.text == ">");
        depth == 0 && token.text != ">"
    };
    tokens.iter().filter(is_outside).cloned().collect()
}
