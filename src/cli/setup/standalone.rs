//! `syncnetd --init`: the configuration of a single closed server, created on the first start. The container image runs
//! this, so that it is usable without a configuration and still trusts no one.

use std::fs;
use std::net::Ipv4Addr;
use std::path::Path;

use super::files::{self, failed};
use super::{InitOptions, SetupError, init};
use crate::config::{self, LOCAL_CONFIG, SYSTEM_CONFIG};
use crate::tls::identity::TlsIdentity;

/// Creates [`LOCAL_CONFIG`] and its files unless a configuration exists. Returns instructions for logging in if the
/// server runs with such a configuration.
///
/// # Errors
/// Fails if the files cannot be written, or if starting would hide the data or the configuration of another cluster.
pub fn ensure_configuration() -> Result<Option<String>, SetupError> {
    ensure(Path::new("."), Path::new(SYSTEM_CONFIG))
}

fn ensure(working_directory: &Path, system: &Path) -> Result<Option<String>, SetupError> {
    let local = working_directory.join(LOCAL_CONFIG);
    let directory = local.parent().unwrap_or(working_directory);
    match (files::exists(&local), files::exists(system)) {
        (false, true) => return Ok(None),
        (true, true) => {
            return Err(SetupError::Invalid(format!(
                "both {LOCAL_CONFIG} and {} exist; to start a new server with the latter, use an empty volume or \
                 working directory",
                system.display()
            )));
        }
        (true, false) => {}
        (false, false) => {
            require_no_data(working_directory, directory, system)?;
            let mut options = InitOptions::new(directory.to_path_buf(), vec!["localhost".to_string()]);
            options.listen = Some(Ipv4Addr::UNSPECIFIED.into());
            init(&options)?;
        }
    }
    login_instructions(&local)
}

/// Fails if the working directory has visible entries besides the configuration's directory. They are most likely the
/// data of a server whose configuration is not mounted, which must not turn into a new cluster.
fn require_no_data(working_directory: &Path, configuration: &Path, system: &Path) -> Result<(), SetupError> {
    for entry in fs::read_dir(working_directory).map_err(failed("read", working_directory))? {
        let entry = entry.map_err(failed("read", working_directory))?;
        let name = entry.file_name().to_string_lossy().into_owned();
        if entry.path() != configuration && name != "lost+found" && !name.starts_with('.') {
            return Err(SetupError::Invalid(format!(
                "{} is missing, and the working directory already contains {name:?}; provide the configuration, or \
                 use an empty volume or working directory for a new server",
                system.display()
            )));
        }
    }
    Ok(())
}

fn login_instructions(path: &Path) -> Result<Option<String>, SetupError> {
    let config = config::read(path)?.config;
    let ([server], Some(files)) = (&config.servers[..], &config.tls.files) else { return Ok(None) };
    let pin = TlsIdentity::load(files)?.pin;
    let web = server.public_http_address().map(|address| format!("The web UI is at https://{address}/.\n"));
    Ok(Some(format!(
        "This is a single closed server, which cannot tolerate a failure.\n\
         To create an administrator, run here (in Docker, after `docker exec -it CONTAINER`):\n\
         \x20 syncnetctl user add NAME --admin\n\
         To log in:\n\
         \x20 syncnet login NAME -s {} --tls {pin}\n{}",
        server.public_client_address(),
        web.unwrap_or_default()
    )))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::model::AuthMode;

    #[test]
    fn the_first_start_creates_a_closed_server_and_later_starts_reuse_it() {
        let volume = tempfile::tempdir().unwrap();
        let system = Path::new("/nonexistent/cluster.toml");
        fs::create_dir(volume.path().join("lost+found")).unwrap();
        let instructions = ensure(volume.path(), system).unwrap().unwrap();
        let config = config::load(&volume.path().join(LOCAL_CONFIG)).unwrap();
        assert_eq!((config.chat.auth, config.servers.len(), config.secrets.len()), (AuthMode::Closed, 1, 1));
        let delivery = config::DeliveryConfig { notifies_of_problems: true, ..Default::default() };
        assert_eq!(config.local, config::LocalConfig { delivery, ..Default::default() });
        let pin = TlsIdentity::load(&config.tls.files.unwrap()).unwrap().pin;
        assert!(instructions.contains(&format!("-s localhost:8000 --tls {pin}\n")), "{instructions}");

        fs::create_dir(volume.path().join("data")).unwrap();
        assert_eq!(ensure(volume.path(), system), Ok(Some(instructions)));
    }

    #[test]
    fn a_missing_or_second_configuration_never_starts_another_cluster() {
        let (volume, etc) = (tempfile::tempdir().unwrap(), tempfile::tempdir().unwrap());
        let system = etc.path().join("cluster.toml");
        fs::write(&system, "").unwrap();
        assert_eq!(ensure(volume.path(), &system), Ok(None));

        fs::create_dir(volume.path().join("server2")).unwrap();
        fs::remove_file(&system).unwrap();
        assert!(ensure(volume.path(), &system).unwrap_err().to_string().contains("already contains \"server2\""));
        assert!(!volume.path().join("conf").exists());

        fs::remove_dir(volume.path().join("server2")).unwrap();
        ensure(volume.path(), &system).unwrap();
        fs::write(&system, "").unwrap();
        assert!(ensure(volume.path(), &system).unwrap_err().to_string().starts_with("both "));
    }
}
