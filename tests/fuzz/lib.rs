//! Exposes the decoder harnesses of the regular tests to the fuzz target.

#[path = "../decoders/decoders.rs"]
pub mod decoders;
