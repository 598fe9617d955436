// Runs the slash commands. A command that is used wrongly throws a `CommandError` before it has any effect.

import { COMMANDS, ESCAPE_HELP, GROUPS, HISTORY_DEFAULT, LIMITS } from "../base/definitions.js";
import { describe_alert_state, describe_pages, describe_take } from "../client/alerts.js";
import { confirm_closing } from "../panels/close_alerts.js";
import { show_users } from "../panels/directory.js";
import { confirm_monitor_removal, show_monitors } from "../panels/monitors.js";
import { browse_rooms } from "../panels/room_dialogs.js";
import {
  DELETE_EFFECT,
  archive_room,
  delete_room,
  leave_room,
  set_role,
  unarchive_room,
} from "../panels/room_endings.js";
import { confirm_action, dialog } from "../base/dialog.js";
import { at, make } from "../base/dom.js";
import { parse_time } from "../base/parse_time.js";
import { local_zone, span } from "../base/time.js";
import { show_own_files } from "../files/own_files.js";
import { invalid_time } from "../search/query.js";
import { describe_rejection, thread_of } from "../client/operations.js";
import { message_of } from "../client/connection/session.js";
import { is_message } from "../client/rooms/timeline.js";
import { discard } from "../client/withdrawal.js";
import { excerpt } from "../files/attachment.js";
import { one_line } from "../messages/rows.js";
import {
  EMERGENCY_TEST_EFFECT,
  ESCALATION_HELP,
  ON_CALL_HELP,
  SCHEDULE_HELP,
  TAKE_HELP,
  describe_escalation,
  describe_on_call,
  describe_policy,
  escalation_operation,
  format_range,
  no_destination_warning,
  paging_operation,
  parse_destination,
  parse_escalation,
  parse_monitor,
  parse_on_call,
  parse_paging,
  parse_take,
} from "./alert_settings.js";
import {
  OVERRIDE_HELP,
  ROTATION_HELP,
  describe_next_handover,
  describe_rotation,
  parse_override,
  parse_rotation,
  shift_operation,
} from "./rotation.js";
import {
  CommandError,
  command_named,
  join_bot_names,
  parse_direct_message,
  parse_reminder,
  parse_reply_to,
  split_word,
  unit_warning,
  usage,
  user_name,
} from "./parse.js";
import {
  describe_alert,
  find_alert,
  find_message,
  find_messages,
  find_others,
  find_queued,
  last_own_message,
  last_queued,
} from "./targets.js";

/** @import { Query, ResponseTo } from "../client/protocol.js" */
/** @import { NotificationLevel } from "../client/protocol/requests.js" */

const ROLES = ["owner", "moderator", "member", "muted", "banned"];
const UNAVAILABLE = "This is unavailable until all servers are upgraded.";
const EXCERPT_LENGTH_MAX = 80;
const LEVELS = ["all", "mentions", "muted", "left", "default"];

/** @typedef {import("../client/chat.js").Chat} Chat */
/** @typedef {import("../client/rooms/rooms.js").Room} Room */
/** @typedef {import("./parse.js").CommandName} CommandName */
/**
 * What commands do with the views. `print` shows a text to this user only.
 * @typedef {{print: (text: string) => void, search: (text: string) => void, show_inbox: () => void,
 *   show_cluster: () => void, show_thread: (seq: number) => void, show_pins: () => void, show_notifications: () => void,
 *   cards: import("../files/cards.js").FileCards, cancel_uploads: () => void}} Views
 */
/** @typedef {{chat: Chat, views: Views, room: Room, name: CommandName, rest: string}} Call */
/** @typedef {(call: Call) => unknown} Handler */

/** @type {(message: string) => never} */
const fail = (message) => {
  throw new CommandError(message);
};

/** @type {(call: Call) => never} */
const misused = ({ name }) => fail(`Usage: ${usage(name)}`);

