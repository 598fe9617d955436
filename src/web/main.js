// The entry point: connects the client to the views.

import { draw_checklist_links } from "./admin/checklist.js";
import { Notifier, follow_choice, offer } from "./panels/notify.js";
import { Overview } from "./panels/overview.js";
import { Search } from "./panels/search.js";
import { Sidebar } from "./panels/sidebar.js";
import { greet, greeted } from "./panels/welcome.js";
import { dialog } from "./base/dialog.js";
import { is_busy, make } from "./base/dom.js";
import { add_icons } from "./base/icons.js";
import { is_reloading, reload_for_new_servers } from "./base/policy.js";
import { link_rooms } from "./base/rich.js";
import { BASE } from "./base/site.js";
import { always } from "./base/store.js";
import { Cluster } from "./cluster/page.js";
import { Servers } from "./cluster/servers.js";
import { run_command } from "./commands/run.js";
import { load_emoji } from "./messages/emoji.js";
import { apply_theme } from "./settings/account.js";
import { SettingsPage } from "./settings/page.js";
import { connect_controls } from "./shell/controls.js";
import { draw_urgent, show_view } from "./shell/frame.js";
import { RoomView } from "./shell/room_view.js";
import { Router } from "./shell/router.js";
import { Status } from "./shell/status.js";
import { Chat } from "./client/chat.js";
import { complete_logouts, logout_notice } from "./client/login.js";
import { unsubscribe } from "./client/push.js";
import { message_of } from "./client/connection/session.js";

/** After a reconnect, nothing counts as read for this long, while the missed messages arrive. */
const CATCH_UP_MS = 1500;
/** Changes within this time are drawn together. */
const DRAW_DELAY_MS = 100;
const OUTBOX_TICK_MS = 500;

/** @typedef {import("./client/rooms/rooms.js").Room} Room */

/** @type {Chat} */
const chat = new Chat({
  login_needed: (error) => greet(chat, servers, error),
  ready: (interruption) => {
    // Without a quorum, no session can confirm the name.
    if (!chat.has_quorum) greeted();
    if (interruption) view.note_connection(servers.describe(interruption));
    if (view.room) view.messages.pause(CATCH_UP_MS);
    servers.look();
    offer(chat);
    view.panel.reload();
    search.draw(null);
    overview.reload();
    return router.resume();
  },
  opened: () => {
    greeted();
    if (view.room) chat.membership.enter(view.room);
    router.resume();
    draw_soon();
  },
  open_room: () => router.route.room,
  open: (room, target) => router.open(room, target),
  sought: (room, position) => view.on_sought(room, position),
  paged: (room) => view.on_paged(room),
  change_refused: (sent, reason) => view.active_box.on_change_refused(sent, reason),
  opening_failed: (reason) => view.composer.keep_direct_text(reason),
  opening: () => view.on_opening(),
  item: (room, news, event) => {
    const is_new = event.position > room.told;
    if (is_new && event.event === "placed" && event.person === chat.me && !event.standing)
      return chat.rooms.forget(room);
    if (is_new && event.event === "titled") on_renamed(room);
    if (is_new) room.told = event.position;
    view.on_item(room, news, event, is_new);
    if (is_new && event.reply_to) overview.reload();
    return draw_soon();
  },
  rooms: () => {
    if (view.room) view.people.change(view.room);
    router.resume();
    load_emoji();
    draw_soon();
  },
  counts: () => {
    draw_urgent(chat, router.route);
    draw_soon();
  },
  account: () => follow_choice(chat),
  notify: (room, notice) => {
    const is_seen = room === view.room && notice.thread === view.panel.thread && view.panel.reader.is_watching;
    if (!is_seen) notifier.tell(room, notice);
  },
  warn: (text, place) => view.warn(text, place),
  typing: () => status.draw_typing(),
  sent: () => {
    draw_outbox();
    view.messages.refresh();
    view.panel.draw();
    overview.draw();
  },
  uploads: () => view.draw_outbox(),
  note: (text, is_output) => view.note(text, is_output),
  gone: (room, unsent) => on_gone(room, unsent),
  quorum: (available) => {
    draw_outbox();
    if (view.room) view.people.change(view.room);
    if (available && chat.is_ready) view.note_connection("Quorum restored. Sending any queued messages.");
    servers.look();
  },
  connection: () => {
    if (!chat.link.is_up && !chat.rooms.is_loaded && chat.link.tried >= chat.link.urls.length) router.start_offline();
    if (view.room) view.people.change(view.room);
    draw_outbox();
  },
  members: () => {
    if (cluster.watch) cluster.watch.servers = chat.link.servers;
    servers.draw();
  },
  history_changed: () => {
    router.reset();
    view.note(
      "The cluster’s history has changed, probably because of a restore or a takeover. Earlier messages may be gone.",
      true,
    );
    for (const { composer, cards } of [view, view.panel]) {
      composer.staging.reset();
      cards.reset();
    }
    draw_soon();
  },
  drafts: () => view.composer.room && view.composer.open(view.composer.room),
});
/** @type {Router} */
const router = new Router(chat, {
  draw: (previous, move) => on_route(previous, move),
  scroll: () => ({ messages: view.messages.anchor, panel: view.panel.reader.anchor, list: overview.scroll }),
});
/** @type {Servers} */
const servers = new Servers(chat, () => {
  status.draw();
  draw_settings();
});
const settings = new SettingsPage(chat, servers);
/** @type {Status} */
const status = new Status(chat, servers, {
  show_cluster: () => router.show("cluster"),
  show_notifications: () => command_views.show_notifications(),
  open_thread: () => view.panel.thread,
});
const cluster = new Cluster(chat);
const sidebar = new Sidebar(chat, router);
const overview = new Overview(chat, router);
const search = new Search(chat, router);
/** @type {RoomView} */
const view = new RoomView(chat, router, (room, name, rest) =>
  run_command({ chat, views: command_views, room, name, rest }),
);
const notifier = new Notifier(chat, () => view.watched_room);

