//! Decides, without I/O of its own, when a server retires in favor of a successor, and what to report until it does.
//!
//! A former member retires only if all of these hold:
//!
//! 1. It has found the takeover at a member's listed address. Or the successor has introduced itself, and says that the takeover
//!    ran at the survivor's listed address, which it has given up since. A drill runs elsewhere.
//! 2. The takeover names its cluster and the data directory of a current member, to which it has no link.
//! 3. The successor has a quorum.
//! 4. Neither it nor any member that it reaches has accepted writes long after the fork, or refuses that successor.
//!
//! Rival successors fail the second condition, because each has a new cluster id.

use crate::limits;
use crate::model::{
    CHOOSE_A_CLUSTER, Consent, Fork, Problem, Severity, Standing, StandingReply, SuccessionStatus, Takeover,
};
use crate::node::{OtherMember, Situation};
use crate::storage::log::data_directory::succession::Retirement;
use crate::storage::maintenance::offline::divergence::Divergence;
use crate::types::{ClusterId, LogIndex, ServerId};

const CODE: &str = "takeover_disputed";

pub(super) trait Outside {
    /// Returns a reply for each address.
    fn ask(&mut self, addresses: &[String]) -> Vec<StandingReply>;
    /// Reads this server's log.
    fn divergence(&mut self, fork: &Fork) -> Result<Divergence, String>;
}

#[derive(Clone, Debug, Default)]
pub(super) struct Rules {
    refused: Vec<ClusterId>,
    /// The last scan of the log: for which successor, where the log ended, and the result.
    scan: Option<(ClusterId, LogIndex, Consent)>,
}

/// A server of the cluster that has taken over from this one.
struct Successor {
    server: ServerId,
    address: String,
    has_quorum: bool,
    takeover: Takeover,
}

/// Why a server does not retire.
struct Objection {
    text: String,
    /// Whether it is likely to last. Until then, the server does not vote.
    is_lasting: bool,
}

impl Rules {
    pub fn new(refused: Vec<ClusterId>) -> Rules {
        Rules { refused, scan: None }
    }

    /// Returns the new status, or that the server must retire.
    pub fn check(&mut self, own: &Situation, outside: &mut impl Outside) -> Result<SuccessionStatus, Retirement> {
        let outsiders: Vec<_> = own.members.iter().filter(|it| it.has_other_cluster && !it.is_linked).collect();
        let replies = outside.ask(&Vec::from_iter(outsiders.iter().map(|member| member.address.clone())));
        let asked: Vec<_> = outsiders.into_iter().zip(replies).collect();
        let judged =
            asked.iter().filter(|(_, reply)| *reply != StandingReply::Unreachable).map(|(member, _)| member.id);
        let mut status = SuccessionStatus { judged: judged.collect(), ..SuccessionStatus::default() };
        if let Some(Successor { server, address, has_quorum, takeover }) = find_successor(own, &asked) {
            let consent = self.consent(own, &takeover, outside);
            let objection = match consent {
                Some(Consent::Given) if has_quorum => objection_of_members(own, takeover.cluster, outside),
                Some(Consent::Given) => Some(Objection { text: "the new one has no quorum".into(), is_lasting: false }),
                other => Some(objection("this server", other)),
            };
            let Objection { text, is_lasting } =
                objection.ok_or(Retirement { cluster: takeover.cluster, server, address })?;
            let cause = format!("{server} has taken over as a new cluster, but the old one runs too, because {text}");
            status.judged.retain(|_| is_lasting);
            status.consent = consent.map(|consent| (takeover.cluster, consent));
            status.problems.push(Problem::new(CODE, Severity::Critical, [server], cause, CHOOSE_A_CLUSTER));
        }
        status.problems.extend(running_former_members(own, outside));
        Ok(status)
    }

    /// Returns `None` if the log cannot be read at the moment.
    fn consent(&mut self, own: &Situation, takeover: &Takeover, outside: &mut impl Outside) -> Option<Consent> {
        let (Takeover { cluster, fork, .. }, (_, own_last)) = (takeover, own.introduction.standing.last);
        match self.scan.filter(|(successor, ..)| successor == cluster) {
            _ if self.refused.contains(cluster) => return Some(Consent::Refused),
            Some((_, last, consent)) if last == own_last || consent == Consent::Diverged => return Some(consent),
            _ => {}
        }
        let found = outside.divergence(fork).ok()?;
        let is_late = found.latest_age_ms > Some(fork.age_ms.saturating_add(limits::TAKEOVER_GRACE.as_ms()));
        let consent = if is_late || found.is_incomplete { Consent::Diverged } else { Consent::Given };
        self.scan = Some((*cluster, own_last, consent));
        Some(consent)
    }
}

