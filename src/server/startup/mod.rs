//! Server startup: opens the sockets, data directory and log, and creates the node. Everything that can block or fail
//! happens here, before the event loop runs, and each error is classified by its cause.

mod first_start;
mod loopback;
mod open_data;

pub(crate) use first_start::{check as check_first_start, members_with_quorum};

use std::collections::BTreeMap;
use std::io::{self, ErrorKind};
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr, ToSocketAddrs};
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use mio::{Poll, Waker};

use super::acceptor::Acceptor;
use super::clients::Clients;
use super::clock::Clock;
use super::event_loop::{
    CLIENT_LISTENER, DATAGRAMS, HTTP_LISTENER, PEER_LISTENER, Restart, SIGNALS, Server, ServerParts, WAKER,
};
use super::http_settings::HttpSettings;
use super::joining::{Joiner, PriorKnowledge};
use super::listener::{Listener, Listeners, connections_max};
use super::local_clients::LocalClients;
use super::local_problems::LocalProblems;
use super::membership::MembershipRecorder;
use super::peer_network::PeerNetwork;
use super::peers::Peers;
use super::peers::addresses::AddressBook;
use super::peers::datagrams::{DatagramRoute, HeartbeatSocket, reachable};
use super::signals::Signals;
use super::succession::SuccessionWatcher;
use super::workers::certificates::Certificates;
use super::workers::delivery::{DeliveryWorkers, OutageFile};
use super::workers::files::FileWorker;
use super::workers::hashing::HashWorker;
use super::workers::logging::Logging;
use super::workers::oidc::ProviderWorkers;
use super::workers::resolve::{recall, resolve_all, resolve_and_remember, resolve_within};
use super::workers::secrets::SecretReloader;
use super::workers::storage::StorageWorkers;
use super::workers::surroundings::SurroundingsWatcher;
use super::{ServerError, system_error};
use crate::client::core::proxy_pool::ProxyPool;
use crate::config::{Config, JoinOptions, ServerConfig};
use crate::limits;
use crate::model::{MAX_LEVEL_VARIABLE, Problem, Severity};
use crate::node::Setup;
use crate::storage::files::FileStore;
use crate::storage::log::data_loss::WorstLoss;
use crate::storage::log::disk::RealDisk;
use crate::storage::log::threads;
use crate::storage::maintenance::thread as maintenance_thread;
use crate::types::{FeatureLevel, ServerId};
use crate::util::{dns, machine};
use loopback::add_loopback;
use open_data::{DataLocation, log_recovery, logged_membership, open_data_when_space_allows};

