// The section of the cluster page that shows the rooms per server and the transactions, with `ordering = "home"`.

import { make } from "../base/dom.js";

/** @typedef {import("../client/protocol/responses.js").HomesJson} Homes */

const COLUMNS = ["Home of", "Orders now", "State"];

/**
 * Builds the section from the most recent status. It is empty if the leader orders all rooms.
 * @param {{serves: boolean, commit: number, homes?: Homes}[]} statuses
 * @returns {HTMLElement[]}
 */
export function homes_section(statuses) {
  const latest = statuses.toSorted(
    (one, other) => Number(other.serves) - Number(one.serves) || other.commit - one.commit,
  );
  const homes = latest[0]?.homes;
  if (!homes) return [];
  const { committed, aborted, open } = homes.transactions;
  const time = homes.last_abort_ms ? ` It happened on ${new Date(homes.last_abort_ms).toLocaleString()}.` : "";
  const cause = homes.last_abort ? ` Last abort: ${homes.last_abort}.${time}` : "";
  const heading = make("tr", {}, ...["Server", ...COLUMNS].map((name) => make("th", { scope: "col" }, name)));
  return [
    make("h2", {}, "Public rooms per server"),
    make("table", { id: "homes" }, make("thead", {}, heading), make("tbody", {}, ...homes.servers.map(row))),
    make(
      "p",
      { id: "transactions" },
      `Moves and deletions: ${committed} committed, ${aborted} aborted, ${open} open.${cause}`,
    ),
  ];
}

/**
 * Builds the row of one server.
 * @param {Homes["servers"][number]} rooms
 * @returns {HTMLElement}
 */
function row({ server, home_rooms, ordered_rooms, is_active }) {
  const values = [String(home_rooms), String(ordered_rooms), is_active ? "Orders its rooms" : "The leader stands in"];
  const cells = values.map((value, column) => make("td", { "data-name": COLUMNS[column] }, make("div", {}, value)));
  return make("tr", {}, make("th", { scope: "row" }, server), ...cells);
}
