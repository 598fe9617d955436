//! Checks the README and the manual in `docs/`: links, paths, commands, examples, benchmark results and limits.

use std::collections::BTreeSet;
use std::fs;
use std::path::Path;

use syncnet::limits;
use syncnet::protocol::websocket::{self, WebSocketState};

use super::{check_call, man_pages, package_dir, read};

const README: &str = "README.md";
const LIMITS: &str = "docs/reference/limits.md";
/// If a page mentions a path in one of these directories, the path must exist. Other directories are created at run
/// time.
const SOURCE_DIRECTORIES: &[&str] =
    &["benches", "bin", "build", "conf", "docs", "examples", "man", "scripts", "src", "tests"];

fn files_in(directory: &str) -> impl Iterator<Item = String> {
    let entries = fs::read_dir(package_dir().join(directory)).expect("a readable directory");
    entries.map(move |entry| format!("{directory}/{}", entry.expect("a directory entry").file_name().display()))
}

/// Returns the README, followed by every page in `docs/`.
fn pages() -> Vec<String> {
    let mut pages: Vec<String> = files_in("docs").filter(|path| path.ends_with(".md")).collect();
    assert!(pages.len() > 10, "only {} pages were found", pages.len());
    pages.sort();
    pages.insert(0, README.to_string());
    pages
}

/// Returns the fenced code blocks in the given language, without indentation.
fn code_blocks(text: &str, language: &str) -> Vec<String> {
    let fences = text.split("```").skip(1).step_by(2).filter_map(|fence| fence.strip_prefix(language));
    fences.map(|body| body.lines().map(str::trim_start).collect::<Vec<_>>().join("\n")).collect()
}

/// Returns the inline code spans.
fn spans(text: &str) -> Vec<&str> {
    text.split("```").step_by(2).flat_map(|prose| prose.split('`').skip(1).step_by(2)).collect()
}

/// Returns everything that may be a command: lines after a shell prompt, and inline code spans.
fn commands(text: &str) -> Vec<String> {
    let typed = code_blocks(&text.replace("\\\n", " "), "console");
    let typed = typed.iter().flat_map(|block| block.lines()).filter_map(|line| line.strip_prefix("$ "));
    let typed = typed.map(|line| line.split("  # ").next().unwrap_or(line));
    typed.chain(spans(text)).map(str::to_string).collect()
}

/// Returns the targets of all links.
fn links(text: &str) -> Vec<&str> {
    text.split("](").skip(1).filter_map(|rest| rest.split(')').next()).collect()
}

/// Returns the anchor that GitHub generates for a heading.
fn anchor(heading: &str) -> String {
    let kept = heading.chars().filter(|c| c.is_alphanumeric() || " -_".contains(*c));
    kept.collect::<String>().to_lowercase().replace(' ', "-")
}

fn anchors(text: &str) -> Vec<String> {
    let prose = text.split("```").step_by(2);
    prose
        .flat_map(str::lines)
        .filter(|line| line.starts_with('#'))
        .map(|l| anchor(l.trim_start_matches('#').trim()))
        .collect()
}

/// Converts a path that is relative to a page into one that is relative to the package.
fn resolve(page: &str, target: &str) -> String {
    let mut parts: Vec<&str> = page.split('/').collect();
    parts.pop();
    for part in target.split('/') {
        match part {
            ".." => drop(parts.pop()),
            part => parts.push(part),
        }
    }
    parts.join("/")
}

/// Returns the path and the text of the README, followed by those of every page and man page.
fn all_texts() -> impl Iterator<Item = (String, String)> {
    pages().into_iter().chain(files_in("man")).map(|path| (path.clone(), read(&path)))
}

#[test]
fn releases_are_named_by_version() {
    let is_commit = |span: &str| span.len() == 7 && span.bytes().all(|byte| byte.is_ascii_hexdigit());
    let page = read("docs/reference/compatibility.md");
    let releases = section(&page, "Releases");
    let commits = Vec::from_iter(spans(releases).into_iter().filter(|span| is_commit(span)));
    assert!(commits.len() >= 4, "{commits:?}");
    for (path, text) in all_texts() {
        let text = text.replace(releases, "");
        assert_eq!(commits.iter().find(|commit| text.contains(*commit)), None, "{path}");
    }
}

