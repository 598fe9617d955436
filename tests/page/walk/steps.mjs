// The steps of a walk. Each export is one, and works from whatever the previous step has left on screen.

import { once } from "node:events";
import { until } from "../stage.mjs";
import {
  active_pane,
  catch_up,
  chatter,
  find,
  jump,
  open_at_unread,
  post_behind,
  revisit,
  show_room,
  show_thread,
} from "./actions.mjs";
import { USER } from "./model.mjs";

/** @typedef {import("./walker.mjs").Walker} Walker */

/** @type {(walker: Walker) => import("./model.mjs").Thread} */
const followed_thread = ({ random, model }) =>
  random.pick(model.threads.filter(({ is_followed, room }) => is_followed || room.is_direct));

/** @type {(walker: Walker) => import("./model.mjs").Room} */
const public_room = ({ random, model }) => random.pick(model.rooms.filter(({ is_public }) => is_public));

/** @type {(walker: Walker, thread: import("./model.mjs").Thread, name: string) => Promise<void>} */
const select_in_threads_view = ({ page }, { room, root }, name) =>
  page.locator(`#overview-list > li[data-id="${room.id}:${root.seq}"]`).getByRole("button", { name }).click();

/** @param {Walker} walker */
export async function open_room(walker) {
  const room = walker.random.pick(walker.model.rooms.filter((room) => room !== walker.room));
  await chatter(walker, room);
  await walker.check();
  await show_room(walker, room);
}

/** @param {Walker} walker */
export async function switch_rooms_during_posts(walker) {
  const rooms = walker.random.shuffle(walker.model.rooms).slice(0, 3);
  for (const room of rooms) {
    walker.log(`opens ${room.name} without waiting`);
    await Promise.all([
      chatter(walker, walker.random.pick(rooms)),
      walker.tab.select(`#rooms [data-room="${room.id}"]`),
    ]);
  }
}

/** @param {Walker} walker */
export async function open_thread(walker) {
  await catch_up(walker);
  const [{ thread }] = await walker.team.post(walker.room, 1, { mention_at: walker.random.between(0, 1) });
  await walker.team.post(thread, 2);
  await show_thread(walker, thread);
  await chatter(walker, walker.thread);
  await post_behind(walker);
}

/** @param {Walker} walker */
export async function open_long_thread(walker) {
  const { random, team, tab } = walker;
  const thread = followed_thread(walker);
  await tab.close_panels();
  await team.post(thread, random.pick([23, 40, 130]), { mention_at: random.between(0, 40) });
  await walker.check();
  // Releases have no Threads view.
  if (walker.sought) {
    await show_thread(walker, thread);
  } else {
    await tab.select("#to-threads");
    await walker.check();
    await open_at_unread(walker, thread, () => select_in_threads_view(walker, thread, "Open"));
  }
  await post_behind(walker);
}

/** @param {Walker} walker */
export async function mark_thread_read(walker) {
  if (walker.sought) return;
  const thread = followed_thread(walker);
  await walker.tab.select("#to-threads");
  await walker.team.post(thread, walker.random.pick([2, 120]));
  await walker.check();
  walker.log(`marks ${thread.name} as read`);
  thread.read();
  await select_in_threads_view(walker, thread, "Mark as read");
}

/** @param {Walker} walker */
export async function use_replies_bar(walker) {
  const thread = followed_thread(walker);
  await show_room(walker, thread.room);
  await walker.team.post(thread, walker.random.between(1, 25));
  await walker.check();
  const name = walker.random.pick(["Open", "Dismiss"]);
  if (walker.sought && !(await walker.page.isVisible("#replies"))) return;
  walker.log(`selects ${name}`);
  walker.cover(`${name} in the replies bar`);
  if (name === "Dismiss") thread.room.threads.forEach((dismissed) => dismissed.read());
  await walker.page.locator("#replies").getByRole("button", { name }).click();
  if (name === "Open") await walker.page.waitForSelector("#panel-list .text");
}

