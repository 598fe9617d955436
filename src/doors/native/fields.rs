//! Sequential encoding of the fields of frames and records. Extensible data goes into records. From version [`RECORDS`]
//! on, each record has a length prefix so that readers can skip unknown fields. Fields that an older writer omits
//! decode as zero, empty or `None`.

use serde::{Deserialize, Serialize};

use super::RECORDS;
use crate::limits;
use crate::wire::{Error, decode_first, encode, varint};

/// The source from which missing fields are decoded.
static ZEROS: [u8; 64] = [0; 64];

/// Appends fields in the encoding of a protocol version.
pub(super) struct Writer<'a> {
    pub version: u16,
    pub out: &'a mut Vec<u8>,
}

impl Writer<'_> {
    pub fn field(&mut self, value: impl Serialize) -> &mut Self {
        encode(&value, self.out);
        self
    }

    pub fn record(&mut self, write: impl FnOnce(&mut Writer<'_>)) -> &mut Self {
        if self.version < RECORDS {
            write(self);
            return self;
        }
        let mut record = Vec::new();
        write(&mut Writer { version: self.version, out: &mut record });
        varint::push(record.len() as u64, self.out);
        self.out.extend_from_slice(&record);
        self
    }

    pub fn records<T>(&mut self, all: &[T], write: impl Fn(&T, &mut Writer<'_>)) -> &mut Self {
        varint::push(all.len() as u64, self.out);
        for one in all {
            self.record(|out| write(one, out));
        }
        self
    }
}

/// Decodes fields from the front of a buffer.
pub(super) struct Reader<'a> {
    pub version: u16,
    pub rest: &'a [u8],
}

impl<'a> Reader<'a> {
    pub fn field<T: Deserialize<'a>>(&mut self) -> Result<T, Error> {
        let is_missing = self.rest.is_empty() && self.version >= RECORDS;
        let bytes = if is_missing { &ZEROS } else { self.rest };
        let (value, used) = decode_first::<_, { 4 * limits::CLIENT_FRAME_BYTES_MAX }>(bytes, "frame")?;
        if !is_missing {
            self.rest = &self.rest[used..];
        }
        Ok(value)
    }

    pub fn record<T>(&mut self, read: impl FnOnce(&mut Reader<'a>) -> Result<T, Error>) -> Result<T, Error> {
        if self.version < RECORDS {
            return read(self);
        }
        let rest: &'a [u8] = self.field()?;
        read(&mut Reader { version: self.version, rest })
    }

    pub fn records<T>(&mut self, read: impl Fn(&mut Reader<'a>) -> Result<T, Error>) -> Result<Vec<T>, Error> {
        let count: u64 = self.field()?;
        // The count is untrusted, so do not preallocate.
        let mut all = Vec::new();
        for _ in 0..count {
            if self.rest.is_empty() {
                return Err(Error::Malformed { what: "frame", why: format!("found {} of {count} records", all.len()) });
            }
            all.push(self.record(&read)?);
        }
        Ok(all)
    }

    /// Checks for trailing bytes, which version 1 does not allow.
    pub fn end(&self) -> Result<(), Error> {
        if self.version < RECORDS && !self.rest.is_empty() {
            return Err(Error::Malformed { what: "frame", why: format!("{} trailing bytes", self.rest.len()) });
        }
        Ok(())
    }
}
