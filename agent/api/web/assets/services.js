// The table of services and their real servers. There may be thousands, so only the visible rows are drawn.

import { age, make, name, shape, state } from "./dom.js";
import { Line, everyPoint } from "./line.js";

// Up to so many rows are all drawn, so that the browser's own search finds them.
const drawAll = 200;
// Rows above and below the visible ones.
const margin = 12;
// With more servers than that, those of healthy services are folded at first.
const unfolded = 100;

const numbers = new Intl.NumberFormat();
const compact = new Intl.NumberFormat("en", { notation: "compact", maximumSignificantDigits: 3 });
const order = new Intl.Collator(undefined, { numeric: true });

const table = document.querySelector("#services");
const body = table.tBodies[0];
const search = document.querySelector("#search");
const ill = document.querySelector("#ill");
const found = document.querySelector("#found");

/** Entries by their number: row is as the director sends it, and counts are connections, rate, total, bytes in and bytes out. */
let entries = new Map();
/** The services in their order, each with its servers. */
let services = [];
/** The entries that the table has, folded and filtered. */
let listed = [];
/** What the reader has folded or unfolded, by the name of the service. */
const folds = new Map();
/** The rows that are drawn, by number. */
const drawn = new Map();
let queued = false;

const keyOf = (entry) => (entry.row.of ? `${entries.get(entry.row.of)?.row.name}/${entry.row.name}` : entry.row.name);

/** update applies a message. The first one of a connection has everything. */
export function update({ rows = {}, gone = [], counts = {}, lines = {} }, first) {
  const before = first ? new Map([...entries.values()].map((entry) => [keyOf(entry), entry.line])) : undefined;
  if (first) {
    entries = new Map();
    drawn.forEach((row) => row.element.remove());
    drawn.clear();
  }
  for (const number of gone) entries.delete(number);
  for (const [number, row] of Object.entries(rows)) {
    const entry = entries.get(+number) ?? { number: +number, counts: [0, 0, 0, 0, 0], line: undefined };
    entry.row = row;
    entry.text = `${row.name} ${row.at ?? ""} ${row.state} ${row.note ?? ""}`.toLowerCase();
    entries.set(+number, entry);
  }
  for (const [number, values] of Object.entries(counts)) {
    const entry = entries.get(+number);
    if (entry) entry.counts = values;
  }
  for (const entry of entries.values()) {
    entry.line ??= before?.get(keyOf(entry)) ?? new Line(lines[entry.number]);
  }
  document.querySelector("#services").closest("section").hidden = !entries.size;
  if (first || gone.length || Object.keys(rows).length) arrange();
  draw();
}

function arrange() {
  const servers = new Map();
  services = [];
  for (const entry of entries.values()) {
    if (!entry.row.of) services.push(entry);
    else if (servers.has(entry.row.of)) servers.get(entry.row.of).push(entry);
    else servers.set(entry.row.of, [entry]);
  }
  const byName = (a, b) => order.compare(a.row.name, b.row.name);
  services.sort(byName);
  for (const service of services) service.servers = (servers.get(service.number) ?? []).sort(byName);
  list();
}

/** isOpen reports whether the servers of a service are listed while nobody searches. */
function isOpen(service) {
  const few = entries.size - services.length <= unfolded;
  return folds.get(service.row.name) ?? (few || service.servers.some((server) => server.row.sign === "bad") && service.servers.length <= unfolded);
}

function list() {
  const words = search.value.toLowerCase().split(/\s+/).filter(Boolean);
  const filtered = words.length > 0 || ill.checked;
  const matches = (text) => words.every((word) => text.includes(word));
  let count = 0;
  listed = [];
  for (const service of services) {
    let servers = service.servers;
    if (filtered) {
      servers = servers.filter((server) => matches(`${service.row.name.toLowerCase()} ${server.text}`) && !(ill.checked && server.row.sign === "ok"));
      if (!servers.length && !(matches(service.text) && !(ill.checked && service.row.sign === "ok"))) continue;
    }
    count += servers.length;
    listed.push(service);
    if (filtered || isOpen(service)) listed.push(...servers);
  }
  found.textContent = filtered ? `${numbers.format(count)} of ${numbers.format(entries.size - services.length)} servers` : "";
  table.setAttribute("aria-rowcount", listed.length + 1);
}

/** draw has the visible rows drawn with the next picture of the browser. */
function draw() {
  if (queued) return;
  queued = true;
  requestAnimationFrame(() => {
    queued = false;
    drawNow();
  });
}

