//! The server on this machine, for the commands that work on its data directory.

use std::io;
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use super::{SetupError, service};
use crate::cli::args::retirement::OwnServerOptions;
use crate::client::standings;
use crate::config::{self, Config, ParsedConfig, SYSTEM_CONFIG, ServerConfig};
use crate::limits;
use crate::model::{Member, Membership, Standing, StandingReply};
use crate::storage::log::data_directory::succession::{RETIRED, read_takeover};
use crate::storage::maintenance::last_membership::find_membership;
use crate::types::{ServerId, Span};
use crate::util::dns;
use crate::util::text::shell::quote;

pub(super) struct OwnServer {
    /// The configuration file.
    pub path: PathBuf,
    pub file: ParsedConfig,
    pub server: ServerConfig,
    pub data: PathBuf,
}

/// What the servers at all known addresses have said, whichever cluster they belong to.
pub(super) struct Survey {
    /// This server's membership, unless it has no data.
    pub membership: Option<Membership>,
    pub replies: Vec<(String, StandingReply)>,
}

impl Survey {
    /// Returns the servers of this server's cluster, or else those of other clusters.
    pub fn servers(&self, of_own_cluster: bool) -> impl Iterator<Item = (&str, &Standing)> {
        let own = self.membership.as_ref().map(|it| it.cluster).unwrap_or_default();
        let known = self.replies.iter().filter_map(|(address, reply)| Some((address.as_str(), reply.known()?)));
        known.filter(move |(_, it)| it.cluster.0 != 0 && (it.cluster == own) == of_own_cluster)
    }

    /// Returns the servers of other clusters that have a quorum.
    pub fn others_with_quorum(&self) -> impl Iterator<Item = (&str, &Standing)> {
        self.servers(false).filter(|(_, it)| it.has_quorum)
    }

    /// Returns whether another cluster responds without a quorum, and so may be in an election.
    pub fn may_be_electing(&self) -> bool {
        self.servers(false).next().is_some() && self.others_with_quorum().next().is_none()
    }
}

impl OwnServer {
    pub fn find(options: &OwnServerOptions) -> Result<OwnServer, SetupError> {
        let path = config::find_trusted_config(options.config.as_deref()).map_err(SetupError::Invalid)?;
        let file = config::read(&path)?;
        let data_of = |id| config::data_dir(&path, options.data_dir.as_deref(), id);
        file.config.servers.iter().for_each(|server| dns::cache().read_from(&data_of(server.id)));
        // `install` has recorded the server's id only for the service, but its data directory shows it too.
        let installed = file.config.servers.iter().filter(|it| options.data_dir.is_none() && data_of(it.id).is_dir());
        let only = match Vec::from_iter(installed)[..] {
            [server] if options.server_id.is_none() => Some(server.id),
            _ => None,
        };
        let id = config::find_own_server(&file.config, options.server_id.as_deref()).or_else(|error| only.ok_or(error));
        let id = id.map_err(SetupError::Invalid)?;
        let server = file.config.server(id).cloned();
        let server = server.ok_or_else(|| SetupError::Invalid(format!("{id} is not in the configuration")))?;
        Ok(OwnServer { data: data_of(id), path, file, server })
    }

    /// Loads the configuration with its secret, and checks that this user may use the data directory.
    pub fn authenticate(&self) -> Result<Config, SetupError> {
        let hint = if self.path == Path::new(SYSTEM_CONFIG) && !rustix::process::geteuid().is_root() {
            "; use sudo"
        } else {
            ""
        };
        let config = config::load(&self.path).map_err(|error| SetupError::Invalid(format!("{error}{hint}")))?;
        match std::fs::read_dir(&self.data) {
            _ if config.secrets.is_empty() => Err(SetupError::Invalid(format!(
                "{}: this command requires the cluster's secret; set secret_file in [cluster]",
                self.path.display()
            ))),
            Err(error) if error.kind() == io::ErrorKind::NotFound => {
                Err(SetupError::Failed(self.missing_data(&config)))
            }
            listed => listed.map(|_| config).map_err(self.failed("read")),
        }
    }

