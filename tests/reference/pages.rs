//! Arranges the sections of the man pages as the reference pages of the manual.

use crate::{mdoc, read, section};

struct Page {
    /// The man page, as `.Xr` refers to it.
    source: &'static str,
    /// The file in `docs/reference`.
    file: &'static str,
    title: &'static str,
}

const CLIENT: Page = Page { source: "syncnet.1", file: "syncnet.md", title: "syncnet" };
const CONTROL: Page = Page { source: "syncnetctl.8", file: "syncnetctl.md", title: "syncnetctl" };
const SERVER: Page = Page { source: "syncnetd.8", file: "syncnetd.md", title: "syncnetd" };
const CONFIGURATION: Page = Page { source: "syncnet.toml.5", file: "configuration.md", title: "Configuration keys" };
const PAGES: [Page; 4] = [CLIENT, CONTROL, SERVER, CONFIGURATION];

/// Returns the file name and the text of every generated page.
pub fn all() -> Vec<(&'static str, String)> {
    let mut pages = Vec::from_iter(PAGES.iter().map(|page| (page.file, page.convert())));
    pages.extend([("chat-commands.md", chat_commands()), ("exit-codes.md", exit_codes())]);
    pages
}

/// Returns a link to the page that is generated from a man page such as `syncnet.1`, if there is one.
pub fn link_to(source: &str) -> Option<String> {
    PAGES.iter().find(|page| page.source == source).map(|page| format!("[{}]({})", page.title, page.file))
}

impl Page {
    fn man_page(&self) -> String {
        read(&format!("man/{}", self.source))
    }

    fn convert(&self) -> String {
        let man_page = self.man_page();
        let mut text = header(self.title, &format!("man/{}", self.source));
        for heading in man_page.lines().filter_map(|line| line.strip_prefix(".Sh ")) {
            let body = match heading {
                // Each command has its own usage lines.
                "NAME" | "SYNOPSIS" => continue,
                "DESCRIPTION" => {
                    text += &mdoc::to_markdown(section(&man_page, heading), "##");
                    continue;
                }
                "CHAT COMMANDS" => {
                    "\n[Chat commands](chat-commands.md) lists the commands that you can type in the chat.\n".into()
                }
                "EXIT STATUS" => {
                    format!("\n[Exit codes](exit-codes.md#{0}) explains each exit code of `{0}`.\n", self.title)
                }
                _ => mdoc::to_markdown(section(&man_page, heading), "###"),
            };
            text += &format!("\n## {}\n{body}", sentence_case(heading));
        }
        text
    }
}

fn chat_commands() -> String {
    header("Chat commands", "man/syncnet.1") + &mdoc::to_markdown(section(&CLIENT.man_page(), "CHAT COMMANDS"), "##")
}

fn exit_codes() -> String {
    let mut text = header("Exit codes", "EXIT STATUS in the man pages");
    text += "\nThis page explains the exit codes of SyncNet's three programs, so that your scripts can tell failures apart.\n";
    for page in [CLIENT, CONTROL, SERVER] {
        text += &format!("\n## {}\n{}", page.title, mdoc::to_markdown(section(&page.man_page(), "EXIT STATUS"), "###"));
    }
    text
}

fn header(title: &str, source: &str) -> String {
    format!(
        "# {title}\n\n<!-- Generated from {source}. Do not edit this page. To regenerate it:\n     \
         SYNCNET_UPDATE_DOCS=1 cargo test --test reference -->\n"
    )
}

fn sentence_case(heading: &str) -> String {
    (heading[..1].to_string() + &heading[1..].to_lowercase()).replace("Json", "JSON")
}
