//! Describes this build: its version, commit and optimization.

use std::sync::OnceLock;

/// Whether the optimization level is below 2, which makes the programs several times slower.
pub(crate) const IS_UNOPTIMIZED: bool = cfg!(unoptimized);

static COMMIT: OnceLock<String> = OnceLock::new();

/// Records the commit that the running program was built from. Only the first call has an effect.
pub fn set_commit(commit: &str) {
    let _ = COMMIT.set(commit.to_string());
}

/// Returns the version and what is known about the build, such as `0.2.0 (1a2b3c4, unoptimized)`.
#[must_use]
pub fn version() -> String {
    let details: Vec<&str> =
        COMMIT.get().map(String::as_str).into_iter().chain(IS_UNOPTIMIZED.then_some("unoptimized")).collect();
    let version = env!("CARGO_PKG_VERSION");
    if details.is_empty() { version.to_string() } else { format!("{version} ({})", details.join(", ")) }
}
