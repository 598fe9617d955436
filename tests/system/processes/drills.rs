//! Runs the recovery procedures of `docs/operate/recovery.md` as they are printed, on a closed TLS cluster. Each machine has its
//! own network, processes and system directories. Only `sudo` and `systemctl` are replaced.

use std::fs;
use std::os::unix::fs::{PermissionsExt, chown};
use std::path::{Path, PathBuf};
use std::process::Command;

use tempfile::TempDir;

use crate::support::cluster::current_build;
use crate::support::namespace::Namespace;
use crate::support::run::{RunOutput, Running, run, spawn};
use crate::support::terminal::Terminal;
use crate::support::{package_dir, wait_until};

const HOSTS: [&str; 3] = ["10.0.0.1", "10.0.0.2", "10.0.0.3"];
const SERVICE_USER: u32 = 990;
const OPERATOR: u32 = 1000;

/// Runs a unit's command as the unit's user.
const SYSTEMCTL: &str = r#"#!/bin/sh
if [ "$*" = 'start syncnet-backup' ]; then
    install -d -o syncnet -g syncnet -m 700 "${SYNCNET_BACKUP_DIR:=/var/lib/syncnet-backup}"
    [ ! -f /etc/default/syncnet-backup ] || . /etc/default/syncnet-backup
    exec setpriv --reuid 990 --regid 990 --clear-groups @syncnet-backup@
fi
case $1 in stop|restart)
    if pid=$(cat /run/syncnetd.pid 2>/dev/null); then
        kill "$pid"; while kill -0 "$pid" 2>/dev/null; do sleep 0.05; done; rm /run/syncnetd.pid
    fi
esac
case $1 in start|restart)
    set -a; . /etc/default/syncnetd
    setpriv --reuid 990 --regid 990 --clear-groups @syncnetd@ >>/run/syncnetd.log 2>&1 &
    echo $! >/run/syncnetd.pid
esac
"#;

/// Mounts the machine's directories, then runs each input line and prints its exit status.
const SHELL: &str = r#"set -e
mount --bind "$PROGRAMS" /usr/local/bin; mount --bind tools /usr/local/sbin
mount --bind "$1/etc" /etc; mount --bind "$1/lib" /var/lib; mount --bind "$1/run" /run; mount --bind mnt /mnt
set +e
while read -r line; do eval "$line" </dev/null 2>&1; printf '\n[exit %s]\n' $?; done"#;

/// A machine with the package installed. All its processes end with its shell.
struct Machine {
    shell: Running,
    root: PathBuf,
}

impl Machine {
    /// Runs a command, and returns its output and whether it succeeded.
    #[track_caller]
    fn try_run(&mut self, line: &str) -> (String, bool) {
        let before = self.shell.output().len();
        self.shell.write_stdin(&format!("{line}\n"));
        wait_until(line, || self.shell.output()[before..].contains("\n[exit "));
        let output = self.shell.output().split_off(before);
        let is_success = output.ends_with("[exit 0]\n");
        (output, is_success)
    }

    #[track_caller]
    fn run(&mut self, line: &str) -> String {
        let (output, is_success) = self.try_run(line);
        assert!(is_success, "{line}\n{output}");
        output
    }
}

impl Drop for Machine {
    fn drop(&mut self) {
        if std::thread::panicking() {
            eprintln!("--- syncnetd\n{}", fs::read_to_string(self.root.join("run/syncnetd.log")).unwrap_or_default());
        }
    }
}

/// Three machines, and a laptop for the users. They share the operator's directory and `/mnt`.
struct Site {
    machines: Vec<Machine>,
    networks: Vec<Namespace>,
    laptop: Namespace,
    token: String,
    directory: TempDir,
}

impl Site {
    /// Installs a cluster and fills it. Returns `None` without the permission to create namespaces.
    fn install() -> Option<Site> {
        let laptop = Namespace::create()?;
        laptop.ip("link add lan type bridge\naddr add 10.0.0.100/24 dev lan\nlink set lan up");
        let networks: Vec<Namespace> = HOSTS.iter().map(|_| Namespace::create()).collect::<Option<_>>()?;
        for (n, (network, host)) in networks.iter().zip(HOSTS).enumerate() {
            let pid = &network.pid;
            laptop.ip(&format!("link add m{n} type veth peer name eth0 netns {pid}\nlink set m{n} master lan up"));
            network.ip(&format!("addr add {host}/24 dev eth0\nlink set eth0 up"));
        }
        let directory = tempfile::tempdir().unwrap();
        let mut site = Site { machines: Vec::new(), networks, laptop, token: String::new(), directory };
        let systemctl = ["syncnetd", "syncnet-backup"].iter().fold(SYSTEMCTL.to_string(), |script, name| {
            let unit = fs::read_to_string(package_dir().join(format!("conf/{name}.service"))).unwrap();
            script.replace(&format!("@{name}@"), unit.lines().find_map(|line| line.strip_prefix("ExecStart=")).unwrap())
        });
        for name in ["tools", "mnt/backup"] {
            fs::create_dir_all(site.path(name)).unwrap();
        }
        for (name, text) in [("sudo", "#!/bin/sh\nexec \"$@\"\n"), ("systemctl", &systemctl)] {
            fs::write(site.path("tools").join(name), text).unwrap();
            fs::set_permissions(site.path("tools").join(name), fs::Permissions::from_mode(0o755)).unwrap();
        }
        fs::write(site.path("password"), "correct horse battery\n").unwrap();
        site.boot("first");
        site.machines[0].run(&format!("syncnetctl init --out cluster {}", HOSTS.join(" ")));
        chown(site.path("cluster/cluster.secret"), Some(OPERATOR), Some(OPERATOR)).unwrap();
        for machine in &mut site.machines {
            machine.run("syncnetctl install cluster");
        }
        site.fill();
        Some(site)
    }

