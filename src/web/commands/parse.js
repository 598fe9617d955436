// Tells commands from messages. This module has no DOM dependencies. The commands are those of the terminal client, as
// listed in tests/cases/commands.json.

import { duration_warning } from "../base/parse_time.js";

/** The arguments and the description of each command. Optional arguments are in brackets. */
export const COMMANDS = /** @type {const} */ ({
  create: ["ROOM", "Create a public room and open it"],
  private: ["ROOM", "Create a private room and open it"],
  join: ["ROOM", "Open a room, and join it if you have left it"],
  leave: ["[ROOM]", "Leave a room"],
  rooms: ["", "List all rooms"],
  users: ["", "List all users"],
  who: ["[ROOM]", "List the users in a room"],
  whereami: ["", "Show your name, room and server"],
  history: ["[N|#N]", "Go back N messages (default: 20), or to number N"],
  since: ["[TIME]", "Go to the first unread message, or to a time such as 10m or 4:00"],
  search: ["WORDS", "Search all rooms"],
  msg: ["NAME[,NAME] [TEXT]", "Send a direct message; without TEXT, open the conversation"],
  me: ["TEXT", "Post an action, as in “* ann is on it”"],
  edit: ["TEXT", "Replace the text of your last message"],
  undo: ["[WORDS]", "Delete your last message, or the one that contains WORDS"],
  reply: ["TEXT", "Reply to the last message from another user"],
  "reply-to": ["WORDS TEXT", "Reply to the message that contains a word, or several in quotes"],
  thread: ["[WORDS]", "Show a message and its replies"],
  pin: ["[WORDS]", "Pin the last message, or the one that contains WORDS"],
  unpin: ["[WORDS]", "Unpin a message"],
  pins: ["", "Show the room’s pinned messages"],
  react: ["EMOJI [WORDS]", "Add or remove a reaction"],
  remind: ["TIME [WORDS]", "Repeat a message every TIME (1m to 24h) until it is taken"],
  upload: ["", "Choose files to attach"],
  download: ["[WORDS]", "Save the last file, or the one whose name contains WORDS"],
  cancel: ["", "Cancel your uploads and downloads"],
  files: ["", "List and delete your files"],
  alerts: ["", "List the open alerts of all rooms, with numbers"],
  take: ["[N|WORDS]", "Take alert N, the one that contains WORDS, or the last message"],
  ack: ["[N|WORDS]", "Same as /take"],
  release: ["[N|WORDS]", "Make an alert untaken again"],
  done: ["[N|WORDS]", "Mark an alert or a message as done"],
  "done-all": ["ROOM", "Mark all open alerts of a room as done"],
  settle: ["[N|WORDS]", "Same as /done"],
  inbox: ["", "Open your inbox"],
  notify: ["[all|mentions|muted|left|default]", "Show or set the room’s notification level"],
  mute: ["", "Same as /notify muted"],
  unmute: ["", "Same as /notify default"],
  escalate: ["[TIME NAME...|off]", "Show or set who is notified of untaken alerts: 5m ann, 15m bob, repeat 15m"],
  oncall: ["[NAME...|off]", "Show or set whom @oncall notifies in the room"],
  destinations: ["", "List where your inbox is sent, with the last results"],
  destination: ["add ENDPOINT [RECIPIENT] [priority N]|test N|remove N", "Change or test a destination"],
  monitors: ["", "List the job monitors of all rooms"],
  monitor: [
    "NAME EVERY [GRACE]|CRON [ZONE] [GRACE]|pause|resume|remove",
    "Create or change a job monitor, as in /monitor backup 24h or /monitor backup 0 3 * * 1-5",
  ],
  topic: ["[TEXT]", "Show or set the room’s topic"],
  invite: ["NAME", "Add a user to the room"],
  set: ["NAME owner|moderator|member|muted|banned", "Set a user’s role"],
  remove: ["NAME", "Remove a user from the room"],
  rename: ["ROOM", "Rename the room"],
  archive: ["", "Make the room read-only"],
  reopen: ["[WORDS]", "Reopen the done alert that contains WORDS; without WORDS, the archived room"],
  delete: ["ROOM", "Delete the open room and all its messages"],
  name: ["NAME", "Change your name"],
  ping: ["", "Show the round-trip time to the server"],
  status: ["", "Open the cluster view"],
  help: ["[COMMAND]", "List the commands, or describe one"],
  quit: ["", "Explain how to quit"],
});

