//! A thread that watches what a server depends on besides its peers: DNS, its address, and its data disk. It also looks up
//! the names that are rarely needed, so that their addresses are known before DNS fails.

use std::collections::BTreeSet;
use std::io;
use std::net::Ipv4Addr;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, PoisonError, Weak};
use std::time::{Duration, Instant};

use crossbeam_channel::{Receiver, Sender, bounded};

use crate::config::{Config, ServerConfig, is_loopback};
use crate::limits;
use crate::model::{Problem, Severity, format_bytes};
use crate::storage::log::data_directory::replacement::SET_ASIDE;
use crate::storage::log::data_directory::sizes::unshared_bytes;
use crate::storage::log::disk::{Disk, RealDisk};
use crate::types::{ServerId, Span};
use crate::util::address::split_port;
use crate::util::dns::{self, AddressCache};

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(in crate::server) struct Surroundings {
    pub problems: Vec<Problem>,
    /// The configured name that has the addresses of several servers.
    pub shared_name: Option<String>,
}

/// The event loop's handle. Dropping it ends the thread.
pub(in crate::server) struct SurroundingsWatcher {
    config: Arc<Mutex<Arc<Config>>>,
    changes: Receiver<Surroundings>,
}

impl SurroundingsWatcher {
    pub fn spawn(
        config: Arc<Config>,
        own: ServerConfig,
        data: PathBuf,
        notify: impl Fn() + Send + 'static,
    ) -> io::Result<SurroundingsWatcher> {
        let (config, (sender, changes)) = (Arc::new(Mutex::new(config)), bounded(1));
        let current = Arc::downgrade(&config);
        let run = move || watch(&current, &own, &data, &sender, notify);
        std::thread::Builder::new().name("surroundings".to_owned()).spawn(run)?;
        Ok(SurroundingsWatcher { config, changes })
    }

    pub fn set_config(&self, config: &Arc<Config>) {
        *self.config.lock().unwrap_or_else(PoisonError::into_inner) = Arc::clone(config);
    }

    pub fn take_change(&self) -> Option<Surroundings> {
        self.changes.try_iter().last()
    }
}

fn watch(
    config: &Weak<Mutex<Arc<Config>>>,
    own: &ServerConfig,
    data: &Path,
    changes: &Sender<Surroundings>,
    notify: impl Fn(),
) {
    let (me, mut reported, mut set_aside) = (own.id, Surroundings::default(), SetAsideSize::default());
    while let Some(config) = config.upgrade().map(|it| it.lock().unwrap_or_else(PoisonError::into_inner).clone()) {
        let mut problems = dns_problems(dns::cache(), &config, me);
        problems.extend(address_problem(dns::cache(), &config, own));
        problems.extend(inode_problem(data, me));
        problems.extend(set_aside.problem(data, &config, me));
        let found = Surroundings { problems, shared_name: shared_name(dns::cache(), &config) };
        if found != reported && changes.try_send(found.clone()).is_ok() {
            for Problem { cause, remedy, .. } in found.problems.iter().filter(|it| !reported.problems.contains(it)) {
                log::warn!("{cause}: {remedy}");
            }
            reported = found;
            notify();
        }
        std::thread::sleep(Duration::from_micros(limits::SURROUNDINGS_INTERVAL.0));
    }
}

/// Reports the names that do not resolve. That is only a note while their earlier addresses are usable.
fn dns_problems(cache: &Arc<AddressCache>, config: &Config, me: ServerId) -> Vec<Problem> {
    let members = config.servers.iter().map(|server| (server.host.as_str(), Some(Span(u64::MAX))));
    // The warning comes before the addresses expire.
    let lifetime = Span(limits::DELIVERY_ADDRESS_LIFETIME.0 / 2);
    let provider = config
        .oidc()
        .map(|it| (it.host.as_str(), true))
        .filter(|(host, _)| config.delivery().proxy_for(host).is_none());
    let services = config
        .delivery()
        .hosts()
        .chain(provider)
        .map(|(host, is_authenticated)| (host, is_authenticated.then_some(lifetime)));
    let (mut remembered, mut unknown, mut causes) = (BTreeSet::new(), BTreeSet::new(), BTreeSet::new());
    for (host, max_age) in members.chain(services).filter(|(host, _)| !is_loopback(host)) {
        cache.prefetch(host, limits::DNS_PREFETCH_INTERVAL);
        let Some(cause) = cache.failure(host) else { continue };
        let is_usable = max_age.is_some_and(|age| cache.recall_within(&host.to_ascii_lowercase(), age).is_some());
        (if is_usable { &mut remembered } else { &mut unknown }).insert(host);
        causes.insert(cause);
    }
    let cause = causes.pop_first().unwrap_or_default();
    let problem = |code, severity, hosts: BTreeSet<&str>, effect| {
        let names = Some(Vec::from_iter(hosts).join(", ")).filter(|names| !names.is_empty())?;
        let remedy = format!("repair DNS ({cause}), or add the names to /etc/hosts on {me}");
        Some(Problem::new(code, severity, [me], format!("DNS fails for {names} on {me}{effect}"), remedy))
    };
    let note = problem("dns_fallback", Severity::Note, remembered, ", which uses the last known addresses");
    problem("dns_failing", Severity::Warning, unknown, "").into_iter().chain(note).collect()
}

