//! The interactive chat of `syncnet`.

mod alert_input;
mod completion;
mod help;
pub mod input;
mod keyboard;
pub mod model;
pub(crate) mod paste;
mod paths;
mod screen;
mod table;
pub mod terminal;
mod transfers;
mod wrap;
