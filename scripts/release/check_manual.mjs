// Checks the manual of an installed or unpacked package: it is complete in Markdown and in HTML, both have the same
// anchors, no relative link is dead, and the HTML loads nothing from the network.
//
//   node scripts/release/check_manual.mjs PREFIX/share/doc/syncnet

import { existsSync, globSync, readFileSync } from "node:fs";
import path from "node:path";

/** @typedef {{ links: string[], anchors: Set<string>, resources: string[] }} Page */

const REQUIRED = ["README.md", "docs/README.md", "html/index.html", "html/searchindex.js"];
const REMOTE = /^([a-z][a-z0-9+.-]*:|\/\/)/i;

/**
 * Returns the first group of every match.
 * @param {string} text
 * @param {RegExp} pattern
 * @returns {string[]}
 */
function captures(text, pattern) {
  return Array.from(text.matchAll(pattern), (match) => match[1]);
}

/**
 * Returns the anchors that GitHub generates for a page's headings.
 * @param {string[]} headings
 * @returns {Set<string>}
 */
function anchorsOf(headings) {
  const anchors = new Set();
  for (const heading of headings) {
    const text = heading.replaceAll(/\]\([^)]*\)/g, "").trim();
    const anchor = text
      .toLowerCase()
      .replaceAll(/[^\p{L}\p{N} _-]/gu, "")
      .replaceAll(" ", "-");
    let unique = anchor;
    for (let count = 1; anchors.has(unique); count++) unique = `${anchor}-${count}`;
    anchors.add(unique);
  }
  return anchors;
}

/**
 * @param {string} text
 * @returns {Page}
 */
function parseMarkdown(text) {
  const prose = text.replaceAll(/^ *(`{3,})[^]*?^ *\1 *$|^ *<!--[^]*?-->/gm, "");
  const withoutCode = prose.replaceAll(/(`+)[^]*?\1/g, "");
  const patterns = [/\]\(([^)\s]+)[^)]*\)/g, /^\[[^\]]+\]: +(\S+)$/gm, /<[a-z][^>]* (?:href|src)="([^"]*)"/g];
  const links = patterns.flatMap((pattern) => captures(withoutCode, pattern));
  return { links, anchors: anchorsOf(captures(prose, /^#+ (.*)/gm)), resources: [] };
}

/**
 * @param {string} text
 * @returns {Page}
 */
function parseHtml(text) {
  const html = text.replaceAll(/<!--[^]*?-->/g, "");
  const resources = captures(html, /<(?:script|link|img|iframe)\b[^>]* (?:href|src)="([^"]*)"/g);
  const links = [...captures(html, /<a\b[^>]* href="([^"]*)"/g), ...resources];
  return { links, anchors: new Set(captures(html, /<[a-z][^>]* id="([^"]*)"/g)), resources };
}

/**
 * Returns the problems of one page's links.
 * @param {string} file
 * @param {Page} page
 * @param {Map<string, Page>} pages
 */
function* linkProblems(file, page, pages) {
  for (const link of page.links.filter((link) => !REMOTE.test(link))) {
    const [relative, anchor] = link.split("#").map(decodeURIComponent);
    const target = relative ? path.join(path.dirname(file), relative) : file;
    if (relative.startsWith("/") || target.startsWith("..") || !existsSync(target)) {
      yield `${file}: the target of the link ${link} is not in the package`;
    } else if (anchor && !pages.get(target)?.anchors.has(anchor)) {
      yield `${file}: there is no heading for the link ${link}`;
    }
  }
  for (const resource of page.resources.filter((link) => REMOTE.test(link) && !link.startsWith("data:"))) {
    yield `${file}: ${resource} needs a network`;
  }
}

/**
 * Returns the differences between the pages that the index links to and their HTML versions.
 * @param {Map<string, Page>} pages
 */
function* htmlProblems(pages) {
  const listed = pages.get("docs/README.md")?.links.filter((link) => link.endsWith(".md") && !REMOTE.test(link));
  for (const link of new Set(listed)) {
    const file = path.join("html", link.replace(/\.md$/, ".html"));
    const html = pages.get(file);
    if (!html) {
      yield `${file} is missing`;
      continue;
    }
    for (const anchor of pages.get(path.join("docs", link))?.anchors.difference(html.anchors) ?? []) {
      yield `${file} lacks the anchor #${anchor} of its Markdown page`;
    }
  }
}

if (process.argv.length !== 3 || !existsSync(process.argv[2])) {
  console.error("usage: node scripts/release/check_manual.mjs PREFIX/share/doc/syncnet");
  process.exit(2);
}
process.chdir(process.argv[2]);

/** @type {Map<string, Page>} */
const pages = new Map();
for (const file of globSync("**/*.{md,html}").sort()) {
  const text = readFileSync(file, "utf8");
  pages.set(file, file.endsWith(".md") ? parseMarkdown(text) : parseHtml(text));
}
const problems = [
  ...REQUIRED.filter((file) => !existsSync(file)).map((file) => `${file} is missing`),
  ...htmlProblems(pages),
  ...pages.entries().flatMap(([file, page]) => linkProblems(file, page, pages)),
];
for (const problem of new Set(problems)) console.error(problem);
console.log(`Checked ${pages.size} pages of the manual, and found ${new Set(problems).size} problems.`);
process.exitCode = problems.length === 0 ? 0 : 1;
