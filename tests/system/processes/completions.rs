//! Tests the completion scripts in real shells, by typing a line and pressing Tab.

use std::fs;

use crate::support::environment::isolated;
use crate::support::run::run;
use crate::support::skip::is_installed;

/// What is typed before Tab, and the line after it, without a trailing space or slash.
const CASES: &[(&str, &str)] = &[
    ("syncnet sen", "syncnet send"),
    ("syncnet tail --mar", "syncnet tail --markdown"),
    ("syncnet tail ops --mar", "syncnet tail ops --markdown"),
    ("syncnet send --mar", "syncnet send --mar"),
    ("syncnet send ops cl", "syncnet send ops cl"),
    ("syncnet -u send -s chat:8000 token ne", "syncnet -u send -s chat:8000 token new"),
    ("syncnet token new --scope wr", "syncnet token new --scope write"),
    ("syncnet --tls sy", "syncnet --tls system"),
    ("syncnet --tls ca", "syncnet --tls ca.crt"),
    ("syncnetd --config cl", "syncnetd --config cluster.toml"),
    ("syncnetd --config=cl", "syncnetd --config=cluster.toml"),
    ("syncnetd --config my", r"syncnetd --config my\ file"),
    ("syncnetd --data-dir da", "syncnetd --data-dir data"),
    ("syncnetd --server-id cl", "syncnetd --server-id cl"),
    ("syncnetctl log verify da", "syncnetctl log verify data"),
    ("syncnetctl log verify --js", "syncnetctl log verify --json"),
    ("syncnetctl user suspend --js", "syncnetctl user suspend --json"),
    ("syncnetctl bench publish --in-", "syncnetctl bench publish --in-flight"),
    ("syncnetctl completions fish syncnetc", "syncnetctl completions fish syncnetctl"),
];

/// Runs the shell `$1` in a pseudo-terminal, sends it the setup command `$2`, and then types the standard input.
const TYPIST: &str = r#"
zmodload zsh/zpty
zpty shell $1
zpty -w shell "$2; echo ready-\$TERM"
zpty -r shell output '*ready-xterm*'
while read -r line; do
    # Ctrl-E and Ctrl-A add text around the completed line, so that the shell records it instead of running it.
    zpty -w shell "$line"$'\t\C-e'"' >>lines; echo done-\$TERM"$'\C-a'"printf '%s\\n' '"
    zpty -r shell output '*done-xterm*'
    print -r -- "completed $line"
done
zpty -d shell
"#;

/// Checks the cases. `typist` is a command that appends each completed input line to the file `lines`.
fn check(shell: &str, typist: &[&str]) {
    if ![shell, typist[0]].into_iter().all(|name| is_installed(name, &["--version"])) {
        return;
    }
    let directory = tempfile::tempdir().expect("a directory");
    fs::create_dir(directory.path().join("data")).expect("a writable directory");
    for file in ["cluster.toml", "ca.crt", "dashboard.json", "my file"] {
        fs::write(directory.path().join(file), "").expect("a writable directory");
    }
    for program in ["syncnet", "syncnetctl", "syncnetd"] {
        let mut generate = isolated(env!("CARGO_BIN_EXE_syncnetctl"));
        generate.args(["completions", shell, program]);
        fs::write(directory.path().join(format!("_{program}")), run(generate, "").code(0).stdout)
            .expect("a writable directory");
    }
    let mut command = isolated(typist[0]);
    command.args(&typist[1..]).current_dir(&directory).env("HOME", directory.path()).env("TERM", "xterm");
    run(command, &CASES.iter().map(|(typed, _)| format!("{typed}\n")).collect::<String>()).code(0);
    let lines = fs::read_to_string(directory.path().join("lines")).expect("the completed lines");
    let expected: Vec<&str> = CASES.iter().map(|(_, completed)| *completed).collect();
    assert_eq!(lines.lines().map(|line| line.trim_end_matches([' ', '/'])).collect::<Vec<_>>(), expected);
}

#[test]
fn bash_completes_commands_options_and_values() {
    let setup = "for script in _sync*; do source $script; done";
    check("bash", &["zsh", "-fc", TYPIST, "zsh", "bash --norc", setup]);
}

#[test]
#[ignore = "CI: needs other programs"]
fn zsh_completes_commands_options_and_values() {
    let setup = "bindkey -e; fpath+=$PWD; autoload compinit; compinit -u -D";
    check("zsh", &["zsh", "-fc", TYPIST, "zsh", "zsh -f", setup]);
}

#[test]
#[ignore = "CI: needs other programs"]
fn fish_completes_commands_options_and_values() {
    // fish reports its candidates without a terminal. It also offers fuzzy matches, which Tab uses only as a last resort.
    let script = r#"
        for script in _sync*; source $script; end
        while read line
            set word (string split ' ' -- $line)[-1]
            set found (complete -C $line | string split -f 1 \t | string match -- "$word*")
            test (count $found) = 1; and set line (string replace -r '[^ ]*$' '' -- $line)(string replace -a ' ' '\ ' -- $found)
            echo $line >>lines
        end"#;
    check("fish", &["fish", "--no-config", "-c", script]);
}

#[test]
fn an_unknown_shell_or_program_is_a_usage_error() {
    for (args, cause) in [(&[][..], "missing shell"), (&["csh"], "unknown shell"), (&["bash", "ls"], "unknown program")]
    {
        let mut command = isolated(env!("CARGO_BIN_EXE_syncnetctl"));
        command.arg("completions").args(args);
        let ran = run(command, "").code(2);
        assert!(ran.stderr.contains(cause) && ran.stdout.is_empty(), "{ran:?}");
    }
}
