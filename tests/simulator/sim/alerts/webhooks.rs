//! Delivers notifications to the servers' proxy sessions, with delays, duplicates and retries.

use syncnet::client::core::proxy_session::ProxyMessage;
use syncnet::internals::submit_http_post;
use syncnet::limits;
use syncnet::model::{ErrorCode, Outcome, Response};
use syncnet::protocol::webhooks::{self, WebhookSender};
use syncnet::types::ConnId;
use syncnet::util::rng::Rng;

use super::alertmanager::{Notification, Site};
use super::{ROOMS, wall_ms};
use crate::sim::world::World;

/// A notice's link is this prefix and the number of its notification, so that the model recognizes it in the log.
pub const LINK_PREFIX: &str = "https://notification.test/";
/// Longer than the timeout of a proxy session, after which the server responds if it is still running.
const RESPONSE_TIMEOUT_MS: u64 = 9_000;

struct Delivery {
    message: ProxyMessage,
    due_ms: u64,
    is_retried: bool,
    requester: Option<ConnId>,
}

#[derive(Default)]
pub struct Webhooks {
    /// All notifications, oldest first.
    pub sent: Vec<Notification>,
    pending: Vec<Delivery>,
}

impl Webhooks {
    pub fn is_idle(&self) -> bool {
        self.pending.is_empty()
    }

    pub fn send(&mut self, site: &Site, notification: Notification, rng: &mut Rng) -> Result<(), String> {
        let (sender, body) = (WebhookSender::Alertmanager, site.payload(&notification));
        let delivery = webhooks::read(sender, &|_| None, body.as_bytes(), limits::MESSAGE_BYTES_DEFAULT)?;
        ensure!(delivery.once.is_none(), "a repeated notification would be mistaken for a retry");
        let mut notice = delivery.notice.ok_or("a notification has no notice")?;
        notice.link = format!("{LINK_PREFIX}{}", self.sent.len()).into();
        let (room, (key, origin)) = (ROOMS[site.room].to_string(), site.credential);
        let message =
            ProxyMessage { author: sender.name(), room, notice, report: delivery.report, dedup: None, key, origin };
        let copies = if notification.is_abandoned { rng.below(2) } else { 1 + u64::from(rng.chance(15)) };
        for _ in 0..copies {
            let due_ms = notification.created_ms + if rng.chance(35) { rng.between(0, site.delay_max) } else { 0 };
            let is_retried = !notification.is_abandoned;
            self.pending.push(Delivery { message: message.clone(), due_ms, is_retried, requester: None });
        }
        self.sent.push(notification);
        Ok(())
    }

    /// Sends each delivery that is due to a random server.
    pub fn step(&mut self, world: &mut World, rng: &mut Rng) {
        let now = wall_ms(world);
        self.pending.retain_mut(|delivery| {
            if now < delivery.due_ms {
                return true;
            }
            let at = rng.below(world.servers.len() as u64) as usize;
            let tick = world.servers[at].clock.now(world.now).tick;
            let Some(process) = &mut world.servers[at].process else { return delivery.is_retried };
            world.conn_count += 1;
            world.coverage.add("notifications retried", u64::from(delivery.requester.is_some()));
            let requester = *delivery.requester.insert(ConnId(world.conn_count));
            let timeout = rng.between(1_000, RESPONSE_TIMEOUT_MS);
            // In some seeds, senders often give up on a server that is only slow.
            delivery.due_ms = now + if world.plan.seed % 2 == 1 { timeout / 30 } else { timeout };
            submit_http_post(&mut process.proxy_sessions, tick, requester, delivery.message.clone(), &process.node);
            world.wake_server(at);
            delivery.is_retried
        });
    }

    pub fn receive(&mut self, conn: ConnId, response: &Response) -> Result<(), String> {
        let Some(at) = self.pending.iter().position(|delivery| delivery.requester == Some(conn)) else { return Ok(()) };
        let Response::Acks(acks) = response else { return Ok(()) };
        match acks[0].outcome {
            Outcome::Posted { .. } | Outcome::Done => drop(self.pending.remove(at)),
            Outcome::Refused(ErrorCode::Busy) => {}
            ref other => return Err(format!("{:?} had the outcome {other:?}", self.pending[at].message.notice)),
        }
        Ok(())
    }
}
