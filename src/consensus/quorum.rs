//! Quorum arithmetic.

pub(super) const fn majority(voters: usize) -> usize {
    voters / 2 + 1
}

/// Returns the highest value that a majority of voters has reached, or the default if there are no voters.
pub(super) fn quorum_value<T: Ord + Copy + Default>(mut values: Vec<T>) -> T {
    values.sort_unstable_by(|a, b| b.cmp(a));
    match values.len() {
        0 => T::default(),
        voters => values[majority(voters) - 1],
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn any_two_majorities_overlap() {
        for voters in 1..=9 {
            assert!(2 * majority(voters) > voters);
            assert!(2 * (majority(voters) - 1) <= voters);
        }
    }

    #[test]
    fn quorum_value_is_held_by_a_majority() {
        assert_eq!(quorum_value(vec![7]), 7);
        assert_eq!(quorum_value(vec![7, 3]), 3);
        assert_eq!(quorum_value(vec![9, 1, 5]), 5);
        assert_eq!(quorum_value(vec![9, 8, 1, 1]), 1);
        assert_eq!(quorum_value(vec![1, 9, 2, 8, 3]), 3);
        assert_eq!(quorum_value(Vec::<u64>::new()), 0);
    }
}
