import { readdirSync, readFileSync } from "node:fs";
import { basename } from "node:path";

/** The files in `locales/`, by language, section and key. */
export const LOCALES: Record<string, Record<string, Record<string, string>>> = Object.fromEntries(
  readdirSync("locales")
    .filter((name) => name.endsWith(".json"))
    .map((name) => [basename(name, ".json"), JSON.parse(readFileSync(`locales/${name}`, "utf8"))]),
);