/** @typedef {keyof typeof COMMANDS} CommandName */

/**
 * The first command of each group in `COMMANDS`, the group's title, and an example.
 * @type {[CommandName, string, string][]}
 */
export const GROUPS = [
  ["create", "Rooms", "/join ops"],
  ["history", "History", "/search disk in:ops after:2h"],
  ["msg", "Messages", "/reply-to deploy it is done"],
  ["upload", "Files", "/download"],
  ["alerts", "Alerts", "/take disk"],
  ["inbox", "Notifications", "/escalate 5m ann, 15m bob"],
  ["monitors", "Job monitors", "/monitor backup 24h 1h"],
  ["topic", "Room settings", "/set bob moderator"],
  ["name", "Other", "/help remind"],
];

/** @type {Record<string, CommandName>} */
export const ALIASES = { tell: "msg", dm: "msg", nick: "name", exit: "quit" };

/** A command that cannot run. Its message is for the user. */
export class CommandError extends Error {}

/** @type {(name: CommandName) => string} */
export const usage = (name) => `/${name} ${COMMANDS[name][0]}`.trim();

/**
 * @param {string} word
 * @returns {CommandName | undefined}
 */
export function command_named(word) {
  const name = word.toLowerCase();
  if (Object.hasOwn(ALIASES, name)) return ALIASES[name];
  return Object.hasOwn(COMMANDS, name) ? /** @type {CommandName} */ (name) : undefined;
}

/**
 * Returns the first word of a text, and the rest. A rest that starts on a new line keeps its indentation.
 * @param {string} text
 * @returns {[string, string]}
 */
export function split_word(text) {
  const [head = "", word = ""] = /^(\S*)[^\S\n]*\n*/.exec(text) ?? [];
  return [word, text.slice(head.length).trimEnd()];
}

/**
 * Returns a warning if a duration in a command may not mean what the user expects.
 * @param {CommandName} name
 * @param {string} rest
 * @returns {string | undefined}
 */
export function unit_warning(name, rest) {
  const words = rest.split(/[\s,]+/);
  /** @type {Partial<Record<CommandName, string[]>>} */
  const durations = {
    since: [rest],
    search: words.map((word) => /^(?:after|before):(.*)/i.exec(word)?.[1] ?? ""),
    remind: words.slice(0, 1),
    escalate: words,
    monitor: words.slice(1),
  };
  return durations[name]?.map(duration_warning).find(Boolean);
}

/** @type {(name: string) => string} */
export const user_name = (name) => name.replace(/^@/, "");

/**
 * Parses the arguments of `/msg`. Fails if a space next to a comma, or between two mentions, makes it unclear where the
 * names end.
 * @param {string} rest
 * @returns {{recipients: string[], text: string} | null}
 */
export function parse_direct_message(rest) {
  const [names, text] = split_word(rest);
  const is_ambiguous = names.endsWith(",") || text.startsWith(",") || (names.startsWith("@") && text.startsWith("@"));
  const recipients = names.split(",").map(user_name).filter(Boolean);
  return is_ambiguous || !recipients.length ? null : { recipients, text };
}

/**
 * A text that starts with a slash is never a message, unless it starts with two. Neither is a known command after
 * spaces, which may have been typed by accident.
 * @param {string} input
 * @returns {{text: string} | {command: CommandName, rest: string} | {error: string}}
 */
export function parse_input(input) {
  if (input.startsWith("//")) return { text: input.slice(1) };
  const [word, rest] = split_word(input.trimStart());
  const command = word.startsWith("/") ? command_named(word.slice(1) || "help") : undefined;
  if (command) {
    const is_incomplete = !rest && /^[A-Z]/.test(COMMANDS[command][0]);
    return is_incomplete ? { error: `Usage: ${usage(command)}` } : { command, rest };
  }
  if (!input.startsWith("/")) return { text: input };
  const shown = word.length > 40 ? `${word.slice(0, 40)}…` : word;
  return { error: `Unknown command ${shown}. /help lists the commands, and /${shown} sends it as a message.` };
}

/**
 * Returns what to type in order to send a text as a message.
 * @type {(text: string) => string}
 */
export const as_input = (text) => text.replace(/^\//, "//");
