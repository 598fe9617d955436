//! The pages in Markdown: their links, paths, commands and examples are good, and figures and limits are those of the program.

use std::path::Path;

use syncnet::limits;

use super::{check_call, package_dir, pages, read};

const README: &str = "README.md";
const PAGES: &[&str] = &[
    README,
    "conf/README.md",
    "benches/README.md",
    "tests/README.md",
    "src/README.md",
    "docs/security.md",
    "docs/upgrading.md",
];
/// More doesn't help somebody who wants to begin.
const README_LINES_MAX: usize = 120;
/// Folders whose paths must exist where a page names them; others are made by the programs.
const FOLDERS: &[&str] = &["benches", "bin", "conf", "docs", "man", "scripts", "src", "tests"];

/// The blocks of code of a page in this language.
fn blocks(text: &str, language: &str) -> Vec<String> {
    let fences = text.split("```").skip(1).step_by(2).filter_map(|fence| fence.strip_prefix(language));
    fences.map(|body| body.lines().map(str::trim_start).collect::<Vec<_>>().join("\n")).collect()
}

/// What stands between back-quotes in the text and its tables.
fn spans(text: &str) -> Vec<&str> {
    text.split("```").step_by(2).flat_map(|prose| prose.split('`').skip(1).step_by(2)).collect()
}

/// The commands of a page: those that are typed at a prompt, and those between back-quotes.
fn commands(text: &str) -> Vec<String> {
    let typed = blocks(text, "console");
    let typed = typed.iter().flat_map(|block| block.lines()).filter_map(|line| line.strip_prefix("$ "));
    let typed = typed.map(|line| line.split("  # ").next().unwrap_or(line));
    typed.chain(spans(text)).map(str::to_string).collect()
}

/// What a page links to.
fn links(text: &str) -> Vec<&str> {
    text.split("](").skip(1).filter_map(|rest| rest.split(')').next()).collect()
}

/// The anchor that a heading gets.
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

/// The path from the package's folder of something that a page names from its own folder.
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

#[test]
fn the_readme_is_short() {
    let lines = read(README).lines().count();
    assert!(lines <= README_LINES_MAX, "{lines} lines: move what isn't needed to begin to another page");
}

#[test]
fn every_link_leads_somewhere_and_every_page_is_reached_from_the_readme() {
    for page in PAGES {
        for link in links(&read(page)) {
            if link.starts_with("https://") {
                continue;
            }
            let (target, heading) = link.split_once('#').unwrap_or((link, ""));
            let path = if target.is_empty() { (*page).to_string() } else { resolve(page, target) };
            assert!(package_dir().join(&path).exists(), "{page}: {link} leads nowhere");
            assert!(
                heading.is_empty() || anchors(&read(&path)).contains(&heading.to_string()),
                "{page}: no heading {link}"
            );
        }
    }
    let readme = read(README);
    let linked = links(&readme);
    for page in &PAGES[1..] {
        assert!(linked.contains(page), "README.md has no link to {page}");
    }
    for folder in FOLDERS {
        let page = format!("{folder}/README.md");
        assert_eq!(package_dir().join(&page).exists(), PAGES.contains(&page.as_str()), "{page} isn't among PAGES");
    }
    for (manual, _) in pages() {
        assert!(readme.contains(manual), "README.md doesn't name {manual}");
    }
}

#[test]
fn every_path_exists() {
    for page in PAGES {
        let text = read(page);
        let commands = commands(&text);
        for word in commands.iter().flat_map(|command| command.split([' ', '"', ';', '='])) {
            let is_path = word.contains('/') && word.chars().all(|c| c.is_ascii_alphanumeric() || "._-/".contains(c));
            let is_ours = FOLDERS.iter().any(|folder| word.split('/').next() == Some(folder));
            if is_path && (is_ours || word.ends_with(".rs")) {
                let there =
                    [word.to_string(), resolve(page, word)].iter().any(|path| package_dir().join(path).exists());
                assert!(there, "{page}: {word} doesn't exist");
            }
        }
    }
}

