// The forms for a room's users on call, its rotation, its escalation steps and its paging policy.

import { LIMITS } from "../base/definitions.js";
import { field, form, input, labeled, select } from "../base/dialog.js";
import { button, make } from "../base/dom.js";
import { duration_warning, parse_duration } from "../base/parse_time.js";
import { describe_rejection } from "../client/operations.js";
import {
  ON_CALL_HELP,
  TAKE_HELP,
  THRESHOLDS,
  describe_escalation,
  describe_on_call,
  describe_policy,
  escalation_operation,
  escalation_problem,
  format_period,
  no_destination_warning,
  paging_operation,
  parse_on_call,
  parse_paging,
  parse_users,
} from "../commands/alert_settings.js";
import { shift_operation } from "../commands/rotation.js";
import { waiting_label } from "../messages/alert.js";
import { rotation_settings } from "./rotation.js";

/** @import { Operation, ResponseTo } from "../client/protocol.js" */

/** A new step is proposed this long after the previous one. */
const STEP_DISTANCE_MS = 5 * 60_000;

/** @typedef {import("../commands/alert_settings.js").Escalation} Escalation */

/**
 * Returns an element that is filled when the server has sent the settings. A rejected change stays in its form.
 * @param {import("../client/chat.js").Chat} chat
 * @param {import("../client/rooms/rooms.js").Room} room
 * @returns {HTMLElement}
 */
export function paging_settings(chat, room) {
  const summary = make("p", { id: "paging-summary", class: "small", role: "status" });
  const element = make("div", {}, make("h3", {}, "On call and escalation"), summary);
  const shifts = make("div", { id: "rotation" });
  let shown_rotation = "";

  /** @type {(rotation: import("../commands/rotation.js").Rotation | undefined) => void} */
  const draw_rotation = (rotation) => {
    // A rejected change must stay in its form.
    if (shown_rotation === (shown_rotation = JSON.stringify(rotation ?? null))) return;
    const permissions = { may_override: room.may_write, may_change: chat.moderates(room) };
    shifts.replaceChildren(...rotation_settings(rotation, permissions, (it) => save(shift_operation(room.id, it))));
    const on_call = /** @type {HTMLInputElement | null} */ (element.querySelector("#on-call"));
    if (on_call && rotation) on_call.value = rotation.shifts[0].users.join(" ");
  };
  /** @type {(prefix?: string) => Promise<ResponseTo<"alert_settings">>} */
  const load = async (prefix = "") => {
    const settings = await chat.ask({ type: "alert_settings", room: room.id });
    // The leader may have yet to start the shift that a change has made due.
    const on_call = settings.rotation?.shifts[0].users ?? settings.on_call ?? [];
    const text = settings.code ? "" : `${describe_escalation(settings)} ${describe_on_call(on_call)} `;
    const policy = settings.paging ? `${describe_policy(settings.paging)} ` : "";
    const warning = settings.code ? settings.text : no_destination_warning(settings);
    summary.replaceChildren(make("b", {}, prefix), text, policy, make("span", { class: "fault" }, warning));
    if (settings.paging) draw_rotation(settings.rotation);
    return settings;
  };
  /** @type {(operation: Operation) => Promise<string>} */
  const save = async (operation) => {
    summary.firstElementChild?.replaceChildren(`${waiting_label(chat)} `);
    const outcome = await chat.operations.perform_if_supported(operation);
    await load(outcome.code ? "" : "Saved. ");
    if (!outcome.code) summary.scrollIntoView({ block: "nearest" });
    return outcome.code ? describe_rejection(operation, outcome) : "";
  };

  load().then((settings) => {
    if (settings.code) return;
    const users = { id: "on-call", value: settings.on_call.join(" "), placeholder: "Usernames, or empty for no one" };
    const on_call_form = field("On call (@oncall)", "Set", { ...users, autocapitalize: "none" }, (text) => {
      const on_call = parse_on_call(text || "off");
      return on_call ? save({ on_call: { room: room.id, ...on_call } }) : ON_CALL_HELP;
    });
    if (room.may_write) element.append(on_call_form);
    element.append(shifts);
    if (chat.moderates(room)) element.append(steps_form(settings, (it) => save(escalation_operation(room.id, it))));
    if (chat.moderates(room) && settings.paging)
      element.append(...policy_forms(settings.paging, (it) => save(paging_operation(room.id, it))));
  });
  return element;
}

