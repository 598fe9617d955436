//! Loads and reloads the server's TLS certificate. The certificate is first loaded before the server starts listening.
//! A background thread reloads it on request or when its files change, and the new certificate applies to new
//! connections. An invalid or expired replacement is rejected and the current certificate stays in use.

use std::collections::BTreeSet;
use std::fs;
use std::io;
use std::os::unix::fs::MetadataExt;
use std::path::Path;
use std::thread;
use std::time::Duration;

use crossbeam_channel::{Receiver, RecvTimeoutError, Sender, bounded};
use jiff::{Timestamp, ToSpan};

use crate::config::{Config, PlainFrom, TlsConfig, TlsFiles};
use crate::model::CertificateStatus;
use crate::server::ServerError;
use crate::server::tls_settings::TlsSettings;
use crate::tls::identity::TlsIdentity;
use crate::types::ServerId;

/// Interval between checks for changed files.
const CHECK_INTERVAL: Duration = Duration::from_secs(1);

/// The state after an attempt to load the files.
#[derive(Debug)]
pub(crate) struct Reloaded {
    /// The certificate in use.
    pub identity: TlsIdentity,
    pub status: CertificateStatus,
    /// Whether the files were rejected, so that `identity` is an earlier one.
    pub is_rejected: bool,
}

/// The TLS settings for client connections, kept up to date by a background thread.
#[derive(Debug)]
pub struct Certificates {
    encryption: TlsSettings,
    http_encryption: TlsSettings,
    /// Channels for reload requests and reloaded certificates. `None` without TLS.
    watch: Option<(Sender<()>, Receiver<Reloaded>)>,
    /// The latest state, until the event loop takes it.
    status: Option<Reloaded>,
}

impl Certificates {
    /// Loads the certificate, if one is configured, checks that it is valid for `hosts`, and starts watching its files.
    pub(crate) fn load_for(config: &TlsConfig, hosts: Vec<String>) -> Result<Certificates, ServerError> {
        let Some(files) = config.files.clone() else {
            let encryption = TlsSettings { identity: None, plain: config.plain };
            return Ok(Certificates { http_encryption: encryption.clone(), encryption, watch: None, status: None });
        };
        let before = stamps(&files);
        let identity = TlsIdentity::load(&files).map_err(|error| ServerError::Misconfigured(error.to_string()))?;
        let encryption = TlsSettings { identity: Some(identity.config.clone()), plain: config.plain };
        let http_encryption = TlsSettings { identity: Some(identity.http_config.clone()), plain: config.plain };
        let (reload_sender, reload_requests) = bounded(1);
        let (identity_sender, reloaded) = bounded(1);
        log::info!("TLS enabled; certificate key fingerprint {}", identity.pin);
        let mut watcher = CertificateWatcher {
            files,
            hosts,
            identity,
            last_attempt: before,
            last: before,
            warned: None,
            is_rejected: false,
        };
        let status = Some(watcher.state(Timestamp::now()));
        thread::Builder::new()
            .name("certificates".to_owned())
            .spawn(move || {
                loop {
                    let is_requested = match reload_requests.recv_timeout(CHECK_INTERVAL) {
                        Ok(()) => true,
                        Err(RecvTimeoutError::Timeout) => false,
                        // The server has shut down.
                        Err(RecvTimeoutError::Disconnected) => return,
                    };
                    let now = Timestamp::now();
                    let was_rejected = watcher.is_rejected;
                    let has_changed =
                        watcher.check_files(is_requested, now).is_some() || watcher.is_rejected != was_rejected;
                    if has_changed && identity_sender.send(watcher.state(now)).is_err() {
                        return;
                    }
                }
            })
            .map_err(|error| ServerError::Failed(format!("cannot spawn certificate reload thread: {error}")))?;
        Ok(Certificates { encryption, http_encryption, watch: Some((reload_sender, reloaded)), status })
    }

