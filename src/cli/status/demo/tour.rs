//! What the demo posts and suggests on a terminal.

use std::io::Write;
use std::path::Path;
use std::process::{Command, Stdio};

/// The room of the tour. Neither it nor that of the sample alert is a room that the manual's examples use.
pub(super) const ROOM: &str = "demo";

const TOUR: &str = "\
Welcome! Three servers store this room, and any one of them may fail.
Try it: run the kill command that the demo has printed, and keep typing here.
A sample alert is open. /take db1 says that you are on it, and /done db1 closes it.
Scripts post with `syncnet send demo TEXT`. If TEXT has @ and your name, this chat rings.
Direct messages need an account: run `syncnet login --new NAME` in another terminal.
/help lists the commands, and /quit exits.
";

/// Posts the tour and the sample alert with the client `program`, whose files go to `directory`.
pub(super) fn post(program: &Path, directory: &Path, server: &str) -> Result<(), String> {
    let send = |arguments: &[&str], input: &str| {
        let mut command = Command::new(program);
        // The user's own login and settings are for another cluster.
        command.env_clear().env("HOME", directory).args(["send", "-s", server, "--timeout", "10"]).args(arguments);
        let mut child = command.stdin(Stdio::piped()).stdout(Stdio::null()).stderr(Stdio::piped()).spawn()?;
        child.stdin.take().map(|mut stdin| stdin.write_all(input.as_bytes())).transpose()?;
        let output = child.wait_with_output()?;
        let error = || std::io::Error::other(String::from_utf8_lossy(&output.stderr).trim().to_string());
        if output.status.success() { Ok(()) } else { Err(error()) }
    };
    let alert = ["-u", "disk-check", "--replace", "db1", "-p", "5", "-t", "db1", "demo-alerts"];
    let sent = send(&["-u", "guide", ROOM], TOUR).and_then(|()| send(&alert, "the disk is 97% full (a sample)"));
    sent.map_err(|error| format!("cannot post the tour with {}: {error}", program.display()))
}