#[test]
fn every_link_and_anchor_resolves() {
    for page in &pages() {
        for link in links(&read(page)) {
            if link.starts_with("https://") {
                continue;
            }
            let (target, heading) = link.split_once('#').unwrap_or((link, ""));
            let path = if target.is_empty() { page.clone() } else { resolve(page, target) };
            assert!(package_dir().join(&path).exists(), "{page}: broken link {link}");
            assert!(
                heading.is_empty() || anchors(&read(&path)).contains(&heading.to_string()),
                "{page}: no heading for the link {link}"
            );
        }
    }
}

#[test]
fn every_page_is_reachable_from_the_readme() {
    let (mut reached, mut pending) = (BTreeSet::new(), vec![README.to_string()]);
    while let Some(page) = pending.pop() {
        if reached.insert(page.clone()) && page.ends_with(".md") {
            let text = read(&page);
            let targets = links(&text).into_iter().filter_map(|link| link.split('#').next());
            let local = targets.filter(|target| !target.is_empty() && !target.starts_with("https://"));
            pending.extend(local.map(|target| resolve(&page, target)));
        }
    }
    for page in pages().into_iter().chain(files_in("man")) {
        assert!(reached.contains(&page), "no chain of links leads from README.md to {page}");
    }
    for directory in SOURCE_DIRECTORIES.iter().filter(|directory| **directory != "docs") {
        let page = format!("{directory}/README.md");
        assert!(!package_dir().join(&page).exists(), "move {page} to docs/, where it is checked");
    }
}

#[test]
fn every_path_exists() {
    for page in &pages() {
        let text = read(page);
        let commands = commands(&text);
        for word in commands.iter().flat_map(|command| command.split([' ', '\n', '"', ';', '='])) {
            let is_path = word.contains('/') && word.chars().all(|c| c.is_ascii_alphanumeric() || "._-/".contains(c));
            let is_source = SOURCE_DIRECTORIES.iter().any(|directory| word.split('/').next() == Some(directory));
            if is_path && (is_source || word.ends_with(".rs")) {
                let exists =
                    [word.to_string(), resolve(page, word)].iter().any(|path| package_dir().join(path).exists());
                assert!(exists, "{page}: {word} does not exist");
            }
        }
    }
}

#[test]
fn commands_use_only_options_that_exist() {
    let mut calls = 0;
    for page in &pages() {
        let text = read(page);
        for command in commands(&text) {
            for call in command.split(['|', ';', '&']) {
                let words: Vec<&str> = call.split_whitespace().collect();
                calls += usize::from(check_words(page, &words));
            }
        }
    }
    assert!(calls > 60, "only {calls} calls were found");
}

/// Returns whether `words` invoke a SyncNet program or script. If they do, also asserts that the options exist.
fn check_words(page: &str, words: &[&str]) -> bool {
    let is_assignment = |word: &str| {
        word.split_once('=').is_some_and(|(name, _)| name.chars().all(|c| c.is_ascii_uppercase() || c == '_'))
    };
    let start = words.iter().position(|word| !["sudo", "until"].contains(word) && !is_assignment(word));
    let Some((first, options)) = start.and_then(|at| words[at..].split_first()) else { return false };
    match *first {
        "syncnet" | "syncnetctl" | "syncnetd" => check_call(page, &[&[*first], options].concat()),
        "publish" | "fanout" | "failover" | "idle" => {
            check_call(page, &[&["syncnetctl", "bench", *first], options].concat());
        }
        script if script.starts_with("scripts/") && !std::path::Path::new(script).is_dir() => {
            let text = read(script);
            for option in options.iter().filter(|word| word.starts_with("--")) {
                assert!(text.contains(option), "{page}: {script} has no option {option}");
            }
        }
        option if option.starts_with("--") && option != "--" => {
            let known = man_pages().iter().flat_map(|(_, tables)| tables.iter()).any(|table| {
                let mut options = table.all_options();
                options.any(|known| option.strip_prefix("--") == Some(known.long))
            });
            assert!(known, "{page}: no program has an option {option}");
        }
        _ => return false,
    }
    true
}

