//! Parses the Markdown of a message into a tree that clients can display without a parser, and without HTML.
//!
//! Messages also contain logs, globs and configuration, which CommonMark would change. The tree therefore consists of
//! slices of the text. Only the markers of emphasis, links, code, lists and quotes are left out, and everything else,
//! such as backslashes, headings and indentation, stays as it was typed.

mod emphasis;

use std::ops::Range;

use pulldown_cmark::{Event, LinkType, Options, Parser, Tag, TagEnd};
use serde::Serialize;

use crate::limits;
use crate::util::plain_text::code_length;

/// The words after an opening fence that name a language. Any other word is the first line of the code.
const LANGUAGES: &str = "bash c c# c++ cfg conf console cpp cs csharp css csv diff docker dockerfile go golang graphql hcl \
    html http ini java javascript js json jsonc jsx kotlin log lua make makefile markdown md nginx patch perl php plain \
    plaintext powershell promql proto ps1 py python rb rs ruby rust scala sh shell shell-session shellsession sql swift \
    terraform text tf toml ts tsx txt typescript xml yaml yml zsh";

#[derive(Debug, PartialEq, Eq, Serialize)]
#[serde(tag = "type", rename_all = "snake_case")]
pub(super) enum Node<'a> {
    Bold {
        children: Vec<Node<'a>>,
    },
    /// `text` includes the markers. A client that does not know the type shows it, and so does not change the meaning.
    Italic {
        text: &'a str,
        content: Vec<Node<'a>>,
    },
    Strikethrough {
        text: &'a str,
        content: Vec<Node<'a>>,
    },
    Link {
        url: String,
        children: Vec<Node<'a>>,
    },
    Code {
        text: &'a str,
    },
    CodeBlock {
        text: &'a str,
    },
    Quote {
        children: Vec<Node<'a>>,
    },
    List {
        ordered: bool,
        children: Vec<Node<'a>>,
    },
    Item {
        #[serde(skip_serializing_if = "Option::is_none")]
        number: Option<u32>,
        children: Vec<Node<'a>>,
    },
    #[serde(untagged)]
    Text(&'a str),
}

/// Returns the tree of a text, or `None` if the text has no markup.
pub(super) fn parse(text: &str) -> Option<Vec<Node<'_>>> {
    if !text.contains(['*', '`', '[', '_', '~', '\n']) && !text.starts_with('>') {
        return None;
    }
    // The CommonMark parser has had panics on rare input. A stored message would cause one again at every read.
    std::panic::catch_unwind(|| build(text)).ok().flatten()
}

fn build(text: &str) -> Option<Vec<Node<'_>>> {
    let is_mark = |byte: &u8| b"*`[]_~<&\n".contains(byte);
    let parts = split_fences(text);
    let marks: usize = parts.iter().map(|(prose, _)| 1 + prose.bytes().filter(is_mark).count()).sum();
    let is_affordable = marks <= limits::MARKUP_MARKS_FREE + text.len() / limits::MARKUP_BYTES_PER_MARK;
    let mut nodes = Vec::new();
    for (prose, code) in parts {
        if is_affordable {
            add_blocks(prose, &mut nodes)
        } else {
            add_text(prose, &mut nodes)
        }
        nodes.extend(code.map(|text| Node::CodeBlock { text }));
    }
    nodes.iter().any(|node| !matches!(node, Node::Text(_))).then_some(nodes)
}

/// Splits a text into pairs of prose and the code block that follows it. As in other chats, and unlike in CommonMark, a
/// fence may share its line with other text.
fn split_fences(text: &str) -> Vec<(&str, Option<&str>)> {
    let (mut parts, mut start, mut at) = (Vec::new(), 0, 0);
    while let Some(open) = text[at..].find('`').map(|offset| at + offset) {
        at = open + code_length(&text[open..]);
        let code = text[open..at].trim_matches('`');
        if text[open..].starts_with("```") && !code.trim().is_empty() {
            let prose = &text[start..open];
            parts.push((prose.trim_suffix('\n'), Some(code_of(code))));
            let rest = text[at..].trim_start_matches('`');
            at = text.len() - rest.trim_prefix('\n').len();
            start = at;
        }
    }
    parts.push((&text[start..], None));
    parts
}

