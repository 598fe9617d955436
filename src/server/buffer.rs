//! A FIFO byte buffer. It grows only as bytes arrive and never preallocates based on a length that a peer announced. It
//! frees its memory when drained, because most connections are idle most of the time. A frequently used buffer retains
//! a small allocation, since reallocating in every loop iteration would cost more than the I/O itself.

/// Default capacity that an empty buffer may retain.
const RETAINED_BYTES: u32 = 4096;
/// Number of times a buffer is drained before it starts to retain memory. A typical client logs in, subscribes and then
/// goes idle before reaching this count.
const DRAINS_BEFORE_RETAINING: u8 = 16;

/// A queue of bytes to be parsed or sent.
#[derive(Debug)]
pub struct Buffer {
    /// `None` while the buffer is empty, unless it is used frequently.
    memory: Option<Box<Memory>>,
    retained: u32,
    /// Number of times the buffer was drained, saturating at [`DRAINS_BEFORE_RETAINING`].
    drain_count: u8,
}

#[derive(Debug, Default)]
struct Memory {
    bytes: Vec<u8>,
    /// Offset of the first unconsumed byte.
    start: usize,
}

impl Default for Buffer {
    fn default() -> Buffer {
        Buffer::retaining(RETAINED_BYTES)
    }
}

impl Buffer {
    /// Creates an empty buffer that retains up to `retained` bytes of capacity when drained.
    #[must_use]
    pub fn retaining(retained: u32) -> Buffer {
        Buffer { memory: None, retained, drain_count: 0 }
    }

    /// Returns the number of unconsumed bytes.
    #[must_use]
    pub fn len(&self) -> usize {
        self.pending().len()
    }

    /// Returns whether all bytes have been consumed.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.len() == 0
    }

    /// Returns the unconsumed bytes.
    #[must_use]
    pub fn pending(&self) -> &[u8] {
        let memory = self.memory.as_ref();
        memory.and_then(|memory| memory.bytes.get(memory.start..)).unwrap_or_default()
    }

    /// Appends bytes.
    pub fn extend(&mut self, bytes: &[u8]) {
        if !bytes.is_empty() {
            self.append_target().extend_from_slice(bytes);
        }
    }

    /// Returns the underlying vector for appending. The caller must not modify its existing contents.
    pub fn append_target(&mut self) -> &mut Vec<u8> {
        let Memory { bytes, start } = &mut **self.memory.get_or_insert_default();
        // Compacting copies all unconsumed bytes. To amortize that cost, wait until half of the buffer is consumed.
        if *start > 0 && *start >= bytes.len() - *start {
            bytes.drain(..*start);
            *start = 0;
        }
        bytes
    }

    /// Removes `n` bytes from the front.
    pub fn consume(&mut self, n: usize) {
        let Some(memory) = &mut self.memory else { return };
        memory.start = (memory.start + n).min(memory.bytes.len());
        if memory.start < memory.bytes.len() {
            return;
        }
        if self.drain_count < DRAINS_BEFORE_RETAINING {
            self.drain_count += 1;
            self.memory = None;
        } else {
            memory.bytes.clear();
            memory.bytes.shrink_to(self.retained as usize);
            memory.start = 0;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn preserves_byte_order() {
        let mut buffer = Buffer::default();
        let mut out = Vec::new();
        let all: Vec<u8> = (0..=255).cycle().take(10_000).collect();
        for chunk in all.chunks(97) {
            buffer.extend(chunk);
            let n = buffer.len().min(61);
            out.extend_from_slice(&buffer.pending()[..n]);
            buffer.consume(n);
        }
        out.extend_from_slice(buffer.pending());
        assert_eq!(out, all);
    }

    #[test]
    fn drained_buffer_frees_its_memory() {
        let mut buffer = Buffer::default();
        buffer.extend(&[0; 1 << 20]);
        buffer.consume(1 << 20);
        assert!(buffer.is_empty());
        assert!(buffer.memory.is_none());
        for _ in 0..100 {
            buffer.extend(&[0; 1 << 13]);
            buffer.consume(1 << 13);
        }
        let retained = buffer.memory.map_or(0, |memory| memory.bytes.capacity());
        assert!((1..=RETAINED_BYTES as usize).contains(&retained));
    }
}
