//! The last known addresses of host names, and their file. Each line has a name, the Unix time of its last successful lookup,
//! and its addresses. The file is disposable, so an invalid line is skipped.

use std::collections::BTreeMap;
use std::fs::{self, DirBuilder, File, OpenOptions};
use std::io::{self, Read, Write};
use std::net::IpAddr;
use std::os::unix::fs::{DirBuilderExt, OpenOptionsExt};
use std::path::Path;

use crate::limits;
use crate::util::address::is_host;

/// More than a full table takes.
const FILE_BYTES_MAX: u64 = 1 << 20;

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Remembered(BTreeMap<String, (u64, Vec<IpAddr>)>);

impl Remembered {
    /// Returns a name's addresses, and the Unix time in seconds at which it had them.
    pub fn get(&self, host: &str) -> Option<(&[IpAddr], u64)> {
        self.0.get(host).map(|(time, addresses)| (&addresses[..], *time))
    }

    /// Sets a name's addresses. Returns whether that is worth writing.
    pub fn insert(&mut self, host: &str, addresses: &[IpAddr], time: u64) -> bool {
        let mut addresses = addresses.to_vec();
        // Name servers rotate the order.
        addresses.sort_unstable();
        addresses.dedup();
        addresses.truncate(limits::REMEMBERED_ADDRESSES_MAX);
        let is_recent = |known: u64| known.abs_diff(time) < limits::REMEMBERED_REFRESH_INTERVAL.as_ms() / 1000;
        let is_known = self.get(host).is_some_and(|(known, at)| known == addresses && is_recent(at));
        if is_known || addresses.is_empty() || !is_host(host) {
            return false;
        }
        if self.0.len() >= limits::REMEMBERED_HOSTS_MAX && !self.0.contains_key(host) {
            let oldest = self.0.iter().min_by_key(|(_, (time, _))| *time).map(|(host, _)| host.clone());
            self.0.retain(|host, _| Some(host) != oldest.as_ref());
        }
        self.0.insert(host.to_string(), (time, addresses));
        true
    }

    /// Adds the names that are missing here, or newer in `other`. A time after `now` comes from a wrong clock, and is the oldest.
    pub fn merge(&mut self, other: &Remembered, now: u64) {
        let rank = |time: u64| (time <= now, time);
        for (host, (time, addresses)) in &other.0 {
            if self.get(host).is_none_or(|(_, known)| rank(known) < rank(*time)) {
                self.insert(host, addresses, *time);
            }
        }
    }

    pub fn parse(text: &str) -> Remembered {
        let mut table = Remembered::default();
        // A line without its end may have been cut within an address.
        for line in text.split_inclusive('\n').filter(|line| line.ends_with('\n')) {
            let mut words = line.split_ascii_whitespace();
            let (host, time) = (words.next(), words.next().and_then(|time| time.parse().ok()));
            if let (Some(host), Some(time), Ok(addresses)) = (host, time, words.map(str::parse).collect()) {
                table.insert(host, Vec::as_slice(&addresses), time);
            }
        }
        table
    }

    pub fn to_text(&self) -> String {
        let line = |(host, (time, addresses)): (_, &(u64, Vec<IpAddr>))| {
            addresses.iter().fold(format!("{host} {time}"), |line, address| format!("{line} {address}")) + "\n"
        };
        self.0.iter().map(line).collect()
    }

    /// Returns an empty table if the file is missing or unreadable.
    pub fn read(path: &Path) -> Remembered {
        let mut bytes = Vec::new();
        if path.is_file() {
            let _ = File::open(path).and_then(|file| file.take(FILE_BYTES_MAX).read_to_end(&mut bytes));
        }
        Remembered::parse(&String::from_utf8_lossy(&bytes))
    }

    /// Replaces the file atomically. It is synced, because it is needed after a power failure.
    pub fn write(&self, path: &Path, creates_directory: bool) -> io::Result<()> {
        if let Some(directory) = path.parent().filter(|_| creates_directory) {
            DirBuilder::new().recursive(true).mode(0o700).create(directory)?;
        }
        let temporary = path.with_extension(format!("{}.tmp", std::process::id()));
        let mut file = OpenOptions::new().write(true).create(true).truncate(true).mode(0o600).open(&temporary)?;
        let written = file.write_all(self.to_text().as_bytes()).and_then(|()| file.sync_data());
        written.and_then(|()| fs::rename(&temporary, path)).inspect_err(|_| drop(fs::remove_file(&temporary)))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::util::rng::Rng;

    fn random_table(rng: &mut Rng) -> Remembered {
        let mut table = Remembered::default();
        for _ in 0..rng.below(400) {
            let address = |rng: &mut Rng| match rng.below(2) {
                0 => IpAddr::from((rng.draw() as u32).to_be_bytes()),
                _ => IpAddr::from(u128::from(rng.draw()).to_le_bytes()),
            };
            let addresses: Vec<_> = (0..rng.below(4).pow(3)).map(|_| address(rng)).collect();
            table.insert(&format!("host{}.test", rng.below(1000)), &addresses, rng.draw());
        }
        table
    }

    #[test]
    fn a_table_is_bounded_and_a_cut_file_yields_only_whole_entries() {
        for seed in 0..50 {
            let mut rng = Rng::new(seed);
            let table = random_table(&mut rng);
            let text = table.to_text();
            assert!(table.0.len() <= limits::REMEMBERED_HOSTS_MAX && text.len() < FILE_BYTES_MAX as usize);
            assert_eq!(Remembered::parse(&text), table, "seed {seed}");
            let cut = Remembered::parse(&text[..rng.below(text.len() as u64 + 1) as usize]);
            assert!(cut.0.keys().all(|host| cut.get(host) == table.get(host)), "seed {seed}");
        }
    }

    #[test]
    fn an_address_from_when_the_clock_was_ahead_is_replaced() {
        let (ahead, current) = (Remembered::parse("a 900000 10.0.0.1\n"), Remembered::parse("a 100 10.0.0.2\n"));
        for (mut own, other) in [(ahead.clone(), &current), (current.clone(), &ahead)] {
            own.merge(other, 100);
            assert_eq!(own, current);
        }
    }

    #[test]
    fn invalid_lines_are_skipped() {
        let table = Remembered::parse("a 1\nb x 10.0.0.1\nc 1 10.0.0.1 no\n\u{1b} 1 10.0.0.1\nd 7 10.0.0.2 ::1\r\n");
        assert_eq!(table.to_text(), "d 7 10.0.0.2 ::1\n");
    }
}