    /// Returns the TLS settings for the next connection to the client port.
    pub fn encryption(&mut self) -> &TlsSettings {
        self.install_reloaded();
        &self.encryption
    }

    /// Returns the TLS settings for the next connection to the HTTP port.
    pub(crate) fn http_encryption(&mut self) -> &TlsSettings {
        self.install_reloaded();
        &self.http_encryption
    }

    /// Returns the state, once after each change.
    pub(crate) fn take_status(&mut self) -> Option<Reloaded> {
        self.install_reloaded();
        self.status.take()
    }

    fn install_reloaded(&mut self) {
        while let Some(state) = self.watch.as_ref().and_then(|(_, reloaded)| reloaded.try_recv().ok()) {
            self.encryption.identity = Some(state.identity.config.clone());
            self.http_encryption.identity = Some(state.identity.http_config.clone());
            self.status = Some(state);
        }
    }

    /// Sets where new plaintext connections are accepted from.
    pub(crate) fn set_plain(&mut self, plain: PlainFrom) {
        (self.encryption.plain, self.http_encryption.plain) = (plain, plain);
    }

    /// Requests an immediate reload.
    pub fn request_reload(&self) {
        if let Some((reload_sender, _)) = &self.watch {
            // A full channel means that a reload is already pending.
            let _ = reload_sender.try_send(());
        }
    }
}

/// Validates the certificate without starting a server. Returns a warning about its validity period, if any.
///
/// # Errors
/// Returns [`ServerError::Misconfigured`] if the certificate is unusable.
pub fn check(config: &TlsConfig) -> Result<Option<String>, ServerError> {
    let Some(files) = &config.files else { return Ok(None) };
    let identity = TlsIdentity::load(files).map_err(|error| ServerError::Misconfigured(error.to_string()))?;
    Ok(describe_problems(files, &identity, &[], Timestamp::now()).pop())
}

/// Like [`check`], and also warns if the certificate is not valid for the addresses of server `me`. If it is not known
/// which server this machine runs, the addresses of all servers are checked.
///
/// # Errors
/// Returns [`ServerError::Misconfigured`] if the certificate is unusable.
pub fn warnings(config: &Config, me: Option<ServerId>) -> Result<Vec<String>, ServerError> {
    let Some(files) = &config.tls.files else { return Ok(Vec::new()) };
    let identity = TlsIdentity::load(files).map_err(|error| ServerError::Misconfigured(error.to_string()))?;
    let servers = config.servers.iter().filter(|server| me.is_none_or(|me| me == server.id));
    let hosts: BTreeSet<String> = servers.flat_map(|server| server.certificate_hosts()).collect();
    Ok(describe_problems(files, &identity, &Vec::from_iter(hosts), Timestamp::now()))
}

fn describe_problems(files: &TlsFiles, identity: &TlsIdentity, hosts: &[String], now: Timestamp) -> Vec<String> {
    let mismatches = identity.uncovered(hosts).into_iter().map(|host| {
        format!(
            "the certificate is not valid for {host}, so clients that connect to that address will reject it unless \
             they pin its key; reissue it, for example with `syncnetctl cert`"
        )
    });
    let problems = identity.validity_problem(now).map(|problem| problem.to_string()).into_iter().chain(mismatches);
    problems.map(|problem| format!("{}: {problem}", files.certificate.display())).collect()
}

/// Inode, size and modification time of a file, used to detect that it was written or replaced.
type FileStamp = Option<(u64, u64, i64, i64)>;

fn stamps(files: &TlsFiles) -> [FileStamp; 2] {
    let stamp = |path: &Path| -> io::Result<_> {
        let data = fs::metadata(path)?;
        Ok((data.ino(), data.size(), data.mtime(), data.mtime_nsec()))
    };
    [&files.certificate, &files.key].map(|path| stamp(path).ok())
}

