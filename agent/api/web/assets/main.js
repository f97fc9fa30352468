// The page: it follows the stream, and draws each part that has changed.

import { age, make, name, sign, state } from "./dom.js";
import { update } from "./services.js";
import { follow } from "./stream.js";
import { addresses } from "./vips.js";

const $ = (selector) => document.querySelector(selector);
const fill = (selector, rows) => $(selector).replaceChildren(...rows);
const cells = (...all) => make("tr", "", ...all.map((cell) => (Array.isArray(cell) ? make("td", "", ...cell) : make("td", "", cell))));
const statement = (label, text, ...more) => (text ? [make("dt", "", label), make("dd", "", name(text), ...more)] : []);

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
    fill("#events tbody", all.map((e) => cells(age(e.time), name(e.where), [name(e.text), e.more ? make("small", "", `and ${e.more} similar`) : ""])));
    $("#events").parentElement.hidden = !all.length;
  },
};

function link(text, connected) {
  if ($("#link").textContent !== text) $("#link").textContent = text;
  $("#link").classList.toggle("live", connected);
}

let first = true;
let live = false;

follow({
  open() {
    first = true;
  },
  message(data) {
    for (const [part, value] of Object.entries(data.parts ?? {})) parts[part](value);
    update(data, first);
    first = false;
    live = true;
    $("#cluster").hidden = false;
    $("#cluster").classList.remove("stale");
    link("Live", true);
  },
  lost() {
    link("Disconnected. Reconnecting…", false);
    if (!live) return;
    live = false;
    const text = `Unknown: no connection to this director since ${new Date().toLocaleTimeString()}`;
    $("#verdict").replaceChildren(sign("warn"), make("span", "", text));
    $("#verdict").classList.remove("well");
    fill("#summary", []);
    $("#notes").replaceChildren(make("p", "aside", "The tables show the last known state. Try another director."));
    $("#cluster").classList.add("stale");
    document.title = `? ${text}`;
  },
  refused(reason, again) {
    link("Not signed in", false);
    $("#cluster").hidden = true;
    live = false;
    $("#verdict").replaceChildren();
    fill("#summary", []);
    $("#notes").replaceChildren();
    document.title = "Directors";
    $("#refusal").textContent = again ? reason : "This director requires a token.";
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
  },
});