/** @param {Walker} walker */
export async function toggle_following(walker) {
  const { random, model, page } = walker;
  const [threads, was_followed] = [model.threads.filter(({ room }) => !room.is_direct), random.chance(0.5)];
  const thread = random.pick(
    threads.filter(({ is_followed }) => is_followed === was_followed),
    threads,
  );
  await show_thread(walker, thread);
  /** @type {() => Promise<import("./counts.mjs").Count[]>} */
  const button = async () => [
    ["Following", await page.getAttribute("#following", "aria-pressed"), `${thread.is_followed}`],
  ];
  await walker.check(button);
  thread.is_followed = !thread.is_followed;
  walker.log(thread.is_followed ? "follows it" : "unfollows it");
  walker.cover(thread.is_followed ? "Follow" : "Unfollow");
  if (!thread.is_followed) thread.read();
  await walker.tab.acknowledged("follow", () => page.click("#following"));
  await walker.check(button);
  await walker.tab.close_panels();
  await chatter(walker, thread);
}

/** @param {Walker} walker */
export async function scroll(walker) {
  const { page, random } = walker;
  const { scroller, timeline } = await active_pane(walker);
  await page.hover(scroller, { position: { x: 4, y: 100 } });
  for (let turns = random.between(1, 3); turns > 0; turns -= 1) {
    const distance = random.between(-600, 900);
    walker.log(`scrolls ${timeline.name} by ${distance} px`);
    await jump(walker, () => Promise.all([page.mouse.wheel(0, distance), chatter(walker, timeline)]));
  }
}

/** @param {Walker} walker */
export async function jump_to_new_messages(walker) {
  const { news, timeline } = await active_pane(walker);
  const messages = await walker.team.post(timeline, 40, { lines: 2 });
  await walker.check();
  if (!(await walker.page.isVisible(news))) return;
  walker.cover("jump to new messages");
  const target = walker.thread ? timeline.unread[0] : messages.at(-1);
  await jump(walker, () => walker.page.click(news), target?.label);
}

/** @param {Walker} walker */
export async function write(walker) {
  const { box } = await active_pane(walker);
  const { page, tab, room, thread } = walker;
  const label = walker.team.next_label();
  walker.log(`writes ${label} in ${(thread ?? room).name}`);
  await page.fill(box, `${label} on it`);
  const { seq } = await tab.acknowledged("post", () =>
    page.locator(`form:has(${box})`).getByRole("button", { name: "Send" }).click(),
  );
  // Writing in a room ends Mark as unread, so what is on screen must be read again.
  if (!thread) tab.marked_unread.delete(room);
  await jump(
    walker,
    async () => walker.model.add({ label, seq, author: USER, room, thread, is_thread_only: Boolean(thread) }),
    label,
  );
}

/** @param {Walker} walker Marks a message of its active pane as unread. */
async function mark_unread(walker) {
  const { timeline, list } = await active_pane(walker);
  const { tab, page } = walker;
  const read = timeline.counted.filter(({ is_read }) => is_read).map(({ label }) => label);
  const target = walker.random.pick(
    walker.on_screen.filter((row) => row.timeline === timeline && row.is_clear && read.includes(row.label)),
  );
  if (!target) return;
  const row = tab.row(target.label, list).locator(".row");
  const more = row.getByRole("button", { name: "More" });
  await jump(walker, async () => {
    if (!(await more.isVisible())) await row.click({ position: { x: 4, y: 4 } });
    await more.click();
  });
  walker.log(`marks ${target.label} as unread`);
  walker.cover(`Mark as unread in a ${walker.thread ? "thread" : "room"}`);
  walker.markers.mark_unread(timeline, target.seq);
  walker.tabs.forEach(({ marked_unread }) => marked_unread.add(timeline));
  await tab.acknowledged(walker.thread ? "unread_replies" : "mark_unread", () =>
    page.getByRole("menuitem", { name: "Mark as unread" }).click(),
  );
  await walker.check();
  await walker.team.post(timeline, 1);
  await walker.check();
  walker.markers.held = null;
}

/** @param {Walker} walker */
export async function mark_room_unread(walker) {
  await show_room(walker);
  await mark_unread(walker);
}

/** @param {Walker} walker */
export async function mark_thread_unread(walker) {
  await show_thread(walker, followed_thread(walker));
  if (!walker.sought) await mark_unread(walker);
}

/** @param {Walker} walker */
export async function search(walker) {
  await catch_up(walker);
  await walker.page.click("#find");
  await post_behind(walker);
  await find(walker, walker.random.pick([...walker.model.messages.values()].filter(({ is_deleted }) => !is_deleted)));
}

/** @param {Walker} walker */
export async function open_dialog(walker) {
  if (!walker.thread) await catch_up(walker);
  await walker.page.keyboard.press(walker.random.pick(["Control+k", "Control+/"]));
  await walker.page.waitForSelector("dialog[open]");
  if (walker.thread) await chatter(walker, walker.thread);
  await post_behind(walker);
  await walker.page.keyboard.press("Escape");
}

