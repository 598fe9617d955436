// The section of the cluster page that shows the round trips between the servers.

import { make } from "../base/dom.js";

/** @typedef {import("../client/protocol/responses.js").LinkStatus} LinkStatus */

/**
 * Builds a table with a row for each server that has measured a link. It is empty if none has.
 * @param {string[]} servers
 * @param {{server: string, links?: LinkStatus[]}[]} statuses
 * @returns {HTMLElement[]}
 */
export function round_trips_section(servers, statuses) {
  const rows = servers.flatMap((from) => {
    const links = statuses.find(({ server }) => server === from)?.links;
    if (!links) return [];
    const cells = servers.map((to) =>
      make("td", { "data-name": `To ${to}` }, make("div", {}, describe(links.find(({ server }) => server === to)))),
    );
    return [make("tr", {}, make("th", { scope: "row" }, from), ...cells)];
  });
  if (!rows.length) return [];
  const heads = ["From", ...servers.map((to) => `To ${to}`)].map((name) => make("th", { scope: "col" }, name));
  return [
    make("h2", {}, "Round trips"),
    make("table", { id: "round-trips" }, make("thead", {}, make("tr", {}, ...heads)), make("tbody", {}, ...rows)),
  ];
}

/**
 * @param {LinkStatus | undefined} link
 * @returns {string}
 */
function describe(link) {
  if (!link) return "–";
  return `${Math.ceil(link.round_trip_us / 1000)} ms${link.small_packets ? ", small packets after a stall" : ""}`;
}
