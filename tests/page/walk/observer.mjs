// Observes from inside a page what is on screen. It uses the browser's hit testing, and no state of the web UI.

/**
 * A message whose first line of text is at least partly visible. `is_clear` means all of the line, with a margin.
 * @typedef {{label: string, is_in_panel: boolean, is_clear: boolean, is_below_new_line: boolean}} Visible
 */
/**
 * What a frame showed to the user, and the markers that the tab has sent since the previous one. `cover` names what
 * hides the room, if anything does. `entry` identifies the entry of the browser's history, `view` has the heading of the
 * view or room, and `root` the label of the open thread's first message.
 * @typedef {{visible: Visible[], cover: string, markers: {room: number, seq?: number, replies?: number[]}[],
 *   entry: string, width: number, view: string, root: string, search: string | null,
 *   at_end: Record<string, boolean>}} Frame
 */

/**
 * Runs in the page. `window.observe` then waits for a frame, and returns those since its previous call. `window.acks` has the
 * latest acknowledgment of each kind of operation, and `window.server_port` the tab's server.
 */
export function install_observer() {
  const MARGIN_PX = 8;
  const [frames, markers, waiting] = [[], [], []];
  let is_due = false;
  // The manual promises "about a minute". Within these bounds, what is on screen may be read, but need not be.
  const [PRESENT_MS, AWAY_MS] = [55_000, 65_000];
  let input_at = Date.now();
  for (const type of ["keydown", "mousedown", "mousemove", "touchstart", "wheel", "input", "popstate"]) {
    addEventListener(type, ({ isTrusted }) => isTrusted && (input_at = Date.now()), { capture: true, passive: true });
  }
  /** @type {() => boolean} */
  const is_away = () => Date.now() - input_at > AWAY_MS;

  /** @type {(row: Element) => Visible[]} */
  const inspect = (row) => {
    const box = row.getBoundingClientRect();
    const text = box.bottom > 0 && box.top < innerHeight && row.querySelector(".text");
    const label = text?.textContent?.match(/m\d{4}/)?.[0];
    if (!label) return [];
    const nodes = document.createTreeWalker(text, NodeFilter.SHOW_TEXT);
    while (!nodes.nextNode().data.includes(label));
    const range = new Range();
    range.selectNode(nodes.currentNode);
    const [{ left, top, bottom }] = range.getClientRects();
    /** @type {(x: number, y: number) => boolean} */
    const hits = (x, y) => row.closest(".messages").contains(document.elementFromPoint(x, y));
    if (!hits(left, top) && !hits(left, bottom)) return [];
    const is_present = Date.now() - input_at < PRESENT_MS;
    const is_clear = is_present && hits(left, top - MARGIN_PX) && hits(box.right - MARGIN_PX, bottom + MARGIN_PX);
    const line = row.parentElement.querySelector(".fresh")?.getBoundingClientRect();
    const is_below_new_line = Boolean(line) && line.top < top && hits(left, line.top + line.height / 2);
    return [{ label, is_in_panel: Boolean(row.closest("#panel")), is_clear, is_below_new_line }];
  };

  /** @type {() => string} */
  const find_cover = () => {
    if (!document.hasFocus()) return "another window";
    if (is_away()) return "an unattended window";
    const box = document.querySelector("#scroll")?.getBoundingClientRect();
    if (!box?.height) return "another view";
    const top = document.elementFromPoint(box.left + 80, box.top + box.height / 2)?.closest("aside, dialog");
    return !top ? "" : top.matches("dialog") ? "a dialog" : `the ${top.id}`;
  };

  /** @type {() => object} */
  const find_place = () => {
    /** @type {(selector: string) => HTMLElement | undefined} */
    const shown = (selector) => [...document.querySelectorAll(selector)].find((it) => it.checkVisibility());
    /** @type {(list?: Element) => boolean} */
    const is_at_end = (list) => Boolean(list) && list.scrollHeight - list.scrollTop - list.clientHeight < 2;
    const first = document.querySelector("#panel-list > li:not(:has(.quoted)) .text");
    return {
      entry: window.navigation.currentEntry?.key,
      width: innerWidth,
      view: shown("#title, #overview-title, #settings-page h1, #at-cluster header b")?.textContent ?? "",
      root: shown("#thread-text") ? (first?.textContent.match(/m\d{4}/)?.[0] ?? "loading") : "",
      search: shown("#sought")?.value ?? null,
      at_end: { room: is_at_end(shown("#scroll")), panel: is_at_end(shown("#panel-scroll")) },
    };
  };

  /** @type {() => void} */
  const record = () => {
    is_due = false;
    const rows = document.hasFocus() && !is_away() ? [...document.querySelectorAll("#log > li, #panel-list > li")] : [];
    frames.push({ visible: rows.flatMap(inspect), cover: find_cover(), markers: markers.splice(0), ...find_place() });
    waiting.shift()?.(frames.splice(0));
  };

  /** @type {() => void} */
  const record_next_frame = () => {
    if (is_due || !document.body) return;
    is_due = true;
    // The newest resize observer is called after the page's own callbacks, just before the frame is painted.
    new ResizeObserver((_, observer) => {
      observer.disconnect();
      record();
    }).observe(document.body);
  };
  const everything = { subtree: true, childList: true, attributes: true, characterData: true };
  new MutationObserver(record_next_frame).observe(document, everything);
  for (const type of ["scroll", "resize", "focus", "mousemove"]) addEventListener(type, record_next_frame, true);

  window.acks = {};
  const { send } = WebSocket.prototype;
  WebSocket.prototype.send = function (data) {
    const request = typeof data === "string" ? JSON.parse(data) : {};
    if (request.type === "seen") markers.push(request);
    if (request.act?.read_replies) markers.push(request.act.read_replies);
    if (["open", "attach"].includes(request.type)) window.server_port = Number(new URL(this.url).port);
    if (request.type === "act") {
      this.addEventListener("message", function on_message({ data }) {
        const ack = JSON.parse(data).acks?.find(({ n }) => n === request.n);
        if (!ack) return;
        window.acks[Object.keys(request.act)[0]] = ack;
        this.removeEventListener("message", on_message);
      });
    }
    if (markers.length) record_next_frame();
    send.call(this, data);
  };
  window.observe = () =>
    new Promise((done) => {
      waiting.push(done);
      // A tab in the background gets only one frame per second.
      if (document.hasFocus()) record_next_frame();
      else record();
    });
}

