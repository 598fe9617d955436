// What the page knows: who its user is, and the rooms. It follows these at whichever server answers.

import { BASE } from "../base/site.js";
import { NAMESPACE, always, here, random } from "../base/store.js";
import { as_written } from "../files/attachment.js";
import { FileChannel } from "../files/channel.js";
import { Uploads } from "../files/uploads.js";
import { OpenAlerts } from "./alerts.js";
import { Continuity } from "./continuity.js";
import { detach_drafts } from "./drafts.js";
import { Link } from "./link.js";
import { KEPT, Room } from "./rooms.js";
import { Session } from "./session.js";
import { Unread } from "./unread.js";

/** Messages with which a room begins, and the fewest that come when somebody scrolls back. */
const PAGE = 100;
/** Messages of rooms that aren't open: a guest's mentions are found in them. */
const GLANCE = 30;
/** How often it looks for new rooms, and who is there of those with whom the user talks. */
const ROOMS_EVERY = 10_000;
/** Rooms that it lists, and those that it follows; others are found by their names. */
const ROOMS_MAX = 2000;
const FOLLOWED_MAX = 100;
/** A list of own rooms with so many may not be whole. */
const OWN_MAX = 50;
/** Items of the open room that the tab remembers. */
const REMEMBERED = 50;
/** So long the author of a message may change it. */
const CHANGES_FOR = 3_600_000;

/** @typedef {import("./rooms.js").Item} Item */
/** @typedef {Pick<import("./inbox.js").InboxItem, "reason" | "position" | "user"> & Pick<Item, "title" | "text" | "attachment">} Notice */
/**
 * Who wants to hear of what has happened.
 * @typedef {{
 *   stranger: (fault: string) => void,
 *   welcomed: () => void,
 *   opened: (pause: number, lost: string) => void,
 *   entered: (room: Room, position?: number) => void,
 *   item: (room: Room, news: import("./rooms.js").News, item: Item) => void,
 *   rooms: () => void,
 *   counts: () => void,
 *   notify: (room: Room, notice: Notice) => void,
 *   sent: () => void,
 *   uploads: () => void,
 *   note: (text: string) => void,
 *   renamed: () => void,
 *   gone: (room: Room, unsent: string[]) => void,
 *   quorum: (available: boolean) => void,
 *   lost: () => void,
 *   connecting: () => void,
 *   members: () => void,
 *   history_changed: (unsent: string[]) => void,
 * }} Hearer
 */

export class Chat {
  /** @param {Hearer} by */
  constructor(by) {
    this.by = by;
    /** @type {Map<number, Room>} */
    this.rooms = new Map();
    /** Rooms with a higher id were created after the page was loaded. */
    this.last_old_room = Infinity;
    this.alerts = new OpenAlerts((request) => this.ask(request), () => this.alerts_changed(), (alert) => {
      if (!this.account && alert.user !== this.me) by.notify(this.discover(alert), { ...alert, reason: "alert" });
    });
    this.unread = new Unread(this);
    this.inbox = this.unread.inbox;
    /** The lookups of discovered rooms, which run one at a time. */
    this.lookups = Promise.resolve();
    this.auth = "open";
    /** The server that is spoken to. */
    this.server = "";
    this.has_quorum = true;
    this.text_bytes_max = 65536;
    /** The user's account, if there is one. @type {string | null} */
    this.account = null;
    this.is_administrator = false;
    this.lost_at = 0;
    this.lost = "";
    /** Why the server ended the connection, if it said so. */
    this.last_words = "";
    this.last_id = 0;
    /** What answers mean, by the id of the question. @type {Map<number, (answer: any) => void>} */
    this.asked = new Map();
    this.is_identified = false;
    /** The user has logged out: nothing more is remembered here. */
    this.is_left = false;
    this.continuity = new Continuity(this);
    this.session = new Session({
      verify: () => this.continuity.verify(),
      send: (message) => this.link.send(message),
      opened: () => this.opened(),
      told: (sent, outcome) => this.told(sent, outcome),
      lost: () => by.note("A recent action may not have been saved. Check it and try again if needed."),
      refused: (code, why) => {
        // The account's own name is refused only to a key that was revoked.
        const is_revoked = code === "login_needed" || (code === "name_owned" && always.get("account", "") === this.me);
        if (is_revoked && always.get("account", "")) return this.forget_user();
        by.stranger(code === "name_taken" || code === "name_owned" ? `${this.session.name} is taken. Choose another name, or log in if this is your account.` : why);
      },
    });
    this.file_channel = new FileChannel(this);
    this.uploads = new Uploads(this);
    this.link = new Link({
      heard: (message) => this.heard(message),
      failed: by.connecting,
      lost: () => {
        this.session.is_open = false;
        // What was done on purpose, or was said before, is no failure.
        const is_expected = this.link.is_searching || this.last_words !== "";
        this.lost_at = is_expected ? 0 : Date.now();
        this.lost = this.server;
        this.continuity.disconnected();
        this.file_channel.disconnect();
        this.forget_questions();
        this.distrust();
        by.lost();
      },
    });
    // How often the user went to a room, and how often when another was asked for.
    this.moves = this.asked_at = 0;
    /** Rooms that the user leaves: until that is stored, the servers still name them. @type {Set<number>} */
    this.left = new Set();
    // Logging out in another tab logs out here, too.
    addEventListener("storage", ({ key, newValue }) => {
      if (key === `${NAMESPACE}key` && newValue === "null") {
        this.is_left = true;
        here.clear();
        location.replace(BASE);
      }
    });
    // A page from the back-forward cache has missed that event.
    addEventListener("pageshow", ({ persisted }) => persisted && always.get("key", "") !== this.session.key && location.reload());
    setInterval(() => this.session.is_open && document.visibilityState === "visible" && this.look_around(), ROOMS_EVERY);
  }

