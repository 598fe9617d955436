//! The command-line programs: their arguments and the commands of `syncnet` and `syncnetctl`.

pub mod args;
pub mod backup;
pub mod benchmark;
pub mod commands;
pub mod setup;
pub mod status;

released_paths!(cli);