/// Finds the shared name by its addresses, because `names` may also list a proxy or a future server.
fn shared_name(cache: &Arc<AddressCache>, config: &Config) -> Option<String> {
    let addresses = |host: &str| {
        cache.prefetch(host, limits::DNS_PREFETCH_INTERVAL);
        cache.recall(host).unwrap_or_default()
    };
    let public: Vec<_> = config.servers.iter().filter_map(ServerConfig::public_http_address).collect();
    let hosts: BTreeSet<_> = public.iter().map(|it| split_port(it).0).filter(|host| !is_loopback(host)).collect();
    let names = config.http.public_url.iter().map(|url| url.host()).chain(config.http.names.iter().map(String::as_str));
    let is_shared = |name: &&str| {
        let own = addresses(name);
        let of_servers = hosts.iter().filter_map(|host| addresses(host).into_iter().find(|it| own.contains(it)));
        // A cluster that has shrunk keeps its name, which still has the addresses of the former servers.
        let count = BTreeSet::from_iter(of_servers).len();
        count >= 2 || (count == hosts.len() && own.iter().filter(|it| it.is_ipv4() == own[0].is_ipv4()).count() >= 2)
    };
    names.filter(|name| !hosts.is_empty() && !hosts.contains(name)).find(is_shared).map(str::to_string)
}

/// Compares this server's address in its file with the one in the log. Links and local commands hide a wrong one, because they
/// also use the addresses in the files.
fn address_problem(cache: &Arc<AddressCache>, config: &Config, file: &ServerConfig) -> Option<Problem> {
    let (me, logged) = (file.id, config.server(file.id)?);
    let addresses = |host: &str| match host.parse() {
        Ok(address) => Some(vec![address]),
        Err(_) if host.eq_ignore_ascii_case("localhost") => Some(vec![Ipv4Addr::LOCALHOST.into()]),
        Err(_) => {
            cache.prefetch(host, limits::DNS_PREFETCH_INTERVAL);
            // A name whose first lookup has no result yet is not known to differ.
            cache.recall(host).or_else(|| cache.failure(host).map(|_| Vec::new()))
        }
    };
    let is_same_host = logged.host.eq_ignore_ascii_case(&file.host)
        || addresses(&logged.host)
            .zip(addresses(&file.host))
            .is_none_or(|(one, other)| one.iter().any(|it| other.contains(it)));
    if is_same_host && (logged.client_port, logged.peer_port) == (file.client_port, file.peer_port) {
        return None;
    }
    let describe = |it: &ServerConfig| format!("{} (peer port {})", it.address(it.client_port), it.peer_port);
    let cause = format!("the cluster advertises {me} at {}, but it runs at {}", describe(logged), describe(file));
    let ServerConfig { host, client_port, peer_port, .. } = file;
    let remedy = format!(
        "correct the file of {me} and restart it, or run `syncnetctl member set-address {me} {host} --client-port \
         {client_port} --peer-port {peer_port}`"
    );
    Some(Problem::new("address_differs", Severity::Warning, [me], cause, remedy))
}

/// When the data that was set aside was last measured, and how much deleting it would free.
#[derive(Default)]
struct SetAsideSize(Option<(Instant, u64)>);

