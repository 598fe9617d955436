//! The interactive chat of `syncnet`.

pub mod commands;
pub mod model;
mod names;
mod screen;
pub mod terminal;
