//! Keeps programs compiling that were written against the releases `655b252` and `30973f4`.
//!
//! Nothing else in the project may use these names. Building with `--cfg no_compat` leaves them out, which
//! `scripts/check` does to enforce that. `tests/compat.rs` checks the paths and signatures.

/// Adds the released names of a module that still exists, such as `chat::rooms`. Modules that no longer exist need no
/// such line: the crate root, or their nearest existing ancestor, re-exports them.
macro_rules! released_paths {
    ($($module:ident)::*) => {
        #[cfg(not(no_compat))]
        #[doc(hidden)]
        pub use crate::compat::paths$(::$module)*::*;
    };
}

#[cfg(not(no_compat))]
mod first_release;
#[cfg(not(no_compat))]
mod methods;
#[cfg(not(no_compat))]
pub(crate) mod paths;
