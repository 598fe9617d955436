// Fills a cluster quickly, and observes what a page receives.

/**
 * Performs operations in a separate session of a logged-in user.
 * @param {any} user
 * @param {number} port
 * @param {object[]} acts
 * @returns {Promise<any[]>} Their acknowledgments.
 */
export function perform({ page }, port, acts) {
  return page.evaluate(
    ([url, json]) =>
      new Promise((done, fail) => {
        const [socket, acts, acks] = [new WebSocket(url), JSON.parse(json), []];
        const [name, key] = ["name", "key"].map((field) => JSON.parse(localStorage[`syncnet.${field}`]));
        const secret = crypto.randomUUID().replaceAll("-", "");
        setTimeout(() => fail(new Error(`only ${acks.length} operations were acknowledged`)), 60_000);
        let [sent, acked] = [0, 0];
        socket.addEventListener("open", () => socket.send(JSON.stringify({ type: "open", name, key, secret })));
        socket.addEventListener("close", () => (acked === acts.length ? done(acks) : fail(new Error("disconnected"))));
        socket.addEventListener("message", ({ data }) => {
          const message = JSON.parse(data);
          const refusal = [message, ...(message.acks ?? [])].find(({ code }) => code);
          if (refusal) fail(new Error(JSON.stringify(refusal)));
          if (!["opened", "acks", "resend"].includes(message.type)) return;
          if (message.type === "resend") sent = message.from - 1;
          for (const ack of message.acks ?? []) acks[ack.n - 1] = ack;
          while (acks[acked]) acked += 1;
          for (; sent < Math.min(acts.length, acked + 200); sent += 1) {
            socket.send(JSON.stringify({ type: "act", n: sent + 1, oldest: acked + 1, act: acts[sent] }));
          }
          if (acked === acts.length) socket.close();
        });
      }),
    [`ws://127.0.0.1:${port}/api/v1/chat`, JSON.stringify(acts)],
  );
}

/**
 * Sends a request on a separate connection of a logged-in user.
 * @param {any} user
 * @param {number} port
 * @param {object} query
 * @returns {Promise<any>} The response.
 */
export function request({ page }, port, query) {
  return page.evaluate(
    ([url, query]) =>
      new Promise((done, fail) => {
        const socket = new WebSocket(url);
        const identify = { type: "identify", key: JSON.parse(localStorage["syncnet.key"]) };
        const unsent = [identify, { id: 1, once: Date.now(), ...query }];
        socket.addEventListener("close", () => fail(new Error("disconnected")));
        socket.addEventListener("message", ({ data }) => {
          const message = JSON.parse(data);
          if (message.type === "welcome") socket.send(JSON.stringify(unsent.shift()));
          if (!("id" in message)) return;
          done(message);
          socket.close();
        });
      }),
    [`ws://127.0.0.1:${port}/api/v1/chat`, query],
  );
}

/** Runs in a page, and counts the room events and the room objects that it receives in `window.received`. */
export function count_received() {
  window.received = { events: 0, rooms: 0, lists: 0 };
  window.WebSocket = new Proxy(WebSocket, {
    construct: (Socket, args) => {
      const socket = new Socket(...args);
      socket.addEventListener("message", ({ data }) => {
        const { type, items, rooms, more } = typeof data === "string" ? JSON.parse(data) : {};
        if (type === "item" || type === "messages") window.received.events += items?.length ?? 1;
        if (type === "rooms") window.received.rooms += rooms.length;
        if (type === "rooms" && !more) window.received.lists += 1;
      });
      return socket;
    },
  });
}

/**
 * @param {any} user A user whose page runs `count_received`.
 * @param {() => Promise<unknown>} action
 * @returns {Promise<{events: number, rooms: number}>} What the page received during the action.
 */
export async function received_during({ page }, action) {
  await page.evaluate(() => (window.received = { events: 0, rooms: 0, lists: 0 }));
  await action();
  return page.evaluate(() => window.received);
}
