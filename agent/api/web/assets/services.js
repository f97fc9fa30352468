// The table of services and their real servers: which rows it lists, by the viewer's search and folds.

import { setText } from "./dom.js";
import { Line, everyPoint } from "./line.js";
import { Row, isFailing, isWell, numbers } from "./row.js";
import { Viewport } from "./viewport.js";

// With more servers than that, those of healthy services are folded at first.
const unfolded = 100;

const order = new Intl.Collator(undefined, { numeric: true });

const table = document.querySelector("#services");
const search = document.querySelector("#search");
const ill = document.querySelector("#ill");
const found = document.querySelector("#found");

/**
 * Entries by their number. row is as the director sends it, and counts are connections, rate, total, bytes in and bytes out.
 * key is service or service/server, as events print it. Unlike the number, it survives a restart of the agent.
 */
let entries = new Map();
/** The services in their order, each with its servers. */
let services = [];
/** What the viewer has folded or unfolded, by service: in the whole table, and in the results of the current search. */
const folds = new Map();
const resultFolds = new Map();

const viewport = new Viewport(table.tBodies[0], (entry) => new Row(entry, toggle));

/** update applies a message. The first one of a connection has everything. */
export function update({ rows = {}, gone = [], counts = {}, lines = {} }, first) {
  const earlierLines = new Map(first ? [...entries.values()].map((entry) => [entry.key, entry.line]) : []);
  if (first) entries = new Map();

  for (const number of gone) entries.delete(number);
  for (const [number, row] of Object.entries(rows)) {
    if (!entries.has(+number)) entries.set(+number, { number: +number, counts: [0, 0, 0, 0, 0] });
    entries.get(+number).row = row;
  }
  for (const [number, values] of Object.entries(counts)) {
    const entry = entries.get(+number);
    if (entry) entry.counts = values;
  }
  for (const entry of entries.values()) {
    entry.key ??= entry.row.of ? `${entries.get(entry.row.of).row.name}/${entry.row.name}` : entry.row.name;
    entry.line ??= earlierLines.get(entry.key) ?? new Line(lines[entry.number]);
  }

  table.closest("section").hidden = !entries.size;
  if (first || gone.length || Object.keys(rows).length) arrange();
  viewport.draw();
}

function arrange() {
  const byName = (a, b) => order.compare(a.row.name, b.row.name);
  services = [...entries.values()].filter((entry) => !entry.row.of).sort(byName);
  for (const service of services) service.servers = [];
  for (const entry of entries.values()) entries.get(entry.row.of)?.servers.push(entry);
  for (const service of services) service.servers.sort(byName);
  list();
}

const searchWords = () => search.value.toLowerCase().split(/\s+/).filter(Boolean);
const isFiltered = () => searchWords().length > 0 || ill.checked;

/** textOf returns what a search looks at. A server is also found by the address of its service, and by the colon that events add. */
function textOf({ key, row }, service) {
  const drain = row.left || row.traffic?.undo ? "draining drained" : "";
  return [`${key}:`, service.row.at, row.at, row.state, row.traffic?.text, drain, row.note].join(" ").toLowerCase();
}

function opensByDefault({ servers }) {
  const few = entries.size - services.length <= unfolded;
  return few || servers.length <= unfolded && servers.some((server) => isFailing(server.row));
}

function list() {
  const words = searchWords();
  const filtered = isFiltered();
  const listed = [];
  let count = 0;

  for (const service of services) {
    const matches = (entry) => {
      const text = textOf(entry, service);
      return words.every((word) => text.includes(word)) && !(ill.checked && isWell(entry.row));
    };
    const hits = filtered ? service.servers.filter(matches) : [];
    if (filtered && !hits.length && !matches(service)) continue;
    count += hits.length;

    service.open = filtered ? resultFolds.get(service.key) ?? hits.length > 0 : folds.get(service.key) ?? opensByDefault(service);
    listed.push(service);
    if (service.open) listed.push(...(hits.length ? hits : service.servers));
  }

  setText(found, filtered ? `${numbers.format(count)} of ${numbers.format(entries.size - services.length)} servers` : "");
  table.ariaRowCount = listed.length + 1;
  viewport.list(listed);
}

function toggle(service) {
  (isFiltered() ? resultFolds : folds).set(service.key, !service.open);
  list();
}

everyPoint(
  () => entries.forEach((entry) => entry.line.add(entry.counts[1])),
  () => viewport.rows.forEach((row) => row.trace()),
);
for (const control of [search, ill]) {
  control.addEventListener("input", () => {
    resultFolds.clear();
    list();
  });
}
addEventListener("keydown", (event) => {
  if (event.key === "/" && !event.ctrlKey && !event.metaKey && !event.altKey && event.target.tagName !== "INPUT") {
    event.preventDefault();
    search.focus();
  }
});
