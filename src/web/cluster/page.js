// The cluster at a glance: who leads, what each server does, what happened, and handing over the lead.

import { at, button, is_busy, make, shape } from "../base/dom.js";
import { exactly } from "../base/time.js";
import { homes_section } from "./homes.js";
import { Members } from "./members.js";
import { merge_problems, problems_section } from "./problems.js";
import { round_trips_section } from "./round_trips.js";
import { is_fault, list, spare, warn } from "./servers.js";
import { TIME, tracks } from "./tracks.js";
import { Watch } from "./watch.js";

/** @typedef {import("../client/chat.js").Chat} Chat */
/** @typedef {import("./watch.js").Said} Said */
/** @typedef {"messages_a_minute" | "write_us"} Metric */

const number = new Intl.NumberFormat("en-GB", { maximumFractionDigits: 0 });
const failures = (/** @type {number} */ count) => `${count} server ${count === 1 ? "failure" : "failures"}`;
/** A write that takes longer is told of, and so is a disk with less than this part free. */
const SLOW_US = 100_000;
const FULL = 0.1;

const FAULT_SHOWN_MS = 10_000;

export class Cluster {
  /** @param {Chat} chat */
  constructor(chat) {
    this.chat = chat;
    // What can be chosen stays while the rest is drawn anew.
    this.heading = make("div", {});
    this.hands = make("div", { class: "hand-over" });
    this.state = make("div", {});
    this.members = new Members(chat);
    this.details = make("div", {});
    this.body = make("div", {}, this.state, this.members.element, this.details);
    at("cluster").append(make("div", { class: "top" }, this.heading, this.hands), this.body);
    this.offered = "";
    this.is_due = false;
    /** @type {Watch | null} */
    this.watch = null;
    this.fault = "";
    this.wanted = "";
  }

  open() {
    this.close();
    this.watch = new Watch(this.chat.link.servers, this.chat.session.key, () => this.later());
    this.watch.ask();
  }

  close() {
    this.watch?.end();
    this.watch = null;
  }

  /** Several servers answer at once. */
  later() {
    if (this.is_due) return;
    this.is_due = true;
    setTimeout(() => {
      this.is_due = false;
      // What is pressed or selected stays.
      if (is_busy() || (getSelection()?.isCollapsed === false && this.body.contains(getSelection()?.anchorNode ?? null))) return;
      if (this.watch) this.draw();
    }, 100);
  }

  /** What the servers say, and what it comes to. */
  look() {
    const watch = /** @type {Watch} */ (this.watch);
    const servers = watch.servers.map(({ id }) => id);
    const here = servers.filter((id) => watch.now(id));
    const said = here.flatMap((id) => watch.now(id) ?? []);
    // Whoever serves its clients belongs to the majority. Of these, the one that has lived longest remembers most.
    said.sort((one, other) => Number(other.status.serves) - Number(one.status.serves) || one.past.since_ms - other.past.since_ms);
    const past = said[0]?.past;
    const doing = new Map((past?.changes ?? []).map((change) => [change.server, change.does]));
    const leader = said.find((one) => one.status.role === "leader" && one.status.serves)?.status.server ?? null;
    const away = servers.filter((id) => !here.includes(id) && doing.get(id) !== "leads" && doing.get(id) !== "follows");
    const behind = servers.filter((id) => doing.get(id) === "catches_up");
    return { watch, servers, said, past, leader, away, behind };
  }

