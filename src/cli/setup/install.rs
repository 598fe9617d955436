//! `syncnetctl install`: copies a server's files to `/etc/syncnet` and starts the service. Everything is checked before
//! the first change, and a run that was interrupted can be repeated.

use std::collections::BTreeSet;
use std::fs::{self, Permissions};
use std::io::{self, ErrorKind};
use std::net::IpAddr;
use std::os::unix::fs::{PermissionsExt, chown};
use std::path::{Component, Path, PathBuf};

use super::files::{self, PRIVATE, PUBLIC, failed};
use super::{CONFIG_FILE, Report, SetupError, service};
use crate::cli::args::setup::InstallOptions;
use crate::config::{self, Config, JoinOptions, ParsedConfig, SYSTEM_CONFIG};
use crate::server::startup::check;
use crate::server::workers::certificates;
use crate::storage::log::data_directory::restored::check_level;
use crate::tls::issue::AUTHORITY_KEY;
use crate::types::ServerId;
use crate::util::machine;
use crate::util::text::shell;

/// The user that the systemd unit runs the server as.
const USER: &str = "syncnet";
/// The directory of [`SYSTEM_CONFIG`], relative to the root directory.
const DIRECTORY: &str = "etc/syncnet";
/// The unit's `EnvironmentFile`, relative to the root directory.
const DEFAULTS: &str = "etc/default/syncnetd";

/// The drop-in that lets the service bind a port below 1024, relative to the root directory.
const LOW_PORTS: &str = "etc/systemd/system/syncnetd.service.d/low-ports.conf";
/// In a private user namespace, the capability would not apply to the machine's network.
const LOW_PORTS_TEXT: &str = "# Written by `syncnetctl install`, because this server has a port below 1024.\n[Service]\n\
    CapabilityBoundingSet=CAP_NET_BIND_SERVICE\nAmbientCapabilities=CAP_NET_BIND_SERVICE\nPrivateUsers=false\n";

/// A file to install.
struct Item {
    target: PathBuf,
    content: Vec<u8>,
    mode: u32,
}

pub(super) fn install(options: &InstallOptions) -> Result<Report, SetupError> {
    let root = options.root.as_deref().unwrap_or(Path::new("/"));
    if options.root.is_none() && !rustix::process::geteuid().is_root() {
        return Err(SetupError::Failed("installing to /etc/syncnet requires root; run this command with sudo".into()));
    }
    let source = options.directory.join(CONFIG_FILE);
    if !source.is_file() {
        let text = format!("{} does not exist; specify the directory from `syncnetctl init`", source.display());
        return Err(SetupError::Invalid(text));
    }
    let config = config::load(&source)?;
    let me = identify(&config, options.server_id.as_deref())?;
    if options.join.is_some() && config.secrets.is_empty() {
        let text = format!("{}: --join requires the cluster's secret; set secret_file in [cluster]", source.display());
        return Err(SetupError::Invalid(text));
    }
    let mut warnings = config.warnings();
    warnings.extend(certificates::warnings(&config, Some(me)).map_err(|error| SetupError::Invalid(error.to_string()))?);
    let owner = service_user(root)?;
    let data = config::data_dir(Path::new(SYSTEM_CONFIG), None, me);
    // The operator may have given the service another data directory.
    if !fs::read_to_string(root.join(DEFAULTS)).is_ok_and(|defaults| defaults.contains("--data-dir")) {
        check_level(&root.join(data.strip_prefix("/").unwrap_or(&data))).map_err(SetupError::Failed)?;
    }

    let directory = root.join(DIRECTORY);
    let mut items = server_files(&options.directory, &directory)?;
    items.iter().try_for_each(check_unchanged)?;
    items.extend(server_id_file(&root.join(DEFAULTS), &config, me, options.join.as_ref())?);
    if config.server(me).is_some_and(|own| own.tcp_ports().any(|(_, port)| port < 1024) || own.heartbeat_port < 1024) {
        items.push(Item { target: root.join(LOW_PORTS), content: LOW_PORTS_TEXT.into(), mode: PUBLIC });
    }
    create_public_directory(&directory).map_err(failed("create", &directory))?;
    let is_changed = items.iter().any(|item| !files::exists(&item.target));
    for item in &items {
        put(item, owner).map_err(failed("install", &item.target))?;
    }

    let mut text = format!("Installed {me} of cluster \"{}\" in {}\n", config.name, directory.display());
    if options.root.is_none() {
        text += &start(me, options.join.as_ref(), is_changed)?;
    }
    if directory.join(AUTHORITY_KEY).exists() {
        warnings.push(format!("a server does not need {}; move it elsewhere", directory.join(AUTHORITY_KEY).display()));
    }
    Ok(Report { text, warnings })
}

