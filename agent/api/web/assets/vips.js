// The table of VIPs. The details of a VRRP instance unfold below its row.

import { age, remaining } from "./clock.js";
import { make, name, state } from "./dom.js";

const body = document.querySelector("#addresses > tbody");
const more = document.querySelector("#more");

/** How many VRRP instances are listed until the viewer requests all. Those with a problem always are. */
const listed = 20;

/** folds has the viewer's choices, by instance: true is unfolded. */
const folds = new Map();
let latest = [];
let listsAll = false;

more.addEventListener("click", () => {
  listsAll = true;
  addresses(latest);
  // The button is gone, so the keyboard continues where the list has grown.
  body.querySelectorAll(".fold")[listed]?.focus();
});

/** addresses draws the table, and keeps the keyboard's focus. */
export function addresses(all) {
  latest = all;
  const focused = document.activeElement?.dataset.instance;
  const shown = all.filter((a, i) => listsAll || i < listed || a.sign !== "ok" || !a.details);

  body.replaceChildren(...shown.flatMap(rows));
  [...body.querySelectorAll(".fold")].find((button) => button.dataset.instance === focused)?.focus({ preventScroll: true });

  more.hidden = shown.length === all.length;
  more.textContent = `Show ${all.length - shown.length} more`;
  body.closest("section").hidden = !all.length;
}

function rows(a) {
  const [first = "", ...rest] = a.addresses;
  const text = rest.length > 3 ? `${first}, and ${rest.length} others` : a.addresses.join(", ");
  const open = Boolean(a.details && (folds.get(a.name) ?? a.details.featured));

  const row = make("tr", open ? "vip open" : "vip",
    make("td", "", a.details ? fold(a.name, text || "no address", open) : text, make("small", "", name(a.name))),
    make("td", a.sign, state(a.sign, name(a.holder ?? "none"))),
    make("td", "", a.since && age(a.since)),
    make("td", "", name(a.why ?? ""), make("small", "", name(a.others.join("; ")))));
  return open ? [row, details(a.details)] : [row];
}

function fold(instance, text, open) {
  const button = make("button", "fold", text);
  button.dataset.instance = instance;
  button.setAttribute("aria-expanded", open);
  button.addEventListener("click", () => {
    folds.set(instance, !open);
    addresses(latest);
  });
  return button;
}

function details({ directors, rows, moves, explanations = [] }) {
  const header = (scope, text) => Object.assign(make("th", "", name(text)), { scope });
  const table = make("table", "facts",
    make("thead", "", make("tr", "", make("td"), ...directors.map((director) => header("col", director)))),
    make("tbody", "", ...rows.map((row) => make("tr", "", header("row", row.label), ...row.cells.map(cell)))));
  const list = make("ul", "moves", ...moves.map((move) => make("li", "", make("span", "", age(move.time), " ago"), name(move.text))));
  list.setAttribute("aria-label", "Recent moves");

  return make("tr", "details", Object.assign(make("td", "", make("div", "", ...explanations.map(explanation), table, list)), { colSpan: 4 }));
}

function explanation({ text, until, fix, commands }) {
  return make("div", "explanation",
    make("p", "", name(text)),
    until && make("p", "", "Expires in ", remaining(until), "."),
    fix && make("p", "", name(fix)),
    commands && make("code", "", name(commands.join("\n"))));
}

function cell({ sign, text, ago, until, detail }) {
  const words = make("span", "", text);
  if (ago) words.append(" ", age(ago), " ago");
  if (until) words.append(" for at most ", remaining(until));
  return make("td", sign, sign ? state(sign, words) : words, detail && make("small", "", name(detail)));
}