function drawNow() {
  const height = parseFloat(getComputedStyle(document.documentElement).fontSize) * parseFloat(getComputedStyle(table).getPropertyValue("--row"));
  let [from, to] = [0, listed.length];
  if (listed.length > drawAll) {
    const above = -body.getBoundingClientRect().top;
    from = Math.min(Math.max(0, Math.floor(above / height) - margin), listed.length);
    to = Math.max(from, Math.min(listed.length, Math.ceil((above + innerHeight) / height) + margin));
  }
  body.style.paddingTop = `${from * height}px`;
  body.style.paddingBottom = `${(listed.length - to) * height}px`;
  const visible = new Set(listed.slice(from, to).map((entry) => entry.number));
  for (const [number, row] of drawn) {
    if (visible.has(number)) continue;
    row.element.remove();
    drawn.delete(number);
  }
  let previous = null;
  for (let i = from; i < to; i++) {
    const entry = listed[i];
    const row = drawn.get(entry.number) ?? new Row(entry);
    drawn.set(entry.number, row);
    row.show(entry, i + 2);
    const place = previous ? previous.nextSibling : body.firstChild;
    if (place !== row.element) body.insertBefore(row.element, place);
    previous = row.element;
  }
}

/** set changes a text only if it is another one. */
function set(element, text) {
  if (element.textContent !== text) element.textContent = text;
}

/** size returns a number of bytes with a decimal prefix. */
function size(bytes) {
  const power = Math.min(5, Math.floor(Math.log10(Math.max(bytes, 1)) / 3));
  return `${+(bytes / 1000 ** power).toPrecision(3)} ${["", "k", "M", "G", "T", "P"][power]}B`;
}

class Row {
  #shown;

  constructor(entry) {
    const cell = (kind, ...children) => {
      const element = make("td", kind, ...children);
      element.role = "cell";
      return element;
    };
    this.path = shape("path", {});
    this.area = shape("path", { class: "area" });
    const line = shape("svg", { class: "line", viewBox: "0 0 88 20", preserveAspectRatio: "none", "aria-hidden": "true" });
    line.append(this.area, this.path);
    this.rate = make("span");
    this.name = make("th", "name");
    this.name.role = "rowheader";
    this.state = cell("state");
    this.weight = cell("weight");
    this.connections = cell("connections");
    this.note = cell("note");
    this.since = cell("since");
    this.total = cell("total");
    this.bytes = cell("bytes");
    this.element = make("tr", "", this.name, this.state, this.since, this.weight, this.connections, cell("rate", line, this.rate),
      this.total, this.bytes, this.note);
    this.element.role = "row";
    this.trace(entry);
  }

  show(entry, index) {
    this.element.ariaRowIndex = index;
    if (this.#shown !== entry.row) {
      this.#shown = entry.row;
      this.#describe(entry);
    }
    if (this.fold) this.fold.ariaExpanded = String(listed[index - 1]?.row.of === entry.number);
    set(this.connections, numbers.format(entry.counts[0]));
    set(this.rate, numbers.format(entry.counts[1]));
    set(this.total, compact.format(entry.counts[2]));
    set(this.bytes, `${size(entry.counts[3])} / ${size(entry.counts[4])}`);
  }

  #describe({ row }) {
    this.element.className = `${row.of ? "server" : "service"} ${row.sign}`;
    if (row.of) this.name.replaceChildren(name(row.name), make("small", "", name(row.at ?? "")));
    else if (!this.fold) {
      this.fold = make("button", "fold", name(row.name));
      this.fold.type = "button";
      this.fold.addEventListener("click", () => {
        folds.set(row.name, this.fold.ariaExpanded !== "true");
        list();
        draw();
      });
      this.name.replaceChildren(this.fold, make("small", "", row.at ?? ""));
    }
    this.name.title = [row.name, row.at].filter(Boolean).join(" ");
    this.state.replaceChildren(state(row.sign, row.state));
    this.state.title = row.state;
    this.since.replaceChildren(row.since ? age(row.since) : "");
    set(this.weight, numbers.format(row.weight));
    const note = row.note ?? (row.left?.until ? `cut off at ${new Date(row.left.until).toLocaleTimeString()}` : row.check ?? "");
    this.note.replaceChildren(row.left ? make("span", "is", progress(row.left), name(note)) : name(note));
    this.note.title = [...new Set([row.check, note])].filter(Boolean).join(": ");
  }

  trace(entry) { entry.line.draw(this.path, this.area); }
}

/** progress shows how many connections of a drain have ended. The state says how many are left. */
function progress({ now, first }) {
  const done = make("i");
  done.style.width = `${first ? 100 - now * 100 / first : 100}%`;
  const bar = make("span", "drain", done);
  bar.ariaHidden = "true";
  return bar;
}

everyPoint(
  () => entries.forEach((entry) => entry.line.add(entry.counts[1])),
  () => drawn.forEach((row, number) => row.trace(entries.get(number))),
);
for (const event of ["scroll", "resize"]) addEventListener(event, () => listed.length > drawAll && draw(), { passive: true });
for (const control of [search, ill]) {
  control.addEventListener("input", () => {
    list();
    draw();
  });
}
addEventListener("keydown", (event) => {
  if (event.key === "/" && !event.ctrlKey && !event.metaKey && !event.altKey && event.target.tagName !== "INPUT") {
    event.preventDefault();
    search.focus();
  }
});
