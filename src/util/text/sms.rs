//! Fits a text and a link into a text message. One character outside the GSM-7 alphabet (3GPP TS 23.038) turns the whole
//! message into UCS-2, which needs more than twice as many segments.

/// The characters of the default alphabet that are not in ASCII.
const NON_ASCII: &str = "£¥èéùìòÇØøÅåΔΦΓΛΩΠΨΣΘΞÆæßÉ¤¡ÄÖÑÜ§¿äöñüà";

/// Returns the number of septets that encode a character, or `None` if GSM-7 lacks it.
fn septets(character: char) -> Option<usize> {
    match character {
        '^' | '{' | '}' | '\\' | '[' | '~' | ']' | '|' | '€' | '\x0c' => Some(2),
        '`' => None,
        ' '..='~' | '\n' | '\r' => Some(1),
        _ => NON_ASCII.contains(character).then_some(1),
    }
}

/// Returns the length of a message: in septets if GSM-7 can encode it, and otherwise in UTF-16 code units.
fn length(text: &str) -> usize {
    text.chars().map(septets).sum::<Option<usize>>().unwrap_or_else(|| text.encode_utf16().count())
}

/// Replaces the characters outside GSM-7 that SyncNet itself writes, and the tabs of a job's output.
fn transliterate(text: &str) -> String {
    text.replace('…', "...").replace('`', "'").replace('\t', " ")
}

/// Returns a message of at most `length_max` characters, with the link on its last line. `shortened` returns the text in at
/// most the given number of bytes. The link is omitted if it would displace text and take more than half of the message.
pub(crate) fn compose(shortened: impl Fn(usize) -> String, link: &str, length_max: usize) -> String {
    let link_line = if link.is_empty() { String::new() } else { format!("\n{link}") };
    let whole = transliterate(&shortened(usize::MAX)) + &link_line;
    if length(&whole) <= length_max {
        return whole;
    }
    let link_line = if length(link) <= length_max / 2 { &link_line } else { "" };
    // A character that counts once has at most three bytes. Each candidate is measured, because a cut can change the encoding.
    let sizes = (0..=whole.len().min(length_max).saturating_mul(3)).rev();
    let mut candidates = sizes.map(|bytes| transliterate(&shortened(bytes)) + link_line);
    candidates.find(|message| length(message) <= length_max).unwrap_or_default()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::util::rng::Rng;
    use crate::util::text::truncate::shorten;

    const LINK: &str = "https://chat.example.org/#ops/7";

    fn message(text: &str, link: &str) -> String {
        compose(|bytes| shorten(text, bytes), link, 320)
    }

    #[test]
    fn the_alphabet_has_127_characters_and_10_extensions() {
        let count = |wanted| ('\0'..='\u{FFFF}').filter(|it| septets(*it) == Some(wanted)).count();
        assert_eq!([count(1), count(2)], [127, 10]);
    }

    #[test]
    fn extension_characters_count_twice_unless_the_message_is_ucs_2() {
        assert_eq!(message(&"é".repeat(320), ""), "é".repeat(320));
        assert_eq!(message(&"€".repeat(161), ""), "€".repeat(158) + "...");
        assert_eq!(message(&"€ж".repeat(160), ""), "€ж".repeat(160));
        assert_eq!(message(&"😀".repeat(161), ""), "😀".repeat(158) + "...");
    }

    #[test]
    fn a_long_link_is_omitted_only_if_it_would_displace_text() {
        let link = format!("{LINK}{}", "7".repeat(200));
        assert_eq!(message("Run `ls`…", &link), format!("Run 'ls'...\n{link}"));
        assert_eq!(message(&"a".repeat(200), &link), "a".repeat(200));
    }

    #[test]
    fn any_text_fits_with_its_link_and_stays_in_gsm_7() {
        // Each piece with its septets, after the ellipsis has been replaced.
        let pieces = [("word ", 5), ("ü", 1), ("[", 2), ("€", 2), ("\n", 1), ("…", 3)];
        for seed in 0..100 {
            let mut rng = Rng::new(seed);
            let chosen = Vec::from_iter((0..rng.below(300)).map(|_| *rng.pick(&pieces).unwrap()));
            let text: String = chosen.iter().map(|(piece, _)| *piece).collect();
            let needed = chosen.iter().map(|(_, septets)| septets).sum::<usize>() + 1 + LINK.len();
            let sent = message(&text, LINK);
            let used = sent.chars().count() + sent.matches(['[', '€']).count();
            assert!(sent.ends_with(LINK) && !sent.contains('…'), "seed {seed}: {sent}");
            assert!(if needed <= 320 { used == needed } else { (316..=320).contains(&used) }, "seed {seed}: {used}");
        }
    }
}
