//! The facts that admission adds to an operation.

pub(crate) mod mentions;
pub(crate) mod recall;
