//! Valid inputs about health, which `samples` adds to those of each decoder.

pub fn for_decoder(decoder: &str) -> Vec<Vec<u8>> {
    let samples: &[&str] = match decoder {
        // A leader's announcement.
        "message" => &["0b 05 01 02 01 0161 01 04 01 01 0162 01 0909090909090909"],
        _ => &[],
    };
    samples.iter().map(|sample| hex::decode(sample.replace(' ', "")).expect("hex digits")).collect()
}
