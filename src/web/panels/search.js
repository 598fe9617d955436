// Looks for messages in all rooms that the user may read. A result opens its room, and the search stays.

import { at, button, is_composing, make, marked } from "../base/dom.js";
import { moment } from "../base/time.js";
import { unit_warning } from "../commands/parse.js";
import { excerpt } from "../files/attachment.js";
import { plain_text_of } from "../messages/markup.js";
import { find_terms } from "../search/highlight.js";
import { CONTAINS, inside_words, parse_query } from "../search/query.js";

/** @import { HitJson } from "../client/protocol/responses.js" */

/** @typedef {import("../client/chat.js").Chat} Chat */

/** It waits for so long whether more is typed. */
const REST = 200;
const EXCERPT_LENGTH = 300;
/** An excerpt that would miss the first match starts this far before it. */
const LEAD = 60;
/** A search inside words returns short or empty pages. It continues until it has this many hits. */
const SCAN_HITS = 20;
const HINT = 'Enter words, a "phrase", a prefix* or contains:part. Optional filters: from:ann from:me in:ops has:file after:2h before:yesterday';

export class Search {
  /** @param {Chat} chat @param {import("../shell/router.js").Router} router */
  constructor(chat, router) {
    this.chat = chat;
    this.router = router;
    this.panel = at("search");
    this.input = /** @type {HTMLInputElement} */ (at("sought"));
    this.count = at("count");
    this.list = at("hits");
    this.chosen = -1;
    this.is_asking = false;
    this.input.addEventListener("input", () => {
      this.choose(-1);
      clearTimeout(this.timer);
      this.timer = setTimeout(() => this.submit(), REST);
    });
    this.input.addEventListener("keydown", (event) => this.key(event));
  }

  /** Opens the search, by default with its last text, which typing replaces. @param {string} [text] */
  show(text) {
    this.router.show_room({ search: text ?? this.input.value });
    this.input.focus();
    if (text === undefined) this.input.select();
  }

  /** Shows the search that the route names. @param {string | null} previous What it named before. */
  draw(previous) {
    const { search } = this.router.route;
    this.panel.hidden = search === null;
    if (search === null || search === previous) return;
    if (this.input.value !== search) this.input.value = search;
    this.ask();
  }

  /** Searches for what is typed, unless the search has been closed meanwhile. */
  submit() {
    const { search } = this.router.route;
    if (search === this.input.value) this.ask();
    else if (search !== null) this.router.amend({ search: this.input.value });
  }

  /** @param {number} [before] where an earlier answer ended @param {number} [wanted] The hits that a scan still looks for. @returns {Promise<void>} */
  async ask(before, wanted = SCAN_HITS) {
    const typed = this.input.value;
    const question = parse_query(typed);
    const is_blank = /^\s*(in:("[^"]*"|\S+))?\s*$/i.test(typed);
    if ("error" in question || is_blank) {
      this.list.replaceChildren();
      this.count.textContent = "error" in question && !is_blank ? question.error : HINT;
      return;
    }
    // The server looks for one thing at a time.
    if (this.is_asking) return;
    this.is_asking = true;
    const is_scan = question.words.some((word) => CONTAINS.test(word));
    if (is_scan) this.count.textContent = "Searching inside words…";
    // `from:@me` finds a user of that name.
    const user = question.user?.toLowerCase() === "me" ? this.chat.me : question.user;
    const answer = await this.chat.ask({ type: "search", ...question, user, before });
    this.is_asking = false;
    if (this.input.value !== typed) return this.ask();
    // A server of an earlier release ignores `has_file`.
    const hits = (answer.hits ?? []).filter((hit) => hit.attachment || !question.has_file).map((hit) => this.hit(hit, question.words));
    if (before) this.list.querySelector(".more")?.parentElement?.remove();
    else this.list.replaceChildren();
    this.list.append(...hits);
    if (!before) this.choose(-1);
    if (is_scan && answer.more && hits.length < wanted && !this.panel.hidden) return this.ask(answer.more, wanted - hits.length);
    if (answer.more) this.list.append(make("li", {}, button("Show older results", () => this.ask(answer.more ?? undefined), { class: "more" })));
    const count = this.list.querySelectorAll(".hit").length;
    const some = `${count}${answer.more ? "+" : ""} ${count === 1 ? "message" : "messages"}`;
    this.count.textContent = answer.text ?? (count ? `${some}${question.room ? "" : " in all rooms"}, newest first` : "No results.");
    const warning = unit_warning("search", typed);
    if (warning) this.count.append(make("br", {}), warning);
    const last = question.words.at(-1) ?? "";
    if (!count && !answer.text && /[\p{L}\p{N}]$/u.test(last) && typed.trimEnd().endsWith(last)) {
      const widen = button(`Find words that start with “${last}”`, () => this.show(`${typed.trimEnd()}*`), { class: "more" });
      this.list.append(make("li", {}, widen));
    }
    const wider = inside_words(typed);
    if (!answer.more && !answer.text && wider !== typed) {
      this.list.append(make("li", {}, button("Also search inside words", () => this.show(wider), { class: "more" })));
    }
  }

  /** @param {HitJson} hit @param {string[]} words */
  hit(hit, words) {
    const own = plain_text_of({ ...hit, text: hit.attachment?.text ?? hit.text });
    const [first = 0] = find_terms(own, words)[0] ?? [];
    const shown = first > EXCERPT_LENGTH - LEAD ? `…${own.slice(first - LEAD)}` : own;
    const text = [hit.title, excerpt({ text: shown, attachment: hit.attachment && { ...hit.attachment, text: shown } }, EXCERPT_LENGTH)].filter(Boolean).join(": ");
    const go = () => {
      const room = this.chat.rooms.discover({ room: hit.name, room_id: hit.room });
      this.router.open(room, hit.position);
    };
    return make("li", {}, make("button", { type: "button", class: "hit", tabindex: -1, onclick: go },
      make("span", { class: "small" }, make("span", { dir: "auto" }, this.chat.rooms.get(hit.room)?.title(this.chat.me) ?? hit.name), make("time", {}, moment(hit.time))),
      make("span", { dir: "auto" }, make("b", {}, this.chat.profiles.label(hit.user)), " ", ...marked(text, find_terms(text, words)))));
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
    if (is_composing(event)) return;
    if (event.key === "ArrowDown") this.choose(this.chosen + 1);
    else if (event.key === "ArrowUp") this.choose(this.chosen - 1);
    // Opening a result moves the focus to a message box, which would post the next query.
    else if (event.key === "Enter" && this.chosen < 0) this.submit();
    else if (event.key === "Enter") this.list.querySelectorAll("button")[this.chosen]?.click();
    else return;
    event.preventDefault();
  }
}