impl Server {
    /// Starts a server with the configuration loaded from `path`. The server is listening when this returns. With
    /// `join`, it never forms a cluster, and asks to be added to one unless its data directory is a member already.
    /// Returns `None` if that directory has been removed from the cluster, or if a stop signal arrived while waiting.
    ///
    /// # Errors
    /// Returns the reason why the server cannot start.
    pub(crate) fn open(
        config: Config,
        me: ServerId,
        (path, data): (&Path, &Path),
        (join, max_level): (Option<&JoinOptions>, Option<FeatureLevel>),
        restart: Option<&Restart>,
        logging: Logging,
    ) -> Result<Option<Server>, ServerError> {
        let config = Arc::new(config);
        let own =
            config.server(me).ok_or_else(|| ServerError::Misconfigured(format!("{me} is not in the configuration")))?;
        let clock = Clock::start();
        let poll = Poll::new().map_err(system_error("cannot create poll instance"))?;
        let registry = poll.registry();
        let waker = Arc::new(Waker::new(registry, WAKER).map_err(system_error("cannot create event loop waker"))?);
        // Install the signal handlers first. This must precede any slow step, so that no stop signal is missed. It must
        // also precede spawning threads, which would otherwise inherit the old signal settings.
        let mut signals =
            Signals::register(registry, SIGNALS).map_err(system_error("cannot install signal handlers"))?;
        let clients_max = connections_max();

        // Do the slow steps before binding. Otherwise clients could connect and would wait without being served.
        let loss = restart.and_then(|restart| restart.loss);
        let quarantine_reason = restart.and_then(Restart::quarantine_reason);
        if loss.is_some() {
            std::thread::sleep(Duration::from_micros(limits::DATA_LOSS_RESTART_DELAY.0));
        }
        let hosts = ResolvedHosts::lookup(&config, own).with_join(join);
        hosts.check_reachable(own)?;
        let certificates = Certificates::load_for(&config.tls, own.certificate_hosts())?;

        // Bind before opening the data directory. If this server is already running, binding fails and the second
        // process exits without touching the data.
        let listen = hosts.listen_address(own)?;
        let (mut listeners, http_problem) = bind_listeners(own, listen, registry)?;
        if config.local.listen_loopback {
            bind_loopback(&mut listeners, &config, &hosts, registry);
        }
        let datagrams = open_heartbeat_socket(&config, &route(&config, own, listen, &hosts), registry)?;

        let data = DataLocation { config: &config, me, path: data, has_join: join.is_some() };
        let Some((dir, opened)) = open_data_when_space_allows(&data, quarantine_reason, &mut signals)? else {
            return Ok(None);
        };
        dns::cache().store_in(dir.path(), false);
        log_recovery(&opened.report);
        let logged = logged_membership(&opened);
        let Some(prior) = PriorKnowledge::gather((&config, own), &dir, logged.as_ref(), join)? else { return Ok(None) };
        let membership =
            MembershipRecorder::spawn((&config, me), dir.path().into(), prior.last.as_ref(), join.is_some())
                .map_err(system_error("cannot spawn membership thread"))?;

        let seed = getrandom::u64().map_err(system_error("cannot generate random bytes"))?;
        let (directory, boot, replaced) = (dir.directory, dir.boot, dir.replaced);
        let (recovered, state) = (opened.recovered, opened.state);
        let setup = Setup { config: Arc::clone(&config), me, directory, boot, recovered, state, replaced, seed };
        let mut node = prior.create_node(setup, clock.now())?;
        node.randomize_message_ids(seed);
        node.enable_batching();
        if let Some(level) = max_level {
            log::info!("{MAX_LEVEL_VARIABLE} is set: this server does not let the feature level rise above {level}");
            node.hold_level(level);
        }
        let outage = OutageFile::new(dir.path());
        if let Some(reported) = outage.read(clock.now().wall_ms) {
            node.resume_outage(reported);
        }
        if loss.is_some() {
            node.record_data_loss();
        }

        let notify = Arc::new(notifier(&waker));
        let worst_loss = WorstLoss::default();
        let workers = threads::start(opened.log, opened.reader, notify.clone(), worst_loss.clone())
            .map_err(system_error("cannot spawn log threads"))?;
        let maintenance = maintenance_thread::start(opened.keeper, notify.clone(), worst_loss.clone())
            .map_err(system_error("cannot spawn maintenance thread"))?;
        let secrets = SecretReloader::new(path, notify.clone());
        let delivery = DeliveryWorkers::new(config.delivery(), outage, notify.clone());
        let provider = ProviderWorkers::new(&config, notify.clone());
        let store = FileStore::new(RealDisk::new(dir.path()), config.log.segment_size);
        let files = FileWorker::spawn(store, notifier(&waker)).map_err(system_error("cannot spawn file thread"))?;
        let watcher = SurroundingsWatcher::spawn(Arc::clone(&config), own.clone(), dir.path().into(), notifier(&waker))
            .map_err(system_error("cannot spawn monitoring thread"))?;
        let hashing =
            HashWorker::spawn(move || notify()).map_err(system_error("cannot spawn password hashing thread"))?;
        let addresses = AddressBook::new(&config, own, hosts.by_host(&config), Arc::clone(&waker))
            .map_err(system_error("cannot spawn resolver thread"))?;
        let mut peers = Peers::new(&config.name, config.secrets.clone(), config.timing, addresses.peers());
        log_addresses(&config, own, &listeners)?;
        log::info!("data directory id {:016x}, boot {}, client limit {clients_max}", dir.directory.0, dir.boot);
        let http = HttpSettings::new(&config, addresses.unadvertised(), node.auth());
        let succession = SuccessionWatcher::spawn(dir.path(), &mut node, clock.now().tick, notifier(&waker))?;
        let joiner = Joiner::start((&config, own), join, (&node, &mut peers), notifier(&waker))?;
        Ok(Some(Server::new(ServerParts {
            poll,
            clock,
            node,
            disk: StorageWorkers::new(workers, maintenance),
            worst_loss,
            hashing,
            delivery,
            provider,
            files,
            acceptor: Acceptor::new(listeners, LocalClients::load(&config.local)),
            clients: Clients::new(clients_max, config.chat.messages_per_second, certificates),
            proxy_sessions: proxy_sessions(seed)?,
            http,
            network: PeerNetwork::new(peers, datagrams, addresses),
            signals,
            secrets,
            logging,
            membership,
            joiner,
            local_problems: LocalProblems::new(me, watcher, http_problem),
            succession,
            data: dir,
        })))
    }
}

