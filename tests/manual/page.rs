//! Finds the manual's pages, and parses a page into the steps of its transcript. `docs/internals/testing.md` describes the
//! directives.

use std::fs;
use std::ops::Range;

use crate::site::{DEFAULT_HOST, HOSTS, Setup};
use crate::support::package_dir;

pub const README: &str = "README.md";

/// Returns the paths of all files below a directory of the package, in order.
pub fn files_in(directory: &str) -> Vec<String> {
    let mut files = Vec::new();
    for entry in fs::read_dir(package_dir().join(directory)).expect("a readable directory") {
        let entry = entry.expect("a directory entry");
        let path = format!("{directory}/{}", entry.file_name().display());
        files.extend(if entry.path().is_dir() { files_in(&path) } else { vec![path] });
    }
    files.sort();
    files
}

/// Returns the README, followed by every page below `docs/`.
pub fn pages() -> Vec<String> {
    let mut pages = vec![README.to_string()];
    pages.extend(files_in("docs").into_iter().filter(|path| path.ends_with(".md")));
    assert!(pages.len() > 40, "only {} pages were found", pages.len());
    pages
}

pub enum Step {
    Setup(Setup),
    /// A command that the reader does not see.
    Hidden {
        line: usize,
        hosts: Vec<String>,
        command: String,
    },
    Block(Block),
}

/// What the directives before a block ask for.
#[derive(Default)]
pub struct Directives {
    pub hosts: Vec<String>,
    pub varies: Vec<String>,
    pub waits: bool,
    pub is_background: bool,
    pub not_run: Option<String>,
}

/// A fenced code block.
pub struct Block {
    pub language: String,
    /// The index in the page of the block's first line.
    pub start: usize,
    pub indent: usize,
    /// The lines, without the indentation of the fence.
    pub lines: Vec<String>,
    pub directives: Directives,
}

/// Something that the reader types, and the output that the page shows for it.
pub struct Example {
    pub prompt: String,
    pub input: String,
    pub output: String,
    /// The lines of the page that have the output.
    pub output_lines: Range<usize>,
}

impl Block {
    pub fn text(&self) -> String {
        self.lines.join("\n") + "\n"
    }

    /// Returns whether a reader is meant to run the block.
    pub fn is_transcript(&self) -> bool {
        ["console", "chat", "sh", "crontab"].contains(&self.language.as_str())
    }

    /// Splits a line into its prompt and its input, if it starts an example.
    fn split_prompt<'l>(&self, line: &'l str) -> Option<(&'l str, &'l str)> {
        if self.language != "chat" {
            return Some(("$", line.strip_prefix("$ ")?));
        }
        let (prompt, input) = line.split_once("> ")?;
        // A prompt can count what needs attention: `ops (1 alert)>`.
        let room = prompt.strip_suffix(')').and_then(|prompt| prompt.split_once(" (")).map_or(prompt, |(room, _)| room);
        (!room.is_empty() && !room.contains([' ', '<'])).then_some((room, input))
    }

    /// Returns the examples of a `console` or `chat` block.
    pub fn examples(&self) -> Vec<Example> {
        let mut examples = Vec::new();
        let mut next = 0;
        while let Some(line) = self.lines.get(next) {
            let (prompt, input) = self.split_prompt(line).unwrap_or_else(|| panic!("no prompt before: {line}"));
            let mut input = input.to_string();
            next += 1;
            while next < self.lines.len() && self.language == "console" && is_incomplete(&input) {
                input = input + "\n" + &self.lines[next];
                next += 1;
            }
            let output = &self.lines[next..];
            let output = &output[..output.iter().take_while(|line| self.split_prompt(line).is_none()).count()];
            let output_lines = self.start + next..self.start + next + output.len();
            next += output.len();
            examples.push(Example { prompt: prompt.to_string(), input, output: output.join("\n"), output_lines });
        }
        examples
    }
}

/// Returns whether a shell would ask for another line.
fn is_incomplete(command: &str) -> bool {
    let here_document = command.replace("<<<", "").split_once("<<").map(|(_, rest)| {
        rest.trim_start_matches([' ', '\'', '"']).chars().take_while(char::is_ascii_alphabetic).collect::<String>()
    });
    match here_document {
        Some(end) if !end.is_empty() => command.lines().last() != Some(&end),
        _ => command.ends_with(['\\', '|']) || command.ends_with("&&"),
    }
}

