//! Exposes the decoder harnesses of the regular tests to the fuzz target.

#[path = "../decoders/mod.rs"]
pub mod decoders;
