//! A rolling restart pages no one. A server that stays down pages once, whatever else happens to the leader, and so does its return.

use std::collections::BTreeSet;

use syncnet::internals::notification_text;
use syncnet::types::{FeatureLevel, Span};

use super::{Workload, receivers};
use crate::sim::plan::server_id;
use crate::sim::world::World;

impl Workload {
    pub(super) fn check_health_alerts(&mut self, world: &mut World) -> Result<(), String> {
        receivers(world).heal();
        world.heal_all();
        // The faults so far must not add to the restarts.
        self.wait(world, Span::from_ms(130_000))?;
        self.summaries.clear();
        for at in 0..3 {
            world.kill(at);
            self.wait(world, Span::from_ms(120_000))?;
            world.start(at);
            self.wait(world, Span::from_ms(10_000))?;
        }
        self.expect_pages(world, " is offline", Span::from_ms(130_000), 0)?;

        // A cluster whose level is held has no health alerts.
        let count = usize::from(world.servers[0].node().is_some_and(|node| node.state().level() >= FeatureLevel(9)));
        let (victim, start) = (self.rng.below(3) as usize, world.now);
        world.kill(victim);
        let delay = Span::from_ms(self.rng.between(10_000, 280_000));
        self.wait(world, delay)?;
        match (self.rng.below(3), world.leaders().pop()) {
            (0, Some(leader)) => {
                world.kill(leader);
                world.start(leader);
            }
            (1, Some(leader)) => receivers(world).cut_uplinks = vec![leader],
            _ => {}
        }
        let (cause, left) =
            (format!("{} is offline", server_id(victim)), start.after(Span::from_ms(360_000)).since(world.now));
        self.expect_pages(world, &format!("{cause}. Remedy"), left, count)?;
        receivers(world).heal();
        world.start(victim);
        self.expect_pages(world, &format!("Resolved: {cause}"), Span::from_ms(110_000), 0)?;
        self.expect_pages(world, &format!("Resolved: {cause}"), Span::from_ms(50_000), count)?;
        world.coverage.add("dead servers reported", count as u64);
        Ok(())
    }

    /// Waits, and then counts the summaries with this text. A repeated request has the same id.
    fn expect_pages(&mut self, world: &mut World, text: &str, wait: Span, count: usize) -> Result<(), String> {
        self.wait(world, wait)?;
        let matching = self.summaries.iter().filter(|sent| notification_text(&sent.notification).contains(text));
        let ids = BTreeSet::from_iter(matching.map(|sent| &sent.notification.id));
        ensure!(ids.len() == count, "expected {count} page(s) with {text:?}, but there were {:?}", self.summaries);
        Ok(())
    }
}
