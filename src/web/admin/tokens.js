// The section of the settings in which users connect integrations, and create and revoke their tokens.

import { LIMITS } from "../base/definitions.js";
import { form, input, labeled, select } from "../base/dialog.js";
import { make } from "../base/dom.js";
import { SHARED_BASE } from "../base/site.js";
import { random } from "../base/store.js";
import { DAY_MS, ServerList, copyable, date, encode_token, entry } from "./parts.js";

/** @typedef {import("../client/chat.js").Chat} Chat */

const ONE_ADDRESS =
  "The URL works only while its host does. Unless that is a load balancer, also give the tool the other servers’ " +
  "addresses, or it can’t post when this one fails.";

/** @type {(kind: string) => (room: string) => string} */
const hook = (kind) => (room) => `${SHARED_BASE}hooks/${kind}/${room}`;
/** @type {(kind: string) => (room: string, token: string) => string} */
const hook_with_token = (kind) => (room, token) => `${hook(kind)(room)}?token=${token}`;

/**
 * Each tool's URL, and where its token goes. `room` is encoded.
 * @type {Record<string, {title: string, url: (room: string, token: string) => string, advice: string}>}
 */
const INTEGRATIONS = {
  alertmanager: {
    title: "Alertmanager",
    url: hook("alertmanager"),
    advice: "In webhook_configs, set send_resolved: true, and put the token in http_config.authorization.credentials.",
  },
  grafana: {
    title: "Grafana",
    url: hook("grafana"),
    advice: "Create a Webhook contact point. Use basic authentication, with any user name and the token as password.",
  },
  github: {
    title: "GitHub, Gitea or Forgejo",
    url: hook_with_token("github"),
    advice: "Choose the content type application/json, and leave the secret empty. The URL contains the token.",
  },
  gitlab: { title: "GitLab", url: hook("gitlab"), advice: "Enter the token as the webhook’s secret token." },
  slack: {
    title: "Slack-compatible sender",
    url: hook_with_token("slack"),
    advice: "Use it where a tool asks for a Slack incoming webhook. The URL contains the token.",
  },
  ntfy: {
    title: "ntfy client",
    url: (room) => SHARED_BASE + room,
    advice: "Log in with any user name, and the token as password. To subscribe, create a read-only token below.",
  },
  apprise: {
    title: "Apprise",
    url: (room, token) => SHARED_BASE.replace(/^http(s?):\/\//, `ntfy$1://apprise:${token}@`) + room,
    advice: "The URL contains the token.",
  },
};
const SCOPES = [
  ["post", "Post only, as a bot"],
  ["write", "Read and post"],
  ["read", "Read only"],
  ["all", "Everything that you can do"],
];
const LIFETIMES = [
  [0, "Never"],
  [7, "In 7 days"],
  [30, "In 30 days"],
  [365, "In a year"],
];

/**
 * Lists the logins and tokens of an account.
 * @param {Chat} chat
 * @param {string} [name] Another account than the user's.
 * @returns {ServerList}
 */
export function key_list(chat, name) {
  /** @type {ServerList} */
  const list = new ServerList(chat, async () => {
    const { keys, text } = await chat.ask({ type: "keys", name });
    if (keys && !name) chat.set_keys(keys);
    if (!keys?.length) return text ?? "None.";
    return keys.map((/** @type {any} */ { id, label, scope, rooms, since, used, until, current }) => {
      const facts = [
        current && "This browser",
        SCOPES.find(([value]) => value === scope)?.[1].replace(" that you can do", "") ?? scope,
        rooms.length && `only in ${rooms.join(", ")}`,
        since && `created ${date(since)}`,
        used && `last used ${date(used)}`,
        until && `${until > Date.now() ? "expires" : "expired"} ${date(until)}`,
      ];
      return entry(label || id, facts, !current && list.action("Revoke", { type: "revoke_key", name, key: id }));
    });
  });
  return list;
}

/**
 * @param {Chat} chat
 * @returns {HTMLElement[]}
 */
export function integrations_section(chat) {
  const list = key_list(chat);
  const writable = [...chat.rooms.values()].filter((room) => room.privacy !== "direct" && room.may_write);
  const rooms = writable.map(({ name }) => [name, name]).sort(([a], [b]) => a.localeCompare(b));
  /**
   * Creates a token, and shows it in `place`.
   * @type {(place: HTMLElement, settings: object, url?: (token: string) => string, advice?: string) => Promise<string | void>}
   */
  const create = async (place, settings, url, advice = "") => {
    const key = random(32);
    const error = await chat.change({ type: "add_token", key, ...settings });
    if (error) return error;
    const token = encode_token(key);
    const lines = [...(url ? [["URL", url(token)]] : []), ["Token", token]];
    const terms = lines.flatMap(([term, text]) => [make("dt", {}, term), make("dd", {}, ...copyable(text))]);
    const remark = make("p", { class: "small" }, `${advice} The token is shown only once.`.trim());
    place.replaceChildren(make("dl", { class: "subscription" }, ...terms), remark);
    place.scrollIntoView({ block: "nearest" });
    return list.reload();
  };

  const tool = select(Object.entries(INTEGRATIONS).map(([value, { title }]) => [value, title]));
  const target = select(rooms, writable.find((room) => room.is_open)?.name, { required: true });
  const bot = input({ maxlength: LIMITS.NAME_BYTES_MAX - " [bot]".length, placeholder: "The tool’s name" });
  const webhook = make("div", { id: "webhook", role: "status" });
  const connect = form(
    [labeled("Tool", tool), labeled("Posts to", target), labeled("Bot name", bot)],
    "Create webhook URL",
    () => {
      const [{ url, advice }, room] = [INTEGRATIONS[tool.value], target.value];
      const settings = { label: bot.value.trim() || tool.value, scope: "post", rooms: [room] };
      return create(
        webhook,
        settings,
        (token) => url(encodeURIComponent(room), token),
        `${advice ?? ""} ${ONE_ADDRESS}`,
      );
    },
  );

  const label = input({ required: true, maxlength: LIMITS.KEY_LABEL_BYTES_MAX });
  const [scope, room, days] = [select(SCOPES), select([["", "All rooms"], ...rooms]), select(LIFETIMES)];
  const result = make("div", { id: "token", role: "status" });
  const controls = [
    labeled("Label", label),
    labeled("Access", scope),
    labeled("Rooms", room),
    labeled("Expires", days),
  ];
  const add = form(controls, "Create token", () => {
    const until = Number(days.value) ? Date.now() + Number(days.value) * DAY_MS : undefined;
    return create(result, {
      label: label.value.trim(),
      scope: scope.value,
      rooms: room.value ? [room.value] : [],
      until,
    });
  });

  const authorship = "The tool posts under its own name, marked as a bot. It can’t read anything.";
  return [
    make("section", {}, make("h3", {}, "Connect a tool"), make("p", { class: "small" }, authorship), connect, webhook),
    make("section", {}, make("h3", {}, "Create a token for a script"), add, result),
    make("section", {}, make("h3", {}, "Your logins and tokens"), list.element),
  ];
}
