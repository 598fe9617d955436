// Deletes a room with `ordering = "home"`: first while a participant hangs, and again once it has resumed.

import assert from "node:assert/strict";
import { cluster, person, until } from "./stage.mjs";

/**
 * Runs the scenario.
 * @returns {Promise<void>}
 */
export default async function homes() {
  // With this timeout, the hung server stays a participant until the transaction expires.
  const { http, program, running, end } = await cluster('[timing]\nfailure_timeout = "10s"');
  try {
    program("syncnetctl", ["config", "set", "ordering", "home", "--config", "cluster.toml", "--timeout", "60"]);
    const { page, title, pictured } = await person("mara", http[0], { password: "correct horse battery" });
    /** @type {(selector: string, text: string) => Promise<void>} */
    const shows = (selector, text) =>
      until(`${selector} shows ${text}`, async () => (await page.textContent(selector)).includes(text));
    /** @type {() => Promise<void>} */
    const delete_room = async () => {
      await page.click("#title");
      await page.getByPlaceholder("Type ops to confirm").fill("ops");
      await page.keyboard.press("Enter");
      await page.getByRole("button", { name: "Delete room" }).click();
    };
    await until("server2 orders its rooms", async () =>
      (await (await fetch(`http://127.0.0.1:${http[1]}/metrics`)).text()).includes("syncnet_home_active 1"),
    );

    running[1].kill("SIGSTOP");
    await delete_room();
    await shows("#log", "the room is unchanged: server2 did not vote in time. Nothing was deleted. Try again.");
    assert.equal(await title(), "ops");

    running[1].kill("SIGCONT");
    await delete_room();
    await until("the room is deleted", async () => (await title()) !== "ops");

    await page.click("#to-cluster");
    await shows("#transactions", "1 committed, 1 aborted, 0 open. Last abort: server2 did not vote in time.");
    await page.setViewportSize({ width: 320, height: 700 });
    // The view is rebuilt every second, so a handle to one of its elements can become stale.
    const right = await page.evaluate(() => {
      const table = document.querySelector("#homes");
      table.scrollIntoView();
      return Math.max(
        ...[...document.querySelectorAll("#homes, #cluster td svg")].map((one) => one.getBoundingClientRect().right),
      );
    });
    await pictured("homes-phone");
    assert.ok(right > 0 && right <= 320, `the tables and their bars end at ${right} px`);
  } finally {
    await end();
  }
}
