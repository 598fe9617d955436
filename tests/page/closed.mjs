// A cluster that asks who somebody is: nobody comes in without a passphrase or an invitation.

import assert from "node:assert/strict";
import { browser, cluster, person, until } from "./stage.mjs";

export default async function closed() {
  const { http, program, running, end } = await cluster('auth = "closed"');
  try {
    program("syncnetctl", ["user", "add", "ann", "--admin", "--config", "cluster.toml"]);
    const stranger = await (await browser.newContext()).newPage();
    await stranger.goto(`http://127.0.0.1:${http[0]}/#ops`);
    await stranger.fill("#name", "ann");
    await stranger.fill("#password", "something else");
    await stranger.keyboard.press("Enter");
    await until("it is refused", async () => (await stranger.textContent(".fault")).includes("incorrect name or password"));
    assert.equal(await stranger.textContent("#sentence"), "Connected");
    assert.equal(await stranger.locator("#rooms li").count(), 0);

    const ann = await person("ann", http[0], { password: "correct horse battery" });
    await ann.settings("Invitations");
    await ann.page.click("text=Create invite link");
    const link = await ann.page.textContent("#settings-content code:has-text('#join=')");
    await ann.page.keyboard.press("Escape");
    assert.ok(link.endsWith("&tls=off"), link);
    // The code alone is enough for a browser.
    const bob = await person("bob", http[1], { password: "battery horse", room: link.split(/[#&]/)[1] });
    await bob.goes("ops");
    await bob.says("thank you");
    await ann.sees("thank you");

    // Only an administrator is offered a transfer of leadership.
    for (const [user, offers] of [
      [ann, 1],
      [bob, 0],
    ]) {
      await user.page.click("#to-cluster");
      await user.shows("#cluster h1", /Healthy/);
      await until("the offer is drawn", async () => (await user.page.locator("#heir").count()) === offers);
      await user.goes("ops");
    }

    // Nobody is asked again when a server dies, or the page is opened anew.
    running[1].kill("SIGKILL");
    await bob.says("still here");
    await ann.sees("still here");
    await bob.page.reload();
    await bob.sees("still here");

    // A revoked login leaves neither its key nor its messages in the browser.
    const key = () => ann.page.evaluate(() => localStorage.getItem("syncnet.key"));
    const revoked = await key();
    const away = await ann.context.newPage();
    await away.goto(`http://127.0.0.1:${http[0]}/#ops`);
    const is_cached = () => away.evaluate(() => JSON.stringify([sessionStorage, localStorage]).includes("still here"));
    await away.getByText("still here").first().waitFor();
    await away.goto(`http://127.0.0.1:${http[0]}/v1/health`);
    assert.ok(await is_cached());
    program("syncnetctl", ["token", "revoke", "ann", "browser", "--config", "cluster.toml"]);
    await ann.page.waitForSelector("#password");
    assert.notEqual(await key(), revoked);
    assert.ok(!(await ann.page.content()).includes("still here"));
    await away.goBack();
    await away.waitForSelector("#password");
    assert.ok(!(await is_cached()));
  } finally {
    await end();
  }
}
