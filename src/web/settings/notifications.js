// The section of the settings that answers "will I be reached?".

import { phone_notifications } from "../panels/notification_settings.js";
import { is_wanted, show_notification } from "../panels/notify.js";
import { button, is_busy, make } from "../base/dom.js";
import { icon } from "../base/icons.js";
import { snippet } from "../base/snippet.js";
import { check_devices, check_permission, check_push, check_servers } from "./checks.js";
import { add_form, destination_table, is_this_browser } from "./destinations.js";

const REFRESH_MS = { testing: 1000, otherwise: 5000 };

/** @typedef {import("./checks.js").Check} Check */

export class NotificationChecks {
  /** The number of failed checks, for the list of sections. */
  badge = make("span", { class: "pill attention" });
  /** The user's destinations, or why they are unknown. @type {import("./destinations.js").Listing | string} */
  #listing = "Loading…";
  #verdict = make("p", { id: "verdict", role: "status" });
  #list = make("div", { id: "destinations", class: "checks", tabindex: -1 });
  #adding = make("section", {});
  #result = make("p", { class: "small", role: "status" });
  #drawn = "";
  #timer = 0;
  #chat;
  #servers;

  /**
   * @param {import("../client/chat.js").Chat} chat
   * @param {import("../cluster/servers.js").Servers} servers
   */
  constructor(chat, servers) {
    this.#chat = chat;
    this.#servers = servers;
  }

  /** @returns {import("../base/dom.js").Part[]} */
  section() {
    const about = "Notifies this browser and your devices. No one else sees it.";
    const content = make("div", {}, make("h3", {}, "Test your notifications"), make("p", {}, about), this.#result);
    const test = make(
      "div",
      { class: "check" },
      icon("bell"),
      content,
      button("Send test", () => this.#test(), { class: "button" }),
    );
    this.#result.textContent = "";
    const phone = this.#chat.account && phone_notifications(this.#chat, () => this.load());
    return [this.#verdict, this.#list, make("div", { class: "checks" }, test), this.#adding, phone];
  }

  /**
   * Requests the destinations, and again while the settings are shown.
   * @returns {Promise<void>}
   */
  async load() {
    const chat = this.#chat;
    const response = chat.account ? await chat.ask({ type: "destinations" }) : null;
    this.#listing = !response ? "" : response.code ? response.text : response;
    if (response?.endpoints?.length && !this.#adding.firstChild) {
      this.#adding.append(
        make("h3", {}, "Add a destination"),
        add_form(chat, response.endpoints, () => this.load()),
      );
    }
    const is_testing = response?.destinations?.some((it) => it.testing);
    clearTimeout(this.#timer);
    this.#timer = setTimeout(
      () => this.badge.offsetParent && this.load(),
      is_testing ? REFRESH_MS.testing : REFRESH_MS.otherwise,
    );
    this.draw();
  }

  /** Evaluates and shows the checks. */
  draw() {
    const [chat, listing, { failover }] = [this.#chat, this.#listing, this.#servers];
    const checks = [
      check_servers(chat, this.#servers),
      check_permission(chat),
      check_push(chat, listing, failover.is_untrusted),
    ];
    if (chat.account) checks.push(check_devices(listing, chat.is_administrator));
    const drawn = JSON.stringify([checks, listing, [...failover.servers]]);
    if (drawn === this.#drawn || is_busy()) return;
    this.#drawn = drawn;
    const failed = checks.filter(({ is_passed }) => is_passed === false);
    this.badge.textContent = String(failed.length || "");
    const [headline, kind, summary] = failed.length
      ? [
          "You could miss an alert.",
          "warn",
          `${failed.length} of ${checks.length} checks ${failed.length === 1 ? "needs" : "need"} attention.`,
        ]
      : checks.every(({ is_passed }) => is_passed)
        ? [`All ${checks.length} checks pass.`, "well", "Send a test to see that your devices ring."]
        : ["Not known yet.", "", "Some checks have no result."];
    this.#verdict.replaceChildren(make("b", { class: kind }, headline), ` ${summary}`);
    const all = typeof listing === "string" ? [] : listing.destinations;
    const details = [
      this.#server_list(),
      undefined,
      destination_table(chat, all.filter(is_this_browser), () => this.load()),
      destination_table(
        chat,
        all.filter((it) => !is_this_browser(it)),
        () => this.load(),
      ),
    ];
    const had_focus = this.#list.contains(document.activeElement);
    this.#list.replaceChildren(...checks.map((check, n) => this.#row(check, check === failed[0], details[n])));
    if (had_focus) this.#list.focus({ preventScroll: true });
  }

  /** @returns {HTMLElement} */
  #server_list() {
    const servers = [...this.#servers.failover.servers].map(([id, state]) => {
      const is_reached = state === "connected" || state === "reachable";
      const symbol = icon(is_reached ? "check" : state === "not tested yet" ? "clock" : "close");
      return make("li", { class: is_reached ? "well" : "warn" }, symbol, make("b", {}, id), ` ${state}`);
    });
    return make("ul", { class: "chips", hidden: !this.#chat.is_live }, ...servers);
  }

  /**
   * @param {Check} check
   * @param {boolean} is_tinted
   * @param {HTMLElement} [details]
   * @returns {HTMLElement}
   */
  #row({ is_passed, title, text, remedy, lines, actions = {} }, is_tinted, details) {
    const buttons = Object.entries(actions).map(([label, run], n, all) =>
      button(label, async () => void (await run(), this.load()), {
        class: !n && all.length > 1 ? "button primary" : "button",
      }),
    );
    const [kind, symbol, state] = /** @type {[string, import("../base/icons.js").IconName, string]} */ (
      is_passed
        ? ["passed", "resolved", "Passed"]
        : is_passed === false
          ? ["failed", "attention", "Needs attention"]
          : ["", "clock", "Unknown"]
    );
    const content = [
      make("h3", {}, make("span", { class: "unseen" }, `${state}: `), title),
      text && make("p", {}, text),
      details,
      remedy && make("p", { class: "remedy" }, remedy),
      lines && snippet("Lines to add", lines),
      remedy && buttons.length > 0 && make("p", { class: "buttons" }, ...buttons),
    ];
    const attributes = { class: `check ${kind}${is_tinted ? " tinted" : ""}` };
    return make("div", attributes, icon(symbol), make("div", {}, ...content), ...(remedy ? [] : buttons));
  }

  /** @returns {Promise<void>} */
  async #test() {
    const all = typeof this.#listing === "string" ? [] : this.#listing.destinations.filter(({ expired }) => !expired);
    if (is_wanted())
      show_notification("Test from SyncNet", { body: "This browser can notify you while a tab is open." });
    const errors = [];
    for (const { id } of all) errors.push(await this.#chat.change({ type: "test_destination", destination: id }));
    const sent = "Check each device. A push service can accept a notification that the device never shows.";
    const nothing = "Nothing was sent, because no way to notify you is turned on.";
    const error = errors.find(Boolean);
    this.#result.textContent = error ? `Not sent to all devices: ${error}` : all.length || is_wanted() ? sent : nothing;
    await this.load();
  }
}