/// Removes the language tag, and the line breaks that belong to the fences.
fn code_of(block: &str) -> &str {
    let is_tag = |line: &str| line.is_empty() || LANGUAGES.split(' ').any(|name| name.eq_ignore_ascii_case(line));
    let code = block.split_once('\n').filter(|(first, rest)| is_tag(first.trim()) && !rest.trim().is_empty());
    let code = code.map_or(block, |(_, code)| code);
    code.trim_suffix('\n')
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum LineKind {
    Plain,
    Quote,
    Item,
}

impl LineKind {
    fn of(line: &str) -> LineKind {
        match line.trim_end_matches('\n') {
            line if line == ">" || line.starts_with("> ") => LineKind::Quote,
            line if split_item(line).is_some() => LineKind::Item,
            _ => LineKind::Plain,
        }
    }
}

/// Returns the number, if any, and the content of a list item.
fn split_item(line: &str) -> Option<(Option<u32>, &str)> {
    let (marker, content) = line.trim_start_matches(' ').split_once(' ')?;
    let number = marker.strip_suffix(['.', ')']).filter(|digits| digits.starts_with(|c| ('1'..='9').contains(&c)));
    let number = if matches!(marker, "-" | "*") { None } else { Some(number?.parse().ok()?) };
    Some((number, content))
}

/// Adds prose. A list or a quote ends at the first line without a marker, so that an answer is not part of its quote.
fn add_blocks<'a>(prose: &'a str, nodes: &mut Vec<Node<'a>>) {
    let lines: Vec<(LineKind, &str)> = prose.split_inclusive('\n').map(|line| (LineKind::of(line), line)).collect();
    // In YAML, diffs and terminal sessions, these markers mean something else.
    let is_output = |(kind, line): &(LineKind, &str)| {
        *kind == LineKind::Plain
            && [" ", "\t", "+", "< ", "@@", "---", "$ "].iter().any(|start| line.starts_with(start))
    };
    if lines.iter().any(is_output) {
        return add_inline(prose, nodes);
    }
    let (mut start, mut end) = (0, 0);
    for run in lines.chunk_by(|one, next| one.0 == next.0) {
        let from = end;
        end += run.iter().map(|(_, line)| line.len()).sum::<usize>();
        let block = match run.first() {
            Some((LineKind::Quote, _)) => quote(&prose[from..end]),
            Some((LineKind::Item, _)) if run.len() > 1 => list(&prose[from..end]),
            _ => None,
        };
        if let Some(block) = block {
            let before = &prose[start..from];
            add_inline(before.trim_suffix('\n'), nodes);
            nodes.push(block);
            start = end;
        }
    }
    add_inline(&prose[start..], nodes);
}

fn quote(source: &str) -> Option<Node<'_>> {
    let mut children = Vec::new();
    for line in source.trim_end_matches('\n').split_inclusive('\n') {
        add_inline(line.strip_prefix("> ").or(line.strip_prefix('>')).unwrap_or(line), &mut children);
    }
    source.contains(|c: char| c != '>' && !c.is_whitespace()).then_some(Node::Quote { children })
}

/// Returns `None` unless the source is one list with an item for each line. Lines of a crontab, for example, are not.
fn list(source: &str) -> Option<Node<'_>> {
    let (mut lines, mut whole) = (source.lines(), None);
    // The children of the open lists and items.
    let mut open: Vec<(Option<u32>, Vec<Node>)> = Vec::new();
    for event in Parser::new(source) {
        match event {
            Event::Start(Tag::List(_)) if whole.is_some() || open.len() >= 2 * limits::MARKUP_LIST_DEPTH_MAX => {
                return None;
            }
            Event::Start(Tag::List(_)) => open.push((None, Vec::new())),
            Event::Start(Tag::Item) => {
                let ((number, content), mut children) = (split_item(lines.next()?)?, Vec::new());
                add_inline(content, &mut children);
                open.push((number, children));
            }
            Event::End(end @ (TagEnd::Item | TagEnd::List(_))) => {
                let (number, children) = open.pop()?;
                let node = match end {
                    TagEnd::List(ordered) => Node::List { ordered, children },
                    _ => Node::Item { number, children },
                };
                match open.last_mut() {
                    Some((_, siblings)) => siblings.push(node),
                    None => whole = Some(node),
                }
            }
            _ => {}
        }
    }
    whole.filter(|_| lines.next().is_none() && !source.starts_with(' '))
}

