//! Converts a section of a man page from mdoc to Markdown. It knows only the macros that the man pages use, and panics on
//! any other, so that no text is lost silently.

use std::mem;

use crate::pages;

const WIDTH: usize = 120;
/// Stands for a space at which a line must not be broken.
const GLUE: &str = "\u{a0}";
/// The macros whose arguments become code.
const CODE_MACROS: [&str; 9] = ["Ar", "Cm", "Dv", "Ev", "Fl", "Ic", "Pa", "Ql", "Va"];

/// Converts the body of a section. `subheading` is the Markdown prefix for its subsections, such as `###`.
pub fn to_markdown(mdoc: &str, subheading: &str) -> String {
    let mut writer = Writer::default();
    let mut lines = mdoc.lines().peekable();
    let mut subsection = "";
    while let Some(line) = lines.next() {
        let Some(call) = line.strip_prefix('.') else {
            writer.add(&text(line));
            continue;
        };
        let (name, arguments) = call.split_once(' ').unwrap_or((call, ""));
        match name {
            "\\\"" => {}
            "Pp" => writer.end_paragraph(),
            "Ss" => {
                subsection = arguments;
                writer.block(&format!("{subheading} {arguments}"));
            }
            "Bd" => {
                let literal = lines.by_ref().take_while(|line| *line != ".Ed").map(|line| unescape(line) + "\n");
                writer.block(&format!("```text\n{}```", String::from_iter(literal)));
            }
            // Each configuration key gets a heading instead of a list item, so that searches and links can lead to it.
            "Bl" if lines.peek().is_some_and(|item| item.contains(" Pq ")) => {}
            "It" if let Some((key, change)) = arguments.trim_prefix("Va ").split_once(" Pq ") => {
                let table = if subsection.starts_with('[') { format!("{subsection} ") } else { String::new() };
                writer.block(&format!("{subheading}# {table}{key} ({change})"));
            }
            "Bl" => writer.start_list(if arguments.starts_with("-enum") { "1. " } else { "- " }),
            "It" => writer.start_item(&item_head(arguments)),
            "El" => writer.end_list(),
            _ => writer.add(&inline(call)),
        }
    }
    writer.end_paragraph();
    writer.output
}

/// Collects words into paragraphs and list items, and wraps them.
#[derive(Default)]
struct Writer {
    output: String,
    /// The words of the unfinished paragraph.
    words: Vec<String>,
    /// The item markers of the open lists, outermost first.
    lists: Vec<&'static str>,
    /// Whether the unfinished paragraph is the first of a list item.
    starts_item: bool,
}

impl Writer {
    fn add(&mut self, text: &str) {
        for word in text.split(' ').filter(|word| !word.is_empty()) {
            // At the start of a line, these words would begin a list, a heading or a quotation.
            let is_marker = ["-", "+", "1.", "1)"].contains(&word) || word.starts_with(['#', '>']);
            match self.words.last_mut() {
                Some(last) if is_marker => *last += &format!("{GLUE}{word}"),
                _ => self.words.push(word.to_string()),
            }
        }
    }

    fn block(&mut self, block: &str) {
        self.end_paragraph();
        assert!(self.lists.is_empty(), "a list cannot contain {block}");
        self.output += &format!("\n{block}\n");
    }

    fn start_list(&mut self, marker: &'static str) {
        self.end_paragraph();
        if self.lists.is_empty() {
            self.output.push('\n');
        }
        self.lists.push(marker);
    }

    fn start_item(&mut self, head: &str) {
        self.end_paragraph();
        self.starts_item = true;
        self.add(head);
    }

    fn end_list(&mut self) {
        self.end_paragraph();
        self.lists.pop();
    }

    fn end_paragraph(&mut self) {
        if self.words.is_empty() {
            return;
        }
        let indent = " ".repeat(self.lists.concat().len());
        let first_indent = match self.lists.last() {
            Some(marker) if mem::take(&mut self.starts_item) => format!("{marker:>0$}", indent.len()),
            _ => {
                self.output.push('\n');
                indent.clone()
            }
        };
        let options = textwrap::Options::new(WIDTH).initial_indent(&first_indent).subsequent_indent(&indent);
        let options = options.break_words(false).word_splitter(textwrap::WordSplitter::NoHyphenation);
        self.output += &textwrap::fill(&mem::take(&mut self.words).join(" "), options).replace(GLUE, " ");
        self.output.push('\n');
    }
}

/// Converts the arguments of `.It`: nothing, an exit code, or inline macros.
fn item_head(arguments: &str) -> String {
    match arguments {
        "" => String::new(),
        code if code.parse::<u8>().is_ok() => format!("`{code}`:"),
        macros => format!("{}:", inline(macros)),
    }
}

