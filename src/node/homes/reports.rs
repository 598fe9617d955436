//! Reports on homes and transactions: the room list, the status and the metrics.

use super::HomeService;
use crate::chat::Room;
use crate::chat::authorization::is_cluster_room;
use crate::limits;
use crate::metrics::MetricsPage;
use crate::model::{AccountResponse, HomeStatus, RoomHome, ServerRooms};
use crate::node::View;
use crate::types::{ConnId, RoomId};

impl HomeService {
    pub fn write_metrics(&self, view: &View, metrics: &mut MetricsPage) {
        let HomeStatus { servers, .. } = home_status(view).unwrap_or_default();
        let own = servers.iter().find(|rooms| rooms.server == view.me);
        let help = "Public rooms whose home is this server. 0 unless ordering is home.";
        metrics.gauge("syncnet_home_rooms", help, own.map_or(0, |own| own.home_rooms));
        let help = "Public rooms that this server orders now, as a home or as the leader. 0 unless ordering is home.";
        metrics.gauge("syncnet_ordered_rooms", help, own.map_or(0, |own| own.ordered_rooms));
        let help = "1 if this server may order the rooms whose home it is.";
        metrics.gauge("syncnet_home_active", help, u8::from(own.is_some_and(|own| own.is_active)));
        let help = "Operations that this server has ordered as a home.";
        metrics.counter("syncnet_home_operations_total", help, self.sequencer.ordered);
        let counts = view.state.homes().transactions().counts();
        let outcomes = [("committed", counts.committed), ("aborted", counts.aborted)];
        let help = "Transactions to move or delete a room, in the whole cluster.";
        metrics.labeled("counter", "syncnet_room_transactions_total", help, "outcome", outcomes);
    }
}

/// Returns a page of the rooms that the connection's user may read.
pub(in crate::node) fn list_homes(view: &View, conn: ConnId, after: RoomId) -> AccountResponse {
    let (is_readable, homes) = (view.read_filter(conn), view.state.homes());
    let is_shown = |room: &&Room| !is_cluster_room(&room.name.folded) && is_readable(room);
    let describe = |room: &Room| RoomHome {
        id: room.id,
        name: view.state.room_name(view.account_on(conn), room).to_string(),
        privacy: room.privacy(),
        home: homes.home(room.id),
        ordered_by: homes.active_home(room.id).or(view.cluster.leader()),
    };
    let mut rooms = view.state.rooms_after(after).filter(is_shown);
    let page = rooms.by_ref().take(limits::ROOM_HOMES_PER_PAGE).map(describe).collect();
    AccountResponse::Rooms(page, rooms.next().is_some())
}

/// Returns `None` if the leader orders all rooms.
pub(in crate::node) fn home_status(view: &View) -> Option<HomeStatus> {
    let homes = Some(view.state.homes()).filter(|homes| homes.is_on())?;
    let with_active_home: u64 = homes.leases().map(|(server, _)| homes.public_rooms(server)).sum();
    let of_leader = view.state.rooms().public_room_count(view.state.accounts()).saturating_sub(with_active_home);
    let servers = view.config.servers.iter().map(|server| server.id).map(|server| {
        let (home_rooms, is_active) = (homes.public_rooms(server), homes.lease(server).is_some());
        let own = if is_active { home_rooms } else { 0 };
        let others = if view.cluster.leader() == Some(server) { of_leader } else { 0 };
        ServerRooms { server, home_rooms, ordered_rooms: own + others, is_active }
    });
    Some(HomeStatus {
        servers: servers.collect(),
        transactions: homes.transactions().counts(),
        last_abort: homes.transactions().last_abort().map(|(_, abort)| abort),
        last_abort_ms: homes.transactions().last_abort_ms,
    })
}
