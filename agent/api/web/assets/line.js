// Small lines of the last minutes. All have their points at the same times, so they share one position.

const points = 90;
const interval = 2000;
const width = 88;
const height = 20;

let next = 0;

/** Line has the rates of one service or server. It takes no memory until there is one. */
export class Line {
  #values;
  /** How many points are known. */
  #known;

  constructor(values = []) {
    this.#known = values.length;
    values.forEach((value, i) => this.#set((next - values.length + i + points) % points, value));
  }

  #set(i, value) {
    if (value) this.#values ??= new Uint32Array(points);
    if (this.#values) this.#values[i] = value;
  }

  add(value) {
    this.#set(next, value);
    this.#known = Math.min(this.#known + 1, points);
  }

  /** draw gives an SVG element the line, with the latest point at the right, and another one what is below. */
  draw(line, area) {
    const path = this.#path();
    line.setAttribute("d", path);
    area.setAttribute("d", path && `${path}V${height}H${((points - this.#known) * width / (points - 1)).toFixed(1)}Z`);
  }

  #path() {
    if (this.#known < 2) return "";
    const across = (i) => (i * width / (points - 1)).toFixed(1);
    if (!this.#values) return `M${across(points - this.#known)} ${height - 1}H${width}`;
    const top = Math.max(...this.#values, 1);
    let path = "";
    for (let i = points - this.#known; i < points; i++) {
      const value = this.#values[(next + i) % points];
      path += `${path ? "L" : "M"}${across(i)} ${(height - 1 - value / top * (height - 3)).toFixed(1)}`;
    }
    return path;
  }
}

/** everyPoint calls add when it is time for the next point of all lines, and then drawn. */
export function everyPoint(add, drawn) {
  setInterval(() => {
    add();
    next = (next + 1) % points;
    drawn();
  }, interval);
}
