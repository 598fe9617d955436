//! Valid inputs about Markdown, history, threads, pins and the user directory, which `samples` adds to those of each decoder.

pub fn for_decoder(decoder: &str) -> Vec<Vec<u8>> {
    let samples: &[&str] = match decoder {
        "markup" => {
            let texts = ["**a `b`** [c](https://d/)\n> e", "- a\n  1. b\n- [c]: d", "a ```sh\nb\n``` c"];
            return texts.map(Vec::from).into();
        }
        // The pins, a thread, messages by number, the users, and history at the end and around a message.
        "request" => &[
            "1f 01 02 00 00",
            "1f 01 02 01 07 03",
            "1f 01 02 02 020709 00",
            "20 01 03616e6e",
            "21 01 02 03 00 32 00 00",
            "21 01 02 03 0107 0a 0b 00",
        ],
        // A page with one message, one with a user, and one of history.
        "response" => &[
            "23 01 0107 01 01 0e 0d 0c020307090101010161000178",
            "24 01 00 01 05 03616e6e 01",
            "23 01 00 01 01 0e 0d 0c020307090101010161000178 01 0304030109 01 07 0108",
        ],
        _ => &[],
    };
    samples.iter().map(|sample| hex::decode(sample.replace(' ', "")).expect("hex digits")).collect()
}
