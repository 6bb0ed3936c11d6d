import css from "@eslint/css";
import js from "@eslint/js";

import { SHOPPERS, STAFF, scriptRules, styleRules } from "./browsers.js";

/** A page is complete in a browser that ignores these. */
const POLISH = [
  "box-decoration-break", "cursor", "font-synthesis-weight", "forced-color-adjust", "hyphenate-limit-chars", "hyphens",
  "overscroll-behavior", "print-color-adjust", "resize", "scrollbar-width", "text-wrap", "user-select",
];
const SHOP_POLISH = [
  ...POLISH,
  // Where it shows a choice, without-selectors.css takes its place.
  ":has",
  // The size of the gallery's first image.
  ":nth-child(of)",
  // It only hides a button that the script makes needless.
  "@media (scripting)",
  // Grids have `start` in every browser, and `safe` only centres a zoomed image.
  "align-content: start", "align-content: safe",
];

export default [
  { linterOptions: { reportUnusedDisableDirectives: "error" } },
  {
    files: ["**/*.{js,mjs}"],
    rules: {
      ...js.configs.recommended.rules,
      // tsc knows the names of the browser.
      "no-undef": "off",
      eqeqeq: "error",
      "no-eval": "error",
      "no-implied-eval": "error",
      "no-var": "error",
      "prefer-const": "error",
    },
  },
  { files: ["node/**/*.js"], languageOptions: { ecmaVersion: 2022 }, rules: scriptRules(SHOPPERS) },
  { files: ["node/interfaces/console/**/*.js"], rules: scriptRules(STAFF) },
  { files: ["node/**/*.css"], plugins: { css }, language: "css/css", rules: styleRules(SHOPPERS, SHOP_POLISH) },
  { files: ["node/interfaces/console/**/*.css"], rules: styleRules(STAFF, POLISH) },
];
