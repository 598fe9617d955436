//! The ntfy app of one user, with the server's side of its stream. It changes servers, and resumes after its last item.

use syncnet::internals::{AppItem, OptionValues, Target, app_item};
use syncnet::model::{AccountRequest, InboxItem, KeySecret, KeySpec, Request, Response, Scope, StartAt, TokenScope};
use syncnet::protocol::Codec;
use syncnet::protocol::http::StreamFormat;
use syncnet::types::{Lamport, Span, Tick};
use syncnet::util::rng::Rng;

use super::links::Link;
use super::model::Model;
use super::situation::Situation;
use super::users::key;
use crate::sim::alerts::connection::{Connection, Received};
use crate::sim::delivery::users::account;
use crate::sim::world::World;

const USER: usize = 1;
const TOKEN: KeySecret = KeySecret([0xA0; 32]);
/// A stream ends after this long without a response.
const STREAM_SPAN: Span = Span::from_ms(15_000);

#[derive(Default)]
pub struct App {
    connection: Option<Connection>,
    last_response: Tick,
    last_item: Lamport,
    cursor: Lamport,
}

impl App {
    pub fn set_up(world: &mut World) -> Result<App, String> {
        let reach = TokenScope { scope: Scope::Read, ..TokenScope::default() };
        let token = KeySpec { secret: TOKEN, label: "phone".into(), reach, ..KeySpec::default() };
        let connection = Connection::open(world, 0, key(USER));
        let response = connection.call(world, account(connection, AccountRequest::AddKey(token)))?;
        ensure!(matches!(response, Response::Account { .. }), "cannot set up the app's token: {response:?}");
        Ok(App::default())
    }

    pub fn add_destination(&self, world: &mut World, rng: &mut Rng) {
        let Some(stream) = self.connection else { return };
        let target = Target::Endpoint { name: "ntfy-app".into(), recipient: "phone".into() };
        let options =
            OptionValues { priority: 3, is_for_duty: false, gets_resolutions: false, can_take: rng.chance(80) };
        let connection = Connection::open(world, stream.server, key(USER));
        connection.send(world, account(connection, AccountRequest::Destinations(options.add_request(target))));
    }

    pub fn stay_connected(&mut self, world: &mut World, rng: &mut Rng) {
        if self.connection.is_some_and(|it| it.is_open(world)) && world.now.since(self.last_response) < STREAM_SPAN {
            return;
        }
        self.connection.into_iter().for_each(|it| it.close(world));
        let server = rng.below(world.servers.len() as u64) as usize;
        self.connection = Some(Connection::open_as(Codec::Web(StreamFormat::Json), world, server, TOKEN));
        (self.cursor, self.last_response) = (self.last_item, world.now);
        self.ask(world);
    }

    fn ask(&self, world: &mut World) {
        let request = Request::Inbox { id: 1, from: StartAt::After(self.cursor), watch: true };
        self.connection.inspect(|it| it.send(world, request));
    }

    /// Returns the take links that have arrived.
    pub fn receive(&mut self, world: &mut World, received: &Received, model: &mut Model) -> Result<Vec<Link>, String> {
        let Some(connection) = self.connection.filter(|it| it.id == received.conn) else { return Ok(Vec::new()) };
        let mut links = Vec::new();
        match &received.response {
            Response::Inbox { page, .. } => {
                world.log_trace(|| format!("the app gets {page:?} at {:?}", received.applied));
                for item in &page.items {
                    links.extend(accept(item, received, model, world)?);
                    self.last_item = item.id;
                }
                (self.cursor, self.last_response) = (page.cursor, world.now);
                if page.more {
                    self.ask(world);
                }
            }
            Response::Changed(_) => {
                self.last_response = world.now;
                self.ask(world);
            }
            Response::Refused { .. } => {
                connection.close(world);
                self.connection = None;
            }
            _ => {}
        }
        Ok(links)
    }
}

/// Records the calls that an item stands for, and returns its link.
fn accept(item: &InboxItem, received: &Received, model: &mut Model, world: &mut World) -> Result<Option<Link>, String> {
    let AppItem { alert, take_token, is_extra } = app_item(item);
    let is_summary = is_extra && alert.is_none();
    let app_in = |seen: &Situation| {
        seen.destinations.iter().find(|(_, it)| matches!(it.target, Target::NtfyApp(_))).map(|(id, _)| *id)
    };
    let calls_in = |seen: &Situation| {
        let is_named = |id: &_| is_summary || Some(*id) == alert.map(|first| (item.room_id, first));
        let is_called =
            |id: &_| app_in(seen).and_then(|app| seen.call_for(*id, app)).is_some_and(|it| it.id == item.id);
        Vec::from_iter(seen.alerts.keys().copied().filter(is_named).filter(is_called))
    };
    let seen = model.between(received.applied).find(|seen| !calls_in(seen).is_empty()).cloned();
    let Some((app, seen)) = seen.and_then(|seen| Some((app_in(&seen)?, seen))) else {
        ensure!(!is_extra, "the app was paged although its user is not responsible: {item:?}");
        return Ok(None);
    };
    ensure!(take_token.is_none() || seen.destinations[&app].gets_links(), "the app has not asked for links");
    let calls = calls_in(&seen);
    for &alert in &calls {
        let counts = [&seen, &model.now].map(|it| it.counts(alert, app));
        model.promise.accept((alert, item.id), app, counts);
        if counts == [true; 2] {
            model.promise.exempt_void_calls(alert, &model.now);
        }
    }
    world.coverage.increment(if is_extra { "pages added to the app's stream" } else { "pages in the app's inbox" });
    Ok(take_token.map(|token| Link::new(token.clone(), app, (calls[0], seen.calls(calls[0])[0].id))))
}