/// Returns the callback with which worker threads wake the event loop.
fn notifier(waker: &Arc<Waker>) -> impl Fn() + Send + Sync + use<> {
    let waker = Arc::clone(waker);
    move || {
        // Waking fails only if the waker's event counter is full, in which case the loop is already awake.
        let _ = waker.wake();
    }
}

/// Also returns the problem if HTTP is configured but unavailable.
fn bind_listeners(
    own: &ServerConfig,
    listen: SocketAddr,
    registry: &mio::Registry,
) -> Result<(Listeners, Option<Problem>), ServerError> {
    let client = bind(listen, own.client_port, "client_port", registry, CLIENT_LISTENER)?;
    // Failing to bind the HTTP port is not fatal. The first release ignored `http_port`, so existing configurations may
    // name a port that is unavailable.
    let http = own.http_port.map(|port| bind(listen, port, "http_port", registry, HTTP_LISTENER)).transpose();
    let problem = http.as_ref().err().map(|error| {
        log::warn!("HTTP is disabled: {error}");
        let cause = format!("{} cannot bind its HTTP port", own.id);
        Problem::new("http_disabled", Severity::Warning, [own.id], cause, format!("{error}; then restart it"))
    });
    let peer = bind(listen, own.peer_port, "peer_port", registry, PEER_LISTENER)?;
    Ok((Listeners { peer, client: Some(client), http: http.ok().flatten() }, problem))
}

fn bind_loopback(listeners: &mut Listeners, config: &Config, hosts: &ResolvedHosts, registry: &mio::Registry) {
    for (listener, token) in [(&mut listeners.client, CLIENT_LISTENER), (&mut listeners.http, HTTP_LISTENER)] {
        let others = config.servers.iter().flat_map(|server| hosts.addresses_of(server.id).map(move |ip| (server, ip)));
        if let Some(listener) = listener {
            add_loopback(listener, others, registry, token);
        }
    }
}

fn open_heartbeat_socket(
    config: &Config,
    route: &DatagramRoute,
    registry: &mio::Registry,
) -> Result<HeartbeatSocket, ServerError> {
    let ids: Vec<ServerId> = config.servers.iter().map(|server| server.id).collect();
    HeartbeatSocket::open(route.clone(), config.secrets.clone(), ids, registry, DATAGRAMS)
        .map_err(|error| datagram_error(route, &error))
}

fn log_addresses(config: &Config, own: &ServerConfig, listeners: &Listeners) -> Result<(), ServerError> {
    let me = own.id;
    let http = own.http_port.filter(|_| listeners.http.is_some()).map_or("none".to_string(), |port| port.to_string());
    let heartbeats =
        config.multicast.map_or_else(|| own.heartbeat_port.to_string(), |group| format!("multicast {group}"));
    let address = listeners.peer.address().map_err(system_error("cannot get the peer listener's address"))?.ip();
    log::info!(
        "{me} listening on {address}: clients {}, HTTP {http}, peers {}, heartbeats {heartbeats}",
        own.client_port,
        own.peer_port
    );
    if let Some(addresses) = own.describe_public_addresses() {
        log::info!("{addresses}");
    }
    if let Some(url) = &config.http.public_url {
        log::info!("public URL: {url}");
    }
    Ok(())
}

/// Creates the proxy sessions that post on behalf of HTTP clients.
fn proxy_sessions(seed: u64) -> Result<ProxyPool, ServerError> {
    let mut secret = [0; 16];
    getrandom::fill(&mut secret).map_err(system_error("cannot generate random bytes"))?;
    Ok(ProxyPool::new(secret, seed))
}

/// The addresses that the servers' hosts resolve to on this machine.
struct ResolvedHosts {
    /// This server's addresses. Empty if its host does not resolve.
    own: Vec<IpAddr>,
    /// Why this server's host does not resolve.
    own_error: Option<io::Error>,
    known: Vec<(ServerId, Vec<IpAddr>)>,
    /// Whether this server is to join a cluster on another machine, although its own host is a loopback address.
    joins_remote: bool,
}

