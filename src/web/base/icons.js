// The icons. Each is one path on a grid of 16 by 16.

import { shape } from "./dom.js";

const CIRCLE = "M8 1.75a6.25 6.25 0 1 0 0 12.5 6.25 6.25 0 0 0 0-12.5";
const PATHS = {
  attach: "m13 7.6-5 5a3.2 3.2 0 0 1-4.5-4.5l5.3-5.3a2.1 2.1 0 0 1 3 3l-5.2 5.1a1 1 0 0 1-1.5-1.4L9.8 4.8",
  attention: `${CIRCLE}M8 4.8v3.7M8 11v.1`,
  back: "M10 3 5 8l5 5",
  bell: "M4 11V7a4 4 0 0 1 8 0v4l1 1H3zM6.8 14.2h2.4",
  bot: "M3.5 5.5h9a1 1 0 0 1 1 1v5.5a1 1 0 0 1-1 1h-9a1 1 0 0 1-1-1V6.5a1 1 0 0 1 1-1M8 3v2.5M6 8.7v1M10 8.7v1",
  check: "m3 8.5 3.3 3.3L13 4.5",
  clock: `${CIRCLE}M8 4.8V8l2 1.5`,
  close: "m4 4 8 8m0-8-8 8",
  computer: "M3 3.5h10V11H3zM1.5 13h13",
  draft: "m3 13 .6-3 7.2-7.2 2.4 2.4L6 12.4z",
  expand: "m4.5 6.5 3.5 3.5 3.5-3.5",
  inbox: "M2 9l2-5.5h8L14 9v4H2zM2 9h3.3l1 1.7h3.4l1-1.7H14",
  lock: "M4 7.5h8v6H4zm1.5 0V5a2.5 2.5 0 0 1 5 0v2.5",
  more: "M3 7.6v.8M8 7.6v.8M13 7.6v.8M2.6 8h.8M7.6 8h.8M12.6 8h.8",
  people:
    "M6 7.5a2.5 2.5 0 1 0 0-5 2.5 2.5 0 0 0 0 5M1.5 13.5a4.5 4.5 0 0 1 9 0M10.5 2.8a2.5 2.5 0 0 1 0 4.4m1.5 2.4a4.5 4.5 0 0 1 2.5 3.9",
  phone: "M4.5 1.8h7v12.4h-7zM7.5 12h1",
  pin: "M5.5 2h5M6.3 2v4.5L4 9.8h8L9.7 6.5V2M8 9.8v4.7",
  plus: "M8 3v10M3 8h10",
  react: `${CIRCLE}M5.6 9.6a3 3 0 0 0 4.8 0M6 6.3v.3M10 6.3v.3`,
  reply: "M3 3h10a1 1 0 0 1 1 1v6.5a1 1 0 0 1-1 1H7.5L5 14v-2.5H3a1 1 0 0 1-1-1V4a1 1 0 0 1 1-1",
  resolved: `${CIRCLE}M5.3 8.2l1.9 1.9 3.5-3.8`,
  room: "M6.5 2.5 5 13.5M11 2.5l-1.5 11M3 5.8h10.5M2.5 10.2H13",
  search: "M7 2.5a4.5 4.5 0 1 0 0 9 4.5 4.5 0 0 0 0-9m3.2 7.7 3.3 3.3",
  send: "M2.5 2.8 14 8 2.5 13.2 4.5 8zM4.5 8H9",
  server: "M2.5 2.8h11v4.4h-11zM2.5 8.8h11v4.4h-11zM5 5h.1M5 11h.1",
  settings:
    "M2 5h6.5M12.5 5H14M2 11h1.5M7.5 11H14M10.5 3a2 2 0 1 0 0 4 2 2 0 0 0 0-4M5.5 9a2 2 0 1 0 0 4 2 2 0 0 0 0-4",
  star: "m8 2 1.9 3.9 4.2.6-3 3 .7 4.2L8 11.7l-3.8 2 .7-4.2-3-3 4.2-.6z",
  taken: "M6 7.5a2.5 2.5 0 1 0 0-5 2.5 2.5 0 0 0 0 5M1.5 13.5a4.5 4.5 0 0 1 9 0M10.8 7.3l1.4 1.4 2.5-2.9",
  trash: "M2.5 4.5h11M6 4.5v-2h4v2M4 4.5l.7 9h6.6l.7-9",
  warning: "M8 2.2 14.5 13.5h-13zM8 6.5v3M8 11.5v.1",
  widen: "M2 8h12M4.5 5.5 2 8l2.5 2.5M11.5 5.5 14 8l-2.5 2.5",
};

/** @typedef {keyof typeof PATHS} IconName */

/** @type {(name: IconName) => SVGElement} */
export const icon = (name) =>
  shape("svg", { viewBox: "0 0 16 16", "aria-hidden": "true" }, shape("path", { d: PATHS[name] }));

/** Gives each element with a `data-icon` attribute that icon. */
export function add_icons() {
  for (const element of document.querySelectorAll("[data-icon]")) {
    element.prepend(icon(/** @type {IconName} */ (element.getAttribute("data-icon"))));
  }
}