  get me() {
    return this.session.name;
  }

  /** Removes the user's key and data from this browser, and reloads. Nothing is left for the next user. */
  forget_user() {
    this.is_left = true;
    for (const name of ["key", "name", "account", "drafts", "draft_rooms", "read", "history"]) always.set(name, null);
    here.clear();
    location.replace(BASE);
  }

  /** Puts a question to the server. Without an answer it is refused. @param {any} question @returns {Promise<any>} */
  ask(question) {
    this.last_id += 1;
    const id = this.last_id;
    if (!this.link.is_up) return Promise.resolve({ type: "refused", code: "no_server", text: "Can’t reach any server. Try again in a moment." });
    return new Promise((done) => {
      this.asked.set(id, done);
      this.link.send({ ...question, id });
    });
  }

  /** Does something that is done once, at whichever server. What is wrong with it, if something is. @param {any} question @returns {Promise<string | void>} */
  async change(question) {
    const answer = await this.ask({ once: parseInt(random(6), 16), ...question });
    if (answer.type === "refused") return answer.text;
  }

  forget_questions() {
    const asked = [...this.asked.values()];
    this.asked.clear();
    asked.forEach((then) => then({ type: "refused", code: "no_server", text: "Connection lost. Try again." }));
  }

  /** @param {any} message */
  heard(message) {
    if (this.session.hear(message)) return this.by.sent();
    if (this.continuity.hear(message) || this.uploads.hear(message)) return;
    // The id of an abort is the number of an operation, which a pending query may have too.
    if (message.code === "aborted") return this.by.note(`${message.text[0].toUpperCase()}${message.text.slice(1)}.`);
    const then = this.asked.get(message.id);
    if (message.id && then) {
      this.asked.delete(message.id);
      return then(message);
    }
    switch (message.type) {
      case "welcome":
        return this.welcomed(message);
      case "quorum":
        return this.counts(message.available);
      case "message_limit":
        this.text_bytes_max = message.text_bytes_max;
        return;
      case "item":
        return this.item(as_written(message));
      case "gap":
        return this.gap(message);
      case "room":
        this.left.delete(message.room?.room);
        if (message.room) this.know(message.room);
        return this.by.rooms();
      case "changed":
        return this.refresh(message.watched);
      case "unreached":
        return this.by.note(`Not notified, because they can’t read ${this.rooms.get(message.room)?.title(this.me) ?? "the room"}: ${message.users.join(", ")}.`);
      case "fatal":
        this.last_words = message.text;
        return;
      case "refused":
        if (message.code === "history_changed") return this.start_over();
        // Of a room that has just gone.
        if (message.code !== "no_such_room") this.by.note(message.text);
        return;
    }
  }