/** @param {Walker} walker */
export async function open_other_view(walker) {
  const { thread } = walker;
  const panels = walker.size === "phone" ? [] : ["#who", "#pins"];
  const button = walker.random.pick(["#to-cluster", "#settings", ...panels]);
  walker.log(`selects ${button}`);
  if (panels.includes(button)) await catch_up(walker).then(() => walker.page.click(button));
  else await walker.tab.select(button);
  if (thread) await chatter(walker, thread);
  await post_behind(walker);
}

/** @param {Walker} walker */
export async function open_inbox_item(walker) {
  const { tab, page, model } = walker;
  await tab.select("#to-inbox");
  await post_behind(walker);
  const items = [...model.messages.values()].filter(({ is_in_inbox, is_deleted }) => is_in_inbox && !is_deleted);
  const { label } = walker.random.pick(items);
  const row = tab.row(label, "#overview-list");
  if (walker.sought && !(await row.count())) return;
  walker.log(`opens ${label}`);
  while (!(await row.count())) {
    const { length } = tab.display.inbox;
    await page.click("#overview-more");
    await walker.check(() => [["the Inbox has more rows", tab.display.inbox.length > length, true]]);
    walker.cover("older page of the Inbox");
  }
  await jump(walker, () => row.getByRole("button", { name: "Open" }).click(), label);
}

/** @param {Walker} walker */
export async function take_alert(walker) {
  const { tab, team } = walker;
  const { label, thread } = await team.alert(public_room(walker));
  await team.post(thread, 1);
  await tab.select("#to-alerts");
  await tab.acknowledged("take", () => tab.row(label, "#overview-list").locator("[data-action=take]").click());
  walker.log(`takes ${label}`);
  thread.is_followed = true;
  await team.post(thread, 2);
}

/** @param {Walker} walker */
export async function delete_messages(walker) {
  const { random, model, team } = walker;
  for (const timelines of [model.rooms, model.threads]) {
    const candidates = timelines
      .filter(({ counted }) => counted.length > 1)
      .flatMap(({ unread }) => unread.filter((message, index) => index === 0 || message.is_mention))
      .filter(
        (message) =>
          message.is_thread_only ||
          ![...model.messages.values()].some((other) => other !== message && other.thread.root === message),
      );
    if (!candidates.length) continue;
    await team.delete(random.pick(candidates));
    walker.cover("unread message deleted");
  }
}

/** @param {Walker} walker */
export async function flood_inbox(walker) {
  await walker.team.post(followed_thread(walker), 2);
  await walker.check();
  await walker.team.post(walker.random.pick(walker.model.rooms.filter(({ is_direct }) => is_direct)), 105);
}

/** @param {Walker} walker */
export async function create_room(walker) {
  await chatter(walker, await walker.team.create());
}

/** @param {Walker} walker */
export async function look_elsewhere(walker) {
  if (!walker.thread) await catch_up(walker);
  await walker.tab.set_attention(walker.random.pick(["unfocused", "hidden"]));
  walker.log(`the tab is ${walker.tab.attention}`);
  await chatter(walker, walker.thread);
  await post_behind(walker);
  await walker.tab.set_attention("focused");
}

/** @param {Walker} walker */
export async function switch_tabs(walker) {
  const { random, tabs, room } = walker;
  await walker.tab.set_attention(random.pick(["unfocused", "hidden"]));
  walker.log(`the previous tab is ${walker.tab.attention}`);
  if (tabs.length === 1) {
    await walker.open_tab(room?.is_public ? room : public_room(walker));
  } else {
    tabs.reverse();
    await walker.tab.set_size(walker.size);
    await walker.tab.set_attention("focused");
    await walker.tab.nudge();
  }
}

/**
 * Scrolls up in a room that is longer than the screen.
 * @param {Walker} walker
 * @returns {Promise<import("./model.mjs").Thread>} One of its threads.
 */
async function settle_somewhere(walker) {
  const { random, page, team } = walker;
  const thread = followed_thread(walker);
  await show_room(walker, thread.room);
  await team.post(thread.room, 40);
  await team.post(thread, random.pick([1, 30]));
  await catch_up(walker);
  await page.hover("#scroll", { position: { x: 4, y: 100 } });
  await jump(walker, () => page.mouse.wheel(0, -random.between(200, 600)));
  return thread;
}

