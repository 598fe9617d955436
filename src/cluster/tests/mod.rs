//! Tests of the whole consensus core, with several servers running in virtual time.

mod admission;
mod by_hand;
mod checks;
mod disk;
mod harness;
mod nonsense;
mod random;
mod repair;
mod scenarios;
mod wants;
