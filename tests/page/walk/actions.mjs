// The actions that the steps of a walk share.

import { Thread } from "./model.mjs";
import { same_place } from "./places.mjs";

/** @typedef {import("./walker.mjs").Walker} Walker */
/** @typedef {import("./model.mjs").Timeline} Timeline */

/**
 * Lets another user post a few messages, or more than fit on the screen.
 * @param {Walker} walker
 * @param {Timeline} [target] By default any, but often one that is open.
 */
export async function chatter({ random, model, team, room, thread }, target) {
  const any_room = random.pick(model.rooms);
  const recent = random.pick(any_room.messages.filter(({ is_deleted }) => !is_deleted).slice(-5));
  target ??= random.pick([room, thread, any_room, recent?.thread, random.pick(model.threads)]) ?? any_room;
  const count = random.chance(0.3) ? random.between(15, 45) : random.between(1, 3);
  await team.post(target, count, {
    author: random.pick(["mara", "lee"]),
    mention_at: random.between(0, 3 * count),
    lines: random.pick([1, 1, 2, 5]),
    is_also_in_room: random.chance(0.15),
  });
}

/** @param {Walker} walker Its open room gets new messages, whether or not something covers it. */
export async function post_behind(walker) {
  await walker.check();
  if (walker.tab.frame.cover) walker.cover(`posts behind ${walker.tab.frame.cover}`);
  await chatter(walker, walker.room);
  await walker.check();
}

/**
 * Performs an action with which the user chooses to pass unread messages.
 * @param {Walker} walker
 * @param {() => Promise<unknown>} action
 * @param {string} [label] The message that it must bring on screen.
 */
export async function jump(walker, action, label) {
  walker.markers.is_jumping = true;
  await action();
  await walker.check(() =>
    label ? [[`${label} is on screen`, walker.on_screen.some((row) => row.label === label), true]] : [],
  );
  walker.markers.is_jumping = false;
}

/**
 * Reloads, or goes Back or Forward. The screen must then be as it was at that entry of the history.
 * @param {Walker} walker
 * @param {"reload" | "goBack" | "goForward"} action
 */
export async function revisit(walker, action) {
  const { tab, page, model, markers } = walker;
  await walker.check();
  const places = new Map(tab.places);
  walker.log(action);
  markers.is_jumping = true;
  await page[action]();
  await page.waitForSelector("#rooms [data-room]", { state: "attached" });
  if (action === "reload") tab.marked_unread.clear();
  await walker.check(() => [...same_place(places.get(tab.frame.entry), tab.frame, model)]);
  markers.is_jumping = false;
  const { width, root, visible, at_end } = places.get(tab.frame.entry) ?? {};
  if (width !== tab.frame.width) return;
  const kind = action === "reload" ? "reload" : "Back or Forward";
  if (root) walker.cover(`${kind} to a thread`);
  if (!at_end.room && visible.some(({ is_in_panel }) => !is_in_panel)) walker.cover(`${kind} to a scrolled room`);
}

/**
 * Performs an action that must open a timeline at its first unread message, below a New line.
 * @param {Walker} walker
 * @param {Timeline} timeline
 * @param {() => Promise<unknown>} action
 */
export async function open_at_unread(walker, timeline, action) {
  const is_open = timeline === walker.room || timeline.root?.label === walker.tab.root;
  const first = is_open ? undefined : timeline.unread[0];
  walker.log(`opens ${timeline.name}`);
  await action();
  await walker.check(() => {
    const rows = walker.on_screen.filter((row) => row.timeline === timeline);
    const below = rows.find((row) => row.is_below_new_line);
    return [
      [`${timeline.name} is on screen`, rows.length > 0, true],
      ...(first ? [["message below the New line", below?.label, first.label]] : []),
    ];
  });
  if (first) walker.cover(`New line in a ${timeline instanceof Thread ? "thread" : "room"}`);
}

/**
 * Shows a room without a panel.
 * @param {Walker} walker
 * @param {import("./model.mjs").Room} [room]
 */
export async function show_room(walker, room = walker.room ?? walker.model.rooms[0]) {
  const { tab, page } = walker;
  if (room !== walker.room || !(await page.isVisible("#scroll"))) {
    await open_at_unread(walker, room, async () => {
      await tab.select(`#rooms [data-room="${room.id}"]`);
      await tab.close_panels();
    });
  } else {
    await tab.close_panels();
    await walker.check();
  }
}

/** @param {Walker} walker Goes to the end of its room, where a view follows new messages even if it is covered. */
export async function catch_up(walker) {
  await show_room(walker);
  walker.log(`goes to the end of ${walker.room.name}`);
  await jump(walker, () =>
    walker.page.evaluate(() => {
      const [news, scroller] = ["#news", "#scroll"].map((selector) => document.querySelector(selector));
      if (news.checkVisibility()) news.click();
      else scroller.scrollTo(0, scroller.scrollHeight);
    }),
  );
}

/**
 * Searches for a message, and selects the result.
 * @param {Walker} walker
 * @param {import("./model.mjs").Message} message
 */
export async function find(walker, { label }) {
  const { page } = walker;
  walker.log(`searches for ${label}`);
  if (!(await page.isVisible("#sought"))) await page.click("#find");
  await page.fill("#sought", label);
  await jump(walker, () => page.locator(".hit", { hasText: label }).click(), label);
}

/**
 * Opens a thread from its summary in the room.
 * @param {Walker} walker
 * @param {Thread} thread
 */
export async function show_thread(walker, thread) {
  if (thread === walker.thread) return;
  await show_room(walker, thread.room);
  const summary = walker.page.locator(`#log [data-thread="${thread.root.seq}"]`);
  if (!(await summary.count())) await find(walker, thread.root);
  await jump(walker, async () => {
    await walker.tab.close_panels();
    await summary.click({ trial: true });
  });
  await open_at_unread(walker, thread, () => summary.click());
}

/**
 * Shows the open thread, or else the open room.
 * @param {Walker} walker
 * @returns {Promise<{timeline: Timeline, scroller: string, list: string, news: string, box: string}>}
 */
export async function active_pane(walker) {
  if (!walker.thread) await show_room(walker);
  return walker.thread
    ? {
        timeline: walker.thread,
        scroller: "#panel-scroll",
        list: "#panel-list",
        news: "#thread-news",
        box: "#thread-text",
      }
    : { timeline: walker.room, scroller: "#scroll", list: "#log", news: "#news", box: "#text" };
}
