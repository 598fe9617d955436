// Tells whether a person is at this window. A window that was left open reads nothing, so its mentions still page.

import { is_reloading } from "./policy.js";
import { here } from "./store.js";

/** After this long without input, the user counts as away. */
const AWAY_AFTER_MS = 60_000;
/** `click` and `input` also come from assistive technology, which sends no key or pointer events. */
const INPUTS = ["keydown", "pointerdown", "wheel", "input", "click", "popstate"];

/** Loading the page is the user's action, unless the page has reloaded itself. The wall clock also counts sleep. */
let input_at = here.get("input_at", Date.now());
let pointer = "";
/** @type {(() => void)[]} */
const listeners = [];

/** @type {() => boolean} */
export const is_attended = () => Math.abs(Date.now() - input_at) < AWAY_AFTER_MS;

/** @type {(listener: () => void) => void} */
export const on_return = (listener) => void listeners.push(listener);

/** Records that the user has done something. */
export function record_input() {
  const was_away = !is_attended();
  input_at = Date.now();
  if (was_away) listeners.forEach((listener) => listener());
}

for (const type of INPUTS) {
  addEventListener(type, (event) => event.isTrusted && record_input(), { capture: true, passive: true });
}
// Browsers also send this event when the page moves under a resting pointer.
addEventListener("pointermove", ({ screenX, screenY }) => {
  if (pointer && pointer !== `${screenX} ${screenY}`) record_input();
  pointer = `${screenX} ${screenY}`;
});
addEventListener("pagehide", () => here.set("input_at", is_reloading() ? input_at : null));
