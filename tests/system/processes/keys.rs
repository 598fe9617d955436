//! Tests listing and revoking keys with `syncnetctl`.

use super::accounts::operator;
use crate::support::cluster::{Cluster, Options};
use crate::support::run::{RunOutput, run};

/// Runs a program with the key file of a user.
fn user(cluster: &Cluster, name: &str, line: &str) -> RunOutput {
    let words: Vec<&str> = line.split(' ').collect();
    let mut command = cluster.command(words[0], &words[1..]);
    command.env("SYNCNET_KEY_FILE", cluster.path(name)).env("SYNCNET_USER", name);
    command.env("SYNCNET_PASSWORD", "first password");
    run(command, "first password\nsecond password\n")
}

/// Starts a server on which the users `ann` and `bob` each have a login key and a token.
fn cluster() -> Cluster {
    let cluster = Cluster::start(Options { single_server: true, secret: true, ..Options::default() });
    std::fs::write(cluster.path("password"), "another password").expect("a writable directory");
    for name in ["bob", "ann"] {
        user(&cluster, name, "syncnet login --new --label laptop").code(0);
        user(&cluster, name, "syncnet token new ci").code(0);
    }
    cluster
}

fn all_keys(cluster: &Cluster) -> RunOutput {
    operator(cluster, &["token", "list", "--all", "--json"]).code(0)
}

#[test]
fn one_command_lists_the_keys_of_all_accounts_with_their_creation_time() {
    let began = jiff::Timestamp::now();
    let cluster = cluster();
    let keys = all_keys(&cluster);
    assert_eq!(keys.texts("account"), ["ann", "ann", "bob", "bob"]);
    assert_eq!(keys.texts("label"), ["laptop", "ci", "laptop", "ci"]);
    let table = operator(&cluster, &["token", "list", "--all"]).code(0);
    for (n, created) in keys.texts("since").iter().enumerate() {
        assert!((began..jiff::Timestamp::now()).contains(&created.parse().expect("a time")), "{created}");
        assert!(table.lines()[n + 1].contains(created), "{table:?}");
    }
    let refused = user(&cluster, "bob", "syncnetctl token list --all");
    assert!(!refused.status.success() && refused.stdout.is_empty(), "{refused:?}");
}

#[test]
fn a_password_change_says_that_keys_stay_valid_and_can_revoke_them() {
    let cluster = cluster();
    let own = user(&cluster, "bob", "syncnet password --password-file -").code(0);
    assert!((own.stdout + &own.stderr).contains("stay valid"));
    let change = ["user", "password", "bob", "--password-file", "password", "--revoke-keys"];
    let kept = operator(&cluster, &change[..5]).code(0);
    assert!(kept.stdout.contains("stay valid") && kept.stdout.contains("--revoke-keys"), "{kept:?}");
    user(&cluster, "bob", "syncnet send ops hello").code(0);
    operator(&cluster, &change).code(0);
    assert_eq!(all_keys(&cluster).texts("account"), ["ann", "ann"]);
    user(&cluster, "bob", "syncnet send ops hello").code(5);

    operator(&cluster, &["user", "promote", "ann"]).code(0);
    user(&cluster, "ann", "syncnetctl user password ann --revoke-keys").code(0);
    assert_eq!(all_keys(&cluster).texts("label"), [""; 0]);
    user(&cluster, "bob", "syncnet login --password-file password").code(0);
}

#[test]
fn adding_an_existing_account_names_the_commands_that_change_it() {
    let refused = operator(&cluster(), &["user", "add", "ann", "--admin", "--password-file", "password"]).code(5);
    for words in ["already exists", "user promote", "user password"] {
        assert!(refused.stderr.contains(words), "{refused:?}");
    }
}

#[test]
fn a_copy_of_a_revoked_key_does_not_regain_access_when_its_owner_logs_in_again() {
    let cluster = cluster();
    let reset = || {
        user(&cluster, "copy", "syncnet logout").code(0);
        operator(&cluster, &["user", "password", "ann", "--password-file", "password", "--revoke-keys"])
    };
    let endings: [(&dyn Fn() -> RunOutput, &str); 4] = [
        (&|| operator(&cluster, &["token", "revoke", "ann", "laptop"]), "syncnet login --label laptop"),
        (&|| user(&cluster, "copy", "syncnet token revoke laptop"), "syncnet login"),
        (&|| operator(&cluster, &["user", "delete", "ann"]), "syncnet login --new"),
        (&reset, "syncnet login --password-file password"),
    ];
    for (end, login) in endings {
        std::fs::copy(cluster.path("ann"), cluster.path("copy")).expect("a key file");
        user(&cluster, "copy", "syncnet token list").code(0);
        end().code(0);
        assert!(user(&cluster, "ann", login).code(0).stderr.contains("replaced the old key"));
        user(&cluster, "ann", "syncnet token list").code(0);
        user(&cluster, "copy", "syncnet token list").code(5);
    }
}

#[test]
fn logging_in_and_out_at_one_cluster_keeps_the_login_at_another() {
    let [first, second] = [cluster(), cluster()];
    std::os::unix::fs::symlink(first.path("ann"), second.path("shared")).expect("a writable directory");
    for line in ["syncnet login ann", "syncnet logout", "syncnet login bob"] {
        user(&second, "shared", line).code(0);
        user(&first, "ann", "syncnet token list").code(0);
    }
}
