//! Input lines that depend on the current room, and are held back until a room switch completes.

use std::collections::VecDeque;

use crate::cli::commands::chat::input::{self, ChatInput};
use crate::limits;

#[derive(Clone, Debug, Default)]
pub(super) struct DeferredLines(VecDeque<String>);

impl DeferredLines {
    /// Returns false if there are too many lines already.
    pub fn push(&mut self, line: &str) -> bool {
        let has_space = self.0.len() < limits::CLIENT_HELD_TEXTS_MAX;
        self.0.extend(has_space.then(|| line.to_string()));
        has_space
    }

    pub fn pop(&mut self) -> Option<ChatInput> {
        self.0.pop_front().map(|line| input::parse(&line))
    }

    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Returns the lines that post a message.
    pub fn messages(&self) -> impl Iterator<Item = &str> {
        let is_message = |line: &&String| match input::parse(line) {
            ChatInput::Tell(_, text) => !text.is_empty(),
            input => matches!(input, ChatInput::Text(_) | ChatInput::Me(_)),
        };
        self.0.iter().filter(is_message).map(String::as_str)
    }

    /// Removes the lines before the next one that switches rooms.
    pub fn take_until_switch(&mut self) -> Vec<String> {
        let switches_room = |line: &String| input::parse(line).destination().is_some();
        let next = self.0.iter().position(switches_room).unwrap_or(self.0.len());
        self.0.drain(..next).collect()
    }
}
