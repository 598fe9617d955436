//! Tells operators what keeps a server from being a member.

use crate::consensus::JoinStage;
use crate::consensus::members::{ANY_SERVERS, JOIN_INSTEAD};
use crate::consensus::message::SenderIdentity;
use crate::model::{AuthMode, Member, Membership, Problem, Severity};
use crate::node::{Context, Effect, View};
use crate::types::{LogIndex, ServerId};

/// What the server has found out about its cluster other than through peer links.
#[derive(Clone, Debug)]
pub(crate) enum JoinEvent {
    /// The leader has accepted the request to join with this committed membership, and the cluster has this mode.
    Accepted((LogIndex, Membership), AuthMode),
    /// The request has failed for this reason, and will be repeated.
    Failed(String),
    /// A heartbeat with the secret has arrived from a formed cluster.
    ClusterHeard,
    /// A server has proved the name and the secret in a handshake, but has another cluster id.
    OtherCluster(SenderIdentity),
}

#[derive(Clone, Debug, Default)]
pub(in crate::node) struct JoinMonitor {
    last_failure: Option<String>,
}

impl JoinMonitor {
    pub fn on_failure(&mut self, reason: String) {
        self.last_failure = Some(reason);
    }

    pub fn problems(&self, view: &View) -> impl Iterator<Item = Problem> {
        let own = [lost_majority(view), self.own_stage(view)];
        own.into_iter().flatten().chain(view.cluster.obsolete_peers().into_iter().map(obsolete_directory))
    }

    fn own_stage(&self, view: &View) -> Option<Problem> {
        let me = view.me;
        let wait = match view.cluster.leader() {
            Some(_) => "wait until it has caught up",
            None => "check that the other servers have a leader, and that they can reach its peer port",
        };
        let (code, cause, remedy) = match view.cluster.join_stage() {
            JoinStage::Member => return new_lone_cluster(view),
            JoinStage::Obsolete => return Some(obsolete_directory(me)),
            JoinStage::Unformed => {
                let (blockers, remedy) = view.cluster.describe_formation();
                ("not_formed", format!("{me} has no data, and is waiting for {blockers}"), remedy)
            }
            JoinStage::Requesting => {
                let reason = self.last_failure.as_deref().unwrap_or("no response yet");
                let remedy =
                    "check that a --join address is that of a running member, and that the cluster has a leader";
                ("joining", format!("{me} is waiting to join its cluster ({reason})"), remedy)
            }
            JoinStage::Copying => ("joining", format!("{me} has joined, and is waiting for the cluster's data"), wait),
            JoinStage::AwaitingAdmission => {
                ("not_admitted", format!("{me} has a new data directory that is not admitted yet"), wait)
            }
        };
        Some(Problem::new(code, Severity::Warning, [me], cause, remedy))
    }
}

/// Gives up a cluster that this server has formed by mistake, if a server of another one shows that. Returns whether it did.
pub(in crate::node) fn renounce_unused_cluster(cx: &mut Context<'_>, sender: &SenderIdentity) -> bool {
    // A lone server dials no one, so the sender's cluster lists it as a member.
    let is_mistake = sender.members == ANY_SERVERS && is_unused_lone_founder(cx);
    if is_mistake {
        cx.output.emit(Effect::Renounce(format!(
            "this server formed a new cluster, which is still unused, but {} knows it as a member of an existing one",
            sender.server
        )));
    }
    is_mistake
}

/// Returns whether this server has formed a cluster alone, and that cluster holds nothing that users would miss.
fn is_unused_lone_founder(view: &View) -> bool {
    let is_alone = view.cluster.memberships().all(|it| !it.is_dynamic() && it.members.len() == 1);
    let is_applied = view.state.applied() == view.cluster.last().index;
    let is_unused = view.state.messages() == 0 && view.state.accounts().is_unused();
    is_alone && is_applied && is_unused && !view.config.secrets.is_empty()
}

/// Nothing else can show a forgotten `--join` if the file lists no other server.
fn new_lone_cluster(view: &View) -> Option<Problem> {
    is_unused_lone_founder(view).then(|| {
        let cause = format!("{} has formed a new cluster by itself", view.me);
        Problem::new("new_cluster", Severity::Note, [view.me], cause, JOIN_INSTEAD)
    })
}

fn obsolete_directory(server: ServerId) -> Problem {
    let cause = format!("{server} runs with a data directory that the cluster has replaced, and does not vote");
    let remedy = format!(
        "start {server} with the directory that it used last or, while the cluster has a quorum, with an empty one"
    );
    Problem::new("obsolete_directory", Severity::Warning, [server], cause, remedy)
}

/// Reports that too many voters are empty. They cannot say so to an administrator, whose key they do not know.
fn lost_majority(view: &View) -> Option<Problem> {
    let (_, membership) = view.cluster.membership().filter(|_| view.is_quorum_lost() && !view.lacks_data())?;
    let is_lost = |voter: &&Member| view.cluster.has_lost_directory(voter.id);
    let lost: Vec<_> = membership.voters().filter(is_lost).map(|voter| voter.id).collect();
    let cause = format!("the data of {} is lost, so the quorum cannot return", ServerId::list(&lost));
    let remedy = "put the data directories back, or stop all servers and run `syncnetctl restore --from DATA_DIR` on the \
                  one with the most recent log; see docs/operate/recovery.md";
    (2 * lost.len() >= membership.voters().count())
        .then(|| Problem::new("majority_lost", Severity::Critical, lost, cause, remedy))
}