/**
 * @param {import("../commands/alert_settings.js").PagingPolicy} current
 * @param {(change: import("../commands/alert_settings.js").PagingChange) => Promise<string>} save Returns the error, if
 *   there is one.
 * @returns {HTMLElement[]}
 */
function policy_forms({ threshold, take_limit_ms }, save) {
  const priority = select(THRESHOLDS, threshold);
  const about =
    "Alerts below this priority are sent at the ordinary level, skip duty destinations, and do not escalate.";
  const controls = [labeled("Ring from priority", priority), make("p", { class: "small" }, about)];
  const limit = {
    id: "take-limit",
    value: take_limit_ms && format_period(take_limit_ms),
    placeholder: "No time limit",
  };
  return [
    make(
      "div",
      { id: "threshold" },
      form(controls, "Save threshold", () => save({ priority: Number(priority.value) })),
    ),
    field("A take ends after", "Save limit", { ...limit, autocapitalize: "none" }, async (text) => {
      const change = parse_paging(`take ${text || "off"}`);
      return change ? (await save(change)) || duration_warning(text) : TAKE_HELP;
    }),
  ];
}

/**
 * @param {Escalation} current
 * @param {(escalation: Escalation) => Promise<string>} save Returns the error, if there is one.
 * @returns {HTMLElement}
 */
function steps_form(current, save) {
  /** @type {(step: Escalation["steps"][0]) => {delay: HTMLInputElement, users: HTMLInputElement}} */
  const controls_of = ({ after_ms, users }) => ({
    delay: input({ value: format_period(after_ms) }),
    users: input({ value: users.join(" "), placeholder: "Usernames, or oncall" }),
  });
  /** @type {(control: HTMLInputElement) => number} */
  const duration_in = (control) => parse_duration(control.value.trim()) ?? 0;
  const rows = current.steps.map(controls_of);
  const list = make("div", {});
  const repeat = input({ value: current.repeat_ms && format_period(current.repeat_ms), placeholder: "Never" });
  const repeat_label = labeled("Repeat the last step every", repeat);

  /** @type {() => void} */
  const add_step = () => {
    const last = rows.at(-1);
    const after_ms = (last ? duration_in(last.delay) : 0) + STEP_DISTANCE_MS;
    rows.push(controls_of({ after_ms, users: last ? [] : ["oncall"] }));
    draw();
    rows.at(-1)?.delay.focus();
  };
  /** @type {(index: number) => void} */
  const remove_step = (index) => {
    rows.splice(index, 1);
    draw();
    add.focus();
  };
  const add = button("Add a step", add_step, { class: "button" });
  /** @type {() => void} */
  const draw = () => {
    const steps = rows.map(({ delay, users }, index) =>
      make(
        "div",
        { class: "escalation-step" },
        labeled(`Step ${index + 1}: after`, delay),
        labeled(`Step ${index + 1}: notify`, users),
        button("Remove", () => remove_step(index), { class: "plain", "aria-label": `Remove step ${index + 1}` }),
      ),
    );
    list.replaceChildren(...steps, add);
    add.hidden = rows.length >= LIMITS.ESCALATION_STEPS_MAX;
    repeat_label.hidden = !rows.length;
  };
  draw();

  const about =
    "Each step notifies more users while no one has taken an alert. Its time counts from the alert’s start.";
  return form([make("p", { class: "small" }, about), list, repeat_label], "Save escalation", async () => {
    const steps = rows.map(({ delay, users }) => ({ after_ms: duration_in(delay), users: parse_users(users.value) }));
    const escalation = { steps, repeat_ms: steps.length && repeat.value.trim() ? duration_in(repeat) : null };
    const warnings = [...rows.map(({ delay }) => delay), repeat].map(({ value }) => duration_warning(value));
    return escalation_problem(escalation) || (await save(escalation)) || warnings.find(Boolean);
  });
}
