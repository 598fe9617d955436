//! Checks this build against each release that `scripts/release/record_release.sh` has recorded. `docs/internals/testing.md` lists the files
//! of a recording.

use std::fs;
use std::net::UdpSocket;
use std::path::{Path, PathBuf};

use syncnet::chat::State;
use syncnet::client::settings::{Environment, ExplicitSettings};
use syncnet::client::target::Target;
use syncnet::storage::log::checkpoint;

use super::replay::{checkpoints, replay};
use super::{conversation, recorded, transcript};
use crate::support::cluster::{Cluster, Host, Options, Server, current_build};
use crate::support::environment::isolated;
use crate::support::receiver::Receiver;
use crate::support::run::{RunOutput, run};
use crate::support::wait_until;

/// The log of a changed membership holds addresses, so a recorded cluster always runs on the same ones. No other test
/// uses this loopback address or these ports.
const HOST: &str = "127.83.78.1";
const FIRST_PORT: u16 = 32_100;
/// The endpoint in a recorded configuration. The recorded data has nothing left to send to it.
const UNUSED_ENDPOINT: &str = "http://127.83.78.1:32098";

/// The servers of a recorded cluster, after `server4` has replaced `server2`.
pub const MEMBERS: [&str; 3] = ["server1", "server3", "server4"];
pub const LEADER: &str = "server4";

/// Waits until no other test, in any process, uses the recorded addresses. Dropping the socket releases them.
pub fn reserve_addresses() -> UdpSocket {
    let mut socket = None;
    wait_until("the recorded addresses are free", || {
        socket = UdpSocket::bind((HOST, FIRST_PORT - 1)).ok();
        socket.is_some()
    });
    socket.expect("a bound socket")
}

/// Returns `server1` to `server4` on the recorded addresses. The caller provides their configuration files.
pub fn four_servers(programs: &Path) -> Cluster {
    let hosts = vec![Host { address: HOST.to_string(), namespace: None }; 4];
    let options = Options { secret: true, ..Options::default() };
    let mut cluster = Cluster::configured_on(options, &hosts, Host::localhost(), &std::env::temp_dir());
    for (Server { client_port, http_port, peer_port, heartbeat_port, .. }, port) in
        cluster.servers.iter_mut().zip((FIRST_PORT..).step_by(4))
    {
        (*client_port, *http_port, *peer_port, *heartbeat_port) = (port, port + 1, port + 2, port + 3);
    }
    prepare(cluster, programs)
}

fn prepare(mut cluster: Cluster, programs: &Path) -> Cluster {
    syncnetctl(&cluster, "secret hook.secret");
    (cluster.programs, cluster.user) = (programs.to_path_buf(), "guest");
    cluster
}

pub fn start(cluster: &mut Cluster) {
    fs::write(cluster.path("notes.txt"), "sent with syncnet\n").expect("a writable directory");
    cluster.launch_all();
    cluster.await_leader(&cluster.servers.last().expect("a server").id);
    cluster.await_applied();
}

#[track_caller]
pub fn syncnetctl(cluster: &Cluster, line: &str) -> RunOutput {
    run(cluster.command("syncnetctl", &line.split(' ').collect::<Vec<_>>()), "").code(0)
}

/// Runs `syncnet` without any setting but the home directory `home`.
#[track_caller]
pub fn syncnet_at_home(cluster: &Cluster, line: &str) -> RunOutput {
    let mut command = cluster.bare_command("syncnet", &line.split(' ').collect::<Vec<_>>());
    command.env_clear().env("HOME", cluster.path("home")).env("USER", "cleo");
    run(command, "").code(0)
}

/// The directory of one release.
pub struct Recording(PathBuf);

impl Recording {
    fn open(directory: PathBuf) -> Option<Recording> {
        directory.join("activity.txt").exists().then_some(Recording(directory))
    }

    fn all() -> Vec<Recording> {
        let entries = fs::read_dir(recorded("")).expect("a directory");
        let all: Vec<_> = entries.filter_map(|entry| Recording::open(entry.expect("an entry").path())).collect();
        assert!(!all.is_empty());
        all
    }

    /// Returns the recording and the programs of the release that the environment names.
    pub fn selected() -> Option<(Recording, PathBuf)> {
        let recording = Recording::open(recorded(std::env::var("SYNCNET_RELEASE_COMMIT").ok()?.get(..7)?))?;
        Some((recording, std::env::var_os("SYNCNET_RELEASE")?.into()))
    }

    pub fn file(&self, name: &str) -> PathBuf {
        self.0.join(name)
    }

    pub fn read(&self, name: &str) -> String {
        fs::read_to_string(self.file(name)).expect("a readable file")
    }

    /// Returns the configuration that earlier releases would reject.
    pub fn settings(&self) -> String {
        fs::read_to_string(self.file("settings.toml")).unwrap_or_default()
    }

    /// Returns the same, with a receiver that accepts every page in place of [`UNUSED_ENDPOINT`].
    pub fn settings_with_receiver(&self) -> String {
        self.settings().replace(UNUSED_ENDPOINT, &Receiver::start().url)
    }

