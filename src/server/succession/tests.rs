//! Runs the rules of several servers in a model with partitions, crashes, takeovers, drills and the operator's commands. The
//! model has its own record of the acknowledged messages, and its own idea of which clusters accept writes.

use super::rules::{Outside, Rules};
use crate::limits;
use crate::model::{Fork, Introduction, Severity, Standing, StandingReply, SuccessionStatus, Takeover, TakeoverRecord};
use crate::node::{OtherMember, Situation};
use crate::storage::maintenance::offline::divergence::Divergence;
use crate::types::{ClusterId, DirectoryId, LogIndex, ServerId, Term};
use crate::util::rng::Rng;

const FIRST: ClusterId = ClusterId(1);

#[derive(Clone, Debug, Default)]
struct Machine {
    cluster: ClusterId,
    /// The log age of each message.
    log: Vec<u64>,
    takeover: Option<Takeover>,
    retired_for: Option<ClusterId>,
    refused: Vec<ClusterId>,
    is_released: bool,
    side: u64,
    process: Option<(Rules, SuccessionStatus)>,
}

struct Model {
    machines: Vec<Machine>,
    rng: Rng,
    /// The machine whose rules run.
    at: usize,
    is_flaky: bool,
}

fn id(at: usize) -> ServerId {
    ServerId::new(&format!("s{at}")).unwrap()
}

impl Outside for Model {
    fn ask(&mut self, addresses: &[String]) -> Vec<StandingReply> {
        let reply = |address: &String| {
            let to: usize = address.parse().unwrap();
            match &self.machines[to] {
                _ if !self.reaches(self.at, to) => StandingReply::Unreachable,
                Machine { is_released: true, .. } => StandingReply::OlderRelease,
                _ => StandingReply::Known(self.standing(to).into()),
            }
        };
        let replies: Vec<_> = addresses.iter().map(reply).collect();
        replies
            .into_iter()
            .map(|it| if self.is_flaky && self.rng.chance(10) { StandingReply::Unreachable } else { it })
            .collect()
    }

    fn divergence(&mut self, fork: &Fork) -> Result<Divergence, String> {
        let later = self.machines[self.at].log.get(fork.index.0 as usize..).unwrap_or_default();
        let found = Divergence { latest_age_ms: later.last().copied(), ..Divergence::default() };
        if self.is_flaky && self.rng.chance(10) { Err("torn".into()) } else { Ok(found) }
    }
}

impl Model {
    fn all(&self) -> std::ops::Range<usize> {
        0..self.machines.len()
    }

    fn reaches(&self, from: usize, to: usize) -> bool {
        let [from, to] = [from, to].map(|at| &self.machines[at]);
        from.process.is_some() && to.process.is_some() && from.side == to.side
    }

    fn standing(&self, at: usize) -> Standing {
        let Machine { cluster, log, takeover, process, .. } = self.machines[at].clone();
        let (consent, last) = (process.and_then(|(_, status)| status.consent), (Term(1), LogIndex(log.len() as u64)));
        Standing { server: id(at), cluster, has_quorum: self.accepts_writes(at), last, takeover, consent }
    }

    /// Returns the servers of the same cluster that a server reaches, including itself.
    fn group(&self, at: usize) -> Vec<usize> {
        self.all()
            .filter(|to| self.reaches(at, *to) && self.machines[*to].cluster == self.machines[at].cluster)
            .collect()
    }

    fn accepts_writes(&self, at: usize) -> bool {
        self.group(at).len() > if self.machines[at].cluster == FIRST { self.machines.len() / 2 } else { 0 }
    }

    fn start(&mut self, at: usize) {
        let machine = &mut self.machines[at];
        let rules = Rules::new(machine.refused.clone());
        machine.process = machine.retired_for.is_none().then_some((rules, SuccessionStatus::default()));
    }

    fn post(&mut self, at: usize, delay_ms: u64) {
        let (group, accepts) = (self.group(at), self.accepts_writes(at));
        let logs = group.iter().map(|at| &self.machines[*at].log);
        let Some(mut log) = logs.max_by_key(|log| log.len()).filter(|_| accepts).cloned() else { return };
        log.push(log.last().unwrap_or(&0) + delay_ms);
        group.into_iter().for_each(|at| self.machines[at].log.clone_from(&log));
    }

    /// A drill is a takeover from a copy of the directory that the membership does not list.
    fn take_over(&mut self, at: usize, is_drill: bool) {
        let former_members = self.all().filter(|other| *other != at).map(|at| (id(at), at.to_string())).collect();
        let (cluster, machine) = (ClusterId(self.rng.draw() | 2), &mut self.machines[at]);
        let (index, age_ms) = (LogIndex(machine.log.len() as u64), machine.log.last().copied().unwrap_or(0));
        let (fork, former_directory) =
            (Fork { term: Term(1), index, age_ms }, DirectoryId(at as u64 + 100 * u64::from(is_drill)));
        machine.takeover = Some(Takeover { cluster, former_cluster: FIRST, former_directory, fork, former_members });
        (machine.cluster, machine.retired_for) = (cluster, None);
        self.start(at);
    }

