//! Starts SyncNet and ntfy with equivalent settings. ntfy listens only on loopback, and has no upstream server, Firebase
//! key, web push or mail server, so it connects to nothing.

use std::fs;
use std::net::TcpStream;
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};
use std::process::Command;

use tempfile::TempDir;

use crate::support::cluster::{Cluster, Options};
use crate::support::environment::isolated;
use crate::support::ports::tcp_port;
use crate::support::run::{Running, run, spawn};
use crate::support::skip::{Skip, skip};
use crate::support::{package_dir, wait_until};

/// Tokens in ntfy's format. The first is also SyncNet's cluster token.
pub const TOKEN: &str = "tk_0123456789abcdefghijklmnopqrs";
const SCOPED_TOKEN: &str = "tk_srqponmlkjihgfedcba9876543210";

/// The password of every account, and its bcrypt hash from `ntfy user hash`.
const PASSWORD: &str = "correct horse";
const PASSWORD_HASH: &str = "$2a$10$pExE0VpSpmrVJqtGtoXJ6ubJeHSG/Hx4mVw3/yrWYSP3OEvrMLCaW";

#[derive(Clone, Copy, Debug, PartialEq)]
pub enum Access {
    /// No request needs a token.
    Open,
    /// Publishing and subscribing need a token.
    Closed,
}

/// What a case needs to know about a server.
pub struct Target {
    pub address: String,
    pub access: Access,
    /// A token that may use only the topic `code`.
    pub scoped_token: String,
}

pub struct SyncNet {
    pub target: Target,
    pub cluster: Cluster,
}

impl SyncNet {
    pub fn start(access: Access) -> SyncNet {
        let settings = match access {
            Access::Open => "",
            Access::Closed => "[http]\ntoken_file = \"tokens\"\ntrust_loopback = false",
        };
        let mut cluster = Cluster::configured(Options { cluster: settings, single_server: true, ..Options::default() });
        fs::write(cluster.path("tokens"), TOKEN).unwrap();
        fs::set_permissions(cluster.path("tokens"), fs::Permissions::from_mode(0o600)).unwrap();
        cluster.launch_all();
        cluster.await_leader("server1");
        let mut scoped_token = String::new();
        if access == Access::Closed {
            let mut login = cluster.command("syncnet", &["login", "--new", "ann"]);
            login.env("SYNCNET_PASSWORD", PASSWORD);
            run(login, "").code(0);
            cluster.syncnet(&["send", "code", "first"], "").code(0);
            scoped_token = cluster.syncnet(&["token", "new", "--room", "code", "ci"], "").code(0).stdout.trim().into();
        }
        SyncNet { target: Target { address: cluster.http("server1"), access, scoped_token }, cluster }
    }
}

pub struct Ntfy {
    pub target: Target,
    _process: Running,
    _directory: TempDir,
}

impl Ntfy {
    /// Returns `None` if ntfy is not installed.
    pub fn start(access: Access) -> Option<Ntfy> {
        let program = find_ntfy()?;
        let (directory, address) = (TempDir::new().unwrap(), format!("127.0.0.1:{}", tcp_port()));
        let mut config = format!(
            "listen-http: {address}\nbase-url: http://{address}\nattachment-cache-dir: files\nlog-level: warn\n\
             visitor-request-limit-exempt-hosts: 127.0.0.1\n"
        );
        if access == Access::Closed {
            config += &format!(
                "auth-file: auth.db\nauth-default-access: deny-all\nauth-access: ['ann:code:rw']\n\
                 auth-users: ['web:{PASSWORD_HASH}:admin', 'ann:{PASSWORD_HASH}:user']\n\
                 auth-tokens: ['web:{TOKEN}', 'ann:{SCOPED_TOKEN}']\n"
            );
        }
        fs::write(directory.path().join("server.yml"), config).unwrap();
        let mut serve = command(&program, directory.path());
        serve.args(["serve", "--config", "server.yml"]);
        let process = spawn(serve);
        wait_until("ntfy listens", || TcpStream::connect(&address).is_ok());
        let target = Target { address, access, scoped_token: SCOPED_TOKEN.into() };
        Some(Ntfy { target, _process: process, _directory: directory })
    }
}

/// Returns the path of ntfy, or prints that the test is skipped.
pub fn find_ntfy() -> Option<PathBuf> {
    let path = std::env::var_os("PATH").unwrap_or_default();
    let directories = [package_dir().join("target/foreign/ntfy/bin")].into_iter().chain(std::env::split_paths(&path));
    // An unrelated Python program and ntfy's client-only builds have the same name, but cannot serve.
    let can_serve = |program: &PathBuf| {
        let help = command(program, &package_dir()).args(["serve", "--help"]).output();
        help.is_ok_and(|help| String::from_utf8_lossy(&help.stdout).contains("--listen-http"))
    };
    let found = directories.map(|directory| directory.join("ntfy")).find(can_serve);
    if found.is_none() {
        skip(Skip::NoNtfy);
    }
    found
}

/// Returns a command that inherits none of the user's ntfy settings.
pub fn command(program: &Path, directory: &Path) -> Command {
    let mut command = isolated(program);
    command.env("HOME", directory).current_dir(directory);
    command
}