    fn path(&self, relative: &str) -> PathBuf {
        self.directory.path().join(relative)
    }

    /// Destroys all machines, and boots new ones at the same addresses.
    fn boot(&mut self, name: &str) {
        for mut machine in self.machines.drain(..) {
            machine.shell.finish();
            fs::remove_dir_all(&machine.root).unwrap();
        }
        for (network, host) in self.networks.iter().zip(HOSTS) {
            let root = self.path(&format!("{name}-{host}"));
            for directory in ["etc/default", "lib/syncnet", "run/systemd/system"] {
                fs::create_dir_all(root.join(directory)).unwrap();
            }
            let user = format!("syncnet:x:{SERVICE_USER}:{SERVICE_USER}::/var/lib/syncnet:/bin/false\n");
            fs::write(root.join("etc/passwd"), user).unwrap();
            fs::write(root.join("etc/group"), format!("syncnet:x:{SERVICE_USER}:\n")).unwrap();
            chown(root.join("lib/syncnet"), Some(SERVICE_USER), Some(SERVICE_USER)).unwrap();
            let mut shell = network.host(host).command(Path::new("unshare"));
            shell.args(["--mount", "--pid", "--fork", "--kill-child", "bash", "-c", SHELL, "bash"]).arg(&root);
            shell.current_dir(self.directory.path()).env("PROGRAMS", current_build()).env("HOME", &root);
            shell.env("PATH", "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin");
            self.machines.push(Machine { shell: spawn(shell), root });
        }
    }

    /// Returns a command that a user runs on the laptop.
    fn command(&self, user: &str, line: &str) -> Command {
        let mut command = self.laptop.host("").command(Path::new("/bin/sh"));
        command.args(["-c", &format!("PATH=\"$0:$PATH\"; exec {line}")]).arg(current_build());
        command.current_dir(self.directory.path());
        command.env("PATH", "/usr/bin:/bin").env("TERM", "xterm").env("HOME", self.path(user));
        command
    }

    #[track_caller]
    fn user(&self, user: &str, line: &str) -> RunOutput {
        run(self.command(user, line), "").code(0)
    }

    #[track_caller]
    fn curl(&self, arguments: &str) -> String {
        let options = format!("-fsS --cacert cluster/ca.crt -H 'Authorization: Bearer {}'", self.token);
        self.user("ann", &format!("curl {options} {arguments}")).stdout
    }

    fn fill(&mut self) {
        for (user, role) in [("ann", "--admin"), ("bob", ""), ("eve", "")] {
            self.machines[0].run(&format!("syncnetctl user add {user} {role} --password-file password"));
            self.user(user, &format!("syncnet login {user} -s 10.0.0.1 --tls cluster/ca.crt --password-file password"));
        }
        self.token = self.user("ann", "syncnet token new monitoring").stdout.trim().to_string();
        let mut ann = Terminal::start(&self.command("ann", "syncnet lobby"));
        ann.expect_text("you are in lobby");
        for line in ["/private payroll", "/invite bob"] {
            ann.enter(line);
        }
        ann.expect_text("set the role of bob to member");
        self.user("bob", "syncnet send payroll 'the disk with the salaries'");
        self.user("bob", "syncnet send --to ann 'a disk for you'");
        self.user("eve", "syncnet send ops 'the disk of db1 is slow'");
        self.curl("-H 'Priority: 5' -d 'the disk of db1 is full' https://10.0.0.2:8010/ops");
    }

