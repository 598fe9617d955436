// The commands, limits, units and warnings that are defined in Rust. Durations are in milliseconds.
//
// In the bundle, the output of build/definitions.rs replaces this file. For Node.js and the type
// checker, scripts/test/web_definitions.sh writes the same output to the file below.

export * from "../../../target/web/definitions.mjs";
