//! Rejects new public paths, because the next release would freeze them.

mod scanner;
mod tokens;

use std::collections::BTreeSet;
use std::fs;
use std::sync::LazyLock;

use self::scanner::{PublicItems, public_items};
use crate::package;

/// The module that defines the documented API. Its items may grow, and new ones may be exported at the crate root.
const DOCUMENTED: &str = "syncnet::client::api::";

/// Concatenates the files in `tests/system/compat` whose names start with `prefix`.
fn recordings(prefix: &str) -> String {
    let files =
        fs::read_dir(package().join("tests/system/compat")).expect("a directory").map(|entry| entry.expect("an entry"));
    let selected = files.filter(|file| file.file_name().to_string_lossy().starts_with(prefix));
    selected.map(|file| fs::read_to_string(file.path()).expect("a readable file")).collect()
}

/// Returns the recorded paths and members of all releases.
fn released() -> BTreeSet<String> {
    let (imports, members) = (recordings("paths_"), recordings("members-"));
    let paths = imports.lines().filter_map(|line| line.strip_circumfix("use ", " as _;"));
    paths.chain(members.lines()).map(str::to_string).collect()
}

static LIBRARY: LazyLock<PublicItems> = LazyLock::new(|| {
    let directory = package().join("src");
    public_items(&fs::read_to_string(directory.join("lib.rs")).expect("a readable file"), &directory)
});

fn additions(items: &PublicItems, released: &BTreeSet<String>) -> BTreeSet<String> {
    let mut added = BTreeSet::new();
    for (definition, item) in items {
        let is_at_root = |path: &String| path.matches("::").count() == 1;
        if definition.starts_with(DOCUMENTED) && item.paths.iter().all(is_at_root) {
            continue;
        }
        for member in &item.members {
            let spellings: Vec<String> = item.paths.iter().map(|path| format!("{path}{member}")).collect();
            if !spellings.iter().any(|spelling| released.contains(spelling)) {
                added.insert(spellings[0].clone());
            }
        }
        added.extend(item.paths.clone().into_iter().filter(|path| !released.contains(path)));
    }
    added
}

#[test]
fn only_the_documented_api_gains_public_paths() {
    let added = additions(&LIBRARY, &released());
    assert!(added.is_empty(), "make these pub(crate), and export what tests need from src/internals.rs: {added:#?}");
}

/// The recordings come from rustdoc, so this compares the scanner with the compiler.
#[test]
fn the_scanner_finds_every_released_path_and_member() {
    let mut missing = released();
    for item in LIBRARY.values() {
        for path in &item.paths {
            missing.remove(path);
            for member in &item.members {
                missing.remove(&format!("{path}{member}"));
            }
        }
    }
    assert!(missing.is_empty(), "{missing:#?}");
}

#[test]
fn each_kind_of_addition_is_detected() {
    let source = r#"
        pub struct Old<T> { pub kept: Map<T, T>, pub field: fn() -> T, pub(crate) private: T }
        pub use hidden::{Moved as Alias, globbed::*};
        pub use client::api::Documented;
        pub mod module { pub trait Trait { fn required(); } }
        mod client { pub mod api { pub struct Documented { pub field: u8 } } }
        mod hidden {
            use super::Old as Renamed;
            pub struct Moved(u8, pub (u8, u8));
            pub struct Unreachable { pub field: u8 }
            pub mod globbed { pub static STATIC: &str = "pub fn text() {}"; }
            impl<T> Renamed<T> where T: Copy {
                pub const CONSTANT: Size = Size { bytes: 1 << 4 };
                pub const fn method() {}
                pub fn kept() {}
                pub(super) fn private() {}
                #[cfg(feature = "internals")]
                pub fn internal() {}
            }
        }
        macro_rules! define { ($name:ident) => { pub enum $name {} }; }
        define!(Generated);
        #[cfg(test)]
        pub mod tests {}
    "#;
    let paths = |names: &str| names.split(' ').map(|name| format!("syncnet::{name}")).collect::<BTreeSet<_>>();
    let expected = "Alias Alias.1 Generated Old.field Old::CONSTANT Old::method Old::kept STATIC module module::Trait \
                    module::Trait::required";
    assert_eq!(additions(&public_items(source, &package()), &paths("Old Old.kept")), paths(expected));
}
