import { dirname, join, relative, sep } from "node:path";
import { fileURLToPath, URL } from "node:url";
import js from "@eslint/js";
import { defineConfig } from "eslint/config";
import hooks from "eslint-plugin-react-hooks";
import typescript from "typescript-eslint";

const SOURCES = fileURLToPath(new URL("src", import.meta.url));
const stepsOf = (path) => relative(SOURCES, path).split(sep);

/** Keeps the sections in `src/pages` apart, so that each is loaded, changed and removed separately. */
const sectionImports = {
  meta: {
    messages: {
      inner: 'Import only the index of the section "{{section}}", or move the shared part out of src/pages.',
      shared: 'Shared code must not import the section "{{section}}". Move the shared part out of src/pages.',
    },
  },
  create(context) {
    const [area, own] = stepsOf(context.filename);
    function check({ source }) {
      if (typeof source?.value !== "string" || !source.value.startsWith(".")) return;
      const [directory, section, ...rest] = stepsOf(join(dirname(context.filename), source.value));
      if (directory !== "pages" || (area === "pages" && section === own)) return;
      const report = (messageId) => context.report({ node: source, messageId, data: { section } });
      if (area !== "pages" && area !== "shell") report("shared");
      else if (!/^(index(\.tsx?)?)?$/.test(rest.join("/"))) report("inner");
    }
    return { "ImportDeclaration, ImportExpression, ExportAllDeclaration, ExportNamedDeclaration": check };
  },
};

/** Refuses `const [a, b] = [x, y]`. A statement may swap values, or take one value apart. */
const oneVariable = {
  meta: { messages: { packed: "Write one statement for each variable." } },
  create(context) {
    function spaced(node) {
      const tokens = node ? context.sourceCode.getTokens(node) : [];
      return ` ${tokens.map((token) => token.value).join(" ")} `;
    }
    function check(pattern, value) {
      const literal = value?.type === "TSAsExpression" ? value.expression : value;
      if (pattern.type !== "ArrayPattern" || literal?.type !== "ArrayExpression") return;
      if (literal.elements.some((element) => element?.type === "SpreadElement")) return;
      const targets = pattern.elements.map(spaced);
      const isSwap = literal.elements.every((element, index) =>
        targets.some((target) => target !== targets[index] && spaced(element).includes(target)),
      );
      if (!isSwap) context.report({ node: pattern, messageId: "packed" });
    }
    return {
      VariableDeclarator: ({ id, init }) => check(id, init),
      AssignmentExpression: ({ left, right }) => check(left, right),
    };
  },
};

export default defineConfig(
  { ignores: ["dist", "src/api/schema.d.ts"] },
  js.configs.recommended,
  typescript.configs.strict,
  hooks.configs.flat.recommended,
  {
    files: ["src/**/*.{ts,tsx}"],
    rules: { "precinto/section-imports": "error" },
  },
  {
    plugins: { precinto: { rules: { "one-variable": oneVariable, "section-imports": sectionImports } } },
    rules: {
      "one-var": ["error", "never"],
      "precinto/one-variable": "error",
      "@typescript-eslint/no-unused-vars": ["error", { ignoreRestSiblings: true }],
      "react-hooks/exhaustive-deps": "error",
      // These rules state the preconditions of React Compiler, which the build does not use.
      "react-hooks/purity": "off",
      "react-hooks/refs": "off",
      "react-hooks/static-components": "off",
      "no-restricted-imports": [
        "error",
        { patterns: [{ regex: "sdk/typescript", message: 'Import from "precinto".' }] },
      ],
      "no-restricted-syntax": [
        "error",
        {
          selector: ":matches(JSXIdentifier, Identifier)[name=/^(dangerouslySetInnerHTML|innerHTML|outerHTML)$/]",
          message: "Users' text must stay text.",
        },
      ],
    },
  },
);
