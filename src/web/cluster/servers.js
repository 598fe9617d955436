// How the servers are, in one sentence: as the one that is spoken to sees the others.

import { dialog } from "../base/dialog.js";
import { make } from "../base/dom.js";
import { always } from "../base/store.js";
import { span } from "../base/time.js";
import { matters, message_of } from "../client/connection/session.js";
import { Failover } from "./failover.js";

/** How often it asks while somebody looks. */
const EVERY = 3000;
/** After this many timeouts, an attempt to connect has all the time that it can get. */
const SLOW_ATTEMPTS = 3;

/** @typedef {import("../client/chat.js").Chat} Chat @typedef {import("../client/protocol/responses.js").ServerActivity} Doing */

/** @typedef {import("../client/protocol/responses.js").QuorumJson} Quorum */
/** @typedef {import("../client/protocol/responses.js").Problem} Problem */

/** @typedef {{level: "urgent" | "attention", title: string, text: string}} Band */

export class Servers {
  /** @param {Chat} chat @param {() => void} on_change */
  constructor(chat, on_change) {
    this.on_change = on_change;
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
    const problems = status.problems ?? [];
    // Only an operator can raise a limit, and the warning can last for months.
    const hidden = problems.filter(({ code }) => code === "limit_near" && !this.chat.is_administrator);
    this.warnings = (status.warnings ?? []).filter((text) => !hidden.some(({ cause }) => cause === text));
    this.quorum = status.quorum;
    if (status.certificate_expires && status.certificate_expires !== always.get("certificate", 0)) always.set("certificate", status.certificate_expires);
    this.problems = problems.filter((problem) => !hidden.includes(problem));
    if (past.changes) this.doing = new Map(past.changes.map((change) => [change.server, change.does]));
    if (past.changes && this.chat.is_ready) this.failover.check(this.chat.link, this.chat.server, (id) => ["leads", "follows"].includes(this.doing.get(id) ?? ""));
    this.draw();
  }

