//! Formats the option tables and the chat commands as mdoc, the language of the man pages.

#[allow(dead_code)]
#[path = "../../src/cli/commands/chat/table.rs"]
mod chat;

use syncnet::cli::args::{GLOBAL_OPTIONS, Opt, Table};

use chat::SlashCommand;

/// Returns the generated lists of a program's man page by their names. Each top-level command has a list that includes its
/// subcommands, so that hand-written details can follow it.
pub fn lists(tables: &'static [&'static Table]) -> Vec<(&'static str, String)> {
    let program = Program { tables };
    let mut lists = vec![("synopsis", program.synopsis())];
    if tables.len() > 1 {
        lists.push(("commands", program.subcommands(tables[0])));
        lists.push(("options", program.common_options()));
    }
    for table in tables {
        let text = program.command(table);
        match lists.last_mut() {
            Some((_, parent)) if table.name.split(' ').count() > 2 => *parent += &text,
            _ => lists.push((table.name, text)),
        }
    }
    lists
}

struct Program {
    /// The table of the program itself comes first, and each command comes before its subcommands.
    tables: &'static [&'static Table],
}

impl Program {
    fn synopsis(&self) -> String {
        format!(".Bd -literal -compact\n{}.Ed\n", String::from_iter(self.tables.iter().map(|table| self.usage(table))))
    }

    /// Returns a command's usage lines, except those of subcommands that have their own table.
    fn usage(&self, table: &Table) -> String {
        let has_own_table = |line: &str| {
            let mut longer = self.tables.iter().filter(|other| other.name.len() > table.name.len());
            longer.any(|other| line.starts_with(&format!("{} ", other.name)))
        };
        table.usage.iter().map(|usage| format!("{} {usage}\n", table.name)).filter(|it| !has_own_table(it)).collect()
    }

    /// Returns whether over a third of the program's commands have the option. The page then describes it only once.
    fn is_common(&self, option: &Opt) -> bool {
        let users = self.tables.iter().filter(|table| table.all_options().any(|other| other == option));
        self.tables.len() > 1 && 3 * users.count() > self.tables.len()
    }

    fn common_options(&self) -> String {
        let mut common: Vec<&Opt> = Vec::new();
        for option in self.tables.iter().flat_map(|table| table.all_options()) {
            if self.is_common(option) && !common.contains(&option) {
                common.push(option);
            }
        }
        common.sort_by_key(|option| GLOBAL_OPTIONS.contains(option));
        let introduction = "Every command accepts\n.Fl Fl help\nand\n.Fl Fl version .\n\
                            The description of each command says which of the options below it accepts.\n";
        introduction.to_string() + &list(common.into_iter().map(option_item))
    }

    /// Lists a command's subcommands, with links to those that have their own subsection.
    fn subcommands(&self, table: &Table) -> String {
        list(table.subcommands.iter().map(|(name, summary)| {
            let name = format!("{} {name}", table.name);
            let tag = if self.tables.iter().any(|other| other.name == name) { "Sx" } else { "Ic" };
            format!(".It {tag} {name}\n{}", sentence(summary))
        }))
    }

    fn command(&self, table: &Table) -> String {
        let program = self.tables[0];
        let mut text = format!(".Ss {}\n{}{}", table.name, sentence(table.summary), literal(&self.usage(table)));
        if table != program {
            text += &titled("Subcommands:", &self.subcommands(table));
        }
        let (common, own): (Vec<&Opt>, Vec<&Opt>) = table.all_options().partition(|option| self.is_common(option));
        text += &titled("Options:", &list(own.into_iter().map(option_item)));
        let common = common.iter().filter(|option| !GLOBAL_OPTIONS.contains(option));
        let common = Vec::from_iter(common.map(|option| format!("Fl Fl {}", option.long)));
        if !common.is_empty() {
            text += &format!(".Pp\n.Sx Common options :\n.{} .\n", common.join(" , "));
        }
        // The program's own notes list its environment variables and exit codes, which have sections of their own.
        if table.notes != program.notes {
            text += &notes(table.notes);
        }
        text + &titled("Examples:", &literal(&examples(table)))
    }
}

