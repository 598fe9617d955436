// Measures the page, and asserts nothing: it runs only by its name, `ONLY=figures scripts/page.sh`.

import { randomBytes } from "node:crypto";
import { readFileSync } from "node:fs";
import { connect } from "node:net";
import { cluster, person, until } from "./stage.mjs";

const CONNECTIONS = 5000;
const MESSAGES = 10_000;

export default async function figures() {
  const { http, running, post, program, end } = await cluster();
  let writing;
  try {
    const began = Date.now();
    const mara = await person("mara", http[0]);
    await mara.says("hello");
    await mara.sees("hello");
    console.log(`from the first visit to the first stored message: ${Date.now() - began} ms`);

    const kib = () => Number(/RssAnon:\s+(\d+)/.exec(readFileSync(`/proc/${running[1].pid}/status`, "utf8"))[1]);
    const [before, idle] = [kib(), []];
    for (let n = 0; n < CONNECTIONS; n += 1) idle.push(await reader(http[1], `idle${n}`));
    console.log(`an idle WebSocket with a session and a room: ${((kib() - before) / CONNECTIONS).toFixed(1)} KiB`);
    idle.forEach((socket) => socket.destroy());

    program("syncnet", ["send", "ops"], Array.from({ length: MESSAGES }, (_, n) => `line ${n + 1} of a long night`).join("\n"));
    await until("all is loaded", async () => {
      // The view stops at the first unread message of a burst.
      if (await mara.page.isVisible("#news")) await mara.page.click("#news");
      return (await mara.texts()).at(-1).startsWith(`line ${MESSAGES} `);
    });
    writing = setInterval(() => post("ops", "one more").catch(() => {}), 20);
    await frames(mara.page, "typing", () => mara.page.keyboard.type("the quick brown fox ".repeat(6), { delay: 60 }));
    await mara.page.mouse.move(700, 400);
    await frames(mara.page, "scrolling", async () => {
      for (let n = 0; n < 300; n += 1) await mara.page.mouse.wheel(0, -240);
    });
  } finally {
    clearInterval(writing);
    await end();
  }
}

/** Prints the times between frames while something is done. */
async function frames(page, what, work) {
  const seen = await page.evaluateHandle(() => {
    const times = [];
    const next = () => requestAnimationFrame((time) => times.push(time) && next());
    next();
    return times;
  });
  await work();
  const times = await seen.jsonValue();
  const gaps = times.slice(1).map((time, n) => Math.round(time - times[n])).sort((a, b) => a - b);
  const at = (share) => gaps[Math.floor(share * (gaps.length - 1))];
  console.log(`a frame while ${what}, with 50 new messages a second: median ${at(0.5)} ms, 95 % ${at(0.95)} ms, worst ${at(1)} ms`);
}

/** A connection that follows the lobby. Browsers make too few at a time. */
function reader(port, name) {
  const frame = (message) => {
    const text = Buffer.from(JSON.stringify(message).padEnd(200));
    return Buffer.concat([Buffer.from([0x81, 0xfe, 0, text.length, 0, 0, 0, 0]), text]);
  };
  const socket = connect(port, "127.0.0.1");
  socket.write("GET /api/v1/chat HTTP/1.1\r\nHost: localhost\r\nConnection: Upgrade\r\nUpgrade: websocket\r\nSec-WebSocket-Version: 13\r\n"
    + `Sec-WebSocket-Key: ${randomBytes(16).toString("base64")}\r\n\r\n`);
  socket.write(frame({ type: "subscribe", id: 1, room: 1, from: { last: 30 } }));
  socket.write(frame({ type: "open", name, key: randomBytes(32).toString("hex"), secret: randomBytes(16).toString("hex") }));
  return new Promise((done, fail) => socket.on("error", fail).on("data", (bytes) => bytes.includes('"opened"') && done(socket)));
}
