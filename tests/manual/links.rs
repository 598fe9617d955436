//! Checks that links lead somewhere, that the index lists every page, and that the paths which programs print exist.

use std::collections::BTreeSet;

use pulldown_cmark::{Event, Options, Parser, Tag, TagEnd};
use regex_lite::Regex;

use crate::page::{README, files_in, pages};
use crate::support::{package_dir, read};

const INDEX: &str = "docs/README.md";

/// The pages that released programs and configuration files name. Each now only links to the pages with its content.
const RELEASED_PAGES: &str = "alerts architecture backup configuration delivery docker http-api library limits paging \
    proxies recovery rooms single-sign-on three-sites troubleshooting upgrading websocket-api";

fn is_released_path(path: &str) -> bool {
    path.strip_circumfix("docs/", ".md").is_some_and(|name| RELEASED_PAGES.split(' ').any(|it| it == name))
}

/// A link or an image that refers to a file of the package.
struct Link {
    /// The file, relative to the package.
    path: String,
    anchor: String,
}

fn links(page: &str) -> Vec<Link> {
    let text = read(page);
    let targets = Parser::new_ext(&text, Options::ENABLE_TABLES).filter_map(|event| match event {
        Event::Start(Tag::Link { dest_url, .. } | Tag::Image { dest_url, .. }) => Some(dest_url),
        _ => None,
    });
    let link = |target: &str| {
        let (path, anchor) = target.split_once('#').unwrap_or((target, ""));
        Link { path: if path.is_empty() { page.to_string() } else { resolve(page, path) }, anchor: anchor.to_string() }
    };
    targets.filter(|target| !target.contains("://")).map(|target| link(&target)).collect()
}

fn headings(page: &str) -> Vec<String> {
    let text = read(page);
    let mut headings = Vec::new();
    let mut heading = String::new();
    for event in Parser::new_ext(&text, Options::ENABLE_TABLES) {
        match event {
            Event::Start(Tag::Heading { .. }) => heading.clear(),
            Event::Text(text) | Event::Code(text) => heading += &text,
            Event::End(TagEnd::Heading(_)) => headings.push(heading.clone()),
            _ => {}
        }
    }
    headings
}

/// Returns the anchor that GitHub generates for a heading.
fn anchor(heading: &str) -> String {
    let kept = heading.chars().filter(|c| c.is_alphanumeric() || " -_".contains(*c));
    kept.collect::<String>().to_lowercase().replace(' ', "-")
}

/// Converts a path that is relative to a page into one that is relative to the package.
pub fn resolve(page: &str, target: &str) -> String {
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
fn every_link_and_anchor_resolves() {
    let mut faults = Vec::new();
    for page in pages().iter().map(String::as_str).chain(["CONTRIBUTING.md", "SECURITY.md"]) {
        for Link { path, anchor: target } in links(page) {
            let has_anchor = || target.is_empty() || headings(&path).iter().any(|heading| anchor(heading) == target);
            if !package_dir().join(&path).is_file() || !has_anchor() {
                faults.push(format!("{page}: {path}#{target} does not exist"));
            } else if page.starts_with("docs/") && !path.starts_with("docs/") {
                faults.push(format!("{page}: {path} is outside the manual, so a package lacks it"));
            } else if is_released_path(&path) {
                faults.push(format!("{page}: {path} has moved"));
            }
        }
    }
    assert!(faults.is_empty(), "{}", faults.join("\n"));
}

/// This keeps every page within two links of the README, and in the HTML manual.
#[test]
fn the_index_lists_every_page() {
    assert!(links(README).iter().any(|link| link.path == INDEX));
    let listed = BTreeSet::from_iter(links(INDEX).into_iter().map(|link| link.path));
    for page in pages().iter().filter(|page| ![README, INDEX].contains(&page.as_str()) && !is_released_path(page)) {
        assert!(listed.contains(page), "{INDEX} does not list {page}");
    }
}

#[test]
fn every_picture_is_used() {
    let linked = BTreeSet::from_iter(pages().iter().flat_map(|page| links(page)).map(|link| link.path));
    for picture in files_in("docs/images") {
        assert!(linked.contains(&picture), "no page shows {picture}");
    }
}

#[test]
fn the_paths_that_releases_print_lead_to_their_pages() {
    for name in RELEASED_PAGES.split(' ') {
        assert!(!links(&format!("docs/{name}.md")).is_empty(), "{name}");
    }
    // `syncnetctl rejoin` of 0.4.0 names this heading.
    assert!(headings("docs/recovery.md").contains(&"Read what was set aside".to_string()));
}

#[test]
fn the_pages_and_headings_that_the_source_names_exist() {
    let files = ["benches", "conf", "examples", "man", "packaging", "scripts", "src"].into_iter().flat_map(files_in);
    let pattern = Regex::new(r#"(?:"([A-Z][a-z ]+)\\?" in )?(docs/[a-z/-]+\.md)"#).unwrap();
    let mut mentions = 0;
    for file in files {
        let Ok(text) = std::fs::read_to_string(package_dir().join(&file)) else { continue };
        for found in text.lines().filter(|line| line.contains("docs/")).flat_map(|line| pattern.captures_iter(line)) {
            let page = &found[2];
            assert!(package_dir().join(page).is_file() && !is_released_path(page), "{file}: {page} has moved");
            if let Some(heading) = found.get(1).map(|heading| heading.as_str().to_string()) {
                assert!(headings(page).contains(&heading), "{file}: {page} has no heading {heading}");
            }
            mentions += 1;
        }
    }
    assert!(mentions > 50, "only {mentions} mentions were found");
}
