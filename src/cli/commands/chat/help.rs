//! Arranges the chat's commands in groups with examples, for `/help`.

use super::input::HELP;

/// The first command of each group in [`HELP`], the group's title, and an example. The web UI has the same groups, and both
/// pass the cases in `tests/cases/commands.json`.
const GROUPS: [(&str, &str, &str); 9] = [
    ("create", "Rooms", "/join ops"),
    ("history", "History", "/search disk in:ops after:2h"),
    ("msg", "Messages", "/reply-to deploy it is done"),
    ("upload", "Files", "/download"),
    ("alerts", "Alerts", "/take disk"),
    ("inbox", "Notifications", "/escalate 5m ann, 15m bob"),
    ("monitors", "Job monitors", "/monitor backup 24h 1h"),
    ("topic", "Room settings", "/set bob moderator"),
    ("name", "Other", "/help remind"),
];

/// Returns the output of `/help`.
pub(super) fn grouped() -> String {
    let mut text = String::new();
    for line in HELP.lines() {
        let name = line.split(' ').next().and_then(|word| word.strip_prefix('/'));
        if let Some((_, title, example)) = GROUPS.iter().find(|(first, ..)| name == Some(first)) {
            text += &format!("{}{title} (example: {example})\n", if text.is_empty() { "" } else { "\n" });
        }
        text += &format!("{line}\n");
    }
    text
}

#[cfg(test)]
mod tests {
    use super::super::input::{ChatInput, parse};
    use super::*;

    #[test]
    fn has_the_groups_of_the_web_ui() {
        let cases: serde_json::Value =
            serde_json::from_str(include_str!("../../../../tests/cases/commands.json")).unwrap();
        assert_eq!(serde_json::json!(GROUPS), cases["groups"]);
    }

    #[test]
    fn each_group_has_a_valid_example_of_one_of_its_commands() {
        let text = grouped();
        assert_eq!(text.split("\n\n").count(), GROUPS.len());
        for (group, (_, title, example)) in text.split("\n\n").zip(GROUPS) {
            let command = example.split(' ').next().unwrap();
            assert!(group.starts_with(title) && group.contains(&format!("\n{command} ")), "{group}");
            assert!(!matches!(parse(example), ChatInput::Wrong(_)), "{example}");
        }
    }
}
