// The usual rules of ESLint, for pages in a browser and for scripts that node runs.
import js from "@eslint/js";
import globals from "globals";

/** @type {import("eslint").Linter.Config[]} */
export default [
  js.configs.recommended,
  { ignores: ["scripts/**"], languageOptions: { globals: globals.browser } },
  { files: ["scripts/**", "**/tests/**"], languageOptions: { globals: globals.node } },
  // A television gets these files as they are, so ESLint's parser must read them as ES5.
  { files: ["crates/ui/gallery-page/assets/tv/*.js"], languageOptions: { ecmaVersion: 5, sourceType: "script" } },
];
