//! Valid inputs about threads, personal changes and typing, which `samples` adds to those of each decoder.

pub fn for_decoder(decoder: &str) -> Vec<Vec<u8>> {
    let samples: &[&str] = match decoder {
        "markup" => return vec!["*a* _b `c`_ ~~d~~ *.log".into()],
        "command" => &["1f000100 0a000000 01010101 0161 00 010701", "1f000100 09000000 01010101 0161 02 0141"],
        "request" => &["2705 010161", "28 01 0102", "29 0101"],
        "response" => &["29 01 00 0161"],
        _ => &[],
    };
    samples.iter().map(|sample| hex::decode(sample.replace(' ', "")).expect("hex digits")).collect()
}
