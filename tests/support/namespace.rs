//! A private network namespace that disappears with the test.

use std::fs::File;
use std::os::fd::AsFd;
use std::path::Path;

use rustix::thread::{LinkNameSpaceType, move_into_link_name_space};

use super::cluster::Host;
use super::environment::isolated;
use super::run::{Running, run, spawn};
use super::skip::{Skip, skip};
use super::wait_until;

pub struct Namespace {
    /// Keeps the namespace alive until its standard input is closed.
    _holder: Running,
    /// The holder's PID, by which `ip` can refer to the namespace.
    pub pid: String,
    file: File,
}

impl Namespace {
    /// Creates a namespace with only a loopback interface. Prints a skip message and returns `None` if that is not
    /// permitted.
    pub fn create() -> Option<Namespace> {
        let tried = isolated("unshare").args(["--net", "--mount", "ip", "link", "set", "lo", "up"]).output();
        if !tried.is_ok_and(|tried| tried.status.success()) {
            skip(Skip::NoNamespaces);
            return None;
        }
        let mut command = isolated("unshare");
        command.args(["--net", "sh", "-c", "ip link set lo up && echo $$ && exec cat"]);
        let holder = spawn(command);
        wait_until("the namespace exists", || !holder.output().is_empty());
        let pid = holder.output().trim().to_string();
        let file = File::open(format!("/proc/{pid}/ns/net")).expect("a running process");
        Some(Namespace { _holder: holder, pid, file })
    }

    /// Returns a host in this namespace that others know by the given name or address.
    pub fn host(&self, address: &str) -> Host {
        Host { address: address.to_string(), namespace: Some(format!("/proc/{}/ns/net", self.pid)) }
    }

    /// Runs `ip` commands, one per line.
    #[track_caller]
    pub fn ip(&self, commands: &str) {
        let mut command = self.host("").command(Path::new("ip"));
        command.args(["-batch", "-"]);
        run(command, &format!("{commands}\n")).code(0);
    }

    /// Calls `open` inside the namespace. A socket stays in the namespace in which it was created.
    pub fn enter<T: Send>(&self, open: impl FnOnce() -> T + Send) -> T {
        let file = self.file.as_fd();
        std::thread::scope(|scope| {
            let inside = scope.spawn(|| {
                move_into_link_name_space(file, Some(LinkNameSpaceType::Network)).expect("a network namespace");
                open()
            });
            inside.join().unwrap_or_else(|panic| std::panic::resume_unwind(panic))
        })
    }
}
