//! Loads and reloads the server's TLS certificate. It is loaded before the server starts listening. A background thread
//! reloads it on request or when its files change, and the new certificate applies to new connections. An invalid or
//! expired replacement is rejected and the current certificate stays in use.

use std::fs;
use std::io;
use std::os::unix::fs::MetadataExt;
use std::path::Path;
use std::thread;
use std::time::Duration;

use crossbeam_channel::{Receiver, RecvTimeoutError, Sender, bounded};
use jiff::{Timestamp, ToSpan};

use super::Failure;
use super::stream::Encryption;
use crate::config::{TlsConfig, TlsFiles};
use crate::tls::identity::Identity;

/// Interval between checks for changed files.
const AGAIN: Duration = Duration::from_secs(1);

/// The TLS settings for client connections, kept up to date by a background thread.
#[derive(Debug)]
pub struct Certificates {
    encryption: Encryption,
    /// Channels for reload requests and reloaded certificates. `None` without TLS.
    watch: Option<(Sender<()>, Receiver<Identity>)>,
}

impl Certificates {
    /// Loads the certificate, if one is configured, and starts watching its files.
    ///
    /// # Errors
    /// Returns [`Failure::Misconfigured`] if the certificate is unusable.
    pub fn load(config: &TlsConfig) -> Result<Certificates, Failure> {
        let Some(files) = config.files.clone() else {
            return Ok(Certificates { encryption: Encryption { identity: None, plain: config.plain }, watch: None });
        };
        let before = stamps(&files);
        let identity = Identity::load(&files).map_err(|error| Failure::Misconfigured(error.to_string()))?;
        let encryption = Encryption { identity: Some(identity.config.clone()), plain: config.plain };
        let (wishes, asked) = bounded(1);
        let (news, renewed) = bounded(1);
        log::info!("TLS enabled; certificate key fingerprint {}", identity.pin);
        let mut watched = Watched { files, identity, tried: before, last: before, warned: None };
        thread::Builder::new()
            .name("certificates".to_owned())
            .spawn(move || {
                loop {
                    let is_asked = match asked.recv_timeout(AGAIN) {
                        Ok(()) => true,
                        Err(RecvTimeoutError::Timeout) => false,
                        // The server has shut down.
                        Err(RecvTimeoutError::Disconnected) => return,
                    };
                    if let Some(identity) = watched.look(is_asked, Timestamp::now())
                        && news.send(identity).is_err()
                    {
                        return;
                    }
                }
            })
            .map_err(|error| Failure::Failed(format!("cannot spawn certificate reload thread: {error}")))?;
        Ok(Certificates { encryption, watch: Some((wishes, renewed)) })
    }

    /// Returns the TLS settings for the next client connection.
    pub fn encryption(&mut self) -> &Encryption {
        while let Some(identity) = self.watch.as_ref().and_then(|(_, renewed)| renewed.try_recv().ok()) {
            self.encryption.identity = Some(identity.config);
        }
        &self.encryption
    }

    /// Requests an immediate reload.
    pub fn look(&self) {
        if let Some((wishes, _)) = &self.watch {
            // A full channel means that a reload is already pending.
            let _ = wishes.try_send(());
        }
    }
}

/// Validates the certificate without starting a server. Returns a warning about its validity period, if any.
///
/// # Errors
/// Returns [`Failure::Misconfigured`] if the certificate is unusable.
pub fn check(config: &TlsConfig) -> Result<Option<String>, Failure> {
    let Some(files) = &config.files else { return Ok(None) };
    let identity = Identity::load(files).map_err(|error| Failure::Misconfigured(error.to_string()))?;
    let trouble = identity.trouble(Timestamp::now());
    Ok(trouble.map(|trouble| format!("{}: {trouble}", files.certificate.display())))
}

/// Inode, size and modification time of a file, used to detect that it was written or replaced.
type Stamp = Option<(u64, u64, i64, i64)>;

fn stamps(files: &TlsFiles) -> [Stamp; 2] {
    let stamp = |path: &Path| -> io::Result<_> {
        let data = fs::metadata(path)?;
        Ok((data.ino(), data.size(), data.mtime(), data.mtime_nsec()))
    };
    [&files.certificate, &files.key].map(|path| stamp(path).ok())
}

/// State of the reload thread.
struct Watched {
    files: TlsFiles,
    /// The certificate in use.
    identity: Identity,
    /// File stamps at the last load attempt, successful or not.
    tried: [Stamp; 2],
    /// File stamps at the last check.
    last: [Stamp; 2],
    /// When the last expiry warning was logged.
    warned: Option<Timestamp>,
}

impl Watched {
    /// Checks the files once and returns the new identity, if any. Changed files are loaded only when they are the same
    /// in two consecutive checks, because the certificate and key are replaced one after the other.
    fn look(&mut self, is_asked: bool, now: Timestamp) -> Option<Identity> {
        let stamps = stamps(&self.files);
        let is_settled = std::mem::replace(&mut self.last, stamps) == stamps;
        let renewed = if is_asked || (stamps != self.tried && is_settled) {
            self.tried = stamps;
            self.read(now)
        } else {
            None
        };
        let is_told = self.warned.is_some_and(|at| now < at.saturating_add(24.hours()).unwrap_or(at));
        if let Some(trouble) = self.identity.trouble(now).filter(|_| !is_told) {
            log::warn!("{}: {trouble}", self.files.certificate.display());
            self.warned = Some(now);
        }
        renewed
    }

    fn read(&mut self, now: Timestamp) -> Option<Identity> {
        let file = self.files.certificate.display();
        let identity = match Identity::load(&self.files) {
            Ok(identity) => identity,
            Err(error) => {
                log::error!("{error}; keeping the current certificate");
                return None;
            }
        };
        if let Some(trouble) = identity.trouble(now).filter(|trouble| trouble.is_now()) {
            log::error!("{file}: {trouble}; keeping the current certificate");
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
        let (_folder, files) = issued();
        let (_other, others) = issued();
        let now = Timestamp::now();
        let identity = Identity::load(&files).unwrap();
        let first = identity.pin;
        let at_start = stamps(&files);
        let mut watched = Watched { files, identity, tried: at_start, last: at_start, warned: None };
        let pins = |watched: &mut Watched| {
            let mut look = |is_asked| watched.look(is_asked, now).map(|identity| identity.pin);
            [look(false), look(false), look(false)]
        };
        assert_eq!(pins(&mut watched), [None; 3]);

        // Between the two copies, the certificate does not match the key.
        fs::copy(&others.certificate, &watched.files.certificate).unwrap();
        assert!(watched.look(false, now).is_none());
        fs::copy(&others.key, &watched.files.key).unwrap();
        let second = Identity::load(&others).unwrap().pin;
        assert_eq!(pins(&mut watched), [None, Some(second), None]);

        fs::write(&watched.files.certificate, "nonsense").unwrap();
        assert_eq!(pins(&mut watched), [None; 3]);
        assert!(watched.look(true, now).is_none() && watched.identity.pin == second && second != first);
        fs::copy(&others.certificate, &watched.files.certificate).unwrap();
        assert!(watched.look(true, now).is_some(), "a requested reload is immediate");
    }
}