  draw() {
    const { watch, servers, said, past, leader, away, behind } = this.look();
    this.offer(watch, leader);
    this.members.refresh();
    if (!past) {
      this.heading.replaceChildren(make("h1", {}, "Can’t reach any server"), make("p", { class: "why" }, "Check your network connection. Retrying…"));
      this.members.element.hidden = true;
      return [this.state, this.details].forEach((part) => part.replaceChildren());
    }
    const warnings = [...new Set(said.flatMap((one) => one.status.warnings ?? []))];
    const problems = merge_problems(said.map((one) => one.status));
    const [title, why] = verdict(servers, this.chat.link.voters, leader ?? (past.changes.findLast((one) => one.does === "leads")?.server ?? ""), away, warnings.length ? [] : behind, said.some((one) => one.status.serves), warnings.length > 0 || problems.some(is_fault), said[0].status.quorum);
    const commit = Math.max(...said.map((one) => one.status.commit));
    const sum = (/** @type {(one: Said) => number} */ of) => said.reduce((all, one) => all + of(one), 0);
    const figures = [
      ["Term", number.format(Math.max(...said.map((one) => one.status.term)))], ["Committed entries", number.format(commit)],
      ["Users", number.format(sum((one) => one.past.people))], ["Messages per second", rate(sum((one) => last(one).messages_a_minute))],
    ];
    this.heading.replaceChildren(make("h1", {}, title), make("p", { class: "why" }, why + warn(warnings.filter((text) => !problems.some(({ cause }) => cause === text)))));
    this.state.replaceChildren(
      make("dl", { class: "figures" }, ...figures.map(([name, figure]) => make("div", {}, make("dt", {}, name), make("dd", {}, figure)))),
      ...problems_section(problems),
      make("h2", {}, "Leadership in the last 15 minutes"), tracks(past, servers, this.chat.server, this.chat.link.roles),
      make("h2", {}, "Servers"), table(watch, servers, commit, this.chat.link.roles),
    );
    this.details.replaceChildren(
      ...round_trips_section(servers, said.map((one) => one.status)),
      ...homes_section(said.map((one) => one.status)),
      make("h2", {}, "Events"),
      make("ol", { class: "events" }, ...past.events.toReversed().map((event) =>
        make("li", {}, make("time", {}, exactly(event.at_ms)), make("b", {}, event.server), make("span", {}, event.text)))),
    );
  }

  /** The choice of those that could take over. Nothing is asked back, as nobody notices. @param {Watch} watch @param {string | null} leader */
  offer(watch, leader) {
    const may_transfer = this.chat.auth === "open" || this.chat.is_administrator;
    const past = may_transfer && leader ? watch.now(leader)?.past : undefined;
    const offered = JSON.stringify([leader, past?.heirs, this.fault]);
    if (offered === this.offered) return;
    this.offered = offered;
    if (!past?.heirs.length) return this.hands.replaceChildren();
    if (!past.heirs.includes(this.wanted)) this.wanted = past.heirs.at(-1) ?? "";
    const select = make("select", { id: "heir", onchange: (/** @type {{target: HTMLSelectElement}} */ event) => (this.wanted = event.target.value) },
      ...past.heirs.map((id) => make("option", { selected: id === this.wanted }, id)));
    const hand = async () => {
      this.fault = await watch.hand_over(/** @type {string} */ (leader), this.wanted);
      setTimeout(() => (this.fault = ""), FAULT_SHOWN_MS);
      this.draw();
    };
    const note = this.fault || (past.goes_back ? "After a minute, leadership returns to the server with the highest ring position." : "");
    this.hands.replaceChildren(make("label", { for: "heir" }, "Transfer leadership to"), select, button("Transfer", hand, { id: "hand" }),
      make("p", { class: this.fault ? "small fault" : "small", role: "status" }, note));
  }
}

/** The heading, and what may still fail. @param {string[]} servers @param {string[]} voters @param {string} leader @param {string[]} away @param {string[]} behind @param {boolean} serves @param {boolean} has_warnings @param {import("./servers.js").Quorum} [quorum] */
function verdict(servers, voters, leader, away, behind, serves, has_warnings, quorum) {
  if (!serves) return ["No quorum", "New messages can’t be saved until a majority of servers is online and can store them. Acknowledged messages are safe."];
  const all = servers.length;
  const left = quorum?.tolerated_failures ?? Math.max(0, spare(voters.length, voters.filter((id) => away.includes(id) || behind.includes(id)).length));
  const may = `The cluster can tolerate ${left ? failures(left) : "no further failures"}`;
  const stored = "Messages are being saved normally.";
  if (away.length) return [`${leader} is the leader, ${list(away)} ${away.length === 1 ? "is" : "are"} offline`, `${stored} ${may} until ${away.length === 1 ? `${away[0]} is` : "they are"} back.`];
  if (behind.length) return [`${leader} is the leader, ${list(behind)} ${behind.length === 1 ? "is" : "are"} catching up`, `${stored} ${may} now, and ${spare(voters.length, 0)} once all servers have caught up.`];
  if (has_warnings) return [`Degraded. ${leader} is the leader`, `${stored} ${may}.`];
  if (voters.length < all) return [`Healthy. ${leader} is the leader`, `All ${all} servers are online, and ${voters.length} of them ${voters.length === 1 ? "votes" : "vote"}. The cluster can tolerate ${left ? failures(left) : "no failure"} among the voters.`];
  if (all === 1) return [`Healthy. ${leader} is the leader`, "This is the only server, so messages can’t be saved while it is offline."];
  return [`Healthy. ${leader} is the leader`, `All ${all} servers are online. The cluster can tolerate ${failures(left)}.`];
}

