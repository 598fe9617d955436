// Browsers that verify certificates: one that has imported the constrained CA, and one whose user accepts the warning.

import assert from "node:assert/strict";
import { execFileSync, spawnSync } from "node:child_process";
import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { createServer } from "node:https";
import { join } from "node:path";
import { browsers, chromium, cluster, free_ports, person, pictures, shows, text_of } from "./stage.mjs";

const CONFIG = `auth = "closed"\n[tls]\ncertificate_file = "tls/server.crt"\nkey_file = "tls/server.key"`;
const password = "correct horse battery";

/**
 * Starts a browser whose own certificate store has only this CA.
 * @param {string} folder
 * @param {string} [authority]
 * @returns {Promise<any>}
 */
function launch(folder, authority) {
  const home = join(folder, `home-${authority}`);
  const store = ["-d", `sql:${home}/.pki/nssdb`];
  mkdirSync(`${home}/.pki/nssdb`, { recursive: true });
  if (authority) {
    execFileSync("certutil", [...store, "-N", "--empty-password"]);
    execFileSync("certutil", [...store, "-A", "-t", "C,,", "-n", "test", "-i", join(folder, "tls", authority)]);
  }
  const rules = "--host-resolver-rules=MAP *.example.org 127.0.0.1";
  const args = ["--disable-background-networking", "--no-proxy-server", rules];
  return browsers.launch({ executablePath: chromium, args, env: { ...process.env, HOME: home } });
}

/**
 * Visits a site whose certificate OpenSSL has signed with the cluster's CA key. Returns its text, or the browser's error.
 * @param {any} browser
 * @param {string} folder
 * @param {string} name A subject alternative name, such as `DNS:a.example.org`.
 * @returns {Promise<string>}
 */
async function visit_forged(browser, folder, name) {
  const [cwd, [kind, host]] = [join(folder, "tls"), name.split(":")];
  /** @type {(line: string) => Buffer} */
  const openssl = (line) => execFileSync("openssl", line.split(" "), { cwd, stdio: "pipe" });
  writeFileSync(join(cwd, "forged.ext"), `subjectAltName=${name}\nextendedKeyUsage=serverAuth\n`);
  openssl("req -new -key server.key -subj /CN=forged -out forged.csr");
  const leaf = openssl("x509 -req -in forged.csr -CA ca.crt -CAkey ca.key -CAcreateserial -days 2 -extfile forged.ext");
  // The unconstrained certificate of the same key must not help.
  const options = { key: readFileSync(join(cwd, "server.key")), cert: `${leaf}${readFileSync(join(cwd, "ca.crt"))}` };
  const [[port], page] = [await free_ports(1), await browser.newPage()];
  const site = createServer(options, (_, response) => response.end("accepted"));
  await new Promise((done) => site.listen(port, kind === "IP" ? host : "127.0.0.1", done));
  try {
    return await (await page.goto(`https://${host}:${port}/`)).text();
  } catch (error) {
    return error.message;
  } finally {
    await page.close();
    site.close().closeAllConnections();
  }
}

/**
 * @param {any} browser
 * @param {string} url
 * @param {string} folder
 * @returns {Promise<any>} The page.
 */
async function accept_warning(browser, url, folder) {
  const page = await browser.newPage();
  await assert.rejects(page.goto(url), /ERR_CERT_AUTHORITY_INVALID/);
  await page.click("#details-button");
  await page.click("#proceed-link");
  await page.fill("#name", "ann");
  await page.fill("#password", password);
  await page.keyboard.press("Enter");
  await shows(page, "#band.attention", /^This browser can’t fail over to server2 or server3 If server1 fails/);
  await page.click("#band button");
  await shows(page, ".check.tinted", /reaches 1 of 3 servers.*certificate that this browser doesn’t trust/);
  if (pictures) await page.screenshot({ path: join(pictures, "no-failover.png") });
  await page.click("text=Show installation steps");
  const authority = join(folder, "tls", "browser-ca.crt");
  await page.setInputFiles("dialog input", authority);
  const printed = execFileSync("openssl", ["x509", "-in", authority, "-noout", "-fingerprint", "-sha256"]);
  await shows(page, "#fingerprint", new RegExp(`^SHA-256 ${String(printed).trim().split("=")[1]}$`));
  await page.keyboard.press("Escape");
  await page.click("#settings-close");
  return page;
}

/** @returns {Promise<string | undefined>} The reason for skipping. */
export default async function () {
  /** @type {(n: number, port: number) => string} */
  const addresses = (n, port) => `host = "127.0.0.1"\npublic_http_address = "chat${n + 1}.example.org:${port}"`;
  if (spawnSync("certutil").error || spawnSync("openssl", ["version"]).error) return "certutil or openssl is missing";
  const { folder, http, program, running, end } = await cluster(CONFIG, addresses);
  const [url, started] = [`https://chat1.example.org:${http[0]}/`, []];
  try {
    for (const authority of ["browser-ca.crt", "ca.crt", undefined]) started.push(await launch(folder, authority));
    const [constrained, unconstrained, untrusting] = started;
    assert.equal(await visit_forged(constrained, folder, "DNS:chat2.example.org"), "accepted");
    for (const name of ["DNS:sso.example.org", "DNS:sub.chat1.example.org", "IP:127.0.0.9"]) {
      assert.match(await visit_forged(constrained, folder, name), /ERR_CERT_/, name);
      assert.equal(await visit_forged(unconstrained, folder, name), "accepted", name);
    }
    program("syncnetctl", ["user", "add", "ann", "--config", "cluster.toml"]);
    const ann = await person("ann", url, { password, using: constrained });
    const warned = await accept_warning(untrusting, url, folder);
    assert.deepEqual([await text_of(ann.page, "#health"), await text_of(ann.page, "#band")], ["3 of 3 online", ""]);
    running[0].kill("SIGKILL");
    await ann.shows("#sentence", /^Connected to server[23]\. server1 is offline[^.]*\.$/);
    await ann.says("still here");
    await ann.sees("still here");
    await shows(warned, "#band.urgent", /^Can’t reach any server .*This browser can’t fail over/);
  } finally {
    await Promise.all(started.map((browser) => browser.close()));
    await end();
  }
}
