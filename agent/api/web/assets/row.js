// A row of the table of services: a service, or one of its real servers. Its texts wrap, and are never cut off.

import { age, remaining } from "./clock.js";
import { make, name, setText, shape, state } from "./dom.js";

export const numbers = new Intl.NumberFormat();
const compact = new Intl.NumberFormat("en", { notation: "compact", maximumSignificantDigits: 3 });

export class Row {
  #entry;
  #described;

  /** toggle(entry) is called when the viewer folds or unfolds a service. */
  constructor(entry, toggle) {
    const cell = (kind, ...children) => Object.assign(make("td", kind, ...children), { role: "cell" });

    this.path = shape("path", {});
    this.area = shape("path", { class: "area" });
    const line = shape("svg", { class: "line", viewBox: "0 0 88 20", preserveAspectRatio: "none", "aria-hidden": "true" });
    line.append(this.area, this.path);

    if (!entry.row.of) {
      this.fold = make("button", "fold", name(entry.row.name));
      this.fold.addEventListener("click", () => toggle(this.#entry));
    }
    this.at = make("small");
    const header = Object.assign(make("th", "name", this.fold ?? name(entry.row.name), " ", this.at), { role: "rowheader" });

    this.state = cell("state");
    this.traffic = cell("traffic");
    this.weight = cell("weight");
    this.connections = cell("connections");
    this.rate = make("span");
    this.total = cell("total");
    this.bytes = cell("bytes");
    this.reason = make("p", "reason");
    this.command = make("code");
    this.undo = make("p", "undo", "To undo the drain: ", this.command);
    this.note = cell("note", this.reason, this.undo);
    this.element = make("tr", "", header, this.state, this.traffic, this.weight, this.connections, cell("rate", line, this.rate),
      this.total, this.bytes, this.note);
    this.element.role = "row";

    this.#entry = entry;
    this.trace();
  }

  show(entry, index) {
    this.#entry = entry;
    this.element.ariaRowIndex = index;
    if (this.#described !== entry.row) this.#describe(entry.row);
    if (this.fold) this.fold.ariaExpanded = String(entry.open);

    const [connections, rate, total, bytesIn, bytesOut] = entry.counts;
    setText(this.connections, numbers.format(connections));
    setText(this.rate, numbers.format(rate));
    setText(this.total, compact.format(total));
    setText(this.bytes, `${size(bytesIn)} / ${size(bytesOut)}`);
  }

  trace() { this.#entry.line.draw(this.path, this.area); }

  #describe(row) {
    this.#described = row;
    const { traffic = {} } = row;
    this.element.className = `${row.of ? "server" : "service"} ${isFailing(row) ? "failing" : ""}`;
    this.at.replaceChildren(name(row.at ?? ""));
    this.state.replaceChildren(fact(row.sign, row.state, lastCheck(row)));
    this.traffic.replaceChildren(traffic.sign ? fact(traffic.sign, traffic.text, ...progress(row.left, traffic.since)) : traffic.text ?? "");
    setText(this.weight, numbers.format(row.weight));

    // The command keeps its element, so that the viewer can copy it while the drain progresses.
    setText(this.command, traffic.undo ?? "");
    this.reason.replaceChildren(name(row.note ?? ""));
    this.undo.hidden = !traffic.undo;
    this.note.hidden = !row.note && !traffic.undo;
  }
}

/** isFailing reports whether a row has failed, and isWell whether it is both healthy and in service. */
export const isFailing = (row) => row.sign === "bad";
export const isWell = (row) => row.sign === "ok" && (row.traffic?.sign ?? "ok") === "ok";

/** fact returns a state with those of its details that are defined. */
function fact(sign, text, ...details) {
  return make("div", sign, state(sign, make("span", "", text, ...details.filter(Boolean).flatMap((detail) => [" ", detail]))));
}

/** lastCheck returns the result of a server's last check, after the time that the server has had its health. */
function lastCheck({ since, check }) {
  return check && make("small", "since", ...(since ? ["for ", age(since), ", "] : []), check);
}

/** progress returns a bar of the connections that have closed during a drain, and when it began or cuts off the others. */
function progress(left, since) {
  if (!left) return [];
  const percent = left.first ? Math.floor(100 - left.now * 100 / left.first) : 100;
  const done = make("i");
  done.style.width = `${percent}%`;
  const bar = Object.assign(make("span", "drain", done), { role: "progressbar", ariaLabel: "Drain", ariaValueNow: percent });
  return [bar, make("small", "", ...(left.until ? ["cut off in ", remaining(left.until)] : ["began ", age(since), " ago"]))];
}

/** size returns a number of bytes with a decimal prefix. */
function size(bytes) {
  const power = Math.min(5, Math.floor(Math.log10(Math.max(bytes, 1)) / 3));
  return `${+(bytes / 1000 ** power).toPrecision(3)} ${["", "k", "M", "G", "T", "P"][power]}B`;
}
