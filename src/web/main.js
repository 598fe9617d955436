// The page: puts its parts together, and says which of them is shown.

import { dialog } from "./base/dialog.js";
import { at, button, decoded, is_busy, make, names } from "./base/dom.js";
import { here } from "./base/store.js";
import { span } from "./base/time.js";
import { about } from "./around/about.js";
import { listen, show_keys } from "./around/keys.js";
import { tell } from "./around/notify.js";
import { People } from "./around/people.js";
import { Search } from "./around/search.js";
import { settings, shade } from "./around/settings.js";
import { draw_rooms, urgency } from "./around/sidebar.js";
import { go_to } from "./around/switcher.js";
import { greet, greeted } from "./around/welcome.js";
import { Cluster } from "./cluster/page.js";
import { Servers, list } from "./cluster/servers.js";
import { tracks } from "./cluster/tracks.js";
import { Composer } from "./messages/composer.js";
import { Messages } from "./messages/messages.js";
import { Chat } from "./talk/chat.js";

const LOBBY = "lobby";

/** @typedef {import("./talk/rooms.js").Room} Room */

/** @type {Room | null} */
let current = null;
/** Whether the user wanted to go where the page goes. */
let is_asked = true;

const chat = new Chat({
  stranger: welcome,
  // It needs no session, and so no majority.
  welcomed: () => is_at_cluster() && !cluster.watch && show_cluster(),
  opened(pause, lost) {
    greeted();
    at("me").textContent = at("author").textContent = chat.me;
    if (pause && current) {
      const changed = lost === chat.server ? `Reconnected to ${lost}` : `${lost} stopped responding, so you were switched to ${chat.server}`;
      note(`${changed}. The interruption lasted ${span(pause)}; no messages were lost or duplicated.`);
    }
    servers.look();
    // It may have been shown before any server answered.
    if (current && current.privacy !== "direct") chat.session.do({ join: { room: current.name } });
    if (is_looking()) see();
  },
  entered(room, position) {
    const is_other = current !== room;
    if (is_other) current?.leave();
    current = room;
    here.set("room", room.name);
    show("at-messages", address(room));
    at("topic").className = "";
    head();
    if (is_other) composer.open(room);
    messages.open(room, chat.me, position);
    people.draw(room);
    pending();
    if (position) return;
    see();
    // What is typed goes where the user has gone, and nowhere else.
    if (is_asked) composer.focus();
    else composer.text.blur();
  },
  item(room, { what, item: changed }, item) {
    const is_open = room === current;
    if (item.event === "placed" && item.person === chat.me && !item.standing && item.position > room.told) return chat.forget(room);
    if (what === "people" || item.event === "placed") return is_open && people.change(room);
    if (item.event === "titled" && item.position > room.told) retitle(room);
    if (!changed && what !== "older") return;
    const is_news = item.position > room.told;
    if (is_news) {
      room.told = item.position;
      if (what === "added" || changed?.changed === item.time) tidings(room, item, is_open);
    }
    if (is_open && what === "added") messages.add(item, is_news);
    if (is_open && what === "changed" && changed) messages.change(changed);
    if (is_open && what === "older") messages.older();
    if (is_open && item.session === chat.session.state.id) pending();
    later();
  },
  rooms() {
    later();
    if (current) people.change(current);
    if (!current && !cluster.watch && !document.querySelector("dialog.welcome[open]")) travel(begin);
  },
  sent: () => pending(),
  note,
  renamed() {
    at("me").textContent = at("author").textContent = messages.me = chat.me;
    later();
  },
  gone(room, unsent) {
    later();
    const name = room.title(chat.me);
    const texts = [...unsent, room === current ? composer.text.value : ""].filter(Boolean);
    const lost = texts.length ? ` Unsent messages: ${texts.map((text) => `“${text}”`).join(" ")}` : "";
    if (room !== current) return lost && note(`${name} is no longer available.${lost}`);
    current = null;
    here.set("shown", null);
    here.set("room", LOBBY);
    is_asked = false;
    go_home(`${name} was deleted, or you no longer have access.${lost}`);
    is_asked = true;
  },
  async quorum(available) {
    pending();
    await servers.look();
    note(available ? "Quorum restored. Sending any queued messages."
      : `${list(servers.with("silent")) || "Most servers"} stopped responding. Messages can’t be saved without a quorum, so yours will be queued until it is restored.`);
  },
  lost() {
    servers.draw();
    pending();
  },
});
const servers = new Servers(chat);
const cluster = new Cluster(chat);
const people = new People(chat, (name) => composer.fill(`${composer.text.value}@${name} `));
const search = new Search(chat, (room, position) => chat.open(room, position));
const composer = new Composer({
  act: (act) => chat.act(act),
  sent() {
    messages.end();
    pending();
  },
  people: () => people.names,
  me: () => chat.me,
  may_change: (item) => chat.may_change(item),
});
const messages = new Messages({
  act: (act) => chat.session.do(act),
  change: (item) => composer.change(item),
  may_change: (item) => chat.may_change(item) || chat.moderates(/** @type {Room} */ (current)),
  address: (item) => `${location.origin}${address(/** @type {Room} */ (current))}/${item.position}`,
  older: (room) => chat.older(room),
  newest: (room) => chat.open(room),
  again(sent) {
    chat.session.drop(sent);
    chat.act(sent.act);
    pending();
  },
  shorten(sent) {
    chat.session.drop(sent);
    composer.fill(sent.act.post.text);
    pending();
  },
  drop(sent) {
    chat.session.drop(sent);
    pending();
  },
  seen: () => see(),
});

