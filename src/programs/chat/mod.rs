//! The interactive chat of `syncnet`.

pub mod commands;
mod completion;
pub mod model;
mod screen;
pub mod terminal;
