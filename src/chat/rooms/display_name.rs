//! The spelling in which a user name is shown.

use std::sync::Arc;

use crate::model::Name;

/// The display form of a name, for tables that are keyed by the case-folded form. It is stored only if the two forms
/// differ, which is rare.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(in crate::chat) struct DisplayName(Option<Box<Arc<str>>>);

impl DisplayName {
    /// Extracts the display form of `name`.
    pub fn of(name: &Name) -> DisplayName {
        let differs = name.shown != name.folded;
        DisplayName(differs.then(|| Box::new(name.shown.clone())))
    }

    /// Combines the display form with its folded form.
    pub fn name(&self, folded: &Arc<str>) -> Name {
        Name { shown: self.0.as_deref().unwrap_or(folded).clone(), folded: folded.clone() }
    }

    /// Returns the display form, given the folded form.
    pub fn text<'a>(&'a self, folded: &'a str) -> &'a str {
        self.0.as_deref().map_or(folded, |shown| shown)
    }
}