impl ResolvedHosts {
    /// Resolves the hosts. Waits for the name server without a time limit only if the server needs its own host's address, to bind
    /// it or to select the multicast interface, and remembers none that this machine has.
    fn lookup(config: &Config, own: &ServerConfig) -> ResolvedHosts {
        let selects_interface = config.multicast.is_some() && config.interface.is_none() && own.bound_host().is_none();
        let must_wait = (own.listen.is_none() || selects_interface)
            && !recall(&own.host).and_then(|all| all.first().copied()).is_some_and(machine::has_address);
        let own_addresses = must_wait.then(|| resolve_and_remember(&own.host));
        let rest = config.servers.iter().filter(|server| server.id != own.id || own_addresses.is_none());
        let rest = rest.map(|server| (server.id, server.host.clone()));
        let known_own = own_addresses
            .as_ref()
            .map_or_else(|| recall(&own.host), |found| Some(found.as_ref().ok()?.iter().map(SocketAddr::ip).collect()));
        let mut found = match known_own.filter(|_| own.listen.is_none() || selects_interface) {
            // `check_reachable` needs the other servers' addresses to tell whether this is a mistake.
            Some(all) if all.iter().all(IpAddr::is_loopback) => resolve_all(rest, resolve_and_remember),
            _ => resolve_within(limits::RESOLVE_STARTUP_WAIT, rest, resolve_and_remember),
        };
        found.extend(own_addresses.map(|addresses| (own.id, addresses)));
        let mut hosts = ResolvedHosts { own: Vec::new(), own_error: None, known: Vec::new(), joins_remote: false };
        for (id, found) in found {
            let host = config.server(id).map_or("", |server| &server.host);
            let found = found.map(|addresses| addresses.iter().map(SocketAddr::ip).collect()).or_else(|error| {
                let warn = |_: &_| {
                    log::warn!("cannot resolve host \"{host}\" of {id}: {error}; using its last known addresses")
                };
                recall(host).inspect(warn).ok_or(error)
            });
            match found {
                Ok(ips) if id == own.id => hosts.own = ips,
                Err(error) if id == own.id => hosts.own_error = Some(error),
                Ok(ips) => hosts.known.push((id, ips)),
                Err(error) => log::warn!("cannot resolve host \"{host}\" of {id}: {error}; will retry"),
            }
        }
        hosts
    }

    /// Also considers the servers to join, which the file need not list.
    fn with_join(self, join: Option<&JoinOptions>) -> ResolvedHosts {
        let is_local = !self.own.is_empty() && self.own.iter().all(IpAddr::is_loopback);
        let addresses = join.filter(|_| is_local).into_iter().flat_map(|join| &join.addresses);
        let mut resolved = addresses.filter_map(|address| address.to_socket_addrs().ok()).flatten();
        ResolvedHosts { joins_remote: resolved.any(|address| !address.ip().is_loopback()), ..self }
    }

    /// Returns the address on which this server binds its ports.
    fn listen_address(&self, own: &ServerConfig) -> Result<SocketAddr, ServerError> {
        let ip = own.listen.as_ref().map_or(self.own.first().copied(), |listen| listen.parse().ok());
        let is_unsupported = ip == Some(Ipv6Addr::UNSPECIFIED.into()) && !machine::has_ipv6();
        let ip = if is_unsupported { Some(Ipv4Addr::UNSPECIFIED.into()) } else { ip };
        // Report this as a retryable error: after a power failure, the DNS server may come up later than this machine.
        ip.map(|ip| SocketAddr::new(ip, 0)).ok_or_else(|| {
            let cause = self.own_error.as_ref().map_or("not an IP address".to_string(), ToString::to_string);
            ServerError::Taken(format!(
                "{}: cannot resolve listen address \"{}\": {cause}; set listen to an IP address to start without DNS",
                own.id,
                own.listen.as_ref().unwrap_or(&own.host)
            ))
        })
    }

    /// Returns whether any other server is known to be on another machine.
    fn has_remote_server(&self) -> bool {
        let mut ips = self.known.iter().flat_map(|(_, ips)| ips);
        self.joins_remote || ips.any(|ip| !ip.is_loopback())
    }