/// Converts a line of inline macros, such as `Fl s , Fl Fl server Ar HOST .`.
fn inline(call: &str) -> String {
    let mut output = String::new();
    let mut span: Vec<&str> = Vec::new();
    for word in split_arguments(call) {
        match word {
            "(" => output += word,
            "." | "," | ":" | ";" | ")" => output += &(convert_span(&mem::take(&mut span)) + word),
            _ => {
                if span.is_empty() && output.ends_with(',') {
                    output.push(' ');
                }
                span.push(word);
            }
        }
    }
    output + &convert_span(&span)
}

/// Converts the macros and arguments between two punctuation marks.
fn convert_span(span: &[&str]) -> String {
    let converted = match *span {
        [] => String::new(),
        ["Sy", ref words @ ..] => return format!("**{}**", text(&words.join(" "))),
        ["Sx", ref words @ ..] => format!("[{}](#{})", words.join(" "), words.join("-").to_lowercase()),
        ["Lk", path, title] => format!("[{}]({})", text(title), relative_link(path)),
        ["Xr", name, number] => {
            pages::link_to(&format!("{name}.{number}")).unwrap_or_else(|| format!("`{name}({number})`"))
        }
        [first, ..] if CODE_MACROS.contains(&first) => {
            let words = span.iter().filter(|word| **word == "Fl" || !CODE_MACROS.contains(word));
            let code = words.map(|word| if *word == "Fl" { "-".to_string() } else { unescape(word) + " " });
            format!("`{}`", String::from_iter(code).trim_end())
        }
        _ => panic!("cannot convert the macro {span:?} to Markdown"),
    };
    converted.replace(' ', GLUE)
}

/// Converts a path in the repository to a link from a page in `docs/reference`.
fn relative_link(path: &str) -> String {
    let page = path.strip_prefix("docs/").unwrap_or_else(|| panic!("{path} is not in the manual"));
    page.strip_prefix("reference/").map_or_else(|| format!("../{page}"), str::to_string)
}

/// Splits a macro line at the spaces that are not in double quotes.
fn split_arguments(call: &str) -> Vec<&str> {
    let mut arguments = Vec::new();
    for (index, part) in call.split('"').enumerate() {
        let is_quoted = index % 2 == 1;
        if is_quoted { arguments.push(part) } else { arguments.extend(part.split_whitespace()) }
    }
    arguments
}

/// Converts plain text. Backticks are kept, because help texts use them for code too.
fn text(mdoc: &str) -> String {
    unescape(mdoc).replace('\\', "\\\\").replace('*', "\\*").replace('<', "\\<")
}

fn unescape(mdoc: &str) -> String {
    let text = mdoc.replace("\\&", "").replace("\\(dq", "\"");
    assert!(!text.replace("\\e", "").contains('\\'), "cannot convert an escape sequence in {mdoc:?}");
    text.replace("\\e", "\\")
}

#[test]
fn macros_become_code_links_and_nested_lists() {
    let mdoc = ".Ss Title\nSee\n.Xr syncnet.toml 5 ,\n.Lk docs/use/alerts.md \"Take alerts\"\nor *\n.Ql ( \"a \\(dqb\\(dq\" ) .\n\
                .Bl -tag -width Ds\n.It Fl s , Fl Fl server Ar HOST\nOne.\n.Bl -enum\n.It\nTwo.\n.El\n\
                .It 0\nThree.\n.El\n.Bd -literal\n.a *\n.Ed\n";
    let markdown = "\n## Title\n\nSee [Configuration keys](configuration.md), [Take alerts](../use/alerts.md) or \\* (`a \"b\"`).\n\
                    \n- `-s`, `--server HOST`: One.\n  1. Two.\n- `0`: Three.\n\n```text\n.a *\n```\n";
    assert_eq!(to_markdown(mdoc, "##"), markdown);
}

#[test]
fn a_configuration_key_becomes_a_heading() {
    let mdoc = ".Ss [log]\n.Bl -tag -width Ds\n.It Va key Pq reload\nText.\n.El\n";
    assert_eq!(to_markdown(mdoc, "##"), "\n## [log]\n\n### [log] key (reload)\n\nText.\n");
}

#[test]
fn wrapping_never_starts_a_list() {
    let long = "x".repeat(WIDTH - 2);
    assert_eq!(to_markdown(&format!("{long} a - b"), "##"), format!("\n{long}\na - b\n"));
}

#[test]
#[should_panic(expected = "cannot convert the macro")]
fn an_unknown_macro_is_rejected() {
    to_markdown(".Op Fl x", "##");
}