/** What the page's address says: a room, and a place in it. @returns {{room: string, position?: number}} */
function place() {
  const encoded = location.hash.slice(1) || location.pathname.slice(1);
  const path = decoded(encoded);
  // Links encode a slash in a name, so a room called "plans/2" does not capture the link to a message in "plans".
  const [, room, position] = /^(.+)\/(\d+)$/.exec(encoded)?.map(decoded) ?? [];
  if (room && (chat.named(room) || !chat.named(path))) return { room, position: Number(position) };
  return { room: path.startsWith("join=") || path === "cluster" ? "" : path };
}

const is_at_cluster = () => location.pathname === "/cluster" && !location.hash;
/** Whether the browser has gone to an address by itself: then it knows that already. */
let is_travelling = false;

/** @param {() => void} go */
function travel(go) {
  is_travelling = true;
  go();
  is_travelling = false;
}

/** Opens what the address says, else the room where the user was. */
function begin() {
  const { room, position } = place();
  if (is_at_cluster()) return show_cluster();
  // It may have another name by now.
  const found = chat.rooms.get(history.state?.room) ?? chat.named(room || here.get("room", LOBBY));
  if (found) return chat.open(found, position);
  go_home();
  // It may be private: another of that name must not be made by an address alone.
  if (room) {
    const box = dialog(`Room ${room} not found`, make("p", {}, "It doesn’t exist, or it’s private and you’re not a member."), make("p", {}, button("Create public room", () => {
      box.close();
      chat.make(room);
    })));
  }
}

/** A room has another name. Only the servers know whether it has a number behind it for this user. @param {Room} room */
async function retitle(room) {
  await chat.look_around();
  if (room !== current) return;
  composer.call(room);
  if (document.body.classList.contains("at-messages")) travel(() => show("at-messages", address(room)));
}

/** To the room that is always there. @param {string} [why] */
function go_home(why) {
  const lobby = chat.named(LOBBY) ?? [...chat.rooms.values()][0];
  if (lobby) chat.open(lobby);
  if (why) note(why);
}

/** @param {Room} room */
const address = (room) => `/#${encodeURIComponent(room.name)}`;
/** Whether the user sees what comes. */
const is_looking = () => document.visibilityState === "visible" && document.body.classList.contains("at-messages") && messages.is_following;

/** @param {string} what "at-rooms", "at-messages" or "at-cluster" @param {string} [address] */
function show(what, address) {
  const searches = document.body.classList.contains("searches");
  document.body.className = searches ? `${what} searches` : what;
  at("chat").hidden = what === "at-cluster";
  at("at-cluster").hidden = what !== "at-cluster";
  at("to-cluster").toggleAttribute("aria-current", what === "at-cluster");
  if (what !== "at-cluster") cluster.close();
  if (!address || address === location.pathname + location.hash) return;
  const state = { room: what === "at-messages" ? current?.id : undefined };
  if (is_travelling) history.replaceState(state, "", address);
  else history.pushState(state, "", address);
}

function show_cluster() {
  show("at-cluster", "/cluster");
  document.title = "Cluster · SyncNet";
  cluster.open();
}

/** @param {string} fault */
async function welcome(fault) {
  const live = document.createElement("div");
  greet(chat, decoded(location.hash.slice(1)), fault, live);
  const [past] = await Promise.all([chat.ask({ type: "past" }), servers.look()]);
  if (!past.changes) return;
  live.className = "live";
  const [sentence] = servers.sentence();
  live.append(Object.assign(document.createElement("p"), { className: "why", textContent: sentence }),
    tracks(past, chat.link.servers.map(({ id }) => id), chat.server));
}

