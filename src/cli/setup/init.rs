//! Writes the files of a new cluster, all or nothing.
//!
//! The files are generated in a staging directory and then linked into place, the configuration last. A directory that
//! has the configuration is therefore complete. If a run is killed before that, the next one removes what it left.

use std::fs::{self, DirBuilder, File};
use std::io;
use std::os::unix::fs::{DirBuilderExt, MetadataExt};
use std::path::Path;

use jiff::Timestamp;
use rustix::fs::{FlockOperation, flock};

use super::files::{self, failed};
use super::{CONFIG_FILE, InitOptions, SECRET_FILE, SetupError, new_secret, template};
use crate::config::{self, Config};
use crate::tls::issue::{
    AUTHORITY_CERTIFICATE, AUTHORITY_KEY, BROWSER_AUTHORITY, SERVER_CERTIFICATE, SERVER_KEY, issue,
};
use crate::tls::pin::Pin;

/// The files of a cluster, in the order in which they appear.
const FILES: [&str; 7] =
    [AUTHORITY_KEY, AUTHORITY_CERTIFICATE, BROWSER_AUTHORITY, SERVER_KEY, SERVER_CERTIFICATE, SECRET_FILE, CONFIG_FILE];
const STAGING: &str = ".syncnet-init";

/// The result of [`init`].
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct NewCluster {
    /// The fingerprint of the servers' key.
    pub pin: Pin,
    /// The configuration, without its secret.
    pub config: Config,
}

/// Writes the configuration, secret and certificates of a closed TLS cluster. If the process is killed meanwhile, either
/// [`CONFIG_FILE`] exists and the directory is complete, or calling this function again succeeds.
///
/// # Errors
/// Fails if an option is invalid, one of the files exists, or writing fails. No new file is left in that case.
pub fn init(options: &InitOptions) -> Result<NewCluster, SetupError> {
    let directory = &options.directory;
    let text = template::render(options).map_err(SetupError::Invalid)?;
    let parsed = config::parse(&text, &directory.join(CONFIG_FILE));
    let config = parsed.map_err(|error| SetupError::Invalid(error.text))?.config;

    let is_new = !files::exists(directory);
    create_private_directory(directory)?;
    // The lock keeps a concurrent run from taking this run's files for leftovers.
    let lock = File::open(directory).map_err(failed("open", directory))?;
    flock(&lock, FlockOperation::LockExclusive).map_err(|error| failed("lock", directory)(error.into()))?;
    let clean_up = || remove_leftovers(directory).map_err(failed("clean up", directory));
    clean_up()?;
    let written = write(directory, &text, &config);
    let cleaned = clean_up();
    if written.is_err() && is_new {
        let _ = fs::remove_dir(directory);
    }
    let pin = written?;
    cleaned.map(|()| NewCluster { pin, config })
}

fn write(directory: &Path, text: &str, config: &Config) -> Result<Pin, SetupError> {
    if let Some(path) = FILES.iter().rev().map(|name| directory.join(name)).find(|path| files::exists(path)) {
        return Err(SetupError::Failed(format!(
            "{} already exists, so nothing was written; choose another directory with --out",
            path.display()
        )));
    }
    let staging = directory.join(STAGING);
    create_private_directory(&staging)?;
    let pin = issue(config, &staging, Timestamp::now()).map_err(SetupError::Failed)?.pin;
    for (name, content, mode) in [(SECRET_FILE, &*new_secret()?, files::PRIVATE), (CONFIG_FILE, text, files::PUBLIC)] {
        files::create(&staging.join(name), content.as_bytes(), mode)
            .map_err(failed("create", &directory.join(name)))?;
    }
    for name in FILES {
        let path = directory.join(name);
        files::link(&staging.join(name), &path).map_err(failed("create", &path))?;
    }
    Ok(pin)
}

fn create_private_directory(path: &Path) -> Result<(), SetupError> {
    DirBuilder::new().recursive(true).mode(0o700).create(path).map_err(failed("create the directory", path))
}

/// Removes the staging directory and, unless the configuration is in place, the files that were linked from it.
fn remove_leftovers(directory: &Path) -> io::Result<()> {
    let staging = directory.join(STAGING);
    if !files::exists(&staging) {
        return Ok(());
    }
    if !files::exists(&directory.join(CONFIG_FILE)) {
        let inode = |path: &Path| path.symlink_metadata().ok().map(|file| (file.dev(), file.ino()));
        for name in FILES {
            let path = directory.join(name);
            if inode(&path).is_some_and(|linked| inode(&staging.join(name)) == Some(linked)) {
                fs::remove_file(path)?;
            }
        }
    }
    fs::remove_dir_all(staging)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::tls::identity::TlsIdentity;

    fn names(directory: &Path) -> Vec<String> {
        let entries = fs::read_dir(directory).unwrap();
        let mut names: Vec<_> = entries.map(|entry| entry.unwrap().file_name().into_string().unwrap()).collect();
        names.sort();
        names
    }

    fn options(directory: &Path) -> InitOptions {
        InitOptions::new(directory.to_path_buf(), vec!["localhost".to_string()])
    }

    /// Returns a directory in the state of a run that was killed after it had linked `count` files.
    fn interrupted(count: usize) -> tempfile::TempDir {
        let directory = tempfile::tempdir().unwrap();
        let staging = directory.path().join(STAGING);
        init(&options(&staging)).unwrap();
        for name in &FILES[..count] {
            fs::hard_link(staging.join(name), directory.path().join(name)).unwrap();
        }
        directory
    }

    #[test]
    fn a_killed_run_can_be_repeated() {
        let mut expected = FILES;
        expected.sort_unstable();
        for count in 0..=FILES.len() {
            let directory = interrupted(count);
            let created = init(&options(directory.path()));
            assert_eq!(created.is_ok(), count < FILES.len(), "{count}: {created:?}");
            assert_eq!(names(directory.path()), expected, "{count}");
            let config = config::load(&directory.path().join(CONFIG_FILE)).unwrap();
            let pin = TlsIdentity::load(&config.tls.files.unwrap()).unwrap().pin;
            assert!(created.ok().is_none_or(|created| created.pin == pin));
        }
    }

    #[test]
    fn a_foreign_file_is_not_taken_for_a_leftover() {
        let directory = interrupted(2);
        let secret = directory.path().join(SECRET_FILE);
        fs::write(&secret, "mine").unwrap();
        assert!(init(&options(directory.path())).unwrap_err().to_string().contains("cluster.secret already exists"));
        assert_eq!(names(directory.path()), [SECRET_FILE]);
        assert_eq!(fs::read_to_string(secret).unwrap(), "mine");
    }

    #[test]
    fn exactly_one_of_concurrent_runs_succeeds() {
        let directory = tempfile::tempdir().unwrap();
        let pins: Vec<Pin> = std::thread::scope(|scope| {
            let runs: Vec<_> = (0..4).map(|_| scope.spawn(|| init(&options(directory.path())))).collect();
            runs.into_iter().filter_map(|run| Some(run.join().unwrap().ok()?.pin)).collect()
        });
        let config = config::load(&directory.path().join(CONFIG_FILE)).unwrap();
        assert_eq!(pins, [TlsIdentity::load(&config.tls.files.unwrap()).unwrap().pin]);
    }
}
