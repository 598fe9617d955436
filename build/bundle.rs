//! Joins the web UI's modules into one script. It runs in `build.rs`, so that building needs only Cargo.
//!
//! This is not a JavaScript parser. It relies on the formatting of `src/web`: imports and exports start their line, and no
//! template literal spans lines. Other forms of import and export are errors.

use std::collections::BTreeMap;
use std::path::{Component, Path, PathBuf};

/// Returns the script that runs `entry` and all that it imports. `read` returns a module's source.
pub fn bundle(entry: &str, read: &dyn Fn(&Path) -> Result<String, String>) -> Result<String, String> {
    let mut bundler = Bundler { read, numbers: BTreeMap::new(), script: String::new() };
    bundler.add(Path::new(entry))?;
    Ok(bundler.script)
}

/// Returns a style sheet without its indentation, and without the comments that start a line.
pub fn without_comment_lines(source: &str) -> String {
    let (mut lines, mut text) = (source.lines(), String::new());
    while let Some(line) = lines.next() {
        text += &without_comment(line, &mut lines);
    }
    text
}

struct Bundler<'a> {
    read: &'a dyn Fn(&Path) -> Result<String, String>,
    /// The number of each module, or `None` while its imports are being added.
    numbers: BTreeMap<PathBuf, Option<usize>>,
    script: String,
}

impl Bundler<'_> {
    /// Adds a module after its imports, as a function that returns its exports. Returns its number.
    fn add(&mut self, path: &Path) -> Result<usize, String> {
        let error = |problem: &str| format!("{}: {problem}", path.display());
        if let Some(number) = self.numbers.get(path) {
            return number.ok_or_else(|| error("import cycle"));
        }
        self.numbers.insert(path.to_path_buf(), None);
        let (source, mut body, mut exports) = ((self.read)(path)?, String::new(), Vec::new());
        let mut lines = source.lines();
        while let Some(line) = lines.next() {
            let unsupported = || error(&format!("unsupported statement: {line}"));
            if line.starts_with("import ") {
                let mut statement = line.to_string();
                while !statement.ends_with(';') {
                    statement += lines.next().ok_or_else(unsupported)?;
                }
                let (names, target) = parse_import(&statement).ok_or_else(unsupported)?;
                let number = self.add(&resolve(path, target))?;
                body += &format!("const {{{}}} = module{number};\n", names.replace(" as ", ": "));
            } else if let Some(declaration) = line.strip_prefix("export ") {
                exports.push(declared_name(declaration).ok_or_else(unsupported)?);
                body += &format!("{declaration}\n");
            } else {
                body += &without_comment(line, &mut lines);
            }
        }
        let number = self.numbers.values().flatten().count();
        self.numbers.insert(path.to_path_buf(), Some(number));
        let (name, exports) = (path.display(), exports.join(", "));
        self.script += &format!("// {name}\nconst module{number} = (() => {{\n{body}return {{ {exports} }};\n}})();\n");
        Ok(number)
    }
}

/// Returns the names and the path of `import { NAMES } from "PATH";`.
fn parse_import(statement: &str) -> Option<(&str, &str)> {
    statement.strip_prefix("import {")?.strip_suffix("\";")?.split_once("} from \"")
}

/// Returns the name that a declaration exports. A `let` has none, because importers would not see it change.
fn declared_name(declaration: &str) -> Option<&str> {
    let keywords = ["const ", "class ", "function ", "async function "];
    let rest = keywords.into_iter().find_map(|keyword| declaration.strip_prefix(keyword))?;
    rest.split(|c: char| !c.is_alphanumeric() && c != '_').next().filter(|name| !name.is_empty())
}

/// Returns a line without its indentation, and without the comment that it starts with, which may continue in `rest`.
/// It also loses its JSDoc type annotations.
fn without_comment<'a>(line: &'a str, rest: &mut impl Iterator<Item = &'a str>) -> String {
    let mut code = line.trim_start();
    if code.starts_with("/*") {
        let end = [code].into_iter().chain(rest).find_map(|line| line.split_once("*/"));
        code = end.map_or("", |(_, after)| after.trim_start());
    }
    if code.is_empty() || code.starts_with("//") {
        return String::new();
    }
    let mut text = String::new();
    while let Some((before, annotation)) = code.split_once("/** @type {")
        && let Some((_, after)) = annotation.split_once("} */ ")
    {
        text += before;
        code = after;
    }
    format!("{text}{code}\n")
}

fn resolve(importer: &Path, target: &str) -> PathBuf {
    let mut path = importer.parent().map(Path::to_path_buf).unwrap_or_default();
    for component in Path::new(target).components() {
        match component {
            Component::ParentDir => drop(path.pop()),
            Component::CurDir => {}
            other => path.push(other),
        }
    }
    path
}

#[cfg(test)]
mod tests {
    use super::*;

    fn bundled(modules: &[(&str, &str)]) -> Result<String, String> {
        let read = |path: &Path| modules.iter().find(|(name, _)| Path::new(name) == path).map(|it| it.1.to_string());
        bundle("main.js", &|path| read(path).ok_or("missing".to_string()))
    }

    #[test]
    fn each_module_runs_once_after_its_imports() {
        let script = bundled(&[
            (
                "main.js",
                "import {\n  b as c,\n} from \"./x/b.js\";\nimport { a } from \"./a.js\";\n  /** @type {X} */ (c)(/** @type {Y} */ (a));",
            ),
            ("x/b.js", "import { a } from \"../a.js\";\n/**\n * Text.\n */\nexport async function b() {}"),
            ("a.js", "// Text.\n\nexport const a = \"//\";"),
        ]);
        let expected = "// a.js\nconst module0 = (() => {\nconst a = \"//\";\nreturn { a };\n})();\n\
            // x/b.js\nconst module1 = (() => {\nconst { a } = module0;\nasync function b() {}\nreturn { b };\n})();\n\
            // main.js\nconst module2 = (() => {\nconst {  b: c,} = module1;\nconst { a } = module0;\n(c)((a));\n\
            return {  };\n})();\n";
        assert_eq!(script.as_deref(), Ok(expected));
    }

    #[test]
    fn a_style_sheet_loses_only_its_comment_lines() {
        let source = "/* One\n   two */\n@media print {\n  * { content: \"/*\"; }\n}\n";
        assert_eq!(without_comment_lines(source), "@media print {\n* { content: \"/*\"; }\n}\n");
    }

    #[test]
    fn what_would_behave_differently_is_an_error() {
        for source in ["export let a = 1;", "export { a };", "export const [a] = b;", "import * as a from \"./a.js\";"]
        {
            assert_eq!(bundled(&[("main.js", source)]), Err(format!("main.js: unsupported statement: {source}")));
        }
        assert_eq!(bundled(&[("main.js", "import { a } from \"./main.js\";")]), Err("main.js: import cycle".into()));
    }
}
