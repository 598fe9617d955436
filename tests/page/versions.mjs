// The versions of a message stay one message after the first has expired, and a deletion hides them all.

import assert from "node:assert/strict";
import { PASSWORD } from "./attention.mjs";
import { act, cluster, person, text_of, until } from "./stage.mjs";

/** @returns {Promise<void>} */
export default async function versions() {
  const { http, post, program, end } = await cluster(
    '[log]\nsegment_size = "1MiB"\ncheckpoint_every = 5\nretention = "12MiB"',
  );
  /** @returns {unknown} */
  const fill = () => program("syncnet", ["-u", "ci", "send", "filler"], `${"x".repeat(10_000)}\n`.repeat(50));
  try {
    const mara = await person("mara", http[2], { password: PASSWORD, room: "lobby" });
    program("syncnetctl", ["user", "promote", "mara", "--config", "cluster.toml", "--timeout", "60"]);
    /** @returns {Promise<string[]>} */
    const shown = async () => (await text_of(mara.page, "#log")).match(/alpha|bravo|charlie|delta/g) ?? [];
    const { id } = await (await post("lobby/k", "alpha")).json();
    for (let n = 0; n < 20; n += 1) fill();
    await post(`lobby/${id}`, "bravo", { Priority: "5" });
    await post("lobby/k", "charlie");
    // A fixed amount, because more could also expire the later versions.
    for (let n = 0; n < 12; n += 1) fill();
    await until("the first version has expired", async () => {
      await post("filler", "-");
      return !(await (await fetch(`http://127.0.0.1:${http[2]}/lobby/raw?poll=1`)).text()).includes("alpha");
    });
    await mara.page.reload();
    await mara.shows("#log", /charlie/);
    assert.deepEqual(await shown(), ["charlie"]);

    await post(`lobby/${id}`, "delta", { Priority: "5" });
    await mara.shows("#log", /delta/);
    assert.deepEqual(await shown(), ["charlie", "delta"], "an alert that fires again is a new occurrence");
    await mara.pictured("versions");
    await act(mara.page.locator("#log > li", { hasText: "delta" }), "Delete");
    await until("both occurrences are deleted", async () => (await shown()).length === 0);
    await mara.page.reload();
    await mara.sees("Message deleted");
    assert.deepEqual(await shown(), []);
  } finally {
    await end();
  }
}