/** @param {Walker} walker */
export async function reload(walker) {
  if (walker.sought) return;
  await revisit(walker, "reload");
  const thread = await settle_somewhere(walker);
  await revisit(walker, "reload");
  await show_thread(walker, thread);
  await revisit(walker, "reload");
}

/** @param {Walker} walker */
export async function go_back_and_forward(walker) {
  const { random, page } = walker;
  if (walker.sought) return;
  await show_thread(walker, await settle_somewhere(walker));
  // Not by way of closing the panel, which a phone does by going Back.
  const other = random.pick(walker.model.rooms.filter((room) => room !== walker.room && room.is_public));
  await jump(walker, () =>
    page.keyboard.press("Control+k").then(async () => {
      await page.fill("#wanted", `#${other.name}`);
      await page.keyboard.press("Enter");
    }),
  );
  for (const [action, is_possible] of Object.entries({ goBack: "canGoBack", goForward: "canGoForward" })) {
    for (let count = random.between(3, 6); count > 0; count -= 1) {
      if (!(await page.evaluate((name) => window.navigation[name], is_possible))) break;
      if (random.chance(0.3)) await chatter(walker);
      await revisit(walker, action);
    }
  }
}

/** @param {Walker} walker Leaves the window focused, and comes back after some minutes. */
export async function walk_away(walker) {
  if (walker.sought) return;
  if (!walker.thread) await catch_up(walker);
  await walker.check();
  walker.log("walks away");
  await walker.page.evaluate((ms) => window.skip_time(ms), walker.random.between(70, 200) * 1000);
  await walker.team.post(walker.thread ?? walker.room, 1, { mention_at: 0 });
  await post_behind(walker);
  await walker.tab.nudge();
}

/** @param {Walker} walker Reads a mention that starts a thread, without seeing its room. */
export async function read_in_panel(walker) {
  const { team, tab } = walker;
  if (walker.sought) return;
  const room = public_room(walker);
  await tab.select("#to-threads");
  await team.post(room, 40);
  const [{ thread }] = await team.post(room, 1, { mention_at: 0 });
  await team.post(thread, 1);
  await walker.check();
  await open_at_unread(walker, thread, () => select_in_threads_view(walker, thread, "Open"));
  await walker.check_stored();
}

/** @param {Walker} walker */
export async function mark_room_read(walker) {
  const { tab, page, random, model } = walker;
  if (walker.sought) return;
  await tab.select("#to-alerts");
  const room = random.pick(model.rooms);
  await walker.team.post(room, random.between(1, 30), { mention_at: 0 });
  await walker.check();
  walker.log(`marks ${room.name} as read`);
  await tab.select(`#rooms [data-room="${room.id}"]`, { button: "right" });
  for (const timeline of [room, ...room.threads]) timeline.read();
  await page.getByRole("menuitem", { name: "Mark as read" }).click();
}

/** @param {Walker} walker */
export async function stay_away(walker) {
  const { team, tabs, random } = walker;
  const room = public_room(walker);
  await Promise.all(tabs.splice(0).map(({ page }) => page.close()));
  await team.post(await team.create(), random.between(1, 5));
  for (const target of [room, undefined, undefined]) await chatter(walker, target);
  await walker.open_tab(room);
}

/** @param {Walker} walker */
export async function fail_over(walker) {
  const { http, running, again } = walker.servers;
  // Only a tab that is still open can repeat a marker that the server has not stored yet.
  await walker.check_stored();
  const own = http.indexOf(await walker.page.evaluate(() => window.server_port));
  const victim = walker.coverage["the tab's server killed"] ? walker.team.clients.mara.leader : own;
  await walker.team.connect(http[(victim + 1) % http.length]);
  await chatter(walker, walker.thread ?? walker.room);
  await walker.check();
  walker.log(`server${victim + 1} is killed; the tab is at server${own + 1}`);
  if (victim === own) walker.cover("the tab's server killed");
  if (victim === walker.team.clients.mara.leader) walker.cover("the leader killed");
  running[victim].kill("SIGKILL");
  await once(running[victim], "exit");
  await chatter(walker, walker.thread);
  await chatter(walker, walker.room);
  await walker.check();
  again(victim);
  await until("the server is back", async () => (await fetch(`http://127.0.0.1:${http[victim]}/readyz`)).ok);
}
