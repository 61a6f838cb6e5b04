import js from "@eslint/js";
import globals from "globals";

// Patterns are relative to the repository, where scripts/lint.sh runs ESLint.
export default [
  js.configs.recommended,
  { files: ["src/**"], languageOptions: { globals: globals.browser } },
  { ignores: ["src/**"], languageOptions: { globals: { ...globals.browser, ...globals.node } } },
];
