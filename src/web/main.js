// The entry point: connects the client to the views, and the buttons and keys to their actions.

import { about } from "./around/about.js";
import { pick_recipients, show_users } from "./around/directory.js";
import { listen, show_keys } from "./around/keys.js";
import { Notifier, follow_choice, offer } from "./around/notify.js";
import { Overview } from "./around/overview.js";
import { browse_rooms, new_room } from "./around/room_dialogs.js";
import { Search } from "./around/search.js";
import { settings, shade } from "./around/settings.js";
import { draw_rooms, is_listed, urgency } from "./around/sidebar.js";
import { go_to } from "./around/switcher.js";
import { greet, greeted } from "./around/welcome.js";
import { dialog } from "./base/dialog.js";
import { at, is_busy, make } from "./base/dom.js";
import { is_reloading, reload_for_new_servers } from "./base/policy.js";
import { BASE } from "./base/site.js";
import { always } from "./base/store.js";
import { Cluster } from "./cluster/page.js";
import { Servers } from "./cluster/servers.js";
import { run_command } from "./commands/run.js";
import { RoomView } from "./shell/room_view.js";
import { Router, link_to } from "./shell/router.js";
import { Chat } from "./talk/chat.js";
import { logout_notice } from "./talk/login.js";
import { unsubscribe } from "./talk/push.js";
import { message_of } from "./talk/session.js";

/** After a reconnect, nothing counts as read for this long, while the missed messages arrive. */
const CATCH_UP_MS = 1500;
/** Changes within this time are drawn together. */
const DRAW_DELAY_MS = 100;
const OUTBOX_TICK_MS = 500;

/** @typedef {import("./talk/rooms.js").Room} Room */

/** @type {Chat} */
const chat = new Chat({
  login_needed: (error) => greet(chat, servers, error),
  ready: (interruption) => {
    // Without a quorum, no session can confirm the name.
    if (!chat.has_quorum) greeted();
    if (interruption && view.room) view.note(servers.describe(interruption));
    if (view.room) view.messages.pause(CATCH_UP_MS);
    servers.look();
    offer(chat);
    router.resume();
    view.panel.reload();
  },
  opened: () => {
    greeted();
    if (view.room) chat.membership.enter(view.room);
    router.resume();
    draw_soon();
  },
  entered: (room, position) => {
    router.room = room;
    router.show("messages");
    view.open(room, position);
  },
  sought: (room, position) => view.on_sought(room, position),
  paged: (room) => view.on_paged(room),
  change_refused: (sent, reason) => view.composer.on_change_refused(sent, reason),
  opening: () => {
    if (view.room && chat.operations.opening) router.show("messages");
    view.on_opening();
  },
  item: (room, news, event) => {
    const is_new = event.position > room.told;
    if (is_new && event.event === "placed" && event.person === chat.me && !event.standing)
      return chat.rooms.forget(room);
    if (is_new && event.event === "titled") on_renamed(room);
    if (is_new) room.told = event.position;
    view.on_item(room, news, event, is_new);
    return draw_soon();
  },
  rooms: () => {
    if (view.room) view.people.change(view.room);
    router.resume();
    draw_soon();
  },
  counts: () => {
    router.update_title();
    draw_soon();
  },
  account: () => follow_choice(chat),
  notify: (room, notice) => notifier.tell(room, notice),
  sent: () => {
    draw_outbox();
    view.messages.refresh();
    overview.draw();
  },
  uploads: () => view.draw_outbox(),
  note: (text, is_output) => view.note(text, is_output),
  gone: (room, unsent) => on_gone(room, unsent),
  quorum: async (available) => {
    draw_outbox();
    if (view.room) view.people.change(view.room);
    await servers.look();
    if (chat.me && available === chat.has_quorum) view.note(servers.describe_quorum());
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
    view.close();
    view.note(
      "The cluster’s history has changed, probably because it was restored from a backup. Earlier messages may be gone.",
    );
    view.composer.staging.reset();
    view.cards.reset();
    router.room = null;
    history.replaceState({}, "");
    draw_soon();
  },
  drafts: () => view.composer.room && view.composer.open(view.composer.room),
});
const servers = new Servers(chat);
const cluster = new Cluster(chat);
const overview = new Overview(chat, link_to);
const search = new Search(chat, () => view.panel.close());
/** @type {RoomView} */
const view = new RoomView(chat, (room, name, rest) => run_command({ chat, views: command_views, room, name, rest }));
const notifier = new Notifier(chat, () => view.watched_room);
const router = new Router(chat, (shown) => {
  overview.view = shown === "alerts" || shown === "inbox" ? shown : "";
  if (shown === "inbox" && chat.account && chat.is_ready) chat.inbox.reload();
  if (shown === "cluster") cluster.open();
  else cluster.close();
  overview.draw();
  draw_soon();
});

