// The client: its user, its connection, and the parts that follow the cluster at whichever server answers. Reading
// needs only a connection. Writing also needs a session, and so a quorum.

import { LIMITS } from "../base/definitions.js";
import { MONITOR_USER } from "../base/names.js";
import { BASE } from "../base/site.js";
import { NAMESPACE, always, here, random } from "../base/store.js";
import { as_written } from "../files/attachment.js";
import { FileChannel } from "../files/channel.js";
import { Uploads } from "../files/uploads.js";
import { CONTAINS } from "../search/query.js";
import { OpenAlerts, subject } from "./alerts.js";
import { Continuity } from "./connection/continuity.js";
import { Departures } from "./rooms/departures.js";
import { Directory } from "./directory.js";
import { History } from "./rooms/history.js";
import { Link } from "./connection/link.js";
import { MessageLookup } from "./rooms/lookup.js";
import { Membership } from "./rooms/membership.js";
import { Operations } from "./operations.js";
import { Outbox } from "./connection/outbox.js";
import { Profiles } from "./profiles.js";
import { rebalance } from "./connection/rebalance.js";
import { RoomList } from "./rooms/room_list.js";
import { Subscriptions } from "./rooms/subscriptions.js";
import { Typing } from "./typing.js";
import { Unread } from "./unread/unread.js";

/** @import { Change, Exclusive, Message, Probe, Query, Refusal, ResponseTo, ServerMessage } from "./protocol.js" */

const WHOAMI_RETRY_MS = 1000;
const WATCHED = ["alerts", "inbox", "unread"];
/** The number of this browser's sessions whose messages count as the user's last one. Each page load opens a session. */
const OWN_SESSIONS_MAX = 64;
/** How long a warning waits for its message, which may be in a room that is not shown. */
const WARNING_DELAY_MS_MAX = 1000;
/** What the browser stores about its user. */
const USER_DATA = `key name account drafts draft_rooms draft_contexts read history left recent_rooms shown sessions
  marked_unread baselines last_room stars`.split(/\s+/);
/** The queries and operations that the previous release knows. It rejects others without saying which one it means. */
const RELEASED = new Set(
  `login register whoami logout password invite lookup rooms own_rooms who search status past hand_over subscribe
   post create join leave topic rename gather place title archive remove edit delete react take settle`.split(/\s+/),
);

/** Those that need a server that supports feature level 8, and that are sent without asking first. */
const LEVEL_8 = new Set(["profiles", "typing", "watch_typing", "follow", "mark_unread", "full_name"]);
const LEVEL_9 = new Set("ownership identity members change_members unread earlier_inbox unread_replies".split(" "));
const LEVEL_10 = new Set(
  "paging_threshold take_limit rotation end_rotation override remove_override star threads".split(" "),
);
const IDENTITY_LEVEL_10 = new Set(["sso_preview", "sso_confirm", "passwords", "end_login"]);

/** @typedef {import("./rooms/rooms.js").Item} Item */
/** @typedef {import("./rooms/rooms.js").Room} Room */
/** @typedef {Pick<import("./unread/inbox.js").InboxItem, "reason" | "position" | "user" | "alert" | "thread"> & Pick<Item, "title" | "text" | "attachment">} Notice */
/** @typedef {{server: string, since: number, was_offline: boolean}} Interruption */
/**
 * What the client reports to the views. The router answers `open_room`, and `open` asks it to go to a room.
 * @typedef {{
 *   login_needed: (error: string) => void,
 *   ready: (interruption: Interruption | null) => Promise<void>,
 *   opened: () => void,
 *   open_room: () => Room | null,
 *   open: (room: Room, target?: import("./rooms/subscriptions.js").Target) => void,
 *   sought: (room: Room, position?: number) => void,
 *   paged: (room: Room) => void,
 *   change_refused: (sent: import("./connection/session.js").Sent, reason: string) => void,
 *   opening: () => void,
 *   opening_failed: (reason: string) => void,
 *   item: (room: Room, news: import("./rooms/rooms.js").News, item: Item) => void,
 *   rooms: () => void,
 *   counts: () => void,
 *   account: () => void,
 *   notify: (room: Room, notice: Notice) => void,
 *   warn: (text: string, place: {room: number, reply_to?: number}) => void,
 *   typing: () => void,
 *   sent: () => void,
 *   uploads: () => void,
 *   note: (text: string, is_output?: boolean) => void,
 *   gone: (room: Room, unsent: string[]) => void,
 *   quorum: (available: boolean) => void,
 *   connection: () => void,
 *   members: () => void,
 *   history_changed: () => void,
 *   drafts: () => void,
 * }} Listener
 */

