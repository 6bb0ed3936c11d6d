// Shows that ESLint refuses what the oldest browsers lack, also after an upgrade of its parser or of MDN's data.

import assert from "node:assert/strict";

import { Linter } from "eslint";

import config from "./eslint.config.js";

function check(file, refused, accepted) {
  const lines = [...refused, ...accepted];
  const messages = new Linter().verify(lines.join("\n"), config, file).filter(({ ruleId }) => ruleId === "no-restricted-syntax");
  assert.deepEqual([...new Set(messages.map(({ line }) => lines[line - 1]))], refused);
}

check(
  "node/rendering/theme/example.css",
  [
    "a { --ink: light-dark(red, blue); }",
    "a { color: color-mix(in srgb, red, blue); }",
    "a { height: 60svh; }",
    // Not even as polish: in WebKitGTK 2.50, it made the gallery skip an image, and the page ignore a new width.
    "a { container-type: inline-size; }",
    "a { grid-template-rows: subgrid; }",
    "a:popover-open { color: red; }",
    "a { & b { color: red; } }",
    "@media (width < 750px) { a { color: red; } }",
    "@supports not (color: light-dark(red, blue)) { a { color: light-dark(red, blue); } }",
  ],
  ["@supports (color: light-dark(red, blue)) { a { --ink: light-dark(red, blue); } }", "a { accent-color: red; }"],
);
check("node/interfaces/console/example.css", ["a { position-area: bottom; }"], ["a:popover-open { color: color-mix(in srgb, red, blue); }"]);
check(
  "node/rendering/theme/example.js",
  ["form.requestSubmit();", "form.ariaBusy = 'true';", "new FormData(form, button);", "list.toSorted();", "URL.parse(text);", "/(?<=a)b/;"],
  ["menu.showPopover?.();", "list.at(-1);", "JSON.parse(text);"],
);
check("node/interfaces/console/example.js", ["field.checkVisibility();"], ["form.requestSubmit();"]);
