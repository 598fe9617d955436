//! Generates files, downloads them, and reads the copies in a data directory.

use std::collections::BTreeMap;
use std::fs;
use std::path::Path;

use syncnet::util::rng::Rng;

use super::cluster::Cluster;
use super::run::RunOutput;

/// Returns bytes in which no two pages are equal.
pub fn sample(seed: u64, size: usize) -> Vec<u8> {
    let mut rng = Rng::new(seed);
    let block: Vec<u8> = (0..4099).map(|_| rng.draw() as u8).collect();
    let mut bytes = block.repeat(size / block.len() + 1);
    bytes.truncate(size);
    bytes
}

/// Returns the files in a directory by name, without those that disappear meanwhile.
fn read_all(dir: &Path) -> BTreeMap<String, Vec<u8>> {
    let entries = fs::read_dir(dir).into_iter().flatten().flatten();
    entries.filter_map(|entry| Some((entry.file_name().into_string().ok()?, fs::read(entry.path()).ok()?))).collect()
}

/// Returns the contents of a server's `files` directory.
pub fn copies(cluster: &Cluster, id: &str) -> BTreeMap<String, Vec<u8>> {
    read_all(&cluster.path("").join(cluster.data_dir(id)).join("files"))
}

/// Returns whether a server has a complete copy of each of these files, in this order, and nothing else.
pub fn has_exactly(cluster: &Cluster, id: &str, files: &[Vec<u8>]) -> bool {
    let copies = copies(cluster, id).into_iter().map(|(name, copy)| Some((name.parse::<u64>().ok()?, copy)));
    copies.collect::<Option<BTreeMap<_, _>>>().is_some_and(|copies| {
        copies.len() == files.len() && copies.values().zip(files).all(|(copy, file)| copy.starts_with(file))
    })
}

/// Downloads the files of a room's messages after `after` from one server. Returns the new files by name.
pub fn download(
    cluster: &Cluster,
    (id, room, after): (&str, &str, u64),
    extra_args: &[&str],
) -> (RunOutput, BTreeMap<String, Vec<u8>>) {
    let dir = tempfile::tempdir().expect("a temporary directory");
    let args = [&["--download", dir.path().to_str().expect("a UTF-8 path")], extra_args].concat();
    (cluster.tail(id, room, after, &args), read_all(dir.path()))
}