    /// Checks that the other servers can reach this server. A common pitfall is that many systems resolve their own
    /// host name to 127.0.1.1.
    fn check_reachable(&self, own: &ServerConfig) -> Result<(), ServerError> {
        match self.own.first() {
            Some(first)
                if own.listen.is_none() && self.has_remote_server() && self.own.iter().all(IpAddr::is_loopback) =>
            {
                Err(ServerError::Misconfigured(format!(
                    "{}: host \"{}\" resolves to {} on this machine, which other machines cannot reach: set \
                         host to an external address, or set listen to the address to bind",
                    own.id, own.host, first
                )))
            }
            _ => Ok(()),
        }
    }

    /// Returns the resolved addresses of another server.
    fn addresses_of(&self, server: ServerId) -> impl Iterator<Item = IpAddr> {
        let known = self.known.iter().filter(move |(id, _)| *id == server);
        known.flat_map(|(_, ips)| ips).copied()
    }

    /// Returns the addresses of the other servers by host.
    fn by_host(&self, config: &Config) -> BTreeMap<String, Vec<IpAddr>> {
        self.known.iter().filter_map(|(id, ips)| Some((config.server(*id)?.host.clone(), ips.clone()))).collect()
    }
}

/// Checks that server `me` can run on this machine. This catches problems that validating the file alone cannot.
///
/// # Errors
/// Returns [`ServerError::Misconfigured`] if the other servers could not reach it.
pub fn check(config: &Config, me: ServerId) -> Result<(), ServerError> {
    let own = config.server(me);
    own.map_or(Ok(()), |own| ResolvedHosts::lookup(config, own).check_reachable(own))
}

fn bind(
    mut address: SocketAddr,
    port: u16,
    what: &str,
    registry: &mio::Registry,
    token: mio::Token,
) -> Result<Listener, ServerError> {
    address.set_port(port);
    Listener::bind(address, registry, token).map_err(|error| bind_error(address, what, &error))
}

fn bind_error(address: SocketAddr, what: &str, error: &io::Error) -> ServerError {
    let advice = match error.kind() {
        ErrorKind::AddrInUse => {
            "another process is using this port (see ss -ltnup): stop it, or change the port in the \
                 configuration"
                .to_owned()
        }
        ErrorKind::AddrNotAvailable => {
            "this address is not assigned to this machine: check --server-id, host and listen".to_owned()
        }
        ErrorKind::PermissionDenied => {
            "ports below 1024 require CAP_NET_BIND_SERVICE: run `syncnetctl install /etc/syncnet` to grant it to the \
             service, or choose a higher port"
                .to_owned()
        }
        _ => format!("check this server's {what} in the configuration"),
    };
    ServerError::Taken(format!("cannot bind {address} ({what}): {error}; {advice}"))
}

fn route(config: &Config, own: &ServerConfig, mut address: SocketAddr, hosts: &ResolvedHosts) -> DatagramRoute {
    let Some(group) = config.multicast else {
        address.set_port(own.heartbeat_port);
        let target = |(id, ips): &(ServerId, Vec<IpAddr>)| {
            let port = config.server(*id)?.heartbeat_port;
            let ends: Vec<SocketAddr> = ips.iter().map(|ip| SocketAddr::new(*ip, port)).collect();
            Some((*id, reachable(&address, &ends)?))
        };
        return DatagramRoute::Unicast(address, hosts.known.iter().filter_map(target).collect());
    };
    let host = hosts.own.iter().chain([&address.ip()]).find_map(|ip| match ip {
        // Multicast on loopback would not reach other machines.
        IpAddr::V4(ip) if !(ip.is_loopback() && hosts.has_remote_server()) => Some(*ip),
        _ => None,
    });
    let interface = config.interface.or(host).unwrap_or(Ipv4Addr::UNSPECIFIED);
    DatagramRoute::Multicast(group, interface)
}

fn datagram_error(route: &DatagramRoute, error: &io::Error) -> ServerError {
    match route {
        DatagramRoute::Unicast(address, _) => bind_error(*address, "heartbeat_port", error),
        DatagramRoute::Multicast(group, _) if error.kind() == ErrorKind::AddrInUse => {
            bind_error((*group).into(), "heartbeat.multicast", error)
        }
        DatagramRoute::Multicast(group, interface) => ServerError::Taken(format!(
            "cannot join multicast group {group} on interface {interface}: {error}; set heartbeat.interface \
                 to an address of this machine, or remove heartbeat.multicast to use unicast"
        )),
    }
}
