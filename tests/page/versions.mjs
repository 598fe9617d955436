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
    const { id } = await (await post("lobby/k", "alpha")).json();
    for (let n = 0; n < 20; n += 1) fill();
    await post(`lobby/${id}`, "bravo", { Priority: "5" });
    await post("lobby/k", "charlie");
    program("syncnet", ["-u", "ci", "send", "--reply-to", "1", "lobby", "early answer"]);
    // Just under the retention size, so that the later versions stay although the log is trimmed in large steps.
    for (let n = 0; n < 22; n += 1) fill();
    await until("the first version has expired", async () => {
      await post("filler", "-");
      return !(await (await fetch(`http://127.0.0.1:${http[2]}/lobby/raw?poll=1`)).text()).includes("alpha");
    });
    // A browser that was here earlier would still have a copy of that version.
    const mara = await person("mara", http[2], { password: PASSWORD, room: "lobby" });
    program("syncnetctl", ["user", "promote", "mara", "--config", "cluster.toml", "--timeout", "60"]);
    await mara.page.reload();
    /** @returns {Promise<string[]>} The texts of the messages, without what replies quote of them. */
    const shown = async () =>
      (await mara.page.locator("#log .said > :not(.quoted)").allInnerTexts())
        .join()
        .match(/alpha|bravo|charlie|delta/g) ?? [];
    await mara.shows("#log", /charlie/);
    assert.deepEqual(await shown(), ["charlie"]);
    await mara.shows("#log", /1 reply/);
    await mara.opens_thread("charlie");
    await mara.says("late answer", "#thread-text");
    await mara.shows("#panel", /charlie.*early answer.*late answer/s);
    await mara.shows("#log", /2 replies/);

    await mara.says("/escalate 1s mara");
    await mara.shows("#log", /escalat/i);
    await post(`lobby/${id}`, "delta", { Priority: "5" });
    await mara.shows("#log > li:last-child", /@mara.*delta/s);
    assert.deepEqual(await shown(), ["charlie", "delta", "delta"], "an alert that fires again is a new occurrence");
    await mara.pictured("versions");
    await act(mara.page.locator("#log > li", { hasText: "delta" }).first(), "Delete");
    await until("both occurrences and the escalation are deleted", async () => (await shown()).length === 0);
    await mara.page.reload();
    await mara.sees("Message deleted");
    assert.doesNotMatch(await text_of(mara.page, "#log"), /alpha|bravo|charlie|delta/);

    await post("lobby/other", "echo", { Priority: "5" });
    await mara.shows("#log > li:last-child", /@mara.*echo/s);
    await until("the escalation has expired", async () => {
      for (let n = 0; n < 12; n += 1) fill();
      return !(await (await fetch(`http://127.0.0.1:${http[2]}/lobby/raw?poll=1`)).text()).includes("echo");
    });
    await mara.says("foxtrot");
    await act(mara.page.locator("#log > li", { hasText: "foxtrot" }), "Delete");
    await mara.shows("#log", /echo.*Message expired.*Message deleted/s);
  } finally {
    await end();
  }
}
