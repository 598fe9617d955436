//! Finds a crate's public paths in its source, because stable rustdoc does not list hidden items.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::Path;

use super::tokens::{Item, Token, fields, items, parse, substitute, texts};

const ROOT: &str = "syncnet";

/// A name in a module, or `*` for a glob import.
struct Binding {
    name: String,
    is_public: bool,
    source: Source,
}

enum Source {
    /// The path of the definition. That of a function ends with `()`, because a module can have the same name.
    Definition(String),
    Import(Vec<String>),
}

/// An item that other crates can name.
#[derive(Default)]
pub struct PublicItem {
    pub paths: BTreeSet<String>,
    /// Public fields as `.name`, and associated items as `::name`.
    pub members: BTreeSet<String>,
}

#[derive(Default)]
struct Scanner {
    modules: BTreeMap<String, Vec<Binding>>,
    /// The module in which each public member is declared, the path of its type in that module, and the member.
    members: Vec<(String, Vec<String>, String)>,
    /// The body of each macro's last rule.
    macros: BTreeMap<String, Vec<Token>>,
}

/// Public items by the path of their definition.
pub type PublicItems = BTreeMap<String, PublicItem>;

/// Scans a library, given the source of its root and the directory of its modules.
pub fn public_items(root: &str, directory: &Path) -> PublicItems {
    let mut scanner = Scanner::default();
    scanner.scan(ROOT, directory, &parse(root));
    let mut found = PublicItems::new();
    let mut pending = vec![(ROOT.to_string(), ROOT.to_string())];
    while let Some((path, module)) = pending.pop() {
        for (name, definition) in scanner.exports(&module) {
            let path = format!("{path}::{name}");
            found.entry(definition.clone()).or_default().paths.insert(path.clone());
            pending.push((path, definition));
        }
    }
    for (module, owner, member) in &scanner.members {
        let owners = scanner.resolve(module, owner);
        assert!(!owners.is_empty(), "cannot find the type of {}{member} in {module}", owner.join("::"));
        if let Some(item) = found.get_mut(&owners[0]) {
            item.members.insert(member.clone());
        }
    }
    found
}

fn read(file: &Path) -> Vec<Token> {
    parse(&fs::read_to_string(file).unwrap_or_else(|error| panic!("{}: {error}", file.display())))
}

fn segments(words: &[&str]) -> Vec<String> {
    words.iter().filter(|word| **word != "::").map(|word| word.to_string()).collect()
}

impl Scanner {
    fn scan(&mut self, module: &str, directory: &Path, body: &[Token]) {
        for Item { is_public, tokens } in items(body) {
            let words = texts(&tokens);
            if let [kind @ ("mod" | "struct" | "enum" | "trait" | "type" | "fn" | "const" | "static"), name, ..] =
                words[..]
            {
                let definition = format!("{module}::{name}{}", if kind == "fn" { "()" } else { "" });
                self.bind(module, name, is_public, Source::Definition(definition));
            } else {
                assert!(!is_public || words[0] == "use", "unknown kind of public item in {module}: {words:?}");
            }
            let block = tokens.iter().rfind(|token| token.text != ";").map_or(&[][..], |token| &token.inner);
            match words[..] {
                ["mod", name, "{"] => self.scan(&format!("{module}::{name}"), &directory.join(name), block),
                ["mod", name, ";"] => {
                    let directory = directory.join(name);
                    let file = Some(directory.with_extension("rs")).filter(|file| file.exists());
                    self.scan(
                        &format!("{module}::{name}"),
                        &directory,
                        &read(&file.unwrap_or(directory.join("mod.rs"))),
                    );
                }
                ["use", ..] => self.import(module, is_public, &[], &tokens[1..]),
                ["struct", name, bracket, ..] => {
                    for (n, field) in fields(block).iter().enumerate().filter(|(_, field)| field.is_public) {
                        let field = if bracket == "(" { n.to_string() } else { field.tokens[0].text.clone() };
                        self.members.push((module.to_string(), segments(&[name]), format!(".{field}")));
                    }
                }
                ["trait", name, ..] => self.associate(module, &[name], items(block).iter()),
                ["impl", ref header @ .., "{"] => {
                    let owner = header.split(|word| *word == "where").next().unwrap_or_default();
                    self.associate(module, owner, items(block).iter().filter(|item| item.is_public));
                }
                ["macro_rules", "!", name, _] => {
                    let rule = block.iter().rfind(|token| token.text != ";").expect("a rule");
                    self.macros.insert(name.to_string(), rule.inner.clone());
                }
                ["released_paths", "!", ..] => {
                    let path = segments(&[&["crate", "compat", "paths"], &texts(block)[..]].concat());
                    self.bind(module, "*", true, Source::Import(path));
                }
                [name, "!", ..] => self.scan(module, directory, &self.expand(name, block)),
                _ => {}
            }
        }
    }

