//! The bytes of uploads. They are computed from a seed, so the checks can compare any range with what was sent.

use syncnet::util::rng::{Rng, mix};

use super::PIECE;

/// Each block of this many bytes is unique. The size does not divide that of a page or a piece.
const BLOCK: usize = 1_000;

#[derive(Clone, Copy, Debug)]
pub struct Source {
    seed: u64,
    pub size: u64,
    /// Whether the file has changed during its upload. The new version differs in the first byte of each block.
    pub has_changed: bool,
}

impl Source {
    /// Draws a file. Most are small, so that seeds stay cheap.
    pub fn draw(rng: &mut Rng) -> Source {
        let piece = PIECE as u64;
        let size = match rng.below(100) {
            ..8 => 0,
            8..55 => rng.between(1, 5_000),
            55..70 => rng.between(5_000, 100_000),
            70..80 => rng.between(1, 2) * piece + rng.below(3) - 1,
            80..98 => rng.between(piece, 3 * piece + 5_000),
            // More than a window.
            _ => rng.between(8 * piece, 10 * piece),
        };
        Source { seed: rng.draw(), size, has_changed: false }
    }

    /// Returns a range of the current version.
    pub fn bytes(self, offset: u64, length: usize) -> Vec<u8> {
        let (start, end) = (offset as usize, (offset as usize + length).min(self.size as usize));
        let first = start / BLOCK;
        let mut bytes = Vec::with_capacity(length + 2 * BLOCK);
        for block in first..end.div_ceil(BLOCK) {
            let stamp = mix(self.seed.wrapping_add(block as u64));
            bytes.extend_from_slice(&(stamp ^ u64::from(self.has_changed)).to_le_bytes());
            bytes.extend_from_slice(&[(stamp >> 32) as u8; BLOCK - 8]);
        }
        bytes[start - first * BLOCK..end - first * BLOCK].to_vec()
    }

    /// Returns whether the client has sent each of these bytes, in either version.
    pub fn explains(self, bytes: &[u8]) -> bool {
        let length = self.size as usize;
        let (old, new) = (Source { has_changed: false, ..self }.bytes(0, length), self.bytes(0, length));
        let mut blocks = bytes.chunks(BLOCK).zip(old.chunks(BLOCK).zip(new.chunks(BLOCK)));
        bytes.len() == length && blocks.all(|(block, (old, new))| block == old || block == new)
    }
}
