// What the other files draw with. Texts go in as texts, whatever they contain.

/** make returns an element with a class and children, which are elements or texts. */
export function make(tag, className, ...children) {
  const element = document.createElement(tag);
  if (className) element.className = className;
  element.append(...children.filter((child) => child !== undefined && child !== ""));
  return element;
}

// Characters that have no shape, and make a text look like another one.
const deceptive = /[\u200e\u200f\u202a-\u202e\u2066-\u2069]/g;

/** name returns a name or a reason, which may come from anybody. It does not change the direction of what is around it. */
export const name = (text) => make("bdi", "", text.replace(deceptive, "\ufffd"));

const svg = "http://www.w3.org/2000/svg";

/** shape returns an SVG element. */
export function shape(tag, attributes) {
  const element = document.createElementNS(svg, tag);
  for (const [key, value] of Object.entries(attributes)) element.setAttribute(key, value);
  return element;
}

/** sign returns the shape of a state: ok, bad, warn, leave or idle. The words beside it say the same. */
export function sign(kind) {
  const element = shape("svg", { class: `sign ${kind}`, "aria-hidden": "true" });
  element.append(shape("use", { href: `#${kind}` }));
  return element;
}

/** state returns a sign with its words. */
export const state = (kind, text) => make("span", "is", sign(kind), make("span", "", text));

/** setText leaves an unchanged text alone, so that it stays selected and a screen reader does not repeat it. */
export function setText(element, text) {
  if (element.textContent !== text) element.textContent = text;
}
