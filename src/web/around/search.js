// Looks for messages in all rooms that the user may read. A result opens its room, and the search stays.

import { at, button, icon, make, marked } from "../base/dom.js";
import { moment } from "../base/time.js";
import { excerpt } from "../files/attachment.js";

/** @typedef {import("../talk/chat.js").Chat} Chat */

/** It waits for so long whether more is typed. */
const REST = 200;
const UNITS = /** @type {Record<string, number>} */ ({ m: 60_000, h: 3_600_000, d: 86_400_000 });

export class Search {
  /** @param {Chat} chat @param {(room: import("../talk/rooms.js").Room, position: number) => void} open */
  constructor(chat, open) {
    this.chat = chat;
    this.open = open;
    this.panel = at("search");
    this.input = /** @type {HTMLInputElement} */ (at("sought"));
    this.count = at("count");
    this.list = at("hits");
    this.chosen = -1;
    this.is_asking = false;
    this.input.addEventListener("input", () => {
      clearTimeout(this.timer);
      this.timer = setTimeout(() => this.ask(), REST);
    });
    this.input.addEventListener("keydown", (event) => this.key(event));
    at("unsought").append(icon("close"));
    at("unsought").addEventListener("click", () => this.close());
  }

  /** @param {string} [text] */
  show(text) {
    document.body.classList.add("searches");
    this.panel.hidden = false;
    if (text !== undefined) this.input.value = text;
    this.input.focus();
    this.ask();
  }

  /** Whether it was open. */
  close() {
    const was_open = !this.panel.hidden;
    this.panel.hidden = true;
    document.body.classList.remove("searches");
    return was_open;
  }

  /** @param {number} [before] where an earlier answer ended @returns {Promise<void>} */
  async ask(before) {
    const typed = this.input.value;
    const question = read(typed);
    if (!question) {
      this.list.replaceChildren();
      this.count.textContent = "Enter search terms. Optional filters: from:ann in:ops after:2h before:2026-12-20";
      return;
    }
    // The server looks for one thing at a time.
    if (this.is_asking) return;
    this.is_asking = true;
    const answer = await this.chat.ask({ type: "search", ...question, before });
    this.is_asking = false;
    if (this.input.value !== typed) return this.ask();
    const hits = (answer.hits ?? []).map((/** @type {any} */ hit) => this.hit(hit, question.words));
    if (before) this.list.lastElementChild?.remove();
    else this.list.replaceChildren();
    this.list.append(...hits);
    if (answer.more) this.list.append(make("li", {}, button("Show older results", () => this.ask(answer.more), { class: "more" })));
    const count = this.list.querySelectorAll(".hit").length;
    const some = `${count}${answer.more ? "+" : ""} ${count === 1 ? "message" : "messages"}`;
    this.count.textContent = answer.text ?? (count ? `${some}${question.room ? "" : " in all rooms"}, newest first` : "No results.");
    if (!before) this.choose(-1);
  }

  /** @param {any} hit @param {string[]} words */
  hit(hit, words) {
    const text = [hit.title, excerpt(hit, 300)].filter(Boolean).join(": ");
    const go = () => {
      const room = this.chat.rooms.get(hit.room);
      if (!room) return;
      // On a phone it lies over the messages.
      if (matchMedia("(max-width: 699px)").matches) this.close();
      this.open(room, hit.position);
    };
    return make("li", {}, make("button", { type: "button", class: "hit", tabindex: -1, onclick: go },
      make("span", { class: "small" }, make("span", { dir: "auto" }, hit.name), make("time", {}, moment(hit.time))),
      make("span", { dir: "auto" }, make("b", {}, hit.user), " ", ...marked(text, words))));
  }

  /** @param {number} index */
  choose(index) {
    const hits = [...this.list.querySelectorAll("button")];
    this.chosen = Math.max(-1, Math.min(index, hits.length - 1));
    hits.forEach((hit, n) => hit.classList.toggle("chosen", n === this.chosen));
    hits[this.chosen]?.scrollIntoView({ block: "nearest" });
  }

  /** @param {KeyboardEvent} event */
  key(event) {
    if (event.key === "ArrowDown") this.choose(this.chosen + 1);
    else if (event.key === "ArrowUp") this.choose(this.chosen - 1);
    else if (event.key === "Enter" && !event.isComposing) this.list.querySelectorAll("button")[Math.max(0, this.chosen)]?.click();
    else return;
    event.preventDefault();
  }
}

/** What is typed, as a question. @param {string} typed */
function read(typed) {
  /** @type {{words: string[], user?: string, room?: string, since?: number, until?: number}} */
  const question = { words: [] };
  for (const word of typed.split(/\s+/).filter(Boolean)) {
    const [, name, value] = /^(from|in|after|before):(.*)$/i.exec(word) ?? [];
    if (!name) question.words.push(word);
    else if (!value) continue;
    else if (name.toLowerCase() === "from") question.user = value;
    else if (name.toLowerCase() === "in") question.room = value;
    else if (time(value)) question[name.toLowerCase() === "after" ? "since" : "until"] = time(value);
  }
  return question.words.length || question.user ? question : null;
}

/** `10m`, `2h` and `3d` ago, or a day. @param {string} text */
function time(text) {
  const [, count, unit] = /^(\d+)([mhd])$/.exec(text) ?? [];
  const at = count ? Date.now() - Number(count) * UNITS[unit] : new Date(`${text}T00:00`).getTime();
  return Number.isFinite(at) ? Math.max(1, Math.round(at)) : undefined;
}
