/**
 * Starts the development network with its sample data, and runs the test files against it, one at a time.
 *
 * Arguments name the files to run. EXPLORER_NETWORK names the directory of a network that is already running.
 */
import { spawn } from "node:child_process";
import { randomUUID } from "node:crypto";
import { once } from "node:events";
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { parse, stringify } from "smol-toml";
import { PROGRAM, TARGET } from "./program";

/** The samples take about two minutes of processor time, and other tests share the cores. */
const START_MS = 900_000;
const all = readdirSync("tests").filter((name) => name.endsWith(".test.ts"));
const files = process.argv.length > 2 ? process.argv.slice(2) : all.map((name) => join("tests", name));

async function runTests(network: string, files: string[]): Promise<void> {
  const options = ["--import", "tsx", "--test-reporter=spec", "tests/together.ts"];
  const tests = spawn(process.execPath, [...options, ...files], {
    stdio: "inherit",
    env: { ...process.env, EXPLORER_NETWORK: network },
  });
  const [code] = await once(tests, "exit");
  process.exitCode ||= code ?? 1;
}

/** Runs a network while `work` runs. */
async function withNetwork(options: string[], work: () => Promise<void>): Promise<void> {
  const command = ["network", "run", "--samples", "--contracts", join(TARGET, "contracts"), ...options];
  const env = { ...process.env, PRECINTO_TEST_MODULES: join(TARGET, "test-modules") };
  const nodes = spawn(PROGRAM, command, { stdio: ["ignore", "pipe", "inherit"], env });
  const exited = once(nodes, "exit");
  try {
    await new Promise<void>((resolve, reject) => {
      createInterface(nodes.stdout).on("line", (line) => line.includes("The network is running.") && resolve());
      exited.then(() => reject(new Error("the network stopped while starting")), reject);
      setTimeout(() => reject(new Error("the network did not start in time")), START_MS).unref();
    });
    await work();
  } finally {
    nodes.kill();
    await exited;
  }
}

/** Gives a node single sign-on. The provider, which `sso.test.ts` starts, is on another site than the node. */
function enableSso(directory: string, address: string): void {
  const file = join(directory, "node.toml");
  const settings = parse(readFileSync(file, "utf8"));
  writeFileSync(join(directory, "sso.secret"), randomUUID(), { mode: 0o600 });
  const sso = {
    issuer: `http://${address.replace(/99$/, "98")}:8700`,
    client_id: "precinto",
    client_secret_file: "sso.secret",
    name: "Aduanas <ID>",
    roles: { officers: ["officer"], auditors: ["auditor"], it: ["admin"] },
  };
  writeFileSync(file, stringify({ ...settings, public_url: `http://${settings.api}`, sso }));
}

if (process.env.EXPLORER_NETWORK) await runTests(process.env.EXPLORER_NETWORK, files);
else {
  const directory = mkdtempSync(join(tmpdir(), "precinto-explorer-"));
  const config = join(directory, "dev.toml");
  const network = join(directory, "network");
  // All of 127.0.0.0/8 is loopback, so this network shares no port with another.
  const address = `127.${(process.pid >> 8) & 255}.${process.pid & 255}.99`;
  writeFileSync(config, readFileSync("../network-configs/dev.toml", "utf8").replaceAll("127.0.0.1", address));
  const options = ["--dir", network, "--config", config];
  try {
    // After the samples are loaded, Chile's node restarts with four-eyes approval of records, and Peru's with single
    // sign-on.
    await withNetwork(options, async () => {
      const file = join(network, "nodes/4/node.toml");
      writeFileSync(
        file,
        readFileSync(file, "utf8").replace("# approval = []", 'approval = ["aeo", "control-result", "reference-data"]'),
      );
      enableSso(join(network, "nodes/3"), address);
    });
    await withNetwork(options, async () => {
      await runTests(network, files);
      // This story removes a member, so it runs last, and by default only on a disposable network.
      if (process.argv.length === 2) await runTests(network, ["tests/removal.ts"]);
    });
  } finally {
    rmSync(directory, { recursive: true });
  }
}
