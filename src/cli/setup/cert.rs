//! `syncnetctl cert`: finds the configuration and the CA, and issues the server certificate.

use std::path::{Path, PathBuf};

use jiff::Timestamp;

use super::{CONFIG_FILE, Report, SetupError};
use crate::config;
use crate::tls::issue::{
    AUTHORITY_CERTIFICATE, AUTHORITY_KEY, BROWSER_AUTHORITY, NEXT_KEY, SERVER_KEY, create_next_key, issue,
    issued_names, names_needing_import, next_key_pin,
};
use crate::tls::trust::TlsMode;

/// Creates or renews the certificate of the configuration `given`, in the directory `out`.
///
/// # Errors
/// Fails if the configuration is invalid or the certificate cannot be created. Without `out`, a certificate that is in
/// use is never replaced by one from a new CA.
pub fn cert(given: Option<&Path>, out: Option<&Path>, json: bool) -> Result<Report, SetupError> {
    run(given, out, json, KeyStep::Keep)
}

/// What happens to the server key. Clients learn the next key between the two steps of a rotation.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum KeyStep {
    Keep,
    Announce,
    Switch,
}

pub(super) fn run(given: Option<&Path>, out: Option<&Path>, json: bool, step: KeyStep) -> Result<Report, SetupError> {
    let here = Path::new(CONFIG_FILE);
    let path = config::find_config(given.or((here.exists() && is_next_to_authority(here)).then_some(here)));
    if given.is_none() {
        config::check_implicit(&path).map_err(SetupError::Invalid)?;
    }
    let config = config::read(&path)?.config;
    let directory = out.map_or_else(|| default_directory(&path), Path::to_path_buf);
    // Read this first, because `issue` may replace the file.
    let installed = config.tls.files.as_ref().and_then(|files| {
        TlsMode::from_certificate(&files.certificate).ok().map(|trust| (files.certificate.display(), trust))
    });
    if let Some((file, _)) = installed.as_ref().filter(|_| out.is_none() && !directory.join(AUTHORITY_KEY).exists()) {
        return Err(SetupError::Failed(format!(
            "cannot renew {file}: there is no {AUTHORITY_KEY} in {}; run this command in the directory that has the \
             CA, or create a new CA with --out DIR, which every client then has to trust",
            directory.display()
        )));
    }
    let mut dropped = issued_names(&directory).unwrap_or_default();
    let is_renewal = !dropped.is_empty();
    let new_names = names_needing_import(&config, &directory).join(", ");
    prepare_key(&directory, step).map_err(SetupError::Failed)?;
    let mut issued = issue(&config, &directory, Timestamp::now()).map_err(SetupError::Failed)?;
    let unannounced = (issued.files.contains(&SERVER_KEY) && !issued.files.contains(&AUTHORITY_KEY)).then(|| {
        format!(
            "clients that pinned the old key, as invited users have, must log in again with --tls {}; to avoid that, \
             restore the old {SERVER_KEY} and rotate it with --next-key",
            issued.pin
        )
    });
    issued.files.extend((step == KeyStep::Switch).then_some(SERVER_KEY));
    let import = (!new_names.is_empty()).then(|| {
        format!(
            "browsers and phones must import the new {BROWSER_AUTHORITY}: the previous one does not cover {new_names}, \
             so they would reject every server that has the new certificate"
        )
    });
    let pinned = is_renewal.then(|| {
        format!(
            "an ntfy app that has accepted the previous certificate at a prompt stops notifying once the servers use the \
             new one; have its user install {BROWSER_AUTHORITY} on the phone first"
        )
    });
    // The file of a server that has joined may list only that server, but all servers share the certificate.
    let kept = issued_names(&directory).unwrap_or_default();
    dropped.retain(|old| !kept.iter().any(|name| name.eq_ignore_ascii_case(old)));
    let narrower = (!dropped.is_empty()).then(|| {
        format!(
            "unlike the previous certificate, the new one is not valid for {}; if a server still uses such a name, \
             list that server in {} and run this command again",
            dropped.join(", "),
            path.display()
        )
    });
    let difference = |trust| match issued.files.contains(&AUTHORITY_KEY) {
        true => Some("a new CA was created, but the certificate in use was issued by another"),
        false => (trust != TlsMode::Key(issued.pin)).then_some("the certificate in use has another key"),
    };
    let warning = installed.filter(|_| step != KeyStep::Switch).and_then(|(file, trust)| {
        Some(format!(
            "{} ({file}); clients that trust it may reject the new one. To renew it instead, run this command with \
             --out set to the directory that has its ca.key and server.key",
            difference(trust)?
        ))
    });
    Ok(Report {
        text: if json { issued.json() + "\n" } else { issued.text() + &rotation_advice(&directory, step) },
        warnings: warning.into_iter().chain(narrower).chain(unannounced).chain(import).chain(pinned).collect(),
    })
}

fn prepare_key(directory: &Path, step: KeyStep) -> Result<(), String> {
    let missing = [AUTHORITY_KEY, SERVER_KEY].into_iter().find(|name| !directory.join(name).exists());
    match (step, missing) {
        (KeyStep::Keep, _) => Ok(()),
        (_, Some(name)) => Err(format!("cannot rotate the key: there is no {name} in {}", directory.display())),
        (KeyStep::Announce, None) => create_next_key(directory),
        (KeyStep::Switch, None) => {
            next_key_pin(directory)?.ok_or("there is no next key: run `syncnetctl cert --next-key` first")?;
            let next = directory.join(NEXT_KEY);
            std::fs::rename(&next, directory.join(SERVER_KEY)).map_err(|error| format!("{}: {error}", next.display()))
        }
    }
}

fn rotation_advice(directory: &Path, step: KeyStep) -> String {
    match next_key_pin(directory) {
        Ok(Some(pin)) => format!(
            "\nThe certificate announces the key in {NEXT_KEY}, {pin}\nEach logged-in client learns it when it connects. \
             Once all have, run `syncnetctl cert --rotate-key`.\n"
        ),
        _ if step == KeyStep::Switch => {
            "\nReplace the old pin in scripts, and create new invitation links. A user who has \
             not connected\nsince --next-key must log in again, with --tls and the new pin.\n"
                .to_string()
        }
        _ => String::new(),
    }
}

/// Returns whether the CA is in the configuration's own directory, where `init` puts it, rather than in `tls`.
fn is_next_to_authority(config: &Path) -> bool {
    config.with_file_name(AUTHORITY_CERTIFICATE).exists() && !config.with_file_name("tls").exists()
}

fn default_directory(config: &Path) -> PathBuf {
    if !is_next_to_authority(config) {
        return config.with_file_name("tls");
    }
    config.parent().filter(|parent| !parent.as_os_str().is_empty()).unwrap_or(Path::new(".")).to_path_buf()
}
