// The problems that the servers report, each with its remedy.

import { make } from "../base/dom.js";

/** @typedef {import("./servers.js").Problem} Problem */

const LABELS = { critical: "Critical", warning: "Warning", note: "Note" };

/**
 * Merges the reports, most severe first. While any server has a quorum, one without it is heard only about itself.
 * @param {{server: string, serves: boolean, problems?: Problem[]}[]} statuses
 * @returns {Problem[]}
 */
export function merge_problems(statuses) {
  const has_quorum = statuses.some(({ serves }) => serves);
  const all = statuses.flatMap(({ server, serves, problems = [] }) =>
    problems.filter(({ servers }) => serves || !has_quorum || servers.includes(server)),
  );
  const distinct = [...new Map(all.map((problem) => [problem.cause, problem])).values()];
  return Object.keys(LABELS).flatMap((wanted) => distinct.filter(({ severity }) => severity === wanted));
}

/**
 * @param {Problem[]} problems
 * @returns {HTMLElement[]}
 */
export function problems_section(problems) {
  const items = problems.map(({ severity, cause, remedy }) =>
    make(
      "li",
      {},
      make("b", { class: severity === "note" ? null : "burns" }, `${LABELS[severity]}: `),
      cause,
      make(
        "p",
        { class: "small" },
        "Remedy: ",
        ...remedy.split("`").map((part, n) => (n % 2 ? make("code", {}, part) : part)),
      ),
    ),
  );
  return items.length ? [make("h2", {}, "Problems"), make("ul", { class: "problems" }, ...items)] : [];
}
