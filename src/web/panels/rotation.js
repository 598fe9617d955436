// A room's shifts for the next four weeks, and the forms for its rotation and overrides.

import { form, input, labeled } from "../base/dialog.js";
import { confirming, make } from "../base/dom.js";
import { local_zone } from "../base/time.js";
import { parse_users } from "../commands/alert_settings.js";
import { describe_schedule, shift_clock, shift_users } from "../commands/rotation.js";

/** @typedef {import("../commands/rotation.js").Rotation} Rotation */
/**
 * Submits a change, and returns its error or an empty string.
 * @typedef {(change: import("../commands/rotation.js").ShiftChange) => Promise<string>} Save
 */

/**
 * @param {Rotation | undefined} rotation
 * @param {{may_override: boolean, may_change: boolean}} permissions
 * @param {Save} save
 * @returns {HTMLElement[]}
 */
export function rotation_settings(rotation, { may_override, may_change }, save) {
  const parts = rotation
    ? [
        make("p", { class: "small" }, describe_schedule(rotation)),
        shift_list(rotation),
        override_list(rotation, may_override && save),
        may_override && folded("Swap a shift", override_form(rotation, save)),
        may_change && folded("Change the rotation", rotation_form(rotation, save)),
      ]
    : [may_change && folded("Set up a rotation", rotation_form(rotation, save))];
  return parts.filter((part) => part !== false);
}

/** @type {(title: string, content: HTMLElement) => HTMLElement} */
const folded = (title, content) => make("details", {}, make("summary", {}, title), content);

/**
 * @param {Rotation} rotation
 * @returns {HTMLElement}
 */
function shift_list(rotation) {
  const clock = shift_clock(rotation);
  const items = rotation.shifts.map((shift, index) =>
    make(
      "li",
      {},
      make("span", {}, index ? clock(shift.start) : "Now"),
      make("span", {}, make("bdi", {}, shift_users(shift)), shift.override !== null && " (override)"),
    ),
  );
  return make("ul", { class: "shifts", "aria-label": "Shifts of the next four weeks" }, ...items);
}

/**
 * @param {Rotation} rotation
 * @param {Save | false} save
 * @returns {HTMLElement}
 */
function override_list(rotation, save) {
  const clock = shift_clock(rotation);
  const fault = make("p", { class: "fault", role: "alert" });
  const items = rotation.overrides.map((it) => {
    const text = `Override ${it.override}: ${shift_users(it)}, ${clock(it.start)} to ${clock(it.end)}`;
    /** @type {() => Promise<void>} */
    const remove = async () => {
      if (save) fault.textContent = await save({ remove_override: { number: it.override ?? 0 } });
    };
    return make("p", { class: "line override" }, make("span", {}, text), save && confirming("Remove", remove));
  });
  return make("div", {}, ...items, fault);
}

/**
 * @param {Rotation} rotation
 * @param {Save} save
 * @returns {HTMLElement}
 */
function override_form({ tz }, save) {
  const users = input({ id: "override-users", placeholder: "Usernames", required: true });
  const from = input({ id: "override-from", placeholder: "sat, or fri 18:00" });
  const to = input({ id: "override-to", placeholder: "sun, or mon 09:00" });
  const about = `The times are in ${tz}. A day without a time counts whole, so one day needs no end.`;
  const controls = [make("p", { class: "small" }, about), labeled("From", from), labeled("To", to)];
  return form([...controls, labeled("On call instead", users)], "Add override", () =>
    save({ override: { users: parse_users(users.value), from: from.value, to: to.value } }),
  );
}

/**
 * @param {Rotation | undefined} rotation
 * @param {Save} save
 * @returns {HTMLElement}
 */
function rotation_form(rotation, save) {
  const users = input({ id: "rotation-users", value: rotation?.users.join(" "), required: true });
  const schedule = input({ id: "rotation-schedule", value: rotation?.schedule ?? "weekly mon 09:00", required: true });
  const zone = input({ id: "rotation-zone", value: rotation?.tz ?? local_zone(), required: true });
  const fault = make("span", { class: "fault", role: "alert" });
  /** @type {() => Promise<void>} */
  const end = async () => void (fault.textContent = await save({ end_rotation: {} }));
  const about =
    "A handover is weekly mon 09:00, or daily 18:00. The first user is on call now, unless you give the date of their shift.";
  const controls = [
    make("p", { class: "small" }, about),
    make("div", { class: "stack" }, labeled("Users, in order", users), labeled("Handover", schedule)),
    labeled("Time zone", zone),
  ];
  return make(
    "div",
    {},
    form(controls, "Save rotation", () =>
      save({ rotation: { users: parse_users(users.value), schedule: schedule.value, tz: zone.value } }),
    ),
    rotation && make("p", { class: "line" }, confirming("End the rotation", end), fault),
  );
}
