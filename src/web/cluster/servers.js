// How the servers are, in one sentence: as the one that is spoken to sees the others.

import { dialog } from "../base/dialog.js";
import { at, make } from "../base/dom.js";
import { span } from "../base/time.js";
import { message_of } from "../talk/session.js";
import { Failover } from "./failover.js";

/** How often it asks while somebody looks. */
const EVERY = 3000;
/** After this many timeouts, an attempt to connect has all the time that it can get. */
const SLOW_ATTEMPTS = 3;

/** @typedef {import("../talk/chat.js").Chat} Chat @typedef {"leads" | "follows" | "catches_up" | "silent"} Doing */

/** @typedef {{voters: number, needed: number, counting: string[], tolerated_failures: number}} Quorum */
/** @typedef {{code: string, severity: "note" | "warning" | "critical", servers: string[], cause: string, remedy: string}} Problem */

export class Servers {
  /** @param {Chat} chat */
  constructor(chat) {
    this.chat = chat;
    this.failover = new Failover();
    /** @type {Map<string, Doing>} */
    this.doing = new Map();
    /** The causes of the problems, except those of servers that restart or catch up. @type {string[]} */
    this.warnings = [];
    /** Undefined if the server is too old to report it. @type {Quorum | undefined} */
    this.quorum = undefined;
    /** @type {Problem[]} */
    this.problems = [];
    /** The problem that was last shown in a dialog, and that dialog's paragraph. */
    this.explained = "";
    this.explanation = make("p", { role: "alert" });
    setInterval(() => document.visibilityState === "visible" && this.look(), EVERY);
  }

  async look() {
    if (!this.chat.link.is_up) return;
    // Only what they do now: of what was before, nothing.
    const [past, status] = await Promise.all([this.chat.ask({ type: "past", since: Number.MAX_SAFE_INTEGER }), this.chat.ask({ type: "status" })]);
    /** @type {Problem[]} */
    const problems = status.problems ?? [];
    // Only an operator can raise a limit, and the warning can last for months.
    const hidden = problems.filter(({ code }) => code === "limit_near" && !this.chat.is_administrator);
    this.warnings = (status.warnings ?? []).filter((/** @type {string} */ text) => !hidden.some(({ cause }) => cause === text));
    this.quorum = status.quorum;
    this.problems = problems.filter((problem) => !hidden.includes(problem));
    if (past.changes) this.doing = new Map(past.changes.map((/** @type {any} */ change) => [change.server, change.does]));
    if (past.changes && this.chat.is_ready) this.failover.check(this.chat.link, (id) => ["leads", "follows"].includes(this.doing.get(id) ?? ""));
    this.draw();
  }

  /** The sentence, and whether it burns. @returns {[string, boolean]} */
  sentence() {
    const [text, is_urgent] = this.#state();
    const { warning, is_impossible } = this.failover;
    if (!warning) return [text, is_urgent];
    return [`${text} ${warning}`, is_urgent || is_impossible];
  }

