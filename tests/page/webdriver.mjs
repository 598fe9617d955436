// Drives WebKitGTK over WebDriver, on a virtual display. Playwright needs its own build of WebKit.

import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { delimiter, join } from "node:path";
import { free_ports, until } from "./stage.mjs";

export const [TAB, ENTER] = ["\uE004", "\uE007"];
const TIMEOUT_MS = 120_000;

/** @returns {string | undefined} A required program that is not installed. */
export function missing_program() {
  const folders = process.env.PATH.split(delimiter);
  return ["WebKitWebDriver", "Xvfb"].find((name) => !folders.some((folder) => existsSync(join(folder, name))));
}

/** A browser window, with as much of Playwright's `Page` as `shows` and the scenario need. */
export class WebKit {
  #home = mkdtempSync(join(tmpdir(), "syncnet-webkit-"));
  /** Each leads a process group. @type {import("node:child_process").ChildProcess[]} */
  #children = [];
  #url = "";

  /** Starts the display, the driver and the browser. Call `close` even if this fails. */
  async launch() {
    process.once("exit", this.#terminate);
    const screen = ["-displayfd", "1", "-nolisten", "tcp", "-screen", "0", "1400x1000x24"];
    const xvfb = spawn("Xvfb", screen, { detached: true, stdio: ["ignore", "pipe", "ignore"] });
    this.#children.push(xvfb);
    const [display] = await once(xvfb.stdout, "data", { signal: AbortSignal.timeout(TIMEOUT_MS) });
    const [port] = await free_ports(1);
    const env = {
      PATH: process.env.PATH,
      HOME: this.#home,
      DISPLAY: `:${Number(display)}`,
      LANG: "C.UTF-8",
      // Otherwise GTK starts a message bus, which outlives the test.
      DBUS_SESSION_BUS_ADDRESS: "disabled:",
      WEBKIT_DISABLE_COMPOSITING_MODE: "1",
    };
    this.#children.unshift(spawn("WebKitWebDriver", [`--port=${port}`], { detached: true, stdio: "ignore", env }));
    this.#url = `http://127.0.0.1:${port}`;
    await until("WebKitWebDriver listens", () => this.#command("status"));
    const { sessionId } = await this.#command("session", { capabilities: {} });
    this.#url += `/session/${sessionId}`;
    await this.#command("window/rect", { x: 0, y: 0, width: 1360, height: 900 });
  }

  /** Ends all processes, and removes their files. */
  async close() {
    process.off("exit", this.#terminate);
    this.#terminate();
    await Promise.all(this.#children.map((child) => child.exitCode ?? child.signalCode ?? once(child, "exit")));
    rmSync(this.#home, { recursive: true, force: true, maxRetries: 5 });
  }

  /** @type {() => void} */
  #terminate = () => {
    for (const { pid } of this.#children) {
      try {
        process.kill(-pid, "SIGTERM");
      } catch (error) {
        if (error.code !== "ESRCH") throw error;
      }
    }
  };

  /** @type {(path: string, body?: object) => Promise<any>} */
  #command = async (path, body) => {
    const request = body && { method: "POST", body: JSON.stringify(body) };
    const response = await fetch(`${this.#url}/${path}`, { ...request, signal: AbortSignal.timeout(TIMEOUT_MS) });
    const { value } = await response.json();
    assert.ok(response.ok, `WebDriver command ${path} failed: ${JSON.stringify(value)}`);
    return value;
  };

  /** @type {(url: string) => Promise<void>} */
  goto = (url) => this.#command("url", { url });

  /** @type {() => Promise<void>} */
  reload = () => this.#command("refresh", {});

  /** @type {(script: Function, ...args: unknown[]) => Promise<any>} */
  evaluate = (script, ...args) => this.#command("execute/sync", { script: `return (${script})(...arguments)`, args });

  /** @type {(options: {path: string}) => Promise<void>} */
  screenshot = async ({ path }) => writeFileSync(path, await this.#command("screenshot"), "base64");

  /**
   * Clicks the first element that matches and contains the text, once that is possible.
   * @type {(selector: string, text?: string) => Promise<void>}
   */
  click = (selector, text = "") =>
    until(`${selector} ${text} is clicked`, async () => {
      const element = await this.evaluate(
        (selector, text) => [...document.querySelectorAll(selector)].find((it) => it.textContent.includes(text)),
        selector,
        text,
      );
      await this.#command(`element/${Object.values(element)[0]}/click`, {});
      return true;
    });

  /** @param {string} text The keys to press, wherever the focus is. */
  async type(text) {
    const actions = [...text].flatMap((value) => ["keyDown", "keyUp"].map((type) => ({ type, value })));
    await this.#command("actions", { actions: [{ type: "key", id: "keyboard", actions }] });
  }
}
