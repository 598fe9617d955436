//! Names, keys, texts and file contents. Each is a function of a number, so the record need not store it.

use syncnet::model::KeySecret;
use syncnet::util::rng::{Rng, mix};

pub const VOCABULARY: u64 = 50_000;
/// A word of the first message only. No other word has a `z`.
pub const RARE_WORD: &str = "zebra";
pub const ABSENT_WORD: &str = "zombie";

pub fn user(account: usize) -> String {
    format!("user{account:03}")
}

pub fn key(account: usize) -> KeySecret {
    let mut rng = Rng::new(account as u64);
    KeySecret(std::array::from_fn(|_| rng.draw() as u8))
}

/// Returns the 4 to 9 letters of the word with this frequency rank, which starts at 1.
pub fn word(rank: u64) -> impl Iterator<Item = char> {
    let bits = mix(rank);
    (0..4 + bits % 6).map(move |n| char::from(b'a' + ((bits >> (6 * n + 4)) % 25) as u8))
}

/// Returns 6 to 16 words with Zipf frequencies, except that the first is uniform, so that no two texts are equal.
pub fn text(message: usize, revision: u8) -> String {
    let mut rng = Rng::new(mix(((message as u64) << 8) | u64::from(revision)));
    let mut text = String::with_capacity(168);
    text.extend(word(1 + rng.below(VOCABULARY)));
    for _ in 0..5 + rng.below(11) {
        text.push(' ');
        text.extend(word((VOCABULARY as f64).powf(rng.draw() as f64 / u64::MAX as f64) as u64));
    }
    if message == 0 { format!("{text} {RARE_WORD}") } else { text }
}

pub fn file_name(message: usize) -> String {
    format!("{message}.txt")
}

pub fn file_contents(message: usize) -> String {
    format!("{}\n", text(message, u8::MAX)).repeat(8)
}
