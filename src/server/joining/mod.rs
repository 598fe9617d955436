//! The I/O of joining a cluster. The node decides whether a request is needed, and [`Joiner`] repeats it for as long as
//! that is so. It starts after the ports are bound and the data directory is open, so that a server that cannot run is
//! never added.

mod prior;
mod requests;

pub(super) use prior::PriorKnowledge;

use crossbeam_channel::Receiver;

use super::membership::MembershipRecorder;
use super::peers::Peers;
use super::{LoopContext, ServerError};
use crate::config::{Config, JoinOptions, ServerConfig};
use crate::consensus::JoinStage;
use crate::model::{MemberAddress, MemberChange};
use crate::node::{JoinEvent, Node};
use requests::{Contacts, JoinProgress};

#[derive(Default)]
pub(super) struct Joiner {
    /// The results of the requests, until the join has ended.
    progress: Option<Receiver<JoinProgress>>,
    /// Whether the service manager was told that the server has started.
    has_notified: bool,
}

impl Joiner {
    /// Starts the requests if the node needs them.
    pub fn start(
        (config, own): (&Config, &ServerConfig),
        join: Option<&JoinOptions>,
        (node, links): (&Node, &mut Peers),
        notify: impl Fn() + Send + 'static,
    ) -> Result<Joiner, ServerError> {
        let Some(join) = join.filter(|_| is_requesting(node)) else { return Ok(Joiner::default()) };
        // The given addresses get the first word, because they may reject this server. After that, a member that has
        // lost its disk must not depend on them, because they may belong to servers that are long gone.
        if !node.cluster().formed() {
            links.pause();
        }
        let (directory, address) = (node.sender().directory, MemberAddress::of(own));
        let change = MemberChange::Join { id: own.id, ring: own.ring, directory, address, is_replica: join.is_replica };
        log::info!("joining the cluster through {}", join.addresses.join(", "));
        let progress = Contacts::new(config, own, join).spawn_join(change, notify)?;
        Ok(Joiner { progress: Some(progress), has_notified: false })
    }

    /// Passes the next result to the node. Fails if the cluster has rejected this server.
    pub fn advance(
        &mut self,
        (node, links): (&mut Node, &mut Peers),
        recorder: &mut MembershipRecorder,
        context: &mut LoopContext<'_>,
    ) -> Result<(), ServerError> {
        if self.progress.take_if(|_| !is_requesting(node)).is_some() && node.cluster().join_stage() == JoinStage::Member
        {
            log::info!("joined a cluster, whose log lists this server");
        }
        if let Some(progress) = self.progress.as_ref().and_then(|progress| progress.try_recv().ok()) {
            let event = match progress {
                JoinProgress::Rejected(text) => return Err(ServerError::Misconfigured(text)),
                JoinProgress::Retrying(reason) => JoinEvent::Failed(reason),
                JoinProgress::Joined(last) => {
                    self.progress = None;
                    recorder.record(last.clone());
                    JoinEvent::Accepted((last.index, last.membership), last.auth)
                }
            };
            node.on_join_event(context.now, event);
            links.resume(context);
        }
        self.notify_service_manager(node);
        Ok(())
    }

    /// Reports the start once the server has found its cluster, so that `systemctl start` fails if a join is rejected.
    fn notify_service_manager(&mut self, node: &Node) {
        let has_started = self.progress.is_none() || node.cluster().formed();
        if !self.has_notified && has_started && node.cluster().listens_until().is_none() {
            self.has_notified = true;
            // Does nothing when not running under systemd.
            let _ = sd_notify::notify(&[sd_notify::NotifyState::Ready]);
        }
    }
}

fn is_requesting(node: &Node) -> bool {
    node.cluster().join_stage() == JoinStage::Requesting
}
