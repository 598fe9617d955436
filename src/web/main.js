// The page: puts its parts together, and says which of them is shown.

import { dialog } from "./base/dialog.js";
import { at, button, decoded, is_busy, make } from "./base/dom.js";
import { is_reloading, reload_for_new_servers } from "./base/policy.js";
import { BASE, SHARED_BASE, page_path } from "./base/site.js";
import { always, here } from "./base/store.js";
import { span } from "./base/time.js";
import { about } from "./around/about.js";
import { listen, show_keys } from "./around/keys.js";
import { offer, tell } from "./around/notify.js";
import { Overview } from "./around/overview.js";
import { People } from "./around/people.js";
import { Search } from "./around/search.js";
import { settings, shade } from "./around/settings.js";
import { count_for_you, draw_rooms, urgency } from "./around/sidebar.js";
import { go_to } from "./around/switcher.js";
import { greet, greeted } from "./around/welcome.js";
import { Cluster } from "./cluster/page.js";
import { Servers, list } from "./cluster/servers.js";
import { tracks } from "./cluster/tracks.js";
import { FileCards } from "./files/cards.js";
import { UploadRows } from "./files/upload_rows.js";
import { Composer } from "./messages/composer.js";
import { Messages } from "./messages/messages.js";
import { count_untaken } from "./talk/alerts.js";
import { Chat } from "./talk/chat.js";
import { handling_of_message } from "./talk/handling.js";

const LOBBY = "lobby";
/** After a reconnect, nothing counts as read for this long, while the missed messages arrive. */
const CATCH_UP = 1500;
/** How often a tab tells the others which room the user is watching. */
const WATCHING_EVERY = 1000;

/** @typedef {import("./talk/rooms.js").Room} Room */

/** @type {Room | null} */
let current = null;
/** Whether the user wanted to go where the page goes. */
let is_asked = true;
/** What to tell the user in the next room that opens. */
let next_note = "";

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
    if (current) messages.pause(CATCH_UP);
    offer();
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
    if (next_note) note(next_note);
    next_note = "";
    pending();
    later();
    if (position) return;
    // What is typed goes where the user has gone, and nowhere else.
    if (is_asked) composer.focus();
    else composer.text.blur();
  },
  item(room, { what, item: changed }, item) {
    const is_open = room === current;
    if (item.event === "placed" && item.person === chat.me && !item.standing && item.position > room.told) return chat.forget(room);
    if (is_open && room.backlog_end === item.position) messages.add();
    if (what === "people" || item.event === "placed") return is_open && people.change(room);
    if (item.event === "titled" && item.position > room.told) retitle(room);
    const is_news = item.position > room.told;
    if (is_news) room.told = item.position;
    if (is_open && is_news && what === "added" && item.seq === room.reading.seq + 1 && !(messages.is_reading && messages.is_following)) messages.mark_new();
    if (is_open) messages.add();
    if (!changed && what !== "older") return;
    if (is_open && what === "changed" && changed) messages.change(changed);
    if (is_open && what === "older") messages.older();
    if (is_open && item.session === chat.session.state.id) pending();
    later();
  },
  rooms() {
    later();
    if (current) people.change(current);
    if (!current && !cluster.watch && !overview.view && !document.querySelector("dialog.welcome[open]")) travel(begin);
  },
  counts() {
    entitle();
    later();
  },
  notify(room, notice) {
    const { room: watched, at: time } = always.get("watching", {});
    const is_watched_elsewhere = !document.hasFocus() && watched === room.id && Date.now() - time < 2 * WATCHING_EVERY;
    if (watched_room() !== room && !is_watched_elsewhere) tell(room, notice, chat.me, () => chat.open(room, notice.position));
  },
  sent() {
    pending();
    messages.refresh();
    overview.draw();
  },
  uploads: draw_uploads,
  note,
  renamed() {
    at("me").textContent = at("author").textContent = messages.me = chat.me;
    later();
  },
  gone(room, unsent) {
    later();
    composer.staging.forget(room.id);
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
  connecting: () => servers.draw(),
  members() {
    if (cluster.watch) cluster.watch.servers = chat.link.servers;
    servers.draw();
  },
  history_changed(unsent) {
    const texts = unsent.map((text) => `“${text}”`).join(" ");
    next_note = "The cluster’s history has changed, probably because it was restored from a backup. Earlier messages may be gone."
      + (texts && ` These messages may not have been sent, and are now drafts: ${texts}`);
    current = composer.room = null;
    composer.staging.reset();
    cards.reset();
    here.set("shown", null);
    history.replaceState(null, "");
    later();
  },
});
const servers = new Servers(chat);
const cluster = new Cluster(chat);
const overview = new Overview(chat, link_to);
const people = new People(chat, (name) => composer.fill(`${composer.text.value}@${name} `));
const search = new Search(chat, (room, position) => chat.open(room, position));
const composer = new Composer({
  act: (act) => chat.act(act),
  upload: (room, text, files) => chat.uploads.send(room, text, files),
  note,
  sent() {
    if (current?.is_cut) chat.open(current, 0);
    else messages.skip();
    pending();
  },
  people: () => people.names,
  me: () => chat.me,
  may_change: (item) => chat.may_change(item),
});
const cards = new FileCards(chat.file_channel, at("scroll"));
const upload_rows = new UploadRows({
  cancel: take_back,
  retry: (upload) => chat.uploads.start(upload),
  edit(upload) {
    const { name, size, content } = upload.file;
    take_back(upload);
    if (content) composer.staging.put_back({ name, size, content });
  },
  discard: (upload) => chat.uploads.remove((other) => other === upload),
});
const messages = new Messages({
  file: (attachment) => cards.element(attachment),
  act: (act) => chat.handle(act),
  handling: (item) => handling_of_message(chat, item),
  change: (item) => composer.change(item),
  may_change: (item) => chat.may_change(item) || chat.moderates(/** @type {Room} */ (current)),
  address: (item) => link_to(/** @type {Room} */ (current).name, item.position),
  older: (room) => chat.older(room),
  newest: (room) => chat.open(room, 0),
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
  seen: (room, seq) => chat.unread.mark_read(room, seq),
});

