//! Converts between a wrapped operation and its parts. `Presented`, `Named` and `Extended` are public variants and have fixed
//! bytes, but apply and admission never see them: they read `chat::operation::OperationView`.

use std::mem::replace;
use std::sync::Arc;

use super::extensions::Extensions;
use super::{Operation, OperationKind};
use crate::model::messages::presentation::Presentation;
use crate::model::{Name, ThreadPlace};
use crate::types::RoomId;

/// The pattern of all wrappers, for a match that must be exhaustive although its operation has none.
macro_rules! wrapper {
    () => {
        Operation::Presented { .. } | Operation::Named { .. } | Operation::Extended { .. }
    };
}
pub(crate) use wrapper;

/// What a sender can add to an operation. Only a post can have a name or a presentation.
#[derive(Default)]
pub(crate) struct OperationExtras {
    pub room_name: Option<Name>,
    pub presentation: Option<Arc<Presentation>>,
    pub extensions: Extensions,
}

impl OperationExtras {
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
    /// Returns whether an operation of this kind posts a message, and can therefore have a name and a presentation.
    pub(crate) fn is_post(self) -> bool {
        matches!(self, OperationKind::Post | OperationKind::Notify | OperationKind::Report | OperationKind::PostFile)
    }
}

impl<'a> Operation<'a> {
    pub(crate) fn wrap(mut self, extras: OperationExtras) -> Operation<'a> {
        if let Some(presentation) = extras.presentation {
            self = Operation::Presented { post: self.into(), presentation };
        }
        if let Some(name) = extras.room_name {
            self = Operation::Named { name, post: self.into() };
        }
        if !extras.extensions.is_empty() {
            self = Operation::Extended { operation: self.into(), extensions: extras.extensions };
        }
        self
    }

    /// Removes the wrappers, and returns what they have added.
    pub(crate) fn take_extras(&mut self) -> OperationExtras {
        let mut extras = OperationExtras::default();
        if let Operation::Extended { operation, extensions } = self {
            extras.extensions = *extensions;
            *self = replace(operation, Operation::Close);
        }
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

    /// Returns whether this is a post that leaves it to the server to find its room, as only a session's first post can.
    pub(crate) fn is_first_post(&self) -> bool {
        self.wrapped_name().is_some() && self.room_id() == Some(RoomId::BY_NAME)
    }

    pub(crate) fn wrapped_name(&self) -> Option<&Name> {
        if let Operation::Named { name, .. } = self.unextended() { Some(name) } else { None }
    }

    pub(crate) fn wrapped_presentation(&self) -> Option<&Arc<Presentation>> {
        if let Operation::Presented { presentation, .. } = self.unnamed() { Some(presentation) } else { None }
    }

    pub(crate) fn wrapped_extensions(&self) -> &Extensions {
        if let Operation::Extended { extensions, .. } = self { extensions } else { &Extensions::NONE }
    }

    fn unnamed(&self) -> &Operation<'a> {
        if let Operation::Named { post, .. } = self.unextended() { post } else { self.unextended() }
    }

    fn unextended(&self) -> &Operation<'a> {
        if let Operation::Extended { operation, .. } = self { operation } else { self }
    }
}
