//! Creates a private certificate authority (CA) and a server certificate, for networks without a public CA. All servers
//! of a cluster share the certificate, and its host names are taken from the cluster configuration. Calling [`issue`]
//! again renews the certificate.

use std::fs::{self, DirBuilder, OpenOptions};
use std::io::{self, ErrorKind, Write};
use std::net::IpAddr;
use std::os::unix::fs::{DirBuilderExt, OpenOptionsExt};
use std::path::{Path, PathBuf};

use jiff::Timestamp;
use rcgen::{
    BasicConstraints, CertificateParams, DistinguishedName, DnType, ExtendedKeyUsagePurpose, IsCa, Issuer, KeyPair,
    KeyUsagePurpose, PKCS_ECDSA_P256_SHA256, PublicKeyData, SerialNumber,
};
use rustls::pki_types::CertificateDer;
use time::{Duration, OffsetDateTime};
use x509_parser::extensions::GeneralName;

use super::browser_ca;
use super::certificate::{AUTHORITY_NAME, announcement, validity};
use super::identity::format_date;
use super::pin::Pin;
use crate::config::{Config, PublicUrl};

released_paths!(tls::issue);

/// Certificates are backdated by this much to tolerate clock skew.
const BACKDATE: Duration = Duration::hours(24);
/// The longest validity that browsers accept for a server certificate, regardless of the issuer.
const SERVER_VALIDITY: Duration = Duration::days(825);
/// The validity period of the CA. It is long because replacing the CA means updating every client.
const AUTHORITY_VALIDITY: Duration = Duration::days(20 * 365);

/// File names within the output directory.
pub const AUTHORITY_CERTIFICATE: &str = "ca.crt";
pub const AUTHORITY_KEY: &str = "ca.key";
pub const SERVER_CERTIFICATE: &str = "server.crt";
pub const SERVER_KEY: &str = "server.key";
pub(crate) const BROWSER_AUTHORITY: &str = "browser-ca.crt";
/// The key that is going to replace [`SERVER_KEY`]. It is not copied to the servers.
pub(crate) const NEXT_KEY: &str = "next.key";

/// The result of [`issue`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct IssuedCertificate {
    pub folder: PathBuf,
    /// The names of the files that were written. Existing files that were reused are not listed.
    pub files: Vec<&'static str>,
    /// The host names and addresses that the server certificate covers.
    pub names: Vec<String>,
    /// The date on which the certificate expires.
    pub until: String,
    /// The fingerprint of the server key, which does not change on renewal.
    pub pin: Pin,
}

impl IssuedCertificate {
    /// Returns a summary with installation instructions.
    #[must_use]
    pub fn text(&self) -> String {
        let IssuedCertificate { folder: dir, files, names, until, pin } = self;
        let (dir, files, names) = (dir.display(), files.join(", "), names.join(", "));
        let mut summary = format!("{dir}: {files}\nThe certificate is valid until {until} for {names}.\n\n");
        if self.files.contains(&BROWSER_AUTHORITY) {
            summary += "Browsers and phones import browser-ca.crt, which is valid only for these names.\n\n";
        }
        if !self.files.contains(&AUTHORITY_KEY) && self.files.contains(&SERVER_KEY) {
            return summary
                + &format!(
                    "The server key is new. Copy both server.crt and server.key to every server, replacing the old \
                     ones.\nThey take effect within seconds, without a restart. The new pin is {pin}\n"
                );
        }
        if !self.files.contains(&AUTHORITY_KEY) {
            return summary
                + "Copy server.crt to every server, replacing the old one. It takes effect within seconds, \
                     without a restart.\n";
        }
        summary
            + &format!(
                "On every server, put server.crt and server.key next to cluster.toml and add:\n\n\
             \x20 [tls]\n  certificate_file = \"server.crt\"\n  key_file = \"server.key\"\n\n\
             For the terminal client, use --tls ca.crt, SYNCNET_TLS=ca.crt, or tls = \"ca.crt\" in client.toml.\n\
             Alternatively, a client can pin the server key: --tls {pin}\n\n\
             Keep ca.key off the servers: anyone who has it can impersonate a server. \
             To renew, rerun this command with ca.key in place.\n"
            )
    }