/// Adds text with its emphasis, links and code spans, none of which extends over several lines.
fn add_inline<'a>(text: &'a str, nodes: &mut Vec<Node<'a>>) {
    let (mut done, mut end) = (0, 0);
    for line in text.split_inclusive('\n') {
        end += line.len();
        if !["*", "_", "~", "`", "]("].iter().any(|marker| line.contains(marker)) {
            continue;
        }
        // Without its indentation, the line is not an indented code block.
        let start = end - line.trim_start().len();
        for (event, range) in Parser::new_ext(&text[start..end], Options::ENABLE_STRIKETHROUGH).into_offset_iter() {
            let range = start + range.start..start + range.end;
            if let Some(node) = (range.start >= done).then(|| span(text, &event, &range)).flatten() {
                add_text(&text[done..range.start], nodes);
                nodes.push(node);
                done = range.end;
            }
        }
    }
    add_text(&text[done..], nodes);
}

/// Returns the node for an inline element at `range`, unless it is to be shown literally.
fn span<'a>(text: &'a str, event: &Event<'_>, range: &Range<usize>) -> Option<Node<'a>> {
    let source = &text[range.clone()];
    match event {
        Event::Code(_) => {
            let text = source.trim_matches('`');
            // Some programs quote names `like this', and two of those would enclose the words between them.
            let is_padded = text.starts_with(' ') == text.ends_with(' ');
            (is_padded && !text.trim().is_empty()).then_some(Node::Code { text })
        }
        Event::Start(Tag::Strong) => {
            let inner = source.strip_circumfix("**", "**")?;
            // Asterisks within a word or a path are operators or wildcards.
            let joins = |c: char| c.is_ascii_alphanumeric() || matches!(c, '/' | '*');
            let is_separate = !text[..range.start].ends_with(joins) && !text[range.end..].starts_with(joins);
            let is_glob = inner.starts_with(['/', '.']) || inner.ends_with('/') || inner.contains("**");
            let mut children = Vec::new();
            (is_separate && !is_glob).then(|| {
                add_inline(inner, &mut children);
                Node::Bold { children }
            })
        }
        Event::Start(Tag::Emphasis | Tag::Strikethrough) => {
            let mut content = Vec::new();
            add_inline(emphasis::inner(text, range)?, &mut content);
            Some(match source.as_bytes()[0] {
                b'*' => Node::Bold { children: content },
                b'_' => Node::Italic { text: source, content },
                _ => Node::Strikethrough { text: source, content },
            })
        }
        Event::Start(Tag::Link { link_type: LinkType::Inline, dest_url, title, .. }) if title.is_empty() => {
            let (label, _) = source.strip_prefix('[')?.rsplit_once("](")?;
            let has_scheme =
                |scheme: &str| dest_url.get(..scheme.len()).is_some_and(|it| it.eq_ignore_ascii_case(scheme));
            let is_safe = ["http://", "https://", "mailto:"].into_iter().any(has_scheme) && !label.trim().is_empty();
            is_safe.then(|| Node::Link { url: dest_url.to_string(), children: vec![Node::Text(label)] })
        }
        _ => None,
    }
}

fn add_text<'a>(text: &'a str, nodes: &mut Vec<Node<'a>>) {
    nodes.extend((!text.is_empty()).then_some(Node::Text(text)));
}

#[cfg(test)]
mod tests;
