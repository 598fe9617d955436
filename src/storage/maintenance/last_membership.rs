//! The `membership` file of a data directory: a copy of the last committed membership of a cluster whose servers have
//! changed. The log is authoritative. This copy tells a server whether it has peers when its log is unusable, and how
//! strict to be with clients until it has caught up. It may lag behind the log, and survives a quarantine.
//!
//! Layout (little-endian): version u8, `auth` u8, log index u64, the membership entry's payload, and a CRC-32C.

use std::fs::{self, File};
use std::io::{self, Write};
use std::path::Path;

use super::replay::load;
use crate::consensus::members::{decode_membership, encode_membership};
use crate::model::{AuthMode, Membership};
use crate::storage::log::checkpoint::Checkpoints;
use crate::storage::log::data_directory::read_identity;
use crate::storage::log::disk::read_only::ReadOnlyDisk;
use crate::storage::log::recovery::dry_run::dry_run;
use crate::types::LogIndex;

const FILE: &str = "membership";
const VERSION: u8 = 1;
/// The modes, indexed by their number in the file.
const MODES: [AuthMode; 3] = [AuthMode::Open, AuthMode::Accounts, AuthMode::Closed];

#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct LastMembership {
    pub index: LogIndex,
    pub membership: Membership,
    /// The effective mode when the file was written.
    pub auth: AuthMode,
}

impl LastMembership {
    /// Returns `None` if the file is missing or unusable.
    pub(crate) fn read(data: &Path) -> Option<LastMembership> {
        LastMembership::decode(&fs::read(data.join(FILE)).ok()?)
    }

    /// Replaces the file atomically and durably.
    pub(crate) fn write(&self, data: &Path) -> io::Result<()> {
        let temporary = data.join(FILE).with_extension("tmp");
        let mut file = File::create(&temporary)?;
        file.write_all(&self.encode())?;
        file.sync_data()?;
        fs::rename(temporary, data.join(FILE))?;
        File::open(data)?.sync_all()
    }

    #[must_use]
    pub fn encode(&self) -> Vec<u8> {
        let mut bytes = vec![VERSION];
        bytes.extend(MODES.iter().position(|&mode| mode == self.auth).map(|number| number as u8));
        bytes.extend(self.index.0.to_le_bytes());
        bytes.extend(encode_membership(&self.membership));
        bytes.extend(crc32c::crc32c(&bytes).to_le_bytes());
        bytes
    }

    #[must_use]
    pub fn decode(bytes: &[u8]) -> Option<LastMembership> {
        let (body, _) = bytes.split_last_chunk().filter(|(body, sum)| crc32c::crc32c(body).to_le_bytes() == **sum)?;
        let [VERSION, auth, rest @ ..] = body else { return None };
        let (index, payload) = rest.split_first_chunk()?;
        let (index, auth) = (LogIndex(u64::from_le_bytes(*index)), *MODES.get(usize::from(*auth))?);
        Some(LastMembership { index, membership: decode_membership(payload)?, auth })
    }
}

/// Returns a data directory's membership without opening or changing it: from the `membership` file, or else from the
/// newest checkpoint, or else from the log, which is short if there is no checkpoint.
pub(crate) fn find_membership(data: &Path) -> Option<Membership> {
    if let Some(last) = LastMembership::read(data) {
        return Some(last.membership);
    }
    let disk = ReadOnlyDisk::new(data);
    let identity = read_identity(&disk, data).ok()??;
    let checkpoints = Checkpoints::open_read_only(disk.clone(), identity.directory).ok();
    let newest = checkpoints.as_ref().and_then(|all| load(all, all.list().last()?).ok());
    let entry = match newest {
        Some(replay) => replay.members,
        None => dry_run(&disk, identity.directory, identity.log_end, None).ok()?.groups.pop()?.1.members.pop(),
    };
    decode_membership(&entry?.payload)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::consensus::members::restored_membership;
    use crate::types::{ClusterId, DirectoryId};
    use crate::util::rng::Rng;

    #[test]
    fn round_trips_and_rejects_any_corruption() {
        let config = crate::config::parse(include_str!("../../../conf/cluster.toml"), Path::new("")).unwrap().config;
        for seed in 0..200 {
            let mut rng = Rng::new(seed);
            let membership = restored_membership(ClusterId(seed + 1), &config.servers[0], DirectoryId(7));
            let (index, auth) = (LogIndex(rng.below(u64::MAX)), MODES[rng.below(3) as usize]);
            let last = LastMembership { index, membership, auth };
            let mut bytes = last.encode();
            assert_eq!(LastMembership::decode(&bytes), Some(last), "seed {seed}");
            let at = rng.below(bytes.len() as u64) as usize;
            assert_eq!(LastMembership::decode(&bytes[..at]), None, "seed {seed}");
            bytes[at] ^= 1 << rng.below(8);
            assert_eq!(LastMembership::decode(&bytes), None, "seed {seed}");
        }
    }
}