#[test]
fn every_command_has_the_options_that_are_typed() {
    let mut calls = 0;
    for page in PAGES {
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

/// Whether the words call a program or script of ours; if so, its options must exist.
fn check_words(page: &str, words: &[&str]) -> bool {
    let begins = words.iter().position(|word| !["sudo", "until"].contains(word));
    let Some((first, options)) = begins.and_then(|at| words[at..].split_first()) else { return false };
    match *first {
        "syncnet" | "syncnetctl" | "syncnetd" => check_call(page, &[&[*first], options].concat()),
        "publish" | "fanout" | "failover" | "idle" => {
            check_call(page, &[&["syncnetctl", "bench", *first], options].concat());
        }
        script if script.starts_with("scripts/") => {
            let text = read(script);
            for option in options.iter().filter(|word| word.starts_with("--")) {
                assert!(text.contains(option), "{page}: {script} has no option {option}");
            }
        }
        option if option.starts_with("--") => {
            let known = super::pages().iter().flat_map(|(_, tables)| tables.iter()).any(|table| {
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
fn every_example_of_a_configuration_is_accepted() {
    let server = "[cluster]\nname = \"x\"\n[[server]]\nid = \"a\"\nring_position = 0\nhost = \"127.0.0.1\"\n\
                  client_port = 1\nhttp_port = 2\nheartbeat_port = 3\npeer_port = 4\n";
    let examples: Vec<String> = PAGES.iter().flat_map(|page| blocks(&read(page), "toml")).collect();
    assert!(!examples.is_empty());
    for example in examples {
        let parsed = syncnet::config::parse(&format!("{server}{example}"), Path::new("example"));
        assert!(parsed.is_ok(), "{example}\n{parsed:?}");
    }
}

/// The rows of the tables of a page, as cells.
fn rows(text: &str) -> Vec<Vec<&str>> {
    let rows = text.lines().filter_map(|line| line.strip_prefix("| ")?.strip_suffix(" |"));
    rows.map(|row| row.split(" | ").collect()).collect()
}

#[test]
fn the_way_of_a_message_names_functions_that_exist() {
    let page = read("src/README.md");
    let mut steps = 0;
    for row in rows(&page) {
        let [_, file, functions] = row[..] else { continue };
        let [file] = spans(file)[..] else { continue };
        let source = read(&format!("src/{file}"));
        for function in spans(functions) {
            assert!(source.contains(&format!("fn {function}(")), "src/{file} has no function {function}");
            steps += 1;
        }
    }
    assert!(steps > 10, "only {steps} functions were found");
}

#[test]
fn the_figures_of_the_readme_are_those_that_were_measured() {
    let (readme, figures) = (read(README), read("benches/README.md"));
    let (_, speed) = readme.split_once("\n## Speed\n").expect("a section about speed");
    let speed = &speed[..speed.find("\n## ").unwrap_or(speed.len())];
    let rows = rows(speed);
    assert!(rows.len() > 2);
    for figure in rows[1..].iter().filter_map(|row| row.last()).flat_map(|result| result.split(", ")) {
        assert!(figures.contains(figure), "benches/README.md doesn't have \"{figure}\"");
    }
}

#[test]
fn the_limits_that_pages_name_are_the_limits() {
    let thousands = |n: usize| format!("{},{:03}", n / 1000, n % 1000);
    let said = [
        (README, "one to nine servers".to_string(), limits::SERVERS_MAX == 9),
        ("conf/README.md", format!("at most {} rooms", thousands(limits::ROOMS_MAX)), true),
        ("conf/README.md", format!("at most {} sessions", thousands(limits::SESSIONS_MAX)), true),
        ("conf/README.md", format!("{} are kept for servers and log", limits::DESCRIPTORS_RESERVED), true),
        (
            "conf/README.md",
            format!("four segments ({} MiB)", (limits::RETENTION_SEGMENTS_MIN * limits::SEGMENT_BYTES_DEFAULT) >> 20),
            limits::RETENTION_SEGMENTS_MIN == 4,
        ),
    ];
    for (page, said, is_so) in said {
        assert!(is_so && read(page).contains(&said), "{page}: \"{said}\"");
    }
}
