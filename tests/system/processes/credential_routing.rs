//! Runs random logins, invitations, pairings, logouts and commands, with random environments, against three clusters that
//! record what they receive. The servers themselves say which cluster a key belongs to.
//!
//! `SYNCNET_SEED=N cargo test --test system credential_routing` replays a seed.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;

use syncnet::model::KeySecret;
use syncnet::util::rng::Rng;

use super::accounts::operator;
use super::remembered::{Laptop, configure_secure};
use crate::support::cluster::Cluster;
use crate::support::provider::Provider;
use crate::support::recorder::Recorder;
use crate::support::run::run;

const STEPS: usize = 40;
const PAIRING_STEPS: usize = 15;
const KEY_FILES: [&str; 2] = ["one.key", "two.key"];

type Key = [u8; 32];

struct Site {
    cluster: Cluster,
    recorder: Recorder,
    /// The password of all of its accounts.
    password: String,
    invitation: String,
    /// A token that was created on another machine.
    token: String,
}

impl Site {
    fn start(number: usize) -> Site {
        let mut cluster = configure_secure(true);
        let (recorder, password) = (Recorder::start(&cluster), format!("password of cluster {number}"));
        fs::write(cluster.path("password"), &password).unwrap();
        Provider::start().configure(&cluster);
        cluster.launch_all();
        operator(&cluster, &["user", "add", "linked", "--password-file", "password"]).code(0);
        operator(&cluster, &["user", "link", "linked", "subject"]).code(0);
        operator(&cluster, &["user", "add", "ann", "--password-file", "password"]).code(0);
        cluster.syncnet(&["login", "ann", "--password-file", "password"], "").code(0);
        let token = cluster.syncnet(&["token", "new", "other"], "").code(0).stdout.trim().to_string();
        let invitation = operator(&cluster, &["invite", "new", "--uses", "1000"]).code(0).stdout.trim().to_string();
        Site { cluster, recorder, password, invitation, token }
    }

    fn accepts(&self, key: &Key) -> bool {
        let request = format!("GET /v1/account HTTP/1.0\r\nAuthorization: Bearer {}\r\n", KeySecret(*key).token());
        self.cluster.http_request("server1", &request).contains(" 200 OK")
    }
}

/// The settings of one command. The numbers are those of clusters.
#[derive(Debug, Default)]
struct Settings {
    options: String,
    environment: Vec<(&'static str, String)>,
    named: Option<usize>,
    key_file: Option<&'static str>,
    has_token: bool,
}

struct User<'a> {
    rng: Rng,
    sites: &'a [Site; 3],
    laptop: Laptop,
    /// The cluster of the last login without a chosen key file.
    default: Option<usize>,
    tokens: Vec<String>,
    /// The cluster of every key that has been valid, and whether it still is.
    keys: BTreeMap<Key, (usize, bool)>,
    /// The cluster of every pairing code.
    pairings: BTreeMap<String, usize>,
    history: Vec<String>,
}

