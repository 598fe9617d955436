//! The command-line programs: their arguments and the commands of `syncnet` and `syncnetctl`.

pub mod args;
pub mod backup;
pub mod benchmark;
pub mod commands;
mod programs;
pub mod setup;
pub mod status;
mod tty;

pub use programs::syncnet::main as syncnet_main;
pub use programs::syncnetctl::main as syncnetctl_main;
pub use programs::syncnetd::main as syncnetd_main;

released_paths!(cli);