#[test]
fn every_configuration_example_is_valid() {
    let server = "[cluster]\nname = \"x\"\n[[server]]\nid = \"a\"\nring_position = 0\nhost = \"127.0.0.1\"\n\
                  client_port = 1\nhttp_port = 2\nheartbeat_port = 3\npeer_port = 4\n";
    let examples: Vec<String> = pages().iter().flat_map(|page| code_blocks(&read(page), "toml")).collect();
    assert!(!examples.is_empty());
    for example in examples {
        let closed = if example.contains("[oidc]") { "[chat]\nauth = \"closed\"\n" } else { "" };
        let parsed = syncnet::config::parse(&format!("{server}{closed}{example}"), Path::new("example"));
        assert!(parsed.is_ok(), "{example}\n{parsed:?}");
    }
}

/// Returns the rows of all tables, split into cells.
fn rows(text: &str) -> Vec<Vec<&str>> {
    let rows = text.lines().filter_map(|line| line.strip_circumfix("| ", " |"));
    rows.map(|row| row.split(" | ").collect()).collect()
}

/// Returns the text under a second-level heading.
fn section<'t>(text: &'t str, heading: &str) -> &'t str {
    let (_, rest) = text.split_once(&format!("\n## {heading}\n")).unwrap_or_else(|| panic!("no section {heading}"));
    &rest[..rest.find("\n## ").unwrap_or(rest.len())]
}

#[test]
fn the_path_of_a_message_names_functions_that_exist() {
    let page = read("docs/internals/architecture.md");
    let mut steps = 0;
    for row in rows(section(&page, "The path of a message")) {
        let [_, file, functions] = row[..] else { continue };
        let [file] = spans(file)[..] else { continue };
        let source = read(file);
        for function in spans(functions) {
            assert!(source.contains(&format!("fn {function}(")), "{file} has no function {function}");
            steps += 1;
        }
    }
    assert!(steps > 10, "only {steps} functions were found");
}

#[test]
fn the_results_in_the_readme_come_from_the_benchmarks_page() {
    let (readme, benchmarks) = (read(README), read("docs/internals/benchmarks.md"));
    let rows = rows(section(&readme, "Performance"));
    assert!(rows.len() > 2);
    for figure in rows[1..].iter().filter_map(|row| row.last()).flat_map(|result| result.split(", ")) {
        assert!(benchmarks.contains(figure), "docs/internals/benchmarks.md does not contain \"{figure}\"");
    }
}

#[test]
fn limits_in_the_manual_match_the_code() {
    assert_eq!((limits::SERVERS_MAX, limits::RETENTION_SEGMENTS_MIN), (9, 4), "the manual spells out these numbers");
    let retention_min = (limits::RETENTION_SEGMENTS_MIN * limits::SEGMENT_BYTES_DEFAULT) >> 20;
    let phrases = [
        (README, "one to nine servers".to_string()),
        (LIMITS, "one to nine servers".to_string()),
        ("docs/operate/monitoring.md", format!("four segments ({retention_min} MiB)")),
    ];
    for (page, phrase) in phrases {
        assert!(read(page).contains(&phrase), "{page} does not contain \"{phrase}\"");
    }
}

#[test]
fn the_server_accepts_every_example_of_a_websocket_request() {
    let examples = code_blocks(&read("docs/reference/websocket-api.md"), "json request");
    let lines: Vec<&str> = examples.iter().flat_map(|block| block.lines()).filter(|line| !line.is_empty()).collect();
    assert!(lines.len() > 30, "only {} requests were found", lines.len());
    for line in lines {
        let parsed = websocket::requests::read(line.as_bytes(), &WebSocketState::default());
        assert!(parsed.is_ok(), "{line}\n{parsed:?}");
    }
}