    /// Returns the summary as JSON.
    #[must_use]
    pub fn json(&self) -> String {
        let IssuedCertificate { folder: dir, files, names, until, pin } = self;
        let dir = dir.display().to_string();
        serde_json::json!({"folder": dir, "new": files, "names": names, "valid_until": until, "pin": pin.to_string()})
            .to_string()
    }
}

/// Creates any missing files in `dir` and issues a new server certificate. Existing keys are never replaced.
///
/// # Errors
/// Returns a message that describes the failure and how to fix it.
pub fn issue(config: &Config, dir: &Path, now: Timestamp) -> Result<IssuedCertificate, String> {
    let now = OffsetDateTime::from_unix_timestamp(now.as_second())
        .map_err(|error| format!("invalid system time: {error}"))?;
    DirBuilder::new().recursive(true).mode(0o700).create(dir).map_err(|e| format!("{}: {e}", dir.display()))?;
    let mut files = Vec::new();
    let (authority, authority_until, authority_der) = authority(&config.name, dir, now, &mut files)?;
    let key = match read(dir, SERVER_KEY)? {
        Some(text) => stored_key(dir, SERVER_KEY, &text)?,
        None => new_key(dir, SERVER_KEY, &mut files)?,
    };
    let names = names(config);
    let to_error = |error: rcgen::Error| format!("cannot create a certificate for {}: {error}", names.join(", "));
    let mut server = CertificateParams::new(names.clone()).map_err(to_error)?;
    server.distinguished_name.push(DnType::CommonName, "SyncNet server");
    server.distinguished_name.push(DnType::OrganizationName, config.name.as_str());
    if let Some(next) = next_key_pin(dir)? {
        server.distinguished_name.push(DnType::OrganizationalUnitName, announcement(next));
    }
    server.key_usages = vec![KeyUsagePurpose::DigitalSignature];
    server.extended_key_usages = vec![ExtendedKeyUsagePurpose::ServerAuth];
    server.use_authority_key_identifier_extension = true;
    server.not_before = now - BACKDATE;
    server.not_after = (server.not_before + SERVER_VALIDITY).min(authority_until);
    server.serial_number = Some(serial()?);
    let certificate = server.signed_by(&key, &authority).map_err(to_error)?;
    write(dir, SERVER_CERTIFICATE, &certificate.pem(), 0o644, &mut files)?;
    let imported = browser_authority(dir).filter(|it| Pin::of(it) == Pin::of(&authority_der));
    if imported.is_none_or(|imported| !names.iter().all(|name| browser_ca::permits(&imported, name))) {
        let mut params = authority_params(subject_of(&authority_der), now, authority_until)?;
        browser_ca::constrain(&mut params, &names);
        let constrained = params.self_signed(authority.key()).map_err(to_error)?;
        write(dir, BROWSER_AUTHORITY, &constrained.pem(), 0o644, &mut files)?;
    }
    let until = format_date(server.not_after.unix_timestamp());
    Ok(IssuedCertificate {
        folder: dir.to_path_buf(),
        files,
        names,
        until,
        pin: Pin::of_key(&key.subject_public_key_info()),
    })
}

/// Creates the next server key, unless it exists. [`issue`] then announces it in the certificate.
pub(crate) fn create_next_key(dir: &Path) -> Result<(), String> {
    if next_key_pin(dir)?.is_none() {
        new_key(dir, NEXT_KEY, &mut Vec::new())?;
    }
    Ok(())
}

pub(crate) fn next_key_pin(dir: &Path) -> Result<Option<Pin>, String> {
    let key = read(dir, NEXT_KEY)?.map(|text| stored_key(dir, NEXT_KEY, &text)).transpose()?;
    Ok(key.map(|key| Pin::of_key(&key.subject_public_key_info())))
}

fn browser_authority(dir: &Path) -> Option<CertificateDer<'static>> {
    super::pem::certificates(read(dir, BROWSER_AUTHORITY).ok()??.as_bytes()).ok()?.pop()
}

