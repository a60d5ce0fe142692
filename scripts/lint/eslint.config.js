// The usual rules of ESLint, for pages in a browser and for scripts that node runs.
import js from "@eslint/js";
import globals from "globals";

/** @type {import("eslint").Linter.Config[]} */
export default [
  js.configs.recommended,
  { ignores: ["scripts/**"], languageOptions: { globals: globals.browser } },
  { files: ["scripts/**", "**/tests/**"], languageOptions: { globals: globals.node } },
];
