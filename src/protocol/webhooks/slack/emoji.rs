//! Replaces the emoji shortcodes that are common in status messages. Others stay readable as `:name:`.

/// Pairs of a shortcode and its emoji, sorted by shortcode.
#[rustfmt::skip]
const EMOJI: &[(&str, &str)] = &[
    ("+1", "👍"), ("-1", "👎"), ("alarm_clock", "⏰"), ("ambulance", "🚑"), ("arrow_down", "⬇️"),
    ("arrow_right", "➡️"), ("arrow_up", "⬆️"), ("arrows_counterclockwise", "🔄"), ("bangbang", "‼️"),
    ("bar_chart", "📊"), ("bell", "🔔"), ("black_circle", "⚫"), ("bomb", "💣"), ("boom", "💥"),
    ("broken_heart", "💔"), ("bug", "🐛"), ("bulb", "💡"), ("calendar", "📆"),
    ("chart_with_downwards_trend", "📉"), ("chart_with_upwards_trend", "📈"), ("checkered_flag", "🏁"),
    ("clap", "👏"), ("cloud", "☁️"), ("computer", "💻"), ("construction", "🚧"), ("exclamation", "❗"),
    ("eyes", "👀"), ("fire", "🔥"), ("floppy_disk", "💾"), ("gear", "⚙️"), ("ghost", "👻"), ("green_heart", "💚"),
    ("hammer_and_wrench", "🛠️"), ("heart", "❤️"), ("heavy_check_mark", "✔️"), ("heavy_exclamation_mark", "❗"),
    ("heavy_multiplication_x", "✖️"), ("hourglass", "⌛"), ("hourglass_flowing_sand", "⏳"),
    ("information_source", "ℹ️"), ("key", "🔑"), ("large_blue_circle", "🔵"), ("large_green_circle", "🟢"),
    ("large_orange_circle", "🟠"), ("large_yellow_circle", "🟡"), ("link", "🔗"), ("lock", "🔒"),
    ("loudspeaker", "📢"), ("mag", "🔍"), ("mega", "📣"), ("memo", "📝"), ("no_entry", "⛔"),
    ("no_entry_sign", "🚫"), ("ok", "🆗"), ("ok_hand", "👌"), ("package", "📦"), ("point_right", "👉"),
    ("question", "❓"), ("recycle", "♻️"), ("red_circle", "🔴"), ("robot_face", "🤖"), ("rocket", "🚀"),
    ("rotating_light", "🚨"), ("scream", "😱"), ("shield", "🛡️"), ("skull", "💀"),
    ("slightly_smiling_face", "🙂"), ("smile", "😄"), ("sos", "🆘"), ("sparkles", "✨"), ("star", "⭐"),
    ("stopwatch", "⏱️"), ("sunny", "☀️"), ("tada", "🎉"), ("thumbsdown", "👎"), ("thumbsup", "👍"),
    ("unlock", "🔓"), ("warning", "⚠️"), ("wave", "👋"), ("white_check_mark", "✅"), ("white_circle", "⚪"),
    ("wrench", "🔧"), ("x", "❌"), ("zap", "⚡"),
];

/// Replaces shortcodes, except inside words such as `root:x:0`.
pub fn replace(text: &str) -> String {
    let mut replaced = String::with_capacity(text.len());
    let mut rest = text;
    while let Some((before, tail)) = rest.split_once(':') {
        replaced.push_str(before);
        let is_word = |c: char| c.is_ascii_alphanumeric();
        let code =
            tail.split_once(':').filter(|(_, after)| !replaced.ends_with(is_word) && !after.starts_with(is_word));
        let emoji = code.and_then(|(name, after)| {
            Some((EMOJI[EMOJI.binary_search_by_key(&name, |(name, _)| name).ok()?].1, after))
        });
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
        assert!(EMOJI.iter().all(|(name, emoji)| replace(&format!(":{name}:")) == *emoji));
        assert_eq!(replace("db1: :fire::fire: :unknown: root:x:0 10:00:"), "db1: 🔥🔥 :unknown: root:x:0 10:00:");
    }
}