  /** @param {import("./continuity.js").Member[]} members */
  set_members(members) {
    this.link.roles = new Map(members.map(({ id, role }) => [id, role]));
    this.link.set_servers(members.flatMap(({ id, address }) => (address ? [{ id, address }] : [])));
    this.by.members();
  }

  /** Drops all that refers to a replaced history. A room id may mean another room now, so unsent messages become drafts. */
  start_over() {
    const posts = this.session.sent.flatMap(({ act }) => act.post ?? []);
    posts.push(...this.uploads.remove(() => true).filter(({ text }) => text));
    detach_drafts(posts.map(({ room, text }) => ({ name: this.rooms.get(room)?.name ?? "", text })));
    this.session.abandon();
    this.rooms.clear();
    this.left.clear();
    this.last_old_room = Infinity;
    this.unread.reset();
    this.continuity.reset();
    this.by.history_changed(posts.map(({ text }) => text));
    // A new connection has none of the old subscriptions.
    this.link.is_searching = true;
    this.link.next();
  }

  /** Whether the server belongs to a majority. @param {boolean} has_quorum */
  counts(has_quorum) {
    if (has_quorum === this.has_quorum) return;
    this.has_quorum = has_quorum;
    this.distrust();
    if (this.session.is_open) ["alerts", "inbox"].forEach((list) => this.refresh(list));
    this.by.quorum(has_quorum);
  }

  /** The connection or the quorum is lost: the lists may be outdated, and read markers may not have been stored. */
  distrust() {
    this.alerts.watcher.invalidate();
    this.inbox.watcher.invalidate();
    for (const room of this.rooms.values()) room.reading.forget_sent();
    this.by.counts();
  }

  /** @param {string} list */
  refresh(list) {
    if (list === "alerts") this.alerts.watcher.refresh();
    if (list === "inbox" && this.account) this.inbox.watcher.refresh();
  }

  alerts_changed() {
    if (this.alerts.watcher.status === "fresh") this.alerts.all.forEach((alert) => this.discover(alert));
    this.by.counts();
  }

  /** Returns the room of an alert or an inbox item, and adds it if it is unknown. @param {{room: string, room_id: number}} source @param {string} [privacy] */
  discover({ room: name, room_id }, privacy) {
    const known = this.rooms.get(room_id);
    if (known) return known;
    const info = { room: room_id, name, privacy };
    if (this.left.has(room_id)) return new Room(info);
    // The first room list is about to describe it.
    if (this.last_old_room < Infinity) this.lookups = this.lookups.then(() => this.look_up(name));
    return this.know(info);
  }

  /** @param {string} name */
  async look_up(name) {
    const { room: info } = await this.ask({ type: "lookup", name });
    if (info && this.rooms.has(info.room)) this.know(info);
    this.by.counts();
  }

  /** Takes, releases or finishes an alert or a message. @param {object} act */
  handle(act) {
    this.session.do(act);
    this.by.sent();
  }

  /** @param {any} welcome */
  welcomed(welcome) {
    this.auth = welcome.auth;
    this.server = welcome.server;
    this.last_words = "";
    this.counts(welcome.quorum);
    this.text_bytes_max = welcome.text_bytes_max;
    this.by.connecting();
    if (this.auth !== "open" && !welcome.servers.length && this.me && !this.is_identified) {
      // Strangers are told nothing here: the next welcome says more.
      this.is_identified = true;
      return this.link.send({ type: "identify", key: this.session.key });
    }
    this.is_identified = false;
    this.continuity.watch();
    if (!this.me) return this.by.stranger("");
    this.by.welcomed();
    this.session.begin();
  }

