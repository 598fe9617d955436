// A WebSocket client of one account, outside the browser.

import assert from "node:assert/strict";
import { randomBytes, randomInt } from "node:crypto";
import { EventEmitter, once } from "node:events";
import { createRequire } from "node:module";
import { join } from "node:path";
import { PASSWORD } from "../attention.mjs";
import { modules, until } from "../stage.mjs";

const { WebSocket } = createRequire(join(modules, "/"))("ws");
const TIMEOUT_MS = 30_000;

export class Client {
  /** The index of the server that was last reported as the leader. */
  leader = 0;
  #key = randomBytes(32).toString("hex");
  #responses = new EventEmitter().setMaxListeners(0);
  #is_registered = false;
  #last_id = 0;
  /** The session's operations, of which the first `#acknowledged` are stored. @type {object[]} */
  #operations = [];
  #acknowledged = 0;
  #socket;

  /** @param {string} name */
  constructor(name) {
    this.name = name;
  }

  /** @param {number} port The server at which to open a new session. The first call creates the account. */
  async connect(port) {
    const [name, key] = [this.name, this.#key];
    this.close();
    this.#socket = new WebSocket(`ws://127.0.0.1:${port}/api/v1/chat`);
    this.#socket.on("message", (data) => this.#receive(JSON.parse(data)));
    await this.#response("welcome");
    if (!this.#is_registered) {
      const request = { type: "register", once: randomInt(2 ** 40), name, password: PASSWORD, key, invitation: "" };
      // A server that is busy with other passwords refuses it.
      await until(`${name} is registered`, () => this.request(request));
    }
    [this.#is_registered, this.#operations, this.#acknowledged] = [true, [], 0];
    this.#send({ type: "open", name, key, secret: randomBytes(16).toString("hex") });
    await this.#response("opened");
  }

  /** Closes the connection. */
  close() {
    this.#socket?.terminate();
  }

  /** @type {(query: object) => Promise<any>} */
  request = (query) => {
    this.#send({ ...query, id: ++this.#last_id });
    return this.#response(`response ${this.#last_id}`);
  };

  /** @type {(operation: object) => Promise<any>} */
  perform = (operation) => {
    const n = this.#operations.push(operation);
    this.#send_from(n);
    return this.#response(`acknowledgment ${n}`);
  };

  /** @param {object} message */
  #send(message) {
    this.#socket.send(JSON.stringify(message));
  }

  /** @param {number} first */
  #send_from(first) {
    for (let n = first; n <= this.#operations.length; n += 1) {
      this.#send({ type: "act", n, oldest: this.#acknowledged + 1, act: this.#operations[n - 1] });
    }
  }

  /** @param {any} message */
  #receive(message) {
    if (message.leader) this.leader = Number(message.leader.at(-1)) - 1;
    if (message.type === "resend") this.#send_from(message.from);
    for (const ack of message.acks ?? []) {
      this.#acknowledged = ack.n;
      this.#responses.emit(`acknowledgment ${ack.n}`, ack);
    }
    this.#responses.emit(message.id ? `response ${message.id}` : message.type, message);
  }

  /** @type {(name: string) => Promise<any>} */
  #response = async (name) => {
    const [response] = await once(this.#responses, name, { signal: AbortSignal.timeout(TIMEOUT_MS) }).catch(() =>
      assert.fail(`${this.name}'s client timed out waiting for ${name}`),
    );
    assert.ok(!response.code, `${this.name}'s client received ${JSON.stringify(response)}`);
    return response;
  };
}