impl SetAsideSize {
    /// Names that data if the disk is running out of space.
    fn problem(&mut self, data: &Path, config: &Config, me: ServerId) -> Option<Problem> {
        let path = Some(data.join(SET_ASIDE)).filter(|path| path.exists())?;
        let space = RealDisk::new(data).space().ok()?;
        let needed = limits::file_disk_reserve(space.all, config.log.segment_size) + config.files.size_max;
        if space.free >= needed.min(space.all / limits::SET_ASIDE_FREE_DIVISOR) {
            return None;
        }
        self.0.take_if(|(measured, _)| measured.elapsed() >= Duration::from_micros(limits::SET_ASIDE_INTERVAL.0));
        let (_, bytes) = *self.0.get_or_insert_with(|| (Instant::now(), unshared_bytes(&path)));
        let cause = format!(
            "the disk of {me} is nearly full, and the data that it has set aside takes {}",
            format_bytes(bytes)
        );
        let remedy =
            format!("move {} to another disk, or delete it once you have what you need from it", path.display());
        (bytes >= space.all / limits::SET_ASIDE_SHARE_DIVISOR)
            .then(|| Problem::new("set_aside_large", Severity::Warning, [me], cause, remedy))
    }
}

fn inode_problem(data: &Path, me: ServerId) -> Option<Problem> {
    let remedy = format!("delete unneeded files on that file system (see `df -i`), or {me} cannot restart");
    let cause = format!("the disk of {me} has few or no free inodes");
    is_low_on_inodes(data).then(|| Problem::new("inodes_low", Severity::Warning, [me], cause, remedy))
}

pub(in crate::server) fn is_low_on_inodes(path: &Path) -> bool {
    // File systems without a fixed number of inodes report 0 in total.
    let stat = path.ancestors().find_map(|path| rustix::fs::statvfs(path).ok());
    stat.is_some_and(|stat| stat.f_favail < limits::INODES_FREE_MIN.min(stat.f_files / 10))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_name_and_its_address_are_the_same_host() {
        let cache = AddressCache::new(|_| Err(io::Error::other("no name server")));
        cache.remember("one", &[[192, 0, 2, 1].into()]);
        let config = |host: &str, port: u16| {
            let ports = format!("client_port = {port}\nheartbeat_port = 3\npeer_port = 4");
            let server = format!("[[server]]\nid = 'a'\nring_position = 0\nhost = '{host}'\n{ports}\n");
            crate::config::parse(&format!("[cluster]\nname = 'x'\nsecret_file = 's'\n{server}"), Path::new(""))
                .unwrap()
                .config
        };
        let differs =
            |logged, file, port| address_problem(&cache, &config(logged, 1), &config(file, port).servers[0]).is_some();
        assert!(
            !differs("one", "192.0.2.1", 1) && !differs("192.0.2.1", "ONE", 1) && !differs("localhost", "127.0.0.1", 1)
        );
        assert!(differs("one", "192.0.2.2", 1) && differs("192.0.2.2", "one", 1) && differs("one", "192.0.2.1", 2));
    }

    #[test]
    fn the_shared_name_is_the_one_with_the_addresses_of_several_servers() {
        let cache = AddressCache::new(|_| Err(io::Error::other("no name server")));
        for (host, ends) in
            [("chat", &[1, 2, 3][..]), ("proxy", &[1]), ("one", &[1]), ("two", &[2]), ("other", &[8, 9])]
        {
            cache.remember(host, &Vec::from_iter(ends.iter().map(|end| [192, 0, 2, *end].into())));
        }
        let shared = |names: &str, hosts: &[&str]| {
            let server = |(n, host)| {
                let ports = "client_port = 1\nhttp_port = 2\nheartbeat_port = 3\npeer_port = 4";
                format!("[[server]]\nid = '{host}'\nring_position = {n}\nhost = '{host}'\n{ports}\n")
            };
            let servers: String = hosts.iter().enumerate().map(server).collect();
            let text = format!("[cluster]\nname = 'x'\nsecret_file = 's'\n[http]\nnames = [{names}]\n{servers}");
            shared_name(&cache, &crate::config::parse(&text, Path::new("")).unwrap().config)
        };
        for hosts in [&["one", "two", "192.0.2.3"][..], &["one"]] {
            assert_eq!(shared("'future', 'proxy', 'other', 'chat'", hosts).as_deref(), Some("chat"));
            assert_eq!(shared("'future', 'proxy', 'other', 'one'", hosts), None);
        }
    }
}
