/** The script of the manual's pages: the explorer's theme, the menu of narrow windows, and the search. */
import "./manual.css";
import MiniSearch, { type SearchResult } from "minisearch";
import { INDEX, type Passage } from "./search";

const RESULTS = 12;
const { dataset, lang } = document.documentElement;

const theme = localStorage.getItem("theme") ?? "system";
const system = matchMedia("(prefers-color-scheme: dark)").matches ? "dark" : "light";
dataset.theme = theme === "system" ? system : theme;

let index: Promise<MiniSearch<Passage>> | undefined;

async function find(query: string): Promise<SearchResult[]> {
  index ??= fetch(`${dataset.root}${dataset.index}`).then(async (it) => MiniSearch.loadJSON(await it.text(), INDEX));
  return (await index).search(query, {
    prefix: true,
    fuzzy: (term) => term.length > 5 && 1,
    combineWith: "AND",
    boost: { page: 3, heading: 3 },
    boostDocument: (id: string, _, stored) => (id.startsWith("guides/") ? 3 : 1) * (stored?.language === lang ? 2 : 1),
    filter: (it) => it.language === lang || it.language === "en",
  });
}

function item({ id, page, heading, language }: SearchResult): HTMLElement {
  const textContent = heading ? `${page} › ${heading}` : page;
  const link = Object.assign(document.createElement("a"), { href: dataset.root + id, textContent, lang: language });
  const element = document.createElement("li");
  element.append(link);
  return element;
}

addEventListener("DOMContentLoaded", () => {
  const element = (selector: string): HTMLInputElement => document.querySelector(selector) as HTMLInputElement;
  const input = element("#\\:query");
  const results = element(".results ul");
  const status = element(".results p");
  const menu = element(".menu");
  menu.onclick = () => menu.setAttribute("aria-expanded", String(menu.getAttribute("aria-expanded") === "false"));

  function show(found: SearchResult[], message = ""): void {
    results.replaceChildren(...found.slice(0, RESULTS).map(item));
    status.textContent = found.length ? "" : message;
  }
  input.oninput = async () => {
    try {
      const found = await find(input.value);
      show(found, input.value.trim() && status.dataset.none);
    } catch {
      index = undefined;
      show([], status.dataset.failed);
    }
  };
  input.onkeydown = ({ key }) => void (key === "Enter" && results.querySelector("a")?.click());
  addEventListener("click", ({ target }) => target !== input && show([]));
  addEventListener("keydown", ({ key }) => key === "Escape" && show([]));
});
