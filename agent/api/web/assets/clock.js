// Ages and countdowns. They follow the director's clock, because the viewer's may be wrong.

import { make, setText } from "./dom.js";

const units = [["d", 86400], ["h", 3600], ["min", 60]];

/** The director's time when performance.now() was 0. Setting the viewer's clock does not affect that timer. */
let origin = performance.timeOrigin;

/** setClock takes the director's Unix time in milliseconds. */
export function setClock(now) {
  origin = now - performance.now();
}

/** age returns how long ago a time was. The element keeps itself up to date. */
export const age = (time) => timer(time, "");

/** remaining is age for a time in the future. */
export const remaining = (time) => timer(time, "future");

function timer(time, className) {
  const element = make("time", className);
  element.dateTime = time;
  refresh(element);
  return element;
}

function refresh(element) {
  const future = element.className === "future";
  const elapsed = Math.round((origin + performance.now() - Date.parse(element.dateTime)) / 1000);
  const seconds = Math.max(0, future ? -elapsed : elapsed);
  const [unit, length] = units.find(([, length]) => seconds >= length) ?? ["s", 1];
  setText(element, `${(future ? Math.ceil : Math.floor)(seconds / length)} ${unit}`);
}

setInterval(() => document.querySelectorAll("time").forEach(refresh), 1000);
