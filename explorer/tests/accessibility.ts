/** Accessibility checks with axe-core. */
import { readFileSync } from "node:fs";
import { createRequire } from "node:module";
import type axe from "axe-core";
import type { Page } from "playwright-core";

const AXE = readFileSync(createRequire(import.meta.url).resolve("axe-core/axe.min.js"), "utf8");

/**
 * A script that selects the first and the last visible element of each text style.
 *
 * The contrast rule is by far the slowest, and gives the same result for every row of a table. A style consists of all
 * inputs of that rule: the element's kind and font, and the colours and opacities of the element and its ancestors.
 */
const TEXT_SAMPLES = `(() => {
  const backdrops = new Map([[null, ""]]);
  const samples = new Map();
  for (const element of document.querySelectorAll("html, body, body *")) {
    const style = getComputedStyle(element);
    const own = [style.backgroundColor, style.backgroundImage, style.opacity, style.position, element.matches(":disabled, [aria-disabled=true], dialog")];
    const backdrop = backdrops.get(element.parentElement) + element.tagName + own;
    backdrops.set(element, backdrop);
    const hasText = [...element.childNodes].some((it) => it.nodeType === Node.TEXT_NODE && /[\\p{L}\\p{N}]{2}|^\\w$/u.test(it.data));
    if (!(hasText || element.matches("input, select, textarea")) || !element.checkVisibility({ visibilityProperty: true })) continue;
    const key = [backdrop, element.getAttribute("class"), style.color, style.fontSize, style.fontWeight, style.textShadow].join();
    samples.set(key, [samples.get(key)?.[0] ?? element, element]);
  }
  return [...new Set([...samples.values()].flat())];
})()`;

/** Returns the serious findings of a run. `context` is an expression for the elements to check. */
async function run(page: Page, context: string, options: axe.RunOptions): Promise<string[]> {
  if (!(await page.evaluate(`"axe" in window`))) await page.evaluate(`${AXE};0`);
  const all = JSON.stringify({ ...options, resultTypes: ["violations"], selectors: false });
  const violations = await page.evaluate<axe.Result[]>(`axe.run(${context}, ${all}).then((it) => it.violations)`);
  return violations
    .filter(({ impact }) => impact === "serious" || impact === "critical")
    .map(({ id, nodes }) => `${id}: ${nodes[0]?.html}`);
}

/** Returns the texts whose contrast is too low in the page's current theme. */
export const lowContrast = (page: Page): Promise<string[]> => run(page, TEXT_SAMPLES, { runOnly: ["color-contrast"] });

/** Returns the serious findings of all other rules, which do not depend on the theme. */
export const otherFindings = (page: Page): Promise<string[]> =>
  run(page, "document", { rules: { "color-contrast": { enabled: false } } });
