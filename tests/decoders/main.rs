//! Checks that no decoder panics on any input, and that memory allocation stays proportional to the input size. The
//! inputs are valid samples with seeded random mutations that target lengths, numbers and boundary values.
//! `SYNCNET_DECODER_RUNS` sets the number of runs per decoder. Past fuzzer findings in `tests/fuzz/corpus` are replayed
//! too.

mod alert_samples;
mod bot_samples;
mod decoders;
mod delivery_samples;
mod file_samples;
mod health_samples;
mod home_samples;
mod identity_samples;
mod json;
mod largest_inputs;
mod message_samples;
mod ownership_samples;
mod paging_samples;
mod presentation_samples;
mod samples;
mod sign_on_samples;
mod thread_samples;

use std::alloc::System;
use std::fs;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::path::PathBuf;
use std::sync::{Mutex, PoisonError};

use decoders::{ALL, Decoder};
use stats_alloc::{INSTRUMENTED_SYSTEM, Region, StatsAlloc};
use syncnet::util::rng::Rng;

/// Counts the allocations of this process.
#[global_allocator]
static ALLOCATOR: &StatsAlloc<System> = &INSTRUMENTED_SYSTEM;

/// Serializes the tests, so that only the decoder's allocations are counted.
static SERIAL: Mutex<()> = Mutex::new(());

/// Default number of inputs per decoder.
const RUNS: u64 = 10_000;

fn corpus(decoder: &str) -> PathBuf {
    PathBuf::from(env!("CARGO_MANIFEST_DIR")).join("tests/fuzz/corpus").join(decoder)
}

/// Returns the files of a decoder's corpus, sorted by name.
fn corpus_files(decoder: &str) -> Vec<(String, Vec<u8>)> {
    let entries =
        fs::read_dir(corpus(decoder)).unwrap_or_else(|error| panic!("cannot read the corpus of {decoder}: {error}"));
    let mut files: Vec<(String, Vec<u8>)> = entries
        .map(|entry| {
            let path = entry.expect("a readable directory").path();
            let name = path.file_name().expect("a name").to_string_lossy().into_owned();
            (name, fs::read(&path).expect("a readable file"))
        })
        .collect();
    files.sort();
    files
}

/// Number of attempts before a measurement counts as a failure. Retries are needed because allocations by other threads
/// are counted too, for example when the test harness prints the previous test's result.
const ATTEMPTS: usize = 5;

/// Runs the decoder on the bytes. `Err` describes the failure.
fn check_with_retries(decoder: &Decoder, bytes: &[u8]) -> Result<(), String> {
    let mut tries = (1..ATTEMPTS).map(|_| check_once(decoder, bytes));
    tries.find(Result::is_ok).unwrap_or_else(|| check_once(decoder, bytes))
}

fn check_once(decoder: &Decoder, bytes: &[u8]) -> Result<(), String> {
    let region = Region::new(ALLOCATOR);
    let result = catch_unwind(AssertUnwindSafe(|| (decoder.run)(bytes)));
    let allocated = region.change().bytes_allocated;
    let allowed = decoder.fixed + decoder.per_byte * bytes.len();
    if result.is_err() {
        return Err("panicked".to_owned());
    }
    if allocated > allowed {
        return Err(format!("allocated {allocated} bytes, but the limit is {allowed}"));
    }
    Ok(())
}

/// Runs the decoder and, on failure, panics with the input so that it can be added to the corpus.
#[track_caller]
fn assert_safe(decoder: &Decoder, what: &str, bytes: &[u8]) {
    if let Err(reason) = check_with_retries(decoder, bytes) {
        let hex: String = bytes.iter().take(2048).map(|b| format!("{b:02x}")).collect();
        panic!("{}, {what}: {reason}\n{} bytes: {hex}", decoder.name, bytes.len());
    }
}

/// Boundary values for fixed-width fields and bincode varints.
const BOUNDARY_VALUES: [u64; 12] = [
    0,
    1,
    0x7F,
    0xFF,
    0xFFFF,
    0x7FFF_FFFF,
    0xFFFF_FFFF,
    0x1_0000_0000,
    1 << 40,
    i64::MAX as u64,
    u64::MAX - 1,
    u64::MAX,
];

