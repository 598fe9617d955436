//! Replaces emoji shortcodes. Unknown ones, such as a workspace's custom emoji, stay readable as `:name:`.

/// Slack's shortcodes that are common in status messages and differ from GitHub's, which the `emojis` crate has.
const SLACK_ALIASES: &[(&str, &str)] = &[
    ("helmet_with_white_cross", "⛑️"),
    ("large_green_circle", "🟢"),
    ("large_green_square", "🟩"),
    ("large_orange_circle", "🟠"),
    ("large_orange_square", "🟧"),
    ("large_purple_circle", "🟣"),
    ("large_red_square", "🟥"),
    ("large_yellow_circle", "🟡"),
    ("large_yellow_square", "🟨"),
    ("robot_face", "🤖"),
    ("thinking_face", "🤔"),
];

fn find(name: &str) -> Option<&'static str> {
    let alias = SLACK_ALIASES.iter().find(|(alias, _)| *alias == name).map(|(_, emoji)| *emoji);
    alias.or_else(|| emojis::get_by_shortcode(name).map(emojis::Emoji::as_str))
}

/// Replaces shortcodes, except inside words such as `root:x:0`.
pub fn replace(text: &str) -> String {
    let mut replaced = String::with_capacity(text.len());
    let mut rest = text;
    while let Some((before, tail)) = rest.split_once(':') {
        replaced.push_str(before);
        let is_word = |c: char| c.is_ascii_alphanumeric();
        let code =
            tail.split_once(':').filter(|(_, after)| !replaced.ends_with(is_word) && !after.starts_with(is_word));
        // Several shortcodes are also groups of an IPv6 address, as in `fd00::100::`.
        let code = code.filter(|(name, _)| !(replaced.ends_with(':') && name.chars().all(|c| c.is_ascii_hexdigit())));
        let emoji = code.and_then(|(name, after)| Some((find(name)?, after)));
        let (piece, after) = emoji.unwrap_or((":", tail));
        replaced.push_str(piece);
        rest = after;
    }
    replaced + rest
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn replaces_only_known_shortcodes_outside_of_words() {
        assert_eq!(replace(":+1: :100: :hedgehog: :warning: :robot_face: :large_green_circle:"), "👍 💯 🦔 ⚠️ 🤖 🟢");
        assert_eq!(replace("fd00::100::/64"), "fd00::100::/64");
        assert_eq!(replace("db1: :fire::fire: :unknown: root:x:0 10:00:"), "db1: 🔥🔥 :unknown: root:x:0 10:00:");
    }
}
