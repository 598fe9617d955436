// Follows the cluster's identity and members, and notices that its history has been replaced, for example by a restore.

import { LIMITS } from "../../base/definitions.js";
import { always, here } from "../../base/store.js";

/** @import { Exclusive, ServerMessage } from "../protocol.js" */

/** The number of rooms whose last event is remembered. The next one is checked only if the previous room is gone. */
const MARKS_MAX = LIMITS.CLIENT_HISTORY_MARKS_MAX;
const RETRY_MS = 250;

/** @typedef {import("../protocol/responses.js").MarkJson} Mark */
/** @typedef {import("../protocol/responses.js").MemberServerJson} Member */
/** @typedef {{id: string, marks: Mark[]}} History */

export class Continuity {
  /** Whether the connected server has the known history. False if the connection was lost first. */
  verified = Promise.resolve(false);
  /** What this tab knew before a reload, or else what the last tab knew. @type {History} */
  #known = here.get("history", null) ?? always.get("history", { id: "", marks: [] });
  /** The version of the newest list of members. */
  #version = 0;
  /** @type {Member[]} */
  #members = [];
  /** What the connected server has said. @type {"asked" | "answered" | "unsupported"} */
  #server = "asked";
  /** The id of its cluster. It is empty while the server has no data. */
  #cluster_id = "";
  /** Called when the server has answered, or the connection is lost. @type {(value: void) => void} */
  #on_answer = () => {};
  /** Counts the connections, so that a verification does not outlive its own. */
  #connection = 0;
  #is_verified = false;
  /** The end of the log at the connected server. It covers rooms that the tab knows but has no events of. @type {Mark | null} */
  #log_mark = null;
  #chat;

  /** @param {import("../chat.js").Chat} chat */
  constructor(chat) {
    this.#chat = chat;
    addEventListener("pagehide", () => this.#save());
  }

  /** @returns {boolean} Whether the connected server runs an older release. */
  get is_server_outdated() {
    return this.#server === "unsupported";
  }

  /** @returns {boolean} Whether the connected server is left over from the cluster that the known one has replaced. */
  get #is_survivor() {
    const id = this.#cluster_id;
    return !this.#chat.has_leader && id !== this.#known.id && id === always.get("replaced_cluster", null);
  }

  /** @returns {History} */
  get known() {
    return this.#known;
  }

  /** Asks the server for the cluster's id and members. */
  watch() {
    this.disconnected();
    this.#server = "asked";
    this.#chat.link.send({ type: "watch_cluster" });
  }

  /** Asks for the members on a new connection whose history is already verified. */
  moved() {
    this.#chat.link.send({ type: "watch_cluster" });
  }

  /** Ends the verification for the connection that was lost. */
  disconnected() {
    this.#connection += 1;
    this.#log_mark = null;
    this.#is_verified = false;
    this.verified = Promise.resolve(false);
    this.#on_answer();
  }

  /**
   * Handles the response to `watch`. Returns whether the message was one.
   * @param {Exclusive<ServerMessage>} message
   * @returns {boolean}
   */
  hear({ type, id, code, cluster_id, version, servers, mark }) {
    if (type === "refused" && id === 0 && code === "malformed" && this.#server === "asked") {
      this.#server = "unsupported";
      this.#on_answer();
      return true;
    }
    if (type !== "cluster") return false;
    this.#log_mark = mark;
    [this.#server, this.#cluster_id] = ["answered", cluster_id ?? ""];
    if (!this.#is_survivor) this.#known.id ||= this.#cluster_id;
    this.#on_answer();
    if (servers.length && !this.#is_survivor && (version >= this.#version || cluster_id !== this.#known.id)) {
      [this.#version, this.#members] = [version, servers];
    }
    // This also corrects the list in the welcome of a server that lags behind.
    if (this.#members.length) this.#chat.set_members(this.#members);
    if (servers.length && !this.#is_survivor) this.#chat.link.on_cluster_id(cluster_id !== this.#known.id);
    return true;
  }

  /** @param {Omit<Mark, "lamport"> & {lamport?: number}} event */
  observe({ room, position, lamport = 0, time }) {
    const { marks } = this.#known;
    const is_older = marks.some((mark) => mark.room === room && mark.lamport >= lamport);
    if (!this.#is_verified || is_older) return;
    this.#known.marks = [{ room, position, lamport, time }, ...marks.filter((mark) => mark.room !== room)]
      .sort((a, b) => b.lamport - a.lamport)
      .slice(0, MARKS_MAX);
  }

  /**
   * Has the server confirm the history that this tab knows, after `watch`. Starts over if it has another.
   * @param {() => void} on_readable Called once it has, or if it cannot decide without a quorum.
   */
  verify(on_readable) {
    const connection = this.#connection;
    this.verified = new Promise((done) => (this.#on_answer = done)).then(async () => {
      const result = connection === this.#connection && (await this.compare(this.#known, on_readable));
      if (result === "changed") this.#chat.start_over();
      if (result !== "intact") return false;
      this.#is_verified = true;
      if (this.#log_mark) this.observe(this.#log_mark);
      this.#save();
      on_readable();
      return true;
    });
  }

  /**
   * Waits until the connected server has decided whether a history is part of its own.
   * @param {History} history
   * @param {() => void} [on_no_quorum]
   * @returns {Promise<"intact" | "changed" | "disconnected">}
   */
  async compare({ id, marks: [...marks] }, on_no_quorum) {
    const connection = this.#connection;
    while (connection === this.#connection) {
      const result = await this.#check(id, marks[0]);
      if (connection !== this.#connection) break;
      if (result === "intact" || result === "changed") return result;
      if (result === "unknown") marks.shift();
      if (result) continue;
      if (!this.#chat.has_quorum && !this.#is_survivor) on_no_quorum?.();
      await new Promise((done) => setTimeout(done, RETRY_MS));
    }
    return "disconnected";
  }

  /** Forgets the previous history. */
  reset() {
    if (this.#known.id && this.#known.id !== this.#cluster_id) always.set("replaced_cluster", this.#known.id);
    [this.#known, this.#version] = [{ id: "", marks: [] }, 0];
    this.#save();
  }

  /**
   * @param {string} id
   * @param {Mark | undefined} mark
   * @returns {Promise<string>} The result of `check_history`, or an empty string if the server cannot decide yet.
   */
  async #check(id, mark) {
    if (this.#server === "unsupported") return "intact";
    if (this.#server === "asked" || !this.#cluster_id || this.#is_survivor) return "";
    if (id && id !== this.#cluster_id) return "changed";
    if (!mark) return "intact";
    return (await this.#chat.ask({ type: "check_history", ...mark })).result ?? "";
  }

  /** Stores what is known, for a reload and for new tabs. */
  #save() {
    if (this.#chat.is_left) return;
    here.set("history", this.#known);
    always.set("history", this.#known);
  }
}
