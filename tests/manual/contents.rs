//! Checks what the README and the manual state: paths, options, examples, benchmark results, limits and versions.

use std::path::Path;

use regex_lite::Regex;
use syncnet::limits;
use syncnet::protocol::websocket::{self, WebSocketState};

use crate::links::resolve;
use crate::page::{README, blocks, files_in, pages};
use crate::support::options::{check_call, tables};
use crate::support::{package_dir, read};

const LIMITS: &str = "docs/reference/limits.md";
/// If a page mentions a path in one of these directories, the path must exist. Other directories are created at run
/// time.
const SOURCE_DIRECTORIES: &[&str] =
    &["benches", "bin", "build", "conf", "docs", "examples", "man", "scripts", "src", "tests"];

/// Returns the text of the code blocks in a language.
fn code_blocks(text: &str, language: &str) -> Vec<String> {
    blocks(text).filter(|block| block.language == language).map(|block| block.text()).collect()
}

/// Returns the inline code spans.
fn spans(text: &str) -> Vec<&str> {
    text.split("```").step_by(2).flat_map(|prose| prose.split('`').skip(1).step_by(2)).collect()
}

/// Returns everything that may be a command: lines after a shell prompt, and inline code spans.
fn commands(text: &str) -> Vec<String> {
    let blocks = blocks(text).filter(|block| block.language == "console");
    let typed = Vec::from_iter(blocks.flat_map(|block| block.examples()).map(|it| it.input.replace("\\\n", " ")));
    let typed = typed.iter().filter_map(|input| input.lines().next());
    let typed = typed.map(|line| line.split("  # ").next().unwrap_or(line));
    typed.chain(spans(text)).map(str::to_string).collect()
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
fn every_path_exists() {
    for page in &pages() {
        let text = read(page);
        let commands = commands(&text);
        for word in commands.iter().flat_map(|command| command.split([' ', '\n', '"', ';', '='])) {
            let is_path = word.contains('/') && word.chars().all(|c| c.is_ascii_alphanumeric() || "._-/".contains(c));
            let is_source = SOURCE_DIRECTORIES.iter().any(|directory| word.split('/').next() == Some(directory));
            // A page can create a secret, which no checkout has.
            if is_path && !word.ends_with(".secret") && (is_source || word.ends_with(".rs")) {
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
            let known = tables().any(|table| {
                let mut options = table.all_options();
                options.any(|known| option.strip_prefix("--") == Some(known.long))
            });
            // An option of another program, such as curl, must occur in an example.
            let is_shown = || pages().iter().flat_map(|page| blocks(&read(page))).any(|it| it.text().contains(option));
            assert!(known || is_shown(), "{page}: no program has an option {option}");
        }
        _ => return false,
    }
    true
}

#[test]
fn every_configuration_example_is_valid() {
    let server = "[cluster]\nname = \"x\"\n[[server]]\nid = \"a\"\nring_position = 0\nhost = \"127.0.0.1\"\n\
                  client_port = 1\nhttp_port = 2\nheartbeat_port = 3\npeer_port = 4\n";
    let mut count = 0;
    for page in pages() {
        let examples = code_blocks(&read(&page), "toml");
        // An example can refer to the endpoint that an earlier one defines.
        let endpoint = examples.iter().find(|example| example.contains("[[endpoint]]")).cloned().unwrap_or_default();
        for example in &examples {
            let closed = if example.contains("[oidc]") { "[chat]\nauth = \"closed\"\n" } else { "" };
            let endpoint = if example.contains("[[endpoint]]") { "" } else { &endpoint };
            let parsed = syncnet::config::parse(&format!("{server}{closed}{example}{endpoint}"), Path::new("example"));
            assert!(parsed.is_ok(), "{page}\n{example}\n{parsed:?}");
            count += 1;
        }
    }
    assert!(count > 10, "only {count} examples were found");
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
        ("docs/operate/retention.md", format!("four segments ({retention_min} MiB)")),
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

#[test]
fn only_the_pages_about_upgrades_name_older_releases() {
    let exempt = ["docs/internals/", "/upgrading.md", "/compatibility.md", "/changelog.md"];
    let older = Regex::new(r"\b[Ll]evel\s+\d+\b|[ (]0\.[1-4]\.0\b").unwrap();
    for page in pages().iter().filter(|page| !exempt.iter().any(|part| page.contains(part))) {
        // A command's output can name the current level.
        let prose = String::from_iter(read(page).split("```").step_by(2));
        assert_eq!(older.find(&prose).map(|found| found.as_str()), None, "{page}");
    }
}