/// Returns this machine's server, after checking that it can run here.
fn identify(config: &Config, given: Option<&str>) -> Result<ServerId, SetupError> {
    let me = config::find_own_server(config, given).map_err(SetupError::Invalid)?;
    let listen = config.server(me).and_then(|own| own.bound_host()?.parse::<IpAddr>().ok());
    if let Some(address) = listen.filter(|address| !machine::has_address(*address)) {
        return Err(SetupError::Invalid(format!(
            "{me} binds {address}, which is not an address of this machine; select another server with --server-id, \
             or set listen = \"0.0.0.0\" for it if that address is forwarded here"
        )));
    }
    check(config, me).map_err(|error| SetupError::Invalid(error.to_string()))?;
    Ok(me)
}

/// Returns the user and group IDs of the service user.
fn service_user(root: &Path) -> Result<(u32, u32), SetupError> {
    let path = root.join("etc/passwd");
    let users = fs::read(&path).map_err(failed("read", &path))?;
    let ids = |line: &str| match line.split(':').collect::<Vec<_>>()[..] {
        [USER, _, user, group, ..] => user.parse().ok().zip(group.parse().ok()),
        _ => None,
    };
    String::from_utf8_lossy(&users).lines().find_map(ids).ok_or_else(|| {
        SetupError::Failed(format!(
            "the user {USER} does not exist; install the package, or run: sudo useradd --system --user-group {USER}"
        ))
    })
}

/// Reads the configuration in `from`, and the files that it names by a relative path. The configuration comes last, so
/// that it is never installed without them.
fn server_files(from: &Path, to: &Path) -> Result<Vec<Item>, SetupError> {
    let source = from.join(CONFIG_FILE);
    let text = fs::read_to_string(&source).map_err(failed("read", &source))?;
    // A bare file name as the base leaves the paths as they are written.
    let ParsedConfig { config, secret_file, token_file } = config::parse(&text, Path::new(CONFIG_FILE))?;
    let of_services = config.delivery().files().chain(config.oidc().into_iter().flat_map(|oidc| oidc.files()));
    let of_services = of_services.map(|(path, is_secret)| (path.into(), if is_secret { PRIVATE } else { PUBLIC }));
    let of_services: BTreeSet<(PathBuf, u32)> = of_services.collect();
    let (certificate, key) = config.tls.files.map(|files| (files.certificate, files.key)).unzip();
    let private = [secret_file, token_file, key].into_iter().flatten().map(|path| (path, PRIVATE));
    let public = certificate.into_iter().chain([CONFIG_FILE.into()]).map(|path| (path, PUBLIC));
    let mut items = Vec::new();
    for (path, mode) in private.chain(of_services).chain(public).filter(|(path, _)| path.is_relative()) {
        if path.ends_with(AUTHORITY_KEY) || path.components().any(|part| part == Component::ParentDir) {
            return Err(SetupError::Invalid(format!(
                "{}: cannot install {}; name a file inside this directory other than {AUTHORITY_KEY}, or use an \
                 absolute path",
                source.display(),
                path.display()
            )));
        }
        let content = fs::read(from.join(&path)).map_err(failed("read", &from.join(&path)))?;
        // One file may contain both the certificate and the key.
        let mode = if String::from_utf8_lossy(&content).contains("PRIVATE KEY-----") { PRIVATE } else { mode };
        items.push(Item { target: to.join(path), content, mode });
    }
    Ok(items)
}

fn check_unchanged(item: &Item) -> Result<(), SetupError> {
    match fs::read(&item.target) {
        Ok(content) if content != item.content => Err(SetupError::Failed(format!(
            "{} already exists with different contents, so nothing was installed; if you mean to replace it, run: \
             sudo rm {}",
            item.target.display(),
            shell::quote(&item.target)
        ))),
        Err(error) if error.kind() != ErrorKind::NotFound => Err(failed("read", &item.target)(error)),
        _ => Ok(()),
    }
}

