// Follows the cluster's identity and members, and notices that its history has been replaced, for example by a restore.

import { always, here } from "../base/store.js";

/** The number of rooms whose last event is remembered. The next one is checked only if the previous room is gone. */
const MARKS_MAX = 8;
const RETRY_MS = 250;

/** @typedef {{room: number, position: number, lamport: number, time: number}} Mark */
/** @typedef {{id: string, address: string | null, role: string}} Member */

export class Continuity {
  /** What this tab knew before a reload, or else what the last tab knew. @type {{id: string, marks: Mark[]}} */
  #known = here.get("history", null) ?? always.get("history", { id: "", marks: [] });
  /** The version of the newest list of members. */
  #version = 0;
  /** @type {Member[]} */
  #members = [];
  /** What the connected server has said. @type {"asked" | "empty" | "same" | "other" | "unsupported"} */
  #server = "asked";
  /** Counts the connections, so that a verification does not outlive its own. */
  #connection = 0;
  #is_verified = false;
  /** The end of the log at the connected server. It covers rooms that the tab knows but has no events of. @type {Mark | null} */
  #log_mark = null;
  #chat;

  /** @param {import("./chat.js").Chat} chat */
  constructor(chat) {
    this.#chat = chat;
    addEventListener("pagehide", () => this.#save());
  }

  /** @returns {boolean} Whether the connected server runs an older release. */
  get is_server_outdated() {
    return this.#server === "unsupported";
  }

  /** Asks the server for the cluster's id and members. */
  watch() {
    this.#server = "asked";
    this.#chat.link.send({ type: "watch_cluster" });
  }

  /** Ends the verification for the connection that was lost. */
  disconnected() {
    this.#connection += 1;
    this.#log_mark = null;
    this.#is_verified = false;
  }

  /**
   * Handles the response to `watch`. Returns whether the message was one.
   * @param {any} message
   * @returns {boolean}
   */
  hear({ type, id, code, cluster_id, version, servers, mark }) {
    if (type === "refused" && id === 0 && code === "malformed" && this.#server === "asked") {
      this.#server = "unsupported";
      return true;
    }
    if (type !== "cluster") return false;
    this.#log_mark = mark;
    this.#known.id ||= cluster_id ?? "";
    this.#server = cluster_id === this.#known.id ? "same" : cluster_id ? "other" : "empty";
    if (servers.length && (version >= this.#version || this.#server === "other")) {
      [this.#version, this.#members] = [version, servers];
    }
    // This also corrects the list in the welcome of a server that lags behind.
    if (this.#members.length) this.#chat.set_members(this.#members);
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
   * Waits until the server has confirmed the history that this tab knows. Starts over if it has another.
   * @returns {Promise<boolean>} False if the history has changed or the connection was lost.
   */
  async verify() {
    const connection = this.#connection;
    const marks = [...this.#known.marks];
    let result = this.#is_verified ? "intact" : "";
    while (result !== "intact" && result !== "changed") {
      result = await this.#check(marks[0]);
      if (result === "unknown") marks.shift();
      if (!result) await new Promise((done) => setTimeout(done, RETRY_MS));
      if (connection !== this.#connection) return false;
    }
    this.#is_verified = result === "intact";
    if (this.#log_mark) this.observe(this.#log_mark);
    if (this.#is_verified) this.#save();
    else this.#chat.start_over();
    return this.#is_verified;
  }

  /** Forgets the previous history. */
  reset() {
    [this.#known, this.#version] = [{ id: "", marks: [] }, 0];
    this.#save();
  }

  /**
   * @param {Mark | undefined} mark
   * @returns {Promise<string>} The result of `check_history`, or an empty string if the server cannot decide yet.
   */
  async #check(mark) {
    if (this.#server === "asked" || this.#server === "empty") return "";
    if (this.#server === "other") return "changed";
    if (this.#server === "unsupported" || !mark) return "intact";
    return (await this.#chat.ask({ type: "check_history", ...mark })).result ?? "";
  }

  /** Stores what is known, for a reload and for new tabs. */
  #save() {
    if (this.#chat.is_left) return;
    here.set("history", this.#known);
    always.set("history", this.#known);
  }
}