    /// Runs one check of a server's rules. Returns whether it has retired.
    fn check(&mut self, at: usize) -> bool {
        let own = self.machines[at].clone();
        let Some((mut rules, _)) = own.process.filter(|_| !own.is_released) else { return false };
        let member = |to: usize| {
            let is_same = self.machines[to].cluster == own.cluster;
            let (is_linked, has_other_cluster) = (self.reaches(at, to) && is_same, self.reaches(at, to) && !is_same);
            OtherMember {
                id: id(to),
                address: to.to_string(),
                directory: Some(DirectoryId(to as u64)),
                is_linked,
                has_other_cluster,
            }
        };
        let members = self.all().filter(|to| *to != at && own.cluster == FIRST).map(member).collect();
        let introduction = Introduction { standing: self.standing(at), address: at.to_string(), vacated_address: None };
        let record = own.takeover.map(|takeover| TakeoverRecord { takeover, details: Default::default() });
        let situation = Situation { introduction, record, members, introduced: Vec::new() };
        self.at = at;
        match rules.check(&situation, self) {
            Ok(status) => self.machines[at].process = Some((rules, status)),
            Err(retirement) => {
                let survivor = self.all().find(|at| id(*at) == retirement.server).unwrap();
                assert!(self.may_retire(at, survivor), "{at} has retired for {survivor}: {:#?}", self.machines);
                (self.machines[at].retired_for, self.machines[at].process) = (Some(retirement.cluster), None);
            }
        }
        self.machines[at].process.is_none()
    }

    /// Judges by this server's own messages. Another member's consent may be older than its latest one.
    fn may_retire(&self, at: usize, survivor: usize) -> bool {
        let (own, Some(takeover)) = (&self.machines[at], &self.machines[survivor].takeover) else { return false };
        let is_current = |it: &Machine| it.log.last() <= Some(&(takeover.fork.age_ms + limits::TAKEOVER_GRACE.as_ms()));
        let agrees = |it: &Machine| !it.is_released && !it.refused.contains(&takeover.cluster);
        let is_genuine = own.cluster == FIRST && takeover.former_directory == DirectoryId(survivor as u64);
        let group = self.group(at).into_iter().map(|at| &self.machines[at]);
        is_genuine
            && self.reaches(at, survivor)
            && is_current(own)
            && group.clone().all(agrees)
            && (self.is_flaky || group.clone().all(is_current))
    }

    fn is_critical(&self, at: usize) -> bool {
        let problems = self.machines[at].process.iter().flat_map(|(_, status)| &status.problems);
        problems.into_iter().any(|problem| problem.severity == Severity::Critical)
    }

    fn act(&mut self) {
        let at = self.rng.below(self.machines.len() as u64) as usize;
        match self.rng.below(12) {
            0 => self.machines[at].process = None,
            1 | 2 => self.start(at),
            3 => self.machines[at].side = self.rng.below(2),
            4 => self.post(at, 100),
            5 if self.rng.chance(30) => self.post(at, 60_000),
            6 if !self.accepts_writes(at) && self.machines[at].cluster == FIRST && !self.machines[at].is_released => {
                let is_drill = self.rng.chance(20);
                self.take_over(at, is_drill);
            }
            7 => {
                let machine = &mut self.machines[at];
                machine.refused.extend(machine.retired_for.take());
            }
            _ => drop(self.check(at)),
        }
    }
}

#[test]
fn two_clusters_that_reach_each_other_end_in_a_retirement_or_are_critical() {
    let (mut retirements, mut disputes) = (0, 0);
    for seed in 0..3000 {
        let mut rng = Rng::new(seed);
        let machine = |_| Machine { cluster: FIRST, is_released: rng.chance(5), ..Machine::default() };
        let machines = (0..3 + 2 * (seed % 2)).map(machine).collect();
        let mut model = Model { machines, rng, at: 0, is_flaky: true };
        model.all().for_each(|at| model.start(at));
        for _ in 0..4 {
            model.is_flaky = true;
            (0..model.rng.below(30)).for_each(|_| model.act());
            // The first round replaces the consents that are outdated.
            for round in 0..4 {
                retirements += model.all().filter(|at| model.check(*at)).count();
                model.all().filter(|_| round == 0).for_each(|at| model.start(at));
                model.is_flaky = false;
            }
            for (at, survivor) in model.all().flat_map(|at| model.all().map(move |to| (at, to))) {
                let [own, other] = [at, survivor].map(|at| &model.machines[at]);
                if other.takeover.is_some() && own.cluster != other.cluster && model.reaches(at, survivor) {
                    assert!(model.is_critical(survivor), "seed {seed}: {:#?}", model.machines);
                    let is_only = model.all().filter(|at| model.machines[*at].takeover.is_some()).count() == 1;
                    assert!(!is_only || !model.may_retire(at, survivor), "seed {seed}: {at} has not retired");
                    disputes += 1;
                }
            }
        }
    }
    assert!(retirements > 500 && disputes > 500, "{retirements} and {disputes}");
}

#[test]
fn a_successor_at_an_unlisted_address_counts_only_if_it_has_a_quorum_and_began_at_the_listed_one() {
    let machines = vec![Machine { cluster: FIRST, ..Machine::default() }; 3];
    let mut model = Model { machines, rng: Rng::new(0), at: 1, is_flaky: false };
    model.take_over(0, false);
    let successor = Standing { server: id(7), ..model.standing(0) };
    model.machines[0].process = None;
    model.start(1);
    let mut retires = |vacated: Option<&str>, has_quorum, is_linked| {
        let introduce = |standing, vacated_address| Introduction { standing, address: "7".into(), vacated_address };
        let directory = Some(DirectoryId(0));
        let situation = Situation {
            introduction: introduce(model.standing(1), None),
            record: None,
            members: vec![OtherMember {
                id: id(0),
                address: "0".into(),
                directory,
                is_linked,
                has_other_cluster: false,
            }],
            introduced: vec![introduce(Standing { has_quorum, ..successor.clone() }, vacated.map(Into::into))],
        };
        Rules::new(Vec::new()).check(&situation, &mut model).is_err()
    };
    assert!(retires(Some("0"), true, false));
    assert!(!retires(Some("0"), false, false), "nothing else would accept writes");
    assert!(!retires(Some("0"), true, true), "the real server still runs");
    assert!(!retires(Some("drill"), true, false) && !retires(None, true, false), "a drill");
}
