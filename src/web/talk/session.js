// What the user does has numbers in a session, which any server goes on with. An act is sent again until it is acknowledged, and is done once.

import { NAMESPACE, always, here, random } from "../base/store.js";

/**
 * @typedef {{n: number, act: any, at: number, state: "new" | "failed" | "unsure", why?: string, is_long?: boolean}} Sent
 */

const tabs = new BroadcastChannel(NAMESPACE);
/** The secrets of this tab's sessions. @type {Set<string>} */
const owned = new Set();
/** For so long the other tabs may say that a session is theirs. */
const OBJECTIONS = 100;

/** Takes a session for this tab; false if it is another's. @param {string} secret @returns {Promise<boolean>} */
function own(secret) {
  return new Promise((done) => {
    const object = (/** @type {MessageEvent} */ { data }) => data.owned === secret && done(false);
    tabs.addEventListener("message", object);
    tabs.postMessage({ wanted: secret });
    setTimeout(() => {
      tabs.removeEventListener("message", object);
      done(true);
    }, OBJECTIONS);
  }).then((is_free) => {
    if (is_free) owned.add(secret);
    return is_free;
  });
}
tabs.addEventListener("message", ({ data }) => owned.has(data.wanted) && tabs.postMessage({ owned: data.wanted }));

export class Session {
  /** @param {{send: (message: any) => void, told: (sent: Sent, outcome: any) => void, opened: () => void, refused: (code: string, text: string) => void,
   *   lost: () => void, verify: () => Promise<boolean>}} by */
  constructor(by) {
    this.by = by;
    this.key = always.get("key", "");
    if (!this.key) always.set("key", (this.key = random(32)));
    // This tab may have been on another site while its user logged out.
    const owner = this.key.slice(0, 8);
    if (here.get("owner", owner) !== owner) here.clear();
    here.set("owner", owner);
    this.name = always.get("name", "");
    /** @type {{id: number, secret: string, next: number}} */
    this.state = here.get("session", { id: 0, secret: random(16), next: 1 });
    /** @type {Sent[]} */
    this.sent = here.get("sent", []);
    this.is_open = false;
    this.is_own = own(this.state.secret).then((is_own) => {
      if (is_own) return;
      // This tab is a copy of another, which goes on with that session and what waits in it.
      this.abandon();
    });
  }

  /** Gives up the session and everything that waits in it. */
  abandon() {
    this.state = { id: 0, secret: random(16), next: 1 };
    this.sent = [];
    this.save();
    own(this.state.secret);
  }

  save() {
    here.set("session", this.state);
    // A text that no server takes would need all the room that there is.
    here.set("sent", this.sent.filter((sent) => !sent.is_long));
  }

  /** A server has greeted. */
  async begin() {
    this.is_open = false;
    await this.is_own;
    if (this.state.id) {
      this.by.send({ type: "attach", session: this.state.id, secret: this.state.secret });
    } else if (this.name) {
      this.by.send({ type: "open", name: this.name, key: this.key, secret: this.state.secret });
    }
  }

  /** The user has chosen a name. @param {string} name */
  call(name) {
    this.rename(name);
    this.begin();
  }

  /** @param {string} name */
  rename(name) {
    this.name = name;
    always.set("name", name);
  }

  /** Acts that aren't acknowledged and may still be. */
  get waiting() {
    return this.sent.filter((sent) => sent.state === "new");
  }

  /** Does something, now or as soon as a server can. @param {any} act */
  do(act) {
    /** @type {Sent} */
    const sent = { n: this.state.next, act, at: Date.now(), state: "new" };
    this.state.next += 1;
    this.sent.push(sent);
    this.save();
    if (this.is_open) this.put(sent);
    return sent;
  }

  /** @param {Sent} sent */
  put(sent) {
    this.by.send({ type: "act", n: sent.n, oldest: this.waiting[0]?.n ?? sent.n, act: sent.act });
  }

  /** Something that no server would take: it is kept for the user alone. @param {any} act @param {string} why */
  refuse(act, why) {
    this.sent.push({ n: 0, act, at: Date.now(), state: "failed", why, is_long: true });
  }

  /** Takes a failed one away. @param {Sent} sent */
  drop(sent) {
    this.sent = this.sent.filter((other) => other !== sent);
    this.save();
  }

  /** Takes what a server says of the session. Whether it was that. @param {any} message */
  hear(message) {
    switch (message.type) {
      case "opened":
        this.state.id = message.session;
        this.state.next = Math.max(this.state.next, message.last + 1);
        this.name = message.name;
        always.set("name", this.name);
        this.save();
        this.resume();
        return true;
      case "open_refused":
        this.refused(message);
        return true;
      case "acks":
        message.acks.forEach((/** @type {any} */ ack) => this.acknowledged(ack));
        return true;
      case "resend":
        this.waiting.filter((sent) => sent.n >= message.from).forEach((sent) => this.put(sent));
        return true;
    }
    return false;
  }

  /** Continues once the server has confirmed the history, to which the room ids in the waiting acts belong. */
  async resume() {
    if (!(await this.by.verify())) return;
    this.is_open = true;
    this.waiting.forEach((sent) => this.put(sent));
    this.by.opened();
  }

  /** @param {any} ack */
  acknowledged(ack) {
    const sent = this.sent.find((other) => other.n === ack.n && other.state === "new");
    if (!sent) return;
    if (ack.code) {
      Object.assign(sent, { state: "failed", why: ack.text });
    } else {
      this.sent = this.sent.filter((other) => other !== sent);
    }
    this.save();
    this.by.told(sent, ack);
  }

  /** @param {{code: string, text: string}} refusal */
  refused({ code, text }) {
    if (code === "busy") {
      setTimeout(() => this.begin(), 500);
    } else if (this.state.id && ["no_such_session", "wrong_secret"].includes(code)) {
      // It was away for too long. Nobody can say any more what became of these.
      const others = this.waiting.filter(({ act }) => !act.post);
      this.sent = this.sent.filter((sent) => !others.includes(sent));
      this.waiting.forEach((sent) => Object.assign(sent, { state: "unsure", n: -sent.n }));
      if (others.some(({ act }) => !act.join)) this.by.lost();
      this.state = { id: 0, secret: random(16), next: 1 };
      this.save();
      this.begin();
    } else {
      this.by.refused(code, text);
    }
  }
}
