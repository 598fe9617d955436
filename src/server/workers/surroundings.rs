//! A thread that watches what a server depends on besides its peers: DNS, and the inodes of its data disk. It also looks up
//! the names that are rarely needed, so that their addresses are known before DNS fails.

use std::collections::BTreeSet;
use std::io;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, PoisonError, Weak};
use std::time::Duration;

use crossbeam_channel::{Receiver, Sender, bounded};

use crate::config::{Config, ServerConfig, is_loopback};
use crate::limits;
use crate::model::{Problem, Severity};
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
        (config, me): (Arc<Config>, ServerId),
        data: PathBuf,
        notify: impl Fn() + Send + 'static,
    ) -> io::Result<SurroundingsWatcher> {
        let (config, (sender, changes)) = (Arc::new(Mutex::new(config)), bounded(1));
        let current = Arc::downgrade(&config);
        let run = move || watch(&current, me, &data, &sender, notify);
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
    me: ServerId,
    data: &Path,
    changes: &Sender<Surroundings>,
    notify: impl Fn(),
) {
    let mut reported = Surroundings::default();
    while let Some(config) = config.upgrade().map(|it| it.lock().unwrap_or_else(PoisonError::into_inner).clone()) {
        let problems = dns_problems(dns::cache(), &config, me).into_iter().chain(inode_problem(data, me)).collect();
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
