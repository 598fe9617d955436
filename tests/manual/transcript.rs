//! Runs the transcript of one page, and finds where the page shows other output than the programs print.

use std::ops::Range;
use std::time::{Duration, Instant};

use crate::output::{matches, matches_chat};
use crate::page::{Block, Example, Step};
use crate::site::Site;
use crate::support::TIMEOUT;
use crate::support::terminal::{Size, Terminal};

/// The chat's window is tall, so that a long reply needs no paging.
const CHAT_SIZE: Size = Size { columns: 80, rows: 100 };
/// How long to wait for output when the page is being updated, and so is expected to be wrong.
const UPDATE_TIMEOUT: Duration = Duration::from_secs(20);

/// Output that differs from the page.
pub struct Mismatch {
    /// The lines of the page that show the output.
    pub lines: Range<usize>,
    pub indent: usize,
    pub input: String,
    pub actual: String,
}

pub struct Transcript {
    is_update: bool,
    /// The line of the page that is being run.
    pub line: usize,
    pub mismatches: Vec<Mismatch>,
}

impl Transcript {
    pub fn new(is_update: bool) -> Transcript {
        Transcript { is_update, line: 0, mismatches: Vec::new() }
    }

    /// Runs the steps. Panics if one fails in a way that makes the rest meaningless. The caller owns the site, so that it
    /// can still read the logs then.
    pub fn run(&mut self, steps: &[Step], site: &mut Option<Site>) {
        for step in steps {
            match step {
                Step::Setup(setup) => {
                    drop(site.take());
                    *site = Site::create(*setup);
                    if site.is_none() {
                        return;
                    }
                }
                Step::Hidden { line, hosts, command } => {
                    self.line = *line;
                    site.as_mut().expect("a setup before the first command").run(hosts, command);
                }
                Step::Block(block) if block.directives.not_run.is_none() => {
                    self.line = block.start;
                    match site {
                        Some(site) => self.run_block(site, block),
                        None => assert!(!block.is_transcript(), "the block needs a setup, or a reason not to run"),
                    }
                }
                Step::Block(_) => {}
            }
        }
    }

    fn run_block(&mut self, site: &mut Site, block: &Block) {
        let hosts = &block.directives.hosts;
        match block.language.as_str() {
            "console" => hosts.iter().for_each(|host| self.run_commands(site, block, host)),
            "chat" => self.run_chat(site, block),
            "sh" => site.run(hosts, &format!("sh -ec {}", quote(&block.text()))),
            "crontab" => cron_jobs(block).for_each(|job| site.run(hosts, &job)),
            _ => write_command(block).into_iter().for_each(|command| site.run(hosts, &command)),
        }
    }

    fn run_commands(&mut self, site: &mut Site, block: &Block, host: &str) {
        let directives = &block.directives;
        let examples = block.examples();
        for (n, example) in examples.iter().enumerate() {
            let is_shown = |actual: &str| matches(&example.output, actual, &directives.varies);
            let shell = site.shell(host);
            if directives.is_background && n + 1 == examples.len() {
                shell.start(&example.input);
                let actual = self.poll(example, || shell.output(), is_shown);
                site.leave_running(host);
                return self.record(block, example, is_shown(&actual), actual);
            }
            let mut finished = shell.run(&example.input);
            if directives.waits && !example.output.is_empty() && !is_shown(&finished.output) {
                finished.output = self.poll(example, || shell.run(&example.input).output, is_shown);
            }
            // Output names the machine, so a page can show only that of the first one.
            if host == directives.hosts[0] {
                self.record(block, example, is_shown(&finished.output), finished.output.clone());
            }
            if finished.status != "0" && !directives.waits {
                println!("line {} exits with {}: {}", example.output_lines.start, finished.status, example.input);
            }
            let may_fail = host == directives.hosts[0] && !finished.output.is_empty();
            assert!(
                may_fail || finished.status == "0",
                "on {host}, this fails: {}\n{}",
                example.input,
                finished.output
            );
        }
    }

