//! `syncnet`: the chat at a terminal.

pub mod commands;
pub mod model;
mod names;
mod screen;
pub mod terminal;
