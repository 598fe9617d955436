//! Backward compatibility: old names that keep programs written for earlier releases compiling.
//!
//! Nothing else in the project may use these names. Building with `--cfg no_compat` leaves them out, which
//! `scripts/check` does to enforce that. `tests/system/compat/mod.rs` checks the paths and signatures.

/// Re-exports the old item names of a module that still exists, such as `chat::rooms`. A module that no longer exists
/// does not need this macro, because its nearest existing ancestor (or the crate root) re-exports the whole module.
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
mod functions;
#[cfg(not(no_compat))]
mod methods;
#[cfg(not(no_compat))]
pub(crate) mod paths;
