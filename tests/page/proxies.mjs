// The web UI behind the example proxies, and what it says when a proxy or the cluster is misconfigured.

import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { dirname, join } from "node:path";
import { TLS, installed, proxy } from "./network.mjs";
import { act, browser, cluster, free_ports, person, pictures, syncnetd, until } from "./stage.mjs";

const PASSWORD = "correct horse battery";
const KEEPS_PATH = [
  ["https://syncnet$1", "https://syncnet"],
  ["set $syncnet_prefix /chat", 'set $syncnet_prefix ""'],
];

/**
 * Runs a scenario with a cluster, a port for its proxy, and a function that starts or replaces that proxy.
 * @param {(port: number) => string} settings
 * @param {(servers: any, port: number, start: (name: string, mistakes?: string[][]) => Promise<void>) => Promise<void>} scenario
 */
async function with_proxy(settings, scenario) {
  const [port] = await free_ports(1);
  const servers = await cluster(`${settings(port)}\n${TLS}`);
  let stop;
  try {
    await scenario(servers, port, async (name, mistakes) => {
      await stop?.();
      stop = await proxy(name, servers, port, mistakes);
    });
  } finally {
    await Promise.all(browser.contexts().map((context) => context.close()));
    await stop?.();
    await servers.end();
  }
}

/**
 * Opens a URL in a new browser, and waits for a visible text.
 * @param {string} url
 * @param {RegExp} text
 * @param {string} picture
 */
async function explains(url, text, picture) {
  const page = await browser.newPage();
  await page.goto(url);
  await until(`the page shows ${text}`, async () => text.test(await page.innerText("body")));
  if (pictures) await page.screenshot({ path: join(pictures, `${picture}.png`) });
  await page.close();
}

/**
 * Hangs the server that a user is connected to. The page must fail over through the proxy alone.
 * @param {any} user
 * @param {any} servers
 * @param {string} base
 */
async function fails_over(user, { running }, base) {
  await until("the cluster is healthy", async () => (await user.page.textContent("#health")) === "3 of 3 online");
  const [, number] = /server(\d)/.exec(await user.page.textContent("#sentence"));
  running[number - 1].kill("SIGSTOP");
  const began = Date.now();
  await user.says("after the failure");
  await user.sees("after the failure");
  console.log(`${base}: a message took ${Date.now() - began} ms while its server hung`);
  await user.page.click("#to-cluster");
  await user.page.getByText(`server${number} is offline`).last().waitFor();
  await until("both other servers report", async () => (await user.page.locator("#cluster tr.gone").count()) === 1);
  assert.deepEqual([...new Set(user.sockets)], [`${base.replace("https", "wss")}api/v1/chat`]);
  running[number - 1].kill("SIGCONT");
}

