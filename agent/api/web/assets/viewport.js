// A table body that may list thousands of entries, and draws only the visible ones.

// Up to so many rows are all drawn, so that the browser's own search finds them.
const drawAll = 200;
// How many pixels are drawn above and below the window.
const margin = 400;
// The assumed height of a row that has not been drawn yet.
const usualHeight = 34;

export class Viewport {
  /** rows are those that are drawn, by the key of their entry. A row keeps its elements, and with them the focus. */
  rows = new Map();

  #body;
  #newRow;
  #listed = [];
  /** The measured heights, by entry. They differ, because long texts wrap. */
  #heights = new WeakMap();
  #queued = false;

  /** newRow(entry) returns an object with an element, and a method show(entry, rowIndex). */
  constructor(body, newRow) {
    this.#body = body;
    this.#newRow = newRow;
    for (const event of ["scroll", "resize"]) addEventListener(event, () => this.#isPartial() && this.draw(), { passive: true });
  }

  list(entries) {
    this.#listed = entries;
    this.draw();
  }

  /** draw updates the rows with the browser's next frame. */
  draw() {
    if (this.#queued) return;
    this.#queued = true;
    requestAnimationFrame(() => {
      this.#queued = false;
      const { visible, from, above, below } = this.#range();
      this.#body.style.paddingTop = `${above}px`;
      this.#body.style.paddingBottom = `${below}px`;
      this.#place(visible, from);
      if (this.#isPartial()) this.#measure(visible);
    });
  }

  #isPartial() { return this.#listed.length > drawAll; }

  /** range returns the entries to draw, the index of the first one, and the heights of the entries above and below them. */
  #range() {
    const range = { visible: [], from: 0, above: 0, below: 0 };
    if (!this.#isPartial()) return { ...range, visible: this.#listed };

    let top = this.#body.getBoundingClientRect().top;
    for (const entry of this.#listed) {
      const height = this.#heights.get(entry) || usualHeight;
      if (top + height < -margin) {
        range.above += height;
        range.from++;
      } else if (top > innerHeight + margin) range.below += height;
      else range.visible.push(entry);
      top += height;
    }
    return range;
  }

  #place(visible, from) {
    const keys = new Set(visible.map((entry) => entry.key));
    for (const [key, row] of this.rows) {
      if (keys.has(key)) continue;
      row.element.remove();
      this.rows.delete(key);
    }

    let next = this.#body.firstChild;
    visible.forEach((entry, i) => {
      const row = this.rows.get(entry.key) ?? this.#newRow(entry);
      this.rows.set(entry.key, row);
      row.show(entry, from + i + 2); // the header is row 1
      if (row.element === next) next = next.nextSibling;
      else this.#body.insertBefore(row.element, next);
    });
  }

  /** measure draws again if the range was computed from wrong heights. */
  #measure(visible) {
    for (const entry of visible) {
      const { height } = this.rows.get(entry.key).element.getBoundingClientRect();
      if (Math.abs(height - this.#heights.get(entry)) < 0.5) continue;
      this.#heights.set(entry, height);
      this.draw();
    }
  }
}
