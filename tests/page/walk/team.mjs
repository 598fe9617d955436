// Posts from outside the browser, and records each message in the model.

import assert from "node:assert/strict";
import { Client } from "./client.mjs";
import { Room, Thread, USER } from "./model.mjs";

/** @typedef {import("./model.mjs").Message} Message */

export class Team {
  clients = { mara: new Client("mara"), lee: new Client("lee"), [USER]: new Client(USER) };
  #labels = 0;
  #port = 0;
  #model;
  #log;

  /**
   * @param {import("./model.mjs").Model} model
   * @param {(text: string) => void} [log]
   */
  constructor(model, log = () => {}) {
    this.#model = model;
    this.#log = log;
  }

  /** @param {number} port The server at which to create the accounts, the rooms and some history. */
  async set_up(port) {
    this.#port = port;
    await Promise.all([this.clients.mara.connect(port), this.clients.lee.connect(port)]);
    const [ops, announce] = [await this.create("ops"), await this.create("announce")];
    await this.post(announce, 30);
    // What precedes an account is not unread for it.
    announce.read();
    await this.clients[USER].connect(port);
    for (const name of ["plans", "@mara", "@lee"]) {
      const gather = name.startsWith("@") ? { people: [name.slice(1)] } : { name, people: ["mara", "lee"] };
      const { room } = await this.clients[USER].perform({ gather });
      this.#model.rooms.push(new Room(room, name, false));
    }
    for (const room of this.#model.rooms) {
      const [root] = await this.post(room, 1, room === ops || room === announce ? { author: USER } : {});
      await this.post(root.thread, 2);
    }
  }

  /** @param {number} port */
  async connect(port) {
    this.#port = port;
    await Promise.all(Object.values(this.clients).map((client) => client.connect(port)));
  }

  /** Closes the connections. */
  close() {
    Object.values(this.clients).forEach((client) => client.close());
  }

  /** @returns {string} */
  next_label() {
    return `m${String(++this.#labels).padStart(4, "0")}`;
  }

  /** @type {(name?: string) => Promise<Room>} */
  create = async (name = `inc-${this.#model.rooms.length}`) => {
    const { room } = await this.clients.mara.perform({ create: { room: name } });
    this.#model.rooms.push(new Room(room, name, true));
    this.#log(`mara creates ${name}`);
    return this.#model.rooms.at(-1);
  };

  /**
   * @param {Room | Thread} target
   * @param {number} count
   * @param {{author?: string, mention_at?: number, lines?: number, is_also_in_room?: boolean}} [options]
   * @returns {Promise<Message[]>}
   */
  async post(target, count, { author = "mara", mention_at, lines = 1, is_also_in_room = false } = {}) {
    const [room, thread] = target instanceof Thread ? [target.room, target] : [target];
    const client = this.clients[room.is_direct ? room.name.slice(1) : author];
    const is_thread_only = thread && !is_also_in_room;
    if (room.is_public) await client.perform({ join: { room: room.name } });
    const posts = Array.from({ length: count }, async (_, index) => {
      const [label, is_mention] = [this.next_label(), index === mention_at];
      const text = `${label} ${is_mention ? `@${USER} look` : "status"}${"\nand more".repeat(lines - 1)}`;
      const post = { room: room.id, text, reply_to: thread?.root.seq, thread_only: is_thread_only };
      const { seq } = await client.perform({ post });
      return { label, seq, author: client.name, room, thread, is_mention, is_thread_only };
    });
    const messages = (await Promise.all(posts)).map((message) => this.#model.add(message));
    const facts = [
      `${client.name} posts ${count} from ${messages[0].label} (number ${messages[0].seq}) to ${target.name}`,
      thread && is_also_in_room && "also to the room",
      messages[mention_at] && `with a mention in ${messages[mention_at].label}`,
    ];
    this.#log(facts.filter(Boolean).join(", "));
    return messages;
  }

  /** @type {(room: Room) => Promise<Message>} */
  alert = async (room) => {
    const label = this.next_label();
    const request = { method: "POST", body: "The disk is full", headers: { Title: label, Priority: "urgent" } };
    const response = await fetch(`http://127.0.0.1:${this.#port}/${room.name}/${label}`, request);
    assert.equal(response.status, 200);
    const { seq } = await response.json();
    this.#log(`alert ${label} fires in ${room.name}`);
    return this.#model.add({ label, seq, author: "", room, is_alert: true });
  };

  /** @param {Message} message */
  async delete(message) {
    await this.clients[message.author].perform({ delete: { room: message.room.id, seq: message.seq } });
    message.is_deleted = true;
    this.#log(`${message.author} deletes ${message.label}`);
  }
}
