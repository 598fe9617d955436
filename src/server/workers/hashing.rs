//! The password hashing thread. Each hash deliberately takes about 40 ms and 34 MiB, to slow down brute-force attacks
//! on stolen hashes. Because of this cost, passwords are hashed one at a time.

use std::io;
use std::sync::Arc;

use argon2::password_hash::phc::PasswordHash as Parsed;
use argon2::password_hash::{PasswordHasher, PasswordVerifier};
use argon2::{Algorithm, Argon2, Params, Version};
use crossbeam_channel::{Receiver, Sender, bounded};

use crate::chat::command::PasswordHash;
use crate::limits;
use crate::node::{HashJob, HashResult};

/// Memory used per hash, in KiB. It is just above 32 MiB because the allocator returns blocks of that size to the OS.
/// With smaller blocks, it would keep about a dozen of them cached forever.
const MEMORY_KIB: u32 = 34 * 1024;

/// The event loop's handle to the hashing thread.
#[derive(Debug)]
pub struct HashWorker {
    jobs: Sender<(u64, HashJob)>,
    done: Receiver<(u64, HashResult)>,
}

impl HashWorker {
    /// Spawns the thread. It calls `notify` whenever a result is ready.
    ///
    /// # Errors
    /// Returns the OS error if the thread cannot be spawned.
    pub fn spawn(notify: impl Fn() + Send + 'static) -> io::Result<HashWorker> {
        // The node submits at most `HASHES_MAX` jobs at a time. The extra capacity is for retried requests.
        let (jobs, jobs_in) = bounded::<(u64, HashJob)>(4 * limits::HASHES_MAX);
        let (done_out, done) = bounded(4 * limits::HASHES_MAX);
        std::thread::Builder::new().name("hashing".to_string()).spawn(move || {
            // A dummy hash, so that checking a nonexistent account takes as long as checking a real one.
            let mut dummy_hash = None;
            for (ticket, job) in jobs_in {
                let dummy_hash = dummy_hash.get_or_insert_with(|| hash_password("nobody's password"));
                if done_out.send((ticket, run(job, dummy_hash.as_ref()))).is_err() {
                    return;
                }
                notify();
            }
        })?;
        Ok(HashWorker { jobs, done })
    }

    pub fn push(&self, ticket: u64, job: HashJob) {
        // If the job cannot be queued, the client retries and eventually times out.
        let _ = self.jobs.try_send((ticket, job));
    }

    /// Returns the next finished job, if any.
    pub fn next_result(&self) -> Option<(u64, HashResult)> {
        self.done.try_recv().ok()
    }
}

fn run(job: HashJob, dummy_hash: Option<&PasswordHash>) -> HashResult {
    let is_right = job.check.is_none_or(|(password, hash)| {
        let account_exists = hash.is_some();
        let Some(hash) = hash.as_ref().or(dummy_hash) else { return false };
        account_exists & verify(&password.0, hash)
    });
    let hashed = job.make.filter(|_| is_right).and_then(|password| hash_password(&password.0));
    HashResult { is_right, made: hashed }
}

fn hash_password(password: &str) -> Option<PasswordHash> {
    let params = Params::new(MEMORY_KIB, Params::DEFAULT_T_COST, Params::DEFAULT_P_COST, None).unwrap_or_default();
    match Argon2::new(Algorithm::Argon2id, Version::V0x13, params).hash_password(password.as_bytes()) {
        Ok(hash) => Some(PasswordHash(Arc::from(hash.to_string()))),
        Err(error) => {
            log::error!("cannot hash password: {error}");
            None
        }
    }
}

fn verify(password: &str, hash: &PasswordHash) -> bool {
    let parsed = Parsed::new(&hash.0);
    parsed.is_ok_and(|parsed| Argon2::default().verify_password(password.as_bytes(), &parsed).is_ok())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::model::SecretString;

    #[test]
    fn password_matches_only_its_own_hash() {
        let hidden = |text: &str| SecretString(text.to_string());
        let dummy_hash = hash_password("nobody's password");
        let hashed = run(HashJob { check: None, make: Some(hidden("correct horse")) }, None);
        let hash = hashed.made.clone();
        assert!(hashed.is_right && hash.as_ref().unwrap().0.len() <= limits::PASSWORD_HASH_BYTES_MAX);
        assert!(hash.as_ref().unwrap().0.starts_with("$argon2id$"));
        let check = |password: &str, hash: &Option<PasswordHash>| {
            let job = HashJob { check: Some((hidden(password), hash.clone())), make: Some(hidden("another one")) };
            run(job, dummy_hash.as_ref())
        };
        assert!(check("correct horse", &hash).is_right && check("correct horse", &hash).made.is_some());
        assert_eq!(check("correct horsf", &hash), HashResult::default());
        assert_eq!(
            check("nobody's password", &None),
            HashResult::default(),
            "no password matches a nonexistent account"
        );
    }
}
