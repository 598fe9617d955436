//! Decides, without I/O of its own, when a server retires in favor of a successor, and what to report until it does.
//!
//! A former member retires only if all of these hold:
//!
//! 1. It has dialed the survivor's listed address itself, and found the takeover there. A drill runs elsewhere.
//! 2. The takeover names its cluster and the data directory of a current voter, to which it has no link.
//! 3. Neither it nor any member that it reaches has accepted writes long after the fork, or refuses that successor.
//!
//! Rival successors fail the second condition, because each has a new cluster id.

use crate::limits;
use crate::model::{Consent, Fork, Problem, Severity, Standing, StandingReply, SuccessionStatus, Takeover};
use crate::node::succession::{OtherMember, Situation};
use crate::storage::log::data_directory::succession::Retirement;
use crate::storage::maintenance::offline::divergence::Divergence;
use crate::types::{ClusterId, LogIndex, ServerId};

const CODE: &str = "takeover_disputed";
const CHOOSE: &str = "choose the cluster that goes on, and run `syncnetctl retire` and then `syncnetctl rejoin` on each server \
                      of the other; see docs/recovery.md";

pub(super) trait Outside {
    /// Returns a reply for each address.
    fn ask(&mut self, addresses: &[String]) -> Vec<StandingReply>;
    /// Reads this server's log.
    fn divergence(&mut self, fork: &Fork) -> Result<Divergence, String>;
}

#[derive(Clone, Debug, Default)]
pub(super) struct Rules {
    takeover: Option<Takeover>,
    refused: Vec<ClusterId>,
    /// The last scan of the log: for which successor, where the log ended, and the result.
    scan: Option<(ClusterId, LogIndex, Consent)>,
}

impl Rules {
    pub fn new(takeover: Option<Takeover>, refused: Vec<ClusterId>) -> Rules {
        Rules { takeover, refused, scan: None }
    }

    pub fn initial_status(&self) -> SuccessionStatus {
        SuccessionStatus { takeover: self.takeover.clone(), ..SuccessionStatus::default() }
    }

    /// Returns the new status, or that the server must retire.
    pub fn check(&mut self, own: &Situation, outside: &mut impl Outside) -> Result<SuccessionStatus, Retirement> {
        let mut status = self.initial_status();
        if let Some((survivor, takeover)) = find_successor(own, outside) {
            let consent = self.consent(own, &takeover, outside);
            let objection = match consent {
                Some(Consent::Given) => objection_of_members(own, survivor.id, takeover.cluster, outside),
                other => Some(objection("this server", other)),
            };
            let OtherMember { id, address, .. } = survivor.clone();
            let objection = objection.ok_or(Retirement { cluster: takeover.cluster, server: id, address })?;
            let cause = format!("{id} has taken over as a new cluster, but the old one runs too, because {objection}");
            status.consent = consent.map(|consent| (takeover.cluster, consent));
            status.problems.push(Problem::new(CODE, Severity::Critical, [id], cause, CHOOSE));
        }
        status.problems.extend(self.running_former_members(own, outside));
        if let Some(takeover) = self.takeover.as_ref().filter(|_| own.members.is_empty() && status.problems.is_empty())
        {
            let former = takeover.former_members.iter().map(|(id, _)| *id);
            let remedy = format!("run `syncnetctl rejoin` on {}, or add new servers", ServerId::list(former));
            let cause = "this server has taken over and runs alone, so the cluster tolerates no failure";
            status.problems.push(Problem::new("running_alone", Severity::Note, [], cause, remedy));
        }
        Ok(status)
    }

    /// Returns `None` if the log cannot be read at the moment.
    fn consent(&mut self, own: &Situation, takeover: &Takeover, outside: &mut impl Outside) -> Option<Consent> {
        let Takeover { cluster, fork, .. } = *takeover;
        match self.scan.filter(|(successor, ..)| *successor == cluster) {
            _ if self.refused.contains(&cluster) => return Some(Consent::Refused),
            Some((_, last, consent)) if last == own.last || consent == Consent::Diverged => return Some(consent),
            _ => {}
        }
        let found = outside.divergence(&fork).ok()?;
        let is_late = found.latest_age_ms > Some(fork.age_ms.saturating_add(limits::TAKEOVER_GRACE.as_ms()));
        let consent = if is_late || found.is_incomplete { Consent::Diverged } else { Consent::Given };
        self.scan = Some((cluster, own.last, consent));
        Some(consent)
    }

