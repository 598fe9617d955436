//! Tests for loading, issuing and renewing certificates.

use std::fs;
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};

use jiff::Timestamp;
use rustls::pki_types::CertificateDer;
use tempfile::TempDir;

use super::identity::{TlsIdentity, ValidityProblem};
use super::issue::issue;
use super::pem;
use super::trust::TlsMode;
use crate::config::{self, Config, TlsFiles};

fn config(extra: &str) -> Config {
    let text = include_str!("../../conf/cluster.toml").to_string() + extra;
    config::parse(&text, Path::new("cluster.toml")).unwrap().config
}

fn files(dir: &Path) -> TlsFiles {
    TlsFiles { certificate: dir.join("server.crt"), key: dir.join("server.key") }
}

/// Issues certificates for a local cluster in a temporary directory, and returns it with the server's file paths.
pub(crate) fn issued() -> (TempDir, TlsFiles) {
    let dir = tempfile::tempdir().unwrap();
    issue(&config(""), dir.path(), Timestamp::now()).unwrap();
    let files = files(dir.path());
    (dir, files)
}

fn load_error(files: &TlsFiles) -> String {
    TlsIdentity::load(files).unwrap_err().to_string()
}

#[test]
fn accepts_bom_crlf_and_surrounding_text() {
    let (_dir, files) = issued();
    let pin = TlsIdentity::load(&files).unwrap().pin;
    for file in [&files.certificate, &files.key] {
        let text = fs::read_to_string(file).unwrap();
        fs::write(file, format!("\u{FEFF}Subject: the new one\r\n\r\n{}\r\n", text.replace('\n', "\r\n"))).unwrap();
    }
    assert_eq!(TlsIdentity::load(&files).unwrap().pin, pin);
}

#[test]
fn accepts_a_chain_with_the_ca_first() {
    let (dir, files) = issued();
    let pin = TlsIdentity::load(&files).unwrap().pin;
    let leaf = fs::read_to_string(&files.certificate).unwrap();
    fs::write(&files.certificate, fs::read_to_string(dir.path().join("ca.crt")).unwrap() + &leaf).unwrap();
    assert_eq!(TlsMode::from_certificate(&files.certificate), Ok(TlsMode::Key(pin)));
    assert_eq!(TlsIdentity::load(&files).unwrap().pin, pin);
}

#[test]
fn new_users_pin_the_key_unless_another_ca_issued_the_certificate() {
    let (_dir, files) = issued();
    let identity = TlsIdentity::load(&files).unwrap();
    assert_eq!(identity.client_tls(), TlsMode::Key(identity.pin));

    let key = rcgen::KeyPair::from_pem(&fs::read_to_string(&files.key).unwrap()).unwrap();
    let leaf = rcgen::CertificateParams::new(["chat.example.org".to_string()]).unwrap();
    fs::write(&files.certificate, leaf.self_signed(&key).unwrap().pem()).unwrap();
    assert_eq!(TlsIdentity::load(&files).unwrap().client_tls(), TlsMode::Key(identity.pin));

    let mut authority = rcgen::CertificateParams::default();
    authority.distinguished_name.push(rcgen::DnType::CommonName, "Public CA");
    let authority = rcgen::Issuer::new(authority, rcgen::KeyPair::generate().unwrap());
    fs::write(&files.certificate, leaf.signed_by(&key, &authority).unwrap().pem()).unwrap();
    assert_eq!(TlsIdentity::load(&files).unwrap().client_tls(), TlsMode::System);
}

#[test]
fn errors_name_the_file_and_the_cause() {
    let (_dir, files) = issued();
    let swapped = TlsFiles { certificate: files.key.clone(), key: files.certificate.clone() };
    assert!(
        load_error(&swapped).contains("server.key: the file contains a private key")
            && load_error(&swapped).contains("swapped")
    );
    let key = fs::read_to_string(&files.key).unwrap();
    let with_key = |text: &str| {
        fs::write(&files.key, text).unwrap();
        load_error(&files)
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
    assert!(load_error(&files).contains("chmod 600"));
    fs::remove_file(&files.certificate).unwrap();
    assert!(load_error(&files).contains("`syncnetctl cert` creates one"));
}

#[test]
fn reports_validity_period_problems() {
    let dir = tempfile::tempdir().unwrap();
    let issued_at = Timestamp::from_second(1_800_000_000).unwrap();
    let issued = issue(&config(""), dir.path(), issued_at).unwrap();
    let identity = TlsIdentity::load(&files(dir.path())).unwrap();
    let at = |days: i64| identity.validity_problem(Timestamp::from_second(1_800_000_000 + days * 24 * 3600).unwrap());
    assert_eq!([at(0), at(794)], [None, None]);
    assert_eq!(
        [at(795), at(825)],
        [Some(ValidityProblem::Soon(issued.until.clone())), Some(ValidityProblem::Expired(issued.until))]
    );
    assert!(matches!(at(-2), Some(problem @ ValidityProblem::Early(_)) if problem.is_invalid()));
}

#[test]
fn renewal_reuses_the_existing_keys() {
    let dir = tempfile::tempdir().unwrap();
    let config = config("\n[http]\nnames = [\"chat.example.org\", \"LOCALHOST\"]\n");
    let first = issue(&config, dir.path(), Timestamp::now()).unwrap();
    assert_eq!(first.files, ["ca.key", "ca.crt", "server.key", "server.crt", "browser-ca.crt"]);
    let key = rcgen::KeyPair::from_pem(&fs::read_to_string(dir.path().join("server.key")).unwrap()).unwrap();
    assert_eq!(key.algorithm(), &rcgen::PKCS_ECDSA_P256_SHA256, "other algorithms are too slow for the event loop");
    assert_eq!(first.names, ["127.0.0.1", "chat.example.org", "localhost", "::1"]);
    for (name, mode) in [("ca.key", 0o600), ("server.key", 0o600)] {
        assert_eq!(fs::metadata(dir.path().join(name)).unwrap().permissions().mode() & 0o777, mode, "{name}");
    }
    let serial = || {
        let text = fs::read(dir.path().join("server.crt")).unwrap();
        let leaf: CertificateDer<'_> = pem::certificates(&text).unwrap().remove(0);
        x509_parser::parse_x509_certificate(&leaf).unwrap().1.serial.clone()
    };
    let number = serial();
    let second = issue(&config, dir.path(), Timestamp::now()).unwrap();
    assert_eq!((second.files, second.pin), (vec!["server.crt"], first.pin));
    assert_ne!(serial(), number, "browsers reject a repeated serial number");
    assert_eq!(fs::read_dir(dir.path()).unwrap().count(), 5, "no temporary files remain");

    let moved: PathBuf = dir.path().join("ca.key");
    fs::rename(&moved, dir.path().join("away")).unwrap();
    assert!(issue(&config, dir.path(), Timestamp::now()).unwrap_err().contains("ca.key is missing"));
    let other = tempfile::tempdir().unwrap();
    issue(&config, other.path(), Timestamp::now()).unwrap();
    fs::copy(other.path().join("ca.key"), &moved).unwrap();
    assert!(issue(&config, dir.path(), Timestamp::now()).unwrap_err().contains("does not match ca.key"));
}