  /**
   * Comes in by a name. With a passphrase it is an account's: where everybody may talk, one is made if there is none.
   * @param {string} name @param {string} password @param {string} invitation @returns {Promise<string | void>} what is wrong
   */
  async come(name, password, invitation) {
    if (this.auth === "open" && !password) return this.session.call(name);
    const credentials = { name, password, key: this.session.key, label: "browser" };
    const once = () => parseInt(random(6), 16);
    let answer = invitation ? undefined : await this.ask({ type: "login", once: once(), ...credentials });
    if (!answer || (answer.type === "refused" && this.auth === "open")) {
      const made = await this.ask({ type: "register", once: once(), ...credentials, invitation });
      // Where there is an account of that name, the passphrase was wrong.
      if (!answer || !["name_owned", "name_taken", "has_account"].includes(made.code)) answer = made;
    }
    if (answer.code === "key_revoked") {
      always.set("key", (this.session.key = random(32)));
      here.set("owner", this.session.key.slice(0, 8));
      return this.come(name, password, invitation);
    }
    if (answer.type === "refused") return answer.text;
    if (this.auth === "open") return this.session.call(name);
    // The next welcome says all that the account may know.
    this.session.name = name;
    this.is_identified = true;
    this.link.send({ type: "identify", key: this.session.key });
  }

  /** The session is open at a server: all that is followed goes on where it was. */
  async opened() {
    const pause = this.lost_at && Date.now() - this.lost_at;
    this.lost_at = 0;
    this.uploads.on_session_opened();
    this.by.opened(pause, this.lost);
    for (const room of this.rooms.values()) {
      Object.assign(room, { is_reading: false, older: [] });
      if (room.next && !room.is_cut) this.subscribe(room, { position: room.next });
    }
    this.refresh("alerts");
    this.identify();
    await this.look_around();
  }

  /** Finds out whether the user has an account, and starts watching its inbox. */
  identify() {
    this.ask({ type: "whoami" }).then((answer) => {
      if (answer.code === "login_needed" && always.get("account", "")) return this.forget_user();
      if (answer.code === "no_server") return;
      if (answer.code === "busy" || answer.code === "too_fast") return void setTimeout(() => this.session.is_open && this.identify(), 1000);
      if (answer.name) always.set("account", answer.name);
      this.account = answer.name || null;
      this.is_administrator = answer.administrator ?? false;
      this.refresh("inbox");
      this.by.counts();
    });
  }

  /** @param {Room} room @param {any} from */
  subscribe(room, from) {
    this.link.send({ type: "subscribe", id: 0, room: room.id, from });
  }

  /** Asks for the user's own rooms, then for those that everybody may find, a page after the other. */
  async look_around() {
    // With the first come what is unread.
    const own = await this.ask({ type: "own_rooms" });
    /** @type {Set<Room>} */
    const listed = new Set(own.rooms?.filter((/** @type {any} */ info) => !this.left.has(info.room)).map((/** @type {any} */ info) => this.know(info, true)));
    let is_whole = own.rooms?.length < OWN_MAX;
    for (let after = 0, more = true; more && this.rooms.size < ROOMS_MAX; ) {
      const answer = await this.ask({ type: "rooms", after });
      answer.rooms?.forEach((/** @type {any} */ info) => listed.add(this.know(info)));
      more = answer.more === true;
      is_whole &&= answer.rooms !== undefined && (!more || this.rooms.size < ROOMS_MAX);
      after = answer.rooms?.at(-1)?.room;
    }
    if (this.last_old_room === Infinity && listed.size) this.last_old_room = Math.max(...this.rooms.keys());
    this.unread.on_room_list([...listed]);
    // One that was made meanwhile may be missing once.
    for (const room of is_whole ? [...this.rooms.values()] : []) {
      room.missing = listed.has(room) ? 0 : room.missing + 1;
      if (room.missing > 1) this.forget(room);
    }
    this.by.rooms();
    for (const room of [...this.rooms.values()].filter((room) => room.privacy === "direct").slice(0, FOLLOWED_MAX)) {
      const who = await this.ask({ type: "who", room: room.id });
      room.is_here = (who.here ?? []).some((/** @type {string} */ name) => name !== this.me);
    }
    this.by.rooms();
  }

  /** A room is no more, or not for this user. @param {Room} room */
  forget(room) {
    if (!this.rooms.delete(room.id)) return;
    const unsent = this.session.sent.filter(({ act }) => act.post?.room === room.id);
    unsent.forEach((sent) => this.session.drop(sent));
    const uploads = this.uploads.remove((upload) => upload.room === room.id);
    this.by.gone(room, [...unsent.map(({ act }) => act.post.text), ...uploads.map(({ text, file }) => text || file.name)]);
  }

