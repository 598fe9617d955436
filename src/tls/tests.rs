//! Tests for loading, issuing and renewing certificates.

use std::fs;
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};

use jiff::Timestamp;
use rustls::pki_types::CertificateDer;
use tempfile::TempDir;

use super::identity::{Identity, Trouble};
use super::issue::issue;
use super::pem;
use crate::config::{self, Config, TlsFiles};

fn config(extra: &str) -> Config {
    let text = include_str!("../../conf/cluster.toml").to_string() + extra;
    config::parse(&text, Path::new("cluster.toml")).unwrap().config
}

fn files(folder: &Path) -> TlsFiles {
    TlsFiles { certificate: folder.join("server.crt"), key: folder.join("server.key") }
}

/// Issues certificates for a local cluster in a temporary directory, and returns it with the server's file paths.
pub(crate) fn issued() -> (TempDir, TlsFiles) {
    let folder = tempfile::tempdir().unwrap();
    issue(&config(""), folder.path(), Timestamp::now()).unwrap();
    let files = files(folder.path());
    (folder, files)
}

fn refusal(files: &TlsFiles) -> String {
    Identity::load(files).unwrap_err().to_string()
}

#[test]
fn accepts_bom_crlf_and_surrounding_text() {
    let (_folder, files) = issued();
    let pin = Identity::load(&files).unwrap().pin;
    for file in [&files.certificate, &files.key] {
        let text = fs::read_to_string(file).unwrap();
        fs::write(file, format!("\u{FEFF}Subject: the new one\r\n\r\n{}\r\n", text.replace('\n', "\r\n"))).unwrap();
    }
    assert_eq!(Identity::load(&files).unwrap().pin, pin);
}

#[test]
fn accepts_a_chain_with_the_ca_first() {
    let (folder, files) = issued();
    let pin = Identity::load(&files).unwrap().pin;
    let own = fs::read_to_string(&files.certificate).unwrap();
    fs::write(&files.certificate, fs::read_to_string(folder.path().join("ca.crt")).unwrap() + &own).unwrap();
    assert_eq!(Identity::load(&files).unwrap().pin, pin);
}

#[test]
fn errors_name_the_file_and_the_cause() {
    let (_folder, files) = issued();
    let swapped = TlsFiles { certificate: files.key.clone(), key: files.certificate.clone() };
    assert!(
        refusal(&swapped).contains("server.key: the file contains a private key")
            && refusal(&swapped).contains("swapped")
    );
    let key = fs::read_to_string(&files.key).unwrap();
    let with_key = |text: &str| {
        fs::write(&files.key, text).unwrap();
        refusal(&files)
    };
    assert!(
        with_key(&fs::read_to_string(&files.certificate).unwrap())
            .contains("server.key: the file contains a certificate")
    );
    assert!(with_key(&key.replace("PRIVATE", "ENCRYPTED PRIVATE")).contains("passphrase"));
    assert!(with_key("none").contains("server.key: the file contains no private key"));
    assert!(with_key(key.split("-----END").next().unwrap()).contains("the file is truncated"));
    let (_other, others) = issued();
    assert!(
        with_key(&fs::read_to_string(&others.key).unwrap())
            .contains("server.crt: the certificate does not match the key")
    );
    fs::write(&files.key, &key).unwrap();
    fs::set_permissions(&files.key, fs::Permissions::from_mode(0o644)).unwrap();
    assert!(refusal(&files).contains("chmod 600"));
    fs::remove_file(&files.certificate).unwrap();
    assert!(refusal(&files).contains("`syncnetctl cert` creates one"));
}

#[test]
fn reports_validity_period_problems() {
    let folder = tempfile::tempdir().unwrap();
    let made = Timestamp::from_second(1_800_000_000).unwrap();
    let issued = issue(&config(""), folder.path(), made).unwrap();
    let identity = Identity::load(&files(folder.path())).unwrap();
    let at = |days: i64| identity.trouble(Timestamp::from_second(1_800_000_000 + days * 24 * 3600).unwrap());
    assert_eq!([at(0), at(800)], [None, None]);
    assert_eq!([at(815), at(825)], [Some(Trouble::Soon(issued.until.clone())), Some(Trouble::Expired(issued.until))]);
    assert!(matches!(at(-2), Some(trouble @ Trouble::Early(_)) if trouble.is_now()));
}

#[test]
fn renewal_reuses_the_existing_keys() {
    let folder = tempfile::tempdir().unwrap();
    let config = config("\n[http]\nnames = [\"chat.example.org\", \"LOCALHOST\"]\n");
    let first = issue(&config, folder.path(), Timestamp::now()).unwrap();
    assert_eq!(first.files, ["ca.key", "ca.crt", "server.key", "server.crt"]);
    let key = rcgen::KeyPair::from_pem(&fs::read_to_string(folder.path().join("server.key")).unwrap()).unwrap();
    assert_eq!(key.algorithm(), &rcgen::PKCS_ECDSA_P256_SHA256, "other algorithms are too slow for the event loop");
    assert_eq!(first.names, ["127.0.0.1", "chat.example.org", "localhost", "::1"]);
    for (name, mode) in [("ca.key", 0o600), ("server.key", 0o600)] {
        assert_eq!(fs::metadata(folder.path().join(name)).unwrap().permissions().mode() & 0o777, mode, "{name}");
    }
    let serial = || {
        let text = fs::read(folder.path().join("server.crt")).unwrap();
        let own: CertificateDer<'_> = pem::certificates(&text).unwrap().remove(0);
        x509_parser::parse_x509_certificate(&own).unwrap().1.serial.clone()
    };
    let number = serial();
    let second = issue(&config, folder.path(), Timestamp::now()).unwrap();
    assert_eq!((second.files, second.pin), (vec!["server.crt"], first.pin));
    assert_ne!(serial(), number, "browsers reject a repeated serial number");
    assert_eq!(fs::read_dir(folder.path()).unwrap().count(), 4, "no temporary files remain");

    let moved: PathBuf = folder.path().join("ca.key");
    fs::rename(&moved, folder.path().join("away")).unwrap();
    assert!(issue(&config, folder.path(), Timestamp::now()).unwrap_err().contains("ca.key is missing"));
    let other = tempfile::tempdir().unwrap();
    issue(&config, other.path(), Timestamp::now()).unwrap();
    fs::copy(other.path().join("ca.key"), &moved).unwrap();
    assert!(issue(&config, folder.path(), Timestamp::now()).unwrap_err().contains("does not match ca.key"));
}