/// Returns the arguments that make `syncnetd` join a cluster, each after a space.
fn join_arguments(join: Option<&JoinOptions>) -> String {
    let Some(join) = join else { return String::new() };
    format!(" --join={}{}", join.addresses.join(","), if join.is_replica { " --replica" } else { "" })
}

/// Returns the file that tells the service which server it is, unless the operator already has one. The server could
/// find that out itself, but not if it starts before the machine has its address.
fn server_id_file(
    path: &Path,
    config: &Config,
    me: ServerId,
    join: Option<&JoinOptions>,
) -> Result<Option<Item>, SetupError> {
    let line = match join_arguments(join) {
        arguments if arguments.is_empty() => format!("SYNCNETD_OPTIONS=--server-id={me}"),
        arguments => format!("SYNCNETD_OPTIONS=\"--server-id={me}{arguments}\""),
    };
    if !files::exists(path) {
        return Ok(Some(Item { target: path.to_path_buf(), content: format!("{line}\n").into_bytes(), mode: PUBLIC }));
    }
    let text = fs::read_to_string(path).map_err(failed("read", path))?;
    let settings = text.lines().filter(|line| line.trim_start().starts_with("SYNCNETD_OPTIONS"));
    let mut words = settings.flat_map(|line| line.split([' ', '=', '"', '\''])).filter(|word| !word.is_empty());
    let given = words.find(|word| *word == "--server-id").and_then(|_| words.next());
    let is_set = |argument| text.lines().any(|line| !line.trim_start().starts_with('#') && line.contains(argument));
    if !join_arguments(join).split_whitespace().all(is_set) {
        let text = format!("{} does not join the cluster, so nothing was installed; set {line}", path.display());
        return Err(SetupError::Failed(text));
    }
    if config::find_own_server(config, given) == Ok(me) {
        return Ok(None);
    }
    Err(SetupError::Failed(format!("{} does not select {me}, so nothing was installed; set {line}", path.display())))
}

/// Creates the file unless it exists, and sets its owner and mode. The target of a symbolic link belongs to someone else.
fn put(item: &Item, (user, group): (u32, u32)) -> io::Result<()> {
    if item.target.is_symlink() {
        return Ok(());
    }
    if let Some(directory) = item.target.parent() {
        create_public_directory(directory)?;
    }
    if !files::exists(&item.target) {
        files::create(&item.target, &item.content, item.mode)?;
    }
    if item.mode == PRIVATE {
        chown(&item.target, Some(user), Some(group))?;
    }
    fs::set_permissions(&item.target, Permissions::from_mode(item.mode))
}

/// Creates a directory that the service user can enter, regardless of the umask.
fn create_public_directory(path: &Path) -> io::Result<()> {
    if !path.exists() {
        path.parent().filter(|parent| !parent.exists()).map_or(Ok(()), create_public_directory)?;
        fs::create_dir(path)?;
    }
    fs::set_permissions(path, Permissions::from_mode(path.metadata()?.permissions().mode() | 0o055))
}

/// Enables and starts the service, and restarts it if its files have changed. Without systemd, returns the commands that start the server.
fn start(me: ServerId, join: Option<&JoinOptions>, is_changed: bool) -> Result<String, SetupError> {
    if !service::has_systemd() {
        return Ok(format!(
            "systemd is not running. Start the server with these commands, or from your init system:\n  \
             sudo install -d -o {USER} -g {USER} -m 700 /var/lib/syncnet\n  \
             sudo -u {USER} syncnetd --config {SYSTEM_CONFIG} --server-id {me}{}\n",
            join_arguments(join)
        ));
    }
    // Enabling also makes systemd read a new drop-in.
    for action in ["enable", if is_changed { "restart" } else { "start" }] {
        let failed = |cause| format!("the files are installed, but {cause}, and then run this command again");
        service::run(action).map_err(|cause| SetupError::Failed(failed(cause)))?;
    }
    if join.is_some() {
        return Ok(
            "syncnetd has joined, and starts at boot. Follow its progress with: sudo syncnetctl member list\n".into()
        );
    }
    Ok("syncnetd is running, and starts at boot. A new cluster forms once all its servers have started; check with: \
        sudo syncnetctl status\n"
        .to_string())
}