/// Returns the names of the configuration that the CA certificate for browsers in `dir` rejects, if there is one.
pub(crate) fn names_needing_import(config: &Config, dir: &Path) -> Vec<String> {
    let Some(imported) = browser_authority(dir) else { return Vec::new() };
    names(config).into_iter().filter(|name| !browser_ca::permits(&imported, name)).collect()
}

fn subject_of(certificate: &CertificateDer<'_>) -> DistinguishedName {
    let mut subject = DistinguishedName::new();
    let parsed = x509_parser::parse_x509_certificate(certificate);
    for attribute in parsed.iter().flat_map(|(_, parsed)| parsed.subject().iter_attributes()) {
        let oid: Vec<u64> = attribute.attr_type().iter().into_iter().flatten().collect();
        subject.push(DnType::from_oid(&oid), attribute.as_str().unwrap_or_default());
    }
    subject
}

fn authority_params(
    subject: DistinguishedName,
    now: OffsetDateTime,
    until: OffsetDateTime,
) -> Result<CertificateParams, String> {
    let mut params = CertificateParams::default();
    params.distinguished_name = subject;
    params.is_ca = IsCa::Ca(BasicConstraints::Constrained(0));
    params.key_usages = vec![KeyUsagePurpose::KeyCertSign, KeyUsagePurpose::CrlSign];
    (params.not_before, params.not_after) = (now - BACKDATE, until);
    params.serial_number = Some(serial()?);
    Ok(params)
}

/// Returns every name and address that clients may use to reach the servers.
fn names(config: &Config) -> Vec<String> {
    let is_address = |name: &&String| name.parse::<IpAddr>().is_ok_and(|ip| !ip.is_unspecified());
    let hosts = config.servers.iter().map(|server| &server.host);
    let listens = config.servers.iter().filter_map(|server| server.listen.as_ref()).filter(is_address);
    let mut names: Vec<String> = Vec::new();
    let public = config.servers.iter().flat_map(|server| server.public.hosts());
    let public = public.chain(config.http.public_url.as_ref().map(PublicUrl::host));
    let configured = hosts.chain(listens).chain(&config.http.names).map(String::as_str);
    for name in configured.chain(public).chain(["localhost", "127.0.0.1", "::1"]) {
        if !names.iter().any(|known| known.eq_ignore_ascii_case(name)) {
            names.push(name.to_string());
        }
    }
    names
}

/// Returns the host names and addresses of the server certificate in `dir`, if there is a readable one.
pub(crate) fn issued_names(dir: &Path) -> Option<Vec<String>> {
    let certificates = super::pem::certificates(read(dir, SERVER_CERTIFICATE).ok()??.as_bytes()).ok()?;
    let (_, certificate) = x509_parser::parse_x509_certificate(certificates.first()?).ok()?;
    let name = |name: &GeneralName<'_>| match *name {
        GeneralName::DNSName(name) => Some(name.to_string()),
        GeneralName::IPAddress(bytes) => {
            let address = <[u8; 4]>::try_from(bytes).map(IpAddr::from);
            Some(address.or_else(|_| <[u8; 16]>::try_from(bytes).map(IpAddr::from)).ok()?.to_string())
        }
        _ => None,
    };
    Some(certificate.subject_alternative_name().ok()??.value.general_names.iter().filter_map(name).collect())
}

