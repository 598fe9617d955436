//! Checks that code using the paths and signatures of earlier library releases still compiles.
//!
//! For each release, `compat/paths_*.rs` imports its public paths, and `compat/signatures_*.rs` uses its items.
//! `examples.rs` runs a whole program that was written against a release, and `tidy/surface` rejects new paths.

#![cfg(not(no_compat))]

mod adapters;
#[allow(unused_imports)]
#[rustfmt::skip]
mod paths_045cf32;
#[allow(unused_imports)]
#[rustfmt::skip]
mod paths_30973f4;
#[allow(unused_imports)]
#[rustfmt::skip]
mod paths_655b252;
#[allow(unused_imports)]
#[rustfmt::skip]
mod paths_8a66258;
#[allow(unused_imports)]
#[rustfmt::skip]
mod paths_e88bea6;
// These modules copy the released signatures verbatim, so Clippy lints are disabled. They are compiled but never called.
#[allow(dead_code, irrefutable_let_patterns, unused_must_use, clippy::all)]
#[rustfmt::skip]
mod signatures_30973f4;
#[allow(unused, irrefutable_let_patterns, mismatched_lifetime_syntaxes, clippy::all)]
#[rustfmt::skip]
mod signatures_8a66258;
#[allow(unused, irrefutable_let_patterns, mismatched_lifetime_syntaxes, clippy::all)]
#[rustfmt::skip]
mod signatures_e88bea6;
#[allow(unused, irrefutable_let_patterns, mismatched_lifetime_syntaxes, clippy::all)]
#[rustfmt::skip]
mod signatures_045cf32;

#[test]
fn no_released_path_is_removed_from_the_imports() {
    let imports = |source: &str| source.lines().filter(|line| line.starts_with("use ")).count();
    assert_eq!(imports(include_str!("paths_655b252.rs")), 823);
    assert_eq!(imports(include_str!("paths_30973f4.rs")), 1099);
    assert_eq!(imports(include_str!("paths_8a66258.rs")), 2460);
    assert_eq!(imports(include_str!("paths_e88bea6.rs")), 2476);
    assert_eq!(imports(include_str!("paths_045cf32.rs")), 2476);
}

#[test]
fn renamed_unit_variants_work_as_values_and_patterns() {
    use syncnet::chat::authorization::Permission;
    use syncnet::chat::rights::{Person, Wish, may};
    use syncnet::talk::{Auth, Code};

    assert!(matches!(Permission::TransferLeadership, Wish::Steer));
    assert!(!matches!(Permission::ViewCluster, Wish::Steer));
    assert_eq!(may(Auth::Open, Person::Operator, Wish::Steer), Ok(()));
    assert_eq!(may(Auth::Open, Person::Agent, Wish::Steer), Err(Code::NotPermitted));
}

#[test]
fn the_hex_decoder_keeps_its_results() {
    assert_eq!(syncnet::config::hex(b"00fF"), Some(vec![0, 255]));
    assert_eq!(syncnet::config::hex(b""), Some(Vec::new()));
    assert_eq!((syncnet::config::hex(b"0"), syncnet::config::hex(b"+1")), (None, None));
}
