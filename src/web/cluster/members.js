// Lets administrators promote and remove the cluster's members, and shows the commands that add or replace one.

import { entry } from "../admin/parts.js";
import { dialog, form, labeled, select } from "../base/dialog.js";
import { button, is_busy, make } from "../base/dom.js";
import { quote, snippet } from "../base/snippet.js";
import { change_member } from "./member_change.js";
import { spare } from "./servers.js";

const REFRESH_MS = 900;

/** @typedef {import("./member_change.js").Member} Member */

/** @type {(member: Member) => boolean} */
const is_candidate = ({ role }) => role === "learner" || role === "replica";

export class Members {
  /** @type {Member[]} */
  #members = [];
  #list = make("ul", { class: "listing", tabindex: -1 });
  #result = make("p", { role: "status" });
  element = make(
    "section",
    { id: "members", hidden: true },
    make("h2", {}, "Members"),
    this.#list,
    this.#result,
    button("Add or replace a server", () => show_commands(this.#members), { class: "button" }),
  );
  #drawn = "";
  #requested_at = 0;
  #chat;

  /** @param {import("../client/chat.js").Chat} chat */
  constructor(chat) {
    this.#chat = chat;
  }

  /** @returns {Promise<void>} */
  async refresh() {
    const chat = this.#chat;
    if (!chat.is_administrator) this.element.hidden = true;
    if (!chat.is_administrator || !chat.is_ready || Date.now() - this.#requested_at < REFRESH_MS) return;
    this.#requested_at = Date.now();
    const { members } = await chat.ask({ type: "members" });
    if (!members || is_busy()) return;
    [this.#members, this.element.hidden] = [members, false];
    const drawn = JSON.stringify(members.map((it) => ({ ...it, lag: it.lag === null })));
    if (drawn === this.#drawn) return;
    this.#drawn = drawn;
    const had_focus = this.#list.contains(document.activeElement);
    this.#list.replaceChildren(...members.map((member) => this.#row(member)));
    if (had_focus) this.#list.focus({ preventScroll: true });
  }

  /**
   * @param {Member} member
   * @returns {HTMLElement}
   */
  #row(member) {
    const { id, role, address, lag } = member;
    /** @type {(label: "Promote" | "Remove") => HTMLElement} */
    const action = (label) =>
      button(label, () => this.#confirm(label, member), { class: "button", "aria-label": `${label} ${id}` });
    const facts = [role, address, lag === null && "not reachable"];
    return entry(id, facts, is_candidate(member) && action("Promote"), action("Remove"));
  }

  /**
   * @param {"Promote" | "Remove"} label
   * @param {Member} member
   */
  #confirm(label, { id }) {
    const is_removal = label === "Remove";
    const voters = this.#members.filter((it) => (it.id === id ? !is_removal : it.role === "voter"));
    const tolerated = Math.max(0, spare(voters.length, voters.filter(({ lag }) => lag === null).length));
    const effect =
      `The cluster would have ${voters.length} ${voters.length === 1 ? "voter" : "voters"}, and could tolerate ` +
      `${tolerated || "no"} further ${tolerated === 1 ? "failure" : "failures"}.`;
    const caution = `Keep ${id} running until the removal is confirmed. It can return only with an empty data directory.`;
    const files = `${id} is not reachable, and may have the last copy of a file. Start it first if you can.`;
    /** @type {() => boolean} */
    const is_down = () => this.#members.some((it) => it.id === id && it.lag === null);
    const progress = make("p", { class: "small", role: "status" });
    /** @type {() => Promise<string>} */
    const run = async () => {
      // A removal waits for the files of a running server, but cannot for those of a stopped one.
      const removed = is_down()
        ? `${id} was removed. Keep its data directory until you know that no file is lost.`
        : `${id} was removed, and can be switched off.`;
      const error = await change_member(this.#chat, is_removal ? "remove" : "promote", id, (text) => {
        progress.textContent = text;
        return progress.isConnected;
      });
      progress.textContent = "";
      this.#result.textContent = error || (is_removal ? removed : `${id} is now a voter.`);
      if (!error && progress.isConnected) box.close();
      return error;
    };
    const box = dialog(
      `${label} ${id}?`,
      make("p", {}, effect),
      is_removal && make("p", {}, is_down() ? files : caution),
      form([], label, run),
      progress,
    );
  }
}

/** @param {Member[]} members */
function show_commands(members) {
  const via = members.find(({ lag }) => lag !== null) ?? members[0];
  const voters = members.filter(({ role }) => role === "voter");
  const successor = members.find(({ role }) => role === "learner")?.id ?? "NEW_ID";
  const replacement = make("div", {});
  /** @type {() => void} */
  const draw = () => {
    const command = `sudo syncnetctl member replace ${quote(old.value)} ${quote(successor)}`;
    replacement.replaceChildren(snippet("Command that replaces a server", command));
  };
  const options = voters.map(({ id }) => [id, id]);
  const old = select(options, voters.find(({ lag }) => lag === null)?.id, { onchange: draw });
  draw();
  const copy =
    "syncnetctl cert --config cluster/cluster.toml\nscp syncnet_*.deb cluster/cluster.* cluster/server.* NEW_HOST:";
  const install = `sudo apt install ./syncnet_*.deb\nsudo syncnetctl install . --join ${quote(via.address)}`;
  const steps = [
    ["In the cluster.toml from syncnetctl init, add a [[server]] table with a new id, ring_position and host."],
    ["Add the host to the certificate, and copy the files:", snippet("Commands that copy the files", copy)],
    ["On the new machine, install the server:", snippet("Commands that install the server", install)],
    ["On the first servers, set SYNCNETD_JOIN in /etc/default/syncnetd to the new server’s client address."],
  ];
  dialog(
    "Add or replace a server",
    make("p", {}, "A new server joins as a learner. It becomes a voter once the number of voters would be odd."),
    make("ol", { class: "steps" }, ...steps.map((parts) => make("li", {}, ...parts))),
    make("h3", {}, "Replace a server"),
    make("p", {}, "Add one server as above. Then swap the two, on any server’s machine."),
    make("div", { class: "stack" }, labeled("Server to replace", old)),
    replacement,
  );
}
