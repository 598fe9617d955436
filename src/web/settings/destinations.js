// Lists and adds the destinations to which the cluster sends the user's inbox.

import { LIMITS } from "../base/definitions.js";
import { dialog, form, input, labeled, select } from "../base/dialog.js";
import { button, confirming, make } from "../base/dom.js";
import { icon } from "../base/icons.js";
import { SHARED_BASE } from "../base/site.js";
import { moment } from "../base/time.js";
import { DEFAULT_DESTINATION_PRIORITY, EMERGENCY_TEST_EFFECT } from "../commands/alert_settings.js";

/** @typedef {import("../client/chat.js").Chat} Chat */
/** @typedef {import("../client/protocol/responses.js").DestinationInfo} Destination */
/** @typedef {import("../client/protocol/responses.js").EndpointInfo} Endpoint */
/** @typedef {import("../client/protocol/responses.js").DestinationList} Listing */

/** @type {[number, string][]} */
const PRIORITIES = [
  [1, "Everything"],
  [DEFAULT_DESTINATION_PRIORITY, "All but informational alerts"],
  [4, "Mentions, direct messages and alerts"],
  [5, "Critical alerts and escalations"],
];

/** @type {(destination: Destination) => boolean} */
export const is_this_browser = ({ current, endpoint }) => current && endpoint === null;

/**
 * @param {Destination} destination
 * @returns {HTMLElement}
 */
function last_delivery({ endpoint, problem, last, testing, missed }) {
  const accepted = last && `Accepted by the ${endpoint ? "endpoint" : "push service"} ${moment(last.time)}`;
  const text = testing ? "Sending a test…" : problem ? `Not working: ${problem}` : (accepted ?? "Nothing sent yet");
  const [kind, symbol] = /** @type {[string, import("../base/icons.js").IconName]} */ (
    testing || !(problem || last) ? ["", "clock"] : problem ? ["fault", "close"] : ["well", "check"]
  );
  return make("div", { class: kind }, icon(symbol), make("span", {}, text, missed > 0 && ` · ${missed} missed`));
}

/**
 * Asks before it sends the test, which is loud.
 * @param {Chat} chat
 * @param {Destination} destination
 * @param {() => Promise<void>} reload
 */
function test_emergency(chat, { id, endpoint, recipient }, reload) {
  const about = make("p", {}, `${EMERGENCY_TEST_EFFECT} It goes only to ${endpoint}${recipient && ` (${recipient})`}.`);
  const send = form([about], "Send emergency test", async () => {
    const error = await chat.change({ type: "test_destination", destination: id, emergency: true });
    if (error) return error;
    box.close();
    return reload();
  });
  const box = dialog("Test an emergency", send);
}

/**
 * @param {Chat} chat
 * @param {Destination[]} destinations
 * @param {() => Promise<void>} reload
 * @returns {HTMLElement | undefined}
 */
export function destination_table(chat, destinations, reload) {
  const fault = make("p", { class: "fault", role: "alert" });
  const rows = destinations.map((destination) => {
    const { id, endpoint, recipient, priority, duty, resolved, take } = destination;
    /** @type {() => Promise<void>} */
    const remove = async () => {
      fault.textContent = (await chat.change({ type: "remove_destination", destination: id })) ?? "";
      await reload();
    };
    const name = endpoint ?? (is_this_browser(destination) ? "This browser" : recipient);
    const level =
      priority !== DEFAULT_DESTINATION_PRIORITY && (new Map(PRIORITIES).get(priority) ?? `Priority ${priority} and up`);
    const options = [duty && "Only on duty", take && "With take links", resolved && "With resolutions"];
    const facts = make(
      "span",
      { class: "small" },
      [` No. ${id}`, endpoint && recipient, ...options, level].filter(Boolean).join(" · "),
    );
    const symbol = icon(endpoint ? "server" : /Android|iPhone|iPad/.test(recipient) ? "phone" : "computer");
    const cells = [make("div", {}, symbol, make("span", {}, make("bdi", {}, name), facts)), last_delivery(destination)];
    const actions = [
      !is_this_browser(destination) && confirming("Remove", remove),
      endpoint !== null && button("Test emergency", () => test_emergency(chat, destination, reload)),
    ];
    return make("tr", {}, ...cells.map((cell) => make("td", {}, cell)), make("td", {}, ...actions));
  });
  const titles = ["Device", "Last delivery", make("span", { class: "unseen" }, "Action")];
  const head = make("thead", {}, make("tr", {}, ...titles.map((title) => make("th", {}, title))));
  return rows.length ? make("div", {}, make("table", {}, head, make("tbody", {}, ...rows)), fault) : undefined;
}

/**
 * @param {Chat} chat
 * @param {Endpoint[]} endpoints
 * @param {() => Promise<void>} reload
 * @returns {HTMLElement}
 */
export function add_form(chat, endpoints, reload) {
  const choice = select(endpoints.map(({ name }) => [name, name]));
  const recipient = input({ id: "recipient", maxlength: LIMITS.RECIPIENT_BYTES_MAX });
  const [label, priority] = [labeled("", recipient), select(PRIORITIES, DEFAULT_DESTINATION_PRIORITY)];
  /** @type {() => void} */
  const adapt = () => {
    const { kind, needs_recipient } = endpoints[choice.selectedIndex];
    const is_relay = kind === "ntfy_relay";
    const name = is_relay ? "Server, exactly as in the ntfy app" : `Recipient${needs_recipient ? "" : " (optional)"}`;
    label.firstElementChild?.replaceChildren(name);
    Object.assign(recipient, { required: needs_recipient, value: is_relay ? SHARED_BASE.slice(0, -1) : "" });
  };
  choice.addEventListener("change", adapt);
  adapt();
  const duty = select([
    ["", "Always"],
    ["duty", "Only when I am on call or responsible"],
  ]);
  const resolved = select([
    ["", "Send nothing"],
    ["resolved", "Send a quiet notification"],
  ]);
  const take = select([
    ["", "Only after a login"],
    ["take", "With a link, which anyone who sees it can use"],
  ]);
  return form(
    [
      labeled("Endpoint", choice),
      label,
      labeled("When", duty),
      labeled("Send", priority),
      labeled("Once its alert is closed", resolved),
      labeled("Take its alerts", take),
    ],
    "Add destination",
    async () => {
      const destination = {
        endpoint: choice.value,
        recipient: recipient.value,
        priority: Number(priority.value),
        ...(duty.value && { duty: true }),
        ...(resolved.value && { resolved: true }),
        ...(take.value && { take: true }),
      };
      return (await chat.change({ type: "add_destination", destination })) ?? reload();
    },
  );
}