  /** A room that is there, and followed from now on. @param {any} info @param {boolean} [is_own] whether it is from `own_rooms` @returns {Room} */
  know(info, is_own = false) {
    let room = this.rooms.get(info.room);
    if (!room) {
      room = this.add(info);
      if (room.id > this.last_old_room) room.reading.count_from(1);
      if (this.rooms.size <= FOLLOWED_MAX) this.subscribe(room, { last: GLANCE });
    }
    room.update(info);
    // A discovered room has no position until it is listed.
    room.told ||= room.position;
    if (info.unread !== undefined) room.reading.update(info, is_own);
    this.unread.save_marker(room);
    return room;
  }

  /** @param {any} info */
  add(info) {
    const room = new Room(info);
    this.unread.restore_marker(room);
    this.rooms.set(room.id, room);
    return room;
  }

  /** Whether the user may still say a message otherwise: only accounts, for names of guests may change hands. @param {Item} item */
  may_change(item) {
    return this.account !== null && item.user === this.me && Date.now() - item.time < CHANGES_FOR;
  }

  /** @param {Room} room */
  moderates(room) {
    return ["moderator", "owner"].includes(room.standing) || (this.is_administrator && room.privacy === "everybody");
  }

  /** @param {string} name */
  named(name) {
    const wanted = name.toLowerCase();
    return [...this.rooms.values()].find((room) => room.name.toLowerCase() === wanted);
  }

  /**
   * Creates a public room and opens it.
   * @param {string} name
   * @param {boolean} reuse_name Whether a former private room's name may be used. Following a link must not do that.
   */
  make(name, reuse_name = false) {
    this.found({ create: { room: name, reuse_name } });
    if (!this.has_quorum) this.by.note(`The room ${name} will be created when quorum is restored.`);
  }

  /** Has a room made, to go there if the user hasn't gone elsewhere meanwhile. @param {any} act */
  found(act) {
    this.asked_at = this.moves;
    this.session.do(act);
    if (act.gather && !this.has_quorum) this.by.note("The private conversation will open when quorum is restored. Until then, your messages go to this room.");
  }

  /** Talks to somebody alone. @param {string} name */
  talk_to(name) {
    const names = [name, this.me].map((one) => one.toLowerCase()).sort().join(" & ");
    const room = [...this.rooms.values()].find((one) => one.privacy === "direct" && one.name.toLowerCase().split(" & ").sort().join(" & ") === names);
    if (room) this.open(room);
    else this.found({ gather: { name: null, people: [name] } });
  }

  /** What the tab showed last, to be seen before any server answers. @param {string} name the room that is wanted, if one is */
  restore(name) {
    const { info, events, of } = here.get("shown", {});
    if (!events || of !== this.me || (name && name !== info.name)) return;
    const room = this.add(info);
    events.forEach((/** @type {Item} */ event) => room.take(event));
    if (room.unread && !room.has_first_unread) return room.reset();
    room.enter();
    this.by.entered(room);
  }

  /** Remembers that. @param {Room} room */
  keep(room) {
    if (this.is_left) return;
    const { id, name, topic, privacy, position, seq } = room;
    const events = room.timeline.events.filter(({ event }) => event !== "note").slice(-REMEMBERED);
    here.set("shown", { of: this.me, info: { room: id, name, topic, privacy, position, seq }, events });
  }

  /** @param {number} id @param {number} position */
  open_message(id, position) {
    const room = this.rooms.get(id);
    if (room) this.open(room, position);
  }

  /** Shows a room at a position, at its end (0), or else at its first unread message. @param {Room} room @param {number} [position] */
  open(room, position) {
    const at_unread = position === undefined && room.unread > 0;
    const is_missing = position ? position < room.first : at_unread && !room.has_first_unread;
    this.moves += 1;
    room.is_pinned = Boolean(position) || (at_unread && room.unread > PAGE);
    if (room.is_cut || is_missing) room.reset();
    room.enter();
    if (room.next) {
      if (room.items.length < PAGE) this.older(room, PAGE);
    } else if (position) {
      this.subscribe(room, { position: Math.max(1, Math.min(position - PAGE / 2, room.position || Infinity)) });
    } else {
      this.subscribe(room, at_unread ? { after: Math.max(0, room.reading.seq - PAGE) } : { last: PAGE });
    }
    if (room.privacy !== "direct") this.session.do({ join: { room: room.name } });
    this.by.entered(room, position);
  }

