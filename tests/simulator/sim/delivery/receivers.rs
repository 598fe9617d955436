//! The services outside the cluster, and each server's uplink to them.

use syncnet::internals::{
    Address, DeliveryError, DeliveryJob, DeliveryReport, Notification, Subject, TakeLinkKey, VapidKey,
    notification_text,
};
use syncnet::types::{LogIndex, Span, Tick};
use syncnet::util::rng::Rng;

use crate::sim::world::{SimEvent, World};

pub const TEXT_BYTES_MAX: usize = 300;
pub const REJECTED_TITLE: &str = "rejected";

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Behavior {
    Accepts,
    /// Takes the request, but never responds.
    Hangs,
    Refuses,
    Responds(u16),
    /// Responds with this status to all servers but one.
    AcceptsOnly(usize, u16),
    /// Asks for a pause of this many seconds.
    Throttles(u64),
    RejectsLongText,
    RejectsOneText,
    /// Says that it does not know the recipient.
    RejectsRecipient,
}

/// A request that a server has started.
#[derive(Debug)]
pub struct Sent {
    pub server: usize,
    pub at: Tick,
    /// What the server had applied.
    pub applied: LogIndex,
    pub address: Address,
    pub notification: Notification,
    pub result: Result<(), DeliveryError>,
}

impl Sent {
    pub fn is_accepted(&self) -> bool {
        self.result.is_ok()
    }
}

pub struct Receivers {
    rng: Rng,
    /// That of the webhooks' service, and that of the push service.
    pub behaviors: [Behavior; 2],
    pub cut_uplinks: Vec<usize>,
    pub sent: Vec<Sent>,
}

impl Receivers {
    pub fn new(seed: u64) -> Receivers {
        let (rng, behaviors) = (Rng::new(seed ^ 0x2ECE), [Behavior::Accepts; 2]);
        Receivers { rng, behaviors, cut_uplinks: Vec::new(), sent: Vec::new() }
    }

    pub fn inject_fault(&mut self) {
        use Behavior::{Accepts, Hangs, Refuses, Responds};
        let statuses = [301, 400, 410, 429, 500, 503].map(Responds);
        let behavior = match self.rng.below(14) {
            ..5 => Accepts,
            5 => Hangs,
            6 => Refuses,
            7 => Behavior::AcceptsOnly(self.rng.below(3) as usize, 403),
            8 => Behavior::Throttles(self.rng.between(1, 90)),
            9 => Behavior::RejectsLongText,
            10 => Behavior::RejectsOneText,
            _ => *self.rng.pick(&statuses).expect("a status"),
        };
        self.behaviors[self.rng.below(2) as usize] = behavior;
        self.cut_uplinks = (0..3).filter(|_| self.rng.chance(20)).collect();
    }

    pub fn heal(&mut self) {
        (self.behaviors, self.cut_uplinks) = ([Behavior::Accepts; 2], Vec::new());
    }

    fn respond(&mut self, server: usize, address: &Address, sent: &Notification) -> (Span, Result<(), DeliveryError>) {
        let unreachable = |cause: &str| Err(DeliveryError::Unreachable(cause.to_string()));
        let soon = Span(self.rng.between(1_000, 300_000));
        match self.behaviors[usize::from(matches!(address, Address::Push(..)))] {
            _ if self.cut_uplinks.contains(&server) => (Span::from_ms(4_000), unreachable("no uplink")),
            Behavior::AcceptsOnly(allowed, status) if server != allowed => (soon, Err(DeliveryError::Status(status))),
            Behavior::RejectsLongText if notification_text(sent).len() > TEXT_BYTES_MAX => {
                (soon, Err(DeliveryError::Status(400)))
            }
            Behavior::RejectsOneText if matches!(&sent.subject, Subject::Items { item, .. } if item.title == REJECTED_TITLE) => {
                (soon, Err(DeliveryError::Status(500)))
            }
            Behavior::Accepts | Behavior::AcceptsOnly(..) | Behavior::RejectsLongText | Behavior::RejectsOneText => {
                (soon, Ok(()))
            }
            Behavior::Throttles(seconds) => (soon, Err(DeliveryError::Throttled(429, Span::from_ms(1_000 * seconds)))),
            Behavior::RejectsRecipient => (soon, Err(syncnet::internals::rejection())),
            Behavior::Hangs => (Span::from_ms(25_000), unreachable("no response")),
            Behavior::Refuses => (soon, unreachable("refused")),
            Behavior::Responds(status) => (soon, Err(DeliveryError::Status(status))),
        }
    }
}

impl World {
    pub fn delivery_job(&mut self, server: usize, job: DeliveryJob) {
        let (at, applied) = (self.now, self.applied(server));
        let Some(receivers) = &mut self.receivers else {
            return self.fail(format!("a server without a [delivery] section starts {job:?}"));
        };
        let (delay, report) = match job {
            DeliveryJob::GenerateKey => {
                let key = VapidKey { public: receivers.rng.draw().to_le_bytes().into(), private: Vec::new() };
                (Span::from_ms(5), DeliveryReport::Key(key))
            }
            DeliveryJob::GenerateTakeLinkKey => {
                (Span::from_ms(5), DeliveryReport::TakeLinkKey(TakeLinkKey([receivers.rng.draw() as u8; 32])))
            }
            DeliveryJob::Send(ticket, send) => {
                let (address, notification) = *send;
                let (delay, result) = receivers.respond(server, &address, &notification);
                receivers.sent.push(Sent { server, at, applied, address, notification, result: result.clone() });
                (delay, DeliveryReport::Sent(ticket, result))
            }
        };
        let incarnation = self.servers[server].incarnation;
        self.schedule_after(delay, SimEvent::Delivered { server, incarnation, report });
    }
}
