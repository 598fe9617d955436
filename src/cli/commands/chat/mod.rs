//! The interactive chat of `syncnet`.

mod alert_input;
mod completion;
mod console;
mod editor;
mod help;
pub mod input;
mod input_rows;
mod keyboard;
pub mod model;
pub(crate) mod paste;
mod paths;
mod saved_rooms;
mod screen;
mod table;
pub mod terminal;
mod transfers;
mod wrap;
