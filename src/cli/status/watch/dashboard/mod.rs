//! Lays out the screen of `syncnetctl watch`. What does not fit the window is dropped, the least important part first. Does
//! no I/O.

use unicode_width::{UnicodeWidthChar, UnicodeWidthStr};

use crate::cli::commands::render::{Style, count, padded, sanitize, time_of_day};
use crate::cli::commands::time::format_duration;
use crate::cli::status::health::{Health, ServerRow};
use crate::cli::status::report::{ClusterReport, by_remedy};
use crate::cli::status::rows::{FreeSpace, lag};
use crate::cli::tty::Size;
use crate::model::{ClusterEvent, OUTAGE_EVENT, format_bytes};
use crate::util::text::wrap::wrap_line;

/// The columns from left to right. Those with the highest numbers are dropped first.
const COLUMNS: [(&str, u8); 9] = [
    ("Server", 0),
    ("Address", 2),
    ("Status", 0),
    ("Role", 1),
    ("Lag", 3),
    ("Disk free", 4),
    ("Uptime", 5),
    ("Clients", 6),
    ("Messages", 7),
];

/// In a narrower window, the time is in the footer instead of beside the verdict.
const COLUMNS_WITH_CLOCK_MIN: usize = 60;
/// A longer verdict is cut. The problems below it repeat its parts.
const VERDICT_ROWS_MAX: usize = 3;
/// How many events matter more than the details of a cluster.
const LATEST_EVENTS: usize = 2;

/// The result of one refresh.
pub(in crate::cli::status) struct Snapshot {
    pub report: ClusterReport,
    pub free: FreeSpace,
    /// Oldest first.
    pub events: Vec<ClusterEvent>,
    /// Where the addresses came from, if no server has ever responded.
    pub advice: Option<String>,
    pub time_ms: u64,
}

/// How important a part is, from the most important one on.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Rank {
    Verdict,
    FirstRemedy,
    Footer,
    FailedServer,
    Heading,
    Server,
    Problem,
    LatestEvent,
    Gap,
    Detail,
    Event,
}

#[derive(Clone, Copy)]
enum Color {
    Red = 31,
    Green = 32,
    Yellow = 33,
}

struct Part {
    rank: Rank,
    rows: Vec<String>,
    /// A word of the first row, and its color.
    accent: Option<(String, Color)>,
}

impl Part {
    fn new(rank: Rank, text: &str) -> Part {
        Part { rank, rows: text.split('\n').map(String::from).collect(), accent: None }
    }

    /// Wraps `text` behind a label.
    fn labeled(rank: Rank, label: &str, text: &str, columns: usize) -> Part {
        let indent = " ".repeat(label.width().min(columns / 4));
        Part::new(rank, &wrap_line(&format!("{label}{}", sanitize(text)), columns, &indent))
    }

    fn keep_rows(&mut self, rows: usize) {
        if self.rows.len() > rows {
            self.rows.truncate(rows);
            self.rows.last_mut().into_iter().for_each(|last| last.push('…'));
        }
    }
}

/// Returns exactly the rows of the window. `keys` is the start of the footer.
pub(in crate::cli::status) fn render(snapshot: &Snapshot, keys: &str, size: Size, style: Style) -> Vec<String> {
    let sections = [
        vec![verdict(snapshot, size.columns)],
        table(snapshot, size.columns),
        problems(snapshot, size.columns),
        snapshot.report.details().iter().map(|it| Part::labeled(Rank::Detail, "", it, size.columns)).collect(),
        events(&snapshot.events, size.columns),
    ];
    let mut parts = Vec::new();
    for section in sections.into_iter().filter(|section| !section.is_empty()) {
        parts.extend((!parts.is_empty()).then(|| Part::new(Rank::Gap, "")));
        parts.extend(section);
    }
    parts.push(Part::new(Rank::Footer, ""));
    let mut by_rank = Vec::from_iter(parts.iter_mut());
    by_rank.sort_by_key(|part| part.rank);
    let mut free_rows = size.rows;
    for part in by_rank {
        part.keep_rows(free_rows);
        free_rows -= part.rows.len();
    }
    let is_hidden_server =
        |part: &&Part| matches!(part.rank, Rank::FailedServer | Rank::Server) && part.rows.is_empty();
    let footer = footer(snapshot, keys, parts.iter().filter(is_hidden_server).count(), size.columns);
    let footer = parts.pop().filter(|part| !part.rows.is_empty()).map(|_| style.dim(&cut(&footer, size.columns)));
    let mut rows = Vec::from_iter(parts.iter().flat_map(|part| paint(part, size.columns, style)));
    rows.resize(size.rows - usize::from(footer.is_some()), String::new());
    rows.extend(footer);
    rows
}