export class Chat {
  auth = "open";
  /** The id of the connected server. It is empty until a server has accepted the user's key. */
  server = "";
  has_connected = false;
  /** The highest feature level that the server supports, or 0 if it does not say. */
  #server_level = Infinity;
  has_quorum = true;
  /** A server that has just started assumes a quorum. Only a leader proves one. */
  has_leader = false;
  /** @type {number} */
  text_bytes_max = LIMITS.MESSAGE_BYTES_DEFAULT;
  /** The user's account, if there is one. @type {string | null} */
  account = always.get("account", null);
  is_administrator = false;
  /** The names under which the account's webhooks post. @type {string[]} */
  bots = [];
  /** @type {Parameters<Listener["warn"]>[]} */
  #warnings = [];
  /** Whether this connection is used for reading. */
  is_ready = false;
  /** Why the server ended the connection, if it said so. */
  last_words = "";
  /** The user has logged out, so nothing may be stored any more. */
  is_left = false;
  #has_identified = false;
  /** @type {Interruption | null} */
  #interruption = null;
  #last_id = 0;
  /** The session that `move` is attaching. The views need not know that it opens again. */
  #moving_session = 0;
  /** The id of the last request of a kind that earlier releases reject without its id. */
  #unsupported_id = 0;
  /** The unanswered queries, by id. @type {Map<number, (response: ServerMessage | Refusal) => void>} */
  #unanswered = new Map();