    /// Returns history, accounts, private rooms, open alerts and search results, as one server shows them to the users'
    /// existing logins.
    fn contents(&self, host: &str) -> Vec<String> {
        let read = |user, line: &str| self.user(user, &format!("{line} --json -s {host}")).stdout;
        let tail = |user, room| read(user, &format!("syncnet tail --only --after 0 --no-follow {room}"));
        let hidden =
            run(self.command("eve", &format!("syncnet tail --only -s {host} --no-follow payroll")), "").code(1);
        let contents = vec![
            tail("eve", "ops"),
            tail("bob", "payroll"),
            read("ann", "syncnetctl user list"),
            self.curl(&format!("https://{host}:8010/api/v1/alerts")),
            read("bob", "syncnet search --only disk"),
            read("eve", "syncnet search --only disk"),
            hidden.stderr,
        ];
        let expected = ["is full", "salaries", "bob", "firing", "for you", "is slow", "payroll"];
        assert!(contents.iter().zip(expected).all(|(text, part)| text.contains(part)), "{contents:#?}");
        assert!(!contents[5].contains("salaries"));
        contents
    }

    /// Checks that every server has the contents, that guests are kept out, that the backup timer's command works, and that the
    /// cluster tolerates a failure.
    fn assert_recovered(&mut self, contents: &[String], restored: usize) {
        assert!(self.user("eve", "syncnet tail --no-follow ops").stderr.contains("the cluster has changed"));
        for host in HOSTS {
            assert_eq!(self.contents(host), contents, "at {host}");
        }
        run(self.command("guest", "syncnet send -u guest -s 10.0.0.1 --tls cluster/ca.crt ops hello"), "").code(5);
        assert!(self.machines[restored].run("syncnetctl audit").contains("restored the cluster to"));
        self.machines[0].run("systemctl start syncnet-backup");
        self.machines[restored].run("systemctl stop syncnetd");
        self.user("bob", "syncnet send payroll 'after the restore'");
    }

    /// Runs the numbered steps of a section, each on the machines that its first line names.
    fn follow(&mut self, heading: &str) {
        let page = fs::read_to_string(package_dir().join("docs/operate/recovery.md")).unwrap().replace("\\\n", "");
        let (_, section) = page.split_once(&format!("\n## {heading}\n")).expect("the section exists");
        let steps: Vec<&str> = section.split("\n## ").next().unwrap().split(". On `").skip(1).collect();
        assert!(!steps.is_empty(), "{heading} has no steps");
        for step in steps {
            let (first_line, block) = (step.lines().next().unwrap(), step.split("```").nth(1).expect("commands"));
            assert!(HOSTS.iter().any(|host| first_line.contains(host)), "{first_line}");
            for (machine, _) in self.machines.iter_mut().zip(HOSTS).filter(|(_, host)| first_line.contains(host)) {
                block.split("\n   $ ").skip(1).for_each(|example| run_example(machine, example));
            }
        }
    }
}

/// Runs a command line. If the page shows its output, in which `…` stands for any text, repeats it until that matches.
fn run_example(machine: &mut Machine, example: &str) {
    let (line, shown) = example.split_once('\n').unwrap_or((example, ""));
    if shown.trim().is_empty() {
        machine.run(line);
        return;
    }
    wait_until(example, || {
        let (output, _) = machine.try_run(line);
        shown.split(['…', '\n']).all(|part| output.contains(part.trim()))
    });
}

#[test]
#[ignore = "CI: needs root"]
fn a_backup_restores_the_cluster_on_new_machines() {
    let Some(mut site) = Site::install() else { return };
    let contents = site.contents(HOSTS[0]);
    site.follow("Prepare");
    site.user("eve", "syncnet send ops 'this disk is not in the backup'");
    site.boot("second");
    site.follow("Restore a backup");
    site.follow("Back up the new cluster");
    site.assert_recovered(&contents, 0);
}

#[test]
#[ignore = "CI: needs root"]
fn a_survivor_restores_the_cluster_after_two_disks_are_lost() {
    let Some(mut site) = Site::install() else { return };
    let contents = site.contents(HOSTS[2]);
    site.follow("Prepare");
    for line in ["systemctl stop syncnetd", "rm -r /var/lib/syncnet/server*", "systemctl start syncnetd"] {
        site.machines[..2].iter_mut().for_each(|machine| drop(machine.run(line)));
    }
    site.follow("Recover from a lost majority");
    assert!(!site.machines[0].try_run("systemctl start syncnet-backup").1);
    wait_until("the failure is reported", || {
        site.machines[2].try_run("syncnetctl check").0.contains("scheduled backup")
    });
    site.follow("Back up the new cluster");
    site.assert_recovered(&contents, 2);
}

#[test]
#[ignore = "CI: needs root"]
fn a_survivor_takes_over_after_two_sites_are_lost() {
    let Some(mut site) = Site::install() else { return };
    let contents = site.contents(HOSTS[0]);
    site.follow("Prepare");
    site.machines.iter_mut().for_each(|machine| drop(machine.run("systemctl stop syncnetd")));
    site.follow("Lose two of three sites");
    site.assert_recovered(&contents, 0);
}