/** Something that only this reader is told. @param {string} text */
function note(text) {
  if (!current) return;
  const { what, item } = current.note(text);
  if (what === "added" && item) messages.add(item, false);
  else if (item) messages.change(item);
}

/** Something new was said. @param {Room} room @param {import("./talk/rooms.js").Item} item @param {boolean} is_open */
function tidings(room, item, is_open) {
  if (is_open && is_looking()) return see();
  // Another tab was faster.
  if (item.seq <= (chat.read[room.id] ?? 0)) return;
  const fresh = room.fresh;
  room.miss(item, chat.me);
  if (is_open && fresh && fresh !== room.fresh) messages.again(fresh);
  tell(room, item, chat.me, names(item.text ?? "", chat.me), () => chat.open(room));
}

/** The user sees all of the room that is open. */
function see() {
  if (!current) return;
  chat.see(current);
  later();
}

let is_due = false;
/** Draws the rooms soon: many messages at once are one change. */
function later() {
  if (is_due) return;
  is_due = true;
  setTimeout(() => {
    is_due = false;
    // What is under the finger stays.
    if (is_busy()) return later();
    const mine = draw_rooms(chat.rooms.values(), at("chat").hidden ? null : current, chat.me, (room) => chat.open(room));
    head();
    if (current) messages.permit(`${chat.account} ${chat.moderates(current)}`);
    if (at("chat").hidden || !current) return;
    document.title = `${mine ? `(${mine}) ` : ""}${current.title(chat.me)} · SyncNet`;
  }, 100);
}

function head() {
  if (!current) return;
  const { topic, alerts } = current;
  at("title").textContent = current.title(chat.me);
  at("topic").textContent = topic;
  at("topic").hidden = !topic;
  at("firing").hidden = !alerts.length;
  at("firing").textContent = `${alerts.length} firing`;
  at("firing").className = alerts.some((alert) => !alert.taken) ? "" : "taken";
}

function pending() {
  messages.wait(chat.session.sent, chat.link.is_up && chat.has_quorum);
  servers.draw();
}
setInterval(() => chat.session.sent.length && pending(), 500);

// --- What the user does --------------------------------------------------------------------------

const go = () => {
  chat.look_around();
  go_to(chat, people.names, (text) => search.show(text));
};
const look_here = () => current && search.show(`in:${current.name} `);
let alarm = 0;

/** @param {string} id @param {(event: Event) => void} does */
const on = (id, does) => at(id).addEventListener("click", does);
on("go", go);
on("find", () => search.show());
on("title", () => current && about(chat, current));
on("topic", () => at("topic").classList.toggle("whole"));
on("who", () => document.body.classList.toggle("shows-people"));
on("settings", () => settings(chat, show_keys));
on("keys", show_keys);
on("back", () => show("at-rooms"));
on("back-too", () => show("at-rooms"));
on("firing", () => {
  const all = current?.alerts ?? [];
  alarm += 1;
  if (!current || !all.length) return;
  current.is_pinned = true;
  messages.open(current, chat.me, all[alarm % all.length].position);
});
for (const id of ["to-cluster", "quiet"]) {
  on(id, (event) => {
    event.preventDefault();
    show_cluster();
  });
}
listen({
  go,
  search: (is_here) => (is_here ? look_here() : search.show()),
  next(step) {
    const all = [...chat.rooms.values()].filter((room) => room === current || urgency(room) || step < 0);
    const next = all[(all.indexOf(/** @type {Room} */ (current)) + step + all.length) % all.length];
    if (next && next !== current) chat.open(next);
  },
  escape() {
    search.close();
    composer.focus();
  },
  write: () => composer.focus(),
});
addEventListener("popstate", () => chat.session.is_open && travel(begin));
document.addEventListener("visibilitychange", () => is_looking() && see());

shade();
at("me").textContent = at("author").textContent = chat.me;
if (chat.me && !place().position && location.pathname === "/") chat.restore(place().room);
// The outbox belongs to the tab: it survives a reload, and ends when the tab is closed.
addEventListener("beforeunload", (event) => {
  if (!chat.is_left && chat.session.waiting.some(({ act }) => act.post)) event.preventDefault();
});
addEventListener("pagehide", () => current && chat.keep(current));
navigator.serviceWorker?.register("/worker.js").catch(() => {});