/// Returns the machines that a paragraph or numbered step names, if it starts with "On".
fn named_hosts(line: &str) -> Vec<String> {
    if !line.trim_start_matches(|c: char| c.is_ascii_digit() || ". ".contains(c)).starts_with("On `") {
        return Vec::new();
    }
    HOSTS.iter().filter(|host| line.contains(&format!("`{host}`"))).map(ToString::to_string).collect()
}

/// Applies a comment. Returns a step if it is one, and ignores a comment that is no directive.
fn apply(comment: &str, line: usize, directives: &mut Directives) -> Option<Step> {
    let (name, value) = comment.split_once(':').map_or((comment, ""), |(name, value)| (name, value.trim()));
    let words = |text: &str| Vec::from_iter(text.split_whitespace().map(str::to_string));
    let hidden = |hosts| Some(Step::Hidden { line, hosts, command: value.to_string() });
    match name {
        "setup" => return Some(Step::Setup(Setup::parse(value))),
        "run" => return hidden(vec![DEFAULT_HOST.to_string()]),
        "on" => directives.hosts = words(value),
        "varies" => directives.varies.push(value.to_string()),
        "wait" => directives.waits = true,
        "background" => directives.is_background = true,
        "not run" => directives.not_run = Some(words(value).join(" ")),
        _ => return hidden(words(name.strip_prefix("run on ")?)),
    }
    None
}

pub fn parse(text: &str) -> Vec<Step> {
    let mut steps = Vec::new();
    let mut directives = Directives::default();
    let mut hosts = Vec::new();
    let mut follows_blank = true;
    let mut lines = text.lines().enumerate();
    while let Some((index, line)) = lines.next() {
        let content = line.trim_start();
        let indent = line.len() - content.len();
        let unindent = |line: &str| line.get(indent..).unwrap_or_default().to_string();
        if let Some(language) = content.strip_prefix("```") {
            let body = lines.by_ref().map(|(_, line)| line).take_while(|line| line.trim() != "```");
            let mut directives = std::mem::take(&mut directives);
            if directives.hosts.is_empty() {
                directives.hosts = if hosts.is_empty() { vec![DEFAULT_HOST.to_string()] } else { hosts.clone() };
            }
            steps.push(Step::Block(Block {
                language: language.to_string(),
                start: index + 1,
                indent,
                lines: body.map(unindent).collect(),
                directives,
            }));
        } else if let Some(first) = content.strip_prefix("<!--") {
            let mut comment = first.to_string();
            while !comment.trim_end().ends_with("-->") {
                let (_, line) = lines.next().expect("the end of a comment");
                comment = comment + "\n" + line.strip_prefix(&" ".repeat(indent)).unwrap_or(line);
            }
            steps.extend(apply(comment.trim().trim_suffix("-->").trim_end(), index + 1, &mut directives));
        } else if !content.is_empty() {
            let is_numbered = content.split_once(". ").is_some_and(|(number, _)| number.parse::<u8>().is_ok());
            let named = named_hosts(content);
            // Within a numbered step, later paragraphs stay on its machines unless they name others.
            if (indent == 0 && (follows_blank || is_numbered)) || (follows_blank && !named.is_empty()) {
                hosts = named;
            }
        }
        follows_blank = content.is_empty();
    }
    steps
}

/// Returns the code blocks of a page.
pub fn blocks(text: &str) -> impl Iterator<Item = Block> + use<> {
    parse(text).into_iter().filter_map(|step| match step {
        Step::Block(block) => Some(block),
        Step::Setup(_) | Step::Hidden { .. } => None,
    })
}

#[test]
fn a_block_runs_on_the_machines_of_its_step() {
    let block = "   ```console\n   $ true\n   ```\n\n";
    let page = format!("1. On `10.0.0.2` and `laptop`:\n\n{block}   Then:\n\n{block}2. Next:\n\n{block}");
    let hosts = Vec::from_iter(blocks(&page).map(|block| block.directives.hosts.join(" ")));
    assert_eq!(hosts, ["10.0.0.2 laptop", "10.0.0.2 laptop", "10.0.0.1"]);
}

#[test]
fn a_command_can_span_lines() {
    let page = "```console\n$ a \\\n  b\nout\n$ cat <<'EOF'\n$ x\nEOF\n```\n";
    let examples = blocks(page).next().unwrap().examples();
    let texts = Vec::from_iter(examples.iter().flat_map(|example| [&example.input, &example.output]));
    assert_eq!(texts, ["a \\\n  b", "out", "cat <<'EOF'\n$ x\nEOF", ""]);
    assert_eq!(examples[0].output_lines, 3..4);
}
