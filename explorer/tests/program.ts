import { homedir } from "node:os";
import { join } from "node:path";

export const TARGET = process.env.CARGO_TARGET_DIR ?? join(homedir(), ".cache/precinto/target");
export const PROGRAM = join(TARGET, "debug/precinto");