/// State of the reload thread.
struct CertificateWatcher {
    files: TlsFiles,
    /// The hosts at which clients reach this server.
    hosts: Vec<String>,
    /// The certificate in use.
    identity: TlsIdentity,
    /// File stamps at the last load attempt, successful or not.
    last_attempt: [FileStamp; 2],
    /// File stamps at the last check.
    last: [FileStamp; 2],
    /// The warnings that were logged last, and when. They are repeated daily.
    warned: Option<(Vec<String>, Timestamp)>,
    is_rejected: bool,
}

impl CertificateWatcher {
    fn state(&self, now: Timestamp) -> Reloaded {
        Reloaded {
            identity: self.identity.clone(),
            status: self.identity.status(&self.hosts, now),
            is_rejected: self.is_rejected,
        }
    }

    /// Checks the files once and returns the new identity, if any. After a change, waits until the files are unchanged
    /// for two consecutive checks, because the certificate and the key are not replaced at the same instant.
    fn check_files(&mut self, is_requested: bool, now: Timestamp) -> Option<TlsIdentity> {
        let stamps = stamps(&self.files);
        let is_settled = std::mem::replace(&mut self.last, stamps) == stamps;
        let reloaded = if is_requested || (stamps != self.last_attempt && is_settled) {
            self.last_attempt = stamps;
            let identity = self.read(now);
            self.is_rejected = identity.is_none();
            identity
        } else {
            None
        };
        let problems = describe_problems(&self.files, &self.identity, &self.hosts, now);
        let is_recent = |at: Timestamp| now < at.saturating_add(24.hours()).unwrap_or(at);
        if !self.warned.as_ref().is_some_and(|(logged, at)| *logged == problems && is_recent(*at)) {
            problems.iter().for_each(|problem| log::warn!("{problem}"));
            self.warned = Some((problems, now));
        }
        reloaded
    }

    fn read(&mut self, now: Timestamp) -> Option<TlsIdentity> {
        let file = self.files.certificate.display();
        let identity = match TlsIdentity::load(&self.files) {
            Ok(identity) => identity,
            Err(error) => {
                log::error!("{error}; keeping the current certificate");
                return None;
            }
        };
        if let Some(problem) = identity.validity_problem(now).filter(|problem| problem.is_invalid()) {
            log::error!("{file}: {problem}; keeping the current certificate");
            return None;
        }
        log::info!("reloaded {file} for new connections; key fingerprint {}", identity.pin);
        self.warned = None;
        self.identity = identity.clone();
        Some(identity)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::tls::tests::issued;

    #[test]
    fn loads_renewed_certificate_and_rejects_invalid_one() {
        let (_dir, files) = issued();
        let (_other, others) = issued();
        let now = Timestamp::now();
        let identity = TlsIdentity::load(&files).unwrap();
        let first = identity.pin;
        let at_start = stamps(&files);
        let mut watcher = CertificateWatcher {
            files,
            hosts: Vec::new(),
            identity,
            last_attempt: at_start,
            last: at_start,
            warned: None,
            is_rejected: false,
        };
        let pins = |watcher: &mut CertificateWatcher| {
            let mut check_once = |is_requested| watcher.check_files(is_requested, now).map(|identity| identity.pin);
            [check_once(false), check_once(false), check_once(false)]
        };
        assert_eq!(pins(&mut watcher), [None; 3]);

        // Between the two copies, the certificate does not match the key.
        fs::copy(&others.certificate, &watcher.files.certificate).unwrap();
        assert!(watcher.check_files(false, now).is_none());
        fs::copy(&others.key, &watcher.files.key).unwrap();
        let second = TlsIdentity::load(&others).unwrap().pin;
        assert_eq!(pins(&mut watcher), [None, Some(second), None]);

        fs::write(&watcher.files.certificate, "nonsense").unwrap();
        assert_eq!(pins(&mut watcher), [None; 3]);
        assert!(watcher.check_files(true, now).is_none() && watcher.identity.pin == second && second != first);
        fs::copy(&others.certificate, &watcher.files.certificate).unwrap();
        assert!(watcher.check_files(true, now).is_some(), "a requested reload is immediate");
    }
}