    fn run_chat(&mut self, site: &mut Site, block: &Block) {
        let examples = block.examples();
        let host = &block.directives.hosts[0];
        let program = site.shell(host).run("command -v syncnet").output;
        let command = site.machine(host).command(&[&program, &examples[0].prompt]);
        let mut chat = Terminal::with_size(&command, CHAT_SIZE);
        chat.expect_text("you are in");
        for example in &examples {
            chat.expect_prompt("");
            let rows = chat.rows();
            let before = prompt_row(&chat, &rows);
            chat.send_keys(format!("{}\r", example.input));
            let is_shown = |actual: &str| matches_chat(&example.output, actual, &block.directives.varies);
            let reply = || {
                let rows = chat.rows();
                let reply = rows.get(before..prompt_row(&chat, &rows)).unwrap_or_default();
                let echo = format!("> {}", example.input);
                Vec::from_iter(reply.iter().filter(|row| !row.ends_with(&echo)).map(String::as_str)).join("\n")
            };
            // A message has no reply, but a command must show its own.
            if example.input.starts_with('/') || !example.output.is_empty() {
                let actual = self.poll(example, reply, |actual| !actual.is_empty() && is_shown(actual));
                self.record(block, example, !example.output.is_empty() && is_shown(&actual), actual);
            } else {
                chat.wait_until("the message is typed", |chat| chat.rows().len() > rows.len());
            }
        }
        chat.enter_last("/quit");
        assert_eq!(chat.wait_for_exit(), Some(0));
    }

    /// Reads output until it is what the page shows or the time is up, and returns the last reading.
    fn poll(&self, example: &Example, mut read: impl FnMut() -> String, is_shown: impl Fn(&str) -> bool) -> String {
        // After a mismatch, the test has failed anyway.
        let is_hopeless = self.is_update || !self.mismatches.is_empty();
        let is_missing = self.is_update && example.output.is_empty();
        let timeout = if is_missing {
            UPDATE_TIMEOUT / 8
        } else if is_hopeless {
            UPDATE_TIMEOUT
        } else {
            TIMEOUT
        };
        let deadline = Instant::now() + timeout;
        loop {
            let actual = read();
            if (!is_missing && is_shown(&actual)) || Instant::now() > deadline {
                return actual;
            }
            std::thread::sleep(Duration::from_millis(100));
        }
    }

    fn record(&mut self, block: &Block, example: &Example, is_shown: bool, actual: String) {
        if !is_shown {
            let lines = example.output_lines.clone();
            self.mismatches.push(Mismatch { lines, indent: block.indent, input: example.input.clone(), actual });
        }
    }
}

/// Returns the index among `rows` of the chat's prompt.
fn prompt_row(chat: &Terminal, rows: &[String]) -> usize {
    let prompt = chat.cursor_row();
    rows.iter().rposition(|row| *row == prompt).unwrap_or(rows.len())
}

fn quote(text: &str) -> String {
    format!("'{}'", text.replace('\'', r"'\''"))
}

/// Returns a command for each job of a crontab. It runs the job as cron does: with `sh` in a new session, few variables and
/// an empty pipe as stdin. It fails if the job prints to stderr, which cron would mail, except that it has
/// created its room.
fn cron_jobs(block: &Block) -> impl Iterator<Item = String> {
    assert!(!block.text().contains('%'), "cron cuts a command at a percent sign");
    let lines = || block.lines.iter().filter(|line| !line.is_empty() && !line.starts_with('#'));
    let is_variable = |line: &&String| line.starts_with(char::is_uppercase);
    let variables = String::from_iter(lines().filter(is_variable).map(|line| quote(line) + " "));
    lines().filter(move |line| !is_variable(line)).map(move |line| {
        let job = quote(line.splitn(6, ' ').last().expect("a command"));
        let run = format!(r#": | env -i HOME="$HOME" LOGNAME=ann PATH="$PATH" {variables} setsid -w sh -c {job}"#);
        let is_silent = "! grep -qv 'created the public room' /tmp/cron.mail";
        format!("{run} >/dev/null 2>/tmp/cron.mail && {is_silent} || {{ cat /tmp/cron.mail; false; }}")
    })
}

/// Returns the command that writes a block, if its first line is `# PATH` or `# Add to PATH`.
fn write_command(block: &Block) -> Option<String> {
    let header = block.lines.first()?.strip_prefix("# ")?;
    let (option, path) = header.strip_prefix("Add to ").map_or(("", header), |path| ("-a", path));
    let sudo = if path.starts_with('/') { "sudo" } else { "" };
    let text = quote(&format!("{}{}", if option.is_empty() { "" } else { "\n" }, block.text()));
    let is_path = !path.contains(' ') && path.contains(['.', '/']);
    is_path.then(|| format!("{sudo} mkdir -p $(dirname {path}) && printf %s {text} | {sudo} tee {option} {path}"))
}
