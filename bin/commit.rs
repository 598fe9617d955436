//! The commit that the programs were built from. It is compiled into each program instead of the library, so that a new
//! commit does not recompile the library.

/// The length of an abbreviated commit.
const DIGITS: usize = 7;

/// Where the commit is found. `build.rs` chooses one.
#[allow(dead_code)]
enum Source {
    Unknown,
    Commit(&'static str),
    /// The contents of `.git/logs/HEAD`, with one `OLD NEW ...` line for each change of `HEAD`.
    HeadLog(&'static [u8]),
}

/// Evaluated at compile time, so the rest of the log does not end up in the program.
const COMMIT: Option<[u8; DIGITS]> = {
    let text = match (option_env!("SYNCNET_COMMIT"), include!(concat!(env!("OUT_DIR"), "/commit_source.rs"))) {
        (Some(commit), _) if !commit.is_empty() => commit.as_bytes(),
        (_, Source::Commit(commit)) => commit.as_bytes(),
        (_, Source::HeadLog(log)) => from_last_commit(log),
        (_, Source::Unknown) => &[],
    };
    text.first_chunk().copied()
};

/// Returns the end of the log, starting at the second word of its last line.
const fn from_last_commit(log: &[u8]) -> &[u8] {
    let mut at = log.len().saturating_sub(1);
    let mut start = log.len();
    while at > 0 && log[at - 1] != b'\n' {
        at -= 1;
        if log[at] == b' ' {
            start = at + 1;
        }
    }
    log.split_at(start).1
}

/// Returns the abbreviated commit, if it is known.
pub fn get() -> Option<&'static str> {
    str::from_utf8(COMMIT.as_ref()?).ok()
}
