// ESLint configuration. scripts/test/lint_js.sh copies it next to the installed packages so that the imports resolve.
// File patterns are relative to the repository root.

import js from "@eslint/js";
import jsdoc from "eslint-plugin-jsdoc";
import globals from "globals";

export default [
  js.configs.recommended,
  {
    plugins: { jsdoc },
    settings: { jsdoc: { mode: "typescript" } },
    rules: {
      // Functions and methods must declare their parameter and return types. Inline callbacks are exempt.
      "jsdoc/require-jsdoc": [
        "error",
        {
          require: { FunctionDeclaration: true, MethodDefinition: true },
          contexts: [
            ":matches(VariableDeclarator, PropertyDefinition, ExportDefaultDeclaration) > :function",
            "Property[method=true] > FunctionExpression",
          ],
          enableFixer: false,
        },
      ],
      "jsdoc/require-param": ["error", { checkDestructured: false, enableFixer: false }],
      "jsdoc/require-param-type": "error",
      "jsdoc/check-param-names": ["error", { checkDestructured: false }],
      "jsdoc/require-returns": "error",
      "jsdoc/require-returns-type": "error",
      "jsdoc/valid-types": "error",
    },
  },
  { ignores: ["src/web/**"], languageOptions: { globals: globals.nodeBuiltin } },
  // Browser tests run in Node.js, but pass callbacks to the browser.
  { files: ["src/web/**", "tests/page/**"], languageOptions: { globals: globals.browser } },
];
