//! The commands of `syncnetctl` that read or change replicated state, except for accounts. It may call
//! `connection`, `accounts`, `listing` and the formatting modules. Start at `rooms`.

mod alerts;
mod reset_time;
mod rooms;
mod settings;

pub(crate) use alerts::run as run_alerts;
pub(crate) use reset_time::run as reset_time;
pub use rooms::run as run_rooms;
#[cfg(not(no_compat))]
pub use settings::Report;
pub use settings::run as run_config;
