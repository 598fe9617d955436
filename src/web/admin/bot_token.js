// Creates the token with which a tool posts to a room: of a team integration if possible, and otherwise of a personal bot.

import { LIMITS } from "../base/definitions.js";
import { bot_name } from "../base/names.js";
import { random } from "../base/store.js";
import { encode_token } from "./parts.js";

export const BOT_LABEL_BYTES_MAX = LIMITS.NAME_BYTES_MAX - bot_name("").length;
const NAME_CONFLICTS = ["name_owned", "name_taken", "confusable_name"];

/** @typedef {import("../client/chat.js").Chat} Chat */
/** @typedef {{token: string, label: string, is_team: boolean} | {error: string, code: string}} BotToken */

/**
 * Creates a token for a bot whose name the user has not chosen. The label is shortened, or gets a suffix, if necessary.
 * @param {Chat} chat
 * @param {string} label
 * @param {string} room_name
 * @returns {Promise<BotToken>}
 */
export async function create_bot_token(chat, label, room_name) {
  const owner = is_for_team(chat, room_name) ? "team" : shorten(chat.me, BOT_LABEL_BYTES_MAX / 2 - 1);
  /** @type {(suffix: string) => Promise<BotToken>} */
  const create = (suffix) =>
    create_named_bot_token(chat, shorten(label, BOT_LABEL_BYTES_MAX - byte_length(suffix)) + suffix, room_name);
  for (const suffix of ["", `-${owner}`]) {
    const result = await create(suffix);
    if ("token" in result || !NAME_CONFLICTS.includes(result.code)) return result;
  }
  return create(`-${random(2)}`);
}

/**
 * Creates a token for the bot with exactly this label.
 * @param {Chat} chat
 * @param {string} label
 * @param {string} room_name
 * @returns {Promise<BotToken>}
 */
export async function create_named_bot_token(chat, label, room_name) {
  const key = random(32);
  const [token, rooms] = [encode_token(key), [room_name]];
  const request = { add_integration: { bot: label, token, rooms } };
  const team = is_for_team(chat, room_name) ? await chat.request_change({ type: "ownership", request }) : null;
  const is_team = team !== null && team.code !== "not_yet";
  const { code, text } = is_team
    ? team
    : await chat.request_change({ type: "add_token", key, label, scope: "post", rooms });
  return code ? { code, error: explain(code, label) ?? text } : { token, label, is_team };
}

/**
 * @param {Chat} chat
 * @param {string} room_name
 * @returns {boolean} Whether the user may connect a team integration to the room.
 */
function is_for_team(chat, room_name) {
  const room = chat.rooms.named(room_name);
  return chat.is_administrator && (!room || chat.moderates(room));
}

/**
 * @param {string} code
 * @param {string} label
 * @returns {string | undefined} An error about the name. The server's own calls it a label, which no form does.
 */
function explain(code, label) {
  if (NAME_CONFLICTS.includes(code)) {
    return `The bot name ${label} is taken, or looks like the name of a user or another bot. Choose another.`;
  }
  if (code !== "bad_name") return undefined;
  return "This bot name is too long, starts with / or -, or contains an invisible character. Choose another.";
}

/** @type {(text: string) => number} */
const byte_length = (text) => new TextEncoder().encode(text).length;

/** @type {(text: string, bytes: number) => string} */
const shorten = (text, bytes) => text.slice(0, new TextEncoder().encodeInto(text, new Uint8Array(bytes)).read);