/** What the page's address says: a room, and a place in it. @returns {{room: string, position?: number}} */
function place() {
  const encoded = location.hash.slice(1) || page_path();
  const path = decoded(encoded);
  // Links encode a slash in a name, so a room called "plans/2" does not capture the link to a message in "plans".
  const [, room, position] = /^(.+)\/(\d+)$/.exec(encoded)?.map(decoded) ?? [];
  if (room && (chat.named(room) || !chat.named(path))) return { room, position: Number(position) };
  return { room: path.startsWith("join=") || path === "cluster" ? "" : path };
}

const is_at_cluster = () => page_path() === "cluster" && !location.hash;
/** Returns the view that the address names, if any. */
const addressed_view = () => /** @type {const} */ (["alerts", "inbox"]).find((view) => location.search === `?view=${view}` && !location.hash);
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
  const view = addressed_view();
  if (view) return show_overview(view);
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
const address = (room) => `#${encodeURIComponent(room.name)}`;

/** @param {string} room @param {number} position */
function link_to(room, position) {
  return `${SHARED_BASE}#${encodeURIComponent(room)}/${position}`;
}

/** Returns the room whose new messages the user sees as they arrive. */
const watched_room = () => (messages.is_watched && messages.is_following ? current : null);

let was_watching = false;
/** Tells the other tabs not to notify about that room. */
function share_watching() {
  const room = watched_room();
  if (room || was_watching) always.set("watching", room && { room: room.id, at: Date.now() });
  was_watching = room !== null;
}

/** @param {string} what "at-rooms", "at-messages", "at-overview" or "at-cluster" @param {string} [address] relative to the base URL */
function show(what, address) {
  const searches = document.body.classList.contains("searches");
  document.body.className = searches ? `${what} searches` : what;
  at("chat").hidden = what === "at-cluster" || what === "at-overview";
  at("overview").hidden = what !== "at-overview";
  if (what !== "at-overview") overview.view = "";
  later();
  at("at-cluster").hidden = what !== "at-cluster";
  at("to-cluster").toggleAttribute("aria-current", what === "at-cluster");
  if (what !== "at-cluster") cluster.close();
  if (!address || BASE + address === location.href) return;
  const state = { room: what === "at-messages" ? current?.id : undefined };
  if (is_travelling) history.replaceState(state, "", BASE + address);
  else history.pushState(state, "", BASE + address);
}

function show_cluster() {
  show("at-cluster", "cluster");
  cluster.open();
  entitle();
}

/** @param {"alerts" | "inbox"} view */
function show_overview(view) {
  show("at-overview", `?view=${view}`);
  overview.view = view;
  if (view === "inbox" && chat.account) chat.inbox.reload();
  overview.draw();
  entitle();
}

