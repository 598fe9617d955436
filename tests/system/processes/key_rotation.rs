//! Tests replacing the servers' TLS key, with and without announcing it.

use std::fs;

use syncnet::Client;

use super::accounts::operator;
use super::remembered::{Laptop, configure_secure, launch_with_ann};
use crate::support::RENEWAL_WARNING;
use crate::support::cluster::Cluster;
use crate::support::environment::in_own_process;
use crate::support::run::{run, spawn};
use crate::support::wait_until;

const IDS: [&str; 3] = ["server1", "server2", "server3"];

fn await_reloads(cluster: &Cluster, count: usize) {
    wait_until("the certificate is reloaded", || {
        IDS.iter().all(|id| cluster.log(id).matches("for new connections").count() >= count)
    });
}

#[test]
fn clients_learn_the_next_pin_and_then_reject_the_old_key() {
    let cluster = configure_secure(false);
    let pin = operator(&cluster, &["cert", "--json"]).code(0).texts("pin").remove(0);
    let mut cluster = launch_with_ann(cluster);
    let old = ["tls/server.key", "tls/server.crt", "tls/browser-ca.crt"]
        .map(|name| (name, fs::read(cluster.path(name)).unwrap()));
    let ([active, connected, absent], first) = ([(); 3].map(|()| Laptop::new()), cluster.address("server1"));
    for laptop in [&active, &connected, &absent] {
        laptop.run(&format!("syncnet login ann -s {first} --tls {pin}")).code(0);
    }
    let tail = spawn(connected.command(&format!("syncnet tail -s {first} lobby")));
    active.run("syncnet send lobby before").code(0);
    wait_until("the reader is connected", || tail.output().contains("before"));
    assert!(operator(&cluster, &["cert", "--rotate-key"]).code(1).stderr.contains("--next-key"));

    assert!(operator(&cluster, &["cert", "--next-key"]).code(0).stdout.contains("--rotate-key"));
    await_reloads(&cluster, 1);
    wait_until("both have learned the pin", || {
        active.run("syncnet send lobby between").code(0);
        [&active, &connected]
            .iter()
            .all(|it| fs::read_to_string(it.state("clusters.toml")).unwrap().contains("next_pin"))
    });
    let rotated = operator(&cluster, &["cert", "--rotate-key", "--json"]).code(0);
    assert_eq!(
        (rotated.stderr.as_str(), fs::read(cluster.path(old[2].0)).unwrap()),
        (RENEWAL_WARNING, old[2].1.clone())
    );
    await_reloads(&cluster, 2);
    assert!(absent.run("syncnet send lobby never").code(3).stderr.contains(&rotated.texts("pin")[0]));
    absent.run(&format!("syncnet login ann --tls {}", rotated.texts("pin")[0])).code(0);
    cluster.kill("server1");
    active.run("syncnet send lobby after").code(0);
    absent.run("syncnet send lobby again").code(0);
    wait_until("the reader has failed over", || tail.output().contains("again"));

    old.iter().for_each(|(name, bytes)| fs::write(cluster.path(name), bytes).unwrap());
    cluster.launch("server1");
    cluster.await_serving("server1");
    assert!(active.run(&format!("syncnet send -s {first} --only lobby never")).code(3).stderr.contains("pinned key"));
}

#[test]
fn the_library_remembers_the_next_pin_for_its_next_run() {
    in_own_process(|| {
        let cluster = configure_secure(false);
        let pin = operator(&cluster, &["cert", "--json"]).code(0).texts("pin").remove(0);
        let (cluster, home) = (launch_with_ann(cluster), std::env::var("HOME").unwrap());
        let mut login =
            Laptop::new().command(&format!("syncnet login ann -s {} --tls {pin}", cluster.address("server1")));
        login.env("HOME", &home).current_dir(&home);
        run(login, "").code(0);
        let run_program = || Client::builder().connect().unwrap().send("lobby", "hello").unwrap();
        let remembered = || fs::read_to_string(format!("{home}/.local/state/syncnet/clusters.toml")).unwrap();

        operator(&cluster, &["cert", "--next-key"]).code(0);
        await_reloads(&cluster, 1);
        wait_until("the library has stored the next pin", || {
            run_program();
            remembered().contains("next_pin")
        });
        operator(&cluster, &["cert", "--rotate-key"]).code(0);
        await_reloads(&cluster, 2);
        wait_until("the library no longer trusts the old key", || {
            run_program();
            !remembered().contains(&pin)
        });
    });
}

#[test]
fn an_unannounced_key_is_explained_and_a_partial_copy_is_reported() {
    let (cluster, laptop) = (launch_with_ann(configure_secure(true)), Laptop::new());
    laptop.log_in(&cluster);
    let copy = |name: &str, from: &str, to: &str| {
        fs::copy(cluster.path(from).join(name), cluster.path(to).join(name)).unwrap()
    };
    fs::create_dir(cluster.path("new")).unwrap();
    for name in ["ca.crt", "ca.key"] {
        copy(name, "tls", "new");
    }
    let issued = operator(&cluster, &["cert", "--out", "new"]).code(0);
    assert!(issued.stdout.contains("Copy both server.crt and server.key") && issued.stdout.contains("browser-ca.crt"));
    assert!(issued.stderr.contains("must log in again with --tls sha256:"), "{issued:?}");
    copy("server.crt", "new", "tls");
    wait_until("the check warns", || {
        laptop.run("syncnetctl check").stdout.contains("has rejected its new certificate")
    });
    laptop.run("syncnetctl check").code(1);
    copy("server.key", "new", "tls");
    wait_until("the warning ends", || laptop.run("syncnetctl check").status.success());
}
