// What users of other chats expect: emoji names, emphasis, links, search filters, marking as unread, notes and names.

import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { PASSWORD } from "./attention.mjs";
import { act, cluster, person, text_of } from "./stage.mjs";

/** @typedef {Awaited<ReturnType<typeof person>>} User */
/** @typedef {Awaited<ReturnType<typeof cluster>>} Cluster */

/**
 * @param {User} mara
 * @param {User} jonas
 * @param {Cluster} servers
 */
async function text(mara, jonas, { post }) {
  const { page } = mara;
  await page.keyboard.type("shipped :tad");
  await mara.shows("#suggestions [aria-selected=true]", /🎉.*tada/);
  await jonas.shows("#typing", /^mara is typing…$/);
  await page.keyboard.press("Tab");
  await page.keyboard.type(":+1: at 10:30:00\n");
  await jonas.sees("shipped 🎉 👍 at 10:30:00");
  await post("ops", "from a script :tada:");
  await jonas.sees("from a script :tada:");
  await mara.says("/react :eyes: from a script");
  await jonas.shows("#log .reaction", /^👀 1$/);

  await page.keyboard.type("see #lo");
  await page.keyboard.press("Tab");
  assert.equal(await page.inputValue("#text"), "see #lobby ");
  await mara.says("*bold* _italic_ ~~old~~ in #lobby, not #nowhere");
  await jonas.shows("#log > li:last-child .text :is(strong, em, s, del, a)", /^bold\nitalic\nold\n#lobby$/);
  const literal = "rm *.log *.tmp ~/a ~/b /var/_x_/y snake_case_name 2*3*4";
  await mara.says(literal);
  await jonas.sees(literal);
  await page.keyboard.type("```\ncode\n```\n");
  await jonas.shows("#log pre", /^code$/);
}

/**
 * @param {User} mara
 * @param {User} jonas
 * @param {Cluster} servers
 */
async function links_and_search(mara, jonas, { http }) {
  const { page, context } = jonas;
  await mara.page.setInputFiles("#picker", { name: "up.txt", mimeType: "text/plain", buffer: Buffer.from("steps") });
  await mara.says("the upgrade plan");
  await jonas.sees("the upgrade plan");
  await jonas.says("the upgrade is today");
  await jonas.sees("is today");
  for (const [query, hits] of [
    ["upgrade from:me", /^[^\n]*is today$/],
    ["upgrade from:mara in:ops", /^[^\n]*upgrade plan[^\n]*$/],
    ["has:file", /^[^\n]*up\.txt[^\n]*$/],
    ["italic", /bold italic ~~old~~/],
  ]) {
    await jonas.says(`/search ${query}`);
    await jonas.shows(".hit", hits);
  }
  await jonas.says("/search upgr");
  await page.click("text=Find words that start with");
  await jonas.shows("#count", /^2 messages/);

  // Links to another server open in this page, which has the login.
  const history = await (await fetch(`http://127.0.0.1:${http[0]}/ops/json?poll=1`)).text();
  const [file] = /http:[^"]*\/api\/v1\/files\/[^"]*/.exec(history);
  await jonas.says(`http://127.0.0.1:${http[2]}/#lobby ${file}`);
  await page.getByRole("link", { name: file }).click();
  await jonas.shows("dialog[open]", /up\.txt/);
  await page.keyboard.press("Escape");
  await page.getByRole("link", { name: `${http[2]}/#lobby` }).click();
  await jonas.shows("#title", /^lobby$/);
  assert.deepEqual([context.pages().length, page.url()], [1, `http://127.0.0.1:${http[1]}/#lobby`]);
}

/**
 * @param {User} mara
 * @param {User} jonas
 * @param {Cluster} servers
 */
async function unread_and_names(mara, jonas, { http, post }) {
  const phone = await person("mara", http[2], { password: PASSWORD, room: "lobby" });
  await post("ops", "read this later");
  await post("ops", "and this");
  await mara.sees("and this");
  await act(mara.page.locator("#log > li", { hasText: "read this later" }), "Mark as unread");
  await mara.shows("#rooms [aria-current]", /^ops, 2 unread/);
  await mara.shows("#log > li:has(.fresh)", /read this later/);
  await mara.goes("lobby");
  await mara.page.reload();
  await mara.shows("#room-list", /ops, 2 unread/);
  await phone.page.reload();
  await phone.shows("#room-list", /ops, 2 unread/);
  await phone.context.close();
  await mara.says("/mute");
  await post("lobby", "noise");
  await mara.goes("ops");
  await mara.shows("#room-list .muted", /^lobby, muted$/);

  await mara.chooses("#add-direct", "Notes to self");
  await mara.shows("#topic", /^Notes to self$/);
  await mara.says("/dm mara buy disks");
  await mara.sees("buy disks");
  assert.equal(await text_of(jonas.page, "#direct-list"), "");

  await mara.settings();
  await mara.page.fill("#full-name", "Mara <b>L</b>");
  await mara.page.keyboard.press("Enter");
  await mara.shows("#settings-content", /Saved/);
  await jonas.page.reload();
  await jonas.shows("#room-list", /ops/);
  await jonas.goes("ops");
  await jonas.shows("#log .heading", /^Mara <b>L<\/b> @mara /m);
}

/** @returns {Promise<void>} */
export default async function habits() {
  const servers = await cluster();
  try {
    const mara = await person("mara", servers.http[0], { password: PASSWORD });
    const jonas = await person("jonas", servers.http[1], { password: PASSWORD });
    for (const part of [text, links_and_search, unread_and_names]) await part(mara, jonas, servers);
  } finally {
    await servers.end();
  }
}