/** @type {import("./commands/run.js").Views} */
const command_views = {
  print: (text) => {
    view.show_end();
    view.note(text, true);
  },
  search: (text) => search.show(text),
  show_inbox: () => router.show("inbox"),
  show_cluster: () => router.show("cluster"),
  show_thread: (seq) => view.panel.open_thread(seq),
  show_pins: () => router.show_room({ panel: "pins" }),
  show_notifications: () => router.show("settings", "notifications"),
  cards: view.cards,
  cancel_uploads: () => {
    view.unsent.cancel_uploads();
    view.cards.cancel_downloads();
    view.panel.cards.cancel_downloads();
  },
};

/**
 * Shows what the route names.
 * @param {import("./shell/address.js").Route} previous
 * @param {import("./shell/router.js").Move} [move]
 */
function on_route(previous, move) {
  const { route } = router;
  show_view(route);
  if (route.view === "settings") draw_settings();
  else settings.close();
  if (route.view !== "cluster") cluster.close();
  else if (move) cluster.open();
  if (move) overview.open(move.scroll?.list);
  search.draw(previous.search);
  draw_urgent(chat, route);
  draw_soon();
  view.show(previous.room, move);
  status.draw_typing();
}

/** Updates the settings if they are shown. */
function draw_settings() {
  if (router.route.view === "settings") settings.draw(router.route.section);
}

let is_due = false;
/** Draws all that depends on the client's state, soon. */
function draw_soon() {
  if (is_due) return;
  is_due = true;
  setTimeout(() => {
    is_due = false;
    // What is being pressed must stay.
    if (is_busy()) return draw_soon();
    draw_settings();
    sidebar.draw();
    draw_checklist_links(chat);
    overview.draw();
    draw_urgent(chat, router.route);
    notifier.share_watching();
    return view.draw();
  }, DRAW_DELAY_MS);
}

/** Shows what waits to be sent, and why. */
function draw_outbox() {
  view.draw_outbox();
  servers.draw();
}

/**
 * Only the servers know whether the new name has a number after it for this user.
 * @param {Room} room
 * @returns {Promise<void>}
 */
async function on_renamed(room) {
  await chat.rooms.refresh();
  if (room !== view.room) return;
  view.composer.draw();
  router.amend();
}

/**
 * @param {Room} room A room that is deleted, or that the user can no longer read.
 * @param {string[]} unsent
 */
function on_gone(room, unsent) {
  const [is_open, boxes] = [room === view.room, [view.composer, view.panel.composer]];
  const texts = [...unsent, ...boxes.map((box) => (box.room === room ? box.text.value : ""))].filter(Boolean);
  const lost = texts.length ? ` Unsent messages: ${texts.map((text) => `“${text}”`).join(" ")}` : "";
  const name = room.title(chat.me);
  [view, view.panel].forEach(({ composer }) => composer.staging.forget(room.id));
  if (is_open) {
    always.set("shown", null);
    view.composer.close();
    router.leave_room();
    // What the user goes on typing must not land in another room.
    keys.stop_typing();
  }
  const cause = chat.rooms.leaving.has(room.id)
    ? `You left ${name}.`
    : `${name} was deleted, or you no longer have access.`;
  if (is_open || lost) view.note(cause + lost);
  draw_soon();
}

const keys = connect_controls(chat, { router, view, search, overview, sidebar });
link_rooms((name) => chat.rooms.typed(name)?.name);
add_icons();
apply_theme();
sidebar.draw();
// The login form repeats this, but needs a server.
if (logout_notice()) dialog("Logged out", make("p", { class: "logout-notice" }, logout_notice()));
complete_logouts(chat, () => {
  for (const notice of document.querySelectorAll(".logout-notice")) notice.textContent = "The logout is complete.";
});
router.start();
setInterval(() => chat.outbox.all.length && draw_outbox(), OUTBOX_TICK_MS);
// Queued messages are stored, but they are sent only while a tab is open.
addEventListener("beforeunload", (event) => {
  const is_sending = chat.outbox.waiting.some(message_of) || chat.uploads.is_active || view.has_unsaved_input;
  if (!chat.is_left && !is_reloading() && is_sending) event.preventDefault();
});
addEventListener("pagehide", () => {
  if (view.room) chat.subscriptions.remember(view.room, view.messages.anchor?.position);
  if (chat.is_left) return;
  view.composer.keep_direct_text("Not sent, because the page was closed while you were typing.");
  // Other text becomes a draft of the open room, which asks before posting it.
  if (chat.operations.opening) chat.operations.stop_waiting();
  view.unsent.cancel_uploads();
});
reload_for_new_servers(chat.link, () => {
  const is_downloading = [view, view.panel].some(({ cards }) => cards.is_downloading);
  const has_form = document.querySelector("dialog[open] input, #settings-content input") !== null;
  return is_downloading || chat.uploads.all.length > 0 || view.has_unsaved_input || has_form;
});
if (!chat.account) unsubscribe();
navigator.serviceWorker?.register(`${BASE}worker.js`).catch((error) => {
  servers.failover.lacks_worker = error.name === "SecurityError";
});