    fn missing_data(&self, config: &Config) -> String {
        let survey = self.survey(config);
        let member = survey.others_with_quorum().next().map_or("HOST:PORT", |(address, _)| address);
        let start = match self.path == Path::new(SYSTEM_CONFIG) {
            true => format!("sudo syncnetctl install /etc/syncnet --join {member}"),
            false => format!("{} --join {member}", self.start_command()),
        };
        format!(
            "{} does not exist; if the data is elsewhere, specify --data-dir; on a rebuilt machine, join with `{start}`",
            self.data.display()
        )
    }

    pub fn failed(&self, action: &'static str) -> impl FnOnce(io::Error) -> SetupError {
        super::files::failed(action, &self.data)
    }

    /// Returns the client address of each member. The log has them only if the members have changed.
    pub fn addresses_of(&self, membership: &Membership) -> Vec<(ServerId, String)> {
        let server = |member: &Member| member.server_config().or_else(|| self.file.config.server(member.id).cloned());
        membership.members.iter().filter_map(server).map(|it| (it.id, it.address(it.client_port))).collect()
    }

    pub fn survey(&self, config: &Config) -> Survey {
        let membership = find_membership(&self.data);
        let former = read_takeover(&self.data).into_iter().flatten().flat_map(|it| it.takeover.former_members);
        let listed = membership.iter().flat_map(|it| self.addresses_of(it)).chain(former).map(|(_, address)| address);
        let successor = RETIRED.read(&self.data).into_iter().flatten().map(|retirement| retirement.address);
        let configured = config.servers.iter().map(|server| server.address(server.client_port));
        let mut addresses: Vec<_> = listed.chain(successor).chain(configured).collect();
        addresses.sort_unstable();
        addresses.dedup();
        let replies = standings::ask_all(config, &addresses);
        Survey { membership, replies: addresses.into_iter().zip(replies).collect() }
    }

    /// Repeats the survey until `is_final` accepts one, but for at most `timeout`.
    pub fn survey_until(&self, config: &Config, timeout: Span, is_final: impl Fn(&Survey) -> bool) -> Survey {
        let deadline = Instant::now() + Duration::from_micros(timeout.0);
        loop {
            let survey = self.survey(config);
            if is_final(&survey) || Instant::now() >= deadline {
                return survey;
            }
            std::thread::sleep(Duration::from_micros(limits::RESTORED_PROBE_INTERVAL.0));
        }
    }

    pub fn is_service(&self) -> bool {
        let system = Path::new(SYSTEM_CONFIG);
        self.path == system && self.data == config::data_dir(system, None, self.server.id) && service::has_systemd()
    }

    /// Returns how the operator runs `syncnetctl` on this machine's files.
    pub fn syncnetctl(&self) -> &'static str {
        if self.path == Path::new(SYSTEM_CONFIG) { "sudo syncnetctl" } else { "syncnetctl" }
    }

    /// Stops the server if systemd runs it.
    pub fn stop(&self) -> Result<(), SetupError> {
        if self.is_service() { service::run("stop").map_err(SetupError::Failed) } else { Ok(()) }
    }

    /// Returns the command that starts the server.
    pub fn start_command(&self) -> String {
        format!(
            "syncnetd --config {} --server-id {} --data-dir {}",
            quote(&self.path),
            self.server.id,
            quote(&self.data)
        )
    }

    /// Starts the server if systemd runs it. Returns whether it did.
    pub fn start(&self) -> Result<bool, SetupError> {
        let failed = |cause| SetupError::Failed(format!("the data directory is ready, but {cause}"));
        if self.is_service() { service::run("start").map(|()| true).map_err(failed) } else { Ok(false) }
    }

    /// Like [`OwnServer::start`], but returns what to tell the operator.
    pub fn start_or_explain(&self) -> Result<String, SetupError> {
        Ok(match self.start()? {
            true => format!("Started {}.\n", self.server.id),
            false => format!("\nStart the server as you usually do, for example with:\n  {}\n", self.start_command()),
        })
    }
}
