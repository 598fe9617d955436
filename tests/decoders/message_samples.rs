//! Valid inputs about Markdown, threads, pins and the user directory, which `samples` adds to those of each decoder.

pub fn for_decoder(decoder: &str) -> Vec<Vec<u8>> {
    let samples: &[&str] = match decoder {
        "markup" => {
            let texts = ["**a `b`** [c](https://d/)\n> e", "- a\n  1. b\n- [c]: d", "a ```sh\nb\n``` c"];
            return texts.map(Vec::from).into();
        }
        // The pins, a thread, messages by number, and the users.
        "request" => &["1f 01 02 00 00", "1f 01 02 01 07 03", "1f 01 02 02 020709 00", "20 01 03616e6e"],
        // A page with one message, and one with a user.
        "response" => &["23 01 0107 01 01 0e 0d 0c020307090101010161000178", "24 01 00 01 05 03616e6e 01"],
        _ => &[],
    };
    samples.iter().map(|sample| hex::decode(sample.replace(' ', "")).expect("hex digits")).collect()
}
