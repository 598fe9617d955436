//! A temporary local cluster for benchmarks that inject failures. It runs three servers with the default timeouts on
//! free ports, with their data in a temporary directory. Dropping the cluster kills the servers and removes the
//! directory.

use std::fs::{self, File};
use std::net::{TcpListener, UdpSocket};
use std::path::PathBuf;
use std::process::{Child, Command, Stdio};
use std::time::{Duration, Instant};

use crossbeam_channel::Receiver;
use rustix::process::{Pid, Signal, kill_process};

use super::{BenchError, StepError};
use crate::cli::status::demo::daemon_path;
use crate::cli::status::health::{Health, evaluate};
use crate::cli::status::query::{StatusClient, survey};
use crate::tls::trust::TlsConnector;
use crate::types::Span;
use crate::util::machine;

const SERVERS: usize = 3;
/// The range from which server ports are picked. It lies below the ephemeral port range to avoid conflicts.
const PORTS: std::ops::Range<u64> = 12_000..30_000;
/// How long to wait for the cluster to become healthy.
const STARTUP_TIMEOUT: Duration = Duration::from_secs(60);
const TIMEOUT: Span = Span::from_ms(1_000);

/// A running local cluster.
pub struct LocalCluster {
    directory: PathBuf,
    program: PathBuf,
    /// The client `host:port` of each server, in ring order.
    pub addresses: Vec<String>,
    children: Vec<Option<Child>>,
    /// The CPUs that the servers may run on.
    processors: Vec<u16>,
}

impl LocalCluster {
    /// Starts the cluster on the given CPUs, using the `syncnetd` next to this executable.
    ///
    /// # Errors
    /// Fails if the executable, the ports or the directory are unavailable.
    pub fn start(processors: &[u16]) -> Result<LocalCluster, BenchError> {
        let program = daemon_path().map_err(BenchError::failed)?;
        let name = format!("syncnet-bench-{}-{:x}", std::process::id(), getrandom::u64().unwrap_or(0));
        let directory = std::env::temp_dir().join(name);
        let ports = free_ports(4 * SERVERS)?;
        let addresses = ports.iter().take(SERVERS).map(|port| format!("127.0.0.1:{port}"));
        let mut cluster = LocalCluster {
            addresses: addresses.collect(),
            children: (0..SERVERS).map(|_| None).collect(),
            directory,
            program,
            processors: processors.to_vec(),
        };
        let created = fs::create_dir(&cluster.directory)
            .and_then(|()| fs::write(cluster.directory.join("cluster.toml"), configuration(&ports)));
        created.map_err(|error| cluster.io_error(&error))?;
        for n in 0..SERVERS {
            cluster.launch(n)?;
        }
        Ok(cluster)
    }

    fn io_error(&self, error: &std::io::Error) -> BenchError {
        BenchError::failed(format!("{}: {error}", self.directory.display()))
    }

    /// Starts a server, appending to its log file.
    ///
    /// # Errors
    /// Fails if the process cannot be spawned.
    pub fn launch(&mut self, n: usize) -> Result<(), BenchError> {
        let id = format!("server{}", n + 1);
        let log = File::options()
            .create(true)
            .append(true)
            .open(self.directory.join(format!("{id}.log")))
            .map_err(|error| self.io_error(&error))?;
        // A child inherits the CPU affinity of the spawning thread, but only the load generator should be pinned.
        let own_affinity = machine::processors();
        let _ = machine::pin(&self.processors);
        let child = Command::new(&self.program)
            .current_dir(&self.directory)
            .args(["--config", "cluster.toml", "--server-id", &id, "--data-dir", &id])
            .stdin(Stdio::null())
            .stdout(Stdio::null())
            .stderr(log)
            .spawn();
        let _ = machine::pin(&own_affinity);
        let child = child.map_err(|error| BenchError::failed(format!("{}: {error}", self.program.display())))?;
        if let Some(slot) = self.children.get_mut(n) {
            *slot = Some(child);
        }
        Ok(())
    }

    /// Kills a server with SIGKILL.
    pub fn kill(&mut self, n: usize) {
        if let Some(mut child) = self.children.get_mut(n).and_then(Option::take) {
            // The child has not been reaped, so its PID cannot have been reused.
            let _ = child.kill();
            let _ = child.wait();
        }
    }

    /// Pauses or resumes a server.
    pub fn set_paused(&self, n: usize, paused: bool) {
        if let Some(child) = self.children.get(n).and_then(Option::as_ref) {
            let signal = if paused { Signal::STOP } else { Signal::CONT };
            let _ = kill_process(Pid::from_child(child), signal);
        }
    }

