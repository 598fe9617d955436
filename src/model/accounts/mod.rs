//! Accounts, keys, single sign-on and offboarding. It may use every other group. Start at `account`.

pub(super) mod account;
pub(crate) mod identity;
pub(crate) mod ownership;
pub(crate) mod personal;