fn paint(part: &Part, columns: usize, style: Style) -> Vec<String> {
    let mut rows = Vec::from_iter(part.rows.iter().map(|row| cut(row, columns)));
    if let (Some((word, color)), Some(first)) = (part.accent.as_ref().filter(|_| style.colour), rows.first_mut()) {
        *first = first.replacen(&format!(" {word}"), &format!(" \x1b[1;{}m{word}\x1b[0m", *color as u8), 1);
    }
    rows
}

/// Shortens a row that is wider than the window.
fn cut(row: &str, columns: usize) -> String {
    if row.width() <= columns {
        return row.to_string();
    }
    let mut width = 0;
    let fits = |c: &char| {
        width += c.width().unwrap_or(0);
        width < columns
    };
    row.chars().take_while(fits).chain(['…']).collect()
}

fn clock(snapshot: &Snapshot) -> String {
    format!("{} UTC", time_of_day(snapshot.time_ms))
}

fn verdict(snapshot: &Snapshot, columns: usize) -> Part {
    let ClusterReport { survey, verdict } = &snapshot.report;
    let clock = if columns < COLUMNS_WITH_CLOCK_MIN { String::new() } else { format!("  {}", clock(snapshot)) };
    // A long name must not push the verdict out of the first row.
    let name = cut(&sanitize(survey.cluster.as_deref().unwrap_or("SyncNet")), columns / 3);
    let text = wrap_line(&sanitize(&format!("{name}: {verdict}")), columns - clock.len(), "  ");
    let mut part = Part::new(Rank::Verdict, &text);
    part.keep_rows(VERDICT_ROWS_MAX);
    if let Some(first) = part.rows.first_mut().filter(|_| !clock.is_empty()) {
        *first = padded(first, columns - clock.len()) + &clock;
    }
    let color = match verdict.health {
        Health::Healthy => Color::Green,
        Health::Degraded => Color::Yellow,
        Health::NoQuorum | Health::Critical | Health::Unknown => Color::Red,
    };
    Part { accent: Some((verdict.health.title().to_string(), color)), ..part }
}

fn footer(snapshot: &Snapshot, keys: &str, hidden_servers: usize, columns: usize) -> String {
    let hidden = (hidden_servers > 0).then(|| format!("{} hidden", count(hidden_servers as u64, "server", "servers")));
    let time = (columns < COLUMNS_WITH_CLOCK_MIN).then(|| clock(snapshot));
    let mut given = keys.split(" | ").map(String::from);
    let items = given.next().into_iter().chain(hidden).chain(time).chain(given);
    let mut items = Vec::from_iter(items.chain(["details: syncnetctl status".to_string()]));
    while items.len() > 1 && items.join(" | ").width() > columns {
        items.pop();
    }
    items.join(" | ")
}

fn cells(snapshot: &Snapshot, row: &ServerRow) -> [String; COLUMNS.len()] {
    let (survey, status) = (&snapshot.report.survey, row.answer.as_ref());
    let state = survey.state_of(row);
    [
        Some(sanitize(&row.name)),
        Some(sanitize(&row.address)),
        // Capitals stand out without color.
        Some(if status.is_some() { state.to_string() } else { state.to_uppercase() }),
        status.map(|status| status.role_name().to_string()),
        status.map(|status| lag(&survey.rows, status).to_string()),
        status.and_then(|status| snapshot.free.get(&status.id)).map(|bytes| format_bytes(*bytes)),
        status.map(|status| format_duration(status.uptime_ms)),
        status.map(|status| status.clients.to_string()),
        status.map(|status| status.messages.to_string()),
    ]
    .map(|cell| cell.unwrap_or_else(|| "-".to_string()))
}

