// Lists the job monitors of all rooms, and creates, pauses and removes them.

import { entry } from "../admin/parts.js";
import { confirm_action, dialog, form, input, labeled, select } from "../base/dialog.js";
import { button, make } from "../base/dom.js";
import { duration_warning } from "../base/parse_time.js";
import { local_zone, moment } from "../base/time.js";
import { SCHEDULE_HELP, format_period, parse_schedule } from "../commands/alert_settings.js";
import { monitor_setup } from "./monitor_setup.js";

/** @typedef {import("../client/chat.js").Chat} Chat */
/** @typedef {import("../client/protocol/responses.js").MonitorInfo} Monitor */
/** @typedef {(room: number, name: string, change: import("../commands/alert_settings.js").MonitorChange) => Promise<string>} Change */
/** @typedef {import("./ping_commands.js").Target} Target */

const REFRESH_MS = 5000;

/**
 * @param {string} name
 * @param {string} room
 * @param {() => unknown} remove
 */
export function confirm_monitor_removal(name, room, remove) {
  const effect = "Its schedule is deleted, and no alert opens when the job stops sending pings.";
  confirm_action(`Remove the monitor ${name} from ${room}?`, [effect], "Remove monitor", remove);
}

/**
 * @param {Chat} chat
 * @param {number} [room] Without it, lists the monitors of all rooms.
 * @returns {Promise<{monitors: Monitor[], is_fresh: boolean, error?: string}>} After an error, the list is incomplete.
 */
export async function load_monitors(chat, room) {
  /** @type {Monitor[]} */
  const monitors = [];
  /** @type {[number, string] | null} */
  let after = null;
  let is_fresh = true;
  do {
    /** @type {import("../client/protocol.js").ResponseTo<"alert_settings">} */
    const page = await chat.ask({ type: "alert_settings", room, after });
    if (page.code) return { monitors, is_fresh: false, error: page.text };
    monitors.push(...page.monitors);
    is_fresh &&= page.fresh;
    after = page.more;
  } while (after);
  return { monitors, is_fresh };
}

/** @param {Chat} chat */
export function show_monitors(chat) {
  /** @type {Monitor[]} */
  let shown = [];
  const status = make("p", { role: "status" }, "Loading…");
  const fault = make("p", { class: "fault", role: "alert" });
  const list = make("ul", { class: "listing", id: "monitors", tabindex: -1 });
  const setup = make("div", { id: "monitor-setup", tabindex: -1 });

  /** @type {Change} */
  const change = async (room, name, change) => {
    const { code, text = "" } = await chat.operations.perform_if_supported({ monitor: { room, name, change } });
    if (!code) await load();
    return code ? text : "";
  };

  /** @type {(room: number, name: string) => Monitor | undefined} */
  const find = (room, name) => shown.find((it) => it.room_id === room && it.name.toLowerCase() === name.toLowerCase());
  /** @type {(monitor: Target) => void} */
  const set_up = (monitor) => {
    const { room_id, name } = monitor;
    /** @type {() => string[]} */
    const current = () => find(room_id, name)?.senders ?? [];
    setup.replaceChildren(...monitor_setup(chat, monitor, current, (senders) => change(room_id, name, { senders })));
    setup.focus();
  };

  /** @type {(monitor: Monitor) => HTMLElement} */
  const row_of = (monitor) => {
    /** @type {(action: "pause" | "resume" | "remove") => Promise<void>} */
    const act = async (action) => {
      list.focus({ preventScroll: true });
      fault.textContent = await change(monitor.room_id, monitor.name, action);
      if (action === "remove") setup.replaceChildren();
    };
    const is_paused = monitor.state === "paused";
    const actions = [
      button("Set up", () => set_up(monitor), { class: "plain", "aria-label": `Set up ${monitor.name}` }),
      button(is_paused ? "Resume" : "Pause", () => act(is_paused ? "resume" : "pause"), { class: "plain" }),
      button("Remove", () => confirm_monitor_removal(monitor.name, monitor.room, () => act("remove")), {
        class: "plain",
      }),
    ];
    const may_write = chat.rooms.get(monitor.room_id)?.may_write ?? true;
    const row = entry(`${monitor.name} is ${monitor.state}`, facts_of(monitor), ...(may_write ? actions : []));
    row.querySelector("b")?.classList.toggle("burns", monitor.state === "down");
    return row;
  };

  /** @type {() => Promise<void>} */
  const load = async () => {
    const { monitors, is_fresh, error } = await load_monitors(chat);
    if (error) return void (status.textContent = error);
    monitors.sort((a, b) => Number(b.state === "down") - Number(a.state === "down"));
    shown = monitors;
    list.replaceChildren(...monitors.map(row_of));
    const empty = monitors.length ? "" : "There are no monitors yet.";
    status.textContent = is_fresh ? empty : "Without a quorum, this list may be out of date.";
  };

  const about = make("p", { class: "small" }, "A monitor opens an alert when its job fails or stops sending pings.");
  dialog("Job monitors", about, status, fault, list, setup, ...creation_form(chat, change, find, set_up));
  /** @type {() => Promise<void>} */
  const refresh = async () => {
    if (!list.isConnected) return;
    // Replacing the rows would take the focus from a button.
    if (!list.querySelector(":focus") && !list.hidden) await load();
    setTimeout(refresh, REFRESH_MS);
  };
  refresh();
}

