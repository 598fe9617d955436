// The section of the settings that lists where the user's inbox is sent.

import { ServerList, entry } from "../admin/parts.js";
import { dialog, form, input, labeled, select } from "../base/dialog.js";
import { button, make } from "../base/dom.js";
import { SHARED_BASE } from "../base/site.js";
import { moment } from "../base/time.js";
import { DEFAULT_DESTINATION_PRIORITY } from "../commands/alert_settings.js";
import { push_problem, supports_push } from "../talk/push.js";

/** @typedef {import("../talk/chat.js").Chat} Chat */
/**
 * @typedef {{id: number, endpoint: string | null, recipient: string, priority: number, current: boolean,
 *   expired: boolean, problem: string | null, last: {time: number} | null, testing: boolean, missed: number}} Destination
 */
/** @typedef {{name: string, kind: "webhook" | "ntfy_relay", needs_recipient: boolean}} Endpoint */
/** @typedef {{destinations: Destination[], endpoints: Endpoint[], push_key: string | null}} Listing */

const REFRESH_MS = 1000;
/** @type {[number, string][]} */
const PRIORITIES = [
  [1, "Everything"],
  [DEFAULT_DESTINATION_PRIORITY, "All but informational alerts"],
  [4, "Mentions, direct messages and alerts"],
  [5, "Critical alerts and escalations"],
];

/** @type {(destination: Destination) => boolean} */
const is_this_browser = ({ current, endpoint }) => current && endpoint === null;

/**
 * @param {Listing} listing
 * @returns {string} What the user needs to know about Web Push in this browser.
 */
function describe_push({ destinations, push_key }) {
  if (!push_key) return "Web Push is off on this cluster, so browsers notify you only while this page is open.";
  if (!supports_push())
    return "This browser has no Web Push. On an iPhone, add this page to the Home Screen, and open it from there.";
  if (push_problem) return `This browser notifies you only while this page is open: ${push_problem}.`;
  return destinations.some(is_this_browser)
    ? ""
    : "To be notified here with the page closed, select “Notify me” in the settings.";
}

/**
 * @param {Chat} chat
 * @param {ServerList} list
 * @param {Destination} destination
 * @returns {HTMLElement}
 */
function row(chat, list, destination) {
  const { id, endpoint, recipient, priority, problem, last, testing, missed, expired } = destination;
  const status = testing ? "Sending a test…" : last ? `Last accepted ${moment(last.time)}` : "Nothing sent yet";
  const fault = make("div", { class: "small fault", role: "status" }, problem ? `Not working: ${problem}` : "");
  /** @type {() => Promise<void>} */
  const test = async () => {
    const error = await chat.change({ type: "test_destination", destination: id });
    if (error) fault.textContent = error;
    else await list.reload();
  };
  const element = entry(
    endpoint ?? (is_this_browser(destination) ? "This browser" : recipient),
    [
      `No. ${id}`,
      endpoint ? recipient : "Web Push",
      priority !== DEFAULT_DESTINATION_PRIORITY && (new Map(PRIORITIES).get(priority) ?? `Priority ${priority} and up`),
      (!problem || testing) && status,
      missed && `${missed} missed`,
    ],
    !expired && button("Send test", test, { class: "plain" }),
    !is_this_browser(destination) && list.action("Remove", { type: "remove_destination", destination: id }),
  );
  element.firstElementChild?.append(fault);
  return element;
}

/**
 * @param {Chat} chat
 * @param {ServerList} list
 * @param {Endpoint[]} endpoints
 * @returns {HTMLElement}
 */
function add_form(chat, list, endpoints) {
  const choice = select(endpoints.map(({ name }) => [name, name]));
  const recipient = input({ id: "recipient", maxlength: 256 });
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
  return form([labeled("Endpoint", choice), label, labeled("Send", priority)], "Add destination", async () => {
    const destination = { endpoint: choice.value, recipient: recipient.value, priority: Number(priority.value) };
    return (await chat.change({ type: "add_destination", destination })) ?? list.reload();
  });
}

/**
 * @param {Chat} chat
 * @returns {{element: HTMLElement, reload: () => Promise<void>}}
 */
export function destinations_section(chat) {
  const [push, adding] = [make("p", { class: "small" }), make("div", {})];
  let timer = 0;
  const list = new ServerList(chat, async () => {
    const response = await chat.ask({ type: "destinations" });
    if (response.code) return response.text;
    const { destinations, endpoints } = /** @type {Listing} */ (response);
    push.textContent = describe_push(response);
    if (endpoints.length && !adding.firstChild) adding.append(add_form(chat, list, endpoints));
    clearTimeout(timer);
    if (destinations.some(({ testing }) => testing))
      timer = setTimeout(() => element.isConnected && list.reload(), REFRESH_MS);
    return destinations.map((destination) => row(chat, list, destination));
  });
  const element = make("section", { id: "destinations" }, make("h3", {}, "Destinations"), push, list.element, adding);
  return { element, reload: () => list.reload() };
}

/** @param {Chat} chat */
export function show_destinations(chat) {
  dialog("Notifications", destinations_section(chat).element);
}