/// Applies a few small mutations, so that the input stays almost valid.
fn mutate(rng: &mut Rng, others: &[Vec<u8>], bytes: &mut Vec<u8>) {
    for _ in 0..rng.between(1, 4) {
        let at = rng.below(bytes.len() as u64) as usize;
        let end = at + rng.below((bytes.len() - at).min(64) as u64 + 1) as usize;
        let edge = rng.pick(&BOUNDARY_VALUES).copied().unwrap_or(0);
        match rng.below(9) {
            0 => bytes.truncate(at),
            1 => drop(bytes.drain(at..end)),
            2 => {
                let again = bytes[at..end].to_vec();
                bytes.splice(at..at, again);
            }
            3 => {
                if let Some(other) = rng.pick(others) {
                    let from = rng.below(other.len() as u64 + 1) as usize;
                    bytes.truncate(at);
                    bytes.extend_from_slice(&other[from..]);
                }
            }
            4 => {
                // A bincode varint: a width marker followed by the number.
                let width = [1usize, 2, 4, 8][rng.below(4) as usize];
                let mut number = vec![250 + width.trailing_zeros() as u8];
                number.extend_from_slice(&edge.to_le_bytes()[..width]);
                let replaced = end.min(at + rng.below(9) as usize);
                bytes.splice(at..replaced, number);
            }
            5 | 6 => {
                let width = [1usize, 2, 4, 8][rng.below(4) as usize];
                for (place, byte) in bytes.iter_mut().skip(at).zip(&edge.to_le_bytes()[..width]) {
                    *place = *byte;
                }
            }
            7 => (0..rng.below(16)).for_each(|_| bytes.push(rng.below(256) as u8)),
            _ => {
                if let Some(byte) = bytes.get_mut(at) {
                    *byte ^= 1 << rng.below(8);
                }
            }
        }
    }
}

#[test]
fn decoders_never_panic_or_exceed_their_allocation_limit() {
    let _guard = SERIAL.lock().unwrap_or_else(PoisonError::into_inner);
    let runs = std::env::var("SYNCNET_DECODER_RUNS").map_or(RUNS, |runs| runs.parse().expect("a number"));
    let start = std::env::var("SYNCNET_DECODER_SEED").map_or(0, |seed| seed.parse().expect("a number"));
    for decoder in ALL {
        let valid = samples::for_decoder(decoder.name);
        for (n, bytes) in valid.iter().enumerate() {
            for end in 0..=bytes.len() {
                assert_safe(decoder, &format!("sample {n} truncated to {end} bytes"), &bytes[..end]);
            }
        }
        for seed in start..start + runs {
            let mut rng = Rng::new(seed);
            let mut bytes = if rng.chance(5) {
                let length = rng.below(300);
                (0..length).map(|_| rng.below(256) as u8).collect()
            } else {
                rng.pick(&valid).cloned().unwrap_or_default()
            };
            mutate(&mut rng, &valid, &mut bytes);
            if rng.chance(50) {
                decoders::fix_checksums(decoder.name, &mut bytes);
            }
            assert_safe(decoder, &format!("seed {seed}"), &bytes);
        }
    }
}

#[test]
fn a_huge_length_prefix_stays_within_the_allocation_limit() {
    let _guard = SERIAL.lock().unwrap_or_else(PoisonError::into_inner);
    for decoder in ALL {
        for (n, bytes) in samples::for_decoder(decoder.name).iter().enumerate() {
            for at in 0..bytes.len() {
                for claim in [0xFFFF_FFFFu64, 1 << 62] {
                    let mut bytes = bytes[..at].to_vec();
                    bytes.push(253);
                    bytes.extend_from_slice(&claim.to_le_bytes());
                    assert_safe(decoder, &format!("length {claim} at offset {at} of sample {n}"), &bytes);
                }
            }
        }
    }
}

#[test]
fn past_fuzzer_findings_do_not_regress() {
    let _guard = SERIAL.lock().unwrap_or_else(PoisonError::into_inner);
    for decoder in ALL {
        for (name, bytes) in corpus_files(decoder.name) {
            assert_safe(decoder, &name, &bytes);
        }
    }
}

#[test]
fn the_samples_are_valid_and_part_of_the_corpus() {
    let _guard = SERIAL.lock().unwrap_or_else(PoisonError::into_inner);
    let write = std::env::var_os("SYNCNET_WRITE_CORPUS").is_some();
    for decoder in ALL {
        for (n, bytes) in samples::for_decoder(decoder.name).into_iter().enumerate() {
            let file = corpus(decoder.name).join(format!("sample-{n}"));
            if write {
                fs::create_dir_all(corpus(decoder.name)).expect("a writable corpus directory");
                fs::write(&file, &bytes).expect("a writable corpus directory");
            }
            let stored = fs::read(&file).unwrap_or_default();
            assert!(stored == bytes, "{} is out of date: run with SYNCNET_WRITE_CORPUS=1", file.display());
            assert!((decoder.run)(&bytes), "{}: sample {n} is invalid", decoder.name);
        }
    }
}