fn table(snapshot: &Snapshot, columns: usize) -> Vec<Part> {
    let survey = &snapshot.report.survey;
    let heading = COLUMNS.map(|(title, _)| title.to_string());
    let rows = Vec::from_iter(survey.rows.iter().map(|row| cells(snapshot, row)));
    let width = |column: usize| rows.iter().chain([&heading]).map(|row| row[column].width()).max().unwrap_or(0);
    let kept = |rank: u8| Vec::from_iter((0..COLUMNS.len()).filter(|column| COLUMNS[*column].1 <= rank));
    let fits = |shown: &Vec<usize>| shown.iter().map(|column| width(*column) + 2).sum::<usize>() <= columns + 2;
    let shown = (0..COLUMNS.len() as u8).rev().map(kept).find(fits).unwrap_or_else(|| kept(0));
    let line = |row: &[String]| {
        let cells = Vec::from_iter(shown.iter().map(|column| padded(&row[*column], width(*column))));
        cells.join("  ").trim_end().to_string()
    };
    let servers = survey.rows.iter().zip(&rows).map(|(row, cells)| {
        let (rank, color) = match survey.state_of(row) {
            "online" => (Rank::Server, Color::Green),
            "offline" => (Rank::FailedServer, Color::Red),
            _ => (Rank::FailedServer, Color::Yellow),
        };
        Part { accent: Some((cells[2].clone(), color)), ..Part::new(rank, &line(cells)) }
    });
    [Part::new(Rank::Heading, &line(&heading))].into_iter().chain(servers).collect()
}

fn problems(snapshot: &Snapshot, columns: usize) -> Vec<Part> {
    let (report, assessment) = (&snapshot.report, snapshot.report.survey.assessment());
    let problem = |text: &str| Part::labeled(Rank::Problem, "Problem: ", text, columns);
    let remedy = |rank, text: &str| Part::labeled(rank, "Remedy:  ", text, columns);
    let mut parts = Vec::new();
    if report.verdict.health == Health::NoQuorum {
        let start = snapshot.events.last().filter(|event| event.text.contains(OUTAGE_EVENT));
        let since = start.map(|event| format!(" since {}", time_of_day(event.at_ms))).unwrap_or_default();
        parts.push(problem(&format!("no messages can be stored{since}")));
    }
    let groups = by_remedy(&assessment.problems);
    for (n, (text, causes)) in groups.iter().enumerate() {
        // The verdict names a single problem well enough.
        parts.extend((groups.len() > 1).then(|| problem(&causes.join("; "))));
        parts.push(remedy(if n == 0 { Rank::FirstRemedy } else { Rank::Problem }, text));
    }
    if let Some(advice) = report.outage_advice() {
        let text = format!("if you cannot wait for them, {advice}; --dry-run shows what that would lose");
        parts.push(Part::labeled(Rank::Problem, "         ", &text, columns));
    }
    if report.survey.is_silent() {
        let advice = snapshot.advice.as_deref().unwrap_or("start the servers, or check the network of this machine");
        parts.push(remedy(Rank::FirstRemedy, advice));
    }
    parts
}

fn events(events: &[ClusterEvent], columns: usize) -> Vec<Part> {
    let part = |(n, event): (usize, &ClusterEvent)| {
        let rank = if n < LATEST_EVENTS { Rank::LatestEvent } else { Rank::Event };
        Part::labeled(
            rank,
            &format!("{}  ", time_of_day(event.at_ms)),
            &format!("{}  {}", event.server, event.text),
            columns,
        )
    };
    events.iter().rev().enumerate().map(part).collect()
}

#[cfg(test)]
mod tests;