/// Reports the awaited servers that run in another cluster.
fn running_former_members(own: &Situation, outside: &mut impl Outside) -> Vec<Problem> {
    let Some(takeover) = own.record.as_ref().map(|record| &record.takeover) else { return Vec::new() };
    // The peer links show a member that belongs to another cluster.
    let is_member =
        |address: &String| own.members.iter().any(|it| it.address == *address) || own.introduction.address == *address;
    let absent = takeover.former_members.iter().filter(|(_, address)| !is_member(address));
    let (ids, addresses): (Vec<ServerId>, Vec<_>) = absent.cloned().unzip();
    let problem = |(id, reply): (ServerId, StandingReply)| {
        let (cause, remedy) = match reply.known().filter(|it| it.is_of_other_cluster(takeover.cluster)) {
            Some(Standing { takeover: Some(_), cluster, .. }) if *cluster != takeover.former_cluster => {
                (format!("{id} has taken over too, so two clusters run"), CHOOSE_A_CLUSTER.to_string())
            }
            Some(standing) => {
                let Objection { text, .. } = objection("it", consent_for(standing, takeover.cluster));
                (format!("{id} still runs in the old cluster, because {text}"), CHOOSE_A_CLUSTER.to_string())
            }
            None if reply == StandingReply::OlderRelease => (
                format!("{id} still runs in the old cluster, because its release cannot retire"),
                format!("stop {id}, upgrade it, and run `syncnetctl rejoin` there"),
            ),
            None if reply == StandingReply::Unauthenticated => (
                format!(
                    "{id} may still run in the old cluster, and cannot retire, because it lacks this cluster's secret"
                ),
                format!(
                    "copy the secret to {id}, and run `syncnetctl rejoin` there; if the address belongs to something else \
                     now, run `syncnetctl member remove {id}`"
                ),
            ),
            None => return None,
        };
        Some(Problem::new(CODE, Severity::Critical, [id], cause, remedy))
    };
    ids.into_iter().zip(outside.ask(&addresses)).filter_map(problem).collect()
}

/// Checks the first two conditions. Prefers a server that has a quorum.
fn find_successor(own: &Situation, asked: &[(&OtherMember, StandingReply)]) -> Option<Successor> {
    let successor = |standing: &Standing, address: &String| {
        let takeover = standing.takeover_from(own.introduction.standing.cluster)?.clone();
        let is_survivor =
            |member: &&OtherMember| member.directory == Some(takeover.former_directory) && !member.is_linked;
        let survivor = own.members.iter().find(is_survivor)?;
        let Standing { server, has_quorum, .. } = *standing;
        Some((survivor, Successor { server, address: address.clone(), has_quorum, takeover }))
    };
    let listed = asked.iter().filter_map(|(member, reply)| {
        successor(reply.known().filter(|standing| standing.server == member.id)?, &member.address)
    });
    let introduced = own.introduced.iter().filter_map(|it| {
        successor(&it.standing, &it.address)
            .filter(|(survivor, _)| it.vacated_address.as_ref() == Some(&survivor.address))
    });
    listed.chain(introduced).map(|(_, successor)| successor).min_by_key(|successor| !successor.has_quorum)
}

fn objection_of_members(own: &Situation, successor: ClusterId, outside: &mut impl Outside) -> Option<Objection> {
    let others: Vec<_> = own.members.iter().filter(|member| !member.has_other_cluster).collect();
    let replies = outside.ask(&Vec::from_iter(others.iter().map(|member| member.address.clone())));
    let objections =
        others.into_iter().zip(replies).filter_map(|(OtherMember { id, is_linked, .. }, reply)| match reply {
            StandingReply::Known(standing) if standing.cluster != own.introduction.standing.cluster => None,
            StandingReply::Known(standing) => match consent_for(&standing, successor) {
                Some(Consent::Given) => None,
                other => Some(objection(id.as_str(), other)),
            },
            StandingReply::OlderRelease => {
                Some(Objection { text: format!("the release of {id} cannot retire"), is_lasting: true })
            }
            StandingReply::Unauthenticated | StandingReply::Unreachable => {
                is_linked.then(|| objection(id.as_str(), None))
            }
        });
    objections.min_by_key(|objection| !objection.is_lasting)
}

fn consent_for(standing: &Standing, successor: ClusterId) -> Option<Consent> {
    standing.consent.filter(|(cluster, _)| *cluster == successor).map(|(_, consent)| consent)
}

fn objection(subject: &str, consent: Option<Consent>) -> Objection {
    let text = match consent {
        Some(Consent::Given) => "another member has not agreed to retire".to_string(),
        Some(Consent::Diverged) => format!("{subject} has accepted messages or changes since the two were separated"),
        Some(Consent::Refused) => format!("{subject} refuses that successor after `retire --undo`"),
        None => format!("{subject} has not agreed to retire yet"),
    };
    Objection { text, is_lasting: matches!(consent, Some(Consent::Diverged | Consent::Refused)) }
}
