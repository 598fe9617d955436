// Makes each list and toolbar one tab stop, with the arrow keys inside. Rows are replaced at any time, so the stops are
// chosen when Tab is pressed.

const FOCUSABLE = "a[href], button, [tabindex]";
const STEPS = { vertical: ["ArrowUp", "ArrowDown"], horizontal: ["ArrowLeft", "ArrowRight"] };

/** @typedef {{group: string, item: string, direction: keyof typeof STEPS, starts_at_end?: boolean}} Kind */

/** An inner group precedes the one that contains it. @type {Kind[]} */
const KINDS = [
  { group: ".acts", item: "button", direction: "horizontal" },
  { group: ".messages", item: ".rows > li[tabindex]", direction: "vertical", starts_at_end: true },
  { group: "#rooms ul", item: "[data-room]", direction: "vertical" },
  { group: "#people ul, #settings-nav", item: "a, button:enabled", direction: "vertical" },
];

/** @type {(parent: ParentNode, selector: string) => HTMLElement[]} */
const all = (parent, selector) => /** @type {HTMLElement[]} */ ([...parent.querySelectorAll(selector)]);

/**
 * Returns whether an element is an item, or a control in its row.
 * @type {(item: Element, element: Element | null) => boolean}
 */
const belongs_to = (item, element) =>
  (item.matches("[data-room]") ? (item.parentElement ?? item) : item).contains(element);

/**
 * @param {Element} group
 * @returns {HTMLElement | undefined} The item at which the keyboard enters a list.
 */
export function entry_of(group) {
  const kind = KINDS.find((it) => group.matches(it.group));
  const items = kind ? all(group, kind.item) : [];
  if (!kind?.starts_at_end) return items.find((item) => item.ariaCurrent) ?? items[0];
  const { bottom } = group.getBoundingClientRect();
  return items.findLast((item) => item.getBoundingClientRect().top < bottom) ?? items.at(-1);
}

/** Until the browser has moved the focus, leaves only one item of each group in the tab order, and the focused row. */
export function restrict_tab_order() {
  /** @type {Map<HTMLElement, string | null>} */
  const before = new Map();
  /** @type {(element: HTMLElement, index: number) => void} */
  const set = (element, index) => {
    if (!before.has(element)) before.set(element, element.getAttribute("tabindex"));
    element.tabIndex = index;
  };
  for (const kind of KINDS) {
    for (const group of all(document, kind.group).filter((it) => it.offsetParent)) {
      const focused = all(group, kind.item).find((item) => belongs_to(item, document.activeElement));
      const stop = focused ?? entry_of(group);
      if (!stop) continue;
      for (const element of [group, ...all(group, FOCUSABLE)]) {
        if (element === stop) set(element, 0);
        else if (element.tabIndex >= 0 && !(focused && belongs_to(focused, element))) set(element, -1);
      }
    }
  }
  setTimeout(() => {
    for (const [element, index] of before) {
      if (index === null) element.removeAttribute("tabindex");
      else element.setAttribute("tabindex", index);
    }
  });
}

/**
 * @param {HTMLElement} target
 * @param {string} key
 * @returns {boolean} Whether the key moves within a group.
 */
export function move_in_group(target, key) {
  const kind = KINDS.find(({ group, direction }) => STEPS[direction].includes(key) && target.closest(group));
  const group = kind && target.closest(kind.group);
  if (!group) return false;
  const items = all(group, kind.item);
  const index = items.findIndex((item) => belongs_to(item, target));
  (index < 0 ? entry_of(group) : items[index + (key === STEPS[kind.direction][0] ? -1 : 1)])?.focus();
  return true;
}
