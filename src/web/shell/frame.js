// Shows the view that the route names, and what is urgent: in the tab's title, and wherever the sidebar can be hidden.

import { alert_badge, count_for_you, for_you_badge } from "../panels/badges.js";
import { at } from "../base/dom.js";
import { count_untaken } from "../client/alerts.js";

/** @typedef {import("./address.js").Route} Route */

/** @type {Partial<Record<Route["view"], string>>} */
const TITLES = { alerts: "Alerts", inbox: "Inbox", threads: "Threads", cluster: "Cluster", settings: "Settings" };

/** What the headers last showed. They are not redrawn without need, because the user may be about to press them. */
let drawn = "";

/** @param {Route} route */
export function show_view({ view }) {
  const section = ["alerts", "inbox", "threads"].includes(view) ? "overview" : view;
  for (const name of ["rooms", "messages", "overview", "cluster", "settings"]) {
    document.body.classList.toggle(`at-${name}`, name === section);
  }
  at("chat").hidden = section !== "messages" && section !== "rooms";
  at("settings-page").hidden = section !== "settings";
  at("settings").ariaCurrent = section === "settings" ? "page" : null;
  // On a phone, the list of rooms is the whole page.
  at("side").role = view === "rooms" ? "main" : "navigation";
  at("overview").hidden = section !== "overview";
  at("at-cluster").hidden = section !== "cluster";
  at("to-cluster").ariaCurrent = section === "cluster" ? "page" : null;
}

/**
 * @param {import("../client/chat.js").Chat} chat
 * @param {Route} route
 */
export function draw_urgent(chat, { view, room }) {
  const [mine, firing] = [count_for_you(chat), count_untaken(chat.alerts.all)];
  const place = view === "messages" ? room?.title(chat.me) : TITLES[view];
  const parts = [mine && `(${mine})`, firing && `[${firing} firing]`, place && `${place} ·`, "SyncNet"];
  document.title = parts.filter(Boolean).join(" ");
  if (drawn === `${mine} ${firing}`) return;
  drawn = `${mine} ${firing}`;
  for (const counts of document.querySelectorAll(".counts")) {
    counts.replaceChildren((firing && alert_badge(chat.alerts.all)) || "", for_you_badge(mine));
    counts.toggleAttribute("hidden", !mine && !firing);
  }
}