/** Tests a closed cluster below a path. */
async function below_a_path() {
  /** @type {(port: number) => string} */
  const url = (port) => `https://www.example.org:${port}/chat/`;
  await with_proxy(
    (port) => `auth = "closed"\n[http]\nremote_page = true\npublic_url = "${url(port)}"`,
    async (servers, port, start) => {
      const base = url(port);
      await start("nginx");
      servers.program("syncnetctl", ["user", "add", "ann", "--admin", "--config", "cluster.toml"]);
      const permissions = ["clipboard-read", "clipboard-write"];
      const ann = await person("ann", base.slice(0, -1), { room: "chat", password: PASSWORD, permissions });
      assert.equal(ann.page.url(), `${base}#chat`);
      await ann.says("first");
      await ann.sees("first");
      await act(ann.page.locator("#log > li", { hasText: "first" }), "Copy link");
      const copied = await ann.page.evaluate(() => navigator.clipboard.readText());
      assert.equal(copied.replace(/\d+$/, "N"), `${base}#chat/N`);

      await ann.settings("Invitations");
      await ann.page.click("text=Create invite link");
      const link = await ann.page.textContent("#settings-content code:has-text('#join=')");
      assert.ok(link.startsWith(`${base}#join=`), link);
      assert.match(link, /&server=(127\.0\.0\.1:\d+,?){3}&pin=[0-9a-f]{64}$/);
      await ann.pictured("invitation");
      await ann.page.click("text=Create invite link");
      const second = await ann.page.locator(".invitation code", { hasNotText: link }).textContent();
      const env = { HOME: servers.folder, SYNCNET_PASSWORD: PASSWORD };
      execFileSync(join(dirname(syncnetd), "syncnet"), ["login", "--invitation", second, "cat"], {
        env,
        stdio: "pipe",
      });
      await ann.page.keyboard.press("Escape");
      const bob = await person("bob", base, { password: PASSWORD, room: link.split("#")[1] });
      await bob.goes("chat");
      await bob.sees("first");
      await bob.context.close();

      // Another cluster on the same origin would use other keys.
      const keys = await ann.page.evaluate(() => [...Object.keys(localStorage), ...Object.keys(sessionStorage)]);
      assert.ok(keys.length > 0 && keys.every((key) => key.startsWith("syncnet:/chat/#")), keys.join());

      await fails_over(ann, servers, base);
      assert.equal(ann.page.url(), `${base}cluster`);
      await ann.page.reload();
      await ann.page.getByText("Committed entries").waitFor();

      // With public_url, the Host header does not matter.
      for (const host of ["$host", "$proxy_host"]) {
        await start("nginx", [["Host $http_host", `Host ${host}`]]);
        await ann.page.goto(`${base}#chat`);
        await ann.says(`with ${host}`);
        await ann.sees(`with ${host}`);
      }

      await start("nginx", KEEPS_PATH);
      await explains(base, /proxy did not remove the path of public_url/, "proxy-path");

      // The page opens from the cache while the proxy reaches no server.
      await start("nginx", [
        ["10.0.0.", "127.0.0."],
        [":8010", `:${(await free_ports(1))[0]}`],
      ]);
      await ann.page.reload();
      await ann.page.locator("dialog", { hasText: "answers with status 502" }).waitFor();
      await ann.pictured("proxy-502");
      await start("nginx");
      await ann.page.waitForSelector("dialog[open]", { state: "hidden" });
    },
  );
}

/** Tests an open cluster at the root of a host. */
async function at_the_root() {
  /** @type {(port: number) => string} */
  const url = (port) => `https://chat.example.org:${port}/`;
  await with_proxy(
    (port) => `[http]\nremote_page = true\npublic_url = "${url(port)}"`,
    async (servers, port, start) => {
      await start("haproxy");
      await fails_over(await person("ann", url(port)), servers, url(port));
    },
  );
}

/** Tests the mistakes that are possible without public_url. */
async function without_public_url() {
  await with_proxy(
    () => '[http]\nremote_page = true\nnames = ["chat.example.org", "www.example.org"]',
    async (servers, port, start) => {
      const [root, path] = [`https://chat.example.org:${port}/`, `https://www.example.org:${port}/chat/`];
      await start("nginx", [["proxy_set_header Upgrade $http_upgrade;", ""]]);
      await explains(root, /pass on the Upgrade and Connection headers/, "proxy-upgrade");
      assert.match(servers.log(), /reason=no_websocket.*a proxy must pass on/);
      await explains(`https://other.example.org:${port}/`, /unknown host name other.*public_url/, "proxy-name");
      for (const host of ["$host", "$proxy_host"]) {
        await start("nginx", [["Host $http_host", `Host ${host}`]]);
        await explains(root, /a proxy sent `Host: .*set `public_url`/, "proxy-host");
      }
      assert.match(servers.log(), /reason=proxy_host/);
      assert.doesNotMatch(servers.log(), /foreign_page/);
      await start("nginx", KEEPS_PATH);
      await explains(path, /could not load https:.*app\/main\.\w+\.js[^]*must remove that path/, "proxy-unknown-path");
    },
  );
  await with_proxy(
    (port) => `[http]\npublic_url = "https://chat.example.org:${port}/"`,
    async (_, port, start) => {
      await start("nginx");
      await explains(`https://chat.example.org:${port}/`, /remote_page = true/, "proxy-local-page");
    },
  );
}

/** @returns {Promise<string | void>} Why the scenarios were skipped, if they were. */
export default async function proxies() {
  if (!installed("nginx") || !installed("haproxy")) return "nginx or HAProxy is not installed";
  await below_a_path();
  await at_the_root();
  await without_public_url();
}
