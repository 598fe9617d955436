//! Fuzzes the decoder named by `SYNCNET_DECODER`:
//!
//! ```sh
//! SYNCNET_DECODER=frames cargo +nightly fuzz run --fuzz-dir tests/fuzz decoder tests/fuzz/corpus/frames
//! ```
#![no_main]

use std::sync::LazyLock;

use syncnet_fuzz::decoders::{Decoder, named};

static DECODER: LazyLock<&Decoder> = LazyLock::new(|| {
    let name = std::env::var("SYNCNET_DECODER").expect("set SYNCNET_DECODER to the name of a directory in tests/fuzz/corpus");
    named(&name)
});

libfuzzer_sys::fuzz_target!(|bytes: &[u8]| {
    (DECODER.run)(bytes);
});