/**
 * The open room and thread, and the texts that contain counts. A list is `null` while its view is closed.
 * @typedef {{room: number, root?: string, rows: Record<number, {text: string, counter: string, is_bold: boolean}>,
 *   summaries: [number, string][], threads: [string, string][] | null, inbox: [string, boolean][] | null,
 *   texts: Record<string, string>}} Display
 */

/**
 * Runs in the page.
 * @returns {Display}
 */
export function read_display() {
  /** @type {(selector: string) => HTMLElement[]} */
  const all = (selector) => [...document.querySelectorAll(selector)];
  /** @type {(selector: string) => HTMLElement[]} */
  const shown = (selector) => all(selector).filter((element) => element.checkVisibility({ visibilityProperty: true }));
  /** @type {(node?: Node) => string} */
  const text = (node) => node?.data ?? [...(node?.childNodes ?? [])].map(text).join(" ");
  /** @type {(node?: Node) => string | undefined} */
  const label = (node) => text(node).match(/m\d{4}/)?.[0];
  const [view, items] = [text(shown("#overview-title")[0]), all("#overview-list > li[data-id]")];
  const rows = all("#rooms [data-room]").map((row) => [
    row.dataset.room,
    {
      text: text(row),
      counter: text(row.querySelector(".counter")),
      is_bold: getComputedStyle(row.querySelector(".label")).fontWeight >= 600,
    },
  ]);
  const counters = [...all("#inbox-count, #threads-count"), ...shown("#news, #thread-news")];
  // Without the sidebar, a header must count what is for the user.
  const for_you = shown("#side").length ? {} : { "for-you": text(shown(".counts .you, #waiting.you")[0]) };
  return {
    room: Number(all("#rooms [aria-current]")[0]?.dataset.room),
    root: label(shown("#thread-text").length ? all("#panel-list .text")[0] : undefined),
    rows: Object.fromEntries(rows),
    summaries: shown("#log [data-thread]").map((summary) => [Number(summary.dataset.thread), text(summary)]),
    threads: view === "Threads" ? items.map((item) => [item.dataset.id, text(item)]) : null,
    inbox: view === "Inbox" ? items.map((item) => [label(item), /\bNew\b/.test(text(item))]) : null,
    texts: { ...Object.fromEntries(counters.map((element) => [element.id, text(element)])), ...for_you },
  };
}