  /** Describes the cluster and the connection to it. @returns {[string, boolean]} */
  #state() {
    const { link, server, has_quorum, outbox, last_words } = this.chat;
    const all = link.servers.length;
    const away = this.with("silent");
    const waiting = outbox.waiting.filter(message_of).length;
    const wait = waiting ? ` ${waiting} ${waiting === 1 ? "message" : "messages"} queued.` : "";
    if (!link.is_up && !link.is_searching) {
      const has_tried_all = link.tried > link.urls.length;
      if (!navigator.onLine && link.tried > 1) return [`This device is offline.${wait}`, true];
      if (has_tried_all && (last_words || link.diagnosis.problem)) return [last_words || link.diagnosis.problem + wait, true];
      // Attempts that time out get more time, so a slow network is no reason for alarm yet.
      if (has_tried_all && (link.tried > link.timeouts + 1 || link.timeouts > SLOW_ATTEMPTS)) return [`Can’t reach any server.${this.failover.is_impossible ? "" : " Check your network connection."}${wait}`, true];
      if (server && !has_tried_all) return [`No response from ${server}. Trying another server…`, false];
      return [link.timeouts ? `Still connecting. The network or the server is slow…${wait}` : "Connecting…", false];
    }
    // The server describes the cluster only after a login.
    if (!all) return has_quorum ? ["Connected.", false] : ["No quorum.", true];
    const { voters } = link;
    const voters_away = away.filter((id) => voters.includes(id)).length;
    if (!has_quorum) return [`No quorum: ${voters.length - voters_away} of ${voters.length} ${voters.length < all ? "voters" : "servers"} online.${warn(this.warnings)}${wait}`, true];
    if (away.length) return [`Connected to ${server}. ${list(away)} ${away.length === 1 ? "is" : "are"} offline; ${may_fail(this.quorum?.tolerated_failures ?? spare(voters.length, voters_away))}.${warn(this.warnings)}`, false];
    if (!this.doing.size) return [`Connected to ${server}.`, false];
    const behind = this.with("catches_up");
    if (behind.length && !this.warnings.length) return [`Connected to ${server}. ${list(behind)} ${behind.length === 1 ? "is" : "are"} back online and catching up.`, false];
    const causes = this.warnings.length ? this.warnings : this.problems.filter(is_fault).map(({ cause }) => cause);
    if (causes.length) return [`Connected to ${server}.${warn(causes)}`, false];
    if (this.failover.warning) return [`Connected to ${server}.`, false];
    return [`Connected to ${server}. ${all === 1 ? "It is the only server." : `All ${all} servers are healthy.`}`, false];
  }

  /** Describes an interruption that has ended. The browser can't tell a failed server from a failed network. @param {import("../talk/chat.js").Interruption} interruption */
  describe({ server: lost, since, was_offline }) {
    const { server } = this.chat;
    const pause = `No server responded for ${span(Date.now() - since)}.`;
    if (was_offline) return `This device was offline, and is now connected to ${server}. ${pause}`;
    return `The connection to ${lost} was lost${lost === server ? ", and is restored" : `, so you were switched to ${server}`}. ${pause}`;
  }

  /** Describes the quorum after it has changed. */
  describe_quorum() {
    const { has_quorum, server } = this.chat;
    if (has_quorum) return "Quorum restored. Sending any queued messages.";
    const unreachable = list(this.with("silent"));
    return `${server || "The server"} ${unreachable ? `can’t reach ${unreachable}` : "has no quorum, or can’t write to its disk"}. Messages can’t be saved without a quorum, so yours will be queued until it is restored.`;
  }

  /** @param {Doing} doing */
  with(doing) {
    const { roles } = this.chat.link;
    return [...this.doing].filter(([server, does]) => does === doing && (!roles.size || roles.has(server))).map(([server]) => server);
  }

  dots() {
    const { link, server } = this.chat;
    const is_lost = (/** @type {string} */ id) => link.voters.includes(id) && this.quorum?.counting.includes(id) === false;
    const kind = (/** @type {string} */ id) => (this.doing.get(id) === "silent" || is_lost(id) || (!link.is_up && !link.is_searching) ? "dot away" : id === server && link.is_up ? "dot yours" : "dot");
    return link.servers.map(({ id }) => make("span", { class: kind(id), "aria-hidden": "true" }));
  }

  draw() {
    const [text, burns] = this.sentence();
    at("dots").replaceChildren(...this.dots());
    const quiet = at("quiet");
    quiet.classList.toggle("burns", burns);
    at("quiet-dots").replaceChildren(...this.dots());
    // What hasn't changed isn't said again.
    if (at("sentence").textContent !== text) at("sentence").textContent = text;
    this.explain();
  }

  /** Shows why the page has never connected, because it is empty then. */
  explain() {
    const { link, server } = this.chat;
    const problem = server || link.tried <= link.urls.length ? "" : link.diagnosis.problem;
    if (problem === this.explained) return;
    this.explained = this.explanation.textContent = problem;
    if (problem) dialog("Can’t connect", this.explanation);
    else this.explanation.closest("dialog")?.close();
  }
}

/** @param {Problem} problem */
export const is_fault = ({ severity }) => severity !== "note";

/** How many voters there are beside a majority. @param {number} all @param {number} away */
export const spare = (all, away) => all - away - (Math.floor(all / 2) + 1);

/** @param {number} count */
const may_fail = (count) => (count <= 0 ? "no further failures can be tolerated" : count === 1 ? "1 more failure can be tolerated" : `${count} more failures can be tolerated`);

/** Formats the servers' warnings as a sentence to append to another. @param {string[]} warnings */
export const warn = (warnings) => (warnings.length ? ` Warning: ${warnings.join("; ")}.` : "");

/** @param {string[]} names */
export const list = (names) => new Intl.ListFormat("en-GB").format(names);