/** @param {Said} said */
const last = (said) => said.past.samples.at(-1) ?? { messages_a_minute: 0, write_us: 0 };

/** @param {number} a_minute */
const rate = (a_minute) => (a_minute > 0 && a_minute < 60 ? "less than 1" : number.format(a_minute / 60));

/** @param {Watch} watch @param {string[]} servers @param {number} commit @param {Map<string, string>} roles */
function table(watch, servers, commit, roles) {
  const known = servers.flatMap((id) => watch.said.get(id)?.past ?? []);
  const most = (/** @type {Metric} */ what) => Math.max(1, ...known.flatMap((past) => past.samples.map((sample) => sample[what])));
  const [most_messages, most_write] = [most("messages_a_minute"), most("write_us")];
  const rows = servers.map((id) => {
    const [now, before] = [watch.now(id), watch.said.get(id)];
    const status = before?.status;
    const behind = status ? Math.max(0, commit - status.last) : 0;
    const { messages_a_minute, write_us } = now ? last(now) : { messages_a_minute: 0, write_us: 0 };
    const [free, all] = now?.past.disk ?? [0, 0];
    const is_full = status?.problems?.some(({ code, servers }) => code === "disk_full" && servers.includes(id));
    const is_known = all > 0 && all < Number.MAX_SAFE_INTEGER;
    const cells = /** @type {[string, (import("../base/dom.js").Part)[]][]} */ ([
      ["Last log index", status ? [number.format(status.last), behind > 0 && make("span", { class: "small" }, ` ${number.format(behind)} behind`)] : ["–"]],
      ["Users", [now ? number.format(now.past.people) : "–"]],
      ["Messages per second", [make("span", { class: "figure" }, now ? rate(messages_a_minute) : "–"), before?.past && spark(before.at, before.past, "messages_a_minute", most_messages)]],
      ["Disk latency", [make("span", { class: write_us > SLOW_US ? "figure burns" : "figure" }, now && write_us ? `${(write_us / 1000).toFixed(1)} ms${write_us > SLOW_US ? ", slow" : ""}` : "–"),
        before?.past && spark(before.at, before.past, "write_us", most_write)]],
      ["Free disk space", is_known ? [make("span", { class: free < FULL * all ? "figure burns" : "figure" }, `${bytes(free)}${is_full ? ", full" : free < FULL * all ? ", nearly full" : ""}`), bar(1 - free / all)] : ["–"]],
    ]);
    const role = roles.get(id) ?? "voter";
    return make("tr", { class: now ? null : "gone" }, make("th", { scope: "row" }, id, role !== "voter" && make("span", { class: "small" }, ` ${role}`)),
      ...cells.map(([name, inside]) => make("td", { "data-name": name }, make("div", {}, ...inside))));
  });
  const heads = ["Server", "Last log index", "Users", "Messages per second", "Disk latency", "Free disk space"];
  return make("table", {}, make("thead", {}, make("tr", {}, ...heads.map((name) => make("th", { scope: "col" }, name)))), make("tbody", {}, ...rows));
}

/** A small picture of the last minutes, with a dot where it ends. @param {number} at @param {Said["past"]} past @param {Metric} what @param {number} most */
function spark(at, past, what, most) {
  const end = past.now_ms + Date.now() - at;
  const points = past.samples.map((sample) => [
    Math.max(0, 94 - ((end - sample.at_ms) / TIME) * 94), 22 - (sample[what] / most) * 19,
  ]);
  const path = points.map((/** @type {number[]} */ [x, y]) => `${x.toFixed(1)},${y.toFixed(1)}`).join(" ");
  const [x, y] = points.at(-1) ?? [94, 22];
  return shape("svg", { class: "spark", viewBox: "0 0 96 24", "aria-hidden": "true" }, shape("line", { class: "mark-line", x1: 0, y1: 23.5, x2: 96, y2: 23.5 }),
    shape("polyline", { points: path }), shape("circle", { cx: x, cy: y, r: 2 }));
}

/** @param {number} part */
const bar = (part) => shape("svg", { class: "bar", viewBox: "0 0 64 8", "aria-hidden": "true" }, shape("rect", { class: "track", width: 64, height: 8 }), shape("rect", { width: 64 * part, height: 8 }));

/** @param {number} count */
function bytes(count) {
  const step = count >= 1e12 ? 1e12 : 1e9;
  return `${(count / step).toFixed(count / step < 10 ? 1 : 0)} ${step === 1e12 ? "TB" : "GB"}`;
}
