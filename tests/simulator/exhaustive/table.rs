//! Value interning: equal values get the same number, so a model state is a few numbers that are cheap to compare.

use std::collections::HashMap;
use std::hash::Hash;
use std::rc::Rc;

/// An intern table. The map is never iterated, so its order is not observable.
#[derive(Debug)]
pub struct Interner<T> {
    numbers: HashMap<Rc<T>, u32>,
    values: Vec<Rc<T>>,
}

impl<T: Eq + Hash> Interner<T> {
    pub fn new() -> Interner<T> {
        Interner { numbers: HashMap::new(), values: Vec::new() }
    }

    /// Returns a value's number, and whether the value is new.
    pub fn intern(&mut self, value: T) -> (u32, bool) {
        if let Some(&number) = self.numbers.get(&value) {
            return (number, false);
        }
        let number = u32::try_from(self.values.len()).expect("fewer than 2³² values");
        let value = Rc::new(value);
        self.numbers.insert(Rc::clone(&value), number);
        self.values.push(value);
        (number, true)
    }

    pub fn get(&self, number: u32) -> &Rc<T> {
        &self.values[number as usize]
    }

    pub fn len(&self) -> usize {
        self.values.len()
    }
}
