//! Lets every command refresh what is remembered about its cluster, and notice that it has reached another one. A process
//! talks to one cluster, and the commands' signatures are fixed, so the state is registered for the whole process.

use std::sync::Mutex;

use crate::chat::admission::fold_user;
use crate::cli::commands::render::sanitize;
use crate::client::core::calls::Event;
use crate::client::key::Key;
use crate::client::target::{ClusterIds, RememberedEntry, Target};
use crate::model::ClusterInfo;

static REMEMBERED: Mutex<Option<Remembered>> = Mutex::new(None);

#[derive(Default)]
struct Remembered {
    target: Option<Target>,
    /// The name that the user has asked for, until a session is open.
    name: Option<String>,
    login: Option<RememberedEntry>,
    ids: Option<ClusterIds>,
    /// The address of the connected server.
    address: String,
    /// A server without a quorum may have an outdated list.
    has_quorum: bool,
    /// Whether a server has identified its cluster to this process.
    is_identified: bool,
}

/// Makes the commands of this process keep the target's files in the state directory up to date.
pub fn keep_up_to_date(target: &Target) {
    super::unreachable::prepare(target);
    if let Ok(mut remembered) = REMEMBERED.lock() {
        let (login, ids) = (target.remembered_entry(), ClusterIds::of(target));
        let name = target.settings.user.clone().filter(|_| !target.settings.is_guess);
        *remembered = Some(Remembered { target: Some(target.clone()), name, login, ids, ..Remembered::default() });
    }
}

/// Returns whether this process authenticates with a token, so that logging in would not help it.
pub(crate) fn uses_token() -> bool {
    REMEMBERED.lock().ok().and_then(|it| it.as_ref()?.target.as_ref()?.settings.token).is_some()
}

/// Returns the key of the latest login to this process's cluster.
pub(in crate::cli::commands) fn latest_key() -> Option<Key> {
    REMEMBERED.lock().ok()?.as_ref()?.target.as_ref()?.latest_key()
}

/// Returns a warning if the event shows another cluster than earlier commands have used, or another name than requested.
pub(in crate::cli::commands) fn observe(event: &Event) -> Option<String> {
    match event {
        Event::Connected { address, quorum, .. } => {
            let mut guard = REMEMBERED.lock().ok()?;
            let remembered = guard.as_mut()?;
            (remembered.address, remembered.has_quorum) = (address.clone(), *quorum);
            None
        }
        Event::Cluster(info) => REMEMBERED.lock().ok()?.as_mut()?.on_cluster(info),
        Event::Opened { name, .. } => {
            let folded = |name: &str| fold_user(name).map(|it| it.folded);
            let requested = REMEMBERED.lock().ok()?.as_mut()?.name.take().filter(|it| folded(it) != folded(name))?;
            Some(sanitize(&format!("warning: ignoring the name {requested}: this login or token posts as {name}")))
        }
        _ => None,
    }
}

impl Remembered {
    fn on_cluster(&mut self, info: &ClusterInfo) -> Option<String> {
        let address = &self.address;
        if let Some((login, pins)) = self.login.as_mut().zip(info.pins) {
            login.follow_pins(pins);
        }
        let other_id = |login: &RememberedEntry| login.contradicted_id(address, info);
        let of_login = self.login.as_ref().and_then(other_id);
        let is_login_outdated = self.login.as_mut().filter(|_| self.has_quorum).is_some_and(|login| {
            login.refresh(address, info);
            other_id(login).is_some()
        });
        let expected = self.ids.as_ref().and_then(|ids| ids.record(address, info)).or(of_login);
        // A change while the process runs is reported as a changed history.
        let is_first = !std::mem::replace(&mut self.is_identified, true);
        let expected = expected.filter(|_| is_first)?;
        let advice = "; if the change is intended, run `syncnet login` to update the remembered servers";
        Some(format!(
            "warning: the cluster has changed: {} belongs to cluster {:016x}, but earlier commands used cluster {:016x}. \
             It was restored or replaced, or two clusters are running, which `syncnetctl check` would show{}",
            sanitize(address),
            info.id.0,
            expected.0,
            if is_login_outdated { advice } else { "" }
        ))
    }
}
