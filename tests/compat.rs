//! Checks that code using the paths and signatures of earlier library releases still compiles.
//!
//! The `.txt` files in `compat/` list the public paths of each release, and the `.rs` files use them. `examples.rs` runs
//! a whole program that was written against a release, and `tidy/surface` rejects new paths.

#![cfg(not(no_compat))]

mod adapters;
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

use std::collections::BTreeSet;

/// Returns the listed paths that the source does not import.
fn not_imported<'a>(list: &'a str, source: &str) -> Vec<&'a str> {
    let imports = source.lines().filter_map(|line| line.strip_prefix("use ")?.strip_suffix(" as _;"));
    let imports: BTreeSet<&str> = imports.collect();
    list.lines().filter(|path| !imports.contains(path)).collect()
}

#[test]
fn every_path_of_release_30973f4_resolves() {
    let list = include_str!("compat/paths-30973f4.txt");
    assert_eq!(list.lines().count(), 1099);
    assert_eq!(not_imported(list, include_str!("compat/paths_30973f4.rs")), Vec::<&str>::new());
}

#[test]
fn every_path_of_release_655b252_resolves() {
    let list = include_str!("compat/paths-655b252.txt");
    assert_eq!(list.lines().count(), 823);
    assert_eq!(not_imported(list, include_str!("compat/paths_655b252.rs")), Vec::<&str>::new());
}

#[test]
fn every_path_of_release_8a66258_resolves() {
    let list = include_str!("compat/paths-8a66258.txt");
    assert_eq!(list.lines().count(), 2460);
    assert_eq!(not_imported(list, include_str!("compat/paths_8a66258.rs")), Vec::<&str>::new());
}

#[test]
fn every_path_of_release_e88bea6_resolves() {
    let list = include_str!("compat/paths-e88bea6.txt");
    assert_eq!(list.lines().count(), 2476);
    assert_eq!(not_imported(list, include_str!("compat/paths_e88bea6.rs")), Vec::<&str>::new());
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
