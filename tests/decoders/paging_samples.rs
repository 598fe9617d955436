//! Valid inputs about snoozes and paging policies, which `samples` adds to those of each decoder.

pub fn for_decoder(decoder: &str) -> Vec<Vec<u8>> {
    let samples: &[&str] = match decoder {
        "typed_line" => return ["/take db1 for 8h", "/paging threshold 4", "/paging take 2d"].map(Vec::from).into(),
        // A snooze, its end, and a threshold.
        "command" => &[
            "1c000100 1d000000 01 0009 19 0d000100 11000000 fb2c010705fc70110100 03416e6e 01 07 03",
            "48000100 03000000 01 05 07",
            "1e000100 11000000 fb2c010705fc70110100 03416e6e 01 06 04",
        ],
        _ => &[],
    };
    samples.iter().map(|sample| hex::decode(sample.replace(' ', "")).expect("hex digits")).collect()
}
