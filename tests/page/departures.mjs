// A conversation says that its other user is gone, a leaver's alert is released, and account notices cannot be missed.

import assert from "node:assert/strict";
import { audit_widths } from "./access.mjs";
import { PASSWORD, on_call } from "./attention.mjs";
import { cluster, free_ports, person } from "./stage.mjs";
import { request } from "./traffic.mjs";

/** @returns {Promise<void>} */
export default async function departures() {
  const [port] = await free_ports(1);
  const endpoint = `[[endpoint]]\nname = "iphone"\nkind = "ntfy_relay"\nurl = "http://127.0.0.1:${port}"\nusers = ["*"]`;
  const { http, post, program, running, end } = await cluster(endpoint);
  try {
    const mara = await on_call("mara", http[1], { password: PASSWORD });
    const lee = await person("lee", http[0], { password: PASSWORD });
    const { page } = mara;
    /** @type {(action: string) => void} */
    const change_lee = (action) => program("syncnetctl", ["user", action, "lee", "--config", "cluster.toml"]);
    await post("ops", "The disk is full", { Title: "db1", Priority: "high" });
    await lee.presses("Take");
    await lee.says("/msg mara hello");
    await mara.shows("#direct-list", /lee/);
    await mara.goes("@lee");
    await lee.context.close();
    assert.ok(await page.isHidden("#departed"));

    change_lee("suspend");
    await mara.shows("title", /\[1 firing\]/);
    await mara.says("can you cover tonight?");
    await mara.shows("#log", /tonight\?.*Your message reached no one in the conversation: @lee has left/s);
    await mara.shows("#direct-list", /leeGone/);
    assert.ok((await page.isVisible("#gone")) && (await page.isVisible("#departed")));
    assert.equal(await page.getAttribute("#text", "placeholder"), "No one else reads this");
    await audit_widths(page, "departed");
    await mara.goes("ops");
    await mara.shows("#log .card.firing", /db1/);
    await mara.shows("#log .heading", /account changes System/);
    assert.ok(await page.isHidden("#departed"));
    await audit_widths(page, "released");

    change_lee("restore");
    running[1].kill("SIGKILL");
    await mara.shows("#direct-list", /^lee(?!Gone)/);
    change_lee("delete");
    await mara.goes("@lee");
    await mara.shows("#departed:not([hidden])", /No one else reads this conversation/);

    // The second notice arrives after the conversation was muted.
    for (const recipient of ["http://127.0.0.1:1", "http://127.0.0.1:2"]) {
      await mara.goes("ops");
      await page.evaluate(() => (window.notifications = []));
      const destination = { endpoint: "iphone", recipient, priority: 5 };
      assert.equal((await request(mara, http[0], { type: "add_destination", destination })).text, undefined);
      await mara.is_notified("Account notice from mara: ");
      await mara.shows("#direct-list .new", /account notices.*1 unread/);
      await mara.goes("@account notices");
      await mara.shows("#direct-list .new", /^$/);
      await mara.says("/mute");
    }
    assert.ok(await page.isHidden("#departed"));
    await audit_widths(page, "account-notices");
    await page.click("#notices-help a");
    await mara.shows("#settings-content h2", /Password/);
  } finally {
    await end();
  }
}
