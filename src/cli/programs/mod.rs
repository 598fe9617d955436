//! The entry points of the three programs. They parse arguments, connect modules and choose exit codes.

pub(super) mod syncnet;
pub(super) mod syncnetctl;
pub(super) mod syncnetd;
