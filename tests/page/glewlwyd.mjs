// Runs Glewlwyd, an OpenID provider from Debian, on loopback with a database of its own.

import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { generateKeyPairSync } from "node:crypto";
import { once } from "node:events";
import { copyFileSync, existsSync, globSync, mkdirSync, readFileSync, statSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { DatabaseSync } from "node:sqlite";
import { browser, free_ports, until } from "./stage.mjs";

/**
 * @typedef {{secret: string, redirect_uris: string[]}} Client
 * @typedef {{issuer: string, users: {subject: string, admin: boolean}[]}} Directory
 */

/** Where `scripts/check full` has unpacked the packages, or else where they are installed. */
const ROOT = [join(import.meta.dirname, "../../target/foreign/glewlwyd"), "/"].find((root) =>
  existsSync(join(root, "usr/bin/glewlwyd")),
);
/** The account that the package's schema creates. */
const ADMINISTRATOR = { username: "admin", password: "password" };
const USER_PASSWORD = "only for the provider";
const SCOPES = ["openid", "profile", "groups"];

export const is_installed = ROOT !== undefined;

/**
 * Copies the login page, because Glewlwyd does not follow the package's symbolic links.
 * @param {string} target
 */
function copy_web_app(target) {
  const source = join(ROOT, "usr/share/glewlwyd/webapp");
  for (const name of globSync("**", { cwd: source })) {
    if (!statSync(join(source, name), { throwIfNoEntry: false })?.isFile()) continue;
    mkdirSync(dirname(join(target, name)), { recursive: true });
    copyFileSync(join(source, name), join(target, name));
  }
  copyFileSync(join(source, "../templates/config.json"), join(target, "config.json"));
}

/** @param {string} path */
function create_database(path) {
  using database = new DatabaseSync(path);
  database.exec("PRAGMA synchronous = OFF");
  database.exec(readFileSync(join(ROOT, "usr/share/dbconfig-common/data/glewlwyd/install/sqlite3"), "utf8"));
}

/**
 * Returns the configuration file.
 * @param {number} port
 * @param {string} folder The working directory, which is in the cluster's folder.
 * @returns {string}
 */
function configuration(port, folder) {
  const modules = join(ROOT, "usr/lib/glewlwyd");
  const types = Object.entries({ html: "text/html", css: "text/css", js: "text/javascript", json: "application/json" });
  return `
    bind_address = "127.0.0.1"
    port = ${port}
    external_url = "https://127.0.0.1:${port}"
    api_prefix = "api"
    login_url = "login.html"
    use_secure_connection = true
    secure_connection_key_file = "../tls/server.key"
    secure_connection_pem_file = "../tls/server.crt"
    cookie_secure = 1
    log_mode = "console"
    log_level = "INFO"
    database = { type = "sqlite3"; path = "glewlwyd.db" }
    static_files_path = "${folder}/webapp/"
    static_files_mime_types = (${types.map(([name, type]) => `{ extension = ".${name}"; mime_type = "${type}" }`)})
    user_module_path = "${modules}/user"
    client_module_path = "${modules}/client"
    user_auth_scheme_module_path = "${modules}/scheme"
    plugin_module_path = "${modules}/plugin"
  `;
}

/**
 * Returns the settings of the OpenID Connect plugin.
 * @param {string} issuer
 * @returns {object}
 */
function plugin_parameters(issuer) {
  const { privateKey, publicKey } = generateKeyPairSync("rsa", { modulusLength: 2048 });
  return {
    iss: issuer,
    "jwt-type": "rsa",
    "jwt-key-size": "256",
    key: privateKey.export({ type: "pkcs8", format: "pem" }),
    cert: publicKey.export({ type: "spki", format: "pem" }),
    "jwks-show": true,
    // Without it, UserInfo rejects every token as expired.
    "access-token-duration": 600,
    "auth-type-code-enabled": true,
    "pkce-allowed": true,
    "pkce-required": true,
    "secret-type": "public",
    "allowed-scope": SCOPES,
    "name-claim": "on-demand",
    "name-claim-scope": ["profile"],
    claims: [
      { name: "preferred_username", "user-property": "username", type: "string", scope: ["profile"] },
      { name: "groups", "user-property": "groups", type: "string", scope: ["groups"] },
    ],
  };
}

/** The provider's process and its administration API. */
export class Glewlwyd {
  issuer = "";
  log = "";
  #folder;
  /** @type {import("node:child_process").ChildProcess | undefined} */
  #process;
  /** A browser context that holds the administrator's session. */
  #session;
  /** @type {() => boolean | undefined} */
  #kill = () => this.#process?.kill("SIGKILL");

  /** @param {string} cluster_folder Has the certificate in `tls`. */
  constructor(cluster_folder) {
    this.#folder = join(cluster_folder, "glewlwyd");
  }

  /**
   * Starts the provider with the client `syncnet`. Call `stop` even if this fails.
   * @param {Client} client
   */
  async start(client) {
    const [port] = await free_ports(1);
    this.issuer = `https://127.0.0.1:${port}/api/oidc`;
    copy_web_app(join(this.#folder, "webapp"));
    create_database(join(this.#folder, "glewlwyd.db"));
    writeFileSync(join(this.#folder, "glewlwyd.conf"), configuration(port, this.#folder));
    this.#process = spawn(join(ROOT, "usr/bin/glewlwyd"), ["--config-file=glewlwyd.conf"], { cwd: this.#folder });
    process.once("exit", this.#kill);
    for (const stream of [this.#process.stdout, this.#process.stderr]) stream.on("data", (text) => (this.log += text));
    this.#session = await browser.newContext({ ignoreHTTPSErrors: true });
    await until("Glewlwyd accepts its administrator", () => this.#call("POST", "auth/", ADMINISTRATOR));
    await this.#configure(client);
  }

  /** @param {Client} client */
  async #configure({ secret, redirect_uris }) {
    const users = await (await this.#call("GET", "mod/user/database")).json();
    users.parameters["data-format"].groups = { multiple: true, read: true, write: true };
    await this.#call("PUT", "mod/user/database", users);
    await this.#call("PUT", "mod/user/database/reset");
    for (const name of ["profile", "groups"])
      await this.#call("POST", "scope/", { name, display_name: name, password_required: true, scheme: {} });
    const parameters = plugin_parameters(this.issuer);
    await this.#call("POST", "mod/plugin/", { module: "oidc", name: "oidc", display_name: "OIDC", parameters });
    await this.#call("POST", "client/", {
      client_id: "syncnet",
      name: "SyncNet",
      confidential: true,
      client_secret: secret,
      redirect_uri: redirect_uris,
      authorization_type: ["code"],
      token_endpoint_auth_method: ["client_secret_basic", "client_secret_post"],
      scope: [],
    });
  }

  /**
   * Sends a request to the administration API, and requires success.
   * @param {string} method
   * @param {string} path
   * @param {object} [data]
   * @returns {Promise<any>}
   */
  async #call(method, path, data) {
    const response = await this.#session.request.fetch(new URL(path, this.issuer).href, { method, data });
    assert.ok(response.ok(), `Glewlwyd: ${method} ${path}: ${response.status()} ${await response.text()}`);
    return response;
  }

  /**
   * @param {string} username
   * @param {string[]} groups
   */
  async add_user(username, groups) {
    const name = `${username} of Example`;
    await this.#call("POST", "user/", { username, name, password: USER_PASSWORD, groups, scope: SCOPES });
  }

  /** @param {string} username */
  async disable_user(username) {
    const user = await (await this.#call("GET", `user/${username}`)).json();
    await this.#call("PUT", `user/${username}`, { ...user, enabled: false });
  }

  /** @param {string} username */
  async delete_user(username) {
    await this.#call("DELETE", `user/${username}`);
  }

  /**
   * Returns the random subject that a user gets at the first sign-on. Only the database has it, not the API.
   * @param {string} username
   * @returns {string | undefined}
   */
  subject_of(username) {
    using database = new DatabaseSync(join(this.#folder, "glewlwyd.db"), { readOnly: true, timeout: 5000 });
    const query = database.prepare("SELECT gposi_sub FROM gpo_subject_identifier WHERE gposi_username = ?");
    return query.get(username)?.gposi_sub;
  }

  /**
   * Exports the enabled users for `syncnetctl user sync`.
   * @param {string} admin_group
   * @returns {Promise<Directory>}
   */
  async export_directory(admin_group) {
    const listed = await (await this.#call("GET", "user/")).json();
    const users = listed
      .filter(({ enabled }) => enabled)
      .map(({ username, groups = [] }) => ({ subject: this.subject_of(username), admin: groups.includes(admin_group) }))
      .filter(({ subject }) => subject);
    return { issuer: this.issuer, users };
  }

  /** Ends the process, if it runs, and waits for it. */
  async stop() {
    process.off("exit", this.#kill);
    if (this.#kill()) await once(this.#process, "exit");
  }
}

/**
 * Waits for the provider's login form, fills it in, and consents. The user must not have consented before.
 * @param {any} page
 * @param {string} username
 */
export async function log_in(page, username) {
  await page.locator("#username").fill(username);
  await page.locator("#password").fill(USER_PASSWORD);
  await page.locator("#loginbut").click();
  for (const scope of ["profile", "groups"]) await page.locator(`#grant-${scope}`).check();
  await page.getByRole("button", { name: "Grant access" }).click();
  await page.getByRole("button", { name: "Continue" }).click();
}
