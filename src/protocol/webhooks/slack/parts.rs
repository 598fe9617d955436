//! Bounds the work for one Slack message, however its lists are nested.

use std::cell::Cell;
use std::rc::Rc;

use crate::limits::SLACK_PARTS_MAX;
use crate::protocol::json::Json;

/// Counts the texts and list elements of a message. Its clones share the count.
#[derive(Clone, Default)]
pub struct PartBudget(Rc<Cell<usize>>);

impl PartBudget {
    /// Counts a part, and returns whether it may be read.
    pub fn admit(&self) -> bool {
        self.0.set(self.0.get() + 1);
        !self.is_exceeded()
    }

    pub fn is_exceeded(&self) -> bool {
        self.0.get() > SLACK_PARTS_MAX
    }

    /// Returns the elements of an array, for as long as the budget lasts.
    pub fn of<'a>(&self, array: Json<'a>) -> impl Iterator<Item = Json<'a>> + use<'a> {
        let budget = self.clone();
        array.elements().take_while(move |_| budget.admit())
    }
}
