// Users handle alerts together, in the room and in the Alerts view, also while the cluster has no quorum.

import assert from "node:assert/strict";
import { on_call, PASSWORD } from "./attention.mjs";
import { act, cluster, until } from "./stage.mjs";

/** @returns {Promise<void>} */
export default async function alerts() {
  const { http, post, running, again, end } = await cluster();
  try {
    const mara = await on_call("mara", http[0], { password: PASSWORD });
    const guest = await on_call("jonas", http[1], { room: "lobby" });
    await mara.page.click("#to-alerts");
    await mara.shows("#overview-status", /^No open alerts\.$/);

    // An alert in a room that no one knows yet reaches a guest's hidden tab.
    const summary = "Replication lag above 30 seconds for the orders and payments databases";
    /** @type {(status: string) => Promise<Response>} */
    const report = (status) => {
      const member = {
        status,
        labels: { alertname: "ReplicationLag", instance: "db2.example.org" },
        annotations: { summary },
      };
      const body = JSON.stringify({ status, groupKey: "lag", alerts: [member] });
      return post("hooks/alertmanager/databases", body, { "Content-Type": "application/json" });
    };
    await guest.attention("hidden");
    await report("firing");
    await guest.is_notified("ReplicationLag");
    await guest.shows("title", /^\[1 firing\] lobby/);
    await guest.attention("focused");
    await guest.shows("#rooms", /databases.*1 firing/);
    await guest.page.click("#rooms >> text=databases");
    await guest.shows("#firing", /^1 firing$/);

    // It is taken, taken over, released and marked as done.
    await guest.page.click("#log .side >> text='Take'");
    await mara.shows("#overview-list", /Taken by jonas/);
    await mara.shows("title", /^Alerts · SyncNet$/);
    await mara.page.click("#overview-list >> text=Take over");
    await guest.shows("#log .card.taken", /Taken by mara/);
    const line = guest.page.locator("#log .card .subject");
    assert.match(await line.textContent(), /db2\.example\.org/);
    assert.ok(await line.evaluate((text) => text.scrollWidth <= text.clientWidth), "the controls do not cut the host");
    await line.hover();
    await guest.pictured("alert-in-room");
    const row = guest.page.locator("#log > li:has(.card)");
    await act(row, "Release");
    await mara.shows("title", /^\[1 firing\]/);
    await act(row, "Mark done");
    await guest.shows("#log .card.done", /Marked done by jonas.*Not yet resolved by its source/);
    await mara.shows("#overview-status", /^No open alerts\.$/);

    // The source disagrees, and later resolves it.
    await report("firing");
    await mara.shows("#overview-list", /Marked done by jonas.*Still firing at its source/);
    await report("resolved");
    await guest.shows("#log .card", /^[^\n]*Resolved after[^\n]*$/);
    await mara.shows("#overview-status", /^No open alerts\.$/);
    assert.equal((await guest.notifications()).length, 1);

    // An ordinary message is handled in the same way.
    await guest.says("please rotate the certificate");
    const message = guest.page.locator("#log > li", { hasText: "please rotate" });
    for (const [action, result] of [
      ["Take", /Taken by jonas/],
      ["Release", /certificate$/],
      ["Take", /Taken by jonas/],
      ["Mark done", /Marked done by jonas/],
    ]) {
      await act(message, action);
      await guest.shows("#log > li:last-child", result);
    }

    // The list has several pages.
    await Promise.all(
      Array.from({ length: 60 }, (_, n) =>
        post("ops", `The disk is full (web${n})`, { Title: "DiskFull", Priority: "high" }),
      ),
    );
    await mara.shows("title", /^\[60 firing\]/);
    await mara.page.reload();
    await until("all alerts are listed", async () => (await mara.page.locator("#overview-list > li").count()) === 60);
    await mara.shows("#overview-status", /^$/);
    assert.deepEqual(await mara.notifications(), [], "old alerts do not notify");

    // A rejected request never looks like an empty list, and is retried while the server is busy.
    const refusals = ["not_yet", "busy", "busy"];
    await guest.page.routeWebSocket(/chat/, (socket) => {
      const server = socket.connectToServer();
      socket.onMessage((frame) => {
        const { type, id } = JSON.parse(frame);
        const code = type === "alerts" && refusals.pop();
        if (code) socket.send(JSON.stringify({ type: "refused", id, code, text: code }));
        else server.send(frame);
      });
    });
    await guest.page.goto(`http://127.0.0.1:${http[1]}/?view=alerts`);
    await guest.shows("#overview-status", /until all servers are upgraded/);
    await guest.context.close();

    // Without a quorum, the list says that it may be outdated, and an action waits.
    for (const n of [1, 2]) running[n].kill("SIGKILL");
    await mara.shows("#overview-status", /may be out of date/);
    await mara.page.locator("#overview-list >> text='Take'").first().click();
    await mara.shows("#overview-list > li:first-child .side", /^DiscardQueued/);
    await mara.pictured("alerts-no-quorum");
    again(1);
    await mara.shows("#overview-list > li:last-child", /Taken by mara/);
    await mara.shows("#overview-status", /^$/);
  } finally {
    await end();
  }
}