  /** Describes the cluster and the connection: for the status line, for the sidebar, and as a band. @returns {{line: string, summary: string, band?: Band}} */
  state() {
    const { link, server, has_quorum } = this.chat;
    if (!link.is_up && !link.is_searching) return this.#disconnected();
    const [all, away, { voters }] = [link.servers.length, this.with("silent"), link];
    const connected = server ? `Connected to ${server}` : "Connected";
    const voters_away = away.filter((id) => voters.includes(id)).length;
    if (!has_quorum) {
      // The server describes the cluster only after a login.
      const online = this.doing.size && spare(voters.length, voters_away) < 0 ? `: ${voters.length - voters_away} of ${voters.length} ${voters.length < all ? "voters" : "servers"} online` : "";
      const text = `New messages and alerts can’t be saved.${this.#queued()}${warn(this.warnings)}`;
      return { line: connected, summary: "No quorum", band: { level: "urgent", title: `No quorum${online}`, text } };
    }
    const behind = this.with("catches_up");
    const causes = this.warnings.length ? this.warnings : this.problems.filter(is_fault).map(({ cause }) => cause);
    let more = warn(causes);
    if (away.length) more = ` ${list(away)} ${away.length === 1 ? "is" : "are"} offline; ${may_fail(this.quorum?.tolerated_failures ?? spare(voters.length, voters_away))}.${warn(this.warnings)}`;
    else if (behind.length && !this.warnings.length) more = ` ${list(behind)} ${behind.length === 1 ? "is" : "are"} back online and catching up.`;
    const { unreachable } = this.failover;
    const summary = !this.doing.size ? "" : unreachable.length ? `${all - away.length - unreachable.length} of ${all} reachable` : `${all - away.length} of ${all} online`;
    return { line: more ? `${connected}.${more}` : connected, summary, band: this.#failover_band() };
  }

  /** @returns {{line: string, summary: string, band?: Band}} */
  #disconnected() {
    const { link, server, last_words } = this.chat;
    const has_tried_all = link.tried > link.urls.length;
    const lost = (/** @type {string} */ title, /** @type {string} */ text) =>
      ({ line: "Not connected", summary: "Not connected", band: /** @type {Band} */ ({ level: "urgent", title, text: text + this.#queued() }) });
    if (!navigator.onLine && link.tried > 1) return lost("This device is offline", "You receive no messages or alerts.");
    if (has_tried_all && (last_words || link.diagnosis.problem)) return lost("Can’t connect", last_words || link.diagnosis.problem);
    // A browser does not tell a page why a connection has failed.
    const expires = always.get("certificate", 0);
    if (has_tried_all && expires && expires < Date.now() && location.protocol === "https:") {
      return lost("The certificate may have expired", `You receive no messages or alerts. The last one that this browser saw was valid until ${new Date(expires).toLocaleString()}. Ask your administrator to renew it.`);
    }
    // Attempts that time out get more time, so a slow network is no reason for alarm yet.
    if (has_tried_all && (link.tried > link.timeouts + 1 || link.timeouts > SLOW_ATTEMPTS)) {
      const remedy = this.failover.is_impossible ? "This browser can’t fail over, so the others may still be running." : "Check your network connection.";
      return lost("Can’t reach any server", `You receive no messages or alerts. ${remedy}`);
    }
    if (server && !has_tried_all) return { line: `No response from ${server}. Trying another server…`, summary: "" };
    return { line: link.timeouts ? `Still connecting. The network or the server is slow…${this.#queued()}` : "Connecting…", summary: "" };
  }

  /** Says what waits in this browser, as a sentence to append to another. */
  #queued() {
    const waiting = this.chat.outbox.waiting.filter((sent) => matters(sent) && !sent.is_quiet);
    const messages = waiting.filter(message_of).length;
    const files = this.chat.uploads.all.filter(({ state }) => state === "queued" || state === "sending").length;
    const counts = Object.entries({ message: messages, file: files, action: waiting.length - messages }).filter(([, count]) => count);
    const parts = counts.map(([noun, count]) => `${count} ${noun}${count === 1 ? "" : "s"}`);
    return parts.length ? ` ${list(parts)} ${waiting.length + files === 1 ? "is" : "are"} queued in this browser.` : "";
  }

  /** @returns {Band | undefined} */
  #failover_band() {
    const { unreachable, is_impossible, is_untrusted } = this.failover;
    const servers = new Intl.ListFormat("en-GB", { type: "disjunction" }).format(unreachable);
    const loss = is_impossible ? `If ${this.chat.server} fails, you lose the chat.` : "It has fewer servers to switch to.";
    if (unreachable.length) return { level: "attention", title: `This browser can’t fail over to ${servers}`, text: loss };
    if (is_untrusted) return { level: "attention", title: "This browser can’t reload the page during an outage", text: "It doesn’t trust the cluster’s certificate." };
  }

  /** Describes an interruption that has ended. The browser can't tell a failed server from a failed network. @param {import("../client/chat.js").Interruption} interruption */
  describe({ server: lost, since, was_offline }) {
    const { server } = this.chat;
    const pause = `No server responded for ${span(Date.now() - since)}.`;
    if (was_offline) return `This device was offline, and is now connected to ${server}. ${pause}`;
    return `The connection to ${lost} was lost${lost === server ? ", and is restored" : `, so you were switched to ${server}`}. ${pause}`;
  }

  /** @param {Doing} doing */
  with(doing) {
    const { roles } = this.chat.link;
    return [...this.doing].filter(([server, does]) => does === doing && (!roles.size || roles.has(server))).map(([server]) => server);
  }

  dots() {
    const { link } = this.chat;
    const is_lost = (/** @type {string} */ id) => link.voters.includes(id) && this.quorum?.counting.includes(id) === false;
    const kind = (/** @type {string} */ id) => (this.doing.get(id) === "silent" || is_lost(id) || this.failover.unreachable.includes(id) || (!link.is_up && !link.is_searching) ? "dot away" : "dot");
    return link.servers.map(({ id }) => make("span", { class: kind(id), "aria-hidden": "true" }));
  }

  draw() {
    this.on_change();
    this.explain();
  }

  /** Shows why the page has never connected, because it is empty then. */
  explain() {
    const { link, has_connected } = this.chat;
    const problem = has_connected || link.tried <= link.urls.length ? "" : link.diagnosis.problem;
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
