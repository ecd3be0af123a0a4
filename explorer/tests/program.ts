import { existsSync } from "node:fs";
import { homedir } from "node:os";
import { delimiter, join } from "node:path";

export const TARGET = process.env.CARGO_TARGET_DIR ?? join(homedir(), ".cache/precinto/target");
export const PROGRAM = join(TARGET, "debug/precinto");

/** Chromium, if it is on the PATH. */
export const BROWSER = (process.env.PATH ?? "")
  .split(delimiter)
  .flatMap((it) => ["chromium", "chromium-browser", "google-chrome"].map((name) => join(it, name)))
  .find(existsSync);
