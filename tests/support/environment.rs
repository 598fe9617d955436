//! Keeps the user's environment out of the tests. Its proxies, tokens and remembered logins could send a request to a
//! cluster that the test has not started.

use std::ffi::OsStr;
use std::process::Command;

use super::package_dir;

/// Marks the process that [`in_own_process`] has started.
const OWN_PROCESS: &str = "SYNCNET_OWN_PROCESS";

/// Returns a command that inherits only the search path and the temporary directory. Every program is started this way.
pub fn isolated(program: impl AsRef<OsStr>) -> Command {
    let mut command = Command::new(program);
    command.env_clear();
    for name in ["PATH", "TMPDIR"] {
        command.envs(std::env::var_os(name).map(|value| (name, value)));
    }
    // Even without HOME, curl reads the user's .curlrc unless it finds another one first.
    command.env("CURL_HOME", package_dir().join("tests/support"));
    command
}

/// Returns a command for Cargo, rustc or Git, which need the user's environment to find the toolchain and the checkout.
pub fn toolchain(program: impl AsRef<OsStr>) -> Command {
    Command::new(program)
}

/// Runs the body of the calling test in a new process, which has an [`isolated`] environment and an empty home directory.
/// A test needs this if it calls code that reads the environment or changes the state of its process.
pub fn in_own_process(body: impl FnOnce()) {
    if std::env::var_os(OWN_PROCESS).is_some() {
        return body();
    }
    let home = tempfile::tempdir().expect("a temporary directory");
    let mut command = isolated(std::env::current_exe().expect("the test's program"));
    command.args([std::thread::current().name().expect("a test's thread"), "--exact", "--include-ignored"]);
    let output = command.env(OWN_PROCESS, "1").env("HOME", home.path()).output().expect("the test's program");
    let text = String::from_utf8_lossy(&output.stdout) + String::from_utf8_lossy(&output.stderr);
    assert!(output.status.success() && text.contains(" 1 passed;"), "{text}");
}
