//! Converts between a wrapped post and its parts. `Presented` and `Named` are released variants and have frozen bytes, but
//! apply and admission never see them: they read `chat::operation::OperationView`.

use std::mem::replace;
use std::sync::Arc;

use super::{Operation, OperationKind};
use crate::model::messages::presentation::Presentation;
use crate::model::{Name, ThreadPlace};

/// The pattern of all wrappers, for a match that must be exhaustive although its operation has none.
macro_rules! wrapper {
    () => {
        Operation::Presented { .. } | Operation::Named { .. }
    };
}
pub(crate) use wrapper;

/// What a sender can add to a post.
#[derive(Default)]
pub(crate) struct PostExtras {
    pub room_name: Option<Name>,
    pub presentation: Option<Arc<Presentation>>,
}

impl PostExtras {
    /// Changes the place of a reply. Returns whether that has modified it.
    pub fn place_reply(&mut self, post: &Operation<'_>, change: impl FnOnce(&mut ThreadPlace)) -> bool {
        let Some(parent) = post.reply_to() else { return false };
        let before = ThreadPlace::of(parent, self.presentation.as_deref());
        let mut place = before;
        change(&mut place);
        if place != before {
            Arc::make_mut(self.presentation.get_or_insert_default()).thread = Some(place);
        }
        place != before
    }
}

impl OperationKind {
    /// Returns whether an operation of this kind posts a message, and can therefore have [`PostExtras`].
    pub(crate) fn is_post(self) -> bool {
        matches!(self, OperationKind::Post | OperationKind::Notify | OperationKind::Report | OperationKind::PostFile)
    }
}

impl<'a> Operation<'a> {
    pub(crate) fn wrap(mut self, extras: PostExtras) -> Operation<'a> {
        if let Some(presentation) = extras.presentation {
            self = Operation::Presented { post: self.into(), presentation };
        }
        if let Some(name) = extras.room_name {
            self = Operation::Named { name, post: self.into() };
        }
        self
    }

    /// Removes the wrappers, and returns what they have added.
    pub(crate) fn take_extras(&mut self) -> PostExtras {
        let mut extras = PostExtras::default();
        if let Operation::Named { name, post } = self {
            extras.room_name = Some(name.clone());
            *self = replace(post, Operation::Close);
        }
        if let Operation::Presented { post, presentation } = self {
            extras.presentation = Some(Arc::clone(presentation));
            *self = replace(post, Operation::Close);
        }
        extras
    }

    pub(crate) fn unwrapped(&self) -> &Operation<'a> {
        if let Operation::Presented { post, .. } = self.unnamed() { post } else { self.unnamed() }
    }

    pub(crate) fn wrapped_name(&self) -> Option<&Name> {
        if let Operation::Named { name, .. } = self { Some(name) } else { None }
    }

    pub(crate) fn wrapped_presentation(&self) -> Option<&Arc<Presentation>> {
        if let Operation::Presented { presentation, .. } = self.unnamed() { Some(presentation) } else { None }
    }

    fn unnamed(&self) -> &Operation<'a> {
        if let Operation::Named { post, .. } = self { post } else { self }
    }
}