  /** What was said before. All after it comes again, so each time there is more. @param {Room} room @param {number} [count] */
  older(room, count = 2 * PAGE) {
    if (room.is_reading || room.is_whole || !this.link.is_up) return;
    room.is_reading = true;
    this.subscribe(room, { position: Math.max(room.begins, room.first - Math.max(count, room.items.length)) });
  }

  /** @param {Item} item */
  item(item) {
    this.continuity.observe(item);
    const room = this.rooms.get(item.room);
    if (!room) return;
    if (room.is_cut) return;
    const news = room.take(item);
    // So much after the place that somebody looks at, and more to come: the place counts.
    if (room.is_pinned && news.what === "added" && room.timeline.events.length >= KEPT && item.position + PAGE < room.position) {
      room.is_cut = true;
      this.link.send({ type: "unsubscribe", room: room.id });
    }
    if (news.what === "older") room.is_reading = false;
    if (item.position + 1 === room.next) this.unread.on_event(room, item, news.item);
    this.by.item(room, news, item);
  }

  /** Messages that are kept no more. @param {any} gone */
  gap(gone) {
    const room = this.rooms.get(gone.room);
    if (!room) return;
    const [from, to] = gone.seqs;
    room.forget(gone.positions[1], from <= to ? to : 0);
    this.by.item(room, { what: "older" }, gone);
  }

  /** Leaves a private room for good. @param {Room} room */
  leave(room) {
    this.left.add(room.id);
    this.link.send({ type: "unsubscribe", room: room.id });
    this.session.do({ place: { room: room.id, person: this.me, standing: null } });
    this.forget(room);
  }

  /** Does something that the user wants, once, at whichever server. @param {any} act */
  act(act) {
    const why = this.check_length(act.post?.text ?? act.edit?.text ?? "");
    if (!why) this.session.do(act);
    else if (act.post) this.session.refuse(act, why);
    else this.by.note(why);
  }

  /** Returns an error message if a text is too long to send, or else an empty string. @param {string} text */
  check_length(text) {
    return new TextEncoder().encode(text).length > this.text_bytes_max ? `Message exceeds the ${Math.floor(this.text_bytes_max / 1024)} KiB limit.` : "";
  }

  /** An act of the user's came to something. @param {import("./session.js").Sent} sent @param {any} outcome */
  told(sent, outcome) {
    if (this.uploads.on_outcome(sent, outcome)) return;
    const { create, join, gather, remove, rename, place } = sent.act;
    if (place) this.left.delete(place.room);
    if (outcome.code && !sent.act.post) {
      this.session.drop(sent);
      // An aborted deletion ends with this code. The server sends the cause separately.
      this.by.note(remove && outcome.code === "busy" ? "Nothing was deleted. Try again." : outcome.text);
    } else if (create || gather) {
      this.come_to(outcome);
    } else if (join && !this.rooms.has(outcome.room)) {
      this.know({ ...outcome, seq: 0 });
    } else if (remove) {
      const room = this.rooms.get(remove.room);
      if (room) this.forget(room);
    } else if (sent.act.notification_level) {
      this.inbox.reload();
    } else if (rename) {
      this.session.rename(rename.name);
      this.by.renamed();
    }
    this.by.sent();
  }

  /** A room was made. @param {any} outcome */
  async come_to(outcome) {
    const known = this.rooms.get(outcome.room) ?? this.know({ ...outcome, seq: 0 });
    const own = await this.ask({ type: "own_rooms" });
    const found = await this.ask({ type: "lookup", name: outcome.name });
    [...(own.rooms ?? []), found.room].forEach((info) => info && this.know(info, info !== found.room));
    if (this.moves === this.asked_at) this.open(known);
    else this.by.note(`The room ${known.title(this.me)} is ready.`);
  }
}
