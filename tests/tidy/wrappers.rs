//! Keeps the wrappers of operations out of apply and admission. Code that sees only an `OperationView` or an
//! `OperationDraft` cannot miss a wrapped post.

use super::{File, enforce, files};

/// The files that define, encode or unwrap the wrappers, or keep them available to other programs.
const MAY_UNWRAP: &[&str] = &[
    "src/chat/command.rs",
    "src/chat/operation/mod.rs",
    "src/compat/",
    "src/internals.rs",
    "src/model/operation/",
    "src/protocol/wire/command.rs",
];

/// The ways to reach a wrapper, or an operation that may be in one.
const UNWRAPPING: &[&str] = &[
    "Operation::Presented",
    "Operation::Named",
    "Operation::Extended",
    "Command::Act",
    "Command::Mentioning",
    "Command::Recalled",
    ".operation()",
    ".wrapped_name()",
    ".wrapped_extensions()",
    ".wrapped_presentation()",
];

/// These directories must not even name the type that has the wrapped form. `src/node/mod.rs` receives it from a protocol.
const UNWRAPPED_ONLY: &[&str] = &["src/chat/", "src/node/", "src/storage/"];

fn wrapper_use(file: &File) -> Vec<String> {
    let is_in = |paths: &[&str]| paths.iter().any(|path| file.path.starts_with(path));
    if is_in(MAY_UNWRAP) {
        return Vec::new();
    }
    let wrapped_type = (is_in(UNWRAPPED_ONLY) && file.path != "src/node/mod.rs").then_some(&"SequencedOperation");
    let mut violations = Vec::new();
    for (number, line) in (1..).zip(file.code.lines()) {
        for name in UNWRAPPING.iter().chain(wrapped_type) {
            // An exhaustive match may list a variant if it ignores the contents.
            if line.match_indices(name).any(|(at, _)| !line[at + name.len()..].starts_with("(_)")) {
                violations.push(format!("{}:{number}: use `Command::view` instead of `{name}`", file.path));
            }
        }
    }
    violations
}

#[test]
fn apply_and_admission_never_see_a_wrapper() {
    enforce(&files(&["src"]), wrapper_use);
}

#[test]
fn a_way_to_miss_a_wrapped_post_is_detected() {
    for (code, violations) in [
        ("matches!(command.operation().map(|it| &it.act), Some(Operation::Post { .. }))", 1),
        ("if let Command::Act(operation) = command {}", 1),
        ("if let Operation::Named { post, .. } = act {}", 1),
        ("fn f(operation: &SequencedOperation<'_>) {}", 1),
        ("Command::Act(_) | Command::Recalled(_) => command.view(),", 0),
    ] {
        assert_eq!(wrapper_use(&File::new("src/node/reads/x.rs", code)).len(), violations, "{code}");
        assert!(wrapper_use(&File::new("src/protocol/wire/command.rs", code)).is_empty(), "{code}");
    }
}
