// Connects a job to its monitor: the token, the ping commands, and who may send pings.

import { create_bot_token } from "../admin/bot_token.js";
import { form, input, labeled } from "../base/dialog.js";
import { make } from "../base/dom.js";
import { bot_name } from "../base/names.js";
import { snippet } from "../base/snippet.js";
import { parse_senders } from "../commands/alert_settings.js";
import { JOB, curl_command, needs_ca, store_command, syncnet_command } from "./ping_commands.js";

/** @typedef {import("../client/chat.js").Chat} Chat */
/** @typedef {import("./ping_commands.js").Target} Target */

/**
 * @param {Chat} chat
 * @param {Target} monitor
 * @param {() => string[]} current_senders
 * @param {(senders: string[]) => Promise<string>} set_senders Returns the error, if there is one.
 * @returns {HTMLElement[]}
 */
export function monitor_setup(chat, monitor, current_senders, set_senders) {
  const senders = input({ id: "monitor-senders", value: current_senders().join(", "), placeholder: "ann, ci [bot]" });
  const saved = make("p", { class: "small", role: "status" });
  /** @type {(names: string[]) => Promise<string>} */
  const save = async (names) => {
    const error = await set_senders(names);
    if (!error) senders.value = names.join(", ");
    saved.textContent = error ? "" : `Saved. Pings are accepted from ${names.join(", ") || "everyone who can post"}.`;
    return error;
  };
  const label = make("div", { class: "stack" }, labeled("Accept pings only from (empty for everyone)", senders));
  const token = token_step(chat, monitor, async (bot) => {
    const allowed = current_senders();
    return allowed.length && !allowed.includes(bot) ? save([...allowed, bot]) : "";
  });
  return [
    make("h3", {}, `Set up ${monitor.name} in ${monitor.room}`),
    make("ol", { class: "steps" }, token, command_step(chat, monitor)),
    form([label], "Save senders", () => save(parse_senders(senders.value))),
    saved,
  ];
}

/**
 * @param {Chat} chat
 * @param {Target} monitor
 * @param {(bot: string) => Promise<string>} allow Adds the bot to the senders, and returns the error, if there is one.
 * @returns {HTMLElement}
 */
function token_step(chat, monitor, allow) {
  const result = make("div", { tabindex: -1 });
  /** @type {() => Promise<string | void>} */
  const create = async () => {
    const created = await create_bot_token(chat, monitor.name, monitor.room);
    if ("error" in created) return created.error;
    const bot = bot_name(created.label);
    const owner = created.is_team ? "belongs to the team" : "stops if your account is suspended";
    result.replaceChildren(
      snippet("Command that stores the token", store_command(monitor, created.token)),
      make("p", { class: "small" }, `The token is shown only once. It posts as ${bot}, which ${owner}.`),
    );
    result.focus();
    const error = await allow(bot);
    if (error) result.append(make("p", { class: "fault", role: "alert" }, `${bot} may not send pings yet: ${error}`));
  };
  result.append(chat.account ? form([], "Create token", create) : "A token needs an account. Create one in Settings.");
  return make("li", {}, "Store a token on the job’s machine, as the user who runs it.", result);
}

/**
 * @param {Chat} chat
 * @param {Target} monitor
 * @returns {HTMLElement}
 */
function command_step(chat, monitor) {
  const curl = curl_command(monitor, chat.link.servers);
  const notes = [
    "Both try every server, and the job runs even if all are down.",
    needs_ca() &&
      "For curl, copy the cluster’s ca.crt to the home directory. Behind a proxy with another certificate, omit --cacert.",
    curl.includes("%") && "In a crontab, write each % as \\%.",
  ];
  return make(
    "li",
    {},
    `Run the job with this command, replacing ${JOB}:`,
    snippet("Ping command for syncnet", syncnet_command(monitor)),
    "Or, on a machine without syncnet:",
    snippet("Ping command for curl", curl),
    make("p", { class: "small" }, notes.filter(Boolean).join(" ")),
  );
}
