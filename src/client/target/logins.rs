//! Lists, selects and forgets the remembered clusters.

use crate::client::remembered::{RememberedCluster, StateDirectory};
use crate::client::settings::{Environment, server_address};

pub(crate) struct Logins {
    state: StateDirectory,
    /// Most recently selected first.
    pub clusters: Vec<RememberedCluster>,
}

impl Logins {
    pub fn load(environment: &Environment) -> Result<Logins, String> {
        let state = StateDirectory::of(environment).ok_or("there is no home directory")?;
        Ok(Logins { clusters: state.load()?, state })
    }

    /// Finds a cluster by its number in the list, its address or its name.
    pub fn find(&self, text: &str) -> Result<&RememberedCluster, String> {
        if let Some(cluster) = text.parse::<usize>().ok().and_then(|number| self.clusters.get(number.checked_sub(1)?)) {
            return Ok(cluster);
        }
        let address = server_address(text).unwrap_or_default();
        let is_at = |it: &RememberedCluster| it.has_verified(&address) || (!it.is_checked && it.has_address(&address));
        let mut found =
            self.clusters.iter().filter(|it| is_at(it) || (!text.is_empty() && it.name.eq_ignore_ascii_case(text)));
        match (found.next(), found.next()) {
            (Some(cluster), None) => Ok(cluster),
            (None, _) => Err(format!("no remembered cluster matches {text:?}; see `syncnet login --list`")),
            _ => Err(format!("several clusters match {text:?}; use a number from `syncnet login --list`")),
        }
    }

    pub fn select(&self, cluster: &RememberedCluster) -> Result<(), String> {
        self.update(|clusters| clusters.sort_by_key(|it| !it.is_entry(cluster)))
    }

    /// Removes the entry. Also deletes its key, unless the user chose the file or another cluster uses it.
    pub fn forget(&self, cluster: &RememberedCluster) -> Result<(), String> {
        let file = cluster.login_key_file();
        let is_shared = self.clusters.iter().any(|other| other != cluster && other.login_key_file() == file);
        if !is_shared && (!cluster.custom_key_file || cluster.replacement.is_some()) && file.exists() {
            std::fs::remove_file(file).map_err(|error| format!("cannot delete {}: {error}", file.display()))?;
        }
        self.update(|clusters| clusters.retain(|it| !it.is_entry(cluster)))
    }

    fn update(&self, change: impl FnOnce(&mut Vec<RememberedCluster>)) -> Result<(), String> {
        self.state.update(change).map_err(|error| format!("{}: {error}", self.state.clusters_file().display()))
    }
}
