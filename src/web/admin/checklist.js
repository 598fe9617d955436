// The checklist with which administrators set up a new cluster. It requests nothing until it is opened.

import { dialog } from "../base/dialog.js";
import { at, button, make } from "../base/dom.js";
import { icon } from "../base/icons.js";
import { always } from "../base/store.js";
import { show_monitors } from "../panels/monitors.js";
import { paging_settings } from "../panels/escalation.js";
import { load_accounts } from "./accounts.js";
import { is_working, load_integrations } from "./integrations.js";
import { checkbox, settings_link } from "./parts.js";

/** The number of rooms that are searched for users on call. Each takes a request. */
const ROOMS_MAX = 20;
const DISMISSED = "is_checklist_dismissed";

/** @typedef {import("../client/chat.js").Chat} Chat */
/** @typedef {import("../client/rooms/rooms.js").Room} Room */
/** @typedef {boolean | string} Progress Whether a step is done, or why that is unknown. */
/** @typedef {{title: string, text: string, progress: Progress, action?: HTMLElement}} Step */

const sidebar_link = settings_link("Setup checklist", "setup", { id: "to-setup" });
sidebar_link.prepend(icon("resolved"));
/** A narrow window starts in the lobby, without the sidebar. */
const lobby_link = settings_link("Open the setup checklist", "setup", { id: "setup-hint" });

/**
 * Shows administrators the links to the checklist, until it is dismissed.
 * @param {Chat} chat
 */
export function draw_checklist_links(chat) {
  const is_offered = chat.is_administrator && !always.get(DISMISSED, false);
  if (!is_offered) sidebar_link.remove();
  else if (!sidebar_link.isConnected) at("to-cluster").before(sidebar_link);
  if (!is_offered || chat.rooms.named("lobby") !== chat.room) lobby_link.remove();
  else if (!lobby_link.isConnected) at("scroll").before(lobby_link);
}

/**
 * @param {Chat} chat
 * @returns {HTMLElement[]}
 */
export function checklist_section(chat) {
  const verdict = make("p", { id: "verdict", role: "status" }, "Loading…");
  const list = make("div", { id: "checklist", class: "checks", tabindex: -1 });
  const hide = checkbox("Hide the checklist from the sidebar", "It stays in Settings.", always.get(DISMISSED, false));
  hide.box.addEventListener("change", () => {
    always.set(DISMISSED, hide.box.checked);
    draw_checklist_links(chat);
  });
  /** @type {() => Promise<void>} */
  const reload = async () => {
    const steps = await load_steps(chat, reload);
    const done = steps.filter(({ progress }) => progress === true).length;
    const had_focus = list.contains(document.activeElement);
    verdict.textContent = `${done} of ${steps.length} steps done.`;
    list.replaceChildren(...steps.map(step_row));
    if (had_focus) list.focus({ preventScroll: true });
    if (done === steps.length && always.get(DISMISSED, null) === null) hide.box.click();
  };
  reload();
  return [verdict, list, hide.element];
}

/**
 * @param {Step} step
 * @returns {HTMLElement}
 */
function step_row({ title, text, progress, action }) {
  const is_done = progress === true;
  const heading = make("h3", {}, title, is_done && make("span", { class: "well" }, " · Done"));
  const doubt = typeof progress === "string" && make("p", { class: "fault" }, `Not known: ${progress}`);
  const content = make("div", {}, heading, make("p", {}, text), doubt);
  return make(
    "div",
    { class: is_done ? "check passed" : "check" },
    icon(is_done ? "resolved" : "clock"),
    content,
    action,
  );
}

/**
 * @param {Chat} chat
 * @param {() => void} reload
 * @returns {Promise<Step[]>}
 */
async function load_steps(chat, reload) {
  const { room, ...progress } = await load_progress(chat);
  /** @type {(label: string, section: string) => HTMLElement} */
  const link = (label, section) => settings_link(label, section, { class: "button" });
  /** @type {(label: string, show: () => void) => HTMLElement} */
  const opener = (label, show) => {
    /** @type {() => void} */
    const open = () => {
      show();
      document.querySelector("dialog")?.addEventListener("close", reload, { once: true });
    };
    return button(label, open, { class: "button" });
  };
  return [
    {
      title: "Invite your team",
      text: "One invite link can create several accounts.",
      progress: progress.users,
      action: link("Invite", "invitations"),
    },
    {
      title: "Add a second administrator",
      text: "They can reset your password, and act while you are away.",
      progress: progress.administrators,
      action: link("Promote a user", "users"),
    },
    {
      title: "Connect a tool",
      text: "Alertmanager, Grafana and others post alerts to a room.",
      progress: progress.tool,
      action: link("Connect", "integrations"),
    },
    {
      title: "Get paged",
      text: "Turn on push or add a destination, then send a test.",
      progress: progress.paging,
      action: link("Set up paging", "notifications"),
    },
    {
      title: "Set on-call and escalation",
      text: "Choose who is on call, and who is paged if no one takes an alert. Each room has its own settings.",
      progress: progress.duty,
      action:
        room && opener(`Set for ${room.name}`, () => dialog(`Paging for ${room.name}`, paging_settings(chat, room))),
    },
    {
      title: "Monitor a job",
      text: "Get an alert when a backup or another job fails or does not run.",
      progress: progress.monitor,
      action: opener("Add a monitor", () => show_monitors(chat)),
    },
  ];
}

/**
 * @param {Chat} chat
 * @returns {Promise<Record<"users" | "administrators" | "tool" | "paging" | "duty" | "monitor", Progress> & {room?: Room}>}
 *   `room` is the most likely to get alerts.
 */
async function load_progress(chat) {
  const [accounts, tokens, paging, jobs] = await Promise.all([
    load_accounts(chat),
    load_integrations(chat),
    chat.ask({ type: "destinations" }),
    chat.ask({ type: "alert_settings" }),
  ]);
  const active = typeof accounts === "string" ? accounts : accounts.filter(({ suspended }) => !suspended);
  const targets = new Set(typeof tokens === "string" ? [] : tokens.flatMap(({ rooms }) => rooms));
  const rooms = [...chat.rooms.values()].filter((room) => room.may_write && room.privacy !== "direct");
  rooms.sort((a, b) => Number(targets.has(b.name)) - Number(targets.has(a.name)));
  return {
    users: typeof active === "string" ? active : active.length > 1,
    administrators: typeof active === "string" ? active : active.filter((it) => it.administrator).length > 1,
    tool: typeof tokens === "string" ? tokens : tokens.some(is_working),
    paging: paging.code ? paging.text : paging.destinations.some((it) => it.last && !it.problem),
    duty: await has_duty(chat, rooms.slice(0, ROOMS_MAX)),
    monitor: jobs.code ? jobs.text : jobs.monitors.length > 0,
    room: rooms.find((room) => chat.moderates(room)),
  };
}

/**
 * @param {Chat} chat
 * @param {Room[]} rooms
 * @returns {Promise<Progress>} Whether one of them has both a user on call and an escalation.
 */
async function has_duty(chat, rooms) {
  for (const { id } of rooms) {
    const { code, text, on_call, steps } = await chat.ask({ type: "alert_settings", room: id });
    if (code) return text;
    if (on_call.length && steps.length) return true;
  }
  return false;
}