  /** @param {Listener} by */
  constructor(by) {
    this.by = by;
    this.outbox = new Outbox(this);
    this.session = this.outbox.session;
    this.continuity = new Continuity(this);
    this.rooms = new RoomList(this);
    this.subscriptions = new Subscriptions(this);
    this.history = new History(this);
    this.membership = new Membership(this);
    this.operations = new Operations(this);
    this.directory = new Directory(this);
    this.profiles = new Profiles(this);
    this.departures = new Departures(this);
    this.typing = new Typing(this);
    this.lookup = new MessageLookup(this);
    this.alerts = new OpenAlerts(
      (request) => this.ask(request),
      () => this.#on_alerts(),
      (alert) => {
        if (this.account || alert.user === this.me || this.membership.has_left(alert.room_id)) return;
        by.notify(this.rooms.discover(alert), { ...alert, reason: "alert" });
      },
      (alert, has_new_message) => this.#on_lapsed(alert, has_new_message),
    );
    this.unread = new Unread(this);
    this.inbox = this.unread.inbox;
    this.file_channel = new FileChannel(this);
    this.uploads = new Uploads(this);
    this.link = new Link({
      heard: (message) => this.#hear(message),
      failed: by.connection,
      lost: (since) => this.#on_lost(since),
    });
    addEventListener("offline", () => this.#interruption && (this.#interruption.was_offline = true));
    // Logging out in another tab logs out here, too.
    addEventListener("storage", ({ key, newValue }) => {
      if (key === `${NAMESPACE}key` && newValue === "null") this.#leave_page();
      // Another tab has logged in.
      else if (key === `${NAMESPACE}key` && !this.is_left && always.get("name", "")) location.reload();
    });
    // A page from the back-forward cache has missed that event, and another tab may have adopted its outbox.
    addEventListener("pageshow", ({ persisted }) => persisted && location.reload());
  }

  /** @returns {string} */
  get me() {
    return this.session.name;
  }

  /** @returns {Room | null} The open room. Another view may be shown in its place. */
  get room() {
    return this.by.open_room();
  }

  /** @returns {boolean} Whether the connected server has a quorum. */
  get is_live() {
    return this.link.is_up && this.has_quorum;
  }

  /** @returns {boolean} Whether the connection works, and nothing waits for a response on it. */
  get is_idle() {
    const is_waiting = this.#unanswered.size > 0 || this.outbox.waiting.length > 0;
    return this.is_live && this.is_ready && this.session.is_open && !is_waiting;
  }

  /**
   * Continues on another connection, without an interruption. The current one must be idle.
   * @param {WebSocket} socket Its server has accepted the user's key, has a quorum, and has the known history.
   * @param {Message<"welcome">} welcome
   */
  move(socket, welcome) {
    this.link.move(socket);
    this.#set_server(welcome);
    this.continuity.moved();
    this.#moving_session = this.session.state.id;
    this.session.begin();
    this.subscriptions.resume();
    this.typing.watch();
    WATCHED.forEach((list) => this.#refresh(list));
    this.by.connection();
  }

  /**
   * Removes the user's key and data from this browser, and reloads. Nothing is left for the next user.
   * @param {{key: string, name: string}} [next] The login of the next user.
   */
  forget_user(next) {
    for (const name of USER_DATA) always.set(name, null);
    for (const [name, value] of Object.entries(next ?? {})) always.set(name, value);
    Outbox.clear();
    this.#leave_page();
  }

  /** Discards the tab's state. */
  #leave_page() {
    this.is_left = true;
    here.clear();
    location.replace(BASE);
  }

  /**
   * @param {Probe} request
   * @returns {boolean} Whether the connected server can parse it.
   */
  supports(request) {
    const kind = request.type ?? Object.keys(request)[0];
    const change = request.monitor?.change;
    const has_new_change = typeof change === "object" && ("cron" in change || "senders" in change);
    const has_substring = request.words?.some((word) => CONTAINS.test(word));
    const { resolved, take } = (request.type === "add_destination" && request.destination) || {};
    // An older server would ignore these fields.
    const has_new_field = request.take?.for_ms || request.emergency || resolved || take;
    const about = request.type === "identity" && request.request;
    const has_new_kind = about && IDENTITY_LEVEL_10.has(typeof about === "string" ? about : Object.keys(about)[0]);
    if (has_new_field || has_new_kind || LEVEL_10.has(kind)) return this.#server_level >= 10;
    if (has_new_change || has_substring || LEVEL_9.has(kind)) return this.#server_level >= 9;
    return LEVEL_8.has(kind) ? this.#server_level >= 8 : !this.continuity.is_server_outdated || RELEASED.has(kind);
  }

  /**
   * Sends a query. Every failure is a response of the type `refused`.
   * @template {Query["type"]} T
   * @param {{type: T} & Query<T>} query
   * @returns {Promise<ResponseTo<T>>}
   */
  ask(query) {
    // The server sends a request's id only with a response of the matching type.
    return /** @type {Promise<ResponseTo<T>>} */ (this.#ask(/** @type {Query} */ (query)));
  }

  /**
   * @param {Query} query
   * @returns {Promise<ServerMessage | Refusal>}
   */
  async #ask(query) {
    if (!this.link.is_up) return refusal("no_server", "Can’t reach any server. Try again in a moment.");
    if (!this.supports(query)) return refusal("not_yet", "This is unavailable until all servers are upgraded.");
    const id = (this.#last_id += 1);
    const is_history = query.type === "messages" && typeof query.select === "object" && "history" in query.select;
    if (is_history || ["own_files", "alert_settings", "destinations"].includes(query.type)) this.#unsupported_id = id;
    this.link.send({ ...query, id });
    return new Promise((done) => this.#unanswered.set(id, done));
  }

  /**
   * Requests a change of an account.
   * @template {Change["type"]} T
   * @param {{type: T} & Change<T>} request
   * @returns {Promise<ResponseTo<T>>}
   */
  request_change(request) {
    return /** @type {Promise<ResponseTo<T>>} */ (this.#request_change(/** @type {Change} */ (request)));
  }

  /**
   * @param {Change} request
   * @returns {Promise<ResponseTo<Change["type"]>>}
   */
  async #request_change(request) {
    const no_quorum = refusal("busy", "No quorum: this needs a majority of the servers. Try again when they are back.");
    if (!this.has_quorum && (this.link.is_up || this.link.is_searching)) return no_quorum;
    const response = await this.ask({ once: parseInt(random(6), 16), ...request });
    return response.code === "busy" && !this.has_quorum ? no_quorum : response;
  }

  /**
   * Like `request_change`, but returns only the error message, if there is one.
   * @param {Change} request
   * @returns {Promise<string | undefined>}
   */
  async change(request) {
    const response = await this.#request_change(request);
    return response.type === "refused" ? response.text : undefined;
  }

  /**
   * @param {Item} item
   * @returns {boolean} Whether the user's account wrote it. Only the server knows whether it can still be edited.
   */
  is_author(item) {
    // A notice names the user who caused it.
    const is_notice = !item.session && this.rooms.get(item.room)?.is_account_notices;
    return this.account !== null && item.user === this.me && !is_notice;
  }

  /**
   * @param {Item} item
   * @param {Room} room
   * @returns {boolean}
   */
  may_delete(item, room) {
    // Only the server knows whose ping has opened a monitor's alert.
    const may_be_own = this.bots.includes(item.user) || (this.account !== null && item.user === MONITOR_USER);
    return !room.is_cluster_room && (this.is_author(item) || may_be_own || this.moderates(room));
  }

  /** @param {{user?: string}[]} keys The account's logins and tokens. */
  set_keys(keys) {
    this.bots = keys.flatMap(({ user }) => user ?? []);
    this.by.counts();
  }

  /** @returns {number[]} The sessions of this browser. A script with a token can post under the same name. */
  get own_sessions() {
    return [this.session.state.id, ...always.get("sessions", [])].filter(Boolean);
  }

  /**
   * @param {Room} room
   * @returns {boolean}
   */
  owns(room) {
    return (
      room.standing === "owner" || (this.is_administrator && room.privacy === "everybody" && !room.is_cluster_room)
    );
  }

  /**
   * @param {Room} room
   * @returns {boolean}
   */
  moderates(room) {
    return room.standing === "moderator" || this.owns(room);
  }

  /**
   * @param {number} id
   * @param {number} position
   */
  open_message(id, position) {
    const room = this.rooms.get(id);
    if (room) this.by.open(room, position);
  }

  /** Presents the user's key. The server responds with another welcome. */
  identify() {
    [this.#has_identified, this.is_ready] = [true, false];
    this.link.send({ type: "identify", key: this.session.key });
  }

  /** @param {import("./connection/continuity.js").Member[]} members */
  set_members(members) {
    this.link.roles = new Map(members.map(({ id, role }) => [id, role]));
    this.link.set_servers(members.flatMap(({ id, address }) => (address ? [{ id, address }] : [])));
    this.by.members();
  }

  /** Drops all that refers to a replaced history. A room id may mean another room now. */
  start_over() {
    always.set("sessions", null);
    this.by.history_changed();
    this.operations.return_to_drafts(
      this.session.sent,
      this.uploads.remove(() => true),
    );
    this.session.abandon();
    this.departures.reset();
    for (const part of [this.rooms, this.subscriptions, this.membership, this.lookup, this.unread, this.continuity]) {
      part.reset();
    }
    // A new connection has none of the old subscriptions.
    this.link.is_searching = true;
    this.link.next();
  }

  /** Continues what needs a session. */
  on_session_opened() {
    const { id } = this.session.state;
    always.set("sessions", [...new Set([id, ...always.get("sessions", [])])].slice(0, OWN_SESSIONS_MAX));
    this.uploads.on_session_opened();
    // The server may have been behind until now.
    if (this.is_ready) this.rooms.refresh();
    else this.#start_reading();
    if (id !== this.#moving_session) this.by.opened();
    this.#moving_session = 0;
  }

  /**
   * @param {string} code
   * @param {string} text
   */
  on_session_refused(code, text) {
    // The account's own name is refused only to a key that was revoked.
    const is_revoked = code === "login_needed" || (code === "name_owned" && this.account === this.me);
    const is_taken = code === "name_taken" || code === "name_owned";
    if (is_revoked && this.account) this.forget_user();
    else if (!is_taken) this.by.login_needed(text);
    else this.by.login_needed(`${this.me} is taken. Choose another name, or log in if this is your account.`);
  }

  /** @param {Refusal} refusal A refusal that no part handles by itself. */
  on_refused({ code, text }) {
    if (code === "history_changed") this.start_over();
    // The room has just been deleted, or an acknowledgment with the same code follows.
    else if (code !== "no_such_room" && code !== "not_yet") this.by.note(text);
  }

  /** @param {Exclusive<ServerMessage>} message */
  #hear(message) {
    const id = message.id === 0 && message.code === "malformed" ? this.#unsupported_id : (message.id ?? 0);
    const respond = this.#unanswered.get(id);
    if (this.session.hear(message)) this.by.sent();
    else if (this.continuity.hear(message) || this.uploads.hear(message)) return;
    // The id of an abort is the number of an operation, which a pending query may have too.
    else if (message.code === "aborted") this.by.note(`${message.text[0].toUpperCase()}${message.text.slice(1)}.`);
    else if (respond && this.#unanswered.delete(id)) respond(message);
    else this.#on_message(message);
  }

  /** @param {ServerMessage} message A message that no part has asked for. */
  #on_message(message) {
    const { type } = message;
    if (type === "welcome") this.#on_welcome(message);
    else if (type === "quorum") this.#set_quorum(message.available, message.leader);
    else if (type === "message_limit") this.text_bytes_max = message.text_bytes_max;
    else if (type === "item") {
      this.subscriptions.on_item(as_written(message));
      if (message.user === this.me) this.#show_warnings();
    } else if (type === "gap") this.subscriptions.on_gap(message);
    else if (type === "room" && message.room) this.rooms.on_invited(message.room);
    else if (type === "changed") this.#refresh(message.watched);
    else if (type === "typing") this.typing.on_signal(message);
    else if (type === "fatal") this.last_words = message.text;
    else if (type === "unreached") this.#warn(this.departures.on_unreached(message), message.room, message.users[0]);
    else if (type === "unmatched")
      this.#warn(`No one was notified by @${message.mentions.join(", @")}.`, message.room, message.mentions[0]);
    else if (type === "refused") this.on_refused(message);
  }

  /**
   * @param {string} text A warning about a message, which arrives before that message and belongs below it.
   * @param {number} room
   * @param {string} name A name that the warning is about.
   */
  #warn(text, room, name) {
    /** @type {{room: number | null, text?: string | null, seq?: number, reply_to?: number | null}[]} */
    const messages = this.outbox.waiting.flatMap(({ act }) => act.post ?? act.post_file ?? act.edit ?? []);
    const waiting = messages.filter((it) => it.room === room);
    const message = waiting.find((it) => it.text?.toLowerCase().includes(name.toLowerCase())) ?? waiting[0];
    const edited = this.rooms.get(room)?.timeline.get(message?.seq ?? 0);
    this.#warnings.push([
      text,
      { room, reply_to: edited?.thread_only ? edited.reply_to : (message?.reply_to ?? undefined) },
    ]);
    setTimeout(() => this.#show_warnings(), WARNING_DELAY_MS_MAX);
  }

  /** @returns {void} */
  #show_warnings() {
    for (const warning of this.#warnings.splice(0)) this.by.warn(...warning);
  }

  /** @param {Message<"welcome">} welcome */
  #set_server(welcome) {
    Object.assign(this, { auth: welcome.auth, last_words: "", has_connected: true });
    // Until then, the welcome has a placeholder.
    if (welcome.cluster) this.server = welcome.server;
    this.#server_level = welcome.supports ?? 0;
  }

  /** @param {Message<"welcome">} welcome */
  #on_welcome(welcome) {
    this.#set_server(welcome);
    this.text_bytes_max = welcome.text_bytes_max;
    this.#set_quorum(welcome.quorum, welcome.leader);
    this.by.connection();
    if (!this.me) {
      this.continuity.watch();
      this.by.login_needed("");
    } else if (!this.#has_identified) {
      this.identify();
    } else {
      const may_read = this.auth === "open" || welcome.servers.length > 0;
      this.continuity.watch();
      this.continuity.verify(() => may_read && !this.is_ready && this.#start_reading());
      this.outbox.begin();
    }
  }

  /** Continues all that is followed where it was. */
  #start_reading() {
    const interruption = this.#interruption;
    [this.is_ready, this.#interruption] = [true, null];
    this.subscriptions.resume();
    this.#refresh("alerts");
    this.#load_account();
    this.typing.watch();
    this.rooms.reload(this.by.ready(interruption));
    rebalance(this);
  }

  /**
   * Finds out whether the user has an account, and starts watching its inbox.
   * @returns {Promise<void>}
   */
  async #load_account() {
    const { code, name, administrator = false } = await this.ask({ type: "whoami" });
    if (code === "login_needed" && this.account) return this.forget_user();
    if (code === "busy" || code === "too_fast")
      setTimeout(() => this.is_ready && this.#load_account(), WHOAMI_RETRY_MS);
    if (!name) return;
    always.set("account", name);
    [this.account, this.is_administrator] = [name, administrator];
    this.#refresh("inbox");
    this.#refresh("unread");
    this.membership.refresh();
    this.profiles.refresh();
    this.departures.refresh();
    this.by.counts();
    this.by.account();
    const { keys } = await this.ask({ type: "keys" });
    if (keys) this.set_keys(keys);
  }

  /** @param {number} since When the server was last known to respond. */
  #on_lost(since) {
    // Leaving a server on purpose, or after it has said why, is no failure.
    if (!this.link.is_searching && !this.last_words) {
      this.#interruption ??= { server: this.server, since, was_offline: !navigator.onLine };
    }
    this.is_ready = this.#has_identified = false;
    this.#moving_session = 0;
    this.outbox.disconnected();
    this.continuity.disconnected();
    this.file_channel.disconnect();
    const unanswered = [...this.#unanswered.values()];
    this.#unanswered.clear();
    unanswered.forEach((respond) => respond(refusal("no_server", "Connection lost. Try again.")));
    this.#distrust();
    this.by.connection();
  }

  /**
   * @param {boolean} has_quorum
   * @param {string | null} leader
   */
  #set_quorum(has_quorum, leader) {
    this.has_leader = has_quorum && Boolean(leader);
    if (has_quorum === this.has_quorum) return;
    this.has_quorum = has_quorum;
    this.#distrust();
    if (this.is_ready) WATCHED.forEach((list) => this.#refresh(list));
    this.by.quorum(has_quorum);
  }

  /** Records that the lists may be outdated, and that read markers may not have been stored. */
  #distrust() {
    this.alerts.watcher.invalidate();
    this.inbox.watcher.invalidate();
    this.unread.list.invalidate();
    for (const room of this.rooms.values()) room.reading.forget_sent();
    this.by.counts();
  }