    /// Approximates a macro's output: `$name` is its first capitalized argument. A public item that is named by another
    /// variable keeps that spelling, and so counts as new. An unknown macro is taken to emit its arguments.
    fn expand(&self, name: &str, arguments: &[Token]) -> Vec<Token> {
        let first = texts(arguments).into_iter().find(|word| word.starts_with(char::is_uppercase));
        substitute(self.macros.get(name).map_or(arguments, |body| body), "$name", first.unwrap_or("$name"))
    }

    fn bind(&mut self, module: &str, name: &str, is_public: bool, source: Source) {
        self.modules.entry(module.to_string()).or_default().push(Binding { name: name.to_string(), is_public, source });
    }

    fn associate<'a>(&mut self, module: &str, owner: &[&str], items: impl Iterator<Item = &'a Item>) {
        for item in items {
            if let ["fn" | "const" | "type", name, ..] = texts(&item.tokens)[..] {
                self.members.push((module.to_string(), segments(owner), format!("::{name}")));
            }
        }
    }

    fn import(&mut self, module: &str, is_public: bool, prefix: &[&str], trees: &[Token]) {
        for tree in trees.split(|token| token.text == "," || token.text == ";").filter(|tree| !tree.is_empty()) {
            let mut words = [prefix, &texts(tree)].concat();
            words.retain(|word| !["::", "self"].contains(word));
            match words[..] {
                [ref path @ .., "{"] => self.import(module, is_public, path, &tree[tree.len() - 1].inner),
                [ref path @ .., "as", name] | [ref path @ .., name @ "*"] | ref path @ [.., name] => {
                    self.bind(module, name, is_public, Source::Import(segments(path)));
                }
                [] => {}
            }
        }
    }

    fn bindings(&self, module: &str) -> impl Iterator<Item = &Binding> {
        self.modules.get(module).into_iter().flatten()
    }

    /// Returns the definitions that a path names in a module. There are none for an item of another crate.
    fn resolve(&self, module: &str, path: &[String]) -> Vec<String> {
        let Some((first, rest)) = path.split_first() else { return vec![module.to_string()] };
        let found = match first.as_str() {
            "crate" => vec![ROOT.to_string()],
            "super" => vec![module.rsplit_once("::").expect("a parent module").0.to_string()],
            name => {
                // In `use a::a`, the first `a` is not the imported one.
                let is_other = |binding: &&Binding| !matches!(&binding.source, Source::Import(own) if own == path);
                let named = self.bindings(module).filter(|binding| binding.name == name).filter(is_other);
                let found: Vec<String> = named.flat_map(|binding| self.targets(module, binding)).collect();
                if found.is_empty() {
                    let globs = self.bindings(module).filter(|binding| binding.name == "*").filter(is_other);
                    let modules = globs.flat_map(|glob| self.targets(module, glob));
                    return modules.flat_map(|module| self.resolve(&module, path)).collect();
                }
                found
            }
        };
        found.iter().flat_map(|module| self.resolve(module, rest)).collect()
    }

    fn targets(&self, module: &str, binding: &Binding) -> Vec<String> {
        match &binding.source {
            Source::Definition(path) => vec![path.clone()],
            Source::Import(path) => self.resolve(module, path),
        }
    }

    /// Returns a module's public names with their definitions.
    fn exports(&self, module: &str) -> Vec<(String, String)> {
        let mut found = Vec::new();
        for binding in self.bindings(module).filter(|binding| binding.is_public) {
            let mut targets = self.targets(module, binding);
            // A re-exported function does not bring along a module of the same name.
            if targets.len() > 1 {
                targets.retain(|target| !self.modules.contains_key(target));
            }
            match targets.pop() {
                Some(target) if binding.name == "*" && self.modules.contains_key(&target) => {
                    let is_shadowed = |name: &str| self.bindings(module).any(|own| own.name == name);
                    found.extend(self.exports(&target).into_iter().filter(|(name, _)| !is_shadowed(name)));
                }
                target => found.push((binding.name.clone(), target.unwrap_or(format!("{module}::{}", binding.name)))),
            }
        }
        found
    }
}
