// The section of the settings in which users connect integrations, and create and revoke their tokens.

import { LIMITS } from "../base/definitions.js";
import { form, input, labeled, select } from "../base/dialog.js";
import { make } from "../base/dom.js";
import { SHARED_BASE } from "../base/site.js";
import { random } from "../base/store.js";
import { SCOPES, key_list } from "./access.js";
import { BOT_LABEL_BYTES_MAX, create_bot_token, create_named_bot_token } from "./bot_token.js";
import { DAY_MS, copyable, encode_token } from "./parts.js";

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
const LIFETIMES = [
  [0, "Never"],
  [7, "In 7 days"],
  [30, "In 30 days"],
  [365, "In a year"],
];

/**
 * @param {HTMLElement} place
 * @param {Record<string, string>} values A new token, and what goes with it.
 * @param {...string} remarks
 */
function show_token(place, values, ...remarks) {
  const terms = Object.entries(values).flatMap(([term, text]) => [
    make("dt", {}, term),
    make("dd", {}, ...copyable(text)),
  ]);
  const notes = ["The token is shown only once.", ...remarks].map((text) => make("p", { class: "small" }, text));
  place.replaceChildren(make("dl", { class: "subscription" }, ...terms), ...notes);
  place.scrollIntoView({ block: "nearest" });
}

/**
 * @param {Chat} chat
 * @returns {HTMLElement[]}
 */
export function integrations_section(chat) {
  const list = key_list(chat);
  const writable = [...chat.rooms.values()].filter((room) => room.privacy !== "direct" && room.may_write);
  const rooms = writable.map(({ name }) => [name, name]).sort(([a], [b]) => a.localeCompare(b));

  const tool = select(Object.entries(INTEGRATIONS).map(([value, { title }]) => [value, title]));
  const target = select(rooms, writable.find((room) => room === chat.room)?.name, { required: true });
  const bot = input({ maxlength: BOT_LABEL_BYTES_MAX, placeholder: "The tool’s name" });
  const webhook = make("div", { id: "webhook", role: "status" });
  const connect = form(
    [labeled("Tool", tool), labeled("Posts to", target), labeled("Bot name", bot)],
    "Create webhook URL",
    async () => {
      const [{ url, advice }, room, name] = [INTEGRATIONS[tool.value], target.value, bot.value.trim()];
      const created = await (name
        ? create_named_bot_token(chat, name, room)
        : create_bot_token(chat, tool.value, room));
      if ("error" in created) return created.error;
      const { token, label, is_team } = created;
      const owner = is_team
        ? `${label} belongs to the team, and is listed under All integrations.`
        : `${label} is your personal bot. It stops with your account, unless an administrator adopts it.`;
      show_token(
        webhook,
        { URL: url(encodeURIComponent(room), token), Token: token },
        `${advice} ${ONE_ADDRESS}`,
        owner,
      );
      return list.reload();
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
  const add = form(controls, "Create token", async () => {
    const until = Number(days.value) ? Date.now() + Number(days.value) * DAY_MS : undefined;
    const key = random(32);
    const settings = { label: label.value.trim(), scope: scope.value, rooms: room.value ? [room.value] : [], until };
    const error = await chat.change({ type: "add_token", key, ...settings });
    if (error) return error;
    show_token(result, { Token: encode_token(key) });
    return list.reload();
  });

  const authorship = "The tool posts under its own name, marked as a bot. It can’t read anything.";
  return [
    make("section", {}, make("h3", {}, "Connect a tool"), make("p", { class: "small" }, authorship), connect, webhook),
    make("section", {}, make("h3", {}, "Create a token for a script"), add, result),
    make("section", {}, make("h3", {}, "Your logins and tokens"), list.element),
  ];
}