/** Sets the tab's title. */
function entitle() {
  const [mine, untaken] = [count_for_you(chat.rooms.values()), count_untaken(chat.alerts.all)];
  const place = { alerts: "Alerts", inbox: "Inbox", "": at("at-cluster").hidden ? current?.title(chat.me) : "Cluster" }[overview.view];
  document.title = [mine && `(${mine})`, untaken && `[${untaken} firing]`, place && `${place} ·`, "SyncNet"].filter(Boolean).join(" ");
}

/** @param {string} fault */
async function welcome(fault) {
  const live = document.createElement("div");
  greet(chat, fault, live);
  const [past] = await Promise.all([chat.ask({ type: "past" }), servers.look()]);
  if (!past.changes) return;
  live.className = "live";
  const [sentence] = servers.sentence();
  live.append(Object.assign(document.createElement("p"), { className: "why", textContent: sentence }),
    tracks(past, chat.link.servers.map(({ id }) => id), chat.server, chat.link.roles));
}

/** Something that only this reader is told. @param {string} text */
function note(text) {
  if (!current) return;
  const { what, item } = current.note(text);
  if (what === "added" && item) messages.add();
  else if (item) messages.change(item);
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
    draw_rooms(chat.rooms.values(), chat.alerts, at("chat").hidden ? null : current, chat.me, (room) => chat.open(room));
    overview.draw();
    head();
    entitle();
    share_watching();
    if (!current) return;
    messages.permit(`${chat.account} ${chat.moderates(current)}`);
    messages.refresh();
    messages.bar();
  }, 100);
}

function head() {
  if (!current) return;
  const [{ topic }, alerts] = [current, chat.alerts.in_room(current.id)];
  at("title").textContent = current.title(chat.me);
  at("topic").textContent = topic;
  at("topic").hidden = !topic;
  at("firing").hidden = !alerts.length;
  at("firing").textContent = `${alerts.length} firing`;
  at("firing").className = count_untaken(alerts) ? "" : "taken";
}

function pending() {
  messages.wait(chat.session.sent, chat.link.is_up && chat.has_quorum);
  draw_uploads();
  servers.draw();
}
setInterval(() => chat.session.sent.length && pending(), 500);

function draw_uploads() {
  const uploads = chat.uploads.all.filter(({ room }) => room === current?.id);
  if (upload_rows.draw(uploads, chat.me, chat.link.is_up && chat.has_quorum) && messages.is_following) messages.follow();
}

/** Cancels an upload, and keeps its text as a draft. @param {import("./files/uploads.js").Upload} upload */
function take_back(upload) {
  const room = chat.rooms.get(upload.room);
  chat.uploads.remove((other) => other === upload);
  if (room) composer.restore(room, upload.text);
}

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
  const all = current ? chat.alerts.in_room(current.id) : [];
  if (current && all.length) chat.open(current, all[alarm % all.length].position);
  alarm += 1;
});
on("overview-back", () => show("at-rooms"));
for (const view of /** @type {const} */ (["alerts", "inbox"])) {
  on(`to-${view}`, (event) => {
    event.preventDefault();
    show_overview(view);
  });
}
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
for (const type of ["blur", "visibilitychange"]) addEventListener(type, share_watching);
setInterval(share_watching, WATCHING_EVERY);

shade();
at("me").textContent = at("author").textContent = chat.me;
const first_view = chat.me && addressed_view();
if (first_view) show_overview(first_view);
else if (chat.me && !place().position && !page_path()) chat.restore(place().room);
// The outbox belongs to the tab: it survives a reload, and ends when the tab is closed.
addEventListener("beforeunload", (event) => {
  const is_sending = chat.session.waiting.some(({ act }) => act.post) || chat.uploads.is_active;
  if (!chat.is_left && !is_reloading && is_sending) event.preventDefault();
});
addEventListener("pagehide", () => {
  if (current) chat.keep(current);
  // An upload ends with the page. Only its last step is in the outbox.
  if (!chat.is_left) chat.uploads.all.filter(({ state }) => state !== "posting").reverse().forEach(take_back);
});
reload_for_new_servers(chat.link, () => composer.staging.has_files || chat.uploads.all.length > 0 || cards.is_downloading ||
  composer.changing !== null || chat.session.sent.some((sent) => sent.is_long) || document.querySelector("dialog[open] :is(input, textarea)") !== null);
navigator.serviceWorker?.register(`${BASE}worker.js`).catch(() => {});
