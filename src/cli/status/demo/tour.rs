//! What the demo posts: a tour on a terminal, and samples on request.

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

/// Posts to `server` with the client `program`, whose files go to `directory`.
pub(super) struct Sender<'a> {
    pub program: &'a Path,
    pub directory: &'a Path,
    pub server: &'a str,
}

impl Sender<'_> {
    /// Posts the tour, and the alert that it refers to.
    pub fn post_tour(&self) -> Result<(), String> {
        let alert = ["-u", "disk-check", "--replace", "db1", "-p", "5", "-t", "db1", "demo-alerts"];
        let sent = self.send(&["-u", "guide", ROOM], TOUR);
        let sent = sent.and_then(|()| self.send(&alert, "the disk is 97% full (a sample)"));
        sent.map_err(|error| format!("cannot post the tour with {}: {error}", self.program.display()))
    }

    /// Posts a thread and an alert to the lobby, which must be empty.
    pub fn post_samples(&self) -> Result<(), String> {
        let alert = ["-u", "uptime-check", "--replace", "checkout", "-p", "5", "-t", "Checkout is down", "lobby"];
        let messages: [(&[&str], &str); 4] = [
            (&["-u", "sample-ann", "lobby"], "Can we deploy the new checkout today?"),
            (&["-u", "sample-bob", "--reply-to", "1", "lobby"], "Yes, the tests have passed."),
            (&["-u", "sample-ann", "--reply-to", "1", "lobby"], "Thanks, I am deploying it now."),
            (&alert, "every request fails with status 502 (a sample)"),
        ];
        let sent = messages.into_iter().try_for_each(|(arguments, text)| self.send(arguments, text));
        sent.map_err(|error| format!("cannot post the samples with {}: {error}", self.program.display()))
    }

    fn send(&self, arguments: &[&str], input: &str) -> std::io::Result<()> {
        let mut command = Command::new(self.program);
        // The user's own login and settings are for another cluster.
        command.env_clear().env("HOME", self.directory);
        command.args(["send", "-s", self.server, "--timeout", "10"]).args(arguments);
        let mut child = command.stdin(Stdio::piped()).stdout(Stdio::null()).stderr(Stdio::piped()).spawn()?;
        child.stdin.take().map(|mut stdin| stdin.write_all(input.as_bytes())).transpose()?;
        let output = child.wait_with_output()?;
        let error = || std::io::Error::other(String::from_utf8_lossy(&output.stderr).trim().to_string());
        if output.status.success() { Ok(()) } else { Err(error()) }
    }
}