    /// Waits until the cluster is healthy and led by its preferred leader, which is the last server.
    ///
    /// # Errors
    /// Fails on a timeout or an interrupt.
    pub fn wait_until_healthy(&self, interrupts: &Receiver<()>) -> Result<(), StepError> {
        let deadline = Instant::now() + STARTUP_TIMEOUT;
        loop {
            let survey = survey(&self.addresses, TIMEOUT, &StatusClient::guest(TlsConnector::off()));
            let verdict = evaluate(&survey.rows);
            let preferred = format!("server{SERVERS}");
            let preferred_leads =
                survey.rows.iter().filter_map(|row| row.answer.as_ref()?.leader).all(|id| id.as_str() == preferred);
            if verdict.health == Health::Healthy && preferred_leads {
                return Ok(());
            }
            if Instant::now() > deadline {
                let log = fs::read_to_string(self.directory.join("server1.log")).unwrap_or_default();
                let end: Vec<&str> = log.lines().rev().take(3).collect();
                return Err(BenchError::no_response(&format!(
                    "the benchmark cluster did not become healthy within one minute: {verdict}; last lines \
                         of server1's log, newest first: {}",
                    end.join(" / ")
                ))
                .into());
            }
            if interrupts.recv_timeout(Duration::from_millis(50)).is_ok() {
                return Err(StepError::Interrupted);
            }
        }
    }
}

impl Drop for LocalCluster {
    fn drop(&mut self) {
        for n in 0..self.children.len() {
            self.kill(n);
        }
        let _ = fs::remove_dir_all(&self.directory);
    }
}

/// Finds `count` free ports. The sockets stay bound during the search so that no port is picked twice.
fn free_ports(count: usize) -> Result<Vec<u16>, BenchError> {
    let mut held = Vec::new();
    for _ in 0..10_000 {
        if held.len() == count {
            break;
        }
        let random = getrandom::u64().map_err(BenchError::failed)?;
        let port = u16::try_from(PORTS.start + random % (PORTS.end - PORTS.start)).unwrap_or(u16::MAX);
        let sockets =
            TcpListener::bind(("127.0.0.1", port)).and_then(|tcp| Ok((tcp, UdpSocket::bind(("127.0.0.1", port))?)));
        if let Ok(sockets) = sockets {
            held.push((port, sockets));
        }
    }
    if held.len() < count {
        return Err(BenchError::failed("no free ports"));
    }
    Ok(held.into_iter().map(|(port, _)| port).collect())
}

fn configuration(ports: &[u16]) -> String {
    let mut text = "[cluster]\nname = \"bench\"\n".to_string();
    let port = |of: usize, n: usize| ports.get(of * SERVERS + n).copied().unwrap_or_default();
    for n in 0..SERVERS {
        text += &format!(
            "[[server]]\nid = \"server{}\"\nring_position = {n}\nhost = \"127.0.0.1\"\nclient_port = {}\nhttp_port = {}\n\
             heartbeat_port = {}\npeer_port = {}\n",
            n + 1,
            port(0, n),
            port(1, n),
            port(2, n),
            port(3, n)
        );
    }
    text
}

/// The index of the preferred leader.
pub const LEADER: usize = SERVERS - 1;

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn servers_do_not_inherit_the_load_generator_affinity() {
        let allowed = |task: &str| {
            let status = fs::read_to_string(format!("/proc/{task}/status")).unwrap();
            status.lines().find(|line| line.starts_with("Cpus_allowed:")).map(str::to_string)
        };
        let (processors, all) = (machine::processors(), allowed("thread-self"));
        machine::pin(&processors[..1]).unwrap();
        let pinned = allowed("thread-self");
        let mut cluster = LocalCluster {
            directory: tempfile::tempdir().unwrap().keep(),
            program: "/bin/false".into(),
            addresses: Vec::new(),
            children: vec![None],
            processors,
        };
        cluster.launch(0).unwrap();
        let child = cluster.children[0].as_ref().unwrap().id().to_string();
        assert_eq!((allowed(&child), allowed("thread-self")), (all, pinned));
    }

    #[test]
    fn generated_configuration_is_valid() {
        let ports = free_ports(4 * SERVERS).unwrap();
        let parsed = crate::config::parse(&configuration(&ports), std::path::Path::new("cluster.toml")).unwrap();
        assert_eq!(parsed.config.servers.len(), SERVERS);
        assert_eq!(parsed.config.servers[LEADER].client_port, ports[LEADER]);
    }
}