    /// Reports the former members that run in another cluster, if this server has taken over.
    fn running_former_members(&self, own: &Situation, outside: &mut impl Outside) -> Vec<Problem> {
        let former = self.takeover.iter().filter(|it| it.cluster == own.cluster).flat_map(|it| &it.former_members);
        // The peer links show a member that belongs to another cluster.
        let is_member = |address: &String| own.members.iter().any(|member| member.address == *address);
        let (ids, addresses): (Vec<ServerId>, Vec<_>) =
            former.filter(|(_, address)| !is_member(address)).cloned().unzip();
        let problem = |(id, reply): (ServerId, StandingReply)| {
            let (cause, remedy) = match reply.known().filter(|it| it.is_of_other_cluster(own.cluster)) {
                Some(Standing { takeover: Some(other), cluster, .. }) if self.is_rival(other, *cluster) => {
                    (format!("{id} has taken over too, so two clusters run"), CHOOSE.to_string())
                }
                Some(standing) => {
                    let objection = objection("it", consent_for(standing, own.cluster));
                    (format!("{id} still runs in the old cluster, because {objection}"), CHOOSE.to_string())
                }
                None if reply == StandingReply::OlderRelease => (
                    format!("{id} still runs in the old cluster, because its release cannot retire"),
                    format!("stop {id}, upgrade it, and run `syncnetctl rejoin` there"),
                ),
                None => return None,
            };
            Some(Problem::new(CODE, Severity::Critical, [id], cause, remedy))
        };
        ids.into_iter().zip(outside.ask(&addresses)).filter_map(problem).collect()
    }

    fn is_rival(&self, other: &Takeover, cluster: ClusterId) -> bool {
        self.takeover.as_ref().is_some_and(|own| own.former_cluster != cluster && other.cluster == cluster)
    }
}

/// Checks the first two conditions.
fn find_successor<'a>(own: &'a Situation, outside: &mut impl Outside) -> Option<(&'a OtherMember, Takeover)> {
    let candidates: Vec<_> = own.members.iter().filter(|it| it.has_other_cluster && !it.is_linked).collect();
    let replies = outside.ask(&Vec::from_iter(candidates.iter().map(|member| member.address.clone())));
    candidates.into_iter().zip(replies).find_map(|(member, reply)| {
        let takeover = reply.known().filter(|it| it.server == member.id)?.takeover_from(own.cluster)?;
        (member.votes_with == Some(takeover.former_directory)).then(|| (member, takeover.clone()))
    })
}

fn objection_of_members(
    own: &Situation,
    survivor: ServerId,
    successor: ClusterId,
    outside: &mut impl Outside,
) -> Option<String> {
    let others: Vec<_> = own.members.iter().filter(|member| member.id != survivor).collect();
    let replies = outside.ask(&Vec::from_iter(others.iter().map(|member| member.address.clone())));
    others.into_iter().zip(replies).find_map(|(OtherMember { id, is_linked, .. }, reply)| match reply {
        StandingReply::Known(standing) if standing.cluster != own.cluster => None,
        StandingReply::Known(standing) => match consent_for(&standing, successor) {
            Some(Consent::Given) => None,
            other => Some(objection(id.as_str(), other)),
        },
        StandingReply::OlderRelease => Some(format!("the release of {id} cannot retire")),
        StandingReply::Unauthenticated | StandingReply::Unreachable => is_linked.then(|| objection(id.as_str(), None)),
    })
}

fn consent_for(standing: &Standing, successor: ClusterId) -> Option<Consent> {
    standing.consent.filter(|(cluster, _)| *cluster == successor).map(|(_, consent)| consent)
}

fn objection(subject: &str, consent: Option<Consent>) -> String {
    match consent {
        Some(Consent::Given) => "another member has not agreed to retire".to_string(),
        Some(Consent::Diverged) => format!("{subject} has accepted messages or changes since the two were separated"),
        Some(Consent::Refused) => format!("{subject} refuses that successor after `retire --undo`"),
        None => format!("{subject} has not agreed to retire yet"),
    }
}