impl User<'_> {
    fn any_cluster(&mut self) -> usize {
        self.rng.below(3) as usize
    }

    fn trust(&mut self, at: usize) -> String {
        match self.rng.below(8) {
            0 => "off".to_string(),
            1..4 => self.sites[at].cluster.path("tls/ca.crt").display().to_string(),
            _ => self.sites[at].recorder.pin.clone(),
        }
    }

    fn settings(&mut self, action: &str) -> Settings {
        let (mut settings, at) = (Settings::default(), self.any_cluster());
        let (is_login, is_link) = (action == "login", matches!(action, "invitation" | "pairing"));
        let mut credential = None;
        match self.rng.below(10) {
            0..2 => {
                let file = *self.rng.pick(&KEY_FILES).unwrap();
                credential = fs::read(self.laptop.0.path().join(file)).ok().and_then(|key| Key::try_from(key).ok());
                settings.key_file = (credential.is_some() || is_login || is_link).then_some(file);
                settings.environment.extend(settings.key_file.map(|file| ("SYNCNET_KEY_FILE", file.to_string())));
            }
            roll @ 2..5 if !is_login && action != "logout" => {
                let own = self.rng.pick(&self.tokens).filter(|_| roll < 4);
                // Nothing but the user can know where a token from another machine belongs.
                settings.named = own.is_none().then_some(at);
                let token = own.unwrap_or(&self.sites[at].token).clone();
                (credential, settings.has_token) = (KeySecret::from_token(&token).map(|key| key.0), true);
                settings.environment.push(("SYNCNET_TOKEN", token));
            }
            _ => {}
        }
        // Without any login, a command would go to the default ports, which are not this test's.
        let has_default = self.default.is_some() && settings.key_file.is_none() && !settings.has_token;
        settings.named = settings.named.or((!has_default || self.rng.chance(65)).then_some(at));
        let address = self.sites[at].recorder.address.clone();
        match settings.named {
            Some(_) if !is_link && self.rng.chance(70) => settings.options += &format!(" -s {address}"),
            Some(_) => settings.environment.push(("SYNCNET_SERVERS", address)),
            None => {}
        }
        let trusted = if self.rng.chance(85) { at } else { self.any_cluster() };
        // With both options, the user insists on sending the credential.
        let is_foreign = credential.is_some_and(|key| self.keys[&key].0 != at);
        match (self.rng.below(4), self.trust(trusted)) {
            (0, tls) if !is_link && !is_foreign => settings.options += &format!(" --tls {tls}"),
            (0 | 1, tls) => settings.environment.push(("SYNCNET_TLS", tls)),
            _ => {}
        }
        settings
    }

    /// Returns a link, which often also lists the addresses of the other clusters.
    fn link(&mut self, at: usize, fields: &str) -> String {
        let listed = (0..3).filter(|other| *other == at || self.rng.chance(60));
        let servers: Vec<&str> = listed.map(|other| &*self.sites[other].recorder.address).collect();
        let recorder = &self.sites[at].recorder;
        format!("syncnet:///#{fields}&server={}&pin={}", servers.join(","), &recorder.pin["sha256:".len()..])
    }

    /// Records the code of a pairing link, and returns the link's first fields.
    fn note_pairing(&mut self, at: usize, link: &str) -> String {
        let fields = link.split_once('#').unwrap().1.split_once("&server=").unwrap().0;
        self.pairings.insert(fields["pair=".len()..].split_once('&').unwrap().0.to_string(), at);
        fields.to_string()
    }

    /// Runs one command. Returns its kind if it has succeeded.
    fn step(&mut self, name: &str, uses_pairing: bool) -> Option<&'static str> {
        let actions = [
            "login",
            "login",
            "login",
            "invitation",
            "invitation",
            "logout",
            "logout",
            "token",
            "send",
            "send",
            "tail",
            "status",
        ];
        let action = *self.rng.pick(&actions).unwrap();
        let action = if uses_pairing {
            *self.rng.pick(&[action, "logout", "pair", "pairing", "pairing"]).unwrap()
        } else {
            action
        };
        let settings = self.settings(action);
        let at = if matches!(action, "invitation" | "pairing") {
            self.any_cluster()
        } else {
            settings.named.or(self.default).unwrap()
        };
        let (command, arguments) = match action {
            "login" => ("syncnet login", " ann".to_string()),
            "invitation" => (
                "syncnet login",
                format!(" --invitation {} {name}", self.link(at, &format!("join={}", self.sites[at].invitation))),
            ),
            "pairing" => {
                let user = *self.rng.pick(&["ann", "linked"]).unwrap();
                let fields =
                    self.note_pairing(at, &operator(&self.sites[at].cluster, &["user", "pair", user]).code(0).stdout);
                ("syncnet login", format!(" --invitation {} {user}", self.link(at, &fields)))
            }
            "pair" => ("syncnet login", " --pair".to_string()),
            "logout" => ("syncnet logout", String::new()),
            "token" => ("syncnet token new", format!(" {name}")),
            "send" => ("syncnet send", format!(" lobby text-for-cluster-{at}")),
            "tail" => ("syncnet tail", " --no-follow lobby".to_string()),
            _ => ("syncnetctl status", String::new()),
        };
        let line = format!("{command} --timeout 20{}{arguments}", settings.options);
        let mut command = self.laptop.command(&line);
        command.envs(settings.environment.clone()).env("SYNCNET_PASSWORD", &self.sites[at].password);
        let output = run(command, "");
        self.history
            .push(format!("cluster {at}: {:?} {line}\n    {}: {}", settings.environment, output.status, output.stderr));
        match action {
            _ if !output.status.success() => return None,
            "token" => self.tokens.push(output.stdout.trim().to_string()),
            "pair" => drop(self.note_pairing(at, &output.stdout)),
            "login" | "invitation" | "pairing"
                if settings.key_file.is_none() || output.stderr.contains("gets a new key") =>
            {
                self.default = Some(at)
            }
            _ => {}
        }
        Some(action)
    }

    fn stored_keys(&self) -> BTreeSet<Key> {
        let files = [self.laptop.0.path().to_path_buf(), self.laptop.state("")].into_iter().flat_map(fs::read_dir);
        let keys = files.flatten().filter_map(|file| Key::try_from(fs::read(file.ok()?.path()).ok()?).ok());
        let tokens = self.tokens.iter().chain(self.sites.iter().map(|site| &site.token));
        keys.chain(tokens.map(|token| KeySecret::from_token(token).unwrap().0))
            .chain(self.keys.keys().copied())
            .collect()
    }

    fn check(&mut self) -> Result<(), String> {
        for key in self.stored_keys() {
            let known = self.keys.get(&key).copied();
            let valid_at = (0..3).find(|at| known.is_none_or(|(own, _)| own == *at) && self.sites[*at].accepts(&key));
            match (known, valid_at) {
                (Some((own, false)), Some(_)) => return Err(format!("a dead key of cluster {own} is valid again")),
                (Some((own, _)), _) | (None, Some(own)) => drop(self.keys.insert(key, (own, valid_at.is_some()))),
                (None, None) => {}
            }
        }
        let keys = self.keys.iter().map(|(key, (own, _))| ("key or token", key.to_vec(), *own));
        let passwords = (0..3).map(|own| ("password", self.sites[own].password.clone().into_bytes(), own));
        let texts = (0..3).map(|own| ("message", format!("text-for-cluster-{own}").into_bytes(), own));
        // A pairing sends its new key as text.
        let tokens =
            self.keys.iter().map(|(key, (own, _))| ("key or token", KeySecret(*key).token().into_bytes(), *own));
        let codes = self.pairings.iter().map(|(code, own)| ("pairing code", code.clone().into_bytes(), *own));
        for (kind, secret, own) in keys.chain(tokens).chain(codes).chain(passwords).chain(texts) {
            if let Some(other) = (0..3).find(|at| *at != own && self.sites[*at].recorder.has_received(&secret)) {
                return Err(format!("a {kind} of cluster {own} reached cluster {other}"));
            }
        }
        Ok(())
    }
}