  /** @param {string} list */
  #refresh(list) {
    if (list === "alerts") this.alerts.watcher.refresh();
    if (list === "inbox" && this.account) this.inbox.watcher.refresh();
    if (list === "unread") this.unread.list.refresh();
  }

  /**
   * Draws attention to an alert whose take has ended.
   * @param {import("./alerts.js").Alert} alert
   * @param {boolean} has_new_message If so, an account's inbox notifies of that message.
   */
  #on_lapsed(alert, has_new_message) {
    const room = this.rooms.discover(alert);
    if (this.membership.has_left(room.id) || this.membership.is_muted(room)) return;
    const text = `${alert.assignee}’s take has ended`;
    this.by.note(`[${alert.room}] ${text}: ${subject(alert) || alert.text.split("\n", 1)[0]}`, true);
    if (this.account && has_new_message) return;
    this.by.notify(room, { ...alert, reason: "alert", alert: alert.first_seq, text: `${text}. ${alert.text}` });
  }

  /** Adds the rooms of new alerts. */
  #on_alerts() {
    if (this.alerts.watcher.status === "fresh") this.alerts.all.forEach((alert) => this.rooms.discover(alert));
    this.by.counts();
  }
}

/** @type {(code: Refusal["code"], text: string) => Refusal} */
const refusal = (code, text) => ({ type: "refused", code, text });