    pub fn single_server(&self, programs: &Path) -> Cluster {
        let cluster = Cluster::configured(Options { single_server: true, secret: true, ..Options::default() });
        let file = cluster.path("cluster.toml");
        fs::write(&file, fs::read_to_string(&file).expect("a readable file") + &self.settings_with_receiver())
            .expect("a writable file");
        prepare(cluster, programs)
    }

    fn extract(&self, archive: &str, cluster: &Cluster) {
        let mut tar = isolated("tar");
        tar.arg("-xzf").arg(self.file(archive)).current_dir(cluster.path(""));
        run(tar, "").code(0);
    }

    /// Returns the recorded cluster. Call [`reserve_addresses`] before starting it.
    pub fn unpack(&self, programs: &Path) -> Cluster {
        let mut cluster = four_servers(programs);
        cluster.servers.retain(|server| MEMBERS.contains(&&*server.id));
        self.extract("data.tar.gz", &cluster);
        cluster
    }

    /// Starts a single server from the recorded backup.
    pub fn restore(&self, programs: &Path) -> Cluster {
        let mut cluster = self.single_server(programs);
        self.extract("backup.tar.gz", &cluster);
        syncnetctl(&cluster, "backup verify backup");
        super::restore_server1(&cluster, "backup");
        cluster.launch_all();
        // A restore pauses delivery, and a cluster with destinations is degraded until it resumes.
        if self.settings().contains("[[endpoint]]") {
            cluster.await_serving("server1");
            syncnetctl(&cluster, "config set --config cluster.toml delivery.paused false");
        }
        cluster.await_leader("server1");
        cluster.await_applied();
        cluster
    }

    pub fn check_activity(&self, servers: &Path, clients: &Path) {
        let mut cluster = self.single_server(servers);
        start(&mut cluster);
        cluster.programs = clients.to_path_buf();
        transcript::play(&self.file("activity.txt"), &cluster);
    }

    pub fn check_contents(&self, cluster: &Cluster) {
        transcript::play(&self.file("contents.txt"), cluster);
        conversation::play(&self.read("native.txt"), &cluster.address("server1"));
    }

    pub fn check_data(&self, programs: &Path) {
        for keeps_checkpoint in [true, false] {
            let _addresses = reserve_addresses();
            let mut cluster = self.unpack(programs);
            if !keeps_checkpoint {
                for state in checkpoints(&cluster) {
                    fs::remove_file(cluster.path("server1").join(checkpoint::file_name(state.applied())))
                        .expect("a writable directory");
                }
            }
            for id in MEMBERS {
                syncnetctl(&cluster, &format!("log verify {id}"));
            }
            start(&mut cluster);
            self.check_contents(&cluster);
            check_logins(&cluster);
            // A backup that the release has started can be continued.
            self.extract("backup.tar.gz", &cluster);
            syncnetctl(&cluster, "backup create --config cluster.toml backup");
            syncnetctl(&cluster, "backup verify backup");
        }
    }

    pub fn check_backup(&self, programs: &Path) {
        transcript::play(&self.file("restored.txt"), &self.restore(programs));
    }
}

/// Checks that `clusters.toml` selects the servers and key of the last login, and the pin of the earlier one.
fn check_logins(cluster: &Cluster) {
    let environment = Environment { state_home: Some(cluster.path("home/.local/state")), ..Environment::default() };
    let resolve = |servers: Vec<String>| {
        Target::resolve(&ExplicitSettings { servers, ..ExplicitSettings::default() }, &environment).expect("a target")
    };
    let pinned = fs::read_to_string(cluster.path("home/pinned")).expect("a readable file");
    let (address, pin) = pinned.split_once(' ').expect("an address and a pin");
    assert_eq!(resolve(vec![address.to_string()]).settings.tls.to_string(), pin);
    // This also keeps the next command away from the default address.
    assert!(resolve(Vec::new()).settings.servers.contains(&cluster.address("server1")));
    // The order is that of the keys, which each recording has chosen at random.
    let mut labels = syncnet_at_home(cluster, "token list --json").texts("label");
    labels.sort();
    assert_eq!(labels, ["ci", "laptop"]);
}

#[test]
fn clients_get_the_recorded_responses() {
    Recording::all().iter().for_each(|recording| recording.check_activity(&current_build(), &current_build()));
}

#[test]
fn a_cluster_keeps_its_contents_members_settings_and_logins() {
    Recording::all().iter().for_each(|recording| recording.check_data(&current_build()));
}

#[test]
fn a_backup_restores_without_loss() {
    Recording::all().iter().for_each(|recording| recording.check_backup(&current_build()));
}

#[test]
fn the_log_replays_to_the_checkpoint_of_the_release() {
    for recording in Recording::all() {
        let cluster = recording.unpack(&current_build());
        let expected = checkpoints(&cluster).pop().expect("a checkpoint");
        let replayed = replay(&cluster, State::new(), expected.applied());
        assert_eq!(replayed.digest(), expected.digest());
        assert_eq!(replayed, expected);
    }
}