/** @type {import("./commands/run.js").Views} */
const command_views = {
  print: (text) => {
    view.show_end();
    view.note(text, true);
  },
  search: (text) => search.show(text),
  show_inbox: () => router.show("inbox"),
  show_cluster: () => router.show("cluster"),
  show_thread: (seq) => view.room && view.panel.show(view.room, seq),
  show_pins: () => view.room && view.panel.show(view.room, "pinned"),
  cards: view.cards,
  cancel_uploads: () => {
    view.cancel_uploads();
    view.cards.cancel_downloads();
  },
};

let is_due = false;
/** Draws all that depends on the client's state, soon. */
function draw_soon() {
  if (is_due) return;
  is_due = true;
  setTimeout(() => {
    is_due = false;
    // What is being pressed must stay.
    if (is_busy()) return draw_soon();
    at("me").textContent = at("author").textContent = chat.me;
    draw_rooms(chat, at("chat").hidden ? null : view.room);
    overview.draw();
    router.update_title();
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
  router.rename();
}

/**
 * @param {Room} room A room that is deleted, or that the user can no longer read.
 * @param {string[]} unsent
 */
function on_gone(room, unsent) {
  const is_open = room === view.room;
  const texts = [...unsent, view.composer.room === room ? view.composer.text.value : ""].filter(Boolean);
  const lost = texts.length ? ` Unsent messages: ${texts.map((text) => `“${text}”`).join(" ")}` : "";
  const name = room.title(chat.me);
  view.composer.staging.forget(room.id);
  if (is_open) {
    view.close();
    always.set("shown", null);
    router.room = null;
    router.go_home();
    // What the user goes on typing must not land in another room.
    view.composer.text.blur();
  }
  const cause = chat.rooms.leaving.has(room.id)
    ? `You left ${name}.`
    : `${name} was deleted, or you no longer have access.`;
  if (is_open || lost) view.note(cause + lost);
  draw_soon();
}

/** Opens the switcher. */
function jump() {
  go_to(chat, (text) => search.show(text));
}

/** @type {Record<string, () => void>} */
const CLICKS = {
  go: jump,
  find: () => search.show(),
  pins: command_views.show_pins,
  title: () => view.room && about(chat, view.room, command_views.show_pins),
  details: () => CLICKS.title(),
  who: () => document.body.classList.toggle("shows-people"),
  settings: () => settings(chat, show_keys),
  keys: show_keys,
  "new-room": () => new_room(chat),
  "new-direct": () => pick_recipients(chat),
  "all-rooms": () => browse_rooms(chat),
  "all-users": () => show_users(chat),
  back: () => router.back(),
  "back-too": () => router.back(),
  "overview-back": () => router.back(),
  "to-alerts": () => router.show("alerts"),
  "to-inbox": () => router.show("inbox"),
  "to-cluster": () => router.show("cluster"),
  quiet: () => router.show("cluster"),
};
for (const [id, action] of Object.entries(CLICKS)) {
  at(id).addEventListener("click", (event) => {
    event.preventDefault();
    action();
  });
}

listen({
  go: jump,
  search: (is_here) => search.show(is_here && view.room ? `in:${view.room.name.replace(/.* .*/, '"$&"')} ` : undefined),
  next: (step) => {
    const all = [...chat.rooms.values()].filter(
      (room) => room === view.room || (is_listed(chat, room) && (step < 0 || urgency(room))),
    );
    const next = all[(all.findIndex((room) => room === view.room) + step + all.length) % all.length];
    if (next && next !== view.room) chat.subscriptions.open(next);
  },
  escape: () => {
    search.close();
    view.panel.close();
    view.composer.focus();
  },
  write: () => view.composer.focus(),
});

shade();
at("me").textContent = at("author").textContent = chat.me;
router.start();
// The login form repeats this, but needs a server.
if (logout_notice()) dialog("Logged out", make("p", {}, logout_notice()));
setInterval(() => chat.outbox.all.length && draw_outbox(), OUTBOX_TICK_MS);
// Queued messages are stored, but they are sent only while a tab is open.
addEventListener("beforeunload", (event) => {
  const is_sending = chat.outbox.waiting.some(message_of) || chat.uploads.is_active || view.composer.has_unsaved_text;
  if (!chat.is_left && !is_reloading && is_sending) event.preventDefault();
});
addEventListener("pagehide", () => {
  if (view.room) chat.subscriptions.remember(view.room);
  if (chat.is_left) return;
  view.composer.save_unsaved_text();
  view.cancel_uploads();
});
reload_for_new_servers(chat.link, () => {
  const has_files = view.composer.staging.has_files || chat.uploads.all.length > 0 || view.cards.is_downloading;
  return has_files || view.composer.has_unsaved_text || document.querySelector("dialog[open] input") !== null;
});
if (!chat.account) unsubscribe();
navigator.serviceWorker?.register(`${BASE}worker.js`).catch((error) => {
  servers.failover.lacks_worker = error.name === "SecurityError";
});