/// Loads or creates the CA, and returns it with its expiry time and its certificate.
fn authority(
    cluster: &str,
    dir: &Path,
    now: OffsetDateTime,
    files: &mut Vec<&'static str>,
) -> Result<(Issuer<'static, KeyPair>, OffsetDateTime, CertificateDer<'static>), String> {
    let path = |name: &str| dir.join(name).display().to_string();
    let (certificate, key) = match (read(dir, AUTHORITY_CERTIFICATE)?, read(dir, AUTHORITY_KEY)?) {
        (None, None) => {
            let key = new_key(dir, AUTHORITY_KEY, files)?;
            let mut subject = DistinguishedName::new();
            subject.push(DnType::CommonName, AUTHORITY_NAME);
            subject.push(DnType::OrganizationName, cluster);
            let params = authority_params(subject, now, now + AUTHORITY_VALIDITY)?;
            let made =
                params.self_signed(&key).map_err(|error| format!("cannot create the CA certificate: {error}"))?;
            write(dir, AUTHORITY_CERTIFICATE, &made.pem(), 0o644, files)?;
            (made.pem(), key)
        }
        (Some(certificate), Some(key)) => (certificate, stored_key(dir, AUTHORITY_KEY, &key)?),
        (Some(_), None) => {
            return Err(format!(
                "{} is missing and is needed to sign certificates: restore it, or create a new CA in \
                     another directory",
                path(AUTHORITY_KEY)
            ));
        }
        (None, Some(_)) => return Err(format!("{} is missing: restore it", path(AUTHORITY_CERTIFICATE))),
    };
    let to_error = |text: &str| format!("{}: {text}", path(AUTHORITY_CERTIFICATE));
    let parsed = super::pem::certificates(certificate.as_bytes()).map_err(|error| to_error(&error))?;
    let ca_certificate = parsed.first().ok_or_else(|| to_error("the file contains no certificate"))?;
    if Pin::of(ca_certificate) != Some(Pin::of_key(&key.subject_public_key_info())) {
        return Err(to_error("the certificate does not match ca.key; restore the matching certificate"));
    }
    let until = validity(ca_certificate).and_then(|(_, until)| OffsetDateTime::from_unix_timestamp(until).ok());
    let until = until.ok_or_else(|| to_error("cannot parse the validity period"))?;
    if until <= now {
        return Err(to_error(
            "the CA has expired; create a new one in another directory and give clients the new ca.crt",
        ));
    }
    let issuer = Issuer::from_ca_cert_der(ca_certificate, key).map_err(|error| to_error(&error.to_string()))?;
    Ok((issuer, until, ca_certificate.clone()))
}

/// Returns a random serial number. Browsers reject two certificates from one CA with the same serial.
fn serial() -> Result<SerialNumber, String> {
    let mut bytes = [0; 16];
    getrandom::fill(&mut bytes).map_err(|error| format!("cannot generate random bytes: {error}"))?;
    // Make the serial number positive and nonzero.
    bytes[0] = bytes[0] & 0x7F | 0x40;
    Ok(SerialNumber::from_slice(&bytes))
}

fn new_key(dir: &Path, name: &'static str, files: &mut Vec<&'static str>) -> Result<KeyPair, String> {
    // Use P-256, because the server signs with this key for every connection. The default, P-384, is 40 times slower.
    let key =
        KeyPair::generate_for(&PKCS_ECDSA_P256_SHA256).map_err(|error| format!("cannot generate a key: {error}"))?;
    write(dir, name, &key.serialize_pem(), 0o600, files)?;
    Ok(key)
}

fn stored_key(dir: &Path, name: &str, text: &str) -> Result<KeyPair, String> {
    let path = dir.join(name);
    KeyPair::from_pem(text).map_err(|error| format!("{}: invalid key: {error}", path.display()))
}

/// Returns a file's contents, or `None` if it does not exist.
fn read(dir: &Path, name: &str) -> Result<Option<String>, String> {
    let path = dir.join(name);
    match fs::read_to_string(&path) {
        Ok(text) => Ok(Some(text)),
        Err(error) if error.kind() == ErrorKind::NotFound => Ok(None),
        Err(error) => Err(format!("{}: {error}", path.display())),
    }
}

/// Writes a file atomically, because a running server may read it at any time.
fn write(dir: &Path, name: &'static str, text: &str, mode: u32, files: &mut Vec<&'static str>) -> Result<(), String> {
    let (path, new) = (dir.join(name), dir.join(format!("{name}.{}.new", std::process::id())));
    let write = || -> io::Result<()> {
        let mut file = OpenOptions::new().write(true).create_new(true).mode(mode).open(&new)?;
        file.write_all(text.as_bytes())?;
        file.sync_all()?;
        fs::rename(&new, &path)?;
        fs::File::open(dir)?.sync_all()
    };
    write().map_err(|error| {
        let _ = fs::remove_file(&new);
        format!("{}: {error}", path.display())
    })?;
    files.push(name);
    Ok(())
}
