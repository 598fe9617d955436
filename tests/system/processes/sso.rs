//! Tests single sign-on, pairing and the directory sync, with the real programs and a mock provider.

mod accounts;
mod directory;
mod links;
mod passwords;
mod verification;

use serde_json::{Value, json};
use syncnet::model::KeySecret;

use super::delivery::{call, ctl, launch};
use super::inbox_topic::websocket;
use crate::support::cluster::{Cluster, Options};
use crate::support::provider::Provider;
use crate::support::run::{RunOutput, run};
use crate::support::{read_message, wait_until};

struct Company {
    cluster: Cluster,
    provider: Provider,
}

/// Returns the claims of a user whose subject is `id-NAME`.
fn employee(name: &str, group: &str) -> Value {
    json!({"sub": format!("id-{name}"), "preferred_username": format!("{name}@example.org"), "groups": ["staff", group]})
}

impl Company {
    fn start(single_server: bool) -> Company {
        let options = Options {
            cluster: "[chat]\nauth = \"closed\"",
            secret: true,
            single_server,
            slow_timing: single_server,
            ..Options::default()
        };
        let (cluster, provider) = (Cluster::configured(options), Provider::start());
        provider.configure(&cluster);
        std::fs::write(cluster.path("password"), "correct horse\ncorrect horse").unwrap();
        Company { cluster: launch(cluster, ""), provider }
    }

    fn ask(&self, server: &str, request: &Value) -> Value {
        let mut socket = websocket(&self.cluster, server, "/api/v1/chat");
        socket.send(json!({"type": "identity", "id": 7, "request": request}).to_string().into()).unwrap();
        loop {
            let response: Value =
                serde_json::from_str(read_message(&mut socket).unwrap().to_text().unwrap()).unwrap_or_default();
            match response["code"].as_str() {
                Some("busy" | "too_many_tries") => {
                    std::thread::sleep(std::time::Duration::from_millis(100));
                    return self.ask(server, request);
                }
                _ if response["id"] == 7 => return response,
                _ => assert_ne!(response["type"], "fatal", "{response}"),
            }
        }
    }

    /// Starts a login with a new key, and has the provider authenticate the user. Returns the callback, or the rejection.
    fn authorize(&self, user: Value) -> Result<Value, Value> {
        let (key, base) =
            (KeySecret(syncnet::client::key::random()).token(), format!("http://{}/", self.cluster.http("server1")));
        let start = self.provider.state().overridden("start", json!({"key": key, "base": base}));
        let response = self.ask("server1", &json!({"sso_start": start}));
        let Some(url) = response["redirect"]["url"].as_str() else { return Err(response) };
        let (code, state) = (self.provider.grant(url, user), &response["redirect"]["state"]);
        let callback = json!({"key": key, "label": "test", "base": base, "code": code, "state": state, "iss": self.provider.issuer});
        Ok(self.provider.state().overridden("callback", callback))
    }

    fn finish(&self, callback: &Value) -> Value {
        self.ask(&self.cluster.servers.last().unwrap().id, &json!({"sso_finish": callback}))
    }

    fn try_sign_on(&self, user: Value) -> Value {
        self.authorize(user).map_or_else(|rejection| rejection, |callback| self.finish(&callback))
    }

    /// Returns the new login key as a token.
    fn sign_on(&self, name: &str, group: &str) -> String {
        let callback = self.authorize(employee(name, group)).unwrap();
        let response = self.finish(&callback);
        assert_eq!(response["logged_in"]["name"], name, "{response}");
        callback["key"].as_str().unwrap().to_string()
    }

    fn accepts(&self, token: &str) -> bool {
        call(&self.cluster, token, "GET /lobby/json?poll=1", "").0 == 200
    }

    fn ctl(&self, line: &str) -> RunOutput {
        ctl(&self.cluster, line)
    }

    fn run_with(&self, token: &str, line: &str) -> RunOutput {
        let words = Vec::from_iter(line.split(' '));
        let mut command = self.cluster.command(words[0], &words[1..]);
        command.env("SYNCNET_TOKEN", token);
        run(command, "")
    }

    fn inbox(&self, token: &str) -> String {
        self.run_with(token, "syncnet tail --no-follow --inbox").code(0).stdout
    }

    fn await_inbox(&self, token: &str, text: &str) {
        wait_until(text, || self.inbox(token).contains(text));
    }

    fn await_audit(&self, text: &str) {
        wait_until(text, || self.ctl("audit").stdout.contains(text));
    }

    fn role_of(&self, name: &str) -> Value {
        self.ctl("user list --json").json().into_iter().find(|it| it["name"] == name).unwrap()["rank"].clone()
    }

    /// Logs in with the password of all accounts, and returns the key as a token.
    fn log_in(&self, name: &str) -> Result<String, String> {
        let token = KeySecret(syncnet::client::key::random()).token();
        let output = self.run_with(&token, &format!("syncnet login {name} --password-file password"));
        if output.status.success() { Ok(token) } else { Err(output.stderr) }
    }

    /// Overrides responses, and restarts the single server, which empties its caches.
    fn restart_with(&mut self, overrides: Value) {
        self.provider.state().overrides = overrides;
        self.cluster.kill("server1");
        self.cluster.launch("server1");
        self.cluster.await_leader("server1");
    }
}
