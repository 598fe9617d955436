//! The wording that the warnings of the terminal client and the web UI share. Each client adds its own capitalization and
//! punctuation. `build.rs` compiles this file too, so it imports nothing.

pub(crate) const UNIT_M_MEANING: &str = "means minutes, not months";
pub(crate) const UNIT_M_ADVICE: &str = "m for minutes, or 30d for a month";
pub(crate) const NO_DESTINATION: &str =
    "no working destination, so alerts and @oncall reach them only while a client or the ntfy app is connected";
pub(crate) const NO_ONE_ON_CALL: &str =
    "no one is on call, so a new alert reaches no duty destination unless it escalates";
pub(crate) const ON_CALL_SHADOWED: &str = "@oncall reaches the account named oncall instead of the users on call, until an administrator suspends or deletes it";
