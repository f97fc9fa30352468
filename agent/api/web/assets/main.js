// The page: it follows the stream, and draws each part that has changed.

import { age, setClock } from "./clock.js";
import { make, name, setText, sign, state } from "./dom.js";
import { update } from "./services.js";
import { follow } from "./stream.js";
import { addresses } from "./vips.js";

const $ = (selector) => document.querySelector(selector);
const fill = (selector, rows) => $(selector).replaceChildren(...rows);
const cells = (...all) => make("tr", "", ...all.map((cell) => (Array.isArray(cell) ? make("td", "", ...cell) : make("td", "", cell))));
const statement = (label, text, ...more) => (text ? [make("dt", "", label), make("dd", "", name(text), ...more)] : []);
const timestamp = new Intl.DateTimeFormat(undefined, { month: "short", day: "numeric", hour: "2-digit", minute: "2-digit", second: "2-digit", hourCycle: "h23" });

/** What draws each part. */
const parts = {
  verdict({ text, well, sign: severity, here, observed, cause, next, command, notes = [], reverted = [] }) {
    fill("#summary", [
      ...statement("Observed", observed),
      ...statement(well ? "Note" : "Cause", cause),
      ...statement("Next", next, command && make("code", "", name(command))),
    ]);
    $("#notes").replaceChildren(
      ...notes.map((note) => make("p", "aside", "Not checked: ", name(note))),
      ...reverted.map((line) => make("p", "aside", "Reverted on ", name(line))),
    );
    $("#verdict").replaceChildren(sign(severity), make("span", "", text));
    $("#verdict").classList.toggle("well", well);
    $("#here").replaceChildren("as seen from ", name(here));
    document.title = `${well ? "" : "! "}${text} – ${here}`;
  },

  directors(all) {
    fill("#directors tbody", all.map((d) => {
      const row = cells(name(d.name), state(d.sign, d.state), name(d.version ?? ""));
      row.cells[1].className = d.sign;
      return row;
    }));
    $("#alone").hidden = all.length > 1;
  },

  addresses,

  problems(all) {
    fill("#problems ul", all.map((p) => {
      const commands = p.commands && make("code", "", name(p.commands));
      return make("li", p.sign, sign(p.sign), make("b", "", name(p.where)), make("span", "", name(p.text), commands));
    }));
    $("#problems").hidden = !all.length;
  },

  events(all) {
    fill("#events tbody", all.map((e) => cells(
      [age(e.time), make("small", "", timestamp.format(new Date(e.time)))],
      name(e.where),
      [name(e.text), e.more ? make("small", "", `and ${e.more} similar`) : ""],
    )));
    $("#events").parentElement.hidden = !all.length;
  },
};

/** link shows the state of the connection. kind is live, signed-out, or broken, which stays in view while the page scrolls. */
function link(kind, text) {
  setText($("#link"), text);
  $("#link").className = kind;
}

/** withdraw replaces the headline, which is no longer known to be true. */
function withdraw(kind, text, advice) {
  if ($("#verdict").textContent === text) return;
  $("#verdict").replaceChildren(sign(kind), make("span", "", text));
  $("#verdict").classList.remove("well");
  fill("#summary", []);
  fill("#notes", [make("p", "aside", $("#cluster").hidden ? "" : "The tables show the last known state. ", advice)]);
  $("#cluster").classList.add("stale");
  document.title = `? ${text}`;
}

/** signIn returns a promise of the token that the viewer enters. */
function signIn(prompt) {
  $("#refusal").textContent = prompt;
  $("#access").hidden = false;
  $("#token").focus();
  return new Promise((resolve) => {
    $("#access").addEventListener("submit", (event) => {
      event.preventDefault();
      const token = $("#token").value.trim();
      $("#token").value = "";
      $("#access").hidden = true;
      resolve(token);
    }, { once: true });
  });
}

/** When the connection was lost, and what had the focus before the viewer had to sign in. */
let lostAt;
let focused;

follow({
  time: setClock,

  message(data, first) {
    $("#cluster").hidden = false;
    $("#cluster").classList.remove("stale");
    focused?.focus();
    focused = lostAt = undefined;
    for (const [part, value] of Object.entries(data.parts ?? {})) parts[part](value);
    update(data, first);
    link("live", "Live");
  },

  lost() {
    lostAt ??= new Date().toLocaleTimeString();
    link("broken", `Not live: no connection since ${lostAt}. Reconnecting…`);
    withdraw("warn", `Unknown: no connection to this director since ${lostAt}`, "Try another director.");
  },

  declined(reason) {
    lostAt = undefined;
    link("broken", `Not live: ${reason}. Retrying…`);
    withdraw("idle", `This director responds, but declines this page: ${reason}`, "This does not indicate an outage.");
  },

  rejected(reason) {
    lostAt = undefined;
    if ($("#cluster").contains(document.activeElement)) focused = document.activeElement;
    link("signed-out", "Not signed in");
    $("#cluster").hidden = true;
    for (const selector of ["#verdict", "#summary", "#notes"]) fill(selector, []);
    document.title = "Directors";
    return signIn(reason ? `Access was rejected: ${reason}.` : "This director requires a token.");
  },
});