/// Runs the seeds, and returns how often each action has succeeded.
fn run_seeds(seeds: BTreeSet<u64>) -> BTreeMap<&'static str, u64> {
    let mut successes = BTreeMap::new();
    for seed in seeds {
        let sites = &std::thread::scope(|scope| {
            [0, 1, 2].map(|n| scope.spawn(move || Site::start(n))).map(|it| it.join().unwrap())
        });
        let (tokens, keys, pairings, history) = Default::default();
        let mut user =
            User { rng: Rng::new(seed), sites, laptop: Laptop::new(), default: None, tokens, keys, pairings, history };
        user.check().unwrap();
        for step in 0..STEPS + PAIRING_STEPS {
            *successes.entry(user.step(&format!("user-{step}"), step >= STEPS).unwrap_or("failure")).or_default() += 1;
            user.check()
                .unwrap_or_else(|text| panic!("processes seed {seed} failed: {text};\n{}", user.history.join("\n")));
        }
        assert!(sites.iter().any(|site| site.recorder.has_received(site.password.as_bytes())), "nothing was recorded");
    }
    successes
}

#[test]
fn no_credential_reaches_a_foreign_cluster() {
    run_seeds([std::env::var("SYNCNET_SEED").map_or(1, |seed| seed.parse().expect("a seed"))].into());
}

#[test]
#[ignore = "CI: more seeds"]
fn further_seeds_pass_and_use_every_action() {
    let (last, minimum) = if std::env::var_os("SYNCNET_FULL").is_some() { (40, 20) } else { (10, 2) };
    let successes = run_seeds((2..=last).collect());
    assert!(successes.len() == 10 && successes.values().all(|n| *n >= minimum), "{successes:?}");
}
