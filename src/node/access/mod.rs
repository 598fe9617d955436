//! Logins and account changes, and closing the connections that lose their access. The permission checks are in `view`. It
//! may call `reads`, `delivery`, `homes` and `cluster`, and ends sessions through the node. Start at `accounts`.

mod accounts;
mod auth_mode;
mod revocation;
mod secret_proofs;

pub(super) use accounts::{AccountService, integration_problems};
pub use revocation::BANNED_MESSAGE;
pub(super) use secret_proofs::FailedProofs;