fn option_item(option: &Opt) -> String {
    let short = option.short.map_or(String::new(), |short| format!("Fl {short} , "));
    let value = option.value.map_or(String::new(), |value| format!(" Ar {value}"));
    format!(".It {short}Fl Fl {}{value}\n{}", option.long, sentence(option.help))
}

/// Formats the notes at the end of a help text.
fn notes(notes: &str) -> String {
    let mut text = String::new();
    let mut is_in_paragraph = false;
    for line in notes.lines() {
        if line.starts_with('{') {
            text += &literal(&format!("{line}\n"));
            is_in_paragraph = false;
            continue;
        }
        if !is_in_paragraph || line.starts_with("Exit codes:") {
            text += ".Pp\n";
        }
        // In mdoc, each sentence starts on a new line.
        text += &format!("{}\n", escape(line).replace(". ", ".\n"));
        is_in_paragraph = true;
    }
    text
}

/// Returns the example command lines of a help text.
fn examples(table: &Table) -> String {
    let help = table.help();
    let lines = help.lines().skip_while(|line| !["Example:", "Examples:"].contains(line)).skip(1);
    lines.map_while(|line| line.strip_prefix("  ")).map(|line| format!("{line}\n")).collect()
}

/// Returns a subsection for each group of chat commands.
pub fn chat_commands() -> String {
    let commands = Vec::from_iter(chat::COMMANDS.iter().chain([&chat::ESCAPE]));
    let starts_group = |command: &SlashCommand| chat::GROUPS.iter().any(|(first, ..)| *first == command.name);
    let groups = commands.chunk_by(|_, next| !starts_group(next)).zip(chat::GROUPS);
    String::from_iter(groups.map(|(commands, (_, title, example))| {
        let items = list(commands.iter().map(|command| chat_item(command)));
        format!(".Ss {title}\n{items}.Pp\nExample:\n.Ql \"{example}\"\n")
    }))
}

fn chat_item(command: &SlashCommand) -> String {
    let SlashCommand { name, terminal, web_ui } = command;
    let usage = |arguments: &str| format!("Ic /{name} Ar {arguments}").trim_suffix(" Ar ").to_string();
    let aliases = chat::ALIASES.iter().filter(|(_, target)| target == name);
    let aliases = String::from_iter(aliases.map(|(alias, _)| format!(" , Ic /{alias}")));
    let mut item = format!(".It {}{aliases}\n{}", usage(terminal.arguments), sentence(terminal.description));
    if (web_ui.arguments, web_ui.description) != (terminal.arguments, terminal.description) {
        // Each description is an imperative, so it can continue the sentence.
        let (initial, rest) = web_ui.description.split_at(1);
        let purpose = sentence(&format!("to {}{rest}", initial.to_lowercase()));
        item += &format!("In the web UI, type\n.{}\n{purpose}", usage(web_ui.arguments));
    }
    item
}

/// Formats a help text as a line of a man page.
fn sentence(help: &str) -> String {
    format!("{}.\n", escape(help))
}

fn escape(text: &str) -> String {
    text.replace('\\', "\\e").replace('’', "'").replace('…', "...")
}

fn titled(title: &str, block: &str) -> String {
    if block.is_empty() { String::new() } else { format!(".Pp\n{title}\n{block}") }
}

fn literal(lines: &str) -> String {
    if lines.is_empty() { String::new() } else { format!(".Bd -literal -offset 2n\n{}.Ed\n", escape(lines)) }
}

fn list(items: impl Iterator<Item = String>) -> String {
    let items = String::from_iter(items);
    if items.is_empty() { items } else { format!(".Bl -tag -width Ds\n{items}.El\n") }
}