/** @type {(call: Call) => string} */
const new_room_name = (call) => call.rest.replace(/^#(?=.)/, "");

/** @type {(call: Call, count: number) => string[]} */
const arguments_of = (call, count) => {
  const words = join_bot_names(call.rest.split(/\s+/));
  return words.length === count ? words : misused(call);
};

/** @type {(call: Call) => Room} */
const named_room = ({ chat, room, rest }) =>
  rest ? (chat.rooms.typed(rest) ?? fail(`There is no room ${rest}. /rooms lists the rooms.`)) : room;

/** @type {(call: Call) => void} */
const require_account = ({ chat, name }) => void (chat.account || fail(`/${name} needs an account. See Settings.`));

/** @type {(call: Call, person: string, standing: string | null) => void} */
const place = ({ chat, room }, person, standing) => set_role(chat, room, user_name(person), standing);

/**
 * Discards a queued message, or deletes a stored one after a question.
 * @type {Handler}
 */
const undo = ({ chat, views, room, rest }) => {
  const queued = rest ? find_queued(chat, room, rest) : [last_queued(chat, room) ?? []].flat();
  if (queued.length > 1) fail(`${queued.length} queued messages match. Add words to select the one to discard.`);
  if (queued.length) {
    const text = excerpt({ text: message_of(queued[0])?.text }, EXCERPT_LENGTH_MAX);
    views.print(`Discarded the queued ${queued[0].act.edit ? "edit" : "message"} “${text}”.`);
    return discard(chat, queued[0]);
  }
  const found = rest
    ? find_messages(room, rest, (item) => chat.may_delete(item, room))
    : [last_own_message(chat, room)];
  if (found.length > 1) fail(`${found.length} messages match. Add words to select the one to delete.`);
  const [item] = found;
  const quote = make("p", { dir: "auto" }, `“${one_line(item)}”`);
  const title = item.user === chat.me ? "Delete your message?" : `Delete the message from ${item.user}?`;
  return confirm_action(title, [quote, "It is deleted for everyone. This can’t be undone."], "Delete", () =>
    chat.operations.submit({ delete: { room: room.id, seq: item.seq } }),
  );
};

/**
 * Replaces the text of the user's last message, stored or queued.
 * @type {Handler}
 */
const edit = ({ chat, room, rest: text }) => {
  const queued = last_queued(chat, room);
  if (!queued) return chat.operations.submit({ edit: { room: room.id, seq: last_own_message(chat, room).seq, text } });
  const { act, to, thread } = queued;
  discard(chat, queued);
  if (to) return chat.operations.post_direct(to, text);
  const post = { ...act.post, room: room.id, text };
  return chat.operations.submit(act.edit ? { edit: { ...act.edit, text } } : { post }, { thread });
};

/** @type {(call: Call, parent: import("../client/rooms/rooms.js").Item, text: string) => void} */
const reply = ({ chat, room }, parent, text) =>
  chat.operations.post(room, chat.operations.reply_prefix(parent) + text, {
    reply_to: parent.reply_to ? parent.seq : thread_of(parent),
  });

/**
 * Prints the response to a query.
 * @type {<T extends Query["type"]>(call: Call, query: {type: T} & Query<T>,
 *   format: (response: Exclude<ResponseTo<T>, {type: "refused"}>) => string) => Promise<void>}
 */
const report = async ({ chat, views }, query, format) => {
  const response = await chat.ask(query);
  const settings = /** @type {ResponseTo<"alert_settings">} */ (response);
  if (settings.code) return views.print(settings.text);
  const text = format(/** @type {Parameters<typeof format>[0]} */ (response));
  views.print(`${text} ${no_destination_warning(settings)}`.trimEnd());
};

/**
 * Makes a change, if there is one, and prints the room's shifts.
 * @type {(call: Call, change: import("./rotation.js").ShiftChange | "") => Promise<void>}
 */
const change_shifts = async (call, change) => {
  const operation = change && shift_operation(call.room.id, change);
  const outcome = operation ? await call.chat.operations.perform_if_supported(operation) : {};
  if (operation && outcome.code) call.views.print(describe_rejection(operation, outcome));
  else await report(call, { type: "alert_settings", room: call.room.id }, describe_rotation);
};

/**
 * Like `change_shifts`, but asks first if the change ends the rotation or an override.
 * @type {(call: Call, change: import("./rotation.js").ShiftChange | "") => void}
 */
const confirm_shifts = (call, change) => {
  const [run, room] = [() => change_shifts(call, change), call.room.name];
  if (change && "end_rotation" in change) {
    const effect = "Its schedule and its overrides are deleted, and its current user stays on call.";
    confirm_action(`End the rotation of ${room}?`, [effect], "End the rotation", run);
  } else if (change && "remove_override" in change) {
    const title = `Remove override ${change.remove_override.number} from ${room}?`;
    confirm_action(title, ["The rotation decides again who is on call at that time."], "Remove", run);
  } else run();
};

/** The alerts as `/alerts` last numbered them. @type {import("../client/alerts.js").Alert[]} */
let numbered = [];

/**
 * Takes an alert, and says until when it is quiet, unless its card in this room shows that.
 * @param {Call} call
 * @param {import("../client/alerts.js").Alert} alert
 * @param {number | null} for_ms
 * @returns {Promise<void>}
 */
async function take_alert({ chat, views, room }, alert, for_ms) {
  const operation = { take: { room: alert.room_id, seq: alert.seq, ...(for_ms && { for_ms }) } };
  const outcome = chat.operations.perform(operation);
  chat.by.sent();
  const { code, text = "" } = await outcome;
  if (code) return chat.by.note(text);
  if (!for_ms && alert.room_id === room.id) return;
  const ms = for_ms ?? (await chat.ask({ type: "alert_settings", room: alert.room_id })).paging?.take_limit_ms;
  if (!ms) return;
  const end = describe_take({ until: Date.now() + ms, snoozed: Boolean(for_ms), lapsed: false });
  views.print(`${for_ms ? `Snoozed ${describe_alert(alert)}\n` : ""}${end.join(". ")}.`);
}

/**
 * @param {"take" | "release" | "settle"} action
 * @returns {Handler}
 */
function handle(action) {
  return (call) => {
    const { chat, views, room, name } = call;
    const why = action === "take" ? TAKE_HELP : `/${name} takes no duration. /take with one snoozes an alert.`;
    const { words: rest, for_ms } = parse_take(call.rest, action === "take") ?? fail(`Nothing was done. ${why}`);
    if (!chat.supports({ take: { for_ms } })) fail(`Nothing was done. ${UNAVAILABLE}`);
    const { all } = chat.alerts;
    let alert;
    if (/^\d+$/.test(rest) && numbered.length) {
      const listed = numbered[Number(rest) - 1] ?? fail(`The last list has no alert ${rest}.`);
      alert = chat.alerts.find(listed.room_id, listed) ?? fail(`Alert ${rest} is no longer open.`);
    } else if (/^\d{1,2}$/.test(rest)) fail("List the alerts with /alerts first.");
    else if (rest) alert = find_alert(all, room, rest);
    else if (action === "release") {
      alert = find_alert(
        all.filter(({ assignee }) => assignee === chat.me),
        room,
        "",
      );
    }
    const is_own_release = action === "release" && !rest;
    const target =
      alert ??
      (is_own_release ? find_message(room, "", (item) => item.assignee === chat.me) : find_others(chat, room, rest));
    if (for_ms)
      alert ??= chat.alerts.find(room.id, target) ?? fail("Nothing was done. Only an open alert can be snoozed.");
    if (alert && action === "take") take_alert(call, alert, for_ms);
    else chat.operations.handle(action, { room: alert?.room_id ?? room.id, seq: target.seq });
    if (alert && alert.room_id !== room.id && !for_ms) views.print(`/${action}: ${describe_alert(alert)}`);
  };
}

/** @satisfies {Partial<Record<CommandName, Handler>>} */
const ROOM_COMMANDS = {
  create: (call) => call.chat.operations.create(new_room_name(call)),
  private: (call) => {
    require_account(call);
    call.chat.operations.create(new_room_name(call), { is_private: true });
  },
  join: (call) => {
    const room = named_room(call);
    call.chat.membership.join(room);
    call.chat.by.open(room);
  },
  leave: (call) => leave_room(call.chat, named_room(call)),
  rooms: ({ chat }) => browse_rooms(chat),
  who: (call) =>
    report(call, { type: "who", room: named_room(call).id }, ({ here, away }) =>
      call.chat.is_live
        ? `Online: ${here.join(", ") || "no one"}. Away: ${away.join(", ") || "no one"}.`
        : `Members: ${[...here, ...away].join(", ")}. Without a quorum, it is unknown who is online.`,
    ),
  topic: ({ chat, views, room, rest }) =>
    rest ? chat.operations.submit({ topic: { room: room.id, text: rest } }) : views.print(room.topic || "No topic."),
  invite: (call) => place(call, arguments_of(call, 1)[0], "member"),
  remove: (call) => place(call, arguments_of(call, 1)[0], null),
  set: (call) => {
    const [person, role] = arguments_of(call, 2);
    place(call, person, ROLES.includes(role.toLowerCase()) ? role.toLowerCase() : misused(call));
  },
  rename: (call) => call.chat.operations.submit({ title: { room: call.room.id, name: new_room_name(call) } }),
  archive: ({ chat, room }) => archive_room(chat, room),
  reopen: ({ chat, room, rest }) => {
    const is_room = !rest || chat.rooms.typed(rest) === room;
    if (is_room) return unarchive_room(chat, room);
    const { seq } = find_message(room, rest, (item) => item.is_alert === true && item.state === "done");
    return chat.operations.submit({ reopen: { room: room.id, seq } });
  },
  delete: ({ chat, room, rest }) =>
    chat.rooms.typed(rest) === room
      ? delete_room(chat, room)
      : fail(`You are in ${room.name}. Type /delete ${room.name} to delete it and all its messages. ${DELETE_EFFECT}`),
  history: (call) => {
    const { chat, room, rest } = call;
    if (/^#[1-9]\d{0,14}$/.test(rest)) {
      const seq = Number(rest.slice(1));
      return seq > room.seq ? fail(`This room has no message ${seq}.`) : chat.by.open(room, { message: seq });
    }
    const count = /^[1-9]\d{0,8}$/.test(rest) ? Number(rest) : rest ? misused(call) : HISTORY_DEFAULT;
    const messages = room.items.filter(is_message);
    const message = Math.max(1, room.seq - count + 1);
    if (room.is_cut || (count > messages.length && !room.is_whole)) chat.by.open(room, { message });
    else chat.by.open(room, messages.slice(-count)[0]?.position);
  },
  since: ({ chat, views, room, rest }) => {
    if (!rest) return room.fresh ? chat.by.open(room, room.fresh) : views.print("No unread messages.");
    const { start } = parse_time(rest) ?? fail(invalid_time(rest));
    const first = room.items.find((item) => item.event !== "note" && item.time >= start);
    const is_covered =
      room.is_whole || room.timeline.events.some(({ position, time }) => position >= room.first && time < start);
    if (first ? !is_covered : room.is_cut) chat.by.open(room, { time: start });
    else if (first) chat.by.open(room, first.position);
    else views.print(`No messages since ${rest}.`);
  },
};

/** @satisfies {Partial<Record<CommandName, Handler>>} */
const MESSAGE_COMMANDS = {
  msg: (call) => {
    require_account(call);
    const { recipients, text } = parse_direct_message(call.rest) ?? misused(call);
    if (text) call.chat.operations.post_direct(recipients, text);
    else call.chat.operations.open_direct(recipients);
  },
  me: ({ chat, room, rest }) => chat.operations.post(room, `* ${chat.me} ${rest}`),
  edit,
  undo,
  reply: (call) => reply(call, find_others(call.chat, call.room, ""), call.rest),
  "reply-to": (call) => {
    const { words, text } = parse_reply_to(call.rest) ?? misused(call);
    reply(call, find_message(call.room, words), text);
  },
  thread: ({ views, room, rest }) => {
    const latest = rest ? undefined : room.items.findLast((item) => item.reply_to || room.timeline.count_replies(item));
    views.show_thread(thread_of(latest ?? find_message(room, rest)));
  },
  pin: ({ chat, room, rest }) => chat.operations.pin(find_message(room, rest), true),
  unpin: ({ chat, room, rest }) =>
    chat.operations.pin(
      find_message(room, rest, (item) => Boolean(item.pin)),
      false,
    ),
  pins: ({ views }) => views.show_pins(),
  react: ({ chat, room, rest }) => {
    const [sign, words] = split_word(rest);
    chat.operations.react(find_others(chat, room, words), sign);
  },
  remind: (call) => {
    const { every_ms, words } =
      parse_reminder(call.rest) ??
      fail(`Usage: ${usage("remind")}. TIME is ${format_range(LIMITS.REMINDER_INTERVAL_RANGE)}.`);
    call.chat.operations.remind(find_message(call.room, words), every_ms);
  },
  search: ({ views, rest }) => views.search(rest),
  upload: ({ rest }) => (rest ? fail("A browser can’t read a path. Type /upload alone.") : at("attach").click()),
  download: ({ views, room, rest }) => {
    const { attachment } = find_message(room, rest, (item) => Boolean(item.attachment));
    if (attachment) views.cards.get(attachment).download();
  },
  files: (call) => {
    require_account(call);
    show_own_files(call.chat);
  },
  cancel: ({ views }) => views.cancel_uploads(),
};

/** @type {Handler} */
const notify = (call) => {
  const { chat, room } = call;
  const level = call.rest.toLowerCase();
  if (level && !LEVELS.includes(level)) misused(call);
  if (level === "left") return leave_room(chat, room);
  require_account(call);
  if (level)
    return chat.membership.set_level(room, level === "default" ? null : /** @type {NotificationLevel} */ (level));
  return report(call, { type: "notification_settings" }, ({ levels, topic }) => {
    return `Notification level: ${new Map(levels).get(room.id) ?? "default"}. Inbox topic: ${topic}`;
  });
};

/** @satisfies {Partial<Record<CommandName, Handler>>} */
const ALERT_COMMANDS = {
  alerts: ({ chat, views }) => {
    numbered = chat.alerts.all;
    const lines = numbered.map((alert, index) => {
      const state = describe_alert_state(alert);
      return `${index + 1}. ${describe_alert(alert)} ${state} ${describe_pages(alert.paging)}`.trimEnd();
    });
    if (chat.alerts.watcher.status !== "fresh") lines.push("The list of alerts could not be confirmed with a quorum.");
    views.print(lines.join("\n") || "No open alerts.");
  },
  take: handle("take"),
  ack: handle("take"),
  release: handle("release"),
  done: handle("settle"),
  settle: handle("settle"),
  "done-all": (call) => confirm_closing(call.chat, call.chat.alerts.in_room(named_room(call).id), call.views.print),
  inbox: ({ views }) => views.show_inbox(),
  notify,
  mute: (call) => notify({ ...call, rest: "muted" }),
  unmute: (call) => notify({ ...call, rest: "default" }),
  escalate: (call) => {
    const { chat, room, rest } = call;
    if (!rest) return report(call, { type: "alert_settings", room: room.id }, describe_escalation);
    const escalation = parse_escalation(rest) ?? fail(`Usage: ${usage("escalate")}. ${ESCALATION_HELP}`);
    return chat.operations.submit(escalation_operation(room.id, escalation));
  },
  oncall: (call) => {
    const { chat, room, rest } = call;
    if (!rest)
      return report(call, { type: "alert_settings", room: room.id }, (settings) =>
        `${describe_on_call(settings.on_call)} ${describe_next_handover(settings)}`.trimEnd(),
      );
    const { users } = parse_on_call(rest) ?? fail(`Usage: ${usage("oncall")}. ${ON_CALL_HELP}`);
    return chat.operations.submit({ on_call: { room: room.id, users } });
  },
  rotation: (call) =>
    confirm_shifts(
      call,
      call.rest && (parse_rotation(call.rest) ?? fail(`Usage: ${usage("rotation")}. ${ROTATION_HELP}`)),
    ),
  override: (call) =>
    confirm_shifts(call, parse_override(call.rest) ?? fail(`Usage: ${usage("override")}. ${OVERRIDE_HELP}`)),
  paging: ({ chat, views, room, rest }) => {
    if (rest) {
      const change =
        parse_paging(rest) ?? fail(`Usage: /paging threshold 3|4|5, or /paging take TIME|off. ${TAKE_HELP}`);
      return chat.operations.submit(paging_operation(room.id, change));
    }
    return chat
      .ask({ type: "alert_settings", room: room.id })
      .then(({ code, text, paging }) => views.print(code ? text : paging ? describe_policy(paging) : UNAVAILABLE));
  },
  destinations: (call) => {
    require_account(call);
    call.views.show_notifications();
  },
  destination: (call) => {
    const request = parse_destination(call.rest) ?? misused(call);
    require_account(call);
    /** @type {() => Promise<void>} */
    const run = async () => {
      const error = await call.chat.change(request);
      if (error) call.views.print(error);
      else if ("emergency" in request) call.views.print(`${EMERGENCY_TEST_EFFECT} /destinations shows its result.`);
      else call.views.show_notifications();
    };
    const effect = "Your alerts and mentions are no longer sent there. /destinations lists the numbers.";
    if (request.type === "remove_destination")
      confirm_action(`Remove destination ${request.destination}?`, [effect], "Remove", run);
    else run();
  },
  monitors: ({ chat }) => show_monitors(chat),
  monitor: ({ chat, room, rest }) => {
    const monitor = parse_monitor(rest, local_zone()) ?? fail(`Usage: ${usage("monitor")}. ${SCHEDULE_HELP}`);
    /** @type {() => void} */
    const run = () => chat.operations.submit({ monitor: { room: room.id, ...monitor } });
    if (monitor.change === "remove") confirm_monitor_removal(monitor.name, room.name, run);
    else run();
  },
};

/**
 * The type check fails if a command has no handler.
 * @type {Record<CommandName, Handler>}
 */
const HANDLERS = {
  ...ROOM_COMMANDS,
  ...MESSAGE_COMMANDS,
  ...ALERT_COMMANDS,
  users: ({ chat }) => show_users(chat),
  whereami: ({ chat, views, room }) => {
    const server = chat.link.is_up ? `connected to ${chat.server}` : "not connected";
    views.print(`You are ${chat.me}, in ${room.title(chat.me)} (${room.audience}), ${server}.`);
  },
  name: (call) => call.chat.operations.submit({ rename: { name: user_name(call.rest) } }),
  ping: ({ chat: { link, server }, views }) =>
    views.print(link.is_up ? `The last round trip to ${server} took ${span(link.round_trip)}.` : "Not connected."),
  status: ({ views }) => views.show_cluster(),
  help: ({ views, rest }) => {
    if (!rest || rest.toLowerCase() === "all") return show_commands();
    const name = command_named(rest.replace(/^\//, "")) ?? fail(`Unknown command ${rest}. /help lists the commands.`);
    return views.print(`${usage(name)}\n${COMMANDS[name][1]}.`);
  },
  quit: ({ views }) => views.print("To quit, close this tab. To log out, open Settings."),
};

/** @param {Call} call */
export function run_command(call) {
  HANDLERS[call.name](call);
  // The search view shows its own warning.
  const warning = call.name !== "search" && unit_warning(call.name, call.rest);
  if (warning) call.views.print(warning);
}

/** Lists all commands in a dialog. */
function show_commands() {
  const names = /** @type {CommandName[]} */ (Object.keys(COMMANDS));
  const lines = [...names.map((name) => [usage(name), COMMANDS[name][1]]), ESCAPE_HELP];
  const sections = GROUPS.map(([first, title, example], n) => {
    const end = n + 1 < GROUPS.length ? names.indexOf(GROUPS[n + 1][0]) : lines.length;
    const rows = lines
      .slice(names.indexOf(first), end)
      .flatMap(([syntax, effect]) => [make("dt", {}, make("code", {}, syntax)), make("dd", {}, effect)]);
    const heading = [make("h3", {}, title), make("p", {}, "Example: ", make("code", {}, example))];
    return make("section", { class: "command-group" }, ...heading, make("dl", { class: "commands" }, ...rows));
  });
  dialog("Commands", make("div", {}, ...sections));
}
