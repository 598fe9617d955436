// Files are attached, uploaded, previewed and downloaded, also while a server dies.

import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { randomBytes } from "node:crypto";
import { mkdirSync, readFileSync, readdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { act, cluster, modules, person, until } from "./stage.mjs";

/** @typedef {Awaited<ReturnType<typeof person>>} User */
/** @typedef {Awaited<ReturnType<typeof cluster>>} Cluster */

const MIB = 1024 * 1024;

/**
 * Runs in the page. Holds back the writes and reads of files beyond a budget, makes the server return at most `read_max`
 * bytes per read, and records the types of blob URLs.
 */
function instrument() {
  const [send, create] = [WebSocket.prototype.send, URL.createObjectURL];
  const held = [];
  let budget = Infinity;
  WebSocket.prototype.send = function (data) {
    const is_transfer = typeof data !== "string" || data.includes('"read_file"');
    if (is_transfer && typeof data === "string" && globalThis.read_max) {
      const request = JSON.parse(data);
      data = JSON.stringify({ ...request, length: Math.min(request.length, globalThis.read_max) });
    }
    if (is_transfer && (budget -= 1) < 0) held.push([this, data]);
    else send.call(this, data);
  };
  globalThis.allow = (count) => {
    budget = count;
    for (const [socket, data] of held.splice(0)) if (socket.readyState === WebSocket.OPEN) socket.send(data);
  };
  globalThis.blob_types = new Set();
  URL.createObjectURL = (blob) => {
    globalThis.blob_types.add(blob.type);
    return create(blob);
  };
}

/** @type {(user: User, count: number) => Promise<void>} */
const allow = ({ page }, count) => page.evaluate((count) => globalThis.allow(count), count);

/** @type {(user: User, name: string) => any} */
const card = ({ page }, name) => page.locator("#log").getByRole("group", { name, exact: true });

/** @type {(scope: any, name: string) => Promise<void>} */
const press = (scope, name) => scope.getByRole("button", { name, exact: true }).click();

/** @type {(user: User, files: Record<string, Buffer | string>) => Promise<void>} */
const attach = ({ page }, files) =>
  page.setInputFiles(
    "#picker",
    // The claimed type must play no part.
    Object.entries(files).map(([name, bytes]) => ({ name, mimeType: "text/html", buffer: Buffer.from(bytes) })),
  );

/**
 * @param {User} user
 * @param {string} name
 * @returns {Promise<Buffer>}
 */
async function download(user, name) {
  const [saved] = await Promise.all([user.page.waitForEvent("download"), press(card(user, name), "Download")]);
  assert.equal(saved.suggestedFilename(), name);
  return readFileSync(await saved.path());
}

/**
 * @param {User} user
 * @param {string} type
 * @param {number[]} size
 * @returns {Promise<Buffer>}
 */
async function draw_image({ page }, type, size) {
  const url = await page.evaluate(
    ([type, [width, height]]) => {
      const canvas = Object.assign(document.createElement("canvas"), { width, height });
      Object.assign(canvas.getContext("2d"), { fillStyle: "teal" }).fillRect(0, 0, width, height);
      return canvas.toDataURL(type);
    },
    [type, size],
  );
  return Buffer.from(url.split(",")[1], "base64");
}

/**
 * @param {User} mara
 * @param {User} jonas
 * @param {Cluster} servers
 */
async function paste_drop_and_pick(mara, jonas, { folder }) {
  const { page, context } = mara;
  const path = join(folder, "dropped");
  const dump = randomBytes(600_000);
  mkdirSync(path);
  for (const [name, bytes] of Object.entries({ "日志 1.bin": dump, "empty.txt": "", "wrong.txt": "no" })) {
    writeFileSync(join(path, name), bytes);
  }

  await context.grantPermissions(["clipboard-write"]);
  await page.evaluate(
    (png) => {
      const blob = new Blob([new Uint8Array(png)], { type: "image/png" });
      return navigator.clipboard.write([new ClipboardItem({ "image/png": blob })]);
    },
    [...(await draw_image(mara, "image/png", [640, 200]))],
  );
  await page.press("#text", "Control+v");

  const devtools = await context.newCDPSession(page);
  const data = { items: [], files: [join(path, "日志 1.bin"), path], dragOperationsMask: 1 };
  for (const type of ["dragEnter", "dragOver", "drop"]) {
    if (type === "drop") await page.waitForSelector("#drop");
    await devtools.send("Input.dispatchDragEvent", { type, x: 600, y: 300, data });
  }
  await mara.sees("Folders can’t be attached");
  assert.ok(await page.isHidden("#drop"));

  const [chooser] = await Promise.all([page.waitForEvent("filechooser"), page.click("#attach")]);
  await chooser.setFiles([join(path, "wrong.txt"), join(path, "empty.txt")]);
  await press(page, "Remove wrong.txt");
  const names = ["image.png", "日志 1.bin", "empty.txt"];
  assert.deepEqual(await page.locator("#staged .file-name").allTextContents(), names);

  await mara.says("db2 at noon");
  await card(jonas, "empty.txt").waitFor();
  assert.deepEqual(await jonas.page.locator("#log .file-name").allTextContents(), names);
  assert.equal((await jonas.texts()).at(-1), "db2 at noon");
  assert.ok((await download(jonas, "日志 1.bin")).equals(dump));
  await jonas.page.evaluate(() => (globalThis.read_max = 100_000));
  assert.ok((await download(jonas, "日志 1.bin")).equals(dump), "short responses leave no gap");
  await jonas.page.evaluate(() => delete globalThis.read_max);
  assert.equal((await download(jonas, "empty.txt")).length, 0);
  await press(jonas.page, "Enlarge image.png");
  await jonas.page.waitForFunction(() => document.querySelector("dialog[open] img")?.naturalWidth === 640);
  await jonas.page.keyboard.press("Escape");

  await allow(jonas, 1);
  await press(card(jonas, "日志 1.bin"), "Download");
  await card(jonas, "日志 1.bin").getByText("43% of 585.9 KiB").waitFor();
  await press(card(jonas, "日志 1.bin"), "Cancel");
  await card(jonas, "日志 1.bin").getByText("585.9 KiB", { exact: true }).waitFor();
  await allow(jonas, Infinity);
}

/**
 * @param {User} sender
 * @param {User} reader
 */
async function previews(sender, reader) {
  const { page } = reader;
  const png = await draw_image(sender, "image/png", [900, 700]);
  const jpeg = await draw_image(sender, "image/jpeg", [400, 100]);
  const rotation = "ffe100224578696600004d4d002a00000008000101120003000000010006000000000000";
  const log = Array.from({ length: 40 }, (_, n) => `\x1b[31mline\x1b[0m ${n} 日本\r\n`).join("");
  const script = "<script>localStorage.ran = 1</script>";
  await allow(reader, 0);
  await attach(sender, {
    "a.svg": `<svg xmlns="http://www.w3.org/2000/svg" onload="localStorage.ran = 1">${script}</svg>`,
    "a.html": `<!doctype html>${script}<img src=x onerror="localStorage.ran = 1">`,
    "large.png": png,
    "broken.png": png.subarray(0, 30),
    "rotated.jpg": Buffer.concat([jpeg.subarray(0, 2), Buffer.from(rotation, "hex"), jpeg.subarray(2)]),
    "windows.log": Buffer.from(`\ufeff${log}`, "utf16le"),
  });
  await sender.says("");
  await card(reader, "windows.log").waitFor();

  /** @type {() => Promise<number[]>} */
  const layout = () =>
    page.$$eval("#log > li, #log .file", (all) => all.map((one) => one.getBoundingClientRect().bottom));
  await page.evaluate(() => document.querySelector("#scroll").scrollBy(0, -100));
  const before = await layout();
  assert.equal(await card(reader, "large.png").locator("img").count(), 0);
  await allow(reader, Infinity);
  for (const name of ["large.png", "rotated.jpg"]) await card(reader, name).locator("img").waitFor();
  await card(reader, "broken.png").getByText("No preview").waitFor();
  const lines = card(reader, "windows.log").locator("pre");
  await lines.getByText("line 5").waitFor();
  assert.deepEqual(await layout(), before, "nothing moves while previews load or fail");
  const fit = await card(reader, "rotated.jpg")
    .locator("img")
    .evaluate((image) => [image.naturalWidth, getComputedStyle(image).objectFit]);
  assert.deepEqual(fit, [100, "scale-down"]);

  /** @type {(length: number) => string} */
  const plain = (length) => Array.from({ length }, (_, n) => `line ${n} 日本`).join("\n");
  assert.equal(await lines.textContent(), plain(6));
  await press(card(reader, "windows.log"), "Show more");
  await until("the preview is expanded", async () => (await lines.textContent()) === plain(40));

  for (const name of ["a.svg", "a.html"]) {
    assert.ok((await download(reader, name)).includes(script));
    await card(reader, name).getByText(script).waitFor();
  }
  assert.equal(await page.evaluate(() => localStorage.ran), undefined);
  const types = await page.evaluate(() => [...globalThis.blob_types].sort());
  assert.deepEqual(types, ["application/octet-stream", "image/jpeg", "image/png"]);
}

/**
 * @param {User} mara
 * @param {User} jonas
 */
async function edit_delete_and_find(mara, jonas) {
  const { page } = mara;
  await attach(mara, { "@jonas.txt": "notes" });
  await mara.says("first");
  await card(mara, "@jonas.txt").waitFor();
  await page.press("#text", "ArrowUp");
  assert.equal(await page.inputValue("#text"), "first");
  await mara.says("second");
  await until("the edit arrives", async () => (await jonas.texts()).at(-1) === "second (edited)");
  assert.ok(await card(jonas, "@jonas.txt").isVisible());
  assert.equal(await jonas.page.locator("#log .mention").count(), 0);

  const row = page.locator("#log > li").last();
  await act(row, "Delete");
  await card(jonas, "@jonas.txt").waitFor({ state: "detached" });

  // The server cuts this text in the inbox, so only the item's attachment has the name.
  await attach(jonas, { "plan.txt": "notes" });
  await jonas.says(`@mara ${"read this ".repeat(500)}`);
  await page.click("#to-inbox");
  await page.locator("#overview-list").getByText("… [file: plan.txt, 5 B]").waitFor();
  await press(page.locator("#overview-list"), "Open");
  await page.click("#find");
  await page.fill("#sought", "plan.txt");
  await page.locator(".hit", { hasText: "… [file: plan.txt, 5 B]" }).waitFor();
  await page.keyboard.press("Escape");
}

/**
 * @param {User} mara
 * @param {Cluster} servers
 */
async function rejection_and_cancel(mara, { folder }) {
  const { page } = mara;
  const uploads = page.locator("#uploads");
  await attach(mara, { "huge.bin": Buffer.alloc(2 * MIB + 1) });
  await mara.says("my text");
  await uploads.getByText(/files\.size_max.*2 MiB|2 MiB.*files\.size_max/).waitFor();
  await page.evaluate(readFileSync(join(modules, "axe-core/axe.min.js"), "utf8"));
  const { violations } = await page.evaluate(() => globalThis.axe.run("#chat", { resultTypes: ["violations"] }));
  assert.deepEqual(
    violations.filter(({ impact }) => impact === "serious" || impact === "critical"),
    [],
  );
  await press(uploads, "Edit");
  assert.equal(await page.inputValue("#text"), "my text");
  await press(page, "Remove huge.bin");

  /** @type {() => boolean} */
  const has_part = () => readdirSync(join(folder, "server1/files")).some((name) => name.endsWith(".part"));
  await allow(mara, 4);
  await attach(mara, { "cancelled.bin": randomBytes(MIB) });
  await page.keyboard.press("Enter");
  await uploads.getByText("50% of 1 MiB").waitFor();
  assert.ok(has_part());
  const may_leave = await page.evaluate(() => dispatchEvent(new Event("beforeunload", { cancelable: true })));
  assert.equal(may_leave, false);
  await press(uploads, "Cancel");
  assert.equal(await page.inputValue("#text"), "my text");
  await until("the server frees the upload", () => !has_part());
  await allow(mara, Infinity);
}

/**
 * @param {User} mara
 * @param {User} jonas
 * @param {Cluster} servers
 */
async function failover(mara, jonas, { running }) {
  const dump = randomBytes(2 * MIB);
  await allow(mara, 8);
  await attach(mara, { "core.bin": dump });
  await mara.says("during the outage");
  await mara.page.getByText("50% of 2 MiB").waitFor();
  await mara.says("chat does not wait");
  await jonas.sees("chat does not wait");
  running[0].kill("SIGKILL");
  await mara.sees("The connection to server1 was lost");
  await allow(mara, Infinity);
  assert.ok((await download(jonas, "core.bin")).equals(dump));
  await mara.page.locator("#uploads li").waitFor({ state: "detached" });
  await mara.says("done");
  await jonas.sees("done");
  assert.deepEqual((await jonas.texts()).slice(-3), ["chat does not wait", "during the outage", "done"]);
  assert.equal(await card(jonas, "cancelled.bin").count(), 0);
}

/** Runs the scenario. Mara has an account, and Jonas is a guest. */
export default async function files() {
  const servers = await cluster('[files]\nsize_max = "2MiB"');
  try {
    const mara = await person("mara", servers.http[0], { init: instrument, password: "correct horse battery" });
    const jonas = await person("jonas", servers.http[1], { init: instrument });
    await paste_drop_and_pick(mara, jonas, servers);
    await previews(jonas, mara);
    await mara.pictured("files");
    await edit_delete_and_find(mara, jonas);
    await rejection_and_cancel(mara, servers);
    await failover(mara, jonas, servers);
  } finally {
    await servers.end();
  }
}