/**
 * @param {Monitor} monitor
 * @returns {string[]}
 */
function facts_of({ room, every_ms, grace_ms, last_ping, last_sender, senders, deadline, cron }) {
  const when = cron ? `${cron.schedule} in ${cron.tz}` : `every ${format_period(every_ms)}`;
  return [
    room,
    `${when}, grace ${format_period(grace_ms)}`,
    last_ping ? `last ping ${moment(last_ping)}${last_sender ? ` from ${last_sender}` : ""}` : "no ping yet",
    senders?.length ? `accepts only ${senders.join(", ")}` : "",
    cron?.next_run ? `next run ${moment(cron.next_run)}` : "",
    deadline ? `alert ${moment(deadline)}` : "",
  ];
}

/**
 * @param {Chat} chat
 * @param {Change} change
 * @param {(room: number, name: string) => Monitor | undefined} find
 * @param {(monitor: Target) => void} set_up
 * @returns {HTMLElement[]}
 */
function creation_form(chat, change, find, set_up) {
  const rooms = [...chat.rooms.values()].filter((room) => room.may_write && room.privacy !== "direct");
  if (!rooms.length) return [];
  const choice = select(
    rooms.map((room, index) => [index, room.name]),
    rooms.findIndex((room) => room === chat.room),
  );
  const name = input({ id: "monitor-name", required: true, placeholder: "backup" });
  const every = input({ id: "monitor-every", required: true, placeholder: "24h, or 0 3 * * 1-5" });
  const zone = input({ id: "monitor-zone", value: local_zone(), placeholder: "UTC" });
  const grace = input({ id: "monitor-grace", placeholder: "Optional" });
  const warning = make("p", { class: "small", role: "status" });
  let confirmed = "";
  /** @type {() => Promise<string>} */
  const create = async () => {
    const [room, job] = [rooms[Number(choice.value)], name.value.trim()];
    const schedule = parse_schedule(every.value, grace.value.trim(), zone.value.trim() || null);
    if (schedule && find(room.id, job) && confirmed !== `${room.id}/${job}`) {
      confirmed = `${room.id}/${job}`;
      return `${job} already exists in ${room.name}. Select Create again to change its schedule.`;
    }
    const error = schedule ? await change(room.id, job, schedule) : SCHEDULE_HELP;
    warning.textContent = error ? "" : (duration_warning(every.value) ?? duration_warning(grace.value) ?? "");
    if (!error) set_up(find(room.id, job) ?? { room: room.name, room_id: room.id, name: job });
    return error;
  };
  const controls = [
    labeled("Room", choice),
    labeled("Name", name),
    labeled("Period or cron schedule", every),
    labeled("Time zone of the schedule", zone),
    labeled("Grace time", grace),
  ];
  return [warning, make("h3", {}, "New monitor"), form(controls, "Create", create)];
}
