import { existsSync } from "node:fs";
import { homedir } from "node:os";
import { delimiter, join } from "node:path";

export const TARGET = process.env.CARGO_TARGET_DIR ?? join(homedir(), ".cache/precinto/target");
export const PROGRAM = join(TARGET, "debug/precinto");

/** Chromium, if it is on the PATH. The headless shell comes first, because it opens a page with less work. */
export const BROWSER = ["chromium-headless-shell", "google-chrome", "chromium", "chromium-browser"]
  .flatMap((name) => (process.env.PATH ?? "").split(delimiter).map((it) => join(it, name)))
  .find(existsSync);
